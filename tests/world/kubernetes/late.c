/* Requests that go astray: the API's side of what a client calls "unknown". */

#include "alloc.h"
#include "base/text.h"
#include "kubernetes/private.h"

#define LATE_BLOAT_BYTES (10 * 1024 * 1024)

static const char *late_copy(const char *text) {
    return text != NULL ? alloc_text(text) : NULL;
}

void cluster_late_add(struct cluster *cluster, const struct cluster_request *request,
                      const char *word, uint64_t delay_ms) {
    if (cluster->late_count == CLUSTER_LATE_MAX) {
        return;
    }
    cluster->late[cluster->late_count++] = (struct cluster_late){
        .due_ms = cluster->now_ms + delay_ms,
        .word = word,
        .request =
            {
                .method = late_copy(request->method),
                .path = late_copy(request->path),
                .query = late_copy(request->query),
                .authorization = late_copy(request->authorization),
                .content_type = late_copy(request->content_type),
                .user_agent = late_copy(request->user_agent),
                .body = alloc_bytes(request->body, request->body_bytes),
                .body_bytes = request->body_bytes,
            },
    };
}

void cluster_late_finish(struct cluster_late *late) {
    const char *const texts[] = {late->request.method,       late->request.path,
                                 late->request.query,        late->request.body,
                                 late->request.content_type, late->request.user_agent,
                                 late->request.authorization};
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        free((char *)texts[i]);
    }
}

void cluster_late_deliver(struct cluster *cluster, size_t index) {
    struct cluster_late late = cluster->late[index];
    json_t *body = NULL;
    cluster->late_count--;
    for (size_t i = index; i < cluster->late_count; i++) {
        cluster->late[i] = cluster->late[i + 1];
    }
    (void)cluster_serve(cluster, &late.request, late.word, &body);
    json_decref(body);
    cluster_late_finish(&late);
}

/* The oldest that is meant for such a request; false: none is. One that has struck often enough is
 * gone. */
static bool late_take_mishap(struct cluster *cluster, const char *method,
                             struct cluster_mishap *ret_mishap) {
    for (size_t i = 0; i < cluster->mishap_count; i++) {
        struct cluster_mishap *mishap = &cluster->mishaps[i];
        if (mishap->method[0] != '\0' && !text_equal(mishap->method, method)) {
            continue;
        }
        *ret_mishap = *mishap;
        if (--mishap->count == 0) {
            cluster->mishap_count--;
            for (size_t j = i; j < cluster->mishap_count; j++) {
                cluster->mishaps[j] = cluster->mishaps[j + 1];
            }
        }
        return true;
    }
    return false;
}

/* A refusal that comes before anybody looks at the request. */
static void late_answer(const struct cluster_mishap *mishap, struct cluster_reply *ret_reply) {
    struct cluster_refusal refusal = {0};
    ret_reply->status = mishap->status;
    ret_reply->retry_after_s = mishap->retry_after_s;
    if (mishap->status == 429) {
        ret_reply->body = json_string("Too many requests, please try again later.\n");
        return;
    }
    if (mishap->status == 401) {
        (void)cluster_refuse(&refusal, 401, "Unauthorized", "Unauthorized");
    } else if (mishap->status == 503) {
        (void)cluster_refuse(&refusal, 503, "ServiceUnavailable",
                             "the server is currently unable to handle the request");
    } else {
        (void)cluster_refuse(&refusal, mishap->status, "InternalError",
                             "Internal error occurred: etcdserver: request timed out");
    }
    ret_reply->body = cluster_refusal_dump(&refusal);
}

/* As if the user had no right to anything: the text names the one that is missing. */
static void late_forbid(struct cluster *cluster, const struct cluster_request *request,
                        struct cluster_reply *ret_reply) {
    char denied[sizeof(cluster->denied)];
    (void)TEXT_COPY(denied, cluster->denied);
    (void)TEXT_COPY(cluster->denied, "*");
    ret_reply->status = cluster_serve(cluster, request, NULL, &ret_reply->body);
    (void)TEXT_COPY(cluster->denied, denied);
}

/* Valid JSON, and far more than anybody needs. */
static void late_bloat(json_t **body) {
    json_t *bloated = json_copy(*body);
    char *filler = alloc_zeroed(LATE_BLOAT_BYTES + 1, 1);
    memset(filler, 'x', LATE_BLOAT_BYTES);
    (void)json_object_set_new(bloated, "filler", json_string(filler));
    free(filler);
    json_decref(*body);
    *body = bloated;
}

void cluster_handle(struct cluster *cluster, const struct cluster_request *request,
                    struct cluster_reply *ret_reply) {
    struct cluster_mishap mishap = {.kind = CLUSTER_ANSWER};
    const bool is_dry = request->query != NULL && strstr(request->query, "dryRun=") != NULL;
    const bool struck = !is_dry && late_take_mishap(cluster, request->method, &mishap);
    *ret_reply = (struct cluster_reply){.outcome = CLUSTER_ANSWERED};
    cluster->requests++;
    if (struck && mishap.kind == CLUSTER_ANSWER && mishap.status == 403) {
        late_forbid(cluster, request, ret_reply);
        return;
    }
    if (struck && mishap.kind == CLUSTER_ANSWER) {
        late_answer(&mishap, ret_reply);
        return;
    }
    if (mishap.kind == CLUSTER_DELAY || mishap.kind == CLUSTER_DUPLICATE) {
        cluster_late_add(cluster, request, mishap.kind == CLUSTER_DELAY ? "delayed" : "duplicate",
                         mishap.ms);
    }
    if (mishap.kind == CLUSTER_HANG) {
        ret_reply->outcome = CLUSTER_SILENT;
        return;
    }
    if (mishap.kind != CLUSTER_LOSE_REQUEST && mishap.kind != CLUSTER_DELAY) {
        ret_reply->status = cluster_serve(cluster, request, NULL, &ret_reply->body);
    }
    if (mishap.kind == CLUSTER_BLOAT) {
        late_bloat(&ret_reply->body);
    }
    if (mishap.kind == CLUSTER_LOSE_REPLY || mishap.kind == CLUSTER_LOSE_REQUEST ||
        mishap.kind == CLUSTER_DELAY) {
        json_decref(ret_reply->body);
        ret_reply->body = NULL;
        ret_reply->outcome = CLUSTER_CUT_OFF;
    }
}
