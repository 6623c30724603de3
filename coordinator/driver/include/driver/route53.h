/* Amazon Route 53 in `records` mode: one ChangeBatch deletes and creates the fence TXT and each
 * record exactly as read. DELETE must match and a batch is atomic, so the batch is a
 * compare-and-swap at the target. Never UPSERT.
 * Source: Route 53 API reference, ChangeResourceRecordSets, ListResourceRecordSets, GetChange. */
#ifndef DRIVER_ROUTE53_H
#define DRIVER_ROUTE53_H

#include "base/buffer.h"
#include "base/clock.h"
#include "base/entropy.h"
#include "driver/zone.h"

struct aws_session;
struct uv_loop_s;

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

/* The changes that make a pair of each simple record as read, as the aws program takes them (JSON):
 * both halves say what the record says, and the first one has that health check. */
enum error_code route53_write_pairs(const struct driver_blob *as_read, const char *health_check_id,
                                    struct buffer *ret_json, struct error *error);

#endif
