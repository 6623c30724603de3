/* Votes and majority writes of a replica set, counted as the server counts them. Gates, `ready` and
 * the driver all count here.
 *
 * Source: replSetGetStatus tells the same numbers: votingMembersCount, majorityVoteCount,
 * writableVotingMembersCount and writeMajorityCount. */
#ifndef CORE_MONGO_COUNT_H
#define CORE_MONGO_COUNT_H

#include "core/mongo.h"

/* What a count assumes. All zero: the set as it was seen. Members are bits of their places. */
struct mongo_premise {
    bool all_are_well;   /* whatever was seen: only the config counts */
    uint32_t lost;       /* these members don't answer, and stay in the config */
    uint32_t left_out;   /* a forced config drops these members */
    bool ignores_delays; /* a delayed member acknowledges in time: the rule below feature level 3 */
};

struct mongo_count {
    uint32_t voters, need;           /* of the config; the votes that elect a primary */
    uint32_t voters_alive;           /* that answer, in a state in which they vote */
    uint32_t data_voters, data_need; /* voters but arbiters; how many a majority write needs */
    uint32_t data_alive;             /* data voters that acknowledge a write in time */
    uint32_t copies; /* members that acknowledge in time, voters or not: what `w: NUMBER` counts */
};

struct mongo_count mongo_count(const struct mongo_facts *facts, struct mongo_premise premise);

/* The premise by which the gates judge a view. */
struct mongo_premise mongo_premise_of(const struct mongo_view *view, uint32_t left_out);

uint32_t mongo_vote_majority(uint32_t voters);
uint32_t mongo_write_majority(uint32_t voters, uint32_t data_voters);

/* Whether writes that name no concern wait for a majority when no cluster-wide concern is set
 * (5.0 and later); else they wait for one member. */
bool mongo_implies_majority(const struct mongo_count *count);

/* Whether a survivor has a vote in a forced config. A voter that can't acknowledge in time loses
 * its vote there: among few survivors, every majority write would wait for that voter. */
bool mongo_survivor_votes(const struct mongo_member *member, struct mongo_premise premise);

/* Whether the config lets the member become primary. */
bool mongo_member_is_electable(const struct mongo_member *member);
/* Whether the member answers as PRIMARY or SECONDARY. */
bool mongo_member_has_data(const struct mongo_member *member);

/* Bits of the places of a region's members. */
uint32_t mongo_members_of(const struct mongo_facts *facts, uint32_t region);

#endif
