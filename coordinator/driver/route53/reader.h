/* Assembles one consistent reading of a target's fence and records from a zone's listing, which
 * Route 53 returns in parts (struct route53_listing_part). The reader chooses the queries and
 * interprets the parts, and request.c does the I/O.
 *
 * The fence and the records must come from the same moment, which is certain if one part holds
 * them all. Otherwise the reader repeats its pass over all names until two passes in a row
 * agree. */
#ifndef DRIVER_ROUTE53_READER_H
#define DRIVER_ROUTE53_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "driver/driver.h"
#include "record.h"
#include "xml_bodies.h"

#define ROUTE53_PAGE_MAX 100 /* the most parts of a listing that one pass may use */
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

/* Returns a query whose answer is certain to advance this reader. */
void route53_reader_next(const struct route53_reader *reader, struct route53_query *ret_query);

/* Gives the reader one part of a listing, and sets *ret_done when the reading is complete. Fails
 * with ERROR_UNAVAILABLE if the zone keeps changing.
 *
 * Readers of the same zone may share parts, so the query may be another reader's. But the part
 * must have been requested after this reader was created and had taken its previous part. */
enum error_code route53_reader_take(struct route53_reader *reader,
                                    const struct route53_query *query,
                                    const struct route53_listing_part *page, bool *ret_done,
                                    struct error *error);

/* Copies the fence, state, obstacle and summary of a complete reading. Leaves reading->sync
 * alone. */
void route53_reader_result(const struct route53_reader *reader, struct driver_reading *reading);

#endif
