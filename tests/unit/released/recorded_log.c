#include "recorded_log.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/file.h"
#include "base/text.h"
#include "codec/command_codec.h"
#include "codec/state_codec.h"

#define DIGEST_BYTES 8 /* of SHA-256: enough to tell states apart */
#define FILE_LIMIT_BYTES ((size_t)1024 * 1024)

/* Returns NULL if the log has no such file. */
static char *read_part(const char *path, const char *suffix, size_t *ret_size_bytes) {
    char name[PATH_MAX];
    char *bytes = NULL;
    struct error error;
    (void)snprintf(name, sizeof name, "%s.%s", path, suffix);
    enum error_code code = file_read(name, FILE_LIMIT_BYTES, &bytes, ret_size_bytes, &error);
    if (code != ERROR_OK && code != ERROR_NOT_FOUND) {
        fail_msg("%s", error.message);
    }
    return bytes;
}

static void load_first_state(const char *path, struct state *state) {
    size_t size_bytes = 0;
    struct error error;
    char *snapshot = read_part(path, "snapshot", &size_bytes);
    if (snapshot == NULL) {
        codec_zero_state(state);
        state_init(state);
        return;
    }
    enum error_code code = codec_decode_state(snapshot, size_bytes, state, &error);
    free(snapshot);
    if (code != ERROR_OK) {
        fail_msg("%s.snapshot: %s", path, error.message);
    }
}

void recorded_log_init(struct recorded_log *log, const char *path, struct state *state) {
    size_t digests_bytes = 0;
    *log = (struct recorded_log){.state = state};
    log->entries = read_part(path, "entries", &log->entries_bytes);
    log->digests = read_part(path, "digests", &digests_bytes);
    if (log->entries == NULL || log->digests == NULL) {
        fail_msg("%s lacks its entries or its digests", path);
    }
    load_first_state(path, state);
}

void recorded_log_finish(struct recorded_log *log) {
    free(log->entries);
    free(log->digests);
}

static void read_batch(struct recorded_log *log, struct command_batch *ret) {
    const uint8_t *prefix = (const uint8_t *)log->entries + log->entries_read_bytes;
    size_t left_bytes = log->entries_bytes - log->entries_read_bytes;
    size_t size_bytes = 0;
    struct error error;
    assert_true(left_bytes >= RECORDED_PREFIX_BYTES);
    for (uint32_t i = 0; i < RECORDED_PREFIX_BYTES; i++) {
        size_bytes |= (size_t)prefix[i] << (8 * i);
    }
    assert_true(size_bytes <= left_bytes - RECORDED_PREFIX_BYTES);
    if (codec_decode_batch(prefix + RECORDED_PREFIX_BYTES, size_bytes, ret, &error) != ERROR_OK) {
        fail_msg("the entry after \"%s\": %s", log->recorded, error.message);
    }
    assert_int_equal(ret->count, 1);
    log->entries_read_bytes += RECORDED_PREFIX_BYTES + size_bytes;
}

static void read_line(struct recorded_log *log) {
    const char *line = log->digests + log->digests_read_bytes;
    size_t length = strcspn(line, "\n");
    assert_true(line[length] == '\n' && length < sizeof log->recorded);
    memcpy(log->recorded, line, length);
    log->recorded[length] = '\0';
    log->digests_read_bytes += length + 1;
}

bool recorded_log_apply_next(struct recorded_log *log) {
    if (log->entries_read_bytes == log->entries_bytes) {
        assert_string_equal(log->digests + log->digests_read_bytes, "");
        return false;
    }
    struct command_batch batch = {0};
    read_batch(log, &batch);
    read_line(log);
    log->kind = batch.commands[0]->kind;
    log->result = state_apply(log->state, log->state->applied_index + 1, batch.commands[0]);
    codec_batch_finish(&batch);
    return true;
}

void recorded_log_describe(const struct state *state, enum command_kind kind,
                           enum core_error result, char line[RECORDED_LINE_SIZE]) {
    uint8_t digest[32];
    char text[2 * DIGEST_BYTES + 1];
    codec_state_digest(state, digest);
    text_to_hex(digest, DIGEST_BYTES, text);
    (void)snprintf(line, RECORDED_LINE_SIZE, "%" PRIu64 " %s %s %s", state->applied_index, text,
                   command_kind_text(kind), core_error_name(result));
}

void recorded_log_replay(const char *path, struct state *state) {
    struct recorded_log log;
    char line[RECORDED_LINE_SIZE];
    recorded_log_init(&log, path, state);
    while (recorded_log_apply_next(&log)) {
        recorded_log_describe(state, log.kind, log.result, line);
        if (!text_equal(line, log.recorded)) {
            fail_msg("%s: at level %" PRIu32 ", the release gave \"%s\", but this version gives "
                     "\"%s\". A new rule, limit or wording holds from a new feature level on",
                     path, state->feature_level, log.recorded, line);
        }
    }
    recorded_log_finish(&log);
}

void recorded_log_find(const char *folder, const char *pattern, glob_t *ret) {
    char paths[PATH_MAX];
    (void)snprintf(paths, sizeof paths, "%s/%s.entries", folder, pattern);
    if (glob(paths, 0, NULL, ret) != 0) {
        fail_msg("there is no log %s", paths);
    }
    for (size_t i = 0; i < ret->gl_pathc; i++) {
        ret->gl_pathv[i][strlen(ret->gl_pathv[i]) - strlen(".entries")] = '\0';
    }
}
