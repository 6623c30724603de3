/* Looks for a successor's fence at the targets of each service with a lease. Only
 * such a fence stops a group that is cut off from granting leases beside a recovered group. The
 * inspector is too slow for this job: it reads one target at a time, and pauses during moves. */
#ifndef WATCH_FENCE_WATCH_H
#define WATCH_FENCE_WATCH_H

#include "core/policy.h"
#include "poller/poller.h"

#define FENCE_WATCH_TICK_MS 250

struct fence_watch;

/* Creates the poller (poller/poller.h). It reads each fence twice in options->every_ms, which
 * leaves time for an election. */
struct fence_watch *fence_watch_create(const struct poller_options *options);
/* Call this on every node that finds a leader again after an absence, in which the group may have
 * been replaced. If the node leads now or soon, it reads all fences at once. */
void fence_watch_note_return(struct fence_watch *watch);
/* Returns a bit for each service that must get no lease now: a successor's fence was read, or the
 * reads after a return are under way. The wait for those reads is limited, so that a target that
 * hangs doesn't stop a healthy group's writers. */
uint64_t fence_watch_doubts(const struct fence_watch *watch);
/* Raises input->newest_fences to the fences that were read. */
void fence_watch_add_fences(const struct fence_watch *watch, struct policy_input *input);

#endif
