/* Feeds CloudWatch alarms to the probes. */
#ifndef MAIN_CLOUDWATCH_CHECKS_H
#define MAIN_CLOUDWATCH_CHECKS_H

#include "node.h"

/* From now on the node asks CloudWatch for the alarms among these check addresses. */
void node_configure_cloudwatch(struct noctuad *node, const struct probe_target *targets,
                               uint32_t count);
void node_close_cloudwatch(struct noctuad *node, void (*on_closed)(void *context), void *context);

#endif
