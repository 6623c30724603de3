#include "core/schedule.h"

#include <string.h>

#include "apply/apply.h"
#include "base/text.h"
#include "core/clocks.h"

#define MINUTE_MS 60000
#define DAYS_MAX 36 /* from one slot to the next: five weeks at most */

/* 1 to 31, of a day since 1970-01-01. Source: H. Hinnant, "chrono-Compatible Low-Level Date
 * Algorithms", civil_from_days: years begin on 1 March, eras have 400 of them. */
static uint64_t day_of_month(uint64_t day) {
    uint64_t of_era = (day + 719468) % 146097;
    uint64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    uint64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    uint64_t month = (5 * of_year + 2) / 153;
    return of_year - (153 * month + 2) / 5 + 1;
}

static bool day_fits(const struct spec_schedule *schedule, uint64_t day) {
    uint64_t weekday = (day + 4) % 7; /* 1970 began on a Thursday; 0 is Sunday */
    bool right = schedule->kind == SCHEDULE_DAILY || weekday == schedule->weekday;
    return right &&
           (schedule->kind != SCHEDULE_MONTHLY || (day_of_month(day) + 6) / 7 == schedule->week);
}

uint64_t schedule_last_ms(const struct spec_schedule *schedule, uint64_t time_ms) {
    if (schedule->kind == SCHEDULE_NONE) {
        return 0;
    }
    if (schedule->kind == SCHEDULE_EVERY) {
        return time_ms - time_ms % schedule->every_ms;
    }
    uint64_t at_ms = (uint64_t)schedule->minute * MINUTE_MS;
    uint64_t day = time_ms / DAY_MS;
    for (uint32_t i = 0; i <= DAYS_MAX && i <= day; i++) {
        uint64_t slot_ms = (day - i) * DAY_MS + at_ms;
        if (slot_ms <= time_ms && day_fits(schedule, day - i)) {
            return slot_ms;
        }
    }
    return 0;
}

uint64_t schedule_next_ms(const struct spec_schedule *schedule, uint64_t time_ms) {
    uint64_t step_ms = schedule->kind == SCHEDULE_EVERY ? schedule->every_ms : DAY_MS;
    uint64_t later_ms = time_ms;
    for (uint32_t i = 0; i <= DAYS_MAX; i++) {
        later_ms += step_ms;
        uint64_t slot_ms = schedule_last_ms(schedule, later_ms);
        if (slot_ms > time_ms) {
            return slot_ms;
        }
    }
    return TIME_MAX_MS;
}

bool schedule_lacks_backup(const struct spec_runbook *runbook, const struct runbook_record *record,
                           uint64_t time_ms) {
    const struct spec_schedule *schedule = &runbook->schedule;
    if (runbook->counts_as != COUNTS_AS_BACKUP || record->slot_ms == 0) {
        return false;
    }
    uint64_t good_ms =
        record->good_wall_ms > record->since_ms ? record->good_wall_ms : record->since_ms;
    uint64_t slot_ms = schedule_last_ms(schedule, good_ms);
    uint64_t after_next_ms = schedule_next_ms(schedule, schedule_next_ms(schedule, slot_ms));
    return time_ms > good_ms + (after_next_ms - slot_ms) + SLOT_LATE_MS;
}

/* What to do about a slot that nobody has dealt with; SLOT_CHOICE_COUNT: wait. */
static enum slot_choice choose(const struct state *state, uint32_t service, uint32_t runbook,
                               uint64_t late_ms) {
    bool is_backup = state->spec.services[service].runbooks[runbook].counts_as == COUNTS_AS_BACKUP;
    if ((late_ms <= SLOT_LATE_MS || is_backup) &&
        run_refusal(state, service, runbook, true) == CORE_OK) {
        return SLOT_BEGUN;
    }
    return late_ms > SLOT_LATE_MS && !is_backup ? SLOT_SKIPPED : SLOT_CHOICE_COUNT;
}

bool schedule_due(const struct state *state, const struct policy_input *input,
                  struct command_slot *ret) {
    struct clocks clocks;
    clocks_read(state, input, &clocks);
    for (uint32_t s = 0; s < state->spec.service_count && clocks.agree; s++) {
        const struct spec_service *spec = &state->spec.services[s];
        for (uint32_t i = 0; i < spec->runbook_count; i++) {
            const struct spec_runbook *runbook = &spec->runbooks[i];
            const struct runbook_record *record = &state->services[s].records[i];
            uint64_t slot_ms = schedule_last_ms(&runbook->schedule, clocks.wall_ms);
            bool counts = schedule_counts(record, slot_ms);
            if (slot_ms == 0 || (counts && slot_ms <= record->slot_ms) ||
                !service_is_managed(&state->services[s])) {
                continue;
            }
            enum slot_choice choice =
                counts ? choose(state, s, i, clocks.wall_ms - slot_ms) : SLOT_NOTED;
            if (choice != SLOT_CHOICE_COUNT) {
                memset(ret, 0, sizeof *ret);
                (void)TEXT_COPY(ret->service, spec->name);
                (void)TEXT_COPY(ret->runbook, runbook->name);
                ret->spec_index = state->spec_index;
                ret->slot_ms = slot_ms;
                ret->choice = choice;
                /* Committed time may be ahead of every clock: apply wants an end behind it. */
                ret->hold_until_ms = run_hold_end_ms(
                    runbook, clocks.latest_ms > state->time_ms ? clocks.latest_ms : state->time_ms);
                return true;
            }
        }
    }
    return false;
}
