#include "screen.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/text.h"

#define WIDTH_MIN 40 /* narrower, cutting makes it worse */

struct screen screen_of(FILE *out) {
    struct screen screen = {0};
    struct winsize size;
    int fd = fileno(out);
    if (fd < 0 || isatty(fd) == 0) {
        return screen;
    }
    const char *term = getenv("TERM");
    const char *no_color = getenv("NO_COLOR");
    screen.colour = (no_color == NULL || no_color[0] == '\0') && term != NULL && term[0] != '\0' &&
                    !text_equal(term, "dumb");
    if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) {
        screen.width = size.ws_col < WIDTH_MIN ? WIDTH_MIN : size.ws_col;
        screen.height = size.ws_row;
    }
    return screen;
}

enum mood screen_mood(const char *result) {
    static const char *const good[] = {"up", "ok", "pass", "done", "moved", "leader", NULL};
    static const char *const care[] = {
        "silent",      "degraded",  "unknown", "confirming", "suspect",       "moving",
        "vetoed",      "paused",    "skipped", "warning",    "maintenance",   "released",
        "not-adopted", "cancelled", "lapsed",  "aborted",    "waits for you", "waits for approval",
        NULL};
    static const char *const bad[] = {
        "DOWN",   "down",    "looks-down",        "errors",     "FAIL",
        "failed", "refused", "stopped",           "half-moved", "blocked",
        "stays",  "asks",    "records-elsewhere", NULL};
    static const char *const *const results[] = {
        [MOOD_GOOD] = good, [MOOD_CARE] = care, [MOOD_BAD] = bad};
    size_t length = strcspn(result, ":"); /* "blocked: cooldown" */
    for (enum mood mood = MOOD_GOOD; mood <= MOOD_BAD; mood++) {
        for (const char *const *word = results[mood]; *word != NULL; word++) {
            if (strlen(*word) == length && strncmp(*word, result, length) == 0) {
                return mood;
            }
        }
    }
    return MOOD_NONE;
}

const char *screen_colour(enum mood mood) {
    static const char *const colours[] = {"", "\033[32m", "\033[33m", "\033[1;31m"};
    return colours[mood];
}
