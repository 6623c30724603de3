/* The page `stopped`, for a node that can't go on. systemd starts such a node again every few
 * seconds, so a mark in a file says that the page is out: the next failures page nobody, and the
 * node ends the incident once it runs again. */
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

/* The file's one byte. */
enum mark { MARK_NONE = '-', MARK_SENT = 's', MARK_TOLD = 't' };

/* The data directory may be what has failed; the temporary directory stands in for it. */
enum place { IN_DATA, IN_TEMPORARY, PLACE_COUNT };

static const char *path_of(const struct node_config *config, enum place place,
                           char path[PATH_MAX]) {
    const char *temporary = getenv("TMPDIR");
    if (place == IN_DATA) {
        (void)snprintf(path, PATH_MAX, "%s/last-word", config->data);
    } else {
        /* Two nodes of one name may share a machine, in tests and drills. */
        (void)snprintf(path, PATH_MAX, "%s/noctuad-last-word-%016llx",
                       temporary != NULL && temporary[0] == '/' ? temporary : "/tmp",
                       (unsigned long long)replica_node_id(config->data, config->node));
    }
    return path;
}

/* Returns -1 if there is no such file, or if the file is somebody else's and so must not silence a
 * page. */
static int open_mark(const struct node_config *config, enum place place, int flags) {
    char path[PATH_MAX];
    struct stat status;
    int fd = open(path_of(config, place, path), flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd >= 0 && (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) ||
                    status.st_uid != geteuid() || status.st_nlink != 1)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* Returns 0 if the mark can't be read. */
static char read_mark(const struct node_config *config, enum place place) {
    char mark = 0;
    int fd = open_mark(config, place, O_RDONLY);
    if (fd >= 0) {
        if (read(fd, &mark, 1) != 1) {
            mark = 0;
        }
        (void)close(fd);
    }
    return mark;
}

static bool write_mark(const struct node_config *config, enum place place, int flags, char mark) {
    int fd = open_mark(config, place, O_WRONLY | flags);
    bool written = fd >= 0 && write(fd, &mark, 1) == 1;
    if (fd >= 0) {
        (void)close(fd);
    }
    return written;
}

/* Only a running node creates the file in the data directory: `bootstrap` needs an empty one. */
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

bool last_word_take(const struct node_config *config) {
    char path[PATH_MAX];
    char mark = read_mark(config, IN_DATA);
    bool in_data =
        (mark == MARK_SENT || mark == MARK_TOLD) && write_mark(config, IN_DATA, 0, MARK_NONE);
    bool in_temporary =
        read_mark(config, IN_TEMPORARY) != 0 && unlink(path_of(config, IN_TEMPORARY, path)) == 0;
    return in_data || in_temporary;
}

/* --- the failing node --- */

/* This process may hang in a disk access or have corrupt memory, and its links must break now. So
 * another process pages, and this one doesn't wait for it. */
void last_word_spawn(const struct node_config *config, const char *config_path, const char *why) {
    char text[ERROR_MESSAGE_MAX];
    size_t length = strnlen(why, sizeof text - 1);
    memcpy(text, why, length);
    text[length] = '\0';
    if (!config_has_alarm(config)) {
        return;
    }
    char *const arguments[] = {(char *)"noctuad",
                               (char *)"--config",
                               (char *)config_path,
                               (char *)"--last-word",
                               text,
                               NULL};
    pid_t pid;
    int code = posix_spawn(&pid, "/proc/self/exe", NULL, NULL, arguments, environ);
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
    for (enum place place = 0; place < PLACE_COUNT; place++) {
        word->was_told = word->was_told || read_mark(word->config, place) == MARK_TOLD;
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

static void on_last_look(uv_timer_t *timer) {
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

int last_word_say(const struct node_config *config, const char *why) {
    struct pager_receivers receivers;
    struct error error = {ERROR_OK, ""};
    struct last_word word = {
        .config = config, .why = why, .began_ms = clock_boottime_ms(&clock_system)};
    uv_loop_t loop;
    uv_timer_t timer;
    (void)alarm_receivers_load(config, &receivers);
    receivers.heartbeat_url[0] = '\0';
    if (uv_loop_init(&loop) != 0) {
        return EXIT_FAILURE;
    }
    if (pager_create(&loop, &clock_system, config->cluster, config->node, &word.pager, &error) !=
        ERROR_OK) {
        LOG_EVENT(NODE_FAILED, LOG_TEXT("code", error_text(error.code)),
                  LOG_TEXT("why", error.message));
        return EXIT_FAILURE;
    }
    pager_configure(word.pager, &receivers);
    word.work.data = &word;
    (void)uv_queue_work(&loop, &word.work, read_and_mark, on_marked);
    (void)uv_timer_init(&loop, &timer);
    timer.data = &word;
    (void)uv_timer_start(&timer, on_last_look, 0, 100);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&loop);
    return EXIT_SUCCESS;
}
