/* Questions that hang, that are refused, and that are given up: what libmongoc does with a real
 * server is in tests/integration/mongo/test_mongo_watch.py. */
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "../../support/unit_helpers.h"
#include <openssl/crypto.h>
#include <openssl/pem.h>

#include "base/text.h"
#include "mongo/client.h"

#define TIMEOUT_MS 300

static uv_loop_t loop;
static struct mongo_client *client;
static bool client_closed;

struct answer {
    uint32_t count;
    enum mongo_result result;
    enum mongo_login_fault fault;
    uint32_t took_ms;
    char detail[MONGO_DETAIL_SIZE];
};

static void on_closed(void *context) {
    *(bool *)context = true;
}

/* A socket that takes connections (the kernel does) and never says a word. */
static int open_silent(char host[MONGO_HOST_SIZE]) {
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(fd, 64), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    (void)snprintf(host, MONGO_HOST_SIZE, "127.0.0.1:%u", ntohs(address.sin_port));
    return fd;
}

static struct mongo_link *open_link(const char *host, uint32_t timeout_ms) {
    struct mongo_target target = {.timeout_ms = timeout_ms};
    (void)TEXT_COPY(target.uri, "mongodb://a,b:27018/?replicaSet=rs0");
    (void)TEXT_COPY(target.host, host);
    struct mongo_link *link = mongo_link_create(client, &target);
    assert_non_null(link);
    return link;
}

static void on_reply(void *context, const struct mongo_reply *reply) {
    struct answer *answer = context;
    answer->count++;
    answer->result = reply->result;
    answer->fault = reply->login_fault;
    answer->took_ms = reply->took_ms;
    (void)TEXT_COPY(answer->detail, reply->detail);
    assert_true(reply->document == NULL || reply->result == MONGO_RESULT_OK);
}

static void ask(struct mongo_link *link, uint32_t timeout_ms, struct answer *answer) {
    bson_t command = BSON_INITIALIZER;
    BSON_APPEND_INT32(&command, "hello", 1);
    mongo_link_ask(link, "admin", &command, MONGO_REPEATABLE, timeout_ms, on_reply, answer);
    bson_destroy(&command);
}

static void wait_for(const struct answer *answer) {
    while (answer->count == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(answer->count, 1);
}

static int setup(void **state) {
    (void)state;
    client_closed = false;
    assert_int_equal(uv_loop_init(&loop), 0);
    client = mongo_client_create(&loop, 4);
    return 0;
}

static int teardown(void **state) {
    (void)state;
    mongo_client_destroy(client, on_closed, &client_closed);
    while (!client_closed) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

static void fail_at_exit(void) {
    (void)fputs("OpenSSL is cleaned up at exit, while threads may still use it\n", stderr);
    _exit(1);
}

TEST(openssl_is_not_cleaned_up_at_exit) {
    assert_int_equal(OPENSSL_atexit(fail_at_exit), 1);
}

TEST(a_refused_connection_is_told_at_once, setup, teardown) {
    char host[MONGO_HOST_SIZE];
    struct answer answer = {0};
    (void)close(open_silent(host)); /* a port that nobody listens on any more */
    struct mongo_link *link = open_link(host, 20000);
    ask(link, 20000, &answer);
    wait_for(&answer);
    assert_int_equal(answer.result, MONGO_RESULT_REFUSED);
    assert_true(answer.took_ms < 10000);
    mongo_link_destroy(link);
}

/* libmongoc has one text for a closed port and for a server that hangs up in the TLS handshake. */
TEST(a_refusal_is_told_under_tls_too, setup, teardown) {
    struct mongo_target target = {.uri = "mongodb://a/?replicaSet=rs0&tls=true",
                                  .timeout_ms = 20000};
    struct answer hung_up = {0};
    struct answer refused = {0};
    int listener = open_silent(target.host);
    struct mongo_link *link = mongo_link_create(client, &target);
    assert_non_null(link);
    ask(link, 20000, &hung_up);
    (void)close(accept(listener, NULL, NULL));
    wait_for(&hung_up);
    assert_true(hung_up.result == MONGO_RESULT_RESET || hung_up.result == MONGO_RESULT_TLS);
    (void)close(listener);
    ask(link, 20000, &refused);
    wait_for(&refused);
    assert_int_equal(refused.result, MONGO_RESULT_REFUSED);
    mongo_link_destroy(link);
}

/* Answers the first question that comes, a hello, as a MongoDB 2.6 does. */
static void *answer_as_26(void *context) {
    int fd = accept(*(const int *)context, NULL, NULL);
    int32_t head[4]; /* size, id, the one that is answered, kind */
    char rest[4096];
    if (recv(fd, head, sizeof head, MSG_WAITALL) == sizeof head && head[0] < (int32_t)sizeof rest &&
        recv(fd, rest, (size_t)head[0] - sizeof head, MSG_WAITALL) > 0) {
        bson_t *hello = BCON_NEW("ismaster", BCON_BOOL(true), "setName", BCON_UTF8("rs0"),
                                 "maxWireVersion", BCON_INT32(2), "ok", BCON_DOUBLE(1));
        const int32_t reply[9] = {(int32_t)(sizeof reply + hello->len), 1, head[1], 1, [8] = 1};
        (void)send(fd, reply, sizeof reply, MSG_NOSIGNAL);
        (void)send(fd, bson_get_data(hello), hello->len, MSG_NOSIGNAL);
        bson_destroy(hello);
    }
    (void)recv(fd, rest, sizeof rest, 0); /* until the client has read it and goes */
    (void)close(fd);
    return NULL;
}

/* Shows itself as a primary of 3.6 to a hello, and takes three of the link's time-outs for all
 * else, as a reconfiguration does. */
static void *answer_slowly(void *context) {
    enum { OP_MSG = 2013 };
    int fd = accept(*(const int *)context, NULL, NULL);
    int32_t head[4]; /* size, id, the one that is answered, kind */
    char rest[4096];
    bson_t *good = BCON_NEW("ismaster", BCON_BOOL(true), "setName", BCON_UTF8("rs0"),
                            "maxWireVersion", BCON_INT32(6), "ok", BCON_DOUBLE(1));
    /* NOLINTNEXTLINE(cert-arr39-c): both sizes are in bytes */
    while (recv(fd, head, sizeof head, MSG_WAITALL) == sizeof head &&
           head[0] < (int32_t)sizeof rest &&
           recv(fd, rest, (size_t)head[0] - sizeof head, MSG_WAITALL) > 0) {
        bool is_message = head[3] == OP_MSG;
        const int32_t reply[9] = {(int32_t)(sizeof reply + good->len), 1, head[1], 1, [8] = 1};
        const int32_t message[5] = {(int32_t)(sizeof message + 1 + good->len), 1, head[1], OP_MSG};
        if (is_message) {
            (void)usleep(3 * TIMEOUT_MS * 1000);
            (void)send(fd, message, sizeof message, MSG_NOSIGNAL);
            (void)send(fd, "", 1, MSG_NOSIGNAL); /* kind 0: the document */
        } else {
            (void)send(fd, reply, sizeof reply, MSG_NOSIGNAL);
        }
        (void)send(fd, bson_get_data(good), good->len, MSG_NOSIGNAL);
    }
    bson_destroy(good);
    (void)close(fd);
    return NULL;
}

/* A reconfiguration takes two seconds where all is well, and a check is to end within one. */
TEST(what_is_sent_once_has_its_own_time, setup, teardown) {
    static const struct {
        enum mongo_manner manner;
        enum mongo_result result;
    } rows[] = {{MONGO_ONCE, MONGO_RESULT_OK}, {MONGO_REPEATABLE, MONGO_RESULT_TIMEOUT}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char host[MONGO_HOST_SIZE];
        struct answer answer = {0};
        pthread_t server;
        int fd = open_silent(host);
        assert_int_equal(pthread_create(&server, NULL, answer_slowly, &fd), 0);
        struct mongo_link *link = open_link(host, TIMEOUT_MS);
        bson_t command = BSON_INITIALIZER;
        BSON_APPEND_INT32(&command, "replSetReconfig", 1);
        mongo_link_ask(link, "admin", &command, rows[i].manner, 20000, on_reply, &answer);
        wait_for(&answer);
        assert_int_equal(answer.result, rows[i].result);
        bson_destroy(&command);
        mongo_link_destroy(link);
        (void)pthread_join(server, NULL);
        (void)close(fd);
    }
}

TEST(a_server_that_is_too_old_is_told, setup, teardown) {
    char host[MONGO_HOST_SIZE];
    struct answer answer = {0};
    pthread_t server;
    int fd = open_silent(host);
    assert_int_equal(pthread_create(&server, NULL, answer_as_26, &fd), 0);
    struct mongo_link *link = open_link(host, 5000);
    ask(link, 20000, &answer);
    wait_for(&answer);
    assert_int_equal(answer.result, MONGO_RESULT_PROTOCOL);
    mongo_link_destroy(link);
    (void)close(fd);
    (void)pthread_join(server, NULL);
}

static bool has_event(int fd, short event) {
    return poll(&(struct pollfd){.fd = fd, .events = event}, 1, 0) > 0;
}

/* The link's own steps may take for ever: the deadline holds, and nobody else waits. */
TEST(who_hangs_delays_nobody, setup, teardown) {
    char silent[MONGO_HOST_SIZE];
    char refused[MONGO_HOST_SIZE];
    struct answer hung = {0};
    struct answer other = {0};
    int fd = open_silent(silent);
    (void)close(open_silent(refused));
    struct mongo_link *slow = open_link(silent, 2000);
    struct mongo_link *quick = open_link(refused, 2000);
    ask(slow, TIMEOUT_MS, &hung);
    ask(quick, 20000, &other);
    wait_for(&other);
    assert_int_equal(other.result, MONGO_RESULT_REFUSED);
    assert_int_equal(hung.count, 0);
    wait_for(&hung);
    assert_int_equal(hung.result, MONGO_RESULT_TIMEOUT);
    assert_true(hung.took_ms >= TIMEOUT_MS && hung.took_ms < 1500);
    /* The thread still hangs, and only that one: there is one connection, which is still open. */
    assert_true(has_event(fd, POLLIN));
    int connection = accept(fd, NULL, NULL);
    assert_false(has_event(connection, POLLRDHUP));
    assert_false(has_event(fd, POLLIN));
    /* What is asked after it waits behind it, and takes no other thread. */
    struct answer behind = {0};
    ask(slow, 10, &behind);
    wait_for(&behind);
    assert_int_equal(behind.result, MONGO_RESULT_TIMEOUT);
    assert_false(has_event(connection, POLLRDHUP));
    assert_false(has_event(fd, POLLIN));
    mongo_link_destroy(slow);
    mongo_link_destroy(quick);
    (void)close(connection);
    (void)close(fd);
}

TEST(who_gives_up_is_told_so_once, setup, teardown) {
    char host[MONGO_HOST_SIZE];
    struct answer answers[3] = {{0}};
    int fd = open_silent(host);
    struct mongo_link *link = open_link(host, 500);
    for (int i = 0; i < 3; i++) {
        ask(link, 20000, &answers[i]);
    }
    mongo_link_destroy(link);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(answers[i].count, 1);
        assert_int_equal(answers[i].result, MONGO_RESULT_CANCELLED);
    }
    (void)close(fd);
}

/* Two of the four threads are for those that failed last: two more don't wait for them. */
TEST(members_that_are_gone_get_half_of_the_threads, setup, teardown) {
    char silent[MONGO_HOST_SIZE];
    char refused[MONGO_HOST_SIZE];
    struct mongo_link *gone[6];
    struct answer other = {0};
    int fd = open_silent(silent);
    (void)close(open_silent(refused));
    struct answer again[6] = {{0}};
    for (int i = 0; i < 6; i++) {
        gone[i] = open_link(silent, 300);
        ask(gone[i], 20000, &again[i]);
    }
    for (int i = 0; i < 6; i++) {
        wait_for(&again[i]);
    }
    memset(again, 0, sizeof again);
    for (int i = 0; i < 6; i++) { /* now they are known to hang */
        ask(gone[i], 20000, &again[i]);
    }
    struct mongo_link *well = open_link(refused, 1000);
    ask(well, 20000, &other);
    wait_for(&other);
    assert_int_equal(other.result, MONGO_RESULT_REFUSED);
    for (int i = 0; i < 6; i++) {
        assert_int_equal(again[i].count, 0); /* none of them was answered before */
    }
    for (int i = 0; i < 6; i++) {
        mongo_link_destroy(gone[i]);
    }
    mongo_link_destroy(well);
    (void)close(fd);
}

static void on_seeds(void *context, const struct mongo_reply *reply) {
    struct answer *answer = context;
    bson_iter_t iter;
    bson_iter_t found;
    on_reply(context, reply);
    assert_int_equal(answer->result, MONGO_RESULT_OK);
    assert_true(bson_iter_init(&iter, reply->document) &&
                bson_iter_find_descendant(&iter, "hosts.1", &found));
    assert_string_equal(bson_iter_utf8(&found, NULL), "b:27018");
    assert_true(bson_iter_init_find(&iter, reply->document, "setName"));
    assert_string_equal(bson_iter_utf8(&iter, NULL), "rs0");
}

TEST(seeds_come_from_the_uri, setup, teardown) {
    struct answer answer = {0};
    struct mongo_link *link = open_link("", 1000);
    mongo_link_look_up(link, 20000, on_seeds, &answer);
    wait_for(&answer);
    mongo_link_destroy(link);
}

/* A name that can't be a file: nothing is sent, and the reason is ours. */
TEST(credentials_must_be_readable, setup, teardown) {
    char host[MONGO_HOST_SIZE];
    struct answer answer = {0};
    int fd = open_silent(host);
    struct mongo_target target = {.timeout_ms = 1000};
    (void)TEXT_COPY(target.uri, "mongodb://a/?replicaSet=rs0");
    (void)TEXT_COPY(target.host, host);
    (void)TEXT_COPY(target.credentials, "env:NOCTUA_TEST_IS_NOT_SET");
    struct mongo_link *link = mongo_link_create(client, &target);
    assert_non_null(link);
    ask(link, 20000, &answer);
    wait_for(&answer);
    assert_int_equal(answer.result, MONGO_RESULT_CREDENTIALS);
    mongo_link_destroy(link);
    (void)close(fd);
}

/* A certificate and its key, which has the passphrase "secret". */
static void write_client(const char *name) {
    char passphrase[] = "secret";
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    BIO *bio = BIO_new_file(name, "w");
    assert_true(key != NULL && certificate != NULL && bio != NULL);
    assert_non_null(X509_gmtime_adj(X509_getm_notBefore(certificate), 0));
    assert_non_null(X509_gmtime_adj(X509_getm_notAfter(certificate), 3600));
    assert_int_equal(X509_set_pubkey(certificate, key), 1);
    assert_true(X509_sign(certificate, key, EVP_sha256()) > 0);
    assert_int_equal(PEM_write_bio_X509(bio, certificate), 1);
    assert_int_equal(
        PEM_write_bio_PrivateKey(bio, key, EVP_aes_256_cbc(), NULL, 0, NULL, passphrase), 1);
    BIO_free(bio);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

/* Nobody is asked for the passphrase: the URI names it, or the key counts as not there. */
TEST(a_passphrase_is_named_or_missing, setup, teardown) {
#define PASSWORD "&tlsCertificateKeyFilePassword=file:"
    static const struct {
        const char *options, *words; /* "": the member is asked, and hangs */
        enum mongo_result result;
        enum mongo_login_fault fault;
    } rows[] = {
        {"", "client.pem is encrypted: write it without a passphrase", MONGO_RESULT_KEY_ENCRYPTED,
         LOGIN_FAULT_NO_PASSPHRASE},
        {PASSWORD "right", "", MONGO_RESULT_TIMEOUT, LOGIN_FAULT_NONE},
        {PASSWORD "wrong", "client.pem: the passphrase doesn't open it", MONGO_RESULT_KEY_ENCRYPTED,
         LOGIN_FAULT_WRONG_PASSPHRASE},
        {PASSWORD "empty", "/empty is empty", MONGO_RESULT_CREDENTIALS,
         LOGIN_FAULT_PASSPHRASE_SECRET},
        {PASSWORD "none", "/none", MONGO_RESULT_CREDENTIALS, LOGIN_FAULT_PASSPHRASE_SECRET},
        {"&tlsCAFile=right", "right isn't valid PEM", MONGO_RESULT_CREDENTIALS,
         LOGIN_FAULT_CA_FILE},
    };
    char directory[] = "/tmp/noctua-mongo-XXXXXX";
    struct mongo_target target = {.timeout_ms = TIMEOUT_MS};
    int fd = open_silent(target.host);
    assert_true(mkdtemp(directory) != NULL && chdir(directory) == 0);
    write_client("client.pem");
    write_text("right", "secret\n");
    write_text("wrong", "other\n");
    write_text("empty", "");
    (void)TEXT_COPY(target.secrets, directory);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct answer told = {0};
        (void)snprintf(target.uri, sizeof target.uri,
                       "mongodb://a/?replicaSet=rs0&tls=true&tlsCertificateKeyFile=client.pem%s",
                       rows[i].options);
        struct mongo_link *link = mongo_link_create(client, &target);
        ask(link, 20000, &told);
        wait_for(&told);
        if (told.result != rows[i].result || told.fault != rows[i].fault ||
            strstr(told.detail, rows[i].words) == NULL) {
            fail_msg("%s: %s, %s", rows[i].options, mongo_result_text(told.result), told.detail);
        }
        mongo_link_destroy(link);
    }
    assert_true(chdir("/") == 0 && remove_tree(directory) == 0);
    (void)close(fd);
}

/* What a member hears first, as text: a hello that names whom it will log in, or a TLS handshake.
 */
static void hear_first(const char *options, char *heard, size_t size) {
    struct mongo_target target = {.timeout_ms = TIMEOUT_MS};
    struct answer answer = {0};
    int fd = open_silent(target.host);
    (void)snprintf(target.uri, sizeof target.uri, "mongodb://a/%s", options);
    (void)TEXT_COPY(target.credentials, "env:NOCTUA_TEST_LOGIN");
    struct mongo_link *link = mongo_link_create(client, &target);
    ask(link, 20000, &answer);
    wait_for(&answer);
    int connection = accept(fd, NULL, NULL);
    ssize_t length = recv(connection, heard, size - 1, 0);
    assert_true(length > 0);
    for (ssize_t i = 0; i < length; i++) {
        if (heard[i] == '\0') {
            heard[i] = ' ';
        }
    }
    heard[length] = '\0';
    mongo_link_destroy(link);
    (void)close(connection);
    (void)close(fd);
}

TEST(a_member_is_spoken_to_as_the_uri_says, setup, teardown) {
    static const struct {
        const char *options, *words; /* NULL: TLS */
    } rows[] = {
        {"?replicaSet=rs0", "admin.noctua"},
        {"shop?replicaSet=rs0", "shop.noctua"},
        {"shop?replicaSet=rs0&authSource=people", "people.noctua"},
        {"?replicaSet=rs0&tls=true", NULL},
        {"?replicaSet=rs0&tlsCAFile=/etc/ssl/certs/ca-certificates.crt", NULL},
        {"?replicaSet=rs0&tlsInsecure=true", NULL},
    };
    char heard[4096];
    assert_int_equal(setenv("NOCTUA_TEST_LOGIN", "noctua:secret", 1), 0);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        hear_first(rows[i].options, heard, sizeof heard);
        bool is_tls = heard[0] == 0x16;
        bool good = rows[i].words == NULL ? is_tls : strstr(heard, rows[i].words) != NULL;
        if (!good) {
            fail_msg("%s: %s", rows[i].options, is_tls ? "TLS" : heard);
        }
    }
}
