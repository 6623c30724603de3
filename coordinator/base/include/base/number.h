/* Small functions of unsigned numbers. */
#ifndef BASE_NUMBER_H
#define BASE_NUMBER_H

#include <stdint.h>

static inline uint64_t larger(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

/* Returns to_ms - from_ms, or 0 if that would be negative, as when two clocks disagree. */
static inline uint64_t elapsed_ms(uint64_t from_ms, uint64_t to_ms) {
    return to_ms > from_ms ? to_ms - from_ms : 0;
}

static inline bool has_bit(uint32_t bits, uint32_t index) {
    return (bits >> index & 1) != 0;
}

#endif
