/* Turns the concerns (explain/concerns.h) into the top of `status`: one sentence on what matters
 * most, for a person who has just been woken up, and the list of all concerns. See sections.h. */
#include "sections.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "by_region.h"
#include "explain/concern.h"
#include "explain/concerns.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/users.h"
#include "explain/words.h"
#include "explain/observers.h"
#include "explain/outlook_words.h"

/* The summary at the top of `status` names at most this many services that need attention. */
#define NAMED_MAX 3

struct summary {
    const struct facts *facts;
    /* The outlooks of the services that the summary is about: all, or one. */
    const struct outlook *outlooks;
    uint32_t outlook_count;
    struct grouping *grouping; /* only for all services */
    json_t *rows;
    bool has_first;
    struct concern first; /* the most important concern so far */
    /* For each service, whether it has a concern that needs attention at once (level
     * CONCERN_NOW). */
    bool is_urgent[SERVICE_MAX];
    uint64_t alarms[SERVICE_MAX]; /* of each service's concerns, as bits */
};

/* Ranks a concern by its importance. The sentence of the concern with the highest rank becomes the
 * summary at the top of `status`. A lost quorum ranks highest, because nothing else can be mended
 * without one. An outage ranks above all other urgent concerns, even though one
 * of those may have caused it. A move in progress ranks below the urgent concerns, but above those
 * that can wait. If ranks are equal, the concern that comes first in the table in concerns.c
 * wins. */
static int concern_rank(const struct facts *facts, const struct concern *concern) {
    if (concern->alarm == ALARM_NO_QUORUM && facts_is_cut_off(facts)) {
        return 5;
    }
    if (concern->alarm == ALARM_RECOVERED) {
        return CONCERN_SOON; /* automation resumes last, when the services are in order */
    }
    if (concern->level == CONCERN_NOW) {
        return concern->region != NONE_INDEX && concern->alarm != ALARM_MOVE_TURNED ? 4 : 3;
    }
    return concern->alarm == ALARM_MOVING ? 2 : (int)concern->level;
}

static void note_concern(struct summary *summary, const struct concern *concern) {
    const struct facts *facts = summary->facts;
    if (!summary->has_first ||
        concern_rank(facts, concern) > concern_rank(facts, &summary->first)) {
        summary->first = *concern;
        summary->has_first = true;
    }
    if (concern->service != NONE_INDEX) {
        summary->alarms[concern->service] |= ALARM_BIT(concern->alarm);
    }
    if (concern->level == CONCERN_NOW && concern->service != NONE_INDEX) {
        summary->is_urgent[concern->service] = true;
    }
}

/* Splits the concern's sentence into the JSON object {statement, purpose, command}, so that a
 * client can display the advised command apart from the rest. The text `before` is put in front of
 * the statement. */
static json_t *sentence_parts(const char *before, const struct concern *concern) {
    bool has_command = concern->purpose != NULL;
    json_t *parts = json_object();
    document_set(parts, "statement",
                 has_command ? document_format("%s%.*s.", before, (int)concern->statement_length,
                                               concern->sentence)
                             : document_format("%s%s", before, concern->sentence));
    document_set(parts, "purpose", document_text(concern->purpose));
    document_set(parts, "command",
                 has_command ? document_text(concern->sentence + concern->command_offset) : NULL);
    return parts;
}

static void add_concern_row(void *context, const struct concern *concern) {
    struct summary *summary = context;
    const struct state *state = summary->facts->state;
    if (concern->hidden) {
        return;
    }
    note_concern(summary, concern);
    bool of_service = concern->service != NONE_INDEX;
    json_t *row = json_object();
    document_set(row, "word", document_text(concern->word));
    document_set(row, "title", document_text(concern_title(concern->word)));
    document_set(row, "service",
                 of_service ? document_text(state->services[concern->service].name) : NULL);
    document_set(row, "region", document_region(state, concern->region));
    document_set(row, "sentence", document_text(concern->sentence));
    document_set(row, "sentence_parts", sentence_parts("", concern));
    document_set(row, "text", document_text(concern->text));
    document_set(row, "command", document_text(concern->command));
    document_set(row, "level", document_text(concern_level_text(concern->level)));
    document_set(row, "alarm",
                 concern->alarm == ALARM_NONE ? NULL : document_text(alarm_word(concern->alarm)));
    document_set(row, "since_at", document_time(concern->since_wall_ms));
    grouping_add(summary->grouping, concern, json_array_size(summary->rows), row);
    document_append(summary->rows, row);
}

static void add_concern_line(void *context, const struct concern *concern) {
    struct summary *summary = context;
    if (concern->hidden) {
        return;
    }
    note_concern(summary, concern);
    /* A concern about an outage gets no line in the list of concerns, because the summary sentence
     * above that list already says the same. */
    if (concern->region == NONE_INDEX || concern->alarm == ALARM_MOVE_STOPPED ||
        concern->alarm == ALARM_MOVE_TURNED) {
        document_append(summary->rows,
                        document_format("%s%s %s%s%s", concern_title(concern->word),
                                        concern->service == NONE_INDEX ? "" : ":", concern->text,
                                        concern->command[0] == '\0' ? "" : ": ", concern->command));
    }
}

/* Appends the names of all services with an urgent concern: "shop, search, mail and 1 more need
 * attention. ". Appends nothing if the summary sentence is already about the only such service. The
 * caller puts this text before the summary sentence, because that sentence may end with a command
 * for people to copy. */
static void say_all_urgent(const struct summary *summary, char text[OPENING_SIZE]) {
    const struct state *state = summary->facts->state;
    char names[CONCERN_TEXT_SIZE] = "";
    uint32_t count = 0;
    bool has_others = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (summary->is_urgent[s] && count++ < NAMED_MAX) {
            concern_say(names, "%s%s", count == 1 ? "" : ", ", state->services[s].name);
        }
        has_others = has_others || (summary->is_urgent[s] && s != summary->first.service);
    }
    if (count > NAMED_MAX) {
        concern_say(names, " and %" PRIu32 " more", count - NAMED_MAX);
    }
    if (has_others) {
        (void)text_append(text, OPENING_SIZE, "%s %s attention. ", names,
                          count == 1 ? "needs" : "need");
    }
}

/* Appends "us-east-1 looks down. " for each region in which a service has an outage. */
static void say_outages(const struct summary *summary, char text[OPENING_SIZE]) {
    bool is_said[REGION_MAX] = {false};
    for (uint32_t i = 0; i < summary->outlook_count; i++) {
        const struct outage *outage = &summary->outlooks[i].outage;
        char words[CONCERN_TEXT_SIZE] = "";
        if (summary->outlooks[i].has_outage && !is_said[outage->region]) {
            is_said[outage->region] = true;
            outage_say_down(summary->facts, outage, words);
            (void)text_append(text, OPENING_SIZE, "%s. ", words);
        }
    }
}

/* Whether the concern matters more than a failover that has ended. */
static bool comes_before_failovers(const struct concern *concern) {
    const uint64_t pressing = ALARM_BIT(ALARM_NO_QUORUM) | ALARM_BIT(ALARM_MOVING) |
                              ALARM_BIT(ALARM_MOVE_STOPPED) | ALARM_BIT(ALARM_ERRORS) |
                              ALARM_BIT(ALARM_BLOCKED) | ALARM_BIT(ALARM_APPROVAL_WANTED);
    return concern->region != NONE_INDEX || (pressing & ALARM_BIT(concern->alarm)) != 0;
}

/* Says where the users are if the service has an open move. */
static void say_open_move(const struct state *state, const struct outlook *outlook,
                          char text[OPENING_SIZE]) {
    if (outlook != NULL && outlook->has_course) {
        const struct service *s = &state->services[outlook->service];
        char users[CONCERN_TEXT_SIZE] = "";
        course_say_users(state, outlook->service, users);
        (void)text_append(text, OPENING_SIZE, "The move of %s to %s has not ended. %s. ", s->name,
                          region_name(state, s->execution.to), users);
    }
}

/* `only` is a service, or NONE_INDEX for all. */
static void say_background(struct summary *summary, uint32_t only, char text[OPENING_SIZE]) {
    if (summary->has_first && summary->first.alarm == ALARM_NO_QUORUM) {
        say_outages(summary, text);
        return;
    }
    if (!summary->has_first || !comes_before_failovers(&summary->first)) {
        document_say_failovers(summary->facts, only, text);
        /* A region's death usually leaves too few votes. The concern's own line says so. */
        if (text[0] != '\0' && summary->has_first && summary->first.is_expected_after_failover) {
            summary->first.sentence[0] = '\0';
        }
        say_open_move(summary->facts->state, summary->first.outlook, text);
    }
    say_all_urgent(summary, text);
}

/* Writes the sentences that stand before that of the most important concern. They begin with what
 * users get, unless nothing has happened that could worry a person. */
static void say_opening(struct summary *summary, uint32_t only, char text[OPENING_SIZE]) {
    char background[OPENING_SIZE] = "";
    say_background(summary, only, background);
    const struct concern *first = &summary->first;
    if (background[0] != '\0' ||
        (summary->has_first && (first->level == CONCERN_NOW || first->alarm != ALARM_NONE))) {
        users_say(summary->facts, only, summary->alarms, text, OPENING_SIZE);
    }
    (void)text_append(text, OPENING_SIZE, "%s", background);
}

/* Removes the blank at the opening's end if no sentence follows. */
static void end_opening(const struct summary *summary, char text[OPENING_SIZE]) {
    if (summary->first.sentence[0] == '\0' && text[0] != '\0') {
        text[strlen(text) - 1] = '\0';
    }
}

static json_t *summary_level(const struct summary *summary) {
    return summary->has_first ? document_text(concern_level_text(summary->first.level)) : NULL;
}

json_t *document_voting(const struct facts *facts) {
    int spare = observers_least_spare(facts, false);
    if (spare == INT_MAX || facts_lacks_quorum(facts)) {
        return NULL;
    }
    if (spare < 0) {
        char scope[CONCERN_TEXT_SIZE];
        return document_format(
            "Too few regions vote: until more do, each failover%s needs a person.",
            observers_scope_of_missing_votes(facts, false, scope));
    }
    if (spare == 0) {
        return document_text("If one more region stops voting, other than the active one, a "
                             "failover needs a person.");
    }
    return document_format("Failovers still start by themselves if %d more region%s voting.", spare,
                           spare == 1 ? " stops" : "s stop");
}

void document_summarize(const struct facts *facts, const struct outlook *outlooks, json_t *status) {
    struct grouping grouping;
    grouping_init(&grouping, facts, outlooks);
    struct summary summary = {.facts = facts,
                              .outlooks = outlooks,
                              .outlook_count = facts->state->spec.service_count,
                              .grouping = &grouping,
                              .rows = json_array()};
    char before[OPENING_SIZE] = "";
    concerns_of_outlooks(facts, outlooks, add_concern_row, &summary);
    say_opening(&summary, NONE_INDEX, before);
    if (!summary.has_first) {
        summary.first.level = CONCERN_KNOW;
        summary.has_first = document_say_calm(facts, outlooks, &summary.first);
    }
    end_opening(&summary, before);
    document_set(status, "summary", document_format("%s%s", before, summary.first.sentence));
    document_set(status, "summary_parts", sentence_parts(before, &summary.first));
    document_set(status, "level", summary_level(&summary));
    document_set(status, "concerns", summary.rows);
    grouping_complete(&grouping, summary.first.level == CONCERN_NOW, status);
}

json_t *document_summarize_service(const struct facts *facts, const struct outlook *outlook,
                                   json_t *object) {
    uint32_t service = outlook->service;
    struct summary summary = {
        .facts = facts, .outlooks = outlook, .outlook_count = 1, .rows = json_array()};
    char before[OPENING_SIZE] = "";
    concerns_of_service(facts, outlook, add_concern_line, &summary);
    say_opening(&summary, service, before);
    if (summary.first.purpose != NULL && text_equal(summary.first.command, ADVICE(plan_shell))) {
        /* The group's concern leaves the choice of a service to the reader. */
        summary.first.sentence[summary.first.statement_length] = '\0';
        concern_offer(&summary.first, summary.first.purpose,
                      ADVICE(plan_shell, facts->state->services[service].name));
    }
    end_opening(&summary, before);
    document_set(object, "summary", document_format("%s%s", before, summary.first.sentence));
    document_set(object, "level", summary_level(&summary));
    return summary.rows;
}
