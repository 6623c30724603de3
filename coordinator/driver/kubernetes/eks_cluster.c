/* Parses the names of EKS clusters and the replies to DescribeCluster, and signs tokens. See
 * eks_cluster.h; the requests and the cache are in eks.c. */
#include "eks_cluster.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aws/text.h"
#include "base/json.h"
#include "base/text.h"
#include "access.h"
#include "http/client.h"
#include "settings.h"

/* A token contains a signed URL for STS, and the URL states that it is valid for this many seconds.
 * The AWS CLI uses the same value. STS ignores it, and accepts the URL for 15 minutes. */
#define EKS_URL_LIFE_S 60

/* --- names ---------------------------------------------------------------------------------- */

/* arn:PARTITION:eks:REGION:ACCOUNT:cluster/NAME */
static bool split_arn(const char *text, struct eks_name *name) {
    char parts[sizeof name->arn], *at = parts;
    bool ok = TEXT_COPY(name->arn, text) && TEXT_COPY(parts, text);
    for (int i = 0; ok && i < 3; i++) {
        (void)strsep(&at, ":");
    }
    return ok && TEXT_COPY(name->region, strsep(&at, ":"));
}

enum error_code eks_name_read(const char *text, const char *region, struct eks_name *ret_name,
                              struct error *error) {
    struct eks_name name = {.arn = ""};
    enum error_code code = kubernetes_check_value("cluster", text, error);
    if (code != ERROR_OK) {
        return code;
    }
    bool is_arn = text_starts_with(text, "arn:");
    bool ok = is_arn ? split_arn(text, &name) : TEXT_COPY(name.region, region);
    const char *slash = strchr(text, '/');
    assert(slash != NULL); /* both valid forms have a slash */
    ok = ok && TEXT_COPY(name.cluster, slash + 1);
    if (!ok || aws_partition_find(name.region) == NULL) {
        return error_set(error, ERROR_INVALID,
                         "'%.64s' is no region of AWS's: write the cluster's ARN, or a kubeconfig",
                         is_arn ? name.region : region);
    }
    *ret_name = name;
    return ERROR_OK;
}

/* --- what EKS says -------------------------------------------------------------------------- */

static enum error_code read_ca(const json_t *object, struct eks_cluster *cluster,
                               struct error *error) {
    struct buffer ca = {0};
    const char *encoded = json_member_text(json_object_get(object, "certificateAuthority"), "data");
    bool ok = base64_decode(encoded, &ca) && strstr(ca.data, "-----BEGIN") != NULL &&
              TEXT_COPY(cluster->ca, ca.data);
    buffer_finish(&ca);
    return ok ? ERROR_OK
              : error_set(error, ERROR_PROTOCOL, "EKS names no CA certificate of the cluster");
}

static enum error_code read_cluster(const json_t *object, const struct eks_name *name,
                                    struct eks_cluster *cluster, struct error *error) {
    const char *endpoint = json_member_text(object, "endpoint");
    if (!TEXT_COPY(cluster->arn, json_member_text(object, "arn")) ||
        !TEXT_COPY(cluster->endpoint, endpoint)) {
        return error_set(error, ERROR_LIMIT, "EKS names too long an address");
    }
    if (name->arn[0] != '\0' && !text_equal(cluster->arn, name->arn)) {
        return error_set(error, ERROR_DENIED,
                         "this node's AWS credentials find another cluster: %.120s; for another "
                         "account, name a `role`",
                         cluster->arn);
    }
    if (endpoint[0] == '\0') {
        return error_set(error, ERROR_UNAVAILABLE, "the EKS cluster has no address (it is %.20s)",
                         json_member_text(object, "status"));
    }
    enum error_code code = http_check_url(endpoint, false, error);
    if (code != ERROR_OK) {
        return error_prefix(error, "the EKS cluster's address");
    }
    aws_strip_slashes(cluster->endpoint);
    /* http_check_url allows http:// only for a loopback address. Such an endpoint has no CA
     * certificate to read. */
    return text_starts_with(endpoint, "http://") ? ERROR_OK : read_ca(object, cluster, error);
}

enum error_code eks_cluster_read(const char *json, size_t size_bytes, const struct eks_name *name,
                                 struct eks_cluster *ret_cluster, struct error *error) {
    struct eks_cluster cluster = {.arn = ""};
    json_t *root = json_loadb(json, size_bytes, 0, NULL);
    const json_t *object = json_object_get(root, "cluster");
    enum error_code code = object == NULL
                               ? error_set(error, ERROR_PROTOCOL, "a reply that isn't one of EKS")
                               : read_cluster(object, name, &cluster, error);
    json_decref(root);
    if (code == ERROR_OK) {
        *ret_cluster = cluster;
    }
    return code;
}

bool eks_cluster_write(const struct eks_cluster *cluster, struct buffer *json) {
    struct buffer ca = {0};
    char *text = NULL;
    if (base64_encode(cluster->ca, BASE64_PLAIN, &ca)) {
        json_t *root =
            json_pack("{s:{s:s, s:s, s:{s:s}}}", "cluster", "arn", cluster->arn, "endpoint",
                      cluster->endpoint, "certificateAuthority", "data", ca.data);
        text = json_dumps(root, JSON_INDENT(2));
        json_decref(root);
    }
    buffer_finish(&ca);
    bool ok = text != NULL && buffer_append_format(json, "%s\n", text);
    free(text);
    return ok;
}

/* --- the token ------------------------------------------------------------------------------ */

enum error_code eks_append_token(const struct eks_name *name, const struct aws_keys *keys,
                                 uint64_t wall_ms, struct buffer *token, struct error *error) {
    static const struct aws_parameter parameters[] = {{"Action", "GetCallerIdentity"},
                                                      {"Version", "2011-06-15"}};
    const struct aws_partition *partition = aws_partition_find(name->region);
    assert(partition != NULL); /* eks_name_read has checked the region */
    char base[256], header[128];
    /* AWS_ENDPOINT_URL_STS is ignored here: the cluster sends this request, and accepts only the
     * real STS endpoint. */
    (void)snprintf(base, sizeof base, "https://sts.%s.%s/", name->region, partition->domain);
    (void)snprintf(header, sizeof header, "x-k8s-aws-id: %s", name->cluster);
    struct http_request request = {.method = "GET", .url = base, .headers = {header}};
    struct buffer url = {0};
    enum error_code code = aws_sign_url(&request, parameters, ARRAY_LENGTH(parameters), keys, "sts",
                                        name->region, wall_ms, EKS_URL_LIFE_S, &url, error);
    if (code == ERROR_OK && (!buffer_append_text(token, "k8s-aws-v1.") ||
                             !base64_encode(url.data, BASE64_URL, token))) {
        code = error_set(error, ERROR_LIMIT, "too long a token");
    }
    buffer_forget(&url);
    return code;
}
