#include "http.h"

#include <assert.h>
#include <stdlib.h>

#include "base/text.h"

static void on_transfer_done(void *check, CURLcode result) {
    probe_http_done(check, result);
}

static struct probe_shard *create(struct probe_engine *engine, const struct probe_target *target) {
    struct probe_shard *shard = calloc(1, sizeof *shard);
    if (shard == NULL || !http_multi_init(&shard->multi, engine->loop, on_transfer_done)) {
        free(shard);
        return NULL;
    }
    shard->engine = engine;
    (void)TEXT_COPY(shard->ca_file, target->ca_file);
    (void)TEXT_COPY(shard->cert_file, target->cert_file);
    (void)TEXT_COPY(shard->key_file, target->key_file);
    (void)curl_multi_setopt(shard->multi.curl, CURLMOPT_PIPELINING, CURLPIPE_NOTHING);
    (void)curl_multi_setopt(shard->multi.curl, CURLMOPT_MAXCONNECTS,
                            2L * (long)engine->options.targets_per_shard);
    shard->next = engine->shards;
    engine->shards = shard;
    probe_engine_hold(engine);
    return shard;
}

static bool has_files(const struct probe_shard *shard, const struct probe_target *target) {
    return text_equal(shard->ca_file, target->ca_file) &&
           text_equal(shard->cert_file, target->cert_file) &&
           text_equal(shard->key_file, target->key_file);
}

struct probe_shard *probe_shard_acquire(struct probe_engine *engine,
                                        const struct probe_target *target) {
    struct probe_shard *shard = engine->shards;
    while (shard != NULL &&
           (shard->check_count >= engine->options.targets_per_shard || !has_files(shard, target))) {
        shard = shard->next;
    }
    if (shard == NULL) {
        shard = create(engine, target);
    }
    if (shard != NULL) {
        shard->check_count++;
    }
    return shard;
}

static void on_shard_closed(void *context) {
    struct probe_shard *shard = context;
    struct probe_engine *engine = shard->engine;
    free(shard);
    probe_engine_drop(engine);
}

void probe_shard_release(struct probe_shard *shard) {
    assert(shard->check_count > 0);
    if (--shard->check_count > 0) {
        return;
    }
    struct probe_shard **at = &shard->engine->shards;
    while (*at != shard) {
        at = &(*at)->next;
    }
    *at = shard->next;
    http_multi_close(&shard->multi, on_shard_closed, shard);
    probe_files_finish(&shard->files);
}
