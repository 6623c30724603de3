/* Shows whether the DNS records are in force, as the executor has found it. */
#ifndef MAIN_VERIFYING_H
#define MAIN_VERIFYING_H

#include "node.h"

bool node_watch_dns(struct noctuad *node);
/* facts.dns */
void node_dns_facts(const void *context, uint32_t service, struct dns_facts *ret);
/* runs_options.dns_answers */
enum answers_result node_dns_answers(void *context, uint32_t service);

#endif
