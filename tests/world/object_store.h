/* Buckets and their objects: each write is a version, and a condition is judged at the moment of
 * the write. Strongly consistent, as S3 is. Pure: the caller brings the time.
 * Source: S3 user guide, "How to prevent object overwrites with conditional writes". */
#ifndef WORLD_OBJECT_STORE_H
#define WORLD_OBJECT_STORE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "aws_reply.h"

#define OBJECT_BUCKETS_MAX 64
#define OBJECT_BUCKET_NAME_MAX 63
#define OBJECT_REGION_MAX 63
#define OBJECT_KEY_MAX 1024
#define OBJECT_ETAG_SIZE 33
#define OBJECT_ENCRYPTION_SIZE 16

struct object_version {
    char *body; /* NUL behind body_bytes; NULL: a delete marker */
    size_t body_bytes;
    char etag[OBJECT_ETAG_SIZE];             /* the MD5, without quotes */
    char encryption[OBJECT_ENCRYPTION_SIZE]; /* "AES256", "aws:kms" */
    uint64_t wall_ms;
};

struct stored_object {
    char key[OBJECT_KEY_MAX + 1];
    struct object_version *versions; /* the newest last */
    size_t version_count;
};

struct bucket {
    char name[OBJECT_BUCKET_NAME_MAX + 1];
    char region[OBJECT_REGION_MAX + 1];
    json_t *policy;                                  /* NULL: none */
    bool blocks_policy;                              /* refuses a public policy */
    bool restricts_policy;                           /* doesn't follow one that is there */
    char default_encryption[OBJECT_ENCRYPTION_SIZE]; /* of a PUT that names none */
    bool checkers_shut_out; /* by hand: anonymous readers get 403, whatever the policy says */
    struct stored_object **objects;
    size_t object_count;
};

struct object_store {
    struct bucket *buckets[OBJECT_BUCKETS_MAX];
    size_t count;
};

/* Of a PUT; NULL: none. */
struct object_condition {
    const char *if_match;      /* an ETag, in quotes or not */
    const char *if_none_match; /* "*" */
};

void object_store_finish(struct object_store *store);

/* With Block Public Access on, as new buckets have it. False: the name isn't one, is taken, or
 * there are too many. */
bool object_store_add(struct object_store *store, const char *name, const char *region,
                      struct aws_refusal *ret_refusal);
struct bucket *object_store_find(const struct object_store *store, const char *name);

/* What a GET answers with; NULL: there is none, or it was deleted. */
const struct object_version *bucket_find(const struct bucket *bucket, const char *key);
/* Like bucket_find, but returns a copy, which stays valid when a write moves the versions. If there
 * is no such object, the copy has no body. */
struct object_version bucket_copy_newest(const struct bucket *bucket, const char *key);

/* False: the condition doesn't hold; *ret_refusal says so as S3 does. `version`'s body is copied,
 * its ETag is made. */
bool bucket_put(struct bucket *bucket, const char *key, const struct object_version *version,
                const struct object_condition *condition, struct aws_refusal *ret_refusal);
/* Puts a delete marker over it. */
void bucket_delete(struct bucket *bucket, const char *key, uint64_t wall_ms);
/* Writes the version again that was there `back` writes ago; false: there was none. */
bool bucket_restore(struct bucket *bucket, const char *key, size_t back, uint64_t wall_ms);

/* What somebody without credentials, at this address, gets: the HTTP status, and the version for
 * 200. */
int bucket_read_anonymously(const struct bucket *bucket, const char *key, const char *source_ip,
                            const struct object_version **ret_version);

/* {"name", "region", "policy", "objects": {KEY: {"text", "etag", "versions"}}} */
json_t *bucket_dump(const struct bucket *bucket);

#endif
