/* Combines the answers of the members into one view of the replica set, and turns that view into
 * the facts of a node's report (see mongo/replica_set.h). */
#include "mongo/replica_set.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/number.h"
#include "base/text.h"
#include "core/mongo_count.h"

#define CODE_NO_REPLICATION 76
#define CODE_REMOVED 93
#define CODE_UNINITIATED 94
#define LAG_KEPT_MS 60000

void replica_set_init(struct replica_set *set, const char *name) {
    memset(set, 0, sizeof *set);
    (void)TEXT_COPY(set->name, name);
    set->last_primary = NONE_INDEX;
    set->write_rate_milli = MONGO_RATE_UNKNOWN;
}

static uint32_t region_of(const struct replica_set *set, const char *tag) {
    for (uint32_t r = 0; r < set->region_count; r++) {
        if (mongo_region_has_tag(&set->regions[r], tag)) {
            return r;
        }
    }
    return NONE_INDEX;
}

void replica_set_place(struct replica_set *set, const char *const *regions, uint32_t count) {
    set->region_count = count < REGION_MAX ? count : REGION_MAX;
    for (uint32_t r = 0; r < set->region_count; r++) {
        set->regions[r] = mongo_region_at(regions, set->region_count, r);
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        set->members[i].region = region_of(set, set->members[i].config.tag);
    }
}

struct set_member *replica_set_find(struct replica_set *set, const char *host) {
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (strcasecmp(set->members[i].config.host, host) == 0) {
            return &set->members[i];
        }
    }
    return NULL;
}

/* --- configs --- */

/* Compares configs by term and then version. If one of them has no term, only the version counts,
 * which is how a forced config wins over all earlier ones (MongoDB 4.4, ConfigVersionAndTerm). */
static bool is_newer(uint64_t version, uint64_t term, uint64_t than_version, uint64_t than_term) {
    if (term != 0 && than_term != 0 && term != than_term) {
        return term > than_term;
    }
    return version > than_version;
}

/* Sorts the members: the voters first, and then by id. */
static void order_members(struct replica_set *set) {
    for (uint32_t i = 1; i < set->member_count; i++) {
        struct set_member moving = set->members[i];
        uint32_t at = i;
        while (at > 0 && (set->members[at - 1].config.votes < moving.config.votes ||
                          (set->members[at - 1].config.votes == moving.config.votes &&
                           set->members[at - 1].config.id > moving.config.id))) {
            set->members[at] = set->members[at - 1];
            at--;
        }
        set->members[at] = moving;
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        set->members[i].unheard = 0; /* its bits are indexes, which may have changed */
    }
}

/* Adopts a new config. A member whose id and host are unchanged keeps what is known of it. */
static void take_config(struct replica_set *set, const struct mongo_config *config) {
    struct replica_set old = *set;
    set->config = *config;
    set->is_known = true;
    set->member_count = config->member_count;
    memset(set->members, 0, sizeof set->members);
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct mongo_config_member *from = &config->members[i];
        const struct set_member *known = replica_set_find(&old, from->host);
        if (known != NULL && known->config.id == from->id) {
            set->members[i] = *known;
            set->members[i].is_alike = false;
        }
        set->members[i].config = *from;
        set->members[i].region = region_of(set, from->tag);
    }
    order_members(set);
}

/* --- members that were just added ---
 *
 * From 5.0 on, a member that was just added has neither vote nor priority until its first sync ends
 * (newlyAdded). replSetGetConfig hides that state. But replSetGetStatus tells how many members
 * vote, and hello lists such a member among the passives, whatever its priority in the config is.
 * The primary ends the state with a config of a higher version. */

/* How likely it is that a voter of the config is newly added, in rising order. */
enum evidence { RULED_OUT, HAS_SYNCED, NEVER_SEEN_SYNCED, SYNCS, PROVED };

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

/* Returns the index in the config of the member that is most likely newly added, or NONE_INDEX if
 * all are ruled out. Among equals the last member wins, because rs.add() appends. */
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

/* Takes vote and priority from the newly added members, in the set and in its config. Does nothing
 * if the answer is about another config. Returns whether a member has lost its vote. */
static bool newly_added_lose_votes(struct replica_set *set, const struct set_answer *answer) {
    uint32_t voters = 0;
    bool any = false;
    if (answer->status.voter_count == 0 || answer->hello.config_version != set->config.version ||
        !mongo_status_has_config(&answer->status, &set->config)) {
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

/* --- answers --- */

static void set_trouble(struct set_member *member, const char *text) {
    (void)snprintf(member->trouble, sizeof member->trouble, "%s", text);
}

static struct set_member *find_id(struct replica_set *set, uint32_t id) {
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (set->members[i].config.id == id) {
            return &set->members[i];
        }
    }
    return NULL;
}

static bool same_place(const struct mongo_optime *a, const struct mongo_optime *b) {
    return a->term == b->term && a->seconds == b->seconds && a->count == b->count;
}

/* Records what one member's status says about all members, itself included. Each value replaces the
 * known one only if it is not older. */
static void take_words(struct replica_set *set, const struct mongo_status *status,
                       uint64_t asked_ms) {
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct mongo_status_member *word = &status->members[i];
        struct set_member *of = find_id(set, word->id);
        if (of == NULL || strcasecmp(of->config.host, word->host) != 0 ||
            word->heard_age_ms == MONGO_AGE_NEVER || word->heard_age_ms >= asked_ms) {
            continue;
        }
        uint64_t heard_ms = asked_ms - word->heard_age_ms;
        if (word->optime.seconds != 0 && heard_ms >= of->optime_ms) {
            bool keeps_wall = word->optime.wall_ms == 0 && same_place(&word->optime, &of->optime);
            uint64_t wall_ms = keeps_wall ? of->optime.wall_ms : word->optime.wall_ms;
            of->optime = word->optime;
            of->optime.wall_ms = wall_ms;
            of->optime_ms = heard_ms;
        }
        if (word->state == MONGO_ROLLBACK && heard_ms > of->rollback_ms) {
            of->rollback_ms = heard_ms;
        }
        if (word->config_version != 0 && heard_ms >= of->config_ms) {
            of->config_version = word->config_version;
            of->config_term = word->config_term;
            of->config_ms = heard_ms;
        }
        if (word->healthy && !word->self) {
            of->heard_state = word->state;
            of->heard_term = status->term;
        }
        if (word->self) {
            (void)TEXT_COPY(of->sync_source, word->sync_source);
        }
    }
}

static uint32_t find_unheard(struct replica_set *set, const struct mongo_status *status) {
    uint32_t unheard = 0;
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct mongo_status_member *word = &status->members[i];
        const struct set_member *of = find_id(set, word->id);
        if (of != NULL && of - set->members < MONGO_MEMBER_MAX && !word->self && !word->healthy) {
            unheard |= UINT32_C(1) << (of - set->members);
        }
    }
    return unheard;
}

static enum mongo_state state_of_hello(const struct mongo_hello *hello) {
    return hello->writable    ? MONGO_PRIMARY
           : hello->secondary ? MONGO_SECONDARY
           : hello->arbiter   ? MONGO_ARBITER
                              : MONGO_UNKNOWN;
}

bool set_answer_take_hello(struct set_answer *answer, const bson_t *reply, bool is_anonymous) {
    mongo_read_hello(reply, &answer->hello);
    answer->is_anonymous = is_anonymous;
    answer->status_result = is_anonymous ? MONGO_RESULT_AUTH : answer->status_result;
    return !is_anonymous;
}

const char *set_answer_stranger(const struct set_answer *answer, const char *set_name) {
    const struct mongo_hello *hello = &answer->hello;
    if (answer->result != MONGO_RESULT_OK) {
        return NULL;
    }
    if (hello->is_mongos) {
        return MONGO_TROUBLE_MONGOS;
    }
    if (hello->set_name[0] != '\0') {
        return text_equal(hello->set_name, set_name) ? NULL : MONGO_TROUBLE_OTHER_SET;
    }
    return hello->writable || answer->status_code == CODE_NO_REPLICATION ? MONGO_TROUBLE_STANDALONE
                                                                         : NULL;
}

bool set_answer_is_uninitiated(const struct set_answer *answer) {
    return answer->is_anonymous ? answer->hello.never_had_config
                                : answer->status_code == CODE_UNINITIATED;
}

const char *set_answer_trouble(const struct set_answer *answer, const char *set_name) {
    const char *stranger = set_answer_stranger(answer, set_name);
    if (answer->result != MONGO_RESULT_OK) {
        return mongo_result_text(answer->result);
    }
    return stranger != NULL                      ? stranger
           : set_answer_is_uninitiated(answer)   ? "uninitiated"
           : answer->status_code == CODE_REMOVED ? "removed"
           : answer->is_anonymous                ? ""
                                                 : mongo_result_text(answer->status_result);
}

static void take_refused_status(struct set_member *member, const struct set_answer *answer) {
    member->state = answer->status_code == CODE_UNINITIATED ? MONGO_UNINITIATED
                    : answer->status_code == CODE_REMOVED   ? MONGO_REMOVED
                                                            : state_of_hello(&answer->hello);
    bool is_state = member->state == MONGO_UNINITIATED || member->state == MONGO_REMOVED;
    set_trouble(member, is_state ? "" : mongo_result_text(answer->status_result));
    member->term = answer->hello.election_term;
}

/* Records a hello that was answered without a login. Such a hello doesn't tell the term, nor which
 * of the states between STARTUP and SECONDARY the member is in. Both are taken from what other
 * members report; heartbeats give both sides the same term. */
static void take_anonymous(struct set_member *member, const struct set_answer *answer) {
    enum mongo_state heard = member->heard_state;
    bool is_between =
        heard == MONGO_STARTUP2 || heard == MONGO_RECOVERING || heard == MONGO_ROLLBACK;
    member->state = answer->hello.arbiter               ? MONGO_ARBITER
                    : answer->hello.never_had_config    ? MONGO_UNINITIATED
                    : answer->hello.set_name[0] == '\0' ? MONGO_REMOVED
                    : is_between                        ? heard
                                                        : MONGO_UNKNOWN;
    member->term = member->heard_term;
    set_trouble(member, "");
}

static void take_answer(struct replica_set *set, struct set_member *member,
                        const struct set_answer *answer) {
    const struct mongo_hello *hello = &answer->hello;
    member->result = answer->result;
    member->unheard = 0;
    if (answer->result != MONGO_RESULT_OK) {
        member->answers = false;
        member->writable = false;
        set_trouble(member, mongo_result_text(answer->result));
        return;
    }
    const char *stranger = set_answer_stranger(answer, set->name);
    member->answers = stranger == NULL;
    member->answered_ms = answer->asked_ms;
    member->version = mongo_version_of_wire(hello->wire_version);
    member->writable = hello->writable && stranger == NULL;
    if (stranger != NULL) {
        member->state = MONGO_UNKNOWN;
        set_trouble(member, stranger);
        return;
    }
    if (answer->is_anonymous) {
        take_anonymous(member, answer);
        return;
    }
    if (answer->status_result != MONGO_RESULT_OK) {
        take_refused_status(member, answer);
        return;
    }
    member->state = answer->status.my_state;
    member->unheard = find_unheard(set, &answer->status);
    member->rollback_ms = member->state == MONGO_ROLLBACK ? answer->asked_ms : member->rollback_ms;
    member->term = answer->status.term != 0 ? answer->status.term : hello->election_term;
    set_trouble(member, "");
}

bool set_answer_config_is_ahead(const struct set_answer *answer) {
    const struct mongo_config *config = &answer->config;
    for (uint32_t i = 0; i < answer->status.member_count; i++) {
        const struct mongo_status_member *self = &answer->status.members[i];
        if (self->self && self->config_version != 0 &&
            is_newer(config->version, config->term, self->config_version, self->config_term)) {
            return true;
        }
    }
    return answer->hello.config_version != 0 && answer->hello.config_version < config->version;
}

bool replica_set_take(struct replica_set *set, const char *host, const struct set_answer *answer) {
    const struct mongo_config *config = &answer->config;
    bool ours = text_equal(config->set_name, set->name);
    bool changed = false;
    if (answer->has_config && ours) {
        bool newer = !set->is_known ||
                     is_newer(config->version, config->term, set->config.version, set->config.term);
        if (newer) {
            take_config(set, config);
            changed = true;
        }
        if (config->version == set->config.version && config->term == set->config.term) {
            set->config_ms = answer->asked_ms;
        }
    }
    struct set_member *member = replica_set_find(set, host);
    if (member != NULL) {
        take_answer(set, member, answer);
    }
    if (member != NULL && answer->has_config && ours) {
        member->is_alike = config->content == set->config.content;
        member->alike_term = config->term;
    }
    if (answer->result == MONGO_RESULT_OK && answer->status_result == MONGO_RESULT_OK &&
        text_equal(answer->status.set_name, set->name)) {
        take_words(set, &answer->status, answer->asked_ms);
        if (newly_added_lose_votes(set, answer)) {
            order_members(set);
        }
    }
    return changed;
}

/* --- conclusions from the answers --- */

bool set_member_is_fresh(const struct set_member *member, uint64_t since_ms) {
    return member->answers && member->answered_ms >= since_ms;
}

uint32_t replica_set_primary(const struct replica_set *set, uint64_t since_ms) {
    uint64_t highest = 0;
    uint32_t found = NONE_INDEX;
    for (uint32_t i = 0; i < set->member_count; i++) {
        highest = set->members[i].term > highest ? set->members[i].term : highest;
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct set_member *member = &set->members[i];
        if (!set_member_is_fresh(member, since_ms) || !member->writable || member->term < highest) {
            continue;
        }
        if (found != NONE_INDEX) {
            return NONE_INDEX; /* two primaries in one term: a forced config has split the set */
        }
        found = i;
    }
    return found;
}

/* A member that applies writes in batches is level with the primary now and then, so a single
 * reading doesn't show its lag. */
static void measure_lag(struct set_member *member, const struct set_member *primary,
                        bool is_new_primary, uint32_t hold_s) {
    uint64_t lag_ms = elapsed_ms(member->goal_ms, member->optime_ms);
    if (is_new_primary || !member->answers || member->state != MONGO_SECONDARY ||
        mongo_optime_compare(&member->optime, &member->goal) >= 0) {
        member->goal = primary->optime;
        member->goal_ms = primary->optime_ms;
    } else if (lag_ms > UINT64_C(1000) * hold_s) {
        member->recent_lag_ms = lag_ms;
        member->lagged_ms = member->optime_ms;
    }
}

void replica_set_note_primary(struct replica_set *set, uint32_t primary) {
    const struct set_member *member = &set->members[primary];
    const struct mongo_facts timeouts = {.election_timeout_ms = set->config.election_timeout_ms};
    bool is_new = set->last_primary != member->config.id || set->last_primary_term != member->term;
    set->write_rate_milli = is_new ? MONGO_RATE_UNKNOWN : set->write_rate_milli;
    set->last_primary = member->config.id;
    set->last_primary_ms = member->answered_ms;
    set->last_primary_term = member->term;
    for (uint32_t i = 0; i < set->member_count; i++) {
        measure_lag(&set->members[i], member, is_new, mongo_hold_s(&timeouts));
    }
}

bool replica_set_has_members(const struct replica_set *set, uint32_t region) {
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (set->members[i].region == region) {
            return true;
        }
    }
    return false;
}

bool set_member_is_electable(const struct set_member *member) {
    const struct mongo_config_member *config = &member->config;
    return config->priority_milli > 0 && config->votes && !config->hidden && config->delay_s == 0 &&
           !config->arbiter;
}

/* --- as a report tells it --- */

static uint32_t age(uint64_t now_ms, uint64_t then_ms) {
    if (then_ms == 0) {
        return MONGO_AGE_NEVER;
    }
    uint64_t ms = now_ms > then_ms ? now_ms - then_ms : 0;
    return ms < MONGO_AGE_NEVER ? (uint32_t)ms : MONGO_AGE_NEVER - 1;
}

static uint32_t id_of_host(const struct replica_set *set, const char *host) {
    for (uint32_t i = 0; host[0] != '\0' && i < set->member_count; i++) {
        if (strcasecmp(set->members[i].config.host, host) == 0) {
            return set->members[i].config.id;
        }
    }
    return NONE_INDEX;
}

static void tell_member(const struct replica_set *set, const struct set_member *from,
                        uint64_t now_ms, struct mongo_member *ret) {
    memset(ret, 0, sizeof *ret);
    ret->id = from->config.id;
    (void)TEXT_COPY(ret->host, from->config.host);
    ret->region = from->region;
    ret->priority_milli = from->config.priority_milli;
    ret->votes = from->config.votes;
    ret->hidden = from->config.hidden;
    ret->arbiter = from->config.arbiter;
    ret->delay_s = from->config.delay_s;
    ret->kept_out = from->config.kept_out;
    ret->answers = from->answers;
    ret->writable = from->answers && from->writable;
    ret->state = from->answers ? from->state : MONGO_UNKNOWN;
    ret->age_ms = age(now_ms, from->answered_ms);
    ret->term = from->term;
    ret->optime = from->optime;
    ret->optime_age_ms = age(now_ms, from->optime_ms);
    ret->recent_lag_ms = now_ms > from->lagged_ms + LAG_KEPT_MS ? 0 : (uint32_t)from->recent_lag_ms;
    ret->config_version = from->config_version;
    ret->config_term = from->config_term;
    ret->sync_source = from->answers ? id_of_host(set, from->sync_source) : NONE_INDEX;
    ret->version = from->version;
    (void)TEXT_COPY(ret->trouble, from->trouble);
    ret->rollback_age_ms = age(now_ms, from->rollback_ms);
    ret->unheard = from->unheard;
}

/* Returns whether the member has the newest config, or one that differs only in its term. From 4.4
 * on, a new primary writes its term into the config and changes nothing else. The other members may
 * fetch that config long after writes have resumed: version 4.4 first waits 30 s for each member
 * that hangs. The delay is harmless, because an election meanwhile uses the same voters and
 * priorities. */
static bool has_newest(const struct replica_set *set, const struct set_member *member) {
    return member->config_version == set->config.version &&
           (member->config_term == set->config.term ||
            (member->is_alike && member->config_term == member->alike_term));
}

static bool is_committed(const struct replica_set *set) {
    uint32_t voters = 0;
    uint32_t have = 0;
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct set_member *member = &set->members[i];
        voters += member->config.votes;
        have += member->config.votes && has_newest(set, member);
    }
    return have >= mongo_vote_majority(voters);
}

/* Returns the time from the oplog's first entry to the newest entry that any member has. */
static uint32_t oplog_window_s(const struct replica_set *set) {
    uint32_t newest = 0;
    for (uint32_t i = 0; i < set->member_count; i++) {
        newest = set->members[i].optime.seconds > newest ? set->members[i].optime.seconds : newest;
    }
    return set->oplog_start_s != 0 && newest > set->oplog_start_s ? newest - set->oplog_start_s : 0;
}

void replica_set_facts(const struct replica_set *set, uint64_t now_ms, struct mongo_facts *ret) {
    memset(ret, 0, sizeof *ret);
    ret->member_total = set->member_count;
    ret->member_count = set->member_count < MONGO_MEMBER_MAX ? set->member_count : MONGO_MEMBER_MAX;
    (void)TEXT_COPY(ret->set_name, set->name);
    ret->config_version = set->config.version;
    ret->config_term = set->config.term;
    ret->config_committed = is_committed(set);
    ret->election_timeout_ms = set->config.election_timeout_ms;
    ret->heartbeat_ms = set->config.heartbeat_ms;
    ret->oplog_window_s = oplog_window_s(set);
    ret->primary = set->last_primary;
    ret->primary_age_ms = age(now_ms, set->last_primary_ms);
    ret->primary_term = set->last_primary_term;
    ret->write_age_ms = age(now_ms, set->write_ms);
    ret->write_took_ms = set->write_took_ms;
    ret->write_rate_milli = set->write_rate_milli;
    ret->default_w = set->default_w != 0 ? set->default_w : set->config.default_w;
    const char *mode = set->default_w != 0 ? set->default_mode : set->config.default_mode;
    for (uint32_t m = 0; m < MONGO_MODE_MAX && ret->default_w == MONGO_W_BY_TAGS; m++) {
        const struct mongo_mode *known = &set->config.modes[m];
        ret->mode_needs |= text_equal(known->name, mode) ? (uint32_t)known->needs : 0;
    }
    ret->fence_epoch = set->config.fence_epoch;
    (void)TEXT_COPY(ret->write_trouble, set->write_trouble);
    for (uint32_t i = 0; i < ret->member_count; i++) {
        tell_member(set, &set->members[i], now_ms, &ret->members[i]);
    }
}
