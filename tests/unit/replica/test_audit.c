/* Nodes whose states differ: who is found damaged, who may lead, and who gets whose state. The
 * damage is a flipped bit in the cluster's name. Over the mesh. */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "damage.h"
#include "replica_private.h"

static bool is_sound(const struct group_node *node) {
    return text_equal(replica_state(node->replica)->cluster, GROUP_CLUSTER);
}

static bool all_are_sound(struct group *group, void *context) {
    (void)context;
    for (uint32_t i = 0; i < group->options.count; i++) {
        struct replica_status status = {.caught_up = true};
        const struct group_node *node = &group->nodes[i];
        if (node->replica != NULL) {
            replica_read_status(node->replica, &status);
        }
        if (node->replica != NULL && !(status.caught_up && is_sound(node))) {
            return false;
        }
    }
    return true;
}

static void wait_until_sound(struct group *group) {
    group_wait(group, all_are_sound, NULL);
    group_wait_equal(group);
}

static void on_leadership(void *context, bool leads, uint64_t term) {
    (void)term;
    assert_true(!leads || is_sound(context));
}

static void forbid_damaged_leaders(struct group *group) {
    for (uint32_t i = 0; i < group->options.count; i++) {
        group->nodes[i].extra.on_leadership = on_leadership;
        group->nodes[i].extra.context = &group->nodes[i];
    }
}

static void damage_memory(struct group_node *node, char bits) {
    node->replica->state->cluster[0] = (char)(GROUP_CLUSTER[0] ^ bits);
    node->replica->has_digest = false;
}

/* Counts the events that name the node. */
static uint32_t count_records(struct group *group, uint32_t place) {
    const struct state *state = replica_state(group->nodes[group_wait_leader(group)].replica);
    uint32_t count = 0;
    for (uint64_t i = 0; i < state->event_count; i++) {
        count += state->events[i].kind == EVENT_DAMAGED &&
                 text_equal(state->events[i].subject, group->nodes[place].name);
    }
    return count;
}

static bool has_record(struct group *group, void *context) {
    const struct state *state = replica_state(((struct group_node *)context)->replica);
    (void)group;
    return state->event_count > 0 && state->events[state->event_count - 1].kind == EVENT_DAMAGED;
}

TEST(test_a_damaged_snapshot_is_replaced) {
    for (int has_checksum = 0; has_checksum <= 1; has_checksum++) {
        uint32_t leader;
        char path[PATH_MAX];
        struct group *group = damage_open_group(3, &leader);
        uint32_t place = (leader + 1) % 3;
        struct group_node *node = &group->nodes[place];
        (has_checksum ? damage_snapshot : damage_old_snapshot)(node);
        group_stop_node(group, place);
        group_must_start(group, place);
        assert_int_equal(node->replica->trust, has_checksum ? TRUST_DAMAGED : TRUST_UNPROVEN);
        if (has_checksum) { /* nor could `recover` use it */
            assert_int_equal(replica_read_loaded(node->replica, &(struct state *){NULL}, NULL),
                             ERROR_CORRUPT);
        }
        wait_until_sound(group);
        group_wait(group, has_record, node);
        assert_int_equal(count_records(group, place), 1);
        /* The damage is gone from the disk too. */
        (void)damage_newest_snapshot(node, path);
        group_stop(group);
        group_must_start(group, place);
        assert_true(is_sound(node));
        group_finish(group);
    }
}

/* Only the leader has the last entry, so the node that is left can't be elected without it. */
static void restart_damaged_with_the_longest_log(struct group *group, uint32_t leader,
                                                 void (*damage)(struct group_node *node)) {
    group_stop_node(group, (leader + 1) % 3);
    group_write(group, 1, 1);
    damage(&group->nodes[leader]);
    group_stop(group);
    group_must_start(group, leader);
    group_must_start(group, (leader + 1) % 3);
}

TEST(test_a_damaged_node_passes_on_its_log_and_the_lead) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    forbid_damaged_leaders(group);
    restart_damaged_with_the_longest_log(group, leader, damage_snapshot);
    assert_int_equal(group_wait_leader(group), (leader + 1) % 3);
    wait_until_sound(group);
    group_finish(group);
}

/* The lost state had the nodes' storage UUIDs. With the vote of an empty disk, the damaged node
 * would lead without the entry that only the two others had acknowledged. */
TEST(test_a_damaged_node_takes_no_vote_from_a_wiped_disk) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    uint32_t damaged = (leader + 1) % 3, wiped = (leader + 2) % 3;
    damage_snapshot(&group->nodes[damaged]);
    group_stop_node(group, damaged);
    group_write(group, 1, 1);
    group_stop(group);
    group_wipe_node(group, wiped);
    group_must_start(group, damaged);
    group_must_start(group, wiped);
    group_run_ms(group, 300);
    assert_false(replica_find_peer(group->nodes[damaged].replica, group->nodes[wiped].id)->up);
    group_finish(group);
}

/* A final refusal would stop the sound leader. */
TEST(test_an_unproven_state_that_misstates_a_disk_stops_no_other_node) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    uint32_t place = (leader + 1) % 3;
    struct replica *replica = group->nodes[place].replica;
    group_cut_off(group, place, true);
    group_run_ms(group, 50);
    replica->state->nodes[state_find_node(replica->state, group->nodes[leader].id)].storage[0] ^= 1;
    replica->has_digest = false;
    replica->trust = TRUST_UNPROVEN;
    struct peer_hello hello = {.numeric_id = group->nodes[leader].id};
    replica_fill_hello(&hello, group->nodes[leader].replica);
    assert_int_equal(replica_check_hello(&hello, &(struct error){0}, replica), PEERS_REFUSAL_OTHER);
    group_finish(group);
}

/* It may have lost the incarnation with its state, and must not take the state of a lost group. But
 * a node that was added in its absence may be the leader that has to repair it. */
TEST(test_a_damaged_node_links_only_with_the_group_of_its_members) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    struct replica *replica = group->nodes[(leader + 1) % 3].replica;
    struct peer_hello hello = {.numeric_id = 99};
    replica_fill_hello(&hello, group->nodes[leader].replica);
    hello.last_log_index++; /* a new member has the entry that added it, which this node lacks */
    assert_int_equal(replica_check_hello(&hello, &(struct error){0}, replica), PEERS_REFUSAL_NONE);
    replica->trust = TRUST_DAMAGED;
    replica->state->incarnation = replica->loaded_incarnation = 0;
    replica_on_link(group->nodes[leader].id, true, &hello, replica);
    assert_int_equal(replica_check_hello(&hello, &(struct error){0}, replica), PEERS_REFUSAL_NONE);
    hello.incarnation--;
    assert_int_equal(replica_check_hello(&hello, &(struct error){0}, replica), PEERS_REFUSAL_OTHER);
    /* A configured node that isn't a member vouches for nobody. */
    replica->peers[replica->peer_count++] =
        (struct peer){.config.id = 98, .incarnation = hello.incarnation};
    assert_int_equal(replica_check_hello(&hello, &(struct error){0}, replica), PEERS_REFUSAL_OTHER);
    replica->peer_count--;
    hello.incarnation = 0;
    assert_int_equal(replica_check_hello(&hello, &(struct error){0}, replica), PEERS_REFUSAL_OTHER);
    group_finish(group);
}

static bool drops_audits_of(void *context, uint64_t from, uint64_t to, enum peers_message type,
                            const uint8_t *bytes, size_t size_bytes) {
    (void)to;
    (void)bytes;
    (void)size_bytes;
    return type != PEERS_MESSAGE_AUDIT || from != ((struct group_node *)context)->id;
}

/* With the leader's state, the node without a state would outvote the slow, sound node. */
TEST(test_a_leader_hears_every_node_before_it_passes_its_state_on) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    uint32_t empty = (leader + 1) % 3, sound = (leader + 2) % 3;
    damage_snapshot(&group->nodes[empty]);
    group_stop_node(group, empty);
    mesh_set_filter(group->mesh, drops_audits_of, &group->nodes[sound]);
    damage_memory(&group->nodes[leader], 1);
    group_must_start(group, empty);
    group_run_ms(group, 300);
    assert_int_equal(group->nodes[empty].replica->trust, TRUST_DAMAGED);
    mesh_set_filter(group->mesh, NULL, NULL);
    group_finish(group);
}

static bool is_disputed(struct group *group, void *context) {
    uint64_t index = 0;
    for (uint32_t i = 0; i < group->options.count; i++) {
        struct replica *replica = group->nodes[i].replica;
        if (replica != NULL && replica_find_difference(replica, &index)) {
            *(uint32_t *)context = i;
            return true;
        }
    }
    return false;
}

TEST(test_two_that_differ_need_the_third) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    uint32_t damaged = leader;
    restart_damaged_with_the_longest_log(group, damaged, damage_old_snapshot);
    group_wait(group, is_disputed, &leader);
    assert_true(is_sound(&group->nodes[(damaged + 1) % 3]));
    group_must_start(group, (damaged + 2) % 3);
    wait_until_sound(group);
    assert_false(is_disputed(group, &leader));
    group_finish(group);
}

TEST(test_in_a_dispute_the_proven_state_leads) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    uint32_t sound = (leader + 1) % 3;
    forbid_damaged_leaders(group);
    group_cut_off(group, sound, true);
    group_write(group, 1, 1);
    damage_old_snapshot(&group->nodes[leader]);
    group_stop_node(group, (leader + 2) % 3);
    group_stop_node(group, leader);
    group_must_start(group, leader);
    group_cut_off(group, sound, false);
    group_wait(group, is_disputed, &leader);
    assert_int_equal(leader, sound);
    group_finish(group);
}

static bool has_answered(struct group *group, void *peer) {
    (void)group;
    return ((struct peer *)peer)->answer.kind != WIRE_AUDIT_NONE;
}

/* With the leader's snapshot, the node that is far behind would outvote the sound one. That the
 * sound one has once needed a snapshot too must not matter. */
TEST(test_a_leader_in_doubt_sends_no_snapshot) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    uint32_t sound = (leader + 1) % 3, late = (leader + 2) % 3;
    group_stop_node(group, sound);
    group_write(group, 60, 1);
    group_must_start(group, sound);
    group_wait_equal(group);
    group_wait(group, has_answered,
               replica_find_peer(group->nodes[leader].replica, group->nodes[sound].id));
    group_stop_node(group, late);
    damage_memory(&group->nodes[leader], 1);
    group_write(group, 60, 1);
    group_wait(group, is_disputed, &leader);
    group_must_start(group, late);
    group_run_ms(group, 500);
    assert_true(replica_find_peer(group->nodes[leader].replica, group->nodes[late].id)->up);
    assert_true(is_sound(&group->nodes[sound]) && is_sound(&group->nodes[late]));
    group_finish(group);
}

static void on_tick_done(void *context, enum error_code code, enum core_error result,
                         uint64_t index) {
    (void)code;
    (void)result;
    (void)index;
    *(bool *)context = false;
}

/* Keeps an entry under way at all times, so that the nodes never rest at the same index. */
static bool write_until_sound(struct group *group, void *context) {
    static struct command tick;
    bool *is_writing = context;
    for (uint32_t i = 0; i < group->options.count && !*is_writing; i++) {
        if (group->nodes[i].leads) {
            *is_writing = true;
            group_fill_tick(group, &tick);
            replica_propose(group->nodes[i].replica, &tick, on_tick_done, is_writing);
        }
    }
    return all_are_sound(group, NULL);
}

TEST(test_five_busy_nodes_outvote_the_leader_and_another) {
    uint32_t leader;
    bool is_writing = false;
    struct group *group = damage_open_group(5, &leader);
    uint64_t lost_count = group->nodes[leader].lost_count;
    forbid_damaged_leaders(group);
    damage_memory(&group->nodes[leader], 1);
    damage_memory(&group->nodes[(leader + 1) % 5], 1);
    group_wait(group, write_until_sound, &is_writing);
    assert_true(group->nodes[leader].lost_count > lost_count);
    group_write(group, 1, 1);
    wait_until_sound(group);
    for (uint32_t i = 0; i < 5; i++) {
        assert_int_equal(count_records(group, (leader + i) % 5), i < 2);
    }
    group_finish(group);
}

TEST(test_three_states_have_no_majority) {
    uint32_t leader;
    struct group *group = damage_open_group(3, &leader);
    damage_memory(&group->nodes[leader], 1);
    damage_memory(&group->nodes[(leader + 1) % 3], 2);
    group_write(group, 1, 1);
    group_wait(group, is_disputed, &leader);
    group_run_ms(group, 200);
    assert_true(is_sound(&group->nodes[(leader + 2) % 3]));
    assert_int_equal(count_records(group, (leader + 2) % 3), 0);
    group_finish(group);
}
