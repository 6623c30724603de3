/* Counts the replicas of each capacity in each region, one after another (see
 * watch/capacity_watch.h). From these counts it derives each capacity's peak, which is the most
 * replicas that the active region has needed. It commits the peak to the log, because a move uses
 * the peak to decide how many replicas to start. */
#include "watch/capacity_watch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/capacity.h"
#include "driver/target_of.h"
#include "row.h"

/* The pause between two readings. It keeps this poller from crowding out the other clients of a
 * region's API. */
#define GAP_MS 100

/* If an answer didn't say how many replicas are ready, the next round of readings begins after at
 * most this pause. */
#define SOON_MS 5000

#define DAY_MS (UINT64_C(24) * 3600 * 1000)

/* The highest number of ready replicas (`copies`) that this leader has seen for one capacity since
 * the time `since_ms`. */
struct busiest {
    uint32_t copies;
    /* The CLOCK_BOOTTIME from which the highest count has been tracked; 0 if no count was read
     * yet. */
    uint64_t since_ms;
};

struct capacity_watch {
    struct poller poller;
    struct vcpu_watch *quotas; /* may be NULL */

    /* True during the pause between two rounds. A round reads every capacity in every region
     * once. */
    bool is_between_rounds;

    uint64_t pause_ms; /* the length of the pause after this round */
    /* The value that count_changes returned after the last applied log entry. When the value
     * changes, the replicas are counted again soon. */
    uint64_t changes;

    /* The value to store in copies_facts.epoch when the read under way is answered. It is the
     * service's epoch at the start of that read, or 0 if a move was still scaling the capacity up
     * at that time. */
    uint64_t asked_epoch;

    uint32_t service, capacity, region; /* indexes of the capacity that is being read */
    struct driver_target target;
    struct busiest busiest[SERVICE_MAX][CAPACITY_MAX];
};

/* Ignores the result of a proposed PEAK entry, which records the most replicas that the active
 * region has needed. If the entry was refused or lost, the next reading proposes it again. */
static void on_peak_proposed(void *context, enum error_code error, enum core_error answer,
                             uint64_t index) {
    (void)context, (void)error, (void)answer, (void)index;
}

static void propose_peak(struct capacity_watch *watch, uint32_t copies) {
    struct command command = {.kind = COMMAND_PEAK,
                              .term = watch->poller.term,
                              .wall_ms = clock_wall_ms(watch->poller.options.clock)};
    command.peak = (struct command_peak){.service = watch->service,
                                         .capacity = watch->capacity,
                                         .copies = copies < COPIES_MAX ? copies : COPIES_MAX,
                                         .spec_index = watch->poller.spec_index};
    const struct proposer *proposer = &watch->poller.options.proposer;
    proposer->propose(proposer->context, &command, on_peak_proposed, NULL);
}

/* Updates the capacity's peak in the committed state. The peak is the most replicas that the active
 * region has needed. `ready` is the number of replicas that are ready now.
 *
 * The function proposes a peak that is 10 % above the count that it saw, so that small changes
 * cause no log entry. It lowers the peak only after this leader has watched for 24 hours. It
 * ignores counts from an outage or a move, because they don't show what the service needs. */
static void update_peak(struct capacity_watch *watch, uint32_t ready) {
    const struct state *state = poller_state(&watch->poller);
    const struct service *service = &state->services[watch->service];
    struct busiest *busiest = &watch->busiest[watch->service][watch->capacity];
    uint64_t now_ms = poller_now_ms(&watch->poller);
    uint32_t peak = service->peaks[watch->capacity];
    if (!service_is_managed(service) || service->active != watch->region || service->suspect.open ||
        execution_is_disturbing(&service->execution)) {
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

static void note_ready_count(struct capacity_watch *watch, const struct driver_copies *copies) {
    /* The peak follows the platform's count. If it needed the load balancer's answer, a missing
     * permission would leave it at 0, and a move would start hardly any replicas. */
    uint32_t running = copies->ready + copies->unconfirmed;
    if (copies->lacks_ready && running == 0) {
        watch->pause_ms = watch->pause_ms < SOON_MS ? watch->pause_ms : SOON_MS;
    } else {
        /* While pods are being replaced, more of them may be ready than were requested. The surplus
         * must not raise the peak, so take the smaller count. */
        update_peak(watch, running < copies->asked ? running : copies->asked);
    }
}

static void write_reading(struct capacity_watch *watch, const struct error *error,
                          const struct capacity_seen *seen) {
    struct copies_reading *found = service_row_copies(poller_row(&watch->poller, watch->service),
                                                      watch->capacity, watch->region);
    uint64_t now_ms = poller_now_ms(&watch->poller);
    free(found->caution);
    found->caution = NULL;
    if (error != NULL) {
        found->facts.read_ms = now_ms;
        found->facts.known = false;
        found->facts.words = error_marked(error);
        return;
    }
    const struct driver_copies *read = &seen->copies;
    bool is_scaled = read->floor != NONE_INDEX && read->asked >= read->floor;
    found->facts = (struct copies_facts){.read_ms = now_ms,
                                         .epoch = watch->asked_epoch,
                                         .known = true,
                                         .lacks_ready = read->lacks_ready,
                                         .are_workers = read->are_workers,
                                         .restart = read->restart,
                                         .asked = read->asked,
                                         .ready = read->ready,
                                         .least = is_scaled ? read->floor : read->asked,
                                         .scales_to = is_scaled ? read->ceiling : 0};
    found->facts.words = !marked_is_empty(&seen->warning) ? seen->warning : read->obstacle;
    (void)TEXT_COPY(found->manager, read->manager);
    found->caution = seen->caution[0] == '\0' ? NULL : allocate_text(seen->caution);
    found->quota = watch->quotas == NULL ? NULL : vcpu_watch_want(watch->quotas, &seen->pool);
}

static void on_copies_read(void *context, const struct error *error,
                           const struct capacity_seen *seen) {
    struct capacity_watch *watch = context;
    if (!poller_end_request(&watch->poller)) {
        return;
    }
    if (poller_answer_counts(&watch->poller)) {
        write_reading(watch, error, seen);
        if (error == NULL) {
            note_ready_count(watch, &seen->copies);
        }
        watch->region++;
    }
    poller_continue_in(&watch->poller, GAP_MS);
}

/* Advances the indexes to the next capacity and region to read. Returns false if the round is
 * over. */
static bool find_next_capacity(struct capacity_watch *watch, const struct spec *spec) {
    for (; watch->service < spec->service_count; watch->service++, watch->capacity = 0) {
        const struct spec_service *service = &spec->services[watch->service];
        for (; watch->capacity < service->capacity_count; watch->capacity++, watch->region = 0) {
            bool has_driver =
                watch->poller.options.drivers[service->capacity[watch->capacity].kind] != NULL;
            for (; watch->region < spec->region_count && has_driver; watch->region++) {
                if (spec_may_serve(spec, watch->service, watch->region)) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* Counts the replicas of the capacity that the watch's indexes point to. In a standby, the driver
 * also rehearses the next move's request to scale up: it makes a dry run, if the API has one. */
static void read_copies(struct capacity_watch *watch) {
    const struct state *state = poller_state(&watch->poller);
    const struct service *service = &state->services[watch->service];
    enum target_kind kind = state->spec.services[watch->service].capacity[watch->capacity].kind;
    bool is_raised =
        execution_is_open(&service->execution) && service->execution.to == watch->region;
    char eid[EID_SIZE];
    eid_format(eid, service->name,
               service_incarnation(state, (uint32_t)(service - state->services)),
               service->epoch + 1, 0);
    target_of_capacity(state, watch->service, watch->capacity, watch->region,
                       capacity_wanted(state, watch->service, watch->capacity), &watch->target);
    watch->target.capacity.rehearses =
        service_is_managed(service) && service->active != watch->region && !is_raised;
    uint32_t rising = capacity_still_raised(service, watch->region);
    watch->asked_epoch = (rising >> watch->capacity & 1) != 0 ? 0 : service->epoch;
    poller_begin_request(&watch->poller);
    capacity_look(watch->poller.options.drivers[kind], &watch->target.capacity, CAPACITY_RAISED,
                  eid, on_copies_read, watch);
}

static void begin_anew(struct poller *poller) {
    struct capacity_watch *watch = (struct capacity_watch *)poller;
    memset(watch->busiest, 0, sizeof watch->busiest);
    watch->service = watch->capacity = watch->region = 0;
}

static void read_next_capacity(struct poller *poller) {
    struct capacity_watch *watch = (struct capacity_watch *)poller;
    poller_follow_spec(poller);
    watch->is_between_rounds = !find_next_capacity(watch, &poller_state(poller)->spec);
    if (watch->is_between_rounds) {
        watch->service = watch->capacity = watch->region = 0;
        poller_continue_in(&watch->poller, watch->pause_ms);
        watch->pause_ms = watch->poller.options.every_ms;
        return;
    }
    read_copies(watch);
}

/* Returns a number that changes whenever the replicas should be counted again. That is when the
 * spec changes, when a service is adopted, when a step `scale` or `lower` ends, when the region
 * that such a step scales becomes the active region, and when an early raise begins or its
 * suspicion ends. The caller only compares the number with the previous result; the value itself
 * means nothing. */
static uint64_t count_changes(const struct state *state) {
    uint64_t changes = state->spec_index;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        const struct execution *execution = &service->execution;
        changes += service_is_managed(service);
        changes += service->suspect.raised != 0 ? service->suspect.index : 0;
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

static void hurry_if_changed(struct poller *poller) {
    struct capacity_watch *watch = (struct capacity_watch *)poller;
    uint64_t changes = count_changes(poller_state(poller));
    if (changes == watch->changes) {
        return;
    }
    watch->changes = changes;
    if (watch->is_between_rounds) {
        poller_continue_in(&watch->poller, 0);
    } else {
        /* This round may have read the capacity before it changed, so begin the next round soon. */
        watch->pause_ms = GAP_MS;
    }
}

struct capacity_watch *capacity_watch_create(const struct poller_options *options,
                                             struct vcpu_watch *quotas) {
    static const struct poller_ops ops = {
        .poll = read_next_capacity, .reset = begin_anew, .on_applied = hurry_if_changed};
    struct capacity_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->quotas = quotas;
    watch->pause_ms = options->every_ms;
    return watch;
}
