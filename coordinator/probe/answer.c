/* Judges an HTTP answer by the check's keys `expect`, `match` and `json` (see answer.h). */
#include "answer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "prometheus.h"

bool answer_is_expected(const struct probe_target *target, uint32_t status) {
    if (target->expect_count == 0) {
        return status >= 200 && status <= 399;
    }
    return spec_expects_status(target->expect, target->expect_count, status);
}

/* Chooses the result code for a response body that fails the check. If the body was compressed or
 * truncated, the probe couldn't examine it properly, and the returned code says so. Otherwise
 * returns `code`. (The probe asks for an uncompressed body, but some servers compress anyway.) */
static enum probe_result_code explain_miss(const struct probe_answer *answer,
                                           enum probe_result_code code) {
    const char *encoding = answer->header(answer->context, "Content-Encoding");
    if (encoding[0] != '\0' && strcasecmp(encoding, "identity") != 0) {
        return PROBE_COMPRESSED;
    }
    return answer->is_cut ? PROBE_TOO_LARGE : code;
}

json_t *answer_parse_json(const struct probe_answer *answer) {
    size_t mark = answer->size_bytes >= 3 && memcmp(answer->body, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    /* Without these flags, jansson refuses valid JSON: a single value, an integer of more than 63
     * bits, or \u0000 in a string. */
    size_t flags = JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL;
    return answer->is_cut ? NULL
                          : json_loadb(answer->body + mark, answer->size_bytes - mark, flags, NULL);
}

static const json_t *find_child(const json_t *parent, const char *name) {
    uint64_t index;
    if (json_is_array(parent)) {
        return text_to_u64(name, 0, PROBE_BODY_MAX, &index) ? json_array_get(parent, index) : NULL;
    }
    return json_object_get(parent, name);
}

/* Returns the JSON field at a path such as "checks.0.status", or NULL. A JSON key may itself
 * contain dots, so each dot is tried as the end of the first key. `path` is modified during the
 * call, and restored before the function returns. */
static const json_t *find_field(const json_t *parent, char *path) {
    const json_t *field = find_child(parent, path);
    for (char *dot = strchr(path, '.'); field == NULL && dot != NULL; dot = strchr(dot + 1, '.')) {
        *dot = '\0';
        const json_t *child = find_child(parent, path);
        *dot = '.';
        field = child == NULL ? NULL : find_field(child, dot + 1);
    }
    return field;
}

/* Returns true if the JSON field equals `wanted`. The field's type decides whether `wanted` is read
 * as a boolean, a number or a string, so it doesn't matter whether the spec quotes the value. */
static bool has_value(const json_t *field, const char *wanted) {
    if (json_is_boolean(field)) {
        return strcasecmp(wanted, json_is_true(field) ? "true" : "false") == 0;
    }
    if (json_is_number(field)) {
        char *end = NULL;
        return strtod(wanted, &end) == json_number_value(field) && end != wanted && *end == '\0';
    }
    return json_is_string(field) && json_string_length(field) == strlen(wanted) &&
           text_equal(json_string_value(field), wanted);
}

static enum probe_result_code judge_fields(const struct probe_target *target, const json_t *body) {
    char lines[sizeof target->json];
    char *rest = memcpy(lines, target->json, sizeof lines);
    while (rest != NULL && *rest != '\0') {
        char *value = strsep(&rest, "\n");
        const json_t *field = find_field(body, strsep(&value, "\t"));
        if (field == NULL) {
            return PROBE_NO_FIELD;
        }
        if (value == NULL || !has_value(field, value)) {
            return PROBE_OTHER_VALUE;
        }
    }
    return PROBE_OK;
}

static enum probe_result_code judge_json(const struct probe_target *target,
                                         const struct probe_answer *answer) {
    errno = 0;
    json_t *body = answer_parse_json(answer);
    if (body == NULL) {
        /* jansson reports most failed allocations as syntax errors, but errno tells them apart. */
        return errno == ENOMEM ? PROBE_INTERNAL : explain_miss(answer, PROBE_NOT_JSON);
    }
    enum probe_result_code code = judge_fields(target, body);
    json_decref(body);
    return code;
}

enum probe_result_code answer_judge(const struct probe_target *target,
                                    const struct probe_answer *answer) {
    const char *match = target->match;
    if (answer->status == 0) {
        return PROBE_PROTOCOL;
    }
    if (!answer_is_expected(target, answer->status)) {
        return PROBE_STATUS;
    }
    if (target->query.text[0] != '\0') {
        enum probe_result_code code =
            prometheus_judge(&target->query, answer->body, answer->size_bytes);
        return code == PROBE_BAD_ANSWER && answer->is_cut ? PROBE_LONG_ANSWER : code;
    }
    if (match[0] != '\0' &&
        memmem(answer->body, answer->size_bytes, match, strlen(match)) == NULL) {
        return explain_miss(answer, PROBE_BODY);
    }
    return target->json[0] == '\0' ? PROBE_OK : judge_json(target, answer);
}
