/* Finds the move that waits for a veto, a pause, a maintenance or `cooldown` to end (see
 * explain/held_move.h). */
#include "explain/held_move.h"

#include "base/text.h"
#include "core/move.h"
#include "explain/group.h"
#include "judges.h"

#define GATES_OF_HOLDS                                                                             \
    (GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED) | GATE_BIT(GATE_TARGET_MAINTENANCE) |           \
     GATE_BIT(GATE_COOLDOWN) | GATE_BIT(GATE_FLAPPING))

static void add_hold(struct held_move *move, uint64_t end_ms, const struct override *held) {
    const struct override *last = move->last;
    bool ends_with_last = held != NULL && last != NULL && held->kind == last->kind &&
                          text_equal(held->service, last->service) &&
                          text_equal(held->region, last->region);
    move->hold_count += !ends_with_last;
    if (end_ms > move->end_ms) {
        move->end_ms = end_ms;
        move->last = held;
    }
}

/* `region` is NONE_INDEX unless the kind is a maintenance. */
static void add_overrides(const struct state *state, uint32_t service, enum override_kind kind,
                          uint32_t region, struct held_move *move) {
    const char *where = region == NONE_INDEX ? NULL : region_name(state, region);
    for (uint32_t i = 0; i < state->override_count; i++) {
        const struct override *held = &state->overrides[i];
        if (override_applies(state, held, kind, state->services[service].name, where)) {
            add_hold(move, held->until_ms == 0 ? UINT64_MAX : held->until_ms, held);
        }
    }
}

static void add_all_overrides(const struct state *state, uint32_t service, struct held_move *move) {
    add_overrides(state, service, OVERRIDE_VETO, NONE_INDEX, move);
    add_overrides(state, service, OVERRIDE_PAUSE, NONE_INDEX, move);
    add_overrides(state, service, OVERRIDE_MAINTENANCE, move->from, move);
    if (move->to != move->from) {
        add_overrides(state, service, OVERRIDE_MAINTENANCE, move->to, move);
    }
}

/* Returns the standby whose maintenance ends first, or NONE_INDEX if none is in maintenance. */
static uint32_t find_standby_in_maintenance(const struct state *state, uint32_t service) {
    uint32_t found = NONE_INDEX;
    uint64_t first_ms = UINT64_MAX;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        struct held_move there = {0};
        add_overrides(state, service, OVERRIDE_MAINTENANCE, r, &there);
        if (r != state->services[service].active && spec_may_serve(&state->spec, service, r) &&
            there.hold_count > 0 && there.end_ms <= first_ms) {
            found = r;
            first_ms = there.end_ms;
        }
    }
    return found;
}

bool held_move_have_standbys_failed(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    bool have = s->suspect.open && s->ruling.suspect_index == s->suspect.index &&
                state->spec.services[service].target_count > 0;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        have = have && (r == s->active || !spec_may_serve(&state->spec, service, r) ||
                        s->ruling.regions[r].lack == REASON_FAILED);
    }
    return have;
}

static bool find_failover(const struct facts *facts, const struct outlook *outlook,
                          const struct move_preview *move, struct held_move *ret) {
    const uint32_t evidence = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED);
    const struct state *state = facts->state;
    const struct outage *outage = &outlook->outage;
    uint32_t service = outlook->service;
    const struct suspect *suspect = &state->services[service].suspect;
    bool is_allowed = state->spec.services[service].mode == MODE_AUTO ||
                      (state->spec.services[service].mode == MODE_ADVISE && suspect->approved);
    if (!is_allowed || suspect->rejected || state->halted ||
        held_move_have_standbys_failed(state, service) || outlook->decision.is_needed ||
        !(suspect->open || votes_verdict(&outage->votes) == OPINION_DOWN)) {
        return false;
    }
    *ret = (struct held_move){
        .from = outage->region,
        .to = move->to != NONE_INDEX ? move->to : find_standby_in_maintenance(state, service),
        .needs_more = (move->failing & ~evidence & ~GATES_OF_HOLDS) != 0,
        .needs_window = (move->failing & GATE_BIT(GATE_CONFIRMED)) != 0};
    add_all_overrides(state, service, ret);
    if ((move->failing & GATE_BIT(GATE_COOLDOWN)) != 0) {
        add_hold(ret, policy_cooldown_end_ms(state, service), NULL);
    }
    if ((move->failing & GATE_BIT(GATE_FLAPPING)) != 0) {
        add_hold(ret, policy_flapping_end_ms(state, service), NULL);
    }
    return true;
}

/* Returns false if the service wouldn't move by itself even without its holds. */
static bool find_held_move(const struct facts *facts, const struct outlook *outlook,
                           const struct move_preview *failover, struct held_move *ret) {
    uint32_t service = outlook->service;
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct course *course = &outlook->course;
    if (facts_is_cut_off(facts)) {
        return false;
    }
    if (outlook->has_course && course->turn_to != NONE_INDEX) {
        /* Noctua wants to undo or redirect the open move. */
        *ret =
            (struct held_move){.from = move_users_region(s),
                               .to = course->turn_to,
                               .needs_more = course->turn_gate != GATE_COUNT &&
                                             (GATE_BIT(course->turn_gate) & GATES_OF_HOLDS) == 0};
        add_all_overrides(state, service, ret);
        return !move_turn_only_ends(s, course->turn_to) && !state->halted &&
               !s->execution.is_turn_rejected &&
               (state->spec.services[service].mode == MODE_AUTO ||
                s->execution.approved_by[0] != '\0');
    }
    if (!move_holds_failover(s, true) && failover != NULL &&
        find_failover(facts, outlook, failover, ret)) {
        return true;
    }
    *ret = (struct held_move){.from = s->execution.from, .to = s->execution.to, .is_open = true};
    if ((s->execution.skipped_gates & GATE_BIT(GATE_PAUSED)) == 0) {
        add_overrides(state, service, OVERRIDE_PAUSE, NONE_INDEX, ret);
    }
    return outlook->has_course && s->execution.phase != EXECUTION_CANCELLING;
}

static enum later judge_later(const struct state *state, const struct outlook *outlook) {
    const struct outage *outage = &outlook->outage;
    const struct held_move *held = &outlook->held;
    if (!outlook->has_held || held->is_open ||
        move_needs_person(&state->services[outlook->service])) {
        return LATER_NEVER;
    }
    if (held->end_ms == UINT64_MAX) {
        return LATER_HELD;
    }
    if (!outage->of_errors && outage->votes.down < outage->votes.need) {
        return LATER_AFTER_VOTES;
    }
    return held->hold_count == 0 ? LATER_ANY_MOMENT : LATER_AFTER_HOLD;
}

void outlook_judge_held_move(const struct facts *facts, const struct move_preview *failover,
                             struct outlook *outlook) {
    outlook->has_held = find_held_move(facts, outlook, failover, &outlook->held);
    outlook->later = judge_later(facts->state, outlook);
}
