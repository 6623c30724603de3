/* Parses a node's answer, which may have passed a proxy. */
#include <stdlib.h>
#include <string.h>

#include "hold.h"

#define LEASE_MAX_MS 600000
#define FRESH_MS 3000

/* Reads the number that follows `key`, if the key begins before `end`. */
static bool find_number(const char *text, const char *end, const char *key, uint64_t *ret) {
    const char *at = strcasestr(text, key);
    if (at == NULL || at >= end) {
        return false;
    }
    at += strlen(key);
    at += strspn(at, " ");
    size_t digits = strspn(at, "0123456789");
    if (digits == 0 || digits > 18) {
        return false;
    }
    *ret = strtoull(at, NULL, 10);
    return true;
}

/* Joins the chunks of a body. Returns false unless `text` is all of them, and nothing else. */
static bool join_chunks(const char *text, char body[ANSWER_SIZE]) {
    size_t used = 0;
    for (;;) {
        size_t digits = strspn(text, "0123456789abcdefABCDEF");
        const char *data = strstr(text, "\r\n");
        if (digits == 0 || digits > 8 || data == NULL) {
            return false;
        }
        size_t size = strtoul(text, NULL, 16);
        data += 2;
        if (size >= ANSWER_SIZE - used || strnlen(data, size) < size ||
            strncmp(data + size, "\r\n", 2) != 0) {
            return false;
        }
        memcpy(body + used, data, size);
        used += size;
        body[used] = '\0';
        text = data + size + 2;
        if (size == 0) {
            return text[0] == '\0';
        }
    }
}

/* `end` is the empty line after the headers. Returns false unless the body is whole. */
static bool read_body(const char *text, const char *end, char body[ANSWER_SIZE]) {
    const char *chunked = strcasestr(text, "\r\nTransfer-Encoding: chunked");
    const char *rest = end + strlen("\r\n\r\n");
    uint64_t size_bytes = 0;
    if (chunked != NULL && chunked < end) {
        return join_chunks(rest, body);
    }
    if (!find_number(text, end, "\r\nContent-Length:", &size_bytes) || size_bytes != strlen(rest) ||
        size_bytes >= ANSWER_SIZE) {
        return false;
    }
    memcpy(body, rest, size_bytes + 1);
    return true;
}

bool answer_parse(const char *text, struct answer *ret) {
    const char *end = strstr(text, "\r\n\r\n");
    char body[ANSWER_SIZE];
    uint64_t status = 0, age_ms = 0;
    *ret = (struct answer){0};
    if (end == NULL || strncmp(text, "HTTP/1.", strlen("HTTP/1.")) != 0 ||
        !find_number(text, text + strlen("HTTP/1.1 "), " ", &status) || status > 599 ||
        !read_body(text, end, body)) {
        return false;
    }
    size_t size_bytes = strlen(body);
    bool has_age = find_number(text, end, "\r\nNoctua-Age-Ms:", &age_ms);
    ret->status = (unsigned)status;
    ret->is_fresh = has_age && age_ms < FRESH_MS;
    ret->is_stale = has_age && age_ms >= FRESH_MS;
    ret->has_length = find_number(text, end, "\r\nNoctua-Lease-Ms:", &ret->length_ms);
    for (size_t i = 0; i < sizeof ret->line - 1 && body[i] >= ' ' && body[i] <= '~'; i++) {
        ret->line[i] = body[i];
    }
    uint64_t epoch = 0, expires_in_ms = 0;
    if (status == 200 && find_number(body, body + size_bytes, "\"epoch\":", &epoch) &&
        find_number(body, body + size_bytes, "\"expires_in_ms\":", &expires_in_ms) &&
        expires_in_ms <= LEASE_MAX_MS) {
        ret->epoch = epoch;
        ret->expires_in_ms = expires_in_ms;
    }
    return true;
}
