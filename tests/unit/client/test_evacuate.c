/* `evacuate` against a played group: in which order services leave a region, how many at once, what
 * is skipped, and what is said where it ends early. */
#include "client_test.h"

#include <inttypes.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "commands/commands.h"
#include "commands/evacuation.h"
#include "views/views.h"

#define EAST "us-east-1"
#define WEST "us-west-2"

/* --- the group --- */

struct played {
    char name[16];
    uint64_t rto_ms;
    const char *active, *verdict;
    const char *held; /* the gate that fails; NULL: none */
    const char *phase, *result, *kind;
    uint32_t looks_left; /* until it switches */
    uint64_t epoch;
    bool stops; /* its move ends where it began */
    bool lapses_once;
    bool comes_back; /* somebody moves it there again */
    uint32_t slowness;
};

static struct {
    struct played services[64];
    uint32_t count;
    bool in_maintenance;
    uint32_t calls, calls_left; /* until nobody answers any more; 0: for ever */
    uint32_t most_at_once, commands;
    char began[1024]; /* names, in order */
    char reason[64];
    int interrupt; /* the signal that comes behind that many calls */
} group;

static struct played *add(const char *name, uint64_t rto_ms) {
    struct played *service = &group.services[group.count++];
    *service = (struct played){.rto_ms = rto_ms,
                               .active = EAST,
                               .verdict = "up",
                               .phase = "ended",
                               .result = "done",
                               .kind = "adopt",
                               .epoch = 1};
    assert_true(TEXT_COPY(service->name, name));
    return service;
}

static json_t *row_of(const struct played *service) {
    bool moves = !text_equal(service->kind, "adopt");
    bool moved = moves && text_equal(service->active, WEST);
    bool records_lag = moved && !text_equal(service->phase, "ended");
    return json_pack(
        "{s:s, s:s, s:[s, s*], s:s, s:s, s:o, s:{s:I, s:s, s:s, s:s, s:s, s:s, s:s, s:I}}", "name",
        service->name, "active", service->active, "users_may_be_in", service->active,
        records_lag ? EAST : NULL, "verdict", moved ? "up" : service->verdict, "state",
        text_equal(service->phase, "ended") ? "ok" : "moving", "rto_ms",
        service->rto_ms == 0 ? json_null() : json_integer((json_int_t)service->rto_ms), "move",
        "epoch", (json_int_t)service->epoch, "kind", service->kind, "phase", service->phase,
        "result", service->result, "from", EAST, "to", moves ? WEST : EAST, "step", "dns",
        "took_ms", (json_int_t)1200);
}

static uint32_t count_unswitched(void) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < group.count; i++) {
        const struct played *service = &group.services[i];
        count += text_equal(service->active, EAST) && !text_equal(service->phase, "ended");
    }
    return count;
}

/* Time goes on with each look. */
static void go_on(struct played *service) {
    if (text_equal(service->phase, "ended") && service->comes_back &&
        text_equal(service->active, WEST)) {
        service->active = EAST;
        service->kind = "repair";
    }
    if (text_equal(service->phase, "ended") || --service->looks_left > 0) {
        return;
    }
    if (service->lapses_once) {
        service->lapses_once = false;
        service->phase = "ended";
        service->result = "lapsed";
    } else if (service->stops) {
        service->phase = "ended";
        service->result = "stopped";
    } else if (text_equal(service->active, EAST)) {
        service->active = WEST;
        service->looks_left = 1;
    } else {
        service->phase = "ended";
        service->result = "done";
    }
}

static json_t *status_document(void) {
    json_t *services = json_array();
    json_t *concerns = json_array();
    for (uint32_t i = 0; i < group.count; i++) {
        struct played *service = &group.services[i];
        char command[64];
        go_on(service);
        assert_int_equal(json_array_append_new(services, row_of(service)), 0);
        (void)snprintf(command, sizeof command, "noctuactl unveto %s", service->name);
        if (service->held != NULL) {
            assert_int_equal(
                json_array_append_new(concerns,
                                      json_pack("{s:s, s:s, s:s, s:s}", "word", "vetoed", "service",
                                                service->name, "text", "by x", "command", command)),
                0);
        }
    }
    return json_pack("{s:o, s:o, s:[{s:s, s:b}, {s:s, s:b}]}", "services", services, "concerns",
                     concerns, "regions", "name", EAST, "maintenance", group.in_maintenance, "name",
                     WEST, "maintenance", 0);
}

static struct played *find(const char *name) {
    for (uint32_t i = 0; i < group.count; i++) {
        if (text_equal(group.services[i].name, name)) {
            return &group.services[i];
        }
    }
    fail_msg("no service %s", name);
    return NULL;
}

static json_t *move(const Noctua__MoveRequest *wanted, Noctua__Reply *reply) {
    struct played *service = find(wanted->service);
    if (service->held != NULL) {
        reply->exit_code = EXIT_REFUSED;
        if (text_equal(service->held, "")) {
            return NULL;
        }
        return json_pack("{s:[s], s:[{s:s}, {s:s}]}", "failing", service->held, "choice_parts",
                         "words", "noctuactl failover won't help here", "command",
                         "noctuactl failover lags --skip replication_lag");
    }
    if (!wanted->dry_run) {
        size_t used = strlen(group.began);
        (void)snprintf(group.began + used, sizeof group.began - used, "%s ", service->name);
        (void)TEXT_COPY(group.reason, wanted->reason);
        assert_string_equal(wanted->to, WEST);
        service->kind =
            wanted->kind == NOCTUA__MOVE_REQUEST__KIND__FAILOVER ? "failover" : "switchover";
        service->phase = "running";
        service->result = "";
        service->looks_left = 2 + service->slowness;
        service->epoch++;
        if (count_unswitched() > group.most_at_once) {
            group.most_at_once = count_unswitched();
        }
    }
    return json_pack("{s:s, s:{s:i}, s:[{s:s, s:s, s:s}]}", "to", WEST, "loss", "lag_ms", 400,
                     "steps", "kind", "scale", "now", "3", "then", "12");
}

/* --- the line to it --- */

enum error_code connection_create(const char *endpoints, const char *tls, const char *id,
                                  uint64_t timeout_ms, struct connection **ret_connection,
                                  struct error *error) {
    (void)endpoints, (void)tls, (void)timeout_ms, (void)error;
    assert_null(id); /* a later run's commands are others */
    *ret_connection = (struct connection *)&group;
    return ERROR_OK;
}

void connection_destroy(struct connection *connection) {
    (void)connection;
}

void connection_next_command(struct connection *connection) {
    (void)connection;
    group.commands++;
}

enum error_code connection_call(struct connection *connection, Noctua__Request *request,
                                bool command, bool allow_stale, Noctua__Reply **ret_reply,
                                struct error *error) {
    static Noctua__Reply empty = NOCTUA__REPLY__INIT;
    (void)connection;
    assert_false(allow_stale);
    group.calls++;
    if (group.calls == group.calls_left) {
        if (group.interrupt != 0) {
            (void)raise(group.interrupt);
        }
        group.calls--;
        return error_set(error, ERROR_UNAVAILABLE, "nobody answers");
    }
    Noctua__Reply *reply = malloc(sizeof *reply);
    json_t *document = NULL;
    assert_non_null(reply);
    *reply = empty;
    if (request->body_case == NOCTUA__REQUEST__BODY_QUERY) {
        document = status_document();
    } else if (request->body_case == NOCTUA__REQUEST__BODY_MOVE) {
        assert_int_equal(command, !request->move->dry_run);
        document = move(request->move, reply);
    } else {
        assert_int_equal(request->body_case, NOCTUA__REQUEST__BODY_OVERRIDE);
        assert_string_equal(request->override->region, EAST);
        assert_int_equal(count_unswitched(), 0);
        group.in_maintenance = true;
    }
    reply->document = document == NULL ? strdup("") : json_dumps(document, 0);
    reply->message = strdup("Reworded. See noctuactl status, then noctuactl adopt it");
    /* A refusal by gates has its reasons in the document. */
    reply->reason = strdup(document == NULL ? "nobody has adopted it" : "");
    reply->command = strdup("noctuactl adopt it");
    json_decref(document);
    *ret_reply = reply;
    return ERROR_OK;
}

enum error_code connection_watch(struct connection *connection, Noctua__Request *request,
                                 uint64_t timeout_ms,
                                 bool (*on_reply)(void *context, const Noctua__Reply *reply),
                                 void (*resume)(void *context, Noctua__Request *request),
                                 void *context, struct error *error) {
    (void)connection, (void)request, (void)timeout_ms, (void)on_reply, (void)resume, (void)context;
    return error_set(error, ERROR_UNAVAILABLE, "nobody is here");
}

const char *connection_greeting(const struct connection *connection) {
    (void)connection;
    return NULL;
}

const char *connection_id(const struct connection *connection) {
    (void)connection;
    return "";
}

/* Time goes on by looks. NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int nanosleep(const struct timespec *wanted, struct timespec *left) {
    (void)wanted, (void)left;
    return 0;
}

/* --- running it --- */

static int set_up(void **state) {
    (void)state;
    memset(&group, 0, sizeof group);
    return 0;
}

#define PLAYED set_up

struct ran {
    int status; /* as of waitpid() where it ran in a process of its own */
    char said[16384];
};

/* Both streams go to a file meanwhile. */
static void evacuate(struct options *options, struct ran *ret) {
    FILE *file = tmpfile();
    int out = dup(STDOUT_FILENO), err = dup(STDERR_FILENO);
    assert_non_null(file);
    (void)fflush(NULL);
    assert_true(dup2(fileno(file), STDOUT_FILENO) >= 0 && dup2(fileno(file), STDERR_FILENO) >= 0);
    options->arguments[0] = EAST;
    options->argument_count = 1;
    if (group.interrupt == 0) {
        ret->status = run_evacuate(options);
    } else {
        pid_t child = fork();
        if (child == 0) {
            _exit(run_evacuate(options));
        }
        assert_int_equal(waitpid(child, &ret->status, 0), child);
    }
    (void)fflush(NULL);
    assert_true(dup2(out, STDOUT_FILENO) >= 0 && dup2(err, STDERR_FILENO) >= 0);
    (void)close(out);
    (void)close(err);
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    size_t length = fread(ret->said, 1, sizeof ret->said - 1, file);
    ret->said[length] = '\0';
    (void)fclose(file);
}

static void expect_said(const struct ran *ran, const char *wanted) {
    if (strstr(ran->said, wanted) == NULL) {
        fail_msg("'%s' isn't in:\n%s", wanted, ran->said);
    }
}

TEST(test_shortest_rto_first, PLAYED) {
    struct ran ran;
    (void)add("last", 0);
    (void)add("slow", 14400000);
    (void)add("fast", 900000);
    (void)add("slow-2", 14400000);
    evacuate(&(struct options){.yes = true, .id = "1-00"}, &ran);
    assert_int_equal(ran.status, EXIT_DONE);
    assert_string_equal(group.began, "fast slow slow-2 last ");
    assert_string_equal(group.reason, "evacuation of " EAST);
    assert_true(group.in_maintenance);
    assert_int_equal(group.commands, 5);
    expect_said(&ran, "SERVICE  RTO  MOVE        TO         LAG   CAPACITY  GATES\n"
                      "fast     15m  switchover  us-west-2  0.4s  3 -> 12   pass\n"
                      "slow     4h");
    expect_said(&ran, "It stays in maintenance until: noctuactl unmaintenance " EAST);
}

TEST(test_so_many_at_once, PLAYED) {
    struct ran ran;
    for (int i = 0; i < 20; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "s%02d", i);
        add(name, 0)->verdict = "down";
    }
    evacuate(&(struct options){.yes = true, .reason = "it's dying"}, &ran);
    assert_int_equal(ran.status, EXIT_DONE);
    assert_int_equal(group.most_at_once, EVACUATE_AT_ONCE);
    assert_string_equal(group.reason, "it's dying");
    for (uint32_t i = 0; i < group.count; i++) {
        assert_string_equal(group.services[i].kind, "failover");
        assert_int_equal(group.services[i].epoch, 2);
    }
}

/* What was vetoed stays, with what to type, and the region keeps its suspicion for it. */
TEST(test_skipped, PLAYED) {
    struct ran ran;
    add("held", 0)->held = "vetoed";
    add("new", 0)->held = "";
    add("lags", 0)->held = "replication_lag";
    (void)add("free", 0);
    evacuate(&(struct options){.yes = true}, &ran);
    assert_int_equal(ran.status, EXIT_STOPPED);
    assert_string_equal(group.began, "free ");
    assert_false(group.in_maintenance);
    expect_said(&ran, "  held: vetoed: noctuactl unveto held\n"
                      "  new: nobody has adopted it: noctuactl adopt it\n"
                      "  lags: replication_lag: noctuactl failover lags --skip replication_lag\n");
    expect_said(&ran, "1 of 4 services have left " EAST "; 3 skipped.\n"
                      "To go on: noctuactl evacuate " EAST "\n");
    /* Nothing can be moved: there is no question. */
    evacuate(&(struct options){.yes = false}, &ran);
    assert_int_equal(ran.status, EXIT_STOPPED);
    assert_null(strstr(ran.said, "Type"));
}

/* Whatever moves already, by somebody else or an earlier run, is followed. */
TEST(test_followed, PLAYED) {
    struct ran ran;
    struct played *open = add("open", 0);
    struct played *left = add("left", 0);
    struct played *elsewhere = add("elsewhere", 0);
    open->kind = left->kind = "failover";
    open->phase = left->phase = "running";
    open->looks_left = left->looks_left = 3;
    left->active = elsewhere->active = WEST;
    evacuate(&(struct options){.yes = true}, &ran);
    assert_int_equal(ran.status, EXIT_DONE);
    assert_string_equal(group.began, "");
    assert_true(group.in_maintenance);
    expect_said(&ran, EAST "  services 2  moved 2\n");
}

TEST(test_stopped_and_lapsed, PLAYED) {
    struct ran ran;
    add("stops", 0)->stops = true;
    add("lapses", 0)->lapses_once = true;
    evacuate(&(struct options){.yes = true}, &ran);
    assert_int_equal(ran.status, EXIT_STOPPED);
    assert_string_equal(group.began, "stops lapses lapses ");
    expect_said(&ran, "  stops: epoch 2: stopped: noctuactl explain stops\n");
}

TEST(test_comes_back, PLAYED) {
    struct ran ran;
    add("back", 0)->comes_back = true;
    add("slow", 0)->slowness = 5;
    evacuate(&(struct options){.yes = true}, &ran);
    assert_int_equal(ran.status, EXIT_STOPPED);
    assert_string_equal(group.began, "back slow ");
    assert_false(group.in_maintenance);
    expect_said(&ran, "1 of 2 services have left " EAST "; 1 skipped.\n");
}

/* The region dies while a switchover waits for capacity. */
TEST(test_failover_instead_of_a_preparation, PLAYED) {
    struct ran ran;
    struct played *service = add("s", 0);
    service->kind = "switchover";
    service->phase = "preparing";
    service->verdict = "down";
    service->looks_left = 1000;
    evacuate(&(struct options){.yes = true}, &ran);
    assert_int_equal(ran.status, EXIT_DONE);
    assert_string_equal(service->kind, "failover");
}

TEST(test_wait_ends, PLAYED) {
    struct ran ran;
    (void)add("s", 0);
    group.services[0].kind = "failover";
    group.services[0].phase = "running";
    group.services[0].looks_left = 1000;
    evacuate(&(struct options){.yes = true, .wait = true, .wait_ms = 1}, &ran);
    assert_int_equal(ran.status, EXIT_STILL_RUNNING);
    expect_said(&ran, "0 of 1 services have left " EAST "; 1 under way, which goes on by itself.\n"
                      "To go on: noctuactl evacuate " EAST "\n");
}

TEST(test_nobody_answers, PLAYED) {
    char *skip[] = {(char *)"vetoed"};
    struct options options = {.yes = true, .to = WEST, .reason = "it's dying", .skip_count = 1};
    struct ran ran;
    options.skip[0] = skip[0];
    (void)add("a", 0);
    (void)add("b", 0);
    group.calls_left = 6; /* status, two plans, twice status, a's move */
    evacuate(&options, &ran);
    assert_int_equal(ran.status, EXIT_UNREACHABLE);
    expect_said(&ran, "noctuactl: nobody answers\n"
                      "0 of 2 services have left " EAST "; 2 not begun.\n"
                      "To go on: noctuactl evacuate " EAST " --to " WEST
                      " --skip vetoed --reason 'it'\\''s dying'\n");
}

TEST(test_interrupted, PLAYED) {
    struct ran ran;
    (void)add("a", 0);
    group.calls_left = 5; /* status, plan, twice status, move */
    group.interrupt = SIGINT;
    evacuate(&(struct options){.yes = true}, &ran);
    assert_true(WIFSIGNALED(ran.status) && WTERMSIG(ran.status) == SIGINT);
    expect_said(&ran, "\n0 of 1 services have left " EAST);
    expect_said(&ran, "To go on: noctuactl evacuate " EAST "\n");
}

TEST(test_questions, PLAYED) {
    struct ran ran;
    (void)add("a", 0);
    evacuate(&(struct options){.dry_run = true}, &ran);
    assert_int_equal(ran.status, EXIT_DONE);
    assert_int_equal(group.commands, 0);
    group.services[0].active = WEST;
    group.in_maintenance = true;
    evacuate(&(struct options){.yes = false}, &ran);
    assert_int_equal(ran.status, EXIT_DONE);
    assert_string_equal(ran.said, EAST " serves nothing, and is in maintenance already\n");
}

/* One look at a service that has left the east, whose open move is given. */
static void look_at(struct evacuation *evacuation, const char *active, const char *from,
                    const char *to, bool is_held) {
    json_t *status = json_pack(
        "{s:[{s:s, s:s, s:s, s:{s:s, s:s, s:s, s:s}, s:[s], s:{s:b, s:s, s:s}}]}", "services",
        "name", "shop", "active", active, "state", "moving", "move", "kind", "failover", "phase",
        "running", "from", from, "to", to, "users_may_be_in", EAST, "course", "held", is_held,
        "text", "The move waits", "command", "noctuactl explain shop");
    evacuation_take_status(evacuation, status);
    json_decref(status);
}

TEST(test_a_region_is_not_empty_while_its_records_wait, PLAYED) {
    static const char *const next[] = {"ca-central-1", EAST};
    for (size_t i = 0; i < ARRAY_LENGTH(next); i++) {
        struct evacuation evacuation;
        evacuation_init(&evacuation, EAST);
        look_at(&evacuation, WEST, EAST, WEST, false);
        assert_false(evacuation_is_empty(&evacuation));
        look_at(&evacuation, WEST, WEST, next[i], false); /* the west has died */
        assert_false(evacuation_is_empty(&evacuation));
        assert_false(evacuation_is_over(&evacuation));
        evacuation_finish(&evacuation);
    }
}

TEST(test_a_held_move_is_explained, PLAYED) {
    struct evacuation evacuation;
    evacuation_init(&evacuation, EAST);
    look_at(&evacuation, EAST, EAST, WEST, true);
    assert_string_equal(evacuation.evacuees[0].why, "The move waits");
    assert_string_equal(evacuation.evacuees[0].command, "noctuactl explain shop");
    evacuation_finish(&evacuation);
}

/* Whether the east is empty after a first look at a service that is active in the west. */
static bool is_empty_with(const char *state, const char *phase, const char *also_in,
                          const char *concern) {
    struct evacuation evacuation;
    json_t *status = json_pack(
        "{s:[{s:s, s:s, s:s, s:[s, s], s:{s:s, s:s, s:s}}], s:[{s:s, s:s}]}", "services", "name",
        "shop", "active", WEST, "state", state, "users_may_be_in", also_in, WEST, "move", "kind",
        "failover", "phase", phase, "from", WEST, "concerns", "word", concern, "service", "shop");
    evacuation_init(&evacuation, EAST);
    evacuation_take_status(&evacuation, status);
    bool is_empty = evacuation_is_empty(&evacuation);
    evacuation_finish(&evacuation);
    json_decref(status);
    return is_empty;
}

TEST(test_a_first_look_finds_users_who_were_left_behind) {
    assert_true(is_empty_with("moving", "running", "ca-central-1", ""));
    assert_false(is_empty_with("moving", "running", EAST, ""));
    assert_false(is_empty_with("moving", "running", EAST, "STOPPED"));
    assert_false(is_empty_with("half-moved", "ended", EAST, "HALF MOVED"));
}

TEST(test_a_service_that_left_users_behind_is_skipped_with_a_reason) {
    static const struct {
        const char *state, *concern, *why, *command;
    } services[] = {
        {"records-elsewhere", "RECORDS ELSEWHERE", "zone Z1 is wrong", "noctuactl repair shop"},
        {"released", "", "some of its records may point to " EAST, "noctuactl explain shop"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(services); i++) {
        struct evacuation evacuation;
        json_t *status =
            json_pack("{s:[{s:s, s:s, s:s, s:[s, s]}], s:[{s:s, s:s, s:s, s:s}]}", "services",
                      "name", "shop", "active", WEST, "state", services[i].state, "users_may_be_in",
                      EAST, WEST, "concerns", "word", services[i].concern, "service", "shop",
                      "text", "zone Z1 is wrong", "command", "noctuactl repair shop");
        evacuation_init(&evacuation, EAST);
        evacuation_take_status(&evacuation, status);
        assert_false(evacuation_is_empty(&evacuation));
        assert_int_equal(evacuation.evacuees[0].state, EVACUEE_SKIPPED);
        assert_string_equal(evacuation.evacuees[0].why, services[i].why);
        assert_string_equal(evacuation.evacuees[0].command, services[i].command);
        evacuation_finish(&evacuation);
        json_decref(status);
    }
}
