/* A person says "I know" of a dead region by putting it into maintenance. This file decides which
 * pages can then wait, and tells that person when the region is back. */
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/words.h"
#include "rows.h"

#define BACK_PAGE_AFTER_MS 20000 /* a region that returns often falls over once more */

static const struct override *find_maintenance(const struct state *state, uint32_t service,
                                               uint32_t region) {
    return state_override(state, OVERRIDE_MAINTENANCE, state->services[service].name,
                          region_name(state, region));
}

static bool was_left_by_failover(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    return s->execution.kind == EXECUTION_FAILOVER && s->execution.from == region &&
           s->active != region;
}

static bool is_known(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct state *state = facts->state;
    bool is_dead =
        region_is_silent(state, region) || (spec_may_serve(&state->spec, service, region) &&
                                            outage_looks_down(facts, service, region));
    return find_maintenance(state, service, region) != NULL &&
           (is_dead || was_left_by_failover(state, service, region));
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

bool concern_region_back(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t left = s->execution.from;
    if (!service_is_managed(s) || execution_is_open(&s->execution) ||
        left >= state->spec.region_count || !was_left_by_failover(state, service, left)) {
        return false;
    }
    const struct override *maintenance = find_maintenance(state, service, left);
    if (maintenance == NULL || !votes_say_alive(state, service, left)) {
        return false;
    }
    concern->urgency = URGENCY_SOON;
    concern->page_after_ms = BACK_PAGE_AFTER_MS;
    (void)document_end_command(maintenance, concern->command);
    concern_say(concern->text, "%s passes its checks again", region_name(state, left));
    concern_say(concern->sentence, "%s is back, but %s can't return there during its maintenance",
                region_name(state, left), s->name);
    concern_offer(concern, "To end it", concern->command);
    concern_begin_page(concern);
    return true;
}
