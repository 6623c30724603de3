/* The bookkeeping of `noctuactl evacuate`, which moves every service out of a region: which service
 * is next, and what became of each. These functions take the group's answers and do no I/O.
 * evacuate.c sends the requests. */
#ifndef CLIENT_EVACUATION_H
#define CLIENT_EVACUATION_H

#include <jansson.h>
#include <stdint.h>

#include "base/advice.h"
#include "core/limits.h"

#define EVACUATE_AT_ONCE 8 /* the most moves that may be before their switch at once */
#define EVACUATE_TRIES 3   /* requests for one move, if the group's state keeps changing */
#define EVACUEE_CELL_SIZE 96

enum evacuee_state {
    EVACUEE_SKIPPED,  /* it can't be moved, or its move stopped: a person must act */
    EVACUEE_WAITS,    /* its move hasn't been requested yet */
    EVACUEE_MOVING,   /* its move has begun, but it is still active in the region */
    EVACUEE_SWITCHED, /* it is active elsewhere, and its users are still to follow */
    EVACUEE_MOVED,
    EVACUEE_STATE_COUNT
};

struct evacuee {
    char name[NAME_SIZE], to[NAME_SIZE];
    enum evacuee_state state;
    uint64_t rto_ms; /* UINT64_MAX: none */
    bool is_there;   /* the service is active in the evacuated region */
    bool has_users;  /* the records may still send its users to the region */
    bool fails_over; /* the region is voted down, so the move is a failover, not a switchover */
    uint32_t place, tries;   /* its position in `status`; how often its move was requested */
    uint64_t epoch, took_ms; /* of the move out of the region; 0: none yet */
    char step[NAME_SIZE];    /* the move's current step */
    char lag[EVACUEE_CELL_SIZE], capacity[EVACUEE_CELL_SIZE];
    /* Why the service was skipped or its move waits, and what a person should type. */
    char why[REASON_SIZE], command[ADVICE_SIZE];
    char warnings[4 * REASON_SIZE]; /* of its plan, as sentences */
    enum evacuee_state told;        /* the state that was last printed */
};

struct evacuation {
    char region[NAME_SIZE];
    /* Ordered by shortest RTO (recovery time objective), then as in the spec. Services that came to
     * the region during the evacuation are last. */
    struct evacuee *evacuees;
    uint32_t count;
    /* True once the first `status` was read. A service that appears later is skipped, because the
     * person hasn't agreed to move it. */
    bool is_listed;
    bool in_maintenance; /* the region is in maintenance for every service */
};

void evacuation_init(struct evacuation *evacuation, const char *region);
void evacuation_finish(struct evacuation *evacuation);

/* Updates every service from the JSON of `status`. The first call decides which services are to be
 * moved. */
void evacuation_take_status(struct evacuation *evacuation, const json_t *status);

/* The group's answer to the request for a service's move, or for its dry run. `status` is the
 * latest JSON of `status`, in which a veto or pause that refuses the move is looked up. */
struct evacuation_answer {
    int exit_code;
    const char *message;
    const char *reason, *command; /* parts of the message; "" if the node sends none */
    const json_t *document, *status;
    bool dry_run;
};
void evacuation_take_answer(struct evacuee *evacuee, const struct evacuation_answer *answer);

/* Returns the service whose move should be requested now, or NULL if there is none. */
struct evacuee *evacuation_next(const struct evacuation *evacuation);

uint32_t evacuation_count(const struct evacuation *evacuation, enum evacuee_state state);
/* Whether no service is active in the region any more, or is known to have users there. */
bool evacuation_is_empty(const struct evacuation *evacuation);
/* Whether every service has either moved or been skipped. */
bool evacuation_is_over(const struct evacuation *evacuation);

/* Writes the progress, such as "12 of 64 services have left us-east-1; 8 under way, ...", followed
 * by `command`, with which a person continues the evacuation. */
#define EVACUATION_SAID_SIZE (NAME_SIZE + ADVICE_SIZE + 256) /* it always fits */
void evacuation_say(const struct evacuation *evacuation, const char *command,
                    char text[EVACUATION_SAID_SIZE]);

/* {region, maintenance, services [{name, state, kind, rto_ms, to, lag, capacity, epoch, step,
 * took_ms, why, command}]}, for -o json and for view_evacuation. state: skipped, waits, moving,
 * switched, moved. */
json_t *evacuation_document(const struct evacuation *evacuation);

#endif
