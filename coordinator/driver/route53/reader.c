#include "reader.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aws/text.h"
#include "base/text.h"

enum { NAME_COUNT_MAX = DRIVER_RECORD_MAX + 1 }; /* the records' and the fence's */

struct wanted_name {
    char text[ZONE_NAME_SIZE];
    bool done; /* in this pass: all of its sets were seen */
};

struct wanted_record {
    uint32_t name; /* place in names */
    bool found;    /* in this pass */
    struct zone_record record;
    bool is_half, has_second; /* a failover pair stands in place of a simple record */
    struct zone_record second;
    bool ttl_is_shared;     /* in this pass: there are weighted sets of it that nobody wants */
    bool traffic_is_shared; /* ... and one has a weight above 0 */
    char instead[96];       /* "a weighted record, set blue": what has its name, in this pass */
};

struct snapshot {
    bool fence_present;
    char fence[DRIVER_FENCE_MAX];
    char fence_form[DRIVER_FENCE_FORM_MAX];
    struct driver_blob state;
    char obstacle[256];
};

struct route53_reader {
    const struct zone_target *target;
    struct wanted_name names[NAME_COUNT_MAX];
    uint32_t name_count;
    struct wanted_record records[DRIVER_RECORD_MAX];
    uint32_t record_count;
    uint32_t fence_name;         /* place in names */
    struct zone_records *fences; /* in this pass: whatever stands in the fence's place */
    struct error refused;        /* in this pass: a set that no change could write back */
    bool continued;              /* of one name there was a part, and this brings the next: */
    struct route53_query continuation;
    uint32_t pages, passes; /* that were of use to this pass; finished ones */
    struct snapshot now, before;
    char summary[256];
};

static const char *wanted_type(const struct route53_reader *reader, uint32_t i) {
    return reader->target->records[i].type;
}

static const char *wanted_identifier(const struct route53_reader *reader, uint32_t i) {
    return reader->target->records[i].set_identifier;
}

/* The order of a listing is by labels from the right; only used to begin where one page is likely
 * to hold everything. */
static int compare_names(const char *a, const char *b) {
    size_t left = strlen(a), right = strlen(b);
    while (left > 0 && right > 0) {
        unsigned char x = (unsigned char)a[--left], y = (unsigned char)b[--right];
        if (x != y) {
            /* Inside a label the first difference from the left would count; near enough. */
            return x == '.' ? -1 : y == '.' ? 1 : x < y ? -1 : 1;
        }
    }
    return left == right ? 0 : left < right ? -1 : 1;
}

static enum error_code add_name(struct route53_reader *reader, const char *name,
                                uint32_t *ret_place, struct error *error) {
    char canonical[ZONE_NAME_SIZE];
    enum error_code code = zone_name_canonicalize(name, canonical, error);
    if (code != ERROR_OK) {
        return code;
    }
    uint32_t at = 0;
    while (at < reader->name_count && strcmp(reader->names[at].text, canonical) != 0) {
        at++;
    }
    if (at == reader->name_count) {
        memcpy(reader->names[at].text, canonical, sizeof canonical);
        reader->name_count++;
    }
    *ret_place = at;
    return ERROR_OK;
}

static enum error_code add_record(struct route53_reader *reader, struct error *error) {
    uint32_t i = reader->record_count;
    uint32_t at = 0;
    enum error_code code = add_name(reader, reader->target->records[i].name, &at, error);
    if (code != ERROR_OK) {
        return code;
    }
    bool twice = at == reader->fence_name && zone_is_in_place_of_fence(wanted_type(reader, i));
    for (uint32_t j = 0; j < i; j++) {
        twice = twice || (reader->records[j].name == at &&
                          strcmp(wanted_type(reader, j), wanted_type(reader, i)) == 0 &&
                          strcmp(wanted_identifier(reader, j), wanted_identifier(reader, i)) == 0);
    }
    if (twice) {
        return error_set(error, ERROR_INVALID, "record %.150s %s %.50s is named twice",
                         reader->names[at].text, wanted_type(reader, i),
                         wanted_identifier(reader, i));
    }
    reader->records[i].name = at;
    reader->record_count++;
    return ERROR_OK;
}

enum error_code route53_reader_create(const struct zone_target *target,
                                      struct route53_reader **ret_reader, struct error *error) {
    if (target->record_count > DRIVER_RECORD_MAX) {
        return error_set(error, ERROR_LIMIT, "more than %d records", DRIVER_RECORD_MAX);
    }
    struct route53_reader *reader = calloc(1, sizeof *reader);
    if (reader == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    reader->target = target;
    reader->fences = zone_records_create();
    enum error_code code =
        reader->fences == NULL
            ? error_set(error, ERROR_NO_MEMORY, "out of memory")
            : add_name(reader, target->spec.fence_name, &reader->fence_name, error);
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
    wanted->ttl_is_shared = false;
    wanted->traffic_is_shared = false;
    wanted->instead[0] = '\0';
    if (wanted->found) {
        zone_record_finish(&wanted->record);
        wanted->found = false;
    }
    if (wanted->has_second) {
        zone_record_finish(&wanted->second);
        wanted->has_second = false;
    }
    wanted->is_half = false;
}

static void drop_fences(struct route53_reader *reader) {
    while (reader->fences->count > 0) {
        zone_record_finish(&reader->fences->items[--reader->fences->count]);
    }
}

static void drop_records(struct route53_reader *reader, uint32_t name) {
    if (name == reader->fence_name) {
        drop_fences(reader);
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

/* One that can't be written back stands against every change, and hides nothing else. */
static enum error_code read_set(struct route53_reader *reader, const struct route53_page *page,
                                const struct xml_node *set, struct zone_record *ret_record,
                                bool *ret_read, struct error *error) {
    struct error refused;
    enum error_code code = zone_record_read(&page->document, set, ret_record, &refused);
    *ret_read = code == ERROR_OK;
    if (code == ERROR_UNSUPPORTED || code == ERROR_LIMIT) {
        reader->refused = refused;
        return ERROR_OK;
    }
    return code == ERROR_OK ? code : error_set(error, code, "%s", refused.message);
}

static enum error_code take_fence(struct route53_reader *reader, const struct route53_page *page,
                                  const struct xml_node *set, struct error *error) {
    struct zone_records *fences = reader->fences;
    bool read = false;
    if (fences->count == DRIVER_RECORD_MAX) {
        (void)error_set(&reader->refused, ERROR_LIMIT,
                        "more than %d record sets stand in the place of the fence",
                        DRIVER_RECORD_MAX);
        return ERROR_OK;
    }
    enum error_code code = read_set(reader, page, set, &fences->items[fences->count], &read, error);
    fences->count += read;
    return code;
}

/* How Route 53 chooses among the sets of one name, by the element that says so. */
static const struct routing {
    const char *element, *kind;
    bool supported;
} routings[] = {
    {"Weight", "a weighted", true},
    {"Failover", "a failover", true},
    {"Region", "a latency", false},
    {"GeoLocation", "a geolocation", false},
    {"GeoProximityLocation", "a geoproximity", false},
    {"CidrRoutingConfig", "an IP-based", false},
    {"MultiValueAnswer", "a multivalue", false},
    {"TrafficPolicyInstanceId", "a traffic policy", false},
};

static const struct routing *find_routing(const struct route53_page *page,
                                          const struct xml_node *set) {
    static const struct routing simple = {"", "a simple", true};
    for (size_t i = 0; i < ARRAY_LENGTH(routings); i++) {
        if (xml_child(&page->document, set, routings[i].element) != NULL) {
            return &routings[i];
        }
    }
    return &simple;
}

static enum error_code refuse_routing(struct route53_reader *reader, uint32_t name,
                                      const char *type, const struct routing *routing) {
    (void)error_set(&reader->refused, ERROR_UNSUPPORTED,
                    "record %.120s %.8s is %s record, which is not supported: make it a simple, "
                    "weighted or failover one",
                    reader->names[name].text, type, routing->kind);
    return ERROR_OK;
}

/* The set has the name of a wanted record, and isn't it. */
static void note_instead(struct wanted_record *wanted, const char *type,
                         const struct routing *routing, const char *identifier) {
    bool is_cname = strcmp(type, "CNAME") == 0;
    if (wanted->instead[0] == '\0') {
        (void)snprintf(wanted->instead, sizeof wanted->instead, "%s %s%s%.40s", routing->kind,
                       is_cname ? "CNAME" : "record", identifier[0] == '\0' ? "" : ", set ",
                       identifier);
        (void)text_clean(wanted->instead);
    }
}

/* One record of a pair, whichever comes first. */
static enum error_code take_half(struct route53_reader *reader, const struct route53_page *page,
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

/* Keeps the set if it is a wanted one. `name`: place in names. */
static enum error_code take_set(struct route53_reader *reader, const struct route53_page *page,
                                const struct xml_node *set, uint32_t name, struct error *error) {
    const char *type = xml_child_text(&page->document, set, "Type");
    const char *identifier = xml_child_text(&page->document, set, "SetIdentifier");
    if (name == reader->fence_name && type != NULL && zone_is_in_place_of_fence(type)) {
        return take_fence(reader, page, set, error);
    }
    identifier = identifier == NULL ? "" : identifier;
    const struct routing *routing = find_routing(page, set);
    for (uint32_t i = 0; i < reader->record_count; i++) {
        struct wanted_record *wanted = &reader->records[i];
        if (wanted->name != name || type == NULL) {
            continue;
        }
        bool of_type = strcmp(wanted_type(reader, i), type) == 0;
        if (of_type && !routing->supported) {
            return refuse_routing(reader, name, type, routing);
        }
        if (of_type && wanted_identifier(reader, i)[0] == '\0' &&
            xml_child(&page->document, set, "Failover") != NULL) {
            note_instead(wanted, type, routing, identifier);
            return take_half(reader, page, set, wanted, error);
        }
        if (!of_type || strcmp(wanted_identifier(reader, i), identifier) != 0) {
            if (of_type || strcmp(type, "CNAME") == 0) {
                note_instead(wanted, type, routing, identifier);
            }
            continue;
        }
        if (wanted->found) {
            return error_set(error, ERROR_PROTOCOL, "record %.150s %s is listed twice",
                             reader->names[name].text, type);
        }
        return read_set(reader, page, set, &wanted->record, &wanted->found, error);
    }
    const char *weight = xml_child_text(&page->document, set, "Weight");
    for (uint32_t i = 0; i < reader->record_count; i++) {
        struct wanted_record *wanted = &reader->records[i];
        if (wanted->name == name && type != NULL && strcmp(wanted_type(reader, i), type) == 0 &&
            identifier[0] != '\0') {
            wanted->ttl_is_shared = true;
            wanted->traffic_is_shared =
                wanted->traffic_is_shared || (weight != NULL && strcmp(weight, "0") != 0);
        }
    }
    return ERROR_OK;
}

/* How much of a name's sets a page has. */
enum coverage {
    COVERS_NOTHING, /* ... that can be used alone */
    COVERS_PART,    /* from the first on, or from where the reader was; more follow */
    COVERS_REST,    /* from where the reader was */
    COVERS_ALL,     /* all of them, or it shows that there is none */
};

static bool is_same_query(const struct route53_query *a, const struct route53_query *b) {
    return strcmp(a->name, b->name) == 0 && strcmp(a->type, b->type) == 0 &&
           strcmp(a->identifier, b->identifier) == 0;
}

static enum coverage find_coverage(const struct route53_reader *reader, uint32_t name,
                                   const struct route53_query *query,
                                   const struct route53_page *page, bool listed) {
    bool whole_zone = query->name[0] == '\0' && !page->truncated;
    bool asked = strcmp(query->name, reader->names[name].text) == 0;
    bool goes_on = page->truncated && strcmp(page->next_name, reader->names[name].text) == 0;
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

/* The place of a set's name; name_count: nobody wants it. */
static enum error_code find_name(const struct route53_reader *reader,
                                 const struct route53_page *page, const struct xml_node *set,
                                 uint32_t *ret_name, struct error *error) {
    const char *name = xml_child_text(&page->document, set, "Name");
    char canonical[ZONE_NAME_SIZE];
    if (name == NULL || zone_name_canonicalize(name, canonical, NULL) != ERROR_OK) {
        return error_set(error, ERROR_PROTOCOL, "a record set without a name");
    }
    uint32_t i = 0;
    while (i < reader->name_count && strcmp(reader->names[i].text, canonical) != 0) {
        i++;
    }
    *ret_name = i;
    return ERROR_OK;
}

static enum error_code find_coverages(const struct route53_reader *reader,
                                      const struct route53_query *query,
                                      const struct route53_page *page,
                                      enum coverage ret[NAME_COUNT_MAX], struct error *error) {
    bool listed[NAME_COUNT_MAX + 1] = {false};
    const struct xml_node *set = xml_first_child(&page->document, page->sets);
    for (; set != NULL; set = xml_next(&page->document, set)) {
        uint32_t name = 0;
        enum error_code code = find_name(reader, page, set, &name, error);
        if (code != ERROR_OK) {
            return code;
        }
        listed[name] = true;
    }
    for (uint32_t i = 0; i < reader->name_count; i++) {
        ret[i] = find_coverage(reader, i, query, page, listed[i]);
    }
    return ERROR_OK;
}

static enum error_code take_sets(struct route53_reader *reader, const struct route53_page *page,
                                 const enum coverage coverages[NAME_COUNT_MAX],
                                 struct error *error) {
    const struct xml_node *set = xml_first_child(&page->document, page->sets);
    for (; set != NULL; set = xml_next(&page->document, set)) {
        uint32_t name = 0;
        enum error_code code = find_name(reader, page, set, &name, error);
        if (code == ERROR_OK && name < reader->name_count && !reader->names[name].done &&
            coverages[name] != COVERS_NOTHING) {
            code = take_set(reader, page, set, name, error);
        }
        if (code != ERROR_OK) {
            return code;
        }
    }
    return ERROR_OK;
}

/* Makes room for what a page has of the names that aren't done yet. False: it has nothing. */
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
            drop_records(reader, i); /* a part that another page had of it */
        }
        of_use = true;
    }
    return of_use;
}

/* Which names are through, now that this page is in. */
static void mark_done(struct route53_reader *reader, const struct route53_page *page,
                      const enum coverage coverages[NAME_COUNT_MAX]) {
    for (uint32_t i = 0; i < reader->name_count; i++) {
        struct wanted_name *name = &reader->names[i];
        if (name->done || coverages[i] == COVERS_NOTHING) {
            continue;
        }
        name->done = coverages[i] != COVERS_PART;
        if (!name->done) {
            reader->continued = true;
            (void)TEXT_COPY(reader->continuation.name, page->next_name);
            (void)TEXT_COPY(reader->continuation.type, page->next_type);
            (void)TEXT_COPY(reader->continuation.identifier, page->next_identifier);
        } else if (strcmp(reader->continuation.name, name->text) == 0) {
            reader->continued = false;
        }
    }
}

static void describe_missing(struct route53_reader *reader, uint32_t i) {
    const struct wanted_record *wanted = &reader->records[i];
    const char *identifier = wanted_identifier(reader, i);
    bool is_other = wanted->instead[0] != '\0';
    (void)error_set(
        &reader->refused, ERROR_NOT_FOUND, "record %.120s %s%s%.40s is not in zone %.40s%s%s: %s",
        reader->names[wanted->name].text, wanted_type(reader, i), identifier[0] == '\0' ? "" : " ",
        identifier, reader->target->spec.id, is_other ? ", where there is " : "", wanted->instead,
        is_other ? "make the spec and the zone agree" : "create it there");
}

/* The fence is known whatever the records are. */
static enum error_code take_fence_snapshot(struct route53_reader *reader, struct error *error) {
    struct snapshot *now = &reader->now;
    struct error refused = {ERROR_OK, ""};
    now->fence_present = reader->fences->count > 0;
    if (now->fence_present &&
        zone_fence_read(reader->fences, now->fence, now->fence_form, &refused) != ERROR_OK) {
        reader->refused = refused;
        now->fence_present = false;
    }
    return refused.code == ERROR_NO_MEMORY ? error_set(error, refused.code, "%s", refused.message)
                                           : ERROR_OK;
}

static enum error_code keep_record(const struct zone_record *record, struct zone_records *records,
                                   struct buffer *summary, struct error *error) {
    if (records->count == DRIVER_RECORD_MAX) {
        return error_set(error, ERROR_LIMIT, "more than %d record sets", DRIVER_RECORD_MAX);
    }
    enum error_code code = zone_record_copy(record, &records->items[records->count], error);
    if (code == ERROR_OK) {
        buffer_append_text(summary, records->count == 0 ? "" : ", ");
        records->count++;
        zone_record_describe(record, summary);
    }
    return code;
}

static enum error_code take_snapshot(struct route53_reader *reader, struct error *error) {
    memset(&reader->now, 0, sizeof reader->now);
    struct zone_records *records = zone_records_create();
    if (records == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    enum error_code code = take_fence_snapshot(reader, error);
    struct buffer summary;
    buffer_init(&summary, 0);
    for (uint32_t i = 0; i < reader->record_count && code == ERROR_OK; i++) {
        const struct wanted_record *wanted = &reader->records[i];
        if (!wanted->found || wanted->is_half != wanted->has_second) {
            if (reader->refused.code == ERROR_OK) {
                describe_missing(reader, i);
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
    (void)snprintf(reader->now.obstacle, sizeof reader->now.obstacle, "%s",
                   reader->refused.code == ERROR_OK ? "" : reader->refused.message);
    (void)snprintf(reader->summary, sizeof reader->summary, "%s",
                   summary.data == NULL ? "" : summary.data);
    (void)text_clean(reader->summary);
    buffer_finish(&summary);
    zone_records_destroy(records);
    return code;
}

static bool is_same(const struct snapshot *a, const struct snapshot *b) {
    return a->fence_present == b->fence_present && strcmp(a->fence_form, b->fence_form) == 0 &&
           strcmp(a->obstacle, b->obstacle) == 0 && a->state.size_bytes == b->state.size_bytes &&
           memcmp(a->state.bytes, b->state.bytes, a->state.size_bytes) == 0;
}

static void begin_pass(struct route53_reader *reader) {
    reader->pages = 0;
    reader->continued = false;
    for (uint32_t i = 0; i < reader->name_count; i++) {
        reader->names[i].done = false;
    }
    for (uint32_t i = 0; i < reader->record_count; i++) {
        drop_record(&reader->records[i]);
    }
    drop_fences(reader);
    reader->refused = (struct error){ERROR_OK, ""};
}

static enum error_code end_pass(struct route53_reader *reader, bool *ret_done,
                                struct error *error) {
    enum error_code code = take_snapshot(reader, error);
    if (code != ERROR_OK) {
        return code;
    }
    bool done =
        reader->pages == 1 || (reader->passes > 0 && is_same(&reader->now, &reader->before));
    reader->passes++;
    if (!done && reader->passes == ROUTE53_PASS_MAX) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "zone %s keeps changing: no two of %d listings agree",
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
                                    const struct route53_page *page, bool *ret_done,
                                    struct error *error) {
    enum coverage coverages[NAME_COUNT_MAX] = {COVERS_NOTHING};
    uint32_t whole = 0;
    *ret_done = false;
    enum error_code code = find_coverages(reader, query, page, coverages, error);
    for (uint32_t i = 0; i < reader->name_count && code == ERROR_OK; i++) {
        whole += coverages[i] == COVERS_ALL;
    }
    if (whole == reader->name_count) {
        begin_pass(reader); /* one page, one moment: it needs no other */
    }
    if (code != ERROR_OK || !prepare_names(reader, query, coverages)) {
        return code;
    }
    code = take_sets(reader, page, coverages, error);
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
    reading->fence_present = reader->now.fence_present;
    memcpy(reading->fence, reader->now.fence, sizeof reading->fence);
    memcpy(reading->fence_form, reader->now.fence_form, sizeof reading->fence_form);
    memcpy(reading->obstacle, reader->now.obstacle, sizeof reading->obstacle);
    reading->state = reader->now.state;
    reading->zone.ttl_is_shared = 0;
    reading->zone.traffic_is_shared = 0;
    for (uint32_t i = 0; i < reader->record_count; i++) {
        reading->zone.ttl_is_shared |= (uint32_t)reader->records[i].ttl_is_shared << i;
        reading->zone.traffic_is_shared |= (uint32_t)reader->records[i].traffic_is_shared << i;
    }
    memcpy(reading->summary, reader->summary, sizeof reading->summary);
}
