/* Sentences and commands on a narrow terminal. */
#include "client_test.h"

#include "views/prose.h"

static void breaks(const char *text, unsigned width, const char *wanted) {
    char *printed_text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&printed_text, &size);
    assert_non_null(out);
    prose_print_on(text, width, out);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(printed_text, wanted);
    free(printed_text);
}

#define VETO "It moves. To stop it: noctuactl veto shop --for 30m --reason \"...\""

TEST(test_a_pipe_gets_whole_lines) {
    breaks(VETO, 0, VETO "\n");
}

TEST(test_a_line_that_fits_stays_as_it_is) {
    breaks(VETO, sizeof VETO - 1, VETO "\n");
    breaks("", 40, "\n");
}

TEST(test_lines_are_broken_between_words) {
    breaks("Choices:\n  one two three four", 12, "Choices:\n  one two\n    three\n    four\n");
    breaks("a https://www.example.com/health b", 12, "a\n  https://www.example.com/health\n  b\n");
}

TEST(test_a_command_gets_a_line_of_its_own) {
    breaks(VETO, 60, "It moves. To stop it:\n  noctuactl veto shop --for 30m --reason \"...\"\n");
}

TEST(test_a_long_command_can_be_pasted_into_a_shell) {
    for (unsigned width = 33; width < 46; width++) {
        breaks(VETO, width,
               "It moves. To stop it:\n  noctuactl veto shop --for 30m \\\n  --reason \"...\"\n");
    }
}

TEST(test_a_value_that_fills_a_line_stays_in_its_command) {
    breaks("noctuactl failover shop --declare-dead db1.example.com:27017,db2.example.com:27017 "
           "--reason x",
           40,
           "noctuactl failover shop \\\n  --declare-dead \\\n  "
           "db1.example.com:27017,db2.example.com:27017 \\\n  --reason x\n");
}

TEST(test_a_command_in_a_sentence_is_not_torn) {
    breaks("It is over. See noctuactl history shop", 34,
           "It is over. See\n  noctuactl history shop\n");
}

TEST(test_words_after_a_command_are_not_joined_to_it) {
    breaks("noctuactl status shop shows how far it is", 30,
           "noctuactl status shop shows\n  how far it is\n");
}

TEST(test_colours_and_bytes_in_a_character_take_no_room) {
    breaks("\033[1;31mz\xc3\xbcrich is\033[0m down", 9,
           "\033[1;31mz\xc3\xbcrich is\033[0m\n  down\n");
}
