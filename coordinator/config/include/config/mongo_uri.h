/* The connection string of a replica set, as far as Noctua uses it: seeds, set name, TLS and how to
 * log in. The rest (readPreference, w, pools) says how an application wants to be served, and means
 * nothing to a watcher that asks each member by itself. Pure.
 *
 * Source: MongoDB's "Connection String URI Format" and its driver specifications "Connection
 * String" and "URI Options". */
#ifndef CONFIG_MONGO_URI_H
#define CONFIG_MONGO_URI_H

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
    char set_name[NAME_SIZE]; /* "": the name comes from DNS (mongodb+srv) */
    bool tls, tls_insecure, tls_any_certificate, tls_any_host;
    enum mongo_login login;
    /* The database to log in to is `auth_source`, else the one that DNS names, else `database` from
     * the URI's path. Both are "" if the URI doesn't give them. */
    char auth_source[NAME_SIZE], database[NAME_SIZE];
    char ca_file[URL_SIZE], cert_file[URL_SIZE]; /* "": the machine's own, none */
    char key_password[URL_SIZE];                 /* of cert_file's key: a reference; "": none */
    char ignored[REASON_SIZE]; /* options that are of no use here: "w, journal"; "": none */
    /* Why a new spec must not use this URI, or "". The URI can still be parsed, so a replica set in
     * an earlier spec stays watched. Such a URI contradicts itself, holds a secret, or would mean
     * something else to Noctua than to a MongoDB driver. */
    char objection[REASON_SIZE];
};

/* Returns NULL, or what is wrong with the URI. Like `objection`, the result completes the sentence
 * "uri: it ...". The result never quotes a value from the URI, because a value may be a secret. The
 * result may point into *ret. */
const char *mongo_uri_parse(const char *text, struct mongo_uri *ret);

/* Whether two URIs name the same replica set. The sets' names don't show that, because many sets
 * are called rs0. A host that both URIs have does show it. */
bool mongo_uris_name_one_set(const char *a, const char *b);

#endif
