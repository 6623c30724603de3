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
 * that isn't greater than the member's. MongoDB raises the version of a forced config by an unknown
 * amount. So after a forced config, the driver sends a version above the highest one that the
 * forced config may have received.
 *
 * The reply `ok` doesn't prove that a change will last. In MongoDB 4.4 it means that a majority has
 * the config, but in 3.6 it means only that one member has it. A change has taken effect as soon as
 * the driver has read it from a majority. To cancel a request that may still be under way, Noctua
 * burns the fence: it commits another config with the same version number. The replica set then
 * refuses the cancelled request whenever it arrives.
 *
 * MongoDB doesn't check the version of a forced config, so the driver has rules of its own. It
 * sends the config to a single member that was chosen beforehand (database_target.pinned). It sends
 * it only if every member that is to stay answers, and no member that is left out answers. It then
 * reads the config back from a majority of the members that stay. It never sends the config twice:
 * a second survivor that got it would become a second primary, and a member that got it again would
 * apply it again.
 *
 * A forced config lists only the survivors, because a member that hangs delays every config that
 * lists it. A real MongoDB 4.4 took 92 s to add three hanging members, and its primary stepped down
 * meanwhile.
 *
 * From MongoDB 4.4 on, the members that a forced config left out remain a danger. A forced config
 * carries no election term, but the config that follows it does. If the left-out members elect a
 * primary in a still newer term, their old config can replace that following config.
 *
 * A config change is sent to the primary once, on a connection of its own. The requests of a
 * promotion (elect.c) and the test write of `write_check` have no condition that MongoDB could
 * check. So these requests may take effect twice or late. Even then no write that a majority has
 * acknowledged is lost, because the set elects only a member that has all such writes. The members'
 * priorities then bring the primary back to the right region. But if the spec says `steer:
 * primary`, Noctua doesn't set the priorities, so a late step-down or step-up may move the primary
 * permanently.
 *
 * In a replica set with an arbiter, readmitting a second voter with data takes two configs. The
 * first gives the member its vote, and carries the step's fence. The second gives the member its
 * priority, and writes the same fence again. Rewriting a fence like that is called a "touch".
 *
 * Members that hang slow a move down. A secondary that copies the oplog from a hanging member
 * acknowledges no write until it notices the hang. MongoDB 4.4 notices after 4 s, and 3.6 after 58
 * to 125 s, even if replSetSyncFrom names another source. A write whose majority needs that
 * secondary waits just as long. MongoDB 4.4 accepts no reconfiguration while members hang. Each
 * member that begins to hang after a move was decided adds 31 s to the step `prefer`, which sets
 * the priorities. That also delays the later step `promote`. */
struct mongo_driver_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct mongo_client *client; /* must outlive the driver */
    const char *cluster;         /* the group's name, which goes into fences and test writes */
    const char *secrets;         /* the directory of secret files */
    /* A callback that returns the addresses at which this node reaches the members of a service's
     * replica set. The callback is optional, and it may return NULL if it knows no addresses. */
    const struct address_book *(*find_addresses)(void *context, const char *service);
    void *context;
};

struct driver *mongo_driver_create(const struct mongo_driver_options *options);

/* Writes into `ret` the replica set's config that results from applying target->change to the
 * config `as_read`. `diff` describes the change for people, and is "" if nothing changes. Pure. */
enum error_code mongo_driver_desired(const struct database_target *target,
                                     const struct blob *as_read, struct blob *ret, char *diff,
                                     size_t diff_size, struct error *error);

/* Returns the version number that Noctua will put into a new forced config. The MongoDB server will
 * add up to MONGO_FORCE_JUMP to that number. The new version must be above the version of the
 * previous forced config. So at the time of this call, target->forced_version must still describe
 * the previous forced config, or be 0 if there was none. Pure. */
uint64_t mongo_driver_forced_version(const struct database_target *target,
                                     const struct blob *as_read);

/* Lists the members that a forced reconfiguration (DRIVER_SET_FORCE) removes from the config
 * `as_read`. Fails with ERROR_LIMIT if a member's entry in the config is too large for struct
 * left_out. Pure. */
enum error_code mongo_driver_left_out(const struct database_target *target,
                                      const struct blob *as_read,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error);

/* Returns true if this member, which a forced reconfiguration left out, is an arbiter. Pure. */
bool mongo_driver_is_arbiter(const struct left_out *left_out);

#endif
