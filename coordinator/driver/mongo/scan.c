/* Scans a replica set (scan.h). This file sends each member its chain of requests: hello,
 * replSetGetConfig, replSetGetStatus and, where needed, the default write concern or the end of the
 * oplog. scan_conclusions.c interprets the answers. */
#include "scan.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/allocate.h"
#include "base/text.h"
#include "mongo/field.h"
#include "mongo/roster.h"
#include "core/mongo_count.h"

enum { CODE_COMMAND_NOT_FOUND = 59, FIRST_IMPLICIT_VERSION = 500 };

const struct scan_member *scan_find(const struct mongo_scan *scan, const char *host) {
    for (const struct scan_member *member = scan->members; member != NULL; member = member->next) {
        if (strcasecmp(member->host, host) == 0) {
            return member;
        }
    }
    return NULL;
}

const struct mongo_status_member *scan_find_heartbeat(const struct scan_member *observer,
                                                      const char *host) {
    const struct mongo_status *status = &observer->answer.status;
    for (uint32_t i = 0; i < status->member_count; i++) {
        if (strcasecmp(status->members[i].host, host) == 0) {
            return &status->members[i];
        }
    }
    return NULL;
}

/* --- the requests to one member --- */

static void ask_remaining_members(struct mongo_scan *scan);

static void record_answer(struct scan_member *member) {
    struct mongo_scan *scan = member->scan;
    if (replica_set_take(&scan->set, member->host, &member->answer)) {
        address_book_learn(&scan->book, &scan->set.config);
    }
    /* A member can have a second name, by which clients in another network reach it. MongoDB calls
     * the members' names for one network a horizon. If the scan has reached this member under such
     * a second name, this node is in that network. So use that network's names for the other
     * members too. */
    if (member->answer.has_config &&
        strcasecmp(address_book_host(&scan->book, member->host), member->host) != 0) {
        address_book_choose(&scan->book, member->host);
    }
    const char *trouble = set_answer_trouble(&member->answer, scan->set.name);
    bool is_other = strcasecmp(member->host, scan->other) == 0;
    if (trouble[0] != '\0' && scan->trouble[0] == '\0' &&
        (!is_other || member->answer.result != MONGO_RESULT_OK)) {
        (void)snprintf(scan->trouble, sizeof scan->trouble, "%.100s: %s", member->host, trouble);
    }
}

/* Whether the other members regard `member` as dead. Three things must be true. A majority of the
 * voters has answered the scan. At least one member's status (replSetGetStatus) lists `member`. And
 * every status that lists `member` says that the heartbeats to it fail. */
static bool is_given_up(const struct mongo_scan *scan, const struct scan_member *member) {
    uint32_t voters = 0;
    uint32_t answering = 0;
    bool is_missed = false;
    for (uint32_t i = 0; i < scan->set.member_count; i++) {
        const struct set_member *known = &scan->set.members[i];
        voters += known->config.votes;
        answering += known->config.votes && set_member_is_fresh(known, scan->start_ms);
    }
    for (const struct scan_member *observer = scan->members; observer != NULL;
         observer = observer->next) {
        const struct mongo_status_member *heartbeat = scan_find_heartbeat(observer, member->host);
        if (heartbeat != NULL && heartbeat->healthy) {
            return false;
        }
        is_missed = is_missed || heartbeat != NULL;
    }
    return is_missed && answering >= mongo_vote_majority(voters);
}

static void skip_the_dead(struct mongo_scan *scan) {
    for (struct scan_member *member = scan->members; member != NULL; member = member->next) {
        if (member->awaits_hello && is_given_up(scan, member)) {
            mongo_link_destroy(member->link);
            member->link = NULL;
            member->awaits_hello = false;
            member->answer.result = MONGO_RESULT_TIMEOUT;
            record_answer(member);
            scan->pending--;
        }
    }
}

/* Counts down scan->pending, the number of things for which the scan is waiting. This function is
 * called when a member has answered all its requests or has failed. It is also called after each
 * loop that starts requests to several members. When the count reaches 0, the scan asks the members
 * that it has newly learned of. If there are none, the scan ends. */
static void finish_part(struct mongo_scan *scan) {
    if (scan->skips_dead) {
        skip_the_dead(scan);
    }
    assert(scan->pending > 0);
    if (--scan->pending == 0) {
        ask_remaining_members(scan);
    }
}

static void finish_member(struct scan_member *member) {
    record_answer(member);
    finish_part(member->scan);
}

void scan_ask(const struct mongo_scan *scan, struct mongo_link *link, const char *database,
              bson_t *command, mongo_reply_cb callback, void *context) {
    mongo_link_ask(link, database, command, MONGO_REPEATABLE, scan->target.timeout_ms, callback,
                   context);
    bson_destroy(command);
}

static void send_member_command(struct scan_member *member, const char *name,
                                mongo_reply_cb callback) {
    scan_ask(member->scan, member->link, "admin", BCON_NEW(name, BCON_INT32(1)), callback, member);
}

static void on_stored_config(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result != MONGO_RESULT_CANCELLED) {
        member->tells_oplog = reply->result == MONGO_RESULT_OK && mongo_read_none(reply->document);
        finish_member(member);
    }
}

/* Finds out whether a server that reports no replica set config really has an empty data directory.
 * A server that is still loading its config gives the same answers as an empty server. So this
 * function asks whether the server has a config on disk, in local.system.replset. Reading the oplog
 * wouldn't work, because a server without a config lets nobody read its oplog. */
static void ask_stored_config(struct scan_member *member) {
    bson_t *question = BCON_NEW("find", BCON_UTF8("system.replset"));
    BCON_APPEND(question, "filter", "{", "_id", BCON_UTF8(member->scan->set.name), "}");
    BCON_APPEND(question, "singleBatch", BCON_BOOL(true));
    scan_ask(member->scan, member->link, "local", question, on_stored_config, member);
}

static void on_oplog_end(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    member->tells_oplog = reply->result == MONGO_RESULT_OK &&
                          mongo_read_oplog_term(reply->document, &member->oplog_term);
    if (!member->tells_oplog && set_answer_is_uninitiated(&member->answer)) {
        ask_stored_config(member);
    } else {
        finish_member(member);
    }
}

static void ask_oplog_end(struct scan_member *member) {
    bson_t *question = BCON_NEW("find", BCON_UTF8("oplog.rs"));
    BCON_APPEND(question, "sort", "{", "$natural", BCON_INT32(-1), "}");
    BCON_APPEND(question, "projection", "{", "ts", BCON_INT32(1), "t", BCON_INT32(1), "}");
    BCON_APPEND(question, "limit", BCON_INT32(1), "singleBatch", BCON_BOOL(true));
    scan_ask(member->scan, member->link, "local", question, on_oplog_end, member);
}

static void on_concern(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    member->concern = reply->result == MONGO_RESULT_OK ? mongo_read_concern(reply->document)
                                                       : MONGO_CONCERN_UNKNOWN;
    finish_member(member);
}

static void on_status(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    member->answer.status_result = reply->result;
    member->answer.status_code = reply->server_code;
    if (reply->result == MONGO_RESULT_OK) {
        mongo_read_status(reply->document, &member->answer.status);
    }
    if (strcasecmp(member->host, member->scan->other) == 0) {
        ask_oplog_end(member);
    } else if (member->scan->asks_concern && member->answer.hello.writable &&
               mongo_version_of_wire(member->answer.hello.wire_version) >= FIRST_IMPLICIT_VERSION) {
        send_member_command(member, "getDefaultRWConcern", on_concern);
    } else {
        finish_member(member);
    }
}

/* Stores the member's config, and then asks for the member's status. The status contains the newest
 * election term that the member knows. The order matters: is_of_its_term (scan_conclusions.c)
 * compares that term with the config's term, and needs a term that the member reported when it
 * already had this config. */
static void on_config(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    bson_iter_t iter;
    bson_t config;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK &&
        mongo_read_config(reply->document, member->scan->region_tag, &member->answer.config) &&
        bson_iter_init_find(&iter, reply->document, "config") && field_document(&iter, &config)) {
        member->config = bson_copy(&config);
        member->answer.has_config = true;
    }
    send_member_command(member, "replSetGetStatus", on_status);
}

/* Handles the reply to `isMaster`, which older servers have instead of `hello`. on_hello passes
 * replies to `hello` here too, because both have the same form. */
static void on_role(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    member->awaits_hello = false;
    member->answer.result = reply->result;
    if (reply->result != MONGO_RESULT_OK) {
        finish_member(member);
    } else if (set_answer_take_hello(&member->answer, reply->document, reply->is_anonymous)) {
        send_member_command(member, "replSetGetConfig", on_config);
    } else {
        /* Noctua couldn't log in, because this member stores no users, so the member will answer no
         * further request. If it has no config either, its data directory is empty, and so is its
         * oplog. In that case set tells_oplog, which means that the scan knows where the member's
         * oplog ends. */
        member->tells_oplog = set_answer_is_uninitiated(&member->answer);
        finish_member(member);
    }
}

static void on_hello(void *context, const struct mongo_reply *reply) {
    if (reply->result == MONGO_RESULT_SERVER && reply->server_code == CODE_COMMAND_NOT_FOUND) {
        send_member_command(context, "isMaster", on_role);
    } else {
        on_role(context, reply);
    }
}

static void ask_member(struct scan_member *member) {
    member->answer = (struct set_answer){.asked_ms = member->scan->start_ms};
    member->awaits_hello = true;
    member->scan->pending++;
    send_member_command(member, "hello", on_hello);
}

/* --- the requests to all members --- */

static struct mongo_target target_of_member(const struct mongo_scan *scan, const char *host) {
    struct mongo_target target = scan->target;
    (void)TEXT_COPY(target.host, address_book_address(&scan->book, host));
    return target;
}

struct mongo_link *scan_open_link(const struct mongo_scan *scan, const char *host) {
    const struct mongo_target target = target_of_member(scan, host);
    return mongo_link_create(scan->client, &target);
}

/* Starts asking `host`. Returns false if the scan has that host already. */
static bool add_member(struct mongo_scan *scan, const char *host) {
    if (scan_find(scan, host) != NULL) {
        return false;
    }
    struct scan_member *member = allocate_zeroed(sizeof *member);
    member->target = target_of_member(scan, host);
    member->link = scan->kept == NULL ? NULL : kept_links_take(scan->kept, &member->target);
    member->link = member->link == NULL ? scan_open_link(scan, host) : member->link;
    member->scan = scan;
    (void)TEXT_COPY(member->host, host);
    member->next = scan->members;
    scan->members = member;
    ask_member(member);
    return true;
}

/* Asks the members that the newest config names and that the scan hasn't asked yet. If there are
 * none, the scan is done. */
static void ask_remaining_members(struct mongo_scan *scan) {
    char hosts[MONGO_SET_MEMBER_MAX][MONGO_HOST_SIZE];
    uint32_t count = scan->set.member_count;
    for (uint32_t i = 0; i < count; i++) {
        memcpy(hosts[i], scan->set.members[i].config.host, sizeof hosts[i]);
    }
    scan->pending = 1;
    bool any = false;
    for (uint32_t i = 0; i < count; i++) {
        any = add_member(scan, hosts[i]) || any;
    }
    if (any) {
        finish_part(scan);
        return;
    }
    /* scan->set combines the members' answers, but it can assign an answer to a member only when it
     * knows the set's config. Some answers may have arrived before the config did, so pass all
     * answers in again. */
    for (struct scan_member *member = scan->members; member != NULL; member = member->next) {
        (void)replica_set_take(&scan->set, member->host, &member->answer);
    }
    scan->on_done(scan->context);
}

static void on_seeds(void *context, const struct mongo_reply *reply) {
    struct mongo_scan *scan = context;
    struct mongo_seeds seeds = {.count = 0};
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK) {
        mongo_read_seeds(reply->document, &seeds);
    } else {
        (void)snprintf(scan->trouble, sizeof scan->trouble, "the seeds: %s", reply->detail);
    }
    /* A member may have different names in different networks. If no member has answered this node
     * yet, it is unknown which names work here. In that case use the names of the network to which
     * the URI's first host belongs. */
    if (!scan->book.choice.is_made) {
        address_book_choose(&scan->book, seeds.hosts[0]);
    }
    roster_add_to_seeds(&scan->roster, &seeds);
    (void)TEXT_COPY(scan->set.name, seeds.set_name);
    (void)TEXT_COPY(scan->target.auth_source, seeds.auth_source);
    scan->pending = 1;
    for (uint32_t i = 0; i < seeds.count; i++) {
        (void)add_member(scan, address_book_host(&scan->book, seeds.hosts[i]));
    }
    if (seeds.count > 0 && scan->other[0] != '\0') {
        (void)add_member(scan, scan->other);
    }
    finish_part(scan);
}

/* Adds the members' names that are stored in Noctua's replicated state to the scan's address book.
 * This node may never have read these names from the replica set itself. The names have two
 * sources. scan->roster lists the members as a leader last read them. `left_out` is the saved
 * config entry of a member that a forced config removed. */
static void add_stored_names(struct mongo_scan *scan, const struct left_out *left_out) {
    struct mongo_config_member member;
    bson_t document;
    roster_add_to_book(&scan->roster, &scan->book);
    if (bson_init_static(&document, left_out->document, left_out->size_bytes) &&
        mongo_read_config_member(&document, scan->region_tag, &member)) {
        address_book_add(&scan->book, &member);
    }
}

void scan_begin(struct mongo_scan *scan, const struct clock *clock, struct mongo_client *client,
                const struct database_target *target, const char *secrets,
                void (*on_done)(void *context), void *context) {
    assert(target->region_count <= REGION_MAX);
    const char *regions[REGION_MAX];
    for (uint32_t r = 0; r < target->region_count; r++) {
        regions[r] = target->regions[r];
    }
    scan->clock = clock;
    scan->client = client;
    scan->on_done = on_done;
    scan->context = context;
    scan->roster = target->roster;
    scan->start_ms = clock_boottime_ms(clock);
    (void)TEXT_COPY(scan->target.uri, target->set.uri);
    (void)TEXT_COPY(scan->target.credentials, target->set.credentials);
    (void)TEXT_COPY(scan->target.secrets, secrets);
    scan->target.timeout_ms = target->set.timeout_ms;
    (void)TEXT_COPY(scan->region_tag, target->set.region_tag);
    (void)TEXT_COPY(scan->other, target->change == DRIVER_SET_READMIT ? target->hosts[0] : "");
    add_stored_names(scan, &target->left_out);
    replica_set_init(&scan->set, "");
    replica_set_place(&scan->set, regions, target->region_count);
    scan->seeds = mongo_link_create(client, &scan->target);
    mongo_link_look_up(scan->seeds, scan->target.timeout_ms, on_seeds, scan);
}

void scan_again(struct mongo_scan *scan, void (*on_done)(void *context)) {
    scan->on_done = on_done;
    scan->start_ms = clock_boottime_ms(scan->clock);
    scan->pending = 1;
    for (struct scan_member *member = scan->members; member != NULL; member = member->next) {
        if (member->answer.result == MONGO_RESULT_OK) {
            bson_destroy(member->config);
            member->config = NULL;
            ask_member(member);
        }
    }
    finish_part(scan);
}

void scan_keep_links(struct mongo_scan *scan) {
    for (struct scan_member *member = scan->members; member != NULL; member = member->next) {
        if (scan->kept != NULL && member->answer.result == MONGO_RESULT_OK) {
            kept_links_put(scan->kept, &member->target, member->link);
            member->link = NULL;
        }
    }
}

void scan_end(struct mongo_scan *scan) {
    while (scan->members != NULL) {
        struct scan_member *member = scan->members;
        scan->members = member->next;
        mongo_link_destroy(member->link);
        bson_destroy(member->config);
        free(member);
    }
    mongo_link_destroy(scan->seeds);
    scan->seeds = NULL;
}
