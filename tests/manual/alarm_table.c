/* Prints the table of states and alarms in docs/reference/alarms.md, from the tables of concerns,
 * alarms and advice. Concerns that have the same alarm share a row. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/concerns.h"

static const char *const remedies[ALARM_COUNT] = {
#define X(name, word, judge, doc, remedy) [ALARM_##name] = (remedy),
#include "base/alarms.def"
#undef X
};

static const struct {
    const char *placeholder, *row;
} commands[] = {
#define X(name, line) {"{" #name "}", advice_##name},
#include "base/advice.def"
#undef X
};

[[noreturn]] static void fail(const char *what, const char *where) {
    (void)fprintf(stderr, "alarm_table: %s: %s\n", what, where);
    exit(1);
}

/* Prints the command that `text` names at its beginning, and returns the placeholder's length. */
static size_t print_command(const char *text) {
    for (size_t i = 0; i < ARRAY_LENGTH(commands); i++) {
        if (text_starts_with(text, commands[i].placeholder)) {
            (void)printf("`%s`", ADVICE_ROW(commands[i].row, ""));
            return strlen(commands[i].placeholder);
        }
    }
    fail("advice.def has no such command", text);
}

static void print_text(const char *text, const char *word) {
    if (text == NULL || text[0] == '\0') {
        fail("a text for the manual is missing", word);
    }
    (void)putchar(' ');
    while (*text != '\0') {
        if (*text == '{') {
            text += print_command(text);
        } else {
            (void)putchar(*text++);
        }
    }
}

/* The kinds of concern in the row that begins with the kind `first`. Returns how many. */
static size_t gather(uint32_t first, const struct concern_kind *kinds[CONCERN_KIND_MAX]) {
    size_t count = 1;
    kinds[0] = concern_kind_at(first);
    for (uint32_t k = first + 1; kinds[0]->alarm != ALARM_NONE && concern_kind_at(k) != NULL; k++) {
        if (concern_kind_at(k)->alarm == kinds[0]->alarm) {
            kinds[count++] = concern_kind_at(k);
        }
    }
    return count;
}

static void print_row(uint32_t first) {
    const struct concern_kind *kinds[CONCERN_KIND_MAX];
    size_t count = gather(first, kinds);
    const struct concern_kind *head = kinds[0];
    bool has_several_words = false;
    (void)printf("| `%s`", head->word);
    for (size_t i = 1; i < count; i++) {
        if (kinds[i]->level != head->level) {
            fail("the concerns of one alarm have different levels", kinds[i]->word);
        }
        if (!text_equal(kinds[i]->word, kinds[i - 1]->word)) {
            (void)printf(", `%s`", kinds[i]->word);
            has_several_words = true;
        }
    }
    if (head->alarm == ALARM_NONE) {
        (void)printf(" | | %s |", concern_level_text(head->level));
    } else {
        (void)printf(" | `%s` | %s |", alarm_word(head->alarm), concern_level_text(head->level));
    }
    for (size_t i = 0; i < count; i++) {
        if (has_several_words) {
            (void)printf(" `%s`:", kinds[i]->word);
        }
        print_text(kinds[i]->meaning, kinds[i]->word);
    }
    (void)printf(" |");
    print_text(head->alarm == ALARM_NONE ? head->remedy : remedies[head->alarm], head->word);
    (void)printf(" |\n");
}

int main(void) {
    uint64_t printed = 0;
    (void)printf("| in `status` | alarm | level | meaning | what to do |\n|---|---|---|---|---|\n");
    for (uint32_t k = 0; concern_kind_at(k) != NULL; k++) {
        enum alarm alarm = concern_kind_at(k)->alarm;
        if (alarm == ALARM_NONE || (printed & ALARM_BIT(alarm)) == 0) {
            print_row(k);
        }
        printed |= ALARM_BIT(alarm);
    }
    /* Alarms that `status` can't show, such as that of a node that has stopped. */
    for (unsigned a = ALARM_NONE + 1; a < ALARM_COUNT; a++) {
        if ((printed & ALARM_BIT(a)) == 0) {
            const char *word = alarm_word((enum alarm)a);
            const char *doc = alarm_doc((enum alarm)a);
            (void)printf("| | `%s` | | %c%s. |", word, toupper(doc[0]), doc + 1);
            print_text(remedies[a], word);
            (void)printf(" |\n");
        }
    }
    return fflush(stdout) == 0 ? 0 : 1;
}
