/* The latch as a target: an object in S3, in the region that takes over, which moves traffic while
 * Route 53's control plane is dead (docs/topics/dns.md#the-latch). Route 53's health checkers read
 * it; its word decides which record of a pair is answered.
 *
 * A change is one PUT that names the ETag of what was read: S3 applies it to just that object, or
 * refuses it. Each change carries another fence, so no ETag comes back, and a request that is late
 * or doubled finds its own gone. S3 is strongly consistent: a read is in sync by itself.
 * Source: S3 user guide, "How to prevent object overwrites with conditional writes". */
#ifndef DRIVER_LATCH_H
#define DRIVER_LATCH_H

#include "base/buffer.h"
#include "driver/driver.h"

struct aws_session;

struct latch_options {
    struct aws_session *aws;
    const char *cluster; /* whose objects these are */
};

/* Asks the bucket's own host, unless AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL names another one,
 * which then gets the bucket in the path. */
enum error_code latch_create(const struct latch_options *options, struct driver **ret_driver,
                             struct error *error);

/* The state that says what target->evicts does. diff: for people, "" when nothing changes. Pure. */
void latch_desired(const struct driver_target *target, const struct driver_blob *as_read,
                   struct driver_blob *ret, char *diff, size_t diff_size);

/* Whether a reading's state says that traffic leaves the home region. Pure. */
bool latch_state_evicts(const struct driver_blob *state);

/* "noctua/prod/nocturnal". Pure. */
#define LATCH_KEY_SIZE (2 * NAME_SIZE + 8)
void latch_key(const char *cluster, const char *service, char key[LATCH_KEY_SIZE]);

#define LATCH_CHECK_ID_SIZE 65

/* One of the two health checks that read the object. */
struct latch_check {
    char id[LATCH_CHECK_ID_SIZE]; /* "": there is none */
    char wrong[64];               /* the part of it that isn't as it was made; "": none */
    uint32_t reports, successes;  /* checkers that have looked, and those that said Success */
};

struct latch_checks {
    struct latch_check move;  /* the one that moves traffic: its checkers look for the word */
    struct latch_check proof; /* shows that checkers can read the object at all */
};

/* error: NULL when it went well; checks: NULL otherwise. Neither outlives the call. */
typedef void (*latch_checks_cb)(void *context, const struct error *error,
                                const struct latch_checks *checks);

/* Asks Route 53. `driver` is one that latch_create made; fires as its other callbacks. */
void latch_read_checks(struct driver *driver, const struct driver_target *target,
                       latch_checks_cb on_read, void *context);

/* How the caller references of its checks begin, as Route 53 keeps them: a repeated creation gives
 * the same check. Pure. */
#define LATCH_REFERENCE_SIZE 64
void latch_reference(const char *cluster, const struct driver_target *target, bool proves,
                     char reference[LATCH_REFERENCE_SIZE]);

/* A zone whose records aren't pairs yet. */
struct latch_zone {
    const char *id;
    const struct driver_blob *state; /* as read; NULL: they are */
};

/* What an admin runs with rights that no node should have: bucket, policy, checks, and the pairs,
 * which keep traffic where it is. It can be run again. NO_MEMORY, and what the records' state may
 * be. Pure. */
enum error_code latch_write_script(const char *cluster, const struct driver_target *target,
                                   const struct latch_zone *zones, uint32_t zone_count,
                                   struct buffer *ret_script, struct error *error);

#endif
