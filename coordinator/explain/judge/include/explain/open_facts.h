/* A filtered copy of the facts, from which all answers of the HTTP port are made. Anybody can read
 * that port, and text from other systems may contain secrets. So each message in the copy is
 * reduced to Noctua's own words (explain/own_words.h). The copy has only the members that
 * open_facts.c lists, so a new member of `struct facts` doesn't reach the port until it is listed
 * there.
 *
 * The state is too large to copy, so its messages aren't filtered here. Read them through DETAIL_OF
 * and DETAIL_OF_RUN, which filter them. */
#ifndef EXPLAIN_OPEN_FACTS_H
#define EXPLAIN_OPEN_FACTS_H

#include "base/arena.h"
#include "explain/facts.h"

/* Holds a copy of the facts that is safe for the public HTTP port, because text from other systems
 * is filtered out. This struct contains pointers to itself, so don't copy or move it after
 * open_facts_init. */
struct open_facts {
    struct facts facts;
    struct arena texts;
    struct set_checks *checks[SERVICE_MAX];
};

/* Returns a copy of `full` for the public HTTP port, without the texts from other systems, which
 * may contain secrets. The copy is valid until open_facts_finish. */
const struct facts *open_facts_init(struct open_facts *open, const struct facts *full);
void open_facts_finish(struct open_facts *open);

/* DETAIL_OF returns the `detail` of a step of the service's last operation, and DETAIL_OF_RUN
 * returns that of a run's step. If the facts are for the HTTP port, quotations from other systems
 * are removed, because they may contain secrets. For noctuactl and for messages, the text is
 * complete. The result is valid until the enclosing block ends. */
#define DETAIL_OF(facts, service, step)                                                            \
    open_facts_detail((facts), (service), (step), (char[REASON_SIZE]){""})
#define DETAIL_OF_RUN(facts, run, step)                                                            \
    open_facts_run_detail((facts), (run), (step), (char[REASON_SIZE]){""})

/* Each returns a step's `detail`, without quotations from other systems if the facts are for the
 * HTTP port. Call them through DETAIL_OF and DETAIL_OF_RUN, which supply `room`, the buffer for the
 * filtered text. */
const char *open_facts_detail(const struct facts *facts, uint32_t service, const struct step *step,
                              char room[REASON_SIZE]);
const char *open_facts_run_detail(const struct facts *facts, const struct run *run,
                                  const struct run_step *step, char room[REASON_SIZE]);

/* Returns the part of `message` that the public HTTP port may show, which excludes quotations from
 * other systems (see own_words). The message is about the runbook's run with this number. If text
 * is withheld, the result tells the reader to run `noctuactl runs`. */
const char *own_words_of_run(const struct state *state, uint64_t number, const char *message,
                             char ret_text[REASON_SIZE]);
/* Returns the part of `message` that the public HTTP port may show, which excludes quotations from
 * other systems (see own_words). The message is about a step of the service's operation with this
 * epoch. If text is withheld, the result tells the reader to run `noctuactl history`. */
const char *own_words_of_step(const struct state *state, const char *service, uint64_t epoch,
                              const char *message, char ret_text[REASON_SIZE]);

#endif
