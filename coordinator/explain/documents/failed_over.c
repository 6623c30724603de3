/* Writes the sentences about finished failovers, with which the summary of `status` begins. A
 * failover is often over before the person who was paged reaches a terminal, so `status` must first
 * tell that person what has happened. See sections.h. */
#include "sections.h"

#include <assert.h>
#include <inttypes.h>

#include "base/text.h"
#include "explain/ending.h"
#include "explain/outage.h"
#include "explain/words.h"

/* `status` mentions a failover for this long after its end. Later it mentions the failover only
 * while the region that the service left looks down. */
#define FAILOVER_TOLD_MS (UINT64_C(12) * 3600 * 1000)
/* A sentence about finished failovers names at most this many services, and then says "and 5
 * more". */
#define NAMED_MAX 3

struct failover {
    const struct move *move; /* NULL if the service has no failover to mention */
    uint64_t ended_wall_ms;
    uint32_t from;
    bool is_down; /* the region that the failover left looks down */
};

/* Returns the service's newest finished move from the history, or NULL. Skips operations that don't
 * move the service, such as repairs, and moves that never began. */
static const struct move *find_last_move(const struct state *state, const char *service) {
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[(state->move_count - 1 - i) % MOVE_MAX];
        if (execution_kind_moves(move->kind) && !move->would_have &&
            move->result != RESULT_LAPSED && text_equal(move->service, service)) {
            return move;
        }
    }
    return NULL;
}

/* Returns the finished failover that `status` should mention for the service. The result's member
 * `move` is NULL if there is none. Only the service's last move is considered, and only if it was a
 * failover to the region that is active now. A failover that only undid the preceding move isn't
 * mentioned. */
static struct failover find_failover(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct move *move = find_last_move(state, s->name);
    if (move == NULL || move->kind != EXECUTION_FAILOVER || !service_is_managed(s) ||
        (move->result != RESULT_DONE && move->result != RESULT_RELEASED) ||
        !text_equal(move->to, region_name(state, s->active)) ||
        ending_of_epoch(state, s->name, move->epoch - 1).kind == ENDING_UNDONE) {
        return (struct failover){0};
    }
    struct failover found = {.from = spec_find_region(&state->spec, move->from),
                             .ended_wall_ms = move->wall_ms + move->took_ms};
    if (found.from != NONE_INDEX && found.from != s->active) {
        found.is_down = outage_looks_down(facts, service, found.from);
        bool is_told = found.is_down || is_recent(facts, found.ended_wall_ms, FAILOVER_TOLD_MS);
        found.move = is_told ? move : NULL;
    }
    return found;
}

/* Returns whether failover `a` should be mentioned before `b`. Failovers out of a region that is
 * still down come first. Otherwise the newer failover comes first. */
static bool matters_more(const struct failover *a, const struct failover *b) {
    if (a->move == NULL || b->move == NULL) {
        return a->move != NULL;
    }
    return a->is_down != b->is_down ? a->is_down : a->ended_wall_ms > b->ended_wall_ms;
}

/* Appends one sentence about all failovers in `all` that moved a service out of the same region as
 * the failover `first`. Clears their entries in `all`, so that no later sentence repeats them. */
static void say_from_region(const struct facts *facts, struct failover first,
                            struct failover all[SERVICE_MAX], char text[OPENING_SIZE]) {
    const struct state *state = facts->state;
    uint32_t count = 0;
    const char *to = first.move->to;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (all[s].move == NULL || all[s].from != first.from) {
            continue;
        }
        to = text_equal(all[s].move->to, to) ? to : "other regions";
        if (count++ < NAMED_MAX) {
            (void)text_append(text, OPENING_SIZE, "%s%s", count == 1 ? "" : ", ",
                              state->services[s].name);
        }
        all[s].move = NULL;
    }
    assert(count > 0);
    if (count > NAMED_MAX) {
        (void)text_append(text, OPENING_SIZE, " and %" PRIu32 " more", count - NAMED_MAX);
    }
    const char *age = WHOLE_DURATION_OF(elapsed_ms(first.ended_wall_ms, facts->wall_ms));
    if (first.is_down) {
        (void)text_append(text, OPENING_SIZE, " failed over %s ago to %s, and %s is still down. ",
                          age, to, first.move->from);
    } else {
        (void)text_append(text, OPENING_SIZE, " failed over %s ago from %s to %s. ", age,
                          first.move->from, to);
    }
}

void document_say_failovers(const struct facts *facts, uint32_t only, char text[OPENING_SIZE]) {
    uint32_t count = facts->state->spec.service_count;
    struct failover all[SERVICE_MAX] = {{0}};
    for (uint32_t s = 0; s < count; s++) {
        if (only == NONE_INDEX || s == only) {
            all[s] = find_failover(facts, s);
        }
    }
    for (;;) {
        struct failover first = {0};
        for (uint32_t s = 0; s < count; s++) {
            first = matters_more(&all[s], &first) ? all[s] : first;
        }
        if (first.move == NULL) {
            return;
        }
        say_from_region(facts, first, all, text);
    }
}

uint32_t document_dead_region_left(const struct facts *facts, uint32_t service) {
    struct failover found = find_failover(facts, service);
    return found.move != NULL && found.is_down ? found.from : NONE_INDEX;
}
