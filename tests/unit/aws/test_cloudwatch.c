/* What the replies of CloudWatch say of an alarm. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "aws/cloudwatch.h"

#define REPLY(lists)                                                                               \
    "<DescribeAlarmsResponse><DescribeAlarmsResult>" lists                                         \
    "</DescribeAlarmsResult></DescribeAlarmsResponse>"
#define ALARM(list, name, state)                                                                   \
    "<" list "><member><AlarmName>" name "</AlarmName><StateValue>" state                          \
    "</StateValue></member></" list ">"
#define REFUSAL(code) "<ErrorResponse><Error><Code>" code "</Code></Error></ErrorResponse>"

#define X(name, content) "<" name ">" content "</" name ">"

static struct cloudwatch_page page;

static const struct cloudwatch_alarm *read_reply(long status, const char *body) {
    static const struct cloudwatch_question question = {.names = {"5xx > 1", "b", "c"},
                                                        .name_count = 3};
    cloudwatch_read(status, body, strlen(body), &question, &page);
    return &page.alarms[0];
}

TEST(test_replies) {
    static const struct {
        long status;
        const char *body;
        enum cloudwatch_answer answer;
    } rows[] = {
        {200, REPLY(ALARM("MetricAlarms", "5xx &gt; 1", "OK")), CLOUDWATCH_OK},
        {200, REPLY(ALARM("MetricAlarms", "5xx &gt; 1", "ALARM")), CLOUDWATCH_ALARM},
        {200, REPLY("<MetricAlarms/>" ALARM("CompositeAlarms", "5xx &gt; 1", "ALARM")),
         CLOUDWATCH_ALARM},
        {200, REPLY(ALARM("MetricAlarms", "5xx &gt; 1", "INSUFFICIENT_DATA")), CLOUDWATCH_NO_DATA},
        {200, REPLY(ALARM("MetricAlarms", "5xx &gt; 1", "MUTED")), CLOUDWATCH_BAD_ANSWER},
        {200, REPLY(ALARM("MetricAlarms", "other", "ALARM")), CLOUDWATCH_NO_ALARM},
        {200, REPLY(ALARM("LogAlarms", "5xx &gt; 1", "ALARM")), CLOUDWATCH_ALARM},
        {400, REFUSAL("ValidationError"), CLOUDWATCH_INVALID},
        {200, REPLY(""), CLOUDWATCH_NO_ALARM},
        {200, "<html>Sign in</html>", CLOUDWATCH_BAD_ANSWER},
        {200, "", CLOUDWATCH_BAD_ANSWER},
        {400, REFUSAL("Throttling"), CLOUDWATCH_NO_ANSWER},
        {503, "", CLOUDWATCH_NO_ANSWER},
        {403, REFUSAL("AccessDenied"), CLOUDWATCH_DENIED},
        {403, "", CLOUDWATCH_KEYS_REFUSED},
        {403, REFUSAL("SignatureDoesNotMatch"), CLOUDWATCH_KEYS_REFUSED},
        {404, "", CLOUDWATCH_BAD_ANSWER},
        {403, REFUSAL("ExpiredToken"), CLOUDWATCH_KEYS_REFUSED},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const char *body = rows[i].body;
        enum cloudwatch_answer answer = read_reply(rows[i].status, body)->answer;
        if (answer != rows[i].answer) {
            fail_msg("%ld %s: %d", rows[i].status, body, (int)answer);
        }
    }
}

TEST(test_each_alarm_of_a_page_has_its_own_answer) {
    static const char body[] =
        REPLY(X("MetricAlarms",
                X("member", X("AlarmName", "c") X("StateValue", "ALARM")
                                X("AlarmArn", "arn:aws:cloudwatch:us-east-1:111122223333:alarm:c")))
                  ALARM("CompositeAlarms", "5xx &gt; 1", "NEW") X("NextToken", "a+b"));
    const struct cloudwatch_alarm *alarms = read_reply(200, body);
    assert_int_equal(alarms[0].answer, CLOUDWATCH_BAD_ANSWER);
    assert_int_equal(alarms[1].answer, CLOUDWATCH_NO_ALARM);
    assert_int_equal(alarms[2].answer, CLOUDWATCH_ALARM);
    assert_string_equal(alarms[2].account, "111122223333");
    assert_string_equal(page.token, "a+b");
}

TEST(test_too_long_a_token_is_a_bad_answer) {
    char body[2 * CLOUDWATCH_TOKEN_SIZE];
    (void)snprintf(body, sizeof body, REPLY(X("NextToken", "%0*d")), CLOUDWATCH_TOKEN_SIZE, 0);
    assert_int_equal(read_reply(200, body)->answer, CLOUDWATCH_BAD_ANSWER);
    assert_string_equal(page.token, "");
}

#define PAGES X("AlarmActions", X("member", "arn:aws:sns:us-east-1:1:pages"))
#define FIRES X("StateValue", "ALARM")
#define SUPPRESSOR X("ActionsSuppressor", "arn:aws:cloudwatch:us-east-1:1:alarm:deploys")
#define SCHEDULE(content) X("ScheduledQueryConfiguration", X("ScheduleConfiguration", content))

TEST(test_fields_that_change_what_the_state_means) {
    static const struct {
        const char *fields;
        uint32_t kinds, hold_s;
    } rows[] = {
        {PAGES X("ActionsEnabled", "true") FIRES X("TreatMissingData", "notBreaching")
             X("ComparisonOperator", "GreaterThanThreshold"),
         0, 0},
        {PAGES X("ActionsEnabled", "false"), 1 << SOURCE_ACTIONS_DISABLED, 0},
        {"<AlarmActions/>" X("ActionsEnabled", "false"), 0, 0}, /* made only for Noctua */
        {SUPPRESSOR X("AlarmRule", "ALARM(a)"), 1 << SOURCE_SUPPRESSOR, 0},
        {SUPPRESSOR X("AlarmRule", "ALARM(a) AND NOT ALARM(deploys)"), 0, 0},
        {X("ActionsSuppressedBy", "WaitPeriod"), 1 << SOURCE_SUPPRESSOR, 0},
        {X("AlarmActions", X("member", "a") X("member", "arn:aws:autoscaling:r:1:scalingPolicy:x")),
         1 << SOURCE_SCALES, 0},
        {X("EvaluationState", "PARTIAL_DATA"), 1 << SOURCE_PARTIAL_DATA, 0},
        {X("EvaluationState", "EVALUATION_ERROR"), 1 << SOURCE_NOT_EVALUATED, 0},
        {X("EvaluationState", "EVALUATION_FAILURE"), 1 << SOURCE_NOT_EVALUATED, 0},
        {X("StateValue", "OK") X("TreatMissingData", "breaching"), 0, 0},
        {FIRES X("TreatMissingData", "breaching"), 1 << SOURCE_IDLE_ALARM, 0},
        {FIRES X("TreatMissingData", "ignore"), 1 << SOURCE_IDLE_ALARM, 0},
        {FIRES X("EvaluateLowSampleCountPercentile", "ignore"), 1 << SOURCE_IDLE_ALARM, 0},
        {FIRES X("ComparisonOperator", "LessThanThreshold"), 1 << SOURCE_IDLE_ALARM, 0},
        {X("Period", "60") X("EvaluationPeriods", "5"), 0, 60},
        {X("Period", "60") X("EvaluationPeriods", "5") X("DatapointsToAlarm", "2"), 0, 240},
        {X("Period", "60") X("EvaluationPeriods", "1") X("DatapointsToAlarm", "2"), 0, 60},
        {X("Period", "99999999999999999999"), 0, 0},
        {X("Metrics",
           X("member", X("Period", "10")) X("member", X("MetricStat", X("Period", "300")))),
         0, 300},
        {X("EvaluationInterval", "30")
             X("EvaluationCriteria", X("PromQLCriteria", X("RecoveryPeriod", "120"))),
         0, 150},
        {SCHEDULE(X("ScheduleExpression", "rate(5 minutes)") X("StartTimeOffset", "360"))
             X("QueryResultsToEvaluate", "3") X("QueryResultsToAlarm", "2"),
         0, 660},
        {SCHEDULE(X("ScheduleExpression", "rate(1 hour)")), 0, 3600},
        {SCHEDULE(X("ScheduleExpression", "cron(0 * * * ? *)")), 0, 0},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char body[1024];
        (void)snprintf(body, sizeof body,
                       REPLY(X("MetricAlarms", X("member", X("AlarmName", "b") "%s"))),
                       rows[i].fields);
        struct source_doubts doubts = read_reply(200, body)[1].doubts;
        if (doubts.kinds != rows[i].kinds || doubts.hold_s != rows[i].hold_s) {
            fail_msg("%s: kinds %x, %u s", rows[i].fields, doubts.kinds, doubts.hold_s);
        }
    }
}
