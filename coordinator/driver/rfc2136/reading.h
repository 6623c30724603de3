/* Reads a service's DNS records and its fence (the TXT record that marks the last move) in two
 * round trips. The reader builds the requests and interprets the replies, and the caller does the
 * I/O.
 *
 * The first round trip queries the records. Separate queries may see different versions of the
 * zone, a cache, or an outdated secondary server. So the second round trip, the "confirmation", is
 * an update that changes nothing, but lists all the answers as its prerequisites. If the server
 * accepts that update, the zone had exactly those values at one moment. Otherwise the reader
 * repeats both round trips, which together are called a "pass". */
#ifndef DRIVER_RFC2136_READING_H
#define DRIVER_RFC2136_READING_H

#include "batch.h"
#include "driver/zone.h"

#define RFC2136_PASS_MAX 5

struct rfc2136_reader;

/* `zone` is the name of the target's zone. Both `target` and `zone` must outlive the reader. Fails
 * with ERROR_INVALID if the DNS name of a record, or of the fence's TXT record, is invalid. */
enum error_code rfc2136_reader_create(const struct zone_target *target, const ldns_rdf *zone,
                                      struct rfc2136_reader **ret_reader, struct error *error);
void rfc2136_reader_destroy(struct rfc2136_reader *reader); /* accepts NULL */

/* Fills an empty batch with the DNS requests of the next round trip: either the queries for the
 * records, or the no-op update that confirms their answers. */
void rfc2136_reader_ask(struct rfc2136_reader *reader, struct rfc2136_batch *batch);
/* Processes the batch that rfc2136_reader_ask filled, once all its replies have arrived. Sets
 * *ret_reading to NULL if another round trip is needed, and otherwise to the result, which lives as
 * long as the reader. */
enum error_code rfc2136_reader_take(struct rfc2136_reader *reader,
                                    const struct rfc2136_batch *batch,
                                    const struct rfc2136_key *key,
                                    const struct driver_reading **ret_reading, struct error *error);

/* Stores the names and addresses of the zone's name servers in `servers`. `reply` is the signed
 * reply to a query for the zone's NS records. Returns false, and leaves `servers` unchanged, if the
 * reply names no server. */
bool rfc2136_read_servers(const struct rfc2136_reply *reply, const ldns_rdf *zone,
                          struct zone_servers *servers);

#endif
