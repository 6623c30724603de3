/* Rehearses a real change in each zone of each service (docs/topics/dns.md#rehearsals). The leader
 * changes a TXT record below the service's fence, and times its arrival at the zone's name servers.
 * If an own zone is signed, the leader also checks the signatures, and rehearses only with evidence
 * that the primary signs changes.
 *
 * The findings aren't committed, so a new leader rehearses again. */
#ifndef WATCH_REHEARSAL_WATCH_H
#define WATCH_REHEARSAL_WATCH_H

#include "core/dns.h"
#include "poller/poller.h"

struct rehearsal_watch;

/* Creates the poller (poller/poller.h). Unless `may_write` is true, it only checks signatures. */
struct rehearsal_watch *rehearsal_watch_create(const struct poller_options *options,
                                               bool may_write);

#endif
