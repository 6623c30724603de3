#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "codec/state_codec.h"
#include "core/command.h"
#include "fill.h"
#include "mutate.h"
#include "noctua.pb-c.h"
#include "state_scene.h"
#include "tables.h"
#include "../same.h"

static void encode(const struct state *state, struct buffer *ret) {
    struct error error;
    buffer_init(ret, 0);
    if (codec_encode_state(state, ret, &error) != ERROR_OK) {
        fail_msg("%s", error.message);
    }
}

TEST(states_come_back) {
    struct state *into = allocate_zeroed(sizeof *into);
    memset(into, 0x5a, sizeof *into); /* nothing of what was there may stay */
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct state *original = state_scene_create(seed, seed == 12 ? 5000 : 4);
        struct buffer bytes, again;
        encode(original, &bytes);
        struct error error;
        if (codec_decode_state(bytes.data, bytes.size_bytes, into, &error) != ERROR_OK) {
            fail_msg("seed %u: %s", (unsigned)seed, error.message);
        }
        assert_same(original, into, sizeof *original);
        encode(into, &again);
        assert_int_equal(bytes.size_bytes, again.size_bytes);
        assert_same(bytes.data, again.data, again.size_bytes);
        uint8_t one[32], other[32];
        codec_state_digest(original, one);
        codec_state_digest(into, other);
        assert_same(one, other, 32);
        buffer_finish(&bytes);
        buffer_finish(&again);
        free(original);
    }
    free(into);
}

TEST(an_empty_state_comes_back) {
    struct state *original = allocate_zeroed(sizeof *original);
    struct state *into = calloc(1, sizeof *into);
    assert_true(original != NULL && into != NULL);
    state_init(original);
    struct buffer bytes;
    encode(original, &bytes);
    assert_int_equal(codec_decode_state(bytes.data, bytes.size_bytes, into, NULL), ERROR_OK);
    assert_same(original, into, sizeof *original);
    buffer_finish(&bytes);
    free(original);
    free(into);
}

struct flip {
    struct state *state;
    uint8_t before[32];
    uint32_t count;
};

static void flip_one(void *context, const char *path, const struct bind_row *row, void *core,
                     void *at) {
    struct flip *flip = context;
    char held[SPEC_TEXT_MAX];
    uint32_t held_count = 0;
    memcpy(held, at, row->size);
    if (row->kind == BIND_BYTES) {
        memcpy(&held_count, (char *)core + row->count, sizeof held_count);
    }
    if (!fill_change(row, core, at)) {
        return;
    }
    uint8_t after[32];
    codec_state_digest(flip->state, after);
    if (memcmp(after, flip->before, sizeof after) == 0) {
        fail_msg("state%s is not in the digest", path);
    }
    memcpy(at, held, row->size);
    if (row->kind == BIND_BYTES) {
        memcpy((char *)core + row->count, &held_count, sizeof held_count);
    }
    flip->count++;
}

TEST(every_value_is_in_the_digest) {
    struct flip flip = {.state = state_scene_create(77, 2)};
    codec_state_digest(flip.state, flip.before);
    fill_visit(&state_table, flip.state, "", flip_one, &flip);
    print_message("changed %u values, one by one\n", flip.count);
    assert_true(flip.count > 1000);
    uint8_t after[32];
    codec_state_digest(flip.state, after);
    assert_same(after, flip.before, 32);
    free(flip.state);
}

/* The order of an array is part of the state, and so is the place of a ring's beginning. */
TEST(rings_keep_their_order) {
    struct state *original = allocate_zeroed(sizeof *original);
    struct state *into = calloc(1, sizeof *into);
    assert_true(original != NULL && into != NULL);
    state_init(original);
    original->event_count = EVENT_MAX + 3;
    for (uint32_t i = 0; i < EVENT_MAX; i++) {
        uint64_t index = i < 3 ? EVENT_MAX + i : i;
        original->events[i].index = index;
    }
    struct buffer bytes;
    encode(original, &bytes);
    assert_int_equal(codec_decode_state(bytes.data, bytes.size_bytes, into, NULL), ERROR_OK);
    assert_same(original, into, sizeof *original);
    const Noctua__Snapshot *wire =
        noctua__snapshot__unpack(NULL, bytes.size_bytes, (uint8_t *)bytes.data);
    assert_non_null(wire);
    assert_int_equal(wire->state->n_events, EVENT_MAX);
    assert_int_equal(wire->state->events[0]->index, 3);
    assert_int_equal(wire->state->events[EVENT_MAX - 1]->index, EVENT_MAX + 2);
    noctua__snapshot__free_unpacked((Noctua__Snapshot *)(uintptr_t)wire, NULL);
    buffer_finish(&bytes);
    free(original);
    free(into);
}

static enum error_code decode_changed(const struct state *state,
                                      void (*change)(Noctua__Snapshot *wire), struct error *error) {
    struct buffer bytes;
    encode(state, &bytes);
    Noctua__Snapshot *wire =
        noctua__snapshot__unpack(NULL, bytes.size_bytes, (uint8_t *)bytes.data);
    assert_non_null(wire);
    change(wire);
    size_t size = noctua__snapshot__get_packed_size(wire);
    uint8_t *changed = allocate_zeroed(size);
    noctua__snapshot__pack(wire, changed);
    noctua__snapshot__free_unpacked(wire, NULL);
    struct state *into = allocate_zeroed(sizeof *into);
    enum error_code code = codec_decode_state(changed, size, into, error);
    free(into);
    free(changed);
    buffer_finish(&bytes);
    return code;
}

static void newer_version(Noctua__Snapshot *wire) {
    wire->version = CODEC_SNAPSHOT_VERSION + 1;
}
static void no_version(Noctua__Snapshot *wire) {
    wire->version = 0;
}
static void newer_level(Noctua__Snapshot *wire) {
    wire->feature_level = FEATURE_LEVEL_NEWEST + 1;
}
static void other_level(Noctua__Snapshot *wire) {
    wire->feature_level = 0;
}
static void no_change(Noctua__Snapshot *wire) {
    (void)wire;
}
static void fewer_services(Noctua__Snapshot *wire) {
    noctua__service__free_unpacked(wire->state->services[1], NULL);
    wire->state->n_services = 1;
}
static void ring_out_of_step(Noctua__Snapshot *wire) {
    wire->state->event_count++;
}
static void two_active(Noctua__Snapshot *wire) {
    wire->state->services[0]->active = NONE_INDEX;
}
static void no_such_home(Noctua__Snapshot *wire) {
    wire->state->spec->services[0]->home = 3;
}
static void no_such_zone(Noctua__Snapshot *wire) {
    for (size_t i = 0; i < wire->state->spec->services[0]->n_records; i++) {
        wire->state->spec->services[0]->records[i]->zone = ZONE_MAX - 1;
    }
}

TEST(broken_snapshots_are_refused) {
    struct state *original = state_scene_create(5, 3);
    static const struct {
        void (*change)(Noctua__Snapshot *wire);
        enum error_code code;
        const char *words;
    } rows[] = {
        {no_change, ERROR_OK, ""},
        {newer_version, ERROR_UNSUPPORTED, "upgrade this node"},
        {no_version, ERROR_PROTOCOL, "no snapshot"},
        {newer_level, ERROR_UNSUPPORTED, "is above this version's"},
        {other_level, ERROR_PROTOCOL, "no snapshot"},
        {fewer_services, ERROR_INVALID, "services: 1 of them, must be 2"},
        {ring_out_of_step, ERROR_INVALID, "events: "},
        {two_active, ERROR_CORRUPT, "exactly one active region"},
        {no_such_home, ERROR_CORRUPT, "a service's home is no region"},
        {no_such_zone, ERROR_CORRUPT, "a record is in no zone"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct error error = {0};
        assert_int_equal(decode_changed(original, rows[i].change, &error), rows[i].code);
        if (strstr(error.message, rows[i].words) == NULL) {
            fail_msg("row %zu: %s", i, error.message);
        }
    }
    free(original);
}

TEST(a_state_that_nobody_could_read_is_not_written) {
    struct state *original = state_scene_create(6, 3);
    memset(original->services[1].execution.actor, 0xff,
           sizeof original->services[1].execution.actor);
    struct buffer bytes = {0};
    struct error error;
    assert_int_equal(codec_encode_state(original, &bytes, &error), ERROR_INTERNAL);
    assert_non_null(strstr(error.message, "services: [1]: execution: actor: "));
    assert_int_equal(bytes.size_bytes, 0);
    free(original);
}

/* Pages of a state that nothing was put into stay untouched, but for some 70 of 9,200: neither
 * encoding nor decoding looks at any that it needn't. Also a page that is only read counts: not
 * every kernel has one page of zeroes for all of those. */
static size_t touched_pages(const void *memory, size_t size) {
    long page = sysconf(_SC_PAGESIZE);
    size_t count = 0;
    FILE *file = fopen("/proc/self/pagemap", "rb");
    assert_non_null(file);
    uintptr_t first = (uintptr_t)memory / (size_t)page;
    size_t pages = size / (size_t)page;
    assert_int_equal(fseek(file, (long)(first * sizeof(uint64_t)), SEEK_SET), 0);
    for (size_t i = 0; i < pages; i++) {
        uint64_t entry;
        assert_int_equal(fread(&entry, sizeof entry, 1, file), 1);
        count += (entry >> 63) & 1; /* present */
    }
    (void)fclose(file);
    return count;
}

TEST(untouched_pages_stay_untouched) {
    /* Of each blob one page is looked at: the kernel's page of zeroes, which takes no memory. */
    const size_t most = 100 + BLOB_MAX;
    size_t size = (sizeof(struct state) + 4095) / 4096 * 4096;
    struct state *memory[2];
    for (int i = 0; i < 2; i++) {
        memory[i] = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        assert_true(memory[i] != MAP_FAILED);
        (void)madvise(memory[i], size, MADV_NOHUGEPAGE);
    }
    state_init(memory[0]);
    memory[0]->event_count = 1;
    memory[0]->events[0].index = 1;
    struct buffer bytes;
    encode(memory[0], &bytes);
    uint8_t digest[32];
    codec_state_digest(memory[0], digest);
    assert_int_equal(codec_decode_state(bytes.data, bytes.size_bytes, memory[1], NULL), ERROR_OK);
    assert_in_range(touched_pages(memory[0], size), 1, most);
    assert_in_range(touched_pages(memory[1], size), 1, most);
    buffer_finish(&bytes);
    munmap(memory[0], size);
    munmap(memory[1], size);
}

TEST(damaged_snapshots_never_crash) {
    struct state *into = allocate_zeroed(sizeof *into);
    struct buffer bytes[4];
    for (uint64_t i = 0; i < ARRAY_LENGTH(bytes); i++) {
        struct state *original = state_scene_create(31 + i, 2);
        for (uint32_t r = 0; r < SPEC_REVISION_MAX; r++) {
            struct spec_revision *revision = &original->revisions[r];
            memset(revision->text, 0, sizeof revision->text);
            revision->text_size = r < original->revision_count ? 20 : 0;
            memset(revision->text, 'a', revision->text_size);
        }
        encode(original, &bytes[i]);
        free(original);
    }
    uint64_t seed = 811;
    uint32_t accepted = 0;
    for (uint32_t round = 0; round < 2000; round++) {
        const struct buffer *whole = &bytes[random_below(&seed, ARRAY_LENGTH(bytes))];
        size_t size;
        uint8_t *damaged = mutate_bytes(whole->data, whole->size_bytes, &seed, &size);
        if (codec_decode_state(damaged, size, into, NULL) == ERROR_OK) {
            struct buffer again;
            encode(into, &again);
            assert_int_equal(again.size_bytes, size);
            assert_same(again.data, damaged, size);
            buffer_finish(&again);
            accepted++;
        }
        free(damaged);
    }
    print_message("accepted %u of 2000\n", accepted);
    assert_in_range(accepted, 1, 1999);
    for (uint64_t i = 0; i < ARRAY_LENGTH(bytes); i++) {
        buffer_finish(&bytes[i]);
    }
    free(into);
}

/* The same without the whole snapshot around it, so that 20,000 rounds take no time. */
TEST(damaged_parts_never_crash) {
    static const struct bind_table *const tables[] = {
        &spec_service_table, &execution_table, &service_table, &event_table, &override_table,
    };
    uint64_t seed = 4711;
    for (uint32_t round = 0; round < 20000; round++) {
        const struct bind_table *table = tables[round % ARRAY_LENGTH(tables)];
        void *core = allocate_zeroed(table->core_size);
        uint64_t fill = round % 50;
        fill_struct(table, core, 2, &fill);
        struct arena arena;
        arena_init(&arena, 64 * 1024 * 1024);
        ProtobufCMessage *message;
        struct buffer bytes = {0};
        assert_int_equal(bind_to_wire(table, &arena, core, true, &message, NULL), ERROR_OK);
        assert_int_equal(bind_pack(message, 1 << 20, &bytes, NULL), ERROR_OK);
        size_t size;
        uint8_t *damaged = mutate_bytes(bytes.data, bytes.size_bytes, &seed, &size);
        const ProtobufCMessage *read;
        memset(core, 0, table->core_size);
        if (bind_unpack(table->descriptor, &arena, damaged, size, &read, NULL) == ERROR_OK &&
            bind_from_wire(table, read, core, NULL) == ERROR_OK) {
            assert_int_equal(bind_to_wire(table, &arena, core, true, &message, NULL), ERROR_OK);
        }
        free(damaged);
        buffer_finish(&bytes);
        arena_finish(&arena);
        free(core);
    }
}

TEST(digests_are_quick) {
    struct state *original = state_scene_create(9, 3);
    struct timespec begin, end;
    uint8_t digest[32];
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &begin);
    for (int i = 0; i < 200; i++) {
        original->applied_index++;
        codec_state_digest(original, digest);
    }
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &end);
    double us =
        ((double)(end.tv_sec - begin.tv_sec) * 1e9 + (double)(end.tv_nsec - begin.tv_nsec)) / 200 /
        1e3;
    print_message("%.0f us of processor time a digest of a small state\n", us);
    assert_true(us < 20000); /* some hundred even under a sanitizer; 20 ms would be a mistake */
    free(original);
}

/* These two members are indexes into arrays, at which the next move or false alarm is written. */
TEST(the_rings_of_recent_times_have_a_bounded_index) {
    struct state *damaged = state_scene_create(1, 4);
    uint32_t *const indexes[] = {&damaged->services[0].recent_move_next,
                                 &damaged->services[0].unsuspect_next};
    struct buffer bytes = {0};
    *indexes[0] = *indexes[1] = RECENT_MOVE_MAX - 1;
    assert_int_equal(codec_encode_state(damaged, &bytes, NULL), ERROR_OK);
    for (size_t i = 0; i < 2; i++) {
        *indexes[i] = RECENT_MOVE_MAX;
        /* The encoder refuses exactly those values that the decoder refuses. */
        assert_int_equal(codec_encode_state(damaged, &bytes, NULL), ERROR_INTERNAL);
        *indexes[i] = 0;
    }
    buffer_finish(&bytes);
    free(damaged);
}
