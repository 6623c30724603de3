/* The JSON output of `noctuactl report`: outages, recovery times and lost writes compared with the
 * spec's objectives, the results of backups and drills, and the post-mortem of one move.
 * explain/report.h lists the JSON keys. The data come from ring buffers in the state
 * (core/ledger.h). Those overwrite their oldest entries, so each calculation must allow for entries
 * that are missing. */
#include "explain/report.h"

#include <assert.h>

#include "base/text.h"
#include "core/schedule.h"
#include "explain/backups.h"
#include "explain/documents.h"
#include "explain/past.h"
#include "explain/databases.h"
#include "explain/words.h"

#define UNKNOWN UINT64_MAX
/* The list of events in a post-mortem begins this long before the outage or the move. */
#define LEAD_IN_MS 10000

/* --- outages --- */

/* Returns outage number `n`. A caller visits all outages by counting `n` up from 0 until the result
 * is NULL.
 *
 * The first results are the services' open outages, one record for each service. For a service
 * without an open outage, the record's member `service` is "". After them come the outages that
 * have ended, newest first. */
static const struct outage_record *outage_at(const struct state *state, uint64_t n) {
    if (n < state->spec.service_count) {
        return &state->services[n].outage;
    }
    n -= state->spec.service_count;
    return n < state->outage_count && n < OUTAGE_MAX
               ? &state->outages[(state->outage_count - 1 - n) % OUTAGE_MAX]
               : NULL;
}

/* Returns when the outage ended, or the current time if it still lasts. */
static uint64_t outage_end_ms(const struct facts *facts, const struct outage_record *outage) {
    return outage->ended_wall_ms != 0 ? outage->ended_wall_ms
                                      : larger(facts->wall_ms, outage->began_wall_ms);
}

/* Whether only the checks have failed: `public_url` kept working, and the service stayed. */
static bool is_false_alarm(const struct outage_record *outage) {
    return outage->notes.url == OUTAGE_URL_KEEPS_WORKING && outage->epoch == 0;
}

/* Says whether the leader has seen users served at the outage's end, and how. */
static void fill_proof(const struct outage_record *outage, json_t *row) {
    static const char *const words[OUTAGE_PROOF_COUNT] = {
        [OUTAGE_PROOF_NAME_SERVERS] = "name servers", [OUTAGE_PROOF_REQUEST] = "request"};
    const char *by = words[outage->proof];
    bool has_end = outage->ended_wall_ms != 0 && !outage->was_released && !outage->of_quorum;
    document_set(row, "verified", has_end ? document_bool(by != NULL) : NULL);
    document_set(row, "verified_by", document_text(by));
}

static void fill_notes(const struct outage_notes *notes, json_t *row) {
    document_set(row, "check", document_text(notes->check));
    document_set(row, "check_code", document_text(notes->check_code));
    document_set(row, "held_step", document_text(notes->held_step));
    document_set(row, "held_error", document_text(notes->held_error));
    document_set(row, "unserved", document_text(notes->unserved));
}

static json_t *outage_row(const struct facts *facts, const struct outage_record *outage) {
    bool has_moved = outage->epoch != 0;
    uint64_t lasted_ms = elapsed_ms(outage->began_wall_ms, outage_end_ms(facts, outage));
    uint64_t writable_ms = elapsed_ms(outage->began_wall_ms, outage->writable_wall_ms);
    json_t *row = json_object();
    document_set(row, "service", document_text(outage->service));
    document_set(row, "region", document_text(outage->region));
    document_set(row, "cause",
                 document_text(outage->of_quorum   ? "no quorum"
                               : outage->of_errors ? "errors"
                                                   : "down"));
    document_set(row, "began_at", document_time(outage->began_wall_ms));
    document_set(row, "began_unseen", document_bool(outage->began_unseen));
    document_set(row, "false_alarm", document_bool(is_false_alarm(outage)));
    document_set(row, "ended_at", document_time(outage->ended_wall_ms));
    document_set(row, "lasted_ms", document_number(lasted_ms));
    document_set(row, "ttl_ms", has_moved ? document_number(outage->ttl_ms) : NULL);
    document_set(row, "ending",
                 document_text(outage->ended_wall_ms == 0 ? "lasts"
                               : outage->was_released     ? "released"
                               : has_moved                ? "moved"
                                                          : "came back"));
    document_set(row, "to", has_moved ? document_text(outage->active) : NULL);
    document_set(row, "epoch", has_moved ? document_number(outage->epoch) : NULL);
    document_set(row, "writable_after_ms",
                 document_number_if(outage->writable_wall_ms != 0, writable_ms));
    document_set(row, "mended_epoch", document_nonzero(outage->mended_epoch));
    fill_proof(outage, row);
    fill_notes(&outage->notes, row);
    return row;
}

/* --- the figures of one service --- */

/* The longest of several durations. */
struct worst {
    uint64_t ms;
    bool has_any;
    /* True if one of the durations is unknown. The real maximum may then be greater than the member
     * `ms`. */
    bool has_unknown;
};

struct figures {
    uint64_t from_ms; /* the wall-clock time at which the reported period begins */
    uint64_t count, down_ms;
    /* The number and the total duration of the outages whose end is known. These durations are the
     * times to repair. */
    uint64_t repair_count, repair_ms;
    struct worst rto, database_rto, rpo;
};

static void note_worst(struct worst *worst, uint64_t ms) {
    worst->has_unknown = worst->has_unknown || ms == UNKNOWN;
    worst->has_any = worst->has_any || ms != UNKNOWN;
    worst->ms = ms == UNKNOWN ? worst->ms : larger(worst->ms, ms);
}

/* Returns the time from which the state's record of the service's outages is complete. Returns 0 if
 * the recording hasn't begun yet. The outages are kept in a ring buffer. Once that buffer has
 * overwritten an outage, the record is complete only from the end of the oldest outage that it
 * still has. */
static uint64_t ledger_start_wall_ms(const struct state *state, uint32_t service) {
    uint64_t ms = state->services[service].watched_wall_ms;
    if (ms != 0 && state->outage_count > OUTAGE_MAX) {
        ms = larger(ms, state->outages[state->outage_count % OUTAGE_MAX].ended_wall_ms);
    }
    return ms;
}

/* Adds an outage to the service's statistics in `figures`. An outage may have begun before the
 * reported period (figures->from_ms). Only its part within the period is then added to the
 * downtime. But its whole duration is used for the longest recovery time (rto) and for the time to
 * repair. */
static void add_outage(const struct facts *facts, const struct outage_record *outage,
                       struct figures *figures) {
    uint64_t end_ms = outage_end_ms(facts, outage);
    uint64_t lasted_ms = elapsed_ms(outage->began_wall_ms, end_ms);
    figures->count++;
    figures->down_ms += elapsed_ms(larger(outage->began_wall_ms, figures->from_ms), end_ms);
    note_worst(&figures->rto, lasted_ms + outage->ttl_ms);
    if (outage->ended_wall_ms != 0 && !outage->was_released) {
        figures->repair_count++;
        figures->repair_ms += lasted_ms;
    } else {
        note_worst(&figures->rto, UNKNOWN);
    }
    if (outage->writable_wall_ms != 0) {
        note_worst(&figures->database_rto,
                   elapsed_ms(outage->began_wall_ms, outage->writable_wall_ms));
        figures->database_rto.has_unknown |= outage->began_unseen;
    }
    figures->rto.has_unknown |= outage->began_unseen;
}

static void add_losses(const struct state *state, const char *service, struct figures *figures) {
    for (uint64_t i = 0; i < state->move_count && i < MOVE_MAX; i++) {
        const struct move *move = &state->moves[i];
        uint64_t lost_ms;
        if (!text_equal(move->service, service) ||
            move->wall_ms + move->took_ms < figures->from_ms) {
            continue;
        }
        if (move->set_case != MONGO_CASE_NONE && move->set_case != MONGO_CASE_NOBODY) {
            note_worst(&figures->rpo, move->lost_ms);
        }
        if (databases_may_have_lost(move, &lost_ms)) {
            note_worst(&figures->rpo, lost_ms);
        }
    }
    /* If the ring buffer of moves may have overwritten a move of the reported period, nobody knows
     * how many writes that move lost. Mark the worst loss as unknown then. */
    if (state->move_count > MOVE_MAX &&
        state->moves[state->move_count % MOVE_MAX].wall_ms > figures->from_ms) {
        note_worst(&figures->rpo, UNKNOWN);
    }
}

static json_t *objective_row(const char *what, uint64_t declared_ms, const struct worst *worst) {
    const char *result = worst->ms > declared_ms ? "MISSED"
                         : worst->has_unknown    ? "unknown"
                         : worst->has_any        ? "met"
                                                 : NULL;
    json_t *row = json_object();
    document_set(row, "what", document_text(what));
    document_set(row, "declared_ms", document_nonzero(declared_ms));
    document_set(row, "real_ms", worst->has_any ? document_number(worst->ms) : NULL);
    document_set(row, "result", declared_ms == 0 ? NULL : document_text(result));
    return row;
}

static json_t *objective_rows(const struct spec_service *spec, const struct figures *figures) {
    json_t *rows = json_array();
    document_append(rows, objective_row("api.rto", spec->rto_ms, &figures->rto));
    if (spec_has_database(spec)) {
        document_append(
            rows, objective_row("database.rto", spec->database_rto_ms, &figures->database_rto));
        document_append(rows, objective_row("database.rpo", spec->database_rpo_ms, &figures->rpo));
    }
    return rows;
}

/* --- backups and drills --- */

static void add_tally(struct run_tally *sum, const struct run_tally *tally) {
    sum->good += tally->good;
    sum->bad += tally->bad;
    sum->missed += tally->missed;
}

/* Returns the numbers of good, bad and missed runs as JSON, with the percentage of good runs. The
 * percentage is rounded down, so that 100 means that every run was good. */
static json_t *tally_object(const struct run_tally *tally) {
    uint64_t total = (uint64_t)tally->good + tally->bad + tally->missed;
    json_t *object = json_object();
    document_set(object, "good", document_number(tally->good));
    document_set(object, "bad", document_number(tally->bad));
    document_set(object, "missed", document_number(tally->missed));
    document_set(object, "percent",
                 total == 0 ? NULL : document_number(tally->good * UINT64_C(100) / total));
    return object;
}

static void fill_runs(const struct state *state, uint32_t service, uint64_t wanted_ms,
                      json_t *row) {
    const struct service *s = &state->services[service];
    struct run_tally backups = {0}, drills = {0};
    uint64_t first_day = wanted_ms / DAY_MS;
    /* state->run_days is a ring buffer with one entry per service and day, which counts that day's
     * backups and drills. If the buffer has wrapped around, some entries of its oldest day may be
     * overwritten, so leave that day out. */
    if (state->run_day_count > RUN_DAY_MAX) {
        first_day = larger(first_day, state->run_days[state->run_day_count % RUN_DAY_MAX].day + 1);
    }
    for (uint64_t i = 0; i < state->run_day_count && i < RUN_DAY_MAX; i++) {
        const struct run_day *day = &state->run_days[i];
        if (day->day >= first_day && text_equal(day->service, s->name)) {
            add_tally(&backups, &day->backups);
            add_tally(&drills, &day->drills);
        }
    }
    uint64_t from_ms = larger(first_day * DAY_MS, s->watched_wall_ms);
    document_set(row, "runs_from_at", s->watched_wall_ms == 0 ? NULL : document_time(from_ms));
    document_set(row, "backups", tally_object(&backups));
    document_set(row, "drills", tally_object(&drills));
}

/* --- the report --- */

static json_t *mean_ms(uint64_t sum_ms, uint64_t count) {
    return count == 0 ? NULL : document_number(sum_ms / count);
}

static json_t *figures_row(const struct facts *facts, uint32_t service, uint64_t wanted_ms) {
    const struct state *state = facts->state;
    const struct spec_service *spec = &state->spec.services[service];
    uint64_t ledger_start_ms = ledger_start_wall_ms(state, service);
    struct figures figures = {.from_ms = ledger_start_ms == 0 ? UNKNOWN
                                                              : larger(ledger_start_ms, wanted_ms)};
    const struct outage_record *outage;
    for (uint64_t n = 0; (outage = outage_at(state, n)) != NULL; n++) {
        if (text_equal(outage->service, spec->name) && !is_false_alarm(outage) &&
            outage_end_ms(facts, outage) >= figures.from_ms) {
            add_outage(facts, outage, &figures);
        }
    }
    add_losses(state, spec->name, &figures);
    uint64_t up_ms = elapsed_ms(figures.down_ms, elapsed_ms(figures.from_ms, facts->wall_ms));
    json_t *row = json_object();
    document_set(row, "service", document_text(spec->name));
    document_set(row, "from_at", ledger_start_ms == 0 ? NULL : document_time(figures.from_ms));
    document_set(row, "is_cut", document_bool(wanted_ms != 0 && figures.from_ms > wanted_ms));
    document_set(row, "outages", ledger_start_ms == 0 ? NULL : document_number(figures.count));
    document_set(row, "down_ms", ledger_start_ms == 0 ? NULL : document_number(figures.down_ms));
    document_set(row, "mttr_ms", mean_ms(figures.repair_ms, figures.repair_count));
    document_set(row, "mtbf_ms", mean_ms(up_ms, figures.count));
    document_set(row, "objectives", objective_rows(spec, &figures));
    fill_runs(state, service, wanted_ms, row);
    return row;
}

static bool is_asked_for(const char *wanted, const char *service) {
    return service[0] != '\0' && (wanted[0] == '\0' || text_equal(wanted, service));
}

json_t *document_report_since(const struct facts *facts, const char *service, uint64_t since_ms) {
    const struct state *state = facts->state;
    uint64_t wanted_ms = since_ms == 0 ? 0 : larger(1, elapsed_ms(since_ms, facts->wall_ms));
    json_t *services = json_array();
    json_t *outages = json_array();
    json_t *backups = json_array();
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (is_asked_for(service, state->services[s].name)) {
            document_append(services, figures_row(facts, s, wanted_ms));
            (void)document_append_backups(facts, s, backups);
        }
    }
    const struct outage_record *outage;
    for (uint64_t n = 0; (outage = outage_at(state, n)) != NULL; n++) {
        if (is_asked_for(service, outage->service) && outage_end_ms(facts, outage) >= wanted_ms) {
            document_append(outages, outage_row(facts, outage));
        }
    }
    json_t *document = document_runbooks(facts, service);
    document_set(document, "at", document_time(facts->wall_ms));
    document_set(document, "since_ms", document_nonzero(since_ms));
    document_set(document, "services", services);
    document_set(document, "outages", outages);
    document_set(document, "backups", backups);
    return document;
}

/* --- the post-mortem --- */

/* Returns the outage to which `move` put an end. If there is none, returns the service's newest
 * outage that overlaps the move in time. Returns NULL if there is neither. */
static const struct outage_record *find_outage(const struct facts *facts, const struct move *move) {
    const struct outage_record *found = NULL;
    const struct outage_record *outage;
    for (uint64_t n = 0; (outage = outage_at(facts->state, n)) != NULL; n++) {
        bool overlaps = outage->began_wall_ms <= move->wall_ms + move->took_ms &&
                        outage_end_ms(facts, outage) >= move->wall_ms;
        if (text_equal(outage->service, move->service) &&
            (outage->epoch == move->epoch || (found == NULL && overlaps))) {
            found = outage;
        }
    }
    return found;
}

/* Sets the key `timeline` in a move's post-mortem. It lists the events of the move's service, and
 * those of the whole group, from `from_ms` to `to_ms`. The move's own events are included even if a
 * wrong clock dates them outside of that period. Only the newest HISTORY_EVENT_MAX events are
 * listed. */
static void fill_timeline(const struct state *state, const struct move *move, uint64_t from_ms,
                          uint64_t to_ms, json_t *document) {
    uint64_t first = state->event_count > EVENT_MAX ? state->event_count - EVENT_MAX + 1 : 1;
    bool is_cut = first > 1 && past_find_event(state, first)->wall_ms > from_ms;
    json_t *rows = json_array();
    for (uint64_t n = first; n <= state->event_count; n++) {
        const struct event *event = past_find_event(state, n);
        bool is_own = text_equal(event->service, move->service);
        bool is_of_move = is_own && event->epoch == move->epoch && event->index <= move->index;
        bool is_in_time = event->wall_ms >= from_ms && event->wall_ms <= to_ms;
        if (is_of_move || (is_in_time && (is_own || event->service[0] == '\0'))) {
            is_cut = is_cut || json_array_size(rows) == HISTORY_EVENT_MAX;
            if (json_array_size(rows) == HISTORY_EVENT_MAX) {
                (void)json_array_remove(rows, 0);
            }
            document_append(rows, document_timed_event(state, n));
        }
    }
    document_set(document, "timeline", rows);
    document_set(document, "timeline_is_cut", document_bool(is_cut));
}

/* Returns the row that `noctuactl history` has for an operation, or NULL if it has none. */
static json_t *history_row(const struct facts *facts, const char *service, uint64_t epoch) {
    const struct history_query query = {.service = service, .epoch = epoch, .limit = 1};
    json_t *history = document_history(facts, &query);
    json_t *row = json_incref(json_array_get(json_object_get(history, "moves"), 0));
    json_decref(history);
    return row;
}

json_t *document_post_mortem(const struct facts *facts, uint32_t service, const struct move *move) {
    assert(move != NULL);
    const struct spec_service *spec = &facts->state->spec.services[service];
    const struct outage_record *outage = find_outage(facts, move);
    uint64_t from_ms = move->wall_ms;
    uint64_t to_ms = move->wall_ms + move->took_ms;
    if (outage != NULL) {
        from_ms = outage->began_wall_ms < from_ms ? outage->began_wall_ms : from_ms;
        to_ms = larger(to_ms, outage_end_ms(facts, outage));
    }
    uint64_t mended_epoch = outage == NULL ? 0 : outage->mended_epoch;
    const struct move *mend =
        mended_epoch == 0 ? NULL : past_find_move(facts->state, move->service, mended_epoch);
    if (mend != NULL) {
        /* A repair is proved done only after name servers have shown its records. */
        to_ms = larger(to_ms, mend->wall_ms + mend->took_ms);
    }
    json_t *document = json_object();
    document_set(document, "move", history_row(facts, move->service, move->epoch));
    document_set(document, "mended_by",
                 mended_epoch == 0 ? NULL : history_row(facts, move->service, mended_epoch));
    document_set(document, "outage", outage == NULL ? NULL : outage_row(facts, outage));
    document_set(document, "rto_ms", document_nonzero(spec->rto_ms));
    document_set(document, "rpo_ms", document_nonzero(spec->database_rpo_ms));
    fill_timeline(facts->state, move, elapsed_ms(LEAD_IN_MS, from_ms), to_ms, document);
    return document;
}
