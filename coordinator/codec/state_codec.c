/* Encodes, decodes and hashes snapshots of the committed state (codec/state_codec.h), with the
 * tables in state_tables.c. */
#include "codec/state_codec.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Use the old SHA256_* functions, because OpenSSL's newer functions allocate, and so may fail. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include "noctua.pb-c.h"
#include "tables.h"

#define STATE_MEMORY_MAX (256 * 1024 * 1024) /* a few times CODEC_SNAPSHOT_SIZE_MAX */

/* Fills in *snapshot. Its parts are allocated in the arena, and point into the state. */
static enum error_code make_snapshot(const struct state *state, bool check, struct arena *arena,
                                     Noctua__Snapshot *snapshot, struct error *error) {
    noctua__snapshot__init(snapshot);
    snapshot->version = CODEC_SNAPSHOT_VERSION;
    snapshot->feature_level = state->feature_level;
    ProtobufCMessage *content = NULL;
    enum error_code code = bind_to_wire(&state_table, arena, state, check, &content, error);
    snapshot->state = (Noctua__State *)content;
    return code;
}

enum error_code codec_encode_state(const struct state *state, struct buffer *out,
                                   struct error *error) {
    struct arena arena;
    struct error detail;
    error = error != NULL ? error : &detail;
    arena_init(&arena, STATE_MEMORY_MAX);
    Noctua__Snapshot snapshot;
    enum error_code code = make_snapshot(state, true, &arena, &snapshot, error);
    if (code == ERROR_OK) {
        code = bind_pack(&snapshot.base, CODEC_SNAPSHOT_SIZE_MAX, out, error);
    }
    if (code != ERROR_OK && code != ERROR_NO_MEMORY) {
        error_add_prefix(error, "the state can't be written as it couldn't be read back");
        code = error->code = ERROR_INTERNAL;
    }
    arena_finish(&arena);
    return code;
}

void codec_hash(const void *bytes, size_t size_bytes, uint8_t hash[32]) {
    SHA256_CTX context;
    (void)SHA256_Init(&context);
    (void)SHA256_Update(&context, bytes, size_bytes);
    (void)SHA256_Final(hash, &context);
}

void codec_state_digest(const struct state *state, uint8_t digest[32]) {
    struct buffer bytes = {0};
    struct arena arena;
    arena_init(&arena, STATE_MEMORY_MAX);
    Noctua__Snapshot snapshot;
    if (make_snapshot(state, false, &arena, &snapshot, NULL) != ERROR_OK ||
        bind_pack(&snapshot.base, SIZE_MAX, &bytes, NULL) != ERROR_OK) {
        /* Only a lack of memory can cause this, and a wrong digest would stop the group. */
        abort();
    }
    codec_hash(bytes.data, bytes.size_bytes, digest);
    buffer_finish(&bytes);
    arena_finish(&arena);
}

/* Zeroes the state by returning its pages to the kernel, which supplies zeroed pages when they
 * are next used. memset would make all pages resident, although most are never used. */
void codec_zero_state(struct state *state) {
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    uintptr_t begin = (uintptr_t)state, end = begin + sizeof *state;
    uintptr_t first = (begin + page - 1) / page * page, behind = end / page * page;
    if (first >= behind || madvise((void *)first, behind - first, MADV_DONTNEED) != 0) {
        memset(state, 0, sizeof *state); /* madvise fails, for example, for locked memory */
        return;
    }
    memset(state, 0, first - begin);
    memset((void *)behind, 0, end - behind);
}

static enum error_code check_envelope(const Noctua__Snapshot *wire, struct error *error) {
    if (wire->version > CODEC_SNAPSHOT_VERSION) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "snapshot format %" PRIu32 " is newer than this version's %d: upgrade "
                         "this node",
                         wire->version, CODEC_SNAPSHOT_VERSION);
    }
    if (wire->feature_level > FEATURE_LEVEL_NEWEST) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "feature level %" PRIu32 " is above this version's %d: upgrade this node",
                         wire->feature_level, FEATURE_LEVEL_NEWEST);
    }
    enum error_code code = bind_check_known(&wire->base, error);
    if (code == ERROR_OK && (wire->version == 0 || wire->state == NULL ||
                             wire->state->feature_level != wire->feature_level)) {
        code = error_set(error, ERROR_PROTOCOL, "no snapshot: version, level or state is missing");
    }
    return code;
}

/* Checks that the spec's indexes of regions and zones are below the spec's own counts. The
 * tables check them only against the sizes of the arrays. spec_broken_rule isn't used here,
 * because a rule that was added later must not make an older snapshot unreadable. */
static const char *find_wrong_place(const struct spec *spec) {
    for (uint32_t s = 0; s < spec->service_count; s++) {
        const struct spec_service *service = &spec->services[s];
        if (service->home >= spec->region_count) {
            return "a service's home is no region";
        }
        for (uint32_t i = 0; i < service->target_count; i++) {
            if (service->targets[i] >= spec->region_count) {
                return "a service's target is no region";
            }
        }
        for (uint32_t i = 0; i < service->record_count; i++) {
            if (service->records[i].zone >= service->zone_count) {
                return "a record is in no zone";
            }
        }
    }
    return NULL;
}

static enum error_code check_whole(const struct state *state, struct error *error) {
    const char *broken = find_wrong_place(&state->spec);
    broken = broken != NULL ? broken : state_broken_invariant(state);
    return broken == NULL ? ERROR_OK : error_set(error, ERROR_CORRUPT, "snapshot: %s", broken);
}

static enum error_code decode_into(const void *bytes, size_t size_bytes, struct arena *arena,
                                   struct state *into, struct error *error) {
    const ProtobufCMessage *wire = NULL;
    enum error_code code =
        bind_unpack(&noctua__snapshot__descriptor, arena, bytes, size_bytes, &wire, error);
    if (code == ERROR_OK) {
        code = check_envelope((const Noctua__Snapshot *)wire, error);
    }
    if (code == ERROR_OK) {
        codec_zero_state(into);
        code = bind_from_wire(&state_table, &((const Noctua__Snapshot *)wire)->state->base, into,
                              error);
    }
    if (code == ERROR_OK) {
        code = check_whole(into, error);
    }
    return code;
}

enum error_code codec_decode_state(const void *bytes, size_t size_bytes, struct state *into,
                                   struct error *error) {
    if (size_bytes > CODEC_SNAPSHOT_SIZE_MAX) {
        return error_set(error, ERROR_LIMIT, "a snapshot of %zu bytes, at most %d", size_bytes,
                         CODEC_SNAPSHOT_SIZE_MAX);
    }
    struct arena arena;
    arena_init(&arena, STATE_MEMORY_MAX);
    enum error_code code = decode_into(bytes, size_bytes, &arena, into, error);
    if (code == ERROR_OK) {
        arena_finish(&arena);
        arena_init(&arena, STATE_MEMORY_MAX);
        Noctua__Snapshot again;
        code = make_snapshot(into, true, &arena, &again, error);
        if (code == ERROR_OK) {
            code = bind_check_canonical(&again.base, bytes, size_bytes, error);
        }
    }
    arena_finish(&arena);
    return code;
}
