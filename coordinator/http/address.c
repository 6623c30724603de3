/* Decides which URLs may use plain http: only those of this machine, and of AWS's link-local
 * services. */
#include "http/client.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <string.h>

#include "base/host.h"

/* 169.254.0.0/16 or fd00:ec2::/32 */
static bool is_of_aws(const char *host) {
    static const uint8_t ec2[4] = {0xfd, 0x00, 0x0e, 0xc2};
    struct in_addr v4;
    struct in6_addr v6;
    char plain[64];
    size_t length = strlen(host);
    if (length > 2 && length < sizeof plain && host[0] == '[') {
        memcpy(plain, host + 1, length - 2);
        plain[length - 2] = '\0';
        return inet_pton(AF_INET6, plain, &v6) == 1 && memcmp(v6.s6_addr, ec2, sizeof ec2) == 0;
    }
    return inet_pton(AF_INET, host, &v4) == 1 && ntohl(v4.s_addr) >> 16 == 0xa9fe;
}

enum error_code http_check_url(const char *url, bool allow_link_local, struct error *error) {
    char *scheme = NULL, *host = NULL, *user = NULL, *query = NULL, *fragment = NULL;
    enum error_code code = ERROR_OK;
    CURLU *parts = curl_url();
    if (parts == NULL || curl_url_set(parts, CURLUPART_URL, url, 0) != CURLUE_OK ||
        curl_url_get(parts, CURLUPART_SCHEME, &scheme, 0) != CURLUE_OK ||
        curl_url_get(parts, CURLUPART_HOST, &host, 0) != CURLUE_OK) {
        code = error_set(error, ERROR_INVALID, "this is not a URL");
    } else if (curl_url_get(parts, CURLUPART_USER, &user, 0) == CURLUE_OK ||
               curl_url_get(parts, CURLUPART_QUERY, &query, 0) == CURLUE_OK ||
               curl_url_get(parts, CURLUPART_FRAGMENT, &fragment, 0) == CURLUE_OK) {
        code = error_set(error, ERROR_INVALID, "an endpoint has no user, query or fragment");
    } else if (strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0) {
        code = error_set(error, ERROR_INVALID, "only http and https work here");
    } else if (strcmp(scheme, "http") == 0 && !host_is_loopback(host) &&
               !(allow_link_local && is_of_aws(host))) {
        code = error_set(error, ERROR_INVALID, "http is for this machine only, use https");
    }
    curl_free(scheme);
    curl_free(host);
    curl_free(user);
    curl_free(query);
    curl_free(fragment);
    curl_url_cleanup(parts);
    return code;
}
