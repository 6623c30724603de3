/* `notify --test`: a message to each receiver of the spec, and what each of them answers. */
#include "base/log.h"
#include "explain/words.h"
#include "server_private.h"

static void on_tried(void *context, const struct receiver_answer *answers, uint32_t count) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    struct answer answer = {.document = json_object()};
    json_t *rows = json_array();
    uint32_t failed = 0;
    for (uint32_t i = 0; i < count; i++) {
        json_t *row = json_object();
        document_set(row, "receiver", document_text(answers[i].receiver));
        document_set(row, "kind", document_text(answers[i].kind));
        document_set(row, "result", document_text(answers[i].is_good ? "reached" : "FAILED"));
        document_set(row, "answer", document_text(answers[i].words.whole));
        document_append(rows, row);
        failed += !answers[i].is_good;
    }
    document_set(answer.document, "receivers", rows);
    if (failed > 0) {
        answer.exit_code = EXIT_CODE_REFUSED;
        answer.error_code = "NOT_READY";
        answer_say(&answer,
                   "%u of %u receivers can't be reached: correct the spec's `notify`, or the "
                   "secret that it names",
                   (unsigned)failed, (unsigned)count);
    }
    request_answer(request, &answer);
    request_end(request);
}

void operator_notify_begin(struct operator_request *request, const struct facts *facts) {
    const struct operator_calls *calls = &request->server->calls;
    const char *service = request->message->notify->service;
    if (!request_has_role(request, ROLE_OPERATOR, "notify") ||
        !request_check_service(request, facts, service) ||
        !request_may_act(request, facts, service)) {
        return;
    }
    LOG_EVENT(MESSAGES_TRIED, LOG_TEXT("actor", request->client->actor),
              LOG_TEXT("service", service));
    request->waiting = true;
    if (!calls->try_messages(calls->context, service, on_tried, request)) {
        request->waiting = false;
        request_fail(
            request, EXIT_CODE_REFUSED, "NOT_FOUND",
            "the spec names nobody to tell: add `notify`, as docs/topics/messages.md shows");
    }
}
