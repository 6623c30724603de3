/* What the releases of earlier feature levels can read of a spec's text. */
#include "spec_scene.h"

#include "config/spec_levels.h"

#define SERVICE(keys) "services: {shop: {" keys "}}"

static enum error_code check(const char *text, uint32_t level, struct error *error) {
    static struct spec without_values; /* so that only the text decides */
    return spec_check_level(text, strlen(text), &without_values, level, error);
}

TEST(new_keys_and_words_are_named) {
    static const struct {
        const char *text;
        uint32_t level; /* the first that reads it */
        const char *named;
    } table[] = {
        {SERVICE("checks: {api: {headers: {X-A: a}}}"), 2, "`services.shop.checks.api.headers`"},
        {SERVICE("dns: [{zone: Z}, {latch: {a: b}}]"), 2, "`services.shop.dns.latch`"},
        {SERVICE("notify: {severity: P1}"), 2, "`services.shop.notify`"},
        {"notify: {team: {slack: 'file:a'}}", 2, "`notify.team.slack`"},
        {"notify: {team: {severity: P1, delay: {P1: 1m}}}", 3, "`notify.team.delay`"},
        {"notify: {team: {components: null}}", 3, "`notify.team.components`"},
        {SERVICE("mongo: {steer: config}"), 3, "`services.shop.mongo.steer`"},
        {SERVICE("capacity: {app: {kubernetes: {role: r}}}"), 3,
         "`services.shop.capacity.app.kubernetes.role`"},
        {SERVICE("runbooks: {a: [{run: x, timeout: 1s, on: n1}]}"), 3,
         "`services.shop.runbooks.a.on`"},
        {SERVICE("runbooks: {a: {steps: [{run: x, by: another}]}}"), 3,
         "`services.shop.runbooks.a.steps.by`"},
        {SERVICE("runbooks: {a: {timeout: 1s}}"), 3, "`services.shop.runbooks.a.timeout`"},
        {SERVICE("policy: {foreign_change: repair}"), 3,
         "`services.shop.policy.foreign_change: repair`"},
        {SERVICE("backups: {db: {s3: a, every: 1h}}"), 3, "`services.shop.backups`"},
        {SERVICE("checks: {api: {prometheus: {query: q, above: 1}}}"), 3,
         "`services.shop.checks.api.prometheus`"},
        {SERVICE("runbooks: {a: [{restart: app, outage: accept}]}"), 4,
         "`services.shop.runbooks.a.outage`"},
        {SERVICE("checks: {api: {json: {status: UP}}}"), 4, "`services.shop.checks.api.json`"},
        {SERVICE("policy: {prepare: decided}"), 4, "`services.shop.policy.prepare`"},
        {SERVICE("dns: [{server: a, server_region: b, key: c}]"), 4, "`services.shop.dns.server`"},
        {SERVICE("public_url: {url: a, expect: 1, match: b, ca: c, record: d, standby: tls}"), 4,
         "`services.shop.public_url`"},
        {SERVICE("capacity: {app: {ready_by: load_balancer}}"), 4,
         "`services.shop.capacity.app.ready_by`"},
        {SERVICE("backups: {db: {at: a, time_zone: b}}"), 4, "`services.shop.backups.db.at`"},
        {SERVICE("databases: {db: {program: a, interval: b, timeout: c, max_lag: d, "
                 "max_lag_age: e}}"),
         5, "`services.shop.databases`"},
        {SERVICE("capacity: {app: {try: false}}"), 6, "`services.shop.capacity.app.try`"},
        {SERVICE("runbooks: {a: [try: standby]}"), 6, "`services.shop.runbooks.a.try`"},
        /* Keys and words that no version has yet; and parts and neighbours of old ones. */
        {"tomorrow: 1", 7, "`tomorrow`"},
        {SERVICE("dns: {records: {a.com: {tt: 1}}}"), 7, "`services.shop.dns.records.a.com.tt`"},
        {SERVICE("homes: a"), 7, "`services.shop.homes`"},
        {SERVICE("auto: a"), 7, "`services.shop.auto`"},
        {SERVICE("mode: home"), 7, "`services.shop.mode: home`"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        struct error error = {ERROR_OK, ""};
        assert_int_equal(check(table[i].text, table[i].level - 1, &error), ERROR_UNSUPPORTED);
        assert_string_equal(error.message, table[i].named);
        assert_int_equal(check(table[i].text, table[i].level, &error), ERROR_OK);
    }
}

TEST(old_specs_pass) {
    static const char *const texts[] = {
        good,
        "services: null",
        "services: {errors: {mode: auto, checks: {steer: {url: {delay: 'tcp://a:1'}}}}}",
        SERVICE("mode: null, policy: {failback: manual, foreign_change: page}"),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        assert_int_equal(check(texts[i], 1, NULL), ERROR_OK);
    }
}
