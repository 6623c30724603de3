/* Implements the driver's `look` and `act` after the scan (driver/database.h): checks where the
 * primary is, and sends and finds the test write that proves a promotion. The election itself is in
 * elect.c. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "op.h"

#define WRITE_TIMEOUT_MS 5000

/* Whether the scan found a writable primary in the destination. If the spec says `steer: none`,
 * moves never promote a member, so a writable primary in any region is enough. *ret_words receives
 * a description of the result for people. */
static bool primary_is_there(const struct mongo_op *op, struct marked_text *ret_words) {
    uint32_t region;
    const struct scan_member *primary = scan_primary(&op->scan, &region);
    if (primary == NULL) {
        *ret_words = marked_format("no member is a writable primary (%.120s)",
                                   op->scan.trouble[0] == '\0' ? "all answer" : op->scan.trouble);
        return false;
    }
    bool is_there = region == op->target.to || !spec_promotes(&op->target.set);
    *ret_words =
        marked_format("primary is %-.120s%-s", primary->host, is_there ? "" : ", elsewhere");
    return is_there;
}

/* Splits the spec's write_check, "database.collection". The collection defaults to "noctua". */
static void split_collection(const struct mongo_op *op, char database[DNS_NAME_SIZE],
                             const char **ret_collection) {
    (void)text_copy(database, DNS_NAME_SIZE, op->target.set.write_check);
    char *dot = strchr(database, '.');
    *ret_collection = dot == NULL ? "noctua" : dot + 1;
    if (dot != NULL) {
        *dot = '\0';
    }
}

/* Builds the _id of the test write. Each move has its own document, so that a late write of an
 * older move overwrites nothing. */
static void format_write_id(const struct mongo_op *op, char id[NAME_SIZE + EID_SIZE]) {
    (void)snprintf(id, NAME_SIZE + EID_SIZE, "%s/%s", op->driver->cluster, op->eid);
}

#define WRITTEN_ALONE "w:1 only: no majority has the new primary's writes"

/* Handles the reply to find_write, which has the form {cursor: {firstBatch: [{_id, eid}]}}. */
static void on_find_write_reply(void *context, const struct mongo_reply *reply) {
    struct mongo_op *op = context;
    bson_iter_t iter;
    bson_iter_t at;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result != MONGO_RESULT_OK) {
        struct error error;
        error_fill(&error, ERROR_UNAVAILABLE, "%-.120s: %.100s", op->host, reply->detail);
        mongo_op_answer_error(op, &error);
        return;
    }
    bool holds = bson_iter_init(&iter, reply->document) &&
                 bson_iter_find_descendant(&iter, "cursor.firstBatch.0.eid", &at) &&
                 BSON_ITER_HOLDS_UTF8(&at) && text_equal(bson_iter_utf8(&at, NULL), op->eid);
    const char *proof = op->target.writes_alone ? WRITTEN_ALONE : "a majority has the write";
    mongo_op_answer_look(op, holds,
                         marked_format("%-s", holds ? proof : "the write isn't there yet"));
}

static void find_write(struct mongo_op *op, const struct scan_member *primary) {
    char database[DNS_NAME_SIZE];
    char id[NAME_SIZE + EID_SIZE];
    const char *collection;
    const char *level = op->target.writes_alone ? "local" : "majority";
    split_collection(op, database, &collection);
    format_write_id(op, id);
    bson_t *question =
        BCON_NEW("find", BCON_UTF8(collection), "filter", "{", "_id", BCON_UTF8(id), "}");
    BCON_APPEND(question, "limit", BCON_INT32(1), "singleBatch", BCON_BOOL(true));
    BCON_APPEND(question, "readConcern", "{", "level", BCON_UTF8(level), "}");
    BCON_APPEND(question, "maxTimeMS", BCON_INT32((int32_t)op->scan.target.timeout_ms));
    (void)TEXT_COPY(op->host, primary->host);
    mongo_link_ask(primary->link, database, question, MONGO_REPEATABLE, WRITE_TIMEOUT_MS,
                   on_find_write_reply, op);
    bson_destroy(question);
}

/* Whether the members that answered are the "old side": the members that a forced config has left
 * out, still running with the old config. They can elect a primary and take writes among
 * themselves, but they lack everything that the real set has written since. If they are the old
 * side, `error` explains this. */
static bool is_old_side(const struct mongo_op *op, struct error *error) {
    struct driver_reading reading;
    struct fence fence;
    bool committed;
    const bson_t *config = scan_newest_config(&op->scan, &committed, error);
    if (config == NULL || mongo_config_split(config, &reading, error) != ERROR_OK ||
        !reading.fence_present || !fence_parse(reading.fence, op->driver->cluster, &fence) ||
        !fence_is_of_old_side(&fence, op->target.forced_epoch)) {
        return false;
    }
    error_fill(error, ERROR_CONFLICT,
               "the members that answer have a config older than the forced one: the old side "
               "is up. Keep it cut off, or cancel this and adopt it (%.100s)",
               reading.fence);
    return true;
}

void mongo_op_look(struct mongo_op *op) {
    struct marked_text words;
    struct error error;
    const struct scan_member *primary = scan_primary(&op->scan, NULL);
    if (is_old_side(op, &error)) {
        /* Report that the promotion isn't complete, instead of reporting an error. If the step has
         * been cancelled, the executor can end it only after this function has given an answer, and
         * an error isn't an answer. */
        mongo_op_answer_look(op, false, error_marked(&error));
        return;
    }
    bool is_in_destination = primary_is_there(op, &words);
    if (!is_in_destination || op->aim == DATABASE_PROMOTED) {
        mongo_op_answer_look(op, is_in_destination, words);
        return;
    }
    /* Check that a write from this primary's own election term has reached a majority of the
     * members. Merely finding Noctua's test document wouldn't prove that this primary works,
     * because an earlier primary may have written that document. */
    if (!op->target.writes_alone && !scan_commits_in_its_term(primary)) {
        mongo_op_answer_look(op, false, marked_format("no majority follows the new primary yet"));
        return;
    }
    if (op->target.set.write_check[0] == '\0') {
        mongo_op_answer_look(op, true,
                             marked_format("%-s", op->target.writes_alone
                                                      ? WRITTEN_ALONE
                                                      : "a majority follows the new primary"));
        return;
    }
    find_write(op, primary);
}

struct mongo_view mongo_op_view(const struct mongo_op *op) {
    struct mongo_view view;
    struct mongo_facts facts;
    uint64_t now_ms = clock_boottime_ms(op->driver->options.clock);
    replica_set_facts(&op->scan.set, now_ms, &facts);
    mongo_view_of(&facts, now_ms - op->scan.start_ms, &view);
    return view;
}

static void on_write_reply(void *context, const struct mongo_reply *reply) {
    struct mongo_op *op = context;
    const char *trouble = "";
    if (reply->result == MONGO_RESULT_OK && !mongo_read_write(reply->document, &trouble)) {
        /* A reply with `ok: 1` can still report that the write or its write concern has failed. */
        mongo_op_answer_sent(op, DRIVER_REPLY_UNKNOWN, false, marked_format("%-s", trouble));
        return;
    }
    mongo_op_on_command_reply(context, reply);
}

/* Sends the test write to the primary: an upsert of this move's document. */
static void write_once(struct mongo_op *op) {
    char database[DNS_NAME_SIZE];
    char id[NAME_SIZE + EID_SIZE];
    const char *collection;
    const struct scan_member *primary = scan_primary(&op->scan, NULL);
    if (op->target.set.write_check[0] == '\0') {
        mongo_op_answer_sent(op, DRIVER_REPLY_ACCEPTED, false,
                             marked_format("the primary writes by itself"));
        return;
    }
    /* The caller has seen a primary, but scan_primary can still return NULL if two members claim to
     * be primary in the same election term. */
    if (primary == NULL) {
        mongo_op_answer_unavailable(op, "the set has no single writable primary");
        return;
    }
    split_collection(op, database, &collection);
    format_write_id(op, id);
    bson_t *update = BCON_NEW("q", "{", "_id", BCON_UTF8(id), "}");
    BCON_APPEND(update, "u", "{", "$set", "{", "eid", BCON_UTF8(op->eid), "}", "}");
    BCON_APPEND(update, "upsert", BCON_BOOL(true));
    bson_t *concern = op->target.writes_alone ? BCON_NEW("w", BCON_INT32(1))
                                              : BCON_NEW("w", BCON_UTF8("majority"));
    BCON_APPEND(concern, "wtimeout", BCON_INT32(WRITE_TIMEOUT_MS / 2));
    bson_t *command = BCON_NEW("update", BCON_UTF8(collection));
    BCON_APPEND(command, "updates", "[", BCON_DOCUMENT(update), "]");
    BCON_APPEND(command, "writeConcern", BCON_DOCUMENT(concern));
    mongo_op_send_once(op, primary->host, database, command, WRITE_TIMEOUT_MS, on_write_reply);
    bson_destroy(command);
    bson_destroy(concern);
    bson_destroy(update);
}

static void answer_promoted(struct mongo_op *op) {
    struct marked_text words;
    (void)primary_is_there(op, &words);
    mongo_op_answer_sent(op, DRIVER_REPLY_ACCEPTED, false, words);
}

/* A secondary with a higher priority can replace the new primary, until the move's step `prefer`
 * has lowered that priority. Both the test write and that step can take long while members hang. So
 * this function freezes such secondaries, even if the set has elected the new primary without
 * Noctua's help. */
void mongo_op_on_promoted(struct mongo_op *op) {
    if (spec_promotes(&op->target.set)) {
        mongo_op_freeze_rivals(op);
    }
    mongo_op_after_freezes(op, op->aim == DATABASE_WRITTEN ? write_once : answer_promoted);
}

void mongo_op_act(struct mongo_op *op) {
    struct marked_text words;
    struct error error;
    if (op->aim == DATABASE_UNFROZEN) {
        mongo_op_thaw_rivals(op);
    } else if (is_old_side(op, &error)) {
        mongo_op_answer_error(op, &error);
    } else if (op->aim == DATABASE_WRITTEN && primary_is_there(op, &words)) {
        mongo_op_on_promoted(op);
    } else if (spec_promotes(&op->target.set)) {
        /* Promote a member of the destination. This branch is also reached when the caller only
         * wants the test write (DATABASE_WRITTEN), but the destination has lost its primary since
         * the promotion. */
        mongo_op_promote(op);
    } else {
        mongo_op_answer_unavailable(
            op, "the set has no writable primary, and `steer: none` promotes nobody");
    }
}
