/* Decides what a node shows and answers between its start and its first quorum, and stores the
 * routing answers that its next process may repeat. */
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
    /* These give the facts of the applied state, and those of the state that the disk holds. */
    void (*facts)(void *context, struct facts *ret);
    void (*disk_facts)(void *context, const struct state *on_disk, struct facts *ret);
    void *context;
};

enum error_code restart_create(const struct restart_options *options, struct restart **ret_restart,
                               struct error *error);
/* Gives the facts for people. Until the node has caught up, they are those of its disk. */
void restart_shown_facts(struct restart *restart, struct facts *ret);
/* Gives the facts for the endpoints, and decides whether these repeat the stored answers. began_ms
 * is the CLOCK_BOOTTIME at which the node began to run. */
void restart_endpoint_facts(struct restart *restart, uint64_t began_ms, struct facts *ret);
/* Returns the last of these decisions. */
bool restart_repeats_routes(const struct restart *restart);
/* Stores the routing answers of these facts. Returns false if they must not be given yet. */
bool restart_store_routes(struct restart *restart, const struct facts *facts);
/* Stores the answers once more at shutdown. The node counts as away since it last published,
 * because it left the group then, however long its process takes to end. */
void restart_store_last_routes(struct restart *restart);
void restart_destroy(struct restart *restart);

#endif
