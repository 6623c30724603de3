/* `noctuactl alarm test`, for one node. Each node has its own receivers and its own network, so the
 * request is passed to the node that it names. Like any alarm, the test needs no quorum. */
#include "explain/words.h"
#include "server_private.h"

#define TEST_MAX_MS UINT64_C(3600000)

static void answer_here(struct operator_request *request) {
    const struct operator_calls *calls = &request->server->calls;
    struct receiver_answer answers[ALARM_ANSWER_MAX];
    uint32_t count = calls->test_alarm(calls->context, request->client->actor,
                                       request->message->alarm_test->for_ms, answers);
    if (count == 0) {
        request_fail(
            request, EXIT_CODE_REFUSED, "NOT_FOUND",
            "no receiver: set `alarm.pagerduty`, `alarm.slack` or `alarm.url` in noctuad.yaml");
        return;
    }
    struct answer answer = {.document = json_array()};
    for (uint32_t i = 0; i < count; i++) {
        json_t *row = json_object();
        document_set(row, "receiver", document_text(answers[i].kind));
        document_set(row, "result",
                     document_text(answers[i].is_good                   ? "reached"
                                   : marked_is_empty(&answers[i].words) ? "SILENT"
                                                                        : "FAILED"));
        document_set(row, "answer", document_text(answers[i].words.whole));
        document_append(answer.document, row);
    }
    request_answer(request, &answer);
}

void operator_alarm_test_begin(struct operator_request *request) {
    const Noctua__AlarmTestRequest *wanted = request->message->alarm_test;
    const struct operator_calls *calls = &request->server->calls;
    struct facts facts;
    calls->shown_facts(calls->context, &facts);
    if (!request_has_role(request, ROLE_OPERATOR, "alarm test")) {
        return;
    }
    if (wanted->for_ms > TEST_MAX_MS) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "--for is one hour at most");
    } else if (pass_is_for_here(request, &facts, wanted->node)) {
        answer_here(request);
    }
}
