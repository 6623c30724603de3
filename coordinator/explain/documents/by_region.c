/* Makes the output of `status` readable for a group with many services. The outage of a region
 * gives each of its services the same concern, so a service with a different problem is easily
 * overlooked. This file therefore marks the concerns that say the same thing, lists the failovers
 * that one command can approve, and summarizes the outage by region. noctuactl and the web page
 * both display this result, so they agree. See by_region.h. */
#include "by_region.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/concern.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/replica_set.h"
#include "explain/words.h"
#include "sections.h"
#include "explain/outlook_words.h"

/* If an outage affects at least this many services, the summary of `status` gives counts, such as
 * "28 services wait for approval", instead of describing one concern. */
#define MANY_MIN 3
/* The size of the buffer for the summary of `status`. For each region that the summary names, there
 * is room for one service's name per outcome (enum fate: blocked, moving and so on). */
#define SUMMARY_SIZE 4096

/* --- the failovers that wait for approval --- */

static uint32_t count_approvals(const struct grouping *grouping, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < grouping->facts->state->spec.service_count; s++) {
        count += grouping->outlooks[s].approval_from == region;
    }
    return count;
}

/* Returns the JSON array for the key `approvals` of `status`. */
static json_t *list_approvals(const struct grouping *grouping) {
    const struct state *state = grouping->facts->state;
    json_t *regions = json_array();
    json_t *rows[REGION_MAX] = {};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        uint32_t r = grouping->outlooks[s].approval_from;
        uint32_t to = grouping->outlooks[s].approval_to;
        if (r == NONE_INDEX) {
            continue;
        }
        if (rows[r] == NULL) {
            const char *name = region_name(state, r);
            json_t *region = json_pack("{s:s, s:s, s:[]}", "region", name, "command",
                                       ADVICE(approve_from, name), "services");
            rows[r] = json_object_get(region, "services");
            document_append(regions, region);
        }
        json_t *row = json_object();
        document_set(row, "name", document_text(state->services[s].name));
        document_set(row, "to", document_region(state, to));
        document_set(row, "epoch", document_number(state->services[s].epoch + 1));
        document_set(row, "lag_ms", document_known(facts_lag_ms(grouping->facts, s, to)));
        document_append(rows[r], row);
    }
    return regions;
}

/* If the concern asks for an approval that `noctuactl approve --from REGION` would give, returns
 * the index of that region. Otherwise returns NONE_INDEX. */
static uint32_t approved_with(const struct concern *concern) {
    return concern->alarm == ALARM_APPROVAL_WANTED ? concern->outlook->approval_from : NONE_INDEX;
}

/* --- concerns that are alike --- */

/* Appends the text without the words that begin with a digit, such as times and counts. */
static void append_without_numbers(char *to, size_t size, const char *text) {
    while (*text != '\0') {
        size_t length = strcspn(text, " ");
        if (!isdigit((unsigned char)*text)) {
            (void)text_append(to, size, "%.*s ", (int)length, text);
        }
        text += length + (text[length] == ' ');
    }
}

/* Writes a key for grouping concerns: two concerns get the same key if they say the same thing
 * about different services. Normally the key is made from the concern's text, without its numbers.
 * But the text about an outage names a check, which differs between services. So the key for an
 * outage is made from the service's outlook. */
static void write_likeness(const struct state *state, const struct concern *concern, char *key,
                           size_t size) {
    const struct outlook *outlook = concern->outlook;
    const struct service *s = &state->services[concern->service];
    (void)snprintf(key, size, "%s|%d|%" PRIu32 "|", concern->word, concern->level, concern->region);
    if (concern->region == NONE_INDEX) {
        append_without_numbers(key, size, concern->text);
        return;
    }
    if (next_has_obstacle(&outlook->next, OBSTACLE_NO_QUORUM)) {
        return; /* without a quorum, the differences between services don't matter */
    }
    const char *obstacle = next_obstacle_words(&outlook->next).code;
    (void)text_append(
        key, size, "%d|%d|%d|%d|%" PRIu32 "|%d|%s|%d|%s|%s", outage_url_works(&s->outage),
        s->ruling.url_outlives_database, state->spec.services[concern->service].mode,
        outlook->state, outlook_destination(state, outlook), outlook->next.action,
        obstacle == NULL ? "" : obstacle, outlook->has_course ? (int)outlook->course.wait : -1,
        execution_is_open(&s->execution) ? document_current_step(&s->execution) : "",
        outlook->next.faults);
}

static bool comes_sooner(const struct grouping *grouping, uint32_t service, uint32_t other) {
    uint64_t ms = next_shown_ms(&grouping->outlooks[service].next);
    uint64_t other_ms = next_shown_ms(&grouping->outlooks[other].next);
    /* An unknown time may be none at all. */
    return other_ms != UINT64_MAX && (ms == UINT64_MAX || ms < other_ms);
}

/* Concerns with the same key from write_likeness form a group, and one of them is shown as the
 * group's example: the first, or in an outage the concern with the shortest countdown. Returns a
 * JSON number with the position of the example for the concern at `position`. */
static json_t *find_example(struct grouping *grouping, const struct concern *concern,
                            size_t position) {
    char key[2 * CONCERN_TEXT_SIZE];
    write_likeness(grouping->facts->state, concern, key, sizeof key);
    bool is_first = json_object_get(grouping->examples, key) == NULL;
    if (is_first) {
        document_set(grouping->examples, key, document_number(position));
    }
    json_t *example = json_object_get(grouping->examples, key);
    uint32_t shown = (uint32_t)json_integer_value(json_object_get(grouping->example_services, key));
    if (is_first ||
        (concern->region != NONE_INDEX && comes_sooner(grouping, concern->service, shown))) {
        (void)json_integer_set(example, (json_int_t)position);
        document_set(grouping->example_services, key, document_number(concern->service));
    }
    return json_incref(example);
}

/* Returns a command that deals with this concern for several services at once: the approval of all
 * failovers out of the region, or a veto of all moves. Returns NULL if neither applies. */
static json_t *command_for_all(const struct grouping *grouping, const struct concern *concern) {
    uint32_t region = approved_with(concern);
    if (region != NONE_INDEX && count_approvals(grouping, region) > 1) {
        return document_text(ADVICE(approve_from, region_name(grouping->facts->state, region)));
    }
    bool can_be_stopped =
        concern->alarm == ALARM_SUSPECT && concern->outlook->next.action == NEXT_MOVES;
    return can_be_stopped ? document_text(ADVICE(veto_all)) : NULL;
}

/* --- the summary of an outage of many services --- */

/* The words that say what happens to a service in an outage: first for one service, then for
 * several. */
static const char *const fate_words[FATE_COUNT][2] = {
    [BLOCKED] = {"is blocked", "are blocked"},
    [STUCK] = {"has a move that is held up", "have moves that are held up"},
    [STAYS] = {"doesn't move", "don't move"},
    [WAITS] = {"waits for approval", "wait for approval"},
    [WILL_ASK] = {"will ask for approval", "will ask for approval"},
    [WILL_MOVE] = {"will move", "will move"},
    [MOVING] = {"is moving", "are moving"},
    [MOVED] = {"has failed over", "have failed over"},
};

/* Returns what happens to the service in the outage (its "fate"), as far as this concern shows.
 * Returns FATE_COUNT if the concern isn't about an outage of the region that the service is in or
 * is leaving. */
static enum fate fate_of(const struct concern *concern) {
    const struct outlook *outlook = concern->outlook;
    if (concern->region == NONE_INDEX || concern->alarm == ALARM_MOVE_TURNED) {
        return FATE_COUNT;
    }
    if (approved_with(concern) != NONE_INDEX) {
        return WAITS;
    }
    if (concern->alarm == ALARM_MOVING) {
        return MOVING;
    }
    if (concern->alarm == ALARM_MOVE_SOON) {
        return WILL_MOVE;
    }
    if (concern->alarm == ALARM_BLOCKED) {
        return BLOCKED;
    }
    if (outlook->state == SERVICE_STATE_MOVING || concern->alarm == ALARM_MOVE_STOPPED) {
        return STUCK;
    }
    if (outlook->next.action == NEXT_STAYS || concern->alarm == ALARM_DOWN) {
        return STAYS;
    }
    return outlook->next.action == NEXT_MOVES ? WILL_MOVE : WILL_ASK;
}

static void add_service(struct some *some, uint32_t service) {
    some->first = some->count++ == 0 ? service : some->first;
}

/* Counts the service, for the summary of `status`, among those that the outage of `region` affects.
 * `fate` says what happens to the service. Returns false, and counts nothing, if the region is
 * NONE_INDEX, or if the summary already names REGIONS_NAMED_MAX other regions. */
static bool count_service(struct tally *tally, uint32_t service, uint32_t region, enum fate fate) {
    assert(fate < FATE_COUNT && !tally->is_counted[service]);
    if (region == NONE_INDEX ||
        (tally->all[region].count == 0 && tally->region_count == REGIONS_NAMED_MAX)) {
        return false;
    }
    if (tally->all[region].count == 0) {
        tally->regions[tally->region_count++] = region;
    }
    tally->is_counted[service] = true;
    add_service(&tally->all[region], service);
    add_service(&tally->by_fate[region][fate], service);
    return true;
}

/* Counts each service once, under the fate that its first concern about an outage shows. */
static void count_concern(struct grouping *grouping, const struct concern *concern) {
    struct tally *tally = &grouping->tally;
    uint32_t s = concern->service;
    if (tally->is_counted[s]) {
        return;
    }
    enum fate fate = fate_of(concern);
    uint32_t r = fate == WAITS ? approved_with(concern) : concern->region;
    if (fate == FATE_COUNT || !count_service(tally, s, r, fate)) {
        grouping->is_urgent[s] = grouping->is_urgent[s] || concern->level == CONCERN_NOW;
        return;
    }
    /* The summary now covers this service as part of its region's outage, so it normally needn't
     * also say that the service "needs attention". The exception is a moving service that had an
     * urgent concern earlier in the list, because the words "is moving" alone would hide that
     * concern. */
    grouping->is_urgent[s] = grouping->is_urgent[s] && fate == MOVING;
    if (fate == WILL_MOVE &&
        (tally->by_fate[r][fate].count == 1 || comes_sooner(grouping, s, tally->soonest[r]))) {
        tally->soonest[r] = s;
    }
}

/* Counts the services that have already failed over from a region which still looks down. */
static void count_finished_failovers(const struct facts *facts, struct tally *tally) {
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        if (!tally->is_counted[s]) {
            (void)count_service(tally, s, document_dead_region_left(facts, s), MOVED);
        }
    }
}

/* Returns whether the usual summary of `status`, which describes one concern, should be replaced
 * with counts of services. That requires an outage with at least MANY_MIN services. But if all
 * counted services are merely moving, and `status` has an urgent concern, the usual summary stays,
 * because that concern matters more. */
static bool needs_counting(const struct tally *tally, bool has_urgent_concern) {
    bool has_many = false;
    bool is_urgent = false;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        has_many = has_many || tally->all[r].count >= MANY_MIN;
        is_urgent = is_urgent || tally->all[r].count > tally->by_fate[r][MOVING].count;
    }
    return has_many && (is_urgent || !has_urgent_concern);
}

/* Appends "shop is blocked" or "28 services are blocked". */
static void say_some(const struct state *state, struct some some, const char *const words[2],
                     char text[SUMMARY_SIZE]) {
    assert(some.count > 0);
    if (some.count == 1) {
        (void)text_append(text, SUMMARY_SIZE, "%s %s", state->services[some.first].name, words[0]);
    } else {
        (void)text_append(text, SUMMARY_SIZE, "%" PRIu32 " services %s", some.count, words[1]);
    }
}

/* Appends when the first automatic failover out of the region begins, such as ", the first in 18s".
 * A person has that long to veto the failover. */
static void say_first_move(const struct grouping *grouping, uint32_t region,
                           char text[SUMMARY_SIZE]) {
    const struct tally *tally = &grouping->tally;
    const struct outlook *first = &grouping->outlooks[tally->soonest[region]];
    char when[CONCERN_TEXT_SIZE] = "";
    if (outlook_counts_down(first)) {
        next_say_when(&first->next, when);
        (void)text_append(text, SUMMARY_SIZE, "%s %s",
                          tally->by_fate[region][WILL_MOVE].count > 1 ? ", the first" : "", when);
    }
}

/* Appends "us-east-1 is down: shop is blocked, and 28 services wait for approval." */
static void say_region(const struct grouping *grouping, uint32_t region, char text[SUMMARY_SIZE]) {
    const struct facts *facts = grouping->facts;
    const struct tally *tally = &grouping->tally;
    char state[CONCERN_TEXT_SIZE] = "";
    uint32_t first = tally->all[region].first;
    const struct outlook *outlook = &grouping->outlooks[first];
    if (outlook->has_outage && outlook->outage.region == region) {
        outage_say_down(facts, &outlook->outage, state);
    } else {
        (void)snprintf(state, sizeof state, "%s%s", region_name(facts->state, region),
                       outage_looks_down(facts, first, region) ? " is down" : "");
    }
    (void)text_append(text, SUMMARY_SIZE, "%s%s: ", text[0] == '\0' ? "" : " ", state);
    uint32_t said = 0;
    for (uint32_t fate = 0; fate < FATE_COUNT; fate++) {
        struct some some = tally->by_fate[region][fate];
        if (some.count > 0) {
            bool is_last = said + some.count == tally->all[region].count;
            (void)text_append(text, SUMMARY_SIZE, "%s", said == 0 ? "" : is_last ? ", and " : ", ");
            say_some(facts->state, some, fate_words[fate], text);
            if (fate == WILL_MOVE) {
                say_first_move(grouping, region, text);
            }
            said += some.count;
        }
    }
    assert(said == tally->all[region].count);
    (void)text_append(text, SUMMARY_SIZE, ".");
}

/* Chooses the command that the summary suggests, and writes the command and its purpose. The first
 * choice is to approve the failovers out of the region with the most waiting services, because
 * those failovers don't happen without a person. The second choice is to veto all moves, if a
 * service is about to move. If neither applies, both texts stay empty. */
static void choose_command(const struct state *state, const struct tally *tally,
                           char purpose[CONCERN_TEXT_SIZE], char command[ADVICE_SIZE]) {
    uint32_t most = 0;
    for (uint32_t i = 0; i < tally->region_count; i++) {
        const struct some *fates = tally->by_fate[tally->regions[i]];
        const char *region = region_name(state, tally->regions[i]);
        if (fates[WAITS].count > most) {
            most = fates[WAITS].count;
            (void)snprintf(purpose, CONCERN_TEXT_SIZE, "To approve%s%s",
                           tally->region_count > 1 ? " the moves from " : "",
                           tally->region_count > 1 ? region : "");
            (void)text_copy(command, ADVICE_SIZE, ADVICE(approve_from, region));
        } else if (most == 0 && fates[WILL_MOVE].count > 0) {
            (void)text_copy(purpose, CONCERN_TEXT_SIZE, "To stop every move");
            (void)text_copy(command, ADVICE_SIZE, ADVICE(veto_all));
        }
    }
}

/* Sets the keys `summary` and `summary_parts` of `status` to a text that says, for each failed
 * region, how many services are blocked, moving and so on. */
static void summarize(const struct grouping *grouping, json_t *status) {
    const struct facts *facts = grouping->facts;
    const struct tally *tally = &grouping->tally;
    static const char *const attention[2] = {"also needs attention.", "also need attention."};
    char statement[SUMMARY_SIZE] = "";
    char purpose[CONCERN_TEXT_SIZE] = "";
    char command[ADVICE_SIZE] = "";
    for (uint32_t i = 0; i < tally->region_count; i++) {
        say_region(grouping, tally->regions[i], statement);
    }
    if (tally->others.count > 0) {
        (void)TEXT_APPEND(statement, " ");
        say_some(facts->state, tally->others, attention, statement);
    }
    choose_command(facts->state, tally, purpose, command);
    json_t *parts = json_object();
    document_set(parts, "statement", document_text(statement));
    document_set(parts, "purpose", document_text(purpose));
    document_set(parts, "command", document_text(command));
    document_set(status, "summary_parts", parts);
    if (command[0] != '\0') {
        (void)TEXT_APPEND(statement, " %s: %s", purpose, command);
    }
    document_set(status, "summary", document_text(statement));
}

void grouping_init(struct grouping *grouping, const struct facts *facts,
                   const struct outlook *outlooks) {
    *grouping = (struct grouping){.facts = facts,
                                  .outlooks = outlooks,
                                  .examples = json_object(),
                                  .example_services = json_object()};
}

void grouping_add(struct grouping *grouping, const struct concern *concern, size_t position,
                  json_t *row) {
    bool of_service = concern->service != NONE_INDEX;
    document_set(row, "alike", of_service ? find_example(grouping, concern, position) : NULL);
    document_set(row, "command_for_all", of_service ? command_for_all(grouping, concern) : NULL);
    if (of_service) {
        count_concern(grouping, concern);
    }
}

void grouping_complete(struct grouping *grouping, bool is_urgent, json_t *status) {
    const struct facts *facts = grouping->facts;
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        if (grouping->is_urgent[s]) {
            add_service(&grouping->tally.others, s);
        }
    }
    /* Without a quorum, no service can move. The usual summary of `status` says so, and counts of
     * services would add nothing. */
    if (!facts_lacks_quorum(facts) && needs_counting(&grouping->tally, is_urgent)) {
        count_finished_failovers(facts, &grouping->tally);
        summarize(grouping, status);
    }
    document_set(status, "approvals", list_approvals(grouping));
    json_decref(grouping->examples);
    json_decref(grouping->example_services);
}
