/* Makes JSON values, and lists of advice for a person ("choices"). See explain/words.h. */
#include "explain/words.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "explain/document_memory.h"

void document_set(json_t *object, const char *key, json_t *value) {
    (void)json_object_set_new(object, key, value == NULL ? json_null() : value);
}

void document_append(json_t *array, json_t *value) {
    (void)json_array_append_new(array, value == NULL ? json_null() : value);
}

json_t *document_text(const char *text) {
    if (text == NULL || text[0] == '\0') {
        return json_null();
    }
    json_t *string = json_string(text);
    if (string != NULL) {
        return string;
    }
    /* jansson refuses text that isn't valid UTF-8, so try again with a cleaned copy. */
    char *copy = strdup(text);
    string = copy == NULL ? NULL : json_string(text_clean(copy));
    free(copy);
    return string;
}

json_t *document_take_line(struct buffer *line) {
    if (line->failed) {
        document_memory_lack();
    }
    json_t *text = line->failed ? NULL : document_text(line->data);
    buffer_finish(line);
    return text;
}

json_t *document_vformat(const char *format, va_list arguments) {
    char text[1024];
    (void)vsnprintf(text, sizeof text, format, arguments);
    return document_text(text);
}

static json_t *choice_parts(const char *words, const char *command) {
    json_t *parts = json_object();
    document_set(parts, "words", document_text(words));
    document_set(parts, "command", document_text(command));
    return parts;
}

void document_offer(json_t *choices, const char *words, const char *command) {
    document_append(choices, choice_parts(words, command));
}

void document_set_choices(json_t *object, json_t *choices) {
    json_t *lines = json_is_array(choices) ? json_array() : NULL;
    size_t i;
    json_t *choice;
    json_array_foreach(choices, i, choice) {
        if (json_is_object(choice)) {
            const char *words = json_member_text(choice, "words");
            document_append(lines, json_sprintf("%s%s%s", words, words[0] == '\0' ? "" : ": ",
                                                json_member_text(choice, "command")));
        } else {
            document_append(lines, json_incref(choice));
            (void)json_array_set_new(choices, i, choice_parts(json_string_value(choice), ""));
        }
    }
    document_set(object, "choices", lines);
    document_set(object, "choice_parts", choices);
}

json_t *document_format(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    json_t *text = document_vformat(format, arguments);
    va_end(arguments);
    return text;
}

json_t *document_number(uint64_t value) {
    return json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value);
}

json_t *document_number_if(bool is_known, uint64_t value) {
    return is_known ? document_number(value) : json_null();
}

json_t *document_known(uint64_t value) {
    return document_number_if(value != UINT64_MAX, value);
}

json_t *document_nonzero(uint64_t value) {
    return document_number_if(value != 0, value);
}

json_t *document_bool(bool value) {
    return json_boolean(value);
}

json_t *document_time(uint64_t wall_ms) {
    char text[CLOCK_TEXT_SIZE];
    return wall_ms == 0 ? json_null() : json_string(clock_format_utc(wall_ms, text));
}

json_t *document_region(const struct state *state, uint32_t region) {
    return document_text(region_name(state, region));
}
