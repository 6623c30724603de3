/* Finds the move that waits for a veto, a pause, a maintenance or `cooldown` to end (see
 * explain/held_move.h). */
#include "explain/held_move.h"

#include <assert.h>

#include "base/text.h"
#include "core/move.h"
#include "explain/course.h"
#include "explain/decision.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/preview.h"
#include "explain/words.h"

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

static bool find_failover(const struct facts *facts, const struct outage *outage,
                          struct held_move *ret) {
    const uint32_t evidence = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED);
    const struct state *state = facts->state;
    uint32_t service = outage->service;
    const struct suspect *suspect = &state->services[service].suspect;
    bool is_allowed = state->spec.services[service].mode == MODE_AUTO ||
                      (state->spec.services[service].mode == MODE_ADVISE && suspect->approved);
    if (!is_allowed || suspect->rejected || state->halted ||
        held_move_have_standbys_failed(state, service) || decision_is_needed(facts, service) ||
        !(suspect->open || votes_verdict(&outage->votes) == OPINION_DOWN)) {
        return false;
    }
    struct move_preview move;
    preview_automatic(facts, service, &move);
    *ret = (struct held_move){
        .from = outage->region,
        .to = move.to != NONE_INDEX ? move.to : find_standby_in_maintenance(state, service),
        .needs_more = (move.failing & ~evidence & ~GATES_OF_HOLDS) != 0,
        .needs_window = (move.failing & GATE_BIT(GATE_CONFIRMED)) != 0};
    add_all_overrides(state, service, ret);
    if ((move.failing & GATE_BIT(GATE_COOLDOWN)) != 0) {
        add_hold(ret, policy_cooldown_end_ms(state, service), NULL);
    }
    if ((move.failing & GATE_BIT(GATE_FLAPPING)) != 0) {
        add_hold(ret, policy_flapping_end_ms(state, service), NULL);
    }
    return true;
}

bool held_move_find(const struct facts *facts, uint32_t service, struct held_move *ret) {
    assert(service < facts->state->spec.service_count);
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct course course;
    struct outage outage;
    if (facts_is_cut_off(facts)) {
        return false;
    }
    bool is_open = course_judge(facts, service, &course);
    if (is_open && course.turn_to != NONE_INDEX) {
        /* Noctua wants to undo or redirect the open move. */
        *ret = (struct held_move){.from = move_users_region(s),
                                  .to = course.turn_to,
                                  .needs_more = course.turn_gate != GATE_COUNT &&
                                                (GATE_BIT(course.turn_gate) & GATES_OF_HOLDS) == 0};
        add_all_overrides(state, service, ret);
        return !move_turn_only_ends(s, course.turn_to) && !state->halted &&
               !s->execution.is_turn_rejected &&
               (state->spec.services[service].mode == MODE_AUTO ||
                s->execution.approved_by[0] != '\0');
    }
    if (!move_holds_failover(s, true) && outage_judge(facts, service, &outage) &&
        find_failover(facts, &outage, ret)) {
        return true;
    }
    *ret = (struct held_move){.from = s->execution.from, .to = s->execution.to, .is_open = true};
    if ((s->execution.skipped_gates & GATE_BIT(GATE_PAUSED)) == 0) {
        add_overrides(state, service, OVERRIDE_PAUSE, NONE_INDEX, ret);
    }
    return is_open && s->execution.phase != EXECUTION_CANCELLING;
}

void held_move_say(const struct state *state, const struct held_move *move,
                   char text[CONCERN_TEXT_SIZE]) {
    if (move->to == NONE_INDEX) {
        concern_say(text, "moves as soon as a standby can take it");
    } else if (move->is_open) {
        concern_say(text, "goes on with its move to %s", region_name(state, move->to));
    } else {
        concern_say(text, "moves to %s %s", region_name(state, move->to),
                    move->needs_more     ? "as soon as the other gates pass"
                    : move->needs_window ? "as soon as the outage is confirmed"
                                         : "at once");
    }
}

json_t *held_move_rows(const struct facts *facts) {
    json_t *rows = json_array();
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        struct held_move move;
        char text[CONCERN_TEXT_SIZE] = "";
        if (!held_move_find(facts, s, &move) || move.hold_count != 1 || move.last == NULL) {
            continue;
        }
        held_move_say(facts->state, &move, text);
        json_t *hold = json_object();
        document_set(hold, "kind", document_text(override_kind_text(move.last->kind)));
        document_set(hold, "service", document_text(move.last->service));
        document_set(hold, "region", document_text(move.last->region));
        json_t *row = json_object();
        document_set(row, "service", document_text(facts->state->services[s].name));
        document_set(row, "text", document_text(text));
        document_set(row, "hold", hold);
        document_append(rows, row);
    }
    return rows;
}
