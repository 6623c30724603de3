#include "syntax.h"

#include <string.h>

#include "base/text.h"
#include "lookalike.h"

/* What libyaml says, and what it comes from in a file that a person wrote. */
static const struct {
    const char *problem, *words;
    bool at_begin; /* of the key, quote or value, not where libyaml gave up */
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

/* "key: a value: with another colon". */
static bool is_second_colon(const char *text, const char *at) {
    bool found = false;
    for (const char *before = at; before > text && before[-1] != '\n' && !found; before--) {
        found = is_colon(before - 1);
    }
    return found && is_colon(at);
}

static const char *explain(const yaml_parser_t *parser, const yaml_mark_t **ret_mark) {
    for (size_t i = 0; parser->problem != NULL && i < ARRAY_LENGTH(known); i++) {
        if (strncmp(parser->problem, known[i].problem, strlen(known[i].problem)) == 0) {
            *ret_mark = known[i].at_begin ? &parser->context_mark : &parser->problem_mark;
            return known[i].words;
        }
    }
    return NULL;
}

void yaml_tell_syntax_error(const yaml_parser_t *parser, const char *text, size_t size_bytes,
                            struct spec_findings *findings) {
    const yaml_mark_t *mark = &parser->problem_mark;
    const struct yaml_place begin = {text, text + size_bytes, 0, 1, 1};
    struct yaml_place at = begin;
    if (yaml_tell_lookalike(begin, parser, findings)) {
        return;
    }
    yaml_place_advance(&at, mark->index);
    char here = '\0';
    if (at.next < at.end) {
        here = *at.next;
    }
    const char *words =
        here == '\t'  ? "a tab: indent with spaces"
        : here == '`' ? "a backtick: delete lines of ```, which belong to Markdown, or quote the "
                        "value"
        : at.end - at.next > 1 && is_second_colon(text, at.next)
            ? "a value that has `: ` in it needs quotes"
            : explain(parser, &mark);
    const char *problem = parser->problem != NULL ? parser->problem : "not YAML";
    bool has_context = words == NULL && parser->context != NULL;
    findings_add(findings, FINDING_ERROR, (uint32_t)mark->line + 1, (uint32_t)mark->column + 1,
                 "%s%s%s", words != NULL ? words : problem, has_context ? ", " : "",
                 has_context ? parser->context : "");
}
