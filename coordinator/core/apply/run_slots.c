/* Applies the log entry SLOT, which says that a runbook is due to start by itself. Either a time in
 * its schedule (a "slot") has come, or the runbook has the key `after` and a move has switched.
 * Each such occasion begins one run, or is recorded as missed. See invariant 29
 * (docs/internals/protocol.md). */

#include "base/text.h"
#include "core/schedule.h"
#include "apply.h"
#include "past/past.h"
#include "words.h"

#define MISSED_MAX 1000 /* the most missed slots that one event counts */

void slots_note_missed(struct apply *a, uint32_t service, uint32_t runbook, uint32_t count,
                       uint64_t last_ms, struct marked_text why) {
    struct runbook_record *record = &a->state->services[service].records[runbook];
    struct event *event = event_add_service(a, EVENT_RUN_MISSED, service);
    (void)TEXT_COPY(event->subject, a->state->spec.services[service].runbooks[runbook].name);
    event_set_detail(event, why);
    event->value = count;
    if (state_has(a->state, FEATURE_CALENDAR)) {
        record->missed += count;
        record->missed_ms = last_ms;
    }
}

/* Refuses a SLOT entry if its time isn't one of the schedule's times, if that time was already
 * handled, or if the run may not begin now. */
static enum core_error check_slot(const struct apply *a, uint32_t service, uint32_t runbook) {
    const struct command_slot *c = &a->command->slot;
    const struct spec_runbook *spec = &a->state->spec.services[service].runbooks[runbook];
    const struct runbook_record *record = &a->state->services[service].records[runbook];
    if (c->slot_ms == 0 ||
        (c->after_move ? c->choice == SLOT_NOTED
                       : schedule_last_ms(&spec->schedule, c->slot_ms) != c->slot_ms)) {
        return CORE_MALFORMED;
    }
    bool is_stale = c->after_move ? c->slot_ms != record->moved_wall_ms
                                  : schedule_counts(a->state, record, c->slot_ms) ==
                                            (c->choice == SLOT_NOTED) ||
                                        (c->choice != SLOT_NOTED && c->slot_ms <= record->slot_ms);
    if (is_stale) {
        return CORE_CHANGED;
    }
    return c->choice == SLOT_BEGUN ? run_refusal(a->state, service, runbook, true) : CORE_OK;
}

/* Records an event about the runs that the schedule has missed. Each slot (scheduled time) between
 * the previous SLOT entry and this one is a missed run. This entry's own slot is missed too if the
 * entry says to skip it. */
static void count_missed(struct apply *a, uint32_t service, uint32_t runbook) {
    const struct command_slot *c = &a->command->slot;
    const struct spec_runbook *spec = &a->state->spec.services[service].runbooks[runbook];
    const struct runbook_record *record = &a->state->services[service].records[runbook];
    uint64_t slot_ms = record->slot_ms;
    uint32_t count = c->choice == SLOT_SKIPPED;
    while (count < MISSED_MAX &&
           (slot_ms = schedule_next_ms(&spec->schedule, slot_ms)) < c->slot_ms) {
        count += slot_ms != record->begun_ms;
    }
    if (count > 0) {
        slots_note_missed(a, service, runbook, count, c->slot_ms, own_words(a, WORDS_LATE));
    }
}

static void record_schedule_slot(struct apply *a, uint32_t service, uint32_t runbook) {
    const struct command_slot *c = &a->command->slot;
    struct runbook_record *record = &a->state->services[service].records[runbook];
    if (c->choice == SLOT_NOTED) {
        record->since_ms = c->slot_ms;
        /* good_wall_ms is the time of the runbook's last success. If it is more than a day later
         * than now, it came from a wrong clock, so reset it to the time of this slot.
         *
         * Below feature level 3, the slot's time stands for "now". That is wrong for a yearly
         * runbook, whose last slot can be months before its last success. So from level 3 on, the
         * leader's clock is used. */
        uint64_t now_ms = state_has(a->state, FEATURE_CALENDAR) ? a->command->wall_ms : c->slot_ms;
        if (record->good_wall_ms > now_ms + DAY_MS) {
            record->good_wall_ms = c->slot_ms;
        }
    } else {
        count_missed(a, service, runbook);
    }
    record->slot_ms = c->slot_ms;
    if (c->choice == SLOT_BEGUN && state_has(a->state, FEATURE_CALENDAR)) {
        record->begun_ms = c->slot_ms;
    }
}

static void record_after_slot(struct apply *a, uint32_t service, uint32_t runbook) {
    const struct command_slot *c = &a->command->slot;
    a->state->services[service].records[runbook].moved_wall_ms = 0;
    if (c->choice == SLOT_SKIPPED) {
        slots_note_missed(a, service, runbook, 1, c->slot_ms, own_words(a, WORDS_LATE));
    }
}

enum core_error apply_slot(struct apply *a) {
    const struct command_slot *c = &a->command->slot;
    uint32_t runbook;
    uint32_t service = state_find_service(a->state, c->service);
    if (service == NONE_INDEX) {
        return CORE_NO_SERVICE;
    }
    enum core_error error =
        run_find_runbook(a, service, c->runbook, c->spec_index, c->hold_until_ms, &runbook);
    if (error == CORE_OK) {
        error = check_slot(a, service, runbook);
    }
    if (error != CORE_OK) {
        return error;
    }
    (c->after_move ? record_after_slot : record_schedule_slot)(a, service, runbook);
    if (c->choice == SLOT_BEGUN) {
        uint32_t run_index =
            run_find_place(a->state, &a->state->spec.services[service].runbooks[runbook], true);
        struct run *run =
            run_begin(a, service, runbook, run_index, c->after_move ? WORDS_AFTER : WORDS_SCHEDULE);
        if (c->hold_until_ms != 0) {
            run_hold_moves(a, run, c->hold_until_ms);
        }
    }
    return CORE_OK;
}

void slots_note_move(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    const struct spec_service *spec = &a->state->spec.services[service];
    enum execution_kind kind = s->execution.kind;
    if (state_has(a->state, FEATURE_MOVE_RUNBOOKS) && execution_kind_moves(kind)) {
        (void)TEXT_COPY(s->left, region_name(a->state, s->execution.from));
    }
    for (uint32_t i = 0; i < spec->runbook_count; i++) {
        struct runbook_record *record = &s->records[i];
        bool follows = (kind == EXECUTION_FAILOVER && spec->runbooks[i].after_failover) ||
                       (kind == EXECUTION_SWITCHOVER && spec->runbooks[i].after_switchover);
        if (record->moved_wall_ms != 0) {
            slots_note_missed(a, service, i, 1, record->moved_wall_ms,
                              own_words(a, WORDS_MOVED_AGAIN));
        }
        record->moved_wall_ms = follows ? a->command->wall_ms : 0;
    }
}
