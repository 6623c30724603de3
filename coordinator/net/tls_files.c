/* Finds the certificate, key, CA and CRL files in a TLS directory, and detects when they have
 * changed (see net/tls.h). The files may have Noctua's own names, or the names that a Kubernetes
 * TLS Secret uses. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include <openssl/err.h>

#include "base/text.h"
#include "net/pem.h"
#include "tls_private.h"

struct names {
    const char *ca, *certificate, *key;
};

static const struct names own_names[] = {[TLS_KIND_NODE] = {"ca.pem", "node.pem", "node.key"},
                                         [TLS_KIND_USER] = {"ca.pem", "user.pem", "user.key"}};
static const struct names secret_names = {"ca.crt", "tls.crt", "tls.key"};
static const char crl_name[] = "crl.pem";

static bool join(char path[PATH_MAX], const char *directory, const char *name) {
    int length = snprintf(path, PATH_MAX, "%s/%s", directory, name);
    return length > 0 && length < PATH_MAX;
}

/* Returns false only if the file is known not to exist. After any other error of stat, returns
 * true, so that the caller tries to read the file and reports the real cause. */
static bool is_present(const char *directory, const char *name) {
    char path[PATH_MAX];
    struct stat status;
    return !join(path, directory, name) || stat(path, &status) == 0 || errno != ENOENT;
}

enum error_code tls_files_choose(const char *directory, enum tls_kind kind, struct tls_files *ret,
                                 struct error *error) {
    const struct names *own = &own_names[kind];
    bool has_secret = is_present(directory, secret_names.certificate);
    bool uses_secret = !is_present(directory, own->certificate) &&
                       (has_secret || is_present(directory, secret_names.key));
    const struct names *pair = uses_secret ? &secret_names : own;
    const char *ca = is_present(directory, own->ca)           ? own->ca
                     : is_present(directory, secret_names.ca) ? secret_names.ca
                                                              : pair->ca;
    ret->unused_certificate[0] = '\0';
    bool fits = join(ret->ca, directory, ca) && join(ret->crl, directory, crl_name) &&
                join(ret->certificate, directory, pair->certificate) &&
                join(ret->key, directory, pair->key);
    if (fits && has_secret && !uses_secret) {
        fits = join(ret->unused_certificate, directory, secret_names.certificate);
    }
    return fits ? ERROR_OK
                : error_set(error, ERROR_LIMIT, "path of %s is too long", pair->certificate);
}

void tls_files_tell_of_other_kind(const char *directory, enum tls_kind kind, struct error *error) {
    enum tls_kind other = kind == TLS_KIND_NODE ? TLS_KIND_USER : TLS_KIND_NODE;
    if (!is_present(directory, own_names[kind].certificate) &&
        !is_present(directory, secret_names.certificate) &&
        is_present(directory, own_names[other].certificate)) {
        error_fill(error, ERROR_NOT_FOUND, "%s holds a %s's certificate, and no %s", directory,
                   other == TLS_KIND_NODE ? "node" : "user", own_names[kind].certificate);
    }
}

/* Returns the first certificate in the file, and stores the node or user that it identifies in
 * *ret_holder. The caller must free the certificate. Returns NULL if the file can't be read, or if
 * the certificate identifies no node or user. */
static X509 *read_holder(const char *path, struct tls_peer *ret_holder) {
    STACK_OF(X509) *chain = NULL;
    struct error unused;
    X509 *certificate = NULL;
    if (pem_read_chain(path, &chain, &unused) == ERROR_OK &&
        tls_certificate_read(sk_X509_value(chain, 0), ret_holder, &unused) == ERROR_OK) {
        certificate = sk_X509_shift(chain);
    }
    sk_X509_pop_free(chain, X509_free);
    ERR_clear_error();
    return certificate;
}

bool tls_files_hide_another(const struct tls_files *files, X509 *used) {
    struct tls_peer ours, theirs;
    struct error unused;
    if (files->unused_certificate[0] == '\0' ||
        tls_certificate_read(used, &ours, &unused) != ERROR_OK) {
        return false;
    }
    X509 *other = read_holder(files->unused_certificate, &theirs);
    bool hides = other != NULL && theirs.kind == ours.kind && text_equal(theirs.name, ours.name) &&
                 X509_cmp(other, used) != 0;
    X509_free(other);
    return hides;
}

bool tls_directory_may_hold(const char *directory, enum tls_kind kind) {
    char path[PATH_MAX];
    struct tls_peer holder;
    if (is_present(directory, own_names[kind].certificate)) {
        return true;
    }
    X509 *certificate =
        join(path, directory, secret_names.certificate) ? read_holder(path, &holder) : NULL;
    bool holds = certificate != NULL && holder.kind == kind;
    X509_free(certificate);
    return holds;
}

uint64_t tls_directory_stamp(const char *directory, enum tls_kind kind) {
    const struct names *own = &own_names[kind];
    const char *const names[] = {own->ca,         own->certificate, own->key,
                                 crl_name,        secret_names.ca,  secret_names.certificate,
                                 secret_names.key};
    uint64_t stamp = UINT64_C(0xcbf29ce484222325); /* FNV-1a, over 64-bit words instead of bytes */
    for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
        char path[PATH_MAX];
        struct stat status;
        if (!join(path, directory, names[i]) || stat(path, &status) != 0) {
            status = (struct stat){0};
        }
        /* Unlike st_mtim, st_ctim also changes with `cp -p` and chmod. */
        const uint64_t parts[] = {status.st_ino, (uint64_t)status.st_size,
                                  (uint64_t)status.st_ctim.tv_sec,
                                  (uint64_t)status.st_ctim.tv_nsec};
        for (size_t p = 0; p < ARRAY_LENGTH(parts); p++) {
            stamp = (stamp ^ parts[p]) * UINT64_C(0x100000001b3);
        }
    }
    return stamp;
}
