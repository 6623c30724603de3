#include "health_check.h"

#include <stdio.h>
#include <string.h>

#include "alloc.h"
#include "base/text.h"

#define HEALTH_MS_PER_S 1000ULL
/* Coprime to their number: neighbours in the list don't look one after another. */
#define HEALTH_PHASE_STEP 7

static const struct {
    const char *region, *range, *prefix;
} health_regions[] = {
    {"us-east-1", "15.177.2.0/23", "15.177.2"},
    {"us-west-1", "15.177.6.0/23", "15.177.6"},
    {"us-west-2", "15.177.10.0/23", "15.177.10"},
    {"eu-west-1", "15.177.14.0/23", "15.177.14"},
    {"ap-southeast-1", "15.177.18.0/23", "15.177.18"},
    {"ap-southeast-2", "15.177.22.0/23", "15.177.22"},
    {"ap-northeast-1", "15.177.26.0/23", "15.177.26"},
    {"sa-east-1", "15.177.30.0/23", "15.177.30"},
};

const char *health_checker_region(size_t checker) {
    return health_regions[checker % ARRAY_LENGTH(health_regions)].region;
}

void health_checker_address(size_t checker, char text[HEALTH_ADDRESS_SIZE]) {
    (void)snprintf(text, HEALTH_ADDRESS_SIZE, "%s.%u",
                   health_regions[checker % ARRAY_LENGTH(health_regions)].prefix,
                   (unsigned)(checker + 10));
}

const char *health_checker_range(size_t index) {
    return index < ARRAY_LENGTH(health_regions) ? health_regions[index].range : NULL;
}

void health_checks_finish(struct health_checks *checks) {
    for (size_t i = 0; i < checks->count; i++) {
        free(checks->checks[i]);
    }
    checks->count = 0;
}

struct health_check *health_checks_add(struct health_checks *checks, const char *reference,
                                       const struct health_config *config,
                                       const struct entropy *entropy, uint64_t now_ms) {
    if (checks->count == HEALTH_CHECKS_MAX) {
        return NULL;
    }
    struct health_check *check = alloc_zeroed(1, sizeof(*check));
    const uint64_t interval_ms = config->interval_s * HEALTH_MS_PER_S;
    const uint64_t high = entropy_u64(entropy);
    const uint64_t low = entropy_u64(entropy);
    (void)snprintf(check->id, sizeof(check->id), "%08x-%04x-%04x-%04x-%012llx",
                   (unsigned)(high >> 32), (unsigned)(high >> 16) & 0xffff,
                   0x4000 | ((unsigned)high & 0xfff), 0x8000 | ((unsigned)(low >> 48) & 0x3fff),
                   (unsigned long long)(low & 0xffffffffffffULL));
    (void)TEXT_COPY(check->reference, reference);
    check->config = *config;
    check->version = 1;
    for (size_t i = 0; i < HEALTH_CHECKERS; i++) {
        check->opinions[i].next_ms =
            now_ms + interval_ms * (i * HEALTH_PHASE_STEP % HEALTH_CHECKERS + 1) / HEALTH_CHECKERS;
    }
    checks->checks[checks->count++] = check;
    return check;
}

struct health_check *health_checks_find(const struct health_checks *checks, const char *id) {
    for (size_t i = 0; i < checks->count; i++) {
        if (!checks->checks[i]->deleted && text_equal(checks->checks[i]->id, id)) {
            return checks->checks[i];
        }
    }
    return NULL;
}

struct health_check *health_checks_find_reference(const struct health_checks *checks,
                                                  const char *reference) {
    for (size_t i = 0; i < checks->count; i++) {
        if (text_equal(checks->checks[i]->reference, reference)) {
            return checks->checks[i];
        }
    }
    return NULL;
}

static bool health_contains(const struct health_answer *answer, const char *search) {
    const size_t bytes =
        answer->body_bytes < HEALTH_SEARCHED_BYTES ? answer->body_bytes : HEALTH_SEARCHED_BYTES;
    return search[0] == '\0' || memmem(answer->body, bytes, search, strlen(search)) != NULL;
}

/* One look of one checker; returns whether it finds the endpoint healthy. */
static bool health_look(const struct health_checks *checks, size_t checker,
                        const struct health_config *config, char status[HEALTH_STATUS_SIZE]) {
    struct health_answer answer = {.body = "Connection timed out."};
    char ip[HEALTH_ADDRESS_SIZE];
    health_checker_address(checker, ip);
    if (checks->checkers[checker] != HEALTH_CHECKER_BLIND && checks->endpoint != NULL) {
        answer = checks->endpoint(checks->context, config, ip);
    }
    if (answer.status == 0) {
        (void)snprintf(status, HEALTH_STATUS_SIZE, "Failure: %s", answer.body);
        return false;
    }
    const bool answered = answer.status >= 200 && answer.status < 400;
    const bool found = answered && health_contains(&answer, config->search);
    (void)snprintf(status, HEALTH_STATUS_SIZE, "%s: HTTP Status Code %d, %s%s",
                   found ? "Success" : "Failure", answer.status, answer.reason,
                   answered && !found ? ". The response doesn't contain the search string" : "");
    return found;
}

static void health_note(struct health_opinion *opinion, bool healthy, unsigned threshold) {
    if (healthy != opinion->unhealthy) {
        opinion->against = 0;
        return;
    }
    if (++opinion->against >= threshold) {
        opinion->unhealthy = !opinion->unhealthy;
        opinion->against = 0;
    }
}

void health_checks_run(struct health_checks *checks, uint64_t now_ms, uint64_t wall_ms) {
    for (size_t i = 0; i < checks->count; i++) {
        struct health_check *check = checks->checks[i];
        if (check->deleted || check->config.disabled) {
            continue;
        }
        for (size_t j = 0; j < HEALTH_CHECKERS; j++) {
            struct health_opinion *opinion = &check->opinions[j];
            if (opinion->next_ms > now_ms) {
                continue;
            }
            /* Looks that were missed aren't made up for. */
            const uint64_t interval_ms = check->config.interval_s * HEALTH_MS_PER_S;
            opinion->next_ms += ((now_ms - opinion->next_ms) / interval_ms + 1) * interval_ms;
            if (checks->checkers[j] == HEALTH_CHECKER_SILENT) {
                continue;
            }
            health_note(opinion, health_look(checks, j, &check->config, opinion->status),
                        check->config.threshold);
            opinion->looked_wall_ms = wall_ms;
            check->looks++;
        }
    }
}

uint64_t health_checks_next_ms(const struct health_checks *checks) {
    uint64_t next_ms = HEALTH_NEVER_MS;
    for (size_t i = 0; i < checks->count; i++) {
        const struct health_check *check = checks->checks[i];
        for (size_t j = 0; j < HEALTH_CHECKERS && !check->deleted && !check->config.disabled; j++) {
            if (check->opinions[j].next_ms < next_ms) {
                next_ms = check->opinions[j].next_ms;
            }
        }
    }
    return next_ms;
}

bool health_checks_is_healthy(const struct health_checks *checks, const char *id) {
    const struct health_check *check = health_checks_find(checks, id);
    size_t heard = 0;
    size_t healthy = 0;
    if (check == NULL) {
        return true;
    }
    for (size_t i = 0; i < HEALTH_CHECKERS; i++) {
        if (checks->checkers[i] != HEALTH_CHECKER_SILENT) {
            heard++;
            healthy += check->opinions[i].unhealthy ? 0 : 1;
        }
    }
    const bool up = check->config.disabled || heard == 0 || healthy * 100 > heard * HEALTH_PERCENT;
    return up != check->config.inverted;
}
