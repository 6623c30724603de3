/* `approve --from` approves what it has shown and nothing else, whatever changes meanwhile. */
#include "client_test.h"

#include <unistd.h>

#include "../operators/typed.h"

#define ROW(name, to, epoch) "{\"name\": \"" name "\", \"to\": \"" to "\", \"epoch\": " #epoch "}"
#define STATUS(rows, services)                                                                     \
    "{\"regions\": [{\"name\": \"east\"}, {\"name\": \"eu\"}], \"services\": [" services "],"      \
    " \"approvals\": [{\"region\": \"eu\", \"services\": [" ROW(                                   \
        "other", "west", 2) "]},"                                                                  \
                            " {\"region\": \"east\", \"services\": [" rows "]}]}"
#define A ROW("a", "west", 2)
#define B ROW("b", "eu", 5)
#define C ROW("c", "west", 2)
#define BOTH STATUS(A ", " B, "")

/* Before the user's confirmation, after it, and during the approvals. */
static const char *statuses[3];
static unsigned asked;
static int answer_for_a; /* an exit code; -1 loses the answer */
static unsigned pause_s; /* before the answer for a */
static char sent[256];

static const Noctua__Reply *answer(Noctua__Request *request, bool command) {
    static Noctua__Reply reply;
    reply = (Noctua__Reply)NOCTUA__REPLY__INIT;
    if (!command) {
        reply.document = (char *)statuses[asked < 2 ? asked++ : 2];
        return &reply;
    }
    const Noctua__ChoiceRequest *choice = request->choice;
    int code = text_equal(choice->service, "a") ? answer_for_a : 0;
    (void)TEXT_APPEND(sent, "%s %s %u;", choice->service, choice->to, (unsigned)choice->epoch);
    (void)sleep(text_equal(choice->service, "a") ? pause_s : 0);
    reply.exit_code = (uint32_t)code;
    return code < 0 ? NULL : &reply;
}

static void expect(const char *line, const char *before, const char *after, int code,
                   const char *approvals) {
    statuses[0] = before;
    statuses[1] = after;
    statuses[2] = statuses[2] != NULL ? statuses[2] : after;
    asked = 0;
    sent[0] = '\0';
    assert_int_equal(type_line(line, answer), code);
    assert_string_equal(sent, approvals);
    answer_for_a = 0;
    pause_s = 0;
    statuses[2] = NULL;
}

#define LINE "noctuactl approve --from east"

TEST(test_a_service_that_came_meanwhile_is_not_approved) {
    expect(LINE, BOTH, STATUS(A ", " C ", " B, ""), 0, "a west 2;b eu 5;");
}

TEST(test_a_proposal_that_changed_is_not_approved) {
    expect(LINE, BOTH, STATUS(B, ""), 8, "b eu 5;");
    expect(LINE, BOTH, STATUS(ROW("a", "eu", 2) ", " B, ""), 8, "b eu 5;");
    expect(LINE, BOTH, STATUS(ROW("a", "west", 3) ", " B, ""), 8, "b eu 5;");
}

TEST(test_a_colleague_was_faster) {
    expect(LINE, BOTH, STATUS(B, "{\"name\": \"a\", \"move\": " A "}"), 0, "b eu 5;");
}

TEST(test_a_refusal_holds_up_nobody_but_silence_ends_the_command) {
    answer_for_a = 9;
    expect(LINE, BOTH, BOTH, 9, "a west 2;b eu 5;");
    answer_for_a = -1;
    expect(LINE, BOTH, BOTH, 4, "a west 2;");
}

TEST(test_a_colleague_rejects_during_slow_approvals) {
    pause_s = 1;
    statuses[2] = STATUS("", "");
    expect(LINE, BOTH, BOTH, 8, "a west 2;");
}

#define FOREIGN "{\"name\": \"c\", \"to\": \"west\", \"epoch\": 2, \"may_not\": \"not yours\"}"

TEST(test_only_the_users_own_services_are_sent) {
    expect(LINE, STATUS(FOREIGN ", " B, ""), STATUS(FOREIGN ", " B, ""), 9, "b eu 5;");
    expect(LINE, STATUS(FOREIGN, ""), BOTH, 9, "");
    expect(LINE " --dry-run", STATUS(FOREIGN, ""), BOTH, 0, "");
}

TEST(test_nothing_is_sent) {
    expect(LINE, STATUS("", ""), BOTH, 0, "");
    expect(LINE " --dry-run", BOTH, BOTH, 0, "");
    expect("noctuactl approve --from eats", BOTH, BOTH, 2, "");
    expect(LINE " --to west", BOTH, BOTH, 2, "");
    expect(LINE " a", BOTH, BOTH, 2, "");
    expect("noctuactl approve", BOTH, BOTH, 2, "");
    expect("noctuactl approve a --dry-run", BOTH, BOTH, 2, "");
}
