/* What one request says of its server's TLS (struct http_tls), as options of libcurl. */
#ifndef HTTP_TLS_H
#define HTTP_TLS_H

#include <curl/curl.h>

#include "http/client.h"

/* libcurl looks here until the call is over. */
struct http_tls_kept {
    char *texts[3]; /* CA, certificate, key */
    struct curl_slist *connect_to;
};

/* Adds a Host header to `headers` where the certificate has another name than the URL. INVALID;
 * DENIED: the key has a passphrase. Whatever comes back, http_tls_finish ends it. */
enum error_code http_tls_apply(CURL *easy, const struct http_request *request,
                               struct curl_slist **headers, struct http_tls_kept *kept,
                               struct error *error);
void http_tls_finish(struct http_tls_kept *kept);

/* Appends a copy of `text`. Returns false, and leaves the list as it is, if memory is short. */
bool http_list_append(struct curl_slist **list, const char *text);

#endif
