/* The tests and texts behind the rows of concerns.c.
 *
 * Each function judges one subject: a service, a run, an override or a node, by its place; the
 * group's place is 0. The concern arrives filled from its row. The function returns whether the
 * concern holds, writes its text and command, and may change what the row has said. */
#ifndef EXPLAIN_CONCERNS_ROWS_H
#define EXPLAIN_CONCERNS_ROWS_H

#include "explain/concerns.h"

#define STEP_LATE_MS 30000 /* for the yes of a step's target */

typedef bool concern_test(const struct facts *facts, uint32_t place, struct concern *concern);

/* outage.c */
concern_test concern_blocked, concern_down, concern_approval, concern_suspect, concern_observed;
/* errors.c */
concern_test concern_errors, concern_standby_errors;
/* group.c */
concern_test concern_no_quorum, concern_halted, concern_clocks_differ, concern_clock_wrong,
    concern_certificate, concern_few_observers, concern_pause_forgotten, concern_veto,
    concern_pause, concern_maintenance;
/* moves.c */
concern_test concern_half_moved, concern_stopped, concern_step_waits, concern_moving,
    concern_capacity;
/* turns.c */
concern_test concern_turn_blocked, concern_turn_approval, concern_switch_waits,
    concern_records_wait, concern_move_ended, concern_move_undone, concern_move_redirected,
    concern_store_writable;
/* targets.c */
concern_test concern_records_elsewhere, concern_records_repaired, concern_answers_elsewhere,
    concern_foreign_change, concern_immovable, concern_primary_elsewhere, concern_unwatched,
    concern_unprepared, concern_not_ready;
/* runs.c */
concern_test concern_run_waits, concern_run_failed, concern_run_late, concern_run_missed,
    concern_backup_missing;
/* backups.c; the alarm of the row says what is bad */
concern_test concern_backup_bad, concern_backup_unread;
/* writes.c */
concern_test concern_no_primary, concern_writes_fail;

/* Appends to one of a concern's texts; what doesn't fit is left out. */
void concern_say(char text[CONCERN_TEXT_SIZE], const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* command: by ADVICE. */
void concern_advise(struct concern *concern, const char *command);
/* Appends "WORDS. PURPOSE: COMMAND" to the concern's sentence. */
void concern_end_sentence(struct concern *concern, const char *words, const char *purpose);
/* Takes text and command from a line that ends with its command: "epoch 8 stopped; noctuactl ...".
 */
void concern_take_line(struct concern *concern, const char *line);

/* Text, sentence and command for an outage, whichever row it belongs to. */
struct outage;
void concern_describe_outage(const struct facts *facts, const struct outage *outage,
                             struct concern *concern);

/* Whether the leader has read each of the service's zones, and its replica set, in this epoch. */
bool concern_targets_are_read(const struct facts *facts, uint32_t service);
/* Whether the last reading of each zone, of the replica set and of the latch has succeeded. */
bool concern_targets_are_readable(const struct facts *facts, uint32_t service);

#endif
