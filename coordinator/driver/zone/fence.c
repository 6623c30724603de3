/* Writes and reads the TXT record set that holds a zone's fence (record.h). Noctua always writes
 * that record set in the same way, but still recognizes the fence after somebody has edited it.
 * People and tools do edit zones: they set a new TTL on all records, add values of their own, or
 * split texts into several strings. Such edits don't change what the fence means. When Noctua
 * replaces the fence, it deletes the edited record set exactly as it found it. */
#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/execution.h"
#include "record.h"

enum error_code zone_fence_make(const char *fence_name, const char *fence,
                                struct zone_record *ret_record, struct error *error) {
    if (!driver_fence_is_valid(fence)) {
        return error_set(error, ERROR_INVALID, "'%.100s' can't be a fence", fence);
    }
    struct zone_record record = {.type = "TXT", .ttl = ZONE_FENCE_TTL};
    enum error_code code = zone_name_canonicalize(fence_name, record.name, error);
    if (code != ERROR_OK) {
        return code;
    }
    char value[DRIVER_FENCE_MAX + 2];
    (void)snprintf(value, sizeof value, "\"%s\"", fence);
    code = zone_record_set_values(&record, value, error);
    if (code != ERROR_OK) {
        zone_record_finish(&record);
        return code;
    }
    *ret_record = record;
    return ERROR_OK;
}

/* An existing TXT record set is in the way of the fence's TXT record. So is a CNAME, because DNS
 * allows no other record with the same name as a CNAME. */
bool zone_type_blocks_fence(const char *type) {
    return strcmp(type, "TXT") == 0 || strcmp(type, "CNAME") == 0;
}

/* Decodes a TXT value into a text that has only the characters that a fence may have. Letters
 * become lower case, because names of groups and services have no capitals. Any byte that a fence
 * may not contain becomes a colon. Noctua never writes a colon into a fence, so such a text can't
 * be mistaken for one of its fences. */
static void decode_fence_text(const char *value, char text[DRIVER_FENCE_MAX]) {
    size_t length = 0;
    bool quoted = false;
    unsigned char byte;
    while (length < DRIVER_FENCE_MAX - 1 && zone_next_txt_byte(&value, &quoted, &byte)) {
        char one[DRIVER_FENCE_MAX] = ":"; /* the size that driver_fence_is_valid may read */
        if (byte > ' ' && byte < 0x7f) {
            one[0] = (char)tolower(byte);
        }
        if (!driver_fence_is_valid(one)) {
            one[0] = ':';
        }
        text[length++] = one[0];
    }
    text[length] = '\0';
}

/* Returns true if the text is a well-formed fence of any Noctua group, not only of this node's
 * group. */
static bool is_fence(const char *text) {
    char group[NAME_SIZE];
    struct fence fence;
    const char *name = text + (text_starts_with(text, "void(") ? strlen("void(") : 0);
    size_t length = strcspn(name, "/");
    if (length >= sizeof group) {
        return false;
    }
    memcpy(group, name, length);
    group[length] = '\0';
    return fence_parse(text, group, &fence);
}

/* What was found in the record sets that have the fence's DNS name. `fence_count` is the number of
 * their values that are well-formed fences, and the field `fence` has the last such value. The
 * field `all` has all values joined into one text, with a colon before each value. */
struct reading {
    char fence[DRIVER_FENCE_MAX];
    uint32_t fence_count;
    struct buffer all;
};

static void collect_fence_values(const struct zone_record *record, struct reading *reading) {
    for (const char *value = zone_record_value(record, NULL); value != NULL;
         value = zone_record_value(record, value)) {
        char text[DRIVER_FENCE_MAX];
        decode_fence_text(value, text);
        buffer_append_format(&reading->all, ":%s", text);
        if (strcmp(record->type, "TXT") == 0 && is_fence(text)) {
            memcpy(reading->fence, text, sizeof text);
            reading->fence_count++;
        }
    }
}

enum error_code zone_fence_read(struct zone_records *sets, char ret_fence[DRIVER_FENCE_MAX],
                                char ret_form[DRIVER_FENCE_FORM_MAX], struct error *error) {
    struct reading reading = {.fence_count = 0};
    struct blob form;
    assert(sets->count > 0);
    enum error_code code = zone_records_to_blob(sets, &form, error);
    if (code == ERROR_OK && form.size_bytes >= DRIVER_FENCE_FORM_MAX) {
        code = error_set(error, ERROR_LIMIT, "too much stands in the place of the fence, %.150s",
                         sets->items[0].name);
    }
    if (code != ERROR_OK) {
        return code;
    }
    for (uint32_t i = 0; i < sets->count; i++) {
        collect_fence_values(&sets->items[i], &reading);
    }
    memset(ret_form, 0, DRIVER_FENCE_FORM_MAX);
    memcpy(ret_form, form.bytes, form.size_bytes);
    const char *all = reading.all.data == NULL ? ":" : reading.all.data;
    (void)snprintf(ret_fence, DRIVER_FENCE_MAX, "%.*s", DRIVER_FENCE_MAX - 1,
                   reading.fence_count == 1 ? reading.fence : all);
    buffer_finish(&reading.all);
    return ERROR_OK;
}

enum error_code zone_fence_sets(const char *form, struct zone_records **ret_sets,
                                struct error *error) {
    struct blob blob = {.size_bytes = (uint32_t)strnlen(form, DRIVER_FENCE_FORM_MAX)};
    memcpy(blob.bytes, form, blob.size_bytes);
    return zone_records_from_blob(&blob, ret_sets, error);
}
