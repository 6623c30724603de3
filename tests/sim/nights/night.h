/* Nights: worlds in which the group works, the regions and what the service depends on fail at
 * random, and only the score (score.h) says whether Noctua has done well.
 *
 *   night.c          what the service is like, and the course of a night
 *   night_events.c   what happens
 *   night_scenes.c   the staged nights
 *   night_runbook.c  what the programs of `before_switch` do
 */
#ifndef SIM_NIGHT_H
#define SIM_NIGHT_H

#include "core/spec.h"
#include "judge/judge.h"

#define NIGHT_HOME 0
#define NIGHT_EVENT_MAX 10
#define NIGHT_ERRORS_WINDOW_S 40
#define NIGHT_SICK_LEAST_PERCENT 25
#define NIGHT_DEEP_CHECK 2 /* in world_checks */

/* A region has one trouble at a time. */
enum night_health {
    HEALTH_WELL,
    HEALTH_SICK,  /* a share of the requests fails */
    HEALTH_FLAPS, /* the application is down and up by turns */
    HEALTH_DOWN,  /* the application is down */
    HEALTH_DEAD,  /* so are the store, the members and the region's APIs */
    HEALTH_LOST,  /* so are the nodes */
};

/* The steps of `before_switch`. */
enum night_step { NIGHT_NO_STEP, NIGHT_COPY, NIGHT_PROMOTE, NIGHT_START };

struct night_region {
    enum night_health health;
    uint32_t failing_percent; /* while it is sick */
    uint32_t up_s, down_s;    /* while it flaps */
    uint64_t since_us;
    bool has_quota, lags;
    bool has_wrong_check;        /* its first check fails, however well it serves */
    enum night_step broken_step; /* fails in each run that leads here */

    /* What the runbook has done: */
    bool is_stopped;
    uint64_t starts_until_us;
    uint64_t changes_until_us; /* its watched database is being promoted slowly */
    bool has_failed_run;       /* the last one that led here */
};

enum night_event_kind {
    NIGHT_HEALTH,
    NIGHT_FOLLOWS, /* a failure that is wherever the users are */
    NIGHT_API,
    NIGHT_LATE,
    NIGHT_QUOTA,
    NIGHT_LAG,
    NIGHT_BROKEN_STEP,
    NIGHT_SWITCHOVER,
    NIGHT_MAINTENANCE,
    NIGHT_WRONG_CHECK,
    NIGHT_NEW_LEADER, /* only in staged nights */
};

enum night_wrong_check { CHECKS_RIGHT, CHECK_WRONG_AT_HOME, CHECK_WRONG_EVERYWHERE };

struct night_event {
    enum night_event_kind kind;
    uint32_t region;
    uint32_t value;   /* a health, a step or a percentage; otherwise whether the trouble begins */
    uint32_t variant; /* chooses the details */
    bool is_aimed;    /* its time counts from when a move is open, and not from the last event */
    uint32_t after_ms;
};

/* Bits of `changes`, behind those of the regions. */
#define NIGHT_CHANGE_OF_ALL (1u << WORLD_SERVING_MAX)

struct night_tries {
    uint64_t next_us;
    uint64_t down_us; /* since when the active region is voted down during a try, or 0 */
    uint32_t orders;
    uint64_t lowered_epoch; /* of the last lowering that was judged */
    uint64_t move_count;    /* of Noctua's history when the night began */
};

struct sim_night {
    struct chance chance; /* used only before the first event, so Noctua can't change a draw */
    struct night_event events[NIGHT_EVENT_MAX];
    uint32_t event_count;

    /* What the service is like: */
    bool has_deep_check; /* a second check, of the active region, needs the lease and the store */
    bool arms_latch;
    bool heeds_errors; /* somebody types the command that the page `errors` names */
    uint32_t ready_ms; /* that a copy takes to start */
    /* Its runbook: */
    bool stops_old;     /* the old region's application */
    bool copies_old;    /* in a switchover, its first step needs the old region */
    bool needs_old;     /* it reports a failure if it can't reach the old store */
    uint32_t restart_s; /* of the new region's application; 0: none */

    /* How it is now: */
    bool is_scored, has_had_wrong_check;
    struct night_region regions[WORLD_SERVING_MAX];
    uint32_t following_percent;
    uint32_t users;   /* bits of the regions that DNS names */
    uint64_t late_us; /* the next change of records is late, and Route 53 hangs for so long */
    uint32_t run_to;  /* of the last program */
    uint32_t programs, failed_runs; /* so far */
    uint64_t heeded_us;             /* the newest page that the person on call has read */
    uint32_t reruns;                /* of a runbook, by that person */
    uint32_t orders;                /* moves that people have asked for */
    uint32_t changes;    /* bits of the regions that an event has befallen since the last sample */
    uint64_t changed_us; /* the last event */
    uint64_t
        upset_us; /* when nodes or members last died or came back, or the set elected by itself */
    uint64_t killed_us;        /* when a region last died with its nodes */
    uint64_t run_us;           /* when the open move's run began, or 0 */
    bool is_electing_for_move; /* the set has had no primary since a move was open */
    struct night_tries tries;
    uint64_t told_events; /* of Noctua's history */
};

/* --- night.c --- */

/* After all other draws. */
void night_draw(struct sim *sim);
void night_fill_spec(const struct sim *sim, struct spec_service *service);
/* The whole world, from the moment at which it has a leader. */
void night_run(struct sim *sim);
/* The share of its requests that the region would serve if it had the users, all copies and all
 * parts, and if no runbook had touched its application. */
uint32_t night_health_percent(const struct sim *sim, uint32_t region);
/* The share that its application really fails. */
uint32_t night_failing_percent(const struct sim *sim, uint32_t region);
/* The share of the requests for `public_url` that fail in a region that hasn't died. */
uint32_t night_url_failing_percent(struct sim *sim, uint32_t region);
/* Whether the check fails because it is wrong, or because the region lacks a part. */
bool night_fails_check(struct sim *sim, uint32_t region, uint32_t check);

/* --- night_events.c --- */

void night_draw_events(struct sim *sim);
void night_befall(struct sim *sim, const struct night_event *event);
/* Somebody looks at the pages. */
void night_heed_pages(struct sim *sim);
/* A change of records is on its way. Returns whether it is late. */
bool night_delays_change(struct sim *sim);

/* --- night_scenes.c --- */

bool night_is_staged(enum sim_staging staging);
uint32_t night_scene_features(enum sim_staging staging);
/* Takes the place of the draws for the service and its events. */
void night_stage(struct sim *sim);

/* --- tries.c --- */

void night_fill_try(struct spec_service *service);
void night_try_if_due(struct sim *sim);
/* At each sample, and after the score has judged the night. */
void night_judge_tries(struct sim *sim);
void night_judge_lowering(struct sim *sim);

/* --- night_runbook.c --- */

struct night_program {
    enum night_step step;
    uint32_t from, to;
    bool is_of_switchover;
};

void night_fill_runbook(const struct sim *sim, struct spec_service *service);
enum night_step night_step_of(const char *command);
uint64_t night_step_us(const struct sim *sim, enum night_step step);
/* All steps together, and the time-out of a run. Both are 0 without a runbook. */
uint32_t night_runbook_s(const struct sim *sim);
uint32_t night_runbook_timeout_s(const struct sim *sim);
/* What a program does when it begins, and just before it ends. False: it fails. */
void night_begin_program(struct sim *sim, const struct night_program *program);
bool night_end_program(struct sim *sim, const struct night_program *program);
/* For a program that has died with its machine. */
void night_fail_run(struct sim *sim, const struct night_program *program);

#endif
