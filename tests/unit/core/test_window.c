/* The confirm window: what opens, pauses, ends and restarts it; what ends a move that hasn't begun;
 * and TICKs, which must serve one window without starving another. */
#include "core_test.h"

static const enum opinion_value down_west[REGION_MAX] = {OPINION_UP, OPINION_DOWN};

static bool suspect_until(struct group *group) {
    return group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_suspect);
}

static bool decided_until(struct group *group) {
    return group_run(group, WITHOUT_EAST, east_down, 90, 1000, has_decided);
}

TEST(test_expired_voter_pauses_and_returns, ADOPTED) {
    struct group *group = *state;
    assert_true(suspect_until(group));
    uint64_t window = group_service(group)->suspect.index;
    group_run(group, 2u, east_down, 10, 1000, NULL); /* n3 is silent: EXPIRE */
    assert_true(group->state->nodes[EU].expired);
    assert_int_equal(group_service(group)->suspect.index, window);
    assert_false(group_run(group, 2u, east_down, 60, 1000, has_decided));
    assert_true(group_run(group, WITHOUT_EAST, east_down, 20, 1000, has_decided));
    assert_int_equal(group_execution(group)->suspect_index, window);
}

/* Applies an opinion of the node in the eu, from the report with this boot and sequence number. */
static enum core_error eu_says(struct group *group, uint64_t boot, uint64_t sequence,
                               uint32_t region, enum opinion_value value) {
    struct command *command = group_new(COMMAND_OPINION);
    command->opinion = (struct command_opinion){.node_id = group->state->nodes[EU].id,
                                                .boot = boot,
                                                .sequence = sequence,
                                                .region = region,
                                                .value = value,
                                                .spec_index = group->state->spec_index};
    return group_do(group, command);
}

static enum core_error expire(struct group *group, uint64_t node_id, uint64_t boot,
                              uint64_t sequence) {
    struct command *command = group_new(COMMAND_EXPIRE);
    command->expire = (struct command_expire){node_id, boot, sequence};
    return group_do(group, command);
}

TEST(test_newer_boot_drops_opinions, ADOPTED) {
    struct group *group = *state;
    assert_true(suspect_until(group));
    const struct node *node = &group->state->nodes[EU];
    assert_int_equal(eu_says(group, node->boot + 1, 1, WEST, OPINION_UP), CORE_OK);
    assert_int_equal(group_service(group)->opinions[EAST][EU].value, OPINION_UNKNOWN);
    assert_true(has_suspect(group));
    assert_int_equal(group->state->nodes[EU].sequence, 1);
    assert_int_equal(eu_says(group, node->boot - 1, 99999, EAST, OPINION_DOWN), CORE_STALE_REPORT);
}

TEST(test_expire_is_refused_when_older, ADOPTED) {
    struct group *group = *state;
    const struct node *node = &group->state->nodes[EU];
    assert_int_equal(expire(group, node->id, node->boot, node->sequence - 1), CORE_STALE_REPORT);
    assert_int_equal(expire(group, node->id, node->boot - 1, node->sequence + 1),
                     CORE_STALE_REPORT);
    assert_int_equal(expire(group, 99, node->boot, node->sequence), CORE_NO_NODE);
    assert_int_equal(expire(group, node->id, node->boot, node->sequence), CORE_OK);
    /* An opinion of the very report that fell silent came too late; the next one doesn't. */
    assert_int_equal(eu_says(group, node->boot, node->sequence, WEST, OPINION_UP),
                     CORE_STALE_REPORT);
    assert_int_equal(eu_says(group, node->boot, node->sequence + 1, WEST, OPINION_UP), CORE_OK);
    assert_false(node->expired);
}

TEST(test_spec_change_ends_the_window, ADOPTED) {
    struct group *group = *state;
    assert_true(suspect_until(group));
    struct spec *spec = spec_example();
    assert_int_equal(group_spec(group, spec), CORE_OK); /* the same again */
    assert_true(has_suspect(group));
    spec->services[0].policy.cooldown_ms++;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_false(has_suspect(group));
    free(spec);
}

TEST(test_spec_change_lapses_what_has_not_begun, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    struct spec *spec = spec_example();
    spec->services[0].mode = MODE_OBSERVE;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    free(spec);
}

TEST(test_spec_keeps_what_has_begun, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    struct spec *spec = spec_example();
    spec->services[0].mode = MODE_OBSERVE;
    assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
    group_carry_out(group);
    assert_int_equal(group_spec(group, spec), CORE_OK);
    free(spec);
}

static enum core_error nodes_again(struct group *group, uint32_t count) {
    struct command *command = group_new_nodes(group, count);
    const struct command_nodes before = command->nodes;
    for (uint32_t n = 0; n < count; n++) {
        command->nodes.nodes[n] = before.nodes[(n + 1) % count];
    }
    return group_do(group, command);
}

TEST(test_nodes_change_ends_the_window, ADOPTED) {
    struct group *group = *state;
    assert_true(suspect_until(group));
    assert_int_equal(nodes_again(group, 3), CORE_OK);
    assert_false(has_suspect(group));
    /* Opinions went to the new places: n2 is first now. */
    assert_int_equal(group->state->nodes[0].id, 2);
    assert_int_equal(group_service(group)->opinions[EAST][0].value, OPINION_DOWN);
}

TEST(test_nodes_change_in_mid_move, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    group_rule(group, 0);
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    assert_int_equal(nodes_again(group, 3), CORE_OK);
    assert_int_equal(group_execution(group)->phase, EXECUTION_RUNNING);
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_nodes_change_before_an_operators_move_begins, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(nodes_again(group, 3), CORE_OK);
    assert_int_equal(group_execution(group)->phase, EXECUTION_DECIDED);
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_nodes_keep_region_and_storage, ADOPTED) {
    struct group *group = *state;
    struct state *s = group->state;
    (void)TEXT_COPY(s->nodes[1].region, "elsewhere");
    assert_int_equal(nodes_again(group, 3), CORE_OK);
    struct command *command = group_new(COMMAND_NODES);
    memcpy(command->nodes.cluster, s->cluster, NAME_SIZE);
    command->nodes.incarnation = s->incarnation;
    command->nodes.nodes_index = s->nodes_index;
    command->nodes.count = 1;
    command->nodes.nodes[0].id = 1;
    (void)TEXT_COPY(command->nodes.nodes[0].name, "n1");
    struct command *again = group_copy_command(command);
    assert_int_equal(group_do(group, command), CORE_CHANGED); /* another region: "" */
    (void)TEXT_COPY(again->nodes.nodes[0].region, "us-east-1");
    struct command *old = group_copy_command(again);
    assert_int_equal(group_do(group, again), CORE_CHANGED); /* another disk */
    memcpy(old->nodes.nodes[0].storage, s->nodes[state_find_node(s, 1)].storage, 16);
    struct command *good = group_copy_command(old);
    old->nodes.nodes_index--;
    assert_int_equal(group_do(group, old), CORE_CHANGED); /* made from an older NODES */
    assert_int_equal(group_do(group, good), CORE_OK);
}

static enum core_error correct_region(struct group *group, uint32_t node, const char *region) {
    const struct state *s = group->state;
    struct command *command = group_new(COMMAND_NODES);
    struct command_nodes *c = &command->nodes;
    memcpy(c->cluster, s->cluster, NAME_SIZE);
    c->incarnation = s->incarnation;
    c->nodes_index = s->nodes_index;
    c->count = s->node_count;
    for (uint32_t n = 0; n < c->count; n++) {
        c->nodes[n].id = s->nodes[n].id;
        (void)TEXT_COPY(c->nodes[n].name, s->nodes[n].name);
        (void)TEXT_COPY(c->nodes[n].region, n == node ? region : s->nodes[n].region);
        memcpy(c->nodes[n].storage, s->nodes[n].storage, 16);
    }
    return group_do(group, command);
}

TEST(test_a_region_is_corrected, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    assert_int_equal(correct_region(group, EU, ""), CORE_CHANGED);
    assert_int_equal(correct_region(group, EU, "us-west-2"), CORE_OK);
    assert_string_equal(group->state->nodes[EU].region, "us-west-2");
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    assert_false(has_suspect(group));
    assert_int_equal(group_service(group)->opinions[EAST][EU].value, OPINION_UNKNOWN);
    assert_int_equal(group_service(group)->opinions[EAST][WEST].value, OPINION_DOWN);
    /* The two nodes are one region now, whatever their reports say, and can't vote the east down.
     */
    assert_false(group_run(group, WITHOUT_EAST, east_down, 50, 1000, has_suspect));
    assert_int_equal(correct_region(group, EU, "eu-west-1"), CORE_OK);
    assert_true(suspect_until(group));
}

TEST(test_maintenance_ends_and_holds_the_window, ADOPTED) {
    struct group *group = *state;
    assert_true(suspect_until(group));
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "us-east-1", 60000), CORE_OK);
    assert_false(has_suspect(group));
    struct command *command = group_new(COMMAND_SUSPECT);
    assert_int_equal(group_do(group, command), CORE_MAINTENANCE);
    assert_false(group_run(group, WITHOUT_EAST, east_down, 50, 1000, has_suspect));
    assert_true(group_run(group, WITHOUT_EAST, east_down, 40, 1000, has_suspect));
}

TEST(test_overrides_end_exactly, ADOPTED) {
    struct group *group = *state;
    uint64_t start_ms = group->wall_ms;
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 60000), CORE_OK);
    group->wall_ms = start_ms + 59999;
    assert_int_equal(group_tick(group), CORE_OK);
    assert_non_null(state_override(group->state, OVERRIDE_VETO, "nocturnal", NULL));
    group->wall_ms = start_ms + 60000;
    assert_int_equal(group_tick(group), CORE_OK);
    assert_null(state_override(group->state, OVERRIDE_VETO, "nocturnal", NULL));
    assert_int_equal(group->state->override_count, 0);
}

TEST(test_each_override_lapses_what_has_not_begun, ADOPTED) {
    struct group *group = *state;
    static const struct {
        enum override_kind kind;
        const char *region;
    } rows[] = {{OVERRIDE_PAUSE, ""},
                {OVERRIDE_MAINTENANCE, "us-west-2"},
                {OVERRIDE_MAINTENANCE, "us-east-1"},
                {OVERRIDE_VETO, ""}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_true(decided_until(group));
        assert_int_equal(group_override(group, rows[i].kind, rows[i].region, 1000), CORE_OK);
        assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    }
}

TEST(test_halt_lapses_what_has_not_begun, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    struct command *command = group_new(COMMAND_HALT);
    command->halt.node_id = 3;
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    assert_false(decided_until(group));
    assert_int_equal(group_do(group, group_new(COMMAND_RESUME_AUTOMATION)), CORE_OK);
    assert_int_equal(group_do(group, group_new(COMMAND_RESUME_AUTOMATION)), CORE_NO_OVERRIDE);
    assert_true(decided_until(group));
}

TEST(test_alive_vote_lapses_what_has_not_begun, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    assert_int_equal(group_opinion(group, WEST, EAST, OPINION_UP), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
}

/* The stopwatch counts from the last TICK: another one after DECIDE would make old evidence young.
 */
TEST(test_tick_after_decide_forbids_the_beginning, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    assert_int_equal(group_tick(group), CORE_OK);
    struct command_step fields = {.step = 0, .begin_age_ms = 1};
    assert_int_equal(group_step(group, COMMAND_SWITCH, &fields), CORE_BEGIN_EXPIRED);
}

TEST(test_policy_lapses_what_nobody_begins, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    uint64_t tick = group->state->tick_index;
    for (int i = 0; i < 20 && has_decided(group); i++) {
        assert_int_equal(group->state->tick_index, tick); /* no TICK meanwhile */
        group_second(group);
        group_report(group, WITHOUT_EAST, east_down);
        (void)group_policy(group);
    }
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
}

TEST(test_next_term_can_not_begin, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    group->state->leader_term++; /* as if its LEADER hadn't lapsed the move */
    group->term++;
    struct command_step fields = {.step = 0, .begin_age_ms = 1};
    assert_int_equal(group_step(group, COMMAND_SWITCH, &fields), CORE_BEGIN_EXPIRED);
}

/* Five regions. A vote that comes after SUSPECT doesn't count as "down ever since"; when the window
 * would rest on it, the window starts anew instead of standing for ever. */
TEST(test_late_vote_restarts_the_window) {
    struct spec *spec = spec_example();
    (void)spec_add_region(spec, "ap-south-1");
    (void)spec_add_region(spec, "sa-east-1");
    struct group group;
    group_open_with(&group, spec,
                    (const char *const[]){"us-east-1", "us-west-2", "eu-west-1", "ap-south-1",
                                          "sa-east-1", NULL});
    free(spec);
    group_adopt_all(&group);
    for (uint32_t n = 1; n <= 3; n++) {
        assert_int_equal(group_opinion(&group, n, EAST, OPINION_DOWN), CORE_OK);
    }
    assert_int_equal(group_tick(&group), CORE_OK);
    assert_int_equal(group_do(&group, group_new(COMMAND_SUSPECT)), CORE_OK);
    assert_int_equal(group_opinion(&group, 4, EAST, OPINION_DOWN), CORE_OK); /* late */
    assert_true(has_suspect(&group));
    uint64_t flaps = group_service(&group)->unsuspect_next;
    assert_int_equal(group_opinion(&group, 1, EAST, OPINION_UNKNOWN), CORE_OK);
    assert_false(has_suspect(&group));
    assert_int_equal(group_service(&group)->unsuspect_next, flaps); /* no false alarm */
    assert_int_equal(group_tick(&group), CORE_OK);
    assert_int_equal(group_do(&group, group_new(COMMAND_SUSPECT)), CORE_OK);
    assert_int_equal(group_opinion(&group, 2, EAST, OPINION_UNKNOWN), CORE_OK);
    assert_true(has_suspect(&group)); /* a missing one pauses */
    group_close(&group);
}

static bool all_moved(const struct group *group) {
    const struct state *s = group->state;
    for (uint32_t i = 0; i < s->spec.service_count; i++) {
        if (s->services[i].active == EAST) {
            return false;
        }
    }
    return true;
}

/* The first service's open execution asks for a TICK each second; the others decide all the same.
 */
TEST(test_services_of_one_region_move_together) {
    struct spec *spec = spec_example();
    (void)spec_add_service(spec, "reports");
    (void)spec_add_service(spec, "search");
    struct group group;
    group_open_adopted_with(&group, spec);
    uint64_t start_ms = group.now_ms;
    for (uint64_t second = 1; second < 60 && !all_moved(&group); second++) {
        group_second(&group);
        /* Probes of n2 and n3 start in turn, every other second. */
        group_report(&group, second % 2 == 0 ? 2u : 4u, east_down);
        for (int again = 0; again < 6 && group_policy(&group) > 0; again++) {
        }
        for (uint32_t s = 0; s < 3; s++) {
            /* Only the switch: DNS stays unfinished, as while it waits to be in sync. */
            struct command *next = group_next_step(&group, s);
            if (next != NULL && next->kind == COMMAND_SWITCH) {
                assert_int_equal(group_do(&group, next), CORE_OK);
            } else {
                free(next);
            }
        }
    }
    assert_true(all_moved(&group));
    assert_true(group.now_ms - start_ms <= 50000);
    group_close(&group);
}

TEST(test_room_for_one_takes_one) {
    struct spec *spec = spec_example();
    spec->regions[WEST].max_active = 1;
    (void)spec_add_service(spec, "reports");
    struct group group;
    group_open_adopted_with(&group, spec);
    const struct service *services = group.state->services;
    for (int second = 0; second < 90; second++) {
        group_run(&group, WITHOUT_EAST, east_down, 1, 1000, NULL);
        group_carry_out_service(&group, 0);
        group_carry_out_service(&group, 1);
    }
    assert_int_equal((services[0].active == WEST) + (services[1].active == WEST), 1);
    assert_true(group_saw(&group, EVENT_BLOCKED));
    group_close(&group);
}

/* Blocked by max_moves alone: committed time must go on, or that would never end. */
TEST(test_flapping_ends_by_time, ADOPTED) {
    struct group *group = *state;
    struct service *service = group_service(group);
    assert_int_equal(group_tick(group), CORE_OK);
    service->recent_move_ms[0] = group->state->time_ms;
    service->recent_move_ms[1] = group->state->time_ms;
    assert_false(group_run(group, WITHOUT_EAST, east_down, 60, 1000, has_decided));
    group_run(group, WITHOUT_EAST, east_down, 100, 1000000, NULL);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 60, 1000, has_decided));
}

/* What a person moves is no failover: the next real one isn't held up. */
TEST(test_no_cooldown_after_a_switchover, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_true(group_run(group, 5u, down_west, 90, 1000, has_decided));
}

/* What moved by itself holds the next automatic move up, also when a person has moved it since. */
TEST(test_cooldown_after_an_automatic_move, ADOPTED) {
    struct group *group = *state;
    assert_true(decided_until(group));
    group_carry_out(group);
    uint64_t end_ms = group_service(group)->last_move_end_ms;
    assert_true(end_ms > 0);
    (void)group_run(group, EVERYBODY, all_up, 3, 1000, NULL);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->last_move_end_ms, end_ms);
    (void)group_run(group, EVERYBODY, all_up, 10, 1000, NULL); /* the east serves its users */
    assert_false(group_run(group, WITHOUT_EAST, east_down, 100, 1000, has_decided));
    assert_true(group_saw(group, EVENT_BLOCKED));
}

static bool has_no_override(const struct group *group) {
    return group->state->override_count == 0;
}

/* Not at the next TICK that comes anyway, up to ten seconds later; also while a window waits for
 * it.
 */
TEST(test_an_end_is_noticed_when_it_comes, ADOPTED) {
    struct group *group = *state;
    static const enum opinion_value *const seen[] = {all_up, east_down};
    for (size_t i = 0; i < ARRAY_LENGTH(seen); i++) {
        for (uint64_t s = 31; s < 41; s++) { /* wherever the TICKs are */
            assert_int_equal(group_override(group, OVERRIDE_VETO, "", s * 1000), CORE_OK);
            uint32_t living = i == 0 ? EVERYBODY : WITHOUT_EAST;
            assert_false(group_run(group, living, seen[i], (uint32_t)s - 1, 1000, has_no_override));
            assert_true(group_run(group, living, seen[i], 4, 1000, has_no_override));
            group->state->services[0].suspect.rejected = true; /* stays for the next round */
        }
    }
}

TEST(test_cancelled_before_begin_is_no_move, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(group_service(group)->last_move_end_ms, 0);
    assert_true(decided_until(group));
}

TEST(test_no_minority_moves_time, ADOPTED) {
    struct group *group = *state;
    uint64_t time_ms = group->state->time_ms;
    struct command *command = group_new(COMMAND_TICK);
    command->tick.count = 3;
    command->tick.clock_ms[0] = TIME_MAX_MS; /* one fast clock */
    command->tick.clock_ms[1] = time_ms + 5;
    command->tick.clock_ms[2] = 0; /* one that isn't heard */
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_int_equal(group->state->time_ms, time_ms + 5);
    command = group_new(COMMAND_TICK);
    command->tick.count = 3;
    command->tick.clock_ms[0] = 1; /* two slow ones */
    command->tick.clock_ms[1] = 1;
    command->tick.clock_ms[2] = TIME_MAX_MS;
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_int_equal(group->state->time_ms, time_ms + 5); /* never back */
    command = group_new(COMMAND_TICK);
    command->tick.count = 2;
    assert_int_equal(group_do(group, command), CORE_CHANGED);
    command = group_new(COMMAND_TICK);
    command->tick.count = 3;
    command->tick.clock_ms[1] = TIME_MAX_MS + 1;
    assert_int_equal(group_do(group, command), CORE_MALFORMED);
}

TEST(test_note_is_kept_once_a_window, ADOPTED) {
    struct group *group = *state;
    struct spec *spec = spec_example();
    spec->services[0].mode = MODE_OBSERVE;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    free(spec);
    assert_true(suspect_until(group));
    uint64_t moves = group->state->move_count;
    for (int i = 0; i < 3; i++) {
        struct command *command = group_new(COMMAND_NOTE);
        command->note = (struct command_note){.suspect_index = group_service(group)->suspect.index,
                                              .note = NOTE_WOULD_HAVE,
                                              .to = WEST};
        assert_int_equal(group_do(group, command), CORE_OK);
    }
    assert_int_equal(group->state->move_count, moves + 1);
}

/* Places are of a spec: a report that was made under the last one may mean another service. */
TEST(test_opinion_of_another_spec_is_refused, ADOPTED) {
    struct group *group = *state;
    struct command *command = calloc(1, sizeof *command);
    const struct node *node = &group->state->nodes[EU];
    assert_non_null(command);
    command->kind = COMMAND_OPINION;
    command->opinion = (struct command_opinion){.node_id = node->id,
                                                .boot = node->boot,
                                                .sequence = node->sequence + 1,
                                                .region = EAST,
                                                .value = OPINION_DOWN,
                                                .spec_index = group->state->spec_index - 1};
    assert_int_equal(group_apply(group, command), CORE_CHANGED);
    assert_int_equal(group_service(group)->opinions[EAST][EU].value, OPINION_UP);
    free(command);
}
