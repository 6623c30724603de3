/* The replica set driver; driver/mongo.h explains its rules. This file starts and ends the
 * operations, sends requests that must not be repeated, and reads and changes the config with its
 * fence. Each operation first scans the set (scan.c). op.h lists the files that do the rest. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/allocate.h"
#include "core/mongo_count.h"
#include "op.h"

/* The timeout of replSetReconfig. MongoDB 4.4 answers ok only when a majority has the new config,
 * which takes one or two heartbeats of 2 s. Before that, the primary contacts every member, and a
 * hung member costs 32 to 64 s. A second request would start this wait again, so the timeout is
 * long. */
#define RECONFIG_TIMEOUT_MS 100000
/* Opening a connection to a member has this many blocking steps. Each step may last as long as the
 * timeout that the spec gives for the replica set. */
#define CONNECT_STEPS 2
/* A MongoDB server raises the version of a forced config that it receives. It adds at least
 * FORCE_JUMP_LEAST, and at most MONGO_FORCE_JUMP. */
#define FORCE_JUMP_LEAST 10000

/* --- the end of an operation --- */

/* Is called each time one of the driver's timers has finished closing. If the driver is being
 * closed and this was its last timer, frees the driver. */
static void count_closed_timer(struct mongo_driver *driver) {
    if (--driver->open_count == 0 && driver->closing) {
        driver_end_close(driver);
    }
}

static void on_kept_links_closed(uv_handle_t *handle) {
    count_closed_timer(handle->data);
}

static void on_timer_closed(uv_handle_t *handle) {
    struct mongo_op *op = handle->data;
    struct mongo_driver *driver = op->driver;
    free(op);
    count_closed_timer(driver);
}

/* Releases the operation's connections, and removes the operation from the driver's list. Call this
 * before the operation's callback, because that callback may close the driver. `op` itself is freed
 * later, when its timer has closed. */
static void release_op(struct mongo_op *op) {
    TAILQ_REMOVE(&op->driver->ops, op, link);
    assert(op->driver->closing || op->open_freezes == 0);
    if (!op->driver->closing) {
        scan_keep_links(&op->scan);
    }
    scan_end(&op->scan);
    mongo_link_destroy(op->sender);
    mongo_link_destroy(op->listener);
    op->sender = NULL;
    op->listener = NULL;
    uv_close((uv_handle_t *)&op->timer, on_timer_closed);
}

void mongo_op_answer(struct mongo_op *op, struct driver_sent *sent) {
    if (sent->reply == DRIVER_REPLY_ACCEPTED) {
        (void)snprintf(sent->change_id, sizeof sent->change_id, "version %" PRIu64, op->version);
    }
    sent->asked_step_down = op->election.asked_step_down;
    release_op(op);
    op->on_sent(op->context, sent);
}

void mongo_op_answer_sent(struct mongo_op *op, enum driver_reply reply, bool retry_later,
                          struct marked_text message) {
    struct driver_sent sent = {.reply = reply, .retry_later = retry_later};
    sent.message = message;
    mongo_op_answer(op, &sent);
}

void mongo_op_answer_error(struct mongo_op *op, const struct error *error) {
    if (op->kind == OP_SEND || op->kind == OP_ACT) {
        mongo_op_answer_sent(op, DRIVER_REPLY_NOT_SENT, false, error_marked(error));
        return;
    }
    release_op(op);
    if (op->kind == OP_READ) {
        op->on_read(op->context, error, NULL);
    } else {
        op->on_look(op->context, error, NULL);
    }
}

void mongo_op_answer_unavailable(struct mongo_op *op, const char *message) {
    struct error error;
    error_fill(&error, ERROR_UNAVAILABLE, "%-s", message);
    mongo_op_answer_error(op, &error);
}

void mongo_op_answer_look(struct mongo_op *op, bool holds, struct marked_text words) {
    struct database_seen seen = {.holds = holds};
    seen.words = words;
    release_op(op);
    op->on_look(op->context, NULL, &seen);
}

/* --- sending --- */

/* Tells from the result of a request whether the request took effect, was refused, was never sent,
 * or has an unknown outcome. */
static enum driver_reply classify_result(enum mongo_result result) {
    switch (result) {
    case MONGO_RESULT_OK:
        return DRIVER_REPLY_ACCEPTED;
    case MONGO_RESULT_SERVER:
        return DRIVER_REPLY_REFUSED;
    case MONGO_RESULT_TIMEOUT_CONNECT:
    case MONGO_RESULT_REFUSED:
    case MONGO_RESULT_DNS:
    case MONGO_RESULT_TLS:
    case MONGO_RESULT_AUTH:
    case MONGO_RESULT_CREDENTIALS:
    case MONGO_RESULT_KEY_ENCRYPTED:
    case MONGO_RESULT_BUSY:
        return DRIVER_REPLY_NOT_SENT;
    default:
        return DRIVER_REPLY_UNKNOWN;
    }
}

void mongo_op_on_command_reply(void *context, const struct mongo_reply *reply) {
    struct mongo_op *op = context;
    struct driver_sent sent = {.reply = classify_result(reply->result)};
    if (reply->result != MONGO_RESULT_CANCELLED) {
        mongo_refusal_explain(op->host, reply, &sent);
        mongo_op_answer(op, &sent);
    }
}

static void send_listener_hello(uv_timer_t *timer);

/* Handles the result of one `hello` request. While an operation waits for a member's reply, it
 * keeps sending `hello` on a second connection, to check that the member is alive. The spec's key
 * `fall` says how many of these checks in a row may go unanswered. When that number is reached, the
 * operation stops waiting, and ends with an unknown outcome. */
static void on_listener_reply(void *context, const struct mongo_reply *reply) {
    struct mongo_op *op = context;
    if (reply->result == MONGO_RESULT_CANCELLED) {
        return;
    }
    bool waited =
        reply->result == MONGO_RESULT_TIMEOUT || reply->result == MONGO_RESULT_TIMEOUT_CONNECT;
    bool is_silent =
        waited || reply->result == MONGO_RESULT_REFUSED || reply->result == MONGO_RESULT_RESET;
    op->silences = is_silent ? op->silences + 1 : 0;
    if (op->silences > 0 && op->silences >= op->target.set.fall) {
        struct marked_text message =
            marked_format("%-.120s got the request and doesn't answer any more (%-s)", op->host,
                          mongo_result_text(reply->result));
        mongo_op_answer_sent(op, DRIVER_REPLY_UNKNOWN, false, message);
        return;
    }
    (void)uv_timer_start(&op->timer, send_listener_hello, waited ? 0 : op->scan.target.timeout_ms,
                         0);
}

static void send_listener_hello(uv_timer_t *timer) {
    struct mongo_op *op = timer->data;
    assert(op->sender != NULL);
    op->listener = op->listener == NULL ? scan_open_link(&op->scan, op->host) : op->listener;
    scan_ask(&op->scan, op->listener, "admin", BCON_NEW("hello", BCON_INT32(1)), on_listener_reply,
             op);
}

void mongo_op_stop_listening(struct mongo_op *op) {
    (void)uv_timer_stop(&op->timer);
    mongo_link_destroy(op->listener);
    op->listener = NULL;
    op->silences = 0;
}

/* Nothing may be sent after op->deadline_ms. So it is already too late if opening a connection
 * could last until after that deadline. */
bool mongo_op_ends_too_late(struct mongo_op *op) {
    uint64_t now_ms = clock_boottime_ms(op->driver->options.clock);
    if (now_ms + CONNECT_STEPS * (uint64_t)op->scan.target.timeout_ms <= op->deadline_ms) {
        return false;
    }
    mongo_op_answer_sent(op, DRIVER_REPLY_NOT_SENT, false,
                         marked_format("too late to send: reading the set took too long"));
    return true;
}

void mongo_op_send_once(struct mongo_op *op, const char *host, const char *database,
                        const bson_t *command, uint32_t timeout_ms, mongo_reply_cb callback) {
    /* The request gets a new connection, because an earlier request may still be stuck in an
     * existing one. */
    (void)TEXT_COPY(op->host, host);
    mongo_link_destroy(op->sender);
    op->sender = scan_open_link(&op->scan, op->host);
    if (mongo_op_ends_too_late(op)) {
        return;
    }
    /* The member may need a long time to reply, for example because other members hang. So start a
     * timer that keeps sending `hello` to the member on a second connection (op->listener). If
     * those requests go unanswered, the member itself hangs, and the operation stops waiting. */
    (void)uv_timer_start(&op->timer, send_listener_hello, op->scan.target.timeout_ms, 0);
    mongo_link_ask(op->sender, database, command, MONGO_ONCE, timeout_ms, callback, op);
}

/* --- the fence and the config --- */

/* Sets ret->obstacle if the primary couldn't accept a new config now, so that no config is sent.
 *
 * From MongoDB 4.4 on, a primary accepts a new config only after a majority of the members has
 * copied its writes. That is impossible if both of these are true: no write of the primary's
 * election term has reached a majority yet, and too few members with data are alive to form a
 * majority. The primary would then keep each replSetReconfig waiting, even after Noctua has given
 * the request up. */
static void find_stalled_writes(const struct mongo_op *op, const struct scan_member *primary,
                                struct driver_reading *ret) {
    struct mongo_view view = mongo_op_view(op);
    struct mongo_count count = mongo_count(&view.facts, (struct mongo_premise){0});
    if (count.data_alive < count.data_need && !scan_commits_in_its_term(primary) &&
        mongo_version_of_wire(primary->answer.hello.wire_version) >= MONGO_TERM_FIRST_VERSION) {
        ret->obstacle = marked_format(
            "the set takes no new config until majority writes work again: %u of the %u "
            "members that they need can acknowledge",
            count.data_alive, count.data_need);
        ret->obstacle_is_temporary = true;
    }
}

/* Whether a readmission has restored the member's vote, but not yet its priority. In a set with an
 * arbiter, these two changes may need two configs (mongo_config_readmit).
 *
 * The first config already carries the step's fence, so the step would look finished. To prevent
 * that, the driver reports that the fence is not in sync until the set has the second config. The
 * executor reacts by asking the driver to write the same fence again, and the driver then sends the
 * second config. */
static bool lacks_second_config(const struct mongo_op *op, const struct driver_reading *reading) {
    struct fence fence;
    return op->target.change == DRIVER_SET_READMIT && reading->fence_present &&
           fence_parse(reading->fence, op->driver->cluster, &fence) && !fence.burnt &&
           mongo_config_owes_priority(&reading->state, op->target.hosts[0]);
}

/* Reads the config from the finished scan. Normally that is the config that a majority of the
 * voters has. A set that needs a forced config has lost its majority, so in that case the newest
 * config of any surviving member is read. */
static enum error_code read_config(const struct mongo_op *op, struct driver_reading *ret,
                                   struct error *error) {
    bool forces = op->target.change == DRIVER_SET_FORCE;
    bool committed = true;
    memset(ret, 0, sizeof *ret);
    const bson_t *config =
        forces ? scan_newest_config(&op->scan, &committed, error) : scan_config(&op->scan, error);
    if (config == NULL) {
        return error->code;
    }
    const struct scan_member *primary = scan_primary(&op->scan, &ret->database.primary_region);
    ret->sync = committed ? TARGET_INSYNC : TARGET_PENDING;
    (void)snprintf(ret->summary, sizeof ret->summary, "%.60s config %" PRIu64 ", primary %.120s",
                   op->scan.set.name, op->scan.set.config.version,
                   primary == NULL ? "none" : primary->host);
    if (forces) {
        ret->obstacle = mongo_op_find_obstacle_to_force(op);
        return mongo_config_split(config, ret, error);
    }
    ret->database.write_concern = primary == NULL ? MONGO_CONCERN_UNNEEDED : primary->concern;
    for (uint32_t i = 0; i < op->scan.set.member_count; i++) {
        ret->database.has_arbiter |= op->scan.set.members[i].config.arbiter;
    }
    ret->database.has_primary = primary != NULL;
    if (op->target.change == DRIVER_SET_READMIT) {
        mongo_op_find_obstacle_to_return(op, primary, ret);
    }
    if (op->kind == OP_READ && primary != NULL && marked_is_empty(&ret->obstacle)) {
        find_stalled_writes(op, primary, ret);
    }
    enum error_code code = mongo_config_split(config, ret, error);
    if (code == ERROR_OK && lacks_second_config(op, ret)) {
        ret->sync = TARGET_NOT_ASKED;
    }
    return code;
}

static void after_scan_to_read(struct mongo_op *op) {
    struct driver_reading reading;
    struct error error;
    if (read_config(op, &reading, &error) != ERROR_OK) {
        mongo_op_answer_error(op, &error);
        return;
    }
    release_op(op);
    op->on_read(op->context, NULL, &reading);
}

static bool same_blob(const struct blob *a, const struct blob *b) {
    return a->size_bytes == b->size_bytes && memcmp(a->bytes, b->bytes, a->size_bytes) == 0;
}

/* Whether the set still has the fence and the rest of the config that the change expects. MongoDB
 * itself checks only the config's version, so the driver must make this comparison. */
static bool is_as_expected(const struct mongo_op *op, const struct driver_reading *reading) {
    return reading->fence_present == op->expects_fence &&
           text_equal(reading->fence, op->fence_before) &&
           (!op->has_states || same_blob(&reading->state, &op->before));
}

/* Returns the version number for the next config, which is above the version of the config `state`.
 *
 * `forced_version` is the version that Noctua put into its latest forced config, or 0 if it has
 * never forced one. MongoDB may have raised that version by up to MONGO_FORCE_JUMP. So the result
 * is also above forced_version + MONGO_FORCE_JUMP. If a member that has the forced config returns
 * later, the new config then has the higher version and replaces the forced one. */
static uint64_t next_version(const struct blob *state, uint64_t forced_version) {
    uint64_t next = mongo_config_version(state) + 1;
    uint64_t least = forced_version == 0 ? 0 : forced_version + MONGO_FORCE_JUMP + 1;
    return next > least ? next : least;
}

/* Returns the version number for a config that isn't forced. Usually that is the result of
 * next_version.
 *
 * There is one exception. A forced config can split a replica set in two: the new side, which got
 * the forced config, and the old side, which was left out. A person may later decide to adopt the
 * old side. The config that Noctua then sends to the old side must have a higher version than the
 * new side's configs. But the new side's later configs took their versions from next_version too.
 * So for the old side, this function adds MONGO_FORCE_JUMP to the result.
 *
 * Equal versions wouldn't be enough. Before MongoDB 4.4 only the version decides which config is
 * newer, so neither config would replace the other. */
static uint64_t version_to_send(const struct mongo_op *op, const struct blob *state) {
    uint64_t forced_version = op->target.forced_version;
    uint64_t next = next_version(state, forced_version);
    bool is_old_side =
        forced_version != 0 && mongo_config_version(state) < forced_version + FORCE_JUMP_LEAST;
    return is_old_side ? next + MONGO_FORCE_JUMP : next;
}

/* Sends replSetReconfig to `host`. Normally `host` is the primary. For a forced config, it is the
 * one surviving member that was chosen for this step (target.pinned). */
static void send_config(struct mongo_op *op, const struct blob *state, const char *host) {
    const char *fence = op->writes_fence ? op->fence_after : NULL;
    bool forces = op->target.change == DRIVER_SET_FORCE;
    struct error error;
    bson_t config;
    op->version = forces ? op->target.forced_version : version_to_send(op, state);
    if (mongo_config_join(state, fence, op->version, &config, &error) != ERROR_OK) {
        bson_destroy(&config);
        error_fill(&error, ERROR_NO_MEMORY, "the config can't be written");
        mongo_op_answer_error(op, &error);
        return;
    }
    bson_t command = BSON_INITIALIZER;
    BSON_APPEND_DOCUMENT(&command, "replSetReconfig", &config);
    if (forces) {
        BSON_APPEND_BOOL(&command, "force", true);
    }
    mongo_op_send_once(op, host, "admin", &command, RECONFIG_TIMEOUT_MS, mongo_op_on_command_reply);
    bson_destroy(&command);
    bson_destroy(&config);
}

static void send_second_config(struct mongo_op *op, const struct blob *state, const char *host) {
    struct blob wanted;
    struct error error;
    char diff[REASON_SIZE];
    if (mongo_driver_desired(&op->target, state, &wanted, diff, sizeof diff, &error) != ERROR_OK) {
        mongo_op_answer_error(op, &error);
        return;
    }
    send_config(op, &wanted, host);
}

static void after_scan_to_send(struct mongo_op *op) {
    struct driver_reading reading;
    struct error error;
    bool forces = op->target.change == DRIVER_SET_FORCE;
    const struct scan_member *primary = scan_primary(&op->scan, NULL);
    enum error_code code = read_config(op, &reading, &error);
    if (code == ERROR_OK && primary == NULL && !forces) {
        mongo_op_thaw_candidate(op);
        return;
    }
    if (code != ERROR_OK) {
        mongo_op_answer_error(op, &error);
    } else if (op->has_states && !marked_is_empty(&reading.obstacle)) {
        /* An obstacle stops only a request that changes more than the fence (op->has_states). A
         * request that only replaces the fence, such as a burn, adds no member to the set. Such a
         * request skips this branch, and is sent despite the obstacle. */
        mongo_op_answer_sent(op, DRIVER_REPLY_REFUSED, reading.obstacle_is_temporary,
                             reading.obstacle);
    } else if (!is_as_expected(op, &reading)) {
        mongo_op_answer_sent(
            op, DRIVER_REPLY_REFUSED, false,
            marked_format("the fence or the config has changed: nothing was sent"));
    } else if (text_equal(op->fence_before, op->fence_after) && lacks_second_config(op, &reading)) {
        send_second_config(op, &reading.state, primary->host);
    } else {
        send_config(op, op->has_states ? &op->after : &reading.state,
                    forces ? op->target.pinned : primary->host);
    }
}

/* --- the beginning of an operation --- */

static void on_scanned(void *context) {
    static void (*const continuations[])(struct mongo_op *op) = {
        [OP_READ] = after_scan_to_read,
        [OP_SEND] = after_scan_to_send,
        [OP_LOOK] = mongo_op_look,
        [OP_ACT] = mongo_op_act,
    };
    struct mongo_op *op = context;
    continuations[op->kind](op);
}

static void start_scan(uv_timer_t *timer) {
    struct mongo_op *op = timer->data;
    const struct mongo_driver_options *options = &op->driver->options;
    const struct address_book *book =
        options->find_addresses == NULL
            ? NULL
            : options->find_addresses(options->context, op->target.service);
    if (book != NULL) {
        op->scan.book = *book;
    }
    op->scan.asks_concern = op->kind == OP_READ;
    /* Users may be waiting for a promotion or its test write. So save time: don't wait for dead
     * members, and reuse open connections. */
    if (op->kind == OP_LOOK || op->kind == OP_ACT) {
        op->scan.skips_dead = true;
        op->scan.kept = &op->driver->kept;
    }
    scan_begin(&op->scan, options->clock, options->client, &op->target, op->driver->secrets,
               on_scanned, op);
}

/* Creates an operation. It starts in the next iteration of the event loop, because its callback
 * must never be called from inside the call that requested the operation. */
static struct mongo_op *begin_op(struct driver *base, enum op_kind kind,
                                 const struct database_target *target, void *context) {
    struct mongo_driver *driver = (struct mongo_driver *)base;
    assert(!driver->closing);
    struct mongo_op *op = allocate_zeroed(sizeof *op);
    op->driver = driver;
    op->kind = kind;
    op->target = *target;
    op->context = context;
    (void)uv_timer_init(driver->options.loop, &op->timer);
    op->timer.data = op;
    driver->open_count++;
    TAILQ_INSERT_TAIL(&driver->ops, op, link);
    (void)uv_timer_start(&op->timer, start_scan, 0, 0);
    return op;
}

static void read_set(struct driver *base, const struct driver_target *target, const char *change_id,
                     driver_read_cb on_read, void *context) {
    /* This driver needn't ask whether an earlier change has reached all servers, so it ignores
     * change_id. It reads the config from a majority of the voters, and such a config is known to
     * be in effect. */
    (void)change_id;
    begin_op(base, OP_READ, &target->database, context)->on_read = on_read;
}

static void send_change(struct driver *base, const struct driver_target *target,
                        const struct driver_change *change, driver_send_cb on_sent, void *context) {
    struct mongo_op *op = begin_op(base, OP_SEND, &target->database, context);
    op->on_sent = on_sent;
    op->expects_fence = change->fence_before != NULL;
    op->writes_fence = change->fence_after != NULL;
    (void)TEXT_COPY(op->fence_before, change->fence_before != NULL ? change->fence_before : "");
    (void)TEXT_COPY(op->fence_after, change->fence_after != NULL ? change->fence_after : "");
    op->has_states = change->state_before != NULL;
    if (op->has_states) {
        op->before = *change->state_before;
        op->after = *change->state_after;
    }
    op->deadline_ms = change->deadline_boottime_ms;
}

static void look_at_set(struct driver *base, const struct database_target *target,
                        enum database_aim aim, const char *eid, database_look_cb on_look,
                        void *context) {
    struct mongo_op *op = begin_op(base, OP_LOOK, target, context);
    op->on_look = on_look;
    op->aim = aim;
    (void)TEXT_COPY(op->eid, eid);
}

static void act_on_set(struct driver *base, const struct database_target *target,
                       enum database_aim aim, const char *eid, uint64_t deadline_boottime_ms,
                       driver_send_cb on_sent, void *context) {
    struct mongo_op *op = begin_op(base, OP_ACT, target, context);
    op->on_sent = on_sent;
    op->aim = aim;
    op->deadline_ms = deadline_boottime_ms;
    (void)TEXT_COPY(op->eid, eid);
}

static void close_driver(struct driver *base) {
    struct mongo_driver *driver = (struct mongo_driver *)base;
    const struct error cancelled = ERROR_OF(ERROR_CANCELLED, "the driver is closed");
    /* The driver may be freed only after all its timers have closed. Count one more timer for
     * driver->kept.timer, which is closed below. */
    driver->open_count++;
    driver->closing = true;
    while (!TAILQ_EMPTY(&driver->ops)) {
        struct mongo_op *op = TAILQ_FIRST(&driver->ops);
        if (op->sender != NULL && (op->kind == OP_SEND || op->kind == OP_ACT)) {
            mongo_op_answer_sent(op, DRIVER_REPLY_UNKNOWN, false, error_marked(&cancelled));
        } else {
            mongo_op_answer_error(op, &cancelled);
        }
    }
    kept_links_clear(&driver->kept);
    driver->kept.timer.data = driver;
    uv_close((uv_handle_t *)&driver->kept.timer, on_kept_links_closed);
}

struct driver *mongo_driver_create(const struct mongo_driver_options *options) {
    static const struct database_ops database = {.look = look_at_set, .act = act_on_set};
    static const struct driver_ops ops = {
        .read = read_set, .send = send_change, .database = &database, .close = close_driver};
    struct mongo_driver *driver = allocate_zeroed(sizeof *driver);
    driver->base.ops = &ops;
    driver->options = *options;
    (void)TEXT_COPY(driver->cluster, options->cluster);
    (void)TEXT_COPY(driver->secrets, options->secrets);
    TAILQ_INIT(&driver->ops);
    kept_links_init(&driver->kept, options->loop);
    return &driver->base;
}

/* Computes the content of a forced config. The dead members (target->hosts) are removed, and the
 * members in target->voteless stay but lose their votes. */
static enum error_code compute_forced_state(const struct database_target *target,
                                            const struct mongo_region *region,
                                            const struct blob *as_read, struct blob *ret,
                                            char *diff, size_t diff_size, struct error *error) {
    struct mongo_hosts dead = {.count = target->host_count};
    struct mongo_hosts voteless = {.count = target->voteless_count};
    struct blob changed;
    memcpy(dead.hosts, target->hosts, sizeof dead.hosts);
    memcpy(voteless.hosts, target->voteless, sizeof voteless.hosts);
    enum error_code code = mongo_config_take_votes(as_read, &voteless, &changed, error);
    return code != ERROR_OK ? code
                            : mongo_config_force(&changed, &dead, target->set.region_tag, region,
                                                 ret, diff, diff_size, error);
}

enum error_code mongo_driver_desired(const struct database_target *target,
                                     const struct blob *as_read, struct blob *ret, char *diff,
                                     size_t diff_size, struct error *error) {
    const char *tag = target->set.region_tag;
    const char *names[REGION_MAX];
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        names[r] = target->regions[r];
    }
    const struct mongo_region region = mongo_region_at(names, target->region_count, target->to);
    switch (target->change) {
    case DRIVER_SET_FORCE:
        return compute_forced_state(target, &region, as_read, ret, diff, diff_size, error);
    case DRIVER_SET_READMIT:
        return mongo_config_readmit(as_read, target->hosts[0], &target->left_out, tag, &region, ret,
                                    diff, diff_size, error);
    case DRIVER_SET_PREFER:
        break;
    }
    return mongo_config_prefer(as_read, tag, &region, ret, diff, diff_size, error);
}

uint64_t mongo_driver_forced_version(const struct database_target *target,
                                     const struct blob *as_read) {
    return next_version(as_read, target->forced_version);
}

enum error_code mongo_driver_left_out(const struct database_target *target,
                                      const struct blob *as_read,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error) {
    struct mongo_hosts dead = {.count = target->host_count};
    memcpy(dead.hosts, target->hosts, sizeof dead.hosts);
    return mongo_config_left_out(as_read, &dead, list, ret_count, error);
}
