/* Answers questions about watched databases (see explain/databases.h). */
#include "explain/databases.h"

#include <assert.h>
#include <stdio.h>

#include "base/advice.h"
#include "config/rds_command.h"
#include "core/move.h"
#include "core/pending.h"
#include "explain/group.h"
#include "explain/shown_text.h"
#include "explain/past.h"
#include "explain/strayed.h"

#define WAY_BACK_RUNBOOK "region-is-back"
#define AWS_PROMOTION_USUAL_MS 300000

void facts_view_database(const struct facts *facts, uint32_t service, uint32_t database,
                         struct database_view *ret) {
    struct policy_input own;
    database_merge_view(facts->state, facts_policy_input(facts, &own), service, database, ret);
}

void facts_view_databases(const struct facts *facts, uint32_t service,
                          struct service_databases *ret) {
    struct policy_input own;
    const struct policy_input *input = facts_policy_input(facts, &own);
    struct mongo_view set;
    policy_merge_set_view(facts->state, input, service, &set);
    service_databases_read(facts->state, input, service, &set, ret);
}

/* An obstacle is a program's text, so the HTTP port only says where to read it. */
static void say_programs_obstacle(const struct facts *facts, uint32_t service, const char *obstacle,
                                  char text[CONCERN_TEXT_SIZE]) {
    concern_say(text, facts->for_http ? " %s" : " (%s)",
                TEXT_OF(facts, service, marked_format("%s", obstacle)));
}

void database_say_role(const struct facts *facts, uint32_t service, uint32_t database,
                       uint32_t region, const struct database_reading *reading,
                       char text[CONCERN_TEXT_SIZE]) {
    concern_say(text, "%s in %s is %s",
                facts->state->spec.services[service].databases[database].name,
                region_name(facts->state, region), database_role_text(reading->role));
    if (database_has_obstacle(reading)) {
        say_programs_obstacle(facts, service, reading->obstacle, text);
    }
}

bool database_say_switchover_obstacle(const struct facts *facts, uint32_t service,
                                      uint32_t database, const struct database_view *view,
                                      uint32_t to, char text[CONCERN_TEXT_SIZE]) {
    uint32_t region = database_find_switchover_obstacle(view, to);
    if (region == NONE_INDEX) {
        return false;
    }
    concern_say(text, "%s in %s allows no switchover",
                facts->state->spec.services[service].databases[database].name,
                region_name(facts->state, region));
    say_programs_obstacle(facts, service, view->regions[region].obstacle, text);
    return true;
}

bool database_say_warning(const struct facts *facts, uint32_t service, uint32_t database,
                          uint32_t number, char text[CONCERN_TEXT_SIZE]) {
    if (facts->for_http) {
        return false;
    }
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        const struct database_warnings *warnings =
            readings_database_warnings(facts->readings, facts->state, service, database, r);
        uint32_t count = warnings == NULL ? 0 : warnings->count;
        if (number < count) {
            (void)snprintf(text, CONCERN_TEXT_SIZE, "%s in %s: %s",
                           facts->state->spec.services[service].databases[database].name,
                           region_name(facts->state, r), warnings->each[number]);
            return true;
        }
        number -= count;
    }
    return false;
}

bool databases_say_obstacle(const struct facts *facts, uint32_t service, uint32_t to,
                            uint32_t failing, char text[CONCERN_TEXT_SIZE]) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    for (uint32_t d = 0; d < spec->database_count; d++) {
        const char *name = spec->databases[d].name;
        struct database_view view;
        facts_view_database(facts, service, d, &view);
        uint32_t primary = view.primaries == 0 ? to : (uint32_t)__builtin_ctz(view.primaries);
        const struct database_reading *there = &view.regions[to];
        bool lags = !there->has_lag || there->lag_ms > spec->databases[d].max_lag_ms ||
                    there->lag_age_ms > spec->databases[d].max_lag_age_ms;
        uint32_t suspected =
            GATE_BIT(GATE_DATABASE_SOURCE) | (lags ? GATE_BIT(GATE_REPLICATION_LAG) : 0);
        bool fails_target = (failing & GATE_BIT(GATE_DATABASE_TARGET)) != 0;
        bool is_fit = database_answers(there->role) && !database_has_obstacle(there);
        if (fails_target ? is_fit : (failing & suspected) == 0) {
            continue;
        }
        bool fails_source = (failing & GATE_BIT(GATE_DATABASE_SOURCE)) != 0;
        if (fails_target) {
            database_say_role(facts, service, d, to, there, text);
        } else if (fails_source &&
                   database_say_switchover_obstacle(facts, service, d, &view, to, text)) {
            return true;
        } else if (view.primaries == 0) {
            concern_say(text, "no primary of %s answers", name);
        } else if (view.primaries != UINT32_C(1) << primary) {
            concern_say(text, "%s has two primaries", name);
        } else if (primary != to && (view.regions[primary].followers >> to & 1) == 0) {
            concern_say(text, "the primary of %s in %s doesn't list %s as a follower", name,
                        region_name(facts->state, primary), region_name(facts->state, to));
        } else if (primary != to && view.regions[primary].is_one_way && fails_source) {
            concern_say(text, "only a failover can promote %s, and that can't be reversed", name);
        } else {
            continue;
        }
        return true;
    }
    return false;
}

static bool has_stray_region(const struct database_view *view, uint32_t active) {
    const struct database_reading *primary = &view->regions[active];
    for (uint32_t r = 0; r < REGION_MAX && primary->role == DATABASE_PRIMARY; r++) {
        if (r != active && database_answers(view->regions[r].role) &&
            (primary->followers >> r & 1) == 0) {
            return true;
        }
    }
    return false;
}

bool databases_advise_way_back(const struct facts *facts, uint32_t service,
                               char command[CONCERN_TEXT_SIZE]) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct service *s = &facts->state->services[service];
    struct strayed strayed; /* the runbook would stop the primary to which these users write */
    if (execution_is_moving(&s->execution) || s->half_moved ||
        spec_find_runbook(spec, WAY_BACK_RUNBOOK) == NONE_INDEX ||
        strayed_find(facts, service, &strayed)) {
        return false;
    }
    for (uint32_t d = 0; d < spec->database_count; d++) {
        struct database_view view;
        facts_view_database(facts, service, d, &view);
        if (has_stray_region(&view, s->active)) {
            command[0] = '\0';
            concern_say(command, "%s", ADVICE(run, s->name, WAY_BACK_RUNBOOK));
            return true;
        }
    }
    return false;
}

bool databases_await_aws(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct run *run = state_find_before_switch(state, service);
    if (run == NULL || run->phase != RUN_OPEN || run->step >= run->step_count) {
        return false;
    }
    const struct run_step *step = &run->steps[run->step];
    struct rds_command command;
    struct error error;
    if (step->phase != RUN_STEP_STARTED || step->what.kind != RUN_PROGRAM ||
        facts->wall_ms >= step->started_wall_ms + AWS_PROMOTION_USUAL_MS ||
        rds_command_read(step->what.text, &command, &error) != ERROR_OK) {
        return false;
    }
    /* While AWS refuses or throttles the request, every database stays a standby. */
    for (uint32_t d = 0; d < state->spec.services[service].database_count; d++) {
        struct database_view view;
        facts_view_database(facts, service, d, &view);
        enum database_role role = view.regions[state->services[service].execution.to].role;
        if (role == DATABASE_CHANGING || role == DATABASE_PRIMARY) {
            return true;
        }
    }
    return false;
}

bool databases_may_lose(enum execution_kind kind, const struct gate_reading gates[GATE_COUNT],
                        uint64_t *ret_ms) {
    const struct gate_reading *lag = &gates[GATE_REPLICATION_LAG];
    if (kind != EXECUTION_FAILOVER ||
        !gate_applies(GATE_DATABASE_TARGET, &gates[GATE_DATABASE_TARGET])) {
        return false;
    }
    *ret_ms = database_loss_ms(lag);
    return true;
}

bool databases_may_hide_writes(const struct facts *facts, uint32_t service, uint32_t to) {
    const struct service *s = &facts->state->services[service];
    return s->ruling.may_have_unseen_writes && to != move_users_region(s);
}

bool databases_may_have_lost(const struct move *move, uint64_t *ret_ms) {
    if (!past_move_has_effect(move) || !databases_may_lose(move->kind, move->gates, ret_ms)) {
        return false;
    }
    /* An undo keeps the writes that the old primary has taken since the decision. */
    if (move->ending != ENDING_UNDONE && move->ruled_loss_ms > *ret_ms) {
        *ret_ms = move->ruled_loss_ms == RULING_LOSS_UNKNOWN ? UINT64_MAX : move->ruled_loss_ms;
    }
    return true;
}
