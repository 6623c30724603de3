/* Adds the rows about a service's watched databases to the output of `noctuactl ready`. The rows
 * for their gates are added by gates.c, so these rows give the causes, and warn of risks. */
#include "explain/databases.h"

#include "base/text.h"
#include "config/rds_command.h"
#include "core/pace.h"
#include "explain/group.h"
#include "explain/words.h"
#include "rows.h"

/* What an election and the log's entries may add to the time until a region is voted down. */
#define VOTE_DELAY_MS 7000

/* Adds a row that says what the destination's database is, and why its lag may be unknown. */
static void add_destination(struct ready *ready, uint32_t database,
                            const struct database_view *view) {
    uint32_t to = ready->rehearsal->to;
    const struct database_reading *there = &view->regions[to];
    bool is_listed = (view->regions[ready->rehearsal->lost].followers >> to & 1) != 0;
    char text[CONCERN_TEXT_SIZE] = "";
    database_say_role(ready->facts, ready->service, database, to, there, text);
    if (there->role == DATABASE_STANDBY && !is_listed) {
        concern_say(text,
                    ", but doesn't follow a primary in %s. After a failover, it may hold "
                    "writes that the primary lacks",
                    region_name(ready->facts->state, ready->rehearsal->lost));
    }
    ready_add(ready, "database", document_text(text), "follows",
              ready_warn_unless(there->role == DATABASE_STANDBY && is_listed &&
                                !database_has_obstacle(there)));
}

/* This row doesn't fail, because a failover would work, and the switchover is refused in time. */
static void add_switchover(struct ready *ready, uint32_t database,
                           const struct database_view *view) {
    char text[CONCERN_TEXT_SIZE] = "";
    if (database_say_switchover_obstacle(ready->facts, ready->service, database, view,
                                         ready->rehearsal->to, text)) {
        ready_warn(ready, "switchover", "no obstacle", "%s", text);
    }
}

/* Warns of the first region that each node can't read or promote, although another node can. */
static void add_readers(struct ready *ready, uint32_t database, const struct database_view *view) {
    const struct state *state = ready->facts->state;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = facts_current_report(ready->facts, n);
        for (uint32_t r = 0; report != NULL && r < state->spec.region_count; r++) {
            const struct database_reading *own =
                &report->opinions[ready->service][r].databases[database];
            char text[CONCERN_TEXT_SIZE] = "";
            if (database_has_obstacle(own) && !database_has_obstacle(&view->regions[r])) {
                database_say_role(ready->facts, ready->service, database, r, own, text);
                ready_warn(ready, "database readers", "every node", "for %s, %s",
                           state->nodes[n].name, text);
                break;
            }
        }
    }
}

static void add_programs_warnings(struct ready *ready, uint32_t database) {
    char text[CONCERN_TEXT_SIZE];
    for (uint32_t i = 0; database_say_warning(ready->facts, ready->service, database, i, text);
         i++) {
        ready_warn(ready, "database set-up", "no warning", "%s", text);
    }
}

static void add_limits(struct ready *ready, const struct spec_database *database) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    uint64_t loss_ms = database->max_lag_ms + database->max_lag_age_ms;
    uint64_t age_ms = database->interval_ms + pace_fall_ms(spec) + VOTE_DELAY_MS;
    if (spec->database_rpo_ms != 0 && loss_ms > spec->database_rpo_ms) {
        ready_warn(ready, "rpo", DURATION_OF(spec->database_rpo_ms),
                   "max_lag plus max_lag_age lets a failover lose %s of %s", DURATION_OF(loss_ms),
                   database->name);
    }
    if (age_ms > database->max_lag_age_ms) {
        ready_warn(ready, "max_lag_age", DURATION_OF(database->max_lag_age_ms),
                   "the lag of %s may be %s old when the region is voted down, which would block "
                   "the failover",
                   database->name, DURATION_OF(age_ms));
    }
}

static void add_sharer(struct ready *ready, uint32_t database) {
    const struct spec *spec = &ready->facts->state->spec;
    uint32_t other = spec_find_database_sharer(spec, ready->service, database);
    if (other != NONE_INDEX) {
        ready_warn(ready, "shared database", "one service",
                   "%s promotes %s too, so its move would take the database from this service. "
                   "Make them one service, with the checks and records of both",
                   spec->services[other].name,
                   spec->services[ready->service].databases[database].name);
    }
}

static void add_rds_doubt(struct ready *ready, uint32_t database) {
    const struct spec *spec = &ready->facts->state->spec;
    struct error doubt;
    /* The doubt may quote a program's arguments, which the HTTP port doesn't show. */
    if (!ready->facts->for_http && rds_command_doubt(spec, ready->service, database, &doubt)) {
        ready_warn(ready, "database set-up", "no warning", "%s: %s",
                   spec->services[ready->service].databases[database].name,
                   text_clean(doubt.message));
    }
}

static void add_wrong_rds_step(struct ready *ready) {
    struct error error;
    if (rds_command_find_wrong_step(&ready->facts->state->spec, ready->service, &error)) {
        const char *why = ready->facts->for_http ? "a step is wrong" : text_clean(error.message);
        ready_add(ready, "rds promote", json_string(why), "right arguments", READY_FAIL);
    }
}

void ready_add_databases(struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    for (uint32_t d = 0; d < spec->database_count; d++) {
        struct database_view view;
        facts_view_database(ready->facts, ready->service, d, &view);
        add_destination(ready, d, &view);
        add_switchover(ready, d, &view);
        add_readers(ready, d, &view);
        add_programs_warnings(ready, d);
        add_limits(ready, &spec->databases[d]);
        add_sharer(ready, d);
        add_rds_doubt(ready, d);
    }
    add_wrong_rds_step(ready);
    if (spec->database_count > 0 && spec->policy.lease_ms == 0) {
        ready_warn(ready, "lease", "a lease",
                   "none, so a primary that is cut off takes writes that a failover loses");
    }
}
