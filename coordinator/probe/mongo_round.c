/* One round: every member is asked, each on its own; what they said is put together as it comes;
 * and the round ends with the last of them. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/log.h"
#include "base/text.h"
#include "mongo/roster.h"
#include "mongo_private.h"

enum {
    JITTER_DIVISOR = 10,
    CODE_COMMAND_NOT_FOUND = 59,
    DEFAULT_CONCERN_FIRST_VERSION = 404,
};

/* --- who is asked --- */

static struct watched_link *find_link(const struct watched_set *set, const char *address) {
    for (struct watched_link *link = set->links; link != NULL; link = link->next) {
        if (strcasecmp(link->address, address) == 0) {
            return link;
        }
    }
    return NULL;
}

static void want(struct watched_set *set, const char *address) {
    struct watched_link *link = find_link(set, address);
    if (link == NULL) {
        link = calloc(1, sizeof *link);
        if (link == NULL) {
            return; /* tried again in the next round */
        }
        link->link = mongo_watch_open(set, address);
        if (link->link == NULL) {
            free(link);
            return;
        }
        link->set = set;
        (void)TEXT_COPY(link->address, address);
        link->next = set->links;
        set->links = link;
    }
    link->is_wanted = true;
}

static void want_all_names(struct watched_set *set, const char *name) {
    const struct address_entry *entry = address_book_find(&set->book, name);
    want(set, name);
    for (uint32_t side = 0; entry != NULL && side < ADDRESS_SIDE_COUNT; side++) {
        if (entry->names[side][0] != '\0') {
            want(set, entry->names[side]);
        }
    }
}

static bool any_answered(const struct watched_set *set) {
    for (uint32_t i = 0; i < set->state.member_count; i++) {
        if (set->state.members[i].answers) {
            return true;
        }
    }
    return false;
}

static void line_up(struct watched_set *set) {
    for (struct watched_link *link = set->links; link != NULL; link = link->next) {
        link->is_wanted = false;
    }
    for (uint32_t i = 0; i < set->state.member_count; i++) {
        const struct set_member *member = &set->state.members[i];
        if (member->answers) {
            want(set, address_book_address(&set->book, member->config.host));
        } else {
            want_all_names(set, member->config.host);
        }
    }
    /* Also when every member is silent: the set may have moved to other hosts meanwhile. */
    for (uint32_t i = 0; i < set->seeds.count && !any_answered(set); i++) {
        want_all_names(set, set->seeds.hosts[i]);
    }
    struct watched_link **at = &set->links;
    while (*at != NULL) {
        struct watched_link *link = *at;
        if (link->is_wanted) {
            at = &link->next;
            continue;
        }
        *at = link->next;
        mongo_link_destroy(link->link);
        free(link);
    }
}

/* --- the end of a round --- */

static void plan_next(struct watched_set *set, bool at_once) {
    uint64_t interval_ms = set->spec.interval_ms;
    uint64_t jitter_ms = interval_ms / JITTER_DIVISOR;
    uint64_t next_ms =
        set->start_loop_ms +
        entropy_between(set->watch->entropy, interval_ms - jitter_ms, interval_ms + jitter_ms);
    uv_update_time(set->watch->loop);
    uint64_t now_ms = uv_now(set->watch->loop);
    uint64_t wait_ms = next_ms > now_ms && !at_once ? next_ms - now_ms : 1;
    (void)uv_timer_start(&set->timer, mongo_round_on_timer, wait_ms, 0);
}

static enum probe_result_code judge_region(const struct watched_set *set, uint32_t region) {
    bool active = region == set->active;
    if (!set->state.is_known) {
        return mongo_region_judge_unread(set, region);
    }
    return spec_promotes(&set->spec)
               ? mongo_region_judge(&set->state, region, active, set->start_ms)
               : mongo_region_judge_unsteered(&set->state, active, set->start_ms);
}

static void tell_results(struct watched_set *set) {
    struct probe_mongo *watch = set->watch;
    struct probe_result result = {.start_index = set->start_index,
                                  .start_ms = set->start_ms,
                                  .finish_ms = mongo_watch_now(set)};
    for (uint32_t r = 0; r < set->state.region_count; r++) {
        if (!mongo_region_is_judged(set, r)) {
            continue;
        }
        result.code = judge_region(set, r);
        if (watch->options.on_result != NULL) {
            watch->options.on_result(watch->options.context, set->service, r, &result);
        }
    }
}

/* The one that takes writes has changed, or there is none any more. */
static bool note_primary(struct watched_set *set, uint32_t primary) {
    const struct set_member *member = primary == NONE_INDEX ? NULL : &set->state.members[primary];
    const char *host = member == NULL ? "" : member->config.host;
    uint32_t region = member == NULL ? NONE_INDEX : member->region;
    bool changed = !text_equal(set->primary, host) || set->primary_region != region;
    if (!text_equal(set->primary, host)) {
        LOG_EVENT(MONGO_PRIMARY, LOG_TEXT("service", set->service_name), LOG_TEXT("host", host),
                  LOG_TEXT("region", region == NONE_INDEX ? "" : set->state.regions[region].name),
                  LOG_U64("term", member == NULL ? 0 : member->term));
    }
    if (primary != NONE_INDEX) {
        replica_set_note_primary(&set->state, primary);
    }
    (void)TEXT_COPY(set->primary, host);
    set->primary_region = region;
    return changed;
}

static void end_round(struct watched_set *set) {
    struct probe_mongo *watch = set->watch;
    uint32_t primary = replica_set_primary(&set->state, set->start_ms);
    bool members_changed = set->is_reconfigured;
    bool changed = note_primary(set, primary) || set->is_changed;
    set->is_open = false;
    plan_next(set, members_changed);
    mongo_canary_look(set, primary);
    mongo_rate_look(set, primary);
    watch->in_callback = true;
    if (changed && watch->options.on_change != NULL) {
        watch->options.on_change(watch->options.context, set->service);
    }
    /* Members that were found in this round have not been asked in it: the next one begins now. */
    if (!members_changed) {
        tell_results(set);
    }
    watch->in_callback = false;
}

static void finish_part(struct watched_set *set) {
    assert(set->pending_count > 0);
    if (--set->pending_count == 0) {
        end_round(set);
    }
}

/* --- what a member has said, under any of its names --- */

static bool leads_to(const struct watched_link *link, const char *host) {
    return strcasecmp(address_book_host(&link->set->book, link->address), host) == 0;
}

static enum contact contact_of(const struct watched_link *link) {
    switch (link->answer.result) {
    case MONGO_RESULT_OK:
        return set_answer_stranger(&link->answer, link->set->state.name) == NULL ? CONTACT_ANSWER
                                                                                 : CONTACT_MISFIT;
    case MONGO_RESULT_DNS:
        return CONTACT_NO_ADDRESS;
    case MONGO_RESULT_TIMEOUT:
    case MONGO_RESULT_TIMEOUT_CONNECT:
    case MONGO_RESULT_REFUSED:
    case MONGO_RESULT_SHUTTING_DOWN:
        return CONTACT_SILENCE;
    default:
        return probe_result_kind(mongo_region_code(link->answer.result)) == PROBE_KIND_VOID
                   ? CONTACT_OWN_FAULT
                   : CONTACT_MISFIT;
    }
}

/* A name in a horizon may lead to another member: `localhost`, or a port that all members share.
 * The name then has no address of its member. */
static void check_identity(struct watched_link *link) {
    const struct address_book *book = &link->set->book;
    const struct address_entry *entry = address_book_find(book, link->address);
    const char *me = link->answer.hello.me;
    if (link->contact == CONTACT_ANSWER && entry != NULL && me[0] != '\0' &&
        address_book_find(book, me) != entry) {
        link->contact = CONTACT_NO_ADDRESS;
        link->answer.result = MONGO_RESULT_DNS;
        (void)snprintf(link->why, sizeof link->why, "the name leads to another member, %.100s", me);
    }
}

/* An answer goes first, then a failure under the name that answered last: this node's settings may
 * never have fitted the other names. */
static uint32_t rank_of(const struct watched_link *link) {
    const struct address_entry *entry = address_book_find(&link->set->book, link->address);
    bool has_worked = entry != NULL && entry->choice.is_made &&
                      strcasecmp(entry->names[entry->choice.side], link->address) == 0;
    if (link->contact == CONTACT_ANSWER) {
        return CONTACT_ANSWER + 1;
    }
    return has_worked ? CONTACT_ANSWER : link->contact;
}

/* Among equals the member's own host wins: that way needs no load balancer. */
const struct watched_link *mongo_round_best_link(const struct watched_set *set, const char *host) {
    const struct watched_link *best = NULL;
    for (const struct watched_link *link = set->links; link != NULL; link = link->next) {
        if (!link->is_pending && leads_to(link, host) &&
            (best == NULL || rank_of(link) > rank_of(best) ||
             (rank_of(link) == rank_of(best) && strcasecmp(link->address, host) == 0))) {
            best = link;
        }
    }
    return best;
}

static bool is_pending(const struct watched_set *set, const char *host) {
    for (const struct watched_link *link = set->links; link != NULL; link = link->next) {
        if (link->is_pending && leads_to(link, host)) {
            return true;
        }
    }
    return false;
}

static void note_trouble(const struct watched_link *link, const char *host) {
    struct watched_set *set = link->set;
    const struct set_member *member = replica_set_find(&set->state, host);
    const char *trouble =
        member != NULL ? member->trouble : set_answer_trouble(&link->answer, set->state.name);
    if (!text_equal(link->trouble, trouble)) {
        LOG_EVENT(MONGO_MEMBER, LOG_TEXT("service", set->service_name),
                  LOG_TEXT("host", link->address), LOG_TEXT("trouble", trouble),
                  LOG_TEXT("why", trouble[0] == '\0' ? "" : link->why));
    }
    for (struct watched_link *each = set->links; each != NULL; each = each->next) {
        if (each == link || leads_to(each, host)) {
            (void)snprintf(each->trouble, sizeof each->trouble, "%s", trouble);
        }
    }
}

static void take_link(const struct watched_link *link, const char *host) {
    struct watched_set *set = link->set;
    bool was_known = set->state.is_known;
    uint64_t content = set->state.config.content;
    if (replica_set_take(&set->state, host, &link->answer)) {
        address_book_learn(&set->book, &set->state.config);
        set->is_changed = true;
        set->is_reconfigured |= !was_known || set->state.config.content != content;
    }
    if (link->contact == CONTACT_ANSWER) {
        address_book_choose(&set->book, link->address);
    }
    note_trouble(link, host);
}

/* A link has said all that it says in this round. An answer counts at once; a failure counts only
 * when the member has failed under all its names. */
static void finish_member(struct watched_link *link) {
    struct watched_set *set = link->set;
    char host[MONGO_HOST_SIZE];
    (void)TEXT_COPY(host, address_book_host(&set->book, link->address));
    link->is_pending = false;
    link->contact = contact_of(link);
    check_identity(link);
    const struct watched_link *best = mongo_round_best_link(set, host);
    assert(best != NULL);
    if (best->contact == CONTACT_ANSWER ? best == link : !is_pending(set, host)) {
        take_link(best, host);
    }
    finish_part(set);
}

/* --- the questions to one member --- */

static uint32_t time_left(const struct watched_set *set) {
    uint64_t spent_ms = mongo_watch_now(set) - set->start_ms;
    return spent_ms < set->spec.timeout_ms ? set->spec.timeout_ms - (uint32_t)spent_ms : 1;
}

static void send_admin_command(struct watched_link *link, const char *command,
                               mongo_reply_cb callback) {
    bson_t question = BSON_INITIALIZER;
    BSON_APPEND_INT32(&question, command, 1);
    mongo_link_ask(link->link, "admin", &question, MONGO_REPEATABLE, time_left(link->set), callback,
                   link);
    bson_destroy(&question);
}

static bool is_refusal(enum mongo_result result) {
    return result == MONGO_RESULT_SERVER || result == MONGO_RESULT_AUTH;
}

static void on_oplog(void *context, const struct mongo_reply *reply) {
    struct watched_link *link = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    link->set->state.oplog_start_s =
        reply->document == NULL ? 0 : mongo_read_oplog_start(reply->document);
    finish_member(link);
}

/* {find: "oplog.rs", sort: {$natural: 1}, limit: 1, projection: {ts: 1}}: its first entry. */
static void ask_oplog(struct watched_link *link) {
    bson_t question = BSON_INITIALIZER;
    bson_t inner;
    BSON_APPEND_UTF8(&question, "find", "oplog.rs");
    BSON_APPEND_DOCUMENT_BEGIN(&question, "sort", &inner);
    BSON_APPEND_INT32(&inner, "$natural", 1);
    bson_append_document_end(&question, &inner);
    BSON_APPEND_DOCUMENT_BEGIN(&question, "projection", &inner);
    BSON_APPEND_INT32(&inner, "ts", 1);
    bson_append_document_end(&question, &inner);
    BSON_APPEND_INT32(&question, "limit", 1);
    BSON_APPEND_BOOL(&question, "singleBatch", true);
    link->set->oplog_ms = link->set->start_ms;
    mongo_link_ask(link->link, "local", &question, MONGO_REPEATABLE, time_left(link->set), on_oplog,
                   link);
    bson_destroy(&question);
}

static void after_config(struct watched_link *link) {
    const struct watched_set *set = link->set;
    bool due = set->oplog_ms == 0 || set->start_ms - set->oplog_ms >= PROBE_MONGO_OPLOG_MS;
    if (link->answer.hello.writable && due) {
        ask_oplog(link);
    } else {
        finish_member(link);
    }
}

static void on_default_concern(void *context, const struct mongo_reply *reply) {
    struct watched_link *link = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK) {
        link->set->state.default_w = mongo_read_default_w(reply->document);
    }
    after_config(link);
}

static bool knows_default_concern(const struct mongo_hello *hello) {
    return (hello->writable || hello->secondary) &&
           mongo_version_of_wire(hello->wire_version) >= DEFAULT_CONCERN_FIRST_VERSION;
}

static void on_config(void *context, const struct mongo_reply *reply) {
    struct watched_link *link = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK) {
        /* A config that is ahead of the other replies is read again in the next round. */
        link->answer.has_config =
            mongo_read_config(reply->document, link->set->spec.region_tag, &link->answer.config) &&
            !set_answer_config_is_ahead(&link->answer);
    } else if (reply->result == MONGO_RESULT_AUTH) {
        link->answer.status_result = MONGO_RESULT_AUTH; /* it may see less than it must */
    }
    if (link->answer.has_config && knows_default_concern(&link->answer.hello)) {
        send_admin_command(link, "getDefaultRWConcern", on_default_concern);
    } else {
        after_config(link);
    }
}

/* By what the member says of itself, the known config may be another than its own. */
static bool wants_config(const struct watched_link *link) {
    const struct replica_set *state = &link->set->state;
    const struct mongo_status *status = &link->answer.status;
    if (!state->is_known || link->set->start_ms - state->config_ms >= PROBE_MONGO_CONFIG_MS) {
        return true;
    }
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct mongo_status_member *self = &status->members[i];
        if (self->self) {
            return self->config_version != state->config.version ||
                   self->config_term != state->config.term;
        }
    }
    return true;
}

static void on_status(void *context, const struct mongo_reply *reply) {
    struct watched_link *link = context;
    struct set_answer *answer = &link->answer;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    (void)TEXT_COPY(link->why, reply->detail);
    answer->status_result = reply->result;
    answer->status_code = reply->server_code;
    if (reply->result == MONGO_RESULT_OK) {
        mongo_read_status(reply->document, &answer->status);
        if (wants_config(link)) {
            send_admin_command(link, "replSetGetConfig", on_config);
        } else {
            after_config(link);
        }
        return;
    }
    if (!is_refusal(reply->result)) {
        answer->result = reply->result; /* it hung, or went away, in the middle */
    }
    finish_member(link);
}

static void on_hello(void *context, const struct mongo_reply *reply) {
    struct watched_link *link = context;
    struct set_answer *answer = &link->answer;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_SERVER && reply->server_code == CODE_COMMAND_NOT_FOUND &&
        !link->is_legacy) {
        link->is_legacy = true;
        send_admin_command(link, "isMaster", on_hello);
        return;
    }
    answer->result = reply->result;
    (void)TEXT_COPY(link->why, reply->detail);
    if (reply->result != MONGO_RESULT_OK) {
        link->is_legacy = false; /* it may come back as a newer version */
        finish_member(link);
        return;
    }
    if (set_answer_take_hello(answer, reply->document, reply->is_anonymous)) {
        send_admin_command(link, "replSetGetStatus", on_status);
    } else {
        finish_member(link);
    }
}

/* --- the beginning --- */

static void ask_members(struct watched_set *set) {
    if (!any_answered(set)) {
        roster_add_to_seeds(&set->roster, &set->seeds);
        roster_add_to_book(&set->roster, &set->book);
        (void)TEXT_COPY(set->state.name, set->seeds.set_name);
        (void)TEXT_COPY(set->target.auth_source, set->seeds.auth_source);
    }
    line_up(set);
    for (struct watched_link *link = set->links; link != NULL; link = link->next) {
        memset(&link->answer, 0, sizeof link->answer);
        link->answer.asked_ms = set->start_ms;
        link->is_pending = true;
        set->pending_count++;
    }
    /* An answer may come from inside the question (no memory): count first, then ask; and the round
     * holds one part itself until all are asked. */
    for (struct watched_link *link = set->links; link != NULL; link = link->next) {
        send_admin_command(link, link->is_legacy ? "isMaster" : "hello", on_hello);
    }
    finish_part(set);
}

static void on_seeds(void *context, const struct mongo_reply *reply) {
    struct watched_set *set = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    if (reply->result == MONGO_RESULT_OK) {
        mongo_read_seeds(reply->document, &set->seeds);
    } else {
        LOG_EVENT(MONGO_MEMBER, LOG_TEXT("service", set->service_name), LOG_TEXT("host", ""),
                  LOG_TEXT("trouble", mongo_result_text(reply->result)));
    }
    ask_members(set);
}

void mongo_round_on_timer(uv_timer_t *timer) {
    struct watched_set *set = timer->data;
    struct probe_mongo *watch = set->watch;
    assert(!set->is_open);
    /* Asked before anything leaves: all that the round finds is younger than this index. */
    set->start_index = watch->options.applied_index(watch->options.context);
    set->start_ms = mongo_watch_now(set);
    uv_update_time(watch->loop);
    set->start_loop_ms = uv_now(watch->loop);
    set->is_open = true;
    set->is_changed = set->is_reconfigured = false;
    set->pending_count = 1;
    bool stale = !any_answered(set) && set->start_ms - set->seeds_ms >= PROBE_MONGO_CONFIG_MS;
    if (set->seeds.count > 0 && !stale) {
        ask_members(set);
        return;
    }
    set->seeds_ms = set->start_ms;
    if (set->seed_link == NULL) {
        set->seed_link = mongo_watch_open(set, "");
    }
    if (set->seed_link == NULL) {
        ask_members(set);
        return;
    }
    mongo_link_look_up(set->seed_link, set->spec.timeout_ms, on_seeds, set);
}

void mongo_round_close(struct watched_set *set) {
    while (set->links != NULL) {
        struct watched_link *link = set->links;
        set->links = link->next;
        mongo_link_destroy(link->link);
        free(link);
    }
    mongo_link_destroy(set->seed_link);
    set->seed_link = NULL;
    set->is_open = false;
}
