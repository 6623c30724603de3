/* Parses and classifies the error replies of AWS's services (aws/error.h), for aws/client.c, the
 * calls to STS and the correction of the clock. */
#include "aws/error.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "aws/xml_document.h"

/* Stands in for the error code of EKS, which is in a header and not in the reply's body. */
#define CODE_IN_HEADER "-"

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

/* Returns true if an error's message blames the request's time. The code SignatureDoesNotMatch
 * doesn't show that cause. */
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
    /* A 404 with any other code may come from a gateway or from the wrong service's endpoint, so it
     * doesn't prove that the object is missing. */
    return text_starts_with(code, "NoSuch") || text_equal(code, CODE_IN_HEADER)
               ? AWS_ERROR_NOT_FOUND
               : AWS_ERROR_STRANGE;
}

/* Reads the first two <Message> elements inside <Messages>, which is how InvalidChangeBatch lists
 * its problems. */
static void read_messages(const struct xml_document *document, const struct xml_node *parent,
                          struct aws_error *error) {
    const struct xml_node *child =
        xml_first_child(document, xml_child(document, parent, "Messages"));
    unsigned kept = 0;
    for (; child != NULL && kept < 2; child = xml_next(document, child)) {
        if (xml_is(document, child, "Message")) {
            (void)TEXT_APPEND(error->message, "%s%s", error->message[0] == '\0' ? "" : "; ",
                              xml_text(document, child));
            kept++;
        }
    }
}

static void read_document(const struct xml_document *document, struct aws_error *error) {
    const struct xml_node *root = xml_root(document);
    bool is_of_s3 = xml_is(document, root, "Error"); /* S3's <Error> is the root element */
    const struct xml_node *inner = is_of_s3 ? root : xml_child(document, root, "Error");
    const char *code = xml_child_text_or_empty(document, inner, "Code");
    if (xml_is(document, root, "InvalidChangeBatch")) {
        code = "InvalidChangeBatch";
        inner = root;
    }
    (void)TEXT_APPEND(error->code, "%s", code);
    read_messages(document, inner, error);
    if (error->message[0] == '\0') {
        (void)TEXT_APPEND(error->message, "%s",
                          xml_child_text_or_empty(document, inner, "Message"));
    }
}

static void clean(long status, struct aws_error *error) {
    if (!text_is_utf8(error->code, strlen(error->code))) {
        error->code[0] = '\0';
    }
    /* AWS's own message quotes the access key ID, and a malformed ID is often the secret key. */
    if (text_equal(error->code, "IncompleteSignature")) {
        (void)TEXT_COPY(error->message, "the access key ID may be malformed, or swapped with the "
                                        "secret key");
    }
    (void)text_clean(error->message);
    error->class = classify(status, error->code, error->message);
    /* The HTTP port shows only the code of an error. If the reply has none, the status takes its
     * place before the message. */
    if (error->code[0] == '\0' || error->message[0] == '\0') {
        struct marked_text message = marked_format(
            "HTTP status %ld%-s%s", status, error->message[0] == '\0' ? "" : ": ", error->message);
        (void)TEXT_COPY(error->message, message.whole);
        error->own_length = message.own_length;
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
    (void)TEXT_APPEND(ret_error->message, "%s", message != NULL ? message : "");
    clean(status, ret_error);
    if (code == NULL && message != NULL && ret_error->class == AWS_ERROR_STRANGE) {
        /* EKS puts the error code only into a header. So classify the error by its message and
         * status. */
        ret_error->class = tells_of_time(message) ? AWS_ERROR_SKEWED
                           : strstr(message, "security token") != NULL
                               ? AWS_ERROR_CREDENTIALS
                               : classify(status, CODE_IN_HEADER, "");
    }
    json_decref(root);
}

struct marked_text aws_error_words(const struct aws_error *error) {
    struct marked_text code = marked_code(error->code);
    struct marked_text message = marked_from(error->message, error->own_length);
    return marked_format(MARKED "%-s" MARKED, MARKED_ARGS(code), marked_is_empty(&code) ? "" : ": ",
                         MARKED_ARGS(message));
}

enum error_code aws_error_code(enum aws_error_class class) {
    static const enum error_code codes[AWS_ERROR_CLASS_COUNT] = {
        [AWS_ERROR_THROTTLED] = ERROR_UNAVAILABLE, [AWS_ERROR_BUSY] = ERROR_UNAVAILABLE,
        [AWS_ERROR_SKEWED] = ERROR_DENIED,         [AWS_ERROR_SIGNATURE] = ERROR_DENIED,
        [AWS_ERROR_CREDENTIALS] = ERROR_DENIED,    [AWS_ERROR_DENIED] = ERROR_DENIED,
        [AWS_ERROR_NOT_FOUND] = ERROR_NOT_FOUND,   [AWS_ERROR_CONFLICT] = ERROR_CONFLICT,
        [AWS_ERROR_INVALID] = ERROR_INVALID,       [AWS_ERROR_SERVER] = ERROR_UNAVAILABLE,
        [AWS_ERROR_STRANGE] = ERROR_PROTOCOL,
    };
    return class < AWS_ERROR_CLASS_COUNT ? codes[class] : ERROR_PROTOCOL;
}

bool aws_error_is_of_content(enum aws_error_class class) {
    return class == AWS_ERROR_CONFLICT || class == AWS_ERROR_INVALID ||
           class == AWS_ERROR_NOT_FOUND;
}
