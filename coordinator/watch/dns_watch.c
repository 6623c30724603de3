/* Asks the name servers for the services' records, and reads the health checks of record sets (see
 * watch/dns_watch.h). The two are independent, because name servers still answer while Route
 * 53's API hangs. */
#include "watch/dns_watch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "driver/target_of.h"
#include "driver/zone.h"
#include "row.h"

/* The most services whose DNS records are queried at once. Each needs one socket for each
 * of its zone's name servers. */
#define ASKING_MAX 16

/* If a name server answered with the wrong region, the query is repeated after this time. */
#define WRONG_AGAIN_MS 5000

/* The least time between two queries while an outage waits for users to be served. The outage's end
 * is dated by the first right answer. */
#define OUTAGE_AGAIN_MS 400

/* Once the name servers have answered with the wrong region, that result is kept for this long even
 * if later queries get no answer, or none from a server that was wrong. Otherwise one lost reply
 * would end the alarm about the wrong region. */
#define WRONG_KEPT_MS 60000

/* After a move, a zone's secondaries get this long to fetch the change. Until then, an old answer
 * only means that the records aren't verified yet. The manual advises an SOA refresh of 5 s. */
#define SECONDARY_LAG_MS 7000

/* The average time between two requests for the status of a Route 53 health check. This pace keeps
 * the requests within Route 53's rate limit. */
#define CHECK_GAP_MS 1000

/* Requests for the status of health checks are normally CHECK_GAP_MS apart. To allow short bursts,
 * a request may be sent up to this much ahead of that schedule. */
#define CHECK_BURST_MS 2000

/* One service's DNS query that is under way, and when the next ones are due. The findings are in
 * the table of readings. */
struct watched {
    struct dns_watch *watch;
    struct zone_answer_query *asking;

    struct dns_answers gathered; /* the next result, which is collected record by record */
    uint32_t gathered_ttl_s;     /* the longest TTL in those answers */
    bool lacks_ttl;              /* one of the gathered answers doesn't tell its TTL */
    uint64_t ttl_seen_ms;        /* when the name servers last gave the reading's TTL */

    uint64_t moment_ms; /* when the reading's moment last changed */
    uint64_t began_ms;  /* when the last queries began */
    uint64_t answers_due_ms, checks_due_ms;
    /* `service` is the service's index in the spec. `record` is the index of the service's DNS
     * record that is queried next. */
    uint32_t service, record;

    /* The parts of the spec that the findings are about. */
    char name[NAME_SIZE];
    struct spec_zone zones[ZONE_MAX];
    uint32_t record_count;
    struct spec_record records[];
};

/* A round reads the Route 53 health checks of one service's record sets, zone by zone. Only one
 * round runs at a time. */
struct check_round {
    /* The service whose health checks this round reads. NULL if no round is running. It is also set
     * to NULL when the poller discards its findings during a round. */
    struct watched *watched;

    struct driver_target target;
    struct set_checks gathered;
    struct zone_checked_set sets[DRIVER_RECORD_MAX];
    uint32_t zone; /* the index of the zone that is read next */
    uint32_t set, set_count;
};

struct dns_watch {
    struct poller poller;
    /* Indexed like the spec's services. An element is NULL if its service hasn't been watched since
     * its records or zones last changed. */
    struct watched *services[SERVICE_MAX];
    struct check_round round;
    uint64_t next_check_ms;
    uint32_t asking_count;
    /* The service with which the next run begins. Services take turns if more than ASKING_MAX are
     * due, because an outage makes its service due at every run. */
    uint32_t first_service;
    bool is_reading;
};

static struct driver *driver_of(const struct dns_watch *watch, const struct spec_zone *zone) {
    return watch->poller.options.drivers[spec_zone_kind(zone)];
}

/* watched->service must be an index in the applied spec. */
static struct dns_reading *reading_of(const struct watched *watched) {
    return &poller_row(&watched->watch->poller, watched->service)->dns;
}

/* --- what the name servers answer --- */

static bool moment_is_current(const struct watched *watched) {
    const struct state *state = poller_state(&watched->watch->poller);
    return dns_moment_is_current(&reading_of(watched)->moment, &state->services[watched->service]);
}

/* Merges the result for one DNS record into the result for its service. The service's result is the
 * worst result of its records (see enum answers_result). */
static void gather_answers(struct watched *watched, const struct dns_answers *answers) {
    const struct dns_answers *worst = &watched->gathered;
    uint16_t wrong_servers = worst->wrong_servers | answers->wrong_servers;
    uint16_t silent_servers = worst->silent_servers | answers->silent_servers;
    uint32_t left =
        worst->left_regions | (answers->result == ANSWERS_RIGHT ? ~answers->regions : 0);
    if (answers->result > worst->result ||
        (answers->result == worst->result && answers->has_weakness && !worst->has_weakness)) {
        watched->gathered = *answers;
    }
    watched->gathered.left_regions = left;
    watched->gathered.wrong_servers = wrong_servers;
    watched->gathered.silent_servers = silent_servers;
    watched->lacks_ttl |= answers->ttl_s == 0;
    watched->gathered_ttl_s =
        answers->ttl_s > watched->gathered_ttl_s ? answers->ttl_s : watched->gathered_ttl_s;
}

/* A shorter TTL counts only when resolvers have dropped the answers with the longer one. */
static void keep_ttl(struct watched *watched, uint64_t now_ms) {
    struct dns_reading *kept = reading_of(watched);
    uint32_t ttl_s = watched->gathered_ttl_s;
    bool has_expired = now_ms - watched->ttl_seen_ms >= UINT64_C(1000) * kept->ttl_s;
    if (!watched->lacks_ttl && (ttl_s >= kept->ttl_s || has_expired)) {
        kept->ttl_s = ttl_s;
        watched->ttl_seen_ms = now_ms;
    }
}

/* Called when all of the service's DNS records have been queried. Stores their combined result, and
 * schedules the next queries. */
static void keep_answers(struct watched *watched) {
    struct dns_reading *kept = reading_of(watched);
    uint64_t now = poller_now_ms(&watched->watch->poller);
    uint64_t every_ms = watched->watch->poller.options.every_ms;
    bool is_in_doubt = watched->gathered.result == ANSWERS_UNVERIFIED ||
                       (watched->gathered.result != ANSWERS_ELSEWHERE &&
                        (watched->gathered.silent_servers & kept->answers.wrong_servers) != 0);
    bool stays_wrong = kept->answers.result == ANSWERS_ELSEWHERE && is_in_doubt &&
                       now - kept->answers.asked_ms < WRONG_KEPT_MS;
    if (watched->gathered.result == ANSWERS_ELSEWHERE && watched->gathered.may_lag &&
        !kept->moment.is_moving && now - watched->moment_ms < SECONDARY_LAG_MS) {
        watched->gathered = (struct dns_answers){.result = ANSWERS_NOT_YET};
    }
    keep_ttl(watched, now);
    if (!stays_wrong) {
        kept->answers = watched->gathered;
        kept->answers.asked_ms = now;
    }
    enum answers_result result = kept->answers.result;
    bool hurries = result == ANSWERS_ELSEWHERE && every_ms > WRONG_AGAIN_MS;
    watched->answers_due_ms = now + (result == ANSWERS_NOT_YET ? 0
                                     : hurries                 ? WRONG_AGAIN_MS
                                                               : every_ms);
}

static void on_answered(void *context, const struct dns_answers *answers);

static void ask_next_record(struct watched *watched) {
    struct dns_watch *watch = watched->watch;
    const struct state *state = poller_state(&watch->poller);
    const struct spec_service *spec = &state->spec.services[watched->service];
    struct driver_target target;
    struct dns_answers why;
    for (; watched->record < spec->record_count; watched->record++) {
        const struct spec_record *record = &spec->records[watched->record];
        if (!spec_record_directs_users(record)) {
            continue;
        }
        target_of_zone(state, watched->service, record->zone, &target);
        struct driver *driver = driver_of(watch, &target.zone.spec);
        if (zone_can_query(driver, &target.zone, &why)) {
            watch->asking_count++;
            watched->asking =
                zone_query_record(driver, &state->spec, watched->service, watched->record++,
                                  reading_of(watched)->moment.active, on_answered, watched);
            return;
        }
        gather_answers(watched, &why);
    }
    keep_answers(watched);
}

static void on_answered(void *context, const struct dns_answers *answers) {
    struct watched *watched = context;
    watched->asking = NULL;
    watched->watch->asking_count--;
    if (poller_has_current_spec(&watched->watch->poller) && moment_is_current(watched)) {
        gather_answers(watched, answers);
        ask_next_record(watched);
    }
}

static void stop_asking(struct watched *watched) {
    if (watched->asking != NULL) {
        zone_query_cancel(watched->asking);
        watched->asking = NULL;
        watched->watch->asking_count--;
    }
}

/* Starts the service's DNS queries if they are due. During a move there are normally no queries,
 * because the name servers' answers can't change until the move has changed the records. The
 * exception is a service with a latch, which can change the answers sooner. Such a service is
 * queried as soon as the move's switch has happened. So is a service whose outage ends with the
 * right answer, which may come before Route 53 calls the change in sync, and a service whose change
 * has got no reply.
 *
 * Returns false if the queries are due, but must wait for a socket. */
static bool ask_if_due(struct watched *watched) {
    struct dns_watch *watch = watched->watch;
    const struct state *state = poller_state(&watch->poller);
    const struct service *service = &state->services[watched->service];
    struct dns_reading *kept = reading_of(watched);
    if (!moment_is_current(watched)) {
        stop_asking(watched);
        kept->moment = dns_moment_of(service);
        watched->moment_ms = poller_now_ms(&watch->poller);
        kept->answers = (struct dns_answers){.result = ANSWERS_NOT_YET};
        watched->answers_due_ms = 0;
    }
    bool by_latch = spec_has_latch(&state->spec.services[watched->service]) &&
                    service->active == service->execution.to;
    uint64_t now = poller_now_ms(&watch->poller);
    bool may_have_arrived = execution_kind_moves(service->execution.kind) &&
                            execution_is_open(&service->execution) && service->users_behind != 0 &&
                            !service->execution.has_untouched_zones;
    bool is_due = outage_awaits_users(&service->outage) || may_have_arrived
                      ? now >= watched->began_ms + OUTAGE_AGAIN_MS
                      : now >= watched->answers_due_ms && (!kept->moment.is_moving || by_latch);
    if (watched->asking != NULL || !is_due) {
        return true;
    }
    if (watch->asking_count == ASKING_MAX) {
        return false;
    }
    watched->began_ms = now;
    watched->record = 0;
    watched->gathered_ttl_s = 0;
    watched->lacks_ttl = false;
    watched->gathered = (struct dns_answers){.result = ANSWERS_OFF};
    ask_next_record(watched);
    return true;
}

/* --- health checks of record sets --- */

/* Returns whether the service has weighted or failover records in the zone. If `zone` is
 * NONE_INDEX, the function looks in all zones. */
static bool has_record_sets(const struct spec_service *spec, uint32_t zone) {
    bool any = false;
    for (uint32_t i = 0; i < spec->record_count; i++) {
        any = any || (spec->records[i].routing != ROUTING_SIMPLE &&
                      (zone == NONE_INDEX || spec->records[i].zone == zone));
    }
    return any;
}

static void continue_check_round(struct dns_watch *watch);

static void end_check_round(struct dns_watch *watch) {
    watch->round.watched->checks_due_ms =
        poller_now_ms(&watch->poller) + watch->poller.options.every_ms;
    watch->round.watched = NULL;
}

/* Notes that a request of the current round of health checks has ended. Returns false if the round
 * is over. A failed request ends the round; the service then keeps the findings of its previous
 * round, and their timestamp. */
static bool end_check_request(struct dns_watch *watch, bool failed) {
    watch->is_reading = false;
    if (watch->round.watched != NULL && (failed || !poller_has_current_spec(&watch->poller))) {
        end_check_round(watch);
    }
    return watch->round.watched != NULL;
}

static const struct spec_service *spec_of_round(const struct dns_watch *watch) {
    return &poller_state(&watch->poller)->spec.services[watch->round.watched->service];
}

static void on_zone_read(void *context, const struct error *error,
                         const struct driver_reading *reading) {
    struct dns_watch *watch = context;
    struct check_round *round = &watch->round;
    if (end_check_request(watch, error != NULL)) {
        round->set = 0;
        round->set_count =
            zone_find_checked_sets(spec_of_round(watch), &reading->state, round->sets);
        continue_check_round(watch);
    }
}

static void on_health_check_read(void *context, const struct error *error,
                                 const struct set_check *check) {
    struct dns_watch *watch = context;
    struct check_round *round = &watch->round;
    if (!end_check_request(watch, error != NULL)) {
        return;
    }
    const struct zone_checked_set *set = &round->sets[round->set++];
    const struct spec_record *record = &spec_of_round(watch)->records[set->record];
    struct set_check *worst = &round->gathered.regions[set->region];
    if (check->result > worst->result) {
        worst->result = check->result;
        worst->words = marked_format("%-.80s %-s: " MARKED, record->name, record->type,
                                     MARKED_ARGS(marked_cut(check->words, 160)));
    }
    continue_check_round(watch);
}

static void read_check(struct dns_watch *watch) {
    struct check_round *round = &watch->round;
    uint64_t now = poller_now_ms(&watch->poller);
    if (now + CHECK_BURST_MS < watch->next_check_ms) {
        /* Sending now would exceed the rate limit. A later run of the poller continues the
         * round. */
        return;
    }
    uint32_t gap_ms = CHECK_GAP_MS * health_status_slowdown(&poller_state(&watch->poller)->spec);
    watch->next_check_ms = (watch->next_check_ms > now ? watch->next_check_ms : now) + gap_ms;
    assert(round->set < round->set_count);
    watch->is_reading = true;
    struct driver *driver = driver_of(watch, &round->target.zone.spec);
    driver->ops->zone->read_check(driver, &round->target.zone, round->sets[round->set].check_id,
                                  on_health_check_read, watch);
}

static void continue_check_round(struct dns_watch *watch) {
    struct check_round *round = &watch->round;
    const struct spec_service *spec = spec_of_round(watch);
    if (round->set < round->set_count) {
        read_check(watch);
        return;
    }
    while (round->zone < spec->zone_count &&
           (!has_record_sets(spec, round->zone) ||
            driver_of(watch, &spec->zones[round->zone])->ops->zone->read_check == NULL)) {
        round->zone++;
    }
    if (round->zone < spec->zone_count) {
        target_of_zone(poller_state(&watch->poller), round->watched->service, round->zone++,
                       &round->target);
        watch->is_reading = true;
        driver_read(driver_of(watch, &round->target.zone.spec), &round->target, "", on_zone_read,
                    watch);
        return;
    }
    round->gathered.read_ms = poller_now_ms(&watch->poller);
    reading_of(round->watched)->checks = round->gathered;
    end_check_round(watch);
}

/* Continues the current round of reading Route 53 health checks. If no round is running, begins one
 * for the service `due`. That is the service whose health checks are most overdue for reading, or
 * NULL if none is due. */
static void read_checks(struct dns_watch *watch, struct watched *due) {
    struct check_round *round = &watch->round;
    if (watch->is_reading) {
        return;
    }
    if (round->watched == NULL && due != NULL) {
        memset(round, 0, sizeof *round);
        round->watched = due;
    }
    if (round->watched != NULL) {
        continue_check_round(watch);
    }
}

/* --- the watch --- */

static bool is_about(const struct watched *watched, const struct spec_service *spec) {
    return watched->record_count == spec->record_count &&
           memcmp(watched->zones, spec->zones, sizeof spec->zones) == 0 &&
           memcmp(watched->records, spec->records, spec->record_count * sizeof *spec->records) == 0;
}

/* After a new spec, unchanged records are read again, but keep their findings until then. */
static void forget_findings(struct poller *poller) {
    struct dns_watch *watch = (struct dns_watch *)poller;
    struct watched *kept[SERVICE_MAX] = {0};
    bool has_new_spec = poller->leads && !poller_has_current_spec(poller);
    watch->round.watched = NULL;
    for (uint32_t i = 0; i < SERVICE_MAX; i++) {
        struct watched *watched = watch->services[i];
        uint32_t s = watched != NULL && has_new_spec
                         ? state_find_service(poller_state(poller), watched->name)
                         : NONE_INDEX;
        if (s != NONE_INDEX && is_about(watched, &poller_state(poller)->spec.services[s])) {
            watched->answers_due_ms = watched->checks_due_ms = 0;
            watched->service = s;
            reading_of(watched)->spec_index = poller_state(poller)->spec_index;
            kept[s] = watched;
        } else if (watched != NULL) {
            stop_asking(watched);
            free(watched);
        }
    }
    memcpy(watch->services, kept, sizeof kept);
}

static struct watched *watch_service(struct dns_watch *watch, uint32_t service) {
    const struct spec_service *spec = &poller_state(&watch->poller)->spec.services[service];
    if (watch->services[service] == NULL) {
        struct watched *watched =
            allocate_zeroed(sizeof *watched + spec->record_count * sizeof *spec->records);
        watched->watch = watch;
        watched->service = service;
        watched->record_count = spec->record_count;
        (void)TEXT_COPY(watched->name, spec->name);
        memcpy(watched->zones, spec->zones, sizeof spec->zones);
        memcpy(watched->records, spec->records, spec->record_count * sizeof *spec->records);
        watch->services[service] = watched;
        *reading_of(watched) = (struct dns_reading){.spec_index = watch->poller.spec_index,
                                                    .answers.result = ANSWERS_NOT_YET};
    }
    return watch->services[service];
}

static void ask_due_services(struct dns_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    uint32_t count = state->spec.service_count;
    uint32_t first_waiting = NONE_INDEX;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t s = (watch->first_service + i) % count;
        bool waits = readings_ask_name_servers(watch->poller.options.readings, state, s) &&
                     !ask_if_due(watch_service(watch, s));
        first_waiting = waits && first_waiting == NONE_INDEX ? s : first_waiting;
    }
    watch->first_service = first_waiting == NONE_INDEX ? 0 : first_waiting;
}

static void read_due_services(struct poller *poller) {
    struct dns_watch *watch = (struct dns_watch *)poller;
    const struct state *state = poller_state(&watch->poller);
    struct watched *due = NULL;
    poller_follow_spec(poller);
    ask_due_services(watch);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        if (has_record_sets(&state->spec.services[s], NONE_INDEX) && service_is_managed(service) &&
            !execution_is_moving(&service->execution)) {
            struct watched *watched = watch_service(watch, s);
            uint64_t before_ms = due == NULL ? poller_now_ms(&watch->poller) : due->checks_due_ms;
            due = watched->checks_due_ms < before_ms ? watched : due;
        }
    }
    read_checks(watch, due);
}

struct dns_watch *dns_watch_create(const struct poller_options *options) {
    static const struct poller_ops ops = {.poll = read_due_services,
                                          .reset = forget_findings,
                                          .on_applied = poller_follow_spec,
                                          .close = forget_findings};
    for (unsigned kind = 0; kind < TARGET_KIND_COUNT; kind++) {
        struct driver *driver = options->drivers[kind];
        options->readings->asks_name_servers[kind] =
            driver != NULL && driver->ops->zone != NULL && zone_queries_name_servers(driver);
    }
    return poller_create(sizeof(struct dns_watch), &ops, options);
}
