/* Any part may ask for a report or a view out of turn. round.c makes them when the timers fire, so
 * several requests in one turn of the loop cost one. */
#ifndef MAIN_SOON_H
#define MAIN_SOON_H

#include "node.h"

#define PUBLISH_EVERY_MS 1000

struct soon {
    uv_timer_t report_timer;
    uv_timer_cb on_report;
    uv_timer_t publish_timer; /* also repeats by itself */
};

void node_report_soon(struct noctuad *node);
void node_publish_soon(struct noctuad *node);

#endif
