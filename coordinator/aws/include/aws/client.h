/* The one way to call AWS. aws_call gets the keys, finds the endpoint, signs and sends the request,
 * and reads a refusal.
 *
 * A process has one session, which holds the credentials of the node and of each role. Each part
 * that calls AWS has a client of that session. A client has its own connections and its own limit
 * of requests, so a service that hangs can't hold up a change in another service.
 *
 * If AWS refuses the keys, the client drops them and repeats the request once with new keys. It
 * repeats an effect only if the caller says that this is safe, which a fenced write never does: see
 * docs/internals/protocol.md, "Exactly once at a target". */
#ifndef AWS_CLIENT_H
#define AWS_CLIENT_H

#include "base/buffer.h"
#include "aws/credentials.h"
#include "aws/endpoint.h"
#include "aws/error.h"
#include "base/aws_partition.h"

struct aws_budget;
struct aws_session;
struct aws_client;

/* --- sessions and clients --- */

/* The session makes its own connections to STS, so options->http is not used. Returns
 * ERROR_INVALID if the path in AWS_CA_BUNDLE is too long. */
enum error_code aws_session_create(const struct credentials_options *options,
                                   struct aws_session **ret_session, struct error *error);

/* The session's creator calls this when it will create no further clients. The session then closes
 * itself on the loop, as soon as all of its clients have begun to close. */
void aws_session_release(struct aws_session *session);

/* The partition that this node belongs to (credential_find_region). */
const struct aws_partition *aws_session_partition(const struct aws_session *session);

/* The budget that all clients of the session share (aws/budget.h). It lasts until the loop next
 * runs after the last of them has begun to close. */
struct aws_budget *aws_session_budget(struct aws_session *session);

struct aws_client *aws_client_create(struct aws_session *session);

/* Ends the client's calls as cancelled, then calls on_closed (may be NULL) from the loop, and frees
 * the client. A call that waits for keys ends when they arrive or when the session closes. */
void aws_client_close(struct aws_client *client, void (*on_closed)(void *context), void *context);

/* --- calls --- */

#define AWS_CALL_HEADER_MAX 3
#define AWS_FORM_HEADER "Content-Type: application/x-www-form-urlencoded"

/* The description of one request. The texts that it points to must stay valid until the call has
 * ended. */
struct aws_call_request {
    const struct aws_service *service;
    const char *region;               /* not needed for Route 53 */
    const char *bucket, *bucket_host; /* only for S3; a NULL host is derived from the region */
    const char *method;               /* "GET" unless it is changed */
    struct buffer path; /* with the query, without the first slash; for S3, below the bucket */
    struct buffer body;
    const char *headers[AWS_CALL_HEADER_MAX];
    uint32_t timeout_ms, connect_timeout_ms;
    /* The request changes something, so it is sent at most once, unless is_safe_to_repeat is
     * set. */
    bool effect;
    bool is_safe_to_repeat; /* The request may be sent again after AWS has refused the keys. */
    uint64_t deadline_boottime_ms; /* no byte leaves after this time; 0: no deadline */
};

enum aws_outcome {
    AWS_SUCCEEDED,  /* status 200 */
    AWS_REFUSED,    /* any other status, including those of server errors */
    AWS_UNANSWERED, /* no reply; http->sent tells whether the request may have arrived */
    AWS_NO_KEYS,    /* nothing was sent, because there are no credentials */
    AWS_NOT_TRIED,  /* nothing was sent, because the request is invalid or the client is closing */
};

struct aws_reply {
    enum aws_outcome outcome;
    struct error error;               /* ERROR_OK only on success; for a refusal, "CODE: MESSAGE" */
    struct aws_error refusal;         /* only with AWS_REFUSED; otherwise its code is "" */
    const struct http_response *http; /* never NULL; its status is 0 if there was no reply */
};

/* Fills in the request. An error ends the call as AWS_NOT_TRIED. */
typedef enum error_code (*aws_write_cb)(void *context, struct aws_call_request *request,
                                        struct error *error);
/* Nothing of the reply outlives the callback. */
typedef void (*aws_reply_cb)(void *context, const struct aws_reply *reply);

/* Makes one request as `role`, or as the node itself if `role` is "".
 *
 * `write` is called at most once, when the keys are there, so that it can compute time limits at
 * the moment of sending. It is not called once the client is closing. on_reply fires exactly once.
 * It fires from inside aws_call only if the client is closing, which a caller can meet only when it
 * continues from the callback of an earlier call. */
void aws_call(struct aws_client *client, const char *role, const char *external_id,
              aws_write_cb write, aws_reply_cb on_reply, void *context);

/* --- keys --- */

/* Fetches a role's keys ahead of their use. The session then keeps them fresh. */
void aws_prefetch_keys(struct aws_client *client, const char *role, const char *external_id);

/* For a caller that signs something which it doesn't send to AWS, such as a token for an EKS
 * cluster. on_keys fires as aws_call's on_reply does. */
void aws_get_keys(struct aws_client *client, const char *role, const char *external_id,
                  credentials_cb on_keys, void *context);
/* Makes this client's next use of the role wait for new keys. */
void aws_drop_keys(struct aws_client *client, const char *role, const char *external_id);
/* The time with which to date a signature (aws_http_wall_ms). */
uint64_t aws_wall_ms(const struct aws_client *client);

#endif
