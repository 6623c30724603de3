/* Judges a try by what only the leader has read, and describes the tries' results (see
 * explain/tries.h). */
#include "explain/tries.h"

#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/tries.h"
#include "explain/copies.h"
#include "explain/dns.h"
#include "explain/group.h"
#include "explain/open_facts.h"
#include "explain/words.h"

enum dns_use tries_judge_dns(const struct facts *facts, uint32_t service, uint32_t region,
                             char why[CONCERN_TEXT_SIZE]) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    const char *name = region_name(facts->state, region);
    enum dns_use use = DNS_LEADS_HOME;
    const char *doubt = "";
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        struct target_facts zone = facts_read_target(facts, service, spec->zones[z].id);
        if (zone.points_to != NULL && text_equal(zone.points_to, name)) {
            concern_say(why, "DNS records send users to %s", name);
            return DNS_LEADS_THERE;
        }
        if (zone.result == TARGET_NOT_READ) {
            use = DNS_IS_UNREAD;
            doubt = "the DNS records haven't been read yet";
        } else if (zone.result != TARGET_RIGHT && zone.result != TARGET_IMMOVABLE &&
                   use != DNS_IS_UNREAD) {
            use = DNS_IS_IN_DOUBT;
            doubt = "the DNS records can't be read, or somebody has changed them";
        }
    }
    /* The name servers also show where a health check or the latch sends the users. */
    enum answers_result answers = dns_find_facts(facts, service).answers.result;
    if (use == DNS_LEADS_HOME && answers == ANSWERS_NOT_YET) {
        concern_say(why, "the name servers haven't answered yet");
        return DNS_IS_UNREAD;
    }
    if (use == DNS_LEADS_HOME && answers == ANSWERS_ELSEWHERE) {
        concern_say(why, "the name servers send users to a region that isn't active");
        return DNS_LEADS_THERE;
    }
    concern_say(why, "%s", doubt);
    return use;
}

/* Whether a move's size follows the active region's copies, and those aren't recorded yet. */
static bool lacks_peak(const struct facts *facts, uint32_t service, uint32_t capacity) {
    const struct service *s = &facts->state->services[service];
    return facts->state->spec.services[service].capacity[capacity].replicas == 0 &&
           s->peaks[capacity] == 0 &&
           facts_read_copies(facts, service, capacity, s->active).ready > 0;
}

/* Returns true if the capacity's last reading forbids the try, and then writes why. */
static bool say_capacity_obstacle(const struct facts *facts, uint32_t service, uint32_t capacity,
                                  uint32_t region, char why[CONCERN_TEXT_SIZE]) {
    const struct spec_service *of_service = &facts->state->spec.services[service];
    const struct spec_capacity *spec = &of_service->capacity[capacity];
    const char *name = region_name(facts->state, region);
    struct copies_facts copies = facts_read_copies(facts, service, capacity, region);
    if (!spec->has_standby) {
        return false;
    }
    bool is_outdated = copies.known && copies.epoch < facts->state->services[service].epoch &&
                       facts->state->services[service].execution.kind == EXECUTION_STANDBY;
    if (copies.read_ms == 0 || (is_outdated && copies.asked > spec->standby)) {
        concern_say(why, "the size of %s in %s hasn't been read yet. Try again in a moment",
                    spec->name, name);
    } else if (!copies.known) {
        concern_say(why, "the size of %s in %s can't be read: %s", spec->name, name, copies.words);
    } else if (copies.least > spec->standby) {
        concern_say(why,
                    "%s is scaled to %" PRIu32 " in %s, and the try would lower it to %" PRIu32
                    ". If those copies aren't needed: %s",
                    spec->name, copies.least, name, spec->standby,
                    ADVICE(standby, of_service->name, name));
    } else if (copies.asked > spec->standby &&
               copies.asked >= capacity_wanted(facts->state, service, capacity)) {
        concern_say(why,
                    "an autoscaler still runs %" PRIu32 " copies of %s in %s, so none would start",
                    copies.asked, spec->name, name);
    } else if (lacks_peak(facts, service, capacity)) {
        concern_say(
            why,
            "Noctua hasn't counted the active region's copies of %s yet. Try again in a moment",
            spec->name);
    }
    return why[0] != '\0';
}

bool tries_say_unasked_workers(const struct facts *facts, uint32_t service, uint32_t region,
                               char why[CONCERN_TEXT_SIZE]) {
    const struct spec_service *of_service = &facts->state->spec.services[service];
    for (uint32_t c = 0; c < of_service->capacity_count; c++) {
        const struct spec_capacity *spec = &of_service->capacity[c];
        if (spec->has_standby && spec->standby == 0 && spec->tried == TRIED_UNLESS_WORKERS &&
            facts_read_copies(facts, service, c, region).are_workers) {
            concern_say(why,
                        "%s takes no requests, so its copies may take jobs from the active region. "
                        "Write `try: false` in that capacity, or `try: true` if that does no harm",
                        spec->name);
            return true;
        }
    }
    return false;
}

bool tries_say_obstacle(const struct facts *facts, const struct move_preview *preview,
                        char why[CONCERN_TEXT_SIZE]) {
    uint32_t service = preview->service;
    why[0] = '\0';
    if (preview->kind == EXECUTION_STANDBY) {
        return tries_judge_dns(facts, service, preview->to, why) == DNS_LEADS_THERE;
    }
    if (preview->kind != EXECUTION_TRY) {
        return false;
    }
    const char *obstacle = tries_obstacle(facts->state, service, preview->to);
    if (obstacle != NULL) {
        concern_say(why, "%s", obstacle);
        return true;
    }
    for (uint32_t c = 0; c < facts->state->spec.services[service].capacity_count; c++) {
        if (say_capacity_obstacle(facts, service, c, preview->to, why)) {
            return true;
        }
    }
    return tries_say_unasked_workers(facts, service, preview->to, why) ||
           tries_judge_dns(facts, service, preview->to, why) != DNS_LEADS_HOME;
}

void tries_say_missing_keys(const struct spec_service *spec, char why[CONCERN_TEXT_SIZE]) {
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        if (spec->capacity[c].tried != TRIED_NEVER && !spec->capacity[c].has_standby) {
            concern_say(why,
                        "the capacity %s doesn't say to how many copies a try lowers it again: "
                        "write `standby`, or `try: false`",
                        spec->capacity[c].name);
            return;
        }
    }
    concern_say(why, "%s has no `capacity` that a try could raise", spec->name);
}

void tries_say_record(const struct facts *facts, const struct try_record *record,
                      char text[CONCERN_TEXT_SIZE]) {
    char at[CLOCK_TEXT_SIZE];
    (void)clock_format_utc(record->wall_ms, at);
    if (record->is_of_move) {
        concern_say(text, "a move started all copies in %s on %.10s", record->region, at);
    } else if (record->has_failed) {
        /* The detail may quote the platform, and the HTTP port shows only Noctua's own words. */
        concern_say(text, "the try of %s failed on %.10s%s%s", record->region, at,
                    facts->for_http ? "" : ": ", facts->for_http ? "" : record->detail);
        if (text_ends_with(record->detail, " ready")) {
            concern_say(text, " (see the platform's events)");
        }
    } else if (record->start_ms == 0) {
        concern_say(text, "the try of %s passed on %.10s, but no copy had to start", record->region,
                    at);
    } else {
        concern_say(text, "the try of %s passed on %.10s, with %" PRIu32 " %s in %s",
                    record->region, at, record->copies, record->copies == 1 ? "copy" : "copies",
                    DURATION_OF(record->took_ms));
    }
}

json_t *document_tries(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    json_t *rows = json_array();
    for (uint32_t i = 0; i < s->try_count; i++) {
        const struct try_record *record = &s->tries[i];
        char text[CONCERN_TEXT_SIZE] = "";
        json_t *row = json_object();
        tries_say_record(facts, record, text);
        document_set(row, "region", document_text(record->region));
        document_set(row, "epoch", document_number(record->epoch));
        document_set(row, "result",
                     document_text(record->is_of_move   ? "moved"
                                   : record->has_failed ? "failed"
                                                        : "passed"));
        document_set(row, "at", document_time(record->wall_ms));
        document_set(row, "took_ms", document_nonzero(record->took_ms));
        document_set(row, "text", document_text(text));
        document_append(rows, row);
    }
    return rows;
}

void tries_say_lowering(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    const struct execution *last = &s->execution;
    const char *obstacle = tries_lowering_obstacle(facts->state, service);
    concern_say(text, "%s is still raised for a try", s->lowering.region);
    if (last->is_of_try && execution_is_open(last)) {
        return;
    }
    if (obstacle != NULL) {
        concern_say(text, ", and isn't lowered while %s", obstacle);
        return;
    }
    for (uint32_t i = 0; last->kind == EXECUTION_STANDBY && i < last->step_count; i++) {
        if (last->steps[i].phase != STEP_DONE) {
            concern_say(text, ". Noctua keeps trying to lower it: %s",
                        DETAIL_OF(facts, service, &last->steps[i]));
            return;
        }
    }
}

json_t *document_owed_lowering(const struct facts *facts, uint32_t service) {
    char text[CONCERN_TEXT_SIZE] = "";
    if (facts->state->services[service].lowering.region[0] == '\0') {
        return NULL;
    }
    tries_say_lowering(facts, service, text);
    return document_text(text);
}
