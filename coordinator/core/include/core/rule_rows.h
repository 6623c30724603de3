/* The rule for moves is a list of rows (core/rule/rows.def). A ruling and the history store the
 * number of the row that holds a move, and these functions tell people what that number means. */
#ifndef CORE_RULE_ROWS_H
#define CORE_RULE_ROWS_H

#include <stdint.h>

#include "core/state.h"

/* The rows that rule a region out have numbers below this one, so that an event can store them as
 * the bits of a uint64_t. */
#define RULE_LACK_ROW_LIMIT 64

/* Return a row's name, and its sentence with a full stop. An unknown row, which a later version may
 * have named, gets a general text. */
const char *rule_row_name(uint32_t row);
const char *rule_row_sentence(uint32_t row);
/* Whether the row says that Noctua has stopped trying to move the service without DNS. */
bool rule_row_needs_dns_after_tries(uint32_t row);

/* Returns the rows that speak against the destination `to` in the service's open confirm window, or
 * against any region if there is no destination. See `lack_rows` in struct event. */
uint64_t rule_rows_against(const struct service *s, uint32_t to);
/* Whether the events of the open confirm window already name all of those rows. */
bool rule_rows_are_recorded(const struct state *state, uint32_t service, uint32_t to);

#endif
