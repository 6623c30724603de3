/* Exponential back-off: the delay before a retry doubles with each failure, up to a limit. A caller
 * that wants jitter draws it from the result, with entropy_between. */
#ifndef BASE_BACKOFF_H
#define BASE_BACKOFF_H

#include <stdint.h>

/* The delay that follows last_ms: twice as long, but at most longest_ms. A last_ms of 0 means that
 * there was no delay yet, and gives first_ms. */
static inline uint64_t backoff_next_ms(uint64_t last_ms, uint64_t first_ms, uint64_t longest_ms) {
    if (last_ms == 0) {
        return first_ms < longest_ms ? first_ms : longest_ms;
    }
    return last_ms > longest_ms / 2 ? longest_ms : 2 * last_ms;
}

/* The same sequence for a caller that counts its failures: first_ms, doubled `doublings` times. */
static inline uint64_t backoff_after_ms(uint32_t doublings, uint64_t first_ms,
                                        uint64_t longest_ms) {
    uint64_t delay_ms = backoff_next_ms(0, first_ms, longest_ms);
    for (uint32_t i = 0; i < doublings && delay_ms < longest_ms; i++) {
        delay_ms = backoff_next_ms(delay_ms, first_ms, longest_ms);
    }
    return delay_ms;
}

#endif
