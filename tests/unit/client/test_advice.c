/* Every command that messages tell people to type (base/advice.def) is one that noctuactl takes:
 * each is typed here, as a shell reads it, and goes as far as the line to the group. */
#include "client_test.h"

#include <sys/wait.h>
#include <unistd.h>
#include <wordexp.h>

#include "base/advice.h"
#include "commands/commands.h"

/* --- the line to the group --- */

enum { ASKED = 77 }; /* a status of the test's own: it got here */

enum error_code connection_create(const char *endpoints, const char *tls, const char *id,
                                  uint64_t timeout_ms, struct connection **ret_connection,
                                  struct error *error) {
    (void)endpoints, (void)tls, (void)id, (void)timeout_ms, (void)ret_connection, (void)error;
    _exit(ASKED);
}

void connection_destroy(struct connection *connection) {
    (void)connection;
}

enum error_code connection_call(struct connection *connection, Noctua__Request *request,
                                bool command, bool allow_stale, Noctua__Reply **ret_reply,
                                struct error *error) {
    (void)connection, (void)request, (void)command, (void)allow_stale, (void)ret_reply;
    return error_set(error, ERROR_UNAVAILABLE, "nobody is here");
}

void connection_next_command(struct connection *connection) {
    (void)connection;
}

enum error_code connection_watch(struct connection *connection, Noctua__Request *request,
                                 uint64_t timeout_ms,
                                 bool (*on_reply)(void *context, const Noctua__Reply *reply),
                                 void (*resume)(void *context, Noctua__Request *request),
                                 void *context, struct error *error) {
    (void)connection, (void)request, (void)timeout_ms, (void)on_reply, (void)resume, (void)context;
    return error_set(error, ERROR_UNAVAILABLE, "nobody is here");
}

const char *connection_greeting(const struct connection *connection) {
    (void)connection;
    return NULL;
}

const char *connection_id(const struct connection *connection) {
    (void)connection;
    return "";
}

/* --- typing --- */

/* What somebody may have called them. */
static const char *const examples[][2] = {
    {"SERVICE", "nocturnal"},
    {"REGION", "us-west-2"},
    {"MEMBERS", "us-east-1,db-x1:27017"},
    {"GATE", "vetoed replication_lag"},
    {"STEP", "dns"},
    {"ZONE", "Z1234567890ABC"},
    {"HOST:PORT", "[fd00::1]:27017"},
    {"FILE", "it's $HOME/a spec.yaml"},
    {"N", "8"},
    {"NUMBER", "4711"},
    {"RUNBOOK", "app-failure"},
    {"INPUT", "backup=20261123_040000"},
    {"OLD", "n1"},
    {"NEW", "n4"},
    {"NODE", "n2"},
    {"CLUSTER", "prod"},
    {"NAME", "alice"},
    {"TEXT", "it is dying"},
};

static const char *example_of(const char *word, size_t length) {
    for (size_t i = 0; i < ARRAY_LENGTH(examples); i++) {
        if (strlen(examples[i][0]) == length && memcmp(examples[i][0], word, length) == 0) {
            return examples[i][1];
        }
    }
    fail_msg("no example for %s", word);
    return NULL;
}

#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ:"

/* The row with an example for every word in capitals, or only for those that it needs. */
static void write_example(const char *row, bool whole, char text[ADVICE_SIZE]) {
    const char *parts[8] = {row};
    size_t count = 1;
    for (const char *at = strpbrk(row, CAPITALS); at != NULL; at = strpbrk(at, CAPITALS)) {
        size_t length = strspn(at, CAPITALS);
        bool needed = at[length] != ']';
        assert_true(count + 1 < ARRAY_LENGTH(parts));
        parts[count++] = whole || needed ? example_of(at, length) : "";
        at += length;
    }
    (void)advice_write(text, parts);
}

/* How far it comes, in a process of its own: argp ends it where it complains. */
static int type(const wordexp_t *words) {
    (void)fflush(NULL);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        static struct options options;
        enum exit_code status = client_parse((int)words->we_wordc, words->we_wordv, &options);
        bool is_local = text_starts_with(options.command->words, "spec ") ||
                        text_starts_with(options.command->words, "pki ");
        _exit(status != EXIT_DONE ? (int)status
              : is_local          ? ASKED
                                  : options.command->run(&options));
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static const char *const advice_lines[] = {
#define X(name, line) advice_##name,
#include "base/advice.def"
#undef X
};

TEST(test_every_row_is_taken) {
    for (size_t i = 0; i < 2 * ARRAY_LENGTH(advice_lines); i++) {
        char text[ADVICE_SIZE];
        wordexp_t words;
        write_example(advice_lines[i / 2], i % 2 == 1, text);
        assert_int_equal(wordexp(text, &words, WRDE_NOCMD | WRDE_UNDEF), 0);
        int status = type(&words);
        if (status != ASKED) {
            fail_msg("%s: exit %d", text, status);
        }
        wordfree(&words);
    }
}

/* The shell gives back what was quoted. */
TEST(test_quotes) {
    wordexp_t words;
    const char *file = example_of("FILE", 4);
    assert_int_equal(wordexp(ADVICE(spec_apply, file), &words, WRDE_NOCMD | WRDE_UNDEF), 0);
    assert_int_equal(words.we_wordc, 4);
    assert_string_equal(words.we_wordv[3], file);
    wordfree(&words);
}
