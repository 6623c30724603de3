/* Reads the TLS files of an https check, and notices when they change (see files.h). */
#include "files.h"

#include <sys/stat.h>

#include <openssl/err.h>

#include "net/pem.h"

static uint64_t mix(uint64_t hash, uint64_t value) {
    return (hash ^ value) * UINT64_C(0x100000001b3); /* as FNV-1a, a word at a time */
}

static uint64_t mix_file(uint64_t hash, const char *path) {
    struct stat status;
    if (path[0] == '\0' || stat(path, &status) != 0) {
        return hash;
    }
    hash = mix(mix(hash, status.st_dev), status.st_ino);
    hash = mix(mix(hash, (uint64_t)status.st_size), status.st_mode);
    hash = mix(mix(hash, (uint64_t)status.st_mtim.tv_sec), (uint64_t)status.st_mtim.tv_nsec);
    return mix(mix(hash, (uint64_t)status.st_ctim.tv_sec), (uint64_t)status.st_ctim.tv_nsec);
}

/* Returns a number that changes whenever one of the target's files changes. It is never 0. */
static uint64_t stamp_of(const struct probe_target *target) {
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    hash = mix_file(mix_file(mix_file(hash, target->ca_file), target->cert_file), target->key_file);
    return hash | 1;
}

static enum probe_result_code read_authorities(struct probe_files *files, const char *path) {
    STACK_OF(X509) *certificates = NULL;
    enum error_code code = pem_read_certificates(path, &certificates, &files->why);
    if (code != ERROR_OK) {
        return code == ERROR_NOT_FOUND ? PROBE_CA_MISSING : PROBE_CA_FILE;
    }
    files->authorities = X509_STORE_new();
    bool good = files->authorities != NULL;
    for (int i = 0; good && i < sk_X509_num(certificates); i++) {
        good = X509_STORE_add_cert(files->authorities, sk_X509_value(certificates, i)) == 1;
    }
    /* As in libcurl, any certificate of the file may end the chain, and not only a root. */
    good = good && X509_STORE_set_flags(files->authorities,
                                        X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN) == 1;
    sk_X509_pop_free(certificates, X509_free);
    if (!good) {
        error_fill(&files->why, ERROR_NO_MEMORY, "no memory for the certificates of %s", path);
    }
    return good ? PROBE_OK : PROBE_CA_FILE;
}

/* Tries the files in a TLS context, because OpenSSL has rules of its own, such as a minimum key
 * length. */
static bool can_be_used(struct probe_files *files, const char *path) {
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    bool good = context != NULL && probe_files_use(files, context);
    const char *why = ERR_reason_error_string(ERR_peek_last_error());
    if (!good) {
        error_fill(&files->why, ERROR_INVALID, "%s can't be used: %s", path,
                   why != NULL ? why : "OpenSSL doesn't say why");
    }
    SSL_CTX_free(context);
    return good;
}

static enum probe_result_code read_own(struct probe_files *files,
                                       const struct probe_target *target) {
    struct error *why = &files->why;
    enum error_code code = pem_read_chain(target->cert_file, &files->chain, why);
    if (code != ERROR_OK) {
        return code == ERROR_NOT_FOUND ? PROBE_CERT_MISSING : PROBE_CERT_FILE;
    }
    files->certificate = sk_X509_shift(files->chain);
    code = pem_read_key(target->key_file, NULL, &files->key, why);
    if (code != ERROR_OK) {
        return code == ERROR_NOT_FOUND ? PROBE_KEY_MISSING
               : code == ERROR_DENIED  ? PROBE_KEY_ENCRYPTED
                                       : PROBE_KEY_FILE;
    }
    if (!pem_belongs(files->certificate, files->key)) {
        error_fill(why, ERROR_INVALID, "%s doesn't belong to the certificate in %s",
                   target->key_file, target->cert_file);
        return PROBE_KEY_OTHER;
    }
    return can_be_used(files, target->cert_file) ? PROBE_OK : PROBE_CERT_FILE;
}

enum probe_result_code probe_files_read(struct probe_files *files,
                                        const struct probe_target *target) {
    uint64_t stamp = stamp_of(target);
    if (stamp == files->stamp) {
        return files->code;
    }
    probe_files_finish(files);
    if (target->ca_file[0] != '\0') {
        files->code = read_authorities(files, target->ca_file);
    }
    if (files->code == PROBE_OK && target->cert_file[0] != '\0') {
        files->code = read_own(files, target);
    }
    files->stamp = files->code == PROBE_OK ? stamp : 0;
    ERR_clear_error();
    return files->code;
}

bool probe_files_use(const struct probe_files *files, SSL_CTX *context) {
    if (files->authorities != NULL) {
        SSL_CTX_set1_cert_store(context, files->authorities);
    }
    return files->certificate == NULL ||
           SSL_CTX_use_cert_and_key(context, files->certificate, files->key, files->chain, 1) == 1;
}

void probe_files_finish(struct probe_files *files) {
    X509_STORE_free(files->authorities);
    X509_free(files->certificate);
    EVP_PKEY_free(files->key);
    sk_X509_pop_free(files->chain, X509_free);
    *files = (struct probe_files){.code = PROBE_OK};
}
