/* Pages of a zone's listing. Each record set that is taken can be written back word for word, a
 * list of them has one canonical form, and a read over pages ends. Pages are separated by NUL. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "fuzz.h"
#include "reader.h"

#define ROUNDS_MAX 16 /* of asking; a page that is not there is answered with the last one */

static void check_record(const struct zone_record *record) {
    struct buffer once, twice;
    struct xml_document document;
    struct zone_record again;
    struct error error;
    buffer_init(&once, 0);
    buffer_init(&twice, 0);
    assert(zone_record_write(record, &once));
    assert(xml_parse(once.data, once.size_bytes, &document, &error) == ERROR_OK);
    assert(zone_record_read(&document, xml_root(&document), &again, &error) == ERROR_OK);
    assert(zone_record_write(&again, &twice));
    assert(text_equal(once.data, twice.data));
    buffer_clear(&once);
    zone_record_describe(record, &once);
    zone_record_finish(&again);
    xml_finish(&document);
    buffer_finish(&once);
    buffer_finish(&twice);
}

/* Takes the records over. */
static void check_list(struct zone_records *records) {
    static struct blob once, twice;
    struct zone_records *again = NULL;
    struct error error;
    if (records->count > 0 && zone_records_to_blob(records, &once, &error) == ERROR_OK &&
        zone_records_from_blob(&once, &again, &error) == ERROR_OK) {
        assert(again->count == records->count);
        assert(zone_records_to_blob(again, &twice, &error) == ERROR_OK);
        assert(once.size_bytes == twice.size_bytes);
        assert(memcmp(once.bytes, twice.bytes, once.size_bytes) == 0);
        zone_records_destroy(again);
    }
    zone_records_destroy(records);
}

/* Whatever stands in a fence's place can be told and taken away again. */
static void check_fence(struct zone_records *records) {
    struct zone_records *again = NULL;
    struct error error;
    char fence[2][DRIVER_FENCE_MAX];
    char form[2][DRIVER_FENCE_FORM_MAX];
    if (records->count == 0 || zone_fence_read(records, fence[0], form[0], &error) != ERROR_OK) {
        return;
    }
    assert(driver_fence_is_valid(fence[0]));
    enum error_code code = zone_fence_sets(form[0], &again, &error);
    assert(code == ERROR_OK);
    code = zone_fence_read(again, fence[1], form[1], &error);
    assert(code == ERROR_OK && text_equal(fence[0], fence[1]) && text_equal(form[0], form[1]));
    zone_records_destroy(again);
}

static void check_sets(const struct route53_listing_part *page) {
    struct zone_records *records = zone_records_create();
    struct error error;
    assert(records != NULL);
    const struct xml_node *set = xml_first_child(&page->document, page->sets);
    for (; set != NULL && records->count < DRIVER_RECORD_MAX;
         set = xml_next(&page->document, set)) {
        struct zone_record *record = &records->items[records->count];
        fuzz_taint(record, sizeof *record);
        if (zone_record_read(&page->document, set, record, &error) != ERROR_OK) {
            assert(fuzz_is_tainted(record, sizeof *record));
            continue;
        }
        records->count++;
        check_record(record);
    }
    check_fence(records);
    check_list(records);
}

static void make_target(struct zone_target *target) {
    static const char *const keys[][3] = {{"nocturnal.com", "A", ""},
                                          {"*.nocturnal.com", "CNAME", ""},
                                          {"w.nocturnal.com", "A", "a"}};
    *target = (struct zone_target){
        .service = "web", .spec.id = "Z1", .spec.fence_name = "_noctua-web.nocturnal.com"};
    for (size_t i = 0; i < ARRAY_LENGTH(keys); i++) {
        struct driver_record_key *key = &target->records[target->record_count++];
        (void)TEXT_COPY(key->name, keys[i][0]);
        (void)TEXT_COPY(key->type, keys[i][1]);
        (void)TEXT_COPY(key->set_identifier, keys[i][2]);
    }
}

/* Whatever the zone holds, a survey ends, and its findings are lines of text. */
static void check_survey(const struct route53_listing_part *page) {
    static const struct spec_record records[] = {
        {.name = "nocturnal.com",
         .type = "A",
         .kind = RECORD_ALIAS,
         .value = {{"e.nocturnal.com", "Z1", ""}, {"w.nocturnal.com", "Z1", ""}}},
        {.name = "*.nocturnal.com",
         .type = "CNAME",
         .kind = RECORD_CNAME,
         .value = {{"a.nocturnal.com", "", ""}, {"b.example.org", "", ""}}},
    };
    static struct state state;
    static struct zone_target target;
    static struct driver_reading reading = {.obstacle = MARKED_OF("no state was read")};
    struct spec_service *service = &state.spec.services[0];
    state.spec.region_count = 2;
    state.spec.service_count = service->zone_count = service->target_count = 1;
    service->targets[0] = 1;
    service->record_count = ARRAY_LENGTH(records);
    memcpy(service->records, records, sizeof records);
    (void)TEXT_COPY(service->zones[0].id, "Z1");
    struct zone_listing listing = {.count = 0};
    struct zone_apex apex = {.name = ""};
    struct name_findings findings = {.count = 0};
    struct zone_questions questions;
    route53_listing_take(&listing, &target, &(const struct route53_query){.name = ""}, page);
    reading.zone.listing = &listing;
    zone_survey(&(const struct zone_view){&state, 0, 0, &target, &reading}, &apex, &findings,
                &questions);
    for (uint32_t i = 0; i < findings.count; i++) {
        assert(text_is_line(findings.items[i].words));
    }
    reading.zone.listing = NULL;
    zone_listing_finish(&listing);
}

/* The next page of the input, or the last one again. */
static enum error_code next_page(const uint8_t **data, size_t *size,
                                 struct route53_listing_part *page, struct error *error) {
    const uint8_t *end = memchr(*data, '\0', *size);
    size_t length = end == NULL ? *size : (size_t)(end - *data);
    enum error_code code = route53_read_listing_part((const char *)*data, length, page, error);
    if (end != NULL) {
        *data += length + 1;
        *size -= length + 1;
    }
    return code;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct zone_target target;
    static struct driver_reading reading;
    struct route53_reader *reader = NULL;
    struct error error;
    make_target(&target);
    assert(route53_reader_create(&target, &reader, &error) == ERROR_OK);
    bool done = false;
    enum error_code code = ERROR_OK;
    for (unsigned i = 0; i < ROUNDS_MAX && code == ERROR_OK && !done && size > 0; i++) {
        struct route53_query query;
        struct route53_listing_part page;
        route53_reader_next(reader, &query);
        assert(query.name[0] != '\0');
        fuzz_taint(&page, sizeof page);
        code = next_page(&data, &size, &page, &error);
        if (code != ERROR_OK) {
            assert(fuzz_is_tainted(&page, sizeof page));
            break;
        }
        if (i == 0) {
            check_sets(&page);
            check_survey(&page);
        }
        code = route53_reader_take(reader, &query, &page, &done, &error);
        route53_listing_part_finish(&page);
    }
    if (done) {
        route53_reader_result(reader, &reading);
        assert(!reading.fence_present || driver_fence_is_valid(reading.fence));
        assert(fuzz_is_utf8(reading.summary));
    }
    route53_reader_destroy(reader);
    return 0;
}
