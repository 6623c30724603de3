#include "numbers.h"

#include <string.h>

#include "test.h"
#include "base/text.h"
#include "core/command.h"
#include "core/public_url.h"
#include "core/reach.h"
#include "noctua.pb-c.h"

#define NUMBER(name) {#name, (int)(name)}

/* Every enumerator of core that is written to the log or to snapshots. */
static const struct {
    const char *name;
    int value;
} numbers[] = {NUMBER(REGION_SERVE),
               NUMBER(REGION_WITNESS),
               NUMBER(MODE_OBSERVE),
               NUMBER(MODE_ADVISE),
               NUMBER(MODE_AUTO),
               NUMBER(CHECK_HTTP),
               NUMBER(CHECK_HTTPS),
               NUMBER(CHECK_TCP),
               NUMBER(CHECK_CLOUDWATCH),
               NUMBER(STANDBY_UP),
               NUMBER(STANDBY_SKIP),
               NUMBER(URL_STANDBY_UP),
               NUMBER(URL_STANDBY_TLS),
               NUMBER(URL_STANDBY_SKIP),
               NUMBER(URL_NOT_TRIED),
               NUMBER(URL_NO_CA),
               NUMBER(URL_NO_LOOKUP),
               NUMBER(URL_NO_ADDRESS),
               NUMBER(URL_NO_CONNECTION),
               NUMBER(URL_NO_HANDSHAKE),
               NUMBER(URL_UNTRUSTED),
               NUMBER(URL_EXPIRED),
               NUMBER(URL_OTHER_NAME),
               NUMBER(URL_NO_ANSWER),
               NUMBER(URL_REDIRECTED),
               NUMBER(URL_STATUS),
               NUMBER(URL_BODY),
               NUMBER(URL_CONNECTED),
               NUMBER(URL_WORKS),
               NUMBER(RECORD_ALIAS),
               NUMBER(RECORD_CNAME),
               NUMBER(RECORD_VALUES),
               NUMBER(ROUTING_SIMPLE),
               NUMBER(ROUTING_WEIGHTED),
               NUMBER(ROUTING_FAILOVER),
               NUMBER(FAILBACK_MANUAL),
               NUMBER(FAILBACK_AUTO),
               NUMBER(FOREIGN_PAGE),
               NUMBER(FOREIGN_REPAIR),
               NUMBER(PREPARE_DECIDED),
               NUMBER(PREPARE_SUSPECTED),
               NUMBER(MONGO_LOST_ASK),
               NUMBER(MONGO_LOST_NEVER),
               NUMBER(MONGO_ELECTION_PAGE),
               NUMBER(MONGO_ELECTION_FOLLOW),
               NUMBER(MONGO_STEER_CONFIG),
               NUMBER(MONGO_STEER_PRIMARY),
               NUMBER(MONGO_STEER_NONE),
               NUMBER(DATABASE_UNREAD),
               NUMBER(DATABASE_UNKNOWN),
               NUMBER(DATABASE_CHANGING),
               NUMBER(DATABASE_STANDBY),
               NUMBER(DATABASE_PRIMARY),
               NUMBER(MONGO_UNKNOWN),
               NUMBER(MONGO_STARTUP),
               NUMBER(MONGO_PRIMARY),
               NUMBER(MONGO_SECONDARY),
               NUMBER(MONGO_RECOVERING),
               NUMBER(MONGO_STARTUP2),
               NUMBER(MONGO_ARBITER),
               NUMBER(MONGO_DOWN),
               NUMBER(MONGO_ROLLBACK),
               NUMBER(MONGO_REMOVED),
               NUMBER(MONGO_UNINITIATED),
               NUMBER(MONGO_CASE_NONE),
               NUMBER(MONGO_CASE_THERE),
               NUMBER(MONGO_CASE_HANDOVER),
               NUMBER(MONGO_CASE_ELECTION),
               NUMBER(MONGO_CASE_FORCED),
               NUMBER(MONGO_CASE_NOBODY),
               NUMBER(OPINION_UNKNOWN),
               NUMBER(OPINION_UP),
               NUMBER(OPINION_DEGRADED),
               NUMBER(OPINION_DOWN),
               NUMBER(ERRORS_FEW),
               NUMBER(ERRORS_MANY),
               NUMBER(ERRORS_TOO_MANY),
               NUMBER(NOTE_NONE),
               NUMBER(NOTE_WOULD_HAVE),
               NUMBER(NOTE_ASKED),
               NUMBER(NOTE_BLOCKED),
               NUMBER(OVERRIDE_VETO),
               NUMBER(OVERRIDE_PAUSE),
               NUMBER(OVERRIDE_MAINTENANCE),
               NUMBER(ROLE_NONE),
               NUMBER(ROLE_VIEWER),
               NUMBER(ROLE_OPERATOR),
               NUMBER(ROLE_ADMIN),
               NUMBER(ROLE_NODE),
               NUMBER(GATE_PASS),
               NUMBER(GATE_FAIL),
               NUMBER(GATE_SKIPPED),
               NUMBER(GATE_NOT_APPLICABLE),
               NUMBER(EXECUTION_FAILOVER),
               NUMBER(EXECUTION_SWITCHOVER),
               NUMBER(EXECUTION_ADOPT),
               NUMBER(EXECUTION_RELEASE),
               NUMBER(EXECUTION_REPAIR),
               NUMBER(EXECUTION_READMIT),
               NUMBER(EXECUTION_STANDBY),
               NUMBER(EXECUTION_PREPARE),
               NUMBER(EXECUTION_TRY),
               NUMBER(EXECUTION_NONE),
               NUMBER(EXECUTION_DECIDED),
               NUMBER(EXECUTION_RUNNING),
               NUMBER(EXECUTION_CANCELLING),
               NUMBER(EXECUTION_ENDED),
               NUMBER(RESULT_NONE),
               NUMBER(RESULT_DONE),
               NUMBER(RESULT_LAPSED),
               NUMBER(RESULT_CANCELLED),
               NUMBER(RESULT_STOPPED),
               NUMBER(RESULT_HALF_MOVED),
               NUMBER(RESULT_RELEASED),
               NUMBER(TURN_NONE),
               NUMBER(TURN_UNDO),
               NUMBER(TURN_REDIRECT),
               NUMBER(TURN_TAKEOVER),
               NUMBER(ENDING_NONE),
               NUMBER(ENDING_GAVE_WAY),
               NUMBER(ENDING_ENDED),
               NUMBER(ENDING_UNDONE),
               NUMBER(ENDING_REDIRECTED),
#define X(number, NAME, ...) NUMBER(STEP_##NAME),
#include "core/steps.def"
#undef X
#define X(number, NAME, ...) NUMBER(KIND_##NAME),
#include "core/target_kinds.def"
               NUMBER(RUN_APPROVE),
               NUMBER(RUN_WAIT),
               NUMBER(RUN_HTTP),
               NUMBER(RUN_SCALE),
               NUMBER(RUN_RESTART),
               NUMBER(RUN_PROGRAM),
               NUMBER(RUN_NOTIFY),
               NUMBER(RUN_FAILOVER),
               NUMBER(RUN_SWITCHOVER),
               NUMBER(RUN_TRY),
               NUMBER(SCHEDULE_NONE),
               NUMBER(SCHEDULE_EVERY),
               NUMBER(SCHEDULE_DAILY),
               NUMBER(SCHEDULE_WEEKLY),
               NUMBER(SCHEDULE_MONTHLY),
               NUMBER(COUNTS_AS_RUN),
               NUMBER(COUNTS_AS_BACKUP),
               NUMBER(COUNTS_AS_DRILL),
               NUMBER(MOVES_ALLOW),
               NUMBER(MOVES_HOLD),
               NUMBER(APPROVER_ANYBODY),
               NUMBER(APPROVER_ANOTHER),
               NUMBER(RUN_OUTAGE_REFUSE),
               NUMBER(RUN_OUTAGE_ACCEPT),
               NUMBER(READY_BY_PLATFORM),
               NUMBER(READY_BY_LOAD_BALANCER),
               NUMBER(TRIED_UNLESS_WORKERS),
               NUMBER(TRIED_ALWAYS),
               NUMBER(TRIED_NEVER),
               NUMBER(OUTAGE_PROOF_NONE),
               NUMBER(OUTAGE_PROOF_LACKING),
               NUMBER(OUTAGE_PROOF_NAME_SERVERS),
               NUMBER(OUTAGE_PROOF_REQUEST),
               NUMBER(OUTAGE_URL_UNTRIED),
               NUMBER(OUTAGE_URL_FAILS),
               NUMBER(OUTAGE_URL_UNKNOWN),
               NUMBER(OUTAGE_URL_WORKS),
               NUMBER(OUTAGE_URL_KEEPS_WORKING),
               NUMBER(SLOT_NOTED),
               NUMBER(SLOT_BEGUN),
               NUMBER(SLOT_SKIPPED),
               NUMBER(FAILURE_ASK),
               NUMBER(FAILURE_STOP),
               NUMBER(FAILURE_CONTINUE),
               NUMBER(RUN_STEP_WAITING),
               NUMBER(RUN_STEP_STARTED),
               NUMBER(RUN_STEP_DONE),
               NUMBER(RUN_STEP_FAILED),
               NUMBER(RUN_STEP_SKIPPED),
               NUMBER(RUN_STEP_LAPSED),
               NUMBER(RUN_STEP_UNKNOWN),
               NUMBER(ROUTE_ZONE),
               NUMBER(ROUTE_LATCH),
               NUMBER(ROUTE_CAPACITY),
               NUMBER(ROUTE_PAGES),
               NUMBER(ROUTE_MESSAGES),
               NUMBER(RUN_NONE),
               NUMBER(RUN_OPEN),
               NUMBER(RUN_ASKS),
               NUMBER(RUN_DONE),
               NUMBER(RUN_STOPPED),
               NUMBER(RUN_ABORTED),
               NUMBER(CHOICE_APPROVE),
               NUMBER(CHOICE_RETRY),
               NUMBER(CHOICE_SKIP),
               NUMBER(CHOICE_ABORT),
               NUMBER(STEP_WAITING),
               NUMBER(STEP_INTENDED),
               NUMBER(STEP_ATTEMPTED),
               NUMBER(STEP_ACCEPTED),
               NUMBER(STEP_CLOSING),
               NUMBER(STEP_DONE),
               NUMBER(STEP_REFUSED),
               NUMBER(STEP_UNKNOWN),
               NUMBER(STEP_RELEASED),
               NUMBER(STEP_CAUSE_UNRECORDED),
               NUMBER(STEP_CAUSE_OTHER),
               NUMBER(STEP_CAUSE_NO_FENCE),
               NUMBER(STEP_CAUSE_WRONG_FENCE),
               NUMBER(STEP_CAUSE_NO_TARGET),
               NUMBER(STEP_CAUSE_SKIPPED),
               NUMBER(STEP_CAUSE_TOO_FEW),
               NUMBER(ALLOW_PREPARING),
               NUMBER(ALLOW_CUT_OVER),
               NUMBER(ALLOW_ALL),
#define X(name, ...) NUMBER(GATE_##name),
#include "core/gates.def"
#undef X
#define X(name, text) NUMBER(CORE_##name),
               CORE_ERROR_TABLE(X)
#undef X
#define X(name, text, doc) NUMBER(EVENT_##name),
                   EVENT_TABLE(X)
#undef X
};

static const struct {
    const ProtobufCEnumDescriptor *proto;
    int core_count;
} enums[] = {
    {&noctua__region_role__descriptor, REGION_ROLE_COUNT},
    {&noctua__service_mode__descriptor, SERVICE_MODE_COUNT},
    {&noctua__check_type__descriptor, CHECK_TYPE_COUNT},
    {&noctua__check_standby__descriptor, CHECK_STANDBY_COUNT},
    {&noctua__url_standby__descriptor, URL_STANDBY_COUNT},
    {&noctua__url_outcome__descriptor, URL_OUTCOME_COUNT},
    {&noctua__record_kind__descriptor, RECORD_KIND_COUNT},
    {&noctua__record_routing__descriptor, RECORD_ROUTING_COUNT},
    {&noctua__failback__descriptor, FAILBACK_COUNT},
    {&noctua__foreign_change__descriptor, FOREIGN_CHANGE_COUNT},
    {&noctua__prepare__descriptor, PREPARE_COUNT},
    {&noctua__mongo_lost__descriptor, MONGO_LOST_COUNT},
    {&noctua__mongo_election__descriptor, MONGO_ELECTION_COUNT},
    {&noctua__mongo_steer__descriptor, MONGO_STEER_COUNT},
    {&noctua__database_role__descriptor, DATABASE_ROLE_COUNT},
    {&noctua__target_kind__descriptor, TARGET_KIND_COUNT},
    {&noctua__run_step_kind__descriptor, RUN_STEP_KIND_COUNT},
    {&noctua__run_failure__descriptor, RUN_FAILURE_COUNT},
    {&noctua__run_approver__descriptor, RUN_APPROVER_COUNT},
    {&noctua__run_outage__descriptor, RUN_OUTAGE_COUNT},
    {&noctua__ready_by__descriptor, READY_BY_COUNT},
    {&noctua__tried__descriptor, TRIED_COUNT},
    {&noctua__run_step_phase__descriptor, RUN_STEP_PHASE_COUNT},
    {&noctua__route_kind__descriptor, REACH_KIND_COUNT},
    {&noctua__run_phase__descriptor, RUN_PHASE_COUNT},
    {&noctua__run_choice__descriptor, RUN_CHOICE_COUNT},
    {&noctua__schedule_kind__descriptor, SCHEDULE_KIND_COUNT},
    {&noctua__run_purpose__descriptor, RUN_PURPOSE_COUNT},
    {&noctua__run_moves__descriptor, RUN_MOVES_COUNT},
    {&noctua__slot_choice__descriptor, SLOT_CHOICE_COUNT},
    {&noctua__mongo_state__descriptor, MONGO_STATE_COUNT},
    {&noctua__mongo_case__descriptor, MONGO_CASE_COUNT},
    {&noctua__opinion_value__descriptor, OPINION_VALUE_COUNT},
    {&noctua__opinion_errors__descriptor, OPINION_ERRORS_COUNT},
    {&noctua__outage_proof__descriptor, OUTAGE_PROOF_COUNT},
    {&noctua__outage_url__descriptor, OUTAGE_URL_COUNT},
    {&noctua__suspect_note__descriptor, SUSPECT_NOTE_COUNT},
    {&noctua__override_kind__descriptor, OVERRIDE_KIND_COUNT},
    {&noctua__role__descriptor, ROLE_COUNT},
    {&noctua__gate__descriptor, GATE_COUNT},
    {&noctua__gate_result__descriptor, GATE_RESULT_COUNT},
    {&noctua__core_error__descriptor, CORE_ERROR_COUNT},
    {&noctua__execution_kind__descriptor, EXECUTION_KIND_COUNT},
    {&noctua__execution_phase__descriptor, EXECUTION_PHASE_COUNT},
    {&noctua__execution_result__descriptor, EXECUTION_RESULT_COUNT},
    {&noctua__execution_turn__descriptor, EXECUTION_TURN_COUNT},
    {&noctua__move_ending__descriptor, MOVE_ENDING_COUNT},
    {&noctua__step_kind__descriptor, STEP_KIND_COUNT},
    {&noctua__step_phase__descriptor, STEP_PHASE_COUNT},
    {&noctua__step_cause__descriptor, STEP_CAUSE_COUNT},
    {&noctua__allowance__descriptor, ALLOWANCE_COUNT},
    {&noctua__event_kind__descriptor, EVENT_KIND_COUNT},
};

static int number_in_core(const char *name) {
    for (size_t i = 0; i < ARRAY_LENGTH(numbers); i++) {
        if (strcmp(numbers[i].name, name) == 0) {
            return numbers[i].value;
        }
    }
    return -1;
}

void assert_numbers_are_those_of_the_proto(void) {
    for (size_t i = 0; i < ARRAY_LENGTH(enums); i++) {
        const ProtobufCEnumDescriptor *proto = enums[i].proto;
        for (unsigned v = 0; v < proto->n_values; v++) {
            int value = number_in_core(proto->values[v].name);
            if (value != proto->values[v].value) {
                fail_msg("%s is %d in proto/noctua.proto and %d in core (-1: not there). Stored "
                         "logs hold these numbers: add new values at the end, on both sides",
                         proto->values[v].name, proto->values[v].value, value);
            }
        }
        if (proto->n_values != (unsigned)enums[i].core_count) {
            fail_msg("%s has %u values in proto/noctua.proto and %d in core", proto->name,
                     proto->n_values, enums[i].core_count);
        }
    }
}

bool numbers_are_compared(const ProtobufCEnumDescriptor *proto) {
    for (size_t i = 0; i < ARRAY_LENGTH(enums); i++) {
        if (enums[i].proto == proto) {
            return true;
        }
    }
    return false;
}
