/* Starting runbooks, and deciding about their runs. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "config/input_pattern.h"
#include "core/pending.h"
#include "core/run_nodes.h"
#include "explain/documents.h"
#include "explain/programs.h"
#include "explain/words.h"
#include "server_private.h"

static uint32_t find_runbook(struct operator_request *request, const struct spec_service *service,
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
        request_fail(request, EXIT_CODE_USAGE, core_error_name(CORE_NO_RUN),
                     "%s has no `runbooks` in its spec", service->name);
    } else {
        request_fail_unknown(request, core_error_name(CORE_NO_RUN), "runbook", name, names,
                             service->runbook_count);
    }
    return NONE_INDEX;
}

/* Checks one value of --set, and copies it to `ret`. */
static bool take_input(struct operator_request *request, const struct spec_runbook *runbook,
                       const Noctua__RunInput *given, struct run_input *ret) {
    const char *names[RUN_INPUT_MAX];
    uint32_t place = spec_find_input(runbook, given->name);
    for (uint32_t i = 0; i < runbook->input_count; i++) {
        names[i] = runbook->inputs[i].name;
    }
    if (runbook->input_count == 0) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            "%s has no `inputs` in the spec: leave --set out", runbook->name);
    }
    if (place == NONE_INDEX) {
        return request_fail_unknown(request, "MALFORMED", "input", given->name, names,
                                    runbook->input_count);
    }
    const struct spec_run_input *input = &runbook->inputs[place];
    if (given->value[0] == '\0' || !text_is_line(given->value) ||
        !TEXT_COPY(ret->value, given->value)) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            "the value of %s is one line of 1 to %d bytes", input->name,
                            RUN_INPUT_SIZE - 1);
    }
    if (!input_pattern_matches(input->pattern, given->value)) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            "'%s' doesn't match the pattern of %s: %s", given->value, input->name,
                            input->pattern);
    }
    return TEXT_COPY(ret->name, input->name);
}

static void fail_unfilled(struct operator_request *request, const struct spec_runbook *runbook,
                          const struct run *run) {
    for (uint32_t i = 0; i < run->input_count; i++) {
        if (run->inputs[i].value[0] == '\0') {
            char example[NAME_SIZE + 8];
            (void)snprintf(example, sizeof example, "%s=VALUE", run->inputs[i].name);
            request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                         "%s needs a value for %s that matches %s. Type: %s", run->runbook,
                         run->inputs[i].name, runbook->inputs[i].pattern,
                         ADVICE(run_with_input, run->service, run->runbook, example));
            return;
        }
    }
    request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                 "with these inputs, a step has more than %d characters", RUN_TEXT_SIZE - 1);
}

/* Fills `ret` with the run that the request would start. */
static bool make_run(struct operator_request *request, const struct spec_service *service,
                     const struct spec_runbook *runbook, struct run *ret) {
    const Noctua__RunRequest *wanted = request->message->run;
    struct run_input given[RUN_INPUT_MAX] = {{"", ""}};
    uint32_t count = 0;
    for (size_t i = 0; i < wanted->n_inputs; i++) {
        struct run_input input = {"", ""};
        if (!take_input(request, runbook, wanted->inputs[i], &input)) {
            return false;
        }
        for (uint32_t earlier = 0; earlier < count; earlier++) {
            if (text_equal(given[earlier].name, input.name)) {
                return request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "%s is set twice",
                                    input.name);
            }
        }
        given[count++] = input; /* each input once, so there is room */
    }
    memset(ret, 0, sizeof *ret);
    (void)TEXT_COPY(ret->service, service->name);
    (void)TEXT_COPY(ret->runbook, runbook->name);
    if (!run_fill(ret, runbook, given, count)) {
        fail_unfilled(request, runbook, ret);
        return false;
    }
    return true;
}

void operator_run_preview(struct operator_request *request, const struct facts *facts) {
    const Noctua__RunRequest *wanted = request->message->run;
    const struct state *state = facts->state;
    struct answer answer = {.index = state->applied_index, .stale = request->is_stale};
    uint32_t service = request_find_service(request, facts, wanted->service);
    if (service == NONE_INDEX) {
        return;
    }
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t runbook = find_runbook(request, spec, wanted->runbook);
    struct run run;
    if (runbook == NONE_INDEX || !make_run(request, spec, &spec->runbooks[runbook], &run)) {
        return;
    }
    answer.document = document_runbook(facts, &run);
    document_set(answer.document, "spec_index", document_number(state->spec_index));
    document_set(
        answer.document, "may_not",
        request_why_not_allowed(request, facts, COMMAND_RUN, state->services[service].name));
    request_answer(request, &answer);
}

void operator_run_begin(struct operator_request *request, const struct facts *facts) {
    const Noctua__RunRequest *wanted = request->message->run;
    const struct state *state = facts->state;
    if (!operator_command_make(request, COMMAND_RUN, wanted->reason)) {
        return;
    }
    struct command_run *c = &request->command->run;
    uint32_t service = request_find_service(request, facts, wanted->service);
    uint32_t runbook = service == NONE_INDEX
                           ? NONE_INDEX
                           : find_runbook(request, &state->spec.services[service], wanted->runbook);
    if (runbook == NONE_INDEX || !request_may_act(request, facts, state->services[service].name)) {
        return;
    }
    const struct spec_service *spec = &state->spec.services[service];
    struct run run = {0};
    if (!make_run(request, spec, &spec->runbooks[runbook], &run)) {
        return;
    }
    (void)TEXT_COPY(c->service, run.service);
    (void)TEXT_COPY(c->runbook, run.runbook);
    memcpy(c->inputs, run.inputs, sizeof c->inputs);
    c->input_count = run.input_count;
    c->spec_index = wanted->spec_index != 0 ? wanted->spec_index : state->spec_index;
    c->hold_until_ms = run_hold_end_ms(&spec->runbooks[runbook],
                                       operator_group_time_ms(facts, request->message->wall_ms));
    /* A second run is refused, because two restores at once would destroy each other's work. */
    const struct run *open = run_find_open(state, c->service, c->runbook);
    if (open != NULL) {
        char number[24];
        (void)snprintf(number, sizeof number, "%" PRIu64, open->number);
        request_fail(request, EXIT_CODE_REFUSED, core_error_name(CORE_IN_PROGRESS),
                     "%s runs already, since %s started it: %s", c->runbook, open->actor,
                     ADVICE(runs, number));
        return;
    }
    operator_command_propose(request);
}

/* Returns why the run's state doesn't allow this choice, or NULL if it does. */
static const char *why_not(const struct run *run, enum run_choice choice, bool node_is_dead) {
    bool approves = run->phase == RUN_OPEN && run_waits_for_person(run);
    if (!run_is_open(run)) {
        return "has ended";
    }
    if (choice == CHOICE_APPROVE && !approves) {
        return "doesn't ask for an approval now";
    }
    bool of_failure = choice == CHOICE_RETRY || choice == CHOICE_SKIP;
    return of_failure && run->phase != RUN_ASKS && !node_is_dead ? "has no failed step now" : NULL;
}

/* If the step's node is silent, its program may still be running, and a second restore beside it
 * would do harm. So retry and skip then need the user to declare that node dead. */
static bool take_dead_node(struct operator_request *request, const struct facts *facts,
                           const struct run *run, const char *number, uint64_t *ret_id) {
    const Noctua__RunChoiceRequest *wanted = request->message->run_choice;
    bool retries = wanted->choice == NOCTUA__RUN_CHOICE__CHOICE_RETRY;
    if (!run_is_open(run) || (!retries && wanted->choice != NOCTUA__RUN_CHOICE__CHOICE_SKIP)) {
        return true;
    }
    const struct node *silent = run_silent_node(facts->state, run);
    if (wanted->dead_node[0] == '\0') {
        if (facts_unsure_node(facts, run) == NULL) {
            return true;
        }
        return request_fail(
            request, EXIT_CODE_REFUSED, core_error_name(CORE_PHASE),
            "%s is silent, and may still run the program. If you know that its machine is off: %s",
            silent->name,
            ADVICE_ROW(retries ? advice_runs_retry_dead : advice_runs_skip_dead, number,
                       silent->name));
    }
    if (silent == NULL || !text_equal(silent->name, wanted->dead_node)) {
        return request_fail(request, EXIT_CODE_REFUSED, core_error_name(CORE_PHASE),
                            "'%.64s' is not a silent node with the program of run %s: %s",
                            wanted->dead_node, number, ADVICE(runs, number));
    }
    *ret_id = silent->id;
    return true;
}

void operator_run_choice_begin(struct operator_request *request, const struct facts *facts) {
    const Noctua__RunChoiceRequest *wanted = request->message->run_choice;
    const struct run *run = state_find_run(facts->state, wanted->number);
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, wanted->number);
    if (!operator_command_make(request, COMMAND_RUN_CHOICE, wanted->reason)) {
        return;
    }
    if ((unsigned)wanted->choice >= RUN_CHOICE_COUNT) {
        request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown kind of choice");
        return;
    }
    if (run == NULL) {
        request_fail(request, EXIT_CODE_USAGE, core_error_name(CORE_NO_RUN),
                     "no run %s is kept. See %s", number, ADVICE(runs));
        return;
    }
    enum run_choice choice = (enum run_choice)wanted->choice;
    uint64_t dead_node_id = 0;
    if (!request_may_act(request, facts, run->service) ||
        !take_dead_node(request, facts, run, number, &dead_node_id)) {
        return;
    }
    const char *why = why_not(run, choice, dead_node_id != 0);
    if (why != NULL) {
        request_fail(request, EXIT_CODE_REFUSED, core_error_name(CORE_PHASE), "run %s %s: %s",
                     number, why, ADVICE(runs, number));
        return;
    }
    if (wanted->step != 0 && wanted->step != run->step + 1) {
        request_fail(request, EXIT_CODE_PLAN_CHANGED, core_error_name(CORE_CHANGED),
                     "run %s is at step %" PRIu32 " now: %s", number, run->step + 1,
                     ADVICE(runs, number));
        return;
    }
    if ((choice == CHOICE_APPROVE || choice == CHOICE_SKIP) &&
        run_needs_other_approver(run, &run->steps[run->step], request->client->actor)) {
        request_fail(request, EXIT_CODE_NOT_AUTHORISED, core_error_name(CORE_ROLE),
                     "%s started this run, and the step says `by: another`: ask another operator",
                     run->actor);
        return;
    }
    request->command->run_choice = (struct command_run_choice){.number = wanted->number,
                                                               .step = run->step,
                                                               .choice = choice,
                                                               .dead_node_id = dead_node_id};
    operator_command_propose(request);
}

void operator_run_say_done(const Noctua__Request *message, const struct facts *facts,
                           uint64_t index, struct answer *answer) {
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
    answer_say(answer, "%s. %s shows how far it is", starts ? "started" : said[choice],
               ADVICE(runs, number));
}
