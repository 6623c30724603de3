/* Parses references to secrets, and reads the secrets (see config/secret.h). */
#include "config/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/file.h"
#include "base/saved_text.h"
#include "value/table.h"

#define SECRET_FILE_MAX (64 * 1024) /* a larger file can't be meant as a secret */
#define PATH_SIZE 4096

static bool is_secret_name(const char *name, bool file) {
    size_t length = strlen(name);
    bool begins_well = file ? name[0] != '.' : strspn(name, DIGITS) == 0;
    return length > 0 && length < SECRET_NAME_SIZE && begins_well &&
           strspn(name, file ? LETTERS DIGITS "_-." : LETTERS DIGITS "_") == length;
}

enum error_code secret_reference_parse(const char *text, struct secret_reference *ret,
                                       struct error *error) {
    bool file = text_starts_with(text, "file:");
    if (!file && !text_starts_with(text, "env:")) {
        return error_set(error, ERROR_INVALID,
                         "name the secret, don't write it here: file:NAME (in the secrets "
                         "directory) or env:NAME");
    }
    const char *name = text + strlen(file ? "file:" : "env:");
    if (!is_secret_name(name, file)) {
        return error_set(error, ERROR_INVALID,
                         "file:NAME is a file in the secrets directory, env:NAME is a variable; "
                         "NAME is letters, digits and _ (a file's also - and .), nothing else");
    }
    if (ret != NULL) {
        *ret = (struct secret_reference){.kind = file ? SECRET_FILE : SECRET_ENVIRONMENT};
        (void)TEXT_COPY(ret->name, name);
    }
    return ERROR_OK;
}

/* Removes white space and invisible characters from both ends, including the no-break spaces that
 * are pasted from web pages. Updates *length. */
static const char *trim(const char *text, size_t *length) {
    size_t begin = *length, end = *length;
    for (size_t at = 0, step; at < *length; at += step) {
        step = text[at] == '\n' ? 1 : text_blank_length(text + at, *length - at);
        if (step == 0) {
            step = text_utf8_length(text + at, *length - at);
            begin = begin == *length ? at : begin;
            end = at + step;
        }
    }
    *length = end - begin;
    return text + begin;
}

/* Returns the description of the text's first invisible character, or NULL. Web pages put such
 * characters into long words, and the other side would only say that the secret is wrong. */
static const char *find_hidden(const char *text, size_t length) {
    for (size_t at = 0; at < length; at++) {
        enum lookalike kind;
        const char *what = text_lookalike(text + at, length - at, &kind);
        if (what != NULL && kind == LOOKALIKE_HIDDEN) {
            return what;
        }
    }
    return NULL;
}

/* Copies the text without the blanks around it. `name` is the file or the variable. */
static enum error_code take_text(const char *name, const char *text, size_t length, bool is_line,
                                 char *to, size_t to_size, struct error *error) {
    text = trim(text, &length);
    if (length == 0) {
        return error_set(error, ERROR_INVALID, "%s is empty", name);
    }
    if (is_line && memchr(text, '\n', length) != NULL) {
        return error_set(error, ERROR_INVALID, "%s has several lines: a secret is one line", name);
    }
    const char *hidden = is_line ? find_hidden(text, length) : NULL;
    if (hidden != NULL) {
        return error_set(error, ERROR_INVALID, "%s has %s: %s", name, hidden,
                         text_lookalike_cure(LOOKALIKE_HIDDEN));
    }
    if (length >= to_size) {
        return error_set(error, ERROR_LIMIT, "%s is too long: %zu bytes, at most %zu", name, length,
                         to_size - 1);
    }
    memcpy(to, text, length);
    to[length] = '\0';
    return ERROR_OK;
}

static enum error_code read_variable(const char *name, bool is_line, char *to, size_t to_size,
                                     struct error *error) {
    const char *value = getenv(name);
    if (value == NULL) {
        return error_set(error, ERROR_NOT_FOUND, "%s is not in the environment", name);
    }
    char *text = allocate_text(value);
    struct text_flaw flaw;
    size_t whole = strlen(text);
    size_t length = whole;
    enum error_code code = saved_text_clean(text, &length, &flaw)
                               ? take_text(name, text, length, is_line, to, to_size, error)
                               : error_set(error, ERROR_INVALID, "%s: %s", name, flaw.words);
    file_forget(text, whole);
    return code;
}

static enum error_code read_secret(const char *text, const char *directory, bool is_line, char *to,
                                   size_t to_size, struct error *error) {
    struct secret_reference reference = {.kind = SECRET_FILE};
    char path[PATH_SIZE];
    to[0] = '\0';
    enum error_code code = secret_reference_parse(text, &reference, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (reference.kind == SECRET_ENVIRONMENT) {
        return read_variable(reference.name, is_line, to, to_size, error);
    }
    if (snprintf(path, sizeof path, "%s/%s", directory, reference.name) >= (int)sizeof path) {
        return error_set(error, ERROR_LIMIT, "%s: too long a path", reference.name);
    }
    char *content = NULL;
    size_t size_bytes = 0;
    code = file_read_text(path, SECRET_FILE_MAX, &content, &size_bytes, error);
    if (code == ERROR_OK) {
        code = take_text(path, content, size_bytes, is_line, to, to_size, error);
        file_forget(content, size_bytes);
    }
    return code;
}

enum error_code secret_read(const char *text, const char *directory, char *to, size_t to_size,
                            struct error *error) {
    return read_secret(text, directory, true, to, to_size, error);
}

enum error_code secret_read_lines(const char *text, const char *directory, char *to, size_t to_size,
                                  struct error *error) {
    return read_secret(text, directory, false, to, to_size, error);
}
