/* Scans a replica set (scan.h). The first half of this file sends each member its chain of
 * requests: hello, replSetGetConfig, replSetGetStatus and, where needed, the default write concern
 * or the end of the oplog. The second half decides from the answers which config is committed, and
 * which member is primary. */
#include "scan.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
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

/* Returns what `observer` knows about `host` from heartbeats, or NULL if its status doesn't list
 * that host. */
static const struct mongo_status_member *find_heartbeat(const struct scan_member *observer,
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
static void skip_the_dead(struct mongo_scan *scan);

/* Counts one of the pending parts of the scan as finished: the requests to one member, or the
 * adding of members. When nothing is pending any more, the scan continues with the members that it
 * hasn't asked yet, or ends. */
static void finish_part(struct mongo_scan *scan) {
    if (scan->skips_dead) {
        skip_the_dead(scan);
    }
    assert(scan->pending > 0);
    if (--scan->pending == 0) {
        ask_remaining_members(scan);
    }
}

static void record_answer(struct scan_member *member) {
    struct mongo_scan *scan = member->scan;
    if (replica_set_take(&scan->set, member->host, &member->answer)) {
        address_book_learn(&scan->book, &scan->set.config);
    }
    /* The scan may have reached this member under a name from a split horizon (a further name, for
     * clients in another network) instead of its host name in the config. If so, use the names of
     * that horizon for the other members as well. */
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

/* Whether the set itself regards `member` as dead. That is so if a majority of the voters has
 * answered the scan, and every member whose status lists `member` reports that its heartbeats fail.
 * At least one status must list it. */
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
        const struct mongo_status_member *heartbeat = find_heartbeat(observer, member->host);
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

static void finish_member(struct scan_member *member) {
    record_answer(member);
    finish_part(member->scan);
}

static void send_member_command(struct scan_member *member, const char *command,
                                mongo_reply_cb callback) {
    bson_t question = BSON_INITIALIZER;
    BSON_APPEND_INT32(&question, command, 1);
    mongo_link_ask(member->link, "admin", &question, MONGO_REPEATABLE,
                   member->scan->target.timeout_ms, callback, member);
    bson_destroy(&question);
}

static void on_stored_config(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result != MONGO_RESULT_CANCELLED) {
        member->tells_oplog = reply->result == MONGO_RESULT_OK && mongo_read_none(reply->document);
        finish_member(member);
    }
}

/* Asks a server that seems uninitiated whether it has a config on disk, to find out whether its
 * data directory is empty. The oplog can't tell, because a server without a config lets nobody read
 * its oplog. A server that is still loading its config answers like an empty server, but has that
 * config on disk. */
static void ask_stored_config(struct scan_member *member) {
    bson_t question = BSON_INITIALIZER;
    bson_t filter;
    BSON_APPEND_UTF8(&question, "find", "system.replset");
    BSON_APPEND_DOCUMENT_BEGIN(&question, "filter", &filter);
    BSON_APPEND_UTF8(&filter, "_id", member->scan->set.name);
    bson_append_document_end(&question, &filter);
    BSON_APPEND_BOOL(&question, "singleBatch", true);
    mongo_link_ask(member->link, "local", &question, MONGO_REPEATABLE,
                   member->scan->target.timeout_ms, on_stored_config, member);
    bson_destroy(&question);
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
    bson_t question = BSON_INITIALIZER;
    bson_t inner;
    BSON_APPEND_UTF8(&question, "find", "oplog.rs");
    BSON_APPEND_DOCUMENT_BEGIN(&question, "sort", &inner);
    BSON_APPEND_INT32(&inner, "$natural", -1);
    bson_append_document_end(&question, &inner);
    BSON_APPEND_DOCUMENT_BEGIN(&question, "projection", &inner);
    BSON_APPEND_INT32(&inner, "ts", 1);
    BSON_APPEND_INT32(&inner, "t", 1);
    bson_append_document_end(&question, &inner);
    BSON_APPEND_INT32(&question, "limit", 1);
    BSON_APPEND_BOOL(&question, "singleBatch", true);
    mongo_link_ask(member->link, "local", &question, MONGO_REPEATABLE,
                   member->scan->target.timeout_ms, on_oplog_end, member);
    bson_destroy(&question);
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

/* Stores the member's config, and then asks for its status. The order matters: because the status
 * is read second, it shows the election term that the member knew when it already had this config.
 * is_of_its_term relies on that. */
static void on_config(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    bson_iter_t iter;
    const uint8_t *bytes = NULL;
    uint32_t size_bytes = 0;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK &&
        mongo_read_config(reply->document, member->scan->region_tag, &member->answer.config) &&
        bson_iter_init_find(&iter, reply->document, "config") && BSON_ITER_HOLDS_DOCUMENT(&iter)) {
        bson_iter_document(&iter, &size_bytes, &bytes);
        member->config = bson_new_from_data(bytes, size_bytes);
        member->answer.has_config = member->config != NULL;
    }
    send_member_command(member, "replSetGetStatus", on_status);
}

static void handle_hello(struct scan_member *member, const struct mongo_reply *reply) {
    member->awaits_hello = false;
    member->answer.result = reply->result;
    if (reply->result != MONGO_RESULT_OK) {
        finish_member(member);
        return;
    }
    if (set_answer_take_hello(&member->answer, reply->document, reply->is_anonymous)) {
        send_member_command(member, "replSetGetConfig", on_config);
        return;
    }
    /* A member that has neither Noctua's user nor a config has an empty data directory. */
    member->tells_oplog = set_answer_is_uninitiated(&member->answer);
    finish_member(member);
}

static void on_legacy_hello(void *context, const struct mongo_reply *reply) {
    if (reply->result != MONGO_RESULT_CANCELLED) {
        handle_hello(context, reply);
    }
}

static void on_hello(void *context, const struct mongo_reply *reply) {
    struct scan_member *member = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_SERVER && reply->server_code == CODE_COMMAND_NOT_FOUND) {
        send_member_command(member, "isMaster", on_legacy_hello);
        return;
    }
    handle_hello(member, reply);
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

/* Starts asking `host`. Returns false if the scan has that host already, or if memory is short. */
static bool add_member(struct mongo_scan *scan, const char *host) {
    if (scan_find(scan, host) != NULL) {
        return false;
    }
    struct scan_member *member = calloc(1, sizeof *member);
    if (member == NULL) {
        return false;
    }
    member->target = target_of_member(scan, host);
    member->link = scan->kept == NULL ? NULL : kept_links_take(scan->kept, &member->target);
    member->link = member->link == NULL ? scan_open_link(scan, host) : member->link;
    if (member->link == NULL) {
        free(member);
        return false;
    }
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
    /* Answers that arrived before the config was known can be assigned to their members now. */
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
    if (!scan->book.choice.is_made) { /* no member has answered this node yet */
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

/* Adds the members' names that are stored in the group's state to the scan's address book. They
 * come from the roster (the members as a leader last read them), and from the saved config entry of
 * a left-out member. This node's own monitoring of the set may never have read these names. */
static void add_stored_names(struct mongo_scan *scan, const struct left_out *left_out) {
    struct mongo_config_member member;
    bson_t document;
    roster_add_to_book(&scan->roster, &scan->book);
    if (bson_init_static(&document, left_out->document, left_out->size_bytes) &&
        mongo_read_config_member(&document, scan->region_tag, &member)) {
        address_book_add(&scan->book, &member);
    }
}

void scan_begin(struct mongo_scan *scan, uv_loop_t *loop, const struct clock *clock,
                struct mongo_client *client, const struct database_target *target,
                const char *secrets, void (*on_done)(void *context), void *context) {
    assert(target->region_count <= REGION_MAX);
    const char *regions[REGION_MAX];
    for (uint32_t r = 0; r < target->region_count; r++) {
        regions[r] = target->regions[r];
    }
    scan->loop = loop;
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
    if (scan->seeds == NULL) {
        (void)snprintf(scan->trouble, sizeof scan->trouble, "out of memory");
        on_done(context);
        return;
    }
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
        if (member->config != NULL) {
            bson_destroy(member->config);
        }
        free(member);
    }
    mongo_link_destroy(scan->seeds);
    scan->seeds = NULL;
}

/* --- conclusions from the answers --- */

static bool has_config(const struct scan_member *member, const struct mongo_config *config) {
    return member != NULL && member->config != NULL &&
           member->answer.config.version == config->version &&
           member->answer.config.term == config->term &&
           text_equal(member->answer.config.set_name, config->set_name);
}

/* Whether the member knows of no MongoDB election term newer than the term of its config.
 *
 * From MongoDB 4.4 on, a new primary rewrites its config with its own term, and the config with the
 * higher term wins, whatever the versions are. So a member protects a config from being lost only
 * if the config's term is still the newest term that the member knows. A member that knows of a
 * newer term may have voted for a primary without the config, and received the config afterwards.
 * See Schultz et al. 2021, "Design and Analysis of a Logless Dynamic Reconfiguration Protocol",
 * which requires a quorum of members that both have the config and are in its term. If a config has
 * no term, only versions decide. */
static bool is_of_its_term(const struct scan_member *member) {
    const struct set_answer *answer = &member->answer;
    bool knows_term = answer->status_result == MONGO_RESULT_OK && answer->status.term != 0;
    return answer->config.term == 0 || (knows_term && answer->status.term <= answer->config.term);
}

/* Whether another member confirms that `member` has the newest config. This is needed for a member
 * that stores no users, so that Noctua can't log in there: it reveals neither its config nor its
 * election term. But its heartbeats to the other members carry both, and a member that hears of a
 * newer term adopts that term. So a member that has the newest config, and knows of no newer term,
 * can vouch for `member`. The primary does the same when it calls a config committed. */
static bool is_vouched_for(const struct mongo_scan *scan, const struct scan_member *member) {
    const struct mongo_config *newest = &scan->set.config;
    if (member == NULL || !member->answer.is_anonymous ||
        member->answer.hello.config_version != newest->version) {
        return false;
    }
    for (const struct scan_member *observer = scan->members; observer != NULL;
         observer = observer->next) {
        const struct mongo_status_member *heartbeat = find_heartbeat(observer, member->host);
        if (heartbeat != NULL && heartbeat->config_version == newest->version &&
            heartbeat->config_term == newest->term && has_config(observer, newest) &&
            is_of_its_term(observer)) {
            return true;
        }
    }
    return false;
}

struct holders {
    /* `have` counts the voters that have the config. `safe` counts those of them that know of no
     * election term newer than the config's. */
    uint32_t have, safe;
    uint32_t others; /* voters with a different config of the same version and term */
};

/* Counts the voters of the newest config that have exactly `config`. Before MongoDB 4.4, two
 * different configs can have the same version: a primary may have accepted a config that never
 * reached another member. */
static struct holders count_voters(const struct mongo_scan *scan, const bson_t *config) {
    const struct mongo_config *newest = &scan->set.config;
    struct holders holders = {0};
    uint32_t vouched = 0;
    for (uint32_t i = 0; i < newest->member_count; i++) {
        const struct scan_member *member = scan_find(scan, newest->members[i].host);
        vouched += newest->members[i].votes && is_vouched_for(scan, member);
        if (!newest->members[i].votes || !has_config(member, newest)) {
            continue;
        }
        if (bson_equal(member->config, config)) {
            holders.have++;
            holders.safe += is_of_its_term(member);
        } else {
            holders.others++;
        }
    }
    /* Other members vouch only for a config's version and term. So the voters that were vouched for
     * count only if no different config has the same version and term. */
    if (holders.others == 0) {
        holders.have += vouched;
        holders.safe += vouched;
    }
    return holders;
}

/* Sets the error for a scan in which no server has returned the set's config. */
static void explain_unknown(const struct mongo_scan *scan, struct error *error) {
    const char *stranger = NULL;
    const char *host = "";
    for (const struct scan_member *member = scan->members; member != NULL; member = member->next) {
        stranger = set_answer_stranger(&member->answer, scan->set.name);
        host = member->host;
        if (stranger == NULL) {
            break;
        }
    }
    if (stranger != NULL) {
        (void)error_set(error, ERROR_INVALID, "%.120s %s", host, mongo_non_member_text(stranger));
    } else {
        (void)error_set(error, ERROR_UNAVAILABLE, "no member tells the set's config (%s)",
                        scan->trouble[0] == '\0' ? "not of this set" : scan->trouble);
    }
}

/* Among the configs with the newest version and term, returns the config that the most voters have.
 * Returns NULL and sets `error` if no voter has returned such a config. */
static const bson_t *find_config(const struct mongo_scan *scan, struct holders *ret_most,
                                 uint32_t *ret_voters, struct error *error) {
    const struct mongo_config *newest = &scan->set.config;
    const bson_t *found = NULL;
    *ret_voters = 0;
    *ret_most = (struct holders){0};
    if (!scan->set.is_known) {
        explain_unknown(scan, error);
        return NULL;
    }
    for (uint32_t i = 0; i < newest->member_count; i++) {
        const struct scan_member *member = scan_find(scan, newest->members[i].host);
        struct holders same = {0};
        if (has_config(member, newest)) {
            same = count_voters(scan, member->config);
        }
        *ret_voters += newest->members[i].votes;
        found = same.have > ret_most->have ? member->config : found;
        *ret_most = same.have > ret_most->have ? same : *ret_most;
    }
    if (found == NULL) {
        (void)error_set(error, ERROR_UNAVAILABLE, "no voter tells config %llu (%.100s)",
                        (unsigned long long)newest->version, scan->trouble);
    }
    return found;
}

const bson_t *scan_config(const struct mongo_scan *scan, struct error *error) {
    const struct mongo_config *newest = &scan->set.config;
    struct holders most;
    uint32_t voters;
    const bson_t *found = find_config(scan, &most, &voters, error);
    bool has_majority = most.have >= mongo_vote_majority(voters);
    if (found != NULL && !has_majority && most.others > 0) {
        (void)error_set(error, ERROR_UNAVAILABLE,
                        "members have two configs of version %llu, and no majority has either: at "
                        "the primary that is to stay, rs.reconfig(rs.conf()) makes one newer",
                        (unsigned long long)newest->version);
        return NULL;
    }
    if (found != NULL && !has_majority) {
        (void)error_set(error, ERROR_UNAVAILABLE,
                        "config %llu was read from %u of %u voters: a majority is needed (%.100s)",
                        (unsigned long long)newest->version, most.have, voters,
                        scan->trouble[0] == '\0' ? "not all have it yet" : scan->trouble);
        return NULL;
    }
    if (found != NULL && most.safe < mongo_vote_majority(voters)) {
        (void)error_set(error, ERROR_UNAVAILABLE,
                        "config %llu of term %llu can still be lost: members know of a newer term, "
                        "whose primary hasn't taken it over",
                        (unsigned long long)newest->version, (unsigned long long)newest->term);
        return NULL;
    }
    return found;
}

const bson_t *scan_newest_config(const struct mongo_scan *scan, bool *ret_committed,
                                 struct error *error) {
    struct holders most;
    uint32_t voters;
    const bson_t *found = find_config(scan, &most, &voters, error);
    *ret_committed = found != NULL && most.safe >= mongo_vote_majority(voters);
    return found;
}

/* Whether `host` has on disk all writes up to the primary's commit point (the newest write that a
 * majority has). Two sources can show this, and either is enough: the member's own status, and what
 * the primary's status says about the member. The second source dates from the same moment as the
 * commit point. The member's own status may have been read earlier, and then it is behind the
 * commit point whenever the application writes. */
static bool has_on_disk(const struct mongo_scan *scan, const struct scan_member *primary,
                        const char *host) {
    const struct mongo_optime *committed = &primary->answer.status.committed;
    const struct scan_member *member = scan_find(scan, host);
    const struct mongo_status_member *heartbeat = find_heartbeat(primary, host);
    return member != NULL && member->answer.status_result == MONGO_RESULT_OK &&
           (mongo_optime_compare(&member->answer.status.durable, committed) >= 0 ||
            (heartbeat != NULL && mongo_optime_compare(&heartbeat->durable, committed) >= 0));
}

bool scan_commits_hold(const struct mongo_scan *scan, const struct scan_member *primary) {
    const struct mongo_config *newest = &scan->set.config;
    uint32_t voters = 0;
    uint32_t data_voters = 0;
    uint32_t have = 0;
    for (uint32_t i = 0; i < newest->member_count; i++) {
        bool has_data = newest->members[i].votes && !newest->members[i].arbiter;
        voters += newest->members[i].votes;
        data_voters += has_data;
        have += has_data && has_on_disk(scan, primary, newest->members[i].host);
    }
    return primary->answer.status.committed.seconds != 0 &&
           have >= mongo_write_majority(voters, data_voters);
}

bool scan_commits_in_its_term(const struct scan_member *primary) {
    const struct mongo_status *status = &primary->answer.status;
    return status->term != 0 && status->committed.term == status->term;
}

const struct scan_member *scan_primary(const struct mongo_scan *scan, uint32_t *ret_region) {
    uint32_t primary = replica_set_primary(&scan->set, scan->start_ms);
    *ret_region = primary == NONE_INDEX ? NONE_INDEX : scan->set.members[primary].region;
    return primary == NONE_INDEX ? NULL : scan_find(scan, scan->set.members[primary].config.host);
}
