/* What documents say of a replica set that has lost its majority. */
#ifndef EXPLAIN_DOCUMENTS_FORCED_H
#define EXPLAIN_DOCUMENTS_FORCED_H

#include "base/buffer.h"
#include "explain/document_parts.h"

/* "May be lost: ...", if the verdict's member became primary. */
void document_loss_line(const struct mongo_view *view, const struct mongo_verdict *verdict,
                        struct buffer *line);

/* The warnings about a move that leaves out members which a person declared dead; null for any
 * other move. */
json_t *document_forced(const struct facts *facts, const struct move_preview *preview);

/* Appends members (bits of their places) as an operator names them: "us-east-1, db-x1:27017". A
 * region stands for all of its members. Returns the number of names. */
uint32_t document_members_by_region(const struct state *state, const struct mongo_facts *facts,
                                    uint32_t bits, const char *separator, struct buffer *text);

/* Appends what a person can do about a service whose replica set has lost its majority, or (unless
 * `calm`) has no member in the target of `move` that is close enough to be promoted: for each
 * region a command to paste, and what it may lose. False: the set is no obstacle, and nothing was
 * appended. */
bool document_choose_of_set(const struct facts *facts, const struct move_preview *move, bool calm,
                            json_t *choices);

/* Appends what a person can do when the nodes see only the members that a forced config left out.
 * False: `view` shows no old side. */
bool document_choose_of_old_side(const struct facts *facts, uint32_t service,
                                 const struct mongo_view *view, json_t *choices);

/* After a forced reconfiguration with an unknown result: appends where a person must look, and how
 * to continue in either case. False: the service's last move had none. */
bool document_choose_after_force(const struct facts *facts, uint32_t service, json_t *choices);

#endif
