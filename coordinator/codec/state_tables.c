#include "tables.h"

#include "core/command.h"
#include "core/message.h"
#include "core/state.h"
#include "noctua.pb-c.h"

#define GATE_BITS ((UINT64_C(1) << GATE_COUNT) - 1)

/* Every node's opinion about one region. */
#define OPINION_ROW __typeof__(((struct service *)0)->opinions[0])

static const struct bind_row node_rows[] = {
    ROW_ID(struct node, id),
    ROW_NAME(struct node, name),
    ROW_NAME_OR_NONE(struct node, region),
    ROW_OPAQUE(struct node, storage),
    ROW_INDEX(struct node, boot),
    ROW_INDEX(struct node, sequence),
    ROW_BOOL(struct node, expired),
};
const struct bind_table node_table = BIND_TABLE(struct node, noctua__node__descriptor, node_rows);

static const struct bind_row opinion_rows[] = {
    ROW_ENUM(struct opinion, value, OPINION_VALUE_COUNT),
    ROW_INDEX(struct opinion, last_alive_index),
    ROW_ENUM(struct opinion, errors, OPINION_ERRORS_COUNT),
    ROW_BOOL(struct opinion, is_better),
    ROW_INDEX(struct opinion, too_many_index),
};
const struct bind_table opinion_table =
    BIND_TABLE(struct opinion, noctua__opinion__descriptor, opinion_rows);

static const struct bind_row opinion_row_rows[] = {
    {.name = "nodes",
     .shape = BIND_PLACES,
     .kind = BIND_MESSAGE,
     .core = 0,
     .size = sizeof(struct opinion),
     .max = NODE_MAX,
     .table = &opinion_table},
};
const struct bind_table opinion_row_table =
    BIND_TABLE(OPINION_ROW, noctua__opinion_row__descriptor, opinion_row_rows);

static const struct bind_row suspect_rows[] = {
    ROW_BOOL(struct suspect, open),
    ROW_PLACE(struct suspect, region, REGION_MAX),
    ROW_INDEX(struct suspect, index),
    ROW_TIME(struct suspect, since_ms),
    ROW_TIME(struct suspect, since_wall_ms),
    ROW_BOOL(struct suspect, rejected),
    ROW_BOOL(struct suspect, approved),
    ROW_PLACE(struct suspect, approved_to, REGION_MAX),
    ROW_TEXT(struct suspect, approved_by),
    ROW_NUMBER(struct suspect, note, SUSPECT_NOTE_COUNT - 1),
    ROW_NUMBER(struct suspect, noted_gates, GATE_BITS),
    ROW_BOOL(struct suspect, of_errors),
};
const struct bind_table suspect_table =
    BIND_TABLE(struct suspect, noctua__suspect__descriptor, suspect_rows);

static const struct bind_row step_rows[] = {
    ROW_NAME(struct step, name),
    ROW_ENUM(struct step, kind, STEP_KIND_COUNT),
    ROW_ANY(struct step, needs),
    ROW_PLACE(struct step, zone, TARGET_NUMBER_OF_LATCH + 1),
    ROW_PLACE(struct step, debt, DEBT_MAX),
    ROW_TEXT(struct step, debt_eid),
    ROW_BOOL(struct step, continue_on_failure),
    ROW_ENUM(struct step, phase, STEP_PHASE_COUNT),
    ROW_ANY(struct step, attempts),
    ROW_INDEX(struct step, attempt_term),
    ROW_TEXT(struct step, fence_before),
    ROW_PLACE(struct step, state_before, BLOB_MAX),
    ROW_PLACE(struct step, state_after, BLOB_MAX),
    ROW_TEXT(struct step, change_id),
    ROW_TEXT(struct step, detail),
    ROW_TIME(struct step, started_wall_ms),
    ROW_TIME(struct step, ended_wall_ms),
    ROW_NUMBER(struct step, number, COPIES_MAX),
    ROW_INDEX(struct step, start_index),
    ROW_ENUM(struct step, cause, STEP_CAUSE_COUNT),
};
const struct bind_table step_table = BIND_TABLE(struct step, noctua__step__descriptor, step_rows);

static const struct bind_row execution_rows[] = {
    ROW_ENUM(struct execution, phase, EXECUTION_PHASE_COUNT),
    ROW_ENUM(struct execution, kind, EXECUTION_KIND_COUNT),
    ROW_ENUM(struct execution, result, EXECUTION_RESULT_COUNT),
    ROW_INDEX(struct execution, epoch),
    ROW_PLACE(struct execution, from, REGION_MAX),
    ROW_PLACE(struct execution, to, REGION_MAX),
    ROW_INDEX(struct execution, decide_index),
    ROW_INDEX(struct execution, decide_term),
    ROW_INDEX(struct execution, suspect_index),
    ROW_INDEX(struct execution, tick_index),
    ROW_INDEX(struct execution, begun_index),
    ROW_TIME(struct execution, start_ms),
    ROW_TIME(struct execution, start_wall_ms),
    ROW_TIME(struct execution, end_wall_ms),
    ROW_BOOL(struct execution, automatic),
    ROW_BOOL(struct execution, cancelled),
    ROW_NUMBER(struct execution, skipped_gates, GATE_BITS),
    ROW_TEXT(struct execution, actor),
    ROW_TEXT(struct execution, reason),
    ROW_PLACES(struct execution, gates, gate_reading_table),
    ROW_COUNTED(struct execution, cited, cited_count, cited_report_table),
    ROW_COUNTED(struct execution, steps, step_count, step_table),
    ROW_MESSAGE(struct execution, mongo, mongo_view_table),
    ROW_BOOL(struct execution, withdrawn),
    ROW_BOOL(struct execution, has_stages),
    ROW_BOOL(struct execution, of_errors),
    ROW_BOOL(struct execution, gave_way),
    ROW_BOOL(struct execution, is_counted),
    ROW_ENUM(struct execution, turn, EXECUTION_TURN_COUNT),
    ROW_NUMBER(struct execution, approved_to, REGION_MAX - 1),
    ROW_TEXT(struct execution, approved_by),
    ROW_BOOL(struct execution, is_beyond_latch),
};
const struct bind_table execution_table =
    BIND_TABLE(struct execution, noctua__execution__descriptor, execution_rows);

static const struct bind_row debt_rows[] = {
    ROW_INDEX(struct debt, epoch), ROW_NUMBER(struct debt, step, STEP_MAX - 1),
    ROW_TEXT(struct debt, eid),    ROW_MESSAGE(struct debt, zone, spec_zone_table),
    ROW_BOOL(struct debt, of_set), ROW_BOOL(struct debt, of_latch),
};
const struct bind_table debt_table = BIND_TABLE(struct debt, noctua__debt__descriptor, debt_rows);

static const struct bind_row told_rows[] = {
    ROW_NAME(struct told, receiver),
    ROW_INDEX(struct told, epoch),
    ROW_NUMBER(struct told, number, MESSAGE_LAST),
};
const struct bind_table told_table = BIND_TABLE(struct told, noctua__told__descriptor, told_rows);

static const struct bind_row record_rows[] = {
    ROW_TIME(struct runbook_record, slot_ms),
    ROW_TIME(struct runbook_record, since_ms),
    ROW_TIME(struct runbook_record, good_wall_ms),
    ROW_ANY(struct runbook_record, good),
    ROW_ANY(struct runbook_record, bad),
    ROW_TIME(struct runbook_record, begun_ms),
    ROW_TIME(struct runbook_record, moved_wall_ms),
    ROW_TIME(struct runbook_record, missed_ms),
    ROW_ANY(struct runbook_record, missed),
};
static const struct bind_table record_table =
    BIND_TABLE(struct runbook_record, noctua__runbook_record__descriptor, record_rows);

static const struct bind_row raise_rows[] = {
    ROW_INDEX(struct raise, epoch),
    ROW_TIME(struct raise, wall_ms),
    ROW_PLACES_NUMBERS(struct raise, asked, COPIES_MAX),
    ROW_PLACES_NUMBERS(struct raise, unmet, COPIES_MAX),
};
static const struct bind_table raise_table =
    BIND_TABLE(struct raise, noctua__raise__descriptor, raise_rows);

static const struct bind_row outage_record_rows[] = {
    ROW_TIME(struct outage_record, began_wall_ms),
    ROW_TIME(struct outage_record, ended_wall_ms),
    ROW_TIME(struct outage_record, writable_wall_ms),
    ROW_INDEX(struct outage_record, epoch),
    ROW_TIME(struct outage_record, ttl_ms),
    ROW_NAME_OR_NONE(struct outage_record, service),
    ROW_NAME_OR_NONE(struct outage_record, region),
    ROW_NAME_OR_NONE(struct outage_record, active),
    ROW_BOOL(struct outage_record, of_errors),
    ROW_BOOL(struct outage_record, awaits_traffic),
    ROW_BOOL(struct outage_record, was_released),
};
const struct bind_table outage_record_table =
    BIND_TABLE(struct outage_record, noctua__outage_record__descriptor, outage_record_rows);

static const struct bind_row run_tally_rows[] = {
    ROW_ANY(struct run_tally, good),
    ROW_ANY(struct run_tally, bad),
    ROW_ANY(struct run_tally, missed),
};
const struct bind_table run_tally_table =
    BIND_TABLE(struct run_tally, noctua__run_tally__descriptor, run_tally_rows);

static const struct bind_row run_day_rows[] = {
    ROW_NAME_OR_NONE(struct run_day, service),
    ROW_TIME(struct run_day, day),
    ROW_MESSAGE(struct run_day, backups, run_tally_table),
    ROW_MESSAGE(struct run_day, drills, run_tally_table),
};
const struct bind_table run_day_table =
    BIND_TABLE(struct run_day, noctua__run_day__descriptor, run_day_rows);

static const struct bind_row repairs_rows[] = {
    ROW_PLACES_NUMBERS(struct repairs, time_ms, TIME_MAX_MS),
    ROW_INDEX(struct repairs, epoch),
    ROW_TIME(struct repairs, wall_ms),
    ROW_NAME_OR_NONE(struct repairs, region),
};
static const struct bind_table repairs_table =
    BIND_TABLE(struct repairs, noctua__repairs__descriptor, repairs_rows);

static const struct bind_row started_program_rows[] = {
    ROW_INDEX(struct started_program, run),
    ROW_INDEX(struct started_program, start_index),
    ROW_NUMBER(struct started_program, step, RUN_STEP_MAX - 1),
    ROW_ANY(struct started_program, retry),
    ROW_ID(struct started_program, node_id),
};
static const struct bind_table started_program_table =
    BIND_TABLE(struct started_program, noctua__started_program__descriptor, started_program_rows);

static const struct bind_row service_rows[] = {
    ROW_NAME(struct service, name),
    ROW_BOOL(struct service, adopted),
    ROW_PLACE(struct service, active, REGION_MAX),
    ROW_INDEX(struct service, epoch),
    ROW_BOOL(struct service, half_moved),
    ROW_PLACES(struct service, opinions, opinion_row_table),
    ROW_MESSAGE(struct service, suspect, suspect_table),
    ROW_MESSAGE(struct service, execution, execution_table),
    ROW_COUNTED(struct service, debts, debt_count, debt_table),
    ROW_TIME(struct service, last_move_end_ms),
    ROW_PLACES_NUMBERS(struct service, recent_move_ms, TIME_MAX_MS),
    ROW_ANY(struct service, recent_move_next),
    ROW_PLACES_NUMBERS(struct service, unsuspect_ms, TIME_MAX_MS),
    ROW_ANY(struct service, unsuspect_next),
    ROW_TIME(struct service, longest_lease_ms),
    ROW_BOOL(struct service, released),
    ROW_COUNTED(struct service, left_out, left_out_count, left_out_table),
    ROW_INDEX(struct service, forced_epoch),
    ROW_INDEX(struct service, forced_version),
    ROW_BOOL(struct service, promoted_away),
    ROW_PLACES_NUMBERS(struct service, peaks, COPIES_MAX),
    ROW_COUNTED(struct service, told, told_count, told_table),
    ROW_PLACES(struct service, records, record_table),
    ROW_BOOL(struct service, armed),
    ROW_MESSAGE(struct service, roster, roster_table),
    ROW_PLACES_NUMBERS(struct service, back_ms, TIME_MAX_MS),
    ROW_MESSAGE(struct service, raise, raise_table),
    ROW_NAME_OR_NONE(struct service, left),
    ROW_MESSAGE(struct service, outage, outage_record_table),
    ROW_TIME(struct service, watched_wall_ms),
    ROW_BOOL(struct service, set_is_new),
    ROW_BOOL(struct service, set_fence_restored),
    ROW_MESSAGE(struct service, repairs, repairs_table),
    ROW_PLACES_NUMBERS(struct service, down_ms, TIME_MAX_MS),
    ROW_PLACES_NUMBERS(struct service, failed_start_ms, TIME_MAX_MS),
    ROW_NUMBER(struct service, writable, (UINT64_C(1) << REGION_MAX) - 1),
    ROW_MESSAGE(struct service, program, started_program_table),
    ROW_NUMBER(struct service, users_behind, UINT64_C(1) << (REGION_MAX - 1)),
};
const struct bind_table service_table =
    BIND_TABLE(struct service, noctua__service__descriptor, service_rows);

static const struct bind_row override_rows[] = {
    ROW_ENUM(struct override, kind, OVERRIDE_KIND_COUNT),
    ROW_NAME_OR_NONE(struct override, service),
    ROW_NAME_OR_NONE(struct override, region),
    ROW_TIME(struct override, until_ms),
    ROW_INDEX(struct override, index),
    ROW_TIME(struct override, wall_ms),
    ROW_TEXT(struct override, actor),
    ROW_TEXT(struct override, reason),
};
const struct bind_table override_table =
    BIND_TABLE(struct override, noctua__override__descriptor, override_rows);

static const struct bind_row client_rows[] = {
    ROW_OPAQUE(struct client, id),
    ROW_INDEX(struct client, sequence),
    ROW_NUMBER(struct client, result, CORE_ERROR_COUNT - 1),
    ROW_INDEX(struct client, index),
};
const struct bind_table client_table =
    BIND_TABLE(struct client, noctua__client__descriptor, client_rows);

static const struct bind_row event_rows[] = {
    ROW_INDEX(struct event, index),          ROW_TIME(struct event, time_ms),
    ROW_TIME(struct event, wall_ms),         ROW_ENUM(struct event, kind, EVENT_KIND_COUNT),
    ROW_NAME_OR_NONE(struct event, service), ROW_NAME_OR_NONE(struct event, region),
    ROW_NAME_OR_NONE(struct event, to),      ROW_NAME_OR_NONE(struct event, subject),
    ROW_INDEX(struct event, epoch),          ROW_ANY(struct event, value),
    ROW_TEXT(struct event, actor),           ROW_TEXT(struct event, detail),
};
const struct bind_table event_table =
    BIND_TABLE(struct event, noctua__event__descriptor, event_rows);

static const struct bind_row move_rows[] = {
    ROW_INDEX(struct move, index),
    ROW_TIME(struct move, wall_ms),
    ROW_ANY(struct move, took_ms),
    ROW_NAME_OR_NONE(struct move, service),
    ROW_NAME_OR_NONE(struct move, from),
    ROW_NAME_OR_NONE(struct move, to),
    ROW_INDEX(struct move, epoch),
    ROW_ENUM(struct move, kind, EXECUTION_KIND_COUNT),
    ROW_ENUM(struct move, result, EXECUTION_RESULT_COUNT),
    ROW_BOOL(struct move, would_have),
    ROW_TEXT(struct move, actor),
    ROW_TEXT(struct move, reason),
    ROW_PLACES(struct move, gates, gate_reading_table),
    ROW_TEXT(struct move, plan),
    ROW_ENUM(struct move, set_case, MONGO_CASE_COUNT),
    ROW_ANY(struct move, lost_ms),
    ROW_ANY(struct move, lost_writes),
    ROW_BOOL(struct move, wrote_alone),
    ROW_ENUM(struct move, ending, MOVE_ENDING_COUNT),
};
const struct bind_table move_table =
    BIND_TABLE(struct move, noctua__move_row__descriptor, move_rows);

static const struct bind_row revision_rows[] = {
    ROW_INDEX(struct spec_revision, index),
    ROW_TIME(struct spec_revision, wall_ms),
    ROW_TEXT(struct spec_revision, actor),
    ROW_TEXT(struct spec_revision, reason),
    ROW_BYTES(struct spec_revision, text, text_size, true),
};
const struct bind_table spec_revision_table =
    BIND_TABLE(struct spec_revision, noctua__spec_revision__descriptor, revision_rows);

static const struct bind_row run_step_rows[] = {
    ROW_MESSAGE(struct run_step, what, spec_run_step_table),
    ROW_ENUM(struct run_step, phase, RUN_STEP_PHASE_COUNT),
    ROW_NAME_OR_NONE(struct run_step, region),
    ROW_TIME(struct run_step, started_wall_ms),
    ROW_TIME(struct run_step, ended_wall_ms),
    ROW_TEXT(struct run_step, detail),
    ROW_ID(struct run_step, node_id),
    ROW_INDEX(struct run_step, boot),
    ROW_ANY(struct run_step, retries),
    ROW_INDEX(struct run_step, epoch),
    ROW_INDEX(struct run_step, start_index),
    ROW_BOOL(struct run_step, has_begun),
};
const struct bind_table run_step_table =
    BIND_TABLE(struct run_step, noctua__run_step__descriptor, run_step_rows);

static const struct bind_row run_rows[] = {
    ROW_INDEX(struct run, number),
    ROW_NAME_OR_NONE(struct run, service),
    ROW_NAME_OR_NONE(struct run, runbook),
    ROW_ENUM(struct run, phase, RUN_PHASE_COUNT),
    ROW_NUMBER(struct run, step, RUN_STEP_MAX - 1),
    ROW_TIME(struct run, asked_wall_ms),
    ROW_TIME(struct run, begun_wall_ms),
    ROW_TIME(struct run, ended_wall_ms),
    ROW_TEXT(struct run, actor),
    ROW_TEXT(struct run, reason),
    ROW_COUNTED(struct run, steps, step_count, run_step_table),
    ROW_TEXT(struct run, owner),
    ROW_BOOL(struct run, scheduled),
    ROW_TIME(struct run, ready_wall_ms),
    ROW_COUNTED(struct run, inputs, input_count, run_input_table),
    ROW_COUNTED(struct run, told, told_count, told_table),
    ROW_NAME_OR_NONE(struct run, from),
    ROW_NAME_OR_NONE(struct run, to),
    ROW_INDEX(struct run, epoch),
    ROW_BOOL(struct run, of_failover),
    ROW_TIME(struct run, timeout_ms),
    ROW_TIME(struct run, timed_wall_ms),
    ROW_TIME(struct run, paused_wall_ms),
    ROW_BOOL(struct run, of_undo),
};
const struct bind_table run_table = BIND_TABLE(struct run, noctua__run__descriptor, run_rows);

static const struct bind_row state_rows[] = {
    ROW_NAME_OR_NONE(struct state, cluster),
    ROW_INDEX(struct state, incarnation),
    ROW_NUMBER(struct state, feature_level, FEATURE_LEVEL_NEWEST),
    ROW_INDEX(struct state, applied_index),
    ROW_INDEX(struct state, leader_term),
    ROW_ID(struct state, leader_id),
    ROW_INDEX(struct state, leader_index),
    ROW_INDEX(struct state, tick_index),
    ROW_TIME(struct state, time_ms),
    ROW_COUNTED(struct state, nodes, node_count, node_table),
    ROW_INDEX(struct state, nodes_index),
    ROW_MESSAGE(struct state, spec, spec_table),
    ROW_INDEX(struct state, spec_index),
    ROW_INDEX(struct state, revision_count),
    ROW_FOLLOWS(struct state, services, spec.service_count, service_table),
    ROW_COUNTED(struct state, overrides, override_count, override_table),
    ROW_BOOL(struct state, halted),
    ROW_PLACES(struct state, clients, client_table),
    ROW_INDEX(struct state, client_floor),
    ROW_INDEX(struct state, event_count),
    ROW_RING(struct state, events, event_count, event_table),
    ROW_INDEX(struct state, move_count),
    ROW_RING(struct state, moves, move_count, move_table),
    ROW_PLACES(struct state, blobs, blob_table),
    ROW_RING(struct state, revisions, revision_count, spec_revision_table),
    ROW_INDEX(struct state, epoch_floor),
    ROW_COUNTED(struct state, runs, run_count, run_table),
    ROW_INDEX(struct state, outage_count),
    ROW_RING(struct state, outages, outage_count, outage_record_table),
    ROW_INDEX(struct state, run_day_count),
    ROW_RING(struct state, run_days, run_day_count, run_day_table),
};
const struct bind_table state_table =
    BIND_TABLE(struct state, noctua__state__descriptor, state_rows);
