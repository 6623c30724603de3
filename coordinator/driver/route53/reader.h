/* Assembles one consistent reading of a target's fence and records from a zone's listing
 * (ListResourceRecordSets), which Route 53 returns in parts (struct route53_listing_part). The
 * reader chooses the queries and interprets the parts, and request.c does the I/O.
 *
 * The fence and the records must come from the same moment, which is certain if one part holds them
 * all. Otherwise the reader fetches all wanted DNS names again and again, until two such "passes"
 * in a row give the same result. */
#ifndef DRIVER_ROUTE53_READER_H
#define DRIVER_ROUTE53_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "driver/driver.h"
#include "record.h"
#include "xml_bodies.h"

/* The most replies that the reader may use to fetch all wanted DNS names once. */
#define ROUTE53_PAGE_MAX 100
#define ROUTE53_PASS_MAX 5
#define ROUTE53_PAGE_ITEMS "300"

struct route53_query {
    char name[ZONE_NAME_SIZE]; /* "" starts at the beginning of the zone */
    char type[8];              /* "" starts at the name's first record */
    char identifier[513];      /* "" if the query names no set identifier */
};

struct route53_reader;

/* Creates a reader. `target` must outlive it. Fails with ERROR_INVALID if the target has an
 * invalid name, or names a record twice. */
enum error_code route53_reader_create(const struct zone_target *target,
                                      struct route53_reader **ret_reader, struct error *error);
void route53_reader_destroy(struct route53_reader *reader); /* accepts NULL */

/* Writes into *ret_query where the next request for the zone's listing should start. The reply to
 * that query is certain to give this reader something that it still lacks. */
void route53_reader_next(const struct route53_reader *reader, struct route53_query *ret_query);

/* Gives the reader one part of a zone's listing (`page`), and sets *ret_done when the reading is
 * complete. Fails with ERROR_UNAVAILABLE if the zone keeps changing.
 *
 * `query` is the query that fetched the part. Readers of the same zone may share a part, so the
 * query may be another reader's. But the part must be fresh: its request must have been sent after
 * this reader was created, and after this reader was given its previous part. */
enum error_code route53_reader_take(struct route53_reader *reader,
                                    const struct route53_query *query,
                                    const struct route53_listing_part *page, bool *ret_done,
                                    struct error *error);

/* Copies the fence, state, obstacle and summary of a complete reading. Leaves reading->sync
 * alone. */
void route53_reader_result(const struct route53_reader *reader, struct driver_reading *reading);

#endif
