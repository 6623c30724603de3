/* Lists a backup's objects in S3 (aws/s3.h), one page after the other. s3_listing.c reads the
 * pages. */
#include "aws/s3.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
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

static enum error_code write_page_request(void *context, struct aws_call_request *request,
                                          struct error *error) {
    const struct call *call = context;
    const struct aws_parameter parameters[] = {{"encoding-type", "url"},
                                               {"list-type", "2"},
                                               {"prefix", call->backup.prefix},
                                               {"continuation-token", call->listing.token}};
    uint32_t count = (uint32_t)ARRAY_LENGTH(parameters) - (call->listing.token[0] == '\0');
    request->service = &aws_s3;
    request->region = call->backup.region;
    request->bucket = call->backup.bucket;
    request->timeout_ms = PAGE_TIMEOUT_MS;
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    buffer_append_text(&request->path, "?");
    return aws_append_query(&request->path, parameters, count)
               ? ERROR_OK
               : error_set(error, ERROR_NO_MEMORY, "out of memory");
}

static void on_page(void *context, const struct aws_reply *reply) {
    struct call *call = context;
    const struct spec_backup *backup = &call->backup;
    const struct http_response *http = reply->http;
    struct error error = reply->error;
    if (reply->outcome == AWS_SUCCEEDED) {
        error.code = s3_listing_add_page(&call->listing, backup->suffix, http->body,
                                         http->body_size_bytes, &error);
    } else if (http->status == 301 ||
               text_equal(reply->refusal.code, "AuthorizationHeaderMalformed")) {
        error_fill(&error, ERROR_INVALID, "the bucket is not in %-s: correct `region`",
                   backup->region);
    } else if (text_equal(reply->refusal.code, "AccessDenied")) {
        error_fill(&error, ERROR_DENIED, "AccessDenied: allow s3:ListBucket on the bucket");
    }
    if (error.code != ERROR_OK) {
        call->on_listed(call->context, &error, NULL, 0);
        free(call);
    } else if (call->listing.token[0] != '\0') {
        aws_call(call->client, backup->role, backup->external_id, write_page_request, on_page,
                 call);
    } else {
        call->on_listed(call->context, NULL, &call->listing,
                        http->has_date ? http->date_wall_ms : 0);
        free(call);
    }
}

void s3_list(struct aws_client *client, const struct spec_backup *backup, uint64_t slot_ms,
             s3_list_cb on_listed, void *context) {
    struct call *call = allocate_zeroed(sizeof *call);
    call->client = client;
    call->on_listed = on_listed;
    call->context = context;
    call->backup = *backup;
    call->listing.slot_ms = slot_ms;
    aws_call(client, backup->role, backup->external_id, write_page_request, on_page, call);
}
