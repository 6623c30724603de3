/* The driver that ECS services and Auto Scaling groups share (scaler.h). Every operation first
 * sends its read requests to AWS, one after the other. The code calls these requests "questions".
 * An operation that capacity_look started then returns what it has read. An operation that
 * capacity_act started then sends at most one change.
 *
 * With `ready_by: load_balancer`, an operation that counts copies also asks the load balancers,
 * after its last question. A change never waits for them.
 *
 * Every request first waits in a queue until the account's quota allows it (queue.h). */
#include "scaler.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/client.h"
#include "balancer.h"
#include "queue.h"

enum { BODY_MAX = 4096, REQUEST_TIMEOUT_MS = 5000, CONNECT_TIMEOUT_MS = 2000 };

/* The Date header of AWS's replies, and some of the timestamps in them, are in whole seconds. So a
 * comparison of such times must allow for this much rounding. */
#define CLOCK_STEP_MS 1000
/* An Auto Scaling group retries a failed launch of an instance within minutes, so an old failure
 * says little about the present. A failure can make Noctua report the group as stuck only for
 * STUCK_MS. It is shown to people only for OBSTACLE_MAX_AGE_MS. */
#define STUCK_MS 300000
#define OBSTACLE_MAX_AGE_MS 1800000

struct scaler {
    struct driver base;
    const struct scaler_kind *kind;
    const struct clock *clock;
    struct aws_client *aws;
    struct request_queue *queue;
    struct operation *acts; /* the open operations of capacity_act, oldest first */
};

struct operation {
    struct queued_request queued; /* the first member, so that the queue's callback can cast it */
    struct scaler *scaler;
    struct operation *next_act;
    bool is_held;          /* it waits for an earlier operation on the same object */
    const char *withdrawn; /* why it must send no further request, or NULL */
    uint64_t sent_ms;      /* when its change left (CLOCK_BOOTTIME), or 0 */
    bool is_in_effect;     /* a look has shown its change, although the reply hasn't come */
    struct aws_location location;
    /* Set if the capacity's settings can't be read. The operation's first call to AWS then sends
     * nothing, and ends with this error. */
    struct error settings_error;
    enum capacity_aim aim;
    uint32_t number;
    uint32_t then_desired; /* for a second change, or NONE_INDEX; see prepare_change */
    /* The index of the read request that is under way. While the change is being sent or the load
     * balancers are asked, it equals the number of read requests (scaler->kind->question_count). */
    unsigned question;
    struct scaler_reading reading;
    struct scaler_request request; /* the request that is under way */
    char target_header[128];
    bool rehearses;
    uint64_t begun_ms; /* CLOCK_BOOTTIME */
    /* Only for a restart of all copies: how long before begun_ms a person or a schedule asked for
     * that restart. */
    uint64_t asked_ms_ago;
    /* `now_ms` is the time of AWS's latest reply. `asked_ms` is the time when a person or a
     * schedule requested a restart of all copies. Both are measured by AWS's clock. */
    uint64_t now_ms, asked_ms;
    /* Only one of these two callbacks is set: on_look if the operation only reads, and on_sent if
     * it may change the capacity. */
    capacity_look_cb on_look;
    driver_send_cb on_sent;
    void *context;
};

/* --- what follows from a reading --- */

/* Whether the latest restart of all copies began at or after the time when a restart was requested
 * (op->asked_ms). It doesn't matter who began it. For example, somebody else's deployment replaces
 * all copies too, and so fulfils the request. */
static bool has_restart(const struct operation *op) {
    return op->reading.restart_ms + CLOCK_STEP_MS >= op->asked_ms;
}

static bool aim_holds(const struct operation *op) {
    const struct scaler_reading *reading = &op->reading;
    struct scaler_numbers numbers;
    if (op->aim == CAPACITY_RESTARTED) {
        return has_restart(op) && reading->is_restarted;
    }
    /* Scaling up or down is complete if scaler_find_change finds nothing left to write. For scaling
     * up, both the autoscaler's minimum and the desired count must be high enough. The minimum
     * alone doesn't suffice, because a deployment may set ECS's desired count below it. */
    return !scaler_find_change(reading, op->aim, op->number, &numbers);
}

/* Whether AWS's message says that a quota is exhausted. AWS has no error code for that, so this
 * searches for the words "quota" and "limit". For example, EC2 writes "your current vCPU limit" or
 * "Your quota allows for 0 more", and ECS writes "You've reached the limit on the number of ...". A
 * message about a rate limit gives false, because that limit is temporary. ECS begins its message
 * with the service's name, which the search skips, because a name may contain those words. */
static bool names_quota(const char *words) {
    words += text_starts_with(words, "(service ") ? strcspn(words, ")") : 0;
    return (strcasestr(words, "quota") != NULL || strcasestr(words, "limit") != NULL) &&
           strcasestr(words, "request limit") == NULL && strcasestr(words, "rate limit") == NULL;
}

static void find_obstacle(const struct operation *op, struct driver_copies *copies) {
    const struct scaler_reading *reading = &op->reading;
    uint64_t found_ms = reading->obstacle_since_ms == 0 ? op->now_ms : reading->obstacle_since_ms;
    if (!marked_is_empty(&reading->blocked) && reading->ready < reading->desired) {
        copies->obstacle = reading->blocked;
        copies->is_stuck = !reading->is_starting;
    } else if (reading->obstacle[0] != '\0' && found_ms + OBSTACLE_MAX_AGE_MS > op->now_ms) {
        bool is_quota = names_quota(reading->obstacle);
        copies->obstacle = marked_format(
            "%-s: %.230s", is_quota ? "AWS reports a quota" : "AWS reports", reading->obstacle);
        copies->is_stuck = !reading->is_starting && is_quota && found_ms + STUCK_MS > op->now_ms;
    }
}

/* Adds to `seen` the warnings of a rehearsal, which is an operation that only checks whether
 * scaling up would work. AWS has no dry run for scaling, so the warnings come only from what the
 * operation has read. */
static void add_rehearsal_warnings(const struct operation *op, struct capacity_seen *seen) {
    seen->warning = op->reading.blocked;
    seen->copies.are_workers = op->reading.are_workers;
    if (op->reading.caution != NULL) {
        driver_caution(seen, "%s", op->reading.caution);
    }
    driver_check_ceiling(seen, op->number);
    if (op->reading.owner != NULL && !seen->holds) {
        driver_caution(seen, "%s", op->reading.owner);
    }
    if (scaler_would_count_early(&op->reading)) {
        driver_caution(seen, "%s", op->reading.counts_early);
    }
}

static void fill_capacity_seen(const struct operation *op, struct capacity_seen *ret) {
    const struct scaler_reading *reading = &op->reading;
    *ret = (struct capacity_seen){
        .holds = aim_holds(op),
        .is_undone = op->aim == CAPACITY_RESTARTED && has_restart(op) && reading->is_undone,
        .copies = {.asked = reading->desired,
                   .ready = reading->ready,
                   .floor = reading->floor,
                   .ceiling = reading->ceiling},
    };
    find_obstacle(op, &ret->copies);
    driver_name_pool(ret, reading->vcpu_kind, op->location.region, op->location.role,
                     op->location.external_id);
    if (reading->balancers != NULL) {
        balancers_judge(reading->balancers, op->rehearses, ret);
    }
    if (op->rehearses) {
        add_rehearsal_warnings(op, ret);
    }
    driver_describe_copies(ret, op->aim != CAPACITY_RESTARTED ? ""
                                : ret->holds                  ? ", all started again"
                                : ret->is_undone  ? ", the restart has failed or was undone"
                                : has_restart(op) ? ", starting again"
                                                  : ", not started again yet");
}

/* --- waiting for the quota --- */

static bool has_read(const struct operation *op) {
    return op->question == op->scaler->kind->question_count;
}

static bool is_changing(const struct operation *op) {
    return has_read(op) && op->reading.balancers == NULL;
}

static void queue_request(struct operation *op) {
    struct queued_request *queued = &op->queued;
    queued->quota = (struct aws_quota){op->request.service, op->location.role, op->location.region};
    queued->need = op->on_look != NULL ? AWS_NEED_LOOK
                   : is_changing(op)   ? AWS_NEED_CHANGE
                                       : AWS_NEED_READ_FOR_CHANGE;
    queued->begun_ms = op->begun_ms;
    request_queue_add(op->scaler->queue, queued);
}

/* --- operations on the same object --- */

static void find_account(const struct operation *op, char ret[AWS_ACCOUNT_SIZE]) {
    const char *role = op->location.role;
    if (role[0] == '\0') {
        (void)snprintf(ret, AWS_ACCOUNT_SIZE, "%s", request_queue_own_account(op->scaler->queue));
    } else {
        aws_account_of_arn(role, ret);
    }
}

/* An unknown account may be any account. */
static bool may_be_same_object(const struct operation *a, const struct operation *b) {
    char a_account[AWS_ACCOUNT_SIZE], b_account[AWS_ACCOUNT_SIZE];
    find_account(a, a_account);
    find_account(b, b_account);
    return text_equal(a->location.name, b->location.name) &&
           text_equal(a->location.cluster, b->location.cluster) &&
           text_equal(a->location.region, b->location.region) &&
           (a_account[0] == '\0' || b_account[0] == '\0' || text_equal(a_account, b_account));
}

static bool may_still_change(const struct operation *op) {
    return op->sent_ms == 0 ? op->withdrawn == NULL : !op->is_in_effect;
}

static bool is_first_on_object(const struct operation *op) {
    const struct operation *first = op->scaler->acts;
    while (first != op && !(may_still_change(first) && may_be_same_object(first, op))) {
        first = first->next_act;
    }
    return first == op;
}

/* While the driver closes, an operation ends inside queue_request. So the search begins anew. */
static void release_held_acts(struct scaler *scaler) {
    struct operation *op = scaler->acts;
    while (op != NULL) {
        if (op->is_held && is_first_on_object(op)) {
            op->is_held = false;
            queue_request(op);
            op = scaler->acts;
        } else {
            op = op->next_act;
        }
    }
}

/* If the reply to a lowering is lost, a raise would wait for it until REQUEST_TIMEOUT_MS. But a
 * step looks before it raises, and a look that shows the lower numbers is as good as the reply. */
static void note_lowerings_in_effect(const struct operation *look) {
    struct scaler_numbers numbers;
    for (struct operation *op = look->scaler->acts; op != NULL; op = op->next_act) {
        if (op->aim == CAPACITY_LOWERED && op->sent_ms != 0 && op->sent_ms < look->begun_ms &&
            text_equal(op->location.role, look->location.role) && may_be_same_object(op, look) &&
            !scaler_find_change(&look->reading, op->aim, op->number, &numbers)) {
            op->is_in_effect = true;
        }
    }
    release_held_acts(look->scaler);
}

/* A change that has already left takes its course. */
static void withdraw_act(struct operation *op, const char *why) {
    op->withdrawn = why;
    request_queue_expire(op->scaler->queue, &op->queued);
}

static void withdraw_all_acts(struct driver *driver) {
    for (struct operation *op = ((struct scaler *)driver)->acts; op != NULL; op = op->next_act) {
        withdraw_act(op, "this node no longer leads");
    }
}

/* --- ending an operation --- */

static void end_look(struct operation *op, const struct error *error,
                     const struct capacity_seen *seen) {
    if (error == NULL) {
        request_queue_note_success(op->scaler->queue, &op->queued);
    }
    op->on_look(op->context, error, seen);
    free(op->reading.balancers);
    buffer_finish(&op->request.body);
    free(op);
}

static void end_act(struct operation *op, const struct driver_sent *sent) {
    if (sent->reply == DRIVER_REPLY_ACCEPTED) {
        request_queue_note_success(op->scaler->queue, &op->queued);
    }
    struct operation **link = &op->scaler->acts;
    while (*link != op) {
        link = &(*link)->next_act;
    }
    *link = op->next_act;
    release_held_acts(op->scaler);
    op->on_sent(op->context, sent);
    buffer_finish(&op->request.body);
    free(op);
}

static void end_accepted(struct operation *op, const char *words) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_ACCEPTED};
    sent.message = marked_format("%-s", words);
    end_act(op, &sent);
}

/* After a request to AWS has failed, works out what became of the operation's change: it was not
 * sent, it was refused, or its outcome is unknown. If the failed request was one of the reads that
 * precede the change, the change was not sent. */
static struct driver_sent classify_failure(const struct operation *op,
                                           const struct aws_reply *reply) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_NOT_SENT};
    enum aws_error_class class = reply->refusal.class;
    bool is_refused = reply->outcome == AWS_REFUSED;
    sent.retry_later = is_refused && (class == AWS_ERROR_THROTTLED || class == AWS_ERROR_BUSY);
    if (is_changing(op) && is_refused && class != AWS_ERROR_SERVER && class != AWS_ERROR_STRANGE) {
        sent.reply = DRIVER_REPLY_REFUSED;
        sent.for_good = aws_error_is_of_content(class);
    } else if (is_changing(op) && (is_refused || reply->http->sent)) {
        sent.reply = DRIVER_REPLY_UNKNOWN;
    }
    return sent;
}

static void end_failed(struct operation *op, const struct aws_reply *reply, struct error *error) {
    if (op->location.name[0] != '\0') {
        error_add_prefix(error, "%-.64s in %-s", op->location.name, op->location.region);
    }
    if (op->on_look != NULL) {
        end_look(op, error, NULL);
        return;
    }
    struct driver_sent sent = classify_failure(op, reply);
    sent.message = error_marked(error);
    end_act(op, &sent);
}

/* --- one request --- */

static void send_next_request(struct operation *op);

/* Sets op->now_ms to the current time, and op->asked_ms to the time when the restart was requested.
 * Both are later compared with timestamps from AWS, so they are taken from AWS's clock, through the
 * reply's Date header. This machine's wall clock may be wrong, and is used only if the reply has no
 * date. */
static void learn_time(struct operation *op, const struct http_response *response) {
    op->now_ms = response->has_date ? response->date_wall_ms : clock_wall_ms(op->scaler->clock);
    uint64_t passed_ms = clock_boottime_ms(op->scaler->clock) - op->begun_ms + op->asked_ms_ago;
    op->asked_ms = op->now_ms > passed_ms ? op->now_ms - passed_ms : 0;
}

/* Runs after AWS has accepted a change. */
static void continue_change(struct operation *op) {
    const struct scaler_numbers numbers = {
        .floor = NONE_INDEX, .ceiling = NONE_INDEX, .desired = op->then_desired};
    if (op->then_desired == NONE_INDEX) {
        end_accepted(op, "written");
        return;
    }
    op->then_desired = NONE_INDEX;
    buffer_clear(&op->request.body);
    op->scaler->kind->change(&op->location, &numbers, &op->request);
    queue_request(op);
}

static void on_scaler_reply(void *context, const struct aws_reply *reply) {
    struct operation *op = context;
    const struct http_response *http = reply->http;
    struct error error = reply->error;
    if (reply->outcome == AWS_REFUSED && reply->refusal.class == AWS_ERROR_THROTTLED) {
        request_queue_note_throttled(op->scaler->queue, &op->queued);
    }
    if (op->settings_error.code != ERROR_OK && error.code != ERROR_CANCELLED) {
        /* If the capacity's settings are invalid, report that rather than another error, such as
         * missing AWS credentials. */
        error = op->settings_error;
    } else if (reply->outcome == AWS_UNANSWERED) {
        error = driver_error_as_retryable(&reply->error);
    }
    if (error.code == ERROR_OK && is_changing(op)) {
        continue_change(op);
        return;
    }
    if (error.code == ERROR_OK) {
        learn_time(op, http);
        error.code =
            has_read(op)
                ? balancers_hear(op->reading.balancers, http->body, http->body_size_bytes, &error)
                : op->scaler->kind->hear(op->question, http->body, http->body_size_bytes,
                                         &op->reading, &error);
    }
    if (error.code == ERROR_CANCELLED || (error.code != ERROR_OK && !op->request.is_optional)) {
        end_failed(op, reply, &error);
        return;
    }
    if (!has_read(op)) {
        request_queue_note_account(op->scaler->queue, &op->queued, op->reading.account);
        op->question++;
    } else if (error.code != ERROR_OK) {
        balancers_fail(op->reading.balancers, &error);
    }
    send_next_request(op);
}

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    struct operation *op = context;
    const struct scaler_request *next = &op->request;
    if (op->settings_error.code != ERROR_OK) {
        *error = op->settings_error;
        return error->code;
    }
    if (op->withdrawn != NULL) {
        return error_set(error, ERROR_CANCELLED, "withdrawn, because %-s", op->withdrawn);
    }
    if (next->body.failed) {
        return error_set(error, ERROR_LIMIT, "too long a request");
    }
    request->service = next->service;
    request->region = op->location.region;
    request->method = "POST";
    request->headers[0] = AWS_FORM_HEADER;
    if (next->target != NULL) {
        (void)snprintf(op->target_header, sizeof op->target_header, "X-Amz-Target: %s",
                       next->target);
        request->headers[0] = "Content-Type: application/x-amz-json-1.1";
        request->headers[1] = op->target_header;
    }
    buffer_append(&request->body, next->body.data, next->body.size_bytes);
    request->timeout_ms = REQUEST_TIMEOUT_MS;
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    request->effect = is_changing(op);
    op->sent_ms = request->effect ? clock_boottime_ms(op->scaler->clock) : 0;
    /* This flag lets the AWS client resend the request with new credentials if AWS refuses the old
     * ones. Resending is safe, because AWS has not applied the refused request. Noctua's rule to
     * send a change only once is for targets with a fence, and a capacity has none. */
    request->is_safe_to_repeat = true;
    request->deadline_boottime_ms = op->queued.deadline_ms;
    return ERROR_OK;
}

/* --- from one request to the next --- */

/* Runs after the operation's last read request. If a change is needed, writes its request into
 * op->request and returns true. If the operation only reads, or if there is nothing to change, ends
 * the operation and returns false. */
static bool prepare_change(struct operation *op) {
    struct scaler_numbers numbers;
    if (op->on_look != NULL) {
        struct capacity_seen seen;
        fill_capacity_seen(op, &seen);
        note_lowerings_in_effect(op);
        end_look(op, NULL, &seen);
        return false;
    }
    bool restarts = op->aim == CAPACITY_RESTARTED;
    if (restarts ? has_restart(op)
                 : !scaler_find_change(&op->reading, op->aim, op->number, &numbers)) {
        end_accepted(op, "it is so already");
        return false;
    }
    /* Lower the minimum first, and the desired count in a second request. If the first arrives
     * late, it stops no instance. If the second does, a raise has restored the minimum, and AWS
     * refuses a desired count below the minimum. */
    if (op->aim == CAPACITY_LOWERED && numbers.floor != NONE_INDEX) {
        op->then_desired = numbers.desired;
        numbers.desired = NONE_INDEX;
    }
    op->scaler->kind->change(&op->location, restarts ? NULL : &numbers, &op->request);
    return true;
}

/* Writes the next read request ("question") that this operation needs. Returns false if none is
 * left. */
static bool prepare_question(struct operation *op) {
    const struct buffer *body = &op->request.body;
    for (; !has_read(op); op->question++) {
        op->scaler->kind->ask(&op->location, op->aim, &op->reading, op->question, &op->request);
        if (body->size_bytes > 0 || body->failed) {
            return true;
        }
    }
    return op->reading.balancers != NULL && balancers_ask(op->reading.balancers, &op->request);
}

static void send_request(struct queued_request *queued) {
    struct operation *op = (struct operation *)queued;
    aws_call(op->scaler->aws, op->location.role, op->location.external_id, write_request,
             on_scaler_reply, op);
}

static void send_next_request(struct operation *op) {
    buffer_clear(&op->request.body);
    op->request.target = NULL;
    op->request.is_optional = false;
    if (prepare_question(op) || prepare_change(op)) {
        queue_request(op);
    }
}

/* --- starting an operation --- */

/* Creates an operation, and writes its first request. */
static struct operation *begin_operation(struct driver *driver,
                                         const struct capacity_target *target,
                                         enum capacity_aim aim, void *context) {
    struct scaler *scaler = (struct scaler *)driver;
    struct operation *op = allocate_zeroed(sizeof *op);
    assert(aim >= CAPACITY_RAISED);
    op->scaler = scaler;
    op->aim = aim;
    op->number = target->number;
    op->rehearses = target->rehearses && aim == CAPACITY_RAISED;
    op->reading.floor = op->then_desired = NONE_INDEX;
    op->reading.rehearsed = op->rehearses ? op->number : 0;
    op->asked_ms_ago = target->asked_ms_ago;
    op->begun_ms = clock_boottime_ms(scaler->clock);
    op->context = context;
    (void)aws_settings_read(target->settings, target->region, &op->location, &op->settings_error);
    buffer_init(&op->request.body, BODY_MAX);
    bool has_question = prepare_question(op);
    assert(has_question);
    return op;
}

static void look_at_capacity(struct driver *driver, const struct capacity_target *target,
                             enum capacity_aim aim, const char *eid, capacity_look_cb on_look,
                             void *context) {
    struct operation *op = begin_operation(driver, target, aim, context);
    (void)eid;
    op->on_look = on_look;
    if (target->ready_by == READY_BY_LOAD_BALANCER && aim == CAPACITY_RAISED) {
        op->reading.balancers = allocate_zeroed(sizeof *op->reading.balancers);
        op->reading.balancers->wants_paths = op->rehearses;
    }
    queue_request(op);
}

static void act_on_capacity(struct driver *driver, const struct capacity_target *target,
                            enum capacity_aim aim, const char *eid, uint64_t deadline_boottime_ms,
                            driver_send_cb on_sent, void *context) {
    struct operation *op = begin_operation(driver, target, aim, context);
    (void)eid;
    op->on_sent = on_sent;
    op->queued.deadline_ms = deadline_boottime_ms;
    op->is_held = true;
    struct operation **link = &op->scaler->acts;
    for (; *link != NULL; link = &(*link)->next_act) {
        if (aim == CAPACITY_RAISED && (*link)->aim == CAPACITY_LOWERED &&
            may_be_same_object(*link, op)) {
            withdraw_act(*link, "a later raise needs the copies");
        }
    }
    *link = op;
    release_held_acts(op->scaler);
}

static void prefetch_credentials(struct driver *driver, const struct driver_target *target) {
    const struct scaler *scaler = (struct scaler *)driver;
    struct aws_location location;
    if (aws_settings_read(target->capacity.settings, target->capacity.region, &location, NULL) ==
        ERROR_OK) {
        aws_prefetch_keys(scaler->aws, location.role, location.external_id);
    }
}

static uint64_t queue_moved_ms(struct driver *driver, const char *region) {
    return request_queue_moved_ms(((struct scaler *)driver)->queue, region);
}

/* --- creating and closing --- */

static void on_client_closed(void *context) {
    request_queue_close(((struct scaler *)context)->queue, driver_end_close, context);
}

/* The closing client cancels the requests that the stopped queue hands to it. The session, and so
 * the budget, is freed only later, on the loop. */
static void close_scaler(struct driver *driver) {
    struct scaler *scaler = (struct scaler *)driver;
    aws_client_close(scaler->aws, on_client_closed, scaler);
    request_queue_stop(scaler->queue);
}

struct driver *scaler_create(const struct scaler_kind *kind,
                             const struct capacity_options *options) {
    static const struct capacity_ops capacity = {.look = look_at_capacity,
                                                 .act = act_on_capacity,
                                                 .queue_moved_ms = queue_moved_ms,
                                                 .withdraw = withdraw_all_acts};
    static const struct driver_ops ops = {
        .capacity = &capacity, .prepare = prefetch_credentials, .close = close_scaler};
    struct scaler *scaler = allocate_zeroed(sizeof *scaler);
    *scaler = (struct scaler){.base.ops = &ops,
                              .kind = kind,
                              .clock = options->clock,
                              .aws = aws_client_create(options->aws),
                              .queue = request_queue_create(options->loop, options->clock,
                                                            aws_session_budget(options->aws),
                                                            send_request)};
    return &scaler->base;
}
