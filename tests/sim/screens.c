#include "screens.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "endpoints/metrics.h"
#include "explain/adoption.h"
#include "explain/concerns.h"
#include "explain/documents.h"
#include "explain/page.h"
#include "explain/past.h"
#include "explain/ready.h"
#include "explain/report.h"
#include "explain/users.h"
#include "judge/agreement.h"
#include "machine/parts.h"
#include "world.h"

#define QUIET_LOOK_EVERY_US (3 * SIM_SECOND) /* while no event is added to the history */
#define PATH_SIZE 256

/* The last look at the leader, or at the follower. */
struct last_look {
    json_t *screens;
    uint64_t event_count, at_us;
};

static void add_concern(void *context, const struct concern *concern) {
    json_t *rows = context;
    (void)json_array_append_new(
        rows,
        json_pack("{ss si si si si sI sI sI sb sb sb sb sb sb sb ss ss ss ss}", "word",
                  concern->word, "service", (int)concern->service, "level", concern->level, "alarm",
                  concern->alarm, "urgency", concern->urgency, "after_ms",
                  (json_int_t)concern->page_after_ms, "news", (json_int_t)concern->news, "moves_ms",
                  (json_int_t)concern->moves_wall_ms, "hidden", concern->hidden, "undecided",
                  concern->is_undecided, "announces", concern->announces, "imminent",
                  concern->is_imminent, "needs_action", concern->needs_action, "told_once",
                  concern->told_once, "vetoed", concern->is_vetoed, "sentence", concern->sentence,
                  "text", concern->text, "page", concern->page, "command", concern->command));
}

static json_t *read_metrics(const struct facts *facts) {
    struct metrics *metrics = metrics_create();
    struct buffer text;
    json_t *values = json_object();
    char *rest = NULL;
    buffer_init(&text, METRICS_TEXT_MAX_BYTES);
    metrics_render(metrics, facts, &text);
    for (char *line = strtok_r(text.data, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        char *blank = strrchr(line, ' ');
        if (line[0] != '#' && blank != NULL) {
            *blank = '\0';
            (void)json_object_set_new(values, line, json_string(blank + 1));
        }
    }
    buffer_finish(&text);
    metrics_destroy(metrics);
    return values;
}

/* The dry run of each kind of operation that a person can ask for in a region. */
static json_t *read_plans(const struct facts *facts, uint32_t service, uint32_t to) {
    static const enum execution_kind kinds[] = {EXECUTION_FAILOVER, EXECUTION_SWITCHOVER,
                                                EXECUTION_ADOPT, EXECUTION_REPAIR, EXECUTION_TRY};
    json_t *plans = json_object();
    for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
        struct move_preview preview;
        if (preview_move(facts, service, kinds[i], to, 0, &preview) != CORE_OK) {
            continue;
        }
        json_t *plan = document_plan(facts, &preview);
        if (preview.failing != 0) {
            (void)json_object_set_new(plan, "explain", document_explain(facts, service, &preview));
        }
        (void)json_object_set_new(plans, execution_kind_text(kinds[i]), plan);
    }
    return plans;
}

static json_t *read_service(const struct facts *facts, uint32_t s) {
    const struct state *state = facts->state;
    const char *name = state->services[s].name;
    const struct move *move = past_find_move(state, name, state->services[s].execution.epoch);
    json_t *screens = json_object();
    json_t *plans = json_array();
    struct move_preview preview;
    bool is_ready = false;
    (void)json_object_set_new(screens, "service", document_service(facts, s));
    (void)json_object_set_new(screens, "explain", document_explain(facts, s, NULL));
    (void)json_object_set_new(screens, "page", document_page(facts, name, facts->node));
    if (document_ready_move(facts, s, NONE_INDEX, &preview) == CORE_OK) {
        (void)json_object_set_new(screens, "ready", document_ready(facts, &preview, &is_ready));
    }
    if (move != NULL) {
        (void)json_object_set_new(screens, "post_mortem", document_post_mortem(facts, s, move));
    }
    for (uint32_t r = 0; r < state->spec.region_count && facts->leads; r++) {
        (void)json_array_append_new(plans, read_plans(facts, s, r));
    }
    (void)json_object_set_new(screens, "plans", plans);
    return screens;
}

static json_t *read_screens(const struct facts *facts) {
    const struct history_query history = {.limit = 1};
    json_t *concerns = json_array();
    json_t *services = json_array();
    char users[CONCERN_TEXT_SIZE] = "";
    concerns_each(facts, add_concern, concerns);
    users_say(facts, NONE_INDEX, NULL, users, sizeof users);
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        (void)json_array_append_new(services, read_service(facts, s));
    }
    return json_pack(
        "{so so so so so so so so ss so so}", "status", document_status(facts), "http_status",
        document_status_for_http(facts), "page", document_page(facts, "", facts->node), "nodes",
        document_nodes(facts), "history", document_history(facts, &history), "runs",
        document_runs(facts, "", 0), "adoptions", document_adoptions(facts), "metrics",
        read_metrics(facts), "users", users, "concerns", concerns, "services", services);
}

static void tell_value(const struct sim *sim, const char *path, const json_t *value) {
    char *text = value == NULL ? NULL : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
    (void)printf("%10.6f  screen    %s = %s\n", (double)sim->now_us / 1e6, path,
                 text == NULL ? "(gone)" : text);
    free(text);
}

static void tell_changes(const struct sim *sim, const char *path, json_t *before, json_t *now) {
    char inner[PATH_SIZE];
    const char *key;
    json_t *value;
    if (json_equal(before, now)) {
        return;
    }
    if (json_object_size(now) > 0) {
        json_object_foreach(now, key, value) {
            (void)snprintf(inner, sizeof inner, "%s.%s", path, key);
            tell_changes(sim, inner, json_object_get(before, key), value);
        }
        json_object_foreach(before, key, value) {
            if (json_object_get(now, key) == NULL) {
                (void)snprintf(inner, sizeof inner, "%s.%s", path, key);
                tell_value(sim, inner, NULL);
            }
        }
    } else if (json_array_size(now) > 0) {
        for (size_t i = 0; i < json_array_size(now) || i < json_array_size(before); i++) {
            (void)snprintf(inner, sizeof inner, "%s[%zu]", path, i);
            tell_changes(sim, inner, json_array_get(before, i), json_array_get(now, i));
        }
    } else {
        tell_value(sim, path, now);
    }
}

static void tell_screens(const struct sim *sim, const struct facts *facts, struct last_look *last) {
    json_t *screens = read_screens(facts);
    if (screens == NULL) {
        abort();
    }
    tell_changes(sim, facts->leads ? "leader" : "follower", last->screens, screens);
    json_decref(last->screens);
    last->screens = screens;
}

static void look_at(struct sim *sim, const struct facts *facts, struct last_look *last) {
    if (facts->state->event_count == last->event_count &&
        sim->now_us < last->at_us + QUIET_LOOK_EVERY_US) {
        return;
    }
    last->event_count = facts->state->event_count;
    last->at_us = sim->now_us;
    if (sim->options.traces_screens) {
        tell_screens(sim, facts, last);
    }
    if (sim->options.judges_agreement) {
        judge_agreement(sim, facts);
    }
}

void screens_look(struct sim *sim) {
    static struct last_look looks[2]; /* indexed by whether the node leads */
    bool has_looked[2] = {};
    for (size_t i = 0; i < ARRAY_LENGTH(looks) && sim->now_us == 0; i++) {
        json_decref(looks[i].screens); /* of the last world */
        looks[i] = (struct last_look){};
    }
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        struct facts facts;
        if (!node->alive || node->stalled || node->api == NULL || node_state(node) == NULL) {
            continue;
        }
        node->api->calls.facts(node->api->calls.context, &facts);
        if (facts.node != NULL && !has_looked[facts.leads]) {
            has_looked[facts.leads] = true;
            look_at(sim, &facts, &looks[facts.leads]);
        }
    }
}
