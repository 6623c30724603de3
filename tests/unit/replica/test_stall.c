/* Another thread stores the term, the vote and the high-water mark. The loop goes on meanwhile, but
 * nothing that depends on such a write gets ahead of it. Over the mesh. */
#include <stdatomic.h>
#include <unistd.h>

#include "test.h"
#include "group.h"
#include "replica_private.h"

static const struct group_options three = {.count = 3};

static struct raft_io real; /* raft_uv's functions */
static atomic_bool is_stalled, has_hit_stall;

static void stall(void) {
    atomic_store(&has_hit_stall, true);
    for (int i = 0; i < GROUP_WAIT_MS && atomic_load(&is_stalled); i++) {
        (void)usleep(1000);
    }
}

static int stalling_term(struct raft_io *io, raft_term term) {
    stall();
    return real.set_term(io, term);
}

static int stalling_vote(struct raft_io *io, raft_id id) {
    if (id != 0) {
        stall();
    }
    return real.set_vote(io, id);
}

static bool stall_is_hit(struct group *group, void *context) {
    (void)group, (void)context;
    return atomic_load(&has_hit_stall);
}

/* The two survivors need each other. Whether the stalled one stands or votes, neither may lead. */
static void assert_election_waits(bool for_vote) {
    struct group *group = group_settle(&three);
    uint32_t leader = group_wait_leader(group);
    struct replica *stalled = group->nodes[(leader + 1) % 3].replica;
    struct replica *other = group->nodes[(leader + 2) % 3].replica;
    real = stalled->disk;
    stalled->disk.set_term = for_vote ? real.set_term : stalling_term;
    stalled->disk.set_vote = for_vote ? stalling_vote : real.set_vote;
    atomic_store(&has_hit_stall, false);
    atomic_store(&is_stalled, true);
    group_stop_node(group, leader);
    group_wait(group, stall_is_hit, NULL);
    for (int i = 0; i < 50; i++) {
        group_run_ms(group, 10);
        assert_int_not_equal(raft_state(&stalled->raft), RAFT_LEADER);
        assert_int_not_equal(raft_state(&other->raft), RAFT_LEADER);
    }
    assert_true(replica_is_writing(stalled));
    atomic_store(&is_stalled, false);
    group_write(group, 5, 1);
    group_wait_equal(group);
    group_finish(group);
}

TEST(test_no_election_before_the_term_is_stored) {
    assert_election_waits(false);
}

TEST(test_no_election_before_the_vote_is_stored) {
    assert_election_waits(true);
}

/* Each slot of the file begins with a magic number, a sequence number and the mark. */
static uint64_t mark_in_file(const struct replica *replica) {
    uint64_t slots[2][64] = {{0}};
    assert_true(pread(replica->mark.slots.fd, slots, sizeof slots, 0) >= 0);
    return slots[slots[1][1] > slots[0][1]][2];
}

struct acknowledgements {
    const struct replica *from;
    uint64_t count;
};

static bool check_acknowledgement(void *context, uint64_t from, uint64_t to,
                                  enum peers_message type, const uint8_t *bytes,
                                  size_t size_bytes) {
    struct acknowledgements *seen = context;
    struct raft_message message;
    (void)to;
    if (from == seen->from->id && group_read_raft(type, bytes, size_bytes, &message)) {
        if (message.type == RAFT_APPEND_ENTRIES_RESULT &&
            message.append_entries_result.rejected == 0) {
            assert_true(message.append_entries_result.last_log_index <= mark_in_file(seen->from));
            seen->count++;
        }
        wire_release(&message);
    }
    return true;
}

TEST(test_no_acknowledgement_before_the_mark_is_written) {
    struct group *group = group_settle(&three);
    struct acknowledgements seen = {group->nodes[(group_wait_leader(group) + 1) % 3].replica, 0};
    mesh_set_filter(group->mesh, check_acknowledgement, &seen);
    group_write(group, 100, 1);
    group_wait_equal(group);
    mesh_set_filter(group->mesh, NULL, NULL);
    assert_true(seen.count > 0);
    group_finish(group);
}

static bool has_truncated;

static int checked_truncate(struct raft_io *io, raft_index index) {
    assert_true(mark_in_file(CONTAINER_OF(io, struct replica, io)) < index);
    has_truncated = true;
    return real.truncate(io, index);
}

static bool truncation_has_begun(struct group *group, void *context) {
    (void)group, (void)context;
    return has_truncated;
}

static bool has_stored_all(struct group *group, void *context) {
    struct replica *replica = context;
    (void)group;
    return replica->raft.last_stored > raft_commit_index(&replica->raft) &&
           TAILQ_EMPTY(&replica->appends);
}

static bool has_stepped_down(struct group *group, void *context) {
    (void)group;
    return !((const struct group_node *)context)->leads;
}

TEST(test_no_truncation_before_the_mark_is_lowered) {
    struct group_outcome outcome = {0};
    struct group *group = group_settle(&three);
    uint32_t leader = group_wait_leader(group);
    struct replica *replica = group->nodes[leader].replica;
    real = replica->disk;
    replica->disk.truncate = checked_truncate;
    group_cut_off(group, leader, true);
    group_propose_tick(group, leader, &outcome);
    group_wait(group, has_stored_all, replica);
    group_wait(group, has_stepped_down, &group->nodes[leader]);
    group_write(group, 5, 1);
    group_cut_off(group, leader, false);
    group_wait(group, truncation_has_begun, NULL);
    group_wait_equal(group);
    group_finish(group);
}
