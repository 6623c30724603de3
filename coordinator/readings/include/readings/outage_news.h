/* Decides what the leader records about a service's open outage, in a log entry of the kind OUTAGE:
 * notes for the post-mortem report, and the end of the outage (core/ledger.h,
 * docs/topics/report.md).
 *
 * An outage ends when users are served again. The leader judges that by the best evidence that is
 * available. Best is a request for `public_url`, then the name servers' answers, and last the
 * zones' records. The end counts as verified only after a successful request or, if the service has
 * no `public_url`, after correct answers of the name servers. Weaker evidence ends the outage as
 * "not verified", or keeps the outage open if it shows that users are sent to another region. */
#ifndef READINGS_OUTAGE_NEWS_H
#define READINGS_OUTAGE_NEWS_H

#include "core/policy.h"
#include "readings/readings.h"

/* How long the leader waits for a usable result from `public_url` or the name servers, before it
 * judges by weaker evidence, such as the zones' records, whether an outage has ended. This wait
 * isn't added to the recorded duration of the outage. */
#define OUTAGE_PROOF_WITHIN_MS 30000

/* What this node has seen of `public_url` during one outage. It is kept when the spec changes,
 * because a new spec is how people correct a wrong check. */
struct url_memory {
    uint64_t began_wall_ms; /* identifies the outage */
    uint64_t asked_ms;      /* when the last request began */
    uint64_t since_ms;      /* when the present series of successes or failures began */
    uint64_t good_count, bad_count;
    bool works;
    bool is_doubted; /* the URL has failed for a while, or this node hasn't always watched it */
};

/* What the leader keeps about one service between calls of outage_find_news. The struct is all zero
 * when the leader's term begins. Times without "wall" in their name are on CLOCK_BOOTTIME. */
struct outage_memory {
    /* `may_end_wall_ms` is the earliest time at which the outage can have ended, copied from struct
     * outage_record, and `since_ms` is when this leader first saw that value. */
    uint64_t may_end_wall_ms, since_ms;
    /* When the leader last had evidence that users weren't served, or `since_ms` if that is later.
     * From this time, the leader waits up to OUTAGE_PROOF_WITHIN_MS for a usable result from
     * `public_url` or the name servers. */
    uint64_t answered_ms;
    /* The time since which the name servers' answers have pointed to the active region. It is 0 if
     * they don't point there now. */
    uint64_t right_ms;
    /* When this leader last proposed a log entry that says why users aren't served. */
    uint64_t noted_ms;
    struct url_memory url;
};

/* Returns true if there is something new to record about the service's open outage. *ret is then
 * the Raft log entry to propose. `input` gives the time and the nodes' reports. */
bool outage_find_news(const struct readings *readings, const struct state *state,
                      const struct policy_input *input, uint32_t service,
                      struct outage_memory *memory, struct command_outage *ret);

#endif
