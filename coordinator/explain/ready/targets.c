/* Adds the rows to the output of `noctuactl ready` about the targets that a move changes: the zones
 * with their records and TTLs, the latch, and the replica set's fence. Further rows say whether
 * Route 53's health checks would let it send users to the standby, and whether name servers answer
 * with the active region. The rows show the leader's last readings; this file sends no requests. */
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/dns.h"
#include "explain/group.h"
#include "explain/shown_text.h"
#include "explain/target_advice.h"
#include "explain/words.h"
#include "rows.h"

#define TTL_MAX_S 60

/* Adds the row for one target to the output of `noctuactl ready`. The target is the replica set if
 * `zone` is NULL, the latch if `zone` is LATCH_NAME, and otherwise the zone with this ID. */
static void add_target(struct ready *ready, const char *zone, const char *limit) {
    const struct facts *facts = ready->facts;
    struct target_facts target = facts_read_target(facts, ready->service, zone);
    struct concern wrong = {0};
    char what[DNS_NAME_SIZE + 8] = "mongo fence";
    if (zone != NULL && text_equal(zone, LATCH_NAME)) {
        (void)TEXT_COPY(what, "latch object");
    } else if (zone != NULL) {
        (void)snprintf(what, sizeof what, "zone %s", zone);
    }
    bool right = target.result == TARGET_RIGHT;
    ready->unread += target.result == TARGET_NOT_READ;
    concern_advise_on_target(facts, ready->service, &target, &wrong);
    concern_say(wrong.text, "%s%s", wrong.command[0] == '\0' ? "" : ": ", wrong.command);
    ready_add(ready, what,
              right ? document_format("as it should be, read %s ago",
                                      DURATION_OF(facts->now_ms - target.read_ms))
                    : document_text(wrong.text),
              limit, ready_pass_if(right));
}

/* Adds the row that says whether an own zone's primary would survive the active region. While the
 * primary is down, no record can change. */
static void add_server(struct ready *ready, const struct spec_zone *zone) {
    const struct spec *spec = &ready->facts->state->spec;
    uint32_t region = spec_find_region(spec, zone->server_region);
    uint32_t lost = ready->rehearsal->lost;
    const char *what = "dns server", *limit = "in no serving region";
    if (region == NONE_INDEX) {
        ready_add(ready, what, document_format("%s is outside the regions", zone->server), limit,
                  READY_PASS);
        return;
    }
    const struct spec_region *own = &spec->regions[region];
    bool dies = dns_server_dies_with(spec, zone, lost);
    bool may_serve = spec_may_serve(spec, ready->service, region);
    const char *danger = region == lost ? ", and would die with it"
                         : dies         ? ", and shares the active region's `risk_group`"
                         : may_serve    ? ", so no failover could take users out of that region"
                                        : NULL;
    ready_add(ready, what,
              danger == NULL ? document_format("%s is in %s", zone->server, own->name)
                             : document_format("%s is in %s%s: move the primary of %s to a region "
                                               "that doesn't serve",
                                               zone->server, own->name, danger, zone->id),
              limit, dies ? READY_FAIL : ready_warn_unless(!may_serve));
}

void ready_add_targets(struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        add_target(ready, spec->zones[z].id, "records, fence");
        if (spec->zones[z].server[0] != '\0') {
            add_server(ready, &spec->zones[z]);
        }
    }
    if (spec_writes_config(&spec->mongo)) {
        add_target(ready, NULL, "this service's");
    }
}

/* Adds the row that says whether the latch is armed, which means that it decides where the DNS
 * records send users. An armed latch is required only while the service is in its home region.
 * Elsewhere the row always passes, because a move or a repair has then pointed the records to the
 * active region alone, and the latch is expected to be unarmed. */
static void add_latch_records(struct ready *ready, const struct latch_facts *latch) {
    const struct state *state = ready->facts->state;
    const struct service *s = &state->services[ready->service];
    bool at_home = s->active == state->spec.services[ready->service].home;
    bool armed = dns_latch_is_armed(s, latch);
    ready_add(ready, "latch records",
              !at_home ? document_text("not armed, as it has to be away from home")
              : armed  ? document_text("armed")
                       : document_format("not armed: %s", ADVICE(dns_prepare, s->name)),
              "armed", ready_pass_if(armed || !at_home));
}

/* Adds the row that says whether the nodes have permission to write the latch's S3 object. Every
 * node needs that permission, because the leader may die with its region, and any other node may
 * then lead. */
static void add_latch_rights(struct ready *ready, const struct latch_facts *latch) {
    const struct state *state = ready->facts->state;
    uint32_t n = 0;
    for (; n < state->node_count; n++) {
        const struct report *report = facts_current_report(ready->facts, n);
        if (report != NULL && (report->unwritable_latches >> ready->service & 1) != 0) {
            break;
        }
    }
    if (latch->write_ms != 0 && latch->write_error[0] == '\0' && n < state->node_count) {
        ready_add(ready, "latch rights",
                  document_format("%s couldn't write it: give every node the rights",
                                  state->nodes[n].name),
                  "to write it", READY_FAIL);
        return;
    }
    ready_add(ready, "latch rights",
              document_text(latch->write_ms == 0            ? "not tried yet"
                            : latch->write_error[0] == '\0' ? "every node may write it"
                                                            : latch->write_error),
              "to write it",
              latch->write_ms == 0 ? READY_WARNING : ready_pass_if(latch->write_error[0] == '\0'));
}

/* Adds the rows about the latch to the output of `noctuactl ready`. They can fail, but such a
 * failure doesn't prevent a move. Without a working latch, the move merely depends on Route 53
 * accepting changes to the records. */
void ready_add_latch(struct ready *ready) {
    const struct facts *facts = ready->facts;
    if (!spec_has_latch(&facts->state->spec.services[ready->service]) ||
        !readings_are_leaders(facts->readings)) {
        return;
    }
    const struct latch_facts latch = facts_read_latch(facts, ready->service);
    add_target(ready, LATCH_NAME, "its word, fence");
    add_latch_rights(ready, &latch);
    if (latch.checks_ms == 0) {
        ready_add(
            ready, "latch checkers",
            document_text(latch.checks_error[0] == '\0' ? "not asked yet" : latch.checks_error),
            "can read it", READY_WARNING);
    } else {
        ready_add(ready, "latch checkers",
                  document_format("%s, asked %s ago",
                                  latch.checks_problem[0] == '\0' ? "they can read it"
                                                                  : latch.checks_problem,
                                  DURATION_OF(facts->now_ms - latch.checks_ms)),
                  "can read it", ready_pass_if(latch.checks_problem[0] == '\0'));
    }
    add_latch_records(ready, &latch);
}

static void add_name_finding(struct ready *ready, const struct name_finding *finding) {
    switch (finding->problem) {
    case NAME_LEFT_BEHIND:
        ready_warn(ready, "record sets", "the spec's", "%s", finding->words);
        break;
    case NAME_REFUSED:
    case NAME_LEADS_NOWHERE:
    case NAME_NO_EFFECT:
        ready_warn(ready, "record values", "lead to the region", "%s", finding->words);
        break;
    case NAME_MOVES_EARLY:
    case NAME_MOVES_ITSELF:
        ready_add(ready, "dns failover", document_text(finding->words), "skips no step",
                  ready_warn_unless(finding->problem == NAME_MOVES_ITSELF));
        break;
    }
}

/* Adds a row for each reason why users might not follow a move, or might move without one. A zone
 * that hasn't been read has its own row. */
static void add_name_findings(struct ready *ready) {
    struct name_findings findings;
    (void)dns_find_name_findings(ready->facts, ready->service, &findings);
    for (uint32_t i = 0; i < findings.count; i++) {
        add_name_finding(ready, &findings.items[i]);
    }
    if (findings.left_out > 0) {
        ready_warn(ready, "record sets", "the spec's", DNS_MORE_FINDINGS, findings.left_out);
    }
}

/* Warns of each zone in which a record's TTL differs from the TTL in the spec, and returns whether
 * there was such a zone. Resolvers use the TTL that is in the zone until a move or a repair
 * overwrites it with the spec's. */
static bool add_ttl_of_zones(struct ready *ready) {
    const struct facts *facts = ready->facts;
    const struct spec_service *spec = &facts->state->spec.services[ready->service];
    bool any = false;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        struct target_facts target = facts_read_target(facts, ready->service, spec->zones[z].id);
        if (target.ttl != NULL && target.ttl[0] != '\0') {
            ready_add(ready, "ttl", document_text(target.ttl), "60s", READY_WARNING);
            any = true;
        }
    }
    return any;
}

/* Adds the rows about TTLs to the output of `noctuactl ready`. If the TTLs in some zones differ
 * from the spec, each of these zones gets a warning. Otherwise one row shows the longest TTL in the
 * spec. */
static void add_ttl(struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    uint32_t longest = 0;
    const char *record_name = "";
    for (uint32_t i = 0; i < spec->record_count; i++) {
        /* An alias has the TTL of the record that it points to. */
        bool has_ttl = spec->records[i].kind != RECORD_ALIAS;
        if (has_ttl && spec->records[i].ttl_s > longest) {
            longest = spec->records[i].ttl_s;
            record_name = spec->records[i].name;
        }
    }
    if (add_ttl_of_zones(ready)) {
        return;
    }
    uint64_t seen_s = dns_seen_ttl_ms(ready->facts, ready->service) / 1000;
    if (seen_s > longest && seen_s > TTL_MAX_S) {
        ready_warn(ready, "ttl", "60s",
                   "%" PRIu64
                   "s in the answers that users get: an alias has its target's TTL, so lower that",
                   seen_s);
    } else if (longest > 0) {
        ready_add(ready, "ttl", document_format("%" PRIu32 "s, %s", longest, record_name), "60s",
                  ready_warn_unless(longest <= TTL_MAX_S));
    }
}

static void add_record_health(struct ready *ready, const struct set_checks *checks,
                              uint32_t region) {
    const struct facts *facts = ready->facts;
    const struct set_check *check = &checks->regions[region];
    if (check->result == SET_CHECK_NONE) {
        return;
    }
    bool fails = dns_find_failing_check(facts, ready->service, region) != NULL;
    const char *meaning =
        fails ? ". Route 53 sends no users there while another region's record set is healthy"
        : check->result == SET_CHECK_FAILS ? ". The region is a cold standby"
                                           : "";
    ready_add(ready, "record health",
              document_format("%s, %s, read %s ago%s", region_name(facts->state, region),
                              TEXT_OF(facts, ready->service, check->words),
                              DURATION_OF(facts->now_ms - checks->read_ms), meaning),
              "passes", ready_warn_unless(!fails && check->result != SET_CHECK_UNREAD));
}

static void add_rehearsals(struct ready *ready, const struct dns_facts *dns) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const struct zone_rehearsal *found = &dns->rehearsals[z];
        if (found->cannot_sign) {
            ready_add(ready, "dns signatures", document_format(DNS_UNSIGNED, spec->zones[z].id),
                      "valid", READY_FAIL);
        } else if (found->result != REHEARSAL_OFF) {
            ready_add(ready, "dns rehearsal",
                      document_format("zone %s: %s", spec->zones[z].id, found->words), "all follow",
                      ready_warn_unless(found->result == REHEARSAL_FOLLOWS ||
                                        found->result == REHEARSAL_SKIPPED));
        }
    }
}

static void add_way(struct ready *ready, const struct public_way *way) {
    if (way->result != WAY_OFF) {
        ready_add(ready, "public name",
                  document_text(way->result == WAY_NOT_YET ? "not followed yet" : way->words),
                  "follows a move",
                  ready_warn_unless(way->result == WAY_THROUGH || way->result == WAY_HIDDEN));
    }
}

void ready_add_dns(struct ready *ready) {
    const struct dns_facts dns = dns_find_facts(ready->facts, ready->service);
    enum answers_result result = dns.answers.result;
    add_name_findings(ready);
    add_ttl(ready);
    if (dns.checks != NULL && dns.checks->read_ms == 0) {
        ready_add(ready, "record health", document_text("not read yet"), "passes", READY_WARNING);
    } else if (dns.checks != NULL) {
        add_record_health(ready, dns.checks, ready->rehearsal->to);
        add_record_health(ready, dns.checks, ready->rehearsal->lost);
    }
    if (result != ANSWERS_OFF) {
        ready_add(ready, "dns answers", dns_describe_answers(ready->facts, ready->service),
                  "the active region",
                  ready_warn_unless((result == ANSWERS_RIGHT && !dns.answers.has_weakness) ||
                                    result == ANSWERS_PRIVATE));
    }
    add_rehearsals(ready, &dns);
    add_way(ready, &dns.way);
}
