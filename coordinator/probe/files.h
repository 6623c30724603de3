/* The files that an https check names: `ca`, `cert` and `key`. They are read when they have
 * changed, and each TLS session gets the parsed content. libcurl could read the files itself, but
 * it would do so for every connection, accept fewer formats (net/pem.h), and give poor error
 * messages. */
#ifndef PROBE_FILES_H
#define PROBE_FILES_H

#include <stdint.h>

#include <openssl/ssl.h>

#include "base/error.h"
#include "probe/engine.h"

struct probe_files {
    uint64_t stamp;              /* identifies the files as last read; 0: they were unusable */
    enum probe_result_code code; /* PROBE_OK, or the void code for the file that is unusable */
    struct error why;            /* the message for `code` */
    X509_STORE *authorities;     /* NULL: the machine's own */
    X509 *certificate;           /* NULL: the check has no client certificate */
    EVP_PKEY *key;
    STACK_OF(X509) * chain; /* the intermediates of the client certificate */
};

/* Reads the target's files if they have changed, or were not good. Returns files->code. */
enum probe_result_code probe_files_read(struct probe_files *files,
                                        const struct probe_target *target);
/* Puts the files' content into a TLS context. On failure, OpenSSL's error queue has the reason. */
bool probe_files_use(const struct probe_files *files, SSL_CTX *context);
void probe_files_finish(struct probe_files *files);

#endif
