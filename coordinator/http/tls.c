/* Applies the TLS and proxy settings of one request (see tls.h). */
#include "tls.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <openssl/x509_vfy.h>

#include "base/host.h"
#include "base/text.h"
#include "http/multi.h"

#define HOST_SIZE 512
#define CA_CACHE_S 300L

static enum error_code refuse_setup(struct error *error) {
    return error_set(error, ERROR_INTERNAL, "the request's TLS can't be set up");
}

/* --- PEM texts ------------------------------------------------------------------------------ */

static bool set_blob(CURL *easy, CURLoption option, const char *pem, char **kept) {
    if (pem == NULL) {
        return true;
    }
    *kept = strdup(pem); /* libcurl doesn't wipe its own copies */
    struct curl_blob blob = {*kept, strlen(pem), CURL_BLOB_NOCOPY};
    return *kept != NULL && curl_easy_setopt(easy, option, &blob) == CURLE_OK;
}

/* An encrypted key has a special label (PKCS#8), or a special header (older formats). */
static bool has_passphrase(const char *key) {
    return strstr(key, "BEGIN ENCRYPTED") != NULL || strstr(key, ",ENCRYPTED") != NULL;
}

static enum error_code set_certificates(CURL *easy, const struct http_tls *tls,
                                        struct http_tls_kept *kept, struct error *error) {
    if (tls->key != NULL && has_passphrase(tls->key)) {
        return error_set(error, ERROR_DENIED,
                         "the client key is encrypted: write it without a passphrase");
    }
    bool ok = set_blob(easy, CURLOPT_CAINFO_BLOB, tls->ca, &kept->texts[0]) &&
              set_blob(easy, CURLOPT_SSLCERT_BLOB, tls->certificate, &kept->texts[1]) &&
              set_blob(easy, CURLOPT_SSLKEY_BLOB, tls->key, &kept->texts[2]);
    if (tls->ca != NULL) { /* otherwise the system's CAs would be trusted too */
        ok = ok && curl_easy_setopt(easy, CURLOPT_CAPATH, NULL) == CURLE_OK;
    }
    /* Give an empty passphrase, so that OpenSSL never asks for one on the terminal. */
    ok = ok && curl_easy_setopt(easy, CURLOPT_KEYPASSWD, "") == CURLE_OK;
    if (tls->insecure) {
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    return ok ? ERROR_OK : refuse_setup(error);
}

/* --- names ---------------------------------------------------------------------------------- */

static bool has_host(const struct http_request *request) {
    for (unsigned i = 0; i < HTTP_CLIENT_HEADER_MAX && request->headers[i] != NULL; i++) {
        if (strncasecmp(request->headers[i], "host:", strlen("host:")) == 0) {
            return true;
        }
    }
    return false;
}

/* libcurl uses the URL's host for SNI and for checking the certificate. So this function puts
 * server_name into the URL, and makes libcurl connect to the original host anyway. */
static bool rename_server(CURL *easy, CURLU *url, const char *host, const char *port,
                          const struct http_request *request, struct curl_slist **headers,
                          struct http_tls_kept *kept) {
    char *renamed = NULL;
    char to[HOST_SIZE], line[HOST_SIZE + 16];
    bool ok = snprintf(to, sizeof to, "::%s:%s", host, port) < (int)sizeof to &&
              curl_url_set(url, CURLUPART_HOST, request->tls->server_name, 0) == CURLUE_OK &&
              curl_url_get(url, CURLUPART_URL, &renamed, 0) == CURLUE_OK &&
              curl_easy_setopt(easy, CURLOPT_URL, renamed) == CURLE_OK &&
              http_list_append(&kept->connect_to, to) &&
              curl_easy_setopt(easy, CURLOPT_CONNECT_TO, kept->connect_to) == CURLE_OK;
    curl_free(renamed);
    if (ok && !has_host(request)) {
        (void)snprintf(line, sizeof line, "Host: %s:%s", host, port);
        ok = http_list_append(headers, line) &&
             curl_easy_setopt(easy, CURLOPT_HTTPHEADER, *headers) == CURLE_OK;
    }
    return ok;
}

/* A proxy from the environment isn't used for loopback addresses, as users of Kubernetes'
 * client-go and of curl expect. */
static bool set_proxy(CURL *easy, const char *proxy, const char *host) {
    if (proxy != NULL) {
        return curl_easy_setopt(easy, CURLOPT_PROXY, proxy) == CURLE_OK &&
               curl_easy_setopt(easy, CURLOPT_NOPROXY, "") == CURLE_OK;
    }
    return !host_is_loopback(host) || curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK;
}

enum error_code http_tls_apply(CURL *easy, const struct http_request *request,
                               struct curl_slist **headers, struct http_tls_kept *kept,
                               struct error *error) {
    const struct http_tls *tls = request->tls;
    char *host = NULL, *port = NULL;
    enum error_code code = set_certificates(easy, tls, kept, error);
    if (code != ERROR_OK) {
        return code;
    }
    CURLU *url = curl_url();
    if (url == NULL || curl_url_set(url, CURLUPART_URL, request->url, CURLU_PATH_AS_IS) != 0 ||
        curl_url_get(url, CURLUPART_HOST, &host, 0) != CURLUE_OK ||
        curl_url_get(url, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) != CURLUE_OK) {
        code = error_set(error, ERROR_INVALID, "this is not a URL");
    } else if (!request->direct && !set_proxy(easy, tls->proxy, host)) {
        code = refuse_setup(error);
    } else if (tls->server_name != NULL &&
               !rename_server(easy, url, host, port, request, headers, kept)) {
        code = error_set(error, ERROR_INVALID, "'%.100s' is no name of a server", tls->server_name);
    }
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(url);
    return code;
}

bool http_tls_connect_to(CURL *easy, const char *address, struct http_tls_kept *kept) {
    char to[HOST_SIZE];
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    /* A resumed session would skip the certificate. */
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    /* Parsing the system's authorities for each connection would hold up the loop. libcurl keeps
     * them only if it has no directory of authorities. */
    curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, CA_CACHE_S);
    return snprintf(to, sizeof to, "::%s:", address) < (int)sizeof to &&
           http_list_append(&kept->connect_to, to) &&
           curl_easy_setopt(easy, CURLOPT_CONNECT_TO, kept->connect_to) == CURLE_OK;
}

/* libcurl compares the names itself, after OpenSSL has accepted the chain. OpenSSL's result is then
 * "no error", or still the value 1 with which libcurl initializes it. */
static enum http_failure certificate_failure(CURL *easy) {
    long result = X509_V_OK;
    (void)curl_easy_getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &result);
    if (result == X509_V_ERR_CERT_HAS_EXPIRED || result == X509_V_ERR_CERT_NOT_YET_VALID) {
        return HTTP_FAILED_DATES;
    }
    return result == X509_V_OK || result == 1 ? HTTP_FAILED_NAME : HTTP_FAILED_TRUST;
}

enum http_failure http_tls_failure(CURL *easy, CURLcode code, bool connected) {
    switch (code) {
    case CURLE_SSL_CACERT_BADFILE:
        return HTTP_FAILED_CA;
    case CURLE_PEER_FAILED_VERIFICATION:
        return certificate_failure(easy);
    case CURLE_SSL_CONNECT_ERROR:
        return HTTP_FAILED_HANDSHAKE;
    default:
        return connected ? HTTP_FAILED_OTHERWISE : HTTP_FAILED_CONNECT;
    }
}

void http_tls_finish(struct http_tls_kept *kept) {
    for (size_t i = 0; i < ARRAY_LENGTH(kept->texts); i++) {
        if (kept->texts[i] != NULL) {
            explicit_bzero(kept->texts[i], strlen(kept->texts[i]));
            free(kept->texts[i]);
        }
    }
    curl_slist_free_all(kept->connect_to);
}
