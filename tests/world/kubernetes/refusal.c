#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/buffer.h"
#include "base/text.h"
#include "kubernetes/private.h"

/* What a refusal can show of an object that makes no sense. */
#define REFUSAL_SHOWN_BYTES 1000

/* Without what is empty. */
static json_t *refusal_details(const char *group, const char *kind, const char *name) {
    const char *const members[][2] = {{"group", group}, {"kind", kind}, {"name", name}};
    json_t *details = json_object();
    for (size_t i = 0; i < ARRAY_LENGTH(members); i++) {
        if (members[i][1][0] != '\0') {
            (void)json_object_set_new(details, members[i][0], json_string(members[i][1]));
        }
    }
    return details;
}

static const char *refusal_detail(const struct cluster_refusal *refusal, const char *key) {
    const char *text = json_string_value(json_object_get(refusal->details, key));
    return text != NULL ? text : "";
}

bool cluster_refuse(struct cluster_refusal *refusal, int code, const char *reason,
                    const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(refusal->message, sizeof(refusal->message), format, arguments);
    va_end(arguments);
    refusal->code = code;
    refusal->reason = reason;
    refusal->details = code == 400 || code == 401 ? NULL : json_object();
    return false;
}

bool cluster_refuse_object(struct cluster_refusal *refusal, int code, const char *reason,
                           const struct cluster_kind *kind, const char *name, const char *format,
                           ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(refusal->message, sizeof(refusal->message), format, arguments);
    va_end(arguments);
    refusal->code = code;
    refusal->reason = reason;
    refusal->details = refusal_details(kind->group, kind->plural, name);
    return false;
}

/* "KIND.GROUP "NAME" is invalid: FIELD: WORDS", or a list of several. */
static void refusal_list_fields(struct cluster_refusal *refusal) {
    const json_t *causes = json_object_get(refusal->details, "causes");
    const char *group = refusal_detail(refusal, "group");
    const bool several = json_array_size(causes) > 1;
    struct buffer text = {0};
    size_t i = 0;
    json_t *cause = NULL;
    buffer_append_format(&text, "%s%s%s \"%s\" is invalid: %s", refusal_detail(refusal, "kind"),
                         group[0] != '\0' ? "." : "", group, refusal_detail(refusal, "name"),
                         several ? "[" : "");
    json_array_foreach(causes, i, cause) {
        buffer_append_format(&text, "%s%s: %s", i > 0 ? ", " : "",
                             json_string_value(json_object_get(cause, "field")),
                             json_string_value(json_object_get(cause, "message")));
    }
    buffer_append_text(&text, several ? "]" : "");
    (void)TEXT_COPY(refusal->message, text.data);
    buffer_finish(&text);
}

bool cluster_refuse_field(struct cluster_refusal *refusal, const char *group, const char *kind,
                          const char *name, const char *field, const json_t *value,
                          const char *words) {
    char *shown = value != NULL ? json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT) : NULL;
    if (refusal->code == 0) {
        refusal->code = 422;
        refusal->reason = "Invalid";
        refusal->details = refusal_details(group, kind, name);
        (void)json_object_set_new(refusal->details, "causes", json_array());
    }
    (void)json_array_append_new(
        json_object_get(refusal->details, "causes"),
        json_pack("{s:s,s:o,s:s}", "reason",
                  shown != NULL ? "FieldValueInvalid" : "FieldValueForbidden", "message",
                  shown != NULL ? json_sprintf("Invalid value: %s: %s", shown, words)
                                : json_sprintf("Forbidden: %s", words),
                  "field", field));
    free(shown);
    refusal_list_fields(refusal);
    return false;
}

bool cluster_refuse_patch(struct cluster_refusal *refusal, const json_t *document,
                          const char *words) {
    char *text = json_dumps(document, JSON_COMPACT | JSON_ENSURE_ASCII);
    json_t *value = json_sprintf("%.*s", REFUSAL_SHOWN_BYTES, text);
    *refusal = (struct cluster_refusal){0};
    (void)cluster_refuse_field(refusal, "", "", "", "patch", value, words);
    json_decref(value);
    free(text);
    return false;
}

json_t *cluster_refusal_dump(struct cluster_refusal *refusal) {
    json_t *status = json_pack("{s:s,s:s,s:{},s:s,s:s,s:s,s:i}", "kind", "Status", "apiVersion",
                               "v1", "metadata", "status", "Failure", "message", refusal->message,
                               "reason", refusal->reason, "code", refusal->code);
    if (refusal->details != NULL) {
        (void)json_object_set_new(status, "details", refusal->details);
    }
    *refusal = (struct cluster_refusal){0};
    return status;
}
