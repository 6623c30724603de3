/* What the output of commands says about a replica set that has lost its majority: the warnings
 * about a forced reconfiguration (forced.c), and the choices that a person has (mostly choices.c).
 * `plan`, `explain` and `status SERVICE` show them. */
#ifndef EXPLAIN_DOCUMENTS_FORCED_H
#define EXPLAIN_DOCUMENTS_FORCED_H

#include "base/buffer.h"
#include "explain/document_parts.h"

/* Appends "May be lost: ..." to `line`. The text says which writes would be lost if
 * `verdict->member`, the member chosen for promotion, became primary. */
void document_loss_line(const struct mongo_view *view, const struct mongo_verdict *verdict,
                        struct buffer *line);

/* Returns the warnings about a move that leaves out members which a person has declared dead.
 * Returns JSON null for any other move. */
json_t *document_forced(const struct facts *facts, const struct move_preview *preview);

/* Appends a list of the replica set's members in the form that an operator types: "us-east-1,
 * db-x1:27017". `bits` selects the members by their positions in `facts`. If all members of a
 * region are selected, the region's name replaces their host names. Returns the number of names
 * appended. */
uint32_t document_members_by_region(const struct state *state, const struct mongo_facts *facts,
                                    uint32_t bits, const char *separator, struct buffer *text);

/* Appends to `choices` what a person can do if the replica set keeps the service from moving: for
 * each region a command to paste, and the writes that may be lost. A set that has lost its majority
 * always counts as such an obstacle. If `is_calm` is false, which means that a move is wanted now,
 * it is also an obstacle if the destination of `move` has no member that is current enough to be
 * promoted. Returns false, and appends nothing, if the set is no obstacle. */
bool document_append_set_choices(const struct facts *facts, const struct move_preview *move,
                                 bool is_calm, json_t *choices);

/* Appends to `choices` what a person can do when the only members that answer are those that an
 * earlier forced reconfiguration left out of the set (the "old side"). `view` is what the nodes see
 * of the replica set. Returns false, and appends nothing, in any other situation. */
bool document_append_old_side_choices(const struct facts *facts, uint32_t service,
                                      const struct mongo_view *view, json_t *choices);

/* If the service's last operation sent a forced reconfiguration whose result is unknown, appends to
 * `choices` how a person can find out whether it took effect, and how to continue in either case.
 * Returns false, and appends nothing, if that operation is still open or had no such step. */
bool document_append_choices_after_force(const struct facts *facts, uint32_t service,
                                         json_t *choices);

#endif
