/* Puts a service's open operation into words: its name, and why its steps make no progress.
 * explain/course.h says more about a move. */
#ifndef EXPLAIN_OPERATION_H
#define EXPLAIN_OPERATION_H

#include "explain/concern.h"
#include "explain/facts.h"

/* Returns the noun for an operation of this kind, such as "adoption". */
const char *operation_noun(enum execution_kind kind);

/* Appends ": " and the reason why this step of the open operation makes no progress, without a full
 * stop. Only the leader knows such reasons. Returns false, and appends nothing, if this node knows
 * none. */
bool operation_say_trouble(const struct facts *facts, uint32_t service, uint32_t step,
                           char text[CONCERN_TEXT_SIZE]);

/* If a step that normally ends quickly is waiting, and the reason is known, appends a text such as
 * "; step dns waits: AccessDenied". */
void operation_say_wait(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]);

/* Appends a phrase about the service's open operation, such as "adoption of shop is under way". If
 * a step is waiting for a known reason, adds that reason (see operation_say_wait). */
void operation_say_under_way(const struct facts *facts, uint32_t service,
                             char text[CONCERN_TEXT_SIZE]);

/* Writes to `command` the noctuactl command line that adopts the service in region `to`. If a gate
 * would fail, as during a veto, a pause or a maintenance, the command has --skip for that gate. If
 * `to` is NONE_INDEX, the command names a region only if it needs --skip. If the adoption would be
 * refused even with --skip, writes a `noctuactl explain` command instead, which shows the
 * reason. */
void operation_advise_adoption(const struct facts *facts, uint32_t service, uint32_t to,
                               char command[CONCERN_TEXT_SIZE]);

/* Whether `cancel` would leave the service whole. That is not so once a move has promoted or
 * switched, and only then is `cancel` bad advice. */
bool operation_may_be_cut_short(const struct service *service);

#endif
