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

/* document_set stores `value` in an object, and document_append adds it to an array. Both take over
 * the caller's reference to `value`, and store JSON null if `value` is NULL. */
void document_set(json_t *object, const char *key, json_t *value);
void document_append(json_t *array, json_t *value);
/* Returns a JSON string, or null for NULL and "". Bytes that aren't valid UTF-8, such as a
 * character that was cut in half, become '?'. */
json_t *document_text(const char *text);
/* Returns the buffer's text as a JSON string, or NULL if the buffer ran out of memory. Frees the
 * buffer's memory, and leaves the buffer empty and ready for the next text. */
json_t *document_take_line(struct buffer *line);
/* Appends one piece of advice for a person to the JSON array `choices`. The advice is a command to
 * type, and `words` says what that command is for ("" if nothing needs saying). For advice that has
 * no command, callers append a plain string instead of calling this function. */
void document_offer(json_t *choices, const char *words, const char *command);
/* Stores a list of advice for a person (see document_offer) in `object`, and takes over the
 * reference to the array `choices`. The list is stored twice. Under the key "choices", each piece
 * of advice is one line of text. Under the key "choice_parts", each is an object with the
 * explanation and the command as separate strings. Both keys are null if `choices` isn't an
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

/* Returns whether an event happened less than `within_ms` ago. `wall_ms` is the event's time by the
 * clock of the node that was the leader then. If that time is far in the future by this node's
 * clock, the result is false: one of the two clocks is wrong, and the event may have happened long
 * ago. */
static inline bool is_recent(const struct facts *facts, uint64_t wall_ms, uint64_t within_ms) {
    return facts->wall_ms < wall_ms + within_ms && wall_ms <= facts->wall_ms + CLOCK_SPREAD_MAX_MS;
}

/* Formats a duration for people, rounded down: "420ms", "1.8s", "44s", "3m20s", "2h5m", "3d". */
#define DURATION_TEXT_SIZE 32
char *document_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]);
/* Like document_duration, but without fractions of a second. */
char *document_whole_duration(uint64_t ms, char text[DURATION_TEXT_SIZE]);

/* Formats the time of day in UTC: "03:07:41Z". */
char *document_clock(uint64_t wall_ms, char text[CLOCK_TEXT_SIZE]);
/* Formats a future time. If it is less than a day away, the result is only the time of day, as from
 * document_clock. Otherwise the result includes the date. */
char *document_clock_or_date(const struct facts *facts, uint64_t wall_ms,
                             char text[CLOCK_TEXT_SIZE]);

/* Returns the input that the functions of core/policy.h need to evaluate gates. On the leader, this
 * is facts->policy, which has the reports of all nodes. A follower has only its own report. There
 * the function builds an input from that report in the caller's buffer `own_input`, and returns
 * `own_input`. */
const struct policy_input *document_policy_input(const struct facts *facts,
                                                 struct policy_input *own_input);

/* Returns whether this node hears from `node`. On the leader, that means that it has a recent
 * report from `node`. On other nodes, it means that the link to `node` is up. */
bool document_node_is_seen(const struct facts *facts, uint32_t node);
/* Returns whether people should be told that `node` is there. That also needs its link, because the
 * report of a node that has ended stays recent for some seconds. */
bool document_node_is_present(const struct facts *facts, uint32_t node);
#define NODE_LEAST 3 /* a group with fewer voters can't survive the loss of one */
/* How many voting nodes there are, how many of them this node hears from, and how many a quorum
 * needs. */
struct quorum {
    uint32_t total, seen, need;
};
/* Counts the group's voting nodes. If `without` is the index of a node, the function counts as if
 * that node had been removed from the group. Pass NONE_INDEX to leave no node out. */
struct quorum document_quorum(const struct facts *facts, uint32_t without);
/* Returns whether, as far as this node knows, the group has no quorum and so can't decide anything.
 * The state that this node shows is then out of date, or soon will be. */
bool document_lacks_quorum(const struct facts *facts);
/* Like document_lacks_quorum, but false during an ordinary election, which a command outlasts. */
bool document_is_cut_off(const struct facts *facts);
/* Returns the last report of `node`, or NULL if this node has none or it has expired. */
const struct report *document_node_report(const struct facts *facts, uint32_t node);
/* Returns the last report of `node`, like document_node_report. But it returns NULL if the node
 * made that report under a different version of the spec. The indexes of services and regions in
 * such a report may not match the current spec. */
const struct report *document_current_report(const struct facts *facts, uint32_t node);

/* Returns the leader's last reading of one of the service's targets. `zone` selects the target: a
 * zone's ID, LATCH_NAME for the latch, or NULL for the replica set. On a follower, the returned
 * reading has the result TARGET_NOT_READ. */
struct target_facts document_read_target(const struct facts *facts, uint32_t service,
                                         const char *zone);

/* Returns the node that was ordered to execute the program of the run's current step, if that node
 * has since gone silent. The program may still be running there. Returns NULL if there is no such
 * node, or if the step's timeout must have ended the program by now. */
const struct node *document_unsure_node(const struct facts *facts, const struct run *run);
/* Checks each step of the run that executes a program. Appends a warning to `warnings` if no node
 * could execute the step's program, or if the program is missing on some node. */
void document_append_program_warnings(const struct facts *facts, const struct run *run,
                                      json_t *warnings);
/* Appends a warning for each `restart` step of the run that would be refused in `region`. It judges
 * by the leader's last reading of the capacity that the step restarts. Returns whether it appended
 * any warning. */
bool document_append_restart_warnings(const struct facts *facts, const struct run *run,
                                      uint32_t region, json_t *warnings);

/* Returns whether `status` should show the service as "moving". That is normally so whenever the
 * service has an open operation. The exception is when the active region is suspected of being
 * down, and an automatic failover would be allowed to replace that operation. */
bool document_is_moving(const struct service *service);

/* Returns how long the service's confirm window has been open, or UINT64_MAX if that is unknown.
 * The leader returns the time that a majority of the nodes has measured. Another node returns the
 * time that it has measured itself. */
uint64_t document_confirming_ms(const struct facts *facts, uint32_t service);

/* How many gates pass, and how many apply to the move. */
struct gate_count {
    uint32_t passing, total;
};
struct gate_count document_count_gates(const struct gate_reading gates[GATE_COUNT]);
/* Returns the gates as the JSON array [{gate, value, limit, result, doc}]. */
json_t *document_gates(const struct gate_reading gates[GATE_COUNT]);
/* Writes the names of the gates in the bit mask `bits` to `text`, separated by spaces, for example
 * "vetoed cooldown". Gates that a person isn't allowed to skip are left out. The macro ADVICE takes
 * such a list to suggest a command that skips these gates. Returns `text`. */
char *document_gate_list(uint32_t bits, char *text, size_t size);
/* Returns an array of the names of the gates in `bits`. */
json_t *document_gate_words(uint32_t bits);

/* Returns a JSON string that names what a step of a move acts on. That can be DNS records
 * ("nocturnal.com and 2 more"), a fence, the service, or the replica set ("rs0"). For a step that
 * promotes a member, the string also names the member in region `to` that would be promoted. `view`
 * is what the nodes know of the replica set. */
json_t *document_step_target(const struct state *state, uint32_t service, enum step_kind kind,
                             uint32_t zone, uint32_t debt, const struct mongo_view *view,
                             uint32_t to);

#endif
