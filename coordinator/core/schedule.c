/* Questions about a runbook's schedule and its past runs. The slots (scheduled times) themselves
 * are computed in calendar.c, and verdict/slots.c begins the runs. See core/schedule.h. */
#include "core/schedule.h"

#include "base/number.h"
#include "past/past.h"

/* When the clocks are set back, they reach some slots (scheduled times) a second time. This
 * function returns false for the slot that began the last run (record->begun_ms), so that the slot
 * doesn't begin another run. The other repeated slots may begin runs. If they couldn't, the runbook
 * would not run at all until the clocks had caught up. */
bool schedule_counts(const struct state *state, const struct runbook_record *record,
                     uint64_t slot_ms) {
    if (past_ignores_clocks_set_back(state)) {
        return record->slot_ms != 0 && record->slot_ms <= slot_ms + DAY_MS;
    }
    return record->slot_ms == slot_ms ||
           (record->slot_ms != 0 && record->slot_ms < slot_ms && slot_ms != record->begun_ms);
}

uint64_t schedule_next_run_ms(const struct state *state, uint32_t service, uint32_t runbook,
                              uint64_t time_ms) {
    const struct spec_schedule *schedule =
        &state->spec.services[service].runbooks[runbook].schedule;
    const struct runbook_record *record = &state->services[service].records[runbook];
    if (record->slot_ms == 0) {
        return 0;
    }
    uint64_t next_ms = schedule_next_ms(schedule, larger(time_ms, record->slot_ms));
    return next_ms == record->begun_ms ? schedule_next_ms(schedule, next_ms) : next_ms;
}

bool schedule_lacks_backup(const struct spec_runbook *runbook, const struct runbook_record *record,
                           uint64_t time_ms) {
    const struct spec_schedule *schedule = &runbook->schedule;
    if (runbook->counts_as != COUNTS_AS_BACKUP || record->slot_ms == 0) {
        return false;
    }
    uint64_t good_ms = larger(record->good_wall_ms, record->since_ms);
    uint64_t slot_ms = schedule_last_ms(schedule, good_ms);
    uint64_t after_next_ms = schedule_next_ms(schedule, schedule_next_ms(schedule, slot_ms));
    return time_ms > good_ms + (after_next_ms - slot_ms) + SLOT_LATE_MS;
}
