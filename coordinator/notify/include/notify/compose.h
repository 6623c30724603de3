/* The messages about moves and runs, as pure functions of committed state. Customers may read any
 * of them. So an operator's words, and the name of a runbook, stand only where a text says
 * `$reason`. */
#ifndef NOTIFY_COMPOSE_H
#define NOTIFY_COMPOSE_H

#include "notify/messenger.h"

struct subject {
    const struct state *state;
    const struct notify_service *own;
    const struct run *run; /* NULL: the service's move */
    uint64_t wall_ms;
    uint32_t service;
    bool continues; /* the receiver was told of a failover whose place this move has taken */
};

enum severity compose_severity(const struct subject *subject);

/* The message of this number (core/message.h). False: there is nothing to say, or not yet. */
bool compose_numbered(const struct subject *subject, uint32_t number, struct message *ret);

/* The message of the run's current step, which is a `notify`. */
void compose_step(const struct subject *subject, struct message *ret);

#endif
