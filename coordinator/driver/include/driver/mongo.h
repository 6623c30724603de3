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
 * has, and sends the new config with the next version number. replSetReconfig refuses a version
 * that isn't greater than the member's. If an earlier forced config (a reconfiguration without a
 * majority) may have received a higher version, the driver sends a version above that one.
 *
 * The reply `ok` doesn't prove a change: in MongoDB 4.4 it means that a majority has the config,
 * but in 3.6 only that one member has it. A change has taken effect when the driver reads it from a
 * majority, and no further wait is needed then. To cancel an attempt, Noctua burns the fence: it
 * commits a config that has a void fence and the attempt's version. The replica set then refuses
 * that attempt for good.
 *
 * MongoDB doesn't check the version of a forced config, so the driver has rules of its own. It
 * sends the config to a single member that was chosen beforehand (database_target.pinned). It sends
 * it only if every member that is to stay answers, and no member that is left out answers. It then
 * reads the config back from a majority of the members that stay. It never sends the config twice:
 * a second survivor that got it would become a second primary, and a member that got it again would
 * apply it again.
 *
 * A forced config lists only the survivors, because a member that hangs delays every config that
 * lists it. A real 4.4 took 92 s to add three such members, and its primary stepped down meanwhile.
 *
 * Left-out members remain a danger (4.4 and later). A forced config carries no MongoDB election
 * term, but the next config does. If left-out members elect a primary in a newer term than that,
 * their config can replace it.
 *
 * A change is sent to the primary once, on a connection of its own. MongoDB checks no condition for
 * the requests of a promotion (elect.c), or for the write of `write_check`. If they arrive twice or
 * late, no write that a majority has acknowledged is lost, because the set elects only a member
 * that has all such writes. The priorities then bring the primary back to the right region. But
 * with `steer: primary`, Noctua doesn't set the priorities, so a late step-down or step-up may move
 * the primary for good.
 *
 * In a replica set with an arbiter, readmitting a second voter with data takes two configs. The
 * first gives the member its vote, and carries the step's fence. The second gives the member its
 * priority, and writes the same fence again (a "touch").
 *
 * Members that hang slow a move down. A secondary that copies the oplog from a hanging member
 * acknowledges nothing until it notices the hang. 4.4 notices after 4 s, and 3.6 after 58 to 125 s,
 * even if replSetSyncFrom names another source. A write whose majority needs that secondary waits
 * just as long. 4.4 accepts no reconfiguration while members hang. Each member that begins to hang
 * after a move was decided delays the step `prefer`, which sets the priorities, by 31 s. The later
 * step `promote` is delayed with it. */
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

/* Returns the config version that a new forced reconfiguration (DRIVER_SET_FORCE) will request. The
 * MongoDB server will add up to MONGO_FORCE_JUMP to it. The result depends on the previous forced
 * config, so target->forced_version must still be that config's version, or 0 if there was none.
 * Pure. */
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
