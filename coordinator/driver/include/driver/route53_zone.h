/* Compares the records that the spec wants in a zone with the records that a read found there.
 * All functions are pure. `zone` is the zone's place in the service's spec, and `target` names the
 * zone's records as route53_zone_name_records wrote them. */
#ifndef DRIVER_ROUTE53_ZONE_H
#define DRIVER_ROUTE53_ZONE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/error.h"
#include "core/state.h"
#include "driver/driver.h"

/* Writes the keys of the zone's record sets into `ret`, which the caller has zeroed. */
void route53_zone_name_records(const struct state *state, uint32_t service, uint32_t zone,
                               struct driver_target *ret);

/* What the records should be once `region` serves; diff: one line for people. */
enum error_code route53_zone_desired(const struct state *state, uint32_t service, uint32_t zone,
                                     uint32_t region, const struct driver_target *target,
                                     const struct driver_reading *reading, struct driver_blob *ret,
                                     char *diff, size_t diff_size, struct error *error);

/* A zone's records such that the latch moves traffic: of each pair the first one names the home
 * region, the second one the latch's. INVALID: they aren't pairs yet. */
enum error_code route53_zone_armed(const struct state *state, uint32_t service, uint32_t zone,
                                   const struct driver_target *target,
                                   const struct driver_reading *reading, struct driver_blob *ret,
                                   char *diff, size_t diff_size, struct error *error);
bool route53_zone_is_armed(const struct state *state, uint32_t service, uint32_t zone,
                           const struct driver_target *target,
                           const struct driver_reading *reading);

/* What is wrong in a zone while `region` serves; diff: "" when nothing is. A TTL never is, nor that
 * the latch is armed at home. */
enum error_code route53_zone_compare(const struct state *state, uint32_t service, uint32_t zone,
                                     uint32_t region, const struct driver_target *target,
                                     const struct driver_reading *reading, char *diff,
                                     size_t diff_size, struct error *error);

/* Whether a zone's records could be moved to each region that may serve; error: why not. */
bool route53_zone_can_move(const struct state *state, uint32_t service, uint32_t zone,
                           const struct driver_target *target, const struct driver_reading *reading,
                           struct error *error);

/* "3600s in the zone, 60s in the spec, nocturnal.com: noctuactl repair nocturnal"; "": all TTLs are
 * the spec's. */
void route53_zone_describe_ttl(const struct state *state, uint32_t service, uint32_t zone,
                               const struct driver_target *target,
                               const struct driver_reading *reading, char *text, size_t size);

/* "nocturnal.com A, set us-west-2 has another value than the spec ...": of weighted and failover
 * sets a move changes the weight or role only, and of others nothing; "": all is well. */
void route53_zone_describe_sets(const struct state *state, uint32_t service, uint32_t zone,
                                const struct driver_target *target,
                                const struct driver_reading *reading, char *text, size_t size);

/* The region besides the active one to which some of a zone's records point, and which those are
 * (bits of their places in `target`); NONE_INDEX: none does. */
uint32_t route53_zone_points_to(const struct state *state, uint32_t service, uint32_t zone,
                                const struct driver_target *target,
                                const struct driver_blob *as_read, uint32_t *ret_records);

/* The one region to which all of a zone's wrong records point. NONE_INDEX: no record is wrong, or
 * one has a value that is another region's or no region's. */
uint32_t route53_zone_points_only_to(const struct state *state, uint32_t service, uint32_t zone,
                                     const struct driver_target *target,
                                     const struct driver_reading *reading);

#endif
