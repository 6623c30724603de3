/* Reads Prometheus' answer to an instant query (see prometheus.h). */
#include "prometheus.h"

#include <jansson.h>
#include <math.h>
#include <stdlib.h>

#include "base/json.h"
#include "base/text.h"

static bool has_text(const json_t *object, const char *key, const char *text) {
    return text_equal(json_member_text(object, key), text);
}

/* [TIME, "VALUE"] */
static enum probe_result_code judge_sample(const struct probe_query *query, const json_t *sample) {
    const char *text = json_string_value(json_array_get(sample, 1));
    char *end = NULL;
    if (text == NULL) {
        return PROBE_BAD_ANSWER;
    }
    double value = strtod(text, &end);
    if (end == text || *end != '\0') {
        return PROBE_BAD_ANSWER;
    }
    if (isnan(value)) {
        return PROBE_NO_DATA;
    }
    return value > query->above || value < query->below ? PROBE_THRESHOLD : PROBE_OK;
}

static enum probe_result_code judge_vector(const struct probe_query *query, const json_t *vector) {
    enum probe_result_code worst = PROBE_NO_DATA;
    for (size_t i = 0; i < json_array_size(vector); i++) {
        const json_t *series = json_array_get(vector, i);
        if (json_object_get(series, "histogram") != NULL) {
            return PROBE_BAD_QUERY;
        }
        enum probe_result_code code = judge_sample(query, json_object_get(series, "value"));
        if (code == PROBE_BAD_ANSWER) {
            return code;
        }
        if (code != PROBE_NO_DATA && worst != PROBE_THRESHOLD) {
            worst = code;
        }
    }
    return worst;
}

static enum probe_result_code judge_answer(const struct probe_query *query, const json_t *answer) {
    const json_t *data = json_object_get(answer, "data");
    const json_t *result = json_object_get(data, "result");
    if (!has_text(answer, "status", "success") || !json_is_array(result)) {
        return PROBE_BAD_ANSWER;
    }
    if (has_text(data, "resultType", "vector")) {
        return judge_vector(query, result);
    }
    return has_text(data, "resultType", "scalar") ? judge_sample(query, result) : PROBE_BAD_QUERY;
}

enum probe_result_code prometheus_judge(const struct probe_query *query, const char *body,
                                        size_t size_bytes) {
    json_t *answer = size_bytes == 0 ? NULL : json_loadb(body, size_bytes, 0, NULL);
    enum probe_result_code code = judge_answer(query, answer);
    json_decref(answer);
    return code;
}

static enum probe_result_code code_of_status(uint32_t http_status) {
    switch (http_status) {
    case 400: /* the query can't be parsed */
    case 422: /* the query can't be executed */
        return PROBE_BAD_QUERY;
    case 401:
    case 403:
        return PROBE_AUTH;
    default:
        return http_status == 429 || http_status >= 500 ? PROBE_NO_ANSWER : PROBE_BAD_ANSWER;
    }
}

enum probe_result_code prometheus_code(enum probe_result_code code, uint32_t http_status) {
    switch (code) {
    case PROBE_THRESHOLD:
        return code;
    case PROBE_STATUS:
        return code_of_status(http_status);
    case PROBE_TLS:
    case PROBE_TLS_VERIFY:
        return PROBE_SOURCE_TLS;
    case PROBE_PROTOCOL:
        return PROBE_BAD_ANSWER;
    default:
        return probe_result_kind(code) == PROBE_KIND_FAIL ? PROBE_NO_ANSWER : code;
    }
}
