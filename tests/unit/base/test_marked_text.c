/* Where Noctua's own words end in a text that may quote another system. */
#include "base_test.h"

#include "base/error.h"
#include "base/marked_text.h"

static void expect(struct marked_text text, const char *own, const char *foreign) {
    assert_int_equal(text.own_length, strlen(own));
    assert_memory_equal(text.whole, own, strlen(own));
    assert_string_equal(text.whole + text.own_length, foreign);
}

TEST(test_literal_words_and_numbers_are_own) {
    expect(marked_format("%d of %zu ready, 5%%s", 4, (size_t)12), "4 of 12 ready, 5%s", "");
}

TEST(test_the_first_string_ends_the_own_words) {
    expect(marked_format("refused (%ld): %s (%d)", 403L, "x", 7), "refused (403): ", "x (7)");
    expect(marked_format("%.*s: no", 2, "abc"), "", "ab: no");
    expect(marked_format("a %c", 'b'), "a ", "b");
    expect(marked_format("a %-3s", "b"), "a ", "b  ");
    expect(marked_format("%s, %-s", "a", "b"), "", "a, b");
}

TEST(test_own_and_empty_strings_end_nothing) {
    expect(marked_format("%-s in %-.2s%s: %s", "a", "bcd", "", "e"), "a in bc: ", "e");
}

TEST(test_a_text_inside_another_keeps_its_mark) {
    struct marked_text text = marked_format("status %d", 3);
    marked_append(&text, ": %s", "out");
    expect(text, "status 3: ", "out");
    expect(marked_format("it ended with " MARKED, MARKED_ARGS(text)),
           "it ended with status 3: ", "out");
    marked_append(&text, ", again");
    expect(text, "status 3: ", "out, again");
}

TEST(test_the_mark_stays_inside_a_cut_text) {
    char long_text[2 * MARKED_TEXT_SIZE] = "";
    memset(long_text, 'x', MARKED_TEXT_SIZE - 2);
    expect(marked_format("%-s\xc3\xa4 and more", long_text), long_text, "");
    expect(marked_from("abc", 200), "abc", "");
    expect(marked_cut(marked_from("abcd", 2), 3), "ab", "c");
    expect(marked_cut(marked_from("abcd", 2), 1), "a", "");
}

TEST(test_only_a_short_word_is_a_code) {
    expect(marked_code("Code.Of2030"), "Code.Of2030", "");
    const char *others[] = {"", "hunter2", "Key=1", "Two words",
                            "A123456789012345678901234567890123456789012345678"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        expect(marked_code(others[i]), "", others[i]);
    }
}

TEST(test_a_line_keeps_its_mark) {
    expect(marked_line(marked_format("a\xe2\x80\xa8: %s", "b\nc")), "a : ", "b c");
}

TEST(test_an_error_is_marked_in_the_same_way) {
    struct error error = ERROR_OF(ERROR_CANCELLED, "cancelled");
    expect(error_marked(&error), "cancelled", "");
    (void)error_set(&error, ERROR_REFUSED, "refused: %s", "x");
    (void)error_prefix(&error, "EKS in %-s", "us-west-2");
    expect(error_marked(&error), "EKS in us-west-2: refused: ", "x");
    (void)error_prefix(&error, "file %s", "a");
    expect(error_marked(&error), "file ", "a: EKS in us-west-2: refused: x");
}
