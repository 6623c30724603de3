/* Finds the decisions that Noctua leaves to a person (see explain/decision.h). */
#include "explain/decision.h"

#include "core/move.h"
#include "explain/databases.h"
#include "explain/ending.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/words.h"

static bool lacks_destination(const struct service *s) {
    return s->suspect.open && s->ruling.suspect_index == s->suspect.index && s->ruling.chosen == 0;
}

/* --- the public URL works --- */

/* Whether an automatic failover waits, and has taken nothing from the users' region yet. */
static bool waits_to_cut_over(const struct service *s) {
    const struct execution *execution = &s->execution;
    return execution_is_open(execution) && execution->has_evidence && move_is_leaving(s) &&
           s->ruling.epoch == execution->epoch && s->ruling.allowance == ALLOW_PREPARING &&
           !move_has_cut_over(execution);
}

static bool find_url_decision(const struct facts *facts, uint32_t service, struct decision *ret) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    if (!s->ruling.url_works || s->ruling.is_lost ||
        !(lacks_destination(s) || waits_to_cut_over(s))) {
        return false;
    }
    *ret = (struct decision){.kind = DECISION_URL,
                             .purpose = "only if users aren't served, move it now",
                             .opening = "Only if users aren't served, move it now"};
    concern_say(ret->why,
                "while its public URL works, %s is left only for a region that is fully ready",
                region_name(state, move_users_region(s)));
    if (waits_to_cut_over(s)) {
        return outage_find_failover(facts, service, s->execution.to, ret->command);
    }
    for (uint32_t i = 0; i <= spec->target_count; i++) {
        uint32_t to = i == 0 ? spec->home : spec->targets[i - 1];
        if (to != s->active && outage_find_failover(facts, service, to, ret->command)) {
            return true;
        }
    }
    return false;
}

/* --- the lag can't be measured again --- */

/* Whether the database has no primary, and fails the gate replication_lag in the region `to`. */
static bool is_unmeasurable(const struct service_database *database, uint32_t active, uint32_t to) {
    bool lacks_primary =
        database->primaries == 0 && database->regions[active].role != DATABASE_UNREAD;
    return database->kind == DATABASE_KIND_WATCHED && lacks_primary &&
           database->regions[to].lag.result == GATE_FAIL;
}

static void say_last_lag(const struct facts *facts, uint32_t service,
                         const struct service_databases *databases, uint32_t database, uint32_t to,
                         char text[CONCERN_TEXT_SIZE]) {
    const char *there = region_name(facts->state, to);
    uint64_t loss_ms = service_databases_loss_ms(databases, to);
    concern_say(text, "unless %s returns, a person must decide: ", databases->each[database].name);
    if (loss_ms == UINT64_MAX) {
        concern_say(text, "a lag in %s is unknown, so a failover may lose any amount of writes",
                    there);
        return;
    }
    concern_say(text, "the last lag in %s was %s, and a failover may lose ", there,
                DURATION_OF(databases->each[database].regions[to].lag.value));
    if (databases_may_hide_writes(facts, service, to)) {
        concern_say(text, "any amount of writes");
    } else {
        const uint64_t rounded_up_ms = loss_ms + 999;
        concern_say(text, "up to %s of writes", DURATION_OF(rounded_up_ms));
    }
}

/* Returns the standby that only its unmeasurable lag rules out, or NONE_INDEX. */
static uint32_t find_unmeasured_standby(const struct facts *facts, uint32_t service,
                                        char why[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    if (!lacks_destination(s) || facts->state->spec.services[service].database_count == 0) {
        return NONE_INDEX;
    }
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        for (uint32_t d = 0; s->ruling.regions[r].lack == REASON_LAG && d < databases.count; d++) {
            if (is_unmeasurable(&databases.each[d], s->active, r)) {
                say_last_lag(facts, service, &databases, d, r, why);
                return r;
            }
        }
    }
    return NONE_INDEX;
}

static bool find_lag_decision(const struct facts *facts, uint32_t service, struct decision *ret) {
    *ret = (struct decision){
        .kind = DECISION_LAG, .purpose = "accept that loss", .opening = "To accept that loss"};
    uint32_t to = find_unmeasured_standby(facts, service, ret->why);
    return to != NONE_INDEX && outage_find_lossy_failover(facts, service, to, ret->command);
}

bool decision_is_needed(const struct facts *facts, uint32_t service) {
    char why[CONCERN_TEXT_SIZE] = "";
    return find_unmeasured_standby(facts, service, why) != NONE_INDEX;
}

/* --- the way back --- */

static bool find_way_back(const struct facts *facts, uint32_t service, struct decision *ret) {
    const struct service *s = &facts->state->services[service];
    if (!move_has_way_back(s)) {
        return false;
    }
    uint32_t users = move_users_region(s);
    *ret = (struct decision){.kind = DECISION_WAY_BACK,
                             .purpose = "go back, and lose what the new region has written",
                             .opening = "To go back, and lose what the new region has written"};
    concern_say(ret->why, "%s is back with its primary", region_name(facts->state, users));
    return outage_find_lossy_failover(facts, service, users, ret->command);
}

uint32_t decision_primary_to_keep(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (ending_suggests_return(state, service)) {
        return move_users_region(s);
    }
    if (!execution_is_moving(execution) || !execution_kind_moves(execution->kind)) {
        return s->active;
    }
    return s->ruling.epoch == execution->epoch ? s->ruling.to : execution->to;
}

bool decision_find(const struct facts *facts, uint32_t service, struct decision *ret) {
    return find_way_back(facts, service, ret) || find_lag_decision(facts, service, ret) ||
           find_url_decision(facts, service, ret);
}
