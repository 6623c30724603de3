/* The driver of latches (driver/latch.h). It reads a latch's object in S3, and replaces the object
 * with a conditional PUT. An operation has one request under way at a time. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "latch_private.h"

#define REQUEST_TIMEOUT_MS 5000
#define CONNECT_TIMEOUT_MS 2000
#define ETAG_OF_NOTHING "\"00000000000000000000000000000000\"" /* an ETag that no object has */

struct operation {
    struct aws_client *aws;
    struct latch_target target;
    char key[LATCH_KEY_SIZE];
    char region[AWS_REGION_SIZE]; /* the bucket's region */
    bool puts;                    /* true if the current request is a PUT, false if it is a GET */
    /* The next two members are used only by a change that replaces the fence and keeps the
     * keyword (EVICT or KEEP). Such a change first reads the object, and then writes it back with
     * the same keyword and with `fence_after`. It writes only if the object had the fence
     * `fence_before`, which is "" for no fence. */
    char fence_before[DRIVER_FENCE_MAX], fence_after[DRIVER_FENCE_MAX];
    /* The ETag that the object must have for the PUT to succeed. If it is "", the PUT succeeds only
     * if the object doesn't exist yet. */
    char etag[HTTP_CLIENT_ETAG_SIZE];
    char condition_header[HTTP_CLIENT_ETAG_SIZE + 16];
    char text[LATCH_TEXT_MAX];
    uint64_t deadline_ms;
    /* Exactly one of these three callbacks is set: on_read for a read, on_tested for a test of the
     * permission to write, and on_sent for a change. */
    driver_read_cb on_read;
    driver_tested_cb on_tested;
    driver_send_cb on_sent;
    void *context;
};

/* --- ending an operation --- */

static void end_read(struct operation *op, const struct error *error,
                     const struct driver_reading *reading) {
    op->on_read(op->context, error, reading);
    free(op);
}

static void end_test(struct operation *op, const struct error *error, const char *denial) {
    op->on_tested(op->context, error, denial);
    free(op);
}

static void end_send(struct operation *op, const struct driver_sent *sent) {
    op->on_sent(op->context, sent);
    free(op);
}

/* Ends a read, a change or a test of permissions with `error`. Call this only if the operation has
 * sent no PUT, because a change is reported as not sent. */
static void end_failed(struct operation *op, const struct error *error) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_NOT_SENT};
    if (op->on_read != NULL) {
        end_read(op, error, NULL);
    } else if (op->on_tested != NULL) {
        end_test(op, error, NULL);
    } else {
        sent.message = error_marked(error);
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
    request->bucket = op->target.bucket.id;
    request->bucket_host = op->target.bucket.fence_name;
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
    /* Route 53's health checkers read anonymously, so they couldn't read an object that is
     * encrypted with a KMS key. So ask for encryption with S3's own keys. */
    request->headers[2] = "X-Amz-Server-Side-Encryption: AES256";
    request->effect = true;
    request->deadline_boottime_ms = op->deadline_ms;
    buffer_append_text(&request->body, op->text);
    return ERROR_OK;
}

static void send_request(struct operation *op) {
    aws_call(op->aws, op->target.bucket.role, op->target.bucket.external_id, write_request,
             on_reply, op);
}

static void put_object(struct operation *op, const struct latch_object *object) {
    latch_object_write(object, op->target.home, op->target.service, op->text);
    op->puts = true;
    send_request(op);
}

/* --- replies --- */

/* Returns the error for a request that S3 has refused or has not answered. */
static struct error describe_failure(const struct operation *op, const struct aws_reply *reply) {
    struct error error = reply->error;
    if (reply->outcome == AWS_UNANSWERED) {
        error = driver_error_as_retryable(&reply->error);
    } else if (text_equal(reply->refusal.code, "PermanentRedirect")) {
        error.code = ERROR_INVALID; /* the bucket is in another region */
    } else if (error.code == ERROR_DENIED && reply->refusal.class != AWS_ERROR_DENIED) {
        /* S3 denied the request for a reason other than a missing permission, such as expired
         * credentials or a wrong clock. Such a cause may go away, so use an error code that lets
         * the caller retry. */
        error.code = ERROR_UNAVAILABLE;
    }
    error_add_prefix(&error, "S3, bucket %-s", op->target.bucket.id);
    (void)text_clean(error.message);
    return error;
}

/* Handles the reply to a GET of the latch's object, including the reply that the object doesn't
 * exist. Two kinds of operation send this GET:
 * - A read, which now ends with what the object contains.
 * - A change that replaces only the fence. If the object has the expected fence, the change now
 *   sends its PUT. Otherwise it ends as refused. */
static void handle_get_reply(struct operation *op, const struct http_response *response) {
    struct latch_object object = {.evicts = op->target.evicts};
    bool is_there = response->status == 200;
    if (is_there) {
        latch_object_read(response->body, response->body_size_bytes, op->target.home, &object);
        (void)TEXT_COPY(op->etag, response->etag);
    }
    if (op->on_read != NULL) {
        struct driver_reading reading = {.sync = TARGET_INSYNC,
                                         .fence_present = object.fence[0] != '\0'};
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
    if (!text_equal(object.fence, op->fence_before)) {
        struct driver_sent sent = {.reply = DRIVER_REPLY_REFUSED};
        sent.message = marked_format("another fence is there: %.150s", object.fence);
        end_send(op, &sent);
        return;
    }
    memcpy(object.fence, op->fence_after, sizeof object.fence);
    put_object(op, &object);
}

/* Handles the reply to the PUT with which test_write tests whether this node may write the object.
 * That PUT requires an ETag that no object has, so it never changes anything. If S3 answers 412
 * (Precondition Failed) or NoSuchKey, the node has the permission. */
static void handle_test_reply(struct operation *op, const struct http_response *response,
                              bool is_missing, const struct error *error) {
    if (response->error.code != ERROR_OK || response->status >= 500) {
        end_test(op, error, NULL);
        return;
    }
    end_test(op, NULL, response->status == 412 || is_missing ? NULL : error->message);
}

static void handle_put_reply(struct operation *op, const struct http_response *response,
                             const struct aws_error *refused, const struct error *error) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_UNKNOWN};
    long status = response->status;
    if (response->error.code != ERROR_OK) {
        sent.reply = response->sent ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_NOT_SENT;
    } else if (status == 200) {
        sent.reply = DRIVER_REPLY_ACCEPTED;
        /* S3 gives a write no ID, so change_id gets a placeholder. Nothing ever asks S3 about this
         * ID, because reading the object shows whether the write has taken effect. */
        (void)TEXT_COPY(sent.change_id, "written");
    } else {
        bool is_refusal = status == 412 || status == 404 || status == 403 || status == 409;
        sent.reply = is_refusal ? DRIVER_REPLY_REFUSED : DRIVER_REPLY_UNKNOWN;
        sent.retry_later = status == 409 || status == 503 || refused->class == AWS_ERROR_THROTTLED;
    }
    sent.message = sent.reply == DRIVER_REPLY_ACCEPTED ? MARKED_EMPTY : error_marked(error);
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
    if (op->on_tested != NULL) {
        handle_test_reply(op, reply->http, is_missing, &error);
    } else if (op->puts) {
        handle_put_reply(op, reply->http, &reply->refusal, &error);
    } else if (error.code == ERROR_OK || is_missing) {
        handle_get_reply(op, reply->http);
    } else {
        end_failed(op, &error);
    }
}

/* --- starting an operation --- */

bool latch_find_region(const struct latch_target *target, char region[AWS_REGION_SIZE]) {
    size_t bucket = strlen(target->bucket.id);
    const char *host = target->bucket.fence_name;
    if (strncmp(host, target->bucket.id, bucket) != 0 || !text_starts_with(host + bucket, ".s3.")) {
        return false;
    }
    const char *from = host + bucket + strlen(".s3.");
    int length = snprintf(region, AWS_REGION_SIZE, "%.*s", (int)strcspn(from, "."), from);
    return length > 0 && length < AWS_REGION_SIZE;
}

static struct operation *create_operation(struct driver *base, const struct latch_target *target,
                                          void *context) {
    struct latch *latch = (struct latch *)base;
    struct operation *op = allocate_zeroed(sizeof *op);
    op->aws = latch->aws;
    latch_key(latch->cluster, target->service, op->key);
    op->target = *target;
    op->context = context;
    /* This can't fail, because in a valid spec the bucket's host always contains the region. */
    bool has_region = latch_find_region(target, op->region);
    assert(has_region);
    return op;
}

static void read_object(struct driver *driver, const struct driver_target *target,
                        const char *change_id, driver_read_cb on_read, void *context) {
    (void)change_id;
    struct operation *op = create_operation(driver, &target->latch, context);
    op->on_read = on_read;
    send_request(op);
}

static void send_change(struct driver *driver, const struct driver_target *target,
                        const struct driver_change *change, driver_send_cb on_sent, void *context) {
    struct operation *op = create_operation(driver, &target->latch, context);
    const char *fence_after = change->fence_after == NULL ? "" : change->fence_after;
    op->on_sent = on_sent;
    op->deadline_ms = change->deadline_boottime_ms;
    if (change->state_before != NULL) {
        struct latch_object object = {.evicts = latch_state_evicts(change->state_after)};
        (void)TEXT_COPY(object.fence, fence_after);
        latch_state_etag(change->state_before, op->etag, sizeof op->etag);
        put_object(op, &object);
        return;
    }
    (void)TEXT_COPY(op->fence_before, change->fence_before == NULL ? "" : change->fence_before);
    (void)TEXT_COPY(op->fence_after, fence_after);
    send_request(op);
}

static void test_write(struct driver *driver, const struct driver_target *target,
                       driver_tested_cb on_tested, void *context) {
    const struct latch_object object = {.evicts = false};
    struct operation *op = create_operation(driver, &target->latch, context);
    op->on_tested = on_tested;
    (void)TEXT_COPY(op->etag, ETAG_OF_NOTHING);
    put_object(op, &object);
}

static void prefetch_bucket_keys(struct driver *driver, const struct driver_target *target) {
    aws_prefetch_keys(((struct latch *)driver)->aws, target->latch.bucket.role,
                      target->latch.bucket.external_id);
}

/* --- creating and closing the driver --- */

static void close_driver(struct driver *driver) {
    aws_client_close(((struct latch *)driver)->aws, driver->on_closed, driver->closed_context);
    free(driver);
}

enum error_code latch_create(const struct latch_options *options, struct driver **ret_driver,
                             struct error *error) {
    static const struct driver_ops ops = {.read = read_object,
                                          .send = send_change,
                                          .test_write = test_write,
                                          .prepare = prefetch_bucket_keys,
                                          .close = close_driver};
    /* If an environment variable names an invalid S3 endpoint, fail now, and not in the middle of a
     * move. */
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
