/* Writes and parses fences and eids. An eid (effect id) identifies a step as
 * "service/incarnation.epoch/index", where the incarnation is a number that rises when the group of
 * nodes is created anew. A fence is "group/eid". Burning a fence, so that requests that expect it
 * fail, leaves "void(group/eid)".
 *
 * A fence may stay at its target for years, and must remain readable. Never change these formats;
 * add a new format beside the old one instead. */
#include <string.h>

#include "base/text.h"
#include "core/execution.h"

void eid_format(char eid[EID_SIZE], const char *service, uint64_t incarnation, uint64_t epoch,
                uint32_t step) {
    eid[0] = '\0';
    (void)text_append(eid, EID_SIZE, "%s/%llu.%llu/%u", service, (unsigned long long)incarnation,
                      (unsigned long long)epoch, (unsigned)step);
}

void fence_format(char fence[FENCE_SIZE], const char *cluster, const char *eid) {
    fence[0] = '\0';
    (void)text_append(fence, FENCE_SIZE, "%s/%s", cluster, eid);
}

void fence_format_void(char fence[FENCE_SIZE], const char *cluster, const char *eid) {
    fence[0] = '\0';
    (void)text_append(fence, FENCE_SIZE, "void(%s/%s)", cluster, eid);
}

/* Parses a decimal number as eid_format writes it, and returns the position after the number.
 * Returns NULL if there is no number, if it has a leading zero, or if it is too large. */
static const char *read_u64(const char *at, uint64_t *ret_value) {
    uint64_t value = 0;
    const char *first = at;
    for (; *at >= '0' && *at <= '9'; at++) {
        uint64_t digit = (uint64_t)(*at - '0');
        if (value > (UINT64_MAX - digit) / 10) {
            return NULL;
        }
        value = value * 10 + digit;
    }
    bool canonical = at > first && (*first != '0' || at == first + 1);
    *ret_value = value;
    return canonical ? at : NULL;
}

/* This function and the next return NULL if `at` is NULL. So a series of calls needs only one test
 * for an error, at its end. */
static const char *read_char(const char *at, char wanted) {
    return at != NULL && *at == wanted ? at + 1 : NULL;
}

static const char *read_number(const char *at, uint64_t *ret_value) {
    return at != NULL ? read_u64(at, ret_value) : NULL;
}

bool eid_parse(const char *eid, struct fence *ret) {
    struct fence fence;
    memset(&fence, 0, sizeof fence);
    const char *slash = strchr(eid, '/');
    size_t length = slash == NULL ? 0 : (size_t)(slash - eid);
    if (length == 0 || length >= sizeof fence.service) {
        return false;
    }
    memcpy(fence.service, eid, length);
    uint64_t step = 0;
    const char *at = read_number(slash + 1, &fence.incarnation);
    at = read_number(read_char(at, '.'), &fence.epoch);
    at = read_number(read_char(at, '/'), &step);
    if (at == NULL || *at != '\0' || step >= STEP_MAX) {
        return false;
    }
    fence.step = (uint32_t)step;
    *ret = fence;
    return true;
}

bool fence_parse(const char *text, const char *cluster, struct fence *ret) {
    char eid[FENCE_SIZE];
    if (strlen(text) >= sizeof eid) {
        return false;
    }
    bool burnt = text_starts_with(text, "void(");
    const char *group = burnt ? text + strlen("void(") : text;
    size_t length = strlen(cluster);
    if (strncmp(group, cluster, length) != 0 || group[length] != '/') {
        return false;
    }
    (void)TEXT_COPY(eid, group + length + 1);
    size_t end = strlen(eid);
    if (burnt) {
        if (end == 0 || eid[end - 1] != ')') {
            return false;
        }
        eid[end - 1] = '\0';
    }
    if (!eid_parse(eid, ret)) {
        return false;
    }
    ret->burnt = burnt;
    return true;
}

bool fence_is_before(const struct fence *fence, uint64_t incarnation, uint64_t epoch) {
    return fence->incarnation < incarnation ||
           (fence->incarnation == incarnation && fence->epoch < epoch);
}

bool fence_is_after(const struct fence *fence, uint64_t incarnation, uint64_t epoch) {
    return fence->incarnation > incarnation ||
           (fence->incarnation == incarnation && fence->epoch > epoch);
}

bool fence_is_of_old_side(const struct fence *fence, uint64_t forced_epoch) {
    return fence->epoch < forced_epoch;
}
