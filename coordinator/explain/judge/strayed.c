/* Tells whether users are better off where the DNS records point than in the active region. See
 * explain/strayed.h. */
#include "explain/strayed.h"

#include "base/advice.h"
#include "base/text.h"
#include "explain/databases.h"
#include "explain/outage.h"
#include "explain/preview.h"
#include "explain/target_advice.h"
#include "explain/words.h"

/* This is also true of a service without a database. */
static bool has_all_primaries(const struct facts *facts, uint32_t service, uint32_t region) {
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    for (uint32_t d = 0; d < databases.count; d++) {
        if (databases.each[d].primaries != region_bit(region)) {
            return false;
        }
    }
    return true;
}

/* Whether Noctua's own operation may have left the records where they point. The service's data
 * has then moved on without them. */
static bool has_left_records_behind(const struct service *s) {
    for (uint32_t i = 0; i < s->execution.step_count; i++) {
        const struct step *step = &s->execution.steps[i];
        if (step->kind == STEP_DNS && step->phase != STEP_DONE && s->execution.to == s->active) {
            return true;
        }
    }
    return s->half_moved;
}

static void advise_adoption(const struct facts *facts, uint32_t service, struct strayed *strayed) {
    const char *name = facts->state->services[service].name;
    const char *there = region_name(facts->state, strayed->region);
    char skips[CONCERN_TEXT_SIZE];
    if (concern_find_gates_to_skip(facts, service, EXECUTION_ADOPT, strayed->region, skips)) {
        const char *row = skips[0] == '\0' ? advice_adopt : advice_adopt_to;
        (void)TEXT_COPY(strayed->adoption, ADVICE_ROW(row, name, there, skips));
    }
}

bool strayed_find(const struct facts *facts, uint32_t service, struct strayed *ret) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct target_facts zone;
    if (!service_is_managed(s) || execution_is_moving(&s->execution) ||
        !concern_find_zone_pointing_elsewhere(facts, service, &zone) ||
        !target_points_elsewhere(&zone)) {
        return false;
    }
    uint32_t region = spec_find_region(&state->spec, zone.points_to);
    if (region == NONE_INDEX || !spec_may_serve(&state->spec, service, region) ||
        outage_looks_down(facts, service, region)) {
        return false;
    }
    bool is_active_down = outage_looks_down(facts, service, s->active);
    bool has_data = has_all_primaries(facts, service, region);
    /* A replica set may elect a primary elsewhere by itself, but a watched database doesn't. */
    bool was_promoted = has_data && state->spec.services[service].database_count > 0;
    if (!is_active_down && !was_promoted) {
        return false;
    }
    *ret = (struct strayed){.region = region};
    if (is_active_down) {
        concern_say(ret->why, "%s looks down", region_name(state, s->active));
    } else {
        concern_say(ret->why, "the database's primary is in %s", region_name(state, region));
    }
    if (has_data && !has_left_records_behind(s)) {
        advise_adoption(facts, service, ret);
    }
    return true;
}
