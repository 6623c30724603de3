/* The CA, and what tls_identity_load says about every kind of bad directory. */
#include "kit.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "pki/pki.h"

enum { PATH_BYTES = 512 };

static int64_t shift_ms;

static uint64_t shifted_wall_ms(void *context) {
    (void)context;
    return (uint64_t)((int64_t)clock_wall_ms(&clock_system) + shift_ms);
}

static const struct clock shifted_clock = {.wall_ms = shifted_wall_ms};

static struct pki open_pki(const char *name) {
    static char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s", kit_directory(name));
    return (struct pki){.directory = path, .clock = &shifted_clock};
}

static const char *file(const char *directory, const char *name) {
    static char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", kit_directory(directory), name);
    return path;
}

/* `mode` is that of fopen: "w" replaces the target, and "a" appends to it. */
static void transfer(const char *from_directory, const char *from, const char *to_directory,
                     const char *to, const char *mode) {
    char bytes[16384];
    FILE *source = fopen(file(from_directory, from), "r");
    assert_non_null(source);
    size_t size = fread(bytes, 1, sizeof bytes, source);
    (void)fclose(source);
    FILE *target = fopen(file(to_directory, to), mode);
    assert_non_null(target);
    assert_int_equal(fwrite(bytes, 1, size, target), size);
    assert_int_equal(fchmod(fileno(target), 0600), 0);
    (void)fclose(target);
}

static void copy(const char *from_directory, const char *from, const char *to_directory,
                 const char *to) {
    transfer(from_directory, from, to_directory, to, "w");
}

/* A fresh directory `to` with node n1's files. */
static void copy_node(const char *to) {
    (void)mkdir(kit_directory(to), 0700);
    copy("n1", "ca.pem", to, "ca.pem");
    copy("n1", "crl.pem", to, "crl.pem");
    copy("n1", "node.pem", to, "node.pem");
    copy("n1", "node.key", to, "node.key");
}

static void expect_load(const char *name, enum error_code code, const char *words) {
    struct tls_identity *identity = NULL;
    struct error error = {.message = ""};
    enum error_code got =
        tls_identity_load(kit_directory(name), TLS_KIND_NODE, "alpha", &identity, &error);
    if (got != code || (code != ERROR_OK && strstr(error.message, words) == NULL)) {
        print_error("%s: code %d (%s), wanted '%s'\n", name, (int)got, error.message, words);
        fail();
    }
    assert_true((identity != NULL) == (code == ERROR_OK));
    tls_identity_unref(identity);
}

TEST(test_load_good) {
    copy_node("good");
    struct tls_identity *identity = kit_load("good", TLS_KIND_NODE);
    const struct tls_peer *self = tls_identity_self(identity);
    assert_int_equal(self->kind, TLS_KIND_NODE);
    assert_int_equal(self->role, TLS_ROLE_NONE);
    assert_string_equal(self->cluster, "alpha");
    assert_string_equal(self->name, "n1");
    uint64_t now_ms = clock_wall_ms(&clock_system);
    assert_int_equal(tls_identity_days_left(identity, now_ms), 9);
    assert_int_equal(tls_identity_days_left(identity, now_ms + UINT64_C(10) * KIT_DAY_MS), -1);
    struct tls_identity *again = tls_identity_ref(identity);
    tls_identity_unref(identity);
    assert_string_equal(tls_identity_self(again)->name, "n1");
    tls_identity_unref(again);
    tls_identity_unref(NULL);

    struct tls_identity *alice = kit_load("alice", TLS_KIND_USER);
    assert_int_equal(tls_identity_self(alice)->kind, TLS_KIND_USER);
    assert_int_equal(tls_identity_self(alice)->role, TLS_ROLE_OPERATOR);
    assert_string_equal(tls_identity_self(alice)->name, "alice");
    tls_identity_unref(alice);
}

TEST(test_load_bad_files) {
    static const char *const files[] = {"ca.pem", "node.pem", "node.key"};
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        copy_node("bad");
        assert_int_equal(unlink(file("bad", files[i])), 0);
        expect_load("bad", ERROR_NOT_FOUND, files[i]);
    }
    static const char *const all[] = {"ca.pem", "crl.pem", "node.pem", "node.key"};
    for (size_t i = 0; i < ARRAY_LENGTH(all); i++) {
        copy_node("bad");
        write_text(file("bad", all[i]),
                   "-----BEGIN CERTIFICATE-----\nnot base64\n-----END CERTIFICATE-----\n");
        expect_load("bad", ERROR_INVALID, all[i]);
    }
    copy_node("bad");
    assert_int_equal(unlink(file("bad", "crl.pem")), 0);
    expect_load("bad", ERROR_OK, "");
    copy_node("bad");
    assert_int_equal(chmod(file("bad", "node.key"), 0644), 0);
    expect_load("bad", ERROR_INVALID, "chmod 600");
}

static void copy_as_secret(const char *source, const char *stem, const char *target) {
    char certificate[16], key[16];
    (void)snprintf(certificate, sizeof certificate, "%s.pem", stem);
    (void)snprintf(key, sizeof key, "%s.key", stem);
    (void)mkdir(kit_directory(target), 0700);
    copy(source, "ca.pem", target, "ca.crt");
    copy(source, certificate, target, "tls.crt");
    copy(source, key, target, "tls.key");
}

TEST(test_the_names_of_a_kubernetes_secret) {
    static const char *const files[] = {"ca.crt", "tls.crt", "tls.key"};
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        copy_as_secret("n1", "node", "secret");
        expect_load("secret", ERROR_OK, "");
        assert_int_equal(unlink(file("secret", files[i])), 0);
        expect_load("secret", ERROR_NOT_FOUND, files[i]);
    }
    copy("n2", "node.key", "secret", "tls.key");
    expect_load("secret", ERROR_INVALID, "tls.key doesn't belong to tls.crt");
    assert_false(tls_directory_may_hold(kit_directory("secret"), TLS_KIND_USER));
    copy_as_secret("alice", "user", "secret");
    expect_load("secret", ERROR_INVALID, "tls.crt is a user's certificate");
    assert_true(tls_directory_may_hold(kit_directory("secret"), TLS_KIND_USER));
    tls_identity_unref(kit_load("secret", TLS_KIND_USER));
}

static bool hides_another(const char *directory) {
    struct tls_identity *identity = kit_load(directory, TLS_KIND_NODE);
    bool hides = tls_identity_hides_another(identity);
    assert_int_equal(tls_identity_days_left(identity, clock_wall_ms(&clock_system)), 9);
    tls_identity_unref(identity);
    return hides;
}

TEST(test_our_own_names_take_precedence) {
    copy_node("both");
    copy("n2", "node.pem", "both", "node.pem");
    copy("n2", "node.key", "both", "node.key");
    copy_as_secret("n2", "node", "both");
    assert_false(hides_another("both"));
    copy_as_secret("alice", "user", "both");
    assert_false(hides_another("both"));
    copy_as_secret("foreign", "node", "both");
    assert_true(hides_another("both"));
    assert_int_equal(unlink(file("both", "node.key")), 0);
    expect_load("both", ERROR_NOT_FOUND, "node.key");
}

TEST(test_the_stamp_follows_every_file) {
    static const char *const files[] = {"ca.pem", "crl.pem", "node.pem", "node.key",
                                        "ca.crt", "tls.crt", "tls.key"};
    copy_node("stamped");
    struct tls_identity *identity = kit_load("stamped", TLS_KIND_NODE);
    uint64_t stamp = tls_identity_stamp(identity);
    tls_identity_unref(identity);
    write_text(file("stamped", "node.pem.new"), "not yet in its place");
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        assert_true(tls_directory_stamp(kit_directory("stamped"), TLS_KIND_NODE) == stamp);
        write_text(file("stamped", files[i]), "changed");
        uint64_t next = tls_directory_stamp(kit_directory("stamped"), TLS_KIND_NODE);
        assert_true(next != stamp);
        stamp = next;
    }
}

/* Checks what may follow *running, and puts it in its place if it may. */
static void expect_successor(struct tls_identity **running, const char *refusal) {
    struct tls_identity *next = kit_load("next", TLS_KIND_NODE);
    struct error error = {.message = ""};
    bool may = tls_identity_check_successor(*running, next, &error) == ERROR_OK;
    assert_true(may == (refusal == NULL));
    assert_true(refusal == NULL || strstr(error.message, refusal) != NULL);
    tls_identity_unref(may ? *running : next);
    *running = may ? next : *running;
}

TEST(test_what_may_replace_an_identity_without_a_person) {
    struct tls_identity *running = kit_load("n1", TLS_KIND_NODE);
    copy_node("next");
    expect_successor(&running, NULL);
    assert_int_equal(unlink(file("next", "crl.pem")), 0);
    expect_successor(&running, "crl.pem is missing");
    tls_identity_unref(running);
    running = kit_load("next", TLS_KIND_NODE);
    copy("foreign", "ca.pem", "next", "ca.pem");
    copy("foreign", "node.pem", "next", "node.pem");
    copy("foreign", "node.key", "next", "node.key");
    expect_successor(&running, "other nodes would probably refuse it");

    /* A CA is replaced in three steps: trust both, change the certificate, trust the new one. */
    copy("n1", "node.pem", "next", "node.pem");
    copy("n1", "node.key", "next", "node.key");
    transfer("n1", "ca.pem", "next", "ca.pem", "a");
    expect_successor(&running, NULL);
    copy("foreign", "node.pem", "next", "node.pem");
    copy("foreign", "node.key", "next", "node.key");
    expect_successor(&running, NULL);
    copy("foreign", "ca.pem", "next", "ca.pem");
    expect_successor(&running, NULL);
    tls_identity_unref(running);
}

TEST(test_load_bad_content) {
    copy_node("bad");
    copy("n2", "node.key", "bad", "node.key");
    expect_load("bad", ERROR_INVALID, "node.key doesn't belong to node.pem");
    copy_node("bad");
    copy("foreign", "node.pem", "bad", "node.pem");
    expect_load("bad", ERROR_DENIED, "not signed by our CA");
    copy_node("bad");
    copy("foreign", "crl.pem", "bad", "crl.pem");
    expect_load("bad", ERROR_INVALID, "crl.pem: not signed");
    copy_node("bad");
    copy("n2", "node.pem", "bad", "ca.pem");
    expect_load("bad", ERROR_INVALID, "not a CA's");
    copy_node("bad");
    copy("alice", "user.pem", "bad", "node.pem");
    copy("alice", "user.key", "bad", "node.key");
    expect_load("bad", ERROR_INVALID, "user's certificate");
    copy_node("bad");
    copy("revoked", "node.pem", "bad", "node.pem");
    copy("revoked", "node.key", "bad", "node.key");
    expect_load("bad", ERROR_DENIED, "revoked");
    expect_load("expired", ERROR_DENIED, "expired");
    expect_load("beta", ERROR_INVALID, "cluster 'beta'");
    expect_load("no-such-directory", ERROR_NOT_FOUND, "ca.pem");
}

/* During a change of the CA both are believed. */
/* The file's other objects must not be lost in silence: one may be the list that revokes. */
TEST(test_load_damaged_behind_good) {
    static const struct {
        const char *name, *type;
    } files[] = {{"ca.pem", "CERTIFICATE"}, {"crl.pem", "X509 CRL"}, {"node.pem", "CERTIFICATE"}};
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        copy_node("behind");
        FILE *to = fopen(file("behind", files[i].name), "a");
        assert_non_null(to);
        (void)fprintf(to, "-----BEGIN %s-----\nAAAA\n-----END %s-----\n", files[i].type,
                      files[i].type);
        assert_int_equal(fclose(to), 0);
        expect_load("behind", ERROR_INVALID, "is damaged");
    }
}

TEST(test_load_two_cas) {
    copy_node("two");
    assert_int_equal(unlink(file("two", "crl.pem")), 0);
    transfer("foreign", "ca.pem", "two", "ca.pem", "a");
    expect_load("two", ERROR_OK, "");
    copy("foreign", "node.pem", "two", "node.pem");
    copy("foreign", "node.key", "two", "node.key");
    expect_load("two", ERROR_OK, "");
}

/* A chain may stand in its file issuer first, as some authorities send it. */
TEST(test_load_a_chain_the_other_way_round) {
    copy_node("chain");
    copy("n1", "ca.pem", "chain", "node.pem");
    transfer("n1", "node.pem", "chain", "node.pem", "a");
    expect_load("chain", ERROR_OK, "");
}

TEST(test_uris) {
    static const struct {
        const char *uri;
        bool good;
    } table[] = {
        {"noctua://alpha/node/n1", true},
        {"noctua://alpha/user/alice?role=admin", true},
        {"noctua://alpha/user/alice?role=viewer", true},
        {"noctua://alpha/user/alice?role=operator&owner=platform", true},
        {"noctua://alpha/user/alice?role=operator&owner=platform&owner=web", true},
        {"noctua://alpha/user/alice?role=operator&owner=", false},
        {"noctua://alpha/user/alice?role=operator&owner=Web", false},
        {"noctua://alpha/user/alice?role=operator&owner=web,platform", false},
        {"noctua://alpha/user/alice?role=operator&owner=web&", false},
        {"noctua://alpha/user/alice?role=operator&other=web", false},
        {"noctua://alpha/user/alice?role=admin&owner=web", false},
        {"noctua://alpha/user/alice", false},
        {"noctua://alpha/user/alice?role=root", false},
        {"noctua://alpha/user/alice?role=", false},
        {"noctua://alpha/user/alice?role=adminx", false},
        {"noctua://alpha/user/alice?role=admin&x=1", false},
        {"noctua://alpha/user/?role=admin", false},
        {"noctua://alpha/node/", false},
        {"noctua://alpha/node/n1/", false},
        {"noctua://alpha/node/n1?role=admin", false},
        {"noctua://alpha/node/N1 ", false},
        {"noctua:///node/n1", false},
        {"noctua://alpha", false},
        {"noctua://alpha/other/n1", false},
        {"https://alpha/node/n1", false},
        {"", false},
    };
    struct error error;
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        struct tls_peer peer;
        bool good = tls_peer_parse_uri(table[i].uri, &peer, &error) == ERROR_OK;
        if (good != table[i].good) {
            fail_msg("%s", table[i].uri);
        }
    }
    struct tls_peer operator;
    assert_int_equal(
        tls_peer_parse_uri("noctua://alpha/user/a?role=operator&owner=platform&owner=web",
                           &operator, &error),
        ERROR_OK);
    assert_string_equal(operator.owners, "platform,web");
    assert_true(tls_owners_include(operator.owners, "web"));
    assert_true(tls_owners_include(operator.owners, "platform"));
    assert_false(tls_owners_include(operator.owners, "plat"));
    assert_false(tls_owners_include(operator.owners, "webs"));
    assert_false(tls_owners_include(operator.owners, ""));
    char long_name[300] = "noctua://alpha/node/";
    memset(long_name + strlen(long_name), 'n', 63);
    struct tls_peer peer;
    assert_int_equal(tls_peer_parse_uri(long_name, &peer, &error), ERROR_OK);
    long_name[strlen(long_name)] = 'n';
    assert_int_equal(tls_peer_parse_uri(long_name, &peer, &error), ERROR_INVALID);
}

static enum error_code issue_node(const struct pki *pki, const char *name, unsigned days,
                                  const char *directory, struct error *error) {
    return pki_issue_node(pki, name, NULL, 0, days, kit_directory(directory), NULL, error);
}

TEST(test_pki_keeps_what_exists) {
    struct error error;
    struct stat status;
    char serial[PKI_SERIAL_SIZE];
    struct pki pki = open_pki("fresh-ca");
    assert_int_equal(issue_node(&pki, "n1", 10, "out", &error), ERROR_NOT_FOUND);
    assert_non_null(strstr(error.message, "pki init"));
    pki.cluster = "gamma";
    assert_int_equal(pki_init(&pki, 100, &error), ERROR_OK);
    assert_int_equal(pki_init(&pki, 100, &error), ERROR_EXISTS);
    assert_int_equal(stat(file("fresh-ca", "ca.key"), &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    pki.cluster = NULL;
    assert_int_equal(pki_issue_node(&pki, "n1", NULL, 0, 10, kit_directory("out"), serial, &error),
                     ERROR_OK);
    assert_int_equal(strlen(serial), 32);
    assert_int_equal(stat(file("out", "node.key"), &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(issue_node(&pki, "n1", 10, "out", &error), ERROR_EXISTS);
    pki.overwrite = true;
    assert_int_equal(issue_node(&pki, "n1", 10, "out", &error), ERROR_OK);
    struct tls_identity *identity = kit_load("out", TLS_KIND_NODE);
    assert_string_equal(tls_identity_self(identity)->cluster, "gamma");
    tls_identity_unref(identity);
    /* Never another CA's trust over the one there. */
    struct pki other = open_pki("ca");
    assert_int_equal(
        pki_issue_user(&other, "bob", "viewer", NULL, 0, 10, kit_directory("out"), NULL, &error),
        ERROR_EXISTS);
}

TEST(test_pki_refuses) {
    static const char *const bad_names[] = {"", "N1", "a b", "n1\n", "../n1", "-n1", NULL};
    static const char *const injections[] = {"x,URI:noctua://alpha/node/n9", "a b", "", ".x", "é"};
    struct error error;
    struct pki pki = open_pki("ca");
    for (size_t i = 0; i < ARRAY_LENGTH(bad_names); i++) {
        assert_int_equal(issue_node(&pki, bad_names[i], 10, "no", &error), ERROR_INVALID);
        assert_int_equal(pki_issue_user(&pki, bad_names[i], "admin", NULL, 0, 10,
                                        kit_directory("no"), NULL, &error),
                         ERROR_INVALID);
    }
    for (size_t i = 0; i < ARRAY_LENGTH(injections); i++) {
        assert_int_equal(
            pki_issue_node(&pki, "n1", &injections[i], 1, 10, kit_directory("no"), NULL, &error),
            ERROR_INVALID);
    }
    assert_int_equal(
        pki_issue_user(&pki, "bob", "root", NULL, 0, 10, kit_directory("no"), NULL, &error),
        ERROR_INVALID);
    assert_int_equal(issue_node(&pki, "n1", 0, "no", &error), ERROR_INVALID);
    assert_int_equal(issue_node(&pki, "n1", 366, "no", &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "outlive"));
    assert_int_equal(access(file("no", "node.pem"), F_OK), -1);
}

TEST(test_revocation) {
    struct error error;
    char serial[PKI_SERIAL_SIZE];
    struct pki pki = open_pki("crl-ca");
    pki.cluster = "alpha";
    assert_int_equal(pki_init(&pki, 100, &error), ERROR_OK);
    assert_int_equal(pki_issue_node(&pki, "n1", NULL, 0, 10, kit_directory("x1"), serial, &error),
                     ERROR_OK);
    assert_int_equal(issue_node(&pki, "n2", 10, "x2", &error), ERROR_OK);
    assert_int_equal(pki_revoke(&pki, serial, NULL, &error), ERROR_OK);
    assert_int_equal(pki_revoke(&pki, serial, NULL, &error), ERROR_EXISTS);
    copy("crl-ca", "crl.pem", "x1", "crl.pem");
    copy("crl-ca", "crl.pem", "x2", "crl.pem");
    expect_load("x1", ERROR_DENIED, "revoked");
    expect_load("x2", ERROR_OK, "");
    /* Both stay on the list when it is made again. */
    assert_int_equal(pki_revoke(&pki, file("x2", "node.pem"), NULL, &error), ERROR_OK);
    assert_int_equal(pki_crl(&pki, 0, NULL, &error), ERROR_OK);
    copy("crl-ca", "crl.pem", "x1", "crl.pem");
    copy("crl-ca", "crl.pem", "x2", "crl.pem");
    expect_load("x1", ERROR_DENIED, "revoked");
    expect_load("x2", ERROR_DENIED, "revoked");
    assert_int_equal(pki_revoke(&pki, "neither", NULL, &error), ERROR_INVALID);
    assert_int_equal(pki_revoke(&pki, file("n1", "node.pem"), NULL, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "not signed by this CA"));
    /* A list that ran out refuses, and says what to do. */
    assert_int_equal(issue_node(&pki, "n3", 10, "x3", &error), ERROR_OK);
    expect_load("x3", ERROR_OK, "");
    shift_ms = -INT64_C(5) * KIT_DAY_MS;
    assert_int_equal(pki_crl(&pki, 2, NULL, &error), ERROR_OK);
    shift_ms = 0;
    copy("crl-ca", "crl.pem", "x3", "crl.pem");
    expect_load("x3", ERROR_INVALID, "pki crl");
}

int main(void) {
    return test_run_all(kit_setup, kit_teardown);
}
