/* What the files of the latch's driver share: the driver itself, and pure functions that read
 * Route 53's answers about health checks. Source: Route 53 API reference, ListHealthChecks,
 * GetHealthCheckStatus. */
#ifndef DRIVER_LATCH_PRIVATE_H
#define DRIVER_LATCH_PRIVATE_H

#include "aws/client.h"
#include "driver/latch.h"

/* It is freed as soon as it begins to close, so operations copy what they need of it. */
struct latch {
    struct driver base;
    struct aws_client *aws;
    char cluster[NAME_SIZE];
};

/* "us-west-2" of "BUCKET.s3.us-west-2.amazonaws.com". */
bool latch_find_region(const struct latch_target *target, char region[AWS_REGION_SIZE]);

#define LATCH_MARKER_SIZE 256

/* What the two checks should look like. */
struct latch_wanted {
    char move[LATCH_REFERENCE_SIZE], proof[LATCH_REFERENCE_SIZE];
    char host[DNS_NAME_SIZE], path[LATCH_KEY_SIZE + 1], word[NAME_SIZE + 8];
};

void latch_wanted(const char *cluster, const struct latch_target *target, struct latch_wanted *ret);
/* One page: fills in those that it has. next: the marker of the next page; "": it was the last. */
enum error_code latch_take_list(const char *body, size_t size_bytes,
                                const struct latch_wanted *wanted, struct latch_checks *checks,
                                char next[LATCH_MARKER_SIZE], struct error *error);
enum error_code latch_take_status(const char *body, size_t size_bytes, struct latch_check *check,
                                  struct error *error);

/* --- object.c --- */

#define LATCH_SEEN_MAX 5120 /* so far the checkers look (Route 53 guide, "string matching") */
#define LATCH_TEXT_MAX 1024 /* what is written */

struct latch_object {
    bool evicts;
    char fence[DRIVER_FENCE_MAX]; /* "": none */
};

/* home: the region that the word names. Any text is an object: one without a word keeps traffic. */
void latch_object_read(const char *text, size_t size_bytes, const char *home,
                       struct latch_object *ret);
/* The same object always gives the same bytes. */
void latch_object_write(const struct latch_object *object, const char *home, const char *service,
                        char ret_text[LATCH_TEXT_MAX]);

/* The state of a reading: the word, and the object's ETag, which the next change names. */
void latch_state_write(bool evicts, const char *home, const char *etag, struct driver_blob *ret);
/* "": of one that is only wanted. */
void latch_state_etag(const struct driver_blob *state, char *etag, size_t size);

#endif
