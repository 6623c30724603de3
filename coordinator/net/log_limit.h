/* Limits how often lines about the same subject are logged. A stranger who keeps sending bad
 * data must not be able to fill the disk, but each new reason for a failure should appear in the
 * log. This code does no I/O. */
#ifndef NET_LOG_LIMIT_H
#define NET_LOG_LIMIT_H

#include <stdint.h>

#include "base/error.h"

enum {
    LOG_LIMIT_TEXTS = 4,         /* how many recent texts are remembered */
    LOG_LIMIT_REPEAT_MS = 60000, /* the least time between two lines with the same text */
    LOG_LIMIT_WINDOW_MS = 10000,
    /* The most lines in one window. This limit is needed because a text from outside may differ
     * each time. */
    LOG_LIMIT_WINDOW_LINES = 8
};

struct log_limit {
    struct {
        uint64_t logged_ms; /* 0: not in use */
        char text[ERROR_MESSAGE_MAX];
    } seen[LOG_LIMIT_TEXTS];
    uint64_t window_ms;
    uint64_t held_back; /* lines suppressed since the last line that was written */
    unsigned window_lines;
};

/* Returns whether a line with this text may be written now. If so, *ret_held_back is the number
 * of lines that were suppressed since the last one. A limit starts zeroed. now_ms must not be 0. */
bool log_limit_allows(struct log_limit *limit, uint64_t now_ms, const char *text,
                      uint64_t *ret_held_back);

#endif
