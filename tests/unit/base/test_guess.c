#include "base/guess.h"

#include <string.h>

#include "test.h"
#include "base/text.h"

TEST(test_sentences) {
    static const char *const names[] = {"us-east-1", "us-west-2", "eu-west-1", "nocturnal", "n1",
                                        "n2",        "n3",        "n4",        "n5",        "n6"};
    static const struct {
        const char *wrong;
        uint32_t from, count;
        const char *sentence;
    } rows[] = {
        {"nocturn", 0, 10, "no thing nocturn: did you mean nocturnal?"},
        {"us-est-1", 0, 3, "no thing us-est-1: did you mean us-east-1?"},
        {"us-west-1", 0, 3, "no thing us-west-1: did you mean us-west-2?"},
        {"n9", 4, 3, "no thing n9: did you mean n1, n2 or n3?"},
        {"mars", 0, 3, "no thing mars: there are us-east-1, us-west-2, eu-west-1"},
        {"mars", 0, 10,
         "no thing mars: there are us-east-1, us-west-2, eu-west-1, nocturnal, n1, n2, n3, n4 and "
         "2 "
         "more"},
        {"mars", 0, 0, "no thing mars: there is none"},
        {"", 0, 1, "no thing '': there are us-east-1"},
        {"US East", 0, 1, "no thing 'US East': there are us-east-1"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[GUESS_SIZE];
        assert_string_equal(
            guess_sentence("thing", rows[i].wrong, names + rows[i].from, rows[i].count, text),
            rows[i].sentence);
    }
}

TEST(test_long_names_are_cut) {
    char name[65];
    char text[GUESS_SIZE];
    const char *names[8];
    memset(name, 'x', 64);
    name[64] = '\0';
    for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
        names[i] = name;
    }
    assert_int_equal(strlen(guess_sentence("thing", "y", names, 8, text)), GUESS_SIZE - 1);
}
