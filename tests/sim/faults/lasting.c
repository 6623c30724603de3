#include "lasting.h"

#include "base/text.h"
#include "machine/transport.h"
#include "set/set.h"
#include "world.h"

#define FOR_EVER_US (100000 * SIM_SECOND)
#define SERVING_REGIONS 2
#define FOREIGN_ADDRESS "198.51.100.7"

const char *lasting_text(enum lasting_fault fault) {
    static const char *const texts[] = {
#define X(name, text) text,
        LASTING_TABLE(X)
#undef X
    };
    return texts[fault];
}

static bool can_happen(const struct sim *sim, enum lasting_fault fault) {
    switch (fault) {
    case LASTING_MEMBER_DEAD:
    case LASTING_MEMBER_LAGS:
    case LASTING_MEMBERS_CUT:
        return sim->set != NULL;
    case LASTING_CLUSTER_REFUSES:
    case LASTING_PEAK_UNREAD:
        return sim->clusters != NULL;
    case LASTING_INSIDE_UNREACHED:
        return sim->set != NULL || sim->clusters != NULL;
    default:
        return true;
    }
}

enum lasting_fault lasting_draw(struct sim *sim) {
    enum lasting_fault fault;
    do {
        fault = (enum lasting_fault)chance_below(&sim->chance, LASTING_COUNT);
    } while (!can_happen(sim, fault));
    return fault;
}

bool lasting_is_from_the_start(enum lasting_fault fault) {
    return fault == LASTING_PEAK_UNREAD;
}

static uint32_t draw_below(struct sim *sim, uint32_t bound) {
    return (uint32_t)chance_below(&sim->chance, bound);
}

static void cut(struct sim_node *from, struct sim_node *to) {
    sim_say(from->sim, "network", "loses what %s says to %s", from->name, to->name);
    from->sim->cut_until_us[from->place][to->place] = FOR_EVER_US;
    transport_break(from, to);
}

static void plant_on_node(struct sim_node *node, enum lasting_fault fault) {
    struct sim *sim = node->sim;
    uint32_t other_place = node->place + 1 + draw_below(sim, sim->node_count - 1);
    struct sim_node *other = &sim->nodes[other_place % sim->node_count];
    uint32_t region = draw_below(sim, SET_REGION_COUNT);
    sim_say(sim, node->name, "has the fault %s", lasting_text(fault));
    switch (fault) {
    case LASTING_NODE_DEAD:
        node->wanted = false;
        node_kill(node, "for good");
        break;
    case LASTING_NODE_STOPPED:
        if (node->alive) {
            faults_stop_node(node, FOR_EVER_US);
        }
        break;
    case LASTING_DISK_FULL:
        node->disk.full_until_us = FOR_EVER_US;
        node->disk.has_segments = draw_below(sim, 2) == 0;
        break;
    case LASTING_CLOCK_WRONG:
        node->wall_offset_ms = (draw_below(sim, 2) == 0 ? 1 : -1) *
                               (int64_t)chance_between(&sim->chance, 10000, 3600000);
        break;
    case LASTING_LINK_CUT:
        cut(other, node);
        cut(node, other);
        break;
    case LASTING_LINK_ONE_WAY:
        cut(node, other);
        break;
    case LASTING_REGION_UNSEEN:
        region = draw_below(sim, SERVING_REGIONS);
        sim_say(sim, node->name, "doesn't reach %s", world_regions[region]);
        sim->unseen_until_us[node->place][region] = FOR_EVER_US;
        break;
    case LASTING_CHECKS_UNREACHED:
        region = draw_below(sim, SERVING_REGIONS);
        sim_say(sim, node->name, "reaches no health check in %s", world_regions[region]);
        sim->lasting.without_checks[node->place] |= 1U << region;
        break;
    case LASTING_INSIDE_UNREACHED:
        sim_say(sim, node->name, "reaches no member and no cluster in %s", world_regions[region]);
        sim->lasting.without_inside[node->place] |= 1U << region;
        break;
    case LASTING_ZONES_UNREACHED:
        sim->lasting.without_zones |= 1U << node->place;
        break;
    default:
        /* Nobody can see this fault coming, so one node at most has it: another one must lead. */
        sim->lasting.routed_by_home = 1U << node->place;
        break;
    }
}

void lasting_plant(struct sim *sim, enum lasting_fault fault) {
    sim->lasting.zones_hang = draw_below(sim, 2) == 0;
    switch (fault) {
    case LASTING_RECORD_CHANGED:
        target_edit_record(sim->target, draw_below(sim, sim->zone_count), "svc1", FOREIGN_ADDRESS);
        break;
    case LASTING_MEMBER_DEAD:
        set_plant(sim->set, SIM_MEMBER_KILLED, FOR_EVER_US);
        break;
    case LASTING_MEMBER_LAGS:
        set_plant(sim->set, SIM_MEMBER_LAGS, FOR_EVER_US);
        break;
    case LASTING_MEMBERS_CUT:
        set_plant(sim->set, SIM_MEMBERS_CUT, FOR_EVER_US);
        break;
    case LASTING_CLUSTER_REFUSES:
        clusters_refuse(sim->clusters, draw_below(sim, SERVING_REGIONS));
        break;
    case LASTING_PEAK_UNREAD:
        clusters_refuse(sim->clusters, 0);
        break;
    default:
        plant_on_node(&sim->nodes[draw_below(sim, sim->node_count)], fault);
        break;
    }
}

void lasting_on_death_of_region(struct sim *sim) {
    sim->lasting.without_zones |= sim->lasting.routed_by_home;
}

void lasting_mend(struct sim *sim) {
    sim->lasting = (struct sim_lasting){0};
    for (uint32_t n = 0; n < sim->node_count; n++) {
        sim->nodes[n].wanted = true;
    }
    for (uint32_t z = 0; z < sim->zone_count; z++) {
        char address[64];
        target_address(sim->target, z, "svc1", address);
        if (text_equal(address, FOREIGN_ADDRESS)) {
            target_edit_record(sim->target, z, "svc1", "192.0.2.1");
        }
    }
    faults_heal(sim);
}

uint32_t lasting_hang_zones_for_all(struct sim *sim, uint32_t seconds) {
    const struct sim_node *last = people_leader(sim);
    uint32_t changes = 0;
    sim_say(sim, "route53", "lets half of all requests hang for %u s", seconds);
    sim->lasting.zones_hang = true;
    for (uint32_t second = 0; second < seconds; second++) {
        sim->lasting.without_zones = draw_below(sim, 1U << sim->node_count);
        world_run_until(sim, sim->now_us + SIM_SECOND);
        const struct sim_node *leader = people_leader(sim);
        changes += leader != NULL && leader != last;
        last = leader != NULL ? leader : last;
    }
    sim->lasting.without_zones = 0;
    return changes;
}
