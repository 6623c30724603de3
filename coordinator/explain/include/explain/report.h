/* The documents of `noctuactl report` (docs/topics/report.md), from the ledger (core/ledger.h).
 *
 * report      {runbooks [..] (documents.h), at, since_ms, services [figures], outages [outage],
 *             backups [backup]}; the newest outage comes first
 * figures     {service, from_at, is_cut, outages, down_ms, mttr_ms, mtbf_ms,
 *             objectives [{what, declared_ms, real_ms, result "met"|"MISSED"|"unknown"|null}],
 *             runs_from_at, backups {good, bad, missed, percent}, drills {the same}}
 *             from_at: where the figures begin; is_cut: the data begin later than `since_ms` asks
 * outage      {service, region, cause "down"|"errors", began_at, ended_at, lasted_ms, ttl_ms,
 *             ending "lasts"|"came back"|"moved"|"released", to, epoch, writable_after_ms}
 * post-mortem {move (a row of history), outage, rto_ms, rpo_ms, timeline [event], timeline_is_cut}
 */
#ifndef EXPLAIN_REPORT_H
#define EXPLAIN_REPORT_H

#include "explain/documents.h"

/* service "": all. since_ms 0: as far back as the data reach. */
json_t *document_report_since(const struct facts *facts, const char *service, uint64_t since_ms);

/* The kept row of history with that epoch; NULL: none. */
const struct move *document_find_move(const struct state *state, const char *service,
                                      uint64_t epoch);
json_t *document_post_mortem(const struct facts *facts, uint32_t service, const struct move *move);

#endif
