/* Every limit of committed state, by name. State is fixed-size arrays: going over one of these is a
 * refusal, never a crash. Raising one is a change of the feature level (proto/noctua.proto). */
#ifndef CORE_LIMITS_H
#define CORE_LIMITS_H

#ifndef NOCTUA_SMALL_LIMITS
#define SERVICE_MAX 64
#define EVENT_MAX 4096
#define MOVE_MAX 256     /* kept rows of history */
#define OVERRIDE_MAX 128 /* in force at once */
#define CLIENT_MAX 256   /* remembered for deduplication */
#define RUN_MAX 128      /* runs of runbooks: the open ones, and the last that have ended */
#define RUN_KEPT_MAX 32  /* ended ones among them; below feature level 3, all runs */
#define OUTAGE_MAX 512   /* kept for the report, of all services */
#define RUN_DAY_MAX 2048 /* likewise: a row for each service and day with a backup or drill */
#define BLOB_MAX 768     /* as read and as wanted, at each target of each service at once */
#else                    /* in worlds and fuzzing (-Dsmall_limits=true): tables that are full */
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
/* The verdict "down" needs nodes in this many regions: two regions can't outvote each other. */
#define VERDICT_REGIONS_MIN 3
#define CHECK_MAX 32          /* a service */
#define ZONE_MAX 4            /* a service */
#define PLACE_OF_SET ZONE_MAX /* among a service's targets: its replica set, behind the zones */
#define PLACE_OF_CAPACITY (PLACE_OF_SET + 1)              /* ... and behind that what is scaled */
#define PLACE_OF_LATCH (PLACE_OF_CAPACITY + CAPACITY_MAX) /* ... and then its latch */
#define RECORD_MAX 16                                     /* a service, over all its zones */
#define RECEIVER_MAX 16                                   /* of messages about moves */
#define CAPACITY_MAX 16 /* a service: what is scaled with its moves */
#define RUNBOOK_MAX 16  /* a service */
#define BACKUP_MAX 8    /* watched, a service */
#define RUN_STEP_MAX 16 /* a runbook */
#define RUN_INPUT_MAX 8 /* a runbook */
#define ZONE_SET_MAX 32 /* record sets of a service in one zone: one batch */
#define STATUS_RANGE_MAX 4
#define STEP_MAX 64         /* a plan */
#define DEBT_MAX 8          /* a service */
#define REPAIR_MAX 3        /* automatic repairs of a service in an hour */
#define RECENT_MOVE_MAX 16  /* ends of moves a service, for max_moves */
#define BLOB_LEVEL_1_MAX 64 /* of BLOB_MAX; at feature level 1 no more are used */
#define BLOB_SIZE 16384
#define COPIES_MAX 100000   /* replicas, tasks, machines: of one target */
#define CHECK_RUN_MAX 20    /* fall, rise */
#define MONGO_MEMBER_MAX 16 /* of a replica set, in reports and evidence: voters (7) first */

#define NAME_SIZE 64 /* with its NUL: node, region, service, check, step */
#define ACTOR_SIZE 128
#define REASON_SIZE 256
#define RUN_INPUT_SIZE 128 /* the value of a runbook's input, and its pattern */
#define RUN_TEXT_SIZE 1024 /* a step's text with the inputs filled in */
#define URL_SIZE 256
#define HEADERS_SIZE 1024 /* of a check, together */
#define QUERY_SIZE 1024   /* of a Prometheus check */
#define THRESHOLD_SIZE 32 /* a number as text */
#define EXTERNAL_ID_SIZE 128
#define DNS_NAME_SIZE 256
#define RECORD_VALUE_SIZE 512
#define ARN_SIZE 256
#define FENCE_SIZE 256
#define EID_SIZE 128
#define CHANGE_ID_SIZE 64
#define CAPACITY_SETTINGS_SIZE 1024 /* of one kind's own section, as text */
#define MONGO_URI_SIZE 1024
#define MONGO_HOST_SIZE 128 /* "name:port" */
#define MONGO_HORIZON_MAX 3 /* names of a member beside its host (split horizons) */
#define MONGO_TROUBLE_SIZE 32
#define LEFT_OUT_SIZE 1020 /* a member's document in the config of its set; fills its struct */
#define SPEC_TEXT_MAX (256 * 1024)
#define SPEC_REVISION_MAX 8 /* kept, with the current one */

#define ADOPT_EPOCHS_MAX UINT64_C(1000000) /* that one adoption may go over */
#define LEASE_MAX_MS 600000
#define TIME_MAX_MS (UINT64_C(1) << 53) /* exact in JSON; the year 287396 */
#define BEGIN_WITHIN_MS 10000           /* first intent after DECIDE's TICK */
#define TICK_IN_WINDOW_MS 7000          /* below feature level 4: DECIDE's TICK is no older */

/* The interval of a critical check, unless the mode is `observe`, bounds the age of evidence. */
#define CRITICAL_INTERVAL_MAX_MS 30000 /* from feature level 4 on */
/* Below that level; and always for a replica set, whose time-out is shorter still: a move may have
 * to wait for a hanging member once before it begins. */
#define QUICK_INTERVAL_MAX_MS 5000

/* A check's `errors` */
#define ERRORS_WINDOW_MAX_MS 600000
#define ERRORS_PROBES_MIN 10  /* in its window */
#define ERRORS_FAILURES_MIN 4 /* at its limit: more than one outage counts for */

#define NONE_INDEX 0xffffffffu /* no region, service, node, blob */

#endif
