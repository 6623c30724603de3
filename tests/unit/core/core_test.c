/* The fixtures and helpers that several tests of core share. Unlike group.c, they use cmocka. */
#include "core_test.h"

struct spec spec_before_change;
static struct group fixture;

int setup_open(void **state) {
    group_open(&fixture);
    *state = &fixture;
    return 0;
}

int setup_with_spec(void **state, struct spec *spec) {
    group_open_adopted_with(&fixture, spec);
    *state = &fixture;
    return 0;
}

int setup_adopted(void **state) {
    return setup_with_spec(state, spec_example());
}

int teardown_group(void **state) {
    group_close(*state);
    return 0;
}

bool has_suspect(const struct group *group) {
    return group->state->services[0].suspect.open;
}

bool has_decided(const struct group *group) {
    return group_execution(group)->automatic && group_execution(group)->phase == EXECUTION_DECIDED;
}

bool was_blocked(const struct group *group) {
    return group_saw(group, EVENT_BLOCKED);
}

uint32_t group_place_of(const struct group *group, const char *name) {
    const struct execution *execution = group_execution(group);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (text_equal(execution->steps[i].name, name)) {
            return i;
        }
    }
    fail_msg("no step %s", name);
    return 0;
}

const struct step *group_find_step(const struct group *group, const char *name) {
    return &group_execution(group)->steps[group_place_of(group, name)];
}

uint32_t blobs_used(const struct state *state) {
    uint32_t used = 0;
    for (uint32_t i = 0; i < BLOB_MAX; i++) {
        used += state->blobs[i].used;
    }
    return used;
}

void group_pass(struct group *group, uint64_t time_ms) {
    group->wall_ms += time_ms;
    for (uint32_t i = 0; i < 6; i++) {
        group_report(group, EVERYBODY, all_up);
        (void)group_policy(group);
    }
}

void group_reach_level(struct group *group, uint32_t level) {
    struct command *command = group_new(COMMAND_FEATURE);
    command->feature.level = level;
    assert_int_equal(group_do(group, command), CORE_OK);
}

struct command *group_copy_command(const struct command *command) {
    struct command *copy = group_new(command->kind);
    *copy = *command;
    return copy;
}

struct command *group_new_nodes(const struct group *group, uint32_t count) {
    struct command *command = group_new(COMMAND_NODES);
    memcpy(command->nodes.cluster, group->state->cluster, NAME_SIZE);
    command->nodes.incarnation = group->state->incarnation;
    command->nodes.nodes_index = group->state->nodes_index;
    command->nodes.count = count;
    for (uint32_t n = 0; n < count; n++) {
        const struct node *node = &group->state->nodes[n];
        command->nodes.nodes[n].id = node->id;
        memcpy(command->nodes.nodes[n].name, node->name, NAME_SIZE);
        memcpy(command->nodes.nodes[n].region, node->region, NAME_SIZE);
        memcpy(command->nodes.nodes[n].storage, node->storage, sizeof node->storage);
    }
    return command;
}

struct command *group_new_override_end(enum override_kind kind, const char *region) {
    struct command *command = group_new(COMMAND_OVERRIDE_END);
    command->override = (struct command_override){.kind = kind, .service = "nocturnal"};
    (void)TEXT_COPY(command->override.region, region);
    return command;
}

struct command *group_new_run(const struct group *group, const char *runbook) {
    struct command *command = group_new(COMMAND_RUN);
    (void)TEXT_COPY(command->run.service, "nocturnal");
    (void)TEXT_COPY(command->run.runbook, runbook);
    command->run.spec_index = group->state->spec_index;
    return command;
}

const struct run *group_start_run(struct group *group, const char *runbook) {
    assert_int_equal(group_do(group, group_new_run(group, runbook)), CORE_OK);
    return state_find_run(group->state, group->index);
}

enum core_error group_tell_run(struct group *group, const struct run *run,
                               enum run_step_phase phase, uint64_t node_id) {
    struct command *command = group_new(COMMAND_RUN_STEP);
    command->run_step = (struct command_run_step){
        .number = run->number, .step = run->step, .phase = phase, .node_id = node_id};
    return group_do(group, command);
}

enum core_error group_choose(struct group *group, const struct run *run, enum run_choice choice) {
    struct command *command = group_new(COMMAND_RUN_CHOICE);
    command->run_choice =
        (struct command_run_choice){.number = run->number, .step = run->step, .choice = choice};
    return group_do(group, command);
}
