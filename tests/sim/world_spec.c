/* The spec of a world's services. */
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "world.h"

static void fill_checks(const struct sim *sim, struct spec_service *service) {
    for (uint32_t c = 0; c < sim->check_count; c++) {
        struct spec_check *check = &service->checks[c];
        (void)TEXT_COPY(check->name, world_checks[c].name);
        for (uint32_t r = 0; r < world_serving_count(sim); r++) {
            (void)snprintf(check->url[r], sizeof check->url[r], "http://%s/%s", world_regions[r],
                           world_checks[c].name);
        }
        check->expect[0] = (struct status_range){200, 399};
        check->expect_count = 1;
        check->rise = 2;
        check->critical = world_checks[c].critical;
    }
    service->check_count = sim->check_count;
}

/* The limit must be four probes or more. */
static void fill_errors(const struct sim *sim, struct spec_service *service) {
    for (uint32_t c = 0; c < service->check_count; c++) {
        struct spec_check *check = &service->checks[c];
        uint64_t least_ms = check->interval_ms * UINT64_C(400) / sim->errors_percent;
        check->errors_percent = sim->errors_percent;
        check->errors_window_ms =
            (uint32_t)(least_ms > sim->errors_window_ms ? least_ms : sim->errors_window_ms);
    }
}

struct spec *world_make_spec(struct sim *sim) {
    struct spec *spec = calloc(1, sizeof *spec);
    if (spec == NULL) {
        abort();
    }
    for (uint32_t r = 0; r < 3; r++) {
        (void)snprintf(spec->regions[r].name, NAME_SIZE, "%s", world_regions[r]);
        spec->regions[r].role = r < world_serving_count(sim) ? REGION_SERVE : REGION_WITNESS;
    }
    spec->region_count = 3;
    spec->service_count = sim->service_count;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        struct spec_service *service = &spec->services[s];
        (void)snprintf(service->name, sizeof service->name, "svc%u", s + 1);
        (void)TEXT_COPY(service->owner, WORLD_OWNER);
        service->mode = sim->usual;
        service->home = 0;
        for (uint32_t r = 1; r < world_serving_count(sim); r++) {
            service->targets[service->target_count++] = r;
        }
        fill_checks(sim, service);
        service->zone_count = sim->zone_count;
        service->record_count = sim->zone_count;
        for (uint32_t z = 0; z < sim->zone_count; z++) {
            struct spec_zone *zone = &service->zones[z];
            struct spec_record *record = &service->records[z];
            (void)snprintf(zone->id, sizeof zone->id, "Z%u", z + 1);
            (void)snprintf(zone->fence_name, sizeof zone->fence_name, "_noctua-svc%u.%s", s + 1,
                           target_domains[z]);
            record->zone = z;
            (void)snprintf(record->name, sizeof record->name, "svc%u.%s", s + 1, target_domains[z]);
            (void)TEXT_COPY(record->type, "A");
            record->kind = RECORD_VALUES;
            for (uint32_t r = 0; r < world_serving_count(sim); r++) {
                (void)TEXT_COPY(record->value[r].text, world_addresses[r]);
            }
        }
        if (s == 0 && sim->set != NULL) {
            set_fill_spec(sim, &service->mongo);
        }
        paces_fill_spec(sim, s, service);
        if (sim->errors_percent != 0) {
            fill_errors(sim, service);
        }
        if (world_with(sim, WITH_LATCH)) {
            service->latch.region = LATCH_REGION;
            (void)TEXT_COPY(service->latch.bucket.id, LATCH_BUCKET);
            (void)TEXT_COPY(service->latch.bucket.fence_name, LATCH_HOST);
        }
        if (sim->clusters != NULL) {
            clusters_fill_spec(sim->clusters, s, service);
        }
        if (sim->runbooks != NULL) {
            runbooks_fill_spec(sim->runbooks, service);
        }
        service->policy = (struct spec_policy){.confirm_ms = sim->confirm_ms,
                                               .cooldown_ms = sim->cooldown_ms,
                                               .max_moves = sim->max_moves,
                                               .max_moves_window_ms = 3600000,
                                               .lease_ms = sim->lease_ms};
        if (world_with(sim, WITH_REPAIR)) {
            service->policy.foreign_change = FOREIGN_REPAIR;
        }
        if (world_with(sim, WITH_EARLY_RAISE)) {
            service->policy.prepare = PREPARE_SUSPECTED;
        }
        if (sim->options.of_night) {
            night_fill_spec(sim, service);
        }
    }
    return spec;
}
