/* Turns what is known of a replica set into the probe result of one region. probe/mongo.h has the
 * rules. */
#include "mongo_private.h"

enum probe_result_code mongo_region_code(enum mongo_result result) {
    static const enum probe_result_code codes[MONGO_RESULT_COUNT] = {
        [MONGO_RESULT_OK] = PROBE_NO_MEMBER,
        [MONGO_RESULT_SERVER] = PROBE_NO_MEMBER,
        [MONGO_RESULT_TIMEOUT] = PROBE_TIMEOUT,
        [MONGO_RESULT_TIMEOUT_CONNECT] = PROBE_TIMEOUT_CONNECT,
        [MONGO_RESULT_REFUSED] = PROBE_REFUSED,
        [MONGO_RESULT_RESET] = PROBE_RESET,
        [MONGO_RESULT_SHUTTING_DOWN] = PROBE_NO_MEMBER,
        [MONGO_RESULT_DNS] = PROBE_DNS,
        [MONGO_RESULT_TLS] = PROBE_TLS,
        [MONGO_RESULT_AUTH] = PROBE_AUTH,
        [MONGO_RESULT_CREDENTIALS] = PROBE_CREDENTIALS,
        [MONGO_RESULT_KEY_ENCRYPTED] = PROBE_KEY_ENCRYPTED,
        [MONGO_RESULT_PROTOCOL] = PROBE_PROTOCOL,
        [MONGO_RESULT_BUSY] = PROBE_INTERNAL,
        [MONGO_RESULT_CANCELLED] = PROBE_INTERNAL,
        [MONGO_RESULT_INTERNAL] = PROBE_INTERNAL,
    };
    return codes[result];
}

/* Combines the failures of two members; `a` is PROBE_OK before the first. A void code wins, because
 * that member may be well and this node can't tell. Two equal codes give that code, and two
 * different failures give NO_MEMBER. */
static enum probe_result_code merge(enum probe_result_code a, enum probe_result_code b) {
    if (a == PROBE_OK || a == b) {
        return b;
    }
    if (probe_result_kind(a) == PROBE_KIND_VOID) {
        return a;
    }
    return probe_result_kind(b) == PROBE_KIND_VOID ? b : PROBE_NO_MEMBER;
}

static enum probe_result_code judge_members(const struct replica_set *set, uint32_t region,
                                            uint64_t since_ms) {
    enum probe_result_code why = PROBE_OK;
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct set_member *member = &set->members[i];
        if (member->region != region || !set_member_is_electable(member)) {
            continue;
        }
        bool fresh = set_member_is_fresh(member, since_ms);
        if (fresh && (member->state == MONGO_SECONDARY || member->state == MONGO_PRIMARY)) {
            return PROBE_OK;
        }
        why = merge(why, fresh ? PROBE_NO_MEMBER : mongo_region_code(member->result));
    }
    return why == PROBE_OK ? PROBE_NO_MEMBER : why;
}

static enum probe_result_code judge_primary(const struct replica_set *set, uint64_t since_ms) {
    if (replica_set_primary(set, since_ms) != NONE_INDEX) {
        return PROBE_OK;
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct set_member *member = &set->members[i];
        if (set_member_is_electable(member) && !set_member_is_fresh(member, since_ms) &&
            probe_result_kind(mongo_region_code(member->result)) == PROBE_KIND_VOID) {
            return mongo_region_code(member->result);
        }
    }
    return PROBE_NO_PRIMARY;
}

bool mongo_region_is_judged(const struct watched_set *set, uint32_t region) {
    return !set->state.is_known || !spec_promotes(&set->spec) ||
           replica_set_has_members(&set->state, region);
}

enum probe_result_code mongo_region_judge(const struct replica_set *set, uint32_t region,
                                          bool active, uint64_t since_ms) {
    enum probe_result_code code = judge_members(set, region, since_ms);
    return code == PROBE_OK && active ? judge_primary(set, since_ms) : code;
}

/* --- before a config is read --- */

/* Returns why this node has read no config, if the fault may be its own. Otherwise returns
 * PROBE_OK. */
static enum probe_result_code find_own_fault(const struct watched_set *set) {
    enum probe_result_code code = PROBE_OK;
    for (const struct watched_link *link = set->links; link != NULL; link = link->next) {
        enum mongo_result result = link->answer.result != MONGO_RESULT_OK
                                       ? link->answer.result
                                       : link->answer.status_result;
        if (mongo_result_is_login(result) && !link->answer.is_anonymous) {
            return mongo_region_code(result);
        }
        if (link->contact == CONTACT_MISFIT || link->contact == CONTACT_OWN_FAULT) {
            code = PROBE_NOT_READ;
        }
    }
    return code;
}

/* Judges a region by the committed members (the roster). A node that has never read the config
 * hasn't proved that its own settings work. So only silence counts against a member: a name without
 * an address, a failed handshake or a closed connection may be this node's fault. */
static enum probe_result_code judge_by_roster(const struct watched_set *set, uint32_t region) {
    bool steers = spec_promotes(&set->spec);
    enum probe_result_code why = find_own_fault(set);
    if (why != PROBE_OK) {
        return why;
    }
    for (uint32_t i = 0; i < MONGO_MEMBER_MAX; i++) {
        const struct roster_member *member = &set->roster.members[i];
        if (!member->electable ||
            (steers && !mongo_region_has_tag(&set->state.regions[region], member->tag))) {
            continue;
        }
        const struct watched_link *link = mongo_round_best_link(set, set->roster.hosts[i]);
        if (link == NULL || link->contact != CONTACT_SILENCE) {
            return PROBE_NOT_READ;
        }
        why = merge(why, mongo_region_code(link->answer.result));
    }
    if (why == PROBE_OK) {
        return PROBE_NOT_READ; /* the roster has no electable member to judge by */
    }
    return steers ? why : region == set->active ? PROBE_NO_PRIMARY : PROBE_OK;
}

enum probe_result_code mongo_region_result(const struct watched_set *set, uint32_t region) {
    bool active = region == set->active;
    if (!set->state.is_known) {
        return judge_by_roster(set, region);
    }
    if (spec_promotes(&set->spec)) {
        return mongo_region_judge(&set->state, region, active, set->start_ms);
    }
    /* With `steer: none`, a region needs no member of its own. */
    return active ? judge_primary(&set->state, set->start_ms) : PROBE_OK;
}
