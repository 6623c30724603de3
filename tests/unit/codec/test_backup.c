#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "codec/backup_codec.h"
#include "state_scene.h"

#define WALL_MS UINT64_C(1798446938000)
/* The layout of codec/backup_codec.h, stated again so that a change of it fails a test. */
enum { VERSION_END = 19, SEAL = 28, LEVEL_END = 39, INDEX_END = 55, WALL = 56, NODE = 128 };

static struct state *made, *into;
static struct buffer file;
static struct backup_head head;

static void make(uint32_t most) {
    free(made);
    buffer_finish(&file);
    into = into != NULL ? into : allocate_zeroed(sizeof *into);
    made = most == 0 ? allocate_zeroed(sizeof *made) : state_scene_create(7, most);
    if (most == 0) {
        state_init(made);
    }
    (void)TEXT_COPY(made->cluster, "prod");
    buffer_init(&file, 0);
    assert_int_equal(codec_encode_backup(made, "n2", WALL_MS, &file, NULL), ERROR_OK);
}

/* Changes a byte as another writer would: with right checksums. */
static void rewrite(size_t at, uint8_t value) {
    uint8_t *bytes = (uint8_t *)file.data, seal[32];
    bytes[at] = value;
    memcpy(bytes + SEAL, SHA256(bytes, SEAL, seal), 8);
    (void)SHA256(bytes, file.size_bytes - 32, bytes + file.size_bytes - 32);
}

static void expect_refusal(size_t size_bytes, enum error_code code, const char *words) {
    struct error error = {0};
    head.index = 4711;
    if (codec_decode_backup(file.data, size_bytes, &head, into, &error) != code ||
        strstr(error.message, words) == NULL) {
        fail_msg("%zu bytes: expected '%s', not '%s'", size_bytes, words, error.message);
    }
    assert_int_equal(head.index, 4711);
}

TEST(a_backup_gives_the_state_and_its_origin_back) {
    uint8_t before[32], after[32];
    make(5);
    assert_int_equal(codec_decode_backup(file.data, file.size_bytes, &head, into, NULL), ERROR_OK);
    codec_state_digest(made, before);
    codec_state_digest(into, after);
    assert_memory_equal(before, after, sizeof before);
    assert_string_equal(head.cluster, "prod");
    assert_string_equal(head.node, "n2");
    assert_int_equal(head.wall_ms, WALL_MS);
    assert_int_equal(head.index, made->applied_index);
    assert_int_equal(head.incarnation, made->incarnation);
    assert_int_equal(head.feature_level, made->feature_level);
}

TEST(every_cut_is_called_a_cut) {
    make(0);
    expect_refusal(0, ERROR_INVALID, "is empty");
    for (size_t size_bytes = 1; size_bytes < file.size_bytes; size_bytes++) {
        expect_refusal(size_bytes, ERROR_CORRUPT, "is cut short");
    }
}

TEST(every_flipped_bit_is_called_damage) {
    make(0);
    for (size_t bit = 0; bit < file.size_bytes * 8; bit++) {
        ((uint8_t *)file.data)[bit / 8] ^= (uint8_t)(1 << bit % 8);
        expect_refusal(file.size_bytes, ERROR_CORRUPT, "is damaged");
        ((uint8_t *)file.data)[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    buffer_append_text(&file, "\n");
    expect_refusal(file.size_bytes, ERROR_CORRUPT, "but was written with");
}

TEST(another_kind_of_file_is_no_backup) {
    make(0);
    buffer_consume(&file, CODEC_BACKUP_HEAD_BYTES); /* a bare snapshot */
    expect_refusal(file.size_bytes, ERROR_INVALID, "isn't a backup of Noctua");
    expect_refusal(3, ERROR_INVALID, "isn't a backup of Noctua");
    expect_refusal(CODEC_BACKUP_SIZE_MAX + 1, ERROR_LIMIT, "at most");
}

TEST(a_newer_file_asks_for_a_newer_version) {
    make(0);
    rewrite(LEVEL_END, FEATURE_LEVEL_NEWEST + 1);
    expect_refusal(file.size_bytes, ERROR_UNSUPPORTED, "at feature level");
    /* An older noctuactl can still save the backup of a newer group. */
    assert_int_equal(codec_check_backup(file.data, file.size_bytes, &head, NULL), ERROR_OK);
    rewrite(VERSION_END, CODEC_BACKUP_VERSION + 1);
    expect_refusal(file.size_bytes, ERROR_UNSUPPORTED, "in format 2");
    expect_refusal(file.size_bytes - 1, ERROR_CORRUPT, "is cut short");
}

TEST(right_checksums_do_not_make_nonsense_a_backup) {
    static const struct {
        size_t at;
        uint8_t value;
        const char *words;
    } changes[] = {{VERSION_END, 0, "malformed"},
                   {NODE, '/', "malformed"},
                   {NODE + 63, 'x', "malformed"},
                   {WALL, 1, "malformed"},
                   {INDEX_END, 9, "another state"},
                   {CODEC_BACKUP_HEAD_BYTES, 0xff, "its state can't be read"}};
    for (size_t i = 0; i < ARRAY_LENGTH(changes); i++) {
        make(0);
        rewrite(changes[i].at, changes[i].value);
        expect_refusal(file.size_bytes, ERROR_CORRUPT, changes[i].words);
    }
}

TEST(a_failure_leaves_no_half_of_a_backup) {
    make(0);
    size_t size_bytes = file.size_bytes;
    for (size_t limit_bytes = 1; limit_bytes < size_bytes; limit_bytes++) {
        buffer_finish(&file);
        buffer_init(&file, limit_bytes);
        assert_int_equal(codec_encode_backup(made, "n2", 0, &file, NULL), ERROR_NO_MEMORY);
        assert_int_equal(file.size_bytes, 0);
    }
    assert_int_equal(codec_encode_backup(made, "", 0, &file, NULL), ERROR_INVALID);
}
