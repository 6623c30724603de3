/* What a driver is told about the thing that it reads or changes. Each family of targets
 * (core/target_kinds.def) has its own structure, which the executor fills from committed state. */
#ifndef DRIVER_TARGET_H
#define DRIVER_TARGET_H

#include "core/mongo.h"
#include "core/spec.h"

#define DRIVER_RECORD_MAX 32

struct driver_record_key {
    char name[256]; /* with or without the last dot, any case */
    char type[8];
    char set_identifier[129]; /* "": a simple record */
};

/* The records of one service in one zone. */
struct zone_target {
    char service[NAME_SIZE];
    struct spec_zone spec; /* as the spec or a debt names the zone */
    uint32_t record_count; /* 0: the fence alone */
    struct driver_record_key records[DRIVER_RECORD_MAX];
};

/* What is to become of a replica set's config. */
enum driver_set_change {
    DRIVER_SET_PREFER,  /* the members of a region before all others */
    DRIVER_SET_FORCE,   /* ... and without some, forced upon one member: the majority is lost */
    DRIVER_SET_READMIT, /* with one of those again: first without a vote, then with it */
};

/* The replica set of a service. */
struct database_target {
    char service[NAME_SIZE];
    uint32_t voteless_count; /* FORCE: survivors that get no vote */
    char voteless[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    struct spec_mongo set;
    struct roster roster;
    char regions[REGION_MAX][NAME_SIZE]; /* the spec's */
    uint32_t region_count;
    uint32_t to;             /* place of the one that is to come first */
    uint64_t forced_version; /* that a forced config was last asked for with, this one included;
                                0: none */
    uint64_t forced_epoch; /* of the last forced config that landed: older ones are an old side's */
    enum driver_set_change change;
    uint32_t host_count; /* FORCE: who is left out; READMIT: who comes back */
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    char pinned[MONGO_HOST_SIZE]; /* FORCE: who is asked */
    struct left_out left_out;     /* READMIT: of that member; no bytes: it is in the config */
    bool writes_alone;            /* DATABASE_WRITTEN: w:1 is enough (mongo_writes_alone) */
    /* Elect even if the primary doesn't step down. That rolls its last w:1 writes back. */
    bool may_depose;
    bool pauses_step_down; /* a handover has just failed: let the primary take writes for now */
};

/* One of a service's capacities, in one region. */
struct capacity_target {
    char service[NAME_SIZE];
    bool rehearses; /* `look` at RAISED: also tries the raise without effect, if the API can */
    char settings[CAPACITY_SETTINGS_SIZE]; /* the spec's; $region is to be expanded */
    char region[NAME_SIZE];
    uint32_t number;
    enum run_outage outage; /* RESTARTED */
    uint64_t asked_ms_ago;  /* RESTARTED: by a person or a schedule */
};

/* The object in S3 that is a service's latch. */
struct latch_target {
    char service[NAME_SIZE];
    struct spec_zone bucket; /* `id` is its name, and `fence_name` is its host */
    char home[NAME_SIZE];    /* the region that the object's word names */
    bool evicts;             /* wanted: traffic leaves that region */
};

/* Any target, for the operations that several families share. */
struct driver_target {
    enum target_family family; /* which member is in use */
    union {
        struct zone_target zone;
        struct database_target database;
        struct capacity_target capacity;
        struct latch_target latch;
    };
};

#endif
