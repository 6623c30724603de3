/* Fills in a struct error, and looks up the columns of ERROR_TABLE. See base/error.h. */
#include "base/error.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *text;
    bool retryable;
} error_table[] = {
#define X(code, text, retryable) {text, retryable},
    ERROR_TABLE(X)
#undef X
};

static_assert(ERROR_MESSAGE_MAX == MARKED_TEXT_SIZE);

enum error_code error_set(struct error *error, enum error_code code, const char *format, ...) {
    if (error != NULL) {
        va_list arguments;
        va_start(arguments, format);
        error->code = code;
        error->own_length = marked_own_length(format, arguments);
        (void)vsnprintf(error->message, sizeof error->message, format, arguments);
        va_end(arguments);
    }
    return code;
}

enum error_code error_prefix(struct error *error, const char *format, ...) {
    if (error == NULL) {
        return ERROR_INTERNAL;
    }
    struct error tail = *error;
    va_list arguments;
    va_start(arguments, format);
    struct marked_text words = marked_vformat(format, arguments);
    va_end(arguments);
    size_t own_length = strnlen(tail.message, tail.own_length);
    return error_set(error, tail.code, MARKED ": " MARKED, MARKED_ARGS(words), (int)own_length,
                     tail.message, tail.message + own_length);
}

struct marked_text error_marked(const struct error *error) {
    return marked_from(error->message, error->own_length);
}

const char *error_text(enum error_code code) {
    return (unsigned)code < ERROR_CODE_COUNT ? error_table[code].text : "unknown error";
}

bool error_retryable(enum error_code code) {
    return (unsigned)code < ERROR_CODE_COUNT && error_table[code].retryable;
}
