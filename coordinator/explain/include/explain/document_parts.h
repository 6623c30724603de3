/* Helpers shared by the functions that build Noctua's JSON documents (explain/documents.h):
 * constructors of JSON values, formats for times and durations, and common questions about nodes,
 * the confirm window and gates. They are implemented in explain/documents/. */
#ifndef EXPLAIN_DOCUMENT_PARTS_H
#define EXPLAIN_DOCUMENT_PARTS_H

#include <jansson.h>
#include <stdarg.h>

#include "explain/documents.h"
#include "base/buffer.h"
#include "base/clock.h"

/* These two functions take over the reference to `value`. NULL is stored as JSON null. */
void document_set(json_t *object, const char *key, json_t *value);
void document_append(json_t *array, json_t *value);
/* Returns a JSON string, or null for NULL and "". Bytes that aren't valid UTF-8, such as a
 * character that was cut in half, become '?'. */
json_t *document_text(const char *text);
/* Returns the buffer's text as a JSON string, or NULL if the buffer ran out of memory. Frees the
 * buffer's memory, and leaves the buffer empty and ready for the next text. */
json_t *document_take_line(struct buffer *line);
/* Appends a choice with a command to the array `choices`. `words` says what the command is for, or
 * is "". A choice without a command is appended as a plain string. */
void document_offer(json_t *choices, const char *words, const char *command);
/* Stores the array `choices` (advice for a person, see document_offer) in `object` in two forms,
 * and releases the array. Under the key `choices`, each choice is one line of text. Under
 * `choice_parts`, its words and its command are separate. Both keys are null if `choices` isn't an
 * array. */
void document_set_choices(json_t *object, json_t *choices);
json_t *document_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
json_t *document_vformat(const char *format, va_list arguments)
    __attribute__((format(printf, 1, 0)));
json_t *document_number(uint64_t value);
/* Like document_number, but UINT64_MAX means "unknown" and becomes null. */
json_t *document_known(uint64_t value);
/* Like document_number, but 0 means "none" and becomes null. */
json_t *document_nonzero(uint64_t value);
/* Like document_number if `is_known` is true. Otherwise returns null. */
json_t *document_number_if(bool is_known, uint64_t value);
json_t *document_bool(bool value);
/* Returns the time as ISO 8601 text, or null for 0. */
json_t *document_time(uint64_t wall_ms);
/* Returns the region's name, or null for NONE_INDEX. */
json_t *document_region(const struct state *state, uint32_t region);
/* Returns the region's name, or "" for NONE_INDEX. */
const char *document_region_name(const struct state *state, uint32_t region);

/* Appends the names of the nodes in the bit mask `nodes` to `line`: "n2, n3". */
void document_list_nodes(const struct state *state, uint32_t nodes, struct buffer *line);

/* Returns to_ms - from_ms, or 0 if that would be negative, as when two clocks disagree. */
static inline uint64_t elapsed_ms(uint64_t from_ms, uint64_t to_ms) {
    return to_ms > from_ms ? to_ms - from_ms : 0;
}

/* Returns whether less than `within_ms` has passed since `wall_ms`, a time taken from a leader's
 * clock. Returns false if `wall_ms` is far ahead of this node's clock. One of the two clocks is
 * then wrong, and the event may have happened long ago. */
static inline bool is_recent(const struct facts *facts, uint64_t wall_ms, uint64_t within_ms) {
    return facts->wall_ms < wall_ms + within_ms && wall_ms <= facts->wall_ms + CLOCK_SPREAD_MAX_MS;
}

/* Formats a duration for people, rounded down: "420ms", "1.8s", "44s", "3m20s", "2h5m", "3d". */
#define DURATION_TEXT_SIZE 32
char *document_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]);

/* Formats the time of day in UTC: "03:07:41Z". */
char *document_clock(uint64_t wall_ms, char text[CLOCK_TEXT_SIZE]);
/* Like document_clock for a future time, but includes the date if that is a day or more away. */
char *document_clock_or_date(const struct facts *facts, uint64_t wall_ms,
                             char text[CLOCK_TEXT_SIZE]);

/* Returns the input that core/policy.h needs to evaluate gates. On the leader that is
 * facts->policy, which has the reports of all nodes. On another node, the function puts this node's
 * own report into the caller's buffer `own_input`, and returns that buffer. */
const struct policy_input *document_policy_input(const struct facts *facts,
                                                 struct policy_input *own_input);

/* Returns whether this node hears from `node`. On the leader, that means that it has a recent
 * report from `node`. On other nodes, it means that the link to `node` is up. */
bool document_node_is_seen(const struct facts *facts, uint32_t node);
#define NODE_LEAST 3 /* a group with fewer voters can't survive the loss of one */
/* How many voting nodes there are, how many of them this node hears from, and how many a quorum
 * needs. */
struct quorum {
    uint32_t total, seen, need;
};
/* Counts the voters as if the node `without` had been removed. Pass NONE_INDEX to count all. */
struct quorum document_quorum(const struct facts *facts, uint32_t without);
/* Returns whether, as far as this node knows, the group has no quorum and so can't decide anything.
 * The state that this node shows is then out of date, or soon will be. */
bool document_lacks_quorum(const struct facts *facts);
/* Returns the last report of `node`, or NULL if this node has none or it has expired. */
const struct report *document_node_report(const struct facts *facts, uint32_t node);
/* Like document_node_report, but also returns NULL if the report was made under another spec than
 * the current one. Its indexes of services and regions would then mean something else. */
const struct report *document_current_report(const struct facts *facts, uint32_t node);

/* Returns the leader's last reading of a zone, of the latch if `zone` is LATCH_NAME, or of the
 * replica set if `zone` is NULL. On other nodes, its `result` is TARGET_NOT_READ. */
struct target_facts document_read_target(const struct facts *facts, uint32_t service,
                                         const char *zone);

/* Returns the node that was told to run the program of the run's current step, if that node has
 * fallen silent and may still be running the program. Returns NULL if there is no such node, or if
 * the step's timeout must have ended the program by now. */
const struct node *document_unsure_node(const struct facts *facts, const struct run *run);
/* Appends a warning for each program of the run that no node could run, or that some node lacks. */
void document_append_program_warnings(const struct facts *facts, const struct run *run,
                                      json_t *warnings);
/* Appends a warning for each `restart` step of the run that would be refused in `region`. It judges
 * by the leader's last reading of the capacity that the step restarts. Returns whether it appended
 * any warning. */
bool document_append_restart_warnings(const struct facts *facts, const struct run *run,
                                      uint32_t region, json_t *warnings);

/* Returns whether the service's state should be shown as "moving". That is so whenever the service
 * has an open execution, with one exception: the active region is under suspicion, and a failover
 * would be allowed to replace the execution. */
bool document_is_moving(const struct service *service);

/* Returns the time from now until the service's open confirm window ends and the automatic move in
 * `preview` is decided. `window_ms` is the window's whole length. Returns UINT64_MAX if the time is
 * unknown, or if no move will follow. */
uint64_t document_moves_in_ms(const struct facts *facts, uint32_t service,
                              const struct move_preview *preview, uint64_t window_ms);

/* Returns whether, in mode advise, the outage is confirmed and only a person's approval is missing.
 * `preview` is the move that the policy would make. */
bool document_waits_for_approval(const struct facts *facts, uint32_t service,
                                 const struct move_preview *preview);

/* Returns how long the service's confirm window has been open, or UINT64_MAX if that is unknown.
 * The leader returns the time that a majority of the nodes has measured. Another node returns the
 * time that it has measured itself. */
uint64_t document_confirming_ms(const struct facts *facts, uint32_t service);

/* Writes how much of the service's confirm window has passed: "12s of 40s", or "? of 40s" if that
 * is unknown. Returns `text`. */
#define CONFIRMING_TEXT_SIZE (2 * DURATION_TEXT_SIZE + 4)
char *document_confirming_text(const struct facts *facts, uint32_t service,
                               char text[CONFIRMING_TEXT_SIZE]);

/* How many gates pass, and how many apply to the move. */
struct gate_count {
    uint32_t passing, total;
};
struct gate_count document_count_gates(const struct gate_reading gates[GATE_COUNT]);
/* Returns the gates as the JSON array [{gate, value, limit, result, doc}]. */
json_t *document_gates(const struct gate_reading gates[GATE_COUNT]);
/* Writes the names of those gates in the mask `bits` that a person may skip, separated by spaces:
 * "vetoed cooldown". The macro ADVICE needs this form to build a suggested command. Returns
 * `text`. */
char *document_gate_list(uint32_t bits, char *text, size_t size);
/* Returns an array of the names of the gates in `bits`. */
json_t *document_gate_words(uint32_t bits);

/* Returns, as JSON text, what a step of a move acts on: DNS records ("nocturnal.com",
 * "nocturnal.com and 2 more"), a fence, the service, or the replica set ("rs0"). For a promotion,
 * it also names the member in region `to` that would be promoted. `view` is what the nodes know of
 * the replica set. */
json_t *document_step_target(const struct state *state, uint32_t service, enum step_kind kind,
                             uint32_t zone, uint32_t debt, const struct mongo_view *view,
                             uint32_t to);

#endif
