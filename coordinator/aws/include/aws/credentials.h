/* The credentials in memory: the node's own identity and the roles that it assumes. Fetched when
 * first asked for, then renewed by themselves well before they end (a new leader must not depend on
 * STS in the middle of an outage), and the last good ones are kept for as long as a renewal fails.
 * Never logged. */
#ifndef AWS_CREDENTIALS_H
#define AWS_CREDENTIALS_H

#include <uv.h>

#include "aws/http.h"
#include "base/clock.h"
#include "base/entropy.h"
#include "base/error.h"

#define CREDENTIALS_ROLE_MAX 1024 /* kept; beyond it the one that was idle longest goes */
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

/* error is NULL and keys are given, or the other way round. Neither outlives the call.
 * Every error but ERROR_CANCELLED can pass (error_retryable). */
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

/* Closing takes two steps around the end of `http`: after stop nothing new is fetched; close, once
 * http is closed, ends the waiting ones as CANCELLED, fires on_closed and frees. */
void credentials_stop(struct credentials *credentials);
void credentials_close(struct credentials *credentials, void (*on_closed)(void *context),
                       void *context);

/* When to renew: at three quarters of the life or five minutes before the end, whichever is first;
 * a tenth earlier at random, so that nodes don't ask together. Pure. */
uint64_t credentials_renew_after_ms(uint64_t life_ms, const struct entropy *entropy);

#endif
