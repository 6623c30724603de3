/* The staging `damaged-states`, and its judge (see damage.h). The bit is in the standby's address:
 * such a state keeps every rule, and would send users to a stranger. One node at a time is the
 * victim, and all others are sound. */
#include "damage.h"

#include <string.h>

#include "base/text.h"
#include "machine/parts.h"
#include "machine/transport.h"
#include "replica_private.h"
#include "world.h"

#define CONTAINED "damage stays with its node (47)"
#define LOOK_US (2 * SIM_SECOND)
#define MENDED_WITHIN_US (20 * SIM_SECOND) /* of the first flip that the node runs with */
#define STANDBY 1
#define FLIP 8 /* makes an address of no region */

enum where {
    IN_SNAPSHOT,         /* and all nodes restart, so that the victim may be elected */
    IN_OLD_SNAPSHOT,     /* the same, in a snapshot without a checksum */
    IN_LEADERS_SNAPSHOT, /* while it runs, and another node falls far behind */
    IN_MEMORY,           /* of a follower, to which people then hand the leadership */
    WHERE_COUNT
};

static struct {
    struct sim_node *victim;
    enum where where;
    uint64_t wrong_since_us; /* 0: the victim's state is sound */
    uint32_t victims;        /* bits of all nodes that were hit */
} damage;                    /* a process lives through one world at a time */

static bool is_staged(const struct sim *sim) {
    return sim->options.staging == STAGING_DAMAGED_STATES;
}

static bool has_wrong_address(const struct state *state) {
    return state->spec.service_count > 0 &&
           !text_equal(state->spec.services[0].records[0].value[STANDBY].text,
                       world_addresses[STANDBY]);
}

bool damage_has_hit(const struct sim_node *node, const struct state *state) {
    return is_staged(node->sim) && node == damage.victim &&
           (has_wrong_address(state) || node->daemon->replica->trust == TRUST_DAMAGED);
}

static size_t last_digit(void) {
    return strlen(world_addresses[STANDBY]) - 1;
}

/* Returns the address in the node's snapshot. The first one there is the spec's. */
static char *find_address(const struct sim_node *node) {
    const struct disk_snapshot *snapshot = &node->disk.snapshot;
    const char *address = world_addresses[STANDBY];
    return node->disk.has_snapshot
               ? memmem(snapshot->bytes, snapshot->size_bytes, address, strlen(address))
               : NULL;
}

static bool is_sound(const struct sim_node *node) {
    const struct replica *replica = node_replica(node);
    return node_state(node) != NULL && node->daemon->was_caught_up && find_address(node) != NULL &&
           node->disk.requests == NULL && !replica->put.active &&
           snapshot_check(node->disk.snapshot.bytes, node->disk.snapshot.size_bytes) ==
               SNAPSHOT_INTACT &&
           replica->raft.legacy.snapshot_threshold == replica->snapshot_threshold;
}

static void restart_all(struct sim *sim) {
    struct disk_snapshot *snapshot = &damage.victim->disk.snapshot;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        node_kill(&sim->nodes[i], "all are stopped");
    }
    find_address(damage.victim)[last_digit()] ^= FLIP;
    if (damage.where == IN_OLD_SNAPSHOT) {
        snapshot->size_bytes -= SNAPSHOT_HEAD_BYTES;
        memmove(snapshot->bytes, (char *)snapshot->bytes + SNAPSHOT_HEAD_BYTES,
                snapshot->size_bytes);
    }
    for (uint32_t i = 0; i < sim->node_count; i++) {
        node_start(&sim->nodes[i]);
    }
}

/* The next snapshot would mend the damage, so the bit flips when a laggard's link comes back. */
static void on_laggard_back(void *context) {
    struct sim *sim = context;
    struct sim_node *node = damage.victim;
    char *address = find_address(node);
    if (sim->faults_on && address != NULL && node == people_leader(sim)) {
        address[last_digit()] ^= FLIP;
    }
}

static void cut_off(struct sim_node *laggard) {
    struct sim *sim = laggard->sim;
    uint64_t until_us = sim->now_us + 8 * SIM_SECOND;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        if (i != laggard->place) {
            sim->cut_until_us[laggard->place][i] = sim->cut_until_us[i][laggard->place] = until_us;
            transport_break(laggard, &sim->nodes[i]);
        }
    }
    sim_at(sim, until_us, on_laggard_back, sim);
}

static void strike(struct sim *sim, struct sim_node *leader) {
    static const char *const words[WHERE_COUNT] = {
        "its snapshot", "its snapshot without a checksum", "its snapshot, soon", "its memory"};
    uint64_t step = chance_between(&sim->chance, 1, sim->node_count - 1);
    struct sim_node *follower = &sim->nodes[(leader->place + step) % sim->node_count];
    damage.where = (enum where)chance_below(&sim->chance, WHERE_COUNT);
    damage.victim = damage.where == IN_LEADERS_SNAPSHOT ? leader : follower;
    damage.victims |= UINT32_C(1) << damage.victim->place;
    sim_say(sim, damage.victim->name, "a bit flips in %s", words[damage.where]);
    sim_count(sim, SIM_STATE_DAMAGED);
    if (damage.where == IN_LEADERS_SNAPSHOT) {
        cut_off(follower);
    } else if (damage.where == IN_MEMORY) {
        struct replica *replica = node_replica(follower);
        replica->state->spec.services[0].records[0].value[STANDBY].text[last_digit()] ^= FLIP;
        replica->has_digest = false;
        people_transfer_to(follower);
    } else {
        restart_all(sim);
    }
}

/* The history names no node that was never hit. */
static void judge_names(struct sim *sim, const struct state *state) {
    for (uint64_t e = 0; e < state->event_count && e < EVENT_MAX; e++) {
        for (uint32_t i = 0; i < sim->node_count && state->events[e].kind == EVENT_DAMAGED; i++) {
            if ((damage.victims >> i & 1) == 0 &&
                text_equal(state->events[e].subject, sim->nodes[i].name)) {
                sim_broken(sim, CONTAINED, "%s is sound, and is named", sim->nodes[i].name);
            }
        }
    }
}

static void on_look(void *context) {
    struct sim *sim = context;
    struct sim_node *leader = people_leader(sim);
    bool may_strike = leader != NULL && sim->faults_on && !sim->last_failure.is_near;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        may_strike = may_strike && is_sound(&sim->nodes[i]) &&
                     sim->cut_until_us[i][leader->place] < sim->now_us;
    }
    if (may_strike) {
        judge_names(sim, node_state(leader));
    }
    if (may_strike && chance_below(&sim->chance, 3) == 0) {
        strike(sim, leader);
    }
    if (sim->healed_us == 0) {
        sim_at(sim, sim->now_us + LOOK_US, on_look, sim);
    }
}

void damage_begin(struct sim *sim) {
    memset(&damage, 0, sizeof damage);
    /* With a node away, the victim and one other would be two states without a majority. */
    sim->options.without[SIM_REGION_KILLED] = true;
    sim->options.without[SIM_REGION_STALLED] = true;
    sim->options.without[SIM_REGION_CUT] = true;
    sim->snapshot_threshold = 8;
    sim_at(sim, LOOK_US, on_look, sim);
}

void damage_judge(struct sim_node *node) {
    struct sim *sim = node->sim;
    const struct replica *replica = node_replica(node);
    if (!is_staged(sim) || node != damage.victim) {
        if (replica->trust == TRUST_DAMAGED ||
            (is_staged(sim) && has_wrong_address(replica->state))) {
            sim_broken(sim, CONTAINED, "%s was sound, and has lost its state", node->name);
        }
        return;
    }
    if (!damage_has_hit(node, replica->state)) {
        damage.wrong_since_us = 0;
        return;
    }
    const struct view *view = parts_view(node);
    damage.wrong_since_us = damage.wrong_since_us != 0 ? damage.wrong_since_us : sim->now_us;
    if (replica->leadership.phase == LEADERSHIP_ANNOUNCED) {
        sim_broken(sim, CONTAINED, "%s acts as the leader", node->name);
    } else if (damage.where != IN_MEMORY && view != NULL && view->has_state) {
        sim_broken(sim, CONTAINED, "%s gives routing answers", node->name);
    } else if (sim->now_us - damage.wrong_since_us > MENDED_WITHIN_US) {
        sim_broken(sim, CONTAINED, "%s gets no sound state", node->name);
    }
}
