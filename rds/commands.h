/* The two commands of noctua-rds. Each prints its result, or returns an error. */
#ifndef RDS_COMMANDS_H
#define RDS_COMMANDS_H

#include "promotion.h"

/* Prints the JSON of a watched database (docs/topics/databases.md). */
enum error_code rds_print_status(struct rds_api *api, const char *region, struct error *error);

/* Returns when the region has the writer, or can't get it. Only the runbook's timeout bounds the
 * wait for an operation of AWS. `from` is the region that the move leaves, or NULL. */
enum error_code rds_promote(struct rds_api *api, const char *from, const char *region,
                            enum rds_move move, struct error *error);

#endif
