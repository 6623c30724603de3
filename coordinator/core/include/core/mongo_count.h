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
    /* If true, assume that the members are healthy, whatever was observed. Only the config and the
     * other fields of this struct then determine the counts. */
    bool all_are_well;
    uint32_t lost;     /* assume that these members stay in the config but don't answer */
    uint32_t left_out; /* assume that a forced config has removed these members */
    /* Assume that delayed members acknowledge writes in time, as the rules below feature level 3
     * did. */
    bool ignores_delays;
};

struct mongo_count {
    /* `voters` is the number of voters in the config, and `need` is how many votes elect a
     * primary. */
    uint32_t voters, need;
    uint32_t voters_alive; /* voters that answer, and are in a state in which they vote */
    /* data_voters is the number of voters that aren't arbiters. data_need is how many of them must
     * acknowledge a majority write. */
    uint32_t data_voters, data_need;
    /* How many of the voters that aren't arbiters can acknowledge a write in time. */
    uint32_t data_alive;
    /* How many members can acknowledge a write in time, whether or not they have a vote. All of
     * them count towards a numeric write concern such as `w: 2`. */
    uint32_t copies;
};

struct mongo_count mongo_count(const struct mongo_facts *facts, struct mongo_premise premise);

/* Returns the assumptions under which the gates count the votes in this view (the merged facts
 * about a replica set). `left_out` is a bitmask of the members that a forced config drops. */
struct mongo_premise mongo_premise_of(const struct mongo_view *view, uint32_t left_out);

uint32_t mongo_vote_majority(uint32_t voters);
uint32_t mongo_write_majority(uint32_t voters, uint32_t data_voters);

/* Whether MongoDB (5.0 and later) chooses "majority" as the default write concern for a set with
 * these counts. Otherwise it chooses `w: 1`. This default applies to writes that name no write
 * concern, unless the set has a cluster-wide write concern. */
bool mongo_implies_majority(const struct mongo_count *count);

/* Whether a surviving member keeps its vote in a forced config. A member that is delayed, or is in
 * its initial sync, loses its vote, because it acknowledges writes late. If it kept its vote among
 * the few voters that are left, every majority write would have to wait for it. */
bool mongo_survivor_votes(const struct mongo_member *member, struct mongo_premise premise);

/* Whether the config lets the member become primary. */
bool mongo_member_is_electable(const struct mongo_member *member);
/* Whether the member answers as PRIMARY or SECONDARY. */
bool mongo_member_has_data(const struct mongo_member *member);

/* Returns a bitmask of the members in the region, by index in facts->members. */
uint32_t mongo_members_of(const struct mongo_facts *facts, uint32_t region);

#endif
