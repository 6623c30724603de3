/* Chooses the group that noctuactl talks to (settings.h). */
#include "settings.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/directory.h"
#include "base/file.h"
#include "base/text.h"
#include "connection.h"
#include "core/limits.h"
#include "net/tls.h"
#include "views/render.h"

#define ENDPOINTS_DEFAULT "127.0.0.1:7601"
#define LISTED_SIZE 128

/* The groups whose settings (the nodes' addresses and a user's certificate) are saved on this
 * machine, each in a subdirectory of `root`. */
struct saved {
    char root[PATH_MAX];
    /* The groups' names as a list, such as "prod, staging". The list is cut off if it is too
     * long. */
    char names[LISTED_SIZE];
    uint32_t count;
};

static const char *nonempty_variable(const char *name) {
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

enum error_code settings_root(char ret_path[PATH_MAX], struct error *error) {
    const char *config = nonempty_variable("XDG_CONFIG_HOME");
    const char *home = nonempty_variable("HOME");
    if (config != NULL && config[0] == '/') {
        /* The XDG Base Directory specification says to ignore a relative path. */
        return directory_path(config, "noctua", ret_path, error);
    }
    return home != NULL ? directory_path(home, ".config/noctua", ret_path, error)
                        : error_set(error, ERROR_INVALID,
                                    "HOME isn't set, so there is no place for a group's settings");
}

/* Returns true if the directory of saved settings, `root`, has a subdirectory for the group `name`.
 * The files in it are deliberately not checked. If a user has two groups, and one were ignored
 * because of a missing file, commands meant for that group would go to the other. */
static bool is_saved(const char *root, const char *name) {
    char path[PATH_MAX] = "";
    return text_is_name(name, NAME_SIZE - 1) && TEXT_APPEND(path, "%s/%s/", root, name) &&
           access(path, F_OK) == 0;
}

static void list_saved(struct saved *saved) {
    struct dirent **entries = NULL;
    int count = scandir(saved->root, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        if (is_saved(saved->root, entries[i]->d_name)) {
            (void)TEXT_APPEND(saved->names, "%s%s", saved->count++ == 0 ? "" : ", ",
                              entries[i]->d_name);
        }
        free(entries[i]);
    }
    free(entries);
}

/* Returns true if the default TLS directory may hold a user's certificate that this user can read.
 * The directory's existence isn't enough, because the Noctua package creates it on every machine,
 * with no access for ordinary users. */
static bool has_default_certificate(void) {
    return access(TLS_DEFAULT, X_OK) == 0 && tls_directory_may_hold(TLS_DEFAULT, TLS_KIND_USER);
}

bool settings_lack_certificate(const struct options *options) {
    return text_equal(options->tls, TLS_DEFAULT)
               ? !has_default_certificate()
               : !tls_directory_may_hold(options->tls, TLS_KIND_USER);
}

/* Chooses the group whose saved settings (the nodes' addresses and a user's certificate) noctuactl
 * will use, and stores their directory in settings->directory. Leaves that field empty if no saved
 * settings are to be used. `group` is the group that the user has named, or NULL. `is_partly_given`
 * is true if an option or environment variable already gives the nodes' addresses or the
 * certificate. */
static enum error_code choose_group(const char *group, bool is_partly_given,
                                    struct settings *settings) {
    struct saved saved = {.count = 0};
    struct error *error = &settings->error;
    if (settings_root(saved.root, group != NULL ? error : NULL) != ERROR_OK) {
        return error->code;
    }
    list_saved(&saved);
    if (group != NULL && !is_saved(saved.root, group)) {
        return error_set(error, ERROR_NOT_FOUND, "there is no group '%.63s' in %.80s%s%s", group,
                         saved.root, saved.count > 0 ? ", only " : "", saved.names);
    }
    if (group != NULL) {
        return directory_path(saved.root, group, settings->directory, error);
    }
    bool has_default = has_default_certificate();
    if (saved.count == 0 || (has_default && is_partly_given)) {
        return ERROR_OK;
    }
    if (saved.count > 1 || has_default) {
        return error_set(error, ERROR_INVALID,
                         "choose a group with --group NAME or NOCTUA_GROUP%s: %.80s has %s",
                         has_default ? ", or add --tls " TLS_DEFAULT : "", saved.root, saved.names);
    }
    return directory_path(saved.root, saved.names, settings->directory, error);
}

/* Reads the saved group's file `endpoints` into settings->endpoints, as a comma-separated list. In
 * the file, commas, spaces or newlines separate the addresses. */
static enum error_code read_endpoints(struct settings *settings) {
    char path[PATH_MAX];
    char *text = NULL;
    size_t size_bytes = 0;
    struct error *error = &settings->error;
    if (directory_path(settings->directory, SETTINGS_ENDPOINTS_FILE, path, error) != ERROR_OK ||
        file_read_text(path, sizeof settings->endpoints - 1, &text, &size_bytes, error) !=
            ERROR_OK) {
        return error->code = ERROR_INVALID;
    }
    char *rest = NULL;
    for (const char *word = strtok_r(text, ", \t\n", &rest); word != NULL;
         word = strtok_r(NULL, ", \t\n", &rest)) {
        (void)TEXT_APPEND(settings->endpoints, "%s%s", settings->endpoints[0] == '\0' ? "" : ",",
                          word);
    }
    file_forget(text, size_bytes);
    return ERROR_OK;
}

/* If *value is still NULL, sets it to `next`, and records in *origin where that value came from. */
static void fall_back(const char **value, const char **origin, const char *next,
                      const char *next_origin) {
    if (*value == NULL) {
        *value = next;
        *origin = next_origin;
    }
}

void settings_find(struct options *options, struct settings *settings) {
    const char *nodes_from = "--endpoints", *tls_from = "--tls";
    const char *group = options->group;
    bool needs_telling = options->endpoints == NULL || options->tls == NULL;
    *settings = (struct settings){.error = {0}};
    if (group == NULL) {
        group = nonempty_variable("NOCTUA_GROUP");
        if (group != NULL && options->tls == NULL && getenv("NOCTUA_TLS") != NULL) {
            error_fill(&settings->error, ERROR_INVALID,
                       "NOCTUA_GROUP and NOCTUA_TLS may mean different groups: unset one");
        }
        fall_back(&options->endpoints, &nodes_from, getenv("NOCTUA_ENDPOINTS"), "NOCTUA_ENDPOINTS");
        fall_back(&options->tls, &tls_from, getenv("NOCTUA_TLS"), "NOCTUA_TLS");
    }
    if (settings->error.code == ERROR_OK && (options->endpoints == NULL || options->tls == NULL) &&
        choose_group(group, options->endpoints != NULL || options->tls != NULL, settings) ==
            ERROR_OK &&
        settings->directory[0] != '\0') {
        fall_back(&options->tls, &tls_from, settings->directory, "saved settings");
        if (options->endpoints == NULL && read_endpoints(settings) == ERROR_OK) {
            options->endpoints = settings->endpoints;
            options->endpoints_directory = settings->directory;
            nodes_from = NULL;
        }
    }
    fall_back(&options->endpoints, &nodes_from, ENDPOINTS_DEFAULT, "the default");
    bool has_nothing = options->tls == NULL && !has_default_certificate();
    fall_back(&options->tls, &tls_from, TLS_DEFAULT, "the default");
    (void)TEXT_APPEND(
        settings->origin, "The nodes' addresses came from %s%s, and the certificate from %s (%s).",
        nodes_from == NULL ? settings->directory : nodes_from,
        nodes_from == NULL ? "/" SETTINGS_ENDPOINTS_FILE : "", options->tls, tls_from);
    if (has_nothing) {
        (void)TEXT_APPEND(settings->origin,
                          " No group's settings are saved. `noctuactl init` makes a new group.");
    }
    options->settings_origin = needs_telling ? text_make_line(settings->origin) : NULL;
    options->settings_error = settings->error.code != ERROR_OK ? &settings->error : NULL;
}

/* Whether the word is an item of the comma-separated list. */
static bool is_listed(const char *list, const char *word) {
    char whole[SETTINGS_ENDPOINTS_SIZE + 2] = "", item[SETTINGS_ENDPOINTS_SIZE + 2] = "";
    (void)TEXT_APPEND(whole, ",%s,", list);
    (void)TEXT_APPEND(item, ",%s,", word);
    return strstr(whole, item) != NULL;
}

/* The members come first. Addresses that the leader doesn't know stay, because they may be tunnels.
 * If the file shares no address with the members, this machine may not reach theirs at all. */
void settings_follow_group(const struct options *options, const char *greeting) {
    char known[SETTINGS_ENDPOINTS_SIZE] = "", text[SETTINGS_ENDPOINTS_SIZE] = "";
    char old[SETTINGS_ENDPOINTS_SIZE], path[PATH_MAX], *rest = old;
    if (options->endpoints_directory == NULL || greeting == NULL) {
        return;
    }
    json_t *document = json_loads(greeting, 0, NULL);
    const json_t *peers = json_object_get(document, "peers");
    uint32_t count = 0, shared = 0;
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const char *endpoint = field_text(json_array_get(peers, i), "endpoint");
        (void)TEXT_APPEND(known, ",%s", endpoint);
        if (!field_is_null(json_array_get(peers, i), "region")) {
            (void)TEXT_APPEND(text, "%s\n", endpoint);
            shared += is_listed(options->endpoints, endpoint);
            count++;
        }
    }
    json_decref(document);
    if (shared == 0 || shared == count) {
        return;
    }
    (void)TEXT_COPY(old, options->endpoints);
    for (const char *word;
         count < CONNECTION_ENDPOINT_MAX && (word = strsep(&rest, ",")) != NULL;) {
        if (!is_listed(known, word)) {
            (void)TEXT_APPEND(text, "%s\n", word);
            count++;
        }
    }
    struct error error; /* a read-only file stays as it is */
    if (directory_path(options->endpoints_directory, SETTINGS_ENDPOINTS_FILE, path, &error) ==
        ERROR_OK) {
        (void)file_replace(path, text, strlen(text), &error);
    }
}
