/* `status`, `explain` and the alarms say in the same words why a move is held. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "explain/concerns.h"
#include "explain/documents.h"
#include "machine/parts.h"
#include "world.h"

#define SAME "a held move is explained in the same words (30)"
#define OPENING "The move waits: "

struct search {
    uint32_t service;
    char reason[CONCERN_TEXT_SIZE];
    bool is_found;
};

static void look_for_reason(void *context, const struct concern *concern) {
    struct search *search = context;
    search->is_found |= concern->service == search->service && concern->alarm != ALARM_NONE &&
                        strstr(concern->text, search->reason) != NULL;
}

static const char *text_of(const json_t *course) {
    const char *text = json_string_value(json_object_get(course, "text"));
    return text == NULL ? "" : text;
}

static void compare(struct sim *sim, const struct facts *facts, uint32_t s, const char *shown) {
    json_t *explain = document_explain(facts, s, NULL);
    const char *explained =
        text_of(json_object_get(json_object_get(explain, "execution"), "course"));
    if (!text_starts_with(shown, OPENING) || !text_equal(shown, explained)) {
        sim_broken(sim, SAME, "status says '%s', and explain '%s'", shown, explained);
    }
    json_decref(explain);
    struct search search = {.service = s};
    const char *reason = shown + strlen(OPENING);
    (void)snprintf(search.reason, sizeof search.reason, "%.*s", (int)strcspn(reason, "."), reason);
    concerns_of_alarms(facts, ~ALARM_BIT(ALARM_NOT_READY), look_for_reason, &search);
    if (!search.is_found) {
        sim_broken(sim, SAME, "status says '%s', and no alarm does", shown);
    }
}

void judge_reasons(struct sim_node *node, const char *service) {
    struct facts facts;
    if (node->api == NULL || node_state(node) == NULL) {
        return;
    }
    node->api->calls.facts(node->api->calls.context, &facts);
    uint32_t s = state_find_service(facts.state, service);
    if (!facts.leads || s == NONE_INDEX ||
        !execution_is_open(&facts.state->services[s].execution)) {
        return;
    }
    json_t *status = document_status(&facts);
    const json_t *course =
        json_object_get(json_array_get(json_object_get(status, "services"), s), "course");
    if (json_is_true(json_object_get(course, "held"))) {
        compare(node->sim, &facts, s, text_of(course));
    }
    json_decref(status);
}
