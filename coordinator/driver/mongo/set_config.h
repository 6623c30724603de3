/* Splits a replica set's config into a fence and a state, and computes changed states for driver.c.
 * All functions are pure: BSON in, BSON out. Unknown fields are copied as they are.
 *
 * The fence is stored in the members' tag `noctua`, with the same value at every member except the
 * arbiters, which can't have tags. The state is the rest of the config, without the field `term`,
 * which the servers fill in themselves.
 *
 * The version number makes a change conditional. replSetReconfig accepts only a version greater
 * than that of the member's current config. So a change is refused if another config has reached
 * its version in the meantime. */
#ifndef DRIVER_MONGO_SET_CONFIG_H
#define DRIVER_MONGO_SET_CONFIG_H

#include <bson/bson.h>

#include "core/mongo_region.h"
#include "driver/driver.h"
#include "mongo/reply.h"

/* Names of members. */
struct mongo_hosts {
    uint32_t count;
    char hosts[MONGO_MEMBER_MAX][MONGO_HOST_SIZE];
};

/* Splits `config`, from the reply to replSetGetConfig, into fence and state. Returns ERROR_CONFLICT
 * if members carry different fences or an invalid fence, ERROR_LIMIT if the config is too large,
 * and ERROR_CORRUPT if it is malformed. */
enum error_code mongo_config_split(const bson_t *config, struct driver_reading *ret,
                                   struct error *error);

/* Builds the config to send to MongoDB from `state` (a config without its fence and term), a
 * version, and a fence (NULL for no fence). *ret is initialised even on failure. */
enum error_code mongo_config_join(const struct blob *state, const char *fence, uint64_t version,
                                  bson_t *ret, struct error *error);

/* Returns the config's version number from `state`, or 0 if it has none. */
uint64_t mongo_config_version(const struct blob *state);

/* Copies the config in `state`, and gives the members of `region` the highest priorities. Electable
 * members elsewhere get priorities from 1 up, and those in the region from 10 up. Within each of
 * these two groups, the members keep their order of priority, so a second call changes nothing.
 * `diff` describes the changes for people, as in "w1:27017 1 -> 10". */
enum error_code mongo_config_prefer(const struct blob *state, const char *region_tag,
                                    const struct mongo_region *region, struct blob *ret, char *diff,
                                    size_t diff_size, struct error *error);

/* Copies the config in `state` without the `dead` members, and gives the members of `region` the
 * highest priorities, as mongo_config_prefer does. */
enum error_code mongo_config_force(const struct blob *state, const struct mongo_hosts *dead,
                                   const char *region_tag, const struct mongo_region *region,
                                   struct blob *ret, char *diff, size_t diff_size,
                                   struct error *error);

/* Copies the config in `state`, and sets the vote and priority of the members in `hosts` to 0.
 * Arbiters stay as they are. A member that had a vote gets the tag MONGO_WAS_TAG with both old
 * values, so that a readmission can restore them. */
enum error_code mongo_config_take_votes(const struct blob *state, const struct mongo_hosts *hosts,
                                        struct blob *ret, struct error *error);

/* Copies the config entries of the `dead` members into `list`, for a later readmission. */
enum error_code mongo_config_left_out(const struct blob *state, const struct mongo_hosts *dead,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error);

/* Copies the config in `state` with the next change that the readmission of `host` needs. The
 * members of `region` keep the highest priorities.
 *
 * If `left_out` has a document (the member's former entry in the config), the member is appended
 * without vote and priority, and the tag MONGO_WAS_TAG records the old values. An arbiter comes
 * back with its vote, because servers accept no arbiter without a vote.
 *
 * If `left_out` is empty, the member is in the config already. The member gets back the vote and
 * priority that its tag records, and loses the tag. There is one exception: if the set has an
 * arbiter and only one voter with data, the member gets only its vote, and the next call does the
 * rest. From MongoDB 5.0 on, servers refuse both changes in one config of such a set.
 *
 * Returns ERROR_NOT_FOUND if neither a document nor a tag has the old values, and ERROR_CONFLICT if
 * there is a document but the member has already been added in another way. */
enum error_code mongo_config_readmit(const struct blob *state, const char *host,
                                     const struct left_out *left_out, const char *region_tag,
                                     const struct mongo_region *region, struct blob *ret,
                                     char *diff, size_t diff_size, struct error *error);

/* Whether the readmission of the member `host` has restored its vote, but not yet its priority.
 * Such a member has a vote, and still carries the tag MONGO_WAS_TAG with its former votes and
 * priority. */
bool mongo_config_owes_priority(const struct blob *state, const char *host);

#endif
