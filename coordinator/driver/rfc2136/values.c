/* Converts DNS names and record values between ldns's types and the texts in which Noctua stores a
 * zone's state (batch.h). ldns's own parser can't read those texts, because they escape a byte in
 * octal, whereas zone files and ldns use decimal. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "batch.h"

enum { TXT_STRING_MAX = 255 }; /* RFC 1035, section 3.3 */

static ldns_rdf *make_field(ldns_rdf_type type, const uint8_t *bytes, size_t size_bytes) {
    return rfc2136_allocated(ldns_rdf_new_frm_data(type, size_bytes, bytes));
}

ldns_rdf *rfc2136_name_parse(const char *text, struct error *error) {
    char canonical[ZONE_NAME_SIZE];
    uint8_t wire[ZONE_NAME_SIZE + 1] = {0};
    size_t label = 0, size_bytes = 1;
    if (text_equal(text, ".")) {
        return make_field(LDNS_RDF_TYPE_DNAME, wire, size_bytes);
    }
    if (zone_name_canonicalize(text, canonical, error) != ERROR_OK) {
        return NULL;
    }
    bool fits = true;
    for (const char *at = canonical; *at != '\0'; size_bytes++) {
        if (*at == '.') {
            label = size_bytes;
            at++;
        } else {
            wire[size_bytes] = zone_next_byte(&at);
            fits = fits && ++wire[label] <= LDNS_MAX_LABELLEN;
        }
    }
    if (!fits || size_bytes > LDNS_MAX_DOMAINLEN) {
        error_fill(error, ERROR_INVALID, "'%.100s' is too long for a DNS name", text);
        return NULL;
    }
    return make_field(LDNS_RDF_TYPE_DNAME, wire, size_bytes);
}

void rfc2136_name_write(const ldns_rdf *name, bool is_canonical, char to[ZONE_NAME_SIZE]) {
    const uint8_t *first = ldns_rdf_data(name);
    (void)text_copy(to, ZONE_NAME_SIZE, first[0] == 0 ? "." : "");
    for (const uint8_t *label = first; label[0] > 0; label += label[0] + 1) {
        (void)text_append(to, ZONE_NAME_SIZE, "%s", label == first ? "" : ".");
        for (size_t i = 1; i <= label[0]; i++) {
            int byte = tolower(label[i]);
            if (isalnum(byte) || byte == '-' || byte == '_' || (byte == '*' && !is_canonical)) {
                (void)text_append(to, ZONE_NAME_SIZE, "%c", byte);
            } else {
                (void)text_append(to, ZONE_NAME_SIZE, "\\%03o", byte);
            }
        }
    }
}

static void push_field(ldns_rr *record, ldns_rdf *field) {
    if (!ldns_rr_push_rdf(record, field)) {
        abort();
    }
}

/* Parses a TXT value, and adds each of its strings to the record as a separate field. The strings
 * aren't joined, because a prerequisite matches only if they are divided exactly as in the zone. A
 * string longer than TXT_STRING_MAX is split. */
static void parse_strings(const char *at, ldns_rr *record) {
    while (*(at += strspn(at, " ")) != '\0') {
        uint8_t string[1 + TXT_STRING_MAX] = {0};
        bool is_quoted = *at == '"';
        for (at += is_quoted; *at != '\0' && *at != '"' && (is_quoted || *at != ' ');) {
            if (string[0] == TXT_STRING_MAX) {
                push_field(record, make_field(LDNS_RDF_TYPE_STR, string, sizeof string));
                string[0] = 0;
            }
            bool inside = true;
            string[0]++;
            (void)zone_next_txt_byte(&at, &inside, &string[string[0]]);
        }
        at += is_quoted && *at == '"';
        push_field(record, make_field(LDNS_RDF_TYPE_STR, string, 1 + (size_t)string[0]));
    }
}

enum error_code rfc2136_value_parse(const char *text, ldns_rr *record, struct error *error) {
    ldns_rr_type type = ldns_rr_get_type(record);
    ldns_rdf *field = type == LDNS_RR_TYPE_A       ? ldns_rdf_new_frm_str(LDNS_RDF_TYPE_A, text)
                      : type == LDNS_RR_TYPE_AAAA  ? ldns_rdf_new_frm_str(LDNS_RDF_TYPE_AAAA, text)
                      : type == LDNS_RR_TYPE_CNAME ? rfc2136_name_parse(text, NULL)
                                                   : NULL;
    if (field != NULL) {
        push_field(record, field);
    } else if (type == LDNS_RR_TYPE_TXT) {
        parse_strings(text, record);
    }
    return ldns_rr_rd_count(record) > 0
               ? ERROR_OK
               : error_set(error, ERROR_INVALID, "'%.100s' is no value for its record", text);
}

static void write_string(const uint8_t *string, struct buffer *to) {
    buffer_append_text(to, "\"");
    for (size_t i = 1; i <= string[0]; i++) {
        zone_append_txt_byte(to, string[i]);
    }
    buffer_append_text(to, "\"");
}

void rfc2136_value_write(const ldns_rr *record, struct buffer *to) {
    for (size_t i = 0; i < ldns_rr_rd_count(record); i++) {
        const ldns_rdf *field = ldns_rr_rdf(record, i);
        buffer_append_text(to, i == 0 ? "" : " ");
        if (ldns_rdf_get_type(field) == LDNS_RDF_TYPE_STR) {
            write_string(ldns_rdf_data(field), to);
        } else if (ldns_rdf_get_type(field) == LDNS_RDF_TYPE_DNAME) {
            char name[ZONE_NAME_SIZE];
            rfc2136_name_write(field, true, name);
            buffer_append_text(to, name);
        } else {
            char *text = ldns_rdf2str(field);
            buffer_append_text(to, text == NULL ? "?" : text_make_line(text_clean(text)));
            free(text);
        }
    }
}
