/* One set of AWS credentials, and the parsers that read credentials from replies and from AWS's
 * profile files. Only aws_profile_load does I/O. Source: STS API reference (AssumeRole,
 * AssumeRoleWithWebIdentity); "Container credential provider"; "Retrieve security credentials from
 * instance metadata"; "Configuration and credential file settings" of the AWS SDKs reference. */
#ifndef AWS_CREDENTIAL_H
#define AWS_CREDENTIAL_H

#include <stddef.h>
#include <stdint.h>

#include "aws/sign.h"
#include "base/error.h"

struct credential {
    struct aws_keys keys;
    bool expires;
    uint64_t expires_wall_ms; /* by the issuer's clock */
};

/* Parses the reply of a container's or an instance's metadata service, which is a JSON object with
 * the members AccessKeyId, SecretAccessKey, Token and Expiration. */
enum error_code credential_read_json(const char *body, size_t size_bytes,
                                     struct credential *ret_credential, struct error *error);

/* Parses the reply to AssumeRole or AssumeRoleWithWebIdentity. In both, the element Credentials is
 * inside the element ...Result. */
enum error_code credential_read_sts(const char *body, size_t size_bytes,
                                    struct credential *ret_credential, struct error *error);

/* Parses the output of a profile's credential_process. The output is like a metadata service's
 * reply, but has "Version": 1, and SessionToken instead of Token. */
enum error_code credential_read_process(const char *body, size_t size_bytes,
                                        struct credential *ret_credential, struct error *error);

#define PROFILE_FILE_SIZE_MAX ((size_t)1024 * 1024)
#define PROFILE_NAME_SIZE 128

enum aws_profile_file { AWS_PROFILE_CREDENTIALS, AWS_PROFILE_CONFIG, AWS_PROFILE_FILE_COUNT };

/* The settings of one AWS profile, combined from the credentials file and the config file. A
 * setting that isn't given is "". */
struct aws_profile {
    bool found;
    struct aws_keys keys[AWS_PROFILE_FILE_COUNT]; /* the keys that each of the two files has */
    char role_arn[256];
    char role_session_name[65];
    char external_id[128];
    char source_profile[PROFILE_NAME_SIZE];
    char credential_source[64];
    char web_identity_token_file[1024];
    char credential_process[2048];
    /* The start of the value of sso_session or sso_start_url. Noctua only tests whether it is
     * "". */
    char sso_session[64];
    char region[33];
    char metadata_endpoint[256];
    char metadata_endpoint_mode[16];
    /* For error messages: why each file gave no credentials, such as "PATH is missing" or "PATH has
     * no profile 'x'". */
    char shortfall[AWS_PROFILE_FILE_COUNT][160];
};

/* Adds the settings that one file's text has for the profile, parsed as botocore parses them.
 * Settings that `profile` already has are kept. So the caller must read the credentials file first,
 * because it takes precedence over the config file. The messages of ERROR_INVALID and ERROR_LIMIT
 * begin with the file's name and line. */
enum error_code aws_profile_read(const char *text, size_t size_bytes, enum aws_profile_file file,
                                 const char *file_name, const char *profile_name,
                                 struct aws_profile *profile, struct error *error);

/* Reads a profile from the credentials file and the config file. Environment variables may give
 * their paths. A file that can't be opened counts as empty. */
enum error_code aws_profile_load(const char *profile_name, struct aws_profile *ret_profile,
                                 struct error *error);

#endif
