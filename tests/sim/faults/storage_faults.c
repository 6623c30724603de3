/* Disks that fill up, fail in part, or come back without what they had. A node that has lost what
 * it acknowledged must never be one of the group again: it is refused, and people put another in
 * its place. */
#include <string.h>

#include "base/text.h"
#include "machine/disk.h"
#include "machine/programs.h"
#include "replica_private.h"
#include "world.h"

#define REFUSED_WITHIN_US (40 * SIM_SECOND) /* of the healing */
#define LOOK_US (5 * SIM_SECOND)

/* Whom the group knows with its disk, so that there is something to lose. */
static struct sim_node *any_known(struct sim *sim, const struct state *state) {
    struct sim_node *node = &sim->nodes[chance_below(&sim->chance, sim->node_count)];
    uint32_t place = state_find_node(state, node->id);
    static const uint8_t zero[STORAGE_UUID_BYTES];
    bool known = place != NONE_INDEX && node->wanted &&
                 memcmp(state->nodes[place].storage, zero, sizeof zero) != 0;
    return known ? node : NULL;
}

bool storage_has_spare(const struct sim *sim) {
    for (uint32_t i = sim->member_count; i < sim->node_count; i++) {
        if (!sim->nodes[i].wanted && !sim->nodes[i].was_member) {
            return true;
        }
    }
    return false;
}

/* Of two voters, none can be lost: the next may not have its vote yet. */
static bool leaves_quorum(struct sim *sim) {
    const struct sim_node *leader = people_leader(sim);
    uint32_t voters = 0;
    for (uint32_t i = 0; i < sim->node_count && leader != NULL; i++) {
        voters += replica_member_of(node_replica(leader), sim->nodes[i].id) == REPLICA_VOTER;
    }
    return voters >= 3;
}

static uint32_t members_at_loss; /* a process lives through one world at a time */

/* Bits of the machines that are in the group, or have been. */
static uint32_t find_members(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    uint32_t members = 0;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        bool is_in = state != NULL && state_find_node(state, sim->nodes[i].id) != NONE_INDEX;
        members |= (uint32_t)(is_in || (sim->nodes[i].was_member && !sim->nodes[i].wanted)) << i;
    }
    return members;
}

static void on_look(void *context) {
    struct sim_node *node = context;
    struct sim *sim = node->sim;
    /* A member that joined after the loss never heard the node's newer numbers, and accepts the old
     * copy (docs/reference/limits.md). */
    bool has_newcomer =
        sim->counts[SIM_PUT_BACK] > 0 && (find_members(sim) & ~members_at_loss) != 0;
    if (!node->wanted || has_newcomer) {
        return;
    }
    bool late = sim->healed_us != 0 && sim->now_us >= sim->healed_us + REFUSED_WITHIN_US;
    if (late) {
        sim_broken(sim, "lost storage is refused", "%s goes on", node->name);
    }
    sim_at(sim, sim->now_us + LOOK_US, on_look, node);
}

/* One a world, where another can take its place: more is more than a group promises to bear. */
static struct sim_node *any_to_lose(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    bool may = state != NULL && !sim->has_lost_storage && storage_has_spare(sim);
    return may && leaves_quorum(sim) ? any_known(sim, state) : NULL;
}

static bool lose(struct sim_node *node, bool (*forget)(struct sim_disk *disk), const char *words) {
    struct sim *sim = node->sim;
    node_kill(node, words);
    node->lost_up_to = disk_mark(&node->disk);
    if (!forget(&node->disk)) {
        return false;
    }
    sim->has_lost_storage = true;
    members_at_loss = find_members(sim);
    node->has_lost_storage = true;
    node->was_member = true; /* the group knows it, though people may not have looked yet */
    sim_at(sim, sim->now_us + LOOK_US, on_look, node);
    return true;
}

static bool wipe(struct sim_disk *disk) {
    programs_forget(disk->node);
    return disk_wipe(disk);
}

bool storage_wipe_one(struct sim *sim) {
    struct sim_node *node = any_to_lose(sim);
    return node != NULL && lose(node, wipe, "its directory is made anew, empty");
}

bool storage_lose_log(struct sim *sim) {
    struct sim_node *node = any_to_lose(sim);
    return node != NULL && lose(node, disk_lose_tail, "the end of its log is lost");
}

/* Who votes has heard from it that it has more than the copy, and remembers it. One that hasn't
 * could make an old quorum with it: that a group can't know (docs/reference/limits.md). */
static bool all_know_better(const struct sim_node *node) {
    struct sim *sim = node->sim;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct replica *replica = node_replica(&sim->nodes[i]);
        if (&sim->nodes[i] == node || !sim->nodes[i].wanted) {
            continue;
        }
        const struct peer *peer = replica == NULL ? NULL : replica_find_peer(replica, node->id);
        if (peer == NULL || (peer->mark.held <= disk_last_index(node->copy) &&
                             peer->mark.term <= node->copy->term)) {
            return false;
        }
    }
    return true;
}

static bool put_back(struct sim_disk *disk) {
    programs_forget(disk->node); /* the copy is older than their results */
    disk_put_back(disk, disk->node->copy);
    disk->node->copy = NULL;
    return true;
}

static void on_copy_is_old(void *context) {
    struct sim_node *node = context;
    struct sim *sim = node->sim;
    if (!sim->faults_on || sim->has_lost_storage || !node->wanted) {
        return;
    }
    if (!storage_has_spare(sim) || !leaves_quorum(sim) || !all_know_better(node)) {
        sim_at(sim, sim->now_us + SIM_SECOND, on_copy_is_old, node);
        return;
    }
    /* Where all stop, no leader has it in memory what each has acknowledged. */
    bool all = chance_below(&sim->chance, 4) != 0;
    for (uint32_t i = 0; i < sim->node_count && all; i++) {
        node_kill(&sim->nodes[i], "all are stopped");
    }
    (void)lose(node, put_back, "its directory is put back from a copy");
    sim_count(sim, SIM_PUT_BACK);
}

bool storage_put_back(struct sim *sim) {
    struct sim_node *node = any_to_lose(sim);
    if (node != NULL && node->copy == NULL) {
        sim_say(sim, node->name, "its directory is copied");
        node->copy = disk_copy(&node->disk);
        uint64_t after_us = chance_between(&sim->chance, 1, 20) * SIM_SECOND;
        sim_at(sim, sim->now_us + after_us, on_copy_is_old, node);
    }
    return false;
}

bool storage_fill_one(struct sim *sim) {
    struct sim_node *node = &sim->nodes[chance_below(&sim->chance, sim->node_count)];
    node->disk.full_until_us = sim->now_us + chance_between(&sim->chance, 2, 30) * SIM_SECOND;
    node->disk.has_segments = chance_below(&sim->chance, 2) == 0;
    sim_say(sim, node->name, "its disk is full until %.1f s%s",
            (double)node->disk.full_until_us / 1e6,
            node->disk.has_segments ? ", but for the log" : "");
    return node->alive;
}

/* What its small files are in, while its log goes on. */
bool storage_fail_files(struct sim *sim) {
    struct sim_node *node = &sim->nodes[chance_below(&sim->chance, sim->node_count)];
    node->disk.files_fail = node->alive;
    return node->alive;
}

void storage_on_end(struct sim_node *node) {
    bool refused = strstr(node->failure, "under a new name") != NULL ||
                   text_starts_with(node->failure, error_text(ERROR_CORRUPT));
    if (node->is_of_lost_group && node->sim->options.of_rivals) {
        return; /* rivals.c judges it, and its supervisor restarts it */
    }
    refused = refused || strstr(node->failure, "has adopted") != NULL;
    if (refused && !node->has_lost_storage) {
        sim_broken(node->sim, "refused is who has lost storage", "%s has lost nothing: %s",
                   node->name, node->failure);
    }
    if (refused) {
        sim_say(node->sim, node->name, "is given up: %s", node->failure);
        node->wanted = false;
        sim_count(node->sim, SIM_STORAGE_REFUSED);
    }
}
