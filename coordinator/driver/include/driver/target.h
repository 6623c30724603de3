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
    struct spec_zone spec; /* as the spec or a debt names the zone */
    uint32_t record_count; /* 0 if only the fence is read or changed */
    struct driver_record_key records[DRIVER_RECORD_MAX];
};

/* The kinds of change to a replica set's config. */
enum driver_set_change {
    DRIVER_SET_PREFER, /* give one region's members priority over all others */
    /* The same, but leave some members out, and force the config on one member, because the
     * majority is lost. */
    DRIVER_SET_FORCE,
    DRIVER_SET_READMIT, /* add a left-out member again: first without a vote, then with it */
};

/* The replica set of a service. */
struct database_target {
    char service[NAME_SIZE];
    uint32_t voteless_count; /* FORCE: the surviving members that get no vote */
    char voteless[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    struct spec_mongo set;
    struct roster roster;
    char regions[REGION_MAX][NAME_SIZE]; /* the names of the spec's regions */
    uint32_t region_count;
    uint32_t to; /* index in `regions` of the region that is to have the primary */
    /* The version that the latest forced config was requested with, counting the change that is
     * being sent. 0 if no config was ever forced. */
    uint64_t forced_version;
    /* The epoch of the last forced config that took effect. A fence of an older epoch comes from
     * the old side, that is, from the members that this config left out. */
    uint64_t forced_epoch;
    enum driver_set_change change;
    uint32_t host_count; /* FORCE: the members to leave out; READMIT: those that come back */
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    char pinned[MONGO_HOST_SIZE]; /* FORCE: the member that receives the forced config */
    /* READMIT: the member's saved entry of the config. It has no bytes if the member is already
     * in the config. */
    struct left_out left_out;
    bool writes_alone; /* DATABASE_WRITTEN: w:1 is enough (mongo_writes_alone) */
    /* Call an election even if the primary doesn't step down. This rolls back the primary's last
     * w:1 writes. */
    bool may_depose;
    bool pauses_step_down; /* a step-down has just failed, so let the primary take writes for now */
};

/* One of a service's capacities, in one region. */
struct capacity_target {
    char service[NAME_SIZE];
    bool rehearses; /* `look` with RAISED also does a dry run of the raise, if the API has one */
    char settings[CAPACITY_SETTINGS_SIZE]; /* from the spec; the driver expands $region */
    char region[NAME_SIZE];
    uint32_t number;
    enum run_outage outage; /* RESTARTED: whether the restart may cause an outage */
    uint64_t asked_ms_ago;  /* RESTARTED: time since a person or a schedule asked for the restart */
};

/* The object in S3 that is a service's latch. */
struct latch_target {
    char service[NAME_SIZE];
    struct spec_zone bucket; /* `id` is the bucket's name, and `fence_name` is its host */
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
