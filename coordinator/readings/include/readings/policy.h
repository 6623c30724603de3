/* What the leader's policy learns from the table of readings. */
#ifndef READINGS_POLICY_H
#define READINGS_POLICY_H

#include "core/policy.h"
#include "readings/readings.h"

/* Fills in input->readings and input->stray_zones, as they are at input->now_ms. */
void readings_fill_policy_input(const struct readings *readings, const struct state *state,
                                struct policy_input *input);

#endif
