/* Decides whether a standby may be tried or lowered (see readings/tries.h). */
#include "readings/tries.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/tries.h"

enum dns_use readings_judge_dns_use(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t region, char why[REASON_SIZE]) {
    const struct spec_service *spec = &state->spec.services[service];
    const char *name = region_name(state, region);
    enum dns_use use = DNS_LEADS_HOME;
    const char *doubt = "";
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        struct target_facts zone = readings_target(readings, state, service, spec->zones[z].id);
        if (zone.points_to != NULL && text_equal(zone.points_to, name)) {
            (void)snprintf(why, REASON_SIZE, "DNS records send users to %s", name);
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
    enum answers_result answers = readings_dns(readings, state, service).answers.result;
    if (use == DNS_LEADS_HOME && answers == ANSWERS_NOT_YET) {
        (void)snprintf(why, REASON_SIZE, "the name servers haven't answered yet");
        return DNS_IS_UNREAD;
    }
    if (use == DNS_LEADS_HOME && answers == ANSWERS_ELSEWHERE) {
        (void)snprintf(why, REASON_SIZE,
                       "the name servers send users to a region that isn't active");
        return DNS_LEADS_THERE;
    }
    (void)snprintf(why, REASON_SIZE, "%s", doubt);
    return use;
}

/* Whether a move's size follows the active region's copies, and those aren't recorded yet. */
static bool lacks_peak(const struct readings *readings, const struct state *state, uint32_t service,
                       uint32_t capacity) {
    const struct service *s = &state->services[service];
    return state->spec.services[service].capacity[capacity].replicas == 0 &&
           s->peaks[capacity] == 0 &&
           readings_copies(readings, state, service, capacity, s->active).ready > 0;
}

/* Returns true if the capacity's last reading forbids the try, and then writes why. */
static bool say_capacity_obstacle(const struct readings *readings, const struct state *state,
                                  uint32_t service, uint32_t capacity, uint32_t region,
                                  struct try_obstacle *ret) {
    char *why = ret->why;
    const struct spec_service *of_service = &state->spec.services[service];
    const struct spec_capacity *spec = &of_service->capacity[capacity];
    const char *name = region_name(state, region);
    struct copies_facts copies = readings_copies(readings, state, service, capacity, region);
    if (!spec->has_standby) {
        return false;
    }
    bool is_outdated = copies.known && copies.epoch < state->services[service].epoch &&
                       state->services[service].execution.kind == EXECUTION_STANDBY;
    if (copies.read_ms == 0 || (is_outdated && copies.asked > spec->standby)) {
        (void)snprintf(why, TRY_OBSTACLE_SIZE,
                       "the size of %s in %s hasn't been read yet. Try again in a moment",
                       spec->name, name);
    } else if (!copies.known) {
        (void)snprintf(why, TRY_OBSTACLE_SIZE, "the size of %s in %s can't be read: ", spec->name,
                       name);
        struct marked_text cause = marked_line(copies.words);
        ret->own_length = strlen(why) + cause.own_length;
        (void)text_append(why, TRY_OBSTACLE_SIZE, "%s", cause.whole);
    } else if (copies.least > spec->standby) {
        (void)snprintf(why, TRY_OBSTACLE_SIZE,
                       "%s is scaled to %" PRIu32 " in %s, and the try would lower it to %" PRIu32
                       ". If those copies aren't needed: %s",
                       spec->name, copies.least, name, spec->standby,
                       ADVICE(standby, of_service->name, name));
    } else if (copies.asked > spec->standby &&
               copies.asked >= capacity_wanted(state, service, capacity)) {
        (void)snprintf(why, TRY_OBSTACLE_SIZE,
                       "an autoscaler still runs %" PRIu32
                       " copies of %s in %s, so none would start",
                       copies.asked, spec->name, name);
    } else if (lacks_peak(readings, state, service, capacity)) {
        (void)snprintf(
            why, TRY_OBSTACLE_SIZE,
            "Noctua hasn't counted the active region's copies of %s yet. Try again in a moment",
            spec->name);
    }
    return why[0] != '\0';
}

bool readings_have_unasked_workers(const struct readings *readings, const struct state *state,
                                   uint32_t service, uint32_t region, char why[TRY_OBSTACLE_SIZE]) {
    const struct spec_service *of_service = &state->spec.services[service];
    for (uint32_t c = 0; c < of_service->capacity_count; c++) {
        const struct spec_capacity *spec = &of_service->capacity[c];
        if (spec->has_standby && spec->standby == 0 && spec->tried == TRIED_UNLESS_WORKERS &&
            readings_copies(readings, state, service, c, region).are_workers) {
            (void)snprintf(
                why, TRY_OBSTACLE_SIZE,
                "%s takes no requests, so its copies may take jobs from the active region. "
                "Write `try: false` in that capacity, or `try: true` if that does no harm",
                spec->name);
            return true;
        }
    }
    return false;
}

bool readings_forbid_operation(const struct readings *readings, const struct state *state,
                               uint32_t service, enum execution_kind kind, uint32_t region,
                               struct try_obstacle *ret) {
    /* All words are Noctua's own, unless a capacity's reading is quoted. */
    *ret = (struct try_obstacle){.own_length = TRY_OBSTACLE_SIZE};
    char *why = ret->why;
    if (kind == EXECUTION_STANDBY) {
        return readings_judge_dns_use(readings, state, service, region, why) == DNS_LEADS_THERE;
    }
    if (kind != EXECUTION_TRY) {
        return false;
    }
    const char *obstacle = tries_obstacle(state, service, region);
    if (obstacle != NULL) {
        (void)snprintf(why, TRY_OBSTACLE_SIZE, "%s", obstacle);
        return true;
    }
    for (uint32_t c = 0; c < state->spec.services[service].capacity_count; c++) {
        if (say_capacity_obstacle(readings, state, service, c, region, ret)) {
            return true;
        }
    }
    return readings_have_unasked_workers(readings, state, service, region, why) ||
           readings_judge_dns_use(readings, state, service, region, why) != DNS_LEADS_HOME;
}
