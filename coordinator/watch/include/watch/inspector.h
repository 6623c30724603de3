/* The inspector finds problems at targets before a move runs into them: records that point to
 * another region than the active one, changes by somebody else, and targets that can't be read.
 *
 * The leader slowly reads the records and fences of each adopted service in turn, including those
 * of its replica set and latch. It pauses while any service moves, but for at most a minute. The
 * inspector changes nothing. Its findings go into the log and the table of readings, and the policy
 * may start a repair because of them (core/repair.h). */
#ifndef WATCH_INSPECTOR_H
#define WATCH_INSPECTOR_H

#include <stdint.h>

#include "core/policy.h"
#include "core/dns.h"
#include "core/state.h"
#include "driver/driver.h"
#include "poller/poller.h"
#include "watch/name_watch.h"

struct inspector;

/* Creates the poller (poller/poller.h). The poller reads all targets in a round, and pauses for
 * options->every_ms between two rounds. But it reads a service's targets soon after the service has
 * moved or was adopted. Each reading of a zone is passed on to `names`, unless that is NULL. */
struct inspector *inspector_create(const struct poller_options *options, struct name_watch *names);
/* Tells the inspector which version of the MongoDB config a majority of the members of the
 * service's replica set have. Call this each second. When the version changes, the inspector reads
 * the set's fence at once. */
void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version);
/* Fills in input->newest_fences, and input->fence_epochs from the fences of the service's own
 * incarnation. An epoch above the service's shows that the group has forgotten some operations, for
 * example because its disks were restored from older copies. */
void inspector_add_fences(const struct inspector *inspector, struct policy_input *input);

#endif
