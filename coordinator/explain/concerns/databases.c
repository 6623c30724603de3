/* The concerns about the roles of watched databases: two primaries, none, or one outside the active
 * region. rows.h describes how the function is called. */
#include "explain/databases.h"

#include "core/move.h"
#include "explain/strayed.h"
#include "explain/target_advice.h"
#include "explain/outlook_words.h"
#include "rows.h"

/* A database's own tools get this long to replace a primary within its region. */
#define NO_PRIMARY_PAGE_AFTER_MS 45000

/* Returns the alarm that the roles of one database call for, or ALARM_NONE. */
static enum alarm judge_roles(const struct service *s, const struct database_view *view) {
    if (__builtin_popcount(view->primaries) > 1) {
        return ALARM_TWO_PRIMARIES;
    }
    enum database_role role = view->regions[s->active].role;
    if (view->primaries == 0 && database_answers(role)) {
        return ALARM_NO_PRIMARY; /* also in a move, whose runbook may have stopped halfway */
    }
    /* Otherwise a move or an outage has its own pages, with the commands that help. */
    if (role == DATABASE_PRIMARY || role == DATABASE_UNREAD || s->suspect.open || s->half_moved ||
        execution_is_moving(&s->execution)) {
        return ALARM_NONE;
    }
    return view->primaries == 0 ? ALARM_NO_PRIMARY : ALARM_PRIMARY_ELSEWHERE;
}

static void say_two_primaries(const struct facts *facts, uint32_t service, uint32_t database,
                              const struct database_view *view, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    const struct spec_database *spec = &facts->state->spec.services[service].databases[database];
    uint32_t wanted = decision_primary_to_keep(facts->state, service);
    uint32_t others = view->primaries & ~(UINT32_C(1) << wanted);
    /* Wait for a second round of readings, since those of one round aren't simultaneous. */
    concern->page_after_ms = (uint32_t)(2 * spec->interval_ms + spec->timeout_ms);
    concern->needs_action = true;
    bool is_moving = execution_is_moving(&s->execution) && execution_kind_moves(s->execution.kind);
    const char *why = is_moving && wanted == s->execution.to ? "where the service is moving"
                      : is_moving || wanted != s->active     ? "where the users are"
                                                             : "where the service is active";
    bool may_turn = is_moving && move_may_be_replaced(s) && !move_has_switched(&s->execution);
    concern->news = 2 * wanted + may_turn; /* an open page is sent again if its advice changes */
    struct decision_words decision;
    bool has_way_back =
        move_has_way_back(s) && outlook_describe_decision(facts, concern->outlook, &decision);
    const char *there = region_name(facts->state, wanted);
    concern_say(concern->text, "%s has a second primary in %s. ", spec->name,
                region_name(facts->state, (uint32_t)__builtin_ctz(others)));
    struct strayed strayed;
    bool has_users_at_other =
        strayed_find(facts, service, &strayed) && (others & region_bit(strayed.region)) != 0;
    if (has_users_at_other && !has_way_back) {
        concern_say(concern->text,
                    "DNS sends the users to %s, so check which side has the newest data before you "
                    "stop either",
                    region_name(facts->state, strayed.region));
        strayed_advise(facts, service, &strayed, concern);
        concern->news = UINT64_C(2) * REGION_MAX; /* above every value of the other advice */
        return;
    }
    if (has_way_back && wanted == s->execution.to) {
        /* Each order follows its condition: nobody can go back to a primary that was stopped. */
        concern_say(concern->text,
                    "If DNS can be changed, keep the one in %s, %s, and stop the other's writes. "
                    "If DNS can't be changed, stop nothing, but go back, and lose the new region's "
                    "writes",
                    there, why);
    } else {
        const char *cure =
            view->regions[__builtin_ctz(others)].is_one_way
                ? "Stop the other's writes, save what only it has, and replace it with a new "
                  "replica"
                : "Stop the other's writes, and save what only it has before you make it follow";
        concern_say(
            concern->text, "Keep the one in %s, %s. %s%s", there, why,
            may_turn
                ? "But the move may still turn around, so stop neither before the move has ended"
                : cure,
            has_way_back ? ". A failover takes the service back" : "");
    }
    if (has_way_back) {
        concern_advise(concern, decision.command);
    } else if (wanted == s->active) {
        (void)databases_advise_way_back(facts, service, concern->command);
    }
}

/* Only checks start a failover, so a person must decide about a database that has died alone. The
 * lag is too old for its gate by now, and `plan` shows the possible loss and the command. */
static void offer_standby(const struct facts *facts, uint32_t service,
                          const struct database_view *view, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    for (uint32_t r = 0; r < REGION_MAX && !execution_is_moving(&s->execution); r++) {
        if (r != s->active && view->regions[r].role == DATABASE_STANDBY) {
            const char *there = region_name(facts->state, r);
            concern_say(concern->text, ". If it doesn't return, a failover can promote %s", there);
            concern_advise(concern, ADVICE(plan, s->name, there));
            return;
        }
    }
}

/* Whether the active region's database is read-only, and every primary is one that a failover has
 * left. Redis Sentinel causes that when the old region returns. */
static bool is_failover_undone(const struct facts *facts, uint32_t service,
                               const struct database_view *view) {
    uint32_t left = 0;
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        /* A database that has followed since is a standby, or has taken over with a known lag. */
        const struct database_reading *other = &view->regions[r];
        bool has_followed =
            other->role == DATABASE_STANDBY || (other->role == DATABASE_PRIMARY && other->has_lag);
        if (!has_followed && strayed_was_left_by_failover(facts, service, r)) {
            left |= region_bit(r);
        }
    }
    return view->regions[facts->state->services[service].active].role == DATABASE_CHANGING &&
           left != 0 && (view->primaries & ~left) == 0;
}

/* Whether the database is a standby everywhere, and lacks no write in the active region. A restart
 * with the configuration of an earlier role causes that. */
static bool has_only_standbys(const struct facts *facts, uint32_t service,
                              const struct database_view *view) {
    const struct spec *spec = &facts->state->spec;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        if (spec_may_serve(spec, service, r) && view->regions[r].role != DATABASE_STANDBY) {
            return false;
        }
    }
    const struct database_reading *own = &view->regions[facts->state->services[service].active];
    return own->has_lag && own->lag_ms == 0;
}

/* Advises the promoting runbook if the active region's database has been demoted, but still has the
 * newest data. Returns whether it has done so. */
static bool offer_promotion(const struct facts *facts, uint32_t service,
                            const struct database_view *view, struct concern *concern) {
    const struct service *s = &facts->state->services[service];
    if (execution_is_moving(&s->execution) || s->half_moved ||
        database_has_obstacle(&view->regions[s->active]) ||
        !(is_failover_undone(facts, service, view) || has_only_standbys(facts, service, view))) {
        return false;
    }
    concern_say(concern->text,
                ". If a restart or another tool has demoted the one in %s, promote it again",
                region_name(facts->state, s->active));
    concern_advise(concern,
                   ADVICE(run, s->name, facts->state->spec.services[service].before_switch));
    return true;
}

/* The caller's `concern->alarm` says which of the three problems to look for. */
bool concern_database_roles(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t d = 0; d < spec->database_count && service_is_managed(s); d++) {
        struct database_view view;
        facts_view_database(facts, service, d, &view);
        bool is_expected =
            concern->alarm == ALARM_NO_PRIMARY && databases_await_aws(facts, service);
        if (facts->policy == NULL || judge_roles(s, &view) != concern->alarm || is_expected) {
            continue;
        }
        concern_advise(concern, ADVICE(status, s->name));
        if (concern->alarm == ALARM_TWO_PRIMARIES) {
            say_two_primaries(facts, service, d, &view, concern);
        } else {
            concern->page_after_ms = NO_PRIMARY_PAGE_AFTER_MS;
            database_say_role(facts, service, d, s->active, &view.regions[s->active],
                              concern->text);
        }
        if (concern->alarm == ALARM_NO_PRIMARY &&
            !offer_promotion(facts, service, &view, concern)) {
            offer_standby(facts, service, &view, concern);
        }
        if (concern->alarm == ALARM_PRIMARY_ELSEWHERE) {
            uint32_t primary = (uint32_t)__builtin_ctz(view.primaries);
            const char *there = region_name(state, primary);
            concern_say(concern->text, ", and its primary is in %s", there);
            if (!view.regions[primary].has_lag) {
                concern_say(concern->text, ", which may lack the latest writes");
            }
            if (concern_move_would_pass(facts, service, EXECUTION_SWITCHOVER, primary)) {
                concern_advise(concern, ADVICE(switchover, s->name, there));
            } else {
                (void)offer_promotion(facts, service, &view, concern);
            }
        }
        if (spec->mode == MODE_OBSERVE && concern->alarm != ALARM_TWO_PRIMARIES) {
            concern->alarm = ALARM_NONE;
        }
        return true;
    }
    return false;
}
