/* Signs and sends requests to AWS's APIs. A signature includes the time, so this code also corrects
 * for a wrong local clock.
 *
 * If AWS refuses a signature, and the reply's Date header is far from the signed time, all later
 * requests are dated by AWS's clock. That time is advanced with CLOCK_BOOTTIME, so a later jump of
 * the machine's clock doesn't matter. The refused request is sent once more at once, unless it
 * changes something (`effect`). In that case the caller must read the target to learn the outcome.
 * Source: botocore's and the Go SDK's handling of clock skew. */
#ifndef AWS_HTTP_H
#define AWS_HTTP_H

#include <uv.h>

#include "aws/sign.h"
#include "base/clock.h"
#include "http/client.h"

/* If the clocks differ by less than this, the clock isn't the cause of a refusal. AWS's services
 * allow a difference of 5 minutes or more. */
#define AWS_CLOCK_SKEW_MIN_MS (UINT64_C(60) * 1000)
/* If the clocks differ by more than this, the reply's Date isn't used, and an operator must set the
 * machine's clock. If that Date were wrong, a request signed with it could still be accepted this
 * long after it was sent. */
#define AWS_CLOCK_SKEW_MAX_MS (UINT64_C(24) * 3600 * 1000)

struct aws_request {
    struct http_request http;
    const struct aws_keys *keys; /* NULL: not signed */
    const char *sign_service, *sign_region;
};

struct aws_http;

/* The CA certificates come from AWS_CA_BUNDLE, or else from the system. The caller must have
 * checked that the variable's value fits into HTTP_CLIENT_CA_FILE_SIZE. */
struct aws_http *aws_http_create(uv_loop_t *loop, const struct clock *clock);

/* Makes `http` use and correct what `owner` knows of AWS's clock, so that a wrong local clock costs
 * only one refusal. `owner` must not begin to close before `http` does. */
void aws_http_share_clock(struct aws_http *http, struct aws_http *owner);

/* Like http_client_send, but signs the request if it has keys. The keys are copied. A
 * signed request may be sent twice, so its texts must stay valid until on_response is called. */
void aws_http_send(struct aws_http *http, const struct aws_request *request,
                   http_response_cb on_response, void *context);

/* Returns the best estimate of AWS's time. Use it to date a signature for a request that another
 * program sends. */
uint64_t aws_http_wall_ms(const struct aws_http *http);

/* As http_client_close, but on_closed must not be NULL. */
void aws_http_close(struct aws_http *http, void (*on_closed)(void *context), void *context);

#endif
