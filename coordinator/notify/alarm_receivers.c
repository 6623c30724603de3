/* Reads the receivers of this node's pages and heartbeats from its configuration and its secrets.
 * The pager, the tests of receiver_reach.c and `noctuad --check-config` use the result. */
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "config/secret.h"
#include "notify/alarms.h"

/* The keys of the configuration that say where pages and heartbeats go. Each value is "none", a
 * literal text, or a reference to a secret. */
static const struct {
    const char *key;
    size_t from, to; /* offsets in struct node_config and in struct pager_receivers */
    bool is_url;
} receivers_table[ALARM_SECRET_MAX] = {
#define RECEIVER(key, from, to, is_url)                                                            \
    {key, offsetof(struct node_config, from), offsetof(struct pager_receivers, to), is_url}
    RECEIVER("alarm.pagerduty", alarm.pagerduty, pagerduty_key, false),
    RECEIVER("alarm.pagerduty_url", alarm.pagerduty_url, pagerduty_url, true),
    RECEIVER("alarm.url", alarm.url, webhook_url, true),
    RECEIVER("alarm.slack", alarm.slack, slack_url, true),
    RECEIVER("heartbeat.url", heartbeat.url, heartbeat_url, true),
#undef RECEIVER
};

/* Returns whether the text is a bare routing key, without quotes, blanks or a prefix "NAME=". The
 * key itself may end with "=". */
static bool is_key_alone(const char *text) {
    const char *sign = strchr(text, '=');
    return strpbrk(text, " \t\"'") == NULL && (sign == NULL || sign[strspn(sign, "=")] == '\0');
}

static enum error_code read_receiver(const struct node_config *config, const char *text,
                                     bool is_url, char to[PAGER_TEXT_SIZE], struct error *error) {
    to[0] = '\0';
    if (text[0] == '\0' || text_equal(text, "none")) {
        return ERROR_OK;
    }
    if (secret_reference_parse(text, NULL, NULL) != ERROR_OK) {
        return text_copy(to, PAGER_TEXT_SIZE, text) ? ERROR_OK
                                                    : error_set(error, ERROR_LIMIT, "too long");
    }
    enum error_code code = secret_read(text, config->secrets, to, PAGER_TEXT_SIZE, error);
    if (code == ERROR_OK && is_url && !config_is_url(to)) {
        to[0] = '\0';
        return error_set(error, ERROR_INVALID, "%s holds no http:// or https:// URL", text);
    }
    if (code == ERROR_OK && !is_url && !is_key_alone(to)) {
        to[0] = '\0';
        return error_set(error, ERROR_INVALID,
                         "%s holds more than a routing key: take out quotes, blanks and `NAME=`",
                         text);
    }
    return code;
}

uint32_t alarm_receivers_read(const struct node_config *config, struct pager_receivers *ret,
                              struct unread_secret unread[ALARM_SECRET_MAX]) {
    uint32_t count = 0;
    memset(ret, 0, sizeof *ret);
    for (size_t i = 0; i < ARRAY_LENGTH(receivers_table); i++) {
        const char *text = (const char *)config + receivers_table[i].from;
        char *to = (char *)ret + receivers_table[i].to;
        if (read_receiver(config, text, receivers_table[i].is_url, to, &unread[count].error) !=
            ERROR_OK) {
            unread[count++].key = receivers_table[i].key;
        }
    }
    ret->heartbeat_ms = config->heartbeat.every_ms;
    return count;
}

const char *alarm_receivers_load(const struct node_config *config, struct pager_receivers *ret) {
    struct unread_secret unread[ALARM_SECRET_MAX];
    uint32_t count = alarm_receivers_read(config, ret, unread);
    for (uint32_t i = 0; i < count; i++) {
        LOG_EVENT(SECRET_NOT_READ, LOG_TEXT("name", unread[i].key),
                  LOG_TEXT("why", unread[i].error.message));
    }
    return count == 0 ? "" : unread[0].key;
}

void alarms_configure(struct alarms *alarms) {
    struct pager_receivers receivers;
    (void)TEXT_COPY(alarms->unread_secret, alarm_receivers_load(alarms->config, &receivers));
    pager_configure(alarms->pager, &receivers);
    explicit_bzero(&receivers, sizeof receivers);
}
