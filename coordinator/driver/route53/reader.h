/* One consistent read of a target's records: which listing to ask for next, and what the pages say.
 * No I/O. The fence and the records must come from one moment. One page that holds them all does;
 * if it takes several calls, the whole is listed again until two passes agree.
 *
 * Readers of the same zone may share their pages. A page counts for a reader if it was asked for
 * after the reader was created and had taken its last page. */
#ifndef DRIVER_ROUTE53_READER_H
#define DRIVER_ROUTE53_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "driver/driver.h"
#include "record.h"
#include "api_xml.h"

#define ROUTE53_PAGE_MAX 100 /* of one pass */
#define ROUTE53_PASS_MAX 5
#define ROUTE53_PAGE_ITEMS "300"

struct route53_query {
    char name[ZONE_NAME_SIZE]; /* "": from the zone's beginning */
    char type[8];              /* "": from the name's first record on */
    char identifier[513];      /* "": none */
};

struct route53_reader;

/* INVALID: the target names something that can't be a record. target outlives the reader. */
enum error_code route53_reader_create(const struct zone_target *target,
                                      struct route53_reader **ret_reader, struct error *error);
void route53_reader_destroy(struct route53_reader *reader); /* takes NULL */

/* The listing that certainly brings this reader on. */
void route53_reader_next(const struct route53_reader *reader, struct route53_query *ret_query);

/* The answer to a query, this reader's or another's. Sets *ret_done when the reading is complete.
 * UNAVAILABLE: the zone keeps changing. */
enum error_code route53_reader_take(struct route53_reader *reader,
                                    const struct route53_query *query,
                                    const struct route53_page *page, bool *ret_done,
                                    struct error *error);

/* After done: fence, state and summary (sync is not touched). */
void route53_reader_result(const struct route53_reader *reader, struct driver_reading *reading);

#endif
