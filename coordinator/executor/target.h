/* From committed state to what the driver needs to know of a step's target. */
#ifndef EXECUTOR_TARGET_H
#define EXECUTOR_TARGET_H

#include <stdbool.h>
#include <stddef.h>

#include "base/error.h"
#include "core/state.h"
#include "driver/driver.h"

/* A zone of a service, with all its records. */
void target_of_zone(const struct state *state, uint32_t service, uint32_t zone,
                    struct driver_target *ret);

/* The replica set of a service; region `to` is to come first. */
void target_of_set(const struct state *state, uint32_t service, uint32_t to,
                   struct driver_target *ret);

/* The latch of a service, once `region` serves. */
void target_of_latch(const struct state *state, uint32_t service, uint32_t region,
                     struct driver_target *ret);

/* One of a service's capacities in a region; `number` copies are wanted there. */
void target_of_capacity(const struct state *state, uint32_t service, uint32_t capacity,
                        uint32_t region, uint32_t number, struct driver_target *ret);

/* The target of a step; false when it is gone (a debt settled meanwhile). */
bool target_of_step(const struct state *state, uint32_t service, uint32_t step,
                    struct driver_target *ret);

/* What the records (PLACE_OF_SET: the config; PLACE_OF_LATCH: the object) should be once `region`
 * serves; diff: for people. */
enum error_code target_desired(const struct state *state, uint32_t service, uint32_t zone,
                               uint32_t region, const struct driver_target *target,
                               const struct driver_reading *reading, struct driver_blob *ret,
                               char *diff, size_t diff_size, struct error *error);

/* A zone's records such that the latch moves traffic: of each pair the first one names the home
 * region, the second one the latch's. INVALID: they aren't pairs yet. */
enum error_code target_armed(const struct state *state, uint32_t service, uint32_t zone,
                             const struct driver_target *target,
                             const struct driver_reading *reading, struct driver_blob *ret,
                             char *diff, size_t diff_size, struct error *error);
bool target_is_armed(const struct state *state, uint32_t service, uint32_t zone,
                     const struct driver_target *target, const struct driver_reading *reading);

/* What is wrong in a zone while `region` serves; diff: "" when nothing is. A TTL never is, nor that
 * the latch is armed at home. */
enum error_code target_compare(const struct state *state, uint32_t service, uint32_t zone,
                               uint32_t region, const struct driver_target *target,
                               const struct driver_reading *reading, char *diff, size_t diff_size,
                               struct error *error);

/* Whether a zone's records could be moved to each region that may serve; error: why not. */
bool target_can_move(const struct state *state, uint32_t service, uint32_t zone,
                     const struct driver_target *target, const struct driver_reading *reading,
                     struct error *error);

/* "3600s in the zone, 60s in the spec, nocturnal.com: noctuactl repair nocturnal"; "": all TTLs are
 * the spec's. */
void target_describe_ttl(const struct state *state, uint32_t service, uint32_t zone,
                         const struct driver_target *target, const struct driver_reading *reading,
                         char *text, size_t size);

/* "nocturnal.com A, set us-west-2 has another value than the spec ...": of weighted and failover
 * sets a move changes the weight or role only, and of others nothing; "": all is well. */
void target_describe_sets(const struct state *state, uint32_t service, uint32_t zone,
                          const struct driver_target *target, const struct driver_reading *reading,
                          char *text, size_t size);

/* The region besides the active one to which some of a zone's records point, and which those are
 * (bits of their places in `target`); NONE_INDEX: none does. */
uint32_t target_points_to(const struct state *state, uint32_t service, uint32_t zone,
                          const struct driver_target *target, const struct driver_blob *as_read,
                          uint32_t *ret_records);

#endif
