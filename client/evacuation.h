/* Moving every service out of a region: who is next, and what became of each. Pure: the group's
 * answers in, choices and a document out. evacuate_commands.c asks and sends. */
#ifndef CLIENT_EVACUATION_H
#define CLIENT_EVACUATION_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/advice.h"
#include "core/limits.h"

#define EVACUATE_AT_ONCE 8 /* moves that haven't switched */
#define EVACUATE_TRIES 3   /* to begin one, where the group's state changed meanwhile */
#define EVACUEE_CELL_SIZE 96

enum evacuee_state {
    EVACUEE_SKIPPED,  /* it can't be moved, or its move stopped: a person must act */
    EVACUEE_WAITS,    /* for its turn */
    EVACUEE_MOVING,   /* the region still serves it */
    EVACUEE_SWITCHED, /* another region serves it, and users follow */
    EVACUEE_MOVED,
    EVACUEE_STATE_COUNT
};

struct evacuee {
    char name[NAME_SIZE], to[NAME_SIZE];
    enum evacuee_state state;
    uint64_t rto_ms; /* UINT64_MAX: none */
    bool is_there;   /* the region serves it */
    bool has_users;  /* the records may still send its users to the region */
    bool fails_over; /* the group votes that the region is down for it; else it switches over */
    uint32_t place, tries;
    uint64_t epoch, took_ms; /* of the move out of the region; 0: none yet */
    char step[NAME_SIZE];    /* that it is at */
    char lag[EVACUEE_CELL_SIZE], capacity[EVACUEE_CELL_SIZE];
    char why[REASON_SIZE], command[ADVICE_SIZE]; /* skipped, or its step waits: what to type */
    char warnings[4 * REASON_SIZE];              /* of its plan, as sentences */
    enum evacuee_state told;                     /* evacuate_commands.c: the last that it said */
};

struct evacuation {
    char region[NAME_SIZE];
    struct evacuee *evacuees; /* shortest RTO first, then as in the spec; who came later is last */
    uint32_t count;
    bool is_listed;      /* who comes now wasn't there when the person said yes */
    bool in_maintenance; /* the region, for every service */
};

void evacuation_init(struct evacuation *evacuation, const char *region);
void evacuation_finish(struct evacuation *evacuation);

/* Takes in the document `status`. The first one lists the services. False: no memory for all. */
void evacuation_take_status(struct evacuation *evacuation, const json_t *status);

/* What the group says of a service's move, before it begins (dry_run) or when it should. `status`
 * is for what holds it. */
struct evacuation_answer {
    int exit_code;
    const char *message;
    const char *reason, *command; /* parts of the message; "" if the node sends none */
    const json_t *document, *status;
    bool dry_run;
};
void evacuation_take_answer(struct evacuee *evacuee, const struct evacuation_answer *answer);

/* Whose move begins now; NULL: nobody's. */
struct evacuee *evacuation_next(const struct evacuation *evacuation);

uint32_t evacuation_count(const struct evacuation *evacuation, enum evacuee_state state);
/* No service is active in the region any more, or has its users there, as far as it is known. */
bool evacuation_is_empty(const struct evacuation *evacuation);
/* Nothing more will come of it by itself. */
bool evacuation_is_over(const struct evacuation *evacuation);

/* "12 of 64 services have left us-east-1; 8 under way, ...", and the command that goes on. */
#define EVACUATION_SAID_SIZE (NAME_SIZE + ADVICE_SIZE + 256) /* it always fits */
void evacuation_say(const struct evacuation *evacuation, const char *command,
                    char text[EVACUATION_SAID_SIZE]);

/* {region, maintenance, services [{name, state, kind, rto_ms, to, lag, capacity, epoch, step,
 * took_ms, why, command}]}, for -o json and for view_evacuation. state: skipped, waits, moving,
 * switched, moved. */
json_t *evacuation_document(const struct evacuation *evacuation);

#endif
