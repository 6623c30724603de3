/* Worlds in which several groups live at once (--rivals). A survivor is recovered, or a spare with
 * a new name restores a backup, while the old majority lives on or returns. Later, the backup may
 * be restored again. People adopt and move the services in every group, and take them back.
 *
 * The groups have no common log, so the usual judges don't look. The judges here see only what
 * writers and the zones get: invariants 2 and 3, and that one group is left in the end. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "codec/backup_codec.h"
#include "explain/adoption.h"
#include "explain/preview.h"
#include "machine/parts.h"
#include "machine/transport.h"
#include "main/node.h"
#include "people/people_private.h"

#define GROUP_MAX 3
#define GRANT_MAX 1024
#define NOTICES_WITHIN_US (15 * SIM_SECOND) /* `inspect.every` (node.c) */
#define REST_US (90 * SIM_SECOND)

struct grant {
    uint32_t service, group, region;
    uint64_t incarnation, epoch, until_us;
};

static struct {
    uint32_t group_of[SIM_NODE_MAX]; /* 0 is the first group */
    uint32_t group_count;
    uint64_t stopped_us[GROUP_MAX]; /* since when none of its nodes runs, or 0 */
    uint64_t started_us[GROUP_MAX];
    /* The group's last command to adopt the service came after all other groups were stopped. */
    bool is_alone[GROUP_MAX][WORLD_SERVICE_MAX];
    uint64_t fence_incarnation[WORLD_SERVICE_MAX], fence_us[WORLD_SERVICE_MAX];
    uint64_t outside_set_us[WORLD_SERVICE_MAX]; /* when a zone or the latch got that incarnation */
    uint64_t cut_until_us[GROUP_MAX];           /* a founder can't read the set until then */
    struct grant grants[GRANT_MAX];
    uint32_t grant_count;
} rivals;

static bool one_in(struct sim *sim, uint64_t count) {
    return chance_below(&sim->chance, count) == 0;
}

void rivals_draw(struct sim *sim) {
    memset(&rivals, 0, sizeof rivals);
    rivals.group_count = 1;
    sim->features = UINT32_C(1) << WITH_LEASE;
    sim->member_count = 3;
    sim->node_count = 5;
    sim->oldest_level = FEATURE_LEVEL_NEWEST;
    sim->lease_ms = chance_between(&sim->chance, 2, 20) * 1000;
    sim->per_million[SIM_REQUEST_LOST] = sim->per_million[SIM_REPLY_LOST] = 0;
    sim->per_million[SIM_TARGET_REFUSES] = sim->per_million[SIM_TARGET_FORGETS] = 0;
}

/* --- the judges --- */

void rivals_note_fence(struct sim *sim, const char *text, bool is_in_set) {
    struct fence fence;
    for (uint32_t s = 0; s < sim->service_count && fence_parse(text, WORLD_CLUSTER, &fence); s++) {
        if (text_equal(fence.service, world_services[s]) &&
            fence.incarnation > rivals.fence_incarnation[s]) {
            rivals.fence_incarnation[s] = fence.incarnation;
            rivals.fence_us[s] = sim->now_us;
            rivals.outside_set_us[s] = UINT64_MAX;
        }
        if (text_equal(fence.service, world_services[s]) && !is_in_set &&
            fence.incarnation == rivals.fence_incarnation[s] &&
            rivals.outside_set_us[s] == UINT64_MAX) {
            rivals.outside_set_us[s] = sim->now_us;
        }
    }
}

static uint64_t number_after(const char *body, const char *key) {
    const char *at = strstr(body, key);
    return at == NULL ? 0 : strtoull(at + strlen(key), NULL, 10);
}

/* A stopped group can't read the fence, so for it the time counts from its start. */
static void judge_lateness(struct sim *sim, const struct grant *grant) {
    uint64_t since_us = rivals.fence_us[grant->service];
    uint64_t readable_us = rivals.cut_until_us[grant->group];
    if (rivals.outside_set_us[grant->service] < readable_us) {
        readable_us = rivals.outside_set_us[grant->service];
    }
    since_us = readable_us > since_us ? readable_us : since_us;
    since_us =
        rivals.started_us[grant->group] > since_us ? rivals.started_us[grant->group] : since_us;
    if (grant->incarnation < rivals.fence_incarnation[grant->service] &&
        grant->until_us > since_us + NOTICES_WITHIN_US + sim->lease_ms * SIM_MS) {
        sim_broken(sim, "one holder of a lease (2)", "svc%u: group %u goes on beside a newer fence",
                   grant->service + 1, grant->group);
    }
}

static void judge_pair(struct sim *sim, const struct grant *now, const struct grant *earlier) {
    bool is_same_group = now->group == earlier->group;
    if (now->region != earlier->region && earlier->until_us > sim->now_us) {
        if (is_same_group || rivals.is_alone[now->group][now->service]) {
            sim_broken(sim, "one holder of a lease (2)", "svc%u: groups %u and %u",
                       now->service + 1, earlier->group, now->group);
        }
        sim_count(sim, SIM_TWO_HOLDERS);
    }
    if (now->epoch == earlier->epoch && !(is_same_group && now->region == earlier->region)) {
        sim_broken(sim, "epochs are not used again (3)", "svc%u: %llu", now->service + 1,
                   (unsigned long long)now->epoch);
    }
    if (now->incarnation > earlier->incarnation && now->epoch < earlier->epoch) {
        sim_broken(sim, "epochs only rise (3)", "svc%u: %llu after %llu", now->service + 1,
                   (unsigned long long)now->epoch, (unsigned long long)earlier->epoch);
    }
}

void rivals_note_lease(struct sim_node *node, uint32_t service, uint32_t region, const char *body) {
    struct sim *sim = node->sim;
    struct grant grant = {service,
                          rivals.group_of[node->place],
                          region,
                          service_incarnation(node->daemon->state, service),
                          number_after(body, "\"epoch\": "),
                          sim->now_us + number_after(body, "\"expires_in_ms\": ") * SIM_MS};
    struct grant *kept = NULL;
    for (uint32_t i = 0; i < rivals.grant_count; i++) {
        struct grant *earlier = &rivals.grants[i];
        bool is_same = earlier->service == service && earlier->group == grant.group &&
                       earlier->epoch == grant.epoch && earlier->region == region;
        kept = is_same ? earlier : kept;
    }
    /* A node may repeat a grant after its state has gone on. */
    grant.incarnation = kept != NULL ? kept->incarnation : grant.incarnation;
    judge_lateness(sim, &grant);
    for (uint32_t i = 0; i < rivals.grant_count; i++) {
        if (rivals.grants[i].service == service) {
            judge_pair(sim, &grant, &rivals.grants[i]);
        }
    }
    if (kept == NULL && rivals.grant_count == GRANT_MAX) {
        abort();
    }
    kept = kept != NULL ? kept : &rivals.grants[rivals.grant_count++];
    grant.until_us = kept->until_us > grant.until_us ? kept->until_us : grant.until_us;
    *kept = grant;
}

/* --- groups --- */

static bool runs(const struct sim_node *node) {
    return node->alive && node->command == NULL && node->api != NULL && !node->daemon->stopping;
}

static struct sim_node *leader_of(struct sim *sim, uint32_t group) {
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct replica_status status = {0};
        if (rivals.group_of[i] == group && runs(&sim->nodes[i])) {
            replica_read_status(sim->nodes[i].daemon->replica, &status);
        }
        if (status.leads) {
            return &sim->nodes[i];
        }
    }
    return NULL;
}

static void set_group_running(struct sim *sim, uint32_t group, bool is_to_run) {
    sim_say(sim, "operator", "%s group %u", is_to_run ? "starts" : "stops", group);
    rivals.stopped_us[group] = is_to_run ? 0 : sim->now_us;
    if (is_to_run) {
        rivals.started_us[group] = sim->now_us;
        memset(rivals.is_alone, 0, sizeof rivals.is_alone);
    }
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (rivals.group_of[i] == group && (i < sim->member_count || group > 0)) {
            node->wanted = is_to_run;
            node_kill(node, "its group is stopped or started");
        }
        if (node->wanted && !node->alive && rivals.group_of[i] == group) {
            node_start(node);
        }
    }
}

static bool are_others_stopped(uint32_t group) {
    bool are = true;
    for (uint32_t g = 0; g < rivals.group_count; g++) {
        are = are && (g == group || rivals.stopped_us[g] != 0);
    }
    return are;
}

/* The founder is cut off from everybody, or `recover` and `restore` would refuse. */
static void found_group(struct sim *sim, struct sim_node *founder) {
    uint32_t group = rivals.group_count++;
    uint64_t until_us = sim->now_us + chance_between(&sim->chance, 3, 120) * SIM_SECOND;
    sim_say(sim, "operator", "makes group %u on %s", group, founder->name);
    for (uint32_t i = 0; i < sim->node_count; i++) {
        sim->cut_until_us[founder->place][i] = sim->cut_until_us[i][founder->place] = until_us;
        transport_break(founder, &sim->nodes[i]);
    }
    node_kill(founder, "it is to make a new group");
    if (founder->place >= sim->member_count) {
        disk_join(&founder->disk, WORLD_CLUSTER, founder->name, founder->id);
    }
    memset(rivals.is_alone, 0, sizeof rivals.is_alone);
    rivals.group_of[founder->place] = group;
    rivals.cut_until_us[group] = until_us;
    for (uint32_t g = 0; g < group; g++) {
        if (rivals.stopped_us[g] == 0 && one_in(sim, 3)) {
            set_group_running(sim, g, false);
        }
    }
    for (uint32_t s = 0; s < sim->service_count; s++) {
        rivals.is_alone[group][s] = are_others_stopped(group);
    }
    founder->wanted = true;
    founder->command = loss_run_command;
    node_start(founder);
}

/* --- people --- */

/* Follows the advice of `adopt --all`, or asks for a move. */
static bool plan(struct sim_node *leader, const struct facts *facts, uint32_t s,
                 struct move_preview *ret) {
    const struct service *service = &facts->state->services[s];
    const struct operator_calls *calls = &leader->api->calls;
    struct adoption_verdict verdict;
    if (service->adopted) {
        return leader->sim->faults_on && one_in(leader->sim, 15) &&
               preview_move(facts, s, EXECUTION_SWITCHOVER, world_standby_of(service->active), 0,
                            ret) == CORE_OK;
    }
    const struct whereabouts *found = calls->find_whereabouts(calls->context, s, true);
    if (found == NULL) {
        return false;
    }
    adoption_judge(facts, s, found, true, &verdict);
    uint32_t skip = verdict.kind == ADOPTION_OF_STRANGER ? GATE_BIT(GATE_TARGET_READY) : 0;
    if (verdict.kind == ADOPTION_OVERTAKEN ||
        preview_move(facts, s, EXECUTION_ADOPT, verdict.region, skip, ret) != CORE_OK) {
        return false;
    }
    if (verdict.kind != ADOPTION_CLEAR) {
        preview_overrule(facts, ret);
    }
    return true;
}

static void on_applied(void *context, enum error_code error, enum core_error result,
                       uint64_t index) {
    (void)context, (void)error, (void)result, (void)index;
}

/* In the leader. Most people who take a service back first stop the other groups. */
static void act(void *context) {
    static struct command commands[GROUP_MAX][WORLD_SERVICE_MAX];
    struct sim_node *leader = context;
    struct sim *sim = leader->sim;
    uint32_t group = rivals.group_of[leader->place];
    struct move_preview preview;
    struct facts facts;
    if (!runs(leader)) {
        return;
    }
    leader->api->calls.facts(leader->api->calls.context, &facts);
    for (uint32_t s = 0; s < facts.state->spec.service_count; s++) {
        const struct service *service = &facts.state->services[s];
        bool takes_back = service_is_given_up(service);
        sim->counts[SIM_GIVEN_UP] += takes_back;
        if (execution_is_open(&service->execution) ||
            (takes_back && !(sim->faults_on && (are_others_stopped(group) || one_in(sim, 20)))) ||
            !plan(leader, &facts, s, &preview) || preview.failing != 0) {
            continue;
        }
        if (takes_back) {
            sim_count(sim, SIM_TAKEN_BACK);
            rivals.is_alone[group][s] = are_others_stopped(group);
        }
        struct command *command = &commands[group][s];
        *command = (struct command){.kind = service->adopted ? COMMAND_MOVE : COMMAND_ADOPT,
                                    .wall_ms = facts.wall_ms,
                                    .origin = {.sequence = 1,
                                               .role = ROLE_ADMIN,
                                               .actor = "alice",
                                               .known_index = facts.state->applied_index}};
        memcpy(command->origin.client_id, &(uint64_t){chance_next(&sim->chance)}, 8);
        preview_to_command(facts.state, &preview, &command->move);
        leader->api->calls.propose(leader->api->calls.context, command, on_applied, NULL);
    }
}

static void disturb(struct sim *sim) {
    uint32_t group = (uint32_t)chance_below(&sim->chance, rivals.group_count);
    if (one_in(sim, 40)) {
        sim_count(sim, SIM_CRASH);
        node_kill(&sim->nodes[chance_below(&sim->chance, sim->node_count)], "crashes");
    } else if (rivals.group_count > 1 && one_in(sim, 30)) {
        set_group_running(sim, group, rivals.stopped_us[group] != 0);
    }
}

static void live(struct sim *sim, uint64_t least_s, uint64_t most_s) {
    uint64_t end_us = sim->now_us + chance_between(&sim->chance, least_s, most_s) * SIM_SECOND;
    for (uint32_t turn = 0; sim->now_us < end_us; turn++) {
        for (uint32_t group = 0; group < rivals.group_count; group++) {
            struct sim_node *leader = leader_of(sim, group);
            if (leader != NULL && turn % 10 == 0) {
                sim_at_node(leader, sim->now_us, act, leader, false);
            }
        }
        if (sim->faults_on && turn % 10 == 0) {
            disturb(sim);
        }
        world_run_until(sim, sim->now_us + 100 * SIM_MS);
    }
}

/* All groups have been started, and can reach each other. */
static void judge_end_of_rivals(struct sim *sim) {
    uint32_t acting = NONE_INDEX;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        const struct sim_node *node = &sim->nodes[i];
        sim->counts[SIM_TOLD_TO_STOP] += node->disk.is_superseded;
        if (!runs(node) || !claim_of_state(node->daemon->state).has_adopted) {
            continue;
        }
        if (node->disk.is_superseded || (acting != NONE_INDEX && acting != rivals.group_of[i])) {
            sim_broken(sim, "one group is left", "%s goes on", node->name);
        }
        acting = rivals.group_of[i];
    }
}

void rivals_run(struct sim *sim) {
    const struct sim_node *leader = people_leader(sim);
    struct error error;
    buffer_init(&sim->loss.backup, CODEC_BACKUP_SIZE_MAX);
    if (codec_encode_backup(node_state(leader), leader->name, clock_wall_ms(&leader->clock),
                            &sim->loss.backup, &error) != ERROR_OK) {
        abort();
    }
    sim->loss.has_rivals = sim->faults_on = true;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        sim->nodes[i].is_of_lost_group = true;
        pollers_begin(sim); /* one more writer that asks for leases */
    }
    live(sim, 5, 40);
    found_group(sim, &sim->nodes[chance_below(&sim->chance, sim->member_count + 1)]);
    live(sim, 10, 120);
    if (one_in(sim, 2)) {
        found_group(sim, &sim->nodes[sim->node_count - 1]);
    }
    live(sim, 60, 120);
    sim->faults_on = false;
    memset(sim->cut_until_us, 0, sizeof sim->cut_until_us);
    for (uint32_t group = 0; group < rivals.group_count; group++) {
        if (rivals.stopped_us[group] != 0) {
            set_group_running(sim, group, true);
        }
    }
    live(sim, REST_US / SIM_SECOND, REST_US / SIM_SECOND);
    judge_end_of_rivals(sim);
}
