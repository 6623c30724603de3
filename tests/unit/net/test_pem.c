/* PEM files as people have them: saved by an editor, in another order, or no PEM at all. And keys
 * with a passphrase: nobody is ever asked for it, by us or by a library. */
#include "kit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/text.h"
#include "net/pem.h"

static char directory[] = "/tmp/noctua-pem-XXXXXX";

#define NO_PEM                                                                                     \
    " isn't valid PEM: it may be DER or PKCS#12 (convert it with openssl), UTF-16 or with a "      \
    "NUL or byte order mark inside (save it as ASCII), or empty, cut off, indented or with "       \
    "changed "                                                                                     \
    "line ends (copy the original)"

enum form { FORM_BARE, FORM_PKCS8, FORM_PKCS8_DES, FORM_OLD, FORM_NONE };

static void write_key(const char *path, enum form form) {
    char passphrase[] = "secret";
    EVP_PKEY *key = EVP_EC_gen("P-256");
    BIO *bio = BIO_new_file(path, "w");
    int written = 1;
    assert_true(key != NULL && bio != NULL);
    switch (form) {
    case FORM_BARE:
        written = PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL);
        break;
    case FORM_PKCS8:
        written = PEM_write_bio_PrivateKey(bio, key, EVP_aes_256_cbc(), NULL, 0, NULL, passphrase);
        break;
    case FORM_PKCS8_DES:
        written = PEM_write_bio_PKCS8PrivateKey_nid(
            bio, key, NID_pbe_WithSHA1And3_Key_TripleDES_CBC, NULL, 0, NULL, passphrase);
        break;
    case FORM_OLD:
        written = PEM_write_bio_PrivateKey_traditional(bio, key, EVP_des_ede3_cbc(), NULL, 0, NULL,
                                                       passphrase);
        break;
    case FORM_NONE:
        written = BIO_puts(bio, "no key\n");
        break;
    }
    assert_true(written > 0);
    BIO_free(bio);
    EVP_PKEY_free(key);
}

TEST(keys_are_read_or_told) {
    static const struct {
        const char *passphrase, *words;
        enum form form;
        enum error_code code;
    } rows[] = {
        {NULL, "", FORM_BARE, ERROR_OK},
        {"secret", "", FORM_BARE, ERROR_OK},
        {NULL, "x.key is encrypted: write it without a passphrase", FORM_PKCS8, ERROR_DENIED},
        {NULL, "x.key is encrypted: write it without a passphrase", FORM_PKCS8_DES, ERROR_DENIED},
        {NULL, "x.key is encrypted: write it without a passphrase", FORM_OLD, ERROR_DENIED},
        {"secret", "", FORM_PKCS8, ERROR_OK},
        {"secret", "", FORM_PKCS8_DES, ERROR_OK},
        {"secret", "", FORM_OLD, ERROR_OK},
        {"wrong", "x.key: the passphrase doesn't open it", FORM_PKCS8, ERROR_DENIED},
        {"wrong", "x.key: the passphrase doesn't open it", FORM_OLD, ERROR_DENIED},
        {"", "x.key: the passphrase doesn't open it", FORM_PKCS8, ERROR_DENIED},
        {"", "x.key: the passphrase doesn't open it", FORM_OLD, ERROR_DENIED},
        {NULL, "x.key" NO_PEM, FORM_NONE, ERROR_INVALID},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        EVP_PKEY *key = NULL;
        struct error error = {0};
        write_key("x.key", rows[i].form);
        enum error_code code = pem_read_key("x.key", rows[i].passphrase, &key, &error);
        if (code != rows[i].code || !text_equal(error.message, rows[i].words) ||
            (key != NULL) != (code == ERROR_OK)) {
            fail_msg("row %zu: %d, %s", i, (int)code, error.message);
        }
        EVP_PKEY_free(key);
    }
    assert_int_equal(unlink("x.key"), 0);
}

TEST(what_is_no_file_is_not_waited_for) {
    EVP_PKEY *key = NULL;
    struct error error;
    assert_int_equal(mkfifo("pipe", 0600), 0);
    assert_int_equal(pem_read_key("pipe", NULL, &key, &error), ERROR_IO);
    assert_string_equal(error.message, "can't read pipe: it is not a regular file");
    assert_int_equal(unlink("pipe"), 0);
    assert_int_equal(pem_read_key("none", NULL, &key, &error), ERROR_NOT_FOUND);
}

/* --- what editors, mail and YAML make of a file --- */

struct holder {
    EVP_PKEY *key;
    X509 *certificate;
};

static void add_extension(X509 *certificate, int nid, const char *value) {
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, nid, value);
    assert_non_null(extension);
    assert_int_equal(X509_add_ext(certificate, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

/* issuer NULL: signs itself. */
static struct holder make_holder(const char *name, const struct holder *issuer, bool is_ca) {
    struct holder holder = {EVP_EC_gen("P-256"), X509_new()};
    X509_NAME *subject = X509_get_subject_name(holder.certificate);
    const struct holder *by = issuer != NULL ? issuer : &holder;
    assert_int_equal(X509_set_version(holder.certificate, X509_VERSION_3), 1);
    assert_int_equal(X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8,
                                                (const unsigned char *)name, -1, -1, 0),
                     1);
    assert_int_equal(
        X509_set_issuer_name(holder.certificate, X509_get_subject_name(by->certificate)), 1);
    assert_non_null(X509_gmtime_adj(X509_getm_notBefore(holder.certificate), 0));
    assert_non_null(X509_gmtime_adj(X509_getm_notAfter(holder.certificate), 3600));
    assert_int_equal(X509_set_pubkey(holder.certificate, holder.key), 1);
    add_extension(holder.certificate, NID_basic_constraints, is_ca ? "CA:TRUE" : "CA:FALSE");
    assert_true(X509_sign(holder.certificate, by->key, EVP_sha256()) > 0);
    return holder;
}

static void forget_holder(struct holder *holder) {
    EVP_PKEY_free(holder->key);
    X509_free(holder->certificate);
}

static void write_file(const char *path, const void *bytes, size_t size_bytes) {
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size_bytes, file), size_bytes);
    assert_int_equal(fclose(file), 0);
}

/* The text with `before` in front of each line and `behind` at its end. */
static void write_lines(const char *path, const char *head, const char *before, const char *behind,
                        const char *text) {
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    (void)fputs(head, file);
    for (const char *at = text; *at != '\0';) {
        size_t length = strcspn(at, "\n");
        (void)fprintf(file, "%s%.*s%s", before, (int)length, at, behind);
        at += length + (at[length] == '\n');
    }
    assert_int_equal(fclose(file), 0);
}

static void expect_refused(enum error_code wanted, const char *words) {
    X509 *certificate = NULL;
    EVP_PKEY *key = NULL;
    STACK_OF(X509) *chain = NULL;
    struct error errors[3];
    enum error_code codes[] = {pem_read_certificate("x.pem", &certificate, &errors[0]),
                               pem_read_key("x.pem", NULL, &key, &errors[1]),
                               pem_read_chain("x.pem", &chain, &errors[2])};
    for (size_t i = 0; i < ARRAY_LENGTH(codes); i++) {
        assert_int_equal(codes[i], wanted);
        assert_string_equal(errors[i].message, words);
    }
}

TEST(what_openssl_reads_is_read) {
    static const struct {
        const char *what, *head, *before, *behind;
        bool is_refused;
    } rows[] = {
        {"as OpenSSL writes it", "", "", "\n", false},
        {"a byte order mark", "\xef\xbb\xbf", "", "\n", false},
        {"Windows' line ends", "", "", "\r\n", false},
        {"both", "\xef\xbb\xbf", "", "\r\n", false},
        {"line ends that were converted twice", "", "", "\r\r\n", false},
        {"pasted from YAML", "key: |\n", "  ", "\n", true},
        {"an empty line behind each", "", "", "\n\n", true},
        {"blanks behind", "", "", "  \n", false},
        {"carriage returns alone", "", "", "\r", true},
        {"a block that is commented out", "# -----BEGIN X-----\n# -----END X-----\n", "", "\n",
         false},
        {"behind a good block", "-----BEGIN X-----\nAAAA\n-----END X-----\n", "\t", "\n", true},
        {"pasted from a web page", "", "\xc2\xa0\xc2\xa0", "\n", true},
        {"text in front", "Bag Attributes\n    friendlyName: caf\xc3\xa9\n\n", "", "\n", false},
        {"text in front that is no UTF-8", "friendlyName: caf\xe9\n\n", "", "\n", false},
    };
    struct holder holder = make_holder("holder", NULL, true);
    BIO *bio = BIO_new(BIO_s_mem());
    char passphrase[] = "secret";
    char *text = NULL;
    assert_int_equal(PEM_write_bio_X509(bio, holder.certificate), 1);
    assert_int_equal(PEM_write_bio_PrivateKey_traditional(bio, holder.key, EVP_aes_256_cbc(), NULL,
                                                          0, NULL, passphrase),
                     1);
    assert_int_equal(BIO_write(bio, "", 1), 1);
    assert_true(BIO_get_mem_data(bio, &text) > 0);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        X509 *certificate = NULL;
        EVP_PKEY *key = NULL;
        struct error error = {0};
        write_lines("x.pem", rows[i].head, rows[i].before, rows[i].behind, text);
        if (rows[i].is_refused) {
            expect_refused(ERROR_INVALID, "x.pem" NO_PEM);
            continue;
        }
        if (pem_read_certificate("x.pem", &certificate, &error) != ERROR_OK ||
            pem_read_key("x.pem", passphrase, &key, &error) != ERROR_OK) {
            fail_msg("%s: %s", rows[i].what, error.message);
        }
        assert_int_equal(X509_cmp(certificate, holder.certificate), 0);
        assert_true(pem_belongs(certificate, key));
        X509_free(certificate);
        EVP_PKEY_free(key);
    }
    BIO_free(bio);
    forget_holder(&holder);
    assert_int_equal(unlink("x.pem"), 0);
}

/* `write` is an i2d function; the file is x.pem. */
#define WRITE_DER(write, object)                                                                   \
    do {                                                                                           \
        unsigned char *bytes = NULL;                                                               \
        int size_bytes = write(object, &bytes);                                                    \
        assert_true(size_bytes > 0);                                                               \
        write_file("x.pem", bytes, (size_t)size_bytes);                                            \
        OPENSSL_free(bytes);                                                                       \
    } while (false)

TEST(what_is_no_pem_gets_the_likely_causes) {
    /* As PowerShell's >> appends to a file. */
    static const char utf16[] = "-----BEGIN X-----\nAAAA\n-----END X-----\n-\0-\0-\0-\0-\0B\0E\0";
    static const char *const texts[] = {
        "", "AAAA\n", "-----BEGIN CERTIFICATE-----\nAAAA\n",
        "-----BEGIN CERTIFICATE----- AAAA -----END CERTIFICATE-----\n"};
    struct holder holder = make_holder("holder", NULL, true);
    WRITE_DER(i2d_X509, holder.certificate);
    expect_refused(ERROR_INVALID, "x.pem" NO_PEM);
    WRITE_DER(i2d_PrivateKey, holder.key);
    expect_refused(ERROR_INVALID, "x.pem" NO_PEM);
    write_file("x.pem", utf16, sizeof utf16 - 1);
    expect_refused(ERROR_INVALID, "x.pem" NO_PEM);
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        write_file("x.pem", texts[i], strlen(texts[i]));
        expect_refused(ERROR_INVALID, "x.pem" NO_PEM);
    }
    assert_int_equal(truncate("x.pem", PEM_FILE_MAX_BYTES + 1), 0);
    expect_refused(ERROR_LIMIT, "x.pem: 1048577 bytes, at most 1048576 are read");
    forget_holder(&holder);
    assert_int_equal(unlink("x.pem"), 0);
}

TEST(a_block_of_another_kind_is_named) {
    static const char text[] = "-----BEGIN X-----\nAAAA\n-----END X-----\n";
    X509 *certificate = NULL;
    struct error error;
    write_file("x.pem", text, strlen(text));
    assert_int_equal(pem_read_certificate("x.pem", &certificate, &error), ERROR_INVALID);
    assert_string_equal(error.message, "x.pem: no certificate in it, but \"X\"");
    assert_int_equal(unlink("x.pem"), 0);
}

TEST(a_chain_is_in_any_order) {
    static const int orders[][3] = {{0, 1, 2}, {2, 1, 0}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}};
    struct holder holders[3];
    holders[2] = make_holder("root", NULL, true);
    holders[1] = make_holder("middle", &holders[2], true);
    holders[0] = make_holder("holder", &holders[1], false);
    for (size_t i = 0; i < ARRAY_LENGTH(orders); i++) {
        BIO *bio = BIO_new_file("x.pem", "w");
        STACK_OF(X509) *chain = NULL;
        struct error error;
        for (size_t j = 0; j < 3; j++) {
            assert_int_equal(PEM_write_bio_X509(bio, holders[orders[i][j]].certificate), 1);
        }
        BIO_free(bio);
        assert_int_equal(pem_read_chain("x.pem", &chain, &error), ERROR_OK);
        assert_int_equal(sk_X509_num(chain), 3);
        for (int j = 0; j < 3; j++) {
            assert_int_equal(X509_cmp(sk_X509_value(chain, j), holders[j].certificate), 0);
        }
        sk_X509_pop_free(chain, X509_free);
    }
    BIO *bio = BIO_new_file("x.pem", "w");
    STACK_OF(X509) *chain = NULL;
    struct error error;
    for (size_t i = 0; i <= PEM_CHAIN_MAX; i++) {
        assert_int_equal(PEM_write_bio_X509(bio, holders[0].certificate), 1);
    }
    BIO_free(bio);
    assert_int_equal(pem_read_chain("x.pem", &chain, &error), ERROR_LIMIT);
    assert_string_equal(error.message, "x.pem: more than 16 certificates");
    for (size_t i = 0; i < 3; i++) {
        forget_holder(&holders[i]);
    }
    assert_int_equal(unlink("x.pem"), 0);
}

/* As libcurl and libmongoc read a key; standard input is a pipe that stays silent. Where somebody
 * is asked, this hangs until the time-out of the test: OpenSSL catches every milder signal. */
TEST(no_library_asks) {
    static const enum form forms[] = {FORM_PKCS8, FORM_OLD};
    int silent[2];
    assert_int_equal(pipe(silent), 0);
    assert_true(dup2(silent[0], STDIN_FILENO) >= 0);
    pem_never_ask();
    for (size_t i = 0; i < ARRAY_LENGTH(forms); i++) {
        SSL_CTX *context = SSL_CTX_new(TLS_method());
        write_key("x.key", forms[i]);
        assert_int_equal(SSL_CTX_use_PrivateKey_file(context, "x.key", SSL_FILETYPE_PEM), 0);
        SSL_CTX_free(context);
    }
    assert_int_equal(unlink("x.key"), 0);
    (void)close(silent[0]);
    (void)close(silent[1]);
}

int main(void) {
    if (mkdtemp(directory) == NULL || chdir(directory) != 0) {
        return EXIT_FAILURE;
    }
    int failed = test_run_all(NULL, NULL);
    return chdir("/") != 0 || rmdir(directory) != 0 || failed != 0;
}
