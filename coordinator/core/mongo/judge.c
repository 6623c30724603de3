/* Judges a view of a replica set (the nodes' merged observations, see view.c) for a move. It finds
 * which member to promote and by which method, whether the gates about the set pass, and whether a
 * member may be readmitted. The leader calls these functions with its current view. Every node
 * calls them again with the view in the log entry when it applies that entry, so their results must
 * depend only on their arguments. */

#include <assert.h>

#include "base/text.h"
#include "core/mongo_count.h"
#include "past/past.h"
#include "plan_rules.h"

/* The number that stands for MongoDB 4.4. From that release on, a replica set's configs are ordered
 * by election term and then by config version, and a new config may change only one voter. */
#define SAFE_RECONFIG_VERSION 404

const char *mongo_case_text(enum mongo_case kind) {
    static const char *const texts[] = {"none",     "there",  "handover",
                                        "election", "forced", "nobody"};
    static_assert(sizeof texts / sizeof texts[0] == MONGO_CASE_COUNT, "one text a case");
    return (unsigned)kind < MONGO_CASE_COUNT ? texts[kind] : "?";
}

/* During a promotion, Noctua keeps the other members from standing for election for a few seconds.
 * These are the shortest and the longest such time.
 *
 * MongoDB requires a primary's step-down to last longer than the primary's wait for the secondaries
 * to catch up. Both are given in whole seconds, so the shortest possible step-down is 2 s. */
#define HOLD_LEAST_S 2
#define HOLD_MOST_S 10

uint32_t mongo_hold_s(const struct mongo_facts *facts) {
    uint32_t seconds = facts->election_timeout_ms / 1000;
    return seconds < HOLD_LEAST_S ? HOLD_LEAST_S : seconds > HOLD_MOST_S ? HOLD_MOST_S : seconds;
}

/* Returns true if `a` is a better member to promote than `b`. The member with the newer optime
 * (position in the oplog) wins, then the one with the higher priority, then the one with the lower
 * ID. */
static bool is_better_candidate(const struct mongo_member *a, const struct mongo_member *b) {
    int order = mongo_optime_compare(&a->optime, &b->optime);
    if (order == 0 && a->priority_milli != b->priority_milli) {
        order = a->priority_milli > b->priority_milli ? 1 : -1;
    }
    return order != 0 ? order > 0 : a->id < b->id;
}

/* Returns true if a person has declared dead exactly those members that don't answer, and the spec
 * allows a forced reconfiguration. It also requires that `view` lists every member of the set,
 * because the forced config has to name all surviving members. */
static bool declaration_holds(const struct spec_mongo *mongo, const struct mongo_view *view) {
    const struct mongo_facts *facts = &view->facts;
    if (view->dead == 0 || spec_forbids_force(mongo) != NULL ||
        facts->member_total != facts->member_count) {
        return false;
    }
    uint32_t silent = 0;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        silent |= facts->members[i].answers ? 0 : UINT32_C(1) << i;
    }
    return silent == view->dead;
}

/* Adds one member to the summary of the replica set in *ret: the counts of members that are silent
 * or rolling back, the range of server versions, and the worst replication lag. */
static void add_member_to_verdict(const struct mongo_view *view, const struct mongo_member *member,
                                  struct mongo_verdict *ret) {
    ret->silent += !member->answers;
    ret->rolling_back += member->answers && member->state == MONGO_ROLLBACK;
    if (member->answers && member->version != 0) {
        bool first = ret->newest == 0;
        ret->oldest = first || member->version < ret->oldest ? member->version : ret->oldest;
        ret->newest = member->version > ret->newest ? member->version : ret->newest;
    }
    if (mongo_member_has_data(member) && member->delay_s == 0) {
        uint64_t lag = mongo_lag_ms(&view->head, &member->optime);
        ret->worst_lag_ms = lag > ret->worst_lag_ms ? lag : ret->worst_lag_ms;
    }
}

static enum mongo_case find_promotion_case(const struct mongo_view *view, uint32_t to,
                                           const struct mongo_verdict *verdict) {
    if (view->primary != NONE_INDEX && view->facts.members[view->primary].region == to) {
        return MONGO_CASE_THERE;
    }
    if (verdict->member == NONE_INDEX) {
        return MONGO_CASE_NOBODY;
    }
    if (verdict->voters_alive < verdict->need) {
        return MONGO_CASE_FORCED;
    }
    return view->primary != NONE_INDEX ? MONGO_CASE_HANDOVER : MONGO_CASE_ELECTION;
}

static const struct mongo_verdict empty_verdict = {
    .member = NONE_INDEX, .lag_ms = UINT64_MAX, .age_ms = UINT64_MAX};

/* Counts the members that are not in the bit set `left_out`, and chooses the member to promote in
 * the region `to`. */
static void count_members(const struct mongo_view *view, uint32_t to, uint32_t left_out,
                          struct mongo_verdict *ret) {
    *ret = empty_verdict;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        if ((left_out >> i & 1) != 0) {
            continue;
        }
        add_member_to_verdict(view, member, ret);
        bool electable = member->region == to && mongo_member_is_electable(member);
        ret->electable += electable;
        if (electable && mongo_member_has_data(member) &&
            (ret->member == NONE_INDEX ||
             is_better_candidate(member, &view->facts.members[ret->member]))) {
            ret->member = i;
        }
    }
    struct mongo_count count = mongo_count(&view->facts, mongo_premise_of(view, left_out));
    ret->voters = count.voters;
    ret->need = count.need;
    ret->voters_alive = count.voters_alive;
    ret->data_voters = count.data_voters;
    ret->data_need = count.data_need;
    ret->data_alive = count.data_alive;
}

void mongo_judge(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                 struct mongo_verdict *ret) {
    *ret = empty_verdict;
    if (!mongo->used) {
        return;
    }
    count_members(view, to, 0, ret);
    ret->kind = find_promotion_case(view, to, ret);
    if (ret->kind == MONGO_CASE_FORCED && declaration_holds(mongo, view)) {
        count_members(view, to, view->dead, ret);
        /* The call above has counted again, without the members that were declared dead. It has
         * also cleared ret->kind. Restore that value, because the replica set still needs a forced
         * reconfiguration. */
        ret->kind = MONGO_CASE_FORCED;
        ret->declared = true;
    }
    ret->leaderless_ms = view->primary != NONE_INDEX ? 0 : view->facts.primary_age_ms;
    if (ret->kind == MONGO_CASE_THERE) {
        ret->member = view->primary;
    }
    if (ret->member != NONE_INDEX) {
        const struct mongo_member *member = &view->facts.members[ret->member];
        uint32_t age = view->head_age_ms;
        age = member->optime_age_ms > age ? member->optime_age_ms : age;
        ret->lag_ms = mongo_lag_ms(&view->head, &member->optime);
        ret->age_ms = age == MONGO_AGE_NEVER ? UINT64_MAX : age;
    }
}

bool mongo_is_far_behind(const struct mongo_view *view, const struct mongo_verdict *verdict) {
    return verdict->kind == MONGO_CASE_HANDOVER && verdict->lag_ms != UINT64_MAX &&
           verdict->lag_ms > UINT64_C(1000) * mongo_hold_s(&view->facts);
}

bool mongo_writes_alone(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                        uint32_t skipped_gates) {
    struct mongo_verdict verdict;
    mongo_judge(mongo, view, to, &verdict);
    return !past_lacks_set_safeguards(view) && (skipped_gates & GATE_BIT(GATE_MONGO_DATA)) != 0 &&
           verdict.data_alive < verdict.data_need;
}

bool mongo_is_old_side(const struct service *service, const struct mongo_view *view) {
    const struct fence fence = {.epoch = view->facts.fence_epoch};
    return !past_lacks_set_safeguards(view) && fence.epoch != 0 &&
           fence_is_of_old_side(&fence, service->forced_epoch);
}

static struct gate_reading at_least(uint64_t value, uint64_t limit) {
    return (struct gate_reading){
        .result = value >= limit ? GATE_PASS : GATE_FAIL, .value = value, .limit = limit};
}

static struct gate_reading at_most(uint64_t value, uint64_t limit) {
    return (struct gate_reading){
        .result = value <= limit ? GATE_PASS : GATE_FAIL, .value = value, .limit = limit};
}

static struct gate_reading read_lag(const struct spec_mongo *mongo,
                                    const struct mongo_verdict *verdict) {
    bool pass = verdict->lag_ms <= mongo->max_lag_ms && verdict->age_ms <= mongo->max_lag_age_ms;
    return (struct gate_reading){.result = pass ? GATE_PASS : GATE_FAIL,
                                 .value = verdict->lag_ms,
                                 .limit = mongo->max_lag_ms,
                                 .age_ms = verdict->age_ms,
                                 .age_limit_ms = mongo->max_lag_age_ms};
}

/* Returns the bits of the gates that don't apply to this service. Its key `steer` may forbid Noctua
 * to write the replica set's config, or to promote a member. The gates that guard those steps are
 * then not needed. */
static uint32_t inapplicable_gates(const struct spec_mongo *mongo) {
    const uint32_t of_config = GATE_BIT(GATE_MONGO_CONFIG) | GATE_BIT(GATE_MONGO_VERSIONS);
    const uint32_t of_promotion = GATE_BIT(GATE_REPLICATION_LAG) | GATE_BIT(GATE_MONGO_MEMBER) |
                                  GATE_BIT(GATE_MONGO_ROLLBACK) | GATE_BIT(GATE_MONGO_OPLOG);
    return (spec_writes_config(mongo) ? 0 : of_config) | (spec_promotes(mongo) ? 0 : of_promotion);
}

void mongo_read_gates(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                      struct gate_reading gates[GATE_COUNT]) {
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        if (gate_is_of_database((enum gate)gate)) {
            gates[gate] = (struct gate_reading){.result = GATE_NOT_APPLICABLE};
        }
    }
    if (!mongo->used) {
        return;
    }
    struct mongo_verdict verdict;
    mongo_judge(mongo, view, to, &verdict);
    gates[GATE_REPLICATION_LAG] = read_lag(mongo, &verdict);
    gates[GATE_MONGO_MEMBER] = at_least(verdict.member != NONE_INDEX, 1);
    gates[GATE_MONGO_MAJORITY] = at_least(verdict.voters_alive, verdict.need);
    gates[GATE_MONGO_DATA] = at_least(verdict.data_alive, verdict.data_need);
    gates[GATE_MONGO_ROLLBACK] = at_most(verdict.rolling_back, 0);
    bool has_mixed_config_rules =
        verdict.oldest < SAFE_RECONFIG_VERSION && verdict.newest >= SAFE_RECONFIG_VERSION;
    gates[GATE_MONGO_VERSIONS] = at_most(
        verdict.newest, has_mixed_config_rules ? SAFE_RECONFIG_VERSION - 1 : verdict.newest);
    if (view->facts.oplog_window_s != 0) {
        gates[GATE_MONGO_OPLOG] =
            at_most(verdict.worst_lag_ms, UINT64_C(1000) * view->facts.oplog_window_s);
    }
    if (verdict.voters_alive >= verdict.need) {
        /* The gate mongo_config requires that the replica set's current config is committed. A
         * forced reconfiguration (verdict.declared) doesn't need that, because it replaces the
         * config in any case. */
        if (!verdict.declared) {
            gates[GATE_MONGO_CONFIG] = at_least(view->facts.config_committed, 1);
        }
        /* A set without a primary holds an election by itself. Noctua intervenes only after twice
         * the set's election timeout. */
        uint64_t bound_ms = 2 * (uint64_t)view->facts.election_timeout_ms;
        gates[GATE_MONGO_ELECTION] = at_least(verdict.leaderless_ms, bound_ms);
        if (view->primary != NONE_INDEX) {
            gates[GATE_MONGO_ELECTION].result = GATE_PASS;
        }
    }
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        if ((inapplicable_gates(mongo) & GATE_BIT(gate)) != 0) {
            gates[gate] = (struct gate_reading){.result = GATE_NOT_APPLICABLE};
        }
    }
}

static bool was_left_out(const struct service *service, const char *host) {
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        if (text_equal(service->left_out[i].host, host)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the replica set could still acknowledge writes with the write concern "majority"
 * after the member at `index` got a vote. */
static bool writes_go_on_with_vote(const struct mongo_view *view, uint32_t index) {
    struct mongo_facts after = view->facts;
    after.members[index].votes = true;
    struct mongo_count count = mongo_count(&after, mongo_premise_of(view, 0));
    return count.data_alive >= count.data_need;
}

/* Returns the reason why the readmitted member at `index` can't get its vote back yet, or NULL if
 * it can. */
static const char *vote_refusal(const struct spec_mongo *mongo, const struct mongo_view *view,
                                uint32_t index) {
    assert(index < MONGO_MEMBER_MAX);
    const struct mongo_member *member = &view->facts.members[index];
    bool counts_delay = !past_lacks_set_safeguards(view);
    if (!member->answers || member->state != MONGO_SECONDARY) {
        return member->answers
                   ? "it is no secondary yet: `status` shows its state, and its own log says why"
                   : "it doesn't answer";
    }
    uint64_t max_lag_ms = mongo->max_lag_ms + (counts_delay ? UINT64_C(1000) * member->delay_s : 0);
    bool is_old = member->optime_age_ms > mongo->max_lag_age_ms;
    if (is_old || mongo_lag_ms(&view->head, &member->optime) > max_lag_ms) {
        return is_old ? "its lag wasn't measured within max_lag_age"
                      : "it is behind by more than max_lag: it has to catch up first";
    }
    if (counts_delay && member->delay_s > 0 && !writes_go_on_with_vote(view, index)) {
        return "it is delayed, and majority writes would wait for it: readmit the others first";
    }
    return NULL;
}

const char *mongo_readmit_refusal(const struct state *state, uint32_t service,
                                  const struct mongo_view *view) {
    assert(service < SERVICE_MAX);
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
    const struct mongo_facts *facts = &view->facts;
    const struct mongo_member *member = NULL;
    struct mongo_verdict verdict;
    if (mongo->steer != MONGO_STEER_CONFIG) {
        return "Noctua writes the set's config only with `steer: config`";
    }
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (text_equal(facts->members[i].host, view->readmit)) {
            member = &facts->members[i];
        }
    }
    if (member == NULL && !was_left_out(&state->services[service], view->readmit)) {
        return "it is no member of the set, and none that a forced reconfiguration left out";
    }
    if (member != NULL && !member->kept_out) {
        return "it is in the set with all that its config says";
    }
    mongo_judge(mongo, view, NONE_INDEX, &verdict);
    if (verdict.voters_alive < verdict.need) {
        return "the set has no majority, so nothing can be changed now";
    }
    if (view->primary == NONE_INDEX) {
        return "the set has no primary, so nothing can be changed now";
    }
    if (member == NULL) {
        /* The member was left out of the config, so the nodes' observations in `view` don't include
         * it. Allow the readmission; the MongoDB driver will check whether the member answers. */
        return NULL;
    }
    return vote_refusal(mongo, view, (uint32_t)(member - facts->members));
}
