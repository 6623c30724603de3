/* Finds the decisions that Noctua leaves to a person (see explain/decision.h). */
#include "explain/decision.h"

#include "core/move.h"
#include "explain/databases.h"
#include "explain/ending.h"
#include "judges.h"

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

static struct advised_move find_url_move(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    const struct spec_service *spec = &facts->state->spec.services[service];
    struct advised_move move = {};
    if (!s->ruling.url_works || s->ruling.is_lost) {
        return move;
    }
    if (waits_to_cut_over(s)) {
        return advise_failover_to(facts, service, s->execution.to);
    }
    for (uint32_t i = 0; lacks_destination(s) && !move.is_possible && i <= spec->target_count;
         i++) {
        uint32_t to = i == 0 ? spec->home : spec->targets[i - 1];
        if (to != s->active) {
            move = advise_failover_to(facts, service, to);
        }
    }
    return move;
}

/* --- the lag can't be measured again --- */

/* Whether the database has no primary, and fails the gate replication_lag in the region `to`. */
static bool is_unmeasurable(const struct service_database *database, uint32_t active, uint32_t to) {
    bool lacks_primary =
        database->primaries == 0 && database->regions[active].role != DATABASE_UNREAD;
    return database->kind == DATABASE_KIND_WATCHED && lacks_primary &&
           database->regions[to].lag.result == GATE_FAIL;
}

/* Returns the standby that only its unmeasurable lag rules out, and stores what is known of that
 * lag. Returns NONE_INDEX if there is no such standby. */
static uint32_t find_unmeasured_standby(const struct facts *facts, uint32_t service,
                                        struct decision *decision) {
    const struct service *s = &facts->state->services[service];
    if (!lacks_destination(s) || facts->state->spec.services[service].database_count == 0) {
        return NONE_INDEX;
    }
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        for (uint32_t d = 0; s->ruling.regions[r].lack == REASON_LAG && d < databases.count; d++) {
            const struct service_database *database = &databases.each[d];
            if (!is_unmeasurable(database, s->active, r)) {
                continue;
            }
            uint64_t loss_ms = service_databases_loss_ms(&databases, r);
            decision->database = database->name;
            decision->lag_ms = loss_ms == UINT64_MAX ? UINT64_MAX : database->regions[r].lag.value;
            decision->loss_ms = databases_may_hide_writes(facts, service, r) ? UINT64_MAX : loss_ms;
            return r;
        }
    }
    return NONE_INDEX;
}

/* --- the way back --- */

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

/* --- all decisions --- */

/* Takes the decision if its command would be accepted, and no earlier one was taken. */
static void consider(struct decision *decision, enum decision_kind kind, struct advised_move move) {
    if (decision->kind == DECISION_NONE && move.is_possible) {
        decision->kind = kind;
        decision->move = move;
    }
}

void outlook_judge_decision(const struct facts *facts, struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct service *s = &facts->state->services[service];
    struct decision *decision = &outlook->decision;
    if (move_has_way_back(s)) {
        consider(decision, DECISION_WAY_BACK,
                 advise_lossy_failover_to(facts, service, move_users_region(s)));
    }
    uint32_t unmeasured = find_unmeasured_standby(facts, service, decision);
    decision->is_needed = unmeasured != NONE_INDEX;
    if (decision->is_needed) {
        consider(decision, DECISION_LAG, advise_lossy_failover_to(facts, service, unmeasured));
    }
    consider(decision, DECISION_URL, find_url_move(facts, service));
}
