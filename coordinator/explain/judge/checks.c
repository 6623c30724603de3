/* Reads the nodes' reports to say which check of a region fails, which checks a node can't make at
 * all, and what share of a region's probes fails. See explain/checks.h. */
#include "explain/checks.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "config/control.h"
#include "explain/concern.h"
#include "explain/group.h"
#include "explain/replica_set.h"
#include "explain/words.h"
#include "readings/reports.h"

/* For this long after a new spec was committed, a node may have no opinions for a harmless reason:
 * it hasn't applied the spec yet, or hasn't finished the first probes of the spec's checks. */
#define SPEC_IS_NEW_MS 10000
#define UNTESTED_PAGE_AFTER_MS 45000

/* Returns the opinion that `node` has reported of the service in the region. Returns NULL if the
 * local node has no report from `node`, or if that report was made under another spec than the
 * current one. */
static const struct report_opinion *reported_opinion(const struct facts *facts, uint32_t node,
                                                     uint32_t service, uint32_t region) {
    const struct report *report = facts_current_report(facts, node);
    return report == NULL ? NULL : &report->opinions[service][region];
}

const struct report_opinion *facts_worst_opinion(const struct facts *facts, uint32_t service,
                                                 uint32_t region) {
    struct policy_input own;
    return reports_worst_opinion(facts->state, facts_policy_input(facts, &own), service, region);
}

json_t *document_worst_check(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct report_opinion *worst = facts_worst_opinion(facts, service, region);
    if (worst == NULL) {
        return json_null();
    }
    /* Split a code such as "status 403" into its word and the HTTP status. */
    size_t length = strcspn(worst->worst_code, " ");
    uint64_t http_status = UINT64_MAX;
    if (worst->worst_code[length] == ' ') {
        (void)text_to_u64(worst->worst_code + length + 1, 0, 999, &http_status);
    }
    json_t *check = json_object();
    document_set(check, "check", document_text(worst->worst_check));
    document_set(check, "code", document_format("%.*s", (int)length, worst->worst_code));
    document_set(check, "http_status", document_known(http_status));
    document_set(check, "failing_ms", document_number(worst->failing_ms));
    return check;
}

bool facts_node_is_probing(const struct facts *facts, uint32_t node, uint32_t service,
                           uint32_t region) {
    const struct spec_revision *revision = state_find_revision(facts->state, 0);
    if (!facts_node_is_seen(facts, node)) {
        return false;
    }
    if (revision != NULL && is_recent(facts, revision->wall_ms, SPEC_IS_NEW_MS)) {
        return true;
    }
    const struct report_opinion *opinion = reported_opinion(facts, node, service, region);
    if (opinion == NULL) {
        return false;
    }
    /* A node whose opinion is still "unknown" will soon have a real opinion if two conditions are
     * met. First, the check's last probe succeeded or failed, rather than being impossible to make.
     * Second, the node reaches enough of its control hosts, or has none configured. */
    bool counts = opinion->failing_ms > 0 || text_equal(opinion->worst_code, "ok");
    const struct report *report = facts_node_report(facts, node);
    bool is_cut_off = report->control_reachable < control_need(report->control_total);
    return opinion->value != OPINION_UNKNOWN || (counts && !is_cut_off);
}

bool facts_awaits_probes(const struct facts *facts, uint32_t service, uint32_t region) {
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report_opinion *opinion = reported_opinion(facts, n, service, region);
        if (facts->state->services[service].opinions[region][n].value == OPINION_UNKNOWN &&
            facts_node_is_probing(facts, n, service, region) &&
            (opinion == NULL || probe_reason_find(opinion->worst_code) == NULL)) {
            return true;
        }
    }
    return false;
}

/* If the probe's result `code` is about one of the check's TLS files (CA, certificate or key),
 * returns that file's name as the spec gives it. Otherwise returns "". */
static const char *file_of_code(const struct spec_check *check, const char *code) {
    return text_starts_with(code, "ca_")     ? check->ca_file
           : text_starts_with(code, "cert_") ? check->cert_file
           : text_starts_with(code, "key_")  ? check->key_file
                                             : "";
}

/* Returns why the node can't carry out the check. The node's report has a result code for each
 * region. The function looks these codes up in probe_reasons, and returns the first row that
 * matches. Returns NULL if none matches. */
static const struct probe_reason *find_reason_of_node(const struct facts *facts, uint32_t node,
                                                      uint32_t service, const char *check) {
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        const struct report_opinion *opinion = reported_opinion(facts, node, service, r);
        const struct probe_reason *reason =
            opinion != NULL && text_equal(opinion->worst_check, check)
                ? probe_reason_find(opinion->worst_code)
                : NULL;
        if (reason != NULL) {
            return reason;
        }
    }
    return NULL;
}

/* Appends sentences that say which nodes can't carry out the check, and why. Nodes may have
 * different reasons, so each reason gets its own sentence. */
static void append_unmade_sentences(const struct facts *facts, uint32_t service,
                                    const struct spec_check *check, json_t *sentences) {
    for (size_t i = 0; i < probe_reason_count; i++) {
        const struct probe_reason *reason = &probe_reasons[i];
        const char *file = file_of_code(check, reason->code);
        uint32_t nodes = 0;
        for (uint32_t n = 0; n < facts->state->node_count; n++) {
            nodes |= (uint32_t)(find_reason_of_node(facts, n, service, check->name) == reason) << n;
        }
        if (nodes != 0) {
            document_append(sentences, document_format("check %s on %s: %s%s%s", check->name,
                                                       NODES_OF(facts->state, nodes), file,
                                                       file[0] == '\0' ? "" : " ", reason->words));
        }
    }
}

void document_append_unmade_checks(const struct facts *facts, uint32_t service, bool with_set,
                                   json_t *sentences) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t c = 0; c < spec->check_count; c++) {
        append_unmade_sentences(facts, service, &spec->checks[c], sentences);
    }
    if (with_set && spec->mongo.used) {
        document_append_login_troubles(facts, service, "check " MONGO_CHECK_NAME " on ", sentences);
    }
}

bool concern_check_untested(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    for (uint32_t r = 0; r < state->spec.region_count && facts->policy != NULL; r++) {
        for (uint32_t n = 0; n < state->node_count; n++) {
            const struct report_opinion *opinion = reported_opinion(facts, n, service, r);
            const struct probe_reason *reason =
                opinion == NULL ? NULL : probe_reason_find(opinion->worst_code);
            if (reason == NULL || !reason->passes || opinion->failing_ms > 0) {
                continue;
            }
            concern->page_after_ms = UNTESTED_PAGE_AFTER_MS;
            const struct spec_service *spec = &state->spec.services[service];
            uint32_t check = spec_find_check(spec, opinion->worst_check);
            if (spec->mode == MODE_OBSERVE || check == NONE_INDEX ||
                !spec->checks[check].critical || !service_is_managed(&state->services[service])) {
                concern->alarm = ALARM_NONE;
            }
            concern_say(concern->text, "check %s of %s may miss a failure: %s",
                        opinion->worst_check, region_name(state, r), reason->words);
            concern_advise(concern, ADVICE(ready, state->services[service].name));
            return true;
        }
    }
    return false;
}

static uint32_t percent_of(const struct report_opinion *opinion, bool of_day) {
    return of_day ? opinion->errors_day_percent : opinion->errors_percent;
}

/* Sorts the nodes by the share of their probes of the region that fail, and returns the opinion of
 * the median node. A majority of the reporting nodes sees at least that share, so a single node
 * with a bad network can't make the region look bad. If `of_day` is true, the nodes are sorted by
 * their worst share of the last 24 hours instead. Returns NULL if no node reports. */
static const struct report_opinion *find_median(const struct facts *facts, uint32_t service,
                                                uint32_t region, bool of_day) {
    const struct report_opinion *sorted[NODE_MAX];
    uint32_t count = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report_opinion *opinion = reported_opinion(facts, n, service, region);
        if (opinion == NULL || facts->state->nodes[n].expired) {
            continue;
        }
        uint32_t slot = count++;
        for (; slot > 0 && percent_of(sorted[slot - 1], of_day) < percent_of(opinion, of_day);
             slot--) {
            sorted[slot] = sorted[slot - 1];
        }
        sorted[slot] = opinion;
    }
    return count == 0 ? NULL : sorted[count / 2];
}

static const char *check_with_errors(const struct facts *facts, uint32_t service,
                                     const struct report_opinion *opinion) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    return opinion->errors_check < spec->check_count ? spec->checks[opinion->errors_check].name
                                                     : MONGO_CHECK_NAME;
}

json_t *document_errors(const struct facts *facts, uint32_t service) {
    json_t *rows = json_array();
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        const struct report_opinion *now = find_median(facts, service, r, false);
        const struct report_opinion *day = find_median(facts, service, r, true);
        if (now == NULL || day == NULL || day->errors_day_percent == 0) {
            continue;
        }
        const char *check = check_with_errors(facts, service, now->errors_percent > 0 ? now : day);
        json_t *row = json_object();
        document_set(row, "region", document_region(facts->state, r));
        document_set(row, "check", document_text(check));
        document_set(row, "percent", document_number(now->errors_percent));
        document_set(row, "day_percent", document_number(day->errors_day_percent));
        document_append(rows, row);
    }
    return rows;
}

void document_say_error_share(const struct facts *facts, uint32_t service, uint32_t region,
                              char text[CONCERN_TEXT_SIZE]) {
    const struct report_opinion *opinion = find_median(facts, service, region, false);
    const char *name = region_name(facts->state, region);
    if (opinion == NULL || opinion->errors_percent == 0) {
        concern_say(text, "%s fails many of its probes", name);
    } else {
        concern_say(text, "%s fails %" PRIu32 "%% of its probes", name, opinion->errors_percent);
    }
}

void document_say_error_check(const struct facts *facts, uint32_t service, uint32_t region,
                              char text[CONCERN_TEXT_SIZE]) {
    const struct report_opinion *opinion = find_median(facts, service, region, false);
    if (opinion != NULL && opinion->errors_percent != 0) {
        bool has_code = opinion->errors != ERRORS_FEW && opinion->worst_code[0] != '\0';
        concern_say(text, " (check %s%s%s)",
                    has_code ? opinion->worst_check : check_with_errors(facts, service, opinion),
                    has_code ? ": " : "", has_code ? opinion->worst_code : "");
    }
}

void document_say_errors(const struct facts *facts, uint32_t service, uint32_t region,
                         char text[CONCERN_TEXT_SIZE]) {
    document_say_error_share(facts, service, region, text);
    document_say_error_check(facts, service, region, text);
}
