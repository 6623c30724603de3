/* Sends the requests that promote a database (api.h). */
#include <stdio.h>
#include <string.h>

#include "call.h"

static enum rds_answer judge_answer(const struct call *call) {
    if (call->outcome == AWS_SUCCEEDED) {
        return RDS_ACCEPTED;
    }
    if (call->outcome != AWS_REFUSED) {
        return call->may_have_arrived ? RDS_UNANSWERED : RDS_REFUSED;
    }
    if (call_is_refused_as(call, AWS_ERROR_THROTTLED)) {
        return RDS_THROTTLED;
    }
    /* The database was there a moment ago. The next reading shows whether it was detached. */
    if (strstr(call->refusal.code, "NotFound") != NULL) {
        return RDS_REFUSED;
    }
    if (call_is_refused_as(call, AWS_ERROR_DENIED)) {
        return RDS_FORBIDDEN;
    }
    bool is_in_doubt =
        call_is_refused_as(call, AWS_ERROR_SERVER) || call_is_refused_as(call, AWS_ERROR_STRANGE);
    return is_in_doubt ? RDS_UNANSWERED : RDS_REFUSED;
}

enum rds_answer rds_send(struct rds_api *api, enum rds_change change, const char *at,
                         const struct rds_facts *there, struct error *error) {
    static const char *const actions[] = {[RDS_SWITCH_OVER] = "SwitchoverGlobalCluster",
                                          [RDS_TAKE_OVER] = "FailoverGlobalCluster",
                                          [RDS_FAIL_OVER] = "FailoverGlobalCluster",
                                          [RDS_PROMOTE_REPLICA] = "PromoteReadReplica"};
    struct call call = call_begin(at, actions[change], call_now_ms() + CALL_CHANGE_TIMEOUT_MS);
    char days[16];
    call.is_change = true;
    if (change == RDS_PROMOTE_REPLICA) {
        call_add(&call, "DBInstanceIdentifier", rds_command_instance(api->command, there->region));
    } else {
        call_add(&call, "GlobalClusterIdentifier", api->command->global_cluster);
        call_add(&call, "TargetDbClusterIdentifier", rds_find_member(there, there->region)->arn);
    }
    /* Without this parameter, AWS keeps backups for one day. That is wanted only for a replica
     * without backups, because the way back needs a source that has some. */
    if (change == RDS_PROMOTE_REPLICA && there->retention_days > 0) {
        (void)snprintf(days, sizeof days, "%u", there->retention_days);
        call_add(&call, "BackupRetentionPeriod", days);
    }
    /* Without this parameter, FailoverGlobalCluster is a switchover. */
    if (change == RDS_FAIL_OVER) {
        call_add(&call, "AllowDataLoss", "true");
    }
    call_send_once(api, &call);
    if (call.outcome != AWS_SUCCEEDED) {
        (void)call_say_failure(api, &call, error);
    }
    return judge_answer(&call);
}
