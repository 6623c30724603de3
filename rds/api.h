/* Calls RDS and CloudWatch, one request at a time. Each function returns when its work has ended.
 */
#ifndef RDS_API_H
#define RDS_API_H

#include "facts.h"

struct rds_api;

/* `region` is the one whose STS is asked first. Returns NULL after an error. */
struct rds_api *rds_api_create(const struct rds_command *command, const char *region,
                               struct error *error);
void rds_api_destroy(struct rds_api *api);

/* Whether the cause of a reading's error may pass by itself. ERROR_LIMIT means that AWS throttles.
 */
static inline bool rds_may_pass(enum error_code code) {
    return code == ERROR_LIMIT || error_retryable(code);
}

/* Asks one region, and no other, about its database. If the global cluster has no member there,
 * looks for a cluster that was detached from it. Unless the cause of an error may pass, its message
 * says what to change. */
enum error_code rds_read(struct rds_api *api, const char *region, struct rds_facts *ret,
                         struct error *error);

/* Adds a standby's newest lag to its facts. Sets the lag and its age, or leaves `facts->lag`
 * unknown if CloudWatch has no recent value. */
enum error_code rds_read_lag(struct rds_api *api, struct rds_facts *facts, uint64_t *ret_lag_ms,
                             uint64_t *ret_age_ms, struct error *error);

/* Sets whether a cluster in the facts' region has lately reported a lag, as only the secondary of
 * a global cluster does. */
enum error_code rds_read_was_secondary(struct rds_api *api, const struct rds_facts *facts,
                                       const char *cluster, uint64_t deadline_ms, bool *ret,
                                       struct error *error);

/* Adds the versions and the maintenance of a global cluster's members to a secondary's facts, as
 * far as its obstacles depend on them. That may need other regions. After an error, the facts have
 * what could be read. `began_ms` is the CLOCK_BOOTTIME at which the whole reading began. */
enum error_code rds_read_members(struct rds_api *api, struct rds_facts *facts, uint64_t began_ms,
                                 struct error *error);

enum rds_change {
    RDS_SWITCH_OVER,
    RDS_TAKE_OVER, /* a switchover that is requested in the destination's region */
    RDS_FAIL_OVER,
    RDS_PROMOTE_REPLICA
};

enum rds_answer {
    RDS_ACCEPTED,
    RDS_UNANSWERED, /* the request may have taken effect */
    RDS_THROTTLED,
    RDS_REFUSED,  /* nothing has happened, and the cause may pass */
    RDS_FORBIDDEN /* nothing has happened, and a person must grant a permission */
};

/* Asks the API in the region `at`, once, to make the region of `there` the writer. Sets the error
 * unless AWS has accepted. */
enum rds_answer rds_send(struct rds_api *api, enum rds_change change, const char *at,
                         const struct rds_facts *there, struct error *error);

#endif
