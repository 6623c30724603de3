/* `noctuactl selftest` shows which records the leader will create in the zone, asks for
 * confirmation, starts the test, and polls until the report is ready. The leader finishes the test
 * even if this program exits. */
#include <unistd.h>

#include "base/entropy.h"
#include "base/text.h"
#include "commands.h"
#include "core/selftest.h"
#include "views/columns.h"

#define POLL_EVERY_MS 250

static void view_test_plan(const json_t *plan, FILE *out) {
    (void)fprintf(out,
                  "Node %s will create, change and delete two TXT records in zone %s:\n  %s\n  %s\n"
                  "Their texts begin with %s. If an interrupted test has left such records, it "
                  "deletes those first.\n",
                  field_text(plan, "node"), field_text(plan, "zone"), field_text(plan, "fence"),
                  field_text(plan, "record"), field_text(plan, "mark"));
    if (field_text(plan, "latch")[0] != '\0') {
        (void)fprintf(out, "If the latch of %s has a timer, it also writes the timer's object.\n",
                      field_text(plan, "latch"));
    }
}

static void view_test_report(const json_t *report, FILE *out) {
    static const struct column columns[] = {
        {"CHECK", "check", as_text},
        {"RESULT", "result", as_text},
        {"TIME", "took_ms", as_duration},
        {"FINDING", "text", as_text},
        {0},
    };
    const json_t *steps = json_object_get(report, "by_hand");
    (void)fputs("\nThe test can't check these points safely. Check them by hand:\n", out);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        (void)fprintf(out, "%zu. %s\n", i + 1, line_of(json_array_get(steps, i)));
    }
    (void)fprintf(out,
                  "\nThe report below has no account data, so you can paste it into a bug report."
                  "\n\nNoctua %s, selftest of a zone (%s): %s\n",
                  field_text(report, "version"), field_text(report, "provider"),
                  field_text(report, "result"));
    struct table table = table_of(columns, report, "checks");
    table_show(table, out);
}

/* Prints the selftest's report, which must be safe to paste into a public bug report. The `notes`
 * in the leader's answer name the zone and quote the DNS provider, so they are printed separately,
 * as error messages. */
static void show_report(const struct options *options, const struct answer *answer) {
    const json_t *notes = json_object_get(answer->document, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        (void)complain_with(answer->status, "%s", line_of(json_array_get(notes, i)));
    }
    (void)json_object_del(answer->document, "notes");
    answer_show(options, answer, view_test_report);
}

static int follow_test(struct session *session, Noctua__SelftestRequest *request) {
    FILE *out = output_for_words(session->options);
    request->kind = NOCTUA__SELFTEST_REQUEST__KIND__BEGIN;
    for (bool is_first = true;; is_first = false) {
        struct answer answer = session_ask(session, &request->base, ASK_NEXT_COMMAND);
        const char *result = field_text(answer.document, "result");
        if (text_equal(result, "waiting")) {
            (void)fputs(is_first ? "Waiting for another selftest to end.\n" : "", out);
        } else if (!text_equal(result, "running")) {
            show_report(session->options, &answer);
            if (answer.reply == NULL) {
                (void)complain_with(answer.status, "the test may go on. If it leaves records, the "
                                                   "next selftest deletes them");
            }
            return answer_finish(&answer);
        } else if (request->kind == NOCTUA__SELFTEST_REQUEST__KIND__BEGIN) {
            (void)fputs("Testing. The name servers may take a minute or two.\n", out);
            request->kind = NOCTUA__SELFTEST_REQUEST__KIND__FOLLOW;
        }
        (void)fflush(out);
        (void)answer_finish(&answer);
        (void)usleep(POLL_EVERY_MS * 1000);
    }
}

int run_selftest(const struct options *options) {
    struct session session = {.options = options};
    Noctua__SelftestRequest request = NOCTUA__SELFTEST_REQUEST__INIT;
    uint64_t chance = entropy_u64(&entropy_system);
    char id[SELFTEST_ID_LENGTH + 1];
    static_assert(SELFTEST_ID_LENGTH == 2 * sizeof chance, "two digits for each byte");
    text_to_hex(&chance, sizeof chance, id);
    request.id = id;
    request.zone = request_text(options->arguments[0]);
    request.domain = request_text(options->arguments[1]);
    struct answer plan = session_ask(&session, &request.base, ASK_NEXT_COMMAND);
    if (plan.status != EXIT_DONE || options->dry_run) {
        answer_show(options, &plan, view_test_plan);
    } else {
        view_test_plan(plan.document, output_for_words(options));
        /* The leader's plan names the domain in which the test creates its records. Put that domain
         * into the request, so that the test uses the record names that the user saw even if the
         * spec changes in the meantime. */
        request.domain = request_text(field_text(plan.document, "domain"));
        bool goes = options->yes || ask_to_type(options, "yes", "begin");
        plan.status = goes ? follow_test(&session, &request) : EXIT_CANCELLED;
    }
    session_end(&session);
    return answer_finish(&plan);
}
