/* Sessions, clients and calls (aws/client.h). This file joins the cache of credentials
 * (aws/credentials.h), the endpoints (aws/endpoint.h) and signed HTTP (aws/http.h). */
#include "aws/client.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/limits.h"
#include "aws/budget.h"
#include "aws/credential_source.h"

struct aws_session {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct aws_partition *partition;
    struct aws_http *http; /* for fetching credentials */
    struct credentials *credentials;
    struct aws_budget budget;
    unsigned references; /* the creator, and each client that isn't closing */
    unsigned clients_created;
};

struct aws_client {
    struct aws_session *session; /* NULL: the client is closing */
    struct aws_http *http;
    unsigned user;       /* its number in the cache of credentials */
    unsigned open_parts; /* `http`, and each wait for keys */
    void (*on_closed)(void *context);
    void *closed_context;
};

struct key_wait {
    struct aws_client *client;
    credentials_cb on_keys;
    void *context;
};

struct call {
    struct aws_client *client;
    char role[ARN_SIZE], external_id[CREDENTIALS_EXTERNAL_ID_SIZE];
    struct aws_call_request request;
    struct buffer url;
    bool is_repeated; /* AWS has refused the call's first keys */
    aws_write_cb write;
    aws_reply_cb on_reply;
    void *context;
};

static const struct error cancelled = ERROR_OF(ERROR_CANCELLED, "cancelled");

/* --- sessions --- */

enum error_code aws_session_create(const struct credentials_options *options,
                                   struct aws_session **ret_session, struct error *error) {
    struct credentials_options with_http = *options;
    char region[AWS_REGION_SIZE];
    const char *ca_file = getenv("AWS_CA_BUNDLE");
    if (ca_file != NULL && strlen(ca_file) >= HTTP_CLIENT_CA_FILE_SIZE) {
        return error_set(error, ERROR_INVALID, "'%.100s' is too long a path of CA certificates",
                         ca_file);
    }
    with_http.http = aws_http_create(options->loop, options->clock);
    credential_find_region(options->region, region);
    struct aws_session *session = allocate_zeroed(sizeof *session);
    *session = (struct aws_session){.loop = options->loop,
                                    .clock = options->clock,
                                    .partition = aws_partition_find(region),
                                    .http = with_http.http,
                                    .credentials = credentials_create(&with_http),
                                    .references = 1};
    *ret_session = session;
    return ERROR_OK;
}

static void on_session_http_closed(void *context) {
    struct aws_session *session = context;
    aws_budget_finish(&session->budget);
    credentials_close(session->credentials, free, session);
}

void aws_session_release(struct aws_session *session) {
    assert(session->references > 0);
    if (--session->references == 0) {
        credentials_stop(session->credentials);
        aws_http_close(session->http, on_session_http_closed, session);
    }
}

const struct aws_partition *aws_session_partition(const struct aws_session *session) {
    return session->partition;
}

struct aws_budget *aws_session_budget(struct aws_session *session) {
    return &session->budget;
}

/* --- clients --- */

struct aws_client *aws_client_create(struct aws_session *session) {
    struct aws_client *client = allocate_zeroed(sizeof *client);
    client->http = aws_http_create(session->loop, session->clock);
    aws_http_share_clock(client->http, session->http);
    client->session = session;
    client->user = ++session->clients_created;
    client->open_parts = 1;
    session->references++;
    return client;
}

static void on_part_closed(void *context) {
    struct aws_client *client = context;
    if (--client->open_parts > 0) {
        return;
    }
    if (client->on_closed != NULL) {
        client->on_closed(client->closed_context);
    }
    free(client);
}

void aws_client_close(struct aws_client *client, void (*on_closed)(void *context), void *context) {
    assert(client->session != NULL);
    client->on_closed = on_closed;
    client->closed_context = context;
    aws_http_close(client->http, on_part_closed, client);
    aws_session_release(client->session);
    client->session = NULL;
}

/* --- keys --- */

static void end_key_wait(void *context, const struct error *error, const struct aws_keys *keys) {
    struct key_wait *wait = context;
    bool is_closing = wait->client->session == NULL;
    if (wait->on_keys != NULL) {
        wait->on_keys(wait->context, is_closing ? &cancelled : error, is_closing ? NULL : keys);
    }
    on_part_closed(wait->client);
    free(wait);
}

void aws_get_keys(struct aws_client *client, const char *role, const char *external_id,
                  credentials_cb on_keys, void *context) {
    if (client->session == NULL) {
        assert(on_keys != NULL);
        on_keys(context, &cancelled, NULL);
        return;
    }
    struct key_wait *wait = allocate_zeroed(sizeof *wait);
    *wait = (struct key_wait){client, on_keys, context};
    client->open_parts++;
    credentials_get(client->session->credentials, client->user, role, external_id, end_key_wait,
                    wait);
}

/* There is no callback for a failure, because the cache logs it. */
void aws_prefetch_keys(struct aws_client *client, const char *role, const char *external_id) {
    aws_get_keys(client, role, external_id, NULL, NULL);
}

void aws_drop_keys(struct aws_client *client, const char *role, const char *external_id) {
    if (client->session != NULL) {
        credentials_distrust(client->session->credentials, client->user, role, external_id);
    }
}

uint64_t aws_wall_ms(const struct aws_client *client) {
    assert(client->session != NULL);
    return aws_http_wall_ms(client->http);
}

/* --- writing a request --- */

static enum error_code make_url(struct call *call, struct error *error) {
    const struct aws_call_request *request = &call->request;
    const char *path = request->path.size_bytes == 0 ? "" : request->path.data;
    char base[AWS_URL_SIZE];
    if (request->service == &aws_s3) {
        return aws_append_s3_url(&call->url, request->region, request->bucket, request->bucket_host,
                                 path, error);
    }
    enum error_code code = aws_service_url(request->service, request->region, base, error);
    if (code == ERROR_OK) {
        buffer_append_format(&call->url, "%s/%s", base, path);
    }
    return code;
}

static enum error_code write_request(struct call *call, struct error *error) {
    struct aws_call_request *request = &call->request;
    enum error_code code = call->write(call->context, request, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (request->service == &aws_route53) {
        request->region = call->client->session->partition->route53_region;
    }
    code = make_url(call, error);
    if (code == ERROR_OK && (call->url.failed || request->path.failed || request->body.failed)) {
        code = error_set(error, ERROR_LIMIT, "too long a request");
    }
    return code;
}

/* --- calls --- */

static void end_call(struct call *call, const struct aws_reply *reply) {
    call->on_reply(call->context, reply);
    buffer_finish(&call->request.path);
    buffer_finish(&call->request.body);
    buffer_finish(&call->url);
    free(call);
}

static void end_unsent(struct call *call, enum aws_outcome outcome, const struct error *error) {
    const struct http_response nothing = {.error = *error, .body = ""};
    end_call(call, &(struct aws_reply){.outcome = outcome, .error = *error, .http = &nothing});
}

/* From a service that answers in XML, a reply in JSON can only be a proxy's. */
static void read_refusal(const struct aws_service *service, struct aws_reply *reply) {
    const struct http_response *http = reply->http;
    struct aws_error *refusal = &reply->refusal;
    if (service->answers_in_json && http->body_size_bytes > 0 && http->body[0] == '{') {
        aws_error_read_json(http->status, http->body, http->body_size_bytes, refusal);
    } else {
        aws_error_read(http->status, http->body, http->body_size_bytes, refusal);
    }
    reply->outcome = AWS_REFUSED;
    struct marked_text words = aws_error_words(refusal);
    error_fill(&reply->error, aws_error_code(refusal->class), MARKED, MARKED_ARGS(words));
}

static void send_with_keys(void *context, const struct error *error, const struct aws_keys *keys);

static void on_response(void *context, const struct http_response *response) {
    struct call *call = context;
    struct aws_reply reply = {.outcome = AWS_SUCCEEDED, .error = response->error, .http = response};
    if (response->error.code != ERROR_OK) {
        reply.outcome = AWS_UNANSWERED;
    } else if (response->status != 200) {
        read_refusal(call->request.service, &reply);
    }
    /* If the new keys are refused too, fetching a third set right away would not help. */
    if (reply.outcome == AWS_REFUSED && reply.refusal.class == AWS_ERROR_CREDENTIALS &&
        !call->is_repeated) {
        aws_drop_keys(call->client, call->role, call->external_id);
        if (!call->request.effect || call->request.is_safe_to_repeat) {
            call->is_repeated = true;
            aws_get_keys(call->client, call->role, call->external_id, send_with_keys, call);
            return;
        }
    }
    end_call(call, &reply);
}

static void send_with_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct call *call = context;
    const struct aws_call_request *request = &call->request;
    struct error problem;
    if (error != NULL) {
        end_unsent(call, error->code == ERROR_CANCELLED ? AWS_NOT_TRIED : AWS_NO_KEYS, error);
        return;
    }
    if (!call->is_repeated && write_request(call, &problem) != ERROR_OK) {
        end_unsent(call, AWS_NOT_TRIED, &problem);
        return;
    }
    struct aws_request to_sign = {
        .http = {.method = request->method,
                 .url = call->url.data,
                 .body = request->body.data,
                 .body_size_bytes = request->body.size_bytes,
                 .timeout_ms = request->timeout_ms,
                 .connect_timeout_ms = request->connect_timeout_ms,
                 .effect = request->effect,
                 .deadline_boottime_ms = request->deadline_boottime_ms},
        .keys = keys,
        .sign_service = request->service->name,
        .sign_region = request->region,
    };
    memcpy(to_sign.http.headers, request->headers, sizeof request->headers);
    aws_http_send(call->client->http, &to_sign, on_response, call);
}

void aws_call(struct aws_client *client, const char *role, const char *external_id,
              aws_write_cb write, aws_reply_cb on_reply, void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){.client = client,
                          .request.method = "GET",
                          .write = write,
                          .on_reply = on_reply,
                          .context = context};
    (void)TEXT_COPY(call->role, role);
    (void)TEXT_COPY(call->external_id, external_id);
    aws_get_keys(client, role, external_id, send_with_keys, call);
}
