/* What follows when a server refuses a command. */
#ifndef DRIVER_MONGO_REFUSAL_H
#define DRIVER_MONGO_REFUSAL_H

#include "driver/driver.h"
#include "mongo/client.h"

/* Fills in retry_later, for_good and message of `ret`, by the reply that `host` gave. */
void mongo_refusal_explain(const char *host, const struct mongo_reply *reply,
                           struct driver_sent *ret);

#endif
