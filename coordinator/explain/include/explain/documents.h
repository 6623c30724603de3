/* What people and tools read, as JSON: one builder a document, used by /status and the client API;
 * the CLI renders its tables from these. Pure: facts in, a new reference to a JSON value out (the
 * caller's; NULL: no memory). Keys are stable: new ones may come, none changes its meaning.
 * Times are ISO 8601 UTC text where people read them (`*_at`), durations are milliseconds (`*_ms`).
 * A field without a value is null, never absent. */
/* clang-format off
 *
 * status    {cluster, leader, node, term, applied_index, wall_at, stale, age_ms,
 *           nodes {seen, total}, automation "on"|"off"|"halted", spare_observers,
 *           services [{name, owner, active, epoch, mode, state, target, lag_ms,
 *           if_active_died, suspect_region, confirming_ms, confirm_ms, verdict, rto_ms,
 *           move {epoch, kind, phase, result, from, to, step, took_ms}}],
 *           regions [{name, maintenance}],
 *           summary, level, outlook,
 *           concerns [{word, service, sentence, text, command, level, alarm, since_at}]}
 *           summary: what matters most, as a sentence. level: of that concern: now, soon or know
 *           outlook: what spare_observers means, as a sentence
 *           verdict: the group's votes on the active region. move: the open execution, else the
 *           last one; phase is also "preparing": a switchover that waits for capacity, and "raising":
 *           nothing else is left. maintenance: for every service
 *           state, the first that holds of: moving not-adopted released half-moved
 *           records-elsewhere vetoed paused blocked confirming suspect looks-down errors
 *           maintenance ok;
 *           without a quorum unknown instead of ok
 *           spare_observers: node regions that can be lost before no verdict is possible any more;
 *           -1: none is possible now
 * service   {name, owner, active, epoch, mode, home, targets [], state, half_moved,
 *           nodes [{name, region}], regions [{name, role, active, verdict,
 *           votes {down, up, degraded, unknown, need}, opinions [text by place in nodes; "silent"],
 *           worst {check, code, http_status, failing_ms}}],
 *           suspect {region, since_at, confirming_ms, confirm_ms, moves_to, moves_at, note,
 *           rejected, approved_by}, execution, overrides [], debts [], sentence, summary, level,
 *           concerns [text],
 *           mongo {name, read, primary, primary_region, config_version, config_term,
 *           config_committed, oplog_window_s, write_age_ms, write_took_ms, writes_per_s,
 *           write_trouble, writes_fail, member_total, voters, voters_answering, majority,
 *           members [{id, host, region, state, writable, lag_ms, lag_age_ms, age_ms, priority,
 *           votes, hidden, arbiter, delay_s, sync_source, version, trouble, kept_out,
 *           rollback_age_ms, silent_in_rollback}],
 *           left_out [host], imposing [host]}, null without a set; choices [command or words]}
 *           read false: nobody has read its config, members are the seeds. kept_out: without a vote
 *           since a forced reconfiguration; left_out: out of the set since one; imposing: of
 *           these, whose config would win. choices: while the
 *           set has lost its majority
 * execution {epoch, kind, phase, result, from, to, actor, reason, automatic, began_at, ended_at,
 *           took_ms, skipped [], declared_dead [host], steps [{index, name, kind, target, phase,
 *           attempts, needs [], eid, detail, trouble, started_at, ended_at, took_ms}]}
 * explain   {service, state, headline, outage, to, gates [{gate, value, limit, result, doc}], passing,
 *           failing [], evidence [index],
 *           cited [{node, boot, sequence, down, first_index, last_index, suspect_age_ms}],
 *           choices [command], execution, sent, loss, unmade_checks [text],
 *           plan (of the move asked for)}
 * plan      {service, kind, from, to, epoch {old, new}, plan, rto_ms, expected_ms, decision_ms,
 *           steps [{name, target, now, then, needs []}], gates [..], passing, total, failing [],
 *           skipped [], choices [], forced {asked, left_out [{host, region}], lag_ms,
 *           primary_age_ms, sentences [text]}, loss}
 *           expected_ms: of the steps. decision_ms: the longest time from an outage to an automatic
 *           decision, as in status; null unless the plan is a move and the mode is `auto`.
 *           forced: null unless members were declared dead.
 *           may_not: of a dry run, why the user who asks couldn't carry it out; null: he could
 *           loss {case, acked, lag_ms, age_ms, writes, text}: of the set's writes; null: nobody is
 *           promoted. acked: also what a majority acknowledged
 * ready     {service, from, to, ready, rows [{what, value, limit, result}]}
 *           result: pass, FAIL, skipped or warning
 * moved     (the answer to a move) what `plan` has, and {index, repeated, execution}
 * findings  {file, findings [{severity, line, column, message}], errors, warnings, left_out,
 *           services {added [], removed [], changed []}}
 * history   {moves [{epoch, at, service, from, to, kind, by, took_ms, case, lost, lost_ms,
 *           lost_writes, result, reason, index, gates [..], plan}], events [event]}
 *           case: what the promotion came to: there, handover, election or forced; null: nothing
 *           was promoted, and of the following nothing is said. lost: in words, what a majority had
 *           acknowledged that might be gone, as the decision reckoned it; lost_ms, lost_writes:
 *           the same in figures, null where unknown
 * event     {number, index, at, kind, service, region, to, subject, epoch, value, actor, detail,
 *           text, took_ms}
 * nodes     {nodes [{name, region, role, applied_index, behind_ms, control {reachable, total},
 *           certificate_days, version, link}], quorum {need, total}, sentence, outlook}
 * runs      {runs [run]}, the open ones first, then the newest
 * run       {number, service, runbook, phase, step, waits, actor, reason, began_at, ended_at, took_ms,
 *           steps [{index, kind, text, phase, region, detail, trouble, took_ms, usual_ms, on, node,
 *           retries, by_another}], inputs {NAME: value}, choices [command]}
 *           node: that was given the step's program. A dry run also has warnings [text]
 *           phase: running, asks, done, stopped, aborted. step: the current one, from
 *           1 on. waits: a person must do something.
 *           number null: a runbook as it would be run now. usual_ms: what the step took last time
 * report    {runbooks [{service, runbook, counts_as "run"|"backup"|"drill", schedule, next_at,
 *           good_at, good, bad}]}: when each last ended well, and how many runs did and didn't
 *           explain/report.h has its other keys
 * backup    {service, name, state "ok"|"late"|"small"|"unread"|"unknown", text, every_ms, count, key,
 *           made_at, age_ms, size_bytes, usual_size_bytes, trouble}: in `backups` of service, report
 * version   {version, cluster, node, feature_level, incarnation}
 * spec      {index, at, by, reason, text}
 * revisions {revisions [{index, at, by, reason}]}, newest first
 *
 * clang-format on */
#ifndef EXPLAIN_DOCUMENTS_H
#define EXPLAIN_DOCUMENTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "explain/facts.h"
#include "explain/preview.h"

json_t *document_status(const struct facts *facts);
json_t *document_service(const struct facts *facts, uint32_t service);
/* The open or last execution; null when there was none. */
json_t *document_execution(const struct facts *facts, uint32_t service);
/* `preview` NULL: about what policy does by itself; else about that move, refused or not. */
json_t *document_explain(const struct facts *facts, uint32_t service,
                         const struct move_preview *preview);
/* The move that readiness is about: to that region, or (NONE_INDEX) to the one that the survivors
 * would choose, or else to the first that it might. Codes as preview_move. */
enum core_error document_ready_move(const struct facts *facts, uint32_t service, uint32_t to,
                                    struct move_preview *ret);
/* Whether that could be carried out if the active region died now; *ret_ready: nothing is FAIL. */
json_t *document_ready(const struct facts *facts, const struct move_preview *preview,
                       bool *ret_ready);
/* Whether the service may move by itself, has no outage or move, and no person holds it. */
bool document_should_be_ready(const struct facts *facts, uint32_t service);
/* Whether `ready` passes, apart from a veto. Only the leader can tell. `why` gets the names of the
 * rows that fail. */
bool document_is_ready(const struct facts *facts, uint32_t service, char why[REASON_SIZE]);
json_t *document_plan(const struct facts *facts, const struct move_preview *preview);

#define HISTORY_EVENT_MAX 1024 /* rows of events a document */

struct history_query {
    const char *service; /* NULL: all */
    uint64_t epoch;      /* 0: all */
    bool with_events;
    uint32_t limit; /* moves; 0: all that are kept */
};

json_t *document_history(const struct facts *facts, const struct history_query *query);
/* number 0: all that are kept. */
json_t *document_runs(const struct facts *facts, const char *service, uint64_t number);
/* What became of each runbook; service "": of all. */
json_t *document_runbooks(const struct facts *facts, const char *service);
/* A run that hasn't been started. */
json_t *document_runbook(const struct facts *facts, const struct run *run);
json_t *document_nodes(const struct facts *facts);
json_t *document_version(const struct facts *facts);
json_t *document_spec(const struct spec_revision *revision);
json_t *document_revisions(const struct facts *facts);

/* `number` counts events from 1, ever: the newest is state->event_count. */
json_t *document_event(const struct event *event, uint64_t number);
/* The same of a kept event, with what it took: a step since it was intended, a move since it began.
 */
json_t *document_timed_event(const struct state *state, uint64_t number);
/* The kept event of that number, or NULL. */
const struct event *document_find_event(const struct state *state, uint64_t number);

/* One line for a page: the service's replica set has lost its majority, and what to type if the
 * silent members are dead. False: it has not, or none is known. */
bool document_majority_line(const struct facts *facts, uint32_t service, char *text, size_t size);

/* Lines about a service, with what to type. False: there is nothing to say. */
/* A region that took over, and doesn't run as much as the move wanted; the leader knows: */
bool document_short_of_capacity(const struct facts *facts, uint32_t service, char *text,
                                size_t size);
/* What is wrong with a zone or a set that isn't as it should be: */
#define TARGET_LINE_SIZE 512
void document_target_line(const struct facts *facts, uint32_t service,
                          const struct target_facts *target, char *text, size_t size);

/* What a person must know of the nodes' clocks, as the leader hears them: "n2's clock is 1h ahead
 * of the others': mend its NTP". "" where all is well, or this node doesn't lead. */
enum clock_trouble {
    CLOCKS_FINE,
    CLOCKS_WRONG, /* a majority agrees, some don't */
    CLOCKS_DIFFER /* no majority agrees: nothing moves by itself */
};
enum clock_trouble document_clock_line(const struct facts *facts, char *text, size_t size);

/* The word of a service's state, as in `status`. */
const char *document_service_state(const struct facts *facts, uint32_t service);
/* Value and limit of a gate as people read them: "down, votes 2", "44s", "94s (51s old)". */
#define GATE_TEXT_SIZE 64
void document_gate_value(enum gate gate, const struct gate_reading *reading,
                         char text[GATE_TEXT_SIZE]);
void document_gate_limit(enum gate gate, const struct gate_reading *reading,
                         char text[GATE_TEXT_SIZE]);

#endif
