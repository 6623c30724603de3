/* The file that tells a running program which regions are dead (program/program.h). A variable
 * can't do that, because a region may die or return after the program has started. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "program_private.h"

/* The path is absolute, because a program runs in "/". The name can't be a record's, because no id
 * begins with a dot. */
bool dead_regions_path(char path[PATH_MAX], const char *data, const char *service) {
    char absolute[PATH_MAX];
    if (realpath(data, absolute) == NULL) {
        return false;
    }
    int length = snprintf(path, PATH_MAX, "%s/programs/.dead-%s", absolute, service);
    return length > 0 && length < PATH_MAX;
}

void program_tell_dead_regions(const char *data, const char *service, const char *regions) {
    char path[PATH_MAX];
    struct error error;
    if (dead_regions_path(path, data, service) &&
        file_replace(path, regions, strlen(regions), &error) != ERROR_OK) {
        (void)unlink(path); /* the old list may no longer be true */
    }
}
