/* Text as editors save it: what is read as if it had been saved plainly, and what is named. */
#include "base/saved_text.h"

#include "base_test.h"

#define ROW(saved, meant) {saved, sizeof(saved) - 1, meant, sizeof(meant) - 1}

TEST(test_what_was_meant) {
    static const struct {
        const char *saved;
        size_t saved_size;
        const char *meant;
        size_t meant_size;
    } rows[] = {
        ROW("", ""),
        ROW("a: 1\n", "a: 1\n"),
        ROW("\xef\xbb\xbf"
            "a: 1\n",
            "a: 1\n"),
        ROW("\xef\xbb\xbf", ""),
        ROW("a: 1\r\nb: \xc3\xa4\r\n", "a: 1\nb: \xc3\xa4\n"),
        ROW("a\r\n\r\nb", "a\n\nb"),
        ROW("a\rb\r\r\nc\r", "a\nb\n\nc\n"),
        ROW("\xe2\x82\xac\tx", "\xe2\x82\xac\tx"),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[64];
        size_t size = rows[i].saved_size;
        struct text_flaw flaw;
        memcpy(text, rows[i].saved, size);
        if (!saved_text_clean(text, &size, &flaw) || size != rows[i].meant_size ||
            memcmp(text, rows[i].meant, size) != 0) {
            fail_msg("row %zu: %zu bytes", i, size);
        }
    }
}

TEST(test_what_is_no_text) {
    static const struct {
        const char *saved;
        size_t size;
        uint32_t line, column;
        const char *words;
    } rows[] = {
#define FLAW(saved, line, column, words) {saved, sizeof(saved) - 1, line, column, words}
        FLAW("\xff\xfe"
             "a\0:\0",
             1, 1, "not UTF-8: save the file as plain text in UTF-8"),
        FLAW("a\0:\0", 1, 2, "or save the file as plain text in UTF-8"),
        FLAW("a: 1\n\xc3\xa4\xc3\xa4: \x07", 2, 5, "a control character"),
        FLAW("a\rb\r\ncaf\xe9\n", 3, 4, "not UTF-8"),
        FLAW("a\xc2\x85", 1, 2, "a control character"),
        FLAW("\x1f\x8b\x08", 1, 1, "plain text"),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[64];
        size_t size = rows[i].size;
        struct text_flaw flaw = {0};
        memcpy(text, rows[i].saved, size);
        if (saved_text_clean(text, &size, &flaw) || flaw.line != rows[i].line ||
            flaw.column != rows[i].column || strstr(flaw.words, rows[i].words) == NULL) {
            fail_msg("row %zu: %u:%u: %s", i, flaw.line, flaw.column, flaw.words);
        }
    }
}

TEST(test_lookalikes) {
    enum lookalike kind = LOOKALIKE_SIGN;
    assert_string_equal(text_lookalike("\xc2\xa0x", 3, &kind), "a no-break space (U+00A0)");
    assert_int_equal(kind, LOOKALIKE_BLANK);
    assert_string_equal(text_lookalike("\xe2\x80\x9c", 3, &kind), "a curly quote (U+201C)");
    assert_int_equal(kind, LOOKALIKE_QUOTE);
    assert_null(text_lookalike("\xe2\x80\x9c", 2, &kind)); /* cut */
    assert_null(text_lookalike("\xc3\xa4", 2, &kind));
    assert_null(text_lookalike("\"", 1, &kind));
    assert_null(text_lookalike("", 0, &kind));
}
