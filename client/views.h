/* The server's documents (explain/documents.h) as tables for people. */
#ifndef CLIENT_VIEWS_H
#define CLIENT_VIEWS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "columns.h"

typedef void (*view_function)(const json_t *document, FILE *out);

void view_status(const json_t *document, FILE *out);
/* The sentence that `status` begins with, in the colour of its level. */
void view_summary(const json_t *document, FILE *out);
/* Of the document of view_status or view_service. */
bool status_needs_person(const json_t *document);
void view_service(const json_t *document, FILE *out);
/* ... of which only what runs where. */
void view_capacity(const json_t *document, FILE *out);
void view_explain(const json_t *document, FILE *out);
void view_plan(const json_t *document, FILE *out);
void view_history(const json_t *document, FILE *out);
/* ... and the events, line by line. */
void view_history_of_move(const json_t *document, FILE *out);
/* A line a run; of a single one also its steps. */
void view_runs(const json_t *document, FILE *out);
/* One run, or a runbook before it is run, with its steps. */
void view_run(const json_t *run, FILE *out);
void view_run_warnings(const json_t *run, FILE *out);
/* What became of each runbook. */
void view_runbooks(const json_t *document, FILE *out);
/* The same with the results of its runs; the caller finishes the table. */
struct table table_of_runbooks(const json_t *document);
/* The `gates` of a decision; the caller finishes the table. */
struct table table_of_gates(const json_t *decision);
/* explain/report.h. A post-mortem is Markdown, too. */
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
/* ... of which at most so many rows: those with news. */
void view_evacuation_rows(const json_t *document, size_t room, FILE *out);
void view_nodes(const json_t *document, FILE *out);
void view_version(const json_t *document, FILE *out);
/* Of a row of history, or an execution: "undone" and its like, else the result. */
const char *view_result(const json_t *move);
/* One event as a line: time, kind, words. */
void view_event(const json_t *event, FILE *out);
void view_ready(const json_t *document, FILE *out);
void view_revisions(const json_t *document, FILE *out);

/* Parts that several views print. */

/* The text document[key] as a line of its own, unless it is empty. */
void view_line(const json_t *document, const char *key, FILE *out);
/* The texts of an array, one on each line. `head` stands before the first; the others are indented.
 */
void view_list(const json_t *array, const char *head, FILE *out);
/* The share of failed probes in each region of document["errors"]. */
void view_errors(const json_t *document, FILE *out);
/* An open or ended move with its steps. With has_concerns, the service's concerns were printed
 * before and already say why the move is held. */
void view_execution(const json_t *execution, bool has_concerns, FILE *out);
/* Why a step of a move or of a run isn't done, or else how it ended. */
const char *view_step_detail(const json_t *step);

#endif
