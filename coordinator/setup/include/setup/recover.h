/* `noctuad recover` and `noctuad restore`: what main.c, recover.c and recover_report.c share. */
#ifndef SETUP_RECOVER_H
#define SETUP_RECOVER_H

#include "main/node.h"

struct recover_request {
    const char *backup;      /* the backup file for `restore`; NULL for `recover` */
    bool shows_only;         /* --show */
    bool only_tries;         /* --try */
    bool is_dry;             /* --dry-run */
    bool is_confirmed;       /* --yes */
    bool wants_large_epochs; /* --large-epochs */
};

/* The state from which `noctuad recover` or `noctuad restore` founds a new group. It comes from the
 * node's own log or from a backup. */
struct recover_source {
    struct state *state;
    uint64_t wall_ms;            /* events after this time are missing from the state */
    const char *backup;          /* the backup's path, or NULL for the node's own log */
    char backup_node[NAME_SIZE]; /* the node that took the backup */
};

/* Runs `noctuad recover` or `noctuad restore`, which makes this node a new group of one node. Then
 * starts the node if systemd can do that, and returns the exit status. */
int node_recover(struct noctuad *node, const struct recover_request *request);
/* `noctuad restore FILE --try`: recovers the backup in memory. It needs no configuration. */
int node_try_backup(struct noctuad *node, const struct recover_request *request);

/* Prints a summary of the state from which the new group would be made, and its age. */
void recover_print_source(const struct noctuad *node, const struct recover_source *source);
/* Warns if the recovery's epochs may be lower than some that writers have seen. */
void recover_warn_of_large_epochs(const struct recover_source *source);
/* Prints what the state to recover from may lack, what the recovery will do, and what the person
 * guarantees by confirming the recovery. */
void recover_print_terms(const struct noctuad *node, const struct recover_source *source);

#endif
