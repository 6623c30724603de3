/* A request's own TLS: whom it trusts, what it presents, what name it asks for, and by which way it
 * goes. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "../../support/unit_helpers.h"
#include <openssl/pem.h>

#include "../probe/tls_server.h"
#include "base/file.h"
#include "base/text.h"
#include "http/client.h"
#include "stub_server.h"

static char directory[] = "/tmp/noctua-tls-XXXXXX";
static const char *const stems[] = {"server", "client"};

static struct {
    uv_loop_t loop;
    struct http_client *http;
    struct tls_server server;
    char *ca, *other_ca, *certificate, *key, *locked_key, *old_locked_key;
} test;

static struct outcome {
    bool done;
    struct error error;
    long status;
} outcome;

static char *load(const char *path) {
    char *text = NULL;
    size_t size_bytes = 0;
    assert_int_equal(file_read(path, 65536, &text, &size_bytes, NULL), ERROR_OK);
    assert_int_equal(unlink(path), 0);
    return text;
}

static char *lock_key(const char *pem, bool old_form) {
    BIO *in = BIO_new_mem_buf(pem, -1), *out = BIO_new(BIO_s_mem());
    EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, NULL, NULL);
    char passphrase[] = "secret", *text = NULL;
    int written =
        old_form ? PEM_write_bio_PrivateKey_traditional(out, key, EVP_aes_256_cbc(), NULL, 0, NULL,
                                                        passphrase)
                 : PEM_write_bio_PrivateKey(out, key, EVP_aes_256_cbc(), NULL, 0, NULL, passphrase);
    assert_int_equal(written, 1);
    long size_bytes = BIO_get_mem_data(out, &text);
    char *copy = calloc(1, (size_t)size_bytes + 1); /* there is no NUL behind it */
    assert_non_null(copy);
    memcpy(copy, text, (size_t)size_bytes);
    EVP_PKEY_free(key);
    BIO_free(in);
    BIO_free(out);
    return copy;
}

static int make_files(void **state) {
    (void)state;
    struct authority ours, other;
    (void)signal(SIGPIPE, SIG_IGN); /* as in noctuad */
    if (mkdtemp(directory) == NULL || chdir(directory) != 0) {
        return -1;
    }
    authority_make(&ours, "ours");
    authority_make(&other, "other");
    authority_write(&ours, "ca.pem");
    authority_write(&other, "other.pem");
    authority_issue(&ours, "api.test", 1, stems[0]);
    authority_issue(&ours, "noctua", 1, stems[1]);
    test.other_ca = load("other.pem");
    test.certificate = load("client.pem");
    test.key = load("client.key");
    test.locked_key = lock_key(test.key, false);
    test.old_locked_key = lock_key(test.key, true);
    authority_finish(&ours);
    authority_finish(&other);
    return uv_loop_init(&test.loop);
}

static int remove_files(void **state) {
    (void)state;
    char *const texts[] = {test.ca,  test.other_ca,   test.certificate,
                           test.key, test.locked_key, test.old_locked_key};
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        free(texts[i]);
    }
    unlink("server.pem");
    unlink("server.key");
    return rmdir(directory) | uv_loop_close(&test.loop);
}

static void start_server(const char *client_ca) {
    test.server = (struct tls_server){.stem = stems[0], .client_ca = client_ca};
    tls_server_start(&test.server, "127.0.0.1", 0);
}

static int set_up(void **state) {
    (void)state;
    unsetenv("https_proxy");
    test.http = http_client_create(&test.loop, &clock_system, NULL);
    return 0;
}

static void on_closed(void *context) {
    *(bool *)context = true;
}

static int tear_down(void **state) {
    (void)state;
    bool closed = false;
    http_client_close(test.http, on_closed, &closed);
    run_until(&test.loop, &closed);
    uv_run(&test.loop, UV_RUN_DEFAULT);
    return 0;
}

static void on_response(void *context, const struct http_response *response) {
    (void)context;
    outcome = (struct outcome){true, response->error, response->status};
}

static void call(const char *host, const struct http_tls *tls) {
    char url[128];
    (void)snprintf(url, sizeof url, "https://%s:%u/version", host, test.server.port);
    struct http_request request = {.method = "GET",
                                   .url = url,
                                   .timeout_ms = 5000,
                                   .connect_timeout_ms = 5000,
                                   .effect = true,
                                   .tls = tls};
    outcome.done = false;
    http_client_send(test.http, &request, on_response, NULL);
    run_until(&test.loop, &outcome.done);
}

static void assert_good(const struct http_tls *tls) {
    call("127.0.0.1", tls);
    assert_string_equal(outcome.error.message, "");
    assert_int_equal(outcome.status, 200);
}

static void assert_fails(const struct http_tls *tls, enum error_code code, const char *words) {
    call("127.0.0.1", tls);
    assert_int_equal(outcome.error.code, code);
    assert_says(outcome.error.message, words);
}

TEST(test_names_and_authorities, set_up, tear_down) {
    char name[256], request[1024], host[64];
    start_server(NULL);
    test.ca = load("ca.pem");
    struct http_tls tls = {.ca = test.ca, .server_name = "api.test"};
    assert_good(&tls);
    tls_server_last(&test.server, name, request);
    assert_string_equal(name, "api.test");
    (void)snprintf(host, sizeof host, "Host: 127.0.0.1:%u\r\n", test.server.port);
    assert_non_null(strstr(request, host));
    assert_non_null(strstr(request, "GET /version HTTP/1.1\r\n"));
    tls.server_name = NULL;
    assert_fails(&tls, ERROR_DENIED, "127.0.0.1");
    tls.server_name = "api..test/ x";
    assert_fails(&tls, ERROR_INVALID, "'api..test/ x' is no name of a server");
    tls = (struct http_tls){.ca = test.other_ca, .server_name = "api.test"};
    assert_fails(&tls, ERROR_DENIED, "certificate");
    tls.ca = NULL; /* the system's authorities */
    assert_fails(&tls, ERROR_DENIED, "certificate");
    tls = (struct http_tls){.insecure = true};
    assert_good(&tls);
    tls = (struct http_tls){.ca = "no PEM"};
    assert_fails(&tls, ERROR_DENIED, "");
    tls_server_stop(&test.server);
}

TEST(test_client_certificate, set_up, tear_down) {
    FILE *file = fopen("ca.pem", "w");
    assert_true(file != NULL && fputs(test.ca, file) >= 0 && fclose(file) == 0);
    start_server("ca.pem");
    struct http_tls tls = {
        .ca = test.ca, .server_name = "api.test", .certificate = test.certificate, .key = test.key};
    assert_good(&tls);
    tls.certificate = tls.key = NULL;
    call("127.0.0.1", &tls);
    assert_int_not_equal(outcome.error.code, ERROR_OK);
    tls.certificate = test.certificate;
    tls.key = test.locked_key; /* nobody is asked for its passphrase */
    assert_fails(&tls, ERROR_DENIED, "the client key is encrypted: write it without a passphrase");
    tls.key = test.old_locked_key;
    assert_fails(&tls, ERROR_DENIED, "the client key is encrypted: write it without a passphrase");
    tls_server_stop(&test.server);
    assert_int_equal(unlink("ca.pem"), 0);
}

TEST(test_proxy, set_up, tear_down) {
    start_server(NULL);
    struct http_tls tls = {.ca = test.ca, .server_name = "api.test"};
    setenv("https_proxy", "http://127.0.0.1:1", 1);
    assert_good(&tls); /* loopback */
    setenv("no_proxy", "*", 1);
    tls.proxy = "http://127.0.0.1:1";
    assert_fails(&tls, ERROR_UNAVAILABLE, "127.0.0.1 port 1");
    assert_int_equal(unsetenv("no_proxy"), 0);
    tls_server_stop(&test.server);
}

int main(void) {
    return test_run_all(make_files, remove_files);
}
