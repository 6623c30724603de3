/* A service with a replica set. */
#include "spec_scene.h"

/* The same spec with a replica set in place of its owner's line. */
static enum error_code parse_with_mongo(const char *mongo) {
    struct buffer line = {0};
    buffer_append_format(&line, "    mongo: %s\n", mongo);
    enum error_code code = parse_changed("    owner: platform\n", line.data);
    buffer_finish(&line);
    return code;
}

TEST(a_replica_set_is_read) {
    assert_int_equal(parse_with_mongo("{uri: 'mongodb://db-1,db-2:27018,[::1]/?replicaSet=rs0&"
                                      "tls=true', write_check: n.c}"),
                     ERROR_OK);
    print_findings();
    assert_int_equal(findings.count, 0);
    const struct spec_mongo *mongo = &spec->services[0].mongo;
    assert_true(mongo->used);
    assert_string_equal(mongo->credentials, "");
    assert_string_equal(mongo->region_tag, "region");
    assert_string_equal(mongo->write_check, "n.c");
    assert_int_equal(mongo->max_lag_ms, 10000);
    assert_int_equal(mongo->max_lag_age_ms, 30000);
    assert_int_equal(mongo->interval_ms, 2000);
    assert_int_equal(mongo->timeout_ms, 1000);
    assert_int_equal(mongo->fall, 3);
    assert_int_equal(mongo->rise, 2);
    assert_int_equal(mongo->on_majority_lost, MONGO_LOST_ASK);
    assert_int_equal(mongo->on_own_election, MONGO_ELECTION_PAGE);
    assert_int_equal(parse_with_mongo("{uri: 'mongodb+srv://db.example.com/?replicaSet=rs0', "
                                      "credentials: file:mongo, region_tag: site, max_lag: 5s, "
                                      "max_lag_age: 1m, on_majority_lost: never, on_own_election: "
                                      "follow, interval: 1s, timeout: 500ms, fall: 2, rise: 1, "
                                      "write_check: none}"),
                     ERROR_OK);
    assert_int_equal(findings.count, 1); /* no write_check: a warning */
    assert_string_equal(mongo->credentials, "file:mongo");
    assert_string_equal(mongo->region_tag, "site");
    assert_int_equal(mongo->on_majority_lost, MONGO_LOST_NEVER);
    assert_int_equal(mongo->on_own_election, MONGO_ELECTION_FOLLOW);
}

/* Each gives exactly one finding, with these words. */
TEST(replica_sets_are_refused) {
    static const struct {
        const char *mongo, *words;
        bool is_warning;
    } rows[] = {
#define URI(text) "{uri: 'mongodb://" text "', write_check: n.c}"
#define KEYS(text) "{uri: 'mongodb://a/?replicaSet=rs0', write_check: n.c, " text "}"
        {"{write_check: n.c}", "a replica set needs 'uri'", false},
        {"{uri: x, write_check: n.c}", "uri: it must begin with mongodb://", false},
        {URI("u:hunter2@a/?replicaSet=rs0"), "must not hold a user and a password", false},
        {URI("u@a/?replicaSet=rs0"), "must not hold a user and a password", false},
        {URI("a"), "must name the set, as in ?replicaSet=rs0", false},
        {URI("/?replicaSet=rs0"), "needs hosts", false},
        {URI("a,,b/?replicaSet=rs0"), "needs hosts", false},
        {URI("a:0/?replicaSet=rs0"), "has a port that isn't a number", false},
        {URI("a:70000/?replicaSet=rs0"), "has a port that isn't a number", false},
        {URI("[x]/?replicaSet=rs0"), "an IPv6 address", false},
        {URI("a/?replicaSet=rs0&tls=yes"), "neither true nor false", false},
        {URI("a/?replicaSet=rs0&authMechanism=PLAIN"), "authMechanism other than", false},
        {URI("a/?replicaSet=rs0&authMechanism=MONGODB-X509"), "needs tls=true and", false},
        {URI("a/?replicaSet=rs0&tlsCertificateKeyFilePassword=x"), "must not hold a password",
         false},
        {URI("a/?replicaSet=rs0&tls"), "isn't name=value", false},
        {URI("a/?replicaSet=rs%0"), "can't be decoded", false},
        {URI("a/?replicaSet=rs0&w=majority"), "uri: w: has no effect", true},
        {URI("a/?replicaSet=rs0&tls=true&ssl=false"), "uri: it sets tls to two values", false},
        {URI("a.x.mongodb.net/?replicaSet=rs0"), "nobody can reconfigure a set of Atlas", true},
        {"{uri: 'mongodb+srv://a:1/?replicaSet=rs0', write_check: n.c}", "takes from DNS", false},
        {"{uri: 'mongodb+srv://a,b/?replicaSet=rs0', write_check: n.c}", "has one", false},
        {KEYS("user: x"), "unknown key 'user'", false},
        {KEYS("credentials: hunter2"), "credentials:", false},
        {KEYS("interval: 1s"), "timeout 1s must be shorter than interval 1s", false},
        {KEYS("interval: 10s"), "a replica set may have at most", false},
        {KEYS("steer: all"), "'all' is not config, primary or none", false},
        {KEYS("steer: primary, on_majority_lost: ask"), "`steer: primary` forces no config", true},
        {KEYS("steer: none, max_lag: 1s"), "max_lag: has no effect", true},
        {KEYS("fall: 0"), "fall", false},
        {KEYS("on_own_election: move"), "'move' is not page or follow", false},
        {KEYS("on_majority_lost: force"), "'force' is not ask or never", false},
        {"{uri: 'mongodb://a/?replicaSet=rs0', write_check: nocturnal}", "a collection of its own",
         false},
        {"{uri: 'mongodb://a/?replicaSet=rs0', write_check: local.x}", "not in admin", false},
        {"{uri: 'mongodb://a/?replicaSet=rs0'}", "write_check: none, so only a move shows", true},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        enum error_code code = parse_with_mongo(rows[i].mongo);
        if (findings.count != 1 || strstr(findings.items[0].message, rows[i].words) == NULL ||
            (code == ERROR_OK) != rows[i].is_warning) {
            print_findings();
            fail_msg("%s", rows[i].mongo);
        }
        assert_null(strstr(findings.items[0].message, "hunter2"));
    }
}

/* The set is a critical check by itself, and its name is taken. */
TEST(a_replica_set_is_a_critical_check) {
    static const char head[] = "version: 1\nregions: {a: {}, b: {}, c: {role: witness}}\n"
                               "services:\n  s:\n    home: a\n";
    static const char set[] = "    mongo: {uri: 'mongodb://a/?replicaSet=r', write_check: n.c}\n";
    char text[1024];
    (void)snprintf(text, sizeof text, "%s%s", head, set);
    assert_int_equal(parse(text), ERROR_OK);
    print_findings();
    assert_int_equal(findings.count, 0);
    (void)snprintf(text, sizeof text, "%s%s%s", head, set,
                   "    objectives: {database: {rto: 30m, rpo: 1h}}\n");
    assert_int_equal(parse(text), ERROR_OK);
    assert_int_equal(spec->services[0].database_rto_ms, 1800000);
    assert_int_equal(spec->services[0].database_rpo_ms, 3600000);
    assert_int_equal(parse(head), ERROR_INVALID);
    assert_non_null(strstr(findings.items[0].message, "a service needs `checks`"));
    (void)snprintf(text, sizeof text, "%s%s%s", head, set,
                   "    checks: {mongo: {url: 'tcp://$region:1'}}\n");
    assert_int_equal(parse(text), ERROR_INVALID);
    assert_int_equal(findings.count, 1);
    assert_non_null(strstr(findings.items[0].message, "the replica set's own check"));
}

TEST(only_one_service_steers_a_set) {
    static const struct {
        const char *first, *second, *host, *words; /* words NULL: no finding */
    } rows[] = {
        {"config", "config", "DB-2:27017", "service 'one' steers the same replica set"},
        {"config", "primary", "db-1", "write `steer: none`"},
        {"config", "config", "db-2:27018", NULL},
        {"config", "none", "db-2", NULL},
        {"none", "primary", "db-2", NULL},
        {"config", "none", "a.x.mongodb.net", NULL},
    };
    char text[1024];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
#define SERVICE(name, hosts)                                                                       \
    "  " name ": {home: a, checks: {web: {url: 'tcp://$region:1'}}, mongo: {steer: %s, "           \
    "write_check: n.c, uri: 'mongodb://" hosts "/?replicaSet=r'}}\n"
        (void)snprintf(
            text, sizeof text,
            "version: 1\nregions: {a: {}, b: {}, c: {role: witness}}\nservices:\n" SERVICE(
                "one", "db-1,db-2") SERVICE("two", "%s"),
            rows[i].first, rows[i].second, rows[i].host);
        assert_int_equal(parse(text), ERROR_OK);
        assert_int_equal(findings.count, rows[i].words != NULL);
        assert_true(rows[i].words == NULL ||
                    strstr(findings.items[0].message, rows[i].words) != NULL);
    }
    assert_int_equal(spec->services[1].mongo.steer, MONGO_STEER_NONE);
}

TEST(a_set_that_is_not_steered_judges_no_region) {
    assert_int_equal(parse("version: 1\nregions: {a: {}, b: {}, c: {role: witness}}\nservices:\n"
                           "  s: {home: a, mongo: {uri: 'mongodb://a/?replicaSet=r', write_check: "
                           "n.c, steer: none}}\n"),
                     ERROR_OK);
    assert_int_equal(findings.count, 1);
    assert_non_null(strstr(findings.items[0].message, "give the service a critical http or tcp"));
}
