/* Adds warnings about a service's checks to the output of `noctuactl ready`. They are about
 * Prometheus or CloudWatch checks that a node leaves out of its opinion, certificates that expire
 * soon, and checks that use the same URL for two regions. None of these stops a move now. The facts
 * come from the nodes' reports and the spec. */
#include "config/spec.h"
#include "explain/group.h"
#include "explain/words.h"
#include "rows.h"

/* The reasons why a node may leave a Prometheus or CloudWatch check out of its opinion. Each reason
 * has one wording for Prometheus and one for CloudWatch. */
static const struct {
    const char *prometheus, *cloudwatch;
} reasons[SOURCE_SILENCE_COUNT] = {
    [SILENCE_NO_DATA] = {"the query has no data", "the alarm has insufficient data"},
    [SILENCE_NO_ANSWER] = {"Prometheus doesn't answer", "CloudWatch doesn't answer"},
    [SILENCE_BAD_ANSWER] =
        {"the answer can't be read as a query's result: try the query at the check's `url`",
         "the answer is not one of CloudWatch"},
    [SILENCE_BAD_QUESTION] = {"", "CloudWatch has no alarm of that name"},
    [SILENCE_TLS] = {"the TLS handshake with Prometheus fails",
                     "the TLS handshake with CloudWatch fails"},
    [SILENCE_DENIED] = {"Prometheus refuses the credentials in `headers`",
                        "CloudWatch refuses the credentials"},
    [SILENCE_OWN] =
        {"the node can't ask: event probe_file in its log says why",
         "the node gets no AWS credentials: event credentials_not_renewed in its log says why"},
    [SILENCE_OTHER_ACCOUNT] = {"the answer is about another account",
                               "the credentials belong to another account than the alarm's ARN; "
                               "set `role` to a role in the alarm's account"},
    [SILENCE_NO_NUMBER] = {"the query's result is no number", ""},
    [SILENCE_NO_RIGHT] = {"", "the credentials lack the right cloudwatch:DescribeAlarms"},
    [SILENCE_QUERY_REFUSED] = {"Prometheus refuses the query", ""},
    [SILENCE_LONG_ANSWER] = {"the answer is over 64 KiB: aggregate with `sum` or `max`", ""},
};

/* Returns what the node reports of the service's checks in the region, or NULL if the node has not
 * reported under the current spec. */
static const struct report_checks *reported_checks(const struct ready *ready, uint32_t node,
                                                   uint32_t region) {
    const struct report *report = facts_current_report(ready->facts, node);
    return report == NULL ? NULL : &report->opinions[ready->service][region].checks;
}

/* Adds a warning to the output of `noctuactl ready` about nodes that get no usable result from this
 * check, and so leave it out of their opinion of `region`. The warning names only the nodes whose
 * reason is the one in the parameter `silence`. Adds nothing if there is no such node. */
static void add_silent_source(struct ready *ready, uint32_t check_index, uint32_t region,
                              enum source_silence silence) {
    const struct state *state = ready->facts->state;
    const struct spec_check *check = &state->spec.services[ready->service].checks[check_index];
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report_checks *checks = reported_checks(ready, n, region);
        nodes |= (uint32_t)(checks != NULL && checks->silences[check_index] == silence) << n;
    }
    if (nodes != 0) {
        ready_warn(ready, "sources", "every node", "check %s of %s is left out on %s: %s",
                   check->name, region_name(state, region), NODES_OF(state, nodes),
                   check->type == CHECK_CLOUDWATCH ? reasons[silence].cloudwatch
                                                   : reasons[silence].prometheus);
    }
}

/* Warns of nodes that leave this Prometheus or CloudWatch check out of their opinion of `region`.
 * Nodes may have different reasons for that, so each reason gets its own row. The reason "no data"
 * is reported only for the active region, because an idle standby normally has no data. */
static void add_source(struct ready *ready, uint32_t check_index, uint32_t region) {
    for (unsigned silence = SILENCE_NONE + 1; silence < SOURCE_SILENCE_COUNT; silence++) {
        if (silence != SILENCE_NO_DATA || region == ready->rehearsal->lost) {
            add_silent_source(ready, check_index, region, (enum source_silence)silence);
        }
    }
}

/* Warns if a TLS certificate that the region's checks use has expired or expires soon. Nodes may
 * reach different servers and so see different certificates; the warning names the one that expires
 * first. */
static void add_check_certificate(struct ready *ready, uint32_t region) {
    const struct facts *facts = ready->facts;
    const struct spec_service *spec = &facts->state->spec.services[ready->service];
    const struct report_checks *first = NULL;
    const char *node = "";
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report_checks *checks = reported_checks(ready, n, region);
        if (checks != NULL && checks->certificate_end_wall_ms != 0 &&
            checks->certificate_check < spec->check_count &&
            (first == NULL || checks->certificate_end_wall_ms < first->certificate_end_wall_ms)) {
            first = checks;
            node = facts->state->nodes[n].name;
        }
    }
    if (first == NULL) {
        return;
    }
    uint64_t end_ms = first->certificate_end_wall_ms;
    bool has_ended = end_ms <= facts->wall_ms;
    ready_warn(ready, "check certificate", "7 days", "check %s of %s: %s%s %s%s",
               spec->checks[first->certificate_check].name, region_name(facts->state, region),
               first->certificate_is_own ? "the client certificate on "
                                         : "a certificate of the server",
               first->certificate_is_own ? node : "", has_ended ? "has expired" : "expires in ",
               has_ended ? "" : DURATION_OF(end_ms - facts->wall_ms));
}

static void add_same_url(struct ready *ready, uint32_t check_index) {
    const struct spec *spec = &ready->facts->state->spec;
    const struct spec_check *check = &spec->services[ready->service].checks[check_index];
    uint32_t regions[2];
    if (check->critical && spec_find_same_url(spec, ready->service, check_index, regions)) {
        ready_warn(ready, "check url", "one a region",
                   "check %s has the same URL for %s and %s, so the service would "
                   "stay in a dead region: give each region its own",
                   check->name, spec->regions[regions[0]].name, spec->regions[regions[1]].name);
    }
}

void ready_add_check_warnings(struct ready *ready) {
    const struct spec *spec = &ready->facts->state->spec;
    const struct spec_service *service = &spec->services[ready->service];
    for (uint32_t c = 0; c < service->check_count; c++) {
        add_same_url(ready, c);
    }
    for (uint32_t r = 0; r < spec->region_count; r++) {
        for (uint32_t c = 0; c < service->check_count; c++) {
            if (spec_check_is_source(&service->checks[c])) {
                add_source(ready, c, r);
            }
        }
        add_check_certificate(ready, r);
    }
}
