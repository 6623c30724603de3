/* Answers the questions that concerns and `ready` ask about a service's replica set, from the
 * nodes' reports. See explain/replica_set.h. */
#include "explain/replica_set.h"

#include <stdio.h>

#include "base/text.h"
#include "core/gates.h"
#include "core/mongo_login.h"
#include "core/mongo_count.h"
#include "config/mongo_uri.h"
#include "explain/group.h"
#include "explain/words.h"

void facts_view_set(const struct facts *facts, uint32_t service, struct mongo_view *ret) {
    struct policy_input own;
    policy_merge_set_view(facts->state, facts_policy_input(facts, &own), service, ret);
}

uint64_t facts_lag_ms(const struct facts *facts, uint32_t service, uint32_t to) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    struct policy_input own;
    struct gate_reading gates[GATE_COUNT];
    if ((!spec_promotes(&spec->mongo) && spec->database_count == 0) || to == NONE_INDEX) {
        return UINT64_MAX;
    }
    const struct gate_question question = {.purpose = FOR_FAILOVER, .service = service, .to = to};
    (void)gates_read(facts->state, facts_policy_input(facts, &own), &question, gates);
    return gates[GATE_REPLICATION_LAG].value;
}

struct mongo_count set_count_without(const struct mongo_facts *facts, uint32_t lost) {
    return mongo_count(
        facts, (struct mongo_premise){.all_are_well = true, .lost = mongo_members_of(facts, lost)});
}

bool set_depends_on(const struct mongo_facts *facts, uint32_t lost) {
    struct mongo_count count = set_count_without(facts, lost);
    return count.voters > 0 && count.voters_alive < count.need;
}

bool set_stalls_without(const struct mongo_facts *facts, uint32_t lost) {
    struct mongo_count count = set_count_without(facts, lost);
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

/* Returns the text from login_faults that says why the node can't log in to the service's replica
 * set. Returns NULL if the node reports no problem with its login. */
static const char *find_login_trouble(const struct facts *facts, uint32_t node, uint32_t service) {
    const struct report *report = facts_current_report(facts, node);
    for (uint32_t i = 0; report != NULL && i < report->mongo[service].member_count; i++) {
        const char *trouble = report->mongo[service].members[i].trouble;
        if (mongo_trouble_is_login(trouble)) {
            uint32_t fault = report->login_faults[service];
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
            buffer_append_format(&line, "%s%s: ", prefix, NODES_OF(facts->state, nodes));
            if (fault == LOGIN_FAULT_NO_PASSPHRASE) {
                append_key_file(&facts->state->spec.services[service].mongo, &line);
            }
            buffer_append_text(&line, login_faults[fault]);
            document_append(sentences, document_take_line(&line));
        }
    }
}

bool set_has_left_out(const struct mongo_facts *set, const char *host) {
    return set->member_total > 0 && mongo_find_member(set, host) == NULL;
}

bool set_would_impose(const struct left_out *left_out, const struct mongo_view *view) {
    if (view->primary == NONE_INDEX) {
        /* This function warns that a member which a forced config left out could return with its
         * old config, and make the replica set roll back writes. A set without a primary accepts no
         * writes, so report no danger. */
        return false;
    }
    const struct mongo_member *primary = &view->facts.members[view->primary];
    return primary->version >= MONGO_TERM_FIRST_VERSION && left_out->known_term > primary->term;
}

void facts_fill_view_with_seeds(const struct facts *facts, uint32_t service,
                                struct mongo_view *view) {
    for (uint32_t n = 0; n < facts->state->node_count && view->facts.member_count == 0; n++) {
        const struct report *report = facts_current_report(facts, n);
        if (report != NULL && report->mongo[service].member_total == 0) {
            view->facts = report->mongo[service];
        }
    }
}

bool facts_uri_names_no_member(const struct facts *facts, uint32_t service, char *text,
                               size_t size) {
    struct mongo_view view;
    facts_view_set(facts, service, &view);
    if (!facts->state->spec.services[service].mongo.used || view.facts.member_total > 0) {
        return false;
    }
    facts_fill_view_with_seeds(facts, service, &view);
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        const char *what = mongo_non_member_text(view.facts.members[i].trouble);
        if (what == NULL) {
            return false;
        }
        (void)snprintf(text, size, "%s %s", view.facts.members[i].host, what);
    }
    return view.facts.member_count > 0;
}

struct failing_writes facts_failing_writes(const struct facts *facts, uint32_t service,
                                           const struct mongo_view *view) {
    const struct state *state = facts->state;
    struct failing_writes failing = {0, ""};
    if (view->primary == NONE_INDEX) {
        return failing;
    }
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = facts_current_report(facts, n);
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
    /* Report the failed test writes (`write_check`) only if no node's test write has succeeded
     * lately. A healthy node makes a test write at least once every `round_ms`, and its report of
     * the success may take another REPORT_INTERVAL_MS to arrive. So "lately" means within the sum
     * of these two times. */
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
    uint64_t round_ms = (uint64_t)MONGO_CANARY_MS + mongo->interval_ms + mongo->timeout_ms;
    return view->facts.write_age_ms > round_ms + REPORT_INTERVAL_MS
               ? failing
               : (struct failing_writes){0, ""};
}
