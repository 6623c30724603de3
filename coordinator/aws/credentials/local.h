/* The services of this machine that give it its credentials: a container's, and an EC2 instance's
 * metadata (IMDSv2 alone). Each on_result fires exactly once, maybe from inside the call.
 * Source: "Container credential provider" and "IMDS credential provider" of the AWS SDKs
 * reference. */
#ifndef AWS_CREDENTIALS_LOCAL_H
#define AWS_CREDENTIALS_LOCAL_H

#include <stdbool.h>

#include "aws/endpoint.h"
#include "aws/http.h"
#include "aws/sts.h"

/* AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or ..._FULL_URI is set. */
bool credential_container_is_set(void);
void credential_container_fetch(struct aws_http *http, credential_cb on_result, void *context);

/* Where instance metadata is asked: at `endpoint`; when that is "", at AWS's own address of the
 * mode "IPv4" ("" too) or "IPv6". INVALID. */
enum error_code credential_metadata_find(const char *endpoint, const char *mode,
                                         char ret_url[AWS_URL_SIZE], struct error *error);
/* NOT_FOUND: the instance has no role. */
void credential_metadata_fetch(struct aws_http *http, const char *url, credential_cb on_result,
                               void *context);

#endif
