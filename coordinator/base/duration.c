/* Formats durations for people (see base/duration.h). */
#include "base/duration.h"

#include <inttypes.h>
#include <stdio.h>

static char *two_units(uint64_t major, const char *major_unit, uint64_t minor,
                       const char *minor_unit, char text[DURATION_TEXT_SIZE]) {
    if (minor == 0) {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 "%s", major, major_unit);
    } else {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 "%s%" PRIu64 "%s", major, major_unit,
                       minor, minor_unit);
    }
    return text;
}

char *duration_format(uint64_t ms, char text[DURATION_TEXT_SIZE]) {
    uint64_t seconds = ms / 1000;
    if (ms < 1000) {
        return two_units(ms, ms == 0 ? "s" : "ms", 0, "", text);
    }
    if (ms < 10000) {
        (void)snprintf(text, DURATION_TEXT_SIZE, "%" PRIu64 ".%" PRIu64 "s", seconds,
                       ms % 1000 / 100);
        return text;
    }
    if (seconds < 120) {
        return two_units(seconds, "s", 0, "", text);
    }
    if (seconds < 7200) {
        return two_units(seconds / 60, "m", seconds % 60, "s", text);
    }
    if (seconds < 172800) {
        return two_units(seconds / 3600, "h", seconds % 3600 / 60, "m", text);
    }
    return two_units(seconds / 86400, "d", 0, "", text);
}

char *duration_format_whole(uint64_t ms, char text[DURATION_TEXT_SIZE]) {
    return ms < 10000 ? two_units(ms / 1000, "s", 0, "", text) : duration_format(ms, text);
}
