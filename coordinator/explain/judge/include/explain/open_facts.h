/* The facts from which everything on the HTTP port is made. They are a copy that has only the
 * members which open_facts.c names, and whose messages are reduced to Noctua's own words
 * (explain/own_words.h). So a member that is added to the facts stays off the port until it is
 * named there.
 *
 * The state is too large to copy. Its messages are read through DETAIL_OF instead. */
#ifndef EXPLAIN_OPEN_FACTS_H
#define EXPLAIN_OPEN_FACTS_H

#include "base/arena.h"
#include "explain/facts.h"

/* It points to itself, so it must not be copied. */
struct open_facts {
    struct facts facts;
    const struct facts *full;
    struct arena texts;
    struct set_checks *checks[SERVICE_MAX];
};

/* Returns the copy, which is valid until open_facts_finish. */
const struct facts *open_facts_init(struct open_facts *open, const struct facts *full);
void open_facts_finish(struct open_facts *open);

/* Return the `detail` of a step of the service's last operation, and of a run's step: all of it for
 * noctuactl and messages, and Noctua's own words for the HTTP port. The text is valid until the
 * enclosing block ends. */
#define DETAIL_OF(facts, service, step)                                                            \
    open_facts_detail((facts), (service), (step), (char[REASON_SIZE]){""})
#define DETAIL_OF_RUN(facts, run, step)                                                            \
    open_facts_run_detail((facts), (run), (step), (char[REASON_SIZE]){""})

const char *open_facts_detail(const struct facts *facts, uint32_t service, const struct step *step,
                              char room[REASON_SIZE]);
const char *open_facts_run_detail(const struct facts *facts, const struct run *run,
                                  const struct run_step *step, char room[REASON_SIZE]);

/* Reduces a message about the run with this number, like own_words. */
const char *own_words_of_run(const struct state *state, uint64_t number, const char *message,
                             char ret_text[REASON_SIZE]);
/* Reduces a message about a step of the service's operation with this epoch, like own_words. */
const char *own_words_of_step(const struct state *state, const char *service, uint64_t epoch,
                              const char *message, char ret_text[REASON_SIZE]);

#endif
