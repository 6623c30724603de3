/* The limits of the committed state. The state consists of fixed-size arrays, and a command that
 * would exceed a limit is refused; it never causes a crash. Raising a limit needs a new feature
 * level (see proto/noctua.proto). */
#ifndef CORE_LIMITS_H
#define CORE_LIMITS_H

#ifndef NOCTUA_SMALL_LIMITS
#define SERVICE_MAX 64
#define EVENT_MAX 4096
#define MOVE_MAX 256     /* rows of history that are kept */
#define OVERRIDE_MAX 128 /* vetoes, pauses and maintenances in force at once */
#define CLIENT_MAX 256   /* clients whose last command is remembered, to detect duplicates */
#define RUN_MAX 128      /* runs of runbooks: the open ones, and the last that have ended */
/* The most ended runs that are kept, out of RUN_MAX. Schedules also start no run while this many
 * open runs are at work. Below feature level 3, this is the limit for all runs together. */
#define RUN_KEPT_MAX 32
#define OUTAGE_MAX 512 /* outages of all services, kept for `noctuactl report` */
/* Rows for `noctuactl report`: one for each service and day with a backup or drill. */
#define RUN_DAY_MAX 2048
/* Stored states of targets (struct blob); enough for the old and the new state of every target at
 * once. */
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
/* A region can be voted down only if at least this many regions have nodes. With two regions, the
 * other region alone would never be a majority. */
#define VERDICT_REGIONS_MIN 3
#define CHECK_MAX 32 /* per service */
/* DNS zones per service. Each target of a service has a number. The zones are numbered from 0, and
 * the other targets follow, as defined below. */
#define ZONE_MAX 4
#define TARGET_NUMBER_OF_SET ZONE_MAX /* the target number of a service's replica set */
#define TARGET_NUMBER_OF_CAPACITY                                                                  \
    (TARGET_NUMBER_OF_SET + 1) /* the target number of its first capacity */
#define TARGET_NUMBER_OF_LATCH                                                                     \
    (TARGET_NUMBER_OF_CAPACITY + CAPACITY_MAX) /* the target number of its latch */
#define RECORD_MAX 16                          /* per service, in all its zones */
#define RECEIVER_MAX 16                        /* receivers of messages */
#define CAPACITY_MAX 16                        /* things that are scaled, per service */
#define RUNBOOK_MAX 16                         /* per service */
#define BACKUP_MAX 8                           /* watched backups per service */
#define RUN_STEP_MAX 16                        /* per runbook */
#define RUN_INPUT_MAX 8                        /* per runbook */
/* DNS record sets per service and zone; they must fit in one Route 53 change batch. */
#define ZONE_SET_MAX 32
#define STATUS_RANGE_MAX 4
#define STEP_MAX 64        /* per plan */
#define DEBT_MAX 8         /* per service */
#define REPAIR_MAX 3       /* automatic repairs of a service in an hour */
#define RECENT_MOVE_MAX 16 /* moves that a service remembers for max_moves */
/* Below feature level 2, only this many of the BLOB_MAX stored states of targets may be used. */
#define BLOB_LEVEL_1_MAX 64
#define BLOB_SIZE 16384
#define COPIES_MAX 100000 /* replicas, tasks or machines of one capacity */
#define CHECK_RUN_MAX 20  /* the highest value of a check's `fall` and `rise` */
/* The most members of a replica set that a report or a decision lists. Voters are listed first. */
#define MONGO_MEMBER_MAX 16

#define NAME_SIZE 64 /* name of a node, region, service, check or step, including the NUL */
#define ACTOR_SIZE 128
#define REASON_SIZE 256
#define RUN_INPUT_SIZE 128 /* the value of a runbook's input, and its pattern */
#define RUN_TEXT_SIZE 1024 /* a step's text with the inputs filled in */
#define URL_SIZE 256
#define HEADERS_SIZE 1024 /* all headers of a check together */
#define QUERY_SIZE 1024   /* of a Prometheus check */
#define THRESHOLD_SIZE 32 /* a number as text */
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
#define MONGO_HORIZON_MAX 3 /* names that a member has besides its host (split horizons) */
#define MONGO_TROUBLE_SIZE 32
/* Room for a member's BSON document from the replica set's config. The size is chosen so that
 * struct left_out has no padding. */
#define LEFT_OUT_SIZE 1020
#define SPEC_TEXT_MAX (256 * 1024)
#define SPEC_REVISION_MAX 8 /* revisions that are kept, including the current one */

/* An adoption chooses an epoch above those of the fences that it finds at the targets. It may raise
 * the service's epoch by at most this much. */
#define ADOPT_EPOCHS_MAX UINT64_C(1000000)
#define LEASE_MAX_MS 600000
/* The highest time value. JSON numbers are exact up to 2^53, which as a date is the year 287396. */
#define TIME_MAX_MS (UINT64_C(1) << 53)
/* An automatic move must begin (commit its first INTENT) within this time after the TICK entry that
 * its decision cites. */
#define BEGIN_WITHIN_MS 10000
/* Below feature level 4, the leader decides a failover only if the last TICK entry, which the
 * decision cites, is at most this old. */
#define TICK_IN_WINDOW_MS 7000

/* The longest `interval` of a critical check, unless the service's mode is `observe`. There is a
 * limit because the interval determines how old the evidence for a move can be. */
#define CRITICAL_INTERVAL_MAX_MS 30000 /* from feature level 4 on */
/* The longest `interval` of a critical check below feature level 4. For the check of a replica set,
 * this limit applies at every level, and the check's timeout must be shorter than its interval.
 * That keeps the timeout short: if a member hangs, a move may have to wait for one such timeout
 * before it begins. */
#define QUICK_INTERVAL_MAX_MS 5000

/* Limits for a check's `errors`. */
#define ERRORS_WINDOW_MAX_MS 600000
#define ERRORS_PROBES_MIN 10 /* the time window of `errors` must span at least this many probes */
/* A check's `errors` limit is never reached with fewer failed probes than this. The longest series
 * of consecutive failures is counted as at most ERRORS_FAILURES_MIN - 1 failures. So a single
 * outage, however long, can't reach the limit by itself. */
#define ERRORS_FAILURES_MIN 4

#define NONE_INDEX 0xffffffffu /* an index that refers to no region, service, node or blob */

#endif
