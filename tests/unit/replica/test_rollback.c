/* A data directory that was put back from an older copy: what others remember of it, what they
 * refuse, and what they must not take for it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "../../support/unit_helpers.h"
#include "group.h"
#include "replica_private.h"

static const struct group_options with_notes = {.count = 3, .snapshot_threshold = 16};

/* Replaces the directory `to` of a node by its directory `from`. */
static void copy_tree(const struct group_node *node, const char *from, const char *to) {
    char command[1024];
    (void)snprintf(command, sizeof command, "rm -rf '%s%s' && cp -a '%s%s' '%s%s'", node->directory,
                   to, node->directory, from, node->directory, to);
    /* NOLINTNEXTLINE(cert-env33-c,bugprone-command-processor): a test's own directories */
    assert_int_equal(system(command), 0);
}

/* Since then: a majority has answered. */
static bool has_quorum(struct group *group, void *context) {
    for (uint32_t i = 0; i < group->options.count; i++) {
        struct replica_status status = {0};
        if (group->nodes[i].replica != NULL) {
            replica_read_status(group->nodes[i].replica, &status);
        }
        if (status.leads && status.quorum_contact_ms > *(const uint64_t *)context) {
            return true;
        }
    }
    return false;
}

static void keep_copy(struct group_node *node) {
    copy_tree(node, "", ".copy");
}

static void put_back(struct group_node *node) {
    copy_tree(node, ".copy", "");
}

static struct peer *known_to(struct group *group, uint32_t place, uint32_t other) {
    return replica_find_peer(group->nodes[place].replica, group->nodes[other].id);
}

/* Each node knows of every other all that is committed. */
static bool all_know(struct group *group, void *context) {
    (void)context;
    for (uint32_t i = 0; i < group->options.count; i++) {
        for (uint32_t j = 0; j < group->options.count; j++) {
            struct raft *raft = &group->nodes[j].replica->raft;
            if (i != j && (known_to(group, i, j)->mark.held < raft_last_index(raft) ||
                           known_to(group, i, j)->mark.term < raft_current_term(raft))) {
                return false;
            }
        }
    }
    return true;
}

static void assert_sent_away(struct group_node *node) {
    group_wait_failed(node);
    assert_says(node->failure.message, "restored from an older copy");
    assert_says(node->failure.message, "under a new name");
}

/* All stop, one is put back, all start: nobody has it in memory what that one had acknowledged. The
 * copy was made while it stood still, or while it ran. */
static void put_one_back(bool hot) {
    uint32_t leader;
    struct group *group = group_open(&with_notes, 3, &leader);
    struct group_node *node = &group->nodes[(leader + 1) % 3];
    uint32_t place = (leader + 1) % 3;
    if (!hot) {
        group_stop_node(group, place);
    }
    keep_copy(node);
    if (!hot) {
        group_must_start(group, place);
    }
    uint64_t now_ms = clock_boottime_ms(&clock_system);
    group_wait(group, has_quorum, &now_ms); /* all stood still meanwhile */
    group_write(group, 40, 1);
    group_wait_equal(group);
    group_wait(group, all_know, NULL);
    uint64_t time_ms = group->clock_ms;
    group_stop(group);
    put_back(node);
    group_must_start(group, place);
    group_must_start(group, (place + 1) % 3);
    assert_sent_away(node);
    group_stop_node(group, place);
    /* Started again by whoever looks after it, it is sent away again. */
    group_must_start(group, place);
    assert_sent_away(node);
    group_stop_node(group, place);
    group_must_start(group, (place + 2) % 3);
    leader = group_wait_leader(group);
    group_write(group, 3, 1);
    assert_true(replica_state(group->nodes[leader].replica)->time_ms > time_ms);
    group_finish(group);
}

TEST(test_copy_of_a_stopped_node) {
    put_one_back(false);
}

TEST(test_copy_of_a_running_node) {
    put_one_back(true);
}

/* One part of the directory comes from the copy, the rest is of today. Without its log the node
 * ends by its own mark; the others lose nothing of what it has acknowledged. */
TEST(test_parts_of_a_copy) {
    static const struct {
        const char *part;
        enum error_code code;
    } rows[] = {{"/raft", ERROR_CORRUPT},
                {"/high-water", ERROR_OK},
                {"/peer-marks", ERROR_OK},
                {"/meta", ERROR_OK}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint32_t leader;
        struct error error = {0};
        char copy[32];
        struct group *group = group_open(&with_notes, 1, &leader);
        struct group_node *node = &group->nodes[(leader + 1) % 3];
        (void)snprintf(copy, sizeof copy, ".copy%s", rows[i].part);
        group_stop_node(group, (leader + 1) % 3);
        keep_copy(node);
        group_must_start(group, (leader + 1) % 3);
        group_write(group, 20, 1);
        group_wait_equal(group);
        group_wait(group, all_know, NULL);
        group_stop(group);
        copy_tree(node, copy, rows[i].part);
        assert_int_equal(group_start_node(group, (leader + 1) % 3, &error), rows[i].code);
        assert_true(rows[i].code == ERROR_OK || strstr(error.message, "acknowledged") != NULL);
        for (uint32_t j = 2; j <= 3; j++) {
            group_must_start(group, (leader + j) % 3);
        }
        (void)group_wait_leader(group);
        group_write(group, 1, 1);
        group_wait_equal(group);
        assert_false(node->failed);
        group_finish(group);
    }
}

/* What a HELLO may say, and what it may not. */
TEST(test_hello) {
    uint32_t leader;
    struct group *group = group_open(&with_notes, 3, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    uint32_t third = (leader + 2) % 3;
    group_wait(group, all_know, NULL);
    const struct peer_mark mark = known_to(group, (leader + 1) % 3, third)->mark;
    assert_true(mark.held == raft_last_index(&group->nodes[third].replica->raft));
    const struct {
        int boot, last;
        bool other_directory;
        enum peers_refusal refusal;
    } rows[] = {
        {0, 0, false, PEERS_REFUSAL_NONE},     {1, 5, false, PEERS_REFUSAL_NONE},
        {-1, 0, false, PEERS_REFUSAL_STORAGE}, {1, -1, false, PEERS_REFUSAL_STORAGE},
        {1, -1, true, PEERS_REFUSAL_NONE}, /* nobody knows yet whose disk that is */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct error reason = {0};
        struct peer_hello hello = {.numeric_id = group->nodes[third].id, .node = "n"};
        replica_fill_hello(&hello, group->nodes[third].replica);
        hello.boot = mark.boot + (uint64_t)rows[i].boot;
        hello.last_log_index = mark.held + (uint64_t)rows[i].last;
        hello.storage_uuid[0] ^= rows[i].other_directory ? 1 : 0;
        assert_int_equal(replica_check_hello(&hello, &reason, follower), rows[i].refusal);
        assert_true(rows[i].refusal == PEERS_REFUSAL_NONE ||
                    strstr(reason.message, "under a new name") != NULL);
    }
    group_finish(group);
}

/* A vote in a term is in no log: only the term shows that it was forgotten. */
TEST(test_older_term) {
    uint32_t leader;
    struct group *group = group_open(&with_notes, 3, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    uint32_t third = (leader + 2) % 3;
    group_wait(group, all_know, NULL);
    raft_term term = raft_current_term(&follower->raft);
    struct raft_message message = {.type = RAFT_REQUEST_VOTE};
    message.request_vote = (struct raft_request_vote){.version = 2,
                                                      .term = term + 1,
                                                      .candidate_id = group->nodes[third].id,
                                                      .last_log_index = 1000,
                                                      .last_log_term = term,
                                                      .disrupt_leader = true,
                                                      .pre_vote = true};
    group_give(group, third, follower, &message); /* about the next term: it is in this one */
    assert_int_equal(known_to(group, (leader + 1) % 3, third)->refused_boot, 0);
    known_to(group, (leader + 1) % 3, third)->mark.term = term + 2; /* it was, and has voted */
    message.request_vote.term = term + 1;
    message.request_vote.pre_vote = false;
    group_give(group, third, follower, &message);
    assert_int_equal(raft_current_term(&follower->raft), term);
    assert_sent_away(&group->nodes[third]);
    group_stop_node(group, third);
    group_write(group, 3, 1);
    group_finish(group);
}

/* Where a majority was put back, refusing them all would leave no group. */
TEST(test_majority) {
    uint32_t leader;
    struct error reason;
    struct group *group = group_open(&with_notes, 3, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    group_wait(group, all_know, NULL);
    for (uint32_t i = 2; i <= 3; i++) { /* the third one, then the leader */
        uint32_t place = (leader + i) % 3;
        struct peer_hello hello = {.numeric_id = group->nodes[place].id, .node = "n"};
        replica_fill_hello(&hello, group->nodes[place].replica);
        hello.last_log_index = 3;
        assert_int_equal(replica_check_hello(&hello, &reason, follower),
                         i == 2 ? PEERS_REFUSAL_STORAGE : PEERS_REFUSAL_NONE);
    }
    group_finish(group);
}

/* What was written and never committed may go. */
TEST(test_uncommitted_entries_may_go) {
    uint32_t old;
    struct group_outcome outcome = {0};
    struct group *group = group_open(&with_notes, 3, &old);
    group_cut_off(group, old, true);
    group_propose_tick(group, old, &outcome);
    group_run_ms(group, 300);
    raft_index last = raft_last_index(&group->nodes[old].replica->raft);
    group_stop_node(group, old);
    group_write(group, 1, 1);
    for (uint32_t i = 1; i < 3; i++) {
        mesh_cut(group->mesh, group->nodes[old].id, group->nodes[(old + i) % 3].id, false);
        assert_true(known_to(group, (old + i) % 3, old)->mark.held < last);
    }
    group_must_start(group, old);
    group_wait_equal(group);
    group_wait(group, all_know, NULL);
    group_finish(group);
}

/* Without the file nothing is known, as after the version that had none; so it is with a damaged
 * one, for which no node may end. */
TEST(test_no_file) {
    uint32_t leader;
    char path[512];
    struct group *group = group_open(&with_notes, 1, &leader);
    group_wait(group, all_know, NULL);
    group_stop(group);
    (void)snprintf(path, sizeof path, "%s/peer-marks", group->nodes[0].directory);
    assert_int_equal(remove(path), 0);
    (void)snprintf(path, sizeof path, "%s/peer-marks", group->nodes[1].directory);
    write_text(path, "rubbish");
    for (uint32_t i = 0; i < 2; i++) {
        group_must_start(group, i);
        assert_int_equal(known_to(group, i, 2)->mark.held, 0);
    }
    group_must_start(group, 2);
    assert_true(known_to(group, 2, 0)->mark.held > 0);
    group_wait_leader(group);
    group_write(group, 1, 1);
    group_wait(group, all_know, NULL);
    group_finish(group);
}

TEST(test_note_on_the_wire) {
    const struct wire_note note = {0x0102030405, WIRE_INDEX_MAX};
    struct wire_note back;
    struct error error;
    uint8_t bytes[WIRE_NOTE_BYTES + 1] = {0};
    wire_encode_note(&note, bytes);
    assert_int_equal(wire_decode_note(bytes, WIRE_NOTE_BYTES, &back, &error), ERROR_OK);
    assert_true(back.term == note.term && back.held == note.held);
    assert_int_equal(wire_decode_note(bytes, WIRE_NOTE_BYTES - 1, &back, &error), ERROR_PROTOCOL);
    assert_int_equal(wire_decode_note(bytes, WIRE_NOTE_BYTES + 1, &back, &error), ERROR_PROTOCOL);
    bytes[WIRE_NOTE_BYTES - 1]++; /* beyond any index */
    assert_int_equal(wire_decode_note(bytes, WIRE_NOTE_BYTES, &back, &error), ERROR_PROTOCOL);
    bytes[WIRE_NOTE_BYTES - 1]--;
    bytes[0]++;
    assert_int_equal(wire_decode_note(bytes, WIRE_NOTE_BYTES, &back, &error), ERROR_PROTOCOL);
}
