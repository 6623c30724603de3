/* What members of a replica set answer, as facts. Pure: BSON in, structs out. A field that is not
 * there, is of another type or out of bounds is unknown (its zero, or as said here), never an
 * error; numbers are taken as int32, int64 or double, since servers differ. Texts are cut to what
 * is printable.
 *
 * Source: hello (isMaster), replSetGetStatus, replSetGetConfig and serverStatus of MongoDB 3.6 to
 * 8.3. */
#ifndef MONGO_REPLY_H
#define MONGO_REPLY_H

#include <bson/bson.h>
#include <stdint.h>

#include "core/mongo.h"

#define MONGO_SET_MEMBER_MAX 50 /* of a set, MongoDB's own limit */
#define MONGO_TAG_SIZE NAME_SIZE

struct mongo_hello {
    bool writable; /* isWritablePrimary, or ismaster */
    bool secondary, arbiter;
    bool is_mongos;
    /* The server has loaded no config since its start, as far as topologyVersion tells (4.4 and
     * later). A member that was removed gives the same hello otherwise, but has loaded a config. */
    bool never_had_config;
    uint64_t config_version;             /* setVersion; 0: not told */
    char set_name[NAME_SIZE];            /* "": in no set, or not yet */
    char me[MONGO_HOST_SIZE];            /* in the horizon of the connection, as `hosts` */
    uint32_t wire_version;               /* maxWireVersion */
    uint64_t election_term;              /* of electionId, by a primary; 0: not told */
    uint32_t host_count;                 /* hosts, passives and arbiters */
    uint32_t passives_from, passives_to; /* the range of the passives in `hosts` */
    char hosts[MONGO_SET_MEMBER_MAX][MONGO_HOST_SIZE];
};

struct mongo_status_member {
    uint32_t id; /* NONE_INDEX: not told */
    char host[MONGO_HOST_SIZE];
    enum mongo_state state;
    bool self, healthy;
    struct mongo_optime optime, durable; /* applied, on disk; seconds 0: not known */
    /* Age of the last heartbeat; 0 for the sender itself; MONGO_AGE_NEVER: not told. */
    uint32_t heard_age_ms;
    uint64_t config_version, config_term; /* 0: not told */
    char sync_source[MONGO_HOST_SIZE];    /* "": none, or not told */
};

struct mongo_status {
    char set_name[NAME_SIZE];
    enum mongo_state my_state;
    uint64_t term;        /* 0: not told */
    uint32_t voter_count; /* votingMembersCount; 0: not told */
    /* The newest write that the member knows a majority to have, and the newest write on its own
     * disk. `seconds` is 0 if the reply doesn't say. */
    struct mongo_optime committed, durable;
    uint32_t member_count;
    struct mongo_status_member members[MONGO_SET_MEMBER_MAX];
};

struct mongo_config_member {
    uint32_t id;
    char host[MONGO_HOST_SIZE];
    char horizons[MONGO_HORIZON_MAX][MONGO_HOST_SIZE]; /* its other names; "": no more */
    /* The value of the tag that the caller named; "": none. */
    char tag[MONGO_TAG_SIZE];
    uint32_t priority_milli;
    bool votes, hidden, arbiter;
    bool kept_out; /* has the tag MONGO_WAS_TAG */
    uint32_t delay_s;
};

/* The tag of a member that a forced reconfiguration has left without a vote. Its value is
 * "votes/priority", as the member had them before. */
#define MONGO_WAS_TAG "noctua_was"
#define MONGO_FENCE_TAG "noctua"

#define MONGO_MODE_MAX 8 /* further custom write concerns of a config are ignored */

/* A custom write concern of getLastErrorModes. */
struct mongo_mode {
    char name[NAME_SIZE];
    uint64_t needs; /* as `mode_needs` of struct mongo_facts */
};

struct mongo_config {
    char set_name[NAME_SIZE];
    uint64_t version, term; /* term 0: none (3.6 to 4.2, or forced) */
    uint64_t content;       /* a hash of the config without its term */
    uint32_t election_timeout_ms, heartbeat_ms;
    uint32_t default_w;           /* getLastErrorDefaults (before 5.0), as in struct mongo_facts */
    char default_mode[NAME_SIZE]; /* its name, if it is a custom mode */
    struct mongo_mode modes[MONGO_MODE_MAX];
    uint64_t fence_epoch; /* the highest in the members' tags MONGO_FENCE_TAG; 0: none */
    uint32_t member_count;
    struct mongo_config_member members[MONGO_SET_MEMBER_MAX];
};

void mongo_read_hello(const bson_t *reply, struct mongo_hello *ret);
void mongo_read_status(const bson_t *reply, struct mongo_status *ret);
/* False, ret cleared: there is no config in it, or one that can't be used (no version, no member
 * with an id and a host). `tag`: the name of the member tag to read. */
bool mongo_read_config(const bson_t *reply, const char *tag, struct mongo_config *ret);
/* One document of a config's `members`. False: it has no id, or no host. */
bool mongo_read_config_member(const bson_t *from, const char *tag, struct mongo_config_member *ret);
/* Returns whether the member that sent the status has this config, by its version and term. */
bool mongo_status_has_config(const struct mongo_status *status, const struct mongo_config *config);
/* Whether `name` is the member's host, or its name in a horizon. */
bool mongo_member_has_name(const struct mongo_config_member *member, const char *name);

/* Reads the reply to a write. Returns true if one document was written and a majority has it.
 * Otherwise *ret_trouble is a stable word: "not_primary", "wtimeout", "auth" or "write_error". */
bool mongo_read_write(const bson_t *reply, const char **ret_trouble);

/* Seconds of the first entry that a `find` on the oplog gave; 0: none. */
uint32_t mongo_read_oplog_start(const bson_t *reply);
/* Gives the term of the oplog entry that a `find` returned, or 0 if there is no entry or it is from
 * before any election. Returns false if the reply doesn't tell. */
bool mongo_read_oplog_term(const bson_t *reply, uint64_t *ret_term);

/* Whether a `find` says that there is no such document. */
bool mongo_read_none(const bson_t *reply);

/* Reads from serverStatus how many inserts, updates and deletes clients have asked for since the
 * server started. Returns false if the reply doesn't say. */
bool mongo_read_writes(const bson_t *reply, uint64_t *ret_count);

/* Reads from getDefaultRWConcern (5.0 and later) whether a default write concern is set. */
enum mongo_concern mongo_read_concern(const bson_t *reply);
/* Reads `default_w` of struct mongo_facts from getDefaultRWConcern (4.4 and later), and the
 * name of a custom mode. */
uint32_t mongo_read_default_w(const bson_t *reply, char ret_mode[NAME_SIZE]);

/* mongo_link_look_up's answer. */
struct mongo_seeds {
    char set_name[NAME_SIZE], auth_source[NAME_SIZE]; /* "": not told */
    uint32_t count;
    char hosts[MONGO_SET_MEMBER_MAX][MONGO_HOST_SIZE];
};

void mongo_read_seeds(const bson_t *reply, struct mongo_seeds *ret);

/* The server's version by its wire version, major * 100 + minor; 0: older than 3.6. A server
 * that is newer than all known ones counts as the newest, so that every check holds for it. */
uint32_t mongo_version_of_wire(uint32_t wire_version);

#endif
