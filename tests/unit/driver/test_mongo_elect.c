/* Which requests a promotion sends, and in which order. mongo/client.h is played in memory, by five
 * members: m0 and m1 in the east, m2 and m3 in the west, and m4 at the witness. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "driver/mongo.h"

#define MEMBERS 5
#define NOBODY MEMBERS
#define NEWEST_S 1000

struct played {
    int32_t priority;
    uint32_t behind_s;
    bool is_silent; /* its packets vanish, and the others have noticed */
    bool is_slow;   /* it answers the other members, and this node too late */
};

struct mongo_client {
    struct played members[MEMBERS];
    uint32_t primary;
    bool is_writable;
    int64_t term;
    int32_t election_timeout_ms;
    int32_t step_down_refusal; /* the server's code; 0: the primary steps down */
    uint32_t heir;             /* to whom the primary hands over in spite of a freeze */
    uint32_t elections_to_lose;
    bool pauses_step_down, allows_takeover;
    char requests[512];
};

struct mongo_link {
    uint32_t member;
};

static struct mongo_client set;
static struct driver_sent sent;

/* Time passes only with each answer, so that no test waits for seconds. */
static uint64_t time_ms;
static uint64_t read_time_ms(void *context) {
    (void)context;
    return time_ms;
}

struct mongo_link *mongo_link_create(struct mongo_client *client,
                                     const struct mongo_target *target) {
    struct mongo_link *link = calloc(1, sizeof *link);
    (void)client;
    assert_non_null(link);
    link->member = target->host[0] == '\0' ? NOBODY : (uint32_t)(target->host[1] - '0');
    return link;
}

void mongo_link_destroy(struct mongo_link *link) {
    free(link);
}

static void answer(mongo_reply_cb callback, void *context, int32_t code, bson_t *document) {
    const struct mongo_reply reply = {.result = code == 0 ? MONGO_RESULT_OK : MONGO_RESULT_SERVER,
                                      .server_code = code,
                                      .document = document,
                                      .detail = "refused"};
    callback(context, &reply);
    bson_destroy(document);
}

void mongo_link_look_up(struct mongo_link *link, uint32_t timeout_ms, mongo_reply_cb callback,
                        void *context) {
    (void)link;
    (void)timeout_ms;
    answer(callback, context, 0,
           BCON_NEW("hosts", "[", BCON_UTF8("m2:1"), "]", "setName", BCON_UTF8("rs0")));
}

static void append_member(bson_t *list, uint32_t i, uint32_t self) {
    static const char *const regions[] = {"east", "east", "west", "west", "witness"};
    const char key[] = {(char)('0' + i), '\0'};
    const char host[] = {'m', key[0], ':', '1', '\0'};
    const struct played *member = &set.members[i];
    BCON_APPEND(list, key, "{", "_id", BCON_INT32((int32_t)i), "host", BCON_UTF8(host), "priority",
                BCON_INT32(member->priority), "tags", "{", "region", BCON_UTF8(regions[i]), "}",
                "name", BCON_UTF8(host), "self", BCON_BOOL(i == self), "state",
                BCON_INT32(set.primary == i ? 1 : 2), "lastHeartbeat", BCON_DATE_TIME(1), "health",
                BCON_INT32(!member->is_silent), "optime", "{", "ts",
                BCON_TIMESTAMP(NEWEST_S - member->behind_s, 1), "t", BCON_INT64(1), "}", "}");
}

/* One document is the answer to hello, replSetGetStatus and replSetGetConfig alike. */
static bson_t *describe(uint32_t self) {
    bson_t members = BSON_INITIALIZER;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        append_member(&members, i, self);
    }
    bool is_primary = set.primary == self;
    bson_t *document = BCON_NEW(
        "setName", BCON_UTF8("rs0"), "isWritablePrimary", BCON_BOOL(is_primary && set.is_writable),
        "date", BCON_DATE_TIME(2), "set", BCON_UTF8("rs0"), "myState",
        BCON_INT32(is_primary ? 1 : 2), "term", BCON_INT64(set.term), "members",
        BCON_ARRAY(&members), "config", "{", "_id", BCON_UTF8("rs0"), "version", BCON_INT32(1),
        "members", BCON_ARRAY(&members), "settings", "{", "electionTimeoutMillis",
        BCON_INT32(set.election_timeout_ms), "}", "}");
    bson_destroy(&members);
    return document;
}

static bool any_is_silent(void) {
    bool any = false;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        any = any || set.members[i].is_silent;
    }
    return any;
}

static void elect(uint32_t member) {
    set.primary = member;
    set.term += member != NOBODY;
    set.is_writable = !any_is_silent();
}

/* Returns the server's code. */
static int32_t carry_out(uint32_t member, const char *name) {
    if (text_equal(name, "StepDown")) {
        if (set.step_down_refusal == 0) {
            elect(set.heir);
        }
        return set.step_down_refusal;
    }
    if (text_equal(name, "StepUp") && set.elections_to_lose > 0) {
        set.elections_to_lose--;
        return 125;
    }
    if (text_equal(name, "StepUp")) {
        elect(member);
    }
    set.is_writable = set.is_writable || text_equal(name, "AbortPrimaryCatchUp");
    return 0;
}

void mongo_link_ask(struct mongo_link *link, const char *database, const bson_t *command,
                    enum mongo_manner manner, uint32_t timeout_ms, mongo_reply_cb callback,
                    void *context) {
    bson_iter_t iter;
    (void)database;
    (void)manner;
    (void)timeout_ms;
    assert_true(bson_iter_init(&iter, command) && bson_iter_next(&iter));
    const char *name = bson_iter_key(&iter);
    if (set.members[link->member].is_silent) {
        return; /* an operation that waits for this member never ends */
    }
    if (set.members[link->member].is_slow) {
        callback(context,
                 &(const struct mongo_reply){.result = MONGO_RESULT_TIMEOUT, .detail = ""});
        return;
    }
    if (text_equal(name, "hello") || text_starts_with(name, "replSetGet")) {
        time_ms += 30;
        answer(callback, context, 0, describe(link->member));
        return;
    }
    name += strlen("replSet");
    size_t used = strlen(set.requests);
    (void)snprintf(set.requests + used, sizeof set.requests - used, "%s%s %d m%u%s",
                   used == 0 ? "" : ", ", name, (int)bson_iter_as_int64(&iter), link->member,
                   bson_has_field(command, "force") ? " force" : "");
    answer(callback, context, carry_out(link->member, name), bson_new());
}

static void on_sent(void *context, const struct driver_sent *result) {
    (void)context;
    sent = *result;
}

/* Promotes a member in the west. Returns the requests. */
static const char *promote(bool may_depose) {
    static struct database_target target = {
        .set = {.used = true, .timeout_ms = 1000, .max_lag_ms = 10000, .region_tag = "region"},
        .regions = {"east", "west", "witness"},
        .region_count = 3,
        .to = 1};
    const struct clock clock = {.boottime_ms = read_time_ms};
    uv_loop_t loop;
    struct driver *driver;
    const struct mongo_driver_options options = {
        .loop = &loop, .clock = &clock, .client = &set, .cluster = "prod", .secrets = ""};
    assert_int_equal(uv_loop_init(&loop), 0);
    driver = mongo_driver_create(&options);
    target.may_depose = may_depose;
    target.pauses_step_down = set.pauses_step_down;
    target.bars_takeover = !may_depose && !set.allows_takeover;
    set.requests[0] = '\0';
    sent = (struct driver_sent){.reply = DRIVER_REPLY_UNKNOWN};
    database_act(driver, &target, DATABASE_PROMOTED, "svc/1.2/1", UINT64_MAX, on_sent, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_not_equal(sent.reply, DRIVER_REPLY_UNKNOWN);
    driver_close(driver, NULL, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    return set.requests;
}

static int set_up(void **state) {
    (void)state;
    time_ms = 1000000;
    set = (struct mongo_client){
        .is_writable = true, .term = 1, .election_timeout_ms = 10000, .heir = NOBODY};
    for (uint32_t i = 0; i < MEMBERS; i++) {
        set.members[i].priority = 1;
    }
    return 0;
}

static void silence_the_east(void) {
    set.members[0].is_silent = set.members[1].is_silent = true;
    set.primary = NOBODY;
}

#define FREEZES "Freeze 0 m2, Freeze 10 m1, Freeze 10 m3, Freeze 10 m4, "

TEST(test_the_primary_steps_down_first, set_up) {
    assert_string_equal(promote(false), FREEZES "StepDown 10 m0, StepUp 1 m2");
    assert_int_equal(sent.reply, DRIVER_REPLY_ACCEPTED);
    assert_string_equal(promote(false), "");
}

TEST(test_a_hold_ends_before_the_set_would_elect, set_up) {
    static const struct {
        int32_t election_timeout_ms;
        const char *step_down;
    } table[] = {{500, "StepDown 2 "}, {5900, "StepDown 5 "}, {60000, "StepDown 10 "}};
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        (void)set_up(state);
        set.election_timeout_ms = table[i].election_timeout_ms;
        assert_non_null(strstr(promote(false), table[i].step_down));
    }
}

TEST(test_rivals_are_frozen_only_behind_a_new_primary, set_up) {
    set.members[0].priority = 3;
    assert_string_equal(promote(false), FREEZES "StepDown 10 m0, StepUp 1 m2, Freeze 120 m0");
}

TEST(test_a_handover_prefers_the_higher_priority, set_up) {
    set.members[3] = (struct played){.priority = 2, .behind_s = 1};
    set.heir = 3;
    assert_true(text_starts_with(promote(false), "Freeze 0 m3"));
    assert_null(strstr(set.requests, "StepUp"));
    (void)set_up(state);
    set.members[3] = (struct played){.priority = 2, .behind_s = 5};
    assert_true(text_starts_with(promote(false), "Freeze 0 m2"));
}

TEST(test_a_switchover_deposes_no_primary, set_up) {
    set.step_down_refusal = 262;
    assert_string_equal(promote(false), FREEZES "StepDown 10 m0");
    assert_string_equal(sent.message.whole, "m0:1: refused (262)");
    assert_true(sent.asked_step_down && sent.retry_ms > 1000);
    assert_string_equal(promote(true), FREEZES "StepDown 10 m0, StepUp 1 m2");
}

TEST(test_a_switchover_deposes_no_primary_that_only_the_members_hear, set_up) {
    set.members[0].is_slow = true;
    assert_string_equal(promote(false), "Freeze 0 m2");
    assert_string_equal(sent.message.whole, "m0:1 is primary, and doesn't answer the leader");
    /* A failover does, and lets the new primary fetch that member's last writes. */
    set.members[1].is_silent = true;
    assert_string_equal(promote(true), "Freeze 0 m2, StepUp 1 m2");
}

TEST(test_no_step_down_in_the_pause_after_a_failed_one, set_up) {
    set.pauses_step_down = true;
    assert_string_equal(promote(false), "");
    assert_false(sent.asked_step_down || sent.retry_ms <= 1000);
    assert_string_equal(promote(true), "Freeze 0 m2, StepUp 1 m2");
}

/* MongoDB's takeover by priority would depose the primary while it takes writes. */
TEST(test_a_waiting_switchover_keeps_the_preferred_members_frozen, set_up) {
    set.members[2].priority = 11;
    set.members[3].priority = 10;
    set.step_down_refusal = 262;
    assert_string_equal(promote(false), FREEZES "StepDown 10 m0, Freeze 10 m2, Freeze 10 m3");
    assert_in_range(sent.retry_ms, 1000, 5000);

    set.pauses_step_down = true;
    set.election_timeout_ms = 2000;
    assert_string_equal(promote(false), "Freeze 2 m2, Freeze 2 m3");
    assert_in_range(sent.retry_ms, 200, 1000);

    set.pauses_step_down = false;
    set.members[2].behind_s = set.members[3].behind_s = 11;
    assert_string_equal(promote(false), "Freeze 2 m2, Freeze 2 m3");
    assert_string_equal(promote(true), "");
    set.allows_takeover = true;
    assert_string_equal(promote(false), "");
    assert_int_equal(sent.retry_ms, 0);

    set.allows_takeover = false;
    set.members[2].behind_s = set.members[3].behind_s = 0;
    set.pauses_step_down = true;
    silence_the_east();
    assert_true(text_starts_with(promote(false), "Freeze 0 m2, StepUp 1 m2"));
}

TEST(test_a_switchover_deposes_no_heir, set_up) {
    set.heir = 4;
    assert_string_equal(promote(false), FREEZES "StepDown 10 m0");
    assert_string_equal(sent.message.whole, "the set has elected m4:1 instead");
}

TEST(test_writes_go_on_while_the_candidate_is_far_behind, set_up) {
    set.members[2].behind_s = set.members[3].behind_s = 11;
    assert_string_equal(promote(false), "");
    assert_non_null(strstr(sent.message.whole, "m2:1 is more than 10 s behind the primary"));
}

TEST(test_dead_members_delay_nothing, set_up) {
    silence_the_east();
    assert_string_equal(promote(true), "Freeze 0 m2, StepUp 1 m2, AbortPrimaryCatchUp 1 m2");
    assert_int_equal(sent.reply, DRIVER_REPLY_ACCEPTED);
}

TEST(test_a_lost_election_is_repeated_at_once, set_up) {
    set.primary = NOBODY;
    set.elections_to_lose = 2;
    assert_string_equal(promote(true), "Freeze 0 m2, StepUp 1 m2, StepUp 1 m2, StepUp 1 m2");
    set.primary = NOBODY;
    set.elections_to_lose = 1000;
    (void)promote(true);
    assert_int_equal(sent.reply, DRIVER_REPLY_REFUSED);
    assert_in_range(sent.retry_ms, 1, 100);
}

TEST(test_a_stale_candidate_does_not_stand, set_up) {
    silence_the_east();
    set.members[2].behind_s = set.members[3].behind_s = 1;
    assert_string_equal(promote(true), "Freeze 0 m2");
    assert_string_equal(sent.message.whole, "m2:1 lacks writes that the voters have");
}

/* The candidate would never finish its catch-up, and the set would stay without writes. */
TEST(test_a_failover_does_not_depose_the_member_that_has_relieved_its_candidate, set_up) {
    for (uint32_t i = 0; i < 4; i++) {
        set.members[i].behind_s = 1;
    }
    set.primary = 4;
    set.is_writable = false;
    assert_string_equal(promote(true), "Freeze 0 m2");
    assert_string_equal(sent.message.whole, "m4:1 is primary, and takes no writes");
    set.members[4].behind_s = 1;
    assert_string_equal(promote(true), "Freeze 0 m2, StepUp 1 m2");
}

/* The lagging majority would elect the candidate, which takes no writes until it has caught up. */
TEST(test_a_failover_lets_writes_go_on_while_its_candidate_is_far_behind, set_up) {
    for (uint32_t i = 1; i < MEMBERS; i++) {
        set.members[i].behind_s = 11;
    }
    assert_string_equal(promote(true), "");
    assert_non_null(strstr(sent.message.whole, "m2:1 is more than 10 s behind the primary"));
}

TEST(test_a_new_primary_may_fetch_what_a_living_member_has, set_up) {
    set.primary = NOBODY;
    set.members[0].is_silent = true;
    set.members[2].behind_s = set.members[3].behind_s = set.members[4].behind_s = 1;
    assert_string_equal(promote(true), "Freeze 0 m2, StepUp 1 m2");
    set.members[1].behind_s = 1;
    assert_string_equal(promote(true), "Freeze 0 m2, AbortPrimaryCatchUp 1 m2");
}
