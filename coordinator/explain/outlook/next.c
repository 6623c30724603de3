/* Judges what Noctua does by itself about an outage, and when: about the present outage, or about
 * the one that the death of the active region would be. */
#include "judges.h"

#include "base/number.h"
#include "base/text.h"
#include "core/pace.h"
#include "core/steady.h"
#include "explain/group.h"
#include "explain/promises.h"
#include "explain/rehearsal.h"
#include "explain/target_readings.h"

/* These gates test whether there is an outage, or only need time or an approval. */
static constexpr uint32_t GATES_OF_EVIDENCE = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED) |
                                              GATE_BIT(GATE_OBSERVERS) | GATE_BIT(GATE_MODE);

static void add_obstacle_if(struct next *next, enum obstacle obstacle, bool applies) {
    next->obstacles |= (uint32_t)applies << obstacle;
}

/* Adds the obstacles that don't depend on whether the outage is real. */
static void add_standing_obstacles(const struct state *state, uint32_t service, uint32_t region,
                                   struct next *next) {
    const char *name = state->services[service].name;
    add_obstacle_if(next, OBSTACLE_OBSERVE, state->spec.services[service].mode == MODE_OBSERVE);
    add_obstacle_if(next, OBSTACLE_MAINTENANCE,
                    state_override(state, OVERRIDE_MAINTENANCE, name, region_name(state, region)) !=
                        NULL);
    add_obstacle_if(next, OBSTACLE_NO_TARGET, next->to == NONE_INDEX);
}

/* --- in an outage --- */

/* Returns the shortest time that the service's confirm window can last. False alarms lengthen the
 * window, but only until the oldest of them no longer counts, which may be while it is open. */
static uint64_t find_window_ms(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    uint64_t long_ms = steady_confirm_ms(state, service);
    uint64_t since_ms = s->suspect.open ? s->suspect.since_wall_ms : state->time_ms;
    uint64_t oldest_ms =
        s->unsuspect_ms[(s->unsuspect_next + RECENT_MOVE_MAX - FLAP_MAX) % RECENT_MOVE_MAX];
    uint64_t left_ms = elapsed_ms(since_ms, oldest_ms + FLAP_WINDOW_MS);
    return left_ms < confirm_ms ? confirm_ms : left_ms < long_ms ? left_ms : long_ms;
}

static uint32_t find_blocking_gates(const struct move_preview *failover, bool has_votes) {
    uint32_t gates = failover->failing & ~GATES_OF_EVIDENCE;
    /* Without a destination, its gates fail although nothing was measured. */
    for (enum gate gate = 0; gate < GATE_COUNT && failover->to == NONE_INDEX; gate++) {
        if (gate == GATE_TARGET_HEALTHY || gate_is_of_database(gate)) {
            gates &= ~GATE_BIT(gate);
        }
    }
    return gates | (has_votes ? 0 : failover->failing & GATE_BIT(GATE_OBSERVERS));
}

static void count_down(const struct facts *facts, const struct outage *outage, struct next *next) {
    const struct state *state = facts->state;
    const struct suspect *suspect = &state->services[outage->service].suspect;
    bool asks = state->spec.services[outage->service].mode == MODE_ADVISE &&
                !(suspect->open && suspect->approved);
    uint64_t held_ms = suspect->open ? facts_confirming_ms(facts, outage->service) : 0;
    bool is_confirmed =
        outage->stage == OUTAGE_ASKS || (held_ms != UINT64_MAX && held_ms >= next->window_ms);
    next->action = !asks ? NEXT_MOVES : is_confirmed ? NEXT_WAITS : NEXT_ASKS;
    next->knows_time = suspect->open && held_ms != UINT64_MAX;
    next->soonest_ms = elapsed_ms(held_ms, next->window_ms);
    next->latest_ms = elapsed_ms(held_ms, pace_window_ms(state, outage->service));
    if (targets_are_read(facts, outage->service)) {
        readiness_judge_steps(facts, outage->service, next->to, next->faults);
    }
    next->serves = next->faults[0] == '\0';
    next->served = promise_of_failover(facts, outage->service, next->to);
}

void outlook_judge_next(const struct facts *facts, const struct move_preview *failover,
                        struct outlook *outlook) {
    const struct outage *outage = &outlook->outage;
    struct next *next = &outlook->next;
    bool has_votes = outage_is_voted_down(outage);
    *next = (struct next){.action = NEXT_STAYS,
                          .to = failover->to,
                          .failing = find_blocking_gates(failover, has_votes),
                          .window_ms = find_window_ms(facts->state, outlook->service)};
    /* An election is no obstacle: the leader often dies with the region, and the next one goes on.
     */
    add_obstacle_if(next, OBSTACLE_NO_QUORUM, outage->is_alone || facts_is_cut_off(facts));
    add_standing_obstacles(facts->state, outlook->service, outage->region, next);
    add_obstacle_if(next, OBSTACLE_GATE, next->failing != 0);
    add_obstacle_if(next, OBSTACLE_FEW_VOTES, !has_votes);
    if (next->obstacles == 0) {
        count_down(facts, outage, next);
    }
}

/* --- if the active region died now --- */

static bool would_notice_death(const struct spec_service *spec) {
    bool would = spec_promotes(&spec->mongo);
    for (uint32_t i = 0; i < spec->check_count; i++) {
        would = would || spec->checks[i].critical;
    }
    return would;
}

/* The survivors choose the destination, and they may see the standbys differently. */
static void add_rehearsed_obstacles(const struct facts *facts, uint32_t service,
                                    struct next *next) {
    struct rehearsal rehearsal;
    rehearse(facts, service, NONE_INDEX, &rehearsal);
    next->to = rehearsal.to != NONE_INDEX ? rehearsal.to : next->to;
    next->failing = rehearsal.failing & ~GATE_BIT(GATE_MODE);
    add_obstacle_if(next, OBSTACLE_FEW_NODES, rehearsal.leaders == 0);
    add_obstacle_if(next, OBSTACLE_GATE, next->failing != 0);
    add_obstacle_if(next, OBSTACLE_NO_REACH, rehearsal.lacks_reach);
}

void outlook_judge_forecast(const struct facts *facts, struct outlook *outlook) {
    const struct state *state = facts->state;
    uint32_t service = outlook->service;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    struct next *next = &outlook->next;
    *next = (struct next){.action = NEXT_STAYS,
                          .is_forecast = true,
                          .to = preview_choose_destination(facts, service)};
    if (!service_is_managed(s)) {
        add_obstacle_if(next, s->adopted ? OBSTACLE_RELEASED : OBSTACLE_NOT_ADOPTED, true);
        return;
    }
    add_obstacle_if(next, OBSTACLE_NO_QUORUM, facts_lacks_quorum(facts));
    add_rehearsed_obstacles(facts, service, next);
    add_standing_obstacles(state, service, s->active, next);
    add_obstacle_if(next, OBSTACLE_NO_CHECK, !would_notice_death(spec));
    if (next->obstacles != 0) {
        return;
    }
    next->action = spec->mode == MODE_AUTO ? NEXT_MOVES : NEXT_ASKS;
    next->soonest_ms = next->latest_ms = pace_promise_ms(spec, steady_confirm_ms(state, service));
    next->serves = outlook->readiness.verdict != READINESS_FAILS;
    (void)TEXT_COPY(next->faults, next->serves ? "" : outlook->readiness.faults);
    next->served = promise_of_failover(facts, service, next->to);
}

uint64_t next_shown_ms(const struct next *next) {
    if (next->action == NEXT_WAITS || next->latest_ms == 0) {
        return UINT64_MAX;
    }
    uint64_t ms = next->soonest_ms > 0 ? next->soonest_ms : next->latest_ms;
    return (ms + 999) / 1000 * 1000;
}
