/* Tables, cells and fields of documents. */
#include "client_test.h"

#include "views/render.h"

/* Fills a table of two columns with these rows, NULL ends them. */
static char *table_of(const char *const (*rows)[2], size_t count) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    struct table table;
    assert_non_null(out);
    table_init(&table, 2);
    for (size_t i = 0; i < count; i++) {
        table_add(&table, rows[i]);
    }
    table_print(&table, out);
    table_finish(&table);
    assert_int_equal(fclose(out), 0);
    return text;
}

TEST(test_columns_are_as_wide_as_they_must) {
    static const char *const rows[][2] = {
        {"NAME", "VALUE"}, {"nocturnal", "1"}, {"x", "a long last one"}, {"", NULL}};
    char *text = table_of(rows, ARRAY_LENGTH(rows));
    assert_string_equal(text, "NAME       VALUE\n"
                              "nocturnal  1\n"
                              "x          a long last one\n"
                              "-          -\n");
    free(text);
}

static char *table_on(const struct screen *screen) {
    static const char *const rows[][3] = {
        {"SERVICE", "STATE", "WHY"},
        {"z\xc3\xbcrich-and-more", "blocked", "a sentence that is too long for it"},
        {"x", "ok", "short"}};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    struct table table;
    assert_non_null(out);
    table_init(&table, 3);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        table_add(&table, rows[i]);
    }
    table_print_on(&table, screen, out);
    table_finish(&table);
    assert_int_equal(fclose(out), 0);
    return text;
}

TEST(test_a_narrow_screen_breaks_cells_between_words) {
    char *text = table_on(&(struct screen){.width = 40});
    assert_string_equal(text, "SERVICE          STATE    WHY\n"
                              "z\xc3\xbcrich-and-more  blocked  a sentence\n"
                              "                          that is too\n"
                              "                          long for it\n"
                              "x                ok       short\n");
    free(text);
}

TEST(test_the_last_column_moves_below_before_a_word_is_broken) {
    char *text = table_on(&(struct screen){.width = 27});
    assert_string_equal(text, "SERVICE          STATE\n"
                              "z\xc3\xbcrich-and-more  blocked\n"
                              "  WHY: a sentence that is\n"
                              "    too long for it\n"
                              "x                ok\n"
                              "  WHY: short\n");
    free(text);
    text = table_on(&(struct screen){.width = 17});
    assert_non_null(strstr(text, "\nz\xc3\xbcrich-a  blocked\nnd-more\n"));
    free(text);
}

TEST(test_a_table_that_cuts_has_one_line_a_row) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    struct table table;
    table_init(&table, 2);
    table.cuts = true;
    table_add(&table, (const char *const[]){"SERVICE", "STEP"});
    table_add(&table, (const char *const[]){"z\xc3\xbcrich-and-more", "waits for copies"});
    table_print_on(&table, &(struct screen){.width = 16}, out);
    table_finish(&table);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, "SERVICE   STEP\nz\xc3\xbcrich-\xe2\x80\xa6  waits\xe2\x80\xa6\n");
    free(text);
}

/* Only results have a colour: not the heads, and not a name that reads like a result. */
TEST(test_colours) {
    char *text = table_on(&(struct screen){.colour = true});
    assert_non_null(strstr(text, "  \033[1;31mblocked\033[0m  a sentence"));
    assert_non_null(strstr(text, "  \033[32mok\033[0m       short\n"));
    assert_int_equal(strncmp(text, "SERVICE", 7), 0);
    free(text);
    text = table_on(&(struct screen){0});
    assert_null(strchr(text, '\033'));
    free(text);
    size_t size = 0;
    struct table table;
    FILE *out = open_memstream(&text, &size);
    table_init(&table, 2);
    table_add(&table, (const char *const[]){"SERVICE", "THEN"});
    table_add(&table, (const char *const[]){"down", "blocked: cooldown"});
    table_colour(&table, 1);
    table_print_on(&table, &(struct screen){.colour = true}, out);
    table_finish(&table);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, "SERVICE  THEN\ndown     \033[1;31mblocked: cooldown\033[0m\n");
    free(text);
}

/* Characters are counted, not bytes. */
TEST(test_columns_of_other_letters) {
    static const char *const rows[][2] = {{"z\xc3\xbcrich", "1"},
                                          {"\xe2\x82\xac", "2"},
                                          {"\xf0\x9f\x98\x80-abc", "3"},
                                          {"zurich", "4"}};
    char *text = table_of(rows, ARRAY_LENGTH(rows));
    assert_string_equal(text, "z\xc3\xbcrich  1\n"
                              "\xe2\x82\xac       2\n"
                              "\xf0\x9f\x98\x80-abc   3\n"
                              "zurich  4\n");
    free(text);
}

/* A person's reason may hold a line break; a row stays a row, and a terminal is not steered. */
TEST(test_cells_cant_break_the_table) {
    static const char *const rows[][2] = {{"a\nb", "c\td"}, {"e\x1b[2Jf", "g\rh\x7f"}};
    char *text = table_of(rows, ARRAY_LENGTH(rows));
    assert_string_equal(text, "a b     c d\n"
                              "e [2Jf  g h \n");
    free(text);
}

TEST(test_an_empty_table) {
    char *text = table_of(NULL, 0);
    assert_string_equal(text, "");
    free(text);
}

TEST(test_durations) {
    static const struct {
        json_int_t ms;
        const char *text;
    } rows[] = {
        {0, "0ms"},
        {99, "99ms"},
        {100, "0.1s"},
        {400, "0.4s"},
        {999, "0.9s"},
        {1000, "1.0s"},
        {9999, "9.9s"},
        {10000, "10s"},
        {39000, "39s"},
        {119999, "119s"},
        {120000, "2m00s"},
        {130000, "2m10s"},
        {7199999, "119m59s"},
        {7200000, "2h00m"},
        {172799999, "47h59m"},
        {172800000, "2d"},
        {INT64_MAX, "106751991167d"},
        {-1, "-"},
        {INT64_MIN, "-"},
    };
    char cell[CELL_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *value = json_integer(rows[i].ms);
        assert_ptr_equal(cell_duration(value, cell), cell);
        assert_string_equal(cell, rows[i].text);
        json_decref(value);
    }
    static const char *const others[] = {"null", "\"5s\"", "1.5", "true", "[]", "{}"};
    for (size_t i = 0; i < ARRAY_LENGTH(others); i++) {
        json_t *value = json_of(others[i]);
        assert_string_equal(cell_duration(value, cell), "-");
        json_decref(value);
    }
    assert_string_equal(cell_duration(NULL, cell), "-");
}

TEST(test_fields_forgive) {
    json_t *object =
        json_of("{\"t\": \"x\", \"n\": 7, \"m\": -7, \"b\": true, \"z\": null, \"l\": []}");
    char cell[CELL_SIZE];
    assert_string_equal(field_text(object, "t"), "x");
    assert_string_equal(field_text(object, "n"), "");
    assert_string_equal(field_text(object, "none"), "");
    assert_string_equal(field_text(NULL, "t"), "");
    assert_int_equal(field_u64(object, "n"), 7);
    assert_int_equal(field_u64(object, "m"), 0);
    assert_int_equal(field_u64(object, "t"), 0);
    assert_int_equal(field_u64(NULL, "n"), 0);
    assert_true(field_true(object, "b"));
    assert_false(field_true(object, "n"));
    assert_false(field_true(NULL, "b"));
    assert_true(field_is_null(object, "z"));
    assert_true(field_is_null(object, "none"));
    assert_true(field_is_null(NULL, "z"));
    assert_false(field_is_null(object, "b"));
    assert_string_equal(cell_u64(UINT64_MAX, cell), "18446744073709551615");
    json_decref(object);
}

TEST(test_json_is_the_same_document) {
    json_t *document = json_of("{\"b\": [1, null, \"\\u00e9\\n\"], \"a\": {}}");
    char *text = printed(document, render_json);
    assert_int_equal(text[strlen(text) - 1], '\n');
    json_t *back = json_of(text);
    assert_true(json_equal(document, back));
    json_decref(back);
    json_decref(document);
    free(text);
}
