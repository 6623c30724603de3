/* Whole nodes: links come up, break, come back; who is refused and what both sides are told. */
#include "kit.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "net/frame.h"
#include "peers_private.h"

enum { WAIT_MS = 15000 };

static struct kit_node nodes[KIT_NODES_MAX];
static unsigned node_count;

static int close_all(void **state) {
    (void)state;
    kit_close_nodes(nodes, node_count);
    return 0;
}

static void start(unsigned count, const char *const *identities) {
    node_count = count;
    kit_create_nodes(nodes, count, identities);
}

static bool all_up(void) {
    for (unsigned i = 0; i < node_count; i++) {
        for (unsigned j = 0; j < node_count; j++) {
            if (i != j && (nodes[i].peers == NULL || !nodes[i].up[j + 1])) {
                return false;
            }
        }
    }
    return true;
}

/* Returns whether the last error of n1's link to n2 contains these words. */
static bool failed_with(const char *words) {
    const struct error *error = peers_link_error(nodes[0].peers, 2);
    return error != NULL && strstr(error->message, words) != NULL;
}

static void start_all_up(unsigned count) {
    start(count, NULL);
    kit_start_nodes(nodes, count);
    KIT_WAIT(all_up(), WAIT_MS);
}

struct sent {
    bool done;
    unsigned count;
    enum error_code code;
};

static void on_sent(enum error_code code, void *context) {
    struct sent *sent = context;
    sent->done = true;
    sent->count++;
    sent->code = code;
}

static void send_bytes(struct kit_node *node, uint64_t to, enum peers_message type,
                       const void *bytes, size_t size_bytes, struct sent *sent) {
    uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned)size_bytes);
    *sent = (struct sent){.done = false};
    peers_send(node->peers, to, type, &buffer, 1, on_sent, sent);
    assert_false(sent->done); /* never from inside */
}

TEST(test_mesh, NULL, close_all) {
    start_all_up(4);
    for (unsigned i = 0; i < 4; i++) {
        for (unsigned j = 0; j < 4; j++) {
            if (i == j) {
                assert_null(peers_find(nodes[i].peers, i + 1));
                continue;
            }
            struct sent sent;
            nodes[j].messages = 0;
            send_bytes(&nodes[i], j + 1, PEERS_MESSAGE_NOTE, "note", 4, &sent);
            KIT_WAIT(nodes[j].messages > 0, WAIT_MS);
            assert_int_equal(nodes[j].message_type, PEERS_MESSAGE_NOTE);
            assert_true(nodes[j].message_sum == kit_sum("note", 4));
            KIT_WAIT(sent.done, WAIT_MS);
            assert_int_equal(sent.code, ERROR_OK);
            assert_null(peers_link_error(nodes[i].peers, j + 1));
            assert_int_equal(peers_find(nodes[i].peers, j + 1)->dials, i < j);
            assert_int_equal(nodes[i].hellos[j + 1].boot, j + 100);
            assert_string_equal(nodes[i].hellos[j + 1].version, "0.3.0");
            assert_int_equal(nodes[i].ups[j + 1], 1);
        }
    }
}

TEST(test_no_link, NULL, close_all) {
    struct sent sent;
    start(2, NULL);
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_RAFT, "x", 1, &sent);
    KIT_WAIT(sent.done, WAIT_MS);
    assert_int_equal(sent.code, ERROR_UNAVAILABLE);
    send_bytes(&nodes[0], 77, PEERS_MESSAGE_RAFT, "x", 1, &sent);
    KIT_WAIT(sent.done, WAIT_MS);
    assert_int_equal(sent.code, ERROR_UNAVAILABLE);
    assert_non_null(peers_link_error(nodes[0].peers, 2));
    assert_string_not_equal(peers_link_error(nodes[0].peers, 2)->message, "");
}

TEST(test_big_messages, NULL, close_all) {
    struct sent sent;
    size_t size_bytes = FRAME_RAFT_MAX_BYTES;
    uint8_t *bytes = malloc(FRAME_SNAPSHOT_MAX_BYTES + 1);
    for (size_t i = 0; i <= FRAME_SNAPSHOT_MAX_BYTES; i++) {
        bytes[i] = (uint8_t)(i * 13 + i / 1000);
    }
    start_all_up(2);
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_RAFT, bytes, size_bytes, &sent);
    KIT_WAIT(nodes[1].messages > 0 && nodes[1].message_bytes == size_bytes, WAIT_MS);
    assert_true(nodes[1].message_sum == kit_sum(bytes, size_bytes));
    assert_int_equal(nodes[1].message_type, PEERS_MESSAGE_RAFT);
    KIT_WAIT(sent.done, WAIT_MS);
    assert_int_equal(sent.code, ERROR_OK);

    size_bytes = FRAME_SNAPSHOT_MAX_BYTES;
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_SNAPSHOT, bytes, size_bytes, &sent);
    KIT_WAIT(nodes[1].messages > 0 && nodes[1].message_bytes == size_bytes, WAIT_MS);
    assert_true(nodes[1].message_sum == kit_sum(bytes, size_bytes));
    assert_int_equal(nodes[1].message_type, PEERS_MESSAGE_SNAPSHOT);

    static const struct {
        enum peers_message type;
        size_t size_bytes;
    } too_long[] = {{PEERS_MESSAGE_RAFT, FRAME_RAFT_MAX_BYTES + 1},
                    {PEERS_MESSAGE_SNAPSHOT, FRAME_SNAPSHOT_MAX_BYTES + 1},
                    {PEERS_MESSAGE_REPORT, FRAME_REPORT_MAX_BYTES + 1},
                    {PEERS_MESSAGE_NOTE, FRAME_CONTROL_MAX_BYTES + 1}};
    for (size_t i = 0; i < ARRAY_LENGTH(too_long); i++) {
        send_bytes(&nodes[0], 2, too_long[i].type, bytes, too_long[i].size_bytes, &sent);
        KIT_WAIT(sent.done, WAIT_MS);
        assert_int_equal(sent.code, ERROR_LIMIT);
    }
    assert_true(nodes[0].up[2] && nodes[1].up[1]);
    free(bytes);
}

/* Many buffers in one message arrive joined; empty ones are nothing. */
TEST(test_many_buffers, NULL, close_all) {
    enum { COUNT = 3000 };
    uv_buf_t buffers[COUNT];
    uint8_t bytes[COUNT];
    struct sent sent = {.done = false};
    start_all_up(2);
    size_t used = 0;
    for (size_t i = 0; i < COUNT; i++) {
        bytes[i] = (uint8_t)(i * 3);
        buffers[i] = uv_buf_init((char *)bytes + used, i % 4 == 0 ? 0 : 1);
        used += buffers[i].len;
    }
    peers_send(nodes[0].peers, 2, PEERS_MESSAGE_RAFT, buffers, COUNT, on_sent, &sent);
    KIT_WAIT(nodes[1].messages > 0 && nodes[1].message_bytes == used, WAIT_MS);
    assert_true(nodes[1].message_sum == kit_sum(bytes, used));
    nodes[1].messages = 0;
    peers_send(nodes[0].peers, 2, PEERS_MESSAGE_NOTE, NULL, 0, NULL, NULL);
    used = 0;
    KIT_WAIT(nodes[1].messages > 0 && nodes[1].message_bytes == used, WAIT_MS);
}

/* --- output that waits --- */

static void add_buffered_bytes(uv_handle_t *handle, void *total_bytes) {
    if (handle->type == UV_TCP) {
        *(size_t *)total_bytes += uv_stream_get_write_queue_size((uv_stream_t *)handle);
    }
}

TEST(test_full_output, NULL, close_all) {
    enum { SENDS = 64, SEND_BYTES = 1024 * 1024 };
    struct sent sent[SENDS];
    struct sent reports[3];
    unsigned limited = 0;
    unsigned fine = 0;
    size_t report_bytes = 3;
    start_all_up(2);
    uint8_t *bytes = calloc(1, SEND_BYTES);
    for (unsigned i = 0; i < SENDS; i++) {
        send_bytes(&nodes[0], 2, PEERS_MESSAGE_RAFT, bytes, SEND_BYTES, &sent[i]);
    }
    size_t buffered_bytes = 0;
    uv_walk(kit_loop(), add_buffered_bytes, &buffered_bytes);
    assert_true(buffered_bytes > PEERS_BUFFERED_MAX_BYTES / 2);
    assert_true(buffered_bytes <= PEERS_BUFFERED_MAX_BYTES + SEND_BYTES);
    /* Of three reports behind all this only the newest goes. */
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_REPORT, "1", 1, &reports[0]);
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_REPORT, "22", 2, &reports[1]);
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_REPORT, "333", 3, &reports[2]);
    KIT_WAIT(reports[2].done, WAIT_MS);
    KIT_WAIT(nodes[1].messages > 0 && nodes[1].message_bytes == report_bytes, WAIT_MS);
    assert_int_equal(nodes[1].message_type, PEERS_MESSAGE_REPORT);
    for (unsigned i = 0; i < SENDS; i++) {
        assert_int_equal(sent[i].count, 1);
        limited += sent[i].code == ERROR_LIMIT;
        fine += sent[i].code == ERROR_OK;
    }
    assert_int_equal(limited + fine, SENDS);
    assert_in_range(fine, 15, 40);
    assert_true(limited > 0);
    assert_int_equal(nodes[1].messages, fine + 1);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(reports[i].count, 1);
        assert_int_equal(reports[i].code, i == 2 ? ERROR_OK : ERROR_CANCELLED);
    }
    free(bytes);
}

TEST(test_close_with_output, NULL, close_all) {
    enum { SENDS = 40, SEND_BYTES = 1024 * 1024 };
    struct sent sent[SENDS + 2];
    start_all_up(2);
    uint8_t *bytes = calloc(1, SEND_BYTES);
    for (unsigned i = 0; i < SENDS; i++) {
        send_bytes(&nodes[0], 2, PEERS_MESSAGE_RAFT, bytes, SEND_BYTES, &sent[i]);
    }
    send_bytes(&nodes[0], 2, PEERS_MESSAGE_REPORT, "r", 1, &sent[SENDS]);
    struct peers *peers = nodes[0].peers;
    peers_close(peers, NULL, NULL);
    nodes[0].peers = NULL;
    uv_buf_t late = uv_buf_init("x", 1);
    sent[SENDS + 1] = (struct sent){.done = false};
    peers_send(peers, 2, PEERS_MESSAGE_RAFT, &late, 1, on_sent, &sent[SENDS + 1]);
    kit_close_nodes(nodes, 2);
    for (unsigned i = 0; i < SENDS + 2; i++) {
        assert_int_equal(sent[i].count, 1);
        assert_true(sent[i].code == ERROR_OK || sent[i].code == ERROR_LIMIT ||
                    sent[i].code == ERROR_CANCELLED);
    }
    assert_int_equal(sent[SENDS].code, ERROR_CANCELLED);
    assert_int_equal(sent[SENDS + 1].code, ERROR_CANCELLED);
    free(bytes);
}

/* --- down and up --- */

static void on_closed(void *context) {
    *(bool *)context = true;
}

TEST(test_down_and_back, NULL, close_all) {
    start_all_up(2);
    for (unsigned round = 0; round < 2; round++) {
        /* Round 0: the acceptor goes; round 1: the dialler. */
        unsigned goes = round == 0 ? 1 : 0;
        bool closed = false;
        uint64_t before = uv_hrtime();
        peers_close(nodes[goes].peers, on_closed, &closed);
        nodes[goes].peers = NULL;
        KIT_WAIT(!nodes[1 - goes].up[goes + 1], WAIT_MS);
        /* At once: it starts an election. */
        assert_true((uv_hrtime() - before) / 1000000 < 500);
        while (!closed) {
            uv_run(kit_loop(), UV_RUN_ONCE);
        }
        kit_restart_node(nodes, 2, goes);
        KIT_WAIT(all_up(), WAIT_MS);
        unsigned stays = 1 - goes;
        assert_int_equal(nodes[stays].ups[goes + 1], 2 + (goes == 0));
    }
}

/* The peer isn't there: tried again, with growing waits, until it is. */
TEST(test_late_peer, NULL, close_all) {
    start(2, NULL);
    bool closed = false;
    peers_close(nodes[1].peers, on_closed, &closed);
    nodes[1].peers = NULL;
    peers_start(nodes[0].peers);
    uint64_t until_ms = clock_boottime_ms(&clock_system) + 1500;
    KIT_WAIT(clock_boottime_ms(&clock_system) >= until_ms && failed_with("refused"), WAIT_MS);
    kit_restart_node(nodes, 2, 1);
    KIT_WAIT(all_up(), PEERS_BACKOFF_MAX_MS + 2000);
}

TEST(test_names_are_resolved, NULL, close_all) {
    start(2, NULL);
    kit_set_address(&nodes[0], 2, "localhost", nodes[1].port);
    kit_start_nodes(nodes, 2);
    KIT_WAIT(all_up(), WAIT_MS);
}

TEST(test_bad_name, NULL, close_all) {
    start(2, NULL);
    kit_set_address(&nodes[0], 2, "no-such-host.invalid", nodes[1].port);
    kit_start_nodes(nodes, 2);
    KIT_WAIT(failed_with("name no-such-host.invalid"), WAIT_MS);
    kit_set_address(&nodes[0], 2, "127.0.0.1", nodes[1].port);
    KIT_WAIT(all_up(), WAIT_MS);
}

/* Closing at any moment of connecting and shaking hands. */
TEST(test_close_while_connecting, NULL, close_all) {
    for (int turns = 0; turns < 24; turns++) {
        start(3, NULL);
        kit_set_address(&nodes[0], 3, "localhost", nodes[2].port);
        kit_start_nodes(nodes, 3);
        kit_wait_begin(WAIT_MS);
        for (int i = 0; i < turns; i++) {
            assert_true(kit_wait_turn());
        }
        kit_wait_end();
        kit_close_nodes(nodes, 3);
    }
    node_count = 0;
}

/* --- refusals --- */

static void expect_never_up(void) {
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(nodes[i].ups[1] + nodes[i].ups[2], 0);
    }
}

TEST(test_acceptor_refuses, NULL, close_all) {
    start(2, NULL);
    nodes[1].refusal = PEERS_REFUSAL_STORAGE;
    kit_start_nodes(nodes, 2);
    KIT_WAIT(nodes[0].refusals > 0, WAIT_MS);
    assert_int_equal(nodes[0].refused, PEERS_REFUSAL_STORAGE);
    assert_string_equal(nodes[0].refused_reason, "'n1' has boot 100");
    expect_never_up();
    assert_string_equal(peers_link_error(nodes[0].peers, 2)->message,
                        "it refuses us: 'n1' has boot 100");
    assert_string_equal(peers_link_error(nodes[1].peers, 1)->message, "'n1' has boot 100");
    /* Asked again, but not in a hot loop; and let in once it is welcome. */
    uint64_t before = uv_hrtime();
    nodes[1].refusal = PEERS_REFUSAL_NONE;
    KIT_WAIT(all_up(), WAIT_MS);
    assert_true((uv_hrtime() - before) / 1000000 >= PEERS_BACKOFF_MAX_MS / 2 - 100);
    assert_int_equal(nodes[0].refusals, 1);
}

TEST(test_dialler_refuses, NULL, close_all) {
    start(2, NULL);
    nodes[0].refusal = PEERS_REFUSAL_LOG_BEHIND;
    kit_start_nodes(nodes, 2);
    KIT_WAIT(nodes[1].refusals > 0, WAIT_MS);
    assert_int_equal(nodes[1].refused, PEERS_REFUSAL_LOG_BEHIND);
    assert_string_equal(nodes[1].refused_reason, "'n2' has boot 101");
    expect_never_up();
}

/* Where n2 should be, n3 answers. */
TEST(test_right_certificate_other_id, NULL, close_all) {
    start(3, NULL);
    kit_set_address(&nodes[0], 2, "127.0.0.1", nodes[2].port);
    kit_start_nodes(nodes, 3);
    KIT_WAIT(failed_with("certificate of node 'n3', not 'n2'"), WAIT_MS);
    assert_int_equal(nodes[0].ups[2], 0);
}

/* n2 runs with a certificate that n1 must not believe, and never comes up. */
static void expect_pair_fails(const char *identity_of_2, const char *words) {
    const char *const identities[] = {NULL, identity_of_2};
    start(2, identities);
    kit_start_nodes(nodes, 2);
    KIT_WAIT(failed_with(words), WAIT_MS);
    expect_never_up();
}

TEST(test_foreign_ca, NULL, close_all) {
    expect_pair_fails("foreign", "not signed by our CA");
}

TEST(test_revoked, NULL, close_all) {
    expect_pair_fails("revoked", "is revoked");
}

/* Tries options that peers_create must refuse, and returns its error code. */
static enum error_code create(const struct peers_options *options, struct error *error) {
    struct peers *peers = NULL;
    enum error_code code =
        peers_create(kit_loop(), &clock_system, &entropy_system, options, &peers, error);
    assert_null(peers);
    return code;
}

TEST(test_own_certificate, NULL, close_all) {
    struct error error;
    struct peers_options options = {.id = "n1",
                                    .numeric_id = 1,
                                    .cluster = "alpha",
                                    .identity = kit_identity("n2"),
                                    .listen_host = "127.0.0.1"};
    node_count = 0;
    options.callbacks.on_message =
        (void (*)(uint64_t, enum peers_message, const uint8_t *, size_t, void *))abort;
    assert_int_equal(create(&options, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "certificate is of 'n2'"));
    options.identity = kit_identity("n1");
    options.cluster = "beta";
    assert_int_equal(create(&options, &error), ERROR_INVALID);
    options.cluster = "alpha";
    options.listen_host = "localhost";
    assert_int_equal(create(&options, &error), ERROR_INVALID);
    options.listen_host = "192.0.2.1"; /* of nobody: a documentation address */
    assert_int_equal(create(&options, &error), ERROR_IO);
    options.listen_host = "127.0.0.1";
    const struct peers_peer twice[] = {{"n2", 2, "a", 1}, {"n3", 2, "b", 1}};
    const struct peers_peer own[] = {{"n1", 2, "a", 1}};
    const struct peers_peer no_port[] = {{"n2", 2, "a", 0}};
    const struct peers_peer *const bad[] = {twice, own, no_port};
    for (size_t i = 0; i < ARRAY_LENGTH(bad); i++) {
        options.peers = bad[i];
        options.peer_count = i == 0 ? 2 : 1;
        assert_int_equal(create(&options, &error), ERROR_INVALID);
    }
    kit_drain();
}

/* A new revocation list ends the link that stands, and keeps it down. */
TEST(test_revoked_while_up, NULL, close_all) {
    const char *const identities[] = {"n1-old", "revoked"};
    start(2, identities);
    kit_start_nodes(nodes, 2);
    KIT_WAIT(all_up(), WAIT_MS);
    peers_set_identity(nodes[0].peers, kit_identity("n1-old")); /* no news: stays */
    assert_true(all_up());
    peers_set_identity(nodes[0].peers, kit_identity("n1"));
    assert_false(nodes[0].up[2]);
    assert_true(failed_with("is revoked"));
    KIT_WAIT(!nodes[0].up[2] && !nodes[1].up[1], WAIT_MS);
    /* The next attempt fails in the handshake. */
    KIT_WAIT(failed_with("certificate /O=alpha/CN=n2 is revoked"), WAIT_MS);
    assert_int_equal(nodes[0].ups[2], 1);
}

TEST(test_disconnect, NULL, close_all) {
    start_all_up(2);
    peers_disconnect(nodes[1].peers, 1, "for a reason");
    assert_int_equal(nodes[1].downs[1], 1);
    assert_string_equal(peers_link_error(nodes[1].peers, 1)->message, "for a reason");
    peers_disconnect(nodes[1].peers, 1, "again"); /* it is down */
    peers_disconnect(nodes[1].peers, 99, "nobody");
    assert_int_equal(nodes[1].downs[1], 1);
    KIT_WAIT(all_up() && nodes[0].ups[2] == 2 && nodes[1].ups[1] == 2, WAIT_MS);
}

static bool has_round_trip(void) {
    return peers_round_trip_us(nodes[0].peers, 2) > 0 && peers_round_trip_us(nodes[1].peers, 1) > 0;
}

TEST(test_heartbeat, NULL, close_all) {
    start_all_up(2);
    KIT_WAIT(has_round_trip(), WAIT_MS);
    assert_true(all_up());
}

int main(void) {
    return test_run_all(kit_setup, kit_teardown);
}
