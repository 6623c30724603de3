/* AWS Signature Version 4, in headers or in a URL. Pure: the date is an argument, because it isn't
 * always this machine's (aws/http.h), which is also why libcurl's own signer doesn't serve: it
 * takes no date. Source: AWS General Reference, "Create a signed AWS API request"; for S3, whose
 * requests name the hash of their body and whose paths are encoded once, S3 API reference,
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
#define AWS_SIGN_HEADER_MAX 5 /* what a signature adds to a request */

/* Secret: zeroed with explicit_bzero before its memory is given back; never logged. */
struct aws_keys {
    char access_key_id[AWS_ACCESS_KEY_SIZE];
    char secret_access_key[AWS_SECRET_SIZE];
    char session_token[AWS_TOKEN_SIZE]; /* "": long-lived keys */
};

/* Whole header lines, to be added to the request; token "": none. As secret as the keys. */
struct aws_signature {
    char host[512]; /* "": the request has its own Host, which is signed */
    char date[32];
    char token[AWS_TOKEN_SIZE + 32];
    char content[96]; /* S3's; "": none */
    char authorization[1024];
};

/* Signs method, path, query, body, Host and every header of the request (each at most once). Its
 * query must be canonical already (aws/text.h); its path has no `//`, `.` or `..`. Their encoding
 * may be anything. INVALID, LIMIT. */
enum error_code aws_sign(const struct http_request *request, const struct aws_keys *keys,
                         const char *service, const char *region, uint64_t wall_ms,
                         struct aws_signature *ret_signature, struct error *error);

/* A URL for somebody else to send within expires_s seconds, who thereby learns who signed it:
 * request->url with the parameters and the signature as its query, appended to `url`. Its method
 * and headers are signed and have to be sent as they are. request->url has no query; at most
 * AWS_PARAMETER_MAX - 6 parameters (asserted). As secret as the keys. */
enum error_code aws_sign_url(const struct http_request *request,
                             const struct aws_parameter *parameters, uint32_t parameter_count,
                             const struct aws_keys *keys, const char *service, const char *region,
                             uint64_t wall_ms, uint32_t expires_s, struct buffer *url,
                             struct error *error);

#endif
