/* Tries a spec's new and changed checks (see probe/check_trial.h). */
#include "probe/check_trial.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "config/findings.h"
#include "target.h"

struct check_trial {
    struct check_trials *trials;
    uint32_t place; /* in trials->open */
    struct probe_engine *engine;
    uv_timer_t timer;
    const struct spec *spec; /* the caller's, which lives until the callback */
    uint32_t unanswered_count, failed_count;
    bool has_critical_failure;
    char first_failure[FINDING_MESSAGE_SIZE];
    check_trial_cb callback;
    void *context;
    bool is_ending;
};

/* --- which checks to try --- */

/* Returns the index in the new spec of the region in which the service is active, or will be. */
static uint32_t find_active_region(const struct state *state, const struct spec *spec,
                                   uint32_t service) {
    uint32_t known = state_find_service(state, spec->services[service].name);
    bool is_adopted = known != NONE_INDEX && state->services[known].adopted;
    return is_adopted ? spec_find_region(spec, region_name(state, state->services[known].active))
                      : spec->services[service].home;
}

/* Whether the applied spec has the same check for the same service and region. */
static bool is_unchanged(const struct observer *observer, const struct spec *spec,
                         const struct probe_target *target) {
    const struct spec *applied = &observer->state->spec;
    uint32_t service = spec_find_service(applied, spec->services[target->service].name);
    uint32_t region = spec_find_region(applied, spec->regions[target->region].name);
    if (service == NONE_INDEX || region == NONE_INDEX) {
        return false;
    }
    uint32_t check = spec_find_check(&applied->services[service], target->check);
    if (check == NONE_INDEX || applied->services[service].checks[check].url[region][0] == '\0') {
        return false;
    }
    struct probe_target old = {0};
    observer_fill_target(observer, applied, &applied->services[service].checks[check], service,
                         region, &old);
    return probe_target_same(&old, target);
}

/* `targets` must be zeroed, and have room for all checks of the spec. Returns how many it uses. */
static uint32_t list_targets(const struct observer *observer, const struct spec *spec,
                             struct probe_target *targets) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        uint32_t region = find_active_region(observer->state, spec, s);
        for (uint32_t c = 0; region != NONE_INDEX && c < spec->services[s].check_count; c++) {
            const struct spec_check *check = &spec->services[s].checks[c];
            if (check->url[region][0] == '\0' || check->type == CHECK_CLOUDWATCH) {
                continue;
            }
            struct probe_target target = {0};
            observer_fill_target(observer, spec, check, s, region, &target);
            if (!is_unchanged(observer, spec, &target)) {
                target.interval_ms = PROBE_INTERVAL_MAX_MS; /* one probe is enough */
                target.errors_percent = target.errors_window_ms = 0;
                targets[count++] = target;
            }
        }
    }
    return count;
}

/* --- the results --- */

static void note_failure(struct check_trial *trial, const struct probe_target *target,
                         const char *result) {
    trial->has_critical_failure = trial->has_critical_failure || target->critical;
    if (trial->failed_count++ == 0) {
        (void)TEXT_APPEND(trial->first_failure, "check %s of %s fails in its active region %s (%s)",
                          target->check, trial->spec->services[target->service].name,
                          trial->spec->regions[target->region].name, result);
    }
}

static void note_check(void *context, const struct probe_check_view *check) {
    const struct probe_result *result = &check->debounce->last;
    char words[NAME_SIZE] = "";
    if (!check->debounce->has_result) {
        (void)TEXT_APPEND(words, "no answer within %ds", CHECK_TRIAL_MS / 1000);
    } else if (result->code == PROBE_STATUS) {
        (void)TEXT_APPEND(words, "status %u", (unsigned)result->http_status);
    } else if (probe_result_kind(result->code) != PROBE_KIND_OK) {
        (void)TEXT_COPY(words, probe_result_text(result->code));
    }
    if (words[0] != '\0') {
        note_failure(context, check->target, words);
    }
}

static void tell_if_closed(const struct check_trials *trials) {
    for (uint32_t i = 0; i < CHECK_TRIAL_MAX; i++) {
        if (trials->open[i] != NULL) {
            return;
        }
    }
    if (trials->on_closed != NULL) {
        trials->on_closed(trials->closed_context);
    }
}

static void on_timer_closed(uv_handle_t *timer) {
    struct check_trial *trial = timer->data;
    struct check_trials *trials = trial->trials;
    char warning[FINDING_MESSAGE_SIZE] = "";
    if (trial->failed_count > 0) {
        (void)TEXT_APPEND(warning, "%s", trial->first_failure);
        if (trial->failed_count > 1) {
            (void)TEXT_APPEND(warning, ", and so do %u more", (unsigned)trial->failed_count - 1);
        }
        (void)TEXT_APPEND(warning, ". If the region is well, correct the check%s",
                          trial->has_critical_failure ? ", or Noctua may take the region for dead"
                                                      : "");
    }
    trials->open[trial->place] = NULL;
    trial->callback(trial->context, warning);
    free(trial);
    tell_if_closed(trials);
}

static void on_engine_closed(void *context) {
    struct check_trial *trial = context;
    uv_close((uv_handle_t *)&trial->timer, on_timer_closed);
}

static void end_trial(struct check_trial *trial) {
    if (!trial->is_ending) {
        trial->is_ending = true;
        (void)uv_timer_stop(&trial->timer);
        probe_engine_destroy(trial->engine, on_engine_closed, trial);
    }
}

static void on_time_over(uv_timer_t *timer) {
    struct check_trial *trial = timer->data;
    probe_engine_each(trial->engine, note_check, trial);
    end_trial(trial);
}

/* An engine can't be destroyed from its own callback, so the timer ends the trial. */
static void on_result(void *context, const struct probe_check_view *check) {
    struct check_trial *trial = context;
    (void)check;
    if (--trial->unanswered_count == 0) {
        (void)uv_timer_start(&trial->timer, on_time_over, 0, 0);
    }
}

static uint64_t no_index(void *context) {
    (void)context;
    return 0;
}

/* --- the trial --- */

static bool begin_trial(struct check_trials *trials, struct check_trial *trial,
                        const struct probe_target *targets) {
    const struct probe_engine_options options = {.applied_index = no_index,
                                                 .on_result = on_result,
                                                 .context = trial,
                                                 .secrets = trials->observer->config->secrets,
                                                 .starts_at_once = true};
    struct error error;
    if (probe_engine_create(trials->loop, trials->observer->clock, trials->entropy, &options,
                            &trial->engine, &error) != ERROR_OK) {
        return false;
    }
    bool is_configured =
        probe_engine_configure(trial->engine, targets, trial->unanswered_count, &error) == ERROR_OK;
    (void)uv_timer_init(trials->loop, &trial->timer);
    trial->timer.data = trial;
    (void)uv_timer_start(&trial->timer, on_time_over, is_configured ? CHECK_TRIAL_MS : 0, 0);
    return true;
}

enum error_code check_trials_begin(struct check_trials *trials, const struct spec *spec,
                                   check_trial_cb callback, void *context) {
    uint32_t place = 0;
    while (place < CHECK_TRIAL_MAX && trials->open[place] != NULL) {
        place++;
    }
    if (place == CHECK_TRIAL_MAX || trials->on_closed != NULL) {
        return ERROR_UNAVAILABLE;
    }
    struct probe_target *targets =
        calloc((size_t)spec->service_count * CHECK_MAX + 1, sizeof *targets);
    uint32_t count = targets == NULL ? 0 : list_targets(trials->observer, spec, targets);
    struct check_trial *trial = allocate_zeroed(sizeof *trial);
    *trial = (struct check_trial){.trials = trials,
                                  .place = place,
                                  .spec = spec,
                                  .unanswered_count = count,
                                  .callback = callback,
                                  .context = context};
    if (count > 0 && begin_trial(trials, trial, targets)) {
        trials->open[place] = trial;
    } else {
        free(trial);
    }
    free(targets);
    return trials->open[place] != NULL ? ERROR_OK : ERROR_NOT_FOUND;
}

void check_trials_close(struct check_trials *trials, void (*on_closed)(void *context),
                        void *context) {
    trials->on_closed = on_closed;
    trials->closed_context = context;
    for (uint32_t i = 0; i < CHECK_TRIAL_MAX; i++) {
        if (trials->open[i] != NULL) {
            end_trial(trials->open[i]);
        }
    }
    tell_if_closed(trials);
}
