/* Handles a node that starts and finds no quorum. People are shown the state on the node's disk.
 * Load balancers get the routing answers that the node gave before its restart, under the rules of
 * invariant 20 (docs/internals/protocol.md).
 *
 * The file of answers is written in the background, so it may lack the last change. The Raft log
 * closes that gap: the endpoints show a change only when its entry is on this node's disk, and
 * stored answers are repeated only if the whole log leads to the same answers. */
#include "endpoints/restart.h"

#include <stdlib.h>

#include "endpoints/routes.h"
#include "base/allocate.h"
#include "base/checksum.h"
#include "base/log.h"
#include "base/text.h"
#include "replica/background_file.h"
#include "replica/replica.h"

/* The file is also written without a change, because its time shows how long the node was away. */
#define STORE_EVERY_MS 5000

struct restart {
    struct restart_options options;
    struct background_file *file;
    struct routes_time started;

    /* What the previous process has left on the disk. */
    struct buffer content;
    struct routes_record before;
    bool has_before;
    /* The state after the whole log; NULL if it wasn't read or isn't needed. */
    struct state *loaded;
    bool has_read, is_unreadable;
    bool has_decided, repeats_routes; /* whether the endpoints repeat the stored answers */

    /* The routing answers of this process. */
    struct buffer newest, next;   /* the newest answers, and a buffer for building the next */
    uint64_t newest_log_index;    /* the newest answers hold since this entry at the latest */
    bool is_stored;               /* the newest answers are published and were passed to the file */
    uint64_t stored_ms;           /* CLOCK_BOOTTIME of the last write */
    struct routes_time published; /* when the answers were last published */
    uint64_t age_ms;              /* facts_age_ms at that time */
};

enum error_code restart_create(const struct restart_options *options, struct restart **ret_restart,
                               struct error *error) {
    struct restart *restart = allocate_zeroed(sizeof *restart);
    restart->options = *options;
    restart->started =
        (struct routes_time){clock_wall_ms(options->clock), clock_boottime_ms(options->clock)};
    buffer_init(&restart->content, ROUTES_FILE_MAX_BYTES);
    buffer_init(&restart->newest, ROUTES_FILE_MAX_BYTES);
    buffer_init(&restart->next, ROUTES_FILE_MAX_BYTES);
    if (background_file_create(options->directory, ROUTES_FILE, &restart->content, &restart->file,
                               error) != ERROR_OK) {
        restart_destroy(restart);
        return error->code;
    }
    size_t size_bytes = restart->content.size_bytes;
    restart->has_before = checksum_strip(restart->content.data, &size_bytes) &&
                          routes_decode(restart->content.data, size_bytes, &restart->before);
    *ret_restart = restart;
    return ERROR_OK;
}

/* --- what the disk holds --- */

/* Returns the newer of the applied state and the state to which the whole log on disk leads. The
 * log is read only at the first call. */
static const struct state *state_on_disk(struct restart *restart) {
    const struct state *applied = replica_state(restart->options.replica);
    struct error error;
    if (!restart->has_read &&
        replica_read_loaded(restart->options.replica, &restart->loaded, &error) != ERROR_OK) {
        LOG_EVENT(LOG_NOT_READ, LOG_TEXT("why", error.message));
        restart->is_unreadable = true;
    }
    restart->has_read = true;
    bool is_newer =
        restart->loaded != NULL && restart->loaded->applied_index > applied->applied_index;
    return is_newer ? restart->loaded : applied;
}

uint64_t restart_age_ms(const struct restart *restart, uint64_t now_ms) {
    return !restart->has_before
               ? UINT64_MAX
               : restart->before.age_ms + routes_away_ms(&restart->before, &restart->started) +
                     (now_ms - restart->started.boottime_ms);
}

/* Returns the time since the node last heard from a majority. If no record of that contact is
 * stored, returns the time since the last event. Returns UINT64_MAX if neither is known. */
static uint64_t disk_age_ms(const struct restart *restart, const struct facts *facts) {
    const struct state *state = facts->state;
    if (restart->has_before) {
        return restart_age_ms(restart, facts->now_ms);
    }
    uint64_t last_ms = state->time_ms;
    for (uint64_t i = 0; i < state->event_count && i < EVENT_MAX; i++) {
        last_ms = state->events[i].wall_ms > last_ms ? state->events[i].wall_ms : last_ms;
    }
    return last_ms == 0 || last_ms > facts->wall_ms ? UINT64_MAX : facts->wall_ms - last_ms;
}

void restart_shown_facts(struct restart *restart, struct facts *ret) {
    restart->options.facts(restart->options.context, ret);
    if (!ret->was_caught_up) {
        restart->options.disk_facts(restart->options.context, state_on_disk(restart), ret);
        ret->is_from_disk = true;
        ret->disk_age_ms = disk_age_ms(restart, ret);
    }
}

/* --- routing answers --- */

/* Returns the routing answers of a state as text, or NULL if memory is short. */
static const char *format_answers(struct restart *restart, const struct state *state) {
    buffer_clear(&restart->next);
    routes_append_answers(state, &restart->next);
    return restart->next.failed ? NULL : restart->next.data;
}

/* Returns why the stored answers must not be repeated, or NULL if they may be. */
static const char *why_withheld(struct restart *restart, const struct facts *facts) {
    const char *logged = format_answers(restart, facts->state);
    if (facts->is_damaged) {
        return "the node's state is damaged";
    }
    if (!restart->has_decided && facts->quorum_contact_ms != 0) {
        return "the node has heard from a leader, and hasn't caught up";
    }
    if (!restart->has_before) {
        return "no answers are stored";
    }
    if (restart->is_unreadable || logged == NULL) {
        return "the log can't be read";
    }
    return routes_why_withheld(&restart->before, &restart->started, logged);
}

void restart_endpoint_facts(struct restart *restart, uint64_t began_ms, struct facts *ret) {
    restart->options.facts(restart->options.context, ret);
    if (ret->was_caught_up) {
        free(restart->loaded);
        restart->loaded = NULL;
        restart->repeats_routes = ret->repeats_routes = false;
        return;
    }
    if (ret->now_ms - began_ms < ROUTES_ALONE_MS) {
        return;
    }
    restart_shown_facts(restart, ret);
    if (restart->has_decided && !restart->repeats_routes) {
        return;
    }
    const char *why = why_withheld(restart, ret);
    if (why != NULL) {
        LOG_EVENT(ROUTES_WITHHELD, LOG_TEXT("why", why));
    } else if (!restart->has_decided) {
        LOG_EVENT(ROUTES_REPEATED, LOG_U64("age_ms", ret->disk_age_ms));
    }
    restart->has_decided = true;
    restart->repeats_routes = ret->repeats_routes = why == NULL;
}

bool restart_repeats_routes(const struct restart *restart) {
    return restart->repeats_routes;
}

static void write_routes_file(struct restart *restart) {
    struct routes_record record = {
        .given = restart->published, .age_ms = restart->age_ms, .answers = restart->newest.data};
    struct buffer content;
    buffer_init(&content, ROUTES_FILE_MAX_BYTES);
    routes_encode(&record, &content);
    (void)checksum_append(&content);
    if (!content.failed) {
        background_file_replace(restart->file, &content);
    }
    buffer_finish(&content);
    restart->is_stored = true;
    restart->stored_ms = record.given.boottime_ms;
}

bool restart_store_routes(struct restart *restart, const struct facts *facts) {
    struct replica_status status;
    if (!facts_give_routes(facts)) {
        restart->is_stored = false;
        return true;
    }
    const char *answers = format_answers(restart, facts->state);
    if (answers == NULL) {
        return false;
    }
    replica_read_status(restart->options.replica, &status);
    if (restart->newest.data == NULL || !text_equal(answers, restart->newest.data)) {
        struct buffer former = restart->newest;
        restart->newest = restart->next;
        restart->next = former;
        restart->newest_log_index = status.applied_log_index;
        restart->is_stored = false;
    }
    if (status.durable_log_index < restart->newest_log_index) {
        return false;
    }
    /* Until the group has reached the floor, the node may go back to a version that can't read the
     * file's checksum. */
    if (facts->state->feature_level < FEATURE_LEVEL_FLOOR) {
        restart->is_stored = false;
        return true;
    }
    restart->age_ms = facts_age_ms(facts);
    restart->published = (struct routes_time){facts->wall_ms, facts->now_ms};
    if (!restart->is_stored || facts->now_ms - restart->stored_ms >= STORE_EVERY_MS) {
        write_routes_file(restart);
    }
    return true;
}

void restart_store_last_routes(struct restart *restart) {
    if (restart->is_stored) {
        write_routes_file(restart);
    }
}

void restart_destroy(struct restart *restart) {
    if (restart == NULL) {
        return;
    }
    background_file_destroy(restart->file);
    buffer_finish(&restart->content);
    buffer_finish(&restart->newest);
    buffer_finish(&restart->next);
    free(restart->loaded);
    free(restart);
}
