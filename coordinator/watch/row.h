/* How a poller gets at the table of readings. */
#ifndef WATCH_ROW_H
#define WATCH_ROW_H

#include "poller/poller.h"
#include "readings/table.h"

/* `service` is an index in the applied spec. */
static inline struct service_row *poller_row(const struct poller *poller, uint32_t service) {
    return readings_row(poller->options.readings, poller_state(poller), service);
}

#endif
