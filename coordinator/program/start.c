/* The daemon's side of a program: starts a runner for it, reads its record, and asks the runner to
 * stop (see program/program.h). */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "program_private.h"
#include "core/limits.h"

/* --- what the program gets --- */

/* A program inherits only the variables of these three lists, because others may hold secrets. */
static const char *const basics[] = {"PATH",   "HOME", "USER", "LOGNAME", "SHELL",
                                     "TMPDIR", "LANG", "TZ",   "LC_ALL"};
/* ECS, Pod Identity and IRSA give a process its role through these. AWS_REGION is left out, because
 * it would override an AWS_DEFAULT_REGION that a program sets. */
static const char *const of_the_role[] = {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                                          "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                                          "AWS_CONTAINER_AUTHORIZATION_TOKEN",
                                          "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
                                          "AWS_WEB_IDENTITY_TOKEN_FILE",
                                          "AWS_ROLE_ARN",
                                          "AWS_ROLE_SESSION_NAME",
                                          "AWS_STS_REGIONAL_ENDPOINTS"};
static const char *const of_the_proxy[] = {"HTTPS_PROXY", "https_proxy", "HTTP_PROXY",
                                           "http_proxy",  "ALL_PROXY",   "all_proxy",
                                           "NO_PROXY",    "no_proxy",    "AWS_CA_BUNDLE"};
#define INHERITED_MAX                                                                              \
    (ARRAY_LENGTH(basics) + ARRAY_LENGTH(of_the_role) + 1 + ARRAY_LENGTH(of_the_proxy))
enum { OWN_COUNT = 10, VARIABLE_SIZE = 32 + PATH_MAX };

struct environment {
    char own[OWN_COUNT][VARIABLE_SIZE];
    char *all[OWN_COUNT + INHERITED_MAX + 1];
    size_t count;
};

/* Returns the entry "NAME=VALUE" of this process's environment, or NULL. */
static char *find_variable(const char *name) {
    char **entry = environ;
    while (*entry != NULL && !(text_starts_with(*entry, name) && (*entry)[strlen(name)] == '=')) {
        entry++;
    }
    return *entry;
}

/* Adds those of the named variables that this process has, except the ones in `withheld`. */
static void inherit(struct environment *environment, const char *const *names, size_t name_count,
                    const char *withheld) {
    for (size_t i = 0; i < name_count; i++) {
        char word[64];
        char *entry = find_variable(names[i]);
        (void)snprintf(word, sizeof word, " %s ", names[i]);
        if (entry != NULL && (withheld == NULL || strstr(withheld, word) == NULL)) {
            environment->all[environment->count++] = entry;
        }
    }
}

/* Returns false if one of the request's values is too long. */
static bool make_environment(const struct program_request *request, struct environment *ret) {
    char epoch[32], confirm[32], dead[PATH_MAX];
    bool has_dead =
        request->users_region != NULL && dead_regions_path(dead, request->data, request->service);
    (void)snprintf(confirm, sizeof confirm, "%" PRIu64, request->confirm_ms);
    (void)snprintf(epoch, sizeof epoch, "%" PRIu64, request->epoch);
    const struct {
        const char *name, *value;
    } own[OWN_COUNT] = {{"NOCTUA_ID", request->id},
                        {"NOCTUA_SERVICE", request->service},
                        {"NOCTUA_FROM", request->from},
                        {"NOCTUA_TO", request->to},
                        {"NOCTUA_MOVE_KIND", request->move_kind},
                        {"NOCTUA_EPOCH", epoch},
                        {"NOCTUA_USERS_REGION", request->users_region},
                        {"NOCTUA_DEAD_REGIONS_FILE", has_dead ? dead : NULL},
                        {"NOCTUA_KEYS", request->keys},
                        {"NOCTUA_CONFIRM_MS", request->keys == NULL ? NULL : confirm}};
    ret->count = 0;
    bool fits = true;
    for (size_t i = 0; i < OWN_COUNT; i++) {
        if (own[i].value == NULL) {
            continue;
        }
        int length = snprintf(ret->own[i], VARIABLE_SIZE, "%s=%s", own[i].name, own[i].value);
        fits = fits && length > 0 && length < VARIABLE_SIZE;
        ret->all[ret->count++] = ret->own[i];
    }
    inherit(ret, basics, ARRAY_LENGTH(basics), request->secret_variables);
    inherit(ret, of_the_role, ARRAY_LENGTH(of_the_role), request->secret_variables);
    if (find_variable("AWS_WEB_IDENTITY_TOKEN_FILE") != NULL) {
        /* Without a region, the AWS CLI would take IRSA's token to the STS of us-east-1. */
        inherit(ret, &(const char *){"AWS_DEFAULT_REGION"}, 1, request->secret_variables);
    }
    if (request->uses_proxy) {
        inherit(ret, of_the_proxy, ARRAY_LENGTH(of_the_proxy), request->secret_variables);
    }
    ret->all[ret->count] = NULL;
    return fits;
}

/* --- the runner's process --- */

/* Runners that this process started and hasn't waited for: 0 is a free place. */
static pid_t runners[PROGRAM_RUNNING_MAX];

/* Waits for the runners that have ended, which would otherwise stay zombies. Their pids can't be
 * reused before this wait. Returns a free element of `runners`, or NULL. */
static pid_t *reap_runners(void) {
    pid_t *place = NULL;
    for (size_t i = 0; i < PROGRAM_RUNNING_MAX; i++) {
        if (runners[i] != 0 && waitpid(runners[i], NULL, WNOHANG) != 0) {
            runners[i] = 0;
        }
        place = runners[i] == 0 ? &runners[i] : place;
    }
    return place;
}

static int arrange_files(posix_spawn_file_actions_t *files, const int fds[SPAWN_FD_COUNT]) {
    bool is_runner = fds[RUNNER_RECORD_FD] >= 0;
    int failure = is_runner ? 0 : posix_spawn_file_actions_addchdir_np(files, "/");
    for (int fd = SPAWN_FD_COUNT - 1; fd >= 0 && failure == 0; fd--) {
        failure = fds[fd] >= 0 ? posix_spawn_file_actions_adddup2(files, fds[fd], fd) : 0;
    }
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO && failure == 0; fd++) {
        failure =
            fds[fd] < 0 ? posix_spawn_file_actions_addopen(files, fd, "/dev/null", O_RDWR, 0) : 0;
    }
    return failure != 0
               ? failure
               : posix_spawn_file_actions_addclosefrom_np(files, RUNNER_RECORD_FD + is_runner);
}

int program_spawn(const struct program_request *request, const char *path, char *const *arguments,
                  const int fds[SPAWN_FD_COUNT], pid_t *ret_pid) {
    static const short flags = POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK;
    struct environment environment;
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    (void)sigemptyset(&none);
    (void)sigfillset(&all); /* or the program would inherit the signals that are ignored here */
    int failure =
        make_environment(request, &environment) ? posix_spawn_file_actions_init(&files) : E2BIG;
    if (failure != 0) {
        return failure;
    }
    (void)posix_spawnattr_init(&attributes); /* these can't fail, with what they are given */
    (void)posix_spawnattr_setflags(&attributes, flags);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    failure = arrange_files(&files, fds);
    if (failure == 0) {
        failure = posix_spawn(ret_pid, path, &files, &attributes, arguments, environment.all);
    }
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    return failure;
}

static enum error_code start(const struct program_request *request, struct command *command,
                             int record, pid_t *ret_runner, struct error *error) {
    char timeout[32];
    char *arguments[RUNNER_PROGRAM + PROGRAM_WORD_MAX + 1] = {
        (char *)RUNNER_NAME, (char *)request->id, (char *)request->data, timeout, command->path};
    const int fds[SPAWN_FD_COUNT] = {-1, -1, -1, record};
    (void)snprintf(timeout, sizeof timeout, "%" PRIu32, request->timeout_ms);
    for (size_t i = 1; command->words[i - 1] != NULL; i++) {
        arguments[RUNNER_PROGRAM + i] = command->words[i];
    }
    int failure = program_spawn(request, "/proc/self/exe", arguments, fds, ret_runner);
    return failure == 0 ? ERROR_OK
                        : error_set(error, ERROR_UNAVAILABLE, "%s can't be started: %s",
                                    command->words[0], strerror(failure));
}

enum error_code program_start(const struct program_request *request, struct error *error) {
    struct command command;
    int record = -1;
    /* Look for an earlier start first, because the caller takes any error but ERROR_EXISTS to mean
     * that the program was never started. */
    enum error_code code = record_open(request->data, request->id, &record, error);
    if (code == ERROR_OK && record >= 0) {
        (void)close(record);
        return error_set(error, ERROR_EXISTS, "%s was started before", request->id);
    }
    if (code == ERROR_OK &&
        (request->timeout_ms == 0 || request->timeout_ms > PROGRAM_TIMEOUT_MAX_MS)) {
        code = error_set(error, ERROR_INVALID, "a program's timeout is between 1 ms and 7 days");
    }
    if (code == ERROR_OK) {
        code = command_read(request->programs, request->command, &command, error);
    }
    pid_t *runner = reap_runners();
    if (code == ERROR_OK && runner == NULL) {
        code = error_set(error, ERROR_LIMIT, "%d programs run on this node already",
                         PROGRAM_RUNNING_MAX);
    }
    if (code == ERROR_OK) {
        code = record_create(request->data, request->id, &record, error);
    }
    if (code != ERROR_OK) {
        return code;
    }
    code = start(request, &command, record, runner, error);
    if (code != ERROR_OK) {
        record_remove(request->data, request->id);
    }
    (void)close(record); /* the runner's copy of the descriptor keeps the lock */
    return code;
}

/* --- later --- */

enum error_code program_look(const char *data, const char *id, struct program_report *ret,
                             struct error *error) {
    (void)reap_runners();
    return program_read_report(data, id, ret, error);
}

enum error_code program_read_report(const char *data, const char *id, struct program_report *ret,
                                    struct error *error) {
    struct record record = {.runner = 0};
    int fd = -1;
    enum error_code code = record_open(data, id, &fd, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (fd >= 0) {
        /* Test the lock before reading, because a runner writes the result before it releases the
         * lock. */
        bool is_held = record_is_held(fd);
        bool is_whole = record_read(fd, &record);
        bool has_ended = is_whole && record.report.state == PROGRAM_ENDED;
        (void)close(fd);
        record.report.state = is_held     ? PROGRAM_RUNNING
                              : has_ended ? PROGRAM_ENDED
                                          : PROGRAM_UNKNOWN;
    }
    *ret = record.report;
    return ERROR_OK;
}

enum error_code program_stop(const char *data, const char *id, struct error *error) {
    struct record record = {.runner = 0};
    int fd = -1;
    enum error_code code = record_open(data, id, &fd, error);
    if (code != ERROR_OK) {
        return code;
    }
    bool is_known = fd >= 0 && record_is_held(fd) && record_read(fd, &record) && record.runner > 0;
    int runner = is_known ? pidfd_open(record.runner, 0) : -1;
    /* If the record is still locked, the runner was alive at pidfd_open. So the descriptor refers
     * to the runner, and not to a later process with the same pid. */
    bool is_told =
        runner >= 0 && record_is_held(fd) && pidfd_send_signal(runner, SIGTERM, NULL, 0) == 0;
    if (runner >= 0) {
        (void)close(runner);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_told ? ERROR_OK : error_set(error, ERROR_NOT_FOUND, "%s isn't running", id);
}
