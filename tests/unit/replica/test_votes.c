/* The guards around libraft's elections, each seen to work: who is asked, who answers, and when. */
#include <stdlib.h>

#include "test.h"
#include "base/text.h"
#include "group.h"
#include "replica_private.h"

static const struct group_options small_log = {.count = 3, .snapshot_threshold = 16};

/* An answer to a pre-vote is of the term that would be next, and comes when nobody stands any more.
 * The library looks for its candidacy where a follower has the second byte of its leader's address
 * (a place in memory): where that is 0, it takes the term over without the guard. */
TEST(test_a_vote_that_comes_late) {
    uint32_t leader;
    struct group *group = group_open(&small_log, 1, &leader);
    struct raft *follower = &group->nodes[(leader + 1) % 3].replica->raft;
    char **address = &follower->follower_state.current_leader.address;
    char *aligned = aligned_alloc(1 << 16, 1 << 16);
    assert_non_null(aligned);
    (void)text_copy(aligned, 1 << 16, *address);
    raft_free(*address);
    *address = aligned;
    raft_term term = raft_current_term(follower);
    struct raft_message message = {.type = RAFT_REQUEST_VOTE_RESULT};
    message.request_vote_result = (struct raft_request_vote_result){
        .version = 2, .term = term + 1, .vote_granted = true, .pre_vote = true};
    group_give(group, leader, group->nodes[(leader + 1) % 3].replica, &message);
    assert_int_equal(raft_current_term(follower), term);
    group_give(group, (leader + 1) % 3, group->nodes[leader].replica, &message);
    assert_int_equal(raft_state(&group->nodes[leader].replica->raft), RAFT_LEADER);
    assert_int_equal(raft_current_term(&group->nodes[leader].replica->raft), term);
    group_finish(group);
}

/* An answer to a pre-vote, which comes no further than here. */
struct heard_answer {
    uint64_t from;
    bool is_heard;
    struct raft_request_vote_result result;
};

static bool on_answer_wire(void *context, uint64_t from, uint64_t to, enum peers_message type,
                           const uint8_t *bytes, size_t size_bytes) {
    struct heard_answer *heard = context;
    struct raft_message message;
    (void)to;
    if (from != heard->from || !group_read_raft(type, bytes, size_bytes, &message)) {
        return true;
    }
    bool ours = message.type == RAFT_REQUEST_VOTE_RESULT && message.request_vote_result.pre_vote;
    if (ours) {
        heard->is_heard = true;
        heard->result = message.request_vote_result;
    }
    wire_release(&message);
    return !ours;
}

static bool answer_is_heard(struct group *group, void *context) {
    const struct heard_answer *heard = context;
    (void)group;
    return heard->is_heard;
}

static void on_answer_sent(struct raft_io_send *request, int status) {
    bool *over = request->data;
    (void)status;
    *over = true;
}

static bool is_over(struct group *group, void *context) {
    (void)group;
    return *(const bool *)context;
}

static raft_term term_of_answer(struct group *group, struct replica *replica, uint64_t to,
                                raft_term asked_term, bool granted) {
    struct heard_answer heard = {.from = replica->id};
    bool over = false;
    struct raft_io_send request = {.data = &over};
    struct raft_message message = {.type = RAFT_REQUEST_VOTE_RESULT, .server_id = to};
    message.request_vote_result =
        (struct raft_request_vote_result){.version = 2, /* with pre_vote */
                                          .term = asked_term,
                                          .vote_granted = granted,
                                          .pre_vote = true};
    mesh_set_filter(group->mesh, on_answer_wire, &heard);
    assert_int_equal(replica->io.send(&replica->io, &request, &message, on_answer_sent), 0);
    group_wait(group, is_over, &over);
    group_wait(group, answer_is_heard, &heard);
    mesh_set_filter(group->mesh, NULL, NULL);
    return heard.result.term;
}

/* Whoever asks in an older term hears of the newer one. */
TEST(test_pre_vote_tells_the_term) {
    struct group *group = group_launch(&small_log);
    uint32_t leader = group_wait_leader(group);
    struct replica *replica = group->nodes[leader].replica;
    uint64_t to = group->nodes[(leader + 1) % 3].id;
    raft_term term = raft_current_term(&replica->raft);
    assert_true(term > 1);
    assert_int_equal(term_of_answer(group, replica, to, term - 1, false), term);
    assert_int_equal(term_of_answer(group, replica, to, term + 1, false), term + 1);
    assert_int_equal(term_of_answer(group, replica, to, term + 1, true), term + 1);
    group_finish(group);
}

static uint32_t place_of(const struct group *group, uint64_t id) {
    uint32_t place = 0;
    while (group->nodes[place].id != id) {
        place++;
    }
    return place;
}

/* A vote from a node that has no room for the log. */
static bool on_vote_wire(void *context, uint64_t from, uint64_t to, enum peers_message type,
                         const uint8_t *bytes, size_t size_bytes) {
    struct group *group = context;
    struct raft_message message;
    if (!group_read_raft(type, bytes, size_bytes, &message)) {
        return true;
    }
    bool votes = message.type == RAFT_REQUEST_VOTE_RESULT;
    if (votes) {
        message.request_vote_result.capacity = 0;
        group_give(group, place_of(group, from), group->nodes[place_of(group, to)].replica,
                   &message);
    }
    wire_release(&message);
    return !votes;
}

/* libraft refuses its own first entry where a majority has no room, and then ends the process. */
TEST(test_elected_by_a_full_disk) {
    struct group *group = group_launch(&small_log);
    group_stop_node(group, group_wait_leader(group));
    mesh_set_filter(group->mesh, on_vote_wire, group);
    (void)group_wait_leader(group);
    mesh_set_filter(group->mesh, NULL, NULL);
    group_write(group, 5, 1);
    group_finish(group);
}

/* Of `place`, for whoever has a log of that length; nobody's term or vote is changed by it. */
static bool votes_for(struct group *group, uint32_t place, uint32_t candidate, raft_index last) {
    struct replica *replica = group->nodes[place].replica;
    struct heard_answer heard = {.from = group->nodes[place].id};
    struct raft_message message = {.type = RAFT_REQUEST_VOTE};
    message.request_vote =
        (struct raft_request_vote){.version = 2, /* with pre_vote */
                                   .term = raft_current_term(&replica->raft) + 1,
                                   .candidate_id = group->nodes[candidate].id,
                                   .last_log_index = last,
                                   .last_log_term = raft_current_term(&replica->raft),
                                   .disrupt_leader = true,
                                   .pre_vote = true};
    mesh_set_filter(group->mesh, on_answer_wire, &heard);
    group_give(group, candidate, replica, &message);
    group_wait(group, answer_is_heard, &heard);
    mesh_set_filter(group->mesh, NULL, NULL);
    return heard.result.vote_granted;
}

/* One that was made a voter, and hasn't heard of it: those who have may need its vote. */
TEST(test_vote_of_one_that_is_not_told_yet) {
    struct group *group = group_launch(&small_log);
    uint32_t leader = group_wait_leader(group);
    group_write(group, 3, 1);
    uint32_t place = (leader + 1) % 3;
    struct raft *raft = &group->nodes[place].replica->raft;
    raft_index last = raft_last_index(raft);
    struct raft_server *own = raft->configuration.servers;
    while (own->id != group->nodes[place].id) {
        own++;
    }
    assert_true(votes_for(group, place, (leader + 2) % 3, last + 1));
    own->role = RAFT_SPARE;
    assert_true(votes_for(group, place, (leader + 2) % 3, last + 1));
    assert_false(votes_for(group, place, (leader + 2) % 3, 1)); /* an older log */
    assert_int_equal(own->role, RAFT_SPARE);
    group_stop_node(group, leader); /* it hears nothing of that one any more */
    assert_int_equal(group_wait_leader(group), (leader + 2) % 3);
    group_write(group, 3, 1);
    own->role = RAFT_VOTER;
    group_finish(group);
}

static bool has_stepped_down(struct group *group, void *context) {
    (void)group;
    return raft_state(&((struct replica *)context)->raft) != RAFT_LEADER;
}

/* The time without a quorum counts from the last answer of a majority, not from the election. */
TEST(test_a_leader_that_steps_down_keeps_its_last_contact) {
    struct replica_status status;
    uint32_t place;
    struct group *group = group_open(&small_log, 1, &place);
    group_run_ms(group, 10);
    uint64_t written_ms = clock_boottime_ms(group->nodes[place].replica->clock);
    group_write(group, 1, 1);
    place = group_wait_leader(group);
    struct replica *leader = group->nodes[place].replica;
    group_stop_node(group, (place + 1) % 3);
    group_stop_node(group, (place + 2) % 3);
    group_wait(group, has_stepped_down, leader);
    replica_read_status(leader, &status);
    assert_true(status.quorum_contact_ms >= written_ms);
    group_finish(group);
}
