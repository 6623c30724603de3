/* Applies RULING, which records the answer of the leader's rule, and TURN, which replaces the open
 * move. A TURN ends the move, brings the service's parts back to the users' region (an undo), or
 * leads to another destination (a redirection). The leader chooses; this file only checks that the
 * choice is harmless. See "What apply checks" in docs/internals/protocol.md. */
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "past/level4_moves.h"
#include "core/move.h"
#include "core/ruling_fields.h"
#include "past/past.h"
#include "plan_rules.h"
#include "words.h"

/* Returns the history's entry for the service's last move, or NULL. */
static struct move *find_in_history(struct state *state, const struct service *s) {
    for (uint64_t i = 1; i <= state->move_count && i <= MOVE_MAX; i++) {
        struct move *move = &state->moves[(state->move_count - i) % MOVE_MAX];
        if (move->epoch == s->execution.epoch && text_equal(move->service, s->name)) {
            return move;
        }
    }
    return NULL;
}

/* Whether `public_url` was the last sign of life of the users' region, and has now failed too. A
 * person who has vetoed the failover because the URL worked must be paged again. So that a flapping
 * URL doesn't page without end, only its first failure counts, and the first after each answer. */
static bool has_outage_become_worse(const struct state *state, const struct service *s,
                                    const struct ruling *next) {
    bool has_url_failed = s->ruling.url_outlives_database && !next->url_outlives_database &&
                          next->may_have_unseen_writes && next->epoch == 0;
    bool is_answered = (s->suspect.open && s->suspect.rejected) ||
                       state_has_persons_veto_after(state, s->name, s->outage.worse_index, 0);
    return has_url_failed && (s->outage.worse_index == 0 || is_answered);
}

enum core_error apply_ruling(struct apply *a) {
    const struct command_ruling *c = &a->command->ruling;
    struct state *state = a->state;
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    struct service *s = &state->services[c->service];
    if (c->spec_index != state->spec_index || c->epoch != s->epoch) {
        return CORE_CHANGED;
    }
    if (!ruling_fits_regions(&c->ruling, state->spec.region_count)) {
        return CORE_NO_REGION;
    }
    if (c->ruling.to != s->ruling.to || (c->ruling.is_lost && !s->ruling.is_lost) ||
        (s->ruling.reason == REASON_ERRORS && c->ruling.reason != REASON_ERRORS)) {
        s->execution.is_turn_rejected = false; /* the person has answered another question */
    }
    if (has_outage_become_worse(state, s, &c->ruling)) {
        outage_note_worse(a, c->service);
    }
    s->ruling = c->ruling;
    if (s->ruling.url_has_worked) {
        before_switch_note_returns(a->state, c->service);
    }
    bool has_late_writers = s->ruling.epoch == 0 && s->ruling.loss_ms == RULING_LOSS_UNKNOWN;
    struct move *ended = has_late_writers ? find_in_history(state, s) : NULL;
    if (ended != NULL) {
        ended->ruled_loss_ms = RULING_LOSS_UNKNOWN;
    }
    if (execution_is_ruled(&s->execution) && s->ruling.to == s->execution.to) {
        /* The trouble for which a person has approved a turn is over. */
        memset(s->execution.approved_by, 0, sizeof s->execution.approved_by);
        s->execution.approved_to = 0;
    }
    return CORE_OK;
}

enum core_error turn_approve(struct apply *a, uint32_t service, uint32_t to) {
    struct execution *execution = &a->state->services[service].execution;
    /* The leader never asks before it repeats a move. */
    if (to == execution->to || !move_may_turn_to(a->state, service, to)) {
        return CORE_NO_REGION;
    }
    execution->is_turn_rejected = false;
    execution->approved_to = to;
    memcpy(execution->approved_by, a->command->origin.actor, sizeof execution->approved_by);
    return CORE_OK;
}

static enum core_error check_turn(const struct state *state, const struct command_decide *c) {
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    const struct service *s = &state->services[c->service];
    if (c->spec_index != state->spec_index || c->epoch != s->epoch + 1) {
        return CORE_CHANGED;
    }
    if (c->to >= state->spec.region_count || !move_may_turn_to(state, c->service, c->to)) {
        return CORE_NO_REGION;
    }
    if (move_turn_only_ends(s, c->to)) {
        return CORE_OK;
    }
    if (move_turn_gate(state, c->service, c->to) != GATE_COUNT || !leaders_gates_pass(state, c)) {
        return CORE_GATE;
    }
    bool is_sound =
        plan_is_sound(state, c->service, EXECUTION_FAILOVER, c->to, 0, &c->mongo, &c->plan);
    return is_sound ? CORE_OK : CORE_PLAN;
}

void turn_open(struct apply *a, bool undoes, const char *words) {
    const struct command_decide *c = &a->command->decide;
    /* `execution` points to the old move until open_execution stores the new move there. */
    struct execution *execution = &a->state->services[c->service].execution;
    bool is_approved = execution->approved_by[0] != '\0' && execution->approved_to == c->to;
    char actor[ACTOR_SIZE] = "";
    (void)TEXT_COPY(actor, is_approved ? execution->approved_by : WORDS_AUTO);
    uint32_t given_up = execution->to;

    execution_give_way(a, c->service, undoes ? ENDING_UNDONE : ENDING_REDIRECTED);
    (void)open_execution(a, c->service, c->to, EXECUTION_FAILOVER, c->epoch, &c->plan);
    /* The new move begins at once, instead of waiting in the phase DECIDED for its first step. A
     * move in that phase can still be dropped, and the old move would then have no replacement. */
    execution->phase = execution_transition_find(execution, ON_BEGIN)->to;
    execution->begun_index = a->index;
    execution->automatic = true;
    execution->turn = undoes ? TURN_UNDO : TURN_REDIRECT;
    memcpy(execution->actor, actor, sizeof execution->actor);
    (void)TEXT_COPY(execution->reason, words);
    (void)text_copy(execution->reason + strlen(execution->reason), NAME_SIZE,
                    region_name(a->state, given_up));
    memcpy(execution->gates, c->gates, sizeof execution->gates);
    execution->mongo = c->mongo;
}

/* A lapsed move is in the history already. Its ending there pages people about the undo. */
static void note_undo_of_lapsed(struct state *state, const struct service *s) {
    struct move *move = find_in_history(state, s);
    if (move != NULL) {
        move->ending = ENDING_UNDONE;
        bool is_ruled = s->ruling.epoch == move->epoch;
        move->cause = is_ruled ? s->ruling.reason : 0;
        move->cause_row = is_ruled ? s->ruling.row : 0;
    }
}

static void replace_move(struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    struct service *s = &a->state->services[c->service];
    struct execution *execution = &s->execution;
    bool undoes = c->to == move_users_region(s);
    /* move_may_turn_to allows a third region only with evidence. */
    bool has_evidence = (execution->has_evidence && execution_is_open(execution)) ||
                        (!undoes && c->to != s->active);
    bool is_counted = execution->is_counted;
    bool of_errors = execution->of_errors;
    if (execution->result == RESULT_LAPSED) {
        note_undo_of_lapsed(a->state, s);
    }
    turn_open(a, undoes, undoes ? WORDS_RETURN : WORDS_REPLACES);
    execution->has_evidence = has_evidence;
    execution->is_counted = is_counted;
    execution->of_errors = of_errors && !undoes;
    /* The active region has had the lease, so it may have writes that the return must keep. */
    execution->hands_over = undoes && s->active != c->to &&
                            standing_is_alive(standing_of(a->state, c->service, s->active));
}

enum core_error apply_turn(struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    enum core_error error = check_turn(a->state, c);
    if (error != CORE_OK) {
        return error;
    }
    const struct service *s = &a->state->services[c->service];
    if (past_is_old_move(&s->execution)) {
        level4_turn(a);
    } else if (move_turn_only_ends(s, c->to)) {
        execution_note_withdrawal(a, c->service, WORDS_NOT_NEEDED);
        execution_give_way(a, c->service, ENDING_ENDED);
    } else {
        replace_move(a);
    }
    return CORE_OK;
}
