/* Where services run: a Kubernetes cluster in each region that serves, tests/world's without its
 * sockets, asked by http.c. What becomes of the copies there is judged in judge/capacity.c. */
#ifndef SIM_CLUSTERS_H
#define SIM_CLUSTERS_H

#include "core/spec.h"
#include "target.h"

#define CLUSTER_URL "https://cluster."

struct sim_clusters;

/* NULL: this world's services have no capacity. */
struct sim_clusters *clusters_create(struct sim *sim);
void clusters_destroy(struct sim_clusters *clusters);

/* What the service says of its capacity and of a cold standby, in a group that knows of it. */
void clusters_fill_spec(const struct sim_clusters *clusters, uint32_t service,
                        struct spec_service *ret);

/* As target_send. `late`: nothing may leave any more. */
void clusters_send(struct sim_clusters *clusters, struct sim_node *node,
                   const struct sim_request *request, bool late, sim_reply_function function,
                   void *context);

/* The faults begin: from here on clusters fail by themselves, and people see to capacity. */
void clusters_begin(struct sim_clusters *clusters);
/* The region's API refuses every request from now on. */
void clusters_refuse(struct sim_clusters *clusters, uint32_t region);
/* From now on a copy takes so long to start there, and no more than `quota` copies are created. */
void clusters_set_pace(struct sim_clusters *clusters, uint32_t region, uint32_t ready_ms,
                       uint32_t quota);
/* As many copies of the service are ready there as its users had at the beginning. */
bool clusters_serve_all_users(struct sim_clusters *clusters, uint32_t service, uint32_t region);
/* The share of those that is ready, of the copies that answer users. NULL has 100. */
uint32_t clusters_copies_percent(struct sim_clusters *clusters, uint32_t service, uint32_t region);
/* Nothing befalls the region's cluster or its requests. NULL is fine. */
bool clusters_are_well(const struct sim_clusters *clusters, uint32_t region);
/* All is well again, but for copies that are starting. */
void clusters_heal(struct sim_clusters *clusters);
/* The last failure is near, and the region is to take over: its API is dead or refuses, or no more
 * copies come, until clusters_heal(). Returns for how long a failover may wait for it. */
uint64_t clusters_fail(struct sim_clusters *clusters, uint32_t region);
/* ... and nobody learns what runs there, so that a switchover must wait. */
bool clusters_are_silent(const struct sim_clusters *clusters, uint32_t region);

/* NULL, a world without capacity, has none. */
bool clusters_have_cold_standby(const struct sim_clusters *clusters);

#endif
