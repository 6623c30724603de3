/* Finds the worst check in the nodes' reports (see readings/reports.h). */
#include "readings/reports.h"

#include "base/text.h"

const struct probe_reason probe_reasons[] = {
    {"ca_missing", "isn't there (`ca`)", false},
    {"ca_file", "can't be used as `ca`: event probe_file in the node's log says why", false},
    {"cert_missing", "isn't there (`cert`)", false},
    {"cert_file", "can't be used as `cert`: event probe_file in the node's log says why", false},
    {"key_missing", "isn't there (`key`)", false},
    {"key_file", "can't be used as `key`: event probe_file in the node's log says why", false},
    {"key_encrypted", "is encrypted: write it without a passphrase", false},
    {"key_other", "doesn't belong to the certificate in `cert`", false},
    {"secret",
     "a secret in its `headers` can't be read: event probe_file in the node's log says "
     "why",
     false},
    {"compressed",
     "only the status is tested, because the answer is compressed: let the server honour "
     "`Accept-Encoding: identity`",
     true},
    {"too_large",
     "only the status is tested, because the answer is too large: keep its headers and its body "
     "below 64 KiB each",
     true},
    {"throttled",
     "the probes get status 429, which is ignored while `public_url` works: exempt the nodes from "
     "the rate limit",
     true},
    /* Only a replica set's check has these two, and replica_set.c explains them. */
    {"credentials", "", false},
    {"auth", "", false},
};

const size_t probe_reason_count = ARRAY_LENGTH(probe_reasons);

const struct probe_reason *probe_reason_find(const char *code) {
    for (size_t i = 0; i < probe_reason_count; i++) {
        if (text_equal(probe_reasons[i].code, code)) {
            return &probe_reasons[i];
        }
    }
    return NULL;
}

const struct report_opinion *reports_opinion(const struct state *state,
                                             const struct policy_input *input, uint32_t node,
                                             uint32_t service, uint32_t region) {
    uint64_t late_ms;
    const struct report *report = policy_current_report(state, input, node, &late_ms);
    return report == NULL ? NULL : &report->opinions[service][region];
}

const struct report_opinion *reports_worst_opinion(const struct state *state,
                                                   const struct policy_input *input,
                                                   uint32_t service, uint32_t region) {
    const struct report_opinion *worst = NULL;
    const struct report_opinion *unmade = NULL;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report_opinion *opinion = reports_opinion(state, input, n, service, region);
        if (opinion == NULL || opinion->worst_check[0] == '\0') {
            continue;
        }
        if (opinion->failing_ms > 0 && (worst == NULL || opinion->failing_ms > worst->failing_ms)) {
            worst = opinion;
        }
        unmade = probe_reason_find(opinion->worst_code) != NULL ? opinion : unmade;
    }
    return worst != NULL ? worst : unmade;
}
