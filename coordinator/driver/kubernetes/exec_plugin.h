/* Runs the program that a kubeconfig names for a user (`exec`), on behalf of access.c. The program
 * prints a token or a client certificate, which is cached and renewed shortly before it expires.
 * Kubeconfig contexts whose programs have the same command line and environment share one run and
 * its result. Source: Kubernetes, "client-go credential plugins";
 * client.authentication.k8s.io/v1. */
#ifndef DRIVER_KUBERNETES_EXEC_PLUGIN_H
#define DRIVER_KUBERNETES_EXEC_PLUGIN_H

#include <uv.h>

#include "base/clock.h"
#include "kubeconfig.h"

#define EXEC_PLUGIN_TIMEOUT_MS 10000

/* What a plugin has printed: a token, or a certificate with its key (both PEM), or all three.
 * Fields that it didn't print are NULL. */
struct exec_credential {
    char *token, *certificate, *key;
};

/* Receives the credential that a plugin has printed. On success `error` is NULL, and on failure
 * `credential` is NULL. Both are valid only during the callback. */
typedef void (*exec_credential_cb)(void *context, const struct error *error,
                                   const struct exec_credential *credential);

struct exec_plugins;

struct exec_plugins *exec_plugins_create(uv_loop_t *loop, const struct clock *clock);

/* Gets a credential from the program that the kubeconfig names under `exec`, or from the cache.
 * Calls on_credential exactly once, perhaps from inside this call. `ca` is the cluster's CA in PEM,
 * or NULL. `directory` is the kubeconfig's directory. Set `refused` if the API didn't accept the
 * previous credential. All arguments are copied. */
void exec_plugins_get(struct exec_plugins *plugins, const struct kubeconfig *config, const char *ca,
                      const char *directory, bool refused, exec_credential_cb on_credential,
                      void *context);

/* Stops the programs; waiting callers get ERROR_CANCELLED. Then calls on_closed, perhaps from
 * inside this call, and frees `plugins`. */
void exec_plugins_close(struct exec_plugins *plugins, void (*on_closed)(void *context),
                        void *context);

#endif
