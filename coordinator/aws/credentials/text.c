/* Parses credentials (aws/credential.h) from the JSON of metadata services and of a
 * credential_process, and from the XML of STS. */
#include <jansson.h>
#include <string.h>

#include "base/json.h"
#include "aws/text.h"
#include "base/text.h"
#include "aws/credential.h"
#include "aws/xml_document.h"

static enum error_code fill(const char *access_key_id, const char *secret, const char *token,
                            const char *expiration, struct credential *ret_credential,
                            struct error *error) {
    struct credential credential = {.expires = expiration != NULL};
    enum error_code code = ERROR_OK;
    if (access_key_id == NULL || access_key_id[0] == '\0' || secret == NULL || secret[0] == '\0') {
        code = error_set(error, ERROR_PROTOCOL, "a reply without credentials");
    } else if (!TEXT_COPY(credential.keys.access_key_id, access_key_id) ||
               !TEXT_COPY(credential.keys.secret_access_key, secret) ||
               !TEXT_COPY(credential.keys.session_token, token == NULL ? "" : token)) {
        code = error_set(error, ERROR_LIMIT, "credentials that are too long");
    } else if (expiration != NULL && !aws_parse_time(expiration, &credential.expires_wall_ms)) {
        code = error_set(error, ERROR_PROTOCOL, "credentials with an expiry that is no time");
    }
    /* The keys go into HTTP headers, where a newline would begin another header. */
    if (code == ERROR_OK && (strpbrk(credential.keys.access_key_id, "\r\n\t ") != NULL ||
                             strpbrk(credential.keys.secret_access_key, "\r\n\t ") != NULL ||
                             strpbrk(credential.keys.session_token, "\r\n\t ") != NULL)) {
        code = error_set(error, ERROR_PROTOCOL, "credentials with white space in them");
    }
    if (code == ERROR_OK) {
        *ret_credential = credential;
    }
    explicit_bzero(&credential, sizeof credential);
    return code;
}

/* Reads the output of a credential_process if is_of_process is true. Otherwise reads the reply of a
 * container's or an instance's metadata service. The two formats differ only in a few members. */
static enum error_code read_json(const char *body, size_t size_bytes, bool is_of_process,
                                 struct credential *ret_credential, struct error *error) {
    json_t *root = json_loadb(body, size_bytes, JSON_REJECT_DUPLICATES, NULL);
    const char *status = json_string_value(json_object_get(root, "Code"));
    enum error_code code;
    if (!json_is_object(root)) {
        code = error_set(error, ERROR_PROTOCOL, "a reply that is no JSON object");
    } else if (is_of_process && json_integer_value(json_object_get(root, "Version")) != 1) {
        code = error_set(error, ERROR_PROTOCOL, "a reply without \"Version\": 1");
    } else if (!is_of_process && status != NULL && strcmp(status, "Success") != 0) {
        code = error_set(error, ERROR_UNAVAILABLE, "the service says '%.64s'", status);
    } else {
        code =
            fill(json_member_text(root, "AccessKeyId"), json_member_text(root, "SecretAccessKey"),
                 json_member_text(root, is_of_process ? "SessionToken" : "Token"),
                 json_string_value(json_object_get(root, "Expiration")), ret_credential, error);
    }
    json_decref(root);
    return code;
}

enum error_code credential_read_process(const char *body, size_t size_bytes,
                                        struct credential *ret_credential, struct error *error) {
    return read_json(body, size_bytes, true, ret_credential, error);
}

enum error_code credential_read_json(const char *body, size_t size_bytes,
                                     struct credential *ret_credential, struct error *error) {
    return read_json(body, size_bytes, false, ret_credential, error);
}

enum error_code credential_read_sts(const char *body, size_t size_bytes,
                                    struct credential *ret_credential, struct error *error) {
    struct xml_document document;
    enum error_code code = xml_parse(body, size_bytes, &document, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *root = xml_root(&document);
    const struct xml_node *result = xml_child(&document, root, "AssumeRoleResult");
    if (result == NULL) {
        result = xml_child(&document, root, "AssumeRoleWithWebIdentityResult");
    }
    const struct xml_node *found = xml_child(&document, result, "Credentials");
    code = fill(xml_child_text(&document, found, "AccessKeyId"),
                xml_child_text(&document, found, "SecretAccessKey"),
                xml_child_text(&document, found, "SessionToken"),
                xml_child_text(&document, found, "Expiration"), ret_credential, error);
    explicit_bzero(document.arena.data, document.arena.size_bytes);
    xml_finish(&document);
    return code;
}
