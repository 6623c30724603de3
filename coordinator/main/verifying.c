#include "verifying.h"

#include <string.h>

#include "executor/dns_watch.h"

static const struct state *current_state(void *context) {
    const struct noctuad *node = context;
    return replica_state(node->replica);
}

bool node_watch_dns(struct noctuad *node) {
    struct dns_watch_options options = {
        .loop = node->loop,
        .clock = node->clock,
        .state = current_state,
        .context = node,
        .every_ms = node->config.inspect.every_ms,
    };
    memcpy(options.drivers, node->drivers, sizeof options.drivers);
    node->dns_watch = dns_watch_create(&options);
    return node->dns_watch != NULL;
}

void node_dns_facts(const void *context, uint32_t service, struct dns_facts *ret) {
    const struct noctuad *node = context;
    dns_watch_find(node->dns_watch, service, ret);
}

enum answers_result node_dns_answers(void *context, uint32_t service) {
    struct dns_facts dns;
    node_dns_facts(context, service, &dns);
    return dns.answers.result;
}
