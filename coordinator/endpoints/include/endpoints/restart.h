/* Decides what a node shows to people and answers to load balancers between its start and its first
 * quorum. Also stores the routing answers on disk, so that the node's next process can repeat them.
 * publisher.c and the rounds of main/round.c call these functions. */
#ifndef ENDPOINTS_RESTART_H
#define ENDPOINTS_RESTART_H

#include "base/clock.h"
#include "base/error.h"
#include "explain/facts.h"

struct replica;
struct restart;

struct restart_options {
    const struct clock *clock;
    struct replica *replica;
    const char *directory; /* the data directory */
    /* `facts` gathers the facts of the applied state, and `disk_facts` those of the state that was
     * read from the disk. */
    void (*facts)(void *context, struct facts *ret);
    void (*disk_facts)(void *context, const struct state *on_disk, struct facts *ret);
    void *context;
};

enum error_code restart_create(const struct restart_options *options, struct restart **ret_restart,
                               struct error *error);
/* Returns how long ago this node's previous process last had a quorum, or UINT64_MAX. */
uint64_t restart_age_ms(const struct restart *restart, uint64_t now_ms);
/* Gathers the facts that are shown to people. Until the node has caught up, these describe the
 * state on the node's disk. */
void restart_shown_facts(struct restart *restart, struct facts *ret);
/* Gathers the facts for the endpoints, and decides whether the endpoints repeat the stored routing
 * answers. began_ms is the CLOCK_BOOTTIME at which the node began to run. */
void restart_endpoint_facts(struct restart *restart, uint64_t began_ms, struct facts *ret);
/* Returns whether restart_endpoint_facts has last decided to repeat the stored answers. */
bool restart_repeats_routes(const struct restart *restart);
/* Stores the routing answers that follow from the facts. Returns false if the endpoints must not
 * give these answers yet, because their log entry isn't on this node's disk or memory is short. */
bool restart_store_routes(struct restart *restart, const struct facts *facts);
/* Stores the answers once more at shutdown. The stored time is that of the last publication,
 * because the node left the group then, however long its process takes to end. */
void restart_store_last_routes(struct restart *restart);
void restart_destroy(struct restart *restart);

#endif
