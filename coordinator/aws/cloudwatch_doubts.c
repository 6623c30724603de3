/* Finds the "doubts" about a CloudWatch alarm: the reasons why its state may not reflect a region's
 * health (cloudwatch_doubts.h). Source: CloudWatch API reference, MetricAlarm, CompositeAlarm and
 * LogAlarm.
 *
 * Two settings are deliberately not examined. An alarm in its warm-up period already shows the
 * state INSUFFICIENT_DATA. And with `TreatMissingData: notBreaching`, missing data gives the state
 * OK, which Noctua never counts as evidence that a region is healthy. */
#include "cloudwatch_doubts.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"

/* The largest number that is accepted from a reply, so that the product of two numbers can't
 * overflow. It equals 30 days in seconds. */
#define NUMBER_MAX 2592000

/* Returns the number in the child element `name`, or 0 if that element is missing, isn't a number,
 * or exceeds NUMBER_MAX. */
static uint64_t read_number(const struct xml_document *reply, const struct xml_node *node,
                            const char *name) {
    uint64_t number = 0;
    (void)text_to_u64(xml_child_text_or_empty(reply, node, name), 0, NUMBER_MAX, &number);
    return number;
}

/* --- how long an alarm stays in ALARM after its cause has ended --- */

/* Returns N - M for an alarm that fires when M of its last N data points are bad. Such an alarm can
 * stay in ALARM until N - M + 1 good points have arrived. `all_name` and `needed_name` are the XML
 * elements that hold N and M. A missing M defaults to N. */
static uint64_t spare_points(const struct xml_document *reply, const struct xml_node *alarm,
                             const char *all_name, const char *needed_name) {
    uint64_t all = read_number(reply, alarm, all_name);
    uint64_t needed = read_number(reply, alarm, needed_name);
    return needed == 0 || needed > all ? 0 : all - needed;
}

static uint64_t metric_hold_s(const struct xml_document *reply, const struct xml_node *alarm) {
    uint64_t period_s = read_number(reply, alarm, "Period");
    const struct xml_node *query = xml_first_child(reply, xml_child(reply, alarm, "Metrics"));
    for (; query != NULL; query = xml_next(reply, query)) {
        period_s = larger(period_s, read_number(reply, query, "Period"));
        period_s =
            larger(period_s, read_number(reply, xml_child(reply, query, "MetricStat"), "Period"));
    }
    return period_s * (spare_points(reply, alarm, "EvaluationPeriods", "DatapointsToAlarm") + 1);
}

static uint64_t promql_hold_s(const struct xml_document *reply, const struct xml_node *alarm) {
    const struct xml_node *criteria =
        xml_child(reply, xml_child(reply, alarm, "EvaluationCriteria"), "PromQLCriteria");
    return read_number(reply, criteria, "RecoveryPeriod") +
           read_number(reply, alarm, "EvaluationInterval");
}

/* Returns the seconds of a schedule such as "rate(5 minutes)", or 0 for any other text. */
static uint64_t read_rate_s(const char *schedule) {
    char *unit;
    if (!text_starts_with(schedule, "rate(")) {
        return 0;
    }
    uint64_t count = strtoul(schedule + strlen("rate("), &unit, 10);
    uint64_t unit_s = text_starts_with(unit, " minute") ? 60
                      : text_starts_with(unit, " hour") ? 3600
                      : text_starts_with(unit, " day")  ? 86400
                                                        : 0;
    return count > NUMBER_MAX ? 0 : count * unit_s;
}

static uint64_t log_hold_s(const struct xml_document *reply, const struct xml_node *alarm) {
    const struct xml_node *schedule = xml_child(
        reply, xml_child(reply, alarm, "ScheduledQueryConfiguration"), "ScheduleConfiguration");
    uint64_t rate_s = read_rate_s(xml_child_text_or_empty(reply, schedule, "ScheduleExpression"));
    return larger(rate_s, read_number(reply, schedule, "StartTimeOffset")) +
           rate_s * spare_points(reply, alarm, "QueryResultsToEvaluate", "QueryResultsToAlarm");
}

/* --- other reasons to distrust an alarm's state --- */

static bool triggers_scaling(const struct xml_document *reply, const struct xml_node *action) {
    while (action != NULL && strstr(xml_text(reply, action), ":scalingPolicy:") == NULL) {
        action = xml_next(reply, action);
    }
    return action != NULL;
}

/* Whether a composite alarm can be in the state ALARM while its owner has silenced it with a
 * suppressor. A suppressor is a second alarm that blocks the composite alarm's actions. The
 * suppressor changes the composite alarm's state, which is what Noctua reads, only if the AlarmRule
 * mentions the suppressor too. */
static bool state_ignores_suppressor(const struct xml_document *reply,
                                     const struct xml_node *alarm) {
    const char *suppressor = xml_child_text_or_empty(reply, alarm, "ActionsSuppressor");
    struct source_alarm named;
    if (suppressor[0] == '\0' || !source_parse_alarm(suppressor, "", &named)) {
        return xml_child_text_or_empty(reply, alarm, "ActionsSuppressedBy")[0] != '\0';
    }
    return strstr(xml_child_text_or_empty(reply, alarm, "AlarmRule"), named.name) == NULL;
}

/* Whether a mere lack of traffic can put the alarm into the state ALARM, or keep it there. */
static bool can_fire_when_idle(const struct xml_document *reply, const struct xml_node *alarm) {
    return xml_child_equals(reply, alarm, "TreatMissingData", "breaching") ||
           xml_child_equals(reply, alarm, "TreatMissingData", "ignore") ||
           xml_child_equals(reply, alarm, "EvaluateLowSampleCountPercentile", "ignore") ||
           text_starts_with(xml_child_text_or_empty(reply, alarm, "ComparisonOperator"), "Less");
}

struct source_doubts cloudwatch_find_doubts(const struct xml_document *reply,
                                            const struct xml_node *alarm) {
    const struct xml_node *action = xml_first_child(reply, xml_child(reply, alarm, "AlarmActions"));
    const char *evaluation = xml_child_text_or_empty(reply, alarm, "EvaluationState");
    bool is_partial = text_equal(evaluation, "PARTIAL_DATA");
    const bool holds[SOURCE_DOUBT_COUNT] = {
        [SOURCE_ACTIONS_DISABLED] =
            action != NULL && xml_child_equals(reply, alarm, "ActionsEnabled", "false"),
        [SOURCE_SUPPRESSOR] = state_ignores_suppressor(reply, alarm),
        [SOURCE_SCALES] = triggers_scaling(reply, action),
        [SOURCE_PARTIAL_DATA] = is_partial,
        [SOURCE_NOT_EVALUATED] = evaluation[0] != '\0' && !is_partial,
        [SOURCE_IDLE_ALARM] = xml_child_equals(reply, alarm, "StateValue", "ALARM") &&
                              can_fire_when_idle(reply, alarm),
    };
    uint64_t hold_s = larger(metric_hold_s(reply, alarm),
                             larger(promql_hold_s(reply, alarm), log_hold_s(reply, alarm)));
    struct source_doubts doubts = {.hold_s = hold_s < NUMBER_MAX ? (uint32_t)hold_s : NUMBER_MAX};
    for (unsigned kind = 0; kind < SOURCE_DOUBT_COUNT; kind++) {
        doubts.kinds |= (uint32_t)holds[kind] << kind;
    }
    return doubts;
}
