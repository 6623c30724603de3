/* Words as a POSIX shell takes a line apart, and nothing else of a shell. */
#include "base/shell_words.h"

#include "base_test.h"

TEST(test_words) {
    static const struct {
        const char *text, *words; /* joined by '|'; NULL: refused */
    } table[] = {
        {"/bin/x --long  a\t\nb", "/bin/x|--long|a|b"},
        {"\"/opt/a b/x\" 'it is' \"\" a\"b c\"d", "/opt/a b/x|it is||ab cd"},
        {"a\\ b \"c\\\"d\\e\" 'f\\g'", "a b|c\"d\\e|f\\g"},
        {"$HOME `x` *; #y", "$HOME|`x`|*;|#y"},
        {"  ", ""},
        {"'open", NULL},
        {"end\\", NULL},
        {"1 2 3 4 5 6 7", NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        char text[64], joined[64] = "";
        size_t length = 0;
        char *words[6];
        size_t count = 0;
        assert_true(TEXT_COPY(text, table[i].text));
        bool is_good = shell_words_split(text, words, ARRAY_LENGTH(words), &count);
        assert_int_equal(is_good, table[i].words != NULL);
        for (size_t w = 0; w < count; w++) {
            length += (size_t)snprintf(joined + length, sizeof joined - length, "%s%s",
                                       w == 0 ? "" : "|", words[w]);
        }
        assert_string_equal(joined, is_good ? table[i].words : "");
    }
}
