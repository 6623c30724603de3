/* Stands in for notify/receiver_reach.c: simulated nodes test no receivers. */
#include "notify/messages.h"

static void test_nothing(struct poller *poller) {
    (void)poller;
}

struct receiver_reach *receiver_reach_create(const struct poller_options *options,
                                             struct messages *messages) {
    static const struct poller_ops ops = {.poll = test_nothing};
    (void)messages;
    return poller_create(sizeof(struct poller), &ops, options);
}

void receiver_reach_add_to_report(struct receiver_reach *routes, const struct pager *pager,
                                  struct report *report) {
    (void)pager;
    (void)routes, (void)report;
}
