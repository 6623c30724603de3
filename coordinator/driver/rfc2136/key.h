/* The TSIG key that signs DNS messages, and a parser for the file formats in which such keys are
 * saved. */
#ifndef DRIVER_RFC2136_KEY_H
#define DRIVER_RFC2136_KEY_H

#include "base/error.h"

#define RFC2136_KEY_TEXT_SIZE 8192 /* room for a key file, including its comments */

struct rfc2136_key {
    char name[256];        /* in lower case, because PowerDNS rejects a name with capitals */
    const char *algorithm; /* "hmac-sha256" or "hmac-sha512" */
    char secret[513];      /* base64 */
};

/* Parses one key as `tsig-keygen` or `keymgr -t` prints it, or as the line ALGORITHM:NAME:SECRET.
 * Fails with ERROR_INVALID. The error message never quotes `text`, because any word of a damaged
 * file may be the secret. */
enum error_code rfc2136_key_parse(const char *text, struct rfc2136_key *ret, struct error *error);

/* Reads and parses the TSIG key in the file or environment variable that `reference` names
 * (config/secret.h). `directory` is the node's directory of secrets. */
enum error_code rfc2136_key_read(const char *reference, const char *directory,
                                 struct rfc2136_key *ret, struct error *error);

#endif
