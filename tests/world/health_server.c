#include "health_server.h"

#include <stdio.h>

#include "alloc.h"
#include "aws_api.h"
#include "base/text.h"
#include "region.h"

/* What a checker waits for the answer once it is connected. */
#define HEALTH_PATIENCE_MS 2000
#define HEALTH_HOST_SUFFIX ".amazonaws.com"

struct health_server {
    struct world *world;
    uv_timer_t timer;
};

static const char *const health_modes[] = {"up", "blind", "silent"};

/* --- what an endpoint answers --- */

static struct health_answer health_no_answer(const char *why) {
    return (struct health_answer){.body = why};
}

static struct health_answer health_answer(int status, const char *body, size_t body_bytes) {
    return (struct health_answer){status, http_status_text(status), body, body_bytes};
}

/* "BUCKET.s3.REGION.amazonaws.com" */
static bool health_split_host(const char *host, char bucket[OBJECT_BUCKET_NAME_MAX + 1],
                              char region[OBJECT_REGION_MAX + 1]) {
    char suffix[sizeof(HEALTH_HOST_SUFFIX)] = "";
    return sscanf(host, "%63[^.].s3.%63[^.]%14s", bucket, region, suffix) == 3 &&
           text_equal(suffix, HEALTH_HOST_SUFFIX);
}

static struct health_answer health_read(const struct world *world,
                                        const struct health_config *config, const char *ip) {
    char name[OBJECT_BUCKET_NAME_MAX + 1];
    char region[OBJECT_REGION_MAX + 1];
    const struct object_version *version = NULL;
    if (!health_split_host(config->host, name, region)) {
        return health_no_answer("DNS resolution failed: DNS response error code NXDOMAIN");
    }
    const struct bucket *bucket = object_store_find(&world->store, name);
    if (bucket == NULL) {
        return health_answer(404, "NoSuchBucket", 0);
    }
    if (!text_equal(bucket->region, region)) {
        return health_answer(301, "PermanentRedirect", 0);
    }
    const int status =
        bucket_read_anonymously(bucket, config->path + strspn(config->path, "/"), ip, &version);
    return health_answer(status, version != NULL ? version->body : "",
                         version != NULL ? version->body_bytes : 0);
}

static struct health_answer health_on_look(void *context, const struct health_config *config,
                                           const char *ip) {
    const struct world *world = context;
    char bucket[OBJECT_BUCKET_NAME_MAX + 1];
    char region[OBJECT_REGION_MAX + 1];
    uint64_t number = 0;
    const char *mode = health_split_host(config->host, bucket, region)
                           ? region_table_mode(world->regions, region, "s3")
                           : NULL;
    if (mode == NULL || text_equal(mode, "up")) {
        return health_read(world, config, ip);
    }
    const char *colon = strchr(mode, ':');
    if (text_starts_with(mode, "body:")) {
        return health_answer(200, colon + 1, strlen(colon + 1));
    }
    if (colon != NULL && text_to_u64(colon + 1, 0, UINT32_MAX, &number)) {
        if (text_starts_with(mode, "status:")) {
            return health_answer((int)number, "", 0);
        }
        if (number <= HEALTH_PATIENCE_MS) {
            return health_read(world, config, ip);
        }
    }
    return health_no_answer(text_equal(mode, "refuse") ? "Connection refused."
                                                       : "Connection timed out.");
}

/* --- time --- */

static void health_on_due(uv_timer_t *timer);

static void health_start_timer(struct health_server *server) {
    struct world *world = server->world;
    const uint64_t next_ms = health_checks_next_ms(&world->health_checks);
    const uint64_t now_ms = health_now_ms(world);
    (void)uv_timer_stop(&server->timer);
    if (next_ms != HEALTH_NEVER_MS) {
        const uint64_t wait_ms = next_ms > now_ms ? next_ms - now_ms : 0;
        const uint64_t speed = world->health_time.speed;
        uv_update_time(&world->loop);
        (void)uv_timer_start(&server->timer, health_on_due, (wait_ms + speed - 1) / speed, 0);
    }
}

static void health_on_due(uv_timer_t *timer) {
    struct health_server *server = timer->data;
    struct world *world = server->world;
    health_checks_run(&world->health_checks, health_now_ms(world), clock_wall_ms(&world->clock));
    health_start_timer(server);
}

static void health_on_changed(struct world *world) {
    health_start_timer(world->health);
}

static void health_set_speed(struct world *world, uint64_t speed) {
    const uint64_t now_ms = health_now_ms(world);
    world->health_time.then_ms = now_ms;
    world->health_time.since_boottime_ms = clock_boottime_ms(&world->clock);
    world->health_time.speed = speed;
}

struct health_server *health_server_create(struct world *world, uint64_t speed) {
    struct health_server *server = alloc_zeroed(1, sizeof(*server));
    server->world = world;
    (void)uv_timer_init(&world->loop, &server->timer);
    server->timer.data = server;
    world->health_checks.endpoint = health_on_look;
    world->health_checks.context = world;
    world->health_changed = health_on_changed;
    health_set_speed(world, speed);
    return server;
}

static void health_on_closed(uv_handle_t *handle) {
    free(handle->data);
}

void health_server_destroy(struct health_server *server) {
    if (server != NULL) {
        server->world->health_changed = NULL;
        uv_close((uv_handle_t *)&server->timer, health_on_closed);
    }
}

/* --- the control API --- */

static enum error_code health_rename(struct world *world, const char *old_id, const char *new_id,
                                     struct error *error) {
    struct health_check *check = health_checks_find(&world->health_checks, old_id);
    if (check == NULL || new_id == NULL || strlen(new_id) >= sizeof(check->id)) {
        return error_set(error, ERROR_INVALID, "'check' names a health check, and 'id' its new id");
    }
    (void)TEXT_COPY(check->id, new_id);
    return ERROR_OK;
}

enum error_code health_server_change(struct world *world, const char *checker, const json_t *body,
                                     struct error *error) {
    const char *mode = json_string_value(json_object_get(body, "mode"));
    const json_t *speed = json_object_get(body, "speed");
    const char *renamed = json_string_value(json_object_get(body, "check"));
    uint64_t only = 0;
    if (checker == NULL && renamed != NULL) {
        return health_rename(world, renamed, json_string_value(json_object_get(body, "id")), error);
    }
    if (checker == NULL && json_is_integer(speed) && json_integer_value(speed) >= 1 &&
        json_integer_value(speed) <= HEALTH_SPEED_MAX) {
        health_set_speed(world, (uint64_t)json_integer_value(speed));
        health_on_changed(world);
        return ERROR_OK;
    }
    if (checker != NULL && !text_to_u64(checker, 0, HEALTH_CHECKERS - 1, &only)) {
        return error_set(error, ERROR_NOT_FOUND, "the checkers are 0 to %d", HEALTH_CHECKERS - 1);
    }
    for (size_t i = 0; i < ARRAY_LENGTH(health_modes) && mode != NULL; i++) {
        if (!text_equal(health_modes[i], mode)) {
            continue;
        }
        for (size_t j = 0; j < HEALTH_CHECKERS; j++) {
            if (checker == NULL || j == only) {
                world->health_checks.checkers[j] = (enum health_checker_mode)i;
            }
        }
        return ERROR_OK;
    }
    return error_set(error, ERROR_INVALID,
                     "the body has 'mode' (up, blind or silent), or for all 'speed' (1 to %d)",
                     HEALTH_SPEED_MAX);
}

static json_t *health_view_check(const struct health_checks *checks,
                                 const struct health_check *check) {
    json_t *opinions = json_array();
    json_t *tags = json_object();
    for (size_t i = 0; i < HEALTH_CHECKERS; i++) {
        const struct health_opinion *opinion = &check->opinions[i];
        json_array_append_new(opinions, json_pack("{s:b,s:s}", "healthy", (int)!opinion->unhealthy,
                                                  "status", opinion->status));
    }
    for (size_t i = 0; i < check->tag_count; i++) {
        json_object_set_new(tags, check->tags[i].key, json_string(check->tags[i].value));
    }
    return json_pack("{s:s,s:s,s:I,s:b,s:b,s:o,s:o}", "id", check->id, "reference",
                     check->reference, "looks", (json_int_t)check->looks, "healthy",
                     (int)health_checks_is_healthy(checks, check->id), "inverted",
                     (int)check->config.inverted, "tags", tags, "opinions", opinions);
}

json_t *health_server_view(const struct world *world) {
    const struct health_checks *checks = &world->health_checks;
    json_t *checkers = json_array();
    json_t *all = json_array();
    for (size_t i = 0; i < HEALTH_CHECKERS; i++) {
        char address[HEALTH_ADDRESS_SIZE];
        health_checker_address(i, address);
        json_array_append_new(checkers, json_pack("{s:s,s:s,s:s}", "region",
                                                  health_checker_region(i), "address", address,
                                                  "mode", health_modes[checks->checkers[i]]));
    }
    for (size_t i = 0; i < checks->count; i++) {
        if (!checks->checks[i]->deleted) {
            json_array_append_new(all, health_view_check(checks, checks->checks[i]));
        }
    }
    return json_pack("{s:I,s:o,s:o}", "speed", (json_int_t)world->health_time.speed, "checkers",
                     checkers, "checks", all);
}
