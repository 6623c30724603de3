/* Watches the replica sets of all services: asks each member by itself, every interval, and keeps
 * what was learnt with its age (CLOCK_BOOTTIME).
 *
 * A round asks every member at once, each on a link of its own (mongo/client.h): hello (isMaster
 * where that isn't known), replSetGetStatus, replSetGetConfig and getDefaultRWConcern when the
 * known config may be old, and each minute the start of the primary's oplog. It ends with the last
 * answer, at its timeout at the latest, and gives one result for each region that has members
 * (probe/debounce.h counts them):
 *
 *   a region      passes when an electable, data-bearing member tagged with it answers as SECONDARY
 *                 or PRIMARY
 *   the active    ... and some member of the set, anywhere, is the writable primary. A primary that
 *   region        has moved by itself is no reason to suspect the region, but a missing primary is
 *
 * The writable primary is the one member that says so itself in the highest term that any member is
 * known to have: a stale primary's claim counts for nothing. A result is void if it tells about
 * this node instead of the set: about the node's credentials, its threads, or a config that it has
 * never read.
 *
 * The canary: if the spec has a write_check, each node replaces its own document in that
 * collection, with w:majority. The leader writes every interval, and the other nodes every
 * MONGO_CANARY_MS. So a new leader has a result at once, and nine nodes cost the set about one
 * write a second.
 *
 * The rate: every PROBE_MONGO_RATE_MS the writable primary is asked how many writes it took
 * (serverStatus), on a link of its own that no round waits for. If the database user lacks that
 * privilege, the rate stays unknown, which is no error.
 *
 * Members come from the newest config that was read; seeds only begin it, and are asked again while
 * no member answers. A member with split horizons is asked under all its names until one answers
 * (mongo/address_book.h). Before any config is read, the group's roster tells the members' regions.
 * One thread: the loop's. */
#ifndef PROBE_MONGO_H
#define PROBE_MONGO_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "core/mongo_login.h"
#include "core/mongo.h"
#include "core/spec.h"
#include "probe/result.h"

#define PROBE_MONGO_OPLOG_MS 60000
#define PROBE_MONGO_RATE_MS 10000
/* A rate this old is forgotten if the primary gives no new one. */
#define PROBE_MONGO_RATE_OLD_MS 60000
/* A config this old is read again, even if it seems unchanged. */
#define PROBE_MONGO_CONFIG_MS 30000

struct address_book;
struct mongo_client;

struct probe_mongo_options {
    uint64_t (*applied_index)(void *context); /* asked when a round starts */
    /* A round ended: the result of one region. May be NULL. */
    void (*on_result)(void *context, uint32_t service, uint32_t region,
                      const struct probe_result *result);
    /* Another member is the writable primary, or none is any more; or other regions have members.
     * Comes before the results of that round. May be NULL. */
    void (*on_change)(void *context, uint32_t service);
    void *context;
    struct mongo_client *client; /* must outlive the watcher */
    const char *node;            /* the `_id` of this node's canary document */
    const char *secrets;         /* the directory */
};

struct probe_mongo;

/* `clock` and `entropy` must outlive the watcher. */
struct probe_mongo *probe_mongo_create(uv_loop_t *loop, const struct clock *clock,
                                       const struct entropy *entropy,
                                       const struct probe_mongo_options *options);

/* Watches the replica sets of the spec's services. From now on, `service` and `region` in this
 * interface are indexes in that spec. `active` has the active region of each service. A set whose
 * URI, credentials, region tag and timeout are unchanged keeps what is known of it. Must not be
 * called from a callback. */
void probe_mongo_configure(struct probe_mongo *watch, const struct spec *spec,
                           const uint32_t active[SERVICE_MAX]);

/* Copies the members that the group has committed. They are asked in addition to the seeds. */
void probe_mongo_add_roster(struct probe_mongo *watch, uint32_t service,
                            const struct roster *roster);

/* Gives the members as this node has read them. Returns false if the last round saw no primary, or
 * if no majority has the config. The members may then be those of an outdated part of the set. */
bool probe_mongo_read_roster(const struct probe_mongo *watch, uint32_t service, struct roster *ret);

/* Returns the addresses at which this node reaches the members, or NULL if the service has no
 * watched set. The result is valid until control returns to the loop. */
const struct address_book *probe_mongo_addresses(const struct probe_mongo *watch,
                                                 const char *service);

/* Says whether this node leads. The leader's canary counts for the group, and is written more
 * often. */
void probe_mongo_lead(struct probe_mongo *watch, bool leads);

/* Whether results of this region are to be expected: it has members, or no config was read yet.
 * False for a service without a set. */
bool probe_mongo_has_members(const struct probe_mongo *watch, uint32_t service, uint32_t region);

/* False, `ret` untouched: the service has no set. */
bool probe_mongo_facts(const struct probe_mongo *watch, uint32_t service, struct mongo_facts *ret);
/* Returns why the login fails at the first member at which it does. */
enum mongo_login_fault probe_mongo_login_fault(const struct probe_mongo *watch, uint32_t service);

/* Returns the region of the writable primary, or NONE_INDEX if there is no primary, if it was not
 * seen lately, or if it is in no region of the spec. `ret_until_ms` (CLOCK_BOOTTIME) tells until
 * when the answer may be relied on: long enough for two rounds, and for passing their result on. */
uint32_t probe_mongo_primary(const struct probe_mongo *watch, uint32_t service,
                             uint64_t *ret_until_ms);

/* Ends all rounds without results, closes every handle, frees the watcher, and calls on_closed
 * once, from the loop. If `watch` is NULL, on_closed is called at once. Must not be called from a
 * callback. */
void probe_mongo_destroy(struct probe_mongo *watch, void (*on_closed)(void *context),
                         void *context);

#endif
