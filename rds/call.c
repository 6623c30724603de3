/* Sends the requests to RDS and CloudWatch (call.h). The size of a reply is limited by
 * http/client.h, and the depth and size of its XML by aws/xml_document.h. */
#include "call.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/allocate.h"
#include "base/text.h"

#define REQUEST_TIMEOUT_MS 4000
#define CONNECT_TIMEOUT_MS 2000
/* AWS advises exponential backoff with jitter for throttling and for errors of its servers. */
#define ATTEMPT_MAX 4
#define BACKOFF_FIRST_MS 200
#define PAGE_MAX 20
#define NO_CREDENTIALS "no AWS credentials: "

static const struct aws_service rds_service = {.name = "rds", .variable = "RDS"};
static const struct aws_service cloudwatch = {.name = "monitoring", .variable = "CLOUDWATCH"};

struct rds_api *rds_api_create(const struct rds_command *command, const char *region,
                               struct error *error) {
    struct rds_api *api = allocate_zeroed(sizeof *api);
    const struct credentials_options options = {.loop = &api->loop,
                                                .clock = &clock_system,
                                                .entropy = &entropy_system,
                                                .node = "rds",
                                                .region = region};
    struct aws_session *session;
    if (uv_loop_init(&api->loop) != 0) {
        error_fill(error, ERROR_IO, "can't make an event loop");
        free(api);
        return NULL;
    }
    if (aws_session_create(&options, &session, error) != ERROR_OK) {
        (void)uv_loop_close(&api->loop);
        free(api);
        return NULL;
    }
    api->command = command;
    api->client = aws_client_create(session);
    aws_session_release(session);
    return api;
}

void rds_api_destroy(struct rds_api *api) {
    aws_client_close(api->client, NULL, NULL);
    (void)uv_run(&api->loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&api->loop);
    free(api);
}

/* --- one request --- */

uint64_t call_now_ms(void) {
    return clock_boottime_ms(&clock_system);
}

void call_add(struct call *call, const char *name, const char *value) {
    assert(call->count < AWS_PARAMETER_MAX);
    call->parameters[call->count++] = (struct aws_parameter){name, value};
}

struct call call_begin(const char *region, const char *action, uint64_t deadline_ms) {
    const struct aws_service *service =
        text_equal(action, rds_page_action(RDS_PAGE_METRIC)) ? &cloudwatch : &rds_service;
    struct call call = {
        .service = service, .region = region, .action = action, .deadline_ms = deadline_ms};
    call_add(&call, "Action", action);
    call_add(&call, "Version", service == &cloudwatch ? "2010-08-01" : "2014-10-31");
    return call;
}

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    const struct call *call = context;
    uint64_t now = call_now_ms();
    uint64_t limit_ms = call->is_change ? CALL_CHANGE_TIMEOUT_MS : REQUEST_TIMEOUT_MS;
    if (now >= call->deadline_ms) {
        return error_set(error, ERROR_TIMEOUT, "the time has run out");
    }
    request->service = call->service;
    request->region = call->region;
    request->method = "POST";
    request->headers[0] = AWS_FORM_HEADER;
    request->timeout_ms =
        (uint32_t)(call->deadline_ms - now < limit_ms ? call->deadline_ms - now : limit_ms);
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    request->effect = call->is_change;
    return aws_append_query(&request->body, call->parameters, call->count)
               ? ERROR_OK
               : error_set(error, ERROR_NO_MEMORY, "out of memory");
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct call *call = context;
    call->has_ended = true;
    call->may_have_arrived = reply->http->sent;
    call->outcome = reply->outcome;
    call->error = reply->error;
    call->refusal = reply->refusal;
    call->wall_ms = reply->http->has_date ? reply->http->date_wall_ms : 0;
    if (reply->outcome == AWS_SUCCEEDED && !call->is_change) {
        (void)buffer_append(&call->body, reply->http->body, reply->http->body_size_bytes);
    }
}

void call_send_once(struct rds_api *api, struct call *call) {
    call->has_ended = false;
    uv_update_time(&api->loop); /* the program may have slept */
    aws_call(api->client, api->command->role, api->command->external_id, write_request, on_reply,
             call);
    while (!call->has_ended) {
        (void)uv_run(&api->loop, UV_RUN_ONCE);
    }
}

bool call_is_refused_as(const struct call *call, enum aws_error_class class) {
    return call->outcome == AWS_REFUSED && call->refusal.class == class;
}

enum error_code call_say_unknown(const struct rds_command *command, const char *region,
                                 struct error *error) {
    const char *instance = rds_command_instance(command, region);
    return error_set(error, ERROR_NOT_FOUND, "AWS has no %s %.32s: correct the name, or add --role",
                     instance != NULL ? "instance" : "global cluster",
                     instance != NULL ? instance : command->global_cluster);
}

/* The search for credentials skips a file that it can't open, and names that file last. */
static enum error_code say_no_keys(const char *why, struct error *error) {
    const char *path = getenv("AWS_SHARED_CREDENTIALS_FILE");
    if (!text_starts_with(why, NO_CREDENTIALS)) {
        return error_set(error, ERROR_UNAVAILABLE, NO_CREDENTIALS "%s", why);
    }
    if (path != NULL && path[0] == '/' && access(path, R_OK) != 0) {
        return error_set(error, ERROR_UNAVAILABLE, NO_CREDENTIALS "AWS_SHARED_CREDENTIALS_FILE: %s",
                         strerror(errno));
    }
    return error_set(error, ERROR_UNAVAILABLE, "%s", why);
}

/* A node shows only the start of the message. */
enum error_code call_say_failure(const struct rds_api *api, const struct call *call,
                                 struct error *error) {
    if (strstr(call->refusal.code, "NotFound") != NULL && !call->is_change) {
        return call_say_unknown(api->command, call->region, error);
    }
    if (call_is_refused_as(call, AWS_ERROR_DENIED) &&
        text_starts_with(call->refusal.code, "AccessDenied")) {
        return error_set(error, ERROR_DENIED, "allow %s:%s, as `noctuactl spec needs` prints. %s",
                         call->service == &cloudwatch ? "cloudwatch" : "rds", call->action,
                         call->error.message);
    }
    if (call->outcome == AWS_NO_KEYS) {
        return say_no_keys(call->error.message, error);
    }
    bool may_pass = call->outcome != AWS_REFUSED || call_is_refused_as(call, AWS_ERROR_SERVER) ||
                    call_is_refused_as(call, AWS_ERROR_STRANGE) ||
                    call_is_refused_as(call, AWS_ERROR_CREDENTIALS);
    enum error_code code = may_pass ? ERROR_UNAVAILABLE : ERROR_REFUSED;
    return error_set(error, call_is_refused_as(call, AWS_ERROR_THROTTLED) ? ERROR_LIMIT : code,
                     "%s: %s", call->action, call->error.message);
}

/* --- reading --- */

static enum error_code ask(struct rds_api *api, struct call *call, struct error *error) {
    for (uint32_t attempt = 1;; attempt++) {
        call_send_once(api, call);
        if (call->outcome == AWS_SUCCEEDED) {
            return ERROR_OK;
        }
        uint64_t pause_ms =
            entropy_between(&entropy_system, 0, (uint64_t)BACKOFF_FIRST_MS << attempt);
        enum error_code code = call_say_failure(api, call, error);
        if (!rds_may_pass(code) || call->outcome == AWS_NO_KEYS || attempt == ATTEMPT_MAX ||
            call_now_ms() + pause_ms + BACKOFF_FIRST_MS >= call->deadline_ms) {
            return code;
        }
        uv_sleep((unsigned)pause_ms);
    }
}

/* A page may be empty and still have a successor. */
enum error_code call_read_pages(struct rds_api *api, struct call *call, enum rds_page page,
                                struct rds_facts *facts, struct error *error) {
    char marker[RDS_MARKER_SIZE];
    facts->is_found = false;
    for (uint32_t count = 0; count < PAGE_MAX; count++) {
        enum error_code code = ask(api, call, error);
        if (code == ERROR_OK && rds_facts_add(facts, page, call->body.data, call->body.size_bytes,
                                              marker, error) != ERROR_OK) {
            code = error->code = ERROR_UNAVAILABLE; /* a proxy may have answered */
        }
        buffer_finish(&call->body);
        call->count -= count > 0; /* the last page's marker */
        if (code != ERROR_OK || facts->is_found || marker[0] == '\0') {
            return code;
        }
        call_add(call, "Marker", marker);
    }
    call->count--;
    return error_set(error, ERROR_PROTOCOL, "%s has over %d pages", call->action, PAGE_MAX);
}
