/* Advice on how to put a service's DNS records and fences right. The concerns about targets and
 * stopped moves use it. Before an adoption or a repair is advised, it is checked against the
 * current state, so that people aren't told to type a command that would be refused. */
#ifndef EXPLAIN_CONCERNS_TARGET_ADVICE_H
#define EXPLAIN_CONCERNS_TARGET_ADVICE_H

#include "explain/concern.h"
#include "explain/facts.h"

/* Appends to the concern's text what is wrong with `target`, which is a zone, a replica set or a
 * latch. If a command can correct the problem, it becomes the concern's command. */
void concern_advise_on_target(const struct facts *facts, uint32_t service,
                              const struct target_facts *target, struct concern *concern);

/* `step` is a failed step that should have pointed the DNS records to the active region. This
 * function appends the reason for the failure to the concern's text. It also sets the concern's
 * command to one that corrects the records. */
void concern_advise_on_failed_step(const struct facts *facts, uint32_t service,
                                   const struct step *step, struct concern *concern);

/* Finds the service's first DNS zone whose records send users to a region that isn't active, or
 * whose fence names an epoch that the group doesn't know. Stores the leader's last reading of that
 * zone in *ret. Returns false if this node knows no such zone. */
bool concern_find_zone_pointing_elsewhere(const struct facts *facts, uint32_t service,
                                          struct target_facts *ret);

/* Whether a person's move to region `to` would be accepted now, without skipping a gate. */
bool concern_move_would_pass(const struct facts *facts, uint32_t service, enum execution_kind kind,
                             uint32_t to);

/* Whether a person's operation for region `to` would be accepted now, with --skip if necessary. If
 * so, `skips` gets the words of the gates to skip, or "". */
bool concern_find_gates_to_skip(const struct facts *facts, uint32_t service,
                                enum execution_kind kind, uint32_t to,
                                char skips[CONCERN_TEXT_SIZE]);

/* Appends to `command` the noctuactl command for an adoption or a repair, as `kind` selects. If
 * gates would refuse that operation, the command includes --skip for them. If it would be refused
 * even with --skip, the function appends nothing and returns false. */
bool concern_append_command(const struct facts *facts, uint32_t service, enum execution_kind kind,
                            char command[CONCERN_TEXT_SIZE]);

#endif
