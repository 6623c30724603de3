/* Stands in for notify/receiver_reach.c: simulated nodes test no receivers. */
#include "notify/messages.h"

static void test_nothing(struct poller *poller) {
    (void)poller;
}

enum error_code receiver_reach_create(const struct poller_options *options,
                                      struct messages *messages, struct receiver_reach **ret,
                                      struct error *error) {
    static const struct poller_ops ops = {.poll = test_nothing};
    (void)messages, (void)error;
    *ret = poller_create(sizeof(struct poller), &ops, options);
    return ERROR_OK;
}

void receiver_reach_add_to_report(struct receiver_reach *routes, struct report *report) {
    (void)routes, (void)report;
}
