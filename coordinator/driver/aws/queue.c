/* The queue in which requests to AWS wait until the account's rate limit allows them (queue.h). */
#include "queue.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/limits.h"

struct region_progress {
    char region[NAME_SIZE];
    uint64_t moved_ms;
};

struct request_queue {
    uv_timer_t timer;
    const struct clock *clock;
    struct aws_budget *budget; /* NULL once the queue has stopped */
    request_send_cb send;
    struct region_progress regions[REGION_MAX];
    void (*on_closed)(void *context);
    void *context;
};

/* Calls `send` for each waiting request that the AWS rate limit now allows. Also calls it for each
 * request whose deadline has passed, which then fails instead of going to AWS. Each driver has its
 * own queue, but all queues that use the same rate limiter (`budget`) share one list of waiting
 * requests. So this function also sends other queues' requests. The timer is restarted only if a
 * request of this timer's own queue is still waiting. */
static void send_allowed(uv_timer_t *timer) {
    struct request_queue *queue = timer->data;
    uint64_t now_ms = clock_boottime_ms(queue->clock);
    uint64_t pause_ms = UINT64_MAX;
    bool has_own = false;
    struct queued_request **link = &queue->budget->waiting;
    while (*link != NULL) {
        struct queued_request *request = *link;
        bool is_late = request->deadline_ms != 0 && now_ms > request->deadline_ms;
        uint64_t wait_ms =
            is_late ? 0 : aws_budget_take(queue->budget, &request->quota, request->need, now_ms);
        if (wait_ms == 0) {
            *link = request->next;
            request->queue->send(request);
        } else {
            has_own = has_own || request->queue == queue;
            request->has_waited = true;
            pause_ms = wait_ms < pause_ms ? wait_ms : pause_ms;
            link = &request->next;
        }
    }
    if (has_own) {
        (void)uv_timer_start(timer, send_allowed, pause_ms, 0);
    }
}

void request_queue_add(struct request_queue *queue, struct queued_request *request) {
    if (queue->budget == NULL) {
        queue->send(request);
        return;
    }
    struct queued_request **link = &queue->budget->waiting;
    while (*link != NULL && (*link)->begun_ms <= request->begun_ms) {
        link = &(*link)->next;
    }
    request->queue = queue;
    request->next = *link;
    *link = request;
    (void)uv_timer_start(&queue->timer, send_allowed, 0, 0);
}

void request_queue_expire(struct request_queue *queue, struct queued_request *request) {
    request->deadline_ms = 1;
    if (queue->budget != NULL) {
        (void)uv_timer_start(&queue->timer, send_allowed, 0, 0);
    }
}

void request_queue_note_account(struct request_queue *queue, const struct queued_request *request,
                                const char *account) {
    if (queue->budget != NULL && request->quota.role[0] == '\0' && account[0] != '\0') {
        (void)TEXT_COPY(queue->budget->own_account, account);
    }
}

const char *request_queue_own_account(const struct request_queue *queue) {
    return queue->budget == NULL ? "" : queue->budget->own_account;
}

void request_queue_note_throttled(struct request_queue *queue,
                                  const struct queued_request *request) {
    if (queue->budget != NULL) {
        aws_budget_empty(queue->budget, &request->quota, clock_boottime_ms(queue->clock));
    }
}

/* Returns the index of the region's entry in queue->regions. If the region has no entry, returns
 * the index of the entry that was updated least recently, which the caller may reuse. */
static size_t find_region(const struct request_queue *queue, const char *region) {
    size_t oldest = 0;
    for (size_t i = 0; i < REGION_MAX; i++) {
        if (text_equal(queue->regions[i].region, region)) {
            return i;
        }
        oldest = queue->regions[i].moved_ms < queue->regions[oldest].moved_ms ? i : oldest;
    }
    return oldest;
}

static void note_moving(struct request_queue *queue, const char *region) {
    struct region_progress *entry = &queue->regions[find_region(queue, region)];
    (void)TEXT_COPY(entry->region, region);
    entry->moved_ms = clock_boottime_ms(queue->clock);
}

/* Records the time of the success, as a sign that waiting requests are advancing. The time goes
 * into this queue, and also into each other queue that has a request waiting for the same API in
 * the same region. Queues that wait only for other APIs are skipped, because this success doesn't
 * show that those APIs work. */
void request_queue_note_success(struct request_queue *queue, const struct queued_request *request) {
    const struct aws_quota *quota = &request->quota;
    if (!request->has_waited || queue->budget == NULL) {
        return;
    }
    note_moving(queue, quota->region);
    for (const struct queued_request *other = queue->budget->waiting; other != NULL;
         other = other->next) {
        if (other->queue != queue && other->quota.service == quota->service &&
            text_equal(other->quota.region, quota->region)) {
            note_moving(other->queue, quota->region);
        }
    }
}

uint64_t request_queue_moved_ms(const struct request_queue *queue, const char *region) {
    const struct region_progress *entry = &queue->regions[find_region(queue, region)];
    return text_equal(entry->region, region) ? entry->moved_ms : 0;
}

struct request_queue *request_queue_create(uv_loop_t *loop, const struct clock *clock,
                                           struct aws_budget *budget, request_send_cb send) {
    struct request_queue *queue = allocate_zeroed(sizeof *queue);
    *queue = (struct request_queue){.clock = clock, .budget = budget, .send = send};
    (void)uv_timer_init(loop, &queue->timer);
    queue->timer.data = queue;
    return queue;
}

void request_queue_stop(struct request_queue *queue) {
    assert(queue->budget != NULL);
    struct queued_request *own = NULL;
    struct queued_request **own_end = &own;
    struct queued_request **link = &queue->budget->waiting;
    while (*link != NULL) {
        if ((*link)->queue == queue) {
            *own_end = *link;
            own_end = &(*link)->next;
            *link = *own_end;
        } else {
            link = &(*link)->next;
        }
    }
    *own_end = NULL;
    queue->budget = NULL;
    (void)uv_timer_stop(&queue->timer);
    while (own != NULL) {
        struct queued_request *request = own;
        own = request->next;
        queue->send(request);
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    struct request_queue *queue = handle->data;
    queue->on_closed(queue->context);
    free(queue);
}

void request_queue_close(struct request_queue *queue, void (*on_closed)(void *context),
                         void *context) {
    assert(queue->budget == NULL);
    queue->on_closed = on_closed;
    queue->context = context;
    uv_close((uv_handle_t *)&queue->timer, on_timer_closed);
}
