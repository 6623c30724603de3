/* Builds, from committed state, the description of a target that a driver needs. The steps and the
 * pollers of this module use these functions. Services, zones, capacities and regions are given as
 * indexes in the spec. */
#ifndef DRIVER_TARGET_OF_H
#define DRIVER_TARGET_OF_H

#include "core/state.h"
#include "driver/driver.h"

/* A format string for the error that two services use the same replica set. Its arguments are the
 * name of the service whose fence the set has, and the name of the service that wants to put its
 * own fence there. */
#define SET_IS_SHARED                                                                              \
    "the set has the fence of %-.63s, and only one service can steer a set: write `steer: none` "  \
    "in `mongo` of %-.63s"

/* Describes a zone of a service, with all the service's records in that zone. */
void target_of_zone(const struct state *state, uint32_t service, uint32_t zone,
                    struct driver_target *ret);

/* Describes the replica set of a service. `to` is the region that should have the primary. */
void target_of_set(const struct state *state, uint32_t service, uint32_t to,
                   struct driver_target *ret);

/* Describes the latch of a service as it should be while `region` is active. */
void target_of_latch(const struct state *state, uint32_t service, uint32_t region,
                     struct driver_target *ret);

/* Describes one of a service's capacities in a region, where `number` replicas are wanted. */
void target_of_capacity(const struct state *state, uint32_t service, uint32_t capacity,
                        uint32_t region, uint32_t number, struct driver_target *ret);

/* Describes the target of a step. Returns false if the target is gone, for example because the
 * step's debt was settled meanwhile. */
bool target_of_step(const struct state *state, uint32_t service, uint32_t step,
                    struct driver_target *ret);

/* Returns whether some service is moving. Pollers then send fewer requests, to leave the targets'
 * rate limits to the move. */
bool any_service_moves(const struct state *state);

/* Route 53 tells the status of one health check a second. The leader asks for those of records and
 * of latches, and each of the two pollers may use that rate alone. Returns the factor by which both
 * must slow down: 2 if the latches have more checks than Route 53's burst covers, and else 1. */
uint32_t health_status_slowdown(const struct spec *spec);

/* A service's fenced targets are numbered from 0: its zones, then its replica set if Noctua writes
 * the set's config, then its latch. */
uint32_t fenced_target_count(const struct spec_service *spec);
enum target_kind fenced_target_kind(const struct spec_service *spec, uint32_t index);
/* Fills *ret for a read of that target, and returns its kind. */
enum target_kind fenced_target_at(const struct state *state, uint32_t service, uint32_t index,
                                  struct driver_target *ret);

#endif
