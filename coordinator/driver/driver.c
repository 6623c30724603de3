/* Helpers that several drivers share: closing, checking a fence's text, classifying errors, and
 * describing capacity for people. They are documented in driver/driver.h and driver/capacity.h. */
#include "driver/capacity.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

void driver_end_close(void *driver) {
    const struct driver *base = driver;
    if (base->on_closed != NULL) {
        base->on_closed(base->closed_context);
    }
    free(driver);
}

bool driver_fence_is_valid(const char *fence) {
    size_t length = strnlen(fence, DRIVER_FENCE_MAX);
    return length > 0 && length < DRIVER_FENCE_MAX &&
           strspn(fence, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./():") ==
               length;
}

struct error driver_error_as_retryable(const struct error *error) {
    struct error retryable = *error;
    if (error->code != ERROR_OK && error->code != ERROR_CANCELLED &&
        !error_retryable(error->code)) {
        retryable.code = ERROR_UNAVAILABLE;
    }
    return retryable;
}

uint32_t driver_count(int64_t number) {
    return number < 0 ? 0 : number > COPIES_MAX ? COPIES_MAX : (uint32_t)number;
}

void driver_copy_words(char *to, size_t size, const char *words) {
    assert(size > 0);
    (void)snprintf(to, size, "%s", words);
    (void)text_make_line(text_clean(to));
}

void driver_describe_copies(struct capacity_seen *seen, const char *more) {
    const struct driver_copies *copies = &seen->copies;
    char floor[64] = "";
    char ready[16] = "?";
    if (!copies->lacks_ready) {
        (void)snprintf(ready, sizeof ready, "%" PRIu32, copies->ready);
    }
    if (more[0] == '\0' && copies->floor != NONE_INDEX) {
        (void)snprintf(floor, sizeof floor, ", an autoscaler keeps at least %" PRIu32,
                       copies->floor);
    }
    struct marked_text obstacle = marked_cut(copies->obstacle, 140);
    seen->words = marked_format("%" PRIu32 " asked for, %-s ready%-s%-s%-s" MARKED, copies->asked,
                                ready, floor, more, marked_is_empty(&copies->obstacle) ? "" : ": ",
                                MARKED_ARGS(obstacle));
}

void driver_caution(struct capacity_seen *seen, const char *format, ...) {
    char words[sizeof seen->caution];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(words, sizeof words, format, arguments);
    va_end(arguments);
    (void)TEXT_APPEND(seen->caution, "%s", seen->caution[0] == '\0' ? "" : "\n");
    size_t used = strlen(seen->caution);
    driver_copy_words(seen->caution + used, sizeof seen->caution - used, words);
}

const char *driver_find_endpoint(const char *probe) {
    static const char *const endpoints[] = {"/active", "/lease"};
    /* An application may have a path /active of its own, so the text must show more. */
    const char *regions = strstr(probe, "/regions/");
    const char *rest =
        regions != NULL ? regions + strlen("/regions/") : strcasestr(probe, "noctua");
    for (size_t i = 0; rest != NULL && i < ARRAY_LENGTH(endpoints); i++) {
        const char *at = strstr(rest, endpoints[i]);
        if (at != NULL && !isalpha((unsigned char)at[strlen(endpoints[i])])) {
            return endpoints[i];
        }
    }
    return NULL;
}

void driver_check_ceiling(struct capacity_seen *seen, uint32_t number) {
    if (seen->copies.floor != NONE_INDEX && seen->copies.ceiling < number) {
        driver_caution(seen,
                       "the maximum is %" PRIu32 ": a move raises it to %" PRIu32
                       ", which leaves no room to scale further",
                       seen->copies.ceiling, number);
    }
}

void driver_name_pool(struct capacity_seen *seen, enum vcpu_kind kind, const char *region,
                      const char *role, const char *external_id) {
    seen->pool.kind = kind;
    (void)TEXT_COPY(seen->pool.region, region);
    (void)TEXT_COPY(seen->pool.role, role);
    (void)TEXT_COPY(seen->pool.external_id, external_id);
}
