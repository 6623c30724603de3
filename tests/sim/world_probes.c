/* What the probes of each node find, and the world's record of it. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "world.h"

static uint32_t region_place(const char *url) {
    for (uint32_t r = 0; r < WORLD_REGION_MAX; r++) {
        if (strstr(url, world_regions[r]) != NULL) {
            return r;
        }
    }
    return 0;
}

static uint32_t check_place(const char *name) {
    uint32_t place = 0;
    while (!text_equal(world_checks[place].name, name)) {
        place++;
        assert(place < WORLD_CHECK_MAX);
    }
    return place;
}

static void note_bad(struct seen *seen, uint32_t check, const struct probe_target *target,
                     uint64_t start_us) {
    uint64_t *failed_us = seen->failed_us[check];
    memmove(failed_us + 1, failed_us, (CHECK_RUN_MAX - 1) * sizeof *failed_us);
    failed_us[0] = start_us;
    if (!world_checks[check].critical) {
        return;
    }
    uint64_t next_ms = target->interval_ms * UINT64_C(11) / 10;
    next_ms = next_ms > target->timeout_ms ? next_ms : target->timeout_ms;
    uint64_t due_us = (next_ms + target->timeout_ms + 1000) * 1005; /* stopwatches may be slow */
    seen->last_bad[check] = (struct seen_failure){start_us, start_us + due_us};
    if (failed_us[target->fall - 1] > seen->down_us) {
        seen->down_us = failed_us[target->fall - 1];
    }
}

static void note_good(struct seen *seen, uint32_t check) {
    memset(seen->failed_us[check], 0, sizeof seen->failed_us[check]);
}

void world_probed(struct sim_node *node, const struct probe_target *target,
                  enum probe_result_code code, uint64_t start_us) {
    struct seen *seen = &node->sim->seen[node->place][target->service][region_place(target->url)];
    if (target->critical) {
        truth_note_probe(node, target->service, region_place(target->url), code != PROBE_OK,
                         start_us);
    }
    if (code == PROBE_OK) {
        note_good(seen, check_place(target->check));
    } else {
        note_bad(seen, check_place(target->check), target, start_us);
    }
}

void world_fed(struct sim_node *node, const struct probe_target *target,
               const struct probe_result *result) {
    struct seen *seen = &node->sim->seen_of_set[node->place][target->region];
    /* By a stopwatch that may run fast: no more than it really took. */
    uint64_t took_us = (result->finish_ms - result->start_ms) * 990;
    switch (probe_result_kind(result->code)) {
    case PROBE_KIND_OK:
        note_good(seen, 0);
        break;
    case PROBE_KIND_FAIL:
        note_bad(seen, 0, target, node->sim->now_us - took_us);
        /* A set that the service doesn't steer is the same for all regions. */
        if (node->sim->set_steer != MONGO_STEER_NONE) {
            truth_note_probe(node, 0, target->region, true, node->sim->now_us - took_us);
        }
        break;
    default:
        break;
    }
}

static bool serves(const struct sim_node *node, uint32_t region) {
    const struct sim *sim = node->sim;
    return sim->now_us >= sim->region_down_until_us[region] &&
           sim->now_us >= sim->unseen_until_us[node->place][region] &&
           (sim->lasting.without_checks[node->place] >> region & 1) == 0 &&
           !regions_are_apart(sim, world_region_of(node), region);
}

/* How long the answer takes. */
static uint64_t answer_us(struct sim *sim, uint32_t region, uint32_t check, uint64_t timeout_us) {
    bool slow = sim->now_us < sim->region_slow_until_us[region] &&
                (sim->slow_checks[region] >> check & 1) != 0;
    uint64_t least_us = timeout_us * sim->slow_percent[region] / 100;
    return slow ? chance_between(&sim->chance, least_us, least_us + timeout_us / 2)
                : chance_between(&sim->chance, 500, 20000);
}

static enum probe_result_code answer(struct sim_node *node, uint32_t service, uint32_t region,
                                     uint32_t check, uint64_t timeout_us, uint64_t *ret_took_us) {
    struct sim *sim = node->sim;
    bool runs = serves(node, region) && !sim->truth.regions[service][region].lacks_copies &&
                !night_fails_check(sim, region, check) &&
                !chance_hits(&sim->chance, regions_failing_percent(sim, region) * 10000);
    enum probe_result_code told = runs ? story_probe(node, region) : PROBE_OK;
    if (told != PROBE_OK) {
        *ret_took_us = told == PROBE_TIMEOUT ? timeout_us : 1000;
        return told;
    }
    if (runs) {
        uint64_t took_us = answer_us(sim, region, check, timeout_us);
        *ret_took_us = took_us < timeout_us ? took_us : timeout_us;
        return took_us < timeout_us ? PROBE_OK : PROBE_TIMEOUT;
    }
    bool refused = sim->failing == FAILING_BY_CHANCE ? chance_below(&sim->chance, 2) == 0
                                                     : sim->failing == FAILING_AT_ONCE;
    *ret_took_us = refused ? 1000 : timeout_us;
    return refused ? PROBE_REFUSED : PROBE_TIMEOUT;
}

enum probe_result_code world_probe(struct sim_node *node, const struct probe_target *target,
                                   uint64_t *ret_took_us) {
    uint32_t region = region_place(target->url);
    uint32_t check = check_place(target->check);
    enum probe_result_code code =
        answer(node, target->service, region, check, target->timeout_ms * SIM_MS, ret_took_us);
    if (check == 0) {
        node->sim->seen[node->place][target->service][region].is_failing = code != PROBE_OK;
    }
    return code;
}

bool world_reaches_control(const struct sim_node *node) {
    const struct sim *sim = node->sim;
    bool apart = sim->now_us < sim->region_cut_until_us[world_region_of(node)] ||
                 sim->now_us < sim->control_lost_until_us[node->place];
    for (uint32_t i = 0; i < sim->node_count && !apart; i++) {
        if (i != node->place && sim->nodes[i].wanted && !world_is_cut(sim, node, &sim->nodes[i])) {
            return true;
        }
    }
    return false; /* its region or its way out is cut off, or it is from everybody */
}
