/* What nodes outside the group may do: newcomers, removed nodes, and members that a node which was
 * away doesn't know yet. */
#include <string.h>

#include "group.h"
#include "replica_private.h"
#include "test.h"

static const struct group_options four = {.count = 4};

struct pair {
    struct group_node *node, *other;
};

static bool is_linked(const struct pair *pair) {
    return replica_find_peer(pair->node->replica, pair->other->id)->up;
}

static bool are_apart(struct group *group, void *context) {
    (void)group;
    return !is_linked(context);
}

static bool are_linked(struct group *group, void *context) {
    (void)group;
    return is_linked(context);
}

static bool has_three_nodes(struct group *group, void *context) {
    (void)group;
    return ((struct replica *)context)->state->node_count == 3;
}

/* Returns the leader and the removed node, which still runs. */
static struct pair remove_follower(struct group *group) {
    uint32_t leader = group_wait_leader(group);
    struct pair pair = {&group->nodes[leader], &group->nodes[(leader + 1) % 4]};
    struct group_outcome removal = {0};
    assert_true(replica_remove(pair.node->replica, pair.other->id, group_on_done, &removal));
    group_wait_outcome(group, &removal);
    assert_int_equal(removal.code, ERROR_OK);
    for (uint32_t i = 0; i < 4; i++) {
        if (&group->nodes[i] != pair.other) {
            group_wait(group, has_three_nodes, group->nodes[i].replica);
        }
    }
    return pair;
}

static uint32_t place_of(const struct group_node *node) {
    return (uint32_t)(node - node->group->nodes);
}

TEST(test_a_removed_node_is_known_by_its_log_also_without_a_quorum) {
    struct group_options options = four;
    options.snapshot_threshold = 32;
    struct group *group = group_settle(&options);
    group_write(group, 36, 1); /* after a restart, the nodes know their group from a snapshot */
    struct pair pair = remove_follower(group);
    group_wait(group, are_apart, &pair);
    group_stop(group);
    group_must_start(group, place_of(pair.node));
    group_must_start(group, place_of(pair.other));
    group_run_ms(group, 500);
    assert_false(is_linked(&pair) || pair.node->failed);
    group_finish(group);
}

static void count_passed(void *context, uint64_t from, enum replica_passed kind,
                         const uint8_t *bytes, size_t size_bytes) {
    (void)from, (void)kind, (void)bytes, (void)size_bytes;
    (*(uint32_t *)context)++;
}

static void ignore_report(void *context, const struct report *report) {
    (void)context, (void)report;
}

/* Returns a bit for each kind of message that the node reads. It complains of the payload, unless
 * it passes the message on, or the message is a list of addresses. */
static uint32_t find_kinds_read(struct replica *replica, uint64_t from) {
    const struct replica_callbacks callbacks = replica->callbacks;
    const struct peer *peer = replica_find_peer(replica, from);
    uint32_t kinds = 0, passed_count = 0;
    replica->callbacks = (struct replica_callbacks){
        .on_passed = count_passed, .on_report = ignore_report, .context = &passed_count};
    for (enum peers_message type = PEERS_MESSAGE_RAFT; type < PEERS_MESSAGE_ADDRESSES; type++) {
        uint64_t before = peer->complaint_count + passed_count;
        replica_on_message(from, type, (const uint8_t *)"\xff", 1, replica);
        kinds |= (uint32_t)(peer->complaint_count + passed_count > before) << type;
    }
    replica->callbacks = callbacks;
    return kinds | (uint32_t)replica_accepts_message(replica, from, PEERS_MESSAGE_ADDRESSES)
                       << PEERS_MESSAGE_ADDRESSES;
}

#define KIND(name) (1U << PEERS_MESSAGE_##name)
#define TO_CATCH_UP                                                                                \
    (KIND(RAFT) | KIND(SNAPSHOT) | KIND(NOTE) | KIND(AUDIT) | KIND(STATE) | KIND(ADDRESSES))
#define OF_MEMBERS (KIND(REPORT) | KIND(LEASE) | KIND(PASSED) | KIND(ANSWERED) | KIND(INCIDENTS))

/* The state doesn't list a node that an old release has removed. */
static void forget_removed_nodes(struct replica *replica) {
    replica->state->removed_nodes[0] = 0;
    replica->state->removed_node_count = 0;
    replica->has_digest = false;
}

TEST(test_no_message_of_a_newcomer_counts) {
    struct group *group = group_settle(&four);
    struct pair pair = remove_follower(group);
    uint64_t member = group->nodes[(place_of(pair.other) + 1) % 4].id;
    /* Without the list, a removed node that is wiped looks like a newcomer. The others have
     * forgotten its disk as they do once its last NODES has left their logs. */
    group_stop_node(group, place_of(pair.other));
    group_wipe_node(group, place_of(pair.other));
    for (uint32_t i = 0; i < 4; i++) {
        if (group->nodes[i].replica != NULL) {
            struct peer *peer = replica_find_peer(group->nodes[i].replica, pair.other->id);
            memset(peer->storage, 0, sizeof peer->storage);
            forget_removed_nodes(group->nodes[i].replica);
        }
    }
    group_must_start(group, place_of(pair.other));
    group_wait(group, are_linked, &pair);
    assert_int_equal(find_kinds_read(pair.node->replica, member), TO_CATCH_UP | OF_MEMBERS);
    assert_int_equal(find_kinds_read(pair.node->replica, pair.other->id), 0);
    replica_on_refused(pair.other->id, PEERS_REFUSAL_STORAGE, "another disk", pair.node->replica);
    assert_false(pair.node->replica->failed);
    replica_on_refused(pair.other->id, PEERS_REFUSAL_REMOVED, "removed", pair.node->replica);
    replica_on_refused(member, PEERS_REFUSAL_REMOVED, "removed", pair.node->replica);
    group_run_ms(group, 3 * (uint64_t)WATCH_INTERVAL_MS);
    struct replica_status status;
    replica_read_status(pair.node->replica, &status);
    assert_false(status.is_told_removed); /* a node with a quorum is a member */

    /* A node without a leader may have missed the addition of that node. */
    group_stop(group);
    group_must_start(group, place_of(pair.node));
    assert_int_equal(find_kinds_read(pair.node->replica, pair.other->id), TO_CATCH_UP);
    group_finish(group);
}

TEST(test_a_claim_of_a_former_member_waits_until_the_group_lacks_a_leader) {
    struct group *group = group_settle(&four);
    struct replica *replica = group->nodes[0].replica;
    uint64_t outsider = replica_node_id(GROUP_CLUSTER, "gone");
    const struct claim newcomer = {0};
    const struct claim with_log = {.group = replica_own_group(replica), .has_log = true};
    struct claim with_quorum = with_log;
    with_quorum.has_quorum = true;
    assert_true(replica_claim_may_be_of_removed(replica, outsider, &with_log));
    assert_false(replica_claim_may_be_of_removed(replica, outsider, &newcomer));
    assert_false(replica_claim_may_be_of_removed(replica, outsider, &with_quorum));
    assert_false(replica_claim_may_be_of_removed(replica, group->nodes[1].id, &with_log));
    group_cut_off(group, 0, true);
    group_run_ms(group, 4 * (uint64_t)replica->election_ms);
    assert_false(replica_claim_may_be_of_removed(replica, outsider, &with_log));
    group_finish(group);
}
