/* The example spec and the example replica set of group.h. */
#include "group.h"

#include <assert.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

struct spec *spec_example(void) {
    struct spec *spec = allocate_zeroed(sizeof *spec);
    static const char *const regions[] = {"us-east-1", "us-west-2", "eu-west-1"};
    for (uint32_t r = 0; r < 3; r++) {
        (void)TEXT_COPY(spec->regions[r].name, regions[r]);
        spec->regions[r].role = r == EU ? REGION_WITNESS : REGION_SERVE;
    }
    spec->region_count = 3;
    spec->service_count = 1;
    struct spec_service *service = &spec->services[0];
    (void)TEXT_COPY(service->name, "nocturnal");
    (void)TEXT_COPY(service->owner, "platform");
    service->mode = MODE_AUTO;
    service->home = EAST;
    service->targets[0] = WEST;
    service->target_count = 1;
    struct spec_check *check = &service->checks[0];
    (void)TEXT_COPY(check->name, "api");
    (void)TEXT_COPY(check->url[EAST], "http://east/health");
    (void)TEXT_COPY(check->url[WEST], "http://west/health");
    check->expect[0] = (struct status_range){200, 399};
    check->expect_count = 1;
    check->interval_ms = 1000;
    check->timeout_ms = 500;
    check->fall = 3;
    check->rise = 2;
    check->critical = true;
    service->check_count = 1;
    (void)TEXT_COPY(service->zones[0].id, "Z1");
    (void)TEXT_COPY(service->zones[0].fence_name, "_noctua-nocturnal.nocturnal.com");
    service->zone_count = 1;
    struct spec_record *record = &service->records[0];
    (void)TEXT_COPY(record->name, "nocturnal.com");
    (void)TEXT_COPY(record->type, "A");
    record->kind = RECORD_VALUES;
    (void)TEXT_COPY(record->value[EAST].text, "192.0.2.1");
    (void)TEXT_COPY(record->value[WEST].text, "192.0.2.2");
    service->record_count = 1;
    service->policy = (struct spec_policy){.confirm_ms = 30000,
                                           .cooldown_ms = 1800000,
                                           .max_moves = 2,
                                           .max_moves_window_ms = 86400000};
    return spec;
}

void spec_make_zone_own(struct spec_zone *zone) {
    (void)TEXT_COPY(zone->id, "nocturnal.com");
    (void)TEXT_COPY(zone->server, "10.2.0.53:53");
    (void)TEXT_COPY(zone->server_region, "eu-west-1");
    (void)TEXT_COPY(zone->key, "file:noctua.key");
}

void spec_add_latch(struct spec *spec) {
    struct spec_latch *latch = &spec->services[0].latch;
    latch->region = WEST;
    (void)TEXT_COPY(latch->bucket.id, "latch");
    (void)TEXT_COPY(latch->bucket.fence_name, "latch.s3.us-west-2.amazonaws.com");
}

uint32_t spec_add_service(struct spec *spec, const char *name) {
    assert(spec->service_count < SERVICE_MAX);
    struct spec_service *service = &spec->services[spec->service_count];
    *service = spec->services[0];
    memset(service->capacity, 0, sizeof service->capacity);
    service->capacity_count = 0;
    (void)TEXT_COPY(service->name, name);
    (void)TEXT_COPY(service->zones[0].fence_name, "_noctua-");
    memcpy(service->zones[0].fence_name + strlen("_noctua-"), name, strlen(name) + 1);
    return spec->service_count++;
}

uint32_t spec_add_region(struct spec *spec, const char *name) {
    assert(spec->region_count < REGION_MAX);
    uint32_t r = spec->region_count++;
    (void)TEXT_COPY(spec->regions[r].name, name);
    spec->regions[r].role = REGION_SERVE;
    struct spec_service *service = &spec->services[0];
    service->targets[service->target_count++] = r;
    (void)TEXT_COPY(service->records[0].value[r].text, "192.0.2.9");
    return r;
}

struct spec_capacity *spec_add_capacity(struct spec *spec, const char *name) {
    struct spec_service *service = &spec->services[0];
    struct spec_capacity *capacity = &service->capacity[service->capacity_count++];
    *capacity = (struct spec_capacity){
        .kind = KIND_KUBERNETES, .minimum = 1, .enough_percent = 50, .ready_within_ms = 180000};
    (void)text_copy(capacity->name, sizeof capacity->name, name);
    (void)text_copy(capacity->settings, sizeof capacity->settings, name);
    return capacity;
}

void mongo_lose(struct mongo_facts *facts, uint32_t i, uint32_t age_ms) {
    struct mongo_member *member = &facts->members[i];
    member->answers = false;
    member->writable = false;
    member->state = MONGO_UNKNOWN;
    member->age_ms = age_ms;
    member->optime_age_ms = age_ms;
    if (facts->primary == member->id) {
        facts->primary_age_ms = age_ms;
    }
}

void mongo_lose_majority(struct mongo_facts *facts) {
    facts->config_committed = false;
    mongo_lose(facts, E1, 25000);
    mongo_lose(facts, E2, 25000);
    mongo_lose(facts, X1, 25000);
}

struct mongo_facts mongo_example(void) {
    static const struct {
        const char *host;
        uint32_t region, priority_milli;
    } members[] = {{"e1:27017", EAST, 2000},
                   {"e2:27017", EAST, 1000},
                   {"w1:27017", WEST, 1000},
                   {"w2:27017", WEST, 1000},
                   {"x1:27017", EU, 500}};
    struct mongo_facts facts = {.member_count = ARRAY_LENGTH(members),
                                .member_total = ARRAY_LENGTH(members),
                                .set_name = "rs0",
                                .config_version = 3,
                                .config_term = 7,
                                .config_committed = true,
                                .election_timeout_ms = 10000,
                                .heartbeat_ms = 2000,
                                .oplog_window_s = 86400,
                                .primary = 0,
                                .primary_age_ms = 500,
                                .primary_term = 7,
                                .write_age_ms = 1000,
                                .write_took_ms = 3,
                                .write_rate_milli = 130850};
    for (uint32_t i = 0; i < facts.member_count; i++) {
        struct mongo_member *member = &facts.members[i];
        *member = (struct mongo_member){.id = i,
                                        .region = members[i].region,
                                        .priority_milli = members[i].priority_milli,
                                        .votes = true,
                                        .answers = true,
                                        .writable = i == 0,
                                        .state = i == 0 ? MONGO_PRIMARY : MONGO_SECONDARY,
                                        .age_ms = 500,
                                        .term = 7,
                                        .optime = {7, 1000, 5, 1000400},
                                        .optime_age_ms = 500,
                                        .rollback_age_ms = MONGO_AGE_NEVER,
                                        .config_version = 3,
                                        .config_term = 7,
                                        .sync_source = i == 0 ? NONE_INDEX : 0,
                                        .version = 404};
        (void)TEXT_COPY(member->host, members[i].host);
    }
    return facts;
}
