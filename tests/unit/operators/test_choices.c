/* Each choice that explain offers is typed, word for word, and the group does it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/text.h"
#include "played.h"
#include "set_scene.h"
#include "typed.h"

static struct tester admin;

static const Noctua__Reply *ask_group(Noctua__Request *request, bool command) {
    fill(request);
    request->sequence = command ? ++node.sequence : 0;
    return ask(&admin, request);
}

static bool is_suspected(const struct group *group) {
    return group->state->services[0].suspect.open;
}

static void let_east_die(uint32_t then_s) {
    assert_true(group_run(&node.group, WITHOUT_EAST, east_down, 20, 1000, is_suspected));
    (void)group_run(&node.group, WITHOUT_EAST, east_down, then_s, 1000, NULL);
}

/* --- what may be so when somebody asks --- */

static void in_a_window(void) {
    let_east_die(12);
}

static void asked_for_approval(void) {
    node.group.state->spec.services[0].mode = MODE_ADVISE;
    let_east_die(35);
}

static void vetoed_in_a_window(void) {
    let_east_die(12);
    assert_int_equal(group_override(&node.group, OVERRIDE_VETO, "", 0), CORE_OK);
}

static void all_vetoed_and_paused(void) {
    vetoed_in_a_window();
    assert_int_equal(group_override(&node.group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    for (uint32_t i = 0; i < node.group.state->override_count; i++) {
        node.group.state->overrides[i].service[0] = '\0';
    }
}

static void under_way(void) {
    assert_int_equal(group_move(&node.group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    carry_out_the_switch();
}

static void paused_under_way(void) {
    under_way();
    assert_int_equal(group_override(&node.group, OVERRIDE_PAUSE, "", 0), CORE_OK);
}

static void sent(void) {
    under_way();
    struct command *command = group_next_step(&node.group, 0); /* INTENT */
    assert_non_null(command);
    assert_int_equal(group_do(&node.group, command), CORE_OK);
    command = group_next_step(&node.group, 0); /* ATTEMPT */
    assert_non_null(command);
    assert_int_equal(group_do(&node.group, command), CORE_OK);
}

static void half_moved(void) {
    under_way();
    assert_int_equal(group_choice(&node.group, COMMAND_CANCEL, ""), CORE_OK);
    assert_true(node.group.state->services[0].half_moved);
}

static void both_are_down(void) {
    assert_true(group_run(&node.group, WITHOUT_EAST, both_down, 20, 1000, is_suspected));
    (void)group_run(&node.group, WITHOUT_EAST, both_down, 40, 1000, NULL);
}

static void witness_is_away(void) {
    (void)group_run(&node.group, BIT(EAST) | BIT(WEST), all_up, 10, 1000, NULL);
    (void)group_run(&node.group, BIT(EAST) | BIT(WEST), east_down, 10, 1000, NULL);
}

static void dead_in_maintenance(void) {
    assert_int_equal(group_override(&node.group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    (void)group_run(&node.group, WITHOUT_EAST, east_down, 10, 1000, NULL);
}

static void not_adopted(void) {
    node.group.state->services[0].adopted = false;
    node.group.state->services[0].active = NONE_INDEX;
}

static void nobody_can_be_elected(void) {
    add_set(&node.group);
    set.members[W1].priority_milli = 0;
    set.members[W2].priority_milli = 0;
    tell();
    let_east_die(35);
}

/* --- */

/* The command of a choice of `explain`, "" for words alone. False: there are no more. */
static bool read_choice(size_t place, char command[1024]) {
    json_t *document = document_of(tester_query(&admin, "explain", "nocturnal", false));
    const json_t *choices = json_object_get(document, "choices");
    bool found = place < json_array_size(choices);
    if (found) {
        const char *text = json_string_value(json_array_get(choices, place));
        const char *begin = strstr(text, "noctuactl ");
        (void)snprintf(command, 1024, "%s", begin == NULL ? "" : begin);
    }
    json_decref(document);
    return found;
}

static void type_all_choices(void (*bring_about)(void), const char *const *wanted) {
    char command[1024];
    bool more = true;
    for (size_t place = 0; more; place++) {
        assert_int_equal(set_up(NULL), 0);
        open_as(&admin, ADMIN);
        bring_about();
        more = read_choice(place, command);
        if (more && command[0] != '\0') {
            int status = type_line(command, ask_group);
            if (status != 0) {
                fail_msg("exit %d: %s", status, command);
            }
        }
        if (*wanted != NULL && strstr(command, *wanted) != NULL) {
            wanted++;
        }
        leave(&admin);
        assert_int_equal(tear_down(NULL), 0);
    }
    if (*wanted != NULL) {
        fail_msg("no such choice: %s", *wanted);
    }
}

#define CHOICES_OF(bring_about, ...)                                                               \
    TEST(test_##bring_about) {                                                                     \
        static const char *const wanted[] = {__VA_ARGS__ NULL};                                    \
        type_all_choices(bring_about, wanted);                                                     \
    }

CHOICES_OF(in_a_window, "veto", "failover nocturnal --to us-west-2", )
CHOICES_OF(asked_for_approval, "approve", "reject", )
CHOICES_OF(vetoed_in_a_window, "unveto nocturnal", "--skip vetoed", )
CHOICES_OF(all_vetoed_and_paused, "unveto --all", "resume --all", )
CHOICES_OF(under_way, "watch", "cancel", "pause", )
CHOICES_OF(paused_under_way, "resume", "cancel", )
CHOICES_OF(sent, "release nocturnal --step dns", "cancel", )
CHOICES_OF(half_moved, "--to us-east-1", "--to us-west-2", )
CHOICES_OF(both_are_down, "status nocturnal", )
CHOICES_OF(witness_is_away, "failover nocturnal --to us-west-2", )
CHOICES_OF(dead_in_maintenance, "unmaintenance", "failover", )
CHOICES_OF(not_adopted, "adopt nocturnal --to us-east-1", )
CHOICES_OF(nobody_can_be_elected, "veto", )

int main(void) {
    (void)alarm(120);
    return test_run_all(make_certificates, remove_certificates);
}
