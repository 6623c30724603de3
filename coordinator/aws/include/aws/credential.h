/* One set of AWS credentials, and where they are read from text. Pure.
 * Source: STS API reference (AssumeRole, AssumeRoleWithWebIdentity); "Container credential
 * provider"; "Retrieve security credentials from instance metadata"; "Configuration and credential
 * file settings" of the AWS SDKs reference. */
#ifndef AWS_CREDENTIAL_H
#define AWS_CREDENTIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "aws/sign.h"
#include "base/error.h"

struct credential {
    struct aws_keys keys;
    bool expires;
    uint64_t expires_wall_ms; /* by the issuer's clock */
};

/* Container and instance metadata: {"AccessKeyId", "SecretAccessKey", "Token", "Expiration"}. */
enum error_code credential_read_json(const char *body, size_t size_bytes,
                                     struct credential *ret_credential, struct error *error);

/* Both AssumeRole replies: ...Response > ...Result > Credentials. */
enum error_code credential_read_sts(const char *body, size_t size_bytes,
                                    struct credential *ret_credential, struct error *error);

/* What a credential_process prints: the same, with "Version": 1 and "SessionToken". */
enum error_code credential_read_process(const char *body, size_t size_bytes,
                                        struct credential *ret_credential, struct error *error);

#define PROFILE_FILE_SIZE_MAX ((size_t)1024 * 1024)
#define PROFILE_NAME_SIZE 128

enum aws_profile_file { AWS_PROFILE_CREDENTIALS, AWS_PROFILE_CONFIG, AWS_PROFILE_FILE_COUNT };

/* One profile, from both files. Each text "": not given. */
struct aws_profile {
    bool found;
    struct aws_keys keys[AWS_PROFILE_FILE_COUNT]; /* of each file by itself */
    char role_arn[256];
    char role_session_name[65];
    char external_id[128];
    char source_profile[PROFILE_NAME_SIZE];
    char credential_source[64];
    char web_identity_token_file[1024];
    char credential_process[2048];
    char sso_session[64]; /* only whether it is there: sso_session or sso_start_url, cut */
    char region[33];
    char metadata_endpoint[256];
    char metadata_endpoint_mode[16];
    /* For an error: "PATH is missing", "PATH has no profile 'x'". */
    char shortfall[AWS_PROFILE_FILE_COUNT][160];
};

/* Adds what a file's text says about the profile, read as botocore reads it. The credentials file
 * wins over the config file: read it first; what is there already stays. INVALID, LIMIT: with
 * name:line. */
enum error_code aws_profile_read(const char *text, size_t size_bytes, enum aws_profile_file file,
                                 const char *file_name, const char *profile_name,
                                 struct aws_profile *profile, struct error *error);

/* Both files, where the environment says they are. One that can't be opened counts as empty. */
enum error_code aws_profile_load(const char *profile_name, struct aws_profile *ret_profile,
                                 struct error *error);

#endif
