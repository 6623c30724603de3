/* Puts a service's open operation into words: its name, and why its steps make no progress.
 * explain/course.h says more about a move. */
#ifndef EXPLAIN_OPERATION_H
#define EXPLAIN_OPERATION_H

#include "explain/concern.h"
#include "explain/facts.h"

/* Returns the noun for an operation of this kind, such as "adoption". */
const char *operation_noun(enum execution_kind kind);

/* Appends ": " and the leader's last problem with this step of the open operation, without a full
 * stop. Returns false, and appends nothing, if this node knows of no problem. */
bool operation_say_trouble(const struct facts *facts, uint32_t service, uint32_t step,
                           char text[CONCERN_TEXT_SIZE]);

/* Appends "; step dns waits: AccessDenied" if a step that should be quick has a problem. */
void operation_say_wait(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]);

/* Appends "adoption of shop is under way", followed by the words of operation_say_wait. */
void operation_say_under_way(const struct facts *facts, uint32_t service,
                             char text[CONCERN_TEXT_SIZE]);

/* Writes the command for an adoption of the service in region `to`, with --skip for a veto, a pause
 * or a maintenance. If `to` is NONE_INDEX, the command leaves out the region where it can. If the
 * adoption would be refused all the same, writes a command that shows why. */
void operation_advise_adoption(const struct facts *facts, uint32_t service, uint32_t to,
                               char command[CONCERN_TEXT_SIZE]);

#endif
