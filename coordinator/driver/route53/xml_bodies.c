/* Writes change batches and parses Route 53's replies (xml_bodies.h). zone/change.c checks a change
 * for consistency, and zone/record.c writes and parses the record sets themselves. */
#include "xml_bodies.h"

#include <string.h>

#include "aws/text.h"
#include "base/text.h"

static const char NAMESPACE[] = "https://route53.amazonaws.com/doc/2013-04-01/";

static void write_items(struct buffer *body, const char *action,
                        const struct zone_records *records) {
    for (uint32_t i = 0; records != NULL && i < records->count; i++) {
        buffer_append_text(body, "<Change>");
        xml_append_element(body, "Action", action);
        zone_record_write(&records->items[i], body);
        buffer_append_text(body, "</Change>");
    }
}

static size_t value_characters(const struct zone_records *records) {
    size_t sum = 0;
    for (uint32_t i = 0; records != NULL && i < records->count; i++) {
        sum += records->items[i].values.size_bytes;
    }
    return sum;
}

/* Returns the most characters that the old and the new fence together can add to a change batch.
 * Route 53 limits the total length of a batch's record values. */
static size_t fence_characters(const struct driver_change *change) {
    size_t form = change->fence_form == NULL ? 0 : strlen(change->fence_form);
    size_t usual = DRIVER_FENCE_MAX + 2;
    return usual + (form > usual ? form : usual);
}

/* Checks that the change's records don't include the fence's record, that they fit into one batch,
 * and that Route 53 accepts the comment. */
static enum error_code check_batch(const struct driver_change *change,
                                   const struct zone_change *sets, struct error *error) {
    for (uint32_t i = 0; sets->before != NULL && i < sets->before->count; i++) {
        const struct zone_record *set = &sets->before->items[i];
        if (zone_record_has_key(set, sets->fence_after->items[0].name, "TXT",
                                set->set_identifier)) {
            return error_set(error, ERROR_INVALID, "the fence %.150s can't be a record of a move",
                             set->name);
        }
    }
    if (value_characters(sets->before) + value_characters(sets->after) + fence_characters(change) >
        ROUTE53_VALUE_CHARACTERS_MAX) {
        return error_set(error, ERROR_LIMIT, "more than %d characters of values in one change",
                         ROUTE53_VALUE_CHARACTERS_MAX);
    }
    if (strlen(change->comment) > ROUTE53_COMMENT_MAX ||
        !text_is_utf8(change->comment, strlen(change->comment))) {
        return error_set(error, ERROR_INVALID, "a comment over %d characters", ROUTE53_COMMENT_MAX);
    }
    return ERROR_OK;
}

static enum error_code write_batch(const struct zone_change *sets, const char *comment,
                                   struct buffer *ret_body, struct error *error) {
    struct buffer body = {.limit_bytes = ROUTE53_REQUEST_SIZE_MAX};
    buffer_append_format(&body,
                         "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                         "<ChangeResourceRecordSetsRequest xmlns=\"%s\"><ChangeBatch>",
                         NAMESPACE);
    xml_append_element(&body, "Comment", comment);
    buffer_append_text(&body, "<Changes>");
    write_items(&body, "DELETE", sets->fence_before);
    write_items(&body, "DELETE", sets->before);
    write_items(&body, "CREATE", sets->fence_after);
    write_items(&body, "CREATE", sets->after);
    buffer_append_text(&body, "</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>");
    if (!body.failed) {
        *ret_body = body;
        return ERROR_OK;
    }
    bool lacks_memory = body.out_of_memory;
    buffer_finish(&body);
    return lacks_memory ? error_set(error, ERROR_NO_MEMORY, "out of memory")
                        : error_set(error, ERROR_LIMIT, "a change of more than %zu bytes",
                                    ROUTE53_REQUEST_SIZE_MAX);
}

enum error_code route53_write_change(const struct zone_target *target,
                                     const struct driver_change *change, struct buffer *ret_body,
                                     struct error *error) {
    if (change->fence_after == NULL &&
        (change->fence_before == NULL || change->state_before != NULL)) {
        return error_set(error, ERROR_INVALID, "a change without a fence deletes that fence alone");
    }
    struct zone_change sets;
    enum error_code code = zone_change_read(target->spec.fence_name, change, &sets, error);
    code = code == ERROR_OK ? check_batch(change, &sets, error) : code;
    code = code == ERROR_OK ? write_batch(&sets, change->comment, ret_body, error) : code;
    zone_change_finish(&sets);
    return code;
}

enum error_code route53_read_change_info(const char *body, size_t size_bytes,
                                         struct route53_change_info *ret_info,
                                         struct error *error) {
    struct xml_document document;
    enum error_code code = xml_parse(body, size_bytes, &document, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *node = xml_child(&document, xml_root(&document), "ChangeInfo");
    const char *id = xml_child_text_or_empty(&document, node, "Id");
    struct route53_change_info info = {.insync =
                                           xml_child_equals(&document, node, "Status", "INSYNC")};
    id += text_starts_with(id, "/change/") ? strlen("/change/") : 0;
    if (aws_is_id(id, sizeof info.id - 1) &&
        (info.insync || xml_child_equals(&document, node, "Status", "PENDING"))) {
        (void)TEXT_COPY(info.id, id);
        *ret_info = info;
    } else {
        code = error_set(error, ERROR_PROTOCOL, "a reply without a ChangeInfo");
    }
    xml_finish(&document);
    return code;
}

static enum error_code read_next(struct route53_listing_part *page, struct error *error) {
    const struct xml_node *root = xml_root(&page->document);
    const char *name = xml_child_text(&page->document, root, "NextRecordName");
    const char *type = xml_child_text(&page->document, root, "NextRecordType");
    const char *identifier = xml_child_text_or_empty(&page->document, root, "NextRecordIdentifier");
    if (name == NULL || type == NULL || !TEXT_COPY(page->next.type, type) ||
        !TEXT_COPY(page->next.identifier, identifier)) {
        return error_set(error, ERROR_PROTOCOL, "a truncated page that doesn't say what is next");
    }
    return zone_name_canonicalize(name, page->next.name, error);
}

enum error_code route53_read_listing_part(const char *body, size_t size_bytes,
                                          struct route53_listing_part *ret_page,
                                          struct error *error) {
    struct route53_listing_part page = {.truncated = false};
    enum error_code code = xml_parse(body, size_bytes, &page.document, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *root = xml_root(&page.document);
    page.sets = xml_child(&page.document, root, "ResourceRecordSets");
    page.truncated = xml_child_equals(&page.document, root, "IsTruncated", "true");
    if (!xml_is(&page.document, root, "ListResourceRecordSetsResponse") || page.sets == NULL ||
        (!page.truncated && !xml_child_equals(&page.document, root, "IsTruncated", "false"))) {
        code = error_set(error, ERROR_PROTOCOL, "a reply that is no list of records");
    } else if (page.truncated) {
        code = read_next(&page, error);
    }
    if (code == ERROR_OK) {
        *ret_page = page;
    } else {
        xml_finish(&page.document);
    }
    return code;
}

void route53_listing_part_finish(struct route53_listing_part *page) {
    xml_finish(&page->document);
}
