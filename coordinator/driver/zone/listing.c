/* Keeps the record sets that a read of a zone has seen, and follows a name through them as a name
 * server would (driver/zone_survey.h, survey.h). */
#include "survey.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

#define HOP_MAX 8 /* the longest chain of aliases and CNAMEs that is followed from one name */

static void free_texts(struct zone_set *set) {
    free((char *)set->name);
    free((char *)set->type);
    free((char *)set->identifier);
    free((char *)set->values);
}

void zone_listing_add(struct zone_listing *listing, const struct zone_set *set) {
    if (listing->sets == NULL) {
        listing->sets = allocate_zeroed(ZONE_LISTING_MAX * sizeof listing->sets[0]);
    }
    struct zone_set *slot = listing->sets;
    while (slot < listing->sets + listing->count &&
           !(text_equal(slot->name, set->name) && text_equal(slot->type, set->type) &&
             text_equal(slot->identifier, set->identifier))) {
        slot++;
    }
    if (slot == listing->sets + ZONE_LISTING_MAX) {
        listing->is_whole = false;
        return;
    }
    listing->count += slot == listing->sets + listing->count;
    free_texts(slot);
    *slot = *set;
    slot->name = allocate_text(set->name);
    slot->type = allocate_text(set->type);
    slot->identifier = allocate_text(set->identifier);
    slot->values = allocate_text(set->values);
}

void zone_listing_finish(struct zone_listing *listing) {
    for (uint32_t i = 0; i < listing->count; i++) {
        free_texts(&listing->sets[i]);
    }
    free(listing->sets);
    *listing = (struct zone_listing){.count = 0};
}

const struct zone_set *zone_listing_find(const struct zone_listing *listing, const char *name,
                                         const char *type) {
    for (uint32_t i = 0; i < listing->count; i++) {
        const struct zone_set *set = &listing->sets[i];
        if (text_equal(set->name, name) && (type == NULL || text_equal(set->type, type))) {
            return set;
        }
    }
    return NULL;
}

bool zone_listing_has_domain(const struct zone_listing *listing, const char *domain) {
    for (uint32_t i = 0; i < listing->count; i++) {
        if (name_is_within(listing->sets[i].name, domain)) {
            return true;
        }
    }
    return false;
}

/* Finds the name whose record sets answer a query for `name`. If `name` doesn't exist, only the
 * wildcard directly below its closest existing ancestor can answer (RFC 4592, section 3.3.1).
 * Wildcards are considered only if `listing` holds all record sets of the zone, because a partial
 * list doesn't show which names exist. */
const char *zone_listing_owner(const struct zone_listing *listing, const char *name) {
    const struct zone_set *set = zone_listing_find(listing, name, NULL);
    while (set == NULL && listing->is_whole && !zone_listing_has_domain(listing, name) &&
           strchr(name, '.') != NULL) {
        char wildcard[DNS_NAME_SIZE] = "";
        name = strchr(name, '.') + 1;
        (void)TEXT_APPEND(wildcard, "*.%s", name);
        set = zone_listing_find(listing, wildcard, NULL);
    }
    return set == NULL ? NULL : set->name;
}

const struct zone_set *survey_find_delegation(const struct survey *survey, const char *name) {
    const char *apex = survey->apex->name;
    for (uint32_t i = 0; i < survey->listing->count && apex[0] != '\0'; i++) {
        const struct zone_set *set = &survey->listing->sets[i];
        if (text_equal(set->type, "NS") && !text_equal(set->name, apex) &&
            name_is_within(name, set->name)) {
            return set;
        }
    }
    return NULL;
}

static bool is_family(const char *type) {
    return text_equal(type, "A") || text_equal(type, "AAAA");
}

/* Whether a record set of the type `has` can lead a client to an address of the type `wanted`. If
 * `wanted` is neither A nor AAAA, both address families count. */
static bool gives_address(const char *has, const char *wanted) {
    return text_equal(has, "CNAME") ||
           (is_family(wanted) ? text_equal(has, wanted) : is_family(has));
}

/* Whether any service of the spec moves a record that gives this name its addresses of the type
 * `type`. */
static bool is_moved(const struct spec *spec, const char *name, const char *type) {
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t i = 0; i < spec->services[s].record_count; i++) {
            const struct spec_record *record = &spec->services[s].records[i];
            if (text_equal(record->name, name) && gives_address(record->type, type)) {
                return true;
            }
        }
    }
    return false;
}

static const struct zone_set *find_address_set(const struct zone_listing *listing, const char *name,
                                               const char *type) {
    for (uint32_t i = 0; i < listing->count; i++) {
        const struct zone_set *set = &listing->sets[i];
        if (text_equal(set->name, name) && gives_address(set->type, type)) {
            return set;
        }
    }
    return NULL;
}

struct survey_end survey_follow(const struct survey *survey, const char *name, const char *type) {
    const struct zone_listing *listing = survey->listing;
    for (uint32_t hops = 0; hops < HOP_MAX; hops++) {
        bool is_delegated = survey_find_delegation(survey, name) != NULL;
        const char *owner = is_delegated ? NULL : zone_listing_owner(listing, name);
        owner = owner == NULL ? name : owner;
        if (is_moved(survey->spec, owner, type)) {
            return (struct survey_end){END_MOVED, owner};
        }
        if (is_delegated) {
            break;
        }
        const struct zone_set *set = find_address_set(listing, owner, type);
        if (set == NULL && listing->is_whole && name_is_within(name, survey->apex->name)) {
            return (struct survey_end){END_NOTHING, name};
        }
        if (set == NULL || set->identifier[0] != '\0') {
            /* The name has no known record set, or has a routing policy such as weights, so that it
             * is unknown with which of its sets the DNS provider answers. */
            break;
        }
        if (!set->is_alias && !text_equal(set->type, "CNAME")) {
            return (struct survey_end){END_ADDRESSES, set->values};
        }
        name = set->values;
    }
    return (struct survey_end){END_OUTSIDE, name};
}
