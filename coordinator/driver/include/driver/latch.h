/* The driver of a latch: an S3 object in the standby region that moves traffic while Route 53's
 * control plane is down (docs/topics/dns.md#the-latch). Route 53's health checkers read the
 * object, and its keyword (EVICT or KEEP) decides which record of a failover pair is served.
 *
 * A change is one PUT that names the ETag that was read, and S3 refuses it if the object has
 * changed. Each change carries a new fence, so no ETag ever recurs, and a late or duplicated
 * request is refused. S3 is strongly consistent, so every read is in sync. Source: S3 user
 * guide, "How to prevent object overwrites with conditional writes". */
#ifndef DRIVER_LATCH_H
#define DRIVER_LATCH_H

#include "base/buffer.h"
#include "driver/driver.h"

struct aws_session;

struct latch_options {
    struct aws_session *aws;
    const char *cluster; /* the group's name, which is part of each object's key */
};

/* Creates the driver. Requests go to the bucket's own host, unless AWS_ENDPOINT_URL_S3 or
 * AWS_ENDPOINT_URL names another host. In that case the bucket's name goes into the path. */
enum error_code latch_create(const struct latch_options *options, struct driver **ret_driver,
                             struct error *error);

/* Builds the state that target->evicts asks for. `diff` describes the change for people, and is
 * "" if nothing changes. Pure. */
void latch_desired(const struct latch_target *target, const struct driver_blob *as_read,
                   struct driver_blob *ret, char *diff, size_t diff_size);

/* Whether a reading's state says that traffic leaves the home region. Pure. */
bool latch_state_evicts(const struct driver_blob *state);

/* Writes the key of a service's object, such as "noctua/prod/nocturnal". Pure. */
#define LATCH_KEY_SIZE (2 * NAME_SIZE + 8)
void latch_key(const char *cluster, const char *service, char key[LATCH_KEY_SIZE]);

#define LATCH_CHECK_ID_SIZE 65

/* One of the two health checks that read the object. */
struct latch_check {
    char id[LATCH_CHECK_ID_SIZE]; /* "" if the check doesn't exist */
    char wrong[64]; /* the first setting that differs from what the script creates, or "" */
    /* How many checkers gave a status, and how many of them said Success. */
    uint32_t reports, successes;
};

struct latch_checks {
    struct latch_check move; /* the check that moves traffic; its checkers search for the keyword */
    struct latch_check proof; /* the check that proves that checkers can read the object */
};

/* On success `error` is NULL, and on failure `checks` is NULL. Both are valid only during the
 * call. */
typedef void (*latch_checks_cb)(void *context, const struct error *error,
                                const struct latch_checks *checks);

/* Reads both health checks from Route 53. `driver` must come from latch_create. The callback
 * follows the rules of the other callbacks (struct driver_ops). */
void latch_read_checks(struct driver *driver, const struct latch_target *target,
                       latch_checks_cb on_read, void *context);

/* Writes the prefix of a health check's CallerReference: that of the check `proof` if `proves`
 * is set, otherwise that of `move`. Route 53 stores the reference, so creating a check again
 * returns the same check. Pure. */
#define LATCH_REFERENCE_SIZE 64
void latch_reference(const char *cluster, const struct latch_target *target, bool proves,
                     char reference[LATCH_REFERENCE_SIZE]);

/* A zone whose records the script may have to turn into failover pairs. */
struct latch_zone {
    const char *id;
    const struct driver_blob *state; /* as read; NULL if the records are pairs already */
};

/* Writes the script that sets a latch up. An admin runs it, because it needs permissions that no
 * node should have. It creates the bucket, its policy, the health checks and the failover pairs,
 * leaves traffic where it is, and is safe to run again. Fails with ERROR_NO_MEMORY, or if a
 * zone's state can't be parsed. Pure. */
enum error_code latch_write_script(const char *cluster, const struct latch_target *target,
                                   const struct latch_zone *zones, uint32_t zone_count,
                                   struct buffer *ret_script, struct error *error);

#endif
