#include "spec_source.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/saved_text.h"
#include "base/text.h"
#include "yaml/tree.h"
#include "commands.h"
#include "core/limits.h"

#define INDENT_DEFAULT 2

/* One file of a directory. */
struct part {
    struct buffer text;
    struct yaml_tree tree;
    const struct yaml_node *services; /* NULL: none */
    bool is_main;
};

static int read_into(const char *path, struct buffer *ret) {
    FILE *file = text_equal(path, "-") ? stdin : fopen(path, "re");
    char chunk[8192];
    size_t got;
    if (file == NULL) {
        (void)fprintf(stderr, "noctuactl: %s: %s\n", path, strerror(errno));
        return EXIT_USAGE;
    }
    while ((got = fread(chunk, 1, sizeof chunk, file)) > 0 && !ret->failed) {
        (void)buffer_append(ret, chunk, got);
    }
    bool broken = ferror(file) != 0;
    int reason = errno;
    if (file != stdin) {
        (void)fclose(file);
    }
    if (broken || ret->failed) {
        char words[64];
        (void)snprintf(words, sizeof words, "larger than %d bytes, as a spec may be",
                       SPEC_TEXT_MAX);
        (void)fprintf(stderr, "noctuactl: %s: %s\n", path, broken ? strerror(reason) : words);
        return EXIT_USAGE;
    }
    struct text_flaw flaw;
    if (!saved_text_clean(ret->data, &ret->size_bytes, &flaw)) {
        (void)fprintf(stderr, "%s:%" PRIu32 ":%" PRIu32 ": error: %s\n", path, flaw.line,
                      flaw.column, flaw.words);
        return EXIT_USAGE;
    }
    if (ret->data != NULL) {
        ret->data[ret->size_bytes] = '\0'; /* it may be shorter now */
    }
    return EXIT_DONE;
}

void spec_source_complain(const struct spec_source *source, const struct spec_findings *findings) {
    struct buffer words;
    buffer_init(&words, 0);
    if (source->lines == NULL) {
        findings_format(findings, &words);
    }
    for (uint32_t i = 0; source->lines != NULL && i < findings->count; i++) {
        const struct finding *finding = &findings->items[i];
        const char *severity = finding->severity == FINDING_ERROR ? "error" : "warning";
        bool placed = finding->line > 0 && finding->line <= source->line_count;
        if (!placed) {
            buffer_append_format(&words, "%s: %s: %s\n", findings->file, severity,
                                 finding->message);
            continue;
        }
        const struct source_line *line = &source->lines[finding->line - 1];
        int32_t column = (int32_t)finding->column - line->shift;
        buffer_append_format(&words, "%s:%" PRIu32 ":%" PRId32 ": %s: %s",
                             source->names[line->file], line->line, column > 0 ? column : 1,
                             severity, finding->message);
        if (finding->first_line > 0 && finding->first_line <= source->line_count) {
            const struct source_line *first = &source->lines[finding->first_line - 1];
            buffer_append_format(&words, ": first in %s, line %" PRIu32, source->names[first->file],
                                 first->line);
        }
        buffer_append_text(&words, "\n");
    }
    if (source->lines != NULL && findings->left_out > 0) {
        buffer_append_format(&words, "%s: ... and %" PRIu32 " more\n", findings->file,
                             findings->left_out);
    }
    (void)fputs(words.data == NULL ? "" : words.data, stderr);
    buffer_finish(&words);
}

void spec_print_findings(const struct spec_findings *findings) {
    spec_source_complain(&(struct spec_source){.lines = NULL}, findings);
}

/* --- putting parts together --- */

/* Where the next line comes from. */
static void add_origin(struct spec_source *source, uint32_t file, uint32_t line, int32_t shift) {
    if (source->line_count == source->line_room) {
        uint32_t room = source->line_room == 0 ? 256 : 2 * source->line_room;
        struct source_line *grown = realloc(source->lines, room * sizeof *grown);
        if (grown == NULL) {
            source->text.failed = true;
            return;
        }
        source->lines = grown;
        source->line_room = room;
    }
    source->lines[source->line_count++] = (struct source_line){file, line, shift};
}

static void add_line(struct spec_source *source, const char *text, size_t length, uint32_t file,
                     uint32_t line, int32_t shift) {
    add_origin(source, file, line, shift);
    size_t blank = strspn(text, " ");
    blank = blank < length ? blank : length;
    if (shift > 0 && blank < length) {
        buffer_append_format(&source->text, "%*s", shift, "");
    } else if (shift < 0) {
        size_t cut = (size_t)-shift < blank ? (size_t)-shift : blank; /* a comment may be further
                                                                         to the left */
        text += cut;
        length -= cut;
    }
    (void)buffer_append(&source->text, text, length);
    buffer_append_text(&source->text, "\n");
}

/* `---` and `...`, after which the next file's lines would be another document. */
static bool is_marker(const char *line, size_t length) {
    return length >= 3 && (strncmp(line, "---", 3) == 0 || strncmp(line, "...", 3) == 0) &&
           (length == 3 || line[3] == ' ' || line[3] == '\t');
}

/* Lines `first` to `last` (both included; UINT32_MAX: to the end). */
static void add_lines(struct spec_source *source, const struct part *part, uint32_t file,
                      uint32_t first, uint32_t last, int32_t shift) {
    const char *at = part->text.data == NULL ? "" : part->text.data;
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

/* A value of a form that no lines can be added to, as tools write it (JSON, sorted keys): the same
 * as a block, each key and item on a line. */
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

/* Not in braces, and not behind `? `: it begins with its first key. */
static bool is_block(const struct yaml_node *node) {
    return node->kind == YAML_MAPPING && node->first != NULL &&
           node->first->key->line == node->line && node->first->key->column == node->column;
}

/* `services` as lines below their key, to which others can be added, or which can be added. */
static bool has_lines(const struct part *part) {
    return is_block(part->tree.root) && is_block(part->services) &&
           part->services->line > part->services->key->line;
}

static int read_part(const char *name, struct part *part) {
    struct spec_findings *findings = calloc(1, sizeof *findings);
    buffer_init(&part->text, SPEC_TEXT_MAX);
    int status = findings == NULL ? EXIT_INTERNAL : read_into(name, &part->text);
    if (status == EXIT_DONE) {
        findings_init(findings, name);
        const char *text = part->text.data == NULL ? "" : part->text.data;
        bool good = yaml_tree_read(text, part->text.size_bytes, SPEC_TEXT_MAX, &part->tree,
                                   findings) == ERROR_OK;
        if (!good || findings->error_count > 0) {
            spec_print_findings(findings);
            status = EXIT_USAGE;
        } else if (part->tree.root != NULL && part->tree.root->kind == YAML_MAPPING) {
            part->services = yaml_find_entry(part->tree.root, "services");
            part->is_main = yaml_find(part->tree.root, "regions") != NULL;
        }
    }
    free(findings);
    return status;
}

/* What a file that adds services may hold. */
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
    for (const struct yaml_node *node = services == NULL ? NULL : services->first; node != NULL;
         node = node->next) {
        add_node(source, node, file, indent);
    }
}

/* All of the main file, with `services` at its end. Returns how far these are indented. */
static uint32_t add_main(struct spec_source *source, const struct part *part, uint32_t file) {
    const struct yaml_node *root = part->tree.root, *services = part->services;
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
        (void)fprintf(stderr, "noctuactl: %s is a directory without .yaml files\n", path);
    } else if (found != 1) {
        (void)fprintf(stderr,
                      "noctuactl: %s: one of its %" PRIu32 " .yaml files must have `regions`, and "
                      "only one; %" PRIu32 " do\n",
                      path, source->file_count, found);
    }
    return found == 1 ? EXIT_DONE : EXIT_USAGE;
}

static int list(const char *path, struct spec_source *source) {
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, spec_directory_reads, alphasort);
    int status = EXIT_DONE;
    if (count < 0) {
        (void)fprintf(stderr, "noctuactl: %s: %s\n", path, strerror(errno));
        return EXIT_USAGE;
    }
    if (count > SPEC_FILE_MAX) {
        (void)fprintf(stderr, "noctuactl: %s has more than %d .yaml files\n", path, SPEC_FILE_MAX);
        status = EXIT_USAGE;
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
    struct part *parts = calloc(SPEC_FILE_MAX, sizeof *parts);
    uint32_t main = 0;
    int status = parts == NULL ? EXIT_INTERNAL : list(path, source);
    spec_directory_tell_left_out(path);
    for (uint32_t i = 0; status == EXIT_DONE && i < source->file_count; i++) {
        status = read_part(source->names[i], &parts[i]);
    }
    status = status == EXIT_DONE ? find_main(source, parts, path, &main) : status;
    status = status == EXIT_DONE ? join(source, parts, main) : status;
    if (status == EXIT_DONE && source->text.failed) {
        (void)fprintf(stderr, "noctuactl: %s: the files are larger than %d bytes\n", path,
                      SPEC_TEXT_MAX);
        status = EXIT_USAGE;
    }
    for (uint32_t i = 0; parts != NULL && i < source->file_count; i++) {
        yaml_tree_finish(&parts[i].tree);
        buffer_finish(&parts[i].text);
    }
    free(parts);
    return status;
}

int spec_source_read(const char *path, struct spec_source *ret) {
    struct stat about;
    memset(ret, 0, sizeof *ret);
    buffer_init(&ret->text, SPEC_TEXT_MAX);
    if (!text_equal(path, "-") && stat(path, &about) == 0 && S_ISDIR(about.st_mode)) {
        return read_directory(path, ret);
    }
    return read_into(path, &ret->text);
}

void spec_source_finish(struct spec_source *source) {
    buffer_finish(&source->text);
    for (uint32_t i = 0; i < source->file_count; i++) {
        free(source->names[i]);
    }
    free(source->lines);
}
