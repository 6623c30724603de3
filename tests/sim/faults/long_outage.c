/* The standstill has no long override, no wrong clock and seldom a group without a quorum. So half
 * of the worlds end with an outage that meets one of these, for judge/outages.c. The world ends as
 * soon as people have been told. */
#include <stdlib.h>

#include "base/text.h"
#include "judge/pages.h"
#include "world.h"

#define SALT UINT64_C(0x6f757461)
#define WITNESS_REGION 2
#define HOUR_MS 3600000
#define FOR_GOOD_US (3600 * SIM_SECOND)
#define COMMITTED_US (2 * SIM_SECOND)
#define ASKS_MAX 4 /* the newest version refuses some reasons */

/* What keeps the services where they are. */
#define OBSTACLE_TABLE(X)                                                                          \
    X(OLD_VETO, "an older veto")                                                                   \
    X(NEW_VETO, "a veto of this outage")                                                           \
    X(PAUSE, "a pause")                                                                            \
    X(MAINTENANCE, "maintenance of the active region")                                             \
    X(WITNESS_AWAY, "the witness is away")                                                         \
    X(CLOCKS, "the clocks differ")

enum obstacle {
#define X(name, text) OBSTACLE_##name,
    OBSTACLE_TABLE(X)
#undef X
        OBSTACLE_COUNT
};

static const char *const obstacle_texts[] = {
#define X(name, text) text,
    OBSTACLE_TABLE(X)
#undef X
};

/* Of all services, for an hour. */
struct order {
    enum override_kind kind;
    enum people_wish wish;
    const char *region; /* NULL: none */
};

static void on_order(void *context) {
    const struct order *order = context;
    struct sim_node *node = sim_current();
    struct command *command = calloc(1, sizeof *command);
    if (command == NULL) {
        abort();
    }
    command->kind = COMMAND_OVERRIDE;
    command->override.kind = order->kind;
    (void)TEXT_COPY(command->override.region, order->region == NULL ? "" : order->region);
    command->override.until_ms = clock_wall_ms(&node->clock) + HOUR_MS;
    people_ask(node, order->wish, true, command, NULL);
}

static void give(struct sim *sim, struct order order) {
    static struct order given;
    given = order;
    for (uint32_t asks = 0; asks < ASKS_MAX; asks++) {
        struct sim_node *leader = people_leader(sim);
        if (leader == NULL ||
            state_override(node_state(leader), order.kind, NULL, order.region) != NULL) {
            return;
        }
        sim_at_node(leader, sim->now_us, on_order, &given, false);
        world_run_until(sim, sim->now_us + COMMITTED_US / ASKS_MAX);
    }
}

static void put_in_the_way(struct sim *sim, enum obstacle obstacle, uint32_t region) {
    uint64_t until_us = sim->now_us + FOR_GOOD_US;
    switch (obstacle) {
    case OBSTACLE_OLD_VETO:
        give(sim, (struct order){OVERRIDE_VETO, WISH_VETO, NULL});
        break;
    case OBSTACLE_PAUSE:
        give(sim, (struct order){OVERRIDE_PAUSE, WISH_PAUSE, NULL});
        break;
    case OBSTACLE_MAINTENANCE:
        give(sim, (struct order){OVERRIDE_MAINTENANCE, WISH_MAINTENANCE, world_regions[region]});
        break;
    case OBSTACLE_WITNESS_AWAY:
        region_falls(sim, region == WITNESS_REGION ? 1 : WITNESS_REGION, REGION_KILLED, until_us);
        break;
    case OBSTACLE_CLOCKS:
        for (uint32_t n = 0; n < sim->node_count; n++) {
            sim->nodes[n].wall_offset_ms = -(int64_t)n * HOUR_MS;
        }
        break;
    default:
        return;
    }
    world_run_until(sim, sim->now_us + COMMITTED_US);
}

static bool all_are_told(struct sim *sim) {
    for (uint32_t s = 0; s < sim->service_count; s++) {
        if (sim->outages[s].since_us != 0 && !judge_outage_is_told(sim, s)) {
            return false;
        }
    }
    return true;
}

/* Whoever was paged vetoes the move, and must be left in peace. */
static void veto_when_paged(struct sim *sim, uint32_t s, uint64_t end_us) {
    const char *name = world_services[s];
    uint64_t since_us = sim->now_us;
    while (sim->now_us < end_us &&
           (pages_about(sim->pages, name, since_us) & ALARM_BIT(ALARM_SUSPECT)) == 0) {
        world_run_until(sim, sim->now_us + 100 * SIM_MS);
    }
    world_run_until(sim, sim->now_us + SIM_SECOND); /* every node has paged */
    give(sim, (struct order){OVERRIDE_VETO, WISH_VETO, NULL});
    const struct state *state = world_newest_state(sim);
    if (sim->now_us >= end_us || !state->services[s].suspect.open ||
        execution_is_open(&state->services[s].execution) ||
        state_override(state, OVERRIDE_VETO, name, NULL) == NULL) {
        return;
    }
    uint64_t vetoed_window = state->services[s].suspect.index;
    world_run_until(sim, sim->now_us + COMMITTED_US);
    since_us = sim->now_us;
    world_run_until(sim, sim->now_us + 35 * SIM_SECOND); /* `down` pages after 30 s */
    uint64_t again = ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_SUSPECT);
    /* The window may have been one of the trouble before. Then the veto is older than the outage.
     */
    state = world_newest_state(sim);
    bool is_same = state != NULL && state->services[s].suspect.index == vetoed_window;
    if (is_same && (pages_about(sim->pages, name, since_us) & again) != 0) {
        sim_broken(sim, "a vetoed outage is told once (30)", "%s is still paged", name);
    }
}

void long_outage(struct sim *sim) {
    struct chance chance;
    chance_seed(&chance, sim->options.seed ^ (uint64_t)sim->options.salt << 48 ^ SALT);
    const struct state *state = world_newest_state(sim);
    uint32_t s = (uint32_t)chance_below(&chance, sim->service_count);
    if (chance_below(&chance, 2) == 0 || !world_has(sim, SIM_LONG_OUTAGE) || state == NULL ||
        !service_is_managed(&state->services[s])) {
        return;
    }
    uint32_t region = state->services[s].active;
    enum obstacle obstacle = (enum obstacle)chance_below(&chance, OBSTACLE_COUNT);
    enum region_fall how = (enum region_fall)chance_below(&chance, REGION_FALL_COUNT);
    sim_say(sim, "world", "a long outage: %s", obstacle_texts[obstacle]);
    put_in_the_way(sim, obstacle, region);
    region_falls(sim, region, obstacle == OBSTACLE_NEW_VETO ? REGION_SERVICES : how,
                 sim->now_us + FOR_GOOD_US);
    uint64_t end_us = sim->now_us + 3 * judge_outage_within_us(sim, s);
    if (obstacle == OBSTACLE_NEW_VETO) {
        veto_when_paged(sim, s, end_us);
    }
    do {
        world_run_until(sim, sim->now_us + SIM_SECOND);
    } while (sim->now_us < end_us && !all_are_told(sim));
    if (sim->outages[s].since_us != 0 && judge_outage_is_told(sim, s)) {
        sim_count(sim, SIM_LONG_OUTAGE);
    }
}
