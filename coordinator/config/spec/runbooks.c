/* Reads the runbooks of a service: their inputs, what starts them, and their steps
 * (docs/topics/runbooks.md). */
#include "reader.h"

#include <stdio.h>
#include <string.h>

#include "base/shell_words.h"
#include "config/input_pattern.h"
#include "core/run.h"
#include "core/schedule.h"
#include "core/tries.h"

#define TIMEOUT_MIN_MS 1000
#define BEFORE_SWITCH_TIMEOUT_MS 600000

#define AT(member) VALUE_AT(struct spec_run_step, member)

static const char *const failure_words[] = {"ask", "stop", "continue", NULL};
static const char *const approver_words[] = {"anybody", "another", NULL};
static const char *const outage_words[] = {"refuse", "accept", NULL};

/* The keys that say what a step does come first, in the order of enum run_step_kind. */
static const struct value_row step_rows[] = {
    {"approve", VALUE_OTHER, .doc = "asks a person this question, and waits for the answer",
     .schema = SCHEMA_TEXT},
    {"wait", VALUE_OTHER, .doc = "waits for this time: `10m`"},
    {"http", VALUE_OTHER, .doc = "requests this URL until the response matches"},
    {"scale", VALUE_OTHER,
     .doc = "scales up this `capacity` in the active region; never scales down",
     .schema = SCHEMA_NAME},
    {"restart", VALUE_OTHER,
     .doc = "restarts every copy of this `capacity`, with the platform's own strategy",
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
    {"try", VALUE_OTHER,
     .doc = "raises this region, or with `standby` the one that a failover would choose, and waits "
            "for its copies and checks. The region is lowered again when the run ends",
     .schema = SCHEMA_NAME},
    {"to", VALUE_NUMBER, AT(copies), .low = 1, .high = COPIES_MAX,
     .doc = "`scale`: the minimum number of copies"},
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
     .doc = "starts a run at this time: `03:00` each day, `sun 04:00` or `mon-wed,fri 04:00` each "
            "week, `2nd tue 03:00`, "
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

/* --- inputs, and the steps that use them --- */

static const struct value_row input_rows[] = {
    {"pattern", VALUE_TEXT, VALUE_AT(struct spec_run_input, pattern), .required = true,
     .doc = "the whole value must match this extended regular expression: `[0-9]{8}_[0-9]{6}`"},
    {"default", VALUE_TEXT, VALUE_AT(struct spec_run_input, standard),
     .doc = "the value without `--set`; required if the runbook starts automatically"},
};
const struct value_table spec_run_input_keys = {input_rows, ARRAY_LENGTH(input_rows),
                                                "a runbook's input"};

static void read_input(struct spec_findings *findings, const struct yaml_node *node,
                       struct spec_runbook *runbook) {
    const char *name = node->key->text;
    struct spec_run_input *input = &runbook->inputs[runbook->input_count++];
    uint32_t errors_before = findings->error_count;
    if (!text_is_name(name, NAME_SIZE - 1) || name[strspn(name, RUN_INPUT_LETTERS)] != '\0') {
        find_error_at_key(findings, node, "'%.64s' is not an input's name: a-z, and inside _",
                          name);
        return;
    }
    (void)TEXT_COPY(input->name, name);
    if (node->kind != YAML_MAPPING) {
        find_error_at_key(findings, node,
                          "an input needs a pattern, as in `%s: {pattern: '[0-9]+'}`", name);
        return;
    }
    if (!value_table_read(&spec_run_input_keys, node, node, input, findings) ||
        findings->error_count != errors_before) {
        return;
    }
    const char *mistake = input_pattern_mistake(input->pattern);
    const char *doubt = mistake == NULL ? input_pattern_doubt(input->pattern) : NULL;
    bool has_default = input->standard[0] != '\0';
    if (doubt != NULL) {
        find_warning(findings, yaml_find(node, "pattern"), "pattern %s", doubt);
    }
    if (mistake != NULL) {
        find_error(findings, yaml_find(node, "pattern"), "pattern %s", mistake);
    } else if (has_default && !input_pattern_matches(input->pattern, input->standard)) {
        find_error(findings, yaml_find(node, "default"), "default doesn't match the pattern");
    } else if (!has_default && spec_runbook_begins_by_itself(runbook)) {
        find_error_at_key(findings, node,
                          "%s needs a `default`: a schedule or a move sets no inputs", name);
    }
}

static void read_inputs(const struct service_reader *s, const struct yaml_node *node,
                        struct spec_runbook *runbook) {
    if (node == NULL || !reader_expect_mapping(s->findings, node)) {
        return;
    }
    for (const struct yaml_node *input = node->first; input != NULL; input = input->next) {
        if (runbook->input_count == RUN_INPUT_MAX) {
            find_error_at_key(s->findings, input, "more than %d inputs in one runbook",
                              RUN_INPUT_MAX);
            return;
        }
        read_input(s->findings, input, runbook);
    }
}

static bool check_input_names(const struct service_reader *s, const struct yaml_node *node,
                              const struct spec_runbook *runbook) {
    for (const char *at = strchr(node->text, '$'); at != NULL; at = strchr(at + 1, '$')) {
        char name[NAME_SIZE + 1];
        (void)snprintf(name, sizeof name, "%.*s", (int)strspn(at + 1, RUN_INPUT_LETTERS), at + 1);
        if (name[0] != '\0' && spec_find_input(runbook, name) == NONE_INDEX) {
            find_error(
                s->findings, node,
                "%s: $%s is none of the runbook's `inputs`, and other variables don't work here",
                node->key->text, name);
            return false;
        }
    }
    return true;
}

static bool is_used(const struct spec_runbook *runbook, const char *name) {
    size_t length = strlen(name);
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        const char *text = runbook->steps[i].text;
        for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$')) {
            if (strspn(at + 1, RUN_INPUT_LETTERS) == length && text_starts_with(at + 1, name)) {
                return true;
            }
        }
    }
    return false;
}

/* Refuses an input that no step uses. A person who set that input would believe that it has an
 * effect, and might restore the wrong backup, for example. */
static void check_inputs_are_used(const struct service_reader *s, const struct yaml_node *node,
                                  const struct spec_runbook *runbook) {
    for (uint32_t i = 0; i < runbook->input_count; i++) {
        const char *name = runbook->inputs[i].name;
        if (!is_used(runbook, name)) {
            find_error_at_key(s->findings, yaml_find(node, name),
                              "no step uses this input: write $%s in `run` or `approve`", name);
        }
    }
}

/* --- what starts a runbook without a person: a schedule, or a move --- */

static void read_after(const struct service_reader *s, const struct yaml_node *node,
                       struct spec_runbook *runbook) {
    for (const struct yaml_node *item = yaml_first_item(node); item != NULL;
         item = yaml_next_item(node, item)) {
        if (text_equal(item->text, "failover")) {
            runbook->after_failover = true;
        } else if (text_equal(item->text, "switchover")) {
            runbook->after_switchover = true;
        } else {
            find_error(s->findings, item,
                       "after: write failover, switchover or [failover, switchover]");
        }
    }
}

static void read_timeout(const struct service_reader *s, const struct yaml_node *node,
                         struct spec_runbook *runbook) {
    const struct value_row row = {"timeout", VALUE_DURATION, OF(timeout_ms), .low = 1000,
                                  .high = DAY_MS};
    if (runbook->timeout_ms == 0) {
        find_error_at_key(
            s->findings, node,
            "only the runbook of `before_switch` has a timeout: write it in a step, or "
            "use `expect`");
    } else if (reader_text(s, node, "timeout") != NULL) {
        value_read_text(&row, node, runbook, s->findings);
    }
}

static void read_starts(const struct service_reader *s, const struct yaml_node *node,
                        struct spec_runbook *runbook) {
    const struct yaml_node *after = yaml_find(node, "after");
    const struct yaml_node *timeout = yaml_find(node, "timeout");
    if (runbook->schedule.every_ms != 0) {
        runbook->schedule.kind = SCHEDULE_EVERY;
    }
    read_schedule(s, node, "a runbook", &runbook->schedule);
    if (after != NULL) {
        read_after(s, after, runbook);
    }
    if (runbook->timeout_ms != 0 && runbook->moves == MOVES_HOLD) {
        find_error_at_key(s->findings, yaml_find(node, "moves"),
                          "moves: hold: the runbook of `before_switch` is part of a move");
    }
    if (timeout != NULL) {
        read_timeout(s, timeout, runbook);
    }
}

static void check_step_of_moves(const struct service_reader *s, const struct yaml_node *node,
                                const struct yaml_node *work, const struct spec_runbook *runbook) {
    const struct spec_run_step *step = &runbook->steps[runbook->step_count - 1];
    bool is_before = runbook->timeout_ms != 0;
    bool has_timeout = yaml_find(node, "timeout") != NULL;
    char limit[TEXT_DURATION_SIZE];
    if (spec_runbook_is_of_moves(runbook) && run_step_moves(step->kind)) {
        find_error_at_key(s->findings, work,
                          "%s: a move starts this runbook, so it can't start a move",
                          work->key->text);
    } else if (is_before && step->kind == RUN_APPROVE) {
        find_error_at_key(s->findings, work,
                          "approve: users wait for `before_switch`, so it asks nobody. To approve "
                          "failovers, use `mode: advise`");
    } else if (is_before && step->on_failure == FAILURE_ASK) {
        find_error(s->findings, yaml_find(node, "on_failure"),
                   "on_failure: users wait for `before_switch`, so write stop or continue");
    } else if (is_before && (has_timeout ? step->timeout_ms : step->for_ms) > runbook->timeout_ms) {
        find_warning(s->findings, work,
                     "a move waits only %s for the whole runbook: raise the runbook's `timeout`",
                     text_from_duration_ms(runbook->timeout_ms, limit));
    }
}

/* --- a runbook that tries a standby --- */

static void check_tried_capacities(const struct service_reader *s, const struct yaml_node *work) {
    const struct spec_service *service = s->service;
    uint32_t tried = tries_capacities(service);
    if (tried == 0) {
        find_error_at_key(s->findings, work,
                          "try: '%.64s' has no `capacity` that a try could raise", service->name);
    }
    for (uint32_t c = 0; c < service->capacity_count; c++) {
        if ((tried >> c & 1) != 0 && !service->capacity[c].has_standby) {
            find_error_at_key(s->findings, work,
                              "try: the capacity '%.64s' doesn't say to how many copies a try "
                              "lowers it again: write `standby`, or `try: false`",
                              service->capacity[c].name);
        }
    }
}

static void check_step_of_try(const struct service_reader *s, const struct yaml_node *node,
                              const struct yaml_node *work, const struct spec_runbook *runbook) {
    const struct spec_run_step *step = &runbook->steps[runbook->step_count - 1];
    const struct yaml_node *on_failure = yaml_find(node, "on_failure");
    bool follows_try = runbook->step_count > 1 && runbook->steps[0].kind == RUN_TRY;
    if (step->kind == RUN_TRY && runbook->step_count > 1) {
        find_error_at_key(s->findings, work, "try: this must be the runbook's first step");
    } else if (step->kind == RUN_TRY &&
               (spec_runbook_is_of_moves(runbook) || runbook->moves == MOVES_HOLD)) {
        find_error_at_key(
            s->findings, work,
            "try: a runbook that a move starts, or that holds moves, can't try a standby");
    } else if (step->kind == RUN_TRY) {
        check_tried_capacities(s, work);
    } else if (follows_try && !run_step_may_follow_try(step->kind)) {
        find_error_at_key(s->findings, work,
                          "%s: this step would act on the active region. Only http, run, wait, "
                          "notify and approve may follow `try`",
                          work->key->text);
    } else if (follows_try && on_failure != NULL && step->on_failure != FAILURE_STOP) {
        find_error(s->findings, on_failure,
                   "on_failure: after `try`, a failed step always stops the run");
    }
}

/* --- steps --- */

static void check_url(const struct service_reader *s, const struct yaml_node *node,
                      const char *text) {
    struct url url;
    const char *wrong = url_parse(text, &url);
    if (wrong != NULL) {
        find_error(s->findings, node, "http: %.120s %s", text, wrong);
    } else if (!text_equal(url.scheme, "http") && !text_equal(url.scheme, "https")) {
        find_error(s->findings, node, "http: '%s' can't be asked; there are http and https",
                   url.scheme);
    }
}

static void check_capacity(const struct service_reader *s, const struct yaml_node *node,
                           const char *text) {
    if (spec_find_capacity(s->service, text) == NONE_INDEX) {
        find_error(s->findings, node, "%s: '%.64s' has no `capacity` named '%.64s'",
                   node->key->text, s->service->name, text);
    }
}

void check_program(const struct service_reader *s, const struct yaml_node *node, const char *text,
                   bool has_inputs) {
    const char *key = node->key->text;
    char copy[URL_SIZE];
    char *words[URL_SIZE / 2];
    size_t count = 0;
    (void)TEXT_COPY(copy, text);
    if (!shell_words_split(copy, words, ARRAY_LENGTH(words), &count)) {
        find_error(s->findings, node, "%s: the command ends inside a quote or an escape", key);
    } else if (count == 0) {
        find_error(s->findings, node, "%s: there is no program", key);
    } else if (strchr(words[0], '/') != NULL || words[0][0] == '.') {
        find_error(s->findings, node,
                   "%s: '%.64s' is no name of a file in the node's directory `programs`", key,
                   words[0]);
    } else if (has_inputs && strchr(words[0], '$') != NULL) {
        find_error(s->findings, node,
                   "run: an input may be an argument, but not the program's name");
    }
}

static void check_region(const struct service_reader *s, const struct yaml_node *node,
                         const char *text) {
    uint32_t service = (uint32_t)(s->service - s->spec->services);
    if (!spec_may_serve(s->spec, service, spec_find_region(s->spec, text))) {
        find_error(s->findings, node, "%s: '%.64s' is not a region where %.64s may run",
                   node->key->text, text, s->service->name);
    }
}

/* Reads the value of the key that says what the step does, such as the URL of `http`. */
static void read_work(const struct service_reader *s, const struct yaml_node *node,
                      const struct spec_runbook *runbook, struct spec_run_step *step) {
    const char *key = node->key->text;
    bool takes_inputs = step->kind == RUN_PROGRAM || step->kind == RUN_APPROVE;
    const char *text = takes_inputs ? reader_text(s, node, key) : reader_plain_text(s, node, key);
    if (text == NULL || (takes_inputs && !check_input_names(s, node, runbook))) {
        return;
    }
    if (step->kind == RUN_WAIT) {
        const struct value_row row = {"wait", VALUE_DURATION, AT(for_ms), .low = 1, .high = DAY_MS};
        value_read_text(&row, node, step, s->findings);
    } else if (!TEXT_COPY(step->text, text)) {
        find_error(s->findings, node, "%s: over %d characters", key, URL_SIZE - 1);
    } else if (step->kind == RUN_HTTP) {
        check_url(s, node, text);
    } else if (step->kind == RUN_PROGRAM) {
        check_program(s, node, text, runbook->input_count > 0);
    } else if (step->kind == RUN_TRY && text_equal(text, "true")) {
        find_error(s->findings, node, "try: write `try: standby`, or name a region");
    } else if (run_step_moves(step->kind) ||
               (step->kind == RUN_TRY && !text_equal(text, TRY_ANY_STANDBY))) {
        check_region(s, node, text);
    } else if (step->kind == RUN_SCALE || step->kind == RUN_RESTART) {
        check_capacity(s, node, text);
    }
}

/* Refuses keys that belong to other kinds of steps. Ignoring such a key would hide a mistake. */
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
            find_error_at_key(s->findings, key, "%s says nothing of a step that is %s",
                              rules[i].key, step_rows[kind].key);
        }
    }
    if (kind == RUN_SCALE && yaml_find(node, "to") == NULL) {
        find_error(s->findings, node, "scale needs `to`: how many copies at least");
    }
}

static void read_step(const struct service_reader *s, const struct yaml_node *node,
                      struct spec_runbook *runbook) {
    if (runbook->step_count == RUN_STEP_MAX) {
        find_error(s->findings, node, "more than %d steps in one runbook", RUN_STEP_MAX);
        return;
    }
    if (node->kind != YAML_MAPPING) {
        find_error(s->findings, node, "a step is a key and its value, as in `- restart: app`");
        return;
    }
    struct spec_run_step *step = &runbook->steps[runbook->step_count++];
    uint32_t errors_before = s->findings->error_count;
    if (!value_table_read(&spec_run_step_keys, node, node, step, s->findings) ||
        s->findings->error_count != errors_before) {
        return;
    }
    struct value_choice choice = value_table_choose(&spec_run_step_keys, RUN_STEP_KIND_COUNT, node);
    const struct yaml_node *work = choice.chosen;
    if (work == NULL) {
        find_error(s->findings, node,
                   "this step does nothing: it needs approve, wait, http, scale, restart, run, "
                   "notify, failover, switchover or try");
        return;
    }
    if (choice.second != NULL) {
        find_error_at_key(s->findings, choice.second,
                          "this step has %s already; begin the next step with a dash",
                          work->key->text);
        return;
    }
    step->kind = (enum run_step_kind)choice.row;
    read_work(s, work, runbook, step);
    check_keys(s, node, step->kind);
    if (step->kind == RUN_HTTP) {
        read_expect(s, yaml_find(node, "expect"), step->expect, &step->expect_count);
    }
    if (step->kind == RUN_HTTP && step->for_ms >= step->timeout_ms) {
        find_error(s->findings, node, "for must be shorter than timeout");
    }
    if (run_step_moves(step->kind) && runbook->moves == MOVES_HOLD) {
        find_error_at_key(s->findings, work, "%s: this runbook holds all moves, by `moves: hold`",
                          work->key->text);
    }
    if (spec_runbook_begins_by_itself(runbook) && yaml_find(node, "on_failure") == NULL) {
        step->on_failure = FAILURE_STOP; /* no person is there to be asked */
    }
    check_step_of_moves(s, node, work, runbook);
    check_step_of_try(s, node, work, runbook);
}

/* Reads a runbook that is written as a mapping instead of a plain list of steps. Returns false
 * after an error. */
static bool read_runbook_keys(const struct service_reader *s, const struct yaml_node *node,
                              struct spec_runbook *runbook) {
    uint32_t errors_before = s->findings->error_count;
    if (!value_table_read(&spec_runbook_keys, node, node, runbook, s->findings)) {
        return false;
    }
    read_starts(s, node, runbook);
    read_inputs(s, yaml_find(node, "inputs"), runbook);
    if (runbook->moves == MOVES_HOLD && runbook->expect_ms == 0) {
        find_error_at_key(s->findings, yaml_find(node, "moves"),
                          "moves: hold needs `expect`: it holds for twice as long at most");
    }
    return s->findings->error_count == errors_before;
}

static void read_runbook(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_service *service = s->service;
    if (service->runbook_count == RUNBOOK_MAX) {
        find_error_at_key(s->findings, node, "more than %d runbooks in one service", RUNBOOK_MAX);
        return;
    }
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    value_read_name(node, "a runbook", runbook->name, s->findings);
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
        find_error_at_key(s->findings, steps,
                          "'%.64s' needs a list of steps, as in `- restart: app`", node->key->text);
        return;
    }
    uint32_t errors_before = s->findings->error_count;
    for (const struct yaml_node *step = steps->first; step != NULL; step = step->next) {
        read_step(s, step, runbook);
    }
    if (runbook->input_count > 0 && s->findings->error_count == errors_before) {
        check_inputs_are_used(s, yaml_find(node, "inputs"), runbook);
    }
}

void read_runbooks(const struct service_reader *s, const struct yaml_node *node) {
    const struct yaml_node *before = yaml_find(s->places->node, "before_switch");
    const char *name = reader_text(s, before, "before_switch");
    if (name != NULL &&
        (yaml_find(node, name) == NULL || !TEXT_COPY(s->service->before_switch, name))) {
        find_error(s->findings, before,
                   "before_switch: '%.64s' is not among the `runbooks` of %.64s", name,
                   s->service->name);
    }
    if (yaml_is_none(node) || !reader_expect_mapping(s->findings, node)) {
        return;
    }
    for (const struct yaml_node *runbook = node->first; runbook != NULL; runbook = runbook->next) {
        read_runbook(s, runbook);
    }
}
