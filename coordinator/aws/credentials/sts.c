/* Calls STS to assume a role (aws/sts.h). If STS fails in one region, the call is repeated in the
 * next. */
#include "aws/sts.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/endpoint.h"
#include "aws/error.h"
#include "base/aws_partition.h"
#include "aws/text.h"

enum { STS_TIMEOUT_MS = 5000, STS_CONNECT_TIMEOUT_MS = 3000 };

static const struct aws_service sts = {.name = "sts", .variable = "STS"};

struct sts_call {
    struct aws_http *http;
    struct sts_regions regions;
    uint32_t asked; /* the index in `regions` of the current request */
    bool is_signed;
    struct aws_keys keys;
    struct buffer body;
    char url[AWS_URL_SIZE];
    credential_cb on_result;
    void *context;
};

static void add_region(struct sts_regions *regions, const char *name) {
    for (uint32_t i = 0; i < regions->count; i++) {
        if (text_equal(regions->names[i], name)) {
            return;
        }
    }
    if (regions->count < STS_REGION_MAX) {
        (void)TEXT_COPY(regions->names[regions->count], name);
        regions->count++;
    }
}

void sts_choose_regions(const char *own, const char *configured, struct sts_regions *ret) {
    const struct aws_partition *partition = aws_partition_find(configured);
    assert(partition != NULL);
    ret->count = 0;
    if (aws_partition_find(own) == partition) {
        add_region(ret, own);
    }
    add_region(ret, configured);
    for (size_t i = 0; i < ARRAY_LENGTH(partition->spare_regions); i++) {
        add_region(ret, partition->spare_regions[i]);
    }
}

static void finish(struct sts_call *call, const struct credential_result *result) {
    call->on_result(call->context, result);
    buffer_forget(&call->body);
    explicit_bzero(call, sizeof *call);
    free(call);
}

static enum error_code find_url(const char *region, char url[AWS_URL_SIZE], struct error *error) {
    char base[AWS_URL_SIZE];
    enum error_code code = aws_service_url(&sts, region, base, error);
    if (code == ERROR_OK && snprintf(url, AWS_URL_SIZE, "%s/", base) >= AWS_URL_SIZE) {
        code = error_set(error, ERROR_LIMIT, "the endpoint of STS is too long");
    }
    return code;
}

static void on_response(void *context, const struct http_response *response);

static void send_request(struct sts_call *call) {
    const char *region = call->regions.names[call->asked];
    struct error error;
    if (find_url(region, call->url, &error) != ERROR_OK) {
        finish(call, &(struct credential_result){.error = &error});
        return;
    }
    struct aws_request request = {
        .http =
            {
                .method = "POST",
                .url = call->url,
                .body = call->body.data,
                .body_size_bytes = call->body.size_bytes,
                .headers = {"Content-Type: application/x-www-form-urlencoded; charset=utf-8"},
                .timeout_ms = STS_TIMEOUT_MS,
                .connect_timeout_ms = STS_CONNECT_TIMEOUT_MS,
            },
        .keys = call->is_signed ? &call->keys : NULL,
        .sign_service = "sts",
        .sign_region = region,
    };
    aws_http_send(call->http, &request, on_response, call);
}

/* Returns true if a failed call should be repeated in the next region. A refusal of the role or of
 * the keys would be the same in every region, so it isn't repeated. If the environment names one
 * endpoint for all regions, the call is repeated only after a refused signature, which may mean
 * that it was signed for the wrong region. */
static bool may_ask_next(const struct sts_call *call, const struct error *error,
                         const struct aws_error *refused) {
    char url[AWS_URL_SIZE];
    if (call->asked + 1 == call->regions.count ||
        find_url(call->regions.names[call->asked + 1], url, NULL) != ERROR_OK) {
        return false;
    }
    if (text_equal(url, call->url)) {
        return refused->class == AWS_ERROR_SIGNATURE;
    }
    return error_retryable(error->code) || error->code == ERROR_PROTOCOL ||
           text_equal(refused->code, "RegionDisabledException");
}

static void on_response(void *context, const struct http_response *response) {
    struct sts_call *call = context;
    struct error error = response->error;
    struct aws_error refused = {.class = AWS_ERROR_STRANGE};
    struct credential credential = {.expires = false};
    struct credential_result result = {.clock_wall_ms =
                                           response->has_date ? response->date_wall_ms : 0};
    if (error.code == ERROR_OK && response->status != 200) {
        aws_error_read(response->status, response->body, response->body_size_bytes, &refused);
        result.keys_refused = refused.class == AWS_ERROR_CREDENTIALS;
        struct marked_text words = aws_error_words(&refused);
        error_fill(&error, aws_error_code(refused.class), MARKED, MARKED_ARGS(words));
    }
    if (error.code == ERROR_OK) {
        error.code =
            credential_read_sts(response->body, response->body_size_bytes, &credential, &error);
    }
    if (error.code != ERROR_OK && may_ask_next(call, &error, &refused)) {
        call->asked++;
        send_request(call);
        return;
    }
    if (error.code != ERROR_OK) {
        error_add_prefix(&error, "STS");
    }
    result.error = error.code == ERROR_OK ? NULL : &error;
    result.credential = error.code == ERROR_OK ? &credential : NULL;
    finish(call, &result);
    explicit_bzero(&credential, sizeof credential);
}

static void post(struct aws_http *http, const struct sts_regions *regions,
                 const struct aws_keys *keys, const struct aws_parameter *parameters,
                 uint32_t parameter_count, credential_cb on_result, void *context) {
    struct sts_call *call = allocate_zeroed(sizeof *call);
    *call = (struct sts_call){.http = http,
                              .regions = *regions,
                              .is_signed = keys != NULL,
                              .on_result = on_result,
                              .context = context};
    if (keys != NULL) {
        call->keys = *keys;
    }
    buffer_init(&call->body, (size_t)64 * 1024);
    if (aws_append_query(&call->body, parameters, parameter_count)) {
        send_request(call);
        return;
    }
    const struct error error = ERROR_OF(ERROR_LIMIT, "STS: too large a request");
    finish(call, &(struct credential_result){.error = &error});
}

void sts_assume_role(struct aws_http *http, const struct sts_regions *regions,
                     const struct aws_keys *keys, const struct sts_role *role,
                     credential_cb on_result, void *context) {
    const struct aws_parameter parameters[] = {
        {"Action", "AssumeRole"},
        {"Version", "2011-06-15"},
        {"RoleArn", role->role_arn},
        {"RoleSessionName", role->session_name},
        {"DurationSeconds", STS_DURATION_S},
        {"ExternalId", role->external_id},
    };
    /* ExternalId is the last parameter so that it can be left out, because STS refuses an empty
     * value. */
    post(http, regions, keys, parameters, role->external_id[0] == '\0' ? 5 : 6, on_result, context);
}

void sts_assume_role_with_web_identity(struct aws_http *http, const struct sts_regions *regions,
                                       const char *token, const struct sts_role *role,
                                       credential_cb on_result, void *context) {
    const struct aws_parameter parameters[] = {
        {"Action", "AssumeRoleWithWebIdentity"},
        {"Version", "2011-06-15"},
        {"RoleArn", role->role_arn},
        {"RoleSessionName", role->session_name},
        {"WebIdentityToken", token},
    };
    post(http, regions, NULL, parameters, 5, on_result, context);
}
