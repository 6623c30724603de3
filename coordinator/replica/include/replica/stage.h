/* How far a data directory has come. */
#ifndef REPLICA_STAGE_H
#define REPLICA_STAGE_H

enum replica_stage {
    REPLICA_STAGE_EMPTY,        /* or missing */
    REPLICA_STAGE_BOOTSTRAPPED, /* made for a new group, and no node has run on it */
    REPLICA_STAGE_OTHER         /* also what can't be read: replica_create says what is wrong */
};

/* Changes nothing. */
enum replica_stage replica_stage_of(const char *directory);

#endif
