/* Previews a move as it would be proposed now: its plan, the readings of its gates, and a short
 * hash of the plan. The hash makes an operator's "yes" valid only for exactly what was shown.
 *
 * The documents show previews, and the operators' API turns a preview into the command that it
 * proposes. The functions are pure, and rely on core/policy.h. */
#ifndef EXPLAIN_PREVIEW_H
#define EXPLAIN_PREVIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "explain/facts.h"
#include "core/command.h"

#define PLAN_HASH_SIZE 7 /* six hexadecimal digits of SHA-256 */

struct move_preview {
    uint32_t service, from, to; /* indexes in the spec; a region may be NONE_INDEX */
    enum execution_kind kind;
    bool automatic; /* the gates were read for an automatic move, not for an operator's */
    uint32_t skipped_gates;
    uint64_t epoch; /* the epoch that the move would get */
    struct plan plan;
    struct gate_reading gates[GATE_COUNT];
    struct mongo_view mongo; /* of the service's replica set */
    /* The index in `mongo` of the member that would receive a forced config, or NONE_INDEX. */
    uint32_t pinned;
    uint32_t failing; /* the failing gates, as bits; never 0 if there is no plan */
    char hash[PLAN_HASH_SIZE];
};

/* Reads the gates like policy_read_gates, with the same parameters and result, but adjusts two
 * things for an automatic move so that they agree with `status`. The gate `verdict` passes as long
 * as the votes stand, even while the evidence is being renewed. And a node that doesn't lead
 * ignores the gate `clock`, and judges `confirmed` by its own stopwatch. */
uint32_t preview_read_gates(const struct facts *facts, uint32_t service, uint32_t to,
                            bool automatic, uint32_t skip, const struct mongo_view *view,
                            struct gate_reading gates[GATE_COUNT]);

/* Returns the destination that the policy would choose, for a move that names none. Returns
 * NONE_INDEX if no region is fit. */
uint32_t preview_choose_destination(const struct facts *facts, uint32_t service);

/* Previews an operator's move or adoption of `service` to region `to`. Returns CORE_NO_SERVICE,
 * CORE_NOT_ADOPTED, or CORE_NO_REGION if the service may not run in that region or is there
 * already. After an error there is no plan, and *ret is undefined. A failing gate is no error. */
enum core_error preview_move(const struct facts *facts, uint32_t service, enum execution_kind kind,
                             uint32_t to, uint32_t skipped_gates, struct move_preview *ret);

/* Like preview_move, but with a person's statement about members of the replica set. `view` comes
 * from policy_merge_set_view, with `dead` or `readmit` filled in. */
enum core_error preview_move_of_set(const struct facts *facts, uint32_t service,
                                    enum execution_kind kind, uint32_t to, uint32_t skipped_gates,
                                    const struct mongo_view *view, struct move_preview *ret);

/* Makes the command that proposes the previewed move. The preview must have a destination. */
void preview_to_command(const struct state *state, const struct move_preview *preview,
                        struct command_move *ret);

/* Makes the command for the run's current step, which is a failover or a switchover. Returns false
 * if the move can't begin now, and writes the reason to `why`. */
bool preview_run_move(const struct facts *facts, const struct run *run, struct command_move *ret,
                      char why[REASON_SIZE]);

/* If the policy finds no destination, returns a standby that it refuses because of replication lag:
 * a person may want to move there all the same. Otherwise returns NONE_INDEX. */
uint32_t preview_lagging_standby(const struct facts *facts, uint32_t service);

/* Previews an automatic failover to region `to`, whether or not the policy would choose it. */
void preview_automatic_to(const struct facts *facts, uint32_t service, uint32_t to,
                          struct move_preview *ret);

/* Previews the automatic failover that the policy would choose now. If it finds no destination,
 * ret->to is NONE_INDEX and there is no plan. */
void preview_automatic(const struct facts *facts, uint32_t service, struct move_preview *ret);

#endif
