/* This judge reads only what people and their programs get: documents, and the lines of alarms. */
#include "agreement.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/documents.h"
#include "explain/page.h"
#include "explain/ready.h"

#define WORKS "the screens agree on whether a failover would work"
#define COMING "the screens agree on whether a failover is coming"
#define WHERE "the screens agree on a failover's destination"
#define WHEN "the screens agree on a failover's time"

/* What one node shows of one service. */
struct shown {
    struct sim *sim;
    const struct facts *facts;
    uint32_t service;
    const json_t *row, *page_row; /* of `status`, and of the web page's table */
    json_t *details, *explain, *page;
    json_t *ready; /* NULL on a follower, and where the command would be refused */
    const char *action, *target;
    char not_ready[CONCERN_TEXT_SIZE]; /* the alarm's text, or "" */
};

static void demand(const struct shown *shown, bool holds, const char *invariant, const char *other,
                   const char *says) {
    if (!holds) {
        sim_broken(shown->sim, invariant, "on %s, status says of %s '%s' (to '%s'), and %s '%s'",
                   shown->facts->node, json_member_text(shown->row, "name"),
                   json_member_text(shown->row, "if_active_died"), shown->target, other, says);
    }
}

static bool has(const json_t *object, const char *key) {
    const json_t *value = json_object_get(object, key);
    return value != NULL && !json_is_null(value);
}

static bool is_coming(const struct shown *shown) {
    return shown->action[0] != '\0' && !text_equal(shown->action, "stay");
}

/* Returns the end of "moves in 20s" or "asks for approval within 5s", or "" for other words. */
static const char *time_words(const struct shown *shown) {
    const char *words = json_member_text(shown->row, "if_active_died");
    return text_starts_with(words, "moves ")               ? words + strlen("moves ")
           : text_starts_with(words, "asks for approval ") ? words + strlen("asks for approval ")
                                                           : "";
}

/* `words` are another screen's account of the outage. */
static void compare_countdown(const struct shown *shown, const char *other, const char *words) {
    char wanted[CONCERN_TEXT_SIZE];
    bool stays =
        strstr(words, "nothing moves by itself") != NULL || strstr(words, "the service ") == NULL;
    demand(shown, stays != is_coming(shown), COMING, other, words);
    if (stays) {
        return;
    }
    bool asks = strstr(words, "for approval to move") != NULL;
    bool waits = strstr(words, "when you approve") != NULL;
    demand(shown,
           text_equal(shown->action, asks    ? "ask"
                                     : waits ? "wait"
                                             : "move"),
           COMING, other, words);
    (void)snprintf(wanted, sizeof wanted, " to %s", shown->target);
    demand(shown, strstr(words, wanted) != NULL, WHERE, other, words);
    demand(shown, strstr(words, time_words(shown)) != NULL, WHEN, other, words);
}

static void compare_alarm(void *context, const struct concern *concern) {
    struct shown *shown = context;
    if (concern->service != shown->service) {
        return;
    }
    if (text_equal(concern->word, "not ready")) {
        (void)TEXT_COPY(shown->not_ready, concern->text);
    }
    bool of_outage = concern->alarm == ALARM_SUSPECT || concern->alarm == ALARM_DOWN ||
                     concern->alarm == ALARM_BLOCKED || concern->alarm == ALARM_APPROVAL_WANTED;
    if (!of_outage || shown->action[0] == '\0' || text_starts_with(concern->text, "the move ")) {
        return; /* judge/words.c compares the words about an open move */
    }
    compare_countdown(shown, "an alarm", concern->text);
    demand(shown, concern->announces == text_equal(shown->action, "move"), COMING, "an alarm",
           concern->sentence);
    json_int_t shown_ms =
        json_integer_value(json_object_get(json_object_get(shown->row, "next"), "in_ms"));
    json_int_t paged_ms = (json_int_t)(concern->moves_wall_ms - shown->facts->wall_ms);
    if (concern->announces && paged_ms > 0) {
        demand(shown, paged_ms <= shown_ms && shown_ms < paged_ms + 1000, WHEN, "an alarm",
               concern->page);
    }
    if (has(shown->row, "served") && strstr(concern->sentence, ", and serves all") != NULL) {
        demand(shown,
               strstr(concern->sentence,
                      json_member_text(json_object_get(shown->row, "served"), "text")) != NULL,
               WHEN, "an alarm", concern->sentence);
    }
}

/* A latch moves the users although their zone fails. */
static void compare_steps(const struct shown *shown) {
    bool has_latch = spec_has_latch(&shown->facts->state->spec.services[shown->service]);
    size_t i;
    const json_t *row;
    json_array_foreach(json_object_get(shown->ready, "rows"), i, row) {
        const char *what = json_member_text(row, "what");
        bool is_of_step =
            text_starts_with(what, "capacity ") || (text_starts_with(what, "zone ") && !has_latch);
        demand(shown, !is_of_step || !text_equal(json_member_text(row, "result"), "FAIL"), WORKS,
               "ready fails in", what);
    }
}

static void compare_outage(const struct shown *shown) {
    if (has(shown->row, "served") &&
        concerns_can_tell(shown->facts, ALARM_NOT_READY, shown->service)) {
        compare_steps(shown);
    }
    const json_t *suspect = json_object_get(shown->details, "suspect");
    const char *headline = json_member_text(shown->explain, "headline");
    compare_countdown(shown, "explain", json_member_text(shown->explain, "outage"));
    if (!json_is_object(suspect)) {
        return;
    }
    demand(shown, text_starts_with(headline, "NOT MOVED YET") == is_coming(shown), COMING,
           "explain", headline);
    demand(shown, text_equal(json_member_text(suspect, "moves_to"), shown->target), WHERE,
           "the service's status", json_member_text(suspect, "moves_to"));
    demand(shown, !has(suspect, "moves_at") || text_equal(shown->action, "move"), COMING,
           "the service's status", json_member_text(suspect, "moves_at"));
}

/* Whether `ready` fails or warns in the row of the obstacle that `status` names. */
static bool ready_shows(const struct shown *shown, const char *obstacle) {
    const char *what = text_equal(obstacle, "observe") ? "mode" : obstacle;
    size_t i;
    const json_t *row;
    json_array_foreach(json_object_get(shown->ready, "rows"), i, row) {
        if (text_equal(json_member_text(row, "what"), what) &&
            !text_equal(json_member_text(row, "result"), "pass")) {
            return true;
        }
    }
    return false;
}

static void compare_readiness(const struct shown *shown) {
    const char *summary = json_member_text(shown->ready, "summary");
    const char *obstacle = json_member_text(json_object_get(shown->row, "next"), "obstacle");
    bool passes = json_is_true(json_object_get(shown->ready, "ready"));
    bool could_move = strstr(summary, " could be moved") != NULL;
    bool promises = has(shown->row, "served");
    bool is_judged = concerns_can_tell(shown->facts, ALARM_NOT_READY, shown->service) &&
                     readiness_is_expected(shown->facts, shown->service);
    bool is_vetoed = text_equal(json_member_text(shown->row, "state"), "vetoed");
    demand(shown, !promises || could_move || !is_judged, WORKS, "ready", summary);
    demand(shown, promises || !could_move || ready_shows(shown, obstacle), WORKS, "ready", summary);
    demand(shown, !passes || shown->not_ready[0] == '\0', WORKS, "an alarm", shown->not_ready);
    demand(shown, passes || shown->not_ready[0] != '\0' || !is_judged || is_vetoed, WORKS,
           "no alarm tells that ready says", summary);
    demand(shown, !(promises || could_move) || strstr(shown->not_ready, "would not work") == NULL,
           WORKS, "an alarm", shown->not_ready);
}

static void compare_web_page(const struct shown *shown) {
    static const struct {
        const char *key, *invariant;
    } keys[] = {{"next", COMING}, {"state", COMING}, {"target", WHERE}, {"served", WHEN}};
    for (size_t i = 0; i < ARRAY_LENGTH(keys); i++) {
        demand(shown,
               json_equal(json_object_get(shown->row, keys[i].key),
                          json_object_get(shown->page_row, keys[i].key)),
               keys[i].invariant, "the web page differs in", keys[i].key);
    }
}

static void compare_destinations(const struct shown *shown) {
    const char *on_page = json_member_text(json_object_get(shown->page, "explain"), "to");
    const char *explained = json_member_text(shown->explain, "to");
    const char *readied = json_member_text(shown->ready, "to");
    demand(shown, text_equal(on_page, shown->target), WHERE, "the web page", on_page);
    /* Without an outage, `explain` may be about the last move. */
    demand(shown, !has(shown->details, "suspect") || text_equal(explained, shown->target), WHERE,
           "explain", explained);
    demand(shown, shown->ready == NULL || text_equal(readied, shown->target), WHERE, "ready",
           readied);
}

static void compare(struct shown *shown) {
    bool has_outage = has(shown->explain, "outage");
    compare_web_page(shown);
    concerns_of_alarms(shown->facts, UINT64_MAX, compare_alarm, shown);
    if (shown->action[0] == '\0') {
        return; /* the service is moving */
    }
    if (is_coming(shown)) {
        compare_destinations(shown);
    }
    if (has_outage) {
        compare_outage(shown);
    } else if (shown->ready != NULL) {
        compare_readiness(shown);
    }
}

static json_t *ask_ready(const struct facts *facts, uint32_t service) {
    struct move_preview preview;
    bool is_ready;
    return facts->policy != NULL &&
                   document_ready_move(facts, service, NONE_INDEX, &preview) == CORE_OK
               ? document_ready(facts, &preview, &is_ready)
               : NULL;
}

void judge_agreement(struct sim *sim, const struct facts *facts) {
    json_t *status = document_status(facts);
    json_t *page = document_page(facts, "", facts->node);
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        const json_t *row = json_array_get(json_object_get(status, "services"), s);
        struct shown shown = {.sim = sim,
                              .facts = facts,
                              .service = s,
                              .row = row,
                              .page_row = json_array_get(json_object_get(page, "services"), s),
                              .details = document_service(facts, s),
                              .explain = document_explain(facts, s, NULL),
                              .page =
                                  document_page(facts, facts->state->services[s].name, facts->node),
                              .ready = ask_ready(facts, s),
                              .action = json_member_text(json_object_get(row, "next"), "action"),
                              .target = json_member_text(row, "target")};
        compare(&shown);
        json_decref(shown.details);
        json_decref(shown.explain);
        json_decref(shown.page);
        json_decref(shown.ready);
    }
    json_decref(page);
    json_decref(status);
}
