/* `noctuad recover` and `noctuad restore`: what main.c, recover.c and recover_report.c share. */
#ifndef SETUP_RECOVER_H
#define SETUP_RECOVER_H

#include "main/node.h"

struct recover_request {
    const char *backup; /* the file of `restore`; NULL for `recover` */
    bool shows_only;    /* --show */
    bool is_dry;        /* --dry-run */
    bool is_confirmed;  /* --yes */
};

/* The state from which the new group is made. */
struct recover_source {
    struct state *state;
    uint64_t wall_ms;            /* the state knows nothing that happened after this time */
    const char *backup;          /* as in the request */
    char backup_node[NAME_SIZE]; /* the node that took the backup */
};

/* Carries the request out, starts the node if systemd can do that, and returns the exit status. */
int node_recover(struct noctuad *node, const struct recover_request *request);

/* Prints what the source holds, and how old it is. */
void recover_print_source(const struct noctuad *node, const struct recover_source *source);
/* Prints what may be missing, what will happen, and what the person vouches for. */
void recover_print_terms(const struct noctuad *node, const struct recover_source *source);

#endif
