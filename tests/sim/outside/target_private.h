/* The simulated DNS provider from inside: its records (target.c), and the latches beside them
 * (latch.c). */
#ifndef SIM_TARGET_PRIVATE_H
#define SIM_TARGET_PRIVATE_H

#include "aws_api.h"
#include "target.h"

#define FENCE_TEXT_SIZE 300

struct sim_target {
    struct sim *sim;
    struct world world; /* tests/world's */
    struct options options;
    uint64_t effective;
    uint64_t late_us; /* target_last_late_us() */
    uint32_t under_way;
    struct chance chance;
};

/* Somebody's change, as tests/world's zone_edit.h has it. */
void target_edit(struct sim_target *target, uint32_t place, const char *json);

/* --- latch.c --- */

/* An object before a request to S3 was carried out. */
struct latch_seen {
    bool is_there, evicts;
    char key[OBJECT_KEY_MAX + 1], etag[OBJECT_ETAG_SIZE], fence[FENCE_TEXT_SIZE];
};

void latch_begin(struct sim_target *target);
/* Both halves of the service's pair get this address; false: it has none. */
bool latch_pin(struct sim_target *target, uint32_t zone, const char *service, const char *address);
bool latch_is_url(const char *url);
/* What S3 asks of a request, whose signature the simulator leaves out. */
void latch_add_headers(struct http_request *http, const char *url);
void latch_see(const struct sim_target *target, const char *key, struct latch_seen *ret);
/* Returns whether the object has changed. */
bool latch_judge(struct sim_target *target, const struct latch_seen *before);

#endif
