/* The driver of latches (driver/latch.h). It reads a latch's object in S3, and replaces the object
 * with a conditional PUT. An operation has one request under way at a time. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "latch_private.h"
#include "object.h"

#define REQUEST_TIMEOUT_MS 5000
#define CONNECT_TIMEOUT_MS 2000
#define ETAG_OF_NOTHING "\"00000000000000000000000000000000\"" /* no object has it */

struct operation {
    struct aws_client *aws;
    struct driver_target target;
    char key[LATCH_KEY_SIZE];
    char region[AWS_REGION_SIZE]; /* the bucket's */
    bool puts;                    /* the request under way; else it reads */
    /* What a change expects and wants; of a change of the fence alone, its text is read first. */
    bool expects_fence;
    char fence_before[DRIVER_FENCE_MAX], fence_after[DRIVER_FENCE_MAX];
    char etag[HTTP_CLIENT_ETAG_SIZE]; /* "": creates the object */
    char condition_header[HTTP_CLIENT_ETAG_SIZE + 16];
    char text[LATCH_TEXT_MAX];
    uint64_t deadline_ms;
    driver_read_cb on_read; /* or */
    driver_look_cb on_look; /* or */
    driver_send_cb on_sent;
    void *context;
};

/* --- the end --- */

static void end_read(struct operation *op, const struct error *error,
                     const struct driver_reading *reading) {
    driver_read_cb on_read = op->on_read;
    void *context = op->context;
    free(op);
    on_read(context, error, reading);
}

static void end_look(struct operation *op, const struct error *error,
                     const struct driver_seen *seen) {
    driver_look_cb on_look = op->on_look;
    void *context = op->context;
    free(op);
    on_look(context, error, seen);
}

static void end_send(struct operation *op, const struct driver_sent *sent) {
    driver_send_cb on_sent = op->on_sent;
    void *context = op->context;
    free(op);
    on_sent(context, sent);
}

/* Nothing that counts was sent. */
static void end_failed(struct operation *op, const struct error *error) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_NOT_SENT};
    if (op->on_read != NULL) {
        end_read(op, error, NULL);
    } else if (op->on_look != NULL) {
        end_look(op, error, NULL);
    } else {
        (void)TEXT_COPY(sent.message, error->message);
        end_send(op, &sent);
    }
}

/* --- one request --- */

static void on_reply(void *context, const struct aws_reply *reply);

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    struct operation *op = context;
    (void)error;
    request->service = &aws_s3;
    request->region = op->region;
    request->bucket = op->target.zone;
    request->bucket_host = op->target.fence_name;
    request->timeout_ms = REQUEST_TIMEOUT_MS;
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    buffer_append_text(&request->path, op->key);
    if (!op->puts) {
        return ERROR_OK;
    }
    (void)snprintf(op->condition_header, sizeof op->condition_header, "%s: %s",
                   op->etag[0] == '\0' ? "If-None-Match" : "If-Match",
                   op->etag[0] == '\0' ? "*" : op->etag);
    request->method = "PUT";
    request->headers[0] = "Content-Type: text/plain";
    request->headers[1] = op->condition_header;
    /* Route 53's health checkers read anonymously, so they can't read what a KMS key encrypts. */
    request->headers[2] = "X-Amz-Server-Side-Encryption: AES256";
    request->effect = true;
    request->deadline_boottime_ms = op->deadline_ms;
    buffer_append_text(&request->body, op->text);
    return ERROR_OK;
}

static void send_request(struct operation *op) {
    aws_call(op->aws, op->target.role_arn, op->target.external_id, write_request, on_reply, op);
}

static void put(struct operation *op, const struct latch_object *object) {
    latch_object_write(object, op->target.home, op->target.service, op->text);
    op->puts = true;
    send_request(op);
}

/* --- replies --- */

/* The error of a request that S3 has refused or has not answered. */
static struct error describe_failure(const struct operation *op, const struct aws_reply *reply) {
    struct error error = reply->error;
    if (reply->outcome == AWS_UNANSWERED) {
        error = driver_error_on_the_way(&reply->error);
    } else if (text_equal(reply->refusal.code, "PermanentRedirect")) {
        error.code = ERROR_INVALID; /* the bucket is in another region */
    } else if (error.code == ERROR_DENIED && reply->refusal.class != AWS_ERROR_DENIED) {
        error.code = ERROR_UNAVAILABLE; /* keys get renewed and clocks get set, so this can pass */
    }
    (void)error_prefix(&error, "S3, bucket %s", op->target.zone);
    (void)text_clean(error.message);
    return error;
}

static void take_text(struct operation *op, const struct http_response *response) {
    struct latch_object object = {.evicts = op->target.evicts};
    bool is_there = response->status == 200;
    if (is_there) {
        latch_object_read(response->body, response->body_size_bytes, op->target.home, &object);
        (void)TEXT_COPY(op->etag, response->etag);
    }
    if (op->on_read != NULL) {
        struct driver_reading reading = {.sync = DRIVER_SYNC_INSYNC,
                                         .fence_present = object.fence[0] != '\0',
                                         .primary_region = NONE_INDEX};
        memcpy(reading.fence, object.fence, sizeof reading.fence);
        if (is_there) {
            latch_state_write(object.evicts, op->target.home, op->etag, &reading.state);
        }
        (void)snprintf(reading.summary, sizeof reading.summary, "%s",
                       !is_there       ? "no object"
                       : object.evicts ? "traffic leaves the home region"
                                       : "traffic stays");
        end_read(op, NULL, &reading);
        return;
    }
    bool is_expected =
        op->expects_fence ? text_equal(object.fence, op->fence_before) : object.fence[0] == '\0';
    if (!is_expected) {
        struct driver_sent sent = {.reply = DRIVER_REPLY_REFUSED};
        (void)snprintf(sent.message, sizeof sent.message, "another fence is there: %.150s",
                       object.fence);
        end_send(op, &sent);
        return;
    }
    memcpy(object.fence, op->fence_after, sizeof object.fence);
    put(op, &object);
}

/* A look is a PUT with an ETag that no object has, so it changes nothing. A 412 response or
 * NoSuchKey proves that this node has permission to write. */
static void judge_look(struct operation *op, const struct http_response *response, bool is_missing,
                       const struct error *error) {
    struct driver_seen seen = {.holds = response->status == 412 || is_missing};
    if (response->error.code != ERROR_OK || response->status >= 500) {
        end_look(op, error, NULL);
        return;
    }
    (void)TEXT_COPY(seen.words, seen.holds ? "" : error->message);
    end_look(op, NULL, &seen);
}

static void judge_put(struct operation *op, const struct http_response *response,
                      const struct aws_error *refused, const struct error *error) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_UNKNOWN};
    long status = response->status;
    if (response->error.code != ERROR_OK) {
        sent.reply = response->sent ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_NOT_SENT;
    } else if (status == 200) {
        sent.reply = DRIVER_REPLY_ACCEPTED;
        (void)TEXT_COPY(sent.change_id, "written"); /* S3 gives none, and a read is proof enough */
    } else {
        bool is_no = status == 412 || status == 404 || status == 403 || status == 409;
        sent.reply = is_no ? DRIVER_REPLY_REFUSED : DRIVER_REPLY_UNKNOWN;
        sent.retry_later = status == 409 || status == 503 || refused->class == AWS_ERROR_THROTTLED;
    }
    (void)TEXT_COPY(sent.message, sent.reply == DRIVER_REPLY_ACCEPTED ? "" : error->message);
    end_send(op, &sent);
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct operation *op = context;
    if (reply->outcome == AWS_NO_KEYS || reply->outcome == AWS_NOT_TRIED) {
        end_failed(op, &reply->error);
        return;
    }
    const struct error error =
        reply->outcome == AWS_SUCCEEDED ? reply->error : describe_failure(op, reply);
    bool is_missing = reply->http->status == 404 && text_equal(reply->refusal.code, "NoSuchKey");
    if (op->on_look != NULL) {
        judge_look(op, reply->http, is_missing, &error);
    } else if (op->puts) {
        judge_put(op, reply->http, &reply->refusal, &error);
    } else if (error.code == ERROR_OK || is_missing) {
        take_text(op, reply->http);
    } else {
        end_failed(op, &error);
    }
}

/* --- the beginning --- */

bool latch_find_region(const struct driver_target *target, char region[AWS_REGION_SIZE]) {
    size_t bucket = strlen(target->zone);
    const char *host = target->fence_name;
    if (strncmp(host, target->zone, bucket) != 0 || !text_starts_with(host + bucket, ".s3.")) {
        return false;
    }
    const char *from = host + bucket + strlen(".s3.");
    int length = snprintf(region, AWS_REGION_SIZE, "%.*s", (int)strcspn(from, "."), from);
    return length > 0 && length < AWS_REGION_SIZE;
}

static struct operation *begin(struct driver *base, const struct driver_target *target,
                               void *context) {
    struct latch *latch = (struct latch *)base;
    struct operation *op = allocate_zeroed(sizeof *op);
    op->aws = latch->aws;
    latch_key(latch->cluster, target->service, op->key);
    op->target = *target;
    op->context = context;
    bool is_right = latch_find_region(target, op->region); /* by the rules of specs */
    assert(is_right);
    (void)is_right;
    return op;
}

static void read_object(struct driver *driver, const struct driver_target *target,
                        const char *change_id, driver_read_cb on_read, void *context) {
    (void)change_id;
    struct operation *op = begin(driver, target, context);
    op->on_read = on_read;
    send_request(op);
}

static void send_change(struct driver *driver, const struct driver_target *target,
                        const struct driver_change *change, driver_send_cb on_sent, void *context) {
    struct operation *op = begin(driver, target, context);
    const char *fence_after = change->fence_after == NULL ? "" : change->fence_after;
    op->on_sent = on_sent;
    op->deadline_ms = change->deadline_boottime_ms;
    if (change->state_before != NULL) {
        struct latch_object object = {.evicts = latch_state_evicts(change->state_after)};
        (void)TEXT_COPY(object.fence, fence_after);
        latch_state_etag(change->state_before, op->etag, sizeof op->etag);
        put(op, &object);
        return;
    }
    op->expects_fence = change->fence_before != NULL;
    (void)TEXT_COPY(op->fence_before, op->expects_fence ? change->fence_before : "");
    (void)TEXT_COPY(op->fence_after, fence_after);
    send_request(op);
}

static void look(struct driver *driver, const struct driver_target *target, enum driver_aim aim,
                 const char *eid, driver_look_cb on_look, void *context) {
    const struct latch_object object = {.evicts = false};
    struct operation *op = begin(driver, target, context);
    assert(aim == DRIVER_WRITABLE);
    (void)aim;
    (void)eid;
    op->on_look = on_look;
    (void)TEXT_COPY(op->etag, ETAG_OF_NOTHING);
    put(op, &object);
}

static void prepare(struct driver *driver, const struct driver_target *target) {
    aws_prefetch_keys(((struct latch *)driver)->aws, target->role_arn, target->external_id);
}

/* --- life --- */

static void close_driver(struct driver *driver, driver_closed_cb on_closed, void *context) {
    aws_client_close(((struct latch *)driver)->aws, on_closed, context);
    free(driver);
}

enum error_code latch_create(const struct latch_options *options, struct driver **ret_driver,
                             struct error *error) {
    static const struct driver_ops ops = {.read = read_object,
                                          .send = send_change,
                                          .look = look,
                                          .prepare = prepare,
                                          .close = close_driver};
    /* Refuse a wrong endpoint in the environment now, and not in the middle of a move. */
    char url[AWS_URL_SIZE];
    enum error_code code = aws_custom_s3_url(url, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct latch *latch = allocate_zeroed(sizeof *latch);
    latch->base.ops = &ops;
    latch->aws = aws_client_create(options->aws);
    (void)TEXT_COPY(latch->cluster, options->cluster);
    *ret_driver = &latch->base;
    return ERROR_OK;
}
