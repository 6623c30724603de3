/* Private declarations of the latch's driver (driver/latch.h): the driver's struct, the object's
 * format, and pure functions that parse Route 53's replies about health checks.
 * route53/servers_and_checks.c uses one of those parsers too. Source: Route 53 API reference,
 * ListHealthChecks, GetHealthCheckStatus. */
#ifndef DRIVER_LATCH_PRIVATE_H
#define DRIVER_LATCH_PRIVATE_H

#include "aws/client.h"
#include "driver/latch.h"

/* The latch's driver. This struct is freed as soon as the driver begins to close, while operations
 * may still be under way. So each operation keeps its own copy of the members that it needs. */
struct latch {
    struct driver base;
    struct aws_client *aws;
    char cluster[NAME_SIZE];
};

/* Extracts the region from the bucket's host: "us-west-2" from
 * "BUCKET.s3.us-west-2.amazonaws.com". Returns false if the host has another form. */
bool latch_find_region(const struct latch_target *target, char region[AWS_REGION_SIZE]);

#define LATCH_MARKER_SIZE 256

/* The settings that the latch's two Route 53 health checks should have. Both checks fetch the
 * latch's S3 object from `host` and `path`.
 * - The first check fails if the object contains the keyword in `word`, such as "EVICT-us-east-1".
 *   Route 53 then moves the traffic away from that region.
 * - The second check passes if Route 53 can read the object. It moves no traffic.
 *
 * Route 53 lists each check with a CallerReference, a name that the check's creator chose. That
 * name begins with the text in `move` for the first check, and with the text in `proof` for the
 * second. */
struct latch_wanted {
    char move[LATCH_REFERENCE_SIZE], proof[LATCH_REFERENCE_SIZE];
    char host[DNS_NAME_SIZE], path[LATCH_KEY_SIZE + 1], word[NAME_SIZE + 8];
};

void latch_wanted(const char *cluster, const struct latch_target *target, struct latch_wanted *ret);
/* Parses one reply to ListHealthChecks. If the reply contains one or both of the latch's two health
 * checks, stores them in `checks`. `next` receives the marker with which the next part of the list
 * is requested, or "" after the last part. */
enum error_code latch_parse_check_list(const char *body, size_t size_bytes,
                                       const struct latch_wanted *wanted,
                                       struct latch_checks *checks, char next[LATCH_MARKER_SIZE],
                                       struct error *error);
/* Parses a reply to GetHealthCheckStatus, which has one report from each of Route 53's checkers.
 * Adds the number of reports to check->reports, and the number of successful ones to
 * check->successes. */
enum error_code latch_parse_check_status(const char *body, size_t size_bytes,
                                         struct latch_check *check, struct error *error);

/* --- object.c --- */

/* Route 53's health checkers search for the keyword only in this many bytes at the start of the
 * latch's object (Route 53 guide, "string matching"). */
#define LATCH_SEEN_MAX 5120
#define LATCH_TEXT_MAX 1024 /* size limit of the text that Noctua writes */

struct latch_object {
    bool evicts;
    char fence[DRIVER_FENCE_MAX]; /* "" if the object has no fence */
};

/* Parses the text of a latch's S3 object. `home` is the service's home region. If that is
 * us-east-1, for example, ret->evicts says whether the text contains "EVICT-us-east-1". Parsing
 * can't fail, because any text without that keyword means that the traffic stays at home. */
void latch_object_read(const char *text, size_t size_bytes, const char *home,
                       struct latch_object *ret);
/* Writes an object's text. The same arguments always give the same bytes. */
void latch_object_write(const struct latch_object *object, const char *home, const char *service,
                        char ret_text[LATCH_TEXT_MAX]);

/* Builds the `state` of a driver_reading, the text that describes what was read from a latch's
 * object. It consists of the keyword (EVICT-<home> or KEEP-<home>) and the object's ETag. The ETag
 * is included because the next change needs it: its PUT succeeds only if the object still has that
 * ETag. */
void latch_state_write(bool evicts, const char *home, const char *etag, struct blob *ret);
/* Extracts the object's ETag from `state`, a text that latch_state_write has built. The result is
 * "" if `state` has no ETag. That is so if it comes from latch_desired, which describes an object
 * that has yet to be written. */
void latch_state_etag(const struct blob *state, char *etag, size_t size);

#endif
