/* Errors as values. A library function returns one of these codes, and fills the caller's
 * `struct error` with a sentence for a person. The daemon or the client then logs or prints that
 * sentence once. A function that fails leaves its results unchanged. */
#ifndef BASE_ERROR_H
#define BASE_ERROR_H

#include <stdarg.h>

#include "base/marked_text.h"

/*            code         text                       worth trying again as it is */
#define ERROR_TABLE(X)                                                                             \
    X(OK, "ok", false)                                                                             \
    X(INVALID, "invalid input", false)                                                             \
    X(LIMIT, "over a limit", false)                                                                \
    X(NOT_FOUND, "not found", false)                                                               \
    X(EXISTS, "exists already", false)                                                             \
    X(CONFLICT, "changed meanwhile", false)                                                        \
    X(DENIED, "not authorised", false)                                                             \
    X(REFUSED, "refused", false)                                                                   \
    X(PROTOCOL, "protocol violation", false)                                                       \
    X(CORRUPT, "stored data is corrupt", false)                                                    \
    X(UNSUPPORTED, "not supported", false)                                                         \
    X(UNAVAILABLE, "unavailable", true)                                                            \
    X(NOT_LEADER, "not the leader", true)                                                          \
    X(UNKNOWN, "outcome unknown", true)                                                            \
    X(TIMEOUT, "timed out", true)                                                                  \
    X(CANCELLED, "cancelled", false)                                                               \
    X(IO, "input/output error", false)                                                             \
    X(NO_MEMORY, "out of memory", false)                                                           \
    X(INTERNAL, "internal error", false)                                                           \
    X(NO_CREDENTIALS, "this node has no credentials", true)                                        \
    X(SUPERSEDED, "replaced by another group", false)

/* This enum has no fixed type, because GCC 16 warns about an attribute on an enum that has one. */
enum [[nodiscard]] error_code {
#define X(code, text, retryable) ERROR_##code,
    ERROR_TABLE(X)
#undef X
        ERROR_CODE_COUNT
};

#define ERROR_MESSAGE_MAX 256

struct error {
    enum error_code code;
    /* The two parts of a marked text (base/marked_text.h). Only the functions below write them. */
    char message[ERROR_MESSAGE_MAX];
    uint16_t own_length;
};

/* Initializes a struct error with a string literal. */
#define ERROR_OF(code, literal) {(code), "" literal, sizeof(literal) - 1}

/* Fills `error` (which may be NULL) and returns `code`, so that a failing function can end with
 * `return error_set(error, ERROR_LIMIT, "...")`. A longer message is cut. The format says which
 * words are Noctua's own, as that of marked_format does. */
enum error_code error_set(struct error *error, enum error_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Puts "<words>: " in front of the message, for context on the way up. Returns error->code. */
enum error_code error_prefix(struct error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same two for a caller that doesn't pass the code on. They have no result, so that a `return`
 * that was forgotten in front of error_set or error_prefix doesn't compile. */
#define error_fill(...) ((void)error_set(__VA_ARGS__))
#define error_add_prefix(...) ((void)error_prefix(__VA_ARGS__))

struct marked_text error_marked(const struct error *error);
/* The arguments that put an error's message at MARKED in a format. */
#define ERROR_ARGS(error) MARKED_ARGS(error_marked(error))

const char *error_text(enum error_code code);
bool error_retryable(enum error_code code);

#endif
