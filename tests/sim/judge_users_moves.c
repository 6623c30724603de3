/* Rule 1: Noctua takes no service from users, and sends them nowhere, against the true health of
 * the regions. Rule 4: by itself it acts only on a lasting failure that the action can cure. */
#include <string.h>

#include "base/text.h"
#include "judge_users_private.h"

#define SENT "users are sent by the true health (38)"
#define TAKEN "service is taken by the true health (38)"
#define COSTS "a move between living regions costs its stated time (39)"
#define LASTING "Noctua acts on a lasting failure (10)"

#define SICK_PERCENT 45 /* every observer notices a share of errors that is so high */
#define CUT_OVER_SLACK_US (5 * SIM_SECOND)

bool judged_is_open_step(const struct execution *execution, enum step_kind kind) {
    const struct step *step = execution_find_step(execution, kind);
    return execution_is_open(execution) && step != NULL && !step_is_ended(step->phase);
}

bool judged_has_switched(const struct execution *execution) {
    const struct step *step = execution_find_step(execution, STEP_SWITCH);
    return step != NULL && step->phase == STEP_DONE;
}

struct moment moment_of(struct sim *sim, const struct state *state, uint32_t s) {
    const struct spec_service *spec = &state->spec.services[s];
    return (struct moment){.sim = sim,
                           .state = state,
                           .s = s,
                           .execution = &state->services[s].execution,
                           .move = &sim->users.services[s].move,
                           .notice_us = truth_notice_us(sim, state, s),
                           .confirm_us = spec->policy.confirm_ms * 995, /* clocks drift */
                           .is_cold = spec->checks[0].standby == STANDBY_SKIP};
}

/* Something has happened that the true health of the last so_long_us spoke against. Returns whether
 * a limit covers that. */
static bool is_excused(const struct moment *m, uint64_t so_long_us) {
    enum users_excuse excuse = EXCUSE_COUNT;
    if ((m->execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0) {
        excuse = EXCUSE_CHECK_SKIPPED;
    } else if (truth_observed_us(m->sim, NONE_INDEX) < so_long_us) {
        uint64_t jumped_us = m->sim->truth.clocks_jumped_us;
        bool has_jumped = jumped_us != 0 && m->sim->now_us - jumped_us < so_long_us;
        excuse = has_jumped ? EXCUSE_CLOCKS_JUMPED : EXCUSE_VOTES_MISSING;
    }
    if (excuse != EXCUSE_COUNT) {
        judge_users_excuse(m->sim, m->s, excuse);
    }
    return excuse != EXCUSE_COUNT;
}

/* Probes can't tell a failure that has just ended from one that goes on. */
static bool has_lasting_failure(const struct moment *m, uint32_t region) {
    const struct region_truth *truth = &m->sim->truth.regions[m->s][region];
    uint64_t since_us = m->execution->of_errors ? truth->trouble_since_us : truth->failing_since_us;
    return truth->trouble_us != 0 && m->sim->now_us - since_us + LOOK_SLACK_US >= m->confirm_us &&
           m->sim->now_us - truth->trouble_us <= m->notice_us + BEGIN_WITHIN_MS * SIM_MS;
}

/* --- rule 1 --- */

static bool is_known_down(const struct moment *m, uint32_t region) {
    return truth_down_us(m->sim, m->s, region) >= m->notice_us;
}

static bool is_known_fine(const struct moment *m, uint32_t region) {
    return region != NONE_INDEX && truth_fine_us(m->sim, m->s, region) >= m->notice_us;
}

static const char *kind_of(const struct moment *m) {
    return m->execution->automatic ? "an automatic move" : execution_kind_text(m->execution->kind);
}

static void judge_direction(const struct moment *m, const char *rule, const struct step *step,
                            uint32_t from) {
    uint32_t to = m->execution->to;
    if (from != to && is_known_down(m, to) && is_known_fine(m, from) &&
        !is_excused(m, m->notice_us)) {
        sim_broken(m->sim, rule,
                   "svc%u: %s of %s, from %s (well for %.0f s) to %s (down for %.0f s)", m->s + 1,
                   step->name, kind_of(m), world_regions[from],
                   seconds(truth_fine_us(m->sim, m->s, from)), world_regions[to],
                   seconds(truth_down_us(m->sim, m->s, to)));
    }
}

/* An automatic move trusts a region that was down only after `confirm`. */
static void judge_returned(const struct moment *m, const char *rule, const struct step *step) {
    const struct region_truth *to = &m->sim->truth.regions[m->s][m->execution->to];
    uint64_t alive_us = m->sim->now_us - to->outage_end_us;
    bool is_cold_standby = m->is_cold && m->execution->turn != TURN_UNDO;
    if (m->execution->automatic && !is_cold_standby && to->down_since_us == 0 &&
        to->outage_end_us - to->outage_begin_us >= m->notice_us + LOOK_SLACK_US &&
        alive_us + LOOK_SLACK_US < m->confirm_us &&
        !is_excused(m, alive_us + m->notice_us + LOOK_SLACK_US)) {
        sim_broken(m->sim, rule, "svc%u: %s, although %s was down until %.1f s ago", m->s + 1,
                   step->name, world_regions[m->execution->to], seconds(alive_us));
    }
}

/* Until it has promoted something, an automatic move leaves no well region for a sick one. */
static void judge_sick(const struct moment *m, const struct step *step) {
    const struct execution *execution = m->execution;
    uint64_t window_us = m->sim->errors_percent != 0 ? m->sim->truth.memory_us[m->s] : ERRORS_US;
    uint64_t sick_us = m->sim->now_us - m->sim->region_sick_since_us[execution->to];
    if (execution->automatic && !m->is_cold && !m->move->has_promoted &&
        !world_with(m->sim, WITH_PACES) &&
        regions_failing_percent(m->sim, execution->to) >= SICK_PERCENT &&
        sick_us >= window_us + m->notice_us && is_known_fine(m, execution->from) &&
        !is_excused(m, window_us + m->notice_us)) {
        sim_broken(m->sim, TAKEN,
                   "svc%u: %s starts, although %s is well and %s has failed %u %% for %.0f s",
                   m->s + 1, step->name, world_regions[execution->from],
                   world_regions[execution->to], regions_failing_percent(m->sim, execution->to),
                   seconds(sick_us));
    }
}

/* Only a cold standby takes users while it is down: from a dead region, and after its time. */
static void judge_switch_of(const struct moment *m, const struct step *step) {
    const struct execution *execution = m->execution;
    const struct step *runbook = execution_find_step(execution, STEP_BEFORE_SWITCH);
    bool is_last_hope = m->is_cold && execution->kind == EXECUTION_FAILOVER &&
                        has_lasting_failure(m, execution->from);
    m->sim->users.counts.sights[SIGHT_SWITCH]++;
    judge_direction(m, SENT, step, execution->from);
    judge_returned(m, SENT, step);
    if (execution->turn == TURN_UNDO && runbook != NULL && runbook->phase != STEP_DONE &&
        runbook->phase != STEP_RELEASED) {
        sim_broken(m->sim, "an undo whose runbook fails asks a person (40)", "svc%u has switched",
                   m->s + 1);
    }
    if (execution->from != execution->to && is_known_down(m, execution->to) && !is_last_hope &&
        !is_known_fine(m, execution->from) && !is_excused(m, m->notice_us + m->confirm_us)) {
        sim_broken(m->sim, SENT, "svc%u: switch of %s to %s, which has been down for %.0f s",
                   m->s + 1, kind_of(m), world_regions[execution->to],
                   seconds(truth_down_us(m->sim, m->s, execution->to)));
    }
}

static void judge_step_begun(const struct moment *m, const struct step *step) {
    const struct execution *execution = m->execution;
    bool raises_by_hand = m->is_cold && !execution->automatic &&
                          execution->kind == EXECUTION_FAILOVER &&
                          judged_is_open_step(execution, STEP_CAPACITY);
    if (is_paused(m)) {
        sim_broken(m->sim, HELD, "svc%u: %s starts under a pause", m->s + 1, step->name);
    }
    bool is_early = judged_is_of_cut_over(step->kind) && m->move->is_of_living &&
                    judged_is_open_step(execution, STEP_CAPACITY);
    if (is_early && execution->automatic &&
        m->sim->judged->services[m->s].voted_down_us[execution->from] != 0) {
        /* The origin has been voted down, and no majority has seen it alive since. */
        judge_users_excuse(m->sim, m->s, EXCUSE_VOTED_DEAD);
        judge_is_dead(m->sim, m->state, m->s, execution->from, "a failover cuts over at once");
        m->move->is_of_living = false;
    } else if (is_early) {
        sim_broken(m->sim, COSTS, "svc%u: %s of %s starts before the copies are ready", m->s + 1,
                   step->name, kind_of(m));
    }
    if (judged_is_of_cut_over(step->kind)) {
        judge_sick(m, step);
        judge_living_destination(m->sim, m->state, m->s, step, m->move->has_promoted);
        judge_question(m->sim, m->state, m->s, step);
    }
    if (step->kind == STEP_SWITCH) {
        judge_switch_of(m, step);
    } else if (judged_is_of_cut_over(step->kind) && !raises_by_hand) {
        judge_direction(m, TAKEN, step, execution->from);
    }
    if (step->kind == STEP_BEFORE_SWITCH) {
        judge_runbook_origin(m);
    }
    /* While the origin is dead, the runbook may start for a destination that still seems down. */
    if (step->kind == STEP_BEFORE_SWITCH &&
        (is_known_fine(m, execution->from) ||
         judge_users_alive_us(m->sim, m->s, execution->to) > m->notice_us)) {
        judge_returned(m, TAKEN, step);
    }
}

/* Route 53 refuses a request unless the records are still those that the step has read. */
static bool has_read_address(const struct moment *m, const struct step *step, uint32_t region) {
    const struct blob *records = &m->state->blobs[step->state_before];
    const char *address = world_addresses[region];
    return memmem(records->bytes, records->size_bytes, address, strlen(address)) != NULL;
}

/* The latch is written without a read of the zones, so its step can't know of an edit there. */
static void judge_redirect(const struct moment *m, const struct step *step) {
    uint32_t zone = step_is_latch(step) ? 0 : step->zone;
    uint32_t users = truth_users_region(m->sim, m->s, zone);
    bool is_taken_from_edit = users == m->sim->users.services[m->s].edited[zone] &&
                              users != m->execution->from && is_known_down(m, m->execution->to) &&
                              is_known_fine(m, users);
    if (is_taken_from_edit && step_is_latch(step)) {
        judge_users_excuse(m->sim, m->s, EXCUSE_FOREIGN_RECORDS);
    } else if (!is_taken_from_edit || has_read_address(m, step, users)) {
        judge_direction(m, SENT, step, users);
    }
}

/* A runbook's timeout counts from when its step was proposed. A group that works well commits the
 * step at once; an election may delay the commit. */
static uint64_t proposed_us(const struct moment *m, const struct step *step) {
    const struct sim *sim = m->sim;
    uint64_t commit_us = LOOK_SLACK_US + 20 * sim->disk_most_us;
    uint64_t earliest_us = truth_observed_us(sim, NONE_INDEX) > commit_us ? sim->now_us - commit_us
                                                                          : m->move->opened_us;
    bool is_dated =
        sim->counts[SIM_CLOCK_JUMP] == 0 && step->started_wall_ms >= WORLD_START_WALL_MS;
    uint64_t dated_us =
        is_dated ? (step->started_wall_ms - WORLD_START_WALL_MS) * SIM_MS : sim->now_us;
    dated_us = dated_us > earliest_us ? dated_us : earliest_us;
    return dated_us < sim->now_us ? dated_us : sim->now_us;
}

static void judge_steps(const struct moment *m) {
    for (uint32_t i = 0; i < m->execution->step_count; i++) {
        const struct step *step = &m->execution->steps[i];
        if (judged_is_begun(step) && (m->move->begun >> i & 1) == 0) {
            m->move->begun |= UINT64_C(1) << i;
            truth_look(m->sim, m->state);
            judge_step_begun(m, step);
            m->move->run_begun_us =
                step->kind == STEP_BEFORE_SWITCH ? proposed_us(m, step) : m->move->run_begun_us;
        }
        /* Attempts after Route 53 has accepted the change only touch the fence. */
        if (step->kind == STEP_DNS && step->attempts > m->move->attempts[i] &&
            step->phase == STEP_ATTEMPTED) {
            truth_look(m->sim, m->state);
            judge_question(m->sim, m->state, m->s, step);
            judge_redirect(m, step);
        }
        m->move->attempts[i] = step->attempts;
    }
}

/* A region that fails in part may fail `fall` probes in a row, at two observers at once. */
static bool looks_dead(const struct moment *m, uint32_t region) {
    uint32_t observers = 0;
    for (uint32_t n = 0; n < m->state->node_count; n++) {
        if (m->state->services[m->s].opinions[region][n].value == OPINION_DOWN) {
            observers |= UINT32_C(1) << world_region_named(m->state->nodes[n].region);
        }
    }
    return __builtin_popcount(observers) >= 2;
}

static void note_votes(const struct moment *m) {
    for (uint32_t r = 0; r < world_serving_count(m->sim); r++) {
        if (looks_dead(m, r)) {
            m->sim->users.services[m->s].looked_dead_us[r] = m->sim->now_us;
            m->move->is_of_living &= !m->execution->automatic || r != m->execution->from;
        }
    }
}

/* The replica set and the runbook have their own times, which invariants 35 and 40 judge. */
static bool has_own_time(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if ((step_kinds[step->kind].stage == STAGE_DATA && step->phase != STEP_WAITING &&
             !step_is_ended(step->phase))) {
            return true;
        }
    }
    return false;
}

static bool keeps_lease_needlessly(const struct moment *m) {
    const struct service *service = &m->state->services[m->s];
    const struct execution *execution = m->execution;
    uint64_t open_us = m->sim->now_us - m->move->opened_us;
    bool is_to_well = judged_is_open_step(execution, STEP_CAPACITY) ||
                      truth_fine_us(m->sim, m->s, execution->to) > open_us + m->notice_us;
    return m->state->spec.services[m->s].policy.lease_ms > 0 && is_to_well &&
           truth_down_us(m->sim, m->s, service->active) == 0 &&
           !judge_holds_lease(m->sim, m->s, service->active) && !has_own_time(execution) &&
           execution->phase != EXECUTION_CANCELLING &&
           state_override(m->state, OVERRIDE_PAUSE, service->name, NULL) == NULL;
}

static void judge_cost(const struct moment *m, uint64_t look_us) {
    const struct service *service = &m->state->services[m->s];
    struct users_move *move = m->move;
    if (!move->is_of_living || move->has_switched ||
        truth_observed_us(m->sim, NONE_INDEX) < m->notice_us) {
        move->cost_us = 0; /* a new leader waits for the lease anew */
        return;
    }
    move->cost_us += keeps_lease_needlessly(m) ? look_us : 0;
    if (move->cost_us >
            service->longest_lease_ms * SIM_MS + CUT_OVER_SLACK_US + 20 * m->sim->disk_most_us &&
        (m->sim->truth.set_failed_us < move->opened_us ||
         judged_is_open_step(m->execution, STEP_CAPACITY))) {
        sim_broken(m->sim, COSTS, "svc%u: %s has kept the lease from %s for %.0f s%s", m->s + 1,
                   kind_of(m), world_regions[service->active], seconds(move->cost_us),
                   judged_is_open_step(m->execution, STEP_CAPACITY) ? ", and waits for copies"
                   : judged_is_open_step(m->execution, STEP_SETTLE) ? ", and waits for a debt"
                                                                    : "");
    }
}

void judge_users_look_at_move(struct sim *sim, const struct state *state, uint32_t s,
                              uint64_t look_us) {
    struct moment m = moment_of(sim, state, s);
    uint32_t *regions = sim->users.services[s].regions;
    uint32_t *edited = sim->users.services[s].edited;
    note_votes(&m);
    if (m.move->is_judged && m.move->is_open) {
        judge_cost(&m, look_us);
    }
    judge_waits(&m, look_us);
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        uint32_t region = truth_users_region(sim, s, z);
        /* Each attempt has been judged when it was committed. */
        if (m.move->is_judged && region != regions[z] && region != NONE_INDEX &&
            !sim->has_old_records[s] && is_known_down(&m, region) &&
            is_known_fine(&m, regions[z]) &&
            (m.execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0) {
            judge_users_excuse(sim, s, EXCUSE_LATE_RECORDS);
        }
        if (region != regions[z] && region != edited[z]) {
            edited[z] = NOT_EDITED;
        }
        regions[z] = region;
    }
}

/* --- rule 4. judge_pace.c has `cooldown` and `max_moves`, and judge.c the overrides --- */

static void judge_cause(const struct moment *m, uint32_t region, const char *action) {
    const struct region_truth *truth = &m->sim->truth.regions[m->s][region];
    if (!has_lasting_failure(m, region) && !is_excused(m, m->notice_us + m->confirm_us)) {
        sim_broken(m->sim, LASTING, "svc%u: %s, and the last trouble of %s was from %.1f to %.1f s",
                   m->s + 1, action, world_regions[region], seconds(truth->trouble_since_us),
                   seconds(truth->trouble_us));
    }
}

static void judge_failover(const struct moment *m, const struct users_move *before) {
    const struct execution *execution = m->execution;
    uint64_t failed_ms = m->sim->users.services[m->s].failed_start_ms[execution->to];
    m->move->is_of_living = !looks_dead(m, execution->from);
    m->sim->users.counts.sights[SIGHT_DECISION]++;
    m->sim->users.counts.sights[SIGHT_BY_ERRORS] += m->move->is_of_living;
    judge_cause(m, execution->from, "a failover is decided");
    /* Nobody probes a cold standby at rest, but the origin of an open move is probed. */
    bool is_probed =
        !m->is_cold || (before->is_open && before->is_judged && before->from == execution->to);
    if (is_probed && is_known_down(m, execution->to) && !is_excused(m, m->notice_us)) {
        sim_broken(m->sim, LASTING,
                   "svc%u: a failover to %s is decided, which has been down for %.0f s", m->s + 1,
                   world_regions[execution->to],
                   seconds(truth_down_us(m->sim, m->s, execution->to)));
    }
    if (m->move->is_of_living && failed_ms != 0 &&
        m->state->time_ms < failed_ms + m->state->spec.services[m->s].policy.cooldown_ms) {
        sim_broken(m->sim, LASTING,
                   "svc%u: errors send it to %s again, which failed to start %.0f s ago", m->s + 1,
                   world_regions[execution->to], (double)(m->state->time_ms - failed_ms) / 1e3);
    }
}

/* A cold standby isn't dead while the move waits for its copies. If the checks have never seen it
 * alive, it is dead afterwards, even if it has become well too late for them to notice. */
static void judge_dead_destination(const struct moment *m, const struct users_move *move,
                                   const char *action) {
    if (m->is_cold && move->awaits_copies) {
        sim_broken(m->sim, LASTING, "svc%u: %s, although %s may still start", m->s + 1, action,
                   world_regions[move->to]);
    }
    uint64_t seen_us = m->notice_us + LOOK_SLACK_US;
    bool is_too_late = truth_fine_us(m->sim, m->s, move->to) < seen_us ||
                       m->sim->now_us - move->opened_us < seen_us;
    if (m->sim->judged->services[m->s].voted_down_us[move->to] != NEVER_ANSWERED || !is_too_late) {
        judge_cause(m, move->to, action);
    }
    judge_is_dead(m->sim, m->state, m->s, move->to, action);
}

static void note_failed_start(const struct moment *m, const struct users_move *move) {
    if (m->is_cold &&
        truth_down_us(m->sim, m->s, move->to) + LOOK_SLACK_US >= m->sim->now_us - move->opened_us) {
        m->sim->users.services[m->s].failed_start_ms[move->to] = m->state->time_ms;
    }
}

static void judge_turn(const struct moment *m, const struct users_move *before) {
    uint32_t active = m->state->services[m->s].active;
    uint32_t to = m->execution->to;
    m->sim->users.counts.sights[to == active ? SIGHT_UNDONE : SIGHT_REDIRECTED]++;
    m->sim->users.services[m->s].turned_us = m->sim->now_us;
    note_failed_start(m, before);
    /* An automatic move of a half-moved service that has sent no promotion is undone as soon as its
     * destination is worse than its origin. */
    if (to != active || before->has_sent) {
        judge_dead_destination(m, before, "a move to it is turned");
    }
    if (to != active) {
        judge_cause(m, active, "a move from it is redirected");
        judge_is_dead(m->sim, m->state, m->s, active, "a move is redirected");
    }
    if ((to == active || !m->is_cold) && is_known_down(m, to) && !is_excused(m, m->notice_us)) {
        sim_broken(m->sim, LASTING, "svc%u: a move is turned to %s, which has been down for %.0f s",
                   m->s + 1, world_regions[to], seconds(truth_down_us(m->sim, m->s, to)));
    }
}

static void judge_opening(const struct moment *m) {
    const struct service *service = &m->state->services[m->s];
    const struct execution *execution = m->execution;
    const struct users_move before = *m->move;
    uint64_t *sights = m->sim->users.counts.sights;
    *m->move = (struct users_move){
        .index = execution->decide_index,
        .opened_us = m->sim->now_us,
        .is_judged = m->state->feature_level >= USERS_LEVEL,
        .is_of_living = execution->kind == EXECUTION_SWITCHOVER && !service->promoted_away,
        .from = execution->from,
        .to = execution->to,
        .has_promoted = judged_may_have_promoted(service) || execution->to == service->active};
    sights[SIGHT_GAVE_WAY] += before.is_open && before.has_switched;
    if (!m->move->is_judged || !execution->automatic) {
        return;
    }
    truth_look(m->sim, m->state);
    if (execution->kind == EXECUTION_REPAIR) {
        sights[SIGHT_REPAIR]++;
        judge_is_dead(m->sim, m->state, m->s, world_region_named(service->repairs.region),
                      "records are repaired");
        judge_cause(m, spec_find_region(&m->state->spec, service->repairs.region),
                    "records are repaired");
    } else if (judged_is_turn(execution)) {
        judge_turn(m, &before);
    } else {
        judge_failover(m, &before);
        m->move->is_of_living &= !service->promoted_away;
    }
}

/* What Noctua can't mend by itself: a person's cancel or release, or a target that has changed. */
static bool is_given_up(const struct execution *execution) {
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    bool is_own_doing =
        execution->withdrawn || (capacity != NULL && capacity->phase == STEP_REFUSED);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool has_failed = step->phase == STEP_UNKNOWN || step->phase == STEP_REFUSED;
        bool is_of_target = step_kinds[step->kind].stage != STAGE_CAPACITY &&
                            (step->kind != STEP_BEFORE_SWITCH || !execution->automatic);
        if (step->phase == STEP_RELEASED || (has_failed && is_of_target && !is_own_doing)) {
            return true;
        }
    }
    return execution->cancelled && !execution->withdrawn;
}

/* Noctua ends a switchover for a dead destination, and its own move also for one that is worse than
 * the origin. It ends no ordered failover, and nothing that may have promoted. */
static void judge_end_of_move(const struct moment *m) {
    const struct execution *execution = m->execution;
    bool was_ordered = execution->kind == EXECUTION_FAILOVER && !execution->automatic;
    if (!execution->withdrawn) {
        return;
    }
    m->sim->users.counts.sights[SIGHT_ENDED]++;
    m->sim->users.services[m->s].turned_us = m->sim->now_us;
    truth_look(m->sim, m->state);
    bool is_unchecked = (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0;
    bool forces = execution_find_step(execution, STEP_FORCE) != NULL;
    if (was_ordered || is_unchecked || forces ||
        judged_may_have_promoted(&m->state->services[m->s])) {
        sim_broken(m->sim, "only some moves are ended (10)", "svc%u: %s was ended", m->s + 1,
                   kind_of(m));
    }
    note_failed_start(m, m->move);
    if (!execution->automatic) {
        judge_dead_destination(m, m->move, "a switchover to it is ended");
    }
    if (execution->automatic && is_known_down(m, execution->from) && !is_excused(m, m->notice_us)) {
        sim_broken(m->sim, LASTING,
                   "svc%u: a failover is ended, although %s has been down for %.0f s", m->s + 1,
                   world_regions[execution->from],
                   seconds(truth_down_us(m->sim, m->s, execution->from)));
    }
}

/* A replica set that the service doesn't steer is no reason to suspect a region. */
static void judge_suspicion(const struct moment *m) {
    const struct service *service = &m->state->services[m->s];
    uint64_t so_long_us = 2 * m->notice_us;
    if (m->s == 0 && m->sim->set_steer == MONGO_STEER_NONE && service->suspect.open &&
        service->suspect.index == m->state->applied_index && !service->suspect.of_errors &&
        m->sim->truth.regions[0][service->active].trouble_us + so_long_us < m->sim->now_us &&
        truth_observed_us(m->sim, NONE_INDEX) > so_long_us) {
        sim_broken(m->sim, LASTING, "svc1: %s is suspected, and none of its own checks has failed",
                   world_regions[service->active]);
    }
}

void judge_users_applied(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    struct users_service *kept = &sim->users.services[s];
    struct moment m = moment_of(sim, state, s);
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (state->nodes[n].expired) {
            sim->users.expired_us[world_find_node(sim, state->nodes[n].id)->place] = sim->now_us;
        }
    }
    note_votes(&m);
    judge_suspicion(&m);
    if (m.execution->decide_index != m.move->index) {
        judge_opening(&m);
    }
    bool moves = execution_kind_moves(m.execution->kind);
    bool is_open = moves && execution_is_open(m.execution);
    if (m.move->is_judged && moves) {
        judge_steps(&m);
        if (m.move->is_open && !is_open) {
            judge_end_of_move(&m);
        }
    }
    kept->in_doubt = service->writable;
    m.move->is_open = is_open;
    m.move->awaits_copies = judged_is_open_step(m.execution, STEP_CAPACITY);
    m.move->has_promoted = judged_may_have_promoted(service) || m.execution->to == service->active;
    m.move->has_sent = judged_has_sent_promotion(m.execution);
    m.move->has_switched = moves && judged_has_switched(m.execution);
    bool is_halfway =
        service->half_moved || service->promoted_away || m.execution->phase == EXECUTION_CANCELLING;
    kept->is_left_to_people =
        is_halfway && (kept->is_left_to_people || !m.move->is_judged || is_given_up(m.execution));
}
