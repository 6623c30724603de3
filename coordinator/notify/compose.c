#include "notify/compose.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/standing.h"

#define ABORTED_TEXT                                                                               \
    "Update: We are closing this incident of $service. No more updates will follow."

/* What the variables of a text say, beyond the fields of the message. */
struct words {
    char reason[REASON_SIZE], cause[REASON_SIZE], status[REASON_SIZE], eta[32];
};

static const struct service *service_of(const struct subject *subject) {
    return &subject->state->services[subject->service];
}

/* Returns the run's runbook, or NULL if the runbook was removed from the spec. */
static const struct spec_runbook *runbook_of(const struct subject *subject, const struct run *run) {
    const struct spec_service *service = &subject->state->spec.services[subject->service];
    uint32_t runbook = spec_find_runbook(service, run->runbook);
    return runbook == NONE_INDEX ? NULL : &service->runbooks[runbook];
}

static bool is_drill(const struct subject *subject, const struct run *run) {
    const struct spec_runbook *runbook = run == NULL ? NULL : runbook_of(subject, run);
    return runbook != NULL && runbook->counts_as == COUNTS_AS_DRILL;
}

static enum occasion occasion_of(const struct subject *subject) {
    const struct run *run = subject->run;
    if (is_drill(subject,
                 run != NULL ? run : message_run_of_move(subject->state, subject->service))) {
        return OCCASION_DRILL;
    }
    return run == NULL && service_of(subject)->execution.kind == EXECUTION_SWITCHOVER
               ? OCCASION_PLANNED
               : OCCASION_OUTAGE;
}

enum severity compose_severity(const struct subject *subject) {
    return occasion_of(subject) == OCCASION_OUTAGE ? subject->own->severity : SEVERITY_P3;
}

static void begin_message(const struct subject *subject, enum message_kind kind,
                          struct message *ret) {
    static const char *const titles[OCCASION_COUNT] = {"service disruption", "planned maintenance",
                                                       "drill"};
    const struct state *state = subject->state;
    const struct service *service = service_of(subject);
    bool is_move = subject->run == NULL;
    memset(ret, 0, sizeof *ret);
    ret->kind = kind;
    ret->occasion = occasion_of(subject);
    ret->severity = compose_severity(subject);
    ret->opens = kind == MESSAGE_INITIAL;
    ret->closes =
        kind == MESSAGE_RESOLUTION || (kind == MESSAGE_STOPPED && ret->occasion == OCCASION_DRILL);
    ret->epoch = is_move ? service->execution.epoch : subject->run->number;
    (void)TEXT_COPY(ret->cluster, state->cluster);
    (void)TEXT_COPY(ret->service, service->name);
    if (is_move) {
        (void)TEXT_COPY(ret->from, region_name(state, service->execution.from));
        (void)TEXT_COPY(ret->to, region_name(state, service->execution.to));
    }
    (void)snprintf(ret->title, sizeof ret->title, "%s: %s", service->name, titles[ret->occasion]);
}

/* Writes an interval for customers, such as "30 minutes" or "90s". */
static const char *write_interval(uint64_t every_ms, char text[TEXT_DURATION_SIZE]) {
    if (every_ms <= 60000 || every_ms % 60000 != 0) {
        return text_from_duration_ms(every_ms, text);
    }
    (void)snprintf(text, TEXT_DURATION_SIZE, "%" PRIu64 " minutes", every_ms / 60000);
    return text;
}

static void write_text(const struct subject *subject, const char *text, const struct words *words,
                       struct message *message) {
    const char *region = region_name(subject->state, service_of(subject)->active);
    char every[TEXT_DURATION_SIZE];
    const struct notify_values values = {
        .service = message->service,
        .region = region,
        .from = subject->run == NULL ? message->from : region,
        .to = subject->run == NULL ? message->to : region,
        .severity = severity_text(message->severity),
        .cause = words->cause,
        .reason = words->reason,
        .status = words->status,
        .eta = words->eta,
        .every = write_interval(subject->own->every_ms, every),
    };
    struct buffer out = {0};
    notify_write(text, &values, &out);
    (void)snprintf(message->text, sizeof message->text, "%s", out.data == NULL ? "" : out.data);
    (void)text_clean(message->text); /* perhaps cut within a character */
    buffer_finish(&out);
}

/* --- moves --- */

static void describe_progress(const struct state *state, const struct execution *execution,
                              char status[REASON_SIZE]) {
    const char *to = region_name(state, execution->to);
    uint32_t done = 0;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        done += execution->steps[i].phase == STEP_DONE;
    }
    if (execution->phase != EXECUTION_ENDED) {
        (void)snprintf(
            status, REASON_SIZE, "moving %sto %s, %" PRIu32 " of %" PRIu32 " steps are done",
            execution->turn == TURN_UNDO ? "back " : "", to, done, execution->step_count);
    } else if (execution->result == RESULT_DONE || execution->result == RESULT_RELEASED) {
        (void)snprintf(status, REASON_SIZE, "it runs in %s", to);
    } else if (execution->result == RESULT_HALF_MOVED) {
        (void)snprintf(status, REASON_SIZE, "a part of it is still in %s",
                       region_name(state, execution->from));
    } else if (execution->withdrawn) {
        (void)snprintf(status, REASON_SIZE, "it stays in %s", region_name(state, execution->from));
    } else {
        (void)text_copy(status, REASON_SIZE,
                        execution->result == RESULT_CANCELLED ? "it was cancelled"
                                                              : "a step has failed");
    }
}

/* Whether the message would say "resolved" although the new region isn't alive. A move may end in a
 * region that is down, if the region that it left is dead. */
static bool is_resolved_too_soon(const struct subject *subject, uint32_t number) {
    const struct execution *execution = &service_of(subject)->execution;
    return message_kind_of(subject->state, subject->service, number) == MESSAGE_RESOLUTION &&
           execution_kind_moves(execution->kind) &&
           execution->to < subject->state->spec.region_count &&
           !standing_is_alive(standing_of(subject->state, subject->service, execution->to));
}

static void compose_move(const struct subject *subject, uint32_t number, struct message *ret) {
    const struct state *state = subject->state;
    const struct execution *execution = &service_of(subject)->execution;
    struct words words = {.eta = "not known yet"};
    begin_message(subject, message_kind_of(state, subject->service, number), ret);
    if (ret->kind == MESSAGE_INITIAL && subject->continues) {
        ret->kind = MESSAGE_PROGRESS;
    }
    (void)snprintf(ret->id, sizeof ret->id, "%s/%s/%" PRIu64 ".%" PRIu64 "/%" PRIu32, ret->cluster,
                   ret->service, state->incarnation, execution->epoch, number);
    if (execution->automatic) {
        (void)snprintf(words.cause, sizeof words.cause, "an outage in %s", ret->from);
    } else {
        bool planned = execution->kind == EXECUTION_SWITCHOVER;
        (void)TEXT_COPY(words.cause, planned ? "planned maintenance" : "a move by our team");
    }
    (void)TEXT_COPY(words.reason, execution->reason[0] != '\0' ? execution->reason : words.cause);
    describe_progress(state, execution, words.status);
    uint64_t rto_ms = state->spec.services[subject->service].rto_ms;
    uint64_t end_ms = execution->start_wall_ms + rto_ms;
    if (rto_ms > 0 && end_ms > subject->wall_ms) {
        unsigned minute = (unsigned)((end_ms + 59999) / 60000 % 1440);
        (void)snprintf(words.eta, sizeof words.eta, "%02u:%02u UTC", minute / 60, minute % 60);
    }
    write_text(subject, notify_text(subject->own, ret->kind, ret->occasion), &words, ret);
}

/* --- runs --- */

static void write_run_text(const struct subject *subject, const char *text,
                           struct message *message) {
    const struct run *run = subject->run;
    struct words words = {.cause = "an incident that we are investigating", .eta = "not known yet"};
    (void)TEXT_COPY(words.reason, run->reason[0] == '\0' ? run->runbook : run->reason);
    if (message->kind == MESSAGE_STOPPED) {
        (void)TEXT_COPY(words.status,
                        run->phase == RUN_ABORTED ? "it was cancelled" : "a step has failed");
    } else {
        (void)snprintf(words.status, sizeof words.status, "step %" PRIu32 " of %" PRIu32,
                       run->step + 1, run->step_count);
    }
    write_text(subject, text, &words, message);
}

static void write_run_id(const struct subject *subject, uint64_t step, uint32_t number,
                         struct message *message) {
    (void)snprintf(message->id, sizeof message->id,
                   "%s/%s/%" PRIu64 ".r%" PRIu64 ".%" PRIu64 "/%" PRIu32, message->cluster,
                   message->service, subject->state->incarnation, subject->run->number, step,
                   number);
}

/* Whether the service has another outage, move or unresolved run. Statuspage has one incident for
 * all of a service's trouble, so that incident must then stay open. */
static bool has_other_trouble(const struct subject *subject) {
    const struct state *state = subject->state;
    const struct service *service = service_of(subject);
    bool has =
        service->suspect.open || service->half_moved || execution_is_moving(&service->execution);
    for (uint32_t i = 0; i < state->run_count && !has; i++) {
        const struct run *run = &state->runs[i];
        const struct run_incident incident = message_incident_of(run);
        has = run_is_open(run) && text_equal(run->service, service->name) && incident.id != 0 &&
              !incident.is_resolved && !is_drill(subject, run);
    }
    return has;
}

static bool compose_incident(const struct subject *subject, uint32_t number, struct message *ret) {
    const struct run *run = subject->run;
    const struct run_incident incident = message_incident_of(run);
    enum message_kind kind = number == MESSAGE_FIRST ? MESSAGE_INITIAL : MESSAGE_PROGRESS;
    if (number == MESSAGE_LAST) {
        kind =
            incident.is_resolved || run->phase == RUN_DONE ? MESSAGE_RESOLUTION : MESSAGE_STOPPED;
    }
    /* Outside a drill, only a step `notify: resolution` may say that the incident is resolved. The
     * end of the run isn't enough, because that step may be in another runbook. */
    if (kind == MESSAGE_RESOLUTION && !incident.is_resolved && !is_drill(subject, run)) {
        return false;
    }
    begin_message(subject, kind, ret);
    write_run_id(subject, incident.id, number, ret);
    const char *text = notify_text(subject->own, kind, ret->occasion);
    if (kind == MESSAGE_STOPPED && !ret->closes && run->phase == RUN_ABORTED &&
        !has_other_trouble(subject)) {
        ret->closes = true;
        text = ABORTED_TEXT;
    }
    write_run_text(subject, text, ret);
    return true;
}

bool compose_numbered(const struct subject *subject, uint32_t number, struct message *ret) {
    if (subject->run == NULL) {
        compose_move(subject, number, ret);
        return !is_resolved_too_soon(subject, number);
    }
    /* If the runbook was removed from the spec, nobody can tell whether the run is a drill. So only
     * the run's last message is sent. */
    return (number == MESSAGE_LAST || runbook_of(subject, subject->run) != NULL) &&
           compose_incident(subject, number, ret);
}

static bool has_spoken_before(const struct run *run) {
    bool has = false;
    for (uint32_t i = 0; i < run->step; i++) {
        has = has || message_kind_of_step(&run->steps[i].what) != MESSAGE_KIND_COUNT;
    }
    return has;
}

void compose_step(const struct subject *subject, struct message *ret) {
    const struct run *run = subject->run;
    const struct run_step *step = &run->steps[run->step];
    enum message_kind kind = message_kind_of_step(&step->what);
    bool is_own_text = kind == MESSAGE_KIND_COUNT;
    if (kind == MESSAGE_INITIAL ||
        (kind == MESSAGE_RESOLUTION && message_incident_of(run).id != 0)) {
        (void)compose_incident(subject, kind == MESSAGE_INITIAL ? MESSAGE_FIRST : MESSAGE_LAST,
                               ret);
        return;
    }
    begin_message(subject, is_own_text ? MESSAGE_PROGRESS : kind, ret);
    write_run_id(subject, run->step + 1, step->retries, ret);
    if (!is_own_text) {
        ret->opens = kind == MESSAGE_PROGRESS && !has_spoken_before(run);
        write_run_text(subject, notify_text(subject->own, kind, ret->occasion), ret);
        return;
    }
    /* A step's own text may be good news, such as a finished backup, so the title is neutral. */
    if (ret->occasion != OCCASION_DRILL) {
        (void)snprintf(ret->title, sizeof ret->title, "%s: update", run->service);
    }
    (void)TEXT_COPY(ret->text, step->what.text);
}
