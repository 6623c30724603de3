/* Checks the names to which a service's aliases and CNAMEs point in each region: first against the
 * record sets that were read from the zone (the "listing"), and then against a resolver's answers
 * (driver/zone_survey.h). The resolver's answers also show whether the domain is really delegated
 * to this zone. */
#include "survey.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "config/alias_zone.h"

/* --- checks against the record sets that were read from the zone --- */

/* Returns true, after adding a warning, if Route 53 would refuse to point the alias record to its
 * target in `region`. */
static bool judge_alias(const struct survey *survey, const struct spec_record *record,
                        uint32_t region) {
    const struct zone_listing *listing = survey->listing;
    const struct spec_record_value *value = &record->value[region];
    const char *zone = survey_service(survey)->zones[survey->zone].id;
    const char *region_name = survey->spec->regions[region].name;
    const struct zone_set *current = zone_listing_find(listing, record->name, record->type);
    /* For a record without a routing policy, a move changes the alias's target but keeps the
     * setting EvaluateTargetHealth. Route 53 forbids that setting on an alias to CloudFront, so it
     * would refuse a move to such a target. */
    if (alias_target_kind(value->text) == ALIAS_TARGET_CLOUDFRONT && current != NULL &&
        record->routing == ROUTING_SIMPLE && current->evaluates_target) {
        name_findings_add(survey->findings, NAME_REFUSED,
                          "%.80s %s has EvaluateTargetHealth, with which Route 53 would refuse the "
                          "alias to CloudFront for %s: turn that setting off",
                          record->name, record->type, region_name);
        return true;
    }
    if (!text_equal(value->zone_id, zone) || survey->apex->name[0] == '\0') {
        return false;
    }
    const char *owner = zone_listing_owner(listing, value->text);
    bool is_missing = owner == NULL || zone_listing_find(listing, owner, record->type) == NULL;
    if (name_is_within(value->text, survey->apex->name) && !(is_missing && listing->is_whole)) {
        return false;
    }
    name_findings_add(survey->findings, NAME_REFUSED,
                      "%.80s: Route 53 would refuse the alias for %s, because zone %s has no %s "
                      "record %.80s: create that record, or correct the spec",
                      record->name, region_name, zone, record->type, value->text);
    return true;
}

static void add_question(struct zone_questions *questions, uint32_t record, uint32_t region,
                         const char *name, const char *type) {
    if (questions->count < ZONE_QUESTION_MAX) {
        struct zone_question *question = &questions->items[questions->count];
        *question = (struct zone_question){
            .record = record, .region = region, .wants_ipv6 = text_equal(type, "AAAA")};
        questions->count += TEXT_COPY(question->name, name);
    }
}

static void judge_destination(const struct survey *survey, uint32_t index, uint32_t region,
                              struct zone_questions *questions) {
    const struct spec_service *service = survey_service(survey);
    const struct spec_record *record = &service->records[index];
    const char *target = record->value[region].text;
    const char *region_name = survey->spec->regions[region].name;
    if (record->kind == RECORD_ALIAS && judge_alias(survey, record, region)) {
        return;
    }
    struct survey_end end = survey_follow(survey, target, record->type);
    struct survey_end home = survey_follow(survey, record->value[service->home].text, record->type);
    if (end.kind == END_MOVED && text_equal(end.text, record->name)) {
        name_findings_add(survey->findings, NAME_REFUSED,
                          "%.80s leads back to itself in %s, through %.80s: give that name a "
                          "record of its own, which leads to the region",
                          record->name, region_name, target);
    } else if (end.kind == END_NOTHING && !survey->apex->is_private) {
        /* The record points to a name for which this zone has no address. Warn only if the zone
         * isn't private. With a private zone, another private zone can hold the name even though
         * this zone has no delegation to it. */
        name_findings_add(survey->findings, NAME_LEADS_NOWHERE,
                          "%.80s leads nowhere in %s, because the zone has no address for %.80s: "
                          "create that record, or correct the spec",
                          record->name, region_name, end.text);
    } else if (region != service->home && name_values_are_same(end.text, home.text)) {
        name_findings_add(survey->findings, NAME_NO_EFFECT,
                          "%.80s leads to %.*s in both %s and %s, so a move changes nothing: "
                          "correct the record %.80s",
                          record->name, (int)strcspn(end.text, "\n"), end.text,
                          survey->spec->regions[service->home].name, region_name, target);
    } else if (end.kind == END_OUTSIDE) {
        add_question(questions, index, region, end.text, record->type);
    }
}

void survey_destinations(const struct survey *survey, struct zone_questions *questions) {
    const struct spec_service *service = survey_service(survey);
    for (uint32_t i = 0; i < service->record_count; i++) {
        if (service->records[i].zone != survey->zone || service->records[i].kind == RECORD_VALUES) {
            continue;
        }
        /* If the spec alone shows a mistake in this record, the check of the spec already reports
         * it. Skip the record, so that the mistake isn't reported twice. */
        struct name_findings of_spec = {.count = 0};
        spec_judge_record(survey->spec, survey->service, i, &of_spec);
        for (uint32_t r = 0; r < survey->spec->region_count && of_spec.count == 0; r++) {
            if (spec_may_serve(survey->spec, survey->service, r)) {
                judge_destination(survey, i, r, questions);
            }
        }
    }
}

/* --- checks against a resolver's answers --- */

/* Given a name that the node's resolver can't find, returns whether users can't find it either.
 * That is true for the name of an AWS endpoint, because AWS publishes those names to everybody. Any
 * other name may exist only in the users' network. Such a name counts as missing only if the zone
 * is public, and the resolver does find the same record's target for another region. */
static bool is_missing_for_users(const struct zone_apex *apex,
                                 const struct zone_questions *questions,
                                 const struct zone_question *question) {
    bool knows_another = false;
    for (uint32_t i = 0; i < questions->count; i++) {
        const struct zone_question *other = &questions->items[i];
        knows_another |= other->record == question->record &&
                         (other->wanted == ZONE_PRESENT || other->other == ZONE_PRESENT);
    }
    return alias_target_kind(question->name) != ALIAS_TARGET_OTHER ||
           (knows_another && apex->name[0] != '\0' && !apex->is_private);
}

/* Whether the DNS look-up `question` is for an AAAA alias whose targets have no IPv6 address in any
 * region, while the spec also has an A record of the same name. Tools such as external-dns create
 * such aliases. They do no harm, because all users then connect over IPv4. */
static bool is_unused_ipv6(const struct spec_service *service,
                           const struct zone_questions *questions,
                           const struct zone_question *question) {
    uint32_t without_ipv6 = 0;
    for (uint32_t i = 0; i < questions->count; i++) {
        const struct zone_question *other = &questions->items[i];
        without_ipv6 += other->record == question->record && other->wanted != ZONE_PRESENT;
    }
    bool has_ipv4 = false;
    for (uint32_t i = 0; i < service->record_count; i++) {
        has_ipv4 |= text_equal(service->records[i].name, service->records[question->record].name) &&
                    text_equal(service->records[i].type, "A");
    }
    return question->wants_ipv6 && has_ipv4 && without_ipv6 > service->target_count;
}

/* Whether the name servers that the resolver reported for the domain seem to be a company's
 * internal servers (split-horizon DNS). Such an answer doesn't show which zone the users' resolvers
 * ask. */
static bool is_internal_view(const struct zone_questions *questions) {
    static const char *const private_domains[] = {"corp", "internal", "lan", "local"};
    char server[DNS_NAME_SIZE];
    (void)snprintf(server, sizeof server, "%.*s", (int)strcspn(questions->servers, "\n"),
                   questions->servers);
    bool is_internal = strchr(server, '.') == NULL || (strchr(questions->domain, '.') != NULL &&
                                                       name_is_within(server, questions->domain));
    for (size_t i = 0; i < ARRAY_LENGTH(private_domains); i++) {
        is_internal |= name_is_within(server, private_domains[i]);
    }
    return is_internal;
}

static bool share_a_line(const char *a, const char *b) {
    for (const char *x = a; *x != '\0'; x += *x == '\n') {
        size_t length = strcspn(x, "\n");
        for (const char *y = b; *y != '\0'; y += *y == '\n') {
            size_t other = strcspn(y, "\n");
            if (other == length && memcmp(x, y, length) == 0) {
                return true;
            }
            y += other;
        }
        x += length;
    }
    return false;
}

void zone_judge_answers(const struct spec *spec, uint32_t service, uint32_t zone,
                        const struct zone_apex *apex, const struct zone_questions *questions,
                        struct name_findings *findings) {
    for (uint32_t i = 0; i < questions->count; i++) {
        const struct zone_question *question = &questions->items[i];
        const struct spec_record *record = &spec->services[service].records[question->record];
        const char *region = spec->regions[question->region].name;
        if (question->other == ZONE_PRESENT && record->kind == RECORD_ALIAS &&
            !is_unused_ipv6(&spec->services[service], questions, question)) {
            name_findings_add(findings, NAME_LEADS_NOWHERE,
                              "%.80s %s leads nowhere in %s, because %.100s has no %s address: "
                              "give the target one, or delete this type from the zone and the spec",
                              record->name, record->type, region, question->name,
                              question->wants_ipv6 ? "IPv6" : "IPv4");
        } else if (question->other == ZONE_ABSENT &&
                   is_missing_for_users(apex, questions, question)) {
            name_findings_add(findings, NAME_LEADS_NOWHERE,
                              "%.80s leads nowhere in %s, because %.100s doesn't resolve: write "
                              "the target's present name",
                              record->name, region, question->name);
        }
    }
    if (questions->servers[0] != '\0' && !share_a_line(questions->servers, apex->servers) &&
        !is_internal_view(questions)) {
        name_findings_add(findings, NAME_NO_EFFECT,
                          "resolvers ask %.*s for %.80s, and no name server of zone %s, so a move "
                          "reaches no user: delegate the domain to this zone, or write the zone "
                          "in force in `zone`",
                          (int)strcspn(questions->servers, "\n"), questions->servers, apex->name,
                          spec->services[service].zones[zone].id);
    }
}
