/* What answers of members come to: who votes, who holds no users, and who is no member at all. The
 * replies are those of MongoDB 8.0, cut to the fields that count. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "mongo/address_book.h"
#include "mongo/replica_set.h"

#define PRIMARY "'setName': 'rs0', 'isWritablePrimary': true, 'maxWireVersion': 25"
#define NO_CONFIG "'isreplicaset': true, 'maxWireVersion': 25"

static struct replica_set set;
static struct set_answer answer;

/* JSON with ' for ". The document lives until the next call. */
static const bson_t *document_of(const char *json) {
    static bson_t *document;
    char text[2048];
    bson_error_t error;
    assert_true(TEXT_COPY(text, json));
    for (char *quote = strchr(text, '\''); quote != NULL; quote = strchr(quote, '\'')) {
        *quote = '"';
    }
    bson_destroy(document);
    document = bson_new_from_json((const uint8_t *)text, -1, &error);
    if (document == NULL) {
        fail_msg("%s", error.message);
    }
    return document;
}

static void say_hello(const char *json, bool is_anonymous) {
    memset(&answer, 0, sizeof answer);
    answer.asked_ms = 1000;
    (void)set_answer_take_hello(&answer, document_of(json), is_anonymous);
}

/* The primary p tells of s, the arbiter a, n of priority 1, and z of priority 0. */
static void tell(const char *passives, int voter_count, int status_version) {
    char text[1024];
    (void)snprintf(text, sizeof text, "{" PRIMARY ", 'setVersion': 2, 'passives': [%s]}", passives);
    say_hello(text, false);
    (void)snprintf(
        text, sizeof text,
        "{'set': 'rs0', 'myState': 1, 'term': 4, 'votingMembersCount': %d, 'date': {'$date': "
        "5000}, 'members': ["
        "{'_id': 0, 'name': 'p:1', 'self': true, 'configVersion': %d},"
        "{'_id': 2, 'name': 'a:1', 'health': 1, 'state': 7, 'lastHeartbeat': {'$date': 4900}},"
        "{'_id': 3, 'name': 'n:1', 'health': 1, 'state': 5, 'lastHeartbeat': {'$date': 4900}}]}",
        voter_count, status_version);
    mongo_read_status(document_of(text), &answer.status);
    answer.has_config = mongo_read_config(
        document_of("{'config': {'_id': 'rs0', 'version': 2, 'settings': {'getLastErrorDefaults': "
                    "{'w': 3}}, 'members': ["
                    "{'_id': 0, 'host': 'p:1', 'tags': {'noctua': 'void(prod/shop/17.6/2)'}},"
                    "{'_id': 1, 'host': 's:1'}, {'_id': 2, 'host': 'a:1', 'arbiterOnly': true},"
                    "{'_id': 3, 'host': 'n:1', 'horizons': {'outside': 'out:3'}},"
                    "{'_id': 4, 'host': 'z:1', 'priority': 0}]}}"),
        "region", &answer.config);
    replica_set_init(&set, "rs0");
    (void)replica_set_take(&set, "p:1", &answer);
}

/* The first letters of the voters' hosts. */
static const char *voters(void) {
    static char letters[MONGO_MEMBER_MAX + 1];
    struct mongo_facts facts;
    replica_set_facts(&set, 1000, &facts);
    memset(letters, 0, sizeof letters);
    for (uint32_t i = 0; i < facts.member_count && facts.members[i].votes; i++) {
        letters[i] = facts.members[i].host[0];
    }
    return letters;
}

TEST(test_a_member_that_was_just_added_has_no_vote) {
    tell("'z:1'", 5, 2);
    assert_string_equal(voters(), "psanz");
    tell("'n:1', 'z:1'", 4, 2);
    assert_string_equal(voters(), "psaz");
    assert_false(set_member_is_electable(replica_set_find(&set, "n:1")));
    tell("'out:3', 'z:1'", 4, 2); /* hello speaks in the horizon of the connection */
    assert_string_equal(voters(), "psaz");
    tell("'z:1'", 4, 2);
    assert_string_equal(voters(), "psan");
    tell("'n:1', 'z:1'", 3, 2);
    assert_string_equal(voters(), "psa");
    tell("'n:1', 'z:1'", 3, 1); /* the count is of another config */
    assert_string_equal(voters(), "psanz");
    tell("'z:1'", 0, 2); /* 3.6 tells no count */
    assert_string_equal(voters(), "psanz");
}

/* One round of questions. The positions are in seconds. Returns the recent lag of s. */
static uint32_t lag_after_round(uint32_t now_s, uint32_t primary_s, uint32_t secondary_s) {
    struct mongo_facts facts;
    set.members[0].optime.seconds = primary_s;
    set.members[1].optime.seconds = secondary_s;
    set.members[0].optime_ms = set.members[1].optime_ms = 1000 * now_s;
    replica_set_note_primary(&set, 0);
    replica_set_facts(&set, 1000 * now_s, &facts);
    return facts.members[1].recent_lag_ms;
}

TEST(test_a_long_lag_is_kept_for_a_minute) {
    tell("'z:1'", 5, 2);
    set.members[1].answers = true;
    set.members[1].state = MONGO_SECONDARY;
    assert_int_equal(lag_after_round(10, 10, 10), 0);
    /* An idle primary writes every 10 s, and the member was asked a moment too early. */
    assert_int_equal(lag_after_round(20, 20, 10), 0);
    assert_int_equal(lag_after_round(22, 22, 20), 0);
    assert_int_equal(lag_after_round(34, 34, 20), 12000);
    assert_int_equal(lag_after_round(36, 36, 35), 12000);
    assert_int_equal(lag_after_round(38, 38, 35), 12000);
    assert_int_equal(lag_after_round(47, 47, 35), 11000);
    assert_int_equal(lag_after_round(96, 96, 96), 11000);
    assert_int_equal(lag_after_round(108, 108, 108), 0);
    /* The set was restored from a backup, so nobody will reach the old primary's position. */
    set.members[0].term++;
    assert_int_equal(lag_after_round(120, 50, 50), 0);
    set.members[1].answers = false;
    assert_int_equal(lag_after_round(140, 140, 40), 0);
}

TEST(test_members_without_users) {
    static const struct {
        const char *host, *hello;
        enum mongo_state state;
    } rows[] = {
        {"a:1", "{'setName': 'rs0', 'arbiterOnly': true}", MONGO_ARBITER},
        {"n:1", "{'setName': 'rs0'}", MONGO_STARTUP2},
        {"s:1", "{'setName': 'rs0'}", MONGO_UNKNOWN},
        {"s:1", "{" NO_CONFIG ", 'topologyVersion': {'counter': 0}}", MONGO_UNINITIATED},
        {"s:1", "{" NO_CONFIG ", 'topologyVersion': {'counter': 1}}", MONGO_REMOVED},
        {"s:1", "{'isreplicaset': true, 'maxWireVersion': 8}", MONGO_REMOVED},
    };
    tell("", 5, 2);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        say_hello(rows[i].hello, true);
        (void)replica_set_take(&set, rows[i].host, &answer);
        const struct set_member *member = replica_set_find(&set, rows[i].host);
        assert_true(member->answers);
        assert_int_equal(member->state, rows[i].state);
        assert_string_equal(member->trouble, "");
    }
    assert_int_equal(replica_set_find(&set, "a:1")->term, 4);
}

/* A member that runs without --replSet for maintenance calls itself writable, and has no vote. */
TEST(test_strangers) {
    static const char *const rows[][2] = {
        {"{'isWritablePrimary': true}", "no_replica_set"},
        {"{'isWritablePrimary': true, 'msg': 'isdbgrid'}", "mongos"},
        {"{'secondary': true, 'setName': 'other'}", "other_set"},
    };
    tell("", 5, 2);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        say_hello(rows[i][0], false);
        (void)replica_set_take(&set, "s:1", &answer);
        const struct set_member *member = replica_set_find(&set, "s:1");
        assert_false(member->answers || member->writable);
        assert_string_equal(member->trouble, rows[i][1]);
        assert_string_equal(set_answer_trouble(&answer, "rs0"), rows[i][1]);
    }
}

TEST(test_a_custom_mode_names_the_members_whose_region_it_needs) {
    static struct mongo_config config;
    assert_true(mongo_read_config(
        document_of("{'config': {'version': 1, 'members': ["
                    "{'_id': 0, 'host': 'a:1', 'tags': {'region': 'east', 'dc': '1', 'ssd': 'y'}},"
                    "{'_id': 1, 'host': 'b:1', 'tags': {'region': 'east', 'dc': '2'}},"
                    "{'_id': 2, 'host': 'c:1', 'tags': {'region': 'west', 'dc': '3'}},"
                    "{'_id': 3, 'host': 'd:1', 'tags': {'region': 'north', 'dc': '3'}}],"
                    "'settings': {'getLastErrorModes': {'regions': {'region': 2}, 'dcs': {'dc': 2},"
                    "'fast': {'region': 1, 'ssd': 1}, 'all': {'region': 3}}}}}"),
        "region", &config));
    assert_string_equal(config.modes[1].name, "dcs");
    assert_int_equal(config.modes[0].needs, 0);
    assert_int_equal(config.modes[1].needs, 3);
    assert_int_equal(config.modes[2].needs, 3);
    assert_int_equal(config.modes[3].needs, 15);
}

TEST(test_the_fence_and_the_default_concern_are_told) {
    char mode[NAME_SIZE];
    struct mongo_facts facts;
    tell("", 5, 2);
    replica_set_facts(&set, 1000, &facts);
    assert_int_equal(facts.fence_epoch, 6);
    assert_int_equal(facts.default_w, 3);
    assert_int_equal(mongo_read_default_w(document_of("{'defaultWriteConcern': {'w': 2}}"), mode),
                     2);
    assert_int_equal(
        mongo_read_default_w(document_of("{'defaultWriteConcern': {'w': 'majority'}}"), mode), 0);
    assert_int_equal(
        mongo_read_default_w(document_of("{'defaultWriteConcern': {'w': 'two'}}"), mode),
        MONGO_W_BY_TAGS);
    assert_int_equal(mongo_read_default_w(document_of("{}"), mode), 0);
}

TEST(test_a_newer_server_counts_as_the_newest_known) {
    assert_int_equal(mongo_version_of_wire(5), 0);
    assert_int_equal(mongo_version_of_wire(25), 800);
    assert_true(mongo_version_of_wire(99) >= 803);
}

static void learn(struct address_book *book, const char *members) {
    char text[512];
    (void)snprintf(text, sizeof text, "{'config': {'version': 1, 'members': [%s]}}", members);
    assert_true(mongo_read_config(document_of(text), "region", &answer.config));
    address_book_learn(book, &answer.config);
}

TEST(test_a_name_belongs_to_one_member) {
    static struct address_book book;
    learn(&book,
          "{'_id': 0, 'host': 'a:1', 'horizons': {'w': 'w:1', 'x': 'x:1', 'y': 'y:1', 'z': 'z:1'}},"
          "{'_id': 1, 'host': 'b:1', 'horizons': {'w': 'w:2', 'x': 'x:2'}}");
    assert_string_equal(address_book_host(&book, "Y:1"), "a:1");
    assert_string_equal(address_book_host(&book, "z:1"), "z:1"); /* beyond MONGO_HORIZON_MAX */
    assert_string_equal(address_book_address(&book, "b:1"), "b:1");
    address_book_choose(&book, "x:1");
    assert_string_equal(address_book_address(&book, "b:1"), "x:2");
    /* A member that was left out keeps its names, also against an older source. */
    learn(&book, "{'_id': 0, 'host': 'a:1', 'horizons': {'w': 'w:1', 'x': 'x:9'}}");
    address_book_add(&book,
                     &(const struct mongo_config_member){.host = "c:1", .horizons = {"w:2"}});
    assert_string_equal(address_book_address(&book, "a:1"), "x:9");
    assert_string_equal(address_book_host(&book, "w:2"), "b:1");
    /* Another member gets one of those names, and the first member loses its horizons. */
    learn(&book, "{'_id': 0, 'host': 'a:1'}, {'_id': 2, 'host': 'c:1', 'horizons': {'w': 'w:2'}}");
    assert_int_equal(book.count, 1);
    assert_string_equal(address_book_host(&book, "w:2"), "c:1");
    assert_string_equal(address_book_address(&book, "a:1"), "a:1");
    assert_string_equal(address_book_address(&book, "c:1"), "c:1");
    for (uint32_t i = 0; i < ADDRESS_BOOK_MAX; i++) {
        char member[96];
        (void)snprintf(member, sizeof member,
                       "{'_id': 0, 'host': 'm:%u', 'horizons': {'w': 'o:%u'}}", i, i);
        learn(&book, member);
    }
    assert_null(address_book_find(&book, "c:1"));
    assert_string_equal(address_book_host(&book, "o:0"), "m:0");
}
