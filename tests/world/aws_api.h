/* The AWS endpoints (Route 53, STS, EKS and S3) of the world: takes a request, verifies who signed
 * it, lets the armed faults interfere, and executes it. */
#ifndef WORLD_AWS_API_H
#define WORLD_AWS_API_H

#include "aws_reply.h"
#include "faults.h"
#include "sigv4_verify.h"
#include "uri.h"
#include "world.h"

enum aws_action {
    AWS_UNKNOWN,
    AWS_CHANGE_RECORD_SETS,
    AWS_LIST_RECORD_SETS,
    AWS_GET_CHANGE,
    AWS_GET_ZONE,
    AWS_LIST_ZONES,
    AWS_LIST_ZONES_BY_NAME,
    AWS_STS,
    AWS_DESCRIBE_CLUSTER,
    AWS_CREATE_HEALTH_CHECK,
    AWS_GET_HEALTH_CHECK,
    AWS_GET_HEALTH_STATUS,
    AWS_LIST_HEALTH_CHECKS,
    AWS_UPDATE_HEALTH_CHECK,
    AWS_DELETE_HEALTH_CHECK,
    AWS_CHANGE_TAGS,
    AWS_LIST_TAGS,
    AWS_LIST_CHECKER_RANGES,
    AWS_S3,
};

/* One request, self-contained, so that a fault can deliver it long after it came. */
struct aws_request {
    struct http_exchange *exchange;
    enum aws_action action;
    enum fault_operation operation;
    char zone_id[RECORD_ZONE_ID_MAX + 1];
    char change_id[HOSTED_CHANGE_ID_SIZE]; /* that is asked for, or that was given */
    char cluster[101];                     /* of EKS: its name */
    char health_id[HEALTH_ID_SIZE];        /* of a health check */
    char region[SIGV4_SCOPE_SIZE];         /* that it was signed for; "": unsigned */
    char bucket[OBJECT_BUCKET_NAME_MAX + 1];
    char key[OBJECT_KEY_MAX + 1];     /* "": the bucket itself */
    struct uri_parameters parameters; /* query, or form of STS */
    bool parsed;                      /* else refusal says why not */
    struct aws_refusal refusal;
    struct change_batch batch; /* of AWS_CHANGE_RECORD_SETS */
    char caller_arn[CREDENTIAL_ARN_SIZE];
    char access_key[CREDENTIAL_ID_SIZE]; /* "": not verified yet */
    unsigned fault_id;                   /* the fault that touched it; 0: none */
    const char *late;                    /* "delayed", "duplicate"; NULL: executed as it came */
    bool drop_reply;
};

/* http_handler of both servers; the context is the world. */
void aws_api_handle(void *context, struct http_exchange *exchange);

/* Takes over the exchange. Parses what the request is; verifies nothing. */
struct aws_request *aws_request_create(struct http_exchange *exchange);
/* Drops the exchange if it is still there. */
void aws_request_destroy(struct aws_request *request);

/* Verifies the signature now. False: *ret_refusal is filled. */
bool aws_request_verify(struct world *world, struct aws_request *request,
                        struct aws_refusal *ret_refusal);

/* Executes it, replies, and destroys the request. Returns the change that was accepted, if any. */
struct hosted_change *aws_request_execute(struct world *world, struct aws_request *request);

/* The ways to end one; all of them destroy the request. A refusal goes to the ledger. */
void aws_request_reply(struct world *world, struct aws_request *request, int status,
                       struct buffer *document);
/* Likewise, with a type and whole header lines (or NULL). */
void aws_request_reply_with(struct world *world, struct aws_request *request, int status,
                            const char *content_type, const char *headers, struct buffer *document);
void aws_request_refuse(struct world *world, struct aws_request *request,
                        const struct aws_refusal *refusal);
/* Like aws_request_refuse, with a refusal that is made from the arguments. */
void aws_request_fail(struct world *world, struct aws_request *request, int status,
                      const char *code, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* Replies with status 200 and a Route 53 document whose root element holds `content`. Finishes
 * `content`. */
void route53_reply(struct world *world, struct aws_request *request, const char *root,
                   struct buffer *content);

/* Writes a line of this kind about the request, with its ids, comment and fault. `entry` (whose
 * reference it takes) has more, or is NULL. */
void aws_request_log(struct world *world, const struct aws_request *request, const char *kind,
                     json_t *entry);

/* Executors of the services (route53_api.c, health_api.c, sts.c, eks.c, s3_api.c); same contract as
 * aws_request_execute. */
struct hosted_change *route53_api_execute(struct world *world, struct aws_request *request);
void sts_execute(struct world *world, struct aws_request *request);
void eks_execute(struct world *world, struct aws_request *request);
void health_execute(struct world *world, struct aws_request *request);
void s3_execute(struct world *world, struct aws_request *request);

/* The checkers' time, which may run faster than the machine's. */
uint64_t health_now_ms(const struct world *world);

/* Returns the ledger's line about an object that has changed. `by` is "api" or "hand". If there was
 * no object before, `before` has no body. */
json_t *s3_describe(const struct bucket *bucket, const char *key, const char *by,
                    const struct object_version *before);

#endif
