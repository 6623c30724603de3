#include "eks_token.h"

#include <openssl/evp.h>
#include <string.h>

#include "alloc.h"
#include "base/text.h"
#include "http_message.h"
#include "sigv4_verify.h"
#include "uri.h"

#define EKS_TOKEN_LIFE_MS (15 * 60 * 1000)
#define EKS_TOKEN_MAX 8192
#define EKS_EXPIRES_MAX_S 900

/* base64url without '=' at its end; false: it isn't. */
static bool eks_token_decode(const char *text, char url[EKS_TOKEN_MAX]) {
    unsigned char padded[EKS_TOKEN_MAX];
    size_t length = strlen(text);
    const size_t padding = (4 - length % 4) % 4;
    if (length + padding >= sizeof(padded) || padding == 3 || strpbrk(text, "+/=") != NULL) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        padded[i] = text[i] == '-' ? '+' : text[i] == '_' ? '/' : (unsigned char)text[i];
    }
    memset(padded + length, '=', padding);
    int decoded = EVP_DecodeBlock((unsigned char *)url, padded, (int)(length + padding));
    if (decoded < (int)padding) {
        return false;
    }
    url[decoded - (int)padding] = '\0';
    return true;
}

/* sts.REGION.amazonaws.com, and China's. */
static bool eks_token_is_host(const char *host) {
    const char *domain = strstr(host, ".amazonaws.com");
    return text_starts_with(host, "sts.") && domain != NULL &&
           (text_equal(domain, ".amazonaws.com") || text_equal(domain, ".amazonaws.com.cn"));
}

/* The authenticator sends on nothing but this question, and only with these parameters. */
static bool eks_token_is_question(const char *query) {
    static const char *const known[] = {"action",
                                        "version",
                                        "x-amz-algorithm",
                                        "x-amz-credential",
                                        "x-amz-date",
                                        "x-amz-expires",
                                        "x-amz-security-token",
                                        "x-amz-signature",
                                        "x-amz-signedheaders"};
    struct uri_parameters parameters;
    uint64_t expires_s = 0;
    if (!uri_parameters_parse(query, &parameters)) {
        return false;
    }
    const char *action = uri_parameters_get(&parameters, "Action");
    const char *expires = uri_parameters_get(&parameters, "X-Amz-Expires");
    const char *headers = uri_parameters_get(&parameters, "X-Amz-SignedHeaders");
    bool good = action != NULL && text_equal(action, "GetCallerIdentity") && expires != NULL &&
                text_to_u64(expires, 0, EKS_EXPIRES_MAX_S, &expires_s) && headers != NULL &&
                strstr(headers, "x-k8s-aws-id") != NULL;
    for (size_t i = 0; i < parameters.count && good; i++) {
        bool found = false;
        for (size_t j = 0; j < ARRAY_LENGTH(known); j++) {
            found = found || strcasecmp(known[j], parameters.items[i].name) == 0;
        }
        good = found;
    }
    uri_parameters_finish(&parameters);
    return good;
}

bool eks_token_verify(const char *token, const char *cluster, const struct credentials *credentials,
                      uint64_t wall_ms) {
    static const struct sigv4_scope scope = {.service = "sts", .region = NULL};
    static const char scheme[] = "https://";
    char url[EKS_TOKEN_MAX];
    struct aws_refusal refusal;
    if (!eks_token_decode(token + strlen(EKS_TOKEN_PREFIX), url) ||
        !text_starts_with(url, scheme)) {
        return false;
    }
    char *host = url + strlen(scheme);
    char *query = strstr(host, "/?");
    if (query == NULL) {
        return false;
    }
    *query = '\0';
    query += strlen("/?");
    if (!eks_token_is_host(host) || !eks_token_is_question(query)) {
        return false;
    }
    struct http_header headers[] = {{"host", host}, {"x-k8s-aws-id", (char *)cluster}};
    const struct http_request request = {
        .method = "GET",
        .path = "/",
        .query = query,
        .headers = headers,
        .header_count = ARRAY_LENGTH(headers),
        .body = "",
    };
    return sigv4_verify_presigned(&request, credentials, &scope, EKS_TOKEN_LIFE_MS, wall_ms,
                                  &refusal) != NULL;
}
