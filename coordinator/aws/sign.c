/* Computes AWS Signature Version 4 (aws/sign.h). It builds the canonical form of a request, and
 * signs the hash of that form with a key that is derived from the secret key. */
#include "aws/sign.h"

#include <assert.h>
#include <ctype.h>
#include <curl/curl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "aws/text.h"
#include "base/buffer.h"
#include "base/text.h"

#define HEX_SIZE (2 * SHA256_DIGEST_LENGTH + 1)
#define HEADER_NAME_SIZE 64
#define HOST_SIZE 512

enum { HEADER_COUNT_MAX = HTTP_CLIENT_HEADER_MAX + AWS_SIGN_HEADER_MAX };

struct header {
    char name[HEADER_NAME_SIZE]; /* lower case */
    const char *value;
};

/* The headers that a signature covers, sorted by name. */
struct headers {
    struct header items[HEADER_COUNT_MAX];
    uint32_t count;
    char names[HEADER_COUNT_MAX * HEADER_NAME_SIZE]; /* all names, as in "host;x-amz-date" */
};

/* What both kinds of signature, in headers and in a URL, work out about a request. */
struct signing {
    const struct http_request *request;
    const struct aws_keys *keys;
    const char *service, *region;
    char time_stamp[17];  /* "20261123T210305Z" */
    char scope[128];      /* "20261123/us-east-1/eks/aws4_request" */
    char host[HOST_SIZE]; /* with the port, unless that is the scheme's default */
    char *path, *query;   /* allocated by libcurl; `query` is NULL if the URL has none */
    struct headers headers;
};

/* --- headers -------------------------------------------------------------------------------- */

static bool add_header(struct headers *headers, const char *line) {
    const char *colon = strchr(line, ':');
    if (colon == NULL || (size_t)(colon - line) >= HEADER_NAME_SIZE ||
        headers->count == HEADER_COUNT_MAX) {
        return false;
    }
    struct header *header = &headers->items[headers->count++];
    size_t length = (size_t)(colon - line);
    for (size_t i = 0; i < length; i++) {
        header->name[i] = (char)tolower((unsigned char)line[i]);
    }
    header->name[length] = '\0';
    header->value = colon + 1;
    return true;
}

static int compare_headers(const void *a, const void *b) {
    const struct header *const left = a, *const right = b;
    return strcmp(left->name, right->name);
}

/* Appends a header's value without leading and trailing spaces, and with each run of spaces reduced
 * to one. */
static void append_value(struct buffer *out, const char *value) {
    value += strspn(value, " \t");
    while (*value != '\0') {
        size_t word = strcspn(value, " \t");
        buffer_append(out, value, word);
        value += word + strspn(value + word, " \t");
        buffer_append_text(out, *value == '\0' ? "" : " ");
    }
}

/* Collects the request's own headers and the lines in `signature` that aren't "". Unless the
 * request has a Host header, one is first added to `signature`. */
static enum error_code collect_headers(struct signing *signing, struct aws_signature *signature,
                                       struct error *error) {
    const struct http_request *request = signing->request;
    struct headers *headers = &signing->headers;
    bool ok = true, has_host = false;
    for (unsigned i = 0; i < HTTP_CLIENT_HEADER_MAX && request->headers[i] != NULL; i++) {
        ok = ok && add_header(headers, request->headers[i]);
        has_host = has_host || strncasecmp(request->headers[i], "host:", strlen("host:")) == 0;
    }
    if (!has_host) {
        ok = ok && TEXT_APPEND(signature->host, "Host: %s", signing->host) &&
             add_header(headers, signature->host);
    }
    ok = ok && (signature->date[0] == '\0' || add_header(headers, signature->date));
    ok = ok && (signature->token[0] == '\0' || add_header(headers, signature->token));
    ok = ok && (signature->content[0] == '\0' || add_header(headers, signature->content));
    if (!ok) {
        return error_set(error, ERROR_LIMIT,
                         "a header is too long to be signed, or there are too many");
    }
    qsort(headers->items, headers->count, sizeof headers->items[0], compare_headers);
    for (uint32_t i = 0; i < headers->count; i++) {
        const char *name = headers->items[i].name;
        if (i > 0 && text_equal(headers->items[i - 1].name, name)) {
            return error_set(error, ERROR_INVALID, "the header %s is there twice", name);
        }
        (void)TEXT_APPEND(headers->names, "%s%s", i == 0 ? "" : ";", name);
    }
    return ERROR_OK;
}

/* --- the address ---------------------------------------------------------------------------- */

/* Fills in the host, path and query from the request's URL. Returns false if it isn't a URL. */
static bool read_url(struct signing *signing) {
    char *host = NULL, *port = NULL;
    CURLU *parts = curl_url();
    bool ok = parts != NULL &&
              curl_url_set(parts, CURLUPART_URL, signing->request->url, CURLU_PATH_AS_IS) == 0 &&
              curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
              curl_url_get(parts, CURLUPART_PATH, &signing->path, 0) == CURLUE_OK;
    if (ok) {
        /* The port and the query may be missing. The scheme's default port counts as missing. */
        (void)curl_url_get(parts, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT);
        (void)curl_url_get(parts, CURLUPART_QUERY, &signing->query, 0);
        (void)TEXT_APPEND(signing->host, "%s%s%s", host, port == NULL ? "" : ":",
                          port == NULL ? "" : port);
    }
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(parts);
    return ok;
}

/* Appends the URL's path with each segment encoded a second time. Every service except S3 expects
 * this form in a signature. */
static void append_path(struct buffer *out, const char *path) {
    for (const char *at = path; *at != '\0'; at++) {
        const char one[] = {*at, '\0'};
        if (*at == '/') {
            buffer_append_text(out, one);
        } else {
            (void)aws_append_encoded(out, one);
        }
    }
}

/* --- the signature -------------------------------------------------------------------------- */

static void hash(const void *bytes, size_t size_bytes, char hex[HEX_SIZE]) {
    unsigned char digest[SHA256_DIGEST_LENGTH];
    SHA256(bytes, size_bytes, digest);
    text_to_hex(digest, sizeof digest, hex);
}

static bool mac(const void *key, size_t key_bytes, const char *text,
                unsigned char digest[SHA256_DIGEST_LENGTH]) {
    unsigned char result[EVP_MAX_MD_SIZE];
    unsigned length = 0;
    bool ok = HMAC(EVP_sha256(), key, (int)key_bytes, (const unsigned char *)text, strlen(text),
                   result, &length) != NULL &&
              length == SHA256_DIGEST_LENGTH;
    if (ok) {
        memcpy(digest, result, SHA256_DIGEST_LENGTH);
    }
    explicit_bzero(result, sizeof result);
    return ok;
}

/* Derives the signing key for the day, region and service, and signs `text` with that key. */
static bool sign_text(const struct aws_keys *keys, const char *day, const char *service,
                      const char *region, const char *text, char hex[HEX_SIZE]) {
    char start[AWS_SECRET_SIZE + 4];
    unsigned char key[SHA256_DIGEST_LENGTH];
    (void)snprintf(start, sizeof start, "AWS4%s", keys->secret_access_key);
    bool ok = mac(start, strlen(start), day, key) && mac(key, sizeof key, region, key) &&
              mac(key, sizeof key, service, key) && mac(key, sizeof key, "aws4_request", key) &&
              mac(key, sizeof key, text, key);
    text_to_hex(key, sizeof key, hex);
    explicit_bzero(start, sizeof start);
    explicit_bzero(key, sizeof key);
    return ok;
}

static bool is_of_s3(const char *service) {
    return text_equal(service, "s3");
}

static void hash_body(const struct http_request *request, char hex[HEX_SIZE]) {
    hash(request->body == NULL ? "" : request->body,
         request->body == NULL ? 0 : request->body_size_bytes, hex);
}

/* Computes the signature of the request, with `query` as its canonical query (NULL for none). */
static bool sign_request(const struct signing *signing, const char *query, char hex[HEX_SIZE]) {
    const struct headers *headers = &signing->headers;
    struct buffer canonical = {0};
    char day[9], text[sizeof signing->scope + 2 * HEX_SIZE];
    buffer_append_format(&canonical, "%s\n", signing->request->method);
    if (is_of_s3(signing->service)) {
        buffer_append_text(&canonical, signing->path);
    } else {
        append_path(&canonical, signing->path);
    }
    buffer_append_format(&canonical, "\n%s\n", query == NULL ? "" : query);
    for (uint32_t i = 0; i < headers->count; i++) {
        buffer_append_format(&canonical, "%s:", headers->items[i].name);
        append_value(&canonical, headers->items[i].value);
        buffer_append_text(&canonical, "\n");
    }
    hash_body(signing->request, hex);
    bool ok = buffer_append_format(&canonical, "\n%s\n%s", headers->names, hex);
    if (ok) {
        hash(canonical.data, canonical.size_bytes, hex);
    }
    buffer_forget(&canonical); /* it may contain a session token */
    (void)snprintf(day, sizeof day, "%.8s", signing->time_stamp);
    (void)snprintf(text, sizeof text, "AWS4-HMAC-SHA256\n%s\n%s\n%s", signing->time_stamp,
                   signing->scope, hex);
    return ok && sign_text(signing->keys, day, signing->service, signing->region, text, hex);
}

/* Fills in the time stamp, the scope and the parts of the URL. The caller has set the first four
 * members of `signing`. After a success, it must call finish_signing. */
static enum error_code begin_signing(struct signing *signing, uint64_t wall_ms,
                                     struct error *error) {
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    gmtime_r(&seconds, &parts);
    (void)strftime(signing->time_stamp, sizeof signing->time_stamp, "%Y%m%dT%H%M%SZ", &parts);
    if (!TEXT_APPEND(signing->scope, "%.8s/%s/%s/aws4_request", signing->time_stamp,
                     signing->region, signing->service)) {
        return error_set(error, ERROR_LIMIT, "too long a region");
    }
    return read_url(signing) ? ERROR_OK : error_set(error, ERROR_INVALID, "this is not a URL");
}

static void finish_signing(struct signing *signing) {
    curl_free(signing->path);
    curl_free(signing->query);
}

enum error_code aws_sign(const struct http_request *request, const struct aws_keys *keys,
                         const char *service, const char *region, uint64_t wall_ms,
                         struct aws_signature *ret_signature, struct error *error) {
    struct signing signing = {
        .request = request, .keys = keys, .service = service, .region = region};
    struct aws_signature signature = {.host = ""};
    char hex[HEX_SIZE];
    enum error_code code = begin_signing(&signing, wall_ms, error);
    if (code != ERROR_OK) {
        return code;
    }
    (void)TEXT_APPEND(signature.date, "X-Amz-Date: %s", signing.time_stamp);
    if (keys->session_token[0] != '\0') {
        (void)TEXT_APPEND(signature.token, "X-Amz-Security-Token: %s", keys->session_token);
    }
    if (is_of_s3(service)) {
        hash_body(request, hex);
        (void)TEXT_APPEND(signature.content, "X-Amz-Content-Sha256: %s", hex);
    }
    code = collect_headers(&signing, &signature, error);
    if (code == ERROR_OK &&
        (!sign_request(&signing, signing.query, hex) ||
         !TEXT_APPEND(
             signature.authorization,
             "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s",
             keys->access_key_id, signing.scope, signing.headers.names, hex))) {
        code = error_set(error, ERROR_INTERNAL, "the request can't be signed");
    }
    finish_signing(&signing);
    if (code == ERROR_OK) {
        *ret_signature = signature;
    }
    explicit_bzero(&signature, sizeof signature);
    return code;
}

/* --- the signature in the query ------------------------------------------------------------- */

/* Appends all parameters of a signed URL except the signature itself. */
static bool append_signed_query(struct buffer *query, const struct aws_parameter *parameters,
                                uint32_t parameter_count, const struct signing *signing,
                                uint32_t expires_s) {
    const struct aws_keys *keys = signing->keys;
    char credential[AWS_ACCESS_KEY_SIZE + sizeof signing->scope], expires[16];
    assert(parameter_count + 6 <= AWS_PARAMETER_MAX);
    (void)snprintf(credential, sizeof credential, "%s/%s", keys->access_key_id, signing->scope);
    (void)snprintf(expires, sizeof expires, "%" PRIu32, expires_s);
    struct aws_parameter all[AWS_PARAMETER_MAX] = {
        {"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
        {"X-Amz-Credential", credential},
        {"X-Amz-Date", signing->time_stamp},
        {"X-Amz-Expires", expires},
        {"X-Amz-SignedHeaders", signing->headers.names},
        {"X-Amz-Security-Token", keys->session_token},
    };
    uint32_t count = keys->session_token[0] == '\0' ? 5 : 6;
    for (uint32_t i = 0; i < parameter_count; i++) {
        all[count++] = parameters[i];
    }
    return aws_append_query(query, all, count);
}

enum error_code aws_sign_url(const struct http_request *request,
                             const struct aws_parameter *parameters, uint32_t parameter_count,
                             const struct aws_keys *keys, const char *service, const char *region,
                             uint64_t wall_ms, uint32_t expires_s, struct buffer *url,
                             struct error *error) {
    struct signing signing = {
        .request = request, .keys = keys, .service = service, .region = region};
    struct aws_signature none = {.host = ""};
    struct buffer query = {0};
    char hex[HEX_SIZE];
    enum error_code code = begin_signing(&signing, wall_ms, error);
    if (code != ERROR_OK) {
        return code;
    }
    assert(signing.query == NULL);
    code = collect_headers(&signing, &none, error);
    if (code == ERROR_OK &&
        (!append_signed_query(&query, parameters, parameter_count, &signing, expires_s) ||
         !sign_request(&signing, query.data, hex) ||
         !buffer_append_format(url, "%s?%s&X-Amz-Signature=%s", request->url, query.data, hex))) {
        code = error_set(error, ERROR_INTERNAL, "the URL can't be signed");
    }
    finish_signing(&signing);
    buffer_forget(&query);
    return code;
}
