/* Converts between a replica set as this node reads it and the roster, which is the list of members
 * that the group has committed. Pure. */
#ifndef MONGO_ROSTER_H
#define MONGO_ROSTER_H

#include "core/mongo.h"
#include "mongo/address_book.h"
#include "mongo/replica_set.h"

/* Makes the roster of a set. All unused bytes are zero, so that memcmp can compare two rosters. */
void roster_of_set(const struct replica_set *set, const char *auth_source, struct roster *ret);

/* Adds the roster's hosts that the seeds lack. If the look-up of the seeds has failed, also copies
 * the set's name and the authSource. */
void roster_add_to_seeds(const struct roster *roster, struct mongo_seeds *seeds);

/* Adds the members with horizons that the book lacks. */
void roster_add_to_book(const struct roster *roster, struct address_book *book);

#endif
