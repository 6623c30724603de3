/* Prints the page docs/internals/rule.md from the rows of the rule for moves. */
#include "rule_page.h"

#include "rule/judging.h"

/* Returns the words for a row's mask of enum serving. */
static const char *serving_text(uint32_t serving) {
    static char text[64];
    static const char *const words[] = {"answers", "serves from afar", "seems dead", "is gone"};
    if (serving == ALWAYS || serving == LOST) {
        return serving == ALWAYS ? "any" : "is lost";
    }
    size_t used = 0;
    text[0] = '\0';
    for (unsigned bit = 0; bit < sizeof words / sizeof words[0]; bit++) {
        if ((serving >> bit & 1) != 0) {
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%s",
                                     used == 0 ? "" : " or ", words[bit]);
        }
    }
    return text;
}

/* `result` is the heading of the table's column of results, or NULL if it has none. */
static void print_heading(FILE *out, const char *title, const char *text, const char *result) {
    (void)fprintf(out, "\n## %s\n\n%s\n\n| row | the users' region | meaning |", title, text);
    if (result == NULL) {
        (void)fputs("\n|---|---|---|\n", out);
    } else {
        (void)fprintf(out, " %s |\n|---|---|---|---|\n", result);
    }
}

static void print_row(FILE *out, const char *name, uint32_t serving, const char *sentence,
                      const char *result) {
    (void)fprintf(out, "| `%s` | %s | %s |", name, serving_text(serving), sentence);
    if (result != NULL) {
        (void)fprintf(out, " %s |", result);
    }
    (void)fputc('\n', out);
}

static void print_motives(FILE *out) {
    enum { STAY, LEAVE };
    print_heading(out, "A reason to leave",
                  "The first row that holds decides. If the service stays, the rule chooses the "
                  "users' region, and skips the next two tables. A move that Noctua never replaces "
                  "skips this table too: the rule chooses that move's destination.",
                  "the service");
#define MOTIVE(number, name, serving, condition, decision, reason, sentence)                       \
    print_row(out, #name, serving, sentence, (decision) == STAY ? "stays" : "may leave");
#include "rule/rows.def"
}

static void print_lacks(FILE *out) {
    print_heading(out, "What rules a region out",
                  "Any row that holds rules a region out as the destination, unless the person who "
                  "ordered a switchover to that region has accepted the risk. If every other "
                  "region is ruled out, the rule chooses the users' region.",
                  NULL);
#define LACK(number, name, serving, condition, reason, sentence)                                   \
    print_row(out, #name, serving, sentence, NULL);
#include "rule/rows.def"
}

static void print_flaws(FILE *out) {
    print_heading(out, "Which region is the best",
                  "Two regions are compared row by row. At the first row that holds for only one "
                  "of them, the other region wins. The spec's order breaks ties.",
                  NULL);
#define FLAW(name, serving, condition, sentence) print_row(out, #name, serving, sentence, NULL);
#include "rule/rows.def"
}

static void print_allowances(FILE *out) {
    static const char *const words[] = {
        [ALLOW_PREPARING] = "prepare", [ALLOW_CUT_OVER] = "cut over", [ALLOW_ALL] = "finish"};
    print_heading(out, "How far the move may go",
                  "The first row that holds decides. To *prepare* is to scale the destination up. "
                  "To *cut over* is also to take the lease, promote the database and run "
                  "`before_switch`. To *finish* is also to switch and to change the records.",
                  "the move may");
#define ALLOWANCE(number, name, serving, condition, allowance, reason, sentence)                   \
    print_row(out, #name, serving, sentence, words[ALLOW_##allowance]);
#include "rule/rows.def"
}

static void print_patience(FILE *out) {
    static_assert(LONG_WAIT == 4, "the words below name the number");
    static const char *const words[] = {[PATIENCE_AT_ONCE] = "at once",
                                        [PATIENCE_CONFIRM] = "after `confirm`",
                                        [PATIENCE_LONG_CONFIRM] = "after four times `confirm`",
                                        [PATIENCE_RUNBOOK_TIMEOUT] = "after the runbook's timeout",
                                        [PATIENCE_UNTIL_BACK] = "when that region is back"};
    print_heading(out, "When the move is replaced",
                  "If the open move doesn't lead to the chosen region, the first row that holds "
                  "says when Noctua ends, undoes or redirects the move. If the destination is "
                  "ruled out for want of DNS, and a change got no reply, Noctua also waits until "
                  "the name servers would show that change.",
                  "the move is replaced");
#define PATIENCE(name, serving, condition, patience, sentence)                                     \
    print_row(out, #name, serving, sentence, words[PATIENCE_##patience]);
#include "rule/rows.def"
}

void rule_page_print(FILE *out) {
    (void)fputs("# The rule for moves\n\nThese five tables decide where a service should be, and "
                "how far its move may go. The leader goes through them in this order in every "
                "round. A row applies only while the users' region serves as well as the second "
                "column says. [The protocol](protocol.md#where-a-service-should-be) explains that "
                "column and the other terms. `status`, `explain` and `history` name the row that "
                "holds a move.\n\nGenerated by `make diagrams` from "
                "`coordinator/core/rule/rows.def`, which has each row's exact condition.\n",
                out);
    print_motives(out);
    print_lacks(out);
    print_flaws(out);
    print_allowances(out);
    print_patience(out);
}
