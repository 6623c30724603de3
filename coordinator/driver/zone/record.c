/* Parses, writes, copies and describes a single record set, and canonicalizes DNS names
 * (record.h). The XML comes from Route 53's replies or from a stored state. */
#include "record.h"

#include <assert.h>
#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

/* An XML element of a record set that holds plain text, and the member of struct zone_record that
 * stores the text. `parent` is the enclosing element, or NULL if the element is directly inside
 * <ResourceRecordSet>. field_table lists the elements in the order that Route 53 requires in a
 * request. <ResourceRecords> isn't in the table; it is written between TTL and AliasTarget. */
struct field {
    const char *parent, *element;
    size_t offset, size;
};

#define FIELD(parent_name, element_name, member)                                                   \
    {parent_name, element_name, offsetof(struct zone_record, member),                              \
     sizeof(((struct zone_record *)0)->member)}

static const struct field field_table[] = {
    FIELD(NULL, "Name", name),
    FIELD(NULL, "Type", type),
    FIELD(NULL, "SetIdentifier", set_identifier),
    FIELD(NULL, "Weight", weight),
    FIELD(NULL, "Region", region),
    FIELD("GeoLocation", "ContinentCode", continent),
    FIELD("GeoLocation", "CountryCode", country),
    FIELD("GeoLocation", "SubdivisionCode", subdivision),
    FIELD(NULL, "Failover", failover),
    FIELD(NULL, "MultiValueAnswer", multi_value),
    FIELD(NULL, "TTL", ttl),
    FIELD("AliasTarget", "HostedZoneId", alias_zone),
    FIELD("AliasTarget", "DNSName", alias_name),
    FIELD("AliasTarget", "EvaluateTargetHealth", alias_health),
    FIELD(NULL, "HealthCheckId", health_check_id),
};

enum error_code zone_name_canonicalize(const char *text, char to[ZONE_NAME_SIZE],
                                       struct error *error) {
    enum { LENGTH_MAX = ZONE_NAME_SIZE - 2 }; /* leaves room for the trailing dot and the NUL */
    char name[LENGTH_MAX + sizeof "\\ooo"];   /* has room for the byte that exceeds the limit */
    int length = 0;
    bool label_empty = true, ok = text[0] != '\0';
    for (const char *p = text; *p != '\0' && ok && length <= LENGTH_MAX;) {
        if (*p == '.') {
            ok = !label_empty;
            label_empty = true;
            if (*++p != '\0') {
                name[length++] = '.';
            }
            continue;
        }
        label_empty = false;
        unsigned char c = zone_next_byte(&p);
        if (isalnum(c) || c == '-' || c == '_') {
            name[length++] = (char)tolower(c);
        } else {
            length += snprintf(name + length, sizeof name - (size_t)length, "\\%03o", c);
        }
    }
    if (!ok || length > LENGTH_MAX) {
        return error_set(error, ERROR_INVALID, "'%.100s' is not a DNS name", text);
    }
    (void)snprintf(to, ZONE_NAME_SIZE, "%.*s.", length, name);
    return ERROR_OK;
}

void zone_record_finish(struct zone_record *record) {
    buffer_finish(&record->values);
    record->value_count = 0;
}

struct zone_record zone_record_copy(const struct zone_record *from) {
    struct zone_record copy = *from;
    if (from->values.data != NULL) {
        copy.values.data = allocate_zeroed(from->values.capacity_bytes);
        memcpy(copy.values.data, from->values.data, from->values.size_bytes);
    }
    return copy;
}

const char *zone_record_value(const struct zone_record *record, const char *value) {
    const char *next = value == NULL ? record->values.data : value + strlen(value) + 1;
    return record->value_count == 0 || next >= record->values.data + record->values.size_bytes
               ? NULL
               : next;
}

static int compare_texts(const void *a, const void *b) {
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Sorts the record's values. With drop_duplicates, repeated values are removed. */
static enum error_code sort_values(struct zone_record *record, bool drop_duplicates,
                                   struct error *error) {
    const char *value_texts[ZONE_VALUE_COUNT_MAX];
    uint32_t count = 0;
    for (const char *v = zone_record_value(record, NULL); v != NULL;
         v = zone_record_value(record, v)) {
        assert(count < ZONE_VALUE_COUNT_MAX);
        value_texts[count++] = v;
    }
    assert(count == record->value_count);
    qsort(value_texts, count, sizeof value_texts[0], compare_texts);
    struct buffer sorted = {.limit_bytes = record->values.limit_bytes};
    for (uint32_t i = 0; i < count; i++) {
        if (drop_duplicates && i > 0 && strcmp(value_texts[i], value_texts[i - 1]) == 0) {
            record->value_count--;
        } else {
            buffer_append(&sorted, value_texts[i], strlen(value_texts[i]) + 1);
        }
    }
    if (sorted.failed) {
        buffer_finish(&sorted);
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    buffer_finish(&record->values);
    record->values = sorted;
    return ERROR_OK;
}

static enum error_code add_value(struct zone_record *record, const char *value, size_t length,
                                 struct error *error) {
    if (record->value_count == ZONE_VALUE_COUNT_MAX) {
        return error_set(error, ERROR_LIMIT, "%s %s: more than %d values", record->name,
                         record->type, ZONE_VALUE_COUNT_MAX);
    }
    if (!buffer_append(&record->values, value, length) || !buffer_append(&record->values, "", 1)) {
        if (record->values.out_of_memory) {
            return error_set(error, ERROR_NO_MEMORY, "out of memory");
        }
        return error_set(error, ERROR_LIMIT, "%s %s: more than %d bytes of values", record->name,
                         record->type, BLOB_SIZE);
    }
    record->value_count++;
    return ERROR_OK;
}

enum error_code zone_record_set_values(struct zone_record *record, const char *text,
                                       struct error *error) {
    zone_record_finish(record);
    buffer_init(&record->values, BLOB_SIZE);
    while (*text != '\0') {
        size_t length = strcspn(text, "\n");
        if (length > 0) {
            enum error_code code = add_value(record, text, length, error);
            if (code != ERROR_OK) {
                return code;
            }
        }
        text += length + (text[length] == '\n');
    }
    if (record->value_count == 0) {
        return error_set(error, ERROR_INVALID, "%s %s: an empty set of values is never written",
                         record->name, record->type);
    }
    return sort_values(record, true, error);
}

static enum error_code read_values(const struct xml_document *document, const struct xml_node *node,
                                   struct zone_record *record, struct error *error) {
    const struct xml_node *item = xml_first_child(document, node);
    for (; item != NULL; item = xml_next(document, item)) {
        const char *value = xml_child_text_or_empty(document, item, "Value");
        if (!xml_is(document, item, "ResourceRecord") || value[0] == '\0') {
            return error_set(error, ERROR_PROTOCOL, "a record without a value");
        }
        enum error_code code = add_value(record, value, strlen(value), error);
        if (code != ERROR_OK) {
            return code;
        }
    }
    return record->value_count == 0 ? ERROR_OK : sort_values(record, false, error);
}

static const struct field *find_field(const char *parent, const char *element) {
    for (size_t i = 0; i < ARRAY_LENGTH(field_table); i++) {
        const char *other = field_table[i].parent;
        bool same_parent =
            other == NULL || parent == NULL ? other == parent : strcmp(other, parent) == 0;
        if (same_parent && strcmp(field_table[i].element, element) == 0) {
            return &field_table[i];
        }
    }
    return NULL;
}

static bool is_group(const char *element) {
    return strcmp(element, "GeoLocation") == 0 || strcmp(element, "AliasTarget") == 0;
}

/* Parses the children of a ResourceRecordSet or, if `group` isn't NULL, of its GeoLocation or
 * AliasTarget element. */
static enum error_code read_fields(const struct xml_document *document,
                                   const struct xml_node *parent, const char *group,
                                   struct zone_record *record, struct error *error) {
    enum error_code code = ERROR_OK;
    const struct xml_node *child = xml_first_child(document, parent);
    for (; child != NULL && code == ERROR_OK; child = xml_next(document, child)) {
        const char *element = xml_name(document, child);
        const char *text = xml_text(document, child);
        const struct field *field = find_field(group, element);
        if (field != NULL) {
            if (!text_copy((char *)record + field->offset, field->size, text)) {
                code = error_set(error, ERROR_LIMIT, "%s is too long", element);
            }
        } else if (group == NULL && strcmp(element, "ResourceRecords") == 0) {
            code = read_values(document, child, record, error);
        } else if (group == NULL && is_group(element)) {
            code = read_fields(document, child, element, record, error);
        } else {
            code = error_set(error, ERROR_UNSUPPORTED, "it has a %s, which can't be kept by a move",
                             element);
        }
    }
    return code;
}

enum error_code zone_record_read(const struct xml_document *document, const struct xml_node *node,
                                 struct zone_record *ret_record, struct error *error) {
    if (!xml_is(document, node, "ResourceRecordSet")) {
        return error_set(error, ERROR_PROTOCOL, "not a ResourceRecordSet");
    }
    struct zone_record record = {.values.limit_bytes = BLOB_SIZE};
    enum error_code code = read_fields(document, node, NULL, &record, error);
    if (code == ERROR_OK && (record.name[0] == '\0' || record.type[0] == '\0')) {
        code = error_set(error, ERROR_PROTOCOL, "a record set without name or type");
    }
    if (code == ERROR_OK && (record.value_count > 0) == (record.alias_zone[0] != '\0')) {
        code = error_set(error, ERROR_UNSUPPORTED,
                         record.value_count > 0 ? "both values and an alias"
                                                : "neither values nor an alias");
    }
    if (code == ERROR_OK) {
        *ret_record = record;
    } else {
        if (record.name[0] != '\0') {
            error_add_prefix(error, "record %.100s %s %.50s", record.name, record.type,
                             record.set_identifier);
        }
        zone_record_finish(&record);
    }
    return code;
}

static void write_values(const struct zone_record *record, struct buffer *buffer) {
    if (record->value_count == 0) {
        return;
    }
    buffer_append_text(buffer, "<ResourceRecords>");
    for (const char *v = zone_record_value(record, NULL); v != NULL;
         v = zone_record_value(record, v)) {
        buffer_append_text(buffer, "<ResourceRecord>");
        xml_append_element(buffer, "Value", v);
        buffer_append_text(buffer, "</ResourceRecord>");
    }
    buffer_append_text(buffer, "</ResourceRecords>");
}

bool zone_record_write(const struct zone_record *record, struct buffer *buffer) {
    buffer_append_text(buffer, "<ResourceRecordSet>");
    /* The name of the nested XML element, such as "AliasTarget", whose start tag has been written
     * and whose end tag hasn't. NULL if there is no such element. */
    const char *group = NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(field_table); i++) {
        const struct field *field = &field_table[i];
        const char *text = (const char *)record + field->offset;
        if (group != NULL && (field->parent == NULL || strcmp(field->parent, group) != 0)) {
            buffer_append_format(buffer, "</%s>", group);
            group = NULL;
        }
        if (text[0] != '\0') {
            if (field->parent != NULL && group == NULL) {
                group = field->parent;
                buffer_append_format(buffer, "<%s>", group);
            }
            xml_append_element(buffer, field->element, text);
        }
        if (strcmp(field->element, "TTL") == 0) {
            write_values(record, buffer);
        }
    }
    assert(group == NULL);
    return buffer_append_text(buffer, "</ResourceRecordSet>");
}

bool zone_record_has_key(const struct zone_record *record, const char *key_name, const char *type,
                         const char *set_identifier) {
    char name[ZONE_NAME_SIZE];
    return strcmp(record->type, type) == 0 && strcmp(record->set_identifier, set_identifier) == 0 &&
           zone_name_canonicalize(record->name, name, NULL) == ERROR_OK &&
           strcmp(name, key_name) == 0;
}

static int length_without_dot(const char *name) {
    size_t length = strlen(name);
    return (int)(length - (length > 1 && name[length - 1] == '.'));
}

void zone_record_describe_key(const struct zone_record *record, struct buffer *buffer) {
    bool is_set = record->set_identifier[0] != '\0';
    buffer_append_format(buffer, "%.*s %s%s%s%s", length_without_dot(record->name), record->name,
                         record->type, is_set ? " [" : "", record->set_identifier,
                         is_set ? "]" : "");
}

void zone_record_describe_value(const struct zone_record *record, struct buffer *buffer) {
    if (record->alias_name[0] != '\0') {
        buffer_append_format(buffer, "alias %.*s", length_without_dot(record->alias_name),
                             record->alias_name);
    }
    /* Separate TXT values with commas and not with spaces, because a single TXT value may itself
     * consist of several strings with spaces between them. */
    const char *between = strcmp(record->type, "TXT") == 0 ? ", " : " ";
    for (const char *v = zone_record_value(record, NULL); v != NULL;
         v = zone_record_value(record, v)) {
        buffer_append_format(buffer, "%s%s", v == record->values.data ? "" : between, v);
    }
}

void zone_record_describe(const struct zone_record *record, struct buffer *buffer) {
    zone_record_describe_key(record, buffer);
    buffer_append_format(buffer, "%s%s%s%s ", record->weight[0] != '\0' ? " weight " : "",
                         record->weight, record->failover[0] != '\0' ? " " : "", record->failover);
    zone_record_describe_value(record, buffer);
}
