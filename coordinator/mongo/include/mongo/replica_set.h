/* What is known of one replica set, put together from answers: pure, times come as arguments
 * (CLOCK_BOOTTIME). */
#ifndef MONGO_REPLICA_SET_H
#define MONGO_REPLICA_SET_H

#include "core/mongo_region.h"
#include "mongo/reply.h"
#include "mongo/result.h"

struct set_member {
    struct mongo_config_member config;
    uint32_t region; /* NONE_INDEX: no tag, or one that is no region */
    /* The following come from the member's last answer. Values that the answer lacked are zero. */
    uint64_t answered_ms; /* when that was asked; 0: never */
    bool answers;         /* to the last question */
    bool writable;
    enum mongo_state state;
    uint64_t term;
    uint32_t version;
    uint32_t unheard; /* as in struct mongo_member */
    char sync_source[MONGO_HOST_SIZE];
    char trouble[MONGO_TROUBLE_SIZE];
    enum mongo_result result; /* of the last question */
    /* The following come from the member itself or from what other members say of it, whichever is
     * newer. */
    struct mongo_optime optime;
    uint64_t optime_ms; /* 0: never */
    uint64_t config_version, config_term, config_ms;
    /* The state that another member last reported for this member, and the reporting member's own
     * term. Used if this member answers nothing but hello. */
    enum mongo_state heard_state;
    uint64_t heard_term;
    /* The member's config was read when it had the term `alike_term`, and it differed from the
     * newest config at most in that term. */
    bool is_alike;
    uint64_t alike_term;
    uint64_t rollback_ms; /* when the member was last in ROLLBACK; 0: never */
    /* The member has yet to reach `goal`, which the primary had at `goal_ms`. `recent_lag_ms` is as
     * in struct mongo_member, and was measured at `lagged_ms`. */
    struct mongo_optime goal;
    uint64_t goal_ms, recent_lag_ms, lagged_ms;
};

struct replica_set {
    char name[NAME_SIZE]; /* by the URI; answers of another set count for nothing */
    uint32_t region_count;
    struct mongo_region regions[REGION_MAX];
    bool is_known; /* a config was read */
    struct mongo_config config;
    uint64_t config_ms; /* when the newest config was last asked for */
    uint32_t member_count;
    struct set_member members[MONGO_SET_MEMBER_MAX];
    /* The member that was last seen as the writable primary, even if it is gone now. */
    uint32_t last_primary; /* `_id`; NONE_INDEX: none was seen */
    uint64_t last_primary_ms, last_primary_term;
    uint32_t default_w;           /* by getDefaultRWConcern, as in struct mongo_facts */
    char default_mode[NAME_SIZE]; /* its name, if it is a custom mode */
    uint32_t oplog_start_s;       /* 0: not known */
    uint64_t write_ms;            /* when the last successful canary write was sent; 0: never */
    uint32_t write_took_ms;
    uint32_t write_rate_milli; /* of the last primary; MONGO_RATE_UNKNOWN */
    char write_trouble[MONGO_TROUBLE_SIZE];
};

/* Everything that one member said in a round. */
struct set_answer {
    uint64_t asked_ms;
    enum mongo_result result; /* of hello: nothing else was asked unless OK */
    int32_t status_code;      /* the server's error code if it refused replSetGetStatus; else 0 */
    enum mongo_result status_result;
    bool is_anonymous; /* the server holds no users, and answered hello alone */
    bool has_config;
    struct mongo_hello hello;
    struct mongo_status status;
    struct mongo_config config;
};

/* Returns a word such as MONGO_TROUBLE_STANDALONE if the server has answered but is no member of
 * the set with that name. Otherwise returns NULL. */
const char *set_answer_stranger(const struct set_answer *answer, const char *set_name);
/* Returns a stable word for why a seed gave no config, or "" if nothing is wrong with the seed. */
const char *set_answer_trouble(const struct set_answer *answer, const char *set_name);
/* Takes the reply to hello. False: the server would answer no other question. */
bool set_answer_take_hello(struct set_answer *answer, const bson_t *reply, bool is_anonymous);
/* Whether the server says that it has no config: its data directory is empty, or it is starting. */
bool set_answer_is_uninitiated(const struct set_answer *answer);
/* Whether the member's config changed between its replies to hello or replSetGetStatus and its
 * reply to replSetGetConfig. Such an answer can't tell which members were just added. */
bool set_answer_config_is_ahead(const struct set_answer *answer);

void replica_set_init(struct replica_set *set, const char *name);
/* Sets the names of the spec's regions, and assigns each member to its region again. */
void replica_set_place(struct replica_set *set, const char *const *regions, uint32_t count);

/* Records what `host` has answered. Returns whether the answer brought a newer config. */
bool replica_set_take(struct replica_set *set, const char *host, const struct set_answer *answer);

struct set_member *replica_set_find(struct replica_set *set, const char *host);

/* Returns the index of the writable primary in `members`. Returns NONE_INDEX if there is none, or
 * if its last answer is from before `since_ms`. */
uint32_t replica_set_primary(const struct replica_set *set, uint64_t since_ms);

/* Remembers the member with the index `primary` as the last primary. If the member or its term has
 * changed, the rate of writes becomes unknown. Also measures the secondaries' lag. */
void replica_set_note_primary(struct replica_set *set, uint32_t primary);

/* Returns whether any member, electable or not, is tagged with the region. */
bool replica_set_has_members(const struct replica_set *set, uint32_t region);

/* Returns whether the member answered its last question, and that question was sent at `since_ms`
 * or later. */
bool set_member_is_fresh(const struct set_member *member, uint64_t since_ms);
/* Returns whether the config lets the member become primary: it has a vote, a priority and data,
 * and is neither hidden nor delayed. */
bool set_member_is_electable(const struct set_member *member);

void replica_set_facts(const struct replica_set *set, uint64_t now_ms, struct mongo_facts *ret);

#endif
