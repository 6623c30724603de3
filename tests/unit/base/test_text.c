/* Checks and conversions of text from outside: what is taken, what isn't, and that a result stays
 * untouched when nothing is taken. */
#include "base_test.h"

#define UNTOUCHED UINT64_C(0x5ca1ab1e)

TEST(test_copy) {
    char to[4] = "zzz";
    assert_true(TEXT_COPY(to, "abc"));
    assert_string_equal(to, "abc");
    assert_false(TEXT_COPY(to, "abcd"));
    assert_string_equal(to, "");
    assert_true(TEXT_COPY(to, ""));
}

TEST(test_append) {
    char to[6] = "";
    assert_true(TEXT_APPEND(to, "%d", 12));
    assert_true(TEXT_APPEND(to, "%s", "345"));
    assert_string_equal(to, "12345");
    assert_false(TEXT_APPEND(to, "6"));
    assert_string_equal(to, "12345");
    to[2] = '\0';
    assert_false(TEXT_APPEND(to, "abcd"));
    assert_string_equal(to, "12abc");
}

TEST(test_equal_and_starts_with) {
    assert_true(text_equal("", ""));
    assert_false(text_equal("a", "A"));
    assert_true(text_starts_with("spec apply", "spec"));
    assert_true(text_starts_with("spec", ""));
    assert_false(text_starts_with("spe", "spec"));
}

TEST(test_names) {
    static const struct {
        const char *text;
        size_t max;
        bool good;
    } rows[] = {
        {"a", 63, true},         {"n1", 63, true},
        {"us-east-1", 63, true}, {"us-east-1", 9, true},
        {"us-east-1", 8, false}, {"a.b_c-d", 63, true},
        {"0", 1, true},          {"00", 1, false},
        {"", 63, false},         {"-a", 63, false},
        {"a-", 63, false},       {".", 63, false},
        {"..", 63, false},       {"a.", 63, false},
        {"_a", 63, false},       {"A", 63, false},
        {"a b", 63, false},      {"a/b", 63, false},
        {"a\nb", 63, false},     {"caf\xc3\xa9s", 63, false},
        {"a$b", 63, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (text_is_name(rows[i].text, rows[i].max) != rows[i].good) {
            fail_msg("'%s'", rows[i].text);
        }
    }
}

TEST(test_utf8) {
    static const struct {
        const char *bytes;
        size_t size;
        bool good;
    } rows[] = {
#define ROW(text, good) {text, sizeof(text) - 1, good}
        ROW("", true),
        ROW("plain\ttext\n", true),
        ROW("\xc2\xa0", true),          /* U+00A0, the first that is no control character */
        ROW("\xdf\xbf", true),          /* U+07FF */
        ROW("\xe0\xa0\x80", true),      /* U+0800 */
        ROW("\xed\x9f\xbf", true),      /* U+D7FF */
        ROW("\xee\x80\x80", true),      /* U+E000 */
        ROW("\xef\xbf\xbf", true),      /* U+FFFF */
        ROW("\xf0\x90\x80\x80", true),  /* U+10000 */
        ROW("\xf4\x8f\xbf\xbf", true),  /* U+10FFFF */
        ROW("\xc0\x80", false),         /* overlong NUL */
        ROW("\xc1\xbf", false),         /* overlong U+007F */
        ROW("\xe0\x9f\xbf", false),     /* overlong U+07FF */
        ROW("\xf0\x8f\xbf\xbf", false), /* overlong U+FFFF */
        ROW("\xed\xa0\x80", false),     /* U+D800, a surrogate */
        ROW("\xed\xbf\xbf", false),     /* U+DFFF */
        ROW("\xf4\x90\x80\x80", false), /* U+110000 */
        ROW("\xf5\x80\x80\x80", false),
        ROW("\xff", false),
        ROW("\x80", false),         /* a byte of mid-character alone */
        ROW("\xc3", false),         /* cut */
        ROW("\xe2\x82", false),     /* cut */
        ROW("\xf0\x9f\x98", false), /* cut */
        ROW("\xc3(", false),
        ROW("\xe2(\x82", false),
        ROW("\xe2\x82(", false),
        ROW("\xf0\x9f\x98(", false),
        ROW("a\0b", false),
        ROW("\x1b[2J", false), /* a terminal would obey */
        ROW("a\rb", false),
        ROW("\x7f", false),
        ROW("\xc2\x80", false), /* U+0080 to U+009F are control characters, too: */
        ROW("\xc2\x9b"
            "2J",
            false), /* this one is "escape [" in one */
        ROW("\xc2\x9f", false),
#undef ROW
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (text_is_utf8(rows[i].bytes, rows[i].size) != rows[i].good) {
            fail_msg("row %zu: '%s'", i, rows[i].bytes);
        }
    }
}

TEST(test_every_character_is_well_formed) {
    for (uint32_t c = 0xa0; c <= 0x10ffff; c++) {
        char bytes[4];
        size_t size = c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
        static const uint8_t heads[] = {0, 0, 0xc0, 0xe0, 0xf0};
        uint32_t rest = c;
        for (size_t i = size - 1; i > 0; i--) {
            bytes[i] = (char)(0x80 | (rest & 0x3f));
            rest >>= 6;
        }
        bytes[0] = (char)(heads[size] | rest);
        bool surrogate = c >= 0xd800 && c <= 0xdfff;
        if (text_is_utf8(bytes, size) == surrogate) {
            fail_msg("U+%04X", c);
        }
    }
}

TEST(test_numbers) {
    static const struct {
        const char *text;
        uint64_t low, high, value;
        bool good;
    } rows[] = {
        {"0", 0, 9, 0, true},
        {"9", 0, 9, 9, true},
        {"10", 0, 9, 0, false},
        {"4", 5, 9, 0, false},
        {"007", 0, 9, 7, true},
        {"18446744073709551615", 0, UINT64_MAX, UINT64_MAX, true},
        {"18446744073709551616", 0, UINT64_MAX, 0, false},
        {"18446744073709551620", 0, UINT64_MAX, 0, false},
        {"184467440737095516150", 0, UINT64_MAX, 0, false},
        {"", 0, 9, 0, false},
        {"-1", 0, UINT64_MAX, 0, false},
        {"+1", 0, 9, 0, false},
        {" 1", 0, 9, 0, false},
        {"1 ", 0, 9, 0, false},
        {"1x", 0, 9, 0, false},
        {"0x1", 0, 9, 0, false},
        {"1e3", 0, 9999, 0, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        uint64_t value = UNTOUCHED;
        bool good = text_to_u64(rows[i].text, rows[i].low, rows[i].high, &value);
        if (good != rows[i].good || value != (good ? rows[i].value : UNTOUCHED)) {
            fail_msg("'%s'", rows[i].text);
        }
    }
}

struct unit_row {
    const char *text;
    uint64_t value;
    bool good;
};

static void check_units(const struct unit_row *rows, size_t count,
                        bool (*read)(const char *text, uint64_t *ret_value)) {
    for (size_t i = 0; i < count; i++) {
        uint64_t value = UNTOUCHED;
        bool good = read(rows[i].text, &value);
        if (good != rows[i].good || value != (good ? rows[i].value : UNTOUCHED)) {
            fail_msg("'%s': %s, %llu", rows[i].text, good ? "taken" : "not taken",
                     (unsigned long long)value);
        }
    }
}

TEST(test_durations) {
    static const struct unit_row rows[] = {
        {"0", 0, true},
        {"0s", 0, true},
        {"250ms", 250, true},
        {"5s", 5000, true},
        {"10m", 600000, true},
        {"2h", 7200000, true},
        {"1d", 86400000, true},
        {"213503982334d", 18446744073657600000U, true},
        {"213503982335d", 0, false}, /* over 2^64 ms */
        {"18446744073709551616ms", 0, false},
        {"5", 0, false},
        {"00", 0, true},
        {"", 0, false},
        {"s", 0, false},
        {"5 s", 0, false},
        {"5S", 0, false},
        {"5sec", 0, false},
        {"1.5s", 0, false},
        {"-5s", 0, false},
        {"5s ", 0, false},
        {"1h30m", 5400000, true},
        {"1d12h", 129600000, true},
        {"2h05m", 7500000, true}, /* as a table shows it */
        {"1d1h1m1s1ms", 90061001, true},
        {"1m1ms", 60001, true},
        {"0h0m", 0, true},
        {"30m1h", 0, false},
        {"1h1h", 0, false},
        {"1h30", 0, false},
        {"1h0", 0, false},
        {"1h 30m", 0, false},
        {"1h-30m", 0, false},
        {"213503982334d15h", 0, false},
    };
    check_units(rows, ARRAY_LENGTH(rows), text_to_duration_ms);
}

TEST(test_durations_are_written_as_they_are_read) {
    static const struct {
        uint64_t ms;
        const char *text;
    } rows[] = {
        {0, "0ms"},
        {1, "1ms"},
        {999, "999ms"},
        {1000, "1s"},
        {1500, "1500ms"},
        {30000, "30s"},
        {60000, "1m"},
        {90000, "90s"},
        {3600000, "1h"},
        {5400000, "90m"},
        {86400000, "1d"},
        {90000000, "25h"},
        {129601000, "1d12h1s"},
        {86399999, "23h59m59s999ms"},
        {UINT64_MAX, "213503982334d14h25m51s615ms"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[TEXT_DURATION_SIZE];
        uint64_t again = UNTOUCHED;
        assert_string_equal(text_from_duration_ms(rows[i].ms, text), rows[i].text);
        assert_true(text_to_duration_ms(text, &again));
        assert_true(again == rows[i].ms);
    }
}

TEST(test_what_a_duration_may_have_meant) {
    static const struct {
        const char *text, *meant; /* NULL: nobody can tell */
    } rows[] = {
        {"1.5h", "90m"},   {"2.5h", "150m"},   {"0.5s", "500ms"},  {"1 h 30 min", "90m"},
        {"30sec", "30s"},  {"2 Hours", "2h"},  {"90 MIN", "90m"},  {"1day", "1d"},
        {"1h 30m", "90m"}, {"250 msec", NULL}, {"1h30", NULL},     {"soon", NULL},
        {"", NULL},        {"5", NULL},        {"h", NULL},        {"-5s", NULL},
        {"1.5.2h", "90m"}, {"1e9h", NULL},     {"0.0001ms", NULL}, {"9999999999d", NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char meant[TEXT_DURATION_SIZE];
        assert_int_equal(text_guess_duration(rows[i].text, meant), rows[i].meant != NULL);
        if (rows[i].meant != NULL) {
            assert_string_equal(meant, rows[i].meant);
        }
    }
}

TEST(test_about) {
    static const struct {
        uint64_t number;
        const char *text;
    } rows[] = {
        {0, "~0"},
        {7, "~7"},
        {999, "~999"},
        {1000, "~1,000"},
        {1004, "~1,000"},
        {1005, "~1,010"},
        {9995, "~10,000"},
        {12299, "~12,300"},
        {999499, "~999,000"},
        {999500, "~1,000,000"},
        {UINT64_C(1) << 53, "~9,010,000,000,000,000"},
        {UINT64_MAX, "~18,400,000,000,000,000,000"},
    };
    char text[TEXT_ABOUT_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_string_equal(text_about(rows[i].number, text), rows[i].text);
    }
}

TEST(test_distance) {
    char longest[65];
    assert_int_equal(text_distance("", ""), 0);
    assert_int_equal(text_distance("", "abc"), 3);
    assert_int_equal(text_distance("abc", ""), 3);
    assert_int_equal(text_distance("status", "status"), 0);
    assert_int_equal(text_distance("status", "statsu"), 2);
    assert_int_equal(text_distance("kitten", "sitting"), 3);
    assert_int_equal(text_distance("sitting", "kitten"), 3);
    memset(longest, 'x', 64);
    longest[64] = '\0';
    assert_int_equal(text_distance(longest, "x"), 255);
    assert_int_equal(text_distance("x", longest), 255);
    longest[63] = '\0';
    assert_int_equal(text_distance(longest, ""), 63);
    assert_int_equal(text_distance(longest, longest), 0);
}

TEST(test_hex) {
    static const uint8_t bytes[] = {0x00, 0x7f, 0x80, 0xff, 0x1a};
    char hex[2 * sizeof bytes + 1];
    uint8_t back[sizeof bytes];
    text_to_hex(bytes, sizeof bytes, hex);
    assert_string_equal(hex, "007f80ff1a");
    assert_true(text_from_hex(hex, back, sizeof back));
    assert_memory_equal(back, bytes, sizeof bytes);
    text_to_hex(bytes, 0, hex);
    assert_string_equal(hex, "");
    static const char *const bad[] = {"",           "00",         "007f80ff1",  "007f80ff1a0",
                                      "007F80FF1A", "007f80ff1g", "007f80ff/a", " 07f80ff1a"};
    for (size_t i = 0; i < ARRAY_LENGTH(bad); i++) {
        memset(back, 0x55, sizeof back);
        assert_false(text_from_hex(bad[i], back, sizeof back));
        for (size_t j = 0; j < sizeof back; j++) {
            assert_int_equal(back[j], 0x55);
        }
    }
}

/* What somebody wrote stays in its line, and in its place there. */
TEST(test_lines) {
    static const struct {
        const char *text, *line; /* NULL: it is one */
    } rows[] = {
        {"", NULL},
        {"bad deploy: 50 % \xe2\x82\xac, \xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d", NULL},
        {"a\n03:07:11  veto", "a 03:07:11  veto"},
        {"a\tb\rc", "a b c"},
        {"\x1b[2J\x07", " [2J "},
        {"\xc2\x9b"
         "2J",
         " 2J"}, /* CSI as one character */
        {"a\xe2\x80\xa8"
         "b\xe2\x80\xa9",
         "a b "}, /* line and paragraph separators */
        {"\xe2\x80\xae"
         "abc\xe2\x80\xac",
         " abc "}, /* right-to-left override */
        {"\xe2\x81\xa6"
         "a\xe2\x81\xa9",
         " a "}, /* isolates */
        {"\xe2\x80\x8f"
         "a\xd8\x9c",
         " a "}, /* marks */
        {"cut \xe2\x82", "cut  "},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[128];
        assert_true(text_is_line(rows[i].text) == (rows[i].line == NULL));
        (void)TEXT_COPY(text, rows[i].text);
        assert_string_equal(text_make_line(text),
                            rows[i].line == NULL ? rows[i].text : rows[i].line);
        assert_true(text_is_line(text));
    }
    static const char constant[] = ""; /* as protobuf-c's for a field that isn't set */
    assert_ptr_equal(text_make_line((char *)constant), constant);
}

/* Cut to a size, or a target's words. */
TEST(test_clean) {
    static const char *const rows[][2] = {
        {"", ""},
        {"plain\ttext\n", "plain\ttext\n"},
        {"caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\xa6\x89", "caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\xa6\x89"},
        {"cut \xe2\x82", "cut "},
        {"cut \xc3", "cut "},
        {"cut \xf0\x9f\xa6", "cut "},
        {"cut \xe2\x82, and more", "cut ??, and more"},
        {"\xff\xc0\x80x\x01\x7f", "???x??"},
        {"\xed\xa0\x80", "???"},
        {"line\r\n", "line?\n"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[64];
        assert_true(TEXT_COPY(text, rows[i][0]));
        assert_string_equal(text_clean(text), rows[i][1]);
        assert_true(text_is_utf8(text, strlen(text)));
    }
}
