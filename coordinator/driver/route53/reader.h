/* Reads a target's fence and records from Route 53's list of all records in a zone
 * (ListResourceRecordSets). Route 53 may split that list over several replies (struct
 * route53_listing_part). The reader chooses where each request starts, and interprets the replies.
 * request.c does the I/O.
 *
 * The fence and the records must be read as they were at one moment. That is certain if a single
 * reply contains them all. Otherwise the zone may have changed between two replies. The reader then
 * fetches the fence and all the records repeatedly, until it gets the same result twice in a row.
 * Each such round is called a "pass". */
#ifndef DRIVER_ROUTE53_READER_H
#define DRIVER_ROUTE53_READER_H

#include "driver/zone_survey.h"
#include "record.h"
#include "xml_bodies.h"

/* A read fails if it needs more than this many replies from Route 53 to fetch the fence and all of
 * the target's records once. */
#define ROUTE53_PAGE_MAX 100
#define ROUTE53_PASS_MAX 5
#define ROUTE53_PAGE_ITEMS "300"

struct route53_reader;

/* Creates a reader. `target` must outlive it. Fails with ERROR_INVALID if the target has an
 * invalid name, or names a record twice. */
enum error_code route53_reader_create(const struct zone_target *target,
                                      struct route53_reader **ret_reader, struct error *error);
void route53_reader_destroy(struct route53_reader *reader); /* accepts NULL */

/* Writes into *ret_query the record at which the next request should start to list the zone. It is
 * chosen so that the reply always brings the reader closer to a complete reading. */
void route53_reader_next(const struct route53_reader *reader, struct route53_query *ret_query);

/* Gives the reader one reply (`page`) to a request that lists the zone's records. Sets *ret_done to
 * true when the reader has all it needs. Fails with ERROR_UNAVAILABLE if the zone keeps changing.
 *
 * `query` says where that request started. It may be another reader's query, because readers of the
 * same zone can share a reply. But the reply must be fresh. Its request must have been sent after
 * this reader was created, and after the previous call of this function for this reader. */
enum error_code route53_reader_take(struct route53_reader *reader,
                                    const struct route53_query *query,
                                    const struct route53_listing_part *page, bool *ret_done,
                                    struct error *error);

/* Copies the result into *reading, once route53_reader_take has reported that the reader is done.
 * The result includes the fence, the records, their summary, and any problem that prevents a
 * change. Only reading->sync keeps its old value. */
void route53_reader_result(const struct route53_reader *reader, struct driver_reading *reading);

/* --- listing.c --- */

/* Copies a DNS name in the spelling of a spec: in lower case, without a trailing dot, and with "*"
 * for a wildcard. Returns false if the name is invalid or too long. */
bool route53_copy_name(const char *text, char to[DNS_NAME_SIZE]);
/* Adds the record sets of `page`, the reply to `query`, to the listing for a survey of `target`. */
void route53_listing_take(struct zone_listing *listing, const struct zone_target *target,
                          const struct route53_query *query,
                          const struct route53_listing_part *page);
bool route53_is_private_server(const char *name);

#endif
