/* The only way in which `explain` reads a text that may quote another system (base/marked_text.h).
 * noctuactl and messages get the whole text. Anybody can read the HTTP port, so there the text ends
 * after Noctua's own words, and "[see COMMAND]" names the command that shows the rest.
 *
 * A macro's result is valid until the enclosing block ends. */
#ifndef EXPLAIN_SHOWN_TEXT_H
#define EXPLAIN_SHOWN_TEXT_H

#include "base/marked_text.h"
#include "explain/facts.h"

#define SHOWN_ROOM ((char[MARKED_TEXT_SIZE]){""})

/* A text about the service, such as the words of a reading. */
#define TEXT_OF(facts, service, text) shown_text_of_service((facts), (service), (text), SHOWN_ROOM)
/* A text about the run with this number. */
#define TEXT_OF_RUN(facts, number, text) shown_text_of_run((facts), (number), (text), SHOWN_ROOM)
/* The detail of a step of the service's last operation. */
#define DETAIL_OF(facts, service, step) shown_detail((facts), (service), (step), SHOWN_ROOM)
#define DETAIL_OF_RUN(facts, run, step) TEXT_OF_RUN((facts), (run)->number, (step)->detail)

const char *shown_text_of_service(const struct facts *facts, uint32_t service,
                                  struct marked_text text, char room[MARKED_TEXT_SIZE]);
const char *shown_text_of_run(const struct facts *facts, uint64_t number, struct marked_text text,
                              char room[MARKED_TEXT_SIZE]);
const char *shown_detail(const struct facts *facts, uint32_t service, const struct step *step,
                         char room[MARKED_TEXT_SIZE]);

/* Returns a plain string that is wholly another system's, such as the key of an S3 object. The HTTP
 * port gets "..." in its place. */
const char *shown_quotation(const struct facts *facts, const char *text);

/* Writes what the HTTP port shows of the text into `room`, and returns `room`. */
const char *shown_on_port(struct marked_text text, const char *command,
                          char room[MARKED_TEXT_SIZE]);

#endif
