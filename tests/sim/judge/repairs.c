/* Invariant 33, at the entry that begins an automatic repair. old_records.c judges the records. */
#include <string.h>

#include "base/text.h"
#include "private.h"

#define HOUR_US (3600 * SIM_SECOND)
#define REPAIRS_AN_HOUR 3
#define CLOCKS_US (10 * SIM_SECOND)  /* the limit counts from a TICK, by the nodes' clocks */
#define NOTICED_US (10 * SIM_SECOND) /* an election */

uint32_t judge_repairs_since(const struct sim *sim, uint32_t service, uint64_t since_us) {
    const struct judged_service *kept = &sim->judged->services[service];
    uint32_t count = 0;
    for (size_t i = 0; i < ARRAY_LENGTH(kept->repairs_us); i++) {
        count += kept->repairs_us[i] > since_us;
    }
    return count;
}

uint64_t judge_last_repair_us(const struct sim *sim, uint32_t service) {
    return sim->judged->services[service].repairs_us[0];
}

void judge_repair(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_service *kept = &sim->judged->services[s];
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    if (!execution->automatic || execution->kind != EXECUTION_REPAIR ||
        execution->decide_index != state->applied_index) {
        return;
    }
    memmove(kept->repairs_us + 1, kept->repairs_us,
            sizeof kept->repairs_us - sizeof kept->repairs_us[0]);
    kept->repairs_us[0] = sim->now_us;
    uint64_t oldest_us = kept->repairs_us[REPAIRS_AN_HOUR];
    uint32_t other = world_region_named(service->repairs.region);
    sim_say(sim, "world", "%s is repaired by epoch %llu", service->name,
            (unsigned long long)execution->epoch);
    if (!world_with(sim, WITH_REPAIR)) {
        sim_broken(sim, "a repair needs its key (33)", "%s", service->name);
    }
    if (truth_fine_us(sim, s, other) > truth_notice_us(sim, state, s) + NOTICED_US) {
        sim_broken(sim, "no repair against a person (33)", "%s: %s is healthy", service->name,
                   world_regions[other]);
    }
    if (oldest_us != 0 && sim->now_us + CLOCKS_US < oldest_us + HOUR_US) {
        sim_broken(sim, "three repairs an hour (33)", "%s has its fourth", service->name);
    }
    if (judged_is_forbidden(sim->judged, state, service)) {
        sim_broken(sim, "no repair under an override (33)", "%s", service->name);
    }
    if (sim->options.staging == STAGING_OLD_RECORDS) {
        old_records_at_repair(sim);
    }
}
