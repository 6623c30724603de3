/* A replica set as a target.
 *
 * Its config is changed as a compare-and-swap: one that a majority of the voters was read to have
 * names the version that a change takes (its own, plus one; or above whatever a forced one may have
 * become), and replSetReconfig refuses a version
 * that isn't greater than the member's. What `ok` means differs (3.6: on one member; 4.4: on a
 * majority), so only a read on a majority decides; it is `in sync` by that alone. A config with a
 * burnt fence, committed at the version of an attempt, makes the set refuse that attempt for good.
 *
 * A forced config has no such condition. It goes to one pinned member, when each member that is to
 * stay answers and none that is left out does, and it is read back on a majority of those that
 * stay. It is sent once, ever: a second survivor that gets it becomes a second primary, and a
 * member that gets it again applies it again. It names the survivors alone, since a member that
 * hangs holds up every config that names it: a real 4.4 took 92 s to add three, and its primary
 * stepped down meanwhile. A forced config has no term until the next change. From then on an old
 * side that has elected a primary in a newer term imposes its own config (4.4 and later).
 *
 * A change goes to the primary, on a connection of its own, once. The requests of a promotion
 * (elect.c) and the write of `write_check` have no condition at the target. Sent twice or
 * late they lose no majority write: the set elects only a member that has all of those, and the
 * priorities bring the primary back. With `steer: primary` the priorities are somebody else's, and
 * a late step-down or step-up may move the primary for good.
 *
 * A second voter with data beside an arbiter gets its vote in one config, and its priority in the
 * next. The first config carries the step's fence; the second one is a touch of that fence.
 *
 * A secondary that copies the oplog from a member that hangs acknowledges nothing until it notices:
 * 4.4 after 4 s, 3.6 after 58 to 125 s, also when replSetSyncFrom names another source. Where its
 * voice is needed for a majority, the write waits as long. As long as members hang, 4.4 takes no
 * reconfiguration; members that hang only after a move was decided hold up its `prefer`, and so its
 * `promote`, for 31 s each.
 *
 * Source: MongoDB's replSetGetConfig, replSetReconfig, replSetStepDown, replSetStepUp,
 * replSetFreeze; what 3.6 and 4.4 do was recorded from real servers. */
#ifndef DRIVER_MONGO_H
#define DRIVER_MONGO_H

#include <uv.h>

#include "base/clock.h"
#include "driver/database.h"
#include "mongo/address_book.h"
#include "mongo/client.h"

struct mongo_driver_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct mongo_client *client; /* must outlive it */
    const char *cluster;         /* whose fences and writes these are */
    const char *secrets;         /* the directory */
    /* Where this node reaches the members of a service's set. May be NULL, or return NULL. */
    const struct address_book *(*find_addresses)(void *context, const char *service);
    void *context;
};

/* ERROR_NO_MEMORY. */
enum error_code mongo_driver_create(const struct mongo_driver_options *options,
                                    struct driver **ret_driver, struct error *error);

/* The state that a step wants, by target->change. diff: for people, "" when nothing changes. Pure.
 */
enum error_code mongo_driver_desired(const struct database_target *target,
                                     const struct driver_blob *as_read, struct driver_blob *ret,
                                     char *diff, size_t diff_size, struct error *error);

/* The version that DRIVER_SET_FORCE will ask for; target->forced_version: of the one before.
 * Servers add up to MONGO_FORCE_JUMP to it. Pure. */
uint64_t mongo_driver_forced_version(const struct database_target *target,
                                     const struct driver_blob *as_read);

/* What DRIVER_SET_FORCE leaves out of the config that was read. ERROR_LIMIT: a document too large
 * to be kept. Pure. */
enum error_code mongo_driver_left_out(const struct database_target *target,
                                      const struct driver_blob *as_read,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error);

/* Whether one that was left out is an arbiter. Pure. */
bool mongo_driver_is_arbiter(const struct left_out *left_out);

#endif
