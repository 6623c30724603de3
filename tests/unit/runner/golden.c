/* Reads, compares and rewrites a test program's file of golden texts; see golden.h. */
#include "golden.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

#define HEADING "== "
#define ADVICE "If that is intended, run `make golden`, and read its changes with `git diff`.\n"

constexpr size_t TEXT_MAX = 256;

struct golden_text {
    char *name;
    char *text;   /* as in the file, or a placeholder if the file lacks it */
    char *actual; /* what a test first compared with it, or NULL */
};

static char path[2 * PATH_MAX]; /* empty until a test asks for a text */
static struct golden_text texts[TEXT_MAX];
static size_t text_count;
/* The texts in the order of their first comparison, which is their order in a rewritten file. */
static struct golden_text *compared[TEXT_MAX];
static size_t compared_count;

static bool is_rewriting(void) {
    const char *value = getenv("REWRITE_GOLDEN");
    return value != NULL && strcmp(value, "1") == 0 && getenv("ONLY_TEST") == NULL;
}

static char *copy(const char *text, size_t length) {
    char *copied = strndup(text, length);
    assert_non_null(copied);
    return copied;
}

static struct golden_text *find(const char *name) {
    for (size_t i = 0; i < text_count; i++) {
        if (strcmp(texts[i].name, name) == 0) {
            return &texts[i];
        }
    }
    return NULL;
}

static struct golden_text *add(struct golden_text text) {
    assert_true(text_count < TEXT_MAX);
    texts[text_count] = text;
    return &texts[text_count++];
}

/* --- the file --- */

/* `source` is the compiler's name for the test's file, which is relative to the build directory.
 * The program lies in that directory's tests/unit/FOLDER, and may be started from anywhere. */
static void choose_path(const char *source) {
    char program[PATH_MAX];
    assert_non_null(realpath("/proc/self/exe", program));
    const char *stem = strrchr(source, '/') + strlen("/test_");
    char relative[2 * PATH_MAX];
    (void)snprintf(relative, sizeof relative, "%s/../../../%.*s", dirname(program),
                   (int)(strrchr(source, '/') - source), source);
    char folder[PATH_MAX];
    assert_non_null(realpath(relative, folder));
    (void)snprintf(path, sizeof path, "%s/golden/%.*s.txt", folder, (int)strcspn(stem, "."), stem);
}

/* A newline follows each text, and isn't part of it. */
static void parse(const char *content) {
    for (const char *at = content; strncmp(at, HEADING, strlen(HEADING)) == 0;) {
        const char *name = at + strlen(HEADING);
        const char *name_end = strchrnul(name, '\n');
        const char *end = strstr(name_end, "\n" HEADING);
        end = end != NULL ? end : strrchr(name_end, '\n');
        if (end == NULL || end == name_end) {
            return;
        }
        (void)add((struct golden_text){.name = copy(name, (size_t)(name_end - name)),
                                       .text = copy(name_end + 1, (size_t)(end - name_end - 1))});
        at = end + 1;
    }
}

/* Texts that can't be read are reported as missing when a test needs them. */
static void read_file(void) {
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }
    char *content = NULL;
    size_t size = 0;
    if (getdelim(&content, &size, '\0', file) > 0) {
        parse(content);
    }
    free(content);
    (void)fclose(file);
}

static bool write_file(void) {
    FILE *file = fopen(path, "we");
    if (file == NULL) {
        return false;
    }
    for (size_t i = 0; i < compared_count; i++) {
        (void)fprintf(file, HEADING "%s\n%s\n", compared[i]->name, compared[i]->actual);
    }
    return fclose(file) == 0;
}

/* --- differences --- */

static void print_line(char sign, const char *line) {
    (void)fprintf(stderr, "%c %.*s\n", sign, (int)strcspn(line, "\n"), line);
}

static const char *next_line(const char *line) {
    const char *end = line == NULL ? NULL : strchr(line, '\n');
    return end == NULL ? NULL : end + 1;
}

/* Prints the texts line by line. A caret marks the first difference in each pair of lines. */
static void print_difference(const char *expected, const char *actual) {
    (void)fputs("- expected, + actual:\n", stderr);
    for (; expected != NULL || actual != NULL;
         expected = next_line(expected), actual = next_line(actual)) {
        if (expected == NULL || actual == NULL) {
            print_line(actual == NULL ? '-' : '+', actual == NULL ? expected : actual);
            continue;
        }
        size_t length = strcspn(expected, "\n");
        size_t same = 0;
        while (same < length && expected[same] == actual[same]) {
            same++;
        }
        if (same == length && same == strcspn(actual, "\n")) {
            print_line(' ', expected);
            continue;
        }
        print_line('-', expected);
        print_line('+', actual);
        (void)fprintf(stderr, "  %*s^\n", (int)same, "");
    }
}

/* --- for tests --- */

const char *golden_find(const char *source, const char *function, unsigned number) {
    static const char placeholder[] = "(the file lacks this text)";
    if (path[0] == '\0') {
        choose_path(source);
        read_file();
    }
    char name[256];
    (void)snprintf(name, sizeof name, "%s %u", function, number);
    const struct golden_text *found = find(name);
    if (found == NULL) {
        found = add((struct golden_text){.name = copy(name, sizeof name),
                                         .text = copy(placeholder, sizeof placeholder)});
    }
    return found->text;
}

/* Returns the golden text that golden_find has returned as `expected`, or NULL. */
static struct golden_text *owner_of(const char *expected) {
    for (size_t i = 0; i < text_count; i++) {
        if (texts[i].text == expected) {
            return &texts[i];
        }
    }
    return NULL;
}

static void note_comparison(struct golden_text *text, const char *actual) {
    if (strncmp(actual, HEADING, strlen(HEADING)) == 0 || strstr(actual, "\n" HEADING) != NULL) {
        fail_msg("a golden text can't have a line that begins with '%s'", HEADING);
    }
    text->actual = copy(actual, strlen(actual));
    compared[compared_count++] = text;
}

void golden_compare(const char *actual, const char *expected, const char *source, int line) {
    struct golden_text *text = owner_of(expected);
    bool is_first = text != NULL && text->actual == NULL;
    if (is_first && actual != NULL) {
        note_comparison(text, actual);
    }
    /* A text that is compared twice, as in a loop over the nodes, must be the same both times. */
    if (text != NULL && text->actual != NULL && is_rewriting()) {
        expected = text->actual;
    }
    if (actual != NULL && strcmp(actual, expected) == 0) {
        return;
    }
    print_difference(expected, actual != NULL ? actual : "(no text)");
    if (text != NULL) {
        (void)fprintf(stderr, "The text \"%s\" of %s differs.\n%s", text->name, path,
                      is_first ? ADVICE : "The test expects it twice, but got two texts.\n");
    }
    _fail(source, line);
}

bool golden_finish(void) {
    bool is_current = true;
    for (size_t i = 0; i < text_count; i++) {
        if (texts[i].actual == NULL) {
            (void)fprintf(stderr, "No test compares the text \"%s\" of %s.\n", texts[i].name, path);
        }
        is_current &= texts[i].actual != NULL && strcmp(texts[i].actual, texts[i].text) == 0;
    }
    if (is_current) {
        return true;
    }
    if (!is_rewriting()) {
        (void)fputs(ADVICE, stderr);
    } else if (write_file()) {
        (void)fprintf(stderr, "Rewrote %s\n", path);
    } else {
        perror(path);
    }
    return false;
}
