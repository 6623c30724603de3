/* What the files of the watcher of replica sets share. mongo.c keeps the sets, mongo_round.c asks
 * their members, mongo_region.c judges the regions, and mongo_writes.c writes the canary and
 * measures the rate of writes. */
#ifndef PROBE_MONGO_PRIVATE_H
#define PROBE_MONGO_PRIVATE_H

#include "mongo/address_book.h"
#include "mongo/client.h"
#include "mongo/replica_set.h"
#include "probe/mongo.h"

/* The outcome of asking a member under one of its names. If the names have different outcomes, the
 * highest value counts for the member. But if all names fail, the failure of the name that answered
 * last counts. */
enum contact {
    CONTACT_NO_ADDRESS, /* or the name leads to another member */
    CONTACT_SILENCE,    /* nothing listens, or nothing answers in time */
    CONTACT_MISFIT,     /* a server is there, but this node's settings don't fit it */
    CONTACT_OWN_FAULT,  /* this node can't log in, or can't ask */
    CONTACT_ANSWER,
};

/* One name of a member, or a seed while no config is known. */
struct watched_link {
    struct watched_link *next;
    struct watched_set *set;
    struct mongo_link *link;
    char address[MONGO_HOST_SIZE];
    enum contact contact; /* of this round, once the link isn't pending */
    bool is_wanted;       /* set only inside update_links */
    bool is_legacy;       /* the server has no `hello`, only `isMaster` */
    bool is_pending;      /* this round still waits for the link */
    struct set_answer answer;
    char trouble[MONGO_TROUBLE_SIZE];   /* as it was last logged */
    char why[MONGO_DETAIL_SIZE];        /* of the last question that failed in this round */
    enum mongo_login_fault login_fault; /* of the last login that failed */
};

/* A link to the member that was the primary when the link was last used. */
struct primary_link {
    struct mongo_link *link; /* NULL until the first use */
    char address[MONGO_HOST_SIZE];
};

struct watched_set {
    struct probe_mongo *watch;
    uint32_t service, active;
    char service_name[NAME_SIZE];
    struct spec_mongo spec;
    struct mongo_target target; /* without its host */
    struct replica_set state;
    struct mongo_seeds seeds; /* with count 0, the seeds must be looked up */
    uint64_t seeds_ms;        /* when they were looked up */
    struct roster roster;     /* the committed members, which are added to the seeds */
    struct address_book book;
    struct mongo_link *seed_link;
    struct watched_link *links;
    uv_timer_t timer; /* the next round */
    bool is_open, is_changed;
    uint32_t pending_count;
    uint64_t start_ms, start_index; /* of the round; the last one when none is open */
    uint64_t start_loop_ms;
    char primary[MONGO_HOST_SIZE]; /* the host last reported to the owner; "": none */
    bool is_reconfigured; /* the round has found a config that differs in more than its term */
    uint32_t primary_region;
    uint64_t oplog_ms;          /* when the start of the oplog was last asked for */
    struct primary_link writer; /* for the canary */
    bool is_writing;
    uint64_t write_ms, next_write_ms;
    uint64_t write_count;
    struct primary_link counter; /* for the rate of writes */
    bool is_counting;
    /* When the counter was last asked for, and the primary's term then. */
    uint64_t count_ms, count_term;
    uint64_t counted_ms, counted;    /* the previous reading of the counter; counted_ms 0: none */
    uint64_t rate_ms, next_count_ms; /* when the rate was measured; when to ask again */
};

struct probe_mongo {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    struct probe_mongo_options options;
    char node[NAME_SIZE];
    char secrets[MONGO_SECRETS_SIZE];
    struct watched_set *sets[SERVICE_MAX]; /* by the index of the service; NULL: no set */
    bool leads, in_callback, closing;
    uint32_t open_handles;
    void (*on_closed)(void *context);
    void *closed_context;
};

uint64_t mongo_watch_now(const struct watched_set *set);
struct mongo_link *mongo_watch_open(const struct watched_set *set, const char *address);

/* mongo_round.c */
/* Returns the link whose outcome counts for the member, among the links that have ended in this
 * round. Returns NULL if none has ended. */
const struct watched_link *mongo_round_best_link(const struct watched_set *set, const char *host);
void mongo_round_on_timer(uv_timer_t *timer);
/* Ends the current round without results, and closes the links. */
void mongo_round_close(struct watched_set *set);

/* mongo_region.c */
/* Returns the result of a region after a round has ended. */
enum probe_result_code mongo_region_result(const struct watched_set *set, uint32_t region);
/* Returns the result of a region of a set whose config is known, and whose primary Noctua moves.
 * Only answers to questions that were sent at `since_ms` or later count. */
enum probe_result_code mongo_region_judge(const struct replica_set *set, uint32_t region,
                                          bool active, uint64_t since_ms);
/* Returns whether the check of the replica set applies to the region. */
bool mongo_region_is_judged(const struct watched_set *set, uint32_t region);
/* Returns the probe's result for a member whose question has ended with `result`. */
enum probe_result_code mongo_region_code(enum mongo_result result);

/* mongo_writes.c. Call both functions after each round; they send a command only if one is due.
 * `primary` is an index in set->state.members, or NONE_INDEX. */
void mongo_write_canary(struct watched_set *set, uint32_t primary);
void mongo_count_writes(struct watched_set *set, uint32_t primary);

#endif
