/* Sends and retries the requests that scale up a standby before a failover is decided (see
 * executor/early_raise.h). The requests run concurrently, so that an API that doesn't answer can't
 * delay the scaling of the other workloads.
 *
 * The same requests restore a move's copies while a late lowering may remove them (core/tries.h).
 */
#include "executor/early_raise.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"
#include "core/early_raise.h"
#include "core/tries.h"
#include "driver/target_of.h"
#include "readings/table.h"

/* The delay before a retry starts at AGAIN_FIRST_MS, and doubles after each failure up to
 * AGAIN_LONGEST_MS. */
#define AGAIN_FIRST_MS 1000
#define AGAIN_LONGEST_MS 30000
/* If the driver can't send a request to scale up within this time, the attempt fails, and is
 * retried later. */
#define SEND_WITHIN_MS 5000
/* The most requests to scale up that may be under way at once. Moves use the same HTTP clients, and
 * each client runs at most HTTP_CLIENT_CALL_MAX calls at once. Most of those must stay available
 * for moves, even if these requests hang on an unresponsive API. */
#define UNDER_WAY_MAX 64
/* How often a raise is repeated while a late lowering may undo it. */
#define DEFEND_EVERY_MS 5000

/* The leader's record of its attempts to scale up one capacity (a workload such as an ECS service)
 * in one region, during one confirm window (the wait between suspecting a region and failing
 * over). */
struct request {
    struct request *next;
    struct early_raiser *raiser;
    /* The index of the log entry that declared the active region suspect, and so began the wait
     * before the failover. It is 0 for a raise that guards against a late lowering. */
    uint64_t suspect_index;
    uint32_t capacity, region;
    char service[NAME_SIZE];
    uint64_t pause_ms; /* the delay between the last failure and the retry */
    uint64_t due_ms;   /* when to try next; UINT64_MAX once the request has been accepted */
    bool is_busy;
    /* True if this workload should still be scaled up in this region. Each call of
     * send_due_requests sets the flag anew. drop_unwanted then frees the idle requests without the
     * flag, and clears it in the others. */
    bool is_wanted;
};

struct early_raiser {
    struct poller poller;
    struct request *requests;
    uint32_t busy_count;
};

/* Writes into the table of readings why the request has failed, or "" if it hasn't or is no longer
 * wanted. A request from an earlier suspicion may change only its own words. */
static void show_trouble(const struct request *request, struct marked_text trouble) {
    const struct poller *poller = &request->raiser->poller;
    if (!poller->leads) {
        return;
    }
    const struct state *state = poller_state(poller);
    uint32_t s = state_find_service(state, request->service);
    if (s == NONE_INDEX) {
        return;
    }
    struct copies_reading *reading = service_row_copies(
        readings_row(poller->options.readings, state, s), request->capacity, request->region);
    if (request->suspect_index == state->services[s].suspect.index ||
        request->suspect_index == reading->raise_suspect_index) {
        reading->raise_suspect_index = request->suspect_index;
        reading->raise_trouble = trouble;
    }
}

static void on_sent(void *context, const struct driver_sent *sent) {
    struct request *request = context;
    const struct poller *poller = &request->raiser->poller;
    assert(request->is_busy && request->raiser->busy_count > 0);
    request->is_busy = false;
    request->raiser->busy_count--;
    if (poller->is_closing) {
        return;
    }
    LOG_EVENT(EFFECT_SENT, LOG_TEXT("service", request->service), LOG_TEXT("step", "early-raise"),
              LOG_U64("reply", sent->reply), LOG_TEXT("words", sent->message.whole));
    if (sent->reply == DRIVER_REPLY_ACCEPTED) {
        show_trouble(request, MARKED_EMPTY);
        request->due_ms =
            request->suspect_index == 0 ? poller_now_ms(poller) + DEFEND_EVERY_MS : UINT64_MAX;
        return;
    }
    show_trouble(request,
                 marked_format("the early raise failed: " MARKED, MARKED_ARGS(sent->message)));
    request->pause_ms = backoff_next_ms(request->pause_ms, AGAIN_FIRST_MS, AGAIN_LONGEST_MS);
    request->due_ms = poller_now_ms(poller) + request->pause_ms;
}

static struct request *find_request(const struct early_raiser *raiser, const char *service,
                                    uint64_t suspect_index, uint32_t capacity, uint32_t region) {
    struct request *request = raiser->requests;
    while (request != NULL &&
           (request->suspect_index != suspect_index || !text_equal(request->service, service) ||
            request->capacity != capacity || request->region != region)) {
        request = request->next;
    }
    return request;
}

static struct request *find_or_add_request(struct early_raiser *raiser, const char *service,
                                           uint64_t suspect_index, uint32_t capacity,
                                           uint32_t region) {
    struct request *request = find_request(raiser, service, suspect_index, capacity, region);
    if (request == NULL) {
        request = allocate_zeroed(sizeof *request);
        *request = (struct request){.next = raiser->requests,
                                    .raiser = raiser,
                                    .suspect_index = suspect_index,
                                    .capacity = capacity,
                                    .region = region};
        (void)TEXT_COPY(request->service, service);
        raiser->requests = request;
    }
    return request;
}

static void send_if_due(struct early_raiser *raiser, uint32_t service, uint64_t suspect_index,
                        uint32_t capacity, uint32_t region, uint32_t copies) {
    const struct state *state = poller_state(&raiser->poller);
    const struct service *s = &state->services[service];
    struct driver *driver =
        raiser->poller.options.drivers[state->spec.services[service].capacity[capacity].kind];
    struct request *request = find_or_add_request(raiser, s->name, suspect_index, capacity, region);
    uint64_t now_ms = poller_now_ms(&raiser->poller);
    request->is_wanted = true;
    if (driver == NULL || request->is_busy || now_ms < request->due_ms ||
        raiser->busy_count >= UNDER_WAY_MAX) {
        return;
    }
    struct driver_target target;
    char eid[EID_SIZE];
    target_of_capacity(state, service, capacity, region, copies, &target);
    early_raise_eid(state, service, eid);
    request->is_busy = true;
    raiser->busy_count++;
    capacity_act(driver, &target.capacity, CAPACITY_RAISED, eid, now_ms + SEND_WITHIN_MS, on_sent,
                 request);
}

/* Frees the records of requests to scale up that are no longer needed: those that aren't under way,
 * and whose `is_wanted` send_due_requests hasn't just set. Clears `is_wanted` in the remaining
 * records. */
static void drop_unwanted(struct poller *poller) {
    struct request **link = &((struct early_raiser *)poller)->requests;
    while (*link != NULL) {
        struct request *request = *link;
        if (request->is_wanted || request->is_busy) {
            request->is_wanted = false;
            link = &request->next;
        } else {
            show_trouble(request, MARKED_EMPTY);
            *link = request->next;
            free(request);
        }
    }
}

static void send_due_requests(struct poller *poller) {
    struct early_raiser *raiser = (struct early_raiser *)poller;
    const struct state *state = poller_state(poller);
    uint64_t wall_ms = clock_wall_ms(poller->options.clock);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        uint32_t rising = early_raise_regions(state, s);
        for (uint32_t c = 0; c < state->spec.services[s].capacity_count; c++) {
            for (uint32_t left = rising; left != 0; left &= left - 1) {
                send_if_due(raiser, s, service->suspect.index, c, (uint32_t)__builtin_ctz(left),
                            service->early_copies[c]);
            }
            uint32_t region;
            uint32_t copies = tries_copies_to_defend(state, s, c, wall_ms, &region);
            if (copies > 0) {
                send_if_due(raiser, s, 0, c, region, copies);
            }
        }
    }
    drop_unwanted(poller);
}

struct early_raiser *early_raiser_create(const struct poller_options *options) {
    static const struct poller_ops ops = {.poll = send_due_requests,
                                          .reset = drop_unwanted,
                                          .on_applied = send_due_requests,
                                          .finish = drop_unwanted};
    return poller_create(sizeof(struct early_raiser), &ops, options);
}
