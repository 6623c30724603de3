/* Describes a service's replica set and its members, from the nodes' reports, and answers the
 * questions that concerns and `ready` ask about the set. See explain/document_mongo.h. */
#include "explain/document_mongo.h"

#include <assert.h>
#include <stdio.h>

#include "base/text.h"
#include "core/mongo_login.h"
#include "core/mongo_count.h"
#include "config/mongo_uri.h"

void document_view_set(const struct facts *facts, uint32_t service, struct mongo_view *ret) {
    struct policy_input own;
    policy_merge_set_view(facts->state, document_policy_input(facts, &own), service, ret);
}

uint64_t document_set_lag_ms(const struct facts *facts, uint32_t service, uint32_t to) {
    const struct spec_mongo *mongo = &facts->state->spec.services[service].mongo;
    struct mongo_view view;
    struct mongo_verdict verdict;
    if (!spec_promotes(mongo) || to == NONE_INDEX) {
        return UINT64_MAX;
    }
    document_view_set(facts, service, &view);
    mongo_judge(mongo, &view, to, &verdict);
    return verdict.lag_ms;
}

struct mongo_count document_count_without(const struct mongo_facts *facts, uint32_t lost) {
    return mongo_count(
        facts, (struct mongo_premise){.all_are_well = true, .lost = mongo_members_of(facts, lost)});
}

bool document_set_depends_on(const struct mongo_facts *facts, uint32_t lost) {
    struct mongo_count count = document_count_without(facts, lost);
    return count.voters > 0 && count.voters_alive < count.need;
}

bool document_set_stalls_without(const struct mongo_facts *facts, uint32_t lost) {
    struct mongo_count count = document_count_without(facts, lost);
    return count.data_alive < count.data_need;
}

#define SEE_LOG ": event mongo_member in the node's log says why"

static const char *const login_faults[LOGIN_FAULT_COUNT] = {
    [LOGIN_FAULT_NONE] = "the login fails" SEE_LOG,
    [LOGIN_FAULT_REFUSED] = "the server refuses the login, and tells only its own log why",
    [LOGIN_FAULT_NO_RIGHT] = "the login works, but the user lacks a right: grant replSetGetStatus "
                             "and replSetGetConfig",
    [LOGIN_FAULT_ANONYMOUS] = "the server demands a login: add `credentials` to the spec",
    [LOGIN_FAULT_SECRET] = "the secret in `credentials` can't be read" SEE_LOG,
    [LOGIN_FAULT_SECRET_FORM] = "the secret in `credentials` isn't user:password",
    [LOGIN_FAULT_CA_FILE] = "the URI's tlsCAFile can't be used" SEE_LOG,
    [LOGIN_FAULT_KEY_FILE] = "the URI's tlsCertificateKeyFile can't be used" SEE_LOG,
    [LOGIN_FAULT_PASSPHRASE_SECRET] =
        "the URI's tlsCertificateKeyFilePassword can't be read" SEE_LOG,
    [LOGIN_FAULT_NO_PASSPHRASE] = "is encrypted: write it without a passphrase",
    [LOGIN_FAULT_WRONG_PASSPHRASE] = "the URI's tlsCertificateKeyFilePassword doesn't open the key",
};

/* Returns the element of login_faults for the node, or NULL if its login works. */
static const char *find_login_trouble(const struct facts *facts, uint32_t node, uint32_t service) {
    const struct report *report = document_current_report(facts, node);
    for (uint32_t i = 0; report != NULL && i < report->mongo[service].member_count; i++) {
        const char *trouble = report->mongo[service].members[i].trouble;
        if (mongo_trouble_is_login(trouble)) {
            uint32_t fault = report->login_faults[service];
            if (fault == LOGIN_FAULT_NONE && text_equal(trouble, "key_encrypted")) {
                fault = LOGIN_FAULT_NO_PASSPHRASE; /* below feature level 4 */
            }
            return login_faults[fault < LOGIN_FAULT_COUNT ? fault : LOGIN_FAULT_NONE];
        }
    }
    return NULL;
}

static void append_key_file(const struct spec_mongo *mongo, struct buffer *line) {
    struct mongo_uri uri;
    buffer_append_format(line, "%s ",
                         mongo_uri_parse(mongo->uri, &uri) == NULL ? uri.cert_file : "the key");
}

void document_append_login_troubles(const struct facts *facts, uint32_t service, const char *prefix,
                                    json_t *sentences) {
    for (uint32_t fault = 0; fault < LOGIN_FAULT_COUNT; fault++) {
        uint32_t nodes = 0;
        for (uint32_t n = 0; n < facts->state->node_count; n++) {
            nodes |= (uint32_t)(find_login_trouble(facts, n, service) == login_faults[fault]) << n;
        }
        if (nodes != 0) {
            struct buffer line = {0};
            buffer_append_text(&line, prefix);
            document_list_nodes(facts->state, nodes, &line);
            buffer_append_text(&line, ": ");
            if (fault == LOGIN_FAULT_NO_PASSPHRASE) {
                append_key_file(&facts->state->spec.services[service].mongo, &line);
            }
            buffer_append_text(&line, login_faults[fault]);
            document_append(sentences, document_take_line(&line));
        }
    }
}

bool document_is_left_out(const struct mongo_facts *set, const char *host) {
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (text_equal(set->members[i].host, host)) {
            return false;
        }
    }
    return set->member_total > 0;
}

bool document_would_impose(const struct left_out *left_out, const struct mongo_view *view) {
    if (view->primary == NONE_INDEX) {
        /* The danger of the member's return is that it makes the set roll back writes. A set
         * without a primary accepts no writes, so report no danger. */
        return false;
    }
    const struct mongo_member *primary = &view->facts.members[view->primary];
    return primary->version >= MONGO_TERM_FIRST_VERSION && left_out->known_term > primary->term;
}

/* Returns the hosts that a forced reconfiguration left out of the replica set, and that haven't
 * been readmitted. If `imposing` is true, returns only the dangerous ones: if such a host came
 * back, MongoDB could prefer its old config to the current one, and so undo the reconfiguration. */
static json_t *left_out_hosts(const struct service *service, const struct mongo_view *view,
                              bool imposing) {
    json_t *hosts = json_array();
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        const struct left_out *left_out = &service->left_out[i];
        if (document_is_left_out(&view->facts, left_out->host) &&
            (!imposing || document_would_impose(left_out, view))) {
            document_append(hosts, document_text(left_out->host));
        }
    }
    return hosts;
}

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

/* Fills `view` while the replica set's members are unknown, because no node has read the set's
 * config yet. In place of the members, the view gets the hosts that one node has tried to reach,
 * each with the reason why it didn't answer. */
static void fill_view_with_seeds(const struct facts *facts, uint32_t service,
                                 struct mongo_view *view) {
    for (uint32_t n = 0; n < facts->state->node_count && view->facts.member_count == 0; n++) {
        const struct report *report = document_current_report(facts, n);
        if (report != NULL && report->mongo[service].member_total == 0) {
            view->facts = report->mongo[service];
        }
    }
}

bool document_uri_names_no_member(const struct facts *facts, uint32_t service, char *text,
                                  size_t size) {
    struct mongo_view view;
    document_view_set(facts, service, &view);
    if (!facts->state->spec.services[service].mongo.used || view.facts.member_total > 0) {
        return false;
    }
    fill_view_with_seeds(facts, service, &view);
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        const char *what = mongo_non_member_text(view.facts.members[i].trouble);
        if (what == NULL) {
            return false;
        }
        (void)snprintf(text, size, "%s %s", view.facts.members[i].host, what);
    }
    return view.facts.member_count > 0;
}

struct failing_writes document_failing_writes(const struct facts *facts, uint32_t service,
                                              const struct mongo_view *view) {
    const struct state *state = facts->state;
    struct failing_writes failing = {0, ""};
    if (view->primary == NONE_INDEX) {
        return failing;
    }
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = document_current_report(facts, n);
        if (report == NULL) {
            continue;
        }
        /* Don't count "no_primary" as a failed write: a node that sees no primary hasn't tried to
         * write. */
        const char *trouble = report->mongo[service].write_trouble;
        if (trouble[0] != '\0' && !text_equal(trouble, "no_primary")) {
            failing = (struct failing_writes){failing.node_count + 1, trouble};
        }
    }
    /* Report the failures only if no node's test write (`write_check`) has succeeded lately. A
     * healthy node makes a test write at least once in the time `round_ms`. Its report of the
     * success may take another REPORT_INTERVAL_MS. So the last success must be older than the sum
     * of both times. */
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
    uint64_t round_ms = (uint64_t)MONGO_CANARY_MS + mongo->interval_ms + mongo->timeout_ms;
    return view->facts.write_age_ms > round_ms + REPORT_INTERVAL_MS
               ? failing
               : (struct failing_writes){0, ""};
}

json_t *document_replica_set(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    struct mongo_view view;
    if (!state->spec.services[service].mongo.used) {
        return json_null();
    }
    document_view_set(facts, service, &view);
    if (view.facts.member_total == 0) {
        fill_view_with_seeds(facts, service, &view);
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
    struct failing_writes failing = document_failing_writes(facts, service, &view);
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
