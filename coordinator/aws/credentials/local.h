/* Fetches credentials from sources on this machine, for source.c: a container's credentials
 * service, an EC2 instance's metadata (only IMDSv2), and a profile's credential_process. Each
 * on_result is called exactly once, perhaps from inside the call. Source: "Container credential
 * provider", "IMDS credential provider" and "Process credential provider" of the AWS SDKs
 * reference. */
#ifndef AWS_CREDENTIALS_LOCAL_H
#define AWS_CREDENTIALS_LOCAL_H

#include "aws/credential_program.h"
#include "aws/endpoint.h"
#include "aws/http.h"
#include "aws/sts.h"

/* Returns true if AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or ..._FULL_URI is set. */
bool credential_container_is_set(void);
void credential_container_fetch(struct aws_http *http, credential_cb on_result, void *context);

/* Writes the URL of the instance metadata service. That is `endpoint`, or if it is "", AWS's own
 * address for `mode`. The mode is "IPv4", "IPv6", or "" for IPv4. Fails with ERROR_INVALID or
 * ERROR_LIMIT. */
enum error_code credential_metadata_find(const char *endpoint, const char *mode,
                                         char ret_url[AWS_URL_SIZE], struct error *error);
/* The error is ERROR_NOT_FOUND if the instance has no role. */
void credential_metadata_fetch(struct aws_http *http, const char *url, credential_cb on_result,
                               void *context);

#define CREDENTIAL_PROCESS_TIMEOUT_MS 30000

/* Runs the program that a profile's credential_process names, which prints credentials as JSON. As
 * in botocore, `command` is split into words, and no shell is used. on_result is never called from
 * inside this call. Until on_result is called, credential_program_stop can end the program. */
struct credential_program *credential_process_start(uv_loop_t *loop, const char *command,
                                                    uint32_t timeout_ms, credential_cb on_result,
                                                    void *context);

#endif
