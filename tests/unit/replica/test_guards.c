/* The guards that libraft needs from outside, each seen to work. */
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test.h"
#include "group.h"
#include "replica_private.h"

static const struct group_options small_log = {.count = 3, .snapshot_threshold = 16};

static bool holds_one(struct group *group, void *context) {
    (void)group;
    return ((struct replica *)context)->has_held;
}

/* Without the guard the message goes to the library, and is never held. */
TEST(test_snapshot_waits_for_our_own) {
    struct group *group = group_launch(&small_log);
    uint32_t late = (group_wait_leader(group) + 1) % 3;
    struct replica *replica = group->nodes[late].replica;
    group_wait_equal(group);
    group_cut_off(group, late, true);
    group_write(group, 200, 1);
    /* As the library sets it while it writes one; here the writing has no end. */
    replica->raft.legacy.snapshot_taking = true;
    group_cut_off(group, late, false);
    group_wait(group, holds_one, replica);
    group_run_ms(group, 100);
    assert_true(replica->has_held);
    assert_int_equal(group->nodes[late].restored_count, 0);
    replica->raft.legacy.snapshot_taking = false;
    group_wait_equal(group);
    assert_false(replica->has_held);
    assert_int_equal(group->nodes[late].restored_count, 1);
    /* And one that is held when the node stops is freed (the sanitizer watches). */
    group_cut_off(group, late, true);
    group_write(group, 200, 1);
    replica->raft.legacy.snapshot_taking = true;
    group_cut_off(group, late, false);
    group_wait(group, holds_one, replica);
    replica->raft.legacy.snapshot_taking = false;
    group_finish(group);
}

/* The real thing, by chance: a log of 4 entries between snapshots, and followers that fall behind.
 */
TEST(test_snapshots_cross) {
    const struct group_options tiny_log = {.count = 3, .snapshot_threshold = 4};
    struct group *group = group_launch(&tiny_log);
    for (uint32_t round = 0; round < 25; round++) {
        uint32_t late = (group_wait_leader(group) + 1 + round % 2) % 3;
        group_cut_off(group, late, true);
        group_write(group, 12, 1);
        group_cut_off(group, late, false);
        group_write(group, 12, 1);
    }
    group_wait_equal(group);
    group_finish(group);
}

struct heard_success {
    uint64_t from;
    struct raft *raft;
    raft_index last; /* of its log, before */
    bool is_wrong;
};

static bool on_success_wire(void *context, uint64_t from, uint64_t to, enum peers_message type,
                            const uint8_t *bytes, size_t size_bytes) {
    struct heard_success *heard = context;
    struct raft_message message;
    (void)to;
    if (from != heard->from || !group_read_raft(type, bytes, size_bytes, &message)) {
        return true;
    }
    const struct raft_append_entries_result *result = &message.append_entries_result;
    heard->is_wrong |= message.type == RAFT_APPEND_ENTRIES_RESULT && result->rejected == 0 &&
                       (result->last_log_index < heard->last ||
                        result->last_log_index > raft_last_index(heard->raft));
    wire_release(&message);
    return true;
}

/* Its leader was elected once more meanwhile: without the guard the answer says, in the new term,
 * that the follower has whatever lay on its stack, and the leader counts it for everything. */
TEST(test_snapshot_of_an_older_term) {
    uint32_t leader;
    struct group *group = group_open(&small_log, 3, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    struct heard_success heard = {
        .from = follower->id, .raft = &follower->raft, .last = raft_last_index(&follower->raft)};
    struct raft_message message = {.type = RAFT_INSTALL_SNAPSHOT};
    uint8_t data[8] = {0};
    message.install_snapshot =
        (struct raft_install_snapshot){.term = raft_current_term(&follower->raft) - 1,
                                       .last_index = 1,
                                       .last_term = 1,
                                       .conf_index = 1,
                                       .conf = follower->raft.configuration,
                                       .data = {data, sizeof data}};
    mesh_set_filter(group->mesh, on_success_wire, &heard);
    group_give(group, leader, follower, &message);
    group_run_ms(group, 100);
    mesh_set_filter(group->mesh, NULL, NULL);
    assert_false(heard.is_wrong);
    group_wait_equal(group);
    group_finish(group);
}

/* Returns an AppendEntries message in the follower's own term, without entries. */
static struct raft_message new_append(struct replica *follower) {
    return (struct raft_message){
        .type = RAFT_APPEND_ENTRIES,
        .append_entries = {.version = 1, .term = raft_current_term(&follower->raft)}};
}

/* As to a follower that the leader sends a snapshot: anchored behind what is committed there, with
 * a higher commit index. Without the guard the process ends here. */
TEST(test_commit_index_stays) {
    uint32_t leader;
    struct group *group = group_open(&small_log, 1, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    raft_index commit_index = raft_commit_index(&follower->raft);
    assert_true(commit_index > 2);
    struct raft_message message = new_append(follower);
    message.append_entries.prev_log_index = 1; /* the first entry, of term 1 in every group */
    message.append_entries.prev_log_term = 1;
    message.append_entries.leader_commit = commit_index + 1;
    group_give(group, leader, follower, &message);
    assert_int_equal(raft_commit_index(&follower->raft), commit_index);
    group_write(group, 10, 1);
    group_wait_equal(group);
    group_finish(group);
}

/* A leader that still has the whole log may send it from the beginning to a node whose own log
 * begins later. Without the guard entry 1 goes in behind the last one, or the process ends. */
TEST(test_entries_before_the_log) {
    uint32_t leader;
    struct group *group = group_open(&small_log, 20, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    raft_index last_index = raft_last_index(&follower->raft);
    assert_true(follower->raft.trail.offset > 3);
    char bytes[8] = "entries";
    struct raft_entry entries[3] = {0};
    for (size_t i = 0; i < 3; i++) {
        entries[i].term = 1;
        entries[i].type = RAFT_COMMAND;
        entries[i].buf = (struct raft_buffer){bytes, sizeof bytes};
    }
    struct raft_message message = new_append(follower);
    message.append_entries.entries = entries;
    message.append_entries.n_entries = 3;
    group_give(group, leader, follower, &message);
    assert_int_equal(raft_last_index(&follower->raft), last_index);
    group_write(group, 10, 1);
    group_wait_equal(group);
    group_finish(group);
}

/* A log whose first entry is right behind what its leader knows of it, as after a restart that has
 * kept more than was acknowledged. Without the guard it refuses what it has acknowledged, and the
 * leader ends. */
TEST(test_entries_right_before_the_log) {
    uint32_t leader;
    struct group *group = group_open(&small_log, 20, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    const struct raft_trail *trail = &follower->raft.trail;
    /* The whole log must fit into one message. A slow disk delays the snapshot that shortens it. */
    for (int i = 0; i < 1000 && raft_last_index(&follower->raft) - trail->offset >= 40; i++) {
        group_write(group, 1, 1);
        group_wait_equal(group);
    }
    group_cut_off(group, (leader + 1) % 3, true); /* from here on its log is its own */
    raft_index last_index = raft_last_index(&follower->raft);
    assert_true(trail->offset > 3 && trail->offset < trail->snapshot.index);
    char nothing[8] = {0};
    struct raft_entry entries[40] = {0};
    uint32_t count = (uint32_t)(last_index - trail->offset) + 1; /* one is new */
    assert_true(count <= 40);
    for (uint32_t i = 0; i < count; i++) {
        entries[i].term = raft_current_term(&follower->raft);
        entries[i].type = RAFT_BARRIER;
        entries[i].buf = (struct raft_buffer){nothing, sizeof nothing};
    }
    struct raft_message message = new_append(follower);
    message.append_entries.prev_log_index = trail->offset;
    message.append_entries.prev_log_term = raft_current_term(&follower->raft);
    message.append_entries.leader_commit = raft_commit_index(&follower->raft);
    message.append_entries.entries = entries;
    message.append_entries.n_entries = count;
    group_give(group, leader, follower, &message);
    assert_int_equal(raft_last_index(&follower->raft), last_index + 1);
    group_finish(group);
}

/* A change of the members that comes behind another entry. Without the guard it is noted as that
 * other one, which is never committed as a change. */
TEST(test_change_behind_an_entry) {
    uint32_t leader;
    struct group *group = group_open(&small_log, 1, &leader);
    struct replica *follower = group->nodes[(leader + 1) % 3].replica;
    group_cut_off(group, (leader + 1) % 3, true); /* from here on its log is its own */
    raft_index last_index = raft_last_index(&follower->raft);
    struct raft_configuration configuration;
    raft_configuration_init(&configuration);
    static const char *const names[] = {"n1", "n2", "n3"};
    for (uint32_t i = 0; i < 3; i++) {
        int added =
            raft_configuration_add(&configuration, group->nodes[i].id, names[i], RAFT_VOTER);
        assert_int_equal(added, 0);
    }
    assert_int_equal(raft_configuration_add(&configuration, 77, "n4", RAFT_SPARE), 0);
    struct raft_buffer change;
    assert_int_equal(raft_configuration_encode(&configuration, &change), 0);
    raft_configuration_close(&configuration);
    char nothing[8] = {0};
    struct raft_entry entries[3] = {0};
    for (size_t i = 0; i < 3; i++) {
        entries[i].term = raft_current_term(&follower->raft);
        entries[i].type = i == 1 ? RAFT_CHANGE : RAFT_BARRIER;
        entries[i].buf = i == 1 ? change : (struct raft_buffer){nothing, sizeof nothing};
    }
    struct raft_message message = new_append(follower);
    message.append_entries.prev_log_index = last_index;
    message.append_entries.prev_log_term = raft_current_term(&follower->raft);
    message.append_entries.leader_commit = raft_commit_index(&follower->raft);
    message.append_entries.entries = entries;
    message.append_entries.n_entries = 3;
    group_give(group, leader, follower, &message);
    assert_int_equal(raft_last_index(&follower->raft), last_index + 3);
    assert_int_equal(follower->raft.configuration.n, 4);
    assert_int_equal(follower->raft.configuration_uncommitted_index, last_index + 2);
    /* And when the next one comes, this one counts as committed: its leader knew that. */
    message.append_entries.prev_log_index = last_index + 3;
    message.append_entries.entries = entries + 1;
    message.append_entries.n_entries = 1;
    group_give(group, leader, follower, &message);
    assert_int_equal(raft_last_index(&follower->raft), last_index + 4);
    assert_int_equal(follower->raft.configuration_committed_index, last_index + 2);
    assert_int_equal(follower->raft.configuration_committed.n, 4);
    assert_int_equal(follower->raft.configuration_uncommitted_index, last_index + 4);
    raft_free(change.base);
    group_finish(group);
}

/* Between the application of a change of the members and the step that notes it as committed. */
TEST(test_no_snapshot_beside_a_change) {
    struct raft_buffer *buffers = NULL;
    unsigned count = 0;
    struct group *group = group_launch(&small_log);
    group_write(group, 10, 1);
    struct replica *replica = group->nodes[0].replica;
    replica->raft.configuration_uncommitted_index = raft_commit_index(&replica->raft);
    assert_int_equal(replica->fsm.snapshot(&replica->fsm, &buffers, &count), RAFT_BUSY);
    replica->raft.configuration_uncommitted_index = 0;
    /* The first of two changes counts as committed before it is known to be (guards.c). */
    raft_index known_index = replica->raft.configuration_committed_index;
    replica->raft.configuration_committed_index = raft_commit_index(&replica->raft) + 1;
    assert_int_equal(replica->fsm.snapshot(&replica->fsm, &buffers, &count), RAFT_BUSY);
    replica->raft.configuration_committed_index = known_index;
    assert_int_equal(replica->fsm.snapshot(&replica->fsm, &buffers, &count), 0);
    assert_int_equal(count, 1);
    raft_free(buffers[0].base);
    raft_free(buffers);
    group_finish(group);
}

static int compare_numbers(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;
    return left < right ? -1 : left > right ? 1 : 0;
}

#define SAMPLES 15
#define ROUNDS 6
#define NODES 3

/* The time that four of five lone writes need at most. */
static uint64_t slow_lone_write_us(struct group *group, uint32_t heartbeat_ms) {
    uint64_t samples_us[SAMPLES];
    for (uint32_t i = 0; i < NODES; i++) {
        raft_set_heartbeat_timeout(&group->nodes[i].replica->raft, heartbeat_ms);
    }
    for (uint32_t i = 0; i < SAMPLES; i++) {
        /* Idle for some ticks, and anywhere between two. */
        group_run_ms(group, 210 + i * 7);
        uint64_t begin = uv_hrtime();
        group_write(group, 1, 1);
        samples_us[i] = (uv_hrtime() - begin) / 1000;
    }
    qsort(samples_us, SAMPLES, sizeof samples_us[0], compare_numbers);
    return samples_us[SAMPLES * 4 / 5];
}

/* The guard sets the library's heartbeat to 1 ms; without it a lone write waits for a tick. A busy
 * machine can hide the difference in a round, by writes of its own or by slow ones; a guard that
 * does nothing can't show a factor of four in any. */
TEST(test_lone_write_on_an_idle_group) {
    const struct group_options slow_tick = {
        .count = NODES, .heartbeat_ms = 100, .election_ms = 1000};
    bool shown = false;
    struct group *group = group_launch(&slow_tick);
    (void)group_wait_leader(group);
    unsigned guarded_ms = group->nodes[0].replica->raft.heartbeat_timeout;
    for (uint32_t round = 0; round < ROUNDS && !shown; round++) {
        uint64_t with_us = slow_lone_write_us(group, guarded_ms);
        uint64_t without_us = slow_lone_write_us(group, slow_tick.heartbeat_ms);
        print_message("a lone write: %lu us, without the guard %lu us\n", with_us, without_us);
        shown = with_us * 4 < without_us;
    }
    group_finish(group);
    assert_true(shown);
}

struct sent_snapshot {
    struct replica *replica;
    struct raft_io_snapshot_get get;
    struct raft_io_send send;
    uint64_t to;
    raft_index index;     /* of the one that was read */
    raft_term term;       /* likewise */
    raft_term heard_term; /* as the follower is told it; 0: not yet */
    raft_index heard_index;
    bool over;
};

static void on_snapshot_sent(struct raft_io_send *request, int status) {
    struct sent_snapshot *sent = request->data;
    (void)status;
    sent->over = true;
}

/* As the library does: it has corrected the index of an older message, and left its term. */
static void on_snapshot_read(struct raft_io_snapshot_get *get, struct raft_snapshot *snapshot,
                             int status) {
    struct sent_snapshot *sent = get->data;
    struct raft_message message = {.type = RAFT_INSTALL_SNAPSHOT, .server_id = sent->to};
    assert_int_equal(status, 0);
    sent->index = snapshot->index;
    sent->term = snapshot->term;
    message.install_snapshot = (struct raft_install_snapshot){
        .term = raft_current_term(&sent->replica->raft),
        .last_index = snapshot->index,
        .last_term = 1,
        .conf_index = snapshot->configuration_index,
        .conf = snapshot->configuration,
        .data = snapshot->bufs[0],
    };
    sent->send.data = sent;
    assert_int_equal(
        sent->replica->io.send(&sent->replica->io, &sent->send, &message, on_snapshot_sent), 0);
    raft_configuration_close(&snapshot->configuration);
    raft_free(snapshot->bufs[0].base);
    raft_free(snapshot->bufs);
    raft_free(snapshot);
}

static bool on_wire(void *context, uint64_t from, uint64_t to, enum peers_message type,
                    const uint8_t *bytes, size_t size_bytes) {
    struct sent_snapshot *sent = context;
    struct raft_message message;
    struct error error;
    (void)from;
    if (type != PEERS_MESSAGE_SNAPSHOT || to != sent->to) {
        return true;
    }
    assert_int_equal(wire_decode(bytes, size_bytes, &message, &error), ERROR_OK);
    sent->heard_index = message.install_snapshot.last_index;
    sent->heard_term = message.install_snapshot.last_term;
    wire_release(&message);
    return false;
}

static bool has_been_heard(struct group *group, void *context) {
    const struct sent_snapshot *sent = context;
    (void)group;
    return sent->heard_term != 0 && sent->over;
}

static bool leads_in_a_later_term(struct group *group, void *context) {
    (void)context;
    for (uint32_t i = 0; i < group->options.count; i++) {
        if (group->nodes[i].leads && group->nodes[i].term > 2) {
            return true;
        }
    }
    return false;
}

/* A snapshot goes with the term of its own last entry, whichever the library thought of. */
TEST(test_snapshot_goes_with_its_own_term) {
    struct sent_snapshot sent = {.over = false};
    struct group *group = group_launch(&small_log);
    uint32_t first = group_wait_leader(group);
    group_stop_node(group, first);
    group_wait(group, leads_in_a_later_term, NULL);
    group_write(group, 100, 1);
    uint32_t leader = group_wait_leader(group);
    sent.replica = group->nodes[leader].replica;
    sent.to = group->nodes[(leader + 1) % 3 == first ? (leader + 2) % 3 : (leader + 1) % 3].id;
    sent.get.data = &sent;
    mesh_set_filter(group->mesh, on_wire, &sent);
    assert_int_equal(sent.replica->io.snapshot_get(&sent.replica->io, &sent.get, on_snapshot_read),
                     0);
    group_wait(group, has_been_heard, &sent);
    assert_true(sent.term > 1);
    assert_int_equal(sent.heard_index, sent.index);
    assert_int_equal(sent.heard_term, sent.term);
    mesh_set_filter(group->mesh, NULL, NULL);
    group_finish(group);
}

/* The library's want of memory is the end of the process: it would go on with an entry freed twice.
 */
TEST(test_library_has_memory_or_ends) {
    int status = 0;
#ifdef __SANITIZE_ADDRESS__
    skip(); /* that ends the process itself, for the size, and calls it a finding */
#endif
    struct group *group = group_launch(&small_log);
    pid_t child = fork();
    assert_int_not_equal(child, -1);
    if (child == 0) {
        const struct rlimit none = {0, 0};
        (void)setrlimit(RLIMIT_CORE, &none);
        (void)signal(SIGABRT, SIG_DFL);
        _exit(raft_malloc(PTRDIFF_MAX) == NULL ? 1 : 2);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    group_finish(group);
}
