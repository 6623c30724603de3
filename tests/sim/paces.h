/* How often the checks of a world probe, how long a probe may take, and how many failures make a
 * check down. The story `paces` holds `status` to the time that it promises for a decision. */
#ifndef SIM_PACES_H
#define SIM_PACES_H

#include "core/spec.h"
#include "sim.h"

struct world_pace {
    uint32_t interval_ms, timeout_ms, fall;
};

/* How the probes of a dead region fail. */
enum world_failing { FAILING_BY_CHANCE, FAILING_SLOWLY, FAILING_AT_ONCE, FAILING_COUNT };

/* After all other draws. Most worlds keep sim->interval_ms for all checks. */
void paces_draw(struct sim *sim);
/* Puts the paces into a service's checks and replica set. */
void paces_fill_spec(const struct sim *sim, uint32_t service, struct spec_service *spec);
/* Of the service's first check. */
struct world_pace paces_in_force(struct sim *sim, uint32_t service);
/* From the failure of a region until the service's first check is down, without the jitter. */
uint64_t paces_notice_ms(struct sim *sim, uint32_t service);
/* The story, from the moment at which the services are adopted. Returns the seconds until the last
 * decision. */
uint32_t paces_run(struct sim *sim);

#endif
