/* The runbook `before_switch` of a night. It copies what is new, moves the store, and starts the
 * application. A program changes only what it can reach. */
#include "base/text.h"
#include "world.h"

#define SPARE_S 15 /* in the time-out: an election, and the start of each step */

static const char *const commands[] = {
    [NIGHT_COPY] = STORE_PREFIX "copy.sh",
    [NIGHT_PROMOTE] = STORE_PROGRAM,
    [NIGHT_START] = STORE_PREFIX "start.sh",
};

enum night_step night_step_of(const char *command) {
    int step = NIGHT_START;
    while (step > NIGHT_NO_STEP && !text_equal(commands[step], command)) {
        step--;
    }
    return (enum night_step)step;
}

uint64_t night_step_us(const struct sim *sim, enum night_step step) {
    const struct sim_night *night = &sim->night;
    /* A slow promotion outlasts the time for which Noctua excuses a restart. */
    uint32_t promotion_s =
        world_with(sim, WITH_SLOW_PROMOTION) ? 7 * (uint32_t)sim->confirm_ms / 1000 : 2;
    uint32_t seconds = step == NIGHT_COPY      ? (night->copies_old ? 6 : 1)
                       : step == NIGHT_PROMOTE ? promotion_s
                                               : night->restart_s + 1;
    return seconds * SIM_SECOND;
}

uint32_t night_runbook_s(const struct sim *sim) {
    uint64_t sum_us = night_step_us(sim, NIGHT_COPY) + night_step_us(sim, NIGHT_PROMOTE) +
                      night_step_us(sim, NIGHT_START);
    return world_with(sim, WITH_BEFORE_SWITCH) ? (uint32_t)(sum_us / SIM_SECOND) : 0;
}

uint32_t night_runbook_timeout_s(const struct sim *sim) {
    return world_with(sim, WITH_BEFORE_SWITCH) ? night_runbook_s(sim) + SPARE_S : 0;
}

void night_fill_runbook(const struct sim *sim, struct spec_service *service) {
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    (void)TEXT_COPY(runbook->name, STORE_RUNBOOK);
    (void)TEXT_COPY(service->before_switch, STORE_RUNBOOK);
    database_fill_spec(sim, service);
    runbook->timeout_ms = night_runbook_timeout_s(sim) * UINT64_C(1000);
    for (int i = NIGHT_COPY; i <= NIGHT_START; i++) {
        struct spec_run_step *step = &runbook->steps[runbook->step_count++];
        *step = (struct spec_run_step){
            .kind = RUN_PROGRAM, .timeout_ms = runbook->timeout_ms, .on_failure = FAILURE_STOP};
        (void)TEXT_COPY(step->text, commands[i]);
    }
}

static void fence_old_region(struct sim *sim, const struct night_program *program) {
    struct sim_night *night = &sim->night;
    if (program->from != program->to && judge_is_up(sim, program->from)) {
        store_set(sim, 0, program->from, false);
        night->regions[program->from].is_stopped = night->stops_old;
        sim_say(sim, "runbook", "makes the store read-only%s in %s",
                night->stops_old ? " and stops the application" : "", world_regions[program->from]);
    }
}

void night_begin_program(struct sim *sim, const struct night_program *program) {
    struct sim_night *night = &sim->night;
    struct night_region *to = &night->regions[program->to];
    night->programs++;
    night->run_to = program->to;
    if (program->step == NIGHT_PROMOTE) {
        fence_old_region(sim, program);
    }
    bool is_writable = (sim->stores[0].writable >> program->to & 1) != 0;
    if (program->step == NIGHT_PROMOTE && world_with(sim, WITH_SLOW_PROMOTION) && !is_writable) {
        /* The application can't use a database that is changing its role. */
        to->changes_until_us = sim->now_us + night_step_us(sim, NIGHT_PROMOTE);
        to->starts_until_us = to->changes_until_us;
    }
    if (program->step == NIGHT_START && judge_is_up(sim, program->to)) {
        to->is_stopped = false;
        to->starts_until_us = sim->now_us + night->restart_s * SIM_SECOND;
    }
}

static bool finish_work(struct sim *sim, const struct night_program *program) {
    const struct sim_night *night = &sim->night;
    if (night->regions[program->to].broken_step == program->step ||
        !judge_is_up(sim, program->to)) {
        return false;
    }
    if (program->step == NIGHT_COPY) {
        return !night->copies_old || !program->is_of_switchover ||
               night->regions[program->from].health < HEALTH_DOWN;
    }
    if (program->step == NIGHT_PROMOTE) {
        if ((sim->stores[0].writable >> program->from & 1) != 0) {
            fence_old_region(sim, program); /* its last try */
        }
        if (program->is_of_switchover && database_is_watched(sim) &&
            !database_has_all_of(sim, 0, program->to, program->from)) {
            /* Like the shipped programs, it gives up rather than lose a write. */
            bool is_alone = (sim->stores[0].writable >> program->to & 1) == 0;
            store_set(sim, 0,
                      is_alone && judge_is_up(sim, program->from) ? program->from : NONE_INDEX,
                      true);
            return false;
        }
        store_set(sim, 0, program->to, true);
        sim_say(sim, "runbook", "makes the store writable in %s", world_regions[program->to]);
        /* The manual demands of a switchover's runbook that it reports such a failure. */
        return !(night->needs_old || program->is_of_switchover) || program->from == program->to ||
               (sim->stores[0].writable >> program->from & 1) == 0;
    }
    /* The last step has started nothing if the region was dead when the step began. */
    return !night->regions[program->to].is_stopped;
}

void night_fail_run(struct sim *sim, const struct night_program *program) {
    sim->night.regions[program->to].has_failed_run = true;
    sim->night.failed_runs++;
    sim_say(sim, "runbook", "fails in %s for %s", commands[program->step],
            world_regions[program->to]);
}

bool night_end_program(struct sim *sim, const struct night_program *program) {
    if (!finish_work(sim, program)) {
        night_fail_run(sim, program);
        return false;
    }
    if (program->step == NIGHT_START) {
        sim->night.regions[program->to].has_failed_run = false;
    }
    return true;
}
