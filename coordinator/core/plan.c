#include <string.h>

#include "apply/apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "core/lease.h"
#include "mongo/judge.h"
#include "old_moves.h"
#include "plan_rules.h"

/* Named by its kind and what is added to that: "dns", "dns-2", "adopt-set". */
static uint32_t add_step(struct plan *plan, enum step_kind kind, const char *suffix) {
    uint32_t i = plan->count++;
    const char *word = step_kinds[kind].word;
    memset(&plan->steps[i], 0, sizeof plan->steps[i]);
    (void)TEXT_COPY(plan->steps[i].name, word);
    (void)text_copy(plan->steps[i].name + strlen(word), NAME_SIZE - strlen(word), suffix);
    plan->steps[i].kind = kind;
    plan->steps[i].zone = NONE_INDEX;
    plan->steps[i].debt = NONE_INDEX;
    return i;
}

static uint32_t add_numbered(struct plan *plan, enum step_kind kind, uint32_t number) {
    char suffix[] = {'-', (char)('1' + number), '\0'};
    return add_step(plan, kind, number == 0 ? "" : suffix);
}

_Static_assert(ZONE_MAX < 9 && DEBT_MAX < 9, "one digit is enough for a step's name");
_Static_assert(1 + DEBT_MAX + ZONE_MAX + 2 + 5 + CAPACITY_MAX + 1 <= STEP_MAX,
               "every derived plan fits");

static uint64_t bit_of(uint32_t step) {
    return UINT64_C(1) << step;
}

/* "scale-app", "lower-app", for the capacities among the bits of `places`. */
static void add_copies(const struct spec_service *spec, enum step_kind kind, uint32_t places,
                       struct plan *plan) {
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        if ((places >> i & 1) == 0 || (kind == STEP_LOWER && !spec->capacity[i].has_standby)) {
            continue;
        }
        char suffix[NAME_SIZE] = "-";
        (void)text_copy(suffix + 1, sizeof suffix - 1, spec->capacity[i].name);
        uint32_t step = add_step(plan, kind, suffix);
        plan->steps[step].zone = PLACE_OF_CAPACITY + i;
        plan->steps[step].continue_on_failure = kind == STEP_SCALE;
    }
}

/* Capacity is raised first, and beside all else. Returns what the switch waits for. */
static uint64_t add_capacity(const struct spec_service *spec, enum execution_kind kind,
                             struct plan *plan) {
    if (kind == EXECUTION_STANDBY) {
        add_copies(spec, STEP_LOWER, UINT32_MAX, plan);
    }
    if (spec->capacity_count == 0 || !execution_kind_moves(kind)) {
        return 0;
    }
    add_copies(spec, STEP_SCALE, UINT32_MAX, plan);
    return bit_of(add_step(plan, STEP_CAPACITY, ""));
}

/* The last move gives way to this execution, and its raise must not end with it. */
static void continue_raise(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to, struct plan *plan) {
    if (plan->count > 0 && capacity_may_continue(state, service, kind, to)) {
        add_copies(&state->spec.services[service], STEP_SCALE,
                   capacity_still_raised(&state->services[service], to), plan);
    }
}

/* Returns its bit, or none without a latch. Only what prepares it waits for it: the bucket may not
 * be there yet, or be gone with its region. */
static uint64_t add_latch(const struct spec_service *spec, enum step_kind kind, uint64_t needs,
                          enum execution_kind of, struct plan *plan) {
    if (!spec_has_latch(spec)) {
        return 0;
    }
    uint32_t step = add_step(plan, kind, "-latch");
    plan->steps[step].zone = PLACE_OF_LATCH;
    plan->steps[step].needs = needs;
    plan->steps[step].continue_on_failure = of != EXECUTION_PREPARE;
    return bit_of(step);
}

/* Fences beside every zone, the replica set and the latch, or out again; of what prepares the
 * latch, in its object alone. Returns the bits of those that must be there first. */
static uint64_t add_marks(const struct spec_service *spec, enum execution_kind of, uint64_t before,
                          struct plan *plan) {
    enum step_kind kind = of == EXECUTION_RELEASE ? STEP_UNMARK : STEP_ADOPT;
    uint64_t marks = 0;
    if (of == EXECUTION_PREPARE) {
        return add_latch(spec, kind, before, of, plan);
    }
    for (uint32_t i = 0; i < spec->zone_count; i++) {
        uint32_t step = add_numbered(plan, kind, i);
        plan->steps[step].zone = i;
        plan->steps[step].needs = before;
        marks |= bit_of(step);
    }
    if (spec_writes_config(&spec->mongo)) {
        uint32_t step = add_step(plan, kind, "-set");
        plan->steps[step].zone = PLACE_OF_SET;
        plan->steps[step].needs = before;
        marks |= bit_of(step);
    }
    (void)add_latch(spec, kind, before, of, plan);
    return marks;
}

/* The records of each zone, and the latch beside them: neither waits for the other. */
static void add_traffic(const struct spec_service *spec, enum execution_kind kind, uint64_t needs,
                        struct plan *plan) {
    for (uint32_t i = 0; i < spec->zone_count; i++) {
        uint32_t step = add_numbered(plan, STEP_DNS, i);
        plan->steps[step].zone = i;
        plan->steps[step].needs = needs;
    }
    if (kind != EXECUTION_PREPARE) {
        (void)add_latch(spec, STEP_DNS, needs, kind, plan);
    }
}

/* A debt at the latch holds up nothing else: its region may be the one that has died, and whatever
 * the latch is to say makes the old request void. */
static void latch_waits_for(struct plan *plan, uint64_t debts) {
    for (uint32_t i = 0; i < plan->count; i++) {
        plan->steps[i].needs |= plan->steps[i].zone == PLACE_OF_LATCH ? debts : 0;
    }
}

/* A failover doesn't wait for debts at zones, since Route 53's API may have died with the region.
 * Only its records wait for those debts. */
static bool passes_zone_debts(const struct state *state, uint32_t service, enum execution_kind kind,
                              uint32_t to) {
    return kind == EXECUTION_FAILOVER &&
           (state->feature_level >= 4 || old_move_passes_zone_debts(state, service, to));
}

static void zones_wait_for(struct plan *plan, uint64_t debts) {
    for (uint32_t i = 0; i < plan->count; i++) {
        plan->steps[i].needs |= plan->steps[i].zone < ZONE_MAX ? debts : 0;
    }
}

/* Bits of the steps that settle debts, by who waits for them. */
struct settling {
    uint64_t all, latch, zones;
};

static struct settling add_debts(const struct service *service, bool prepares, bool passes_zones,
                                 uint64_t needs, struct plan *plan) {
    struct settling settling = {0};
    for (uint32_t i = 0; i < debts_count(service); i++) {
        uint32_t step = add_numbered(plan, STEP_SETTLE, i);
        plan->steps[step].debt = i;
        plan->steps[step].needs = needs;
        if (debts_place(service, i) == DEBT_AT_LATCH && !prepares) {
            plan->steps[step].continue_on_failure = true;
            settling.latch |= bit_of(step);
        } else if (passes_zones && debts_place(service, i) == DEBT_AT_ZONE) {
            settling.zones |= bit_of(step);
        } else {
            settling.all |= bit_of(step);
        }
    }
    return settling;
}

static uint32_t add_on_set(struct plan *plan, enum step_kind kind, uint64_t needs) {
    uint32_t step = add_step(plan, kind, "");
    plan->steps[step].zone = PLACE_OF_SET;
    plan->steps[step].needs = needs;
    return step;
}

enum promotion {
    PROMOTION_NONE,   /* no replica set, or nothing is moved */
    PROMOTION_THERE,  /* the primary is in the region already: prefer, write */
    PROMOTION_LAST,   /* prefer, promote, write */
    PROMOTION_FIRST,  /* promote, write; prefer beside it */
    PROMOTION_FORCED, /* force, promote, write */
    PROMOTION_ELECT,  /* the config is somebody else's: promote, write */
    PROMOTION_WAIT,   /* likewise, and nobody is to be promoted: write */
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

/* With all members well the config comes first: whatever becomes of the rest then, the set itself
 * moves its primary to the members of the highest priority. A reconfiguration needs a primary,
 * though, and a member that hangs holds it up for up to a minute (3.6: 5 to 31 s; 4.4: 32 to 64 s):
 * then it comes second, and traffic doesn't wait for it. */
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

/* Armed anywhere but at home, or between two regions, the latch would move traffic away from where
 * the service is. */
static bool may_prepare(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    return spec_has_latch(spec) && s->active == spec->home && !s->half_moved;
}

/* Returns what the switch waits for. */
static uint64_t add_promotion(enum promotion promotion, uint64_t before, struct plan *plan) {
    uint64_t prefer = 0;
    if (promotion == PROMOTION_FORCED) {
        before |= bit_of(add_on_set(plan, STEP_FORCE, before));
    } else if (prefers(promotion) && promotion != PROMOTION_FIRST) {
        prefer = bit_of(add_on_set(plan, STEP_PREFER, before));
    }
    if (promotion == PROMOTION_LAST) {
        before |= prefer;
    }
    if (promotes(promotion)) {
        before |= bit_of(add_on_set(plan, STEP_PROMOTE, before));
    }
    uint64_t write = bit_of(add_on_set(plan, STEP_WRITE, before));
    if (promotion == PROMOTION_FIRST) {
        (void)add_on_set(plan, STEP_PREFER, before);
    }
    return before | write;
}

/* A move to the active region needs the runbook only to undo what it did for another region. */
static bool has_before_switch(const struct state *state, uint32_t service, enum execution_kind kind,
                              uint32_t to) {
    const struct service *s = &state->services[service];
    return state->spec.services[service].before_switch[0] != '\0' && execution_kind_moves(kind) &&
           (to != s->active || s->promoted_away || s->writable != 0);
}

/* After a failure, a failover goes on: users are no better off in the old region. */
static uint64_t add_before_switch(enum execution_kind kind, uint64_t needs, struct plan *plan) {
    uint32_t step = add_step(plan, STEP_BEFORE_SWITCH, "");
    plan->steps[step].needs = needs;
    plan->steps[step].continue_on_failure = kind == EXECUTION_FAILOVER;
    return bit_of(step);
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
    if (kind == EXECUTION_STANDBY) {
        return ret->count > 0 ? CORE_OK : CORE_PLAN;
    }
    /* Steps that everything behind them needs. A switchover begins when the new region is ready. */
    uint64_t before = kind == EXECUTION_SWITCHOVER ? capacity : 0;
    uint64_t lease = 0;
    if (lease_must_run_out(state, service, to)) {
        uint32_t step = add_step(ret, STEP_LEASE, "");
        ret->steps[step].needs = before;
        lease = bit_of(step);
    }
    struct settling debts = {0};
    if ((skipped_gates & GATE_BIT(GATE_DEBTS)) == 0) {
        debts = add_debts(&state->services[service], prepares,
                          passes_zone_debts(state, service, kind, to), before, ret);
    }
    before |= debts.all;
    bool of_marks = execution_kind_marks(kind);
    if (of_marks || prepares) {
        before |= add_marks(spec, kind, before, ret);
    }
    if (promotion != PROMOTION_NONE) {
        before = add_promotion(promotion, before | lease, ret);
    }
    if (has_before_switch(state, service, kind, to)) {
        before |= add_before_switch(kind, before | lease, ret);
    }
    if (readmits) {
        (void)add_on_set(ret, STEP_READMIT, before);
        continue_raise(state, service, kind, to, ret);
        return CORE_OK;
    }
    if (execution_kinds[kind].switches) {
        uint32_t change = add_step(ret, STEP_SWITCH, "");
        ret->steps[change].needs = before | lease | capacity;
        before |= bit_of(change);
    }
    if (!of_marks) {
        add_traffic(spec, kind, before & ~lease, ret);
    }
    latch_waits_for(ret, debts.latch);
    zones_wait_for(ret, debts.zones);
    continue_raise(state, service, kind, to, ret);
    return ret->count > 0 ? CORE_OK : CORE_PLAN;
}

/* By kind of step. */
struct plan_facts {
    uint64_t steps[STEP_KIND_COUNT];  /* bits of steps */
    uint32_t places[STEP_KIND_COUNT]; /* what they work on: bits of its targets' places, or debts */
    uint64_t of_latch, zone_debts;    /* bits of steps */
};

/* False: of another place than its kind's, or the second one there. */
static bool read_step(const struct plan *plan, uint32_t i, const struct spec_service *spec,
                      const struct service *service, struct plan_facts *facts) {
    enum step_kind kind = plan->steps[i].kind;
    uint32_t place = plan->steps[i].zone;
    bool of_zone = place < spec->zone_count;
    bool of_set = place == PLACE_OF_SET && spec->mongo.used;
    bool of_latch = place == PLACE_OF_LATCH && spec_has_latch(spec);
    bool right = false;
    if ((unsigned)kind >= STEP_KIND_COUNT) {
        return false;
    }
    switch (step_kinds[kind].target) {
    case TARGET_NONE:
        place = 0;
        right = true;
        break;
    case TARGET_DEBT:
        place = plan->steps[i].debt;
        right = place < debts_count(service);
        of_latch = right && debts_place(service, place) == DEBT_AT_LATCH;
        facts->zone_debts |= right && debts_place(service, place) == DEBT_AT_ZONE ? bit_of(i) : 0;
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
        right = place >= PLACE_OF_CAPACITY && place - PLACE_OF_CAPACITY < spec->capacity_count;
        break;
    }
    if (!right || (facts->places[kind] >> place & 1) != 0) {
        return false;
    }
    facts->places[kind] |= UINT32_C(1) << place;
    facts->steps[kind] |= bit_of(i);
    facts->of_latch |= of_latch ? bit_of(i) : 0;
    return true;
}

/* Whether all of `steps` are among `needs`. */
static bool needs_all(uint64_t needs, uint64_t steps) {
    return (needs & steps) == steps;
}

/* Nothing of a switchover begins before its capacity is ready; a failover only switches behind it.
 */
static bool waits_for_capacity(const struct plan_facts *facts, enum execution_kind kind,
                               enum step_stage stage, uint64_t needs) {
    bool must = stage == STAGE_SWITCH || (kind == EXECUTION_SWITCHOVER && stage != STAGE_CAPACITY);
    return !must || needs_all(needs, facts->steps[STEP_CAPACITY]);
}

static bool needs_are_sound(const struct plan *plan, const struct plan_facts *facts,
                            enum execution_kind kind, bool passes_zones) {
    const uint64_t *steps = facts->steps;
    uint64_t may_fail = kind == EXECUTION_PREPARE ? 0 : facts->of_latch;
    uint64_t marks = (steps[STEP_ADOPT] | steps[STEP_UNMARK]) & ~may_fail;
    for (uint32_t i = 0; i < plan->count; i++) {
        uint64_t needs = plan->steps[i].needs;
        enum step_stage stage = step_kinds[plan->steps[i].kind].stage;
        if (needs >= bit_of(i)) {
            return false; /* only earlier steps: no circle is possible */
        }
        if (!waits_for_capacity(facts, kind, stage, needs)) {
            return false;
        }
        if (stage == STAGE_CAPACITY) {
            if (needs != 0 ||
                plan->steps[i].continue_on_failure != (plan->steps[i].kind == STEP_SCALE)) {
                return false; /* it holds up nothing but by its own step */
            }
            continue;
        }
        uint64_t others = (facts->of_latch & bit_of(i)) != 0 ? 0 : may_fail;
        bool writes_records = plan->steps[i].kind == STEP_DNS && plan->steps[i].zone < ZONE_MAX;
        others |= passes_zones && !writes_records ? facts->zone_debts : 0;
        if (stage != STAGE_FIRST && !needs_all(needs, steps[STEP_SETTLE] & ~others)) {
            return false;
        }
        if (stage == STAGE_SWITCH &&
            !needs_all(needs,
                       marks | steps[STEP_LEASE] | steps[STEP_WRITE] | steps[STEP_BEFORE_SWITCH])) {
            return false; /* traffic before writes, or while the old region may be written to */
        }
        if (stage == STAGE_DATA && !needs_all(needs, steps[STEP_LEASE])) {
            return false;
        }
        if (plan->steps[i].kind == STEP_WRITE && !needs_all(needs, steps[STEP_PROMOTE])) {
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
            (may_fail & bit_of(i)) == 0) {
            return false; /* a lease, a debt, a fence and the switch can't be passed over */
        }
        if (stage == STAGE_TRAFFIC && !needs_all(needs, steps[STEP_SWITCH] | marks)) {
            return false; /* DNS can't hold the switch up, nor be armed before the latch's fence */
        }
    }
    return true;
}

/* The needs of the one step that has this bit. */
static uint64_t needs_of(const struct plan *plan, uint64_t bit) {
    for (uint32_t i = 0; i < plan->count; i++) {
        if (bit_of(i) == bit) {
            return plan->steps[i].needs;
        }
    }
    return 0;
}

/* Promotes where the facts ask for it, in their order, and writes afterwards. */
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

/* Places of its capacities; of those that may stand by. */
static uint32_t capacities(const struct spec_service *spec, bool standby) {
    uint32_t places = 0;
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        bool counts = !standby || spec->capacity[i].has_standby;
        places |= counts ? UINT32_C(1) << (PLACE_OF_CAPACITY + i) : 0;
    }
    return places;
}

/* Each zone, the replica set and the latch exactly where its kind of execution writes to them. */
static bool fences_are_sound(const struct spec_service *spec, const struct plan_facts *facts,
                             enum execution_kind kind) {
    uint32_t zones = (UINT32_C(1) << spec->zone_count) - 1;
    uint32_t latch = spec_has_latch(spec) ? UINT32_C(1) << PLACE_OF_LATCH : 0;
    uint32_t marks =
        zones | latch | (spec_writes_config(&spec->mongo) ? UINT32_C(1) << PLACE_OF_SET : 0);
    uint32_t dns = execution_kinds[kind].records ? zones | latch : 0;
    uint32_t adopt = kind == EXECUTION_ADOPT ? marks : 0;
    if (kind == EXECUTION_PREPARE) {
        /* The latch's object, and the records only when it has been proved to work. */
        dns = facts->steps[STEP_DNS] != 0 ? zones : 0;
        adopt = latch;
    }
    return facts->places[STEP_DNS] == dns && facts->places[STEP_ADOPT] == adopt &&
           facts->places[STEP_UNMARK] == (kind == EXECUTION_RELEASE ? marks : 0);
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
            !read_step(plan, i, spec, &state->services[service], &facts)) {
            return false;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (text_equal(plan->steps[i].name, plan->steps[j].name)) {
                return false;
            }
        }
    }
    uint32_t all_debts = (UINT32_C(1) << debt_count) - 1;
    bool moves = execution_kind_moves(kind);
    bool stands_by = kind == EXECUTION_STANDBY;
    bool waived = (skipped_gates & GATE_BIT(GATE_DEBTS)) != 0;
    return (facts.steps[STEP_SWITCH] != 0) == execution_kinds[kind].switches &&
           (facts.places[STEP_SCALE] == (moves ? capacities(spec, false) : 0) ||
            capacity_may_continue(state, service, kind, to)) &&
           (facts.steps[STEP_CAPACITY] != 0) == (moves && spec->capacity_count > 0) &&
           facts.places[STEP_LOWER] == (stands_by ? capacities(spec, true) : 0) &&
           (facts.steps[STEP_READMIT] != 0) == readmits &&
           (facts.steps[STEP_BEFORE_SWITCH] != 0) == has_before_switch(state, service, kind, to) &&
           (facts.steps[STEP_LEASE] != 0) ==
               (!stands_by && lease_must_run_out(state, service, to)) &&
           (waived || facts.places[STEP_SETTLE] == (stands_by ? 0 : all_debts)) &&
           fences_are_sound(spec, &facts, kind) && promotion_is_sound(plan, &facts, promotion) &&
           needs_are_sound(plan, &facts, kind, passes_zone_debts(state, service, kind, to));
}
