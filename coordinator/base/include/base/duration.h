/* Rounded durations for people. text_from_duration_ms (base/text.h) writes exact ones. */
#ifndef BASE_DURATION_H
#define BASE_DURATION_H

#include <stdint.h>

#define DURATION_TEXT_SIZE 32

/* Rounds down: "420ms", "1.8s", "44s", "3m20s", "2h5m", "3d". Returns `text`. */
char *duration_format(uint64_t ms, char text[DURATION_TEXT_SIZE]);
/* Like duration_format, but without fractions of a second. */
char *duration_format_whole(uint64_t ms, char text[DURATION_TEXT_SIZE]);

#endif
