/* The driver of a latch: an S3 object in the standby region that moves traffic while Route 53's
 * control plane is down (docs/topics/latch.md). Route 53's health checkers read the object,
 * and its keyword (EVICT or KEEP) decides which record of a failover pair is served.
 *
 * A change is one conditional PUT. It names the ETag (S3's hash of the content) that the object had
 * when it was read, and S3 refuses the PUT if the object has changed since. Each change carries a
 * new fence, so no ETag ever recurs, and a late or duplicated request is refused. S3 is strongly
 * consistent, so every reading has the status TARGET_INSYNC. Source: S3 user guide, "How to
 * prevent object overwrites with conditional writes". */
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

/* Writes into `ret` the state that the latch's object should have: the keyword EVICT if
 * target->evicts is true, and otherwise KEEP. `diff` describes the change from `as_read` for
 * people, and is "" if nothing changes. Pure. */
void latch_desired(const struct latch_target *target, const struct blob *as_read, struct blob *ret,
                   char *diff, size_t diff_size);

/* Returns true if the latch's state has the keyword EVICT, which sends traffic away from the home
 * region. Pure. */
bool latch_state_evicts(const struct blob *state);

/* Writes the S3 key of a service's latch object, such as "noctua/prod/nocturnal". Pure. */
#define LATCH_KEY_SIZE (2 * NAME_SIZE + 8)
void latch_key(const char *cluster, const char *service, char key[LATCH_KEY_SIZE]);

#define LATCH_CHECK_ID_SIZE 65

/* One of the two Route 53 health checks that read the latch's object. */
struct latch_check {
    char id[LATCH_CHECK_ID_SIZE]; /* "" if the check doesn't exist */
    /* If this health check isn't configured as the latch's setup script (latch_write_script) would
     * configure it, this is the name of the first setting that differs, such as "ResourcePath".
     * Otherwise it is "". */
    char wrong[64];
    /* How many of Route 53's checkers reported a status for this check, and how many of them
     * reported "Success". */
    uint32_t reports, successes;
    /* Each checker reads the object every `interval_s`, and changes its mind after `threshold`
     * equal results in a row. */
    uint32_t interval_s, threshold;
};

/* Returns the time in which Route 53's answers should follow a change of the object: the checkers'
 * reads, and one more interval for Route 53 to gather their results. Returns 0 if the check doesn't
 * exist. Pure. */
uint64_t latch_follows_ms(const struct latch_check *move);

struct latch_checks {
    /* The Route 53 health check that moves the traffic. It searches the latch's S3 object for a
     * keyword such as "EVICT-us-east-1", and becomes unhealthy if the keyword is there. Route 53
     * then answers DNS queries with the standby's record. */
    struct latch_check move;
    /* A second Route 53 health check, which only fetches the S3 object and moves no traffic. While
     * it is healthy, Route 53 is known to be able to read the object. */
    struct latch_check proof;
};

/* Receives the result of latch_read_checks. On success `error` is NULL, and on failure `checks` is
 * NULL. Both are valid only during the call. */
typedef void (*latch_checks_cb)(void *context, const struct error *error,
                                const struct latch_checks *checks);

/* Reads the latch's two health checks from Route 53. `driver` must come from latch_create. The
 * callback fires exactly once, and never from inside this call (see struct driver_ops). */
void latch_read_checks(struct driver *driver, const struct latch_target *target,
                       latch_checks_cb on_read, void *context);

/* Writes the name by which Noctua recognizes one of the latch's two Route 53 health checks. If
 * `proves` is true, the name is that of latch_checks.proof, and otherwise that of
 * latch_checks.move. Pure.
 *
 * The name is the beginning of the check's CallerReference, a unique text that the creator of a
 * health check chooses. If a second request creates a check with the same CallerReference, Route 53
 * returns the existing check. */
#define LATCH_REFERENCE_SIZE 64
void latch_reference(const char *cluster, const struct latch_target *target, bool proves,
                     char reference[LATCH_REFERENCE_SIZE]);

/* A zone whose records the latch's setup script (latch_write_script) may have to turn into failover
 * pairs. */
struct latch_zone {
    const char *id;
    /* The service's records, as they were read from the zone. NULL if these records are failover
     * pairs already, so that the script needn't change them. */
    const struct blob *state;
};

/* Writes the shell script that sets a latch up. An admin runs the script, because it needs
 * permissions that no node should have. The script creates the bucket, the bucket's policy, the
 * health checks and the failover pairs. It moves no traffic, and is safe to run again. `threshold`
 * is as in struct latch_wish.
 *
 * This function is pure. It fails if a zone's records can't be parsed. After each of these
 * functions, the caller checks ret_script->failed. */
enum error_code latch_write_script(const char *cluster, const struct latch_target *target,
                                   uint32_t threshold, const struct latch_zone *zones,
                                   uint32_t zone_count, struct buffer *ret_script,
                                   struct error *error);
/* Writes a script that only sets the failure threshold of the existing check `move`. Pure. */
void latch_write_threshold_script(const struct latch_check *move, uint32_t threshold,
                                  struct buffer *ret_script);

/* Returns the target for the object of a latch's timer (core/dns.h). Pure. */
struct latch_target latch_timer_target(const char *service, const struct spec_zone *bucket);
/* Writes the script that sets up or removes the timer in the service's first zone. The timer's
 * health check gets the interval and the threshold of `move`. Pure. */
void latch_write_timer_script(const char *cluster, const struct spec_service *service,
                              const struct latch_check *move, struct buffer *ret_script);

#endif
