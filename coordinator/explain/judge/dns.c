/* Says why DNS wouldn't follow a move, and describes the name servers' answers (see dns.h). */
#include "explain/dns.h"

#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/group.h"
#include "explain/preview.h"
#include "explain/shown_text.h"
#include "explain/strayed.h"
#include "explain/words.h"

const struct set_check *dns_find_failing_check(const struct facts *facts, uint32_t service,
                                               uint32_t region) {
    const struct set_checks *checks = dns_find_facts(facts, service).checks;
    bool fails =
        checks != NULL && readings_set_check_fails(facts->readings, facts->state, service, region);
    return fails ? &checks->regions[region] : NULL;
}

uint64_t dns_seen_ttl_ms(const struct facts *facts, uint32_t service) {
    const struct dns_facts dns = dns_find_facts(facts, service);
    uint64_t ttl_ms = UINT64_C(1000) * dns.ttl_s;
    uint64_t own_ms =
        ttl_ms != 0 ? ttl_ms : spec_longest_ttl_ms(&facts->state->spec.services[service]);
    return dns.way.ttl_s == 0 ? ttl_ms : own_ms + UINT64_C(1000) * dns.way.ttl_s;
}

bool dns_server_dies_with(const struct spec *spec, const struct spec_zone *zone, uint32_t lost) {
    uint32_t region = spec_find_region(spec, zone->server_region);
    if (region == NONE_INDEX || lost >= spec->region_count) {
        return false;
    }
    const char *risk_group = spec->regions[region].risk_group;
    return region == lost ||
           (risk_group[0] != '\0' && text_equal(risk_group, spec->regions[lost].risk_group));
}

json_t *dns_describe_answers(const struct facts *facts, uint32_t service) {
    const struct dns_answers answers = dns_find_facts(facts, service).answers;
    const struct state *state = facts->state;
    switch (answers.result) {
    case ANSWERS_OFF:
        return NULL;
    case ANSWERS_NOT_YET:
        return document_text("not verified yet");
    case ANSWERS_RIGHT:
        return document_text(TEXT_OF(facts, service, answers.words));
    case ANSWERS_ELSEWHERE:
        return document_format("%s, but %s is active", TEXT_OF(facts, service, answers.words),
                               region_name(state, state->services[service].active));
    default:
        return document_format("not verified: %s", TEXT_OF(facts, service, answers.words));
    }
}

json_t *dns_document_answers(const struct facts *facts, uint32_t service) {
    static const char *const words[] = {[ANSWERS_RIGHT] = "right",
                                        [ANSWERS_PRIVATE] = "not-verified",
                                        [ANSWERS_NOT_YET] = "pending",
                                        [ANSWERS_UNVERIFIED] = "not-verified",
                                        [ANSWERS_ELSEWHERE] = "elsewhere"};
    const struct dns_answers answers = dns_find_facts(facts, service).answers;
    if (answers.result == ANSWERS_OFF) {
        return NULL;
    }
    json_t *object = json_object();
    document_set(object, "result", document_text(words[answers.result]));
    document_set(object, "text", dns_describe_answers(facts, service));
    document_set(object, "age_ms",
                 answers.asked_ms == 0 ? NULL : document_number(facts->now_ms - answers.asked_ms));
    return object;
}

bool dns_find_name_findings(const struct facts *facts, uint32_t service,
                            struct name_findings *ret) {
    const struct spec *spec = &facts->state->spec;
    ret->count = ret->left_out = 0;
    for (uint32_t i = 0; i < spec->services[service].record_count; i++) {
        spec_judge_record(spec, service, i, ret);
    }
    return facts->for_http ||
           readings_add_name_findings(facts->readings, facts->state, service, ret);
}

static void append_name_warnings(const struct facts *facts, uint32_t service, json_t *warnings) {
    struct name_findings findings;
    bool is_complete = dns_find_name_findings(facts, service, &findings);
    for (uint32_t i = 0; i < findings.count; i++) {
        document_append(warnings, document_format("%s.", findings.items[i].words));
    }
    if (findings.left_out > 0) {
        document_append(warnings, document_format(DNS_MORE_FINDINGS ".", findings.left_out));
    }
    if (!is_complete) {
        document_append(
            warnings,
            document_format("The zone's other records couldn't be checked now. Afterwards: %s",
                            ADVICE(ready, facts->state->services[service].name)));
    }
}

void dns_append_warnings(const struct facts *facts, const struct move_preview *preview,
                         json_t *warnings) {
    const struct spec_service *spec = &facts->state->spec.services[preview->service];
    if (preview->kind == EXECUTION_ADOPT) {
        append_name_warnings(facts, preview->service, warnings);
    }
    if (preview->overrules) {
        document_append(warnings,
                        document_format("Noctua takes your word that %s serves %s, and changes no "
                                        "record and no primary. Afterwards: %s",
                                        region_name(facts->state, preview->to), spec->name,
                                        ADVICE(status, spec->name)));
    }
    struct strayed strayed;
    if (preview->kind == EXECUTION_REPAIR && strayed_find(facts, preview->service, &strayed)) {
        document_append(warnings,
                        document_format("This repair takes the users from %s to %s, but %s. Your "
                                        "other choices: %s",
                                        region_name(facts->state, strayed.region),
                                        region_name(facts->state, preview->to), strayed.why,
                                        ADVICE(explain, spec->name)));
    }
    if (!execution_kind_moves(preview->kind)) {
        return;
    }
    const struct spec_zone *unsigned_zone =
        readings_find_unsigned_zone(facts->readings, facts->state, preview->service);
    if (unsigned_zone != NULL) {
        document_append(warnings, document_format(DNS_UNSIGNED ".", unsigned_zone->id));
    }
    const struct set_check *check = dns_find_failing_check(facts, preview->service, preview->to);
    if (check != NULL) {
        document_append(warnings,
                        document_format("Route 53 sends no users to %s while another region's "
                                        "record set is healthy. %s.",
                                        region_name(facts->state, preview->to),
                                        TEXT_OF(facts, preview->service, check->words)));
    }
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        struct target_facts target = facts_read_target(facts, preview->service, spec->zones[z].id);
        if (zone_is_unchangeable(&target)) {
            char effect[REASON_SIZE] = "The latch moves the users, and the records follow later.";
            enum latch_use use =
                readings_judge_latch(facts->readings, facts->state, preview->service, preview->to);
            if (use != LATCH_MOVES_USERS) {
                (void)snprintf(
                    effect, sizeof effect,
                    "The service moves, but users who come by DNS stay behind%s until %s "
                    "takes the change%s.",
                    spec->policy.lease_ms > 0 || spec->before_switch[0] != '\0'
                        ? ", without service,"
                        : "",
                    target_kinds[spec_zone_kind(&spec->zones[z])].provider,
                    use == LATCH_FAULTY ? ", or the faulty latch works again" : "");
            }
            document_append(
                warnings, document_format("The records in zone %s can't be changed now (%s). %s",
                                          spec->zones[z].id,
                                          TEXT_OF(facts, preview->service, target.words), effect));
        }
    }
}
