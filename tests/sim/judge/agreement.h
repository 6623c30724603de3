/* The option --agreement: `status`, `ready`, `explain`, the alarms and the web page must agree on
 * whether a failover would work, whether one is coming, where to, and when. */
#ifndef SIM_AGREEMENT_H
#define SIM_AGREEMENT_H

#include "explain/facts.h"
#include "sim.h"

/* Compares what one node shows at one moment. */
void judge_agreement(struct sim *sim, const struct facts *facts);

#endif
