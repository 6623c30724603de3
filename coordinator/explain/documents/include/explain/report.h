/* The JSON documents of `noctuactl report` (docs/topics/report.md). They are made from the ledger
 * (core/ledger.h), the state's long-term record of outages, backups and drills. They have these
 * keys:
 *
 * report      {runbooks [..] (documents.h), at, since_ms, services [figures], outages [outage],
 *             backups [backup]}; the newest outage comes first
 * figures     {service, from_at, is_cut, outages, down_ms, mttr_ms, mtbf_ms,
 *             objectives [{what, declared_ms, real_ms, result "met"|"MISSED"|"unknown"|null}],
 *             runs_from_at, backups {good, bad, missed, percent}, drills {the same}}
 *             from_at: the time at which the figures begin.
 *             is_cut: the kept data don't reach back as far as `since_ms` asks
 * outage      {service, region, cause "down"|"errors", began_at, ended_at, lasted_ms, ttl_ms,
 *             ending "lasts"|"came back"|"moved"|"released", to, epoch, writable_after_ms,
 *             mended_epoch, verified, verified_by "request"|"name servers"|null,
 *             check, check_code, held_step, held_error, unserved}
 *             verified: whether the leader saw users served; null if the end isn't known.
 *             The last five are struct outage_notes (core/ledger.h)
 * post-mortem {move (a row of history), mended_by (the row of `mended_epoch`), outage, rto_ms,
 *             rpo_ms, timeline [event], timeline_is_cut}
 */
#ifndef EXPLAIN_REPORT_H
#define EXPLAIN_REPORT_H

#include <jansson.h>

#include "explain/facts.h"

/* Builds the JSON output of `noctuactl report` for the last `since_ms` milliseconds. If `since_ms`
 * is 0, it covers all the data that are kept. An empty `service` stands for all services. */
json_t *document_report_since(const struct facts *facts, const char *service, uint64_t since_ms);

json_t *document_post_mortem(const struct facts *facts, uint32_t service, const struct move *move);

#endif
