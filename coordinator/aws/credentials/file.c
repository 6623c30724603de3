/* Parses the files that the AWS tools share: ~/.aws/credentials and ~/.aws/config
 * (aws/credential.h).
 *
 * botocore reads them with Python's configparser, and this file follows its rules. A key may have
 * any letter case, and is followed by "=" or ":". Comments have their own lines. A line that is
 * indented further than the setting above it continues that setting's value. Where configparser
 * would return a broken value, this file reads what the author meant, or reports an error. */
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <uv.h>

#include "base/file.h"
#include "base/saved_text.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "aws/credential.h"

enum value_kind {
    VALUE_WORD,    /* a value without spaces */
    VALUE_TEXT,    /* a name or path, taken as it is */
    VALUE_COMMAND, /* may continue on further lines */
    VALUE_PRESENCE /* may be truncated, because only its presence matters */
};

static const struct key {
    const char *name;
    size_t offset, size;
    enum value_kind kind;
    /* True if each of the two files has its own copy of this setting (aws_profile.keys). */
    bool of_each_file;
} key_table[] = {
#define MEMBER_SIZE(member) sizeof(((struct aws_profile *)0)->member)
#define KEY(name, member, kind)                                                                    \
    {name, offsetof(struct aws_profile, member), MEMBER_SIZE(member), kind, false}
#define ACCESS_KEY(name, member)                                                                   \
    {name, offsetof(struct aws_profile, keys[0].member), MEMBER_SIZE(keys[0].member), VALUE_WORD,  \
     true}
    ACCESS_KEY("aws_access_key_id", access_key_id),
    ACCESS_KEY("aws_secret_access_key", secret_access_key),
    ACCESS_KEY("aws_session_token", session_token),
    ACCESS_KEY("aws_security_token", session_token),
    KEY("role_arn", role_arn, VALUE_WORD),
    KEY("role_session_name", role_session_name, VALUE_WORD),
    KEY("external_id", external_id, VALUE_WORD),
    KEY("source_profile", source_profile, VALUE_TEXT),
    KEY("credential_source", credential_source, VALUE_WORD),
    KEY("web_identity_token_file", web_identity_token_file, VALUE_TEXT),
    KEY("credential_process", credential_process, VALUE_COMMAND),
    KEY("sso_session", sso_session, VALUE_PRESENCE),
    KEY("sso_start_url", sso_session, VALUE_PRESENCE),
    KEY("region", region, VALUE_WORD),
    KEY("ec2_metadata_service_endpoint", metadata_endpoint, VALUE_WORD),
    KEY("ec2_metadata_service_endpoint_mode", metadata_endpoint_mode, VALUE_WORD),
#undef ACCESS_KEY
#undef KEY
#undef MEMBER_SIZE
};

struct reader {
    const char *file_name;
    const char *profile_name;
    /* If true, read the section [DEFAULT] instead of the profile's section. configparser adds its
     * settings to every section. */
    bool wants_defaults;
    enum aws_profile_file file;
    struct aws_profile *profile;
    const struct aws_profile *before;    /* the profile before this file was read */
    char section[PROFILE_NAME_SIZE * 2]; /* the profile's latest section name */
    struct error *error;
    unsigned line;
    bool in_section;   /* some section has begun */
    bool inside;       /* the current section is the wanted section */
    bool found;        /* the wanted section has been seen */
    unsigned misnamed; /* the line of a section that nearly names the profile (is_nearly), or 0 */
    unsigned headless; /* the line of a setting before any section */
    /* The latest setting, which the next line may continue. */
    bool in_setting, has_value;
    size_t indent;
    const struct key *key; /* NULL if the setting's value is not stored */
};

static char *trim(char *text) {
    text += strspn(text, " \t");
    size_t length = strlen(text);
    while (length > 0 && strchr(" \t\r", text[length - 1]) != NULL) {
        text[--length] = '\0';
    }
    return text;
}

/* Refuses a line with a no-break space or an invisible character. Either would become a part of a
 * key or a section's name, and so hide the setting or the section. */
static enum error_code check_blanks(const struct reader *r, const char *line) {
    for (const char *at = line; *at != '\0'; at++) {
        enum lookalike kind;
        const char *what = text_lookalike(at, strnlen(at, 4), &kind);
        if (what != NULL && (kind == LOOKALIKE_BLANK || kind == LOOKALIKE_HIDDEN)) {
            return error_set(r->error, ERROR_INVALID, "%s:%u: %s: %s", r->file_name, r->line, what,
                             text_lookalike_cure(kind));
        }
    }
    return ERROR_OK;
}

/* --- sections ------------------------------------------------------------------------------- */

static bool is_profile_section(const char *name, const char *wanted) {
    char copy[PROFILE_NAME_SIZE * 2];
    char *words[2];
    size_t count = 0;
    return TEXT_COPY(copy, name) && shell_words_split(copy, words, 2, &count) && count == 2 &&
           strcmp(words[0], "profile") == 0 && strcmp(words[1], wanted) == 0;
}

/* Returns true if the section's name would name the profile `wanted` in the other of the two files,
 * or in another letter case. */
static bool is_nearly(const char *name, const char *wanted) {
    static const char prefix[] = "profile ";
    size_t length = strncasecmp(name, prefix, strlen(prefix)) == 0 ? strlen(prefix) : 0;
    return strcasecmp(name + length, wanted) == 0 || is_profile_section(name, wanted);
}

/* Begins a section of the wanted profile. A file may name the profile in two spellings, such as
 * [default] and [profile default], or with and without quotes. botocore then uses only the last
 * section, so the settings of the earlier one are discarded. */
static void begin_section(struct reader *r, const char *name) {
    if (r->found && !r->wants_defaults && strcmp(r->section, name) != 0) {
        *r->profile = *r->before;
    }
    (void)TEXT_COPY(r->section, name);
    r->found = true;
}

static enum error_code read_section(struct reader *r, char *line) {
    char *end = strchr(line, ']');
    if (end == NULL) {
        return error_set(r->error, ERROR_INVALID, "%s:%u: a section without ']'", r->file_name,
                         r->line);
    }
    *end = '\0';
    const char *name = trim(line + 1);
    bool is_plain = strcmp(name, r->profile_name) == 0;
    bool is_prefixed = is_profile_section(name, r->profile_name);
    if (r->wants_defaults) {
        r->inside = strcmp(name, "DEFAULT") == 0;
    } else if (r->file == AWS_PROFILE_CREDENTIALS) {
        r->inside = is_plain;
    } else {
        r->inside = is_prefixed || (is_plain && strcmp(name, "default") == 0);
    }
    if (r->inside) {
        begin_section(r, name);
    }
    r->misnamed = !r->inside && is_nearly(name, r->profile_name) ? r->line : r->misnamed;
    r->in_section = true;
    r->in_setting = false;
    return ERROR_OK;
}

/* --- settings ------------------------------------------------------------------------------- */

static char *value_at(const struct reader *r, const struct key *key) {
    size_t of_file = key->of_each_file ? r->file * sizeof(struct aws_keys) : 0;
    return (char *)r->profile + key->offset + of_file;
}

/* Cuts the line at its first "=" or ":", so that `line` holds only the key. Returns the value, or
 * NULL if the line has neither sign. */
static char *split_setting(char *line) {
    char *sign = strpbrk(line, "=:");
    if (sign == NULL) {
        return NULL;
    }
    *sign = '\0';
    (void)trim(line);
    return trim(sign + 1);
}

static const struct key *find_key(const char *name) {
    for (size_t i = 0; i < ARRAY_LENGTH(key_table); i++) {
        if (strcasecmp(name, key_table[i].name) == 0) {
            return &key_table[i];
        }
    }
    return NULL;
}

/* Removes a trailing comment and surrounding quotes from a value. People write both, because other
 * AWS SDKs accept them. Fails if the rest has anything but printable ASCII without spaces. */
static enum error_code unwrap_word(const struct reader *r, const struct key *key, char **word) {
    char *text = *word;
    size_t length = strcspn(text, " \t");
    if (text[length] != '\0' && strchr("#;", *trim(text + length)) != NULL) {
        text[length] = '\0';
    }
    length = strlen(text);
    if (length >= 2 && strchr("\"'", text[0]) != NULL && text[length - 1] == text[0]) {
        text[length - 1] = '\0';
        text++;
    }
    for (const char *at = text; *at != '\0'; at++) {
        enum lookalike kind;
        const char *what = text_lookalike(at, strlen(at), &kind);
        if (*at <= ' ' || *at > '~') {
            return error_set(r->error, ERROR_INVALID, "%s:%u: %s has %s in it", r->file_name,
                             r->line, key->name,
                             what != NULL ? what
                             : *at == ' ' ? "a blank"
                                          : "a character that it can't have");
        }
    }
    *word = text;
    return ERROR_OK;
}

static enum error_code refuse_length(const struct reader *r, const struct key *key) {
    return error_set(r->error, ERROR_LIMIT, "%s:%u: %s is too long", r->file_name, r->line,
                     key->name);
}

static enum error_code read_setting(struct reader *r, char *line) {
    char *value = split_setting(line);
    if (value == NULL) {
        return error_set(r->error, ERROR_INVALID, "%s:%u: neither a section nor key = value",
                         r->file_name, r->line);
    }
    const struct key *key = r->inside ? find_key(line) : NULL;
    r->headless = r->in_section || r->headless != 0 ? r->headless : r->line;
    r->in_setting = r->in_section;
    r->has_value = value[0] != '\0' && value[0] != '#' && value[0] != ';';
    r->key = NULL;
    if (key == NULL || value_at(r, key)[0] != '\0') {
        return ERROR_OK; /* an unknown key, or a value that was set earlier */
    }
    r->key = key;
    if (key->kind == VALUE_PRESENCE) {
        (void)snprintf(value_at(r, key), key->size, "%s", value);
        return ERROR_OK;
    }
    enum error_code code = key->kind == VALUE_WORD ? unwrap_word(r, key, &value) : ERROR_OK;
    if (code == ERROR_OK && !text_copy(value_at(r, key), key->size, value)) {
        code = refuse_length(r, key);
    }
    return code;
}

static enum error_code continue_setting(const struct reader *r, const char *line) {
    if (r->key == NULL || r->key->kind == VALUE_PRESENCE) {
        return ERROR_OK; /* such as the nested settings below "s3 =" */
    }
    if (r->key->kind != VALUE_COMMAND) {
        return error_set(r->error, ERROR_INVALID,
                         "%s:%u: indented further than %s above it, and so a part of its value: "
                         "indent both alike",
                         r->file_name, r->line, r->key->name);
    }
    return text_append(value_at(r, r->key), r->key->size, " %s", line) ? ERROR_OK
                                                                       : refuse_length(r, r->key);
}

/* Returns true if the line has the form "name = value". The second half of a long token, which may
 * end in "=", doesn't count. Inside a command, only a known key counts. */
static bool looks_like_setting(const struct reader *r, const char *line) {
    size_t length = strspn(line, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    const char *sign = line + length + strspn(line + length, " \t");
    if (length == 0 || (*sign != '=' && *sign != ':') || sign[1] == '\0' || sign[1] == '=') {
        return false;
    }
    char name[64];
    (void)snprintf(name, sizeof name, "%.*s", (int)length, line);
    bool in_command = r->key != NULL && r->key->kind == VALUE_COMMAND;
    return !in_command || find_key(name) != NULL;
}

/* Returns true if the line continues the value of the previous setting. A section header never
 * does, however far it is indented. Neither does another setting, if the previous setting has a
 * value already. */
static bool goes_on(const struct reader *r, const char *line, size_t indent) {
    return r->in_setting && indent > r->indent && line[0] != '[' &&
           !(r->has_value && looks_like_setting(r, line));
}

static enum error_code read_line(struct reader *r, char *line) {
    size_t indent = strspn(line, " \t");
    line = trim(line);
    if (line[0] == '\0' || line[0] == '#' || line[0] == ';') {
        return ERROR_OK;
    }
    if (check_blanks(r, line) != ERROR_OK) {
        return ERROR_INVALID;
    }
    if (goes_on(r, line, indent)) {
        return continue_setting(r, line);
    }
    r->indent = r->in_setting && indent > r->indent ? r->indent : indent;
    return line[0] == '[' ? read_section(r, line) : read_setting(r, line);
}

static enum error_code read_lines(struct reader *r, const char *text, size_t size_bytes) {
    enum error_code code = ERROR_OK;
    /* A longer line is truncated. What remains is still too long for any setting, and so is
     * refused. */
    char line[AWS_TOKEN_SIZE + 256];
    for (size_t at = 0; at < size_bytes && code == ERROR_OK;) {
        const char *end = memchr(text + at, '\n', size_bytes - at);
        size_t length = end == NULL ? size_bytes - at : (size_t)(end - (text + at));
        size_t copied = length < sizeof line ? length : sizeof line - 1;
        memcpy(line, text + at, copied);
        line[copied] = '\0';
        r->line++;
        code = read_line(r, line);
        at += length + 1;
    }
    explicit_bzero(line, sizeof line);
    return code;
}

enum error_code aws_profile_read(const char *text, size_t size_bytes, enum aws_profile_file file,
                                 const char *file_name, const char *profile_name,
                                 struct aws_profile *profile, struct error *error) {
    struct aws_profile before = *profile;
    struct reader reader = {.file_name = file_name,
                            .profile_name = profile_name,
                            .file = file,
                            .profile = profile,
                            .before = &before,
                            .error = error};
    struct reader defaults = reader;
    defaults.wants_defaults = true;
    enum error_code code = read_lines(&reader, text, size_bytes);
    if (code == ERROR_OK && !reader.found && reader.headless != 0) {
        code = error_set(error, ERROR_INVALID,
                         "%s:%u: a setting before the first section: put [default] above it",
                         file_name, reader.headless);
    }
    if (code == ERROR_OK && reader.found) {
        code = read_lines(&defaults, text, size_bytes);
    }
    explicit_bzero(&before, sizeof before);
    if (code != ERROR_OK) {
        return code;
    }
    profile->found = profile->found || reader.found;
    char *shortfall = profile->shortfall[file];
    size_t size = sizeof profile->shortfall[file];
    if (reader.misnamed != 0 && !reader.found) {
        const char *prefix = file == AWS_PROFILE_CONFIG ? "profile " : "";
        (void)snprintf(shortfall, size, "%s:%u needs to be [%s%.40s]", file_name, reader.misnamed,
                       prefix, profile_name);
    } else {
        (void)snprintf(shortfall, size, "%s has no %s'%.40s'", file_name,
                       reader.found ? "credentials in profile " : "profile ", profile_name);
    }
    return ERROR_OK;
}

/* --- the files on disk ---------------------------------------------------------------------- */

/* If the path begins with "~/", "$HOME/" or "${HOME}/", returns the rest of the path, and otherwise
 * NULL. systemd, for example, passes these prefixes on without expanding them. */
static const char *behind_home(const char *path) {
    static const char *const homes[] = {"~/", "$HOME/", "${HOME}/"};
    for (size_t i = 0; i < ARRAY_LENGTH(homes); i++) {
        if (text_starts_with(path, homes[i])) {
            return path + strlen(homes[i]);
        }
    }
    return NULL;
}

/* Writes the file's path: the value of the environment variable, or else `name` in the home
 * directory. Writes "" if the path needs a home directory and there is none. */
static enum error_code find_path(const char *variable, const char *name, char path[PATH_MAX],
                                 struct error *error) {
    const char *given = getenv(variable);
    const char *in_home = given == NULL || given[0] == '\0' ? name : behind_home(given);
    char home[PATH_MAX];
    size_t home_size = sizeof home;
    int length = 0;
    path[0] = '\0';
    if (in_home == NULL) {
        length = snprintf(path, PATH_MAX, "%s", given);
    } else if (uv_os_homedir(home, &home_size) == 0) {
        length = snprintf(path, PATH_MAX, "%s/%s", home, in_home);
    }
    return length < PATH_MAX ? ERROR_OK
                             : error_set(error, ERROR_LIMIT, "%s: too long a path", variable);
}

static enum error_code add_file(const char *variable, const char *name, enum aws_profile_file file,
                                const char *profile_name, struct aws_profile *profile,
                                struct error *error) {
    char path[PATH_MAX];
    char *text = NULL;
    size_t size_bytes = 0;
    struct error problem;
    enum error_code code = find_path(variable, name, path, error);
    if (code != ERROR_OK || path[0] == '\0') {
        return code;
    }
    code = file_read_text(path, PROFILE_FILE_SIZE_MAX, &text, &size_bytes, &problem);
    if (code == ERROR_NOT_FOUND || code == ERROR_IO) {
        const char *why = strrchr(problem.message, ':');
        (void)snprintf(profile->shortfall[file], sizeof profile->shortfall[file], "%.110s%.40s",
                       path, code == ERROR_NOT_FOUND || why == NULL ? " is missing" : why);
        return ERROR_OK;
    }
    if (code != ERROR_OK) {
        return error_set(error, code, "%s", problem.message);
    }
    code = aws_profile_read(text, size_bytes, file, path, profile_name, profile, error);
    file_forget(text, size_bytes);
    return code;
}

enum error_code aws_profile_load(const char *profile_name, struct aws_profile *ret_profile,
                                 struct error *error) {
    struct aws_profile profile = {.found = false};
    enum error_code code = add_file("AWS_SHARED_CREDENTIALS_FILE", ".aws/credentials",
                                    AWS_PROFILE_CREDENTIALS, profile_name, &profile, error);
    if (code == ERROR_OK) {
        code = add_file("AWS_CONFIG_FILE", ".aws/config", AWS_PROFILE_CONFIG, profile_name,
                        &profile, error);
    }
    if (code == ERROR_OK) {
        *ret_profile = profile;
    }
    explicit_bzero(&profile, sizeof profile);
    return code;
}
