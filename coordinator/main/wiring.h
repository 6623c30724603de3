/* Starts a node, runs it, and frees it. */
#ifndef MAIN_WIRING_H
#define MAIN_WIRING_H

#include "node.h"

/* Starts everything; runs until a signal or a failure ends the loop. Returns the exit status. */
int node_run(struct noctuad *node);

#endif
