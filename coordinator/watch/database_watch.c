/* Runs the programs that read the watched databases (see watch/database_watch.h). */
#include "watch/database_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/move.h"
#include "database_lag.h"
#include "driver/secret_variables.h"
#include "poller/reach_record.h"
#include "program/query.h"
#include "row.h"

#define TICK_MS 100
/* Starting a program stops the loop: for about a millisecond, and on a busy machine until the new
 * process has had its turn. So a tick spends only this long on starting a region's programs. */
#define STARTING_MS 10
/* Each program that computes gets as much of the processor as the node does. With more than this
 * many for each region, the node would miss its heartbeats. Programs that hang don't count. */
#define COMPUTING_MAX 4
#define EXAMINE_EVERY_MS 30000 /* how often a program is asked for warnings */
#define HURRIED_MS 500         /* the interval while a move waits for the readings */

/* The readings of one database in one region. */
struct reader {
    struct program_query *query; /* NULL unless the program runs */
    uint64_t began_ms, began_index, due_ms;
    bool examines; /* the program was asked for warnings */
};

/* The last reading of one database in one region that was asked for warnings, and succeeded. */
struct examination {
    uint64_t due_ms;                    /* of the next one */
    struct database_warnings *warnings; /* NULL if there are none */
};

struct watched {
    uint64_t id; /* see identify_database */
    uint32_t service, database;
    char regions[REGION_MAX][NAME_SIZE]; /* by the indexes that the members below use */
    struct database_history history;
    struct reader readers[REGION_MAX];
    struct examination examinations[REGION_MAX];
};

struct database_watch {
    struct poller poller;
    const struct node_config *config;
    void (*on_news)(void *context);
    struct buffer secret_variables;
    struct watched *watched[SERVICE_MAX * DATABASE_MAX];
    uint32_t count;
    /* Where a region's next tick begins, so that every database gets its turn. */
    uint32_t first[REGION_MAX];
};

/* Returns the move's step `writable` if that is waiting for readings, or else NULL. */
static const struct step *find_waiting_step(const struct service *service) {
    const struct step *step = execution_find_step(&service->execution, STEP_WRITABLE);
    return step != NULL && step->phase == STEP_INTENDED ? step : NULL;
}

/* --- one reading --- */

static void keep_warnings(struct examination *examination,
                          const struct database_warnings *warnings) {
    free(examination->warnings);
    examination->warnings = NULL;
    if (warnings->count > 0) {
        examination->warnings = allocate_zeroed(sizeof *warnings);
        *examination->warnings = *warnings;
    }
}

/* The watch keeps the warnings too, because they outlast a new spec or leader, unlike the table's.
 */
static void write_warnings(const struct database_watch *watch, const struct watched *watched,
                           uint32_t region) {
    service_row_set_database_warnings(poller_row(&watch->poller, watched->service),
                                      watched->database, region,
                                      watched->examinations[region].warnings);
}

static void end_reading(struct database_watch *watch, struct watched *watched, uint32_t region,
                        const char *output, struct error *error) {
    const struct state *state = poller_state(&watch->poller);
    const struct service *s = &state->services[watched->service];
    const struct spec_database *spec =
        &state->spec.services[watched->service].databases[watched->database];
    struct reader *reader = &watched->readers[region];
    struct database_answer answer = {
        .began_ms = reader->began_ms, .began_index = reader->began_index, .role = DATABASE_UNKNOWN};
    struct database_warnings warnings;
    if (output == NULL ||
        database_parse_answer(&state->spec, output, &answer, &warnings, error) != ERROR_OK) {
        (void)snprintf(answer.obstacle, sizeof answer.obstacle, "%.*s", DATABASE_OBSTACLE_SIZE - 1,
                       error->message);
    } else if (reader->examines) {
        keep_warnings(&watched->examinations[region], &warnings);
        write_warnings(watch, watched, region);
    }
    enum database_role last_role = watched->history.regions[region].answer.role;
    if (!reader->examines && database_answers(answer.role) && database_answers(last_role) &&
        answer.role != last_role) {
        watched->examinations[region].due_ms = 0; /* another role has other risks */
    }
    program_query_destroy(reader->query);
    reader->query = NULL;
    bool is_settled =
        !s->promoted_away && (s->execution.to == s->active || !move_has_promoted(&s->execution));
    database_history_add(&watched->history, spec, region, &answer, is_settled);

    /* A lag is most exact if the standby is read just after the source. So the source's answer
     * makes the others due, and their own time comes a little later. */
    bool is_source = region == watched->history.source;
    reader->due_ms = reader->began_ms + spec->interval_ms + (is_source ? 0 : spec->interval_ms / 4);
    for (uint32_t r = 0; is_source && answer.role == DATABASE_PRIMARY && r < REGION_MAX; r++) {
        watched->readers[r].due_ms = r == region ? reader->due_ms : 0;
    }
    if (find_waiting_step(s) != NULL) {
        watch->on_news(watch->poller.options.proposer.context);
    }
}

static void begin_reading(struct database_watch *watch, struct watched *watched, uint32_t region) {
    const struct state *state = poller_state(&watch->poller);
    const struct spec_service *spec = &state->spec.services[watched->service];
    struct examination *examination = &watched->examinations[region];
    /* An examination takes longer, so it must not delay a move. */
    bool examines = watched->history.now_ms >= examination->due_ms &&
                    !execution_is_moving(&state->services[watched->service].execution);
    if (examines) {
        examination->due_ms = watched->history.now_ms + EXAMINE_EVERY_MS;
    }
    /* A program prints a warning instead of a key that the group's reports can't carry yet. */
    char keys[sizeof DATABASE_KEYS_ALL];
    (void)snprintf(keys, sizeof keys, "%s%s%s", DATABASE_KEYS,
                   state_has(state, FEATURE_DATABASE_LIMITS) ? DATABASE_KEYS_OF_LIMITS : "",
                   examines ? DATABASE_KEYS_OF_EXAMINATION : "");
    const struct program_request request = {
        .id = "",
        .command = spec->databases[watched->database].program,
        .programs = watch->config->programs,
        .service = spec->name,
        .from = "",
        .to = "",
        .move_kind = "",
        .epoch = state->services[watched->service].epoch,
        .uses_proxy = watch->config->programs_use_proxy,
        .secret_variables = watch->secret_variables.data,
        .keys = keys,
        .confirm_ms = spec->policy.confirm_ms,
    };
    struct reader *reader = &watched->readers[region];
    struct error error = ERROR_OF(ERROR_NO_MEMORY, "out of memory");
    *reader = (struct reader){.began_ms = watched->history.now_ms,
                              .began_index = state->applied_index,
                              .examines = examines};
    if (watch->secret_variables.failed ||
        program_query_start(&request, state->spec.regions[region].name, &reader->query, &error) !=
            ERROR_OK) {
        end_reading(watch, watched, region, NULL, &error);
    }
}

static void follow_reading(struct database_watch *watch, struct watched *watched, uint32_t region,
                           uint64_t timeout_ms) {
    const struct reader *reader = &watched->readers[region];
    const char *output = NULL;
    struct error error;
    char limit[TEXT_DURATION_SIZE];
    if (program_query_has_ended(reader->query, &output, &error)) {
        end_reading(watch, watched, region, output, &error);
    } else if (watched->history.now_ms - reader->began_ms >= timeout_ms) {
        error_fill(&error, ERROR_TIMEOUT, "the program didn't end within its timeout of %s",
                   text_from_duration_ms(timeout_ms, limit));
        end_reading(watch, watched, region, NULL, &error);
    }
}

/* --- all databases --- */

static void advance_history(const struct database_watch *watch, struct watched *watched) {
    const struct state *state = poller_state(&watch->poller);
    enum standing source = standing_of(state, watched->service, watched->history.source);
    database_history_advance(&watched->history, state_active_or_home(state, watched->service),
                             !standing_is_alive(source), poller_now_ms(&watch->poller));
}

static bool is_due(const struct reader *reader, const struct step *waiting, uint64_t now_ms) {
    return now_ms >= reader->due_ms ||
           (waiting != NULL && (reader->began_index < waiting->start_index ||
                                now_ms >= reader->began_ms + HURRIED_MS));
}

static uint32_t count_computing(const struct database_watch *watch, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < watch->count && count < COMPUTING_MAX; i++) {
        const struct program_query *query = watch->watched[i]->readers[region].query;
        count += query != NULL && program_query_is_computing(query);
    }
    return count;
}

/* Each region has its own limits, so that the programs of a dead region delay no other. */
static void read_region(struct database_watch *watch, uint32_t region) {
    const struct state *state = poller_state(&watch->poller);
    uint32_t due[ARRAY_LENGTH(watch->watched)], due_count = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        uint32_t index = (watch->first[region] + i) % watch->count;
        struct watched *watched = watch->watched[index];
        const struct spec_service *spec = &state->spec.services[watched->service];
        const struct reader *reader = &watched->readers[region];
        const struct step *waiting = find_waiting_step(&state->services[watched->service]);
        if (reader->query != NULL) {
            follow_reading(watch, watched, region, spec->databases[watched->database].timeout_ms);
        } else if (spec_may_serve(&state->spec, watched->service, region) &&
                   is_due(reader, waiting, watched->history.now_ms)) {
            due[due_count++] = index;
        }
    }
    uint32_t room = due_count == 0 ? 0 : COMPUTING_MAX - count_computing(watch, region);
    uint64_t end_ms = poller_now_ms(&watch->poller) + STARTING_MS;
    for (uint32_t i = 0; i < due_count; i++) {
        if (i == room || (i > 0 && poller_now_ms(&watch->poller) >= end_ms)) {
            watch->first[region] = due[i];
            return;
        }
        begin_reading(watch, watch->watched[due[i]], region);
    }
}

static void read_databases(struct poller *poller) {
    struct database_watch *watch = (struct database_watch *)poller;
    poller_follow_spec(poller);
    for (uint32_t i = 0; i < watch->count; i++) {
        advance_history(watch, watch->watched[i]);
    }
    for (uint32_t r = 0; r < poller_state(poller)->spec.region_count; r++) {
        read_region(watch, r);
    }
    if (watch->count > 0) {
        poller_continue_in(poller, TICK_MS);
    }
}

/* Returns a hash of all that gives a database's readings their meaning. If a new spec leaves the
 * hash unchanged, the lags are kept: they can't be measured again while the source is down. */
static uint64_t identify_database(const struct spec *spec, uint32_t service, uint32_t database) {
    uint64_t id = reach_id_add(REACH_ID_START, spec->services[service].name);
    id = reach_id_add(id, spec->services[service].databases[database].name);
    return reach_id_add(id, spec->services[service].databases[database].program);
}

/* Moves what is known of each region to the region's index in the present spec. A new database
 * begins with an empty history, and so does one whose source can't serve any more. */
static void follow_regions(const struct poller *poller, struct watched *watched) {
    const struct state *state = poller_state(poller);
    uint32_t indexes[REGION_MAX];
    struct reader readers[REGION_MAX] = {};
    struct examination examinations[REGION_MAX] = {};
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        uint32_t index = spec_find_region(&state->spec, watched->regions[r]);
        bool stays = index != NONE_INDEX && spec_may_serve(&state->spec, watched->service, index);
        indexes[r] = stays ? index : NONE_INDEX;
        if (stays) {
            readers[index] = watched->readers[r];
            examinations[index] = watched->examinations[r];
        } else {
            program_query_destroy(watched->readers[r].query);
            free(watched->examinations[r].warnings);
        }
    }
    memcpy(watched->readers, readers, sizeof readers);
    memcpy(watched->examinations, examinations, sizeof examinations);
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        (void)TEXT_COPY(watched->regions[r],
                        r < state->spec.region_count ? state->spec.regions[r].name : "");
    }
    struct database_history *history = &watched->history;
    if (indexes[history->active] != NONE_INDEX && indexes[history->source] != NONE_INDEX) {
        database_history_reindex(history, indexes);
    } else {
        database_history_init(history, state_active_or_home(state, watched->service),
                              poller_now_ms(poller));
    }
}

/* Removes the database with this ID from the `count` old ones and returns it, or makes a new one.
 */
static struct watched *take_watched(struct watched **old, uint32_t count, uint64_t id) {
    for (uint32_t i = 0; i < count; i++) {
        struct watched *found = old[i];
        if (found != NULL && found->id == id) {
            old[i] = NULL;
            return found;
        }
    }
    return allocate_zeroed(sizeof(struct watched));
}

static void destroy_watched(struct watched **all, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t r = 0; all[i] != NULL && r < REGION_MAX; r++) {
            program_query_destroy(all[i]->readers[r].query);
            free(all[i]->examinations[r].warnings);
        }
        free(all[i]);
    }
}

/* The poller also calls this after a change of leader, which only empties the table of readings. */
static void follow_spec(struct poller *poller) {
    struct database_watch *watch = (struct database_watch *)poller;
    const struct state *state = poller_state(poller);
    struct watched *old[ARRAY_LENGTH(watch->watched)];
    uint32_t old_count = watch->count;
    memcpy(old, watch->watched, sizeof old);
    watch->count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t d = 0; d < state->spec.services[s].database_count; d++) {
            uint64_t id = identify_database(&state->spec, s, d);
            struct watched *watched = take_watched(old, old_count, id);
            watched->id = id;
            watched->service = s;
            watched->database = d;
            follow_regions(poller, watched);
            for (uint32_t r = 0; r < REGION_MAX; r++) {
                watched->examinations[r].due_ms = 0; /* `confirm` may have changed */
                write_warnings(watch, watched, r);
            }
            watch->watched[watch->count++] = watched;
        }
    }
    destroy_watched(old, old_count);
    buffer_finish(&watch->secret_variables);
    if (watch->count > 0) {
        secret_variables_list(state, watch->config, &watch->secret_variables);
        poller_continue_in(poller, 0);
    }
}

static void close_watch(struct poller *poller) {
    struct database_watch *watch = (struct database_watch *)poller;
    destroy_watched(watch->watched, watch->count);
    watch->count = 0;
    buffer_finish(&watch->secret_variables);
}

struct database_watch *database_watch_create(const struct poller_options *options,
                                             const struct node_config *config,
                                             void (*on_news)(void *context)) {
    static const struct poller_ops ops = {
        .poll = read_databases, .reset = follow_spec, .close = close_watch};
    struct database_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->config = config;
    watch->on_news = on_news;
    return watch;
}

void database_watch_add_to_report(struct database_watch *watch, struct report *report) {
    if (watch->poller.is_closing) {
        return;
    }
    poller_follow_spec(&watch->poller);
    for (uint32_t i = 0; i < watch->count; i++) {
        struct watched *watched = watch->watched[i];
        advance_history(watch, watched);
        for (uint32_t r = 0; r < report->region_count; r++) {
            struct database_reading reading = database_history_read(&watched->history, r);
            database_fit_to_level(poller_state(&watch->poller), &reading);
            (void)text_clean(reading.obstacle);
            report->opinions[watched->service][r].databases[watched->database] = reading;
        }
    }
}
