/* The table of readings, as its writers see it. It has what this node has last read of outside
 * systems, with a row for each service. Each member of a row has one writer, which its comment
 * names. Everybody else reads the table through readings/readings.h.
 *
 * A reading records when it was made, and the service's epoch and whatever else gives it its
 * meaning. So a writer needn't notice in time that a move has outdated a reading: the reader
 * compares it with the state. Times are CLOCK_BOOTTIME, and a zeroed member means "not read". */
#ifndef READINGS_TABLE_H
#define READINGS_TABLE_H

#include "readings/readings.h"

/* --- zones, replica sets and the latch's object --- */

/* The reading of one target. */
struct inspection {
    uint64_t spec_index, epoch;
    /* True if the target was read during an operation that could still change it (see
     * inspection_is_early). The reading is out of date once that operation has ended. */
    bool is_early;

    /* The pointers of `facts` are NULL here, because their texts are kept in the two arrays. */
    struct target_facts facts;
    char points_to[NAME_SIZE], ttl[REASON_SIZE];
    /* The region to which the wrong records point, as the bit 1 << (index of the region). It is set
     * only if the result is TARGET_ELSEWHERE and all wrong records point to that one region.
     * Otherwise it is 0. */
    uint16_t stray_to;

    /* These two are for a zone whose service has a latch. `are_pairs` is true if each record is a
     * Route 53 failover pair (a primary and a secondary record), which the latch requires.
     * `is_armed` is true if the secondary records point to the standby, so that writing the latch
     * would send users there. */
    bool are_pairs, is_armed;
    /* The ID of the Route 53 health check that decides whether the zone's failover pairs answer
     * with their primary or their secondary record. "" unless one single check decides that for all
     * pairs. */
    char check_id[NAME_SIZE];
};

/* Returns true during two operations: an automatic repair that is still changing records, and a
 * switchover that still waits for its replicas. The service's targets are read during these
 * operations too, although the operation may still change them. */
static inline bool inspection_is_early(const struct service *service) {
    return execution_is_preparing(&service->execution) ||
           execution_is_repairing(&service->execution);
}

/* Returns true if no operation can have changed the target since the reading began. */
static inline bool inspection_is_current(const struct inspection *reading,
                                         const struct service *service) {
    return reading->epoch == service->epoch && (!reading->is_early || inspection_is_early(service));
}

struct zone_row {
    char id[DNS_NAME_SIZE];
    struct inspection target;        /* watch/inspector.c */
    struct zone_rehearsal rehearsal; /* watch/rehearsal_watch.c */
};

/* The warnings about the DNS names in one zone. */
struct names_reading {
    bool is_judged;
    /* Those from the zone's listing, and those from look-ups. Each is allocated, or NULL if there
     * are no such warnings. */
    struct name_findings *of_listing, *of_answers;
};

/* --- the latch --- */

/* A test of whether this node may write the latch's S3 object. */
struct write_test {
    uint64_t tested_ms;
    char error[REASON_SIZE]; /* "" if it may */
};

constexpr size_t HEALTH_CHECK_ID_SIZE = 65;

struct latch_reading {
    struct write_test write;
    uint64_t checks_ms;               /* when the latch's Route 53 health checks were last read */
    char checks_problem[REASON_SIZE]; /* what is wrong with them; "" if nothing is */
    char checks_error[REASON_SIZE];   /* why their last read failed; "" if it succeeded */
    /* If the problem is that Route 53's checkers can't read the object: when that was first seen,
     * and what this node's tests of the bucket showed at that time. Otherwise both are 0. */
    uint64_t unreadable_ms;
    enum { BUCKET_UNTESTED, BUCKET_WORKED, BUCKET_FAILED } bucket;
    /* The ID of the health check named `move`; "" if that check doesn't exist. When the check finds
     * the keyword in the S3 object, Route 53 sends the users to the standby. */
    char move_id[HEALTH_CHECK_ID_SIZE];
    uint64_t follows_ms; /* how soon Route 53 should follow, by that check's settings */
};

/* Whether this node reaches the APIs of a service's zones and latch. */
struct reach_reading {
    bool zones_fail, latch_fails;
    /* The oldest of the zones' last answers. It is 0 if a zone's last test failed or none has
     * ended, and UINT64_MAX if the service has no zone. */
    uint64_t zones_answered_ms;
    /* Of the latches in one bucket, one is tested as a path. Its test replaces the one in struct
     * latch_reading. */
    bool has_latch_test;
    struct write_test latch_test;
};

/* --- what users get --- */

/* The parts of a service's state that decide which region the name servers should answer with. */
struct dns_moment {
    uint64_t epoch;
    uint32_t active;
    bool is_moving;
};

struct dns_moment dns_moment_of(const struct service *service);
bool dns_moment_is_current(const struct dns_moment *moment, const struct service *service);

struct dns_reading {
    uint64_t spec_index;
    struct dns_moment moment; /* of `answers` */
    struct dns_answers answers;
    uint32_t ttl_s; /* the longest TTL that resolvers may still go by */
    struct set_checks checks;
};

struct served_reading {
    struct served_facts facts;
    uint64_t outage_wall_ms; /* the beginning of the outage that was open at the request, or 0 */
};

/* Returns the reading "not requested yet" for the service as it is now. */
struct served_reading served_reading_begin(const struct service *service);
/* A reading is out of date when the service's epoch or active region changes, and when an outage
 * begins or ends. */
bool served_reading_is_current(const struct served_reading *reading, const struct service *service);

/* --- copies and backups --- */

struct quota_reading {
    const char *name; /* of the AWS quota, for people */
    uint32_t vcpus;
    bool is_known; /* false before the first answer, or if the node may not read the quota */
};

/* One capacity, such as a Deployment, in one region. */
struct copies_reading {
    /* The pointers and the quota of `facts` are unset here. After a failed read, the numbers are
     * still those of the last successful one. */
    struct copies_facts facts;
    char manager[NAME_SIZE];
    char *caution; /* allocated, or NULL */
    /* Many capacities share a quota, so watch/vcpu_watch.c owns it. It may be NULL. */
    const struct quota_reading *quota;

    /* executor/early_raise.c: why the last request to raise the capacity failed, and the suspicion
     * for which it was sent. */
    struct marked_text raise_trouble;
    uint64_t raise_suspect_index;
};

constexpr size_t BACKUP_KEY_SIZE = 1025;

struct backup_reading {
    struct backup_facts facts; /* its key is NULL here */
    char key[BACKUP_KEY_SIZE];
};

/* --- the table --- */

/* The readings that a new spec discards, because they are stored or worded by its indexes. The
 * pointers are NULL until the functions at the end of this header allocate them. */
struct readings_of_spec {
    struct names_reading names[ZONE_MAX];                    /* watch/name_watch.c */
    struct reach_reading reach;                              /* watch/reach_watch.c */
    struct served_reading served;                            /* watch/served_watch.c */
    struct public_way way;                                   /* watch/served_watch.c */
    struct copies_reading *copies[CAPACITY_MAX][REGION_MAX]; /* watch/capacity_watch.c */
    struct backup_reading *backups[BACKUP_MAX];              /* watch/backup_watch.c */
    /* watch/database_watch.c */
    struct database_warnings *database_warnings[DATABASE_MAX][REGION_MAX];
    struct check_doubt check_doubts[CHECK_MAX][REGION_MAX];   /* probe/observer.c */
    struct source_doubts alarm_doubts[CHECK_MAX][REGION_MAX]; /* probe/cloudwatch_checks.c */
};

/* In a new spec, a row follows its service's name, and a zone's row follows the zone's ID. */
struct service_row {
    char name[NAME_SIZE];
    struct zone_row zones[ZONE_MAX];
    struct inspection set, latch_object; /* watch/inspector.c */
    struct latch_reading latch;          /* watch/latch_watch.c */
    struct dns_reading dns;              /* watch/dns_watch.c */
    /* executor/task.c: why each step of the execution with this epoch makes no progress. */
    uint64_t troubles_epoch;
    struct marked_text *step_troubles[STEP_MAX];
    struct readings_of_spec of_spec;
};

struct run_trouble {
    uint64_t number;
    struct marked_text words;
};

struct readings {
    uint64_t spec_index;                      /* of the spec whose indexes the rows have */
    struct service_row *rows[SERVICE_MAX];    /* NULL until something is written */
    struct run_trouble run_troubles[RUN_MAX]; /* executor/runs.c */
    /* watch/dns_watch.c: the kinds of zones whose name servers this node is configured to ask. */
    bool asks_name_servers[TARGET_KIND_COUNT];
};

struct readings *readings_create(void);
void readings_destroy(struct readings *readings);
/* Discards all readings. Call this when the node gains or loses the leadership, before the writers
 * hear of it. */
void readings_forget(struct readings *readings);
/* Moves the rows to the indexes of the state's spec, if that is new. Until then, the table seems
 * empty to readers of that state. */
void readings_follow_spec(struct readings *readings, const struct state *state);

/* Returns the row of a service of the applied state, for writing. Don't keep the pointer, because a
 * new spec or leader may free the row. */
struct service_row *readings_row(struct readings *readings, const struct state *state,
                                 uint32_t service);
/* These two allocate the reading when it is first needed. */
struct copies_reading *service_row_copies(struct service_row *row, uint32_t capacity,
                                          uint32_t region);
struct backup_reading *service_row_backup(struct service_row *row, uint32_t backup);
/* Copies `warnings`, which may be NULL. */
void service_row_set_database_warnings(struct service_row *row, uint32_t database, uint32_t region,
                                       const struct database_warnings *warnings);
/* Copies `words`, and discards the troubles of any other execution. */
void service_row_set_step_trouble(struct service_row *row, uint64_t epoch, uint32_t step,
                                  struct marked_text words);

/* Returns the service's row for reading. It is a zeroed row if the table has none. */
const struct service_row *readings_find_row(const struct readings *readings,
                                            const struct state *state, uint32_t service);

#endif
