#include "play.h"

static struct group the_group;
static enum opinion_value seen[REGION_MAX];
static struct mongo_facts facts;
static struct spec spec_copy;

static void add_runbook(struct spec_service *service) {
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    (void)TEXT_COPY(runbook->name, "prepare");
    (void)TEXT_COPY(service->before_switch, "prepare");
    runbook->timeout_ms = RUNBOOK_TIMEOUT_MS;
    runbook->step_count = 2;
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        runbook->steps[i] =
            (struct spec_run_step){.kind = RUN_PROGRAM, .text = "a.sh", .on_failure = FAILURE_STOP};
    }
}

static struct spec *spec_with(uint32_t features) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    service->policy.lease_ms = 5000;
    if ((features & (WITH_COPIES | WITH_COLD)) != 0) {
        spec_add_capacity(spec, "app")->has_standby = (features & WITH_COLD) != 0;
    }
    if ((features & WITH_COLD) != 0) {
        service->checks[0].standby = STANDBY_SKIP;
    }
    if ((features & WITH_RUNBOOK) != 0) {
        add_runbook(service);
    }
    if ((features & WITH_LATCH) != 0) {
        spec_add_latch(spec);
    }
    if ((features & WITH_MORE_REGIONS) != 0) {
        (void)TEXT_COPY(service->checks[0].url[spec_add_region(spec, "north")], "http://north/");
        (void)TEXT_COPY(service->checks[0].url[spec_add_region(spec, "south")], "http://south/");
    }
    return spec;
}

int play_teardown(void **state) {
    (void)state;
    group_close(&the_group);
    memset(&the_group, 0, sizeof the_group);
    return 0;
}

struct group *play_open(uint32_t features) {
    struct group *group = &the_group;
    struct spec *spec = spec_with(features);
    (void)play_teardown(NULL);
    group_open_with(group, spec, group_regions);
    group_adopt_all(group);
    memset(seen, 0, sizeof seen);
    for (uint32_t r = 0; r < spec->region_count; r++) {
        bool is_probed = r == EAST || (r != EU && (features & WITH_COLD) == 0);
        seen[r] = is_probed ? OPINION_UP : OPINION_UNKNOWN;
    }
    free(spec);
    if ((features & WITH_SET) != 0) {
        group_add_set(group);
        facts = mongo_example();
        group->mongo = &facts;
    }
    assert_false(play_lead(group, 2));
    return group;
}

struct mongo_facts *play_facts(void) {
    return &facts;
}

struct spec *play_spec(const struct group *group) {
    spec_copy = group->state->spec;
    return &spec_copy;
}

/* --- the world --- */

void play_vote(struct group *group, uint32_t region, enum opinion_value value) {
    seen[region] = value;
    for (uint32_t n = 0; n < group->state->node_count; n++) {
        const struct node *node = &group->state->nodes[n];
        struct command *command = group_new(COMMAND_OPINION);
        command->opinion = (struct command_opinion){.node_id = node->id,
                                                    .boot = node->boot,
                                                    .sequence = node->sequence + 1,
                                                    .region = region,
                                                    .value = value,
                                                    .errors = group->errors[region],
                                                    .is_better = group->is_better[region],
                                                    .spec_index = group->state->spec_index};
        assert_int_equal(group_do(group, command), CORE_OK);
    }
}

void play_errors(struct group *group, uint32_t region, enum opinion_errors errors, bool is_better) {
    group->errors[region] = errors;
    group->is_better[region] = is_better;
    play_vote(group, region, seen[region]);
}

void play_wait(struct group *group, uint32_t seconds) {
    assert_int_equal(group_tick(group), CORE_OK);
    group->now_ms += UINT64_C(1000) * seconds;
    group->wall_ms += UINT64_C(1000) * seconds;
    assert_int_equal(group_tick(group), CORE_OK);
}

void play_kill(struct group *group, uint32_t region) {
    play_vote(group, region, OPINION_DOWN);
    play_wait(group, CONFIRM_S);
}

void play_revive(struct group *group, uint32_t region) {
    play_vote(group, region, OPINION_UP);
    play_wait(group, CONFIRM_S);
}

static uint64_t epoch_before;

static bool has_new_epoch(const struct group *group) {
    return group->state->services[0].epoch != epoch_before;
}

bool play_lead(struct group *group, uint32_t seconds) {
    epoch_before = group_service(group)->epoch;
    return group_run(group, EVERYBODY, seen, seconds, 1000, has_new_epoch);
}

/* --- moves --- */

static void decide_and_begin(struct group *group) {
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_true(group_execution(group)->automatic);
    play_next(group);
}

void play_failover(struct group *group) {
    play_kill(group, group_service(group)->active);
    decide_and_begin(group);
}

void play_failover_for_errors(struct group *group) {
    play_errors(group, EAST, ERRORS_TOO_MANY, false);
    play_errors(group, WEST, ERRORS_FEW, seen[WEST] == OPINION_UP);
    decide_and_begin(group);
}

void play_order(struct group *group, enum execution_kind kind, uint32_t to) {
    group_report(group, EVERYBODY, seen);
    assert_int_equal(group_move(group, group->state->spec.regions[to].name, kind, 0), CORE_OK);
}

struct command *play_new_turn(struct group *group, uint32_t to) {
    struct command *command = group_new(COMMAND_TURN);
    struct command_decide *c = &command->decide;
    c->from = group_service(group)->active;
    c->to = to;
    c->spec_index = group->state->spec_index;
    c->epoch = group_service(group)->epoch + 1;
    group_report(group, EVERYBODY, seen);
    group->input.now_ms = group->now_ms;
    policy_merge_set_view(group->state, &group->input, 0, &c->mongo);
    database_find(group->state, &group->input, 0, to, c->databases);
    (void)policy_plan(group->state, 0, EXECUTION_FAILOVER, to, 0, &c->mongo, &c->plan);
    return command;
}

enum core_error play_turn(struct group *group, uint32_t to) {
    return group_do(group, play_new_turn(group, to));
}

void play_lift(struct group *group, enum override_kind kind, const char *region) {
    assert_int_equal(group_do(group, group_new_override_end(kind, region)), CORE_OK);
}

const struct step *play_step(const struct group *group, enum step_kind kind) {
    const struct step *step = execution_find_step(group_execution(group), kind);
    assert_non_null(step);
    return step;
}

uint32_t play_place_of(const struct group *group, enum step_kind kind) {
    return (uint32_t)(play_step(group, kind) - group_execution(group)->steps);
}

enum core_error play_start(struct group *group, enum step_kind kind) {
    const struct command_step fields = {.step = play_place_of(group, kind)};
    return group_step(group, kind == STEP_SWITCH ? COMMAND_SWITCH : COMMAND_INTENT, &fields);
}

enum core_error play_end(struct group *group, enum step_kind kind, enum step_phase outcome) {
    const struct command_step fields = {.step = play_place_of(group, kind), .outcome = outcome};
    return group_step(group, COMMAND_OUTCOME, &fields);
}

void play_next(struct group *group) {
    group_rule(group, 0);
    struct command *next = group_next_step(group, 0);
    assert_non_null(next);
    assert_int_equal(group_do(group, next), CORE_OK);
}

/* False: nothing is left to do, and no step of that kind came up. */
static bool reaches(struct group *group, enum step_kind kind) {
    for (uint32_t round = 0; round < 4 * STEP_MAX; round++) {
        group_rule(group, 0);
        struct command *next = group_next_step(group, 0);
        const struct run *run = state_find_before_switch(group->state, 0);
        if (next != NULL && group_execution(group)->steps[next->step.step].kind == kind) {
            free(next);
            return true;
        }
        if (next != NULL) {
            assert_int_equal(group_do(group, next), CORE_OK);
        } else if (run != NULL) {
            play_finish_run(group, run);
        } else {
            return false;
        }
    }
    fail_msg("the move doesn't end");
    return false;
}

void play_until(struct group *group, enum step_kind kind) {
    assert_true(reaches(group, kind));
}

void play_until_sent(struct group *group, enum step_kind kind) {
    while (play_step(group, kind)->attempts == 0) {
        play_until(group, kind);
        play_next(group);
    }
}

void play_on(struct group *group) {
    (void)reaches(group, STEP_KIND_COUNT);
}

const struct run *play_begin_run(struct group *group) {
    play_until_sent(group, STEP_BEFORE_SWITCH);
    const struct run *run = state_find_before_switch(group->state, 0);
    assert_non_null(run);
    return run;
}

enum core_error play_run_step(struct group *group, const struct run *run,
                              enum run_step_phase phase) {
    return group_tell_run(group, run, phase, EU + 1);
}

void play_program(struct group *group, const struct run *run, enum run_step_phase end) {
    if (run->steps[run->step].phase == RUN_STEP_WAITING) {
        assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
    }
    assert_int_equal(play_run_step(group, run, end), CORE_OK);
}

void play_finish_run(struct group *group, const struct run *run) {
    while (run_is_open(run)) {
        play_program(group, run, RUN_STEP_DONE);
    }
}

/* --- turns --- */

void play_assert_waits(struct group *group) {
    assert_false(play_lead(group, 3 * CONFIRM_S));
    assert_true(execution_is_open(group_execution(group)));
}

void play_assert_turns(struct group *group, enum execution_turn turn, uint32_t to) {
    uint64_t epoch = group_service(group)->epoch;
    const struct execution *execution = group_execution(group);
    assert_true(play_lead(group, 5 * CONFIRM_S));
    assert_int_equal(execution->turn, turn);
    assert_int_equal(execution->to, to);
    assert_int_equal(execution->epoch, epoch + 1);
    assert_int_equal(execution->kind, EXECUTION_FAILOVER);
    assert_int_equal(execution->phase, EXECUTION_RUNNING);
    assert_true(execution->automatic);
}

void play_assert_arrives(struct group *group, uint32_t region) {
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(lease_region(group->state, 0), region);
    assert_int_equal(move_users_region(group_service(group)), region);
    assert_false(group_service(group)->half_moved);
    assert_int_equal(group_service(group)->debt_count, 0);
}

struct group *play_open_due_undo(uint32_t features) {
    struct group *group = play_open(features | WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    play_kill(group, WEST);
    return group;
}

struct group *play_open_due_redirection(uint32_t features) {
    struct group *group = play_open(features | WITH_MORE_REGIONS);
    play_failover(group);
    play_until(group, STEP_SWITCH);
    play_kill(group, WEST);
    return group;
}
