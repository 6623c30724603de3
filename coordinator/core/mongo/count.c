/* Counts a replica set's voters, and the members that a majority write needs, by the same rules as
 * the MongoDB server. The gates, `noctuactl ready` and the MongoDB driver all use these counts. See
 * core/mongo_count.h. */
#include "core/mongo_count.h"

#include "core/features.h"
#include "past/past.h"

uint32_t mongo_vote_majority(uint32_t voters) {
    return voters / 2 + 1;
}

uint32_t mongo_write_majority(uint32_t voters, uint32_t data_voters) {
    uint32_t majority = mongo_vote_majority(voters);
    return data_voters < majority ? data_voters : majority;
}

bool mongo_implies_majority(const struct mongo_count *count) {
    return count->data_voters == count->voters || count->data_voters > count->need;
}

bool mongo_member_is_electable(const struct mongo_member *member) {
    return member->votes && member->priority_milli > 0 && !member->hidden && !member->arbiter &&
           member->delay_s == 0;
}

bool mongo_member_has_data(const struct mongo_member *member) {
    return member->answers && (member->state == MONGO_PRIMARY || member->state == MONGO_SECONDARY);
}

uint32_t mongo_members_of(const struct mongo_facts *facts, uint32_t region) {
    uint32_t bits = 0;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        bits |= facts->members[i].region == region ? UINT32_C(1) << i : 0;
    }
    return bits;
}

struct mongo_premise mongo_premise_of(const struct mongo_view *view, uint32_t left_out) {
    bool ignores_delays = past_lacks_set_safeguards(view);
    return (struct mongo_premise){.left_out = left_out, .ignores_delays = ignores_delays};
}

bool mongo_survivor_votes(const struct mongo_member *member, struct mongo_premise premise) {
    bool is_slow = member->delay_s > 0 || member->state == MONGO_STARTUP2;
    return member->votes && (member->arbiter || !is_slow || premise.ignores_delays);
}

/* Returns true if a member in this state can vote in an election. */
static bool member_state_can_vote(enum mongo_state state) {
    return state == MONGO_PRIMARY || state == MONGO_SECONDARY || state == MONGO_RECOVERING ||
           state == MONGO_STARTUP2 || state == MONGO_ROLLBACK || state == MONGO_ARBITER;
}

struct mongo_count mongo_count(const struct mongo_facts *facts, struct mongo_premise premise) {
    struct mongo_count count = {0};
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        if ((premise.left_out >> i & 1) != 0) {
            continue;
        }
        bool votes = premise.left_out != 0 ? mongo_survivor_votes(member, premise) : member->votes;
        bool is_there = (premise.lost >> i & 1) == 0;
        bool is_alive =
            premise.all_are_well || (member->answers && member_state_can_vote(member->state));
        bool acknowledges = is_there && !member->arbiter &&
                            (premise.all_are_well || mongo_member_has_data(member)) &&
                            (member->delay_s == 0 || premise.ignores_delays);
        count.voters += votes;
        count.voters_alive += votes && is_there && is_alive;
        count.data_voters += votes && !member->arbiter;
        count.data_alive += votes && acknowledges;
        count.copies += acknowledges;
    }
    count.need = mongo_vote_majority(count.voters);
    count.data_need = mongo_write_majority(count.voters, count.data_voters);
    return count;
}
