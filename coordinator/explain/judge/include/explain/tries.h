/* What the leader's readings mean for a try and for a lowering (core/tries.h), and the words for
 * their results. */
#ifndef EXPLAIN_TRIES_H
#define EXPLAIN_TRIES_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/facts.h"
#include "explain/preview.h"

/* Whether DNS sends users to a standby. */
enum dns_use {
    DNS_LEADS_HOME,  /* every zone leads only to the active region */
    DNS_LEADS_THERE, /* the standby has users */
    DNS_IS_UNREAD,   /* a zone hasn't been read since the service's last operation began */
    DNS_IS_IN_DOUBT  /* a zone can't be read, or leads to some other place */
};

/* Appends the reason to `why` unless the result is DNS_LEADS_HOME. */
enum dns_use tries_judge_dns(const struct facts *facts, uint32_t service, uint32_t region,
                             char why[CONCERN_TEXT_SIZE]);

/* Returns true if the previewed try or lowering must not begin although its gates pass, and then
 * writes why. Returns false for all other operations. */
bool tries_say_obstacle(const struct facts *facts, const struct move_preview *preview,
                        char why[CONCERN_TEXT_SIZE]);
/* Returns true if no try can begin until the spec says whether to start its workers, and then
 * appends that. */
bool tries_say_unasked_workers(const struct facts *facts, uint32_t service, uint32_t region,
                               char why[CONCERN_TEXT_SIZE]);
/* Appends what the spec lacks if no plan can be made for a try. */
void tries_say_missing_keys(const struct spec_service *spec, char why[CONCERN_TEXT_SIZE]);

/* Appends a text such as "the try of us-west-2 passed on 2027-01-05, with 8 copies in 1m34s". */
void tries_say_record(const struct facts *facts, const struct try_record *record,
                      char text[CONCERN_TEXT_SIZE]);
/* Appends that a lowering is owed, and why it hasn't happened. */
void tries_say_lowering(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]);
/* Returns each region's last result. */
json_t *document_tries(const struct facts *facts, uint32_t service);
/* Returns the text of tries_say_lowering, or NULL if no lowering is owed. */
json_t *document_owed_lowering(const struct facts *facts, uint32_t service);

#endif
