#include "store.h"

#include "base/text.h"
#include "machine/programs.h"
#include "world.h"

void store_set(struct sim *sim, uint32_t service, uint32_t region, bool is_writable) {
    struct sim_store *store = &sim->stores[service];
    if (store->exists && region != NONE_INDEX) {
        uint32_t bit = UINT32_C(1) << region;
        database_advance(sim, service);
        if (!is_writable) {
            database_drain(sim, service, region);
        }
        store->writable = is_writable ? store->writable | bit : store->writable & ~bit;
        sim_say(sim, "store", "of svc%u is %s in %s", service + 1,
                is_writable ? "writable" : "read-only", world_regions[region]);
    }
}

/* Whoever sets the store right by hand also ends the programs that would change it again. */
static void put_right(struct sim *sim, uint32_t s, uint32_t region) {
    programs_disarm(sim, s);
    sim->stores[s].writable = 0;
    sim->stores[s].has_missed_run = false;
    store_set(sim, s, region, true);
    database_rebuild_from(sim, s, region);
}

/* Whoever skips the program has done its work by hand. */
static void follow_skips(struct sim *sim, const struct state *state, uint32_t s) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run->number <= sim->stores[s].skip_number || !text_equal(run->runbook, STORE_RUNBOOK) ||
            !text_equal(run->service, state->services[s].name)) {
            continue;
        }
        for (uint32_t k = 0; k < run->step_count; k++) {
            if (run->steps[k].phase == RUN_STEP_SKIPPED &&
                text_equal(run->steps[k].what.text, STORE_PROGRAM)) {
                sim->stores[s].skip_number = run->number;
                programs_disarm(sim, s);
                store_set(sim, s, world_region_named(run->from), false);
                store_set(sim, s, world_region_named(run->to), true);
            }
        }
    }
}

void store_follow(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    const struct step *step = execution_find_step(execution, STEP_BEFORE_SWITCH);
    struct sim_store *store = &sim->stores[s];
    if (!store->exists) {
        store->exists = service->adopted && state->spec.services[s].before_switch[0] != '\0' &&
                        !execution_is_open(execution) && !service->half_moved;
        store->writable = UINT32_MAX;
        store->skip_number = state->applied_index; /* older runs have not changed this store */
        store->adoption_index = execution->decide_index;
        if (store->exists) {
            put_right(sim, s, service->active);
        }
        return;
    }
    /* An adoption is a person's word that the service runs there. */
    if (execution->kind == EXECUTION_ADOPT && store->adoption_index != execution->decide_index &&
        judged_has_switched(execution)) {
        store->adoption_index = execution->decide_index;
        put_right(sim, s, service->active);
    }
    if (step != NULL && judged_has_switched(execution)) {
        bool goes_on = execution->kind == EXECUTION_FAILOVER;
        store->has_missed_run =
            step->phase == STEP_RELEASED || (step->phase != STEP_DONE && goes_on);
    }
    follow_skips(sim, state, s);
}

void store_heed_roles(struct sim *sim, const struct state *state, uint32_t s, uint64_t alarms) {
    const struct service *service = &state->services[s];
    const struct step *proof = execution_find_step(&service->execution, STEP_WRITABLE);
    uint64_t of_roles = ALARM_BIT(ALARM_TWO_PRIMARIES) | ALARM_BIT(ALARM_NO_PRIMARY) |
                        ALARM_BIT(ALARM_PRIMARY_ELSEWHERE);
    if (proof != NULL && proof->phase == STEP_INTENDED &&
        (alarms & ALARM_BIT(ALARM_MOVE_STOPPED)) != 0) {
        put_right(sim, s, service->execution.to);
    } else if (!execution_is_open(&service->execution) && !service->half_moved &&
               (alarms & of_roles) != 0) {
        put_right(sim, s, service->active);
    }
}
