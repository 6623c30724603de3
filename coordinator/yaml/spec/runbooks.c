/* The runbooks of a service: lists of steps (docs/topics/runbooks.md). */
#include "reader.h"

#include <string.h>

#include "base/shell_words.h"
#include "core/schedule.h"

#define TIMEOUT_MIN_MS 1000
#define BEFORE_SWITCH_TIMEOUT_MS 600000

#define AT(member) VALUE_AT(struct spec_run_step, member)

static const char *const failure_words[] = {"ask", "stop", "continue", NULL};
static const char *const approver_words[] = {"anybody", "another", NULL};
static const char *const outage_words[] = {"refuse", "accept", NULL};

/* What a step does comes first, in the order of enum run_step_kind. */
static const struct value_row step_rows[] = {
    {"approve", VALUE_OTHER, .doc = "asks a person this question, and waits for the answer",
     .schema = SCHEMA_TEXT},
    {"wait", VALUE_OTHER, .doc = "waits for this time: `10m`"},
    {"http", VALUE_OTHER, .doc = "requests this URL until the response matches"},
    {"scale", VALUE_OTHER,
     .doc = "scales up this `capacity` in the active region; never scales down",
     .schema = SCHEMA_NAME},
    {"restart", VALUE_OTHER,
     .doc = "restarts every replica of this `capacity`, with the platform's own strategy",
     .schema = SCHEMA_NAME},
    {"run", VALUE_OTHER,
     .doc = "name and arguments of a program in the node's directory `programs`; the program runs "
            "once"},
    {"notify", VALUE_OTHER,
     .doc = "sends the service's message `initial`, `progress` or `resolution`, or this text, to "
            "the receivers whose `severity` and `delay` admit it",
     .schema = SCHEMA_TEXT},
    {"failover", VALUE_OTHER,
     .doc = "moves the service to this region as `noctuactl failover` does; done when the move has "
            "ended",
     .schema = SCHEMA_NAME},
    {"switchover", VALUE_OTHER, .doc = "likewise, as `noctuactl switchover` does",
     .schema = SCHEMA_NAME},
    {"to", VALUE_NUMBER, AT(copies), .low = 1, .high = COPIES_MAX,
     .doc = "`scale`: the minimum number of replicas"},
    {"for", VALUE_DURATION, AT(for_ms), .low = 0, .high = DAY_MS, .standard = "0s",
     .doc = "`http`: how long the responses must keep matching"},
    {"expect", VALUE_OTHER, .doc = "`http`: accepted status, as in a check; default: 200-399",
     .schema = SCHEMA_STATUSES},
    {"match", VALUE_TEXT, AT(match), .doc = "`http`: text that the response body must contain"},
    {"on", VALUE_NAME, AT(on),
     .doc = "`run`: the node that runs the program, or the region of that node; default: the "
            "leader's node"},
    {"by", VALUE_WORD, AT(by), .words = approver_words, .standard = "anybody",
     .doc = "`approve`: with `another`, the person who started the run may not approve"},
    {"outage", VALUE_WORD, AT(outage), .words = outage_words, .standard = "refuse",
     .doc = "`restart`: whether the step goes on if Kubernetes would end all of several pods at "
            "once. A single pod is always restarted"},
    {"timeout", VALUE_DURATION, AT(timeout_ms), .low = TIMEOUT_MIN_MS, .high = DAY_MS,
     .standard = "10m", .doc = "`http`, `scale`, `restart`, `run`: the step fails after this time"},
    {"on_failure", VALUE_WORD, AT(on_failure), .words = failure_words, .standard = "ask",
     .doc = "`ask`: a person decides whether to retry, skip or abort; `stop`: the run ends; "
            "`continue`: the next step starts. A runbook with a schedule, `after` or "
            "`before_switch` has `stop` as its default"},
};
const struct value_table spec_run_step_keys = {step_rows, ARRAY_LENGTH(step_rows),
                                               "a runbook's step"};

#define OF(member) VALUE_AT(struct spec_runbook, member)

static const char *const purpose_words[] = {"run", "backup", "drill", NULL};
static const char *const moves_words[] = {"allow", "hold", NULL};

static const struct value_row runbook_rows[] = {
    {"steps", VALUE_OTHER, .required = true, .doc = "the steps, in order",
     .table = &spec_run_step_keys, .or_list = true},
    {"inputs", VALUE_OTHER,
     .doc = "values that a person sets with `--set NAME=VALUE`; `run` and `approve` use them as "
            "`$NAME`",
     .table = &spec_run_input_keys, .by_name = true},
    {"every", VALUE_DURATION, OF(schedule.every_ms), .low = 60000, .high = 31 * DAY_MS,
     .doc = "starts a run at this interval; `1h` means at each full hour UTC"},
    {"at", VALUE_OTHER,
     .doc = "starts a run at this time: `03:00` each day, `sun 04:00` each week, `2nd tue 03:00`, "
            "`last fri 03:00` or `day 15 03:00` each month, `2nd tue of jan,apr,jul,oct 03:00` in "
            "these months"},
    {"time_zone", VALUE_OTHER,
     .doc = "the time zone of `at`, such as `America/New_York`; default: UTC"},
    {"after", VALUE_OTHER,
     .doc =
         "starts a run after each move of this kind: `failover`, `switchover`, or a list of both",
     .schema = "{\"type\": [\"string\", \"array\"]}"},
    {"timeout", VALUE_OTHER,
     .doc = "only for the service's `before_switch`: how long a move waits for the whole run, 1s "
            "to 24h; default: 10m"},
    {"expect", VALUE_DURATION, OF(expect_ms), .low = 1000, .high = 31 * DAY_MS,
     .doc = "a run that lasts longer raises an alarm"},
    {"moves", VALUE_WORD, OF(moves), .words = moves_words, .standard = "allow",
     .doc = "`hold`: no move begins during a run, for at most twice `expect`"},
    {"counts_as", VALUE_WORD, OF(counts_as), .words = purpose_words, .standard = "run",
     .doc = "for `noctuactl report`. A `backup` runs even while the service is paused, and an "
            "alarm fires when two in a row are missing"},
};
const struct value_table spec_runbook_keys = {runbook_rows, ARRAY_LENGTH(runbook_rows),
                                              "a runbook"};

/* The one thing that the step does; NULL, with a finding: none, or several. */
static const struct yaml_node *find_work(const struct service_reader *s,
                                         const struct yaml_node *node, enum run_step_kind *ret) {
    const struct yaml_node *found = NULL;
    for (unsigned kind = 0; kind < RUN_STEP_KIND_COUNT; kind++) {
        const struct yaml_node *work = yaml_find(node, step_rows[kind].key);
        if (work != NULL && found != NULL) {
            find_error_at_key(s->reader->findings, work,
                              "this step has %s already; begin the next step with a dash",
                              found->key->text);
            return NULL;
        }
        if (work != NULL) {
            found = work;
            *ret = (enum run_step_kind)kind;
        }
    }
    if (found == NULL) {
        find_error(s->reader->findings, node,
                   "this step does nothing: it needs approve, wait, http, scale, restart, run, "
                   "notify, failover or switchover");
    }
    return found;
}

static void check_url(const struct service_reader *s, const struct yaml_node *node,
                      const char *text) {
    struct url url;
    const char *wrong = url_parse(text, &url);
    if (wrong != NULL) {
        find_error(s->reader->findings, node, "http: %.120s %s", text, wrong);
    } else if (!text_equal(url.scheme, "http") && !text_equal(url.scheme, "https")) {
        find_error(s->reader->findings, node, "http: '%s' can't be asked; there are http and https",
                   url.scheme);
    }
}

static void check_capacity(const struct service_reader *s, const struct yaml_node *node,
                           const char *text) {
    if (spec_find_capacity(s->service, text) == NONE_INDEX) {
        find_error(s->reader->findings, node, "%s: '%.64s' has no `capacity` named '%.64s'",
                   node->key->text, s->service->name, text);
    }
}

static void check_program(const struct service_reader *s, const struct yaml_node *node,
                          const struct spec_runbook *runbook, const char *text) {
    char copy[URL_SIZE];
    char *words[URL_SIZE / 2];
    size_t count = 0;
    (void)TEXT_COPY(copy, text);
    if (!shell_words_split(copy, words, ARRAY_LENGTH(words), &count) || count == 0) {
        find_error(s->reader->findings, node, "run: a quote is open, or there is no program");
    } else if (strchr(words[0], '/') != NULL || words[0][0] == '.') {
        find_error(s->reader->findings, node,
                   "run: '%.64s' is no name of a file in the node's directory `programs`",
                   words[0]);
    } else if (runbook->input_count > 0 && strchr(words[0], '$') != NULL) {
        find_error(s->reader->findings, node,
                   "run: an input may be an argument, but not the program's name");
    }
}

static void check_region(const struct service_reader *s, const struct yaml_node *node,
                         const char *text) {
    const struct spec *spec = s->reader->spec;
    uint32_t service = (uint32_t)(s->service - spec->services);
    if (!spec_may_serve(spec, service, spec_find_region(spec, text))) {
        find_error(s->reader->findings, node, "%s: '%.64s' is not a region where %.64s may run",
                   node->key->text, text, s->service->name);
    }
}

/* What stands behind the step's first word. */
static void read_work(const struct service_reader *s, const struct yaml_node *node,
                      const struct spec_runbook *runbook, struct spec_run_step *step) {
    const char *key = node->key->text;
    const char *text = reader_text(s->reader, node, key);
    bool takes_inputs = step->kind == RUN_PROGRAM || step->kind == RUN_APPROVE;
    if (text == NULL || !(takes_inputs ? check_input_names(s, node, runbook)
                                       : reader_is_plain(s->reader, node, text, key))) {
        return;
    }
    if (step->kind == RUN_WAIT) {
        const struct value_row row = {"wait", VALUE_DURATION, AT(for_ms), .low = 1, .high = DAY_MS};
        char message[VALUE_MESSAGE_SIZE];
        const char *wrong = value_parse(&row, text, step, message);
        if (wrong != NULL) {
            find_error(s->reader->findings, node, "wait: %s", wrong);
        }
        return;
    }
    if (!TEXT_COPY(step->text, text)) {
        find_error(s->reader->findings, node, "%s: over %d characters", key, URL_SIZE - 1);
    } else if (step->kind == RUN_HTTP) {
        check_url(s, node, text);
    } else if (step->kind == RUN_PROGRAM) {
        check_program(s, node, runbook, text);
    } else if (run_step_moves(step->kind)) {
        check_region(s, node, text);
    } else if (step->kind != RUN_APPROVE && step->kind != RUN_NOTIFY) {
        check_capacity(s, node, text);
    }
}

/* Keys that say something of other steps only would be a mistake that nobody notices. */
static void check_keys(const struct service_reader *s, const struct yaml_node *node,
                       enum run_step_kind kind) {
    enum { ACTIONS = 1u << RUN_HTTP | 1u << RUN_SCALE | 1u << RUN_RESTART | 1u << RUN_PROGRAM };
    enum { MOVES = 1u << RUN_FAILOVER | 1u << RUN_SWITCHOVER };
    static const struct {
        const char *key;
        uint32_t kinds; /* bits */
    } rules[] = {
        {"to", 1u << RUN_SCALE},   {"for", 1u << RUN_HTTP},   {"expect", 1u << RUN_HTTP},
        {"match", 1u << RUN_HTTP}, {"timeout", ACTIONS},      {"on_failure", ACTIONS | MOVES},
        {"on", 1u << RUN_PROGRAM}, {"by", 1u << RUN_APPROVE}, {"outage", 1u << RUN_RESTART},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rules); i++) {
        const struct yaml_node *key = yaml_find(node, rules[i].key);
        if (key != NULL && (rules[i].kinds >> kind & 1) == 0) {
            find_error_at_key(s->reader->findings, key, "%s says nothing of a step that is %s",
                              rules[i].key, step_rows[kind].key);
        }
    }
    if (kind == RUN_SCALE && yaml_find(node, "to") == NULL) {
        find_error(s->reader->findings, node, "scale needs `to`: how many copies at least");
    }
}

static void read_step(const struct service_reader *s, const struct yaml_node *node,
                      struct spec_runbook *runbook) {
    struct spec_findings *findings = s->reader->findings;
    if (runbook->step_count == RUN_STEP_MAX) {
        find_error(findings, node, "more than %d steps in one runbook", RUN_STEP_MAX);
        return;
    }
    if (node->kind != YAML_MAPPING) {
        find_error(findings, node, "a step is a key and its value, as in `- restart: app`");
        return;
    }
    struct spec_run_step *step = &runbook->steps[runbook->step_count++];
    uint32_t errors_before = findings->error_count;
    if (!value_table_read(&spec_run_step_keys, node, node, step, findings) ||
        findings->error_count != errors_before) {
        return;
    }
    const struct yaml_node *work = find_work(s, node, &step->kind);
    if (work == NULL) {
        return;
    }
    read_work(s, work, runbook, step);
    check_keys(s, node, step->kind);
    if (step->kind == RUN_HTTP) {
        read_expect(s, yaml_find(node, "expect"), step->expect, &step->expect_count);
    }
    if (step->kind == RUN_HTTP && step->for_ms >= step->timeout_ms) {
        find_error(findings, node, "for must be shorter than timeout");
    }
    if (run_step_moves(step->kind) && runbook->moves == MOVES_HOLD) {
        find_error_at_key(findings, work, "%s: this runbook holds all moves, by `moves: hold`",
                          work->key->text);
    }
    if (spec_runbook_begins_by_itself(runbook) && yaml_find(node, "on_failure") == NULL) {
        step->on_failure = FAILURE_STOP; /* nobody waits for it */
    }
    check_step_of_moves(s, node, work, runbook);
}

/* A runbook that says more than its steps. */
static bool read_runbook_keys(const struct service_reader *s, const struct yaml_node *node,
                              struct spec_runbook *runbook) {
    struct spec_findings *findings = s->reader->findings;
    uint32_t errors_before = findings->error_count;
    if (!value_table_read(&spec_runbook_keys, node, node, runbook, findings)) {
        return false;
    }
    read_starts(s, node, runbook);
    read_inputs(s, yaml_find(node, "inputs"), runbook);
    if (runbook->moves == MOVES_HOLD && runbook->expect_ms == 0) {
        find_error_at_key(findings, yaml_find(node, "moves"),
                          "moves: hold needs `expect`: it holds for twice as long at most");
    }
    return findings->error_count == errors_before;
}

static void read_runbook(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_service *service = s->service;
    struct spec_findings *findings = s->reader->findings;
    if (service->runbook_count == RUNBOOK_MAX) {
        find_error_at_key(findings, node, "more than %d runbooks in one service", RUNBOOK_MAX);
        return;
    }
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    value_read_name(node, "a runbook", runbook->name, findings);
    if (service->before_switch[0] != '\0' && text_equal(runbook->name, service->before_switch)) {
        runbook->timeout_ms = BEFORE_SWITCH_TIMEOUT_MS;
    }
    const struct yaml_node *steps = node;
    if (node->kind == YAML_MAPPING) {
        steps = yaml_find(node, "steps");
        if (!read_runbook_keys(s, node, runbook)) {
            return;
        }
    }
    if (steps->kind != YAML_SEQUENCE || steps->first == NULL) {
        find_error_at_key(findings, steps, "'%.64s' needs a list of steps, as in `- restart: app`",
                          node->key->text);
        return;
    }
    uint32_t errors_before = findings->error_count;
    for (const struct yaml_node *step = steps->first; step != NULL; step = step->next) {
        read_step(s, step, runbook);
    }
    if (runbook->input_count > 0 && findings->error_count == errors_before) {
        check_inputs_are_used(s, yaml_find(node, "inputs"), runbook);
    }
}

void read_runbooks(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_none(node) || !reader_is_mapping(s->reader, node, "runbooks")) {
        return;
    }
    for (const struct yaml_node *runbook = node->first; runbook != NULL; runbook = runbook->next) {
        read_runbook(s, runbook);
    }
}
