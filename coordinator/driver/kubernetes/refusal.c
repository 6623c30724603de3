/* Classifies the failed requests to a cluster's API for driver.c (want.h): whether a change may
 * have taken effect, and whether to retry. The error messages tell the operator what to do. */
#include "want.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define WORDS_SIZE 512
/* Stands in for the server's message if the reply has no Status object, as when a proxy has
 * answered. */
#define NO_REASON "no reason given"

/* Copies into `words` the error message from the reply's body, a Kubernetes Status object. Also
 * sets *ret_is_invalid, which tells the two meanings of HTTP status 422 apart. It is true if the
 * patch has invalid values, and false if a `test` operation in the patch has failed. */
static void read_status(const struct http_response *response, char words[WORDS_SIZE],
                        bool *ret_is_invalid) {
    json_t *status = json_loadb(response->body, response->body_size_bytes, 0, NULL);
    const char *message = json_string_value(json_object_get(status, "message"));
    *ret_is_invalid = json_object_get(json_object_get(status, "details"), "causes") != NULL;
    driver_copy_words(words, WORDS_SIZE, message == NULL ? NO_REASON : message);
    json_decref(status);
}

/* Writes the error for HTTP status 403. If RBAC has refused the request, the error says which rule
 * to add, and for which user. Such a refusal is recognized by its wording: `deployments.apps "a" is
 * forbidden: User "b" cannot patch resource ...`. Webhooks and quotas also refuse with 403, but in
 * other words, and their message is just passed on. */
static void explain_forbidden(const struct kubernetes_location *location, const char *resource,
                              const char *words, struct kubernetes_refusal *ret) {
    const char *user = strstr(words, "User \"");
    bool is_object = text_equal(resource, location->resource);
    if (user == NULL || strstr(user, " cannot ") == NULL) {
        error_fill(&ret->error, ERROR_REFUSED, "refused (403): %s", words);
        return;
    }
    error_fill(&ret->error, ERROR_DENIED,
               "add {apiGroups: [%-s], resources: [%-s], verbs: [%-s, patch]} to Noctua's Role "
               "in namespace %s (deploy/kubernetes/rbac.yaml): %s",
               is_object ? "apps" : "autoscaling", resource, is_object ? "get" : "list",
               location->namespace, user);
}

static void explain_status(const struct http_response *response,
                           const struct kubernetes_location *location, const char *resource,
                           const char *cluster, struct kubernetes_refusal *ret) {
    char words[WORDS_SIZE];
    bool is_invalid;
    long status = response->status;
    struct error *error = &ret->error;
    read_status(response, words, &is_invalid);
    ret->reply = status >= 500 ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_REFUSED;
    bool is_conflict = status == 409 || (status == 422 && !is_invalid);
    ret->retry_later = status == 429 || status == 503 || is_conflict;
    if (status == 401) {
        error_fill(error, ERROR_DENIED,
                   "%-s doesn't know Noctua (401): on EKS add an access entry for its role, "
                   "elsewhere renew what the kubeconfig logs in with",
                   cluster);
    } else if (status == 403) {
        explain_forbidden(location, resource, words, ret);
    } else if (status == 404 && !text_equal(words, NO_REASON)) {
        error_fill(error, ERROR_NOT_FOUND, "not found (404): %.120s (namespace %s of %s)", words,
                   location->namespace, cluster);
    } else if (is_conflict) {
        error_fill(error, ERROR_CONFLICT,
                   "somebody changed it at the same time, so nothing was written");
    } else if (status >= 500 || status == 429 || status == 404) {
        error_fill(error, ERROR_UNAVAILABLE, "%-s answers %ld: %s", cluster, status, words);
    } else {
        ret->for_good = true;
        error_fill(error, ERROR_REFUSED, "refused (%ld): %s", status, words);
    }
}

bool kubernetes_is_refused(const struct http_response *response,
                           const struct kubernetes_location *location, const char *resource,
                           struct kubernetes_refusal *ret) {
    char cluster[128];
    (void)snprintf(cluster, sizeof cluster, "%.70s in %.50s",
                   location->cluster[0] != '\0' ? location->cluster : location->kubeconfig,
                   location->region);
    *ret = (struct kubernetes_refusal){.error = response->error};
    if (response->error.code != ERROR_OK) {
        ret->reply = response->sent ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_NOT_SENT;
        /* The request got no HTTP reply. Normally, make the error retryable and add the cluster's
         * name. But if location->region is empty, the request failed because the capacity's
         * settings are invalid, and the error is left as it is. */
        if (location->region[0] != '\0') {
            ret->error = driver_error_as_retryable(&response->error);
            error_add_prefix(&ret->error, "%-s", cluster);
        }
        return true;
    }
    if (response->status >= 200 && response->status < 300) {
        return false;
    }
    explain_status(response, location, resource, cluster, ret);
    return true;
}
