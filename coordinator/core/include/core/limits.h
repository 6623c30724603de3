/* The limits of the committed state. The state consists of fixed-size arrays, and a command that
 * would exceed a limit is refused; it never causes a crash. Raising a limit needs a new feature
 * level (see proto/noctua.proto). */
#ifndef CORE_LIMITS_H
#define CORE_LIMITS_H

#ifndef NOCTUA_SMALL_LIMITS
#define SERVICE_MAX 64
#define EVENT_MAX 4096
#define MOVE_MAX 256     /* past moves that the history keeps */
#define OVERRIDE_MAX 128 /* vetoes, pauses and maintenances in force at once */
#define CLIENT_MAX 256   /* clients whose last command is remembered, to detect duplicates */
/* The most runs of runbooks that the state can store. That includes the open runs, and the most
 * recent runs that have ended. */
#define RUN_MAX 128
/* This number limits three things:
 *   - The state keeps at most this many runs that have ended.
 *   - A schedule starts no run while this many runs are open and aren't waiting for a person.
 *   - Below feature level 3, the state stores at most this many runs in all, instead of RUN_MAX. */
#define RUN_KEPT_MAX 32
#define OUTAGE_MAX 512 /* outages of all services, kept for `noctuactl report` */
/* The most daily records (struct run_day) that are kept for `noctuactl report`. Each record counts
 * the backups and drills of one service on one day. */
#define RUN_DAY_MAX 2048
/* A step stores the state of its target before and after its change, each in a struct blob. This is
 * the most blobs that the state can hold. It is enough for two blobs for every target at once. */
#define BLOB_MAX 768
#else /* -Dsmall_limits=true: the simulator and the fuzzers fill these tables quickly */
#define SERVICE_MAX 4
#define EVENT_MAX 64
#define MOVE_MAX 8
#define OVERRIDE_MAX 8
#define CLIENT_MAX 8
#define RUN_MAX 5
#define RUN_KEPT_MAX 4
#define OUTAGE_MAX 4
#define RUN_DAY_MAX 4
#define BLOB_MAX 64
#endif

#define NODE_MAX 9
#define REGION_MAX 16
/* A region can be voted down only if at least this many regions have nodes. A region can't vote on
 * itself. So with two regions only one vote would remain, and one of two is no majority. */
#define VERDICT_REGIONS_MIN 3
#define CHECK_MAX 32 /* per service */
/* The most DNS zones per service. This limit also determines the target numbers, by which a step
 * names its target. A service's zones have the numbers from 0, and its replica set, capacities and
 * latch have the numbers defined below. */
#define ZONE_MAX 4
#define TARGET_NUMBER_OF_SET ZONE_MAX /* the target number of a service's replica set */
#define TARGET_NUMBER_OF_CAPACITY                                                                  \
    (TARGET_NUMBER_OF_SET + 1) /* the target number of a service's first capacity */
#define TARGET_NUMBER_OF_LATCH                                                                     \
    (TARGET_NUMBER_OF_CAPACITY + CAPACITY_MAX) /* the target number of a service's latch */
#define RECORD_MAX 16                          /* DNS records per service, over all its zones */
#define RECEIVER_MAX 16                        /* receivers of messages */
#define CAPACITY_MAX 16                        /* capacities per service */
#define RUNBOOK_MAX 16                         /* per service */
/* The most backups per service whose age Noctua can watch. */
#define BACKUP_MAX 8
#define DATABASE_MAX 4             /* watched databases of a service */
#define DATABASE_READING_MAX 512   /* pairs of a watched database and a region, in a spec */
#define DATABASE_TIME_MAX_MS 60000 /* a watched database's `interval` and `timeout` */
#define BACKUP_MIN_SIZE_MAX (UINT64_C(1) << 46) /* the highest `min_size`: 64 TiB */
#define RUN_STEP_MAX 16                         /* per runbook */
#define RUN_INPUT_MAX 8                         /* per runbook */
/* DNS record sets per service and zone; they must fit in one Route 53 change batch. */
#define ZONE_SET_MAX 32
#define STATUS_RANGE_MAX 4
#define STEP_MAX 64  /* per plan */
#define DEBT_MAX 8   /* per service */
#define REPAIR_MAX 3 /* automatic repairs of a service in an hour */
/* How many recent moves each service remembers, in order to enforce the spec's limit
 * `max_moves`. */
#define FRUITLESS_MAX 2 /* cut-overs that may be given up within an hour */
#define RECENT_MOVE_MAX 16
/* Below feature level 2, the state may store only this many states of targets (struct blob),
 * instead of BLOB_MAX. */
#define BLOB_LEVEL_1_MAX 64
#define BLOB_SIZE 16384
#define COPIES_MAX 100000 /* replicas, tasks or machines of one capacity */
/* The highest value of a check's `fall` and `rise`. These keys say how many probes in a row must
 * fail or succeed before the check's result changes. */
#define CHECK_RUN_MAX 20
/* The most members of a replica set that a report or a decision lists. Voters are listed first. */
#define MONGO_MEMBER_MAX 16

#define NAME_SIZE 64 /* name of a node, region, service, check or step, including the NUL */
#define ACTOR_SIZE 128
#define REASON_SIZE 256
/* The size for the value of a runbook's input, and for the pattern that the value must match. */
#define RUN_INPUT_SIZE 128
/* The size for the text of a runbook's step, after the values of the inputs have been filled in. */
#define RUN_TEXT_SIZE 1024
#define URL_SIZE 256
#define HEADERS_SIZE 1024 /* all headers of a check together */
#define QUERY_SIZE 1024   /* the query of a Prometheus check */
#define THRESHOLD_SIZE 32 /* a check's threshold, a number that is stored as text */
/* The paths and values of a check's key `json` together, with two more bytes for each field. */
#define JSON_FIELDS_SIZE 256
#define EXTERNAL_ID_SIZE 128
#define DNS_NAME_SIZE 256
#define RECORD_VALUE_SIZE 512
#define ARN_SIZE 256
#define FENCE_SIZE 256
#define EID_SIZE 128
#define CHANGE_ID_SIZE 64
#define CAPACITY_SETTINGS_SIZE 1024 /* a capacity's settings for its driver, as text */
#define MONGO_URI_SIZE 1024
#define MONGO_HOST_SIZE 128 /* "name:port" */
/* The most alternative host names that a member of a replica set can have. MongoDB calls these
 * names "horizons". */
#define MONGO_HORIZON_MAX 3
#define MONGO_TROUBLE_SIZE 32
/* Room for a member's BSON document from the replica set's config. The size is chosen so that
 * struct left_out has no padding. */
#define LEFT_OUT_SIZE 1020
#define SPEC_TEXT_MAX (256 * 1024)
#define SPEC_REVISION_MAX 8 /* revisions that are kept, including the current one */

/* An adoption chooses an epoch that is higher than the epoch of every fence that it finds at the
 * targets. This is the most by which one adoption may raise the service's epoch. */
#define ADOPT_EPOCHS_MAX UINT64_C(1000000)
/* Where the clock can't tell, RECOVER raises an epoch by this much. A lease shows its epoch without
 * the incarnation, so the new epochs must exceed those of moves that the recovered copy has missed.
 */
#define RECOVER_EPOCHS UINT64_C(1000)
/* No epoch or incarnation jumps above this number, so all stay below 2^53, and exact in JSON. */
#define JUMP_MAX (UINT64_C(1) << 52)
/* An incarnation is a time in milliseconds plus a number below this one, which keeps apart two
 * groups that are made at the same time. */
#define INCARNATION_SPREAD 1000
#define REMOVED_NODE_MAX 256      /* that the state remembers */
#define EARLIER_INCARNATION_MAX 8 /* that a recovered group remembers */
#define LEASE_MAX_MS 600000
/* The highest time value. JSON numbers are exact up to 2^53, which as a date is the year 287396. */
#define TIME_MAX_MS (UINT64_C(1) << 53)
/* The decision for an automatic move cites a TICK entry, which dates its evidence. The move must
 * begin, that is, commit its first INTENT entry, within this time after that TICK. */
#define BEGIN_WITHIN_MS 10000
/* The most by which committed time and the clocks that are considered right may differ. */
#define RIGHT_CLOCKS_APART_MS 7000

/* The longest `interval` of a critical check, unless the service's mode is `observe`. There is a
 * limit because the interval determines how old the evidence for a move can be. */
#define CRITICAL_INTERVAL_MAX_MS 30000
/* A stricter limit for the `interval` of a replica set's check, unless the mode is `observe`.
 * The timeout of a replica set's check must be shorter than its interval, so this limit keeps that
 * timeout short too. That matters because a move may have to wait for one such timeout before it
 * begins, if a member hangs. */
#define QUICK_INTERVAL_MAX_MS 5000

/* Limits for a check's key `errors`, which says what share of the probes in a time window may
 * fail. */
#define ERRORS_WINDOW_MAX_MS 600000
#define ERRORS_PROBES_MIN 10 /* the time window of `errors` must span at least this many probes */
/* At least this many probes must fail before a check reaches its `errors` limit. When failures are
 * counted, the longest series of consecutive failures counts as at most ERRORS_FAILURES_MIN - 1. So
 * a single outage, however long, can't reach the limit by itself. */
#define ERRORS_FAILURES_MIN 4

#define NONE_INDEX 0xffffffffu /* an index that refers to no region, service, node or blob */

#endif
