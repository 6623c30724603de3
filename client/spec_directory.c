/* Decides which entries of a directory belong to a spec, and warns of those that are left out. */
#include "spec_source.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/text.h"

#define FOLDER_DEPTH_MAX 3
#define LOOKED_AT_BYTES 4096

static bool ends_in(const char *name, const char *ending) {
    const char *dot = strrchr(name, '.');
    return dot != NULL && strcasecmp(dot, ending) == 0;
}

int spec_directory_reads(const struct dirent *entry) {
    const char *name = entry->d_name;
    return name[0] != '.' && (ends_in(name, ".yaml") || ends_in(name, ".yml"));
}

/* Not hidden, and no copy that an editor keeps. */
static int is_shown(const struct dirent *entry) {
    const char *name = entry->d_name;
    return name[0] != '.' && name[0] != '#' && name[strlen(name) - 1] != '~';
}

static bool has_services(const char *path) {
    char text[LOOKED_AT_BYTES + 2] = "\n";
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    text[1 + fread(text + 1, 1, LOOKED_AT_BYTES, file)] = '\0';
    (void)fclose(file);
    return strstr(text, "\nservices:") != NULL || text_starts_with(text, "\n\xef\xbb\xbfservices:");
}

/* By its name ("api.yaml.txt") or by its text. A manual may quote a spec. */
static bool looks_like_spec(const char *path, const char *name) {
    return ends_in(name, ".json") || strcasestr(name, ".yaml") != NULL ||
           strcasestr(name, ".yml") != NULL || (!ends_in(name, ".md") && has_services(path));
}

static bool folder_holds_spec(const char *path, unsigned depth);

/* What to do about the entry; NULL: it holds nothing of a spec. */
static const char *cure_for(const char *folder, const char *name, unsigned depth) {
    char path[PATH_MAX];
    struct stat about;
    if (snprintf(path, sizeof path, "%s/%s", folder, name) >= (int)sizeof path ||
        stat(path, &about) != 0) {
        return NULL;
    }
    if (S_ISDIR(about.st_mode)) {
        return depth < FOLDER_DEPTH_MAX && folder_holds_spec(path, depth + 1)
                   ? "folders aren't read; move its .yaml files up, if they belong to the spec"
                   : NULL;
    }
    return S_ISREG(about.st_mode) && looks_like_spec(path, name)
               ? "only .yaml files are read; let its name end in .yaml, if it belongs to the spec"
               : NULL;
}

static bool folder_holds_spec(const char *path, unsigned depth) {
    DIR *folder = opendir(path);
    if (folder == NULL) {
        return false;
    }
    const struct dirent *entry = readdir(folder);
    while (entry != NULL && !(is_shown(entry) && cure_for(path, entry->d_name, depth) != NULL)) {
        entry = readdir(folder);
    }
    bool holds = entry != NULL;
    (void)closedir(folder);
    return holds;
}

void spec_directory_tell_left_out(const char *path) {
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, is_shown, alphasort);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        const char *cure = spec_directory_reads(entries[i]) ? NULL : cure_for(path, name, 0);
        if (cure != NULL) {
            (void)fprintf(stderr, "%s/%s: warning: left out: %s\n", path, name, cure);
        }
        free(entries[i]);
    }
    free((void *)entries);
}
