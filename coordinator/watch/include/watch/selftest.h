/* Runs `noctuactl selftest` on the leader. The test checks that a zone accepts a change only if the
 * change expects the current value of the fence, a TXT record that guards against outdated
 * requests. The test uses two temporary records, and the same drivers as a move (core/selftest.h).
 *
 * Only one test runs at a time. A test finishes and deletes its records even if the client
 * disconnects. A node that loses the leadership abandons its test, and the next test deletes any
 * records that were left behind. */
#ifndef WATCH_SELFTEST_H
#define WATCH_SELFTEST_H

#include "core/selftest.h"
#include "poller/poller.h"

struct selftest;

/* Creates the poller (poller/poller.h) that runs `noctuactl selftest`. */
struct selftest *selftest_create(const struct poller_options *options);

/* Begins a test, and returns its report. Returns NULL while another test runs. */
const struct selftest_report *selftest_begin(struct selftest *test,
                                             const struct selftest_plan *plan);
/* Returns the report of the running test or of a recent one, or NULL if none has this ID. */
const struct selftest_report *selftest_find(const struct selftest *test, const char *id);

#endif
