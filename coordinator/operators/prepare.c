/* `dns prepare`: looks at everything that a latch needs, and does the next thing that Noctua can do
 * by itself. What needs rights that no node should have comes as a script. */
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/words.h"
#include "server_private.h"

/* Checks that the service's state allows `dns prepare`. */
static bool may_be_prepared(struct operator_request *request, const struct facts *facts,
                            uint32_t service) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct service *s = &state->services[service];
    const char *home = region_name(state, spec->home);
    if (!spec_has_latch(spec)) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_FOUND",
                     "%s has no `latch` in its spec: docs/topics/latch.md shows how to add one",
                     s->name);
    } else if (!service_is_managed(s)) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_ADOPTED", "first: %s",
                     execution_is_open(&s->execution) ? ADVICE(watch, s->name)
                                                      : ADVICE(adopt, s->name));
    } else if (execution_is_open(&s->execution)) {
        request_fail(request, EXIT_CODE_REFUSED, "IN_PROGRESS",
                     "another operation of %s is open: %s", s->name, ADVICE(status, s->name));
    } else if (s->active != spec->home) {
        request_fail(request, EXIT_CODE_REFUSED, "NO_REGION",
                     "%s can be prepared at home only, in %s. First: %s", s->name, home,
                     ADVICE(switchover, s->name, home));
    } else if (s->half_moved) {
        request_fail(request, EXIT_CODE_REFUSED, "GATE", "%s is between two regions. First: %s",
                     s->name, ADVICE(explain, s->name));
    } else {
        const struct spec_service *timed = selftest_timed_service(&state->spec, spec->zones[0].id);
        return !request->message->move->timer || timed == spec ||
               request_fail(request, EXIT_CODE_REFUSED, "EXISTS",
                            "`selftest` times one latch in a zone: %s",
                            ADVICE(dns_timer, timed->name));
    }
    return false;
}

static void propose(struct operator_request *request, const struct facts *facts, uint32_t service,
                    bool arms) {
    const struct state *state = facts->state;
    struct command_move *c = &request->command->move;
    uint32_t home = state->spec.services[service].home;
    enum core_error error = policy_plan(state, service, EXECUTION_PREPARE, home, 0, NULL, &c->plan);
    if (error != CORE_OK) {
        request_fail(request, EXIT_CODE_REFUSED, core_error_name(error), "%s",
                     core_error_text(error));
        request_end(request);
        return;
    }
    while (!arms && step_kinds[c->plan.steps[c->plan.count - 1].kind].stage == STAGE_TRAFFIC) {
        c->plan.count--; /* write only the latch's object, and leave the records alone */
    }
    (void)TEXT_COPY(c->service, state->services[service].name);
    (void)TEXT_COPY(c->to, state->spec.regions[home].name);
    c->kind = EXECUTION_PREPARE;
    c->spec_index = state->spec_index;
    c->epoch = state->services[service].epoch + 1;
    operator_command_propose(request);
}

/* Splits the script into an array of lines, because a text in a document must be a single line. */
static json_t *script_lines(const char *script) {
    json_t *lines = json_array();
    while (script != NULL && *script != '\0') {
        size_t length = strcspn(script, "\n");
        char *line = strndup(script, length); /* a record may be long */
        document_append(lines, document_text(line == NULL ? "" : line));
        free(line);
        script += length + (script[length] == '\n');
    }
    return lines;
}

/* Returns the length without a final full stop, which some messages from AWS have. */
static int length_of(const char *words) {
    size_t length = strlen(words);
    return (int)(length > 0 && words[length - 1] == '.' ? length - 1 : length);
}

static void say_found(struct operator_request *request, const struct latch_survey_result *found,
                      const char *service) {
    struct answer answer = {.document = json_object()};
    bool is_done = found->stage == LATCH_PREPARED;
    document_set(answer.document, "service", document_text(service));
    document_set(answer.document, "prepared", document_bool(is_done));
    document_set(answer.document, "missing", document_text(found->words));
    document_set(answer.document, "script", script_lines(found->script));
    if (is_done && request->message->move->timer) {
        answer_say(&answer, "# Run this script as an admin of the AWS account.");
    } else if (is_done) {
        answer_say(&answer,
                   "prepared: a failover of %s needs no control plane of Route 53, which should "
                   "follow the latch within %us",
                   service, (unsigned)(found->follows_ms / 1000));
    } else {
        answer.exit_code = EXIT_CODE_REFUSED;
        answer.error_code = "NOT_READY";
        answer_say(&answer, "%.*s. %s, then: %s", length_of(found->words), found->words,
                   found->stage == LATCH_NEEDS_ADMIN
                       ? "Run the script above as an admin of the AWS account"
                       : "Mend that, or wait a minute",
                   ADVICE(dns_prepare, service));
    }
    request_answer(request, &answer);
}

static void on_looked(void *context, const struct error *error,
                      const struct latch_survey_result *found) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    struct facts facts = server_facts(request->server);
    const char *name = request->message->move->service;
    uint32_t service = state_find_service(facts.state, name);
    if (error != NULL || service == NONE_INDEX) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_READY", "%.*s. Mend that, then: %s",
                     error == NULL ? 16 : length_of(error->message),
                     error == NULL ? "the spec changed" : error->message,
                     ADVICE(dns_prepare, name));
    } else if (request->message->move->timer && found->stage != LATCH_PREPARED) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_READY",
                     "a timer copies a latch that is prepared. First: %s",
                     ADVICE(dns_prepare, name));
    } else if (found->stage == LATCH_NEEDS_OBJECT || found->stage == LATCH_MAY_BE_ARMED) {
        propose(request, &facts, service, found->stage == LATCH_MAY_BE_ARMED);
        return;
    } else {
        say_found(request, found, name);
    }
    request_end(request);
}

void operator_prepare_begin(struct operator_request *request, const struct facts *facts) {
    const struct operator_calls *calls = &request->server->calls;
    const Noctua__MoveRequest *move = request->message->move;
    if (!operator_command_make(request, COMMAND_ADOPT, move->reason)) {
        return;
    }
    uint32_t service = request_find_service(request, facts, move->service);
    if (service == NONE_INDEX || !may_be_prepared(request, facts, service)) {
        return;
    }
    if (calls->look_at_latch == NULL) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_SUPPORTED", "this node reads no targets");
        return;
    }
    if (move->threshold > LATCH_THRESHOLD_MAX) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "the threshold is at most %d",
                     LATCH_THRESHOLD_MAX);
        return;
    }
    request->waiting = true;
    const struct latch_wish wish = {move->threshold, move->timer};
    calls->look_at_latch(calls->context, service, wish, on_looked, request);
}
