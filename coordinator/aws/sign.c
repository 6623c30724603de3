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

struct headers {
    struct header items[HEADER_COUNT_MAX];
    uint32_t count;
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

static const struct header *find_header(const struct headers *headers, const char *name) {
    for (uint32_t i = 0; i < headers->count; i++) {
        if (text_equal(headers->items[i].name, name)) {
            return &headers->items[i];
        }
    }
    return NULL;
}

static int compare_headers(const void *a, const void *b) {
    const struct header *const left = a, *const right = b;
    return strcmp(left->name, right->name);
}

/* Without spaces around it, and with one for each run of them. */
static void append_value(struct buffer *out, const char *value) {
    value += strspn(value, " \t");
    while (*value != '\0') {
        size_t word = strcspn(value, " \t");
        buffer_append(out, value, word);
        value += word + strspn(value + word, " \t");
        buffer_append_text(out, *value == '\0' ? "" : " ");
    }
}

static enum error_code collect_headers(const struct http_request *request,
                                       struct aws_signature *signature, const char *host,
                                       struct headers *headers, struct error *error) {
    bool ok = true;
    for (unsigned i = 0; i < HTTP_CLIENT_HEADER_MAX && request->headers[i] != NULL; i++) {
        ok = ok && add_header(headers, request->headers[i]);
    }
    if (find_header(headers, "host") == NULL) {
        ok = ok && snprintf(signature->host, sizeof signature->host, "Host: %s", host) <
                       (int)sizeof signature->host;
        ok = ok && add_header(headers, signature->host);
    }
    ok = ok && (signature->date[0] == '\0' || add_header(headers, signature->date));
    ok = ok && (signature->token[0] == '\0' || add_header(headers, signature->token));
    ok = ok && (signature->content[0] == '\0' || add_header(headers, signature->content));
    if (!ok) {
        return error_set(error, ERROR_LIMIT,
                         "a header is too long to be signed, or there are "
                         "too many");
    }
    qsort(headers->items, headers->count, sizeof headers->items[0], compare_headers);
    for (uint32_t i = 1; i < headers->count; i++) {
        if (text_equal(headers->items[i - 1].name, headers->items[i].name)) {
            return error_set(error, ERROR_INVALID, "the header %s is there twice",
                             headers->items[i].name);
        }
    }
    return ERROR_OK;
}

static void append_names(struct buffer *out, const struct headers *headers) {
    for (uint32_t i = 0; i < headers->count; i++) {
        buffer_append_format(out, "%s%s", i == 0 ? "" : ";", headers->items[i].name);
    }
}

/* --- the address ---------------------------------------------------------------------------- */

struct address {
    char *host, *port, *path, *query; /* libcurl's; port, query: NULL where there is none */
};

static void address_finish(struct address *address) {
    curl_free(address->host);
    curl_free(address->port);
    curl_free(address->path);
    curl_free(address->query);
}

static enum error_code address_read(const char *url, struct address *ret_address,
                                    struct error *error) {
    struct address address = {.host = NULL};
    CURLU *parts = curl_url();
    bool ok = parts != NULL && curl_url_set(parts, CURLUPART_URL, url, CURLU_PATH_AS_IS) == 0 &&
              curl_url_get(parts, CURLUPART_HOST, &address.host, 0) == CURLUE_OK &&
              curl_url_get(parts, CURLUPART_PATH, &address.path, 0) == CURLUE_OK;
    if (ok) { /* either may be missing; the port also when it is the scheme's own */
        (void)curl_url_get(parts, CURLUPART_PORT, &address.port, CURLU_NO_DEFAULT_PORT);
        (void)curl_url_get(parts, CURLUPART_QUERY, &address.query, 0);
    }
    curl_url_cleanup(parts);
    if (!ok) {
        address_finish(&address);
        (void)error_set(error, ERROR_INVALID, "this is not a URL");
        return ERROR_INVALID;
    }
    *ret_address = address;
    return ERROR_OK;
}

/* Encoded once more on top of what goes over the wire: every service but S3 does so. */
static void append_path(struct buffer *out, const char *path) {
    for (const char *segment = path; *segment != '\0';) {
        size_t length = strcspn(segment, "/");
        char *copy = strndup(segment, length);
        if (copy == NULL || !aws_append_encoded(out, copy)) {
            out->failed = true;
        }
        free(copy);
        segment += length;
        if (*segment == '/') {
            buffer_append_text(out, "/");
            segment++;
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

/* The key of a day, region and service, and then the text's signature by it. */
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

static bool hash_request(const struct http_request *request, const struct address *address,
                         const struct headers *headers, const char *service, char hex[HEX_SIZE]) {
    struct buffer canonical;
    char body_hash[HEX_SIZE];
    buffer_init(&canonical, 0);
    buffer_append_format(&canonical, "%s\n", request->method);
    if (is_of_s3(service)) {
        buffer_append_text(&canonical, address->path);
    } else {
        append_path(&canonical, address->path);
    }
    buffer_append_format(&canonical, "\n%s\n", address->query == NULL ? "" : address->query);
    for (uint32_t i = 0; i < headers->count; i++) {
        buffer_append_format(&canonical, "%s:", headers->items[i].name);
        append_value(&canonical, headers->items[i].value);
        buffer_append_text(&canonical, "\n");
    }
    buffer_append_text(&canonical, "\n");
    append_names(&canonical, headers);
    hash_body(request, body_hash);
    buffer_append_format(&canonical, "\n%s", body_hash);
    bool ok = !canonical.failed;
    if (ok) {
        hash(canonical.data, canonical.size_bytes, hex);
    }
    buffer_forget(&canonical); /* a session token */
    return ok;
}

/* Of a request: when it is signed, and for which service where. */
struct scope {
    char time_stamp[17]; /* "20261123T210305Z" */
    char text[128];      /* "20261123/us-east-1/eks/aws4_request" */
    const char *service, *region;
};

static bool sign_request(const struct http_request *request, const struct address *address,
                         const struct headers *headers, const struct aws_keys *keys,
                         const struct scope *scope, char hex[HEX_SIZE]) {
    char day[9], request_hash[HEX_SIZE];
    struct buffer text;
    (void)snprintf(day, sizeof day, "%.8s", scope->time_stamp);
    if (!hash_request(request, address, headers, scope->service, request_hash)) {
        return false;
    }
    buffer_init(&text, 0);
    buffer_append_format(&text, "AWS4-HMAC-SHA256\n%s\n%s\n%s", scope->time_stamp, scope->text,
                         request_hash);
    bool ok = !text.failed && sign_text(keys, day, scope->service, scope->region, text.data, hex);
    buffer_finish(&text);
    return ok;
}

static bool write_authorization(const struct aws_keys *keys, const struct scope *scope,
                                const struct headers *headers, const char *hex, char *authorization,
                                size_t authorization_size) {
    struct buffer line;
    buffer_init(&line, authorization_size - 1);
    buffer_append_format(&line, "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=",
                         keys->access_key_id, scope->text);
    append_names(&line, headers);
    buffer_append_format(&line, ", Signature=%s", hex);
    bool ok = !line.failed && text_copy(authorization, authorization_size, line.data);
    buffer_finish(&line);
    return ok;
}

static enum error_code write_scope(const char *service, const char *region, uint64_t wall_ms,
                                   struct scope *scope, struct error *error) {
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    gmtime_r(&seconds, &parts);
    *scope = (struct scope){.service = service, .region = region};
    (void)strftime(scope->time_stamp, sizeof scope->time_stamp, "%Y%m%dT%H%M%SZ", &parts);
    return snprintf(scope->text, sizeof scope->text, "%.8s/%s/%s/aws4_request", scope->time_stamp,
                    region, service) < (int)sizeof scope->text
               ? ERROR_OK
               : error_set(error, ERROR_LIMIT, "too long a region");
}

static void write_host(const struct address *address, char host[HOST_SIZE]) {
    (void)snprintf(host, HOST_SIZE, "%s%s%s", address->host, address->port == NULL ? "" : ":",
                   address->port == NULL ? "" : address->port);
}

enum error_code aws_sign(const struct http_request *request, const struct aws_keys *keys,
                         const char *service, const char *region, uint64_t wall_ms,
                         struct aws_signature *ret_signature, struct error *error) {
    struct aws_signature signature = {.host = ""};
    struct headers headers = {.count = 0};
    struct address address = {.host = NULL};
    struct scope scope;
    char hex[HEX_SIZE], host[HOST_SIZE];
    enum error_code code = write_scope(service, region, wall_ms, &scope, error);
    code = code == ERROR_OK ? address_read(request->url, &address, error) : code;
    if (code != ERROR_OK) {
        return code;
    }
    write_host(&address, host);
    (void)snprintf(signature.date, sizeof signature.date, "X-Amz-Date: %s", scope.time_stamp);
    if (keys->session_token[0] != '\0') {
        (void)snprintf(signature.token, sizeof signature.token, "X-Amz-Security-Token: %s",
                       keys->session_token);
    }
    if (is_of_s3(service)) {
        hash_body(request, hex);
        (void)snprintf(signature.content, sizeof signature.content, "X-Amz-Content-Sha256: %s",
                       hex);
    }
    code = collect_headers(request, &signature, host, &headers, error);
    if (code == ERROR_OK &&
        (!sign_request(request, &address, &headers, keys, &scope, hex) ||
         !write_authorization(keys, &scope, &headers, hex, signature.authorization,
                              sizeof signature.authorization))) {
        code = error_set(error, ERROR_INTERNAL, "the request can't be signed");
    }
    address_finish(&address);
    if (code == ERROR_OK) {
        *ret_signature = signature;
    }
    explicit_bzero(&signature, sizeof signature);
    return code;
}

/* --- the signature in the query ------------------------------------------------------------- */

/* The query but for the signature. */
static bool append_signed_query(struct buffer *query, const struct aws_parameter *parameters,
                                uint32_t parameter_count, const struct aws_keys *keys,
                                const struct scope *scope, const struct headers *headers,
                                uint32_t expires_s) {
    struct aws_parameter all[AWS_PARAMETER_MAX];
    char credential[AWS_ACCESS_KEY_SIZE + sizeof scope->text], expires[16];
    struct buffer names;
    assert(parameter_count + 6 <= AWS_PARAMETER_MAX);
    (void)snprintf(credential, sizeof credential, "%s/%s", keys->access_key_id, scope->text);
    (void)snprintf(expires, sizeof expires, "%" PRIu32, expires_s);
    buffer_init(&names, 0);
    append_names(&names, headers);
    if (names.failed) {
        buffer_finish(&names);
        return false;
    }
    const struct aws_parameter added[] = {
        {"X-Amz-Algorithm", "AWS4-HMAC-SHA256"}, {"X-Amz-Credential", credential},
        {"X-Amz-Date", scope->time_stamp},       {"X-Amz-Expires", expires},
        {"X-Amz-SignedHeaders", names.data},     {"X-Amz-Security-Token", keys->session_token},
    };
    uint32_t added_count = keys->session_token[0] == '\0' ? 5 : 6;
    for (uint32_t i = 0; i < parameter_count + added_count; i++) {
        all[i] = i < parameter_count ? parameters[i] : added[i - parameter_count];
    }
    bool ok = aws_append_query(query, all, parameter_count + added_count);
    buffer_finish(&names);
    return ok;
}

enum error_code aws_sign_url(const struct http_request *request,
                             const struct aws_parameter *parameters, uint32_t parameter_count,
                             const struct aws_keys *keys, const char *service, const char *region,
                             uint64_t wall_ms, uint32_t expires_s, struct buffer *url,
                             struct error *error) {
    struct aws_signature none = {.host = ""};
    struct headers headers = {.count = 0};
    struct address address = {.host = NULL};
    struct scope scope;
    struct buffer query;
    char hex[HEX_SIZE], host[HOST_SIZE];
    enum error_code code = write_scope(service, region, wall_ms, &scope, error);
    code = code == ERROR_OK ? address_read(request->url, &address, error) : code;
    if (code != ERROR_OK) {
        return code;
    }
    assert(address.query == NULL);
    buffer_init(&query, 0);
    write_host(&address, host);
    code = collect_headers(request, &none, host, &headers, error);
    if (code == ERROR_OK) {
        bool ok = append_signed_query(&query, parameters, parameter_count, keys, &scope, &headers,
                                      expires_s);
        struct address whole = {address.host, address.port, address.path, query.data};
        if (!ok || !sign_request(request, &whole, &headers, keys, &scope, hex) ||
            !buffer_append_format(url, "%s?%s&X-Amz-Signature=%s", request->url, query.data, hex)) {
            code = error_set(error, ERROR_INTERNAL, "the URL can't be signed");
        }
    }
    address_finish(&address);
    buffer_forget(&query);
    return code;
}
