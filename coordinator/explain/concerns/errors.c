/* The concerns about a region that answers, but fails many of its probes ("Regions that fail in
 * part" in docs/internals/protocol.md). core/ counts the regions' votes on those failures; this
 * file tells people whether moving the service would help. rows.h describes how these functions are
 * called. */
#include "base/advice.h"
#include "rows.h"
#include "core/capacity.h"
#include "core/errors.h"
#include "core/move.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/concerns.h"
#include "explain/words.h"
#include "explain/outage.h"
#include "explain/outlook_words.h"

/* How long the alarm `errors` waits before it is sent. The alarm's text says whether a standby is
 * better than the active region. The nodes' opinions of the standby arrive one after the other, so
 * the alarm waits until all of them should have arrived. */
#define ERRORS_PAGE_AFTER_MS 3000

static bool is_standby(const struct state *state, uint32_t service, uint32_t region) {
    return region != state->services[service].active &&
           spec_may_serve(&state->spec, service, region);
}

static bool has_errors_key(const struct spec_service *spec) {
    bool has = false;
    for (uint32_t c = 0; c < spec->check_count; c++) {
        has = has || spec->checks[c].errors_percent != 0;
    }
    return has;
}

/* Appends, for each standby, why a move there wouldn't help. */
static void say_why_no_standby_helps(const struct facts *facts, uint32_t service,
                                     struct concern *concern) {
    const struct state *state = facts->state;
    concern_say(concern->text, ", and moving won't help");
    const char *separator = ": ";
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (!is_standby(state, service, r)) {
            continue;
        }
        concern_say(concern->text, "%s", separator);
        separator = "; ";
        uint64_t retry_ms = errors_retry_ms(state, service, r);
        if (capacity_is_cold(state, service, r) && state->time_ms < retry_ms) {
            concern_say(concern->text,
                        "%s failed to start, so errors don't raise it again before %s",
                        region_name(state, r), CLOCK_OR_DATE_OF(facts, retry_ms));
        } else if (votes_say_alive(state, service, r)) {
            document_say_errors(facts, service, r, concern->text);
        } else {
            concern_say(concern->text, "too few regions see %s up", region_name(state, r));
        }
    }
}

/* Whether many probes of the active region fail. The concern lasts, and its alarm stays open, until
 * the region is well again, even if confirm windows open and close in the meantime. */
bool concern_errors(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct outlook *outlook = concern->outlook;
    if (!outlook->errors.are_seen) {
        return false;
    }
    if (state->spec.services[service].mode == MODE_OBSERVE) {
        concern->alarm = ALARM_NONE;
    }
    concern->page_after_ms = ERRORS_PAGE_AFTER_MS;
    /* If the failed probes have made Noctua suspect the region and open a confirm window, don't
     * show this concern. A concern in outage.c then reports the suspicion, with more
     * information. */
    concern->hidden = errors_are_the_reason(state, service);
    document_say_errors(facts, service, s->active, concern->text);
    concern_advise(concern, ADVICE(explain, s->name));
    uint32_t to = outlook->errors.better;
    bool has_move = move_holds_operation(s, EXECUTION_SWITCHOVER);
    bool is_suspected = s->suspect.open || outage_looks_down(facts, service, s->active);
    concern->next_code = has_move ? REGION_MAX : to;
    if (to == NONE_INDEX) {
        say_why_no_standby_helps(facts, service, concern);
    } else {
        const char *name = region_name(state, to);
        concern_say(concern->text, "; %s is %s", name,
                    !capacity_is_cold(state, service, to) ? "clearly better"
                    : outage_standby_is_silent(facts, service, to)
                        ? "a cold standby with silent nodes"
                        : "a cold standby");
        if (outlook->errors.needs_order) {
            concern_say(concern->text, ", but %s",
                        has_errors_key(&state->spec.services[service])
                            ? "too few probes fail for an automatic move"
                            : "the spec allows no automatic move because of errors");
            if (outlook->doubt.kind != MOVE_DOUBT_NONE) {
                concern_say(concern->text, "; ");
                outlook_say_doubt(state, outlook, concern->text);
            }
            concern->needs_action =
                advised_move_write(state, service, outlook->errors.switchover, concern->command);
        }
    }
    bool may_move = has_errors_key(&state->spec.services[service]) || is_suspected;
    concern_say(concern->page, "%s has errors, and %s: %s", s->name,
                has_move           ? "its move is under way"
                : to == NONE_INDEX ? "no move would help"
                : may_move         ? "a failover may follow"
                                   : "moves only if you order it",
                concern->text);
    concern_say(concern->sentence, "%s has errors: %.300s", s->name, concern->text);
    concern_offer(concern, "Next", concern->command);
    return true;
}

bool concern_standby_errors(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (!service_is_managed(s) || errors_are_seen(state, service, s->active)) {
        return false;
    }
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (is_standby(state, service, r) && errors_are_seen(state, service, r) &&
            votes_say_alive(state, service, r)) {
            document_say_errors(facts, service, r, concern->text);
            concern_advise(concern, ADVICE(explain, s->name));
            return true;
        }
    }
    return false;
}
