/* What the driver reads about a profile in AWS's shared files, for tests that compare it:
 *
 *   aws-profile NAME
 *
 * The files are those of the environment. Prints one JSON object: the settings that are given, by
 * their names there. Exit status 1, with the reason, when a file is refused; 3 when there is no
 * such profile. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>

#include "base/text.h"
#include "aws/credential.h"

static void add(json_t *object, const char *name, const char *value) {
    if (value[0] != '\0') {
        json_object_set_new(object, name, json_string(value));
    }
}

int main(int argument_count, char **arguments) {
    static struct aws_profile profile;
    struct error error;
    assert(argument_count == 2);
    if (aws_profile_load(arguments[1], &profile, &error) != ERROR_OK) {
        (void)puts(error.message);
        return 1;
    }
    if (!profile.found) {
        (void)printf("%s; %s\n", profile.shortfall[AWS_PROFILE_CREDENTIALS],
                     profile.shortfall[AWS_PROFILE_CONFIG]);
        return 3;
    }
    const struct aws_keys *keys = &profile.keys[AWS_PROFILE_CREDENTIALS];
    keys += keys->access_key_id[0] == '\0' ? AWS_PROFILE_CONFIG : 0;
    json_t *object = json_object();
    add(object, "aws_access_key_id", keys->access_key_id);
    add(object, "aws_secret_access_key", keys->secret_access_key);
    add(object, "aws_session_token", keys->session_token);
    add(object, "role_arn", profile.role_arn);
    add(object, "role_session_name", profile.role_session_name);
    add(object, "external_id", profile.external_id);
    add(object, "source_profile", profile.source_profile);
    add(object, "credential_source", profile.credential_source);
    add(object, "web_identity_token_file", profile.web_identity_token_file);
    add(object, "credential_process", profile.credential_process);
    add(object, "region", profile.region);
    json_dumpf(object, stdout, JSON_COMPACT);
    json_decref(object);
    return 0;
}
