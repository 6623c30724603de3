/* Answers `noctuactl selftest`: chooses the DNS names for the test, starts the test on the leader,
 * and describes its results (core/selftest.h). The report itself contains only numbers and the
 * fixed sentences of this file. Any text that names the user's zone or quotes the DNS provider goes
 * under the key `notes`, which noctuactl prints separately. */
#include <assert.h>
#include <ctype.h>
#include <openssl/sha.h>
#include <string.h>
#include <strings.h>

#include "base/advice.h"
#include "base/log.h"
#include "base/text.h"
#include "config/name_findings.h"
#include "explain/words.h"
#include "server_private.h"

/* The longest domain that `noctuactl selftest` accepts. The test puts two more labels in front of
 * the domain, and the result must still be a valid DNS name. */
#define DOMAIN_LENGTH_MAX 200

static const struct {
    const char *name, *passed;
} checks[SELFTEST_CHECK_COUNT] = {
    [SELFTEST_LEFTOVERS] = {"leftovers", "no earlier test has left records"},
    [SELFTEST_DOMAIN] = {"domain", "the zone has the test's domain"},
    [SELFTEST_NEW_FENCE] = {"new fence", "created"},
    [SELFTEST_NEW_RECORD] = {"new record", "created"},
    [SELFTEST_CHANGE] = {"fenced change", "accepted; the fence and the record changed together"},
    [SELFTEST_SYNC] = {"in sync", "the zone reports the change as complete"},
    [SELFTEST_SERVERS] = {"name servers", "they answer with the change"},
    [SELFTEST_STALE_FENCE] = {"stale fence", "refused; nothing changed"},
    [SELFTEST_STALE_RECORD] = {"stale record", "refused; nothing changed"},
    [SELFTEST_SECOND_FENCE] = {"second fence", "refused; nothing changed"},
    [SELFTEST_LATCH] = {"latch", "the name servers follow the object of the latch's timer"},
    [SELFTEST_CLEANUP] = {"cleanup", "the test's records are gone"},
};

static const struct {
    const char *code, *text;
} findings[SELFTEST_FINDING_COUNT] = {
    [SELFTEST_NOT_RUN] = {"not_run", ""},
    [SELFTEST_PASSED] = {"passed", NULL},
    [SELFTEST_SWEPT] = {"swept", "deleted the records of an interrupted test"},
    [SELFTEST_NOT_ASKED] = {"not_asked", "not measured: set inspect.name_server"},
    [SELFTEST_PRIVATE] = {"private", "not measured in a private zone: set inspect.name_server"},
    [SELFTEST_NO_TIMER] = {"no_timer", "not measured: see `dns prepare --timer`"},
    [SELFTEST_REPLY_LOST] = {"reply_lost", "not measured, because the change's reply was lost"},
    [SELFTEST_SILENT] = {"silent", "a name server gives no answer: check it, and port 53"},
    [SELFTEST_POSTPONED] = {"postponed", "the records are deleted after the move"},
    [SELFTEST_LATE] = {"late", "not done within 2 minutes"},
    [SELFTEST_NO_DOMAIN] = {"no_domain", "the zone lacks the test's domain; nothing was created"},
    [SELFTEST_NO_ANSWER] = {"no_answer", "the zone gives no usable answer"},
    [SELFTEST_DENIED] = {"denied", "the zone rejects the node's credentials, rights or clock"},
    [SELFTEST_REFUSED] = {"refused", "the zone refused a valid change"},
    [SELFTEST_NOT_APPLIED] = {"not_applied", "the zone accepted a change, but doesn't show it"},
    [SELFTEST_PARTLY_APPLIED] = {"partly_applied",
                                 "the zone applied a part of the change: moves are unsafe here"},
    [SELFTEST_STALE_ACCEPTED] = {"stale_accepted",
                                 "the zone accepted a stale change: moves are unsafe here"},
    [SELFTEST_FOREIGN] = {"foreign", "somebody else has written to the test's names"},
    [SELFTEST_YIELDED] = {"yielded", "stopped for a service's move: run the test again"},
};
static_assert(SELFTEST_LIMIT_MS == 120000, "the text of SELFTEST_LATE names the limit");

/* --- the plan --- */

/* Returns a default domain under which `noctuactl selftest` can create its records in a Route 53
 * zone. The spec has only the zone's ID, not its domain. So this function takes the shortest name
 * among the service's records in the zone, without a leading "*.". */
static const char *find_domain(const struct spec_service *service, uint32_t zone) {
    const char *shortest = "";
    for (uint32_t i = 0; i < service->record_count; i++) {
        const char *name = service->records[i].name;
        name += text_starts_with(name, "*.") ? strlen("*.") : 0;
        if (service->records[i].zone == zone &&
            (shortest[0] == '\0' || strlen(name) < strlen(shortest))) {
            shortest = name;
        }
    }
    return shortest;
}

/* Looks for the zone with this ID in the spec. Copies its settings to *ret from the first service
 * that uses the zone, and returns a domain within the zone, which may be stored in `name`. A zone's
 * name alone means its first view. Returns NULL if no service uses the
 * zone. */
static const char *find_zone(const struct spec *spec, const char *id, struct spec_zone *ret,
                             char name[DNS_NAME_SIZE]) {
    for (uint32_t s = 0; s < spec->service_count; s++) {
        const struct spec_service *service = &spec->services[s];
        for (uint32_t z = 0; z < service->zone_count; z++) {
            if (strcasecmp(service->zones[z].id, id) == 0 ||
                strcasecmp(spec_zone_name(&service->zones[z], name), id) == 0) {
                *ret = service->zones[z];
                return ret->server[0] != '\0' ? spec_zone_name(ret, name) : find_domain(service, z);
            }
        }
    }
    return NULL;
}

const struct spec_service *selftest_timed_service(const struct spec *spec, const char *zone) {
    for (uint32_t s = 0; s < spec->service_count; s++) {
        if (spec_has_latch(&spec->services[s]) && text_equal(spec->services[s].zones[0].id, zone)) {
            return &spec->services[s];
        }
    }
    return NULL;
}

static void find_latch(const struct spec *spec, struct selftest_plan *plan) {
    const struct spec_service *service = selftest_timed_service(spec, plan->zone.id);
    if (service != NULL) {
        (void)TEXT_COPY(plan->latch_service, service->name);
        (void)TEXT_APPEND(plan->timer, LATCH_TIMER_PREFIX "%s", service->zones[0].fence_name);
        plan->bucket = service->latch.bucket;
    }
}

/* Returns whether any service has a record or a fence at or below `domain`. */
static bool has_names_within(const struct spec *spec, const char *domain) {
    bool has = false;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        const struct spec_service *service = &spec->services[s];
        for (uint32_t z = 0; z < service->zone_count; z++) {
            has = has || name_is_within(service->zones[z].fence_name, domain);
        }
        for (uint32_t i = 0; i < service->record_count; i++) {
            has = has || name_is_within(service->records[i].name, domain);
        }
    }
    return has;
}

static bool consists_of(const char *text, const char *characters) {
    return text[0] != '\0' && text[strspn(text, characters)] == '\0';
}

/* Copies a DNS name in lower case and without a trailing dot. Returns false if the name is
 * malformed or too long. */
static bool copy_name(const char *text, char to[DOMAIN_LENGTH_MAX + 1]) {
    if (!text_copy(to, DOMAIN_LENGTH_MAX + 1, text)) {
        return false;
    }
    for (char *at = to; *at != '\0'; at++) {
        *at = (char)(*at == '.' && at[1] == '\0' ? '\0' : tolower((unsigned char)*at));
    }
    return consists_of(to, "abcdefghijklmnopqrstuvwxyz0123456789-_.") && to[0] != '.' &&
           strstr(to, "..") == NULL && !text_ends_with(to, ".");
}

/* Validates the request of `noctuactl selftest`, and fills `plan` with the DNS zone and the names
 * that the test will use. If the request is invalid, answers it with an error and returns false. */
static bool make_plan(struct operator_request *request, const struct state *state,
                      struct selftest_plan *plan) {
    const Noctua__SelftestRequest *asked = request->message->selftest;
    const char *id = asked->zone;
    char zone[DOMAIN_LENGTH_MAX + 1], *domain = plan->domain, hash[SELFTEST_ID_LENGTH + 1];
    char name[DNS_NAME_SIZE];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    if (strlen(asked->id) != SELFTEST_ID_LENGTH || !consists_of(asked->id, "0123456789abcdef")) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED", "the test's ID is malformed");
    }
    (void)TEXT_COPY(plan->id, asked->id);
    id += text_starts_with(id, "/hostedzone/") ? strlen("/hostedzone/") : 0;
    const char *usual = find_zone(&state->spec, copy_name(id, zone) ? zone : id, &plan->zone, name);
    if (usual == NULL &&
        (asked->domain[0] == '\0' || !consists_of(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") ||
         !TEXT_COPY(plan->zone.id, id))) {
        return request_fail(request, EXIT_CODE_USAGE, "NOT_FOUND",
                            "the spec has no zone '%.100s'. Name a zone as the spec's `zone` does, "
                            "or give another hosted zone's ID and its domain",
                            asked->zone);
    }
    const char *wanted = asked->domain[0] != '\0' ? asked->domain : usual;
    if (!copy_name(wanted, domain)) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            "'%.100s' can't be the test's domain: give a DNS name in the zone, of "
                            "at most %d characters",
                            wanted, DOMAIN_LENGTH_MAX);
    }
    if (plan->zone.server[0] != '\0' && !text_equal(domain, spec_zone_name(&plan->zone, name))) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            "an own zone is tested below its own name: leave the domain out");
    }
    /* The DNS names that the test creates include a hash of the group's name. Otherwise, if two
     * groups shared a zone, one could mistake the other's test records for leftovers of its own
     * earlier test, and delete them. */
    (void)SHA256((const uint8_t *)state->cluster, strlen(state->cluster), digest);
    text_to_hex(digest, SELFTEST_ID_LENGTH / 2, hash);
    find_latch(&state->spec, plan);
    plan->zone.fence_name[0] = '\0';
    (void)TEXT_APPEND(plan->zone.fence_name, "_" SELFTEST_MARK "-%s.%s", hash, domain);
    return !has_names_within(&state->spec, plan->zone.fence_name) ||
           request_fail(request, EXIT_CODE_REFUSED, "EXISTS",
                        "a service uses the test's name %s: give another domain",
                        plan->zone.fence_name);
}

static json_t *describe_plan(const struct selftest_plan *plan, const struct facts *facts) {
    json_t *document = json_object();
    document_set(document, "zone", document_text(plan->zone.id));
    document_set(document, "domain", document_text(plan->domain));
    document_set(document, "node", document_text(facts->node));
    document_set(document, "fence", document_text(plan->zone.fence_name));
    document_set(document, "record", document_format("%s.%s", plan->id, plan->zone.fence_name));
    document_set(document, "mark", document_text(SELFTEST_MARK));
    document_set(document, "latch", document_text(plan->latch_service));
    return document;
}

/* --- the report --- */

static const char *result_word(enum selftest_finding finding) {
    return finding >= SELFTEST_FIRST_FAILURE                         ? "FAIL"
           : finding >= SELFTEST_FIRST_WARNING                       ? "warning"
           : finding == SELFTEST_PASSED || finding == SELFTEST_SWEPT ? "pass"
                                                                     : "skipped";
}

static json_t *describe_check(const struct selftest_report *report, enum selftest_check check) {
    const struct selftest_result *result = &report->results[check];
    enum selftest_finding finding = result->finding;
    const char *text = finding == SELFTEST_PASSED ? checks[check].passed : findings[finding].text;
    if (check == SELFTEST_LATCH && (finding == SELFTEST_DENIED || finding == SELFTEST_NO_ANSWER)) {
        text = "the timer's object can't be read or written";
    }
    json_t *row = json_object();
    document_set(row, "check", document_text(checks[check].name));
    document_set(row, "result", document_text(result_word(finding)));
    document_set(row, "code", document_text(findings[finding].code));
    document_set(row, "took_ms", document_number_if(result->is_timed, result->took_ms));
    document_set(row, "text",
                 check == SELFTEST_SERVERS && report->asked_servers > 0
                     ? document_format("%u of %u: %s", (unsigned)report->current_servers,
                                       (unsigned)report->asked_servers, text)
                     : document_text(text));
    return row;
}

/* Returns a note for the user that says which permissions `noctuactl selftest` needs in the DNS
 * zone. */
static json_t *describe_rights(const struct spec_zone *zone) {
    if (zone->server[0] != '\0') {
        return document_format(
            "The zone's key must be allowed to update TXT records at %s and below. BIND: `grant "
            "KEY subdomain %s. TXT;`. Knot: in an ACL with `action: update`, `update-owner: name`, "
            "`update-owner-match: sub-or-equal` and `update-owner-name: [%s.]`",
            zone->fence_name, zone->fence_name, zone->fence_name);
    }
    return document_format(
        "%s needs route53:ListResourceRecordSets and route53:ChangeResourceRecordSets on "
        "hostedzone/%s, and route53:GetChange. If its policy limits changes, allow CREATE and "
        "DELETE of TXT records, and add \"%s\" and \"*.%s\" to the condition "
        "route53:ChangeResourceRecordSetsNormalizedRecordNames, with ForAllValues:StringLike",
        zone->role[0] != '\0' ? zone->role : "The nodes' role", zone->id, zone->fence_name,
        zone->fence_name);
}

/* Returns the notes that accompany the selftest's report: the details of each result, and advice.
 *
 * Advice on permissions is given if the zone denies a request. It is also given if the user's own
 * name server gives no usable answer when the test creates a record. The reason is that the name
 * server Knot doesn't sign its refusal when a key lacks permission, and an unsigned reply counts as
 * no answer. */
static json_t *list_notes(const struct selftest_plan *plan, const struct selftest_report *report) {
    json_t *notes = json_array();
    bool may_lack_rights = false, is_foreign = false;
    for (enum selftest_check check = 0; check < SELFTEST_CHECK_COUNT; check++) {
        const struct selftest_result *result = &report->results[check];
        if (result->detail[0] != '\0') {
            document_append(notes, document_format("%s: %s", checks[check].name, result->detail));
        }
        is_foreign = is_foreign || result->finding == SELFTEST_FOREIGN;
        may_lack_rights = may_lack_rights ||
                          (result->finding == SELFTEST_DENIED && check != SELFTEST_LATCH) ||
                          (result->finding == SELFTEST_NO_ANSWER && plan->zone.server[0] != '\0' &&
                           (check == SELFTEST_NEW_FENCE || check == SELFTEST_NEW_RECORD));
    }
    if (report->results[SELFTEST_DOMAIN].finding == SELFTEST_NO_DOMAIN) {
        document_append(notes, document_format("Zone %s has no record at or below %s. Give the "
                                               "zone's own domain after its ID",
                                               plan->zone.id, plan->domain));
    }
    if (report->results[SELFTEST_LATCH].finding == SELFTEST_NO_TIMER) {
        document_append(notes, document_format("To time the latch, run the script of: %s",
                                               ADVICE(dns_timer, plan->latch_service)));
    }
    if (may_lack_rights) {
        document_append(notes, describe_rights(&plan->zone));
    }
    if (report->results[SELFTEST_CLEANUP].finding == SELFTEST_POSTPONED) {
        document_append(notes, document_format("The leader deletes the records at %s and below "
                                               "when no service moves. After a change of leader, "
                                               "the next selftest does",
                                               plan->zone.fence_name));
    }
    if (is_foreign || report->results[SELFTEST_CLEANUP].finding >= SELFTEST_FIRST_FAILURE) {
        document_append(notes, document_format("Records may remain at %s and below. %s",
                                               plan->zone.fence_name,
                                               is_foreign ? "Look at them, and delete them by hand"
                                                          : "The next selftest deletes them"));
    }
    return notes;
}

/* Returns the things that the selftest can't verify, and that a person should test by hand. */
static json_t *list_steps_by_hand(const struct spec_zone *zone) {
    static const char *const of_all[] = {
        "Only the leader's credentials were used. Repeat the test after `transfer-leader` to each "
        "other node.",
        "Switch a service without users over and back, and measure how long clients take to "
        "follow.",
    };
    static const char *const of_latch[] = {
        "With a latch: Route 53 accepts the change of records in the script of `dns prepare`.",
        "With a latch: `ready` says that the checkers can read the object. An organisation's "
        "policy may block their anonymous reads.",
        "With a latch: the row `latch rights` of `ready` fails without s3:PutObject, and passes "
        "with it.",
        "With a latch: `aws route53 get-health-check-status` shows Failure for the check `move`, "
        "while users stay at home. Route 53 shows the result before inverting it.",
    };
    json_t *steps = json_array();
    for (size_t i = 0; i < ARRAY_LENGTH(of_all); i++) {
        document_append(steps, document_text(of_all[i]));
    }
    for (size_t i = 0; i < ARRAY_LENGTH(of_latch) && zone->server[0] == '\0'; i++) {
        document_append(steps, document_text(of_latch[i]));
    }
    return steps;
}

static void describe_report(const struct selftest_plan *plan, const struct selftest_report *report,
                            struct answer *answer) {
    json_t *document = answer->document, *rows = json_array();
    assert(report->is_over);
    enum selftest_finding worst = SELFTEST_PASSED;
    for (enum selftest_check check = 0; check < SELFTEST_CHECK_COUNT; check++) {
        if (check != SELFTEST_LATCH || plan->timer[0] != '\0') {
            document_append(rows, describe_check(report, check));
        }
        worst = report->results[check].finding > worst ? report->results[check].finding : worst;
    }
    bool has_failed = worst >= SELFTEST_FIRST_FAILURE;
    document_set(document, "result",
                 document_text(has_failed                        ? "failed"
                               : worst >= SELFTEST_FIRST_WARNING ? "passed with warnings"
                                                                 : "passed"));
    document_set(document, "version", document_text(NOCTUA_VERSION));
    document_set(document, "provider",
                 document_text(plan->zone.server[0] != '\0' ? "RFC 2136" : "Route 53"));
    document_set(document, "checks", rows);
    document_set(document, "by_hand", list_steps_by_hand(&plan->zone));
    document_set(document, "notes", list_notes(plan, report));
    answer->exit_code = has_failed ? EXIT_CODE_REFUSED : EXIT_CODE_DONE;
    answer->error_code = has_failed ? "NOT_READY" : NULL;
}

/* --- the request --- */

static bool check_that_nothing_moves(struct operator_request *request, const struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        if (execution_is_moving(&service->execution)) {
            return request_fail(request, EXIT_CODE_REFUSED, "IN_PROGRESS",
                                "a selftest doesn't begin while a service moves: %s",
                                ADVICE(status, service->name));
        }
    }
    return true;
}

void operator_selftest_begin(struct operator_request *request, const struct facts *facts) {
    const struct operator_calls *calls = &request->server->calls;
    Noctua__SelftestRequest__Kind kind = request->message->selftest->kind;
    struct selftest_plan plan = {.id = ""};
    if (!request_has_role(request, ROLE_ADMIN, "selftest") ||
        !make_plan(request, facts->state, &plan)) {
        return;
    }
    if (kind == NOCTUA__SELFTEST_REQUEST__KIND__PLAN) {
        request_answer(request, &(struct answer){.document = describe_plan(&plan, facts)});
        return;
    }
    const struct selftest_report *report = calls->selftest(calls->context, &plan, false);
    if (report == NULL && kind != NOCTUA__SELFTEST_REQUEST__KIND__BEGIN) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_FOUND",
                     "the test ended with a change of leader. Run it again, which deletes what it "
                     "left at %s and below",
                     plan.zone.fence_name);
        return;
    }
    if (report == NULL) {
        if (!check_that_nothing_moves(request, facts->state)) {
            return;
        }
        report = calls->selftest(calls->context, &plan, true);
        if (report != NULL) {
            LOG_EVENT(SELFTEST_BEGUN, LOG_TEXT("actor", request->client->actor),
                      LOG_TEXT("zone", plan.zone.id), LOG_TEXT("fence", plan.zone.fence_name));
        }
    }
    struct answer answer = {.document = json_object()};
    if (report != NULL && report->is_over) {
        describe_report(&plan, report, &answer);
    } else {
        document_set(answer.document, "result",
                     document_text(report == NULL ? "waiting" : "running"));
    }
    request_answer(request, &answer);
}
