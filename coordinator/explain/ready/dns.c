/* Adds the rows about DNS to the output of `noctuactl ready`: whether Route 53's health checks of
 * the record sets would let it send users to the standby, and whether name servers now answer with
 * the active region. The facts come from explain/dns.h. These rows can warn but never fail. */
#include "dns.h"
#include "ready.h"

static void add_record_health(struct ready *ready, const struct set_checks *checks,
                              uint32_t region) {
    const struct facts *facts = ready->facts;
    const struct set_check *check = &checks->regions[region];
    char age[DURATION_TEXT_SIZE];
    if (check->result == SET_CHECK_NONE) {
        return;
    }
    bool fails = dns_find_failing_check(facts, ready->service, region) != NULL;
    const char *meaning =
        fails ? ". Route 53 sends no users there while another region's record set is healthy"
        : check->result == SET_CHECK_FAILS ? ". The region is a cold standby"
                                           : "";
    ready_add(ready, "record health",
              document_format("%s, %s, read %s ago%s", document_region_name(facts->state, region),
                              check->words, document_duration(facts->now_ms - checks->read_ms, age),
                              meaning),
              "passes", ready_warn_unless(!fails && check->result != SET_CHECK_UNREAD));
}

void ready_add_dns(struct ready *ready) {
    const struct dns_facts dns = dns_find_facts(ready->facts, ready->service);
    enum answers_result result = dns.answers.result;
    if (dns.checks != NULL && dns.checks->read_ms == 0) {
        ready_add(ready, "record health", document_text("not read yet"), "passes", READY_WARNING);
    } else if (dns.checks != NULL) {
        add_record_health(ready, dns.checks, ready->rehearsal->to);
        add_record_health(ready, dns.checks, ready->rehearsal->lost);
    }
    if (result != ANSWERS_OFF) {
        ready_add(ready, "dns answers", dns_describe_answers(ready->facts, ready->service),
                  "the active region",
                  ready_warn_unless(result == ANSWERS_RIGHT || result == ANSWERS_PRIVATE));
    }
}
