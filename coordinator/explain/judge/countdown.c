/* Computes the time until Noctua acts on an outage, and puts that time into words. The time is what
 * remains of the confirm window, for which a region must stay down before a failover. See
 * explain/countdown.h. */
#include "explain/countdown.h"

#include "core/pace.h"
#include "core/steady.h"
#include "explain/concern.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/preview.h"
#include "explain/words.h"

uint64_t countdown_window_ms(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    uint64_t long_ms = steady_confirm_ms(state, service);
    uint64_t since_ms = s->suspect.open ? s->suspect.since_wall_ms : state->time_ms;
    uint64_t oldest_ms =
        s->unsuspect_ms[(s->unsuspect_next + RECENT_MOVE_MAX - FLAP_MAX) % RECENT_MOVE_MAX];
    uint64_t left_ms = elapsed_ms(since_ms, oldest_ms + FLAP_WINDOW_MS);
    return left_ms < confirm_ms ? confirm_ms : left_ms < long_ms ? left_ms : long_ms;
}

bool countdown_of_outage(const struct facts *facts, const struct outage *outage,
                         struct countdown *ret) {
    const struct state *state = facts->state;
    const struct suspect *suspect = &state->services[outage->service].suspect;
    char why[CONCERN_TEXT_SIZE] = "";
    if (outage_say_why(facts, outage, why)) {
        return false;
    }
    bool asks = state->spec.services[outage->service].mode == MODE_ADVISE &&
                !(suspect->open && suspect->approved);
    uint64_t held_ms = suspect->open ? facts_confirming_ms(facts, outage->service) : 0;
    uint64_t end_ms = countdown_window_ms(state, outage->service);
    bool is_confirmed =
        outage->stage == OUTAGE_ASKS || (held_ms != UINT64_MAX && held_ms >= end_ms);
    *ret = (struct countdown){.event = !asks          ? COUNTDOWN_MOVES
                                       : is_confirmed ? COUNTDOWN_WAITS
                                                      : COUNTDOWN_ASKS,
                              .to = preview_choose_destination(facts, outage->service),
                              .soonest_ms = elapsed_ms(held_ms, end_ms),
                              .latest_ms =
                                  elapsed_ms(held_ms, pace_window_ms(state, outage->service))};
    return true;
}

bool countdown_of_service(const struct facts *facts, uint32_t service, struct countdown *ret) {
    struct outage outage;
    return outage_judge(facts, service, &outage) && countdown_of_outage(facts, &outage, ret);
}

static uint64_t rounded_up_ms(uint64_t ms) {
    return (ms + 999) / 1000 * 1000;
}

uint64_t countdown_shown_ms(const struct countdown *countdown) {
    if (countdown->event == COUNTDOWN_WAITS || countdown->latest_ms == 0) {
        return UINT64_MAX;
    }
    return rounded_up_ms(countdown->soonest_ms > 0 ? countdown->soonest_ms : countdown->latest_ms);
}

void countdown_say_when(const struct countdown *countdown, char text[CONCERN_TEXT_SIZE]) {
    uint64_t soonest_ms = rounded_up_ms(countdown->soonest_ms);
    uint64_t latest_ms = rounded_up_ms(countdown->latest_ms);
    const char *soonest = WHOLE_DURATION_OF(soonest_ms);
    const char *latest = WHOLE_DURATION_OF(latest_ms);
    if (latest_ms == 0) {
        concern_say(text, "once that is confirmed");
    } else if (soonest_ms == 0) {
        concern_say(text, "within %s", latest);
    } else if (soonest_ms < latest_ms) {
        concern_say(text, "in %s to %s", soonest, latest);
    } else {
        concern_say(text, "in %s", latest);
    }
}

void countdown_say(const struct state *state, const struct countdown *countdown,
                   char text[CONCERN_TEXT_SIZE]) {
    const char *to = region_name(state, countdown->to);
    if (countdown->event == COUNTDOWN_WAITS) {
        concern_say(text, "moves to %s when you approve", to);
        return;
    }
    if (countdown->event == COUNTDOWN_ASKS) {
        concern_say(text, "asks, ");
        countdown_say_when(countdown, text);
        concern_say(text, ", for approval to move to %s", to);
        return;
    }
    concern_say(text, "moves to %s ", to);
    countdown_say_when(countdown, text);
}
