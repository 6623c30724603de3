/* Warns of record sets that the spec omits and that a move would leave pointing to the old region,
 * and of health checks with which the DNS provider would move users without Noctua
 * (driver/zone_survey.h). */
#include "survey.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

/* Returns the record in the spec of `service` that has this set's name and type, and belongs to the
 * zone that is being checked. Returns NULL if there is none. `service` needn't be the service that
 * is being checked. */
static const struct spec_record *find_record(const struct survey *survey,
                                             const struct spec_service *service,
                                             const struct zone_set *set) {
    const char *zone = survey_service(survey)->zones[survey->zone].id;
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        if (text_equal(record->name, set->name) && text_equal(record->type, set->type) &&
            text_equal(service->zones[record->zone].id, zone)) {
            return record;
        }
    }
    return NULL;
}

static bool is_in_spec(const struct survey *survey, const struct zone_set *set) {
    for (uint32_t s = 0; s < survey->spec->service_count; s++) {
        if (find_record(survey, &survey->spec->services[s], set) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns true if the record is in the zone that is being checked, and is of a type that directs
 * users to the service. */
static bool directs_users(const struct survey *survey, const struct spec_record *record) {
    return record->zone == survey->zone && spec_record_directs_users(record);
}

static bool is_of_type(const struct zone_set *set, const char *one, const char *other) {
    return text_equal(set->type, one) || text_equal(set->type, other);
}

/* Copies the word with the zero-based index `number` from a record value such as "1 . alpn=h2". A
 * trailing dot is removed from the word. */
static void copy_word(const char *value, unsigned number, char word[DNS_NAME_SIZE]) {
    for (; number > 0; number--) {
        value += strcspn(value, " \n");
        value += strspn(value, " ");
    }
    size_t length = strcspn(value, " \n");
    length -= length > 0 && value[length - 1] == '.';
    (void)snprintf(word, DNS_NAME_SIZE, "%.*s", (int)length, value);
}

static const char *next_line(const char *line) {
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

/* Returns the name of the region for which a record of the service has the value `value`, or
 * NULL. */
static const char *find_region_with(const struct survey *survey, const char *value) {
    const struct spec_service *service = survey_service(survey);
    for (uint32_t i = 0; i < service->record_count && value[0] != '\0'; i++) {
        for (uint32_t r = 0; r < survey->spec->region_count; r++) {
            if (name_values_are_same(service->records[i].value[r].text, value)) {
                return survey->spec->regions[r].name;
            }
        }
    }
    return NULL;
}

/* If the DNS name always leads to the same region of the service, regardless of moves, returns that
 * region's name. Returns NULL if the DNS name follows the moves, or leads to none of the service's
 * regions. */
static const char *find_region_behind(const struct survey *survey, const char *name,
                                      const char *type) {
    struct survey_end end = survey_follow(survey, name, type);
    const char *region = find_region_with(survey, name);
    return end.kind == END_MOVED ? NULL
           : region != NULL      ? region
                                 : find_region_with(survey, end.text);
}

/* --- record sets that a move leaves behind --- */

/* Warns of an A or AAAA set that the spec omits, although the spec moves the other address type of
 * the same name. There is no warning if the set is an alias to a name that Noctua moves, because
 * the set then follows each move. */
static void judge_other_family(const struct survey *survey, const struct zone_set *set) {
    if (set->is_alias && survey_follow(survey, set->values, set->type).kind == END_MOVED) {
        return;
    }
    name_findings_add(survey->findings, NAME_LEFT_BEHIND,
                      "%.80s %s isn't in the spec, so users with %s keep going to %.*s after a "
                      "move: write `types: [A, AAAA]`, or delete the record",
                      set->name, set->type, text_equal(set->type, "A") ? "IPv4" : "IPv6",
                      (int)strcspn(set->values, "\n"), set->values);
}

/* Warns if an HTTPS or SVCB set has a target or address hints that wouldn't follow a move. The
 * set's values have the form "PRIORITY TARGET PARAMETERS", and the target "." means the set's own
 * name (RFC 9460). An SVCB set often points to an unrelated system, so its target causes a warning
 * only if it leads to a region of the service. */
static void judge_binding(const struct survey *survey, const struct zone_set *set) {
    static const char *const hints[] = {"ipv4hint=", "ipv6hint=", " key4=", " key6="};
    for (const char *line = set->values; *line != '\0'; line = next_line(line)) {
        char target[DNS_NAME_SIZE];
        copy_word(line, set->is_alias ? 0 : 1, target);
        if (target[0] == '\0' || survey_follow(survey, target, set->type).kind == END_MOVED) {
            continue;
        }
        if (text_equal(set->type, "HTTPS") ||
            find_region_behind(survey, target, set->type) != NULL) {
            name_findings_add(survey->findings, NAME_LEFT_BEHIND,
                              "%.80s %s keeps sending clients to %.80s after a move, and Noctua "
                              "can't move it: give it a target that moves, or delete the record",
                              set->name, set->type, target);
        }
        return;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(hints); i++) {
        if (strstr(set->values, hints[i]) != NULL) {
            name_findings_add(survey->findings, NAME_LEFT_BEHIND,
                              "%.80s %s has address hints, which browsers may still use after a "
                              "move: take ipv4hint and ipv6hint out",
                              set->name, set->type);
        }
    }
}

/* Warns if all targets of an SRV set lead to one fixed region of the service. The set's values have
 * the form "PRIORITY WEIGHT PORT TARGET". There is no warning if a target leads to none of the
 * service's regions, because such targets are often unrelated systems such as mail servers. Nor is
 * there a warning if the targets are in several regions, because clients can then fail over by
 * themselves. */
static void judge_locator(const struct survey *survey, const struct zone_set *set) {
    const char *region = NULL;
    for (const char *line = set->values; *line != '\0'; line = next_line(line)) {
        char target[DNS_NAME_SIZE];
        copy_word(line, 3, target);
        const char *found = find_region_behind(survey, target, set->type);
        if (found == NULL || (region != NULL && found != region)) {
            return;
        }
        region = found;
    }
    if (region != NULL) {
        name_findings_add(survey->findings, NAME_LEFT_BEHIND,
                          "%.80s SRV keeps sending clients to %s after a move, and Noctua can't "
                          "move it: give it a target that moves",
                          set->name, region);
    }
}

/* Warns if the record set always leads to one region, although its name differs only by the prefix
 * "www." from `moved`, a DNS name that the service moves. Other names in the zone aren't checked,
 * because they usually point to one region on purpose, like the names that health checks probe. */
static void judge_twin(const struct survey *survey, const struct zone_set *set, const char *moved) {
    const char *region = set->is_alias || text_equal(set->type, "CNAME")
                             ? find_region_behind(survey, set->values, set->type)
                             : find_region_with(survey, set->values);
    if (region != NULL && set->identifier[0] == '\0' && !text_equal(set->values, moved)) {
        name_findings_add(survey->findings, NAME_LEFT_BEHIND,
                          "%.80s %s isn't in the spec, and keeps leading to %s after a move: add "
                          "it to `records`, or point it to %.80s",
                          set->name, set->type, region, moved);
    }
}

static bool is_www_of(const char *name, const char *other) {
    return text_starts_with(name, "www.") && text_equal(name + strlen("www."), other);
}

/* Returns the name without its leading labels for a port or protocol. For example,
 * "_8443._https.NAME" gives "NAME". */
static const char *without_prefixes(const char *name) {
    while (name[0] == '_' && strchr(name, '.') != NULL) {
        name = strchr(name, '.') + 1;
    }
    return name;
}

/* Checks whether `set`, which no service of the spec moves, ought to move together with `record`.
 * `has_moved_name` is true if the service moves a record with the same name as `set`. */
static void judge_unmoved_set(const struct survey *survey, const struct zone_set *set,
                              const struct spec_record *record, bool has_moved_name) {
    const char *moved = record->name;
    bool has_addresses = is_of_type(set, "A", "AAAA");
    if (text_equal(without_prefixes(set->name), moved)) {
        if (has_addresses && has_moved_name && record->kind != RECORD_CNAME) {
            judge_other_family(survey, set);
        } else if (is_of_type(set, "HTTPS", "SVCB")) {
            judge_binding(survey, set);
        } else if (text_equal(set->type, "SRV")) {
            judge_locator(survey, set);
        }
    } else if (!has_moved_name && (has_addresses || text_equal(set->type, "CNAME")) &&
               (is_www_of(set->name, moved) || is_www_of(moved, set->name))) {
        judge_twin(survey, set, moved);
    }
}

static bool is_moved_name(const struct survey *survey, const char *name) {
    const struct spec_service *service = survey_service(survey);
    for (uint32_t i = 0; i < service->record_count; i++) {
        if (directs_users(survey, &service->records[i]) &&
            text_equal(service->records[i].name, name)) {
            return true;
        }
    }
    return false;
}

static bool is_set_of_a_region(const struct spec_record *record, const struct zone_set *set) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        if (text_equal(record->value[r].set_identifier, set->identifier)) {
            return true;
        }
    }
    return false;
}

/* --- moves that the provider makes by itself --- */

/* Returns a phrase for the warning that Route 53 may move users by itself, and thus too early. The
 * phrase names something that the spec requires to happen before users are moved, such as "before
 * the database has moved". Returns NULL if the spec requires nothing. */
static const char *find_what_comes_first(const struct spec_service *service) {
    return service->mode != MODE_AUTO          ? "before a person has decided"
           : spec_promotes(&service->mongo)    ? "before the database has moved"
           : service->capacity_count > 0       ? "before capacity is raised"
           : service->before_switch[0] != '\0' ? "before `before_switch` has run"
           : service->policy.lease_ms > 0      ? "before the lease has moved"
                                               : NULL;
}

/* Whether another set with this set's name and type leads somewhere else. */
static bool has_alternative(const struct zone_listing *listing, const struct zone_set *set) {
    for (uint32_t i = 0; i < listing->count; i++) {
        const struct zone_set *other = &listing->sets[i];
        if (text_equal(other->name, set->name) && text_equal(other->type, set->type) &&
            !name_values_are_same(other->values, set->values)) {
            return true;
        }
    }
    return false;
}

/* Warns if a health check or EvaluateTargetHealth lets Route 53 move users without Noctua, from
 * this record set to another set of the same name and type. The other set may have weight 0,
 * because Route 53 answers with such sets while all others are unhealthy. If the service has a
 * latch (an S3 object through which Noctua controls a Route 53 health check), the set's health
 * check is assumed to be the latch's, and causes no warning. The periodic readings of the latch
 * verify that assumption. */
static void judge_health(const struct survey *survey, const struct zone_set *set) {
    const struct spec_service *service = survey_service(survey);
    bool has_other_check = set->has_check && !spec_has_latch(service);
    if ((!set->evaluates_target && !has_other_check) || !has_alternative(survey->listing, set)) {
        return;
    }
    const char *cause = set->evaluates_target ? "EvaluateTargetHealth" : "a health check";
    const char *first = find_what_comes_first(service);
    if (first == NULL) {
        name_findings_add(survey->findings, NAME_MOVES_ITSELF,
                          "%.80s %s has %s, so Route 53 moves users by itself, also during a veto",
                          set->name, set->type, cause);
        return;
    }
    name_findings_add(survey->findings, NAME_MOVES_EARLY,
                      "%.80s %s has %s, so Route 53 moves users by itself, %s: %s", set->name,
                      set->type, cause, first,
                      set->evaluates_target
                          ? "turn that setting off"
                          : "use a simple record, a `latch`, or weighted sets without checks");
}

/* --- the survey --- */

static void judge_set(const struct survey *survey, const struct zone_set *set) {
    const struct spec_service *service = survey_service(survey);
    const struct spec_record *record = find_record(survey, service, set);
    if (record == NULL) {
        bool has_moved_name = is_moved_name(survey, set->name);
        bool is_unmoved = !is_in_spec(survey, set);
        for (uint32_t i = 0; i < service->record_count && is_unmoved; i++) {
            if (directs_users(survey, &service->records[i])) {
                judge_unmoved_set(survey, set, &service->records[i], has_moved_name);
            }
        }
    } else if (record->routing == ROUTING_WEIGHTED && !is_set_of_a_region(record, set)) {
        if (!set->has_zero_weight) {
            name_findings_add(survey->findings, NAME_LEFT_BEHIND,
                              "%.80s %s has weighted sets that aren't in the spec, and set %.60s "
                              "keeps its share of the traffic after a move: give it weight 0",
                              set->name, set->type, set->identifier);
        }
    } else if (directs_users(survey, record)) {
        judge_health(survey, set);
    }
}

static void judge_delegations(const struct survey *survey) {
    const struct spec_service *service = survey_service(survey);
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        const struct zone_set *delegation =
            record->zone == survey->zone ? survey_find_delegation(survey, record->name) : NULL;
        if (delegation != NULL) {
            name_findings_add(survey->findings, NAME_NO_EFFECT,
                              "%.80s: the NS record of %.80s hands this name to other name "
                              "servers, so a move in zone %s reaches no user: write their "
                              "zone in `zone`",
                              record->name, delegation->name, service->zones[survey->zone].id);
        }
    }
}

static void learn_apex(const struct zone_listing *listing, struct zone_apex *apex) {
    for (uint32_t i = 0; i < listing->count; i++) {
        const struct zone_set *set = &listing->sets[i];
        if (text_equal(set->type, "SOA")) {
            const struct zone_set *servers = zone_listing_find(listing, set->name, "NS");
            (void)TEXT_COPY(apex->name, set->name);
            (void)TEXT_COPY(apex->servers, servers == NULL ? "" : servers->values);
            apex->is_private = listing->is_private;
        }
    }
}

void zone_survey(const struct zone_view *view, struct zone_apex *apex,
                 struct name_findings *findings, struct zone_questions *ret_questions) {
    const struct zone_listing *listing = view->reading->zone.listing;
    const struct survey survey = {
        &view->state->spec, view->service, view->zone, listing, apex, findings};
    char words[REASON_SIZE] = "";
    assert(listing != NULL);
    learn_apex(listing, apex);
    judge_delegations(&survey);
    if (marked_is_empty(&view->reading->obstacle)) {
        zone_describe_sets(view, words, sizeof words);
    }
    if (words[0] != '\0') {
        name_findings_add(findings, NAME_LEFT_BEHIND, "%s", words);
    }
    for (uint32_t i = 0; i < listing->count; i++) {
        judge_set(&survey, &listing->sets[i]);
    }
    memset(ret_questions, 0, sizeof *ret_questions);
    survey_destinations(&survey, ret_questions);
    if (!apex->is_private && apex->servers[0] != '\0') {
        (void)TEXT_COPY(ret_questions->domain, apex->name);
    }
}

enum zone_presence zone_find_alias(const struct zone_view *view, const struct zone_apex *apex,
                                   char ret_end[DNS_NAME_SIZE]) {
    const struct survey survey = {&view->state->spec,          view->service, view->zone,
                                  view->reading->zone.listing, apex,          NULL};
    const char *host = survey_service(&survey)->public_url.host;
    struct survey_end end = survey_follow(&survey, host, "");
    const struct zone_set *set = zone_listing_find(survey.listing, host, "A");
    if (end.kind == END_MOVED || (set != NULL && set->is_alias)) {
        (void)text_copy(ret_end, DNS_NAME_SIZE, end.kind == END_MOVED ? end.text : set->values);
        return ZONE_PRESENT;
    }
    bool may_have_aliases = view->target->spec.server[0] == '\0';
    bool is_unlisted =
        end.kind == END_OUTSIDE && !survey.listing->is_whole && name_is_within(host, apex->name);
    return may_have_aliases && is_unlisted ? ZONE_UNKNOWN : ZONE_ABSENT;
}
