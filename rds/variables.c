/* Reads the variables that a node sets (variables.h). */
#include "variables.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/file.h"

/* The node rewrites the file of dead regions for as long as it runs and hears from a leader. */
#define VOTES_FRESH_S 10
#define VOTES_MAX_BYTES 4096

const char *rds_variable(const char *name) {
    const char *value = getenv(name);
    return value == NULL ? "" : value;
}

static bool has_word(const char *words, const char *word) {
    const char *at = words + strspn(words, " \n");
    while (*at != '\0') {
        size_t length = strcspn(at, " \n");
        if (length == strlen(word) && strncmp(at, word, length) == 0) {
            return true;
        }
        at += length + strspn(at + length, " \n");
    }
    return false;
}

bool rds_is_announced(const char *key) {
    return has_word(rds_variable("NOCTUA_KEYS"), key);
}

bool rds_is_voted_dead(const char *region) {
    const char *path = rds_variable("NOCTUA_DEAD_REGIONS_FILE");
    struct stat status;
    char *regions;
    size_t size_bytes;
    struct error error;
    bool is_fresh =
        stat(path, &status) == 0 && llabs(time(NULL) - status.st_mtime) <= VOTES_FRESH_S;
    if (!is_fresh || file_read(path, VOTES_MAX_BYTES, &regions, &size_bytes, &error) != ERROR_OK) {
        return false;
    }
    bool is_dead = has_word(regions, region);
    file_forget(regions, size_bytes);
    return is_dead;
}
