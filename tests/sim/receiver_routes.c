/* main's receiver_routes.c, defined here instead: simulated nodes test no receivers. */
#include "main/receiver_routes.h"
#include "world.h"

enum error_code node_watch_receivers(struct noctuad *node, struct error *error) {
    (void)node, (void)error;
    return ERROR_OK;
}

void node_test_receivers(struct noctuad *node) {
    (void)node;
}

void node_report_receivers(struct noctuad *node, struct report *report) {
    (void)node, (void)report;
}

void node_close_receivers(struct noctuad *node, void (*on_closed)(void *context), void *context) {
    (void)node;
    sim_at_node(sim_current(), sim_now(sim_of(sim_current())), on_closed, context, true);
}
