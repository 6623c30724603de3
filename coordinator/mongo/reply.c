/* Reads the replies of MongoDB servers into structures (see mongo/reply.h). */
#include "mongo/reply.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "core/execution.h"
#include "mongo/field.h"
#include "mongo/result.h"

#define INDEX_MAX (UINT64_C(1) << 53) /* what a report can carry */

/* replSetGetStatus, myState and members[].state (MongoDB, "Replica Set Member States"). */
static enum mongo_state state_of(const bson_t *document, const char *path) {
    static const enum mongo_state states[] = {MONGO_STARTUP,    MONGO_PRIMARY, MONGO_SECONDARY,
                                              MONGO_RECOVERING, MONGO_UNKNOWN, MONGO_STARTUP2,
                                              MONGO_UNKNOWN,    MONGO_ARBITER, MONGO_DOWN,
                                              MONGO_ROLLBACK,   MONGO_REMOVED};
    uint64_t number;
    return field_number(document, path, ARRAY_LENGTH(states) - 1, &number) ? states[number]
                                                                           : MONGO_UNKNOWN;
}

uint32_t mongo_version_of_wire(uint32_t wire_version) {
    /* MongoDB, "wire version" of each release. */
    static const struct {
        uint32_t wire, version;
    } rows[] = {{6, 306},  {7, 400},  {8, 402},  {9, 404},  {13, 500}, {14, 501}, {15, 502},
                {16, 503}, {17, 600}, {18, 601}, {19, 602}, {20, 603}, {21, 700}, {22, 701},
                {23, 702}, {24, 703}, {25, 800}, {26, 801}, {27, 802}, {28, 803}};
    uint32_t version = 0;
    for (size_t i = 0; i < ARRAY_LENGTH(rows) && rows[i].wire <= wire_version; i++) {
        version = rows[i].version;
    }
    return version;
}

/* Appends the texts in an array or document to the `count` hosts that `hosts` has already, up to
 * `max` in all. Returns the new count. */
static uint32_t read_hosts(const bson_t *reply, const char *path, char hosts[][MONGO_HOST_SIZE],
                           uint32_t count, uint32_t max) {
    bson_t array;
    bson_iter_t iter;
    if (!field_inner(reply, path, &array) || !bson_iter_init(&iter, &array)) {
        return count;
    }
    while (count < max && bson_iter_next(&iter)) {
        if (BSON_ITER_HOLDS_UTF8(&iter)) {
            field_copy_text(&iter, hosts[count++], MONGO_HOST_SIZE);
        }
    }
    return count;
}

/* The lower half of electionId is the term (repl/replication_coordinator_impl.cpp). */
static uint64_t term_of_election(const bson_t *reply) {
    bson_iter_t iter;
    uint64_t term = 0;
    if (!bson_iter_init_find(&iter, reply, "electionId") || !BSON_ITER_HOLDS_OID(&iter)) {
        return 0;
    }
    const bson_oid_t *id = bson_iter_oid(&iter);
    for (int i = 4; i < 12; i++) {
        term = term << 8 | id->bytes[i];
    }
    return term <= INDEX_MAX ? term : 0;
}

void mongo_read_hello(const bson_t *reply, struct mongo_hello *ret) {
    uint64_t changes = 0;
    char message[MONGO_TROUBLE_SIZE];
    memset(ret, 0, sizeof *ret);
    ret->writable = field_true(reply, "isWritablePrimary") || field_true(reply, "ismaster");
    ret->secondary = field_true(reply, "secondary");
    ret->arbiter = field_true(reply, "arbiterOnly");
    field_text(reply, "setName", ret->set_name, sizeof ret->set_name);
    field_text(reply, "me", ret->me, sizeof ret->me);
    ret->wire_version = field_u32(reply, "maxWireVersion", 10000, 0);
    ret->election_term = term_of_election(reply);
    field_text(reply, "msg", message, sizeof message);
    ret->is_mongos = text_equal(message, "isdbgrid");
    (void)field_number(reply, "setVersion", INDEX_MAX, &ret->config_version);
    (void)field_number(reply, "topologyVersion.counter", INDEX_MAX, &changes);
    ret->never_had_config = field_true(reply, "isreplicaset") && changes == 0 &&
                            mongo_version_of_wire(ret->wire_version) >= MONGO_TERM_FIRST_VERSION;
    ret->passives_from = read_hosts(reply, "hosts", ret->hosts, 0, MONGO_SET_MEMBER_MAX);
    ret->passives_to =
        read_hosts(reply, "passives", ret->hosts, ret->passives_from, MONGO_SET_MEMBER_MAX);
    ret->host_count =
        read_hosts(reply, "arbiters", ret->hosts, ret->passives_to, MONGO_SET_MEMBER_MAX);
}

/* {ts, t} of protocol version 1. A member that is down shows ts 0 and t -1. */
static void read_optime(const bson_t *document, const char *path, struct mongo_optime *ret) {
    bson_t optime;
    bson_iter_t iter;
    memset(ret, 0, sizeof *ret);
    if (!field_inner(document, path, &optime) || !bson_iter_init_find(&iter, &optime, "ts") ||
        !BSON_ITER_HOLDS_TIMESTAMP(&iter)) {
        return;
    }
    struct mongo_optime found = {0};
    bson_iter_timestamp(&iter, &found.seconds, &found.count);
    if (found.seconds != 0 && field_number(&optime, "t", INDEX_MAX, &found.term)) {
        *ret = found;
    }
}

static void read_status_member(const bson_t *from, uint64_t date_ms,
                               struct mongo_status_member *ret) {
    double health = 0;
    memset(ret, 0, sizeof *ret);
    ret->id = field_u32(from, "_id", UINT32_MAX - 1, NONE_INDEX);
    field_text(from, "name", ret->host, sizeof ret->host);
    ret->state = state_of(from, "state");
    ret->self = field_true(from, "self");
    ret->healthy = field_real(from, "health", &health) && health > 0;
    read_optime(from, "optime", &ret->optime);
    read_optime(from, "optimeDurable", &ret->durable);
    ret->optime.wall_ms =
        ret->optime.seconds == 0 ? 0 : field_date(from, "lastAppliedWallTime"); /* 5.0 */
    (void)field_number(from, "configVersion", INDEX_MAX, &ret->config_version);
    (void)field_number(from, "configTerm", INDEX_MAX, &ret->config_term);
    field_text(from, "syncSourceHost", ret->sync_source, sizeof ret->sync_source);
    if (ret->sync_source[0] == '\0') {
        field_text(from, "syncingTo", ret->sync_source, sizeof ret->sync_source); /* 3.6 */
    }
    /* The sender learns another member's optime from the answer to a heartbeat, so the optime is as
     * old as that heartbeat. */
    uint64_t heard_ms = field_date(from, "lastHeartbeat");
    bool known = heard_ms != 0 && heard_ms <= date_ms && date_ms - heard_ms < MONGO_AGE_NEVER;
    ret->heard_age_ms = ret->self ? 0 : known ? (uint32_t)(date_ms - heard_ms) : MONGO_AGE_NEVER;
}

void mongo_read_status(const bson_t *reply, struct mongo_status *ret) {
    bson_t members;
    bson_iter_t iter;
    memset(ret, 0, sizeof *ret);
    field_text(reply, "set", ret->set_name, sizeof ret->set_name);
    ret->my_state = state_of(reply, "myState");
    (void)field_number(reply, "term", INDEX_MAX, &ret->term);
    read_optime(reply, "optimes.lastCommittedOpTime", &ret->committed);
    read_optime(reply, "optimes.durableOpTime", &ret->durable);
    ret->voter_count = field_u32(reply, "votingMembersCount", MONGO_SET_MEMBER_MAX, 0);
    uint64_t date_ms = field_date(reply, "date");
    if (!field_inner(reply, "members", &members) || !bson_iter_init(&iter, &members)) {
        return;
    }
    while (bson_iter_next(&iter) && ret->member_count < MONGO_SET_MEMBER_MAX) {
        bson_t member;
        if (field_document(&iter, &member)) {
            read_status_member(&member, date_ms, &ret->members[ret->member_count++]);
        }
    }
    for (uint32_t i = 0; i < ret->member_count; i++) {
        struct mongo_status_member *self = &ret->members[i];
        if (self->self && self->optime.seconds != 0 && self->optime.wall_ms == 0) {
            self->optime.wall_ms = field_date(reply, "optimes.lastAppliedWallTime"); /* 4.2 */
        }
    }
}

bool mongo_status_has_config(const struct mongo_status *status, const struct mongo_config *config) {
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct mongo_status_member *self = &status->members[i];
        if (self->self) {
            return self->config_version == config->version && self->config_term == config->term;
        }
    }
    return false;
}

bool mongo_member_has_name(const struct mongo_config_member *member, const char *name) {
    bool has = strcasecmp(member->host, name) == 0;
    for (uint32_t i = 0; i < MONGO_HORIZON_MAX; i++) {
        has = has || strcasecmp(member->horizons[i], name) == 0;
    }
    return has && name[0] != '\0';
}

bool mongo_read_config_member(const bson_t *from, const char *tag,
                              struct mongo_config_member *ret) {
    uint64_t number = 0;
    double priority = 1;
    bson_t tags;
    memset(ret, 0, sizeof *ret);
    field_text(from, "host", ret->host, sizeof ret->host);
    if (!field_number(from, "_id", UINT32_MAX - 1, &number) || ret->host[0] == '\0') {
        return false;
    }
    ret->id = (uint32_t)number;
    /* {horizons: {NAME: "host:port"}} exists from 4.2 on. The server sorts them by NAME. */
    (void)read_hosts(from, "horizons", ret->horizons, 0, MONGO_HORIZON_MAX);
    (void)field_real(from, "priority", &priority);
    ret->priority_milli = priority <= 0      ? 0
                          : priority >= 1000 ? 1000000
                                             : (uint32_t)(priority * 1000);
    /* 0.0001 is electable, too. */
    ret->priority_milli = priority > 0 && ret->priority_milli == 0 ? 1 : ret->priority_milli;
    ret->votes = field_u32(from, "votes", 1, 1) == 1;
    ret->hidden = field_true(from, "hidden");
    ret->arbiter = field_true(from, "arbiterOnly");
    uint32_t old_delay_s = field_u32(from, "slaveDelay", UINT32_MAX, 0); /* before 5.0 */
    ret->delay_s = field_u32(from, "secondaryDelaySecs", UINT32_MAX, old_delay_s);
    /* A tag's name may have dots, so it can't be part of a path. */
    if (field_inner(from, "tags", &tags)) {
        bson_iter_t iter;
        if (bson_iter_init_find(&iter, &tags, tag) && BSON_ITER_HOLDS_UTF8(&iter)) {
            field_copy_text(&iter, ret->tag, sizeof ret->tag);
        }
        ret->kept_out = bson_iter_init_find(&iter, &tags, MONGO_WAS_TAG);
    }
    return true;
}

/* Returns the epoch in the member's fence tag, whichever Noctua group wrote the tag. Returns 0 if
 * the member has no such tag. */
static uint64_t read_fence_epoch(const bson_t *member) {
    char text[FENCE_SIZE];
    struct fence fence;
    field_text(member, "tags." MONGO_FENCE_TAG, text, sizeof text);
    char *eid = strchr(text, '/');
    text[strcspn(text, ")")] = '\0'; /* void(group/eid) */
    return eid != NULL && eid_parse(eid + 1, &fence) && fence.epoch <= INDEX_MAX ? fence.epoch : 0;
}

static uint32_t read_w(const bson_t *document, const char *path, char ret_mode[NAME_SIZE]) {
    uint64_t number = 0;
    field_text(document, path, ret_mode, NAME_SIZE);
    if (field_number(document, path, MONGO_SET_MEMBER_MAX, &number)) {
        return (uint32_t)number;
    }
    return ret_mode[0] == '\0' || text_equal(ret_mode, "majority") ? 0 : MONGO_W_BY_TAGS;
}

/* Returns how many different values the members outside the region of the member `lost` have for
 * the tag. A member whose region is unknown counts as a region of its own. */
static uint32_t count_tag_values(const struct mongo_config *config, const bson_t *members,
                                 const char *tag, uint32_t lost) {
    const char *values[MONGO_SET_MEMBER_MAX];
    const char *region = config->members[lost].tag;
    uint32_t count = 0;
    bson_iter_t iter, value;
    bson_t member, tags;
    (void)bson_iter_init(&iter, members);
    for (uint32_t i = 0; i < config->member_count && bson_iter_next(&iter); i++) {
        if (i == lost || (region[0] != '\0' && text_equal(config->members[i].tag, region)) ||
            !field_document(&iter, &member) || !field_inner(&member, "tags", &tags) ||
            !bson_iter_init_find(&value, &tags, tag) || !BSON_ITER_HOLDS_UTF8(&value)) {
            continue;
        }
        bool is_new = true;
        values[count] = bson_iter_utf8(&value, NULL);
        for (uint32_t k = 0; k < count; k++) {
            is_new = is_new && !text_equal(values[k], values[count]);
        }
        count += is_new;
    }
    return count;
}

/* A custom mode such as {dc: 2} demands that members with two different values of the tag `dc`
 * acknowledge a write. */
static void read_modes(const bson_t *config, const bson_t *members, struct mongo_config *ret) {
    bson_t modes, demands;
    bson_iter_t mode, demand;
    if (!field_inner(config, "settings.getLastErrorModes", &modes) ||
        !bson_iter_init(&mode, &modes)) {
        return;
    }
    for (uint32_t m = 0; m < MONGO_MODE_MAX && bson_iter_next(&mode); m++) {
        (void)TEXT_COPY(ret->modes[m].name, bson_iter_key(&mode));
        bool is_read = field_document(&mode, &demands) && bson_iter_init(&demand, &demands);
        for (uint32_t d = 0; is_read && d < MONGO_MODE_MAX && bson_iter_next(&demand); d++) {
            for (uint32_t i = 0; i < ret->member_count; i++) {
                int64_t left = count_tag_values(ret, members, bson_iter_key(&demand), i);
                ret->modes[m].needs |= (uint64_t)(left < bson_iter_as_int64(&demand)) << i;
            }
        }
    }
}

static uint64_t hash_bytes(uint64_t hash, const uint8_t *bytes, uint32_t from, uint32_t to) {
    for (uint32_t i = from; i < to; i++) {
        hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

/* Hashes the config's bytes with FNV-1a, except for the field `term` and the leading length, which
 * depends on that field. Hashing a copy without the term would be simpler, but libbson ends the
 * process when it copies a malformed document. */
static uint64_t read_content(const bson_t *config) {
    const uint8_t *bytes = bson_get_data(config);
    uint32_t term = config->len;
    uint32_t behind = config->len;
    bson_iter_t iter;
    if (bson_iter_init_find(&iter, config, "term")) {
        term = bson_iter_offset(&iter);
        behind = bson_iter_next(&iter) ? bson_iter_offset(&iter) : config->len - 1;
    }
    uint64_t hash = hash_bytes(UINT64_C(0xcbf29ce484222325), bytes, sizeof(uint32_t), term);
    return hash_bytes(hash, bytes, behind, config->len);
}

bool mongo_read_config(const bson_t *reply, const char *tag, struct mongo_config *ret) {
    bson_t config;
    bson_t members;
    bson_iter_t iter;
    memset(ret, 0, sizeof *ret);
    if (!field_inner(reply, "config", &config) ||
        !field_number(&config, "version", INDEX_MAX, &ret->version) || ret->version == 0 ||
        !field_inner(&config, "members", &members) || !bson_iter_init(&iter, &members)) {
        ret->version = 0;
        return false;
    }
    field_text(&config, "_id", ret->set_name, sizeof ret->set_name);
    (void)field_number(&config, "term", INDEX_MAX, &ret->term); /* -1: forced */
    ret->content = read_content(&config);
    ret->default_w = read_w(&config, "settings.getLastErrorDefaults.w", ret->default_mode);
    ret->election_timeout_ms = field_u32(&config, "settings.electionTimeoutMillis", UINT32_MAX, 0);
    ret->heartbeat_ms = field_u32(&config, "settings.heartbeatIntervalMillis", UINT32_MAX, 0);
    while (bson_iter_next(&iter) && ret->member_count < MONGO_SET_MEMBER_MAX) {
        bson_t member;
        if (field_document(&iter, &member) &&
            mongo_read_config_member(&member, tag, &ret->members[ret->member_count])) {
            uint64_t epoch = read_fence_epoch(&member);
            ret->fence_epoch = epoch > ret->fence_epoch ? epoch : ret->fence_epoch;
            ret->member_count++;
        }
    }
    if (ret->member_count == 0) {
        memset(ret, 0, sizeof *ret);
        return false;
    }
    read_modes(&config, &members, ret);
    return true;
}

/* Returns the stable word for the server's error code at `path`. */
static const char *write_trouble(const bson_t *reply, const char *path) {
    uint32_t code = field_u32(reply, path, UINT32_MAX, 0);
    if (mongo_code_is_state_change(code)) {
        return "not_primary";
    }
    return code == 13 ? "auth" : code == 64 || code == 50 ? "wtimeout" : "write_error";
}

/* `ok: 1` alone proves nothing: a stale primary that wakes up sends it with `n: 0` and
 * writeErrors. */
bool mongo_read_write(const bson_t *reply, const char **ret_trouble) {
    bson_t inner;
    if (!field_true(reply, "ok")) {
        *ret_trouble = write_trouble(reply, "code");
    } else if (field_inner(reply, "writeErrors", &inner)) {
        *ret_trouble = write_trouble(reply, "writeErrors.0.code");
    } else if (field_inner(reply, "writeConcernError", &inner)) {
        *ret_trouble = write_trouble(&inner, "code");
    } else {
        *ret_trouble = field_u32(reply, "n", UINT32_MAX, 0) == 1 ? "" : "write_error";
    }
    return text_equal(*ret_trouble, "");
}

uint32_t mongo_read_oplog_start(const bson_t *reply) {
    bson_iter_t iter;
    uint32_t seconds = 0;
    uint32_t count = 0;
    if (field_find(reply, "cursor.firstBatch.0.ts", &iter) && BSON_ITER_HOLDS_TIMESTAMP(&iter)) {
        bson_iter_timestamp(&iter, &seconds, &count);
    }
    return seconds;
}

/* An unreadable term must not be reported as 0 ("before any election"), because that answer allows
 * a member to be readmitted. */
bool mongo_read_oplog_term(const bson_t *reply, uint64_t *ret_term) {
    bson_t batch;
    bson_t entry;
    bson_iter_t iter;
    double term = 0;
    *ret_term = 0;
    if (!field_inner(reply, "cursor.firstBatch", &batch)) {
        return false;
    }
    if (bson_empty(&batch)) {
        return true;
    }
    if (!field_inner(&batch, "0", &entry)) {
        return false;
    }
    return !bson_iter_init_find(&iter, &entry, "t") ||
           field_number(&entry, "t", INDEX_MAX, ret_term) ||
           (field_real(&entry, "t", &term) && term < 0);
}

bool mongo_read_none(const bson_t *reply) {
    bson_t batch;
    return field_inner(reply, "cursor.firstBatch", &batch) && bson_empty(&batch);
}

bool mongo_read_writes(const bson_t *reply, uint64_t *ret_count) {
    uint64_t inserts = 0;
    uint64_t updates = 0;
    uint64_t deletes = 0;
    if (!field_number(reply, "opcounters.insert", INDEX_MAX, &inserts) ||
        !field_number(reply, "opcounters.update", INDEX_MAX, &updates) ||
        !field_number(reply, "opcounters.delete", INDEX_MAX, &deletes)) {
        return false;
    }
    *ret_count = inserts + updates + deletes;
    return true;
}

enum mongo_concern mongo_read_concern(const bson_t *reply) {
    char source[MONGO_TROUBLE_SIZE];
    field_text(reply, "defaultWriteConcernSource", source, sizeof source);
    return text_equal(source, "global")     ? MONGO_CONCERN_SET
           : text_equal(source, "implicit") ? MONGO_CONCERN_UNSET
                                            : MONGO_CONCERN_UNKNOWN;
}

uint32_t mongo_read_default_w(const bson_t *reply, char ret_mode[NAME_SIZE]) {
    return read_w(reply, "defaultWriteConcern.w", ret_mode);
}

void mongo_read_seeds(const bson_t *reply, struct mongo_seeds *ret) {
    memset(ret, 0, sizeof *ret);
    field_text(reply, "setName", ret->set_name, sizeof ret->set_name);
    field_text(reply, "authSource", ret->auth_source, sizeof ret->auth_source);
    ret->count = read_hosts(reply, "hosts", ret->hosts, 0, MONGO_SET_MEMBER_MAX);
}
