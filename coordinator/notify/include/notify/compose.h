/* Composes the messages about moves and runs, as pure functions of committed state. Customers may
 * read any message. So an operator's own words and a runbook's name appear only where a text asks
 * for them with `$reason`. */
#ifndef NOTIFY_COMPOSE_H
#define NOTIFY_COMPOSE_H

#include "notify/messenger.h"

struct subject {
    const struct state *state;
    const struct notify_service *own;
    const struct run *run; /* the run that the message is about; NULL for the service's move */
    uint64_t wall_ms;
    uint32_t service;
    bool continues; /* this move replaced a failover that the receiver was already told of */
};

enum severity compose_severity(const struct subject *subject);

/* Composes the message with this number (core/message.h). Returns false if no such message must be
 * sent, at least for now. */
bool compose_numbered(const struct subject *subject, uint32_t number, struct message *ret);

/* The message of the run's current step, which is a `notify`. */
void compose_step(const struct subject *subject, struct message *ret);

#endif
