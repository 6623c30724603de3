/* Fetches credentials from a container's credentials service, from an instance's metadata, or from
 * a credential_process (local.h). source.c chooses among them. */
#include "local.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/shell_words.h"
#include "base/allocate.h"
#include "aws/text.h"
#include "base/file.h"
#include "base/text.h"
#include "aws/credential.h"

enum { TIMEOUT_MS = 3000, CONNECT_TIMEOUT_MS = 1000, TOKEN_MAX = 2048, WORD_MAX = 64 };

static const char ROLE_PATH[] = "/latest/meta-data/iam/security-credentials/";

struct fetch {
    struct aws_http *http;
    credential_cb on_result;
    void *context;
    char who[96]; /* the source of the credentials, for error messages */
    char url[AWS_URL_SIZE];
    char header[TOKEN_MAX + 64]; /* the header line with the token, or "" */
};

static struct fetch *fetch_begin(struct aws_http *http, const char *who, credential_cb on_result,
                                 void *context) {
    struct fetch *fetch = allocate_zeroed(sizeof *fetch);
    *fetch = (struct fetch){.http = http, .on_result = on_result, .context = context};
    (void)TEXT_COPY(fetch->who, who);
    return fetch;
}

static void fetch_end(struct fetch *fetch, const struct credential_result *result) {
    fetch->on_result(fetch->context, result);
    explicit_bzero(fetch, sizeof *fetch);
    free(fetch);
}

static void fetch_fail(struct fetch *fetch, struct error *error) {
    error_add_prefix(error, "%-s", fetch->who);
    fetch_end(fetch, &(struct credential_result){.error = error});
}

static void send_request(struct fetch *fetch, const char *method, const char *url,
                         const char *header, http_response_cb on_reply) {
    struct aws_request request = {.http = {.method = method,
                                           .url = url,
                                           .headers = {header[0] == '\0' ? NULL : header},
                                           .timeout_ms = TIMEOUT_MS,
                                           .connect_timeout_ms = CONNECT_TIMEOUT_MS,
                                           .direct = true}};
    aws_http_send(fetch->http, &request, on_reply, fetch);
}

static void on_keys(void *context, const struct http_response *response) {
    struct fetch *fetch = context;
    struct error error = response->error;
    struct credential credential = {.expires = false};
    if (error.code == ERROR_OK && response->status != 200) {
        error_fill(&error, ERROR_UNAVAILABLE, "HTTP status %ld", response->status);
    }
    if (error.code == ERROR_OK) {
        error.code =
            credential_read_json(response->body, response->body_size_bytes, &credential, &error);
    }
    if (error.code != ERROR_OK) {
        fetch_fail(fetch, &error);
        return;
    }
    fetch_end(fetch, &(struct credential_result){
                         .credential = &credential,
                         .clock_wall_ms = response->has_date ? response->date_wall_ms : 0});
    explicit_bzero(&credential, sizeof credential);
}

/* --- a container ---------------------------------------------------------------------------- */

static const char *environment(const char *name) {
    const char *value = getenv(name);
    return value == NULL ? "" : value;
}

bool credential_container_is_set(void) {
    return environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")[0] != '\0' ||
           environment("AWS_CONTAINER_CREDENTIALS_FULL_URI")[0] != '\0';
}

static enum error_code find_container_url(char url[AWS_URL_SIZE], struct error *error) {
    const char *relative = environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    int length = relative[0] != '\0' ? snprintf(url, AWS_URL_SIZE, "http://169.254.170.2%s%s",
                                                relative[0] == '/' ? "" : "/", relative)
                                     : snprintf(url, AWS_URL_SIZE, "%s",
                                                environment("AWS_CONTAINER_CREDENTIALS_FULL_URI"));
    if (length >= AWS_URL_SIZE) {
        return error_set(error, ERROR_LIMIT, "AWS_CONTAINER_CREDENTIALS_..._URI is too long");
    }
    /* This URL may have a query, which http_check_url would refuse. So check the URL without its
     * query. */
    char base[AWS_URL_SIZE];
    (void)snprintf(base, sizeof base, "%.*s", (int)strcspn(url, "?"), url);
    return http_check_url(base, true, error) == ERROR_OK
               ? ERROR_OK
               : error_prefix(error, "AWS_CONTAINER_CREDENTIALS_..._URI");
}

static enum error_code find_container_header(char *header, size_t header_size,
                                             struct error *error) {
    const char *path = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    const char *token = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    char *text = NULL;
    size_t size_bytes = 0;
    enum error_code code = ERROR_OK;
    if (path[0] != '\0') {
        code = file_read_text(path, TOKEN_MAX, &text, &size_bytes, error);
        if (code != ERROR_OK) {
            return error_prefix(error, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        }
        text[strcspn(text, "\n")] = '\0';
        token = text;
    }
    if (strlen(token) > TOKEN_MAX || strpbrk(token, "\r\n") != NULL) {
        code = error_set(error, ERROR_INVALID, "AWS_CONTAINER_AUTHORIZATION_TOKEN is no header");
    } else if (token[0] != '\0') {
        (void)snprintf(header, header_size, "Authorization: %s", token);
    }
    file_forget(text, size_bytes);
    return code;
}

void credential_container_fetch(struct aws_http *http, credential_cb on_result, void *context) {
    struct fetch *fetch = fetch_begin(http, "container credentials", on_result, context);
    struct error error;
    if (find_container_url(fetch->url, &error) != ERROR_OK ||
        find_container_header(fetch->header, sizeof fetch->header, &error) != ERROR_OK) {
        fetch_fail(fetch, &error);
        return;
    }
    send_request(fetch, "GET", fetch->url, fetch->header, on_keys);
}

/* --- an instance's metadata ----------------------------------------------------------------- */

/* Copies the first line of a reply; false when it is empty, too long or not printable. */
static bool first_line(const struct http_response *response, char *to, size_t to_size) {
    size_t length = 0;
    while (length < response->body_size_bytes && response->body[length] > ' ' &&
           response->body[length] < 0x7f) {
        length++;
    }
    if (length == 0 || length >= to_size ||
        (length < response->body_size_bytes && strchr("\r\n", response->body[length]) == NULL)) {
        return false;
    }
    memcpy(to, response->body, length);
    to[length] = '\0';
    return true;
}

static void get(struct fetch *fetch, const char *path, http_response_cb on_reply) {
    char url[AWS_URL_SIZE + 512];
    (void)snprintf(url, sizeof url, "%s%s", fetch->url, path);
    send_request(fetch, "GET", url, fetch->header, on_reply);
}

static void on_role(void *context, const struct http_response *response) {
    struct fetch *fetch = context;
    struct error error = response->error;
    char role[129];
    struct buffer path = {.limit_bytes = 512};
    if (error.code == ERROR_OK && response->status == 404) {
        error_fill(&error, ERROR_NOT_FOUND, "the instance has no role attached");
    } else if (error.code == ERROR_OK &&
               (response->status != 200 || !first_line(response, role, sizeof role))) {
        error_fill(&error, ERROR_PROTOCOL, "no role, HTTP status %ld", response->status);
    }
    if (error.code == ERROR_OK) {
        buffer_append_text(&path, ROLE_PATH);
        if (!aws_append_encoded(&path, role)) {
            error_fill(&error, ERROR_LIMIT, "too long a role");
        }
    }
    if (error.code == ERROR_OK) {
        get(fetch, path.data, on_keys);
    } else {
        fetch_fail(fetch, &error);
    }
    buffer_finish(&path);
}

static void on_token(void *context, const struct http_response *response) {
    struct fetch *fetch = context;
    char token[TOKEN_MAX + 1];
    struct error error = response->error;
    if (error.code == ERROR_OK &&
        (response->status != 200 || !first_line(response, token, sizeof token))) {
        error_fill(&error, ERROR_UNAVAILABLE, "no session token, HTTP status %ld",
                   response->status);
    }
    if (error.code != ERROR_OK) {
        fetch_fail(fetch, &error);
        return;
    }
    (void)snprintf(fetch->header, sizeof fetch->header, "X-aws-ec2-metadata-token: %s", token);
    explicit_bzero(token, sizeof token);
    get(fetch, ROLE_PATH, on_role);
}

enum error_code credential_metadata_find(const char *endpoint, const char *mode,
                                         char ret_url[AWS_URL_SIZE], struct error *error) {
    bool is_v6 = strcasecmp(mode, "ipv6") == 0;
    if (mode[0] != '\0' && !is_v6 && strcasecmp(mode, "ipv4") != 0) {
        return error_set(error, ERROR_INVALID,
                         "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE is IPv4 or IPv6, not '%.40s'",
                         mode);
    }
    const char *own = is_v6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254";
    char url[AWS_URL_SIZE];
    if (!TEXT_COPY(url, endpoint[0] == '\0' ? own : endpoint)) {
        return error_set(error, ERROR_LIMIT, "AWS_EC2_METADATA_SERVICE_ENDPOINT is too long");
    }
    enum error_code code = http_check_url(url, true, error);
    if (code != ERROR_OK) {
        error_add_prefix(error, "AWS_EC2_METADATA_SERVICE_ENDPOINT");
        return code;
    }
    aws_strip_slashes(url);
    memcpy(ret_url, url, sizeof url);
    return ERROR_OK;
}

void credential_metadata_fetch(struct aws_http *http, const char *url, credential_cb on_result,
                               void *context) {
    struct fetch *fetch = fetch_begin(http, "instance metadata", on_result, context);
    (void)TEXT_COPY(fetch->url, url);
    char token_url[AWS_URL_SIZE + 32];
    (void)snprintf(token_url, sizeof token_url, "%s/latest/api/token", url);
    send_request(fetch, "PUT", token_url, "X-aws-ec2-metadata-token-ttl-seconds: 300", on_token);
}

/* --- a credential_process ------------------------------------------------------------------- */

static void on_process_end(void *context, const struct error *error, const char *printed,
                           size_t printed_bytes) {
    struct credential credential = {.expires = false};
    struct error problem = error != NULL ? *error : (struct error){.code = ERROR_OK};
    if (error != NULL ||
        credential_read_process(printed, printed_bytes, &credential, &problem) != ERROR_OK) {
        fetch_fail(context, &problem);
    } else {
        fetch_end(context, &(struct credential_result){.credential = &credential});
    }
    explicit_bzero(&credential, sizeof credential);
}

struct credential_program *credential_process_start(uv_loop_t *loop, const char *command,
                                                    uint32_t timeout_ms, credential_cb on_result,
                                                    void *context) {
    struct fetch *fetch = fetch_begin(NULL, "credential_process ", on_result, context);
    char split[sizeof((struct aws_profile *)0)->credential_process];
    char *words[WORD_MAX + 1] = {NULL};
    size_t word_count = 0;
    bool is_split = TEXT_COPY(split, command) &&
                    shell_words_split(split, words, WORD_MAX, &word_count) && word_count > 0;
    /* The arguments may hold a password, so messages name only the program. So may a first word
     * like PIN=1234, which was written for a shell. */
    (void)TEXT_APPEND(fetch->who, "%.60s", is_split ? words[0] : "of the profile");
    fetch->who[strcspn(fetch->who, "=")] = '\0';
    return credential_program_start(loop, is_split ? words : NULL, NULL, timeout_ms, on_process_end,
                                    fetch);
}
