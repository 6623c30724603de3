/* Declares the functions that detect concerns. Each row of the
 * table in concerns.c names one of these functions.
 *
 * Each such function has the type concern_test, and examines one subject: a service, a run, an
 * override (a veto, pause or maintenance), a node, or the whole group. `index` is the subject's
 * position in its array in the state, or 0 for the group. The caller has already filled in the
 * concern with the values from the table, and with its service's outlook. The function returns true
 * if the subject has that concern now, and writes the concern's text and command. It may also
 * change the values from the table, such as the alarm. */
#ifndef EXPLAIN_CONCERNS_ROWS_H
#define EXPLAIN_CONCERNS_ROWS_H

#include "explain/concern.h"
#include "explain/facts.h"
#include "explain/outlook.h"

typedef bool concern_test(const struct facts *facts, uint32_t index, struct concern *concern);

/* outage.c */
concern_test concern_blocked, concern_down, concern_approval, concern_suspect, concern_observed,
    concern_move_soon;
/* databases.c */
concern_test concern_database_roles;
/* early_raise.c */
concern_test concern_standby_raised;

/* tries.c */
concern_test concern_tried;
concern_test concern_left_raised;
/* errors.c */
concern_test concern_standby_errors;
/* group.c */
concern_test concern_no_quorum, concern_halted, concern_recovered, concern_state_damaged,
    concern_clocks, concern_certificate, concern_misconfigured, concern_few_observers,
    concern_pause_forgotten, concern_veto, concern_pause, concern_maintenance,
    concern_certificate_files, concern_older_crl, concern_broken_config, concern_restart_needed,
    concern_alarms_refused, concern_messages_refused;
/* known_outage.c */
concern_test concern_region_back;
/* Returns whether the service isn't ready only because of a region whose outage a person has
 * acknowledged with a maintenance. `failing` lists the rows of `ready` that fail. */
bool concern_outage_is_known(const struct facts *facts, uint32_t service, const char *failing);
/* Advises that maintenance. It would keep the services that are still in the region from failing
 * over, so it then names only this service. */
void concern_advise_maintenance(const struct facts *facts, uint32_t service, uint32_t region,
                                struct concern *concern);
/* moves.c */
concern_test concern_half_moved, concern_stopped, concern_step_waits, concern_moving;
/* turns.c */
concern_test concern_turn_blocked, concern_turn_approval, concern_switch_waits,
    concern_records_wait, concern_move_ended, concern_move_undone, concern_move_redirected,
    concern_store_writable;
/* targets.c */
concern_test concern_records_elsewhere, concern_records_repaired, concern_answers_elsewhere,
    concern_unsigned_records, concern_foreign_change, concern_immovable, concern_primary_elsewhere,
    concern_unwatched, concern_unprepared, concern_not_ready;
/* runs.c */
concern_test concern_run_waits, concern_run_failed, concern_run_late, concern_run_missed,
    concern_backup_missing;
/* These two are also in runs.c. concern_backup_bad detects both a late backup and one that is too
 * small. It learns from `concern->alarm` which of the two problems to look for. */
concern_test concern_backup_bad, concern_backup_unread;
/* writes.c */
concern_test concern_no_primary, concern_writes_fail, concern_apart;

#endif
