/* Builds dynamic updates (batch.h). An update uses each record's class (IN, ANY or NONE) to select
 * the kind of prerequisite or change: see RFC 2136, sections 2.4 and 2.5. */
#include <stdlib.h>

#include "base/text.h"
#include "batch.h"

#define PREREQUISITES LDNS_SECTION_ANSWER
#define CHANGES LDNS_SECTION_AUTHORITY

/* Adds a record without a value, and returns it. */
static ldns_rr *add_record(ldns_pkt *update, ldns_pkt_section section, const ldns_rdf *name,
                           ldns_rr_type type, ldns_rr_class class) {
    ldns_rr *record = rfc2136_allocated(ldns_rr_new());
    ldns_rr_set_owner(record, rfc2136_allocated(ldns_rdf_clone(name)));
    ldns_rr_set_type(record, type);
    ldns_rr_set_class(record, class);
    ldns_rr_set_ttl(record, 0);
    if (!ldns_pkt_push_rr(update, section, record)) {
        abort();
    }
    return record;
}

ldns_pkt *rfc2136_update_create(const ldns_rdf *zone) {
    ldns_pkt *update = rfc2136_allocated(ldns_pkt_new());
    ldns_pkt_set_opcode(update, LDNS_PACKET_UPDATE);
    add_record(update, LDNS_SECTION_QUESTION, zone, LDNS_RR_TYPE_SOA, LDNS_RR_CLASS_IN);
    return update;
}

void rfc2136_update_require(ldns_pkt *update, const ldns_rdf *name, ldns_rr_type type,
                            bool exists) {
    add_record(update, PREREQUISITES, name, type, exists ? LDNS_RR_CLASS_ANY : LDNS_RR_CLASS_NONE);
}

enum action { REQUIRE, DELETE, ADD };

/* Adds the record set to the update: as a prerequisite, as a set to delete, or as records to
 * add. */
static enum error_code add_set(ldns_pkt *update, enum action action, const struct zone_record *set,
                               struct error *error) {
    uint64_t ttl_s = 0;
    if (set->value_count == 0 || set->set_identifier[0] != '\0' ||
        (action == ADD && !text_to_u64(set->ttl, 0, INT32_MAX, &ttl_s))) {
        return error_set(error, ERROR_INVALID, "%.150s %s is no simple record with a TTL",
                         set->name, set->type);
    }
    ldns_rdf *name = rfc2136_name_parse(set->name, error);
    if (name == NULL) {
        return ERROR_INVALID;
    }
    ldns_rr_type type = ldns_get_rr_type_by_name(set->type);
    enum error_code code = ERROR_OK;
    if (action == DELETE) {
        add_record(update, CHANGES, name, type, LDNS_RR_CLASS_ANY);
    }
    for (const char *value = zone_record_value(set, NULL);
         action != DELETE && value != NULL && code == ERROR_OK;
         value = zone_record_value(set, value)) {
        ldns_rr *record = add_record(update, action == ADD ? CHANGES : PREREQUISITES, name, type,
                                     LDNS_RR_CLASS_IN);
        ldns_rr_set_ttl(record, (uint32_t)ttl_s);
        code = rfc2136_value_parse(value, record, error);
    }
    ldns_rdf_deep_free(name);
    return code;
}

enum error_code rfc2136_update_require_set(ldns_pkt *update, const struct zone_record *set,
                                           struct error *error) {
    return add_set(update, REQUIRE, set, error);
}

/* Makes the update replace the record sets `before` with the sets `after`, on the condition that
 * the zone still has exactly the sets `before`. Either list may be NULL. */
static enum error_code replace_sets(ldns_pkt *update, const struct zone_records *before,
                                    const struct zone_records *after, struct error *error) {
    enum error_code code = ERROR_OK;
    for (uint32_t i = 0; before != NULL && i < before->count && code == ERROR_OK; i++) {
        code = add_set(update, REQUIRE, &before->items[i], error);
        /* Delete the old record set unless it is a CNAME, which adding the new CNAME replaces
         * anyway. In a DNSSEC-signed zone, the name server Knot loses a CNAME that the same update
         * deletes and adds, and still answers NOERROR. */
        bool is_replaced =
            after != NULL && i < after->count && text_equal(after->items[i].type, "CNAME");
        if (code == ERROR_OK && !is_replaced) {
            code = add_set(update, DELETE, &before->items[i], error);
        }
    }
    for (uint32_t i = 0; after != NULL && i < after->count && code == ERROR_OK; i++) {
        code = add_set(update, ADD, &after->items[i], error);
    }
    return code;
}

enum error_code rfc2136_update_change(ldns_pkt *update, const struct zone_target *target,
                                      const struct driver_change *change, struct error *error) {
    ldns_rdf *name = rfc2136_name_parse(target->spec.fence_name, error);
    if (name == NULL) {
        return ERROR_INVALID;
    }
    if (change->fence_before == NULL) {
        /* The change expects that the zone has no fence (the TXT record that marks the last move)
         * yet. So require that the fence's name has no TXT record. It must have no CNAME either,
         * because a server silently ignores a new TXT record at a name that has a CNAME. */
        rfc2136_update_require(update, name, LDNS_RR_TYPE_TXT, false);
        rfc2136_update_require(update, name, LDNS_RR_TYPE_CNAME, false);
    }
    ldns_rdf_deep_free(name);
    struct zone_change sets;
    enum error_code code = zone_change_read(target->spec.fence_name, change, &sets, error);
    if (code == ERROR_OK) {
        code = replace_sets(update, sets.fence_before, sets.fence_after, error);
    }
    code = code == ERROR_OK ? replace_sets(update, sets.before, sets.after, error) : code;
    zone_change_finish(&sets);
    return code;
}

/* Adds an edit to the update that tests the TSIG key's permissions. The edit deletes a dummy value
 * that no real record has, so it would do no harm even if a server ignored the update's
 * prerequisites. Servers grant permissions by name and type, so the edit needs the same permission
 * as a move that changes this record. */
static enum error_code touch(ldns_pkt *update, const char *name_text, const char *type,
                             struct error *error) {
    const char *value = text_equal(type, "A")      ? "0.0.0.0"
                        : text_equal(type, "AAAA") ? "::"
                                                   : "noctua.invalid";
    ldns_rdf *name = rfc2136_name_parse(name_text, error);
    if (name == NULL) {
        return ERROR_INVALID;
    }
    ldns_rr *record =
        add_record(update, CHANGES, name, ldns_get_rr_type_by_name(type), LDNS_RR_CLASS_NONE);
    ldns_rdf_deep_free(name);
    return rfc2136_value_parse(value, record, error);
}

enum error_code rfc2136_update_rehearse(ldns_pkt *update, const struct zone_target *target,
                                        struct error *error) {
    ldns_rdf *fence = rfc2136_name_parse(target->spec.fence_name, error);
    if (fence == NULL) {
        return ERROR_INVALID;
    }
    rfc2136_update_require(update, fence, LDNS_RR_TYPE_TXT, true);
    rfc2136_update_require(update, fence, LDNS_RR_TYPE_TXT, false);
    ldns_rdf_deep_free(fence);
    enum error_code code = touch(update, target->spec.fence_name, "TXT", error);
    for (uint32_t i = 0; i < target->record_count && code == ERROR_OK; i++) {
        code = touch(update, target->records[i].name, target->records[i].type, error);
    }
    return code;
}
