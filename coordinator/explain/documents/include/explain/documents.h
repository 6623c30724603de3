/* The JSON documents that people and tools read. The HTTP port and the operators' API serve them,
 * and noctuactl draws its tables from them. Each builder is a pure function of the facts. It
 * returns a new reference that the caller owns, or NULL if memory ran out.
 *
 * Keys are stable: new keys may be added, but no key changes its meaning. Times (`*_at`) are ISO
 * 8601 text in UTC, and durations (`*_ms`) are milliseconds. A field without a value is null, never
 * absent. The next comment lists the keys of each document. */
/* clang-format off
 *
 * status    {cluster, leader, node, term, applied_index, wall_at, stale, age_ms,
 *           nodes {seen, total}, automation "on"|"off"|"halted", spare_observers,
 *           services [{name, owner, active, epoch, mode, state, target, lag_ms,
 *           if_active_died, next {action, obstacle, obstacle_text, in_ms, faults},
 *           suspect_region, confirming_ms,
 *           confirm_ms, verdict, rto_ms, served {in_ms, text, parts [{part, ms}], on_top [part]},
 *           move {epoch, kind, phase, result, from, to, step, took_ms}}],
 *           regions [{name, maintenance}],
 *           summary, summary_parts {statement, purpose, command}, level, outlook,
 *           concerns [{word, service, sentence, sentence_parts {..}, text, command, level, alarm,
 *           since_at}]}
 *           summary: the last failover, and the most urgent concern, as sentences.
 *           level: that concern's level (now, soon or know); null if all is well
 *           served: the time until the last user is served in the new region (explain/promises.h);
 *           null if the service would stay, or if its move can't go on
 *           faults: the rows of `ready` for which the move would begin, but fail; `served` is null
 *           outlook: the value of spare_observers (see below), explained in a sentence
 *           verdict: the group's votes on the active region. move: the open execution, or else the
 *           last one. Its phase may also be "preparing" (a switchover waits for capacity) or
 *           "raising" (all that is left is to scale the destination up).
 *           maintenance: the region is in maintenance for every service
 *           state is the first of these that applies: moving not-adopted released half-moved
 *           records-elsewhere vetoed paused blocked confirming suspect looks-down errors
 *           maintenance ok;
 *           without a quorum, "unknown" replaces "ok"
 *           spare_observers: how many regions with nodes can be lost while a verdict remains
 *           possible; -1 if no verdict is possible now
 * service   {name, owner, active, epoch, mode, home, targets [], state, half_moved,
 *           nodes [{name, region}], regions [{name, role, active, verdict,
 *           votes {down, up, degraded, unknown, need}, opinions [text or "silent" for each node],
 *           worst {check, code, http_status, failing_ms}}],
 *           suspect {region, since_at, confirming_ms, confirm_ms, moves_to, moves_at, note,
 *           rejected, approved_by}, execution, overrides [], debts [], sentence, summary, level,
 *           concerns [text],
 *           users {result "served"|"not-served"|"not-verified"|"pending", text, age_ms}, null
 *           without `public_url`;
 *           mongo {name, read, primary, primary_region, config_version, config_term,
 *           config_committed, oplog_window_s, write_age_ms, write_took_ms, writes_per_s,
 *           write_trouble, writes_fail, member_total, voters, voters_answering, majority,
 *           members [{id, host, region, state, writable, lag_ms, lag_age_ms, age_ms, priority,
 *           votes, hidden, arbiter, delay_s, sync_source, version, trouble, kept_out,
 *           rollback_age_ms, silent_in_rollback}],
 *           left_out [host], imposing [host]}, null without a replica set;
 *           choices [command or words], choice_parts [{words, command}]}
 *           read: false if no node has read the set's config; `members` then lists the hosts
 *           of the spec's `uri`.
 *           kept_out: the member has had no vote since a forced reconfiguration.
 *           left_out: the hosts that a forced reconfiguration removed from the set.
 *           imposing: those hosts of left_out whose old config would replace the set's config
 *           if they came back.
 *           choices: what a person can do while the set has lost its majority
 * execution {epoch, kind, phase, result, from, to, actor, reason, automatic, began_at, ended_at,
 *           took_ms, skipped [], declared_dead [host], steps [{index, name, kind, target, phase,
 *           attempts, needs [], eid, detail, trouble, started_at, ended_at, took_ms}]}
 * explain   {service, state, headline, outage, to, gates [{gate, value, limit, result, doc}], passing,
 *           failing [], evidence [index],
 *           cited [{node, boot, sequence, down, first_index, last_index, suspect_age_ms}],
 *           choices [command], choice_parts [..], execution, sent, loss, unmade_checks [text],
 *           plan (of the move asked for)}
 * plan      {service, kind, from, to, epoch {old, new}, plan, rto_ms, expected_ms, decision_ms,
 *           steps [{name, target, now, then, needs []}], gates [..], passing, total, failing [],
 *           skipped [], choices [], forced {asked, left_out [{host, region}], lag_ms,
 *           primary_age_ms, sentences [text]}, loss, served {..}, served_after_outage {..}}
 *           served: as in status, from the beginning of the move; null unless the plan is a move.
 *           served_after_outage: as in status, while the mode is `auto` and all is calm.
 *           expected_ms: how long the steps should take.
 *           decision_ms: the longest time from an outage to an automatic decision, as in status;
 *           null unless the plan is a move and the mode is `auto`.
 *           forced: null unless members were declared dead.
 *           may_not: in a dry run, why the user may not carry the plan out; null if the user may
 *           loss {case, acked, lag_ms, age_ms, writes, text}: the writes that may be lost; null if
 *           no member is promoted. acked: even writes that a majority acknowledged may be lost
 * ready     {service, from, to, ready, reading, probing, rows [{what, value, limit, result}]}
 *           result: pass, FAIL, skipped or warning
 *           reading: the leader is about to read a target for which a row fails
 *           probing: rows fail only because first probes, and perhaps readings, are missing
 * moved     (the answer to a move) the keys of `plan`, and {index, repeated, execution}
 * findings  {file, findings [{severity, line, column, message}], errors, warnings, left_out,
 *           services {added [], removed [], changed []}}
 * history   {moves [{epoch, at, service, from, to, kind, by, took_ms, case, lost, lost_ms,
 *           lost_writes, result, reason, index, gates [..], plan}], events [event],
 *           damage [event]}
 *           damage: the last events about wrong states of nodes.
 *           case: the kind of promotion: there, handover, election or forced. If nothing
 *           was promoted, case is null, and lost, lost_ms and lost_writes mean nothing.
 *           lost: in words, which writes that a majority had acknowledged may be gone, as
 *           estimated at the decision. lost_ms, lost_writes: the same in figures, or null
 * event     {number, index, at, kind, service, region, to, subject, epoch, value, actor, detail,
 *           text, took_ms}
 * nodes     {nodes [{name, region, role, applied_index, behind_ms, control {reachable, total},
 *           certificate_days, version, disk_is_full, start_obstacle, link}],
 *   quorum {need, total}, sentence,
 *           outlook}
 * runs      {runs [run]}, the open ones first, then the newest
 * run       {number, service, runbook, phase, step, waits, actor, reason, began_at, ended_at, took_ms,
 *           steps [{index, kind, text, phase, region, detail, trouble, took_ms, usual_ms, on, node,
 *           retries, by_another}], inputs {NAME: value}, choices [command]}
 *           node: the node that was told to run the step's program.
 *           A dry run also has warnings [text]
 *           phase: running, asks, done, stopped, aborted. step: the current step, counted
 *           from 1. waits: a person must do something.
 *           number: null for a run that hasn't been started.
 *           usual_ms: how long the step took last time
 * report    {runbooks [{service, runbook, counts_as "run"|"backup"|"drill", schedule, next_at,
 *           good_at, good, bad}]}: when each runbook last succeeded, and how many of its runs
 *           succeeded and failed.
 *           explain/report.h lists the other keys of `noctuactl report`
 * backup    {service, name, state "ok"|"late"|"small"|"unread"|"unknown", text, every_ms, at,
 *           count, key, made_at, age_ms, size_bytes, usual_size_bytes, trouble, warning}:
 *           a row of `backups` in the documents `service` and `report`
 * version   {version, cluster, node, feature_level, incarnation}
 *           incarnation: a number that is higher each time that the group is made anew
 * spec      {index, at, by, reason, text}
 * revisions {revisions [{index, at, by, reason}]}, newest first
 *
 * clang-format on */
#ifndef EXPLAIN_DOCUMENTS_H
#define EXPLAIN_DOCUMENTS_H

#include <jansson.h>
#include <stdint.h>

#include "base/advice.h"
#include "explain/facts.h"
#include "explain/preview.h"

json_t *document_status(const struct facts *facts);
json_t *document_service(const struct facts *facts, uint32_t service);
json_t *document_override(const struct override *override);
/* Describes the service's open execution, or else its last one. JSON null if there was none. */
json_t *document_execution(const struct facts *facts, uint32_t service);
/* Builds the output of `noctuactl explain` for the move in `preview`, even if a gate would refuse
 * that move. If `preview` is NULL, the output explains what Noctua is doing, or would do,
 * automatically. */
json_t *document_explain(const struct facts *facts, uint32_t service,
                         const struct move_preview *preview);
json_t *document_plan(const struct facts *facts, const struct move_preview *preview);

#define HISTORY_EVENT_MAX 1024 /* the most events in one document */

struct history_query {
    const char *service; /* NULL for all services */
    uint64_t epoch;      /* 0 for all epochs */
    bool with_events;
    uint32_t limit; /* the most moves to list; 0 for all that the state keeps */
};

json_t *document_history(const struct facts *facts, const struct history_query *query);
/* Lists the runbook run with this number, or all runs that the state still keeps if `number` is 0.
 * An empty `service` stands for all services. */
json_t *document_runs(const struct facts *facts, const char *service, uint64_t number);
/* Sums up the past runs of each runbook. An empty `service` stands for all services. */
json_t *document_runbooks(const struct facts *facts, const char *service);
/* Builds the output of a dry run of a runbook. It describes `run`, which hasn't been started, and
 * warns of the problems that the run would meet. */
json_t *document_runbook(const struct facts *facts, const struct run *run);
json_t *document_nodes(const struct facts *facts);
json_t *document_version(const struct facts *facts);
json_t *document_spec(const struct spec_revision *revision);
json_t *document_revisions(const struct facts *facts);

/* Describes an event. Events are numbered from 1 over the group's whole life, so the newest has the
 * number state->event_count. */
json_t *document_event(const struct event *event, uint64_t number);
/* Describes the event with this number like document_event, and adds the key "took_ms". The state
 * must still have the event. If the event is the end of a step, "took_ms" is the time since the
 * step's INTENT entry. If it is the end of a move, "took_ms" is the time since the move was
 * decided. */
json_t *document_timed_event(const struct state *state, uint64_t number);

#endif
