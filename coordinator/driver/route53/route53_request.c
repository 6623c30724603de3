/* One request of a call: the keys, the URL, and what the answer means. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "aws/error.h"
#include "aws/http.h"
#include "aws/partition.h"
#include "aws/text.h"
#include "aws/credentials.h"
#include "route53_call.h"
#include "route53_wire.h"

enum {
    CONNECT_TIMEOUT_MS = 5000,
    BACKOFF_FIRST_MS = 250,
    BACKOFF_LAST_MS = 8000,
    BACKOFF_COUNT_MAX = 5, /* of one request: then its caller is told why it takes so long */
};

/* --- replies -------------------------------------------------------------------------------- */

static void describe_refusal(const struct route53_call *call, const struct http_response *response,
                             const struct aws_error *refused, struct error *error) {
    /* A clock gets set: that is worth another try, unlike a lack of permission. */
    bool skewed = refused->class == AWS_ERROR_SKEWED;
    enum error_code code = skewed ? ERROR_UNAVAILABLE : aws_error_code(refused->class);
    if (skewed && response->has_date) {
        uint64_t ours = clock_wall_ms(call->owner->options.clock), theirs = response->date_wall_ms;
        error_set(error, code, "this machine's clock is %llu s %s Route 53's: set it (%s: %s)",
                  (unsigned long long)(ours > theirs ? ours - theirs : theirs - ours) / 1000,
                  ours > theirs ? "ahead of" : "behind", refused->code, refused->message);
    } else {
        error_set(error, code, "%s%s%s", refused->code, refused->code[0] == '\0' ? "" : ": ",
                  refused->message);
    }
    (void)text_clean(error->message);
}

/* A "no" may come from a limit of the account, or for its keys: the next requests go by that. */
static void heed_refusal(const struct route53_call *call, const struct aws_error *refused) {
    struct route53 *owner = call->owner;
    const struct driver_target *target = &call->target;
    if (refused->class == AWS_ERROR_CREDENTIALS) {
        credentials_distrust(owner->credentials, target->role_arn, target->external_id);
    } else if (refused->class == AWS_ERROR_THROTTLED) {
        route53_budget_refused(&owner->budget, target->role_arn, route53_now_ms(owner));
    }
}

static void on_sent_reply(void *context, const struct http_response *response) {
    static const struct error none = {ERROR_OK, ""};
    struct route53_call *call = context;
    struct driver_sent *sent = &call->sent;
    struct route53_change_info info;
    struct aws_error refused;
    struct error error;
    sent->reply = DRIVER_REPLY_UNKNOWN;
    if (response->error.code != ERROR_OK) {
        sent->reply = response->sent ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_NOT_SENT;
        (void)TEXT_COPY(sent->message, response->error.message);
    } else if (response->status == 200) {
        if (route53_read_change_info(response->body, response->body_size_bytes, &info, &error) ==
            ERROR_OK) {
            sent->reply = DRIVER_REPLY_ACCEPTED;
            (void)TEXT_COPY(sent->change_id, info.id);
        } else {
            (void)TEXT_COPY(sent->message, error.message);
        }
    } else {
        aws_error_read(response->status, response->body, response->body_size_bytes, &refused);
        bool known = refused.class != AWS_ERROR_SERVER && refused.class != AWS_ERROR_STRANGE &&
                     response->status >= 400 && response->status < 500;
        sent->reply = known ? DRIVER_REPLY_REFUSED : DRIVER_REPLY_UNKNOWN;
        sent->retry_later = refused.class == AWS_ERROR_THROTTLED || refused.class == AWS_ERROR_BUSY;
        sent->for_good = known && aws_error_is_of_content(refused.class);
        describe_refusal(call, response, &refused, &error);
        (void)TEXT_COPY(sent->message, error.message);
        heed_refusal(call, &refused);
    }
    route53_call_end(call, &none);
}

static uint64_t next_backoff_ms(struct route53_call *call) {
    uint64_t most_ms = BACKOFF_FIRST_MS;
    for (uint32_t i = 0; i < call->backoffs && most_ms < BACKOFF_LAST_MS; i++) {
        most_ms *= 2;
    }
    call->backoffs++;
    return entropy_between(call->owner->options.entropy, most_ms / 4, most_ms);
}

static void read_refused(struct route53_call *call, const struct http_response *response) {
    struct aws_error refused;
    aws_error_read(response->status, response->body, response->body_size_bytes, &refused);
    if (refused.class != AWS_ERROR_CREDENTIALS || !call->keys_renewed) {
        heed_refusal(call, &refused);
    }
    if (refused.class == AWS_ERROR_CREDENTIALS && !call->keys_renewed) {
        call->keys_renewed = true;
        route53_call_again(call, 0);
        return;
    }
    bool later = (refused.class == AWS_ERROR_THROTTLED || refused.class == AWS_ERROR_BUSY) &&
                 call->backoffs < BACKOFF_COUNT_MAX;
    uint64_t delay_ms = later ? next_backoff_ms(call) : 0;
    if (later && route53_now_ms(call->owner) + delay_ms < call->deadline_ms) {
        route53_call_again(call, delay_ms);
        return;
    }
    struct error error;
    describe_refusal(call, response, &refused, &error);
    error_prefix(&error, "Route 53");
    route53_call_end(call, &error);
}

static void read_failed(struct route53_call *call, struct error *error) {
    error_prefix(error, "Route 53");
    route53_call_end(call, error);
}

/* No answer came, or one that isn't Route 53's. */
static void read_unanswered(struct route53_call *call, const struct error *error) {
    struct error passing = driver_error_on_the_way(error);
    read_failed(call, &passing);
}

static bool is_no_such_change(const struct http_response *response) {
    struct aws_error refused;
    aws_error_read(response->status, response->body, response->body_size_bytes, &refused);
    return response->status == 404 && strcmp(refused.code, "NoSuchChange") == 0;
}

static void on_change_reply(void *context, const struct http_response *response) {
    struct route53_call *call = context;
    struct error error = response->error;
    struct route53_change_info info = {.insync = false};
    if (error.code != ERROR_OK) {
        read_unanswered(call, &error);
        return;
    }
    if (response->status == 200) {
        if (route53_read_change_info(response->body, response->body_size_bytes, &info, &error) !=
            ERROR_OK) {
            read_unanswered(call, &error);
            return;
        }
        call->sync = info.insync ? DRIVER_SYNC_INSYNC : DRIVER_SYNC_PENDING;
    } else if (is_no_such_change(response)) {
        call->sync = DRIVER_SYNC_NO_SUCH_CHANGE;
    } else {
        read_refused(call, response);
        return;
    }
    call->change_id[0] = '\0';
    call->backoffs = 0;
    route53_call_again(call, 0);
}

/* Health checks have a limit of their own, so their Throttling must not slow changes down. */
static void on_get_reply(void *context, const struct http_response *response) {
    struct route53_call *call = context;
    struct error error = response->error;
    struct aws_error refused;
    if (error.code != ERROR_OK) {
        read_unanswered(call, &error);
    } else if (response->status != 200) {
        aws_error_read(response->status, response->body, response->body_size_bytes, &refused);
        describe_refusal(call, response, &refused, &error);
        read_failed(call, &error);
    } else {
        buffer_init(&call->body, 0);
        if (!buffer_append(&call->body, response->body, response->body_size_bytes) ||
            call->body.data == NULL) {
            error_set(&error, ERROR_UNAVAILABLE, "Route 53: a reply that is empty, or too long");
        }
        route53_call_end(call, &error);
    }
}

static void take_page(struct route53_call *call, const struct route53_query *query,
                      const struct route53_page *page) {
    struct error error = {ERROR_OK, ""};
    bool done = false;
    call->backoffs = 0;
    call->saw_beginning = call->saw_beginning || query->name[0] == '\0';
    if (route53_reader_take(call->reader, query, page, &done, &error) != ERROR_OK) {
        read_failed(call, &error);
    } else if (done) {
        route53_call_end(call, &error);
    } else {
        route53_call_again(call, 0);
    }
}

static void on_list_reply(void *context, const struct http_response *response) {
    const struct route53_call *asked = context;
    struct route53 *owner = asked->owner;
    const struct route53_query query = asked->query;
    struct error error = response->error;
    struct route53_page page;
    bool has_page =
        error.code == ERROR_OK && response->status == 200 &&
        route53_read_page(response->body, response->body_size_bytes, &page, &error) == ERROR_OK;
    for (struct route53_call *call = owner->first; call != NULL; call = call->next) {
        if (call->listing != asked) {
            continue;
        }
        call->listing = NULL;
        if (has_page) {
            take_page(call, &query, &page);
        } else if (error.code != ERROR_OK) {
            read_unanswered(call, &error);
        } else {
            read_refused(call, response);
        }
    }
    if (has_page) {
        route53_page_finish(&page);
    }
}

/* --- requests ------------------------------------------------------------------------------- */

const char *route53_zone_id(const struct driver_target *target) {
    static const char prefix[] = "/hostedzone/";
    return text_starts_with(target->zone, prefix) ? target->zone + sizeof prefix - 1 : target->zone;
}

bool route53_is_same_zone(const struct route53_call *a, const struct route53_call *b) {
    return strcmp(route53_zone_id(&a->target), route53_zone_id(&b->target)) == 0;
}

static bool waits_for_listing(const struct route53_call *call) {
    return call->kind == CALL_READ && call->state == CALL_WAITING && call->end.code == ERROR_OK &&
           call->change_id[0] == '\0';
}

/* All who wait for a listing of this zone, with the same rights, take part in this one: it begins
 * after each of them has asked. Several begin at the zone's beginning, where a small one fits into
 * the page. Returns how long it may take: the longest of their times. */
static uint64_t share_listing(struct route53_call *asks) {
    uint64_t deadline_ms = asks->deadline_ms;
    bool all_new = !asks->saw_beginning;
    uint32_t others = 0;
    asks->listing = asks;
    for (struct route53_call *call = asks->owner->first; call != NULL; call = call->next) {
        if (waits_for_listing(call) && route53_is_same_zone(call, asks) &&
            text_equal(call->target.role_arn, asks->target.role_arn) &&
            text_equal(call->target.external_id, asks->target.external_id)) {
            call->state = CALL_BUSY;
            call->listing = asks;
            others++;
            all_new = all_new && !call->saw_beginning;
            deadline_ms = call->deadline_ms > deadline_ms ? call->deadline_ms : deadline_ms;
        }
    }
    if (others > 0 && all_new) {
        memset(&asks->query, 0, sizeof asks->query);
    } else {
        route53_reader_next(asks->reader, &asks->query);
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

static void send_request(struct route53_call *call, const struct aws_keys *keys) {
    struct route53 *owner = call->owner;
    uint64_t now = route53_now_ms(owner);
    uint64_t deadline_ms = call->deadline_ms;
    struct http_request request = {.method = "GET",
                                   .timeout_ms = owner->options.request_timeout_ms};
    http_response_cb on_reply = on_list_reply;
    struct buffer url;
    buffer_init(&url, (size_t)16 * 1024);
    buffer_append_format(&url, "%s/%s/", owner->endpoint, ROUTE53_API_VERSION);
    if (call->kind == CALL_SEND) {
        on_reply = on_sent_reply;
        buffer_append_format(&url, "hostedzone/%s/rrset/", route53_zone_id(&call->target));
        request.method = "POST";
        request.body = call->body.data;
        request.body_size_bytes = call->body.size_bytes;
        request.headers[0] = "Content-Type: application/xml";
        request.effect = true;
        request.deadline_boottime_ms = deadline_ms;
    } else if (call->kind == CALL_GET) {
        on_reply = on_get_reply;
        buffer_append_text(&url, call->path);
    } else if (call->change_id[0] != '\0') {
        on_reply = on_change_reply;
        buffer_append_format(&url, "change/%s", call->change_id);
    } else {
        deadline_ms = share_listing(call);
        buffer_append_format(&url, "hostedzone/%s/rrset?", route53_zone_id(&call->target));
        append_list_query(call, &url);
    }
    uint64_t left_ms = deadline_ms > now ? deadline_ms - now : 1;
    request.connect_timeout_ms =
        left_ms < CONNECT_TIMEOUT_MS ? (uint32_t)left_ms : CONNECT_TIMEOUT_MS;
    if (call->kind == CALL_READ && left_ms < request.timeout_ms) {
        request.timeout_ms = (uint32_t)left_ms;
    }
    if (url.failed) {
        struct http_response none = {.sent = false};
        error_set(&none.error, ERROR_LIMIT, "too long a request");
        on_reply(call, &none);
    } else {
        request.url = url.data;
        struct aws_request signed_request = {request, keys, "route53",
                                             owner->partition->route53_region};
        aws_http_send(owner->http, &signed_request, on_reply, call);
    }
    buffer_finish(&url);
}

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct route53_call *call = context;
    struct route53 *owner = call->owner;
    struct error problem = {.code = ERROR_OK};
    if (error != NULL) {
        problem = *error;
    } else if (owner->closing) {
        error_set(&problem, ERROR_CANCELLED, "cancelled");
    } else if (route53_now_ms(owner) >= call->deadline_ms) {
        error_set(&problem, ERROR_TIMEOUT, "the deadline passed while waiting for credentials");
    }
    if (problem.code != ERROR_OK) {
        route53_call_end(call, &problem);
        return;
    }
    send_request(call, keys);
}

void route53_call_request(struct route53_call *call) {
    credentials_get(call->owner->credentials, call->target.role_arn, call->target.external_id,
                    on_keys, call);
}
