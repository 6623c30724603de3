/* The rules that the screens keep in every state. Each walk leads the group through random outages,
 * commands and steps, and looks at `status`, `explain` and the alarms after each one:
 *
 * - "All is well" stands above nothing that isn't well.
 * - All screens show the same countdown.
 * - After a failover, the first sentence names the move and the dead region.
 * - Each advised command is typed into noctuactl, and the group accepts it.
 * - Without a quorum, `status` names the emergency script, and no command needs a leader. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/allocate.h"
#include "base/json.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/documents.h"
#include "played.h"
#include "set_scene.h"
#include "typed.h"

#define WALK_COUNT 15
#define TURN_COUNT 30
#define PROGRAM "noctuactl "

static struct tester admin;
static uint64_t asked_ms; /* when `admin` last sent a request */
static uint32_t seed, turn_number;
static uint64_t chance;
/* How often each rule had something to check. */
static struct {
    uint32_t well, countdowns, failovers, commands;
} checked;
/* The commands that were typed in this walk, each with the state in which that was done. */
static json_t *typed;

#define BROKEN(format, ...) fail_msg("walk %u, turn %u: " format, seed, turn_number, __VA_ARGS__)

static uint32_t draw(uint32_t below) {
    chance = chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(chance >> 33) % below;
}

static const json_t *first_service(const json_t *status) {
    return json_array_get(json_object_get(status, "services"), 0);
}

/* --- the walk --- */

static void let_time_pass(void) {
    static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN, OPINION_UP};
    static const enum opinion_value *const sights[] = {all_up,    all_up,    east_down, east_down,
                                                       east_down, west_down, both_down};
    static const uint32_t living[] = {EVERYBODY, EVERYBODY, EVERYBODY, WITHOUT_EAST,
                                      BIT(EAST) | BIT(WEST)};
    static const uint32_t seconds[] = {2, 8, 14, 36};
    uint32_t nodes = living[draw(ARRAY_LENGTH(living))];
    const enum opinion_value *seen = sights[draw(ARRAY_LENGTH(sights))];
    (void)group_run(&node.group, nodes, seen, seconds[draw(ARRAY_LENGTH(seconds))], 1000, NULL);
}

/* Whatever the group refuses changes nothing, and so does no harm. */
static void take_turn(void) {
    struct group *group = &node.group;
    const char *region = draw(2) == 0 ? "us-east-1" : "us-west-2";
    uint32_t what = draw(16);
    if (what < 7) {
        let_time_pass();
    } else if (what < 11) {
        struct command *step;
        for (uint32_t n = 1 + draw(8); n > 0 && (step = group_next_step(group, 0)) != NULL; n--) {
            (void)group_do(group, step);
        }
    } else if (what == 11) {
        enum override_kind kind = (enum override_kind)draw(OVERRIDE_KIND_COUNT);
        (void)group_override(group, kind, kind == OVERRIDE_MAINTENANCE ? region : "", 45000);
    } else if (what < 14) {
        static const enum execution_kind kinds[] = {EXECUTION_FAILOVER, EXECUTION_SWITCHOVER,
                                                    EXECUTION_ADOPT, EXECUTION_REPAIR};
        bool is_managed = service_is_managed(group_service(group));
        (void)group_move(group, region, is_managed ? kinds[draw(4)] : EXECUTION_ADOPT, 0);
    } else {
        static const enum command_kind kinds[] = {COMMAND_APPROVE, COMMAND_REJECT, COMMAND_CANCEL,
                                                  COMMAND_RELEASE};
        (void)group_choice(group, kinds[draw(4)], "dns");
    }
    node.boottime_ms = group->now_ms;
    node.wall_ms = group->wall_ms;
}

/* --- the rules --- */

static void check_all_is_well(const json_t *status, const json_t *service) {
    const json_t *row = first_service(status);
    const char *obstacle = json_member_text(json_object_get(row, "next"), "obstacle");
    if (strstr(json_member_text(status, "summary"), "All is well") == NULL) {
        return;
    }
    checked.well++;
    bool is_well =
        json_array_size(json_object_get(status, "concerns")) == 0 &&
        json_integer_value(json_object_get(json_object_get(status, "nodes"), "seen")) == 3 &&
        text_equal(json_member_text(row, "state"), "ok") &&
        (obstacle[0] == '\0' || text_equal(obstacle, "observe")) &&
        json_array_size(json_object_get(service, "debts")) == 0;
    size_t i;
    const json_t *region;
    json_array_foreach(json_object_get(service, "regions"), i, region) {
        is_well = is_well && !text_equal(json_member_text(region, "verdict"), "down");
    }
    if (!is_well) {
        BROKEN("all is well above %s", json_dumps(status, 0));
    }
}

/* Returns the seconds in "moves to us-west-2 in 18s", or -1 if the text has no such countdown. */
static long countdown_in(const char *text) {
    const char *to = strstr(text, "moves to us-");
    to = to != NULL ? to : strstr(text, "to move to us-");
    const char *after = to == NULL ? NULL : strchr(strstr(to, "us-"), ' ');
    return after != NULL && text_starts_with(after, " in ") ? strtol(after + 4, NULL, 10) : -1;
}

static void note_alarm(void *context, const struct concern *concern) {
    if (concern->alarm == ALARM_SUSPECT) {
        *(long *)context = countdown_in(concern->text);
    }
}

static long next_in(const json_t *document) {
    const json_t *ms = json_object_get(json_object_get(first_service(document), "next"), "in_ms");
    return json_is_integer(ms) ? (long)(json_integer_value(ms) / 1000) : -1;
}

static void check_countdown(const struct facts *facts, const json_t *status, const json_t *service,
                            const json_t *explain) {
    const char *summary = json_member_text(status, "summary");
    long seconds = countdown_in(summary);
    if (strstr(summary, "does not move by itself") != NULL && next_in(status) >= 0) {
        BROKEN("'%s', but the table says '%s'", summary,
               json_member_text(first_service(status), "if_active_died"));
    }
    if (seconds < 0 || !facts->state->services[0].suspect.open) {
        return;
    }
    checked.countdowns++;
    long alarm = seconds; /* a person's veto or rejection leaves no alarm */
    concerns_each(facts, note_alarm, &alarm);
    const long shown[] = {next_in(status),
                          alarm,
                          countdown_in(json_member_text(service, "summary")),
                          countdown_in(json_member_text(service, "sentence")),
                          countdown_in(json_member_text(explain, "headline")),
                          countdown_in(json_member_text(explain, "outage"))};
    for (size_t i = 0; i < ARRAY_LENGTH(shown); i++) {
        if (shown[i] != seconds) {
            BROKEN("'%s', but screen %zu says %ld", summary, i, shown[i]);
        }
    }
}

static void check_failover_is_told(const json_t *status, const json_t *service) {
    const json_t *row = first_service(status);
    const json_t *move = json_object_get(row, "move");
    const json_t *east = json_array_get(json_object_get(service, "regions"), 0);
    if (!text_equal(json_member_text(row, "state"), "ok") ||
        !text_equal(json_member_text(move, "kind"), "failover") ||
        !text_equal(json_member_text(move, "result"), "done") ||
        !text_equal(json_member_text(move, "to"), "us-west-2") ||
        !text_equal(json_member_text(east, "verdict"), "down") ||
        text_equal(json_member_text(status, "level"), "now")) {
        return;
    }
    checked.failovers++;
    char first[256];
    const char *summary = json_member_text(status, "summary");
    /* The sentence about the users comes before it, unless the node can't tell what they get. */
    const char *news = text_starts_with(summary, "Users ") ? strchr(summary, '.') + 2 : summary;
    (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(news, "."), news);
    if (!text_starts_with(first, "nocturnal failed over ") ||
        strstr(first, " ago to us-west-2, and us-east-1 is still down") == NULL) {
        BROKEN("after a failover: %s", summary);
    }
}

/* Adds the first command of each text in the document to the keys of `commands`. */
static void gather_commands(const json_t *value, json_t *commands) {
    const char *text = json_string_value(value);
    const char *command = text == NULL ? NULL : strstr(text, PROGRAM);
    if (command != NULL) {
        const char *second = strstr(command, ", then ");
        size_t length = second == NULL ? strlen(command) : (size_t)(second - command);
        assert_int_equal(json_object_setn_new(commands, command, length, json_null()), 0);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        gather_commands(json_array_get(value, i), commands);
    }
    const char *key;
    json_t *member;
    json_object_foreach((json_t *)value, key, member) {
        gather_commands(member, commands);
    }
}

static bool begins_with_any(const char *command, const char *const *words) {
    while (*words != NULL && !text_starts_with(command + strlen(PROGRAM), *words)) {
        words++;
    }
    return *words != NULL;
}

static const Noctua__Reply *ask_group(Noctua__Request *request, bool command) {
    /* After the walk's clock has jumped ahead or back, the server may close the connection as idle.
     */
    if (node.boottime_ms - asked_ms >= OPERATOR_IDLE_MS) {
        leave(&admin);
        open_as(&admin, ADMIN);
    }
    asked_ms = node.boottime_ms;
    fill(request);
    request->sequence = command ? ++node.sequence : 0;
    return ask(&admin, request);
}

/* Types the command, and then puts the state back. Queries can't be refused, and are left out. */
static void check_is_accepted(const char *command, const json_t *status) {
    static const char *const queries[] = {"status", "explain", "ready", "watch", "nodes", NULL};
    static struct state *before;
    char key[1024];
    (void)snprintf(key, sizeof key, "%s %s", command, json_member_text(status, "summary"));
    bool is_query =
        begins_with_any(command, queries) || text_equal(command, PROGRAM "capacity nocturnal");
    if (is_query || json_object_get(typed, key) != NULL) {
        return;
    }
    assert_int_equal(json_object_set_new(typed, key, json_null()), 0);
    before = before != NULL ? before : allocate_zeroed(sizeof *before);
    uint64_t index = node.group.index;
    *before = *node.group.state;
    int exit_code = type_line(command, ask_group);
    if (exit_code != 0) {
        BROKEN("exit %d: %s, advised under '%s'", exit_code, command,
               json_member_text(status, "summary"));
    }
    *node.group.state = *before;
    node.group.index = index;
    checked.commands++;
}

static json_t *all_screens(const struct facts *facts) {
    return json_pack("[ooo]", document_status(facts), document_service(facts, 0),
                     document_explain(facts, 0, NULL));
}

static void look_at_leader(void) {
    struct facts facts;
    scene_facts(&node.group, node.place, &facts);
    json_t *screens = all_screens(&facts);
    const json_t *status = json_array_get(screens, 0);
    const json_t *service = json_array_get(screens, 1);
    check_all_is_well(status, service);
    check_countdown(&facts, status, service, json_array_get(screens, 2));
    check_failover_is_told(status, service);
    json_t *commands = json_object();
    gather_commands(screens, commands);
    const char *command;
    json_t *unused;
    json_object_foreach(commands, command, unused) {
        check_is_accepted(command, status);
    }
    json_decref(commands);
    json_decref(screens);
}

/* The witness has lost both links, a moment ago or long ago. */
static void look_without_quorum(void) {
    static const char *const leaderless[] = {"nodes", "plan nocturnal --shell", NULL};
    struct facts facts;
    scene_facts(&node.group, EU, &facts);
    facts.links[EAST].up = facts.links[WEST].up = false;
    facts.quorum_contact_ms = facts.now_ms - (turn_number % 2 == 0 ? 2000 : 20000);
    json_t *screens = all_screens(&facts);
    json_t *commands = json_object();
    gather_commands(json_array_get(screens, 0), commands);
    assert_non_null(json_object_get(commands, PROGRAM "plan nocturnal --shell"));
    assert_true(countdown_in(json_member_text(json_array_get(screens, 0), "summary")) < 0);
    gather_commands(screens, commands);
    const char *command;
    json_t *unused;
    json_object_foreach(commands, command, unused) {
        if (!begins_with_any(command, leaderless)) {
            BROKEN("advised without a quorum: %s", command);
        }
    }
    json_decref(commands);
    json_decref(screens);
}

static void walk(void) {
    static const enum service_mode modes[] = {MODE_AUTO, MODE_ADVISE, MODE_OBSERVE};
    assert_int_equal(set_up(NULL), 0);
    if (seed % 5 == 0) {
        group_close(&node.group);
        group_open(&node.group);
        group_report(&node.group, EVERYBODY, all_up);
    }
    if (seed % 5 == 1) {
        add_set(&node.group);
    } else if (seed % 5 == 2) {
        struct spec *spec = &node.group.state->spec;
        spec_add_capacity(spec, "app")->has_standby = true;
        spec->services[0].policy.prepare = PREPARE_SUSPECTED;
    } else if (seed % 5 > 2) {
        /* Slow probes turn the countdown into a range. */
        node.group.state->spec.services[0].checks[0].timeout_ms = 10000;
    }
    open_as(&admin, ADMIN);
    asked_ms = node.boottime_ms;
    node.group.state->spec.services[0].mode = modes[seed % 4 % 3];
    chance = seed;
    typed = json_object();
    for (turn_number = 0; turn_number < TURN_COUNT; turn_number++) {
        look_at_leader();
        look_without_quorum();
        take_turn();
    }
    json_decref(typed);
    leave(&admin);
    assert_int_equal(tear_down(NULL), 0);
}

TEST(test_the_screens_keep_their_rules) {
    const char *more = getenv("NOCTUA_WALKS");
    uint32_t count = more == NULL ? WALK_COUNT : (uint32_t)strtoul(more, NULL, 10);
    for (seed = 1; seed <= count; seed++) {
        walk();
    }
    seed = 67; /* this walk leaves a raised standby in maintenance */
    walk();
    (void)fprintf(stderr, "checked: %u well, %u countdowns, %u failovers, %u commands\n",
                  checked.well, checked.countdowns, checked.failovers, checked.commands);
    assert_true(checked.well > 0 && checked.countdowns > 0 && checked.failovers > 0 &&
                checked.commands > 0);
}

int main(void) {
    (void)alarm(170);
    return test_run_all(make_certificates, remove_certificates);
}
