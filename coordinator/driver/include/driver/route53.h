/* Amazon Route 53 in `records` mode: one ChangeBatch deletes and creates the fence TXT and each
 * record exactly as read. DELETE must match and a batch is atomic, so the batch is a
 * compare-and-swap at the target. Never UPSERT.
 * Source: Route 53 API reference, ChangeResourceRecordSets, ListResourceRecordSets, GetChange. */
#ifndef DRIVER_ROUTE53_H
#define DRIVER_ROUTE53_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/clock.h"
#include "base/entropy.h"
#include "base/error.h"
#include "driver/driver.h"

struct aws_session;
struct uv_loop_s;

#define ROUTE53_VALUE_MAX 512
#define ROUTE53_DIFF_MAX 2048

struct route53_options {
    struct uv_loop_s *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    struct aws_session *aws;
    /* Who is asked for the records: "IP:port", "zone" for each zone's own name servers, or nobody
     * with "none", "" and NULL. With another endpoint than Route 53's own, "zone" asks nobody. */
    const char *name_server;
    uint32_t request_timeout_ms; /* one HTTP request, from its start; 0: 15 s */
    uint32_t read_timeout_ms;    /* a whole read, with its retries; 0: 60 s */
};

/* The endpoint is https://route53.amazonaws.com unless AWS_ENDPOINT_URL_ROUTE_53 or
 * AWS_ENDPOINT_URL says otherwise (http:// for loopback hosts only); likewise
 * AWS_ENDPOINT_URL_STS. CA certificates: the system's, or AWS_CA_BUNDLE. */
enum error_code route53_create(const struct route53_options *options, struct driver **ret_driver,
                               struct error *error);

/* What a move does to one record. */
enum route53_action {
    ROUTE53_ALIAS,    /* simple alias: text is the new DNS name */
    ROUTE53_CNAME,    /* text is the new target */
    ROUTE53_VALUES,   /* text holds the new values, one a line, as Route 53 wants them; a TXT value
                         that doesn't begin with a quote is quoted, escaped and cut up */
    ROUTE53_WEIGHTED, /* one of several weighted sets: `chosen` gets the traffic, the rest 0 */
    ROUTE53_FAILOVER, /* one of a pair of failover sets: `chosen` becomes PRIMARY */
};

struct route53_value {
    enum route53_action action;
    char text[ROUTE53_VALUE_MAX];
    char zone_id[64]; /* hosted zone of an alias' target; "": derived from its DNS name */
    uint32_t ttl_s;   /* not of an alias; 0: as read */
    bool chosen;      /* weighted, failover */
    const struct spec_record_value *second; /* of a simple record that was made a failover pair for
                                               the latch, what its SECONDARY gets; NULL: the same */
};

/* A simple record of the spec may be a failover pair in the zone, which the latch needs: both sets
 * then belong to that record, and get its value.
 *
 * The state that a move wants: each record of `as_read` copied verbatim, with only what the move
 * changes replaced. One that says what is wanted in other words (a last dot, capitals, a longer
 * address, other quotes) stays as it is written. values[i] belongs to target->records[i];
 * value_count == target->record_count. diff (NUL-terminated, cut to its size) is for people, a line
 * a change; "" when nothing changes. Pure. Refused: an empty set, a record that isn't in as_read,
 * an action that doesn't fit it, an alias target whose hosted zone is unknown (asks for zone_id), a
 * PRIMARY that Route 53 would refuse. */
enum error_code route53_desired(const struct driver_target *target,
                                const struct driver_blob *as_read,
                                const struct route53_value *values, uint32_t value_count,
                                struct driver_blob *ret_state, char diff[ROUTE53_DIFF_MAX],
                                struct error *error);

/* Whether each record as read is one of a failover pair. */
bool route53_are_pairs(const struct driver_blob *as_read);
/* ... and whether that health check alone decides which half is answered. */
bool route53_pairs_follow(const struct driver_blob *as_read, const char *health_check_id);
/* The health check that does; "": none alone. */
#define ROUTE53_CHECK_ID_SIZE 65
void route53_find_check(const struct driver_blob *as_read, char ret_id[ROUTE53_CHECK_ID_SIZE]);

/* The changes that make a pair of each simple record as read, as the aws program takes them (JSON):
 * both halves say what the record says, and the first one has that health check. */
enum error_code route53_write_pairs(const struct driver_blob *as_read, const char *health_check_id,
                                    struct buffer *ret_json, struct error *error);

/* Of which of the target's records (bits of their places) that would change anything. */
enum error_code route53_differing(const struct driver_target *target,
                                  const struct driver_blob *as_read,
                                  const struct route53_value *values, uint32_t value_count,
                                  uint32_t *ret_records, struct error *error);

/* The record (its place in the target) whose TTL is another one than values[i].ttl_s, the longest
 * of them; target->record_count: none. */
enum error_code route53_other_ttl(const struct driver_target *target,
                                  const struct driver_blob *as_read,
                                  const struct route53_value *values, uint32_t value_count,
                                  uint32_t *ret_record, uint32_t *ret_ttl_s, struct error *error);

#endif
