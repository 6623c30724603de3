/* The judge for users, on what a move waits for: no step waits without a reason, `before_switch`
 * gets its time and runs alone, and people hear of a move that Noctua has given up. */
#include "base/text.h"
#include "core/before_switch.h"
#include "core/debts.h"
#include "core/move.h"
#include "core/policy.h"
#include "judge_users_private.h"

#define TIMED "before_switch has its time, and no more (40)"
#define ALONE "before_switch runs once at a time (42)"
#define WAITS "no step waits without a reason (39)"

#define STEP_US (5 * SIM_SECOND)   /* from the last reason to wait until the step's entry */
#define READ_US (30 * SIM_SECOND)  /* more, if the step reads a zone first */
#define FENCES_US (5 * SIM_SECOND) /* more, for the switch of an adoption after a recovery */
#define START_US (15 * SIM_SECOND) /* from a leader's choice to the start of the program */
#define PAGE_US (10 * SIM_SECOND)

/* --- steps --- */

/* Whether the true health has allowed a step of that kind for so long that Noctua must know it. */
static bool is_free(const struct moment *m, enum step_kind kind) {
    const struct execution *execution = m->execution;
    const struct sim *sim = m->sim;
    uint64_t settled_us = m->notice_us + m->confirm_us + LOOK_SLACK_US;
    uint64_t open_us = sim->now_us - m->move->opened_us; /* a cold region is probed since then */
    uint64_t fine_us = truth_fine_us(sim, m->s, execution->to);
    bool is_origin_dead = execution->from != execution->to &&
                          truth_down_us(sim, m->s, execution->from) >= settled_us &&
                          open_us >= settled_us;
    if (execution->of_errors && judged_is_open_step(execution, STEP_CAPACITY) && !is_origin_dead) {
        return false;
    }
    if (kind != STEP_SWITCH && is_origin_dead &&
        truth_down_us(sim, m->s, execution->to) >= m->notice_us) {
        return true;
    }
    if (!execution->automatic) {
        return judge_users_alive_us(sim, m->s, execution->to) >= m->notice_us &&
               open_us >= m->notice_us;
    }
    bool may_seem_sick = sim->truth.regions[m->s][execution->to].trouble_us != 0 &&
                         fine_us < ERRORS_US + sim->truth.memory_us[m->s];
    bool is_standby = execution->to != m->state->services[m->s].active;
    return fine_us >= (m->is_cold && is_standby ? m->notice_us : settled_us) &&
           open_us >= m->notice_us && (!may_seem_sick || is_origin_dead || m->move->has_promoted);
}

/* Whether the step needs nothing but the leader. Before a switch, the leader looks at the replica
 * set once more. */
static bool has_no_target(const struct execution *execution, const struct step *step) {
    return step_kinds[step->kind].target == TARGET_NONE &&
           !(step->kind == STEP_SWITCH && execution_find_step(execution, STEP_WRITE) != NULL);
}

/* No region's health holds a person's operation that isn't a move. */
static bool is_due(const struct moment *m, const struct step *step) {
    bool is_own = judged_is_of_cut_over(step->kind) && has_no_target(m->execution, step);
    if (execution_kind_moves(m->execution->kind)) {
        return is_own && is_free(m, step->kind);
    }
    bool is_at_zone =
        (step->kind == STEP_DNS || step->kind == STEP_ADOPT || step->kind == STEP_UNMARK) &&
        step->zone < m->sim->zone_count;
    return !m->execution->automatic &&
           (is_own || (is_at_zone && m->sim->truth.provider_failed_us < m->sim->now_us));
}

/* NULL: no step waits without a reason. */
static const struct step *find_idle_step(const struct moment *m) {
    const struct execution *execution = m->execution;
    if (is_paused(m) || execution->phase == EXECUTION_CANCELLING ||
        truth_observed_us(m->sim, NONE_INDEX) < m->notice_us + m->confirm_us) {
        return NULL;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->phase == STEP_WAITING && step_can_start(execution, i) && is_due(m, step)) {
            return step;
        }
    }
    return NULL;
}

static uint64_t step_within_us(const struct moment *m) {
    return STEP_US + 20 * m->sim->disk_most_us;
}

static uint64_t extra_us(const struct execution *execution, const struct step *step) {
    if (execution->after_recovery && step->kind == STEP_SWITCH) {
        return FENCES_US;
    }
    return has_no_target(execution, step) ? 0 : READ_US;
}

static void judge_idle_step(const struct moment *m, uint64_t look_us) {
    const struct step *step = find_idle_step(m);
    uint32_t place = step == NULL ? NONE_INDEX : (uint32_t)(step - m->execution->steps);
    m->move->idle_us = look_us + (place == m->move->idle_step ? m->move->idle_us : 0);
    m->move->idle_step = place;
    if (step != NULL && m->move->idle_us > step_within_us(m) + extra_us(m->execution, step)) {
        sim_broken(m->sim, WAITS, "svc%u: %s of epoch %llu has waited for %.0f s", m->s + 1,
                   step->name, (unsigned long long)m->execution->epoch, seconds(m->move->idle_us));
    }
}

/* --- undos and redirections --- */

/* Noctua's own standings call for one, and no gate that it must obey is closed. The gates of a
 * replica set are left to judge_users.c. */
static bool is_turn_due(const struct moment *m) {
    const struct spec_service *spec = &m->state->spec.services[m->s];
    const struct service *service = &m->state->services[m->s];
    uint32_t to = move_turn_destination(m->state, m->s);
    if (to == NONE_INDEX || spec->mode != MODE_AUTO || spec->mongo.used ||
        m->state->override_count > 0 || debts_count(service) >= DEBT_MAX) {
        return false;
    }
    /* A region that fails in part may fail `fall` probes in a row, and cost an observer's vote. If
     * no majority sees the region alive then, the gate `target_healthy` is closed. */
    if (truth_fine_us(m->sim, m->s, to) < m->notice_us &&
        !judged_is_voted_alive(m->state, m->s, to)) {
        return false;
    }
    bool redirects_again = m->execution->turn == TURN_REDIRECT && to != service->active;
    return !(redirects_again && judged_has_used_moves(m->sim->judged, m->state, m->s)) &&
           judge_users_alive_us(m->sim, m->s, to) >= m->notice_us &&
           truth_observed_us(m->sim, NONE_INDEX) >= m->notice_us;
}

static void judge_idle_turn(const struct moment *m, uint64_t look_us) {
    m->move->turn_idle_us = is_turn_due(m) ? m->move->turn_idle_us + look_us : 0;
    if (m->move->turn_idle_us > step_within_us(m)) {
        sim_broken(m->sim, WAITS, "svc%u: epoch %llu has waited to be turned for %.0f s", m->s + 1,
                   (unsigned long long)m->execution->epoch, seconds(m->move->turn_idle_us));
    }
}

/* A move to the active region gives way when that region is down, unless a person has ordered the
 * failover or skipped `target_healthy`. */
static bool is_suspicion_due(const struct moment *m) {
    const struct service *service = &m->state->services[m->s];
    const struct execution *execution = m->execution;
    bool gives_way = execution->to == service->active && execution->phase == EXECUTION_RUNNING &&
                     (execution->automatic || execution->kind == EXECUTION_SWITCHOVER) &&
                     (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0 &&
                     !judged_is_open_step(execution, STEP_FORCE) && debts_count(service) < DEBT_MAX;
    return gives_way && !service->suspect.open && m->state->override_count == 0 &&
           judged_has_three_regions(m->state) &&
           truth_down_us(m->sim, m->s, service->active) >= m->notice_us &&
           truth_observed_us(m->sim, service->active) >= m->notice_us &&
           m->sim->now_us - m->move->opened_us >= m->notice_us;
}

static void judge_giving_way(const struct moment *m, uint64_t look_us) {
    m->move->unsuspected_us = is_suspicion_due(m) ? m->move->unsuspected_us + look_us : 0;
    if (m->move->unsuspected_us > step_within_us(m)) {
        sim_broken(m->sim, WAITS, "svc%u: epoch %llu holds up the suspicion of %s", m->s + 1,
                   (unsigned long long)m->execution->epoch, world_regions[m->execution->to]);
    }
}

static void judge_turn_is_paged(const struct moment *m) {
    uint64_t *turned_us = &m->sim->users.services[m->s].turned_us;
    uint64_t alarms = pages_about(m->sim->pages, world_services[m->s], *turned_us);
    if ((alarms & ALARM_BIT(ALARM_MOVE_TURNED)) != 0 ||
        truth_observed_us(m->sim, NONE_INDEX) == 0) {
        *turned_us = 0;
    }
    if (*turned_us != 0 && m->sim->now_us - *turned_us > PAGE_US) {
        sim_broken(m->sim, "a move that Noctua gives up is paged (30)", "svc%u", m->s + 1);
    }
}

/* --- the runbook --- */

/* The time-out stands still while a pause holds the run between two steps. */
static void judge_time_of_run(const struct moment *m, uint64_t look_us) {
    const struct run *run = judged_find_run_of_move(m->state, m->s);
    bool is_held = run != NULL && is_paused(m) && run->steps[run->step].phase == RUN_STEP_WAITING;
    m->move->held_us += is_held ? look_us : 0;
    if (run == NULL || run_waits_for_person(run) || truth_observed_us(m->sim, NONE_INDEX) == 0) {
        m->move->run_us = 0;
        return;
    }
    m->move->run_us += is_held ? 0 : look_us;
    if (m->move->run_us > run->timeout_ms * 1005 + m->notice_us) {
        sim_broken(m->sim, TIMED, "svc%u: run %llu has worked for %.0f s", m->s + 1,
                   (unsigned long long)run->number, seconds(m->move->run_us));
    }
}

static bool may_await_program(const struct moment *m) {
    const struct started_program *program = before_switch_stopped_program(m->state, m->s);
    uint32_t node = program == NULL ? NONE_INDEX : state_find_node(m->state, program->node_id);
    return node != NONE_INDEX && !m->state->nodes[node].expired;
}

/* No region's health holds a run that has begun. A new leader waits for the nodes' reports before
 * it chooses a node for a program. */
static void judge_idle_run(const struct moment *m, uint64_t look_us) {
    const struct run *run = judged_find_run_of_move(m->state, m->s);
    bool is_idle = run != NULL && run->phase == RUN_OPEN &&
                   run->steps[run->step].phase == RUN_STEP_WAITING && !is_paused(m) &&
                   !may_await_program(m) &&
                   truth_observed_us(m->sim, NONE_INDEX) > REPORT_EXPIRE_MS * SIM_MS;
    m->move->run_idle_us = is_idle ? m->move->run_idle_us + look_us : 0;
    if (is_idle && m->move->run_idle_us > step_within_us(m)) {
        sim_broken(m->sim, WAITS, "svc%u: step %u of run %llu has waited for %.0f s", m->s + 1,
                   run->step + 1, (unsigned long long)run->number, seconds(m->move->run_idle_us));
    }
}

void judge_waits(const struct moment *m, uint64_t look_us) {
    if (m->move->is_judged && execution_is_open(m->execution)) {
        judge_idle_step(m, look_us);
    }
    if (m->move->is_judged && m->move->is_open) {
        judge_idle_turn(m, look_us);
        judge_giving_way(m, look_us);
        judge_idle_run(m, look_us);
        judge_time_of_run(m, look_us);
    }
    if (m->sim->users.services[m->s].turned_us != 0) {
        judge_turn_is_paged(m);
    }
}

void judge_users_run_lapsed(struct sim *sim, const struct state *state, const struct run *run) {
    struct moment m = moment_of(sim, state, state_find_service(state, run->service));
    uint64_t worked_us = sim->now_us - m.move->run_begun_us - m.move->held_us;
    bool are_clocks_right = sim->counts[SIM_CLOCK_JUMP] == 0 ||
                            truth_observed_us(sim, NONE_INDEX) > sim->now_us - m.move->run_begun_us;
    if (m.move->is_judged && are_clocks_right &&
        worked_us + 2 * LOOK_SLACK_US + 20 * sim->disk_most_us < run->timeout_ms * 995 &&
        m.move->held_us > 0) {
        sim_broken(sim, TIMED, "%s: run %llu is timed out after %.0f s of work and %.0f s of pause",
                   run->service, (unsigned long long)run->number, seconds(worked_us),
                   seconds(m.move->held_us));
    }
}

void judge_runbook_origin(const struct moment *m) {
    const struct run *run = judged_find_run_of_move(m->state, m->s);
    uint32_t others = m->sim->users.services[m->s].in_doubt & ~(UINT32_C(1) << m->execution->to);
    uint32_t from = run == NULL ? NONE_INDEX : world_region_named(run->from);
    if (run != NULL && others != 0 && (from == NONE_INDEX || (others >> from & 1) == 0)) {
        sim_broken(m->sim, "before_switch is told the other region (41)",
                   "%s: run %llu is from %s, and another region may be writable", run->service,
                   (unsigned long long)run->number, run->from);
    }
}

void judge_users_run_went_on(struct sim *sim, const struct state *state, const struct run *run) {
    const struct execution *execution =
        &state->services[state_find_service(state, run->service)].execution;
    if (execution->turn == TURN_UNDO && !run_is_open(run) && run->phase != RUN_DONE) {
        sim_broken(sim, "an undo whose runbook fails asks a person (40)",
                   "%s: run %llu has ended, and nobody was asked", run->service,
                   (unsigned long long)run->number);
    }
}

void judge_users_run_step(struct sim *sim, const struct state *state, const struct run *run) {
    const struct sim_store *store = &sim->stores[state_find_service(state, run->service)];
    if (run->epoch != 0 && store->exists && text_equal(run->from, run->to) &&
        (store->writable & ~(UINT32_C(1) << world_region_named(run->to))) != 0) {
        sim_broken(sim, "before_switch is told the other region (41)",
                   "%s: run %llu is from %s to %s, and the store is writable elsewhere",
                   run->service, (unsigned long long)run->number, run->from, run->to);
    }
    struct moment m = moment_of(sim, state, state_find_service(state, run->service));
    if (run->epoch != 0 && m.move->is_judged && is_paused(&m)) {
        sim_broken(sim, HELD, "%s: step %u of run %llu starts under a pause", run->service,
                   run->step + 1, (unsigned long long)run->number);
    }
}

void judge_users_overlap(struct sim_node *node, uint32_t service, const char *id,
                         uint64_t since_us) {
    struct sim *sim = node->sim;
    const struct state *state = world_newest_state(sim);
    if (!sim->stores[service].exists || !sim->users.services[service].move.is_judged) {
        return;
    }
    uint64_t expired_us = sim->users.expired_us[node->place];
    if ((expired_us < since_us || expired_us + START_US < sim->now_us) &&
        state_find_node(state, node->id) != NONE_INDEX) {
        sim_broken(sim, ALONE, "svc%u: a program starts while %s runs on %s", service + 1, id,
                   node->name);
    }
    judge_users_excuse(sim, service, EXCUSE_SILENT_PROGRAM);
}
