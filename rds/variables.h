/* What a node tells the program through its environment (docs/topics/runbooks.md, "Programs"). */
#ifndef RDS_VARIABLES_H
#define RDS_VARIABLES_H

/* Returns "" if the variable isn't set. */
const char *rds_variable(const char *name);

/* Whether the node knows this key of a reading. A node refuses keys that it doesn't know, so it
 * announces the newer ones. */
bool rds_is_announced(const char *key);

/* Whether Noctua's nodes vote the region dead at this moment. Returns false in any doubt. */
bool rds_is_voted_dead(const char *region);

#endif
