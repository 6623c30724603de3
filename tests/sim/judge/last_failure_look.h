/* The leader's view of its services, by which last_failure.c decides what to demand. */
#ifndef SIM_LAST_FAILURE_LOOK_H
#define SIM_LAST_FAILURE_LOOK_H

#include "world.h"

#define NOT_MANAGED GATE_COUNT
#define NOT_READ (GATE_COUNT + 1)
#define MEDDLED_WITH (GATE_COUNT + 2)
#define IN_MAINTENANCE (GATE_COUNT + 3) /* of the region where it is: nobody suspects that */
#define DUE LAST_FAILURE_SKIP_COUNT
#define LOOK_US (100 * SIM_MS)

/* What the leader makes of its services. */
struct look {
    struct sim_node *leader;
    bool answered;
    uint32_t service_count;
    struct standing {
        uint32_t active;
        uint32_t closed; /* the first gate that is, but for those of the failure itself;
                            or one of the above; DUE: none */
        uint64_t decide_index, longest_lease_ms;
        uint64_t preparing_epoch;  /* of a switchover that closes no gate yet; 0: none */
        uint32_t failed_over_from; /* NONE_INDEX: the last execution is no automatic failover */
        uint32_t debt_count;
        bool was_blocked; /* by a gate of the replica set, says the window */
        bool may_be_frozen;
        bool was_meddled_with;                      /* that alone, whatever gates say */
        char step[NAME_SIZE], trouble[REASON_SIZE]; /* of the open execution; "": none */
    } services[WORLD_SERVICE_MAX];
};

/* Lets LOOK_US pass, in which the leader fills `ret`. A stopped leader does so later, so `ret` must
 * be static. */
void look_at_services(struct sim *sim, struct look *ret);
/* The words for a value of `closed`. */
const char *look_reason(uint32_t closed);

#endif
