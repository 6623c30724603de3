/* Implements the test points (see test_point.h). Only the build with NOCTUA_TEST_POINTS
 * contains this file. */
#include "test_point.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"

struct setting {
    char name[64];
    char action[16];
    char nth[16]; /* act when the point is reached for the N-th time; "" means the first */
};

static bool read_setting(const char *path, struct setting *ret) {
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false; /* no test point is set, or another process has deleted the file */
    }
    int fields = fscanf(file, "%63s %15s %15s", ret->name, ret->action, ret->nth);
    (void)fclose(file);
    return fields >= 2;
}

void test_point(const char *name) {
    static struct setting last;
    static unsigned long seen;
    const char *path = getenv("NOCTUA_TEST_POINT");
    struct setting setting;
    memset(&setting, 0, sizeof setting);
    if (path == NULL || !read_setting(path, &setting) || strcmp(setting.name, name) != 0) {
        return;
    }
    if (memcmp(&last, &setting, sizeof last) != 0) {
        last = setting;
        seen = 0;
    }
    unsigned long nth = setting.nth[0] == '\0' ? 1 : strtoul(setting.nth, NULL, 10);
    if (++seen != nth || unlink(path) != 0) {
        return;
    }
    seen = 0;
    log_flush(); /* the tests read what the node did last */
    (void)raise(strcmp(setting.action, "stop") == 0 ? SIGSTOP : SIGKILL);
}

void test_point_committed(enum command_kind kind) {
    char name[64];
    (void)snprintf(name, sizeof name, "after-%s", command_kind_text(kind));
    test_point(name);
}
