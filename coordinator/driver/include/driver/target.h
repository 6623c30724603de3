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
    /* The zone's settings. They normally come from the spec. When Noctua settles a debt in this
     * zone, they are the settings that were recorded with the debt. */
    struct spec_zone spec;
    /* The number of entries in `records`. It is 0 if the driver is to read or change only the
     * zone's fence, and none of the service's records. */
    uint32_t record_count;
    struct driver_record_key records[DRIVER_RECORD_MAX];
    /* Whether a read also returns the other record sets that it sees (zone_reading.listing). */
    enum {
        LISTING_NONE,
        LISTING_AS_READ,
        /* The read begins at the zone's start. In a large zone, that takes one more request. */
        LISTING_FROM_START,
    } listing;
    /* If true, the driver lets other requests go first, and leaves them a reserve of its budget. */
    bool is_background;
    bool checks_signature; /* a read fills in zone_reading.signature */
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
    /* The version number that Noctua put into the latest forced config, or 0 if it has never forced
     * one. During the step that sends a forced config, this is already the version of the new
     * config. */
    uint64_t forced_version;
    /* The epoch of the last move whose forced config took effect. If the driver reads a fence with
     * an older epoch, it has reached the old side: the members that this forced config left out. */
    uint64_t forced_epoch;
    enum driver_set_change change;
    /* For DRIVER_SET_FORCE, `hosts` lists the members to leave out. For DRIVER_SET_READMIT, it
     * lists the members that come back. */
    uint32_t host_count;
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    /* Only for DRIVER_SET_FORCE: the host of the one member to which the driver sends the forced
     * config. */
    char pinned[MONGO_HOST_SIZE];
    /* Only for DRIVER_SET_READMIT: the returning member's entry in the replica set's config, as it
     * was saved when the member was left out. left_out.size_bytes is 0 if the member has been added
     * again already, and only its vote and priority remain to be restored. */
    struct left_out left_out;
    /* If true, the test write on the new primary (DATABASE_WRITTEN) needs only the primary's
     * acknowledgement (w:1), and not a majority's. That is allowed only if no majority write can
     * succeed, and a person has skipped the gate mongo_data (mongo_writes_alone). */
    bool writes_alone;
    /* True in a failover. The driver then starts an election even if the old primary doesn't step
     * down. Such an election rolls back the latest writes that only the old primary has
     * acknowledged (w:1). */
    bool may_depose;
    /* True for a while after the old primary was asked to step down and the promotion failed. The
     * driver then doesn't ask the primary to step down again. Each such request may block the
     * application's writes, so this pause lets the primary accept writes between the attempts. */
    bool pauses_step_down;
    /* If true, the driver keeps MongoDB from deposing the primary by priority. Only a switchover
     * without a lease does so. In other moves, users may be waiting for the new primary. */
    bool bars_takeover;
};

/* One of a service's capacities, in one region. */
struct capacity_target {
    char service[NAME_SIZE];
    /* If true, capacity_look with the aim CAPACITY_RAISED also tests whether the platform would
     * accept a higher number of copies. It does that with a dry run, if the platform's API offers
     * dry runs. */
    bool rehearses;
    /* The capacity's settings from the spec. The driver replaces "$region" in them with the
     * region's name. */
    char settings[CAPACITY_SETTINGS_SIZE];
    char region[NAME_SIZE];
    uint32_t number;
    enum ready_by ready_by;
    /* Only for a restart (CAPACITY_RESTARTED): says whether the driver may restart the copies even
     * if that causes an outage. */
    enum run_outage outage;
    /* Only for a restart (CAPACITY_RESTARTED): how long ago a person or a schedule asked for the
     * restart. */
    uint64_t asked_ms_ago;
};

/* The object in S3 that is a service's latch. */
struct latch_target {
    char service[NAME_SIZE];
    /* The S3 bucket. This reuses the struct of a DNS zone, with other meanings: bucket.id is the
     * bucket's name, and bucket.fence_name is the bucket's host name. */
    struct spec_zone bucket;
    /* The name of the service's home region. It is part of the keyword in the S3 object, as in
     * "EVICT-us-east-1". */
    char home[NAME_SIZE];
    /* True if the S3 object is to send the traffic away from the home region, and false if the
     * traffic is to stay there. */
    bool evicts;
};

/* A target of any sort: a zone, a replica set, a capacity or a latch. The operations that several
 * sorts of driver share (struct driver_ops) take this struct. */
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
