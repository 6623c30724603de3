/* Asks the peers whether a new group may be made (`first_start: bootstrap`). first_start.c
 * describes the two rounds. */
#ifndef REPLICA_FIRST_START_H
#define REPLICA_FIRST_START_H

#include "replica/replica.h"

enum replica_stage {
    REPLICA_STAGE_EMPTY,        /* the directory is empty, missing or half made */
    REPLICA_STAGE_BOOTSTRAPPED, /* made for a new group, and no node has run on it */
    REPLICA_STAGE_OTHER         /* anything else, also a directory that can't be read */
};

/* Returns how far the making of a data directory has come, without changing the directory. */
enum replica_stage replica_stage_of(const char *directory);

/* Whether the directory is this node's data directory. Changes nothing. */
bool replica_belongs_to(const char *directory, const char *cluster, const char *node);

struct first_start_callbacks {
    /* Called each time the log says which peers are missing, with their names. */
    void (*on_wait)(const char *peers);
    /* Called every second. Returns a new identity for the links, or NULL to keep the present one.
     * The links take their own reference. */
    struct tls_identity *(*renew_identity)(void *context);
    void *context;
};

/* Runs options->loop until this round is over, which may take for ever. `is_made` says whether this
 * node has made its data directory, and so chooses the second round.
 *
 * Returns ERROR_CANCELLED if a signal asked the node to end, and ERROR_REFUSED if the directory is
 * empty although a peer has run. */
enum error_code first_start_ask_peers(const struct replica_options *options, bool is_made,
                                      const struct first_start_callbacks *callbacks,
                                      struct error *error);

#endif
