/* Control targets: places outside the serving regions that a node must reach, else the fault may be
 * its own network and it votes unknown. Each is tried by a TCP connect every 2 s, timeout 1 s.
 *
 * A target counts as reached until its last two tries have both failed (one lost packet takes no
 * vote away), and from its first good try on. The node reaches its control targets when at least
 * half of them, rounded up, are reached; with none configured, always. Void tries (debounce.h)
 * count as neither. */
#ifndef PROBE_CONTROL_H
#define PROBE_CONTROL_H

#include <stdint.h>

#include "probe/engine.h"

#define PROBE_CONTROL_MAX 16
#define PROBE_CONTROL_ADDRESS_SIZE 280 /* "host:port" or "[v6]:port" */
#define PROBE_CONTROL_INTERVAL_MS 2000
#define PROBE_CONTROL_TIMEOUT_MS 1000
#define PROBE_CONTROL_TRIES 2

struct probe_control_options {
    /* Called when the result of probe_control_reaches changes. May be NULL. */
    void (*on_change)(void *context, bool reaches);
    void *context;
    uint32_t interval_ms, timeout_ms; /* 0: PROBE_CONTROL_INTERVAL_MS, PROBE_CONTROL_TIMEOUT_MS */
    resolver_function resolve;        /* NULL: getaddrinfo(3) */
};

struct probe_control;

/* `addresses` has `count` texts, which are copied. Returns ERROR_INVALID (the message names the
 * address), ERROR_LIMIT, or an error of probe_engine_create. */
enum error_code probe_control_create(uv_loop_t *loop, const struct clock *clock,
                                     const struct entropy *entropy, const char *const *addresses,
                                     size_t count, const struct probe_control_options *options,
                                     struct probe_control **ret_control, struct error *error);

bool probe_control_reaches(const struct probe_control *control);
uint32_t probe_control_reached_count(const struct probe_control *control);
uint32_t probe_control_total_count(const struct probe_control *control);

/* As probe_engine_destroy. */
void probe_control_destroy(struct probe_control *control, void (*on_closed)(void *context),
                           void *context);

#endif
