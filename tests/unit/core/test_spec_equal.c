/* Comparing and copying specs. Two services are compared by their fields, and never by padding or
 * by unused elements. */
#include "apply/apply.h"
#include "core_test.h"

/* Two of each array used, every text full, so that each byte that counts is in use. */
static void fill(struct spec *spec) {
    memset(spec, 'a', sizeof *spec);
    spec->region_count = 2;
    spec->service_count = 1;
    struct spec_service *service = &spec->services[0];
    service->target_count = 1;
    service->check_count = 2;
    service->zone_count = 2;
    service->record_count = 2;
    service->capacity_count = 2;
    service->database_count = 2;
#define END(text) (text)[sizeof(text) - 1] = '\0'
    for (int i = 0; i < 2; i++) {
        struct spec_check *check = &service->checks[i];
        struct spec_record *record = &service->records[i];
        END(spec->regions[i].name), END(spec->regions[i].risk_group);
        END(check->name), END(check->match), END(check->ca_file), END(check->cert_file);
        END(check->key_file), END(check->server_name), END(check->headers), END(check->json);
        END(check->source.query), END(check->source.above), END(check->source.below);
        END(check->source.role), END(check->source.external_id);
        check->expect_count = 2;
        check->critical = check->keep_alive = check->insecure = true;
        END(service->zones[i].id), END(service->zones[i].role);
        END(service->zones[i].external_id), END(service->zones[i].fence_name);
        END(service->zones[i].server), END(service->zones[i].server_region);
        END(service->zones[i].key);
        END(record->name), END(record->type);
        END(service->capacity[i].name), END(service->capacity[i].settings);
        service->capacity[i].has_standby = true;
        END(service->databases[i].name), END(service->databases[i].program);
        for (int r = 0; r < REGION_MAX; r++) {
            END(check->url[r]);
            END(record->value[r].text), END(record->value[r].zone_id);
            END(record->value[r].set_identifier);
        }
    }
    END(service->name), END(service->owner), END(service->before_switch);
    service->policy.switchover_needs_dns = service->mongo.used = true;
    END(service->mongo.uri), END(service->mongo.credentials);
    END(service->mongo.region_tag), END(service->mongo.write_check);
    END(service->latch.bucket.id), END(service->latch.bucket.role);
    END(service->latch.bucket.external_id), END(service->latch.bucket.fence_name);
    END(service->latch.bucket.server), END(service->latch.bucket.server_region);
    END(service->latch.bucket.key);
    END(service->public_url.url), END(service->public_url.host), END(service->public_url.record);
    END(service->public_url.match), END(service->public_url.ca_file);
    service->public_url.expect_count = STATUS_RANGE_MAX;
}

/* Bytes of a struct that the comparison looks at, of those that `at` has. Each is flipped alone. */
static size_t count_felt(const struct spec *a, struct spec *b, void *at, size_t size) {
    size_t felt = 0;
    unsigned char *bytes = at;
    for (size_t i = 0; i < size; i++) {
        bytes[i] ^= 1;
        felt += !spec_service_is_unchanged(a, 0, b, 0);
        bytes[i] ^= 1;
    }
    return felt;
}

#define SIZE(type, field) sizeof(((struct type *)0)->field)

TEST(test_each_field_is_compared) {
    struct spec *a = malloc(sizeof *a);
    struct spec *b = malloc(sizeof *b);
    assert_non_null(a);
    assert_non_null(b);
    fill(a);
    *b = *a;
    assert_true(spec_service_is_unchanged(a, 0, b, 0));
    struct spec_service *s = &b->services[0];
    /* All of a struct but its padding, and but what lies behind its counts. */
    size_t check = sizeof(struct spec_check) -
                   SIZE(spec_check, url) * (REGION_MAX - 2) / REGION_MAX -
                   SIZE(spec_check, expect) / 2 - 1 /* padding behind three bools */;
    size_t record =
        sizeof(struct spec_record) - SIZE(spec_record, value) * (REGION_MAX - 2) / REGION_MAX;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(count_felt(a, b, &b->regions[i], sizeof b->regions[i]),
                         sizeof b->regions[i]);
        assert_int_equal(count_felt(a, b, &s->checks[i], sizeof s->checks[i]), check);
        assert_int_equal(count_felt(a, b, &s->zones[i], sizeof s->zones[i]), sizeof s->zones[i]);
        assert_int_equal(count_felt(a, b, &s->records[i], sizeof s->records[i]), record);
        assert_int_equal(count_felt(a, b, &s->databases[i], sizeof s->databases[i]),
                         sizeof s->databases[i]);
        assert_int_equal(count_felt(a, b, &s->capacity[i], sizeof s->capacity[i]),
                         sizeof s->capacity[i] - 3 /* padding behind a bool */);
    }
    assert_int_equal(count_felt(a, b, &b->region_count, sizeof b->region_count), 4);
    size_t head = offsetof(struct spec_service, checks) - SIZE(spec_service, targets) +
                  SIZE(spec_service, targets[0]);
    assert_int_equal(count_felt(a, b, s, offsetof(struct spec_service, checks)), head);
    assert_int_equal(count_felt(a, b, &s->policy, sizeof s->policy),
                     sizeof s->policy - 4 - 3); /* padding */
    assert_int_equal(count_felt(a, b, &s->latch, sizeof s->latch), sizeof s->latch);
    assert_int_equal(count_felt(a, b, &s->public_url, sizeof s->public_url), sizeof s->public_url);
    assert_int_equal(count_felt(a, b, &s->rto_ms, sizeof s->rto_ms), sizeof s->rto_ms);
    assert_int_equal(count_felt(a, b, &s->database_rto_ms, sizeof s->database_rto_ms),
                     sizeof s->database_rto_ms);
    assert_int_equal(count_felt(a, b, &s->database_rpo_ms, sizeof s->database_rpo_ms),
                     sizeof s->database_rpo_ms);
    struct spec_mongo *mongo = &s->mongo;
    size_t texts = sizeof mongo->uri + sizeof mongo->credentials + sizeof mongo->region_tag +
                   sizeof mongo->write_check;
    size_t numbers = 2 * sizeof mongo->max_lag_ms + 4 * sizeof mongo->fall +
                     sizeof mongo->on_majority_lost + sizeof mongo->on_own_election +
                     sizeof mongo->steer;
    assert_int_equal(count_felt(a, b, mongo, sizeof *mongo), sizeof mongo->used + texts + numbers);
    size_t counts = sizeof s->check_count + sizeof s->zone_count + sizeof s->record_count +
                    sizeof s->capacity_count;
    assert_int_equal(count_felt(a, b, &s->check_count, sizeof s->check_count) +
                         count_felt(a, b, &s->capacity_count, sizeof s->capacity_count) +
                         count_felt(a, b, &s->zone_count, sizeof s->zone_count) +
                         count_felt(a, b, &s->record_count, sizeof s->record_count),
                     counts);
    /* Unused places say nothing. */
    assert_int_equal(count_felt(a, b, &s->checks[2], sizeof s->checks[2]), 0);
    assert_int_equal(count_felt(a, b, &s->zones[2], sizeof s->zones[2]), 0);
    assert_int_equal(count_felt(a, b, &s->records[2], sizeof s->records[2]), 0);
    assert_int_equal(count_felt(a, b, &s->capacity[2], sizeof s->capacity[2]), 0);
    assert_int_equal(count_felt(a, b, &b->regions[2], sizeof b->regions[2]), 0);
    free(a);
    free(b);
}

/* Every byte of a full one comes; and when a smaller one follows, nothing of it is left. */
TEST(test_a_spec_is_taken_whole) {
    struct state *taken = calloc(1, sizeof *taken);
    struct spec *spec = calloc(1, sizeof *spec);
    assert_non_null(taken);
    assert_non_null(spec);
    state_init(taken);
    struct spec_service *service = &spec->services[0];
    memset(service, 0xa5, sizeof *service);
    (void)TEXT_COPY(service->name, "nocturnal");
    service->check_count = CHECK_MAX;
    service->zone_count = ZONE_MAX;
    service->record_count = RECORD_MAX;
    service->capacity_count = CAPACITY_MAX;
    service->runbook_count = RUNBOOK_MAX;
    service->database_count = DATABASE_MAX;
    spec->service_count = 1;
    state_install_spec(taken, spec);
    assert_memory_equal(&taken->spec, spec, sizeof *spec);
    memset(service, 0, sizeof *service);
    (void)TEXT_COPY(service->name, "nocturnal");
    service->check_count = 1;
    state_install_spec(taken, spec);
    assert_memory_equal(&taken->spec, spec, sizeof *spec);
    free(spec);
    free(taken);
}

/* A runbook keeps its record of past runs if its time zone only gets another name. */
TEST(test_schedules_are_compared_by_their_times) {
    const struct spec_schedule a = {.kind = SCHEDULE_DAILY, .zone = {.name = "Europe/Oslo"}};
    struct spec_schedule b = {.kind = SCHEDULE_DAILY, .zone = {.name = "Europe/Berlin"}};
    assert_true(spec_schedules_are_alike(&a, &b));
    b.zone.to_standard.minute = 1;
    assert_false(spec_schedules_are_alike(&a, &b));
}
