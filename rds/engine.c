/* Judges engines and their versions (engine.h). */
#include "engine.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

#define MYSQL_MARK ".mysql_aurora."

struct version {
    unsigned long major, minor;
};

enum rds_engine rds_engine_of(const struct rds_facts *facts) {
    if (text_equal(facts->engine, "aurora-mysql") || text_equal(facts->engine, "aurora")) {
        return RDS_AURORA_MYSQL;
    }
    if (text_equal(facts->engine, "aurora-postgresql")) {
        return RDS_AURORA_POSTGRESQL;
    }
    return text_equal(facts->engine, "docdb") ? RDS_DOCUMENTDB : RDS_OTHER_ENGINE;
}

/* Reads the first two numbers of a text such as "16.6". A missing number is 0. */
static struct version read_version(const char *text) {
    char *end;
    struct version version = {.major = strtoul(text, &end, 10)};
    version.minor = *end == '.' ? strtoul(end + 1, NULL, 10) : 0;
    return version;
}

/* Returns Aurora's own part of a version such as "8.0.mysql_aurora.3.10.2". Only the oldest
 * versions lack that part. */
static struct version read_mysql_version(const char *text) {
    const char *mark = strstr(text, MYSQL_MARK);
    return read_version(mark == NULL ? "" : mark + strlen(MYSQL_MARK));
}

static bool is_at_least(struct version version, unsigned long major, unsigned long minor) {
    return version.major > major || (version.major == major && version.minor >= minor);
}

bool rds_versions_differ(const char *a, const char *b) {
    return a[0] != '\0' && b[0] != '\0' && !text_equal(a, b);
}

/* PostgreSQL's major version is one number, and that of the others two, as in "8.4". */
bool rds_share_major_version(enum rds_engine engine, const char *a, const char *b) {
    struct version of_a = read_version(a), of_b = read_version(b);
    return of_a.major != 0 && of_a.major == of_b.major &&
           (engine == RDS_AURORA_POSTGRESQL || of_a.minor == of_b.minor);
}

bool rds_versions_prevent_failover(enum rds_engine engine, const char *a, const char *b) {
    if (engine == RDS_OTHER_ENGINE || !rds_versions_differ(a, b)) {
        return false;
    }
    return engine != RDS_AURORA_POSTGRESQL || !rds_share_major_version(engine, a, b);
}

/* During an upgrade, the older of the secondary and the primary decides. */
static bool holds_for_both(const struct rds_facts *facts, bool (*holds)(const char *version)) {
    return holds(facts->version) &&
           (facts->global_version[0] == '\0' || holds(facts->global_version));
}

static bool mysql_keeps_answering(const char *text) {
    return is_at_least(read_mysql_version(text), 3, 9);
}

static bool postgresql_keeps_answering(const char *text) {
    static const struct version first[] = {{12, 22}, {13, 18}, {14, 15}, {15, 10}};
    struct version version = read_version(text);
    for (size_t i = 0; i < ARRAY_LENGTH(first); i++) {
        if (version.major == first[i].major) {
            return version.minor >= first[i].minor;
        }
    }
    return is_at_least(version, 16, 6);
}

bool rds_needs_primary(const struct rds_facts *facts) {
    enum rds_engine engine = rds_engine_of(facts);
    if (engine == RDS_AURORA_MYSQL) {
        return !holds_for_both(facts, mysql_keeps_answering);
    }
    if (engine == RDS_AURORA_POSTGRESQL) {
        return !holds_for_both(facts, postgresql_keeps_answering);
    }
    return engine == RDS_DOCUMENTDB;
}

static bool mysql_measures_rpo_lag(const char *text) {
    struct version version = read_mysql_version(text);
    return version.major == 2 ? version.minor >= 12 : is_at_least(version, 3, 4);
}

bool rds_measures_rpo_lag(const struct rds_facts *facts) {
    return rds_engine_of(facts) != RDS_AURORA_MYSQL ||
           holds_for_both(facts, mysql_measures_rpo_lag);
}
