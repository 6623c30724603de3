/* Invariant 45: the ledger ends an outage when users are served, neither earlier nor much later.
 * The judge goes by what DNS really answers and by the regions' true health. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "name_servers.h"
#include "world.h"

#define NOT_EARLY "no outage ends before users are served (45)"
#define NOT_LATE "an outage ends when users are served (45)"

#define ROUNDING_MS 100
/* A working group commits what its leader has seen within this time. */
#define SEEN_US (5 * SIM_SECOND)
/* Without an answer: the wait for one, the inspector's round, and a latch's silent bucket. */
#define UNSEEN_US (70 * SIM_SECOND)

static uint64_t smaller(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

/* Keeps a time that is set, and sets one that isn't. */
static uint64_t first_of(const struct sim *sim, uint64_t since_us) {
    return since_us != 0 ? since_us : sim->now_us;
}

static uint32_t region_of_records(struct sim *sim, uint32_t s, uint32_t zone) {
    char address[64];
    target_address(sim->target, zone, world_services[s], address);
    return world_region_at(address);
}

static void note_answers(struct sim *sim, uint32_t s) {
    struct sim_ledger *kept = &sim->ledgers[s];
    for (uint32_t n = 0; n < sim->node_count; n++) {
        uint64_t error_ms = (uint64_t)llabs(sim->nodes[n].wall_offset_ms);
        kept->clock_error_ms = error_ms > kept->clock_error_ms ? error_ms : kept->clock_error_ms;
    }
    for (uint32_t z = 0; z < sim->zone_count && kept->began_wall_ms != 0; z++) {
        uint32_t region = truth_users_region(sim, s, z);
        if (region == kept->active) {
            kept->zones[z].first_us = first_of(sim, kept->zones[z].first_us);
            kept->zones[z].last_us = sim->now_us;
        }
        kept->zones[z].is_left_behind &=
            region == kept->left && region_of_records(sim, s, z) == kept->left;
    }
}

/* --- not too early --- */

static void judge_verified_zone(struct sim *sim, uint32_t s, uint32_t z,
                                const struct outage_record *ended) {
    const struct sim_ledger *kept = &sim->ledgers[s];
    uint64_t unseen_us = sim->now_us - kept->zones[z].last_us;
    uint64_t first_ms = WORLD_START_WALL_MS + kept->zones[z].first_us / SIM_MS;
    /* An answer from just before the outage may count if the service hasn't moved. */
    if ((kept->zones[z].last_us == 0 && ended->epoch != 0) ||
        smaller(unseen_us, truth_observed_us(sim, NONE_INDEX)) >
            SEEN_US + sim->truth.notice_us[s]) {
        sim_broken(sim, NOT_EARLY, "%s: the end is verified, but %s doesn't lead to %s",
                   ended->service, target_domains[z], ended->active);
    }
    if (ended->epoch != 0 && ended->ended_wall_ms + kept->clock_error_ms + ROUNDING_MS < first_ms) {
        sim_broken(sim, NOT_EARLY, "%s: the end is dated %.1f s before %s led to %s",
                   ended->service, (double)(first_ms - ended->ended_wall_ms) / 1e3,
                   target_domains[z], ended->active);
    }
}

static void judge_end_of_outage(struct sim *sim, const struct state *state, uint32_t s,
                                const struct outage_record *ended) {
    const struct sim_ledger *kept = &sim->ledgers[s];
    sim_say(sim, "judge", "%s: the outage has ended, with proof %u", ended->service, ended->proof);
    truth_look(sim, state); /* the last look may be from before the group was down */
    uint64_t down_us =
        smaller(truth_down_us(sim, s, kept->active), truth_observed_us(sim, NONE_INDEX));
    if (down_us > 2 * sim->truth.notice_us[s]) {
        sim_broken(sim, NOT_EARLY, "%s: %s has been down for %.0f s", ended->service, ended->active,
                   (double)down_us / 1e6);
    }
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        /* A request for `public_url` verifies only its record, which is in the first zone. */
        if (ended->proof > OUTAGE_PROOF_LACKING &&
            (z == 0 || ended->proof != OUTAGE_PROOF_REQUEST)) {
            judge_verified_zone(sim, s, z, ended);
        } else if (kept->zones[z].is_left_behind && !spec_has_latch(&state->spec.services[s])) {
            /* Only a latch is taken on trust: Route 53's checkers follow it later. */
            sim_broken(sim, NOT_EARLY, "%s: the records in %s have never left %s", ended->service,
                       target_domains[z], world_regions[kept->left]);
        }
    }
}

/* Somebody may overwrite a change between two looks. Invariant 14 says that it was there. */
static void note_done_steps(struct sim_ledger *kept, const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count && execution->to == kept->active; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_DNS && step->phase == STEP_DONE && step->zone < WORLD_ZONE_MAX) {
            kept->zones[step->zone].is_left_behind = false;
        }
    }
}

void judge_ledger_applied(struct sim *sim, const struct state *state, uint32_t s) {
    struct sim_ledger *kept = &sim->ledgers[s];
    const struct service *service = &state->services[s];
    const struct outage_record *last = &state->outages[(state->outage_count - 1) % OUTAGE_MAX];
    bool is_same = kept->began_wall_ms == service->outage.began_wall_ms;
    note_answers(sim, s);
    note_done_steps(kept, &service->execution);
    if (!is_same && kept->began_wall_ms != 0 && text_equal(last->service, service->name) &&
        !last->was_released) {
        judge_end_of_outage(sim, state, s, last);
    }
    if (!is_same || kept->active != service->active) {
        *kept = (struct sim_ledger){.began_wall_ms = service->outage.began_wall_ms,
                                    .active = service->active,
                                    .left = kept->active,
                                    .clock_error_ms = kept->clock_error_ms};
        for (uint32_t z = 0; z < sim->zone_count; z++) {
            kept->zones[z].is_left_behind = is_same;
        }
        note_answers(sim, s);
    }
}

/* --- not too late --- */

/* Without name servers, the leader must be able to read the records, and a move that has failed to
 * change them waits for a person. */
static bool can_see_records(struct sim *sim, const struct state *state, uint32_t s) {
    bool can = sim->now_us - sim->truth.provider_failed_us > SEEN_US &&
               !state->services[s].outage.awaits_traffic;
    for (uint32_t other = 0; other < state->spec.service_count; other++) {
        can = can && !execution_is_open(&state->services[other].execution);
    }
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        can = can && region_of_records(sim, s, z) == state->services[s].active;
    }
    return can;
}

void judge_ledger_look(struct sim *sim, const struct state *state, uint32_t s) {
    struct sim_ledger *kept = &sim->ledgers[s];
    const struct service *service = &state->services[s];
    bool is_answered = name_servers_of(sim) == NAME_SERVERS_ANSWER;
    note_answers(sim, s);
    bool is_served = state->applied_index >= judge_last_index(sim) && kept->began_wall_ms != 0 &&
                     truth_fine_us(sim, s, kept->active) > sim->truth.memory_us[s] &&
                     !(service->outage.of_errors && execution_is_moving(&service->execution)) &&
                     (is_answered || can_see_records(sim, state, s));
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        is_served = is_served && kept->zones[z].last_us == sim->now_us;
    }
    if (is_served && world_with(sim, WITH_PUBLIC_URL)) {
        is_served = night_url_failing_percent(sim, kept->active) == 0;
    }
    kept->served_us = is_served ? first_of(sim, kept->served_us) : 0;
    uint64_t served_us = smaller(sim->now_us - kept->served_us, truth_observed_us(sim, NONE_INDEX));
    if (is_served && served_us > sim->truth.notice_us[s] + (is_answered ? SEEN_US : UNSEEN_US)) {
        sim_broken(sim, NOT_LATE, "%s: users have been served in %s for %.0f s", service->name,
                   world_regions[kept->active], (double)served_us / 1e6);
    }
}
