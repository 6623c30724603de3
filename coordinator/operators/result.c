/* Words the answer to a command that the log has applied, either just now or when the user first
 * sent the command. */
#include <inttypes.h>
#include <string.h>

#include "base/advice.h"
#include "base/log.h"
#include "base/text.h"
#include "config/control.h"
#include "core/errors.h"
#include "core/lease.h"
#include "core/move.h"
#include "core/policy.h"
#include "explain/concern.h"
#include "explain/documents.h"
#include "explain/outage.h"
#include "explain/preview.h"
#include "explain/words.h"
#include "explain/outlook_words.h"
#include "server_private.h"

/* Returns the service that a request is about, or NONE_INDEX if it is about none or all. */
static uint32_t service_of(const Noctua__Request *message, const struct facts *facts) {
    const char *name;
    switch (message->body_case) {
    case NOCTUA__REQUEST__BODY_MOVE:
        name = message->move->service;
        break;
    case NOCTUA__REQUEST__BODY_OVERRIDE:
        name = message->override->service;
        break;
    case NOCTUA__REQUEST__BODY_CHOICE:
        name = message->choice->service;
        break;
    default:
        return NONE_INDEX;
    }
    bool only_one = name[0] == '\0' && facts->state->spec.service_count == 1 &&
                    message->body_case != NOCTUA__REQUEST__BODY_OVERRIDE;
    return only_one ? 0 : state_find_service(facts->state, name);
}

/* The plan as it is carried out, in the form of a preview. */
static void plan_of_execution(const struct facts *facts, uint32_t service,
                              struct move_preview *ret) {
    const struct execution *execution = &facts->state->services[service].execution;
    memset(ret, 0, sizeof *ret);
    ret->service = service;
    ret->from = execution->from;
    ret->to = execution->to;
    ret->kind = execution->kind;
    ret->epoch = execution->epoch;
    ret->skipped_gates = execution->skipped_gates;
    memcpy(ret->gates, execution->gates, sizeof ret->gates);
    ret->plan.count = execution->step_count;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        memcpy(ret->plan.steps[i].name, execution->steps[i].name, NAME_SIZE);
        ret->plan.steps[i].kind = execution->steps[i].kind;
        ret->plan.steps[i].needs = execution->steps[i].needs;
        ret->plan.steps[i].zone = execution->steps[i].zone;
        ret->plan.steps[i].debt = execution->steps[i].debt;
    }
}

json_t *result_moved(const struct facts *facts, uint32_t service, uint64_t index, bool repeated) {
    struct move_preview preview;
    plan_of_execution(facts, service, &preview);
    json_t *document = document_plan(facts, &preview);
    document_set(document, "index", document_number(index));
    document_set(document, "repeated", document_bool(repeated));
    document_set(document, "execution", document_execution(facts, service));
    return document;
}

/* After a move to the home region, the DNS records no longer follow the latch. Advise `dns
 * prepare`. */
static void say_unprepared(const struct state *state, uint32_t service, struct answer *answer) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct execution *execution = &state->services[service].execution;
    if (spec_has_latch(spec) && execution_kind_moves(execution->kind) &&
        execution->to == spec->home) {
        (void)TEXT_APPEND(answer->message, "\nnot prepared for the next outage: %s",
                          ADVICE(dns_prepare, spec->name));
    }
}

static void say_moved(const struct facts *facts, uint32_t service, uint64_t index, bool repeated,
                      struct answer *answer) {
    const struct state *state = facts->state;
    const struct execution *execution = &state->services[service].execution;
    const char *name = state->services[service].name;
    if (execution->decide_index != index) {
        answer_say(answer, "it began at entry %" PRIu64 ", and another move came after: %s", index,
                   ADVICE(history, name));
        return;
    }
    answer->document = result_moved(facts, service, index, repeated);
    if (execution->kind == EXECUTION_PREPARE) {
        bool arms = execution->steps[execution->step_count - 1].kind == STEP_DNS;
        answer_say(answer, "%s (epoch %" PRIu64 "). In a minute: %s",
                   arms ? "the records are being armed" : "the latch's object is being written",
                   execution->epoch, ADVICE(dns_prepare, name));
    } else if (execution->kind == EXECUTION_STANDBY) {
        answer_say(answer, "epoch %" PRIu64 " lowers the copies in %s; %s stays active: %s",
                   execution->epoch, region_name(state, execution->to),
                   region_name(state, execution->from), ADVICE(capacity, name));
    } else if (execution->kind == EXECUTION_TRY) {
        answer_say(answer, "epoch %" PRIu64 " tries %s; %s stays active. The result: %s",
                   execution->epoch, region_name(state, execution->to),
                   region_name(state, execution->from), ADVICE(capacity, name));
    } else if (execution_is_open(execution)) {
        answer_say(answer, "epoch %" PRIu64 " to %s is under way: %s", execution->epoch,
                   region_name(state, execution->to), ADVICE(watch, name));
    } else {
        answer_say(answer, "epoch %" PRIu64 " to %s: %s", execution->epoch,
                   region_name(state, execution->to), execution_result_text(execution->result));
    }
    say_unprepared(state, service, answer);
}

static const struct override *find_override(const struct state *state, uint64_t index) {
    for (uint32_t i = 0; i < state->override_count; i++) {
        if (state->overrides[i].index == index) {
            return &state->overrides[i];
        }
    }
    return NULL;
}

/* Appends "us-east-1 still down (31s)." if the service's region is suspected to be down. */
static void say_still_down(const struct facts *facts, uint32_t service, struct answer *answer) {
    const struct state *state = facts->state;
    if (service == NONE_INDEX || !state->services[service].suspect.open) {
        return;
    }
    const struct suspect *suspect = &state->services[service].suspect;
    char since[DURATION_TEXT_SIZE];
    uint64_t for_ms = elapsed_ms(suspect->since_wall_ms, facts->wall_ms);
    (void)TEXT_APPEND(answer->message, " %s still down (%s).", region_name(state, suspect->region),
                      duration_format(for_ms, since));
}

/* Whether the move has begun, or begins before anybody can type a veto. A pause still holds its
 * next step. */
static bool comes_too_soon_for_veto(const struct held_move *move) {
    bool waits =
        move->end_ms != 0 || move->to == NONE_INDEX || move->needs_more || move->needs_window;
    return move->is_open || !waits;
}

static void say_released_move(const struct facts *facts, uint32_t service,
                              const struct held_move *move, struct answer *answer) {
    char words[CONCERN_TEXT_SIZE] = "";
    char at[CLOCK_TEXT_SIZE];
    if (move->end_ms != 0) {
        concern_say(words, "is still held until %s, and then ",
                    document_clock_or_date(facts, move->end_ms, at));
    }
    held_move_say(facts->state, move, words);
    (void)TEXT_APPEND(answer->message, ". %s %s", facts->state->services[service].name, words);
}

/* Appends the moves that follow now that an override has ended, and the command that stops them.
 * `only` is the override's service, or NONE_INDEX for all services. */
static void say_released_moves(const struct facts *facts, uint32_t only, struct answer *answer) {
    uint32_t count = 0;
    const char *first = NULL;
    bool needs_pause = false;
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        if (only != NONE_INDEX && s != only) {
            continue;
        }
        struct outlook outlook;
        outlook_judge(facts, s, &outlook);
        const struct held_move *move = &outlook.held;
        if (!outlook.has_held || move->end_ms == UINT64_MAX) {
            continue;
        }
        if (move->is_open &&
            (facts->state->services[s].execution.skipped_gates & GATE_BIT(GATE_PAUSED)) != 0) {
            continue; /* no override has held this move, and none can stop it */
        }
        needs_pause = needs_pause || comes_too_soon_for_veto(move);
        if (count++ == 0) {
            first = facts->state->services[s].name;
            say_released_move(facts, s, move, answer);
        }
    }
    /* A move that only changes DNS takes less time than typing a command. */
    const char *haste = !needs_pause ? ""
                        : count == 1 ? ", unless it is over by then"
                                     : ", unless they are over by then";
    if (count == 1) {
        (void)TEXT_APPEND(answer->message, ". To stop it%s: %s", haste,
                          needs_pause ? ADVICE(pause, first) : ADVICE(veto, first));
    } else if (count > 1) {
        (void)TEXT_APPEND(
            answer->message, ". %" PRIu32 " services will move in all (%s). To stop them%s: %s",
            count, ADVICE(status), haste, needs_pause ? ADVICE(pause_all) : ADVICE(veto_all));
    }
}

/* The manual recommends a maintenance for a dead region. If it comes before the failover, it holds
 * the failover back. */
static void say_held_failover(const struct facts *facts, const struct override *maintenance,
                              struct answer *answer) {
    const struct state *state = facts->state;
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        const struct service *s = &state->services[i];
        bool is_held =
            service_is_managed(s) && state->spec.services[i].mode != MODE_OBSERVE &&
            (maintenance->service[0] == '\0' || text_equal(maintenance->service, s->name)) &&
            text_equal(maintenance->region, region_name(state, s->active));
        if (is_held && !execution_is_moving(&s->execution) &&
            outage_looks_down(facts, i, s->active)) {
            char command[ADVICE_SIZE];
            (void)TEXT_APPEND(answer->message,
                              " %s seems to be down, and %s won't fail over while this maintenance "
                              "lasts. To allow the failover: %s",
                              maintenance->region, s->name,
                              document_end_command(maintenance, command));
            return;
        }
    }
}

static void say_override(const struct facts *facts, const Noctua__OverrideRequest *request,
                         uint32_t service, uint64_t index, struct answer *answer) {
    static const char *const words[] = {"vetoed", "paused", "in maintenance"};
    const struct override *held = find_override(facts->state, index);
    if (request->end || held == NULL) {
        answer_say(answer, "%s",
                   request->end ? "done: it is no longer in force" : "its time is over already");
        say_released_moves(facts, service, answer);
        return;
    }
    char until[CLOCK_TEXT_SIZE] = "further notice";
    bool sent = service != NONE_INDEX &&
                execution_is_open(&facts->state->services[service].execution) &&
                facts->state->services[service].execution.begun_index != 0;
    static const char *const on_open_move[] = {
        " The open move goes on, but Noctua begins no undo, redirection or failover.",
        " The open move starts no further step.", " The open move goes on."};
    const char *effect = sent ? on_open_move[held->kind] : " Nothing was sent.";
    if (sent && held->kind == OVERRIDE_MAINTENANCE &&
        spec_find_region(&facts->state->spec, held->region) ==
            facts->state->services[service].active) {
        effect = " The open move goes on, but Noctua begins no undo or redirection.";
    }
    if (sent && held->kind == OVERRIDE_PAUSE &&
        facts->state->spec.services[service].policy.lease_ms > 0 &&
        lease_region(facts->state, service) == NONE_INDEX) {
        effect = " The open move starts no further step. No region gets the lease until the move "
                 "goes on or ends; Noctua ends its own failover if that has promoted nothing.";
    }
    if (held->until_ms != 0) {
        (void)document_clock_or_date(facts, held->until_ms, until);
    }
    answer->document = document_override(held);
    answer_say(answer, "%s until %s by %s.%s", words[held->kind], until, held->actor, effect);
    for (uint32_t i = 0; held->until_ms != 0 && i < facts->state->override_count; i++) {
        const struct override *other = &facts->state->overrides[i];
        if (override_applies(facts->state, other, held->kind, held->service,
                             held->region[0] == '\0' ? NULL : held->region) &&
            (other->until_ms == 0 || other->until_ms > held->until_ms)) {
            (void)TEXT_APPEND(answer->message, " An earlier %s holds for longer.",
                              override_kind_text(held->kind));
            break;
        }
    }
    say_still_down(facts, service, answer);
    if (held->kind == OVERRIDE_MAINTENANCE) {
        say_held_failover(facts, held, answer);
    }
}

/* A cancel can't undo every step, so say what remains of the move. */
static void say_cancelled(const struct service *s, struct answer *answer) {
    const struct execution *execution = &s->execution;
    uint32_t sent = 0;
    bool has_scaled = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        sent += step->attempts;
        has_scaled = has_scaled || (step->kind == STEP_SCALE && step->attempts > 0);
    }
    if (execution_is_open(execution)) {
        answer_say(answer,
                   "cancelling epoch %" PRIu64
                   ": Noctua first makes sure that its requests can't take "
                   "effect later. To follow it: %s",
                   execution->epoch, ADVICE(watch, s->name));
    } else if (s->half_moved) {
        answer_say(answer,
                   "epoch %" PRIu64 " of %s is cancelled between two regions: some of its "
                   "steps took effect. %s shows how to continue",
                   execution->epoch, s->name, ADVICE(explain, s->name));
    } else if (execution->result == RESULT_DONE || execution->result == RESULT_RELEASED) {
        answer_say(answer, "epoch %" PRIu64 " of %s was done before it could be cancelled",
                   execution->epoch, s->name);
    } else {
        bool was_sent = execution->begun_index != 0 && sent > 0;
        answer_say(answer, "epoch %" PRIu64 " of %s is cancelled. %s", execution->epoch, s->name,
                   execution->kind == EXECUTION_TRY ? "Noctua lowers the standby again."
                   : has_scaled ? "Only the request for more copies may stay in effect."
                   : was_sent   ? "Nothing that was sent is in effect."
                                : "Nothing was sent.");
    }
}

/* A person who cancels an automatic failover starts `cooldown`. */
static void say_cooldown(const struct facts *facts, uint32_t service, struct answer *answer) {
    const struct service *s = &facts->state->services[service];
    uint64_t end_ms = policy_cooldown_end_ms(facts->state, service);
    if (s->execution.automatic && s->execution.result == RESULT_CANCELLED &&
        !execution_is_open(&s->execution) && !s->half_moved && end_ms > facts->state->time_ms) {
        char until[CLOCK_TEXT_SIZE];
        (void)TEXT_APPEND(answer->message, " cooldown holds the next automatic move until %s.",
                          document_clock_or_date(facts, end_ms, until));
    }
}

/* Words the approval of an undo or a redirection. Returns false if a failover was approved
 * instead. */
static bool say_turn_approved(const struct facts *facts, const struct outlook *outlook,
                              struct answer *answer) {
    const struct service *s = &facts->state->services[outlook->service];
    const struct execution *execution = &s->execution;
    const struct course *course = &outlook->course;
    struct course_words words;
    if (!outlook_describe_course(facts, outlook, &words)) {
        return false;
    }
    /* If it still waits for an approval, the rule has chosen another region since the page. */
    if (course->wait >= COURSE_GATE) {
        answer_say(answer, "approved, but %s does NOT move yet: %.200s. %s: %.200s", s->name,
                   words.why, words.purpose, words.command);
        return true;
    }
    /* The leader may have begun it already. */
    bool has_begun =
        !s->suspect.open && (execution->turn == TURN_UNDO || execution->turn == TURN_REDIRECT);
    if (course->turn_to == NONE_INDEX && !has_begun) {
        return false;
    }
    uint32_t to = course->turn_to != NONE_INDEX ? course->turn_to : execution->to;
    bool undoes = to == move_users_region(s);
    answer_say(answer, "approved: Noctua %s the move of %s%s to %s. %s",
               undoes ? "undoes" : "redirects", s->name, undoes ? ", back" : "",
               region_name(facts->state, to), ADVICE(watch, s->name));
    return true;
}

/* A user takes "approved" to mean that the service moves. So the answer names anything that still
 * blocks the move. */
static void say_approved(const struct facts *facts, uint32_t service, struct answer *answer) {
    const struct service *s = &facts->state->services[service];
    struct outlook outlook;
    outlook_judge(facts, service, &outlook);
    if (say_turn_approved(facts, &outlook, answer)) {
        return;
    }
    const char *to = region_name(facts->state, s->suspect.approved_to);
    char why[CONCERN_TEXT_SIZE] = "";
    char command[CONCERN_TEXT_SIZE];
    if (outlook.next.action != NEXT_STAYS) {
        bool waits = outlook.next.soonest_ms > 0;
        answer_say(answer, "approved: %s moves to %s%s. %s", s->name, to,
                   waits ? " once the outage is confirmed" : "", ADVICE(watch, s->name));
        return;
    }
    outlook_say_obstacles(facts, &outlook, why);
    bool moves = advised_move_write(facts->state, service, outlook.way_out, command);
    answer_say(answer, "approved, but %s does NOT move yet: %.200s. %s: %.200s", s->name, why,
               moves ? "To move it now" : "The choices",
               moves ? command : ADVICE(explain, s->name));
}

static void say_choice(const struct facts *facts, const Noctua__ChoiceRequest *request,
                       uint32_t service, struct answer *answer) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    answer->document = document_service(facts, service);
    switch (request->kind) {
    case NOCTUA__CHOICE_REQUEST__KIND__APPROVE:
        say_approved(facts, service, answer);
        break;
    case NOCTUA__CHOICE_REQUEST__KIND__REJECT:
        if (s->execution.is_turn_rejected && execution_is_open(&s->execution)) {
            answer_say(answer,
                       "rejected: the move of %s keeps waiting for %s. Noctua decides anew if the "
                       "trouble there changes, or if the users' region dies.",
                       s->name, region_name(state, s->execution.to));
            break;
        }
        answer_say(answer, "rejected: %s won't fail over by itself %s. Nothing was sent.", s->name,
                   !errors_became_death(state, service) && errors_are_the_reason(state, service)
                       ? "because of these errors. If the region dies, a new countdown begins"
                       : "in this outage");
        break;
    case NOCTUA__CHOICE_REQUEST__KIND__CANCEL:
        say_cancelled(s, answer);
        say_cooldown(facts, service, answer);
        break;
    default:
        answer_say(answer,
                   "released: Noctua no longer waits for step %.64s. The next operation of %s "
                   "first makes sure that the step's request can't take effect later",
                   request->step, s->name);
        break;
    }
}

static void say_spec(const struct facts *facts, uint64_t index, struct answer *answer) {
    const struct state *state = facts->state;
    json_t *to_adopt = json_array();
    const char *first = NULL;
    for (uint32_t i = 0; i < state->spec.service_count; i++) {
        if (!state->services[i].adopted) {
            bool is_under_way = execution_is_open(&state->services[i].execution);
            first = first == NULL && !is_under_way ? state->services[i].name : first;
            document_append(to_adopt, document_text(state->services[i].name));
        }
    }
    answer->document = json_object();
    document_set(answer->document, "index", document_number(index));
    document_set(answer->document, "services", document_number(state->spec.service_count));
    document_set(answer->document, "to_adopt", to_adopt);
    answer_say(answer, "spec applied as revision %" PRIu64 ": %" PRIu32 " service%s.%s%s", index,
               state->spec.service_count, state->spec.service_count == 1 ? "" : "s",
               first == NULL ? "" : " Next: ", first == NULL ? "" : ADVICE(adopt, first));
    char warning[FINDING_MESSAGE_SIZE];
    if (control_warn(facts->control, facts->control_count, &state->spec, warning, sizeof warning)) {
        (void)TEXT_APPEND(answer->message, "\nwarning: %s: %s", facts->node, warning);
    }
}

static void say_done(const struct operator_request *request, const struct facts *facts,
                     uint64_t index, bool repeated, struct answer *answer) {
    const Noctua__Request *message = request->message;
    uint32_t service = service_of(message, facts);
    switch (message->body_case) {
    case NOCTUA__REQUEST__BODY_MOVE:
        if (service != NONE_INDEX) {
            say_moved(facts, service, index, repeated, answer);
        }
        break;
    case NOCTUA__REQUEST__BODY_OVERRIDE:
        say_override(facts, message->override, service, index, answer);
        break;
    case NOCTUA__REQUEST__BODY_CHOICE:
        if (service != NONE_INDEX) {
            say_choice(facts, message->choice, service, answer);
        }
        break;
    case NOCTUA__REQUEST__BODY_SPEC_APPLY:
        say_spec(facts, index, answer);
        if (request->check_warning[0] != '\0') {
            (void)TEXT_APPEND(answer->message, "\nwarning: %s", request->check_warning);
        }
        break;
    case NOCTUA__REQUEST__BODY_RUN:
    case NOCTUA__REQUEST__BODY_RUN_CHOICE:
        operator_run_say_done(message, facts, index, answer);
        break;
    default:
        (void)TEXT_COPY(answer->message, "automation goes on");
        break;
    }
}

static void say_refused(const struct operator_request *request, const struct facts *facts,
                        enum core_error result, struct answer *answer) {
    uint32_t service = service_of(request->message, facts);
    answer_outcome(answer, result, service == NONE_INDEX ? NULL : &facts->state->services[service]);
    if (answer->exit_code == EXIT_CODE_REFUSED && service != NONE_INDEX) {
        answer->document = document_explain(facts, service, NULL);
    }
}

static const char *kind_word(const Noctua__Request *message) {
    switch (message->body_case) {
    case NOCTUA__REQUEST__BODY_MOVE:
        return "move";
    case NOCTUA__REQUEST__BODY_OVERRIDE:
        return message->override->end ? "override-end" : "override";
    case NOCTUA__REQUEST__BODY_CHOICE:
        return "choice";
    case NOCTUA__REQUEST__BODY_SPEC_APPLY:
        return "spec";
    case NOCTUA__REQUEST__BODY_RUN:
        return "run";
    case NOCTUA__REQUEST__BODY_RUN_CHOICE:
        return "run-choice";
    default:
        return "resume-automation";
    }
}

void result_answer(struct operator_request *request, enum core_error result, uint64_t index,
                   bool repeated) {
    struct facts facts = server_facts(request->server);
    if (result == CORE_DUPLICATE) {
        /* The same command was proposed twice. Answer with the result of the first proposal. */
        const struct client *client =
            state_find_client(facts.state, request->message->client_id.data);
        repeated = true;
        result = client == NULL ? CORE_TOO_OLD : (enum core_error)client->result;
        index = client == NULL ? index : client->index;
    }
    struct answer answer = {.index = index, .facts = &facts};
    if (result == CORE_OK) {
        say_done(request, &facts, index, repeated, &answer);
    } else {
        say_refused(request, &facts, result, &answer);
    }
    LOG_EVENT(API_COMMAND, LOG_TEXT("actor", request->client->actor),
              LOG_TEXT("command", kind_word(request->message)),
              LOG_TEXT("result", core_error_name(result)), LOG_U64("index", index),
              LOG_BOOL("repeated", repeated));
    request_answer(request, &answer);
}
