#include "s3_server.h"

#include "aws_api.h"
#include "base/text.h"
#include "region.h"

#define S3_SERVICE "s3"
#define S3_VERSIONS_BACK_MAX 1000000

enum error_code s3_server_add(struct world *world, struct error *error) {
    return region_table_serve(world->regions, S3_SERVICE, aws_api_handle, world, NULL, error);
}

void s3_server_handle(void *context, struct http_exchange *exchange) {
    struct world *world = context;
    char region[SIGV4_SCOPE_SIZE];
    char service[SIGV4_SCOPE_SIZE];
    sigv4_read_scope(&exchange->request, region, service);
    if (!region_table_pass(world->regions, region, S3_SERVICE, exchange)) {
        aws_api_handle(world, exchange); /* a region that the world doesn't have */
    }
}

/* --- by hand --- */

static enum error_code s3_server_create_bucket(struct world *world, const char *name,
                                               const json_t *region, struct error *error) {
    struct aws_refusal refusal;
    if (!json_is_string(region)) {
        return error_set(error, ERROR_INVALID, "'create' is a region");
    }
    if (!object_store_add(&world->store, name, json_string_value(region), &refusal)) {
        return error_set(error, ERROR_REFUSED, "%s", refusal.message);
    }
    return ERROR_OK;
}

/* {"key": K} with "text", "delete" or "restore". */
static enum error_code s3_server_edit(struct world *world, struct bucket *bucket,
                                      const json_t *body, struct error *error) {
    const char *key = json_string_value(json_object_get(body, "key"));
    const json_t *text = json_object_get(body, "text");
    const json_t *back = json_object_get(body, "restore");
    const uint64_t wall_ms = clock_wall_ms(&world->clock);
    const struct object_version before = bucket_copy_newest(bucket, key);

    if (json_is_string(text)) {
        const struct object_condition none = {0};
        struct object_version version = {
            .body = (char *)json_string_value(text),
            .body_bytes = json_string_length(text),
            .wall_ms = wall_ms,
        };
        (void)TEXT_COPY(version.encryption, bucket->default_encryption);
        (void)bucket_put(bucket, key, &version, &none, NULL);
    } else if (json_is_true(json_object_get(body, "delete"))) {
        bucket_delete(bucket, key, wall_ms);
    } else if (!json_is_integer(back) || json_integer_value(back) < 1 ||
               json_integer_value(back) > S3_VERSIONS_BACK_MAX) {
        return error_set(error, ERROR_INVALID,
                         "an object needs 'text', 'delete': true or 'restore': how many versions "
                         "back");
    } else if (!bucket_restore(bucket, key, (size_t)json_integer_value(back), wall_ms)) {
        return error_set(error, ERROR_NOT_FOUND, "there is no such version");
    }
    ledger_write(world->ledger, s3_describe(bucket, key, "hand", &before));
    return ERROR_OK;
}

enum error_code s3_server_change(struct world *world, const char *name, const json_t *body,
                                 struct error *error) {
    struct bucket *bucket = object_store_find(&world->store, name);
    const json_t *shut_out = json_object_get(body, "checkers_shut_out");
    const json_t *encryption = json_object_get(body, "default_encryption");
    const char *key = json_string_value(json_object_get(body, "key"));
    if (json_object_get(body, "create") != NULL) {
        return s3_server_create_bucket(world, name, json_object_get(body, "create"), error);
    }
    if (bucket == NULL) {
        return error_set(error, ERROR_NOT_FOUND, "no bucket '%.64s'", name);
    }
    if (key != NULL && strlen(key) <= OBJECT_KEY_MAX) {
        return s3_server_edit(world, bucket, body, error);
    }
    if (json_is_string(encryption)) {
        return TEXT_COPY(bucket->default_encryption, json_string_value(encryption))
                   ? ERROR_OK
                   : error_set(error, ERROR_INVALID, "'default_encryption' is too long");
    }
    if (!json_is_boolean(shut_out)) {
        return error_set(error, ERROR_INVALID,
                         "the body has 'create', 'key', 'default_encryption' or "
                         "'checkers_shut_out'");
    }
    bucket->checkers_shut_out = json_is_true(shut_out);
    return ERROR_OK;
}

json_t *s3_server_view(const struct world *world) {
    json_t *buckets = json_array();
    for (size_t i = 0; i < world->store.count; i++) {
        json_array_append_new(buckets, bucket_dump(world->store.buckets[i]));
    }
    return json_pack("{s:o}", "buckets", buckets);
}
