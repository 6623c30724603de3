#include "evacuation.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "views.h"
#include "commands.h"

void evacuation_init(struct evacuation *evacuation, const char *region) {
    *evacuation = (struct evacuation){0};
    (void)TEXT_COPY(evacuation->region, region);
}

void evacuation_finish(struct evacuation *evacuation) {
    free(evacuation->evacuees);
    *evacuation = (struct evacuation){0};
}

/* --- what holds a service --- */

/* What the group's status says of the service, or of all of them, with a command; else NULL. */
static const json_t *find_concern(const json_t *status, const char *word, const char *service) {
    const json_t *concerns = json_object_get(status, "concerns");
    for (size_t i = 0; i < json_array_size(concerns); i++) {
        const json_t *concern = json_array_get(concerns, i);
        const char *whom = field_text(concern, "service");
        if (text_equal(field_text(concern, "word"), word) &&
            (whom[0] == '\0' || text_equal(whom, service)) &&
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
        if (text_starts_with(command, "noctuactl failover ") ||
            text_starts_with(command, "noctuactl adopt ")) {
            return command;
        }
    }
    return NULL;
}

static void skip_refused(struct evacuee *evacuee, const struct evacuation_answer *answer) {
    const json_t *failing = json_object_get(answer->document, "failing");
    char why[REASON_SIZE];
    if (json_array_size(failing) == 0) {
        skip(evacuee, answer->reason[0] == '\0' ? answer->message : answer->reason,
             answer->command[0] == '\0' ? ADVICE(explain, evacuee->name) : answer->command);
        return;
    }
    join_lines(failing, ", ", why, sizeof why);
    /* A veto or a pause is ended, not skipped. Its gate has the concern's name. */
    const json_t *held = find_concern(answer->status, why, evacuee->name);
    const char *command =
        held != NULL ? field_text(held, "command") : offered_move(answer->document);
    skip(evacuee, why, command == NULL ? ADVICE(explain, evacuee->name) : command);
}

/* --- plans, and moves that begin --- */

/* "3 -> 12, 2 -> 6": copies of what is scaled. */
static void take_capacity(struct evacuee *evacuee, const json_t *plan) {
    const json_t *steps = json_object_get(plan, "steps");
    evacuee->capacity[0] = '\0';
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        if (text_equal(field_text(step, "kind"), "scale")) {
            (void)TEXT_APPEND(evacuee->capacity, "%s%s -> %s",
                              evacuee->capacity[0] == '\0' ? "" : ", ", field_text(step, "now"),
                              field_text(step, "then"));
        }
    }
}

/* How far the member that is promoted was behind. */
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
        /* One whose step waits for something that is broken holds nobody up. */
        moving += evacuee->state == EVACUEE_MOVING && evacuee->why[0] == '\0';
        next = next == NULL && evacuee->state == EVACUEE_WAITS ? evacuee : next;
    }
    return moving < EVACUATE_AT_ONCE ? next : NULL;
}

/* --- what the group's status shows --- */

/* The service's open or last move, if that leads out of the region; else NULL. */
static const json_t *move_out(const struct evacuation *evacuation, const json_t *row) {
    const json_t *move = json_object_get(row, "move");
    const char *kind = field_text(move, "kind");
    bool moves = text_equal(kind, "failover") || text_equal(kind, "switchover");
    bool out = text_equal(field_text(move, "from"), evacuation->region) &&
               !text_equal(field_text(move, "to"), evacuation->region);
    return moves && out ? move : NULL;
}

static bool is_open(const json_t *move) {
    return move != NULL && !text_equal(field_text(move, "phase"), "ended");
}

/* Shortest RTO first, and those of the same as in the spec. */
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
    struct evacuee *grown = allocate_zeroed((evacuation->count + 1) * sizeof *grown);
    for (uint32_t i = 0; i < evacuation->count; i++) {
        grown[i] = evacuation->evacuees[i];
    }
    free(evacuation->evacuees);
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

/* Its move has ended, or goes no further until a person acts. False: neither is known. */
static bool skip_stopped(struct evacuee *evacuee, const json_t *status) {
    static const char *const words[] = {"HALF MOVED", "STOPPED"};
    for (size_t i = 0; i < ARRAY_LENGTH(words); i++) {
        const json_t *concern = find_concern(status, words[i], evacuee->name);
        if (concern != NULL) {
            skip(evacuee, field_text(concern, "text"), field_text(concern, "command"));
            return true;
        }
    }
    return false;
}

static void skip_ended(struct evacuee *evacuee, const json_t *move, const json_t *status) {
    char why[REASON_SIZE];
    if (skip_stopped(evacuee, status)) {
        return;
    }
    /* An undo is the service's last move, and its own result would read as success. */
    if (text_equal(field_text(move, "turn"), "undo")) {
        (void)TEXT_COPY(why, "its new region was down, so Noctua undoes the move");
    } else {
        (void)snprintf(why, sizeof why, "epoch %" PRIu64 ": %s", field_u64(move, "epoch"),
                       view_result(move));
    }
    skip(evacuee, why, ADVICE(explain, evacuee->name));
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

/* Another region serves it, whoever moved it. */
static void take_left(struct evacuee *evacuee, const json_t *move, const json_t *row,
                      const json_t *status) {
    if (field_text(row, "active")[0] == '\0') {
        skip(evacuee, "not adopted", ADVICE(adopt, evacuee->name));
        return;
    }
    /* One that only raises or lowers capacity has nothing left that users wait for. */
    bool follows = is_open(move) &&
                   (evacuee->has_users || (!text_equal(field_text(move, "phase"), "raising") &&
                                           !text_equal(field_text(move, "phase"), "lowering")));
    evacuee->state = follows ? EVACUEE_SWITCHED : EVACUEE_MOVED;
    (void)TEXT_COPY(evacuee->to, field_text(row, "active"));
    if (!follows && text_equal(field_text(row, "state"), "half-moved")) {
        skip_ended(evacuee, json_object_get(row, "move"), status);
    }
}

/* The region serves it still. */
static void take_there(struct evacuee *evacuee, const json_t *move, const json_t *row,
                       const json_t *status) {
    bool is_down = text_equal(field_text(row, "verdict"), "down");
    bool prepares = is_open(move) && text_equal(field_text(move, "phase"), "preparing");
    bool was_moved = evacuee->state >= EVACUEE_MOVING;
    bool lapsed = was_moved && !is_open(move) && text_equal(field_text(move, "result"), "lapsed");
    evacuee->fails_over = is_down;
    if (((prepares && is_down) || lapsed) && evacuee->tries < EVACUATE_TRIES) {
        /* A failover takes the switchover's place; or nothing was sent. */
        evacuee->state = EVACUEE_WAITS;
    } else if (is_open(move)) {
        evacuee->state = EVACUEE_MOVING;
        evacuee->fails_over = text_equal(field_text(move, "kind"), "failover");
        (void)TEXT_COPY(evacuee->to, field_text(move, "to"));
    } else if (was_moved) {
        skip_ended(evacuee, json_object_get(row, "move"), status);
    }
}

static void take_row(const struct evacuation *evacuation, struct evacuee *evacuee,
                     const json_t *row, const json_t *status) {
    const json_t *move = move_out(evacuation, row);
    const json_t *course = json_object_get(row, "course");
    evacuee->is_there = text_equal(field_text(row, "active"), evacuation->region);
    evacuee->has_users = has_users(evacuation, row);
    if (evacuee->is_there) {
        take_there(evacuee, move, row, status);
    } else {
        /* A failover that has taken the move's place begins in another region. */
        move = evacuee->has_users ? json_object_get(row, "move") : move;
        take_left(evacuee, move, row, status);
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
    const json_t *regions = json_object_get(status, "regions");
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *row = json_array_get(services, i);
        struct evacuee *evacuee = find(evacuation, field_text(row, "name"));
        bool is_there = text_equal(field_text(row, "active"), evacuation->region);
        if (evacuee != NULL || is_there || has_users(evacuation, row) ||
            is_open(move_out(evacuation, row))) {
            take_row(evacuation, evacuee == NULL ? add_row(evacuation, row) : evacuee, row, status);
        }
    }
    for (size_t i = 0; i < json_array_size(regions); i++) {
        const json_t *region = json_array_get(regions, i);
        if (text_equal(field_text(region, "name"), evacuation->region)) {
            evacuation->in_maintenance = field_true(region, "maintenance");
        }
    }
    if (!evacuation->is_listed && evacuation->evacuees != NULL) {
        qsort(evacuation->evacuees, evacuation->count, sizeof *evacuation->evacuees, compare);
    }
    evacuation->is_listed = true;
}

/* --- how far it is --- */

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

/* Older nodes don't say where users may be, so every move must also have come to its end. */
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
