/* `noctuad install` unpacks a bundle (config/bundle.h): the file from `noctuactl init` that holds
 * one node's configuration, certificates and secrets. The installation replaces no file, and never
 * touches the data directory: the node makes that itself, after `first_start` has asked the peers.
 * So installing a bundle again on a wiped machine can't create a node that has forgotten its vote
 * and votes twice.
 *
 * The node's key is written first. A machine that has the bundle's key is this node's machine, so
 * `noctuad install` may be repeated there, and adds what is missing. */
#include "setup/install.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/allocate.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/text.h"
#include "config/bundle.h"
#include "main/node.h"
#include "replica/first_start.h"

#define EXIT_WRONG_INPUT 2
#define SHOWN_NAME_SIZE 256
#define NOT_INSTALLED                                                                              \
    ", so nothing was installed. Check that this is the bundle's machine, or see "                 \
    "docs/start.md#if-something-fails"

enum presence { FILE_MISSING, FILE_SAME, FILE_DIFFERS };

struct target {
    const char *directory;
    struct bundle_file file; /* its text is an allocated copy, with a final newline added */
    bool is_private;         /* only the node's user may read it */
    enum presence presence;
};

struct work {
    struct installation installation;
    struct bundle bundle;
    /* The directory of the configuration file. */
    char directory[CONFIG_PATH_SIZE];
    struct target targets[BUNDLE_TLS_COUNT + BUNDLE_SECRET_MAX + 1]; /* the key comes first */
    uint32_t target_count;
};

/* --- the bundle --- */

/* Reads the bundle (the node's installation file) from `path`, or from standard input if `path` is
 * NULL. Unlike file_read, this also works for a pipe. `text` has room for BUNDLE_TEXT_MAX + 1
 * bytes. */
static enum error_code read_text(const char *path, char *text, size_t *ret_size_bytes,
                                 struct error *error) {
    if (path == NULL && isatty(STDIN_FILENO) != 0) {
        return error_set(
            error, ERROR_INVALID,
            "is a terminal: name the bundle's file, as in `noctuad install n1.bundle`");
    }
    FILE *file = path == NULL ? stdin : fopen(path, "re");
    if (file == NULL) {
        return error_set(error, ERROR_INVALID, "can't be read: %s", strerror(errno));
    }
    enum error_code code = ERROR_OK;
    *ret_size_bytes = fread(text, 1, BUNDLE_TEXT_MAX + 1, file);
    if (ferror(file) != 0) {
        code = error_set(error, ERROR_INVALID, "can't be read: %s", strerror(errno));
    } else if (*ret_size_bytes > BUNDLE_TEXT_MAX) {
        code = error_set(error, ERROR_INVALID, "is not a bundle: it has more than %d bytes",
                         BUNDLE_TEXT_MAX);
    }
    if (path != NULL) {
        (void)fclose(file);
    }
    return code;
}

/* Checks a directory into which `noctuad install` will write. `key` is the configuration's key that
 * names the directory, such as `tls`, and `path` is its value. The directory must be called `key`,
 * and lie beside the configuration file. The command usually runs as root, so the bundle (the
 * installation file that it unpacks) must not be able to direct the writes anywhere else. */
static enum error_code check_is_beside(const struct work *work, const char *key, const char *path,
                                       struct error *error) {
    char beside[PATH_MAX];
    if (directory_path(work->directory, key, beside, error) == ERROR_OK &&
        text_equal(path, beside)) {
        return ERROR_OK;
    }
    return error_set(error, ERROR_INVALID,
                     "files are installed only beside the configuration, so the bundle's `config` "
                     "needs `%s: %.80s`, not %.60s",
                     key, beside, path);
}

static enum presence find_presence(const struct target *target) {
    char path[PATH_MAX];
    char *bytes = NULL;
    size_t size_bytes = 0;
    struct stat status;
    if (directory_path(target->directory, target->file.name, path, NULL) != ERROR_OK ||
        lstat(path, &status) != 0) {
        return FILE_MISSING;
    }
    bool is_same = file_read(path, BUNDLE_TEXT_MAX, &bytes, &size_bytes, NULL) == ERROR_OK &&
                   text_equal(bytes, target->file.text);
    file_forget(bytes, size_bytes);
    return is_same ? FILE_SAME : FILE_DIFFERS;
}

static void add_target(struct work *work, const char *directory, struct bundle_file file) {
    assert(work->target_count < ARRAY_LENGTH(work->targets));
    struct target *target = &work->targets[work->target_count++];
    size_t size = strlen(file.text) + sizeof "\n";
    char *text = allocate_zeroed(size);
    (void)snprintf(text, size, "%s\n", file.text);
    file.text = text;
    *target = (struct target){directory, file, directory != work->directory, FILE_MISSING};
    target->presence = find_presence(target);
}

static enum error_code list_targets(struct work *work, struct error *error) {
    const struct node_config *config = &work->installation.config;
    const struct bundle *bundle = &work->bundle;
    if (check_is_beside(work, "tls", config->tls, error) != ERROR_OK ||
        (bundle->secret_count > 0 &&
         check_is_beside(work, "secrets", config->secrets, error) != ERROR_OK)) {
        return error->code;
    }
    for (uint32_t i = 0; i < BUNDLE_TLS_COUNT; i++) {
        add_target(work, config->tls, bundle->tls[i]);
    }
    for (uint32_t i = 0; i < bundle->secret_count; i++) {
        add_target(work, config->secrets, bundle->secrets[i]);
    }
    const char *name = strrchr(work->installation.config_path, '/') + 1;
    add_target(work, work->directory, (struct bundle_file){name, bundle->config});
    return ERROR_OK;
}

/* Loads the certificate and key of the bundle (the node's installation file) as the node will, but
 * from a temporary copy. This check must precede the installation: once a damaged key is installed,
 * this machine would refuse the intact bundle, because its key differs. */
static enum error_code load_certificate(const struct work *work, struct tls_identity **ret_identity,
                                        struct error *error) {
    struct node_config config = work->installation.config;
    config.tls[0] = '\0';
    if (!TEXT_APPEND(config.tls, "%s/.noctuad-install", work->directory)) {
        return error_set(error, ERROR_INVALID, "the path %.120s is too long", work->directory);
    }
    directory_remove(config.tls); /* left by a run that was killed */
    enum error_code code = directory_make(config.tls, 0700, DIRECTORY_OWN_GROUP, error);
    for (uint32_t i = 0; i < BUNDLE_TLS_COUNT && code == ERROR_OK; i++) {
        const struct bundle_file *file = &work->bundle.tls[i];
        code = directory_write(config.tls, file->name, 0600, DIRECTORY_OWN_GROUP, file->text,
                               strlen(file->text), error);
    }
    if (code == ERROR_OK && node_load_identity(&config, ret_identity, error) != ERROR_OK) {
        error_add_prefix(error, "the bundle's certificate can't be used");
        code = error->code = ERROR_INVALID;
    }
    directory_remove(config.tls);
    return code;
}

/* --- what the machine has already --- */

static void tell_whose_machine(const struct installation *installation) {
    struct spec_findings *findings = allocate_zeroed(sizeof *findings);
    const struct node_config *wanted = &installation->config;
    struct node_config there;
    bool is_read = config_read_file(installation->config_path, &there, findings) == ERROR_OK;
    free(findings);
    if (is_read && text_equal(there.cluster, wanted->cluster) &&
        text_equal(there.node, wanted->node)) {
        (void)fprintf(stderr,
                      "noctuad: this machine is set up as node %s of %s, but not with this "
                      "bundle's key\n",
                      there.node, there.cluster);
    } else if (is_read) {
        (void)fprintf(stderr,
                      "noctuad: this machine is set up as node %s of %s, but the bundle is for "
                      "node %s of %s\n",
                      there.node, there.cluster, wanted->node, wanted->cluster);
    }
}

/* Checks that this machine isn't set up for another node. A machine passes if it already has the
 * private key that is in the bundle (the node's installation file). Any other machine is refused if
 * it has another node's data, or a file that differs from the bundle's. This node's own data is
 * accepted, because a rebuilt machine may have kept its data but not its key. */
static enum error_code check_is_free(const struct work *work, struct error *error) {
    const struct node_config *config = &work->installation.config;
    if (work->targets[0].presence == FILE_SAME) {
        return ERROR_OK;
    }
    if (replica_stage_of(config->data) != REPLICA_STAGE_EMPTY &&
        !replica_belongs_to(config->data, config->cluster, config->node)) {
        tell_whose_machine(&work->installation);
        return error_set(error, ERROR_EXISTS,
                         "%.80s isn't empty, and may hold another node's data" NOT_INSTALLED,
                         config->data);
    }
    for (uint32_t i = 0; i < work->target_count; i++) {
        const struct target *target = &work->targets[i];
        if (target->presence == FILE_DIFFERS) {
            tell_whose_machine(&work->installation);
            return error_set(error, ERROR_EXISTS,
                             "%.50s/%.30s differs from the bundle's" NOT_INSTALLED,
                             target->directory, target->file.name);
        }
    }
    return ERROR_OK;
}

/* Refuses a data directory from an earlier group with the same group and node names. A node that
 * started on that data would bring the old group's spec and history into the new group. */
static enum error_code check_data(const struct work *work, const struct tls_identity *identity,
                                  struct error *error) {
    const struct node_config *config = &work->installation.config;
    if (work->targets[0].presence == FILE_SAME ||
        node_check_authorities(config->data, identity, error) == ERROR_OK) {
        return ERROR_OK;
    }
    if (error->code != ERROR_EXISTS) {
        return error->code;
    }
    (void)fprintf(stderr, "noctuad: %s holds the data of an earlier group named %s: %s\n",
                  config->data, config->cluster, error->message);
    return error_set(error, ERROR_EXISTS,
                     "nothing was installed. To discard that group, stop the node, empty %.80s, "
                     "and repeat this command. To keep that group, restore this node's own "
                     "configuration and certificates",
                     config->data);
}

/* --- writing --- */

/* Returns the Unix group for the private files. The node runs as the owner of its data directory.
 * If root installs for another user, the files get the data directory's group, so that the node can
 * read its keys. */
static gid_t find_group(const char *data) {
    struct stat status;
    bool is_for_another = geteuid() == 0 && stat(data, &status) == 0 && status.st_uid != 0;
    return is_for_another ? status.st_gid : DIRECTORY_OWN_GROUP;
}

static enum error_code write_target(const struct target *target, gid_t group, struct error *error) {
    const struct bundle_file *file = &target->file;
    if (!target->is_private) {
        return directory_write(target->directory, file->name, 0644, DIRECTORY_OWN_GROUP, file->text,
                               strlen(file->text), error);
    }
    bool is_shared = group != DIRECTORY_OWN_GROUP;
    enum error_code code = directory_make(target->directory, is_shared ? 0750 : 0700, group, error);
    return code != ERROR_OK
               ? code
               : directory_write(target->directory, file->name, is_shared ? 0640 : 0600, group,
                                 file->text, strlen(file->text), error);
}

static enum error_code write_targets(struct work *work, struct error *error) {
    struct installation *installation = &work->installation;
    gid_t group = find_group(installation->config.data);
    for (uint32_t i = 0; i < work->target_count; i++) {
        const struct target *target = &work->targets[i];
        if (target->presence == FILE_DIFFERS) {
            (void)printf("Kept %s/%s, which differs from the bundle's.\n", target->directory,
                         target->file.name);
        } else if (target->presence == FILE_MISSING) {
            if (write_target(target, group, error) != ERROR_OK) {
                return error->code;
            }
            installation->has_written = true;
        } else {
            /* The file is already installed. But the run that wrote it may have been killed before
             * it synced the directory. */
            (void)directory_sync(target->directory, NULL);
        }
    }
    if (replica_stage_of(installation->config.data) != REPLICA_STAGE_EMPTY) {
        (void)printf("Kept the node's data in %s.\n", installation->config.data);
    }
    (void)printf("Node %s of %s is installed in %s.\n", installation->config.node,
                 installation->config.cluster, work->directory);
    return ERROR_OK;
}

/* Makes the configuration's directory if it is missing, and locks it until *ret_fd is closed. */
static enum error_code lock_directory(const char *directory, int *ret_fd, struct error *error) {
    if (directory_make(directory, 0755, DIRECTORY_OWN_GROUP, error) != ERROR_OK) {
        return error->code;
    }
    if (access(directory, W_OK) != 0) {
        return error_set(error, ERROR_IO, "can't write to %.120s: %s%s", directory, strerror(errno),
                         errno == EACCES ? ". Run this command as root" : "");
    }
    *ret_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*ret_fd < 0 || flock(*ret_fd, LOCK_EX) != 0) {
        return error_set(error, ERROR_IO, "can't lock %.120s: %s", directory, strerror(errno));
    }
    return ERROR_OK;
}

static enum error_code install_files(struct work *work, struct error *error) {
    int lock = -1;
    struct tls_identity *identity = NULL;
    enum error_code code = lock_directory(work->directory, &lock, error);
    code = code != ERROR_OK ? code : list_targets(work, error);
    code = code != ERROR_OK ? code : check_is_free(work, error);
    code = code != ERROR_OK ? code : load_certificate(work, &identity, error);
    code = code != ERROR_OK ? code : check_data(work, identity, error);
    code = code != ERROR_OK ? code : write_targets(work, error);
    tls_identity_unref(identity);
    if (lock >= 0) {
        (void)close(lock);
    }
    for (uint32_t i = 0; i < work->target_count; i++) {
        const char *text = work->targets[i].file.text;
        file_forget((char *)text, strlen(text));
    }
    return code;
}

int install_bundle(const char *bundle_path, const char *config_path) {
    static struct work work;
    struct error error = {0};
    struct yaml_tree tree = {NULL, NULL};
    size_t size_bytes = 0;
    const char *slash = strrchr(config_path, '/');
    if (config_path[0] != '/' || slash == config_path || slash[1] == '\0' ||
        !TEXT_APPEND(work.directory, "%.*s", (int)(slash - config_path), config_path)) {
        (void)fprintf(stderr, "noctuad: install needs --config=/DIRECTORY/FILE, not %s\n",
                      config_path);
        return EXIT_WRONG_INPUT;
    }
    work.installation.config_path = config_path;
    const char *path = bundle_path != NULL && text_equal(bundle_path, "-") ? NULL : bundle_path;
    char *text = allocate_zeroed(BUNDLE_TEXT_MAX + 1);
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* keeps stdout and stderr in order over ssh */
    if (read_text(path, text, &size_bytes, &error) != ERROR_OK ||
        bundle_parse(text, size_bytes, &tree, &work.bundle, &work.installation.config, &error) !=
            ERROR_OK) {
        /* The message shows only the first line of the path, because a person may have passed the
         * installation file's whole text, with the node's private key, in place of the file's
         * name. */
        char name[SHOWN_NAME_SIZE] = "";
        (void)TEXT_APPEND(name, "%s", path == NULL ? "standard input" : path);
        name[strcspn(name, "\n")] = '\0';
        (void)fprintf(stderr, "noctuad: %s %s\n", text_make_line(name), error.message);
    } else if (install_files(&work, &error) != ERROR_OK) {
        (void)fprintf(stderr, "noctuad: %s\n", text_make_line(error.message));
    }
    yaml_tree_finish(&tree);
    file_forget(text, size_bytes);
    if (error.code != ERROR_OK) {
        return error.code == ERROR_IO ? EXIT_FAILURE : EXIT_WRONG_INPUT;
    }
    return install_check_and_start(&work.installation);
}
