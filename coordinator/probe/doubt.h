/* Finds the signs that a passing check doesn't reach a healthy application
 * (readings/check_doubt.h). These functions do no I/O. */
#ifndef PROBE_DOUBT_H
#define PROBE_DOUBT_H

#include "answer.h"

/* The largest body that is parsed as JSON to see whether it reports a failure. */
#define DOUBT_JSON_MAX 8192
/* The warning that a cache or CDN answers a check (DOUBT_CDN) is cleared only after this many
 * examined answers in a row seemed to come from a healthy application. One fresh answer proves
 * nothing, because a cache also contacts the origin server whenever its copy has expired. */
#define DOUBT_CDN_ANSWERS 3

/* Remembers for one check whether its answers so far suggest that it would also pass while the
 * application is dead. `last` is the current reason for that suspicion, if there is one. */
struct doubt_memory {
    struct check_doubt last;
    uint32_t sound_run; /* consecutive answers that seemed to come from a healthy application */
};

/* Examines an answer that has passed the check, and updates `memory` with any sign that the answer
 * didn't come from a healthy application. The probe must have kept the answer's body. */
void doubt_answer(struct doubt_memory *memory, const struct probe_target *target,
                  const struct probe_answer *answer);

/* Judges the address of a TCP check. Returns DOUBT_CONNECTION if its connections are probably
 * accepted by a load balancer or web server, and so say little about the application. Otherwise
 * returns DOUBT_NONE. */
enum check_doubt_kind doubt_connection(const char *host, uint16_t port);

#endif
