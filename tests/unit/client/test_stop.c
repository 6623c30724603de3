/* What `noctuactl nodes prepare-stop` waits for. */
#include "client_test.h"

#include "commands/stop_obstacle.h"

enum { N3 = 2, N4 = 3, INDEX = 40 };

static struct stop_documents documents;

static json_t *row(json_t *document, const char *key, size_t index) {
    return json_array_get(json_object_get(document, key), index);
}

static void change(json_t *object, const char *members) {
    assert_int_equal(json_object_update_new(object, json_of(members)), 0);
}

static void change_node(size_t node, const char *members) {
    change(row(documents.nodes, "nodes", node), members);
}

static void add_node(const char *name, const char *role) {
    json_t *node = json_pack("{ss ss sb si si}", "name", name, "role", role, "link", true,
                             "behind_ms", 0, "applied_index", INDEX);
    assert_int_equal(json_array_append_new(json_object_get(documents.nodes, "nodes"), node), 0);
}

/* Three healthy nodes, of which n1 leads. */
static void reset(void) {
    json_decref(documents.nodes);
    json_decref(documents.status);
    json_decref(documents.runs);
    documents.nodes = json_of("{\"nodes\": []}");
    documents.status =
        json_of("{\"services\": [{\"name\": \"shop\", \"mode\": \"auto\", \"state\": \"ok\"}]}");
    documents.runs = NULL;
    add_node("n1", "leader");
    add_node("n2", "follower");
    add_node("n3", "follower");
}

static void expect(const char *node, enum stop_cause cause, const char *words) {
    struct stop_obstacle found = stop_find_obstacle(&documents, node, INDEX);
    if (found.cause != cause || strstr(found.words, words) == NULL) {
        fail_msg("cause %d: %s", (int)found.cause, found.words);
    }
}

TEST(test_a_follower_may_stop_and_a_leader_must_hand_over) {
    reset();
    expect("n2", STOP_SAFE, "");
    expect("n1", STOP_LEADS, "n1 leads");
}

TEST(test_every_other_voter_must_be_back) {
    static const char *const absences[] = {"{\"role\": \"silent\"}", "{\"link\": false}",
                                           "{\"behind_ms\": 2100}", "{\"behind_ms\": null}"};
    for (size_t i = 0; i < ARRAY_LENGTH(absences); i++) {
        reset();
        change_node(N3, absences[i]);
        expect("n2", STOP_NODE_AWAY, "doesn't hear from n3");
        expect("n1", STOP_NODE_AWAY, "doesn't hear from n3");
        expect("n3", STOP_SAFE, "");
    }
    reset();
    change_node(N3, "{\"applied_index\": 39}");
    expect("n2", STOP_NODE_BEHIND, "n3 hasn't caught up");
}

TEST(test_a_voter_with_a_full_disk_would_not_last) {
    reset();
    change_node(N3, "{\"disk_is_full\": true}");
    expect("n2", STOP_DISK_FULL, "the disk of n3 is full");
    expect("n3", STOP_SAFE, "");
    reset();
    change_node(0, "{\"disk_is_full\": true}");
    expect("n2", STOP_DISK_FULL, "the disk of n1 is full");
    expect("n1", STOP_LEADS, "");
}

TEST(test_nodes_without_a_vote_dont_count) {
    reset();
    add_node("n4", "joining");
    add_node("n5", "not added");
    change_node(N4, "{\"link\": false}");
    expect("n2", STOP_SAFE, "");
    change_node(N3, "{\"role\": \"joining\"}");
    expect("n2", STOP_TOO_FEW_NODES, "no quorum without n2");
    expect("n5", STOP_SAFE, "");
    expect("m2", STOP_NO_SUCH_NODE, "n2");
}

TEST(test_a_move_that_is_open_or_near) {
    reset();
    json_t *service = row(documents.status, "services", 0);
    change(service, "{\"state\": \"moving\"}");
    expect("n2", STOP_MOVE_OPEN, "shop has an open move");
    expect("n1", STOP_MOVE_OPEN, "shop has an open move");
    change(service, "{\"state\": \"confirming\"}");
    expect("n2", STOP_FAILOVER_PENDING, "shop may be down");
    change(service, "{\"mode\": \"observe\"}");
    expect("n2", STOP_SAFE, "");
    change(service, "{\"mode\": \"auto\", \"state\": \"vetoed\"}");
    expect("n2", STOP_SAFE, "");
}

TEST(test_a_program_on_that_node) {
    reset();
    documents.runs = json_of("{\"runs\": [{\"number\": 7, \"runbook\": \"backup\", \"step\": 2, "
                             "\"phase\": \"running\", \"steps\": [{\"node\": \"n3\"}, "
                             "{\"node\": \"n2\"}]}]}");
    expect("n2", STOP_PROGRAM_RUNS, "run 7 (backup) has a program running on n2");
    expect("n3", STOP_SAFE, "");
    change(row(documents.runs, "runs", 0), "{\"phase\": \"done\", \"step\": null}");
    expect("n2", STOP_SAFE, "");
}
