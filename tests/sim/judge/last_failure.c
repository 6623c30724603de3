/* The last of a world, when everything has come to rest: one region falls, alone, and the services
 * that were active there must leave it in time (invariant 22). */
#include "last_failure.h"

#include <stdio.h>

#include "base/text.h"
#include "explain/past.h"
#include "explain/report.h"
#include "core/errors.h"
#include "core/debts.h"
#include "core/pending.h"
#include "core/rule_rows.h"
#include "last_failure_look.h"
#include "machine/parts.h"
#include "outside/runbooks.h"
#include "set/set.h"
#include "world.h"

#define FOLLOWED "a failure is followed by a move (22)"

#define ROUNDS_MAX 9
#define COOLDOWN_MAX_MS 20000 /* that people wait for */
#define ROUND_US (10 * SIM_SECOND)
#define DOWN_US (3600 * SIM_SECOND)
/* A suspicion, a TICK and a decision are reported within a second and written to slow disks. */
#define DECIDE_SLACK_MS 10000
#define SWITCH_SLACK_MS 10000
#define DEBT_MS 10000 /* a burn, in sync */
/* Time-outs of elections are 10 s, and whoever was promoted has to be so again where the set
 * elects another. */
#define SET_SLACK_MS 60000
/* Members that the last move has frozen, and whose config that move's `prefer` hasn't changed
 * since: somebody has released it (driver/mongo/promote.c). */
#define FROZEN_SLACK_MS 120000
#define ARMED_US (180 * SIM_SECOND) /* a switchover that waits for copies comes first */
#define END_SLACK_MS                                                                               \
    120000 /* changes in sync; prefer, with a silent member (docs/topics/mongodb.md) */
/* For this long, a dead region that had errors may only look dead. */
#define DOUBT_US (30 * SIM_SECOND)
#define PAGED_BEFORE_END_US (60 * SIM_SECOND)

static struct look looked;

static bool all_are_due(const struct look *look) {
    bool due = look->answered;
    for (uint32_t s = 0; s < look->service_count; s++) {
        due = due && look->services[s].closed == DUE;
    }
    return due;
}

void last_failure_heed_pages(struct sim *sim) {
    look_at_services(sim, &looked);
    for (uint32_t s = 0; s < looked.service_count; s++) {
        if (looked.services[s].was_meddled_with) {
            people_adopt(sim, s);
        }
    }
}

/* People want every service to move by itself, and see to what stands in the way. */
static void prepare(struct sim *sim) {
    sim->usual = MODE_AUTO;
    sim->cooldown_ms = sim->cooldown_ms > COOLDOWN_MAX_MS ? COOLDOWN_MAX_MS : sim->cooldown_ms;
    sim->last_failure.is_near = true;
    look_at_services(sim, &looked);
    for (uint32_t round = 0; round < ROUNDS_MAX; round++) {
        for (uint32_t s = 0; s < looked.service_count; s++) {
            if (looked.services[s].closed == MEDDLED_WITH) {
                people_adopt(sim, s);
            }
        }
        people_first_spec(sim);
        world_run_until(sim, sim->now_us + ROUND_US);
        look_at_services(sim, &looked);
        if (all_are_due(&looked)) {
            return;
        }
        people_tidy(sim);
    }
    world_run_until(sim, sim->now_us + ROUND_US);
    look_at_services(sim, &looked);
}

static void skip(struct sim *sim, uint32_t s, uint32_t closed) {
    sim->last_failure.skipped[closed]++;
    sim_say(sim, "world", "svc%u needn't move: %s", s + 1, look_reason(closed));
}

/* `fall` bad probes; again as many, after the suspicion, while `confirm` runs; one more after the
 * last TICK. Each may begin an interval late. */
static uint64_t decide_within_us(struct sim *sim, uint32_t s) {
    uint64_t fall_ms = paces_notice_ms(sim, s);
    uint64_t window_ms = judged_window_ms(sim->judged, world_newest_state(sim), s);
    window_ms = window_ms > fall_ms ? window_ms : fall_ms;
    uint64_t last_ms = paces_in_force(sim, s).interval_ms + paces_in_force(sim, s).timeout_ms;
    return (fall_ms + window_ms + last_ms + DECIDE_SLACK_MS) * SIM_MS;
}

static uint64_t switch_within_us(const struct sim *sim, uint32_t s, const struct standing *before) {
    uint64_t lease_ms = before->longest_lease_ms * 101 / 100;
    uint64_t set_ms = s == 0 && sim->set != NULL ? SET_SLACK_MS : 0;
    uint64_t debts_ms = before->debt_count * (uint64_t)DEBT_MS;
    return (lease_ms + debts_ms + set_ms + SWITCH_SLACK_MS) * SIM_MS +
           sim->last_failure.capacity_us + runbooks_hold_switch_us(sim->runbooks);
}

/* What is still awaited of a service. */
struct demand {
    enum { AWAITS_DECISION, AWAITS_SWITCH, AWAITS_USERS, AWAITS_END, AWAITS_NOTHING } phase;
    uint64_t since_us, end_us;
    uint64_t epoch; /* of the move, once it has switched */
    bool awaits_turn, is_redirected, is_overtaken, was_undone;
};

/* DNS answers the region that took over, in every zone. */
static bool users_follow(const struct sim *sim, const char *service) {
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        char address[64];
        target_answer(sim->target, z, service, address);
        if (!text_equal(address, world_addresses[LATCH_REGION])) {
            return false;
        }
    }
    return true;
}

/* Where the latch's region has fallen, its word can't be written, and waits. */
static bool is_through(const struct sim *sim, const struct state *state, uint32_t s) {
    const struct execution *execution = &state->services[s].execution;
    bool latch_is_dead = !judge_is_up(sim, LATCH_REGION);
    if (!execution_is_open(execution)) {
        return execution->result == RESULT_DONE;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        bool of_latch = step_target_kind(state, s, i) == KIND_LATCH;
        if (!step_is_ended(execution->steps[i].phase) && !(latch_is_dead && of_latch)) {
            return false;
        }
    }
    return latch_is_dead;
}

static bool is_done_in_history(const struct state *state, const char *service, uint64_t epoch) {
    const struct move *move = past_find_move(state, service, epoch);
    return move != NULL && move->result == RESULT_DONE;
}

static bool has_come(const struct sim *sim, const struct demand *demand, const struct state *state,
                     uint32_t s, const struct standing *before) {
    const struct service *service = &state->services[s];
    switch (demand->phase) {
    case AWAITS_DECISION:
        return service->execution.automatic &&
               service->execution.decide_index > before->decide_index;
    case AWAITS_SWITCH:
        return service->active != before->active;
    case AWAITS_USERS:
        return sim->last_failure.by_latch == 0 || service->active != LATCH_REGION ||
               users_follow(sim, service->name);
    case AWAITS_END:
        /* Without a cooldown, the next move may begin between two looks. */
        return is_through(sim, state, s) || is_done_in_history(state, service->name, demand->epoch);
    case AWAITS_NOTHING:
        break;
    }
    return true;
}

static void on_leader_dies(void *context) {
    struct sim *sim = context;
    struct sim_node *leader = people_leader(sim);
    if (leader != NULL) {
        sim_count(sim, SIM_CRASH);
        sim->last_failure.killed = leader;
        node_kill(leader, "in the last failure");
    }
}

static void await_next(struct sim *sim, struct demand *demand, uint32_t s,
                       const struct standing *before) {
    static const char *const words[] = {"decided on", "switched", "followed by its users",
                                        "through"};
    sim_say(sim, "world", "svc%u was %s after %.1f s of %.1f s", s + 1, words[demand->phase],
            (double)(sim->now_us - demand->since_us) / 1e6,
            (double)(demand->end_us - demand->since_us) / 1e6);
    demand->phase++;
    demand->is_overtaken = false;
    if (demand->phase == AWAITS_END && sim->last_failure.by_latch > 0) {
        sim->last_failure.latched += users_follow(sim, world_services[s]);
        if (--sim->last_failure.by_latch == 0) {
            sim->target_dead_until_us = 0; /* and the records follow */
        }
    }
    if (demand->phase == AWAITS_SWITCH && sim->last_failure.kills_leader) {
        sim->last_failure.kills_leader = false;
        sim_at(sim, sim->now_us + sim->last_failure.capacity_us * 4 / 5, on_leader_dies, sim);
    }
    if (demand->phase == AWAITS_END && sim->clusters != NULL) {
        clusters_heal(sim->clusters);
    }
    demand->since_us = sim->now_us;
    demand->end_us =
        sim->now_us +
        (demand->phase == AWAITS_SWITCH ? switch_within_us(sim, s, before) : END_SLACK_MS * SIM_MS);
    /* After errors, the rule waits this long for copies, even if `ready_within` is shorter. */
    uint64_t copies_us = sim->last_failure.capacity_us;
    if (demand->phase == AWAITS_SWITCH && copies_us != 0 && copies_us < DOUBT_US &&
        errors_are_seen(world_newest_state(sim), s, before->active)) {
        demand->end_us += DOUBT_US - copies_us;
    }
}

static void drop_demand(struct sim *sim, struct demand *demand, uint32_t s, uint32_t closed) {
    demand->phase = AWAITS_NOTHING;
    sim->last_failure.demanded--;
    skip(sim, s, closed);
}

/* What the failure has made of the replica set may forbid a decision, for a while (a member that
 * syncs from one that has fallen silent lags) or for good; nothing else may. */
static void explain_delay(struct sim *sim, struct demand *demand, uint32_t s) {
    static const char *const words[] = {"wasn't decided on", "wasn't switched",
                                        "wasn't followed by its users", "wasn't through"};
    look_at_services(sim, &looked);
    uint32_t closed = looked.answered ? looked.services[s].closed : DUE;
    bool is_blocked = closed < GATE_COUNT && gate_is_of_database((enum gate)closed);
    bool was_blocked = looked.answered && looked.services[s].was_blocked;
    bool awaits_decision = demand->phase == AWAITS_DECISION;
    bool frozen = looked.answered && looked.services[s].may_be_frozen;
    uint64_t slack_ms = frozen ? FROZEN_SLACK_MS : SET_SLACK_MS;
    if (awaits_decision && (is_blocked || was_blocked) &&
        sim->now_us < demand->since_us + slack_ms * SIM_MS) {
        demand->end_us = sim->now_us + decide_within_us(sim, s);
        return;
    }
    if (!awaits_decision || !is_blocked) {
        sim_broken(sim, FOLLOWED, "svc%u %s within %.1f s: %s %s: %s", s + 1, words[demand->phase],
                   (double)(demand->end_us - demand->since_us) / 1e6,
                   looked.answered ? look_reason(closed) : "nobody leads", looked.services[s].step,
                   looked.services[s].trouble);
    }
    drop_demand(sim, demand, s, closed);
}

/* A switchover that was preparing before the last failure has begun its cut-over, and closes the
 * gate `in_progress`. It must switch in time, or ask for help. If it ends without a switch, the
 * decision is due again. Returns whether the switchover stands in for the decision. */
static bool follow_switchover(struct sim *sim, struct demand *demand, const struct state *state,
                              uint32_t s, const struct standing *before) {
    const struct service *service = &state->services[s];
    bool is_overtaken = service->execution.epoch == before->preparing_epoch &&
                        execution_is_moving(&service->execution);
    if (is_overtaken != demand->is_overtaken) {
        demand->is_overtaken = is_overtaken;
        demand->since_us = sim->now_us;
        demand->end_us = sim->now_us + (is_overtaken ? switch_within_us(sim, s, before)
                                                     : decide_within_us(sim, s));
        clusters_heal(sim->clusters); /* only a service with capacity prepares */
    }
    if (!is_overtaken) {
        return false;
    }
    uint64_t calls = CALLS_FOR_HELP | ALARM_BIT(ALARM_RUN_WAITS);
    bool has_switched = service->active != before->active;
    bool is_late = !has_switched && sim->now_us >= demand->end_us;
    if (is_late && (pages_about(sim->pages, service->name, sim->now_us) & calls) == 0) {
        sim_broken(sim, FOLLOWED, "svc%u: an earlier switchover neither switches nor asks for help",
                   s + 1);
    }
    if (has_switched || is_late) {
        drop_demand(sim, demand, s, GATE_IN_PROGRESS);
    }
    return true;
}

/* The leader was killed during another service's move. That node probes anew after its start, so
 * the time for a decision counts from there. */
static void allow_for_restart(struct sim *sim, struct demand *demands, uint32_t count) {
    const struct sim_node *killed = sim->last_failure.killed;
    if (killed == NULL) {
        return;
    }
    for (uint32_t s = 0; s < count && world_newest_state(sim) != NULL; s++) {
        uint64_t end_us = sim->now_us + decide_within_us(sim, s);
        if (demands[s].phase == AWAITS_DECISION && demands[s].end_us < end_us) {
            demands[s].end_us = end_us;
        }
    }
    sim->last_failure.killed = node_state(killed) == NULL ? killed : NULL;
}

/* The wait for the destination's copies has ended, and the rule prefers a third region. */
static bool is_outranked_after_wait(const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct step *wait = execution_find_step(&service->execution, STEP_CAPACITY);
    return wait != NULL && step_is_ended(wait->phase) &&
           service->ruling.epoch == service->execution.epoch &&
           service->ruling.reason == REASON_OUTRANKED;
}

/* The region had errors before it fell, and a step of the cut-over has failed while the region's
 * death was still in doubt. The rule then gives the users' region its parts back. */
static bool is_undone_in_doubt(const struct sim *sim, const struct demand *demand,
                               const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct move *move = past_find_move(state, service->name, service->execution.epoch - 1);
    return service->execution.turn == TURN_UNDO && move != NULL &&
           text_equal(rule_row_name(move->cause_row), "failed_in_doubt") &&
           errors_are_seen(state, s, service->active) && sim->now_us < demand->since_us + DOUBT_US;
}

/* The undo, the wait after fruitless cut-overs, and a second failover must follow. */
static uint64_t switch_after_undo_us(struct sim *sim, const struct state *state, uint32_t s,
                                     const struct standing *before) {
    uint64_t wait_us = 4 * state->spec.services[s].policy.confirm_ms * SIM_MS;
    return wait_us + decide_within_us(sim, s) + 2 * switch_within_us(sim, s, before);
}

static void await_moves(struct sim *sim, const struct look *before, uint32_t region) {
    struct demand demands[WORLD_SERVICE_MAX];
    uint32_t left = 0;
    for (uint32_t s = 0; s < before->service_count; s++) {
        const struct standing *standing = &before->services[s];
        bool demanded = standing->closed == DUE && standing->active == region;
        demands[s] = (struct demand){.phase = demanded ? AWAITS_DECISION : AWAITS_NOTHING,
                                     .since_us = sim->now_us,
                                     .end_us = sim->now_us + decide_within_us(sim, s)};
        sim->last_failure.demanded += demanded;
        left += demanded;
    }
    while (left > 0) {
        world_run_until(sim, sim->now_us + LOOK_US);
        allow_for_restart(sim, demands, before->service_count);
        const struct state *state = world_newest_state(sim);
        for (uint32_t s = 0; s < before->service_count && state != NULL; s++) {
            struct demand *demand = &demands[s];
            if (demand->phase == AWAITS_NOTHING) {
                continue;
            }
            if (demand->phase == AWAITS_SWITCH) {
                demand->epoch = state->services[s].execution.epoch;
            }
            if (has_come(sim, demand, state, s, &before->services[s])) {
                await_next(sim, demand, s, &before->services[s]);
            } else if (follow_switchover(sim, demand, state, s, &before->services[s])) {
                /* No decision is due meanwhile. */
            } else if (demand->phase == AWAITS_SWITCH && !demand->is_redirected &&
                       state->services[s].execution.turn == TURN_REDIRECT) {
                demand->is_redirected = true; /* a cold standby hasn't started */
                demand->end_us = sim->now_us + switch_within_us(sim, s, &before->services[s]);
            } else if (demand->phase == AWAITS_SWITCH && !demand->awaits_turn &&
                       is_outranked_after_wait(state, s)) {
                demand->awaits_turn = true; /* a redirection comes only after `confirm` */
                demand->end_us += state->spec.services[s].policy.confirm_ms * SIM_MS;
            } else if (demand->phase == AWAITS_SWITCH && !demand->was_undone &&
                       is_undone_in_doubt(sim, demand, state, s)) {
                demand->was_undone = true;
                demand->end_us =
                    sim->now_us + switch_after_undo_us(sim, state, s, &before->services[s]);
            } else if (demand->phase == AWAITS_END && sim->last_failure.by_latch > 0) {
                demand->end_us = sim->now_us + END_SLACK_MS * SIM_MS; /* Route 53 is still dead */
            } else if (sim->now_us >= demand->end_us) {
                explain_delay(sim, demand, s);
                state = world_newest_state(sim);
            }
            left -= demand->phase == AWAITS_NOTHING;
        }
    }
}

static void await_return(struct sim *sim, uint32_t region) {
    uint64_t end_us = sim->now_us + END_SLACK_MS * SIM_MS;
    struct error why;
    sim->region_down_until_us[region] = 0;
    if (sim->set != NULL) {
        set_heal(sim->set);
    }
    while (!judge_is_over(sim, &why)) {
        if (sim->now_us >= end_us) {
            sim_broken(sim, "after the last failure", "%s", why.message);
        }
        if (sim->now_us / SIM_SECOND % 10 == 0) {
            runbooks_answer_switchovers(sim->runbooks);
            people_heed_pages(sim);
        }
        if (sim->now_us >= end_us - PAGED_BEFORE_END_US) {
            people_lead_back(sim);
        }
        world_run_until(sim, sim->now_us + SIM_SECOND);
    }
}

/* Whoever was elsewhere stays there, and whoever has moved doesn't go back by himself (10). A
 * service whose primary fell with the region has failed too, wherever it was. */
static void judge_places(struct sim *sim, const struct look *before, uint32_t region,
                         bool took_primary) {
    const struct state *state = world_newest_state(sim);
    for (uint32_t s = 0; s < before->service_count; s++) {
        uint32_t was = before->services[s].active;
        uint32_t is = state->services[s].active;
        bool has_failed = was == region || (s == 0 && took_primary);
        if (is != was && (!has_failed || is == region)) {
            sim_broken(sim, "no move without a failure (10, 22)", "svc%u left %s", s + 1,
                       world_regions[was]);
        }
    }
}

/* The first of those that would move, by the seed; NONE_INDEX: none would. */
static uint32_t choose(struct sim *sim, const struct look *before) {
    uint32_t chosen = NONE_INDEX;
    for (uint32_t i = 0; i < before->service_count; i++) {
        uint32_t s = (uint32_t)((i + sim->options.seed) % before->service_count);
        if (before->services[s].closed != DUE) {
            skip(sim, s, before->services[s].closed);
        } else if (chosen == NONE_INDEX) {
            chosen = s;
        }
    }
    return chosen;
}

/* The executions so far don't answer the last failure. The exception is a failover that has already
 * been decided, because the region still had errors. */
static void note_executions(struct sim *sim, struct look *before) {
    look_at_services(sim, &looked);
    for (uint32_t s = 0; s < before->service_count; s++) {
        before->services[s].preparing_epoch = looked.services[s].preparing_epoch;
        if (looked.services[s].failed_over_from != before->services[s].active) {
            before->services[s].decide_index = looked.services[s].decide_index;
        }
    }
}

/* The region that is to take over has trouble with its capacity. Somebody asks for a switchover
 * there, which must wait; leases go on meanwhile (39), and the failover that follows takes its
 * place. */
static void ask_in_vain(struct sim *sim, uint32_t s, struct look *before) {
    uint32_t active = before->services[s].active;
    sim->last_failure.capacity_us = clusters_fail(sim->clusters, world_standby_of(active));
    if (!clusters_are_silent(sim->clusters, world_standby_of(active))) {
        sim->last_failure.kills_leader = world_has(sim, SIM_CRASH) && sim->set == NULL;
        sim->last_failure.capacity_us +=
            RIGHT_CLOCKS_APART_MS * SIM_MS; /* the next one waits longer */
        return;
    }
    bool held = judge_holds_lease(sim, s, active);
    people_ask_for(sim, WISH_SWITCHOVER, s);
    world_run_until(sim, sim->now_us + before->services[s].longest_lease_ms * SIM_MS * 101 / 100 +
                             2 * SIM_SECOND);
    if (held && judge_is_prepared(sim, s) && !judge_holds_lease(sim, s, active)) {
        sim_broken(sim, "a preparation holds up nothing (39)", "svc%u: %s gets no lease", s + 1,
                   world_regions[active]);
    }
    note_executions(sim, before);
}

static bool is_armed(const struct sim *sim, const char *service) {
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        if (!target_pair_is_armed(sim->target, z, service)) {
            return false;
        }
    }
    return target_latch_has_fence(sim->target, service);
}

/* People arm the latches of those that are at home there. Returns how many. */
static uint32_t prepare_latches(struct sim *sim, struct look *before, uint32_t region) {
    const struct state *state = world_newest_state(sim);
    uint64_t end_us = sim->now_us + ARMED_US;
    uint32_t count = 0;
    for (uint32_t s = 0; s < before->service_count; s++) {
        const struct spec_service *spec = &state->spec.services[s];
        if (region != spec->home || before->services[s].active != region ||
            before->services[s].closed != DUE || !spec_has_latch(spec)) {
            continue;
        }
        for (uint32_t round = 0; !is_armed(sim, spec->name); round++) {
            if (sim->now_us >= end_us) {
                sim_broken(sim, "a latch can be prepared", "%s: its records aren't armed",
                           spec->name);
            }
            people_prepare(sim, s, round % 2 == 1);
            world_run_until(sim, sim->now_us + ROUND_US);
        }
        state = world_newest_state(sim);
        count++;
    }
    if (count > 0) {
        world_run_until(sim, sim->now_us + ROUND_US); /* the executions end */
        note_executions(sim, before);
    }
    return count;
}

void last_failure(struct sim *sim) {
    prepare(sim);
    struct look before = looked;
    uint32_t chosen = before.answered ? choose(sim, &before) : NONE_INDEX;
    if (chosen == NONE_INDEX) {
        return;
    }
    uint32_t region = before.services[chosen].active;
    uint32_t latched = prepare_latches(sim, &before, region);
    const struct state *state = world_newest_state(sim);
    if (state != NULL && state->spec.services[chosen].capacity_count > 0) {
        ask_in_vain(sim, chosen, &before);
    }
    if (sim->runbooks != NULL) { /* they must hold up nothing (27) */
        runbooks_start_all(sim->runbooks, chosen);
        world_run_until(sim, sim->now_us + sim->options.seed % 5 * SIM_SECOND);
    }
    /* Route 53's control plane dies with its region, so the latches alone move the users. */
    if (latched > 0) {
        sim->last_failure.by_latch = latched;
        sim->target_dead_until_us = sim->now_us + DOWN_US;
    }
    bool takes_primary = sim->set != NULL && sim->set_steer != MONGO_STEER_NONE &&
                         set_primary_region(sim->set) == region;
    region_falls(sim, region, REGION_SERVICES, sim->now_us + DOWN_US);
    await_moves(sim, &before, region);
    await_return(sim, region);
    judge_places(sim, &before, region, takes_primary);
}

void last_failure_print(uint64_t demanded, uint64_t latched,
                        const uint64_t skipped[LAST_FAILURE_SKIP_COUNT]) {
    (void)printf("%llu moves demanded by a last failure%s", (unsigned long long)demanded,
                 demanded == 0 ? "  NEVER MET" : "");
    if (latched > 0) {
        (void)printf("; users followed %llu by a latch", (unsigned long long)latched);
    }
    for (uint32_t i = 0; i < LAST_FAILURE_SKIP_COUNT; i++) {
        if (skipped[i] > 0) {
            (void)printf("; not due, %s: %llu", look_reason(i), (unsigned long long)skipped[i]);
        }
    }
    (void)putchar('\n');
}
