/* Counts probes and events, and writes the text of /metrics (see endpoints/metrics.h). Each metric
 * has its lines HELP and TYPE once, followed by its samples. Most metrics are left out if they have
 * no sample. */
#include "endpoints/metrics.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "explain/documents.h"
#include "base/text.h"
#include "explain/past.h"
#include "explain/preview.h"
#include "explain/outlook_words.h"
#include "metrics_private.h"

#define BUCKET_MAX 10
#define SLOT_COUNT 4096 /* a power of two, well over SERVICE_MAX * REGION_MAX */
#define SLOT_USED_MAX (2 * SERVICE_MAX * REGION_MAX) /* names come and go with the spec */
#define CODE_SIZE 24

struct histogram {
    uint64_t buckets[BUCKET_MAX];
    uint64_t count, sum_ms;
};

static const uint64_t probe_buckets_ms[BUCKET_MAX] = {5,   10,  25,   50,   100,
                                                      250, 500, 1000, 2500, 10000};
static const uint64_t move_buckets_ms[BUCKET_MAX] = {500,   1000,  2500,   5000,   10000,
                                                     30000, 60000, 120000, 600000, 3600000};

struct code_count {
    char code[CODE_SIZE];
    uint64_t count;
};

/* Probes of one region of one service. */
struct probe_slot {
    char service[NAME_SIZE], region[NAME_SIZE];
    struct histogram durations;
    struct code_count codes[METRICS_CODE_MAX];
    uint64_t other_codes;
};

struct metrics {
    struct probe_slot *slots[SLOT_COUNT];
    uint32_t slot_count;
    uint64_t events[EVENT_KIND_COUNT];
    uint64_t results[8]; /* ended executions by enum execution_result */
    struct histogram moves;
    bool counting;
    uint64_t event_count, move_count; /* the state's counts when they were last read */
};

struct metrics *metrics_create(void) {
    return allocate_zeroed(sizeof(struct metrics));
}

void metrics_destroy(struct metrics *metrics) {
    if (metrics == NULL) {
        return;
    }
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        free(metrics->slots[i]);
    }
    free(metrics);
}

static void histogram_add(struct histogram *histogram, const uint64_t limits_ms[BUCKET_MAX],
                          uint64_t ms) {
    for (uint32_t i = 0; i < BUCKET_MAX; i++) {
        histogram->buckets[i] += ms <= limits_ms[i];
    }
    histogram->count++;
    histogram->sum_ms += ms;
}

/* FNV-1a. */
static uint32_t hash_text(uint32_t hash, const char *text) {
    for (; *text != '\0'; text++) {
        hash = (hash ^ (unsigned char)*text) * 16777619u;
    }
    return hash * 16777619u;
}

static struct probe_slot *find_slot(struct metrics *metrics, const char *service,
                                    const char *region) {
    uint32_t at = hash_text(hash_text(2166136261u, service), region) % SLOT_COUNT;
    while (metrics->slots[at] != NULL) {
        struct probe_slot *slot = metrics->slots[at];
        if (text_equal(slot->service, service) && text_equal(slot->region, region)) {
            return slot;
        }
        at = (at + 1) % SLOT_COUNT;
    }
    struct probe_slot named = {0};
    if (metrics->slot_count >= SLOT_USED_MAX || !TEXT_COPY(named.service, service) ||
        !TEXT_COPY(named.region, region)) {
        return NULL;
    }
    metrics->slots[at] = allocate_zeroed(sizeof named);
    *metrics->slots[at] = named;
    metrics->slot_count++;
    return metrics->slots[at];
}

void metrics_count_probe(struct metrics *metrics, const char *service, const char *region,
                         const char *code, uint32_t duration_ms) {
    struct probe_slot *slot = find_slot(metrics, service, region);
    if (slot == NULL) {
        return;
    }
    histogram_add(&slot->durations, probe_buckets_ms, duration_ms);
    for (uint32_t i = 0; i < METRICS_CODE_MAX; i++) {
        struct code_count *counted = &slot->codes[i];
        if (counted->count == 0 && !TEXT_COPY(counted->code, code)) {
            break;
        }
        if (text_equal(counted->code, code)) {
            counted->count++;
            return;
        }
    }
    slot->other_codes++;
}

void metrics_count_events(struct metrics *metrics, const struct state *state) {
    if (!metrics->counting || metrics->event_count > state->event_count) {
        metrics->counting = true;
        metrics->event_count = state->event_count;
        metrics->move_count = state->move_count;
        return;
    }
    for (uint64_t number = metrics->event_count + 1; number <= state->event_count; number++) {
        const struct event *event = past_find_event(state, number);
        if (event == NULL) {
            continue; /* a snapshot brought more events than the state keeps */
        }
        metrics->events[event->kind]++;
        bool ended = event->kind == EVENT_MOVE_ENDED;
        if (ended && event->value < ARRAY_LENGTH(metrics->results)) {
            metrics->results[event->value]++;
        }
        metrics->results[RESULT_LAPSED] += event->kind == EVENT_LAPSED;
    }
    for (uint64_t i = metrics->move_count; i < state->move_count; i++) {
        const struct move *move = &state->moves[i % MOVE_MAX];
        if (state->move_count - i <= MOVE_MAX && !move->would_have &&
            move->result != RESULT_LAPSED) {
            histogram_add(&metrics->moves, move_buckets_ms, move->took_ms);
        }
    }
    metrics->event_count = state->event_count;
    metrics->move_count = state->move_count;
}

void metrics_family(struct buffer *out, const char *name, const char *type, const char *help) {
    buffer_append_format(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

void metrics_gauge(struct buffer *out, const char *name, const char *help, uint64_t value) {
    metrics_family(out, name, "gauge", help);
    buffer_append_format(out, "%s %" PRIu64 "\n", name, value);
}

void metrics_end_sample(struct buffer *out, uint64_t thousandths) {
    buffer_append_format(out, "%" PRIu64 ".%03" PRIu64 "\n", thousandths / 1000,
                         thousandths % 1000);
}

static void append_histogram(struct buffer *out, const char *name, const char *labels,
                             const uint64_t limits_ms[BUCKET_MAX],
                             const struct histogram *histogram) {
    const char *comma = labels[0] == '\0' ? "" : ",";
    for (uint32_t i = 0; i < BUCKET_MAX; i++) {
        buffer_append_format(out, "%s_bucket{%s%sle=\"%" PRIu64 ".%03" PRIu64 "\"} %" PRIu64 "\n",
                             name, labels, comma, limits_ms[i] / 1000, limits_ms[i] % 1000,
                             histogram->buckets[i]);
    }
    buffer_append_format(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, comma,
                         histogram->count);
    buffer_append_format(out, labels[0] == '\0' ? "%s_sum%s " : "%s_sum{%s} ", name, labels);
    metrics_end_sample(out, histogram->sum_ms);
    buffer_append_format(out, labels[0] == '\0' ? "%s_count%s" : "%s_count{%s}", name, labels);
    buffer_append_format(out, " %" PRIu64 "\n", histogram->count);
}

/* Appends `before`, which ends with a label's key, and then the label's value in quotes and with
 * escapes. A version may need escapes; names never do. */
static void append_label(struct buffer *out, const char *before, const char *value) {
    buffer_append_format(out, "%s=\"", before);
    for (; *value != '\0'; value++) {
        if (*value == '\n') {
            buffer_append_text(out, "\\n");
        } else {
            buffer_append_format(out, *value == '"' || *value == '\\' ? "\\%c" : "%c", *value);
        }
    }
    buffer_append_text(out, "\"");
}

static void render_node(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    uint64_t age_ms = facts_age_ms(facts);
    metrics_family(out, "noctua_build_info", "gauge",
                   "Version, node and cluster as labels; always 1.");
    buffer_append_text(out, "noctua_build_info");
    append_label(out, "{version", facts->version);
    append_label(out, ",node", facts->node);
    append_label(out, ",cluster", state->cluster);
    buffer_append_text(out, "} 1\n");
    metrics_gauge(out, "noctua_leader", "Whether this node leads, its barrier and LEADER applied.",
                  facts->leads);
    metrics_gauge(out, "noctua_leader_known", "Whether this node knows a leader.",
                  facts->leader_id != 0);
    metrics_gauge(out, "noctua_term", "Raft's term.", facts->term);
    metrics_gauge(out, "noctua_applied_index", "Commands applied to committed state.",
                  state->applied_index);
    metrics_gauge(
        out, "noctua_up_to_date",
        "Whether everything known to be committed is applied and a quorum was seen recently.",
        facts->caught_up && age_ms <= QUORUM_RECENT_MS);
    if (age_ms != UINT64_MAX) {
        metrics_family(out, "noctua_quorum_age_seconds", "gauge",
                       "Since the last contact with a quorum, when this text was made.");
        buffer_append_text(out, "noctua_quorum_age_seconds ");
        metrics_end_sample(out, age_ms);
    }
    metrics_gauge(out, "noctua_feature_level", "Committed feature level.", state->feature_level);
    metrics_gauge(out, "noctua_spec_index", "Revision of the spec: the entry that brought it.",
                  state->spec_index);
    metrics_gauge(out, "noctua_automation_halted",
                  "Whether automation has halted until an admin resumes it.", state->halted);
    metrics_family(out, "noctua_log_lines_dropped_total", "counter",
                   "Lines of the log that were dropped, because nobody read standard error.");
    buffer_append_format(out, "noctua_log_lines_dropped_total %" PRIu64 "\n",
                         facts->dropped_line_count);
    if (facts->own_report != NULL) {
        metrics_gauge(out, "noctua_certificate_remaining_seconds",
                      "Until this node's certificate ends, in whole days.",
                      UINT64_C(86400) * facts->own_report->certificate_days);
        metrics_gauge(out, "noctua_control_reachable", "Control targets that this node reaches.",
                      facts->own_report->control_reachable);
        metrics_gauge(out, "noctua_control_targets", "Control targets configured.",
                      facts->own_report->control_total);
    }
}

/* Each alarm has a sample without the label `service`, and one more sample for each service for
 * which the alarm is open. */
static void render_alarms(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    metrics_family(out, "noctua_alarm", "gauge", "Whether this alarm holds on this node.");
    for (enum alarm alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        bool holds = (facts->group_alarms & ALARM_BIT(alarm)) != 0;
        for (uint32_t s = 0; s < state->spec.service_count; s++) {
            if ((facts->service_alarms[s] & ALARM_BIT(alarm)) != 0) {
                holds = true;
                buffer_append_format(out, "noctua_alarm{alarm=\"%s\",service=\"%s\"} 1\n",
                                     alarm_word(alarm), state->services[s].name);
            }
        }
        buffer_append_format(out, "noctua_alarm{alarm=\"%s\"} %d\n", alarm_word(alarm), holds);
    }
    metrics_gauge(
        out, "noctua_alarms_told",
        "Whether every receiver has accepted the alarm's state; 0 for long: nobody was told.",
        facts->alarms_told);
}

/* Calls `sample` for each service, and each region in which that service may run. */
static void render_by_region(const struct facts *facts, struct buffer *out,
                             void (*sample)(const struct state *, uint32_t, uint32_t,
                                            struct buffer *)) {
    const struct state *state = facts->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            if (spec_may_serve(&state->spec, s, r)) {
                sample(state, s, r, out);
            }
        }
    }
}

static void sample_active(const struct state *state, uint32_t s, uint32_t r, struct buffer *out) {
    const struct service *service = &state->services[s];
    buffer_append_format(out, "noctua_service_active{service=\"%s\",region=\"%s\"} %d\n",
                         service->name, state->spec.regions[r].name,
                         service->adopted && service->active == r);
}

static void sample_votes(const struct state *state, uint32_t s, uint32_t r, struct buffer *out) {
    struct votes votes;
    votes_count(state, s, r, &votes);
    const struct {
        const char *vote;
        uint32_t count;
    } rows[] = {{"up", votes.up},
                {"degraded", votes.degraded},
                {"down", votes.down},
                {"unknown", votes.unknown}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        buffer_append_format(
            out, "noctua_verdict_votes{service=\"%s\",region=\"%s\",vote=\"%s\"} %" PRIu32 "\n",
            state->services[s].name, state->spec.regions[r].name, rows[i].vote, rows[i].count);
    }
}

static void sample_verdict(const struct state *state, uint32_t s, uint32_t r, struct buffer *out) {
    struct votes votes;
    votes_count(state, s, r, &votes);
    buffer_append_format(out, "noctua_verdict{service=\"%s\",region=\"%s\"} %d\n",
                         state->services[s].name, state->spec.regions[r].name,
                         (int)votes_verdict(&votes));
}

static void sample_opinions(const struct state *state, uint32_t s, uint32_t r, struct buffer *out) {
    for (uint32_t n = 0; n < state->node_count; n++) {
        buffer_append_format(out,
                             "noctua_opinion{service=\"%s\",region=\"%s\",observer=\"%s\"} %d\n",
                             state->services[s].name, state->spec.regions[r].name,
                             state->nodes[n].name, (int)state->services[s].opinions[r][n].value);
    }
}

static void render_regions(const struct facts *facts, struct buffer *out) {
    metrics_family(out, "noctua_service_active", "gauge",
                   "1 for the region that serves, by committed state.");
    render_by_region(facts, out, sample_active);
    metrics_family(out, "noctua_verdict_votes", "gauge",
                   "Regions that vote so on a region; its own vote isn't among them.");
    render_by_region(facts, out, sample_votes);
    metrics_family(out, "noctua_verdict", "gauge", "0 unknown, 1 up, 2 degraded, 3 down.");
    render_by_region(facts, out, sample_verdict);
    metrics_family(out, "noctua_opinion", "gauge",
                   "A node's committed opinion: 0 unknown, 1 up, 2 degraded, 3 down.");
    render_by_region(facts, out, sample_opinions);
}

enum service_gauge { EPOCH, ADOPTED, SUSPECT, OPEN, HALF_MOVED, DEBTS, SERVICE_GAUGE_COUNT };

static const struct gauge service_gauges[SERVICE_GAUGE_COUNT] = {
    [EPOCH] = {"noctua_service_epoch", "Epoch of the last accepted move."},
    [ADOPTED] = {"noctua_service_adopted", "Whether the service has been adopted."},
    [SUSPECT] = {"noctua_suspect", "Whether the active region is suspected."},
    [OPEN] = {"noctua_execution_open", "Whether a move is under way."},
    [HALF_MOVED] = {"noctua_half_moved", "Whether the last move ended between two regions."},
    [DEBTS] = {"noctua_debts", "Released steps that were not settled yet."},
};

static uint64_t read_service_gauge(const struct service *service, enum service_gauge gauge) {
    bool is_open = execution_is_open(&service->execution);
    const uint64_t values[SERVICE_GAUGE_COUNT] = {
        [EPOCH] = service->epoch,
        [ADOPTED] = service->adopted,
        [SUSPECT] = service->suspect.open,
        [OPEN] = is_open,
        [HALF_MOVED] = service->half_moved && !(is_open && service->execution.turn != TURN_NONE),
        [DEBTS] = service->debt_count};
    return values[gauge];
}

static void render_services(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    if (state->spec.service_count == 0) {
        return;
    }
    render_regions(facts, out);
    for (enum service_gauge gauge = 0; gauge < SERVICE_GAUGE_COUNT; gauge++) {
        const char *name = service_gauges[gauge].name;
        metrics_family(out, name, "gauge", service_gauges[gauge].help);
        for (uint32_t s = 0; s < state->spec.service_count; s++) {
            buffer_append_format(out, "%s{service=\"%s\"} %" PRIu64 "\n", name,
                                 state->services[s].name,
                                 read_service_gauge(&state->services[s], gauge));
        }
    }
    metrics_family(out, "noctua_service_state", "gauge", "1, with the state's word as a label.");
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct outlook outlook;
        outlook_judge(facts, s, &outlook);
        buffer_append_format(out,
                             "noctua_service_state{service=\"%s\",mode=\"%s\",state=\"%s\"} 1\n",
                             state->services[s].name, mode_text(state->spec.services[s].mode),
                             service_state_word(outlook.state));
    }
}

static bool any_service(const struct state *state, enum service_gauge gauge) {
    bool any = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        any = any || read_service_gauge(&state->services[s], gauge) != 0;
    }
    return any;
}

static void render_suspicions(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    if (facts->policy == NULL || !any_service(state, SUSPECT)) {
        return; /* only a leader reads gates */
    }
    metrics_family(
        out, "noctua_gate", "gauge",
        "Gates of a service that is suspected: 1 passes, 0 fails; n/a ones are left out.");
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct move_preview preview;
        if (!state->services[s].suspect.open) {
            continue;
        }
        preview_automatic(facts, s, &preview);
        for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
            if (gate_applies((enum gate)gate, &preview.gates[gate])) {
                buffer_append_format(out, "noctua_gate{service=\"%s\",gate=\"%s\"} %d\n",
                                     state->services[s].name, gate_word((enum gate)gate),
                                     preview.gates[gate].result != GATE_FAIL);
            }
        }
    }
}

static void render_steps(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    if (!any_service(state, OPEN)) {
        return;
    }
    metrics_family(out, "noctua_step", "gauge",
                   "Steps of open executions: 1, with the phase as a label.");
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
            buffer_append_format(out, "noctua_step{service=\"%s\",step=\"%s\",phase=\"%s\"} 1\n",
                                 state->services[s].name, execution->steps[i].name,
                                 step_phase_text(execution->steps[i].phase));
        }
    }
    metrics_family(out, "noctua_step_attempts", "gauge",
                   "Requests sent so far by steps of open executions.");
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
            buffer_append_format(
                out, "noctua_step_attempts{service=\"%s\",step=\"%s\"} %" PRIu32 "\n",
                state->services[s].name, execution->steps[i].name, execution->steps[i].attempts);
        }
    }
}

static void render_counters(const struct metrics *metrics, struct buffer *out) {
    metrics_family(out, "noctua_events_total", "counter",
                   "Events of committed state seen by this process, by kind.");
    for (unsigned kind = 0; kind < EVENT_KIND_COUNT; kind++) {
        buffer_append_format(out, "noctua_events_total{kind=\"%s\"} %" PRIu64 "\n",
                             event_kind_text((enum event_kind)kind), metrics->events[kind]);
    }
    metrics_family(out, "noctua_executions_total", "counter",
                   "Executions that ended while this process ran, by result.");
    for (unsigned result = RESULT_DONE; result <= RESULT_RELEASED; result++) {
        buffer_append_format(out, "noctua_executions_total{result=\"%s\"} %" PRIu64 "\n",
                             execution_result_text((enum execution_result)result),
                             metrics->results[result]);
    }
    metrics_family(out, "noctua_execution_duration_seconds", "histogram", "From decision to end.");
    append_histogram(out, "noctua_execution_duration_seconds", "", move_buckets_ms,
                     &metrics->moves);
}

static void sample_probe_code(const struct probe_slot *slot, const char *code, uint64_t count,
                              struct buffer *out) {
    if (count > 0) {
        buffer_append_format(
            out,
            "noctua_probe_results_total{service=\"%s\",region=\"%s\",code=\"%s\"} %" PRIu64 "\n",
            slot->service, slot->region, code, count);
    }
}

static void render_probe_counters(const struct metrics *metrics, struct buffer *out) {
    if (metrics->slot_count == 0) {
        return;
    }
    metrics_family(out, "noctua_probe_results_total", "counter", "Finished probes by result code.");
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        const struct probe_slot *slot = metrics->slots[i];
        for (uint32_t c = 0; slot != NULL && c < METRICS_CODE_MAX; c++) {
            sample_probe_code(slot, slot->codes[c].code, slot->codes[c].count, out);
        }
        if (slot != NULL) {
            sample_probe_code(slot, "other", slot->other_codes, out);
        }
    }
    metrics_family(out, "noctua_probe_duration_seconds", "histogram", "How long probes took.");
    for (uint32_t i = 0; i < SLOT_COUNT; i++) {
        const struct probe_slot *slot = metrics->slots[i];
        char labels[2 * NAME_SIZE + 32];
        if (slot != NULL) {
            (void)snprintf(labels, sizeof labels, "service=\"%s\",region=\"%s\"", slot->service,
                           slot->region);
            append_histogram(out, "noctua_probe_duration_seconds", labels, probe_buckets_ms,
                             &slot->durations);
        }
    }
}

static void render_checks(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    bool headed = false;
    for (uint32_t i = 0; i < facts->probe_count; i++) {
        const struct probe_facts *probe = &facts->probes[i];
        if (probe->service >= state->spec.service_count ||
            probe->region >= state->spec.region_count) {
            continue; /* the probe belongs to an older spec */
        }
        if (!headed) {
            metrics_family(
                out, "noctua_check", "gauge",
                "A check as this node sees it: 0 unknown, 1 up, 3 down; its last code as a label.");
            headed = true;
        }
        buffer_append_format(
            out, "noctua_check{service=\"%s\",region=\"%s\",check=\"%s\",code=\"%s\"} %d\n",
            state->spec.services[probe->service].name, state->spec.regions[probe->region].name,
            probe->check, probe->code, (int)probe->state);
    }
}

static void render_shares(const struct facts *facts, bool of_day, struct buffer *out) {
    const struct spec *spec = &facts->state->spec;
    const char *name = of_day ? "noctua_check_failure_day_max_ratio" : "noctua_check_failure_ratio";
    if (facts->probe_count > 0) {
        metrics_family(out, name, "gauge",
                       of_day
                           ? "The highest noctua_check_failure_ratio of the last 24 hours."
                           : "This node's failed probes, over the time of `errors` or 2 minutes.");
    }
    for (uint32_t i = 0; i < facts->probe_count; i++) {
        const struct probe_facts *probe = &facts->probes[i];
        uint32_t percent = of_day ? probe->errors_day_percent : probe->errors_percent;
        if (probe->service < spec->service_count && probe->region < spec->region_count) {
            buffer_append_format(
                out, "%s{service=\"%s\",region=\"%s\",check=\"%s\"} %" PRIu32 ".%02" PRIu32 "\n",
                name, spec->services[probe->service].name, spec->regions[probe->region].name,
                probe->check, percent / 100, percent % 100);
        }
    }
}

static void render_overrides(const struct facts *facts, struct buffer *out) {
    uint32_t counts[OVERRIDE_KIND_COUNT] = {0};
    for (uint32_t i = 0; i < facts->state->override_count; i++) {
        counts[facts->state->overrides[i].kind]++;
    }
    metrics_family(out, "noctua_overrides", "gauge", "Vetoes, pauses and maintenances in force.");
    for (unsigned kind = 0; kind < OVERRIDE_KIND_COUNT; kind++) {
        buffer_append_format(out, "noctua_overrides{kind=\"%s\"} %" PRIu32 "\n",
                             override_kind_text((enum override_kind)kind), counts[kind]);
    }
}

void metrics_render(const struct metrics *metrics, const struct facts *facts, struct buffer *out) {
    render_node(facts, out);
    metrics_render_watched(facts, out);
    render_alarms(facts, out);
    render_services(facts, out);
    render_suspicions(facts, out);
    render_steps(facts, out);
    render_overrides(facts, out);
    render_checks(facts, out);
    render_shares(facts, false, out);
    render_shares(facts, true, out);
    render_counters(metrics, out);
    render_probe_counters(metrics, out);
}
