/* What the nodes know about a MongoDB replica set, with the age of each fact. Each node sends its
 * facts in its report, and the leader merges them into one picture of the set (a "view"). From that
 * view the leader judges whether a member can be promoted.
 *
 * Source: replSetGetStatus, replSetGetConfig and hello (isMaster before 4.4.2) of MongoDB 3.6 to
 * 8.3. A value that a server omits, or sends in an unknown form, is unknown and never guessed. */
#ifndef CORE_MONGO_H
#define CORE_MONGO_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

#define MONGO_AGE_NEVER UINT32_MAX
/* How often a node that isn't the leader makes the test write (`write_check` in the spec). */
#define MONGO_CANARY_MS 10000
#define MONGO_RATE_UNKNOWN UINT32_MAX
/* In `default_w`: the write concern is a custom mode from getLastErrorModes, and not a number. */
#define MONGO_W_BY_TAGS UINT32_MAX

/* A member's state as the server itself reports it (`myState` in replSetGetStatus). */
enum mongo_state {
    MONGO_UNKNOWN, /* no node could ask the member */
    MONGO_STARTUP,
    MONGO_PRIMARY, /* may not be writable for the first seconds: see `writable` */
    MONGO_SECONDARY,
    MONGO_RECOVERING,
    MONGO_STARTUP2,
    MONGO_ARBITER,
    MONGO_DOWN,
    MONGO_ROLLBACK,
    MONGO_REMOVED,
    MONGO_UNINITIATED,
    MONGO_STATE_COUNT
};

/* Whether a set has a cluster-wide write concern. Without one, the default write concern depends on
 * the number of arbiters, and a server of 5.0 or later refuses any config that would change that
 * default, even a forced config. */
enum mongo_concern {
    MONGO_CONCERN_UNNEEDED, /* older servers, or no arbiter */
    MONGO_CONCERN_SET,
    MONGO_CONCERN_UNSET,
    MONGO_CONCERN_UNKNOWN, /* the user isn't allowed to read it, or no member answered */
};

/* A position in the oplog (MongoDB's OpTime, protocol version 1). Positions are ordered by
 * MongoDB's election term, then by seconds, then by count. If `seconds` is 0, the position is
 * unknown. */
struct mongo_optime {
    uint64_t term;
    uint32_t seconds, count;
    /* When the primary wrote the entry. Servers before 4.2 don't tell this, and then it is 0 and
     * only whole seconds are known. */
    uint64_t wall_ms;
};

struct mongo_member {
    uint32_t id; /* `_id` of the config */
    char host[MONGO_HOST_SIZE];
    /* The following fields come from the replica set's config. A member that is still in its
     * initial sync (newlyAdded) has no vote or priority yet. */
    uint32_t region; /* index of the region that its tag names, or NONE_INDEX */
    uint32_t priority_milli;
    bool votes, hidden, arbiter;
    uint32_t delay_s;
    bool kept_out; /* lost its vote in a forced reconfiguration, and waits to be readmitted */
    /* The following fields come from querying the members. */
    bool answers; /* answered the last query in time */
    /* The member itself says that it is the writable primary. The state PRIMARY isn't enough,
     * because a new primary may not accept writes at first. */
    bool writable;
    enum mongo_state state; /* as it reports itself; UNKNOWN while it doesn't answer */
    uint32_t age_ms;        /* since the last answered query was sent, or MONGO_AGE_NEVER */
    uint64_t term;          /* MongoDB's election term, as this member knows it */
    /* The last oplog entry that the member has applied, as told by the member itself or else by
     * another member. */
    struct mongo_optime optime;
    /* The age of `optime`, or MONGO_AGE_NEVER if it is unknown. If this member reported `optime`
     * itself, the age is measured from the query. If another member reported it, the age is
     * measured from when that other member learned it. */
    uint32_t optime_age_ms;
    /* The version and election term of the member's config. 0 means unknown, and a forced config
     * also has the term 0. */
    uint64_t config_version, config_term;
    uint32_t sync_source;             /* `_id` of its sync source; NONE_INDEX if none or unknown */
    uint32_t version;                 /* major * 100 + minor; 0 if unknown */
    char trouble[MONGO_TROUBLE_SIZE]; /* why the last query failed, such as "timeout"; else "" */
    /* The time since this member was last reported to be in ROLLBACK, by itself or by another
     * member. MONGO_AGE_NEVER if this node has never seen such a report. */
    uint32_t rollback_age_ms;
    /* A bitmask of the members that, according to this member, don't answer its heartbeats. The
     * bits are indexes into `members` of struct mongo_facts. From feature level 3 on. */
    uint32_t unheard;
};

/* What a node must know about a member of a replica set before it has read the set's config: the
 * member's other host names, its region, and whether it can be elected. */
struct roster_member {
    char horizons[MONGO_HORIZON_MAX][MONGO_HOST_SIZE]; /* unused entries are "" */
    char tag[NAME_SIZE];                               /* the value of its `region_tag` */
    bool electable;
};

/* The members of a service's replica set, as a leader last read them. The nodes' probes and the
 * steps of moves connect to these members as well as to the spec's `uri`, because the hosts in the
 * `uri`, or their DNS, may die with a region. */
struct roster {
    char set_name[NAME_SIZE];
    char auth_source[NAME_SIZE];                   /* from the TXT record of mongodb+srv, or "" */
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE]; /* voters first; unused entries are "" */
    /* From feature level 4 on: */
    struct roster_member members[MONGO_MEMBER_MAX]; /* indexed like `hosts` */
};

/* What one node knows about one replica set. */
struct mongo_facts {
    uint32_t member_count; /* entries in `members`, which has the voters first, sorted by `_id` */
    uint32_t member_total; /* members in the config; 0 if no config was read yet */
    char set_name[NAME_SIZE];
    /* The version and election term of the newest config. The term is 0 for a forced config, and on
     * MongoDB 3.6. */
    uint64_t config_version, config_term;
    /* A majority of the voters was seen with this config, in any MongoDB election term. */
    bool config_committed;
    uint32_t election_timeout_ms, heartbeat_ms;
    uint32_t oplog_window_s; /* time that the primary's oplog spans; 0 if unknown */
    /* The last member that was seen to be the writable primary, even if it is gone now. */
    uint32_t primary;        /* its `_id`, or NONE_INDEX if no primary was seen */
    uint32_t primary_age_ms; /* since it last said that it is primary, or MONGO_AGE_NEVER */
    uint64_t primary_term;
    /* The last test write (`write_check` in the spec) that a majority acknowledged. */
    uint32_t write_age_ms; /* MONGO_AGE_NEVER if none has succeeded, or none is configured */
    uint32_t write_took_ms;
    char write_trouble[MONGO_TROUBLE_SIZE]; /* why the last test write failed, or "" */
    /* The write rate of the member `primary`, in writes per 1000 seconds. It is computed from two
     * readings of the member's opcounters about ten seconds apart, and is kept when that primary is
     * gone. It is MONGO_RATE_UNKNOWN if it wasn't measured yet, or if the MongoDB user may not read
     * the counters. */
    uint32_t write_rate_milli;
    /* From feature level 3 on: */
    /* How many members a write waits for if it names no write concern. It is 0 for a majority or if
     * unknown, and may be MONGO_W_BY_TAGS. */
    uint32_t default_w;
    uint64_t fence_epoch; /* epoch of the fence in the config; 0 if there is no fence */
    struct mongo_member members[MONGO_MEMBER_MAX];
};

/* A view of a replica set: the facts that all nodes have reported about the set, merged at one
 * moment. Decisions about the set are based on a view. */
struct mongo_view {
    /* Each member's facts come from the node that queried that member most recently. */
    struct mongo_facts facts;
    /* Index of the writable primary according to recent answers, or NONE_INDEX. */
    uint32_t primary;
    /* The newest position in the oplog that a primary is known to have reached. */
    struct mongo_optime head;
    /* Time since a primary was queried and showed `head`, or MONGO_AGE_NEVER. */
    uint32_t head_age_ms;
    /* The group's feature level when this view was made, or 0 if that was below 3. Decisions based
     * on this view always follow the rules of this level, even if the group's level has risen
     * since. */
    uint32_t feature_level;
    /* The following two fields hold what a person has declared about the set. They are empty in
     * automatic operations. */
    uint32_t dead; /* bitmask of the members that a forced reconfiguration leaves out */
    char readmit[MONGO_HOST_SIZE]; /* the host of the member to readmit, or "" */
};

/* When a replica set's config is forced, MongoDB adds between 10,000 and 109,999 to the config's
 * version (as seen on 3.6 and 4.4). This constant is above the largest such jump. */
#define MONGO_FORCE_JUMP UINT64_C(110000)

/* The first MongoDB version (4.4, as major * 100 + minor) whose configs have an election term. To
 * find the newer of two configs, these servers compare the terms first, and then the configs'
 * versions. */
#define MONGO_TERM_FIRST_VERSION 404

/* A member that a forced config left out, with what is needed to put it back. */
struct left_out {
    /* The lowest MongoDB election term in which the surviving members can have elected a primary
     * without this member. state_apply computes it, so it is 0 in the log entry INTENT. */
    uint64_t term;
    /* The newest MongoDB election term that had been seen on any member when this member was left
     * out. state_apply computes it, so it is 0 in the log entry INTENT. */
    uint64_t known_term;
    char host[MONGO_HOST_SIZE];
    uint32_t size_bytes;
    uint8_t document[LEFT_OUT_SIZE]; /* BSON, opaque here */
};

/* What it takes to get a primary in a given region. */
enum mongo_case {
    MONGO_CASE_NONE,     /* the service has no replica set */
    MONGO_CASE_THERE,    /* its writable primary is in that region already */
    MONGO_CASE_HANDOVER, /* a healthy primary in another region must step down first */
    MONGO_CASE_ELECTION, /* there is no primary, but a majority of the voters can elect one */
    MONGO_CASE_FORCED,   /* the majority is lost: only a forced reconfiguration makes a primary */
    MONGO_CASE_NOBODY,   /* no member of that region could be promoted */
    MONGO_CASE_COUNT
};

/* The result of mongo_judge: which member to promote, and the numbers that the gates test. */
struct mongo_verdict {
    enum mongo_case kind;
    uint32_t member; /* index in facts.members of the member to promote, or NONE_INDEX */
    /* How far that member is behind the newest known position of the oplog, and the age of that
     * measurement. UINT64_MAX if unknown. */
    uint64_t lag_ms, age_ms;
    uint32_t voters, need;  /* the configured voters, and how many make a majority */
    uint32_t voters_alive;  /* voters that answer, and are in a state in which they vote */
    uint32_t data_voters;   /* voters that aren't arbiters */
    uint32_t data_need;     /* how many data voters a majority write needs */
    uint32_t data_alive;    /* data voters that can acknowledge a write in time */
    uint32_t leaderless_ms; /* since a writable primary was last seen; 0 if there is one now */
    uint32_t electable;     /* members of the region that could be elected if they were healthy */
    uint32_t rolling_back;  /* members that are rolling back */
    uint32_t silent;        /* members that do not answer */
    /* True if the case is MONGO_CASE_FORCED, and the members that a person has declared dead are
     * exactly those that don't answer. The other counts in this struct then cover only the
     * surviving members. */
    bool declared;
    uint32_t oldest, newest; /* server versions among the members that answer; 0 if unknown */
    uint64_t worst_lag_ms;   /* the largest lag of any member that has data and answers */
};

const char *mongo_case_text(enum mongo_case kind);    /* "handover" */
const char *mongo_state_text(enum mongo_state state); /* "SECONDARY", as the server writes it */

/* Values of `trouble` for a server that is running, but isn't a member of the set. */
#define MONGO_TROUBLE_STANDALONE "no_replica_set"
#define MONGO_TROUBLE_MONGOS "mongos"
#define MONGO_TROUBLE_OTHER_SET "other_set"

/* If `trouble` is one of the three values above, returns words that say what the server is instead
 * of a member of the set. The words continue a sentence that begins with the server's host. Returns
 * NULL for any other value. */
const char *mongo_non_member_text(const char *trouble);

/* Whether the member has stopped answering since it was seen in ROLLBACK. It may have exited, as a
 * server does when it can't roll back its writes. */
bool mongo_member_fell_silent_in_rollback(const struct mongo_member *member);

/* Returns -1, 0 or 1, like strcmp. An unknown position is less than any known position. */
int mongo_optime_compare(const struct mongo_optime *a, const struct mongo_optime *b);

/* Returns how far `optime` is behind `head`, or UINT64_MAX if that is unknown. Servers before 4.2
 * tell only whole seconds, and for them the result is the largest lag that is possible. */
uint64_t mongo_lag_ms(const struct mongo_optime *head, const struct mongo_optime *optime);

/* Returns for how many seconds Noctua freezes the other members while the primary hands over to a
 * chosen member. A frozen member doesn't stand for election. The chosen member must catch up within
 * this time, so the result is also the largest lag that a handover allows.
 *
 * The freeze ends before the set would call an election by itself. Noctua can't rely on ending the
 * freeze with a request, because its leader may die first, and a request may arrive late. */
uint32_t mongo_hold_s(const struct mongo_facts *facts);

/* The writes that are lost if a given member becomes primary, and never gets the oplog entries
 * between its own position and the newest known position (the "head"). If a majority of the voters
 * elects the member, none of these writes was acknowledged by a majority. UINT64_MAX means
 * unknown. */
struct mongo_loss {
    /* How far the member is behind the newest known position of the oplog. The old primary may have
     * made later writes that no node has seen. */
    uint64_t lag_ms;
    /* The age of that measurement: of the two positions compared, the one read longer ago. */
    uint64_t age_ms;
    /* The number of lost writes, estimated from the last primary's write rate. */
    uint64_t writes;
};

/* Estimates the writes that are lost if `member` becomes primary. `member` is an index into
 * view->facts.members. If it is out of range, all results are unknown. */
struct mongo_loss mongo_loss(const struct mongo_view *view, uint32_t member);

#endif
