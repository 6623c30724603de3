/* Hands the leadership to another node, the heir (Raft dissertation, 3.10).
 *
 * libraft tells the heir to start an election as soon as the whole log was sent to it, and tells
 * it only once. An heir that is still writing those entries ignores the message, and the group
 * then has no leader until an election timeout passes. So this file refuses new proposals as
 * soon as a transfer is requested, and asks libraft only after the heir has acknowledged the
 * whole log. */
#include <assert.h>

#include "replica_private.h"

#define LEVEL_MAX_MS 1000
#define GIVE_UP_EVERY_MS 1000 /* the heir may be as unfit, and hand the leadership back */

static raft_index match_of(struct replica *replica, uint64_t id) {
    raft_index match = 0;
    return raft_match_index(&replica->raft, id, &match) == 0 ? match : 0;
}

/* Returns the linked peer that has acknowledged the most of the log, or 0 if no peer is linked. */
static uint64_t choose_heir(struct replica *replica) {
    uint64_t best = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        uint64_t id = replica->peers[i].config.id;
        bool fit = id != replica->id && replica->peers[i].up;
        if (fit && (best == 0 || match_of(replica, id) > match_of(replica, best))) {
            best = id;
        }
    }
    return best;
}

static void finish(struct replica *replica, enum error_code code) {
    replica->transfer_phase = TRANSFER_NONE;
    replica->transfer_code = code;
    replica->transfer_done = replica->transfer_callback != NULL; /* else it was abandoned */
    replica_wake(replica);
}

static void on_transfer_done(struct raft_transfer *request) {
    struct replica *replica = CONTAINER_OF(request, struct replica, transfer);
    finish(replica, replica_known_leader(replica) == replica->heir ? ERROR_OK : ERROR_TIMEOUT);
}

/* Called in each turn of the loop. Asks libraft for the transfer once the heir has the whole
 * log. */
void replica_pass_on(struct replica *replica) {
    if (replica->transfer_phase != TRANSFER_LEVEL) {
        return;
    }
    if (replica_is_ending(replica) || raft_state(&replica->raft) != RAFT_LEADER) {
        finish(replica, ERROR_NOT_LEADER);
    } else if (match_of(replica, replica->heir) >= raft_last_index(&replica->raft)) {
        replica->transfer_phase = TRANSFER_RAFT;
        if (raft_transfer(&replica->raft, &replica->transfer, replica->heir, on_transfer_done) !=
            0) {
            finish(replica, ERROR_NOT_FOUND);
        }
    } else if (clock_boottime_ms(replica->clock) >= replica->transfer_end_ms) {
        finish(replica, ERROR_TIMEOUT);
    }
}

void replica_transfer(struct replica *replica, uint64_t id, replica_transfer_cb callback,
                      void *context) {
    assert(callback != NULL && replica->transfer_callback == NULL);
    replica->transfer_callback = callback;
    replica->transfer_context = context;
    if (replica_is_ending(replica) || replica->leadership.phase != LEADERSHIP_ANNOUNCED) {
        finish(replica, ERROR_NOT_LEADER);
        return;
    }
    replica->heir = id != 0 ? id : choose_heir(replica);
    if (replica->heir == 0 || replica->heir == replica->id ||
        replica_find_peer(replica, replica->heir) == NULL) {
        finish(replica, ERROR_NOT_FOUND);
        return;
    }
    replica_flush(replica); /* proposals from before this call are still submitted */
    replica->transfer_phase = TRANSFER_LEVEL;
    replica->transfer_end_ms = clock_boottime_ms(replica->clock) + LEVEL_MAX_MS;
    replica_wake(replica);
}

/* Chooses at random, because some voters may be unfit to lead. Returns 0 if none is linked. */
static uint64_t draw_heir(struct replica *replica) {
    uint64_t ids[NODE_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct peer *peer = &replica->peers[i];
        if (peer->up && replica_member_of(replica, peer->config.id) == REPLICA_VOTER) {
            ids[count++] = peer->config.id;
        }
    }
    return count == 0 ? 0 : ids[entropy_between(replica->entropy, 0, count - 1)];
}

void replica_give_up_lead(struct replica *replica, uint64_t id) {
    uint64_t now_ms = clock_boottime_ms(replica->clock);
    if (replica->transfer_phase != TRANSFER_NONE ||
        (replica->gave_up_ms != 0 && now_ms - replica->gave_up_ms < GIVE_UP_EVERY_MS)) {
        return;
    }
    replica->gave_up_ms = now_ms;
    replica->heir = id != 0 ? id : draw_heir(replica);
    if (replica->heir != 0) {
        replica->transfer_phase = TRANSFER_LEVEL;
        replica->transfer_end_ms = now_ms + LEVEL_MAX_MS;
    }
}

/* Gives a waiting caller the result ERROR_UNKNOWN. libraft would keep the request until it is
 * closed. */
void replica_abandon_transfer(struct replica *replica) {
    if (replica->transfer_phase != TRANSFER_NONE) {
        replica->transfer_code = ERROR_UNKNOWN;
        replica->transfer_done = true;
    }
}

void replica_complete_transfer(struct replica *replica) {
    if (replica->transfer_done && replica->transfer_callback != NULL) {
        replica_transfer_cb callback = replica->transfer_callback;
        replica->transfer_callback = NULL;
        replica->transfer_done = false;
        callback(replica->transfer_context, replica->transfer_code);
    }
}
