/* The capacity driver for Kubernetes (driver/capacity.h). It reads and sets the number of replicas
 * of a Deployment or StatefulSet in a region. want.c interprets the replies and writes the patches.
 *
 * An operation reads the Deployment or StatefulSet, then reads the namespace's autoscalers, and
 * then sends the patches. It waits for one thing at a time: for credentials (access.h), or for the
 * HTTP client.
 *
 * A "rehearsal" is an operation that only checks whether scaling up would work. It sends the
 * patches with dryRun=All, so that they go through authorization, validation and admission webhooks
 * but are not stored. Then it reads the namespace's quotas. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "access.h"
#include "eks_cluster.h"
#include "base/text.h"
#include "base/allocate.h"
#include "want.h"

#define REQUEST_TIMEOUT_MS 5000
#define CONNECT_TIMEOUT_MS 2000
#define URL_MAX 1024
#define PATCH_MAX 4096
#define AUTOSCALERS "horizontalpodautoscalers"
#define QUOTAS "resourcequotas"

struct kubernetes_driver {
    struct driver base;
    struct http_client *http;
    struct kubernetes_access *access;
    bool closing;
    /* While the driver closes, this counts how many of its two clients (`http` and `access`) have
     * not finished closing. */
    unsigned open_parts;
};

/* The requests that an operation can send. Keep the reads before CHANGE_AUTOSCALER: the code tests
 * `step >= CHANGE_AUTOSCALER` to find out whether a request is a patch. */
enum request { READ_OBJECT, READ_AUTOSCALERS, READ_QUOTAS, CHANGE_AUTOSCALER, CHANGE_OBJECT };

struct operation {
    struct kubernetes_driver *driver;
    struct kubernetes_location location;
    struct kubernetes_want want;
    char eid[EID_SIZE];
    /* If Noctua uses the namespace `default` but the kubeconfig names another namespace, this is
     * that other namespace, for a warning. Otherwise it is "". */
    char other_namespace[KUBERNETES_NAMESPACE_SIZE];
    enum request step;
    /* An operation has up to two patches: one for the Deployment or StatefulSet, and one for its
     * autoscaler. `turn` counts how many of the two have been started or skipped as unnecessary.
     * kubernetes_part_in_turn gives their order. */
    unsigned turn;
    bool rehearses; /* the patches are sent only as a dry run */
    /* True if the server lacks the API autoscaling/v2, as Kubernetes did before 1.23. The operation
     * then uses autoscaling/v1. */
    bool lacks_v2;
    bool asked_again; /* a request was repeated with fresh credentials after a 401 */
    /* True if the operation has started over because a patch collided with somebody else's
     * change. */
    bool has_reread;
    /* True if the API has accepted at least one of this operation's patches. */
    bool has_changed;
    json_t *object, *scalers; /* the Deployment or StatefulSet, and the list of autoscalers */
    /* The result for the caller, such as the numbers of copies, derived from the two replies
     * above. */
    struct capacity_seen seen;
    struct buffer patch;
    uint64_t deadline_ms;
    /* Only one of these two callbacks is set: on_look if the operation changes nothing, and on_sent
     * if it may change the capacity. */
    capacity_look_cb on_look;
    driver_send_cb on_sent;
    void *context;
};

/* --- ending an operation --- */

static void free_operation(struct operation *op) {
    json_decref(op->object);
    json_decref(op->scalers);
    buffer_finish(&op->patch);
    free(op);
}

/* The warning for a kubeconfig that names a namespace while Noctua uses `default`. kubectl would
 * use the kubeconfig's namespace, so the spec's author may expect Noctua to do the same. The
 * warning is given even if the spec says `namespace: default`, because the stored settings look the
 * same as when the spec names no namespace. */
#define OTHER_NAMESPACE "Noctua uses the namespace default, but the kubeconfig means %s"

static void end_look(struct operation *op, const struct error *error) {
    struct error explained;
    if (op->other_namespace[0] != '\0' && error == NULL) {
        driver_caution(&op->seen, OTHER_NAMESPACE, op->other_namespace);
    } else if (op->other_namespace[0] != '\0' &&
               (error->code == ERROR_NOT_FOUND || error->code == ERROR_DENIED)) {
        explained = *error;
        error_add_prefix(&explained, OTHER_NAMESPACE, op->other_namespace);
        error = &explained;
    }
    /* The cluster's machines aren't read. In EKS they are taken to be on-demand instances. */
    struct eks_name name;
    if (error == NULL && op->location.cluster[0] != '\0' &&
        !text_equal(op->location.cluster, "in-cluster") &&
        eks_name_read(op->location.cluster, op->location.region, &name, NULL) == ERROR_OK) {
        driver_name_pool(&op->seen, VCPU_INSTANCES, name.region, op->location.role,
                         op->location.external_id);
    }
    op->on_look(op->context, error, error == NULL ? &op->seen : NULL);
    free_operation(op);
}

static void end_act(struct operation *op, const struct driver_sent *sent) {
    op->on_sent(op->context, sent);
    free_operation(op);
}

/* Ends a rehearsal (an operation that only tests whether scaling up would work) after the dry run
 * of a patch has failed. The operation still succeeds, because the numbers that it has read are
 * valid. The failure is reported as a warning. There is no warning if the patch merely collided
 * with somebody else's change, because a real patch might well succeed. */
static void end_rehearsal(struct operation *op, const struct kubernetes_refusal *refusal) {
    if (refusal->error.code != ERROR_CONFLICT) {
        op->seen.warning =
            marked_format("a dry run of the raise failed: " MARKED, ERROR_ARGS(&refusal->error));
        op->seen.lacks_rights = refusal->error.code == ERROR_DENIED;
    }
    end_look(op, NULL);
}

/* Ends a rehearsal (a dry run of scaling up) that couldn't read the namespace's quotas. The
 * rehearsal still succeeds, because Noctua doesn't need to read the quotas when it really scales
 * up. */
static void end_without_quotas(struct operation *op, const struct error *error) {
    if (error->code == ERROR_DENIED) {
        driver_caution(&op->seen,
                       "quotas are not checked: add {apiGroups: [\"\"], resources: [" QUOTAS
                       "], verbs: [list]} to Noctua's Role");
    } else if (error->code != ERROR_NOT_FOUND) {
        driver_caution(&op->seen, "quotas are not checked: %s", error->message);
    }
    end_look(op, NULL);
}

static void end_refused(struct operation *op, const struct kubernetes_refusal *refusal) {
    struct driver_sent sent = {.reply = refusal->reply,
                               .retry_later = refusal->retry_later,
                               .for_good = refusal->for_good};
    if (op->step == READ_QUOTAS) {
        end_without_quotas(op, &refusal->error);
        return;
    }
    if (op->rehearses && op->step >= CHANGE_AUTOSCALER) {
        end_rehearsal(op, refusal);
        return;
    }
    if (op->on_look != NULL) {
        end_look(op, &refusal->error);
        return;
    }
    if (op->step < CHANGE_AUTOSCALER) { /* no patch was sent yet */
        sent.reply = DRIVER_REPLY_NOT_SENT;
        sent.for_good = false;
    } else if (op->has_changed && sent.reply == DRIVER_REPLY_NOT_SENT) {
        sent.reply = DRIVER_REPLY_UNKNOWN;
    }
    sent.message = error_marked(&refusal->error);
    end_act(op, &sent);
}

static void end_failed(struct operation *op, const struct error *error) {
    struct kubernetes_refusal refusal = {.error = *error, .reply = DRIVER_REPLY_NOT_SENT};
    end_refused(op, &refusal);
}

/* --- one request --- */

static bool is_at_object(const struct operation *op) {
    return op->step == READ_OBJECT || op->step == CHANGE_OBJECT;
}

static const char *resource_of(const struct operation *op) {
    return is_at_object(op)          ? op->location.resource
           : op->step == READ_QUOTAS ? QUOTAS
                                     : AUTOSCALERS;
}

static const json_t *autoscaler_of(const struct operation *op) {
    return kubernetes_find_autoscaler(op->scalers, op->object);
}

/* Returns the API path for the current step. autoscaling/v2 is preferred, because a patch through
 * v1 converts the whole autoscaler to v1 and back, which loses some metrics. */
static const char *api_of(const struct operation *op) {
    if (op->step == READ_QUOTAS) {
        return "api/v1";
    }
    return is_at_object(op) ? "apis/apps/v1"
           : op->lacks_v2   ? "apis/autoscaling/v1"
                            : "apis/autoscaling/v2";
}

static bool write_url(const struct operation *op, const char *server, char url[URL_MAX]) {
    const json_t *metadata = json_object_get(autoscaler_of(op), "metadata");
    const char *name = is_at_object(op) ? op->location.name
                       : op->step == CHANGE_AUTOSCALER
                           ? json_string_value(json_object_get(metadata, "name"))
                           : "";
    bool is_dry = op->rehearses && op->step >= CHANGE_AUTOSCALER;
    int length = snprintf(url, URL_MAX, "%s/%s/namespaces/%s/%s%s%s%s", server, api_of(op),
                          op->location.namespace, resource_of(op), name[0] == '\0' ? "" : "/", name,
                          is_dry ? "?dryRun=All" : "");
    return length < URL_MAX;
}

static void on_response(void *context, const struct http_response *response);

static void send_request(struct operation *op, const struct kubernetes_connection *connection) {
    char url[URL_MAX];
    bool changes = op->step >= CHANGE_AUTOSCALER;
    struct http_request request = {
        .method = changes ? "PATCH" : "GET",
        .url = url,
        .body = changes ? op->patch.data : NULL,
        .body_size_bytes = changes ? op->patch.size_bytes : 0,
        .timeout_ms = REQUEST_TIMEOUT_MS,
        .connect_timeout_ms = CONNECT_TIMEOUT_MS,
        .effect = changes && !op->rehearses,
        .deadline_boottime_ms = op->deadline_ms,
        .tls = &connection->tls,
    };
    unsigned count = 0;
    if (connection->authorization != NULL) {
        request.headers[count++] = connection->authorization;
    }
    if (changes) {
        request.headers[count++] = "Content-Type: application/json-patch+json";
    }
    if (!write_url(op, connection->server, url)) {
        const struct error error = ERROR_OF(ERROR_LIMIT, "the server's URL is too long");
        http_client_fail(op->driver->http, &error, on_response, op);
        return;
    }
    http_client_send(op->driver->http, &request, on_response, op);
}

static const struct error cancelled = ERROR_OF(ERROR_CANCELLED, "the driver is closed");

/* Sends the operation's next request, now that the cluster's address and credentials are known.
 *
 * This function may run before the call that started the operation has returned. The operation's
 * callback must not be called that early. So if getting the credentials has failed, the error goes
 * to http_client_fail, which reports it in the next iteration of the event loop. */
static void on_connection(void *context, const struct error *error,
                          const struct kubernetes_connection *connection) {
    struct operation *op = context;
    if (op->driver->closing) {
        end_failed(op, &cancelled);
    } else if (error != NULL) {
        http_client_fail(op->driver->http, error, on_response, op);
    } else {
        if (text_equal(op->location.namespace, "default") && connection->namespace != NULL &&
            !text_equal(connection->namespace, op->location.namespace)) {
            driver_copy_words(op->other_namespace, sizeof op->other_namespace,
                              connection->namespace);
        }
        send_request(op, connection);
    }
}

static void start_step(struct operation *op, enum request step, bool refused) {
    assert(step != CHANGE_AUTOSCALER || op->scalers != NULL);
    op->step = step;
    if (op->driver->closing) {
        end_failed(op, &cancelled);
        return;
    }
    kubernetes_access_get(op->driver->access, &op->location, refused, on_connection, op);
}

/* --- from one request to the next --- */

/* Sends the next patch that is needed, to the Deployment or StatefulSet or to its autoscaler. If no
 * patch is left, the operation normally ends. The exception is a dry run (op->rehearses) in which
 * fewer replicas are ready than wanted: it goes on to read the namespace's quotas. */
static void change_next(struct operation *op) {
    const struct kubernetes_reading reading = {op->object, autoscaler_of(op)};
    struct driver_sent sent = {.reply = DRIVER_REPLY_ACCEPTED};
    while (op->turn < KUBERNETES_PART_COUNT) {
        enum kubernetes_part part = kubernetes_part_in_turn(op->want.aim, op->turn++);
        buffer_clear(&op->patch);
        kubernetes_write_patch(&reading, &op->want, part, &op->patch);
        if (op->patch.failed) {
            const struct error error = ERROR_OF(ERROR_NO_MEMORY, "no memory for the patch");
            end_failed(op, &error);
            return;
        }
        if (op->patch.size_bytes > 0) {
            start_step(op, part == KUBERNETES_AUTOSCALER ? CHANGE_AUTOSCALER : CHANGE_OBJECT,
                       false);
            return;
        }
    }
    if (op->rehearses && op->seen.copies.ready < op->want.number) {
        start_step(op, READ_QUOTAS, false);
        return;
    }
    if (op->rehearses) {
        end_look(op, NULL);
        return;
    }
    sent.message = marked_format("%-s", op->has_changed ? "written" : "it is so already");
    end_act(op, &sent);
}

/* Runs when both the object and the autoscalers have been read. */
static void conclude_reading(struct operation *op) {
    const struct kubernetes_reading reading = {op->object, autoscaler_of(op)};
    struct kubernetes_objection objection = kubernetes_objection(&reading, &op->want);
    struct error error;
    op->turn = 0;
    if (kubernetes_interpret_reading(&reading, &op->want, &op->seen, &error) != ERROR_OK) {
        end_failed(op, &error);
    } else if (op->rehearses) {
        op->seen.warning = kubernetes_warn_of_shortfall(&reading);
        driver_check_ceiling(&op->seen, op->want.number);
        kubernetes_add_cautions(&reading, op->scalers, op->want.number, &op->seen);
        change_next(op);
    } else if (op->on_look != NULL) {
        end_look(op, NULL);
    } else if (objection.words != NULL) {
        struct driver_sent sent = {.reply = DRIVER_REPLY_REFUSED, .for_good = objection.for_good};
        sent.message = marked_format("%-s", objection.words);
        end_act(op, &sent);
    } else {
        change_next(op);
    }
}

static void handle_read_reply(struct operation *op, const struct http_response *response) {
    json_t *json = json_loadb(response->body, response->body_size_bytes, 0, NULL);
    if (!json_is_object(json)) {
        struct error error;
        json_decref(json);
        error_fill(&error, ERROR_PROTOCOL,
                   "the answer is no JSON: is this the API of a cluster, without a login page "
                   "in between?");
        end_failed(op, &error);
    } else if (op->step == READ_OBJECT) {
        op->object = json;
        start_step(op, READ_AUTOSCALERS, false);
    } else if (op->step == READ_QUOTAS) {
        kubernetes_check_quotas(json, op->object, op->want.number, &op->seen);
        json_decref(json);
        end_look(op, NULL);
    } else {
        op->scalers = json;
        conclude_reading(op);
    }
}

/* Starts the operation again and returns true if it scales up, and its patch has collided with
 * somebody else's change. An operation starts again at most once. Scaling up again is safe, because
 * it can't undo the other change. Scaling down again could undo that change, so it is never retried
 * here. */
static bool retry_after_conflict(struct operation *op, const struct kubernetes_refusal *refusal) {
    if (refusal->error.code != ERROR_CONFLICT || op->want.aim != CAPACITY_RAISED ||
        op->has_reread) {
        return false;
    }
    json_decref(op->object);
    json_decref(op->scalers);
    op->object = op->scalers = NULL;
    op->has_reread = true;
    start_step(op, READ_OBJECT, false);
    return true;
}

static void on_response(void *context, const struct http_response *response) {
    struct operation *op = context;
    struct kubernetes_refusal refusal;
    if (response->status == 401 && !op->asked_again) {
        op->asked_again = true;
        start_step(op, op->step, true);
    } else if (response->status == 404 && op->step == READ_AUTOSCALERS && !op->lacks_v2) {
        op->lacks_v2 = true;
        start_step(op, READ_AUTOSCALERS, false);
    } else if (kubernetes_is_refused(response, &op->location, resource_of(op), &refusal)) {
        if (!retry_after_conflict(op, &refusal)) {
            end_refused(op, &refusal);
        }
    } else if (op->step < CHANGE_AUTOSCALER) {
        handle_read_reply(op, response);
    } else {
        op->has_changed = true;
        change_next(op);
    }
}

/* --- starting an operation --- */

/* Starts a new operation, whose fields are first copied from `initial`. If the capacity's settings
 * are invalid, the operation's callback gets that error. The callback is never called before this
 * function has returned. */
static void begin_operation(struct driver *base, const struct capacity_target *target,
                            const struct operation *initial, const char *eid) {
    struct kubernetes_driver *driver = (struct kubernetes_driver *)base;
    struct error error;
    assert(!driver->closing);
    struct operation *op = allocate_zeroed(sizeof *op);
    *op = *initial;
    op->driver = driver;
    op->want.number = target->number;
    op->want.outage = target->outage;
    op->want.eid = op->eid;
    buffer_init(&op->patch, PATCH_MAX);
    bool fits = TEXT_COPY(op->eid, eid);
    assert(fits);
    if (kubernetes_settings_read(target->settings, target->region, &op->location, &error) !=
        ERROR_OK) {
        http_client_fail(driver->http, &error, on_response, op);
        return;
    }
    start_step(op, READ_OBJECT, false);
}

static void look_at_workload(struct driver *driver, const struct capacity_target *target,
                             enum capacity_aim aim, const char *eid, capacity_look_cb on_look,
                             void *context) {
    const struct operation initial = {.want = {.aim = aim},
                                      .rehearses = target->rehearses && aim == CAPACITY_RAISED,
                                      .on_look = on_look,
                                      .context = context};
    begin_operation(driver, target, &initial, eid);
}

static void act_on_workload(struct driver *driver, const struct capacity_target *target,
                            enum capacity_aim aim, const char *eid, uint64_t deadline_boottime_ms,
                            driver_send_cb on_sent, void *context) {
    const struct operation initial = {.want = {.aim = aim},
                                      .on_sent = on_sent,
                                      .context = context,
                                      .deadline_ms = deadline_boottime_ms};
    begin_operation(driver, target, &initial, eid);
}

/* prepare_credentials asks for a connection only to fill the caches of credentials and addresses,
 * so this callback ignores the result. */
static void on_prepared(void *context, const struct error *error,
                        const struct kubernetes_connection *connection) {
    (void)context;
    (void)error;
    (void)connection;
}

static void prepare_credentials(struct driver *driver, const struct driver_target *target) {
    const struct kubernetes_driver *own = (struct kubernetes_driver *)driver;
    struct kubernetes_location location;
    assert(!own->closing);
    if (kubernetes_settings_read(target->capacity.settings, target->capacity.region, &location,
                                 NULL) == ERROR_OK) {
        kubernetes_access_get(own->access, &location, false, on_prepared, NULL);
    }
}

static void on_part_closed(void *context) {
    struct kubernetes_driver *driver = context;
    if (--driver->open_parts == 0) {
        driver_end_close(driver);
    }
}

/* Closes the driver. The operations that are under way end by themselves: closing driver->access
 * and driver->http cancels whatever they wait for, and driver->closing keeps them from sending new
 * requests. */
static void close_driver(struct driver *base) {
    struct kubernetes_driver *driver = (struct kubernetes_driver *)base;
    driver->closing = true;
    driver->open_parts = 2;
    kubernetes_access_close(driver->access, on_part_closed, driver);
    http_client_close(driver->http, on_part_closed, driver);
}

enum error_code kubernetes_create(const struct capacity_options *options,
                                  struct driver **ret_driver, struct error *error) {
    static const struct capacity_ops capacity = {.look = look_at_workload, .act = act_on_workload};
    static const struct driver_ops ops = {
        .capacity = &capacity, .prepare = prepare_credentials, .close = close_driver};
    struct kubernetes_driver *driver = allocate_zeroed(sizeof *driver);
    driver->base.ops = &ops;
    if (kubernetes_access_create(options, &driver->access, error) != ERROR_OK) {
        free(driver);
        return error->code;
    }
    driver->http = http_client_create(options->loop, options->clock, NULL);
    *ret_driver = &driver->base;
    return ERROR_OK;
}
