#include "month.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "world.h"

#define MINUTE_US (60 * SIM_SECOND)
#define HOUR_US (60 * MINUTE_US)
#define HOUR_MS (HOUR_US / SIM_MS)
#define INTERVAL_MS 5000             /* of a check that counts, at most */
#define TIMER_MS 2000                /* reports count for 5 s */
#define WELL_US (2 * MINUTE_US)      /* so long everything must have been well */
#define FALL_EVERY_US (60 * HOUR_US) /* of an active region */
#define ABSENCES 3                   /* of the whole group */

void month_draw(struct sim *sim) {
    memset(sim->every_us, 0, sizeof sim->every_us);
    memset(sim->per_million, 0, sizeof sim->per_million);
    sim->every_us[SIM_CRASH] = 2 * HOUR_US;
    sim->every_us[SIM_CRASH_INSIDE] = 2 * HOUR_US;
    sim->every_us[SIM_STOP] = 12 * HOUR_US;
    sim->every_us[SIM_STALL] = 12 * HOUR_US;
    sim->every_us[SIM_CUT] = 12 * HOUR_US;
    sim->unwished = UINT32_MAX; /* people see to runs alone */
    sim->falls_often = false;
    sim->has_set = false;
    sim->usual = MODE_AUTO;
    sim->oldest_level = FEATURE_LEVEL_NEWEST;
    sim->member_count = 3;
    sim->node_count = 3;
    sim->service_count = 1;
    sim->zone_count = 1;
    sim->check_count = 1;
    sim->interval_ms = INTERVAL_MS;
    sim->disk_most_us = 2500;
    sim->lease_ms = 0;
    sim->max_moves = 16;
    sim->snapshot_threshold = 200;
}

/* A leader that dies is missed at once, since its links break. */
void month_configure(struct node_config *config) {
    config->raft.heartbeat_ms = 2000;
    config->raft.election_ms = 20000;
    config->inspect.every_ms = 60000;
}

bool month_sets_pace(const struct sim *sim) {
    return sim->options.month || sim->options.story == STORY_FEW;
}

uint64_t month_timer_ms(const struct sim *sim) {
    return month_sets_pace(sim) ? TIMER_MS : 0;
}

/* --- the spec --- */

static void add_step(struct spec_runbook *runbook, enum run_step_kind kind, const char *text,
                     uint64_t timeout_ms) {
    struct spec_run_step *step = &runbook->steps[runbook->step_count++];
    step->kind = kind;
    (void)TEXT_COPY(step->text, text);
    step->timeout_ms = timeout_ms;
    step->on_failure = FAILURE_STOP;
    if (kind == RUN_HTTP) {
        step->expect[0] = (struct status_range){200, 399};
        step->expect_count = 1;
        (void)TEXT_COPY(step->match, RUNBOOK_ANSWER);
    }
}

static struct spec_runbook *add_runbook(struct spec_service *service, const char *name,
                                        enum run_purpose purpose, struct spec_schedule schedule) {
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    (void)TEXT_COPY(runbook->name, name);
    runbook->counts_as = purpose;
    runbook->schedule = schedule;
    return runbook;
}

void month_fill_spec(struct spec_service *service) {
    struct spec_runbook *runbook =
        add_runbook(service, "backup", COUNTS_AS_BACKUP,
                    (struct spec_schedule){.kind = SCHEDULE_EVERY, .every_ms = HOUR_MS});
    add_step(runbook, RUN_PROGRAM, "backup.sh production", 20 * 60000);
    runbook = add_runbook(service, "drill", COUNTS_AS_DRILL,
                          (struct spec_schedule){.kind = SCHEDULE_DAILY, .minute = 10 * 60});
    add_step(runbook, RUN_SWITCHOVER, world_regions[1], 0);
    add_step(runbook, RUN_WAIT, "", 0);
    runbook->steps[1].for_ms = 600000;
    add_step(runbook, RUN_HTTP, RUNBOOK_URL "svc1/health", 600000);
    add_step(runbook, RUN_SWITCHOVER, world_regions[0], 0);
    runbook = add_runbook(
        service, "restore", COUNTS_AS_RUN,
        (struct spec_schedule){.kind = SCHEDULE_WEEKLY, .weekday = 0, .minute = 4 * 60});
    add_step(runbook, RUN_APPROVE, "Restore the newest backup over what is there?", 0);
    add_step(runbook, RUN_PROGRAM, "restore.sh latest production", 45 * 60000);
    add_step(runbook, RUN_PROGRAM, "check-data.sh", 600000);
    add_step(runbook, RUN_NOTIFY, "It is restored.", 0);
}

/* --- what happens --- */

/* All at once, over some slots. */
static void leave(struct sim *sim) {
    uint64_t until_us = sim->now_us + chance_between(&sim->chance, 1, 300) * MINUTE_US;
    sim_say(sim, "world", "nobody is there until %.1f s", (double)until_us / 1e6);
    for (uint32_t i = 0; i < sim->node_count; i++) {
        sim->nodes_down_until_us[i] = until_us; /* its region's */
        node_kill(&sim->nodes[i], "everything goes down");
    }
}

/* As at the end of every world: a region fails, alone, and must be left in time (27). */
static void fail(struct sim *sim) {
    memset(sim->crash_countdown, 0, sizeof sim->crash_countdown);
    last_failure(sim);
    sim->last_failure.is_near = false;
}

/* Somebody leads, as before, and the service rests. */
static bool is_well(struct sim *sim, const struct sim_node **leader) {
    const struct sim_node *now = people_leader(sim);
    const struct state *state = now == NULL ? NULL : node_state(now);
    bool same = now != NULL && now == *leader;
    *leader = now;
    return same && service_is_managed(&state->services[0]) &&
           !execution_is_open(&state->services[0].execution);
}

static void pass_until(struct sim *sim, uint64_t until_us) {
    const struct sim_node *leader = NULL;
    uint64_t well_since_us = 0;
    while (sim->now_us < until_us) {
        world_run_until(sim, sim->now_us + MINUTE_US);
        if (!is_well(sim, &leader)) {
            well_since_us = sim->now_us;
        } else if (sim->now_us >= well_since_us + WELL_US) {
            judge_progress(sim);
        }
        if (sim->now_us / MINUTE_US % 10 == 0) {
            people_look_after(sim);
        }
    }
}

void month_pass(struct sim *sim) {
    uint64_t end_us = sim->now_us + sim->options.seconds * SIM_SECOND;
    uint64_t absent_every_us = sim->options.seconds * SIM_SECOND / ABSENCES;
    uint64_t absent_us = sim->now_us + chance_below(&sim->chance, absent_every_us);
    while (sim->now_us < end_us) {
        uint64_t fall_us = sim->now_us + chance_between(&sim->chance, HOUR_US, 2 * FALL_EVERY_US);
        uint64_t until_us = fall_us < absent_us ? fall_us : absent_us;
        pass_until(sim, until_us < end_us ? until_us : end_us);
        if (sim->now_us >= absent_us) {
            leave(sim);
            absent_us += absent_every_us;
        } else if (sim->now_us < end_us) {
            fail(sim);
        }
    }
}
