/* The server's documents (explain/documents.h) as tables for people. */
#ifndef CLIENT_VIEWS_H
#define CLIENT_VIEWS_H

#include "columns.h"
#include "prose.h"

void view_status(const json_t *document, FILE *out);
/* Like view_status, but services with alike concerns share a line. With `merges_table`, so do alike
 * rows of a long table. view_status_short merges the table if `out` is a terminal. */
void view_status_merged(const json_t *document, bool merges_table, FILE *out);
void view_status_short(const json_t *document, FILE *out);
/* The sentence that `status` begins with, in the colour of its level. */
void view_summary(const json_t *document, FILE *out);
/* Whether the document of view_status or view_service has an urgent concern. */
bool status_needs_person(const json_t *document);
void view_service(const json_t *document, FILE *out);
/* Shows only the capacity of a service's document. */
void view_capacity(const json_t *document, FILE *out);
/* Prints the result of the service's try with this epoch, or with 0 the last try of each region. */
void view_tries(const json_t *service, uint64_t epoch, FILE *out);
/* view_explain and view_ready leave out the gates that pass. */
void view_explain(const json_t *document, FILE *out);
void view_explain_with_gates(const json_t *document, FILE *out);
void view_plan(const json_t *document, FILE *out);
void view_history(const json_t *document, FILE *out);
/* Like view_history, followed by one line for each event. */
void view_history_of_move(const json_t *document, FILE *out);
/* Shows one line for each run. If there is only one run, its steps are shown instead. */
void view_runs(const json_t *document, FILE *out);
/* One run, or a runbook before it is run, with its steps. */
void view_run(const json_t *run, FILE *out);
/* The warnings of a run, of the plan of a move, or about the nodes. */
void view_warnings(const json_t *document, FILE *out);
/* Lists the runbooks of a service. */
void view_runbooks(const json_t *document, FILE *out);
/* A table of runbooks with the results of their runs. The caller finishes the table. */
struct table table_of_runbooks(const json_t *document);
/* The `gates` of a decision; the caller finishes the table. */
struct table table_of_gates(const json_t *decision);
/* These show the documents of explain/report.h. A post-mortem is always Markdown. */
void view_report(const json_t *document, FILE *out);
void view_report_markdown(const json_t *document, FILE *out);
void view_post_mortem(const json_t *document, FILE *out);
/* A line for each of the document's `backups` that has no concern. */
void view_backups(const json_t *document, FILE *out);
/* "2/4  restart  app  done  12s (usually 14s)" */
void view_run_step(const json_t *run, size_t index, FILE *out);
/* A region's services, before they are moved and on their way (evacuation.h). */
void view_evacuation_plan(const json_t *document, FILE *out);
void view_evacuation(const json_t *document, FILE *out);
/* Shows at most `room` rows of an evacuation, if enough rows can go. Services that are moving
 * stay. */
void view_evacuation_rows(const json_t *document, size_t room, FILE *out);
void view_nodes(const json_t *document, FILE *out);
void view_version(const json_t *document, FILE *out);
/* Returns how a move ended: its `ending` (such as "undone") if it has one, or else its `result`. */
const char *view_result(const json_t *move);
/* Returns "adopting" for the kind "adopt", and so on. Returns NULL for a move. */
const char *view_activity(const char *kind);
/* One event as a line: time, kind, words. */
void view_event(const json_t *event, FILE *out);
void view_ready(const json_t *document, FILE *out);
void view_ready_with_gates(const json_t *document, FILE *out);
void view_revisions(const json_t *document, FILE *out);

/* Parts that several views print. */

/* No node can tell a dead primary from one that only users still reach. */
#define LOSS_IF_ONLY_CUT_OFF                                                                       \
    "If the old primary was only cut off from the nodes, the writes that it took until its lease " \
    "ended or its users left are lost too."

/* The text document[key] as a line of its own, unless it is empty. */
void view_line(const json_t *document, const char *key, FILE *out);
/* The texts of an array, one on each line. `head` stands before the first; the others are indented.
 */
void view_list(const json_t *array, const char *head, FILE *out);
/* A line for each row of the rule in document["rule_rows"], after `head`. `verb` is "holds" or
 * "held". */
void view_rule_rows(const json_t *document, const char *head, const char *verb, FILE *out);
/* The share of failed probes in each region of document["errors"]. */
void view_errors(const json_t *document, FILE *out);
/* An open or ended move with its steps. With has_concerns, the service's concerns were printed
 * before and already say why the move is held. */
void view_execution(const json_t *execution, bool has_concerns, FILE *out);
/* Why a step of a move or of a run isn't done, or else how it ended. */
const char *view_step_detail(const json_t *step);

/* Whether a view may advise a command that changes something. A stale document comes from a node
 * that has found no leader, and only a leader takes such commands. */
bool view_may_advise(const json_t *document);
/* Says that the group has no "spec" or no "service", and what to do next. */
void view_lack_of(const json_t *document, const char *noun, FILE *out);

#endif
