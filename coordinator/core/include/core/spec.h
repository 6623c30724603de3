/* The spec: what an operator declared, parsed and checked, as committed by SPEC. Regions and
 * services are named by their place in these arrays; a new revision may move them. No pointers. */
#ifndef CORE_SPEC_H
#define CORE_SPEC_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

enum region_role { REGION_SERVE, REGION_WITNESS, REGION_ROLE_COUNT };

struct spec_region {
    char name[NAME_SIZE];
    enum region_role role;
    char risk_group[NAME_SIZE]; /* "": none; regions of one group may die together */
    uint32_t max_active;        /* services it can carry at once (headroom); 0: no limit */
};

enum service_mode { MODE_OBSERVE, MODE_ADVISE, MODE_AUTO, SERVICE_MODE_COUNT };

enum check_type { CHECK_HTTP, CHECK_HTTPS, CHECK_TCP, CHECK_CLOUDWATCH, CHECK_TYPE_COUNT };
enum check_standby { STANDBY_UP, STANDBY_SKIP, CHECK_STANDBY_COUNT };

struct status_range {
    uint16_t low, high; /* both included */
};

/* A source is a check that asks somebody else about the region: a Prometheus query, or a CloudWatch
 * alarm. From feature level 3 on; all texts are empty in other checks. */
struct check_source {
    char query[QUERY_SIZE]; /* PromQL, with $region as it is; the check's `url` is the server */
    char above[THRESHOLD_SIZE], below[THRESHOLD_SIZE];  /* such values fail; "": none does */
    char role[ARN_SIZE], external_id[EXTERNAL_ID_SIZE]; /* CloudWatch; "": the node's identity */
};

struct spec_check {
    char name[NAME_SIZE];
    enum check_type type;
    /* By region, variables expanded; "": not probed there. CLOUDWATCH: the alarm's name or ARN. */
    char url[REGION_MAX][URL_SIZE];
    struct check_source source;
    struct status_range expect[STATUS_RANGE_MAX];
    uint32_t expect_count;
    char match[URL_SIZE]; /* substring of the body; "": none */
    uint32_t interval_ms, timeout_ms, fall, rise;
    uint32_t errors_percent, errors_window_ms; /* so many failures move the service; 0: none do */
    bool critical, keep_alive, insecure;
    enum check_standby standby; /* SKIP: says nothing about a region that is not active */
    char ca_file[URL_SIZE], cert_file[URL_SIZE], key_file[URL_SIZE]; /* "": default, none, none */
    char server_name[DNS_NAME_SIZE];                                 /* SNI; "": the URL's host */
    char headers[HEADERS_SIZE]; /* "NAME: VALUE" or "NAME: file:SECRET", a line each; "": none */
};

static inline bool spec_check_is_source(const struct spec_check *check) {
    return check->type == CHECK_CLOUDWATCH || check->source.query[0] != '\0';
}

/* Only such a check can say that a region is up: a source may fall silent, or lag behind. */
static inline bool spec_check_vouches(const struct spec_check *check) {
    return check->critical && !spec_check_is_source(check);
}

struct spec_zone {
    char id[CHANGE_ID_SIZE];
    char role[ARN_SIZE];           /* "": the node's own identity */
    char external_id[REASON_SIZE]; /* "": none */
    char fence_name[DNS_NAME_SIZE];
};

/* An object in S3 that Route 53's health checkers read: it moves traffic while records can't be
 * changed (docs/topics/dns.md#the-latch). */
struct spec_latch {
    uint32_t region;         /* that it moves traffic to; its bucket lies there */
    struct spec_zone bucket; /* id: its name, "": there is no latch; fence_name: its host */
};

enum record_kind { RECORD_ALIAS, RECORD_CNAME, RECORD_VALUES, RECORD_KIND_COUNT };
enum record_routing { ROUTING_SIMPLE, ROUTING_WEIGHTED, ROUTING_FAILOVER, RECORD_ROUTING_COUNT };

struct spec_record_value {
    char text[RECORD_VALUE_SIZE];     /* alias or cname target; values, one a line */
    char zone_id[CHANGE_ID_SIZE];     /* of an alias target; "": derived from its name */
    char set_identifier[REASON_SIZE]; /* weighted, failover: the region's record set */
};

struct spec_record {
    uint32_t zone; /* place in the service's zones */
    char name[DNS_NAME_SIZE];
    char type[8]; /* A AAAA CNAME TXT */
    enum record_kind kind;
    enum record_routing routing;
    uint32_t ttl_s;
    struct spec_record_value value[REGION_MAX]; /* text "": the region has none */
};

enum failback { FAILBACK_MANUAL, FAILBACK_AUTO, FAILBACK_COUNT };
enum foreign_change { FOREIGN_PAGE, FOREIGN_REPAIR, FOREIGN_CHANGE_COUNT };

struct spec_policy {
    uint64_t confirm_ms, cooldown_ms;
    uint32_t max_moves; /* automatic ones a window; at most RECENT_MOVE_MAX */
    uint64_t max_moves_window_ms;
    enum failback failback;
    enum foreign_change foreign_change;
    uint64_t lease_ms; /* 0: none */
    bool switchover_needs_dns;
};

enum mongo_lost { MONGO_LOST_ASK, MONGO_LOST_NEVER, MONGO_LOST_COUNT };
enum mongo_election { MONGO_ELECTION_PAGE, MONGO_ELECTION_FOLLOW, MONGO_ELECTION_COUNT };

/* What a move does to the replica set (docs/internals/protocol.md, "How much a move steers"). */
enum mongo_steer {
    MONGO_STEER_CONFIG,  /* writes the fence and priorities, promotes, and proves a write */
    MONGO_STEER_PRIMARY, /* promotes, and proves a write */
    MONGO_STEER_NONE,    /* proves a write, wherever the primary is */
    MONGO_STEER_COUNT
};

#define MONGO_CHECK_NAME "mongo" /* of the replica set's own check */

/* The replica set of a service, which moves with it; a critical check as well. */
struct spec_mongo {
    bool used;
    char uri[MONGO_URI_SIZE];        /* without user and password */
    char credentials[URL_SIZE];      /* "file:NAME" or "env:NAME"; "": none */
    char region_tag[NAME_SIZE];      /* member tag that names the member's region */
    char write_check[DNS_NAME_SIZE]; /* "database.collection" of the canary; "": none */
    uint64_t max_lag_ms, max_lag_age_ms;
    uint32_t interval_ms, timeout_ms, fall, rise; /* as of a check */
    enum mongo_lost on_majority_lost;
    enum mongo_election on_own_election;
    enum mongo_steer steer; /* from feature level 3 on */
};

/* Only such a service has a fence in its set. */
static inline bool spec_writes_config(const struct spec_mongo *mongo) {
    return mongo->used && mongo->steer == MONGO_STEER_CONFIG;
}

static inline bool spec_promotes(const struct spec_mongo *mongo) {
    return mongo->used && mongo->steer != MONGO_STEER_NONE;
}

/* The line of the spec that forbids a forced config; NULL: a person may ask for one. */
const char *spec_forbids_force(const struct spec_mongo *mongo);

enum target_kind {
#define X(number, NAME, ...) KIND_##NAME = (number),
#include "core/target_kinds.def"
    TARGET_KIND_COUNT
};

/* "scale-", before its name in the name of its step. */
#define CAPACITY_STEP_PREFIX 6

/* What runs a service in each region, and can be scaled: a Deployment, say. */
struct spec_capacity {
    char name[NAME_SIZE];
    enum target_kind kind;
    /* What only the kind's folder reads: "KEY VALUE" lines in a fixed order, with $region as it is.
     * Equal texts are one and the same target. */
    char settings[CAPACITY_SETTINGS_SIZE];
    uint32_t replicas; /* wanted where the service is active; 0: the peak of the active region */
    uint32_t minimum;  /* ... but at least so many */
    uint32_t enough_percent;  /* of them must be ready before users come */
    uint64_t ready_within_ms; /* after that users come anyway */
    bool has_standby;
    uint32_t standby; /* what a region that isn't active may go back to */
};

enum run_step_kind {
    RUN_APPROVE,
    RUN_WAIT,
    RUN_HTTP,
    RUN_SCALE,
    RUN_RESTART,
    RUN_PROGRAM,
    RUN_NOTIFY,
    RUN_FAILOVER,
    RUN_SWITCHOVER,
    RUN_STEP_KIND_COUNT
};
enum run_failure { FAILURE_ASK, FAILURE_STOP, FAILURE_CONTINUE, RUN_FAILURE_COUNT };
enum run_approver { APPROVER_ANYBODY, APPROVER_ANOTHER, RUN_APPROVER_COUNT };
enum run_outage { RUN_OUTAGE_REFUSE, RUN_OUTAGE_ACCEPT, RUN_OUTAGE_COUNT };

struct spec_run_step {
    enum run_step_kind kind;
    char text[URL_SIZE]; /* APPROVE: the question; HTTP: the URL; SCALE, RESTART: a capacity;
                            PROGRAM: its name and arguments; NOTIFY: the message; FAILOVER,
                            SWITCHOVER: the region */
    struct status_range expect[STATUS_RANGE_MAX]; /* HTTP */
    uint32_t expect_count;
    char match[URL_SIZE]; /* HTTP: substring of the body; "": none */
    uint32_t copies;      /* SCALE: at least so many */
    uint64_t for_ms;      /* WAIT: how long; HTTP: for how long it must hold */
    uint64_t timeout_ms;  /* HTTP, SCALE, RESTART, PROGRAM */
    enum run_failure on_failure;
    /* From feature level 3 on: */
    enum run_approver by; /* APPROVE */
    char on[NAME_SIZE];   /* PROGRAM: a node, or a region of nodes; "": the leader's node */
    /* From feature level 4 on: */
    enum run_outage outage; /* RESTART: whether several copies may all end at once */
};

/* Steps that a move takes: they open one. */
static inline bool run_step_moves(enum run_step_kind kind) {
    return kind == RUN_FAILOVER || kind == RUN_SWITCHOVER;
}

enum schedule_kind {
    SCHEDULE_NONE,
    SCHEDULE_EVERY,
    SCHEDULE_DAILY,
    SCHEDULE_WEEKLY,
    SCHEDULE_MONTHLY,
    SCHEDULE_KIND_COUNT
};

#define LAST_WEEK 5 /* of a month: its last such weekday */
#define ALL_MONTHS 0xfffu
/* Minutes of time zones may be negative, so they are kept with a week added. */
#define ZONE_MINUTES_ZERO 10080u
#define ZONE_MINUTES_MAX (ZONE_MINUTES_ZERO + ZONE_MINUTES_ZERO)

/* The moment of each year at which a time zone changes its clocks. */
struct spec_clock_change {
    uint32_t month;   /* 1 to 12; 0: the zone has no summer time */
    uint32_t week;    /* 1 to LAST_WEEK */
    uint32_t weekday; /* 0 is Sunday */
    uint32_t minute;  /* of that day, by the clocks before the change */
};

/* The spec holds the zone's rule itself, so apply needs no node's time zone database. */
struct spec_time_zone {
    uint32_t standard_minutes, summer_minutes; /* ahead of UTC */
    struct spec_clock_change to_summer, to_standard;
    char name[NAME_SIZE]; /* "": UTC, and all else is 0 */
};

/* core/schedule.h */
struct spec_schedule {
    enum schedule_kind kind;
    uint32_t minute;   /* of the day; of all but EVERY */
    uint32_t weekday;  /* WEEKLY, MONTHLY: 0 is Sunday */
    uint32_t week;     /* MONTHLY: the first such weekday of the month, and so on; 0: by `day` */
    uint64_t every_ms; /* EVERY */
    /* From feature level 3 on, as LAST_WEEK is: */
    uint32_t day;    /* MONTHLY: 1 to 31; a shorter month takes its last day */
    uint32_t months; /* MONTHLY: bits, from January on; 0: every month */
    struct spec_time_zone zone;
};

enum run_purpose { COUNTS_AS_RUN, COUNTS_AS_BACKUP, COUNTS_AS_DRILL, RUN_PURPOSE_COUNT };
enum run_moves { MOVES_ALLOW, MOVES_HOLD, RUN_MOVES_COUNT };

/* A value that a person gives when starting a runbook. Steps name it as $NAME. */
struct spec_run_input {
    char name[NAME_SIZE];
    char pattern[RUN_INPUT_SIZE];  /* yaml/input_pattern.h */
    char standard[RUN_INPUT_SIZE]; /* the default; "": a person must give a value */
};

/* What operators, or a schedule, start by its name: core/run.h. */
struct spec_runbook {
    char name[NAME_SIZE];
    struct spec_run_step steps[RUN_STEP_MAX];
    uint32_t step_count;
    enum run_purpose counts_as;
    struct spec_schedule schedule;
    uint64_t expect_ms;   /* how long a run may last before people are paged; 0: for ever */
    enum run_moves moves; /* HOLD: no move begins during a run, for 2 x expect at most */
    uint32_t input_count; /* from feature level 3 on */
    struct spec_run_input inputs[RUN_INPUT_MAX];
    uint64_t timeout_ms; /* of a whole run before a switch; 0: it isn't `before_switch` */
    bool after_failover, after_switchover;
};

static inline bool spec_runbook_follows_moves(const struct spec_runbook *runbook) {
    return runbook->after_failover || runbook->after_switchover;
}

/* Whether the runbook is `before_switch`, or has `after`. */
static inline bool spec_runbook_is_of_moves(const struct spec_runbook *runbook) {
    return runbook->timeout_ms != 0 || spec_runbook_follows_moves(runbook);
}

static inline bool spec_runbook_begins_by_itself(const struct spec_runbook *runbook) {
    return runbook->schedule.kind != SCHEDULE_NONE || spec_runbook_is_of_moves(runbook);
}

/* Backups in S3 whose age and size the leader watches (docs/topics/runbooks.md). */
struct spec_backup {
    uint64_t every_ms, grace_ms; /* a backup is late when it is older than their sum */
    uint32_t min_size_percent;   /* of the usual size */
    char name[NAME_SIZE];
    char bucket[NAME_SIZE], region[NAME_SIZE];
    char prefix[URL_SIZE], suffix[NAME_SIZE];           /* of the keys that count; "": any */
    char role[ARN_SIZE], external_id[EXTERNAL_ID_SIZE]; /* "": the node's own identity */
};

struct spec_service {
    char name[NAME_SIZE];
    char owner[NAME_SIZE]; /* "": none */
    enum service_mode mode;
    uint32_t home;
    uint32_t targets[REGION_MAX]; /* in order of preference; without home */
    uint32_t target_count;
    struct spec_check checks[CHECK_MAX];
    uint32_t check_count;
    struct spec_zone zones[ZONE_MAX];
    uint32_t zone_count;
    struct spec_record records[RECORD_MAX];
    uint32_t record_count;
    struct spec_capacity capacity[CAPACITY_MAX];
    uint32_t capacity_count;
    uint32_t runbook_count; /* in front: no padding between the arrays */
    struct spec_runbook runbooks[RUNBOOK_MAX];
    char before_switch[NAME_SIZE]; /* a runbook; "": none. From feature level 3 on */
    struct spec_mongo mongo;
    struct spec_latch latch;
    struct spec_policy policy;
    uint64_t rto_ms;                           /* 0: none */
    uint64_t database_rto_ms, database_rpo_ms; /* likewise; of its replica set */
    struct spec_backup backups[BACKUP_MAX];
    uint32_t backup_count;
};

/* The check's place in the service; NONE_INDEX: it has none of that name. */
uint32_t spec_find_check(const struct spec_service *service, const char *name);

/* Whether a check besides the replica set's can show that a region is up. */
static inline bool spec_has_own_check(const struct spec_service *service) {
    bool has = false;
    for (uint32_t i = 0; i < service->check_count; i++) {
        has = has || spec_check_vouches(&service->checks[i]);
    }
    return has;
}

struct spec {
    struct spec_region regions[REGION_MAX];
    uint32_t region_count;
    struct spec_service services[SERVICE_MAX];
    uint32_t service_count;
};

/* Place of a name, or NONE_INDEX. */
uint32_t spec_find_region(const struct spec *spec, const char *name);
uint32_t spec_find_service(const struct spec *spec, const char *name);
uint32_t spec_find_capacity(const struct spec_service *service, const char *name);
uint32_t spec_find_runbook(const struct spec_service *service, const char *name);
uint32_t spec_find_input(const struct spec_runbook *runbook, const char *name);

/* The region is the service's home or one of its targets, and serves. NONE_INDEX: no. */
bool spec_may_serve(const struct spec *spec, uint32_t service, uint32_t region);

#define LATCH_NAME "latch" /* where zones are told apart by their ids, which are capitals */

static inline bool spec_has_latch(const struct spec_service *service) {
    return service->latch.bucket.id[0] != '\0';
}

/* What stands at a place among the service's targets: its zones, its replica set, its capacity, its
 * latch.
 * TARGET_KIND_COUNT: nothing. */
enum target_kind spec_target_kind(const struct spec_service *service, uint32_t place);

/* For how long resolvers may keep an answer about the service; 0: it has no records. */
uint64_t spec_longest_ttl_ms(const struct spec_service *service);

/* Record sets of the service in one of its zones: one for a simple record, else one a region. */
uint32_t spec_record_set_count(const struct spec *spec, uint32_t service, uint32_t zone);

/* What in it members of that feature level can't read; NULL: nothing. They would stop at its entry
 * in the log, so such a spec is not even proposed. */
const char *spec_beyond_level(const struct spec *spec, uint32_t level);

/* What holds for every committed spec, whoever parsed it: counts, enums, indexes, unique names, a
 * critical check a service, a home that serves. NULL when all hold, else the broken rule in words.
 */
const char *spec_broken_rule(const struct spec *spec);

#endif
