/* What a look at a replica set proves: which config it can't lose any more, and that a majority
 * follows its primary. mongo/client.h is played in memory. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "driver/mongo.h"
#include "mongo_config.h"
#include "mongo_scan.h"

#define VOTERS 3
#define NO_TERM 0

struct played {
    int64_t term; /* of the member */
    int64_t version, config_term;
    bool silent, tells_no_status, is_primary;
    bool rolls_back;
    bool has_no_users;           /* it answers hello alone */
    bool is_loading, is_empty;   /* it has no config yet; nor one on its disk */
    int64_t heard_version;       /* of m1's config, by heartbeats; 0: it tells of no member */
    uint32_t heard_durable;      /* ... and of m1's last entry on disk */
    bool other;                  /* its config isn't the others', whatever the version says */
    bool is_forced;              /* its config names m0 alone */
    int64_t committed_term;      /* of the newest entry that it knows a majority to have */
    uint32_t committed, durable; /* counts of that entry, and of its own last on disk */
    int64_t oplog_term;          /* of its last entry */
    /* Between two questions it votes in that term, and then takes that version. */
    int64_t votes_in, takes;
    /* It takes a reconfiguration, answers so many questions meanwhile, and then hangs. */
    uint32_t last_answers;
};

struct mongo_client {
    struct played members[VOTERS + 1]; /* the last one is in no config */
    const char *fence;                 /* in all configs; NULL: none */
    const char *written;               /* eid of the document that a majority has; NULL: none */
    uint32_t reconfigs;                /* that were asked for */
    int64_t asked_version;             /* of the last one */
    uint32_t hellos;                   /* since then */
    bool has_no_dns;
    bool is_outside; /* the `uri` has the names of a horizon, o0 to o2, and only those resolve */
    uint32_t thaws;  /* of places: whom a replSetFreeze: 0 has reached */
};

struct mongo_link {
    struct mongo_client *client;
    char host[MONGO_HOST_SIZE];
};

static struct mongo_client played;

struct mongo_link *mongo_link_create(struct mongo_client *client,
                                     const struct mongo_target *target) {
    struct mongo_link *link = calloc(1, sizeof *link);
    assert_non_null(link);
    link->client = client;
    (void)TEXT_COPY(link->host, target->host);
    return link;
}

void mongo_link_destroy(struct mongo_link *link) {
    free(link);
}

static void answer(mongo_reply_cb callback, void *context, enum mongo_result result, int32_t code,
                   const bson_t *document) {
    const struct mongo_reply reply = {
        .result = result, .server_code = code, .document = document, .detail = ""};
    callback(context, &reply);
}

void mongo_link_look_up(struct mongo_link *link, uint32_t timeout_ms, mongo_reply_cb callback,
                        void *context) {
    static const char *const names[2][VOTERS] = {{"m0:1", "m1:1", "m2:1"},
                                                 {"o0:1", "o1:1", "o2:1"}};
    const char *const *hosts = names[played.is_outside];
    bson_t *seeds = BCON_NEW("hosts", "[", BCON_UTF8(hosts[0]), BCON_UTF8(hosts[1]),
                             BCON_UTF8(hosts[2]), "]", "setName", BCON_UTF8("rs0"));
    (void)link;
    (void)timeout_ms;
    answer(callback, context, played.has_no_dns ? MONGO_RESULT_TIMEOUT : MONGO_RESULT_OK, 0, seeds);
    bson_destroy(seeds);
}

static bson_t *config_of(const struct played *member) {
    bson_t *reply = bson_new();
    bson_t config;
    bson_t members;
    BSON_APPEND_DOCUMENT_BEGIN(reply, "config", &config);
    BSON_APPEND_UTF8(&config, "_id", "rs0");
    BSON_APPEND_INT64(&config, "version", member->version);
    if (member->config_term != NO_TERM) {
        BSON_APPEND_INT64(&config, "term", member->config_term);
    }
    BSON_APPEND_BOOL(&config, "writeConcernMajorityJournalDefault", !member->other);
    BSON_APPEND_ARRAY_BEGIN(&config, "members", &members);
    for (int32_t i = 0; i < (member->is_forced ? 1 : VOTERS); i++) {
        bson_t child;
        char text[16];
        (void)snprintf(text, sizeof text, "%d", i);
        BSON_APPEND_DOCUMENT_BEGIN(&members, text, &child);
        BSON_APPEND_INT32(&child, "_id", i);
        (void)snprintf(text, sizeof text, "m%d:1", i);
        BSON_APPEND_UTF8(&child, "host", text);
        if (played.is_outside) {
            text[0] = 'o';
            BCON_APPEND(&child, "horizons", "{", "outside", BCON_UTF8(text), "}");
        }
        bson_t tags;
        BSON_APPEND_DOCUMENT_BEGIN(&child, "tags", &tags);
        BSON_APPEND_UTF8(&tags, "region", i == 0 ? "west" : "east");
        if (played.fence != NULL) {
            BSON_APPEND_UTF8(&tags, "noctua", played.fence);
        }
        bson_append_document_end(&child, &tags);
        bson_append_document_end(&members, &child);
    }
    bson_append_array_end(&config, &members);
    bson_append_document_end(reply, &config);
    return reply;
}

static bson_t *hello_of(const struct played *member) {
    return BCON_NEW("setName", BCON_UTF8("rs0"), "setVersion", BCON_INT64(member->version),
                    "isWritablePrimary", BCON_BOOL(member->is_primary), "secondary",
                    BCON_BOOL(!member->is_primary && !member->rolls_back));
}

static bson_t *status_of(const struct played *member) {
    int32_t state = member->rolls_back ? 9 : member->is_primary ? 1 : 2;
    bson_t *status = BCON_NEW(
        "set", BCON_UTF8("rs0"), "myState", BCON_INT32(state), "term", BCON_INT64(member->term),
        "optimes", "{", "lastCommittedOpTime", "{", "ts", BCON_TIMESTAMP(100, member->committed),
        "t", BCON_INT64(member->committed_term), "}", "durableOpTime", "{", "ts",
        BCON_TIMESTAMP(100, member->durable), "t", BCON_INT64(member->committed_term), "}", "}");
    if (member->heard_version != 0) {
        BCON_APPEND(status, "members", "[", "{", "name", BCON_UTF8("m1:1"), "configVersion",
                    BCON_INT64(member->heard_version), "configTerm",
                    BCON_INT64(member->config_term), "optimeDurable", "{", "ts",
                    BCON_TIMESTAMP(100, member->heard_durable), "t",
                    BCON_INT64(member->committed_term), "}", "}", "]");
    }
    return status;
}

static bson_t *documents(void) {
    return played.written == NULL ? BCON_NEW("cursor", "{", "firstBatch", "[", "]", "}")
                                  : BCON_NEW("cursor", "{", "firstBatch", "[", "{", "eid",
                                             BCON_UTF8(played.written), "}", "]", "}");
}

static bson_t *oplog_end(const struct played *member) {
    return BCON_NEW("cursor", "{", "firstBatch", "[", "{", "t", BCON_INT64(member->oplog_term), "}",
                    "]", "}");
}

static bool has_text(const bson_t *command, const char *name, const char *text) {
    bson_iter_t iter;
    return bson_iter_init_find(&iter, command, name) && BSON_ITER_HOLDS_UTF8(&iter) &&
           text_equal(bson_iter_utf8(&iter, NULL), text);
}

static bson_t *reply_of(struct played *member, const bson_t *command) {
    bson_t *reply = bson_has_field(command, "hello")              ? hello_of(member)
                    : bson_has_field(command, "replSetGetStatus") ? status_of(member)
                    : has_text(command, "find", "oplog.rs")       ? oplog_end(member)
                    : bson_has_field(command, "find")             ? documents()
                                                                  : config_of(member);
    if (member->votes_in != 0 && !bson_has_field(command, "hello")) {
        member->term = member->votes_in;
        member->version = member->takes;
        member->votes_in = 0;
    }
    return reply;
}

void mongo_link_ask(struct mongo_link *link, const char *database, const bson_t *command,
                    enum mongo_manner manner, uint32_t timeout_ms, mongo_reply_cb callback,
                    void *context) {
    struct played *member = &link->client->members[link->host[1] - '0'];
    (void)database;
    (void)manner;
    (void)timeout_ms;
    bool reconfigures = bson_has_field(command, "replSetReconfig");
    bson_iter_t version;
    if (bson_iter_init(&version, command) &&
        bson_iter_find_descendant(&version, "replSetReconfig.version", &version)) {
        played.asked_version = bson_iter_as_int64(&version);
    }
    link->client->reconfigs += reconfigures;
    link->client->hellos = reconfigures ? 0 : link->client->hellos + 1;
    if (member->last_answers > 0 && played.reconfigs > 0) {
        if (reconfigures) {
            return;
        }
        member->silent = --member->last_answers == 0;
    }
    bson_iter_t iter;
    if (bson_iter_init_find(&iter, command, "replSetFreeze") && bson_iter_as_int64(&iter) == 0) {
        played.thaws |= 1u << (member - played.members);
    }
    if (played.is_outside && link->host[0] != 'o') {
        answer(callback, context, MONGO_RESULT_DNS, 0, NULL);
    } else if (member->silent) {
        answer(callback, context, MONGO_RESULT_TIMEOUT, 0, NULL);
    } else if (member->has_no_users) {
        assert_true(bson_has_field(command, "hello"));
        bson_t *hello = hello_of(member);
        callback(context,
                 &(struct mongo_reply){.document = hello, .detail = "", .is_anonymous = true});
        bson_destroy(hello);
    } else if (member->is_loading && has_text(command, "find", "system.replset")) {
        bson_t *found = member->is_empty ? documents() : oplog_end(member);
        answer(callback, context, MONGO_RESULT_OK, 0, found);
        bson_destroy(found);
    } else if (member->is_loading && !bson_has_field(command, "hello")) {
        answer(callback, context, MONGO_RESULT_SERVER, bson_has_field(command, "find") ? 13436 : 94,
               NULL);
    } else if (member->tells_no_status && bson_has_field(command, "replSetGetStatus")) {
        answer(callback, context, MONGO_RESULT_SERVER, 13, NULL);
    } else {
        bson_t *reply = reply_of(member, command);
        answer(callback, context, MONGO_RESULT_OK, 0, reply);
        bson_destroy(reply);
    }
}

static void on_done(void *context) {
    *(bool *)context = true;
}

/* The version that the set can't lose; 0: none, and why. */
static int64_t found(struct error *ret_why) {
    struct mongo_scan scan = {0};
    struct driver_target target = {.set = {.timeout_ms = 1000}};
    bool is_done = false;
    bson_iter_t iter;
    scan_begin(&scan, NULL, &clock_system, &played, &target, "", on_done, &is_done);
    assert_true(is_done);
    const bson_t *config = scan_config(&scan, ret_why);
    int64_t version = config != NULL && bson_iter_init_find(&iter, config, "version")
                          ? bson_iter_as_int64(&iter)
                          : 0;
    scan_end(&scan);
    return version;
}

static void play(int64_t term, int64_t version, int64_t config_term) {
    for (uint32_t i = 0; i < ARRAY_LENGTH(played.members); i++) {
        played.members[i] =
            (struct played){.term = term, .version = version, .config_term = config_term};
    }
}

TEST(test_without_dns_the_roster_names_the_members) {
    static struct mongo_scan scan;
    static struct driver_target target = {.roster = {.set_name = "rs0", .hosts = {"m1:1"}}};
    struct error why;
    bool is_done = false;
    play(2, 3, 2);
    played.has_no_dns = true;
    assert_int_equal(found(&why), 0);
    scan_begin(&scan, NULL, &clock_system, &played, &target, "", on_done, &is_done);
    played.has_no_dns = false;
    assert_true(is_done);
    assert_non_null(scan_config(&scan, &why));
    scan_end(&scan);
}

TEST(test_a_majority_has_it) {
    struct error why;
    play(2, 3, 2);
    played.members[2].silent = true;
    assert_int_equal(found(&why), 3);
    played.members[1].version = 2; /* so far the primary alone has it */
    assert_int_equal(found(&why), 0);
}

/* Before 4.4 two primaries can take one each, while a link is cut. Nobody is silent. */
TEST(test_two_configs_of_one_version) {
    struct error why;
    play(2, 3, NO_TERM);
    played.members[0].other = true;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "two configs of version 3"));
    played.members[2].silent = false; /* the majority's is the set's */
    assert_int_equal(found(&why), 3);
    played.members[2].version = 2;
    played.members[0].other = false;
    played.members[1].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "was read from 1 of 3"));
}

/* m2 was elected with version 2 in term 3, by m1, which got version 3 of term 2 from m0 later: it
 * is on a majority, and loses against m2's config as soon as that one is heard of. */
TEST(test_a_config_of_an_older_term_can_be_lost) {
    struct error why;
    play(2, 3, 2);
    played.members[1].term = 3;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "term"));
    play(3, 3, 2); /* nobody could take office: the next primary takes it over, or another */
    assert_int_equal(found(&why), 0);
    play(3, 3, 3);
    assert_int_equal(found(&why), 3);
}

/* What a member knew before it told its config says nothing about that config. */
TEST(test_the_term_is_asked_after_the_config) {
    struct error why;
    play(2, 3, 2);
    played.members[1] =
        (struct played){.term = 2, .version = 2, .config_term = 2, .votes_in = 3, .takes = 3};
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    play(2, 3, 2);
    played.members[1].votes_in = 3; /* it had this config when it voted */
    played.members[1].takes = 3;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
}

TEST(test_a_term_that_is_not_told_counts_for_none) {
    struct error why;
    play(2, 3, 2);
    played.members[1].tells_no_status = true;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
}

/* Before 4.4, and after a forced reconfiguration: versions alone decide. */
TEST(test_a_config_without_a_term_is_of_any) {
    struct error why;
    play(7, 3, NO_TERM);
    played.members[0].term = 9;
    assert_int_equal(found(&why), 3);
    played.members[0].tells_no_status = true;
    played.members[1].tells_no_status = true;
    assert_int_equal(found(&why), 3);
}

/* m1 is an arbiter of a set with authentication. */
TEST(test_another_member_vouches_for_one_without_users) {
    struct error why;
    play(2, 3, 2);
    played.members[1].has_no_users = true;
    played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    played.members[0].heard_version = 2;
    assert_int_equal(found(&why), 0);
    played.members[0].heard_version = 3;
    assert_int_equal(found(&why), 3);
    played.members[0].term = 3;
    assert_int_equal(found(&why), 0);
}

/* --- a majority follows the primary --- */

static void on_look(void *context, const struct error *error, const struct driver_seen *seen) {
    assert_null(error);
    *(struct driver_seen *)context = *seen;
}

static void open_driver(uv_loop_t *loop, struct driver **ret_driver) {
    struct error error;
    assert_int_equal(uv_loop_init(loop), 0);
    const struct mongo_driver_options options = {
        .loop = loop, .clock = &clock_system, .client = &played, .cluster = "prod", .secrets = ""};
    assert_int_equal(mongo_driver_create(&options, ret_driver, &error), ERROR_OK);
}

static void run_and_close(uv_loop_t *loop, struct driver *driver) {
    (void)uv_run(loop, UV_RUN_DEFAULT);
    driver_close(driver, NULL, NULL);
    (void)uv_run(loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(loop), 0);
}

static struct driver_target the_set(void) {
    struct driver_target target = {
        .set = {.timeout_ms = 1000}, .regions = {"west", "east"}, .region_count = 2, .to = 0};
    (void)TEXT_COPY(target.set.region_tag, "region");
    return target;
}

static bool is_written(const char *write_check, const char *eid) {
    uv_loop_t loop;
    struct driver *driver;
    struct driver_seen seen = {0};
    struct driver_target target = the_set();
    (void)TEXT_COPY(target.set.write_check, write_check);
    open_driver(&loop, &driver);
    driver_look(driver, &target, DRIVER_WRITTEN, eid, on_look, &seen);
    run_and_close(&loop, driver);
    return seen.holds;
}

TEST(test_a_majority_follows_the_primary) {
    play(3, 3, 3);
    played.members[0].is_primary = true;
    played.members[0].committed_term = 2;
    assert_false(is_written("", "svc/5.1/0"));
    played.members[0].committed_term = 3;
    assert_true(is_written("", "svc/5.1/0"));
}

/* The write of an earlier primary there: a majority has it, and may not follow this one yet. */
TEST(test_a_write_of_an_earlier_term_is_not_enough) {
    play(3, 3, 3);
    played.members[0].is_primary = true;
    played.members[0].committed_term = 2;
    played.written = "svc/5.1/0";
    assert_false(is_written("db.noctua", "svc/5.1/0"));
    played.members[0].committed_term = 3;
    assert_true(is_written("db.noctua", "svc/5.1/0"));
    assert_false(is_written("db.noctua", "svc/6.1/0")); /* another move's */
    played.written = NULL;
    assert_false(is_written("db.noctua", "svc/5.1/0"));
}

/* Why it doesn't hold; "": it does. */
static const char *look_after_force(const char *fence) {
    static struct driver_seen seen;
    uv_loop_t loop;
    struct driver *driver;
    struct driver_target target = the_set();
    target.forced_epoch = 3;
    played.fence = fence;
    open_driver(&loop, &driver);
    driver_look(driver, &target, DRIVER_WRITTEN, "svc/5.4/0", on_look, &seen);
    run_and_close(&loop, driver);
    played.fence = NULL;
    return seen.holds ? "" : seen.words;
}

/* They have a primary, and a majority of their own, and not what was written since. */
TEST(test_an_old_side_proves_nothing) {
    play(3, 3, 3);
    played.members[0].is_primary = true;
    played.members[0].committed_term = 3;
    assert_non_null(strstr(look_after_force("prod/svc/5.2/0"), "the old side is up"));
    assert_string_equal(look_after_force("prod/svc/5.3/0"), "");
    assert_string_equal(look_after_force("void(prod/svc/5.4/0)"), "");
    assert_string_equal(look_after_force(NULL), "");
}

/* --- who may come back --- */

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    assert_null(error);
    (void)snprintf(context, sizeof reading->against, "%s", reading->against);
}

/* What stands against it; left_out NULL: it is in the config already. */
static const char *against_return(const char *host, const struct left_out *left_out) {
    static char words[256];
    uv_loop_t loop;
    struct driver *driver;
    struct driver_target target = the_set();
    target.change = DRIVER_SET_READMIT;
    target.host_count = 1;
    (void)TEXT_COPY(target.hosts[0], host);
    if (left_out != NULL) {
        target.left_out = *left_out;
    }
    open_driver(&loop, &driver);
    driver_read(driver, &target, "", on_read, words);
    run_and_close(&loop, driver);
    return words;
}

/* The forced config left m0 alone to acknowledge; m1 got its vote, and hasn't caught up. With m2's
 * vote, too, those two could elect one without what m0 has acknowledged. */
TEST(test_a_vote_waits_for_what_was_acknowledged) {
    play(3, 3, NO_TERM);
    for (uint32_t i = 0; i < VOTERS; i++) {
        played.members[i].committed_term = 3;
        played.members[i].durable = 3;
    }
    played.members[0].is_primary = true;
    played.members[0].committed = 5;
    played.members[0].durable = 6;
    assert_non_null(strstr(against_return("m2:1", NULL), "no majority of the voters has all"));
    played.members[1].durable = 5;
    assert_string_equal(against_return("m2:1", NULL), "");
    played.members[1].tells_no_status = true;
    assert_non_null(strstr(against_return("m2:1", NULL), "no majority of the voters has all"));
    played.members[2].durable = 5;
    assert_string_equal(against_return("m2:1", NULL), "");
    played.members[0].committed = 0; /* another primary's: it hasn't told yet */
    played.members[0].committed_term = 0;
    assert_string_equal(against_return("m2:1", NULL), "");
}

static struct left_out left_out_of(uint64_t term, bool arbiter) {
    struct left_out left_out = {.term = term};
    bson_t *member = BCON_NEW("_id", BCON_INT32(3), "host", BCON_UTF8("m3:1"), "arbiterOnly",
                              BCON_BOOL(arbiter));
    (void)TEXT_COPY(left_out.host, "m3:1");
    left_out.size_bytes = member->len;
    memcpy(left_out.document, bson_get_data(member), member->len);
    bson_destroy(member);
    return left_out;
}

/* Both sides may have used a term, the set and whom it was without: what m3 wrote in it can't be
 * told from what the set has. */
TEST(test_writes_of_a_term_of_the_set_do_not_come_back) {
    struct left_out left_out = left_out_of(3, false);
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[3].oplog_term = 2;
    assert_string_equal(against_return("m3:1", &left_out), "");
    played.members[3].oplog_term = 3;
    assert_non_null(strstr(against_return("m3:1", &left_out), "has writes of term 3"));
    left_out.term = 0; /* not known: the set's own */
    assert_string_equal(against_return("m3:1", &left_out), "");
    played.members[3].oplog_term = 5;
    assert_non_null(strstr(against_return("m3:1", &left_out), "has writes of term 5"));
}

/* Two of three that were left out run: they can elect one of them at any time, and whoever came
 * back from such a primary would bring its newer writes along. */
TEST(test_the_old_side_comes_one_at_a_time) {
    struct left_out left_out = left_out_of(5, false);
    play(5, 2, NO_TERM);
    played.members[0].version = 20000;
    played.members[0].is_forced = true;
    played.members[0].is_primary = true;
    assert_non_null(strstr(against_return("m2:1", &left_out), "m1:1"));
    played.members[1].silent = true;
    assert_string_equal(against_return("m2:1", &left_out), "");
    played.members[1] = played.members[0]; /* it knows that it is out */
    played.members[1].is_primary = false;
    assert_string_equal(against_return("m2:1", &left_out), "");
}

/* Without a vote it can come while others lag; an arbiter has its vote from the first. */
TEST(test_who_comes_without_a_vote_waits_for_nobody) {
    struct left_out member = left_out_of(3, false);
    struct left_out arbiter = left_out_of(3, true);
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[0].committed = 5;
    played.members[0].committed_term = 5;
    played.members[0].durable = 5;
    assert_string_equal(against_return("m3:1", &member), "");
    assert_non_null(strstr(against_return("m3:1", &arbiter), "no majority of the voters has all"));
}

/* No watcher has told this driver any address. */
TEST(test_members_count_once_from_outside) {
    struct left_out left_out = {.term = 5, .host = "m2:1"};
    struct error why;
    bson_t *member = BCON_NEW("_id", BCON_INT32(2), "host", BCON_UTF8("m2:1"), "horizons", "{",
                              "outside", BCON_UTF8("o2:1"), "}");
    left_out.size_bytes = member->len;
    memcpy(left_out.document, bson_get_data(member), member->len);
    bson_destroy(member);
    play(5, 2, NO_TERM);
    played.is_outside = true;
    assert_int_equal(found(&why), 2);
    played.members[1].silent = played.members[2].silent = true;
    assert_int_equal(found(&why), 0);
    assert_non_null(strstr(why.message, "read from 1 of 3 voters"));
    play(5, 2, NO_TERM);
    played.members[0].version = 20000;
    played.members[0].is_forced = true;
    played.members[0].is_primary = true;
    assert_non_null(strstr(against_return("m2:1", &left_out), "o1:1 runs with the old config"));
    played.members[1].silent = true;
    assert_string_equal(against_return("m2:1", &left_out), "");
    played.is_outside = false;
}

/* A server that is still loading its config answers like an empty one, and may have old writes. */
TEST(test_only_an_empty_member_comes_without_its_oplog) {
    struct left_out left_out = left_out_of(3, false);
    play(5, 3, NO_TERM);
    played.written = NULL;
    played.members[0].is_primary = true;
    played.members[3].is_loading = true;
    assert_non_null(strstr(against_return("m3:1", &left_out), "doesn't report the end"));
    played.members[3].is_empty = true;
    assert_string_equal(against_return("m3:1", &left_out), "");
    played.members[3].has_no_users = true; /* but it has a config */
    assert_non_null(strstr(against_return("m3:1", &left_out), "refuses Noctua's login"));
}

/* The secondaries answered before the primary did, and the application wrote in between. */
TEST(test_writes_between_two_answers_hold_no_vote_up) {
    play(3, 3, NO_TERM);
    played.members[0] = (struct played){.term = 3,
                                        .version = 3,
                                        .is_primary = true,
                                        .committed_term = 3,
                                        .committed = 5,
                                        .durable = 6,
                                        .heard_version = 3,
                                        .heard_durable = 4};
    assert_non_null(strstr(against_return("m2:1", NULL), "no majority of the voters has all"));
    played.members[0].heard_durable = 5;
    assert_string_equal(against_return("m2:1", NULL), "");
}

static void on_sent(void *context, const struct driver_sent *sent) {
    (void)snprintf(context, sizeof sent->message, "%s", sent->message);
}

static const char *send_readmission(const struct driver_change *change,
                                    const struct left_out *left_out) {
    static char words[sizeof((struct driver_sent *)NULL)->message];
    uv_loop_t loop;
    struct driver *driver;
    struct driver_target target = the_set();
    target.change = DRIVER_SET_READMIT;
    target.host_count = 1;
    target.left_out = *left_out;
    (void)TEXT_COPY(target.hosts[0], left_out->host);
    open_driver(&loop, &driver);
    driver_send(driver, &target, change, on_sent, words);
    run_and_close(&loop, driver);
    return words;
}

static void read_state(struct driver_reading *ret) {
    bson_t *reply = config_of(&played.members[0]);
    bson_t document;
    bson_iter_t config;
    struct error error;
    const uint8_t *data;
    uint32_t length;
    memset(ret, 0, sizeof *ret);
    assert_true(bson_iter_init_find(&config, reply, "config"));
    bson_iter_document(&config, &length, &data);
    assert_true(bson_init_static(&document, data, length));
    assert_int_equal(mongo_config_split(&document, ret, &error), ERROR_OK);
    bson_destroy(reply);
}

/* It brings nobody in: it keeps what was sent before from doing so. */
TEST(test_a_burn_is_sent_whoever_would_come) {
    struct left_out left_out = left_out_of(3, false);
    struct driver_reading reading;
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[3].oplog_term = 3;
    read_state(&reading);
    struct driver_change change = {.fence_after = "prod/svc/5.2/0",
                                   .deadline_boottime_ms = UINT64_MAX,
                                   .state_before = &reading.state,
                                   .state_after = &reading.state};
    played.reconfigs = 0;
    assert_non_null(strstr(send_readmission(&change, &left_out), "has writes of term 3"));
    assert_int_equal(played.reconfigs, 0);
    change.fence_after = "void(prod/svc/5.2/0)";
    change.state_before = NULL;
    change.state_after = NULL;
    (void)send_readmission(&change, &left_out);
    assert_int_equal(played.reconfigs, 1);
}

static int64_t version_after(int64_t version, uint64_t forced_version) {
    char words[sizeof((struct driver_sent *)NULL)->message];
    const struct driver_change change = {.fence_after = "prod/svc/5.2/0",
                                         .deadline_boottime_ms = UINT64_MAX};
    uv_loop_t loop;
    struct driver *driver;
    struct driver_target target = the_set();
    target.forced_version = forced_version;
    play(5, version, NO_TERM);
    played.members[0].is_primary = true;
    open_driver(&loop, &driver);
    driver_send(driver, &target, &change, on_sent, words);
    run_and_close(&loop, driver);
    return played.asked_version;
}

/* Whoever adopts an old side wants it to win. On the forced side versions have gone on from above
 * whatever the forced one became. */
TEST(test_an_adopted_old_side_has_the_highest_version) {
    assert_int_equal(version_after(3, 0), 4);
    assert_int_equal(version_after(99467, 3), 3 + 110000 + 1);
    assert_int_equal(version_after(110004, 3), 110005);
    assert_int_equal(version_after(3, 3), 3 + 2 * 110000 + 1);
}

/* It may take its time as long as it answers otherwise. */
TEST(test_who_hangs_over_a_config_is_given_up) {
    struct driver_reading reading;
    char words[sizeof((struct driver_sent *)NULL)->message];
    uv_loop_t loop;
    struct driver *driver;
    struct driver_target target = the_set();
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[0].last_answers = 5;
    played.reconfigs = 0;
    read_state(&reading);
    const struct driver_change change = {.fence_after = "prod/svc/5.2/0",
                                         .deadline_boottime_ms = UINT64_MAX};
    target.set.timeout_ms = 10;
    target.set.fall = 3;
    open_driver(&loop, &driver);
    driver_send(driver, &target, &change, on_sent, words);
    run_and_close(&loop, driver);
    assert_string_equal(words, "m0:1 got the request and doesn't answer any more (timeout)");
    assert_int_equal(played.reconfigs, 1);
    assert_int_equal(played.hellos, 4 + 3);
}

/* Whoever is elsewhere, also where one before is silent, and who can't stand yet. */
TEST(test_a_freeze_is_ended) {
    char words[sizeof((struct driver_sent *)NULL)->message];
    uv_loop_t loop;
    struct driver *driver;
    struct driver_target target = the_set();
    play(5, 3, NO_TERM);
    played.members[0].is_primary = true;
    played.members[1].silent = true;
    played.thaws = 0;
    open_driver(&loop, &driver);
    driver_act(driver, &target, DRIVER_UNFROZEN, "svc/5.1/0", UINT64_MAX, on_sent, words);
    run_and_close(&loop, driver);
    assert_int_equal(played.thaws, 1u << 2);
    played.thaws = 0;
    played.members[2].rolls_back = true;
    open_driver(&loop, &driver);
    driver_act(driver, &target, DRIVER_UNFROZEN, "svc/5.1/0", UINT64_MAX, on_sent, words);
    run_and_close(&loop, driver);
    assert_int_equal(played.thaws, 1u << 2);
}
