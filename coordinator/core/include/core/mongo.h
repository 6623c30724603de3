/* What the nodes know about a MongoDB replica set, with the age of each fact. Each node sends its
 * facts in its report, and the leader merges them into one picture of the set (a "view"). From that
 * view the leader judges whether a member can be promoted.
 *
 * Source: replSetGetStatus, replSetGetConfig and hello (isMaster before 4.4.2) of MongoDB 3.6 to
 * 8.3. A value that a server omits, or sends in an unknown form, is unknown and never guessed. */
#ifndef CORE_MONGO_H
#define CORE_MONGO_H

#include <stdint.h>

#include "core/limits.h"

#define MONGO_AGE_NEVER UINT32_MAX
/* How often a node that isn't the leader makes the test write (`write_check` in the spec). */
#define MONGO_CANARY_MS 10000
#define MONGO_RATE_UNKNOWN UINT32_MAX
/* A special value for the field `default_w` of struct mongo_facts. It means that the default write
 * concern isn't a number of members, but a custom mode from the config's getLastErrorModes. */
#define MONGO_W_BY_TAGS UINT32_MAX

/* A member's state as the server itself reports it (`myState` in replSetGetStatus). */
enum mongo_state {
    MONGO_UNKNOWN, /* no node could ask the member */
    MONGO_STARTUP,
    /* A new primary may refuse writes for its first seconds; see `writable` in struct
     * mongo_member. */
    MONGO_PRIMARY,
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

/* Whether a replica set has a cluster-wide default write concern. If it has none, MongoDB derives
 * the default from the number of arbiters. MongoDB 5.0 and later then refuse any new config that
 * would change this derived default, even a forced config. */
enum mongo_concern {
    /* The setting doesn't matter, because the servers are older than 5.0 or the set has no
     * arbiter. */
    MONGO_CONCERN_UNNEEDED,
    MONGO_CONCERN_SET,
    MONGO_CONCERN_UNSET,
    /* The setting couldn't be read, because Noctua's MongoDB user lacks the permission or no member
     * answered. */
    MONGO_CONCERN_UNKNOWN,
};

/* A position in the oplog (MongoDB's OpTime, protocol version 1). Positions are ordered by
 * MongoDB's election term, then by seconds, then by count. If `seconds` is 0, the position is
 * unknown. */
struct mongo_optime {
    uint64_t term;
    uint32_t seconds, count;
    /* When the primary wrote this oplog entry, by its wall clock. Servers before 4.2 don't report
     * this time. It is then 0, and only `seconds` gives the entry's time. */
    uint64_t wall_ms;
};

struct mongo_member {
    uint32_t id; /* the member's `_id` in the replica set's config */
    char host[MONGO_HOST_SIZE];
    /* The following fields come from the replica set's config. A member that is still in its
     * initial sync (newlyAdded) has no vote or priority yet. */
    /* The index in the spec of the region that the member's region tag names, or NONE_INDEX if the
     * tag names no region. */
    uint32_t region;
    uint32_t priority_milli;
    bool votes, hidden, arbiter;
    uint32_t delay_s;
    /* True if the member lost its vote in a forced reconfiguration, and hasn't got it back through
     * a readmission yet. */
    bool kept_out;
    /* The following fields come from querying the members. */
    bool answers; /* true if the member answered the last query in time */
    /* The member itself says that it is the writable primary. The state PRIMARY isn't enough,
     * because a new primary may not accept writes at first. */
    bool writable;
    /* The state that the member reports for itself. It is MONGO_UNKNOWN while the member doesn't
     * answer. */
    enum mongo_state state;
    /* The age of the member's last answer, measured from when the query was sent. It is
     * MONGO_AGE_NEVER if the member has never answered. */
    uint32_t age_ms;
    uint64_t term; /* MongoDB's election term, as this member knows it */
    /* The last oplog entry that the member has applied, as told by the member itself or else by
     * another member. */
    struct mongo_optime optime;
    /* How long ago `optime` was known to be this member's position, or MONGO_AGE_NEVER if that is
     * unknown. If the member reported the position itself, the age counts from the query. If
     * another member reported it, the age counts from when that other member learned of it. */
    uint32_t optime_age_ms;
    /* If this secondary has lacked a write for longer than mongo_hold_s within the last minute, the
     * latest such time; otherwise 0. From feature level 5 on. */
    uint32_t recent_lag_ms;
    /* The version and election term of the config that this member has. Each is 0 if it is unknown.
     * The term is also 0 if the config was forced. */
    uint64_t config_version, config_term;
    /* The `_id` of the member from which this member replicates, or NONE_INDEX if there is none or
     * it is unknown. */
    uint32_t sync_source;
    /* The member's MongoDB version as major * 100 + minor, such as 404 for 4.4. It is 0 if
     * unknown. */
    uint32_t version;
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
    /* The member's other host names, which MongoDB calls "horizons". Unused elements are "". */
    char horizons[MONGO_HORIZON_MAX][MONGO_HOST_SIZE];
    /* The value of the member's tag that names its region. The spec's `region_tag` says which tag
     * that is. */
    char tag[NAME_SIZE];
    bool electable;
};

/* The members of a service's replica set, as a leader last read them. Probes and steps connect to
 * these members in addition to the hosts in the spec's `uri`. So they can still reach the set if
 * the hosts in the `uri`, or their DNS names, have died with a region. */
struct roster {
    char set_name[NAME_SIZE];
    /* The database in which Noctua's MongoDB user is authenticated, if the TXT record of a
     * mongodb+srv URI names one. Otherwise "". */
    char auth_source[NAME_SIZE];
    /* The members' hosts, with the voters first. Unused elements are "". */
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
    /* From feature level 4 on: */
    /* More about each member, in the same order as `hosts`. */
    struct roster_member members[MONGO_MEMBER_MAX];
};

/* What one node knows about one replica set. */
struct mongo_facts {
    /* How many elements of `members` are in use. That array lists the voters first, and is
     * otherwise sorted by `_id`. */
    uint32_t member_count;
    uint32_t member_total; /* members in the config; 0 if no config was read yet */
    char set_name[NAME_SIZE];
    /* The version and election term of the newest config. The term is 0 for a forced config, and on
     * MongoDB 3.6. */
    uint64_t config_version, config_term;
    /* True if a majority of the voters was seen to have this config. It doesn't matter in which
     * MongoDB election term they had it. */
    bool config_committed;
    uint32_t election_timeout_ms, heartbeat_ms;
    uint32_t oplog_window_s; /* time that the primary's oplog spans; 0 if unknown */
    /* The next three fields describe the last member that was seen as the writable primary, even if
     * it is gone now. */
    uint32_t primary; /* that member's `_id`, or NONE_INDEX if no primary was seen */
    /* The time since that member last said that it is the primary, or MONGO_AGE_NEVER. */
    uint32_t primary_age_ms;
    uint64_t primary_term;
    /* The age and the duration of the last test write (`write_check` in the spec) that a majority
     * acknowledged. */
    uint32_t write_age_ms; /* MONGO_AGE_NEVER if no test write has succeeded or is configured */
    uint32_t write_took_ms;
    char write_trouble[MONGO_TROUBLE_SIZE]; /* why the last test write failed, or "" */
    /* How many writes the last known primary receives per 1000 seconds. The rate is computed from
     * two readings of its opcounters, about ten seconds apart, and is kept after that primary is
     * gone. It is MONGO_RATE_UNKNOWN if it hasn't been measured yet, or if Noctua's MongoDB user
     * may not read the counters. */
    uint32_t write_rate_milli;
    /* From feature level 3 on: */
    /* The set's default write concern: how many members must acknowledge a write that names no
     * write concern of its own. It is 0 if the default is "majority" or is unknown, and
     * MONGO_W_BY_TAGS if the default is a custom mode. */
    uint32_t default_w;
    uint64_t fence_epoch; /* epoch of the fence in the config; 0 if there is no fence */
    /* From feature level 5 on: if the default write concern is a custom mode, the members without
     * whose region no write can meet it, as a bitmask by index in `members`. */
    uint32_t mode_needs;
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
    /* How long ago a query showed a primary at the oplog position `head`, or MONGO_AGE_NEVER. */
    uint32_t head_age_ms;
    /* The group's feature level when this view was made, or 0 if that was below 3. Decisions based
     * on this view always follow the rules of this level, even if the group's level has risen
     * since. */
    uint32_t feature_level;
    /* The following two fields hold what a person has declared about the set. They are empty in
     * automatic operations. */
    /* A bitmask of the members that the person has declared dead. A forced reconfiguration leaves
     * them out. */
    uint32_t dead;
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
    /* After the forced config, the surviving members elect a primary without this member. This is
     * the lowest MongoDB election term that such a primary can have. state_apply computes it, so it
     * is 0 in the log entry INTENT. */
    uint64_t term;
    /* The newest MongoDB election term that had been seen on any member when this member was left
     * out. state_apply computes it, so it is 0 in the log entry INTENT. */
    uint64_t known_term;
    char host[MONGO_HOST_SIZE];
    uint32_t size_bytes;
    uint8_t document[LEFT_OUT_SIZE]; /* BSON, opaque here */
};

/* Says how a given region can get the replica set's primary. */
enum mongo_case {
    MONGO_CASE_NONE,     /* the service has no replica set */
    MONGO_CASE_THERE,    /* the writable primary is already in that region */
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
    /* lag_ms is how far the member to promote is behind the newest known position of the oplog.
     * age_ms is how old that measurement is. Each is UINT64_MAX if it is unknown. */
    uint64_t lag_ms, age_ms;
    /* `voters` is the number of voters in the config, and `need` is how many of them make a
     * majority. */
    uint32_t voters, need;
    uint32_t voters_alive; /* voters that answer, and are in a state in which they vote */
    uint32_t data_voters;  /* voters that aren't arbiters */
    /* How many of the voters that aren't arbiters must acknowledge a majority write. */
    uint32_t data_need;
    /* How many of the voters that aren't arbiters can now acknowledge a write in time. */
    uint32_t data_alive;
    /* The time since a writable primary was last seen, or 0 if the set has one now. */
    uint32_t leaderless_ms;
    /* How many members in the destination the config allows to become primary, whether or not they
     * are healthy now. */
    uint32_t electable;
    uint32_t rolling_back; /* members that are rolling back */
    uint32_t silent;       /* members that do not answer */
    /* True if a forced reconfiguration is needed (MONGO_CASE_FORCED), and a person has declared
     * dead exactly those members that don't answer. The other counts in this struct then cover only
     * the surviving members. */
    bool declared;
    /* The lowest and the highest MongoDB version among the members that answer, or 0 if unknown. */
    uint32_t oldest, newest;
    /* The largest replication lag among the primary and the secondaries that answer. Members with a
     * configured delay are ignored. */
    uint64_t worst_lag_ms;
};

/* Returns a short name for the case, such as "handover". */
const char *mongo_case_text(enum mongo_case kind);
/* Returns the state's name as MongoDB writes it, such as "SECONDARY". */
const char *mongo_state_text(enum mongo_state state);

/* Values for the field `trouble` of struct mongo_member. Each means that the server is running, but
 * isn't a member of the set. */
#define MONGO_TROUBLE_STANDALONE "no_replica_set"
#define MONGO_TROUBLE_MONGOS "mongos"
#define MONGO_TROUBLE_OTHER_SET "other_set"

/* Describes a server that is running but isn't a member of the set. If `trouble` is one of the
 * three MONGO_TROUBLE_ values above, returns words that say what kind of server it is. They are
 * meant to follow the server's host name in a sentence. Returns NULL for any other value. */
const char *mongo_non_member_text(const char *trouble);

/* Returns the member with this host, or NULL if the facts list none. */
const struct mongo_member *mongo_find_member(const struct mongo_facts *facts, const char *host);

/* Whether the member has stopped answering since it was seen in ROLLBACK. It may have exited, as a
 * server does when it can't roll back its writes. */
bool mongo_member_fell_silent_in_rollback(const struct mongo_member *member);

/* Returns -1, 0 or 1, like strcmp. An unknown position is less than any known position. */
int mongo_optime_compare(const struct mongo_optime *a, const struct mongo_optime *b);

/* Returns how far the oplog position `optime` is behind the position `head`, or UINT64_MAX if that
 * is unknown. Servers before 4.2 report only whole seconds. For them, the result is rounded up to
 * the largest lag that is possible. */
uint64_t mongo_lag_ms(const struct mongo_optime *head, const struct mongo_optime *optime);

/* Returns for how many seconds Noctua freezes the other members while the primary hands over to a
 * chosen member. A frozen member doesn't stand for election. The chosen member must catch up within
 * this time, so the result is also the largest lag that a handover allows.
 *
 * The time is so short that the freeze expires before the set would call an election by itself. A
 * longer freeze would have to be ended by a request, and that isn't reliable: Noctua's leader may
 * die before sending it, or the request may arrive late. */
uint32_t mongo_hold_s(const struct mongo_facts *facts);
/* Whether the member to promote lags by more than a handover allows, behind a working primary. Not
 * even a failover then promotes that member, unless the member can't reach the primary. */
bool mongo_is_far_behind(const struct mongo_view *view, const struct mongo_verdict *verdict);

/* An estimate of the writes that are lost if a given member becomes primary without catching up
 * first. These are the oplog entries between the member's own position and the newest known
 * position. If a majority of the voters elects the member, none of these writes was acknowledged by
 * a majority. In each field, UINT64_MAX means unknown. */
struct mongo_loss {
    /* How far the member is behind the newest known position of the oplog. The old primary may have
     * made later writes that no node has seen. */
    uint64_t lag_ms;
    /* How old the measurement of lag_ms is. The lag compares two oplog positions, and this is the
     * age of the one that was read earlier. */
    uint64_t age_ms;
    /* The number of lost writes, estimated from the last primary's write rate. */
    uint64_t writes;
};

/* Estimates the writes that are lost if `member` becomes primary. `member` is an index into
 * view->facts.members. If it is out of range, all results are unknown. */
struct mongo_loss mongo_loss(const struct mongo_view *view, uint32_t member);

#endif
