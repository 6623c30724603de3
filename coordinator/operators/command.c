/* Turns a user's request into a command, and proposes the command to the log. This file dispatches
 * all commands, and handles overrides and choices itself. A mistake that shows in the current state
 * is refused here, with a helpful message. state_apply makes the final decision. */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "base/advice.h"
#include "base/allocate.h"
#include "base/text.h"
#include "core/clocks.h"
#include "explain/course.h"
#include "explain/operation.h"
#include "explain/words.h"
#include "explain/documents.h"
#include "explain/preview.h"
#include "explain/outlook.h"
#include "server_private.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

bool request_take_text(struct operator_request *request, const char *what, const char *text,
                       char *to, size_t to_size) {
    size_t used = 0;
    text += text_starts_with(text, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        if (byte == '\r' && text[1] == '\n') {
            continue;
        }
        if (iscntrl(byte) && !isspace(byte)) {
            return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                                "%s has the control character 0x%02x: paste it as plain text", what,
                                byte);
        }
        if (used == to_size - 1) {
            return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                                "%s is longer than %zu bytes", what, to_size - 1);
        }
        /* Word processors end a line with a vertical tab, and a page with a form feed. */
        to[used++] = (char)(strchr("\r\v\f", byte) != NULL ? '\n' : byte);
    }
    to[used] = '\0';
    return text_is_utf8(to, used) ||
           request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "%s isn't UTF-8", what);
}

/* Copies a text that must be a name or empty. */
static bool take_name(struct operator_request *request, const char *what, const char *text,
                      char to[NAME_SIZE]) {
    if (text[0] != '\0' && !text_is_name(text, NAME_SIZE - 1)) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            "'%.64s' can't be the name of a %s", text, what);
    }
    return text_copy(to, NAME_SIZE, text);
}

bool operator_command_make(struct operator_request *request, enum command_kind kind,
                           const char *reason) {
    const struct operator_client *client = request->client;
    struct command *command = allocate_zeroed(sizeof *command);
    request->command = command;
    struct command_origin *origin = &command->origin;
    command->kind = kind;
    command->wall_ms = clock_wall_ms(&request->server->clock);
    memcpy(origin->client_id, request->message->client_id.data, sizeof origin->client_id);
    origin->sequence = request->message->sequence;
    origin->known_index = request->message->known_index;
    origin->role = client->role;
    memcpy(origin->actor, client->actor, sizeof origin->actor);
    return request_has_role(request, command_least_role(kind), command_kind_text(kind)) &&
           request_take_text(request, "the reason", reason, origin->reason, sizeof origin->reason);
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
        /* Use the code NOT_LEADER here too. It makes noctuactl ask the next node with the same ID,
         * which is the right reaction. */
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

/* The result is the latest of the client's clock, the nodes' clocks and committed time, so an
 * override never ends early. A clock that is far from the clocks of a majority is ignored, because
 * it could make the override end hours late. */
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
        return request_fail(
            request, EXIT_CODE_USAGE, "MALFORMED",
            "--for is 366 days at most; without --for, it holds until somebody ends it");
    }
    *ret_until_ms = from_ms + for_ms;
    return true;
}

/* A veto can't stop a move that has begun, so it is refused. Returns true if it has sent that
 * refusal. */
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
    char began[CLOCK_TEXT_SIZE];
    bool may_stop = operation_may_be_cut_short(&facts->state->services[service]);
    struct answer answer = {.exit_code = EXIT_CODE_REFUSED,
                            .error_code = "TOO_LATE",
                            .document = document_explain(facts, service, NULL),
                            .index = facts->state->applied_index};
    answer_say(&answer, "too late: epoch %" PRIu64 " began at %s. %s: %s", execution->epoch,
               document_clock(execution->start_wall_ms, began),
               may_stop ? "To stop it" : "It has already moved a part of the service. To follow it",
               may_stop ? ADVICE(cancel, c->service) : ADVICE(watch, c->service));
    request_answer(request, &answer);
    return true;
}

/* Whether such an override exists. It can be ended even if the spec no longer has its service or
 * region. */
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
    if ((!known && !request_check_service(request, facts, c->service)) ||
        !request_may_act(request, facts, c->service)) {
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

/* Checks that the open move has a step with this name, and that the step hasn't sent a forced
 * MongoDB config. Nobody can tell whether such a config has taken effect or still will, so the core
 * refuses the release. This function refuses it first, with advice. */
static bool may_release(struct operator_request *request, const struct service *s,
                        const char *name) {
    const char *names[STEP_MAX];
    const struct execution *execution = &s->execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        names[i] = step->name;
        if (text_equal(step->name, name)) {
            bool may_be_sent = step_is(step->kind, CLASS_ONCE) && step->phase == STEP_ATTEMPTED;
            return !may_be_sent ||
                   request_fail(request, EXIT_CODE_REFUSED, "FORCED",
                                "the %s may have been sent and may still take effect, so its "
                                "step can't be released. The step ends within a minute; to end it "
                                "sooner: %s. Then %s says what to look at",
                                step->kind == STEP_FORCE ? "forced config" : "request",
                                ADVICE(cancel, s->name), ADVICE(explain, s->name));
        }
    }
    return request_fail_unknown(request, core_error_name(CORE_NO_STEP), "step", name, names,
                                execution->step_count);
}

/* Checks a choice, and fills in the epoch and the region if the user left them out. The log entry
 * then names exactly the move that is meant. */
static bool complete_choice(struct operator_request *request, const struct facts *facts,
                            uint32_t service, struct command_choice *c) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (c->to[0] != '\0' && request_find_region(request, facts, c->to) == NONE_INDEX) {
        return false;
    }
    if (request->command->kind == COMMAND_RELEASE && execution_is_open(&s->execution) &&
        !may_release(request, s, c->step)) {
        return false;
    }
    if (c->epoch == 0) {
        bool approves = request->command->kind == COMMAND_APPROVE;
        c->epoch = approves ? s->epoch + 1 : s->execution.epoch;
    }
    if (request->command->kind == COMMAND_APPROVE && c->to[0] == '\0') {
        struct outlook outlook;
        outlook_judge(facts, service, &outlook);
        bool turns = outlook.has_course && outlook.course.turn_to != NONE_INDEX;
        uint32_t to = turns ? outlook.course.turn_to : preview_choose_destination(facts, service);
        if (to == NONE_INDEX) {
            return request_fail(request, EXIT_CODE_REFUSED, "NO_REGION",
                                "no region can take %s now. Name one with --to REGION", s->name);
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

void operator_command_begin(struct operator_request *request) {
    struct facts facts = server_facts(request->server);
    if (!facts.leads) {
        if (!pass_on(request, &facts)) {
            request_fail_not_leader(request);
        }
        return;
    }
    /* A repeated command gets the result that it got first, before any other check. */
    const struct client *client = state_find_client(facts.state, request->message->client_id.data);
    if (client != NULL && client->sequence == request->message->sequence) {
        result_answer(request, (enum core_error)client->result, client->index, true);
        return;
    }
    switch (request->message->body_case) {
    case NOCTUA__REQUEST__BODY_MOVE:
        if (request->message->move->kind == NOCTUA__MOVE_REQUEST__KIND__PREPARE) {
            operator_prepare_begin(request, &facts);
        } else {
            operator_move_begin(request, &facts);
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
        operator_spec_begin(request, &facts);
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
    case NOCTUA__REQUEST__BODY_SELFTEST:
        operator_selftest_begin(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_NOTIFY:
        operator_notify_begin(request, &facts);
        break;
    default:
        request_fail(request, EXIT_CODE_INTERNAL, "NOT_SUPPORTED", "not a command");
        break;
    }
}
