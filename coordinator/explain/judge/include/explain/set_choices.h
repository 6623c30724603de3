/* What a person can do when a replica set keeps a service from moving, for example because the set
 * has lost its majority. set_choices.c and set_forced.c have the functions. */
#ifndef EXPLAIN_SET_CHOICES_H
#define EXPLAIN_SET_CHOICES_H

#include <jansson.h>

#include "base/advice.h"
#include "base/buffer.h"
#include "explain/facts.h"
#include "explain/preview.h"

/* Appends the hosts of some of the replica set's members, separated by commas. `bits` selects the
 * members by their positions in `facts`. */
void document_list_hosts(const struct mongo_facts *facts, uint32_t bits, struct buffer *text);

/* Appends "May be lost: ..." to `line`. The text says which writes would be lost if
 * `verdict->member`, the member chosen for promotion, became primary. */
void document_loss_line(const struct mongo_view *view, const struct mongo_verdict *verdict,
                        struct buffer *line);

/* Returns the warnings about a move that forces a new config on the replica set, without the
 * members which a person has declared dead. Returns JSON null for any other move. */
json_t *document_forced(const struct facts *facts, const struct move_preview *preview);

/* Appends a list of the replica set's members in the form that an operator types: "us-east-1,
 * db-x1:27017". `bits` selects the members by their positions in `facts`. If all members of a
 * region are selected, the region's name replaces their host names. Returns the number of names
 * appended. */
uint32_t document_members_by_region(const struct state *state, const struct mongo_facts *facts,
                                    uint32_t bits, const char *separator, struct buffer *text);

/* If the replica set keeps the service from moving, appends to `choices` what a person can do: for
 * each region a command to paste, and the writes that may be lost. Otherwise returns false, and
 * appends nothing.
 *
 * A set that has lost its majority always counts as an obstacle. If a move is wanted now (`is_calm`
 * is false), the set also counts as an obstacle when the destination of `move` has no member that
 * is up to date enough to be promoted. */
bool document_append_set_choices(const struct facts *facts, const struct move_preview *move,
                                 bool is_calm, json_t *choices);

/* Appends to `choices` what a person can do when the only members that answer are those that an
 * earlier forced reconfiguration left out of the set (the "old side"). `view` is what the nodes see
 * of the replica set. Returns false, and appends nothing, in any other situation. */
bool document_append_old_side_choices(const struct facts *facts, uint32_t service,
                                      const struct mongo_view *view, json_t *choices);

/* If the service's last operation sent a forced reconfiguration whose result is unknown, appends to
 * `choices` how a person can find out whether the reconfiguration took effect, and how to continue
 * in either case. Returns false, and appends nothing, if that operation is still open or had no
 * such step. */
bool document_append_choices_after_force(const struct facts *facts, uint32_t service,
                                         json_t *choices);

/* Appends to `choices` what a person can do while the group of nodes has no quorum, and therefore
 * refuses every noctuactl command that would change something. */
void document_append_choices_without_quorum(const struct facts *facts, uint32_t service,
                                            json_t *choices);

/* Whether too few voters of the service's replica set answer. */
bool set_has_lost_majority(const struct facts *facts, uint32_t service);

/* Returns true if the service's replica set is known to have lost its majority. In that case it
 * writes a sentence about the loss to `text`. It also writes to `command` the failover command that
 * declares the silent members dead. If the sentence and that command together wouldn't fit into
 * `size` bytes, it writes `noctuactl explain` to `command` instead. */
bool document_majority_line(const struct facts *facts, uint32_t service, char *text, size_t size,
                            char command[ADVICE_SIZE]);

#endif
