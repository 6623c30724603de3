/* Implements `noctuad --check-config`. Instead of testing a list of requirements, the check runs
 * the real start-up code, up to the moment at which the event loop would begin. It does so in a
 * child process, on a copy of the data directory (replica/trial.h). So the check fails wherever a
 * real start would, with the same message. It contacts no other host, and so can't know whether the
 * peers will accept the node. */
#include "setup/check.h"

#include <errno.h>
#include <ftw.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/allocate.h"
#include "base/directory.h"
#include "base/log.h"
#include "base/text.h"
#include "config/control.h"
#include "replica/trial.h"

#define EXIT_WRONG 2
/* The exit status if the trial start of `--check-config` couldn't be run at all, for example
 * because its temporary folder has no room for a copy of the data. */
#define EXIT_NOT_TRIED 3
#define CERTIFICATE_WARNING_DAYS 7
/* The standard directory for the node's key and certificates. Before each start, the systemd unit
 * makes these files readable for the node's user. So `--check-config` may read them as root, even
 * if that user can't read them yet. */
#define TLS_OF_UNIT "/etc/noctua/tls"

bool node_become_owner(const char *directory) {
    struct stat status;
    if (geteuid() != 0 || stat(directory, &status) != 0 || status.st_uid == 0) {
        return true;
    }
    /* Switch to the directory's owner. As systemd does, also take on that user's supplementary
     * groups, because the node's key may be readable only through one of them. */
    const struct passwd *entry = getpwuid(status.st_uid);
    gid_t group = entry != NULL ? entry->pw_gid : status.st_gid;
    return (entry != NULL ? initgroups(entry->pw_name, group) : setgroups(0, NULL)) == 0 &&
           setgid(group) == 0 && setuid(status.st_uid) == 0;
}

static void warn_of_control(const struct node_config *config, const char *path) {
    struct spec_findings *findings = allocate_zeroed(sizeof *findings);
    struct buffer text = {0};
    findings_init(findings, path);
    control_check(config, findings);
    findings_format(findings, &text);
    (void)fputs(text.data == NULL ? "" : text.data, stderr);
    buffer_finish(&text);
    free(findings);
}

/* Prints a warning for each secret of the alarm receivers that can't be read. That is not an error,
 * because the secret's environment variable may be set for the daemon although it isn't set for
 * this process. */
static void warn_of_secrets(const struct node_config *config, const char *path) {
    struct pager_receivers receivers;
    struct unread_secret unread[ALARM_SECRET_MAX];
    uint32_t count = alarm_receivers_read(config, &receivers, unread);
    for (uint32_t i = 0; i < count; i++) {
        (void)fprintf(stderr, "%s: warning: %s: its secret can't be used: %s\n", path,
                      unread[i].key, unread[i].error.message);
    }
    explicit_bzero(&receivers, sizeof receivers);
}

static int tell_failure(const struct noctuad *node, const char *user, const char *why) {
    (void)fprintf(stderr, "%s: error: the start would fail%s%s: %s\n", node->config_path,
                  user[0] == '\0' ? "" : " for the user ", user, why);
    return EXIT_WRONG;
}

static int tell_not_tried(const struct noctuad *node, const char *why) {
    (void)fprintf(stderr, "%s: warning: a trial start was given up: %s\n", node->config_path, why);
    return EXIT_NOT_TRIED;
}

/* Runs the node's start-up code on a copy of its data directory, to see whether a real start would
 * work. This function runs in a child process, and returns the child's exit status. `folder` is an
 * empty temporary folder for the copy, which the parent removes afterwards. */
static int try_start(struct noctuad *node, const char *user, const char *folder) {
    struct node_config *config = &node->config;
    struct error error = {0};
    char real[CONFIG_PATH_SIZE], copy[CONFIG_PATH_SIZE] = "";
    (void)TEXT_COPY(real, config->data);
    (void)TEXT_APPEND(copy, "%s/data", folder);
    const struct trial trial = {.directory = real,
                                .folder = folder,
                                .copy = copy,
                                .cluster = config->cluster,
                                .node = config->node,
                                .is_locked = trial_is_locked(real),
                                .may_make = config->first_start != FIRST_START_MANUAL};
    node_spare_own_ports(config, trial.is_locked);
    log_configure(LOG_LEVEL_ERROR, config->log.format, config->node);
    node->is_trial = true;
    node->loop = uv_default_loop();
    (void)TEXT_COPY(config->data, copy);
    enum error_code code = trial_prepare(&trial, &error);
    if (code == ERROR_UNAVAILABLE) {
        return tell_not_tried(node, error.message);
    }
    if (code != ERROR_OK || replica_check_is_wanted(real, &error) != ERROR_OK ||
        node_first_start(node, &error) != ERROR_OK ||
        node_create_modules(node, &error) != ERROR_OK) {
        char why[NODE_FAILURE_SIZE];
        trial_name_real_directory(&trial, &error);
        node_describe_failure(node, &error, why);
        return tell_failure(node, user, why);
    }
    return EXIT_SUCCESS;
}

/* A callback for nftw that makes each directory accessible, so that its files can be removed. */
static int open_up(const char *path, const struct stat *status, int kind, struct FTW *place) {
    (void)place;
    if (S_ISDIR(status->st_mode) && kind != FTW_NS) {
        (void)chmod(path, S_IRWXU);
    }
    return 0;
}

/* Waits for the child to exit, and returns false if that fails. The caller has blocked `signals`.
 * If a signal such as SIGTERM arrives, kills the child and raises the signal again. The signal then
 * stays pending until the caller has cleaned up and unblocks it. */
static bool wait_for_child(pid_t child, const sigset_t *signals, int *ret_status) {
    int number = 0;
    pid_t ended;
    while ((ended = waitpid(child, ret_status, WNOHANG)) == 0) {
        if (sigwait(signals, &number) == 0 && number != SIGCHLD) {
            (void)kill(child, SIGKILL);
            (void)raise(number);
            return waitpid(child, ret_status, 0) == child;
        }
    }
    return ended == child;
}

/* Runs a trial start of the node in a child process, on a copy of the data directory in a temporary
 * folder under `place`. The child exits without closing its modules, so their threads may write to
 * the copy until the exit. Therefore the parent removes the copy, and blocks signals until it has
 * done so. */
static int try_start_in_child(struct noctuad *node, const char *user, const char *place) {
    enum { OPEN_FOLDERS_MAX = 8 };
    static const int awaited[] = {SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    char folder[CONFIG_PATH_SIZE] = "";
    sigset_t signals, before;
    int status = 0;
    if (place == NULL || place[0] != '/' ||
        !text_append(folder, CONFIG_PATH_SIZE / 2, "%s/noctua-check-XXXXXX", place) ||
        mkdtemp(folder) == NULL) {
        return EXIT_NOT_TRIED;
    }
    (void)signal(SIGCHLD, SIG_DFL);
    (void)sigemptyset(&signals);
    for (size_t i = 0; i < ARRAY_LENGTH(awaited); i++) {
        (void)sigaddset(&signals, awaited[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &signals, &before);
    pid_t child = fork();
    if (child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* an orphan would hold the node's ports */
        (void)sigprocmask(SIG_SETMASK, &before, NULL);
        _exit(try_start(node, user, folder));
    }
    bool has_ended = child > 0 && wait_for_child(child, &signals, &status);
    int reason = errno;
    (void)nftw(folder, open_up, OPEN_FOLDERS_MAX, FTW_PHYS);
    directory_remove(folder);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    if (!has_ended) {
        return tell_not_tried(node, strerror(reason));
    }
    return WIFEXITED(status) ? WEXITSTATUS(status)
                             : tell_failure(node, user, strsignal(WTERMSIG(status)));
}

/* A trial start of the node needs a temporary folder for a copy of the data directory. This
 * function tries several places for that folder, until one is usable. In a container with a
 * read-only file system, usually only /dev/shm is writable. */
static int try_start_somewhere(struct noctuad *node, const char *user) {
    const char *const places[] = {getenv("TMPDIR"), "/tmp", "/var/tmp", "/dev/shm"};
    for (size_t i = 0; i < ARRAY_LENGTH(places); i++) {
        int status = try_start_in_child(node, user, places[i]);
        if (status != EXIT_NOT_TRIED) {
            return status;
        }
    }
    (void)fprintf(stderr,
                  "%s: error: no start could be tried in /tmp, /var/tmp or /dev/shm; set TMPDIR to "
                  "a folder with room for a copy of the data\n",
                  node->config_path);
    return EXIT_FAILURE;
}

static int check_identity(struct noctuad *node, const char *user) {
    struct error error = {0};
    if (node->identity == NULL &&
        node_load_identity(&node->config, &node->identity, &error) != ERROR_OK) {
        return tell_failure(node, user, error.message);
    }
    int64_t days = tls_identity_days_left(node->identity, clock_wall_ms(node->clock));
    if (days < CERTIFICATE_WARNING_DAYS) {
        (void)fprintf(stderr, "%s: warning: tls: the %s ends in %lld days: renew it\n",
                      node->config_path, tls_identity_expiring(node->identity), (long long)days);
    }
    return EXIT_SUCCESS;
}

/* If this process runs as root, switches to the user who will run the node, because a check as root
 * would miss wrong permissions. Stores that user's name in `user`, which stays empty if the user
 * doesn't change. Returns an exit status. */
static int become_user_of_node(struct noctuad *node, char user[NAME_SIZE]) {
    struct error error = {0};
    uid_t caller = geteuid();
    char *config_path = realpath(node->config_path, NULL);
    if (text_equal(node->config.tls, TLS_OF_UNIT)) {
        (void)node_load_identity(&node->config, &node->identity, &error);
    }
    int status = EXIT_SUCCESS;
    if (!node_become_owner(node->config.data)) {
        (void)fprintf(stderr,
                      "%s: warning: checking as root, who can't become the owner of %s: %s\n",
                      node->config_path, node->config.data, strerror(errno));
    } else if (geteuid() != caller) {
        const struct passwd *entry = getpwuid(geteuid());
        (void)(entry != NULL ? text_append(user, NAME_SIZE, "%s", entry->pw_name)
                             : text_append(user, NAME_SIZE, "%u", (unsigned)geteuid()));
        if (config_path != NULL && access(config_path, R_OK) != 0) {
            error_fill(&error, ERROR_IO, "%s: %s", config_path, strerror(errno));
            status = tell_failure(node, user, error.message);
        }
    }
    free(config_path);
    return status;
}

int node_check_config(struct noctuad *node) {
    char user[NAME_SIZE] = "";
    warn_of_control(&node->config, node->config_path);
    warn_of_secrets(&node->config, node->config_path);
    int status = become_user_of_node(node, user);
    status = status == EXIT_SUCCESS ? check_identity(node, user) : status;
    status = status == EXIT_SUCCESS ? try_start_somewhere(node, user) : status;
    tls_identity_unref(node->identity);
    if (status == EXIT_SUCCESS) {
        (void)printf("%s is good\n", node->config_path);
    }
    return status;
}
