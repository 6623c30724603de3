/* The tables (bind/bind.h) that are used outside the file that defines them, by the codec or its
 * tests. Each binds a message of proto/noctua.proto to a struct of core. */
#ifndef CODEC_TABLES_H
#define CODEC_TABLES_H

#include "bind/bind.h"

#define GATE_BITS ((UINT64_C(1) << GATE_COUNT) - 1) /* the bitmask of all gates */

/* spec_tables.c */
extern const struct bind_table spec_service_table;
extern const struct bind_table spec_zone_table;
extern const struct bind_table spec_run_step_table;
extern const struct bind_table spec_table;

/* ruling_tables.c */
extern const struct bind_table ruling_table;

/* command_tables.c */
extern const struct bind_table gate_reading_table;
extern const struct bind_table cited_report_table;
extern const struct bind_table blob_table;
extern const struct bind_table left_out_table;
extern const struct bind_table roster_table;
extern const struct bind_table origin_table;
extern const struct bind_table run_input_table;
extern const struct bind_table outage_notes_table;
/* Returns the table for the body of this kind of command, which is a member of the union in
 * struct command. Returns NULL for an unknown kind, and for SPEC, which command_codec.c encodes
 * by hand. */
const struct bind_table *command_table(unsigned kind);

/* state_tables.c */
extern const struct bind_table service_table;
extern const struct bind_table override_table;
extern const struct bind_table execution_table;
extern const struct bind_table event_table;
extern const struct bind_table told_table;
extern const struct bind_table state_table;

/* report_codec.c */
extern const struct bind_table mongo_member_table;
extern const struct bind_table report_head_table;
extern const struct bind_table report_window_table;
extern const struct bind_table report_opinion_table;
extern const struct bind_table mongo_facts_table;
extern const struct bind_table mongo_view_table;

/* lease_codec.c */
extern const struct bind_table lease_answer_table;

#endif
