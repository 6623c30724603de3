/* Helpers that read a replica set's config as BSON, and copy the config with some fields changed.
 * They are defined in set_config.c, and also used by set_config_change.c, force.c and scan.c. */
#ifndef DRIVER_MONGO_CONFIG_REWRITE_H
#define DRIVER_MONGO_CONFIG_REWRITE_H

#include "set_config.h"

#define CONFIG_MEMBER_MAX 50

/* The changes to one member. A zeroed struct leaves the member as it is. */
struct member_rewrite {
    double priority;
    /* The new value of the tag MONGO_WAS_TAG, which records the member's former votes and priority.
     * NULL removes the tag. Used only if sets_was is true. */
    const char *was;
    /* The name under which the member's replication delay is to be written: "slaveDelay" or
     * "secondaryDelaySecs". If this is NULL, the delay keeps its current name. */
    const char *delay_name;
    int32_t votes;
    bool left_out;
    bool sets_priority, sets_votes, sets_was;
};

/* The changes that config_rewrite makes while it copies a config. */
struct rewrite {
    /* If true, the copy keeps the config's fence. If false, the copy has neither the old fence nor
     * the config's field `term`. */
    bool keeps_fence;
    /* The fence to write into the copy, or NULL for a copy without a fence. This field is used only
     * if keeps_fence is false. */
    const char *fence;
    /* The version number of the copy. If this is 0, the copy keeps the config's version. */
    uint64_t version;
    /* The changes to the members: one entry for each member, in the config's order. If this is
     * NULL, no member changes. */
    const struct member_rewrite *members;
    /* The config entry of a new member, which is appended to the copy. NULL if no member is
     * added. */
    const bson_t *added;
    /* The changes that are made to the new member's entry (the field `added`) while it is
     * appended. */
    struct member_rewrite added_change;
};

/* Copies `config` into *ret, and makes the changes that the argument `how` describes. Returns
 * ERROR_CORRUPT if the config is malformed, and ERROR_LIMIT if the copy doesn't fit. */
enum error_code config_rewrite(const bson_t *config, const struct rewrite *how, struct blob *ret,
                               struct error *error);
/* Sets and returns ERROR_CORRUPT, with the message that the config can't be read. */
enum error_code config_unreadable_error(struct error *error);

/* These functions read a part of a config without copying it, so a result is valid only as long as
 * the data that it was taken from. They return false or NULL if the value is missing or has another
 * type. */
bool config_view_state(const struct blob *state, bson_t *ret);
bool config_view_members(const bson_t *config, bson_t *ret);
const char *config_text(const bson_t *document, const char *key);
const char *config_tag(const bson_t *member, const char *name);
bool config_is_arbiter(const bson_t *member);
/* Whether `key` names the field that holds a member's replication delay. That field is slaveDelay
 * before MongoDB 5.0, and secondaryDelaySecs from then on. Each server refuses the other name. */
bool config_is_delay_name(const char *key);
double config_priority(const bson_t *member);
int32_t config_votes(const bson_t *member);

#endif
