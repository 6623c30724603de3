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

#endif
