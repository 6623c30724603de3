/* Writes the texts of a concern, which is something that a person should know, such as an outage.
 * See explain/concern.h. */
#include "explain/concern.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

void concern_say(char text[CONCERN_TEXT_SIZE], const char *format, ...) {
    size_t used = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text + used, CONCERN_TEXT_SIZE - used, format, arguments);
    va_end(arguments);
    (void)text_clean(text_make_line(text));
}

void concern_advise(struct concern *concern, const char *command) {
    (void)TEXT_COPY(concern->command, command);
}

void concern_offer(struct concern *concern, const char *purpose, const char *command) {
    concern->statement_length = strlen(concern->sentence);
    concern->purpose = purpose;
    concern_say(concern->sentence, "%s%s: ", purpose[0] == '\0' ? "" : ". ", purpose);
    concern->command_offset = strlen(concern->sentence);
    concern_say(concern->sentence, "%s", command);
}

/* Returns how much of `words` to keep within `room`: whole sentences, unless the first is too long.
 */
static size_t find_cut(const char *words, size_t room) {
    if (strlen(words) <= room) {
        return room;
    }
    size_t cut = room;
    while (cut > 0 && strncmp(words + cut, ". ", 2) != 0) {
        cut--;
    }
    return cut > 0 ? cut : room;
}

void concern_end_sentence(struct concern *concern, const char *words, const char *purpose) {
    /* If the sentence would be too long, shorten `words` so that the suggested command line at its
     * end still fits. A truncated command would be useless. */
    size_t taken = strlen(concern->sentence) + strlen(purpose) + strlen(concern->command) + 5;
    size_t room = taken < CONCERN_TEXT_SIZE ? CONCERN_TEXT_SIZE - taken : 0;
    concern_say(concern->sentence, "%.*s", (int)find_cut(words, room), words);
    concern_offer(concern, purpose, concern->command);
}

size_t concern_page_length(const struct concern *concern, size_t room) {
    /* A page that fills its buffer was cut when it was written. */
    return find_cut(concern->page, room < CONCERN_TEXT_SIZE - 2 ? room : CONCERN_TEXT_SIZE - 2);
}

void concern_begin_page(struct concern *concern) {
    size_t length =
        concern->purpose != NULL ? concern->statement_length : strlen(concern->sentence);
    length -= concern->purpose == NULL && length > 0 && concern->sentence[length - 1] == '.';
    concern_say(concern->page, "%.*s", (int)length, concern->sentence);
}
