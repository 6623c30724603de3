/* Tells whether users are better off where the DNS records point than in the active region. See
 * explain/strayed.h. */
#include "explain/strayed.h"

#include "base/advice.h"
#include "base/text.h"
#include "explain/databases.h"
#include "explain/outage.h"
#include "explain/past.h"
#include "explain/target_advice.h"
#include "explain/words.h"

/* Returns the region to which the records point instead of the active one, if that region may serve
 * and doesn't look down. Otherwise returns NONE_INDEX. */
static uint32_t find_other_region(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct target_facts zone;
    if (!service_is_managed(s) || execution_is_moving(&s->execution) ||
        !concern_find_zone_pointing_elsewhere(facts, service, &zone) ||
        !target_points_elsewhere(&zone)) {
        return NONE_INDEX;
    }
    uint32_t region = spec_find_region(&state->spec, zone.points_to);
    bool can_serve = region != NONE_INDEX && spec_may_serve(&state->spec, service, region) &&
                     !outage_looks_down(facts, service, region);
    return can_serve ? region : NONE_INDEX;
}

/* This is also true of a service without a database. */
static bool has_all_primaries(const struct service_databases *databases, uint32_t region) {
    for (uint32_t d = 0; d < databases->count; d++) {
        if ((databases->each[d].primaries & region_bit(region)) == 0) {
            return false;
        }
    }
    return true;
}

/* Whether the service has watched databases, and each says that it is a standby in the region. */
static bool has_only_standbys(const struct service_databases *databases, uint32_t region) {
    bool has_standby = false;
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct service_database *database = &databases->each[d];
        if (database->kind == DATABASE_KIND_WATCHED) {
            if (database->regions[region].role != DATABASE_STANDBY) {
                return false;
            }
            has_standby = true;
        }
    }
    return has_standby;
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

/* Finds the kind of operation that last took the service out of the region. Returns false if the
 * history doesn't show one. */
static bool find_departure(const struct state *state, uint32_t service, uint32_t region,
                           enum execution_kind *ret) {
    const struct service *s = &state->services[service];
    /* A move enters the history only when it ends, which may be long after it has switched DNS. */
    if (s->execution.from == region && s->execution.to == s->active) {
        *ret = s->execution.kind;
        return true;
    }
    const char *name = region_name(state, region);
    bool has_later_move = false;
    for (uint64_t i = 1; i <= state->move_count && i <= MOVE_MAX; i++) {
        const struct move *move = &state->moves[(state->move_count - i) % MOVE_MAX];
        bool changes_region = execution_kind_moves(move->kind) || move->kind == EXECUTION_ADOPT;
        if (!changes_region || !past_move_has_effect(move) || !text_equal(move->service, s->name)) {
            continue;
        }
        if (text_equal(move->to, name)) {
            /* The next move has left the region. After a recovery, it doesn't name its origin. */
            return has_later_move;
        }
        *ret = move->kind;
        has_later_move = true;
        if (text_equal(move->from, name)) {
            return true;
        }
    }
    return false;
}

bool strayed_was_left_by_failover(const struct facts *facts, uint32_t service, uint32_t region) {
    enum execution_kind departure;
    return region != facts->state->services[service].active &&
           find_departure(facts->state, service, region, &departure) &&
           departure == EXECUTION_FAILOVER && find_other_region(facts, service) == NONE_INDEX;
}

/* Where the service's newest data is, while the records point to a region that isn't active. */
enum newest_data {
    DATA_STAYED,
    DATA_IN_DOUBT,
    DATA_MAY_HAVE_MOVED,
};

static enum newest_data locate_newest_data(const struct state *state, uint32_t service,
                                           const struct service_databases *databases,
                                           uint32_t region) {
    const struct service *s = &state->services[service];
    if (!has_all_primaries(databases, region) || has_left_records_behind(s)) {
        return DATA_STAYED;
    }
    enum execution_kind departure;
    if (has_only_standbys(databases, s->active) ||
        !find_departure(state, service, region, &departure) || departure == EXECUTION_SWITCHOVER) {
        return DATA_MAY_HAVE_MOVED;
    }
    /* Unlike a switchover, a failover can't demote the primary that it leaves, so that primary may
     * have returned. An adoption follows a move by hand, which may have been of either kind. */
    return departure == EXECUTION_ADOPT ? DATA_IN_DOUBT : DATA_STAYED;
}

bool strayed_find(const struct facts *facts, uint32_t service, struct strayed *ret) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t region = find_other_region(facts, service);
    if (region == NONE_INDEX) {
        return false;
    }
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    bool is_active_down = outage_looks_down(facts, service, s->active);
    enum newest_data data = locate_newest_data(state, service, &databases, region);
    bool may_have_data = data != DATA_STAYED;
    /* A replica set may elect a primary elsewhere by itself, but a watched database doesn't. */
    bool may_be_promoted = may_have_data && state->spec.services[service].database_count > 0;
    if (!is_active_down && !may_be_promoted) {
        return false;
    }
    *ret = (struct strayed){.region = region, .is_in_doubt = data == DATA_IN_DOUBT};
    if (is_active_down) {
        concern_say(ret->why, "%s looks down", region_name(state, s->active));
    } else if (ret->is_in_doubt) {
        concern_say(ret->why, "either region may have the newest data");
    } else if (has_only_standbys(&databases, s->active)) {
        concern_say(ret->why, "the database's primary is in %s", region_name(state, region));
    } else {
        concern_say(ret->why, "the primary in %s may have the newest data",
                    region_name(state, region));
    }
    if (may_have_data) {
        advise_adoption(facts, service, ret);
    }
    if (ret->is_in_doubt && !is_active_down) {
        (void)concern_append_command(facts, service, EXECUTION_REPAIR, ret->repair);
    }
    return true;
}

/* The text names the direction, because somebody may well have moved the service the other way. */
static void say_choices(const struct facts *facts, uint32_t service, uint32_t region,
                        char text[CONCERN_TEXT_SIZE]) {
    uint32_t active = facts->state->services[service].active;
    const char *there = region_name(facts->state, region);
    concern_say(text,
                ". If somebody has moved the service from %s to %s, with its data, have an admin "
                "run `adopt --to %s`",
                region_name(facts->state, active), there, there);
    if (!outage_looks_down(facts, service, active)) {
        concern_say(text, ". If not, repair the records");
    }
}

void strayed_advise(const struct facts *facts, uint32_t service, const struct strayed *strayed,
                    struct concern *concern) {
    if (strayed->is_in_doubt) {
        say_choices(facts, service, strayed->region, concern->text);
    }
    if (strayed->is_in_doubt || strayed->adoption[0] == '\0') {
        concern_advise(concern, ADVICE(explain, facts->state->services[service].name));
        return;
    }
    concern_say(concern->text,
                ". If somebody has moved the service to %s by hand, with its data, have an admin "
                "accept that",
                region_name(facts->state, strayed->region));
    concern_advise(concern, strayed->adoption);
}

void strayed_say_doubt(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    uint32_t region = find_other_region(facts, service);
    if (region == NONE_INDEX) {
        return;
    }
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    if (locate_newest_data(facts->state, service, &databases, region) != DATA_STAYED) {
        say_choices(facts, service, region, text);
    }
}
