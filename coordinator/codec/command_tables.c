/* The tables (bind/bind.h) that bind the bodies of commands to their protobuf messages. The rows
 * of a table follow the order of the fields in proto/noctua.proto. */
#include "tables.h"

#include "core/command.h"
#include "noctua.pb-c.h"

#define PLAN_STEP typeof(((struct plan *)0)->steps[0])
#define MEMBER(member) typeof(((struct command *)0)->member)

/* clang-format off */
DEFINE_TABLE(gate_reading_table, struct gate_reading, gate_reading,
    ROW_ENUM(struct gate_reading, result, GATE_RESULT_COUNT),
    ROW_ANY(struct gate_reading, value),
    ROW_ANY(struct gate_reading, limit),
    ROW_ANY(struct gate_reading, age_ms),
    ROW_ANY(struct gate_reading, age_limit_ms),
);

DEFINE_TABLE(cited_report_table, struct cited_report, cited_report,
    ROW_PLACE(struct cited_report, node, NODE_MAX), ROW_INDEX(struct cited_report, boot),
    ROW_INDEX(struct cited_report, sequence),       ROW_BOOL(struct cited_report, down),
    ROW_INDEX(struct cited_report, first_index),    ROW_INDEX(struct cited_report, last_index),
    ROW_BOOL(struct cited_report, knows_suspect),   ROW_TIME(struct cited_report, suspect_age_ms),
);

static DEFINE_TABLE(plan_step_table, PLAN_STEP, plan_step,
    ROW_NAME(PLAN_STEP, name),
    ROW_ENUM(PLAN_STEP, kind, STEP_KIND_COUNT),
    ROW_ANY(PLAN_STEP, needs),
    ROW_PLACE(PLAN_STEP, zone, TARGET_NUMBER_OF_LATCH + 1),
    ROW_PLACE(PLAN_STEP, debt, DEBT_MAX),
    ROW_BOOL(PLAN_STEP, continue_on_failure),
);

static DEFINE_TABLE(plan_table, struct plan, plan,
    ROW_COUNTED(struct plan, steps, count, plan_step_table),
);

DEFINE_TABLE(blob_table, struct blob, blob,
    ROW_BOOL(struct blob, used),
    {.name = "content",
     .kind = BIND_BYTES,
     .core = offsetof(struct blob, bytes),
     .size = BLOB_SIZE,
     .count = offsetof(struct blob, size_bytes)},
);

DEFINE_TABLE(left_out_table, struct left_out, left_out,
    ROW_TEXT(struct left_out, host),
    ROW_BYTES(struct left_out, document, size_bytes, false),
    ROW_INDEX(struct left_out, term),
    ROW_INDEX(struct left_out, known_term),
);

DEFINE_TABLE(origin_table, struct command_origin, origin,
    ROW_OPAQUE(struct command_origin, client_id),
    ROW_INDEX(struct command_origin, sequence),
    ROW_INDEX(struct command_origin, known_index),
    ROW_TEXT(struct command_origin, actor),
    ROW_ENUM(struct command_origin, role, ROLE_COUNT),
    ROW_NAME_OR_NONE(struct command_origin, owner),
    ROW_TEXT(struct command_origin, reason),
);

static DEFINE_TABLE(configured_node_table, struct configured_node, configured_node,
    ROW_ID(struct configured_node, id),
    ROW_NAME(struct configured_node, name),
    ROW_NAME_OR_NONE(struct configured_node, region),
    ROW_OPAQUE(struct configured_node, storage),
);

static DEFINE_TABLE(nodes_table, struct command_nodes, nodes_command,
    ROW_NAME(struct command_nodes, cluster),
    ROW_INDEX(struct command_nodes, incarnation),
    ROW_COUNTED(struct command_nodes, nodes, count, configured_node_table),
    ROW_INDEX(struct command_nodes, nodes_index),
);

static DEFINE_TABLE(recover_command_table, struct command_recover, recover_command,
    ROW_INDEX(struct command_recover, incarnation),
    ROW_MESSAGE(struct command_recover, node, configured_node_table),
    ROW_TIME(struct command_recover, copy_wall_ms),
    ROW_BOOL(struct command_recover, from_backup),
    ROW_BOOL(struct command_recover, has_large_epochs),
);

static DEFINE_TABLE(lower_command_table, struct command_lower, lower_command,
    ROW_INDEX(struct command_lower, spec_index),
    ROW_INDEX(struct command_lower, epoch),
    ROW_NUMBER(struct command_lower, service, SERVICE_MAX - 1),
);

static DEFINE_TABLE(superseded_command_table, struct command_superseded, superseded_command,
    ROW_INDEX(struct command_superseded, spec_index),
    ROW_NUMBER(struct command_superseded, service, SERVICE_MAX - 1),
    ROW_INDEX(struct command_superseded, incarnation),
    ROW_INDEX(struct command_superseded, epoch),
);

static DEFINE_TABLE(leader_table, MEMBER(leader), leader_command,
    ROW_ID(MEMBER(leader), id),
);

static DEFINE_TABLE(feature_table, MEMBER(feature), feature_command,
    ROW_ANY(MEMBER(feature), level),
);

static DEFINE_TABLE(opinion_command_table, struct command_opinion, opinion_command,
    ROW_ID(struct command_opinion, node_id),
    ROW_INDEX(struct command_opinion, boot),
    ROW_INDEX(struct command_opinion, sequence),
    ROW_NUMBER(struct command_opinion, service, SERVICE_MAX - 1),
    ROW_NUMBER(struct command_opinion, region, REGION_MAX - 1),
    ROW_ENUM(struct command_opinion, value, OPINION_VALUE_COUNT),
    ROW_INDEX(struct command_opinion, spec_index),
    ROW_ENUM(struct command_opinion, errors, OPINION_ERRORS_COUNT),
    ROW_BOOL(struct command_opinion, is_better),
    ROW_ANY(struct command_opinion, failing_ms),
    ROW_BOOL(struct command_opinion, began_unseen),
);

static DEFINE_TABLE(expire_table, struct command_expire, expire_command,
    ROW_ID(struct command_expire, node_id),
    ROW_INDEX(struct command_expire, boot),
    ROW_INDEX(struct command_expire, sequence),
);

static DEFINE_TABLE(tick_table, struct command_tick, tick_command,
    ROW_COUNTED_NUMBERS(struct command_tick, clock_ms, count, TIME_MAX_MS),
);

static DEFINE_TABLE(suspect_command_table, MEMBER(suspect), suspect_command,
    ROW_NUMBER(MEMBER(suspect), service, SERVICE_MAX - 1),
    ROW_NUMBER(MEMBER(suspect), region, REGION_MAX - 1),
);

static DEFINE_TABLE(database_finding_table, struct database_finding, database_finding,
    ROW_ENUM(struct database_finding, role, DATABASE_ROLE_COUNT),
    ROW_BOOL(struct database_finding, has_obstacle),
    ROW_BOOL(struct database_finding, can_hand_over),
    ROW_ANY(struct database_finding, lag_ms),
    ROW_ANY(struct database_finding, lag_age_ms),
);

static DEFINE_TABLE(note_table, struct command_note, note_command,
    ROW_NUMBER(struct command_note, service, SERVICE_MAX - 1),
    ROW_INDEX(struct command_note, suspect_index),
    ROW_ENUM(struct command_note, note, SUSPECT_NOTE_COUNT),
    ROW_PLACE(struct command_note, to, REGION_MAX),
    ROW_NUMBER(struct command_note, failing_gates, GATE_BITS),
    ROW_PLACES(struct command_note, gates, gate_reading_table),
    ROW_MESSAGE(struct command_note, mongo, mongo_view_table),
);

static DEFINE_TABLE(decide_table, struct command_decide, decide_command,
    ROW_NUMBER(struct command_decide, service, SERVICE_MAX - 1),
    ROW_NUMBER(struct command_decide, from, REGION_MAX - 1),
    ROW_NUMBER(struct command_decide, to, REGION_MAX - 1),
    ROW_INDEX(struct command_decide, suspect_index),
    ROW_INDEX(struct command_decide, spec_index),
    ROW_INDEX(struct command_decide, epoch),
    ROW_INDEX(struct command_decide, tick_index),
    ROW_COUNTED(struct command_decide, cited, cited_count, cited_report_table),
    ROW_PLACES(struct command_decide, gates, gate_reading_table),
    ROW_MESSAGE(struct command_decide, plan, plan_table),
    ROW_MESSAGE(struct command_decide, mongo, mongo_view_table),
    ROW_PLACES(struct command_decide, databases, database_finding_table),
);

static DEFINE_TABLE(step_command_table, struct command_step, step_command,
    ROW_NUMBER(struct command_step, service, SERVICE_MAX - 1),
    ROW_INDEX(struct command_step, epoch),
    ROW_NUMBER(struct command_step, step, STEP_MAX - 1),
    ROW_ANY(struct command_step, attempt),
    ROW_TIME(struct command_step, begin_age_ms),
    ROW_ENUM(struct command_step, outcome, STEP_PHASE_COUNT),
    ROW_TEXT(struct command_step, fence),
    ROW_TEXT(struct command_step, change_id),
    ROW_MARKED_TEXT(struct command_step, detail),
    ROW_MESSAGE(struct command_step, before, blob_table),
    ROW_MESSAGE(struct command_step, after, blob_table),
    ROW_COUNTED(struct command_step, left_out, left_out_count, left_out_table),
    ROW_INDEX(struct command_step, forced_version),
    ROW_ENUM(struct command_step, cause, STEP_CAUSE_COUNT),
    ROW_OWN_LENGTH(struct command_step, detail),
);

static DEFINE_TABLE(halt_table, MEMBER(halt), halt_command,
    ROW_INDEX(MEMBER(halt), index),
    ROW_ID(MEMBER(halt), node_id),
);

static DEFINE_TABLE(move_command_table, struct command_move, move_command,
    ROW_NAME(struct command_move, service),
    ROW_NAME_OR_NONE(struct command_move, to),
    ROW_ENUM(struct command_move, kind, EXECUTION_KIND_COUNT),
    ROW_INDEX(struct command_move, spec_index),
    ROW_INDEX(struct command_move, epoch),
    ROW_NUMBER(struct command_move, skipped_gates, GATE_BITS),
    ROW_PLACES(struct command_move, gates, gate_reading_table),
    ROW_MESSAGE(struct command_move, plan, plan_table),
    ROW_MESSAGE(struct command_move, mongo, mongo_view_table),
    ROW_BOOL(struct command_move, overrules),
    ROW_PLACES(struct command_move, databases, database_finding_table),
);

static DEFINE_TABLE(override_command_table, struct command_override, override_command,
    ROW_ENUM(struct command_override, kind, OVERRIDE_KIND_COUNT),
    ROW_NAME_OR_NONE(struct command_override, service),
    ROW_NAME_OR_NONE(struct command_override, region),
    ROW_TIME(struct command_override, until_ms),
);

static DEFINE_TABLE(choice_table, struct command_choice, choice_command,
    ROW_NAME(struct command_choice, service),
    ROW_INDEX(struct command_choice, epoch),
    ROW_NAME_OR_NONE(struct command_choice, to),
    ROW_NAME_OR_NONE(struct command_choice, step),
);

static DEFINE_TABLE(peak_table, struct command_peak, peak_command,
    ROW_NUMBER(struct command_peak, service, SERVICE_MAX - 1),
    ROW_NUMBER(struct command_peak, capacity, CAPACITY_MAX - 1),
    ROW_NUMBER(struct command_peak, copies, COPIES_MAX),
    ROW_INDEX(struct command_peak, spec_index),
);

static DEFINE_TABLE(told_command_table, struct command_told, told_command,
    ROW_NAME(struct command_told, service),
    ROW_MESSAGE(struct command_told, told, told_table),
    ROW_INDEX(struct command_told, run),
);

DEFINE_TABLE(run_input_table, struct run_input, run_input,
    ROW_NAME(struct run_input, name),
    ROW_TEXT(struct run_input, value),
);

static DEFINE_TABLE(run_command_table, struct command_run, run_command,
    ROW_NAME(struct command_run, service),
    ROW_NAME(struct command_run, runbook),
    ROW_INDEX(struct command_run, spec_index),
    ROW_TIME(struct command_run, hold_until_ms),
    ROW_COUNTED(struct command_run, inputs, input_count, run_input_table),
);

static DEFINE_TABLE(run_choice_table, struct command_run_choice, run_choice_command,
    ROW_INDEX(struct command_run_choice, number),
    ROW_NUMBER(struct command_run_choice, step, RUN_STEP_MAX - 1),
    ROW_ENUM(struct command_run_choice, choice, RUN_CHOICE_COUNT),
    ROW_ID(struct command_run_choice, dead_node_id),
);

static DEFINE_TABLE(run_step_command_table, struct command_run_step, run_step_command,
    ROW_INDEX(struct command_run_step, number),
    ROW_NUMBER(struct command_run_step, step, RUN_STEP_MAX - 1),
    ROW_ENUM(struct command_run_step, phase, RUN_STEP_PHASE_COUNT),
    ROW_MARKED_TEXT(struct command_run_step, detail),
    ROW_ID(struct command_run_step, node_id),
    ROW_INDEX(struct command_run_step, boot),
    ROW_MESSAGE(struct command_run_step, move, move_command_table),
    ROW_BOOL(struct command_run_step, has_begun),
    ROW_OWN_LENGTH(struct command_run_step, detail),
);

static DEFINE_TABLE(slot_table, struct command_slot, slot_command,
    ROW_NAME(struct command_slot, service),
    ROW_NAME(struct command_slot, runbook),
    ROW_INDEX(struct command_slot, spec_index),
    ROW_TIME(struct command_slot, slot_ms),
    ROW_ENUM(struct command_slot, choice, SLOT_CHOICE_COUNT),
    ROW_TIME(struct command_slot, hold_until_ms),
    ROW_BOOL(struct command_slot, after_move),
);

static DEFINE_TABLE(roster_member_table, struct roster_member, roster_member,
    ROW_PLACES_TEXTS(struct roster_member, horizons),
    ROW_TEXT(struct roster_member, tag),
    ROW_BOOL(struct roster_member, electable),
);

DEFINE_TABLE(roster_table, struct roster, roster,
    ROW_TEXT(struct roster, set_name),
    ROW_TEXT(struct roster, auth_source),
    ROW_PLACES_TEXTS(struct roster, hosts),
    ROW_PLACES(struct roster, members, roster_member_table),
);

static DEFINE_TABLE(roster_command_table, struct command_roster, roster_command,
    ROW_NUMBER(struct command_roster, service, SERVICE_MAX - 1),
    ROW_INDEX(struct command_roster, spec_index),
    ROW_MESSAGE(struct command_roster, roster, roster_table),
);

static DEFINE_TABLE(ruling_command_table, struct command_ruling, ruling_command,
    ROW_INDEX(struct command_ruling, spec_index),
    ROW_INDEX(struct command_ruling, epoch),
    ROW_NUMBER(struct command_ruling, service, SERVICE_MAX - 1),
    ROW_MESSAGE(struct command_ruling, ruling, ruling_table),
);

static DEFINE_TABLE(raise_command_table, struct command_raise, raise_command,
    ROW_INDEX(struct command_raise, suspect_index),
    ROW_NUMBER(struct command_raise, service, SERVICE_MAX - 1),
    ROW_NUMBER(struct command_raise, region, REGION_MAX - 1),
);

static DEFINE_TABLE(repair_command_table, struct command_repair, repair_command,
    ROW_INDEX(struct command_repair, spec_index),
    ROW_INDEX(struct command_repair, epoch),
    ROW_INDEX(struct command_repair, tick_index),
    ROW_NUMBER(struct command_repair, service, SERVICE_MAX - 1),
    ROW_NUMBER(struct command_repair, region, REGION_MAX - 1),
    ROW_NUMBER(struct command_repair, zones, (1u << ZONE_MAX) - 1),
);

DEFINE_TABLE(outage_notes_table, struct outage_notes, outage_notes,
    ROW_TEXT(struct outage_notes, check),
    ROW_TEXT(struct outage_notes, check_code),
    ROW_TEXT(struct outage_notes, held_step),
    ROW_TEXT(struct outage_notes, held_error),
    ROW_TIME(struct outage_notes, held_ms),
    ROW_TEXT(struct outage_notes, unserved),
    ROW_ENUM(struct outage_notes, url, OUTAGE_URL_COUNT),
);

static DEFINE_TABLE(outage_command_table, struct command_outage, outage_command,
    ROW_INDEX(struct command_outage, spec_index),
    ROW_INDEX(struct command_outage, epoch),
    ROW_TIME(struct command_outage, began_wall_ms),
    ROW_NUMBER(struct command_outage, service, SERVICE_MAX - 1),
    ROW_NUMBER(struct command_outage, active, REGION_MAX - 1),
    ROW_MESSAGE(struct command_outage, notes, outage_notes_table),
    ROW_ENUM(struct command_outage, proof, OUTAGE_PROOF_COUNT),
    ROW_TIME(struct command_outage, served_wall_ms),
    ROW_TIME(struct command_outage, quorum_wall_ms),
);
/* clang-format on */

static const struct bind_table empty_table = {
    .descriptor = &noctua__empty_command__descriptor,
};

const struct bind_table *command_table(unsigned kind) {
    static const struct bind_table *const tables[COMMAND_KIND_END] = {
#define X(number, NAME, word, role, apply, body) [number] = (body),
#include "core/commands.def"
#undef X
    };
    return kind < COMMAND_KIND_END ? tables[kind] : NULL;
}
