/* Checks a change of a zone, and converts it into the record sets to delete and to create
 * (record.h). The driver of each DNS provider writes its request from those sets. */

#include "base/text.h"
#include "record.h"

/* Builds the record set of a fence as Noctua writes it. Does nothing if `fence` is NULL. */
static enum error_code make_fence(const char *name, const char *fence, struct zone_records **ret,
                                  struct error *error) {
    if (fence == NULL) {
        return ERROR_OK;
    }
    *ret = zone_records_create();
    enum error_code code = zone_fence_make(name, fence, &(*ret)->items[0], error);
    (*ret)->count = code == ERROR_OK;
    return code;
}

/* Finds the record sets of the fence that the change expects. A provider deletes a record set only
 * if the request matches it exactly. So if the caller has passed the sets as they were read from
 * the zone (change->fence_form), those are used.
 *
 * They are checked first, so that no other record can be deleted. They must contain the expected
 * fence, and each must be a TXT or CNAME set with the fence's DNS name. `name` must be canonical.
 */
static enum error_code find_old_fence(const char *name, const struct driver_change *change,
                                      struct zone_records **ret, struct error *error) {
    char fence[DRIVER_FENCE_MAX], form[DRIVER_FENCE_FORM_MAX];
    if (change->fence_before == NULL || change->fence_form == NULL ||
        change->fence_form[0] == '\0') {
        return make_fence(name, change->fence_before, ret, error);
    }
    enum error_code code = zone_fence_sets(change->fence_form, ret, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct zone_records *sets = *ret;
    bool is_expected = sets->count > 0 && zone_fence_read(sets, fence, form, NULL) == ERROR_OK &&
                       text_equal(fence, change->fence_before);
    for (uint32_t i = 0; i < sets->count && is_expected; i++) {
        const struct zone_record *set = &sets->items[i];
        is_expected = zone_type_blocks_fence(set->type) &&
                      zone_record_has_key(set, name, set->type, set->set_identifier);
    }
    return is_expected ? ERROR_OK
                       : error_set(error, ERROR_INVALID, "the form of the fence is of another one");
}

/* The two lists must have the same names, types and set identifiers, and must not be empty. */
static enum error_code check_same_sets(const struct zone_records *before,
                                       const struct zone_records *after, struct error *error) {
    if (before->count == 0 || before->count != after->count) {
        return error_set(error, ERROR_INVALID, "an empty or unequal set of records is never sent");
    }
    for (uint32_t i = 0; i < before->count; i++) {
        const struct zone_record *a = &before->items[i], *b = &after->items[i];
        if (!text_equal(a->name, b->name) || !text_equal(a->type, b->type) ||
            !text_equal(a->set_identifier, b->set_identifier)) {
            return error_set(error, ERROR_INVALID, "record %.150s %s is only in one of the states",
                             a->name, a->type);
        }
    }
    return ERROR_OK;
}

static enum error_code read_states(const struct driver_change *change, struct zone_change *ret,
                                   struct error *error) {
    if ((change->state_before == NULL) != (change->state_after == NULL)) {
        return error_set(error, ERROR_INVALID, "a change has both states or none");
    }
    if (change->state_before == NULL) {
        return ERROR_OK;
    }
    if (change->fence_before == NULL || change->fence_after == NULL) {
        return error_set(error, ERROR_INVALID, "the service has no fence, and a move needs one");
    }
    enum error_code code = zone_records_from_blob(change->state_before, &ret->before, error);
    if (code == ERROR_OK) {
        code = zone_records_from_blob(change->state_after, &ret->after, error);
    }
    return code == ERROR_OK ? check_same_sets(ret->before, ret->after, error) : code;
}

enum error_code zone_change_read(const char *fence_name, const struct driver_change *change,
                                 struct zone_change *ret, struct error *error) {
    char name[ZONE_NAME_SIZE];
    *ret = (struct zone_change){0};
    enum error_code code = read_states(change, ret, error);
    code = code == ERROR_OK ? zone_name_canonicalize(fence_name, name, error) : code;
    code = code == ERROR_OK ? find_old_fence(name, change, &ret->fence_before, error) : code;
    return code == ERROR_OK ? make_fence(name, change->fence_after, &ret->fence_after, error)
                            : code;
}

void zone_change_finish(struct zone_change *sets) {
    zone_records_destroy(sets->fence_before);
    zone_records_destroy(sets->fence_after);
    zone_records_destroy(sets->before);
    zone_records_destroy(sets->after);
}
