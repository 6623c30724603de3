/* Gathers what the rule for moves needs to know (core/rule.h), from committed state and from the
 * leader's readings. This file only collects the facts; core/rule/ draws the conclusions. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/before_switch.h"
#include "core/capacity.h"
#include "core/clocks.h"
#include "core/errors.h"
#include "core/lease.h"
#include "core/mongo_count.h"
#include "core/move.h"
#include "core/pace.h"
#include "core/pending.h"
#include "core/promise.h"
#include "core/rule.h"
#include "core/ruling_fields.h"
#include "core/service_databases.h"
#include "plan_rules.h"
#include "words.h"

/* A DNS zone counts as down if a step has tried to change it this many times, and for at least this
 * long, without success. */
#define DNS_STUCK_ATTEMPTS 3
#define DNS_STUCK_MS 30000

/* A step at the MongoDB replica set, or `writable`, counts as failed if it has delayed the switch
 * for this long. The time is enough for three attempts to hand the primary over. */
#define SET_STUCK_MS 90000
/* A watched database gets this long to finish a promotion that a failed runbook has begun. */
#define PROMOTION_MS 10000
/* So many promotions of watched databases may fail in a row. Without this bound, a dead region is
 * left again and again, and each try and each undo runs the runbook. */
#define PROMOTION_TRIES 3
/* A move doesn't count on a member that lags by more than this, and by more than `max_lag`, to
 * acknowledge its majority write. */
#define SET_BEHIND_MS 30000
/* The probes of a check that may be wrong say nothing about a region's errors. The region counts as
 * having this rate, so that a destination is clearly better only if it has few errors. */
#define WRONG_CHECK_ERRORS_PERCENT 30
/* A primary that has returned is read within this time. */
#define RETURN_READ_MS 30000

/* The context of one call of situation_read. */
struct reading {
    const struct state *state;
    const struct policy_input *input;
    uint32_t service;
    const struct service *s;
    const struct spec_service *spec;
    struct mongo_view view;
    struct service_databases databases;
    bool zones_fail;
    bool is_step_of_run; /* a step of an open runbook run has ordered the last move */
};

/* Returns the rule's current time, which is that of a majority of the nodes' clocks. While no
 * majority agrees, as just after an election, returns the latest time that has surely come: that of
 * the last ruling, or a later one that both committed time and the leader's clock have reached.
 * Either of those two alone may be ahead. The result is never 0, which means "unused" in a ruling.
 */
static uint64_t read_time_ms(const struct reading *r) {
    struct clocks clocks;
    clocks_read(r->state, r->input, &clocks);
    uint64_t reached_ms =
        r->state->time_ms < r->input->wall_ms ? r->state->time_ms : r->input->wall_ms;
    uint64_t sure_ms = reached_ms > r->s->ruling.time_ms ? reached_ms : r->s->ruling.time_ms;
    uint64_t now_ms = clocks.agree ? clocks.wall_ms : sure_ms;
    return now_ms == 0 ? 1 : now_ms;
}

/* Whether the rule for moves must judge the service's last move. The move must be open and not
 * being cancelled, with one exception: a failover that replaced another move and was then dropped
 * before it sent anything is judged too, because the other move's changes may still have to be
 * undone. */
static bool is_judged(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool goes_on = execution_is_open(execution) && execution->phase != EXECUTION_CANCELLING;
    return service->adopted && execution_is_ruled(execution) &&
           (goes_on || move_may_be_replaced(service));
}

/* Whether the last failover has ended so lately that users with cached DNS answers may write to its
 * old primary, because no lease stops them. */
static bool may_have_late_writers(const struct state *state, uint32_t service, uint64_t now_ms) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct execution *execution = &state->services[service].execution;
    bool has_failed_over = execution->kind == EXECUTION_FAILOVER &&
                           execution->result == RESULT_DONE && execution->from != execution->to;
    return has_failed_over && spec->database_count > 0 && spec->policy.lease_ms == 0 &&
           now_ms < execution->end_wall_ms + spec_longest_ttl_ms(spec) + RETURN_READ_MS;
}

bool rule_is_needed(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    if (!service_is_managed(s)) {
        return false;
    }
    return is_judged(s) || s->suspect.open || !ruling_is_empty(&s->ruling) ||
           may_have_late_writers(state, service, state->time_ms);
}

bool rule_needs_dns(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return s->suspect.open || (move_may_be_replaced(s) && move_is_leaving(s));
}

/* --- regions --- */

/* Returns the reason why a database of this kind can't be promoted in the region, or REASON_NONE.
 * The gate `replication_lag` fails if the lag is above the limit, but also if the last measurement
 * is too old. With `accepts_old_lag`, only the first counts. */
static enum reason find_lack_of_kind(const struct reading *r, enum database_kind kind,
                                     uint32_t region, bool accepts_old_lag) {
    enum reason lack = REASON_NONE;
    for (uint32_t d = 0; d < r->databases.count; d++) {
        const struct database_in_region *there = &r->databases.each[d].regions[region];
        if (r->databases.each[d].kind != kind) {
            continue;
        }
        if (there->has_obstacle) {
            return kind == DATABASE_KIND_SET ? REASON_NO_MEMBER : REASON_DATABASE;
        }
        bool is_only_old = there->lag.value <= there->lag.limit;
        if (there->lag.result == GATE_FAIL && !(accepts_old_lag && is_only_old)) {
            lack = REASON_LAG;
        }
    }
    return lack;
}

/* An old measurement of the replica set's lag doesn't rule out the open move's destination, because
 * that region passed the gate when the move was decided. */
static enum reason find_set_lack(const struct reading *r, uint32_t region, bool is_destination) {
    return find_lack_of_kind(r, DATABASE_KIND_SET, region, is_destination);
}

/* Whether the move's runbook has failed, or ended long ago, and later readings still show no
 * primary in the destination. */
static bool stays_read_only(const struct reading *r) {
    const struct execution *execution = &r->s->execution;
    const struct step *proof = execution_find_step(execution, STEP_WRITABLE);
    if (proof == NULL || proof->phase != STEP_INTENDED) {
        return false;
    }
    bool has_failed = execution_find_step(execution, STEP_BEFORE_SWITCH)->phase == STEP_UNKNOWN;
    bool stays = false;
    for (uint32_t d = 0; d < r->spec->database_count; d++) {
        struct database_view view;
        database_merge_view(r->state, r->input, r->service, d, &view);
        const struct database_reading *there = &view.regions[execution->to];
        stays =
            stays || (there->began_index >= proof->start_index && there->role != DATABASE_PRIMARY);
    }
    return stays &&
           read_time_ms(r) >= proof->started_wall_ms + (has_failed ? PROMOTION_MS : SET_STUCK_MS);
}

/* Returns the reason why the watched databases can't be promoted in the region, or REASON_NONE.
 * Once a move has begun to promote them, only the result counts for its destination. */
static enum reason find_watched_lack(const struct reading *r, uint32_t region,
                                     bool is_destination) {
    if (is_destination && move_has_promoted(&r->s->execution)) {
        return stays_read_only(r) ? REASON_FAILED : REASON_NONE;
    }
    if (r->spec->database_count > 0 && !is_destination && region != move_users_region(r->s) &&
        service_failed_moves(r->state, r->service, region, read_time_ms(r)) >= PROMOTION_TRIES) {
        return REASON_FAILED;
    }
    return find_lack_of_kind(r, DATABASE_KIND_WATCHED, region, false);
}

static enum reason find_database_lack(const struct reading *r, uint32_t region,
                                      bool is_destination) {
    enum reason lack = find_set_lack(r, region, is_destination);
    return lack != REASON_NONE ? lack : find_watched_lack(r, region, is_destination);
}

/* Returns the reason for the first gate that rules the region out as a destination, or REASON_NONE.
 * The region's health isn't tested here; the rule judges that. */
static enum reason find_failing_gate(const struct reading *r, uint32_t region,
                                     bool is_destination) {
    if (under_maintenance(r->state, r->service, region)) {
        return REASON_MAINTENANCE;
    }
    /* `max_active` limits how many services may be active in a region. A service with an open move
     * already counts towards its destination's limit, so the limit isn't tested again for that
     * destination. It is still tested for a switchover that is waiting for its destination to scale
     * up. */
    bool has_place = is_destination && !execution_is_preparing(&r->s->execution);
    if (!destination_has_values(r->state, r->service, region) ||
        !(has_place || destination_has_room(r->state, r->service, region)) ||
        policy_lacks_history(r->state, r->input, r->service)) {
        return REASON_NOT_PREPARED;
    }
    /* If there is no reading of a database, as just after an election, don't rule out the open
     * move's destination. A missing reading must never cause a move to be ended, undone or
     * redirected. */
    return is_destination && !r->databases.is_read ? REASON_NONE
                                                   : find_database_lack(r, region, is_destination);
}

/* Returns the percentage of failed probes in the region, as the median of the nodes' reports. A
 * region that `has_just_started` has had so few probes that most nodes may have seen no failure by
 * chance. For such a region, returns the worst share among the nodes that see it alive. */
static uint32_t find_errors_percent(const struct reading *r, uint32_t region,
                                    bool has_just_started) {
    uint64_t shares[NODE_MAX];
    uint32_t count = 0, worst = 0;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct report *report = r->input->reports[n];
        const struct report_opinion *opinion =
            report == NULL ? NULL : &report->opinions[r->service][region];
        if (opinion != NULL && report->spec_index == r->state->spec_index &&
            !r->state->nodes[n].expired && opinion->value != OPINION_UNKNOWN) {
            shares[count++] = opinion->errors_percent;
            bool is_worse = opinion->value != OPINION_DOWN && opinion->errors_percent > worst;
            worst = is_worse ? opinion->errors_percent : worst;
        }
    }
    return has_just_started ? worst : (uint32_t)value_at_rank(shares, count, count / 2);
}

/* Whether the leader can send users to the region by writing the latch, without changing a zone. */
static bool latch_leads_to(const struct reading *r, uint32_t region) {
    return r->s->armed && !r->input->readings[r->service].latch_fails &&
           (region == r->spec->home || region == r->spec->latch.region);
}

/* Whether users go to the region without any DNS change. Route 53 sends them to the service's home
 * region when it can't read the latch's S3 object, as when the latch's region has died. */
static bool users_fall_back_to(const struct reading *r, uint32_t region) {
    return r->s->armed && region == r->spec->home &&
           !standing_is_alive(standing_of(r->state, r->service, r->spec->latch.region));
}

static bool shares_risk(const struct spec *spec, uint32_t a, uint32_t b) {
    return b < spec->region_count && spec->regions[a].risk_group[0] != '\0' &&
           text_equal(spec->regions[a].risk_group, spec->regions[b].risk_group);
}

static bool is_far_behind(const struct reading *r, uint32_t region, uint32_t skipped_gates) {
    struct mongo_verdict verdict;
    if (r->spec->policy.lease_ms == 0 || !spec_promotes(&r->spec->mongo) ||
        (skipped_gates & GATE_BIT(GATE_REPLICATION_LAG)) != 0) {
        return false;
    }
    mongo_judge(&r->spec->mongo, &r->view, region, &verdict);
    return mongo_is_far_behind(&r->view, &verdict);
}

static bool has_unsent_raise(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has =
            has || (step->kind == STEP_SCALE && step->phase == STEP_REFUSED && step->attempts == 0);
    }
    return has;
}

static bool has_role(const struct reading *r, uint32_t region, enum database_role role) {
    bool has = false;
    for (uint32_t d = 0; d < r->databases.count; d++) {
        has = has || r->databases.each[d].regions[region].role == role;
    }
    return has;
}

/* Fills in the facts `url_works` and `url_outlives_database`, for a users' region that isn't voted
 * alive. The region's own nodes don't count, because they may reach an address that no user can
 * reach. While no other node has reported, as just after an election, the last ruling's findings
 * stand. */
static void read_url(const struct reading *r, struct situation *is) {
    if (standing_is_alive(standing_by_votes(r->state, r->service, is->users))) {
        return;
    }
    bool has_report = false, answers = false;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        uint64_t late_ms;
        const struct report *report = policy_current_report(r->state, r->input, n, &late_ms);
        if (report != NULL &&
            !text_equal(r->state->nodes[n].region, region_name(r->state, is->users))) {
            has_report = true;
            answers = answers || report->opinions[r->service][is->users].url_works;
        }
    }
    bool has_died = service_databases_have_died(&r->databases, is->users);
    if (has_report) {
        is->url_works = answers && !has_died;
        /* A silent database that starts again reads as dead for a while. */
        bool is_missing = service_databases_are_silent(&r->databases, is->users) ||
                          (has_died && r->s->ruling.url_outlives_database);
        is->url_outlives_database = answers && is_missing;
    } else {
        is->url_works = r->s->ruling.url_works && !has_died;
        is->url_outlives_database = r->s->ruling.url_outlives_database;
    }
}

static struct region_facts read_region(const struct reading *r, const struct situation *is,
                                       uint32_t region) {
    const struct service_readings *readings = &r->input->readings[r->service];
    const struct execution *execution = &r->s->execution;
    struct votes votes;
    votes_count_without(r->state, r->service, region, r->input->absent_nodes, &votes);
    enum opinion_value verdict = votes_verdict(&votes);
    bool is_destination = is->move.mover != MOVER_NONE && is->move.to == region;
    bool is_alive = verdict == OPINION_UP || verdict == OPINION_DEGRADED;
    /* The step `switch` makes a cold standby (a region scaled to zero) the active region. Keep
     * treating the destination as a cold standby until the users have arrived there, because it may
     * still be starting. */
    bool is_cold = is_destination && region != is->users
                       ? capacity_rests_cold(r->state, r->service, region)
                       : destination_passes_as_cold(r->state, r->service, region);
    bool has_just_started = is_cold && is_destination && !is->move.has_cut_over;
    return (struct region_facts){
        .gate = find_failing_gate(r, region, is_destination),
        .standing = standing_by_votes(r->state, r->service, region),
        .is_voted_alive = is_alive,
        .is_silent = region_is_silent(r->state, region),
        .is_cold = is_cold,
        .shares_risk = shares_risk(&r->state->spec, region, is->users),
        .can_get_users =
            users_fall_back_to(r, region) || ((readings->refused_regions >> region & 1) == 0 &&
                                              (!r->zones_fail || latch_leads_to(r, region))),
        .has_copies = r->spec->capacity_count == 0 || (readings->ready_regions >> region & 1) != 0,
        .is_platform_down = (readings->unread_regions >> region & 1) != 0,
        .was_lowered = execution->kind == EXECUTION_STANDBY && execution->to == region,
        .was_not_raised = execution->to == region && has_unsent_raise(execution),
        .is_far_behind = is_far_behind(r, region, is->move.skipped_gates),
        .is_changing = has_role(r, region, DATABASE_CHANGING),
        .needs_primary = service_databases_need_primary(&r->databases, region),
        .awaits_promotion =
            service_databases_await_promotion(&r->databases, r->state, r->service, region),
        /* The probes of a cold standby fail until it has started, so those failures don't count
         * towards its error rate. */
        .errors_percent =
            is_cold && !is_alive ? 0 : find_errors_percent(r, region, has_just_started),
    };
}

/* --- the move --- */

/* Fills in the facts that follow from the move's steps: whether the destination's copies (pods,
 * tasks or instances) are ready, whether `before_switch` has ended, and whether a step of the
 * cut-over has failed. */
static void read_steps(const struct execution *execution, uint64_t now_ms,
                       struct move_facts *move) {
    move->has_all_copies = move->has_waited = true;
    bool is_wait_released = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool has_failed = step->phase == STEP_REFUSED || step->phase == STEP_UNKNOWN;
        if (step->kind == STEP_SCALE) {
            move->has_all_copies =
                move->has_all_copies && step_is_ended(step->phase) && !has_failed;
        } else if (step->kind == STEP_CAPACITY) {
            move->has_waited = step_is_ended(step->phase);
            move->gets_too_few = step->cause == STEP_CAUSE_TOO_FEW;
            is_wait_released = step->phase == STEP_RELEASED;
        } else if (step->kind == STEP_BEFORE_SWITCH) {
            move->awaits_runbook = !step_is_ended(step->phase);
        } else if ((step_kinds[step->kind].target == TARGET_SET || step->kind == STEP_WRITABLE) &&
                   step->phase != STEP_WAITING && !step_is_ended(step->phase) &&
                   !move->has_switched) {
            move->has_failed = move->has_failed || now_ms >= step->started_wall_ms + SET_STUCK_MS;
        }
        move->has_failed =
            move->has_failed || (has_failed && step_kinds[step->kind].move_stage == MOVE_CUTS_OVER);
    }
    move->has_all_copies = move->has_all_copies || is_wait_released;
}

/* Fills in the facts that follow from the move's changes of zones and of the latch. If the name
 * servers show a DNS change for which no reply has come, also sets `is->users` to the region to
 * which that change sends the users. */
static void read_dns_steps(struct reading *r, struct situation *is) {
    const struct execution *execution = &r->s->execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool is_sent = step->phase == STEP_ATTEMPTED || step->phase == STEP_CLOSING;
        if (step->kind != STEP_DNS) {
            continue;
        }
        uint64_t shows_ms;
        if (step_is_latch(step)) {
            bool moves_users = step->attempts > 0 && service_latch_moves_users(r->s);
            is->notice_ms += moves_users ? LATCH_FOLLOWS_MS : 0;
            shows_ms = moves_users ? LATCH_FOLLOWS_MS : 0;
        } else {
            shows_ms = promise_zone_ms(&r->spec->zones[step->zone]);
            is->move.is_arriving = is->move.is_arriving || step->phase == STEP_ACCEPTED;
            r->zones_fail = r->zones_fail || (is_sent && step->attempts >= DNS_STUCK_ATTEMPTS &&
                                              is->now_ms >= step->started_wall_ms + DNS_STUCK_MS);
        }
        if (is_sent && shows_ms > is->move.may_arrive_ms) {
            is->move.may_arrive_ms = shows_ms;
        }
    }
    /* A zone's API may have applied the move's DNS change, and died before it replied. If the name
     * servers or a later reading of the zone show that change, count the users as moved to the
     * active region, which is the move's destination. One changed zone is enough: an undo would
     * help the users of the other zones, but strand the users of the changed zone. */
    uint32_t left_regions = r->input->readings[r->service].left_regions;
    /* If the change is stuck, users have reached home all the same while the latch's region is
     * down. If home dies too, the move must be free to go elsewhere. */
    bool falls_back = r->zones_fail && users_fall_back_to(r, r->s->active);
    bool have_fallen_back =
        falls_back && standing_of(r->state, r->service, r->s->active) != STANDING_DEAD;
    is->is_deserted = falls_back && r->input->readings[r->service].latch_fails;
    if ((is->move.may_arrive_ms != 0 && (left_regions >> is->users & 1) != 0) || have_fallen_back) {
        is->users = r->s->active;
    }
}

/* Whether the nodes stop running a critical check in the region once it is no longer active
 * (`standby: skip`). Returns false for a region that is scaled to zero while it is a standby,
 * because the nodes keep probing such a region while a move is leaving it. */
static bool skips_some_check(const struct reading *r, uint32_t region) {
    bool skips = false;
    for (uint32_t c = 0; c < r->spec->check_count; c++) {
        const struct spec_check *check = &r->spec->checks[c];
        skips = skips || (spec_check_vouches(check) && check->standby == STANDBY_SKIP);
    }
    return skips && !capacity_rests_cold(r->state, r->service, region);
}

/* Sets `has_old_primary` if the users' region is among `primaries`. */
static void note_old_primary(uint32_t primaries, struct situation *is) {
    if ((primaries & region_bit(is->users)) != 0) {
        is->has_old_primary = true;
    }
}

/* Fills in what the databases' readings say about the move's runbook `before_switch`. */
static void read_promotion(const struct reading *r, struct situation *is) {
    const struct step *runbook = execution_find_step(&r->s->execution, STEP_BEFORE_SWITCH);
    struct move_facts *move = &is->move;
    if (runbook == NULL || runbook->attempts == 0 || r->spec->database_count == 0) {
        return;
    }
    /* A missing reading, as just after an election, must not release a move that was held. */
    is->has_old_primary = has_role(r, is->users, DATABASE_UNREAD) && move->to != is->users &&
                          r->s->ruling.epoch == move->epoch && r->s->ruling.has_old_primary;
    if (!r->databases.is_read) {
        return;
    }
    uint64_t loss_ms = service_databases_loss_ms(&r->databases, move->to);
    uint32_t others = ~region_bit(move->to);
    move->has_run = true;
    move->loss_ms = loss_ms < RULING_LOSS_UNKNOWN ? loss_ms : RULING_LOSS_UNKNOWN;
    move->other_primaries = service_databases_primaries(&r->databases, 0) & others;
    if (!move->asks && !step_is_ended(runbook->phase)) {
        /* A failover's runbook doesn't hand over what the old primary takes in the meantime. */
        bool may_lose = r->s->execution.kind == EXECUTION_FAILOVER && !r->s->execution.hands_over;
        note_old_primary(may_lose && !is->has_lease ? move->other_primaries : 0, is);
        return;
    }
    uint64_t index = before_switch_end_index(r->state, r->service);
    uint32_t kept = service_databases_primaries(&r->databases, index) & others;
    move->keeps_other_primary = kept != 0;
    move->has_left_primaries = service_databases_stay_in(&r->databases, is->users, move->to, index);
    note_old_primary(kept, is);
}

static void read_move(const struct reading *r, struct situation *is) {
    const struct execution *execution = &r->s->execution;
    const struct run *run = state_find_before_switch(r->state, r->service);
    struct move_facts *move = &is->move;
    move->mover = execution->has_evidence      ? MOVER_NOCTUA
                  : move_may_be_replaced(r->s) ? MOVER_ORDER
                                               : MOVER_PERSON;
    move->ordered = execution->turn == TURN_UNDO ? r->s->active : execution->to;
    move->has_left_dead_region = move_has_left_dead_region(r->state, r->service);
    move->epoch = execution->epoch;
    move->to = execution->to;
    move->has_lapsed = !execution_is_open(execution);
    move->has_switched = move_has_switched(execution);
    move->skipped_gates = execution->skipped_gates;
    move->is_by_person = !execution->automatic && !text_equal(execution->actor, WORDS_SCHEDULE);
    move->was_previewed = move->is_by_person && !r->is_step_of_run;
    move->is_paused = state_override(r->state, OVERRIDE_PAUSE, r->s->name, NULL) != NULL;
    move->was_warned_of_dns =
        gate_cause(GATE_TARGET_READY, &execution->gates[GATE_TARGET_READY]) == CAUSE_LACKS_DNS;
    move->has_cut_over = move_has_cut_over(execution);
    move->has_promoted = r->s->promoted_away || (r->s->active != is->users && is->promotes) ||
                         (execution->to != is->users && move_has_promoted(execution));
    move->needs_permission = r->spec->mode != MODE_AUTO || r->state->halted ||
                             check_overrides(r->state, r->service, NONE_INDEX, 0) != CORE_OK;
    if (!move->has_lapsed) {
        read_steps(execution, is->now_ms, move);
    }
    move->asks = run != NULL && run->phase == RUN_ASKS;
    move->is_runbook_active = run != NULL && !move->asks;
    move->has_failed = move->has_failed || move->asks;
    struct gate_reading gates[GATE_COUNT];
    move->may_repeat =
        stays_read_only(r) &&
        service_failed_moves(r->state, r->service, move->to, execution->start_wall_ms) + 1 <
            PROMOTION_TRIES &&
        policy_read_turn_gates(r->state, r->input, r->service, execution->to, gates) == GATE_COUNT;
    is->runbook_timeout_ms = run != NULL ? run->timeout_ms : 0;

    bool has_lease =
        r->spec->policy.lease_ms == 0 || lease_region(r->state, r->service) == is->users;
    is->is_deprived = !has_lease || move->has_promoted;
    is->is_confirmed_dead = execution->suspect_index != 0 && !execution->of_errors &&
                            r->s->ruling.epoch != execution->epoch;
    is->has_lost_checks =
        move->has_switched && execution->to != is->users && skips_some_check(r, is->users);
    /* The runbook itself may restart the old region's watched databases. */
    const struct step *runbook = execution_find_step(execution, STEP_BEFORE_SWITCH);
    bool may_restart = runbook != NULL && runbook->phase != STEP_WAITING &&
                       (!step_is_ended(runbook->phase) ||
                        is->now_ms < runbook->ended_wall_ms + r->spec->policy.confirm_ms);
    enum reason lack = (may_restart ? find_set_lack : find_database_lack)(r, is->users, false);
    is->cannot_return = move->has_promoted && r->databases.is_read && lack != REASON_NONE;
    const struct service_readings *readings = &r->input->readings[r->service];
    bool knows_dns = !readings->zones_are_unread || latch_leads_to(r, execution->to);
    is->is_set_unread = !r->databases.is_read;
    is->is_dns_unread = !knows_dns;
    is->approved = execution->approved_by[0] != '\0' ? execution->approved_to : is->approved;
}

/* --- the situation --- */

/* The gates check only the lag of the member to promote, and with `steer: none` there is no such
 * member. But a move also needs a majority write, and waits for it without the lease. */
static bool is_set_behind(const struct reading *r, uint32_t skipped_gates) {
    const struct mongo_facts *facts = &r->view.facts;
    if ((skipped_gates & (GATE_BIT(GATE_REPLICATION_LAG) | GATE_BIT(GATE_MONGO_DATA))) != 0) {
        return false;
    }
    struct mongo_premise premise = mongo_premise_of(&r->view, 0);
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        uint64_t lag_ms = mongo_lag_ms(&r->view.head, &member->optime);
        bool lags = member->votes && member->delay_s == 0 && lag_ms > SET_BEHIND_MS &&
                    lag_ms > r->spec->mongo.max_lag_ms;
        premise.lost |= lags && lag_ms != UINT64_MAX ? UINT32_C(1) << i : 0;
    }
    struct mongo_count count = mongo_count(facts, premise);
    return premise.lost != 0 && count.data_alive < count.data_need;
}

static void read_runs(struct reading *r, struct situation *is) {
    for (uint32_t i = 0; i < r->state->run_count; i++) {
        const struct run *run = &r->state->runs[i];
        if (!run_is_open(run) || !text_equal(run->service, r->s->name)) {
            continue;
        }
        const struct run_step *step = &run->steps[run->step];
        r->is_step_of_run = r->is_step_of_run || step->epoch == r->s->execution.epoch;
        is->runs_after_move = is->runs_after_move ||
                              (text_equal(run->actor, WORDS_AFTER) && !run_waits_for_person(run));
    }
}

static void read_spec(const struct reading *r, struct situation *is) {
    const struct spec_service *spec = r->spec;
    is->confirm_ms = spec->policy.confirm_ms;
    is->notice_ms = pace_fall_ms(spec) + REPORT_INTERVAL_MS;
    is->promotes = spec_has_promotion(spec);
    is->has_lease = spec->policy.lease_ms > 0;
    is->has_parts = is->promotes || is->has_lease;
    is->works_from_afar = spec->policy.lease_ms == 0 && spec->before_switch[0] == '\0';
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        uint64_t within_ms = spec->capacity[c].ready_within_ms;
        is->ready_within_ms = within_ms > is->ready_within_ms ? within_ms : is->ready_within_ms;
    }
    for (uint32_t i = 0; i <= spec->target_count && i < REGION_MAX; i++) {
        is->order[is->order_count++] = i == 0 ? spec->home : spec->targets[i - 1];
    }
}

static void read_situation(const struct state *state, const struct policy_input *input,
                           uint32_t service, bool has_move, struct situation *ret) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    struct reading r = {.state = state,
                        .input = input,
                        .service = service,
                        .s = s,
                        .spec = &state->spec.services[service]};
    policy_merge_set_view(state, input, service, &r.view);
    service_databases_read(state, input, service, &r.view, &r.databases);
    r.zones_fail = input->readings[service].zones_fail;

    memset(ret, 0, sizeof *ret);
    read_spec(&r, ret);
    read_runs(&r, ret);
    ret->now_ms = read_time_ms(&r);
    ret->last = &s->ruling;
    /* Without a move to judge, take the active region as the users' region, even if an older move
     * has left the users elsewhere. A new failover would start from the active region. */
    ret->users = has_move ? move_users_region(s) : s->adopted ? s->active : r.spec->home;
    ret->suspect_index = s->suspect.index;
    ret->is_suspected_of_errors = errors_are_the_reason(state, service);
    ret->had_errors = errors_are_seen(state, service, ret->users);
    ret->approved = s->suspect.approved ? s->suspect.approved_to : NONE_INDEX;
    ret->was_fruitless = bounds_were_fruitless(state, service);
    ret->fruitless_ms = s->fruitless_ms[FRUITLESS_MAX - 1];
    ret->is_bounded = state->time_ms < bounds_fruitless_end_ms(state, service);
    bool has_stopped = execution->result == RESULT_STOPPED && s->ruling.epoch == execution->epoch;
    ret->stopped_at = has_stopped && move_has_cut_over(execution) ? execution->to : NONE_INDEX;
    if (has_move) {
        read_dns_steps(&r, ret);
        read_move(&r, ret);
        read_promotion(&r, ret);
    } else if (may_have_late_writers(state, service, ret->now_ms)) {
        uint64_t index = before_switch_end_index(state, service);
        uint32_t primaries = service_databases_primaries(&r.databases, index);
        ret->has_late_writers = (primaries & region_bit(execution->from)) != 0;
    }
    read_url(&r, ret);
    ret->is_set_behind = is_set_behind(&r, ret->move.skipped_gates);
    ret->cannot_sign = input->readings[service].cannot_sign &&
                       (ret->move.skipped_gates & GATE_BIT(GATE_TARGET_READY)) == 0;
    for (uint32_t i = 0; i < ret->order_count; i++) {
        ret->regions[ret->order[i]] = read_region(&r, ret, ret->order[i]);
    }
    if (ret->url_works && !ret->had_errors) {
        ret->regions[ret->users].errors_percent = WRONG_CHECK_ERRORS_PERCENT;
    }
}

void situation_read(const struct state *state, const struct policy_input *input, uint32_t service,
                    struct situation *ret) {
    assert(service < SERVICE_MAX);
    read_situation(state, input, service, is_judged(&state->services[service]), ret);
}

void situation_read_without_move(const struct state *state, const struct policy_input *input,
                                 uint32_t service, struct situation *ret) {
    assert(service < SERVICE_MAX);
    read_situation(state, input, service, false, ret);
}
