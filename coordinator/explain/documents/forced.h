/* What documents say about a replica set that has lost its majority: the warnings about a forced
 * reconfiguration (forced.c), and the choices that a person has (mostly choices.c). `plan`,
 * `explain` and `status SERVICE` show them. */
#ifndef EXPLAIN_DOCUMENTS_FORCED_H
#define EXPLAIN_DOCUMENTS_FORCED_H

#include "base/buffer.h"
#include "explain/document_parts.h"

/* Appends "May be lost: ...", which says which writes would be lost if the verdict's member became
 * primary. */
void document_loss_line(const struct mongo_view *view, const struct mongo_verdict *verdict,
                        struct buffer *line);

/* Returns the warnings about a move that leaves out members which a person has declared dead.
 * Returns JSON null for any other move. */
json_t *document_forced(const struct facts *facts, const struct move_preview *preview);

/* Appends members as an operator names them: "us-east-1, db-x1:27017". `bits` has their positions
 * in `facts`. A region's name stands for all of its members. Returns the number of names. */
uint32_t document_members_by_region(const struct state *state, const struct mongo_facts *facts,
                                    uint32_t bits, const char *separator, struct buffer *text);

/* Appends what a person can do if the service's replica set has lost its majority: for each region
 * a command to paste, and the writes that may be lost. Unless `is_calm` is true, does the same if
 * the destination of `move` has no member that is current enough to be promoted. Returns false, and
 * appends nothing, if the set is no obstacle. */
bool document_append_set_choices(const struct facts *facts, const struct move_preview *move,
                                 bool is_calm, json_t *choices);

/* Appends what a person can do when the nodes see only the members that a forced config left out
 * (the "old side"). Returns false, and appends nothing, if `view` doesn't show the old side. */
bool document_append_old_side_choices(const struct facts *facts, uint32_t service,
                                      const struct mongo_view *view, json_t *choices);

/* After a forced reconfiguration with an unknown result, appends where a person must look, and how
 * to continue in either case. Returns false, and appends nothing, if the service's last operation
 * is still open or had no such step. */
bool document_append_choices_after_force(const struct facts *facts, uint32_t service,
                                         json_t *choices);

#endif
