/* A replica set that is played in memory, in place of mongo/client.h, and helpers that run the MongoDB
 * driver against it. The tests of scans and of readmissions share it. */
#ifndef TESTS_PLAYED_SET_H
#define TESTS_PLAYED_SET_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "driver/mongo.h"
#include "mongo_config.h"
#include "mongo_scan.h"

#define VOTERS 3
#define NO_TERM 0

struct played {
    int64_t term; /* of the member */
    int64_t version, config_term;
    bool silent, tells_no_status, is_primary;
    bool rolls_back;
    bool has_no_users;           /* it answers hello alone */
    bool is_loading, is_empty;   /* it has no config yet; nor one on its disk */
    int64_t heard_version;       /* of m1's config, by heartbeats; 0: it tells of no member */
    uint32_t heard_durable;      /* ... and of m1's last entry on disk */
    bool other;                  /* its config isn't the others', whatever the version says */
    bool is_forced;              /* its config names m0 alone */
    int64_t committed_term;      /* of the newest entry that it knows a majority to have */
    uint32_t committed, durable; /* counts of that entry, and of its own last on disk */
    int64_t oplog_term;          /* of its last entry */
    /* Between two questions it votes in that term, and then takes that version. */
    int64_t votes_in, takes;
    /* It takes a reconfiguration, answers so many questions meanwhile, and then hangs. */
    uint32_t last_answers;
};

struct mongo_client {
    struct played members[VOTERS + 1]; /* the last one is in no config */
    const char *fence;                 /* in all configs; NULL: none */
    const char *written;               /* eid of the document that a majority has; NULL: none */
    uint32_t reconfigs;                /* that were asked for */
    int64_t asked_version;             /* of the last one */
    uint32_t hellos;                   /* since then */
    bool has_no_dns;
    bool is_outside; /* the `uri` has the names of a horizon, o0 to o2, and only those resolve */
    uint32_t thaws;  /* of places: whom a replSetFreeze: 0 has reached */
};

extern struct mongo_client played;

bson_t *config_of(const struct played *member);
/* Sets the bool that `context` points to. */
void on_done(void *context);
/* The version that the set can't lose; 0: none, and why. */
int64_t found(struct error *ret_why);
void play(int64_t term, int64_t version, int64_t config_term);
void open_driver(uv_loop_t *loop, struct driver **ret_driver);
void run_and_close(uv_loop_t *loop, struct driver *driver);
struct driver_target the_set(void);

#endif
