/* Commands of people: from a request to a proposal. What can be told without the log is told here;
 * state_apply has the last word on everything. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/log.h"
#include "base/text.h"
#include "core/clocks.h"
#include "explain/course.h"
#include "explain/document_parts.h"
#include "server_private.h"

bool request_take_text(struct operator_request *request, const char *what, const char *text,
                       char *to, size_t to_size) {
    if (!text_is_utf8(text, strlen(text)) || !text_copy(to, to_size, text)) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                     "%s is longer than %zu bytes, or isn't UTF-8", what, to_size - 1);
        return false;
    }
    return true;
}

/* A name, or nothing. */
static bool take_name(struct operator_request *request, const char *what, const char *text,
                      char to[NAME_SIZE]) {
    if (text[0] != '\0' && !text_is_name(text, NAME_SIZE - 1)) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "'%.64s' can't be the name of a %s",
                     text, what);
        return false;
    }
    return text_copy(to, NAME_SIZE, text);
}

bool operator_command_make(struct operator_request *request, enum command_kind kind,
                           const char *reason) {
    const struct operator_client *client = request->client;
    struct command *command = calloc(1, sizeof *command);
    request->command = command;
    if (command == NULL) {
        request_fail(request, EXIT_CODE_INTERNAL, "LIMIT", "out of memory");
        return false;
    }
    struct command_origin *origin = &command->origin;
    command->kind = kind;
    command->wall_ms = clock_wall_ms(&request->server->clock);
    memcpy(origin->client_id, request->message->client_id.data, sizeof origin->client_id);
    origin->sequence = request->message->sequence;
    origin->known_index = request->message->known_index;
    origin->role = client->role;
    memcpy(origin->actor, client->actor, sizeof origin->actor);
    char why[ANSWER_MESSAGE_SIZE];
    if (!operator_client_has_role(client, kind, why)) {
        request_fail(request, EXIT_CODE_NOT_AUTHORISED, "ROLE", "%s", why);
        return false;
    }
    return request_take_text(request, "the reason", reason, origin->reason, sizeof origin->reason);
}

static void on_proposed(void *context, enum error_code error, enum core_error result,
                        uint64_t index) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    if (error == ERROR_OK) {
        result_answer(request, result, index, false);
    } else if (error == ERROR_NOT_LEADER) {
        request_fail_not_leader(request);
    } else if (error == ERROR_UNKNOWN || error == ERROR_CANCELLED) {
        /* The same code as for "not the leader": asking the next one with the same id is right. */
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "the leader changed meanwhile, so the command may still take effect: "
                     "repeat it with the same id, and it is done only once");
    } else {
        request_fail(request, EXIT_CODE_UNREACHABLE, "BUSY", "not accepted: %s. Try again",
                     error_text(error));
    }
    request_end(request);
}

void operator_command_propose(struct operator_request *request) {
    const struct operator_calls *calls = &request->server->calls;
    request->waiting = true;
    calls->propose(calls->context, request->command, on_proposed, request);
}

/* What a move's words say; the rest is the plan's. */
struct wanted_move {
    uint32_t service, to;
    enum execution_kind kind;
    uint32_t skip;
    struct mongo_view mongo; /* with what is said of its members */
};

static bool take_skips(struct operator_request *request, uint32_t *ret_skip) {
    const Noctua__MoveRequest *move = request->message->move;
    *ret_skip = 0;
    for (size_t i = 0; i < move->n_skip; i++) {
        enum gate gate = gate_from_word(move->skip[i]);
        if (gate == GATE_COUNT) {
            const char *words[GATE_COUNT];
            for (unsigned g = 0; g < GATE_COUNT; g++) {
                words[g] = gate_word((enum gate)g);
            }
            request_fail_unknown(request, "MALFORMED", "gate", move->skip[i], words, GATE_COUNT);
            return false;
        }
        if (!gate_is_manual(gate)) {
            request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                         "gate '%s' doesn't hold an operator's move: there is nothing to skip",
                         gate_word(gate));
            return false;
        }
        if (!gate_is_skippable(gate)) {
            request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "gate '%s' can't be skipped: %s",
                         gate_word(gate), gate_doc(gate));
            return false;
        }
        *ret_skip |= GATE_BIT(gate);
    }
    return true;
}

/* The one region besides the active one that may serve; NONE_INDEX: there are several, or none. */
static uint32_t only_standby(const struct spec *spec, uint32_t service, uint32_t active) {
    uint32_t found = NONE_INDEX;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        if (r != active && spec_may_serve(spec, service, r)) {
            if (found != NONE_INDEX) {
                return NONE_INDEX;
            }
            found = r;
        }
    }
    return found;
}

static bool take_move(struct operator_request *request, const struct facts *facts,
                      struct wanted_move *ret) {
    const Noctua__MoveRequest *move = request->message->move;
    if ((unsigned)move->kind >= EXECUTION_KIND_COUNT) {
        request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown kind of move");
        return false;
    }
    ret->kind = (enum execution_kind)move->kind;
    ret->service = request_find_service(request, facts, move->service);
    if (ret->service == NONE_INDEX || !take_skips(request, &ret->skip)) {
        return false;
    }
    const struct spec *spec = &facts->state->spec;
    if (move->to[0] != '\0') {
        ret->to = request_find_region(request, facts, move->to);
        return ret->to != NONE_INDEX;
    }
    uint32_t active = facts->state->services[ret->service].active;
    uint32_t stays = active != NONE_INDEX ? active : spec->services[ret->service].home;
    ret->to = execution_kind_moves(ret->kind)  ? preview_choose_destination(facts, ret->service)
              : ret->kind == EXECUTION_STANDBY ? only_standby(spec, ret->service, active)
                                               : stays;
    return true;
}

/* Of each region that it could go to, the first gate that it fails as a target. */
static void say_no_target(const struct facts *facts, uint32_t service, char *text, size_t size) {
    const struct spec *spec = &facts->state->spec;
    struct policy_input nothing;
    enum gate why_not[REGION_MAX];
    (void)policy_choose_destination(facts->state, document_policy_input(facts, &nothing), service,
                                    why_not);
    (void)snprintf(text, size, "no region can take %s", spec->services[service].name);
    const char *before = ": ";
    for (uint32_t r = 0; r < spec->region_count; r++) {
        if (why_not[r] != GATE_COUNT) {
            (void)text_append(text, size, "%s%s fails %s", before, spec->regions[r].name,
                              gate_word(why_not[r]));
            before = ", ";
        }
    }
}

static void refuse_move(struct operator_request *request, const struct facts *facts,
                        const struct wanted_move *wanted, enum core_error error) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[wanted->service];
    struct answer answer = {.exit_code = outcome_exit_code(error),
                            .error_code = core_error_name(error),
                            .index = state->applied_index};
    if (error == CORE_NO_REGION && wanted->kind == EXECUTION_STANDBY) {
        answer.exit_code = EXIT_CODE_USAGE;
        (void)snprintf(answer.message, sizeof answer.message,
                       "name a region where %s isn't active: --to REGION", s->name);
    } else if (error == CORE_PLAN && wanted->kind == EXECUTION_STANDBY) {
        answer.exit_code = EXIT_CODE_REFUSED;
        (void)snprintf(answer.message, sizeof answer.message,
                       "%s has no `capacity` with `standby` in its spec: there is nothing to lower",
                       s->name);
    } else if (error == CORE_NO_REGION && wanted->to == NONE_INDEX) {
        answer.exit_code = EXIT_CODE_REFUSED;
        say_no_target(facts, wanted->service, answer.message, sizeof answer.message);
        (void)TEXT_COPY(answer.parts.reason, answer.message);
        (void)TEXT_APPEND(answer.message,
                          ". Name one with --to REGION; --skip GATE accepts a risk");
    } else if (error == CORE_PLAN && wanted->kind == EXECUTION_REPAIR) {
        answer.exit_code = EXIT_CODE_REFUSED;
        (void)snprintf(answer.message, sizeof answer.message,
                       "%s has no records in its spec: there is nothing to repair", s->name);
    } else if (error == CORE_NO_REGION && s->adopted && wanted->to == s->active) {
        (void)snprintf(answer.message, sizeof answer.message, "%s is active in %s already", s->name,
                       state->spec.regions[s->active].name);
    } else {
        outcome_sentence(error, s->name, answer.message, sizeof answer.message);
        answer.parts = outcome_parts(error, s->name);
    }
    request_answer(request, &answer);
}

/* A gate that wasn't skipped by name holds the move: say which, and what can be done. */
static void refuse_by_gates(struct operator_request *request, const struct facts *facts,
                            const struct move_preview *preview) {
    struct answer answer = {.exit_code = EXIT_CODE_REFUSED,
                            .error_code = "GATE",
                            .document = document_explain(facts, preview->service, preview),
                            .index = facts->state->applied_index};
    unsigned gate = 0;
    while ((preview->failing & GATE_BIT(gate)) == 0) {
        gate++;
    }
    (void)snprintf(answer.message, sizeof answer.message, "gate %s fails. It opens when %s",
                   gate_word((enum gate)gate), gate_doc((enum gate)gate));
    request_answer(request, &answer);
}

/* Plan and gates; false: answered. */
static bool preview_or_refuse(struct operator_request *request, const struct facts *facts) {
    struct wanted_move wanted;
    if (!take_move(request, facts, &wanted) ||
        !declared_take(request, facts, wanted.service, wanted.kind, wanted.to, &wanted.mongo)) {
        return false;
    }
    request->preview = calloc(1, sizeof *request->preview);
    if (request->preview == NULL) {
        request_fail(request, EXIT_CODE_INTERNAL, "LIMIT", "out of memory");
        return false;
    }
    enum core_error error = preview_move_of_set(facts, wanted.service, wanted.kind, wanted.to,
                                                wanted.skip, &wanted.mongo, request->preview);
    if (error != CORE_OK) {
        refuse_move(request, facts, &wanted, error);
        return false;
    }
    if (request->preview->failing != 0) {
        refuse_by_gates(request, facts, request->preview);
        return false;
    }
    return true;
}

/* The move that this client's remembered command began, if it is still the service's last, and is
 * what is asked for now. */
static bool find_repeated(const struct operator_request *request, const struct facts *facts,
                          uint32_t *ret_service, uint64_t *ret_index) {
    const Noctua__Request *message = request->message;
    const struct state *state = facts->state;
    const struct client *client = message->client_id.len == sizeof client->id
                                      ? state_find_client(state, message->client_id.data)
                                      : NULL;
    uint32_t service = state_find_service(state, message->move->service);
    if (client == NULL || client->result != CORE_OK || service == NONE_INDEX) {
        return false;
    }
    const struct execution *execution = &state->services[service].execution;
    const char *to = message->move->to;
    bool same = (unsigned)message->move->kind == (unsigned)execution->kind &&
                (to[0] == '\0' || spec_find_region(&state->spec, to) == execution->to);
    if (!same || execution->decide_index != client->index) {
        return false;
    }
    *ret_service = service;
    *ret_index = client->index;
    return true;
}

#define X(number, NAME, ...)                                                                       \
    _Static_assert((number) == NOCTUA__MOVE_REQUEST__KIND__##NAME, "one number for each kind");
#include "core/executions.def"
#undef X

static enum command_kind command_of(const Noctua__MoveRequest *move) {
    return execution_kind_is_of_admin((enum execution_kind)move->kind) ? COMMAND_ADOPT
                                                                       : COMMAND_MOVE;
}

/* Anybody may look at a plan; who couldn't carry it out is told before he says yes to it. */
static json_t *why_not_this_user(const struct operator_request *request,
                                 const struct facts *facts) {
    char why[ANSWER_MESSAGE_SIZE];
    const char *service = facts->state->services[request->preview->service].name;
    return operator_client_has_role(request->client, command_of(request->message->move), why) &&
                   operator_client_owns(request->client, facts, service, why)
               ? json_null()
               : document_text(why);
}

void operator_command_preview_move(struct operator_request *request, const struct facts *facts,
                                   bool stale) {
    uint32_t service;
    uint64_t index;
    struct answer answer = {.index = facts->state->applied_index, .stale = stale};
    if (find_repeated(request, facts, &service, &index)) {
        /* The dry run in front of a repeated command: what it did is its plan. */
        answer.document = result_moved(facts, service, index, true);
    } else if (preview_or_refuse(request, facts)) {
        answer.document = document_plan(facts, request->preview);
        document_set(answer.document, "may_not", why_not_this_user(request, facts));
    } else {
        return;
    }
    request_answer(request, &answer);
}

static void begin_move(struct operator_request *request, const struct facts *facts) {
    const Noctua__MoveRequest *move = request->message->move;
    if (!operator_command_make(request, command_of(move), move->reason) ||
        !preview_or_refuse(request, facts)) {
        return;
    }
    const struct state *state = facts->state;
    const struct move_preview *preview = request->preview;
    if (!request_may_act(request, facts, state->services[preview->service].name)) {
        return;
    }
    if (move->plan_hash[0] != '\0' && !text_equal(move->plan_hash, preview->hash)) {
        struct answer answer = {.exit_code = EXIT_CODE_PLAN_CHANGED,
                                .error_code = "CHANGED",
                                .document = document_plan(facts, preview),
                                .index = state->applied_index};
        (void)snprintf(answer.message, sizeof answer.message,
                       "the plan has changed (%s, not %.16s): look at it, then try again",
                       preview->hash, move->plan_hash);
        request_answer(request, &answer);
        return;
    }
    preview_to_command(state, preview, &request->command->move);
    operator_command_propose(request);
}

/* "--for 30m" counts from the latest of client's clock, the nodes' clocks and committed time: it
 * never ends early. A clock that is far from a majority's doesn't count, or it would end hours
 * late. */
uint64_t operator_group_time_ms(const struct facts *facts, uint64_t client_ms) {
    struct clocks clocks = {0};
    uint64_t latest_ms = client_ms > facts->wall_ms ? client_ms : facts->wall_ms;
    if (facts->policy != NULL) {
        clocks_read(facts->state, facts->policy, &clocks);
    }
    if (clocks.agree) {
        bool counts =
            client_ms > clocks.latest_ms && client_ms - clocks.latest_ms <= CLOCK_SPREAD_MAX_MS;
        latest_ms = counts ? client_ms : clocks.latest_ms;
    }
    return facts->state->time_ms > latest_ms ? facts->state->time_ms : latest_ms;
}

static bool take_end(struct operator_request *request, const struct facts *facts, uint64_t for_ms,
                     uint64_t *ret_until_ms) {
    uint64_t from_ms = operator_group_time_ms(facts, request->message->wall_ms);
    *ret_until_ms = 0;
    if (for_ms == 0) {
        return true;
    }
    if (for_ms > OPERATOR_OVERRIDE_FOR_MAX_MS || from_ms > TIME_MAX_MS - for_ms) {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                     "--for is 366 days at most; without --for, it holds until somebody ends it");
        return false;
    }
    *ret_until_ms = from_ms + for_ms;
    return true;
}

/* A veto, once the move has begun, would be a promise that can't be kept. */
static bool veto_is_too_late(struct operator_request *request, const struct facts *facts,
                             const struct command_override *c) {
    uint32_t service = state_find_service(facts->state, c->service);
    if (c->kind != OVERRIDE_VETO || service == NONE_INDEX) {
        return false;
    }
    const struct execution *execution = &facts->state->services[service].execution;
    if (!execution_is_moving(execution) || execution->begun_index == 0 ||
        course_may_be_replaced(facts->state, service)) {
        return false;
    }
    const char *running = "it";
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (!step_is_ended(execution->steps[i].phase)) {
            running = execution->steps[i].name;
            break;
        }
    }
    char began[CLOCK_TEXT_SIZE];
    (void)clock_format_utc(execution->start_wall_ms, began);
    struct answer answer = {.exit_code = EXIT_CODE_REFUSED,
                            .error_code = "TOO_LATE",
                            .document = document_explain(facts, service, NULL),
                            .index = facts->state->applied_index};
    (void)snprintf(answer.message, sizeof answer.message,
                   "too late: epoch %" PRIu64 " began %.8s; %s running. Try: %s", execution->epoch,
                   began + 11, running, ADVICE(cancel, c->service));
    request_answer(request, &answer);
    return true;
}

/* What is taken back may be of a service or region that the spec has no more. */
static bool names_what_is_held(const struct facts *facts, const struct command_override *c) {
    for (uint32_t i = 0; i < facts->state->override_count; i++) {
        const struct override *held = &facts->state->overrides[i];
        if (held->kind == c->kind && text_equal(held->service, c->service) &&
            text_equal(held->region, c->region)) {
            return true;
        }
    }
    return false;
}

static void begin_override(struct operator_request *request, const struct facts *facts) {
    static const enum override_kind kinds[] = {OVERRIDE_VETO, OVERRIDE_PAUSE, OVERRIDE_MAINTENANCE};
    const Noctua__OverrideRequest *override = request->message->override;
    enum command_kind kind = override->end ? COMMAND_OVERRIDE_END : COMMAND_OVERRIDE;
    if ((unsigned) override->kind >= ARRAY_LENGTH(kinds)) {
        request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown kind of override");
        return;
    }
    if (!operator_command_make(request, kind, override->reason)) {
        return;
    }
    struct command_override *c = &request->command->override;
    c->kind = kinds[override->kind];
    if (!take_name(request, "service", override->service, c->service) ||
        !take_name(request, "region", override->region, c->region)) {
        return;
    }
    bool known = override->end && names_what_is_held(facts, c);
    if (!known && c->region[0] != '\0' &&
        request_find_region(request, facts, c->region) == NONE_INDEX) {
        return;
    }
    if (!known && c->service[0] != '\0' &&
        request_find_service(request, facts, c->service) == NONE_INDEX) {
        return;
    }
    if (!request_may_act(request, facts, c->service)) {
        return;
    }
    if (!override->end && override->reason[0] == '\0') {
        request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                     "a %s needs a reason: it is kept in history", override_kind_text(c->kind));
        return;
    }
    if (!override->end && (!take_end(request, facts, override->for_ms, &c->until_ms) ||
                           veto_is_too_late(request, facts, c))) {
        return;
    }
    operator_command_propose(request);
}

/* What came of a forced config that was sent can't be told, nor that it won't come any more: the
 * core's answer in the words of what to do. */
static bool releases_a_forced_config(const struct service *s, const struct command_choice *c) {
    for (uint32_t i = 0; i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        if (text_equal(step->name, c->step)) {
            return step_is(step->kind, CLASS_ONCE) && step->phase == STEP_ATTEMPTED;
        }
    }
    return false;
}

/* Whether the open move has the step that is named; else refused, answered. */
static bool has_step(struct operator_request *request, const struct service *s, const char *name) {
    const char *names[STEP_MAX];
    const struct execution *execution = &s->execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        names[i] = execution->steps[i].name;
        if (text_equal(names[i], name)) {
            return true;
        }
    }
    request_fail_unknown(request, core_error_name(CORE_NO_STEP), "step", name, names,
                         execution->step_count);
    return false;
}

/* What "as it is" stands for, so that the entry says exactly what is meant. */
static bool complete_choice(struct operator_request *request, const struct facts *facts,
                            uint32_t service, struct command_choice *c) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (c->to[0] != '\0' && request_find_region(request, facts, c->to) == NONE_INDEX) {
        return false;
    }
    if (request->command->kind == COMMAND_RELEASE && execution_is_open(&s->execution) &&
        !has_step(request, s, c->step)) {
        return false;
    }
    if (c->epoch == 0) {
        bool approves = request->command->kind == COMMAND_APPROVE;
        c->epoch = approves ? s->epoch + 1 : s->execution.epoch;
    }
    if (request->command->kind == COMMAND_RELEASE && releases_a_forced_config(s, c)) {
        request_fail(request, EXIT_CODE_REFUSED, "FORCED",
                     "the forced config may have been sent and may still take effect, so its "
                     "step can't be released. The step ends within a minute; to end it sooner: "
                     "%s. Then %s says what to look at",
                     ADVICE(cancel, s->name), ADVICE(explain, s->name));
        return false;
    }
    struct course course;
    bool turns = course_judge(facts, service, &course) && course.turn_to != NONE_INDEX;
    if (request->command->kind == COMMAND_REJECT && turns) {
        request_fail(request, EXIT_CODE_REFUSED, "NOT_SUSPECTED",
                     "only a proposed failover can be rejected. To hold the undo or the "
                     "redirection: %s. To end the move: %s",
                     ADVICE(veto, s->name), ADVICE(cancel, s->name));
        return false;
    }
    if (request->command->kind == COMMAND_APPROVE && c->to[0] == '\0') {
        uint32_t to = turns ? course.turn_to : preview_choose_destination(facts, service);
        if (to == NONE_INDEX) {
            request_fail(request, EXIT_CODE_REFUSED, "NO_REGION",
                         "no region can take %s now. Name one with --to REGION", s->name);
            return false;
        }
        memcpy(c->to, state->spec.regions[to].name, sizeof c->to);
    }
    return true;
}

static void begin_choice(struct operator_request *request, const struct facts *facts) {
    static const enum command_kind kinds[] = {COMMAND_APPROVE, COMMAND_REJECT, COMMAND_CANCEL,
                                              COMMAND_RELEASE};
    const Noctua__ChoiceRequest *choice = request->message->choice;
    if ((unsigned)choice->kind >= ARRAY_LENGTH(kinds)) {
        request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown kind of choice");
        return;
    }
    if (!operator_command_make(request, kinds[choice->kind], choice->reason)) {
        return;
    }
    struct command_choice *c = &request->command->choice;
    if (!take_name(request, "service", choice->service, c->service) ||
        !take_name(request, "region", choice->to, c->to) ||
        !take_name(request, "step", choice->step, c->step)) {
        return;
    }
    uint32_t service = request_find_service(request, facts, c->service);
    if (service == NONE_INDEX) {
        return;
    }
    memcpy(c->service, facts->state->services[service].name, sizeof c->service);
    if (!request_may_act(request, facts, c->service)) {
        return;
    }
    c->epoch = choice->epoch;
    if (complete_choice(request, facts, service, c)) {
        operator_command_propose(request);
    }
}

/* A repeated command gets the answer that it got first, before anything else is looked at. */
static bool answer_repeated(struct operator_request *request, const struct facts *facts) {
    const Noctua__Request *message = request->message;
    const struct client *client = state_find_client(facts->state, message->client_id.data);
    if (client == NULL || client->sequence != message->sequence) {
        return false;
    }
    result_answer(request, (enum core_error)client->result, client->index, true);
    return true;
}

void operator_command_begin(struct operator_request *request) {
    struct facts facts;
    const struct operator_calls *calls = &request->server->calls;
    calls->facts(calls->context, &facts);
    if (!facts.leads) {
        if (!pass_on(request, &facts)) {
            request_fail_not_leader(request);
        }
        return;
    }
    if (answer_repeated(request, &facts)) {
        return;
    }
    switch (request->message->body_case) {
    case NOCTUA__REQUEST__BODY_MOVE:
        if (request->message->move->kind == NOCTUA__MOVE_REQUEST__KIND__PREPARE) {
            operator_prepare_begin(request, &facts);
        } else {
            begin_move(request, &facts);
        }
        break;
    case NOCTUA__REQUEST__BODY_OVERRIDE:
        begin_override(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_CHOICE:
        begin_choice(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_RUN:
        operator_run_begin(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_RUN_CHOICE:
        operator_run_choice_begin(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_SPEC_APPLY:
        if (operator_command_make(request, COMMAND_SPEC, request->message->spec_apply->reason) &&
            operator_spec_build(request, &facts)) {
            operator_command_propose(request);
        }
        break;
    case NOCTUA__REQUEST__BODY_RESUME_AUTOMATION:
        if (operator_command_make(request, COMMAND_RESUME_AUTOMATION,
                                  request->message->resume_automation->reason)) {
            operator_command_propose(request);
        }
        break;
    case NOCTUA__REQUEST__BODY_TRANSFER_LEADER:
        operator_transfer_begin(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_MEMBER:
        operator_member_begin(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_NOTIFY:
        operator_notify_begin(request, &facts);
        break;
    default:
        request_fail(request, EXIT_CODE_INTERNAL, "NOT_SUPPORTED", "not a command");
        break;
    }
}
