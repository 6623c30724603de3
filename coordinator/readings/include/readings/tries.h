/* Decides from the leader's readings whether a standby may be tried or lowered now. core/tries.h
 * has the conditions that the committed state decides. */
#ifndef READINGS_TRIES_H
#define READINGS_TRIES_H

#include "readings/readings.h"

constexpr size_t TRY_OBSTACLE_SIZE = 512;

/* Whether DNS sends users to a standby. */
enum dns_use : uint8_t {
    DNS_LEADS_HOME,  /* every zone leads only to the active region */
    DNS_LEADS_THERE, /* the standby has users */
    DNS_IS_UNREAD,   /* a zone hasn't been read since the service's last operation began */
    DNS_IS_IN_DOUBT  /* a zone can't be read, or leads to some other place */
};

/* Writes the reason to `why`, or "" if the result is DNS_LEADS_HOME. */
enum dns_use readings_judge_dns_use(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t region, char why[REASON_SIZE]);

/* Like a struct marked_text, but with room for an advised command. */
struct try_obstacle {
    char why[TRY_OBSTACLE_SIZE];
    size_t own_length;
};

/* Returns true if a try or lowering of the region must not begin although its gates pass, and then
 * writes why. Returns false for all other kinds of operation. */
bool readings_forbid_operation(const struct readings *readings, const struct state *state,
                               uint32_t service, enum execution_kind kind, uint32_t region,
                               struct try_obstacle *ret);
/* Returns true if no try can begin until the spec says whether to start its workers, and then
 * writes that. */
bool readings_have_unasked_workers(const struct readings *readings, const struct state *state,
                                   uint32_t service, uint32_t region, char why[TRY_OBSTACLE_SIZE]);

#endif
