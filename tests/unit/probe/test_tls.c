/* HTTPS checks: whom they trust, what they present, what name they ask for. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "../../support/unit_helpers.h"
#include <openssl/pem.h>

#include "base/text.h"
#include "scene.h"
#include "tls_server.h"

static struct scene scene;
static char directory[] = "/tmp/noctua-probe-XXXXXX";

/* Writes the key of <stem>.key again, with a passphrase. */
static void lock_key(const char *stem, bool old_form) {
    char path[64];
    char passphrase[] = "secret";
    (void)snprintf(path, sizeof path, "%s.key", stem);
    FILE *file = fopen(path, "r+");
    assert_non_null(file);
    EVP_PKEY *key = PEM_read_PrivateKey(file, NULL, NULL, NULL);
    BIO *bio = BIO_new_file(path, "w");
    int written =
        old_form ? PEM_write_bio_PrivateKey_traditional(bio, key, EVP_aes_256_cbc(), NULL, 0, NULL,
                                                        passphrase)
                 : PEM_write_bio_PrivateKey(bio, key, EVP_aes_256_cbc(), NULL, 0, NULL, passphrase);
    assert_int_equal(written, 1);
    BIO_free(bio);
    EVP_PKEY_free(key);
    (void)fclose(file);
}

/* Writes files one after the other, with a byte order mark and Windows' line ends. */
static void paste(const char *to, const char *const *from, size_t count) {
    char line[256];
    FILE *out = fopen(to, "w");
    assert_non_null(out);
    (void)fputs("\xef\xbb\xbf", out);
    for (size_t i = 0; i < count; i++) {
        FILE *in = fopen(from[i], "r");
        assert_non_null(in);
        while (fgets(line, sizeof line, in) != NULL) {
            (void)fprintf(out, "%.*s\r\n", (int)strcspn(line, "\n"), line);
        }
        (void)fclose(in);
    }
    (void)fclose(out);
}

static int make_files(void **state) {
    (void)state;
    struct authority ours;
    struct authority other;
    if (mkdtemp(directory) == NULL || chdir(directory) != 0) {
        return -1;
    }
    authority_make(&ours, "ours");
    authority_make(&other, "other");
    authority_write(&ours, "ca.pem");
    authority_write(&other, "other.pem");
    authority_issue(&ours, "good.test", 1, "good");
    authority_issue(&ours, "good.test", -2, "old");
    authority_issue(&ours, "127.0.0.1", 1, "ip");
    authority_issue(&ours, "client", 1, "client");
    authority_issue(&other, "client", 1, "alien");
    authority_issue(&ours, "service.test", 1, "local");
    authority_issue(&ours, "client", 1, "pkcs8");
    authority_issue(&ours, "client", 1, "old-form");
    authority_issue(&ours, "client", 1, "pipe");
    authority_issue(&ours, "client", 1, "mixed");
    lock_key("pkcs8", false);
    lock_key("old-form", true);
    if (unlink("pipe.key") != 0 || mkfifo("pipe.key", 0600) != 0 || unlink("mixed.key") != 0 ||
        link("client.key", "mixed.key") != 0 || link("good.key", "bare.pem") != 0) {
        return -1;
    }
    paste("pasted.pem", (const char *const[]){"ca.pem", "client.pem"}, 2);
    paste("pasted.key", (const char *const[]){"client.key"}, 1);
    authority_finish(&ours);
    authority_finish(&other);
    return 0;
}

static int remove_files(void **state) {
    (void)state;
    return chdir("/") != 0 || remove_tree(directory) != 0;
}

struct row {
    const char *what;
    const char *stem, *client_ca; /* the server's */
    const char *host, *ca_file, *client, *server_name;
    bool insecure;
    enum probe_result_code code;
    const char *sni; /* as the server saw it; NULL: it saw no request */
};

static const struct row rows[] = {
    {"trusted", "good", NULL, "good.test", "ca.pem", "", "", false, PROBE_OK, "good.test"},
    {"a trailing dot", "good", NULL, "good.test.", "ca.pem", "", "", false, PROBE_OK, "good.test"},
    {"an address", "ip", NULL, "127.0.0.1", "ca.pem", "", "", false, PROBE_OK, ""},
    {"another authority", "good", NULL, "good.test", "other.pem", "", "", false, PROBE_TLS_VERIFY,
     NULL},
    {"the machine's authorities", "good", NULL, "good.test", "", "", "", false, PROBE_TLS_VERIFY,
     NULL},
    {"expired", "old", NULL, "good.test", "ca.pem", "", "", false, PROBE_TLS_VERIFY, NULL},
    {"for another name", "good", NULL, "good2.test", "ca.pem", "", "", false, PROBE_TLS_VERIFY,
     NULL},
    {"name for an address", "good", NULL, "127.0.0.1", "ca.pem", "", "", false, PROBE_TLS_VERIFY,
     NULL},
    {"insecure", "old", NULL, "good2.test", "other.pem", "", "", true, PROBE_OK, "good2.test"},
    {"server name for a host", "local", NULL, "good.test", "ca.pem", "", "service.test", false,
     PROBE_OK, "service.test"},
    {"server name for an address", "local", NULL, "127.0.0.1", "ca.pem", "", "service.test", false,
     PROBE_OK, "service.test"},
    {"wrong server name", "good", NULL, "good.test", "ca.pem", "", "service.test", false,
     PROBE_TLS_VERIFY, NULL},
    {"client certificate", "good", "ca.pem", "good.test", "ca.pem", "client", "", false, PROBE_OK,
     "good.test"},
    {"client certificate behind its issuer's, all pasted", "good", "ca.pem", "good.test",
     "pasted.pem", "pasted", "", false, PROBE_OK, "good.test"},
    {"client certificate missing", "good", "ca.pem", "good.test", "ca.pem", "", "", false,
     PROBE_TLS, NULL},
    {"client certificate of another", "good", "ca.pem", "good.test", "ca.pem", "alien", "", false,
     PROBE_TLS, NULL},
    {"client certificate that is not there", "good", "ca.pem", "good.test", "ca.pem", "none", "",
     false, PROBE_CERT_MISSING, NULL},
    {"client key with a passphrase", "good", "ca.pem", "good.test", "ca.pem", "pkcs8", "", false,
     PROBE_KEY_ENCRYPTED, NULL},
    {"client key with a passphrase, old form", "good", "ca.pem", "good.test", "ca.pem", "old-form",
     "", false, PROBE_KEY_ENCRYPTED, NULL},
    {"client key that is a pipe", "good", "ca.pem", "good.test", "ca.pem", "pipe", "", false,
     PROBE_KEY_FILE, NULL},
    {"client key of another certificate", "good", "ca.pem", "good.test", "ca.pem", "mixed", "",
     false, PROBE_KEY_OTHER, NULL},
    {"authorities that are not there", "good", NULL, "good.test", "none.pem", "", "", false,
     PROBE_CA_MISSING, NULL},
    {"authorities without a certificate", "good", NULL, "good.test", "bare.pem", "", "", false,
     PROBE_CA_FILE, NULL},
};

static void run_row(const struct row *row) {
    struct tls_server server = {.stem = row->stem, .client_ca = row->client_ca};
    char server_name[256];
    char request[1024];
    scene_prepare(&scene);
#ifdef __SANITIZE_THREAD__
    /* Under ThreadSanitizer, parsing the machine's authorities blocks the loop for over 1 s. */
    scene.options.stall_ms = row->ca_file[0] == '\0' ? SCENE_LIMIT_MS : PROBE_STALL_MS;
#endif
    scene_open_engine(&scene);
    tls_server_start(&server, "127.0.0.1", 0);
    struct probe_target target =
        scene_target(PROBE_TYPE_HTTPS, "web", "https://%s:%u/", row->host, server.port);
    target.timeout_ms = 5000;
    target.insecure = row->insecure;
    (void)TEXT_COPY(target.ca_file, row->ca_file);
    (void)TEXT_COPY(target.server_name, row->server_name);
    if (row->client[0] != '\0') {
        (void)snprintf(target.cert_file, sizeof target.cert_file, "%s.pem", row->client);
        (void)snprintf(target.key_file, sizeof target.key_file, "%s.key", row->client);
    }
    scene_configure(&scene, &target, 1);
    SCENE_WAIT(&scene, scene.record_count >= 3);
    tls_server_last(&server, server_name, request);
    for (uint32_t i = 0; i < scene.record_count; i++) {
        if (scene.records[i].code != row->code) {
            fail_msg("%s: %s, not %s", row->what, probe_result_text(scene.records[i].code),
                     probe_result_text(row->code));
        }
    }
    if (row->sni == NULL) {
        assert_int_equal(atomic_load(&server.request_count), 0);
    } else {
        char host[300];
        (void)snprintf(host, sizeof host, "\r\nHost: %.*s:%u\r\n", (int)strcspn(row->host, "\r"),
                       row->host, server.port);
        assert_string_equal(server_name, row->sni);
        if (row->host[strlen(row->host) - 1] != '.' && strstr(request, host) == NULL) {
            fail_msg("%s: %s", row->what, request);
        }
        /* Each probe checks the certificate anew. */
        assert_int_equal(atomic_load(&server.resumed_count), 0);
    }
    scene_close(&scene);
    tls_server_stop(&server);
}

TEST(test_rows) {
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        run_row(&rows[i]);
    }
}

/* What a person puts right counts at the next probe, without a restart. */
TEST(test_key_written_anew) {
    struct tls_server server = {.stem = "good", .client_ca = "ca.pem"};
    scene_open(&scene);
    tls_server_start(&server, "127.0.0.1", 0);
    struct probe_target target =
        scene_target(PROBE_TYPE_HTTPS, "web", "https://good.test:%u/", server.port);
    target.timeout_ms = 5000;
    (void)TEXT_COPY(target.ca_file, "ca.pem");
    (void)TEXT_COPY(target.cert_file, "client.pem");
    (void)TEXT_COPY(target.key_file, "now.key");
    assert_int_equal(link("pkcs8.key", "now.key"), 0);
    scene_configure(&scene, &target, 1);
    SCENE_WAIT(&scene, scene_result_count(&scene, "web") >= 1);
    assert_int_equal(scene_last(&scene, "web")->code, PROBE_KEY_ENCRYPTED);
    assert_int_equal(link("client.key", "next.key"), 0);
    assert_int_equal(rename("next.key", "now.key"), 0);
    SCENE_WAIT(&scene, scene_last(&scene, "web")->code == PROBE_OK);
    scene_close(&scene);
    tls_server_stop(&server);
    assert_int_equal(unlink("now.key"), 0);
}

TEST(test_no_tls) {
    struct tls_server plain = {.stem = "good", .plain = true};
    struct tls_server silent = {.stem = "good", .silent = true};
    scene_open(&scene);
    tls_server_start(&plain, "127.0.0.1", 0);
    tls_server_start(&silent, "127.0.0.1", 0);
    struct probe_target targets[] = {
        scene_target(PROBE_TYPE_HTTPS, "plain", "https://127.0.0.1:%u/", plain.port),
        scene_target(PROBE_TYPE_HTTPS, "silent", "https://127.0.0.1:%u/", silent.port),
    };
    targets[1].timeout_ms = 200;
    /* Parsing the machine's authorities could take longer than the timeouts. */
    (void)TEXT_COPY(targets[0].ca_file, "ca.pem");
    (void)TEXT_COPY(targets[1].ca_file, "ca.pem");
    scene_configure(&scene, targets, 2);
    SCENE_WAIT(&scene, scene_result_count(&scene, "plain") >= 2);
    SCENE_WAIT(&scene, scene_result_count(&scene, "silent") >= 2);
    assert_int_equal(scene_last(&scene, "plain")->code, PROBE_TLS);
    assert_int_equal(scene_last(&scene, "silent")->code, PROBE_TIMEOUT);
    scene_close(&scene);
    tls_server_stop(&plain);
    tls_server_stop(&silent);
}

/* Two regions under one server name and port, kept alive in one shard: each check must reach its
 * own region. */
TEST(test_one_name_two_regions) {
    struct tls_server east = {.stem = "local", .keeps = true};
    struct tls_server west = {.stem = "local", .keeps = true};
    scene_open(&scene);
    tls_server_start(&east, "127.0.0.1", 0);
    tls_server_start(&west, "127.0.0.2", east.port);
    struct probe_target targets[] = {
        scene_target(PROBE_TYPE_HTTPS, "east", "https://127.0.0.1:%u/east", east.port),
        scene_target(PROBE_TYPE_HTTPS, "west", "https://127.0.0.2:%u/west", east.port),
    };
    for (size_t i = 0; i < 2; i++) {
        (void)TEXT_COPY(targets[i].server_name, "service.test");
        (void)TEXT_COPY(targets[i].ca_file, "ca.pem");
        targets[i].keep_alive = true;
        targets[i].timeout_ms = 5000;
    }
    scene_configure(&scene, targets, 2);
    for (size_t i = 0; i < 2; i++) {
        SCENE_WAIT(&scene, scene_result_count(&scene, targets[i].check) >= 5);
        assert_int_equal(scene_last(&scene, targets[i].check)->code, PROBE_OK);
    }
    char name[256];
    char request[1024];
    tls_server_last(&east, name, request);
    assert_true(text_starts_with(request, "GET /east"));
    tls_server_last(&west, name, request);
    assert_true(text_starts_with(request, "GET /west"));
    assert_true(atomic_load(&east.request_count) >= 5 && atomic_load(&west.request_count) >= 5);
    assert_int_equal(atomic_load(&east.accept_count), 1);
    assert_int_equal(atomic_load(&west.accept_count), 1);
    scene_close(&scene);
    tls_server_stop(&east);
    tls_server_stop(&west);
}

int main(void) {
    return test_run_all(make_files, remove_files);
}
