/* Watched databases: the entries of a service's `databases`. Noctua has no driver for them. On each
 * node a program reads every region's role and position (watch/database_watch.h), and the runbook
 * `before_switch` promotes. This header has what a node reports about such a database, and what the
 * leader concludes from all reports. See "Watched databases" in docs/internals/protocol.md. */
#ifndef CORE_DATABASE_H
#define CORE_DATABASE_H

#include <stdint.h>

#include "core/gate.h"

#define DATABASE_OBSTACLE_SIZE 192

/* The roles from DATABASE_CHANGING on are the database's own answers. */
enum database_role {
    DATABASE_UNREAD,  /* no reading has ended yet */
    DATABASE_UNKNOWN, /* the program has failed */
    DATABASE_CHANGING,
    DATABASE_STANDBY,
    DATABASE_PRIMARY,
    DATABASE_ROLE_COUNT
};

/* What is known about one database in one region. */
struct database_reading {
    enum database_role role;
    /* The node's applied log index when the reading began, and how long ago that was. */
    uint64_t began_index, age_ms;
    uint32_t followers; /* for a primary, a bitmask of the regions that stream from it */
    /* A promotion can't stop this primary first, or be reversed, so no switchover is possible. */
    bool is_one_way;
    /* This standby may answer no query while its primary is down. */
    bool needs_primary;
    bool blocks_only_switchovers; /* says what `obstacle` means */
    /* How far the region is behind the database that has the service's latest writes, and how old
     * that measurement is. A failed reading leaves the last measurement in place. */
    bool has_lag;
    uint64_t lag_ms, lag_age_ms;
    /* The same age by a clock that never stands still, so that it compares between nodes. */
    uint64_t lag_since_ms;
    /* Why a promotion or a switchover would fail, or why the role is unknown. This is text from
     * another system. */
    char obstacle[DATABASE_OBSTACLE_SIZE];
};

/* What a database's program has found wrong with the set-up in one region. Each is one clean line
 * of text from another system. Warnings stay on their node, and no decision depends on them. */
#define DATABASE_WARNING_MAX 12
#define DATABASE_WARNING_SIZE 256
struct database_warnings {
    uint32_t count;
    char each[DATABASE_WARNING_MAX][DATABASE_WARNING_SIZE];
};

/* The newest readings of one database, from all nodes. */
struct database_view {
    struct database_reading regions[REGION_MAX];
    uint32_t primaries; /* a bitmask of regions */
    bool is_read;       /* some reading has ended */
};

/* What the readings of one database say about a move's destination. The log entry that opens the
 * move carries this, and state_apply computes the gates from it again. */
struct database_finding {
    enum database_role role;
    bool has_obstacle;
    /* Exactly one region is read as primary. It is the destination, or it lists the destination as
     * a follower, isn't one-way, and database_find_switchover_obstacle finds nothing. */
    bool can_hand_over;
    uint64_t lag_ms, lag_age_ms; /* UINT64_MAX if unknown */
};

struct state;
struct policy_input;

static inline bool database_answers(enum database_role role) {
    return role >= DATABASE_CHANGING;
}

/* Whether the reading names an obstacle to every move to its region. */
static inline bool database_has_obstacle(const struct database_reading *reading) {
    return reading->obstacle[0] != '\0' && !reading->blocks_only_switchovers;
}

static inline bool database_can_be_promoted(const struct database_finding *finding) {
    return database_answers(finding->role) && !finding->has_obstacle;
}

/* Returns the span of writes that a promotion may lose, or UINT64_MAX if that is unknown. `lag` is
 * the gate replication_lag. The primary may have taken writes since the lag was measured. */
static inline uint64_t database_loss_ms(const struct gate_reading *lag) {
    return lag->value == UINT64_MAX ? UINT64_MAX : lag->value + lag->age_ms;
}

const char *database_role_text(enum database_role role);

/* Takes out of a reading what older nodes of the group couldn't read in a report. The text may then
 * end within a character. */
void database_fit_to_level(const struct state *state, struct database_reading *reading);

void database_merge_view(const struct state *state, const struct policy_input *input,
                         uint32_t service, uint32_t database, struct database_view *ret);

/* Returns the region whose obstacle closes the gate database_source for a switchover to `to`, or
 * NONE_INDEX. Every obstacle of the primary counts, because a failed switchover must be undone. */
uint32_t database_find_switchover_obstacle(const struct database_view *view, uint32_t to);

/* `to` may be NONE_INDEX. */
struct database_finding database_find_in_view(const struct database_view *view, uint32_t to);
/* Fills in a finding for each of the service's databases. */
void database_find(const struct state *state, const struct policy_input *input, uint32_t service,
                   uint32_t to, struct database_finding ret[DATABASE_MAX]);

/* Returns the gate replication_lag for one database alone. */
struct gate_reading database_read_lag_gate(const struct state *state, uint32_t service,
                                           uint32_t database, uint32_t to,
                                           const struct database_finding *finding);
/* Sets the gates database_target and replication_lag, if the service has watched databases. The
 * second gate also covers the replica set, so it keeps a worse result that it already has. */
void database_read_gates(const struct state *state, uint32_t service, uint32_t to,
                         const struct database_finding findings[DATABASE_MAX],
                         struct gate_reading gates[GATE_COUNT]);
/* Returns the gate database_source, which applies only to a switchover. */
struct gate_reading database_read_source_gate(const struct state *state, uint32_t service,
                                              const struct database_finding findings[DATABASE_MAX]);

#endif
