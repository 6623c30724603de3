/* PEM files that people write: the node's own, and those that a spec names. All are read here,
 * whole and limited: a file is taken as editors, mail and YAML leave it (a byte order mark,
 * Windows' line ends, indented, text around the blocks), and what is no PEM is called by its name,
 * with the command that makes PEM of it.
 *
 * OpenSSL asks for the passphrase of an encrypted key on the terminal, or on standard input, and
 * waits for as long as it takes. So the process forbids it once (pem_never_ask). */
#ifndef NET_PEM_H
#define NET_PEM_H

#include <stdbool.h>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "base/error.h"

#define PEM_FILE_MAX_BYTES                                                                         \
    (1024 * 1024) /* the authorities of a whole system are a quarter of it                         \
                   */
#define PEM_CHAIN_MAX 16

/* No library asks a person for a passphrase any more: reading an encrypted key fails at once.
 * Nor does OpenSSL free itself when the process ends, since other threads may still be in it. The
 * first thing that main() does. */
void pem_never_ask(void);

/* The file's blocks, in memory, for OpenSSL's PEM_read_bio. ERROR_NOT_FOUND, ERROR_IO,
 * ERROR_NO_MEMORY; ERROR_LIMIT: it is too large, and was not read; ERROR_INVALID: it is something
 * else than PEM. A text without a block is an empty BIO. */
enum error_code pem_open(const char *path, BIO **ret_bio, struct error *error);
/* After the last PEM_read_bio: whether it found no further object, and not a damaged one, or no
 * memory for it, whose loss would go unseen (of a revocation list, say). Empties OpenSSL's queue of
 * errors. */
enum error_code pem_check_end(const char *path, struct error *error);

/* Empties OpenSSL's queue of errors, and returns whether one of them was a lack of memory. A failed
 * allocation also causes other errors, which would blame a good file. */
bool pem_lacked_memory(void);

/* Whether a library that only takes the path finds what pem_open does. As pem_open, and
 * ERROR_INVALID: not as the file is saved. */
enum error_code pem_check_plain(const char *path, struct error *error);

/* The first certificate of the file. As pem_open, and ERROR_DENIED: it is encrypted;
 * ERROR_INVALID: there is none. */
enum error_code pem_read_certificate(const char *path, X509 **ret_certificate, struct error *error);

/* All of them, at least one, in the order of the file. The stack is the caller's, with what is in
 * it: sk_X509_pop_free. */
enum error_code pem_read_certificates(const char *path, STACK_OF(X509) * *ret_certificates,
                                      struct error *error);
/* Somebody's own certificate, with those that prove it: first their own, then each one's issuer,
 * whatever the order in the file. ERROR_LIMIT: more than PEM_CHAIN_MAX. */
enum error_code pem_read_chain(const char *path, STACK_OF(X509) * *ret_chain, struct error *error);

/* The first private key of the file. `passphrase` NULL: none is known. As pem_open, and
 * ERROR_DENIED: it is encrypted, and the passphrase is not there, or another one; ERROR_INVALID:
 * there is no key. */
enum error_code pem_read_key(const char *path, const char *passphrase, EVP_PKEY **ret_key,
                             struct error *error);

bool pem_belongs(X509 *certificate, EVP_PKEY *key);

#endif
