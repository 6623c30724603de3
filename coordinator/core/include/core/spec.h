/* The spec is what an operator declared, after it was parsed and checked. The command SPEC commits
 * it. This header has its enums and the questions that other modules ask about it. Its structs,
 * from `struct spec` down, are declared and explained in core/spec_fields.def.
 *
 * A spec contains no pointers. Regions and services are referred to by their indexes, which a new
 * revision of the spec may change. */
#ifndef CORE_SPEC_H
#define CORE_SPEC_H

#include <stdint.h>

#include "core/limits.h"

enum region_role { REGION_SERVE, REGION_WITNESS, REGION_ROLE_COUNT };

enum service_mode { MODE_OBSERVE, MODE_ADVISE, MODE_AUTO, SERVICE_MODE_COUNT };

#define STATUS_CODE_MAX 999 /* three digits (RFC 9110, section 15) */

enum check_type {
#define X(number, NAME, scheme, PROBE) CHECK_##NAME = (number),
#include "core/check_kinds.def"
    CHECK_TYPE_COUNT
};
enum check_standby { STANDBY_UP, STANDBY_SKIP, CHECK_STANDBY_COUNT };

/* What a standby must do for the requests of `public_url`: answer them, show the right certificate
 * if it takes connections, or nothing. */
enum url_standby { URL_STANDBY_UP, URL_STANDBY_TLS, URL_STANDBY_SKIP, URL_STANDBY_COUNT };

enum record_kind { RECORD_ALIAS, RECORD_CNAME, RECORD_VALUES, RECORD_KIND_COUNT };
enum record_routing { ROUTING_SIMPLE, ROUTING_WEIGHTED, ROUTING_FAILOVER, RECORD_ROUTING_COUNT };

enum failback { FAILBACK_MANUAL, FAILBACK_AUTO, FAILBACK_COUNT };
enum foreign_change { FOREIGN_PAGE, FOREIGN_REPAIR, FOREIGN_CHANGE_COUNT };
/* When the standby's copies are raised: at the decision to fail over, or at the suspicion. */
enum prepare { PREPARE_DECIDED, PREPARE_SUSPECTED, PREPARE_COUNT };

enum mongo_lost { MONGO_LOST_ASK, MONGO_LOST_NEVER, MONGO_LOST_COUNT };
enum mongo_election { MONGO_ELECTION_PAGE, MONGO_ELECTION_FOLLOW, MONGO_ELECTION_COUNT };

/* How much a move changes in the replica set (docs/internals/protocol.md, "How much a move
 * steers"). With each of these values, the move also waits until a test write to the primary
 * succeeds. */
enum mongo_steer {
    /* The move writes the fence and the members' priorities into the set's config, and promotes a
     * member. */
    MONGO_STEER_CONFIG,
    /* The move promotes a member, but leaves the set's config unchanged. */
    MONGO_STEER_PRIMARY,
    /* The move promotes no member. Its test write goes to the primary, wherever that is. */
    MONGO_STEER_NONE,
    MONGO_STEER_COUNT
};

#define MONGO_CHECK_NAME "mongo" /* the name of the check that a replica set gets automatically */

enum target_kind {
#define X(number, NAME, ...) KIND_##NAME = (number),
#include "core/target_kinds.def"
    TARGET_KIND_COUNT
};

enum target_family { FAMILY_NONE, FAMILY_ZONE, FAMILY_DATABASE, FAMILY_CAPACITY, FAMILY_LATCH };

/* The columns of target_kinds.def. TARGET_KIND_COUNT means "no target", and has an empty row. */
struct target_kind_row {
    const char *word;
    enum target_family family;
    bool needs_sync, is_rationed;
    const char *provider;
};
extern const struct target_kind_row target_kinds[TARGET_KIND_COUNT + 1];

/* The length of "scale-", which precedes a capacity's name in the name of its step. */
#define CAPACITY_STEP_PREFIX 6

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
    RUN_TRY,
    RUN_STEP_KIND_COUNT
};
enum run_failure { FAILURE_ASK, FAILURE_STOP, FAILURE_CONTINUE, RUN_FAILURE_COUNT };
enum run_approver { APPROVER_ANYBODY, APPROVER_ANOTHER, RUN_APPROVER_COUNT };
enum run_outage { RUN_OUTAGE_REFUSE, RUN_OUTAGE_ACCEPT, RUN_OUTAGE_COUNT };

/* Who decides whether a replica of a capacity is ready. */
enum ready_by { READY_BY_PLATFORM, READY_BY_LOAD_BALANCER, READY_BY_COUNT };

/* Whether a try raises a capacity. Without the key `try` it does, but it refuses to begin if the
 * copies are workers of which the standby runs none. */
enum tried { TRIED_UNLESS_WORKERS, TRIED_ALWAYS, TRIED_NEVER, TRIED_COUNT };

enum schedule_kind {
    SCHEDULE_NONE,
    SCHEDULE_EVERY,
    SCHEDULE_DAILY,
    SCHEDULE_WEEKLY,
    SCHEDULE_MONTHLY,
    SCHEDULE_KIND_COUNT
};

/* The value of `week`, in a schedule or clock change, that means "last", as in "the last Sunday of
 * the month". */
#define LAST_WEEK 5
#define ALL_MONTHS 0xfffu
#define ALL_WEEKDAYS 0x7fu
/* A time zone's offset from UTC, and the minute at which its clocks change, may be negative. They
 * are stored unsigned, with this number (a week in minutes) added. */
#define ZONE_MINUTES_ZERO 10080u
#define ZONE_MINUTES_MAX (ZONE_MINUTES_ZERO + ZONE_MINUTES_ZERO)

enum run_purpose { COUNTS_AS_RUN, COUNTS_AS_BACKUP, COUNTS_AS_DRILL, RUN_PURPOSE_COUNT };
enum run_moves { MOVES_ALLOW, MOVES_HOLD, RUN_MOVES_COUNT };

/* Joins a struct's tag and a suffix to an identifier, for the files that use spec_fields.def. */
#define SPEC_JOIN(tag, suffix) SPEC_JOIN_EXPANDED(tag, suffix)
#define SPEC_JOIN_EXPANDED(tag, suffix) tag##suffix

/* These macros turn each row of spec_fields.def into a member of its struct. A list becomes an
 * array, followed by a member that counts its entries. */
/* clang-format off */
#define ON_BEGIN(Message) struct SPEC_STRUCT {
#define ON_SCALAR(name, kind, type, ...) type name;
#define ON_TEXT(name, kind, size, ...) char name[size];
#define ON_STRUCT(name, tag) struct tag name;
#define ON_LIST(name, tag, max, count, ...) struct tag name[max]; uint32_t count;
#define ON_REGION_LIST(name, count, ...) uint32_t name[REGION_MAX]; uint32_t count;
#define ON_STRUCT_BY_REGION(name, tag) struct tag name[REGION_MAX];
#define ON_TEXT_BY_REGION(name, size, ...) char name[REGION_MAX][size];
#define ON_END };
/* clang-format on */
#include "core/spec_fields.def"

static inline bool spec_check_is_source(const struct spec_check *check) {
    return check->type == CHECK_CLOUDWATCH || check->source.query[0] != '\0';
}

/* Whether the check can prove that a region is up. It must be a critical check. A check that asks
 * Prometheus or CloudWatch proves nothing, because its data may be missing or out of date. */
static inline bool spec_check_vouches(const struct spec_check *check) {
    return check->critical && !spec_check_is_source(check);
}

static inline bool spec_expects_status(const struct status_range *expect, uint32_t count,
                                       long status) {
    bool expects = false;
    for (uint32_t i = 0; i < count; i++) {
        expects = expects || (status >= expect[i].low && status <= expect[i].high);
    }
    return expects;
}

/* Whether moves write the replica set's config. Only then does the set hold a fence. */
static inline bool spec_writes_config(const struct spec_mongo *mongo) {
    return mongo->used && mongo->steer == MONGO_STEER_CONFIG;
}

static inline bool spec_promotes(const struct spec_mongo *mongo) {
    return mongo->used && mongo->steer != MONGO_STEER_NONE;
}

/* Returns the setting of the spec that forbids a forced reconfiguration of the replica set, such as
 * "steer: none". Returns NULL if a person may ask for a forced reconfiguration. */
const char *spec_forbids_force(const struct spec_mongo *mongo);

/* Whether a step of this kind starts a move. */
static inline bool run_step_moves(enum run_step_kind kind) {
    return kind == RUN_FAILOVER || kind == RUN_SWITCHOVER;
}

/* Whether a step of this kind opens an execution, and ends with that execution. */
static inline bool run_step_opens(enum run_step_kind kind) {
    return run_step_moves(kind) || kind == RUN_TRY;
}

/* Whether a step of this kind may follow a step `try`. The others act on the active region. */
static inline bool run_step_may_follow_try(enum run_step_kind kind) {
    return !run_step_opens(kind) && kind != RUN_SCALE && kind != RUN_RESTART;
}

/* Whether one of the service's capacities has the key `standby`. */
static inline bool spec_has_standby(const struct spec_service *service) {
    bool has = false;
    for (uint32_t c = 0; c < service->capacity_count; c++) {
        has = has || service->capacity[c].has_standby;
    }
    return has;
}

static inline bool spec_runbook_follows_moves(const struct spec_runbook *runbook) {
    return runbook->after_failover || runbook->after_switchover;
}

/* Whether moves start this runbook: it is the service's `before_switch`, or it has the key
 * `after`. */
static inline bool spec_runbook_is_of_moves(const struct spec_runbook *runbook) {
    return runbook->timeout_ms != 0 || spec_runbook_follows_moves(runbook);
}

static inline bool spec_runbook_begins_by_itself(const struct spec_runbook *runbook) {
    return runbook->schedule.kind != SCHEDULE_NONE || spec_runbook_is_of_moves(runbook);
}

/* Returns the index of the service's check with this name, or NONE_INDEX. */
uint32_t spec_find_check(const struct spec_service *service, const char *name);

/* Whether the service has a check that can prove that a region is up. The automatic check of the
 * service's replica set is not considered. */
static inline bool spec_has_own_check(const struct spec_service *service) {
    bool has = false;
    for (uint32_t i = 0; i < service->check_count; i++) {
        has = has || spec_check_vouches(&service->checks[i]);
    }
    return has;
}

/* Each of these returns the index of the item with this name, or NONE_INDEX. */
uint32_t spec_find_region(const struct spec *spec, const char *name);
uint32_t spec_find_service(const struct spec *spec, const char *name);
uint32_t spec_find_capacity(const struct spec_service *service, const char *name);
uint32_t spec_find_runbook(const struct spec_service *service, const char *name);
/* Returns another service that reads this watched database with the same program and arguments, and
 * so probably promotes the same database. Returns NONE_INDEX if there is none. */
uint32_t spec_find_database_sharer(const struct spec *spec, uint32_t service, uint32_t database);
uint32_t spec_find_input(const struct spec_runbook *runbook, const char *name);

/* Whether a capacity's settings have a line that holds only in one region. */
bool spec_settings_are_regional(const char *settings);
/* Copies those lines of a capacity's settings that hold in the region, each as "KEY VALUE". */
void spec_settings_of_region(const char *settings, const char *region,
                             char ret[CAPACITY_SETTINGS_SIZE]);

/* Whether the region has the role `serve`, and is the service's home or one of the regions in its
 * list `targets`. The answer for NONE_INDEX is false. */
bool spec_may_serve(const struct spec *spec, uint32_t service, uint32_t region);

/* In a list of zone ids, this name means the latch. It can't be confused with a real zone,
 * because ids are upper case, and the spec's checker refuses a zone of this name. */
#define LATCH_NAME "latch"

static inline bool spec_has_latch(const struct spec_service *service) {
    return service->latch.bucket.id[0] != '\0';
}

/* Whether Noctua sees a database of the service: a replica set, or a watched database. */
static inline bool spec_has_database(const struct spec_service *spec) {
    return spec->mongo.used || spec->database_count > 0;
}

/* Whether a move promotes something: a replica set's primary, or the store of `before_switch`. */
static inline bool spec_has_promotion(const struct spec_service *spec) {
    return spec_promotes(&spec->mongo) || spec->before_switch[0] != '\0';
}

/* Returns the kind of the service's target with this number, or TARGET_KIND_COUNT if there is no
 * such target. The numbers cover, in this order, the service's DNS zones, its replica set, its
 * capacities and its latch. */
enum target_kind spec_target_kind(const struct spec_service *service, uint32_t target);
/* Returns the kind of target that a DNS zone is. The zone may come from the spec or from a debt. */
enum target_kind spec_zone_kind(const struct spec_zone *zone);
/* Whether the zone is one of several views of an own zone, which a name server shows to different
 * clients. */
bool spec_zone_is_view(const struct spec_zone *zone);
/* Writes an own zone's name to `ret`, without the name of its view, and returns `ret`. */
const char *spec_zone_name(const struct spec_zone *zone, char ret[DNS_NAME_SIZE]);
/* Splits an own zone's `server`. Writes the host without brackets, and returns the port. */
uint16_t spec_zone_server(const struct spec_zone *zone, char ret_host[URL_SIZE]);
/* Returns the index of the service's zone with this id or name, or NONE_INDEX. */
uint32_t spec_find_zone(const struct spec_service *service, const char *id);

/* Whether the record is of a type that directs users to the service, which is any type but TXT. */
bool spec_record_directs_users(const struct spec_record *record);

/* Returns how long resolvers may cache an answer about the service, or 0 if it has no records. */
uint64_t spec_longest_ttl_ms(const struct spec_service *service);

/* Returns how many Route 53 record sets the service has in one of its zones. A record with simple
 * routing needs one record set. A record with any other routing needs one for each region. */
uint32_t spec_record_set_count(const struct spec *spec, uint32_t service, uint32_t zone);

/* Returns the name of something in the spec that nodes of this feature level can't read, or NULL if
 * they can read all of it. Such a spec must not be committed, because those nodes would stop at its
 * log entry.
 *
 * Only state_apply calls this function directly. Other code calls spec_find_too_new
 * (config/spec.h), which also checks the spec's text. */
const char *spec_beyond_level(const struct spec *spec, uint32_t level);

/* Checks the rules that every committed spec keeps, whichever node parsed it: counts, enums and
 * indexes are in range, names are unique, and each service has a critical check and a home region
 * with the role `serve`. Returns a sentence about the first broken rule, or NULL. */
const char *spec_broken_rule(const struct spec *spec);

#endif
