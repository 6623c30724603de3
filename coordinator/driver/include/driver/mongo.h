/* The driver of MongoDB replica sets. It changes a replica set's config with `read` and `send`
 * (driver/driver.h), and promotes members through driver/database.h. The executor also calls the
 * pure functions below, to work out a change before it records in the Raft log that it intends to
 * send that change.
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
 * has, and sends the new config with the next version number. If an earlier forced config (a
 * reconfiguration without a majority) may have received a higher version, the driver sends a
 * version above that one. replSetReconfig refuses a version that isn't greater than the member's.
 * Its reply `ok` means in MongoDB 3.6 that one member has the config, and in 4.4 that a majority
 * has it. So only a read on a majority decides whether a change took effect, and such a read needs
 * no further wait for the change to spread. To cancel an attempt, Noctua burns the fence: it
 * commits a config that has a void fence and the attempt's version. The replica set then refuses
 * that attempt for good.
 *
 * A forced config has no condition on the version. It goes to a single member that was chosen
 * beforehand (database_target.pinned). It is sent only if every member that is to stay answers, and
 * none of the members that it leaves out answers. The driver reads it back on a majority of the
 * members that stay. It is never sent twice: a second survivor that got it would become a second
 * primary, and a member that got it again would apply it again. It names only the survivors,
 * because a member that hangs delays every config that names it: a real 4.4 took 92 s to add three
 * such members, and its primary stepped down meanwhile. A forced config carries no MongoDB election
 * term, but the next config does. Once that next config exists, left-out members that have elected
 * a primary in a newer term can impose their own config (4.4 and later).
 *
 * A change is sent to the primary once, on a connection of its own. The requests of a promotion
 * (elect.c) and the write of `write_check` have no condition at the target. If they arrive twice or
 * late, no majority write is lost: the set elects only a member that has all such writes, and the
 * priorities bring the primary back. If the spec says `steer: primary`, somebody other than Noctua
 * sets the priorities, so a late step-down or step-up may move the primary for good.
 *
 * In a replica set with an arbiter, readmitting a second voter with data takes two configs. The
 * first gives the member its vote, and carries the step's fence. The second gives the member its
 * priority, and writes the same fence again (a "touch").
 *
 * A secondary that copies the oplog from a hanging member acknowledges nothing until it notices the
 * hang. 4.4 notices after 4 s, and 3.6 after 58 to 125 s, even if replSetSyncFrom names another
 * source. If a majority needs that secondary, the write waits just as long. 4.4 accepts no
 * reconfiguration while members hang. Members that begin to hang only after a move was decided
 * delay the move's step `prefer` (which sets the priorities), and so its later step `promote`, by
 * 31 s each. */
struct mongo_driver_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct mongo_client *client; /* must outlive the driver */
    const char *cluster;         /* the group's name, which goes into fences and test writes */
    const char *secrets;         /* the directory of secret files */
    /* Returns the addresses at which this node reaches the members of a service's replica set. May
     * be NULL, or return NULL. */
    const struct address_book *(*find_addresses)(void *context, const char *service);
    void *context;
};

/* Creates the driver. This never fails; the signature is that of the other drivers. */
enum error_code mongo_driver_create(const struct mongo_driver_options *options,
                                    struct driver **ret_driver, struct error *error);

/* Writes into `ret` the replica set's config that results from applying target->change to the
 * config `as_read`. `diff` describes the change for people, and is "" if nothing changes. Pure. */
enum error_code mongo_driver_desired(const struct database_target *target,
                                     const struct driver_blob *as_read, struct driver_blob *ret,
                                     char *diff, size_t diff_size, struct error *error);

/* Returns the config version that a forced reconfiguration (DRIVER_SET_FORCE) will request. When
 * this is called, target->forced_version must still be the version of the previous forced config.
 * The MongoDB server adds up to MONGO_FORCE_JUMP to the requested version. Pure. */
uint64_t mongo_driver_forced_version(const struct database_target *target,
                                     const struct driver_blob *as_read);

/* Lists the members that a forced reconfiguration (DRIVER_SET_FORCE) removes from the config
 * `as_read`. Fails with ERROR_LIMIT if a member's entry in the config is too large for struct
 * left_out. Pure. */
enum error_code mongo_driver_left_out(const struct database_target *target,
                                      const struct driver_blob *as_read,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error);

/* Returns true if this member, which a forced reconfiguration left out, is an arbiter. Pure. */
bool mongo_driver_is_arbiter(const struct left_out *left_out);

#endif
