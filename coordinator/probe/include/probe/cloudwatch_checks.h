/* The poller for checks that are CloudWatch alarms. Every node asks CloudWatch for each alarm's
 * state, and feeds the answer to the probe engine as the result of a probe. */
#ifndef PROBE_CLOUDWATCH_CHECKS_H
#define PROBE_CLOUDWATCH_CHECKS_H

#include "base/entropy.h"
#include "config/sources.h"
#include "poller/poller.h"
#include "probe/engine.h"

struct aws_session;
struct cloudwatch_checks;

struct cloudwatch_checks *cloudwatch_checks_create(const struct poller_options *options,
                                                   struct aws_session *aws,
                                                   const struct entropy *entropy);
/* Replaces the alarms that are polled by the CloudWatch checks among `targets`, whose indexes must
 * refer to the applied spec. */
void cloudwatch_checks_configure(struct cloudwatch_checks *checks, struct probe_engine *engine,
                                 const struct probe_target *targets, uint32_t count);
/* Writes the doubts about each alarm's last answer into the table of readings. The checks must have
 * the applied spec. */
void cloudwatch_checks_write_doubts(struct cloudwatch_checks *checks);

#endif
