/* Makes the filtered facts for the HTTP port (explain/open_facts.h). facts_read.c filters the
 * leader's readings in them. */
#include "explain/open_facts.h"

#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/own_words.h"
#include "explain/words.h"

#define TEXTS_MAX_BYTES ((size_t)8 * 1024 * 1024)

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

/* --- the copy --- */

const struct facts *open_facts_init(struct open_facts *open, const struct facts *full) {
    *open = (struct open_facts){.facts = {.for_http = true, .open = open}};
    arena_init(&open->texts, TEXTS_MAX_BYTES);
    /* clang-format off */
    /* NOLINTBEGIN(bugprone-sizeof-expression): some members are pointers */
#define COPY(member) memcpy((void *)&open->facts.member, (const void *)&full->member, sizeof full->member)
    COPY(state); COPY(policy); COPY(own_report); COPY(node); COPY(version); COPY(control);
    COPY(control_count); COPY(now_ms); COPY(wall_ms); COPY(leads); COPY(leader_id); COPY(term);
    COPY(caught_up); COPY(was_caught_up); COPY(quorum_contact_ms); COPY(is_from_disk);
    COPY(disk_age_ms); COPY(repeats_routes); COPY(links); COPY(strangers); COPY(stranger_count);
    COPY(last_log_index); COPY(dropped_line_count); COPY(group_alarms); COPY(service_alarms);
    COPY(alarms_told); COPY(page_after); COPY(readings); COPY(leased_services); COPY(leases);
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
