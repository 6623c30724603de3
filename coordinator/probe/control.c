/* Probes the control targets with an engine of its own (see probe/control.h). Each target is a TCP
 * check whose `fall` is the number of tries. */
#include "probe/control.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "config/control.h"
#include "target.h"

struct probe_control {
    struct probe_engine *engine;
    struct probe_control_options options;
    uint32_t total_count, reached_count;
};

static uint64_t no_index(void *context) {
    (void)context;
    return 0;
}

static void count_reached(void *context, const struct probe_check_view *check) {
    struct probe_control *control = context;
    control->reached_count += check->debounce->state == PROBE_UP;
}

static void on_result(void *context, const struct probe_check_view *check) {
    (void)check;
    struct probe_control *control = context;
    bool reached_before = probe_control_reaches(control);
    control->reached_count = 0;
    probe_engine_each(control->engine, count_reached, control);
    bool reaches = probe_control_reaches(control);
    if (reaches != reached_before && control->options.on_change != NULL) {
        control->options.on_change(control->options.context, reaches);
    }
}

static enum error_code fill_target(const struct probe_control_options *options, size_t index,
                                   const char *address, struct probe_target *ret,
                                   struct error *error) {
    if (strlen(address) >= PROBE_CONTROL_ADDRESS_SIZE) {
        return error_set(error, ERROR_LIMIT, "control target '%.60s...' is too long", address);
    }
    ret->type = PROBE_TYPE_TCP;
    ret->timeout_ms = options->timeout_ms != 0 ? options->timeout_ms : PROBE_CONTROL_TIMEOUT_MS;
    ret->interval_ms = options->interval_ms != 0 ? options->interval_ms : PROBE_CONTROL_INTERVAL_MS;
    ret->fall = PROBE_CONTROL_TRIES;
    ret->rise = 1;
    ret->critical = true;
    (void)snprintf(ret->check, sizeof ret->check, "control-%zu", index);
    (void)snprintf(ret->url, sizeof ret->url, "tcp://%s", address);
    struct probe_endpoint endpoint;
    struct error why = {0};
    if (probe_target_check(ret, &endpoint, &why) != ERROR_OK) {
        return error_set(error, why.code, "control target '%s': %s", address, why.message);
    }
    return ERROR_OK;
}

enum error_code probe_control_create(uv_loop_t *loop, const struct clock *clock,
                                     const struct entropy *entropy, const char *const *addresses,
                                     size_t count, const struct probe_control_options *options,
                                     struct probe_control **ret_control, struct error *error) {
    if (count > PROBE_CONTROL_MAX) {
        return error_set(error, ERROR_LIMIT, "%zu control targets; at most %u", count,
                         PROBE_CONTROL_MAX);
    }
    struct probe_target targets[PROBE_CONTROL_MAX] = {0};
    for (size_t i = 0; i < count; i++) {
        enum error_code code = fill_target(options, i, addresses[i], &targets[i], error);
        if (code != ERROR_OK) {
            return code;
        }
    }
    struct probe_control *control = allocate_zeroed(sizeof *control);
    control->options = *options;
    control->total_count = (uint32_t)count;
    struct probe_engine_options engine_options = {.applied_index = no_index,
                                                  .on_result = on_result,
                                                  .context = control,
                                                  .resolve = options->resolve};
    enum error_code code =
        probe_engine_create(loop, clock, entropy, &engine_options, &control->engine, error);
    if (code != ERROR_OK) {
        free(control);
        return code;
    }
    code = probe_engine_configure(control->engine, targets, count, error);
    assert(code == ERROR_OK); /* the targets are few, checked, and have different names */
    *ret_control = control;
    return code;
}

bool probe_control_reaches(const struct probe_control *control) {
    return control->reached_count >= control_need(control->total_count);
}

uint32_t probe_control_reached_count(const struct probe_control *control) {
    return control->reached_count;
}

uint32_t probe_control_total_count(const struct probe_control *control) {
    return control->total_count;
}

void probe_control_destroy(struct probe_control *control, void (*on_closed)(void *context),
                           void *context) {
    /* A closing engine reports no results, so nothing uses `control` after this call. */
    probe_engine_destroy(control == NULL ? NULL : control->engine, on_closed, context);
    free(control);
}
