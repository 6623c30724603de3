/* The output of a runbook's program. Only the node that ran the program has it, so the request goes
 * there: directly, or through the leader where that link is down. No quorum is needed. */
#include <inttypes.h>

#include "base/advice.h"
#include "explain/words.h"
#include "server_private.h"

static void on_output(void *context, const struct error *error, const char *text, bool is_tail) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    if (error == NULL) {
        struct answer answer = {.document = json_object(),
                                .index = server_facts(request->server).state->applied_index};
        document_set(answer.document, "output", json_string(text));
        document_set(answer.document, "is_tail", document_bool(is_tail));
        request_answer(request, &answer);
    } else {
        request_fail(request, EXIT_CODE_REFUSED, "NO_OUTPUT", "%s has no output: %s",
                     request->message->output->node, error->message);
    }
    request_end(request);
}

static void answer_from_disk(struct operator_request *request, const struct facts *facts) {
    const Noctua__OutputRequest *wanted = request->message->output;
    const struct operator_calls *calls = &request->server->calls;
    const struct run *run = state_find_run(facts->state, wanted->number);
    if (run == NULL || wanted->step == 0 || wanted->step > run->step_count) {
        request_fail(request, EXIT_CODE_USAGE, core_error_name(CORE_NO_RUN),
                     "%s knows no step %" PRIu32 " of run %" PRIu64 ". See %s", facts->node,
                     wanted->step, wanted->number, ADVICE(runs));
        return;
    }
    if (!request_may_act(request, facts, run->service)) {
        return;
    }
    request->waiting = true;
    calls->read_output(calls->context, run, wanted->step - 1, wanted->retries, on_output, request);
}

void operator_output_begin(struct operator_request *request) {
    const Noctua__OutputRequest *wanted = request->message->output;
    const struct operator_calls *calls = &request->server->calls;
    struct facts facts;
    calls->shown_facts(calls->context, &facts);
    /* A viewer may not read the output, because a program may print a secret. */
    if (!request_has_role(request, ROLE_OPERATOR, "a program's output")) {
        return;
    }
    if (pass_is_for_here(request, &facts, wanted->node)) {
        answer_from_disk(request, &facts);
    }
}
