#include "health_parse.h"

#include <stddef.h>
#include <string.h>

#include "base/text.h"
#include "xml.h"

#define HEALTH_CONFIG_PREFIX "HealthCheckConfig/"

enum health_field_kind { HEALTH_TEXT, HEALTH_NUMBER, HEALTH_BOOL };

/* In the order in which Route 53 shows them. */
static const struct health_field {
    const char *name;
    enum health_field_kind kind;
    size_t offset, size;
    uint64_t low, high;
} health_fields[] = {
#define FIELD(name, kind, member, low, high)                                                       \
    {name,                                                                                         \
     kind,                                                                                         \
     offsetof(struct health_config, member),                                                       \
     sizeof(((struct health_config *)0)->member),                                                  \
     low,                                                                                          \
     high}
    FIELD("Port", HEALTH_NUMBER, port, 1, 65535),
    FIELD("Type", HEALTH_TEXT, type, 0, 0),
    FIELD("ResourcePath", HEALTH_TEXT, path, 0, 0),
    FIELD("FullyQualifiedDomainName", HEALTH_TEXT, host, 0, 0),
    FIELD("SearchString", HEALTH_TEXT, search, 0, 0),
    FIELD("RequestInterval", HEALTH_NUMBER, interval_s, 10, 30),
    FIELD("FailureThreshold", HEALTH_NUMBER, threshold, 1, 10),
    FIELD("MeasureLatency", HEALTH_BOOL, latency, 0, 0),
    FIELD("Inverted", HEALTH_BOOL, inverted, 0, 0),
    FIELD("Disabled", HEALTH_BOOL, disabled, 0, 0),
    FIELD("EnableSNI", HEALTH_BOOL, sni, 0, 0),
#undef FIELD
};

static bool health_invalid(struct aws_refusal *refusal, const char *name, const char *text) {
    return aws_refuse(refusal, 400, "InvalidInput", "Invalid parameter : %s: '%.100s'", name, text);
}

static bool health_read_field(struct health_config *config, const char *name, const char *text,
                              struct aws_refusal *refusal) {
    for (size_t i = 0; i < ARRAY_LENGTH(health_fields); i++) {
        const struct health_field *field = &health_fields[i];
        char *at = (char *)config + field->offset;
        uint64_t number = 0;
        if (!text_equal(field->name, name)) {
            continue;
        }
        if (field->kind == HEALTH_TEXT) {
            return text_copy(at, field->size, text) || health_invalid(refusal, name, text);
        }
        if (field->kind == HEALTH_BOOL) {
            *(bool *)at = text_equal(text, "true");
            return *(bool *)at || text_equal(text, "false") || health_invalid(refusal, name, text);
        }
        if (!text_to_u64(text, field->low, field->high, &number)) {
            return health_invalid(refusal, name, text);
        }
        *(uint32_t *)at = (uint32_t)number;
        return true;
    }
    return aws_refuse(refusal, 400, "InvalidInput", "The health checks of this world have no %s.",
                      name);
}

static bool health_check_config(const struct health_config *config, struct aws_refusal *refusal) {
    const bool searches = strstr(config->type, "_STR_MATCH") != NULL;
    static const char *const types[] = {"HTTP", "HTTPS", "HTTP_STR_MATCH", "HTTPS_STR_MATCH"};
    bool known = false;
    for (size_t i = 0; i < ARRAY_LENGTH(types); i++) {
        known = known || text_equal(config->type, types[i]);
    }
    if (!known) {
        return health_invalid(refusal, "Type", config->type);
    }
    if (searches != (config->search[0] != '\0')) {
        return aws_refuse(refusal, 400, "InvalidInput",
                          "Invalid parameter : SearchString %s for the type %s",
                          searches ? "is required" : "is not allowed", config->type);
    }
    if (config->host[0] == '\0') {
        return aws_refuse(refusal, 400, "InvalidInput",
                          "Invalid parameter : Either IPAddress or FullyQualifiedDomainName must "
                          "be specified (and this world has no IPAddress)");
    }
    if (config->interval_s != 10 && config->interval_s != 30) {
        return aws_refuse(refusal, 400, "InvalidInput",
                          "Invalid parameter : RequestInterval must be 10 or 30");
    }
    return true;
}

static bool health_on_creation(void *context, const char *path, const char *text,
                               struct aws_refusal *refusal) {
    struct health_creation *creation = context;
    if (text_equal(path, "CallerReference")) {
        return (text[0] != '\0' && TEXT_COPY(creation->reference, text)) ||
               health_invalid(refusal, path, text);
    }
    if (text_starts_with(path, HEALTH_CONFIG_PREFIX)) {
        return health_read_field(&creation->config, path + strlen(HEALTH_CONFIG_PREFIX), text,
                                 refusal);
    }
    return health_invalid(refusal, path, text);
}

bool health_parse_creation(const char *body, size_t body_bytes,
                           struct health_creation *ret_creation, struct aws_refusal *ret_refusal) {
    struct health_creation creation = {.config = {.interval_s = 30, .threshold = 3}};
    /* Only a request that says otherwise has it off; that of HTTP never matters. */
    creation.config.sni = true;
    if (!xml_read(body, body_bytes, "CreateHealthCheckRequest", health_on_creation, &creation,
                  ret_refusal)) {
        return false;
    }
    if (creation.reference[0] == '\0') {
        return health_invalid(ret_refusal, "CallerReference", "");
    }
    if (!health_check_config(&creation.config, ret_refusal)) {
        return false;
    }
    const bool https = text_starts_with(creation.config.type, "HTTPS");
    creation.config.sni = creation.config.sni && https;
    if (creation.config.port == 0) {
        creation.config.port = https ? 443 : 80;
    }
    *ret_creation = creation;
    return true;
}

struct health_update {
    struct health_config *config;
    uint64_t *version;
};

static bool health_on_update(void *context, const char *path, const char *text,
                             struct aws_refusal *refusal) {
    const struct health_update *update = context;
    if (text_equal(path, "HealthCheckVersion")) {
        return text_to_u64(text, 1, UINT64_MAX, update->version) ||
               health_invalid(refusal, path, text);
    }
    if (text_equal(path, "Type") || text_equal(path, "RequestInterval")) {
        return aws_refuse(refusal, 400, "InvalidInput", "%s can't be changed", path);
    }
    return health_read_field(update->config, path, text, refusal);
}

bool health_parse_update(const char *body, size_t body_bytes, struct health_config *config,
                         uint64_t *version, struct aws_refusal *ret_refusal) {
    struct health_config changed = *config;
    struct health_update update = {&changed, version};
    if (!xml_read(body, body_bytes, "UpdateHealthCheckRequest", health_on_update, &update,
                  ret_refusal) ||
        !health_check_config(&changed, ret_refusal)) {
        return false;
    }
    *config = changed;
    return true;
}

static bool health_on_tag(void *context, const char *path, const char *text,
                          struct aws_refusal *refusal) {
    struct health_tag_changes *changes = context;
    if (text_equal(path, "AddTags/Tag/Key") && changes->added_count < HEALTH_TAGS_MAX) {
        changes->added_count++;
        return TEXT_COPY(changes->added[changes->added_count - 1].key, text) ||
               health_invalid(refusal, path, text);
    }
    if (text_equal(path, "AddTags/Tag/Value") && changes->added_count > 0) {
        return TEXT_COPY(changes->added[changes->added_count - 1].value, text) ||
               health_invalid(refusal, path, text);
    }
    if (text_equal(path, "RemoveTagKeys/Key") && changes->removed_count < HEALTH_TAGS_MAX) {
        changes->removed_count++;
        return TEXT_COPY(changes->removed[changes->removed_count - 1], text) ||
               health_invalid(refusal, path, text);
    }
    return health_invalid(refusal, path, text);
}

bool health_parse_tags(const char *body, size_t body_bytes, struct health_tag_changes *ret_changes,
                       struct aws_refusal *ret_refusal) {
    *ret_changes = (struct health_tag_changes){0};
    return xml_read(body, body_bytes, "ChangeTagsForResourceRequest", health_on_tag, ret_changes,
                    ret_refusal);
}

void health_render_config(struct buffer *out, const struct health_config *config) {
    buffer_append_text(out, "<HealthCheckConfig>");
    for (size_t i = 0; i < ARRAY_LENGTH(health_fields); i++) {
        const struct health_field *field = &health_fields[i];
        const char *at = (const char *)config + field->offset;
        if (field->kind == HEALTH_BOOL) {
            xml_write_bool(out, field->name, *(const bool *)at);
        } else if (field->kind == HEALTH_NUMBER) {
            xml_write_number(out, field->name, *(const uint32_t *)at);
        } else if (at[0] != '\0') {
            xml_write_element(out, field->name, at);
        }
    }
    buffer_append_text(out, "</HealthCheckConfig>");
}
