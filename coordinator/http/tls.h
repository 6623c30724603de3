/* Converts the TLS settings of one request (struct http_tls) to options of libcurl. */
#ifndef HTTP_TLS_H
#define HTTP_TLS_H

#include <curl/curl.h>

#include "http/client.h"

/* Memory that libcurl uses until the call has ended. */
struct http_tls_kept {
    char *texts[3]; /* CA, certificate, key */
    struct curl_slist *connect_to;
};

/* Sets the options. If the certificate has another name than the URL, also adds a Host header to
 * `headers`. Returns ERROR_INVALID for a bad URL or name, and ERROR_DENIED if the key has a
 * passphrase. Call http_tls_finish even after a failure. */
enum error_code http_tls_apply(CURL *easy, const struct http_request *request,
                               struct curl_slist **headers, struct http_tls_kept *kept,
                               struct error *error);
/* Makes the request use a new connection to this address, and verify the certificate there. */
bool http_tls_connect_to(CURL *easy, const char *address, struct http_tls_kept *kept);
/* Says what made a transfer fail. `connected` means that its connection stood, including TLS. */
enum http_failure http_tls_failure(CURL *easy, CURLcode code, bool connected);
void http_tls_finish(struct http_tls_kept *kept);

#endif
