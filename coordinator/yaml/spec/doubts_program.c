/* A step `run` is split into words as a shell would do it (base/shell_words.h), and that is all.
 * Whatever else a shell would do with the text is not done. */
#include "doubts.h"

#include <ctype.h>
#include <string.h>

#include "value/table.h"

#define BLANKS " \t\n"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789"
#define TWO_STEPS "write a step for each program"
#define IN_SCRIPT "do that inside the program, or in a script that calls it"

enum stands { ANYWHERE, IN_QUOTES_TOO, WORD_BEGIN, WORD_END };

/* Longer signs come first. */
static const struct sign {
    const char *text, *cure;
    enum stands stands;
} signs[] = {
    {"&&", TWO_STEPS, ANYWHERE},
    {"||", "use `on_failure`, or a script", ANYWHERE},
    {";", TWO_STEPS, ANYWHERE},
    {"|", "put the pipe into a script", ANYWHERE},
    {">", "let a script write the file", ANYWHERE},
    {"<", "let a script read the file", ANYWHERE},
    {"&", "a step waits for its program, so delete it", WORD_END},
    {"$(", IN_SCRIPT, IN_QUOTES_TOO},
    {"`", IN_SCRIPT, IN_QUOTES_TOO},
    {"*", "let the program look for the files", ANYWHERE},
    {"~/", "write the whole path", WORD_BEGIN},
    {"#", "move the comment above the step", WORD_BEGIN},
};

/* quote: the one that is open, or NUL. */
static const struct sign *find_sign(const char *text, const char *at, char quote) {
    for (size_t i = 0; i < ARRAY_LENGTH(signs); i++) {
        const struct sign *sign = &signs[i];
        if (text_starts_with(at, sign->text) &&
            (quote == '\0' || (quote == '"' && sign->stands == IN_QUOTES_TOO)) &&
            (sign->stands != WORD_BEGIN || at == text || strchr(BLANKS, at[-1]) != NULL) &&
            (sign->stands != WORD_END || strchr(BLANKS, at[1]) != NULL)) {
            return sign;
        }
    }
    return NULL;
}

static void tell_of_line(const struct yaml_node *node, const char *line,
                         struct spec_findings *findings) {
    size_t length = strcspn(line, BLANKS);
    find_warning(
        findings, node,
        "run: all lines are one command, so '%.*s' is an argument and no program; " TWO_STEPS
        ", or put the arguments on the program's line",
        length < 64 ? (int)length : 64, line);
}

/* Tells of the first sign, or of the first further line that isn't an option. */
static bool doubt_signs(const struct yaml_node *node, struct spec_findings *findings) {
    const char *text = node->text + strspn(node->text, BLANKS);
    char quote = '\0';
    for (const char *at = text; *at != '\0'; at++) {
        const struct sign *sign = find_sign(text, at, quote);
        const char *line = *at == '\n' && quote == '\0' ? at + strspn(at, BLANKS) : "";
        if (sign != NULL) {
            find_warning(
                findings, node,
                "run: no shell reads this, so the program gets %s as plain text; %s. If the "
                "text is meant, put it in single quotes",
                sign->text, sign->cure);
            return true;
        }
        if (*line != '\0' && *line != '-') {
            tell_of_line(node, line, findings);
            return true;
        }
        if (*at == '\\' && quote != '\'' && at[1] != '\0') {
            at++;
        } else if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        }
    }
    return false;
}

/* YAML makes one line of these. Long commands are wrapped so, too: only a script's name, or the
 * program's own name again, gives a second command away. */
static void doubt_folded_lines(const struct yaml_node *node, struct spec_findings *findings) {
    size_t program_length = strcspn(node->text, BLANKS);
    const char *at = strchr(node->typed, '\n');
    if (at != NULL && strchr("|>", node->typed[0]) != NULL) { /* the text begins in the next line */
        at = strchr(at + strspn(at, BLANKS), '\n');
    }
    for (; at != NULL; at = strchr(at + 1, '\n')) {
        const char *line = at + strspn(at, BLANKS);
        size_t length = strcspn(line, BLANKS "\"'");
        bool is_script =
            length > 3 && *line != '-' &&
            (memcmp(line + length - 3, ".sh", 3) == 0 || memcmp(line + length - 3, ".py", 3) == 0);
        if (is_script || (length == program_length && memcmp(line, node->text, length) == 0)) {
            tell_of_line(node, line, findings);
            return;
        }
    }
}

void doubt_program(const struct yaml_node *node, struct spec_findings *findings) {
    const char *text = node->text;
    size_t name = strspn(text, NAME_LETTERS);
    /* Within double quotes, YAML itself joins lines at a backslash. */
    bool is_continued =
        node->typed != NULL && node->typed[0] != '"' && strstr(node->typed, " \\\n") != NULL;
    if (name > 0 && text[name] == '=' && !isdigit((unsigned char)text[0])) {
        find_warning(
            findings, node,
            "run: no shell reads this, so '%.*s=...' is taken for the program's name; pass "
            "the value as an argument, or set the variable in a script",
            name < 64 ? (int)name : 64, text);
    } else if (is_continued) {
        find_warning(findings, node,
                     "run: a backslash at the end of a line becomes a part of an argument; delete "
                     "it, since all lines are one command");
    } else if (!doubt_signs(node, findings) && node->typed != NULL) {
        doubt_folded_lines(node, findings);
    }
}
