/* The judge for users, on moves: Noctua acts only on a lasting failure (rule 4), records take no
 * users from a well region to a dead one, a preparation keeps the lease, nothing that may go ahead
 * waits, and `before_switch` gets its time and runs alone (rule 1). Whether a move serves users
 * well is for the score (score.h). */
#include <string.h>

#include "base/text.h"
#include "core/before_switch.h"
#include "core/move.h"
#include "core/policy.h"
#include "private.h"

#define SENT "users are sent by the true health (38)"
#define LASTING "Noctua acts on a lasting failure (10)"
#define KEEPS "a preparation keeps the lease (39)"
#define HELD "a pause holds every step (43)"
#define TIMED "before_switch has its time, and no more (40)"
#define ALONE "before_switch runs once at a time (42)"
#define WAITS "no step waits without a reason (22)"

#define LOOK_SLACK_US SIM_SECOND   /* the truth is looked at twice a second */
#define STEP_US (5 * SIM_SECOND)   /* from the last reason to wait until the step's entry */
#define READ_US (30 * SIM_SECOND)  /* more, if the step reads a zone first */
#define FENCES_US (5 * SIM_SECOND) /* more, for the switch of an adoption after a recovery */
#define START_US (15 * SIM_SECOND) /* from a leader's choice to the start of the program */
#define PAGE_US (10 * SIM_SECOND)

/* One service, right after a command or at a look. */
struct moment {
    struct sim *sim;
    const struct state *state;
    uint32_t s;
    const struct execution *execution;
    struct users_move *move;
    uint64_t notice_us;
    uint64_t confirm_us; /* a little less, since clocks drift */
};

bool judged_is_open_step(const struct execution *execution, enum step_kind kind) {
    const struct step *step = execution_find_step(execution, kind);
    return execution_is_open(execution) && step != NULL && !step_is_ended(step->phase);
}

bool judged_has_switched(const struct execution *execution) {
    const struct step *step = execution_find_step(execution, STEP_SWITCH);
    return step != NULL && step->phase == STEP_DONE;
}

static struct moment moment_of(struct sim *sim, const struct state *state, uint32_t s) {
    return (struct moment){.sim = sim,
                           .state = state,
                           .s = s,
                           .execution = &state->services[s].execution,
                           .move = &sim->users.services[s].move,
                           .notice_us = truth_notice_us(sim, state, s),
                           .confirm_us = state->spec.services[s].policy.confirm_ms * 995};
}

static bool is_paused(const struct moment *m) {
    return (m->execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0 &&
           state_override(m->state, OVERRIDE_PAUSE, world_services[m->s], NULL) != NULL;
}

static double seconds(uint64_t time_us) {
    return (double)time_us / 1e6;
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

/* --- records --- */

static bool is_known_down(const struct moment *m, uint32_t region) {
    return truth_down_us(m->sim, m->s, region) >= m->notice_us;
}

static bool is_known_fine(const struct moment *m, uint32_t region) {
    return region != NONE_INDEX && truth_fine_us(m->sim, m->s, region) >= m->notice_us;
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
    uint32_t to = m->execution->to;
    if (!is_known_down(m, to) || !is_known_fine(m, users)) {
        return;
    }
    bool is_edited =
        users == m->sim->users.services[m->s].edited[zone] && users != m->execution->from;
    if (is_edited && step_is_latch(step)) {
        judge_users_excuse(m->sim, m->s, EXCUSE_FOREIGN_RECORDS);
    } else if ((!is_edited || has_read_address(m, step, users)) && !is_excused(m, m->notice_us)) {
        sim_broken(m->sim, SENT, "svc%u: %s, from %s (well for %.0f s) to %s (down for %.0f s)",
                   m->s + 1, step->name, world_regions[users],
                   seconds(truth_fine_us(m->sim, m->s, users)), world_regions[to],
                   seconds(truth_down_us(m->sim, m->s, to)));
    }
}

static void note_records(const struct moment *m) {
    struct users_service *kept = &m->sim->users.services[m->s];
    for (uint32_t z = 0; z < m->sim->zone_count; z++) {
        uint32_t region = truth_users_region(m->sim, m->s, z);
        if (region != kept->regions[z] && region != kept->edited[z]) {
            kept->edited[z] = NOT_EDITED;
        }
        kept->regions[z] = region;
    }
}

/* --- the runbook --- */

/* The time-out stands still while a pause holds the run between two steps. */
static void judge_time_of_run(const struct moment *m, uint64_t look_us) {
    const struct run *run = judged_find_run_of_move(m->state, m->s);
    bool is_held = run != NULL && is_paused(m) && run->steps[run->step].phase == RUN_STEP_WAITING;
    m->move->held_us += is_held ? look_us : 0;
    if (run != NULL && run->phase == RUN_ASKS && m->execution->kind == EXECUTION_FAILOVER) {
        sim_broken(m->sim, TIMED, "svc%u: run %llu of a failover waits for a person", m->s + 1,
                   (unsigned long long)run->number);
    }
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

static uint64_t step_within_us(const struct moment *m) {
    return STEP_US + 20 * m->sim->disk_most_us;
}

/* No region's health holds a run that has begun, but users' writes to an old primary that has
 * returned do. A new leader waits for the nodes' reports before
 * it chooses a node for a program. */
static void judge_idle_run(const struct moment *m, uint64_t look_us) {
    const struct run *run = judged_find_run_of_move(m->state, m->s);
    bool is_idle = run != NULL && run->phase == RUN_OPEN &&
                   run->steps[run->step].phase == RUN_STEP_WAITING && !is_paused(m) &&
                   !may_await_program(m) && !before_switch_spares_writes(m->state, run) &&
                   truth_observed_us(m->sim, NONE_INDEX) > REPORT_EXPIRE_MS * SIM_MS;
    m->move->run_idle_us = is_idle ? m->move->run_idle_us + look_us : 0;
    /* A person's retry of a step `scale` waits until the earlier request has ended. */
    bool follows_request = is_idle && run->steps[run->step].retries > 0 &&
                           run->steps[run->step].what.kind == RUN_SCALE;
    if (is_idle && m->move->run_idle_us > step_within_us(m) + follows_request * READ_US) {
        sim_broken(m->sim, WAITS, "svc%u: step %u of run %llu has waited for %.0f s", m->s + 1,
                   run->step + 1, (unsigned long long)run->number, seconds(m->move->run_idle_us));
    }
}

void judge_users_run_lapsed(struct sim *sim, const struct state *state, const struct run *run) {
    struct moment m = moment_of(sim, state, state_find_service(state, run->service));
    uint64_t worked_us = sim->now_us - m.move->run_begun_us - m.move->held_us;
    bool are_clocks_right = sim->counts[SIM_CLOCK_JUMP] == 0 ||
                            truth_observed_us(sim, NONE_INDEX) > sim->now_us - m.move->run_begun_us;
    if (m.move->index != 0 && are_clocks_right &&
        worked_us + 2 * LOOK_SLACK_US + 20 * sim->disk_most_us < run->timeout_ms * 995 &&
        m.move->held_us > 0) {
        sim_broken(sim, TIMED, "%s: run %llu is timed out after %.0f s of work and %.0f s of pause",
                   run->service, (unsigned long long)run->number, seconds(worked_us),
                   seconds(m.move->held_us));
    }
}

static void judge_runbook_origin(const struct moment *m) {
    const struct run *run = judged_find_run_of_move(m->state, m->s);
    uint32_t others = m->sim->users.services[m->s].in_doubt & ~(UINT32_C(1) << m->execution->to);
    uint32_t from = run == NULL ? NONE_INDEX : world_region_named(run->from);
    if (run != NULL && others != 0 && (from == NONE_INDEX || (others >> from & 1) == 0)) {
        sim_broken(m->sim, "before_switch is told the other region (41)",
                   "%s: run %llu is from %s, and another region may be writable", run->service,
                   (unsigned long long)run->number, run->from);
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
    if (run->epoch != 0 && m.move->index != 0 && is_paused(&m)) {
        sim_broken(sim, HELD, "%s: step %u of run %llu starts under a pause", run->service,
                   run->step + 1, (unsigned long long)run->number);
    }
}

void judge_users_overlap(struct sim_node *node, uint32_t service, const char *id,
                         uint64_t since_us) {
    struct sim *sim = node->sim;
    const struct state *state = world_newest_state(sim);
    bool is_judged = sim->users.services[service].move.index != 0 || sim->options.of_night;
    if (!sim->stores[service].exists || !is_judged) {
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

/* --- steps --- */

static void judge_step_begun(const struct moment *m, const struct step *step) {
    if (is_paused(m)) {
        sim_broken(m->sim, HELD, "svc%u: %s starts under a pause", m->s + 1, step->name);
    }
    m->sim->users.counts.sights[SIGHT_SWITCH] += step->kind == STEP_SWITCH;
    if (step->kind == STEP_BEFORE_SWITCH) {
        judge_runbook_origin(m);
        m->move->run_begun_us = proposed_us(m, step);
    }
}

static void judge_steps(const struct moment *m) {
    for (uint32_t i = 0; i < m->execution->step_count; i++) {
        const struct step *step = &m->execution->steps[i];
        if (judged_is_begun(step) && (m->move->begun >> i & 1) == 0) {
            m->move->begun |= UINT64_C(1) << i;
            truth_look(m->sim, m->state);
            judge_step_begun(m, step);
        }
        /* Attempts after Route 53 has accepted the change only touch the fence. */
        if (step->kind == STEP_DNS && step->attempts > m->move->attempts[i] &&
            step->phase == STEP_ATTEMPTED) {
            truth_look(m->sim, m->state);
            judge_records_attempt(m->sim, m->state, m->s);
            judge_redirect(m, step);
        }
        m->move->attempts[i] = step->attempts;
    }
}

/* Whether the step needs nothing but the leader. Before a switch, the leader looks at the replica
 * set once more. */
static bool has_no_target(const struct execution *execution, const struct step *step) {
    return step_kinds[step->kind].target == TARGET_NONE &&
           !(step->kind == STEP_SWITCH && execution_find_step(execution, STEP_WRITE) != NULL);
}

/* Only the ruling holds a move, and no region's health holds a person's other operations. */
static bool is_due(const struct moment *m, const struct step *step) {
    bool is_own = judged_is_of_cut_over(step->kind) && has_no_target(m->execution, step);
    if (execution_kind_moves(m->execution->kind)) {
        return is_own && move_may_take_step(m->state, m->s, step->kind);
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

/* Until the step `lease` starts, those who poll must be told that the active region holds the
 * lease, unless an earlier move may have promoted something elsewhere. */
static void judge_kept_lease(const struct moment *m, uint64_t look_us) {
    const struct service *service = &m->state->services[m->s];
    const struct step *lease = execution_find_step(m->execution, STEP_LEASE);
    bool is_withheld = lease != NULL && lease->phase == STEP_WAITING &&
                       m->state->spec.services[m->s].policy.lease_ms > 0 &&
                       !service->promoted_away &&
                       truth_down_us(m->sim, m->s, service->active) == 0 &&
                       truth_observed_us(m->sim, NONE_INDEX) >= m->notice_us &&
                       !judge_holds_lease(m->sim, m->s, service->active);
    m->move->withheld_us = is_withheld ? m->move->withheld_us + look_us : 0;
    if (m->move->withheld_us > step_within_us(m)) {
        sim_broken(m->sim, KEEPS, "svc%u: %s has had none for %.0f s", m->s + 1,
                   world_regions[service->active], seconds(m->move->withheld_us));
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

/* --- rule 4. pace.c has the bounds, and decisions.c the overrides --- */

/* Probes can't tell a failure that has just ended from one that goes on. */
static bool has_lasting_failure(const struct moment *m, uint32_t region) {
    const struct region_truth *truth = &m->sim->truth.regions[m->s][region];
    uint64_t since_us = m->execution->of_errors ? truth->trouble_since_us : truth->failing_since_us;
    return truth->trouble_us != 0 && m->sim->now_us - since_us + LOOK_SLACK_US >= m->confirm_us &&
           m->sim->now_us - truth->trouble_us <= m->notice_us + BEGIN_WITHIN_MS * SIM_MS;
}

static void judge_cause(const struct moment *m, uint32_t region, const char *action) {
    const struct region_truth *truth = &m->sim->truth.regions[m->s][region];
    if (!has_lasting_failure(m, region) && !is_excused(m, m->notice_us + m->confirm_us)) {
        sim_broken(m->sim, LASTING, "svc%u: %s, and the last trouble of %s was from %.1f to %.1f s",
                   m->s + 1, action, world_regions[region], seconds(truth->trouble_since_us),
                   seconds(truth->trouble_us));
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
        }
    }
}

static void note_given_up(const struct moment *m, enum users_sight sight) {
    m->sim->users.counts.sights[sight]++;
    m->sim->users.services[m->s].turned_us = m->sim->now_us;
}

static void judge_opening(const struct moment *m) {
    const struct service *service = &m->state->services[m->s];
    const struct execution *execution = m->execution;
    uint64_t *sights = m->sim->users.counts.sights;
    sights[SIGHT_GAVE_WAY] += m->move->is_open && m->move->has_switched;
    *m->move = (struct users_move){.index = execution->decide_index, .opened_us = m->sim->now_us};
    if (!execution->automatic) {
        return;
    }
    truth_look(m->sim, m->state);
    if (execution->kind == EXECUTION_REPAIR) {
        uint32_t region = world_region_named(service->repairs.region);
        sights[SIGHT_REPAIR]++;
        judge_is_dead(m->sim, m->state, m->s, region, "records are repaired");
        judge_cause(m, region, "records are repaired");
    } else if (judged_is_turn(execution)) {
        note_given_up(m, execution->turn == TURN_UNDO ? SIGHT_UNDONE : SIGHT_REDIRECTED);
    } else {
        sights[SIGHT_DECISION]++;
        sights[SIGHT_BY_ERRORS] += execution->of_errors;
        judge_cause(m, execution->from, "a failover is decided");
    }
}

/* --- looking --- */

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

void judge_users_applied(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    struct users_service *kept = &sim->users.services[s];
    struct moment m = moment_of(sim, state, s);
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (state->nodes[n].expired) {
            sim->users.expired_us[world_find_node(sim, state->nodes[n].id)->place] = sim->now_us;
        }
    }
    if (sim->options.of_night) {
        return;
    }
    const struct run *run = judged_find_run_of_move(state, s);
    if (run != NULL && run_waits_for_person(run)) {
        m.move->run_us = 0; /* the person may answer before the next look */
    }
    note_votes(&m);
    judge_suspicion(&m);
    if (m.execution->decide_index != m.move->index) {
        judge_opening(&m);
    }
    bool moves = execution_kind_moves(m.execution->kind);
    bool is_open = moves && execution_is_open(m.execution);
    if (moves) {
        judge_steps(&m);
        if (m.move->is_open && !is_open && m.execution->withdrawn) {
            note_given_up(&m, SIGHT_ENDED);
        }
    }
    kept->in_doubt = service->writable;
    m.move->is_open = is_open;
    m.move->has_switched = moves && judged_has_switched(m.execution);
    bool is_halfway =
        service->half_moved || service->promoted_away || m.execution->phase == EXECUTION_CANCELLING;
    kept->is_left_to_people = is_halfway && (kept->is_left_to_people || is_given_up(m.execution));
}

void judge_users_look_at_move(struct sim *sim, const struct state *state, uint32_t s,
                              uint64_t look_us) {
    struct moment m = moment_of(sim, state, s);
    note_votes(&m);
    note_records(&m);
    if (m.move->index != 0 && execution_is_open(m.execution)) {
        judge_idle_step(&m, look_us);
    }
    if (m.move->is_open) {
        judge_kept_lease(&m, look_us);
        judge_idle_run(&m, look_us);
        judge_time_of_run(&m, look_us);
    }
    if (sim->users.services[s].turned_us != 0) {
        judge_turn_is_paged(&m);
    }
}
