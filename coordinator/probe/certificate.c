#include "certificate.h"

#include <openssl/ssl.h>
#include <time.h>

static void consider(const X509 *certificate, bool is_own, struct probe_certificate *first) {
    struct tm end;
    if (certificate == NULL || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) {
        return;
    }
    time_t end_s = timegm(&end);
    uint64_t end_wall_ms = end_s > 0 ? (uint64_t)end_s * 1000 : 1;
    if (first->end_wall_ms == 0 || end_wall_ms < first->end_wall_ms) {
        *first = (struct probe_certificate){end_wall_ms, is_own};
    }
}

struct probe_certificate probe_find_certificate(CURL *easy, bool was_verified) {
    struct probe_certificate first = {0};
    struct curl_tlssessioninfo *session = NULL;
    if (curl_easy_getinfo(easy, CURLINFO_TLS_SSL_PTR, &session) != CURLE_OK ||
        session->backend != CURLSSLBACKEND_OPENSSL || session->internals == NULL) {
        return first;
    }
    const SSL *tls = session->internals;
    STACK_OF(X509) *chain = was_verified ? SSL_get0_verified_chain(tls) : NULL;
    for (int i = 0; chain != NULL && i < sk_X509_num(chain); i++) {
        consider(sk_X509_value(chain, i), false, &first);
    }
    consider(SSL_get_certificate(tls), true, &first);
    return first;
}
