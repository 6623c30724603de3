/* What the TLS files of this module share. The other side's certificate is checked against the
 * rules of net/tls.h during the handshake, so that a refused side gets a TLS alert. */
#ifndef NET_TLS_PRIVATE_H
#define NET_TLS_PRIVATE_H

#include <openssl/ssl.h>

#include "base/error.h"
#include "net/tls.h"

/* The result of checking the other side's certificate. It must outlive the handshake. */
struct tls_check {
    const char *cluster;
    struct tls_peer peer; /* valid when the handshake succeeded */
    struct error error;   /* why the certificate was refused; ERROR_OK if it wasn't */
};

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
