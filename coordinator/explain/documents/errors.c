/* Turns the nodes' reports into the share of probes that fail in a region, for the JSON output of
 * commands and for the concerns about errors. See errors.h. */
#include "errors.h"

#include <inttypes.h>

#include "concerns/rows.h"

static uint32_t percent_of(const struct report_opinion *opinion, bool of_day) {
    return of_day ? opinion->errors_day_percent : opinion->errors_percent;
}

/* Returns the opinion of the node that reports the median share of failed probes in the region. So
 * a majority of the reporting nodes sees at least that share. The median is used because one node
 * with a bad network says nothing about the region. If `of_day` is true, the nodes' worst shares of
 * the last 24 hours are compared instead of their current shares. Returns NULL if no node
 * reports. */
static const struct report_opinion *find_median(const struct facts *facts, uint32_t service,
                                                uint32_t region, bool of_day) {
    const struct report_opinion *sorted[NODE_MAX];
    uint32_t count = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report *report = document_node_report(facts, n);
        if (report == NULL || report->spec_index != facts->state->spec_index ||
            facts->state->nodes[n].expired) {
            continue;
        }
        const struct report_opinion *opinion = &report->opinions[service][region];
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
        json_t *row = json_object();
        document_set(row, "region", document_region(facts->state, r));
        document_set(
            row, "check",
            document_text(check_with_errors(facts, service, now->errors_percent > 0 ? now : day)));
        document_set(row, "percent", document_number(now->errors_percent));
        document_set(row, "day_percent", document_number(day->errors_day_percent));
        document_append(rows, row);
    }
    return rows;
}

void document_say_errors(const struct facts *facts, uint32_t service, uint32_t region,
                         char text[CONCERN_TEXT_SIZE]) {
    const struct report_opinion *opinion = find_median(facts, service, region, false);
    const char *name = document_region_name(facts->state, region);
    if (opinion == NULL || opinion->errors_percent == 0) {
        concern_say(text, "%s fails many of its probes", name);
        return;
    }
    bool has_code = opinion->errors != ERRORS_FEW && opinion->worst_code[0] != '\0';
    concern_say(text, "%s fails %" PRIu32 "%% of its probes (check %s%s%s)", name,
                opinion->errors_percent,
                has_code ? opinion->worst_check : check_with_errors(facts, service, opinion),
                has_code ? ": " : "", has_code ? opinion->worst_code : "");
}
