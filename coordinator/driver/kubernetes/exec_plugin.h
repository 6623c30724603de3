/* The program that a kubeconfig names for a user (`exec`): it prints a token or a client
 * certificate, which is kept until it ends, and
 * fetched anew a little earlier. A program that several contexts run alike runs once.
 * Source: Kubernetes, "client-go credential plugins"; client.authentication.k8s.io/v1. */
#ifndef DRIVER_KUBERNETES_EXEC_PLUGIN_H
#define DRIVER_KUBERNETES_EXEC_PLUGIN_H

#include <uv.h>

#include "base/clock.h"
#include "kubeconfig.h"

#define EXEC_PLUGIN_TIMEOUT_MS 10000

/* Each may be NULL, but not all. Certificate and key are PEM, and there together. */
struct exec_credential {
    char *token, *certificate, *key;
};

/* error: NULL when it went well; credential: NULL otherwise. Neither outlives the call. */
typedef void (*exec_credential_cb)(void *context, const struct error *error,
                                   const struct exec_credential *credential);

struct exec_plugins;

struct exec_plugins *exec_plugins_create(uv_loop_t *loop, const struct clock *clock);

/* config: with an `exec`. ca: the cluster's, PEM; NULL: none. directory: the kubeconfig's.
 * `refused`: the API took the last one for nobody's. All is copied. on_credential fires exactly
 * once, perhaps from inside the call. */
void exec_plugins_get(struct exec_plugins *plugins, const struct kubeconfig *config, const char *ca,
                      const char *directory, bool refused, exec_credential_cb on_credential,
                      void *context);

/* Ends the programs: who waits gets CANCELLED. Then on_closed fires, perhaps from inside the call,
 * and it is freed. */
void exec_plugins_close(struct exec_plugins *plugins, void (*on_closed)(void *context),
                        void *context);

#endif
