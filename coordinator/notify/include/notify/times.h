/* Every time on the way from a concern to a page (notify/alarms.h), with its reason. How long a
 * concern must last before it pages isn't here, but in the concern (`page_after_ms`). */
#ifndef NOTIFY_TIMES_H
#define NOTIFY_TIMES_H

#include <stdint.h>

/* --- How often a node works --- */

/* The pager sends what is due this often, even if no round calls it. */
constexpr uint32_t PAGING_SEND_EVERY_MS = 500;
/* The leader repeats its list of open incidents, because a message may get lost. */
constexpr uint32_t PAGING_SHARE_EVERY_MS = 2000;
/* Judging `not_ready` rehearses a move of every service, which is too much for each round. */
constexpr uint32_t PAGING_READINESS_EVERY_MS = 5000;

/* --- What a node knows after its start --- */

/* A node that has run for this long has heard from the leader, if there is one. */
constexpr uint32_t PAGING_HEARS_LEADER_MS = 5000;
/* A node that has had no round for this long was frozen, and must listen like a new one. */
constexpr uint32_t PAGING_FROZEN_MS = 5000;
/* A node with a full disk restarts every few seconds. A process that has run for this long will go
 * on, so it may end `stopped` and repeat inherited pages without doing so at each restart. */
constexpr uint32_t PAGING_RUNS_ON_MS = 12000;
/* An outage that a process first sees this soon after its start may be older than the process. */
constexpr uint32_t PAGING_JUST_STARTED_MS = 20000;
/* After this long, the probes have an opinion if they can form one at all. */
constexpr uint32_t PAGING_HAS_PROBED_MS = 60000;

/* --- How long a follower leaves something to the leader --- */

/* The leader may have counted fewer wakes, so it gets this head start with a page that can wait. */
constexpr uint32_t PAGING_LEADER_FIRST_MS = 3000;
/* After a rise in urgency, a follower reopens the incident itself unless it has heard by now that
 * the leader has. */
constexpr uint32_t PAGING_LEADER_REOPENS_MS = 4000;
/* Longer than an election, and than the leader's first retries. Within this time, a working leader
 * has sent a page and told the followers of it. So a follower trusts the leader's list for this
 * long, and leaves the chat and a call to act to the leader for this long. */
constexpr uint32_t PAGING_LEADER_ACTS_MS = 10000;

/* --- How long a cause may be missing --- */

/* A call to act counts as unbroken through a gap of this length. */
constexpr uint32_t PAGING_CALL_GAP_MS = 2000;
/* An incident ends only when its cause has been gone for this long. A cause often vanishes for a
 * moment: in an election, when a node catches up, or between two confirm windows. */
constexpr uint32_t PAGING_GONE_MS = 3000;
/* An outage raises several alarms in turn, and ends after this long without any. */
constexpr uint32_t PAGING_OUTAGE_GAP_MS = 10000;

/* --- How long a change must last before a person hears of it --- */

/* A call to act that ends sooner isn't worth a wake. */
constexpr uint32_t PAGING_CALL_STEADY_MS = 4000;
/* An open page is sent again when its outlook or its command has differed for this long, which
 * outlasts an election. The time doubles with each repetition. */
constexpr uint32_t PAGING_CHANGE_STEADY_MS = 5000;
/* An outage that lasts this long is no hiccup, even in a crash loop. */
constexpr uint32_t PAGING_LASTING_MS = 60000;

/* --- The incident of a region --- */

/* The checks find a region's services down one after the other, so each service waits this long for
 * the next failure before it pages. The second time limits the whole wait. */
constexpr uint32_t PAGING_GATHER_MS = 3000;
constexpr uint32_t PAGING_GATHER_MAX_MS = 8000;
/* The last few services of a region's incident get their own incidents after this time. */
constexpr uint32_t PAGING_SPLIT_OFF_MS = 20000;
/* A service that fails more than this long after the start of its region's incident has an outage
 * of its own. */
constexpr uint32_t PAGING_JOIN_MS = 30000;

/* --- How long a person remembers a page --- */

/* A person who was woken for a countdown expects its move for this long. */
constexpr uint32_t PAGING_EXPECTS_MOVE_MS = 90000;
/* A call to act is new, and wakes the person again, after this long without one. */
constexpr uint32_t PAGING_CALL_NEW_MS = 120000;
/* A person still knows of a trouble for this long, so its wakes and repetitions are counted over
 * this time, and ever fewer are sent. */
constexpr uint32_t PAGING_REMEMBERED_MS = 600000;
/* Services may leave the spec, so the count of a service without a wake is dropped after a day. */
constexpr uint32_t PAGING_WAKES_KEPT_MS = 86400000;

#endif
