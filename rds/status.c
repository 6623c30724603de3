/* noctua-rds status: reads one region, and prints what a node wants to know. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "commands.h"
#include "role.h"

/* A node refuses keys that it doesn't know, so it announces the newer ones. */
static bool is_announced(const char *keys, const char *key) {
    size_t length = strlen(key);
    for (const char *at = strstr(keys, key); at != NULL; at = strstr(at + 1, key)) {
        if ((at == keys || at[-1] == ' ') && (at[length] == '\0' || at[length] == ' ')) {
            return true;
        }
    }
    return false;
}

static void warn(json_t *warnings, const char *why, const char *detail) {
    char text[DATABASE_WARNING_SIZE] = "";
    (void)TEXT_APPEND(text, "%s%s", why, detail);
    (void)json_array_append_new(warnings, json_string(text_clean(text)));
}

static json_t *list_followers(const struct rds_facts *facts) {
    json_t *followers = json_array();
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct rds_member *member = &facts->members[i];
        if (!member->is_writer && member->is_connected) {
            (void)json_array_append_new(followers, json_string(member->region));
        }
    }
    return followers;
}

/* Trouble with CloudWatch only leaves the lag out, because the role matters more. */
static void add_lag(struct rds_api *api, struct rds_facts *facts, const char *keys, json_t *answer,
                    json_t *warnings) {
    uint64_t lag_ms = 0, age_ms = 0;
    struct error error;
    if (!rds_is_following(facts)) {
        warn(warnings, "AWS says that it doesn't replicate from the primary", "");
    } else if (rds_read_lag(api, facts, &lag_ms, &age_ms, &error) != ERROR_OK) {
        warn(warnings, "its lag is unknown: ", error.message);
    } else if (!facts->lag.is_known) {
        warn(warnings,
             "CloudWatch has no lag for it. After a move, that is normal for some minutes", "");
    } else if (facts->lag.value < 0) {
        warn(warnings, "CloudWatch says that its replication has stopped", "");
    } else if (is_announced(keys, "lag_age_ms")) {
        (void)json_object_set_new(answer, "lag_ms", json_integer((json_int_t)lag_ms));
        (void)json_object_set_new(answer, "lag_age_ms", json_integer((json_int_t)age_ms));
    } else { /* the standby may have received nothing since the measurement */
        (void)json_object_set_new(answer, "lag_ms",
                                  json_integer((json_int_t)lag_ms + (json_int_t)age_ms));
    }
}

static void warn_of_set_up(const struct rds_facts *facts, json_t *warnings) {
    bool is_global = facts->command->global_cluster[0] != '\0';
    if (text_equal(facts->engine, "docdb") && facts->has_pending_changes) {
        warn(warnings, "DocumentDB promotes no cluster that has a pending modification: apply it",
             "");
    }
    if (!is_global &&
        (text_starts_with(facts->engine, "aurora") || text_equal(facts->engine, "docdb"))) {
        warn(warnings, "AWS can't promote a cluster's instance: use --global-cluster", "");
    }
}

enum error_code rds_print_status(struct rds_api *api, const char *region, const char *keys,
                                 struct error *error) {
    static struct rds_facts facts; /* large */
    enum error_code code = rds_read(api, region, &facts, error);
    if (code != ERROR_OK) {
        return code;
    }
    enum database_role role = rds_role(&facts);
    char obstacle[DATABASE_OBSTACLE_SIZE];
    json_t *answer = json_pack("{ss}", "role", database_role_text(role));
    json_t *warnings = json_array();
    if (role == DATABASE_PRIMARY) {
        (void)json_object_set_new(answer, "followers", list_followers(&facts));
    } else if (role == DATABASE_STANDBY) {
        add_lag(api, &facts, keys, answer, warnings);
    }
    if (rds_find_obstacle(&facts, obstacle)) {
        (void)json_object_set_new(answer, "obstacle", json_string(obstacle));
    }
    if (facts.command->instance_count > 0 && is_announced(keys, "one_way")) {
        (void)json_object_set_new(answer, "one_way", json_true());
    }
    warn_of_set_up(&facts, warnings);
    if (is_announced(keys, "warnings")) {
        (void)json_object_set(answer, "warnings", warnings);
    }
    bool is_written =
        json_dumpf(answer, stdout, 0) == 0 && putchar('\n') != EOF && fflush(stdout) == 0;
    json_decref(warnings);
    json_decref(answer);
    return is_written ? ERROR_OK : error_set(error, ERROR_IO, "can't write the answer");
}
