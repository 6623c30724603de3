/* Bounds the time that a process takes to end. */
#ifndef MAIN_BOUND_H
#define MAIN_BOUND_H

#include "node.h"

/* From the first end signal on, the process has so many seconds, whatever hangs in it. Call this
 * after the loop's handlers of SIGTERM and SIGINT stand. */
void node_bound_end(void);

#endif
