/* Breaks sentences into the lines of a terminal (prose.h). */
#include "prose.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "render.h"

#define COMMAND "noctuactl "
#define CONTINUED " \\" /* lets a shell read the next line as part of the same command */
#define HANGING_INDENT 2

/* Returns how far the text fits into `room` columns. Colours take no room. */
static const char *find_edge(const char *text, size_t room) {
    while (*text != '\0' && (room > 0 || *text == '\033')) {
        if (*text == '\033') {
            text += strcspn(text, "m");
            text += *text != '\0';
        } else {
            text += larger(text_utf8_length(text, strnlen(text, 4)), 1);
            room--;
        }
    }
    return text;
}

/* Returns the last blank at or before `edge`. If the first word is longer, returns its end. */
static const char *find_blank(const char *text, const char *edge) {
    const char *blank = memrchr(text, ' ', (size_t)(edge - text) + 1);
    return blank != NULL ? blank : edge + strcspn(edge, " ");
}

struct line_end {
    const char *at;
    bool is_in_command;
};

/* A command is broken only beside an option, because that proves that the command goes on. An
 * option stays with its value, unless the two don't fit into one line. */
static struct line_end end_command_line(const char *text, size_t room) {
    const char *blank = find_blank(text, find_edge(text, room - strlen(CONTINUED)));
    if (text_starts_with(blank, " --")) {
        return (struct line_end){blank, true};
    }
    const char *before = memrchr(text, ' ', (size_t)(blank - text));
    const char *last_word = before != NULL ? before + 1 : text;
    bool has_value = text_starts_with(last_word, "--") && blank[0] == ' ' && blank[1] != ' ';
    if (has_value) {
        return (struct line_end){before != NULL ? before : blank, true};
    }
    return (struct line_end){blank, false};
}

/* A sentence ends its line before a command, so that the command begins a line of its own. */
static struct line_end end_sentence_line(const char *text, size_t room) {
    const char *blank = find_blank(text, find_edge(text, room));
    const char *command = strstr(text, " " COMMAND);
    return (struct line_end){command != NULL && command < blank ? command : blank, false};
}

static void print_line(const char *text, unsigned width, FILE *out) {
    size_t first_indent = strspn(text, " ") % (width / 2); /* always leaves room for the text */
    size_t indent = first_indent;
    bool is_in_command = false;
    text += strspn(text, " ");
    while (*find_edge(text, width - indent) != '\0') {
        struct line_end end = is_in_command || text_starts_with(text, COMMAND)
                                  ? end_command_line(text, width - indent)
                                  : end_sentence_line(text, width - indent);
        const char *rest = end.at + strspn(end.at, " ");
        if (*rest == '\0') {
            break;
        }
        while (end.at > text && end.at[-1] == ' ') {
            end.at--;
        }
        (void)fprintf(out, "%*s%.*s%s\n", (int)indent, "", (int)(end.at - text), text,
                      end.is_in_command ? CONTINUED : "");
        text = rest;
        indent = first_indent + HANGING_INDENT;
        is_in_command = end.is_in_command;
    }
    (void)fprintf(out, "%*s%s\n", (int)indent, "", text);
}

void prose_print_on(const char *text, unsigned width, FILE *out) {
    if (width == 0) {
        (void)fprintf(out, "%s\n", text);
        return;
    }
    do {
        size_t length = strcspn(text, "\n");
        char *line = strndup(text, length);
        if (line == NULL) {
            abort(); /* as base/allocate.h does */
        }
        print_line(line, width, out);
        free(line);
        text += length;
    } while (*text++ != '\0');
}

void prose_print_after(FILE *out, const char *head, const char *format, va_list arguments) {
    char *body = NULL;
    char *text = NULL;
    if (vasprintf(&body, format, arguments) < 0 || asprintf(&text, "%s%s", head, body) < 0) {
        abort(); /* as base/allocate.h does */
    }
    prose_print_on(text, screen_of(out).width, out);
    free(text);
    free(body);
}

void prose_print(FILE *out, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    prose_print_after(out, "", format, arguments);
    va_end(arguments);
}
