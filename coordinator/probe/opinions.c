/* Turns the results of the probes into the opinions of this node's report. Invariant 5
 * (docs/internals/protocol.md) has the rules that make a failure count as evidence for a move. */
#include <stdio.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/steady.h"
#include "probe/observer.h"

void observer_note_windows(struct observer *observer) {
    const struct state *state = observer->state;
    uint64_t now_ms = clock_boottime_ms(observer->clock);
    struct seen_window kept[SERVICE_MAX];
    memset(kept, 0, sizeof kept);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct suspect *suspect = &state->services[s].suspect;
        if (!suspect->open) {
            continue;
        }
        kept[s] = (struct seen_window){suspect->index, now_ms};
        for (uint32_t i = 0; i < SERVICE_MAX; i++) {
            if (observer->windows[i].suspect_index == suspect->index) {
                kept[s] = observer->windows[i];
            }
        }
    }
    memcpy(observer->windows, kept, sizeof kept);
}

void observer_note_rejoining(struct observer *observer, const struct command *command,
                             uint64_t own_id) {
    if (command == NULL || command->kind == COMMAND_LEADER ||
        (command->kind == COMMAND_EXPIRE && command->expire.node_id == own_id)) {
        observer->rejoined_index = observer->state->applied_index;
    }
}

bool observer_has_open_window(const struct observer *observer) {
    const struct state *state = observer->state;
    bool has = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        has = has || (service->suspect.open && !move_holds_failover(service, true));
    }
    return has;
}

/* Returns whether the last failure still counts as evidence at the applied index (invariant 5).
 *
 * A slow probe can't both start after a TICK and end before the move has to begin. So the last
 * failure also counts after later entries, for as long as no newer result is overdue. A failure
 * from before the node rejoined the group doesn't count, because the node's own network may have
 * caused that failure. */
static bool failure_stands(const struct observer *observer, const struct probe_opinion *opinion) {
    return opinion->has_evidence && opinion->last_start_index >= observer->rejoined_index &&
           clock_boottime_ms(observer->clock) <= opinion->evidence_until_ms;
}

/* A node masks its opinions as unknown while it reaches none of its `control` hosts, or while its
 * probes belong to another spec. The probes go on meanwhile. */
static void note_mask(struct observer *observer, uint64_t now_ms) {
    bool is_masked =
        !probe_control_reaches(observer->control) || !observer_has_current_spec(observer);
    if (observer->is_masked && !is_masked) {
        observer->unmasked_ms = now_ms;
    }
    observer->is_masked = is_masked;
}

/* Returns whether the failure dates from a time when the node didn't trust its probes. Such a
 * failure is no evidence afterwards (invariant 5). */
static bool failed_under_mask(const struct observer *observer,
                              const struct probe_opinion *opinion) {
    return opinion->evidence_start_ms < observer->unmasked_ms;
}

/* Returns whether a probe has failed after the end of the confirm window. Failures that aren't
 * consecutive are evidence only if they go on after `confirm` (invariant 5). */
static bool has_outlasted_window(const struct observer *observer, uint32_t service,
                                 uint64_t failed_ms) {
    const struct seen_window *seen = &observer->windows[service];
    return seen->suspect_index != 0 &&
           failed_ms >= seen->seen_ms + steady_confirm_ms(observer->state, service);
}

/* Fills in the share of failed probes. Also clears the evidence of a region that isn't down, unless
 * its failures have outlasted the confirm window. */
static void fill_errors(const struct observer *observer, uint32_t service,
                        const struct probe_opinion *opinion, struct report_opinion *ret) {
    const struct state *state = observer->state;
    const struct spec_service *spec = &state->spec.services[service];
    if (opinion->value != OPINION_DOWN &&
        !has_outlasted_window(observer, service, opinion->evidence_start_ms)) {
        ret->first_index = ret->last_index = 0;
    }
    if (opinion->errors_check[0] == '\0') {
        return;
    }
    ret->errors = opinion->errors;
    ret->errors_percent = opinion->errors_percent;
    ret->errors_day_percent = opinion->errors_day_percent;
    uint32_t check_index = spec_find_check(spec, opinion->errors_check);
    ret->errors_check = check_index == NONE_INDEX ? CHECK_MAX : check_index;
}

/* Marks the regions whose share of failed probes is much lower than the active region's. Each node
 * compares its own measurements, so the losses of its own network count on both sides. */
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
            r != active && opinion_value_is_alive(other->value) &&
            other->errors_percent * ERRORS_BETTER_FACTOR <= opinions[active].errors_percent;
    }
}

/* Fills in what the probes have found, but not the evidence that a decision needs. */
static void fill_finding(const struct observer *observer, const struct probe_opinion *opinion,
                         struct report_opinion *ret) {
    uint64_t now_ms = clock_boottime_ms(observer->clock);
    bool failing = opinion->failing_since_ms != 0 && opinion->failing_since_ms < now_ms;
    uint64_t failing_ms = failing ? now_ms - opinion->failing_since_ms : 0;
    ret->value = opinion->value;
    ret->failing_ms = (uint32_t)(failing_ms < UINT32_MAX ? failing_ms : UINT32_MAX);
    (void)TEXT_COPY(ret->worst_check, opinion->worst_check);
    (void)snprintf(ret->worst_code, sizeof ret->worst_code, "%s",
                   opinion->worst_check[0] == '\0' ? "" : probe_result_text(opinion->worst_code));
    /* Add the status, so that people can tell a firewall's 403 from the service's 503. */
    if (opinion->worst_code == PROBE_STATUS) {
        (void)snprintf(ret->worst_code, sizeof ret->worst_code, "%s %u",
                       probe_result_text(PROBE_STATUS), opinion->worst_http_status);
    }
}

static void fill_opinion(struct observer *observer, uint32_t service, uint32_t region,
                         struct report_opinion *ret) {
    struct probe_opinion opinion;
    memset(ret, 0, sizeof *ret);
    if (!probe_engine_opinion(observer->engine, service, region, &opinion)) {
        return;
    }
    fill_finding(observer, &opinion, ret);
    ret->began_unseen = opinion.value == OPINION_DOWN && opinion.has_never_passed;
    ret->fails_alone = opinion.fails_alone;
    ret->first_index = opinion.first_start_index;
    ret->last_index = failure_stands(observer, &opinion) ? observer->state->applied_index
                                                         : opinion.last_start_index;
    if (failed_under_mask(observer, &opinion)) {
        ret->first_index = ret->last_index = 0;
    }
    fill_errors(observer, service, &opinion, ret);
}

/* Returns why a source (Prometheus or CloudWatch) gives no result, or SILENCE_NONE. */
static enum source_silence silence_of(const struct probe_debounce *source) {
    static const enum source_silence silences[PROBE_RESULT_COUNT] = {
        [PROBE_NO_DATA] = SILENCE_NO_DATA,
        [PROBE_NO_ANSWER] = SILENCE_NO_ANSWER,
        [PROBE_STALLED] = SILENCE_NO_ANSWER,
        [PROBE_BAD_ANSWER] = SILENCE_BAD_ANSWER,
        [PROBE_LONG_ANSWER] = SILENCE_LONG_ANSWER,
        [PROBE_NO_ALARM] = SILENCE_BAD_QUESTION,
        [PROBE_SOURCE_TLS] = SILENCE_TLS,
        [PROBE_AUTH] = SILENCE_DENIED,
        [PROBE_OTHER_ACCOUNT] = SILENCE_OTHER_ACCOUNT,
    };
    enum probe_result_code code = source->last.code;
    if (source->state != PROBE_UNKNOWN || probe_result_kind(code) != PROBE_KIND_VOID) {
        return SILENCE_NONE;
    }
    if (code == PROBE_BAD_QUERY) {
        return source->last.http_status == 200 ? SILENCE_NO_NUMBER : SILENCE_QUERY_REFUSED;
    }
    if (code == PROBE_AUTH && source->last.lacks_right) {
        return SILENCE_NO_RIGHT;
    }
    /* The void codes that the table lacks are this node's own problems. */
    return silences[code] != SILENCE_NONE ? silences[code] : SILENCE_OWN;
}

struct check_notes {
    const struct spec *spec;
    struct report *report;
};

/* Notes a source that is silent, and the certificate that expires first. */
static void note_check(void *context, const struct probe_check_view *check) {
    const struct check_notes *notes = context;
    const struct probe_target *target = check->target;
    const struct probe_certificate *certificate = &check->debounce->last.certificate;
    bool ends = certificate->end_wall_ms != 0 &&
                certificate->end_wall_ms < notes->report->wall_ms + CHECK_CERTIFICATE_WARNING_MS;
    if (!ends && !target->is_source) {
        return;
    }
    uint32_t check_index = spec_find_check(&notes->spec->services[target->service], target->check);
    struct report_checks *checks = &notes->report->opinions[target->service][target->region].checks;
    if (target->is_source) {
        checks->silences[check_index] = silence_of(check->debounce);
    }
    if (ends && (checks->certificate_end_wall_ms == 0 ||
                 certificate->end_wall_ms < checks->certificate_end_wall_ms)) {
        checks->certificate_end_wall_ms = certificate->end_wall_ms;
        checks->certificate_check = check_index;
        checks->certificate_is_own = certificate->is_own;
    }
}

void observer_report(struct observer *observer, struct report *report) {
    const struct state *state = observer->state;
    uint64_t now_ms = clock_boottime_ms(observer->clock);
    note_mask(observer, now_ms);
    report->control_reachable = probe_control_reached_count(observer->control);
    report->control_total = probe_control_total_count(observer->control);
    for (uint32_t s = 0; s < report->service_count; s++) {
        const struct seen_window *seen = &observer->windows[s];
        report->windows[s] = (struct report_window){
            seen->suspect_index, seen->suspect_index == 0 ? 0 : now_ms - seen->seen_ms};
        for (uint32_t r = 0; r < report->region_count; r++) {
            fill_opinion(observer, s, r, &report->opinions[s][r]);
            if (observer->is_masked) {
                report->opinions[s][r].value = OPINION_UNKNOWN;
            }
        }
        compare_regions(state, s, report->opinions[s]);
    }
    if (observer_has_current_spec(observer)) {
        probe_engine_each(observer->engine, note_check,
                          &(struct check_notes){&state->spec, report});
    }
}

const struct report *observer_report_by_disk(struct observer *observer, const struct state *on_disk,
                                             const struct report *sent) {
    if (!observer->is_from_disk) {
        return NULL;
    }
    if (observer->disk_report == NULL) {
        observer->disk_report = allocate_zeroed(sizeof *observer->disk_report);
    }
    struct report *ret = observer->disk_report;
    report_clear(ret);
    ret->node_id = sent->node_id;
    ret->spec_index = on_disk->spec_index;
    ret->control_reachable = sent->control_reachable;
    ret->control_total = sent->control_total;
    ret->certificate_days = sent->certificate_days;
    ret->service_count = on_disk->spec.service_count;
    ret->region_count = on_disk->spec.region_count;
    for (uint32_t s = 0; s < ret->service_count && probe_control_reaches(observer->control); s++) {
        for (uint32_t r = 0; r < ret->region_count; r++) {
            struct probe_opinion opinion;
            if (probe_engine_opinion(observer->engine, s, r, &opinion)) {
                fill_finding(observer, &opinion, &ret->opinions[s][r]);
            }
        }
    }
    return ret;
}
