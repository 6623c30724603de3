/* The names and sentences of the rows of rows.def, by their numbers (core/rule_rows.h). */
#include <stddef.h>

#include "core/rule_rows.h"
#include "judging.h"

#define LACK(number, ...)                                                                          \
    static_assert((number) < RULE_LACK_ROW_LIMIT, "an event has a bit for it");
#include "rows.def"

struct row_words {
    const char *name, *sentence;
};

/* Two rows with the same number don't compile. */
static const struct row_words rows[] = {
#define MOTIVE(number, name, serving, condition, decision, reason, sentence)                       \
    [number] = {#name, sentence},
#define LACK(number, name, serving, condition, reason, sentence) [number] = {#name, sentence},
#define ALLOWANCE(number, name, serving, condition, allowance, reason, sentence)                   \
    [number] = {#name, sentence},
#include "rows.def"
};

static struct row_words find_words(uint32_t row) {
    if (row < sizeof rows / sizeof rows[0] && rows[row].name != NULL) {
        return rows[row];
    }
    return (struct row_words){"other", "Only the leader's version knows this row."};
}

const char *rule_row_name(uint32_t row) {
    return find_words(row).name;
}

const char *rule_row_sentence(uint32_t row) {
    return find_words(row).sentence;
}

bool rule_row_needs_dns_after_tries(uint32_t row) {
    return row == ROW_no_dns_after_recovery || row == ROW_no_dns_after_retries;
}
