/* The name servers that nodes ask where a record leads, and invariant 45: an outage ends when users
 * are served. */
#ifndef SIM_NAME_SERVERS_H
#define SIM_NAME_SERVERS_H

#include "core/state.h"
#include "judge.h"

/* --- name_servers.c --- */

enum name_servers { NAME_SERVERS_UNASKED, NAME_SERVERS_ANSWER, NAME_SERVERS_SILENT };

enum name_servers name_servers_of(const struct sim *sim);

/* --- ledger.c --- */

/* What DNS has said of a service since its open outage began, or since its active region changed
 * during that outage. A time of 0 means "never" or "not now". */
struct sim_ledger {
    uint64_t began_wall_ms; /* of the open outage */
    uint32_t active;
    struct {
        uint64_t first_us, last_us; /* when the zone answered with the active region */
        /* The zone has named the region that the service left ever since the switch. */
        bool is_left_behind;
    } zones[WORLD_ZONE_MAX];
    uint32_t left;           /* that region */
    uint64_t served_us;      /* since when nothing has kept Noctua from ending the outage */
    uint64_t clock_error_ms; /* the most by which any node's clock has been wrong */
};

/* At each look of the judge for users, and whenever a name server answers. */
void judge_ledger_look(struct sim *sim, const struct state *state, uint32_t service);
/* After each command that is applied for the first time. */
void judge_ledger_applied(struct sim *sim, const struct state *state, uint32_t service);

#endif
