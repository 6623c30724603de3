/* Writes the XML bodies of requests to Route 53 and parses its replies, for the rest of the
 * driver. All functions are pure. Source: Route 53 API reference (2013-04-01),
 * ChangeResourceRecordSets, ListResourceRecordSets, GetChange. The elements of a request follow
 * the order of the API's schema. */
#ifndef DRIVER_ROUTE53_XML_BODIES_H
#define DRIVER_ROUTE53_XML_BODIES_H

#include "base/buffer.h"
#include "base/error.h"
#include "driver/driver.h"
#include "record.h"

#define ROUTE53_API_VERSION "2013-04-01"
#define ROUTE53_COMMENT_MAX 256            /* characters */
#define ROUTE53_VALUE_CHARACTERS_MAX 32000 /* limit for all record values of one batch */
#define ROUTE53_REQUEST_SIZE_MAX ((size_t)256 * 1024)

/* Writes a <ChangeResourceRecordSetsRequest>. Fails with ERROR_INVALID if the change contradicts
 * itself; such a change is never sent.
 *
 * The batch first deletes the old fence, then deletes the old records, and then creates the new
 * fence and records. Route 53 validates a batch in order. So the PRIMARY and SECONDARY records of a
 * failover pair can swap their roles only if both are deleted before either is created. */
enum error_code route53_write_change(const struct zone_target *target,
                                     const struct driver_change *change, struct buffer *ret_body,
                                     struct error *error);

struct route53_change_info {
    char id[DRIVER_CHANGE_ID_MAX]; /* without "/change/" */
    bool insync;
};

/* Parses a <ChangeResourceRecordSetsResponse> or a <GetChangeResponse>. */
enum error_code route53_read_change_info(const char *body, size_t size_bytes,
                                         struct route53_change_info *ret_info, struct error *error);

struct route53_query {
    /* The DNS name at which Route 53 starts to list records, or "" for the start of the zone. */
    char name[ZONE_NAME_SIZE];
    /* The record type at which the list starts, or "" for the first record with that DNS name. */
    char type[8];
    /* The set identifier at which the list starts, or "" if the query doesn't specify one. */
    char identifier[513];
};

/* One part of a zone's listing of records, that is, one reply to ListResourceRecordSets. Free it
 * with route53_listing_part_finish. */
struct route53_listing_part {
    struct xml_document document;
    const struct xml_node *sets; /* <ResourceRecordSets> */
    bool truncated;
    /* If `truncated` is true, more records follow, and this query fetches them. Its name is
     * canonical. */
    struct route53_query next;
};

enum error_code route53_read_listing_part(const char *body, size_t size_bytes,
                                          struct route53_listing_part *ret_page,
                                          struct error *error);
void route53_listing_part_finish(struct route53_listing_part *page);

#endif
