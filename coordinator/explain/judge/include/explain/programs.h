/* Questions about the programs of a runbook's run, and about the nodes that run them. */
#ifndef EXPLAIN_PROGRAMS_H
#define EXPLAIN_PROGRAMS_H

#include <jansson.h>

#include "explain/facts.h"

/* Returns the node that was ordered to execute the program of the run's current step, if that node
 * has since gone silent. The program may still be running there. Returns NULL if there is no such
 * node, or if the step's timeout must have ended the program by now. */
const struct node *facts_unsure_node(const struct facts *facts, const struct run *run);

/* Checks each step of the run that executes a program. Appends a warning to `warnings` if no node
 * could execute the step's program, or if the program is missing on some node. */
void document_append_program_warnings(const struct facts *facts, const struct run *run,
                                      json_t *warnings);

#endif
