#include "aws/cloudwatch.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/endpoint.h"
#include "aws/error.h"
#include "aws/partition.h"
#include "aws/text.h"
#include "aws/xml_document.h"

struct call {
    struct aws_client *client;
    struct cloudwatch_question question;
    cloudwatch_cb on_answer;
    void *context;
};

/* --- the reply --- */

static enum cloudwatch_answer read_refusal(long status, const char *body, size_t size_bytes) {
    struct aws_error refusal;
    aws_error_read(status, body, size_bytes, &refusal);
    switch (refusal.class) {
    case AWS_ERROR_CREDENTIALS:
        return CLOUDWATCH_KEYS_REFUSED;
    case AWS_ERROR_SKEWED:
    case AWS_ERROR_SIGNATURE:
    case AWS_ERROR_DENIED:
        return CLOUDWATCH_DENIED;
    case AWS_ERROR_THROTTLED:
    case AWS_ERROR_BUSY:
    case AWS_ERROR_SERVER:
        return CLOUDWATCH_NO_ANSWER;
    default:
        return status == 403 ? CLOUDWATCH_DENIED : CLOUDWATCH_BAD_ANSWER;
    }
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
            const char *its_name = xml_child_text(reply, alarm, "AlarmName");
            if (its_name != NULL && text_equal(its_name, name)) {
                return read_state(xml_child_text(reply, alarm, "StateValue"));
            }
        }
    }
    return CLOUDWATCH_NO_ALARM;
}

enum cloudwatch_answer cloudwatch_read(long status, const char *body, size_t size_bytes,
                                       const char *name) {
    struct xml_document reply;
    struct error error;
    if (status != 200) {
        return read_refusal(status, body, size_bytes);
    }
    if (xml_parse(body, size_bytes, &reply, &error) != ERROR_OK) {
        return CLOUDWATCH_BAD_ANSWER;
    }
    enum cloudwatch_answer answer = read_alarms(&reply, name);
    xml_finish(&reply);
    return answer;
}

/* --- one call --- */

static void end_call(struct call *call, enum cloudwatch_answer answer) {
    call->on_answer(call->context, answer);
    free(call);
}

static void on_response(void *context, const struct http_response *response) {
    struct call *call = context;
    const struct cloudwatch_question *question = &call->question;
    enum cloudwatch_answer answer =
        response->error.code != ERROR_OK
            ? CLOUDWATCH_NO_ANSWER
            : cloudwatch_read(response->status, response->body, response->body_size_bytes,
                              question->alarm.name);
    if (answer == CLOUDWATCH_KEYS_REFUSED) {
        credentials_distrust(call->client->credentials, question->role, question->external_id);
    }
    end_call(call, answer);
}

static bool find_url(const char *region, char url[AWS_URL_SIZE + 1]) {
    const struct aws_partition *partition = aws_partition_find(region);
    char usual[AWS_URL_SIZE];
    char base[AWS_URL_SIZE];
    struct error error;
    if (partition == NULL) {
        return false;
    }
    (void)snprintf(usual, sizeof usual, "https://monitoring.%s.%s", region, partition->domain);
    if (aws_endpoint_find("CLOUDWATCH", usual, base, &error) != ERROR_OK) {
        return false;
    }
    (void)snprintf(url, AWS_URL_SIZE + 1, "%s/", base);
    return true;
}

/* False: nothing was sent. */
static bool send_request(struct call *call, const struct aws_keys *keys) {
    const struct cloudwatch_question *question = &call->question;
    const struct aws_parameter parameters[] = {
        {"Action", "DescribeAlarms"},
        {"AlarmNames.member.1", question->alarm.name},
        {"AlarmTypes.member.1", "MetricAlarm"},
        {"AlarmTypes.member.2", "CompositeAlarm"},
        {"Version", "2010-08-01"},
    };
    char url[AWS_URL_SIZE + 1];
    struct buffer form;
    buffer_init(&form, 0);
    bool is_made = find_url(question->alarm.region, url) &&
                   aws_append_query(&form, parameters, ARRAY_LENGTH(parameters));
    if (is_made) {
        const struct aws_request request = {
            .http = {.method = "POST",
                     .url = url,
                     .body = form.data,
                     .body_size_bytes = form.size_bytes,
                     .headers = {"Content-Type: application/x-www-form-urlencoded"},
                     .timeout_ms = question->timeout_ms,
                     .connect_timeout_ms = question->timeout_ms},
            .keys = keys,
            .sign_service = "monitoring",
            .sign_region = question->alarm.region,
        };
        aws_http_send(call->client->http, &request, on_response, call);
    }
    buffer_finish(&form);
    return is_made;
}

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct call *call = context;
    bool is_closing = call->client->on_closed != NULL;
    if (!is_closing && error != NULL) {
        end_call(call, CLOUDWATCH_NO_CREDENTIALS);
    } else if (is_closing || !send_request(call, keys)) {
        end_call(call, CLOUDWATCH_NO_ANSWER);
    }
}

void cloudwatch_ask(struct aws_client *client, const struct cloudwatch_question *question,
                    cloudwatch_cb on_answer, void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){client, *question, on_answer, context};
    credentials_get(client->credentials, question->role, question->external_id, on_keys, call);
}
