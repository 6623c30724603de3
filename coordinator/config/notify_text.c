/* The standard texts of messages, for services without their own texts, and the variables that any
 * text may use. */
#include "config/notify.h"

#include <string.h>

#include "spec/reader.h"

/* For each kind of message, the texts for an outage, a planned move and a drill. The texts for an
 * outage follow the usual disaster-recovery plan. The other texts must not sound like an outage. */
static const char *const standard[MESSAGE_KIND_COUNT][OCCASION_COUNT] = {
    [MESSAGE_INITIAL] =
        {"We are currently experiencing issues with $service. Our team is investigating and "
         "working on a resolution. We will provide updates every $every.",
         "Planned maintenance: $service is moving from $from to $to.",
         "This is a drill: we are practising the recovery of $service. There is no outage."},
    [MESSAGE_PROGRESS] =
        {"Update: We have identified the issue as $cause. Expected resolution "
         "time: $eta. Current status: $status.",
         "Update: The maintenance of $service is still under way. Current status: "
         "$status.",
         "Update: The drill with $service is still under way. Current status: $status."},
    [MESSAGE_RESOLUTION] = {"Resolved: Services have been fully restored. Root cause: $cause. We "
                            "apologize for the inconvenience.",
                            "The maintenance of $service is complete. It is running in $region.",
                            "The drill with $service is over. It is running in $region."},
    [MESSAGE_STOPPED] = {"Update: The recovery of $service has stopped: $status. Our team is "
                         "working on it.",
                         "Update: The maintenance of $service has stopped: $status. Our team is "
                         "working on it.",
                         "Update: The drill with $service has stopped: $status."},
};

static const struct {
    const char *name;
    size_t offset;
} variables[] = {
#define X(name, doc) {#name, offsetof(struct notify_values, name)},
    NOTIFY_VARIABLES(X)
#undef X
};

/* Returns the index of the variable with this name, or -1 if there is no such variable. */
static int find_variable(const char *name, size_t length) {
    for (size_t i = 0; i < ARRAY_LENGTH(variables); i++) {
        if (value_is_word(name, length, variables[i].name)) {
            return (int)i;
        }
    }
    return -1;
}

bool notify_is_variable(const char *name) {
    return find_variable(name, strlen(name)) >= 0;
}

const char *notify_unknown_variable(const char *text, size_t *ret_length) {
    const char *name = reader_next_variable(text, ret_length);
    while (name != NULL && find_variable(name, *ret_length) >= 0) {
        name = reader_next_variable(name, ret_length);
    }
    return name;
}

const char *notify_text(const struct notify_service *service, enum message_kind kind,
                        enum occasion occasion) {
    bool has_own = service->texts[kind][0] != '\0' && occasion != OCCASION_DRILL;
    return has_own ? service->texts[kind] : standard[kind][occasion];
}

void notify_write(const char *text, const struct notify_values *values, struct buffer *out) {
    size_t length = 0;
    for (const char *name = text; (name = reader_next_variable(name, &length)) != NULL;) {
        int variable = find_variable(name, length);
        if (variable >= 0) {
            const char *const *value =
                (const void *)((const char *)values + variables[variable].offset);
            (void)buffer_append_format(out, "%.*s%s", (int)(name - 1 - text), text, *value);
            text = name + length;
        }
    }
    (void)buffer_append_text(out, text);
}
