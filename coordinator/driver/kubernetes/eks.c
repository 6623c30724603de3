/* Connections to EKS clusters (eks.h). Each cluster has an entry with its address, which comes from
 * DescribeCluster or from a file, and with the token that was last signed for it. */
#include "eks.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "base/allocate.h"
#include "aws/client.h"
#include "eks_cluster.h"

#define DIRECTORY_SIZE 256
#define PATH_SIZE                                                                                  \
    (DIRECTORY_SIZE + sizeof((struct eks_name *)0)->region +                                       \
     sizeof((struct eks_name *)0)->cluster + 32)

enum {
    CLUSTER_MAX = 1024, /* known at once */
    ACCOUNT_DIGITS = 12,
    FILE_MAX_BYTES = 64 * 1024,
    REQUEST_TIMEOUT_MS = 10000,
    CONNECT_TIMEOUT_MS = 3000,
    ASK_AGAIN_MS = 10 * 60 * 1000,
    RETRY_MS = 60 * 1000,       /* while there is an old answer */
    DOUBT_AGAIN_MS = 60 * 1000, /* a cluster that doesn't know us refuses all keys */
    TOKEN_SPARE_MS = 60 * 1000, /* it is sent, and the cluster asks about it */
};

static const struct aws_service eks_service = {
    .name = "eks", .variable = "EKS", .answers_in_json = true};

struct entry {
    struct entry *next;
    struct eks *owner;
    struct eks_name name;
    char role[ARN_SIZE], external_id[128]; /* who asks; "": the node's own identity */
    struct eks_cluster cluster;
    bool have, asking, is_old;
    uint64_t ask_at_ms, doubt_at_ms; /* CLOCK_BOOTTIME, as all times here */
    struct call *waiters;
    /* "Authorization: Bearer TOKEN", and the keys that it was signed with. */
    struct buffer authorization;
    char access_key_id[AWS_ACCESS_KEY_SIZE];
    uint64_t token_until_ms;
};

/* One eks_get. */
struct call {
    struct call *next;
    struct entry *entry;
    kubernetes_connection_cb on_connection;
    void *context;
};

struct eks {
    const struct clock *clock;
    char data[DIRECTORY_SIZE];
    struct aws_client *aws;
    struct entry *entries;
    uint32_t entry_count;
    bool closing;
    void (*on_closed)(void *context);
    void *close_context;
};

static uint64_t now_ms(const struct eks *eks) {
    return clock_boottime_ms(eks->clock);
}

/* --- the file of a cluster ------------------------------------------------------------------ */

/* Clusters of two accounts may have one name, so the file of one that a role reaches names the
 * role's account: arn:PARTITION:iam::ACCOUNT:role/NAME. */
static void write_path(const struct entry *entry, char path[PATH_SIZE]) {
    const char *before = strstr(entry->role, "::");
    const char *account = before == NULL ? "" : before + 2;
    size_t digits = strspn(account, "0123456789");
    (void)snprintf(path, PATH_SIZE, "%s/eks-%s-%s%s%.*s.json", entry->owner->data,
                   entry->name.region, entry->name.cluster, entry->role[0] == '\0' ? "" : ".",
                   digits < ACCOUNT_DIGITS ? (int)digits : ACCOUNT_DIGITS, account);
}

/* One that can't be read is as good as none. */
static void load_cluster(struct entry *entry) {
    char path[PATH_SIZE], *text = NULL;
    size_t size_bytes = 0;
    struct error error;
    write_path(entry, path);
    if (file_read(path, FILE_MAX_BYTES, &text, &size_bytes, &error) == ERROR_OK) {
        entry->have =
            eks_cluster_read(text, size_bytes, &entry->name, &entry->cluster, &error) == ERROR_OK;
        free(text);
    }
}

static void tell_old(struct entry *entry, const struct error *error) {
    if (!entry->is_old) {
        LOG_EVENT(CLUSTER_ADDRESS_OLD, LOG_TEXT("cluster", entry->name.cluster),
                  LOG_TEXT("region", entry->name.region), LOG_TEXT("why", error->message));
    }
    entry->is_old = true;
}

static void store_cluster(struct entry *entry, const struct eks_cluster *cluster) {
    char path[PATH_SIZE];
    struct buffer text;
    struct error error;
    bool is_known = entry->have && memcmp(&entry->cluster, cluster, sizeof *cluster) == 0;
    entry->cluster = *cluster;
    entry->have = true;
    entry->is_old = false;
    if (is_known) {
        return;
    }
    buffer_init(&text, FILE_MAX_BYTES);
    write_path(entry, path);
    if (eks_cluster_write(cluster, &text) &&
        file_replace(path, text.data, text.size_bytes, &error) != ERROR_OK) {
        LOG_EVENT(CLUSTER_NOT_KEPT, LOG_TEXT("why", error.message));
    }
    buffer_finish(&text);
}

/* --- the end of a call ---------------------------------------------------------------------- */

static enum error_code sign_token(struct entry *entry, const struct aws_keys *keys,
                                  struct error *error) {
    struct eks *eks = entry->owner;
    uint64_t now = now_ms(eks);
    if (now < entry->token_until_ms && text_equal(entry->access_key_id, keys->access_key_id)) {
        return ERROR_OK;
    }
    buffer_clear(&entry->authorization);
    buffer_append_text(&entry->authorization, "Authorization: Bearer ");
    enum error_code code =
        eks_append_token(&entry->name, keys, aws_wall_ms(eks->aws), &entry->authorization, error);
    entry->token_until_ms = code == ERROR_OK ? now + EKS_TOKEN_LIFE_MS - TOKEN_SPARE_MS : 0;
    (void)TEXT_COPY(entry->access_key_id, keys->access_key_id);
    return code;
}

static void call_end(struct call *call, const struct error *error) {
    struct entry *entry = call->entry;
    struct kubernetes_connection connection = {.authorization = entry->authorization.data,
                                               .tls = {.ca = entry->cluster.ca}};
    (void)TEXT_COPY(connection.server, entry->cluster.endpoint);
    call->on_connection(call->context, error, error == NULL ? &connection : NULL);
    free(call);
}

/* --- asking EKS ----------------------------------------------------------------------------- */

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys);

/* With an answer there is a token to be signed: by keys of now, and by AWS's clock, which the reply
 * may have shown. */
static void go_on(struct entry *entry, const struct error *error) {
    struct call *call = entry->waiters;
    entry->waiters = NULL;
    while (call != NULL) {
        struct call *next = call->next;
        if (error == NULL) {
            aws_get_keys(entry->owner->aws, entry->role, entry->external_id, on_keys, call);
        } else {
            call_end(call, error);
        }
        call = next;
    }
}

static void end_question(struct entry *entry, const struct error *error) {
    struct eks *eks = entry->owner;
    entry->asking = false;
    entry->ask_at_ms = now_ms(eks) + (error == NULL ? ASK_AGAIN_MS : RETRY_MS);
    if (error != NULL && entry->have && !eks->closing) {
        tell_old(entry, error);
    }
    go_on(entry, entry->have ? NULL : error);
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct entry *entry = context;
    struct error error = reply->error;
    struct eks_cluster cluster;
    if (error.code == ERROR_OK && eks_cluster_read(reply->http->body, reply->http->body_size_bytes,
                                                   &entry->name, &cluster, &error) == ERROR_OK) {
        store_cluster(entry, &cluster);
    }
    if (error.code != ERROR_OK && error.code != ERROR_CANCELLED) {
        error_prefix(&error, "EKS in %s", entry->name.region);
    }
    end_question(entry, error.code == ERROR_OK ? NULL : &error);
}

static enum error_code write_describe_cluster(void *context, struct aws_call_request *request,
                                              struct error *error) {
    const struct entry *entry = context;
    (void)error;
    request->service = &eks_service;
    request->region = entry->name.region;
    request->timeout_ms = REQUEST_TIMEOUT_MS;
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    buffer_append_format(&request->path, "clusters/%s", entry->name.cluster);
    return ERROR_OK;
}

/* --- a call --------------------------------------------------------------------------------- */

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct call *call = context;
    struct entry *entry = call->entry;
    struct eks *eks = entry->owner;
    struct error problem;
    if (error != NULL) {
        call_end(call, error);
        return;
    }
    bool is_due = !entry->asking && (!entry->have || now_ms(eks) >= entry->ask_at_ms);
    if (entry->have) {
        call_end(call, sign_token(entry, keys, &problem) == ERROR_OK ? NULL : &problem);
    } else {
        call->next = entry->waiters;
        entry->waiters = call;
    }
    if (is_due && !eks->closing) { /* the callback may have closed */
        entry->asking = true;
        aws_call(eks->aws, entry->role, entry->external_id, write_describe_cluster, on_reply,
                 entry);
    }
}

static bool is_entry_of(const struct entry *entry, const struct eks_name *name,
                        const struct kubernetes_place *place) {
    return memcmp(&entry->name, name, sizeof *name) == 0 && text_equal(entry->role, place->role) &&
           text_equal(entry->external_id, place->external_id);
}

static struct entry *find_entry(struct eks *eks, const struct eks_name *name,
                                const struct kubernetes_place *place) {
    struct entry *entry = eks->entries;
    while (entry != NULL && !is_entry_of(entry, name, place)) {
        entry = entry->next;
    }
    if (entry == NULL && eks->entry_count < CLUSTER_MAX) {
        entry = allocate_zeroed(sizeof *entry);
        entry->owner = eks;
        entry->name = *name;
        (void)TEXT_COPY(entry->role, place->role);
        (void)TEXT_COPY(entry->external_id, place->external_id);
        buffer_init(&entry->authorization, 0);
        entry->next = eks->entries;
        eks->entries = entry;
        eks->entry_count++;
        load_cluster(entry);
    }
    return entry;
}

/* The cluster may have been made anew, or our keys be known no more. */
static void doubt(struct entry *entry) {
    struct eks *eks = entry->owner;
    uint64_t now = now_ms(eks);
    entry->token_until_ms = 0;
    if (now >= entry->doubt_at_ms) {
        entry->doubt_at_ms = now + DOUBT_AGAIN_MS;
        entry->ask_at_ms = 0;
        aws_drop_keys(eks->aws, entry->role, entry->external_id);
    }
}

void eks_get(struct eks *eks, const struct kubernetes_place *place, bool refused,
             kubernetes_connection_cb on_connection, void *context) {
    struct eks_name name;
    struct error error;
    struct entry *entry = NULL;
    assert(!eks->closing);
    if (eks_name_read(place->cluster, place->region, &name, &error) == ERROR_OK) {
        entry = find_entry(eks, &name, place);
        if (entry == NULL) {
            error_set(&error, ERROR_LIMIT, "more than %d EKS clusters", CLUSTER_MAX);
        }
    }
    if (entry == NULL) {
        on_connection(context, &error, NULL);
        return;
    }
    if (refused) {
        doubt(entry);
    }
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){.entry = entry, .on_connection = on_connection, .context = context};
    aws_get_keys(eks->aws, entry->role, entry->external_id, on_keys, call);
}

/* --- life ----------------------------------------------------------------------------------- */

enum error_code eks_create(const struct capacity_options *options, struct eks **ret_eks,
                           struct error *error) {
    struct eks *eks = allocate_zeroed(sizeof *eks);
    if (!TEXT_COPY(eks->data, options->data)) {
        free(eks);
        return error_set(error, ERROR_LIMIT, "too long a data directory");
    }
    eks->clock = options->clock;
    eks->aws = aws_client_create(options->aws);
    *ret_eks = eks;
    return ERROR_OK;
}

static void on_client_closed(void *context) {
    struct eks *eks = context;
    void (*on_closed)(void *) = eks->on_closed;
    void *close_context = eks->close_context;
    while (eks->entries != NULL) {
        struct entry *entry = eks->entries;
        eks->entries = entry->next;
        assert(entry->waiters == NULL);
        buffer_forget(&entry->authorization);
        free(entry);
    }
    free(eks);
    on_closed(close_context);
}

void eks_close(struct eks *eks, void (*on_closed)(void *context), void *context) {
    assert(!eks->closing);
    eks->closing = true;
    eks->on_closed = on_closed;
    eks->close_context = context;
    aws_client_close(eks->aws, on_client_closed, eks);
}
