/* Schedules of runbooks (29): whoever leads, each slot begins one run or is recorded as missed; by
 * the calendar of the C library, and by what a majority of clocks can have shown. */
#include <time.h>

#include "base/text.h"
#include "core/schedule.h"
#include "private.h"

#define CLOCKS_APART_MS 5000     /* that still agree */
#define DEALT_WITHIN_MS 30000    /* with everything well */
#define MISSED_MOST 1000         /* that one event counts */
#define SLOT_LATE_MOST_MS 600000 /* docs/topics/runbooks.md */

static bool is_slot(const struct spec_schedule *schedule, uint64_t slot_ms) {
    time_t seconds = (time_t)(slot_ms / 1000);
    struct tm time;
    (void)gmtime_r(&seconds, &time);
    if (schedule->kind == SCHEDULE_EVERY) {
        return slot_ms % schedule->every_ms == 0;
    }
    bool minute =
        slot_ms % 60000 == 0 && (uint32_t)(time.tm_hour * 60 + time.tm_min) == schedule->minute;
    bool day = schedule->kind == SCHEDULE_DAILY || (uint32_t)time.tm_wday == schedule->weekday;
    bool week = schedule->kind != SCHEDULE_MONTHLY ||
                (uint32_t)(time.tm_mday - 1) / 7 + 1 == schedule->week;
    return minute && day && week;
}

/* Nobody's clock has been wrong so far, so the world's time is everybody's. */
static bool is_timed(const struct sim *sim) {
    return sim->counts[SIM_CLOCK_JUMP] == 0;
}

static uint64_t true_ms(const struct sim *sim) {
    return WORLD_START_WALL_MS + sim->now_us / SIM_MS;
}

static void judge_begun(struct sim *sim, const struct state *state, const struct command_slot *c,
                        bool is_backup) {
    const struct run *run = state_find_run(state, state->applied_index);
    bool right = run != NULL && run->scheduled && text_equal(run->service, c->service) &&
                 text_equal(run->runbook, c->runbook);
    if (!right) {
        sim_broken(sim, "each slot begins one run (29)", "%s of %llu began none", c->runbook,
                   (unsigned long long)c->slot_ms);
    }
    bool is_late = true_ms(sim) > c->slot_ms + SLOT_LATE_MOST_MS + CLOCKS_APART_MS;
    if (is_late && !is_backup && is_timed(sim)) {
        sim_broken(sim, "a slot long past is skipped (29)", "%s, %llu s late", c->runbook,
                   (unsigned long long)(true_ms(sim) - c->slot_ms) / 1000);
    }
    sim->judged->slots_begun++;
}

static void judge_given_up(struct sim *sim, const struct state *state,
                           const struct command_slot *c) {
    if (state_find_run(state, state->applied_index) != NULL) {
        sim_broken(sim, "each slot begins one run (29)", "%s of %llu was given up, and began",
                   c->runbook, (unsigned long long)c->slot_ms);
    }
    if (true_ms(sim) + CLOCKS_APART_MS < c->slot_ms + SLOT_LATE_MOST_MS && is_timed(sim)) {
        sim_broken(sim, "a slot is waited for (29)", "%s was given up after %llu s", c->runbook,
                   (unsigned long long)(true_ms(sim) - c->slot_ms) / 1000);
    }
}

/* All that went by since the last one that was dealt with. */
static void judge_missed(struct sim *sim, const struct state *state,
                         const struct spec_schedule *schedule, const struct command_slot *c,
                         uint64_t last_ms, uint64_t begun_ms) {
    uint64_t step_ms = schedule->kind == SCHEDULE_EVERY ? schedule->every_ms : DAY_MS;
    uint64_t missed = c->choice == SLOT_SKIPPED;
    for (uint64_t at_ms = last_ms + step_ms; at_ms < c->slot_ms; at_ms += step_ms) {
        missed += is_slot(schedule, at_ms) && at_ms != begun_ms;
    }
    const struct event *event = judged_find_event(state, EVENT_RUN_MISSED);
    uint64_t recorded = event == NULL ? 0 : event->value;
    if (recorded != (missed < MISSED_MOST ? missed : MISSED_MOST)) {
        sim_broken(sim, "a missed slot is recorded (29)", "%s: %llu of %llu", c->runbook,
                   (unsigned long long)recorded, (unsigned long long)missed);
    }
    sim->judged->slots_missed += missed;
}

/* It was accepted. */
static void judge_slot(struct sim *sim, const struct state *state, const struct command_slot *c,
                       uint64_t *slot_ms, uint64_t *begun_ms) {
    const struct spec_service *service =
        &state->spec.services[state_find_service(state, c->service)];
    const struct spec_runbook *runbook = &service->runbooks[spec_find_runbook(service, c->runbook)];
    /* Clocks that were far ahead may have dealt with times to come: then it counts anew. */
    bool begins = *slot_ms == 0 || *slot_ms > c->slot_ms || c->slot_ms == *begun_ms;
    if ((c->slot_ms <= *slot_ms && !begins) ||
        (c->choice == SLOT_BEGUN && c->slot_ms == *begun_ms)) {
        sim_broken(sim, "each slot begins one run (29)", "%s of %llu came again", c->runbook,
                   (unsigned long long)c->slot_ms);
    }
    /* By the clocks that nodes have shown; or in truth, as a leader reckons a silent node's. */
    uint64_t shown_ms = judged_majority_clock_ms(sim, state);
    shown_ms = shown_ms > sim->judged->clocks.before_ms ? shown_ms : sim->judged->clocks.before_ms;
    uint64_t latest_ms = (shown_ms > true_ms(sim) ? shown_ms : true_ms(sim)) + CLOCKS_APART_MS;
    if (!is_slot(&runbook->schedule, c->slot_ms) || c->slot_ms > latest_ms) {
        sim_broken(sim, "a slot is at its time (29)", "%s of %llu", c->runbook,
                   (unsigned long long)c->slot_ms);
    }
    if (c->choice != SLOT_NOTED) {
        judge_missed(sim, state, &runbook->schedule, c, *slot_ms, *begun_ms);
    }
    if (c->choice == SLOT_BEGUN) {
        judge_begun(sim, state, c, runbook->counts_as == COUNTS_AS_BACKUP);
    } else if (c->choice == SLOT_SKIPPED) {
        judge_given_up(sim, state, c);
    } else if (!begins) {
        sim_broken(sim, "each slot begins one run (29)", "%s of %llu was only noted", c->runbook,
                   (unsigned long long)c->slot_ms);
    }
    *slot_ms = c->slot_ms;
    *begun_ms = c->choice == SLOT_BEGUN ? c->slot_ms : *begun_ms;
}

void judge_slots(struct sim *sim, const struct state *state, const struct command *command) {
    /* A leader may have proposed the entry before the group's members changed. */
    struct judged *judged = sim->judged;
    if (state->nodes_index != judged->clocks.nodes_index) {
        judged->clocks.nodes_index = state->nodes_index;
        judged->clocks.before_ms = judged->clocks.now_ms;
        judged->clocks.changed_us = sim->now_us;
    } else if (sim->now_us - judged->clocks.changed_us > 30 * SIM_SECOND) {
        judged->clocks.before_ms = 0;
    }
    judged->clocks.now_ms = judged_majority_clock_ms(sim, state);
    bool begun = state_find_run(state, state->applied_index) != NULL;
    for (uint32_t s = 0; s < state->spec.service_count && s < WORLD_SERVICE_MAX; s++) {
        const struct spec_service *service = &state->spec.services[s];
        for (uint32_t i = 0; i < service->runbook_count; i++) {
            uint64_t *kept_ms = &sim->judged->slots_ms[s][i];
            uint64_t slot_ms = state->services[s].records[i].slot_ms;
            bool dealt = command != NULL && command->kind == COMMAND_SLOT &&
                         !command->slot.after_move && command->slot.slot_ms == slot_ms &&
                         (*kept_ms != slot_ms || begun) &&
                         text_equal(command->slot.service, service->name) &&
                         text_equal(command->slot.runbook, service->runbooks[i].name);
            if (dealt) {
                judge_slot(sim, state, &command->slot, kept_ms, &sim->judged->begun_ms[s][i]);
            } else if (command == NULL) {
                *kept_ms = slot_ms; /* nobody here has seen what came between */
                sim->judged->begun_ms[s][i] = state->services[s].records[i].begun_ms;
            } else if (*kept_ms != slot_ms) {
                sim_broken(sim, "each slot begins one run (29)", "%s: %llu after %llu",
                           service->runbooks[i].name, (unsigned long long)slot_ms,
                           (unsigned long long)*kept_ms);
            }
        }
    }
}

static bool is_open(const struct state *state, uint32_t s, const char *runbook) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_open(run) && text_equal(run->service, state->services[s].name) &&
            text_equal(run->runbook, runbook)) {
            return true;
        }
    }
    return false;
}

bool judge_slots_are_dealt_with(const struct sim *sim, const struct state *state,
                                struct error *why) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        for (uint32_t i = 0; i < service->runbook_count; i++) {
            const struct spec_runbook *runbook = &service->runbooks[i];
            uint64_t due_ms = schedule_last_ms(&runbook->schedule, true_ms(sim) - DEALT_WITHIN_MS);
            uint64_t slot_ms = state->services[s].records[i].slot_ms;
            if (slot_ms > true_ms(sim) + DEALT_WITHIN_MS &&
                service_is_managed(&state->services[s])) {
                error_fill(why, ERROR_UNAVAILABLE,
                           "clocks stop no schedule (29): %s waits until %llu", runbook->name,
                           (unsigned long long)slot_ms);
                return false;
            }
            if (runbook->schedule.kind != SCHEDULE_NONE && slot_ms < due_ms &&
                !is_open(state, s, runbook->name)) {
                error_fill(why, ERROR_UNAVAILABLE,
                           "each slot begins one run (29): nobody has begun %s of %llu",
                           runbook->name, (unsigned long long)due_ms);
                return false;
            }
        }
    }
    return true;
}
