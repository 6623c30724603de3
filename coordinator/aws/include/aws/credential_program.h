/* Runs a program that prints a secret, such as an AWS profile's credential_process or a
 * kubeconfig's `exec`.
 *
 * The program is started without a shell. It inherits no file descriptor and no terminal. If it
 * takes too long or prints too much, it is killed together with its process group. */
#ifndef AWS_CREDENTIAL_PROGRAM_H
#define AWS_CREDENTIAL_PROGRAM_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"

#define CREDENTIAL_PROGRAM_MAX_BYTES ((size_t)32 * 1024)

struct credential_program;

/* Receives the program's output. On success `error` is NULL, and on failure `printed` is NULL.
 * Neither outlives the call. The callback is called exactly once, after the process has exited, and
 * never from inside credential_program_start. */
typedef void (*credential_program_cb)(void *context, const struct error *error, const char *printed,
                                      size_t printed_bytes);

/* Starts a program. `words` is its name, which is looked up in PATH, then its arguments, then NULL.
 * Pass NULL for a command line that couldn't be split into words; on_end then gets ERROR_INVALID.
 * `environment` is a list of "NAME=VALUE" that ends with NULL, or NULL for this process's own
 * environment. Both lists are copied. */
struct credential_program *credential_program_start(uv_loop_t *loop, char **words,
                                                    char **environment, uint32_t timeout_ms,
                                                    credential_program_cb on_end, void *context);

/* Kills the program. on_end is called soon afterwards, with ERROR_CANCELLED. */
void credential_program_stop(struct credential_program *program);

#endif
