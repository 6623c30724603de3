/* The program that a profile's credential_process names: it prints credentials as JSON.
 *
 * It is started as botocore starts it, by its words and without a shell
 * (aws/credential_program.h). Source: "Process credential provider" of the AWS SDKs reference. */
#ifndef AWS_CREDENTIALS_PROCESS_H
#define AWS_CREDENTIALS_PROCESS_H

#include <stdint.h>
#include <uv.h>

#include "aws/sts.h"

#define CREDENTIAL_PROCESS_TIMEOUT_MS 30000

struct credential_process;

/* on_result fires exactly once, never from inside the call; the process is gone then. */
struct credential_process *credential_process_start(uv_loop_t *loop, const char *command,
                                                    uint32_t timeout_ms, credential_cb on_result,
                                                    void *context);

/* Ends it: on_result fires soon, with CANCELLED. */
void credential_process_stop(struct credential_process *process);

#endif
