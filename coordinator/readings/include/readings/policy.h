/* What the leader's policy learns from the table of readings. */
#ifndef READINGS_POLICY_H
#define READINGS_POLICY_H

#include "core/policy.h"
#include "readings/readings.h"

/* Fills in input->readings and input->stray_zones, as they are at input->now_ms. A service for
 * which the rule has nothing to decide (rule_is_needed) gets no input->readings. */
void readings_fill_policy_input(const struct readings *readings, const struct state *state,
                                struct policy_input *input);
/* Fills in what the gates of a move need of `ret`: `refused_regions` and `cannot_sign`. */
void readings_find_dns_obstacles(const struct readings *readings, const struct state *state,
                                 uint32_t service, struct service_readings *ret);

#endif
