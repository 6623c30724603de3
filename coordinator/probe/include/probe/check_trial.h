/* Tries the new and changed checks of a spec once in each service's active region, before the spec
 * is applied. A wrong check looks just like a dead region, so a person should hear of it at once.
 *
 * The trial has a probe engine of its own, and its results never become an opinion. Checks of
 * CloudWatch alarms aren't tried, because that engine doesn't run them. */
#ifndef PROBE_CHECK_TRIAL_H
#define PROBE_CHECK_TRIAL_H

#include "probe/observer.h"

/* The longest time that a trial may delay `spec apply`. */
#define CHECK_TRIAL_MS 3000
/* While a trial takes long, noctuactl sends its request through other nodes too. */
#define CHECK_TRIAL_MAX (2 * NODE_MAX)

/* `warning` is "" if every check has passed, and is valid only during the call. */
typedef void (*check_trial_cb)(void *context, const char *warning);

/* The owner sets the first three members, and zeroes the others. */
struct check_trials {
    uv_loop_t *loop;
    const struct entropy *entropy;
    const struct observer *observer;
    struct check_trial *open[CHECK_TRIAL_MAX]; /* NULL in each free place */
    /* Who waits in check_trials_close for the trials' ends. */
    void (*on_closed)(void *context);
    void *closed_context;
};

/* Begins a trial, and calls `callback` later. After an error there is no callback:
 * ERROR_UNAVAILABLE if too many trials are under way, and ERROR_NOT_FOUND if the spec has no new or
 * changed check, or memory is short. */
enum error_code check_trials_begin(struct check_trials *trials, const struct spec *spec,
                                   check_trial_cb callback, void *context);
/* Ends the open trials without a warning, and calls `on_closed` once their handles are closed. */
void check_trials_close(struct check_trials *trials, void (*on_closed)(void *context),
                        void *context);

#endif
