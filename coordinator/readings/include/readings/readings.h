/* The leader's readings of outside systems, as data. Pollers write them into one table
 * (readings/table.h), and the policy, the executor and `explain` read them with these functions.
 *
 * Each function compares the stored reading with `state`, and gives "not read" in place of one that
 * a move or a new spec has outdated. Services, capacities, regions and the like are indexes in the
 * state's spec. A result's pointers are valid until control returns to the event loop. */
#ifndef READINGS_READINGS_H
#define READINGS_READINGS_H

#include "config/name_findings.h"
#include "config/sources.h"
#include "core/database.h"
#include "core/public_url.h"
#include "core/state.h"
#include "readings/check_doubt.h"
#include "readings/findings.h"

struct readings;

/* The table as a follower shows it. It is empty, and no reading is on its way. */
extern const struct readings readings_none;

static inline bool readings_are_leaders(const struct readings *readings) {
    return readings != &readings_none;
}

/* `zone` selects the target: a zone's ID, LATCH_NAME for the latch's object, or NULL for the
 * replica set. */
struct target_facts readings_target(const struct readings *readings, const struct state *state,
                                    uint32_t service, const char *zone);
/* Includes what the readings of the service's zones say about their failover pairs. */
struct latch_facts readings_latch(const struct readings *readings, const struct state *state,
                                  uint32_t service);
struct dns_facts readings_dns(const struct readings *readings, const struct state *state,
                              uint32_t service);
/* Returns whether the leader asks name servers for the service's records. */
bool readings_ask_name_servers(const struct readings *readings, const struct state *state,
                               uint32_t service);
/* Adds the warnings about the service's DNS names that come from its zones. Returns false if the
 * leader has yet to read one of the zones. */
bool readings_add_name_findings(const struct readings *readings, const struct state *state,
                                uint32_t service, struct name_findings *findings);
/* Gives the last request for the service's `public_url`. */
struct served_facts readings_served(const struct readings *readings, const struct state *state,
                                    uint32_t service);

/* `region` may be NONE_INDEX. Unless the result's `known` is true, its `words` say why not. */
struct copies_facts readings_copies(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t capacity, uint32_t region);
struct backup_facts readings_backup(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t backup);
/* Returns what the leader's own program for a database warns of, or NULL. */
const struct database_warnings *readings_database_warnings(const struct readings *readings,
                                                           const struct state *state,
                                                           uint32_t service, uint32_t database,
                                                           uint32_t region);

/* These two give what the leader's own probes of a check make doubtful, and the doubts about a
 * check's CloudWatch alarm. */
struct check_doubt readings_check_doubt(const struct readings *readings, const struct state *state,
                                        uint32_t service, uint32_t region, uint32_t check);
struct source_doubts readings_alarm_doubts(const struct readings *readings,
                                           const struct state *state, uint32_t service,
                                           uint32_t region, uint32_t check);

/* Returns why a step of the service's last operation makes no progress, or "". The reason outlasts
 * the step, so that the post-mortem can name the error because of which a person released it. */
struct marked_text readings_step_trouble(const struct readings *readings, const struct state *state,
                                         uint32_t service, uint32_t step);
/* Returns why the current step of the run with this number isn't done yet, or "". */
struct marked_text readings_run_trouble(const struct readings *readings, uint64_t number);

#endif
