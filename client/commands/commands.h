/* What the files of noctuactl share: the tables of commands and options, the parsed command line,
 * and the functions that ask the group and print its answers. The parser, the help, the shell
 * completion and the manual are all made from the two tables. */
#ifndef CLIENT_COMMANDS_H
#define CLIENT_COMMANDS_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/guess.h"
#include "config/bundle.h"
#include "cli/connection.h"
#include "views/render.h"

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

#define TLS_DEFAULT "/etc/noctua/tls"

/* The spec that `init` writes has these values, with which `spec apply` refuses it. */
#define PLACEHOLDER_DOMAIN "fill-in.invalid"
#define PLACEHOLDER_ZONE "ZFILLIN"

enum option_id {
#define OPTION(id, ...) OPTION_##id,
#include "cli/options.def"
#undef OPTION
    OPTION_COUNT,
    /* Two marks that stand only in a command's list of options: */
    OPTION_LIST_END,
    OPTION_IGNORE_OTHER_PKI, /* the command accepts and ignores the other options of SECTION_PKI */
};

enum option_section { SECTION_EVERYWHERE, SECTION_MOVES, SECTION_PKI, SECTION_INIT };

struct client_option {
    enum option_id id;
    enum option_section section;
    const char *name;
    const char *value; /* the placeholder in the help; NULL if the option has no value */
    const char *help;
    char letter; /* the short form, or 0 */
    bool value_is_optional;
    bool is_alias; /* another name for the option in the row above */
};

extern const struct client_option client_options[OPTION_COUNT];

struct options {
    const struct client_command *command;
    const char *group, *endpoints, *tls, *id; /* settings_find completes `endpoints` and `tls` */
    const char *settings_origin;        /* a sentence that says where it found them, or NULL */
    const struct error *settings_error; /* why it found none, or NULL */
    enum output output;
    uint64_t timeout_ms;

    const char *against, *from;
    const char *to, *reason, *plan_hash, *step, *service, *directory, *cluster, *role, *out;
    char *skip[SKIP_MAX];
    char *dead[DEAD_MAX]; /* --declare-dead: regions, and members as host:port */
    uint32_t dead_count;
    uint32_t skip_count;
    const char *names[SKIP_MAX];  /* --name, of pki issue */
    const char *owners[SKIP_MAX]; /* --owner */
    uint32_t name_count, owner_count;
    const char *nodes[NODE_MAX], *control[CONFIG_CONTROL_MAX], *secrets[BUNDLE_SECRET_MAX];
    uint32_t node_count, control_count, secret_count;
    const char *image, *added_node, *http;
    const char *receivers[4];        /* --pagerduty, --webhook, --slack, --heartbeat: files */
    const char *endpoints_directory; /* the saved settings that gave `endpoints`, or NULL */
    char *inputs[INPUT_MAX];         /* --set: NAME=VALUE */
    uint32_t input_count;
    bool full_output;
    bool gates;
    uint64_t for_ms;
    uint64_t since_ms; /* 0 means as far back as history is kept */
    uint64_t epoch;
    uint64_t expected_index;
    uint64_t revision; /* 0 means the current revision */
    bool has_expected;
    bool markdown; /* print Markdown instead of tables */
    uint32_t days, limit;
    uint32_t threshold;
    bool yes, wait, watch, force, dry_run, all, standby, tries, test, check;
    bool takes_back, timer, shell, help, version;
    uint64_t wait_ms; /* 0 means no time limit */

    const char *arguments[ARGUMENT_MAX];
    uint32_t argument_count;

    /* A command that sends several requests prints only one document, and uses these two: */
    bool hides_document; /* set for every request but the last */
    json_t *more_keys;   /* added to the last document; may be NULL */
};

struct client_command {
    const char *words;             /* "spec apply" */
    const char *arguments;         /* for the help: "REGION [SERVICE]" */
    uint32_t least, most;          /* how many arguments it takes */
    const enum option_id *options; /* its own options, up to OPTION_LIST_END; NULL if it has none */
    const char *summary;
    int (*run)(const struct options *options);
    /* If several commands share their `run` function, these members tell them apart. */
    int kind;  /* the value of the request's enum, such as Noctua__MoveRequest__Kind */
    bool ends; /* the command ends an override instead of setting one */
};

extern const struct client_command client_commands[];
extern const uint32_t client_command_count;
const struct client_command *client_find_command(const char *words); /* NULL if there is none */
/* Whether a longer command begins with these words, as with "spec" and "nodes". */
bool client_begins_command(const char *words);
/* "0 done, 1 internal error, ..." */
extern const char client_exit_statuses[];
/* "there is no command 'spec aply'; did you mean 'spec apply'?" */
const char *client_unknown_command(const char *words, char text[GUESS_SIZE]);

/* Whether the command's row lists this option or mark. */
bool client_lists(const struct client_command *command, enum option_id id);
/* Whether the option is one of the command's own, under either of its names. */
bool client_is_own(const struct client_command *command, const struct client_option *option);
/* Whether the option is the command's own, or one that every command takes. */
bool client_takes(const struct client_command *command, const struct client_option *option);

/* --- parse.c and arguments.c --- */

/* Parses the command line. After a mistake, it prints a message and returns EXIT_USAGE, unless argp
 * has found the mistake and ended the process. --help and --version become the commands of those
 * names. The options point into argv, which is rearranged. */
enum exit_code client_parse(int argc, char **argv, struct options *ret_options);
/* Rewrites the arguments that getopt would misread. Returns false if an argument is mistyped, after
 * printing what was probably meant. */
bool arguments_prepare(int *argc, char **argv);

/* --- output.c: standard streams may be closed, full, or a pipe that nobody reads --- */

/* Call this first. Afterwards a broken stream only makes its own reads and writes fail. */
void streams_prepare(void);
/* Notes that the command has changed something. The exit code then tells a script so, even if the
 * output is lost. */
void streams_note_effect(void);
/* Call this last. It flushes standard output, and returns the exit code. That is `status`, or a
 * failure if the output was the command's only result and couldn't be written. */
int streams_finish(int status);

/* Returns the stream for sentences, questions and progress. */
FILE *output_for_words(const struct options *options);
/* Prints the document in the form that -o names. `view` prints the form "table"; it may be NULL. */
void output_document(const struct options *options, const json_t *document, view_function view);
/* Like output_document, but does nothing for NULL, and releases the document. */
void output_result(const struct options *options, json_t *document, view_function view);
/* Prints the buffer's text, and frees the buffer. */
void output_buffer(struct buffer *text, FILE *out);
/* Prints "noctuactl: MESSAGE" as a line on standard error, and returns `status`. */
__attribute__((format(printf, 2, 3))) int complain_with(int status, const char *format, ...);
/* Prints the error's message likewise, and returns the exit code for its kind. */
int complain(const struct error *error);

/* --- ask.c: requests to the group. Every `int` that is returned is an exit code. --- */

/* The requests of one command. The first request opens the connection. */
struct session {
    const struct options *options;
    struct connection *connection;
};
void session_end(struct session *session);

enum asking {
    ASK_LEADER,       /* a query or a dry run that only the leader may answer */
    ASK_ANY_NODE,     /* a query that any node may answer from its own state if no leader does */
    ASK_COMMAND,      /* the session's only command; if its answer is lost, --id is advised */
    ASK_NEXT_COMMAND, /* a command that --id can't repeat, such as one of a session's several */
};

struct answer {
    int status;           /* the exit code */
    Noctua__Reply *reply; /* NULL if no node answered; the reason has then been printed */
    const char *message;  /* the reply's sentence, cleaned for a terminal; or "" */
    json_t *document;     /* the reply's document, or NULL */
};
/* Frees the answer, and returns its status. */
int answer_finish(struct answer *answer);
/* Frees the answer, and returns its document, which the caller must release. A document from a node
 * without a quorum counts too. If there is none, this prints why, stores the exit code in
 * *ret_status, and returns NULL. */
json_t *answer_take_document(struct answer answer, int *ret_status);
/* Prints the answer's document and its sentence. */
void answer_show(const struct options *options, const struct answer *answer, view_function view);

/* Returns `text` as a member of a protobuf message needs it: not const, and "" instead of NULL. */
char *request_text(const char *text);
/* Returns a Request that holds `body`, the member `base` of one of the messages in its oneof. */
Noctua__Request request_with(ProtobufCMessage *body);
/* Sends a request, and waits for its answer. `body` is the member `base` of one of the messages
 * that a Request can hold. The caller finishes the answer. */
struct answer session_ask(struct session *session, ProtobufCMessage *body, enum asking how);
/* Like session_ask, in a session of its own. */
struct answer ask_once(const struct options *options, ProtobufCMessage *body, enum asking how);
/* Sends a command in a session of its own, and prints its answer. A command that writes no log
 * entry with the client's ID needs ASK_NEXT_COMMAND, because the leader can't recognise a repeat.
 */
int ask_command(const struct options *options, ProtobufCMessage *body, enum asking how,
                view_function view);
/* Sends the query `what`, with the values of --epoch, --limit, --since and --to. `service` may be
 * NULL. The caller finishes the answer. */
struct answer ask_question(const struct options *options, const char *what, const char *service,
                           enum asking how);
/* Like ask_question, but prints the answer. */
int ask_query(const struct options *options, const char *what, const char *service, enum asking how,
              view_function view);
/* Asks the leader for a document, which the caller must release. `epoch` may be 0. A failure is
 * printed, and its exit code is stored in *ret_status. Returns NULL if no document came. */
json_t *ask_document(struct session *session, const char *what, const char *service, uint64_t epoch,
                     int *ret_status);
/* Like ask_document, in a session of its own, and for the whole group. */
json_t *ask_document_once(const struct options *options, const char *what, int *ret_status);
/* Returns EXIT_DONE if the document `status` has this region. Otherwise this prints what was
 * probably meant, and returns EXIT_USAGE. */
int check_region(const json_t *status, const char *region);
/* Returns the status of a dry run. But if the user may not carry out what the dry run showed, this
 * prints why and returns EXIT_NOT_AUTHORISED. */
int ask_whether_allowed(const struct options *options, const json_t *document, int status);
/* Shows a move's plan, asks for confirmation, begins the move, and with --wait follows it. */
int ask_move(const struct options *options, Noctua__MoveRequest__Kind kind, const char *service);
int ask_watch(const struct options *options);
/* Asks "Type 'nocturnal' to go: ". If the user doesn't type the word, this prints that nothing was
 * done, and returns false. */
bool ask_to_type(const struct options *options, const char *word, const char *purpose);

/* --- spec_source.c, spec.c and spec_diff.c --- */

struct spec;
struct spec_findings;
/* Reads the text of a spec from a file, a directory, or standard input ("-"). With `ret_spec`, it
 * also parses the text, and prints its errors and warnings. Returns an exit code. The caller
 * finishes `ret_text`, also after a failure. */
int spec_read(const char *path, struct buffer *ret_text, struct spec *ret_spec);
/* Prints the findings in a text that is a single file. */
void spec_print_findings(const struct spec_findings *findings);
/* Appends the group's spec (or its --revision), as it was applied, to `ret`. */
int spec_fetch(const struct options *options, struct buffer *ret);
/* Compares two texts of a spec. Returns EXIT_DONE if they say the same, and EXIT_DIFFERENCES if
 * they don't. In both cases the caller must release *ret_document. */
int spec_compare(const char *old_name, const struct buffer *from, const char *new_name,
                 const struct buffer *to, json_t **ret_document);
void spec_view_differences(const json_t *document, FILE *out);

/* --- the commands outside commands.c, each in the file that its name suggests --- */

int run_help(const struct options *options);
int run_completion(const struct options *options);
int run_reference(const struct options *options);
int run_adopt_all(const struct options *options);
int run_alarm_test(const struct options *options);
int run_approve_from(const struct options *options);
int run_backup(const struct options *options);
int run_evacuate(const struct options *options);
int run_override(const struct options *options);
int run_plan_shell(const struct options *options);
int run_selftest(const struct options *options);

int run_spec_validate(const struct options *options);
int run_spec_apply(const struct options *options);
int run_spec_get(const struct options *options);
int run_spec_history(const struct options *options);
int run_spec_rollback(const struct options *options);
int run_spec_schema(const struct options *options);
int run_spec_needs(const struct options *options);
int run_spec_diff(const struct options *options);

int run_nodes_accept_regions(const struct options *options);
int run_nodes_add(const struct options *options);
int run_nodes_remove(const struct options *options);
int run_nodes_replace(const struct options *options);
int run_nodes_prepare_stop(const struct options *options); /* in stop.c */
int run_transfer_leader(const struct options *options);    /* in nodes.c */

int run_run(const struct options *options);
int run_runs(const struct options *options);
int run_runs_choice(const struct options *options);
int run_report(const struct options *options); /* in run.c */

int run_init(const struct options *options);
int run_pki_init(const struct options *options);
int run_pki_issue(const struct options *options);
int run_pki_revoke(const struct options *options);
int run_pki_crl(const struct options *options);

#endif
