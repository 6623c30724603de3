/* Between a replica set as a node reads it, and the members that the group has committed. Pure. */
#ifndef MONGO_ROSTER_H
#define MONGO_ROSTER_H

#include "core/mongo.h"
#include "mongo/address_book.h"
#include "mongo/replica_set.h"

/* Zero behind each text, so that memcmp tells whether two rosters are the same. */
void roster_of_set(const struct replica_set *set, const char *auth_source, struct roster *ret);

/* Adds the hosts that the seeds lack, and the names that no look-up has told. */
void roster_add_to_seeds(const struct roster *roster, struct mongo_seeds *seeds);

/* Adds the members with horizons that the book lacks. */
void roster_add_to_book(const struct roster *roster, struct address_book *book);

#endif
