/* Gates are the named conditions that a move must pass. verdict/gates.c evaluates them, and each
 * decision to move records the result of every gate. The gates' names appear in the API and in
 * metrics, so they never change. */
#ifndef CORE_GATE_H
#define CORE_GATE_H

#include <stdint.h>

#include "core/limits.h"

/* Log entries and snapshots store a gate as its position in this table. So add rows only at the
 * end, both here and in enum Gate of proto/noctua.proto. */
/* The columns:
 *
 *   NAME        GATE_NAME is the gate's constant
 *   word        its name for people
 *   operators   whether it also applies to an operator's move
 *   unit        GATE_UNIT_..., the unit of its value
 *   doc         when it passes; `noctuactl explain` and docs/reference/cli.md show this text
 *   failure     what it means that the gate fails, in the history. An event keeps no values, so the
 *               words must fit every cause
 *   obstacle    the same on the web page, after "would stay:"; NULL if `failure` serves there too
 *   lay         the same in a post-mortem, for readers who don't know Noctua; NULL if the gate is
 *               left out there */
#define GATE_FORBIDDEN "moves were forbidden for the time being"
#define GATE_TOO_SOON "the service had moved too recently or too often"
#define GATE_NO_REGION "no other region was ready for the users"
#define GATE_UNSAFE_DATABASE "the database couldn't be moved safely"
/* clang-format off */
#define GATE_TABLE(X) \
    X(MODE, "mode", false, NONE, \
      "the service's mode is `auto`, or a person approved this move", \
      "nobody has approved the move", \
      NULL, NULL) \
    X(AUTOMATION, "automation", false, NONE, \
      "automation is on; it stops when nodes hold different states", \
      "automation is halted", \
      "automation is halted", "automation was stopped") \
    X(PAUSED, "paused", true, NONE, \
      "no pause covers the service", \
      "moves are paused", \
      "it is paused", GATE_FORBIDDEN) \
    X(VETOED, "vetoed", true, NONE, \
      "no veto covers the service, and nobody rejected this move", \
      "the move is vetoed or rejected", \
      "it is vetoed", GATE_FORBIDDEN) \
    X(VERDICT, "verdict", false, VOTES, \
      "enough regions vote, from fresh probes, that the active region is down or exceeds a check's `errors`", \
      "too few regions vote the active region down", \
      "too few regions vote", NULL) \
    X(CONFIRMED, "confirmed", false, MS, \
      "a majority of nodes has seen the region down for `confirm`; after 5 false alarms in 30 minutes, for four times as long", \
      "the outage isn't confirmed", \
      NULL, NULL) \
    X(OBSERVERS, "observers", false, VOTES, \
      "there are nodes in three regions or more, and enough regions can vote", \
      "too few regions can vote", \
      "too few regions vote", NULL) \
    X(IN_PROGRESS, "in_progress", true, NONE, \
      "no operation is open for the service; for an automatic move, it isn't half-moved either", \
      "an earlier operation isn't finished", \
      "another operation is open", "an earlier operation wasn't finished") \
    X(COOLDOWN, "cooldown", false, MS, \
      "Noctua last moved the users at least `cooldown` ago, or to a region that has never answered them; operators' moves don't count, but a cancelled failover does", \
      "the service has moved too recently", \
      "it has moved too recently", GATE_TOO_SOON) \
    X(FLAPPING, "flapping", false, COUNT, \
      "fewer automatic moves than `max_moves` allows, and fewer than two failovers given up in their cut-over within an hour", \
      "the service has moved too often", \
      "it has moved too often", GATE_TOO_SOON) \
    X(TARGET_HEALTHY, "target_healthy", true, VOTES, \
      "enough regions see the destination up, or it is a cold standby, which the move scales up and probes first, or its database needs the dead primary to answer queries; for an automatic move, a destination that was down has been up for `confirm`; for a move because of `errors`, the destination is clearly better", \
      "the destination isn't healthy", \
      "the next region is not healthy", GATE_NO_REGION) \
    X(TARGET_MAINTENANCE, "target_maintenance", true, NONE, \
      "the destination is not in maintenance", \
      "the destination is in maintenance", \
      "the next region is in maintenance", GATE_NO_REGION) \
    X(TARGET_READY, "target_ready", true, NONE, \
      "the destination has a value for each record, room for one more service (`max_active`), and no fence that is newer than the group's history; for a switchover with `switchover_needs_dns`, DNS can follow; for a switchover whose `before_switch` needs a program, Noctua isn't about to fail over out of a region that is down together with its nodes. It can't be skipped while a fence is newer", \
      "the destination isn't ready", \
      "the next region is not ready", GATE_NO_REGION) \
    X(REPLICATION_LAG, "replication_lag", true, MS, \
      "each member or standby to promote is at most `max_lag` behind, measured at most `max_lag_age` ago", \
      "the database may be too far behind", \
      "the database is too far behind", GATE_UNSAFE_DATABASE) \
    X(MONGO_MEMBER, "mongo_member", true, COUNT, \
      "the destination has a member that can be promoted", \
      "no database member can be promoted", \
      "no database member can take over", GATE_UNSAFE_DATABASE) \
    X(MONGO_MAJORITY, "mongo_majority", true, COUNT, \
      "a majority of the set's voters answers; members that were declared dead don't count", \
      "the replica set has no majority", \
      "the database would have no majority", GATE_UNSAFE_DATABASE) \
    X(MONGO_DATA, "mongo_data", true, COUNT, \
      "enough voters answer to acknowledge a majority write; arbiters and delayed members don't count", \
      "too few database members could acknowledge a write", \
      "too few database members answer", GATE_UNSAFE_DATABASE) \
    X(MONGO_ELECTION, "mongo_election", true, MS, \
      "there is a writable primary, or the set has had twice its election timeout to elect one", \
      "the replica set may still elect a primary", \
      NULL, GATE_UNSAFE_DATABASE) \
    X(MONGO_ROLLBACK, "mongo_rollback", true, COUNT, \
      "no member is rolling back", \
      "a database member is rolling back", \
      NULL, GATE_UNSAFE_DATABASE) \
    X(MONGO_CONFIG, "mongo_config", true, NONE, \
      "a majority of the voters has the newest config, and no forced config has replaced that config. It can't be skipped if only members that a forced config left out answer", \
      "the replica set's config isn't settled", \
      NULL, GATE_UNSAFE_DATABASE) \
    X(MONGO_OPLOG, "mongo_oplog", true, MS, \
      "every member can still catch up from the primary's oplog", \
      "a database member can't catch up", \
      NULL, GATE_UNSAFE_DATABASE) \
    X(MONGO_VERSIONS, "mongo_versions", true, NONE, \
      "all members run MongoDB 4.4 or later, or all run an earlier version: the two order configs differently", \
      "the database members' versions don't go together", \
      NULL, GATE_UNSAFE_DATABASE) \
    X(DEBTS, "debts", true, COUNT, \
      "there is room for one more debt (a released step whose request may still take effect)", \
      "too many released steps may still take effect", \
      NULL, NULL) \
    X(CLOCK, "clock", false, MS, \
      "a majority's clocks agree within 5 s, and the leader's is one of them", \
      "the nodes' clocks differ", \
      "the nodes' clocks differ", NULL) \
    X(DATABASE_TARGET, "database_target", true, COUNT, \
      "each of `databases` answers in the destination, without an obstacle", \
      "a database in the destination can't be promoted", \
      "a database can't take over", GATE_UNSAFE_DATABASE) \
    X(DATABASE_SOURCE, "database_source", true, COUNT, \
      "each of `databases` has one primary, which is the switchover's destination or lists it as a follower and isn't `one_way`, and its program names no obstacle to a switchover. It can't be skipped", \
      "a database's primary can't hand over", \
      NULL, GATE_UNSAFE_DATABASE)
/* clang-format on */

enum gate {
#define X(name, ...) GATE_##name,
    GATE_TABLE(X)
#undef X
        GATE_COUNT
};
static_assert(GATE_COUNT <= 32, "gates are bits of a uint32_t");

/* The gate target_ready fails with this value if a zone, replica set or latch has a fence whose
 * epoch is newer than any that the group knows. */
#define GATE_TARGET_IS_NEWER UINT64_MAX

/* The gate target_ready fails with this value if DNS couldn't send users to a switchover's
 * destination. Without `switchover_needs_dns` in the spec, the gate passes with this value, and
 * the preview warns. */
#define GATE_TARGET_LACKS_DNS (UINT64_MAX - 1)

/* The gate target_ready fails with this value for a switchover out of a region that is down
 * together with its nodes, if a program of `before_switch` may need that region, and an automatic
 * failover follows. */
#define GATE_TARGET_NEEDS_FAILOVER (UINT64_MAX - 2)
/* The gate target_ready fails with this value for a person's move out of a region that serves, if a
 * zone's primary can't sign the changed records (DNSSEC). */
#define GATE_TARGET_UNSIGNED (UINT64_MAX - 3)
/* The gate flapping fails with this value if two cut-overs were given up within an hour. */
#define GATE_FLAPPING_FRUITLESS UINT64_MAX

/* The gate target_healthy passes with this value if the destination is a cold standby (a region
 * scaled to zero replicas; see core/capacity.h). */
#define GATE_TARGET_IS_COLD UINT64_MAX

/* The gate target_healthy fails with this value if the destination is up again after an outage, but
 * hasn't yet been up for the time `confirm` (core/steady.h). */
#define GATE_TARGET_WAS_DOWN (UINT64_MAX - 1)

/* The gate target_healthy fails with this value if no region can take the service. */
#define GATE_TARGET_IS_NONE (UINT64_MAX - 2)

/* The gate target_healthy passes with this value if the destination's checks can't pass before its
 * database is promoted (service_databases_await_promotion). */
#define GATE_TARGET_AWAITS_PROMOTION (UINT64_MAX - 3)

/* The gate mongo_config fails with this value if the only members that answer are those that a
 * forced reconfiguration left out of the replica set. */
#define GATE_CONFIG_OF_OLD_SIDE UINT64_MAX

#define GATE_BIT(gate) (UINT32_C(1) << (gate))

enum gate_result { GATE_PASS, GATE_FAIL, GATE_SKIPPED, GATE_NOT_APPLICABLE, GATE_RESULT_COUNT };

/* The result of evaluating one gate. `value` and `limit` are in the gate's unit (see gate_unit).
 * UINT64_MAX means infinite. */
struct gate_reading {
    enum gate_result result;
    uint64_t value, limit;
    /* For the gate replication_lag, the age of the measured lag and the highest age allowed; 0 for
     * other gates. */
    uint64_t age_ms, age_limit_ms;
};

enum gate_unit { GATE_UNIT_NONE, GATE_UNIT_MS, GATE_UNIT_COUNT, GATE_UNIT_VOTES };

const char *gate_word(enum gate gate);
const char *gate_doc(enum gate gate);
const char *gate_failure_text(enum gate gate);
const char *gate_obstacle_text(enum gate gate);
const char *gate_lay_text(enum gate gate);
const char *gate_result_text(enum gate_result result);
enum gate_unit gate_unit(enum gate gate);
/* Whether the gate also applies to an operator's move, unless the operator skips it by name. */
bool gate_is_manual(enum gate gate);
/* Whether an operator may skip this gate. That is so for all gates except mongo_member and
 * mongo_majority, without which a promotion is impossible, and database_source, without which a
 * switchover would lose writes. */
bool gate_is_skippable(enum gate gate);
/* Whether the gate is about the replica set or a watched database. */
bool gate_is_of_database(enum gate gate);
/* Whether the gate applied to the move whose reading this is. */
bool gate_applies(enum gate gate, const struct gate_reading *reading);
/* Returns the gate whose name is `text`, such as "mode", or GATE_COUNT if there is no such gate. */
enum gate gate_from_word(const char *text);

#endif
