/* The routes that a spec's targets need, each once. */
#ifndef EXECUTOR_ROUTE_LIST_H
#define EXECUTOR_ROUTE_LIST_H

#include "poller/route.h"
#include "driver/driver.h"

struct target_route {
    struct route route;
    /* The first target on it, at which it is tested: */
    enum target_kind kind;
    uint32_t service, place; /* of the zone or the capacity */

    bool lacks_object;    /* the last test got an answer, and that target isn't there */
    bool is_doubted;      /* it is tested before the routes that are only due */
    uint64_t request_ms;  /* a request that is no test has waited since; 0: none waits */
    uint32_t owed_passes; /* after a failure: tests that must pass before one proves the route */
    /* On a follower, while the route fails on the leader: */
    uint64_t asked_ms, heard_ms; /* when this node heard so first, and last */
    uint64_t proved_ms;          /* when a test that began after asked_ms passed; 0: none did */
};

struct route_list {
    struct target_route *routes; /* on the heap */
    uint32_t count;
};

/* Makes it the list of the state's spec. A route that stays keeps what is known of it. False: no
 * memory, and the list is as it was. */
bool route_list_update(struct route_list *list, const struct state *state);
/* NULL: the list has no such route. */
struct target_route *route_list_find(const struct route_list *list, uint64_t id);

/* The id of the route to a target of any kind but a replica set. */
uint64_t route_id_of(enum target_kind kind, const struct driver_target *target);
uint64_t route_id_of_capacity(enum target_kind kind, const struct capacity_target *target);
/* What the route's test asks for. */
void route_target(const struct state *state, const struct target_route *route,
                  struct driver_target *ret);

#endif
