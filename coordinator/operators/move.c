/* Requests for a move, and their dry runs. Both compute the move's plan and gates, and say why a
 * move is refused. A move that passes is proposed to the log, where state_apply checks it again. */
#include "base/advice.h"
#include "base/text.h"
#include "core/order.h"
#include "explain/concern.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/operation.h"
#include "explain/preview.h"
#include "explain/tries.h"
#include "explain/words.h"
#include "readings/tries.h"
#include "server_private.h"

/* What the request says about a move. The rest comes from the plan. */
struct wanted_move {
    uint32_t service, to;
    enum execution_kind kind;
    uint32_t skip;
    struct mongo_view mongo; /* the replica set, with the members that the request names */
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
            return request_fail_unknown(request, "MALFORMED", "gate", move->skip[i], words,
                                        GATE_COUNT);
        }
        if (!gate_is_manual(gate)) {
            return request_fail(
                request, EXIT_CODE_USAGE, "MALFORMED",
                "gate '%s' doesn't hold an operator's move: there is nothing to skip",
                gate_word(gate));
        }
        if (!gate_is_skippable(gate)) {
            return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                                "gate '%s' can't be skipped: %s", gate_word(gate), gate_doc(gate));
        }
        *ret_skip |= GATE_BIT(gate);
    }
    return true;
}

/* Returns the only region besides the active one that may serve, or NONE_INDEX if there are several
 * or none. */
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
        return request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED", "unknown kind of move");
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
    enum gate why_not[REGION_MAX];
    ret->to = execution_kind_moves(ret->kind) ? preview_choose_standby(facts, ret->service, why_not)
              : ret->kind == EXECUTION_TRY    ? preview_choose_tried(facts, ret->service)
              : ret->kind == EXECUTION_STANDBY ? only_standby(spec, ret->service, active)
                                               : stays;
    return true;
}

/* Says that no region can take the service, and names the first gate that each region fails, or
 * the rule's objection to it. */
static void say_no_target(const struct facts *facts, uint32_t service, struct answer *answer) {
    const struct spec *spec = &facts->state->spec;
    const struct service *s = &facts->state->services[service];
    enum gate why_not[REGION_MAX];
    (void)preview_choose_standby(facts, service, why_not);
    answer_say(answer, "no region can take %s", spec->services[service].name);
    const char *before = ": ";
    for (uint32_t r = 0; r < spec->region_count; r++) {
        if (why_not[r] != GATE_COUNT) {
            uint32_t lack = s->ruling.regions[r].lack;
            bool is_ruled = s->suspect.open && reason_needs_own_text(lack);
            (void)TEXT_APPEND(answer->message, "%s%s %s%s", before, spec->regions[r].name,
                              is_ruled ? "" : "fails ",
                              is_ruled ? reason_text(lack) : gate_word(why_not[r]));
            before = ", ";
        }
    }
    (void)TEXT_COPY(answer->parts.reason, answer->message);
    (void)TEXT_APPEND(answer->message, ". Name one with --to REGION; --skip GATE accepts a risk");
}

/* Returns the document for a move that no region can take: the gates of the first standby, as
 * `ready` shows them. If the rule objects to that standby although its gates pass, or if there is
 * no standby, the document explains why Noctua wouldn't move the service either. */
static json_t *explain_no_target(const struct facts *facts, const struct wanted_move *wanted) {
    struct move_preview preview;
    uint32_t standby = order_first_standby(facts->state, wanted->service);
    enum core_error error = preview_move_of_set(facts, wanted->service, wanted->kind, standby,
                                                wanted->skip, &wanted->mongo, &preview);
    bool fails_gate = error == CORE_OK && preview.failing != 0;
    return document_explain(facts, wanted->service, fails_gate ? &preview : NULL);
}

bool request_fail_under_way(struct operator_request *request, const struct facts *facts,
                            uint32_t service) {
    const struct service *s = &facts->state->services[service];
    char words[CONCERN_TEXT_SIZE] = "";
    if (service_is_managed(s) || !execution_is_open(&s->execution)) {
        return false;
    }
    operation_say_under_way(facts, service, words);
    request_fail(request, outcome_exit_code(CORE_NOT_ADOPTED), core_error_name(CORE_NOT_ADOPTED),
                 "the %s. To follow it: %s", words, ADVICE(watch, s->name));
    return true;
}

static void refuse_move(struct operator_request *request, const struct facts *facts,
                        const struct wanted_move *wanted, enum core_error error) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[wanted->service];
    struct answer answer = {.exit_code = outcome_exit_code(error),
                            .error_code = core_error_name(error),
                            .index = state->applied_index};
    if (error == CORE_NOT_ADOPTED && request_fail_under_way(request, facts, wanted->service)) {
        return;
    }
    if (error == CORE_PLAN && wanted->kind == EXECUTION_TRY) {
        char why[CONCERN_TEXT_SIZE] = "";
        tries_say_missing_keys(&state->spec.services[wanted->service], why);
        answer.exit_code = EXIT_CODE_REFUSED;
        answer_say(&answer, "%s", why);
    } else if (error == CORE_NO_REGION && execution_kind_scales_standby(wanted->kind)) {
        answer.exit_code = EXIT_CODE_USAGE;
        answer_say(&answer, "name a region where %s isn't active: --to REGION", s->name);
    } else if (error == CORE_PLAN && wanted->kind == EXECUTION_STANDBY) {
        answer.exit_code = EXIT_CODE_REFUSED;
        answer_say(&answer,
                   "%s has no `capacity` with `standby` in its spec: there is nothing to lower",
                   s->name);
    } else if (error == CORE_NO_REGION && wanted->to == NONE_INDEX) {
        answer.exit_code = EXIT_CODE_REFUSED;
        answer.document = explain_no_target(facts, wanted);
        say_no_target(facts, wanted->service, &answer);
    } else if (error == CORE_PLAN && wanted->kind == EXECUTION_REPAIR) {
        answer.exit_code = EXIT_CODE_REFUSED;
        answer_say(&answer, "%s has no records in its spec: there is nothing to repair", s->name);
    } else if (error == CORE_NO_REGION && s->adopted && wanted->to == s->active) {
        answer_say(&answer, "%s is active in %s already", s->name,
                   state->spec.regions[s->active].name);
    } else {
        answer_outcome(&answer, error, s);
    }
    request_answer(request, &answer);
}

/* Refuses a move because a gate fails that the user hasn't skipped. The answer names the gate, and
 * its document says what can be done. */
static void refuse_by_gates(struct operator_request *request, const struct facts *facts,
                            const struct move_preview *preview) {
    struct answer answer = {.exit_code = EXIT_CODE_REFUSED,
                            .error_code = "GATE",
                            .document = document_explain(facts, preview->service, preview),
                            .index = facts->state->applied_index};
    enum gate gate = (enum gate)__builtin_ctz(preview->failing);
    answer_say(&answer, "gate %s fails. It opens when %s", gate_word(gate), gate_doc(gate));
    request_answer(request, &answer);
}

/* Computes the move's plan and gates. Returns false if the move is refused. */
static bool preview_or_refuse(struct operator_request *request, const struct facts *facts,
                              struct move_preview *ret) {
    struct wanted_move wanted = {0};
    if (!take_move(request, facts, &wanted) ||
        !declared_take(request, facts, wanted.service, wanted.kind, wanted.to, &wanted.mongo)) {
        return false;
    }
    const struct service *s = &facts->state->services[wanted.service];
    bool overrules = false;
    if (wanted.kind == EXECUTION_ADOPT && service_awaits_adoption(s) &&
        !execution_is_open(&s->execution) &&
        !adoption_take_region(request, facts, wanted.service, wanted.skip, &wanted.to,
                              &overrules)) {
        return false;
    }
    enum core_error error = preview_move_of_set(facts, wanted.service, wanted.kind, wanted.to,
                                                wanted.skip, &wanted.mongo, ret);
    if (error != CORE_OK) {
        refuse_move(request, facts, &wanted, error);
        return false;
    }
    if (ret->failing != 0) {
        refuse_by_gates(request, facts, ret);
        return false;
    }
    struct try_obstacle obstacle;
    if (readings_forbid_operation(facts->readings, facts->state, ret->service, ret->kind, ret->to,
                                  &obstacle)) {
        return request_fail(request, EXIT_CODE_REFUSED, "GATE", "%s can't be %s now: %s",
                            region_name(facts->state, ret->to),
                            ret->kind == EXECUTION_TRY ? "tried" : "lowered", obstacle.why);
    }
    if (overrules) {
        preview_overrule(facts, ret);
    }
    return true;
}

/* Whether this request repeats the client's last command. That command must have begun the
 * service's latest move, and this request must ask for the same kind of move and the same
 * region. */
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
    static_assert((number) == NOCTUA__MOVE_REQUEST__KIND__##NAME, "one number for each kind");
#include "core/executions.def"
#undef X

static enum command_kind command_of(const Noctua__MoveRequest *move) {
    return execution_kind_is_of_admin((enum execution_kind)move->kind) ? COMMAND_ADOPT
                                                                       : COMMAND_MOVE;
}

static void answer_preview(struct operator_request *request, const struct facts *facts) {
    const Noctua__MoveRequest *move = request->message->move;
    struct move_preview preview = {0};
    uint32_t service;
    uint64_t index;
    struct answer answer = {.index = facts->state->applied_index, .stale = request->is_stale};
    if (find_repeated(request, facts, &service, &index)) {
        /* noctuactl sends a dry run before a repeated command too. Show the move that has already
         * begun as the plan. */
        answer.document = result_moved(facts, service, index, true);
    } else if (preview_or_refuse(request, facts, &preview)) {
        answer.document = document_plan(facts, &preview);
        document_set(answer.document, "may_not",
                     request_why_not_allowed(request, facts, command_of(move),
                                             facts->state->services[preview.service].name));
    } else {
        return;
    }
    request_answer(request, &answer);
}

static void on_names_surveyed(void *context) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    struct facts facts = server_facts(request->server);
    if (facts.leads) {
        answer_preview(request, &facts);
    } else {
        request_fail_not_leader(request);
    }
    request_end(request);
}

/* The preview of an adoption warns of what the zones hold now, so it waits until they are read. */
void operator_move_preview(struct operator_request *request, const struct facts *facts) {
    const Noctua__MoveRequest *move = request->message->move;
    const struct operator_calls *calls = &request->server->calls;
    if (move->kind != NOCTUA__MOVE_REQUEST__KIND__ADOPT || request->is_stale) {
        answer_preview(request, facts);
        return;
    }
    uint32_t service = request_find_service(request, facts, move->service);
    if (service != NONE_INDEX) {
        request->waiting = true;
        calls->survey_names(calls->context, service, on_names_surveyed, request);
    }
}

void operator_move_begin(struct operator_request *request, const struct facts *facts) {
    const Noctua__MoveRequest *move = request->message->move;
    const struct state *state = facts->state;
    struct move_preview preview = {0};
    if (!operator_command_make(request, command_of(move), move->reason) ||
        !preview_or_refuse(request, facts, &preview) ||
        !request_may_act(request, facts, state->services[preview.service].name)) {
        return;
    }
    if (move->plan_hash[0] != '\0' && !text_equal(move->plan_hash, preview.hash)) {
        struct answer answer = {.exit_code = EXIT_CODE_PLAN_CHANGED,
                                .error_code = "CHANGED",
                                .document = document_plan(facts, &preview),
                                .index = state->applied_index};
        answer_say(&answer, "the plan has changed (%s, not %.16s): look at it, then try again",
                   preview.hash, move->plan_hash);
        request_answer(request, &answer);
        return;
    }
    preview_to_command(state, &preview, &request->command->move);
    operator_command_propose(request);
}
