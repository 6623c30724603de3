/* Policy, objectives and plan of a service. */
#include "reader.h"

#include <string.h>

#include "base/advice.h"
#include "core/schedule.h"

#define MINUTE_MS UINT64_C(60000)
#define CONFIRM_WARNING_MS 10000
#define LEASE_MIN_MS 1000

static const char *const foreign_words[] = {"page", "repair", NULL};
static const char *const prepare_words[] = {"decided", "suspected", NULL};

#define AT(member) VALUE_AT(struct spec_policy, member)

static const struct value_row policy_rows[] = {
    {"confirm", VALUE_DURATION, AT(confirm_ms), .low = 0, .high = CONFIRM_MAX_MS, .standard = "30s",
     .doc = "how long a region must be down before a move; people can veto the move meanwhile"},
    {"cooldown", VALUE_DURATION, AT(cooldown_ms), .low = 0, .high = 7 * DAY_MS, .standard = "30m",
     .doc = "shortest time from one automatic move of the users to the next"},
    {"max_moves", VALUE_OTHER,
     .doc = "most automatic moves of the users allowed in a time window; default: 2/24h",
     .pattern = "^[0-9]+/" TEXT_DURATION_PATTERN "$"},
    {"failback", VALUE_OTHER, .unlisted = true,
     .doc = "leave it out: a person moves the service back home",
     .schema = "{\"enum\": [\"manual\", null]}"},
    {"foreign_change", VALUE_WORD, AT(foreign_change), .words = foreign_words, .standard = "page",
     .doc = "`repair`: when somebody points records to a region that is down, Noctua writes them "
            "again and raises an alarm. `page`: the alarm only"},
    {"lease", VALUE_OTHER, .standard = "none",
     .doc = "how long a region may write after its last answer from /lease: 1s to 10m, or none",
     .pattern = "^(none|" TEXT_DURATION_PATTERN ")$"},
    {"switchover_needs_dns", VALUE_BOOL, AT(switchover_needs_dns), .standard = "false",
     .doc = "refuse a switchover that the DNS records could not follow (gate `target_ready`); "
            "otherwise its preview only warns"},
    {"prepare", VALUE_WORD, AT(prepare), .words = prepare_words, .standard = "decided",
     .doc = "when a failover scales up the standby"},
};
const struct value_table spec_policy_keys = {policy_rows, ARRAY_LENGTH(policy_rows), "a policy"};

static void read_max_moves(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_policy *policy = &s->service->policy;
    policy->max_moves = 2;
    policy->max_moves_window_ms = DAY_MS;
    if (node == NULL) {
        return;
    }
    uint64_t count, window_ms;
    size_t length = strcspn(node->text, "/");
    const char *slash = node->text + length;
    if (*slash != '/' || length == 0 || length > VALUE_DIGITS_MAX) {
        find_error(s->findings, node, "max_moves: moves/window is wanted here, as in 2/24h");
    } else if (!value_parse_digits(node->text, length, 1, RECENT_MOVE_MAX, &count)) {
        find_error(s->findings, node, "max_moves: 1 to %d moves in a window, as in 2/24h",
                   RECENT_MOVE_MAX);
    } else if (!text_to_duration_ms(slash + 1, &window_ms) || window_ms < MINUTE_MS ||
               window_ms > 30 * DAY_MS) {
        char meant[TEXT_DURATION_SIZE];
        bool guessed = text_guess_duration(slash + 1, meant);
        find_error(s->findings, node, "max_moves: a window of 1m to 30d, as in %.*s/%s",
                   guessed ? (int)length : 1, guessed ? node->text : "2", guessed ? meant : "24h");
    } else {
        policy->max_moves = (uint32_t)count;
        policy->max_moves_window_ms = window_ms;
    }
}

static void read_lease(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_policy *policy = &s->service->policy;
    if (yaml_is_none(node)) {
        return;
    }
    if (!text_to_duration_ms(node->text, &policy->lease_ms) || policy->lease_ms < LEASE_MIN_MS ||
        policy->lease_ms > LEASE_MAX_MS) {
        char meant[TEXT_DURATION_SIZE];
        bool guessed = text_guess_duration(node->text, meant);
        policy->lease_ms = 0;
        find_error(s->findings, node, "lease: 1s to 10m, or none%s%s", guessed ? "; write " : "",
                   guessed ? meant : "");
    } else if (policy->lease_ms > policy->confirm_ms) {
        find_warning(s->findings, node,
                     "lease: it is longer than `confirm`: a region that was just cut off may still "
                     "hold a lease, and the move waits until it ends");
    }
}

static void read_failback(const struct service_reader *s, const struct yaml_node *node) {
    if (node != NULL && !text_equal(node->text, "manual")) {
        find_error(s->findings, node,
                   "failback: no service moves back by itself; leave `failback` out, and return "
                   "with: %s",
                   ADVICE(switchover, "", "HOME"));
    }
}

static void check_prepare(const struct service_reader *s, const struct yaml_node *node) {
    const struct spec_service *service = s->service;
    for (uint32_t i = 0; i < service->capacity_count; i++) {
        if (service->policy.prepare == PREPARE_SUSPECTED && !service->capacity[i].has_standby) {
            find_error(s->findings, node,
                       "prepare: capacity '%s' couldn't be lowered after a false alarm; give it "
                       "`standby`, the number of copies at rest",
                       service->capacity[i].name);
        }
    }
}

void read_policy(const struct service_reader *s, const struct yaml_node *node) {
    uint32_t errors_before = s->findings->error_count;
    if (!value_table_read(&spec_policy_keys, node, node, &s->service->policy, s->findings)) {
        return;
    }
    read_max_moves(s, yaml_find(node, "max_moves"));
    s->places->confirm = yaml_find(node, "confirm");
    read_lease(s, yaml_find(node, "lease"));
    read_failback(s, yaml_find(node, "failback"));
    check_prepare(s, yaml_find(node, "prepare"));
    char text[TEXT_DURATION_SIZE];
    uint64_t confirm_ms = s->service->policy.confirm_ms;
    if (s->findings->error_count == errors_before && s->places->confirm != NULL &&
        confirm_ms < CONFIRM_WARNING_MS) {
        find_warning(s->findings, s->places->confirm,
                     "confirm: %s is under 10s; a short network failure could cause a move",
                     confirm_ms == 0 ? "0s" : text_from_duration_ms(confirm_ms, text));
    }
}

static const struct value_row objective_rows[] = {
    {"api.rto", VALUE_DURATION, VALUE_AT(struct spec_service, rto_ms), .low = 1000,
     .high = 30 * DAY_MS, .doc = "longest outage allowed when a region fails"},
    {"database.rto", VALUE_DURATION, VALUE_AT(struct spec_service, database_rto_ms), .low = 1000,
     .high = 30 * DAY_MS, .doc = "the same for the replica set"},
    {"database.rpo", VALUE_DURATION, VALUE_AT(struct spec_service, database_rpo_ms), .low = 1000,
     .high = 30 * DAY_MS,
     .doc = "longest span of recent writes that may be lost; keep `max_lag` within it"},
};
const struct value_table spec_objective_keys = {objective_rows, ARRAY_LENGTH(objective_rows),
                                                "objectives"};

void read_objectives(const struct service_reader *s, const struct yaml_node *node) {
    if (!value_table_read(&spec_objective_keys, node, node, s->service, s->findings)) {
        return;
    }
    const struct yaml_node *database = yaml_find(node, "database");
    s->places->rto = yaml_find(yaml_find(node, "api"), "rto");
    s->places->database_rto = yaml_find(database, "rto");
    s->places->rpo = yaml_find(database, "rpo");
    if (!yaml_is_null(database) && !spec_has_database(s->service)) {
        find_error_at_key(s->findings, database,
                          "database: the service has no replica set (`mongo`) and no `databases`");
    }
}

static bool has_value(const struct yaml_node *mapping, const char *key, const char *text) {
    const struct yaml_node *node = yaml_find(mapping, key);
    return node != NULL && text_equal(node->text, text);
}

/* Noctua derives the plan itself. A spec may spell out the steps of that plan, but no other
 * steps. */
static bool is_derived_step(const struct yaml_node *step) {
    bool empty = yaml_is_null(step) || (step->kind == YAML_MAPPING && step->first == NULL);
    if (text_equal(step->key->text, "switch")) {
        return empty;
    }
    return text_equal(step->key->text, "dns") && step->count == 2 &&
           has_value(step, "dns", "all") && has_value(step, "needs", "switch");
}

void read_plan(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_null(node) || !reader_expect_mapping(s->findings, node)) {
        return;
    }
    for (const struct yaml_node *step = node->first; step != NULL; step = step->next) {
        if (!is_derived_step(step)) {
            find_error_at_key(s->findings, step,
                              "plan: step '%.64s', as it stands here, is not in this version of "
                              "Noctua; leave `plan` out: it is `switch: {}`, then `dns: {dns: all, "
                              "needs: switch}`",
                              step->key->text);
        }
    }
}
