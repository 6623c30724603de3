/* Merges what all nodes have reported about a replica set into one view (policy_merge_set_view in
 * core/policy.h). The view has the newest config that any node has read, and for each member the
 * newest answer that any node has received. judge.c then judges the view.
 *
 * A report doesn't say at what time something was observed, but how long ago (an age). `late_ms`,
 * the time since a report reached the leader, is added to each age in that report. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/policy.h"

/* Returns how long a member's answer counts as fresh: two polling intervals, one timeout, and
 * the time that a report takes to reach the leader. */
static uint64_t mongo_fresh_ms(const struct spec_mongo *mongo) {
    return 2 * (uint64_t)mongo->interval_ms + mongo->timeout_ms + REPORT_INTERVAL_MS;
}

/* Adds by_ms to an age. The result saturates at MONGO_AGE_NEVER. */
static uint32_t add_to_age(uint32_t age_ms, uint64_t by_ms) {
    return age_ms == MONGO_AGE_NEVER || by_ms >= MONGO_AGE_NEVER - age_ms
               ? MONGO_AGE_NEVER
               : age_ms + (uint32_t)by_ms;
}

/* Returns true if `a` has a newer replica set config than `b`. Configs are ordered as MongoDB
 * orders them: by election term, and then by config version. If either config has no term, the
 * version alone decides. A config has no term if it was forced, or comes from a server older than
 * 4.4. */
static bool config_is_newer(const struct mongo_facts *a, const struct mongo_facts *b) {
    if (a->member_total == 0 || b->member_total == 0) {
        return a->member_total > b->member_total;
    }
    if (a->config_term != 0 && b->config_term != 0 && a->config_term != b->config_term) {
        return a->config_term > b->config_term;
    }
    return a->config_version > b->config_version;
}

/* Returns what the node's current report says about the service's replica set, or NULL. */
static const struct mongo_facts *reported_set_facts(const struct state *state,
                                                    const struct policy_input *input,
                                                    uint32_t service, uint32_t node,
                                                    uint64_t *ret_late_ms) {
    const struct report *report = policy_current_report(state, input, node, ret_late_ms);
    return report == NULL ? NULL : &report->mongo[service];
}

static const struct mongo_member *find_member(const struct mongo_facts *facts,
                                              const struct mongo_member *like) {
    for (uint32_t i = 0; i < facts->member_count && i < MONGO_MEMBER_MAX; i++) {
        if (facts->members[i].id == like->id && text_equal(facts->members[i].host, like->host)) {
            return &facts->members[i];
        }
    }
    return NULL;
}

/* `a` and `b` are two nodes' observations of the same member. Returns true if `a` is newer than
 * `b`, that is, if the member has answered a's node more recently.
 *
 * A member may never have answered either node. Other members still report its position in the
 * oplog. In that case, the observation with the more recent report of that position is the newer
 * one. */
static bool is_newer_observation(const struct mongo_member *a, uint64_t a_late_ms,
                                 const struct mongo_member *b) {
    uint32_t age = add_to_age(a->age_ms, a_late_ms);
    if (age != b->age_ms) {
        return age < b->age_ms;
    }
    return age == MONGO_AGE_NEVER && add_to_age(a->optime_age_ms, a_late_ms) < b->optime_age_ms;
}

/* `to` and `from` are two nodes' observations of the same member. Keeps in `to` the most recent
 * time at which either node saw the member rolling back writes. */
static void merge_rollback_age(struct mongo_member *to, const struct mongo_member *from,
                               uint64_t late_ms) {
    uint32_t age_ms = add_to_age(from->rollback_age_ms, late_ms);
    to->rollback_age_ms = age_ms < to->rollback_age_ms ? age_ms : to->rollback_age_ms;
}

/* Replaces the observation of a member in `to` with another node's observation, `from`. It keeps
 * the member's settings (region, priority, vote and so on), which come from the newest config, and
 * rollback_age_ms and recent_lag_ms, which are already merged. */
static void copy_member_observation(struct mongo_member *to, const struct mongo_member *from,
                                    uint64_t late_ms) {
    struct mongo_member configured = *to;
    *to = *from;
    to->region = configured.region;
    to->priority_milli = configured.priority_milli;
    to->votes = configured.votes;
    to->hidden = configured.hidden;
    to->arbiter = configured.arbiter;
    to->delay_s = configured.delay_s;
    to->kept_out = configured.kept_out;
    to->rollback_age_ms = configured.rollback_age_ms;
    to->recent_lag_ms = configured.recent_lag_ms;
    to->age_ms = add_to_age(from->age_ms, late_ms);
    to->optime_age_ms = add_to_age(from->optime_age_ms, late_ms);
}

/* Merges what two nodes know about the primary. The node that saw a primary more recently wins. If
 * that node has not measured the primary's write rate, the rate is taken from the other node,
 * provided that both saw the same primary. */
static void merge_primary(struct mongo_facts *into, const struct mongo_facts *from,
                          uint64_t late_ms) {
    bool same = from->primary == into->primary && from->primary_term == into->primary_term;
    bool newer = add_to_age(from->primary_age_ms, late_ms) < into->primary_age_ms;
    bool counted = from->write_rate_milli != MONGO_RATE_UNKNOWN;
    bool wanted = into->write_rate_milli == MONGO_RATE_UNKNOWN;
    if ((newer && (counted || !same)) || (same && wanted)) {
        into->write_rate_milli = from->write_rate_milli;
    }
    if (newer) {
        into->primary = from->primary;
        into->primary_age_ms = add_to_age(from->primary_age_ms, late_ms);
        into->primary_term = from->primary_term;
    }
}

/* Merges what one more node has reported about the replica set (`from`) into `into`. `into` already
 * has the newest config that any node has read. */
static void merge_set_facts(struct mongo_facts *into, const struct mongo_facts *from,
                            uint64_t late_ms) {
    for (uint32_t i = 0; i < into->member_count; i++) {
        const struct mongo_member *other = find_member(from, &into->members[i]);
        if (other == NULL) {
            continue;
        }
        merge_rollback_age(&into->members[i], other, late_ms);
        uint32_t *lag_ms = &into->members[i].recent_lag_ms;
        *lag_ms = other->recent_lag_ms > *lag_ms ? other->recent_lag_ms : *lag_ms;
        if (is_newer_observation(other, late_ms, &into->members[i])) {
            copy_member_observation(&into->members[i], other, late_ms);
        }
    }
    merge_primary(into, from, late_ms);
    if (add_to_age(from->write_age_ms, late_ms) < into->write_age_ms) {
        into->write_age_ms = add_to_age(from->write_age_ms, late_ms);
        into->write_took_ms = from->write_took_ms;
    }
    bool same_config = from->config_version == into->config_version &&
                       from->config_term == into->config_term && from->member_total != 0;
    into->config_committed = into->config_committed || (same_config && from->config_committed);
    into->oplog_window_s = into->oplog_window_s == 0 ? from->oplog_window_s : into->oplog_window_s;
    into->default_w = into->default_w == 0 ? from->default_w : into->default_w;
    into->mode_needs |= same_config ? from->mode_needs : 0;
    if (same_config && into->fence_epoch == 0) {
        into->fence_epoch = from->fence_epoch;
    }
}

/* Marks a member as silent if only overdue reports still say that it answers. This matters when a
 * region dies together with its node, because that node's last report still says that the region's
 * members answer.
 *
 * A report is overdue if a report that calls the member silent arrived more than one and a half
 * report intervals after it. */
static void discount_overdue_answers(const struct state *state, const struct policy_input *input,
                                     uint32_t service, struct mongo_facts *facts) {
    for (uint32_t i = 0; i < facts->member_count; i++) {
        /* least_ms[false] is the age of the newest report that calls this member silent.
         * least_ms[true] is the age of the newest report that says the member answers. */
        uint64_t least_ms[2] = {REPORT_EXPIRE_MS, REPORT_EXPIRE_MS};
        uint64_t late_ms = 0;
        for (uint32_t n = 0; n < state->node_count; n++) {
            const struct mongo_facts *from = reported_set_facts(state, input, service, n, &late_ms);
            const struct mongo_member *found =
                from == NULL ? NULL : find_member(from, &facts->members[i]);
            if (found != NULL && late_ms < least_ms[found->answers]) {
                least_ms[found->answers] = late_ms;
            }
        }
        if (least_ms[true] > least_ms[false] + REPORT_INTERVAL_MS + REPORT_INTERVAL_MS / 2) {
            facts->members[i].answers = false;
        }
    }
}

static bool is_fresh(const struct mongo_member *member, uint64_t fresh_ms) {
    return member->answers && member->age_ms <= fresh_ms;
}

/* Returns the index of the writable primary, or NONE_INDEX. A primary that was cut off or suspended
 * may still claim the role, so the claim is ignored if another answering member knows a newer
 * MongoDB election term. */
static uint32_t find_primary(const struct mongo_facts *facts) {
    uint32_t primary = NONE_INDEX;
    uint64_t term = 0;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        term = member->answers && member->term > term ? member->term : term;
        if (member->answers && member->writable && member->state == MONGO_PRIMARY &&
            (primary == NONE_INDEX || member->term > facts->members[primary].term)) {
            primary = i;
        }
    }
    return primary != NONE_INDEX && facts->members[primary].term < term ? NONE_INDEX : primary;
}

/* Sets view->head to the newest known position in the replica set's oplog. That is the primary's
 * position or, if there is no primary, the newest position of any member. */
static void find_head(struct mongo_view *view) {
    const struct mongo_facts *facts = &view->facts;
    view->head_age_ms = MONGO_AGE_NEVER;
    if (view->primary != NONE_INDEX) {
        view->head = facts->members[view->primary].optime;
        view->head_age_ms = facts->members[view->primary].optime_age_ms;
    }
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_optime *optime = &facts->members[i].optime;
        if (view->primary == NONE_INDEX && mongo_optime_compare(optime, &view->head) > 0) {
            view->head = *optime;
            /* The set has no primary now. The last primary may have accepted writes after it last
             * answered a node, and no other member may have them. So view->head is only as fresh as
             * the last primary's last answer, and gets the age of that answer. */
            view->head_age_ms = facts->primary_age_ms;
        }
    }
    if (view->head.seconds == 0) {
        view->head_age_ms = MONGO_AGE_NEVER;
    }
}

void mongo_view_of(const struct mongo_facts *facts, uint64_t fresh_ms, struct mongo_view *ret) {
    memset(ret, 0, sizeof *ret);
    ret->facts = *facts;
    for (uint32_t i = 0; i < ret->facts.member_count; i++) {
        struct mongo_member *member = &ret->facts.members[i];
        if (!is_fresh(member, fresh_ms)) {
            member->answers = false;
            member->writable = false;
            member->state = MONGO_UNKNOWN;
        }
    }
    ret->primary = find_primary(&ret->facts);
    find_head(ret);
}

void policy_merge_set_view(const struct state *state, const struct policy_input *input,
                           uint32_t service, struct mongo_view *ret) {
    assert(service < SERVICE_MAX);
    const struct mongo_facts *newest = NULL;
    uint64_t newest_late_ms = 0;
    uint64_t late_ms = 0;
    memset(ret, 0, sizeof *ret);
    if (!state->spec.services[service].mongo.used) {
        return;
    }
    ret->primary = NONE_INDEX;
    ret->head_age_ms = MONGO_AGE_NEVER;
    ret->facts.primary = NONE_INDEX;
    ret->facts.primary_age_ms = MONGO_AGE_NEVER;
    ret->facts.write_age_ms = MONGO_AGE_NEVER;
    ret->facts.write_rate_milli = MONGO_RATE_UNKNOWN;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct mongo_facts *facts = reported_set_facts(state, input, service, n, &late_ms);
        if (facts != NULL && facts->member_total > 0 &&
            (newest == NULL || config_is_newer(facts, newest))) {
            newest = facts;
            newest_late_ms = late_ms;
        }
    }
    /* If no node has read the replica set's config, return with member_total still 0, which means
     * that nothing is known about the set. */
    if (newest == NULL) {
        return;
    }
    ret->facts = *newest;
    struct mongo_facts *facts = &ret->facts;
    facts->member_count =
        facts->member_count < MONGO_MEMBER_MAX ? facts->member_count : MONGO_MEMBER_MAX;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        facts->members[i].age_ms = add_to_age(facts->members[i].age_ms, newest_late_ms);
        facts->members[i].optime_age_ms =
            add_to_age(facts->members[i].optime_age_ms, newest_late_ms);
        facts->members[i].rollback_age_ms =
            add_to_age(facts->members[i].rollback_age_ms, newest_late_ms);
    }
    facts->primary_age_ms = add_to_age(facts->primary_age_ms, newest_late_ms);
    facts->write_age_ms = add_to_age(facts->write_age_ms, newest_late_ms);
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct mongo_facts *other = reported_set_facts(state, input, service, n, &late_ms);
        if (other != NULL && other != newest) {
            merge_set_facts(facts, other, late_ms);
        }
    }
    discount_overdue_answers(state, input, service, facts);
    if (!spec_writes_config(&state->spec.services[service].mongo)) {
        /* This service keeps no fence in the set. A fence that is there may be another service's,
         * whose epochs are unrelated, so ignore it. */
        facts->fence_epoch = 0;
    }
    struct mongo_facts together = *facts;
    mongo_view_of(&together, mongo_fresh_ms(&state->spec.services[service].mongo), ret);
    ret->feature_level = state->feature_level;
}
