/* Parses a node's answer. The request is HTTP/1.0, so the body has no chunks. */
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

bool answer_parse(const char *text, struct answer *ret) {
    const char *body = strstr(text, "\r\n\r\n");
    uint64_t status = 0, size_bytes = 0, age_ms = 0;
    *ret = (struct answer){0};
    if (body == NULL || strncmp(text, "HTTP/1.", strlen("HTTP/1.")) != 0 ||
        !find_number(text, text + strlen("HTTP/1.1 "), " ", &status) || status > 599 ||
        !find_number(text, body, "\r\nContent-Length:", &size_bytes) ||
        size_bytes != strlen(body + 4)) {
        return false;
    }
    ret->status = (unsigned)status;
    ret->is_fresh = find_number(text, body, "\r\nNoctua-Age-Ms:", &age_ms) && age_ms < FRESH_MS;
    ret->has_length = find_number(text, body, "\r\nNoctua-Lease-Ms:", &ret->length_ms);
    body += 4;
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
