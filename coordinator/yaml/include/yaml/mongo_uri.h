/* The connection string of a replica set, as far as Noctua uses it: seeds, set name, TLS and how to
 * log in. The rest (readPreference, w, pools) says how an application wants to be served, and means
 * nothing to a watcher that asks each member by itself. Pure.
 *
 * Source: MongoDB's "Connection String URI Format" and its driver specifications "Connection
 * String" and "URI Options". */
#ifndef YAML_MONGO_URI_H
#define YAML_MONGO_URI_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

#define MONGO_SEED_MAX 50 /* as many as a replica set has members */

enum mongo_login {
    MONGO_LOGIN_SCRAM, /* what the server offers of SCRAM-SHA-256 and SCRAM-SHA-1 */
    MONGO_LOGIN_SCRAM_SHA_1,
    MONGO_LOGIN_SCRAM_SHA_256,
    MONGO_LOGIN_X509, /* by the client's certificate */
};

struct mongo_uri {
    bool by_srv;                                 /* mongodb+srv: seeds[0] is the name to look up */
    char seeds[MONGO_SEED_MAX][MONGO_HOST_SIZE]; /* "name:port"; an IPv6 one is in brackets */
    uint32_t seed_count;
    char srv_service[NAME_SIZE]; /* "": mongodb */
    bool is_of_atlas;
    char set_name[NAME_SIZE]; /* "": as DNS says (mongodb+srv) */
    bool tls, tls_insecure, tls_any_certificate, tls_any_host;
    enum mongo_login login;
    /* Where to log in is said by authSource, else by DNS, else by the path; "": not said. */
    char auth_source[NAME_SIZE], database[NAME_SIZE];
    char ca_file[URL_SIZE], cert_file[URL_SIZE]; /* "": the machine's own, none */
    char key_password[URL_SIZE];                 /* of cert_file's key: a reference; "": none */
    char ignored[REASON_SIZE]; /* options that are of no use here: "w, journal"; "": none */
    /* Why no new spec may have it, though it can be read, and a set that is watched by it stays so:
     * it contradicts itself, holds a secret, or would mean something else than to a driver. */
    char objection[REASON_SIZE];
};

/* NULL, or what is wrong with it, as the end of a sentence "uri: it ..." (as the objection is);
 * never with a value out of the text, which may be a secret. It may lie in *ret. */
const char *mongo_uri_parse(const char *text, struct mongo_uri *ret);

#endif
