/* Completes `status` for a group with many services. One outage then gives each service the same
 * concern, and the one service that differs is easily overlooked. So this file marks the concerns
 * that are alike, lists the failovers that one command can approve, and sums up such an outage by
 * region. noctuactl and the web page both rely on the result, so they agree. See sections.h. */
#include "sections.h"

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
#include "explain/group.h"
#include "explain/outage.h"
#include "explain/replica_set.h"
#include "explain/words.h"

#define MANY_MIN 3          /* with so many services in one outage, the summary counts them */
#define REGIONS_NAMED_MAX 3 /* in the summary */
#define SUMMARY_SIZE 4096   /* a name for each fate in each named region fits */

/* Returns the index of the service that a row of `concerns` is about, or NONE_INDEX. */
static uint32_t service_of(const struct facts *facts, const json_t *concern) {
    return state_find_service(facts->state, json_member_text(concern, "service"));
}

/* --- the failovers that wait for approval --- */

/* Whether only an approval keeps the service from failing over. If so, stores the regions of that
 * move. An undo or a redirection doesn't count, because it may lead back into the failed region. */
static bool waits_for_approval(const struct facts *facts, uint32_t service, uint32_t *ret_from,
                               uint32_t *ret_to) {
    struct outage outage;
    struct countdown countdown;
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
    json_t *rows[REGION_MAX];     /* by the region that they leave; NULL if there is none */
    uint32_t region[SERVICE_MAX]; /* NONE_INDEX for a service that doesn't wait */
};

/* Fills *ret, and returns the value of the key `approvals`, which owns the rows. */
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
        if (ret->rows[r] == NULL) {
            const char *name = document_region_name(state, r);
            json_t *region = json_pack("{s:s, s:s, s:[]}", "region", name, "command",
                                       ADVICE(approve_from, name), "services");
            ret->rows[r] = json_object_get(region, "services");
            document_append(regions, region);
        }
        json_t *row = json_object();
        document_set(row, "name", document_text(state->services[s].name));
        document_set(row, "to", document_region(state, to));
        document_set(row, "epoch", document_number(state->services[s].epoch + 1));
        document_set(row, "lag_ms", document_known(facts_set_lag_ms(facts, s, to)));
        document_append(ret->rows[r], row);
    }
    return regions;
}

/* Returns the region for which `approve --from` would answer this concern, or NONE_INDEX. */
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

/* Writes a key that is equal for concerns that say the same of different services. The text of a
 * concern about an outage names each service's own check, so the codes in the service's `row` of
 * `status` are compared instead. */
static void write_likeness(const json_t *concern, const json_t *row, char *key, size_t size) {
    const json_t *next = json_object_get(row, "next");
    const char *region = json_member_text(concern, "region");
    (void)snprintf(key, size, "%s|%s|%s|", json_member_text(concern, "word"),
                   json_member_text(concern, "level"), region);
    if (region[0] == '\0') {
        append_without_numbers(key, size, json_member_text(concern, "text"));
        return;
    }
    if (text_equal(json_member_text(next, "obstacle"), "no_quorum")) {
        return; /* no other difference matters */
    }
    (void)text_append(key, size, "%s|%s|%s|%s|%s|%s|%s", json_member_text(row, "mode"),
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

/* Returns the position of the concern that stands for those with this likeness. `examples` has one
 * JSON number for each likeness, which all its concerns share, so a later concern can change it. */
static json_t *find_example(const struct facts *facts, const json_t *status, size_t position,
                            json_t *examples) {
    const json_t *concerns = json_object_get(status, "concerns");
    const json_t *concern = json_array_get(concerns, position);
    uint32_t service = service_of(facts, concern);
    char key[2 * CONCERN_TEXT_SIZE];
    if (service == NONE_INDEX) {
        return NULL;
    }
    write_likeness(concern, row_of(status, service), key, sizeof key);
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

static json_t *command_for_all(const struct facts *facts, const struct approvals *approvals,
                               const json_t *status, const json_t *concern) {
    uint32_t region = approved_with(facts, approvals, concern);
    if (region != NONE_INDEX && json_array_size(approvals->rows[region]) > 1) {
        return document_text(ADVICE(approve_from, document_region_name(facts->state, region)));
    }
    bool can_be_stopped =
        text_equal(json_member_text(concern, "alarm"), alarm_word(ALARM_SUSPECT)) &&
        moves_by_itself(status, service_of(facts, concern));
    return can_be_stopped ? document_text(ADVICE(veto_all)) : NULL;
}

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

/* What becomes of a service in its region's outage, in the order in which the summary tells it. */
enum fate { BLOCKED, STUCK, STAYS, WAITS, WILL_ASK, WILL_MOVE, MOVING, MOVED, FATE_COUNT };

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

/* Returns FATE_COUNT if the concern isn't about an outage of the region that the service is in, or
 * is leaving. `row` is the service's row of `status`. */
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

/* Some services: how many, and the index of the first. */
struct some {
    uint32_t count, first;
};

static void add_service(struct some *some, uint32_t service) {
    some->first = some->count++ == 0 ? service : some->first;
}

struct tally {
    struct some all[REGION_MAX], by_fate[REGION_MAX][FATE_COUNT];
    struct some others; /* with an urgent concern, and in none of the named regions' outages */
    uint32_t regions[REGIONS_NAMED_MAX], region_count;
    bool is_counted[SERVICE_MAX];
    uint32_t soonest[REGION_MAX]; /* of the services that will move, the one that moves first */
};

/* Returns false if the region is NONE_INDEX, or the summary has no room to name it. */
static bool count_service(struct tally *tally, uint32_t service, uint32_t region, enum fate fate) {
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

/* Counts each service once, by the first of its concerns that tells its fate. */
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
        if (fate != FATE_COUNT && count_service(ret, s, r, fate)) {
            /* A move doesn't explain an urgent concern, so such a service is also named. */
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

static void count_finished_failovers(const struct facts *facts, struct tally *tally) {
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        if (!tally->is_counted[s]) {
            (void)count_service(tally, s, document_dead_region_left(facts, s), MOVED);
        }
    }
}

/* Whether the summary should count services: an outage has many, and nothing else matters more. */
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
    if (some.count == 1) {
        (void)text_append(text, SUMMARY_SIZE, "%s %s", state->services[some.first].name, words[0]);
    } else {
        (void)text_append(text, SUMMARY_SIZE, "%" PRIu32 " services %s", some.count, words[1]);
    }
}

/* Appends ", the first in 18s": the time that is left for a veto. */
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
        (void)snprintf(state, sizeof state, "%s%s", document_region_name(facts->state, region),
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
    (void)text_append(text, SUMMARY_SIZE, ".");
}

/* Writes the command that concerns the most services, with its purpose. Both stay empty if there is
 * none. An approval comes before a veto, because nothing happens without it. */
static void choose_command(const struct state *state, const struct tally *tally,
                           char purpose[CONCERN_TEXT_SIZE], char command[ADVICE_SIZE]) {
    uint32_t most = 0;
    for (uint32_t i = 0; i < tally->region_count; i++) {
        const struct some *fates = tally->by_fate[tally->regions[i]];
        const char *region = document_region_name(state, tally->regions[i]);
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
    /* Without a quorum, all services stay for the same reason, which the usual summary names. */
    if (!facts_lacks_quorum(facts) && needs_counting(&tally, status)) {
        count_finished_failovers(facts, &tally);
        summarize(facts, &tally, status);
    }
    document_set(status, "approvals", regions);
}
