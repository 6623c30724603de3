/* Describes the tries of a service's standbys (core/tries.h), and their results. */
#ifndef EXPLAIN_TRIES_H
#define EXPLAIN_TRIES_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/facts.h"

/* Appends what the spec lacks if no plan can be made for a try. */
void tries_say_missing_keys(const struct spec_service *spec, char why[CONCERN_TEXT_SIZE]);

/* Appends a text such as "the try of us-west-2 passed on 2027-01-05, with 8 copies in 1m34s". */
void tries_say_record(const struct facts *facts, uint32_t service, const struct try_record *record,
                      char text[CONCERN_TEXT_SIZE]);
/* Appends that a lowering is owed, and why it hasn't happened. */
void tries_say_lowering(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]);
/* Returns each region's last result. */
json_t *document_tries(const struct facts *facts, uint32_t service);
/* Returns the text of tries_say_lowering, or NULL if no lowering is owed. */
json_t *document_owed_lowering(const struct facts *facts, uint32_t service);

#endif
