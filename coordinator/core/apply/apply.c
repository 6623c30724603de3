/* Defines state_apply, through which every node applies each committed log entry. This file makes
 * the checks that all entries share. It checks the entry's Raft term. For a person's command, it
 * also checks the person's role, and that the command wasn't applied before. It then calls the
 * function that core/commands.def lists for the entry's kind.
 *
 * The helpers that record events and the history of moves are here too. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "past/past.h"

struct event *event_add(struct apply *a, enum event_kind kind) {
    struct event *event = &a->state->events[a->state->event_count % EVENT_MAX];
    a->state->event_count++;
    memset(event, 0, sizeof *event);
    event->index = a->index;
    event->time_ms = a->state->time_ms;
    event->wall_ms = a->command->wall_ms;
    event->kind = kind;
    memcpy(event->actor, a->command->origin.actor, sizeof event->actor);
    memcpy(event->detail, a->command->origin.reason, sizeof event->detail);
    return event;
}

struct event *event_add_service(struct apply *a, enum event_kind kind, uint32_t service) {
    assert(service < SERVICE_MAX);
    struct event *event = event_add(a, kind);
    const struct service *s = &a->state->services[service];
    memcpy(event->service, s->name, sizeof event->service);
    event->epoch = s->epoch;
    return event;
}

void event_set_detail(struct event *event, struct marked_text detail) {
    static_assert(sizeof event->detail == sizeof detail.whole);
    memcpy(event->detail, detail.whole, sizeof event->detail);
    event->detail_own_length = detail.own_length;
}

struct marked_text own_words(const struct apply *a, const char *words) {
    return state_fit_detail(a->state, marked_from(words, strlen(words)));
}

void history_add_step_name(struct move *move, const char *name) {
    size_t used = strnlen(move->plan, sizeof move->plan);
    size_t length = strlen(name);
    if (used + length + 2 <= sizeof move->plan) {
        if (used > 0) {
            move->plan[used++] = ' ';
        }
        memcpy(move->plan + used, name, length + 1);
    }
}

/* Returns true if the execution may have given the replica set a new primary. That is the case if a
 * step that promotes a member has sent a request, or has found its work already done. A forced
 * reconfiguration counts as such a step, because the surviving members then elect a primary by
 * themselves. */
static bool may_have_promoted(const struct execution *execution) {
    bool may = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool promotes = step_is(step->kind, CLASS_ONCE | CLASS_REPEATABLE) &&
                        step_kinds[step->kind].stage == STAGE_DATA;
        may = may || (promotes && (step->attempts > 0 || step->phase == STEP_DONE));
    }
    return may;
}

/* Records in `move`, a row of the history of moves, how the replica set got its new primary, and
 * how many acknowledged writes may be lost. Only a forced reconfiguration can lose such writes,
 * because an ordinary election is won only by a member that has every write that a majority
 * acknowledged. */
static void record_promotion_loss(const struct state *state, uint32_t service, struct move *move) {
    const struct execution *execution = &state->services[service].execution;
    struct mongo_verdict verdict;
    if (!may_have_promoted(execution)) {
        return;
    }
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
    mongo_judge(mongo, &execution->mongo, execution->to, &verdict);
    move->set_case = spec_promotes(mongo) ? verdict.kind : MONGO_CASE_NONE;
    move->wrote_alone =
        mongo_writes_alone(mongo, &execution->mongo, execution->to, execution->skipped_gates);
    if (move->set_case == MONGO_CASE_FORCED) {
        struct mongo_loss loss = mongo_loss(&execution->mongo, verdict.member);
        move->lost_ms = loss.lag_ms;
        move->lost_writes = loss.writes;
    }
}

void history_add_move(struct apply *a, uint32_t service) {
    assert(service < a->state->spec.service_count);
    const struct service *s = &a->state->services[service];
    const struct execution *execution = &s->execution;
    /* Routine work must not push the moves out of the history. */
    if (execution->is_of_try &&
        (execution->kind != EXECUTION_TRY || execution->result == RESULT_DONE)) {
        return;
    }
    struct move *move = &a->state->moves[a->state->move_count % MOVE_MAX];
    a->state->move_count++;
    memset(move, 0, sizeof *move);
    move->index = a->index;
    move->wall_ms = execution->start_wall_ms;
    move->took_ms = execution->end_wall_ms > execution->start_wall_ms
                        ? execution->end_wall_ms - execution->start_wall_ms
                        : 0;
    memcpy(move->service, s->name, sizeof move->service);
    (void)TEXT_COPY(move->from, region_name(a->state, execution->from));
    (void)TEXT_COPY(move->to, region_name(a->state, execution->to));
    move->epoch = execution->epoch;
    move->kind = execution->kind;
    move->result = execution->result;
    memcpy(move->actor, execution->actor, sizeof move->actor);
    memcpy(move->reason, execution->reason, sizeof move->reason);
    memcpy(move->gates, execution->gates, sizeof move->gates);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        history_add_step_name(move, execution->steps[i].name);
    }
    record_promotion_loss(a->state, service, move);
    move->ruled_loss_ms = s->ruling.epoch == execution->epoch ? s->ruling.loss_ms : 0;
}

void array_remove(void *array, size_t element_size, uint32_t *count, uint32_t index) {
    assert(index < *count);
    char *element = (char *)array + index * element_size;
    (*count)--;
    memmove(element, element + element_size, (*count - index) * element_size);
    memset((char *)array + *count * element_size, 0, element_size);
}

static const struct {
    enum core_error (*apply)(struct apply *a);
    enum role least_role;
} command_kinds[COMMAND_KIND_END] = {
#define X(number, NAME, word, role, apply, body) [number] = {apply, ROLE_##role},
#include "core/commands.def"
#undef X
};

static enum core_error apply_by_kind(struct apply *a) {
    return past_refuses_entry(a->state, a->command) ? CORE_NOT_SUPPORTED
                                                    : command_kinds[a->command->kind].apply(a);
}

enum role command_least_role(enum command_kind kind) {
    return (unsigned)kind < COMMAND_KIND_END ? command_kinds[kind].least_role : ROLE_NONE;
}

bool command_is_by_person(enum command_kind kind) {
    return command_least_role(kind) != ROLE_NONE;
}

enum core_error find_service_owned_by(const struct state *state, const struct command_origin *by,
                                      const char *name, uint32_t *ret_service) {
    uint32_t service = state_find_service(state, name);
    if (service == NONE_INDEX) {
        return CORE_NO_SERVICE;
    }
    const char *owner = state->spec.services[service].owner;
    if (by->role != ROLE_ADMIN && by->owner[0] != '\0' && !text_equal(by->owner, owner)) {
        return CORE_OWNER;
    }
    *ret_service = service;
    return CORE_OK;
}

enum core_error find_owned_service(const struct apply *a, const char *name, uint32_t *ret_service) {
    return find_service_owned_by(a->state, &a->command->origin, name, ret_service);
}

/* Returns the element of state->clients that remembers the last command of the client `id`, and its
 * result. A new client gets a free element. If none is free, it gets the element with the oldest
 * command, and that command is forgotten.
 *
 * A retry of a forgotten command must not be applied again. So client_floor is raised to the
 * forgotten command's log index. check_duplicate then refuses an unknown client's command if the
 * client may have first sent it before that index. */
static struct client *client_slot(struct state *state, const uint8_t id[16]) {
    struct client *oldest = &state->clients[0];
    for (uint32_t i = 0; i < CLIENT_MAX; i++) {
        struct client *client = &state->clients[i];
        if (client->index == 0) {
            if (oldest->index != 0) {
                oldest = client;
            }
        } else if (memcmp(client->id, id, 16) == 0) {
            return client;
        } else if (client->index < oldest->index) {
            oldest = client;
        }
    }
    state->client_floor = larger(state->client_floor, oldest->index);
    memset(oldest, 0, sizeof *oldest);
    memcpy(oldest->id, id, 16);
    return oldest;
}

/* Returns CORE_OK only if the command is certain not to have been applied before. */
static enum core_error check_duplicate(const struct state *state,
                                       const struct command_origin *origin) {
    const struct client *client = state_find_client(state, origin->client_id);
    if (client != NULL) {
        return origin->sequence == client->sequence  ? CORE_DUPLICATE
               : origin->sequence < client->sequence ? CORE_SEQUENCE
                                                     : CORE_OK;
    }
    return origin->known_index < state->client_floor ? CORE_TOO_OLD : CORE_OK;
}

/* Applies a person's command at most once, and remembers the result for a client that retries. */
static enum core_error apply_by_person(struct apply *a) {
    const struct command_origin *origin = &a->command->origin;
    /* known_index is a log index that the client knew when it first sent the command, so it must be
     * lower than the command's own index. Refuse a value that isn't. It would make an old command
     * look new to check_duplicate, and the command could be applied twice. */
    if (origin->sequence == 0 || origin->known_index >= a->index ||
        (unsigned)origin->role >= ROLE_COUNT) {
        return CORE_MALFORMED;
    }
    enum core_error error = check_duplicate(a->state, origin);
    if (error != CORE_OK) {
        return error;
    }
    error = origin->role != ROLE_NODE && origin->role >= command_least_role(a->command->kind)
                ? apply_by_kind(a)
                : CORE_ROLE;
    struct client *client = client_slot(a->state, origin->client_id);
    client->sequence = origin->sequence;
    client->result = error;
    client->index = a->index;
    return error;
}

/* Returns true if the entry's Raft term is valid. A LEADER entry must have a higher term than the
 * last LEADER entry, and any other entry must have the same term. So a deposed leader's entries
 * have no effect if they follow its successor's LEADER entry in the log. The group's first NODES
 * entry is exempt, because it precedes every LEADER entry. */
static bool term_is_current(const struct state *state, const struct command *command) {
    if (command->kind == COMMAND_LEADER) {
        return command->term > state->leader_term;
    }
    return command->term == state->leader_term ||
           (command->kind == COMMAND_NODES && state->incarnation == 0);
}

enum core_error state_apply(struct state *state, uint64_t index, const struct command *command) {
    if (index <= state->applied_index) {
        return CORE_MALFORMED;
    }
    struct apply a = {state, command, index};
    uint64_t known_events = state->event_count;
    enum core_error error;
    if ((unsigned)command->kind == 0 || (unsigned)command->kind >= COMMAND_KIND_END) {
        error = CORE_NOT_SUPPORTED;
    } else if (state->incarnation == 0 && command->kind != COMMAND_NODES) {
        error = CORE_NO_GROUP;
    } else if (!term_is_current(state, command)) {
        error = CORE_STALE_TERM;
    } else if (command_is_by_person(command->kind)) {
        error = apply_by_person(&a);
    } else {
        error = apply_by_kind(&a);
    }
    if (error == CORE_OK) {
        repairs_withdraw(&a);
        tries_follow(&a);
        before_switch_follow_pauses(&a);
    }
    state->applied_index = index;
    if (error == CORE_OK && state_broken_invariant(state) != NULL) {
        /* The entry has broken an invariant of the state. The checks of each entry should make that
         * impossible, so this is a bug. Stop automation instead of crashing, because no log entry
         * may ever crash a node. */
        state->halted = true;
        state->recovery.is_halting = false;
        error = CORE_INVARIANT;
    }
    if (error == CORE_OK && state_has(state, FEATURE_LEDGER)) {
        ledger_follow(&a, known_events);
    }
    return error;
}
