#include "scaler.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/endpoint.h"
#include "aws/error.h"
#include "aws/http.h"
#include "aws/partition.h"
#include "aws/credentials.h"

enum { BODY_MAX = 4096, REQUEST_TIMEOUT_MS = 5000, CONNECT_TIMEOUT_MS = 2000 };

/* AWS's Date and some of its times are in whole seconds. */
#define CLOCK_STEP_MS 1000
/* A group tries a failed launch again within minutes. An older failure ends no wait, and a much
 * older one explains nothing. */
#define STUCK_MS 300000
#define AGAINST_MS 1800000

struct scaler {
    struct driver base;
    const struct scaler_kind *kind;
    const struct clock *clock;
    struct aws_http *http;
    struct credentials *credentials;
    bool closing;
    driver_closed_cb on_closed;
    void *closed_context;
};

struct operation {
    struct scaler *scaler;
    struct aws_place place;
    struct error early; /* it can't begin; ends when there are keys, or none */
    enum driver_aim aim;
    uint32_t number;
    unsigned question; /* that is asked; question_count: the change */
    struct scaler_reading reading;
    bool has_new_keys, rehearses;
    uint64_t begun_ms, deadline_ms; /* CLOCK_BOOTTIME */
    uint64_t asked_ms_ago;          /* when it began */
    uint64_t now_ms, asked_ms;      /* by AWS's clock, at the last answer */
    driver_look_cb on_look;         /* or */
    driver_send_cb on_sent;
    void *context;
};

/* --- what follows from a reading --- */

static uint32_t greater(uint32_t a, uint32_t b) {
    return a > b ? a : b;
}

bool scaler_find_change(const struct scaler_reading *reading, enum driver_aim aim, uint32_t number,
                        struct scaler_numbers *ret) {
    bool has_floor = reading->floor != NONE_INDEX;
    *ret = (struct scaler_numbers){NONE_INDEX, NONE_INDEX, NONE_INDEX};
    if (aim == DRIVER_LOWERED) {
        if (has_floor && reading->floor > number) {
            ret->floor = number;
        }
        if (!reading->is_scaled && reading->desired > number) {
            ret->desired = number;
        }
    } else if (has_floor && (reading->floor < number || reading->desired < number)) {
        ret->floor = greater(reading->floor, number);
        /* AWS takes away what is above the ceiling, once anything is written. */
        uint32_t most = greater(reading->desired, ret->floor);
        ret->ceiling = reading->ceiling < most ? most : NONE_INDEX;
    } else if (!has_floor && reading->desired < number) {
        ret->desired = number;
    }
    return ret->floor != NONE_INDEX || ret->desired != NONE_INDEX;
}

/* Also one that began elsewhere meanwhile: a deployment, say. */
static bool has_restart(const struct operation *op) {
    return op->reading.restart_ms + CLOCK_STEP_MS >= op->asked_ms;
}

static bool holds(const struct operation *op) {
    const struct scaler_reading *reading = &op->reading;
    struct scaler_numbers numbers;
    if (op->aim == DRIVER_RESTARTED) {
        return has_restart(op) && reading->is_restarted;
    }
    /* A floor alone proves nothing: a deployment may set ECS's desired count below it. */
    return !scaler_find_change(reading, op->aim, op->number, &numbers);
}

enum error_code scaler_lacks_number(const char *key, struct error *error) {
    return error_set(error, ERROR_PROTOCOL, "the answer has no number for %s", key);
}

/* AWS has no code for it. EC2: "your current vCPU limit", "Your quota allows for 0 more"; ECS:
 * "You've reached the limit on the number of ...". A rate limit passes. ECS begins with the
 * service's name, which may have one of these words in it. */
static bool names_quota(const char *words) {
    words += text_starts_with(words, "(service ") ? strcspn(words, ")") : 0;
    return (strcasestr(words, "quota") != NULL || strcasestr(words, "limit") != NULL) &&
           strcasestr(words, "request limit") == NULL && strcasestr(words, "rate limit") == NULL;
}

static void find_obstacle(const struct operation *op, struct driver_copies *copies) {
    const struct scaler_reading *reading = &op->reading;
    uint64_t found_ms = reading->against_ms == 0 ? op->now_ms : reading->against_ms;
    if (reading->blocked[0] != '\0' && reading->ready < reading->desired) {
        (void)TEXT_COPY(copies->against, reading->blocked);
        copies->is_stuck = !reading->is_starting;
    } else if (found_ms + AGAINST_MS > op->now_ms) {
        (void)TEXT_COPY(copies->against, reading->against);
        copies->is_stuck = !reading->is_starting && names_quota(reading->against) &&
                           found_ms + STUCK_MS > op->now_ms;
    }
}

/* AWS has no dry run for these changes: the reading is all that there is. */
static void foresee(const struct operation *op, struct driver_seen *seen) {
    (void)TEXT_COPY(seen->warning, op->reading.blocked);
    if (op->reading.caution != NULL) {
        driver_caution(seen, "%s", op->reading.caution);
    }
    driver_check_ceiling(seen, op->number);
}

static void see(const struct operation *op, struct driver_seen *ret) {
    const struct scaler_reading *reading = &op->reading;
    *ret = (struct driver_seen){
        .holds = holds(op),
        .is_undone = op->aim == DRIVER_RESTARTED && has_restart(op) && reading->is_undone,
        .copies = {.asked = reading->desired,
                   .ready = reading->ready,
                   .floor = reading->floor,
                   .ceiling = reading->ceiling},
    };
    find_obstacle(op, &ret->copies);
    if (op->rehearses) {
        foresee(op, ret);
    }
    driver_describe_copies(ret, op->aim != DRIVER_RESTARTED ? ""
                                : ret->holds                ? ", all started again"
                                : ret->is_undone  ? ", the restart has failed or was undone"
                                : has_restart(op) ? ", starting again"
                                                  : ", not started again yet");
}

/* --- the end --- */

static void end_look(struct operation *op, const struct error *error,
                     const struct driver_seen *seen) {
    op->on_look(op->context, error, seen);
    free(op);
}

static void end_act(struct operation *op, const struct driver_sent *sent) {
    op->on_sent(op->context, sent);
    free(op);
}

static void end_accepted(struct operation *op, const char *words) {
    struct driver_sent sent = {.reply = DRIVER_REPLY_ACCEPTED};
    (void)TEXT_COPY(sent.message, words);
    end_act(op, &sent);
}

static void end_failed(struct operation *op, const struct error *error,
                       const struct driver_sent *known) {
    struct error told = *error;
    struct driver_sent sent =
        known == NULL ? (struct driver_sent){.reply = DRIVER_REPLY_NOT_SENT} : *known;
    if (op->place.name[0] != '\0') {
        error_prefix(&told, "%.64s in %s", op->place.name, op->place.region);
    }
    if (op->on_look != NULL) {
        end_look(op, &told, NULL);
        return;
    }
    if (op->question < op->scaler->kind->question_count) { /* reading sends nothing that counts */
        sent.reply = DRIVER_REPLY_NOT_SENT;
        sent.for_good = false;
    }
    (void)TEXT_COPY(sent.message, told.message);
    end_act(op, &sent);
}

/* --- one request --- */

static void ask(struct operation *op);

/* False: it is asked again, with other keys. */
static bool explain_refusal(struct operation *op, const struct http_response *response,
                            struct error *error, struct driver_sent *sent) {
    struct aws_error refused;
    bool is_json = response->body_size_bytes > 0 && response->body[0] == '{';
    (is_json ? aws_error_read_json : aws_error_read)(response->status, response->body,
                                                     response->body_size_bytes, &refused);
    if (refused.class == AWS_ERROR_CREDENTIALS) {
        credentials_distrust(op->scaler->credentials, op->place.role, op->place.external_id);
        if (!op->has_new_keys && !op->scaler->closing) {
            op->has_new_keys = true;
            ask(op);
            return false;
        }
    }
    bool is_known = refused.class != AWS_ERROR_SERVER && refused.class != AWS_ERROR_STRANGE;
    sent->reply = is_known ? DRIVER_REPLY_REFUSED : DRIVER_REPLY_UNKNOWN;
    sent->retry_later = refused.class == AWS_ERROR_THROTTLED || refused.class == AWS_ERROR_BUSY;
    sent->for_good = is_known && aws_error_is_of_content(refused.class);
    (void)error_set(error, aws_error_code(refused.class), "%s%s%.200s", refused.code,
                    refused.code[0] == '\0' ? "" : ": ", refused.message);
    return true;
}

/* Restarts are compared with AWS's times, and this machine's clock may be off. */
static void learn_time(struct operation *op, const struct http_response *response) {
    op->now_ms = response->has_date ? response->date_wall_ms : clock_wall_ms(op->scaler->clock);
    uint64_t passed_ms = clock_boottime_ms(op->scaler->clock) - op->begun_ms + op->asked_ms_ago;
    op->asked_ms = op->now_ms > passed_ms ? op->now_ms - passed_ms : 0;
}

static void on_response(void *context, const struct http_response *response) {
    struct operation *op = context;
    const struct scaler_kind *kind = op->scaler->kind;
    struct error error = driver_error_on_the_way(&response->error);
    struct driver_sent sent = {.reply =
                                   response->sent ? DRIVER_REPLY_UNKNOWN : DRIVER_REPLY_NOT_SENT};
    if (error.code == ERROR_OK && response->status != 200 &&
        !explain_refusal(op, response, &error, &sent)) {
        return;
    }
    if (error.code == ERROR_OK && op->question == kind->question_count) {
        end_accepted(op, "written");
        return;
    }
    if (error.code != ERROR_OK ||
        kind->hear(op->question, response->body, response->body_size_bytes, &op->reading, &error) !=
            ERROR_OK) {
        end_failed(op, &error, &sent);
        return;
    }
    learn_time(op, response);
    op->question++;
    ask(op);
}

static void send_request(struct operation *op, const struct scaler_request *what,
                         const struct aws_keys *keys) {
    const struct aws_partition *partition = aws_partition_find(op->place.region);
    char otherwise[AWS_URL_SIZE], base[AWS_URL_SIZE], url[AWS_URL_SIZE + 1], target[128];
    struct error error;
    bool changes = op->question == op->scaler->kind->question_count;
    if (partition == NULL) {
        (void)error_set(&error, ERROR_INVALID, "AWS has no region of that name");
        end_failed(op, &error, NULL);
        return;
    }
    (void)snprintf(otherwise, sizeof otherwise, "https://%s.%s.%s", what->service, op->place.region,
                   partition->domain);
    if (aws_endpoint_find(what->variable, otherwise, base, &error) != ERROR_OK) {
        end_failed(op, &error, NULL);
        return;
    }
    (void)snprintf(url, sizeof url, "%s/", base);
    (void)snprintf(target, sizeof target, "X-Amz-Target: %s", what->target);
    struct aws_request request = {
        .http = {.method = "POST",
                 .url = url,
                 .body = what->body.data,
                 .body_size_bytes = what->body.size_bytes,
                 .headers = {what->target == NULL
                                 ? "Content-Type: application/x-www-form-urlencoded"
                                 : "Content-Type: application/x-amz-json-1.1",
                             what->target == NULL ? NULL : target},
                 .timeout_ms = REQUEST_TIMEOUT_MS,
                 .connect_timeout_ms = CONNECT_TIMEOUT_MS,
                 .effect = changes,
                 .deadline_boottime_ms = op->deadline_ms},
        .keys = keys,
        .sign_service = what->service,
        .sign_region = op->place.region,
    };
    aws_http_send(op->scaler->http, &request, on_response, op);
}

/* --- from one request to the next --- */

/* False: there is nothing to send, and the operation has ended. */
static bool write_change(struct operation *op, struct scaler_request *request) {
    struct scaler_numbers numbers;
    if (op->on_look != NULL) {
        struct driver_seen seen;
        see(op, &seen);
        end_look(op, NULL, &seen);
        return false;
    }
    bool restarts = op->aim == DRIVER_RESTARTED;
    if (restarts ? has_restart(op)
                 : !scaler_find_change(&op->reading, op->aim, op->number, &numbers)) {
        end_accepted(op, "it is so already");
        return false;
    }
    op->scaler->kind->change(&op->place, restarts ? NULL : &numbers, request);
    return true;
}

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    static const struct error cancelled = {ERROR_CANCELLED, "the driver is closed"};
    static const struct error too_long = {ERROR_LIMIT, "too long a request"};
    struct operation *op = context;
    const struct scaler_kind *kind = op->scaler->kind;
    if (op->scaler->closing || op->early.code != ERROR_OK || error != NULL) {
        end_failed(op,
                   op->scaler->closing          ? &cancelled
                   : op->early.code != ERROR_OK ? &op->early
                                                : error,
                   NULL);
        return;
    }
    struct scaler_request request = {.service = ""};
    buffer_init(&request.body, BODY_MAX);
    while (op->question < kind->question_count && request.body.size_bytes == 0) {
        kind->ask(&op->place, op->aim, &op->reading, op->question, &request);
        op->question += request.body.size_bytes == 0;
    }
    if (op->question < kind->question_count || write_change(op, &request)) {
        if (request.body.failed) {
            end_failed(op, &too_long, NULL);
        } else {
            send_request(op, &request, keys);
        }
    }
    buffer_finish(&request.body);
}

static void ask(struct operation *op) {
    credentials_get(op->scaler->credentials, op->place.role, op->place.external_id, on_keys, op);
}

/* --- the beginning --- */

static struct operation *begin(struct driver *driver, const struct driver_target *target,
                               enum driver_aim aim, void *context) {
    struct scaler *scaler = (struct scaler *)driver;
    struct operation *op = allocate_zeroed(sizeof *op);
    assert(!scaler->closing && aim >= DRIVER_RAISED);
    op->scaler = scaler;
    op->aim = aim;
    op->number = target->number;
    op->rehearses = target->rehearses && aim == DRIVER_RAISED;
    op->reading.floor = NONE_INDEX;
    op->asked_ms_ago = target->asked_ms_ago;
    op->begun_ms = clock_boottime_ms(scaler->clock);
    op->context = context;
    (void)aws_settings_read(target->settings, target->region, &op->place, &op->early);
    ask(op);
    return op;
}

static void look(struct driver *driver, const struct driver_target *target, enum driver_aim aim,
                 const char *eid, driver_look_cb on_look, void *context) {
    (void)eid;
    begin(driver, target, aim, context)->on_look = on_look;
}

static void act(struct driver *driver, const struct driver_target *target, enum driver_aim aim,
                const char *eid, uint64_t deadline_boottime_ms, driver_send_cb on_sent,
                void *context) {
    struct operation *op = begin(driver, target, aim, context);
    (void)eid;
    op->on_sent = on_sent;
    op->deadline_ms = deadline_boottime_ms;
}

static void ignore_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    (void)context;
    (void)error; /* the credentials have logged it */
    (void)keys;
}

static void prepare(struct driver *driver, const struct driver_target *target) {
    const struct scaler *scaler = (struct scaler *)driver;
    struct aws_place place;
    if (aws_settings_read(target->settings, target->region, &place, NULL) == ERROR_OK) {
        credentials_get(scaler->credentials, place.role, place.external_id, ignore_keys, NULL);
    }
}

/* --- life --- */

static void on_credentials_closed(void *context) {
    struct scaler *scaler = context;
    driver_closed_cb on_closed = scaler->on_closed;
    void *closed_context = scaler->closed_context;
    free(scaler);
    if (on_closed != NULL) {
        on_closed(closed_context);
    }
}

static void on_http_closed(void *context) {
    struct scaler *scaler = context;
    credentials_close(scaler->credentials, on_credentials_closed, scaler);
}

/* The end of http ends what was asked; that of the credentials what waits for keys. */
static void close_scaler(struct driver *driver, driver_closed_cb on_closed, void *context) {
    struct scaler *scaler = (struct scaler *)driver;
    scaler->closing = true;
    scaler->on_closed = on_closed;
    scaler->closed_context = context;
    credentials_stop(scaler->credentials);
    aws_http_close(scaler->http, on_http_closed, scaler);
}

enum error_code scaler_create(const struct scaler_kind *kind,
                              const struct capacity_options *options, struct driver **ret_driver,
                              struct error *error) {
    static const struct driver_ops ops = {
        .look = look, .act = act, .prepare = prepare, .close = close_scaler};
    struct scaler *scaler = calloc(1, sizeof *scaler);
    if (scaler == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for a driver of capacity");
    }
    scaler->base.ops = &ops;
    scaler->kind = kind;
    scaler->clock = options->clock;
    if (aws_http_create(options->loop, options->clock, &scaler->http, error) != ERROR_OK) {
        free(scaler);
        return error->code;
    }
    struct credentials_options credentials_options = {
        .loop = options->loop,
        .clock = options->clock,
        .entropy = options->entropy,
        .http = scaler->http,
        .node = options->node,
        .region = options->region,
    };
    credentials_create(&credentials_options, &scaler->credentials, error);
    assert(scaler->credentials != NULL);
    *ret_driver = &scaler->base;
    return ERROR_OK;
}
