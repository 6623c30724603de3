/* YAML as people, editors and tools save it: the same tree, or the cause at its place. */
#include "config/tree.h"

#include <stdio.h>
#include <string.h>
#include <uchar.h>

#include "test.h"
#include "base/text.h"

#define LIMIT 4096
#define NBSP "\xc2\xa0"

static struct spec_findings findings;

static struct yaml_tree read_text(const char *text, size_t size) {
    struct yaml_tree tree;
    findings_init(&findings, "f");
    (void)yaml_tree_read(text, size, LIMIT, &tree, &findings);
    return tree;
}

/* All of these are {a: x, b: [y z]}. */
TEST(test_forms) {
    static const struct {
        const char *text;
        size_t size;
    } rows[] = {
#define FORM(text) {text, sizeof(text) - 1}
        FORM("a: x\nb: [y z]\n"),
        FORM("a: x\nb: [y z]"),
        FORM("\xef\xbb\xbf"
             "a: x\r\nb: [y z]\r\n"),
        FORM("a: x\rb: [y z]\r"),
        FORM("---\na: x\nb: [y z]\n"),
        FORM("--- # spec\na: x\nb: [y z]\n...\n"),
        FORM("a: x\nb: [y z]\n---\n"),
        FORM("a: x\nb: [y z]\n---\n...\n---\n"),
        FORM("---\n---\na: x\nb: [y z]\n"),
        FORM("%YAML 1.1\n---\na: x\nb: [y z]\n"),
        FORM("{\"a\": \"x\", \"b\": [\"y z\"]}"),
        FORM("'a': 'x'\n\"b\":\n- 'y z'\n"),
        FORM("a: |\n  x\nb:\n  - >\n    y\n    z\n\n"),
        FORM("a: |+\n  x\n\nb:\n  - >-\n    y z"),
        FORM("a: 'x\n\n  '\nb: [y z]\n"), /* `a: |`, saved again by PyYAML and yq */
        FORM("a: x # caf\xc3\xa9" NBSP "!\nb: [y z]\n"),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct yaml_tree tree = read_text(rows[i].text, rows[i].size);
        const struct yaml_node *a = tree.root == NULL ? NULL : yaml_find(tree.root, "a");
        const struct yaml_node *b = tree.root == NULL ? NULL : yaml_find(tree.root, "b");
        if (a == NULL || !text_equal(a->text, "x") || b == NULL || b->first == NULL ||
            !text_equal(b->first->text, "y z") || findings.count > 0) {
            fail_msg("row %zu: %s", i, findings.count > 0 ? findings.items[0].message : "differs");
        }
        yaml_tree_finish(&tree);
    }
}

/* `saved` begins with U+FEFF, so this is UTF-16 with a byte order mark, in either order. */
static size_t write_utf16(const char16_t *saved, bool is_big_endian, char *to) {
    size_t size = 0;
    for (; *saved != 0; saved++) {
        to[size++] = (char)(is_big_endian ? *saved >> 8 : *saved);
        to[size++] = (char)(is_big_endian ? *saved : *saved >> 8);
    }
    return size;
}

TEST(test_utf16_is_decoded) {
    for (int is_big_endian = 0; is_big_endian <= 1; is_big_endian++) {
        char saved[128];
        struct buffer text = {0};
        size_t size =
            write_utf16(u"\ufeffa: \u20ac\U0001f989\r\nb: x\u00a0y\r", is_big_endian, saved);
        assert_int_equal(yaml_decode(saved, size, &text, &findings), ERROR_OK);
        assert_string_equal(text.data, "a: \u20ac\U0001f989\nb: x" NBSP "y\n");
        buffer_finish(&text);

        struct yaml_tree tree = read_text(saved, size);
        assert_string_equal(yaml_find(tree.root, "a")->text, "\u20ac\U0001f989");
        assert_int_equal(findings.count, 1);
        assert_int_equal(findings.items[0].line, 2);
        assert_int_equal(findings.items[0].column, 5);
        yaml_tree_finish(&tree);

        tree = read_text(saved, size - 1); /* half a character */
        assert_null(tree.root);
        assert_int_equal(findings.items[0].line, 2);
        assert_int_equal(findings.items[0].column, 7);
        assert_non_null(strstr(findings.items[0].message, "save the file as plain text in UTF-8"));
    }
}

struct told {
    const char *text;
    enum finding_severity severity;
    uint32_t line, column;
    const char *words; /* NULL: nothing is told */
};

static void check_told(const struct told *rows, size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct yaml_tree tree = read_text(rows[i].text, strlen(rows[i].text));
        const struct finding *told = &findings.items[0];
        bool good = rows[i].words == NULL
                        ? findings.count == 0
                        : findings.count == 1 && told->severity == rows[i].severity &&
                              told->line == rows[i].line && told->column == rows[i].column &&
                              strstr(told->message, rows[i].words) != NULL;
        if (!good) {
            fail_msg("row %zu: %u told, %u:%u: %s", i, findings.count, told->line, told->column,
                     told->message);
        }
        yaml_tree_finish(&tree);
    }
}

TEST(test_what_passes_for_another_character) {
    static const struct told rows[] = {
        {"a: 1\nb:" NBSP "2\nc: 3\n", FINDING_ERROR, 2, 3, "a no-break space (U+00A0)"},
        {"a: 1\n" NBSP NBSP "b: 2\n", FINDING_WARNING, 2, 1, "a no-break space (U+00A0)"},
        {"a: x" NBSP "y z\n", FINDING_WARNING, 1, 5, "a no-break space (U+00A0)"},
        {"\xc3\xa4: \xc3\xa4\nb: 'x" NBSP "'\n", FINDING_WARNING, 2, 6, "no-break space"},
        {"a: \"x\\u00a0y\"\n", FINDING_WARNING, 0, 0, NULL}, /* written so: meant */
        {"a: \xe2\x80\x9cok\xe2\x80\x9d\n", FINDING_WARNING, 1, 4, "a curly quote (U+201C)"},
        {"a: \xe2\x80\x9cit is\xe2\x80\x9d\n", FINDING_WARNING, 1, 4, "a curly quote (U+201C)"},
        {"a: it\xe2\x80\x99s fine \xe2\x80\x93 really\n", FINDING_WARNING, 0, 0, NULL},
        {"a: us\xe2\x80\x93"
         "east\n",
         FINDING_WARNING, 1, 6, "a long dash (U+2013)"},
        {"a: x\xe2\x80\x8b\n", FINDING_WARNING, 1, 5, "a zero-width space (U+200B)"},
        {"a\xef\xbc\x9a 1\nb: 2\n", FINDING_ERROR, 1, 2, "a wide colon (U+FF1A)"},
        {"a: 1\n\xef\xbb\xbf"
         "b: 2\n",
         FINDING_ERROR, 2, 1, "a byte order mark (U+FEFF)"},
        {"a: 1 # b\xe2\x80\xa8\nb: 1\n", FINDING_WARNING, 1, 9, "a line separator (U+2028)"},
        {"a: 1\xe2\x80\xa9\nb: 1\n", FINDING_WARNING, 1, 5, "a paragraph separator (U+2029)"},
        {"a:\n  \xe2\x80\xa2 b c\n", FINDING_WARNING, 2, 3, "a bullet (U+2022)"},
        {"a: \xc2\xb4ok\xc2\xb4\n", FINDING_WARNING, 1, 4, "an accent (U+00B4)"},
        {"a:\n  b: 1\n \xe2\x80\x85 c: 2\n", FINDING_ERROR, 3, 2, "a narrow blank (U+2005)"},
    };
    check_told(rows, ARRAY_LENGTH(rows));
}

/* Each says what to do, at the place where a person must do it. */
TEST(test_syntax_errors) {
    static const struct told rows[] = {
        {"```yaml\na: 1\n```\n", FINDING_ERROR, 1, 1, "a backtick: delete lines of ```"},
        {"a: 1\nb: [\n", FINDING_ERROR, 3, 1, "a bracket or brace isn't closed"},
        {"a: [b\nc: d\n", FINDING_ERROR, 2, 2, "did not find expected ',' or ']'"},
        {"{\\rtf1\\ansi\n{\\fonttbl}\na: 1\\\n}", FINDING_ERROR, 2, 1, "save it as plain text"},
        {"a: 1\nb: */*\n", FINDING_ERROR, 2, 4, "begins with * or & needs quotes"},
        {"a: 1\n*.b.c: 2\n", FINDING_ERROR, 2, 1, "begins with * or & needs quotes"},
        {"a: *:80\n", FINDING_ERROR, 1, 4, "begins with * or & needs quotes"},
        {"a: [::]:80\n", FINDING_ERROR, 1, 5, "a value that begins with one needs quotes"},
        {"a: @x\n", FINDING_ERROR, 1, 4, "begins with @ or % needs quotes"},
        {"a: >=200\n", FINDING_ERROR, 1, 4, "begins with > or | needs quotes"},
        {"a: \"b\": \"c\"\n", FINDING_ERROR, 1, 7, "a value that has `: ` in it needs quotes"},
        {"a: b\n  c: d\n", FINDING_ERROR, 2, 4, "or correct the indentation"},
        {"a: 1\nb:2\nc: 3\n", FINDING_ERROR, 2, 1, "write KEY: VALUE"},
        {"a: 1\nEOF\n", FINDING_ERROR, 2, 1, "write KEY: VALUE"},
        {"$ cat x\na: 1\n", FINDING_ERROR, 2, 2, "complete the line above to KEY: VALUE"},
        {"'x'\na: 1\n", FINDING_ERROR, 2, 1, "the text above isn't KEY: VALUE"},
        {"a: \"b\" c\n", FINDING_ERROR, 1, 8, "belongs to no key"},
        {"a:\n  b: 1\n c: 2\n", FINDING_ERROR, 3, 2, "belongs to no key"},
        {"a: - b\n", FINDING_ERROR, 1, 4, "a list begins on the next line"},
        {"a: \"\\d\"\n", FINDING_ERROR, 1, 5, "write \\\\"},
        {"{\"a\": \"\\ud83d\\ude00\"}", FINDING_ERROR, 1, 10, "half a character"},
        {"a: 1\nb: \"x\n", FINDING_ERROR, 2, 4, "the quote that begins here has no end"},
        {"a: {{ b }}\n", FINDING_ERROR, 1, 5, "if {{ }} belongs to a template, render it first"},
    };
    check_told(rows, ARRAY_LENGTH(rows));
}
