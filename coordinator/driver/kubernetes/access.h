/* How to reach the API of one cluster: from a kubeconfig, from inside the cluster, or by EKS. */
#ifndef DRIVER_KUBERNETES_ACCESS_H
#define DRIVER_KUBERNETES_ACCESS_H

#include "base/error.h"
#include "http/client.h"
#include "settings.h"
#include "driver/capacity.h"
#include "base/buffer.h"

/* Secret, and only for the call: zeroed afterwards. */
struct kubernetes_connection {
    char server[512];          /* https://HOST[:PORT][/PATH], without a slash at its end */
    const char *authorization; /* "Authorization: Bearer ..."; NULL: none (a client certificate) */
    const char *namespace;     /* of the kubeconfig's context; NULL: none */
    struct http_tls tls;       /* http_client.h */
};

/* error: NULL when it went well; connection: NULL otherwise. Neither outlives the call. */
typedef void (*kubernetes_connection_cb)(void *context, const struct error *error,
                                         const struct kubernetes_connection *connection);

struct kubernetes_access;

enum error_code kubernetes_access_create(const struct capacity_options *options,
                                         struct kubernetes_access **ret_access,
                                         struct error *error);

/* on_connection fires exactly once, perhaps from inside the call. `refused`: the API answered 401
 * to the last one, so a token that was kept is fetched anew. */
void kubernetes_access_get(struct kubernetes_access *access, const struct kubernetes_place *place,
                           bool refused, kubernetes_connection_cb on_connection, void *context);

/* What is under way ends as CANCELLED; then on_closed fires, and it is freed. */
void kubernetes_access_close(struct kubernetes_access *access, void (*on_closed)(void *context),
                             void *context);

/* --- base64.c --- */

/* Appends the text that was encoded; blanks and line ends between don't count. False: it is no
 * base64, or has a NUL in it. */
bool base64_decode(const char *encoded, struct buffer *text);

enum base64_form { BASE64_PLAIN, BASE64_URL /* with - and _, and without = at its end */ };
bool base64_encode(const char *text, enum base64_form form, struct buffer *encoded);

#endif
