/* From committed state to what the driver needs to know of a step's target. */
#ifndef EXECUTOR_TARGET_H
#define EXECUTOR_TARGET_H

#include <stdbool.h>
#include <stddef.h>

#include "base/error.h"
#include "core/state.h"
#include "driver/driver.h"

/* Takes the name of the service that has the fence, and the name of the service that wants it. */
#define SET_IS_SHARED                                                                              \
    "the set has the fence of %.63s, and only one service can steer a set: write `steer: none` "   \
    "in `mongo` of %.63s"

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

/* Where the fence of a target is kept, for messages. */
const char *target_fence_name(const struct driver_target *target);

#endif
