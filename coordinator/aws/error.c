#include "aws/error.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "aws/text.h"
#include "base/text.h"
#include "aws/xml_document.h"

#define CODE_IN_HEADER "-" /* stands for the code of EKS, which the body lacks */

static const struct {
    const char *code;
    enum aws_error_class class;
} code_table[] = {
    {"Throttling", AWS_ERROR_THROTTLED},
    {"ThrottlingException", AWS_ERROR_THROTTLED},
    {"ThrottledException", AWS_ERROR_THROTTLED},
    {"RequestThrottled", AWS_ERROR_THROTTLED},
    {"RequestThrottledException", AWS_ERROR_THROTTLED},
    {"RequestLimitExceeded", AWS_ERROR_THROTTLED},
    {"TooManyRequestsException", AWS_ERROR_THROTTLED},
    {"BandwidthLimitExceeded", AWS_ERROR_THROTTLED},
    {"SlowDown", AWS_ERROR_THROTTLED},
    {"PriorRequestNotComplete", AWS_ERROR_BUSY},
    {"ConcurrentUpdateException", AWS_ERROR_BUSY},
    {"InstanceRefreshInProgress", AWS_ERROR_BUSY},
    {"ResourceContention", AWS_ERROR_BUSY},
    {"ConcurrentModification", AWS_ERROR_BUSY},
    {"OperationAborted", AWS_ERROR_BUSY},
    {"ScalingActivityInProgress", AWS_ERROR_BUSY},
    {"RequestExpired", AWS_ERROR_SKEWED},
    {"RequestTimeTooSkewed", AWS_ERROR_SKEWED},
    {"RequestInTheFuture", AWS_ERROR_SKEWED},
    {"ExpiredToken", AWS_ERROR_CREDENTIALS},
    {"ExpiredTokenException", AWS_ERROR_CREDENTIALS},
    {"InvalidClientTokenId", AWS_ERROR_CREDENTIALS},
    {"UnrecognizedClientException", AWS_ERROR_CREDENTIALS},
    {"InvalidToken", AWS_ERROR_CREDENTIALS},
    {"InvalidAccessKeyId", AWS_ERROR_CREDENTIALS},
    {"TokenRefreshRequired", AWS_ERROR_CREDENTIALS},
    {"SignatureDoesNotMatch", AWS_ERROR_SIGNATURE},
    {"InvalidSignatureException", AWS_ERROR_SIGNATURE},
    {"AuthFailure", AWS_ERROR_SIGNATURE},
    {"IncompleteSignature", AWS_ERROR_DENIED},
    {"MissingAuthenticationToken", AWS_ERROR_DENIED},
    {"AccessDenied", AWS_ERROR_DENIED},
    {"AccessDeniedException", AWS_ERROR_DENIED},
    {"OptInRequired", AWS_ERROR_DENIED},
    {"NotAuthorized", AWS_ERROR_DENIED},
    {"NoSuchHostedZone", AWS_ERROR_NOT_FOUND},
    {"NoSuchChange", AWS_ERROR_NOT_FOUND},
    {"ClusterNotFoundException", AWS_ERROR_NOT_FOUND},
    {"ServiceNotFoundException", AWS_ERROR_NOT_FOUND},
    {"ServiceNotActiveException", AWS_ERROR_NOT_FOUND},
    {"InvalidChangeBatch", AWS_ERROR_CONFLICT},
    {"InvalidInput", AWS_ERROR_INVALID},
    {"MalformedInput", AWS_ERROR_INVALID},
    {"MalformedXML", AWS_ERROR_INVALID},
    {"ValidationError", AWS_ERROR_INVALID},
    {"NoSuchHealthCheck", AWS_ERROR_INVALID},
    {"ServiceUnavailable", AWS_ERROR_SERVER},
    {"InternalFailure", AWS_ERROR_SERVER},
    {"InternalError", AWS_ERROR_SERVER},
    {"RequestTimeout", AWS_ERROR_SERVER},
    {"RequestTimeoutException", AWS_ERROR_SERVER},
    {"RequestAbortedException", AWS_ERROR_SERVER},
};

/* A SignatureDoesNotMatch that is about time says so only in its words. */
static bool tells_of_time(const char *message) {
    return strstr(message, "Signature expired") != NULL ||
           strstr(message, "Signature not yet current") != NULL;
}

static enum aws_error_class classify(long status, const char *code, const char *message) {
    for (size_t i = 0; i < ARRAY_LENGTH(code_table); i++) {
        if (strcmp(code, code_table[i].code) == 0) {
            enum aws_error_class class = code_table[i].class;
            return class == AWS_ERROR_SIGNATURE && tells_of_time(message) ? AWS_ERROR_SKEWED
                                                                          : class;
        }
    }
    if (status >= 500 || status == 408) {
        return AWS_ERROR_SERVER;
    }
    if (status == 429) {
        return AWS_ERROR_THROTTLED;
    }
    if (code[0] == '\0' || status < 400) {
        return AWS_ERROR_STRANGE;
    }
    if (status == 401 || status == 403) {
        return AWS_ERROR_DENIED;
    }
    if (status != 404) {
        return AWS_ERROR_INVALID;
    }
    /* Another service's endpoint, or a gateway, answers 404 with other codes. */
    return text_starts_with(code, "NoSuch") || text_equal(code, CODE_IN_HEADER)
               ? AWS_ERROR_NOT_FOUND
               : AWS_ERROR_STRANGE;
}

/* Messages > Message, as InvalidChangeBatch has them. */
static void read_messages(const struct xml_document *document, const struct xml_node *parent,
                          struct aws_error *error) {
    const struct xml_node *child =
        xml_first_child(document, xml_child(document, parent, "Messages"));
    unsigned kept = 0;
    for (; child != NULL && kept < 2; child = xml_next(document, child)) {
        if (xml_is(document, child, "Message")) {
            size_t used = strlen(error->message);
            (void)snprintf(error->message + used, sizeof error->message - used, "%s%s",
                           used == 0 ? "" : "; ", xml_text(document, child));
            kept++;
        }
    }
}

static void read_document(const struct xml_document *document, struct aws_error *error) {
    const struct xml_node *root = xml_root(document);
    bool is_of_s3 = xml_is(document, root, "Error"); /* without anything around it */
    const struct xml_node *inner = is_of_s3 ? root : xml_child(document, root, "Error");
    const char *code = xml_child_text(document, inner, "Code");
    const char *message = xml_child_text(document, inner, "Message");
    if (xml_is(document, root, "InvalidChangeBatch")) {
        code = "InvalidChangeBatch";
        inner = root;
        message = xml_child_text(document, root, "Message");
    }
    (void)snprintf(error->code, sizeof error->code, "%s", code == NULL ? "" : code);
    read_messages(document, inner, error);
    if (error->message[0] == '\0' && message != NULL) {
        (void)snprintf(error->message, sizeof error->message, "%s", message);
    }
}

static void clean(long status, struct aws_error *error) {
    if (!text_is_utf8(error->code, strlen(error->code))) {
        error->code[0] = '\0';
    }
    (void)text_clean(error->message);
    error->class = classify(status, error->code, error->message);
    if (error->message[0] == '\0') {
        (void)snprintf(error->message, sizeof error->message, "HTTP status %ld", status);
    }
}

void aws_error_read(long status, const char *body, size_t size_bytes, struct aws_error *ret_error) {
    *ret_error = (struct aws_error){.code = ""};
    struct xml_document document;
    if (size_bytes > 0 && xml_parse(body, size_bytes, &document, NULL) == ERROR_OK) {
        read_document(&document, ret_error);
        xml_finish(&document);
    }
    clean(status, ret_error);
}

void aws_error_read_json(long status, const char *body, size_t size_bytes,
                         struct aws_error *ret_error) {
    *ret_error = (struct aws_error){.code = ""};
    json_t *root = json_loadb(body, size_bytes, 0, NULL);
    const char *type = json_string_value(json_object_get(root, "__type"));
    const char *code = type == NULL ? NULL : strrchr(type, '#');
    const char *message = json_string_value(json_object_get(root, "message"));
    message = message != NULL ? message : json_string_value(json_object_get(root, "Message"));
    code = code != NULL ? code + 1 : type;
    (void)snprintf(ret_error->code, sizeof ret_error->code, "%s", code != NULL ? code : "");
    (void)snprintf(ret_error->message, sizeof ret_error->message, "%s",
                   message != NULL ? message : "");
    clean(status, ret_error);
    if (code == NULL && message != NULL && ret_error->class == AWS_ERROR_STRANGE) {
        /* EKS names the code in a header alone; its words tell as much. */
        ret_error->class = tells_of_time(message) ? AWS_ERROR_SKEWED
                           : strstr(message, "security token") != NULL
                               ? AWS_ERROR_CREDENTIALS
                               : classify(status, CODE_IN_HEADER, "");
    }
    json_decref(root);
}

enum error_code aws_error_code(enum aws_error_class class) {
    switch (class) {
    case AWS_ERROR_THROTTLED:
    case AWS_ERROR_BUSY:
    case AWS_ERROR_SERVER:
        return ERROR_UNAVAILABLE;
    case AWS_ERROR_SKEWED:
    case AWS_ERROR_SIGNATURE:
    case AWS_ERROR_CREDENTIALS:
    case AWS_ERROR_DENIED:
        return ERROR_DENIED;
    case AWS_ERROR_NOT_FOUND:
        return ERROR_NOT_FOUND;
    case AWS_ERROR_CONFLICT:
        return ERROR_CONFLICT;
    case AWS_ERROR_INVALID:
        return ERROR_INVALID;
    case AWS_ERROR_STRANGE:
    case AWS_ERROR_CLASS_COUNT:
        break;
    }
    return ERROR_PROTOCOL;
}

bool aws_error_is_of_content(enum aws_error_class class) {
    return class == AWS_ERROR_CONFLICT || class == AWS_ERROR_INVALID ||
           class == AWS_ERROR_NOT_FOUND;
}
