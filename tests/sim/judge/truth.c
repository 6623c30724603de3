#include "truth.h"

#include <stdlib.h>

#include "base/number.h"
#include "set/set.h"
#include "world.h"

#define CLOCK_WRONG_MS 1000
#define REPORTS_US (3 * SIM_SECOND) /* a report, and a TICK */
#define COMMITS 10                  /* that stand between a probe and what follows from it */

const char *truth_lack_text(enum truth_lack lack) {
    static const char *const texts[] = {
        [LACKS_NOTHING] = "it serves them",
        [LACKS_REGION] = "it is down",
        [LACKS_LEASE] = "it has no lease",
        [LACKS_DATABASE] = "the replica set has no primary",
        [LACKS_STORE] = "its store is read-only",
    };
    return texts[lack];
}

/* --- regions --- */

static uint64_t round_ms(uint64_t interval_ms, uint64_t timeout_ms) {
    return larger(interval_ms * 11 / 10, timeout_ms);
}

uint64_t truth_notice_us(const struct sim *sim, const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct spec_mongo *mongo = &spec->mongo;
    uint64_t most_ms = 0;
    for (uint32_t c = 0; c < spec->check_count; c++) {
        const struct spec_check *check = &spec->checks[c];
        uint64_t ms =
            larger(check->fall, check->rise) * round_ms(check->interval_ms, check->timeout_ms);
        most_ms = larger(most_ms, check->critical ? ms + check->timeout_ms : 0);
    }
    if (mongo->used) {
        uint64_t ms =
            larger(mongo->fall, mongo->rise) * round_ms(mongo->interval_ms, mongo->timeout_ms);
        most_ms = larger(most_ms, ms + mongo->timeout_ms);
    }
    return most_ms * 1005 + REPORTS_US + COMMITS * sim->disk_most_us;
}

static uint64_t find_memory_us(const struct sim *sim, const struct state *state, uint32_t s) {
    const struct spec_service *spec = &state->spec.services[s];
    uint64_t most_us = truth_notice_us(sim, state, s);
    for (uint32_t c = 0; c < spec->check_count; c++) {
        const struct spec_check *check = &spec->checks[c];
        uint64_t probes = check->errors_window_ms / check->interval_ms;
        most_us =
            larger(most_us, probes * round_ms(check->interval_ms, check->timeout_ms) * SIM_MS);
    }
    return most_us;
}

static void note_trouble(struct sim *sim, uint32_t s, uint32_t r, uint64_t since_us) {
    struct region_truth *region = &sim->truth.regions[s][r];
    if (region->trouble_us == 0 || since_us > region->trouble_us + sim->truth.memory_us[s]) {
        region->trouble_since_us = since_us;
    }
    if (region->trouble_us == 0 ||
        since_us + REPORTS_US > region->trouble_us + sim->truth.notice_us[s]) {
        region->failing_since_us = since_us;
    }
    region->trouble_us = sim->now_us;
}

static void note_alive(struct region_truth *region, uint64_t since_us) {
    if (region->down_since_us != 0 && region->down_since_us <= since_us) {
        region->outage_begin_us = region->down_since_us;
        region->outage_end_us = since_us;
        region->down_since_us = 0;
    }
}

void truth_note_probe(struct sim_node *node, uint32_t service, uint32_t region, bool has_failed,
                      uint64_t start_us) {
    struct sim *sim = node->sim;
    bool is_cut_off = start_us < sim->region_cut_until_us[world_region_of(node)];
    if (is_cut_off) {
        return; /* its probes of other regions fail although those regions are well */
    }
    if (has_failed) {
        note_trouble(sim, service, region, start_us);
    } else {
        note_alive(&sim->truth.regions[service][region], start_us);
    }
}

static void look_at_region(struct sim *sim, const struct state *state, uint32_t s, uint32_t r) {
    struct region_truth *region = &sim->truth.regions[s][r];
    region->lacks_copies = state->spec.services[s].checks[0].standby == STANDBY_SKIP &&
                           clusters_copies_percent(sim->clusters, s, r) == 0;
    if (judge_is_up(sim, r) && regions_failing_percent(sim, r) < 100 && !region->lacks_copies) {
        note_alive(region, sim->now_us);
    } else {
        region->down_since_us = region->down_since_us == 0 ? sim->now_us : region->down_since_us;
    }
    if (region->down_since_us != 0 || regions_failing_percent(sim, r) > 0) {
        note_trouble(sim, s, r, sim->now_us);
    }
}

uint64_t truth_down_us(const struct sim *sim, uint32_t service, uint32_t region) {
    uint64_t since_us = sim->truth.regions[service][region].down_since_us;
    return since_us == 0 ? 0 : sim->now_us - since_us;
}

uint64_t truth_fine_us(const struct sim *sim, uint32_t service, uint32_t region) {
    return sim->now_us - sim->truth.regions[service][region].trouble_us;
}

/* --- the group --- */

static bool reaches_everything(const struct sim_node *node) {
    const struct sim *sim = node->sim;
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        if (sim->now_us < sim->unseen_until_us[node->place][r]) {
            return false;
        }
    }
    return world_reaches_control(node) && sim->lasting.without_checks[node->place] == 0 &&
           sim->lasting.without_inside[node->place] == 0 &&
           (sim->lasting.without_zones >> node->place & 1) == 0;
}

static bool works_well(const struct sim_node *node, const struct sim_node *leader) {
    const struct sim *sim = node->sim;
    const struct state *own = node_state(node);
    bool is_linked =
        node == leader || !(world_is_cut(sim, node, leader) || world_is_cut(sim, leader, node) ||
                            world_is_slow(node, leader) || world_is_slow(leader, node));
    return own != NULL && !node->stalled && is_linked &&
           llabs(node->wall_offset_ms) < CLOCK_WRONG_MS && reaches_everything(node) &&
           own->spec_index == sim->truth.spec_index && !disk_is_full(&node->disk) &&
           !disk_is_stuck(&node->disk) && sim->now_us >= sim->slow_disk_until_us[node->place];
}

static void look_at_clocks(struct sim *sim) {
    int64_t sum_ms = 0;
    for (uint32_t n = 0; n < sim->node_count; n++) {
        sum_ms += sim->nodes[n].wall_offset_ms;
    }
    if (sum_ms != sim->truth.clock_offsets_ms) {
        sim->truth.clock_offsets_ms = sum_ms;
        sim->truth.clocks_jumped_us = sim->now_us;
    }
}

static void look_at_group(struct sim *sim, const struct state *state) {
    struct sim_truth *truth = &sim->truth;
    const struct sim_node *leader = world_find_node(sim, state->leader_id);
    bool is_same = truth->leader_index == state->leader_index &&
                   truth->spec_index == state->spec_index &&
                   truth->nodes_index == state->nodes_index;
    truth->leader_index = state->leader_index;
    truth->spec_index = state->spec_index;
    truth->nodes_index = state->nodes_index;
    look_at_clocks(sim);
    bool is_led =
        is_same && leader != NULL && leader == people_leader(sim) && works_well(leader, leader);
    uint32_t all[WORLD_SERVING_MAX] = {0};
    uint32_t well[WORLD_SERVING_MAX] = {0};
    uint32_t well_count = 0;
    uint32_t well_places = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct sim_node *node = world_find_node(sim, state->nodes[n].id);
        bool is_well = is_led && !state->nodes[n].expired && works_well(node, leader);
        all[world_region_of(node)]++;
        well[world_region_of(node)] += is_well;
        well_count += is_well;
        well_places |= (uint32_t)is_well << node->place;
    }
    for (uint32_t n = 0; n < sim->node_count; n++) {
        truth->unwell_us[n] = (well_places >> n & 1) != 0 ? truth->unwell_us[n] : sim->now_us;
    }
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        if (well[r] * 2 <= all[r] || well_count * 2 <= state->node_count) {
            truth->observing_since_us[r] = sim->now_us;
        }
    }
}

uint64_t truth_observed_us(const struct sim *sim, uint32_t besides) {
    const uint64_t *since_us = sim->truth.observing_since_us;
    uint64_t longest_us = 0;
    for (uint32_t a = 0; a < WORLD_SERVING_MAX; a++) {
        for (uint32_t b = 0; b < a; b++) {
            if (a != besides && b != besides) {
                longest_us = larger(longest_us, sim->now_us - larger(since_us[a], since_us[b]));
            }
        }
    }
    return longest_us;
}

/* --- what moves work on --- */

static bool befall_requests(const struct sim *sim, enum sim_fault first, enum sim_fault last) {
    bool do_befall = false;
    for (unsigned fault = first; fault <= last; fault++) {
        do_befall = do_befall || sim->per_million[fault] > 0;
    }
    return do_befall && sim->faults_on;
}

void truth_look(struct sim *sim, const struct state *state) {
    look_at_group(sim, state);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        sim->truth.notice_us[s] = truth_notice_us(sim, state, s);
        sim->truth.memory_us[s] = find_memory_us(sim, state, s);
        for (uint32_t r = 0; r < world_serving_count(sim); r++) {
            look_at_region(sim, state, s, r);
        }
    }
    if (sim->now_us < sim->target_dead_until_us ||
        befall_requests(sim, SIM_REQUEST_LOST, SIM_TARGET_FORGETS)) {
        sim->truth.provider_failed_us = sim->now_us;
    }
    if (sim->set != NULL &&
        (!set_can_elect(sim->set) || befall_requests(sim, SIM_QUESTION_LOST, SIM_ANSWER_LOST))) {
        sim->truth.set_failed_us = sim->now_us;
    }
}

/* --- users --- */

uint32_t truth_users_region(const struct sim *sim, uint32_t service, uint32_t zone) {
    char address[64];
    target_answer(sim->target, zone, world_services[service], address);
    return world_region_at(address);
}

enum truth_lack truth_find_lack(const struct sim *sim, const struct state *state, uint32_t service,
                                uint32_t region) {
    bool is_down = region == NONE_INDEX || sim->truth.regions[service][region].down_since_us != 0;
    return is_down ? LACKS_REGION : truth_find_missing_part(sim, state, service, region);
}

enum truth_lack truth_find_missing_part(const struct sim *sim, const struct state *state,
                                        uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    if (spec->policy.lease_ms > 0 && !judge_holds_lease(sim, service, region)) {
        return LACKS_LEASE;
    }
    if (spec->mongo.used) {
        uint32_t primary = set_primary_region(sim->set);
        if (primary == NONE_INDEX || !judge_is_up(sim, primary)) {
            return LACKS_DATABASE;
        }
    }
    return (sim->stores[service].writable >> region & 1) == 0 ? LACKS_STORE : LACKS_NOTHING;
}

uint32_t truth_served_percent(const struct sim *sim, const struct state *state, uint32_t service,
                              uint32_t region) {
    if (truth_find_lack(sim, state, service, region) != LACKS_NOTHING) {
        return 0;
    }
    return (100 - regions_failing_percent(sim, region)) *
           clusters_copies_percent(sim->clusters, service, region) / 100;
}
