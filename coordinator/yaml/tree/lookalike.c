#include "lookalike.h"

#include <string.h>

#include "base/saved_text.h"
#include "base/text.h"

void yaml_place_advance(struct yaml_place *place, size_t index) {
    while (place->index < index && place->next < place->end) {
        size_t length = text_utf8_length(place->next, (size_t)(place->end - place->next));
        bool line_end = *place->next == '\n';
        place->next += length > 0 ? length : 1;
        place->index++;
        place->line += line_end;
        place->column = line_end ? 1 : place->column + 1;
    }
}

/* The character here, with what it is and what to do. NULL: it is no lookalike. */
static const char *lookalike_at(const struct yaml_place *place, enum lookalike *ret_kind) {
    return text_lookalike(place->next, (size_t)(place->end - place->next), ret_kind);
}

static void tell(struct spec_findings *findings, enum finding_severity severity,
                 const struct yaml_place *place, const char *words, enum lookalike kind) {
    static const char *const cures[] = {
        [LOOKALIKE_BLANK] = "type a plain blank",
        [LOOKALIKE_HIDDEN] = "it can't be seen; delete it",
        [LOOKALIKE_QUOTE] = "type \" or '",
        [LOOKALIKE_SIGN] = "type the one on the keyboard",
    };
    findings_add(findings, severity, place->line, place->column, "%s: %s", words, cures[kind]);
}

/* Blanks that are none, and hidden characters, always mislead. Curly quotes and long dashes belong
 * into prose, but not before it, nor into a single word. */
static bool misleads(enum lookalike kind, const yaml_event_t *scalar) {
    const char *value = (const char *)scalar->data.scalar.value;
    size_t length = scalar->data.scalar.length;
    enum lookalike first = LOOKALIKE_BLANK;
    bool is_word = memchr(value, ' ', length) == NULL;
    bool is_before = text_lookalike(value, length, &first) != NULL && first == kind;
    return kind == LOOKALIKE_BLANK || kind == LOOKALIKE_HIDDEN || is_word || is_before;
}

/* Reads the text, not the value: what was written as an escape ("\u00a0") is meant. */
void yaml_warn_of_lookalike(struct yaml_place *place, const yaml_event_t *scalar,
                            struct spec_findings *findings) {
    yaml_place_advance(place, scalar->start_mark.index);
    while (place->index < scalar->end_mark.index && place->next < place->end) {
        enum lookalike kind;
        const char *words = lookalike_at(place, &kind);
        if (words != NULL && misleads(kind, scalar)) {
            tell(findings, FINDING_WARNING, place, words, kind);
            return;
        }
        yaml_place_advance(place, place->index + 1);
    }
}

void yaml_warn_of_separator(struct yaml_place begin, struct spec_findings *findings) {
    for (struct yaml_place at = begin; at.next < at.end; yaml_place_advance(&at, at.index + 1)) {
        if (at.end - at.next >= 3 &&
            (memcmp(at.next, "\xe2\x80\xa8", 3) == 0 || memcmp(at.next, "\xe2\x80\xa9", 3) == 0)) {
            enum lookalike kind = LOOKALIKE_BLANK;
            tell(findings, FINDING_WARNING, &at, lookalike_at(&at, &kind), kind);
            return;
        }
    }
}

bool yaml_tell_lookalike(struct yaml_place begin, const yaml_parser_t *parser,
                         struct spec_findings *findings) {
    /* The reader refuses a character before any line is known. What the parser complains of without
     * a context may have begun on the line before. */
    bool is_reader = parser->error == YAML_READER_ERROR;
    size_t last = is_reader ? SIZE_MAX : parser->problem_mark.line + 1;
    size_t first = is_reader                 ? 1
                   : parser->context != NULL ? parser->context_mark.line + 1
                                             : last - 1;
    for (struct yaml_place at = begin; at.next < at.end && at.line <= last;
         yaml_place_advance(&at, at.index + 1)) {
        enum lookalike kind;
        const char *words = at.line < first ? NULL : lookalike_at(&at, &kind);
        if (words != NULL) {
            tell(findings, FINDING_ERROR, &at, words, kind);
            return true;
        }
    }
    return false;
}
