#include "executor/capacity_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "target.h"

#define GAP_MS 100   /* between two readings: a region's API serves others as well */
#define SOON_MS 5000 /* to the next round, if an answer lacked a number */
#define DAY_MS (UINT64_C(24) * 3600 * 1000)

/* The busiest moment that this leader has seen. */
struct busiest {
    uint32_t copies;
    uint64_t since_ms; /* CLOCK_BOOTTIME; 0: nothing was read yet */
};

struct capacity_watch {
    struct capacity_watch_options options;
    uv_timer_t timer;
    bool leads, closing, busy;
    bool rests;        /* between two rounds */
    uint64_t pause_ms; /* after this round */
    uint64_t changes;  /* count_changes, at the last poke */
    uint64_t term, asked_term;
    uint64_t asked_epoch;               /* for capacity_reading */
    uint64_t spec_index;                /* whose places these are */
    uint32_t service, capacity, region; /* whose turn it is */
    uint32_t proposals;                 /* that have not come back */
    struct driver_target target;
    struct busiest busiest[SERVICE_MAX][CAPACITY_MAX];
    struct capacity_reading found[SERVICE_MAX][CAPACITY_MAX][REGION_MAX];
    void (*on_closed)(void *context);
    void *closed_context;
};

static const struct state *state_of(const struct capacity_watch *watch) {
    return watch->options.proposer.state(watch->options.proposer.context);
}

static void finish_if_idle(struct capacity_watch *watch);
static void on_timer(uv_timer_t *timer);

static void continue_in(struct capacity_watch *watch, uint64_t delay_ms) {
    if (watch->leads && !watch->closing) {
        (void)uv_timer_start(&watch->timer, on_timer, delay_ms, 0);
    }
}

static void on_proposed(void *context, enum error_code error, enum core_error answer,
                        uint64_t index) {
    struct capacity_watch *watch = context;
    (void)error;
    (void)answer; /* refused or lost: the next reading says it again */
    (void)index;
    watch->proposals--;
    finish_if_idle(watch);
}

static void propose_peak(struct capacity_watch *watch, uint32_t copies) {
    struct command command;
    memset(&command, 0, sizeof command);
    command.kind = COMMAND_PEAK;
    command.term = watch->term;
    command.wall_ms = clock_wall_ms(watch->options.clock);
    command.peak = (struct command_peak){.service = watch->service,
                                         .capacity = watch->capacity,
                                         .copies = copies < COPIES_MAX ? copies : COPIES_MAX,
                                         .spec_index = watch->spec_index};
    watch->proposals++;
    watch->options.proposer.propose(watch->options.proposer.context, &command, on_proposed, watch);
}

/* A steady group writes nothing: what is committed has a tenth to spare, and falls only after a day
 * that this leader has seen whole. What an outage or a move does to the number says nothing of what
 * is needed. */
static void judge_peak(struct capacity_watch *watch, uint32_t ready) {
    const struct state *state = state_of(watch);
    const struct service *service = &state->services[watch->service];
    struct busiest *busiest = &watch->busiest[watch->service][watch->capacity];
    uint64_t now_ms = clock_boottime_ms(watch->options.clock);
    uint32_t peak = service->peaks[watch->capacity];
    if (!service_is_managed(service) || service->active != watch->region || service->suspect.open ||
        execution_is_open(&service->execution)) {
        return;
    }
    if (busiest->since_ms == 0) {
        busiest->since_ms = now_ms;
    }
    busiest->copies = ready > busiest->copies ? ready : busiest->copies;
    if (ready > peak) {
        propose_peak(watch, ready + ready / 10);
    } else if (now_ms - busiest->since_ms >= DAY_MS) {
        uint32_t wanted = busiest->copies + busiest->copies / 10;
        if (wanted < peak) {
            propose_peak(watch, wanted);
        }
        *busiest = (struct busiest){ready, now_ms};
    }
}

static void take_count(struct capacity_watch *watch, const struct driver_copies *copies) {
    if (copies->lacks_ready) {
        watch->pause_ms = watch->pause_ms < SOON_MS ? watch->pause_ms : SOON_MS;
    } else {
        /* While pods are replaced, there are more of them than are asked for. */
        judge_peak(watch, copies->ready < copies->asked ? copies->ready : copies->asked);
    }
}

static void on_look(void *context, const struct error *error, const struct capacity_seen *seen) {
    struct capacity_watch *watch = context;
    watch->busy = false;
    if (watch->closing) {
        finish_if_idle(watch);
        return;
    }
    if (watch->leads && watch->asked_term == watch->term &&
        watch->spec_index == state_of(watch)->spec_index) {
        struct capacity_reading *found =
            &watch->found[watch->service][watch->capacity][watch->region];
        found->read_ms = clock_boottime_ms(watch->options.clock);
        found->failed = error != NULL;
        (void)TEXT_COPY(found->words, error != NULL              ? error->message
                                      : seen->warning[0] != '\0' ? seen->warning
                                                                 : seen->copies.obstacle);
        (void)TEXT_COPY(found->caution, error != NULL ? "" : seen->caution);
        if (error == NULL) {
            found->copies = seen->copies;
            found->epoch = watch->asked_epoch;
            take_count(watch, &seen->copies);
        }
        watch->region++;
    }
    continue_in(watch, GAP_MS);
}

/* The next place that has something to read; false: the round is over. */
static bool find_next(struct capacity_watch *watch, const struct spec *spec) {
    for (; watch->service < spec->service_count; watch->service++, watch->capacity = 0) {
        const struct spec_service *service = &spec->services[watch->service];
        for (; watch->capacity < service->capacity_count; watch->capacity++, watch->region = 0) {
            bool has_driver =
                watch->options.drivers[service->capacity[watch->capacity].kind] != NULL;
            for (; watch->region < spec->region_count && has_driver; watch->region++) {
                if (spec_may_serve(spec, watch->service, watch->region)) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* A standby is asked what it would say to the next move's raise. */
static void look(struct capacity_watch *watch) {
    const struct state *state = state_of(watch);
    const struct service *service = &state->services[watch->service];
    enum target_kind kind = state->spec.services[watch->service].capacity[watch->capacity].kind;
    bool is_raised =
        execution_is_open(&service->execution) && service->execution.to == watch->region;
    char eid[EID_SIZE];
    eid_format(eid, service->name, state->incarnation, service->epoch + 1, 0);
    target_of_capacity(state, watch->service, watch->capacity, watch->region,
                       capacity_wanted(state, watch->service, watch->capacity), &watch->target);
    watch->target.capacity.rehearses =
        service_is_managed(service) && service->active != watch->region && !is_raised;
    uint32_t rising = capacity_still_raised(service, watch->region);
    watch->asked_epoch = (rising >> watch->capacity & 1) != 0 ? 0 : service->epoch;
    watch->asked_term = watch->term;
    watch->busy = true;
    capacity_look(watch->options.drivers[kind], &watch->target.capacity, CAPACITY_RAISED, eid,
                  on_look, watch);
}

static void on_timer(uv_timer_t *timer) {
    struct capacity_watch *watch = timer->data;
    const struct state *state = state_of(watch);
    if (watch->busy) {
        return; /* of the term before; its end goes on */
    }
    if (watch->spec_index != state->spec_index) {
        memset(watch->found, 0, sizeof watch->found);
        memset(watch->busiest, 0, sizeof watch->busiest);
        watch->service = watch->capacity = watch->region = 0;
        watch->spec_index = state->spec_index;
    }
    watch->rests = !find_next(watch, &state->spec);
    if (watch->rests) {
        watch->service = watch->capacity = watch->region = 0;
        continue_in(watch, watch->pause_ms);
        watch->pause_ms = watch->options.every_ms;
        return;
    }
    look(watch);
}

struct capacity_watch *capacity_watch_create(const struct capacity_watch_options *options) {
    struct capacity_watch *watch = calloc(1, sizeof *watch);
    if (watch != NULL) {
        watch->options = *options;
        watch->pause_ms = options->every_ms;
        (void)uv_timer_init(options->loop, &watch->timer);
        watch->timer.data = watch;
    }
    return watch;
}

void capacity_watch_lead(struct capacity_watch *watch, bool leads, uint64_t term) {
    watch->leads = leads;
    watch->term = term;
    watch->spec_index = UINT64_MAX; /* whatever another leader changed meanwhile: begun anew */
    if (!leads && !watch->closing) {
        (void)uv_timer_stop(&watch->timer);
    }
    continue_in(watch, 0);
}

/* A number that differs whenever another step on copies has ended, or the service has switched to
 * the region of such a step. */
static uint64_t count_changes(const struct state *state) {
    uint64_t changes = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        const struct execution *execution = &service->execution;
        for (uint32_t i = 0; i < execution->step_count; i++) {
            const struct step *step = &execution->steps[i];
            if (step_kinds[step->kind].target == TARGET_COPIES) {
                changes += step_is_ended(step->phase) ? execution->epoch : 0;
                changes += service->active == execution->to ? execution->epoch : 0;
            }
        }
    }
    return changes;
}

void capacity_watch_poke(struct capacity_watch *watch) {
    uint64_t changes = watch->leads ? count_changes(state_of(watch)) : watch->changes;
    if (changes == watch->changes) {
        return;
    }
    watch->changes = changes;
    if (watch->rests) {
        continue_in(watch, 0);
    } else {
        watch->pause_ms = GAP_MS; /* this round may have passed the place already */
    }
}

const struct capacity_reading *capacity_watch_find(const struct capacity_watch *watch,
                                                   uint32_t service, uint32_t capacity,
                                                   uint32_t region) {
    const struct capacity_reading *found = &watch->found[service][capacity][region];
    bool current = watch->leads && watch->spec_index == state_of(watch)->spec_index;
    return current && found->read_ms != 0 ? found : NULL;
}

static void on_timer_closed(uv_handle_t *handle) {
    struct capacity_watch *watch = handle->data;
    void (*on_closed)(void *) = watch->on_closed;
    void *context = watch->closed_context;
    free(watch);
    on_closed(context);
}

static void finish_if_idle(struct capacity_watch *watch) {
    if (watch->closing && !watch->busy && watch->proposals == 0 &&
        !uv_is_closing((uv_handle_t *)&watch->timer)) {
        uv_close((uv_handle_t *)&watch->timer, on_timer_closed);
    }
}

void capacity_watch_close(struct capacity_watch *watch, void (*on_closed)(void *context),
                          void *context) {
    watch->closing = true;
    watch->leads = false;
    watch->on_closed = on_closed;
    watch->closed_context = context;
    finish_if_idle(watch);
}
