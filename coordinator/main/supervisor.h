/* What systemd (or whoever set NOTIFY_SOCKET) is told, sd_notify(3). */
#ifndef MAIN_SUPERVISOR_H
#define MAIN_SUPERVISOR_H

#include "node.h"

struct supervisor {
    uv_timer_t watchdog_timer;
    char told_status[128];
};

void node_init_supervisor(struct noctuad *node);
void node_close_supervisor(struct noctuad *node);
void node_tell_ready(struct noctuad *node);
void node_tell_status(struct noctuad *node);
void node_tell(const char *state);

#endif
