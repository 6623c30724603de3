/* Ends a node at SIGTERM or SIGINT. */
#ifndef MAIN_ENDING_H
#define MAIN_ENDING_H

#include "node.h"

struct drain {
    uv_timer_t end_timer;
    uint64_t end_ms; /* CLOCK_BOOTTIME when draining is over, whatever waits */
    int open_parts;  /* that still have to close */
};

void node_init_ending(struct noctuad *node);
void node_on_end_signal(uv_signal_t *signal, int number);

#endif
