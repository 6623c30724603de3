/* Stagings: what matters about some mistakes is one moment that chance hardly ever meets. In a
 * world with a staging little else happens: those who could go wrong in that moment are brought
 * into it again and again. */
#include <string.h>

#include "set/set.h"
#include "world.h"

#define LOSS_EVERY_US (60 * SIM_SECOND)
#define SLOW_NODE 2

static const char *const staging_texts[] = {
#define X(name, text) text,
    SIM_STAGING_TABLE(X)
#undef X
};

const char *sim_staging_text(enum sim_staging staging) {
    return staging_texts[staging];
}

bool staging_is_of_set(const struct sim *sim) {
    enum sim_staging staging = sim->options.staging;
    return staging != STAGING_NONE && staging != STAGING_SNAPSHOTS &&
           staging != STAGING_RESTARTS_ALONE && staging != STAGING_OLD_RECORDS &&
           !staging_is_mix(staging) && !night_is_staged(staging);
}

static bool loses_majority(const struct sim *sim) {
    return staging_is_of_set(sim) && sim->options.staging != STAGING_WRITE_INHERITED;
}

/* --- snapshots: what a node's log has and it doesn't know to be committed --- */

/* One node is always behind with its disk, and takes a snapshot whenever it can. All that waits to
 * be written when it dies is there afterwards. */
static void draw_snapshots(struct sim *sim) {
    sim->every_us[SIM_OPERATOR] = 200 * SIM_MS;
    sim->every_us[SIM_NODE_ADDED] = 8 * SIM_SECOND;
    sim->every_us[SIM_NODE_REMOVED] = 12 * SIM_SECOND;
    sim->unwished = ~(UINT32_C(1) << WISH_VETO | UINT32_C(1) << WISH_END);
    sim->options.without[SIM_DISK_LOST] = true;
    sim->options.without[SIM_DISK_TORN] = true;
    sim->member_count = 3;
    sim->node_count = SIM_NODE_MAX;
    sim->disk_most_us = 2500;
    sim->snapshot_threshold = 200;
    sim->slow_disk_until_us[SLOW_NODE] = UINT64_MAX;
}

uint32_t staging_snapshot_threshold(const struct sim_node *node) {
    bool each = node->sim->options.staging == STAGING_SNAPSHOTS && node->place == SLOW_NODE;
    return each ? 1 : node->sim->snapshot_threshold;
}

static void on_death(void *context) {
    struct sim_node *node = context;
    if (node->sim->faults_on && node->alive) {
        sim_count(node->sim, SIM_CRASH);
        node_kill(node, "kill -9");
    }
}

/* Two changes are in its log by then, and how far they are committed only its memory knows. */
void staging_at_change(struct sim_node *node) {
    struct sim *sim = node->sim;
    if (sim->options.staging == STAGING_SNAPSHOTS && node->place == SLOW_NODE) {
        sim_at(sim, sim->now_us + chance_between(&sim->chance, 10, 60) * SIM_MS, on_death, node);
    }
}

/* --- restarts-alone: a node with a slow disk dies as its routing answers change --- */

static void draw_restarts(struct sim *sim) {
    sim->every_us[SIM_OPERATOR] = 2 * SIM_SECOND;
    sim->member_count = 3;
    sim->node_count = 3;
    sim->slow_disk_until_us[SLOW_NODE] = UINT64_MAX;
}

void staging_at_routes(struct sim_node *node) {
    struct sim *sim = node->sim;
    if (sim->options.staging == STAGING_RESTARTS_ALONE && node->place == SLOW_NODE &&
        chance_below(&sim->chance, 2) == 0) {
        uint64_t most_ms = chance_below(&sim->chance, 2) == 0 ? 100 : 3000;
        sim_at(sim, sim->now_us + chance_between(&sim->chance, 1, most_ms) * SIM_MS, on_death,
               node);
    }
}

/* It comes back soon, or after about a minute, and finds nobody. */
uint64_t staging_away_us(const struct sim_node *node, uint64_t drawn_us) {
    struct sim *sim = node->sim;
    if (sim->options.staging != STAGING_RESTARTS_ALONE || !sim->faults_on) {
        return drawn_us;
    }
    bool is_long = chance_below(&sim->chance, 4) == 0;
    uint64_t away_us =
        chance_between(&sim->chance, is_long ? 50 : 1, is_long ? 75 : 3) * SIM_SECOND;
    uint64_t until_us = sim->now_us + away_us + chance_between(&sim->chance, 2, 12) * SIM_SECOND;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        if (i != node->place) {
            sim->cut_until_us[node->place][i] = sim->cut_until_us[i][node->place] = until_us;
        }
    }
    return away_us;
}

/* --- readmitted-dies: a member dies before the config that readmits it is sent --- */

/* The member stays dead, also after the healing, until the readmission has ended without it. */
static void keep_readmitted_dead(void *context) {
    struct sim *sim = context;
    const struct state *state = world_newest_state(sim);
    const struct execution *execution = state == NULL ? NULL : &state->services[0].execution;
    if (execution != NULL && execution->kind == EXECUTION_READMIT && execution_is_open(execution)) {
        set_restart(sim->set, execution->mongo.readmit); /* it would start after a second */
        sim_at(sim, sim->now_us + SIM_SECOND / 2, keep_readmitted_dead, sim);
    }
}

void staging_at_readmission(struct sim *sim) {
    if (sim->options.staging == STAGING_READMITTED_DIES && sim->faults_on) {
        sim_at(sim, sim->now_us, keep_readmitted_dead, sim);
    }
}

void staging_draw(struct sim *sim) {
    if (sim->options.staging == STAGING_NONE) {
        return;
    }
    if (sim->options.staging == STAGING_OLD_RECORDS) {
        old_records_draw(sim);
        return;
    }
    memset(sim->every_us, 0, sizeof sim->every_us);
    memset(sim->per_million, 0, sizeof sim->per_million);
    sim->falls_often = false;
    sim->unwished = ~(UINT32_C(1) << WISH_FAILOVER | UINT32_C(1) << WISH_SWITCHOVER);
    sim->set_checks_writes = true;
    if (loses_majority(sim)) {
        sim->every_us[SIM_MAJORITY_LOST] = LOSS_EVERY_US;
        sim->unwished = UINT32_MAX;
    } else if (sim->options.staging == STAGING_SNAPSHOTS) {
        draw_snapshots(sim);
    } else if (sim->options.staging == STAGING_RESTARTS_ALONE) {
        draw_restarts(sim);
    } else if (staging_is_mix(sim->options.staging)) {
        staging_draw_mix(sim);
    }
}
