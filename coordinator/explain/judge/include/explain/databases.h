/* Questions about a service's watched databases (core/database.h). */
#ifndef EXPLAIN_DATABASES_H
#define EXPLAIN_DATABASES_H

#include "core/service_databases.h"
#include "explain/concern.h"
#include "explain/facts.h"

/* The leader has the readings of all nodes, and any other node only its own. */
void facts_view_database(const struct facts *facts, uint32_t service, uint32_t database,
                         struct database_view *ret);

/* Appends a text such as "ledger in us-west-2 is standby (Patroni is paused)". The program's own
 * words are left out for the HTTP port. */
void database_say_role(const struct facts *facts, uint32_t service, uint32_t database,
                       uint32_t region, const struct database_reading *reading,
                       char text[CONCERN_TEXT_SIZE]);

/* Returns false unless the database's program names an obstacle to a switchover to `to`. Otherwise
 * appends a text such as "ledger in us-east-1 allows no switchover (Patroni is paused)". */
bool database_say_switchover_obstacle(const struct facts *facts, uint32_t service,
                                      uint32_t database, const struct database_view *view,
                                      uint32_t to, char text[CONCERN_TEXT_SIZE]);

/* Writes one of the warnings that the database's program has printed on this node, in any region.
 * They count from 0. Returns false if there is no such warning, and always for the HTTP port. */
bool database_say_warning(const struct facts *facts, uint32_t service, uint32_t database,
                          uint32_t number, char text[CONCERN_TEXT_SIZE]);

/* Looks for a database that fails one of the `failing` gates of a move to `to`, for another reason
 * than a slow standby. If there is one, appends the cause and returns true. */
bool databases_say_obstacle(const struct facts *facts, uint32_t service, uint32_t to,
                            uint32_t failing, char text[CONCERN_TEXT_SIZE]);

/* Returns true if a database of another region answers but doesn't follow the active region's, and
 * the service has a runbook of the usual name for that. `command` then starts this runbook. */
bool databases_advise_way_back(const struct facts *facts, uint32_t service,
                               char command[CONCERN_TEXT_SIZE]);

/* Whether AWS is working on the promotion of the service's move, and hasn't taken longer than is
 * usual. Such a move isn't stuck, although a minute passes without a primary. */
bool databases_await_aws(const struct facts *facts, uint32_t service);

/* Returns false unless a move with these gates may lose acknowledged writes of a watched database.
 * Otherwise *ret_ms is the longest span of such writes, or UINT64_MAX if that is unknown. */
bool databases_may_lose(enum execution_kind kind, const struct gate_reading gates[GATE_COUNT],
                        uint64_t *ret_ms);
/* The same for a move that has ended. One that has changed nothing has lost nothing. */
bool databases_may_have_lost(const struct move *move, uint64_t *ret_ms);
/* Whether a failover to the region would leave a primary that may have taken writes while no node
 * could read it. No lag bounds the loss of such a failover. */
bool databases_may_hide_writes(const struct facts *facts, uint32_t service, uint32_t to);

/* The one view of the service's replica set and watched databases. */
void facts_view_databases(const struct facts *facts, uint32_t service,
                          struct service_databases *ret);

#endif
