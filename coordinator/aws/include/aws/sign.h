/* Computes AWS Signature Version 4, in headers or in a URL. Pure. The time is an argument, because
 * it doesn't always come from this machine's clock (aws/http.h). libcurl's own signer can't be
 * used, because it takes no time.
 *
 * Source: AWS General Reference, "Create a signed AWS API request". Requests to S3 differ: they
 * state the hash of their body, and their paths are encoded only once. See S3 API reference,
 * "Authenticating Requests: Using the Authorization Header". */
#ifndef AWS_SIGN_H
#define AWS_SIGN_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "aws/text.h"
#include "http/client.h"

#define AWS_ACCESS_KEY_SIZE 129
#define AWS_SECRET_SIZE 257
#define AWS_TOKEN_SIZE 8193
#define AWS_SIGN_HEADER_MAX 5 /* the most headers that a signature adds to a request */

/* The keys are secret. Wipe them with explicit_bzero before freeing their memory, and never log
 * them. */
struct aws_keys {
    char access_key_id[AWS_ACCESS_KEY_SIZE];
    char secret_access_key[AWS_SECRET_SIZE];
    char session_token[AWS_TOKEN_SIZE]; /* "": long-lived keys */
};

/* The header lines to add to a request. A line that is "" is not added. The lines are as secret as
 * the keys. */
struct aws_signature {
    char host[512]; /* "": the request has its own Host, which is signed */
    char date[32];
    char token[AWS_TOKEN_SIZE + 32];
    char content[96]; /* the hash of the body; only for S3 */
    char authorization[1024];
};

/* Signs the request's method, path, query, body, Host and all its headers. No header may occur
 * twice. The query must already be canonical (aws/text.h). The path must have no `//`, `.` or `..`,
 * but may be encoded in any way. Fails with ERROR_INVALID or ERROR_LIMIT. */
enum error_code aws_sign(const struct http_request *request, const struct aws_keys *keys,
                         const char *service, const char *region, uint64_t wall_ms,
                         struct aws_signature *ret_signature, struct error *error);

/* Appends a presigned URL to `url`: request->url, with `parameters` and the signature as its query.
 * Another program can send it within expires_s seconds, for example to learn who signed it. That
 * program must use the same method and headers, because they are signed too. request->url must have
 * no query, and there may be at most AWS_PARAMETER_MAX - 6 parameters. The URL is as secret as the
 * keys. */
enum error_code aws_sign_url(const struct http_request *request,
                             const struct aws_parameter *parameters, uint32_t parameter_count,
                             const struct aws_keys *keys, const char *service, const char *region,
                             uint64_t wall_ms, uint32_t expires_s, struct buffer *url,
                             struct error *error);

#endif
