/* Parses a TSIG key (key.h). The three file formats differ mostly in their punctuation, so one
 * tokenizer serves all of them:
 *
 *   key "NAME" { algorithm ALGORITHM; secret "SECRET"; };
 *   key: - id: NAME  algorithm: ALGORITHM  secret: SECRET
 *   ALGORITHM:NAME:SECRET */
#include "key.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include <ldns/ldns.h>

#include "base/saved_text.h"
#include "base/text.h"
#include "config/secret.h"

#define FORM "save the output of tsig-keygen or keymgr -t, or one line hmac-sha256:NAME:SECRET"
#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

struct word {
    const char *text;
    size_t length; /* 0 at the end of the input */
};

struct parts {
    struct word name, algorithm, secret;
};

static bool is_separator(char sign) {
    return sign != '\0' && strchr(" \t\n{};:\"'", sign) != NULL;
}

/* Returns the length of the key file's comment at the start of `text`, or 0 if there is none. The
 * caller sets `is_secret` if the next word may be the key's secret. Two slashes then don't start a
 * comment, because a base64 secret may begin with them. */
static size_t comment_length(const char *text, bool is_secret) {
    if (text_starts_with(text, "/*")) {
        const char *end = strstr(text + 2, "*/");
        return end == NULL ? strlen(text) : (size_t)(end + 2 - text);
    }
    return text[0] == '#' || (!is_secret && text_starts_with(text, "//")) ? strcspn(text, "\n") : 0;
}

static struct word next_word(const char **at, bool is_secret) {
    size_t skipped;
    while ((skipped = is_separator(**at) ? 1 : comment_length(*at, is_secret)) > 0) {
        *at += skipped;
    }
    const char *begin = *at;
    while (**at != '\0' && !is_separator(**at)) {
        (*at)++;
    }
    return (struct word){begin, (size_t)(*at - begin)};
}

static bool is_word(struct word word, const char *wanted) {
    return word.length == strlen(wanted) && strncasecmp(word.text, wanted, word.length) == 0;
}

static unsigned line_of(const char *text, struct word word) {
    unsigned line = 1;
    for (; text < word.text; text++) {
        line += *text == '\n';
    }
    return line;
}

/* Splits a key in the format ALGORITHM:NAME:SECRET. */
static enum error_code split_line(const char *at, struct parts *ret, struct error *error) {
    ret->algorithm = next_word(&at, false);
    ret->name = next_word(&at, true);
    ret->secret = next_word(&at, true);
    return next_word(&at, false).length == 0
               ? ERROR_OK
               : error_set(error, ERROR_INVALID, "something follows the secret: " FORM);
}

/* Splits a key in BIND's or Knot's configuration format, where a keyword precedes each value. */
static enum error_code split_settings(const char *text, struct parts *ret, struct error *error) {
    const char *at = text;
    for (struct word word; (word = next_word(&at, false)).length > 0;) {
        if (is_word(word, "-") || is_word(word, "---") || (is_word(word, "key") && *at == ':')) {
            continue;
        }
        struct word *part = is_word(word, "key") || is_word(word, "id") ? &ret->name
                            : is_word(word, "algorithm")                ? &ret->algorithm
                            : is_word(word, "secret")                   ? &ret->secret
                                                                        : NULL;
        if (part == NULL) {
            return error_set(error, ERROR_INVALID, "line %u is no part of a key: " FORM,
                             line_of(text, word));
        }
        if (part->length > 0) {
            return error_set(error, ERROR_INVALID, "line %u begins a second key: keep only one",
                             line_of(text, word));
        }
        *part = next_word(&at, part == &ret->secret);
    }
    return ERROR_OK;
}

static enum error_code split(const char *text, struct parts *ret, struct error *error) {
    const char *at = text;
    struct word first = next_word(&at, false);
    /* Accept a file that has nothing but the comment "# ALGORITHM:NAME:SECRET". Knot's tool keymgr
     * prints such a comment as its first line, and some people save only that line. */
    if (first.length == 0 && text_starts_with(text, "# hmac-")) {
        return split_line(text + 1, ret, error);
    }
    if (strncasecmp(first.text, "hmac-", strlen("hmac-")) == 0) {
        return split_line(text, ret, error);
    }
    if (next_word(&at, true).length == 0) {
        ret->secret = first;
        return ERROR_OK;
    }
    return split_settings(text, ret, error);
}

static bool copy_word(struct word word, const char *alphabet, char *to, size_t to_size) {
    if (word.length >= to_size || strspn(word.text, alphabet) < word.length) {
        return false;
    }
    memcpy(to, word.text, word.length);
    to[word.length] = '\0';
    return true;
}

static bool is_valid(ldns_rdf_type type, const char *text) {
    ldns_rdf *parsed = ldns_rdf_new_frm_str(type, text);
    bool valid = parsed != NULL && ldns_rdf_size(parsed) > 0;
    if (valid) {
        explicit_bzero(ldns_rdf_data(parsed), ldns_rdf_size(parsed));
    }
    ldns_rdf_deep_free(parsed);
    return valid;
}

static enum error_code take_parts(const struct parts *parts, struct rfc2136_key *key,
                                  struct error *error) {
    if (parts->name.length == 0 || parts->algorithm.length == 0 || parts->secret.length == 0) {
        return error_set(error, ERROR_INVALID,
                         "a key needs its name, its algorithm and its secret: " FORM);
    }
    struct word algorithm = parts->algorithm;
    algorithm.length -= algorithm.text[algorithm.length - 1] == '.'; /* it is a DNS name */
    key->algorithm = is_word(algorithm, "hmac-sha256")   ? "hmac-sha256"
                     : is_word(algorithm, "hmac-sha512") ? "hmac-sha512"
                                                         : NULL;
    if (key->algorithm == NULL) {
        return error_set(error, ERROR_INVALID,
                         "the key's algorithm must be hmac-sha256 or hmac-sha512");
    }
    if (!copy_word(parts->name, ALPHANUMERIC "-_.", key->name, sizeof key->name) ||
        !is_valid(LDNS_RDF_TYPE_DNAME, key->name)) {
        return error_set(error, ERROR_INVALID,
                         "the key's name must be a DNS name of letters, digits, - and _");
    }
    for (char *at = key->name; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    if (!copy_word(parts->secret, ALPHANUMERIC "+/=", key->secret, sizeof key->secret) ||
        !is_valid(LDNS_RDF_TYPE_B64, key->secret)) {
        return error_set(error, ERROR_INVALID,
                         "the key's secret must be base64 of at most %zu characters: copy it "
                         "whole, with any = at its end",
                         sizeof key->secret - 1);
    }
    return ERROR_OK;
}

/* For a text that was refused: if a character outside its comments only looks like a blank, a quote
 * or a sign, replaces the error with one that names this character. */
static void blame_lookalike(const char *text, struct error *error) {
    const char *at = text;
    for (struct word word; (word = next_word(&at, false)).length > 0;) {
        for (size_t i = 0; i < word.length; i++) {
            enum lookalike kind;
            const char *what = text_lookalike(word.text + i, word.length - i, &kind);
            if (what != NULL) {
                error_fill(error, ERROR_INVALID, "line %u has %s: %s", line_of(text, word), what,
                           text_lookalike_cure(kind));
                return;
            }
        }
    }
}

enum error_code rfc2136_key_parse(const char *text, struct rfc2136_key *ret, struct error *error) {
    struct parts parts = {.name.length = 0};
    struct rfc2136_key key = {.name = ""};
    enum error_code code = split(text, &parts, error);
    code = code == ERROR_OK ? take_parts(&parts, &key, error) : code;
    if (code == ERROR_OK) {
        *ret = key;
    } else {
        blame_lookalike(text, error);
    }
    explicit_bzero(&key, sizeof key);
    return code;
}

enum error_code rfc2136_key_read(const char *reference, const char *directory,
                                 struct rfc2136_key *ret, struct error *error) {
    char text[RFC2136_KEY_TEXT_SIZE];
    enum error_code code = secret_read_lines(reference, directory, text, sizeof text, error);
    if (code == ERROR_OK && rfc2136_key_parse(text, ret, error) != ERROR_OK) {
        code = error_prefix(error, "%s", reference);
    }
    explicit_bzero(text, sizeof text);
    return code;
}
