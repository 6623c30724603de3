/* Turns a row of advice.def and its arguments into a noctuactl command that a person can paste
 * into a shell. base/advice.h explains the syntax of a row. */
#include "base/advice.h"

#include <string.h>

#include "base/shell_words.h"
#include "base/text.h"

#define X(name, line) const char advice_##name[] = line;
#include "base/advice.def"
#undef X

/* Whether the word is a placeholder for an argument, such as "SERVICE" or "HOST:PORT". */
static bool is_placeholder(const char *word, size_t length) {
    return length > 0 && strspn(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ:") >= length;
}

/* Whether the argument is a single line of text that noctuactl won't mistake for an option. */
static bool can_be_typed(const char *argument) {
    return argument[0] != '\0' && argument[0] != '-' && text_is_line(argument);
}

/* Appends the first `length` bytes of `row`, word by word. A placeholder is replaced by
 * `argument`, unless that is NULL. */
static void append_words(struct buffer *line, const char *row, size_t length,
                         const char *argument) {
    const char *end = row + length;
    while (row < end) {
        size_t size = strcspn(row, " ]");
        buffer_append_text(line, " ");
        if (argument != NULL && is_placeholder(row, size)) {
            shell_words_append(line, argument);
        } else {
            buffer_append(line, row, size);
        }
        row += size + 1;
    }
}

/* For a repeated group such as "[--skip GATE]...", appends the group once for each word of the
 * argument. */
static void append_each(struct buffer *line, const char *row, size_t length, const char *argument) {
    while (*argument != '\0') {
        char one[64];
        size_t size = strcspn(argument, " ");
        if (size > 0 && size < sizeof one) {
            memcpy(one, argument, size);
            one[size] = '\0';
            append_words(line, row, length, one);
        }
        argument += size + (argument[size] == ' ');
    }
}

void advice_append(struct buffer *line, const char *const *row_and_arguments) {
    const char *const *argument = row_and_arguments + 1;
    buffer_append_text(line, "noctuactl");
    for (const char *at = row_and_arguments[0]; *at != '\0';) {
        bool is_group = *at == '[';
        size_t length = is_group ? strcspn(++at, "]") : strcspn(at, " ");
        bool takes = is_group || is_placeholder(at, length);
        const char *given = takes && *argument != NULL ? *argument++ : "";
        const char *behind = at + length + is_group;
        bool repeats = is_group && text_starts_with(behind, "...");
        if (repeats) {
            append_each(line, at, length, given);
        } else if (!is_group || given[0] != '\0') {
            append_words(line, at, length, can_be_typed(given) ? given : NULL);
        }
        behind += repeats ? 3 : 0;
        at = behind + (*behind == ' ');
    }
}

const char *advice_write(char text[ADVICE_SIZE], const char *const *row_and_arguments) {
    /* The buffer uses the caller's array. Its limit is below its capacity, so it never
     * allocates. */
    struct buffer line = {
        .data = text, .capacity_bytes = ADVICE_SIZE, .limit_bytes = ADVICE_SIZE - 1};
    advice_append(&line, row_and_arguments);
    if (line.failed) {
        buffer_clear(&line);
        advice_append(&line, (const char *const[]){row_and_arguments[0], NULL});
    }
    return text;
}
