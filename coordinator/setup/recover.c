/* `noctuad recover` and `noctuad restore FILE` turn this node into a new group of one node. They
 * differ only in the source of the state, which is the node's own log or a backup. Both commands
 * show the source, look for nodes that still run, ask the person, and only then change the data
 * directory (replica/recovery.h). */
#include "setup/recover.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "codec/backup_codec.h"
#include "replica/first_start.h"
#include "replica/recovery.h"
#include "setup/check.h"
#include "setup/install.h"

#define STOP_COMMAND "`systemctl stop noctuad`, or the chart's value `stopped`"

struct work {
    struct noctuad *node;
    const struct recover_request *request;
    struct replica_options options;
    struct held_log held; /* held.state is NULL while the data directory is empty */
    struct recover_source source;
    struct error error;
    /* Advice for the person, which is printed after the error's message; or NULL. */
    const char *advice;
};

/* --- the source --- */

static enum error_code read_backup(struct work *work) {
    struct recover_source *source = &work->source;
    struct error *error = &work->error;
    struct backup_head head = {0};
    char *bytes = NULL;
    size_t size_bytes = 0;
    if (file_read(source->backup, CODEC_BACKUP_SIZE_MAX, &bytes, &size_bytes, error) != ERROR_OK) {
        return error->code;
    }
    source->state = calloc(1, sizeof *source->state);
    enum error_code code =
        source->state == NULL ? error_set(error, ERROR_NO_MEMORY, "no memory for the state")
                              : codec_decode_backup(bytes, size_bytes, &head, source->state, error);
    file_forget(bytes, size_bytes);
    if (code == ERROR_OK && !work->request->only_tries &&
        !text_equal(head.cluster, work->node->config.cluster)) {
        code = error_set(error, ERROR_REFUSED,
                         "it is a backup of the group %s, but this node's `cluster` is %s",
                         head.cluster, work->node->config.cluster);
    }
    if (code != ERROR_OK) {
        return error_prefix(error, "%s", source->backup);
    }
    source->wall_ms = head.wall_ms;
    (void)TEXT_COPY(source->backup_node, head.node);
    return ERROR_OK;
}

static const char *advise_on_log(const struct work *work) {
    bool restores = work->source.backup != NULL;
    switch (work->error.code) {
    case ERROR_CONFLICT:
        return "Stop it first, with " STOP_COMMAND;
    case ERROR_UNAVAILABLE:
        return "Set TMPDIR to a folder with room for a copy of the data";
    case ERROR_CORRUPT:
        return restores ? "Move the files of the data directory aside, and repeat this command"
                        : "A damaged node can't be the source. Keep its files, and recover on "
                          "another survivor, or use `noctuad restore FILE` with a backup";
    default:
        return NULL;
    }
}

static enum error_code read_log(struct work *work) {
    const char *place = getenv("TMPDIR");
    char folder[CONFIG_PATH_SIZE] = "";
    place = place != NULL && place[0] == '/' ? place : "/tmp";
    (void)TEXT_APPEND(folder, "%s/noctua-recover-XXXXXX", place);
    enum error_code code;
    if (mkdtemp(folder) == NULL) {
        code = error_set(&work->error, ERROR_UNAVAILABLE, "can't make a folder in %s: %s", place,
                         strerror(errno));
    } else {
        code = recovery_read_log(&work->options, folder, &work->held, &work->error);
        directory_remove(folder);
    }
    work->advice = code != ERROR_OK ? advise_on_log(work) : NULL;
    return code;
}

/* Checks that restoring the backup destroys nothing of value. The directory's log may be replaced
 * if it has no spec, like the log that nodes create by themselves on empty volumes. It may also be
 * replaced if it holds only a restored backup on which no node has run. */
static enum error_code check_is_replaceable(struct work *work) {
    const struct state *held = work->held.state;
    if (held == NULL || held->spec_index == 0 ||
        (held->recovery.from_backup && held->recovery.index == held->applied_index)) {
        return ERROR_OK;
    }
    work->advice = "Use `noctuad recover` for that state. To use the backup instead, first move "
                   "the files of the data directory aside";
    return error_set(&work->error, ERROR_EXISTS, "%s holds a state of the group",
                     work->options.directory);
}

static enum error_code take_own_log(struct work *work) {
    struct state *held = work->held.state;
    if (held == NULL || held->incarnation == 0) {
        work->advice = "Recover on another survivor, or use `noctuad restore FILE` with a backup";
        return error_set(&work->error, ERROR_NOT_FOUND, "%s holds no state of a group",
                         work->options.directory);
    }
    work->source.state = held;
    work->source.wall_ms = held->events[(held->event_count - 1) % EVENT_MAX].wall_ms;
    return ERROR_OK;
}

/* Loads the state to recover from, which is the backup or the node's own log. Reads the backup and
 * the node's key first, and only then switches from root to the owner of the data directory, who
 * may not be able to read those files yet. */
static enum error_code find_source(struct work *work) {
    struct noctuad *node = work->node;
    const char *directory = node->config.data;
    bool restores = work->source.backup != NULL;
    if ((restores && read_backup(work) != ERROR_OK) ||
        node_load_identity(&node->config, &node->identity, &work->error) != ERROR_OK) {
        return work->error.code;
    }
    if (!node_become_owner(directory)) {
        return error_set(&work->error, ERROR_IO, "can't use %s as its owner: %s", directory,
                         strerror(errno));
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* set only now, because a change of user clears it */
    node_replica_options(node, &work->options);
    if (replica_stage_of(directory) != REPLICA_STAGE_EMPTY && read_log(work) != ERROR_OK) {
        return work->error.code;
    }
    return restores ? check_is_replaceable(work) : take_own_log(work);
}

/* --- the recovery --- */

static enum error_code check_is_alone(struct work *work) {
    char running[NAME_SIZE] = "";
    if (recovery_call_roll(&work->options, running, &work->error) != ERROR_OK) {
        work->advice = "If this node waits for its peers, stop it first, with " STOP_COMMAND;
        return work->error.code;
    }
    if (running[0] == '\0') {
        return ERROR_OK;
    }
    work->advice = "If the group can still reach a quorum, or was recovered already, don't recover "
                   "here. Otherwise stop every node, and compare the survivors with `noctuad "
                   "recover --show`. To try a backup, use `noctuad restore FILE --try`";
    return error_set(&work->error, ERROR_CONFLICT, "node %s is running", running);
}

static enum error_code ask_person(struct work *work) {
    char answer[sizeof "yes\n"] = "";
    if (work->request->is_confirmed) {
        return ERROR_OK;
    }
    if (isatty(STDIN_FILENO) == 0) {
        return error_set(&work->error, ERROR_INVALID,
                         "can't ask without a terminal: add --yes if you vouch for this");
    }
    (void)printf("Type yes to go on: ");
    (void)fflush(stdout);
    return fgets(answer, sizeof answer, stdin) != NULL && text_equal(answer, "yes\n")
               ? ERROR_OK
               : error_set(&work->error, ERROR_CANCELLED, "the answer wasn't yes");
}

/* Founds the new group of a recovery, by replacing the node's Raft log. If the data directory is
 * empty, there is no log to replace. The directory is then first initialized as for a node that
 * joins a group, which gives it an empty log. */
static enum error_code make_group(struct work *work) {
    const struct recover_source *source = &work->source;
    const struct command_recover recover = {.copy_wall_ms = source->wall_ms,
                                            .from_backup = source->backup != NULL,
                                            .has_large_epochs = work->request->wants_large_epochs};
    char old_log[PATH_MAX];
    assert(source->state != NULL);
    if (work->held.state == NULL &&
        (node_make_directory(work->node, false, &work->error) != ERROR_OK ||
         read_log(work) != ERROR_OK)) {
        return work->error.code;
    }
    if (recovery_replace_log(&work->options, &work->held, source->state, recover, old_log,
                             &work->error) != ERROR_OK) {
        return work->error.code;
    }
    (void)printf("Node %s is now a new group.\n", work->options.node);
    if (old_log[0] != '\0') {
        (void)printf("Its old log is kept in %s.\n", old_log);
    }
    return ERROR_OK;
}

/* Does everything that precedes the change of the data directory: loads and prints the state to
 * recover from, checks that no other node runs, and asks the person. Sets *ret_is_due to true if
 * the caller is to make the new group. */
static enum error_code prepare(struct work *work, bool *ret_is_due) {
    const struct recover_request *request = work->request;
    if (find_source(work) != ERROR_OK) {
        return work->error.code;
    }
    recover_print_source(work->node, &work->source);
    if (request->shows_only) {
        return ERROR_OK;
    }
    if (request->backup == NULL && work->held.votes_alone) {
        /* This case also occurs if an earlier `noctuad recover` was interrupted after it had
         * replaced the log: the node is then already a new group of one. */
        (void)printf("Node %s is its group's only voter, so it needs no recovery, only a start.\n",
                     work->options.node);
        return ERROR_OK;
    }
    if (check_is_alone(work) != ERROR_OK) {
        return work->error.code;
    }
    if (!request->wants_large_epochs) {
        recover_warn_of_large_epochs(&work->source);
    }
    recover_print_terms(work->node, &work->source);
    if (request->is_dry) {
        (void)printf("This was a dry run, and nothing was changed.\n");
        return ERROR_OK;
    }
    *ret_is_due = ask_person(work) == ERROR_OK;
    return *ret_is_due ? ERROR_OK : work->error.code;
}

static int recover_as_owner(struct noctuad *node, const struct recover_request *request) {
    struct work work = {.node = node, .request = request, .source.backup = request->backup};
    bool is_due = false;
    log_configure(LOG_LEVEL_ERROR, node->config.log.format, node->config.node);
    node->loop = uv_default_loop();
    enum error_code code = prepare(&work, &is_due);
    code = is_due ? make_group(&work) : code;
    if (code != ERROR_OK) {
        (void)fprintf(stderr, "noctuad: %s%s%s. %s\n", text_make_line(work.error.message),
                      work.advice != NULL ? ". " : "", work.advice != NULL ? work.advice : "",
                      is_due ? "Remove the cause, and repeat this command" : "Nothing was changed");
    }
    if (work.source.state != work.held.state) {
        free(work.source.state);
    }
    free(work.held.state);
    tls_identity_unref(node->identity);
    return code == ERROR_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}

int node_try_backup(struct noctuad *node, const struct recover_request *request) {
    struct work work = {.node = node, .request = request, .source.backup = request->backup};
    enum error_code code = read_backup(&work);
    if (code == ERROR_OK) {
        recover_print_source(node, &work.source);
        code = recovery_try(work.source.state, clock_wall_ms(node->clock), &work.error);
    }
    free(work.source.state);
    if (code != ERROR_OK) {
        (void)fprintf(stderr, "noctuad: %s\n", text_make_line(work.error.message));
        return EXIT_FAILURE;
    }
    (void)printf("This backup can be restored. Nothing was written, and nobody was contacted.\n");
    return EXIT_SUCCESS;
}

/* The recovery runs in a child process, which switches to the owner of the data directory. The
 * parent keeps its privileges, because it must be root to start the systemd unit afterwards. */
int node_recover(struct noctuad *node, const struct recover_request *request) {
    int status = 0;
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* keeps stdout and stderr in order over ssh */
    (void)signal(SIGCHLD, SIG_DFL);
    pid_t child = fork();
    if (child == 0) {
        exit(recover_as_owner(node, request));
    }
    if (child < 0 || waitpid(child, &status, 0) != child || !WIFEXITED(status)) {
        (void)fprintf(stderr, "noctuad: the work was cut short (%s). Repeat this command\n",
                      WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : strerror(errno));
        return EXIT_FAILURE;
    }
    if (status != 0 || request->shows_only || request->is_dry) {
        return WEXITSTATUS(status);
    }
    const struct installation installation = {node->config_path, node->config, true};
    if (getenv("KUBERNETES_SERVICE_HOST") != NULL) {
        (void)printf("To start the node, run `helm upgrade` without the value `stopped`.\n");
    } else {
        status = install_check_and_start(&installation);
    }
    if (status == EXIT_SUCCESS) {
        (void)printf("Once it runs, take the services over: %s\n", ADVICE(adopt_all));
    }
    return status;
}
