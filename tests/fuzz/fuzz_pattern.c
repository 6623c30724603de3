/* The pattern of a runbook's input, a newline, and a value. No pattern that passes may make the C
 * library slow or greedy for memory. */
#include <assert.h>
#include <string.h>

#include "config/input_pattern.h"
#include "core/limits.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char text[2 * RUN_INPUT_SIZE] = "";
    if (size == 0 || size >= sizeof text) {
        return 0;
    }
    memcpy(text, data, size);
    char *value = text;
    const char *pattern = strsep(&value, "\n");
    if (value != NULL && strlen(value) < RUN_INPUT_SIZE && input_pattern_matches(pattern, value)) {
        assert(input_pattern_mistake(pattern) == NULL);
    }
    return 0;
}
