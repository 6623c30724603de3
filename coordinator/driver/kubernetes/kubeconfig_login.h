/* The way by a kubeconfig in the secrets directory, with the files that it names. All of them are
 * read anew for each call: tokens are exchanged, and an operator's change counts at once. */
#ifndef DRIVER_KUBERNETES_KUBECONFIG_LOGIN_H
#define DRIVER_KUBERNETES_KUBECONFIG_LOGIN_H

#include "access.h"
#include "base/buffer.h"
#include "exec_plugin.h"

/* As kubernetes_access_get, for a place with a `kubeconfig`. */
void kubeconfig_login(struct exec_plugins *plugins, const char *secrets,
                      const struct kubernetes_place *place, bool refused,
                      kubernetes_connection_cb on_connection, void *context);

/* Appends "Authorization: Bearer " and the token in that file. */
enum error_code login_append_token(const char *path, struct buffer *authorization,
                                   struct error *error);
/* Appends the PEM blocks of a file. */
enum error_code login_append_pem(const char *path, struct buffer *pem, struct error *error);

#endif
