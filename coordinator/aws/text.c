#include "aws/text.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static bool is_unreserved(unsigned char c) {
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_' || c == '~';
}

bool aws_append_encoded(struct buffer *buffer, const char *text) {
    for (const char *p = text; *p != '\0'; p++) {
        if (is_unreserved((unsigned char)*p)) {
            buffer_append(buffer, p, 1);
        } else {
            buffer_append_format(buffer, "%%%02X", (unsigned char)*p);
        }
    }
    return !buffer->failed;
}

static int compare_encoded(const void *a, const void *b) {
    const struct buffer *const left = a, *const right = b;
    /* Name and value apart: '=' sorts behind '-', '.' and digits, which a longer name may go on
     * with. */
    size_t left_name = strcspn(left->data, "="), right_name = strcspn(right->data, "=");
    size_t shorter = left_name < right_name ? left_name : right_name;
    int order = memcmp(left->data, right->data, shorter);
    if (order == 0 && left_name != right_name) {
        order = left_name < right_name ? -1 : 1;
    }
    return order != 0 ? order : strcmp(left->data + left_name, right->data + right_name);
}

bool aws_append_query(struct buffer *buffer, const struct aws_parameter *parameters,
                      uint32_t parameter_count) {
    assert(parameter_count <= AWS_PARAMETER_MAX);
    struct buffer encoded[AWS_PARAMETER_MAX];
    bool failed = false;
    for (uint32_t i = 0; i < parameter_count; i++) {
        buffer_init(&encoded[i], 0);
        aws_append_encoded(&encoded[i], parameters[i].name);
        buffer_append_text(&encoded[i], "=");
        aws_append_encoded(&encoded[i], parameters[i].value);
        failed = failed || encoded[i].failed;
    }
    if (!failed) {
        qsort(encoded, parameter_count, sizeof encoded[0], compare_encoded);
    }
    for (uint32_t i = 0; i < parameter_count; i++) {
        if (!failed) {
            buffer_append_text(buffer, i == 0 ? "" : "&");
            buffer_append(buffer, encoded[i].data, encoded[i].size_bytes);
        }
        buffer_finish(&encoded[i]);
    }
    buffer->failed = buffer->failed || failed;
    return !buffer->failed;
}

bool aws_parse_time(const char *text, uint64_t *ret_wall_ms) {
    struct tm parts = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);
    if (rest == NULL) {
        return false;
    }
    if (*rest == '.') {
        rest++;
        if (!isdigit((unsigned char)*rest)) {
            return false;
        }
        while (isdigit((unsigned char)*rest)) {
            rest++;
        }
    }
    rest = strptime(rest, "%z", &parts);
    if (rest == NULL || *rest != '\0') {
        return false;
    }
    long offset_s = parts.tm_gmtoff; /* timegm clears it */
    time_t seconds = timegm(&parts) - offset_s;
    if (seconds < 0) {
        return false;
    }
    *ret_wall_ms = (uint64_t)seconds * 1000;
    return true;
}

bool aws_is_id(const char *text, uint32_t max) {
    size_t length = strnlen(text, (size_t)max + 1);
    if (length == 0 || length > max) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        if (!isalnum((unsigned char)text[i])) {
            return false;
        }
    }
    return true;
}
