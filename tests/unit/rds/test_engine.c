/* What each engine can do, by version. */
#include "engine.h"

#include "base/text.h"
#include "test.h"

#define MYSQL_3 "8.0.mysql_aurora.3."

static struct rds_facts facts;

static const struct rds_facts *running(const char *engine, const char *version) {
    (void)TEXT_COPY(facts.engine, engine);
    (void)TEXT_COPY(facts.version, version);
    (void)TEXT_COPY(facts.global_version, version);
    return &facts;
}

TEST(test_only_aurora_postgresql_fails_over_between_versions) {
    static const struct {
        const char *a, *b;
        enum rds_engine engine;
        bool prevents;
    } rows[] = {
        {"16.6", "16.8", RDS_AURORA_POSTGRESQL, false},
        {"16.6", "17.6", RDS_AURORA_POSTGRESQL, true},
        {MYSQL_3 "10.2", MYSQL_3 "10.2", RDS_AURORA_MYSQL, false},
        {MYSQL_3 "10.2", MYSQL_3 "10.1", RDS_AURORA_MYSQL, true},
        {MYSQL_3 "10.2", "", RDS_AURORA_MYSQL, false},
        {"8.4.mysql_aurora.8.4.7", "8.4.mysql_aurora.8.4.8", RDS_AURORA_MYSQL, true},
        {"5.0.0", "5.0.1", RDS_DOCUMENTDB, true},
        {"1.4.0.0", "1.4.1.0", RDS_OTHER_ENGINE, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(rds_versions_prevent_failover(rows[i].engine, rows[i].a, rows[i].b),
                         rows[i].prevents);
    }
}

TEST(test_what_a_major_version_is_depends_on_the_engine) {
    assert_true(rds_share_major_version(RDS_AURORA_POSTGRESQL, "16.6", "16.8"));
    assert_false(rds_share_major_version(RDS_AURORA_POSTGRESQL, "", ""));
    assert_true(rds_share_major_version(RDS_AURORA_MYSQL, MYSQL_3 "10.2", MYSQL_3 "04.0"));
    assert_false(
        rds_share_major_version(RDS_AURORA_MYSQL, MYSQL_3 "10.2", "8.4.mysql_aurora.8.4.7"));
}

TEST(test_which_secondaries_need_their_primary) {
    /* The last version that does, and the first that doesn't. */
    static const char *const rows[][3] = {
        {"aurora-postgresql", "11.21", "17.4"},
        {"aurora-postgresql", "12.20", "12.22"},
        {"aurora-postgresql", "13.16", "13.18"},
        {"aurora-postgresql", "14.13", "14.15"},
        {"aurora-postgresql", "15.8", "15.10"},
        {"aurora-postgresql", "16.4", "16.6"},
        {"aurora-mysql", MYSQL_3 "08.2", MYSQL_3 "09.0"},
        {"aurora-mysql", "5.7.mysql_aurora.2.12.5", "8.4.mysql_aurora.8.4.7"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_true(rds_needs_primary(running(rows[i][0], rows[i][1])));
        assert_false(rds_needs_primary(running(rows[i][0], rows[i][2])));
        (void)TEXT_COPY(facts.global_version, rows[i][1]);
        assert_true(rds_needs_primary(&facts));
    }
    assert_true(rds_needs_primary(running("docdb", "8.0.0")));
}

TEST(test_older_aurora_mysql_measures_no_rpo_lag) {
    static const char *const rows[][2] = {
        {MYSQL_3 "03.3", MYSQL_3 "04.0"},
        {"5.7.mysql_aurora.2.11.6", "5.7.mysql_aurora.2.12.0"},
        {"5.7.12", "8.4.mysql_aurora.8.4.7"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_false(rds_measures_rpo_lag(running("aurora-mysql", rows[i][0])));
        assert_true(rds_measures_rpo_lag(running("aurora-mysql", rows[i][1])));
    }
    assert_true(rds_measures_rpo_lag(running("aurora-postgresql", "11.21")));
}
