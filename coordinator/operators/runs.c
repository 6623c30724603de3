/* Starting runbooks, and deciding about their runs. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/document_parts.h"
#include "server_private.h"

static uint32_t find_runbook(struct api_request *request, const struct spec_service *service,
                             const char *name) {
    const char *names[RUNBOOK_MAX];
    uint32_t found = spec_find_runbook(service, name);
    if (found != NONE_INDEX) {
        return found;
    }
    for (uint32_t i = 0; i < service->runbook_count; i++) {
        names[i] = service->runbooks[i].name;
    }
    if (service->runbook_count == 0) {
        api_request_fail(request, EXIT_CODE_USAGE, core_error_name(CORE_NO_RUN),
                         "%s has no `runbooks` in its spec", service->name);
    } else {
        api_request_fail_unknown(request, core_error_name(CORE_NO_RUN), "runbook", name, names,
                                 service->runbook_count);
    }
    return NONE_INDEX;
}

void api_run_preview(struct api_request *request, const struct api_facts *facts, bool stale) {
    const Noctua__RunRequest *wanted = request->message->run;
    const struct state *state = facts->state;
    struct answer answer = {.index = state->applied_index, .stale = stale};
    char why[ANSWER_MESSAGE_SIZE];
    uint32_t service = api_request_find_service(request, facts, wanted->service);
    if (service == NONE_INDEX) {
        return;
    }
    uint32_t runbook = find_runbook(request, &state->spec.services[service], wanted->runbook);
    if (runbook == NONE_INDEX) {
        return;
    }
    bool may = api_client_has_role(request->client, COMMAND_RUN, why) &&
               api_client_owns(request->client, facts, state->services[service].name, why);
    answer.document = document_runbook(facts, service, runbook);
    document_set(answer.document, "spec_index", document_number(state->spec_index));
    document_set(answer.document, "may_not", may ? NULL : document_text(why));
    api_request_answer(request, &answer);
}

/* The open run of the same runbook: whoever restores twice at once destroys both. */
static const struct run *find_open(const struct state *state, const struct command_run *c) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_open(run) && text_equal(run->service, c->service) &&
            text_equal(run->runbook, c->runbook)) {
            return run;
        }
    }
    return NULL;
}

void api_run_begin(struct api_request *request, const struct api_facts *facts) {
    const Noctua__RunRequest *wanted = request->message->run;
    const struct state *state = facts->state;
    if (!api_command_make(request, COMMAND_RUN, wanted->reason)) {
        return;
    }
    struct command_run *c = &request->command->run;
    uint32_t service = api_request_find_service(request, facts, wanted->service);
    uint32_t runbook = service == NONE_INDEX
                           ? NONE_INDEX
                           : find_runbook(request, &state->spec.services[service], wanted->runbook);
    if (runbook == NONE_INDEX ||
        !api_request_may_act(request, facts, state->services[service].name)) {
        return;
    }
    (void)TEXT_COPY(c->service, state->services[service].name);
    (void)TEXT_COPY(c->runbook, state->spec.services[service].runbooks[runbook].name);
    c->spec_index = wanted->spec_index != 0 ? wanted->spec_index : state->spec_index;
    c->hold_until_ms = run_hold_end_ms(&state->spec.services[service].runbooks[runbook],
                                       api_group_time_ms(facts, request->message->wall_ms));
    const struct run *open = find_open(state, c);
    if (open != NULL) {
        char number[24];
        (void)snprintf(number, sizeof number, "%" PRIu64, open->number);
        api_request_fail(request, EXIT_CODE_REFUSED, core_error_name(CORE_IN_PROGRESS),
                         "%s runs already, since %s started it: %s", c->runbook, open->actor,
                         ADVICE(runs, number));
        return;
    }
    api_command_propose(request);
}

/* Why the run can't be decided about so; else NULL. */
static const char *why_not(const struct run *run, enum run_choice choice) {
    bool approves = run->phase == RUN_OPEN && run_waits_for_person(run);
    if (!run_is_open(run)) {
        return "has ended";
    }
    if (choice == CHOICE_APPROVE && !approves) {
        return "doesn't ask for an approval now";
    }
    bool of_failure = choice == CHOICE_RETRY || choice == CHOICE_SKIP;
    return of_failure && run->phase != RUN_ASKS ? "has no failed step now" : NULL;
}

void api_run_choice_begin(struct api_request *request, const struct api_facts *facts) {
    const Noctua__RunChoiceRequest *wanted = request->message->run_choice;
    const struct run *run = state_find_run(facts->state, wanted->number);
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, wanted->number);
    if (!api_command_make(request, COMMAND_RUN_CHOICE, wanted->reason)) {
        return;
    }
    if ((unsigned)wanted->choice >= RUN_CHOICE_COUNT) {
        api_request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown kind of choice");
        return;
    }
    if (run == NULL) {
        api_request_fail(request, EXIT_CODE_USAGE, core_error_name(CORE_NO_RUN),
                         "no run %s is kept. See %s", number, ADVICE(runs));
        return;
    }
    if (!api_request_may_act(request, facts, run->service)) {
        return;
    }
    const char *why = why_not(run, (enum run_choice)wanted->choice);
    if (why != NULL) {
        api_request_fail(request, EXIT_CODE_REFUSED, core_error_name(CORE_PHASE), "run %s %s: %s",
                         number, why, ADVICE(runs, number));
        return;
    }
    if (wanted->step != 0 && wanted->step != run->step + 1) {
        api_request_fail(request, EXIT_CODE_PLAN_CHANGED, core_error_name(CORE_CHANGED),
                         "run %s is at step %" PRIu32 " now: %s", number, run->step + 1,
                         ADVICE(runs, number));
        return;
    }
    request->command->run_choice = (struct command_run_choice){
        .number = wanted->number, .step = run->step, .choice = (enum run_choice)wanted->choice};
    api_command_propose(request);
}

void api_run_say_done(const Noctua__Request *message, const struct api_facts *facts, uint64_t index,
                      struct answer *answer) {
    static const char *const said[RUN_CHOICE_COUNT] = {
        [CHOICE_APPROVE] = "approved: the run goes on",
        [CHOICE_RETRY] = "the step starts again",
        [CHOICE_SKIP] = "skipped: the run goes on",
        [CHOICE_ABORT] = "aborted: no further step starts",
    };
    bool starts = message->body_case == NOCTUA__REQUEST__BODY_RUN;
    uint64_t run = starts ? index : message->run_choice->number;
    /* A repeated command may come with other fields than the first. */
    unsigned choice = starts ? 0 : (unsigned)message->run_choice->choice % RUN_CHOICE_COUNT;
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, run);
    answer->document = document_runs(facts, "", run);
    (void)snprintf(answer->message, sizeof answer->message, "%s. %s shows how far it is",
                   starts ? "started" : said[choice], ADVICE(runs, number));
}
