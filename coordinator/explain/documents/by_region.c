/* Makes the output of `status` readable for a group with many services. The outage of a region
 * gives each of its services the same concern, so a service with a different problem is easily
 * overlooked. This file therefore marks the concerns that say the same thing, lists the failovers
 * that one command can approve, and summarizes the outage by region. noctuactl and the web page
 * both display this result, so they agree. See sections.h. */
#include "sections.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/json.h"
#include "base/text.h"
#include "core/move.h"
#include "explain/concern.h"
#include "explain/countdown.h"
#include "explain/course.h"
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/replica_set.h"
#include "explain/words.h"

/* If an outage affects at least this many services, the summary of `status` gives counts, such as
 * "28 services wait for approval", instead of describing one concern. */
#define MANY_MIN 3
#define REGIONS_NAMED_MAX 3 /* the most regions that the summary of `status` names */
/* The size of the buffer for the summary of `status`. For each region that the summary names, there
 * is room for one service's name per outcome (enum fate: blocked, moving and so on). */
#define SUMMARY_SIZE 4096

/* Returns the index of the service that a concern (a JSON object in the output of `status`) is
 * about, or NONE_INDEX. */
static uint32_t service_of(const struct facts *facts, const json_t *concern) {
    return state_find_service(facts->state, json_member_text(concern, "service"));
}

/* --- the failovers that wait for approval --- */

/* Returns whether a person's approval is all that a move of the service still needs. If so, stores
 * the regions that the move leads from and to. */
static bool waits_for_approval(const struct facts *facts, uint32_t service, uint32_t *ret_from,
                               uint32_t *ret_to) {
    struct outage outage;
    struct countdown countdown;
    struct course course;
    if (course_judge(facts, service, &course) && course.wait == COURSE_APPROVAL) {
        *ret_to = course.turn_to;
        *ret_from = course.turn_from;
        return !facts_is_cut_off(facts);
    }
    if (!facts->state->services[service].suspect.open || !outage_judge(facts, service, &outage) ||
        outage.stage != OUTAGE_ASKS || outage_is_declined(facts, &outage) ||
        move_turn_destination(facts->state, service) != NONE_INDEX ||
        !countdown_of_outage(facts, &outage, &countdown) || countdown.event != COUNTDOWN_WAITS ||
        countdown.to == NONE_INDEX || facts_is_cut_off(facts)) {
        return false;
    }
    *ret_from = outage.region;
    *ret_to = countdown.to;
    return true;
}

/* The failovers that wait for approval. */
struct approvals {
    /* For each region, a JSON array of the waiting failovers out of that region, or NULL if there
     * are none. */
    json_t *rows[REGION_MAX];
    /* For each service, the region that its waiting failover would leave. It is NONE_INDEX if the
     * service doesn't wait for approval. */
    uint32_t region[SERVICE_MAX];
};

/* Finds the failovers that wait for approval, and fills *ret. Returns the JSON array for the key
 * `approvals` of `status`. The pointers in ret->rows point into that array, and hold no references
 * of their own. */
static json_t *find_approvals(const struct facts *facts, struct approvals *ret) {
    const struct state *state = facts->state;
    json_t *regions = json_array();
    *ret = (struct approvals){0};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        uint32_t r, to;
        ret->region[s] = NONE_INDEX;
        if (!waits_for_approval(facts, s, &r, &to)) {
            continue;
        }
        ret->region[s] = r;
        assert(r < REGION_MAX);
        if (ret->rows[r] == NULL) {
            const char *name = region_name(state, r);
            json_t *region = json_pack("{s:s, s:s, s:[]}", "region", name, "command",
                                       ADVICE(approve_from, name), "services");
            ret->rows[r] = json_object_get(region, "services");
            document_append(regions, region);
        }
        json_t *row = json_object();
        document_set(row, "name", document_text(state->services[s].name));
        document_set(row, "to", document_region(state, to));
        document_set(row, "epoch", document_number(state->services[s].epoch + 1));
        document_set(row, "lag_ms", document_known(facts_lag_ms(facts, s, to)));
        document_append(ret->rows[r], row);
    }
    return regions;
}

/* If the concern asks for an approval that `noctuactl approve --from REGION` would give, returns
 * the index of that region. Otherwise returns NONE_INDEX. */
static uint32_t approved_with(const struct facts *facts, const struct approvals *approvals,
                              const json_t *concern) {
    uint32_t service = service_of(facts, concern);
    bool asks = text_equal(json_member_text(concern, "alarm"), alarm_word(ALARM_APPROVAL_WANTED));
    return asks && service != NONE_INDEX ? approvals->region[service] : NONE_INDEX;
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
 * outage is made from fields of `row`, the service's row of `status`. */
static void write_likeness(const json_t *concern, const json_t *row, const struct service *s,
                           char *key, size_t size) {
    const json_t *next = json_object_get(row, "next");
    const char *region = json_member_text(concern, "region");
    (void)snprintf(key, size, "%s|%s|%s|", json_member_text(concern, "word"),
                   json_member_text(concern, "level"), region);
    if (region[0] == '\0') {
        append_without_numbers(key, size, json_member_text(concern, "text"));
        return;
    }
    if (text_equal(json_member_text(next, "obstacle"), "no_quorum")) {
        return; /* without a quorum, the differences between services don't matter */
    }
    (void)text_append(key, size, "%d|%d|%s|%s|%s|%s|%s|%s|%s", outage_url_works(&s->outage),
                      s->ruling.url_outlives_database, json_member_text(row, "mode"),
                      json_member_text(row, "state"), json_member_text(row, "target"),
                      json_member_text(next, "action"), json_member_text(next, "obstacle"),
                      json_member_text(json_object_get(row, "course"), "waits_for"),
                      json_member_text(json_object_get(row, "move"), "step"));
}

static const json_t *row_of(const json_t *status, uint32_t service) {
    return json_array_get(json_object_get(status, "services"), service);
}

static json_int_t countdown_ms(const json_t *status, uint32_t service) {
    const json_t *next = json_object_get(row_of(status, service), "next");
    return json_integer_value(json_object_get(next, "in_ms"));
}

static bool moves_by_itself(const json_t *status, uint32_t service) {
    const json_t *next = json_object_get(row_of(status, service), "next");
    return text_equal(json_member_text(next, "action"), "move");
}

/* Concerns with the same key from write_likeness form a group, and one of them is shown as the
 * group's example: the first, or in an outage the concern with the shortest countdown. Returns a
 * JSON number with the index of the example for the concern at `position`. Returns NULL if that
 * concern isn't about a service.
 *
 * `examples` maps each key to its JSON number. All concerns of a group hold a reference to the same
 * number, so choosing a new example also updates the earlier concerns. */
static json_t *find_example(const struct facts *facts, const json_t *status, size_t position,
                            json_t *examples) {
    const json_t *concerns = json_object_get(status, "concerns");
    const json_t *concern = json_array_get(concerns, position);
    uint32_t service = service_of(facts, concern);
    char key[2 * CONCERN_TEXT_SIZE];
    if (service == NONE_INDEX) {
        return NULL;
    }
    write_likeness(concern, row_of(status, service), &facts->state->services[service], key,
                   sizeof key);
    if (json_object_get(examples, key) == NULL) {
        document_set(examples, key, document_number(position));
    }
    json_t *example = json_object_get(examples, key);
    uint32_t shown = service_of(facts, json_array_get(concerns, json_integer_value(example)));
    bool of_outage = json_member_text(concern, "region")[0] != '\0';
    if (of_outage && countdown_ms(status, service) < countdown_ms(status, shown)) {
        (void)json_integer_set(example, (json_int_t)position);
    }
    return json_incref(example);
}

/* Returns a command that deals with this concern for several services at once: the approval of all
 * failovers out of the region, or a veto of all moves. Returns NULL if neither applies. */
static json_t *command_for_all(const struct facts *facts, const struct approvals *approvals,
                               const json_t *status, const json_t *concern) {
    uint32_t region = approved_with(facts, approvals, concern);
    if (region != NONE_INDEX && json_array_size(approvals->rows[region]) > 1) {
        return document_text(ADVICE(approve_from, region_name(facts->state, region)));
    }
    bool can_be_stopped =
        text_equal(json_member_text(concern, "alarm"), alarm_word(ALARM_SUSPECT)) &&
        moves_by_itself(status, service_of(facts, concern));
    return can_be_stopped ? document_text(ADVICE(veto_all)) : NULL;
}

/* Adds two keys to each concern of `status` (see sections.h). `alike` has the same value in all
 * concerns that say the same thing about different services. `command_for_all` is one command that
 * approves or vetoes the moves of several services at once, or null. */
static void mark_concerns(const struct facts *facts, const struct approvals *approvals,
                          json_t *status) {
    json_t *examples = json_object();
    size_t i;
    json_t *concern;
    json_array_foreach(json_object_get(status, "concerns"), i, concern) {
        document_set(concern, "alike", find_example(facts, status, i, examples));
        document_set(concern, "command_for_all",
                     command_for_all(facts, approvals, status, concern));
    }
    json_decref(examples);
}

/* --- the summary of an outage of many services --- */

/* What happens to a service during the outage of its region. The summary lists the services in the
 * order of these values. */
enum fate { BLOCKED, STUCK, STAYS, WAITS, WILL_ASK, WILL_MOVE, MOVING, MOVED, FATE_COUNT };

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
 * `row` is the service's row of `status`. Returns FATE_COUNT if the concern isn't about an outage
 * of the region that the service is in or is leaving. */
static enum fate fate_of(const json_t *concern, const json_t *row, bool can_be_approved) {
    const char *alarm = json_member_text(concern, "alarm");
    const char *action = json_member_text(json_object_get(row, "next"), "action");
    if (json_member_text(concern, "region")[0] == '\0' ||
        text_equal(alarm, alarm_word(ALARM_MOVE_TURNED))) {
        return FATE_COUNT;
    }
    if (can_be_approved) {
        return WAITS;
    }
    if (text_equal(alarm, alarm_word(ALARM_MOVING))) {
        return MOVING;
    }
    if (text_equal(alarm, alarm_word(ALARM_MOVE_SOON))) {
        return WILL_MOVE;
    }
    if (text_equal(alarm, alarm_word(ALARM_BLOCKED))) {
        return BLOCKED;
    }
    if (action[0] == '\0' || text_equal(alarm, alarm_word(ALARM_MOVE_STOPPED))) {
        return STUCK;
    }
    if (text_equal(action, "stay") || text_equal(alarm, alarm_word(ALARM_DOWN))) {
        return STAYS;
    }
    return text_equal(action, "move") ? WILL_MOVE : WILL_ASK;
}

/* A set of services, of which only the count and the index of the first service are kept. */
struct some {
    uint32_t count, first;
};

static void add_service(struct some *some, uint32_t service) {
    some->first = some->count++ == 0 ? service : some->first;
}

/* The counts from which the summary of `status` is written. `all` counts the services that each
 * region's outage affects, and `by_fate` splits that count by what happens to the services.
 * `regions` lists the regions that the summary names. */
struct tally {
    struct some all[REGION_MAX], by_fate[REGION_MAX][FATE_COUNT];
    /* The services that the summary mentions as "also need attention": they have an urgent concern
     * that the outages of the named regions don't explain. */
    struct some others;
    uint32_t regions[REGIONS_NAMED_MAX], region_count;
    bool is_counted[SERVICE_MAX];
    /* For each region, the service whose automatic failover will begin first. */
    uint32_t soonest[REGION_MAX];
};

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

/* Fills *ret from the concerns of `status`. Each service is counted once, under the outcome
 * (blocked, moving and so on) that fate_of returns for the service's first concern about an
 * outage. */
static void count_services(const struct facts *facts, const struct approvals *approvals,
                           const json_t *status, struct tally *ret) {
    bool is_urgent[SERVICE_MAX] = {false};
    size_t i;
    const json_t *concern;
    *ret = (struct tally){0};
    json_array_foreach(json_object_get(status, "concerns"), i, concern) {
        uint32_t s = service_of(facts, concern);
        if (s == NONE_INDEX || ret->is_counted[s]) {
            continue;
        }
        uint32_t r = spec_find_region(&facts->state->spec, json_member_text(concern, "region"));
        enum fate fate = fate_of(concern, row_of(status, s),
                                 approved_with(facts, approvals, concern) != NONE_INDEX);
        r = fate == WAITS ? approvals->region[s] : r;
        if (fate != FATE_COUNT && count_service(ret, s, r, fate)) {
            /* The summary now covers this service as part of its region's outage, so it normally
             * needn't also say that the service "needs attention". The exception is a moving
             * service that had an urgent concern earlier in the list, because the words "is moving"
             * alone would hide that concern. */
            is_urgent[s] = is_urgent[s] && fate == MOVING;
            if (fate == WILL_MOVE &&
                (ret->by_fate[r][fate].count == 1 ||
                 countdown_ms(status, s) < countdown_ms(status, ret->soonest[r]))) {
                ret->soonest[r] = s;
            }
        } else if (text_equal(json_member_text(concern, "level"), "now")) {
            is_urgent[s] = true;
        }
    }
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        if (is_urgent[s]) {
            add_service(&ret->others, s);
        }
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
static bool needs_counting(const struct tally *tally, const json_t *status) {
    bool has_many = false;
    bool is_urgent = false;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        has_many = has_many || tally->all[r].count >= MANY_MIN;
        is_urgent = is_urgent || tally->all[r].count > tally->by_fate[r][MOVING].count;
    }
    return has_many && (is_urgent || !text_equal(json_member_text(status, "level"), "now"));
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
static void say_first_move(const struct facts *facts, const struct tally *tally, uint32_t region,
                           char text[SUMMARY_SIZE]) {
    struct countdown countdown;
    char when[CONCERN_TEXT_SIZE] = "";
    if (countdown_of_service(facts, tally->soonest[region], &countdown)) {
        countdown_say_when(&countdown, when);
        (void)text_append(text, SUMMARY_SIZE, "%s %s",
                          tally->by_fate[region][WILL_MOVE].count > 1 ? ", the first" : "", when);
    }
}

/* Appends "us-east-1 is down: shop is blocked, and 28 services wait for approval." */
static void say_region(const struct facts *facts, const struct tally *tally, uint32_t region,
                       char text[SUMMARY_SIZE]) {
    char state[CONCERN_TEXT_SIZE] = "";
    uint32_t first = tally->all[region].first;
    struct outage outage;
    if (outage_judge(facts, first, &outage) && outage.region == region) {
        outage_say_down(facts, &outage, state);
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
                say_first_move(facts, tally, region, text);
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
static void summarize(const struct facts *facts, const struct tally *tally, json_t *status) {
    static const char *const attention[2] = {"also needs attention.", "also need attention."};
    char statement[SUMMARY_SIZE] = "";
    char purpose[CONCERN_TEXT_SIZE] = "";
    char command[ADVICE_SIZE] = "";
    for (uint32_t i = 0; i < tally->region_count; i++) {
        say_region(facts, tally, tally->regions[i], statement);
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

void document_group_by_region(const struct facts *facts, json_t *status) {
    struct approvals approvals;
    struct tally tally;
    json_t *regions = find_approvals(facts, &approvals);
    mark_concerns(facts, &approvals, status);
    count_services(facts, &approvals, status, &tally);
    /* Without a quorum, no service can move. The usual summary of `status` says so, and counts of
     * services would add nothing. */
    if (!facts_lacks_quorum(facts) && needs_counting(&tally, status)) {
        count_finished_failovers(facts, &tally);
        summarize(facts, &tally, status);
    }
    document_set(status, "approvals", regions);
}
