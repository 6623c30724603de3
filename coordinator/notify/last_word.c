/* Pages the alarm `stopped` for a node that can't go on. systemd restarts such a node every few
 * seconds, so a mark in a file records that the page was delivered. Further failures then page
 * nobody, and the node ends the incident once it runs again (alarms.c). */
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "notify/alarms.h"
#include "replica/replica.h"

#define LAST_WORD_MS 10000
#define DISK_PATIENCE_MS 1000

/* --- the mark --- */

/* The file holds one byte. MARK_SENT means that a page was attempted, and MARK_TOLD that the page
 * was delivered. */
enum mark { MARK_NONE = '-', MARK_SENT = 's', MARK_TOLD = 't' };

/* The data directory may be the cause of the failure, so the temporary directory is a fallback. */
enum mark_directory { IN_DATA, IN_TEMPORARY, MARK_DIRECTORY_COUNT };

static const char *mark_path(const struct node_config *config, enum mark_directory directory,
                             char path[PATH_MAX]) {
    const char *temporary = getenv("TMPDIR");
    if (directory == IN_DATA) {
        (void)snprintf(path, PATH_MAX, "%s/last-word", config->data);
    } else {
        /* Two nodes with the same name may share a machine, in tests and drills. */
        (void)snprintf(path, PATH_MAX, "%s/noctuad-last-word-%016llx",
                       temporary != NULL && temporary[0] == '/' ? temporary : "/tmp",
                       (unsigned long long)replica_node_id(config->data, config->node));
    }
    return path;
}

/* Opens the mark's file. Returns -1 if there is no such file, or if it isn't a plain file of this
 * user: another user's file must not silence a page. */
static int open_mark(const struct node_config *config, enum mark_directory directory, int flags) {
    char path[PATH_MAX];
    struct stat status;
    int fd =
        open(mark_path(config, directory, path), flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd >= 0 && (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) ||
                    status.st_uid != geteuid() || status.st_nlink != 1)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* Returns 0 if the mark can't be read. */
static char read_mark(const struct node_config *config, enum mark_directory directory) {
    char mark = 0;
    int fd = open_mark(config, directory, O_RDONLY);
    if (fd >= 0) {
        if (read(fd, &mark, 1) != 1) {
            mark = 0;
        }
        (void)close(fd);
    }
    return mark;
}

static bool write_mark(const struct node_config *config, enum mark_directory directory, int flags,
                       char mark) {
    int fd = open_mark(config, directory, O_WRONLY | flags);
    bool written = fd >= 0 && write(fd, &mark, 1) == 1;
    if (fd >= 0) {
        (void)close(fd);
    }
    return written;
}

/* Writes the mark to the data directory, or else to the temporary directory. Only a running node
 * creates the file in the data directory, because `bootstrap` needs that directory to be empty. */
static void leave_mark(const struct node_config *config, enum mark mark) {
    if (!write_mark(config, IN_DATA, O_DSYNC, (char)mark)) {
        (void)write_mark(config, IN_TEMPORARY, O_CREAT, (char)mark);
    }
}

void last_word_prepare(const struct node_config *config) {
    if (read_mark(config, IN_DATA) == 0) {
        (void)write_mark(config, IN_DATA, O_CREAT, MARK_NONE);
    }
}

static bool has_mark_in_data(const struct node_config *config) {
    char mark = read_mark(config, IN_DATA);
    return mark == MARK_SENT || mark == MARK_TOLD;
}

bool last_word_has_mark(const struct node_config *config) {
    return has_mark_in_data(config) || read_mark(config, IN_TEMPORARY) != 0;
}

void last_word_clear_mark(const struct node_config *config) {
    char path[PATH_MAX];
    if (has_mark_in_data(config)) {
        (void)write_mark(config, IN_DATA, 0, MARK_NONE);
    }
    if (read_mark(config, IN_TEMPORARY) != 0) {
        (void)unlink(mark_path(config, IN_TEMPORARY, path));
    }
}

/* --- the failing node --- */

/* This process may hang in a disk access or have corrupt memory, and its links to the other nodes
 * must break now. So a new process sends the page, and this process doesn't wait for the result. */
void last_word_spawn(const struct node_config *config, const char *config_path, const char *why) {
    char text[ERROR_MESSAGE_MAX];
    size_t length = strnlen(why, sizeof text - 1);
    memcpy(text, why, length);
    text[length] = '\0';
    if (!config_has_alarm(config)) {
        return;
    }
    const char *const arguments[] = {"noctuad", "--config", config_path, "--last-word", text, NULL};
    pid_t pid;
    int code = posix_spawn(&pid, "/proc/self/exe", NULL, NULL, (char *const *)arguments, environ);
    if (code != 0) {
        LOG_EVENT(ALARM_NOT_SENT, LOG_TEXT("alarm", "stopped"), LOG_TEXT("to", "anybody"),
                  LOG_U64("status", 0), LOG_TEXT("why", strerror(code)), LOG_U64("again_ms", 0));
    }
}

/* --- the process that pages --- */

struct last_word {
    const struct node_config *config;
    const char *why;
    struct pager *pager;
    uv_work_t work; /* handles the mark, so that the page goes out even if the disk hangs */
    bool is_marked, was_told, is_begun;
    uint64_t began_ms;
};

static void read_and_mark(uv_work_t *work) {
    struct last_word *word = work->data;
    for (enum mark_directory directory = 0; directory < MARK_DIRECTORY_COUNT; directory++) {
        word->was_told = word->was_told || read_mark(word->config, directory) == MARK_TOLD;
    }
    if (!word->was_told) {
        leave_mark(word->config, MARK_SENT);
    }
}

static void on_marked(uv_work_t *work, int status) {
    struct last_word *word = work->data;
    (void)status;
    word->is_marked = true;
}

/* Begins the page once the mark is written, or after DISK_PATIENCE_MS, unless an earlier process
 * has delivered the page. Ends the loop when nothing is left to deliver, or after LAST_WORD_MS. */
static void on_last_word_timer(uv_timer_t *timer) {
    struct last_word *word = timer->data;
    uint64_t running_ms = clock_boottime_ms(&clock_system) - word->began_ms;
    bool is_repeated = word->is_marked && word->was_told;
    if (!word->is_begun && !is_repeated) {
        word->is_begun = word->is_marked || running_ms >= DISK_PATIENCE_MS;
        if (word->is_begun) {
            pager_begin(word->pager, &(struct incident_key){ALARM_STOPPED, ""}, word->why, NULL);
            pager_send(word->pager);
        }
        return;
    }
    bool is_told = pager_is_told(word->pager);
    if (is_told && word->is_marked && !is_repeated) {
        leave_mark(word->config, MARK_TOLD);
    }
    if (is_told || running_ms >= LAST_WORD_MS) {
        uv_close((uv_handle_t *)timer, NULL);
        pager_close(word->pager, NULL, NULL);
    }
}

int last_word_page_stopped(const struct node_config *config, const char *why) {
    struct pager_receivers receivers;
    struct last_word word = {
        .config = config, .why = why, .began_ms = clock_boottime_ms(&clock_system)};
    uv_loop_t loop;
    uv_timer_t timer;
    (void)alarm_receivers_load(config, &receivers);
    receivers.heartbeat_url[0] = '\0';
    if (uv_loop_init(&loop) != 0) {
        return EXIT_FAILURE;
    }
    word.pager = pager_create(&loop, &clock_system, config->cluster, config->node);
    pager_configure(word.pager, &receivers);
    word.work.data = &word;
    (void)uv_queue_work(&loop, &word.work, read_and_mark, on_marked);
    (void)uv_timer_init(&loop, &timer);
    timer.data = &word;
    (void)uv_timer_start(&timer, on_last_word_timer, 0, 100);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&loop);
    return EXIT_SUCCESS;
}
