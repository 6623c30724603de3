/* Builds the state that a move wants in a zone: the records as they were read, with only the
 * parts that the move changes replaced. This file also recognizes the latch's failover pairs.
 * compare.c supplies the wanted values from the spec. See driver/zone_records.h. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "aws/text.h"
#include "base/text.h"
#include "config/alias_zone.h"
#include "driver/zone_records.h"
#include "record.h"

enum {
    WEIGHT_WHEN_ALL_ARE_ZERO = 100,
    WEIGHT_MAX = 255,
    TTL_MAX_S = 2147483647,
    DIFF_SAME_MAX = 40,
    DIFF_SAME_KEPT = 12,
};

struct plan {
    const struct zone_target *target;
    const struct zone_value *values;
    struct zone_records *before, *after;
    /* The lists `before` and `after` have the record sets in the same order. position[i] is the
     * index at which target->records[i] is in both lists. */
    uint32_t position[DRIVER_RECORD_MAX];
    /* The setup of a latch replaces each simple record with a failover pair. If that has happened
     * to target->records[i], second[i] is the index of the pair's SECONDARY set in the lists
     * `before` and `after`. Otherwise second[i] is NONE_INDEX. */
    uint32_t second[DRIVER_RECORD_MAX];
    struct error *error;
};

/* Looks for the record set that `key` names among the record sets that were read (plan->before).
 * Returns its index there, or NONE_INDEX if it is missing. `name` is key->name in canonical form.
 *
 * The argument `half` selects one set of a failover pair. If it is "PRIMARY" or "SECONDARY", the
 * set must have that role, and may have any set identifier. If it is "", the set must have the
 * key's set identifier. */
static uint32_t find_record_position(const struct plan *plan, const struct driver_record_key *key,
                                     const char *name, const char *half) {
    for (uint32_t at = 0; at < plan->before->count; at++) {
        const struct zone_record *record = &plan->before->items[at];
        bool of_pair = half[0] != '\0';
        const char *identifier = of_pair ? record->set_identifier : key->set_identifier;
        if (zone_record_has_key(record, name, key->type, identifier) &&
            (!of_pair || strcmp(record->failover, half) == 0)) {
            return at;
        }
    }
    return NONE_INDEX;
}

/* Finds each of the target's records among the record sets that were read, and stores its index in
 * plan->position. The setup of a latch may have replaced a simple record with a failover pair. The
 * record then matches both sets of the pair, and plan->second gets the index of the SECONDARY set.
 * Fails unless every record set that was read matches exactly one record. */
static enum error_code match_records(struct plan *plan) {
    bool taken[DRIVER_RECORD_MAX] = {false};
    uint32_t pair_count = 0;
    for (uint32_t i = 0; i < plan->target->record_count; i++) {
        const struct driver_record_key *key = &plan->target->records[i];
        char name[ZONE_NAME_SIZE];
        enum error_code code = zone_name_canonicalize(key->name, name, plan->error);
        if (code != ERROR_OK) {
            return code;
        }
        uint32_t at = find_record_position(plan, key, name, "");
        plan->second[i] = NONE_INDEX;
        if (at == NONE_INDEX && key->set_identifier[0] == '\0') {
            plan->second[i] = find_record_position(plan, key, name, "SECONDARY");
            at = plan->second[i] == NONE_INDEX ? NONE_INDEX
                                               : find_record_position(plan, key, name, "PRIMARY");
            pair_count++;
        }
        if (at == NONE_INDEX) {
            return error_set(plan->error, ERROR_NOT_FOUND, "record %s %s %.100s is not in the zone",
                             name, key->type, key->set_identifier);
        }
        if (taken[at]) {
            return error_set(plan->error, ERROR_INVALID, "record %s %s %.100s is named twice", name,
                             key->type, key->set_identifier);
        }
        taken[at] = true;
        plan->position[i] = at;
    }
    if (plan->before->count != plan->target->record_count + pair_count) {
        return error_set(plan->error, ERROR_INVALID, "the state as read holds %u records, not %u",
                         plan->before->count, plan->target->record_count + pair_count);
    }
    return ERROR_OK;
}

static enum error_code refuse_record(struct plan *plan, const struct zone_record *record,
                                     const char *why) {
    return error_set(plan->error, ERROR_INVALID, "record %.150s %s %.50s %s", record->name,
                     record->type, record->set_identifier, why);
}

static enum error_code set_alias(struct plan *plan, const struct zone_value *value,
                                 struct zone_record *record) {
    if (record->alias_zone[0] == '\0') {
        return refuse_record(plan, record,
                             "is no alias: give `values` or `cname`, or make it one first");
    }
    char name[ZONE_NAME_SIZE];
    enum error_code code = zone_name_canonicalize(value->text, name, plan->error);
    if (code != ERROR_OK) {
        return code;
    }
    const char *zone_id = value->zone_id[0] != '\0' ? value->zone_id : alias_zone_find(name);
    if (zone_id == NULL) {
        return error_set(plan->error, ERROR_INVALID,
                         "the hosted zone of %.150s is not known here: give its `zone_id`", name);
    }
    if (!aws_is_id(zone_id, sizeof record->alias_zone - 1)) {
        return refuse_record(plan, record, "would get a zone_id that is none");
    }
    TEXT_COPY(record->alias_zone, zone_id);
    char current_name[ZONE_NAME_SIZE];
    if (zone_name_canonicalize(record->alias_name, current_name, NULL) != ERROR_OK ||
        strcmp(current_name, name) != 0) {
        TEXT_COPY(record->alias_name, name);
    }
    return ERROR_OK;
}

static enum error_code set_values(struct plan *plan, const struct zone_value *value,
                                  struct zone_record *record) {
    if (record->value_count == 0) {
        return refuse_record(plan, record,
                             "is an alias: give `alias`, or make it a plain one first");
    }
    enum error_code code = zone_record_update_values(record, value->text, plan->error);
    if (code == ERROR_OK && strcmp(record->type, "CNAME") == 0 && record->value_count != 1) {
        code = refuse_record(plan, record, "can have one target only");
    }
    return code;
}

/* Sets the record's TTL to value->ttl_s, unless that is 0. An alias record has no TTL of its own,
 * and stays as it is. */
static enum error_code set_ttl(struct plan *plan, const struct zone_value *value,
                               struct zone_record *record) {
    if (value->ttl_s > TTL_MAX_S) {
        return refuse_record(plan, record, "would get a TTL that is out of range");
    }
    if (value->ttl_s != 0 && record->value_count > 0) {
        (void)snprintf(record->ttl, sizeof record->ttl, "%u", value->ttl_s);
    }
    return ERROR_OK;
}

/* Returns true if the target's records with the indexes `first` and `other` have the same name and
 * type, as the weighted sets of one record do. This file calls such records a group. Callers pass
 * the earlier record as `first`. */
static bool same_group(const struct plan *plan, uint32_t first, uint32_t other) {
    const struct zone_record *a = &plan->before->items[plan->position[first]];
    const struct zone_record *b = &plan->before->items[plan->position[other]];
    return strcmp(a->name, b->name) == 0 && strcmp(a->type, b->type) == 0;
}

static bool is_first_of_group(const struct plan *plan, uint32_t i) {
    for (uint32_t j = 0; j < i; j++) {
        if (same_group(plan, j, i)) {
            return false;
        }
    }
    return true;
}

/* Sets the weights of one weighted record, so that all its traffic goes to one of its record sets.
 * The record's sets are those with the same name and type as the target's record with the index
 * `first`. The set for which zone_value.chosen is true gets the highest weight that any of these
 * sets had before. The other sets get the weight 0. */
static enum error_code set_weights(struct plan *plan, uint32_t first) {
    const struct zone_record *head = &plan->before->items[plan->position[first]];
    uint64_t highest = 0;
    uint32_t chosen_count = 0;
    for (uint32_t i = first; i < plan->target->record_count; i++) {
        if (!same_group(plan, first, i)) {
            continue;
        }
        const struct zone_record *record = &plan->before->items[plan->position[i]];
        uint64_t weight;
        if (plan->values[i].action != ZONE_WEIGHTED ||
            !text_to_u64(record->weight, 0, WEIGHT_MAX, &weight)) {
            return refuse_record(plan, record, "is not weighted like the others of its name");
        }
        highest = weight > highest ? weight : highest;
        chosen_count += plan->values[i].chosen;
    }
    if (chosen_count != 1) {
        return refuse_record(plan, head, "needs exactly one weighted set that gets the traffic");
    }
    if (highest == 0) {
        /* The chosen set needs a weight above 0, because Route 53 spreads the traffic evenly if all
         * weights are 0. */
        highest = WEIGHT_WHEN_ALL_ARE_ZERO;
    }
    for (uint32_t i = first; i < plan->target->record_count; i++) {
        if (same_group(plan, first, i)) {
            struct zone_record *record = &plan->after->items[plan->position[i]];
            (void)snprintf(record->weight, sizeof record->weight, "%u",
                           plan->values[i].chosen ? (unsigned)highest : 0);
        }
    }
    return ERROR_OK;
}

static enum error_code set_failover(struct plan *plan, uint32_t first) {
    const struct zone_record *head = &plan->before->items[plan->position[first]];
    uint32_t primary_count = 0, secondary_count = 0, chosen_count = 0;
    for (uint32_t i = first; i < plan->target->record_count; i++) {
        if (!same_group(plan, first, i)) {
            continue;
        }
        const struct zone_record *record = &plan->before->items[plan->position[i]];
        if (plan->values[i].action != ZONE_FAILOVER) {
            return refuse_record(plan, record, "is not a failover set like the others of its name");
        }
        primary_count += strcmp(record->failover, "PRIMARY") == 0;
        secondary_count += strcmp(record->failover, "SECONDARY") == 0;
        chosen_count += plan->values[i].chosen;
        struct zone_record *after = &plan->after->items[plan->position[i]];
        TEXT_COPY(after->failover, plan->values[i].chosen ? "PRIMARY" : "SECONDARY");
    }
    if (primary_count != 1 || secondary_count != 1 || chosen_count != 1) {
        return refuse_record(
            plan, head, "needs exactly one PRIMARY and one SECONDARY set, of which one is chosen");
    }
    return ERROR_OK;
}

/* Checks that Route 53 would accept each PRIMARY set that the change creates. */
static enum error_code check_primaries(struct plan *plan) {
    assert(plan->after != NULL);
    for (uint32_t i = 0; i < plan->after->count; i++) {
        const struct zone_record *record = &plan->after->items[i];
        if (strcmp(record->failover, "PRIMARY") == 0 && record->value_count > 0 &&
            record->health_check_id[0] == '\0') {
            return refuse_record(
                plan, record,
                "has no health check, and Route 53 takes no PRIMARY with values without "
                "one: give it one");
        }
    }
    return ERROR_OK;
}

static enum error_code set_record(struct plan *plan, uint32_t i, const struct zone_value *value,
                                  struct zone_record *record) {
    switch (value->action) {
    case ZONE_ALIAS:
        return set_alias(plan, value, record);
    case ZONE_CNAME:
        if (strcmp(record->type, "CNAME") != 0) {
            return refuse_record(plan, record, "is no CNAME");
        }
        return set_values(plan, value, record);
    case ZONE_VALUES:
        return set_values(plan, value, record);
    case ZONE_WEIGHTED:
        return is_first_of_group(plan, i) ? set_weights(plan, i) : ERROR_OK;
    case ZONE_FAILOVER:
        return is_first_of_group(plan, i) ? set_failover(plan, i) : ERROR_OK;
    }
    return error_set(plan->error, ERROR_INVALID, "unknown action %d", (int)value->action);
}

/* Applies plan->values[i] to the target's record i. The latch's setup may have turned a simple
 * record of the spec into a failover pair in the zone. In that case this changes both the PRIMARY
 * and the SECONDARY set. */
static enum error_code set_record_and_secondary(struct plan *plan, uint32_t i) {
    assert(i < plan->target->record_count);
    struct zone_value value = plan->values[i];
    struct zone_record *record = &plan->after->items[plan->position[i]];
    enum error_code code = set_record(plan, i, &value, record);
    code = code == ERROR_OK ? set_ttl(plan, &value, record) : code;
    if (code != ERROR_OK || (plan->second[i] == NONE_INDEX && value.second == NULL)) {
        return code;
    }
    if (plan->second[i] == NONE_INDEX) {
        return refuse_record(plan, record, "isn't a failover pair yet");
    }
    if (value.second != NULL) {
        (void)TEXT_COPY(value.text, value.second->text);
        (void)TEXT_COPY(value.zone_id, value.second->zone_id);
    }
    record = &plan->after->items[plan->second[i]];
    code = set_record(plan, i, &value, record);
    return code == ERROR_OK ? set_ttl(plan, &value, record) : code;
}

/* Returns how many leading characters to omit when a message shows an old text (`was`) next to a
 * new text (`is`). Usually the result is 0. But if the two texts begin with the same long prefix, a
 * truncated message might not show where they differ. The result is then a position shortly before
 * their first difference. */
static size_t diff_start_offset(const char *was, const char *is) {
    size_t same = 0;
    while (was[same] != '\0' && was[same] == is[same]) {
        same++;
    }
    return same > DIFF_SAME_MAX ? same - DIFF_SAME_KEPT : 0;
}

/* Appends a change such as "weight 0 -> 100", or nothing if the two texts are equal. */
static void append_change(struct buffer *changes, const char *what, const char *was,
                          const char *is) {
    if (strcmp(was, is) == 0) {
        return;
    }
    size_t from = diff_start_offset(was, is);
    const char *left_out = from > 0 ? "..." : "";
    buffer_append_format(changes, "%s%s%s%s -> %s%s", changes->size_bytes > 0 ? ", " : "", what,
                         left_out, was + from, left_out, is + from);
}

/* Appends a line that describes how the record at this index changes, or nothing if it doesn't. */
static void append_diff(const struct plan *plan, uint32_t position, struct buffer *diff) {
    assert(position < plan->before->count && position < plan->after->count);
    const struct zone_record *was = &plan->before->items[position];
    const struct zone_record *is = &plan->after->items[position];
    struct buffer before = {0}, after = {0}, changes = {0};
    zone_record_describe_value(was, &before);
    zone_record_describe_value(is, &after);
    append_change(&changes, "weight ", was->weight, is->weight);
    append_change(&changes, "", was->failover, is->failover);
    if (before.data != NULL && after.data != NULL) {
        append_change(&changes, "", before.data, after.data);
    }
    append_change(&changes, "TTL ", was->ttl, is->ttl);
    append_change(&changes, "zone_id ", was->alias_zone, is->alias_zone);
    if (changes.size_bytes > 0) {
        zone_record_describe_key(was, diff);
        buffer_append_format(diff, ": %s\n", changes.data);
    }
    buffer_finish(&before);
    buffer_finish(&after);
    buffer_finish(&changes);
}

static void finish_plan(struct plan *plan) {
    zone_records_destroy(plan->before);
    zone_records_destroy(plan->after);
}

/* Fills plan->before with the records as read, and plan->after with the wanted records. The
 * caller must call finish_plan, also after a failure. */
static enum error_code make_plan(struct plan *plan, const struct blob *as_read,
                                 uint32_t value_count) {
    const struct zone_target *target = plan->target;
    if (target->record_count == 0 || target->record_count > DRIVER_RECORD_MAX ||
        value_count != target->record_count) {
        return error_set(plan->error, ERROR_INVALID, "an empty set of records is never written");
    }
    enum error_code code = zone_records_from_blob(as_read, &plan->before, plan->error);
    if (code != ERROR_OK) {
        return code;
    }
    plan->after = zone_records_create();
    for (uint32_t i = 0; i < plan->before->count; i++) {
        plan->after->items[plan->after->count++] = zone_record_copy(&plan->before->items[i]);
    }
    code = match_records(plan);
    for (uint32_t i = 0; i < target->record_count && code == ERROR_OK; i++) {
        code = set_record_and_secondary(plan, i);
    }
    return code;
}

enum error_code zone_desired_state(const struct zone_target *target, const struct blob *as_read,
                                   const struct zone_value *values, uint32_t value_count,
                                   struct blob *ret_state, char diff[ZONE_DIFF_MAX],
                                   struct error *error) {
    struct plan plan = {.target = target, .values = values, .error = error};
    enum error_code code = make_plan(&plan, as_read, value_count);
    code = code == ERROR_OK ? check_primaries(&plan) : code;
    if (code == ERROR_OK) {
        struct buffer text = {0};
        assert(plan.before != NULL && plan.after != NULL);
        for (uint32_t i = 0; i < plan.before->count; i++) {
            append_diff(&plan, i, &text);
        }
        code = zone_records_to_blob(plan.after, ret_state, error);
        if (code == ERROR_OK) {
            (void)snprintf(diff, ZONE_DIFF_MAX, "%s", text.data == NULL ? "" : text.data);
        }
        buffer_finish(&text);
    }
    finish_plan(&plan);
    return code;
}

static_assert(DRIVER_RECORD_MAX <= 32, "a bit for each record");

enum error_code zone_differing(const struct zone_target *target, const struct blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_records, struct error *error) {
    struct plan plan = {.target = target, .values = values, .error = error};
    enum error_code code = make_plan(&plan, as_read, value_count);
    uint32_t records = 0;
    for (uint32_t i = 0; i < target->record_count && code == ERROR_OK; i++) {
        struct buffer text = {0};
        assert(plan.before != NULL && plan.after != NULL);
        append_diff(&plan, plan.position[i], &text);
        if (plan.second[i] != NONE_INDEX) {
            append_diff(&plan, plan.second[i], &text);
        }
        records |= text.size_bytes > 0 ? UINT32_C(1) << i : 0;
        buffer_finish(&text);
    }
    finish_plan(&plan);
    if (code == ERROR_OK) {
        *ret_records = records;
    }
    return code;
}

enum error_code zone_other_ttl(const struct zone_target *target, const struct blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_record, uint32_t *ret_ttl_s, struct error *error) {
    struct plan plan = {.target = target, .values = values, .error = error};
    enum error_code code = make_plan(&plan, as_read, value_count);
    uint64_t longest = 0;
    uint32_t record = target->record_count;
    for (uint32_t i = 0; i < target->record_count && code == ERROR_OK; i++) {
        uint64_t ttl_s;
        assert(plan.before != NULL && plan.after != NULL);
        const char *was = plan.before->items[plan.position[i]].ttl;
        if (strcmp(was, plan.after->items[plan.position[i]].ttl) != 0 &&
            text_to_u64(was, 0, TTL_MAX_S, &ttl_s) && ttl_s >= longest) {
            longest = ttl_s;
            record = i;
        }
    }
    finish_plan(&plan);
    if (code == ERROR_OK) {
        *ret_record = record;
        *ret_ttl_s = (uint32_t)longest;
    }
    return code;
}

/* Returns true if this record set of a failover pair depends on no health check other than
 * `health_check_id`. A PRIMARY set must have that check, a SECONDARY set must have no check, and
 * neither may have EvaluateTargetHealth turned on. */
static bool follows_health_check(const struct zone_record *record, const char *health_check_id) {
    bool is_first = strcmp(record->failover, "PRIMARY") == 0;
    return strcmp(record->health_check_id, is_first ? health_check_id : "") == 0 &&
           strcmp(record->alias_health, "true") != 0;
}

/* Returns true if `as_read` has at least one record set, and all its sets belong to failover pairs.
 * Unless health_check_id is NULL, that health check alone must also decide which set of each pair
 * is served. */
static bool all_are_pairs(const struct blob *as_read, const char *health_check_id) {
    struct zone_records *records = NULL;
    if (zone_records_from_blob(as_read, &records, NULL) != ERROR_OK) {
        return false;
    }
    bool all = records->count > 0;
    for (uint32_t i = 0; i < records->count; i++) {
        const struct zone_record *record = &records->items[i];
        all = all && record->failover[0] != '\0' &&
              (health_check_id == NULL || follows_health_check(record, health_check_id));
    }
    zone_records_destroy(records);
    return all;
}

bool zone_are_pairs(const struct blob *as_read) {
    return all_are_pairs(as_read, NULL);
}

bool zone_pairs_follow(const struct blob *as_read, const char *health_check_id) {
    return all_are_pairs(as_read, health_check_id);
}

void zone_find_check(const struct blob *as_read, char ret_id[ZONE_CHECK_ID_SIZE]) {
    struct zone_records *records = NULL;
    char id[ZONE_CHECK_ID_SIZE] = "";
    if (zone_records_from_blob(as_read, &records, NULL) == ERROR_OK) {
        for (uint32_t i = 0; i < records->count && id[0] == '\0'; i++) {
            (void)TEXT_COPY(id, records->items[i].health_check_id);
        }
        zone_records_destroy(records);
    }
    (void)text_copy(ret_id, ZONE_CHECK_ID_SIZE, zone_pairs_follow(as_read, id) ? id : "");
}
