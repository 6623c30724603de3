/* What judge_users_moves.c and judge_users_waits.c share. */
#ifndef SIM_JUDGE_USERS_PRIVATE_H
#define SIM_JUDGE_USERS_PRIVATE_H

#include "judge_private.h"

#define HELD "a pause holds every step (43)"
#define LOOK_SLACK_US SIM_SECOND     /* the truth is looked at twice a second */
#define ERRORS_US (132 * SIM_SECOND) /* the usual window of a share of errors, with its jitter */

/* One service, right after a command or at a look. */
struct moment {
    struct sim *sim;
    const struct state *state;
    uint32_t s;
    const struct execution *execution;
    struct users_move *move;
    uint64_t notice_us, confirm_us;
    bool is_cold; /* its standbys are */
};

struct moment moment_of(struct sim *sim, const struct state *state, uint32_t service);

static inline bool is_paused(const struct moment *m) {
    return (m->execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0 &&
           state_override(m->state, OVERRIDE_PAUSE, world_services[m->s], NULL) != NULL;
}

static inline double seconds(uint64_t time_us) {
    return (double)time_us / 1e6;
}

/* judge_users_waits.c: at each look; look_us has passed since the last one. */
void judge_waits(const struct moment *m, uint64_t look_us);
/* The move's `before_switch` has just begun. */
void judge_runbook_origin(const struct moment *m);

#endif
