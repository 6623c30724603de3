/* Reads the fences by which a group finds its successor (see watch/fence_watch.h). */
#include "watch/fence_watch.h"

#include "core/adoption.h"
#include "driver/target_of.h"

#define GAP_MS 250 /* the usual pause for each read, which leaves Route 53's requests to moves */
#define READS_AT_ONCE 32
/* After a return, leases wait this long for the reads, and a little longer for each read, because
 * Noctua sends Route 53 only eight requests a second. */
#define WAIT_MS 3000
#define WAIT_PER_READ_MS 125
/* A leader that is elected this soon after a return can't rely on its predecessor's reads. */
#define RETURN_LASTS_MS 15000

struct watched {
    struct fence_watch *watch;
    uint64_t begun_ms; /* when the service's last reads began; 0 if they must be repeated now */
    uint32_t open_count;
    struct newest_fence newest;
};

struct fence_watch {
    struct poller poller;
    struct watched services[SERVICE_MAX];
    uint32_t open_count;
    uint64_t next_ms; /* the earliest time for the next usual read */
    uint64_t returned_ms;
    uint64_t doubted, doubt_end_ms, doubt_term;
};

static uint32_t count_reads(const struct state *state, uint32_t s) {
    const struct spec_service *spec = &state->spec.services[s];
    return spec->policy.lease_ms > 0 ? fenced_target_count(spec) : 0;
}

static uint64_t bit_of(const struct watched *watched) {
    return UINT64_C(1) << (watched - watched->watch->services);
}

/* The spec may have changed during the read, so the fence itself says whose it is. */
static void take_fence(struct watched *watched, const char *text) {
    const struct state *state = poller_state(&watched->watch->poller);
    uint32_t s = (uint32_t)(watched - watched->watch->services);
    struct fence fence;
    if (!fence_parse(text, state->cluster, &fence) ||
        state_find_service(state, fence.service) != s) {
        return;
    }
    if (fence.incarnation > watched->newest.incarnation) {
        watched->newest = (struct newest_fence){fence.incarnation, fence.epoch};
    }
}

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    struct watched *watched = context;
    struct fence_watch *watch = watched->watch;
    watch->open_count--;
    watched->open_count--;
    if (watch->poller.is_closing) {
        return;
    }
    poller_follow_spec(&watch->poller);
    if (error == NULL && reading->fence_present) {
        take_fence(watched, reading->fence);
    }
    if (watched->open_count == 0 && watched->begun_ms != 0) {
        watch->doubted &= ~bit_of(watched);
    }
}

static void read_service(struct fence_watch *watch, uint32_t s) {
    const struct state *state = poller_state(&watch->poller);
    struct watched *watched = &watch->services[s];
    uint32_t count = count_reads(state, s);
    watched->begun_ms = poller_now_ms(&watch->poller);
    watched->open_count = count;
    watch->open_count += count;
    watch->next_ms = watched->begun_ms + (uint64_t)count * GAP_MS;
    for (uint32_t t = 0; t < count; t++) {
        struct driver_target target;
        enum target_kind kind = fenced_target_at(state, s, t, &target);
        if (target.family == FAMILY_ZONE) {
            target.zone.is_background = true;
        }
        driver_read(watch->poller.options.drivers[kind], &target, "", on_read, watched);
    }
}

static void read_due_fences(struct poller *poller) {
    struct fence_watch *watch = (struct fence_watch *)poller;
    const struct state *state = poller_state(poller);
    uint64_t now_ms = poller_now_ms(poller);
    uint32_t oldest = NONE_INDEX;
    poller_follow_spec(poller);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct watched *watched = &watch->services[s];
        bool is_due =
            watched->begun_ms == 0 || now_ms - watched->begun_ms >= poller->options.every_ms / 2;
        if (!is_due || count_reads(state, s) == 0 || watched->open_count > 0 ||
            watch->open_count >= READS_AT_ONCE) {
            continue;
        }
        if ((watch->doubted & bit_of(watched)) != 0) {
            read_service(watch, s);
        } else if (oldest == NONE_INDEX || watched->begun_ms < watch->services[oldest].begun_ms) {
            oldest = s;
        }
    }
    if (oldest != NONE_INDEX && now_ms >= watch->next_ms) {
        read_service(watch, oldest);
    }
}

static void begin_doubt(struct fence_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    watch->doubted = 0;
    watch->doubt_term = watch->poller.term;
    watch->doubt_end_ms = poller_now_ms(&watch->poller) + WAIT_MS;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        watch->services[s].begun_ms = 0;
        watch->doubted |= (uint64_t)(count_reads(state, s) > 0) << s;
        watch->doubt_end_ms += (uint64_t)count_reads(state, s) * WAIT_PER_READ_MS;
    }
}

static void forget_fences(struct poller *poller) {
    struct fence_watch *watch = (struct fence_watch *)poller;
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        watch->services[s].watch = watch;
        watch->services[s].begun_ms = 0;
        watch->services[s].newest = (struct newest_fence){0};
    }
    if (poller->leads && poller->term != watch->doubt_term && watch->returned_ms != 0 &&
        poller_now_ms(poller) - watch->returned_ms < RETURN_LASTS_MS) {
        begin_doubt(watch);
    }
}

void fence_watch_note_return(struct fence_watch *watch) {
    watch->returned_ms = poller_now_ms(&watch->poller);
    if (watch->poller.leads) {
        begin_doubt(watch);
    }
}

uint64_t fence_watch_doubts(const struct fence_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    uint64_t doubts = poller_now_ms(&watch->poller) < watch->doubt_end_ms ? watch->doubted : 0;
    for (uint32_t s = 0; poller_has_current_spec(&watch->poller) && s < state->spec.service_count;
         s++) {
        uint64_t incarnation = watch->services[s].newest.incarnation;
        doubts |= (uint64_t)incarnation_supersedes(state, s, incarnation) << s;
    }
    return doubts;
}

void fence_watch_add_fences(const struct fence_watch *watch, struct policy_input *input) {
    for (uint32_t s = 0; poller_has_current_spec(&watch->poller) && s < SERVICE_MAX; s++) {
        if (watch->services[s].newest.incarnation > input->newest_fences[s].incarnation) {
            input->newest_fences[s] = watch->services[s].newest;
        }
    }
}

struct fence_watch *fence_watch_create(const struct poller_options *options) {
    static const struct poller_ops ops = {.poll = read_due_fences, .reset = forget_fences};
    return poller_create(sizeof(struct fence_watch), &ops, options);
}
