/* The driver of MongoDB replica sets. It changes a set's config with `read` and `send`
 * (driver/driver.h), and promotes members through driver/database.h. The executor also calls the
 * pure functions below, to work out a change before it commits the intent.
 *
 * Sources: MongoDB's manual on replSetGetConfig, replSetReconfig, replSetStepDown, replSetStepUp
 * and replSetFreeze. The behaviour of 3.6 and 4.4 was recorded from real servers. */
#ifndef DRIVER_MONGO_H
#define DRIVER_MONGO_H

#include <uv.h>

#include "base/clock.h"
#include "driver/database.h"
#include "mongo/address_book.h"
#include "mongo/client.h"

/* How the driver keeps its requests safe.
 *
 * A config change is a compare-and-swap. The driver reads a config that a majority of the voters
 * has, and sends the next version, or a version above any that a forced config may have
 * received. replSetReconfig refuses a version that isn't greater than the member's. Its `ok`
 * means different things (in 3.6 that one member has the config, in 4.4 that a majority has it),
 * so only a read on a majority decides, and such a read always counts as in sync. Once a config
 * with a burnt fence is committed at an attempt's version, the set refuses that attempt for
 * good.
 *
 * A forced config has no such condition. It goes to one pinned member, and only if every member
 * that is to stay answers and no left-out member does. The driver reads it back on a majority of
 * the members that stay. It is never sent twice: a second survivor that got it would become a
 * second primary, and a member that got it again would apply it again. It names only the
 * survivors, because a member that hangs delays every config that names it: a real 4.4 took 92 s
 * to add three such members, and its primary stepped down meanwhile. A forced config has no term
 * until the next change. From then on, left-out members that have elected a primary in a newer
 * term can impose their own config (4.4 and later).
 *
 * A change is sent to the primary once, on a connection of its own. The requests of a promotion
 * (elect.c) and the write of `write_check` have no condition at the target. If they arrive twice
 * or late, no majority write is lost: the set elects only a member that has all such writes, and
 * the priorities bring the primary back. With `steer: primary`, somebody else sets the
 * priorities, so a late step-down or step-up may move the primary for good.
 *
 * In a set with an arbiter, a second voter with data gets its vote in one config, and its
 * priority in the next. The first config carries the step's fence, and the second config touches
 * that fence.
 *
 * A secondary that copies the oplog from a hanging member acknowledges nothing until it notices
 * the hang. 4.4 notices after 4 s, and 3.6 after 58 to 125 s, even if replSetSyncFrom names
 * another source. If a majority needs that secondary, the write waits just as long. 4.4 accepts
 * no reconfiguration while members hang. Members that begin to hang only after a move was
 * decided delay its `prefer`, and so its `promote`, by 31 s each. */
struct mongo_driver_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct mongo_client *client; /* must outlive the driver */
    const char *cluster;         /* the group's name, which goes into fences and test writes */
    const char *secrets;         /* the directory of secret files */
    /* Returns the addresses at which this node reaches the members of a service's set. May be
     * NULL, or return NULL. */
    const struct address_book *(*find_addresses)(void *context, const char *service);
    void *context;
};

/* Creates the driver. Fails only with ERROR_NO_MEMORY. */
enum error_code mongo_driver_create(const struct mongo_driver_options *options,
                                    struct driver **ret_driver, struct error *error);

/* Builds the state that target->change asks for. `diff` describes the change for people, and is
 * "" if nothing changes. Pure. */
enum error_code mongo_driver_desired(const struct database_target *target,
                                     const struct driver_blob *as_read, struct driver_blob *ret,
                                     char *diff, size_t diff_size, struct error *error);

/* Returns the config version that DRIVER_SET_FORCE will request. Here target->forced_version
 * must still be that of the previous forced config. The server adds up to MONGO_FORCE_JUMP to
 * the requested version. Pure. */
uint64_t mongo_driver_forced_version(const struct database_target *target,
                                     const struct driver_blob *as_read);

/* Lists the members that DRIVER_SET_FORCE removes from the config that was read. Fails with
 * ERROR_LIMIT if a member's document is too large to store. Pure. */
enum error_code mongo_driver_left_out(const struct database_target *target,
                                      const struct driver_blob *as_read,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error);

/* Returns true if the left-out member is an arbiter. Pure. */
bool mongo_driver_is_arbiter(const struct left_out *left_out);

#endif
