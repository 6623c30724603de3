/* Runs `noctuactl selftest` on the leader: tries a zone's fenced changes on two records of its own,
 * through the drivers that moves use (core/selftest.h).
 *
 * One test runs at a time. It needs no client to finish and to delete its records. A node that
 * loses the leadership forgets its tests, and the next test deletes what they left. */
#ifndef WATCH_SELFTEST_H
#define WATCH_SELFTEST_H

#include "core/selftest.h"
#include "driver/driver.h"
#include "poller/poller.h"

struct selftest;

/* Creates the poller (poller/poller.h). The caller closes the drivers. */
struct selftest *selftest_create(const struct poller_options *options,
                                 struct driver *const drivers[TARGET_KIND_COUNT]);

/* Begins a test, and returns its report. Returns NULL while another test runs. */
const struct selftest_report *selftest_begin(struct selftest *test,
                                             const struct selftest_plan *plan);
/* Returns the report of the running test or of a recent one, or NULL if none has this ID. */
const struct selftest_report *selftest_find(const struct selftest *test, const char *id);

#endif
