/* The DNS provider: tests/world's Route 53 without its sockets, asked by http.c. What became of
 * every request is judged here. */
#ifndef SIM_TARGET_H
#define SIM_TARGET_H

#include "base/error.h"
#include "sim.h"

struct sim_target;

/* A request of a node as it goes over the wire, and what comes back (http.c). Both are copied. */
struct sim_request {
    const char *method, *url, *body;
    const char *const *headers; /* "Name: value"; NULL ends the list */
    size_t body_bytes;
    bool effect;
};

struct sim_reply {
    struct error error; /* OK: there is a status */
    bool sent;
    int status;
    const char *body;
    size_t body_bytes;
    const char *etag; /* "": none */
};

typedef void (*sim_reply_function)(void *context, const struct sim_reply *reply);

/* `function` runs once, inside the node, unless that life of it is over. */
void target_send(struct sim_target *target, struct sim_node *node,
                 const struct sim_request *request, sim_reply_function function, void *context);

struct sim_target *target_create(struct sim *sim);
void target_destroy(struct sim_target *target);
/* Somebody edits a record of the service; or puts its fence away. */
void target_edit_record(struct sim_target *target, uint32_t zone, const char *service,
                        const char *address);
void target_delete_fence(struct sim_target *target, uint32_t zone, const char *service);
/* Another group's, over whatever is there. */
void target_put_fence(struct sim_target *target, uint32_t zone, const char *service);
/* What the record of the service says there; "" if there is none. */
void target_address(struct sim_target *target, uint32_t zone, const char *service, char text[64]);
/* --- latches: objects in S3 of us-west-2, and the health checkers that read them, which go on
 * while Route 53's control plane is dead --- */

#define LATCH_REGION 1 /* us-west-2 */
#define LATCH_BUCKET "sim-latch"
#define LATCH_HOST LATCH_BUCKET ".s3.us-west-2.amazonaws.com"

/* The service's record in the zone becomes a pair with a health check, pinned to where it leads.
 * `move` and `proof` name the health checks. */
void target_make_pair(struct sim_target *target, uint32_t zone, const char *service,
                      const char *move, const char *proof);
/* The pair leads home, and to us-west-2 when the object says so. */
bool target_pair_is_armed(const struct sim_target *target, uint32_t zone, const char *service);
/* The latch's object tells Route 53's checkers to leave home. */
bool target_latch_evicts(const struct sim_target *target, const char *service);
/* Whether the service's object carries a fence. A release removes the fence. */
bool target_latch_has_fence(const struct sim_target *target, const char *service);
/* What DNS answers for the service, by its records and their health. */
void target_answer(const struct sim_target *target, uint32_t zone, const char *service,
                   char text[64]);

/* The zones' domains: example.com, example.net. */
extern const char *const target_domains[];
/* How many effective changes there were, of nodes. */
uint64_t target_effects(const struct sim_target *target);
/* When a change of a zone last took effect that its sender had given up; 0: never. */
uint64_t target_last_late_us(const struct sim_target *target);
/* No request is on its way any more. */
bool target_is_quiet(const struct sim_target *target);

#endif
