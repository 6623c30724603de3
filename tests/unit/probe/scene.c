#include "scene.h"

#include <netdb.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "check.h"

enum { PULSE_MS = 5 };

uint64_t scene_now_ms(void) {
    return clock_boottime_ms(&clock_system);
}

void scene_fail_late(const char *condition, const char *file, int line) {
    print_error("never came true: %s\n", condition);
    _fail(file, line);
}

static uint64_t pushed_boottime(void *context) {
    const struct scene *scene = context;
    return scene_now_ms() + scene->clock_push_ms;
}

static uint64_t pushed_wall(void *context) {
    (void)context;
    return clock_wall_ms(&clock_system);
}

static uint64_t applied_index(void *context) {
    struct scene *scene = context;
    return scene->index_steps ? scene->index++ : scene->index;
}

static void on_result(void *context, const struct probe_check_view *check) {
    struct scene *scene = context;
    const struct probe_result *last = &check->debounce->last;
    struct record *record = &scene->records[scene->record_count++ % SCENE_RECORD_MAX];
    *record = (struct record){.code = last->code,
                              .state = check->debounce->state,
                              .http_status = last->http_status,
                              .start_index = last->start_index,
                              .start_ms = last->start_ms,
                              .finish_ms = last->finish_ms};
    (void)TEXT_COPY(record->check, check->target->check);
    scene->void_count += probe_result_kind(last->code) == PROBE_KIND_VOID;
}

static void on_change(void *context, uint32_t service, uint32_t region,
                      const struct probe_opinion *opinion) {
    struct scene *scene = context;
    scene->changes[scene->change_count++ % ARRAY_LENGTH(scene->changes)] =
        (struct change){.service = service, .region = region, .opinion = *opinion};
}

static void on_pulse(uv_timer_t *timer) {
    (void)timer;
}

void scene_prepare(struct scene *scene) {
    memset(scene, 0, sizeof *scene);
    (void)uv_loop_init(&scene->loop);
    (void)uv_timer_init(&scene->loop, &scene->pulse);
    (void)uv_timer_start(&scene->pulse, on_pulse, PULSE_MS, PULSE_MS);
    scene->clock = (struct clock){pushed_boottime, pushed_wall, scene};
    scene->index = 1;
    scene->options = (struct probe_engine_options){.applied_index = applied_index,
                                                   .on_change = on_change,
                                                   .on_result = on_result,
                                                   .context = scene,
                                                   .resolve = names_resolve};
    names_reset();
}

void scene_open_engine(struct scene *scene) {
    struct error error;
    assert_int_equal(probe_engine_create(&scene->loop, &scene->clock, &entropy_system,
                                         &scene->options, &scene->engine, &error),
                     ERROR_OK);
}

void scene_open(struct scene *scene) {
    scene_prepare(scene);
    scene_open_engine(scene);
}

struct server *scene_serve(struct scene *scene, enum server_mode mode, const char *answer) {
    assert_true(scene->server_count < SCENE_SERVER_MAX);
    struct server *server = &scene->servers[scene->server_count++];
    server_start(server, &scene->loop, "127.0.0.1", 0, mode, answer);
    return server;
}

static void on_closed(void *context) {
    struct scene *scene = context;
    scene->closed_count++;
}

void scene_close(struct scene *scene) {
    for (uint32_t i = 0; i < scene->server_count; i++) {
        server_stop(&scene->servers[i]);
    }
    probe_engine_destroy(scene->engine, on_closed, scene);
    SCENE_WAIT(scene, scene->closed_count > 0);
    assert_int_equal(scene->closed_count, 1);
    uv_close((uv_handle_t *)&scene->pulse, NULL);
    (void)uv_run(&scene->loop, UV_RUN_DEFAULT);
    assert_int_equal(scene->closed_count, 1);
    assert_int_equal(uv_loop_close(&scene->loop), 0);
    names_release();
    for (uint64_t end_ms = scene_now_ms() + SCENE_LIMIT_MS; names_inside_count() > 0;) {
        assert_true(scene_now_ms() < end_ms);
        (void)sched_yield();
    }
}

struct probe_target scene_target(enum probe_type type, const char *check, const char *format, ...) {
    struct probe_target target = {.type = type,
                                  .timeout_ms = 1000,
                                  .interval_ms = 50,
                                  .fall = 1,
                                  .rise = 1,
                                  .critical = true};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(target.url, sizeof target.url, format, arguments);
    va_end(arguments);
    (void)TEXT_COPY(target.check, check);
    return target;
}

void scene_configure(struct scene *scene, const struct probe_target *targets, size_t count) {
    struct error error = {0};
    if (probe_engine_configure(scene->engine, targets, count, &error) != ERROR_OK) {
        fail_msg("%s", error.message);
    }
}

static uint32_t kept_records(const struct scene *scene) {
    return scene->record_count < SCENE_RECORD_MAX ? scene->record_count : SCENE_RECORD_MAX;
}

uint32_t scene_result_count(const struct scene *scene, const char *check) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < kept_records(scene); i++) {
        count += text_equal(scene->records[i].check, check);
    }
    return count;
}

const struct record *scene_last(const struct scene *scene, const char *check) {
    for (uint32_t back = 1; back <= kept_records(scene); back++) {
        const struct record *record =
            &scene->records[(scene->record_count - back) % SCENE_RECORD_MAX];
        if (text_equal(record->check, check)) {
            return record;
        }
    }
    return NULL;
}

bool scene_has_code(const struct scene *scene, const char *check, enum probe_result_code code) {
    for (uint32_t i = 0; i < kept_records(scene); i++) {
        if (text_equal(scene->records[i].check, check) && scene->records[i].code == code) {
            return true;
        }
    }
    return false;
}

void scene_expect_codes(struct scene *scene, const struct probe_target *targets,
                        const enum probe_result_code *codes, size_t count) {
    for (size_t i = 0; i < count; i++) {
        SCENE_WAIT(scene, scene_result_count(scene, targets[i].check) >= 3);
        enum probe_result_code code = scene_last(scene, targets[i].check)->code;
        if (code != codes[i]) {
            fail_msg("%s: %s", targets[i].check, probe_result_text(code));
        }
    }
}

static bool is_first_of_shard(const struct probe_engine *engine, size_t place) {
    const struct probe_shard *shard = engine->checks[place]->http.shard;
    for (size_t i = 0; shard != NULL && i < place; i++) {
        if (engine->checks[i]->http.shard == shard) {
            return false;
        }
    }
    return shard != NULL;
}

struct scene_stats scene_stats(const struct scene *scene) {
    const struct probe_engine *engine = scene->engine;
    struct scene_stats stats = {.check_count = probe_engine_check_count(engine),
                                .seen_ms = engine->last_seen_ms,
                                .stalled_at_ms = engine->stalled_at_ms};
    for (size_t i = 0; i < engine->check_count; i++) {
        const struct probe_check *check = engine->checks[i];
        stats.unusable_count += check->endpoint.is_unusable;
        stats.in_flight_count += check->phase != PROBE_IDLE;
        stats.shard_count += is_first_of_shard(engine, i);
        stats.lookup_count += check->host != NULL && check->host->job != NULL;
    }
    assert_int_equal(SLIST_EMPTY(&engine->shards), stats.shard_count == 0);
    return stats;
}

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t released;
    bool is_released;
    char moving[64];
    uint32_t lookup_count, inside_count;
} names = {.mutex = PTHREAD_MUTEX_INITIALIZER, .released = PTHREAD_COND_INITIALIZER};

static void wait_for_release(void) {
    names.inside_count++;
    while (!names.is_released) {
        pthread_cond_wait(&names.released, &names.mutex);
    }
    names.inside_count--;
}

static void put_address(const char *text, struct sockaddr_storage *addresses, size_t *count) {
    struct sockaddr_storage *to = &addresses[(*count)++];
    memset(to, 0, sizeof *to);
    if (strchr(text, ':') != NULL) {
        (void)uv_ip6_addr(text, 0, (struct sockaddr_in6 *)to);
    } else {
        (void)uv_ip4_addr(text, 0, (struct sockaddr_in *)to);
    }
}

int names_resolve(const char *host, struct sockaddr_storage *addresses, size_t max,
                  size_t *ret_count) {
    (void)max;
    int status = 0;
    size_t count = 0;
    pthread_mutex_lock(&names.mutex);
    names.lookup_count++;
    if (text_starts_with(host, "hang")) {
        wait_for_release();
    }
    if (text_starts_with(host, "missing")) {
        status = EAI_NONAME;
    } else if (text_starts_with(host, "broken")) {
        status = EAI_SYSTEM;
    } else if (text_starts_with(host, "move")) {
        put_address(names.moving, addresses, &count);
    } else {
        if (text_starts_with(host, "both")) {
            put_address("::1", addresses, &count);
        }
        put_address("127.0.0.1", addresses, &count);
    }
    pthread_mutex_unlock(&names.mutex);
    *ret_count = count;
    return status;
}

void names_reset(void) {
    pthread_mutex_lock(&names.mutex);
    names.is_released = false;
    names.lookup_count = 0;
    pthread_mutex_unlock(&names.mutex);
}

void names_move(const char *address) {
    pthread_mutex_lock(&names.mutex);
    (void)TEXT_COPY(names.moving, address);
    pthread_mutex_unlock(&names.mutex);
}

void names_release(void) {
    pthread_mutex_lock(&names.mutex);
    names.is_released = true;
    pthread_cond_broadcast(&names.released);
    pthread_mutex_unlock(&names.mutex);
}

uint32_t names_lookup_count(void) {
    pthread_mutex_lock(&names.mutex);
    uint32_t count = names.lookup_count;
    pthread_mutex_unlock(&names.mutex);
    return count;
}

uint32_t names_inside_count(void) {
    pthread_mutex_lock(&names.mutex);
    uint32_t count = names.inside_count;
    pthread_mutex_unlock(&names.mutex);
    return count;
}
