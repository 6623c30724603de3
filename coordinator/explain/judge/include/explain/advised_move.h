/* A move that Noctua may suggest to a person, because the group would accept it now. */
#ifndef EXPLAIN_ADVISED_MOVE_H
#define EXPLAIN_ADVISED_MOVE_H

#include "explain/concern.h"
#include "explain/facts.h"

struct advised_move {
    bool is_possible;
    enum execution_kind kind;
    uint32_t to;
    uint32_t skipped_gates; /* the command must skip these gates */
};

/* A failover to region `to`, unless it would risk data or lead to a dead region. */
struct advised_move advise_failover_to(const struct facts *facts, uint32_t service, uint32_t to);
/* The same, but it may skip the gate replication_lag. Whoever shows its command must say which
 * writes it risks. */
struct advised_move advise_lossy_failover_to(const struct facts *facts, uint32_t service,
                                             uint32_t to);
/* A switchover, which is the advice about a region that still answers. Its users must not lose
 * their service while the destination starts, or if DNS can't follow. */
struct advised_move advise_switchover_to(const struct facts *facts, uint32_t service, uint32_t to);

/* Writes the move's command. Returns false, and writes nothing, if the move isn't possible. */
bool advised_move_write(const struct state *state, uint32_t service, struct advised_move move,
                        char command[CONCERN_TEXT_SIZE]);

#endif
