/* Decides from the leader's readings whether the users who find a service by DNS would follow a
 * move. The rule for moves and the gates act on these answers. Without a reading, nothing speaks
 * against a move. */
#ifndef READINGS_DNS_FOLLOWS_H
#define READINGS_DNS_FOLLOWS_H

#include "readings/readings.h"

/* Returns whether DNS would send the users to region `to` after a move. */
bool readings_dns_can_follow(const struct readings *readings, const struct state *state,
                             uint32_t service, uint32_t to);
/* Returns a zone of the service that is signed, but whose primary doesn't sign changes, or NULL. */
const struct spec_zone *readings_find_unsigned_zone(const struct readings *readings,
                                                    const struct state *state, uint32_t service);

/* --- the parts of readings_dns_can_follow, for those who say why --- */

/* Returns true if the reading of a zone shows that a move couldn't change its records now. A record
 * whose value somebody else has changed is no obstacle, because a move overwrites it. But a move
 * can't write if the zone doesn't answer, or if the fence or a record is missing. */
bool zone_is_unchangeable(const struct target_facts *zone);

/* Returns whether a Route 53 health check of the region's record sets fails. That doesn't count for
 * a cold standby (a region scaled to zero), whose check fails until a move has scaled it up. */
bool readings_set_check_fails(const struct readings *readings, const struct state *state,
                              uint32_t service, uint32_t region);

/* Returns whether the latch is armed, which means that it decides where the DNS records send users.
 * The answer normally comes from the leader's last reading of the records. That reading may not
 * show the pairs of failover records that a latch needs, for example because the zone couldn't be
 * read. The answer then comes from the committed state. */
static inline bool dns_latch_is_armed(const struct service *service,
                                      const struct latch_facts *latch) {
    return latch->is_armed || (service->armed && !latch->are_pairs);
}

enum latch_use : uint8_t { LATCH_USELESS, LATCH_FAULTY, LATCH_MOVES_USERS };

/* Returns whether the latch could send the users to region `to` without a change of the DNS
 * records. A latch can only choose between two regions: the service's home, and the standby for
 * which the latch was set up. A faulty latch counts as none, but may have recovered since it was
 * last read. */
enum latch_use readings_judge_latch(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t to);

#endif
