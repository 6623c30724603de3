/* The clean failure at the end of a world: what it demanded, and why not where it didn't. */
#ifndef SIM_LAST_FAILURE_H
#define SIM_LAST_FAILURE_H

#include "core/gate.h"
#include "sim.h"

/* By the closed gate; beyond them what isn't asked by gates. */
#define LAST_FAILURE_SKIP_COUNT (GATE_COUNT + 4)

struct sim_last_failure {
    bool is_near; /* nobody does anything to the services from here on, but to make them ready */
    uint64_t capacity_us;          /* for which a move may wait for copies */
    bool kills_leader;             /* ... in the middle of that */
    const struct sim_node *killed; /* that leader, until it runs again */
    uint32_t by_latch; /* services whose users must follow while Route 53 takes no changes */
    uint64_t latched;  /* users that did */
    uint64_t demanded; /* moves; below, services that needn't move */
    uint64_t skipped[LAST_FAILURE_SKIP_COUNT];
};

/* Somebody has changed a service's targets: people adopt what is there, having made it agree. */
void last_failure_heed_pages(struct sim *sim);
/* One region falls. sim_broken() where what must follow doesn't. */
void last_failure(struct sim *sim);
/* The lines of a run's summary. */
/* latched: so many services' users followed by a latch alone. */
void last_failure_print(uint64_t demanded, uint64_t latched,
                        const uint64_t skipped[LAST_FAILURE_SKIP_COUNT]);

#endif
