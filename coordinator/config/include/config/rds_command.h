/* The command line of noctua-rds (docs/topics/rds.md). The program parses its arguments here, and
 * so do `spec needs`, `spec validate` and `ready`, for a spec's commands that begin with `rds`. */
#ifndef CONFIG_RDS_COMMAND_H
#define CONFIG_RDS_COMMAND_H

#include <stddef.h>

#include "base/aws_partition.h"
#include "base/error.h"
#include "core/spec.h"

#define RDS_NAME_SIZE 256 /* of a global cluster, cluster or instance */

struct rds_instance {
    char region[AWS_REGION_SIZE], name[RDS_NAME_SIZE];
};

/* Names are in lower case, as RDS stores them. */
struct rds_command {
    bool promotes;                      /* otherwise the command is `status` */
    char global_cluster[RDS_NAME_SIZE]; /* "" if the database is a source with read replicas */
    struct rds_instance instances[REGION_MAX];
    uint32_t instance_count;
    char role[ARN_SIZE], external_id[EXTERNAL_ID_SIZE]; /* "" if not given */
    char region[AWS_REGION_SIZE]; /* the last argument of `status`, which a node adds; or "" */
};

/* `words` are the arguments after the program's name. */
enum error_code rds_command_parse(char *const *words, size_t count, struct rds_command *ret,
                                  struct error *error);
/* Parses a command of a spec. Returns ERROR_NOT_FOUND if its program isn't `rds`. */
enum error_code rds_command_read(const char *text, struct rds_command *ret, struct error *error);

/* Returns the name of the region's instance, or NULL. */
const char *rds_command_instance(const struct rds_command *command, const char *region);

/* Returns true if the service's database is read by `rds`, and the spec would defeat its promotion.
 * The error then says what to change. */
bool rds_command_doubt(const struct spec *spec, uint32_t service, uint32_t database,
                       struct error *ret_doubt);

/* Returns true if the service's databases use `rds`, and a step of its `before_switch` calls that
 * program with wrong arguments, or for a database that isn't watched. Such a mistake shows in no
 * reading, but only in a move. */
bool rds_command_find_wrong_step(const struct spec *spec, uint32_t service, struct error *ret);

#endif
