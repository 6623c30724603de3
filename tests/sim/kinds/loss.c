/* The loss of the group, and the steps of the manual that follow it (loss.h). */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "codec/backup_codec.h"
#include "explain/adoption.h"
#include "explain/preview.h"
#include "machine/parts.h"
#include "machine/programs.h"
#include "machine/transport.h"
#include "people/people_private.h"

#define LOOK_US (100 * SIM_MS)
#define ON_CALL_US SIM_SECOND
#define MOMENT_WITHIN_US (40 * SIM_SECOND)
#define FOUNDED_WITHIN_US (900 * SIM_SECOND)
#define REFUSED_WITHIN_US (15 * SIM_SECOND)
#define LONG_LEASE_MS 20000 /* outlasts a quick recovery */

static bool one_in(struct sim *sim, uint64_t count) {
    return chance_below(&sim->chance, count) == 0;
}

static uint64_t later_us(struct sim *sim, uint64_t least_s, uint64_t most_s) {
    return sim->now_us + chance_between(&sim->chance, least_s * SIM_SECOND, most_s * SIM_SECOND);
}

/* The spares are kept for the new group. */
void loss_draw(struct sim *sim) {
    static const enum sim_fault need_spares[] = {SIM_NODE_WIPED, SIM_LOG_LOST, SIM_PUT_BACK,
                                                 SIM_NODE_ADDED, SIM_NODE_REMOVED};
    for (size_t i = 0; i < ARRAY_LENGTH(need_spares); i++) {
        sim->every_us[need_spares[i]] = 0;
    }
    sim->node_count = SIM_NODE_MAX;
    sim->lease_ms = sim->lease_ms > 0 && one_in(sim, 2) ? LONG_LEASE_MS : sim->lease_ms;
}

static void ask_for_move(struct sim *sim) {
    people_act_as(sim, one_in(sim, 2) ? WISH_FAILOVER : WISH_SWITCHOVER,
                  (uint32_t)chance_below(&sim->chance, sim->service_count), true);
}

/* --- adoption --- */

/* A person who must name the region takes the suggestion, or looks where the users go. */
static uint32_t name_region(struct sim *sim, uint32_t service, uint32_t suggested) {
    uint32_t region = truth_users_region(sim, service, 0);
    return region < world_serving_count(sim) && one_in(sim, 2) ? region : suggested;
}

/* The command advises to apply a later spec with a longer lease before the adoption. */
static bool lacks_longer_lease(struct sim *sim, const struct state *state, uint32_t service) {
    uint64_t lease_ms = judge_lost_lease_ms(sim, service);
    if (state->services[service].longest_lease_ms >= lease_ms) {
        return false;
    }
    sim->lease_ms = lease_ms > sim->lease_ms ? lease_ms : sim->lease_ms;
    people_first_spec(sim);
    return true;
}

void loss_adopt(struct sim_node *leader, const struct facts *facts, uint32_t service) {
    struct sim *sim = leader->sim;
    const struct operator_calls *calls = &leader->api->calls;
    uint64_t *asked_us = &sim->loss.asked_us[service];
    struct adoption_verdict verdict;
    struct move_preview preview;
    if (execution_is_open(&facts->state->services[service].execution) ||
        lacks_longer_lease(sim, facts->state, service)) {
        return;
    }
    *asked_us = *asked_us != 0 ? *asked_us : sim->now_us;
    const struct whereabouts *found = calls->find_whereabouts(calls->context, service, true);
    if (found == NULL) {
        return;
    }
    adoption_judge(facts, service, found, false, &verdict);
    sim_say(sim, "operator", "adopt svc%u (%s): %s", service + 1, verdict.found, verdict.why);
    bool is_clear = verdict.kind == ADOPTION_CLEAR;
    if (is_clear) {
        judge_adoption(sim, facts->state, service, verdict.region);
    } else if (verdict.kind != ADOPTION_UNCLEAR) {
        sim_broken(sim, "the lost group is no stranger", "%s", verdict.why);
    }
    *asked_us = 0;
    uint32_t to = is_clear ? verdict.region : name_region(sim, service, verdict.region);
    if (preview_move(facts, service, EXECUTION_ADOPT, to, 0, &preview) != CORE_OK ||
        preview_move(facts, service, EXECUTION_ADOPT, to, preview.failing, &preview) != CORE_OK) {
        return;
    }
    struct command *command = calloc(1, sizeof *command);
    if (command == NULL) {
        abort();
    }
    if (!is_clear) {
        preview_overrule(facts, &preview);
    }
    sim_count(sim, is_clear ? SIM_REGION_FOUND : SIM_REGION_NAMED);
    command->kind = COMMAND_ADOPT;
    preview_to_command(facts->state, &preview, &command->move);
    people_ask(leader, WISH_ADOPT, true, command, NULL);
}

/* --- the new group --- */

/* One spare joins in each region that has no node. */
static void start_new_nodes(struct sim *sim) {
    uint32_t regions = 0;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        regions |= (uint32_t)sim->nodes[i].wanted << world_region_of(&sim->nodes[i]);
    }
    for (uint32_t i = sim->member_count; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        if ((regions >> world_region_of(node) & 1) == 0) {
            regions |= UINT32_C(1) << world_region_of(node);
            disk_join(&node->disk, WORLD_CLUSTER, node->name, node->id);
            node->wanted = true;
            node_start(node);
        }
    }
}

/* Old nodes return one at a time, because an old majority would go on as a group of its own. */
static void return_old_node(struct sim *sim) {
    struct sim_loss *loss = &sim->loss;
    struct sim_node *old = &sim->nodes[chance_below(&sim->chance, sim->member_count)];
    if (loss->returned == NULL && old->is_of_lost_group && sim->faults_on && one_in(sim, 20)) {
        sim_count(sim, SIM_OLD_NODE_RETURNS);
        loss->returned = old;
        loss->unmet_us = sim->now_us;
        node_start(old);
    }
}

/* A group that has adopted nothing displaces nobody. */
static void judge_old_node(struct sim *sim) {
    struct sim_loss *loss = &sim->loss;
    const struct sim_node *old = loss->returned, *leader = people_leader(sim);
    if (old == NULL || !old->alive) {
        loss->returned = NULL;
    } else if (leader == NULL || !claim_of_state(node_state(leader)).has_adopted || old->stalled ||
               world_is_cut(sim, old, leader) || world_is_cut(sim, leader, old) ||
               world_is_slow(old, leader) || world_is_slow(leader, old)) {
        loss->unmet_us = sim->now_us;
    } else if (sim->now_us - loss->unmet_us > REFUSED_WITHIN_US) {
        sim_broken(sim, "a node of the lost group ends", "%s goes on beside %s", old->name,
                   leader->name);
    }
}

static void on_resume(void *context) {
    struct sim_node *leader = context;
    struct command *command = calloc(1, sizeof *command);
    if (command == NULL) {
        abort();
    }
    command->kind = COMMAND_RESUME_AUTOMATION;
    people_ask(leader, WISH_END, true, command, NULL);
}

static void on_call(void *context) {
    struct sim *sim = context;
    struct sim_node *leader = people_leader(sim);
    sim_at(sim, sim->now_us + ON_CALL_US, on_call, sim);
    judge_old_node(sim);
    if (leader != NULL && node_state(leader)->halted) {
        const struct state *state = node_state(leader);
        if (judged_has_three_regions(state) && one_in(sim, 3)) {
            sim_at_node(leader, sim->now_us, on_resume, leader, false);
        }
        if (sim->now_us >= sim->loss.joins_us || !sim->faults_on) {
            start_new_nodes(sim);
            people_look_after_nodes(sim);
        }
    }
    const struct state *state = people_leader_state(sim);
    for (uint32_t s = 0; state != NULL && s < state->spec.service_count; s++) {
        if (service_awaits_adoption(&state->services[s])) {
            people_act_as(sim, WISH_ADOPT, s, true);
        } else if (state->halted && sim->faults_on && one_in(sim, 10)) {
            ask_for_move(sim); /* also from a lone node, and while fences are owed */
        }
    }
    return_old_node(sim);
}

static void on_look(void *context) {
    struct sim *sim = context;
    for (uint32_t s = 0; s < sim->service_count; s++) {
        for (uint32_t z = 0; z < sim->zone_count; z++) {
            uint32_t region = truth_users_region(sim, s, z);
            if (region != NONE_INDEX) {
                sim->loss.led_us[s][region] = sim->now_us;
            }
        }
    }
    sim_at(sim, sim->now_us + LOOK_US, on_look, sim);
}

/* --- the lost group --- */

static void live_with_moves(struct sim *sim, uint64_t most_s) {
    for (uint64_t end_us = later_us(sim, 0, most_s); sim->now_us < end_us;) {
        people_look_after(sim);
        ask_for_move(sim);
        world_run_until(sim, later_us(sim, 2, 15));
    }
}

static bool has_request_in_flight(const struct state *state) {
    for (uint32_t s = 0; state != NULL && s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        for (uint32_t i = 0; i < execution->step_count; i++) {
            if (execution->steps[i].phase == STEP_ATTEMPTED &&
                step_has_fence(execution->steps[i].kind)) {
                return true;
            }
        }
    }
    return false;
}

/* The request is likely to arrive late, before or after the new group's first one. */
static void await_request(struct sim *sim) {
    uint32_t usual = sim->per_million[SIM_REQUEST_LATE];
    uint64_t end_us = sim->now_us + MOMENT_WITHIN_US;
    sim->per_million[SIM_REQUEST_LATE] = world_has(sim, SIM_REQUEST_LATE) ? 700000 : 0;
    ask_for_move(sim);
    while (sim->now_us < end_us && !has_request_in_flight(world_newest_state(sim))) {
        world_run_until(sim, sim->now_us + 10 * SIM_MS);
    }
    sim->counts[SIM_LOST_IN_MOVE] += sim->now_us < end_us;
    world_run_until(sim, sim->now_us + chance_below(&sim->chance, 50 * SIM_MS));
    sim->per_million[SIM_REQUEST_LATE] = usual;
}

static void take_backup(struct sim *sim) {
    struct error error;
    while (people_leader(sim) == NULL && sim->now_us < FOUNDED_WITHIN_US) {
        world_run_until(sim, sim->now_us + SIM_SECOND);
    }
    const struct sim_node *leader = people_leader(sim);
    buffer_init(&sim->loss.backup, CODEC_BACKUP_SIZE_MAX);
    /* A world whose faults allow no leader has no backup, and recovers from a survivor. */
    if (leader != NULL &&
        codec_encode_backup(node_state(leader), leader->name, clock_wall_ms(&leader->clock),
                            &sim->loss.backup, &error) != ERROR_OK) {
        abort();
    }
    sim_say(sim, "operator", "takes a backup");
}

static void set_cuts(struct sim_node *node, uint64_t until_us) {
    struct sim *sim = node->sim;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        if (i != node->place) {
            sim->cut_until_us[node->place][i] = sim->cut_until_us[i][node->place] = until_us;
            transport_break(node, &sim->nodes[i]);
        }
    }
}

/* Five nodes leave only two spares, in the regions that lack the second node. */
static struct sim_node *choose_founder(struct sim *sim, bool restores) {
    return &sim->nodes[sim->member_count > 3 ? 1 : chance_below(&sim->chance, 3 + restores)];
}

static void lose_group(struct sim *sim, struct sim_node *founder) {
    sim_say(sim, "world", "loses the group; %s is to make the new one", founder->name);
    sim->loss.founder = founder;
    founder->command = loss_run_command;
    for (uint32_t i = 0; i < sim->member_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        node_kill(node, "the group is lost");
        if (node != founder) {
            node->wanted = false;
            node->was_member = node->has_lost_storage = node->is_of_lost_group = true;
        }
        if (node != founder || sim->loss.backup.size_bytes > 0) {
            programs_power_cut(node);
            pages_forget_sender(sim->pages, node);
        }
    }
    if (sim->loss.backup.size_bytes > 0) {
        programs_forget(founder);
        disk_destroy(&founder->disk);
        disk_create(&founder->disk, founder);
        disk_join(&founder->disk, WORLD_CLUSTER, founder->name, founder->id);
    }
    founder->wanted = true;
    founder->was_member = false; /* until the new group knows it */
}

/* What has killed the nodes may have hit a region and Route 53 too. */
static void spread_disaster(struct sim *sim) {
    uint32_t region = (uint32_t)chance_below(&sim->chance, world_serving_count(sim));
    if (one_in(sim, 3) && world_has(sim, SIM_REGION_DOWN)) {
        region_falls(sim, region, REGION_SERVICES, later_us(sim, 20, 120));
    }
    if (one_in(sim, 4) && world_has(sim, SIM_TARGET_DEAD)) {
        sim_count(sim, SIM_TARGET_DEAD);
        sim->target_dead_until_us = later_us(sim, 10, 60);
    }
}

void loss_run(struct sim *sim) {
    bool restores = sim->options.seed % 2 == 0;
    on_look(sim);
    live_with_moves(sim, 20);
    if (restores) {
        take_backup(sim);
    }
    struct sim_node *founder = choose_founder(sim, sim->loss.backup.size_bytes > 0);
    bool is_behind = !restores && one_in(sim, 2);
    if (is_behind) {
        set_cuts(founder, UINT64_MAX);
    }
    live_with_moves(sim, restores || is_behind ? 50 : 0);
    if (one_in(sim, 2)) {
        await_request(sim);
    }
    lose_group(sim, founder);
    set_cuts(founder, 0);
    spread_disaster(sim);
    if (one_in(sim, 3) && world_has(sim, SIM_CRASH_INSIDE)) {
        sim->crash_countdown[founder->place] = (uint32_t)chance_between(&sim->chance, 1, 6);
    }
    node_start(founder);
    uint64_t end_us = sim->now_us + FOUNDED_WITHIN_US;
    while (!sim->loss.is_founded) {
        if (sim->now_us >= end_us) {
            sim_broken(sim, "a recovery ends", "%s never got through", founder->name);
        }
        world_run_until(sim, sim->now_us + LOOK_US);
    }
    if (!founder->alive) {
        node_start(founder);
    }
    sim->loss.joins_us = later_us(sim, 0, 30);
    on_call(sim);
}
