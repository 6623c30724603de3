/* Reads the role and position of each watched database (core/database.h). Every node runs the
 * database's program for each region that may serve, separately, so that a dead region delays no
 * other. The node sends the roles and lags to the leader in its report. */
#ifndef WATCH_DATABASE_WATCH_H
#define WATCH_DATABASE_WATCH_H

#include "config/config.h"
#include "core/policy.h"
#include "poller/poller.h"

struct database_watch;

/* Creates the poller (poller/poller.h). It calls on_news, with the context of the proposer, when a
 * reading has ended for which a move waits. */
struct database_watch *database_watch_create(const struct poller_options *options,
                                             const struct node_config *config,
                                             void (*on_news)(void *context));
/* Copies this node's readings into its report, which must be for the current spec. The first call
 * after a change of the spec also starts the readings of new databases. */
void database_watch_add_to_report(struct database_watch *watch, struct report *report);

#endif
