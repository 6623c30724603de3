/* Decides when a zone is rehearsed, and reads, changes and deletes the rehearsal's TXT record (see
 * watch/rehearsal_watch.h). Drivers create and delete only fences, so the record is presented to
 * them as a fence. arrival.c times each change.
 *
 * One unsigned change makes validating resolvers reject answers of a signed zone. So such a zone is
 * rehearsed only with evidence that its primary signs changes. A valid signature alone is none,
 * because a periodic job may have made it. The evidence is a valid signature on something that
 * Noctua has only just written: a new fence. A leader that has the evidence marks its rehearsals,
 * and so passes it on to the next leader. */
#include "watch/rehearsal_watch.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arrival.h"
#include "base/advice.h"
#include "base/allocate.h"
#include "base/checksum.h"
#include "base/text.h"
#include "core/pending.h"
#include "row.h"

#define RECORD_PREFIX "rehearsal." /* before the fence's name */
#define MARK "noctua-rehearsal/"   /* every value begins with it */

#define HOSTED_EVERY_MS (UINT64_C(24) * 3600 * 1000)
#define HOSTED_AGAIN_MS (UINT64_C(3600) * 1000) /* after a failure */
#define OWN_EVERY 5                             /* times `inspect.every` */
#define WINDOW_MAX_MS 300000                    /* the longest wait for a name server */
/* The pause before a failed request is tried once more, and before a signature is checked that the
 * server may add only after the change. */
#define SOON_MS 2000
#define SEND_WITHIN_MS 5000
#define REQUESTS_MAX 4 /* at once; an own zone's driver has eight connections for each server */
#define DELETION_TRY_MAX 10
#define NAME_LENGTH_MAX 253 /* RFC 1035 */

/* A new fence is read at once and once more, because a server may sign a moment after a change. A
 * signature that comes later may be the work of a person or job that signs after each move. */
#define NEW_FENCE_READ_MAX 2
#define NEW_FENCE_AGE_MAX_MS 10000
/* Two rehearsals at the default `inspect.every`. An older record shows that rehearsals had stopped,
 * perhaps because the record was unsigned until a job ran. */
#define RECENT_RECORD_AGE_MAX_MS 600000
#define EVIDENCE_SIZE sizeof "-signed-01234567"

/* Whether an own zone's primary signs changes. */
enum signing {
    SIGNING_UNKNOWN,
    SIGNING_SEEN,
    /* This leader has seen the zone or a change unsigned, or the primary was replaced. An earlier
     * rehearsal proves nothing any more, so only a new fence can be evidence. */
    SIGNING_DOUBTED,
};

/* One zone of one service. It outlives changes of the spec that leave the zone as it is. */
struct rehearsed {
    struct rehearsed *next;
    struct rehearsal_watch *watch; /* NULL if it was dropped while a request was under way */
    char service[NAME_SIZE];
    struct spec_zone zone;
    /* Like `zone`, with the rehearsal's record as its fence. That name is "" if it's too long. */
    struct spec_zone record;
    struct zone_rehearsal unshown; /* takes the finding while the table has no place for it */
    struct arrival arrival;
    char text[DRIVER_FENCE_MAX]; /* the last value that this leader has sent, or "" */
    uint64_t epoch, due_ms, check_due_ms;
    uint32_t failures, bad_signatures; /* each in a row */
    /* Whether the last check of a signature allows a change, and whether it is the rehearsal's
     * record that is checked, because it is newer than the fence. */
    bool may_change, checks_record;
    enum signing signing;
    char new_fence[FENCE_SIZE]; /* the fence that this leader has just written, or "" */
    uint32_t new_fence_reads;
    uint64_t new_fence_due_ms;
    bool is_patient; /* a signature was checked, or an operation was open, in this term */
    bool is_busy, is_deleting, is_in_spec;
    bool is_leaving, has_left; /* the record is to be deleted; that is over */
};

struct rehearsal_watch {
    struct poller poller;
    struct rehearsed *first;
    uint32_t request_count;
    bool may_write;
};

static struct driver *driver_of(const struct rehearsed *it) {
    return it->watch->poller.options.drivers[spec_zone_kind(&it->zone)];
}

static bool is_own(const struct rehearsed *it) {
    return it->zone.server[0] != '\0';
}

static uint64_t now_ms(const struct rehearsed *it) {
    return poller_now_ms(&it->watch->poller);
}

/* The table has a place only for a zone that is in the spec, and isn't being left. */
static struct zone_rehearsal *finding_of(struct rehearsed *it) {
    const struct state *state = poller_state(&it->watch->poller);
    uint32_t s = state_find_service(state, it->service);
    if (s == NONE_INDEX || it->is_leaving) {
        return &it->unshown;
    }
    const struct spec_service *spec = &state->spec.services[s];
    uint32_t z = spec_find_zone(spec, it->zone.id);
    if (z == NONE_INDEX || !text_equal(spec->zones[z].fence_name, it->zone.fence_name)) {
        return &it->unshown;
    }
    return &poller_row(&it->watch->poller, s)->zones[z].rehearsal;
}

static struct driver_target target_of(const struct rehearsed *it, const struct spec_zone *zone) {
    return (struct driver_target){
        FAMILY_ZONE,
        .zone = {.spec = *zone, .is_background = true, .checks_signature = is_own(it)}};
}

/* Whether no move could need the zone now. Moves in hosted zones share Route 53's rate limit. */
static bool is_calm(const struct rehearsed *it) {
    const struct state *state = poller_state(&it->watch->poller);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        bool has_zone = spec_find_zone(&state->spec.services[s], it->zone.id) != NONE_INDEX;
        if ((!is_own(it) || has_zone) &&
            (service->suspect.open || execution_is_moving(&service->execution))) {
            return false;
        }
    }
    return true;
}

static void plan_next(struct rehearsed *it) {
    uint64_t every_ms = it->watch->poller.options.every_ms;
    bool has_failed = finding_of(it)->result == REHEARSAL_FAILS;
    it->due_ms = now_ms(it) + (is_own(it)   ? every_ms * (has_failed ? 1 : OWN_EVERY)
                               : has_failed ? HOSTED_AGAIN_MS
                                            : HOSTED_EVERY_MS);
}

/* Ends a rehearsal that has changed nothing. */
static void give_up(struct rehearsed *it, bool has_failed, const char *what, const char *why) {
    struct zone_rehearsal *finding = finding_of(it);
    finding->result = has_failed ? REHEARSAL_FAILS : REHEARSAL_SKIPPED;
    (void)snprintf(finding->words, sizeof finding->words, "%.100s%.150s", what, why);
    (void)text_clean(finding->words);
    it->has_left = it->is_leaving;
    plan_next(it);
}

static void note_failure(struct rehearsed *it, const char *why) {
    it->failures++;
    if (it->failures == 1 || (it->is_leaving && it->failures < DELETION_TRY_MAX)) {
        it->due_ms = now_ms(it) + (uint64_t)it->failures * SOON_MS;
    } else {
        give_up(it, true, "a change has failed: ", why);
    }
}

/* --- evidence that the primary signs changes --- */

/* What one service has learnt about a zone's primary holds for all services in that zone. */
static void set_signing(const struct rehearsed *it, enum signing signing) {
    for (struct rehearsed *other = it->watch->first; other != NULL; other = other->next) {
        bool has_same_primary = text_equal(other->zone.id, it->zone.id) &&
                                text_equal(other->zone.server, it->zone.server);
        if (!has_same_primary || other->signing == signing) {
            continue;
        }
        other->signing = signing;
        if (signing == SIGNING_SEEN) {
            other->due_ms = 0;
        }
    }
}

static bool is_recent(const struct rehearsed *it, uint64_t wall_ms, uint64_t age_max_ms) {
    uint64_t now_wall_ms = clock_wall_ms(it->watch->poller.options.clock);
    return wall_ms <= now_wall_ms && now_wall_ms - wall_ms <= age_max_ms;
}

/* Writes the word by which a rehearsal says that this primary was seen to sign a change. */
static void format_evidence(const struct rehearsed *it, char word[EVIDENCE_SIZE]) {
    (void)snprintf(word, EVIDENCE_SIZE, "-signed-%08" PRIx32,
                   checksum_of(it->zone.server, strlen(it->zone.server)));
}

/* Whether a leader with evidence about this primary has written the rehearsal's record a short time
 * ago, and the record has a valid signature. */
static bool passes_evidence_on(const struct rehearsed *it, const struct driver_reading *reading) {
    char evidence[EVIDENCE_SIZE];
    format_evidence(it, evidence);
    bool is_marked =
        text_starts_with(reading->fence, MARK) && strstr(reading->fence, evidence) != NULL;
    if (reading->zone.signature != SIGNATURE_VALID || !is_marked) {
        return false;
    }
    uint64_t written_wall_ms = strtoull(reading->fence + strlen(MARK), NULL, 10);
    return is_recent(it, written_wall_ms, RECENT_RECORD_AGE_MAX_MS);
}

/* Returns the step with which this leader has just written the fence of the service's zone with the
 * index `zone`, or NONE_INDEX. */
static uint32_t find_new_fence_step(const struct rehearsed *it, const struct execution *execution,
                                    uint32_t zone) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool writes_fence =
            (step->kind == STEP_ADOPT || step->kind == STEP_DNS) && step->zone == zone;
        bool has_written = step->phase == STEP_DONE && step->attempt_term == it->watch->poller.term;
        if (writes_fence && has_written &&
            is_recent(it, step->started_wall_ms, NEW_FENCE_AGE_MAX_MS)) {
            return i;
        }
    }
    return NONE_INDEX;
}

static void follow_new_fence(struct rehearsed *it, uint32_t service, uint32_t zone) {
    const struct state *state = poller_state(&it->watch->poller);
    uint32_t step = find_new_fence_step(it, &state->services[service].execution, zone);
    if (step == NONE_INDEX) {
        it->new_fence[0] = '\0';
        return;
    }
    const struct step_fences fences = step_fences_of(state, service, step);
    if (!text_equal(it->new_fence, fences.own)) {
        (void)TEXT_COPY(it->new_fence, fences.own);
        it->new_fence_reads = 0;
        it->new_fence_due_ms = 0;
    }
}

static bool is_new_fence_due(const struct rehearsed *it) {
    bool wants_evidence = it->watch->may_write && is_own(it) && it->signing != SIGNING_SEEN;
    return wants_evidence && it->new_fence[0] != '\0' && it->new_fence_reads < NEW_FENCE_READ_MAX &&
           now_ms(it) >= it->new_fence_due_ms;
}

static bool lacks_evidence(const struct rehearsed *it, const struct driver_reading *reading) {
    return reading->zone.signature != SIGNATURE_UNNEEDED && it->signing != SIGNING_SEEN;
}

static void skip_without_evidence(struct rehearsed *it) {
    char advice[REASON_SIZE] = "";
    (void)TEXT_APPEND(advice, ". If it signs changes: %s", ADVICE(adopt, it->service));
    give_up(
        it, false,
        "not rehearsed, because the zone is signed, and its primary wasn't seen to sign a change",
        advice);
}

/* --- requests --- */

static void begin_request(struct rehearsed *it) {
    assert(!it->is_busy);
    it->is_busy = true;
    it->watch->request_count++;
}

/* Returns false, and frees `it`, if the watch has dropped it meanwhile. */
static bool end_request(struct rehearsed *it) {
    if (it->watch == NULL) {
        free(it);
        return false;
    }
    it->is_busy = false;
    it->watch->request_count--;
    return true;
}

static void read_record(struct rehearsed *it, const struct spec_zone *zone,
                        driver_read_cb on_read) {
    const struct driver_target target = target_of(it, zone);
    begin_request(it);
    driver_read(driver_of(it), &target, "", on_read, it);
}

static void on_new_fence_read(void *context, const struct error *error,
                              const struct driver_reading *reading) {
    struct rehearsed *it = context;
    if (!end_request(it)) {
        return;
    }
    it->new_fence_reads++;
    it->new_fence_due_ms = now_ms(it) + SOON_MS;
    if (error != NULL || !reading->fence_present || !text_equal(reading->fence, it->new_fence)) {
        return;
    }
    if (reading->zone.signature == SIGNATURE_VALID) {
        set_signing(it, SIGNING_SEEN);
    } else if (reading->zone.signature == SIGNATURE_UNNEEDED) {
        it->new_fence_reads = NEW_FENCE_READ_MAX;
    }
}

static void on_signature_read(void *context, const struct error *error,
                              const struct driver_reading *reading) {
    struct rehearsed *it = context;
    if (!end_request(it)) {
        return;
    }
    it->check_due_ms = now_ms(it) + it->watch->poller.options.every_ms;
    if (error != NULL) {
        return; /* the inspector reports a zone that can't be read */
    }
    struct zone_rehearsal *finding = finding_of(it);
    enum zone_signature signature = reading->zone.signature;
    it->bad_signatures = signature == SIGNATURE_BAD ? it->bad_signatures + 1 : 0;
    it->may_change = signature == SIGNATURE_UNNEEDED || signature == SIGNATURE_VALID;
    /* A server may sign a moment after a change, so one bad signature is forgiven. A new leader's
     * first check isn't, because a move could begin before its second. */
    finding->cannot_sign = it->bad_signatures > (it->is_patient ? 1 : 0);
    it->is_patient = true;
    if (signature == SIGNATURE_UNNEEDED || finding->cannot_sign) {
        set_signing(it, SIGNING_DOUBTED);
    }
    it->checks_record = it->checks_record && signature != SIGNATURE_UNKNOWN; /* it may be gone */
    if (it->bad_signatures == 1) {
        it->check_due_ms = now_ms(it) + SOON_MS;
    } else if (!it->may_change && finding->result != REHEARSAL_OFF) {
        finding->result = REHEARSAL_SKIPPED;
        (void)TEXT_COPY(finding->words, "not rehearsed, because no valid signature was seen");
    }
    /* A job that signs the zone from time to time would sign this record too, and the next change
     * would break the zone again. So only a new fence is a reason to look again. */
    if (it->bad_signatures > 2 && it->checks_record) {
        it->check_due_ms = UINT64_MAX;
    }
}

static void on_sent(void *context, const struct driver_sent *sent) {
    struct rehearsed *it = context;
    if (!end_request(it)) {
        return;
    }
    if (sent->is_denied) {
        give_up(it, false, "not rehearsed, because a policy forbids the TXT record ",
                it->record.fence_name);
    } else if (sent->reply != DRIVER_REPLY_ACCEPTED) {
        note_failure(it, sent->message.whole);
    } else if (it->is_deleting || it->is_leaving) {
        it->has_left = it->is_deleting && it->is_leaving;
    } else {
        const struct driver_target target = target_of(it, &it->zone);
        const struct zone_servers *servers = zone_servers_learn(driver_of(it), &target.zone);
        uint64_t every_ms = OWN_EVERY * it->watch->poller.options.every_ms;
        it->failures = 0;
        it->checks_record = true;
        it->check_due_ms = now_ms(it) + SOON_MS;
        arrival_begin(&it->arrival, driver_of(it), it->watch->poller.options.clock, &it->record,
                      servers == NULL ? NULL : &servers->machines, it->text,
                      is_own(it) && every_ms < WINDOW_MAX_MS ? every_ms : WINDOW_MAX_MS);
    }
}

static void send_change(struct rehearsed *it, const struct driver_reading *reading) {
    const struct driver_target target = target_of(it, &it->record);
    it->is_deleting = it->is_leaving;
    if (!it->is_leaving) {
        char evidence[EVIDENCE_SIZE] = "";
        if (it->signing == SIGNING_SEEN) {
            format_evidence(it, evidence);
        }
        it->text[0] = '\0';
        /* Drivers read only values in a fence's form. The nanoseconds keep two views apart. */
        (void)TEXT_APPEND(it->text, MARK "%" PRIu64 "-%" PRIu64 "%s/1.0/0",
                          clock_wall_ms(it->watch->poller.options.clock), uv_hrtime() % 1000000,
                          evidence);
    }
    const struct driver_change change = {.fence_before =
                                             reading->fence_present ? reading->fence : NULL,
                                         .fence_after = it->is_leaving ? NULL : it->text,
                                         .fence_form = reading->fence_form,
                                         .comment = "noctua-rehearsal",
                                         .deadline_boottime_ms = now_ms(it) + SEND_WITHIN_MS};
    begin_request(it);
    driver_send(driver_of(it), &target, &change, on_sent, it);
}

/* Returns another zone whose last rehearsal has written this value, or NULL. */
static const struct rehearsed *find_other_writer(const struct rehearsed *it, const char *value) {
    const struct rehearsed *other = it->watch->first;
    while (other != NULL && (other == it || other->is_leaving || !text_equal(other->text, value))) {
        other = other->next;
    }
    return other;
}

static void on_record_read(void *context, const struct error *error,
                           const struct driver_reading *reading) {
    struct rehearsed *it = context;
    if (!end_request(it)) {
        return;
    }
    const struct rehearsed *other = error == NULL && reading->fence_present && !it->is_leaving
                                        ? find_other_writer(it, reading->fence)
                                        : NULL;
    if (error == NULL && it->signing == SIGNING_UNKNOWN && passes_evidence_on(it, reading)) {
        set_signing(it, SIGNING_SEEN);
    }
    if (error != NULL) {
        note_failure(it, error->message);
    } else if (other != NULL) {
        give_up(it, true, "a move would stop halfway, because this entry reaches the same view as ",
                other->zone.id);
    } else if (reading->fence_present && !text_starts_with(reading->fence, MARK)) {
        give_up(it, false, "not rehearsed, because somebody else has the record ",
                it->record.fence_name);
    } else if (it->is_leaving && !reading->fence_present) {
        it->has_left = true;
    } else if (!it->is_leaving && reading->zone.signature == SIGNATURE_BAD) {
        it->may_change = false;
        it->checks_record = true;
        it->check_due_ms = 0;
    } else if (!it->is_leaving && lacks_evidence(it, reading)) {
        skip_without_evidence(it);
    } else if (is_calm(it)) {
        send_change(it, reading);
    }
}

/* --- what is due --- */

/* Returns whether the zone's name servers are known, and can be asked. Until the first rehearsal
 * has ended, also says in the finding what is being waited for. */
static bool knows_servers(struct rehearsed *it) {
    const struct driver_target target = target_of(it, &it->zone);
    struct zone_rehearsal *finding = finding_of(it);
    struct dns_answers why;
    bool can_query = zone_can_query(driver_of(it), &target.zone, &why);
    const struct zone_servers *servers = zone_servers_learn(driver_of(it), &target.zone);
    if (!can_query && why.result == ANSWERS_PRIVATE) {
        give_up(it, false, "not rehearsed, because ", why.words.whole);
    } else if (finding->result == REHEARSAL_OFF && can_query) {
        finding->result = is_own(it) ? REHEARSAL_PENDING : REHEARSAL_SKIPPED;
        (void)TEXT_COPY(finding->words, "not rehearsed yet");
        for (uint32_t i = 0; is_own(it) && servers != NULL && i < servers->told.count; i++) {
            (void)TEXT_APPEND(finding->words, "%s%.60s", i == 0 ? " at " : ", ",
                              servers->told.items[i].name);
        }
    }
    return can_query && (servers == NULL || servers->search == NULL);
}

/* Returns true if a request to a hosted zone has begun. */
static bool take_turn(struct rehearsed *it, bool may_use_hosted) {
    struct rehearsal_watch *watch = it->watch;
    if (it->arrival.is_open) {
        arrival_poll(&it->arrival, finding_of(it));
        plan_next(it);
    }
    if (it->is_busy || it->has_left || watch->request_count == REQUESTS_MAX) {
        return false;
    }
    if (is_new_fence_due(it)) {
        read_record(it, &it->zone, on_new_fence_read);
        return false;
    }
    bool is_due = watch->may_write && it->record.fence_name[0] != '\0' && !it->arrival.is_open &&
                  now_ms(it) >= it->due_ms && zone_queries_name_servers(driver_of(it)) &&
                  (it->is_leaving || knows_servers(it)) && is_calm(it);
    if (is_due && (is_own(it) ? it->may_change || it->is_leaving : may_use_hosted)) {
        read_record(it, &it->record, on_record_read);
        return !is_own(it);
    }
    if (is_own(it) && !it->is_leaving && now_ms(it) >= it->check_due_ms) {
        read_record(it, it->checks_record ? &it->record : &it->zone, on_signature_read);
    }
    return false;
}

static struct rehearsed *find_zone(const struct rehearsal_watch *watch, const char *service,
                                   const struct spec_zone *zone) {
    struct rehearsed *it = watch->first;
    while (it != NULL && !(text_equal(it->service, service) && text_equal(it->zone.id, zone->id) &&
                           text_equal(it->zone.fence_name, zone->fence_name))) {
        it = it->next;
    }
    return it;
}

static void set_leaving(struct rehearsed *it, bool is_leaving) {
    if (it->is_leaving != is_leaving) {
        arrival_cancel(&it->arrival);
        *finding_of(it) = (struct zone_rehearsal){.result = REHEARSAL_OFF};
        it->is_leaving = is_leaving;
        *finding_of(it) = (struct zone_rehearsal){.result = REHEARSAL_OFF};
        it->has_left = false;
        it->failures = 0;
        it->due_ms = 0;
    }
}

static void follow_zone(struct rehearsal_watch *watch, uint32_t s, uint32_t z) {
    const struct state *state = poller_state(&watch->poller);
    const struct service *service = &state->services[s];
    const struct spec_zone *zone = &state->spec.services[s].zones[z];
    struct rehearsed *it = find_zone(watch, service->name, zone);
    if (it == NULL) {
        it = allocate_zeroed(sizeof *it);
        it->next = watch->first;
        it->watch = watch;
        (void)TEXT_COPY(it->service, service->name);
        watch->first = it;
        poller_row(&watch->poller, s)->zones[z].rehearsal =
            (struct zone_rehearsal){.result = REHEARSAL_OFF};
    }
    if (!text_equal(it->zone.server, zone->server) || !text_equal(it->zone.key, zone->key) ||
        !text_equal(it->zone.role, zone->role)) {
        it->due_ms = it->check_due_ms = 0;
    }
    follow_new_fence(it, s, z);
    if (is_own(it) && !text_equal(it->zone.server, zone->server)) {
        /* The new primary may have a signed copy of the zone, with its fence, but not the keys. */
        it->signing = SIGNING_DOUBTED;
        it->new_fence_reads = NEW_FENCE_READ_MAX;
    }
    if (it->epoch != service->epoch && !execution_is_moving(&service->execution)) {
        it->epoch = service->epoch; /* the fence is new */
        it->checks_record = it->may_change = false;
        it->check_due_ms = 0;
    }
    it->zone = it->record = *zone;
    it->record.fence_name[0] = '\0';
    if (strlen(RECORD_PREFIX) + strlen(zone->fence_name) <= NAME_LENGTH_MAX) {
        (void)TEXT_APPEND(it->record.fence_name, RECORD_PREFIX "%s", zone->fence_name);
    }
    it->is_in_spec = true;
    it->is_patient = it->is_patient || execution_is_open(&service->execution);
    set_leaving(it, service->released);
}

static void drop(struct rehearsed **at) {
    struct rehearsed *it = *at;
    *at = it->next;
    arrival_cancel(&it->arrival);
    if (it->is_busy) {
        it->watch->request_count--;
        it->watch = NULL;
    } else {
        free(it);
    }
}

static void rehearse_due_zones(struct poller *poller) {
    struct rehearsal_watch *watch = (struct rehearsal_watch *)poller;
    const struct state *state = poller_state(poller);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        for (uint32_t z = 0; z < state->spec.services[s].zone_count &&
                             (service_is_managed(service) || service->released);
             z++) {
            follow_zone(watch, s, z);
        }
    }
    bool may_use_hosted = true; /* one rehearsal a second leaves Route 53's rate limit to moves */
    for (struct rehearsed **at = &watch->first; *at != NULL;) {
        struct rehearsed *it = *at;
        bool is_gone = !it->is_in_spec;
        it->is_in_spec = false;
        set_leaving(it, it->is_leaving || is_gone);
        if (is_gone && (it->has_left || it->text[0] == '\0')) {
            drop(at);
            continue;
        }
        may_use_hosted = !take_turn(it, may_use_hosted) && may_use_hosted;
        at = &it->next;
    }
}

static void forget_zones(struct poller *poller) {
    struct rehearsal_watch *watch = (struct rehearsal_watch *)poller;
    while (watch->first != NULL) {
        drop(&watch->first);
    }
}

struct rehearsal_watch *rehearsal_watch_create(const struct poller_options *options,
                                               bool may_write) {
    static const struct poller_ops ops = {
        .poll = rehearse_due_zones, .reset = forget_zones, .close = forget_zones};
    struct rehearsal_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->may_write = may_write;
    return watch;
}
