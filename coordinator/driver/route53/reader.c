/* Reads a fence and its records consistently, although Route 53 may list a zone in several replies
 * (reader.h). The reader works in "passes". One pass fetches all record sets that have the DNS name
 * of the fence or of one of the target's records, and ends with a snapshot of them.
 *
 * A problem with the records, such as a missing or unsupported record set, doesn't fail the read.
 * It is reported in driver_reading.obstacle. */
#include "reader.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

/* A reader looks for at most one DNS name for each record, plus the fence's name. */
enum { NAME_COUNT_MAX = DRIVER_RECORD_MAX + 1 };

struct wanted_name {
    char text[ZONE_NAME_SIZE];
    /* True once the reader has received all record sets with this DNS name. It is reset whenever
     * the reader starts to fetch all names again. */
    bool done;
};

struct wanted_record {
    /* Points to this record's element of reader->target->records. */
    const struct driver_record_key *key;
    /* The index of this record's DNS name in reader->names. */
    uint32_t name;
    /* True once the record has been found in the zone and stored in `record`. It is reset whenever
     * the reader fetches the record's DNS name again. */
    bool found;
    struct zone_record record;
    /* `is_half` is true if the spec describes a simple record, but the zone has a failover pair (a
     * PRIMARY and a SECONDARY record set) in its place. The set that is read first goes into
     * `record`. The other set goes into `second`, and `has_second` then becomes true. */
    bool is_half, has_second;
    struct zone_record second;
    /* True if the zone has further record sets with this record's name and type, which aren't among
     * the target's records. Those sets share their TTL with this record. */
    bool ttl_is_shared;
    /* Describes a different record set that the zone has under this record's DNS name, such as "a
     * weighted record, set blue". It is "" if none was found. If this record is missing, the error
     * message includes the description. */
    char instead[96];
    const char *advice; /* what to change because of that set; NULL if there is no such set */
};

struct route53_reader {
    const struct zone_target *target;
    struct wanted_name names[NAME_COUNT_MAX];
    uint32_t name_count;
    struct wanted_record records[DRIVER_RECORD_MAX];
    uint32_t record_count;
    uint32_t fence_name; /* index in `names` */
    /* The TXT and CNAME record sets that have been found under the fence's DNS name. */
    struct zone_records *fences;
    /* Why the zone's records must not be changed, for example because a record set has a form that
     * Noctua couldn't write back. ERROR_OK if no such problem was found. The message is reported in
     * driver_reading.obstacle. */
    struct error refused;
    /* `continued` is true if a reply from Route 53 had only some of the record sets with one DNS
     * name. `continuation` is then the query that fetches the remaining sets. */
    bool continued;
    struct route53_query continuation;
    /* A "pass" is one round of fetching the fence and all of the target's records. The member
     * `pages` is the number of replies that the current pass has used. The member `passes` is the
     * number of finished passes. */
    uint32_t pages, passes;
    /* `now` is the result of the latest pass, and `before` is the result of the pass before it. The
     * reader compares them to see whether the zone has changed in between. */
    struct driver_reading now, before;
};

/* Compares two DNS names in roughly the order in which Route 53 lists them, which is by their
 * labels from right to left. The order needn't be exact. The reader only uses it to start a request
 * at the first of the names that it needs, so that one reply is likely to contain them all. */
static int compare_names(const char *a, const char *b) {
    size_t left = strlen(a), right = strlen(b);
    while (left > 0 && right > 0) {
        unsigned char x = (unsigned char)a[--left], y = (unsigned char)b[--right];
        if (x != y) {
            /* This loop compares the characters of a label from right to left, whereas Route 53
             * compares them from left to right. So the two orders can differ. That can cost extra
             * requests, but never changes which records are read. */
            return x == '.' ? -1 : y == '.' ? 1 : x < y ? -1 : 1;
        }
    }
    return left == right ? 0 : left < right ? -1 : 1;
}

/* Returns the index of a canonical DNS name in reader->names, or name_count if it isn't there. */
static uint32_t index_of_name(const struct route53_reader *reader, const char *canonical) {
    uint32_t i = 0;
    while (i < reader->name_count && strcmp(reader->names[i].text, canonical) != 0) {
        i++;
    }
    return i;
}

static enum error_code add_name(struct route53_reader *reader, const char *name,
                                uint32_t *ret_index, struct error *error) {
    char canonical[ZONE_NAME_SIZE];
    enum error_code code = zone_name_canonicalize(name, canonical, error);
    if (code != ERROR_OK) {
        return code;
    }
    *ret_index = index_of_name(reader, canonical);
    if (*ret_index == reader->name_count) {
        memcpy(reader->names[reader->name_count++].text, canonical, sizeof canonical);
    }
    return ERROR_OK;
}

static enum error_code add_record(struct route53_reader *reader, struct error *error) {
    assert(reader->record_count < DRIVER_RECORD_MAX);
    const struct driver_record_key *key = &reader->target->records[reader->record_count];
    uint32_t at = 0;
    enum error_code code = add_name(reader, key->name, &at, error);
    if (code != ERROR_OK) {
        return code;
    }
    bool twice = at == reader->fence_name && zone_type_blocks_fence(key->type);
    for (uint32_t i = 0; i < reader->record_count; i++) {
        const struct wanted_record *other = &reader->records[i];
        twice = twice || (other->name == at && text_equal(other->key->type, key->type) &&
                          text_equal(other->key->set_identifier, key->set_identifier));
    }
    if (twice) {
        return error_set(error, ERROR_INVALID, "record %.150s %s %.50s is named twice",
                         reader->names[at].text, key->type, key->set_identifier);
    }
    reader->records[reader->record_count++] = (struct wanted_record){.key = key, .name = at};
    return ERROR_OK;
}

enum error_code route53_reader_create(const struct zone_target *target,
                                      struct route53_reader **ret_reader, struct error *error) {
    if (target->record_count > DRIVER_RECORD_MAX) {
        return error_set(error, ERROR_LIMIT, "more than %d records", DRIVER_RECORD_MAX);
    }
    struct route53_reader *reader = allocate_zeroed(sizeof *reader);
    reader->target = target;
    reader->fences = zone_records_create();
    enum error_code code = add_name(reader, target->spec.fence_name, &reader->fence_name, error);
    for (uint32_t i = 0; i < target->record_count && code == ERROR_OK; i++) {
        code = add_record(reader, error);
    }
    if (code == ERROR_OK) {
        *ret_reader = reader;
    } else {
        route53_reader_destroy(reader);
    }
    return code;
}

static void drop_record(struct wanted_record *wanted) {
    zone_record_finish(&wanted->record);
    zone_record_finish(&wanted->second);
    *wanted = (struct wanted_record){.key = wanted->key, .name = wanted->name};
}

static void drop_records(struct route53_reader *reader, uint32_t name) {
    while (name == reader->fence_name && reader->fences->count > 0) {
        zone_record_finish(&reader->fences->items[--reader->fences->count]);
    }
    for (uint32_t i = 0; i < reader->record_count; i++) {
        if (reader->records[i].name == name) {
            drop_record(&reader->records[i]);
        }
    }
}

void route53_reader_destroy(struct route53_reader *reader) {
    if (reader == NULL) {
        return;
    }
    for (uint32_t i = 0; i < reader->record_count; i++) {
        drop_record(&reader->records[i]);
    }
    zone_records_destroy(reader->fences);
    free(reader);
}

void route53_reader_next(const struct route53_reader *reader, struct route53_query *ret_query) {
    if (reader->continued) {
        *ret_query = reader->continuation;
        return;
    }
    uint32_t first = reader->name_count;
    for (uint32_t i = 0; i < reader->name_count; i++) {
        if (!reader->names[i].done &&
            (first == reader->name_count ||
             compare_names(reader->names[i].text, reader->names[first].text) < 0)) {
            first = i;
        }
    }
    assert(first < reader->name_count);
    *ret_query = (struct route53_query){.type = ""};
    memcpy(ret_query->name, reader->names[first].text, sizeof ret_query->name);
}

/* Parses a record set, and sets *ret_read to whether that succeeded.
 *
 * A set may have an unknown element or be too large, so that Noctua couldn't write it back. The
 * reason is then stored in reader->refused, which prevents any change to the target's records. The
 * function still returns ERROR_OK in that case, so that the other sets are read. */
static enum error_code read_set(struct route53_reader *reader,
                                const struct route53_listing_part *page, const struct xml_node *set,
                                struct zone_record *ret_record, bool *ret_read,
                                struct error *error) {
    struct error refused;
    enum error_code code = zone_record_read(&page->document, set, ret_record, &refused);
    *ret_read = code == ERROR_OK;
    if (code == ERROR_UNSUPPORTED || code == ERROR_LIMIT) {
        reader->refused = refused;
        return ERROR_OK;
    }
    return code == ERROR_OK ? code : error_set(error, code, "%s", refused.message);
}

static enum error_code store_fence_set(struct route53_reader *reader,
                                       const struct route53_listing_part *page,
                                       const struct xml_node *set, struct error *error) {
    struct zone_records *fences = reader->fences;
    bool read = false;
    if (fences->count == DRIVER_RECORD_MAX) {
        error_fill(&reader->refused, ERROR_LIMIT,
                   "more than %d record sets stand in the place of the fence", DRIVER_RECORD_MAX);
        return ERROR_OK;
    }
    enum error_code code = read_set(reader, page, set, &fences->items[fences->count], &read, error);
    fences->count += read;
    return code;
}

/* Route 53's routing policies. A policy decides which of several record sets with the same DNS name
 * answers a query. A set has a policy if its XML contains the policy's `element`. */
static const struct routing {
    const char *element, *kind;
    enum record_routing in_spec; /* RECORD_ROUTING_COUNT if a spec can't have this policy */
} routings[] = {
    {"Weight", "a weighted", ROUTING_WEIGHTED},
    {"Failover", "a failover", ROUTING_FAILOVER},
    {"Region", "a latency", RECORD_ROUTING_COUNT},
    {"GeoLocation", "a geolocation", RECORD_ROUTING_COUNT},
    {"GeoProximityLocation", "a geoproximity", RECORD_ROUTING_COUNT},
    {"CidrRoutingConfig", "an IP-based", RECORD_ROUTING_COUNT},
    {"MultiValueAnswer", "a multivalue", RECORD_ROUTING_COUNT},
    {"TrafficPolicyInstanceId", "a traffic policy", RECORD_ROUTING_COUNT},
};

static const struct routing *find_routing(const struct route53_listing_part *page,
                                          const struct xml_node *set) {
    static const struct routing simple = {"", "a simple", ROUTING_SIMPLE};
    for (size_t i = 0; i < ARRAY_LENGTH(routings); i++) {
        if (xml_child(&page->document, set, routings[i].element) != NULL) {
            return &routings[i];
        }
    }
    return &simple;
}

/* Called for a record set that has the same DNS name as the record `wanted`, but is a different
 * record. Stores a description of that set in wanted->instead. If `wanted` turns out to be missing
 * from the zone, the error message uses the description to say what the zone has in its place. */
static void note_other_set(struct wanted_record *wanted, const char *type,
                           const struct routing *routing, const char *identifier) {
    bool is_cname = strcmp(type, "CNAME") == 0;
    if (wanted->instead[0] == '\0') {
        (void)snprintf(wanted->instead, sizeof wanted->instead, "%s %s%s%.40s", routing->kind,
                       is_cname ? "CNAME" : "record", identifier[0] == '\0' ? "" : ", set ",
                       identifier);
        (void)text_clean(wanted->instead);
        wanted->advice = zone_advise_on_other_set(wanted->key, type, routing->in_spec);
    }
}

/* Stores one set of a failover pair. The two sets may be listed in either order. */
static enum error_code store_pair_set(struct route53_reader *reader,
                                      const struct route53_listing_part *page,
                                      const struct xml_node *set, struct wanted_record *wanted,
                                      struct error *error) {
    if (!wanted->found) {
        wanted->is_half = true;
        return read_set(reader, page, set, &wanted->record, &wanted->found, error);
    }
    return wanted->has_second
               ? error_set(error, ERROR_PROTOCOL, "a failover pair of three")
               : read_set(reader, page, set, &wanted->second, &wanted->has_second, error);
}

/* Handles one record set that Route 53 has listed. `name` is the index of the set's DNS name in
 * reader->names. The set is stored if it contains the fence or is one of the target's records.
 *
 * Any other set is not stored, but may affect a record of the target with the same DNS name. This
 * is noted in that record's `struct wanted_record`:
 * - The member `instead` describes a set that the zone may have in place of the record.
 * - `ttl_is_shared` says that the set shares the record's TTL. */
static enum error_code store_set(struct route53_reader *reader,
                                 const struct route53_listing_part *page,
                                 const struct xml_node *set, uint32_t name, struct error *error) {
    assert(name < reader->name_count);
    const char *type = xml_child_text(&page->document, set, "Type");
    const char *identifier = xml_child_text_or_empty(&page->document, set, "SetIdentifier");
    if (type == NULL) {
        return ERROR_OK;
    }
    if (name == reader->fence_name && zone_type_blocks_fence(type)) {
        return store_fence_set(reader, page, set, error);
    }
    const struct routing *routing = find_routing(page, set);
    for (uint32_t i = 0; i < reader->record_count; i++) {
        struct wanted_record *wanted = &reader->records[i];
        if (wanted->name != name) {
            continue;
        }
        bool of_type = strcmp(wanted->key->type, type) == 0;
        if (of_type && routing->in_spec == RECORD_ROUTING_COUNT) {
            error_fill(&reader->refused, ERROR_UNSUPPORTED,
                       "record %.120s %.8s is %s record, which is not supported: make it a "
                       "simple, weighted or failover one",
                       reader->names[name].text, type, routing->kind);
            return ERROR_OK;
        }
        if (of_type && wanted->key->set_identifier[0] == '\0' &&
            xml_child(&page->document, set, "Failover") != NULL) {
            note_other_set(wanted, type, routing, identifier);
            return store_pair_set(reader, page, set, wanted, error);
        }
        if (!of_type || strcmp(wanted->key->set_identifier, identifier) != 0) {
            if (of_type || text_equal(type, "CNAME") || text_equal(wanted->key->type, "CNAME")) {
                note_other_set(wanted, type, routing, identifier);
            }
            continue;
        }
        if (wanted->found) {
            return error_set(error, ERROR_PROTOCOL, "record %.150s %s is listed twice",
                             reader->names[name].text, type);
        }
        return read_set(reader, page, set, &wanted->record, &wanted->found, error);
    }
    for (uint32_t i = 0; i < reader->record_count; i++) {
        struct wanted_record *wanted = &reader->records[i];
        if (wanted->name == name && strcmp(wanted->key->type, type) == 0 && identifier[0] != '\0') {
            wanted->ttl_is_shared = true;
        }
    }
    return ERROR_OK;
}

/* Route 53 may list a zone in several replies, and a reply may end in the middle of the record sets
 * with one DNS name. This enum says how many of the sets with a given name one reply contains. */
enum coverage {
    /* The reply has no record sets with the DNS name, or only some that the reader can't use. */
    COVERS_NOTHING,
    /* The reply has some of the record sets with the DNS name, and more follow in a later reply. If
     * any sets come before these, the reader has them already. */
    COVERS_PART,
    /* The reply has the last record sets with the DNS name, and the reader has the earlier ones
     * already. */
    COVERS_REST,
    /* The reply has all record sets with the DNS name, or shows that the zone has none. */
    COVERS_ALL,
};

static bool is_same_query(const struct route53_query *a, const struct route53_query *b) {
    return strcmp(a->name, b->name) == 0 && strcmp(a->type, b->type) == 0 &&
           strcmp(a->identifier, b->identifier) == 0;
}

/* Returns whether `page`, the reply to `query`, contains all, some or none of the record sets with
 * the DNS name reader->names[name]. The argument `listed` is true if the reply has at least one set
 * with that name.
 *
 * A query with this DNS name and also a record type starts in the middle of the name's sets. Its
 * reply is useful only if this reader already has the earlier sets. The reader has them if the
 * query equals reader->continuation, the query that it saved when an earlier reply broke off. */
static enum coverage find_coverage(const struct route53_reader *reader, uint32_t name,
                                   const struct route53_query *query,
                                   const struct route53_listing_part *page, bool listed) {
    bool whole_zone = query->name[0] == '\0' && !page->truncated;
    bool asked = strcmp(query->name, reader->names[name].text) == 0;
    bool goes_on = page->truncated && strcmp(page->next.name, reader->names[name].text) == 0;
    bool begins_within = asked && query->type[0] != '\0';
    if (begins_within && !(reader->continued && is_same_query(query, &reader->continuation))) {
        return COVERS_NOTHING;
    }
    if (goes_on) {
        return asked ? COVERS_PART : COVERS_NOTHING;
    }
    if (begins_within) {
        return COVERS_REST;
    }
    return listed || asked || whole_zone ? COVERS_ALL : COVERS_NOTHING;
}

/* Returns the index of the set's name in reader->names. The result is name_count if the name isn't
 * wanted, and NONE_INDEX if the set has no valid name. */
static uint32_t find_name(const struct route53_reader *reader,
                          const struct route53_listing_part *page, const struct xml_node *set) {
    const char *name = xml_child_text_or_empty(&page->document, set, "Name");
    char canonical[ZONE_NAME_SIZE];
    return zone_name_canonicalize(name, canonical, NULL) == ERROR_OK
               ? index_of_name(reader, canonical)
               : NONE_INDEX;
}

static enum error_code find_coverages(const struct route53_reader *reader,
                                      const struct route53_query *query,
                                      const struct route53_listing_part *page,
                                      enum coverage ret[NAME_COUNT_MAX], struct error *error) {
    bool listed[NAME_COUNT_MAX + 1] = {false};
    const struct xml_node *set = xml_first_child(&page->document, page->sets);
    for (; set != NULL; set = xml_next(&page->document, set)) {
        uint32_t name = find_name(reader, page, set);
        if (name == NONE_INDEX) {
            return error_set(error, ERROR_PROTOCOL, "a record set without a name");
        }
        listed[name] = true;
    }
    for (uint32_t i = 0; i < reader->name_count; i++) {
        ret[i] = find_coverage(reader, i, query, page, listed[i]);
    }
    return ERROR_OK;
}

static enum error_code store_sets(struct route53_reader *reader,
                                  const struct route53_listing_part *page,
                                  const enum coverage coverages[NAME_COUNT_MAX],
                                  struct error *error) {
    enum error_code code = ERROR_OK;
    const struct xml_node *set = xml_first_child(&page->document, page->sets);
    for (; set != NULL && code == ERROR_OK; set = xml_next(&page->document, set)) {
        uint32_t name = find_name(reader, page, set);
        if (name < reader->name_count && !reader->names[name].done &&
            coverages[name] != COVERS_NOTHING) {
            code = store_set(reader, page, set, name, error);
        }
    }
    return code;
}

/* Prepares the reader to store the record sets of a new reply. Returns false if the reply is
 * useless, because it says nothing about any DNS name that the reader still needs.
 *
 * An earlier reply may have supplied some of the sets of such a name. Those sets are kept if the
 * new reply starts exactly where that reply broke off. Otherwise they are discarded, because the
 * new reply lists the name's sets from the start. */
static bool prepare_names(struct route53_reader *reader, const struct route53_query *query,
                          const enum coverage coverages[NAME_COUNT_MAX]) {
    bool of_use = false;
    for (uint32_t i = 0; i < reader->name_count; i++) {
        if (reader->names[i].done || coverages[i] == COVERS_NOTHING) {
            continue;
        }
        bool goes_on = reader->continued && is_same_query(query, &reader->continuation) &&
                       strcmp(query->name, reader->names[i].text) == 0;
        if (!goes_on) {
            /* The new reply lists this DNS name's record sets from the start, so discard the sets
             * that an earlier reply supplied. */
            drop_records(reader, i);
        }
        of_use = true;
    }
    return of_use;
}

/* Runs after a reply (`page`) has been stored. Sets `done` for each DNS name whose record sets are
 * now all known. If the reply broke off in the middle of one name's sets, saves the query for the
 * remaining sets in reader->continuation. */
static void mark_done(struct route53_reader *reader, const struct route53_listing_part *page,
                      const enum coverage coverages[NAME_COUNT_MAX]) {
    for (uint32_t i = 0; i < reader->name_count; i++) {
        struct wanted_name *name = &reader->names[i];
        if (name->done || coverages[i] == COVERS_NOTHING) {
            continue;
        }
        name->done = coverages[i] != COVERS_PART;
        if (!name->done) {
            reader->continued = true;
            reader->continuation = page->next;
        } else if (strcmp(reader->continuation.name, name->text) == 0) {
            reader->continued = false;
        }
    }
}

static void describe_missing(struct route53_reader *reader, const struct wanted_record *wanted) {
    const char *identifier = wanted->key->set_identifier;
    bool is_other = wanted->instead[0] != '\0';
    error_fill(
        &reader->refused, ERROR_NOT_FOUND, "record %-.120s %-s%s%.40s is not in zone %.40s%s%s: %s",
        reader->names[wanted->name].text, wanted->key->type, identifier[0] == '\0' ? "" : " ",
        identifier, reader->target->spec.id, is_other ? ", where there is " : "", wanted->instead,
        is_other ? wanted->advice : "create it there");
}

/* Parses the fence from the record sets in reader->fences, and stores it in the reading that is
 * being built (reader->now). The fence is reported even if the records can't be changed, for
 * example because one is missing. */
static enum error_code take_fence_snapshot(struct route53_reader *reader, struct error *error) {
    struct driver_reading *now = &reader->now;
    struct error refused = {0};
    now->fence_present = reader->fences->count > 0;
    if (now->fence_present &&
        zone_fence_read(reader->fences, now->fence, now->fence_form, &refused) != ERROR_OK) {
        reader->refused = refused;
        now->fence_present = false;
    }
    return refused.code == ERROR_NO_MEMORY ? error_set(error, refused.code, "%s", refused.message)
                                           : ERROR_OK;
}

/* Adds a record set to `records`, and describes it in `summary`. The copy is shallow, so the set's
 * values still belong to the reader. */
static enum error_code keep_record(const struct zone_record *record, struct zone_records *records,
                                   struct buffer *summary, struct error *error) {
    if (records->count == DRIVER_RECORD_MAX) {
        return error_set(error, ERROR_LIMIT, "more than %d record sets", DRIVER_RECORD_MAX);
    }
    buffer_append_text(summary, records->count == 0 ? "" : ", ");
    zone_record_describe(record, summary);
    records->items[records->count++] = *record;
    return ERROR_OK;
}

static enum error_code take_snapshot(struct route53_reader *reader, struct error *error) {
    memset(&reader->now, 0, sizeof reader->now);
    struct zone_records *records = zone_records_create();
    enum error_code code = take_fence_snapshot(reader, error);
    struct buffer summary = {0};
    for (uint32_t i = 0; i < reader->record_count && code == ERROR_OK; i++) {
        const struct wanted_record *wanted = &reader->records[i];
        reader->now.zone.ttl_is_shared |= (uint32_t)wanted->ttl_is_shared << i;
        if (!wanted->found || wanted->is_half != wanted->has_second) {
            if (reader->refused.code == ERROR_OK) {
                describe_missing(reader, wanted);
            }
            continue;
        }
        code = keep_record(&wanted->record, records, &summary, error);
        if (code == ERROR_OK && wanted->has_second) {
            code = keep_record(&wanted->second, records, &summary, error);
        }
    }
    if (code == ERROR_OK && reader->refused.code == ERROR_OK &&
        zone_records_to_blob(records, &reader->now.state, &reader->refused) == ERROR_NO_MEMORY) {
        code = error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    reader->now.obstacle =
        reader->refused.code == ERROR_OK ? MARKED_EMPTY : error_marked(&reader->refused);
    (void)snprintf(reader->now.summary, sizeof reader->now.summary, "%s",
                   summary.data == NULL ? "" : summary.data);
    (void)text_clean(reader->now.summary);
    buffer_finish(&summary);
    /* Free only the list. Its records are shallow copies, and their values still belong to the
     * reader. */
    free(records);
    return code;
}

static bool is_same_snapshot(const struct driver_reading *a, const struct driver_reading *b) {
    return a->fence_present == b->fence_present && strcmp(a->fence_form, b->fence_form) == 0 &&
           strcmp(a->obstacle.whole, b->obstacle.whole) == 0 &&
           a->state.size_bytes == b->state.size_bytes &&
           memcmp(a->state.bytes, b->state.bytes, a->state.size_bytes) == 0;
}

static void begin_pass(struct route53_reader *reader) {
    reader->pages = 0;
    reader->continued = false;
    for (uint32_t i = 0; i < reader->name_count; i++) {
        reader->names[i].done = false;
        drop_records(reader, i);
    }
    reader->refused = (struct error){0};
}

/* Ends a "pass", which is one round of fetching the fence and all of the target's records. Sets
 * *ret_done to true if the result is consistent: either it all came from a single reply, or it
 * equals the result of the previous pass. Otherwise begins another pass, or fails if there have
 * been too many. */
static enum error_code end_pass(struct route53_reader *reader, bool *ret_done,
                                struct error *error) {
    enum error_code code = take_snapshot(reader, error);
    if (code != ERROR_OK) {
        return code;
    }
    bool done = reader->pages == 1 ||
                (reader->passes > 0 && is_same_snapshot(&reader->now, &reader->before));
    reader->passes++;
    if (!done && reader->passes == ROUTE53_PASS_MAX) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "zone %-s keeps changing: no two of %d listings agree",
                         reader->target->spec.id, ROUTE53_PASS_MAX);
    }
    if (!done) {
        reader->before = reader->now;
        begin_pass(reader);
    }
    *ret_done = done;
    return ERROR_OK;
}

enum error_code route53_reader_take(struct route53_reader *reader,
                                    const struct route53_query *query,
                                    const struct route53_listing_part *page, bool *ret_done,
                                    struct error *error) {
    enum coverage coverages[NAME_COUNT_MAX] = {COVERS_NOTHING};
    uint32_t whole = 0;
    *ret_done = false;
    enum error_code code = find_coverages(reader, query, page, coverages, error);
    for (uint32_t i = 0; i < reader->name_count && code == ERROR_OK; i++) {
        whole += coverages[i] == COVERS_ALL;
    }
    if (whole == reader->name_count) {
        /* This one reply has all record sets of all wanted names, so it shows them at a single
         * moment. Discard what earlier replies supplied, and use only this reply. */
        begin_pass(reader);
    }
    if (code != ERROR_OK || !prepare_names(reader, query, coverages)) {
        return code;
    }
    code = store_sets(reader, page, coverages, error);
    if (code != ERROR_OK) {
        return code;
    }
    reader->pages++;
    mark_done(reader, page, coverages);
    for (uint32_t i = 0; i < reader->name_count; i++) {
        if (!reader->names[i].done) {
            return reader->pages < ROUTE53_PAGE_MAX
                       ? ERROR_OK
                       : error_set(error, ERROR_LIMIT, "zone %s: more than %d pages",
                                   reader->target->spec.id, ROUTE53_PAGE_MAX);
        }
    }
    return end_pass(reader, ret_done, error);
}

void route53_reader_result(const struct route53_reader *reader, struct driver_reading *reading) {
    enum target_sync sync = reading->sync;
    *reading = reader->now;
    reading->sync = sync;
}
