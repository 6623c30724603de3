/* The parts that several JSON documents have in common, and that only this folder uses.
 * Each heading names the file that implements the functions below it. The parameters `service`
 * and `to` are indexes in the spec's lists. */
#ifndef EXPLAIN_DOCUMENTS_SECTIONS_H
#define EXPLAIN_DOCUMENTS_SECTIONS_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/facts.h"
#include "explain/outlook.h"
#include "explain/preview.h"

/* --- members.c and loss.c: the replica set --- */

/* Describes the replica set and its members. Returns JSON null if the service has no set. */
json_t *document_replica_set(const struct facts *facts, uint32_t service);
json_t *document_databases(const struct facts *facts, uint32_t service);
/* Appends the warnings that the programs of the service's watched databases have printed. */
void document_append_database_warnings(const struct facts *facts, uint32_t service,
                                       json_t *warnings);

/* Describes the database writes that the previewed move may lose, as a JSON object (see "loss" in
 * explain/documents.h). Returns NULL for a move that promotes no member. */
json_t *document_loss(const struct facts *facts, const struct move_preview *preview);

/* `row` is the JSON object that describes `move` in the output of `noctuactl history`. This
 * function adds to it which database writes the move may have lost, under the keys "case", "lost",
 * "lost_ms", "lost_writes" and "wrote_alone". The key "lost_assumes_death" says that a watched
 * database's figure leaves out what a primary took while it was cut off. */
void document_fill_lost(const struct move *move, json_t *row);

/* --- plan.c --- */

/* Returns how long a step on this target number usually takes, if no earlier operation tells. */
uint64_t document_usual_step_ms(const struct spec_service *spec, enum step_kind kind,
                                uint32_t target);

/* Returns a JSON string that names what a step of a move acts on. That can be DNS records
 * ("nocturnal.com and 2 more"), a fence, the service, or the replica set ("rs0"). For a step that
 * promotes a member, the string also names the member in region `to` that would be promoted. `view`
 * is what the nodes know of the replica set. */
json_t *document_step_target(const struct state *state, uint32_t service, enum step_kind kind,
                             uint32_t zone, uint32_t debt, const struct mongo_view *view,
                             uint32_t to);

/* --- rule_rows.c: each function returns an array of {region, row, text} --- */

/* The row that holds the service's open move, or the rows that leave a failover no destination. */
json_t *document_rule_rows(const struct state *state, uint32_t service);
/* The row for which Noctua gave the move up. */
json_t *document_rule_rows_of_move(const struct move *move);
/* The rows that left a blocked failover no destination. */
json_t *document_rule_rows_of_event(const struct event *event);

/* --- service.c and status.c --- */

/* Like document_execution, for a caller that has the service's outlook. */
json_t *document_execution_of(const struct facts *facts, const struct outlook *outlook);

/* Returns the name of the step that the execution is working on. */
const char *document_current_step(const struct execution *execution);

/* --- calm.c and failed_over.c: the parts of the summary that aren't concerns --- */

/* Returns sentences that say whether, and for how long, a switchover interrupts the service.
 * Returns NULL for any other operation. */
json_t *document_interruption(const struct facts *facts, const struct move_preview *preview);

/* Writes calm->sentence, the summary of a group that has no concern. Returns true if the sentence
 * tells of something that isn't well. */
bool document_say_calm(const struct facts *facts, const struct outlook *outlooks,
                       struct concern *calm);

/* The sentences with which a summary opens: at most one for each region, and one more. */
#define OPENING_SIZE ((REGION_MAX + 1) * CONCERN_TEXT_SIZE)

/* Appends a sentence and a blank for each region from which services have failed over lately: "shop
 * failed over to us-west-2 3m ago, and us-east-1 is still down. " `only` is a service, or
 * NONE_INDEX for all. */
void document_say_failovers(const struct facts *facts, uint32_t only, char text[OPENING_SIZE]);

/* Returns the region from which the service has failed over if it still looks down, or else
 * NONE_INDEX. */
uint32_t document_dead_region_left(const struct facts *facts, uint32_t service);

/* --- summary.c: the concerns at the top of `noctuactl status` --- */

/* Sets the keys `summary`, `level`, `concerns` and `approvals` in the JSON object `status`. */
void document_summarize(const struct facts *facts, const struct outlook *outlooks, json_t *status);

/* Sets the keys `summary` and `level` in `object`, the JSON output about one service. Returns that
 * service's concerns as a JSON array of lines of text. */
json_t *document_summarize_service(const struct facts *facts, const struct outlook *outlook,
                                   json_t *object);

/* Returns a sentence that says whether enough regions are able to vote, so that a failover could
 * start automatically. It also says how many of those regions could drop out before too few are
 * left. Returns NULL if Noctua manages no service, or if the group has no quorum. */
json_t *document_voting(const struct facts *facts);

/* --- refusal.c --- */

/* Offers the command that ends the veto, pause or maintenance. Does nothing if `held` is NULL. */
void document_offer_end(json_t *choices, const char *words, const struct override *held);
/* Offers an operation of this kind, for the service and region of `asked`, with --skip for the
 * gates that fail. Returns false, and offers nothing, if that would be refused too. */
bool document_offer_skipping(const struct facts *facts, const struct move_preview *asked,
                             enum execution_kind kind, const char *words, json_t *choices);
/* Appends what a person can do about the operation `asked`, which a gate has refused. */
void document_append_choices_of_refusal(const struct facts *facts, const struct move_preview *asked,
                                        json_t *choices);

#endif
