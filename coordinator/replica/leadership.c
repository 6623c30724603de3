/* Notices when this node begins and ceases to lead, and speeds up the election after a leader's
 * death.
 *
 * A new leader first applies a barrier entry of its own term, so that it knows everything that
 * was committed before (Raft dissertation, 6.4 and 8). If the group is new, it then commits the
 * command NODES. Next it commits the command LEADER; only commands after that one count. Once
 * LEADER is applied, and an audit has found no fault with this node's state (audit.c), the leader
 * raises a feature level that is below the floor (core/features.h). Then the leadership is
 * announced to the replica's owner, which so never leads below the floor.
 *
 * If the link to the leader breaks, the leader is probably dead. So each follower starts an
 * election without waiting for the election timeout. The followers do so one after another, in
 * the order of the configuration. That avoids split votes, and a follower that still believes in
 * the leader would refuse its vote. These elections begin with a pre-vote, so they do no harm if
 * the leader is alive. */
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "replica_private.h"

#define LEAD_RETRY_MS 1000 /* after NODES, LEADER or FEATURE had no clear outcome */
#define HASTEN_FIRST_MS 1
#define HASTEN_RANK_MIN_MS 6 /* between one follower and the next */
#define HASTEN_RANK_MAX_MS 500
#define HASTEN_RANK_UNKNOWN_MS 50 /* no round trip was measured yet */
#define HASTEN_MAX 8              /* the most early elections after one broken link */
#define SNAPSHOT_RETRY_MS 1000

static void end_leadership(struct replica *replica) {
    struct leadership *leadership = &replica->leadership;
    bool announced = leadership->phase == LEADERSHIP_ANNOUNCED;
    leadership->phase = LEADERSHIP_NONE;
    replica_reset_audit(replica);
    replica_cancel_queued(replica);
    if (announced && replica->callbacks.on_leadership != NULL) {
        replica->callbacks.on_leadership(replica->callbacks.context, false, leadership->term);
    }
}

static void log_role(struct replica *replica) {
    raft_term term = raft_current_term(&replica->raft);
    unsigned short state = replica->raft.state;
    if (state != replica->seen_state || term != replica->seen_term) {
        LOG_EVENT(RAFT_ROLE, LOG_TEXT("role", raft_state_name(state)), LOG_U64("term", term),
                  LOG_U64("last_log_index", raft_last_index(&replica->raft)));
        replica->seen_state = state;
        replica->seen_term = term;
    }
}

/* Notices the end of our leadership; safe from inside the library's callbacks. */
void replica_observe(struct replica *replica) {
    struct leadership *leadership = &replica->leadership;
    if (leadership->phase != LEADERSHIP_NONE &&
        (replica_is_mute(replica) || replica->trust == TRUST_DAMAGED ||
         raft_state(&replica->raft) != RAFT_LEADER ||
         raft_current_term(&replica->raft) != leadership->term)) {
        end_leadership(replica);
    }
}

static void retry_later(struct replica *replica) {
    replica->leadership.phase = LEADERSHIP_PROPOSE;
    replica->leadership.retry_ms = clock_boottime_ms(replica->clock) + LEAD_RETRY_MS;
}

static void fill_nodes(struct replica *replica, struct command *command) {
    struct command_nodes *nodes = &command->nodes;
    command->kind = COMMAND_NODES;
    memcpy(nodes->cluster, replica->cluster, sizeof nodes->cluster);
    /* The wall time makes the incarnation higher than that of any earlier group, so that fences
     * which a lost group has left don't refuse this group. The random
     * incarnations of the first release are below 2^31, so they are lower too. */
    nodes->incarnation = command->wall_ms + 1;
    /* List only Raft's members. A configured peer that isn't a member may join later. */
    const struct raft_configuration *members = &replica->raft.configuration;
    for (unsigned i = 0; i < members->n && nodes->count < NODE_MAX; i++) {
        struct configured_node *node = &nodes->nodes[nodes->count++];
        node->id = members->servers[i].id;
        (void)TEXT_COPY(node->name, members->servers[i].address);
        if (node->id == replica->id) {
            memcpy(node->region, replica->region, sizeof node->region);
            memcpy(node->storage, replica->storage.meta.uuid, sizeof node->storage);
        }
    }
}

/* Retries if the command LEADER has ended without being accepted. A term as leader begins only
 * when no proposal of an earlier term is under way (begin_leadership), so this result can't
 * belong to an earlier term. */
static void on_leader_proposed(void *context, enum error_code code, enum core_error result,
                               uint64_t index) {
    struct replica *replica = context;
    (void)index;
    if (replica->leadership.phase == LEADERSHIP_PROPOSED) {
        LOG_EVENT(LEADER_NOT_ACCEPTED, LOG_U64("term", replica->leadership.term),
                  LOG_TEXT("error", error_text(code)), LOG_TEXT("code", core_error_name(result)));
        retry_later(replica);
    }
}

static void propose_leader(struct replica *replica) {
    struct command command;
    if (replica->state->incarnation == 0) {
        memset(&command, 0, sizeof command);
        command.wall_ms = clock_wall_ms(replica->clock);
        fill_nodes(replica, &command);
        replica_propose_internal(replica, &command, NULL, NULL);
    }
    memset(&command, 0, sizeof command);
    command.kind = COMMAND_LEADER;
    command.wall_ms = clock_wall_ms(replica->clock);
    command.leader.id = replica->id;
    replica->leadership.phase = LEADERSHIP_PROPOSED;
    replica_propose_internal(replica, &command, on_leader_proposed, replica);
}

void replica_on_leader_applied(struct replica *replica, const struct command *command,
                               enum core_error result) {
    struct leadership *leadership = &replica->leadership;
    if (result == CORE_OK && command->leader.id == replica->id &&
        command->term == leadership->term && leadership->phase == LEADERSHIP_PROPOSED) {
        leadership->phase = LEADERSHIP_APPLIED;
        replica_wake(replica);
    }
}

static void on_own_barrier(struct raft_barrier *request, int status) {
    struct replica *replica = CONTAINER_OF(request, struct replica, own_barrier);
    replica->own_barrier_active = false;
    replica_observe(replica);
    if (replica->leadership.phase == LEADERSHIP_BARRIER) {
        if (status == 0) {
            replica->leadership.phase = LEADERSHIP_PROPOSE;
            replica->leadership.retry_ms = 0;
        } else {
            /* replica_lead tries again if we still lead */
            replica->leadership.phase = LEADERSHIP_NONE;
        }
    }
    replica_wake(replica);
}

static void begin_leadership(struct replica *replica) {
    if (replica->own_barrier_active || replica->internal_count > 0) {
        return; /* requests of an earlier term end in this turn or the next */
    }
    int code = raft_barrier(&replica->raft, &replica->own_barrier, on_own_barrier);
    if (code != 0) {
        return; /* a majority lacks disk space, or memory is short; the next turn tries again */
    }
    replica->own_barrier_active = true;
    replica_reset_audit(replica);
    replica->leadership = (struct leadership){
        .phase = LEADERSHIP_BARRIER,
        .term = raft_current_term(&replica->raft),
    };
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        replica->peers[i].contact_ms = 0;
        replica->peers[i].snapshot_sent_ms = 0;
        replica->peers[i].snapshot_lost = false;
    }
    /* A majority has just voted for us. */
    replica->heard_ms = clock_boottime_ms(replica->clock);
    replica->lost_leader = 0;
}

/* Raises a new or old group to the highest level that every node met so far supports. That is the
 * floor or more, because older nodes get no link (hello.c). Unlike an ordinary upgrade, this one
 * waits for no absent node, since the group can do nothing meanwhile. */
static void propose_working_level(struct replica *replica) {
    uint32_t level = replica->feature_level;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        uint32_t supported = replica->peers[i].feature_level;
        level = supported != 0 && supported < level ? supported : level;
    }
    struct command command = {.kind = COMMAND_FEATURE, .wall_ms = clock_wall_ms(replica->clock)};
    command.feature.level = level;
    replica->leadership.retry_ms = clock_boottime_ms(replica->clock) + LEAD_RETRY_MS;
    replica_propose_internal(replica, &command, NULL, NULL);
}

static void announce(struct replica *replica) {
    struct leadership *leadership = &replica->leadership;
    leadership->phase = LEADERSHIP_ANNOUNCED;
    if (replica->callbacks.on_leadership != NULL) {
        replica->callbacks.on_leadership(replica->callbacks.context, true, leadership->term);
    }
}

/* Takes the next step towards announcing the leadership. Only take_turn may call this function,
 * never a callback of libraft. */
void replica_lead(struct replica *replica) {
    struct leadership *leadership = &replica->leadership;
    replica_observe(replica);
    if (replica_is_ending(replica)) {
        return;
    }
    log_role(replica);
    replica_run_audit(replica);
    if (leadership->phase == LEADERSHIP_NONE && raft_state(&replica->raft) == RAFT_LEADER) {
        if (replica->trust == TRUST_DAMAGED) {
            replica_give_up_lead(replica, 0);
        } else {
            begin_leadership(replica);
        }
    }
    bool may_propose = clock_boottime_ms(replica->clock) >= leadership->retry_ms;
    if (leadership->phase == LEADERSHIP_PROPOSE && may_propose) {
        propose_leader(replica);
    }
    if (leadership->phase != LEADERSHIP_APPLIED || !replica->audit.has_passed ||
        replica->transfer_phase != TRANSFER_NONE) {
        return;
    }
    if (replica->state->feature_level >= FEATURE_LEVEL_FLOOR) {
        announce(replica);
    } else if (may_propose) {
        propose_working_level(replica);
    }
}

/* Returns this node's position in the list of peers, not counting the lost leader. */
static uint32_t own_rank(const struct replica *replica) {
    uint32_t rank = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        uint64_t id = replica->peers[i].config.id;
        if (id == replica->id) {
            break;
        }
        rank += id != replica->lost_leader ? 1 : 0;
    }
    return rank;
}

/* Returns the delay between the early elections of two consecutive followers. The request of the
 * first must reach the second before the second becomes a candidate. Otherwise they grant each
 * other's pre-votes, and split the votes. The delay is the longest round trip, which is twice
 * the time that a request takes. */
static uint64_t rank_ms(const struct replica *replica) {
    uint64_t longest_ms = HASTEN_RANK_MIN_MS;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        uint64_t id = replica->peers[i].config.id;
        if (id == replica->id || id == replica->lost_leader || !replica->peers[i].up) {
            continue;
        }
        uint64_t us = replica->transport->round_trip_us(replica->transport, id);
        uint64_t ms = us != 0 ? us / 1000 : HASTEN_RANK_UNKNOWN_MS;
        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms < HASTEN_RANK_MAX_MS ? longest_ms : HASTEN_RANK_MAX_MS;
}

static void start_hasten_timer(struct replica *replica, uint64_t base_ms) {
    uint64_t step_ms = rank_ms(replica);
    uint64_t delay_ms =
        base_ms + own_rank(replica) * step_ms + entropy_between(replica->entropy, 0, step_ms / 3);
    (void)uv_timer_start(&replica->hasten_timer, replica_on_hasten, delay_ms, 0);
}

void replica_on_link(uint64_t id, bool up, const struct peer_hello *hello, void *context) {
    struct replica *replica = context;
    struct peer *peer = replica_find_peer(replica, id);
    if (peer == NULL) {
        return;
    }
    peer->up = up;
    peer->told_members_index = 0;
    replica_forget_answer(replica, peer);
    if (up) {
        peer->feature_level = hello->feature_level;
        peer->incarnation = hello->incarnation;
        peer->says_we_were_removed = false;
        peer->shown_log_index = replica_shown_log_index(replica, hello);
        replica_greet(replica, peer, hello);
    } else if (!replica_is_mute(replica) && replica->callbacks.on_link_lost != NULL) {
        replica->callbacks.on_link_lost(replica->callbacks.context, id);
    }
    if (!up && peer->snapshot_sent_ms != 0) {
        peer->snapshot_lost = true;
    }
    if (up && id == replica->lost_leader) {
        replica->lost_leader = 0;
    }
    if (!up && !replica_is_mute(replica) && raft_state(&replica->raft) == RAFT_FOLLOWER &&
        replica_known_leader(replica) == id) {
        replica->lost_leader = id;
        replica->hasten_count = 0;
        start_hasten_timer(replica, HASTEN_FIRST_MS);
    }
}

/* Makes libraft's election timer expire now. One attempt may fail: a follower that is writing to
 * disk doesn't become a candidate, another node may still believe in the leader, or the votes
 * may be split. So this is repeated up to HASTEN_MAX times. The attempts are a heartbeat apart,
 * which is about a round trip and leaves time for the answers. */
void replica_on_hasten(uv_timer_t *timer) {
    struct replica *replica = timer->data;
    struct raft *raft = &replica->raft;
    if (replica->lost_leader == 0 || replica_is_ending(replica)) {
        return;
    }
    uint64_t leader = replica_known_leader(replica);
    if (raft_state(raft) == RAFT_LEADER || (leader != 0 && leader != replica->lost_leader)) {
        replica->lost_leader = 0;
        return;
    }
    /* A follower without a leader has just voted for another. */
    bool has_voted = raft_state(raft) == RAFT_FOLLOWER && leader == 0;
    if (!has_voted) {
        LOG_EVENT(ELECTION_HASTENED, LOG_U64("term", raft_current_term(raft)),
                  LOG_U64("attempt", replica->hasten_count + 1));
        raft_set_election_timeout(raft, 1);
        replica->tick(&replica->io);
        raft_set_election_timeout(raft, replica->election_ms);
    }
    if (++replica->hasten_count < HASTEN_MAX) {
        start_hasten_timer(replica, replica->heartbeat_ms);
    }
}

/* Makes libraft send a snapshot again that was lost with its link. libraft would otherwise wait
 * for half a minute. This function shortens that timeout for one tick, which affects all
 * followers. That is harmless, because a follower that did get its snapshot just answers as
 * usual. */
void replica_resend_snapshots(struct replica *replica) {
    uint64_t now_ms = clock_boottime_ms(replica->clock);
    bool due = false;
    if (raft_state(&replica->raft) != RAFT_LEADER) {
        return;
    }
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct peer *peer = &replica->peers[i];
        if (peer->snapshot_lost && peer->up &&
            now_ms - peer->snapshot_sent_ms >= SNAPSHOT_RETRY_MS) {
            LOG_EVENT(SNAPSHOT_SENT_AGAIN, LOG_TEXT("peer", peer->config.name));
            peer->snapshot_lost = false;
            peer->snapshot_sent_ms = 0;
            due = true;
        }
    }
    if (due) {
        unsigned timeout_ms = replica->raft.install_snapshot_timeout;
        raft_set_install_snapshot_timeout(&replica->raft, 1);
        replica->tick(&replica->io);
        raft_set_install_snapshot_timeout(&replica->raft, timeout_ms);
    }
}
