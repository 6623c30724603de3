/* Warns about values that Noctua takes literally, although they look like a variable, a regular
 * expression, a comparison, a reference to a secret, or the keyword `none`. doubts.c calls these
 * functions for each value of a spec. */
#include "reader.h"

#include <stdio.h>
#include <string.h>

enum { VARIABLE = 1, EXPRESSION = 2, SECRET = 4, NOTHING = 8 };

/* The keys whose values are taken literally, each with the kinds of special syntax that a user
 * might wrongly expect it to support. */
static const struct literal {
    const char *key;
    unsigned mistaken_for;
} literals[] = {
    {"match", VARIABLE | EXPRESSION | SECRET | NOTHING},
    {"suffix", VARIABLE | EXPRESSION | NOTHING},
    {"server_name", VARIABLE | NOTHING},
    {"external_id", SECRET | NOTHING},
    {"default", VARIABLE | SECRET},
    {"ca", VARIABLE | NOTHING},
    {"cert", VARIABLE | NOTHING},
    {"key", VARIABLE},
    {"on", NOTHING},
};

/* Returns true if the text contains $NAME or ${NAME}, where NAME is a variable that Noctua expands
 * elsewhere in a spec: `region`, `service` or one of a runbook's `inputs`. Stores NAME in `name`.
 * Other names are ignored, because they are probably meant literally, like "$ref" in a JSON
 * body. */
static bool find_variable(const char *text, const struct yaml_node *inputs, char name[NAME_SIZE]) {
    for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$')) {
        const char *begin = at + 1 + (at[1] == '{');
        (void)snprintf(name, NAME_SIZE, "%.*s", (int)strspn(begin, LETTERS "_"), begin);
        if (text_equal(name, "region") || text_equal(name, "service") ||
            yaml_find(inputs, name) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns true if the text looks like a regular expression. To avoid false warnings, the test uses
 * only patterns that rarely occur in an HTTP response or a file name. */
static bool is_like_expression(const char *text) {
    static const char *const signs[] = {".*", ".+", "\\s", "\\d", "\\w", "\\.", "(?i)", "[0-9]"};
    size_t length = strlen(text);
    const char *bar = strchr(text, '|');
    bool is_like =
        text[0] == '^' || (length > 1 && text[length - 1] == '$' && text[length - 2] != ' ') ||
        (bar != NULL && bar != text && bar[1] != '\0' && strspn(text, LETTERS "|()") == length);
    for (size_t i = 0; i < ARRAY_LENGTH(signs); i++) {
        is_like = is_like || strstr(text, signs[i]) != NULL;
    }
    return is_like;
}

static bool is_like_secret(const char *text) {
    return (text_starts_with(text, "file:") || text_starts_with(text, "env:")) &&
           strpbrk(text, " /") == NULL;
}

void doubt_literal(const struct yaml_node *node, const struct yaml_node *inputs,
                   struct spec_findings *findings) {
    const char *key = node->key == NULL ? "" : node->key->text;
    unsigned mistaken_for = 0;
    char name[NAME_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(literals); i++) {
        mistaken_for |= text_equal(literals[i].key, key) ? literals[i].mistaken_for : 0;
    }
    if ((mistaken_for & VARIABLE) != 0 && find_variable(node->text, inputs, name)) {
        find_warning(findings, node, "%s: $%s isn't replaced here, and stays as it is; %s", key,
                     name,
                     yaml_find(inputs, name) != NULL
                         ? "only `run` and `approve` take inputs, so let a program do this"
                         : "write the value itself");
    } else if ((mistaken_for & EXPRESSION) != 0 && is_like_expression(node->text)) {
        find_warning(findings, node,
                     "%s: this is plain text, not a regular expression, so it must be there letter "
                     "by letter; write a part that is always the same",
                     key);
    } else if ((mistaken_for & SECRET) != 0 && is_like_secret(node->text)) {
        find_warning(findings, node,
                     "%s: no secret is read here, so the value is this very text; write the value "
                     "itself",
                     key);
    } else if ((mistaken_for & NOTHING) != 0 && !node->quoted && text_equal(node->text, "none")) {
        find_warning(findings, node,
                     "%s: none doesn't turn this key off, but is its value; leave the key out, or "
                     "write 'none' in quotes if the word is meant",
                     key);
    }
}

static bool is_like_comparison(const char *text) {
    size_t signs = strspn(text, "<>=!");
    const char *rest = text + signs + strspn(text + signs, " ");
    return text_equal(text, "*") || text_starts_with(text, "!=") ||
           (signs > 0 && strspn(rest, DIGITS) > 0);
}

void doubt_field(const struct yaml_node *node, const char *key, struct spec_findings *findings) {
    const char *name = node->key == NULL ? "" : node->key->text;
    const char *blank = strrchr(node->text, ' ');
    if (text_equal(key, "json") &&
        (is_like_comparison(node->text) || is_like_expression(node->text))) {
        find_warning(findings, node,
                     "json: %.64s must be exactly '%.64s', because there are no comparisons or "
                     "patterns here; test a field that has one right value",
                     name, node->text);
    }
    /* Warn about a header value such as "Bearer file:token", which is sent literally: a secret is
     * read only if `file:NAME` is the whole value. For headers that always hold secrets, such as
     * Authorization, check.c has already reported such a value as an error. To avoid a second
     * message, don't warn if the spec has any error. */
    if (text_equal(key, "headers") && blank != NULL && is_like_secret(blank + 1) &&
        findings->error_count == 0) {
        find_warning(findings, node,
                     "%.64s: no secret is read here, so this very text is sent; write file:NAME "
                     "alone, and put the whole value into that file",
                     name);
    }
}
