/* Reads the states of CloudWatch alarms (aws/cloudwatch.h), for checks that follow an alarm. */
#include "aws/cloudwatch.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"
#include "base/allocate.h"
#include "cloudwatch_doubts.h"

static const struct aws_service cloudwatch = {.name = "monitoring", .variable = "CLOUDWATCH"};

struct call {
    const struct cloudwatch_question *question;
    cloudwatch_cb on_page;
    void *context;
};

/* --- the reply --- */

static enum cloudwatch_answer read_refusal(long status, const char *body, size_t size_bytes) {
    struct aws_error refusal;
    aws_error_read(status, body, size_bytes, &refusal);
    enum error_code code = aws_error_code(refusal.class);
    if (code == ERROR_UNAVAILABLE) {
        return CLOUDWATCH_NO_ANSWER;
    }
    if (code == ERROR_DENIED || status == 403) {
        return text_starts_with(refusal.code, "AccessDenied") ? CLOUDWATCH_DENIED
                                                              : CLOUDWATCH_KEYS_REFUSED;
    }
    return refusal.class == AWS_ERROR_INVALID ? CLOUDWATCH_INVALID : CLOUDWATCH_BAD_ANSWER;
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

static void fill_page(struct cloudwatch_page *page, enum cloudwatch_answer answer) {
    *page = (struct cloudwatch_page){.answer = answer};
    for (size_t i = 0; i < CLOUDWATCH_NAME_MAX; i++) {
        page->alarms[i].answer = answer == CLOUDWATCH_OK ? CLOUDWATCH_NO_ALARM : answer;
    }
}

static void read_alarm(const struct xml_document *reply, const struct xml_node *node,
                       const struct cloudwatch_question *question, struct cloudwatch_page *page) {
    const char *name = xml_child_text_or_empty(reply, node, "AlarmName");
    for (uint32_t i = 0; i < question->name_count; i++) {
        if (text_equal(question->names[i], name)) {
            struct cloudwatch_alarm *alarm = &page->alarms[i];
            alarm->answer = read_state(xml_child_text(reply, node, "StateValue"));
            aws_account_of_arn(xml_child_text_or_empty(reply, node, "AlarmArn"), alarm->account);
            alarm->doubts = cloudwatch_find_doubts(reply, node);
        }
    }
}

static void read_page(const struct xml_document *reply, const struct cloudwatch_question *question,
                      struct cloudwatch_page *page) {
    static const char *const lists[] = {"MetricAlarms", "CompositeAlarms", "LogAlarms"};
    const struct xml_node *result = xml_child(reply, xml_root(reply), "DescribeAlarmsResult");
    fill_page(page, CLOUDWATCH_OK);
    if (result == NULL ||
        !TEXT_COPY(page->token, xml_child_text_or_empty(reply, result, "NextToken"))) {
        fill_page(page, CLOUDWATCH_BAD_ANSWER);
        return;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(lists); i++) {
        const struct xml_node *node = xml_first_child(reply, xml_child(reply, result, lists[i]));
        for (; node != NULL; node = xml_next(reply, node)) {
            read_alarm(reply, node, question, page);
        }
    }
}

void cloudwatch_read(long status, const char *body, size_t size_bytes,
                     const struct cloudwatch_question *question, struct cloudwatch_page *ret) {
    struct xml_document reply;
    if (status != 200) {
        fill_page(ret, read_refusal(status, body, size_bytes));
    } else if (xml_parse(body, size_bytes, &reply, NULL) != ERROR_OK) {
        fill_page(ret, CLOUDWATCH_BAD_ANSWER);
    } else {
        read_page(&reply, question, ret);
        xml_finish(&reply);
    }
}

/* --- one call --- */

/* Unlike a query, a form needn't be sorted. Without MaxRecords, a page has only 50 alarms. */
static void write_form(const struct cloudwatch_question *question, struct buffer *body) {
    buffer_append_text(body, "Action=DescribeAlarms&Version=2010-08-01&MaxRecords=100"
                             "&AlarmTypes.member.1=MetricAlarm&AlarmTypes.member.2=CompositeAlarm");
    if (!question->omits_log_alarms) {
        buffer_append_text(body, "&AlarmTypes.member.3=LogAlarm");
    }
    for (uint32_t i = 0; i < question->name_count; i++) {
        buffer_append_format(body, "&AlarmNames.member.%" PRIu32 "=", i + 1);
        (void)aws_append_encoded(body, question->names[i]);
    }
    if (question->token[0] != '\0') {
        buffer_append_text(body, "&NextToken=");
        (void)aws_append_encoded(body, question->token);
    }
}

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    const struct cloudwatch_question *question = ((struct call *)context)->question;
    request->service = &cloudwatch;
    request->region = question->region;
    request->method = "POST";
    request->headers[0] = AWS_FORM_HEADER;
    request->timeout_ms = question->timeout_ms;
    request->connect_timeout_ms = question->timeout_ms;
    write_form(question, &request->body);
    return request->body.failed ? error_set(error, ERROR_NO_MEMORY, "out of memory") : ERROR_OK;
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct call *call = context;
    const struct http_response *http = reply->http;
    struct cloudwatch_page page;
    if (reply->outcome == AWS_SUCCEEDED || reply->outcome == AWS_REFUSED) {
        cloudwatch_read(http->status, http->body, http->body_size_bytes, call->question, &page);
    } else if (reply->outcome == AWS_NO_KEYS) {
        fill_page(&page, CLOUDWATCH_NO_CREDENTIALS);
    } else {
        fill_page(&page, CLOUDWATCH_NO_ANSWER);
    }
    call->on_page(call->context, &page);
    free(call);
}

void cloudwatch_ask(struct aws_client *client, const struct cloudwatch_question *question,
                    cloudwatch_cb on_page, void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){question, on_page, context};
    aws_call(client, question->role, question->external_id, write_request, on_reply, call);
}
