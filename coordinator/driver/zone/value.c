/* Normalizes record values, so that two spellings of the same value compare as equal. Tools
 * differ in how they write trailing dots, capitals, zeros, quotes and escapes. desired.c relies
 * on this to leave a record alone if it is already right. Source: Route 53 developer guide,
 * "Supported DNS record types" and "DNS domain name format". */
#include <arpa/inet.h>
#include <string.h>

#include "base/text.h"
#include "record.h"

enum { TXT_STRING_MAX = 255 }; /* RFC 1035, section 3.3 */

unsigned char zone_next_byte(const char **at) {
    const char *text = *at;
    bool octal = text[0] == '\\' && text[1] >= '0' && text[1] <= '3' && text[2] >= '0' &&
                 text[2] <= '7' && text[3] >= '0' && text[3] <= '7';
    *at = text + (octal ? 4 : 1);
    return octal ? (unsigned char)((text[1] - '0') * 64 + (text[2] - '0') * 8 + (text[3] - '0'))
                 : (unsigned char)text[0];
}

bool zone_next_txt_byte(const char **at, bool *quoted, unsigned char *ret_byte) {
    while (**at == '"' || (**at == ' ' && !*quoted)) {
        *quoted = *quoted != (**at == '"');
        (*at)++;
    }
    if (**at == '\0') {
        return false;
    }
    const char *from = *at;
    *ret_byte = zone_next_byte(at);
    if (*from == '\\' && *at == from + 1 && **at != '\0') {
        *ret_byte = (unsigned char)*(*at)++;
    }
    return true;
}

void zone_append_txt_byte(struct buffer *to, unsigned char byte) {
    if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\') {
        buffer_append_format(to, "\\%03o", byte);
    } else {
        buffer_append(to, &byte, 1);
    }
}

/* Appends one byte of a TXT value, escaped if necessary. `length` is the number of the value's
 * bytes that were appended before this one. A new quoted string begins after every 255 bytes. */
static void append_quoted(struct buffer *to, size_t length, unsigned char byte) {
    if (length % TXT_STRING_MAX == 0) {
        buffer_append_text(to, length == 0 ? "\"" : "\" \"");
    }
    zone_append_txt_byte(to, byte);
}

/* Appends a value from the spec. A TXT value that was written without quotes is quoted. */
static void append_wanted(const char *type, const char *text, size_t length, struct buffer *to) {
    if (strcmp(type, "TXT") != 0 || length == 0 || text[0] == '"') {
        buffer_append(to, text, length);
        return;
    }
    for (size_t i = 0; i < length; i++) {
        append_quoted(to, i, (unsigned char)text[i]);
    }
    buffer_append_text(to, "\"");
}

static void append_normalized_txt(const char *value, struct buffer *to) {
    bool quoted = false;
    unsigned char byte;
    size_t length = 0;
    while (zone_next_txt_byte(&value, &quoted, &byte)) {
        append_quoted(to, length++, byte);
    }
    buffer_append_text(to, length == 0 ? "\"\"" : "\"");
}

static void append_normalized(const char *type, const char *value, struct buffer *to) {
    int family = strcmp(type, "A") == 0 ? AF_INET : strcmp(type, "AAAA") == 0 ? AF_INET6 : 0;
    char text[ZONE_NAME_SIZE];
    unsigned char address[sizeof(struct in6_addr)];
    if (strcmp(type, "TXT") == 0) {
        append_normalized_txt(value, to);
    } else if ((family != 0 && inet_pton(family, value, address) == 1 &&
                inet_ntop(family, address, text, sizeof text) != NULL) ||
               (strcmp(type, "CNAME") == 0 &&
                zone_name_canonicalize(value, text, NULL) == ERROR_OK)) {
        buffer_append_text(to, text);
    } else {
        buffer_append_text(to, value);
    }
}

/* Replaces the record's values with `lines`, and frees `lines`. */
static enum error_code take_lines(struct zone_record *record, struct buffer *lines,
                                  struct error *error) {
    enum error_code code =
        lines->failed
            ? error_set(error, ERROR_NO_MEMORY, "out of memory")
            : zone_record_set_values(record, lines->data == NULL ? "" : lines->data, error);
    buffer_finish(lines);
    return code;
}

/* Stores the record's normalized values, without duplicates, in *ret_normalized. The caller must
 * call zone_record_finish on that record, also after a failure. */
static enum error_code normalize_values(const struct zone_record *record,
                                        struct zone_record *ret_normalized, struct error *error) {
    struct buffer lines = {0};
    for (const char *v = zone_record_value(record, NULL); v != NULL;
         v = zone_record_value(record, v)) {
        append_normalized(record->type, v, &lines);
        buffer_append_text(&lines, "\n");
    }
    return take_lines(ret_normalized, &lines, error);
}

static bool has_same_values(const struct zone_record *a, const struct zone_record *b) {
    return a->values.data != NULL && b->values.data != NULL && a->value_count == b->value_count &&
           a->values.size_bytes == b->values.size_bytes &&
           memcmp(a->values.data, b->values.data, a->values.size_bytes) == 0;
}

static void move_values(struct zone_record *to, struct zone_record *from) {
    buffer_finish(&to->values);
    to->values = from->values;
    to->value_count = from->value_count;
    buffer_init(&from->values, 0);
    from->value_count = 0;
}

static enum error_code read_wanted(const char *text, struct zone_record *wanted,
                                   struct error *error) {
    struct buffer lines = {0};
    while (*text != '\0') {
        size_t length = strcspn(text, "\n");
        append_wanted(wanted->type, text, length, &lines);
        buffer_append_text(&lines, "\n");
        text += length + (text[length] == '\n');
    }
    return take_lines(wanted, &lines, error);
}

enum error_code zone_record_update_values(struct zone_record *record, const char *text,
                                          struct error *error) {
    struct zone_record wanted = {.value_count = 0}, normalized = {.value_count = 0},
                       current = {.value_count = 0};
    (void)TEXT_COPY(wanted.name, record->name);
    (void)TEXT_COPY(wanted.type, record->type);
    enum error_code code = read_wanted(text, &wanted, error);
    if (code == ERROR_OK) {
        code = normalize_values(&wanted, &normalized, error);
    }
    if (code == ERROR_OK) {
        code = normalize_values(record, &current, error);
        /* ERROR_LIMIT means that the record's current values are too long to be normalized. The
         * wanted values weren't too long, so they must differ from the current values. That is no
         * error. Empty the variable `current`, so that the comparison below finds a difference and
         * replaces the values. */
        if (code == ERROR_LIMIT) {
            code = ERROR_OK;
            zone_record_finish(&current);
        }
    }
    if (code == ERROR_OK && !has_same_values(&current, &normalized)) {
        /* Route 53 refuses a record that has the same value twice, even in two spellings. If the
         * wanted values contain such a duplicate, store the normalized values, which have no
         * duplicates. Otherwise store the wanted values as they are spelled. */
        move_values(record, normalized.value_count == wanted.value_count ? &wanted : &normalized);
    }
    zone_record_finish(&wanted);
    zone_record_finish(&normalized);
    zone_record_finish(&current);
    return code;
}
