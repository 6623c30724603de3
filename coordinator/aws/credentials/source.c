/* Tries the sources of the node's own credentials in order (aws/credential_source.h), and assumes
 * the roles that the AWS profiles name. The cache in credentials.c calls this for each renewal. */
#include "aws/credential_source.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/allocate.h"
#include "base/file.h"
#include "base/text.h"
#include "config/secret.h"
#include "local.h"

enum { TOKEN_FILE_MAX_BYTES = 32 * 1024, ROLE_MAX = 5 };

struct fetch {
    struct credential_source *source;
    credential_cb on_result;
    void *context;
    struct aws_profile profile; /* the profile that the environment names */
    struct aws_profile base;    /* the source_profile that is being followed */
    /* The chain of roles, in the order in which the profiles name them. When the source's
     * credentials have arrived, the roles are assumed from the last to the first. */
    struct {
        char arn[sizeof((struct aws_profile *)0)->role_arn];
        char external_id[sizeof((struct aws_profile *)0)->external_id];
        char session_name[sizeof((struct aws_profile *)0)->role_session_name];
    } roles[ROLE_MAX];
    uint32_t role_count;
};

/* Returns the environment variable's value, or `otherwise` if the variable is unset or empty. */
static const char *environment(const char *name, const char *otherwise) {
    const char *value = getenv(name);
    return value == NULL || value[0] == '\0' ? otherwise : value;
}

static const char *profile_name(void) {
    return environment("AWS_PROFILE", environment("AWS_DEFAULT_PROFILE", "default"));
}

/* --- the end of a fetch --------------------------------------------------------------------- */

static void fetch_end(struct fetch *fetch, const struct credential_result *result) {
    fetch->on_result(fetch->context, result);
    explicit_bzero(fetch, sizeof *fetch);
    free(fetch);
}

static void fetch_fail(struct fetch *fetch, const struct error *error) {
    fetch_end(fetch, &(struct credential_result){.error = error});
}

/* Receives credentials. If roles remain in the chain, uses the credentials to assume the next role.
 * Otherwise they are the node's own, and the fetch ends. */
static void on_credentials(void *context, const struct credential_result *result) {
    struct fetch *fetch = context;
    if (result->error != NULL || fetch->role_count == 0) {
        fetch_end(fetch, result);
        return;
    }
    if (fetch->source->stopped) {
        fetch_fail(fetch, &(struct error)ERROR_OF(ERROR_CANCELLED, "cancelled"));
        return;
    }
    struct sts_regions regions;
    credential_find_sts_regions(fetch->source, &regions);
    fetch->role_count--;
    struct sts_role role = {fetch->roles[fetch->role_count].arn,
                            fetch->roles[fetch->role_count].external_id,
                            fetch->roles[fetch->role_count].session_name};
    sts_assume_role(fetch->source->http, &regions, &result->credential->keys, &role, on_credentials,
                    fetch);
}

static void take_keys(struct fetch *fetch, const struct aws_keys *keys) {
    struct credential credential = {.keys = *keys};
    on_credentials(fetch, &(struct credential_result){.credential = &credential});
    explicit_bzero(&credential, sizeof credential);
}

/* Receives the result of the instance metadata, which is tried if no other source is configured. If
 * that fails too, the error lists every source that was tried. */
static void on_last_place(void *context, const struct credential_result *result) {
    struct fetch *fetch = context;
    if (result->error == NULL) {
        on_credentials(fetch, result);
        return;
    }
    struct error error;
    const char *credentials = fetch->profile.shortfall[AWS_PROFILE_CREDENTIALS];
    const char *config = fetch->profile.shortfall[AWS_PROFILE_CONFIG];
    error_fill(&error, result->error->code,
               "no AWS credentials: none in the environment, no container's; %.80s; %s%s%s",
               result->error->message, credentials, config[0] != '\0' ? "; " : "", config);
    fetch_fail(fetch, &error);
}

/* --- the sources. Each try_ function returns true if its source is configured. The fetch then
 * continues with that source, or has already ended. --- */

/* Reads the keys from the environment. White space around a value is ignored, as for other
 * secrets. */
static enum error_code read_environment(struct aws_keys *ret, struct error *error) {
    bool has_old = environment("AWS_SECURITY_TOKEN", "")[0] != '\0';
    const char *token = has_old ? "env:AWS_SECURITY_TOKEN" : "env:AWS_SESSION_TOKEN";
    enum error_code code = secret_read("env:AWS_ACCESS_KEY_ID", "", ret->access_key_id,
                                       sizeof ret->access_key_id, error);
    if (code == ERROR_OK) {
        code = secret_read("env:AWS_SECRET_ACCESS_KEY", "", ret->secret_access_key,
                           sizeof ret->secret_access_key, error);
    }
    ret->session_token[0] = '\0';
    if (code == ERROR_OK && environment(token + strlen("env:"), "")[0] != '\0') {
        code = secret_read(token, "", ret->session_token, sizeof ret->session_token, error);
    }
    return code;
}

static bool try_environment(struct fetch *fetch) {
    const char *id = environment("AWS_ACCESS_KEY_ID", "");
    const char *secret = environment("AWS_SECRET_ACCESS_KEY", "");
    struct error error;
    if (id[0] == '\0' && secret[0] == '\0') {
        return false;
    }
    struct aws_keys keys;
    if (id[0] == '\0' || secret[0] == '\0') {
        error_fill(&error, ERROR_INVALID,
                   "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set");
        fetch_fail(fetch, &error);
    } else if (read_environment(&keys, &error) != ERROR_OK) {
        fetch_fail(fetch, &error);
    } else {
        take_keys(fetch, &keys);
    }
    explicit_bzero(&keys, sizeof keys);
    return true;
}

static void fetch_web_identity(struct fetch *fetch, const char *token_file,
                               const struct sts_role *role) {
    char *token = NULL;
    size_t size_bytes = 0;
    struct error error;
    if (file_read_text(token_file, TOKEN_FILE_MAX_BYTES, &token, &size_bytes, &error) != ERROR_OK) {
        error_add_prefix(&error, "web identity token");
        fetch_fail(fetch, &error);
        return;
    }
    token[strcspn(token, "\n")] = '\0';
    struct sts_regions regions;
    credential_find_sts_regions(fetch->source, &regions);
    sts_assume_role_with_web_identity(fetch->source->http, &regions, token, role, on_credentials,
                                      fetch);
    file_forget(token, size_bytes);
}

/* The environment variables override only the settings of the profile that the environment names,
 * and not those of a source_profile. */
static bool try_web_identity(struct fetch *fetch, const struct aws_profile *profile) {
    bool is_named = profile == &fetch->profile;
    const char *token_file = profile->web_identity_token_file;
    struct sts_role role = {profile->role_arn, "", profile->role_session_name};
    if (is_named) {
        token_file = environment("AWS_WEB_IDENTITY_TOKEN_FILE", token_file);
        role.role_arn = environment("AWS_ROLE_ARN", role.role_arn);
        role.session_name = environment("AWS_ROLE_SESSION_NAME", role.session_name);
    }
    if (role.session_name[0] == '\0') {
        role.session_name = fetch->source->session_name;
    }
    if (token_file[0] == '\0') {
        return false;
    }
    if (role.role_arn[0] == '\0') {
        struct error error;
        error_fill(&error, ERROR_INVALID,
                   "there is a web identity token, but no role for it: set AWS_ROLE_ARN");
        fetch_fail(fetch, &error);
    } else {
        fetch_web_identity(fetch, token_file, &role);
    }
    return true;
}

static void on_process(void *context, const struct credential_result *result) {
    struct fetch *fetch = context;
    fetch->source->process = NULL;
    on_credentials(fetch, result);
}

static bool try_keys(struct fetch *fetch, const struct aws_keys *keys) {
    struct error error;
    if (keys->access_key_id[0] == '\0') {
        return false;
    }
    if (keys->secret_access_key[0] == '\0') {
        error_fill(&error, ERROR_INVALID,
                   "the AWS profile has aws_access_key_id, but no aws_secret_access_key beside it");
        fetch_fail(fetch, &error);
    } else {
        take_keys(fetch, keys);
    }
    return true;
}

static bool try_profile(struct fetch *fetch, const struct aws_profile *profile) {
    struct credential_source *source = fetch->source;
    if (try_web_identity(fetch, profile) ||
        try_keys(fetch, &profile->keys[AWS_PROFILE_CREDENTIALS])) {
        return true;
    }
    if (profile->credential_process[0] != '\0') {
        assert(source->process == NULL);
        source->process =
            credential_process_start(source->loop, profile->credential_process,
                                     CREDENTIAL_PROCESS_TIMEOUT_MS, on_process, fetch);
        return true;
    }
    if (try_keys(fetch, &profile->keys[AWS_PROFILE_CONFIG])) {
        return true;
    }
    if (profile->sso_session[0] != '\0') { /* botocore tries this before the keys */
        struct error error;
        error_fill(&error, ERROR_UNSUPPORTED,
                   "the AWS profile uses single sign-on, for which a person has to log in");
        fetch_fail(fetch, &error);
        return true;
    }
    return false;
}

static void fetch_metadata(struct fetch *fetch, credential_cb on_result) {
    const struct aws_profile *profile = &fetch->profile;
    char url[AWS_URL_SIZE];
    struct error error;
    if (strcasecmp(environment("AWS_EC2_METADATA_DISABLED", ""), "true") == 0) {
        error_fill(&error, ERROR_NOT_FOUND, "instance metadata is switched off");
    } else if (credential_metadata_find(
                   environment("AWS_EC2_METADATA_SERVICE_ENDPOINT", profile->metadata_endpoint),
                   environment("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE",
                               profile->metadata_endpoint_mode),
                   url, &error) == ERROR_OK) {
        credential_metadata_fetch(fetch->source->http, url, on_result, fetch);
        return;
    }
    on_result(fetch, &(struct credential_result){.error = &error});
}

/* --- a profile's role ----------------------------------------------------------------------- */

static bool assumes_role(const struct aws_profile *profile) {
    return profile->role_arn[0] != '\0' && profile->web_identity_token_file[0] == '\0';
}

static bool has_keys(const struct aws_profile *profile) {
    return profile->keys[AWS_PROFILE_CREDENTIALS].access_key_id[0] != '\0' ||
           profile->keys[AWS_PROFILE_CONFIG].access_key_id[0] != '\0';
}

/* Adds the profile's role to the chain of roles that are assumed when the source's credentials have
 * arrived. */
static enum error_code add_role(struct fetch *fetch, const struct aws_profile *profile,
                                struct error *error) {
    uint32_t i = fetch->role_count;
    if ((profile->source_profile[0] != '\0') == (profile->credential_source[0] != '\0')) {
        return error_set(error, ERROR_INVALID,
                         "an AWS profile with role_arn needs source_profile or credential_source, "
                         "and not both");
    }
    if (i == ROLE_MAX) {
        return error_set(error, ERROR_LIMIT,
                         "the AWS profiles lead over more than %d roles, or in a circle", ROLE_MAX);
    }
    (void)TEXT_COPY(fetch->roles[i].arn, profile->role_arn);
    (void)TEXT_COPY(fetch->roles[i].external_id, profile->external_id);
    (void)TEXT_COPY(fetch->roles[i].session_name, profile->role_session_name[0] != '\0'
                                                      ? profile->role_session_name
                                                      : fetch->source->session_name);
    fetch->role_count++;
    return ERROR_OK;
}

/* Fetches from the source that a profile's setting credential_source names. */
static void fetch_named_place(struct fetch *fetch, const char *name) {
    struct error error;
    if (strcasecmp(name, "Ec2InstanceMetadata") == 0) {
        fetch_metadata(fetch, on_credentials);
    } else if (strcasecmp(name, "EcsContainer") == 0 && credential_container_is_set()) {
        credential_container_fetch(fetch->source->http, on_credentials, fetch);
    } else if (strcasecmp(name, "Environment") != 0 || !try_environment(fetch)) {
        error_fill(&error, ERROR_NOT_FOUND,
                   "the AWS profile's credential_source '%.40s' gives no credentials here", name);
        fetch_fail(fetch, &error);
    }
}

/* Follows source_profile from one profile to the next, and collects their roles, until a profile
 * has credentials or names a credential_source. */
static void fetch_role(struct fetch *fetch) {
    const struct aws_profile *profile = &fetch->profile;
    struct error error;
    while (add_role(fetch, profile, &error) == ERROR_OK) {
        if (profile->credential_source[0] != '\0') {
            fetch_named_place(fetch, profile->credential_source);
            return;
        }
        char name[PROFILE_NAME_SIZE];
        (void)TEXT_COPY(name, profile->source_profile);
        profile = &fetch->base;
        if (aws_profile_load(name, &fetch->base, &error) != ERROR_OK) {
            break;
        }
        if (assumes_role(profile) && !has_keys(profile)) {
            continue;
        }
        if (try_profile(fetch, profile)) {
            return;
        }
        error_fill(&error, ERROR_NOT_FOUND, "the AWS profile's source_profile: %s; %s",
                   profile->shortfall[AWS_PROFILE_CREDENTIALS],
                   profile->shortfall[AWS_PROFILE_CONFIG]);
        break;
    }
    fetch_fail(fetch, &error);
}

/* -------------------------------------------------------------------------------------------- */

void credential_find_region(const char *node_region, char ret_region[AWS_REGION_SIZE]) {
    struct aws_profile profile = {.found = false};
    (void)aws_profile_load(profile_name(), &profile, NULL);
    const char *const candidates[] = {environment("AWS_REGION", ""),
                                      environment("AWS_DEFAULT_REGION", ""), profile.region,
                                      node_region == NULL ? "" : node_region, "us-east-1"};
    size_t i = 0;
    while (aws_partition_find(candidates[i]) == NULL) {
        i++;
    }
    (void)snprintf(ret_region, AWS_REGION_SIZE, "%s", candidates[i]);
    explicit_bzero(&profile, sizeof profile);
}

void credential_find_sts_regions(const struct credential_source *source, struct sts_regions *ret) {
    char configured[AWS_REGION_SIZE];
    credential_find_region(source->region, configured);
    sts_choose_regions(source->region, configured, ret);
}

void credential_source_init(struct credential_source *source, uv_loop_t *loop,
                            struct aws_http *http, const char *node, const char *region) {
    *source = (struct credential_source){.loop = loop, .http = http};
    (void)TEXT_COPY(source->region, region == NULL ? "" : region);
    (void)snprintf(source->session_name, sizeof source->session_name, "noctua-%s", node);
}

void credential_source_fetch(struct credential_source *source, credential_cb on_result,
                             void *context) {
    struct fetch *fetch = allocate_zeroed(sizeof *fetch);
    struct error error;
    fetch->source = source;
    fetch->on_result = on_result;
    fetch->context = context;
    if (try_environment(fetch)) {
        return;
    }
    const char *given = environment("AWS_PROFILE", environment("AWS_DEFAULT_PROFILE", ""));
    if (aws_profile_load(profile_name(), &fetch->profile, &error) != ERROR_OK) {
        fetch_fail(fetch, &error);
    } else if (!fetch->profile.found && given[0] != '\0') {
        error_fill(&error, ERROR_NOT_FOUND, "there is no AWS profile '%.40s': %s; %s", given,
                   fetch->profile.shortfall[AWS_PROFILE_CREDENTIALS],
                   fetch->profile.shortfall[AWS_PROFILE_CONFIG]);
        fetch_fail(fetch, &error);
    } else if (assumes_role(&fetch->profile)) {
        fetch_role(fetch);
    } else if (try_profile(fetch, &fetch->profile)) {
        return;
    } else if (credential_container_is_set()) {
        credential_container_fetch(source->http, on_credentials, fetch);
    } else {
        fetch_metadata(fetch, on_last_place);
    }
}

void credential_source_stop(struct credential_source *source) {
    source->stopped = true;
    if (source->process != NULL) {
        credential_program_stop(source->process);
    }
}
