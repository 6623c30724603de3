/* A month of virtual time in the life of a small group: a backup each hour, a drill each day and a
 * restore each week, by their schedules, while leaders die at random, a region falls now and then,
 * and once nobody is there for hours. Whatever costs time and isn't about that is slow. */
#ifndef SIM_MONTH_H
#define SIM_MONTH_H

#include "core/spec.h"
#include "main/node.h"
#include "sim.h"

#define MONTH_SECONDS (UINT64_C(30) * 24 * 3600)

/* After all others have drawn what this world is like. */
void month_draw(struct sim *sim);
void month_configure(struct node_config *config);
void month_fill_spec(struct spec_service *service);
/* What a node looks at again and again it does so often at most. */
uint64_t month_timer_ms(const struct sim *sim);
/* From the first spec on, as long as the faults go on. */
void month_pass(struct sim *sim);
/* Heartbeats and reports are as slow as they may be: the world is long, and little happens. */
bool month_sets_pace(const struct sim *sim);

#endif
