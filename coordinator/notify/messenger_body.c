/* Writes a message in the form that each kind of receiver expects (letter.h). */
#include "letter.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/json.h"
#include "base/text.h"

#define MAIL_LINE_BYTES 57 /* 76 characters of base64 */

/* Escapes &, < and >, because Slack and Statuspage both read <...> as markup. */
static json_t *escaped(const char *text) {
    struct buffer out = {0};
    for (; *text != '\0'; text++) {
        (void)(*text == '&'   ? buffer_append_text(&out, "&amp;")
               : *text == '<' ? buffer_append_text(&out, "&lt;")
               : *text == '>' ? buffer_append_text(&out, "&gt;")
                              : buffer_append(&out, text, 1));
    }
    json_t *value = out.failed ? NULL : json_string(out.data == NULL ? "" : out.data);
    buffer_finish(&out);
    return value;
}

json_t *text_for_slack(const char *text) {
    json_t *body = json_object();
    (void)json_object_set_new(body, "text", escaped(text));
    (void)json_object_set_new(body, "mrkdwn", json_false());
    return body;
}

json_t *message_for_slack(const struct message *message) {
    char text[MESSENGER_TITLE_SIZE + MESSENGER_TEXT_SIZE + 8];
    (void)snprintf(text, sizeof text, "[%s] %s\n%s", severity_text(message->severity),
                   message->title, message->text);
    return text_for_slack(text);
}

static const char *kind_word(const struct message *message) {
    static const char *const words[] = {"initial", "progress", "resolution", "stopped"};
    return message->test ? "test" : message->is_observation ? "observed" : words[message->kind];
}

json_t *message_for_webhook(const struct message *message, uint64_t wall_ms) {
    char at[CLOCK_TEXT_SIZE];
    json_t *body = json_object();
    json_set_text(body, "id", message->id);
    json_set_text(body, "kind", kind_word(message));
    json_set_text(body, "severity", severity_text(message->severity));
    json_set_text(body, "cluster", message->cluster);
    json_set_text(body, "service", message->service);
    json_set_text(body, "from", message->from);
    json_set_text(body, "to", message->to);
    (void)json_object_set_new(body, "epoch", json_integer((json_int_t)message->epoch));
    json_set_text(body, "title", message->title);
    json_set_text(body, "text", message->text);
    json_set_text(body, "at", clock_format_utc(wall_ms, at));
    return body;
}

/* The end of a drill must not close the incident of a real outage. */
static void incident_key(const struct message *message, char key[MESSENGER_ID_SIZE]) {
    (void)snprintf(key, MESSENGER_ID_SIZE, "%s/%s%s", message->cluster, message->service,
                   message->occasion == OCCASION_DRILL ? "/drill" : "");
}

/* Returns the new status of the incident's components, or NULL if they keep their status. */
static const char *component_status(const struct message *message) {
    static const char *const outages[SEVERITY_COUNT] = {
        "major_outage", "partial_outage", "degraded_performance", "degraded_performance"};
    if (message->closes) { /* a switchover may be what ends an outage */
        return message->occasion == OCCASION_DRILL ? NULL : "operational";
    }
    return message->occasion == OCCASION_OUTAGE ? outages[message->severity] : NULL;
}

static void set_components(json_t *incident, const struct message *message,
                           const struct notify_receiver *receiver, uint64_t kept) {
    const char *status = component_status(message);
    json_t *ids = json_array();
    json_t *statuses = json_object();
    for (uint32_t i = 0; i < receiver->component_count; i++) {
        const struct notify_component *component = &receiver->components[i];
        if (component->service[0] != '\0' && !text_equal(component->service, message->service)) {
            continue;
        }
        (void)json_array_append_new(ids, json_string(component->id));
        if (status != NULL && (kept >> i & 1) == 0) {
            json_set_text(statuses, component->id, status);
        }
    }
    if (json_array_size(ids) > 0) {
        (void)json_object_set(incident, "component_ids", ids);
    }
    if (json_object_size(statuses) > 0) {
        (void)json_object_set(incident, "components", statuses);
    }
    json_decref(ids);
    json_decref(statuses);
}

json_t *message_for_statuspage(const struct message *message,
                               const struct notify_receiver *receiver, uint64_t shared) {
    char key[MESSENGER_ID_SIZE];
    incident_key(message, key);
    json_t *ours = json_object();
    json_set_text(ours, "incident", key);
    json_set_text(ours, "told", message->id);
    json_t *metadata = json_object();
    (void)json_object_set_new(metadata, "noctua", ours);
    json_t *incident = json_object();
    /* An update leaves alone what people may have changed meanwhile. */
    if (message->opens) {
        json_set_text(incident, "name", message->title);
    }
    if (message->opens || message->closes) {
        set_components(incident, message, receiver, message->closes ? shared : 0);
    }
    json_set_text(incident, "status",
                  message->closes                    ? "resolved"
                  : message->kind == MESSAGE_INITIAL ? "investigating"
                                                     : "identified");
    (void)json_object_set_new(incident, "body", escaped(message->text));
    (void)json_object_set_new(incident, "metadata", metadata);
    json_t *body = json_object();
    (void)json_object_set_new(body, "incident", incident);
    return body;
}

const json_t *message_find_incident(const struct message *message, const json_t *incidents,
                                    bool *ret_told) {
    char key[MESSENGER_ID_SIZE];
    incident_key(message, key);
    for (size_t i = 0; i < json_array_size(incidents); i++) {
        const json_t *incident = json_array_get(incidents, i);
        const json_t *ours = json_object_get(json_object_get(incident, "metadata"), "noctua");
        if (json_is_string(json_object_get(incident, "id")) &&
            text_equal(json_member_text(ours, "incident"), key)) {
            *ret_told = text_equal(json_member_text(ours, "told"), message->id);
            return incident;
        }
    }
    return NULL;
}

/* Base64 keeps every text whole on its way: long lines, a dot alone on a line, what isn't ASCII. */
static void append_base64(const char *text, struct buffer *out) {
    size_t left = strlen(text);
    while (left > 0) {
        unsigned char line[MAIL_LINE_BYTES / 3 * 4 + 1];
        size_t count = left < MAIL_LINE_BYTES ? left : MAIL_LINE_BYTES;
        (void)EVP_EncodeBlock(line, (const unsigned char *)text, (int)count);
        (void)buffer_append_format(out, "%s\r\n", (const char *)line);
        text += count;
        left -= count;
    }
}

/* RFC 5322, 3.3; not by strftime, whose names follow the locale. */
static void append_date(uint64_t wall_ms, struct buffer *out) {
    static const char days[] = "SunMonTueWedThuFriSat";
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm at = {0};
    (void)gmtime_r(&seconds, &at);
    (void)buffer_append_format(out, "Date: %.3s, %02d %.3s %d %02d:%02d:%02d +0000\r\n",
                               days + (ptrdiff_t)3 * at.tm_wday, at.tm_mday,
                               months + (ptrdiff_t)3 * at.tm_mon, at.tm_year + 1900, at.tm_hour,
                               at.tm_min, at.tm_sec);
}

/* Joins the ID's parts with dots. Empty parts are left out, because RFC 5322, 3.6.4, allows no two
 * dots in a row. */
static void write_mail_id(const char *id, char ret[MESSENGER_ID_SIZE]) {
    ret[0] = '\0';
    for (id += strspn(id, "/."); *id != '\0'; id += strspn(id, "/.")) {
        int length = (int)strcspn(id, "/.");
        (void)text_append(ret, MESSENGER_ID_SIZE, "%s%.*s", ret[0] == '\0' ? "" : ".", length, id);
        id += length;
    }
}

void message_for_mail(const struct message *message, const struct notify_receiver *receiver,
                      uint64_t wall_ms, struct buffer *out) {
    char id[MESSENGER_ID_SIZE];
    write_mail_id(message->id, id);
    append_date(wall_ms, out);
    (void)buffer_append_format(out,
                               "From: Noctua <%s>\r\nTo: %s\r\nSubject: [%s] %s\r\n"
                               "Message-ID: <%s@noctua>\r\nAuto-Submitted: auto-generated\r\n"
                               "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
                               "Content-Transfer-Encoding: base64\r\n\r\n",
                               receiver->from, receiver->email, severity_text(message->severity),
                               message->title, id);
    append_base64(message->text, out);
}
