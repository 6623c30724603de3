/* Reads all PEM files: the node's own, and those that a spec names. OpenSSL accepts a byte order
 * mark, Windows line ends, and text around the blocks. For a file that it can't read, the error
 * names the likely causes.
 *
 * By default, OpenSSL asks on the terminal or standard input for the passphrase of an encrypted
 * key, and waits indefinitely. pem_never_ask prevents that. */
#ifndef NET_PEM_H
#define NET_PEM_H

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "base/error.h"

/* A system's whole bundle of CA certificates takes about a quarter of this limit. */
#define PEM_FILE_MAX_BYTES (1024 * 1024)
#define PEM_CHAIN_MAX 16

/* Makes reading an encrypted key fail at once, instead of asking for a passphrase. Also stops
 * OpenSSL from freeing its state when the process exits, because other threads may still use it.
 * Call this at the start of main(). */
void pem_never_ask(void);

/* The file, in memory, for OpenSSL's PEM_read_bio. ERROR_NOT_FOUND, ERROR_IO, ERROR_NO_MEMORY;
 * ERROR_LIMIT: it is too large, and was not read; ERROR_INVALID: it has no block, or one that
 * OpenSSL can't read or would skip. */
enum error_code pem_open(const char *path, BIO **ret_bio, struct error *error);
/* Call this after a PEM_read_bio function has failed. Returns ERROR_OK only if it failed because
 * the file has no more objects. Otherwise a damaged object, such as a revocation list, would be
 * skipped silently. Empties OpenSSL's queue of errors. */
enum error_code pem_check_end(const char *path, struct error *error);

/* Empties OpenSSL's queue of errors, and returns whether one of them was a lack of memory. A failed
 * allocation also causes other errors, which would blame a good file. */
bool pem_lacked_memory(void);

/* The first certificate of the file. As pem_open, and ERROR_DENIED: it is encrypted;
 * ERROR_INVALID: there is none. */
enum error_code pem_read_certificate(const char *path, X509 **ret_certificate, struct error *error);

/* Reads all certificates of the file, in their order. There must be at least one. The caller
 * frees the result with sk_X509_pop_free. */
enum error_code pem_read_certificates(const char *path, STACK_OF(X509) * *ret_certificates,
                                      struct error *error);
/* Reads a certificate with its chain. Whatever the order in the file, the result begins with the
 * holder's certificate, and each issuer follows the certificate that it signed. Returns
 * ERROR_LIMIT for more than PEM_CHAIN_MAX certificates. */
enum error_code pem_read_chain(const char *path, STACK_OF(X509) * *ret_chain, struct error *error);

/* Reads the file's first private key. `passphrase` may be NULL. Returns the errors of pem_open;
 * ERROR_DENIED if the key is encrypted and the passphrase is missing or wrong; or ERROR_INVALID
 * if there is no key. */
enum error_code pem_read_key(const char *path, const char *passphrase, EVP_PKEY **ret_key,
                             struct error *error);

bool pem_belongs(X509 *certificate, EVP_PKEY *key);

#endif
