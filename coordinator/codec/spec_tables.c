#include "tables.h"

#include "core/spec.h"
#include "noctua.pb-c.h"

#define STATUS_MAX 999 /* three digits (RFC 9110, section 15) */

static const struct bind_row spec_region_rows[] = {
    ROW_NAME(struct spec_region, name),
    ROW_ENUM(struct spec_region, role, REGION_ROLE_COUNT),
    ROW_NAME_OR_NONE(struct spec_region, risk_group),
    ROW_NUMBER(struct spec_region, max_active, SERVICE_MAX),
};
const struct bind_table spec_region_table =
    BIND_TABLE(struct spec_region, noctua__spec_region__descriptor, spec_region_rows);

static const struct bind_row status_range_rows[] = {
    ROW_NUMBER(struct status_range, low, STATUS_MAX),
    ROW_NUMBER(struct status_range, high, STATUS_MAX),
};
const struct bind_table status_range_table =
    BIND_TABLE(struct status_range, noctua__status_range__descriptor, status_range_rows);

static const struct bind_row check_source_rows[] = {
    ROW_TEXT(struct check_source, query),       ROW_TEXT(struct check_source, above),
    ROW_TEXT(struct check_source, below),       ROW_TEXT(struct check_source, role),
    ROW_TEXT(struct check_source, external_id),
};
const struct bind_table check_source_table =
    BIND_TABLE(struct check_source, noctua__check_source__descriptor, check_source_rows);

static const struct bind_row spec_check_rows[] = {
    ROW_NAME(struct spec_check, name),
    ROW_ENUM(struct spec_check, type, CHECK_TYPE_COUNT),
    ROW_PLACES_TEXTS(struct spec_check, url),
    ROW_COUNTED(struct spec_check, expect, expect_count, status_range_table),
    ROW_TEXT(struct spec_check, match),
    ROW_ANY(struct spec_check, interval_ms),
    ROW_ANY(struct spec_check, timeout_ms),
    ROW_NUMBER(struct spec_check, fall, CHECK_RUN_MAX),
    ROW_NUMBER(struct spec_check, rise, CHECK_RUN_MAX),
    ROW_BOOL(struct spec_check, critical),
    ROW_BOOL(struct spec_check, keep_alive),
    ROW_BOOL(struct spec_check, insecure),
    ROW_ENUM(struct spec_check, standby, CHECK_STANDBY_COUNT),
    ROW_TEXT(struct spec_check, ca_file),
    ROW_TEXT(struct spec_check, cert_file),
    ROW_TEXT(struct spec_check, key_file),
    ROW_TEXT(struct spec_check, server_name),
    ROW_TEXT(struct spec_check, headers),
    ROW_MESSAGE(struct spec_check, source, check_source_table),
    ROW_NUMBER(struct spec_check, errors_percent, 100),
    ROW_NUMBER(struct spec_check, errors_window_ms, ERRORS_WINDOW_MAX_MS),
};
const struct bind_table spec_check_table =
    BIND_TABLE(struct spec_check, noctua__spec_check__descriptor, spec_check_rows);

static const struct bind_row spec_zone_rows[] = {
    ROW_TEXT(struct spec_zone, id),
    ROW_TEXT(struct spec_zone, role),
    ROW_TEXT(struct spec_zone, external_id),
    ROW_TEXT(struct spec_zone, fence_name),
};
const struct bind_table spec_zone_table =
    BIND_TABLE(struct spec_zone, noctua__spec_zone__descriptor, spec_zone_rows);

static const struct bind_row spec_latch_rows[] = {
    ROW_NUMBER(struct spec_latch, region, REGION_MAX - 1),
    ROW_MESSAGE(struct spec_latch, bucket, spec_zone_table),
};
const struct bind_table spec_latch_table =
    BIND_TABLE(struct spec_latch, noctua__spec_latch__descriptor, spec_latch_rows);

static const struct bind_row spec_record_value_rows[] = {
    ROW_TEXT(struct spec_record_value, text),
    ROW_TEXT(struct spec_record_value, zone_id),
    ROW_TEXT(struct spec_record_value, set_identifier),
};
const struct bind_table spec_record_value_table = BIND_TABLE(
    struct spec_record_value, noctua__spec_record_value__descriptor, spec_record_value_rows);

static const struct bind_row spec_record_rows[] = {
    ROW_NUMBER(struct spec_record, zone, ZONE_MAX - 1),
    ROW_TEXT(struct spec_record, name),
    ROW_TEXT(struct spec_record, type),
    ROW_ENUM(struct spec_record, kind, RECORD_KIND_COUNT),
    ROW_ENUM(struct spec_record, routing, RECORD_ROUTING_COUNT),
    ROW_ANY(struct spec_record, ttl_s),
    ROW_PLACES(struct spec_record, value, spec_record_value_table),
};
const struct bind_table spec_record_table =
    BIND_TABLE(struct spec_record, noctua__spec_record__descriptor, spec_record_rows);

static const struct bind_row spec_policy_rows[] = {
    ROW_TIME(struct spec_policy, confirm_ms),
    ROW_TIME(struct spec_policy, cooldown_ms),
    ROW_NUMBER(struct spec_policy, max_moves, RECENT_MOVE_MAX),
    ROW_TIME(struct spec_policy, max_moves_window_ms),
    ROW_ENUM(struct spec_policy, failback, FAILBACK_COUNT),
    ROW_ENUM(struct spec_policy, foreign_change, FOREIGN_CHANGE_COUNT),
    ROW_TIME(struct spec_policy, lease_ms),
    ROW_BOOL(struct spec_policy, switchover_needs_dns),
};
const struct bind_table spec_policy_table =
    BIND_TABLE(struct spec_policy, noctua__spec_policy__descriptor, spec_policy_rows);

static const struct bind_row spec_mongo_rows[] = {
    ROW_BOOL(struct spec_mongo, used),
    ROW_TEXT(struct spec_mongo, uri),
    ROW_TEXT(struct spec_mongo, credentials),
    ROW_TEXT(struct spec_mongo, region_tag),
    ROW_TEXT(struct spec_mongo, write_check),
    ROW_TIME(struct spec_mongo, max_lag_ms),
    ROW_TIME(struct spec_mongo, max_lag_age_ms),
    ROW_ANY(struct spec_mongo, interval_ms),
    ROW_ANY(struct spec_mongo, timeout_ms),
    ROW_NUMBER(struct spec_mongo, fall, CHECK_RUN_MAX),
    ROW_NUMBER(struct spec_mongo, rise, CHECK_RUN_MAX),
    ROW_ENUM(struct spec_mongo, on_majority_lost, MONGO_LOST_COUNT),
    ROW_ENUM(struct spec_mongo, on_own_election, MONGO_ELECTION_COUNT),
    ROW_ENUM(struct spec_mongo, steer, MONGO_STEER_COUNT),
};
const struct bind_table spec_mongo_table =
    BIND_TABLE(struct spec_mongo, noctua__spec_mongo__descriptor, spec_mongo_rows);

static const struct bind_row spec_capacity_rows[] = {
    ROW_NAME(struct spec_capacity, name),
    ROW_ENUM(struct spec_capacity, kind, TARGET_KIND_COUNT),
    ROW_TEXT(struct spec_capacity, settings),
    ROW_NUMBER(struct spec_capacity, replicas, COPIES_MAX),
    ROW_NUMBER(struct spec_capacity, minimum, COPIES_MAX),
    ROW_NUMBER(struct spec_capacity, enough_percent, 100),
    ROW_TIME(struct spec_capacity, ready_within_ms),
    ROW_BOOL(struct spec_capacity, has_standby),
    ROW_NUMBER(struct spec_capacity, standby, COPIES_MAX),
};
const struct bind_table spec_capacity_table =
    BIND_TABLE(struct spec_capacity, noctua__spec_capacity__descriptor, spec_capacity_rows);

static const struct bind_row spec_run_step_rows[] = {
    ROW_ENUM(struct spec_run_step, kind, RUN_STEP_KIND_COUNT),
    ROW_TEXT(struct spec_run_step, text),
    ROW_COUNTED(struct spec_run_step, expect, expect_count, status_range_table),
    ROW_TEXT(struct spec_run_step, match),
    ROW_NUMBER(struct spec_run_step, copies, COPIES_MAX),
    ROW_TIME(struct spec_run_step, for_ms),
    ROW_TIME(struct spec_run_step, timeout_ms),
    ROW_ENUM(struct spec_run_step, on_failure, RUN_FAILURE_COUNT),
    ROW_ENUM(struct spec_run_step, by, RUN_APPROVER_COUNT),
    ROW_NAME_OR_NONE(struct spec_run_step, on),
    ROW_ENUM(struct spec_run_step, outage, RUN_OUTAGE_COUNT),
};
const struct bind_table spec_run_step_table =
    BIND_TABLE(struct spec_run_step, noctua__spec_run_step__descriptor, spec_run_step_rows);

static const struct bind_row spec_run_input_rows[] = {
    ROW_NAME(struct spec_run_input, name),
    ROW_TEXT(struct spec_run_input, pattern),
    ROW_TEXT(struct spec_run_input, standard),
};
const struct bind_table spec_run_input_table =
    BIND_TABLE(struct spec_run_input, noctua__spec_run_input__descriptor, spec_run_input_rows);

static const struct bind_row spec_clock_change_rows[] = {
    ROW_NUMBER(struct spec_clock_change, month, 12),
    ROW_NUMBER(struct spec_clock_change, week, LAST_WEEK),
    ROW_NUMBER(struct spec_clock_change, weekday, 6),
    ROW_NUMBER(struct spec_clock_change, minute, ZONE_MINUTES_MAX),
};
static const struct bind_table spec_clock_change_table = BIND_TABLE(
    struct spec_clock_change, noctua__spec_clock_change__descriptor, spec_clock_change_rows);

static const struct bind_row spec_time_zone_rows[] = {
    ROW_TEXT(struct spec_time_zone, name),
    ROW_NUMBER(struct spec_time_zone, standard_minutes, ZONE_MINUTES_MAX),
    ROW_NUMBER(struct spec_time_zone, summer_minutes, ZONE_MINUTES_MAX),
    ROW_MESSAGE(struct spec_time_zone, to_summer, spec_clock_change_table),
    ROW_MESSAGE(struct spec_time_zone, to_standard, spec_clock_change_table),
};
static const struct bind_table spec_time_zone_table =
    BIND_TABLE(struct spec_time_zone, noctua__spec_time_zone__descriptor, spec_time_zone_rows);

static const struct bind_row spec_schedule_rows[] = {
    ROW_ENUM(struct spec_schedule, kind, SCHEDULE_KIND_COUNT),
    ROW_NUMBER(struct spec_schedule, minute, 24 * 60 - 1),
    ROW_NUMBER(struct spec_schedule, weekday, 6),
    ROW_NUMBER(struct spec_schedule, week, LAST_WEEK),
    ROW_TIME(struct spec_schedule, every_ms),
    ROW_NUMBER(struct spec_schedule, day, 31),
    ROW_NUMBER(struct spec_schedule, months, ALL_MONTHS),
    ROW_MESSAGE(struct spec_schedule, zone, spec_time_zone_table),
};
static const struct bind_table spec_schedule_table =
    BIND_TABLE(struct spec_schedule, noctua__spec_schedule__descriptor, spec_schedule_rows);

static const struct bind_row spec_runbook_rows[] = {
    ROW_NAME(struct spec_runbook, name),
    ROW_COUNTED(struct spec_runbook, steps, step_count, spec_run_step_table),
    ROW_ENUM(struct spec_runbook, counts_as, RUN_PURPOSE_COUNT),
    ROW_MESSAGE(struct spec_runbook, schedule, spec_schedule_table),
    ROW_TIME(struct spec_runbook, expect_ms),
    ROW_ENUM(struct spec_runbook, moves, RUN_MOVES_COUNT),
    ROW_COUNTED(struct spec_runbook, inputs, input_count, spec_run_input_table),
    ROW_TIME(struct spec_runbook, timeout_ms),
    ROW_BOOL(struct spec_runbook, after_failover),
    ROW_BOOL(struct spec_runbook, after_switchover),
};
const struct bind_table spec_runbook_table =
    BIND_TABLE(struct spec_runbook, noctua__spec_runbook__descriptor, spec_runbook_rows);

static const struct bind_row spec_backup_rows[] = {
    ROW_NAME(struct spec_backup, name),
    ROW_TEXT(struct spec_backup, bucket),
    ROW_TEXT(struct spec_backup, region),
    ROW_TEXT(struct spec_backup, prefix),
    ROW_TEXT(struct spec_backup, suffix),
    ROW_TEXT(struct spec_backup, role),
    ROW_TEXT(struct spec_backup, external_id),
    ROW_TIME(struct spec_backup, every_ms),
    ROW_TIME(struct spec_backup, grace_ms),
    ROW_NUMBER(struct spec_backup, min_size_percent, 100),
};
const struct bind_table spec_backup_table =
    BIND_TABLE(struct spec_backup, noctua__spec_backup__descriptor, spec_backup_rows);

static const struct bind_row spec_service_rows[] = {
    ROW_NAME(struct spec_service, name),
    ROW_NAME_OR_NONE(struct spec_service, owner),
    ROW_ENUM(struct spec_service, mode, SERVICE_MODE_COUNT),
    ROW_NUMBER(struct spec_service, home, REGION_MAX - 1),
    ROW_COUNTED_NUMBERS(struct spec_service, targets, target_count, REGION_MAX - 1),
    ROW_COUNTED(struct spec_service, checks, check_count, spec_check_table),
    ROW_COUNTED(struct spec_service, zones, zone_count, spec_zone_table),
    ROW_COUNTED(struct spec_service, records, record_count, spec_record_table),
    ROW_MESSAGE(struct spec_service, policy, spec_policy_table),
    ROW_TIME(struct spec_service, rto_ms),
    ROW_MESSAGE(struct spec_service, mongo, spec_mongo_table),
    ROW_TIME(struct spec_service, database_rto_ms),
    ROW_TIME(struct spec_service, database_rpo_ms),
    ROW_COUNTED(struct spec_service, capacity, capacity_count, spec_capacity_table),
    ROW_COUNTED(struct spec_service, runbooks, runbook_count, spec_runbook_table),
    ROW_MESSAGE(struct spec_service, latch, spec_latch_table),
    ROW_NAME_OR_NONE(struct spec_service, before_switch),
    ROW_COUNTED(struct spec_service, backups, backup_count, spec_backup_table),
};
const struct bind_table spec_service_table =
    BIND_TABLE(struct spec_service, noctua__spec_service__descriptor, spec_service_rows);

static const struct bind_row spec_rows[] = {
    ROW_COUNTED(struct spec, regions, region_count, spec_region_table),
    ROW_COUNTED(struct spec, services, service_count, spec_service_table),
};
const struct bind_table spec_table = BIND_TABLE(struct spec, noctua__spec__descriptor, spec_rows);
