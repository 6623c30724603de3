/* Gives the leader's readings to the rest of `explain` (see explain/facts.h). For the HTTP port,
 * each function builds its result member by member. Never copy a whole struct that contains text:
 * if somebody later added a text member to it, the new text would reach the port unfiltered. */
#include "explain/facts.h"

#include <assert.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/open_facts.h"
#include "explain/own_words.h"

#define WITHHELD "..."

/* Returns a copy of the text that is valid until open_facts_finish, or WITHHELD if there is no
 * memory for the copy. */
static const char *keep(struct open_facts *open, const char *text) {
    size_t size = strlen(text) + 1;
    char *copy = arena_alloc(&open->texts, size);
    return copy == NULL ? WITHHELD : memcpy(copy, text, size);
}

/* Returns the part of `message` that the HTTP port may show (see own_words), or NULL if `message`
 * is NULL. `advice` is a row of base/advice.def. It names the noctuactl command that the result
 * suggests for seeing the full message. */
static const char *reduce(struct open_facts *open, uint32_t service, const char *advice,
                          const char *message) {
    const struct state *state = open->facts.state;
    char text[REASON_SIZE];
    if (message == NULL || message[0] == '\0' || !readings_are_leaders(open->facts.readings)) {
        return message;
    }
    const char *name = service < state->spec.service_count ? state->services[service].name : "";
    return keep(open, own_words(state, service, message, ADVICE_ROW(advice, name), text));
}

const char *facts_read_step_trouble(const struct facts *facts, uint32_t service, uint32_t step) {
    const char *trouble = readings_step_trouble(facts->readings, facts->state, service, step);
    return facts->open == NULL ? trouble : reduce(facts->open, service, advice_status, trouble);
}

const char *facts_read_run_trouble(const struct facts *facts, uint64_t number) {
    const char *trouble = readings_run_trouble(facts->readings, number);
    char text[REASON_SIZE];
    return facts->open == NULL
               ? trouble
               : keep(facts->open, own_words_of_run(facts->state, number, trouble, text));
}

struct target_facts facts_read_target(const struct facts *facts, uint32_t service,
                                      const char *zone) {
    struct open_facts *open = facts->open;
    const struct target_facts found = readings_target(facts->readings, facts->state, service, zone);
    if (open == NULL) {
        return found;
    }
    return (struct target_facts){.result = found.result,
                                 .read_ms = found.read_ms,
                                 .words = reduce(open, service, advice_ready, found.words),
                                 .is_newer = found.is_newer,
                                 .of_old_side = found.of_old_side,
                                 .write_concern = found.write_concern,
                                 .kind = found.kind,
                                 .remedy = found.remedy,
                                 .points_to = found.points_to,
                                 .ttl = reduce(open, service, advice_ready, found.ttl)};
}

struct copies_facts facts_read_copies(const struct facts *facts, uint32_t service,
                                      uint32_t capacity, uint32_t region) {
    struct open_facts *open = facts->open;
    const struct copies_facts found =
        readings_copies(facts->readings, facts->state, service, capacity, region);
    if (open == NULL) {
        return found;
    }
    return (struct copies_facts){.read_ms = found.read_ms,
                                 .epoch = found.epoch,
                                 .words = reduce(open, service, advice_status, found.words),
                                 .caution = reduce(open, service, advice_status, found.caution),
                                 .restart = found.restart,
                                 .asked = found.asked,
                                 .ready = found.ready,
                                 .least = found.least,
                                 .scales_to = found.scales_to,
                                 .known = found.known,
                                 .are_workers = found.are_workers,
                                 .lacks_ready = found.lacks_ready};
}

struct latch_facts facts_read_latch(const struct facts *facts, uint32_t service) {
    struct open_facts *open = facts->open;
    const struct latch_facts found = readings_latch(facts->readings, facts->state, service);
    if (open == NULL) {
        return found;
    }
    return (struct latch_facts){
        .are_pairs = found.are_pairs,
        .is_armed = found.is_armed,
        .write_ms = found.write_ms,
        .write_error = reduce(open, service, advice_ready, found.write_error),
        .checks_ms = found.checks_ms,
        .follows_ms = found.follows_ms,
        .checks_problem = reduce(open, service, advice_ready, found.checks_problem),
        .checks_error = reduce(open, service, advice_ready, found.checks_error)};
}

/* Returns a copy of `found` whose texts are filtered for the HTTP port. The copy is made once for
 * each service, and later calls return the same copy. Returns NULL if there is nothing to copy, or
 * no memory. */
static const struct set_checks *reduce_checks(struct open_facts *open, uint32_t service,
                                              const struct set_checks *found) {
    assert(service < SERVICE_MAX);
    if (found == NULL || open->checks[service] != NULL) {
        return open->checks[service];
    }
    struct set_checks *checks = arena_alloc(&open->texts, sizeof *checks);
    for (uint32_t r = 0; checks != NULL && r < REGION_MAX; r++) {
        checks->read_ms = found->read_ms;
        checks->regions[r].result = found->regions[r].result;
        (void)TEXT_COPY(checks->regions[r].words,
                        reduce(open, service, advice_ready, found->regions[r].words));
    }
    open->checks[service] = checks;
    return checks;
}

struct dns_facts dns_find_facts(const struct facts *facts, uint32_t service) {
    struct open_facts *open = facts->open;
    const struct dns_facts found =
        readings_dns(facts->ignores_dns ? &readings_none : facts->readings, facts->state, service);
    if (open == NULL) {
        return found;
    }
    struct dns_facts ret = {.checks = reduce_checks(open, service, found.checks),
                            .answers = {.asked_ms = found.answers.asked_ms,
                                        .result = found.answers.result,
                                        .may_be_cached = found.answers.may_be_cached,
                                        .is_empty = found.answers.is_empty,
                                        .may_lag = found.answers.may_lag,
                                        .has_weakness = found.answers.has_weakness,
                                        .wrong_servers = found.answers.wrong_servers,
                                        .silent_servers = found.answers.silent_servers}};
    (void)TEXT_COPY(ret.answers.words, reduce(open, service, advice_status, found.answers.words));
    /* The words of rehearsals and of the way are only for `ready`. */
    ret.ttl_s = found.ttl_s;
    ret.way = (struct public_way){.result = found.way.result, .ttl_s = found.way.ttl_s};
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        const struct zone_rehearsal *full = &found.rehearsals[z];
        ret.rehearsals[z] = (struct zone_rehearsal){
            .result = full->result, .cannot_sign = full->cannot_sign, .took_ms = full->took_ms};
    }
    return ret;
}

struct served_facts served_find_facts(const struct facts *facts, uint32_t service) {
    struct open_facts *open = facts->open;
    const struct served_facts found = readings_served(facts->readings, facts->state, service);
    if (open == NULL) {
        return found;
    }
    struct served_facts ret = {.result = found.result,
                               .epoch = found.epoch,
                               .active = found.active,
                               .asked_ms = found.asked_ms};
    (void)TEXT_COPY(ret.words, reduce(open, service, advice_status, found.words));
    return ret;
}

struct backup_facts facts_read_backup(const struct facts *facts, uint32_t service,
                                      uint32_t backup) {
    struct open_facts *open = facts->open;
    const struct backup_facts found =
        readings_backup(facts->readings, facts->state, service, backup);
    if (open == NULL) {
        return found;
    }
    return (struct backup_facts){.read_ms = found.read_ms,
                                 .count = found.count,
                                 .made_wall_ms = found.made_wall_ms,
                                 .age_ms = found.age_ms,
                                 .size_bytes = found.size_bytes,
                                 .usual_size_bytes = found.usual_size_bytes,
                                 .doubt = found.doubt,
                                 .larger_age_ms = found.larger_age_ms,
                                 .larger_size_bytes = found.larger_size_bytes,
                                 .key = found.key[0] == '\0' ? "" : WITHHELD,
                                 .trouble = reduce(open, service, advice_status, found.trouble)};
}
