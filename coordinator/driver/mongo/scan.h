/* A scan reads a whole replica set once. It asks all known members in parallel for their role,
 * config and status, and then asks the members that only the newest config names. Every operation
 * of the driver (op.h) begins with a scan.
 *
 * A scan runs on the event loop. Its callback is called once, and never after scan_end. */
#ifndef DRIVER_MONGO_SCAN_H
#define DRIVER_MONGO_SCAN_H

#include "base/clock.h"
#include "driver/driver.h"
#include "mongo/address_book.h"
#include "mongo/client.h"
#include "mongo/replica_set.h"

/* --- kept_links.c --- */

struct kept_link;

struct kept_links {
    /* This timer closes connections that have been unused for a while. It must be the first member
     * of this struct. The owner of the struct must close the timer itself. */
    uv_timer_t timer;
    struct kept_link *first;
};

void kept_links_init(struct kept_links *kept, uv_loop_t *loop);
/* Destroys all links. */
void kept_links_clear(struct kept_links *kept);
/* Keeps `link`, an open connection to the member `target`, for later reuse. The list takes
 * ownership of the connection, which must have no unanswered request. */
void kept_links_put(struct kept_links *kept, const struct mongo_target *target,
                    struct mongo_link *link);
/* Looks for a kept connection to the member `target`, removes it from the list and returns it.
 * Returns NULL if there is none. */
struct mongo_link *kept_links_take(struct kept_links *kept, const struct mongo_target *target);

/* --- scan.c --- */

struct scan_member {
    struct scan_member *next;
    struct mongo_scan *scan;
    struct mongo_link *link;
    char host[MONGO_HOST_SIZE];
    struct set_answer answer;
    bool awaits_hello;
    struct mongo_target target; /* the address and login with which `link` was opened */
    /* The replica set's config, as this member sent it. NULL if the member sent no config. */
    bson_t *config;
    /* These two fields matter only for the member that is to be readmitted. tells_oplog is true if
     * the scan has found out where that member's oplog ends. oplog_term is then the election term
     * of the member's last write. It is 0 if the member has no write, or has an empty data
     * directory. */
    bool tells_oplog;
    uint64_t oplog_term;
    /* The set's default write concern. It is read only from the primary, and only if
     * scan.asks_concern is true. */
    enum mongo_concern concern;
};

struct mongo_scan {
    const struct clock *clock;
    struct mongo_client *client;
    struct mongo_target target;
    char region_tag[NAME_SIZE];
    /* The host of the member that is to be readmitted, or "" if there is none. The scan asks this
     * host even if no config lists it. */
    char other[MONGO_HOST_SIZE];
    /* If true, the scan also asks the primary for the set's default write concern. The caller must
     * set this field before scan_begin, and likewise the fields `skips_dead`, `book` and `kept`. */
    bool asks_concern;
    /* If true, the scan stops waiting for a member as soon as the other members report that they
     * can't reach it either. An election doesn't need such a member, and waiting for it would cost
     * a timeout. Before a change of the config this field must be false, because the scan must then
     * give every member the time to answer. */
    bool skips_dead;
    struct address_book book; /* the members' addresses; the scan adds those that it learns */
    struct kept_links *kept;  /* open links that the scan may reuse, or NULL */
    struct scan_member *members;
    struct mongo_link *seeds;
    /* The number of members whose answers the scan is waiting for. While a loop is starting the
     * requests to several members, this count is 1 higher, so that it can't reach 0 before all
     * requests have started. */
    uint32_t pending;
    uint64_t start_ms;
    struct roster roster;
    /* What is known about the replica set, combined from all members' answers. */
    struct replica_set set;
    /* A description of the first request of the scan that failed, for messages to people. It is ""
     * if no request has failed. */
    char trouble[MONGO_DETAIL_SIZE + NAME_SIZE + 8];
    void (*on_done)(void *context);
    void *context;
};

/* Starts a scan. The caller owns `scan`, and must first zero it. It may then set the fields
 * `asks_concern`, `skips_dead`, `book` and `kept`. The struct must stay at the same address until
 * scan_end. */
void scan_begin(struct mongo_scan *scan, const struct clock *clock, struct mongo_client *client,
                const struct database_target *target, const char *secrets,
                void (*on_done)(void *context), void *context);
/* Repeats a finished scan on the same connections. Only the members that answered are asked
 * again. */
void scan_again(struct mongo_scan *scan, void (*on_done)(void *context));
/* Moves the connections to the members that answered into the list scan->kept, so that a later scan
 * can reuse them. Call this before scan_end, at a time when no request is waiting for a reply. */
void scan_keep_links(struct mongo_scan *scan);
/* Frees the scan's members and links. The replies to open requests are dropped. */
void scan_end(struct mongo_scan *scan);
/* Opens a link to the member, at the address where this node reaches it. */
struct mongo_link *scan_open_link(const struct mongo_scan *scan, const char *host);
/* Sends `command` on `link` with the scan's timeout, and destroys `command`. The command must be
 * safe to repeat. */
void scan_ask(const struct mongo_scan *scan, struct mongo_link *link, const char *database,
              bson_t *command, mongo_reply_cb callback, void *context);

const struct scan_member *scan_find(const struct mongo_scan *scan, const char *host);
/* Returns what `observer` knows about `host` from heartbeats, or NULL if its status doesn't list
 * that host. */
const struct mongo_status_member *scan_find_heartbeat(const struct scan_member *observer,
                                                      const char *host);

/* --- scan_conclusions.c --- */

/* Returns the set's committed config. A config is committed if no member has a newer config, and a
 * majority of the voters has this one. From MongoDB 4.4 on, these voters must also know of no
 * election term newer than the config's term. If no config is committed, returns NULL and sets
 * `error`. The error is ERROR_INVALID if the URI names no member of a replica set. */
const bson_t *scan_config(const struct mongo_scan *scan, struct error *error);
/* Returns the newest config that any member has, or NULL with `error` set. *ret_committed tells
 * whether a majority of the voters has that config, as scan_config requires. */
const bson_t *scan_newest_config(const struct mongo_scan *scan, bool *ret_committed,
                                 struct error *error);
/* Whether a voter can be added or removed without the risk of losing acknowledged writes. That is
 * so if enough members have on disk all writes that the primary knows to be acknowledged. "Enough"
 * is the number of members that a `w: majority` write needs under the newest config. Every possible
 * new primary then has these writes, even in a config with one voter more or less.
 *
 * From MongoDB 4.4 on, servers check this themselves before they accept a config: see "Oplog
 * Commitment" in the paper that scan_conclusions.c cites. */
bool scan_commits_hold(const struct mongo_scan *scan, const struct scan_member *primary);
/* Whether a majority has a write from the primary's own election term, which shows that a majority
 * follows this primary. The function checks the term of the primary's commit point (the newest
 * write that a majority has). This works without an application's writes, because a new primary
 * writes an oplog entry at once. */
bool scan_commits_in_its_term(const struct scan_member *primary);
/* Returns the writable primary with the newest election term, or NULL if there is none. *ret_region
 * receives the index of that primary's region, or NONE_INDEX. ret_region may be NULL. */
const struct scan_member *scan_primary(const struct mongo_scan *scan, uint32_t *ret_region);

#endif
