/* Reads the secrets that say where this node's pages and heartbeats go. */
#ifndef MAIN_RECEIVERS_H
#define MAIN_RECEIVERS_H

#include "notify/pager.h"
#include "node.h"

struct receivers {
    char unread_secret[32]; /* a key of the configuration; "": none */
};

#define NODE_SECRET_MAX 4 /* texts of the configuration that may name one */
struct node_secret {
    const char *key; /* "alarm.pagerduty" */
    struct error error;
};
/* Where this node's pages and heartbeats go. Returns how many secrets can't be used; the receiver
 * of such a one is empty. */
uint32_t node_read_receivers(const struct node_config *config, struct pager_receivers *ret,
                             struct node_secret unread[NODE_SECRET_MAX]);
/* The same; logs the secrets that can't be used, and returns the key of the first, or "". */
const char *node_load_receivers(const struct node_config *config, struct pager_receivers *ret);
void node_configure_alarms(struct noctuad *node);

#endif
