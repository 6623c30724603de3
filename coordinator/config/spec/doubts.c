/* Warns of texts in a spec that are valid, but don't mean what they seem to mean: a variable in
 * another tool's syntax, a text that YAML cuts at a `#`, or shell syntax in a step `run`. Each
 * warning says how to mend the text. */
#include "reader.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/guess.h"
#include "base/saved_text.h"

/* Where a value stands in the spec. */
struct path {
    const struct yaml_node *root;
    const struct yaml_node *inputs; /* of its runbook; NULL: none */
    const char *section; /* of its service: "checks"; "": the value is outside of the services */
    const char *key;     /* the innermost key above the value */
    const char *fields;  /* "json" or "headers" below those keys, else NULL */
    bool has_region;     /* $region and $service are replaced in the value */
};

static bool is_message(const struct path *path) {
    return text_equal(path->section, "notify") && !IS_ONE_OF(path->key, "severity", "every");
}

static bool is_step(const struct path *path, const char *key) {
    return text_equal(path->section, "runbooks") && text_equal(path->key, key);
}

static bool is_prose(const struct path *path) {
    return is_message(path) || is_step(path, "approve") || is_step(path, "notify");
}

/* Copies the text in lower case. The full-width letters of East Asian keyboards, U+FF21 to U+FF5A,
 * become ASCII letters. `length` must be less than NAME_SIZE. */
static void copy_in_lower_case(char to[NAME_SIZE], const char *text, size_t length) {
    const unsigned char *at = (const unsigned char *)text;
    for (const unsigned char *end = at + length; at < end; at++) {
        int letter = *at;
        if (end - at >= 3 && at[0] == 0xef && (at[1] == 0xbc || at[1] == 0xbd)) {
            letter = ' ' + ((at[1] & 1) << 6 | (at[2] & 0x3f));
            at += 2;
        }
        *to++ = (char)tolower(letter);
    }
    *to = '\0';
}

/* --- variables as other tools write them --- */

static const struct placeholder {
    const char *open, *close;
    bool is_always_one; /* this form is a placeholder, whichever name is in it */
} placeholders[] = {
    {"${{", "}}", true}, {"${", "}", true}, {"{{", "}}", true}, {"$(", ")", false},
    {"{", "}", false},   {"<", ">", false}, {"[", "]", false},  {"%", "%", false},
};

/* If the text begins with a placeholder of this form, stores its name and returns its length.
 * Otherwise returns 0. */
static size_t read_placeholder(const char *text, const struct placeholder *form,
                               char name[NAME_SIZE]) {
    if (!text_starts_with(text, form->open)) {
        return 0;
    }
    const char *begin = text + strlen(form->open);
    begin += strspn(begin, " .");
    size_t length = strspn(begin, LETTERS "_") == 0 ? 0 : strspn(begin, LETTERS DIGITS "_.:-");
    const char *end = begin + length + strspn(begin + length, " ");
    if (length == 0 || length >= NAME_SIZE || !text_starts_with(end, form->close)) {
        return 0;
    }
    copy_in_lower_case(name, begin, length);
    return (size_t)(end - text) + strlen(form->close);
}

/* Warns that the placeholder isn't replaced. Returns false, without a warning, if the text is
 * probably meant literally. */
static bool tell_placeholder(const struct yaml_node *node, const struct path *path, const char *at,
                             size_t length, const char *name, bool is_always_one,
                             struct spec_findings *findings) {
    bool is_regional = IS_ONE_OF(name, "region", "service");
    bool is_input =
        (is_step(path, "run") || is_step(path, "approve")) && yaml_find(path->inputs, name) != NULL;
    bool works =
        is_message(path) ? notify_is_variable(name) : is_input || (path->has_region && is_regional);
    /* Response bodies and PromQL use braces for their own purposes. */
    bool is_foreign = IS_ONE_OF(path->key, "match", "query");
    char cure[160] = "write the value itself, or render the template first";
    if (is_foreign ? !is_regional || !is_always_one : !works && !is_regional && !is_always_one) {
        return false;
    }
    if (works) {
        (void)snprintf(cure, sizeof cure, "write $%s", name);
    } else if (is_step(path, "run") && is_regional) {
        (void)snprintf(cure, sizeof cure, "let the program read %s from its environment",
                       text_equal(name, "region") ? "NOCTUA_FROM" : "NOCTUA_SERVICE");
    }
    find_warning(findings, node, "%.64s: %.*s isn't replaced, and stays as it is; %s", path->key,
                 length < 80 ? (int)length : 80, at, cure);
    return true;
}

/* Returns whether it warned. */
static bool doubt_placeholders(const struct yaml_node *node, const struct path *path,
                               struct spec_findings *findings) {
    for (const char *at = node->text; (at = strpbrk(at, "${<[%")) != NULL; at++) {
        for (size_t i = 0; i < ARRAY_LENGTH(placeholders); i++) {
            char name[NAME_SIZE];
            size_t length = read_placeholder(at, &placeholders[i], name);
            if (length > 0 && tell_placeholder(node, path, at, length, name,
                                               placeholders[i].is_always_one, findings)) {
                return true;
            }
        }
    }
    return false;
}

/* --- text that YAML has cut --- */

/* Warns if what YAML took for a comment looks like the rest of the text, as in "backup #12",
 * "#incidents" or "# 12". A real comment usually begins with "# ". */
static void doubt_comment(const struct yaml_node *node, const struct path *path,
                          struct spec_findings *findings) {
    const char *sign = strchr(node->comment, '#');
    bool is_text = is_prose(path) || is_step(path, "run") || text_equal(path->key, "match");
    bool is_close = sign == node->comment + 1;
    bool goes_on =
        strchr(" \t#", sign[1]) == NULL ||
        (is_prose(path) && is_close && sign[1] == ' ' && isdigit((unsigned char)sign[2]));
    if (is_text && goes_on) {
        find_warning(findings, node,
                     "%s: the text ends before '%.60s', which YAML takes for a comment; put the "
                     "whole text in quotes, or begin a comment with '  # '",
                     path->key, sign);
    }
}

/* --- quotes and dashes of a word processor --- */

/* Warns of a curly quote or long dash inside a command or query of several words. tree/syntax.c
 * already warns of one in a single word or at the start of a value. It allows the others, because
 * they are normal in sentences. */
static void doubt_typography(const struct yaml_node *node, const struct path *path,
                             struct spec_findings *findings) {
    size_t length = strlen(node->text);
    for (size_t i = 0; i < length && strchr(node->text, ' ') != NULL; i++) {
        enum lookalike kind;
        const char *words = text_lookalike(node->text + i, length - i, &kind);
        if (words == NULL || kind == LOOKALIKE_BLANK || kind == LOOKALIKE_HIDDEN) {
            continue;
        }
        if (i > 0) {
            find_warning(findings, node, "%s: %s is plain text here; type %s", path->key, words,
                         kind == LOOKALIKE_QUOTE ? "\" or '" : "the one on the keyboard");
        }
        return;
    }
}

/* --- messages --- */

/* Warns of a step `notify` whose text is a single word. Such a word is probably the misspelt name
 * of a message, or the name of a receiver. */
static void doubt_message_name(const struct yaml_node *node, const struct path *path,
                               struct spec_findings *findings) {
    static const char *const names[] = {"initial", "progress", "resolution"};
    const char *text = node->text + strspn(node->text, " ");
    size_t length = strcspn(text, " .!");
    char word[NAME_SIZE];
    if (length >= NAME_SIZE || text[length + strspn(text + length, " .!")] != '\0' ||
        IS_ONE_OF(node->text, names[0], names[1], names[2])) {
        return;
    }
    copy_in_lower_case(word, text, length);
    const char *meant = guess_word(word, names, ARRAY_LENGTH(names));
    if (text_equal(word, "update")) {
        meant = "progress";
    } else if (IS_ONE_OF(word, "resolved", "resolve")) {
        meant = "resolution";
    }
    if (meant != NULL) {
        find_warning(findings, node,
                     "notify: sends just the word '%.64s'; for the service's message, write "
                     "`notify: %s`",
                     text, meant);
    } else if (text_equal(word, "stopped")) {
        find_warning(findings, node,
                     "notify: sends just the word '%.64s'; Noctua sends the service's message "
                     "`stopped` itself when a run stops, so write a whole sentence here",
                     text);
    } else if (yaml_find(yaml_find(path->root, "notify"), word) != NULL) {
        find_warning(findings, node,
                     "notify: sends the word '%.64s' to all receivers, and chooses none; write "
                     "initial, progress, resolution or a whole sentence",
                     text);
    }
}

static void doubt_reason(const struct yaml_node *node, const struct path *path,
                         struct spec_findings *findings) {
    const struct yaml_node *receivers = yaml_find(path->root, "notify");
    for (const struct yaml_node *one = yaml_first_child(receivers); one != NULL; one = one->next) {
        if (one->key != NULL && yaml_find(one, "statuspage") != NULL) {
            find_warning(
                findings, node,
                "%s: $reason has an operator's own words, and the Statuspage '%.64s' shows "
                "them to customers; write $cause",
                path->key, one->key->text);
            return;
        }
    }
}

/* Whether the node, or any node below it, is the key `key` with the value `text`. If `text` is
 * NULL, any single value counts. */
static bool has_below(const struct yaml_node *node, const char *key, const char *text) {
    bool has = node->kind == YAML_SCALAR && node->key != NULL && text_equal(node->key->text, key) &&
               (text == NULL || text_equal(node->text, text));
    for (const struct yaml_node *child = node->first; child != NULL && !has; child = child->next) {
        has = has_below(child, key, text);
    }
    return has;
}

/* Warns of a runbook that opens an incident, if no runbook closes one. Drills and runbooks with a
 * failover are exempt, because they send their own last message. */
static void doubt_open_incidents(const struct yaml_node *runbooks, struct spec_findings *findings) {
    if (runbooks == NULL || has_below(runbooks, "notify", "resolution")) {
        return;
    }
    for (const struct yaml_node *one = runbooks->first; one != NULL; one = one->next) {
        if (one->key != NULL && has_below(one, "notify", "initial") &&
            !has_below(one, "counts_as", "drill") && !has_below(one, "failover", NULL)) {
            find_warning(findings, one->key,
                         "'%.64s' opens an incident and promises updates, and no runbook closes "
                         "it; add the step `notify: resolution`",
                         one->key->text);
        }
    }
}

/* --- the step `run` --- */

/* The text of a step `run` is split into words as a shell would split it (base/shell_words.h).
 * Nothing else that a shell would do with the text is done. */

#define BLANKS " \t\n"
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

/* Returns the shell's special sign at `at`, or NULL. `quote` is the quote that is open there, or
 * NUL. */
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

/* Warns of the first special sign of the shell, or of the first further line that doesn't begin
 * with an option. Returns whether it warned. */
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

/* Warns of a second command on a line that YAML has joined to the line before. A long command is
 * wrapped in the same way, so a line counts as a second command only if it begins with a script's
 * name, or with the program's name again. */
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

static void doubt_program(const struct yaml_node *node, struct spec_findings *findings) {
    const char *text = node->text;
    size_t name = strspn(text, LETTERS DIGITS "_");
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

/* --- the walk --- */

static void doubt_value(const struct yaml_node *node, const struct path *path,
                        struct spec_findings *findings) {
    bool is_told = doubt_placeholders(node, path, findings);
    if (!is_told && path->fields != NULL) {
        doubt_field(node, path->fields, findings);
    } else if (!is_told) {
        doubt_literal(node, path->inputs, findings);
    }
    if (node->comment != NULL) {
        doubt_comment(node, path, findings);
    }
    if (is_step(path, "run") || text_equal(path->key, "query")) {
        doubt_typography(node, path, findings);
    }
    if (is_step(path, "run")) {
        doubt_program(node, findings);
    } else if (is_step(path, "notify")) {
        doubt_message_name(node, path, findings);
    } else if (is_message(path) && strstr(node->text, "$reason") != NULL) {
        doubt_reason(node, path, findings);
    }
}

/* Recurses as deep as the tree is: YAML_DEPTH_MAX. */
static void walk(const struct yaml_node *node, struct path path, struct spec_findings *findings) {
    if (node->key != NULL) {
        path.key = node->key->text;
        path.has_region = path.has_region || text_equal(path.section, "capacity") ||
                          (IS_ONE_OF(path.section, "checks", "dns") &&
                           IS_ONE_OF(path.key, "url", "query", "alarm", "fence"));
    }
    if (path.fields == NULL && text_equal(path.section, "checks") && node->kind == YAML_MAPPING &&
        IS_ONE_OF(path.key, "json", "headers") && yaml_find(node, "url") == NULL) {
        path.fields = path.key;
    }
    if (text_equal(path.section, "runbooks") && yaml_find(node, "steps") != NULL) {
        path.inputs = yaml_find(node, "inputs");
    }
    if (node->kind == YAML_SCALAR) {
        doubt_value(node, &path, findings);
    }
    for (const struct yaml_node *child = node->first; child != NULL; child = child->next) {
        walk(child, path, findings);
    }
}

static void walk_service(const struct yaml_node *root, const struct yaml_node *service,
                         struct spec_findings *findings) {
    for (const struct yaml_node *section = service->first; section != NULL && section->key != NULL;
         section = section->next) {
        walk(section, (struct path){.root = root, .section = section->key->text, .key = ""},
             findings);
    }
    doubt_open_incidents(yaml_find(service, "runbooks"), findings);
}

void doubt_spec(const struct yaml_node *root, struct spec_findings *findings) {
    for (const struct yaml_node *top = root->first; top != NULL; top = top->next) {
        if (!text_equal(top->key->text, "services")) {
            walk(top, (struct path){.root = root, .section = "", .key = ""}, findings);
            continue;
        }
        for (const struct yaml_node *service = top->first; service != NULL;
             service = service->next) {
            walk_service(root, service, findings);
        }
    }
}
