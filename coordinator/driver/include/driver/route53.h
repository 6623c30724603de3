/* The driver of Amazon Route 53 zones, which implements driver/zone.h. One ChangeBatch deletes the
 * fence's TXT record and each of the service's records exactly as they were read, and creates their
 * replacements. Route 53 refuses a DELETE that doesn't match the stored record, and applies a batch
 * either in full or not at all. So the batch is a compare-and-swap. The driver never uses UPSERT,
 * which has no condition. Source: Route 53 API reference, ChangeResourceRecordSets,
 * ListResourceRecordSets, GetChange. */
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
    /* The name server that the driver queries to verify the records: "IP:port", or "zone" for each
     * zone's own name servers. "none", "" and NULL turn the queries off. "zone" also turns them off
     * if the API endpoint isn't the real Route 53. */
    const char *name_server;
    uint32_t request_timeout_ms; /* the limit for one HTTP request, from its start; 0 means 15 s */
    uint32_t read_timeout_ms;    /* the limit for a whole read, with its retries; 0 means 60 s */
};

/* Creates the driver. The endpoint is https://route53.amazonaws.com unless
 * AWS_ENDPOINT_URL_ROUTE_53 or AWS_ENDPOINT_URL overrides it; http:// is allowed only for
 * loopback hosts. AWS_ENDPOINT_URL_STS does the same for STS. The CA certificates come from
 * AWS_CA_BUNDLE, or else from the system. */
enum error_code route53_create(const struct route53_options *options, struct driver **ret_driver,
                               struct error *error);

/* Writes a change batch, as JSON for the AWS CLI, that turns each simple record in `as_read` into a
 * failover pair. Both record sets of a pair keep the record's value, and the PRIMARY set gets the
 * health check `health_check_id`. */
enum error_code route53_write_pairs(const struct blob *as_read, const char *health_check_id,
                                    struct buffer *ret_json, struct error *error);

#endif
