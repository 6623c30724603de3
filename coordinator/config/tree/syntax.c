/* Words the mistakes in a YAML text for people, on behalf of tree.c (see syntax.h). */
#include "syntax.h"

#include <string.h>

#include "base/saved_text.h"
#include "base/text.h"

/* --- characters that look like other ones --- */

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

/* If the character at `place` is a lookalike, returns its description and stores its kind.
 * Otherwise returns NULL. */
static const char *lookalike_at(const struct yaml_place *place, enum lookalike *ret_kind) {
    return text_lookalike(place->next, (size_t)(place->end - place->next), ret_kind);
}

static void tell(struct spec_findings *findings, enum finding_severity severity,
                 const struct yaml_place *place, const char *words, enum lookalike kind) {
    findings_add(findings, severity, place->line, place->column, "%s: %s", words,
                 text_lookalike_cure(kind));
}

/* Unusual blanks and invisible characters always mislead. Curly quotes and long dashes are normal
 * inside a sentence, so they mislead only at the start of a value, or in a value of one word. */
static bool misleads(enum lookalike kind, const yaml_event_t *scalar) {
    const char *value = (const char *)scalar->data.scalar.value;
    size_t length = scalar->data.scalar.length;
    enum lookalike first = LOOKALIKE_BLANK;
    bool is_word = memchr(value, ' ', length) == NULL;
    bool is_before = text_lookalike(value, length, &first) != NULL && first == kind;
    return kind == LOOKALIKE_BLANK || kind == LOOKALIKE_HIDDEN || is_word || is_before;
}

/* Scans the source text instead of the parsed value, because a character that was written as an
 * escape ("\u00a0") is intended. */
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

/* Reports the first lookalike in the lines that a syntax error is about, as the cause of that
 * error. Returns false if these lines have none. */
static bool tell_lookalike(struct yaml_place begin, const yaml_parser_t *parser,
                           struct spec_findings *findings) {
    /* An error of libyaml's reader has no line, so all lines are searched. A parser error without a
     * context may have its cause on the line before. */
    bool is_reader = parser->error == YAML_READER_ERROR;
    size_t last = is_reader ? SIZE_MAX : parser->problem_mark.line + 1;
    size_t context = parser->context != NULL ? parser->context_mark.line + 1 : last - 1;
    size_t first = is_reader ? 1 : context;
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

/* --- syntax errors --- */

/* libyaml's error messages, each with its usual cause in a file that a person wrote. */
static const struct {
    const char *problem, *words;
    bool at_begin; /* point at the start of the key, quote or value, not where libyaml gave up */
} known[] = {
    {"mapping values are not allowed",
     "no key can stand here: complete the line above to KEY: VALUE, or correct the indentation",
     false},
    {"could not find expected ':'",
     "a key without a value: write KEY: VALUE, with a blank behind the colon", true},
    {"did not find expected key",
     "this belongs to no key: correct the indentation, or put the whole value in quotes", false},
    {"did not find expected '-' indicator",
     "this belongs to no item of the list above: correct the indentation", false},
    {"did not find expected <document start>",
     "the text above isn't KEY: VALUE: delete it, or complete it", false},
    {"did not find expected alphabetic or numeric character",
     "a name or value that begins with * or & needs quotes", true},
    {"did not find expected node content",
     "a bracket or brace isn't closed, or a value that begins with one needs quotes", true},
    {"did not find expected ',' or '}'",
     "a comma or closing brace is missing; or a word processor saved the file: save it as plain "
     "text",
     false},
    {"found character that cannot start any token",
     "a name or value that begins with @ or % needs quotes", false},
    {"did not find expected comment or line break", "a value that begins with > or | needs quotes",
     true},
    {"block sequence entries are not allowed",
     "a list begins on the next line, or is written in brackets: [a, b]", false},
    {"found unknown escape character",
     "\\ begins an escape between \"...\": write \\\\, or use '...'", false},
    {"found invalid Unicode character escape code",
     "\\u stands for half a character here, as JSON may have it: write the character itself",
     false},
    {"found unexpected end of stream", "the quote that begins here has no end", true},
};

static bool is_colon(const char *at) {
    return at[0] == ':' && (at[1] == ' ' || at[1] == '\t' || at[1] == '\n');
}

/* Whether `at` is a second colon in its line, as in "key: a value: with another colon". */
static bool is_second_colon(const char *text, const char *at) {
    bool found = false;
    for (const char *before = at; before > text && before[-1] != '\n' && !found; before--) {
        found = is_colon(before - 1);
    }
    return found && is_colon(at);
}

/* Explains the error in a person's words, or returns NULL. `at` is where libyaml gave up. Changes
 * *ret_mark if the mistake must be mended at another place. */
static const char *explain(const yaml_parser_t *parser, const char *text, struct yaml_place at,
                           const yaml_mark_t **ret_mark) {
    if (at.next < at.end && *at.next == '\t') {
        return "a tab: indent with spaces";
    }
    if (at.next < at.end && *at.next == '`') {
        return "a backtick: delete lines of ```, which belong to Markdown, or quote the value";
    }
    if (at.end - at.next > 1 && is_second_colon(text, at.next)) {
        return "a value that has `: ` in it needs quotes";
    }
    for (size_t i = 0; parser->problem != NULL && i < ARRAY_LENGTH(known); i++) {
        if (text_starts_with(parser->problem, known[i].problem)) {
            *ret_mark = known[i].at_begin ? &parser->context_mark : &parser->problem_mark;
            return known[i].words;
        }
    }
    return NULL;
}

void yaml_tell_syntax_error(const yaml_parser_t *parser, const char *text, size_t size_bytes,
                            struct spec_findings *findings) {
    const yaml_mark_t *mark = &parser->problem_mark;
    struct yaml_place at = {text, text + size_bytes, 0, 1, 1};
    if (tell_lookalike(at, parser, findings)) {
        return;
    }
    yaml_place_advance(&at, mark->index);
    const char *words = explain(parser, text, at, &mark);
    const char *problem = parser->problem != NULL ? parser->problem : "not YAML";
    bool has_context = words == NULL && parser->context != NULL;
    findings_add(findings, FINDING_ERROR, (uint32_t)mark->line + 1, (uint32_t)mark->column + 1,
                 "%s%s%s", words != NULL ? words : problem, has_context ? ", " : "",
                 has_context ? parser->context : "");
}
