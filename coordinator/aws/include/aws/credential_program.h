/* A program that prints a secret: a profile's credential_process, a kubeconfig's `exec`.
 *
 * It is started by its words and without a shell, gets no descriptor of this process and no
 * terminal, and is ended with whatever it started once it takes too long or prints too much. */
#ifndef AWS_CREDENTIAL_PROGRAM_H
#define AWS_CREDENTIAL_PROGRAM_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"

#define CREDENTIAL_PROGRAM_MAX_BYTES ((size_t)32 * 1024)

struct credential_program;

/* error: NULL when it ended well; printed: NULL otherwise. Neither outlives the call. Fires exactly
 * once, never from inside credential_program_start; the process is gone then. */
typedef void (*credential_program_cb)(void *context, const struct error *error, const char *printed,
                                      size_t printed_bytes);

/* words: the program, found by PATH, and its arguments, then NULL; NULL: a command line that has
 * none, which ends as INVALID. environment: "NAME=VALUE", then NULL; NULL: this process' own. Both
 * are copied. */
struct credential_program *credential_program_start(uv_loop_t *loop, char **words,
                                                    char **environment, uint32_t timeout_ms,
                                                    credential_program_cb on_end, void *context);

/* Ends it: on_end fires soon, with CANCELLED. */
void credential_program_stop(struct credential_program *program);

#endif
