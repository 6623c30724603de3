/* The driver of latches. One operation has one request under way: for keys, or to S3. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "aws/endpoint.h"
#include "aws/error.h"
#include "aws/http.h"
#include "aws/partition.h"
#include "base/text.h"
#include "aws/credential_source.h"
#include "aws/credentials.h"
#include "latch_private.h"
#include "object.h"

#define REQUEST_TIMEOUT_MS 5000
#define CONNECT_TIMEOUT_MS 2000
#define PUBLIC_URL "https://s3.amazonaws.com"
#define ETAG_OF_NOTHING "\"00000000000000000000000000000000\"" /* no object has it */

struct operation {
    struct latch *latch;
    struct driver_target target;
    char region[AWS_REGION_SIZE]; /* the bucket's */
    bool puts;                    /* the request under way; else it reads */
    bool keys_renewed;
    /* What a change expects and wants; of a change of the fence alone, its text is read first. */
    bool expects_fence;
    char fence_before[DRIVER_FENCE_MAX], fence_after[DRIVER_FENCE_MAX];
    char etag[HTTP_CLIENT_ETAG_SIZE]; /* "": creates the object */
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

static void on_reply(void *context, const struct http_response *response);

static void send_request(struct operation *op, const struct aws_keys *keys) {
    const struct latch *latch = op->latch;
    char key[LATCH_KEY_SIZE];
    char url[AWS_URL_SIZE + DNS_NAME_SIZE + LATCH_KEY_SIZE];
    char condition[HTTP_CLIENT_ETAG_SIZE + 16];
    latch_key(latch->cluster, op->target.service, key);
    (void)snprintf(url, sizeof url, "%s/%s/%s",
                   latch->endpoint[0] != '\0' ? latch->endpoint : "https:/",
                   latch->endpoint[0] != '\0' ? op->target.zone : op->target.fence_name, key);
    (void)snprintf(condition, sizeof condition, "%s: %s",
                   op->etag[0] == '\0' ? "If-None-Match" : "If-Match",
                   op->etag[0] == '\0' ? "*" : op->etag);
    struct aws_request request = {
        .http = {.method = op->puts ? "PUT" : "GET",
                 .url = url,
                 .timeout_ms = REQUEST_TIMEOUT_MS,
                 .connect_timeout_ms = CONNECT_TIMEOUT_MS},
        .keys = keys,
        .sign_service = "s3",
        .sign_region = op->region,
    };
    if (op->puts) {
        request.http.body = op->text;
        request.http.body_size_bytes = strlen(op->text);
        request.http.headers[0] = "Content-Type: text/plain";
        request.http.headers[1] = condition;
        /* Checkers ask without a name: what a key of KMS's encrypts, they can't read. */
        request.http.headers[2] = "X-Amz-Server-Side-Encryption: AES256";
        request.http.effect = true;
        request.http.deadline_boottime_ms = op->deadline_ms;
    }
    aws_http_send(latch->http, &request, on_reply, op);
}

static const struct error cancelled = {ERROR_CANCELLED, "cancelled"};

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct operation *op = context;
    if (error != NULL || op->latch->closing) {
        end_failed(op, error != NULL ? error : &cancelled);
        return;
    }
    send_request(op, keys);
}

/* From inside a caller's own call only while the driver is open. */
static void ask(struct operation *op) {
    if (op->latch->closing) {
        end_failed(op, &cancelled);
        return;
    }
    credentials_get(op->latch->credentials, op->target.role_arn, op->target.external_id, on_keys,
                    op);
}

static void put(struct operation *op, const struct latch_object *object) {
    latch_object_write(object, op->target.home, op->target.service, op->text);
    op->puts = true;
    ask(op);
}

/* --- replies --- */

/* An answer that isn't 2xx, in words. */
static void describe(const struct operation *op, const struct aws_error *refused,
                     struct error *error) {
    enum error_code code = aws_error_code(refused->class);
    if (text_equal(refused->code, "PermanentRedirect")) {
        code = ERROR_INVALID; /* another region's bucket */
    } else if (code == ERROR_DENIED && refused->class != AWS_ERROR_DENIED) {
        code = ERROR_UNAVAILABLE; /* keys get renewed, and clocks set */
    }
    (void)error_set(error, code, "S3, bucket %s: %s%s%s", op->target.zone, refused->code,
                    refused->code[0] == '\0' ? "" : ": ", refused->message);
    (void)text_clean(error->message);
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

/* A look changes nothing: its condition can't hold. Whoever learns so may write. */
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

static void on_reply(void *context, const struct http_response *response) {
    struct operation *op = context;
    struct aws_error refused = {.code = ""};
    struct error error = driver_error_on_the_way(&response->error);
    if (error.code != ERROR_OK) {
        (void)error_prefix(&error, "S3, bucket %s", op->target.zone);
    } else if (response->status != 200) {
        aws_error_read(response->status, response->body, response->body_size_bytes, &refused);
        describe(op, &refused, &error);
    }
    if (refused.class == AWS_ERROR_CREDENTIALS && error.code != ERROR_OK) {
        credentials_distrust(op->latch->credentials, op->target.role_arn, op->target.external_id);
        if (!op->puts && !op->keys_renewed) {
            op->keys_renewed = true;
            ask(op);
            return;
        }
    }
    bool is_missing = response->status == 404 && text_equal(refused.code, "NoSuchKey");
    if (op->on_look != NULL) {
        judge_look(op, response, is_missing, &error);
    } else if (op->puts) {
        judge_put(op, response, &refused, &error);
    } else if (error.code == ERROR_OK || is_missing) {
        take_text(op, response);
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
    assert(!latch->closing);
    struct operation *op = allocate_zeroed(sizeof *op);
    op->latch = latch;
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
    ask(op);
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
    ask(op);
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

static void ignore_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    (void)context;
    (void)error; /* the credentials have logged it */
    (void)keys;
}

static void prepare(struct driver *driver, const struct driver_target *target) {
    struct latch *latch = (struct latch *)driver;
    assert(!latch->closing);
    credentials_get(latch->credentials, target->role_arn, target->external_id, ignore_keys, NULL);
}

/* --- life --- */

static void on_credentials_closed(void *context) {
    struct latch *latch = context;
    driver_closed_cb on_closed = latch->on_closed;
    void *closed_context = latch->closed_context;
    free(latch);
    if (on_closed != NULL) {
        on_closed(closed_context);
    }
}

static void on_http_closed(void *context) {
    struct latch *latch = context;
    credentials_close(latch->credentials, on_credentials_closed, latch);
}

/* Requests end with the HTTP client, and what waits for keys with the credentials. */
static void close_driver(struct driver *driver, driver_closed_cb on_closed, void *context) {
    struct latch *latch = (struct latch *)driver;
    assert(!latch->closing);
    latch->closing = true;
    latch->on_closed = on_closed;
    latch->closed_context = context;
    credentials_stop(latch->credentials);
    aws_http_close(latch->http, on_http_closed, latch);
}

enum error_code latch_create(const struct latch_options *options, struct driver **ret_driver,
                             struct error *error) {
    static const struct driver_ops ops = {.read = read_object,
                                          .send = send_change,
                                          .look = look,
                                          .prepare = prepare,
                                          .close = close_driver};
    struct latch *latch = calloc(1, sizeof *latch);
    if (latch == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    latch->base.ops = &ops;
    latch->options = *options;
    (void)TEXT_COPY(latch->cluster, options->cluster);
    char region[AWS_REGION_SIZE];
    enum error_code code = aws_endpoint_find("S3", PUBLIC_URL, latch->endpoint, error);
    if (text_equal(latch->endpoint, PUBLIC_URL)) {
        latch->endpoint[0] = '\0';
    }
    credential_find_region(options->region, region);
    latch->partition = aws_partition_find(region);
    code = code == ERROR_OK
               ? aws_endpoint_find("ROUTE_53", latch->partition->route53_url, latch->route53, error)
               : code;
    code = code == ERROR_OK ? aws_http_create(options->loop, options->clock, &latch->http, error)
                            : code;
    if (code != ERROR_OK) {
        free(latch);
        return code;
    }
    struct credentials_options credentials_options = {
        .loop = options->loop,
        .clock = options->clock,
        .entropy = options->entropy,
        .http = latch->http,
        .node = options->node,
        .region = options->region,
    };
    (void)credentials_create(&credentials_options, &latch->credentials, error);
    assert(latch->credentials != NULL);
    *ret_driver = &latch->base;
    return ERROR_OK;
}
