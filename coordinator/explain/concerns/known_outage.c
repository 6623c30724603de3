/* A person says "I know" of a dead region by putting it into maintenance. This file decides which
 * pages can then wait, and tells that person when the region is back. */
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/past.h"
#include "explain/words.h"
#include "rows.h"

#define BACK_PAGE_AFTER_MS 20000 /* a region that returns often falls over once more */

static const struct override *find_maintenance(const struct state *state, uint32_t service,
                                               uint32_t region) {
    return state_override(state, OVERRIDE_MAINTENANCE, state->services[service].name,
                          region_name(state, region));
}

/* Whether a node saw the region down when the maintenance began, or has done so since. */
static bool was_down_during(const struct state *state, uint32_t service, uint32_t region,
                            const struct override *maintenance) {
    const struct event *event;
    for (uint64_t n = state->event_count; (event = past_find_event(state, n)) != NULL; n--) {
        bool is_about_region = event->kind == EVENT_OPINION && event->value != OPINION_UNKNOWN &&
                               text_equal(event->service, state->services[service].name) &&
                               text_equal(event->region, region_name(state, region));
        if (is_about_region &&
            (event->value == OPINION_DOWN || event->index < maintenance->index)) {
            return event->value == OPINION_DOWN;
        }
    }
    return false;
}

static bool is_known(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct state *state = facts->state;
    const struct override *maintenance = find_maintenance(state, service, region);
    if (maintenance == NULL || region_is_silent(state, region)) {
        return maintenance != NULL;
    }
    return spec_may_serve(&state->spec, service, region) &&
           (outage_looks_down(facts, service, region) ||
            was_down_during(state, service, region, maintenance));
}

void concern_advise_maintenance(const struct facts *facts, uint32_t service, uint32_t region,
                                struct concern *concern) {
    const struct state *state = facts->state;
    bool has_services = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        has_services |=
            service_is_managed(&state->services[s]) && state->services[s].active == region;
    }
    concern->is_region_empty = !has_services;
    concern_advise(concern, ADVICE(long_maintenance, region_name(state, region),
                                   has_services ? state->services[service].name : ""));
}

/* Whether only those rows fail that the loss of a region's nodes makes fail. */
static bool lacks_only_nodes(const char *failing) {
    for (const char *row = failing; *row != '\0'; row += strspn(row, ", ")) {
        if (!text_starts_with(row, "quorum") && !text_starts_with(row, "observers")) {
            return false;
        }
        row += strcspn(row, ",");
    }
    return true;
}

bool concern_outage_is_known(const struct facts *facts, uint32_t service, const char *failing) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    bool has_known = false, has_other_standby = false;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (r != s->active && is_known(facts, service, r)) {
            has_known = true;
        } else if (region_is_silent(state, r)) {
            return false;
        } else if (r != s->active && spec_may_serve(&state->spec, service, r)) {
            has_other_standby = true;
        }
    }
    return has_known && !s->half_moved && votes_say_alive(state, service, s->active) &&
           (!has_other_standby || lacks_only_nodes(failing));
}

/* Returns a standby that has recovered during its maintenance, or NONE_INDEX. */
static uint32_t find_recovered_standby(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        const struct override *maintenance = find_maintenance(state, service, r);
        if (maintenance != NULL && r != state->services[service].active &&
            spec_may_serve(&state->spec, service, r) && votes_say_alive(state, service, r) &&
            was_down_during(state, service, r, maintenance)) {
            return r;
        }
    }
    return NONE_INDEX;
}

bool concern_region_back(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t back = service_is_managed(s) ? find_recovered_standby(facts, service) : NONE_INDEX;
    if (back == NONE_INDEX || state->spec.services[service].mode == MODE_OBSERVE) {
        return false;
    }
    concern->urgency = URGENCY_SOON;
    concern->page_after_ms = BACK_PAGE_AFTER_MS;
    (void)document_end_command(find_maintenance(state, service, back), concern->command);
    concern_say(concern->text, "%s passes its checks again", region_name(state, back));
    concern_say(concern->sentence, "%s is back, but %s can't move there during its maintenance",
                region_name(state, back), s->name);
    concern_offer(concern, "To end it", concern->command);
    concern_begin_page(concern);
    return true;
}
