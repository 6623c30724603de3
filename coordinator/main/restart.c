/* A node that starts and finds no quorum. People get what its disk holds. Load balancers get the
 * routing answers that it gave before, under the rules of invariant 20.
 *
 * The file of answers is written in the background, so it may lack the last change. The log closes
 * that gap: the endpoints show a change only when its entry is on this node's disk, and stored
 * answers are repeated only if the whole log leads to the same ones. */
#include "restart.h"

#include <stdlib.h>
#include <string.h>

#include "endpoints/routes.h"
#include "base/log.h"
#include "base/text.h"
#include "facts.h"
#include "probing.h"
#include "replica/background_file.h"
#include "reporting.h"

/* Also without a change: the time in the file tells how long the node was away. */
#define STORE_EVERY_MS 5000

struct restart {
    struct background_file *file;
    struct routes_time started;

    /* from before the start */
    struct buffer content;
    struct routes_record before;
    bool has_before;
    struct state *loaded;  /* NULL: not read, or the replica's own state is as new */
    struct report *report; /* by the spec of `loaded`; NULL: none was needed */
    bool has_read, is_unreadable;
    bool has_decided; /* whether to repeat the answers */

    /* since the start */
    struct buffer newest, next;   /* answers by the newest state; room for the next ones */
    uint64_t newest_log_index;    /* they hold since this entry at the latest */
    bool is_stored;               /* the endpoints give them, and the file has got them */
    uint64_t stored_ms;           /* CLOCK_BOOTTIME of the last write */
    struct routes_time published; /* when the endpoints last got them */
    uint64_t age_ms;              /* facts_age_ms at that time */
};

static struct routes_time time_now(const struct noctuad *node) {
    return (struct routes_time){clock_wall_ms(node->clock), clock_boottime_ms(node->clock)};
}

enum error_code node_open_restart(struct noctuad *node, struct error *error) {
    struct restart *restart = calloc(1, sizeof *restart);
    if (restart == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    node->restart = restart;
    restart->started = time_now(node);
    buffer_init(&restart->content, ROUTES_FILE_MAX_BYTES);
    buffer_init(&restart->newest, ROUTES_FILE_MAX_BYTES);
    buffer_init(&restart->next, ROUTES_FILE_MAX_BYTES);
    enum error_code code = background_file_create(node->config.data, ROUTES_FILE, &restart->content,
                                                  &restart->file, error);
    restart->has_before =
        routes_decode(restart->content.data, restart->content.size_bytes, &restart->before);
    return code;
}

/* --- what the disk holds --- */

static const struct state *state_on_disk(struct noctuad *node) {
    struct restart *restart = node->restart;
    const struct state *applied = replica_state(node->replica);
    struct error error;
    if (!restart->has_read &&
        replica_read_loaded(node->replica, &restart->loaded, &error) != ERROR_OK) {
        LOG_EVENT(LOG_NOT_READ, LOG_TEXT("why", error.message));
        restart->is_unreadable = true;
    }
    restart->has_read = true;
    bool is_newer =
        restart->loaded != NULL && restart->loaded->applied_index > applied->applied_index;
    return is_newer ? restart->loaded : applied;
}

/* Since the node last heard from a majority; without a record of that, since the last event.
 * UINT64_MAX: not known. */
static uint64_t disk_age_ms(const struct restart *restart, const struct facts *facts) {
    const struct state *state = facts->state;
    if (restart->has_before) {
        return restart->before.age_ms + routes_away_ms(&restart->before, &restart->started) +
               (facts->now_ms - restart->started.boottime_ms);
    }
    uint64_t last_ms = state->time_ms;
    for (uint64_t i = 0; i < state->event_count && i < EVENT_MAX; i++) {
        last_ms = state->events[i].wall_ms > last_ms ? state->events[i].wall_ms : last_ms;
    }
    return last_ms == 0 || last_ms > facts->wall_ms ? UINT64_MAX : facts->wall_ms - last_ms;
}

/* NULL: nothing is probed by that state's spec. */
static const struct report *report_by_disk(struct noctuad *node, const struct state *on_disk) {
    struct restart *restart = node->restart;
    if (restart->report == NULL) {
        restart->report = calloc(1, sizeof *restart->report);
    }
    bool is_made = restart->report != NULL && node_report_by_disk(node, on_disk, restart->report);
    return is_made ? restart->report : NULL;
}

void node_shown_facts(struct noctuad *node, struct facts *ret) {
    node_facts(node, ret);
    if (ret->was_caught_up) {
        return;
    }
    node_facts_of(node, state_on_disk(node), ret);
    ret->is_from_disk = true;
    ret->disk_age_ms = disk_age_ms(node->restart, ret);
    /* The report and the primaries go by the places of the applied spec, which may be older. */
    if (ret->own_report != NULL &&
        (node->probing->is_from_disk || ret->own_report->spec_index != ret->state->spec_index)) {
        ret->own_report = report_by_disk(node, ret->state);
    }
    for (uint32_t s = 0; s < ret->state->spec.service_count; s++) {
        ret->primaries[s] = (struct primary_facts){
            .is_watched = ret->state->spec.services[s].mongo.used, .region = NONE_INDEX};
    }
}

/* --- routing answers --- */

/* NULL: no memory. */
static const char *answers_of(struct restart *restart, const struct state *state) {
    buffer_clear(&restart->next);
    routes_append_answers(state, &restart->next);
    return restart->next.failed ? NULL : restart->next.data;
}

/* NULL: the stored answers may be repeated. */
static const char *why_withheld(struct restart *restart, const struct facts *facts) {
    const char *logged = answers_of(restart, facts->state);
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

void node_endpoint_facts(struct noctuad *node, struct facts *ret) {
    struct restart *restart = node->restart;
    node_facts(node, ret);
    if (ret->was_caught_up) {
        free(restart->loaded);
        restart->loaded = NULL;
        free(restart->report);
        restart->report = NULL;
        node->known->repeats_routes = ret->repeats_routes = false;
        return;
    }
    if (ret->now_ms - node->began_ms < ROUTES_ALONE_MS) {
        return;
    }
    node_shown_facts(node, ret);
    if (restart->has_decided && !node->known->repeats_routes) {
        return;
    }
    const char *why = why_withheld(restart, ret);
    if (why != NULL) {
        LOG_EVENT(ROUTES_WITHHELD, LOG_TEXT("why", why));
    } else if (!restart->has_decided) {
        LOG_EVENT(ROUTES_REPEATED, LOG_U64("age_ms", ret->disk_age_ms));
    }
    restart->has_decided = true;
    node->known->repeats_routes = ret->repeats_routes = why == NULL;
}

static void store(struct noctuad *node) {
    struct restart *restart = node->restart;
    struct routes_record record = {
        .given = restart->published, .age_ms = restart->age_ms, .answers = restart->newest.data};
    struct buffer content;
    buffer_init(&content, ROUTES_FILE_MAX_BYTES);
    routes_encode(&record, &content);
    if (!content.failed) {
        background_file_replace(restart->file, &content);
    }
    buffer_finish(&content);
    restart->is_stored = true;
    restart->stored_ms = record.given.boottime_ms;
}

bool node_store_routes(struct noctuad *node, const struct facts *facts) {
    struct restart *restart = node->restart;
    struct replica_status status;
    if (!facts_give_routes(facts)) {
        restart->is_stored = false;
        return true;
    }
    const char *answers = answers_of(restart, facts->state);
    if (answers == NULL) {
        return false;
    }
    replica_read_status(node->replica, &status);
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
    restart->age_ms = facts_age_ms(facts);
    restart->published = (struct routes_time){facts->wall_ms, facts->now_ms};
    if (!restart->is_stored || facts->now_ms - restart->stored_ms >= STORE_EVERY_MS) {
        store(node);
    }
    return true;
}

void node_store_last_routes(struct noctuad *node) {
    if (node->restart->is_stored) {
        store(node);
    }
}

void node_close_restart(struct noctuad *node) {
    struct restart *restart = node->restart;
    if (restart == NULL) {
        return;
    }
    background_file_destroy(restart->file);
    buffer_finish(&restart->content);
    buffer_finish(&restart->newest);
    buffer_finish(&restart->next);
    free(restart->loaded);
    free(restart->report);
    free(restart);
    node->restart = NULL;
}
