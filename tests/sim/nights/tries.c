/* Tries of the standby in a night (--tries), and their judge. Somebody tries the standby again and
 * again until the night's last event: with the command, or by a runbook that keeps it raised. */
#include "core/tries.h"

#include "base/text.h"
#include "core/lease.h"
#include "core/move.h"
#include "judge/pages.h"
#include "outside/clusters.h"
#include "world.h"

#define RUNBOOK "weekly"
#define KEPT_RAISED_MS 12000
#define SUSPECTED_WITHIN_S 4 /* enough for an election */
/* A lowering that nothing hinders may have to wait after a repair, for its next turn, and then for
 * a reading. */
#define LOWERED_WITHIN_S 540
#define TOLD_WITHIN_S (TRY_KEPT_MS / 1000 + 120)
#define WHOLE_HOUR_EVERY 25 /* nights; the others aren't played until the alarm */

void night_fill_try(struct spec_service *service) {
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    (void)TEXT_COPY(runbook->name, RUNBOOK);
    runbook->steps[0] = (struct spec_run_step){.kind = RUN_TRY, .text = TRY_ANY_STANDBY};
    runbook->steps[1] = (struct spec_run_step){.kind = RUN_WAIT, .for_ms = KEPT_RAISED_MS};
    runbook->step_count = 2;
    for (uint32_t c = 0; c < service->capacity_count; c++) {
        service->capacity[c].tried = service->capacity[c].has_standby ? TRIED_ALWAYS : TRIED_NEVER;
    }
}

void night_try_if_due(struct sim *sim) {
    struct night_tries *tries = &sim->night.tries;
    if (sim->options.tries_s == 0 || sim->now_us < tries->next_us) {
        return;
    }
    tries->next_us = sim->now_us + sim->options.tries_s * SIM_SECOND;
    people_try(sim, (sim->options.seed + tries->orders++) % 2 == 0 ? NULL : RUNBOOK);
}

static bool has_sent_lowering(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        has = has || (execution->steps[i].kind == STEP_LOWER && execution->steps[i].attempts > 0);
    }
    return has;
}

/* A try or a lowering that is open must not keep a suspicion from beginning. */
static void judge_delay(struct sim *sim, const struct state *state) {
    struct night_tries *tries = &sim->night.tries;
    const struct service *s = &state->services[0];
    struct votes votes;
    votes_count(state, 0, s->active, &votes);
    if (!s->execution.is_of_try || !execution_is_open(&s->execution) || s->suspect.open ||
        votes_verdict(&votes) != OPINION_DOWN || state->override_count > 0) {
        tries->down_us = 0;
    } else if (tries->down_us == 0) {
        tries->down_us = sim->now_us;
    } else if (sim->now_us - tries->down_us > SUSPECTED_WITHIN_S * SIM_SECOND) {
        sim_broken(sim, "a try delays no failover (49)", "%s", "no suspicion begins");
    }
}

void night_judge_tries(struct sim *sim) {
    struct night_tries *tries = &sim->night.tries;
    const struct state *state = world_newest_state(sim);
    const struct service *s = &state->services[0];
    const struct execution *execution = &s->execution;
    judge_delay(sim, state);
    if (!execution->is_of_try) {
        return;
    }
    const char *region = region_name(state, execution->to);
    if (s->active != execution->from || move_users_region(s) != s->active || s->half_moved) {
        sim_broken(sim, "a try moves no user (49)", "%s is active", region_name(state, s->active));
    }
    if (sim->lease_ms > 0 && lease_region(state, 0) != s->active) {
        sim_broken(sim, "a try interrupts no lease (49)", "%s is tried", region);
    }
    if (execution->kind == EXECUTION_TRY && execution_is_open(execution) && s->suspect.open) {
        sim_broken(sim, "a try delays no failover (49)", "%s is tried during a suspicion", region);
    }
    if (has_sent_lowering(execution) && tries->lowered_epoch != execution->epoch) {
        tries->lowered_epoch = execution->epoch;
        if ((sim->night.users >> execution->to & 1) != 0) {
            sim_broken(sim, "no region that serves is lowered (50)", "DNS leads to %s", region);
        }
    }
}

/* By the night's truth, and not by Noctua's own conditions. */
static bool is_lowering_unhindered(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    const struct service *s = &state->services[0];
    bool has_moved = state->move_count > sim->night.tries.move_count;
    bool is_calm = sim->night.following_percent == 0 && sim->target_dead_until_us <= sim->now_us;
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        const struct night_region *region = &sim->night.regions[r];
        is_calm =
            is_calm && region->health == HEALTH_WELL && !region->has_wrong_check && !region->lags;
    }
    return is_calm && !has_moved && state->override_count == 0 && !s->half_moved;
}

static bool is_owed(struct sim *sim) {
    return world_newest_state(sim)->services[0].lowering.region[0] != '\0';
}

static bool was_told(struct sim *sim) {
    return (pages_about(sim->pages, world_services[0], 0) & ALARM_BIT(ALARM_LEFT_RAISED)) != 0;
}

/* By the cluster's own count. An autoscaler may keep the copies after a lowering. */
static bool has_kept_copies(struct sim *sim) {
    const struct execution *last = &world_newest_state(sim)->services[0].execution;
    return last->is_of_try && clusters_are_well(sim->clusters, last->to) &&
           clusters_copies_percent(sim->clusters, 0, last->to) == 100;
}

static void judge_kept_copies(struct sim *sim) {
    for (uint64_t s = 0; has_kept_copies(sim) && !was_told(sim); s++) {
        if (s == TOLD_WITHIN_S) {
            sim_broken(sim, "a tried standby is lowered, or somebody is told (50)", "%s",
                       "its cluster still runs all copies");
        }
        world_run_until(sim, sim->now_us + SIM_SECOND);
    }
}

void night_judge_lowering(struct sim *sim) {
    bool plays_hour = sim->options.seed % WHOLE_HOUR_EVERY == 0;
    bool is_unhindered = is_lowering_unhindered(sim);
    uint64_t within_s = is_unhindered ? LOWERED_WITHIN_S : plays_hour ? TOLD_WITHIN_S : 0;
    for (uint64_t s = 0; s < within_s && is_owed(sim) && !was_told(sim); s++) {
        world_run_until(sim, sim->now_us + SIM_SECOND);
    }
    if (within_s > 0 && is_owed(sim) && (is_unhindered || !was_told(sim))) {
        sim_broken(sim, "a tried standby is lowered, or somebody is told (50)", "%s stays raised",
                   world_newest_state(sim)->services[0].lowering.region);
    }
    if (plays_hour && is_unhindered) {
        judge_kept_copies(sim);
    }
}
