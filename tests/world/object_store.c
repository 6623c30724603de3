#include "object_store.h"

#include <assert.h>
#include <ctype.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "alloc.h"
#include "base/text.h"
#include "bucket_policy.h"

#define OBJECT_BUCKET_NAME_MIN 3

static void object_free(struct stored_object *object) {
    for (size_t i = 0; i < object->version_count; i++) {
        free(object->versions[i].body);
    }
    free(object->versions);
    free(object);
}

void object_store_finish(struct object_store *store) {
    for (size_t i = 0; i < store->count; i++) {
        struct bucket *bucket = store->buckets[i];
        for (size_t j = 0; j < bucket->object_count; j++) {
            object_free(bucket->objects[j]);
        }
        free(bucket->objects);
        json_decref(bucket->policy);
        free(bucket);
    }
    store->count = 0;
}

struct bucket *object_store_find(const struct object_store *store, const char *name) {
    for (size_t i = 0; i < store->count; i++) {
        if (text_equal(store->buckets[i]->name, name)) {
            return store->buckets[i];
        }
    }
    return NULL;
}

/* Source: S3 user guide, "General purpose bucket naming rules". */
static bool object_is_bucket_name(const char *name) {
    const size_t length = strlen(name);
    if (length < OBJECT_BUCKET_NAME_MIN || length > OBJECT_BUCKET_NAME_MAX) {
        return false;
    }
    for (const char *at = name; *at != '\0'; at++) {
        const unsigned char byte = (unsigned char)*at;
        if (islower(byte) == 0 && isdigit(byte) == 0 && byte != '-' && byte != '.') {
            return false;
        }
    }
    return isalnum((unsigned char)name[0]) != 0 && isalnum((unsigned char)name[length - 1]) != 0;
}

bool object_store_add(struct object_store *store, const char *name, const char *region,
                      struct aws_refusal *ret_refusal) {
    if (!object_is_bucket_name(name) || strlen(region) > OBJECT_REGION_MAX) {
        return aws_refuse(ret_refusal, 400, "InvalidBucketName",
                          "The specified bucket is not valid.");
    }
    if (object_store_find(store, name) != NULL) {
        return aws_refuse(ret_refusal, 409, "BucketAlreadyOwnedByYou",
                          "Your previous request to create the named bucket succeeded and you "
                          "already own it.");
    }
    if (store->count == OBJECT_BUCKETS_MAX) {
        return aws_refuse(ret_refusal, 400, "TooManyBuckets",
                          "You have attempted to create more buckets than allowed");
    }
    struct bucket *bucket = alloc_zeroed(1, sizeof(*bucket));
    (void)TEXT_COPY(bucket->name, name);
    (void)TEXT_COPY(bucket->region, region);
    (void)TEXT_COPY(bucket->default_encryption, "AES256");
    bucket->blocks_policy = true;
    bucket->restricts_policy = true;
    store->buckets[store->count++] = bucket;
    return true;
}

static struct stored_object *object_find(const struct bucket *bucket, const char *key) {
    for (size_t i = 0; i < bucket->object_count; i++) {
        if (text_equal(bucket->objects[i]->key, key)) {
            return bucket->objects[i];
        }
    }
    return NULL;
}

const struct object_version *bucket_find(const struct bucket *bucket, const char *key) {
    const struct stored_object *object = object_find(bucket, key);
    const struct object_version *newest =
        object != NULL ? &object->versions[object->version_count - 1] : NULL;
    return newest != NULL && newest->body != NULL ? newest : NULL;
}

struct object_version bucket_copy_newest(const struct bucket *bucket, const char *key) {
    const struct object_version *version = bucket_find(bucket, key);

    return version != NULL ? *version : (struct object_version){0};
}

static void object_name_content(struct object_version *version) {
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned length = 0;
    int status = EVP_Digest(version->body, version->body_bytes, digest, &length, EVP_md5(), NULL);
    assert(status == 1 && length * 2 < sizeof(version->etag));
    text_to_hex(digest, length, version->etag);
}

/* Makes the newest version of a copy. */
static void object_write(struct bucket *bucket, const char *key,
                         const struct object_version *version) {
    struct stored_object *object = object_find(bucket, key);
    if (object == NULL) {
        object = alloc_zeroed(1, sizeof(*object));
        (void)TEXT_COPY(object->key, key);
        bucket->objects =
            alloc_grown(bucket->objects, bucket->object_count + 1, sizeof(struct stored_object *));
        bucket->objects[bucket->object_count++] = object;
    }
    struct object_version copy = *version;
    if (copy.body != NULL) {
        copy.body = alloc_bytes(version->body, version->body_bytes);
        object_name_content(&copy);
    }
    object->versions =
        alloc_grown(object->versions, object->version_count + 1, sizeof(struct object_version));
    object->versions[object->version_count++] = copy;
}

static bool object_is_etag(const char *text, const char *etag) {
    char quoted[OBJECT_ETAG_SIZE + 2];
    (void)snprintf(quoted, sizeof(quoted), "\"%s\"", etag);
    return text_equal(text, etag) || text_equal(text, quoted);
}

bool bucket_put(struct bucket *bucket, const char *key, const struct object_version *version,
                const struct object_condition *condition, struct aws_refusal *ret_refusal) {
    const struct object_version *is = bucket_find(bucket, key);
    if (condition->if_match != NULL && is == NULL) {
        return aws_refuse(ret_refusal, 404, "NoSuchKey", "The specified key does not exist.");
    }
    if ((condition->if_match != NULL && !object_is_etag(condition->if_match, is->etag)) ||
        (condition->if_none_match != NULL && is != NULL)) {
        return aws_refuse(ret_refusal, 412, "PreconditionFailed",
                          "At least one of the pre-conditions you specified did not hold");
    }
    object_write(bucket, key, version);
    return true;
}

void bucket_delete(struct bucket *bucket, const char *key, uint64_t wall_ms) {
    const struct object_version marker = {.wall_ms = wall_ms};
    if (bucket_find(bucket, key) != NULL) {
        object_write(bucket, key, &marker);
    }
}

bool bucket_restore(struct bucket *bucket, const char *key, size_t back, uint64_t wall_ms) {
    const struct stored_object *object = object_find(bucket, key);
    if (object == NULL || back >= object->version_count ||
        object->versions[object->version_count - 1 - back].body == NULL) {
        return false;
    }
    struct object_version version = object->versions[object->version_count - 1 - back];
    version.wall_ms = wall_ms;
    object_write(bucket, key, &version);
    return true;
}

int bucket_read_anonymously(const struct bucket *bucket, const char *key, const char *source_ip,
                            const struct object_version **ret_version) {
    char resource[OBJECT_BUCKET_NAME_MAX + OBJECT_KEY_MAX + 32];
    const struct object_version *version = bucket_find(bucket, key);
    (void)snprintf(resource, sizeof(resource), "arn:aws:s3:::%s/%s", bucket->name, key);
    const struct bucket_policy_request request = {
        .action = "s3:GetObject",
        .resource = resource,
        .source_ip = source_ip,
        .anonymous = true,
    };
    if (bucket->checkers_shut_out ||
        (bucket->restricts_policy && bucket_policy_is_public(bucket->policy)) ||
        bucket_policy_judge(bucket->policy, &request) != BUCKET_POLICY_ALLOWS || version == NULL) {
        return 403; /* who may not list the bucket isn't told that the object is missing */
    }
    if (text_equal(version->encryption, "aws:kms")) {
        return 400; /* only a signed request can use its key */
    }
    *ret_version = version;
    return 200;
}

json_t *bucket_dump(const struct bucket *bucket) {
    json_t *objects = json_object();
    for (size_t i = 0; i < bucket->object_count; i++) {
        const struct stored_object *object = bucket->objects[i];
        const struct object_version *version = bucket_find(bucket, object->key);
        if (version != NULL) {
            json_t *text = json_stringn(version->body, version->body_bytes);
            json_object_set_new(objects, object->key,
                                json_pack("{s:o,s:s,s:s,s:I}", "text",
                                          text != NULL ? text : json_null(), "etag", version->etag,
                                          "encryption", version->encryption, "versions",
                                          (json_int_t)object->version_count));
        }
    }
    return json_pack("{s:s,s:s,s:O?,s:b,s:o}", "name", bucket->name, "region", bucket->region,
                     "policy", bucket->policy, "checkers_shut_out", (int)bucket->checkers_shut_out,
                     "objects", objects);
}
