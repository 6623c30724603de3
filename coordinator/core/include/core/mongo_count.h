/* Counts the votes in a MongoDB replica set, and the members that a majority write needs, in the
 * same way as the server does. The gates, `noctuactl ready` and the driver all use these functions.
 *
 * Source: replSetGetStatus tells the same numbers: votingMembersCount, majorityVoteCount,
 * writableVotingMembersCount and writeMajorityCount. */
#ifndef CORE_MONGO_COUNT_H
#define CORE_MONGO_COUNT_H

#include "core/mongo.h"

/* The assumptions under which votes are counted. If all fields are zero, nothing is assumed, and
 * the replica set is counted as it was seen. Bitmasks are by index in the facts' `members`. */
struct mongo_premise {
    bool all_are_well; /* ignore what was seen, and count by the config alone */
    uint32_t lost;     /* assume that these members stay in the config but don't answer */
    uint32_t left_out; /* a forced config drops these members */
    /* Assume that delayed members acknowledge writes in time, as the rules below feature level 3
     * did. */
    bool ignores_delays;
};

struct mongo_count {
    uint32_t voters, need;           /* the configured voters, and the votes that elect a primary */
    uint32_t voters_alive;           /* voters that answer, and are in a state in which they vote */
    uint32_t data_voters, data_need; /* voters with data, and how many a majority write needs */
    uint32_t data_alive;             /* data voters that acknowledge a write in time */
    /* The members, with or without a vote, that acknowledge a write in time. A numeric write
     * concern such as `w: 2` is met by any of these members. */
    uint32_t copies;
};

struct mongo_count mongo_count(const struct mongo_facts *facts, struct mongo_premise premise);

/* Returns the assumptions under which the gates count the votes in this view (the merged facts
 * about a replica set). `left_out` is a bitmask of the members that a forced config drops. */
struct mongo_premise mongo_premise_of(const struct mongo_view *view, uint32_t left_out);

uint32_t mongo_vote_majority(uint32_t voters);
uint32_t mongo_write_majority(uint32_t voters, uint32_t data_voters);

/* Whether MongoDB's implicit default write concern is "majority" for a set with these counts (5.0
 * and later). If not, the default is to wait for one member. The implicit default applies to writes
 * that name no write concern, when no cluster-wide concern is set. */
bool mongo_implies_majority(const struct mongo_count *count);

/* Whether a surviving member keeps its vote in a forced config. A delayed member, or one in its
 * initial sync, loses its vote. Such a member acknowledges writes late, and with only a few voters
 * left, every majority write would have to wait for it. */
bool mongo_survivor_votes(const struct mongo_member *member, struct mongo_premise premise);

/* Whether the config lets the member become primary. */
bool mongo_member_is_electable(const struct mongo_member *member);
/* Whether the member answers as PRIMARY or SECONDARY. */
bool mongo_member_has_data(const struct mongo_member *member);

/* Returns a bitmask of the members in the region, by index in facts->members. */
uint32_t mongo_members_of(const struct mongo_facts *facts, uint32_t region);

#endif
