/* Reads and writes the files of the certificate authority and of its certificates. */
#include "pki_private.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/bio.h>
#include <openssl/pem.h>

#include "net/pem.h"

enum error_code pki_check_absent(const char *directory, const char *name, struct error *error) {
    char path[PATH_MAX];
    struct stat status;
    if (directory_path(directory, name, path, error) != ERROR_OK) {
        return ERROR_LIMIT;
    }
    if (lstat(path, &status) == 0) {
        return error_set(error, ERROR_EXISTS, "%s exists; it is not replaced without --force",
                         path);
    }
    return ERROR_OK;
}

void pki_let_daemon_read(const char *directory, const char *key_name) {
    char path[PATH_MAX];
    struct error error;
    const struct group *group = geteuid() == 0 ? getgrnam("noctua") : NULL;
    if (group == NULL || directory_path(directory, key_name, path, &error) != ERROR_OK) {
        return;
    }
    /* Change the group before the mode, so that the old group never gets the right to read. */
    if (chown(path, (uid_t)-1, group->gr_gid) == 0) {
        (void)chmod(path, 0640);
    }
    if (chown(directory, (uid_t)-1, group->gr_gid) == 0) {
        (void)chmod(directory, 0750);
    }
}

enum error_code pki_append_line(const char *directory, const char *name, const char *line,
                                struct error *error) {
    char path[PATH_MAX];
    if (directory_path(directory, name, path, error) != ERROR_OK) {
        return ERROR_LIMIT;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd < 0 || dprintf(fd, "%s", line) < 0 || fsync(fd) != 0) {
        int reason = errno;
        if (fd >= 0) {
            (void)close(fd);
        }
        return error_set(error, ERROR_IO, "can't write %s: %s", path, strerror(reason));
    }
    (void)close(fd);
    return ERROR_OK;
}

static enum error_code write_bio(const char *directory, const char *name, mode_t mode, BIO *bio,
                                 int encoded, struct error *error) {
    char *bytes = NULL;
    long size_bytes = bio != NULL && encoded == 1 ? BIO_get_mem_data(bio, &bytes) : 0;
    enum error_code code =
        size_bytes > 0
            ? directory_write(directory, name, mode, DIRECTORY_OWN_GROUP, bytes, (size_t)size_bytes,
                              error)
            : error_set(error, ERROR_INTERNAL, "can't encode %s: %s", name, pki_reason());
    BIO_free(bio);
    return code;
}

enum error_code pki_write_certificate(const char *directory, const char *name, X509 *certificate,
                                      struct error *error) {
    BIO *bio = BIO_new(BIO_s_mem());
    return write_bio(directory, name, 0644, bio,
                     bio != NULL ? PEM_write_bio_X509(bio, certificate) : 0, error);
}

enum error_code pki_write_key(const char *directory, const char *name, EVP_PKEY *key,
                              struct error *error) {
    /* Secure memory: the key's text is wiped when the BIO goes. */
    BIO *bio = BIO_new(BIO_s_secmem());
    return write_bio(
        directory, name, 0600, bio,
        bio != NULL ? PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) : 0, error);
}

enum error_code pki_write_crl(const char *directory, X509_CRL *crl, struct error *error) {
    BIO *bio = BIO_new(BIO_s_mem());
    return write_bio(directory, "crl.pem", 0644, bio,
                     bio != NULL ? PEM_write_bio_X509_CRL(bio, crl) : 0, error);
}

enum error_code pki_read_crl(const char *path, X509_CRL **ret_crl, struct error *error) {
    BIO *bio = NULL;
    enum error_code code = pem_open(path, &bio, error);
    if (code == ERROR_NOT_FOUND) {
        *ret_crl = NULL;
        return ERROR_OK;
    }
    if (code != ERROR_OK) {
        return code;
    }
    X509_CRL *crl = PEM_read_bio_X509_CRL(bio, NULL, NULL, NULL);
    BIO_free(bio);
    if (crl == NULL) {
        return error_set(error, ERROR_INVALID, "%s is not a revocation list: %s", path,
                         pki_reason());
    }
    *ret_crl = crl;
    return ERROR_OK;
}
