/* Peers that don't keep to the protocol: one real node, n2, with a real friend, n3, and a fake n1
 * that dials it and says whatever the test wants. Whatever comes, n2 must end it with a reason,
 * hand nothing of it to its owner, and keep the link to its friend. */
#include "kit.h"

#include <string.h>

#include <openssl/ssl.h>

#include "../../support/frame_sets.h"
#include "base/text.h"
#include "hello.h"
#include "net/frame.h"
#include "raw_client.h"

enum { WAIT_MS = 15000, SEED = 20261123, MUTATION_RUNS = 150, NOISE_RUNS = 40 };

static struct kit_node nodes[3]; /* the first isn't started: fakes stand for it */
#define REAL (nodes[1])

static struct {
    struct tls_stream *stream;
    bool ready, closed;
    /* decoded */
    unsigned frames;
    enum frame_type last;
    struct refusal refusal;
    struct peer_hello hello;
    struct frame_parser parser;
} fake;

static bool on_fake_frame(enum frame_type type, const uint8_t *payload, size_t size_bytes,
                          void *context) {
    struct error error;
    (void)context;
    fake.frames++;
    fake.last = type;
    if (type == FRAME_REFUSED) {
        assert_int_equal(refusal_decode(payload, size_bytes, &fake.refusal, &error), ERROR_OK);
    } else if (type == FRAME_HELLO_OK) {
        assert_int_equal(hello_decode(payload, size_bytes, &fake.hello, &error), ERROR_OK);
    }
    return true;
}

static void on_ready(struct tls_stream *stream, const struct tls_peer *peer, void *context) {
    (void)stream;
    (void)context;
    assert_string_equal(peer->name, "n2");
    fake.ready = true;
}

static void on_data(struct tls_stream *stream, const void *bytes, size_t size_bytes,
                    void *context) {
    struct error error;
    (void)stream;
    (void)context;
    assert_int_equal(
        frame_parser_feed(&fake.parser, bytes, size_bytes, on_fake_frame, NULL, &error), ERROR_OK);
}

static void on_closed(struct tls_stream *stream, const struct error *error, void *context) {
    (void)stream;
    (void)error;
    (void)context;
    fake.closed = true;
    fake.stream = NULL;
    frame_parser_finish(&fake.parser);
}

static void fake_connect(const char *identity) {
    static const struct tls_stream_callbacks callbacks = {on_ready, on_data, on_closed};
    struct sockaddr_in address;
    struct error error;
    memset(&fake, 0, sizeof fake);
    frame_parser_init(&fake.parser, FRAME_SET_PEER);
    assert_int_equal(uv_ip4_addr("127.0.0.1", REAL.port, &address), 0);
    assert_int_equal(tls_stream_connect(kit_loop(), kit_identity(identity),
                                        (struct sockaddr *)&address, 1 << 20, &callbacks, NULL,
                                        &fake.stream, &error),
                     ERROR_OK);
    KIT_WAIT(fake.ready || fake.closed, WAIT_MS);
    assert_true(fake.ready);
}

static void fake_write(const void *bytes, size_t size_bytes) {
    uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned)size_bytes);
    if (!fake.closed) {
        (void)tls_stream_write(fake.stream, &buffer, 1, NULL, NULL);
    }
}

static void fake_send(enum frame_type type, const void *payload, size_t size_bytes) {
    uint8_t header[FRAME_HEADER_BYTES];
    struct buffer frame;
    frame_encode_header(type, size_bytes, header);
    buffer_init(&frame, 0);
    buffer_append(&frame, header, sizeof header);
    if (size_bytes > 0) {
        buffer_append(&frame, payload, size_bytes);
    }
    fake_write(frame.data, frame.size_bytes);
    buffer_finish(&frame);
}

static struct peer_hello good_hello(void) {
    struct peer_hello hello = {.numeric_id = 1, .boot = 5};
    TEXT_COPY(hello.cluster, "alpha");
    TEXT_COPY(hello.node, "n1");
    TEXT_COPY(hello.version, "0.3.0");
    return hello;
}

static void fake_hello(const struct peer_hello *hello) {
    struct buffer bytes;
    buffer_init(&bytes, 0);
    hello_encode(hello, &bytes);
    fake_send(FRAME_HELLO, bytes.data, bytes.size_bytes);
    buffer_finish(&bytes);
}

/* Connects with the certificate `identity`, and says that it is the node `name` with that id. */
static void fake_introduce(const char *identity, const char *name, uint64_t numeric_id) {
    struct peer_hello hello = good_hello();
    hello.numeric_id = numeric_id;
    TEXT_COPY(hello.node, name);
    fake_connect(identity);
    fake_hello(&hello);
}

static void fake_come_up(void) {
    fake_introduce("n1", "n1", 1);
    KIT_WAIT(fake.last == FRAME_HELLO_OK || fake.closed, WAIT_MS);
    assert_string_equal(fake.hello.node, "n2");
    fake_send(FRAME_READY, NULL, 0);
    KIT_WAIT(REAL.up[1], WAIT_MS);
}

static bool friend_is_up(void) {
    return REAL.up[3] && nodes[2].up[2];
}

static int begin(void **state) {
    (void)state;
    kit_create_nodes(nodes, 3, NULL);
    peers_close(nodes[0].peers, NULL, NULL);
    nodes[0].peers = NULL;
    kit_start_nodes(nodes + 1, 2);
    KIT_WAIT(friend_is_up(), WAIT_MS);
    return 0;
}

static int finish(void **state) {
    (void)state;
    if (fake.stream != NULL) {
        tls_stream_close(fake.stream);
    }
    bool friendly = friend_is_up();
    kit_close_nodes(nodes, 3);
    assert_true(friendly);
    assert_int_equal(REAL.downs[3], 0);
    assert_int_equal(REAL.messages, 0);
    return 0;
}

/* --- HELLO --- */

static void expect_refused(enum peers_refusal refusal, const char *words) {
    KIT_WAIT(fake.closed, WAIT_MS);
    assert_int_equal(fake.last, FRAME_REFUSED);
    assert_int_equal(fake.refusal.code, refusal);
    assert_says(fake.refusal.reason, words);
    assert_int_equal(REAL.ups[1], 0);
}

TEST(test_good, begin, finish) {
    fake_come_up();
    assert_int_equal(REAL.ups[1], 1);
    tls_stream_close(fake.stream);
    KIT_WAIT(!REAL.up[1], WAIT_MS);
}

TEST(test_other_id, begin, finish) {
    fake_introduce("n3", "n1", 1); /* right certificate, another id */
    expect_refused(PEERS_REFUSAL_CERTIFICATE, "certificate of node 'n3', but it says it is 'n1'");
}

TEST(test_other_cluster, begin, finish) {
    struct peer_hello hello = good_hello();
    TEXT_COPY(hello.cluster, "beta");
    fake_connect("n1");
    fake_hello(&hello);
    expect_refused(PEERS_REFUSAL_CLUSTER, "cluster 'beta', this is 'alpha'");
}

TEST(test_not_configured, begin, finish) {
    fake_introduce("n4", "n4", 4);
    expect_refused(PEERS_REFUSAL_UNKNOWN_NODE, "not among the peers");
}

TEST(test_other_number, begin, finish) {
    fake_introduce("n1", "n1", 3);
    expect_refused(PEERS_REFUSAL_UNKNOWN_NODE, "configurations differ");
}

TEST(test_own_id, begin, finish) {
    fake_introduce("n2", "n2", 2);
    expect_refused(PEERS_REFUSAL_SELF, "id of this node");
}

TEST(test_wrong_way, begin, finish) {
    fake_introduce("n3", "n3", 3);
    expect_refused(PEERS_REFUSAL_OTHER, "who dials");
}

TEST(test_user, begin, finish) {
    fake_connect("alice");
    expect_refused(PEERS_REFUSAL_CERTIFICATE, "user 'alice' at the port for nodes");
}

TEST(test_owner_refuses, begin, finish) {
    REAL.refusal = PEERS_REFUSAL_INCARNATION;
    fake_introduce("n1", "n1", 1);
    expect_refused(PEERS_REFUSAL_INCARNATION, "'n1' has boot 5");
    REAL.refusal = PEERS_REFUSAL_NONE;
}

TEST(test_refuses_us, begin, finish) {
    struct refusal refusal = {.code = PEERS_REFUSAL_STORAGE, .reason = "wiped"};
    struct buffer bytes;
    fake_introduce("n1", "n1", 1);
    KIT_WAIT(fake.last == FRAME_HELLO_OK || fake.closed, WAIT_MS);
    buffer_init(&bytes, 0);
    refusal_encode(&refusal, &bytes);
    fake_send(FRAME_REFUSED, bytes.data, bytes.size_bytes);
    buffer_finish(&bytes);
    KIT_WAIT(REAL.refusals > 0, WAIT_MS);
    assert_int_equal(REAL.refused, PEERS_REFUSAL_STORAGE);
    assert_string_equal(REAL.refused_reason, "wiped");
    assert_int_equal(REAL.ups[1], 0);
}

/* --- time --- */

TEST(test_no_hello, begin, finish) {
    uint64_t before = uv_hrtime();
    fake_connect("n1");
    KIT_WAIT(fake.closed, WAIT_MS);
    assert_in_range((uv_hrtime() - before) / 1000000, PEERS_HELLO_DEADLINE_MS - 100,
                    PEERS_HELLO_DEADLINE_MS + 3000);
}

/* A byte of HELLO now and then doesn't keep it open. */
static bool dribble(const struct buffer *bytes) {
    static size_t at;
    static uint64_t last_ms;
    uint64_t now_ms = uv_hrtime() / 1000000;
    if (now_ms - last_ms >= 200 && at < bytes->size_bytes && !fake.closed) {
        fake_write(bytes->data + at++, 1);
        last_ms = now_ms;
    }
    return fake.closed;
}

static void on_tick(uv_timer_t *timer) {
    (void)timer; /* only wakes the loop, so that dribble is asked */
}

TEST(test_slow_hello, begin, finish) {
    struct buffer bytes;
    uv_timer_t tick;
    buffer_init(&bytes, 0);
    uint8_t header[FRAME_HEADER_BYTES];
    frame_encode_header(FRAME_HELLO, 4000, header);
    buffer_append(&bytes, header, sizeof header);
    for (unsigned i = 0; i < 4000; i++) {
        buffer_append(&bytes, "h", 1);
    }
    assert_int_equal(uv_timer_init(kit_loop(), &tick), 0);
    assert_int_equal(uv_timer_start(&tick, on_tick, 50, 50), 0);
    uint64_t before = uv_hrtime();
    fake_connect("n1");
    KIT_WAIT(dribble(&bytes), WAIT_MS);
    assert_true((uv_hrtime() - before) / 1000000 < PEERS_HELLO_DEADLINE_MS + 3000);
    uv_close((uv_handle_t *)&tick, NULL);
    uv_run(kit_loop(), UV_RUN_NOWAIT);
    buffer_finish(&bytes);
}

TEST(test_no_ready, begin, finish) {
    fake_introduce("n1", "n1", 1);
    KIT_WAIT(fake.closed, WAIT_MS);
    assert_int_equal(fake.last, FRAME_HELLO_OK);
    assert_int_equal(REAL.ups[1], 0);
}

/* It answers no PING: after 5 s the link is down. */
TEST(test_silence, begin, finish) {
    uint64_t before = uv_hrtime();
    fake_come_up();
    KIT_WAIT(!REAL.up[1], WAIT_MS);
    uint64_t took_ms = (uv_hrtime() - before) / 1000000;
    assert_in_range(took_ms, PEERS_SILENCE_MAX_MS, PEERS_SILENCE_MAX_MS + 4000);
    KIT_WAIT(fake.closed, WAIT_MS);
    assert_true(fake.frames >= 4); /* it was asked */
    assert_int_equal(fake.last, FRAME_PING);
}

/* --- frames out of place --- */

TEST(test_before_hello, begin, finish) {
    static const enum frame_type types[] = {
        FRAME_HELLO_OK, FRAME_READY,  FRAME_REFUSED, FRAME_PING,  FRAME_PONG,    FRAME_RAFT,
        FRAME_SNAPSHOT, FRAME_REPORT, FRAME_NOTE,    FRAME_LEASE, FRAME_REQUEST, FRAME_RESPONSE};
    for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
        fake_connect("n1");
        fake_send(types[i], NULL, 0);
        KIT_WAIT(fake.closed, WAIT_MS);
        assert_int_equal(fake.frames, 0);
    }
    assert_int_equal(REAL.ups[1], 0);
}

TEST(test_before_ready, begin, finish) {
    static const enum frame_type types[] = {FRAME_HELLO, FRAME_HELLO_OK, FRAME_PING, FRAME_RAFT,
                                            FRAME_REPORT};
    for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
        fake_introduce("n1", "n1", 1);
        fake_send(types[i], NULL, 0);
        KIT_WAIT(fake.closed, WAIT_MS);
    }
    assert_int_equal(REAL.ups[1], 0);
}

/* What is said again, or of the handshake's words, ends a link that is up. */
TEST(test_replays_when_up, begin, finish) {
    static const enum frame_type types[] = {FRAME_HELLO, FRAME_HELLO_OK, FRAME_READY, FRAME_REFUSED,
                                            FRAME_REQUEST};
    struct peer_hello hello = good_hello();
    for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
        fake_come_up();
        if (types[i] == FRAME_HELLO) {
            fake_hello(&hello);
        } else {
            fake_send(types[i], NULL, 0);
        }
        KIT_WAIT(!REAL.up[1], WAIT_MS);
        KIT_WAIT(fake.closed, WAIT_MS);
    }
    assert_int_equal(REAL.ups[1], ARRAY_LENGTH(types));
}

TEST(test_too_long_when_up, begin, finish) {
    static const uint8_t headers[][FRAME_HEADER_BYTES] = {
        {FRAME_VERSION, FRAME_RAFT, 0, 0, 0xFF, 0xFF, 0xFF, 0xFF},
        {FRAME_VERSION, FRAME_RAFT, 0, 0, 0x00, 0x81, 0x00, 0x01},
        {FRAME_VERSION, FRAME_SNAPSHOT, 0, 0, 0x04, 0x00, 0x00, 0x01},
        {FRAME_VERSION, FRAME_PING, 0, 0, 0, 0, 0, 9},
        {FRAME_VERSION, FRAME_NOTE, 0, 1, 0, 0, 0, 0},
        {0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(headers); i++) {
        fake_come_up();
        fake_write(headers[i], sizeof headers[i]);
        KIT_WAIT(!REAL.up[1], WAIT_MS);
        KIT_WAIT(fake.closed, WAIT_MS);
    }
}

/* Cut off in the middle of a message: the part is dropped. */
TEST(test_truncated, begin, finish) {
    uint8_t bytes[FRAME_HEADER_BYTES + 100] = {0};
    frame_encode_header(FRAME_RAFT, 1000, bytes);
    fake_come_up();
    fake_write(bytes, sizeof bytes);
    tls_stream_finish(fake.stream);
    KIT_WAIT(!REAL.up[1], WAIT_MS);
    assert_int_equal(REAL.messages, 0);
}

/* The peer dialled anew while its old connection still stands. */
TEST(test_replaced, begin, finish) {
    struct tls_stream *old;
    fake_come_up();
    old = fake.stream;
    frame_parser_finish(&fake.parser);
    /* The old one's end is heard, too; only the newer counts here. */
    struct peer_hello hello = good_hello();
    fake_connect("n1");
    struct tls_stream *new_stream = fake.stream;
    assert_true(new_stream != old);
    fake_hello(&hello);
    KIT_WAIT(fake.last == FRAME_HELLO_OK || fake.closed, WAIT_MS);
    fake_send(FRAME_READY, NULL, 0);
    KIT_WAIT(fake.closed, WAIT_MS); /* the old one */
    assert_int_equal(REAL.ups[1], 2);
    assert_int_equal(REAL.downs[1], 1);
    assert_true(REAL.up[1]);
    frame_parser_init(&fake.parser, FRAME_SET_PEER);
    fake.stream = new_stream;
}

/* --- noise --- */

TEST(test_noise_on_the_port, begin, finish) {
    kit_seed(SEED);
    for (unsigned run = 0; run < NOISE_RUNS; run++) {
        uint8_t noise[2048];
        size_t size_bytes = 1 + kit_random(sizeof noise);
        for (size_t i = 0; i < size_bytes; i++) {
            noise[i] = (uint8_t)kit_random(256);
        }
        if (run % 2 == 0) { /* looks like a TLS record */
            memcpy(noise, "\x16\x03\x01", 3);
            noise[3] = 0;
        }
        struct raw_client client = {.port = REAL.port, .bytes = noise, .size_bytes = size_bytes};
        assert_true(raw_client_run(&client, WAIT_MS));
        assert_true(client.connected);
    }
    assert_int_equal(REAL.ups[1], 0);
}

/* A good beginning with a few bytes changed. Either it comes up as n1, or it is ended. */
TEST(test_mutations, begin, finish) {
    struct peer_hello hello = good_hello();
    struct buffer good;
    uint8_t header[FRAME_HEADER_BYTES];
    unsigned up = 0;
    kit_seed(SEED);
    buffer_init(&good, 0);
    hello_encode(&hello, &good);
    struct buffer bytes;
    buffer_init(&bytes, 0);
    frame_encode_header(FRAME_HELLO, good.size_bytes, header);
    buffer_append(&bytes, header, sizeof header);
    buffer_append(&bytes, good.data, good.size_bytes);
    frame_encode_header(FRAME_READY, 0, header);
    buffer_append(&bytes, header, sizeof header);
    for (unsigned run = 0; run < MUTATION_RUNS; run++) {
        uint8_t copy[512];
        assert_true(bytes.size_bytes <= sizeof copy);
        memcpy(copy, bytes.data, bytes.size_bytes);
        for (unsigned i = 0; i < 1 + run % 3; i++) {
            copy[kit_random(bytes.size_bytes)] = (uint8_t)kit_random(256);
        }
        fake_connect("n1");
        fake_write(copy, bytes.size_bytes);
        fake_write("01234567",
                   8); /* no frame begins like this: the end, also after a good beginning */
        KIT_WAIT(fake.closed, WAIT_MS);
        KIT_WAIT(!REAL.up[1], WAIT_MS);
        up += fake.last == FRAME_HELLO_OK;
    }
    assert_true(up > 0 && up < MUTATION_RUNS);
    assert_true(fake.closed || REAL.up[1]);
    buffer_finish(&bytes);
    buffer_finish(&good);
}

int main(void) {
    return test_run_all(kit_setup, kit_teardown);
}
