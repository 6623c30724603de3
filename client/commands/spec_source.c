/* Reads the text of a spec from a file, from standard input ("-"), or from a directory.
 *
 * In a directory, one main file has `regions` and any other keys. Every other file holds only
 * `services`. These are appended to the main file's services, in the order of the files' names. A
 * mistake in the joined text is reported with the file and line where the user wrote it. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/text.h"
#include "config/spec.h"
#include "config/tree.h"
#include "commands.h"
#include "core/limits.h"

#define INDENT_DEFAULT 2
#define SPEC_FILE_MAX 128 /* in a directory */
/* A file can be larger than its text: in UTF-16, a Windows line end takes four bytes. */
#define SAVED_BYTES_MAX (4 * SPEC_TEXT_MAX)

/* Where a line of the joined text came from. */
struct source_line {
    uint32_t file, line;
    int32_t shift; /* spaces that were added in front of the line; negative if some were removed */
};

struct spec_source {
    struct buffer text;
    char *names[SPEC_FILE_MAX]; /* of a directory's files */
    uint32_t file_count;
    struct buffer origins; /* a struct source_line for each line; empty for a single file */
};

/* One file of a directory. */
struct part {
    struct buffer text;
    struct yaml_tree tree;
    const struct yaml_node *services; /* NULL: none */
    bool is_main;
};

static int read_bytes(const char *path, struct buffer *ret) {
    FILE *file = text_equal(path, "-") ? stdin : fopen(path, "re");
    char chunk[8192];
    size_t got;
    if (file == NULL) {
        return complain_with(EXIT_USAGE, "%s: %s", path, strerror(errno));
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Stream): a read after the end or an error is harmless */
    while ((got = fread(chunk, 1, sizeof chunk, file)) > 0 && !ret->failed) {
        (void)buffer_append(ret, chunk, got);
    }
    bool broken = ferror(file) != 0;
    int reason = errno;
    if (file != stdin) {
        (void)fclose(file);
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Stream): fopen() never returns stdin */
    return broken ? complain_with(EXIT_USAGE, "%s: %s", path, strerror(reason)) : EXIT_DONE;
}

/* Reads the file's text in the form that the group stores: UTF-8 with Unix line ends. */
static int read_into(const char *path, struct buffer *ret) {
    struct spec_findings findings;
    struct buffer saved;
    findings_init(&findings, path);
    buffer_init(&saved, SAVED_BYTES_MAX);
    int status = read_bytes(path, &saved);
    if (status == EXIT_DONE && !saved.failed &&
        yaml_decode(saved.data, saved.size_bytes, ret, &findings) != ERROR_OK) {
        spec_print_findings(&findings);
        status = EXIT_USAGE;
    }
    if (status == EXIT_DONE && (saved.failed || ret->size_bytes > SPEC_TEXT_MAX)) {
        status = complain_with(EXIT_USAGE, "%s: larger than %d bytes, as a spec may be", path,
                               SPEC_TEXT_MAX);
    }
    buffer_finish(&saved);
    return status;
}

void spec_print_findings(const struct spec_findings *findings) {
    struct buffer words = {0};
    findings_format(findings, &words);
    output_buffer(&words, stderr);
}

/* Prints findings in a directory's joined text, each with the file and line that it came from. */
static void print_findings_by_file(const struct spec_source *source,
                                   const struct spec_findings *findings) {
    const struct source_line *lines = (const void *)source->origins.data;
    size_t line_count = source->origins.size_bytes / sizeof *lines;
    for (uint32_t i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->items[i];
        const char *severity = finding->severity == FINDING_ERROR ? "error" : "warning";
        bool placed = finding->line > 0 && finding->line <= line_count;
        if (!placed) {
            (void)fprintf(stderr, "%s: %s: %s\n", findings->file, severity, finding->message);
            continue;
        }
        const struct source_line *line = &lines[finding->line - 1];
        int32_t column = (int32_t)finding->column - line->shift;
        (void)fprintf(stderr, "%s:%" PRIu32 ":%" PRId32 ": %s: %s", source->names[line->file],
                      line->line, column > 0 ? column : 1, severity, finding->message);
        if (finding->first_line > 0 && finding->first_line <= line_count) {
            const struct source_line *first = &lines[finding->first_line - 1];
            (void)fprintf(stderr, ": first in %s, line %" PRIu32, source->names[first->file],
                          first->line);
        }
        (void)fputc('\n', stderr);
    }
    if (findings->left_out > 0) {
        (void)fprintf(stderr, "%s: ... and %" PRIu32 " more\n", findings->file, findings->left_out);
    }
}

/* --- putting parts together --- */

/* Records where the next line of the joined text comes from. */
static void add_origin(struct spec_source *source, uint32_t file, uint32_t line, int32_t shift) {
    const struct source_line origin = {file, line, shift};
    if (!buffer_append(&source->origins, &origin, sizeof origin)) {
        source->text.failed = true;
    }
}

static void add_line(struct spec_source *source, const char *text, size_t length, uint32_t file,
                     uint32_t line, int32_t shift) {
    add_origin(source, file, line, shift);
    size_t blank = strspn(text, " ");
    blank = blank < length ? blank : length;
    if (shift > 0 && blank < length) {
        buffer_append_format(&source->text, "%*s", shift, "");
    } else if (shift < 0) {
        /* Remove only blanks: a comment may be indented less than the lines around it. */
        size_t cut = (size_t)-shift < blank ? (size_t)-shift : blank;
        text += cut;
        length -= cut;
    }
    (void)buffer_append(&source->text, text, length);
    buffer_append_text(&source->text, "\n");
}

/* Whether the line is `---` or `...`. These are left out, because the next file's lines would
 * otherwise be another YAML document. */
static bool is_marker(const char *line, size_t length) {
    return length >= 3 && (strncmp(line, "---", 3) == 0 || strncmp(line, "...", 3) == 0) &&
           (length == 3 || line[3] == ' ' || line[3] == '\t');
}

/* Lines `first` to `last` (both included; UINT32_MAX: to the end). */
static void add_lines(struct spec_source *source, const struct part *part, uint32_t file,
                      uint32_t first, uint32_t last, int32_t shift) {
    const char *at = part->text.data;
    for (uint32_t line = 1; *at != '\0' && line <= last; line++) {
        size_t length = strcspn(at, "\n");
        if (line >= first && (line <= part->tree.root->line || !is_marker(at, length))) {
            add_line(source, at, length, file, line, shift);
        }
        at += length + (at[length] == '\n' ? 1 : 0);
    }
}

static void add_text(struct buffer *line, const struct yaml_node *scalar) {
    if (!scalar->quoted && strchr(scalar->text, '\n') == NULL) {
        buffer_append_text(line, scalar->text);
        return;
    }
    buffer_append_text(line, "\"");
    for (const char *at = scalar->text; *at != '\0'; at++) {
        if (*at == '\n') {
            buffer_append_text(line, "\\n");
        } else {
            buffer_append_format(line, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        }
    }
    buffer_append_text(line, "\"");
}

/* Writes a YAML node in block style, with each key and item on its own line. This is for files that
 * can't be joined line by line, such as JSON, or YAML whose keys a tool has sorted. */
static void add_node(struct spec_source *source, const struct yaml_node *node, uint32_t file,
                     uint32_t indent) {
    const struct yaml_node *begin = node->key != NULL ? node->key : node;
    add_origin(source, file, begin->line, (int32_t)indent + 1 - (int32_t)begin->column);
    buffer_append_format(&source->text, "%*s", (int)indent, "");
    if (node->key != NULL) {
        add_text(&source->text, node->key);
    }
    buffer_append_text(&source->text, node->key != NULL ? ": " : "- ");
    if (node->kind == YAML_SCALAR) {
        add_text(&source->text, node);
    } else if (node->first == NULL) {
        buffer_append_text(&source->text, node->kind == YAML_MAPPING ? "{}" : "[]");
    }
    buffer_append_text(&source->text, "\n");
    for (const struct yaml_node *child = node->first; child != NULL; child = child->next) {
        add_node(source, child, file, indent + INDENT_DEFAULT);
    }
}

static int say(const char *name, const struct yaml_node *node, const char *words) {
    (void)fprintf(stderr, "%s:%" PRIu32 ":%" PRIu32 ": error: %s\n", name, node->line, node->column,
                  words);
    return EXIT_USAGE;
}

/* Whether the node is a mapping in plain block style. Such a mapping begins with its first key,
 * unlike one in braces or after `? `. */
static bool is_block(const struct yaml_node *node) {
    return node->kind == YAML_MAPPING && node->first != NULL &&
           node->first->key->line == node->line && node->first->key->column == node->column;
}

/* Whether the file's services stand on their own lines below the key `services`. Only then can
 * these lines be joined with those of other files. */
static bool has_lines(const struct part *part) {
    return is_block(part->tree.root) && is_block(part->services) &&
           part->services->line > part->services->key->line;
}

static int read_part(const char *name, struct part *part) {
    struct spec_findings findings;
    int status = read_into(name, &part->text);
    if (status != EXIT_DONE) {
        return status;
    }
    findings_init(&findings, name);
    if (yaml_tree_read(part->text.data, part->text.size_bytes, SPEC_TEXT_MAX, &part->tree,
                       &findings) != ERROR_OK ||
        findings.error_count > 0) {
        spec_print_findings(&findings);
        return EXIT_USAGE;
    }
    part->services = yaml_find_entry(part->tree.root, "services");
    part->is_main = yaml_find(part->tree.root, "regions") != NULL;
    return EXIT_DONE;
}

/* Checks a file other than the main file. It must have services, and no other key but `version`. */
static int check_part(const char *name, const struct part *part, const char *main_name) {
    char words[512];
    if (part->services == NULL || part->services->first == NULL) {
        (void)fprintf(stderr,
                      "%s: error: `services:` with one or more of them below is wanted here, since "
                      "%s has the regions\n",
                      name, main_name);
        return EXIT_USAGE;
    }
    for (const struct yaml_node *key = part->tree.root->first; key != NULL; key = key->next) {
        if (!text_equal(key->key->text, "services") && !text_equal(key->key->text, "version")) {
            (void)snprintf(words, sizeof words, "'%.64s' belongs into %.300s", key->key->text,
                           main_name);
            return say(name, key->key, words);
        }
    }
    return EXIT_DONE;
}

static void add_services(struct spec_source *source, const struct part *part, uint32_t file,
                         uint32_t indent) {
    const struct yaml_node *services = part->services;
    if (services != NULL && has_lines(part)) {
        uint32_t last = services->next == NULL ? UINT32_MAX : services->next->key->line - 1;
        add_lines(source, part, file, services->key->line + 1, last,
                  (int32_t)indent - (int32_t)(services->first->key->column - 1));
        return;
    }
    for (const struct yaml_node *node = yaml_first_child(services); node != NULL;
         node = node->next) {
        add_node(source, node, file, indent);
    }
}

/* Adds the whole main file, with `services` as its last key. Returns the indentation of the
 * services. */
static uint32_t add_main(struct spec_source *source, const struct part *part, uint32_t file) {
    const struct yaml_node *root = part->tree.root, *services = part->services;
    assert(root != NULL); /* the main file has the key `regions` */
    bool is_open = services == NULL ||
                   (services->kind == YAML_SCALAR && services->text[0] == '\0') || has_lines(part);
    if (is_block(root) && is_open && (services == NULL || services->next == NULL)) {
        add_lines(source, part, file, 1, UINT32_MAX, 0);
        if (services == NULL) {
            add_line(source, "services:", strlen("services:"), file, 1, 0);
        }
        return services != NULL && services->first != NULL ? services->first->key->column - 1
                                                           : INDENT_DEFAULT;
    }
    for (const struct yaml_node *node = root->first; node != NULL; node = node->next) {
        if (node != services) {
            add_node(source, node, file, 0);
        }
    }
    add_line(source, "services:", strlen("services:"), file, 1, 0);
    add_services(source, part, file, INDENT_DEFAULT);
    return INDENT_DEFAULT;
}

static int join(struct spec_source *source, const struct part *parts, uint32_t main) {
    const struct yaml_node *services = parts[main].services;
    if (services != NULL && services->kind != YAML_MAPPING && !yaml_is_null(services)) {
        return say(source->names[main], services, "services: keys and values are wanted here");
    }
    uint32_t indent = add_main(source, &parts[main], main);
    int status = EXIT_DONE;
    for (uint32_t i = 0; status == EXIT_DONE && i < source->file_count; i++) {
        if (i != main) {
            status = check_part(source->names[i], &parts[i], source->names[main]);
        }
        if (i != main && status == EXIT_DONE) {
            add_services(source, &parts[i], i, indent);
        }
    }
    return status;
}

static int find_main(const struct spec_source *source, const struct part *parts, const char *path,
                     uint32_t *ret) {
    uint32_t found = 0;
    for (uint32_t i = 0; i < source->file_count; i++) {
        if (parts[i].is_main) {
            *ret = i;
            found++;
        }
    }
    if (source->file_count == 0) {
        return complain_with(EXIT_USAGE, "%s is a directory without .yaml files", path);
    }
    if (found != 1) {
        return complain_with(EXIT_USAGE,
                             "%s: one of its %" PRIu32 " .yaml files must have `regions`, and "
                             "only one; %" PRIu32 " do",
                             path, source->file_count, found);
    }
    return EXIT_DONE;
}

/* --- which entries of a directory belong to the spec --- */

#define FOLDER_DEPTH_MAX 3

static bool ends_in(const char *name, const char *ending) {
    const char *dot = strrchr(name, '.');
    return dot != NULL && strcasecmp(dot, ending) == 0;
}

/* A filter for scandir. */
static int is_spec_file(const struct dirent *entry) {
    const char *name = entry->d_name;
    return name[0] != '.' && (ends_in(name, ".yaml") || ends_in(name, ".yml"));
}

/* Whether the entry is neither hidden nor an editor's backup. */
static int is_shown(const struct dirent *entry) {
    const char *name = entry->d_name;
    return name[0] != '.' && name[0] != '#' && name[strlen(name) - 1] != '~';
}

static bool has_services(const char *path) {
    struct spec_findings findings;
    struct buffer text = {0};
    char *bytes = NULL;
    size_t size_bytes = 0;
    findings_init(&findings, path);
    bool has =
        file_read(path, SPEC_TEXT_MAX, &bytes, &size_bytes, NULL) == ERROR_OK &&
        yaml_decode(bytes, size_bytes, &text, &findings) == ERROR_OK &&
        (text_starts_with(text.data, "services:") || strstr(text.data, "\nservices:") != NULL);
    file_forget(bytes, size_bytes);
    buffer_finish(&text);
    return has;
}

/* Whether the file's name ("api.yaml.txt") or its text suggests a spec. The text of a Markdown file
 * doesn't count, because a manual may quote a spec. */
static bool looks_like_spec(const char *path, const char *name) {
    return ends_in(name, ".json") || strcasestr(name, ".yaml") != NULL ||
           strcasestr(name, ".yml") != NULL || (!ends_in(name, ".md") && has_services(path));
}

static bool folder_holds_spec(const char *path, unsigned depth);

/* Returns advice about an entry that seems to hold part of a spec, or NULL for any other entry. */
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

/* Warns of each entry that isn't read but may hold a service. */
static void warn_of_left_out(const char *path) {
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, is_shown, alphasort);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        const char *cure = is_spec_file(entries[i]) ? NULL : cure_for(path, name, 0);
        if (cure != NULL) {
            (void)fprintf(stderr, "%s/%s: warning: left out: %s\n", path, name, cure);
        }
        free(entries[i]);
    }
    free((void *)entries);
}

static int list(const char *path, struct spec_source *source) {
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, is_spec_file, alphasort);
    int status = EXIT_DONE;
    if (count < 0) {
        return complain_with(EXIT_USAGE, "%s: %s", path, strerror(errno));
    }
    if (count > SPEC_FILE_MAX) {
        status = complain_with(EXIT_USAGE, "%s has more than %d .yaml files", path, SPEC_FILE_MAX);
    }
    for (int i = 0; i < count; i++) {
        char *name = NULL;
        if (status == EXIT_DONE && asprintf(&name, "%s/%s", path, entries[i]->d_name) > 0) {
            source->names[source->file_count++] = name;
        }
        free(entries[i]);
    }
    free((void *)entries);
    return status;
}

static int read_directory(const char *path, struct spec_source *source) {
    struct part parts[SPEC_FILE_MAX] = {0};
    uint32_t main = 0;
    int status = list(path, source);
    warn_of_left_out(path);
    for (uint32_t i = 0; status == EXIT_DONE && i < source->file_count; i++) {
        status = read_part(source->names[i], &parts[i]);
    }
    status = status == EXIT_DONE ? find_main(source, parts, path, &main) : status;
    status = status == EXIT_DONE ? join(source, parts, main) : status;
    if (status == EXIT_DONE && source->text.failed) {
        status = complain_with(EXIT_USAGE, "%s: the files are larger than %d bytes", path,
                               SPEC_TEXT_MAX);
    }
    for (uint32_t i = 0; i < source->file_count; i++) {
        yaml_tree_finish(&parts[i].tree);
        buffer_finish(&parts[i].text);
    }
    return status;
}

static int parse(const char *path, const struct spec_source *source, struct spec *ret) {
    struct spec_findings findings;
    const char *text = source->text.data == NULL ? "" : source->text.data;
    memset(ret, 0, sizeof *ret);
    enum error_code code = spec_parse(text, source->text.size_bytes, path, ret, &findings);
    if (source->origins.size_bytes == 0) {
        spec_print_findings(&findings);
    } else {
        print_findings_by_file(source, &findings);
    }
    return code == ERROR_OK ? EXIT_DONE : EXIT_USAGE;
}

int spec_read(const char *path, struct buffer *ret_text, struct spec *ret_spec) {
    struct spec_source source = {0};
    struct stat about;
    buffer_init(&source.text, SPEC_TEXT_MAX);
    bool is_directory = !text_equal(path, "-") && stat(path, &about) == 0 && S_ISDIR(about.st_mode);
    int status = is_directory ? read_directory(path, &source) : read_into(path, &source.text);
    if (status == EXIT_DONE && ret_spec != NULL) {
        status = parse(path, &source, ret_spec);
    }
    for (uint32_t i = 0; i < source.file_count; i++) {
        free(source.names[i]);
    }
    buffer_finish(&source.origins);
    *ret_text = source.text;
    return status;
}
