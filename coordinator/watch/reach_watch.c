/* Tests this node's network paths to the spec's targets, and watches how other requests on these
 * paths end (see watch/reach_watch.h). */
#include "watch/reach_watch.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "driver/capacity.h"
#include "path_list.h"
#include "driver/target_of.h"
#include "core/rule.h"
#include "row.h"

/* The most tests that one run of the poller may start for targets that aren't DNS zones. */
#define OTHER_TESTS_AT_ONCE 4
/* Between two tests of a kind of capacity with a quota in one region, a node waits this long,
 * multiplied by the number of nodes. So the whole group makes at most two such tests a second. */
#define QUOTA_GAP_MS 500
/* While any service is moving, the pause between two tests of DNS zones is this many times
 * longer. */
#define MOVING_SLOWER 4

/* A network path is tested again early if its last result is in doubt, for example because a
 * request on it has failed since (`is_doubted`). Such a test begins at least this long after the
 * previous one. */
#define DOUBT_AGAIN_MS 2000

/* The poller runs once a second, but its timer may fire up to this much early. So a test that is
 * due within this time counts as due. */
#define TIMER_SLACK_MS 50

/* A driver that forwards each request to the real driver of its kind. */
struct watched_driver {
    struct driver driver;
    struct reach_watch *watch;
    enum target_kind kind;
};

struct reach_watch {
    struct poller poller;
    struct watched_driver watched[TARGET_KIND_COUNT];
    struct target_path *paths;
    uint64_t zone_tested_ms;   /* when the last test of a zone began */
    uint64_t zone_answered_ms; /* when Route 53 last answered any request */
    uint64_t needing_dns;      /* the services whose zones are tested often, as bits */
    /* For kinds of capacity with a quota: when the next test in each region may begin. */
    uint64_t next_test_ms[TARGET_KIND_COUNT][REGION_MAX];
};

/* A request under way: either a test of a network path, or an ordinary request that is forwarded to
 * the real driver. It refers to its path by ID and not by pointer, because a new spec may replace
 * the list of paths meanwhile. */
struct request {
    struct reach_watch *watch;
    uint64_t path_id;
    driver_read_cb on_read;
    capacity_look_cb on_look;
    driver_send_cb on_sent;
    void *context;
};

static struct request *copy_request(const struct request *request) {
    struct request *copy = allocate_zeroed(sizeof *copy);
    *copy = *request;
    return copy;
}

/* Returns the request by value, and frees the copy that copy_request made. */
static struct request unwrap_request(void *context) {
    struct request request = *(struct request *)context;
    free(context);
    return request;
}

/* --- the table of readings --- */

static bool has_result(const struct reach_record *route) {
    return route->due_ms != 0 || route->failures > 0;
}

static void add_path(struct reach_reading *reach, const struct target_path *path,
                     uint32_t service) {
    const struct reach_record *route = &path->route;
    if (route->kind == ROUTE_ZONE) {
        reach->zones_fail |= route->is_reported;
        if (path->answered_ms < reach->zones_answered_ms) {
            reach->zones_answered_ms = path->answered_ms;
        }
    } else if (route->kind == ROUTE_LATCH) {
        reach->latch_fails |= route->is_reported;
        if (path->service == service && has_result(route)) {
            reach->has_latch_test = true;
            reach->latch_test.tested_ms = route->began_ms;
            (void)TEXT_COPY(reach->latch_test.error, route->failures > 0 ? route->cause : "");
        }
    }
}

/* Writes for each service what its paths to zones and to the latch show. */
static void write_readings(struct poller *poller) {
    const struct reach_watch *watch = (struct reach_watch *)poller;
    if (poller->is_closing || !poller_has_current_spec(poller)) {
        return;
    }
    for (uint32_t s = 0; s < poller_state(poller)->spec.service_count; s++) {
        poller_row(poller, s)->of_spec.reach =
            (struct reach_reading){.zones_answered_ms = UINT64_MAX};
    }
    for (const struct target_path *path = watch->paths; path != NULL; path = path->next) {
        for (uint64_t left = path->route.services; left != 0; left &= left - 1) {
            uint32_t s = (uint32_t)__builtin_ctzll(left);
            add_path(&poller_row(poller, s)->of_spec.reach, path, s);
        }
    }
}

/* --- forwarded requests --- */

static struct request *begin_request(struct driver *driver, uint64_t path_id,
                                     struct request request) {
    const struct watched_driver *watched = (const struct watched_driver *)driver;
    request.watch = watched->watch;
    request.path_id = path_id;
    struct target_path *found = path_list_find(request.watch->paths, request.path_id);
    if (found != NULL && found->request_ms == 0) {
        found->request_ms = poller_now_ms(&request.watch->poller);
    }
    return copy_request(&request);
}

/* Updates what is known about a network path after an ordinary request (not a test) on it has
 * ended.
 *
 * A successful request to Route 53 is recorded as a passed test, which saves a request under Route
 * 53's rate limit.
 *
 * No other result can replace a test. A request may fail only because an object is missing. And a
 * request to a latch or capacity may succeed although this node lacks the right to write, which
 * their tests check. So if such a result contradicts the path's last test, the function only
 * schedules a new test. */
static void end_request(const struct request *request, bool is_answered) {
    struct reach_watch *watch = request->watch;
    struct target_path *found = path_list_find(watch->paths, request->path_id);
    uint64_t now_ms = poller_now_ms(&watch->poller);
    if (found == NULL) {
        return;
    }
    found->request_ms = 0;
    bool contradicts_last_test = is_answered == (found->route.failures > 0);
    if (is_answered && target_kinds[found->kind].is_rationed) {
        watch->zone_answered_ms = now_ms;
        found->is_doubted = false;
        found->answered_ms = now_ms;
        reach_note_working(&found->route, now_ms, watch->poller.options.every_ms);
        write_readings(&watch->poller);
    } else if (contradicts_last_test) {
        found->is_doubted = true;
    }
}

static void on_forwarded_read(void *context, const struct error *error,
                              const struct driver_reading *reading) {
    struct request request = unwrap_request(context);
    end_request(&request, error == NULL);
    request.on_read(request.context, error, reading);
}

static void on_forwarded_look(void *context, const struct error *error,
                              const struct capacity_seen *seen) {
    struct request request = unwrap_request(context);
    end_request(&request, error == NULL);
    request.on_look(request.context, error, seen);
}

static void on_forwarded_send(void *context, const struct driver_sent *sent) {
    struct request request = unwrap_request(context);
    end_request(&request, sent->reply == DRIVER_REPLY_ACCEPTED);
    request.on_sent(request.context, sent);
}

static enum target_kind kind_of(const struct driver *driver) {
    return ((const struct watched_driver *)driver)->kind;
}

static struct driver *real_driver(const struct driver *driver) {
    const struct watched_driver *watched = (const struct watched_driver *)driver;
    return watched->watch->poller.options.drivers[watched->kind];
}

static void forward_read(struct driver *driver, const struct driver_target *target,
                         const char *change_id, driver_read_cb on_read, void *context) {
    const struct request request = {.on_read = on_read, .context = context};
    driver_read(real_driver(driver), target, change_id, on_forwarded_read,
                begin_request(driver, path_id_of(kind_of(driver), target), request));
}

static void forward_send(struct driver *driver, const struct driver_target *target,
                         const struct driver_change *change, driver_send_cb on_sent,
                         void *context) {
    const struct request request = {.on_sent = on_sent, .context = context};
    driver_send(real_driver(driver), target, change, on_forwarded_send,
                begin_request(driver, path_id_of(kind_of(driver), target), request));
}

static void forward_look(struct driver *driver, const struct capacity_target *target,
                         enum capacity_aim aim, const char *eid, capacity_look_cb on_look,
                         void *context) {
    const struct request request = {.on_look = on_look, .context = context};
    capacity_look(real_driver(driver), target, aim, eid, on_forwarded_look,
                  begin_request(driver, path_id_of_capacity(kind_of(driver), target), request));
}

static void forward_act(struct driver *driver, const struct capacity_target *target,
                        enum capacity_aim aim, const char *eid, uint64_t deadline_boottime_ms,
                        driver_send_cb on_sent, void *context) {
    const struct request request = {.on_sent = on_sent, .context = context};
    capacity_act(real_driver(driver), target, aim, eid, deadline_boottime_ms, on_forwarded_send,
                 begin_request(driver, path_id_of_capacity(kind_of(driver), target), request));
}

static uint64_t forward_queue_moved_ms(struct driver *driver, const char *region) {
    return capacity_queue_moved_ms(real_driver(driver), region);
}

static void forward_withdraw(struct driver *driver) {
    capacity_withdraw(real_driver(driver));
}

/* The forwarding driver has a queue's operations only if the real driver has them. */
static const struct driver_ops *forwarding_ops(const struct driver *real) {
    static const struct capacity_ops direct = {.look = forward_look, .act = forward_act};
    static const struct capacity_ops queued = {.look = forward_look,
                                               .act = forward_act,
                                               .queue_moved_ms = forward_queue_moved_ms,
                                               .withdraw = forward_withdraw};
    static const struct driver_ops ops[] = {
        {.read = forward_read, .send = forward_send, .capacity = &direct},
        {.read = forward_read, .send = forward_send, .capacity = &queued}};
    const struct capacity_ops *capacity = real == NULL ? NULL : real->ops->capacity;
    return &ops[capacity != NULL && capacity->queue_moved_ms != NULL];
}

void reach_watch_drivers(struct reach_watch *watch, struct driver *ret[TARGET_KIND_COUNT]) {
    for (unsigned kind = 0; kind < TARGET_KIND_COUNT; kind++) {
        struct driver *real = watch->poller.options.drivers[kind];
        watch->watched[kind] = (struct watched_driver){{.ops = forwarding_ops(real)}, watch, kind};
        /* Don't wrap the driver for replica sets. Each node already probes the sets' members
         * (probe/mongo.h), so it knows whether it can reach them without watching these
         * requests. */
        ret[kind] = real == NULL || kind == KIND_MONGO ? real : &watch->watched[kind].driver;
    }
}

/* --- tests --- */

/* Returns whether the leader has recently reported that this path fails. */
static bool fails_on_leader(const struct target_path *listed, uint64_t now_ms) {
    return listed->heard_ms != 0 && now_ms - listed->heard_ms <= REPORT_EXPIRE_MS;
}

/* Records the result of a test in tested->proved_ms, the time at which tests proved that this node
 * can use the network path.
 *
 * If the leader can't use the path, such a proof may make it hand the leadership to this node. So
 * after the path has failed on this node, the proof needs REACH_PASSES_AFTER_FAILURE passed tests
 * in a row. One passed test would be too little if a target drops some requests of every node. Each
 * node would then pass a test now and then, and the leadership would keep moving between them. */
static void note_proof(struct target_path *tested, bool has_passed, uint64_t now_ms) {
    if (!has_passed || tested->route.failing_since_ms != 0) {
        tested->owed_passes = REACH_PASSES_AFTER_FAILURE;
    }
    tested->owed_passes -= has_passed && tested->owed_passes > 0;
    if (tested->owed_passes > 0) {
        tested->proved_ms = 0;
        tested->is_doubted = tested->is_doubted || (has_passed && fails_on_leader(tested, now_ms));
    } else if (tested->proved_ms == 0 && tested->route.began_ms >= tested->asked_ms) {
        tested->proved_ms = now_ms;
    }
}

static void end_test(const struct request *request, const struct error *error) {
    struct reach_watch *watch = request->watch;
    struct target_path *found = path_list_find(watch->paths, request->path_id);
    uint64_t now_ms = poller_now_ms(&watch->poller);
    if (found == NULL || (error != NULL && error->code == ERROR_CANCELLED)) {
        return;
    }
    found->lacks_object =
        error != NULL && error->code == ERROR_NOT_FOUND && found->route.kind == ROUTE_CAPACITY;
    note_proof(found, error == NULL, now_ms);
    found->answered_ms = error == NULL ? now_ms : 0;
    if (error == NULL && target_kinds[found->kind].is_rationed) {
        watch->zone_answered_ms = now_ms;
    }
    reach_end_test(&found->route, error == NULL ? NULL : error->message, now_ms,
                   watch->poller.options.every_ms);
    write_readings(&watch->poller);
}

static void on_test_read(void *context, const struct error *error,
                         const struct driver_reading *reading) {
    struct request request = unwrap_request(context);
    (void)reading;
    end_test(&request, error);
}

/* Receives the result of a test of whether this node may change a target. `denial` says why it may
 * not, and is NULL if it may. */
static void on_test_write(void *context, const struct error *error, const char *denial) {
    struct request request = unwrap_request(context);
    struct error denied;
    if (denial != NULL) {
        error_fill(&denied, ERROR_DENIED, "%s", denial);
        error = &denied;
    }
    end_test(&request, error);
}

static void on_test_capacity(void *context, const struct error *error,
                             const struct capacity_seen *seen) {
    on_test_write(context, error, error == NULL && seen->lacks_rights ? seen->warning.whole : NULL);
}

static void begin_test(struct reach_watch *watch, const struct state *state,
                       struct target_path *tested) {
    assert(!tested->route.is_busy && watch->poller.options.drivers[tested->kind] != NULL);
    struct driver *driver = watch->poller.options.drivers[tested->kind];
    struct request *request = copy_request(&(struct request){watch, .path_id = tested->route.id});
    struct driver_target target;
    path_test_target(state, tested, &target);
    tested->is_doubted = false;
    reach_begin_test(&tested->route, poller_now_ms(&watch->poller));
    if (target_kinds[tested->kind].is_rationed) {
        watch->zone_tested_ms = tested->route.began_ms;
    }
    if (target.family == FAMILY_CAPACITY) {
        const struct service *service = &state->services[tested->service];
        char eid[EID_SIZE];
        if (driver->ops->capacity->queue_moved_ms != NULL) {
            watch->next_test_ms[tested->kind][tested->route.region] =
                tested->route.began_ms + (uint64_t)QUOTA_GAP_MS * state->node_count;
        }
        eid_format(eid, service->name, service_incarnation(state, tested->service),
                   service->epoch + 1, 0);
        capacity_look(driver, &target.capacity, CAPACITY_RAISED, eid, on_test_capacity, request);
    } else if (driver->ops->test_write != NULL) {
        driver_test_write(driver, &target, on_test_write, request);
    } else {
        driver_read(driver, &target, "", on_test_read, request);
    }
}

/* Returns whether the network path needs testing. The path to a latch is tested only once one of
 * its services is adopted, because the latch's bucket is created after the adoption. */
static bool is_in_use(const struct state *state, const struct target_path *listed) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if ((listed->route.services >> s & 1) != 0 &&
            (listed->kind != KIND_LATCH || service_is_managed(&state->services[s]))) {
            return true;
        }
    }
    return false;
}

/* Returns the next network path to test, or NULL if no test is due. If `rationed` is true, it
 * chooses among the paths to targets with a rate limit (Route 53), and otherwise among the other
 * paths. The paths whose last result is in doubt take turns first, then the path that has been due
 * for longest. */
static struct target_path *choose_next_test(const struct reach_watch *watch,
                                            const struct state *state, bool rationed) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    struct target_path *chosen = NULL;
    struct target_path *doubted = NULL;
    for (struct target_path *listed = watch->paths; listed != NULL; listed = listed->next) {
        const struct reach_record *route = &listed->route;
        if (target_kinds[listed->kind].is_rationed != rationed || route->is_busy ||
            watch->poller.options.drivers[listed->kind] == NULL || !is_in_use(state, listed)) {
            continue;
        }
        if (route->kind == ROUTE_CAPACITY &&
            now_ms + TIMER_SLACK_MS < watch->next_test_ms[listed->kind][route->region]) {
            continue;
        }
        if (listed->is_doubted && now_ms + TIMER_SLACK_MS >= route->began_ms + DOUBT_AGAIN_MS &&
            (doubted == NULL || route->began_ms < doubted->route.began_ms)) {
            doubted = listed;
        }
        if (reach_test_is_due(route, now_ms + TIMER_SLACK_MS) &&
            (chosen == NULL || route->due_ms < chosen->route.due_ms)) {
            chosen = listed;
        }
    }
    return doubted != NULL ? doubted : chosen;
}

static bool is_turn_of_zone(const struct reach_watch *watch, const struct state *state,
                            const struct target_path *zone) {
    uint64_t gap_ms = (uint64_t)REACH_ZONE_GAP_MS * state->node_count;
    gap_ms *= any_service_moves(state) && !zone->is_doubted ? MOVING_SLOWER : 1;
    return watch->zone_tested_ms == 0 ||
           poller_now_ms(&watch->poller) + TIMER_SLACK_MS >= watch->zone_tested_ms + gap_ms;
}

/* Handles requests on this network path that get no answer. If a test hangs, it is recorded as
 * failed. If an ordinary request hangs, a new test is scheduled.
 *
 * For a path to Route 53, the function does nothing as long as Route 53 answers other requests. The
 * unanswered request is then only waiting for its turn in the queue. The same goes for a capacity
 * whose driver's queue is moving. */
static void note_silence(struct reach_watch *watch, struct target_path *listed) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    uint64_t answered_ms = target_kinds[listed->kind].is_rationed ? watch->zone_answered_ms : 0;
    if (listed->route.kind == ROUTE_CAPACITY) {
        const char *region = poller_state(&watch->poller)->spec.regions[listed->route.region].name;
        answered_ms = capacity_queue_moved_ms(watch->poller.options.drivers[listed->kind], region);
    }
    uint64_t quiet_ms = now_ms - answered_ms;
    if (quiet_ms >= REACH_SILENT_MS) {
        reach_note_silence(&listed->route, now_ms);
    }
    if (listed->request_ms != 0 && now_ms - listed->request_ms >= REACH_OVERDUE_MS &&
        quiet_ms >= REACH_OVERDUE_MS) {
        listed->request_ms = 0;
        listed->is_doubted = true;
    }
}

/* Rebuilds the list of network paths if the spec has changed. */
static void update_list(struct reach_watch *watch, const struct state *state) {
    if (watch->poller.spec_index != state->spec_index) {
        watch->paths = path_list_rebuild(watch->paths, state);
        watch->poller.spec_index = state->spec_index;
        write_readings(&watch->poller);
    }
}

/* Returns the services for which the leader's rule needs to know whether DNS can follow a move. */
static uint64_t find_services_needing_dns(const struct reach_watch *watch,
                                          const struct state *state) {
    uint64_t services = 0;
    for (uint32_t s = 0; watch->poller.leads && s < state->spec.service_count; s++) {
        services |= (uint64_t)rule_needs_dns(state, s) << s;
    }
    return services;
}

static void run_due_tests(struct poller *poller) {
    struct reach_watch *watch = (struct reach_watch *)poller;
    const struct state *state = poller_state(&watch->poller);
    update_list(watch, state);
    watch->needing_dns = find_services_needing_dns(watch, state);
    for (struct target_path *listed = watch->paths; listed != NULL; listed = listed->next) {
        note_silence(watch, listed);
        if (listed->route.kind == ROUTE_ZONE &&
            (listed->route.services & watch->needing_dns) != 0) {
            listed->is_doubted = true;
        }
    }
    struct target_path *next = choose_next_test(watch, state, true);
    if (next != NULL && is_turn_of_zone(watch, state, next)) {
        begin_test(watch, state, next);
    }
    for (uint32_t i = 0; i < OTHER_TESTS_AT_ONCE; i++) {
        next = choose_next_test(watch, state, false);
        if (next == NULL) {
            break;
        }
        begin_test(watch, state, next);
    }
    write_readings(poller);
}

/* A switchover's cut-over waits for a current reading of its zones, so don't wait for the timer. */
static void hurry_for_rule(struct poller *poller) {
    struct reach_watch *watch = (struct reach_watch *)poller;
    if ((find_services_needing_dns(watch, poller_state(poller)) & ~watch->needing_dns) != 0) {
        poller_run(poller);
    }
}

/* --- reports --- */

void reach_watch_compare_report(struct reach_watch *watch, const struct report *report,
                                bool of_leader) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    for (uint32_t i = 0; i < report->route_count; i++) {
        const struct reach_entry *heard = &report->routes[i];
        struct target_path *own = path_list_find(watch->paths, heard->id);
        if (own == NULL) {
            continue;
        }
        if (of_leader && !heard->works) {
            if (!fails_on_leader(own, now_ms) || now_ms - own->asked_ms > heard->since_ms) {
                own->asked_ms = now_ms;
                own->proved_ms = 0;
                own->is_doubted = true;
            }
            own->heard_ms = now_ms;
        } else if (heard->works == (own->route.failing_since_ms != 0) &&
                   now_ms - own->route.began_ms > heard->since_ms) {
            /* The other node's result for this path is newer than this node's, and differs from it.
             * So test the path again. */
            own->is_doubted = true;
        }
    }
}

const struct reach_record *reach_watch_find_latch_test(const struct reach_watch *watch,
                                                       uint32_t service) {
    const struct target_path *listed =
        poller_has_current_spec(&watch->poller) ? watch->paths : NULL;
    for (; listed != NULL; listed = listed->next) {
        if (listed->kind == KIND_LATCH && listed->service == service &&
            has_result(&listed->route)) {
            return &listed->route;
        }
    }
    return NULL;
}

void reach_watch_add_to_report(struct reach_watch *watch, struct report *report) {
    uint64_t now_ms = poller_now_ms(&watch->poller);
    update_list(watch, poller_state(&watch->poller));
    for (const struct target_path *listed = watch->paths; listed != NULL; listed = listed->next) {
        struct reach_record route = listed->route;
        route.services = listed->lacks_object ? UINT64_C(1) << listed->service : route.services;
        reach_report_failure(&route, now_ms, report);
    }
    for (const struct target_path *listed = watch->paths; listed != NULL; listed = listed->next) {
        if (fails_on_leader(listed, now_ms) && listed->proved_ms != 0 &&
            listed->route.failing_since_ms == 0) {
            reach_report_success(&listed->route, listed->proved_ms, now_ms, report);
        }
    }
}

/* --- creation --- */

static void free_paths(struct poller *poller) {
    path_list_free(((struct reach_watch *)poller)->paths);
}

struct reach_watch *reach_watch_create(const struct poller_options *options) {
    static const struct poller_ops ops = {.poll = run_due_tests,
                                          .reset = write_readings,
                                          .on_applied = hurry_for_rule,
                                          .finish = free_paths};
    return poller_create(sizeof(struct reach_watch), &ops, options);
}
