/* What the replies of CloudWatch say of an alarm. */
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
        {200, REPLY(""), CLOUDWATCH_NO_ALARM},
        {200, "<html>Sign in</html>", CLOUDWATCH_BAD_ANSWER},
        {200, "", CLOUDWATCH_BAD_ANSWER},
        {400, REFUSAL("Throttling"), CLOUDWATCH_NO_ANSWER},
        {503, "", CLOUDWATCH_NO_ANSWER},
        {403, REFUSAL("AccessDenied"), CLOUDWATCH_DENIED},
        {403, "", CLOUDWATCH_DENIED},
        {404, "", CLOUDWATCH_BAD_ANSWER},
        {403, REFUSAL("ExpiredToken"), CLOUDWATCH_KEYS_REFUSED},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const char *body = rows[i].body;
        enum cloudwatch_answer answer =
            cloudwatch_read(rows[i].status, body, strlen(body), "5xx > 1");
        if (answer != rows[i].answer) {
            fail_msg("%ld %s: %d", rows[i].status, body, (int)answer);
        }
    }
}
