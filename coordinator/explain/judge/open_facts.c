/* Makes the filtered facts for the HTTP port (explain/open_facts.h). Each function here builds its
 * result member by member. Never copy a whole struct that contains text: if somebody later added a
 * text member to that struct, the new text would reach the port unfiltered. */
#include "explain/open_facts.h"

#include <assert.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/own_words.h"
#include "explain/words.h"

#define TEXTS_MAX_BYTES ((size_t)8 * 1024 * 1024)
#define WITHHELD "..."

/* --- messages in the state --- */

const char *own_words_of_run(const struct state *state, uint64_t number, const char *message,
                             char ret_text[REASON_SIZE]) {
    const struct run *run = state_find_run(state, number);
    return own_words(state, run == NULL ? NONE_INDEX : state_find_service(state, run->service),
                     message, ADVICE(runs, DIGITS_OF(number)), ret_text);
}

const char *own_words_of_step(const struct state *state, const char *service, uint64_t epoch,
                              const char *message, char ret_text[REASON_SIZE]) {
    return own_words(state, state_find_service(state, service), message,
                     ADVICE(history, service, DIGITS_OF(epoch)), ret_text);
}

const char *open_facts_detail(const struct facts *facts, uint32_t service, const struct step *step,
                              char room[REASON_SIZE]) {
    const struct service *s = &facts->state->services[service];
    return facts->for_http
               ? own_words_of_step(facts->state, s->name, s->execution.epoch, step->detail, room)
               : step->detail;
}

const char *open_facts_run_detail(const struct facts *facts, const struct run *run,
                                  const struct run_step *step, char room[REASON_SIZE]) {
    /* The HTTP port may show the `detail` of an approval step unfiltered. Such a step contacts no
     * other system, so its detail can't contain another system's secrets: it names the person who
     * has answered the request for approval. */
    bool is_own = step->what.kind == RUN_APPROVE;
    return facts->for_http && !is_own
               ? own_words_of_run(facts->state, run->number, step->detail, room)
               : step->detail;
}

/* --- the leader's readings --- */

/* In the facts for the public HTTP port, the find_ functions below replace the callbacks of `struct
 * facts`. Each gets the struct open_facts as its context, calls the original callback, and removes
 * quotations from other systems from the texts in the result. */

static struct open_facts *open_of(const void *context) {
    return (struct open_facts *)context;
}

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
    const struct state *state = open->full->state;
    char text[REASON_SIZE];
    if (message == NULL || message[0] == '\0') {
        return message;
    }
    const char *name = service < state->spec.service_count ? state->services[service].name : "";
    return keep(open, own_words(state, service, message, ADVICE_ROW(advice, name), text));
}

static const char *find_trouble(const void *context, const char *service, uint32_t step) {
    const struct facts *full = open_of(context)->full;
    return reduce(open_of(context), state_find_service(full->state, service), advice_status,
                  full->trouble(full->readings_context, service, step));
}

static const char *find_run_trouble(const void *context, uint64_t number) {
    const struct facts *full = open_of(context)->full;
    char text[REASON_SIZE];
    return keep(open_of(context),
                own_words_of_run(full->state, number,
                                 full->run_trouble(full->readings_context, number), text));
}

static void find_target(const void *context, const char *name, const char *zone,
                        struct target_facts *ret) {
    struct open_facts *open = open_of(context);
    uint32_t service = state_find_service(open->full->state, name);
    struct target_facts found = *ret;
    open->full->target(open->full->readings_context, name, zone, &found);
    *ret = (struct target_facts){.result = found.result,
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

static bool find_copies(const void *context, uint32_t service, uint32_t capacity, uint32_t region,
                        struct copies_facts *ret) {
    struct open_facts *open = open_of(context);
    struct copies_facts found = *ret;
    bool is_read =
        open->full->copies(open->full->readings_context, service, capacity, region, &found);
    *ret = (struct copies_facts){.read_ms = found.read_ms,
                                 .epoch = found.epoch,
                                 .words = reduce(open, service, advice_status, found.words),
                                 .caution = reduce(open, service, advice_status, found.caution),
                                 .restart = found.restart,
                                 .asked = found.asked,
                                 .ready = found.ready,
                                 .scales_to = found.scales_to,
                                 .known = found.known,
                                 .are_unheld_workers = found.are_unheld_workers,
                                 .lacks_ready = found.lacks_ready};
    return is_read;
}

static void find_latch(const void *context, uint32_t service, struct latch_facts *ret) {
    struct open_facts *open = open_of(context);
    struct latch_facts found = {0};
    open->full->latch(open->full->readings_context, service, &found);
    *ret = (struct latch_facts){
        .are_pairs = found.are_pairs,
        .is_armed = found.is_armed,
        .write_ms = found.write_ms,
        .write_error = reduce(open, service, advice_ready, found.write_error),
        .checks_ms = found.checks_ms,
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

static void find_dns(const void *context, uint32_t service, struct dns_facts *ret) {
    struct open_facts *open = open_of(context);
    struct dns_facts found = {0};
    open->full->dns(open->full->readings_context, service, &found);
    *ret = (struct dns_facts){.checks = reduce_checks(open, service, found.checks),
                              .answers = {.asked_ms = found.answers.asked_ms,
                                          .result = found.answers.result,
                                          .may_be_cached = found.answers.may_be_cached,
                                          .is_empty = found.answers.is_empty,
                                          .may_lag = found.answers.may_lag,
                                          .has_weakness = found.answers.has_weakness,
                                          .wrong_servers = found.answers.wrong_servers,
                                          .silent_servers = found.answers.silent_servers}};
    (void)TEXT_COPY(ret->answers.words, reduce(open, service, advice_status, found.answers.words));
    /* The words of rehearsals and of the way are only for `ready`. */
    ret->ttl_s = found.ttl_s;
    ret->way = (struct public_way){.result = found.way.result, .ttl_s = found.way.ttl_s};
    for (uint32_t z = 0; z < ZONE_MAX; z++) {
        const struct zone_rehearsal *full = &found.rehearsals[z];
        ret->rehearsals[z] = (struct zone_rehearsal){
            .result = full->result, .cannot_sign = full->cannot_sign, .took_ms = full->took_ms};
    }
}

static void find_served(const void *context, uint32_t service, struct served_facts *ret) {
    struct open_facts *open = open_of(context);
    struct served_facts found = {0};
    open->full->served(open->full->readings_context, service, &found);
    *ret = (struct served_facts){.result = found.result,
                                 .epoch = found.epoch,
                                 .active = found.active,
                                 .asked_ms = found.asked_ms};
    (void)TEXT_COPY(ret->words, reduce(open, service, advice_status, found.words));
}

static void find_backup(const void *context, uint32_t service, uint32_t backup,
                        struct backup_facts *ret) {
    struct open_facts *open = open_of(context);
    struct backup_facts found = *ret;
    open->full->backup(open->full->readings_context, service, backup, &found);
    *ret = (struct backup_facts){.read_ms = found.read_ms,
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

/* --- the copy --- */

/* For each callback of the unfiltered facts, gives the HTTP port's facts a wrapper that filters the
 * texts in the callback's result. The members `names`, `check_doubt`, `alarm_doubts` and `troubles`
 * stay NULL, because they are only used for warnings of `noctuactl ready`, which the HTTP port
 * doesn't show. */
static void copy_readings(struct open_facts *open) {
    const struct facts *full = open->full;
    struct facts *facts = &open->facts;
    facts->readings_context = open;
    facts->trouble = full->trouble == NULL ? NULL : find_trouble;
    facts->run_trouble = full->run_trouble == NULL ? NULL : find_run_trouble;
    facts->target = full->target == NULL ? NULL : find_target;
    facts->copies = full->copies == NULL ? NULL : find_copies;
    facts->latch = full->latch == NULL ? NULL : find_latch;
    facts->dns = full->dns == NULL ? NULL : find_dns;
    facts->served = full->served == NULL ? NULL : find_served;
    facts->backup = full->backup == NULL ? NULL : find_backup;
}

const struct facts *open_facts_init(struct open_facts *open, const struct facts *full) {
    *open = (struct open_facts){.full = full, .facts.for_http = true};
    arena_init(&open->texts, TEXTS_MAX_BYTES);
    copy_readings(open);
    /* clang-format off */
    /* NOLINTBEGIN(bugprone-sizeof-expression): some members are pointers */
#define COPY(member) memcpy((void *)&open->facts.member, (const void *)&full->member, sizeof full->member)
    COPY(state); COPY(policy); COPY(own_report); COPY(node); COPY(version); COPY(control);
    COPY(control_count); COPY(now_ms); COPY(wall_ms); COPY(leads); COPY(leader_id); COPY(term);
    COPY(caught_up); COPY(was_caught_up); COPY(quorum_contact_ms); COPY(is_from_disk);
    COPY(disk_age_ms); COPY(repeats_routes); COPY(links); COPY(strangers); COPY(stranger_count);
    COPY(last_log_index); COPY(dropped_line_count); COPY(group_alarms); COPY(service_alarms);
    COPY(alarms_told); COPY(page_after); COPY(is_paged); COPY(paged_context); COPY(leases);
    COPY(primaries); COPY(waiting); COPY(probes); COPY(probe_count);
    COPY(missing_peers); COPY(refused_links); COPY(is_damaged); COPY(is_told_removed);
#undef COPY
    /* NOLINTEND(bugprone-sizeof-expression) */
    /* clang-format on */
    return &open->facts;
}

void open_facts_finish(struct open_facts *open) {
    arena_finish(&open->texts);
}
