/* Reads certificates and keys from PEM files, and explains what is wrong with a file (see
 * net/pem.h). */
#include "net/pem.h"

#include <stdio.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/ui.h>
#include <openssl/x509v3.h>

#include "base/file.h"
#include "base/saved_text.h"
#include "base/text.h"

#define LABEL_SIZE 64 /* of a block: "PRIVATE KEY" */

static int refuse(UI *ui) {
    (void)ui;
    return 0;
}

void pem_never_ask(void) {
    static UI_METHOD *nobody;
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    nobody = nobody != NULL ? nobody : UI_create_method("nobody is asked");
    if (nobody != NULL) {
        (void)UI_method_set_opener(nobody, refuse);
        UI_set_default_method(nobody);
    }
}

/* --- what the file holds --- */

/* Each of these functions returns whether the bytes are an object of that type in DER, the
 * binary encoding. */
#define FORM(type)                                                                                 \
    static bool is_##type(const unsigned char *bytes, long size_bytes) {                           \
        void *made = d2i_##type(NULL, &bytes, size_bytes);                                         \
        type##_free(made);                                                                         \
        return made != NULL;                                                                       \
    }
FORM(X509)
FORM(X509_CRL)
FORM(PKCS12)
FORM(PKCS7)
FORM(X509_SIG) /* an encrypted key */
#undef FORM

static bool is_key(const unsigned char *bytes, long size_bytes) {
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &bytes, size_bytes);
    EVP_PKEY_free(key);
    return key != NULL;
}

static const struct {
    bool (*is)(const unsigned char *bytes, long size_bytes);
    const char *name, *command;
} forms[] = {
    {is_X509, "DER", "x509 -inform der"},
    {is_key, "DER", "pkey -inform der"},
    {is_X509_SIG, "DER", "pkey -inform der"},
    {is_X509_CRL, "DER", "crl -inform der"},
    {is_PKCS12, "PKCS#12", "pkcs12 -nodes"},
    {is_PKCS7, "PKCS#7", "pkcs7 -inform der -print_certs"},
};

/* For a file without a PEM block: returns an error that names the file's format, or ERROR_OK if
 * the file is plain text. */
static enum error_code name_form(const char *path, char *bytes, size_t size_bytes,
                                 struct error *error) {
    enum error_code code = ERROR_OK;
    struct text_flaw flaw;
    for (size_t i = 0; i < ARRAY_LENGTH(forms) && code == ERROR_OK; i++) {
        if (forms[i].is((const unsigned char *)bytes, (long)size_bytes)) {
            code = error_set(error, ERROR_INVALID,
                             "%s is %s, not PEM: convert it with openssl %s -in FILE -out NEW",
                             path, forms[i].name, forms[i].command);
        }
    }
    ERR_clear_error();
    if (code == ERROR_OK && !saved_text_clean(bytes, &size_bytes, &flaw)) {
        code = error_set(error, ERROR_INVALID, "%s is not PEM: %s", path, flaw.words);
    }
    return code;
}

/* Returns the length of the blank or invisible character at `at`, or 0 if there is none.
 * Examples are a byte order mark, and the indentation of text that was copied from a web page. */
static size_t blank_length(const char *at, const char *end) {
    size_t left = (size_t)(end - at);
    return left > 0 && *at == '\r' ? 1 : text_blank_length(at, left);
}

static bool begins(const char *line, const char *end, const char *with) {
    size_t length = strlen(with);
    return (size_t)(end - line) >= length && memcmp(line, with, length) == 0;
}

/* Reduces the text, in place, to the lines from each BEGIN to its END, without leading and
 * trailing blanks. Empty lines are dropped, except the one after a block's headers ("DEK-Info:
 * ..."). Returns the new size. If there is no block, returns 0 and leaves the text unchanged. */
static size_t keep_blocks(char *text, size_t size_bytes) {
    char *to = text;
    bool inside = false, in_header = false;
    for (char *at = text, *next = NULL; at < text + size_bytes; at = next) {
        char *end = memchr(at, '\n', size_bytes - (size_t)(at - text));
        end = end != NULL ? end : text + size_bytes;
        next = end + 1;
        for (size_t blank = 0; (blank = blank_length(at, end)) > 0;) {
            at += blank;
        }
        while (end > at && (unsigned char)end[-1] <= ' ') {
            end--;
        }
        inside = inside || begins(at, end, "-----BEGIN ");
        bool is_last = begins(at, end, "-----END ");
        if (inside && end > at) {
            bool is_header = memchr(at, ':', (size_t)(end - at)) != NULL;
            if (in_header && !is_header && to < at) {
                *to++ = '\n';
            }
            in_header = is_header;
            memmove(to, at, (size_t)(end - at));
            to += end - at;
            *to++ = '\n'; /* after the file's last line, this overwrites the NUL */
        }
        inside = inside && !is_last;
    }
    return (size_t)(to - text);
}

enum error_code pem_open(const char *path, BIO **ret_bio, struct error *error) {
    char *bytes = NULL;
    size_t size_bytes = 0;
    enum error_code code = file_read(path, PEM_FILE_MAX_BYTES, &bytes, &size_bytes, error);
    if (code != ERROR_OK) {
        return code;
    }
    size_t kept_bytes = keep_blocks(bytes, size_bytes);
    ERR_clear_error();                  /* earlier errors would be blamed on this file */
    BIO *bio = BIO_new(BIO_s_secmem()); /* wiped when freed, because it may hold a key */
    bool whole = bio != NULL &&
                 (kept_bytes == 0 || BIO_write(bio, bytes, (int)kept_bytes) == (int)kept_bytes);
    if (!whole) {
        code = error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
    } else if (kept_bytes == 0) {
        code = name_form(path, bytes, size_bytes, error);
    }
    file_forget(bytes, size_bytes);
    if (code != ERROR_OK) {
        BIO_free(bio);
        return code;
    }
    *ret_bio = bio;
    return ERROR_OK;
}

bool pem_lacked_memory(void) {
    bool lacked = false;
    for (unsigned long at = ERR_get_error(); at != 0; at = ERR_get_error()) {
        lacked = lacked || ERR_GET_REASON(at) == ERR_R_MALLOC_FAILURE;
    }
    ERR_clear_error(); /* also frees the errors' texts */
    return lacked;
}

enum error_code pem_check_end(const char *path, struct error *error) {
    unsigned long last = ERR_peek_last_error();
    if (pem_lacked_memory()) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
    }
    return ERR_GET_LIB(last) == ERR_LIB_PEM && ERR_GET_REASON(last) == PEM_R_NO_START_LINE
               ? ERROR_OK
               : error_set(error, ERROR_INVALID, "%s is damaged", path);
}

/* Returns how many PEM blocks OpenSSL finds, and copies the label of the first block. */
static unsigned count_blocks(BIO *bio, char ret_first[LABEL_SIZE]) {
    unsigned count = 0;
    char *name = NULL;
    char *header = NULL;
    unsigned char *bytes = NULL;
    long size_bytes = 0;
    while (PEM_read_bio(bio, &name, &header, &bytes, &size_bytes) == 1) {
        if (count == 0) {
            (void)snprintf(ret_first, LABEL_SIZE, "%s", name);
        }
        OPENSSL_free(name);
        OPENSSL_free(header);
        OPENSSL_clear_free(bytes, (size_t)size_bytes);
        count++;
    }
    ERR_clear_error();
    return count;
}

enum error_code pem_check_plain(const char *path, struct error *error) {
    BIO *meant = NULL;
    enum error_code code = pem_open(path, &meant, error);
    if (code != ERROR_OK) {
        return code;
    }
    char label[LABEL_SIZE];
    BIO *saved = BIO_new_file(path, "r");
    bool is_plain = saved != NULL && count_blocks(saved, label) == count_blocks(meant, label);
    BIO_free(saved);
    BIO_free(meant);
    return is_plain ? ERROR_OK
                    : error_set(error, ERROR_INVALID,
                                "%s: save it without the blanks in front of its lines", path);
}

/* --- certificates and keys --- */

struct question {
    const char *passphrase;
    bool asked;
};

static int answer(char *to, int size, int writing, void *context) {
    struct question *question = context;
    size_t length = question->passphrase == NULL ? 0 : strlen(question->passphrase);
    (void)writing;
    question->asked = true;
    if (question->passphrase == NULL || length > (size_t)size) {
        return -1;
    }
    memcpy(to, question->passphrase, length);
    return (int)length;
}

/* For a file that lacks `what` (a certificate or a key): returns an error that says what the
 * file holds instead. */
static enum error_code tell_content(const char *path, const char *what, struct error *error) {
    BIO *bio = NULL;
    char label[LABEL_SIZE] = "";
    if (pem_open(path, &bio, error) != ERROR_OK) {
        return error->code;
    }
    bool has_text = BIO_pending(bio) > 0;
    bool has_block = count_blocks(bio, label) > 0;
    BIO_free(bio);
    return has_block
               ? error_set(error, ERROR_INVALID, "%s: no %s in it, but \"%s\"", path, what, label)
           : has_text ? error_set(error, ERROR_INVALID,
                                  "%s: no whole %s in it: each line of it must stand on its own, "
                                  "from -----BEGIN to -----END",
                                  path, what)
                      : error_set(error, ERROR_INVALID,
                                  "%s: no %s in it: no line begins with -----BEGIN", path, what);
}

/* Returns an error that says why `what` couldn't be read. Empties OpenSSL's queue of errors. */
static enum error_code fail(const char *path, const char *what, const struct question *question,
                            struct error *error) {
    bool no_memory = pem_lacked_memory();
    if (question->asked && question->passphrase != NULL) {
        return error_set(error, ERROR_DENIED, "%s: the passphrase doesn't open it", path);
    }
    if (question->asked) {
        return error_set(error, ERROR_DENIED, "%s is encrypted: write it without a passphrase",
                         path);
    }
    return no_memory ? error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path)
                     : tell_content(path, what, error);
}

enum error_code pem_read_certificate(const char *path, X509 **ret_certificate,
                                     struct error *error) {
    struct question question = {.passphrase = NULL};
    BIO *bio = NULL;
    enum error_code code = pem_open(path, &bio, error);
    if (code != ERROR_OK) {
        return code;
    }
    X509 *certificate = PEM_read_bio_X509_AUX(bio, NULL, answer, &question);
    BIO_free(bio);
    if (certificate == NULL) {
        return fail(path, "certificate", &question, error);
    }
    *ret_certificate = certificate;
    return ERROR_OK;
}

enum error_code pem_read_certificates(const char *path, STACK_OF(X509) * *ret_certificates,
                                      struct error *error) {
    struct question question = {.passphrase = NULL};
    BIO *bio = NULL;
    enum error_code code = pem_open(path, &bio, error);
    if (code != ERROR_OK) {
        return code;
    }
    STACK_OF(X509) *certificates = sk_X509_new_null();
    X509 *certificate = NULL;
    while (certificates != NULL &&
           (certificate = PEM_read_bio_X509_AUX(bio, NULL, answer, &question)) != NULL) {
        if (sk_X509_push(certificates, certificate) == 0) {
            X509_free(certificate);
            code = error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
            break;
        }
    }
    BIO_free(bio);
    if (code != ERROR_OK) {
        ERR_clear_error();
    } else if (sk_X509_num(certificates) <= 0) {
        code = fail(path, "certificate", &question, error);
    } else {
        code = pem_check_end(path, error);
    }
    if (code != ERROR_OK) {
        sk_X509_pop_free(certificates, X509_free);
        return code;
    }
    *ret_certificates = certificates;
    return ERROR_OK;
}

/* Returns whether `certificate` is the issuer of another certificate at index `first` or later. */
static bool is_issuer(STACK_OF(X509) * certificates, int first, X509 *certificate) {
    for (int i = first; i < sk_X509_num(certificates); i++) {
        X509 *other = sk_X509_value(certificates, i);
        if (X509_cmp(other, certificate) != 0 &&
            X509_check_issued(certificate, other) == X509_V_OK) {
            return true;
        }
    }
    return false;
}

/* Sorts the chain so that the holder's certificate comes first, and each issuer follows the
 * certificate that it signed. Each position gets the first remaining certificate that has issued
 * none of the remaining ones. */
static void order_chain(STACK_OF(X509) * chain) {
    for (int place = 0; place < sk_X509_num(chain); place++) {
        int next = place;
        while (next < sk_X509_num(chain) && is_issuer(chain, place, sk_X509_value(chain, next))) {
            next++;
        }
        if (next > place && next < sk_X509_num(chain)) {
            X509 *moved = sk_X509_delete(chain, next);
            /* can't fail, because the deletion made room */
            (void)sk_X509_insert(chain, moved, place);
        }
    }
}

enum error_code pem_read_chain(const char *path, STACK_OF(X509) * *ret_chain, struct error *error) {
    STACK_OF(X509) *chain = NULL;
    enum error_code code = pem_read_certificates(path, &chain, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (sk_X509_num(chain) > PEM_CHAIN_MAX) {
        sk_X509_pop_free(chain, X509_free);
        return error_set(error, ERROR_LIMIT, "%s: more than %d certificates", path, PEM_CHAIN_MAX);
    }
    order_chain(chain);
    ERR_clear_error();
    *ret_chain = chain;
    return ERROR_OK;
}

enum error_code pem_read_key(const char *path, const char *passphrase, EVP_PKEY **ret_key,
                             struct error *error) {
    struct question question = {.passphrase = passphrase};
    BIO *bio = NULL;
    enum error_code code = pem_open(path, &bio, error);
    if (code != ERROR_OK) {
        return code;
    }
    EVP_PKEY *key = PEM_read_bio_PrivateKey(bio, NULL, answer, &question);
    BIO_free(bio);
    if (key == NULL) {
        return fail(path, "private key", &question, error);
    }
    *ret_key = key;
    return ERROR_OK;
}

bool pem_belongs(X509 *certificate, EVP_PKEY *key) {
    bool belongs = X509_check_private_key(certificate, key) == 1;
    ERR_clear_error();
    return belongs;
}
