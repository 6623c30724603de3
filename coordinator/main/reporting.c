/* What this node says each second, and at each probe's result while a window stands. */
#include "reporting.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "yaml/control.h"
#include "core/move.h"
#include "core/errors.h"
#include "core/steady.h"
#include "executor/latch_watch.h"
#include "leasing.h"
#include "probing.h"
#include "programs.h"
#include "reaching.h"
#include "receivers.h"
#include "watching.h"

void node_note_windows(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    uint64_t now_ms = clock_boottime_ms(node->clock);
    struct seen_window kept[SERVICE_MAX];
    memset(kept, 0, sizeof kept);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct suspect *suspect = &state->services[s].suspect;
        if (!suspect->open) {
            continue;
        }
        kept[s] = (struct seen_window){suspect->index, now_ms};
        for (uint32_t i = 0; i < SERVICE_MAX; i++) {
            if (node->reporting->windows[i].suspect_index == suspect->index) {
                kept[s] = node->reporting->windows[i];
            }
        }
    }
    memcpy(node->reporting->windows, kept, sizeof kept);
}

void node_note_rejoining(struct noctuad *node, const struct command *command) {
    if (command == NULL || command->kind == COMMAND_LEADER ||
        (command->kind == COMMAND_EXPIRE &&
         command->expire.node_id == node->reporting->report.node_id)) {
        node->reporting->rejoined_index = replica_state(node->replica)->applied_index;
    }
}

bool node_has_open_window(const struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    bool has = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        has = has || (service->suspect.open && !move_holds_failover(service, true));
    }
    return has;
}

/* Invariant 5. A slow probe can't both start after a TICK and end before the move has to begin. So
 * the last failure also counts after later entries, for as long as no newer result is overdue. A
 * failure from before the node rejoined the group doesn't: the node's own network may have caused
 * it. */
static bool failure_stands(const struct noctuad *node, const struct probe_opinion *opinion) {
    return replica_state(node->replica)->feature_level >= 4 && opinion->has_evidence &&
           opinion->last_start_index >= node->reporting->rejoined_index &&
           clock_boottime_ms(node->clock) <= opinion->evidence_until_ms;
}

/* A node that is cut off from everything outside can't tell, and neither can one whose probes are
 * about other checks. Its probes go on meanwhile. */
static void note_mask(struct noctuad *node, uint64_t now_ms) {
    struct reporting *reporting = node->reporting;
    bool is_masked = !probe_control_reaches(node->control) ||
                     node->probing->spec_index != replica_state(node->replica)->spec_index;
    if (reporting->is_masked && !is_masked) {
        reporting->unmasked_ms = now_ms;
    }
    reporting->is_masked = is_masked;
}

/* Invariant 5. What failed while the node didn't trust its probes is no evidence afterwards. */
static bool failed_under_mask(const struct noctuad *node, const struct probe_opinion *opinion) {
    return replica_state(node->replica)->feature_level >= 4 &&
           opinion->evidence_start_ms < node->reporting->unmasked_ms;
}

/* Failures that aren't in a row are evidence only if they go on after `confirm` (invariant 5). */
static bool has_outlasted_window(const struct noctuad *node, uint32_t service, uint64_t failed_ms) {
    const struct seen_window *seen = &node->reporting->windows[service];
    return seen->suspect_index != 0 &&
           failed_ms >= seen->seen_ms + steady_confirm_ms(replica_state(node->replica), service);
}

static void fill_errors(const struct noctuad *node, uint32_t service,
                        const struct probe_opinion *opinion, struct report_opinion *ret) {
    const struct state *state = replica_state(node->replica);
    const struct spec_service *spec = &state->spec.services[service];
    if (opinion->value != OPINION_DOWN &&
        !has_outlasted_window(node, service, opinion->evidence_start_ms)) {
        ret->first_index = ret->last_index = 0;
    }
    if (state->feature_level < 3 || opinion->errors_check[0] == '\0') {
        return;
    }
    ret->errors = opinion->errors;
    ret->errors_percent = opinion->errors_percent;
    ret->errors_day_percent = opinion->errors_day_percent;
    uint32_t place = spec_find_check(spec, opinion->errors_check);
    ret->errors_check = place == NONE_INDEX ? CHECK_MAX : place;
}

/* Each node compares its own shares, so its own losses on the way count on both sides. */
static void compare_regions(const struct state *state, uint32_t service,
                            struct report_opinion opinions[REGION_MAX]) {
    uint32_t active = state->services[service].active;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (opinions[r].value == OPINION_UNKNOWN) {
            opinions[r].errors = ERRORS_FEW;
        }
    }
    if (active >= state->spec.region_count || opinions[active].errors == ERRORS_FEW) {
        return;
    }
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        struct report_opinion *other = &opinions[r];
        other->is_better =
            r != active && (other->value == OPINION_UP || other->value == OPINION_DEGRADED) &&
            other->errors_percent * ERRORS_BETTER_FACTOR <= opinions[active].errors_percent;
    }
}

/* What the probes have found, without the evidence that a decision needs. */
static void fill_finding(const struct noctuad *node, const struct probe_opinion *opinion,
                         struct report_opinion *ret) {
    uint64_t now_ms = clock_boottime_ms(node->clock);
    bool failing = opinion->failing_since_ms != 0 && opinion->failing_since_ms < now_ms;
    uint64_t failing_ms = failing ? now_ms - opinion->failing_since_ms : 0;
    ret->value = opinion->value;
    ret->failing_ms = (uint32_t)(failing_ms < UINT32_MAX ? failing_ms : UINT32_MAX);
    (void)TEXT_COPY(ret->worst_check, opinion->worst_check);
    (void)snprintf(ret->worst_code, sizeof ret->worst_code, "%s",
                   opinion->worst_check[0] == '\0' ? "" : probe_result_text(opinion->worst_code));
    if (opinion->worst_code == PROBE_STATUS) { /* a firewall's 403 is not the service's 503 */
        (void)snprintf(ret->worst_code, sizeof ret->worst_code, "%s %u",
                       probe_result_text(PROBE_STATUS), opinion->worst_http_status);
    }
}

static void fill_opinion(struct noctuad *node, uint32_t service, uint32_t region,
                         struct report_opinion *ret) {
    struct probe_opinion opinion;
    memset(ret, 0, sizeof *ret);
    if (!probe_engine_opinion(node->probes, service, region, &opinion)) {
        return;
    }
    fill_finding(node, &opinion, ret);
    ret->first_index = opinion.first_start_index;
    ret->last_index = failure_stands(node, &opinion) ? replica_state(node->replica)->applied_index
                                                     : opinion.last_start_index;
    if (failed_under_mask(node, &opinion)) {
        ret->first_index = ret->last_index = 0;
    }
    fill_errors(node, service, &opinion, ret);
}

static enum source_silence silence_of(const struct probe_debounce *source) {
    if (source->state != PROBE_UNKNOWN || probe_result_kind(source->last.code) != PROBE_KIND_VOID) {
        return SILENCE_NONE;
    }
    switch (source->last.code) {
    case PROBE_NO_DATA:
        return SILENCE_NO_DATA;
    case PROBE_NO_ANSWER:
    case PROBE_STALLED:
        return SILENCE_NO_ANSWER;
    case PROBE_BAD_ANSWER:
        return SILENCE_BAD_ANSWER;
    case PROBE_BAD_QUERY:
    case PROBE_NO_ALARM:
        return SILENCE_BAD_QUESTION;
    case PROBE_SOURCE_TLS:
        return SILENCE_TLS;
    case PROBE_AUTH:
        return SILENCE_DENIED;
    default:
        return SILENCE_OWN;
    }
}

static void note_check(void *context, const struct probe_check_view *check) {
    struct noctuad *node = context;
    const struct probe_target *target = check->target;
    const struct probe_certificate *certificate = &check->debounce->last.certificate;
    bool ends =
        certificate->end_wall_ms != 0 &&
        certificate->end_wall_ms < node->reporting->report.wall_ms + CHECK_CERTIFICATE_WARNING_MS;
    if (!ends && !target->is_source) {
        return;
    }
    const struct spec *spec = &replica_state(node->replica)->spec;
    uint32_t place = spec_find_check(&spec->services[target->service], target->check);
    struct report_checks *checks =
        &node->reporting->report.opinions[target->service][target->region].checks;
    if (target->is_source) {
        checks->silences[place] = (uint8_t)silence_of(check->debounce);
    }
    if (ends && (checks->certificate_end_wall_ms == 0 ||
                 certificate->end_wall_ms < checks->certificate_end_wall_ms)) {
        checks->certificate_end_wall_ms = certificate->end_wall_ms;
        checks->certificate_check = place;
        checks->certificate_is_own = certificate->is_own;
    }
}

void node_build_report(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    struct replica_status status;
    struct report *report = &node->reporting->report;
    replica_read_status(node->replica, &status);
    uint64_t now_ms = clock_boottime_ms(node->clock);
    uint64_t sequence = report->sequence + 1;
    if (report->spec_index != state->spec_index) {
        report_clear(report); /* fewer services, perhaps: what is beyond them stays empty */
    }
    report->node_id = status.id;
    report->boot = status.boot;
    report->sequence = sequence;
    /* A full state takes milliseconds, and while it changes from report to report no two nodes are
     * compared: it is digested when it rests, not in the middle of a move. */
    if (report->applied_index == state->applied_index) {
        replica_digest(node->replica, &report->digest_index, report->digest);
    }
    report->applied_index = state->applied_index;
    report->spec_index = state->spec_index;
    report->wall_ms = clock_wall_ms(node->clock);
    report->feature_level = node->feature_level;
    (void)TEXT_COPY(report->region, node->config.region);
    memcpy(report->storage, status.storage, sizeof report->storage);
    (void)snprintf(report->version, sizeof report->version, "%s", NOCTUA_VERSION);
    note_mask(node, now_ms);
    report->control_reachable = probe_control_reached_count(node->control);
    report->control_total = probe_control_total_count(node->control);
    int64_t days = tls_identity_days_left(node->identity, report->wall_ms);
    report->certificate_days = days < 0 ? 0 : (uint32_t)days;
    /* An older leader would refuse the report for it. */
    (void)TEXT_COPY(report->unread_secret,
                    state->feature_level >= 2 ? node->receivers->unread_secret : "");
    report->unwritable_latches =
        state->feature_level >= 2 ? latch_watch_unwritable(node->latch_watch) : 0;
    report->disk_is_full = state->feature_level >= 3 && replica_disk_is_full(node->replica);
    report->abstains_without =
        state->feature_level >= 3 ? control_needed_regions(&node->config, &state->spec) : 0;
    node_report_leases(node, report);
    report->service_count = state->spec.service_count;
    report->region_count = state->spec.region_count;
    node_report_reach(node, &status, report);
    node_report_sets(node, report);
    node_report_programs(node, report);
    for (uint32_t s = 0; s < report->service_count; s++) {
        const struct seen_window *seen = &node->reporting->windows[s];
        report->windows[s] = (struct report_window){
            seen->suspect_index, seen->suspect_index == 0 ? 0 : now_ms - seen->seen_ms};
        for (uint32_t r = 0; r < report->region_count; r++) {
            fill_opinion(node, s, r, &report->opinions[s][r]);
            if (node->reporting->is_masked) {
                report->opinions[s][r].value = OPINION_UNKNOWN;
            }
        }
        compare_regions(state, s, report->opinions[s]);
    }
    if (state->feature_level >= 3 && node->probing->spec_index == state->spec_index) {
        probe_engine_each(node->probes, note_check, node);
    }
}

bool node_report_by_disk(struct noctuad *node, const struct state *on_disk, struct report *ret) {
    const struct report *sent = &node->reporting->report;
    if (!node->probing->is_from_disk) {
        return false;
    }
    report_clear(ret);
    ret->node_id = sent->node_id;
    ret->spec_index = on_disk->spec_index;
    ret->control_reachable = sent->control_reachable;
    ret->control_total = sent->control_total;
    ret->certificate_days = sent->certificate_days;
    ret->service_count = on_disk->spec.service_count;
    ret->region_count = on_disk->spec.region_count;
    for (uint32_t s = 0; s < ret->service_count && probe_control_reaches(node->control); s++) {
        for (uint32_t r = 0; r < ret->region_count; r++) {
            struct probe_opinion opinion;
            if (probe_engine_opinion(node->probes, s, r, &opinion)) {
                fill_finding(node, &opinion, &ret->opinions[s][r]);
            }
        }
    }
    return true;
}
