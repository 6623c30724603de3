/* Reads the state of one CloudWatch alarm (aws/cloudwatch.h), for checks that follow an alarm. */
#include "aws/cloudwatch.h"

#include <stdlib.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/text.h"
#include "aws/xml_document.h"

static const struct aws_service cloudwatch = {.name = "monitoring", .variable = "CLOUDWATCH"};

struct call {
    struct cloudwatch_question question;
    cloudwatch_cb on_answer;
    void *context;
};

/* --- the reply --- */

static enum cloudwatch_answer read_refusal(long status, const char *body, size_t size_bytes) {
    struct aws_error refusal;
    aws_error_read(status, body, size_bytes, &refusal);
    enum error_code code = aws_error_code(refusal.class);
    if (refusal.class == AWS_ERROR_CREDENTIALS) {
        return CLOUDWATCH_KEYS_REFUSED;
    }
    if (code == ERROR_UNAVAILABLE) {
        return CLOUDWATCH_NO_ANSWER;
    }
    return code == ERROR_DENIED || status == 403 ? CLOUDWATCH_DENIED : CLOUDWATCH_BAD_ANSWER;
}

static enum cloudwatch_answer read_state(const char *state) {
    static const char *const words[] = {[CLOUDWATCH_OK] = "OK",
                                        [CLOUDWATCH_ALARM] = "ALARM",
                                        [CLOUDWATCH_NO_DATA] = "INSUFFICIENT_DATA"};
    for (size_t i = 0; state != NULL && i < ARRAY_LENGTH(words); i++) {
        if (text_equal(state, words[i])) {
            return (enum cloudwatch_answer)i;
        }
    }
    return CLOUDWATCH_BAD_ANSWER;
}

static enum cloudwatch_answer read_alarms(const struct xml_document *reply, const char *name) {
    static const char *const lists[] = {"MetricAlarms", "CompositeAlarms"};
    const struct xml_node *result = xml_child(reply, xml_root(reply), "DescribeAlarmsResult");
    if (result == NULL) {
        return CLOUDWATCH_BAD_ANSWER;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(lists); i++) {
        const struct xml_node *alarm = xml_first_child(reply, xml_child(reply, result, lists[i]));
        for (; alarm != NULL; alarm = xml_next(reply, alarm)) {
            if (xml_child_equals(reply, alarm, "AlarmName", name)) {
                return read_state(xml_child_text(reply, alarm, "StateValue"));
            }
        }
    }
    return CLOUDWATCH_NO_ALARM;
}

enum cloudwatch_answer cloudwatch_read(long status, const char *body, size_t size_bytes,
                                       const char *name) {
    struct xml_document reply;
    if (status != 200) {
        return read_refusal(status, body, size_bytes);
    }
    if (xml_parse(body, size_bytes, &reply, NULL) != ERROR_OK) {
        return CLOUDWATCH_BAD_ANSWER;
    }
    enum cloudwatch_answer answer = read_alarms(&reply, name);
    xml_finish(&reply);
    return answer;
}

/* --- one call --- */

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    const struct cloudwatch_question *question = &((struct call *)context)->question;
    const struct aws_parameter parameters[] = {
        {"Action", "DescribeAlarms"},
        {"AlarmNames.member.1", question->alarm.name},
        {"AlarmTypes.member.1", "MetricAlarm"},
        {"AlarmTypes.member.2", "CompositeAlarm"},
        {"Version", "2010-08-01"},
    };
    request->service = &cloudwatch;
    request->region = question->alarm.region;
    request->method = "POST";
    request->headers[0] = AWS_FORM_HEADER;
    request->timeout_ms = question->timeout_ms;
    request->connect_timeout_ms = question->timeout_ms;
    return aws_append_query(&request->body, parameters, ARRAY_LENGTH(parameters))
               ? ERROR_OK
               : error_set(error, ERROR_NO_MEMORY, "out of memory");
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct call *call = context;
    const struct http_response *http = reply->http;
    enum cloudwatch_answer answer = CLOUDWATCH_NO_ANSWER;
    if (reply->outcome == AWS_SUCCEEDED || reply->outcome == AWS_REFUSED) {
        answer = cloudwatch_read(http->status, http->body, http->body_size_bytes,
                                 call->question.alarm.name);
    } else if (reply->outcome == AWS_NO_KEYS) {
        answer = CLOUDWATCH_NO_CREDENTIALS;
    }
    call->on_answer(call->context, answer);
    free(call);
}

void cloudwatch_ask(struct aws_client *client, const struct cloudwatch_question *question,
                    cloudwatch_cb on_answer, void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){*question, on_answer, context};
    aws_call(client, question->role, question->external_id, write_request, on_reply, call);
}
