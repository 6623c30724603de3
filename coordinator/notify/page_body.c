/* Writes an incident's beginning or end in the form that each receiver expects. */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "letter.h"
#include "page.h"

#define KEY_SIZE 256 /* PagerDuty's limit, with the NUL */
#define SUMMARY_SIZE 1025

/* Adds whom the incident is about. `service` and `region` are null unless the incident is about one
 * service or one region. `services` lists all services that the incident covers. */
static void set_subject(json_t *object, const struct page *page) {
    const char *subject = page->incident.key.subject;
    bool of_region = text_starts_with(subject, INCIDENT_REGION_PREFIX);
    bool of_service = !of_region && subject[0] != '\0';
    json_t *services = json_array();
    const char *names = of_service ? subject : page->services != NULL ? page->services : "";
    while (*names != '\0') {
        size_t length = strcspn(names, " ");
        (void)json_array_append_new(services, json_stringn(names, length));
        names += length + strspn(names + length, " ");
    }
    (void)json_object_set_new(object, "service", of_service ? json_string(subject) : json_null());
    (void)json_object_set_new(object, "region",
                              of_region ? json_string(subject + strlen(INCIDENT_REGION_PREFIX))
                                        : json_null());
    (void)json_object_set_new(object, "services", services);
}

static json_t *pagerduty_body(const struct page *page, bool begins, const char *key,
                              const char *summary) {
    static const char *const severities[URGENCY_COUNT] = {"critical", "warning", "info"};
    const struct pager *pager = page->pager;
    json_t *body = json_object();
    json_set_text(body, "routing_key", pager->receivers.pagerduty_key);
    json_set_text(body, "event_action", action_word(begins));
    json_set_text(body, "dedup_key", key);
    if (begins) {
        json_t *payload = json_object();
        json_t *details = json_object();
        json_set_text(payload, "summary", summary);
        json_set_text(payload, "source", pager->node);
        json_set_text(payload, "severity", severities[page->incident.urgency]);
        json_set_text(payload, "component", "noctua");
        json_set_text(payload, "group", pager->cluster);
        json_set_text(payload, "class", alarm_word(page->incident.key.alarm));
        json_set_text(details, "detail", page->detail);
        set_subject(details, page);
        (void)json_object_set_new(payload, "custom_details", details);
        (void)json_object_set_new(body, "payload", payload);
    }
    return body;
}

static json_t *webhook_body(const struct page *page, bool begins, const char *key,
                            const char *summary) {
    const struct pager *pager = page->pager;
    char at[CLOCK_TEXT_SIZE];
    json_t *body = json_object();
    json_set_text(body, "action", action_word(begins));
    json_set_text(body, "alarm", alarm_word(page->incident.key.alarm));
    json_set_text(body, "urgency", urgency_word(page->incident.urgency));
    json_set_text(body, "key", key);
    json_set_text(body, "cluster", pager->cluster);
    json_set_text(body, "node", pager->node);
    set_subject(body, page);
    json_set_text(body, "summary", summary);
    json_set_text(body, "at", clock_format_utc(clock_wall_ms(&pager->clock), at));
    return body;
}

static json_t *chat_body(const struct page *page, bool begins, const char *key,
                         const char *summary) {
    static const char *const labels[URGENCY_COUNT] = {"URGENT", "can wait", "no action needed"};
    char text[KEY_SIZE + SUMMARY_SIZE + 64] = "";
    if (begins) {
        (void)TEXT_APPEND(text, "[%s] %s\nAlarm: %s", labels[page->incident.urgency], summary, key);
    } else {
        (void)TEXT_APPEND(text, "[resolved] The alarm %s has ended.", key);
    }
    /* A move's last text says how it has ended. Other alarms' texts are out of date by then. */
    if (!begins && page->incident.key.alarm == ALARM_MOVING && page->detail[0] != '\0') {
        (void)TEXT_APPEND(text, "\n%s", page->detail);
    }
    return text_for_slack(text);
}

json_t *page_body(const struct page *page, enum incident_receiver receiver, bool begins) {
    const struct pager *pager = page->pager;
    enum alarm alarm = page->incident.key.alarm;
    const char *subject = page->incident.key.subject;
    const char *whose = alarm_judge(alarm) == ALARM_BY_ONE ? pager->node : subject;
    const char *detail = page->detail[0] != '\0' ? page->detail : subject;
    char key[KEY_SIZE];
    char summary[SUMMARY_SIZE];
    (void)snprintf(key, sizeof key, "%s/%s%s%s", pager->cluster, alarm_word(alarm),
                   whose[0] == '\0' ? "" : "/", whose);
    if (alarm_judge(alarm) == ALARM_BY_ONE || page->detail[0] == '\0') {
        (void)snprintf(summary, sizeof summary, "%s: %s (%s)%s%s", pager->cluster, alarm_doc(alarm),
                       pager->node, detail[0] == '\0' ? "" : ": ", detail);
    } else {
        (void)snprintf(summary, sizeof summary, "%s: %s", pager->cluster, detail);
    }
    (void)text_clean(summary); /* the receiver refuses text that isn't UTF-8 */
    if (receiver == INCIDENT_CHAT) {
        return chat_body(page, begins, key, summary);
    }
    return receiver == INCIDENT_PAGERDUTY ? pagerduty_body(page, begins, key, summary)
                                          : webhook_body(page, begins, key, summary);
}
