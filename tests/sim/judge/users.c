/* Rule 2: users are not left without service, without progress and without a call for help; and
 * where Noctua may help by itself, it does. Rule 3: no store is wrong in silence. */
#include "users.h"

#include "base/number.h"
#include "base/text.h"
#include "core/debts.h"
#include "outside/target.h"
#include "private.h"
#include "set/set.h"

#define LOOK_US (500 * SIM_MS)
#define MONTH_LOOK_US (5 * SIM_SECOND)
#define PATIENCE_US (60 * SIM_SECOND)
#define PAGE_US (5 * SIM_SECOND) /* from a reason to its page */
/* `two_primaries` waits for a second round of readings: two intervals and a timeout. */
#define SECOND_READING_US (5 * SIM_SECOND)
#define REQUEST_US (30 * SIM_SECOND) /* a request that was lost, and the pause before the next */
#define SET_US (60 * SIM_SECOND)     /* elections, as in last_failure.c */
#define INSPECTION_US (15 * SIM_SECOND + REQUEST_US) /* `inspect.every`, and a read */
#define LATCH_READ_US (15 * SIM_SECOND)              /* three tries at a bucket that is silent */
#define YIELD_US (75 * SIM_SECOND)                   /* a minute from the inspector's next turn */

#define SERVED_OR_HELPED "users are served, or people are asked for help (30)"
#define BROUGHT "users are brought to a region that can serve them (22)"
#define STORE_TOLD "a wrong store is paged (41)"

static uint64_t smaller(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

/* A look at one service. */
struct look {
    struct sim *sim;
    const struct state *state;
    uint32_t s;
    const struct service *service;
    const struct spec_service *spec;
    struct users_service *kept;
    const struct run *run; /* the open run of the move's `before_switch`; NULL: there is none */
    uint32_t region, zone; /* of users who aren't served */
    enum truth_lack lack;
};

static uint64_t since(const struct look *look, uint64_t time_us) {
    return look->sim->now_us - time_us;
}

static const char *name_of(uint32_t region) {
    return region == NONE_INDEX ? "somebody's address" : world_regions[region];
}

/* Changes when a move begins or ends, or one of its steps ends. A repeated attempt doesn't count as
 * progress, and neither does a step within `before_switch`. */
static uint64_t digest_progress(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    uint64_t ended = 0;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        ended += step_is_ended(execution->steps[i].phase);
    }
    return execution->epoch << 24 | ended << 1 | execution_is_open(execution);
}

static bool has_runbook_failed(const struct look *look) {
    return look->sim->stores[look->s].has_missed_run;
}

/* --- rule 2: people are asked for help --- */

/* The open incidents that are about what the users lack, as bits. */
static uint64_t find_calls(const struct look *look) {
    uint64_t calls = CALLS_FOR_HELP;
    if (look->lack == LACKS_DATABASE) {
        calls |= ALARM_BIT(ALARM_NO_PRIMARY) | ALARM_BIT(ALARM_WRITES_FAIL);
    }
    if (look->lack == LACKS_STORE) {
        calls |= ALARM_BIT(ALARM_STORE_WRITABLE) | ALARM_BIT(ALARM_NO_PRIMARY) |
                 ALARM_BIT(ALARM_PRIMARY_ELSEWHERE);
    }
    if (look->region != look->service->active) {
        calls |= ALARM_BIT(ALARM_RECORDS_ELSEWHERE) | ALARM_BIT(ALARM_FOREIGN_CHANGE);
    }
    if (look->run != NULL) {
        calls |= ALARM_BIT(ALARM_RUN_WAITS);
    }
    if (look->lack == LACKS_STORE && has_runbook_failed(look)) {
        calls |= ALARM_BIT(ALARM_RUN_FAILED);
    }
    return pages_about(look->sim->pages, look->service->name, look->sim->now_us) & calls;
}

/* `move_stopped` may stay open after its cause has ended, and then it asks for nothing. */
static void note_help(const struct look *look) {
    struct sim *sim = look->sim;
    struct users_service *kept = look->kept;
    uint64_t calls = find_calls(look);
    bool needs_none =
        judge_users_is_declined(sim, look->state, look->s) || look->spec->mode == MODE_OBSERVE;
    bool is_stale = calls == ALARM_BIT(ALARM_MOVE_STOPPED) &&
                    !pages_is_held(sim, look->service->name, ALARM_MOVE_STOPPED);
    if (calls != 0 || needs_none) {
        sim->users.counts.sights[SIGHT_HELP] += kept->paged_us < kept->unserved_us;
        kept->paged_us = sim->now_us;
        kept->help_us = needs_none || !is_stale ? sim->now_us : kept->help_us;
    }
}

bool judge_users_is_declined(const struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct override *veto = state_override(state, OVERRIDE_VETO, service->name, NULL);
    if (execution_kind_moves(service->execution.kind) && execution_is_moving(&service->execution)) {
        return false;
    }
    return (veto != NULL && veto->index > sim->users.services[s].well_index) ||
           (service->suspect.open && service->suspect.rejected);
}

void judge_users_note_edit(struct sim *sim, uint32_t zone, const char *service,
                           const char *address) {
    for (uint32_t s = 0; s < WORLD_SERVICE_MAX; s++) {
        if (text_equal(service, world_services[s])) {
            sim->users.services[s].edited[zone] = world_region_at(address);
            sim->users.services[s].was_unreadable[zone] = false;
            sim->users.services[s].readable_us[zone] = 0;
            sim->users.services[s].was_latch_silent[zone] = false;
        }
    }
}

/* The leader reads no zone during the first minute of a row of moves, and it never reads the zones
 * of a service that is moving. */
static void note_reading(const struct look *look, uint64_t look_us) {
    const struct sim *sim = look->sim;
    struct users_service *kept = look->kept;
    bool moves = execution_is_moving(&look->service->execution);
    bool yields = since(look, sim->users.at_rest_us) < YIELD_US && !moves &&
                  sim->users.at_rest_us != sim->now_us;
    bool is_unreadable = yields || sim->truth.provider_failed_us == sim->now_us;
    bool is_latch_silent = spec_has_latch(look->spec) && !judge_is_up(look->sim, LATCH_REGION);
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        kept->was_latch_silent[z] |= is_latch_silent;
        kept->was_unreadable[z] |= is_unreadable;
        kept->readable_us[z] += is_unreadable || moves ? 0 : look_us;
    }
}

/* After a person has released a step `dns`, only a reading of the zone can show that the users
 * haven't followed. */
static bool misses_released_records(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    bool is_released = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        is_released = is_released || (step->kind == STEP_DNS && step->zone == look->zone &&
                                      step->phase == STEP_RELEASED);
    }
    return is_released && look->region == execution->from &&
           look->region != look->service->active &&
           since(look, look->sim->truth.provider_failed_us) < INSPECTION_US &&
           look->sim->truth.provider_failed_us != 0;
}

static void judge_silence(const struct look *look) {
    struct sim *sim = look->sim;
    struct users_service *kept = look->kept;
    note_help(look);
    uint64_t patience_us = larger(PATIENCE_US, look->spec->policy.confirm_ms * SIM_MS) + PAGE_US;
    uint64_t known_us = smaller(since(look, kept->unserved_us), truth_observed_us(sim, NONE_INDEX));
    if (known_us < truth_notice_us(sim, look->state, look->s) + patience_us ||
        since(look, larger(kept->progress_us, kept->help_us)) < patience_us) {
        return;
    }
    bool is_open = execution_is_open(&look->service->execution);
    /* The leader reads one target at a time, so the latches' silent bucket delays the zones. */
    uint64_t latches_us = kept->was_latch_silent[look->zone] ? LATCH_READ_US : 0;
    bool is_unread = kept->was_unreadable[look->zone] &&
                     kept->readable_us[look->zone] < INSPECTION_US + latches_us;
    bool misses_edit = look->region != look->service->active &&
                       !(is_open && kept->move.has_switched) &&
                       kept->edited[look->zone] == look->region && is_unread;
    if (misses_edit || misses_released_records(look)) {
        judge_users_excuse(sim, look->s,
                           misses_edit ? EXCUSE_ZONE_UNREAD : EXCUSE_RELEASED_RECORDS);
        kept->help_us = kept->paged_us = sim->now_us;
        return;
    }
    sim_broken(sim, SERVED_OR_HELPED,
               "%s: users are in %s, and %s; no service for %.0f s, no progress for %.0f s%s",
               look->service->name, name_of(look->region), truth_lack_text(look->lack),
               (double)since(look, kept->unserved_us) / 1e6,
               (double)since(look, kept->progress_us) / 1e6,
               look->run != NULL ? ", in before_switch" : "");
}

/* --- rule 2: Noctua helps by itself --- */

static bool is_overridden(const struct look *look) {
    for (uint32_t i = 0; i < look->state->override_count; i++) {
        const char *covered = look->state->overrides[i].service;
        if (covered[0] == '\0' || text_equal(covered, look->service->name)) {
            return true;
        }
    }
    return false;
}

bool judged_has_three_regions(const struct state *state) {
    uint32_t regions = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint32_t region = world_region_named(state->nodes[n].region);
        regions |= region == NONE_INDEX ? 0 : UINT32_C(1) << region;
    }
    return __builtin_popcount(regions) == 3;
}

static bool is_blocked_by_set(const struct suspect *suspect) {
    uint32_t blocked = suspect->open && suspect->note == NOTE_BLOCKED ? suspect->noted_gates : 0;
    bool is_blocked = false;
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        is_blocked =
            is_blocked || ((blocked >> gate & 1) != 0 && gate_is_of_database((enum gate)gate));
    }
    return is_blocked;
}

/* `cooldown` and `max_moves` hold a new failover, but no move that is on its way. The bound on
 * fruitless cut-overs holds a redirection, too. */
static bool is_gate_closed(const struct look *look) {
    const struct service *service = look->service;
    const struct execution *execution = &service->execution;
    const struct judged *judged = look->sim->judged;
    uint32_t users = judged->services[look->s].move.users;
    bool is_on_its_way = execution_is_open(execution) && execution_kind_moves(execution->kind) &&
                         (execution->to != users || service->active != users);
    bool is_held_by_pace =
        judged_is_bounded(judged, look->state, look->s) ||
        (!is_on_its_way && (judged_is_cooling(judged, look->state, look->s) ||
                            judged_has_used_moves(judged, look->state, look->s)));
    return look->spec->mode != MODE_AUTO || look->state->halted || is_overridden(look) ||
           (is_held_by_pace && truth_down_us(look->sim, look->s, users) > 0) ||
           (service->suspect.open && service->suspect.rejected) ||
           (execution_is_open(execution) && execution->is_turn_rejected) ||
           is_blocked_by_set(&service->suspect) || look->kept->is_left_to_people ||
           service->debt_count == DEBT_MAX || !judged_has_three_regions(look->state);
}

/* The spec gives copies and runbooks their time. capacity.c and users_moves.c check
 * that they get no more. */
static bool is_given_time(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    return look->run != NULL || (judged_is_open_step(execution, STEP_CAPACITY) &&
                                 since(look, look->kept->move.opened_us) <
                                     look->spec->capacity[0].ready_within_ms * SIM_MS);
}

/* A step at the records was refused because of somebody else's change, or a person released it. Or
 * the move is an undo that leaves the zones alone. */
static bool has_lost_records(const struct execution *execution) {
    bool has_zones = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_DNS && execution->steps[i].phase > STEP_DONE) {
            return true;
        }
        has_zones |= execution->steps[i].kind == STEP_DNS && !step_is_latch(&execution->steps[i]);
    }
    return !has_zones;
}

/* A failover gets as far as its switch without Route 53. */
static bool awaits_provider(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    bool needs_it = look->region != look->service->active ||
                    (execution_is_open(execution) && execution->kind != EXECUTION_FAILOVER);
    return needs_it && look->sim->truth.provider_failed_us == look->sim->now_us;
}

/* Users outside the active region need a person, unless a move is bringing them there. So does a
 * half-moved service whose last operation was no move. */
static bool is_hindered(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    bool moves = execution_is_open(execution) && execution_kind_moves(execution->kind);
    bool is_left_halfway = look->service->half_moved && !execution_kind_moves(execution->kind);
    bool is_other_work = execution_is_moving(execution) && !moves;
    return is_gate_closed(look) || is_given_time(look) || is_other_work || awaits_provider(look) ||
           is_left_halfway ||
           ((!moves || has_lost_records(execution)) && look->region != look->service->active);
}

uint64_t judge_users_alive_us(const struct sim *sim, uint32_t s, uint32_t region) {
    const struct region_truth *truth = &sim->truth.regions[s][region];
    uint64_t seen_us =
        sim->now_us - larger(truth->outage_end_us, sim->users.services[s].looked_dead_us[region]);
    return truth->down_since_us != 0 ? 0 : larger(seen_us, truth_fine_us(sim, s, region));
}

/* For how long the region has been able to serve, or as a cold standby to start. */
static uint64_t able_us(const struct look *look, uint32_t region) {
    const struct sim *sim = look->sim;
    if (look->spec->mongo.used && !set_has_voter(sim->set, region)) {
        return 0;
    }
    if (sim->truth.regions[look->s][region].lacks_copies) {
        return region == look->service->active ? 0 : since(look, look->kept->barren_us[region]);
    }
    return judge_users_alive_us(look->sim, look->s, region);
}

/* For how long the region has been plainly dead, or plainly alive. */
static uint64_t plain_us(const struct look *look, uint32_t region) {
    return larger(truth_down_us(look->sim, look->s, region),
                  judge_users_alive_us(look->sim, look->s, region));
}

/* A step has begun that must read or change the replica set's config, no majority has the same
 * config, and a page names the command that mends this. */
static bool awaits_split_config(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->phase == STEP_WAITING || step_is_ended(step->phase)) {
            continue;
        }
        if (step->kind == STEP_PREFER ||
            (step->kind == STEP_SETTLE &&
             debts_target_of(look->service, step->debt) == DEBT_AT_SET)) {
            return set_lacks_common_config(look->sim->set) &&
                   pages_mention(look->sim->pages, look->service->name, "rs.reconfig");
        }
    }
    return false;
}

/* Only `switch` is left, and it waits because somebody has changed the replica set's priorities
 * during the move. A page says where the primary is. */
static bool awaits_taken_primary(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    const struct step *step = execution_find_step(execution, STEP_SWITCH);
    const struct sim *sim = look->sim;
    return look->spec->mongo.used && sim->set_steer == MONGO_STEER_CONFIG && step != NULL &&
           step->phase == STEP_WAITING &&
           step_can_start(execution, (uint32_t)(step - execution->steps)) &&
           set_touched_us(sim->set) >= look->kept->move.opened_us &&
           set_primary_region(sim->set) != execution->to &&
           pages_mention(sim->pages, look->service->name, "step switch waits");
}

/* EXCUSE_COUNT: there is none. */
static enum users_excuse find_excuse(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    bool is_open = execution_is_open(execution);
    /* Without `databases`, this move would have sent the users to the read-only store. */
    const struct step *proof = execution_find_step(execution, STEP_WRITABLE);
    bool waits_after_failure =
        proof != NULL && proof->phase == STEP_INTENDED &&
        execution_find_step(execution, STEP_BEFORE_SWITCH)->phase != STEP_DONE &&
        (look->sim->stores[look->s].writable >> execution->to & 1) == 0;
    if (waits_after_failure ||
        (look->lack == LACKS_STORE && (!is_open || judged_has_switched(execution)) &&
         has_runbook_failed(look))) {
        return EXCUSE_RUNBOOK_FAILED;
    }
    uint64_t settled_us = 2 * truth_notice_us(look->sim, look->state, look->s) +
                          look->spec->policy.confirm_ms * SIM_MS;
    bool is_to_down =
        is_open && judge_users_alive_us(look->sim, look->s, execution->to) < settled_us;
    if (is_to_down && !execution->automatic &&
        (execution->kind == EXECUTION_FAILOVER ||
         (look->service->half_moved && execution->to != look->service->active))) {
        return EXCUSE_ORDERED;
    }
    if (is_to_down && (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0) {
        return EXCUSE_CHECK_SKIPPED;
    }
    if (is_open && plain_us(look, execution->to) < settled_us) {
        return EXCUSE_COMES_AND_GOES;
    }
    if (is_open && !judged_has_switched(execution) && awaits_split_config(look)) {
        return EXCUSE_SPLIT_CONFIG;
    }
    if (is_open && awaits_taken_primary(look)) {
        return EXCUSE_PRIMARY_TAKEN;
    }
    return EXCUSE_COUNT;
}

/* The probes for a suspicion, `confirm`, the probes for a decision, and the steps of the move. */
static uint64_t find_due_us(const struct look *look) {
    return 2 * truth_notice_us(look->sim, look->state, look->s) +
           judged_window_ms(look->sim->judged, look->state, look->s) * SIM_MS +
           look->service->longest_lease_ms * SIM_MS + REQUEST_US +
           (look->spec->mongo.used ? SET_US : 0);
}

/* For how long nothing but Noctua has kept users from a region that can serve them. */
static uint64_t find_idle_us(const struct look *look, uint32_t *ret_region) {
    const struct sim *sim = look->sim;
    const struct users_service *kept = look->kept;
    uint32_t active = look->service->active;
    uint32_t best = 0;
    for (uint32_t r = 1; r < world_serving_count(sim); r++) {
        best = able_us(look, r) > able_us(look, best) ? r : best;
    }
    uint64_t busy_us = larger(larger(kept->unserved_us, kept->progress_us), kept->hindered_us);
    busy_us = look->spec->mongo.used ? larger(busy_us, sim->truth.set_failed_us) : busy_us;
    bool is_down = truth_down_us(sim, look->s, active) > 0;
    *ret_region = best;
    return smaller(
        smaller(since(look, busy_us), able_us(look, best)),
        smaller(plain_us(look, active), truth_observed_us(sim, is_down ? active : NONE_INDEX)));
}

static void judge_idleness(const struct look *look) {
    const struct execution *execution = &look->service->execution;
    uint32_t region;
    if (is_hindered(look)) {
        look->kept->hindered_us = look->sim->now_us;
    }
    uint64_t idle_us = find_idle_us(look, &region);
    if (idle_us < find_due_us(look)) {
        return;
    }
    enum users_excuse excuse = find_excuse(look);
    if (excuse != EXCUSE_COUNT) {
        judge_users_excuse(look->sim, look->s, excuse);
        look->kept->hindered_us = look->sim->now_us;
        return;
    }
    sim_broken(look->sim, BROUGHT,
               "%s: users are in %s, and %s; %s could have served them for %.0f s; the %s to %s "
               "is %s",
               look->service->name, name_of(look->region), truth_lack_text(look->lack),
               world_regions[region], (double)idle_us / 1e6, execution_kind_text(execution->kind),
               world_regions[execution->to],
               execution_is_open(execution) ? "open" : execution_result_text(execution->result));
}

/* --- rule 3 --- */

/* Returns the regions whose stores are writable. A watched store outside the active region counts
 * only while its region is up, because no node can read it before then. */
static uint32_t judged_writable_regions(const struct look *look) {
    const struct sim *sim = look->sim;
    uint32_t writable = sim->stores[look->s].writable;
    for (uint32_t r = 0; r < world_serving_count(sim) && database_is_watched(sim); r++) {
        if (r != look->service->active && !judge_is_up(sim, r)) {
            writable &= ~region_bit(r);
        }
    }
    return writable;
}

static void judge_store(const struct look *look) {
    struct sim *sim = look->sim;
    const struct service *service = look->service;
    uint32_t writable = judged_writable_regions(look);
    uint64_t alarms = ALARM_BIT(ALARM_STORE_WRITABLE) | ALARM_BIT(ALARM_TWO_PRIMARIES);
    bool is_wrong = sim->stores[look->s].exists && writable != UINT32_C(1) << service->active;
    if (database_is_watched(sim) && __builtin_popcount(writable) < 2) {
        alarms |= ALARM_BIT(ALARM_NO_PRIMARY) | ALARM_BIT(ALARM_PRIMARY_ELSEWHERE) |
                  ALARM_BIT(ALARM_MOVE_STOPPED);
    }
    bool is_paged = is_wrong && (pages_about(sim->pages, service->name, sim->now_us) & alarms) != 0;
    bool moves = execution_is_moving(&service->execution) &&
                 execution_kind_moves(service->execution.kind) &&
                 !judged_has_switched(&service->execution);
    sim->users.counts.sights[SIGHT_STORE_PAGED] += is_paged && !look->kept->is_store_paged;
    look->kept->is_store_paged = is_paged;
    /* No node can read the active region's store then. Invariant 30 demands a page anyway. */
    bool is_unread = database_is_watched(sim) && !judge_is_up(sim, service->active);
    if (!is_wrong || is_paged || moves || is_unread) {
        look->kept->store_us = sim->now_us;
    }
    uint64_t reading_us = database_is_watched(sim) ? SECOND_READING_US : 0;
    if (smaller(since(look, look->kept->store_us), truth_observed_us(sim, NONE_INDEX)) >
        reading_us + PAGE_US + 20 * sim->disk_most_us) {
        sim_broken(sim, STORE_TOLD, "%s is active in %s, and its store is writable in%s%s%s%s",
                   service->name, world_regions[service->active], writable == 0 ? " no region" : "",
                   (writable & 1) != 0 ? " us-east-1" : "", (writable & 2) != 0 ? " us-west-2" : "",
                   (writable & 4) != 0 ? " eu-west-1" : "");
    }
}

/* --- looking --- */

static void note_standbys(const struct look *look) {
    const struct sim *sim = look->sim;
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (!judge_is_up(sim, r) || regions_failing_percent(sim, r) > 0 ||
            !clusters_are_well(sim->clusters, r)) {
            look->kept->barren_us[r] = sim->now_us;
        }
    }
}

/* Two outages are one for the checks unless they had time to see the service well in between. A
 * missing primary is an outage, too, once the active region is suspected. */
static void note_wellness(const struct look *look) {
    struct users_service *kept = look->kept;
    uint32_t active = look->service->active;
    bool lacks_primary = look->lack == LACKS_DATABASE && look->service->suspect.open;
    if (look->service->adopted && look->lack != LACKS_REGION && !lacks_primary &&
        truth_down_us(look->sim, look->s, active) == 0 &&
        !execution_is_moving(&look->service->execution)) {
        bool is_seen =
            since(look, kept->unwell_us) > truth_notice_us(look->sim, look->state, look->s);
        kept->well_us = is_seen ? look->sim->now_us : kept->well_us;
        kept->well_index = is_seen ? look->state->applied_index : kept->well_index;
    } else {
        kept->unwell_us = look->sim->now_us;
    }
}

static void find_users(struct look *look) {
    for (uint32_t z = 0; z < look->sim->zone_count && look->lack == LACKS_NOTHING; z++) {
        look->zone = z;
        look->region = truth_users_region(look->sim, look->s, z);
        look->lack = truth_find_lack(look->sim, look->state, look->s, look->region);
    }
}

static struct look look_at(struct sim *sim, const struct state *state, uint32_t s) {
    struct look look = {.sim = sim,
                        .state = state,
                        .s = s,
                        .service = &state->services[s],
                        .spec = &state->spec.services[s],
                        .kept = &sim->users.services[s],
                        .run = judged_find_run_of_move(state, s)};
    find_users(&look);
    return look;
}

static void look_at_service(struct sim *sim, const struct state *state, uint32_t s,
                            uint64_t look_us) {
    struct look look = look_at(sim, state, s);
    struct users_service *kept = look.kept;
    note_standbys(&look);
    note_wellness(&look);
    note_reading(&look, look_us);
    if (kept->progress != digest_progress(&look)) {
        kept->progress = digest_progress(&look);
        kept->progress_us = sim->now_us;
    }
    if (service_is_managed(&state->services[s])) {
        judge_store(&look);
    } else {
        kept->store_us = sim->now_us;
    }
    if (!service_is_managed(&state->services[s]) || look.lack == LACKS_NOTHING) {
        if (kept->unserved_us != 0) {
            sim_say(sim, "users", "of svc%u are served, or not Noctua's", s + 1);
        }
        kept->unserved_us = 0;
        return;
    }
    if (kept->unserved_us == 0) {
        sim_say(sim, "users", "of svc%u are in %s, and %s", s + 1, name_of(look.region),
                truth_lack_text(look.lack));
        kept->unserved_us = sim->now_us;
    }
    if (random_rule_is_on(sim)) {
        kept->help_us = kept->hindered_us = sim->now_us;
    }
    judge_silence(&look);
    judge_idleness(&look);
}

/* A new leader yields to the open moves for a whole minute again. */
static void note_rest(struct sim *sim, const struct state *state) {
    bool moves = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        moves = moves || execution_is_moving(&state->services[s].execution);
    }
    if (!moves || sim->users.leader_index != state->leader_index) {
        sim->users.at_rest_us = sim->now_us;
    }
    sim->users.leader_index = state->leader_index;
}

static void on_look(void *context) {
    struct sim *sim = context;
    const struct state *state = world_newest_state(sim);
    uint64_t look_us = sim->options.month ? MONTH_LOOK_US : LOOK_US;
    /* A node that has just started may know less than the judge. */
    if (state != NULL && state->applied_index >= judge_last_index(sim)) {
        truth_look(sim, state);
        note_rest(sim, state);
        for (uint32_t s = 0; s < state->spec.service_count; s++) {
            if (!sim->options.of_night) {
                look_at_service(sim, state, s, look_us);
                judge_users_look_at_move(sim, state, s, look_us);
            }
            judge_ledger_look(sim, state, s);
        }
    }
    sim_at(sim, sim->now_us + look_us, on_look, sim);
}

void judge_users_begin(struct sim *sim) {
    on_look(sim);
}

static bool is_settled(const struct look *look) {
    const struct users_service *kept = look->kept;
    const struct execution *execution = &look->service->execution;
    uint32_t region;
    if (since(look, kept->store_us) > LOOK_US) {
        return false;
    }
    if (kept->unserved_us == 0) {
        return !execution_is_open(execution) || since(look, kept->progress_us) > PATIENCE_US;
    }
    bool is_waiting = is_given_time(look) || look->sim->now_us < look->sim->target_dead_until_us;
    return since(look, kept->paged_us) <= LOOK_US && !is_waiting &&
           since(look, kept->progress_us) > 2 * PAGE_US && find_idle_us(look, &region) <= LOOK_US;
}

bool judge_users_are_settled(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    for (uint32_t s = 0; state != NULL && s < state->spec.service_count; s++) {
        struct look look = look_at(sim, state, s);
        if (service_is_managed(&state->services[s]) && !is_settled(&look)) {
            return false;
        }
    }
    return true;
}
