/* The second half of `noctuad install`: runs `noctuad --check-config`, has systemd start the node,
 * and reports whether the start has worked. A node of a new group isn't ready until all its peers
 * are installed, so the start must not wait for readiness. */
#include "setup/install.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "main/node.h"

#define UNIT "noctuad.service"
#define LOOK_EVERY_MS 200
/* How long `noctuad install` keeps watching a started node that waits for its peers. The time must
 * let the node finish its start if the peers are already running: a peer tries to connect at least
 * every 2 s, and a node's first start needs two rounds of contact with its peers. */
#define PEERS_WITHIN_MS 6000
#define START_WITHIN_MS 120000
#define OUTPUT_SIZE 2048
#define EXIT_NOT_RUN 127

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* --- other programs --- */

/* Starts a program with `out` as its standard output. */
static pid_t spawn(const char *const *words, int out) {
    pid_t child = fork();
    if (child != 0) {
        return child;
    }
    if (dup2(out, STDOUT_FILENO) >= 0) {
        (void)execvp(words[0], (char *const *)words);
    }
    (void)fprintf(stderr, "noctuad: can't run %s: %s\n", words[0], strerror(errno));
    _exit(EXIT_NOT_RUN);
}

static bool await_success(pid_t child) {
    int status = 0;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

static bool run(const char *const *words) {
    return await_success(spawn(words, STDERR_FILENO));
}

/* --- the unit --- */

enum unit_state { UNIT_UNKNOWN, UNIT_STARTS, UNIT_WAITS, UNIT_RUNS, UNIT_FAILED };

/* Asks systemd for the state of the node's unit. If the result is UNIT_WAITS, ret_peers receives
 * the names of the peers that the node waits for. */
static enum unit_state read_unit(char ret_peers[OUTPUT_SIZE]) {
    static const char waits[] = "StatusText=" STATUS_WAITS_FOR;
    char text[OUTPUT_SIZE] = "";
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return UNIT_UNKNOWN;
    }
    pid_t child =
        spawn(WORDS("systemctl", "show", "--property=SubState,StatusText", UNIT), ends[1]);
    (void)close(ends[1]);
    size_t size = 0;
    for (ssize_t got = 1; got > 0; size += got > 0 ? (size_t)got : 0) {
        got = read(ends[0], text + size, sizeof text - 1 - size);
    }
    (void)close(ends[0]);
    if (!await_success(child)) {
        return UNIT_UNKNOWN;
    }
    if (strstr(text, "SubState=running\n") != NULL) {
        return UNIT_RUNS;
    }
    if (strstr(text, "SubState=failed") != NULL || strstr(text, "SubState=auto-restart") != NULL) {
        return UNIT_FAILED;
    }
    const char *peers = strstr(text, waits);
    if (peers == NULL || strstr(text, "SubState=start\n") == NULL) {
        return UNIT_STARTS;
    }
    peers += strlen(waits);
    (void)snprintf(ret_peers, OUTPUT_SIZE, "%.*s", (int)strcspn(peers, "\n"), peers);
    return UNIT_WAITS;
}

/* Polls the unit until the node runs or has failed, and returns the last state. Gives up when the
 * node has waited for its peers for PEERS_WITHIN_MS, or is still starting after START_WITHIN_MS. */
static enum unit_state await_unit(char ret_peers[OUTPUT_SIZE]) {
    uint64_t end_ms = clock_boottime_ms(&clock_system) + START_WITHIN_MS;
    bool has_waited = false;
    for (;;) {
        enum unit_state state = read_unit(ret_peers);
        uint64_t now_ms = clock_boottime_ms(&clock_system);
        if (state == UNIT_WAITS && !has_waited) {
            has_waited = true;
            end_ms = now_ms + PEERS_WITHIN_MS;
        }
        if ((state != UNIT_STARTS && state != UNIT_WAITS) || now_ms >= end_ms) {
            return state;
        }
        (void)usleep(LOOK_EVERY_MS * 1000);
    }
}

/* Shows the failed node's log, and stops and disables its systemd unit, which would otherwise fail
 * again every two seconds. */
static void tell_of_failure(const char *node, uint64_t since_ms) {
    char since[48];
    (void)snprintf(since, sizeof since, "--since=@%llu.%03u", (unsigned long long)(since_ms / 1000),
                   (unsigned)(since_ms % 1000));
    (void)run(WORDS("systemctl", "disable", "--now", "--quiet", UNIT));
    (void)run(WORDS("journalctl", "--sync"));
    /* Don't pass --lines: together with --since, some versions of journalctl then show the first
     * lines instead of the last. */
    (void)run(WORDS("journalctl", "--unit", UNIT, since, "--output=cat", "--quiet", "--no-pager"));
    (void)fprintf(stderr,
                  "noctuad: %s failed to start, so its unit is disabled. Its log, above, has the "
                  "cause. Remove the cause, and repeat this command\n",
                  node);
}

static int start_unit(const struct installation *installation) {
    const char *node = installation->config.node;
    char peers[OUTPUT_SIZE] = "";
    uint64_t since_ms = clock_wall_ms(&clock_system);
    /* Leave the node alone if it is running and this installation has written no file. In any other
     * case restart the unit, because an existing process may have read older files. */
    bool stays = !installation->has_written && read_unit(peers) == UNIT_RUNS;
    bool is_started = run(WORDS("systemctl", "enable", "--quiet", UNIT)) &&
                      (stays || (run(WORDS("systemctl", "stop", UNIT)) &&
                                 run(WORDS("systemctl", "start", "--no-block", UNIT))));
    switch (is_started ? await_unit(peers) : UNIT_UNKNOWN) {
    case UNIT_RUNS:
        (void)printf("%s runs.\n", node);
        return EXIT_SUCCESS;
    case UNIT_WAITS:
        (void)printf("%s has started, and waits for %s. If it goes on waiting once all nodes are "
                     "installed, see `journalctl -u noctuad`.\n",
                     node, peers);
        return EXIT_SUCCESS;
    case UNIT_FAILED:
        tell_of_failure(node, since_ms);
        return EXIT_FAILURE;
    case UNIT_STARTS:
        (void)fprintf(stderr, "noctuad: %s doesn't run yet; see `systemctl list-jobs`\n", node);
        return EXIT_FAILURE;
    default:
        (void)fprintf(stderr, "noctuad: systemctl failed, so %s may not be running\n", node);
        return EXIT_FAILURE;
    }
}

int install_check_and_start(const struct installation *installation) {
    const char *path = installation->config_path;
    const char *node = installation->config.node;
    if (!await_success(
            spawn(WORDS("/proc/self/exe", "--config", path, "--check-config"), STDOUT_FILENO))) {
        (void)fprintf(stderr,
                      "noctuad: the check failed, so %s wasn't started. Remove the cause, and "
                      "repeat this command\n",
                      node);
        return EXIT_FAILURE;
    }
    bool has_systemd = access("/run/systemd/system", F_OK) == 0; /* the test of sd_booted(3) */
    if (has_systemd && text_equal(path, CONFIG_DEFAULT)) {
        return start_unit(installation);
    }
    (void)printf(
        "%s wasn't started, because %s. Run this as the owner of %s: noctuad --config %s\n", node,
        text_equal(path, CONFIG_DEFAULT) ? "this machine doesn't run systemd"
                                         : "the systemd unit reads only " CONFIG_DEFAULT,
        installation->config.data, path);
    return EXIT_SUCCESS;
}
