/* Decides whether an HTTP answer passes its check: the status, and the body's text, JSON fields or
 * Prometheus result. These functions do no I/O. */
#ifndef PROBE_ANSWER_H
#define PROBE_ANSWER_H

#include <jansson.h>

#include "probe/engine.h"

struct probe_answer {
    uint32_t status;
    /* The body, or its first PROBE_BODY_MAX bytes if `is_cut` is set. It is never NULL, but it is
     * empty if the probe didn't keep the body. */
    const char *body;
    size_t size_bytes;
    bool is_cut;
    /* Returns the value of the first header with this name, or "". The value is valid until the
     * next call. */
    const char *(*header)(void *context, const char *name);
    void *context;
};

/* Returns true if the check tests the body of the answer, with the key `match` or `json`. */
static inline bool answer_is_tested(const struct probe_target *target) {
    return target->match[0] != '\0' || target->json[0] != '\0';
}

/* Returns whether the check's key `expect` accepts this HTTP status. */
bool answer_is_expected(const struct probe_target *target, uint32_t status);

enum probe_result_code answer_judge(const struct probe_target *target,
                                    const struct probe_answer *answer);

/* Parses the body as JSON, skipping a UTF-8 byte order mark. Returns NULL if the body is truncated
 * or isn't JSON. The caller releases the result with json_decref. All numbers in the result are
 * stored as reals, even integers. */
json_t *answer_parse_json(const struct probe_answer *answer);

#endif
