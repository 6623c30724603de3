#include "aws/s3.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "aws/endpoint.h"
#include "aws/error.h"
#include "aws/partition.h"
#include "aws/text.h"

#define PAGE_TIMEOUT_MS 20000
#define CONNECT_TIMEOUT_MS 5000

struct call {
    struct aws_client *client;
    s3_list_cb on_listed;
    void *context;
    struct spec_backup backup;
    struct s3_listing listing;
};

static void fail(struct call *call, const struct error *error) {
    call->on_listed(call->context, error, NULL, 0);
    free(call);
}

static enum error_code read_refusal(const struct call *call, const struct http_response *response,
                                    struct error *error) {
    const struct spec_backup *backup = &call->backup;
    struct aws_error refusal;
    aws_error_read(response->status, response->body, response->body_size_bytes, &refusal);
    if (refusal.class == AWS_ERROR_CREDENTIALS) {
        credentials_distrust(call->client->credentials, backup->role, backup->external_id);
    }
    if (response->status == 301 || text_equal(refusal.code, "AuthorizationHeaderMalformed")) {
        return error_set(error, ERROR_INVALID, "the bucket is not in %s: correct `region`",
                         backup->region);
    }
    if (text_equal(refusal.code, "AccessDenied")) {
        return error_set(error, ERROR_DENIED, "AccessDenied: allow s3:ListBucket on the bucket");
    }
    return error_set(error, aws_error_code(refusal.class), "%s%s%s", refusal.code,
                     refusal.code[0] == '\0' ? "" : ": ", refusal.message);
}

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys);

static void ask_for_page(struct call *call) {
    credentials_get(call->client->credentials, call->backup.role, call->backup.external_id, on_keys,
                    call);
}

static void on_page(void *context, const struct http_response *response) {
    struct call *call = context;
    struct error error = response->error;
    enum error_code code = error.code;
    if (code == ERROR_OK) {
        code = response->status != 200
                   ? read_refusal(call, response, &error)
                   : s3_listing_add_page(&call->listing, call->backup.suffix, response->body,
                                         response->body_size_bytes, &error);
    }
    if (code != ERROR_OK) {
        fail(call, &error);
    } else if (call->listing.token[0] != '\0') {
        ask_for_page(call);
    } else {
        call->on_listed(call->context, NULL, &call->listing,
                        response->has_date ? response->date_wall_ms : 0);
        free(call);
    }
}

/* No certificate of S3 is for a bucket with dots, so that name goes into the path. So does every
 * name at an endpoint from the environment. */
static enum error_code make_url(const struct call *call, struct buffer *url, struct error *error) {
    const struct spec_backup *backup = &call->backup;
    const struct aws_partition *partition = aws_partition_find(backup->region);
    const struct aws_parameter parameters[] = {{"encoding-type", "url"},
                                               {"list-type", "2"},
                                               {"prefix", backup->prefix},
                                               {"continuation-token", call->listing.token}};
    char usual[AWS_URL_SIZE];
    char base[AWS_URL_SIZE];
    if (partition == NULL) {
        return error_set(error, ERROR_INVALID, "%s is no region of AWS", backup->region);
    }
    (void)snprintf(usual, sizeof usual, "https://s3.%s.%s", backup->region, partition->domain);
    if (aws_endpoint_find("S3", usual, base, error) != ERROR_OK) {
        return error->code;
    }
    if (text_equal(base, usual) && strchr(backup->bucket, '.') == NULL) {
        buffer_append_format(url, "https://%s.s3.%s.%s/?", backup->bucket, backup->region,
                             partition->domain);
    } else {
        buffer_append_format(url, "%s/%s?", base, backup->bucket);
    }
    uint32_t count = (uint32_t)ARRAY_LENGTH(parameters) - (call->listing.token[0] == '\0');
    return aws_append_query(url, parameters, count) && !url->failed
               ? ERROR_OK
               : error_set(error, ERROR_NO_MEMORY, "out of memory");
}

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    static const struct error cancelled = {ERROR_CANCELLED, "cancelled"};
    struct call *call = context;
    struct error problem;
    struct buffer url;
    if (error != NULL || call->client->on_closed != NULL) {
        fail(call, error != NULL ? error : &cancelled);
        return;
    }
    buffer_init(&url, 0);
    if (make_url(call, &url, &problem) == ERROR_OK) {
        const struct aws_request request = {.http = {.method = "GET",
                                                     .url = url.data,
                                                     .timeout_ms = PAGE_TIMEOUT_MS,
                                                     .connect_timeout_ms = CONNECT_TIMEOUT_MS},
                                            .keys = keys,
                                            .sign_service = "s3",
                                            .sign_region = call->backup.region};
        aws_http_send(call->client->http, &request, on_page, call);
    } else {
        fail(call, &problem);
    }
    buffer_finish(&url);
}

void s3_list(struct aws_client *client, const struct spec_backup *backup, s3_list_cb on_listed,
             void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    *call = (struct call){
        .client = client, .on_listed = on_listed, .context = context, .backup = *backup};
    ask_for_page(call);
}
