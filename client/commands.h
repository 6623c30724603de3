/* The table of noctuactl's commands: parsing and help come from it. */
#ifndef CLIENT_COMMANDS_H
#define CLIENT_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/guess.h"
#include "connection.h"
#include "option_table.h"
#include "render.h"

#define ARGUMENT_MAX 4
#define SKIP_MAX 16
#define DEAD_MAX 32
#define INPUT_MAX 8

enum exit_code {
    EXIT_DONE = 0,
    EXIT_INTERNAL = 1,
    EXIT_USAGE = 2,
    EXIT_REFUSED = 3,
    EXIT_UNREACHABLE = 4,
    EXIT_STILL_RUNNING = 5,
    EXIT_STOPPED = 6,
    EXIT_CANCELLED = 7,
    EXIT_PLAN_CHANGED = 8,
    EXIT_NOT_AUTHORISED = 9,
    EXIT_DIFFERENCES = 10,
};

struct options {
    const char *endpoints, *tls, *id;
    enum output output;
    uint64_t timeout_ms;

    const char *against;
    const char *to, *reason, *plan_hash, *step, *service, *directory, *cluster, *role, *out;
    char *skip[SKIP_MAX];
    char *dead[DEAD_MAX]; /* --declare-dead: regions, and members as host:port */
    uint32_t dead_count;
    uint32_t skip_count;
    const char *names[SKIP_MAX]; /* --name, of pki issue */
    uint32_t name_count;
    const char *owners[SKIP_MAX]; /* --owner */
    uint32_t owner_count;
    char *inputs[INPUT_MAX]; /* --set: NAME=VALUE */
    uint32_t input_count;
    bool full_output;
    uint64_t for_ms;
    uint64_t since_ms; /* 0: all that is kept */
    uint64_t epoch;
    uint64_t expected_index;
    uint64_t revision; /* 0: the current one */
    bool has_expected;
    bool markdown; /* in place of tables */
    uint32_t days, limit;
    bool yes, wait, watch, force, dry_run, all, standby, test, check;
    bool shell, help, version;
    uint64_t wait_ms; /* 0: until the end */

    const char *arguments[ARGUMENT_MAX];
    uint32_t argument_count;

    /* For a command of several requests, which prints one document: */
    bool hides_document; /* this request isn't the last */
    json_t *more_keys;   /* from earlier requests, for the last one's document; may be NULL */
};

struct client_command {
    const char *words;     /* "spec apply" */
    const char *arguments; /* "SERVICE" for help; one word an argument, [X] may be left out */
    uint32_t least, most;  /* arguments */
    const enum option_id *options; /* its own options, up to OPTION_LIST_END; NULL if it has none */
    const char *summary;
    int (*run)(const struct options *options);
};

extern const struct client_command client_commands[];
extern const uint32_t client_command_count;
const struct client_command *client_find_command(const char *words); /* NULL: there is none */
/* "0 done, 1 internal error, ..." */
extern const char client_exit_statuses[];
/* "there is no command 'spec aply'; did you mean 'spec apply'?" */
const char *client_unknown_command(const char *words, char text[GUESS_SIZE]);

/* arguments.c: makes the arguments such that getopt reads them as they are meant. False: there is
 * no such option; said which was meant. */
bool arguments_prepare(int *argc, char **argv);
/* help.c */
int run_help(const struct options *options);

/* output.c: the stream for sentences, questions and progress. */
FILE *output_for_words(const struct options *options);
/* As -o says; a table by `view`, which may be NULL. */
void output_document(const struct options *options, const json_t *document,
                     void (*view)(const json_t *document, FILE *out));
/* Of a command that tells people its result in words. Takes the document. */
void output_result(const struct options *options, json_t *document);

/* ask.c: a command is one request and its answer; returns the exit code. */
int ask_query(const struct options *options, const char *what, const char *service, bool stale,
              void (*view)(const json_t *document, FILE *out));
/* The same, and *ret_document is the answer's, for the caller to free; untouched without an answer.
 */
int ask_query_kept(const struct options *options, const char *what, const char *service, bool stale,
                   void (*view)(const json_t *document, FILE *out), json_t **ret_document);
/* A question on a connection of its own; the exit code. *ret_reply is the caller's, NULL without an
 * answer, of which people were told. */
int ask_for(const struct options *options, Noctua__Request *request, bool stale,
            Noctua__Reply **ret_reply);
/* Sends a command; prints the answer's sentence, and its document by `refused` (may be NULL) when a
 * gate refused it. ret_index (may be NULL): the entry that it became. */
int ask_command(const struct options *options, struct connection *connection,
                Noctua__Request *request, void (*refused)(const json_t *document, FILE *out),
                uint64_t *ret_index);
/* The same on a connection of its own. */
int ask_once(const struct options *options, Noctua__Request *request);
/* The same, and shows the answer's document by `view`, however it went. */
int ask_shown(const struct options *options, Noctua__Request *request,
              void (*view)(const json_t *document, FILE *out));
/* Like ask_once. Where `reword` returns true, its words replace the sentence of the answer. */
int ask_reworded(const struct options *options, Noctua__Request *request,
                 bool (*reword)(const Noctua__Reply *reply, char *words, size_t size));
/* A question whose answer isn't printed; *ret_document is the caller's, NULL without one. */
int ask_document(const struct options *options, const char *what, json_t **ret_document);
/* The same on a connection that is there. `epoch` 0: none is meant. NULL without a document;
 * *ret_status: the exit code. People were told of what went wrong. */
json_t *ask_on(struct connection *connection, const char *what, const char *service, uint64_t epoch,
               int *ret_status);
/* After a dry run that ended with `status`: that, or NOT_AUTHORISED where this user couldn't carry
 * it out, of which he was told. */
int ask_whether_allowed(const struct options *options, const json_t *document, int status);
/* The service, and of a readmission the member, are the first arguments (release: --service). */
int ask_move(const struct options *options, Noctua__MoveRequest__Kind kind, const char *service);
int ask_watch(const struct options *options);
/* "Type 'nocturnal' to go: ". False: something else was typed, or nothing; said that nothing was
 * done. */
bool ask_to_type(const struct options *options, const char *word, const char *purpose);
/* Opens the connection, or says why not; NULL then, with *ret_exit. */
struct connection *ask_connect(const struct options *options, int *ret_exit);
int complain(const struct error *error);

/* spec_commands.c, pki_commands.c */
int run_spec_validate(const struct options *options);
int run_spec_apply(const struct options *options);
int run_spec_get(const struct options *options);
int run_spec_history(const struct options *options);
int run_spec_rollback(const struct options *options);
int run_spec_schema(const struct options *options);
int run_spec_needs(const struct options *options); /* spec_needs.c */
/* The group's spec (or --revision of it) as it was applied, into `ret`; an exit code. */
int spec_fetch(const struct options *options, struct buffer *ret);
/* A file, a directory, or - for standard input; complains. */
int spec_read(const char *path, struct buffer *ret);

/* plan_shell.c */
int run_plan_shell(const struct options *options);

/* nodes_commands.c */
int run_nodes_add(const struct options *options);
int run_nodes_remove(const struct options *options);
int run_nodes_replace(const struct options *options);
int run_transfer_leader(const struct options *options);

/* evacuate_commands.c */
int run_evacuate(const struct options *options);

/* run_commands.c */
int run_run(const struct options *options);
int run_runs(const struct options *options);
int run_report(const struct options *options);
int run_runs_approve(const struct options *options);
int run_runs_retry(const struct options *options);
int run_runs_skip(const struct options *options);
int run_runs_abort(const struct options *options);

/* run_output.c: `runs NUMBER --output`. step: from 1 on; 0: all. */
int show_output(const struct options *options, uint64_t number, uint32_t step);

/* spec_diff.c */
int run_spec_diff(const struct options *options);
/* DONE (none), DIFFERENCES, or what was wrong with a text. *ret_document is the caller's. */
int spec_compare(const char *old_name, const struct buffer *from, const char *new_name,
                 const struct buffer *to, json_t **ret_document);
void spec_view_differences(const json_t *document, FILE *out);

/* completion.c */
int run_completion(const struct options *options);

/* reference.c */
int run_reference(const struct options *options);
int run_pki_init(const struct options *options);
int run_pki_issue(const struct options *options);
int run_pki_revoke(const struct options *options);
int run_pki_crl(const struct options *options);

#endif
