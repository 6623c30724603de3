/* How the module explain writes values: constructors of JSON values, and formats for names, times,
 * durations and gates. */
#ifndef EXPLAIN_WORDS_H
#define EXPLAIN_WORDS_H

#include <jansson.h>
#include <stdarg.h>

#include "base/advice.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/duration.h"
#include "base/number.h"
#include "explain/facts.h"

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
/* Returns `value` as a JSON number, or JSON null if it is UINT64_MAX, which means "unknown". */
json_t *document_known(uint64_t value);
/* Returns `value` as a JSON number, or JSON null if it is 0, which means "none". */
json_t *document_nonzero(uint64_t value);
/* Returns `value` as a JSON number if `is_known` is true, and JSON null otherwise. */
json_t *document_number_if(bool is_known, uint64_t value);
json_t *document_bool(bool value);
/* Returns the time as ISO 8601 text, or null for 0. */
json_t *document_time(uint64_t wall_ms);
/* Returns the region's name, or null for NONE_INDEX. */
json_t *document_region(const struct state *state, uint32_t region);

/* Writes the names of the nodes in the bit mask `nodes`, as in "n2, n3". Returns `text`. */
#define NODE_LIST_SIZE ((size_t)NODE_MAX * (NAME_SIZE + 2))
char *document_list_nodes(const struct state *state, uint32_t nodes, char text[NODE_LIST_SIZE]);

/* Returns whether an event happened less than `within_ms` ago. `wall_ms` is the event's time by the
 * clock of the node that was the leader then. If that time is far in the future by this node's
 * clock, the result is false: one of the two clocks is wrong, and the event may have happened long
 * ago. */
static inline bool is_recent(const struct facts *facts, uint64_t wall_ms, uint64_t within_ms) {
    return facts->wall_ms < wall_ms + within_ms && wall_ms <= facts->wall_ms + CLOCK_SPREAD_MAX_MS;
}

/* Writes the command that ends the veto, pause or maintenance, and returns `command`. */
const char *document_end_command(const struct override *held, char command[ADVICE_SIZE]);

/* Formats the time of day: "03:07:41 UTC". */
char *document_clock(uint64_t wall_ms, char text[CLOCK_TEXT_SIZE]);
/* Formats a future time for a reader in any time zone: "03:07:41 UTC (in 29 minutes)". A time that
 * is a day or more away has its date instead: "2026-01-31 03:07:41 UTC". */
char *document_clock_or_date(const struct facts *facts, uint64_t wall_ms,
                             char text[CLOCK_TEXT_SIZE]);

/* Writes the number in decimal, as an argument of ADVICE needs it. Returns `text`. */
#define DIGITS_SIZE 24
char *document_digits(uint64_t number, char text[DIGITS_SIZE]);

/* These macros call the functions above with a buffer of their own. Each result is valid until the
 * enclosing block ends. */
#define DURATION_OF(ms) duration_format((ms), (char[DURATION_TEXT_SIZE]){""})
#define WHOLE_DURATION_OF(ms) duration_format_whole((ms), (char[DURATION_TEXT_SIZE]){""})
#define CLOCK_OF(wall_ms) document_clock((wall_ms), (char[CLOCK_TEXT_SIZE]){""})
#define CLOCK_OR_DATE_OF(facts, wall_ms)                                                           \
    document_clock_or_date((facts), (wall_ms), (char[CLOCK_TEXT_SIZE]){""})
#define NODES_OF(state, nodes) document_list_nodes((state), (nodes), (char[NODE_LIST_SIZE]){""})
#define DIGITS_OF(number) document_digits((number), (char[DIGITS_SIZE]){""})

/* The gates (conditions for a move) in numbers: `total` gates apply to the move, and `passing` of
 * them pass. */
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

/* For the output that people read, document_gate_value writes what a gate has measured, and
 * document_gate_limit writes what the gate requires. Examples of such texts are "down, votes 2",
 * "44s" and "94s (51s old)". */
#define GATE_TEXT_SIZE 64
void document_gate_value(enum gate gate, const struct gate_reading *reading,
                         char text[GATE_TEXT_SIZE]);
void document_gate_limit(enum gate gate, const struct gate_reading *reading,
                         char text[GATE_TEXT_SIZE]);

#endif
