/* noctua-rds status: reads one region, and prints what a node wants to know. */
#include <jansson.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "engine.h"
#include "obstacles.h"
#include "role.h"
#include "variables.h"

static void warn(json_t *warnings, const char *why, const char *detail) {
    char text[DATABASE_WARNING_SIZE] = "";
    (void)TEXT_APPEND(text, "%s%s", why, detail);
    (void)json_array_append_new(warnings, json_string(text_clean(text)));
}

static json_t *list_followers(const struct rds_facts *facts) {
    json_t *followers = json_array();
    for (uint32_t i = 0; !facts->is_detached && i < facts->member_count; i++) {
        const struct rds_member *member = &facts->members[i];
        if (!member->is_writer && member->is_connected) {
            (void)json_array_append_new(followers, json_string(member->region));
        }
    }
    return followers;
}

/* Trouble with CloudWatch only leaves the lag out, because the role matters more. A lag that stays
 * unknown closes the gate replication_lag, and the warning says why. */
static void add_lag(struct rds_api *api, struct rds_facts *facts, json_t *answer,
                    json_t *warnings) {
    uint64_t lag_ms = 0, age_ms = 0;
    struct error error;
    if (rds_read_lag(api, facts, &lag_ms, &age_ms, &error) != ERROR_OK) {
        warn(warnings, "its lag is unknown: ", error.message);
        return;
    }
    if (!facts->lag.is_known) {
        warn(warnings,
             "CloudWatch has no lag for it. After a move, that is normal for some minutes", "");
        return;
    }
    if (facts->lag.value < 0) {
        return;
    }
    (void)json_object_set_new(answer, "lag_ms", json_integer((json_int_t)lag_ms));
    (void)json_object_set_new(answer, "lag_age_ms", json_integer((json_int_t)age_ms));
}

static void add_secondary(struct rds_api *api, struct rds_facts *facts, uint64_t began_ms,
                          json_t *answer, json_t *warnings) {
    struct error error;
    if (rds_read_members(api, facts, began_ms, &error) != ERROR_OK) {
        warn(warnings, "versions or pending maintenance may prevent a move, but can't be read in ",
             error.message);
    }
    if (!rds_needs_primary(facts)) {
        return;
    }
    if (rds_is_announced("needs_primary")) {
        (void)json_object_set_new(answer, "needs_primary", json_true());
    } else {
        warn(warnings,
             "it answers no query while its primary is down, so a check that queries it prevents "
             "the failover: upgrade Noctua on every node",
             "");
    }
}

static void add_obstacles(const struct rds_facts *facts, json_t *answer, json_t *warnings) {
    char obstacle[DATABASE_OBSTACLE_SIZE];
    if (rds_find_obstacle(facts, obstacle)) {
        (void)json_object_set_new(answer, "obstacle", json_string(obstacle));
        return;
    }
    if (!rds_find_switchover_obstacle(facts, obstacle)) {
        return;
    }
    if (rds_is_announced("switchover_obstacle")) {
        (void)json_object_set_new(answer, "switchover_obstacle", json_string(obstacle));
    } else {
        warn(warnings, "a switchover would fail: ", obstacle);
    }
}

enum error_code rds_print_status(struct rds_api *api, const char *region, struct error *error) {
    static struct rds_facts facts; /* large */
    uint64_t began_ms = clock_boottime_ms(&clock_system);
    enum error_code code = rds_read(api, region, &facts, error);
    if (code != ERROR_OK) {
        return code;
    }
    enum database_role role = rds_role(&facts);
    json_t *answer = json_pack("{ss}", "role", database_role_text(role));
    json_t *warnings = json_array();
    if (role == DATABASE_PRIMARY) {
        (void)json_object_set_new(answer, "followers", list_followers(&facts));
    }
    if (rds_is_following(&facts)) {
        add_lag(api, &facts, answer, warnings);
    }
    if (role == DATABASE_STANDBY && rds_is_global(&facts)) {
        add_secondary(api, &facts, began_ms, answer, warnings);
    }
    add_obstacles(&facts, answer, warnings);
    if (!rds_is_global(&facts)) {
        (void)json_object_set_new(answer, "one_way", json_true());
    }
    if (rds_is_announced("warnings")) {
        (void)json_object_set(answer, "warnings", warnings);
    }
    bool is_written =
        json_dumpf(answer, stdout, 0) == 0 && putchar('\n') != EOF && fflush(stdout) == 0;
    json_decref(warnings);
    json_decref(answer);
    return is_written ? ERROR_OK : error_set(error, ERROR_IO, "can't write the answer");
}
