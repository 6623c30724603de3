/* A target as given, checked and taken apart once, so that probing it has nothing left to parse. */
#ifndef PROBE_TARGET_H
#define PROBE_TARGET_H

#include "probe/engine.h"

#define PROBE_HOST_SIZE RESOLVER_NAME_SIZE

struct probe_endpoint {
    bool is_unusable;           /* the target is kept, but never probed, and stays unknown */
    char host[PROBE_HOST_SIZE]; /* to be resolved; a trailing dot is kept */
    uint16_t port;
    bool is_literal; /* host is an IP address: `literal` */
    struct sockaddr_storage literal;
    char url[PROBE_URL_SIZE + PROBE_HOST_SIZE]; /* HTTP: for libcurl; its host is the server name */
    char host_header[PROBE_HOST_SIZE + 16];     /* HTTP: "Host: ..." where it differs; or "" */
};

/* Returns ERROR_LIMIT if a text of the target lacks its NUL. Such a target must not be passed to
 * any other function. */
enum error_code probe_target_check_texts(const struct probe_target *target, struct error *error);

/* Checks the target's other members, and parses its URL. Returns ERROR_INVALID or ERROR_LIMIT, with
 * a message that names the check and the mistake. `ret_endpoint` is then untouched. */
enum error_code probe_target_check(const struct probe_target *target,
                                   struct probe_endpoint *ret_endpoint, struct error *error);

/* Returns whether the targets are equal, apart from service, region, `excused` and `is_common`. */
bool probe_target_same(const struct probe_target *a, const struct probe_target *b);
/* Adds bytes to a 64-bit FNV-1a hash, whose first value is PROBE_HASH_START. */
#define PROBE_HASH_START UINT64_C(0xcbf29ce484222325)
uint64_t probe_hash(uint64_t hash, const void *bytes, size_t size_bytes);
/* Two targets have the same hash if probe_target_same holds for them. */
uint64_t probe_target_hash(const struct probe_target *target);
/* Order by service, region, check: <0, 0, >0. */
int probe_target_compare(const struct probe_target *a, const struct probe_target *b);

#endif
