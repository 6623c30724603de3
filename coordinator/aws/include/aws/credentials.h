/* The cache of AWS credentials, for the node's own identity and for the roles that it assumes.
 * Credentials are fetched when they are first requested. The cache then renews them well before
 * they expire, so that a new leader doesn't depend on STS in the middle of an outage. While
 * renewals fail, the last good credentials are kept. They are never logged. */
#ifndef AWS_CREDENTIALS_H
#define AWS_CREDENTIALS_H

#include <uv.h>

#include "aws/http.h"
#include "base/clock.h"
#include "base/entropy.h"
#include "base/error.h"

/* The number of roles that are cached. Beyond it, a new role replaces the idle role that was
 * requested least recently. */
#define CREDENTIALS_ROLE_MAX 1024
#define CREDENTIALS_EXTERNAL_ID_SIZE 128

struct credentials;

struct credentials_options {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    struct aws_http *http;
    const char *node, *region;
};

struct credentials *credentials_create(const struct credentials_options *options);

/* On success `error` is NULL, and on failure `keys` is NULL. Neither outlives the call. Every error
 * except ERROR_CANCELLED is temporary (error_retryable). */
typedef void (*credentials_cb)(void *context, const struct error *error,
                               const struct aws_keys *keys);

/* role_arn "" is the node's own identity. `user` is any number that tells the caller from the other
 * users of the cache. on_keys fires exactly once, never from inside the call. */
void credentials_get(struct credentials *credentials, unsigned user, const char *role_arn,
                     const char *external_id, credentials_cb on_keys, void *context);

/* A service has refused the keys. This user's next get waits for new keys, and receives the old
 * ones only if the fetch fails. Other users keep getting the old keys meanwhile: one service that
 * refuses good keys must not make a change in another service wait for STS during an outage. */
void credentials_distrust(struct credentials *credentials, unsigned user, const char *role_arn,
                          const char *external_id);

/* Closing takes two steps. Call credentials_stop before closing options->http; the cache then
 * starts no new fetch. Call credentials_close when options->http has closed. Callers that still
 * wait get ERROR_CANCELLED. Then on_closed is called, and the cache is freed. */
void credentials_stop(struct credentials *credentials);
void credentials_close(struct credentials *credentials, void (*on_closed)(void *context),
                       void *context);

/* Returns how long after their issue to renew credentials that are valid for life_ms. That is after
 * three quarters of this time, or five minutes before its end, whichever comes first. Up to a tenth
 * is subtracted at random, so that the nodes don't all ask at once. Pure. */
uint64_t credentials_renew_after_ms(uint64_t life_ms, const struct entropy *entropy);

#endif
