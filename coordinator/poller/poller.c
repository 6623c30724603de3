/* The timer, the resets and the closing of a periodic reading. poller/poller.h describes how a
 * reading uses these functions. */
#include "poller/poller.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"

static bool is_active(const struct poller *poller) {
    return !poller->is_closing && (poller->leads || poller->schedule.where == POLL_ON_EVERY_NODE);
}

static bool has_timer(const struct poller *poller) {
    return poller->schedule.pace != POLL_WITH_REPORT;
}

static void call_if_set(struct poller *poller, void (*function)(struct poller *poller)) {
    if (function != NULL) {
        function(poller);
    }
}

const struct state *poller_state(const struct poller *poller) {
    return poller->options.proposer.state(poller->options.proposer.context);
}

uint64_t poller_now_ms(const struct poller *poller) {
    return clock_boottime_ms(poller->options.clock);
}

void poller_run(struct poller *poller) {
    if (is_active(poller) && !poller->is_busy) {
        poller->ops->poll(poller);
    }
}

static void on_timer(uv_timer_t *timer) {
    poller_run(timer->data);
}

void poller_continue_in(struct poller *poller, uint64_t delay_ms) {
    if (is_active(poller) && has_timer(poller)) {
        (void)uv_timer_start(&poller->timer, on_timer, delay_ms, poller->schedule.tick_ms);
    }
}

/* --- whether findings and answers still count --- */

bool poller_has_current_spec(const struct poller *poller) {
    return poller->spec_index == poller_state(poller)->spec_index;
}

void poller_follow_spec(struct poller *poller) {
    if (!poller_has_current_spec(poller)) {
        call_if_set(poller, poller->ops->reset);
        poller->spec_index = poller_state(poller)->spec_index;
    }
}

void poller_lead(struct poller *poller, bool leads, uint64_t term) {
    poller->leads = leads;
    poller->term = term;
    poller->is_stale = true;
    call_if_set(poller, poller->ops->reset);
    if (has_timer(poller)) {
        (void)uv_timer_stop(&poller->timer);
    }
    poller_continue_in(poller, poller->schedule.first_ms);
}

void poller_on_applied(struct poller *poller) {
    if (is_active(poller)) {
        call_if_set(poller, poller->ops->on_applied);
    }
}

void poller_begin_request(struct poller *poller) {
    assert(!poller->is_busy && !poller->is_closing);
    poller->is_busy = true;
    poller->is_stale = false;
}

bool poller_end_request(struct poller *poller) {
    assert(poller->is_busy);
    poller->is_busy = false;
    return !poller->is_closing;
}

bool poller_answer_counts(const struct poller *poller) {
    return !poller->is_stale && poller_has_current_spec(poller);
}

/* --- the poller's life --- */

void *poller_create(size_t size_bytes, const struct poller_ops *ops,
                    const struct poller_options *options) {
    assert(size_bytes >= sizeof(struct poller) && ops->poll != NULL);
    struct poller *poller = allocate_zeroed(size_bytes);
    poller->ops = ops;
    poller->options = *options;
    return poller;
}

void poller_begin(struct poller *poller, const struct poller_schedule *schedule) {
    assert((schedule->pace == POLL_TICKING) == (schedule->tick_ms != 0));
    poller->schedule = *schedule;
    if (has_timer(poller)) {
        (void)uv_timer_init(poller->options.loop, &poller->timer);
        poller->timer.data = poller;
    }
    poller_continue_in(poller, schedule->first_ms);
}

void poller_close(struct poller *poller) {
    poller->is_closing = true;
    poller->leads = false;
    call_if_set(poller, poller->ops->close);
    if (has_timer(poller)) {
        uv_close((uv_handle_t *)&poller->timer, NULL);
    }
}

void poller_destroy(struct poller *poller) {
    assert(!poller->is_busy);
    call_if_set(poller, poller->ops->finish);
    free(poller);
}
