/* Describes the target that a driver is to read or change. Each family of targets
 * (core/target_kinds.def) has its own structure, which the executor fills from committed state. */
#ifndef DRIVER_TARGET_H
#define DRIVER_TARGET_H

#include "core/mongo.h"
#include "core/spec.h"

#define DRIVER_RECORD_MAX 32

struct driver_record_key {
    char name[256]; /* in any letter case, with or without the trailing dot */
    char type[8];
    char set_identifier[129]; /* "" for a simple record */
};

/* The records of one service in one zone. */
struct zone_target {
    char service[NAME_SIZE];
    /* The zone's settings. They come from the spec, or from a debt (a step that was given up, but
     * whose request may still take effect). */
    struct spec_zone spec;
    uint32_t record_count; /* 0 if only the fence is read or changed */
    struct driver_record_key records[DRIVER_RECORD_MAX];
};

/* The kinds of change to a replica set's config. */
enum driver_set_change {
    DRIVER_SET_PREFER, /* give one region's members priority over all others */
    /* Like DRIVER_SET_PREFER, but for a replica set that has lost its majority: leave some members
     * out of the config, and force that config on one member. */
    DRIVER_SET_FORCE,
    /* Add a member that a forced config left out: first without a vote, then with its vote. */
    DRIVER_SET_READMIT,
};

/* The replica set of a service. */
struct database_target {
    char service[NAME_SIZE];
    /* Only for DRIVER_SET_FORCE: the surviving members that get no vote in the forced config. */
    uint32_t voteless_count;
    char voteless[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    struct spec_mongo set;
    struct roster roster;
    char regions[REGION_MAX][NAME_SIZE]; /* the names of the spec's regions */
    uint32_t region_count;
    uint32_t to; /* index in `regions` of the region that is to have the primary */
    /* The version that Noctua requested for the latest forced config (a reconfiguration without a
     * majority), or 0 if there was none. While a forced config is being sent, this is already the
     * version of that config. */
    uint64_t forced_version;
    /* The epoch of the last forced config that took effect. If a read shows a fence of an older
     * epoch, the answer came from members that this forced config left out (the "old side"). */
    uint64_t forced_epoch;
    enum driver_set_change change;
    /* For DRIVER_SET_FORCE, `hosts` lists the members to leave out. For DRIVER_SET_READMIT, it
     * lists the members that come back. */
    uint32_t host_count;
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    char pinned[MONGO_HOST_SIZE]; /* DRIVER_SET_FORCE: the member that gets the forced config */
    /* Only for DRIVER_SET_READMIT: the entry that the returning member had in the config before it
     * was left out. Its size is 0 if the member is already back in the config. */
    struct left_out left_out;
    /* Only for DATABASE_WRITTEN: the test write needs only the primary's acknowledgement (w:1), and
     * not a majority's. See mongo_writes_alone. */
    bool writes_alone;
    /* If true, the driver calls an election even if the old primary doesn't step down. That rolls
     * back the last writes that only the old primary has acknowledged (w:1). */
    bool may_depose;
    /* True if a step-down has just failed. The driver then doesn't ask the primary to step down in
     * this attempt, so that the primary can take writes for a while. */
    bool pauses_step_down;
};

/* One of a service's capacities, in one region. */
struct capacity_target {
    char service[NAME_SIZE];
    /* If true, `look` with the aim CAPACITY_RAISED also does a dry run of raising the number of
     * copies, if the platform's API offers dry runs. */
    bool rehearses;
    char settings[CAPACITY_SETTINGS_SIZE]; /* from the spec; the driver expands $region */
    char region[NAME_SIZE];
    uint32_t number;
    enum run_outage outage; /* RESTARTED: whether the restart may cause an outage */
    uint64_t asked_ms_ago;  /* RESTARTED: time since a person or a schedule asked for the restart */
};

/* The object in S3 that is a service's latch. */
struct latch_target {
    char service[NAME_SIZE];
    /* The S3 bucket. This reuses the struct of a DNS zone, with other meanings: bucket.id is the
     * bucket's name, and bucket.fence_name is the bucket's host name. */
    struct spec_zone bucket;
    char home[NAME_SIZE]; /* the region that the object's keyword names, as in "EVICT-us-east-1" */
    bool evicts;          /* the wanted state: true if traffic is to leave the home region */
};

/* Any target, for the operations that several families share. */
struct driver_target {
    enum target_family family; /* selects the member of the union */
    union {
        struct zone_target zone;
        struct database_target database;
        struct capacity_target capacity;
        struct latch_target latch;
    };
};

#endif
