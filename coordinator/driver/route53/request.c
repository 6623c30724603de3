/* The HTTP requests of the Route 53 driver. A call (a read, change or GET; see call.h) waits in the
 * queue of driver.c. When the queue lets the call proceed, this file sends the call's next request.
 * The reply either ends the call, or makes it wait in the queue to send another request. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "aws/text.h"
#include "call.h"
#include "xml_bodies.h"

enum {
    CONNECT_TIMEOUT_MS = 5000,
    BACKOFF_FIRST_MS = 250,
    BACKOFF_COUNT_MAX = 5, /* after this many retries of a request, the caller gets the error */
};

/* --- replies -------------------------------------------------------------------------------- */

static struct error describe_refusal(const struct route53_call *call,
                                     const struct aws_reply *reply) {
    struct error error = reply->error;
    if (reply->refusal.class != AWS_ERROR_SKEWED) {
        return error;
    }
    /* Route 53 refused the request because this machine's clock is wrong. A clock can be corrected,
     * so make the error retryable, unlike the error for a missing permission. */
    error.code = ERROR_UNAVAILABLE;
    if (reply->http->has_date) {
        uint64_t ours = clock_wall_ms(call->owner->options.clock);
        uint64_t theirs = reply->http->date_wall_ms;
        error_fill(&error, error.code, "this machine's clock is %llu s %-s Route 53's: set it (%s)",
                   (unsigned long long)(ours > theirs ? ours - theirs : theirs - ours) / 1000,
                   ours > theirs ? "ahead of" : "behind", reply->error.message);
        (void)text_clean(error.message);
    }
    return error;
}

/* Slows down further requests to the same AWS account if Route 53 has throttled this request. */
static void heed_throttling(const struct route53_call *call, const struct aws_error *refusal) {
    struct route53 *owner = call->owner;
    if (refusal->class == AWS_ERROR_THROTTLED) {
        route53_budget_refused(&owner->budget, call->target.spec.role, route53_now_ms(owner));
    }
}

static bool is_worth_waiting(const struct aws_error *refusal) {
    return refusal->class == AWS_ERROR_THROTTLED || refusal->class == AWS_ERROR_BUSY;
}

/* Handles the reply to a change of records. The change is reported as refused only if Route 53
 * answered with a 4xx error that Noctua knows. After any other failure of a request that was sent,
 * the outcome is reported as unknown, because Route 53 may have applied the change. */
static void on_sent_reply(void *context, const struct aws_reply *reply) {
    static const struct error none = {0};
    struct route53_call *call = context;
    const struct http_response *http = reply->http;
    const struct aws_error *refusal = &reply->refusal;
    struct driver_sent *sent = &call->sent;
    struct route53_change_info info;
    struct error error = reply->error;
    sent->reply = DRIVER_REPLY_UNKNOWN;
    if (reply->outcome == AWS_REFUSED) {
        bool known = refusal->class != AWS_ERROR_SERVER && refusal->class != AWS_ERROR_STRANGE &&
                     http->status >= 400 && http->status < 500;
        sent->reply = known ? DRIVER_REPLY_REFUSED : DRIVER_REPLY_UNKNOWN;
        sent->retry_later = is_worth_waiting(refusal);
        sent->for_good = known && aws_error_is_of_content(refusal->class);
        sent->is_denied = refusal->class == AWS_ERROR_DENIED;
        error = describe_refusal(call, reply);
        heed_throttling(call, refusal);
    } else if (reply->outcome != AWS_SUCCEEDED) {
        sent->reply = http->sent ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_NOT_SENT;
    } else if (route53_read_change_info(http->body, http->body_size_bytes, &info, &error) ==
               ERROR_OK) {
        sent->reply = DRIVER_REPLY_ACCEPTED;
        (void)TEXT_COPY(sent->change_id, info.id);
    }
    sent->message = sent->reply == DRIVER_REPLY_ACCEPTED ? MARKED_EMPTY : error_marked(&error);
    route53_call_end(call, &none);
}

static void end_read_with_error(struct route53_call *call, struct error error) {
    error_add_prefix(&error, "Route 53");
    route53_call_end(call, &error);
}

/* Ends a read whose request has not succeeded. */
static void give_up_read(struct route53_call *call, const struct aws_reply *reply) {
    if (reply->outcome == AWS_REFUSED) {
        end_read_with_error(call, describe_refusal(call, reply));
    } else if (reply->outcome == AWS_UNANSWERED) {
        end_read_with_error(call, driver_error_as_retryable(&reply->error));
    } else {
        route53_call_end(call, &reply->error);
    }
}

/* Handles a failed request of a read. If Route 53 has throttled the request or is busy, the request
 * is retried after a random pause. The longest possible pause doubles with each retry. Any other
 * failure ends the read, and so does running out of retries or time. */
static void retry_or_give_up_read(struct route53_call *call, const struct aws_reply *reply) {
    if (reply->outcome == AWS_REFUSED && is_worth_waiting(&reply->refusal)) {
        heed_throttling(call, &reply->refusal);
        if (call->backoffs < BACKOFF_COUNT_MAX) {
            uint64_t most_ms = (uint64_t)BACKOFF_FIRST_MS << call->backoffs++;
            uint64_t delay_ms = entropy_between(call->owner->options.entropy, most_ms / 4, most_ms);
            if (route53_now_ms(call->owner) + delay_ms < call->deadline_ms) {
                route53_call_again(call, delay_ms);
                return;
            }
        }
    }
    give_up_read(call, reply);
}

/* Handles the reply to GetChange, which says whether a change has reached all of Route 53's name
 * servers. After that, the read goes on to list the zone's records. */
static void on_get_change_reply(void *context, const struct aws_reply *reply) {
    struct route53_call *call = context;
    const struct http_response *http = reply->http;
    struct route53_change_info info = {.insync = false};
    struct error error;
    if (http->status == 404 && text_equal(reply->refusal.code, "NoSuchChange")) {
        call->sync = TARGET_NO_SUCH_CHANGE;
    } else if (reply->outcome != AWS_SUCCEEDED) {
        retry_or_give_up_read(call, reply);
        return;
    } else if (route53_read_change_info(http->body, http->body_size_bytes, &info, &error) ==
               ERROR_OK) {
        call->sync = info.insync ? TARGET_INSYNC : TARGET_PENDING;
    } else {
        end_read_with_error(call, driver_error_as_retryable(&error));
        return;
    }
    call->change_id[0] = '\0';
    call->backoffs = 0;
    route53_call_again(call, 0);
}

/* Handles the reply to a GET from route53_get. Unlike other requests, a GET that Route 53 has
 * throttled doesn't make the driver slow down (budget.c). Route 53 has a separate rate limit for
 * requests about health checks, and exceeding that limit must not delay changes of records. */
static void on_get_reply(void *context, const struct aws_reply *reply) {
    struct route53_call *call = context;
    struct error error = reply->error;
    if (reply->outcome != AWS_SUCCEEDED) {
        give_up_read(call, reply);
        return;
    }
    if (!buffer_append(&call->body, reply->http->body, reply->http->body_size_bytes) ||
        call->body.data == NULL) {
        error_fill(&error, ERROR_UNAVAILABLE, "Route 53: a reply that is %s",
                   reply->http->body_size_bytes == 0 ? "empty" : "too long");
    }
    route53_call_end(call, &error);
}

static void feed_listing_part(struct route53_call *call, const struct route53_query *query,
                              const struct route53_listing_part *page) {
    struct error error = {0};
    bool done = false;
    call->backoffs = 0;
    call->saw_beginning = call->saw_beginning || query->name[0] == '\0';
    if (call->target.listing != LISTING_NONE) {
        route53_listing_take(&call->seen, &call->target, query, page);
    }
    if (route53_reader_take(call->reader, query, page, &done, &error) != ERROR_OK) {
        end_read_with_error(call, error);
    } else if (done) {
        route53_call_end(call, &error);
    } else {
        route53_call_again(call, 0);
    }
}

/* Handles the reply to ListResourceRecordSets. Several reads may share that request, so each of
 * them gets the listed records, or the failure. */
static void on_list_reply(void *context, const struct aws_reply *reply) {
    const struct route53_call *sending_call = context;
    struct route53 *owner = sending_call->owner;
    const struct route53_query query = sending_call->query;
    const struct http_response *http = reply->http;
    struct error error = reply->error;
    struct route53_listing_part page;
    bool has_page =
        reply->outcome == AWS_SUCCEEDED &&
        route53_read_listing_part(http->body, http->body_size_bytes, &page, &error) == ERROR_OK;
    for (struct route53_call *call = owner->first; call != NULL; call = call->next) {
        if (call->listing != sending_call) {
            continue;
        }
        call->listing = NULL;
        if (has_page) {
            feed_listing_part(call, &query, &page);
        } else if (reply->outcome == AWS_SUCCEEDED) {
            end_read_with_error(call, driver_error_as_retryable(&error));
        } else {
            retry_or_give_up_read(call, reply);
        }
    }
    if (has_page) {
        route53_listing_part_finish(&page);
    }
}

/* --- requests ------------------------------------------------------------------------------- */

const char *route53_zone_id(const struct zone_target *target) {
    static const char prefix[] = "/hostedzone/";
    return text_starts_with(target->spec.id, prefix) ? target->spec.id + sizeof prefix - 1
                                                     : target->spec.id;
}

bool route53_is_same_zone(const struct route53_call *a, const struct route53_call *b) {
    return strcmp(route53_zone_id(&a->target), route53_zone_id(&b->target)) == 0;
}

static bool waits_for_listing(const struct route53_call *call) {
    return call->kind == CALL_READ && call->state == CALL_WAITING && call->end.code == ERROR_OK &&
           call->change_id[0] == '\0';
}

/* Lets several reads share one request that lists a zone's records. `sender` is the read that is
 * about to send the request. Every waiting read that needs to list the same zone with the same IAM
 * role will get the reply too. The records are fresh enough for those reads, because the request is
 * sent after they began. Returns the latest deadline among all these reads.
 *
 * Also sets sender->query, which says where the listing starts:
 * - At the beginning of the zone, if the request is shared or `sender` asks for that, and none of
 *   its reads has received the beginning yet. A small zone fits into one reply, which then serves
 *   all reads.
 * - Otherwise at the next DNS name that `sender` needs. */
static uint64_t share_listing(struct route53_call *sender) {
    uint64_t deadline_ms = sender->deadline_ms;
    bool all_new = !sender->saw_beginning;
    uint32_t others = 0;
    for (struct route53_call *call = sender->owner->first; call != NULL; call = call->next) {
        if (waits_for_listing(call) && call->target.is_background == sender->target.is_background &&
            route53_is_same_zone(call, sender) &&
            text_equal(call->target.spec.role, sender->target.spec.role) &&
            text_equal(call->target.spec.external_id, sender->target.spec.external_id)) {
            call->state = CALL_BUSY;
            call->listing = sender;
            others++;
            all_new = all_new && !call->saw_beginning;
            deadline_ms = call->deadline_ms > deadline_ms ? call->deadline_ms : deadline_ms;
        }
    }
    if (all_new && (others > 0 || sender->target.listing == LISTING_FROM_START)) {
        memset(&sender->query, 0, sizeof sender->query);
    } else {
        route53_reader_next(sender->reader, &sender->query);
    }
    return deadline_ms;
}

static void append_list_query(const struct route53_call *call, struct buffer *url) {
    const struct aws_parameter parameters[] = {
        {"maxitems", ROUTE53_PAGE_ITEMS},
        {"name", call->query.name},
        {"type", call->query.type},
        {"identifier", call->query.identifier},
    };
    uint32_t count = 1;
    count += call->query.name[0] != '\0';
    count += call->query.type[0] != '\0';
    count += call->query.identifier[0] != '\0';
    (void)aws_append_query(url, parameters, count);
}

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    struct route53_call *call = context;
    struct buffer *path = &request->path;
    uint64_t now = route53_now_ms(call->owner);
    uint64_t deadline_ms = call->deadline_ms;
    /* Send nothing once the driver is closing. This has to be checked here, because the AWS client
     * would still send the request: the driver closes that client only in the next iteration of the
     * event loop. */
    if (call->owner->closing) {
        return error_set(error, ERROR_CANCELLED, "cancelled");
    }
    if (now >= deadline_ms) {
        return error_set(error, ERROR_TIMEOUT, "the deadline passed while waiting for credentials");
    }
    request->service = &aws_route53;
    buffer_append_text(path, ROUTE53_API_VERSION "/");
    if (call->kind == CALL_SEND) {
        buffer_append_format(path, "hostedzone/%s/rrset/", route53_zone_id(&call->target));
        buffer_append(&request->body, call->body.data, call->body.size_bytes);
        request->method = "POST";
        request->headers[0] = "Content-Type: application/xml";
        request->effect = true;
    } else if (call->kind == CALL_GET) {
        buffer_append_text(path, call->path);
    } else if (call->change_id[0] != '\0') {
        buffer_append_format(path, "change/%s", call->change_id);
    } else {
        deadline_ms = share_listing(call);
        buffer_append_format(path, "hostedzone/%s/rrset?", route53_zone_id(&call->target));
        append_list_query(call, path);
    }
    uint64_t left_ms = deadline_ms - now;
    request->deadline_boottime_ms = deadline_ms;
    request->connect_timeout_ms =
        left_ms < CONNECT_TIMEOUT_MS ? (uint32_t)left_ms : CONNECT_TIMEOUT_MS;
    request->timeout_ms = call->owner->options.request_timeout_ms;
    if (call->kind == CALL_READ && left_ms < request->timeout_ms) {
        request->timeout_ms = (uint32_t)left_ms;
    }
    return ERROR_OK;
}

void route53_call_request(struct route53_call *call) {
    assert(call->state == CALL_BUSY);
    aws_reply_cb on_reply = on_list_reply;
    if (call->kind == CALL_SEND) {
        on_reply = on_sent_reply;
    } else if (call->kind == CALL_GET) {
        on_reply = on_get_reply;
    } else if (call->change_id[0] != '\0') {
        on_reply = on_get_change_reply;
    } else {
        call->listing = call;
    }
    aws_call(call->owner->aws, call->target.spec.role, call->target.spec.external_id, write_request,
             on_reply, call);
}
