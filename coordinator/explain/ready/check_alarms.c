/* Adds warnings about CloudWatch checks to the output of `noctuactl ready`. Such a check takes the
 * state ALARM to mean that the region has failed. Some settings of an alarm make that conclusion
 * unreliable. The leader finds those settings when it reads the alarm (config/sources.h). */
#include "rows.h"
#include "explain/words.h"

#include <assert.h>

#define ROW "check alarm"
#define LIMIT "a state to rely on"

static const struct {
    const char *words;
    /* True if the warning says that the CloudWatch alarm could cause or block a move. Only a
     * critical check can do that, so other checks don't get the warning. */
    bool is_only_for_critical;
} wordings[SOURCE_DOUBT_COUNT] = {
    [SOURCE_ACTIONS_DISABLED] = {"the alarm's actions are disabled, but its state can still move "
                                 "the service: enable them, or write `critical: false`",
                                 true},
    [SOURCE_SUPPRESSOR] = {"the alarm has a suppressor, but its state can move the service while "
                           "it is suppressed: add `AND NOT ALARM(suppressor)` to its rule",
                           true},
    [SOURCE_SCALES] = {"the alarm triggers a scaling policy, so ordinary load can move the "
                       "service: use an alarm about errors",
                       true},
    [SOURCE_PARTIAL_DATA] = {"CloudWatch evaluates only a part of the alarm's data, so the state "
                             "may be wrong: narrow the alarm's query",
                             false},
    [SOURCE_NOT_EVALUATED] = {"CloudWatch fails to evaluate the alarm, so it may miss an outage: "
                              "see the alarm's StateReason",
                              false},
    [SOURCE_IDLE_ALARM] = {"the alarm is in ALARM, which its settings allow without any traffic, "
                           "so no move goes there: if the standby is only idle, write "
                           "`standby: skip`",
                           true},
    [SOURCE_ASKED_LATE] = {"the quota of DescribeAlarms doesn't allow the check's `interval`, so a "
                           "failure is noticed later: raise `interval`, or let the account's "
                           "alarms share one `role` and `timeout`",
                           false},
};

/* Begins a warning of `noctuactl ready` with the names of the check and of the regions in the bit
 * mask `regions`, as in "check errors of us-east-1, us-west-2: ". */
static void name_check(const struct ready *ready, const struct spec_check *check, uint32_t regions,
                       struct buffer *line) {
    assert(regions != 0);
    buffer_append_format(line, "check %s of", check->name);
    for (; regions != 0; regions &= regions - 1) {
        buffer_append_format(line, " %s%s",
                             region_name(ready->facts->state, (uint32_t)__builtin_ctz(regions)),
                             (regions & (regions - 1)) != 0 ? "," : ": ");
    }
}

/* Warns if, after the errors have stopped, the CloudWatch alarm of a critical check can stay in the
 * state ALARM for longer than Noctua waits before a failover (`confirm`). A short burst of errors
 * could then cause a failover. */
static void add_long_hold(struct ready *ready, const struct spec_check *check,
                          const struct source_doubts doubts[REGION_MAX]) {
    uint64_t confirm_ms = ready->facts->state->spec.services[ready->service].policy.confirm_ms;
    uint64_t longest_ms = 0;
    uint32_t regions = 0;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        uint64_t hold_ms = (uint64_t)doubts[r].hold_s * 1000;
        regions |= (uint32_t)(hold_ms > confirm_ms) << r;
        longest_ms = hold_ms > longest_ms ? hold_ms : longest_ms;
    }
    if (regions != 0 && check->critical) {
        struct buffer line = {0};
        name_check(ready, check, regions, &line);
        buffer_append_format(&line,
                             "the alarm remembers errors for %s, longer than `confirm` (%s), so a "
                             "burst that has ended can move the service: shorten the alarm's "
                             "period, or raise `confirm`",
                             DURATION_OF(longest_ms), DURATION_OF(confirm_ms));
        ready_add(ready, ROW, document_take_line(&line), LIMIT, READY_WARNING);
    }
}

/* Adds the warnings about one check's CloudWatch alarm to the output of `noctuactl ready`. Regions
 * with the same problem share one warning. */
static void add_alarm(struct ready *ready, const struct spec_check *check, uint32_t check_index) {
    const struct facts *facts = ready->facts;
    struct source_doubts doubts[REGION_MAX] = {0};
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        doubts[r] =
            readings_alarm_doubts(facts->readings, facts->state, ready->service, r, check_index);
        /* The warning that a CloudWatch alarm may fire merely because the region gets no traffic
         * applies only to standbys in which the check runs. The active region (rehearsal->lost)
         * does have traffic. */
        if (r == ready->rehearsal->lost || check->standby == STANDBY_SKIP) {
            doubts[r].kinds &= ~(UINT32_C(1) << SOURCE_IDLE_ALARM);
        }
    }
    for (unsigned kind = 0; kind < SOURCE_DOUBT_COUNT; kind++) {
        uint32_t regions = 0;
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            regions |= (doubts[r].kinds >> kind & 1) << r;
        }
        if (regions != 0 && (check->critical || !wordings[kind].is_only_for_critical)) {
            struct buffer line = {0};
            name_check(ready, check, regions, &line);
            buffer_append_text(&line, wordings[kind].words);
            ready_add(ready, ROW, document_take_line(&line), LIMIT, READY_WARNING);
        }
    }
    add_long_hold(ready, check, doubts);
}

void ready_add_check_alarms(struct ready *ready) {
    const struct spec_service *service = &ready->facts->state->spec.services[ready->service];
    for (uint32_t c = 0; c < service->check_count; c++) {
        if (service->checks[c].type == CHECK_CLOUDWATCH) {
            add_alarm(ready, &service->checks[c], c);
        }
    }
}
