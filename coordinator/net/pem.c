/* Reads certificates and keys from PEM files, and explains what is wrong with a file (see
 * net/pem.h). */
#include "net/pem.h"

#include <stdio.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ui.h>
#include <openssl/x509v3.h>

#include "base/file.h"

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

/* Returns how many PEM blocks OpenSSL reads in a row, and copies the label of the first block. */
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
    return count;
}

/* Returns how many blocks a person sees in the text, apart from those that are commented out. */
static unsigned count_beginnings(const char *text) {
    static const char begin[] = "-----BEGIN";
    unsigned count = 0;
    for (const char *line = text; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        count += line[0] != '#' && memmem(line, length, begin, strlen(begin)) != NULL;
        line += length + (line[length] == '\n');
    }
    return count;
}

/* Checks that OpenSSL reads all blocks of the file. It takes a block that it doesn't recognize,
 * such as an indented one, for surrounding text, and so would drop a CA or a revocation list in
 * silence. `bytes` has a NUL after its end. */
static enum error_code check_blocks(const char *path, const char *bytes, size_t size_bytes,
                                    struct error *error) {
    char label[LABEL_SIZE];
    BIO *bio = BIO_new_mem_buf(bytes, (int)size_bytes);
    unsigned count = bio == NULL ? 0 : count_blocks(bio, label);
    BIO_free(bio);
    if (pem_lacked_memory() || bio == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
    }
    if (count == 0 || count != count_beginnings(bytes) || strlen(bytes) != size_bytes) {
        return error_set(
            error, ERROR_INVALID,
            "%s isn't valid PEM: it may be DER or PKCS#12 (convert it with openssl), "
            "UTF-16 or with a NUL or byte order mark inside (save it as ASCII), or empty, cut "
            "off, indented or with changed line ends (copy the original)",
            path);
    }
    return ERROR_OK;
}

enum error_code pem_open(const char *path, BIO **ret_bio, struct error *error) {
    char *bytes = NULL;
    size_t size_bytes = 0;
    enum error_code code = file_read(path, PEM_FILE_MAX_BYTES, &bytes, &size_bytes, error);
    if (code != ERROR_OK) {
        return code;
    }
    ERR_clear_error();                  /* earlier errors would be blamed on this file */
    BIO *bio = BIO_new(BIO_s_secmem()); /* wiped when freed, because it may hold a key */
    code = bio != NULL && BIO_write(bio, bytes, (int)size_bytes) == (int)size_bytes
               ? check_blocks(path, bytes, size_bytes, error)
               : error_set(error, ERROR_NO_MEMORY, "no memory to read %s", path);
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
    (void)count_blocks(bio, label);
    BIO_free(bio);
    ERR_clear_error();
    return error_set(error, ERROR_INVALID, "%s: no %s in it, but \"%s\"", path, what, label);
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
