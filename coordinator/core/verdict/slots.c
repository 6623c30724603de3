/* Tells the leader when a runbook is due to start by itself, so that the leader proposes the entry
 * SLOT (core/schedule.h). */
#include <string.h>

#include "apply/apply.h"
#include "base/text.h"
#include "core/clocks.h"
#include "core/schedule.h"

/* Decides whether to begin or to skip a run that was due late_ms ago. Returns SLOT_CHOICE_COUNT if
 * the run can't begin now, but should be tried again later. */
static enum slot_choice choose_slot_action(const struct state *state, uint32_t service,
                                           uint32_t runbook, uint64_t late_ms) {
    bool is_backup = state->spec.services[service].runbooks[runbook].counts_as == COUNTS_AS_BACKUP;
    if ((late_ms <= SLOT_LATE_MS || is_backup) &&
        run_refusal(state, service, runbook, true) == CORE_OK) {
        return SLOT_BEGUN;
    }
    return late_ms > SLOT_LATE_MS && !is_backup ? SLOT_SKIPPED : SLOT_CHOICE_COUNT;
}

/* Returns true if the runbook's schedule calls for a SLOT entry now, and then fills in
 * slot->slot_ms and slot->choice. after_is_due, below, does the same for a runbook that runs after
 * a move. */
static bool slot_is_due(const struct state *state, uint32_t service, uint32_t runbook,
                        uint64_t wall_ms, struct command_slot *slot) {
    const struct runbook_record *record = &state->services[service].records[runbook];
    uint64_t slot_ms =
        schedule_last_ms(&state->spec.services[service].runbooks[runbook].schedule, wall_ms);
    bool counts = schedule_counts(state, record, slot_ms);
    if (slot_ms == 0 || (counts && slot_ms <= record->slot_ms)) {
        return false;
    }
    slot->slot_ms = slot_ms;
    slot->choice =
        counts ? choose_slot_action(state, service, runbook, wall_ms - slot_ms) : SLOT_NOTED;
    return slot->choice != SLOT_CHOICE_COUNT;
}

static bool after_is_due(const struct state *state, uint32_t service, uint32_t runbook,
                         uint64_t wall_ms, struct command_slot *slot) {
    const struct service *s = &state->services[service];
    uint64_t moved_ms = s->records[runbook].moved_wall_ms;
    /* moved_ms is the time of the move's switch. It may be later than wall_ms, if it came from a
     * clock that was ahead. passed_ms is then 0, so the run isn't treated as late. */
    uint64_t passed_ms = wall_ms > moved_ms ? wall_ms - moved_ms : 0;
    bool has_waited = passed_ms >= AFTER_WAITS_MS || moved_ms >= wall_ms + AFTER_WAITS_MS;
    if (moved_ms == 0 || (execution_is_moving(&s->execution) && !has_waited)) {
        return false;
    }
    slot->slot_ms = moved_ms;
    slot->choice = choose_slot_action(state, service, runbook, passed_ms);
    slot->after_move = slot->choice != SLOT_CHOICE_COUNT;
    return slot->after_move;
}

bool schedule_due(const struct state *state, const struct policy_input *input,
                  struct command_slot *ret) {
    struct clocks clocks;
    struct command_slot slot;
    memset(&slot, 0, sizeof slot);
    clocks_read(state, input, &clocks);
    for (uint32_t s = 0; s < state->spec.service_count && clocks.agree; s++) {
        const struct spec_service *spec = &state->spec.services[s];
        for (uint32_t i = 0; i < spec->runbook_count && service_is_managed(&state->services[s]);
             i++) {
            if (!after_is_due(state, s, i, clocks.wall_ms, &slot) &&
                !slot_is_due(state, s, i, clocks.wall_ms, &slot)) {
                continue;
            }
            (void)TEXT_COPY(slot.service, spec->name);
            (void)TEXT_COPY(slot.runbook, spec->runbooks[i].name);
            slot.spec_index = state->spec_index;
            /* A runbook with `moves: hold` keeps moves from beginning until hold_until_ms.
             * state_apply requires that hold_until_ms is later than committed time
             * (state->time_ms), which may be ahead of every node's clock. So start from the later
             * of two times: committed time, and the time on the clock that is furthest ahead. */
            slot.hold_until_ms =
                run_hold_end_ms(&spec->runbooks[i], larger(clocks.latest_ms, state->time_ms));
            *ret = slot;
            return true;
        }
    }
    return false;
}
