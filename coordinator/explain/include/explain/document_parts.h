/* Small pieces that the documents share. */
#ifndef EXPLAIN_DOCUMENT_PARTS_H
#define EXPLAIN_DOCUMENT_PARTS_H

#include <jansson.h>

#include "explain/documents.h"
#include "base/buffer.h"
#include "base/clock.h"

/* Takes the value over; NULL becomes null. */
void document_set(json_t *object, const char *key, json_t *value);
void document_append(json_t *array, json_t *value);
/* A string; null for NULL and "". Bytes that aren't UTF-8 (cut in a letter, say) become '?'. */
json_t *document_text(const char *text);
/* A line that was put together; null when there was no memory for all of it. */
json_t *document_line(const struct buffer *line);
json_t *document_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
json_t *document_number(uint64_t value);
/* UINT64_MAX: null. */
json_t *document_known(uint64_t value);
json_t *document_bool(bool value);
/* ISO 8601; 0: null. */
json_t *document_time(uint64_t wall_ms);
/* The region's name; null for NONE_INDEX. */
json_t *document_region(const struct state *state, uint32_t region);
const char *document_region_name(const struct state *state, uint32_t region); /* "": none */

/* A duration for people, rounded down: "420ms", "1.8s", "44s", "3m20s", "2h5m", "3d". */
#define DURATION_TEXT_SIZE 32
char *document_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]);

/* "03:07:41Z" */
char *document_clock(uint64_t wall_ms, char text[CLOCK_TEXT_SIZE]);
/* The same of a moment ahead, with its date when that is more than a day away. */
char *document_clock_or_date(const struct facts *facts, uint64_t wall_ms,
                             char text[CLOCK_TEXT_SIZE]);

/* The input for reading gates: the leader's reports of all nodes; elsewhere only this node's own
 * report. */
const struct policy_input *document_policy(const struct facts *facts, struct policy_input *nothing);

/* The leader has a report of this node that is not too old; on another node: the link is up. */
bool document_node_is_seen(const struct facts *facts, uint32_t node);
#define NODE_LEAST 3 /* with a vote, in a group: fewer can't lose one */
/* Nodes with a vote: how many there are, are seen, and are needed. */
struct quorum {
    uint32_t total, seen, need;
};
/* ... once a node (place; NONE_INDEX: none) is gone. */
struct quorum document_quorum(const struct facts *facts, uint32_t without);
/* As far as this node knows, nothing can be decided now: what it shows is old, or soon will be. */
bool document_lacks_quorum(const struct facts *facts);
/* The node's last usable report as this node has it, or NULL. */
const struct report *document_report(const struct facts *facts, uint32_t node);

/* The silent node on which the program of the run's current step may still run; NULL: there is
 * none, or the step's timeout has ended the program. */
const struct node *document_unsure_node(const struct facts *facts, const struct run *run);
/* A sentence for each step of the run whose program finds no node, or a node that lacks it. */
void document_append_program_warnings(const struct facts *facts, const struct run *run,
                                      json_t *warnings);
/* A sentence for each step `restart` of the run that would be refused in the region, by the
 * leader's last reading. False: there is no such step. */
bool document_append_restart_warnings(const struct facts *facts, const struct run *run,
                                      uint32_t region, json_t *warnings);

/* An open execution comes before everything else, unless it gives way to the failover that an open
 * suspicion leads to. */
bool document_is_moving(const struct service *service);

/* When the open window ends in a move by itself, if the window lasts window_ms: from now.
 * UINT64_MAX: not known, or not at all. */
uint64_t document_moves_in_ms(const struct facts *facts, uint32_t service,
                              const struct move_preview *preview, uint64_t window_ms);

/* Mode advise: the window was confirmed, and only a person's approval is missing. `preview` is what
 * policy would do. */
bool document_waits_for_approval(const struct facts *facts, uint32_t service,
                                 const struct move_preview *preview);

/* How long the open window is confirmed by a majority (leader) or this node's own stopwatch;
 * UINT64_MAX: not known. */
uint64_t document_confirming_ms(const struct facts *facts, uint32_t service);

/* [{gate, value, limit, result, doc}], with the number of gates that pass and of those that
 * apply. */
json_t *document_gates(const struct gate_reading gates[GATE_COUNT], uint32_t *ret_passing,
                       uint32_t *ret_total);
/* Those that may be skipped by name, as ADVICE takes them: "vetoed cooldown". Returns text. */
char *document_gate_list(uint32_t bits, char *text, size_t size);
/* The words of gates given as bits. */
json_t *document_gate_words(uint32_t bits);

/* Where a step works: "nocturnal.com", "nocturnal.com and 2 more", the fence, the service; "rs0",
 * and for a promotion in region `to` the member, by the view. */
json_t *document_step_target(const struct state *state, uint32_t service, enum step_kind kind,
                             uint32_t zone, uint32_t debt, const struct mongo_view *view,
                             uint32_t to);

#endif
