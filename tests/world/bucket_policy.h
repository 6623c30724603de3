/* What a bucket's policy says about one request: enough of IAM's language for policies about
 * anonymous readers. Pure.
 * Source: IAM user guide, "Policy evaluation logic"; S3 user guide, "The meaning of public". */
#ifndef WORLD_BUCKET_POLICY_H
#define WORLD_BUCKET_POLICY_H

#include <jansson.h>

#include "aws_reply.h"

enum bucket_policy_verdict { BUCKET_POLICY_SILENT, BUCKET_POLICY_ALLOWS, BUCKET_POLICY_DENIES };

struct bucket_policy_request {
    const char *action;    /* "s3:GetObject" */
    const char *resource;  /* "arn:aws:s3:::BUCKET/KEY" */
    const char *source_ip; /* IPv4 */
    bool anonymous;        /* else somebody of the bucket's account */
};

/* Takes only what bucket_policy_judge understands. `bucket`: whose policy it is to be. False:
 * *ret_refusal is filled. */
bool bucket_policy_parse(const char *text, size_t text_bytes, const char *bucket,
                         json_t **ret_policy, struct aws_refusal *ret_refusal);

/* policy NULL: there is none. */
enum bucket_policy_verdict bucket_policy_judge(const json_t *policy,
                                               const struct bucket_policy_request *request);

/* Does it let anybody in, wherever he is? */
bool bucket_policy_is_public(const json_t *policy);

#endif
