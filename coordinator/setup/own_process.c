/* Finds out from /proc which ports this node has open, if it is running already. `--check-config`
 * (check.c) skips those ports but tries to bind the others, so that it still notices a port that
 * another program has taken. */
#include "setup/check.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "replica/first_start.h"

#define PROC_PATH_SIZE 300
#define TCP_LISTEN_STATE "0A"

/* Whether the process has the wanted file or socket open. A file is identified by its inode and
 * device, and a socket by its inode alone. */
static bool has_open(const char *pid, const struct stat *wanted) {
    char path[PROC_PATH_SIZE];
    (void)snprintf(path, sizeof path, "/proc/%s/fd", pid);
    DIR *files = opendir(path);
    if (files == NULL) {
        return false;
    }
    bool has = false;
    for (const struct dirent *entry; !has && (entry = readdir(files)) != NULL;) {
        struct stat found;
        has =
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() can't fail here */
            fstatat(dirfd(files), entry->d_name, &found, 0) == 0 &&
            found.st_ino == wanted->st_ino &&
            (S_ISSOCK(wanted->st_mode) ? S_ISSOCK(found.st_mode) : found.st_dev == wanted->st_dev);
    }
    (void)closedir(files);
    return has;
}

/* Returns whether a line of /proc/net/tcp describes a socket of the process that listens on the
 * port. Splits `line` in place. */
static bool match_listener(char *line, const char *pid, uint16_t port) {
    enum { LOCAL = 1, STATE = 3, INODE = 9, COLUMN_COUNT };
    const char *columns[COLUMN_COUNT];
    char *rest = NULL;
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        columns[i] = strtok_r(i == 0 ? line : NULL, " ", &rest);
        if (columns[i] == NULL) {
            return false;
        }
    }
    const char *colon = strchr(columns[LOCAL], ':');
    const struct stat socket = {.st_mode = S_IFSOCK, .st_ino = strtoull(columns[INODE], NULL, 10)};
    return colon != NULL && strtoul(colon + 1, NULL, 16) == port &&
           text_equal(columns[STATE], TCP_LISTEN_STATE) && has_open(pid, &socket);
}

static bool listens_on(const char *pid, uint16_t port) {
    static const char *const tables[] = {"/proc/net/tcp", "/proc/net/tcp6"};
    bool listens = false;
    for (size_t i = 0; i < ARRAY_LENGTH(tables) && !listens; i++) {
        char line[512];
        FILE *table = fopen(tables[i], "re");
        if (table == NULL) {
            continue;
        }
        while (!listens && fgets(line, sizeof line, table) != NULL) {
            listens = match_listener(line, pid, port);
        }
        (void)fclose(table);
    }
    return listens;
}

static bool is_daemon(const char *pid) {
    char path[PROC_PATH_SIZE], name[32] = "";
    (void)snprintf(path, sizeof path, "/proc/%s/comm", pid);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    bool is = fgets(name, sizeof name, file) != NULL && text_starts_with(name, "noctuad");
    (void)fclose(file);
    return is;
}

/* Whether the process is the node with this configuration. A running node has its lock file open. A
 * node that still waits for its peers at the first start has no lock yet; it is recognized because
 * it listens on the peer port but not on the API port. */
static bool is_this_node(const char *pid, const struct node_config *config, bool is_locked) {
    char path[CONFIG_PATH_SIZE + sizeof "/lock"];
    struct stat lock;
    (void)snprintf(path, sizeof path, "%s/lock", config->data);
    return is_locked ? stat(path, &lock) == 0 && has_open(pid, &lock)
                     : listens_on(pid, config->listen.peer.port) &&
                           !listens_on(pid, config->listen.api.port);
}

static bool find_node(const struct node_config *config, bool is_locked, char pid[NAME_SIZE]) {
    DIR *processes = opendir("/proc");
    if (processes == NULL) {
        return false;
    }
    bool is_found = false;
    for (const struct dirent *entry; !is_found && (entry = readdir(processes)) != NULL;) {
        is_found = text_copy(pid, NAME_SIZE, entry->d_name) && is_daemon(pid) &&
                   is_this_node(pid, config, is_locked);
    }
    (void)closedir(processes);
    return is_found;
}

void node_spare_own_ports(struct node_config *config, bool is_locked) {
    uint16_t *const ports[] = {&config->listen.peer.port, &config->listen.api.port,
                               &config->listen.http.port, &config->listen.public.port};
    char pid[NAME_SIZE];
    bool may_wait = config->first_start == FIRST_START_BOOTSTRAP &&
                    replica_stage_of(config->data) != REPLICA_STAGE_OTHER;
    bool is_found = (is_locked || may_wait) && find_node(config, is_locked, pid);
    for (size_t i = 0; i < ARRAY_LENGTH(ports); i++) {
        /* Set the port to 0 if the running node listens on it, so that the trial start doesn't fail
         * on that port. If the data directory is locked but /proc doesn't show the node, as when it
         * runs in another container, assume that the node listens on all of its ports. */
        if (is_found ? listens_on(pid, *ports[i]) : is_locked) {
            *ports[i] = 0;
        }
    }
}
