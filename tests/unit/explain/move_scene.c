#include "move_scene.h"

#include <stdlib.h>

#include "test.h"
#include "base/text.h"
#include "core/move.h"
#include "explain/concerns.h"

uint64_t stalled_ms, step_waits_ms;

void open_with(unsigned features) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    service->policy.lease_ms = 5000;
    if ((features & WITH_COPIES) != 0) {
        (void)spec_add_capacity(spec, "app");
    }
    if ((features & WITH_NORTH) != 0) {
        assert_int_equal(spec_add_region(spec, "ca-central-1"), NORTH);
        (void)TEXT_COPY(service->checks[0].url[NORTH], "http://north/health");
    }
    group_close(&group);
    group_open_with(&group, spec,
                    (const char *const[]){"us-east-1", "us-west-2", "eu-west-1", NULL});
    group_adopt_all(&group);
    if ((features & WITH_RUNBOOK) != 0) {
        struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
        (void)TEXT_COPY(runbook->name, "prepare");
        (void)TEXT_COPY(service->before_switch, "prepare");
        runbook->timeout_ms = 600000;
        runbook->step_count = 2;
        runbook->steps[0] = runbook->steps[1] =
            (struct spec_run_step){.kind = RUN_PROGRAM, .text = "a.sh", .on_failure = FAILURE_STOP};
        assert_int_equal(group_spec(&group, spec), CORE_OK);
    }
    free(spec);
    stalled_ms = step_waits_ms = 0;
}

void pass(const enum opinion_value seen[REGION_MAX], uint32_t seconds) {
    (void)group_run(&group, EVERYBODY, seen, seconds, 1000, NULL);
}

void carry_on_until(enum step_kind kind) {
    group_rule(&group, 0);
    for (struct command *next; (next = group_next_step(&group, 0)) != NULL;) {
        if (group_execution(&group)->steps[next->step.step].kind == kind) {
            free(next);
            return;
        }
        assert_int_equal(group_do(&group, next), CORE_OK);
        group_rule(&group, 0);
    }
}

void begin_step(enum step_kind kind) {
    const struct execution *execution = group_execution(&group);
    struct command_step fields = {
        .epoch = execution->epoch,
        .step = (uint32_t)(execution_find_step(execution, kind) - execution->steps)};
    assert_int_equal(group_step(&group, COMMAND_INTENT, &fields), CORE_OK);
    group_rule(&group, 0);
}

void end_lease(void) {
    begin_step(STEP_LEASE);
    struct command_step lease = {.epoch = 2, .outcome = STEP_DONE};
    while (group_execution(&group)->steps[lease.step].kind != STEP_LEASE) {
        lease.step++;
    }
    assert_int_equal(group_step(&group, COMMAND_OUTCOME, &lease), CORE_OK);
}

void tell_of_program(enum run_step_phase phase) {
    const struct run *run = state_find_before_switch(group.state, 0);
    struct command *command = group_new(COMMAND_RUN_STEP);
    command->run_step = (struct command_run_step){
        .number = run->number, .step = run->step, .phase = phase, .node_id = EU + 1};
    assert_int_equal(group_do(&group, command), CORE_OK);
    group_rule(&group, 0);
}

void finish_runbook(void) {
    while (state_find_before_switch(group.state, 0) != NULL) {
        tell_of_program(RUN_STEP_STARTED);
        tell_of_program(RUN_STEP_DONE);
    }
}

void begin_switchover(enum step_kind until) {
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    carry_on_until(until);
}

void begin_failover(const enum opinion_value seen[REGION_MAX]) {
    assert_true(group_run(&group, EVERYBODY, seen, 60, 1000, is_moving));
}

void look(struct facts *ret, uint32_t node) {
    scene_facts(&group, node, ret);
    ret->waiting[0] = (struct waiting_facts){
        .step = NONE_INDEX, .for_ms = step_waits_ms, .stalled_ms = stalled_ms};
}

static void hear(void *context, const struct concern *concern) {
    bool is_for_later = concern->hidden && concern->page_after_ms > 0;
    *(uint64_t *)context |= is_for_later ? 0 : ALARM_BIT(concern->alarm);
}

void expect_alarms(uint64_t expected) {
    const uint64_t of_moves = HELP | TURNED | ALARM_BIT(ALARM_STORE_WRITABLE) |
                              ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_APPROVAL_WANTED);
    for (uint32_t node = 1; node < 3; node++) {
        struct facts facts;
        uint64_t alarms = 0;
        look(&facts, node);
        concerns_of_alarms(&facts, of_moves, hear, &alarms);
        assert_int_equal(alarms, expected);
    }
}

void expect_status(const char *word, const char *summary) {
    struct facts facts;
    look(&facts, LEADER_PLACE);
    keep(document_status(&facts));
    expect_text("summary", summary);
    expect_text("concerns.0.word", word);
}
