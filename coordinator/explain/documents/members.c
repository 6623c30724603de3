/* The JSON output about a service's replica set and its members. */
#include "sections.h"
#include "explain/replica_set.h"
#include "explain/words.h"

#include <assert.h>

/* Returns the hosts that a forced reconfiguration left out of the replica set, and that haven't
 * been added back (readmitted). If `imposing` is true, returns only the dangerous ones: if such a
 * host came back, MongoDB could prefer its old config to the current one, and so undo the
 * reconfiguration. */
static json_t *left_out_hosts(const struct service *service, const struct mongo_view *view,
                              bool imposing) {
    json_t *hosts = json_array();
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        const struct left_out *left_out = &service->left_out[i];
        if (set_has_left_out(&view->facts, left_out->host) &&
            (!imposing || set_would_impose(left_out, view))) {
            document_append(hosts, document_text(left_out->host));
        }
    }
    return hosts;
}

/* Returns the time since an event, such as a member's last answer, as a JSON number. Returns null
 * if the event has never happened. */
static json_t *known_age(uint32_t age_ms) {
    return document_number_if(age_ms != MONGO_AGE_NEVER, age_ms);
}

static json_t *member_row(const struct state *state, const struct mongo_view *view,
                          uint32_t index) {
    assert(index < view->facts.member_count);
    const struct mongo_member *member = &view->facts.members[index];
    json_t *row = json_object();
    bool has_data = !member->arbiter;
    document_set(row, "id", member->id == NONE_INDEX ? NULL : document_number(member->id));
    document_set(row, "host", document_text(member->host));
    document_set(row, "region", document_region(state, member->region));
    document_set(row, "state", document_text(mongo_state_text(member->state)));
    document_set(row, "writable", document_bool(index == view->primary));
    document_set(row, "lag_ms",
                 has_data ? document_known(mongo_lag_ms(&view->head, &member->optime)) : NULL);
    document_set(row, "lag_age_ms", known_age(member->optime_age_ms));
    document_set(row, "age_ms", known_age(member->age_ms));
    document_set(row, "priority", json_real(member->priority_milli / 1000.0));
    document_set(row, "votes", document_bool(member->votes));
    document_set(row, "hidden", document_bool(member->hidden));
    document_set(row, "arbiter", document_bool(member->arbiter));
    document_set(row, "delay_s", document_number(member->delay_s));
    document_set(row, "sync_source",
                 member->sync_source == NONE_INDEX ? NULL : document_number(member->sync_source));
    document_set(row, "version", document_number(member->version));
    document_set(row, "trouble", document_text(member->trouble));
    document_set(row, "kept_out", document_bool(member->kept_out));
    document_set(row, "rollback_age_ms", known_age(member->rollback_age_ms));
    document_set(row, "silent_in_rollback",
                 document_bool(mongo_member_fell_silent_in_rollback(member)));
    return row;
}

json_t *document_replica_set(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    struct mongo_view view;
    if (!state->spec.services[service].mongo.used) {
        return json_null();
    }
    facts_view_set(facts, service, &view);
    if (view.facts.member_total == 0) {
        facts_fill_view_with_seeds(facts, service, &view);
    }
    json_t *set = json_object();
    json_t *members = json_array();
    const struct mongo_member *primary =
        view.primary == NONE_INDEX ? NULL : &view.facts.members[view.primary];
    for (uint32_t i = 0; i < view.facts.member_count && i < MONGO_MEMBER_MAX; i++) {
        document_append(members, member_row(state, &view, i));
    }
    document_set(set, "name", document_text(view.facts.set_name));
    document_set(set, "read", document_bool(view.facts.member_total > 0));
    document_set(set, "primary", primary == NULL ? NULL : document_text(primary->host));
    document_set(set, "primary_region",
                 primary == NULL ? NULL : document_region(state, primary->region));
    document_set(set, "config_version", document_number(view.facts.config_version));
    document_set(set, "config_term", document_number(view.facts.config_term));
    document_set(set, "config_committed", document_bool(view.facts.config_committed));
    document_set(set, "oplog_window_s", document_number(view.facts.oplog_window_s));
    document_set(set, "write_age_ms", known_age(view.facts.write_age_ms));
    document_set(set, "write_took_ms", document_number(view.facts.write_took_ms));
    bool counted = view.facts.write_rate_milli != MONGO_RATE_UNKNOWN && view.facts.member_total > 0;
    document_set(set, "writes_per_s",
                 counted ? json_real(view.facts.write_rate_milli / 1000.0) : NULL);
    struct failing_writes failing = facts_failing_writes(facts, service, &view);
    const char *trouble = failing.node_count > 0 ? failing.trouble : view.facts.write_trouble;
    document_set(set, "write_trouble", document_text(trouble));
    document_set(set, "writes_fail", document_bool(failing.node_count > 0));
    struct mongo_verdict verdict;
    mongo_judge(&state->spec.services[service].mongo, &view, NONE_INDEX, &verdict);
    document_set(set, "voters", document_number(verdict.voters));
    document_set(set, "write_majority", document_number(verdict.data_need));
    document_set(set, "voters_answering", document_number(verdict.voters_alive));
    document_set(set, "majority", document_bool(verdict.voters_alive >= verdict.need));
    document_set(set, "member_total", document_number(view.facts.member_total));
    document_set(set, "members", members);
    document_set(set, "left_out", left_out_hosts(&state->services[service], &view, false));
    document_set(set, "imposing", left_out_hosts(&state->services[service], &view, true));
    return set;
}
