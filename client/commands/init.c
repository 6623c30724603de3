/* `noctuactl init` writes all files of a new group into two new directories. One holds the CA, the
 * nodes' files and a spec, and the other holds the admin's settings (cli/settings.h). Both are
 * filled under temporary names and renamed at the end, so a failed run leaves nothing behind that
 * would block a second run. With --add, it writes one more node's files into the first directory.
 */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "cli/settings.h"
#include "init.h"
#include "pki/pki.h"

#define SECRET_MAX_BYTES (32 * 1024)

/* A directory that is filled under a temporary name and then renamed, so that it appears either
 * complete or not at all. */
struct new_directory {
    char path[PATH_MAX];
    char draft[PATH_MAX]; /* its temporary name, or "" while there is none */
};

#define ROUTING_KEY_LENGTH 32

struct init {
    struct init_group group;
    /* The bundle (configuration, TLS files and secrets) of the node whose files are being written.
     * The secrets are the same for all nodes. The configuration and TLS files are replaced for each
     * node. */
    struct bundle bundle;
    struct new_directory out, settings;
    char pki_path[PATH_MAX];
    struct pki pki;
    char admin[NAME_SIZE];
};

static void forget_text(const char *text) {
    if (text != NULL) {
        file_forget((char *)text, strlen(text));
    }
}

/* --- before anything is written --- */

static enum error_code read_secret(const char *path, const char *name, struct bundle *bundle,
                                   struct error *error) {
    char *text = NULL;
    size_t size_bytes = 0;
    if (bundle->secret_count == BUNDLE_SECRET_MAX) {
        return error_set(error, ERROR_INVALID, "a bundle has %d secrets at most",
                         BUNDLE_SECRET_MAX);
    }
    for (uint32_t i = 0; i < bundle->secret_count; i++) {
        if (text_equal(bundle->secrets[i].name, name)) {
            return error_set(error, ERROR_INVALID, "two files have the name %s", name);
        }
    }
    if (file_read_text(path, SECRET_MAX_BYTES, &text, &size_bytes, error) != ERROR_OK) {
        return error->code = ERROR_INVALID;
    }
    bundle->secrets[bundle->secret_count++] = (struct bundle_file){name, text};
    if (!bundle_is_secret_name(name)) {
        return error_set(error, ERROR_INVALID,
                         "`file:NAME` can't name '%.100s': use letters, digits and _ - .", name);
    }
    return text[strspn(text, " \t\n")] != '\0'
               ? ERROR_OK
               : error_set(error, ERROR_INVALID, "%.200s is empty", path);
}

static bool is_stray(char byte) {
    return (unsigned char)byte <= ' ' || (unsigned char)byte >= 0x7f ||
           strchr("\"'`", byte) != NULL;
}

/* A value that is copied from a web page or a document may bring quotes and invisible characters
 * along. No key or URL has a quote at its ends, or any byte outside ASCII there. */
static void trim_pasted(char *text) {
    size_t begin = 0, end = strlen(text);
    while (begin < end && is_stray(text[begin])) {
        begin++;
    }
    while (end > begin && is_stray(text[end - 1])) {
        end--;
    }
    bool has_newline = strchr(text + end, '\n') != NULL;
    memmove(text, text + begin, end - begin);
    explicit_bzero(text + end - begin, strlen(text + end - begin));
    text[end - begin] = has_newline ? '\n' : '\0';
}

/* PagerDuty's routing keys have 32 letters and digits. Other services imitate its API with other
 * keys, so another form is only worth a warning. */
static bool looks_like_routing_key(const char *text) {
    size_t length = 0;
    while (isalnum((unsigned char)text[length])) {
        length++;
    }
    return length == ROUTING_KEY_LENGTH && strcspn(text, "\n") == length;
}

/* Catches swapped files, and a file with more than the value. The message must not show the secret.
 */
static enum error_code check_receiver(uint32_t receiver, const char *text, struct error *error) {
    text += strspn(text, " \t\n");
    const char *end = text + strcspn(text, " \t\n");
    bool is_url = text_starts_with(text, "https://") || text_starts_with(text, "http://");
    bool wants_url = receiver != INIT_PAGERDUTY;
    return is_url == wants_url && end != text && end[strspn(end, " \t\n")] == '\0'
               ? ERROR_OK
               : error_set(error, ERROR_INVALID, "the file must hold only %s",
                           wants_url ? "a URL that begins with https:// or http://"
                                     : "a routing key");
}

static enum error_code read_secrets(const struct options *options, struct init *init,
                                    struct error *error) {
    struct bundle *bundle = &init->bundle;
    for (uint32_t i = 0; i < options->secret_count; i++) {
        const char *path = options->secrets[i], *slash = strrchr(path, '/');
        if (read_secret(path, slash != NULL ? slash + 1 : path, bundle, error) != ERROR_OK) {
            return error_prefix(error, "--secret");
        }
    }
    for (uint32_t i = 0; i < INIT_RECEIVER_COUNT; i++) {
        init->group.has_receiver[i] = options->receivers[i] != NULL;
        if (options->receivers[i] == NULL) {
            continue;
        }
        if (read_secret(options->receivers[i], init_receiver_names[i], bundle, error) != ERROR_OK) {
            return error_prefix(error, "--%s", init_receiver_names[i]);
        }
        char *text = (char *)bundle->secrets[bundle->secret_count - 1].text; /* read_secret's own */
        trim_pasted(text);
        if (check_receiver(i, text, error) != ERROR_OK) {
            return error_prefix(error, "--%s", init_receiver_names[i]);
        }
        init->group.has_odd_key |= i == INIT_PAGERDUTY && !looks_like_routing_key(text);
    }
    return ERROR_OK;
}

static enum error_code check_absent(const char *path, const char *advice, struct error *error) {
    struct stat status;
    return lstat(path, &status) != 0
               ? ERROR_OK
               : error_set(error, ERROR_EXISTS, "%.130s exists, and init overwrites nothing: %s",
                           path, advice);
}

static enum error_code choose_places(const struct options *options, struct init *init,
                                     struct error *error) {
    char root[PATH_MAX];
    char *out = init->out.path;
    if (!TEXT_COPY(init->out.path, options->out != NULL ? options->out : init->group.cluster) ||
        out[0] == '\0') {
        return error_set(error, ERROR_INVALID, "--out needs the name of a new directory");
    }
    for (size_t length = strlen(out); length > 1 && out[length - 1] == '/'; length--) {
        out[length - 1] = '\0';
    }
    enum error_code code = settings_root(root, error);
    code = code != ERROR_OK ? code
                            : directory_path(root, init->group.cluster, init->settings.path, error);
    code = code != ERROR_OK ? code
                            : check_absent(init->settings.path,
                                           "choose another name for the group, or remove these "
                                           "settings if their group is gone",
                                           error);
    return code != ERROR_OK ? code : check_absent(out, "name a new directory with --out", error);
}

/* Chooses the name for the admin's certificate: the user's login if that is a valid name, and
 * otherwise "admin". The login is preferred because the group's history records the certificate's
 * name with each command that the admin sends. */
static void choose_admin(struct init *init) {
    const struct passwd *user = getpwuid(geteuid());
    bool fits = user != NULL && text_is_name(user->pw_name, NAME_SIZE - 1);
    (void)TEXT_COPY(init->admin, fits ? user->pw_name : "admin");
}

/* --- writing --- */

/* Creates any missing parents of directory->path, and then the temporary directory (`draft`) that
 * will later be renamed to that path. The temporary name begins with a dot, so that in
 * ~/.config/noctua it can't be mistaken for a group's saved settings. */
static enum error_code begin_directory(struct new_directory *directory, struct error *error) {
    char draft[PATH_MAX] = "";
    int parent_length = 0;
    for (const char *at = strchr(directory->path + 1, '/'); at != NULL; at = strchr(at + 1, '/')) {
        char parent[PATH_MAX] = "";
        parent_length = (int)(at - directory->path) + 1;
        (void)TEXT_APPEND(parent, "%.*s", parent_length, directory->path);
        if (directory_make(parent, 0700, DIRECTORY_OWN_GROUP, error) != ERROR_OK) {
            return error->code;
        }
    }
    parent_length = parent_length == 0 && directory->path[0] == '/' ? 1 : parent_length;
    (void)TEXT_APPEND(draft, "%.*s.noctua-init.XXXXXX", parent_length, directory->path);
    if (mkdtemp(draft) == NULL) {
        return error_set(error, ERROR_IO, "can't make directory %.180s: %s", directory->path,
                         strerror(errno));
    }
    (void)TEXT_COPY(directory->draft, draft);
    return ERROR_OK;
}

/* Gives the temporary directory its final name. This can't overwrite any data, because rename(2)
 * fails if the new name is a file or a directory that isn't empty. */
static enum error_code publish_directory(const struct new_directory *directory,
                                         struct error *error) {
    assert(directory->draft[0] != '\0');
    return rename(directory->draft, directory->path) == 0
               ? ERROR_OK
               : error_set(error, ERROR_IO, "can't make directory %.180s: %s", directory->path,
                           strerror(errno));
}

/* Writes `text` to the file NAME + ENDING in the temporary directory. Then wipes and empties the
 * buffer, which may hold secrets. */
static enum error_code save(const struct new_directory *directory, const char *name,
                            const char *ending, mode_t mode, struct buffer *text,
                            struct error *error) {
    char file[2 * NAME_SIZE] = "";
    (void)TEXT_APPEND(file, "%s%s", name, ending);
    enum error_code code = text->failed
                               ? error_set(error, ERROR_NO_MEMORY, "out of memory")
                               : directory_write(directory->draft, file, mode, DIRECTORY_OWN_GROUP,
                                                 text->data, text->size_bytes, error);
    buffer_forget(text);
    return code;
}

/* Issues the node's certificate, and loads the node's TLS files into init->bundle.tls. The caller
 * must free the `text` of each of those files, even after a failure. */
static enum error_code issue_node(struct init *init, const struct init_node *node,
                                  struct error *error) {
    char directory[PATH_MAX];
    if (directory_path(init->out.draft, ".tls", directory, error) != ERROR_OK) {
        return error->code;
    }
    enum error_code code = pki_issue_node(&init->pki, node->name, NULL, 0, PKI_DAYS_CERTIFICATE,
                                          directory, NULL, error);
    for (uint32_t i = 0; i < BUNDLE_TLS_COUNT; i++) {
        char path[PATH_MAX];
        char *text = NULL;
        size_t size_bytes = 0;
        code =
            code != ERROR_OK ? code : directory_path(directory, bundle_tls_names[i], path, error);
        code =
            code != ERROR_OK ? code : file_read(path, SECRET_MAX_BYTES, &text, &size_bytes, error);
        init->bundle.tls[i] = (struct bundle_file){bundle_tls_names[i], text};
    }
    directory_remove(directory);
    return code;
}

/* Checks a node's bundle (its configuration, TLS files and secrets in one file) with the parser
 * that `noctuad install` uses, so that an unusable bundle is noticed before anybody copies it to a
 * machine. */
static enum error_code check_bundle(const struct bundle *bundle, struct error *error) {
    struct buffer text = {0};
    struct yaml_tree tree = {NULL, NULL};
    struct bundle parsed;
    struct node_config config;
    bundle_write(bundle, &text);
    enum error_code code =
        text.failed ? error_set(error, ERROR_NO_MEMORY, "needs more memory")
                    : bundle_parse(text.data, text.size_bytes, &tree, &parsed, &config, error);
    yaml_tree_finish(&tree);
    buffer_forget(&text);
    return code == ERROR_OK ? code : error_prefix(error, "the bundle can't be made");
}

static enum error_code save_node(struct init *init, const struct init_node *node,
                                 struct error *error) {
    struct buffer text = {0};
    if (init->group.image == NULL) {
        bundle_write(&init->bundle, &text);
        return save(&init->out, node->name, ".bundle", 0600, &text, error);
    }
    init_write_secrets(&init->bundle, &text);
    if (save(&init->out, node->name, ".secret.yaml", 0600, &text, error) != ERROR_OK) {
        return error->code;
    }
    init_write_values(&init->group, node, &init->bundle, &text);
    return save(&init->out, node->name, ".values.yaml", 0644, &text, error);
}

static enum error_code write_node(struct init *init, const struct init_node *node,
                                  struct error *error) {
    struct buffer config = {0};
    init_write_config(&init->group, node, &config);
    init->bundle.config = config.failed ? "" : config.data;
    enum error_code code = issue_node(init, node, error);
    code = code != ERROR_OK ? code : check_bundle(&init->bundle, error);
    code = code != ERROR_OK ? code : save_node(init, node, error);
    for (uint32_t i = 0; i < BUNDLE_TLS_COUNT; i++) {
        forget_text(init->bundle.tls[i].text);
        init->bundle.tls[i].text = NULL;
    }
    buffer_finish(&config);
    return code;
}

static enum error_code write_spec(const struct init *init, struct error *error) {
    const struct bundle *bundle = &init->bundle;
    uint32_t count = bundle->secret_count; /* those of --secret come first */
    for (uint32_t i = 0; i < INIT_RECEIVER_COUNT; i++) {
        count -= init->group.has_receiver[i];
    }
    struct buffer text = {0};
    init_write_spec(&init->group, count == 1 ? bundle->secrets[0].name : "noctua.key", &text);
    return save(&init->out, "spec", ".yaml", 0644, &text, error);
}

static enum error_code write_settings(const struct init *init, struct error *error) {
    struct buffer text = {0};
    if (pki_issue_user(&init->pki, init->admin, "admin", NULL, 0, PKI_DAYS_CERTIFICATE,
                       init->settings.draft, NULL, error) != ERROR_OK) {
        return error->code;
    }
    for (uint32_t i = 0; i < init->group.node_count; i++) {
        buffer_append_format(&text, "%s\n", INIT_ADDRESS(&init->group.nodes[i].address, 1));
    }
    return save(&init->settings, SETTINGS_ENDPOINTS_FILE, "", 0644, &text, error);
}

static enum error_code write_drafts(struct init *init, struct error *error) {
    init->pki = (struct pki){init->pki_path, init->group.cluster, &clock_system, false};
    enum error_code code = begin_directory(&init->out, error);
    code = code != ERROR_OK ? code : begin_directory(&init->settings, error);
    code = code != ERROR_OK ? code : directory_path(init->out.draft, "pki", init->pki_path, error);
    code = code != ERROR_OK ? code : pki_init(&init->pki, PKI_DAYS_CA, error);
    for (uint32_t i = 0; i < init->group.node_count && code == ERROR_OK; i++) {
        code = write_node(init, &init->group.nodes[i], error);
    }
    code = code != ERROR_OK ? code : write_spec(init, error);
    return code != ERROR_OK ? code : write_settings(init, error);
}

/* Writes the two directories of `noctuactl init`, one with the group's files and one with the
 * admin's settings, under temporary names. Then gives them their final names, or removes them after
 * a failure. Signals are blocked meanwhile, so that Ctrl-C can't leave temporary directories
 * behind. The work is short, so delaying a signal doesn't matter. */
static enum error_code write_all(struct init *init, struct error *error) {
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &before);
    enum error_code code = write_drafts(init, error);
    sigset_t pending;
    (void)sigpending(&pending);
    if (code == ERROR_OK &&
        (sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1)) {
        code = error_set(error, ERROR_CANCELLED, "interrupted, and nothing was written");
    }
    code = code != ERROR_OK ? code : publish_directory(&init->out, error);
    if (code == ERROR_OK && publish_directory(&init->settings, error) != ERROR_OK) {
        code = error->code;
        (void)rename(init->out.path, init->out.draft);
    }
    if (code != ERROR_OK) {
        directory_remove(init->out.draft);
        directory_remove(init->settings.draft);
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return code;
}

/* Writes the new node's files into the group's directory: the one that --out names, or the current
 * one if it has the CA, or else the one that is named like the group. */
static enum error_code write_added_node(const struct options *options, struct init *init,
                                        struct error *error) {
    const struct init_node *node = &init->group.nodes[init->group.node_count - 1];
    const char *usual = access("pki/ca.pem", F_OK) == 0 ? "." : init->group.cluster;
    char path[PATH_MAX + 2 * NAME_SIZE] = "";
    (void)TEXT_COPY(init->out.path, options->out != NULL ? options->out : usual);
    (void)TEXT_COPY(init->out.draft, init->out.path);
    (void)TEXT_APPEND(path, "%s/pki/ca.key", init->out.path);
    if (access(path, R_OK) != 0) {
        return error_set(error, ERROR_INVALID,
                         "can't read the CA's key %.130s: put it back there, or name the group's "
                         "directory with --out",
                         path);
    }
    (void)snprintf(path, sizeof path, "%s/%s%s", init->out.path, node->name,
                   init->group.image == NULL ? ".bundle" : ".secret.yaml");
    init->pki = (struct pki){init->pki_path, NULL, &clock_system, false};
    enum error_code code = check_absent(path, "delete it, if it was never installed", error);
    code = code != ERROR_OK ? code : directory_path(init->out.path, "pki", init->pki_path, error);
    return code != ERROR_OK ? code : write_node(init, node, error);
}

/* --- what to do next --- */

static void append_file(const struct init *init, const char *name, const char *ending,
                        struct buffer *out) {
    char path[PATH_MAX + 2 * NAME_SIZE] = "";
    (void)TEXT_APPEND(path, "%s/%s%s", init->out.path, name, ending);
    shell_words_append(out, path);
}

static void append_node_commands(const struct init *init, const struct init_node *node,
                                 struct buffer *out) {
    if (init->group.image == NULL) {
        buffer_append_format(out, "  ssh root@%s noctuad install < ", node->address.host);
        append_file(init, node->name, ".bundle", out);
        buffer_append_text(out, "\n");
        return;
    }
    buffer_append_format(out,
                         "  # In the Kubernetes cluster of %s:\n"
                         "  kubectl create namespace noctua\n"
                         "  kubectl -n noctua create -f ",
                         node->region);
    append_file(init, node->name, ".secret.yaml", out);
    buffer_append_text(out, "\n  helm install noctua deploy/helm/noctua -n noctua -f ");
    append_file(init, node->name, ".values.yaml", out);
    buffer_append_format(out, "\n  kubectl -n noctua get service noctua-peers   # point %s to it\n",
                         node->address.host);
}

/* Returns true if noctuactl would now choose the new group's settings without being given --group
 * or any other option. */
static bool is_found_by_itself(const struct init *init) {
    static struct settings settings;
    struct options bare = {.group = NULL};
    settings_find(&bare, &settings);
    return bare.settings_error == NULL && bare.endpoints == settings.endpoints &&
           text_equal(bare.tls, init->settings.path);
}

static void append_group_commands(const struct init *init, struct buffer *out) {
    const struct init_group *group = &init->group;
    const char *service = group->service;
    char spec[PATH_MAX + NAME_SIZE] = "", choice[2 * NAME_SIZE] = "";
    (void)TEXT_APPEND(spec, "%s/spec.yaml", init->out.path);
    if (!is_found_by_itself(init)) {
        (void)TEXT_APPEND(choice, " --group %s", group->cluster);
        buffer_append_text(out, "\nYou have settings for another group too, so add --group.");
    }
    buffer_append_text(out,
                       "\nDescribe your service, and put it under Noctua's control:\n  editor ");
    shell_words_append(out, spec);
    buffer_append_format(out, "\n  %s%s\n  %s --wait%s\n", ADVICE(spec_apply, spec), choice,
                         ADVICE(adopt, service), choice);
    buffer_append_format(out,
                         "\nMove it to the standby and back, as a drill:\n"
                         "  %s%s\n  %s --wait%s\n  %s --wait%s\n",
                         ADVICE(ready, service), choice,
                         ADVICE(switchover, service, group->regions[1]), choice,
                         ADVICE(switchover, service, group->regions[0]), choice);
}

static void append_remarks(const struct init_group *group, struct buffer *out) {
    if (!group->has_receiver[INIT_PAGERDUTY] && !group->has_receiver[INIT_WEBHOOK] &&
        !group->has_receiver[INIT_SLACK]) {
        buffer_append_format(out, "Without --pagerduty, --slack or --webhook, %s pages nobody.\n",
                             group->is_extended ? "this node" : "the group");
    }
    if (group->has_odd_key) {
        buffer_append_text(out,
                           "Warning: a routing key of PagerDuty has 32 letters and digits, and "
                           "this key doesn't. Copy the Integration Key of an Events API v2 "
                           "integration, not an API key.\n");
    }
    if (group->control_count == 0) {
        buffer_append_text(out, "Warning: without --control hosts, a cut-off node votes "
                                "down every region.\n");
        return;
    }
    buffer_append_text(out,
                       "A node votes only while it reaches half of these hosts (--control):\n ");
    for (uint32_t i = 0; i < group->control_count; i++) {
        buffer_append_format(out, " %s", INIT_ADDRESS(&group->control[i], 0));
    }
    buffer_append_text(out, "\n");
}

static void tell_what_is_next(const struct options *options, const struct init *init) {
    const struct init_group *group = &init->group;
    struct buffer text = {0};
    buffer_append_format(&text,
                         "The nodes' files and a spec are in %s. Keep pki/ca.key there offline.\n"
                         "Your settings, as the admin %s, are in %s.\n",
                         init->out.path, init->admin, init->settings.path);
    append_remarks(group, &text);
    buffer_append_text(&text, "\nInstall and start each node:\n");
    for (uint32_t i = 0; i < group->node_count; i++) {
        append_node_commands(init, &group->nodes[i], &text);
    }
    append_group_commands(init, &text);
    output_buffer(&text, output_for_words(options));
    output_result(options,
                  json_pack("{ssssssss}", "cluster", group->cluster, "directory", init->out.path,
                            "settings", init->settings.path, "admin", init->admin),
                  NULL);
}

static void tell_of_added_node(const struct options *options, const struct init *init) {
    const struct init_node *node = &init->group.nodes[init->group.node_count - 1];
    struct buffer text = {0};
    append_remarks(&init->group, &text);
    if (init->group.predecessor[0] != '\0') {
        buffer_append_format(&text,
                             "%s has this address now. If it runs, first: %s\nThen stop it, and "
                             "move its data, configuration "
                             "and certificates aside.\n",
                             init->group.predecessor,
                             ADVICE(nodes_prepare_stop, init->group.predecessor));
    }
    buffer_append_format(
        &text, "\nOpen the firewalls between %s and the other nodes. Then install and start it:\n",
        node->name);
    append_node_commands(init, node, &text);
    buffer_append_format(&text,
                         "\nAdd it to the group, or let it replace the node OLD:\n  %s\n  %s\n",
                         ADVICE(nodes_add, node->name), ADVICE(nodes_replace, "OLD", node->name));
    output_buffer(&text, output_for_words(options));
    output_result(options,
                  json_pack("{ssssss}", "cluster", init->group.cluster, "directory", init->out.path,
                            "node", node->name),
                  NULL);
}

static enum error_code make_files(const struct options *options, const json_t *version,
                                  struct init *init, struct error *error) {
    enum error_code code = read_secrets(options, init, error);
    if (options->added_node != NULL) {
        code = code != ERROR_OK ? code : init_group_extend(options, version, &init->group, error);
        return code != ERROR_OK ? code : write_added_node(options, init, error);
    }
    choose_admin(init);
    code = code != ERROR_OK ? code : init_group_read(options, &init->group, error);
    code = code != ERROR_OK ? code : choose_places(options, init, error);
    return code != ERROR_OK ? code : write_all(init, error);
}

int run_init(const struct options *options) {
    static struct init init;
    struct error error = {0};
    json_t *version = NULL;
    if (options->added_node != NULL && options->node_count == 0) {
        struct answer answer = ask_question(options, "version", NULL, ASK_ANY_NODE);
        version = json_incref(answer.document);
        int status = answer_finish(&answer);
        if (status != EXIT_DONE || version == NULL) {
            json_decref(version);
            return complain_with(status, "--add asks the group for its nodes. If no node runs, "
                                         "name the group, and each of its nodes with --node");
        }
    }
    enum error_code code = make_files(options, version, &init, &error);
    json_decref(version);
    for (uint32_t i = 0; i < init.bundle.secret_count; i++) {
        forget_text(init.bundle.secrets[i].text);
    }
    if (code != ERROR_OK) {
        (void)text_make_line(error.message);
        return complain(&error);
    }
    streams_note_effect();
    (options->added_node != NULL ? tell_of_added_node : tell_what_is_next)(options, &init);
    return EXIT_DONE;
}
