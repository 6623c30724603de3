/* Converts lists of record sets to and from their canonical XML. For a zone, that XML is the
 * content of driver_reading.state, driver_change.state_before and driver_change.state_after.
 * record.h describes the encoding, and record.c reads and writes each single record set. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "record.h"

static const char STATE_ROOT[] = "ResourceRecordSets";

struct zone_records *zone_records_create(void) {
    return allocate_zeroed(sizeof(struct zone_records));
}

void zone_records_destroy(struct zone_records *records) {
    if (records == NULL) {
        return;
    }
    for (uint32_t i = 0; i < records->count; i++) {
        zone_record_finish(&records->items[i]);
    }
    free(records);
}

static int compare_records(const void *a, const void *b) {
    const struct zone_record *const left = a, *const right = b;
    int order = strcmp(left->name, right->name);
    order = order != 0 ? order : strcmp(left->type, right->type);
    return order != 0 ? order : strcmp(left->set_identifier, right->set_identifier);
}

enum error_code zone_records_to_blob(struct zone_records *records, struct blob *ret_blob,
                                     struct error *error) {
    assert(records->count <= DRIVER_RECORD_MAX);
    qsort(records->items, records->count, sizeof records->items[0], compare_records);
    struct buffer bytes = {.limit_bytes = BLOB_SIZE};
    buffer_append_format(&bytes, "<%s>", STATE_ROOT);
    for (uint32_t i = 0; i < records->count; i++) {
        zone_record_write(&records->items[i], &bytes);
    }
    buffer_append_format(&bytes, "</%s>", STATE_ROOT);
    enum error_code code = ERROR_OK;
    if (bytes.out_of_memory) {
        code = error_set(error, ERROR_NO_MEMORY, "out of memory");
    } else if (bytes.failed) {
        code =
            error_set(error, ERROR_LIMIT,
                      "the records take more than %d bytes; use fewer records a zone", BLOB_SIZE);
    } else {
        ret_blob->size_bytes = (uint32_t)bytes.size_bytes;
        memset(ret_blob->bytes, 0, sizeof ret_blob->bytes);
        memcpy(ret_blob->bytes, bytes.data, bytes.size_bytes);
    }
    buffer_finish(&bytes);
    return code;
}

static enum error_code read_items(const struct xml_document *document, struct zone_records *records,
                                  struct error *error) {
    const struct xml_node *node = xml_first_child(document, xml_root(document));
    for (; node != NULL; node = xml_next(document, node)) {
        if (records->count == DRIVER_RECORD_MAX) {
            return error_set(error, ERROR_LIMIT, "more than %d records", DRIVER_RECORD_MAX);
        }
        enum error_code code =
            zone_record_read(document, node, &records->items[records->count], error);
        if (code != ERROR_OK) {
            return code;
        }
        records->count++;
    }
    return ERROR_OK;
}

enum error_code zone_records_from_blob(const struct blob *blob, struct zone_records **ret_records,
                                       struct error *error) {
    if (blob->size_bytes > BLOB_SIZE) {
        return error_set(error, ERROR_CORRUPT, "a state of %u bytes", blob->size_bytes);
    }
    struct xml_document document = {0};
    enum error_code code = xml_parse((const char *)blob->bytes, blob->size_bytes, &document, error);
    if (code == ERROR_NO_MEMORY) {
        return code;
    }
    struct zone_records *records = zone_records_create();
    code = code == ERROR_OK && xml_is(&document, xml_root(&document), STATE_ROOT)
               ? read_items(&document, records, error)
               : error_set(error, ERROR_CORRUPT, "a state that is no list of records");
    xml_finish(&document);
    if (code == ERROR_OK) {
        *ret_records = records;
    } else {
        zone_records_destroy(records);
    }
    return code;
}
