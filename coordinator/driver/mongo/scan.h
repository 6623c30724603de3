/* One look at a whole replica set: every member is asked what it is, which config it has and how it
 * stands, all at the same time; members that only the newest config names are asked next.
 *
 * On the loop; the callback comes once, never from inside scan_begin, and not after scan_end. */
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
    uv_timer_t timer; /* first. Closes the links that nobody takes; the owner closes the timer */
    struct kept_link *first;
};

void kept_links_init(struct kept_links *kept, uv_loop_t *loop);
/* Destroys all links. */
void kept_links_clear(struct kept_links *kept);
/* Takes over a link to that target, which has no open question. */
void kept_links_put(struct kept_links *kept, const struct mongo_target *target,
                    struct mongo_link *link);
/* NULL: no link to that target is kept. */
struct mongo_link *kept_links_take(struct kept_links *kept, const struct mongo_target *target);

/* --- scan.c --- */

struct scan_member {
    struct scan_member *next;
    struct mongo_scan *scan;
    struct mongo_link *link;
    char host[MONGO_HOST_SIZE];
    struct set_answer answer;
    bool awaits_hello;
    struct mongo_target target; /* of the link */
    bson_t *config;             /* as it came; NULL: none */
    /* Of scan.other: the term of its last write (0: it has none, or its data directory is empty);
     * false: it couldn't be asked. */
    bool tells_oplog;
    uint64_t oplog_term;
    enum mongo_concern concern; /* of the primary, where scan.asks_concern */
};

struct mongo_scan {
    uv_loop_t *loop;
    const struct clock *clock;
    struct mongo_client *client;
    struct mongo_target target;
    char region_tag[NAME_SIZE];
    char other[MONGO_HOST_SIZE]; /* is asked, too, though no config may name it; "": nobody */
    bool asks_concern;           /* set it before the scan begins */
    /* Likewise: don't wait for members that the set itself has given up. An election doesn't need
     * them, and each would cost a timeout. A change of the config must hear every member. */
    bool skips_dead;
    struct address_book book; /* likewise; the scan adds what it learns */
    struct kept_links *kept;  /* likewise: the scan takes its links from there; may be NULL */
    struct scan_member *members;
    struct mongo_link *seeds;
    uint32_t pending;
    uint64_t start_ms;
    struct roster roster;
    struct replica_set set;                          /* all that was said */
    char trouble[MONGO_DETAIL_SIZE + NAME_SIZE + 8]; /* why nobody could be asked; "" */
    void (*on_done)(void *context);
    void *context;
};

/* `scan` is the caller's, zeroed; it stays in place until scan_end. */
void scan_begin(struct mongo_scan *scan, uv_loop_t *loop, const struct clock *clock,
                struct mongo_client *client, const struct database_target *target,
                const char *secrets, void (*on_done)(void *context), void *context);
/* After a scan's end: asks the members that have answered once more, on the same connections. */
void scan_again(struct mongo_scan *scan, void (*on_done)(void *context));
/* Before scan_end, while no question is open: gives the working links to scan->kept. */
void scan_keep_links(struct mongo_scan *scan);
/* Frees what it holds; questions under way come to nothing. */
void scan_end(struct mongo_scan *scan);
/* A link to the member, at the address where this node reaches it. NULL: no memory. */
struct mongo_link *scan_open_link(const struct mongo_scan *scan, const char *host);

/* The config that a majority of its voters has, none being newer anywhere, and (from 4.4 on)
 * without having heard of a newer term than its own; NULL, with why not. ERROR_INVALID: the
 * URI names no member of a replica set. */
const bson_t *scan_config(const struct mongo_scan *scan, struct error *error);
/* The newest config that any member has; NULL: none, with why not. committed: a majority of its
 * voters has it. */
const bson_t *scan_newest_config(const struct mongo_scan *scan, bool *ret_committed,
                                 struct error *error);
/* What the primary knows to be acknowledged is on the disks of as many voters of the newest config
 * as acknowledge a write now: of a config with one voter more or less, too, no majority can elect
 * without it. (From 4.4 on servers see to that themselves before they take a config: "Oplog
 * Commitment" in the paper above scan_config's definition.) */
bool scan_commits_hold(const struct mongo_scan *scan, const struct scan_member *primary);
/* A new primary writes an entry of its own term at once: a majority has that entry when the commit
 * point is of that term. */
bool scan_commits_in_its_term(const struct scan_member *primary);
/* The writable primary of the newest term; NULL: none. */
const struct scan_member *scan_primary(const struct mongo_scan *scan, uint32_t *ret_region);
const struct scan_member *scan_find(const struct mongo_scan *scan, const char *host);

#endif
