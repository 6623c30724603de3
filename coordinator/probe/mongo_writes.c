/* Learns about writes from the primary of a replica set, on links that no round waits for (see
 * probe/mongo.h). The canary is a document that each node replaces, with a write that a majority
 * must acknowledge. The rate of writes comes from two readings of the primary's own counters. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "mongo_private.h"

enum { MILLI = 1000, MS_PER_SECOND = 1000 };

/* Makes the link lead to `address`, unless it does already. */
static void point_link(const struct watched_set *set, struct primary_link *to,
                       const char *address) {
    if (to->link == NULL || !text_equal(to->address, address)) {
        mongo_link_destroy(to->link);
        to->link = mongo_watch_open(set, address);
        (void)TEXT_COPY(to->address, address);
    }
}

/* --- the canary --- */

static void set_trouble(struct watched_set *set, const char *text) {
    (void)snprintf(set->state.write_trouble, sizeof set->state.write_trouble, "%s", text);
}

static void on_written(void *context, const struct mongo_reply *reply) {
    struct watched_set *set = context;
    const char *trouble = mongo_result_text(reply->result);
    set->is_writing = false;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    bool good = reply->document != NULL && mongo_read_write(reply->document, &trouble);
    set_trouble(set, trouble);
    if (good) {
        set->state.write_ms = set->write_ms;
        set->state.write_took_ms = reply->took_ms;
    }
}

static bson_t *make_canary_command(const struct watched_set *set, const char *collection) {
    /* The server times out first, so that its own error arrives before this node's deadline. */
    int32_t wait_ms = (int32_t)(set->spec.timeout_ms / 4 * 3);
    bson_t *fields = BCON_NEW("at", BCON_DATE_TIME((int64_t)clock_wall_ms(set->watch->clock)),
                              "count", BCON_INT64((int64_t)set->write_count));
    bson_t *update = BCON_NEW("q", "{", "_id", BCON_UTF8(set->watch->node), "}", "u", "{", "$set",
                              BCON_DOCUMENT(fields), "}", "upsert", BCON_BOOL(true));
    bson_t *command = BCON_NEW("update", BCON_UTF8(collection));
    BCON_APPEND(command, "updates", "[", BCON_DOCUMENT(update), "]");
    BCON_APPEND(command, "writeConcern", "{", "w", "majority", "wtimeout", BCON_INT32(wait_ms),
                "}");
    bson_destroy(update);
    bson_destroy(fields);
    return command;
}

void mongo_write_canary(struct watched_set *set, uint32_t primary) {
    uint64_t now_ms = mongo_watch_now(set);
    char database[NAME_SIZE + 1];
    const char *dot = strchr(set->spec.write_check, '.');
    if (dot == NULL || set->is_writing || now_ms < set->next_write_ms) {
        return;
    }
    if (primary == NONE_INDEX) {
        set_trouble(set, "no_primary");
        return;
    }
    uint64_t pause_ms = set->watch->leads ? set->spec.interval_ms / 2 : MONGO_CANARY_MS;
    set->next_write_ms = now_ms + pause_ms;
    const char *host = set->state.members[primary].config.host;
    point_link(set, &set->writer, address_book_address(&set->book, host));
    (void)snprintf(database, sizeof database, "%.*s", (int)(dot - set->spec.write_check),
                   set->spec.write_check);
    set->write_ms = now_ms;
    set->write_count++;
    set->is_writing = true;
    bson_t *command = make_canary_command(set, dot + 1);
    mongo_link_ask(set->writer.link, database, command, MONGO_REPEATABLE, set->spec.timeout_ms,
                   on_written, set);
    bson_destroy(command);
}

/* --- the rate of writes --- */

static void forget_rate(struct watched_set *set) {
    set->counted_ms = 0;
    set->state.write_rate_milli = MONGO_RATE_UNKNOWN;
}

static uint32_t rate_milli(uint64_t writes, uint64_t elapsed_ms) {
    const uint64_t most = MONGO_RATE_UNKNOWN - 1;
    /* Limit the count so that the product can't overflow. No set takes 2^32 writes in a few
     * seconds. */
    writes = writes < UINT32_MAX ? writes : UINT32_MAX;
    uint64_t rate = writes * MILLI * MS_PER_SECOND / elapsed_ms;
    return (uint32_t)(rate < most ? rate : most);
}

/* Computes the rate from the previous reading. A counter that has gone down means that the server
 * has restarted, and the rate is unknown then. */
static void take_count(struct watched_set *set, uint64_t count) {
    bool again = set->counted_ms != 0 && count >= set->counted && set->count_ms > set->counted_ms;
    if (again) {
        set->state.write_rate_milli =
            rate_milli(count - set->counted, set->count_ms - set->counted_ms);
        set->rate_ms = set->count_ms;
    } else {
        forget_rate(set);
    }
    set->counted = count;
    set->counted_ms = set->count_ms;
}

static void on_counted(void *context, const struct mongo_reply *reply) {
    struct watched_set *set = context;
    uint64_t count = 0;
    set->is_counting = false;
    if (reply->result == MONGO_RESULT_CANCELLED ||
        set->count_term != set->state.last_primary_term) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK && mongo_read_writes(reply->document, &count)) {
        take_count(set, count);
    } else if (reply->document != NULL || reply->result == MONGO_RESULT_AUTH) {
        forget_rate(set);
        /* Ask rarely from now on, because the server logs each refusal. */
        set->next_count_ms = set->count_ms + PROBE_MONGO_RATE_OLD_MS;
    }
    /* If the primary didn't answer, the last rate is kept: the primary may be dying, and the rate
     * is needed just then. */
}

/* Fills in serverStatus, without the sections that are long or costly for the server. */
static void fill_status_command(bson_t *command) {
    static const char *const sections[] = {
        "asserts",
        "connections",
        "extra_info",
        "flowControl",
        "globalLock",
        "locks",
        "metrics",
        "mirroredReads",
        "network",
        "opLatencies",
        "repl",
        "security",
        "sharding",
        "tcmalloc",
        "transactions",
        "wiredTiger",
        "logicalSessionRecordCache",
    };
    BSON_APPEND_INT32(command, "serverStatus", 1);
    for (size_t i = 0; i < ARRAY_LENGTH(sections); i++) {
        BSON_APPEND_INT32(command, sections[i], 0);
    }
}

void mongo_count_writes(struct watched_set *set, uint32_t primary) {
    uint64_t now_ms = mongo_watch_now(set);
    if (primary == NONE_INDEX) {
        return;
    }
    const struct set_member *member = &set->state.members[primary];
    const char *address = address_book_address(&set->book, member->config.host);
    bool is_new = set->count_term != member->term || !text_equal(set->counter.address, address);
    if (now_ms - set->rate_ms > PROBE_MONGO_RATE_OLD_MS) {
        set->state.write_rate_milli = MONGO_RATE_UNKNOWN;
    }
    if (set->is_counting || (now_ms < set->next_count_ms && !is_new)) {
        return;
    }
    point_link(set, &set->counter, address);
    set->counted_ms = is_new ? 0 : set->counted_ms;
    set->count_ms = now_ms;
    set->count_term = member->term;
    set->next_count_ms = now_ms + PROBE_MONGO_RATE_MS;
    set->is_counting = true;
    bson_t command = BSON_INITIALIZER;
    fill_status_command(&command);
    mongo_link_ask(set->counter.link, "admin", &command, MONGO_REPEATABLE, set->spec.timeout_ms,
                   on_counted, set);
    bson_destroy(&command);
}
