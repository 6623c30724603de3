/* What starts a runbook without a person: a schedule, or a move (docs/topics/runbooks.md). */
#include "reader.h"

#include "core/schedule.h"
#include "yaml/schedule_text.h"
#include "yaml/time_zone.h"

void read_before_switch(const struct service_reader *s, const struct yaml_node *node,
                        const struct yaml_node *runbooks) {
    const char *name = node == NULL ? NULL : reader_text(s->reader, node, "before_switch");
    if (name != NULL &&
        (runbooks == NULL || runbooks->kind != YAML_MAPPING || yaml_find(runbooks, name) == NULL ||
         !TEXT_COPY(s->service->before_switch, name))) {
        find_error(s->reader->findings, node,
                   "before_switch: '%.64s' is not among the `runbooks` of %.64s", name,
                   s->service->name);
    }
}

static void read_at(const struct service_reader *s, const struct yaml_node *node,
                    struct spec_schedule *schedule) {
    const char *text = reader_text(s->reader, node, "at");
    if (text != NULL && schedule->every_ms != 0) {
        find_error_at_key(s->reader->findings, node, "a runbook has either every or at");
    } else if (text != NULL && !schedule_parse(text, schedule)) {
        find_error(
            s->reader->findings, node,
            "at: '%.64s' is no time: write \"03:00\", sun 04:00, 2nd tue 03:00, day 15 03:00 "
            "or 2nd tue of jan,apr,jul,oct 03:00",
            text);
    }
}

static void read_time_zone(const struct service_reader *s, const struct yaml_node *node,
                           struct spec_time_zone *zone) {
    const char *name = reader_text(s->reader, node, "time_zone");
    const char *wrong = name == NULL ? NULL : time_zone_read(name, zone);
    if (wrong != NULL) {
        find_error(s->reader->findings, node, "time_zone: '%.64s' %s", name, wrong);
    }
}

static void read_after(const struct service_reader *s, const struct yaml_node *node,
                       struct spec_runbook *runbook) {
    for (const struct yaml_node *item = yaml_first_item(node); item != NULL;
         item = yaml_next_item(node, item)) {
        const char *word = item->kind == YAML_SCALAR ? item->text : "";
        if (text_equal(word, "failover")) {
            runbook->after_failover = true;
        } else if (text_equal(word, "switchover")) {
            runbook->after_switchover = true;
        } else {
            find_error(s->reader->findings, item,
                       "after: write failover, switchover or [failover, switchover]");
        }
    }
}

static void read_timeout(const struct service_reader *s, const struct yaml_node *node,
                         struct spec_runbook *runbook) {
    const struct value_row row = {"timeout", VALUE_DURATION,
                                  VALUE_AT(struct spec_runbook, timeout_ms), .low = 1000,
                                  .high = DAY_MS};
    char message[VALUE_MESSAGE_SIZE];
    if (runbook->timeout_ms == 0) {
        find_error_at_key(
            s->reader->findings, node,
            "only the runbook of `before_switch` has a timeout: write it in a step, or "
            "use `expect`");
        return;
    }
    const char *text = reader_text(s->reader, node, "timeout");
    const char *wrong = text == NULL ? NULL : value_parse(&row, text, runbook, message);
    if (wrong != NULL) {
        find_error(s->reader->findings, node, "timeout: %s", wrong);
    }
}

void read_starts(const struct service_reader *s, const struct yaml_node *node,
                 struct spec_runbook *runbook) {
    const struct yaml_node *at = yaml_find(node, "at");
    const struct yaml_node *zone = yaml_find(node, "time_zone");
    const struct yaml_node *after = yaml_find(node, "after");
    const struct yaml_node *timeout = yaml_find(node, "timeout");
    if (runbook->schedule.every_ms != 0) {
        runbook->schedule.kind = SCHEDULE_EVERY;
    }
    if (at != NULL) {
        read_at(s, at, &runbook->schedule);
    }
    if (zone != NULL && at == NULL) {
        find_error_at_key(s->reader->findings, zone, "time_zone needs `at`; `every` counts in UTC");
    } else if (zone != NULL) {
        read_time_zone(s, zone, &runbook->schedule.zone);
    }
    if (after != NULL) {
        read_after(s, after, runbook);
    }
    if (runbook->timeout_ms != 0 && runbook->moves == MOVES_HOLD) {
        find_error_at_key(s->reader->findings, yaml_find(node, "moves"),
                          "moves: hold: the runbook of `before_switch` is part of a move");
    }
    if (timeout != NULL) {
        read_timeout(s, timeout, runbook);
    }
}

void check_step_of_moves(const struct service_reader *s, const struct yaml_node *node,
                         const struct yaml_node *work, const struct spec_runbook *runbook) {
    struct spec_findings *findings = s->reader->findings;
    const struct spec_run_step *step = &runbook->steps[runbook->step_count - 1];
    bool is_before = runbook->timeout_ms != 0;
    bool has_timeout = yaml_find(node, "timeout") != NULL;
    char limit[TEXT_DURATION_SIZE];
    if (spec_runbook_is_of_moves(runbook) && run_step_moves(step->kind)) {
        find_error_at_key(findings, work,
                          "%s: a move starts this runbook, so it can't start a move",
                          work->key->text);
    } else if (is_before && step->kind == RUN_APPROVE) {
        find_error_at_key(findings, work,
                          "approve: users wait for `before_switch`, so it asks nobody. To approve "
                          "failovers, use `mode: advise`");
    } else if (is_before && step->on_failure == FAILURE_ASK) {
        find_error(findings, yaml_find(node, "on_failure"),
                   "on_failure: users wait for `before_switch`, so write stop or continue");
    } else if (is_before && (has_timeout ? step->timeout_ms : step->for_ms) > runbook->timeout_ms) {
        find_warning(findings, work,
                     "a move waits only %s for the whole runbook: raise the runbook's `timeout`",
                     text_from_duration_ms(runbook->timeout_ms, limit));
    }
}
