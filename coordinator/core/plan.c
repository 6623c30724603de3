/* Makes the plan of an execution, and checks a proposed plan. A plan is a list of steps, each with
 * a bitmask of the earlier steps that it needs.
 *
 * The leader calls policy_plan, in the first half of this file. state_apply doesn't trust the
 * result, and checks it on every node with plan_is_sound, in the second half. A change to either
 * half usually needs a change to the other. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "core/lease.h"
#include "core/move.h"
#include "core/tries.h"
#include "past/past.h"
#include "plan_rules.h"

static uint64_t step_bit(uint32_t step) {
    return UINT64_C(1) << step;
}

/* Appends a step and returns its bit. The step's name is its kind's word plus the suffix, such as
 * "dns", "dns-2" or "adopt-set". `target` is the number of the target that the step works on, or
 * NONE_INDEX. */
static uint64_t add_step(struct plan *plan, enum step_kind kind, const char *suffix,
                         uint32_t target, uint64_t needs) {
    assert(plan->count < STEP_MAX);
    uint32_t i = plan->count++;
    const char *word = step_kinds[kind].word;
    memset(&plan->steps[i], 0, sizeof plan->steps[i]);
    (void)TEXT_COPY(plan->steps[i].name, word);
    (void)text_copy(plan->steps[i].name + strlen(word), NAME_SIZE - strlen(word), suffix);
    plan->steps[i].kind = kind;
    plan->steps[i].zone = target;
    plan->steps[i].needs = needs;
    plan->steps[i].debt = NONE_INDEX;
    return step_bit(i);
}

/* Returns the suffix for the step at the zone or debt with this index, which makes the names "dns",
 * "dns-2" and so on. */
static const char *number_suffix(uint32_t index) {
    static const char *const suffixes[] = {"", "-2", "-3", "-4", "-5", "-6", "-7", "-8"};
    return suffixes[index];
}

static_assert(ZONE_MAX <= 8 && DEBT_MAX <= 8, "each zone and debt has a suffix");
static_assert(1 + DEBT_MAX + ZONE_MAX + 2 + 6 + CAPACITY_MAX + 1 <= STEP_MAX,
              "every derived plan fits");

/* Appends a step such as "scale-app" or "lower-app" for each capacity in the bitmask. */
static void add_scaling_steps(const struct spec_service *spec, enum step_kind kind,
                              uint32_t capacity_bits, struct plan *plan) {
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        if ((capacity_bits >> i & 1) == 0 ||
            (kind == STEP_LOWER && !spec->capacity[i].has_standby)) {
            continue;
        }
        char suffix[NAME_SIZE] = "-";
        (void)text_copy(suffix + 1, sizeof suffix - 1, spec->capacity[i].name);
        (void)add_step(plan, kind, suffix, TARGET_NUMBER_OF_CAPACITY + i, 0);
        plan->steps[plan->count - 1].continue_on_failure = kind == STEP_SCALE;
    }
}

/* Returns the capacities that an execution of this kind scales up, as a bitmask. A try raises
 * nothing unless it can lower all of them again. */
static uint32_t raised_capacities(const struct spec_service *spec, enum execution_kind kind) {
    if (kind != EXECUTION_TRY) {
        return execution_kind_moves(kind) ? (UINT32_C(1) << spec->capacity_count) - 1 : 0;
    }
    uint32_t tried = tries_capacities(spec);
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        if ((tried >> i & 1) != 0 && !spec->capacity[i].has_standby) {
            return 0;
        }
    }
    return tried;
}

/* Appends the steps that scale the service's copies up or down. These steps wait for no other step.
 * A move or a try also gets the step `capacity`, which waits until the destination's copies are
 * ready. Returns the bit of that step, so that the switch can wait for it, or 0 if the plan has no
 * such step. */
static uint64_t add_capacity(const struct spec_service *spec, enum execution_kind kind,
                             struct plan *plan) {
    if (kind == EXECUTION_STANDBY) {
        add_scaling_steps(spec, STEP_LOWER, UINT32_MAX, plan);
    }
    uint32_t raised = raised_capacities(spec, kind);
    if (raised == 0) {
        return 0;
    }
    add_scaling_steps(spec, STEP_SCALE, raised, plan);
    return add_step(plan, STEP_CAPACITY, "", NONE_INDEX, 0);
}

/* This execution may replace a move that is still scaling up. If so, copies that move's unfinished
 * `scale` steps into the new plan, so that the scaling goes on after the move has ended. */
static void continue_raise(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to, struct plan *plan) {
    if (plan->count > 0 && capacity_may_continue(state, service, kind, to)) {
        add_scaling_steps(&state->spec.services[service], STEP_SCALE,
                          capacity_still_raised(&state->services[service], to), plan);
    }
}

/* Appends the step that changes the latch, and returns the step's bit. Returns 0 if the service has
 * no latch.
 *
 * If this step fails, the operation normally goes on, because the latch's bucket may not exist yet,
 * or its region may be dead. The exception is `noctuactl dns prepare`, whose purpose is to set the
 * latch up. */
static uint64_t add_latch(const struct spec_service *spec, enum step_kind kind, uint64_t needs,
                          enum execution_kind operation, struct plan *plan) {
    if (!spec_has_latch(spec)) {
        return 0;
    }
    uint64_t bit = add_step(plan, kind, "-latch", TARGET_NUMBER_OF_LATCH, needs);
    plan->steps[plan->count - 1].continue_on_failure = operation != EXECUTION_PREPARE;
    return bit;
}

/* Appends the steps that write the fences at every zone, the replica set and the latch, or that
 * remove them in a release. The operation that prepares the latch (`noctuactl dns prepare`) writes
 * only the latch's fence. Returns the bits of the steps that later steps must wait for. */
static uint64_t add_fence_steps(const struct spec_service *spec, enum execution_kind operation,
                                uint64_t before, struct plan *plan) {
    enum step_kind kind = operation == EXECUTION_RELEASE ? STEP_UNMARK : STEP_ADOPT;
    uint64_t marks = 0;
    if (operation == EXECUTION_PREPARE) {
        return add_latch(spec, kind, before, operation, plan);
    }
    for (uint32_t i = 0; i < spec->zone_count; i++) {
        marks |= add_step(plan, kind, number_suffix(i), i, before);
    }
    if (spec_writes_config(&spec->mongo)) {
        marks |= add_step(plan, kind, "-set", TARGET_NUMBER_OF_SET, before);
    }
    (void)add_latch(spec, kind, before, operation, plan);
    return marks;
}

/* Whether the plan is that of an undo whose zones still lead to the users' region. It leaves the
 * zones alone, because their API may be the reason for the undo. */
static bool leaves_zones_alone(const struct service *service, enum execution_kind kind,
                               uint32_t to) {
    return kind == EXECUTION_FAILOVER && move_may_be_replaced(service) &&
           service->execution.has_untouched_zones && to == move_users_region(service);
}

/* Appends the steps that send users to the new region: one for each of the first `zone_count`
 * zones, and one for the latch. They don't wait for each other. */
static void add_traffic(const struct spec_service *spec, enum execution_kind kind,
                        uint32_t zone_count, uint64_t needs, struct plan *plan) {
    for (uint32_t i = 0; i < zone_count; i++) {
        (void)add_step(plan, STEP_DNS, number_suffix(i), i, needs);
    }
    if (kind != EXECUTION_PREPARE) {
        (void)add_latch(spec, STEP_DNS, needs, kind, plan);
    }
}

/* Whether the execution may start its steps before its debts at DNS zones are settled. A failover
 * may, because settling needs Route 53's API, which may have died with the region. In such a
 * failover, only the steps that change DNS records wait for those debts. */
static bool passes_zone_debts(const struct state *state, uint32_t service, enum execution_kind kind,
                              uint32_t to) {
    return kind == EXECUTION_FAILOVER && !past_waits_for_zone_debts(state, service, to);
}

/* The plan's steps that settle debts, as three bitmasks. Every later step must wait for the steps
 * in `all`. Only steps that change the latch wait for the steps in `latch`. Only steps that change
 * a DNS zone wait for the steps in `zones`. */
struct settle_steps {
    uint64_t all, latch, zones;
};

static struct settle_steps add_debts(const struct service *service, bool prepares,
                                     bool passes_zones, uint64_t needs, struct plan *plan) {
    struct settle_steps settle_steps = {0};
    for (uint32_t i = 0; i < debts_count(service); i++) {
        uint64_t bit = add_step(plan, STEP_SETTLE, number_suffix(i), NONE_INDEX, needs);
        plan->steps[plan->count - 1].debt = i;
        if (debts_target_of(service, i) == DEBT_AT_LATCH && !prepares) {
            plan->steps[plan->count - 1].continue_on_failure = true;
            settle_steps.latch |= bit;
        } else if (passes_zones && debts_target_of(service, i) == DEBT_AT_ZONE) {
            settle_steps.zones |= bit;
        } else {
            settle_steps.all |= bit;
        }
    }
    return settle_steps;
}

/* Makes each step at the latch wait for the steps in debts->latch, and each step at a DNS zone wait
 * for those in debts->zones.
 *
 * No other step waits for a debt at the latch, for two reasons. The latch's region may be the one
 * that has died. And the next write to the latch makes the debt's request fail anyway. */
static void wait_for_own_debts(struct plan *plan, const struct settle_steps *debts) {
    for (uint32_t i = 0; i < plan->count; i++) {
        plan->steps[i].needs |= plan->steps[i].zone == TARGET_NUMBER_OF_LATCH ? debts->latch : 0;
        plan->steps[i].needs |= plan->steps[i].zone < ZONE_MAX ? debts->zones : 0;
    }
}

static uint64_t add_on_set(struct plan *plan, enum step_kind kind, uint64_t needs) {
    return add_step(plan, kind, "", TARGET_NUMBER_OF_SET, needs);
}

/* Which steps a move takes at the replica set, and in which order. The comments below list them:
 *
 * - `prefer` gives the destination's members the highest priority in the set's config.
 * - `force` forces a config without the members that were declared dead.
 * - `promote` makes a member in the destination the primary.
 * - `write` makes a test write to the new primary. */
enum promotion {
    /* The service has no replica set, or the operation isn't a move. No step is needed. */
    PROMOTION_NONE,
    /* The primary is in the destination already. The steps are `prefer` and `write`. */
    PROMOTION_THERE,
    /* The config is changed before the promotion. The steps are `prefer`, `promote` and `write`, in
     * that order. */
    PROMOTION_LAST,
    /* The step `promote` comes first. The steps `write` and `prefer` then run in parallel. */
    PROMOTION_FIRST,
    /* The set needs a forced config. The steps are `force`, `promote` and `write`, in that
     * order. */
    PROMOTION_FORCED,
    /* The spec forbids Noctua to change the set's config. The steps are `promote` and then
     * `write`. */
    PROMOTION_ELECT,
    /* The spec forbids Noctua to change the set's config. It also forbids a promotion, or the
     * primary is in the destination already. The only step is `write`. */
    PROMOTION_WAIT,
    PROMOTION_CANNOT
};

static bool prefers(enum promotion promotion) {
    return promotion == PROMOTION_THERE || promotion == PROMOTION_LAST ||
           promotion == PROMOTION_FIRST;
}

static bool promotes(enum promotion promotion) {
    return promotion != PROMOTION_NONE && promotion != PROMOTION_THERE &&
           promotion != PROMOTION_WAIT;
}

/* Chooses the order of the steps at the replica set.
 *
 * If all members answer, the config is changed first, to give the destination's members the highest
 * priority. The set then moves its primary there by itself, even if the other steps fail. But a
 * reconfiguration needs a primary, and a member that hangs delays it for up to a minute (5 to 31 s
 * on MongoDB 3.6, 32 to 64 s on 4.4). So if there is no primary, or a member doesn't answer, the
 * promotion comes first, and users are moved without waiting for the config. */
static enum promotion promotion_of(const struct spec_service *spec, enum execution_kind kind,
                                   uint32_t to, const struct mongo_view *view) {
    struct mongo_verdict verdict;
    if (!spec->mongo.used || !execution_kind_moves(kind)) {
        return PROMOTION_NONE;
    }
    if (view == NULL) {
        return PROMOTION_CANNOT;
    }
    if (!spec_promotes(&spec->mongo)) {
        return PROMOTION_WAIT;
    }
    mongo_judge(&spec->mongo, view, to, &verdict);
    if (!spec_writes_config(&spec->mongo)) {
        bool can_elect = verdict.kind == MONGO_CASE_HANDOVER || verdict.kind == MONGO_CASE_ELECTION;
        return verdict.kind == MONGO_CASE_THERE ? PROMOTION_WAIT
               : can_elect                      ? PROMOTION_ELECT
                                                : PROMOTION_CANNOT;
    }
    switch (verdict.kind) {
    case MONGO_CASE_THERE:
        return PROMOTION_THERE;
    case MONGO_CASE_HANDOVER:
        return verdict.silent == 0 ? PROMOTION_LAST : PROMOTION_FIRST;
    case MONGO_CASE_ELECTION:
        return PROMOTION_FIRST;
    case MONGO_CASE_FORCED:
        return verdict.declared ? PROMOTION_FORCED : PROMOTION_CANNOT;
    default:
        return PROMOTION_CANNOT;
    }
}

static bool may_readmit(const struct state *state, uint32_t service,
                        const struct mongo_view *view) {
    return state->spec.services[service].mongo.used && view != NULL && view->dead == 0 &&
           mongo_readmit_refusal(state, service, view) == NULL;
}

/* Whether `noctuactl dns prepare` may set up the latch now, so that the latch can move traffic. The
 * service must be in its home region, and must not be half-moved. Otherwise the latch would send
 * users away from the region in which the service runs. */
static bool may_prepare(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    return spec_has_latch(spec) && s->active == spec->home && !s->half_moved;
}

/* Appends the steps at the replica set. Returns the bits of the steps that the switch must wait
 * for. */
static uint64_t add_promotion(enum promotion promotion, uint64_t before, struct plan *plan) {
    uint64_t prefer = 0;
    if (promotion == PROMOTION_FORCED) {
        before |= add_on_set(plan, STEP_FORCE, before);
    } else if (prefers(promotion) && promotion != PROMOTION_FIRST) {
        prefer = add_on_set(plan, STEP_PREFER, before);
    }
    if (promotion == PROMOTION_LAST) {
        before |= prefer;
    }
    if (promotes(promotion)) {
        before |= add_on_set(plan, STEP_PROMOTE, before);
    }
    uint64_t write = add_on_set(plan, STEP_WRITE, before);
    if (promotion == PROMOTION_FIRST) {
        (void)add_on_set(plan, STEP_PREFER, before);
    }
    return before | write;
}

/* Whether the plan needs the step `before_switch`. A move to the region that is already active
 * normally doesn't. It needs the step only if a database in another region may have been made
 * writable, because the runbook must then make that database read-only again. */
static bool has_before_switch(const struct state *state, uint32_t service, enum execution_kind kind,
                              uint32_t to) {
    const struct service *s = &state->services[service];
    return state->spec.services[service].before_switch[0] != '\0' && execution_kind_moves(kind) &&
           (to != s->active || s->promoted_away || s->writable != 0);
}

/* Appends the step `before_switch`, and returns its bit. A failover goes on even if the step's
 * runbook fails, because users are no better off in the old region. */
static uint64_t add_before_switch(enum execution_kind kind, uint64_t needs, struct plan *plan) {
    uint64_t bit = add_step(plan, STEP_BEFORE_SWITCH, "", NONE_INDEX, needs);
    plan->steps[plan->count - 1].continue_on_failure = kind == EXECUTION_FAILOVER;
    return bit;
}

enum core_error policy_plan(const struct state *state, uint32_t service, enum execution_kind kind,
                            uint32_t to, uint32_t skipped_gates, const struct mongo_view *view,
                            struct plan *ret) {
    if (service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if (to >= state->spec.region_count) {
        return CORE_NO_REGION;
    }
    ret->count = 0;
    if ((unsigned)kind >= EXECUTION_KIND_COUNT) {
        return CORE_PLAN;
    }
    const struct spec_service *spec = &state->spec.services[service];
    enum promotion promotion = promotion_of(spec, kind, to, view);
    bool readmits = kind == EXECUTION_READMIT;
    bool prepares = kind == EXECUTION_PREPARE;
    if (promotion == PROMOTION_CANNOT || (readmits && !may_readmit(state, service, view)) ||
        (prepares && !may_prepare(state, service))) {
        return CORE_GATE;
    }
    uint64_t capacity = add_capacity(spec, kind, ret);
    if (execution_kind_scales_standby(kind)) {
        return ret->count > 0 ? CORE_OK : CORE_PLAN;
    }
    /* `before` is a bitmask of the steps for which every step that is added later must wait. In a
     * switchover it starts with the step `capacity`, so nothing else begins until the destination's
     * copies are ready. */
    uint64_t before = kind == EXECUTION_SWITCHOVER ? capacity : 0;
    uint64_t lease = 0;
    if (lease_must_run_out(state, service, to)) {
        lease = add_step(ret, STEP_LEASE, "", NONE_INDEX, before);
    }
    struct settle_steps debts = {0};
    if ((skipped_gates & GATE_BIT(GATE_DEBTS)) == 0) {
        debts = add_debts(&state->services[service], prepares,
                          passes_zone_debts(state, service, kind, to), before, ret);
    }
    before |= debts.all;
    bool of_marks = execution_kind_marks(kind);
    if (of_marks || prepares) {
        before |= add_fence_steps(spec, kind, before, ret);
    }
    if (promotion != PROMOTION_NONE) {
        before = add_promotion(promotion, before | lease, ret);
    }
    if (has_before_switch(state, service, kind, to)) {
        before |= add_before_switch(kind, before | lease, ret);
        if (spec->database_count > 0) {
            before |= add_step(ret, STEP_WRITABLE, "", NONE_INDEX, before | lease);
        }
    }
    if (readmits) {
        (void)add_on_set(ret, STEP_READMIT, before);
        continue_raise(state, service, kind, to, ret);
        return CORE_OK;
    }
    if (execution_kinds[kind].switches) {
        before |= add_step(ret, STEP_SWITCH, "", NONE_INDEX, before | lease | capacity);
    }
    if (!of_marks) {
        bool leaves_zones = leaves_zones_alone(&state->services[service], kind, to);
        add_traffic(spec, kind, leaves_zones ? 0 : spec->zone_count, before & ~lease, ret);
    }
    wait_for_own_debts(ret, &debts);
    continue_raise(state, service, kind, to, ret);
    return ret->count > 0 ? CORE_OK : CORE_PLAN;
}

/* A summary of a plan's steps, which plan_is_sound collects and then checks. */
struct plan_facts {
    /* For each kind of step, this is a bitmask of the plan's steps of that kind. */
    uint64_t steps[STEP_KIND_COUNT];
    /* For each kind of step, this is a bitmask of the targets on which such steps work. For the
     * kind `settle`, the bits stand for debts instead of targets. */
    uint32_t targets[STEP_KIND_COUNT];
    /* Both are bitmasks of steps. of_latch has the steps that work on the latch. zone_debts has the
     * steps that settle a debt at a DNS zone. */
    uint64_t of_latch, zone_debts;
    /* Bitmasks of the steps in STAGE_FENCES, and of the steps whose kind has `holds_switch`. */
    uint64_t of_fences, holding_switch;
};

/* Adds step `i` to the summary of the plan in `facts`. Returns false if a step of this kind can't
 * work on the target that the step names. Also returns false if an earlier step of the same kind
 * names the same target. */
static bool add_step_to_facts(const struct plan *plan, uint32_t i, const struct spec_service *spec,
                              const struct service *service, struct plan_facts *facts) {
    enum step_kind kind = plan->steps[i].kind;
    uint32_t target = plan->steps[i].zone;
    bool of_zone = target < spec->zone_count;
    bool of_set = target == TARGET_NUMBER_OF_SET && spec->mongo.used;
    bool of_latch = target == TARGET_NUMBER_OF_LATCH && spec_has_latch(spec);
    bool right = false;
    if ((unsigned)kind >= STEP_KIND_COUNT) {
        return false;
    }
    switch (step_kinds[kind].target) {
    case TARGET_NONE:
        target = 0;
        right = true;
        break;
    case TARGET_DEBT:
        target = plan->steps[i].debt;
        right = target < debts_count(service);
        of_latch = right && debts_target_of(service, target) == DEBT_AT_LATCH;
        facts->zone_debts |=
            right && debts_target_of(service, target) == DEBT_AT_ZONE ? step_bit(i) : 0;
        break;
    case TARGET_ZONE:
        right = of_zone || of_latch;
        break;
    case TARGET_SET:
        right = of_set;
        break;
    case TARGET_EACH:
        right = of_zone || of_set || of_latch;
        break;
    case TARGET_COPIES:
        right = target >= TARGET_NUMBER_OF_CAPACITY &&
                target - TARGET_NUMBER_OF_CAPACITY < spec->capacity_count;
        break;
    }
    if (!right || (facts->targets[kind] >> target & 1) != 0) {
        return false;
    }
    facts->targets[kind] |= UINT32_C(1) << target;
    facts->steps[kind] |= step_bit(i);
    facts->of_latch |= of_latch ? step_bit(i) : 0;
    facts->of_fences |= step_kinds[kind].stage == STAGE_FENCES ? step_bit(i) : 0;
    facts->holding_switch |= step_kinds[kind].holds_switch ? step_bit(i) : 0;
    return true;
}

/* Whether all of `steps` are among `needs`. */
static bool needs_all(uint64_t needs, uint64_t steps) {
    return (needs & steps) == steps;
}

/* Checks that a step waits for the destination's copies if it has to. `needs` is the bitmask of the
 * steps for which the step waits. The step `capacity` ends when the copies are ready, so that step
 * must be in `needs`.
 *
 * In a failover, this rule applies only to the switch. In a switchover, it applies to every step
 * except those that scale. */
static bool waits_for_capacity(const struct plan_facts *facts, enum execution_kind kind,
                               enum step_stage stage, uint64_t needs) {
    bool must = stage == STAGE_SWITCH || (kind == EXECUTION_SWITCHOVER && stage != STAGE_CAPACITY);
    return !must || needs_all(needs, facts->steps[STEP_CAPACITY]);
}

/* Whether every step waits for the steps that must come before it, and only the permitted steps
 * have continue_on_failure. See invariant 15 (docs/internals/protocol.md). */
static bool needs_are_sound(const struct plan *plan, const struct plan_facts *facts,
                            enum execution_kind kind, bool passes_zones) {
    const uint64_t *steps = facts->steps;
    uint64_t may_fail = kind == EXECUTION_PREPARE ? 0 : facts->of_latch;
    uint64_t marks = facts->of_fences & ~may_fail;
    uint64_t holding_switch = facts->holding_switch & ~(facts->of_fences & may_fail);
    for (uint32_t i = 0; i < plan->count; i++) {
        uint64_t needs = plan->steps[i].needs;
        enum step_stage stage = step_kinds[plan->steps[i].kind].stage;
        if (needs >= step_bit(i)) {
            return false; /* a step may need only earlier steps, which rules out cycles */
        }
        if (!waits_for_capacity(facts, kind, stage, needs)) {
            return false;
        }
        if (stage == STAGE_CAPACITY) {
            if (needs != 0 ||
                plan->steps[i].continue_on_failure != (plan->steps[i].kind == STEP_SCALE)) {
                /* Refuse the plan. A step that scales, or that waits for copies, must be able to
                 * start at once, without waiting for another step. Among these steps, exactly the
                 * steps `scale` must have continue_on_failure set. */
                return false;
            }
            continue;
        }
        uint64_t others = (facts->of_latch & step_bit(i)) != 0 ? 0 : may_fail;
        bool writes_records = plan->steps[i].kind == STEP_DNS && plan->steps[i].zone < ZONE_MAX;
        others |= passes_zones && !writes_records ? facts->zone_debts : 0;
        if (stage != STAGE_FIRST && !needs_all(needs, steps[STEP_SETTLE] & ~others)) {
            return false;
        }
        if (stage == STAGE_SWITCH && !needs_all(needs, holding_switch)) {
            /* The switch must wait for the fences, the end of the old lease, the test write and
             * `before_switch`, and for `writable`. */
            return false;
        }
        if (stage == STAGE_DATA && !needs_all(needs, steps[STEP_LEASE])) {
            return false;
        }
        if (plan->steps[i].kind == STEP_WRITE && !needs_all(needs, steps[STEP_PROMOTE])) {
            return false;
        }
        if (plan->steps[i].kind == STEP_WRITABLE && !needs_all(needs, steps[STEP_BEFORE_SWITCH])) {
            return false;
        }
        if (plan->steps[i].kind == STEP_BEFORE_SWITCH) {
            if (!needs_all(needs, steps[STEP_WRITE]) ||
                plan->steps[i].continue_on_failure != (kind == EXECUTION_FAILOVER)) {
                return false;
            }
            continue;
        }
        if (stage != STAGE_TRAFFIC && plan->steps[i].continue_on_failure &&
            (may_fail & step_bit(i)) == 0) {
            /* The plan would go on after this step has failed. But steps such as `lease`, `settle`,
             * `adopt` and `switch` must succeed. Steps at the latch (may_fail) are exempt. */
            return false;
        }
        if (stage == STAGE_TRAFFIC && !needs_all(needs, steps[STEP_SWITCH] | marks)) {
            /* DNS records may change only after the switch. In `noctuactl dns prepare`, they may
             * change only after the latch's fence is written. */
            return false;
        }
    }
    return true;
}

/* Returns the bitmask of the steps for which one step waits. `bit` has only that step's bit set. */
static uint64_t needs_of(const struct plan *plan, uint64_t bit) {
    return plan->steps[__builtin_ctzll(bit)].needs;
}

/* Whether the plan has exactly the steps at the replica set that this kind of promotion calls for,
 * in the right order. */
static bool promotion_is_sound(const struct plan *plan, const struct plan_facts *facts,
                               enum promotion promotion) {
    const uint64_t *steps = facts->steps;
    bool forced = promotion == PROMOTION_FORCED;
    bool any = promotion != PROMOTION_NONE;
    if ((steps[STEP_PROMOTE] != 0) != promotes(promotion) ||
        (steps[STEP_PREFER] != 0) != prefers(promotion) || (steps[STEP_WRITE] != 0) != any ||
        (steps[STEP_FORCE] != 0) != forced) {
        return false;
    }
    switch (promotion) {
    case PROMOTION_LAST:
        return (needs_of(plan, steps[STEP_PROMOTE]) & steps[STEP_PREFER]) != 0;
    case PROMOTION_FIRST:
        return (needs_of(plan, steps[STEP_PREFER]) & steps[STEP_PROMOTE]) != 0;
    case PROMOTION_FORCED:
        return (needs_of(plan, steps[STEP_PROMOTE]) & steps[STEP_FORCE]) != 0;
    default:
        return true;
    }
}

/* Returns the target numbers of the capacities that have the key `standby`, as a bitmask. */
static uint32_t lowered_target_bits(const struct spec_service *spec) {
    uint32_t targets = 0;
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        targets |= (uint32_t)spec->capacity[i].has_standby << (TARGET_NUMBER_OF_CAPACITY + i);
    }
    return targets;
}

/* Whether the plan's steps `dns`, `adopt` and `unmark` work on exactly the right targets. The kind
 * of execution decides which of the zones, the replica set and the latch they must change. */
static bool fences_are_sound(const struct spec_service *spec, const struct plan_facts *facts,
                             enum execution_kind kind, bool leaves_zones) {
    uint32_t zones = (UINT32_C(1) << spec->zone_count) - 1;
    uint32_t latch = spec_has_latch(spec) ? UINT32_C(1) << TARGET_NUMBER_OF_LATCH : 0;
    uint32_t marks = zones | latch |
                     (spec_writes_config(&spec->mongo) ? UINT32_C(1) << TARGET_NUMBER_OF_SET : 0);
    uint32_t dns = execution_kinds[kind].records ? (leaves_zones ? 0 : zones) | latch : 0;
    uint32_t adopt = kind == EXECUTION_ADOPT ? marks : 0;
    if (kind == EXECUTION_PREPARE) {
        /* `noctuactl dns prepare` always writes the latch's S3 object. It changes the DNS records
         * only when the latch has been proved to work. So its plan has a step `dns` either for
         * every zone or for none. */
        dns = facts->steps[STEP_DNS] != 0 ? zones : 0;
        adopt = latch;
    }
    return facts->targets[STEP_DNS] == dns && facts->targets[STEP_ADOPT] == adopt &&
           facts->targets[STEP_UNMARK] == (kind == EXECUTION_RELEASE ? marks : 0);
}

bool plan_is_sound(const struct state *state, uint32_t service, enum execution_kind kind,
                   uint32_t to, uint32_t skipped_gates, const struct mongo_view *view,
                   const struct plan *plan) {
    const struct spec_service *spec = &state->spec.services[service];
    enum promotion promotion = promotion_of(spec, kind, to, view);
    bool readmits = kind == EXECUTION_READMIT;
    bool prepares = kind == EXECUTION_PREPARE;
    if (plan->count == 0 || plan->count > STEP_MAX || promotion == PROMOTION_CANNOT ||
        (readmits && !may_readmit(state, service, view)) ||
        (prepares && !may_prepare(state, service))) {
        return false;
    }
    uint32_t debt_count = debts_count(&state->services[service]);
    struct plan_facts facts;
    memset(&facts, 0, sizeof facts);
    for (uint32_t i = 0; i < plan->count; i++) {
        if (!text_is_name(plan->steps[i].name, NAME_SIZE - 1) ||
            !add_step_to_facts(plan, i, spec, &state->services[service], &facts)) {
            return false;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (text_equal(plan->steps[i].name, plan->steps[j].name)) {
                return false;
            }
        }
    }
    uint32_t all_debts = (UINT32_C(1) << debt_count) - 1;
    uint32_t raised = raised_capacities(spec, kind);
    bool stands_by = execution_kind_scales_standby(kind);
    bool waived = (skipped_gates & GATE_BIT(GATE_DEBTS)) != 0;
    return (facts.steps[STEP_SWITCH] != 0) == execution_kinds[kind].switches &&
           (facts.targets[STEP_SCALE] == raised << TARGET_NUMBER_OF_CAPACITY ||
            capacity_may_continue(state, service, kind, to)) &&
           (facts.steps[STEP_CAPACITY] != 0) == (raised != 0) &&
           facts.targets[STEP_LOWER] ==
               (kind == EXECUTION_STANDBY ? lowered_target_bits(spec) : 0) &&
           (facts.steps[STEP_READMIT] != 0) == readmits &&
           (facts.steps[STEP_BEFORE_SWITCH] != 0) == has_before_switch(state, service, kind, to) &&
           (facts.steps[STEP_WRITABLE] != 0) ==
               (facts.steps[STEP_BEFORE_SWITCH] != 0 && spec->database_count > 0) &&
           (facts.steps[STEP_LEASE] != 0) ==
               (!stands_by && lease_must_run_out(state, service, to)) &&
           (waived || facts.targets[STEP_SETTLE] == (stands_by ? 0 : all_debts)) &&
           fences_are_sound(spec, &facts, kind,
                            leaves_zones_alone(&state->services[service], kind, to)) &&
           promotion_is_sound(plan, &facts, promotion) &&
           needs_are_sound(plan, &facts, kind, passes_zone_debts(state, service, kind, to));
}
