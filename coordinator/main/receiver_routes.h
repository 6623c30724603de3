/* Tests the routes to the receivers of pages and of messages. */
#ifndef MAIN_RECEIVER_ROUTES_H
#define MAIN_RECEIVER_ROUTES_H

#include "node.h"

enum error_code node_watch_receivers(struct noctuad *node, struct error *error);
/* Starts the tests that are due. */
void node_test_receivers(struct noctuad *node);
void node_report_receivers(struct noctuad *node, struct report *report);
/* node->receiver_routes is to be freed afterwards. */
void node_close_receivers(struct noctuad *node, void (*on_closed)(void *context), void *context);

#endif
