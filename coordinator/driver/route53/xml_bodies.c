/* Writes change batches and parses Route 53's replies (xml_bodies.h). A change is checked for
 * consistency here before it is sent; zone/record.c writes and parses the record sets
 * themselves. */
#include "xml_bodies.h"

#include <string.h>

#include "aws/text.h"
#include "base/text.h"

static const char NAMESPACE[] = "https://route53.amazonaws.com/doc/2013-04-01/";

static void write_item(struct buffer *body, const char *action, const struct zone_record *record) {
    buffer_append_text(body, "<Change>");
    xml_append_element(body, "Action", action);
    zone_record_write(record, body);
    buffer_append_text(body, "</Change>");
}

static void write_items(struct buffer *body, const char *action,
                        const struct zone_records *records) {
    for (uint32_t i = 0; records != NULL && i < records->count; i++) {
        write_item(body, action, &records->items[i]);
    }
}

static enum error_code write_fence(struct buffer *body, const char *action,
                                   const struct zone_target *target, const char *fence,
                                   struct error *error) {
    if (fence == NULL) {
        return ERROR_OK;
    }
    struct zone_record record;
    enum error_code code = zone_fence_make(target->spec.fence_name, fence, &record, error);
    if (code == ERROR_OK) {
        write_item(body, action, &record);
        zone_record_finish(&record);
    }
    return code;
}

/* Appends the DELETE of the fence that the change expects. Route 53 deletes a record set only if
 * the request matches it exactly. So if the caller has passed the fence's record sets as they were
 * read from the zone (change->fence_form), the DELETE repeats those sets.
 *
 * Those sets are checked first, so that no other record can be deleted. They must contain the
 * expected fence, and each must be a TXT or CNAME set with the fence's DNS name. Otherwise this
 * function fails. */
static enum error_code delete_fence(struct buffer *body, const struct zone_target *target,
                                    const struct driver_change *change, struct error *error) {
    const char *form = change->fence_form;
    if (change->fence_before == NULL || form == NULL || form[0] == '\0') {
        return write_fence(body, "DELETE", target, change->fence_before, error);
    }
    char name[ZONE_NAME_SIZE];
    char fence[DRIVER_FENCE_MAX];
    char again[DRIVER_FENCE_FORM_MAX];
    struct zone_records *sets = NULL;
    enum error_code code = zone_name_canonicalize(target->spec.fence_name, name, error);
    code = code == ERROR_OK ? zone_fence_sets(form, &sets, error) : code;
    if (code != ERROR_OK) {
        return code;
    }
    bool is_expected_form = sets->count > 0 &&
                            zone_fence_read(sets, fence, again, error) == ERROR_OK &&
                            strcmp(fence, change->fence_before) == 0;
    for (uint32_t i = 0; i < sets->count && is_expected_form; i++) {
        const struct zone_record *set = &sets->items[i];
        is_expected_form = zone_type_blocks_fence(set->type) &&
                           zone_record_has_key(set, name, set->type, set->set_identifier);
    }
    if (!is_expected_form) {
        code = error_set(error, ERROR_INVALID, "the form of the fence is of another one");
    } else {
        write_items(body, "DELETE", sets);
    }
    zone_records_destroy(sets);
    return code;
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

/* Checks the record sets that a change deletes (`before`) and creates (`after`). The two lists must
 * have the same names, types and set identifiers, must not be empty, must not include the fence's
 * record, and must fit into one batch. */
static enum error_code check_states(const struct zone_records *before,
                                    const struct zone_records *after,
                                    const struct zone_target *target,
                                    const struct driver_change *change, struct error *error) {
    if (before->count == 0 || before->count != after->count) {
        return error_set(error, ERROR_INVALID, "an empty or unequal set of records is never sent");
    }
    char fence_name[ZONE_NAME_SIZE];
    enum error_code code = zone_name_canonicalize(target->spec.fence_name, fence_name, error);
    for (uint32_t i = 0; i < before->count && code == ERROR_OK; i++) {
        const struct zone_record *a = &before->items[i], *b = &after->items[i];
        if (strcmp(a->name, b->name) != 0 || strcmp(a->type, b->type) != 0 ||
            strcmp(a->set_identifier, b->set_identifier) != 0) {
            code = error_set(error, ERROR_INVALID, "record %.150s %s is only in one of the states",
                             a->name, a->type);
        } else if (zone_record_has_key(a, fence_name, "TXT", a->set_identifier)) {
            code = error_set(error, ERROR_INVALID, "the fence %.150s can't be a record of a move",
                             a->name);
        }
    }
    if (code == ERROR_OK &&
        value_characters(before) + value_characters(after) + fence_characters(change) >
            ROUTE53_VALUE_CHARACTERS_MAX) {
        code = error_set(error, ERROR_LIMIT, "more than %d characters of values in one change",
                         ROUTE53_VALUE_CHARACTERS_MAX);
    }
    return code;
}

static enum error_code load_states(const struct zone_target *target,
                                   const struct driver_change *change,
                                   struct zone_records **ret_before,
                                   struct zone_records **ret_after, struct error *error) {
    if ((change->state_before == NULL) != (change->state_after == NULL)) {
        return error_set(error, ERROR_INVALID, "a change has both states or none");
    }
    if (change->fence_after == NULL &&
        (change->fence_before == NULL || change->state_before != NULL)) {
        return error_set(error, ERROR_INVALID, "a change without a fence deletes that fence alone");
    }
    if (change->state_before == NULL) {
        return ERROR_OK;
    }
    if (change->fence_before == NULL) {
        return error_set(error, ERROR_INVALID, "the service has no fence, and a move needs one");
    }
    enum error_code code = zone_records_from_blob(change->state_before, ret_before, error);
    if (code == ERROR_OK) {
        code = zone_records_from_blob(change->state_after, ret_after, error);
    }
    return code == ERROR_OK ? check_states(*ret_before, *ret_after, target, change, error) : code;
}

enum error_code route53_write_change(const struct zone_target *target,
                                     const struct driver_change *change, struct buffer *ret_body,
                                     struct error *error) {
    struct zone_records *before = NULL, *after = NULL;
    struct buffer body = {.limit_bytes = ROUTE53_REQUEST_SIZE_MAX};
    enum error_code code = load_states(target, change, &before, &after, error);
    if (code == ERROR_OK && (strlen(change->comment) > ROUTE53_COMMENT_MAX ||
                             !text_is_utf8(change->comment, strlen(change->comment)))) {
        code = error_set(error, ERROR_INVALID, "a comment over %d characters", ROUTE53_COMMENT_MAX);
    }
    if (code != ERROR_OK) {
        goto cleanup;
    }
    buffer_append_format(&body,
                         "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                         "<ChangeResourceRecordSetsRequest xmlns=\"%s\"><ChangeBatch>",
                         NAMESPACE);
    xml_append_element(&body, "Comment", change->comment);
    buffer_append_text(&body, "<Changes>");
    code = delete_fence(&body, target, change, error);
    if (code != ERROR_OK) {
        goto cleanup;
    }
    write_items(&body, "DELETE", before);
    code = write_fence(&body, "CREATE", target, change->fence_after, error);
    if (code != ERROR_OK) {
        goto cleanup;
    }
    write_items(&body, "CREATE", after);
    buffer_append_text(&body, "</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>");
    if (body.out_of_memory) {
        code = error_set(error, ERROR_NO_MEMORY, "out of memory");
    } else if (body.failed) {
        code = error_set(error, ERROR_LIMIT, "a change of more than %zu bytes",
                         ROUTE53_REQUEST_SIZE_MAX);
    } else {
        *ret_body = body;
        buffer_init(&body, 0);
    }

cleanup:
    buffer_finish(&body);
    zone_records_destroy(before);
    zone_records_destroy(after);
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
        /* The change's comment is only for people, so it is dropped if it is too long. */
        (void)TEXT_COPY(info.comment, xml_child_text_or_empty(&document, node, "Comment"));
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
    if (name == NULL || type == NULL || !TEXT_COPY(page->next_type, type) ||
        !TEXT_COPY(page->next_identifier, identifier)) {
        return error_set(error, ERROR_PROTOCOL, "a truncated page that doesn't say what is next");
    }
    return zone_name_canonicalize(name, page->next_name, error);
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
