/* Sorts the statuses of clusters and instances (health.h). */
#include "health.h"

#include "base/text.h"

static bool is_listed(const char *status, const char *const *beginnings, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (text_starts_with(status, beginnings[i])) {
            return true;
        }
    }
    return false;
}

/* AWS keeps adding statuses for routine work, such as backups and changes of settings. So a
 * database counts as usable unless its status is known to mean the opposite. */
enum rds_health rds_health_of(const char *status) {
    static const char *const failed[] = {"deleting",
                                         "inaccessible-",
                                         "incompatible-create",
                                         "incompatible-network",
                                         "incompatible-parameters",
                                         "incompatible-restore",
                                         "insufficient-capacity",
                                         "restore-error",
                                         "stopped",
                                         "stopping",
                                         "storage-full"};
    static const char *const busy[] = {"backtracking",   "creating",  "failing-over", "maintenance",
                                       "promoting",      "rebooting", "renaming",     "starting",
                                       "switching-over", "upgrading"};
    if (text_ends_with(status, "failed") || is_listed(status, failed, ARRAY_LENGTH(failed))) {
        return RDS_FAILED;
    }
    return status[0] == '\0' || is_listed(status, busy, ARRAY_LENGTH(busy)) ? RDS_BUSY : RDS_USABLE;
}
