/* Requests each service's `public_url` in each of its regions, and keeps the findings (see
 * watch/url_watch.h). */
#include "watch/url_watch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/move.h"
#include "poller/reach_record.h"

#define REQUESTS_MAX 8 /* the limit on concurrent requests */

/* The longest pause before a failed request for `public_url` is repeated in a region. It is short,
 * so that `noctuactl ready` soon shows when the fault has been fixed. */
#define FAILING_AGAIN_MS 10000

/* If a node's requests for `public_url` keep failing for this long while the service has no outage,
 * the node forgets that they ever succeeded. A firewall may have started to block the node, so its
 * failures no longer show that users are affected. */
#define DISTRUST_AFTER_MS (UINT64_C(10) * 60 * 1000)

/* `public_url` is requested every HURRIED_AGAIN_MS in a users' region that is voted down, and for
 * THROTTLED_KEPT_MS in a region that has throttled a probe. A success shows for SERVED_KEPT_MS that
 * users are served, so a real outage is noticed at most that much later. */
#define THROTTLED_KEPT_MS 120000
#define HURRIED_AGAIN_MS 2000
#define SERVED_KEPT_MS 6000

/* Records whether this node's request for one `public_url` at one destination has succeeded before.
 * That helps to judge whether a later failure also affects users. The information is kept across
 * moves and changes of the spec. */
struct history {
    uint64_t id;               /* a hash of the request and its destination (identify_request) */
    uint64_t failing_since_ms; /* 0 unless the last request failed while there was no outage */
    bool has_worked;
    /* Since when the destination is the users' region and is voted down, or 0. And when the last
     * request has ended, if it began since then and has worked; otherwise 0. */
    uint64_t voted_down_ms, worked_while_down_ms;
};

/* The schedule and latest findings of the requests for one service in one region. */
struct trial {
    struct url_watch *watch;
    struct url_request *request; /* NULL unless a request is under way */
    struct url_finding findings[URL_FAMILY_COUNT];
    struct history history;
    uint64_t due_ms;
    /* When the last request began, and when the last one began if it worked; otherwise 0. */
    uint64_t began_ms, worked_ms;
    uint64_t throttled_until_ms;
    uint32_t service, region;
    bool was_active; /* whether the region was active when the findings were made */
    bool is_second_try;
};

struct url_watch {
    struct poller poller;
    struct url_client client;
    /* For each service with a `public_url`, an array with one trial for each region of the spec. */
    struct trial *trials[SERVICE_MAX];
    uint32_t region_count;
    uint32_t request_count;
};

static void stop_request(struct url_watch *watch, struct trial *trial) {
    if (trial->request != NULL) {
        url_request_cancel(trial->request);
        trial->request = NULL;
        watch->request_count--;
    }
}

/* --- the results --- */

static bool has_new_failure(const struct trial *trial,
                            const struct url_finding findings[URL_FAMILY_COUNT]) {
    bool has = false;
    for (unsigned family = 0; family < URL_FAMILY_COUNT; family++) {
        has = has || (url_outcome_fails(findings[family].outcome) &&
                      findings[family].outcome != trial->findings[family].outcome);
    }
    return has;
}

/* Returns a hash that identifies the request for a service in a region: its URL, its expectations
 * and its destination. If `public_url` has no record, the requests for all regions go to the URL's
 * host, and so get the same ID. */
static uint64_t identify_request(const struct spec *spec, uint32_t service, uint32_t region) {
    const struct spec_service *of = &spec->services[service];
    const struct spec_public_url *url = &of->public_url;
    char statuses[STATUS_RANGE_MAX * sizeof "100-599,"] = "";
    for (uint32_t i = 0; i < url->expect_count; i++) {
        (void)TEXT_APPEND(statuses, "%u-%u,", (unsigned)url->expect[i].low,
                          (unsigned)url->expect[i].high);
    }
    const char *const parts[] = {of->name,
                                 url->url,
                                 statuses,
                                 url->match,
                                 url->ca_file,
                                 url->record[0] == '\0' ? "" : spec->regions[region].name,
                                 url_destination(of, region, region, URL_IPV4),
                                 url_destination(of, region, region, URL_IPV6)};
    uint64_t id = REACH_ID_START;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        id = reach_id_add(id, parts[i]);
    }
    return id;
}

/* Copies a request's record of success (`history`) to every service and region that makes the same
 * request, that is, whose history has the same ID. */
static void share_history(struct url_watch *watch, struct history history) {
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        for (uint32_t r = 0; watch->trials[s] != NULL && r < watch->region_count; r++) {
            if (watch->trials[s][r].history.id == history.id) {
                watch->trials[s][r].history = history;
            }
        }
    }
}

static void note_history(struct trial *trial, enum url_outcome outcome, uint64_t now_ms) {
    const struct service *service = &poller_state(&trial->watch->poller)->services[trial->service];
    struct history history = trial->history;
    if (!url_outcome_fails(outcome) || service->outage.began_wall_ms != 0) {
        history.has_worked = history.has_worked || outcome == URL_WORKS;
        history.failing_since_ms = 0;
    } else if (history.failing_since_ms == 0) {
        history.failing_since_ms = now_ms;
    } else if (now_ms - history.failing_since_ms >= DISTRUST_AFTER_MS) {
        history.has_worked = false;
    }
    bool began_while_down = history.voted_down_ms != 0 && trial->began_ms >= history.voted_down_ms;
    history.worked_while_down_ms = began_while_down && outcome == URL_WORKS ? now_ms : 0;
    share_history(trial->watch, history);
}

static void hurry_if_needed(struct trial *trial, uint64_t now_ms) {
    uint64_t due_ms = trial->began_ms + HURRIED_AGAIN_MS;
    bool is_needed = now_ms < trial->throttled_until_ms || trial->history.voted_down_ms != 0;
    if (is_needed && trial->began_ms != 0 && due_ms < trial->due_ms) {
        trial->due_ms = due_ms;
    }
}

static void start_due_requests(struct url_watch *watch);

static void on_done(void *context, const struct url_finding findings[URL_FAMILY_COUNT]) {
    struct trial *trial = context;
    struct url_watch *watch = trial->watch;
    uint64_t now_ms = poller_now_ms(&watch->poller);
    assert(watch->request_count > 0);
    uint64_t every_ms = watch->poller.options.every_ms;
    trial->request = NULL;
    watch->request_count--;
    if (!poller_has_current_spec(&watch->poller)) {
        return;
    }
    /* One lost packet must cause no warning, so a new failure counts only if it is repeated. */
    trial->is_second_try = !trial->is_second_try && has_new_failure(trial, findings);
    if (trial->is_second_try) {
        trial->due_ms = now_ms + (every_ms < REPORT_INTERVAL_MS ? every_ms : REPORT_INTERVAL_MS);
    } else {
        enum url_outcome outcome = findings[url_deciding_family(findings)].outcome;
        bool hurries = url_outcome_fails(outcome) && every_ms > FAILING_AGAIN_MS;
        trial->due_ms = now_ms + (hurries ? FAILING_AGAIN_MS : every_ms);
        memcpy(trial->findings, findings, sizeof trial->findings);
        note_history(trial, outcome, now_ms);
        trial->worked_ms = outcome == URL_WORKS ? now_ms : 0;
        hurry_if_needed(trial, now_ms);
    }
    start_due_requests(watch);
}

/* --- the requests --- */

/* Returns true if a request for `public_url` should be sent to trial->region. Also returns how
 * thorough the request must be, and its destination for each address family. */
static bool plan_request(const struct trial *trial, enum url_effort *ret_effort,
                         const char *ret_destinations[URL_FAMILY_COUNT]) {
    const struct state *state = poller_state(&trial->watch->poller);
    const struct spec_service *spec = &state->spec.services[trial->service];
    uint32_t active = state_active_or_home(state, trial->service);
    enum url_standby demand = trial->region == active ? URL_STANDBY_UP : spec->public_url.standby;
    *ret_effort = demand == URL_STANDBY_TLS ? URL_CONNECT_ONLY : URL_EVERY_ADDRESS;
    ret_destinations[URL_IPV4] = url_destination(spec, trial->region, active, URL_IPV4);
    ret_destinations[URL_IPV6] = url_destination(spec, trial->region, active, URL_IPV6);
    return demand != URL_STANDBY_SKIP && !state->services[trial->service].released &&
           (ret_destinations[URL_IPV4][0] != '\0' || ret_destinations[URL_IPV6][0] != '\0');
}

/* Returns the trial (the URL test of one service in one region) that has been due longest, so that
 * regions that hang don't hold up the others. Returns NULL if no trial is due. */
static struct trial *find_due_trial(const struct url_watch *watch) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    struct trial *due = NULL;
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        for (uint32_t r = 0; watch->trials[s] != NULL && r < watch->region_count; r++) {
            struct trial *trial = &watch->trials[s][r];
            if (trial->request == NULL && trial->due_ms <= now_ms &&
                (due == NULL || trial->due_ms < due->due_ms)) {
                due = trial;
            }
        }
    }
    return due;
}

static void start_due_requests(struct url_watch *watch) {
    const struct spec *spec = &poller_state(&watch->poller)->spec;
    struct trial *trial;
    while (watch->request_count < REQUESTS_MAX && (trial = find_due_trial(watch)) != NULL) {
        const char *destinations[URL_FAMILY_COUNT];
        enum url_effort effort;
        if (plan_request(trial, &effort, destinations)) {
            watch->request_count++;
            trial->began_ms = poller_now_ms(&watch->poller);
            trial->request =
                url_request_start(&watch->client, &spec->services[trial->service].public_url,
                                  destinations, effort, on_done, trial);
        } else {
            memset(trial->findings, 0, sizeof trial->findings);
            trial->due_ms = poller_now_ms(&watch->poller) + watch->poller.options.every_ms;
        }
    }
}

/* Notes whether the trial's region has the users and is voted down. Without a record, the request
 * goes to the public name, which a CDN may answer, so it says nothing about the region. */
static void follow_votes(struct trial *trial) {
    const struct state *state = poller_state(&trial->watch->poller);
    const struct service *service = &state->services[trial->service];
    bool is_voted_down =
        service_is_managed(service) && trial->region == move_users_region(service) &&
        !standing_is_alive(standing_by_votes(state, trial->service, trial->region));
    if (!is_voted_down || state->spec.services[trial->service].public_url.record[0] == '\0') {
        trial->history.voted_down_ms = trial->history.worked_while_down_ms = 0;
    } else if (trial->history.voted_down_ms == 0) {
        trial->history.voted_down_ms = trial->due_ms = poller_now_ms(&trial->watch->poller);
    }
}

/* Creates the service's trials (one URL test for each region) if they don't exist yet. If a region
 * has changed from standby to active or back, a different answer may be expected of it, so its
 * findings are discarded and a new request is due at once. */
static void follow_service(struct url_watch *watch, uint32_t service) {
    const struct state *state = poller_state(&watch->poller);
    uint32_t active = state_active_or_home(state, service);
    if (watch->trials[service] == NULL) {
        watch->trials[service] = allocate_zeroed(watch->region_count * sizeof(struct trial));
    }
    for (uint32_t r = 0; r < watch->region_count; r++) {
        struct trial *trial = &watch->trials[service][r];
        if (trial->watch == NULL || trial->was_active != (r == active)) {
            stop_request(watch, trial);
            *trial = (struct trial){.watch = watch,
                                    .service = service,
                                    .region = r,
                                    .was_active = r == active,
                                    .history = trial->history};
            trial->history.id = identify_request(&state->spec, service, r);
            trial->history.failing_since_ms = 0;
        }
        follow_votes(trial);
    }
}

static void follow_services(struct url_watch *watch) {
    const struct spec *spec = &poller_state(&watch->poller)->spec;
    watch->region_count = spec->region_count;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        if (spec_has_public_url(&spec->services[s])) {
            follow_service(watch, s);
        }
    }
}

static void try_due_regions(struct poller *poller) {
    struct url_watch *watch = (struct url_watch *)poller;
    poller_follow_spec(poller);
    follow_services(watch);
    start_due_requests(watch);
}

/* --- the watch --- */

/* Frees all trials (the URL tests of each service in each region). If `goes_on`, trials for the
 * current spec replace them, and inherit the history of each request that hasn't changed. */
static void drop_trials(struct url_watch *watch, bool goes_on) {
    struct trial *old[SERVICE_MAX];
    uint32_t old_region_count = watch->region_count;
    memcpy(old, watch->trials, sizeof old);
    memset(watch->trials, 0, sizeof watch->trials);
    if (goes_on) {
        follow_services(watch);
    }
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        for (uint32_t r = 0; old[s] != NULL && r < old_region_count; r++) {
            stop_request(watch, &old[s][r]);
            share_history(watch, old[s][r].history);
        }
        free(old[s]);
    }
}

/* Replaces the trials (the URL tests of each service in each region) if the spec has changed. The
 * poller also calls this function after a change of leader, but the trials are kept then. If this
 * node has become the leader, it needs to know whether its earlier requests succeeded, to judge
 * whether a failed request means that users aren't served (served_watch.c). */
static void forget_old_spec(struct poller *poller) {
    if (!poller_has_current_spec(poller)) {
        drop_trials((struct url_watch *)poller, true);
    }
}

static void close_watch(struct poller *poller) {
    struct url_watch *watch = (struct url_watch *)poller;
    drop_trials(watch, false);
    url_client_close(&watch->client);
}

struct url_watch *url_watch_create(const struct poller_options *options,
                                   const struct url_client *client) {
    static const struct poller_ops ops = {
        .poll = try_due_regions, .reset = forget_old_spec, .close = close_watch};
    struct url_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->client = *client;
    return watch;
}

/* Returns the service's trials (one URL test for each region), or NULL if it has none under the
 * current spec. */
static struct trial *find_trials(const struct url_watch *watch, uint32_t service) {
    assert(service < SERVICE_MAX);
    return poller_has_current_spec(&watch->poller) ? watch->trials[service] : NULL;
}

void url_watch_add_to_report(const struct url_watch *watch, struct report *report) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    for (uint32_t s = 0; s < report->service_count; s++) {
        const struct trial *trials = find_trials(watch, s);
        for (uint32_t r = 0; trials != NULL && r < watch->region_count; r++) {
            memcpy(report->opinions[s][r].public_url, trials[r].findings,
                   sizeof trials[r].findings);
            uint64_t worked_ms = trials[r].history.worked_while_down_ms;
            report->opinions[s][r].url_works =
                worked_ms != 0 && now_ms - worked_ms < SERVED_KEPT_MS;
        }
    }
}

bool url_watch_verify_served(struct url_watch *watch, uint32_t service, uint32_t region) {
    struct trial *trials = find_trials(watch, service);
    if (trials == NULL || watch->poller.is_closing) {
        return false;
    }
    assert(region < watch->region_count);
    struct trial *trial = &trials[region];
    uint64_t now_ms = poller_now_ms(&watch->poller);
    trial->throttled_until_ms = now_ms + THROTTLED_KEPT_MS;
    hurry_if_needed(trial, now_ms);
    start_due_requests(watch);
    return trial->worked_ms != 0 && now_ms - trial->worked_ms < SERVED_KEPT_MS;
}

enum url_history url_watch_history(const struct url_watch *watch, uint32_t service,
                                   uint32_t region) {
    const struct trial *trials = find_trials(watch, service);
    enum url_history history = URL_WORKED_NOWHERE;
    for (uint32_t r = 0; trials != NULL && r < watch->region_count; r++) {
        if (trials[r].history.has_worked && history != URL_WORKED_THERE) {
            history = r == region ? URL_WORKED_THERE : URL_WORKED_ELSEWHERE;
        }
    }
    return history;
}
