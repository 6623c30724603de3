/* Whether enough regions could vote to detect the next outage. */
#ifndef EXPLAIN_OBSERVERS_H
#define EXPLAIN_OBSERVERS_H

#include "explain/concern.h"
#include "explain/facts.h"

/* Returns how many more regions could stop voting before the group becomes unable to vote an active
 * region down. For example, the result is 1 if three regions vote and two votes are needed. A node
 * that is still making its first probes is treated as able to vote.
 *
 * The number is computed for each managed service, and the smallest is returned. Returns -1 if too
 * few regions vote already, and INT_MAX if no service is managed.
 *
 * A screen doesn't count a node that it shows as silent, although the node's votes last for some
 * more seconds. An alarm (`for_alarm`) goes by the committed votes, because one broken link
 * silences a node only here, and it ignores services in mode observe. */
int observers_least_spare(const struct facts *facts, bool for_alarm);

/* If that number is -1 for some services but not for all, writes words that limit a statement about
 * failovers to them, such as " of shop and 2 more". Otherwise writes "". Returns `text`. */
const char *observers_scope_of_missing_votes(const struct facts *facts, bool for_alarm,
                                             char text[CONCERN_TEXT_SIZE]);

#endif
