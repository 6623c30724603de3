/* The members of played_set.h: how each answers the driver's commands. */
#include "played_set.h"

struct mongo_link {
    struct mongo_client *client;
    char host[MONGO_HOST_SIZE];
};

struct mongo_client played;

struct mongo_link *mongo_link_create(struct mongo_client *client,
                                     const struct mongo_target *target) {
    struct mongo_link *link = calloc(1, sizeof *link);
    assert_non_null(link);
    link->client = client;
    (void)TEXT_COPY(link->host, target->host);
    return link;
}

void mongo_link_destroy(struct mongo_link *link) {
    free(link);
}

static void answer(mongo_reply_cb callback, void *context, enum mongo_result result, int32_t code,
                   const bson_t *document) {
    const struct mongo_reply reply = {
        .result = result, .server_code = code, .document = document, .detail = ""};
    callback(context, &reply);
}

void mongo_link_look_up(struct mongo_link *link, uint32_t timeout_ms, mongo_reply_cb callback,
                        void *context) {
    static const char *const names[2][VOTERS] = {{"m0:1", "m1:1", "m2:1"},
                                                 {"o0:1", "o1:1", "o2:1"}};
    const char *const *hosts = names[played.is_outside];
    bson_t *seeds = BCON_NEW("hosts", "[", BCON_UTF8(hosts[0]), BCON_UTF8(hosts[1]),
                             BCON_UTF8(hosts[2]), "]", "setName", BCON_UTF8("rs0"));
    (void)link;
    (void)timeout_ms;
    answer(callback, context, played.has_no_dns ? MONGO_RESULT_TIMEOUT : MONGO_RESULT_OK, 0, seeds);
    bson_destroy(seeds);
}

bson_t *config_of(const struct played *member) {
    bson_t *reply = bson_new();
    bson_t config;
    bson_t members;
    BSON_APPEND_DOCUMENT_BEGIN(reply, "config", &config);
    BSON_APPEND_UTF8(&config, "_id", "rs0");
    BSON_APPEND_INT64(&config, "version", member->version);
    if (member->config_term != NO_TERM) {
        BSON_APPEND_INT64(&config, "term", member->config_term);
    }
    BSON_APPEND_BOOL(&config, "writeConcernMajorityJournalDefault", !member->other);
    BSON_APPEND_ARRAY_BEGIN(&config, "members", &members);
    for (int32_t i = 0; i < (member->is_forced ? 1 : VOTERS); i++) {
        bson_t child;
        char text[16];
        (void)snprintf(text, sizeof text, "%d", i);
        BSON_APPEND_DOCUMENT_BEGIN(&members, text, &child);
        BSON_APPEND_INT32(&child, "_id", i);
        (void)snprintf(text, sizeof text, "m%d:1", i);
        BSON_APPEND_UTF8(&child, "host", text);
        if (played.is_outside) {
            text[0] = 'o';
            BCON_APPEND(&child, "horizons", "{", "outside", BCON_UTF8(text), "}");
        }
        bson_t tags;
        BSON_APPEND_DOCUMENT_BEGIN(&child, "tags", &tags);
        BSON_APPEND_UTF8(&tags, "region", i == 0 ? "west" : "east");
        if (played.fence != NULL) {
            BSON_APPEND_UTF8(&tags, "noctua", played.fence);
        }
        bson_append_document_end(&child, &tags);
        bson_append_document_end(&members, &child);
    }
    bson_append_array_end(&config, &members);
    bson_append_document_end(reply, &config);
    return reply;
}

static bson_t *hello_of(const struct played *member) {
    return BCON_NEW("setName", BCON_UTF8("rs0"), "setVersion", BCON_INT64(member->version),
                    "isWritablePrimary", BCON_BOOL(member->is_primary), "secondary",
                    BCON_BOOL(!member->is_primary && !member->rolls_back));
}

static bson_t *status_of(const struct played *member) {
    int32_t state = member->rolls_back ? 9 : member->is_primary ? 1 : 2;
    bson_t *status = BCON_NEW(
        "set", BCON_UTF8("rs0"), "myState", BCON_INT32(state), "term", BCON_INT64(member->term),
        "optimes", "{", "lastCommittedOpTime", "{", "ts", BCON_TIMESTAMP(100, member->committed),
        "t", BCON_INT64(member->committed_term), "}", "durableOpTime", "{", "ts",
        BCON_TIMESTAMP(100, member->durable), "t", BCON_INT64(member->committed_term), "}", "}");
    if (member->heard_version != 0) {
        BCON_APPEND(status, "members", "[", "{", "name", BCON_UTF8("m1:1"), "configVersion",
                    BCON_INT64(member->heard_version), "configTerm",
                    BCON_INT64(member->config_term), "optimeDurable", "{", "ts",
                    BCON_TIMESTAMP(100, member->heard_durable), "t",
                    BCON_INT64(member->committed_term), "}", "}", "]");
    }
    return status;
}

static bson_t *documents(void) {
    return played.written == NULL ? BCON_NEW("cursor", "{", "firstBatch", "[", "]", "}")
                                  : BCON_NEW("cursor", "{", "firstBatch", "[", "{", "eid",
                                             BCON_UTF8(played.written), "}", "]", "}");
}

static bson_t *oplog_end(const struct played *member) {
    return BCON_NEW("cursor", "{", "firstBatch", "[", "{", "t", BCON_INT64(member->oplog_term), "}",
                    "]", "}");
}

static bool has_text(const bson_t *command, const char *name, const char *text) {
    bson_iter_t iter;
    return bson_iter_init_find(&iter, command, name) && BSON_ITER_HOLDS_UTF8(&iter) &&
           text_equal(bson_iter_utf8(&iter, NULL), text);
}

static bson_t *reply_of(struct played *member, const bson_t *command) {
    bson_t *reply = bson_has_field(command, "hello")              ? hello_of(member)
                    : bson_has_field(command, "replSetGetStatus") ? status_of(member)
                    : has_text(command, "find", "oplog.rs")       ? oplog_end(member)
                    : bson_has_field(command, "find")             ? documents()
                                                                  : config_of(member);
    if (member->votes_in != 0 && !bson_has_field(command, "hello")) {
        member->term = member->votes_in;
        member->version = member->takes;
        member->votes_in = 0;
    }
    return reply;
}

void mongo_link_ask(struct mongo_link *link, const char *database, const bson_t *command,
                    enum mongo_manner manner, uint32_t timeout_ms, mongo_reply_cb callback,
                    void *context) {
    struct played *member = &link->client->members[link->host[1] - '0'];
    (void)database;
    (void)manner;
    (void)timeout_ms;
    bool reconfigures = bson_has_field(command, "replSetReconfig");
    bson_iter_t version;
    if (bson_iter_init(&version, command) &&
        bson_iter_find_descendant(&version, "replSetReconfig.version", &version)) {
        played.asked_version = bson_iter_as_int64(&version);
    }
    link->client->reconfigs += reconfigures;
    link->client->hellos = reconfigures ? 0 : link->client->hellos + 1;
    if (member->last_answers > 0 && played.reconfigs > 0) {
        if (reconfigures) {
            return;
        }
        member->silent = --member->last_answers == 0;
    }
    bson_iter_t iter;
    if (bson_iter_init_find(&iter, command, "replSetFreeze") && bson_iter_as_int64(&iter) == 0) {
        played.thaws |= 1u << (member - played.members);
    }
    if (played.is_outside && link->host[0] != 'o') {
        answer(callback, context, MONGO_RESULT_DNS, 0, NULL);
    } else if (member->silent) {
        answer(callback, context, MONGO_RESULT_TIMEOUT, 0, NULL);
    } else if (member->has_no_users) {
        assert_true(bson_has_field(command, "hello"));
        bson_t *hello = hello_of(member);
        callback(context,
                 &(struct mongo_reply){.document = hello, .detail = "", .is_anonymous = true});
        bson_destroy(hello);
    } else if (member->is_loading && has_text(command, "find", "system.replset")) {
        bson_t *found = member->is_empty ? documents() : oplog_end(member);
        answer(callback, context, MONGO_RESULT_OK, 0, found);
        bson_destroy(found);
    } else if (member->is_loading && !bson_has_field(command, "hello")) {
        answer(callback, context, MONGO_RESULT_SERVER, bson_has_field(command, "find") ? 13436 : 94,
               NULL);
    } else if (member->tells_no_status && bson_has_field(command, "replSetGetStatus")) {
        answer(callback, context, MONGO_RESULT_SERVER, 13, NULL);
    } else {
        bson_t *reply = reply_of(member, command);
        answer(callback, context, MONGO_RESULT_OK, 0, reply);
        bson_destroy(reply);
    }
}

void on_done(void *context) {
    *(bool *)context = true;
}

int64_t found(struct error *ret_why) {
    struct mongo_scan scan = {0};
    struct database_target target = {.set = {.timeout_ms = 1000}};
    bool is_done = false;
    bson_iter_t iter;
    scan_begin(&scan, &clock_system, &played, &target, "", on_done, &is_done);
    assert_true(is_done);
    const bson_t *config = scan_config(&scan, ret_why);
    int64_t version = config != NULL && bson_iter_init_find(&iter, config, "version")
                          ? bson_iter_as_int64(&iter)
                          : 0;
    scan_end(&scan);
    return version;
}

void play(int64_t term, int64_t version, int64_t config_term) {
    for (uint32_t i = 0; i < ARRAY_LENGTH(played.members); i++) {
        played.members[i] =
            (struct played){.term = term, .version = version, .config_term = config_term};
    }
}

void open_driver(uv_loop_t *loop, struct driver **ret_driver) {
    assert_int_equal(uv_loop_init(loop), 0);
    const struct mongo_driver_options options = {
        .loop = loop, .clock = &clock_system, .client = &played, .cluster = "prod", .secrets = ""};
    *ret_driver = mongo_driver_create(&options);
}

void run_and_close(uv_loop_t *loop, struct driver *driver) {
    (void)uv_run(loop, UV_RUN_DEFAULT);
    driver_close(driver, NULL, NULL);
    (void)uv_run(loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(loop), 0);
}

struct database_target the_set(void) {
    struct database_target target = {
        .set = {.timeout_ms = 1000}, .regions = {"west", "east"}, .region_count = 2, .to = 0};
    (void)TEXT_COPY(target.set.region_tag, "region");
    return target;
}
