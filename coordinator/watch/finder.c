/* Finds out where a service runs before Noctua takes control of it (adoption), by reading its
 * zones, replica set and latch (see watch/finder.h). */
#include "watch/finder.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "driver/latch.h"
#include "driver/target_of.h"
#include "driver/zone.h"

#define SEARCHES_AT_ONCE 16
#define LOOK_EVERY_MS 100
/* The finder reads zones, replica sets and latches to learn where services run. It abandons its
 * pending reads when none of its reads has succeeded for this long. A fixed timeout for each read
 * wouldn't work, because many reads may be queued behind Route 53's rate limit. */
#define SILENCE_MS 5000
/* The finder's results (the region in which each service runs) count as fresh for this long after
 * its last search has ended. The time isn't counted from the start of the searches, because they
 * may take longer than this. */
#define FRESH_MS 3000

/* Indexes into search->reads. The indexes below ZONE_MAX are the service's zones. */
enum { READ_OF_SET = ZONE_MAX, READ_OF_LATCH, READ_COUNT };

/* One attempt to find out in which region a service runs. */
struct search {
    struct finder *finder;
    enum { SEARCH_QUEUED, SEARCH_READS, SEARCH_ASKS, SEARCH_DONE } phase;
    uint32_t service;
    uint64_t epoch, round, begun_ms;
    struct read *reads[READ_COUNT]; /* the reads under way; the other elements are NULL */
    struct zone_answer_query *asking;
    uint32_t record; /* the index of the next record to query the name servers for */
    struct whereabouts found;
};

struct read {
    struct search *search; /* NULL once the read was given up */
    uint32_t index;        /* in search->reads */
    struct driver_target target;
};

struct finder {
    struct poller poller;
    struct search *searches[SERVICE_MAX];
    /* A counter that rises when a caller of finder_find wants fresh results and the existing
     * results are too old. Each search stores the value with which it began. A search with an older
     * value is repeated for a caller who wants fresh results. */
    uint64_t round;
    uint64_t busy_ms;  /* when a search was last under way */
    uint64_t heard_ms; /* when a read last succeeded */
};

static const struct state *state_of(const struct search *search) {
    return poller_state(&search->finder->poller);
}

static const struct spec_service *spec_of(const struct search *search) {
    return &state_of(search)->spec.services[search->service];
}

static struct clue *clue_of(struct search *search, uint32_t index) {
    assert(index < READ_COUNT);
    return index == READ_OF_SET     ? &search->found.set
           : index == READ_OF_LATCH ? &search->found.latch
                                    : &search->found.zones[index];
}

/* --- reading the targets --- */

static void take_zone(struct search *search, const struct read *read,
                      const struct driver_reading *reading, struct clue *clue) {
    const struct spec *spec = &state_of(search)->spec;
    const struct zone_view view = {state_of(search), search->service, read->index,
                                   &read->target.zone, reading};
    clue->regions = 0;
    (void)TEXT_COPY(clue->words, !marked_is_empty(&reading->obstacle) ? reading->obstacle.whole
                                                                      : reading->summary);
    for (uint32_t r = 0; r < spec->region_count && marked_is_empty(&reading->obstacle); r++) {
        char diff[REASON_SIZE];
        struct error error;
        if (spec_may_serve(spec, search->service, r) &&
            zone_compare(&view, r, diff, sizeof diff, &error) == ERROR_OK && diff[0] == '\0') {
            clue->regions |= UINT32_C(1) << r;
        }
    }
    if (!zone_is_armed(&view)) {
        search->found.doubtful_zones &= ~(UINT32_C(1) << read->index);
    }
}

static void take_reading(struct search *search, const struct read *read,
                         const struct driver_reading *reading, struct clue *clue) {
    const struct state *state = state_of(search);
    struct fence fence;
    (void)TEXT_COPY(clue->fence, reading->fence_present ? reading->fence : "");
    bool is_own = fence_parse(clue->fence, state->cluster, &fence) &&
                  text_equal(fence.service, spec_of(search)->name);
    if (is_own && fence.epoch > search->found.newest_epoch) {
        search->found.newest_epoch = fence.epoch;
    }
    if (read->index < ZONE_MAX) {
        take_zone(search, read, reading, clue);
    } else if (read->index == READ_OF_LATCH && reading->state.size_bytes > 0) {
        uint32_t standby = UINT32_C(1) << spec_of(search)->latch.region;
        clue->regions = latch_state_evicts(&reading->state) ? standby : ~standby;
    } else if (read->index == READ_OF_SET && reading->database.has_primary) {
        uint32_t region = reading->database.primary_region;
        clue->regions = region == NONE_INDEX ? 0 : UINT32_C(1) << region;
        (void)TEXT_COPY(clue->words, reading->summary);
    }
}

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    struct read *read = context;
    struct search *search = read->search;
    if (search != NULL) {
        struct clue *clue = clue_of(search, read->index);
        assert(search->reads[read->index] == read);
        search->reads[read->index] = NULL;
        if (error != NULL) {
            (void)TEXT_COPY(clue->words, error->message);
        } else if (poller_has_current_spec(&search->finder->poller)) {
            search->finder->heard_ms = poller_now_ms(&search->finder->poller);
            clue->is_read = true;
            take_reading(search, read, reading, clue);
        }
    }
    free(read);
}

static void begin_read(struct search *search, uint32_t index) {
    const struct state *state = state_of(search);
    const struct spec_service *spec = spec_of(search);
    struct read *read = allocate_zeroed(sizeof *read);
    enum target_kind kind = index == READ_OF_SET ? KIND_MONGO : KIND_LATCH;
    read->search = search;
    read->index = index;
    search->reads[index] = read;
    if (index == READ_OF_SET) {
        target_of_set(state, search->service, spec->home, &read->target);
    } else if (index == READ_OF_LATCH) {
        target_of_latch(state, search->service, spec->home, &read->target);
    } else {
        kind = spec_zone_kind(&spec->zones[index]);
        target_of_zone(state, search->service, index, &read->target);
    }
    driver_read(search->finder->poller.options.drivers[kind], &read->target, "", on_read, read);
}

static void begin_reads(struct search *search) {
    assert(search->phase == SEARCH_QUEUED);
    const struct spec_service *spec = spec_of(search);
    search->phase = SEARCH_READS;
    search->begun_ms = poller_now_ms(&search->finder->poller);
    search->found.doubtful_zones = (UINT32_C(1) << spec->zone_count) - 1;
    search->found.answers.regions = CLUE_ANY_REGION;
    for (uint32_t i = 0; i < READ_COUNT; i++) {
        clue_of(search, i)->regions = CLUE_ANY_REGION;
        /* Read each zone, the replica set and the latch (the S3 object that can redirect traffic).
         * Skip the replica set if the spec has `steer: none` (Noctua doesn't move the primary),
         * because the primary's region then says nothing about where the service runs. */
        if (i < spec->zone_count || (i == READ_OF_SET && spec_promotes(&spec->mongo)) ||
            (i == READ_OF_LATCH && spec_has_latch(spec))) {
            begin_read(search, i);
        }
    }
}

static void give_up_reads(struct search *search) {
    for (uint32_t i = 0; i < READ_COUNT; i++) {
        if (search->reads[i] != NULL) {
            search->reads[i]->search = NULL;
            search->reads[i] = NULL;
            (void)TEXT_COPY(clue_of(search, i)->words, "no answer");
        }
    }
}

static bool reads_are_over(const struct search *search) {
    const struct finder *finder = search->finder;
    uint64_t since_ms = finder->heard_ms > search->begun_ms ? finder->heard_ms : search->begun_ms;
    bool any = false;
    for (uint32_t i = 0; i < READ_COUNT; i++) {
        any = any || search->reads[i] != NULL;
    }
    return !any || poller_now_ms(&finder->poller) - since_ms >= SILENCE_MS;
}

/* --- asking the name servers --- */

static void on_answered(void *context, const struct dns_answers *answers);

/* Continues the search for a service's region by asking name servers. This is needed for a zone
 * that couldn't be read, or in which the latch chooses between the records. Queries the next
 * address record in such a zone, or ends the search if no such record is left. */
static void ask_next_record(struct search *search) {
    assert(search->phase == SEARCH_ASKS && search->asking == NULL);
    const struct spec_service *spec = spec_of(search);
    for (; search->record < spec->record_count; search->record++) {
        const struct spec_record *record = &spec->records[search->record];
        struct driver *driver =
            search->finder->poller.options.drivers[spec_zone_kind(&spec->zones[record->zone])];
        if ((search->found.doubtful_zones >> record->zone & 1) == 0 ||
            !spec_record_directs_users(record)) {
            continue;
        }
        /* If this node started while the provider's API was down, it doesn't know the zone's
         * authoritative name servers. The query then goes to the machine's resolvers. */
        if (zone_queries_name_servers(driver)) {
            search->asking = zone_query_record(driver, &state_of(search)->spec, search->service,
                                               search->record++, spec->home, on_answered, search);
            return;
        }
        search->found.answers.is_read = false;
    }
    search->phase = SEARCH_DONE;
}

static void on_answered(void *context, const struct dns_answers *answers) {
    struct search *search = context;
    struct clue *clue = &search->found.answers;
    search->asking = NULL;
    if (answers->regions != 0) {
        clue->regions &= answers->regions;
        search->found.answers_may_be_old |= answers->may_be_cached || answers->may_lag;
    } else {
        clue->is_read = false;
        (void)TEXT_COPY(clue->words, answers->words.whole);
    }
    if (poller_has_current_spec(&search->finder->poller)) {
        ask_next_record(search);
    }
}

/* --- the finder --- */

static void continue_searches(struct poller *poller) {
    struct finder *finder = (struct finder *)poller;
    uint32_t open_count = 0;
    poller_follow_spec(poller);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        struct search *search = finder->searches[s];
        if (search == NULL || search->phase == SEARCH_DONE) {
            continue;
        }
        if (search->phase == SEARCH_QUEUED && open_count < SEARCHES_AT_ONCE) {
            begin_reads(search);
        }
        if (search->phase == SEARCH_READS && reads_are_over(search)) {
            give_up_reads(search);
            search->phase = SEARCH_ASKS;
            search->found.answers.is_read = true;
            ask_next_record(search);
        }
        open_count++;
    }
    if (open_count > 0) {
        finder->busy_ms = poller_now_ms(poller);
        poller_continue_in(poller, LOOK_EVERY_MS);
    }
}

static void forget_search(struct finder *finder, uint32_t service) {
    struct search *search = finder->searches[service];
    if (search != NULL) {
        give_up_reads(search);
        if (search->asking != NULL) {
            zone_query_cancel(search->asking);
        }
        free(search);
        finder->searches[service] = NULL;
    }
}

static void forget_searches(struct poller *poller) {
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        forget_search((struct finder *)poller, s);
    }
}

const struct whereabouts *finder_find(struct finder *finder, uint32_t service, bool wants_fresh) {
    assert(service < SERVICE_MAX);
    struct poller *poller = &finder->poller;
    uint64_t epoch = poller_state(poller)->services[service].epoch;
    uint64_t now_ms = poller_now_ms(poller);
    poller_follow_spec(poller);
    if (wants_fresh && now_ms - finder->busy_ms >= FRESH_MS) {
        finder->round++;
    }
    struct search *search = finder->searches[service];
    if (search == NULL || search->epoch != epoch ||
        (wants_fresh && search->round != finder->round)) {
        forget_search(finder, service);
        search = finder->searches[service] = allocate_zeroed(sizeof *search);
        search->finder = finder;
        search->service = service;
        search->epoch = epoch;
        search->round = finder->round;
        finder->busy_ms = now_ms;
        poller_continue_in(poller, 0);
    }
    return search->phase == SEARCH_DONE ? &search->found : NULL;
}

void finder_raise_epochs(const struct finder *finder, uint64_t epochs[SERVICE_MAX]) {
    const struct state *state = poller_state(&finder->poller);
    for (uint32_t s = 0; s < SERVICE_MAX && poller_has_current_spec(&finder->poller); s++) {
        const struct search *search = finder->searches[s];
        if (search != NULL && service_awaits_adoption(&state->services[s]) &&
            search->found.newest_epoch > epochs[s]) {
            epochs[s] = search->found.newest_epoch;
        }
    }
}

struct finder *finder_create(const struct poller_options *options) {
    static const struct poller_ops ops = {
        .poll = continue_searches, .reset = forget_searches, .close = forget_searches};
    return poller_create(sizeof(struct finder), &ops, options);
}
