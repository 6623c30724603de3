/* Puts the next failover, a held move, a doubt and a decision into words (see
 * explain/outlook_words.h). */
#include "explain/outlook_words.h"

#include <assert.h>
#include <inttypes.h>

#include "core/move.h"
#include "explain/words.h"

const char *service_state_word(enum service_state state) {
    static const char *const words[] = {
#define X(name, word) word,
        SERVICE_STATE_TABLE(X)
#undef X
    };
    return words[state];
}

/* --- the next failover --- */

const char *next_action_word(const struct next *next) {
    static const char *const words[] = {[NEXT_UNJUDGED] = NULL,
                                        [NEXT_STAYS] = "stay",
                                        [NEXT_MOVES] = "move",
                                        [NEXT_ASKS] = "ask",
                                        [NEXT_WAITS] = "wait"};
    return words[next->action];
}

static uint64_t rounded_up_ms(uint64_t ms) {
    return (ms + 999) / 1000 * 1000;
}

void next_say_when(const struct next *next, char text[CONCERN_TEXT_SIZE]) {
    uint64_t soonest_ms = rounded_up_ms(next->soonest_ms);
    uint64_t latest_ms = rounded_up_ms(next->latest_ms);
    const char *soonest = WHOLE_DURATION_OF(soonest_ms);
    const char *latest = WHOLE_DURATION_OF(latest_ms);
    if (next->is_forecast) {
        concern_say(text, "in ~%" PRIu64 "s", latest_ms / 1000);
    } else if (latest_ms == 0) {
        concern_say(text, "once that is confirmed");
    } else if (soonest_ms == 0) {
        concern_say(text, "within %s", latest);
    } else if (soonest_ms < latest_ms) {
        concern_say(text, "in %s to %s", soonest, latest);
    } else {
        concern_say(text, "in %s", latest);
    }
}

void next_say_faults(const struct next *next, char text[CONCERN_TEXT_SIZE]) {
    if (next->faults[0] != '\0') {
        concern_say(text, ", but that may fail (not ready: %.120s)", next->faults);
    }
}

void next_say(const struct state *state, const struct next *next, char text[CONCERN_TEXT_SIZE]) {
    assert(next->action > NEXT_STAYS);
    const char *to = region_name(state, next->to);
    if (next->action == NEXT_WAITS) {
        concern_say(text, "moves to %s when you approve", to);
    } else if (next->action == NEXT_ASKS) {
        concern_say(text, "asks, ");
        next_say_when(next, text);
        concern_say(text, ", for approval to move to %s", to);
    } else {
        concern_say(text, "moves to %s ", to);
        next_say_when(next, text);
    }
    next_say_faults(next, text);
}

void held_move_say(const struct state *state, const struct held_move *move,
                   char text[CONCERN_TEXT_SIZE]) {
    if (move->to == NONE_INDEX) {
        concern_say(text, "moves as soon as a standby can take it");
    } else if (move->is_open) {
        concern_say(text, "goes on with its move to %s", region_name(state, move->to));
    } else {
        concern_say(text, "moves to %s %s", region_name(state, move->to),
                    move->needs_more     ? "as soon as the other gates pass"
                    : move->needs_window ? "as soon as the outage is confirmed"
                                         : "at once");
    }
}

/* --- advice --- */

void outlook_say_doubt(const struct state *state, const struct outlook *outlook,
                       char text[CONCERN_TEXT_SIZE]) {
    const struct doubt *doubt = &outlook->doubt;
    assert(doubt->kind != MOVE_DOUBT_NONE);
    if (doubt->kind == MOVE_DOUBT_URL_WORKS) {
        concern_say(text, "a health check may be wrong, so find out whether users are served");
    } else if (doubt->kind == MOVE_DOUBT_RUNBOOK_RUNS) {
        concern_say(text, "runbook %s is running, and may be the cause. Let it end first",
                    state->spec.services[outlook->service].before_switch);
    } else if (doubt->kind == MOVE_DOUBT_SWITCHOVER_FAILED) {
        concern_say(
            text,
            "the last switchover, to %s, has failed. Mend the cause before you order it again",
            doubt->failed->to);
    } else {
        concern_say(text,
                    "it has moved %" PRIu32 " times within an hour, so the failure may follow the "
                    "users. Look at the last release before you move it again",
                    doubt->move_count);
    }
}

static void say_last_lag(const struct state *state, const struct outlook *outlook,
                         char text[CONCERN_TEXT_SIZE]) {
    const struct decision *decision = &outlook->decision;
    const char *there = region_name(state, decision->move.to);
    concern_say(text, "unless %s returns, a person must decide: ", decision->database);
    if (decision->lag_ms == UINT64_MAX) {
        concern_say(text, "a lag in %s is unknown, so a failover may lose any amount of writes",
                    there);
        return;
    }
    concern_say(text, "the last lag in %s was %s, and a failover may lose ", there,
                DURATION_OF(decision->lag_ms));
    if (decision->loss_ms == UINT64_MAX) {
        concern_say(text, "any amount of writes");
    } else {
        const uint64_t shown_ms = decision->loss_ms + 999; /* a duration is rounded down */
        concern_say(text, "up to %s of writes", DURATION_OF(shown_ms));
    }
}

bool outlook_describe_decision(const struct facts *facts, const struct outlook *outlook,
                               struct decision_words *ret) {
    const struct state *state = facts->state;
    const struct decision *decision = &outlook->decision;
    if (decision->kind == DECISION_NONE) {
        return false;
    }
    const char *users = region_name(state, move_users_region(&state->services[outlook->service]));
    if (decision->kind == DECISION_URL) {
        *ret = (struct decision_words){.purpose = "only if users aren't served, move it now",
                                       .opening = "Only if users aren't served, move it now"};
        concern_say(ret->why,
                    "while its public URL works, %s is left only for a region that is fully ready",
                    users);
    } else if (decision->kind == DECISION_LAG) {
        *ret = (struct decision_words){.purpose = "accept that loss",
                                       .opening = "To accept that loss"};
        say_last_lag(state, outlook, ret->why);
    } else {
        *ret = (struct decision_words){
            .purpose = "go back, and lose what the new region has written",
            .opening = "To go back, and lose what the new region has written"};
        concern_say(ret->why, "%s is back with its primary", users);
    }
    return advised_move_write(state, outlook->service, decision->move, ret->command);
}
