/* Provides connections to EKS clusters for access.c. Each cluster has an entry with its address,
 * and with the token that was last signed for it. Tokens are signed locally, without any
 * request.
 *
 * A cluster's address comes from DescribeCluster, and is cached in memory and in a file. The cached
 * address is used for as long as EKS doesn't answer, as in an outage of its region. The file keeps
 * the address even if this node restarts during such an outage. */
#include "access.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "base/allocate.h"
#include "aws/client.h"
#include "eks_cluster.h"
#include "eks_files.h"

#define DIRECTORY_SIZE 256
#define PATH_SIZE                                                                                  \
    (DIRECTORY_SIZE + sizeof((struct eks_name *)0)->region +                                       \
     sizeof((struct eks_name *)0)->cluster + 32)

enum {
    /* The most EKS clusters whose addresses and tokens are cached at the same time. */
    CLUSTER_MAX = 1024,
    ACCOUNT_DIGITS = 12,
    REQUEST_TIMEOUT_MS = 10000,
    CONNECT_TIMEOUT_MS = 3000,
    /* How often a cluster's address is fetched again with DescribeCluster. */
    REFRESH_MS = 10 * 60 * 1000,
    /* If DescribeCluster has failed, it is tried again after this time. The cluster's old address
     * stays in use meanwhile. */
    RETRY_MS = 60 * 1000,
    /* When a cluster answers 401, the AWS keys and the cluster's address are fetched again, but at
     * most once in this time. Without the limit, a cluster that refuses every key would cause these
     * fetches on each request. */
    INVALIDATE_AGAIN_MS = 60 * 1000,
    /* A token is replaced this long before it expires, so that it is still valid when the cluster
     * receives it and has STS check it. */
    TOKEN_SPARE_MS = 60 * 1000,
};

static const struct aws_service eks_service = {
    .name = "eks", .variable = "EKS", .answers_in_json = true};

struct entry {
    struct entry *next;
    struct eks *owner;
    struct eks_name name;
    /* The IAM role to assume, and its external ID. Both are "" if the node uses its own AWS
     * credentials. */
    char role[ARN_SIZE], external_id[128];
    struct eks_cluster cluster;
    bool has_cluster;   /* `cluster` is valid */
    bool is_describing; /* DescribeCluster is under way */
    /* True if the last attempt to refresh the cluster's address failed, and that has been logged.
     * Further failures aren't logged while this is true. */
    bool is_old;
    /* `refresh_at_ms` is when the cluster's address is due to be fetched again. Before
     * `invalidate_at_ms`, a 401 from the cluster doesn't cause new AWS keys and a new address to be
     * fetched. All times in this struct are CLOCK_BOOTTIME. */
    uint64_t refresh_at_ms, invalidate_at_ms;
    struct call *waiters;
    /* The header line "Authorization: Bearer TOKEN", and the ID of the AWS access key that signed
     * the token. */
    struct buffer authorization;
    char access_key_id[AWS_ACCESS_KEY_SIZE];
    uint64_t token_until_ms;
};

/* One call of eks_get whose callback is still to come. */
struct call {
    struct call *next;
    struct entry *entry;
    kubernetes_connection_cb on_connection;
    void *context;
};

struct eks {
    uv_loop_t *loop;
    const struct clock *clock;
    char data[DIRECTORY_SIZE];
    struct eks_file *files; /* as they were at the start */
    struct aws_client *aws;
    struct entry *entries;
    uint32_t entry_count;
    uint32_t open_count; /* the AWS client, and the writes under way */
    bool closing;
    void (*on_closed)(void *context);
    void *close_context;
};

static uint64_t now_ms(const struct eks *eks) {
    return clock_boottime_ms(eks->clock);
}

static void on_part_ended(void *context) {
    struct eks *eks = context;
    if (--eks->open_count > 0) {
        return;
    }
    while (eks->entries != NULL) {
        struct entry *entry = eks->entries;
        eks->entries = entry->next;
        assert(entry->waiters == NULL);
        buffer_forget(&entry->authorization);
        free(entry);
    }
    eks_files_destroy(eks->files);
    eks->on_closed(eks->close_context);
    free(eks);
}

/* --- the file of a cluster ------------------------------------------------------------------ */

/* Builds the path of the file that caches the cluster's address. Clusters in two accounts may have
 * the same name, so if a role is used, the path includes the account from the role's ARN,
 * arn:PARTITION:iam::ACCOUNT:role/NAME. */
static void write_path(const struct entry *entry, char path[PATH_SIZE]) {
    const char *before = strstr(entry->role, "::");
    const char *account = before == NULL ? "" : before + 2;
    size_t digits = strspn(account, "0123456789");
    (void)snprintf(path, PATH_SIZE, "%s/" EKS_FILE_PREFIX "%s-%s%s%.*s" EKS_FILE_SUFFIX,
                   entry->owner->data, entry->name.region, entry->name.cluster,
                   entry->role[0] == '\0' ? "" : ".",
                   digits < ACCOUNT_DIGITS ? (int)digits : ACCOUNT_DIGITS, account);
}

static void load_cluster(struct entry *entry) {
    char path[PATH_SIZE];
    write_path(entry, path);
    entry->has_cluster = eks_files_find(entry->owner->files, path, &entry->name, &entry->cluster);
}

static void store_cluster(struct entry *entry, const struct eks_cluster *cluster) {
    char path[PATH_SIZE];
    bool is_known = entry->has_cluster && memcmp(&entry->cluster, cluster, sizeof *cluster) == 0;
    entry->cluster = *cluster;
    entry->has_cluster = true;
    entry->is_old = false;
    if (is_known) {
        return;
    }
    write_path(entry, path);
    entry->owner->open_count++;
    eks_file_store(entry->owner->loop, path, cluster, on_part_ended, entry->owner);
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

/* Resumes the calls of eks_get that waited for DescribeCluster, or ends them if `error` is set. A
 * resumed call fetches the AWS keys again, and then signs its token. The token isn't signed before
 * the wait, for two reasons:
 * - The keys must be current.
 * - The token must carry the time by AWS's clock, which this node may know better after
 *   DescribeCluster's reply. */
static void resume_waiters(struct entry *entry, const struct error *error) {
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

static void finish_describe_cluster(struct entry *entry, const struct error *error) {
    struct eks *eks = entry->owner;
    assert(entry->is_describing);
    entry->is_describing = false;
    entry->refresh_at_ms = now_ms(eks) + (error == NULL ? REFRESH_MS : RETRY_MS);
    if (error != NULL && entry->has_cluster && !entry->is_old && !eks->closing) {
        LOG_EVENT(CLUSTER_ADDRESS_OLD, LOG_TEXT("cluster", entry->name.cluster),
                  LOG_TEXT("region", entry->name.region), LOG_TEXT("why", error->message));
        entry->is_old = true;
    }
    resume_waiters(entry, entry->has_cluster ? NULL : error);
}

static void on_describe_cluster_reply(void *context, const struct aws_reply *reply) {
    struct entry *entry = context;
    struct error error = reply->error;
    struct eks_cluster cluster;
    if (error.code == ERROR_OK && eks_cluster_read(reply->http->body, reply->http->body_size_bytes,
                                                   &entry->name, &cluster, &error) == ERROR_OK) {
        store_cluster(entry, &cluster);
    }
    if (error.code != ERROR_OK && error.code != ERROR_CANCELLED) {
        error_add_prefix(&error, "EKS in %-s", entry->name.region);
    }
    finish_describe_cluster(entry, error.code == ERROR_OK ? NULL : &error);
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

/* Continues a call of eks_get when the AWS keys have arrived. If the cluster's address is known,
 * the call ends at once with a signed token. Otherwise the call waits for the address. Also starts
 * DescribeCluster if the address is missing or due for a refresh. */
static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct call *call = context;
    struct entry *entry = call->entry;
    struct eks *eks = entry->owner;
    struct error problem;
    if (error != NULL) {
        call_end(call, error);
        return;
    }
    bool is_due =
        !entry->is_describing && (!entry->has_cluster || now_ms(eks) >= entry->refresh_at_ms);
    if (entry->has_cluster) {
        call_end(call, sign_token(entry, keys, &problem) == ERROR_OK ? NULL : &problem);
    } else {
        call->next = entry->waiters;
        entry->waiters = call;
    }
    /* Check eks->closing, because the callback that call_end has just run may have closed `eks`. */
    if (is_due && !eks->closing) {
        entry->is_describing = true;
        aws_call(eks->aws, entry->role, entry->external_id, write_describe_cluster,
                 on_describe_cluster_reply, entry);
    }
}

static bool is_entry_of(const struct entry *entry, const struct eks_name *name,
                        const struct kubernetes_location *location) {
    return memcmp(&entry->name, name, sizeof *name) == 0 &&
           text_equal(entry->role, location->role) &&
           text_equal(entry->external_id, location->external_id);
}

/* Finds or creates the entry for a cluster and role. Returns NULL if the cache is full. */
static struct entry *find_entry(struct eks *eks, const struct eks_name *name,
                                const struct kubernetes_location *location) {
    struct entry *entry = eks->entries;
    while (entry != NULL && !is_entry_of(entry, name, location)) {
        entry = entry->next;
    }
    if (entry == NULL && eks->entry_count < CLUSTER_MAX) {
        entry = allocate_zeroed(sizeof *entry);
        entry->owner = eks;
        entry->name = *name;
        (void)TEXT_COPY(entry->role, location->role);
        (void)TEXT_COPY(entry->external_id, location->external_id);
        entry->next = eks->entries;
        eks->entries = entry;
        eks->entry_count++;
        load_cluster(entry);
    }
    return entry;
}

/* Called after the cluster has answered 401: the cluster may have been recreated, or the node's AWS
 * keys may no longer be valid. Drops the token, and at most once a minute also refreshes the keys
 * and the address. */
static void invalidate_after_refusal(struct entry *entry) {
    struct eks *eks = entry->owner;
    uint64_t now = now_ms(eks);
    entry->token_until_ms = 0;
    if (now >= entry->invalidate_at_ms) {
        entry->invalidate_at_ms = now + INVALIDATE_AGAIN_MS;
        entry->refresh_at_ms = 0;
        aws_drop_keys(eks->aws, entry->role, entry->external_id);
    }
}

void eks_get(struct eks *eks, const struct kubernetes_location *location, bool refused,
             kubernetes_connection_cb on_connection, void *context) {
    struct eks_name name;
    struct error error;
    struct entry *entry = NULL;
    assert(!eks->closing);
    if (eks_name_read(location->cluster, location->region, &name, &error) == ERROR_OK) {
        entry = find_entry(eks, &name, location);
        if (entry == NULL) {
            error_fill(&error, ERROR_LIMIT, "more than %d EKS clusters", CLUSTER_MAX);
        }
    }
    if (entry == NULL) {
        on_connection(context, &error, NULL);
        return;
    }
    if (refused) {
        invalidate_after_refusal(entry);
    }
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){.entry = entry, .on_connection = on_connection, .context = context};
    aws_get_keys(eks->aws, entry->role, entry->external_id, on_keys, call);
}

/* --- creating and closing ------------------------------------------------------------------ */

enum error_code eks_create(const struct capacity_options *options, struct eks **ret_eks,
                           struct error *error) {
    struct eks *eks = allocate_zeroed(sizeof *eks);
    if (!TEXT_COPY(eks->data, options->data)) {
        free(eks);
        return error_set(error, ERROR_LIMIT, "too long a data directory");
    }
    eks->files = eks_files_load(eks->data, CLUSTER_MAX);
    eks->open_count = 1;
    eks->loop = options->loop;
    eks->clock = options->clock;
    eks->aws = aws_client_create(options->aws);
    *ret_eks = eks;
    return ERROR_OK;
}

void eks_close(struct eks *eks, void (*on_closed)(void *context), void *context) {
    assert(!eks->closing);
    eks->closing = true;
    eks->on_closed = on_closed;
    eks->close_context = context;
    aws_client_close(eks->aws, on_part_ended, eks);
}
