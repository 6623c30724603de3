/* The two calls of AWS's Security Token Service that give credentials for a role.
 * Source: STS API reference (2011-06-15), AssumeRole, AssumeRoleWithWebIdentity. */
#ifndef AWS_STS_H
#define AWS_STS_H

#include "aws/http.h"
#include "base/aws_partition.h"
#include "aws/credential.h"

#define STS_DURATION_S "3600"
#define STS_REGION_MAX 3

/* The regions whose STS is called. If the call in one region fails or times out, the next region is
 * tried. */
struct sts_regions {
    uint32_t count;
    char names[STS_REGION_MAX][AWS_REGION_SIZE];
};

/* Chooses the regions for calls to STS. The node's own region comes first if it is in the partition
 * of `configured` (see credential_find_region), because that region is likely to be up while the
 * node is. Then come `configured` and the partition's spare regions. */
void sts_choose_regions(const char *own, const char *configured, struct sts_regions *ret);

struct sts_role {
    const char *role_arn;
    const char *external_id;  /* "": none */
    const char *session_name; /* [A-Za-z0-9+=,.@_-], 2 to 64 */
};

/* The result of fetching credentials. On success `error` is NULL. clock_wall_ms is the server's
 * time in its reply, or 0 if the reply had none. keys_refused is true if STS refused the caller's
 * own keys, and not the role. */
struct credential_result {
    const struct error *error;
    const struct credential *credential;
    uint64_t clock_wall_ms;
    bool keys_refused;
};

/* This callback is called exactly once. Each function that takes it says whether that may happen
 * inside the call. */
typedef void (*credential_cb)(void *context, const struct credential_result *result);

/* The arguments are copied. If the request can't be built, on_result is called from inside the
 * call. */
void sts_assume_role(struct aws_http *http, const struct sts_regions *regions,
                     const struct aws_keys *keys, const struct sts_role *role,
                     credential_cb on_result, void *context);
void sts_assume_role_with_web_identity(struct aws_http *http, const struct sts_regions *regions,
                                       const char *token, const struct sts_role *role,
                                       credential_cb on_result, void *context);

#endif
