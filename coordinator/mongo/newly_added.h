/* From 5.0 on a member that was just added has neither vote nor priority until its first sync ends
 * (newlyAdded). replSetGetConfig hides that. replSetGetStatus tells how many members vote, and
 * hello lists such a member among the passives, whatever its priority in the config is. The primary
 * ends this state with a config of a higher version. */
#ifndef MONGO_NEWLY_ADDED_H
#define MONGO_NEWLY_ADDED_H

#include "mongo/replica_set.h"

/* Takes vote and priority from those members, in the set and in its config, if the answer is about
 * that config. True: a member lost its vote. */
bool newly_added_lose_votes(struct replica_set *set, const struct set_answer *answer);

#endif
