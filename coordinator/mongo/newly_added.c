#include "newly_added.h"

/* How much speaks for a voter being newly added. */
enum evidence { RULED_OUT, HAS_SYNCED, NEVER_SEEN_SYNCED, SYNCS, PROVED };

static bool is_about(const struct set_answer *answer, const struct mongo_config *config) {
    for (uint32_t i = 0; i < answer->status.member_count; i++) {
        const struct mongo_status_member *self = &answer->status.members[i];
        if (self->self) {
            return self->config_version == config->version && self->config_term == config->term &&
                   answer->hello.config_version == config->version;
        }
    }
    return false;
}

static bool is_passive(const struct mongo_hello *hello, const struct mongo_config_member *member) {
    for (uint32_t i = hello->passives_from; i < hello->passives_to; i++) {
        if (mongo_member_has_name(member, hello->hosts[i])) {
            return true;
        }
    }
    return false;
}

/* A member of priority 0 is passive or hidden in any case, so only its state can tell. */
static enum evidence evidence_of(const struct set_member *member, const struct mongo_hello *hello) {
    if (!member->config.votes || member->config.arbiter) {
        return RULED_OUT;
    }
    if (member->config.priority_milli > 0) {
        return is_passive(hello, &member->config) ? PROVED : RULED_OUT;
    }
    if (member->heard_state == MONGO_STARTUP2 || member->state == MONGO_STARTUP2) {
        return SYNCS;
    }
    return member->optime.seconds == 0 ? NEVER_SEEN_SYNCED : HAS_SYNCED;
}

/* Among equals the last one of the config: rs.add() appends. NONE_INDEX: all are ruled out. */
static uint32_t find_likeliest(struct replica_set *set, const struct mongo_hello *hello) {
    uint32_t found = NONE_INDEX;
    enum evidence best = HAS_SYNCED;
    for (uint32_t i = 0; i < set->config.member_count; i++) {
        enum evidence evidence =
            evidence_of(replica_set_find(set, set->config.members[i].host), hello);
        if (evidence >= best) {
            best = evidence;
            found = i;
        }
    }
    return found;
}

bool newly_added_lose_votes(struct replica_set *set, const struct set_answer *answer) {
    uint32_t voters = 0;
    bool any = false;
    if (answer->status.voter_count == 0 || !is_about(answer, &set->config)) {
        return false;
    }
    for (uint32_t i = 0; i < set->config.member_count; i++) {
        voters += set->config.members[i].votes;
    }
    for (; voters > answer->status.voter_count; voters--) {
        uint32_t place = find_likeliest(set, &answer->hello);
        if (place == NONE_INDEX) {
            break;
        }
        struct mongo_config_member *member = &set->config.members[place];
        member->votes = false;
        member->priority_milli = 0;
        replica_set_find(set, member->host)->config = *member;
        any = true;
    }
    return any;
}
