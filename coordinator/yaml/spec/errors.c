/* `errors: 20% in 2m` of a check. */
#include "reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool parse(const char *text, uint64_t *ret_percent, uint64_t *ret_window_ms) {
    static const char middle[] = "% in ";
    const char *found = strstr(text, middle);
    char number[8];
    if (found == NULL || (size_t)(found - text) >= sizeof number) {
        return false;
    }
    int length = (int)(found - text);
    length -= length > 0 && text[length - 1] == ' '; /* "20 %" */
    (void)snprintf(number, sizeof number, "%.*s", length, text);
    return text_to_u64(number, 1, 100, ret_percent) &&
           text_to_duration_ms(found + strlen(middle), ret_window_ms);
}

void read_errors(const struct service_reader *s, struct spec_check *check,
                 const struct yaml_node *node) {
    struct spec_findings *findings = s->reader->findings;
    char limit[TEXT_DURATION_SIZE];
    uint64_t percent;
    uint64_t window_ms;
    if (node == NULL) {
        return;
    }
    if (node->kind != YAML_SCALAR || !parse(node->text, &percent, &window_ms)) {
        find_error(findings, node,
                   "errors: a share from 1%% to 100%% and a time, as in 20%% in 2m");
        return;
    }
    uint64_t probes = window_ms / check->interval_ms;
    if (!check->critical) {
        find_error(findings, node, "errors: only a critical check moves the service");
    } else if (window_ms > ERRORS_WINDOW_MAX_MS) {
        find_error(findings, node, "errors: the time is at most %s",
                   text_from_duration_ms(ERRORS_WINDOW_MAX_MS, limit));
    } else if (probes < ERRORS_PROBES_MIN ||
               probes * percent < UINT64_C(100) * ERRORS_FAILURES_MIN) {
        find_error(findings, node,
                   "errors: %" PRIu64 "%% of %" PRIu64
                   " probes can't be told from chance; at least "
                   "%d failures in %d probes can, so choose a longer time or a shorter interval",
                   percent, probes, ERRORS_FAILURES_MIN, ERRORS_PROBES_MIN);
    } else {
        check->errors_percent = (uint32_t)percent;
        check->errors_window_ms = (uint32_t)window_ms;
    }
    if (check->standby == STANDBY_SKIP) {
        find_warning(findings, node,
                     "errors: with `standby: skip` this check can't show that the standby is "
                     "better, so a bad release in all regions moves the service, too");
    }
}
