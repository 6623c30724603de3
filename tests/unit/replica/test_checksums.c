/* Flipped bits in what a replica stores: its snapshots, its term and vote, and `meta`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "base/file.h"
#include "damage.h"
#include "replica_private.h"

static const char *path_of(const struct group_node *node, const char *name, char path[PATH_MAX]) {
    (void)snprintf(path, PATH_MAX, "%s/%s", node->directory, name);
    return path;
}

static enum snapshot_condition condition_of_snapshot(struct group_node *node) {
    char path[PATH_MAX];
    char *bytes = NULL;
    size_t size_bytes = 0;
    assert_int_equal(
        file_read(damage_newest_snapshot(node, path), 1 << 20, &bytes, &size_bytes, NULL),
        ERROR_OK);
    enum snapshot_condition condition = snapshot_check(bytes, size_bytes);
    free(bytes);
    return condition;
}

static void assert_refused(struct group *group, const char *words) {
    struct error error = {0};
    assert_int_equal(group_start_node(group, 0, &error), ERROR_CORRUPT);
    assert_non_null(strstr(error.message, words));
}

TEST(test_every_flipped_bit_and_every_cut_of_a_snapshot_is_noticed) {
    uint32_t leader;
    struct error error;
    struct buffer bytes = {0};
    struct state *read = calloc(1, sizeof *read);
    struct group *group = damage_open_group(1, &leader);
    assert_int_equal(snapshot_encode(replica_state(group->nodes[0].replica), &bytes, &error),
                     ERROR_OK);
    assert_int_equal(snapshot_decode(bytes.data, bytes.size_bytes, read, &error), ERROR_OK);
    for (size_t bit = 0; bit < 8 * bytes.size_bytes; bit++) {
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_int_equal(snapshot_decode(bytes.data, bytes.size_bytes, read, &error),
                         ERROR_CORRUPT);
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_int_equal(snapshot_check(bytes.data, bit / 8), SNAPSHOT_DAMAGED);
    }
    buffer_finish(&bytes);
    free(read);
    group_finish(group);
}

/* Nobody must be told to upgrade because a bit has flipped. */
TEST(test_damage_without_a_checksum_is_no_newer_version) {
    static const uint8_t version_three[] = {0x08, 0x03};
    struct error error;
    struct state *read = calloc(1, sizeof *read);
    assert_int_equal(snapshot_decode(version_three, sizeof version_three, read, &error),
                     ERROR_CORRUPT);
    free(read);
}

TEST(test_a_lone_node_refuses_its_damaged_snapshot) {
    uint32_t leader;
    struct group *group = damage_open_group(1, &leader);
    damage_snapshot(&group->nodes[0]);
    group_stop(group);
    assert_refused(group, "checksum");
    group_finish(group);
}

TEST(test_a_leader_does_not_send_a_snapshot_that_went_bad) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    struct group_node *late = &group->nodes[(leader + 1) % 3];
    group_stop_node(group, (leader + 1) % 3);
    group_write(group, 60, 1);
    damage_snapshot(&group->nodes[leader]);
    group_must_start(group, (leader + 1) % 3);
    group_wait_equal(group);
    assert_string_equal(replica_state(late->replica)->cluster, GROUP_CLUSTER);
    assert_int_equal(replica_find_peer(late->replica, group->nodes[leader].id)->complaint_count, 0);
    assert_int_not_equal(condition_of_snapshot(&group->nodes[leader]), SNAPSHOT_DAMAGED);
    group_finish(group);
}

TEST(test_a_damaged_snapshot_is_not_installed) {
    uint32_t leader;
    struct error error;
    struct buffer bytes = {0};
    struct group *group = damage_open_group(3, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    assert_int_equal(snapshot_encode(follower->state, &bytes, &error), ERROR_OK);
    bytes.data[bytes.size_bytes / 2] ^= 1;
    raft_term term = raft_current_term(&follower->raft);
    const struct raft_message message = {
        .type = RAFT_INSTALL_SNAPSHOT,
        .install_snapshot = {.term = term,
                             .last_index = 1000,
                             .last_term = term,
                             .conf = follower->raft.configuration,
                             .conf_index = 1,
                             .data = {bytes.data, bytes.size_bytes}}};
    group_give(group, leader, follower, &message);
    assert_int_equal(replica_find_peer(follower, group->nodes[leader].id)->complaint_count, 1);
    assert_true(raft_last_index(&follower->raft) < 1000);
    buffer_finish(&bytes);
    group_finish(group);
}

TEST(test_every_flipped_bit_of_meta_is_noticed) {
    char path[PATH_MAX];
    struct stat status;
    struct storage storage;
    struct error error;
    struct group *group = group_create(&(struct group_options){.count = 1});
    group_bootstrap(group);
    const struct group_node *node = &group->nodes[0];
    assert_int_equal(stat(path_of(node, "meta", path), &status), 0);
    for (size_t bit = 0; bit < 8 * (size_t)status.st_size; bit++) {
        damage_flip(path, bit);
        assert_int_equal(
            storage_open(&storage, node->directory, GROUP_CLUSTER, node->name, node->id, 0, &error),
            ERROR_CORRUPT);
        damage_flip(path, bit);
    }
    group_must_start(group, 0);
    group_finish(group);
}

/* libraft writes its two files in turn. Each has four words: format, version, term and vote. */
static const char *newer_metadata(const struct group_node *node, char path[PATH_MAX]) {
    uint64_t versions[2];
    for (size_t i = 0; i < 2; i++) {
        uint64_t words[4];
        FILE *file = fopen(path_of(node, i == 0 ? "raft/metadata1" : "raft/metadata2", path), "r");
        assert_int_equal(fread(words, sizeof words, 1, file), 1);
        assert_int_equal(fclose(file), 0);
        versions[i] = words[1];
    }
    return path_of(node, versions[0] > versions[1] ? "raft/metadata1" : "raft/metadata2", path);
}

TEST(test_a_node_that_has_lost_its_vote_does_not_start) {
    enum { TERM_BIT = 2 * 64, VOTE_BIT = 3 * 64 };
    char path[PATH_MAX], aside[PATH_MAX];
    struct error error;
    struct group *group = group_create(&(struct group_options){.count = 3});
    struct group_node *node = &group->nodes[0];
    group_bootstrap(group);
    group_must_start(group, 0);
    const struct raft_message request = {.type = RAFT_REQUEST_VOTE,
                                         .request_vote = {.version = 2,
                                                          .term = 6,
                                                          .candidate_id = group->nodes[1].id,
                                                          .last_log_index = 1,
                                                          .last_log_term = 1}};
    group_give(group, 1, node->replica, &request);
    assert_int_equal(raft_voted_for(&node->replica->raft), group->nodes[1].id);
    group_stop(group);
    (void)newer_metadata(node, path);
    static const size_t bits[] = {TERM_BIT + 1, TERM_BIT + 21, TERM_BIT + 63, VOTE_BIT};
    for (size_t i = 0; i < sizeof bits / sizeof bits[0]; i++) {
        damage_flip(path, bits[i]);
        assert_refused(group, "metadata");
        damage_flip(path, bits[i]);
    }
    assert_int_equal(rename(path, path_of(node, "aside", aside)), 0);
    assert_refused(group, "metadata");
    assert_int_equal(rename(aside, path), 0);
    /* The copy alone may be lost, as in a directory of an older version. */
    assert_int_equal(unlink(path_of(node, "vote", path)), 0);
    assert_int_equal(group_start_node(group, 0, &error), ERROR_OK);
    group_finish(group);
}
