/* Finds, copies and clears a node's report (struct report in core/policy.h). The struct is large
 * and mostly empty, so these functions touch only the entries of the services that are in use. */
#include <stddef.h>
#include <string.h>

#include "core/policy.h"

static uint32_t clamp_service_count(uint32_t service_count) {
    return service_count < SERVICE_MAX ? service_count : SERVICE_MAX;
}

void report_copy(struct report *to, const struct report *from) {
    uint32_t count = clamp_service_count(
        to->service_count > from->service_count ? to->service_count : from->service_count);
    memcpy(to, from, offsetof(struct report, windows));
    memcpy(to->windows, from->windows, count * sizeof to->windows[0]);
    memcpy(to->opinions, from->opinions, count * sizeof to->opinions[0]);
    memcpy(to->mongo, from->mongo, count * sizeof to->mongo[0]);
}

void report_clear(struct report *report) {
    uint32_t count = clamp_service_count(report->service_count);
    memset(report, 0, offsetof(struct report, windows));
    memset(report->windows, 0, count * sizeof report->windows[0]);
    memset(report->opinions, 0, count * sizeof report->opinions[0]);
    memset(report->mongo, 0, count * sizeof report->mongo[0]);
}

const struct report *policy_current_report(const struct state *state,
                                           const struct policy_input *input, uint32_t node,
                                           uint64_t *ret_late_ms) {
    const struct report *report = input->reports[node];
    if (report == NULL || report->spec_index != state->spec_index ||
        input->now_ms < input->received_ms[node]) {
        return NULL;
    }
    *ret_late_ms = input->now_ms - input->received_ms[node];
    return *ret_late_ms <= REPORT_EXPIRE_MS ? report : NULL;
}
