/* Keeps track of `noctuactl evacuate`: which services are in the region, whose move may begin next,
 * and what became of each move. The functions read the group's JSON answers, and do no I/O (see
 * evacuation.h). */
#include "evacuation.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "views/views.h"
#include "commands.h"

void evacuation_init(struct evacuation *evacuation, const char *region) {
    *evacuation = (struct evacuation){0};
    (void)TEXT_COPY(evacuation->region, region);
}

void evacuation_finish(struct evacuation *evacuation) {
    free(evacuation->evacuees);
    *evacuation = (struct evacuation){0};
}

/* --- why a service can't move --- */

/* Returns the concern in `status` that has this word and a command, and is about the service or
 * about all services. Returns NULL if there is none. */
static const json_t *find_concern(const json_t *status, const char *word, const char *service) {
    const json_t *concerns = json_object_get(status, "concerns");
    for (size_t i = 0; i < json_array_size(concerns); i++) {
        const json_t *concern = json_array_get(concerns, i);
        const char *whom = field_text(concern, "service");
        if (field_is(concern, "word", word) && (whom[0] == '\0' || text_equal(whom, service)) &&
            field_text(concern, "command")[0] != '\0') {
            return concern;
        }
    }
    return NULL;
}

static void explain(struct evacuee *evacuee, const char *why, const char *command) {
    (void)snprintf(evacuee->why, sizeof evacuee->why, "%s", why);
    (void)snprintf(evacuee->command, sizeof evacuee->command, "%s", command);
}

static void skip(struct evacuee *evacuee, const char *why, const char *command) {
    evacuee->state = EVACUEE_SKIPPED;
    explain(evacuee, why, command);
}

/* Returns the first failover or adoption among the commands that `explain` offers, or NULL. The
 * command already has the --skip options that it needs. */
static const char *offered_move(const json_t *explained) {
    const json_t *choices = json_object_get(explained, "choice_parts");
    for (size_t i = 0; i < json_array_size(choices); i++) {
        const char *command = field_text(json_array_get(choices, i), "command");
        const char *verb = command + strcspn(command, " "); /* behind the program's name */
        if (text_starts_with(verb, " failover ") || text_starts_with(verb, " adopt ")) {
            return command;
        }
    }
    return NULL;
}

static void skip_refused(struct evacuee *evacuee, const struct evacuation_answer *answer) {
    const json_t *failing = json_object_get(answer->document, "failing");
    char why[REASON_SIZE];
    /* A reason may cover all standbys, while the document has the gates of only one. */
    if (answer->reason[0] != '\0' || json_array_size(failing) == 0) {
        skip(evacuee, answer->reason[0] == '\0' ? answer->message : answer->reason,
             answer->command[0] == '\0' ? ADVICE(explain, evacuee->name) : answer->command);
        return;
    }
    join_lines(failing, ", ", why, sizeof why);
    /* If the only failing gate is a veto or a pause, advise ending it rather than skipping the
     * gate. The concern with that command has the same name as the gate. */
    const json_t *held = find_concern(answer->status, why, evacuee->name);
    const char *command =
        held != NULL ? field_text(held, "command") : offered_move(answer->document);
    skip(evacuee, why, command == NULL ? ADVICE(explain, evacuee->name) : command);
}

/* --- plans, and moves that begin --- */

/* Notes how the plan changes the number of replicas of each capacity: "3 -> 12, 2 -> 6". */
static void take_capacity(struct evacuee *evacuee, const json_t *plan) {
    const json_t *steps = json_object_get(plan, "steps");
    evacuee->capacity[0] = '\0';
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        if (field_is(step, "kind", "scale")) {
            (void)TEXT_APPEND(evacuee->capacity, "%s%s -> %s",
                              evacuee->capacity[0] == '\0' ? "" : ", ", field_text(step, "now"),
                              field_text(step, "then"));
        }
    }
}

/* Notes the replication lag of the MongoDB member that the plan would promote. */
static void take_lag(struct evacuee *evacuee, const json_t *plan) {
    const json_t *loss = json_object_get(plan, "loss");
    char lag[CELL_SIZE];
    bool unknown = json_is_object(loss) && field_is_null(loss, "lag_ms");
    (void)snprintf(evacuee->lag, sizeof evacuee->lag, "%s",
                   !json_is_object(loss) ? ""
                   : unknown             ? "?"
                                         : cell_duration(json_object_get(loss, "lag_ms"), lag));
}

void evacuation_take_answer(struct evacuee *evacuee, const struct evacuation_answer *answer) {
    const char *may_not = field_text(answer->document, "may_not");
    bool changed = answer->exit_code == EXIT_UNREACHABLE || answer->exit_code == EXIT_PLAN_CHANGED;
    if (answer->exit_code == EXIT_DONE && may_not[0] != '\0') {
        skip(evacuee, may_not, "");
    } else if (answer->exit_code == EXIT_DONE) {
        (void)TEXT_COPY(evacuee->to, field_text(answer->document, "to"));
        take_capacity(evacuee, answer->document);
        take_lag(evacuee, answer->document);
        join_lines(json_object_get(answer->document, "warnings"), " ", evacuee->warnings,
                   sizeof evacuee->warnings);
        (void)text_clean(evacuee->warnings);
        if (!answer->dry_run) {
            evacuee->state = EVACUEE_MOVING;
        }
    } else if (!changed || answer->dry_run || evacuee->tries >= EVACUATE_TRIES) {
        skip_refused(evacuee, answer);
    }
}

struct evacuee *evacuation_next(const struct evacuation *evacuation) {
    struct evacuee *next = NULL;
    uint32_t moving = 0;
    for (uint32_t i = 0; i < evacuation->count; i++) {
        struct evacuee *evacuee = &evacuation->evacuees[i];
        /* A move that is stuck (`why` is set) doesn't count towards EVACUATE_AT_ONCE, so that it
         * doesn't delay the other services. */
        moving += evacuee->state == EVACUEE_MOVING && evacuee->why[0] == '\0';
        next = next == NULL && evacuee->state == EVACUEE_WAITS ? evacuee : next;
    }
    return moving < EVACUATE_AT_ONCE ? next : NULL;
}

/* --- what the group's status shows --- */

/* Returns the service's open or last move if it leads out of the region, and otherwise NULL. */
static const json_t *move_out(const struct evacuation *evacuation, const json_t *row) {
    const json_t *move = json_object_get(row, "move");
    const char *kind = field_text(move, "kind");
    bool moves = text_equal(kind, "failover") || text_equal(kind, "switchover");
    bool out =
        field_is(move, "from", evacuation->region) && !field_is(move, "to", evacuation->region);
    return moves && out ? move : NULL;
}

static bool is_open(const json_t *move) {
    return move != NULL && !field_is(move, "phase", "ended");
}

/* Orders services by their recovery time objective (RTO), shortest first. Services with the same
 * RTO keep their order in the spec. */
static int compare(const void *left, const void *right) {
    const struct evacuee *a = left;
    const struct evacuee *b = right;
    return a->rto_ms != b->rto_ms ? (a->rto_ms > b->rto_ms) - (a->rto_ms < b->rto_ms)
                                  : (a->place > b->place) - (a->place < b->place);
}

static struct evacuee *find(const struct evacuation *evacuation, const char *name) {
    for (uint32_t i = 0; i < evacuation->count; i++) {
        if (text_equal(evacuation->evacuees[i].name, name)) {
            return &evacuation->evacuees[i];
        }
    }
    return NULL;
}

static struct evacuee *add_row(struct evacuation *evacuation, const json_t *row) {
    const char *name = field_text(row, "name");
    struct evacuee *grown = realloc(evacuation->evacuees, (evacuation->count + 1) * sizeof *grown);
    if (grown == NULL) {
        abort(); /* no memory: see base/allocate.h */
    }
    evacuation->evacuees = grown;
    uint32_t place = evacuation->count++;
    struct evacuee *evacuee = &grown[place];
    *evacuee = (struct evacuee){.state = EVACUEE_WAITS, .told = EVACUEE_WAITS, .place = place};
    evacuee->rto_ms = field_is_null(row, "rto_ms") ? UINT64_MAX : field_u64(row, "rto_ms");
    (void)TEXT_COPY(evacuee->name, name);
    if (evacuation->is_listed) {
        skip(evacuee, "came meanwhile", ADVICE(switchover, name));
    }
    return evacuee;
}

/* If `status` has the service's concern with this word, skips the service for that reason and
 * returns true. */
static bool skip_for_concern(struct evacuee *evacuee, const json_t *status, const char *word) {
    const json_t *concern = find_concern(status, word, evacuee->name);
    if (concern != NULL) {
        skip(evacuee, field_text(concern, "text"), field_text(concern, "command"));
    }
    return concern != NULL;
}

/* Skips the service, and returns true, if `status` says that its move ended between two regions or
 * has stopped until a person acts. */
static bool skip_stopped(struct evacuee *evacuee, const json_t *status) {
    return skip_for_concern(evacuee, status, "HALF MOVED") ||
           skip_for_concern(evacuee, status, "STOPPED");
}

static void skip_ended(struct evacuee *evacuee, const json_t *move, const json_t *status) {
    char why[REASON_SIZE];
    if (skip_stopped(evacuee, status)) {
        return;
    }
    /* If Noctua has undone the move, the undo is the service's last move. Don't show the undo's
     * result, because "done" would suggest that the service has left the region. */
    if (field_is(move, "turn", "undo")) {
        (void)TEXT_COPY(why, "its new region couldn't take it, so Noctua undoes the move");
    } else {
        (void)snprintf(why, sizeof why, "epoch %" PRIu64 ": %s", field_u64(move, "epoch"),
                       view_result(move));
    }
    skip(evacuee, why, ADVICE(explain, evacuee->name));
}

/* Whether the move only raises or lowers capacity, which users don't wait for. */
static bool only_scales(const json_t *move) {
    const char *phase = field_text(move, "phase");
    return text_equal(phase, "raising") || text_equal(phase, "lowering");
}

/* Whether some of the service's records may still point to the evacuated region. */
static bool has_users(const struct evacuation *evacuation, const json_t *row) {
    const json_t *regions = json_object_get(row, "users_may_be_in");
    bool has = false;
    for (size_t i = 0; i < json_array_size(regions); i++) {
        has = has || text_equal(line_of(json_array_get(regions, i)), evacuation->region);
    }
    return has;
}

/* Skips a service that no move will take further, but whose records may lead to the region. */
static void skip_left_behind(const struct evacuation *evacuation, struct evacuee *evacuee,
                             const json_t *status) {
    char why[REASON_SIZE];
    if (skip_for_concern(evacuee, status, "RECORDS ELSEWHERE")) {
        return;
    }
    (void)snprintf(why, sizeof why, "some of its records may point to %s", evacuation->region);
    skip(evacuee, why, ADVICE(explain, evacuee->name));
}

/* Updates a service that is active in another region, whoever has moved it there. */
static void take_left(const struct evacuation *evacuation, struct evacuee *evacuee,
                      const json_t *move, const json_t *row, const json_t *status) {
    if (field_text(row, "active")[0] == '\0') {
        skip(evacuee, "not adopted", ADVICE(adopt, evacuee->name));
        return;
    }
    bool follows = is_open(move) && (evacuee->has_users || !only_scales(move));
    evacuee->state = follows ? EVACUEE_SWITCHED : EVACUEE_MOVED;
    (void)TEXT_COPY(evacuee->to, field_text(row, "active"));
    if (!follows && field_is(row, "state", "half-moved")) {
        skip_ended(evacuee, json_object_get(row, "move"), status);
    } else if (!follows && evacuee->has_users) {
        skip_left_behind(evacuation, evacuee, status);
    }
}

/* Updates a service that is still active in the evacuated region. */
static void take_there(struct evacuee *evacuee, const json_t *move, const json_t *row,
                       const json_t *status) {
    bool is_down = field_is(row, "verdict", "down");
    bool prepares = is_open(move) && field_is(move, "phase", "preparing");
    bool was_moved = evacuee->state >= EVACUEE_MOVING;
    bool lapsed = was_moved && !is_open(move) && field_is(move, "result", "lapsed");
    evacuee->fails_over = is_down;
    if (((prepares && is_down) || lapsed) && evacuee->tries < EVACUATE_TRIES) {
        /* Request the move again. Either the region died while a switchover was still waiting for
         * replicas, so a failover must replace it, or the move was dropped before it changed
         * anything. */
        evacuee->state = EVACUEE_WAITS;
    } else if (is_open(move)) {
        evacuee->state = EVACUEE_MOVING;
        evacuee->fails_over = field_is(move, "kind", "failover");
        (void)TEXT_COPY(evacuee->to, field_text(move, "to"));
    } else if (was_moved) {
        skip_ended(evacuee, json_object_get(row, "move"), status);
    }
}

static void take_row(const struct evacuation *evacuation, struct evacuee *evacuee,
                     const json_t *row, const json_t *status) {
    const json_t *move = move_out(evacuation, row);
    const json_t *course = json_object_get(row, "course");
    evacuee->is_there = field_is(row, "active", evacuation->region);
    evacuee->has_users = has_users(evacuation, row);
    if (evacuee->is_there) {
        take_there(evacuee, move, row, status);
    } else {
        /* If users are still in the region, follow the service's current move wherever it begins. A
         * failover from another region may have replaced the move out of this one. */
        move = evacuee->has_users ? json_object_get(row, "move") : move;
        take_left(evacuation, evacuee, move, row, status);
    }
    if (evacuee->state < EVACUEE_MOVING) {
        return;
    }
    evacuee->epoch = field_u64(move, "epoch");
    evacuee->took_ms = field_u64(move, "took_ms");
    (void)TEXT_COPY(evacuee->step, field_text(move, "step"));
    if (is_open(move) && !skip_stopped(evacuee, status)) {
        const json_t *waits =
            field_true(course, "held") ? course : find_concern(status, "STEP WAITS", evacuee->name);
        explain(evacuee, field_text(waits, "text"), field_text(waits, "command"));
    } else if (!is_open(move)) {
        explain(evacuee, "", "");
    }
}

void evacuation_take_status(struct evacuation *evacuation, const json_t *status) {
    const json_t *services = json_object_get(status, "services");
    const json_t *region =
        rows_find(json_object_get(status, "regions"), "name", evacuation->region);
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *row = json_array_get(services, i);
        struct evacuee *evacuee = find(evacuation, field_text(row, "name"));
        bool is_there = field_is(row, "active", evacuation->region);
        if (evacuee != NULL || is_there || has_users(evacuation, row) ||
            is_open(move_out(evacuation, row))) {
            take_row(evacuation, evacuee == NULL ? add_row(evacuation, row) : evacuee, row, status);
        }
    }
    if (region != NULL) {
        evacuation->in_maintenance = field_true(region, "maintenance");
    }
    if (!evacuation->is_listed && evacuation->evacuees != NULL) {
        qsort(evacuation->evacuees, evacuation->count, sizeof *evacuation->evacuees, compare);
    }
    evacuation->is_listed = true;
}

/* --- the progress of the evacuation --- */

uint32_t evacuation_count(const struct evacuation *evacuation, enum evacuee_state state) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < evacuation->count; i++) {
        count += evacuation->evacuees[i].state == state;
    }
    return count;
}

static uint32_t count_there(const struct evacuation *evacuation) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < evacuation->count; i++) {
        count += evacuation->evacuees[i].is_there || evacuation->evacuees[i].has_users;
    }
    return count;
}

/* The region is empty when no service has users there, and every move out of it has ended. */
bool evacuation_is_empty(const struct evacuation *evacuation) {
    return count_there(evacuation) == 0 && evacuation_count(evacuation, EVACUEE_SWITCHED) == 0;
}

bool evacuation_is_over(const struct evacuation *evacuation) {
    return evacuation_count(evacuation, EVACUEE_SKIPPED) +
               evacuation_count(evacuation, EVACUEE_MOVED) ==
           evacuation->count;
}

void evacuation_say(const struct evacuation *evacuation, const char *command,
                    char text[EVACUATION_SAID_SIZE]) {
    const size_t size = EVACUATION_SAID_SIZE;
    const struct {
        uint32_t count;
        const char *words;
    } parts[] = {{evacuation_count(evacuation, EVACUEE_MOVING) +
                      evacuation_count(evacuation, EVACUEE_SWITCHED),
                  "under way, which goes on by itself"},
                 {evacuation_count(evacuation, EVACUEE_WAITS), "not begun"},
                 {evacuation_count(evacuation, EVACUEE_SKIPPED), "skipped"}};
    (void)snprintf(text, size, "%" PRIu32 " of %" PRIu32 " services have left %s",
                   evacuation->count - count_there(evacuation), evacuation->count,
                   evacuation->region);
    for (size_t i = 0; i < ARRAY_LENGTH(parts); i++) {
        if (parts[i].count > 0) {
            (void)text_append(text, size, "; %" PRIu32 " %s", parts[i].count, parts[i].words);
        }
    }
    (void)text_append(text, size, ".\nTo go on: %s\n", command);
}

static json_t *text_or_null(const char *text) {
    return text[0] == '\0' ? json_null() : json_string(text);
}

static json_t *document_of(const struct evacuee *evacuee) {
    static const char *const words[EVACUEE_STATE_COUNT] = {"skipped", "waits", "moving", "switched",
                                                           "moved"};
    bool has_moved = evacuee->epoch != 0;
    bool has_rto = evacuee->rto_ms != UINT64_MAX;
    return json_pack("{s:s, s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "name",
                     evacuee->name, "state", words[evacuee->state], "kind",
                     evacuee->fails_over ? "failover" : "switchover", "rto_ms",
                     has_rto ? json_integer((json_int_t)evacuee->rto_ms) : json_null(), "to",
                     text_or_null(evacuee->to), "lag", text_or_null(evacuee->lag), "capacity",
                     text_or_null(evacuee->capacity), "epoch",
                     has_moved ? json_integer((json_int_t)evacuee->epoch) : json_null(), "step",
                     text_or_null(evacuee->step), "took_ms",
                     has_moved ? json_integer((json_int_t)evacuee->took_ms) : json_null(), "why",
                     text_or_null(evacuee->why), "command", text_or_null(evacuee->command),
                     "warning", text_or_null(evacuee->warnings));
}

json_t *evacuation_document(const struct evacuation *evacuation) {
    json_t *services = json_array();
    for (uint32_t i = 0; i < evacuation->count; i++) {
        (void)json_array_append_new(services, document_of(&evacuation->evacuees[i]));
    }
    return json_pack("{s:s, s:b, s:o}", "region", evacuation->region, "maintenance",
                     evacuation->in_maintenance, "services", services);
}
