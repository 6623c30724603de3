/* Promotions under load and distance: delay between the members, steady writes while a node
 * promotes, a candidate that dies at the worst moment, and the judge of invariant 35. */
#include "private.h"

#define BUSY_WRITE_MAX 20000 /* of a world; its oplog has a limit */
#define BUSY_FOR_US (3 * SIM_SECOND)
#define STEP_DOWN_WAITS_US (6 * SIM_SECOND)
#define HOLD_LEAST_US (2 * SIM_SECOND)
#define ELECTION_SLACK_US SIM_SECOND /* for the round trip of its dry run */
#define STATE_PRIMARY 1

void set_draw_distance(struct sim_set *set) {
    uint32_t one_way_ms =
        world_with(set->sim, WITH_DISTANCE) ? (uint32_t)chance_between(&set->chance, 30, 40) : 0;
    set->handover.is_busy = world_with(set->sim, WITH_STEADY_WRITES);
    for (uint32_t a = 0; a < set->member_count; a++) {
        for (uint32_t b = 0; b < set->member_count; b++) {
            bool is_far = set->members[a].region != set->members[b].region;
            mongo_set_delay(set->core, a, b, is_far ? one_way_ms : 0);
        }
    }
}

void set_slow_region(struct sim_set *set, uint32_t region, uint64_t delay_ms) {
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (set->members[i].region == region) {
            mongo_set_apply_delay(set->core, i, delay_ms);
        }
    }
}

/* --- steady w:1 writes. They cost too much to run all the time, so they run while a node promotes
 */

static void on_busy_write(void *context) {
    struct sim_set *set = context;
    struct set_handover *handover = &set->handover;
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (set_is_primary(set, i) && judge_is_up(set->sim, set->members[i].region)) {
            (void)set_command(set, i, "app",
                              BCON_NEW("insert", BCON_UTF8("clicks"), "documents", "[", "{", "_id",
                                       BCON_INT32((int32_t)handover->write_count++), "}", "]"));
        }
    }
    handover->is_writing =
        set_now_us(set) < handover->busy_until_us && handover->write_count < BUSY_WRITE_MAX;
    if (handover->is_writing) {
        sim_at(set->sim, set_now_us(set) + chance_between(&set->chance, 5, 25) * SIM_MS,
               on_busy_write, set);
    }
}

bool set_note_request(struct sim_set *set, const bson_t *command) {
    struct set_handover *handover = &set->handover;
    bson_iter_t iter;
    bool freezes = bson_iter_init_find(&iter, command, "replSetFreeze");
    bool steps_up = bson_has_field(command, "replSetStepUp");
    if (handover->is_busy && (freezes || steps_up)) {
        handover->busy_until_us = set_now_us(set) + BUSY_FOR_US;
        if (!handover->is_writing) {
            handover->is_writing = true;
            sim_at(set->sim, set_now_us(set), on_busy_write, set);
        }
    }
    /* A late freeze of a rival is a limit of the protocol (docs/topics/mongodb.md, "Limits"). */
    return (freezes && bson_iter_as_int64(&iter) <= 10) || steps_up ||
           bson_has_field(command, "replSetAbortPrimaryCatchUp");
}

/* --- invariant 35 --- */

static uint64_t election_timeout_us(const struct set_member *member) {
    bson_iter_t iter;
    bool is_told = bson_iter_init(&iter, member->config) &&
                   bson_iter_find_descendant(&iter, "settings.electionTimeoutMillis", &iter);
    uint64_t timeout_us = (is_told ? (uint64_t)bson_iter_as_int64(&iter) : 10000) * SIM_MS;
    return timeout_us > HOLD_LEAST_US ? timeout_us : HOLD_LEAST_US;
}

bool set_is_too_slow_for_handover(const struct sim_set *set, uint32_t region) {
    bool is = set->handover.is_busy;
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct set_member *member = &set->members[i];
        bool is_slow = member->lag_until_us > set_now_us(set) &&
                       member->planted_delay_ms * SIM_MS > election_timeout_us(member);
        is = is && (member->region != region || is_slow);
    }
    return is;
}

/* A member adds up to 15 % to its timeout. */
static uint64_t one_election_us(const struct set_member *member) {
    return election_timeout_us(member) * 115 / 100 + ELECTION_SLACK_US;
}

void set_note_arrival(struct sim_set *set, const struct asked *asked) {
    struct set_handover *handover = &set->handover;
    struct set_member *member = &set->members[asked->member];
    if (asked->node == NULL && !asked->stray) {
        return;
    }
    if (bson_has_field(asked->command, "replSetStepDown") && set_is_primary(set, asked->member)) {
        handover->asked_until_us = set_now_us(set) + STEP_DOWN_WAITS_US;
        handover->member = asked->member;
        handover->term = asked->sent_term;
        handover->due_us = 0;
    }
    /* A freeze that arrives in the gap is a request of its own, and may cost one more election. */
    if (bson_has_field(asked->command, "replSetFreeze") && asked->stray && handover->due_us != 0) {
        handover->due_us += one_election_us(member);
    }
}

/* Bits of the voters that would answer the member's call for votes. */
static uint32_t find_reachable(const struct sim_set *set, uint32_t place) {
    const struct set_member *member = &set->members[place];
    uint64_t now_us = set_now_us(set);
    uint32_t reachable = 0;
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct set_member *other = &set->members[i];
        struct mongo_view view;
        set_view_member(set, i, &view);
        bool is_cut = other->cut_off_until_us > now_us || other->cut_until_us[place] > now_us ||
                      member->cut_until_us[i] > now_us;
        if (view.up && !view.stopped && !is_cut &&
            other->config_version == member->config_version) {
            reachable |= UINT32_C(1) << i;
        }
    }
    return reachable & member->voters;
}

static void on_stepped_down(void *context) {
    struct sim_set *set = context;
    uint32_t region = set->members[set->handover.member].region == 0 ? 1 : 0;
    set_run(set);
    for (uint32_t i = 0; i < set->member_count && set->faults_on; i++) {
        if (set->members[i].region == region) {
            sim_count(set->sim, SIM_MEMBER_KILLED);
            set_kill(set, i, set_now_us(set) + chance_between(&set->chance, 5, 25) * SIM_SECOND);
        }
    }
    set_follow(set);
}

/* The member that has stepped down has the newest data. So as long as that member reaches a
 * majority, an election must begin in time, whatever became of the candidate and of Noctua. */
void set_watch_handover(struct sim_set *set) {
    struct set_handover *handover = &set->handover;
    const struct set_member *member = &set->members[handover->member];
    uint64_t now_us = set_now_us(set);
    struct mongo_view view;
    if (now_us >= handover->asked_until_us && handover->due_us == 0) {
        return;
    }
    set_view_member(set, handover->member, &view);
    if (handover->due_us == 0) {
        if (view.state == STATE_PRIMARY) {
            return;
        }
        handover->asked_until_us = 0;
        handover->due_us = now_us + one_election_us(member);
        handover->reachable = UINT32_MAX;
        if (judge_every_us(set->sim, SIM_MEMBER_KILLED) > 0 && chance_below(&set->chance, 3) == 0) {
            sim_at(set->sim, now_us, on_stepped_down, set);
        }
    }
    handover->reachable &= find_reachable(set, handover->member);
    bool can_win = (handover->reachable >> handover->member & 1) != 0 &&
                   2 * __builtin_popcount(handover->reachable) > __builtin_popcount(member->voters);
    if (!can_win || view.term > handover->term) {
        handover->due_us = 0;
    } else if (now_us > handover->due_us) {
        judge_set_broken(set->sim, "a step-down costs one election at most (35)", member->host);
    }
}
