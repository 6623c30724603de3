/* What the TLS files of this module share. The other side's certificate is checked against the
 * rules of net/tls.h during the handshake, so that a refused side gets a TLS alert. */
#ifndef NET_TLS_PRIVATE_H
#define NET_TLS_PRIVATE_H

#include <limits.h>

#include <openssl/ssl.h>

#include "base/error.h"
#include "net/tls.h"

/* The result of checking the other side's certificate. It must outlive the handshake. */
struct tls_check {
    const char *cluster;
    struct tls_peer peer; /* valid when the handshake succeeded */
    struct error error;   /* why the certificate was refused; ERROR_OK if it wasn't */
};

/* The paths of the files that make up a directory's identity. */
struct tls_files {
    char ca[PATH_MAX], crl[PATH_MAX], certificate[PATH_MAX], key[PATH_MAX];
    char unused_certificate[PATH_MAX]; /* a tls.crt beside node.pem or user.pem, or "" */
};

/* Chooses among the names that net/tls.h lists. The chosen files needn't exist. */
enum error_code tls_files_choose(const char *directory, enum tls_kind kind, struct tls_files *ret,
                                 struct error *error);
/* Call this if a file is missing. It says so in other words if a user's files were copied to a
 * node, or a node's files were given to noctuactl. */
void tls_files_tell_of_other_kind(const char *directory, enum tls_kind kind, struct error *error);
/* Returns whether the unused certificate differs from `used`, but is of the same holder. */
bool tls_files_hide_another(const struct tls_files *files, X509 *used);

/* A session for one connection; takes its own reference of what it needs of the identity. */
SSL *tls_session_create(struct tls_identity *identity, bool server, struct tls_check *check);

/* Why the last call on `ssl` failed, in words for a person; empties OpenSSL's queue of errors. */
enum error_code tls_session_describe_failure(SSL *ssl, const struct tls_check *check,
                                             struct error *error);

/* Checks that the certificate is valid now under the identity's CAs and revocation list, and has
 * a valid noctua:// URI. */
enum error_code tls_identity_verify(struct tls_identity *identity, X509 *certificate,
                                    struct error *error);

/* Reads the holder's identity (see net/tls.h) from a certificate. Doesn't check the signature. */
enum error_code tls_certificate_read(X509 *certificate, struct tls_peer *ret_peer,
                                     struct error *error);

/* Sentence for a failed verification (X509_V_ERR_...) of `certificate` (may be NULL). */
enum error_code tls_certificate_describe(int verify_code, X509 *certificate, struct error *error);

/* Wall clock in ms; INT64_MAX for a time that can't be read. */
int64_t tls_time_ms(const ASN1_TIME *time);

#endif
