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
#include "explain/preview.h"
#include "explain/words.h"
#include "explain/outage.h"

/* How long the alarm `errors` waits before it is sent. The alarm's text says whether a standby is
 * better than the active region. The nodes' opinions of the standby arrive one after the other, so
 * the alarm waits until all of them should have arrived. */
#define ERRORS_PAGE_AFTER_MS 3000

static bool is_standby(const struct state *state, uint32_t service, uint32_t region) {
    return region != state->services[service].active &&
           spec_may_serve(&state->spec, service, region);
}

/* Returns true if the failed probes of the active region, which still answers, could start an
 * automatic failover. That needs a check with the key `errors` in the spec, which sets a limit on
 * the share of failed probes. A node's opinion becomes ERRORS_TOO_MANY only if such a limit is
 * exceeded. So it is enough to look for a node with that opinion of the active region. */
static bool errors_may_move_service(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    bool moves = false;
    for (uint32_t n = 0; n < state->node_count; n++) {
        moves = moves || s->opinions[s->active][n].errors == ERRORS_TOO_MANY;
    }
    return moves;
}

static bool has_errors_key(const struct spec_service *spec) {
    bool has = false;
    for (uint32_t c = 0; c < spec->check_count; c++) {
        has = has || spec->checks[c].errors_percent != 0;
    }
    return has;
}

/* Called when many probes of the active region fail. Returns a standby that would serve users
 * better, or NONE_INDEX if there is none. Among several such standbys, it prefers the one that an
 * automatic failover would choose, and otherwise returns the first. */
static uint32_t find_better_standby(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    uint32_t chosen = preview_choose_destination(facts, service);
    uint32_t better = NONE_INDEX;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (is_standby(state, service, r) && errors_region_is_better(state, service, r) &&
            (better == NONE_INDEX || r == chosen)) {
            better = r;
        }
    }
    return better;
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
    if (!service_is_managed(s) || !errors_are_seen(state, service, s->active)) {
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
    uint32_t to = find_better_standby(facts, service);
    bool has_move = move_holds_operation(s, EXECUTION_SWITCHOVER);
    bool is_suspected = s->suspect.open || outage_looks_down(facts, service, s->active);
    concern->outlook = has_move ? REGION_MAX : to;
    if (to == NONE_INDEX) {
        say_why_no_standby_helps(facts, service, concern);
    } else {
        const char *name = region_name(state, to);
        concern_say(concern->text, "; %s is %s", name,
                    !capacity_is_cold(state, service, to) ? "clearly better"
                    : outage_standby_is_silent(facts, service, to)
                        ? "a cold standby with silent nodes"
                        : "a cold standby");
        if (!errors_may_move_service(state, service) && !has_move && !is_suspected) {
            concern_say(concern->text, ", but %s",
                        has_errors_key(&state->spec.services[service])
                            ? "too few probes fail for an automatic move"
                            : "the spec allows no automatic move because of errors");
            char doubt[CONCERN_TEXT_SIZE] = "";
            if (outage_say_doubt(facts, service, doubt)) {
                concern_say(concern->text, "; %s", doubt);
            } else {
                concern->needs_action =
                    outage_find_switchover(facts, service, to, concern->command);
            }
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
