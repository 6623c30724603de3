/* The checksums of small files: every flipped bit is noticed, and older files are accepted. */
#include <string.h>

#include "test.h"
#include "base/checksum.h"

#define TEXT "boot 1795403261204\nend\n"
#define OBJECT "{\"runner\": 7, \"output\": \"#\"}  \n"

static void flip(struct buffer *file, size_t bit) {
    ((uint8_t *)file->data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
}

TEST(test_every_flipped_bit_of_a_text_is_noticed) {
    struct buffer file = {0};
    assert_true(buffer_append_text(&file, TEXT) && checksum_append(&file));
    assert_int_equal(file.size_bytes, strlen(TEXT) + CHECKSUM_BYTES);
    assert_string_equal(file.data, TEXT); /* what an older version reads */
    for (size_t bit = 0; bit < 8 * file.size_bytes; bit++) {
        flip(&file, bit);
        assert_false(checksum_strip(file.data, &(size_t){file.size_bytes}));
        flip(&file, bit);
    }
    for (size_t size_bytes = strlen(TEXT) + 1; size_bytes < file.size_bytes; size_bytes++) {
        assert_false(checksum_strip(file.data, &(size_t){size_bytes}));
    }
    assert_true(buffer_append_text(&file, "the end of a longer text\n"));
    size_t size_bytes = file.size_bytes;
    assert_true(checksum_strip(file.data, &size_bytes));
    assert_int_equal(size_bytes, strlen(TEXT));
    buffer_finish(&file);
}

TEST(test_every_flipped_bit_of_an_object_is_noticed) {
    struct buffer file = {0};
    assert_true(checksum_append_json(&file, OBJECT, strlen(OBJECT)));
    assert_int_equal(file.size_bytes, strlen(OBJECT) + CHECKSUM_JSON_BYTES);
    assert_true(checksum_json_holds(file.data, file.size_bytes));
    for (size_t bit = 0; bit < 8 * file.size_bytes; bit++) {
        flip(&file, bit);
        assert_false(checksum_json_holds(file.data, file.size_bytes));
        flip(&file, bit);
    }
    for (size_t size_bytes = strlen("{\"checksum\""); size_bytes + 1 < file.size_bytes;
         size_bytes++) {
        assert_false(checksum_json_holds(file.data, size_bytes + 1));
    }
    buffer_finish(&file);
}

TEST(test_files_without_a_checksum_are_accepted) {
    size_t size_bytes = strlen(TEXT);
    assert_true(checksum_strip(TEXT, &size_bytes));
    assert_int_equal(size_bytes, strlen(TEXT));
    assert_true(checksum_strip(NULL, &(size_t){0}));
    assert_true(checksum_json_holds(OBJECT, strlen(OBJECT)));
}
