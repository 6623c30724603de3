/* Asks CloudWatch for the alarms that the spec uses as checks (see probe/cloudwatch_checks.h), when
 * cloudwatch_plan.c says so. A node whose spec has no such check creates no client and runs no
 * timer. */
#include "probe/cloudwatch_checks.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "cloudwatch_plan.h"
#include "core/state.h"
#include "readings/table.h"

struct cloudwatch_checks {
    struct poller poller;
    struct aws_session *aws;
    const struct entropy *entropy;
    struct probe_engine *engine;
    struct aws_client *cloudwatch; /* NULL until a spec has had such a check */
    struct cloudwatch_plan plan;
};

static void feed_result(void *context, const struct alarm_check *check,
                        const struct probe_result *result) {
    const struct cloudwatch_checks *checks = context;
    probe_engine_feed(checks->engine, check->service, check->region, check->check_name, result);
}

static void on_page(void *context, const struct cloudwatch_page *page) {
    struct alarm_call *call = context;
    struct cloudwatch_checks *checks = call->plan->context;
    if (!checks->poller.is_closing) {
        cloudwatch_plan_hear(call, page, poller_now_ms(&checks->poller));
        poller_continue_in(&checks->poller, 0);
    }
}

static void ask_for_due_alarms(struct poller *poller) {
    struct cloudwatch_checks *checks = (struct cloudwatch_checks *)poller;
    const struct state *state = poller_state(poller);
    uint64_t now_ms = poller_now_ms(poller);
    uint64_t next_ms = UINT64_MAX;
    struct alarm_call *call;
    while ((call = cloudwatch_plan_next(&checks->plan, state->node_count, state->applied_index,
                                        now_ms, &next_ms)) != NULL) {
        cloudwatch_ask(checks->cloudwatch, &call->question, on_page, call);
    }
    if (next_ms != UINT64_MAX) {
        poller_continue_in(poller, next_ms - now_ms);
    }
}

static bool is_alarm(const struct probe_target *target) {
    return target->type == PROBE_TYPE_FED && target->is_source;
}

static bool describe_check(const struct spec *spec, const struct probe_target *target,
                           struct alarm_check *ret) {
    const struct spec_service *service = &spec->services[target->service];
    uint32_t index = spec_find_check(service, target->check);
    const struct spec_check *check = &service->checks[index];
    *ret = (struct alarm_check){.service = target->service,
                                .region = target->region,
                                .check = index,
                                .interval_ms = check->interval_ms,
                                .timeout_ms = check->timeout_ms};
    (void)TEXT_COPY(ret->check_name, check->name);
    (void)TEXT_COPY(ret->role, check->source.role);
    (void)TEXT_COPY(ret->external_id, check->source.external_id);
    return source_parse_alarm(check->url[target->region], spec->regions[target->region].name,
                              &ret->alarm);
}

void cloudwatch_checks_configure(struct cloudwatch_checks *checks, struct probe_engine *engine,
                                 const struct probe_target *targets, uint32_t count) {
    const struct spec *spec = &poller_state(&checks->poller)->spec;
    struct alarm_check *alarms = allocate_zeroed((count + 1) * sizeof *alarms);
    uint32_t alarm_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        alarm_count +=
            is_alarm(&targets[i]) && describe_check(spec, &targets[i], &alarms[alarm_count]);
    }
    if (alarm_count > 0 && checks->cloudwatch == NULL) {
        checks->cloudwatch = aws_client_create(checks->aws);
        checks->plan.phase_ms = (uint32_t)entropy_between(checks->entropy, 0, UINT32_MAX);
    }
    checks->engine = engine;
    cloudwatch_plan_set(&checks->plan, alarms, alarm_count, poller_now_ms(&checks->poller));
    free(alarms);
    if (alarm_count > 0) {
        poller_continue_in(&checks->poller, 0);
    }
}

static void write_doubts(void *context, const struct alarm_check *check,
                         struct source_doubts doubts) {
    const struct poller *poller = context;
    struct service_row *row =
        readings_row(poller->options.readings, poller_state(poller), check->service);
    row->of_spec.alarm_doubts[check->check][check->region] = doubts;
}

void cloudwatch_checks_write_doubts(struct cloudwatch_checks *checks) {
    cloudwatch_plan_each(&checks->plan, write_doubts, &checks->poller);
}

static void close_client(struct poller *poller) {
    struct cloudwatch_checks *checks = (struct cloudwatch_checks *)poller;
    if (checks->cloudwatch != NULL) {
        aws_client_close(checks->cloudwatch, NULL, NULL);
    }
}

static void free_plan(struct poller *poller) {
    cloudwatch_plan_finish(&((struct cloudwatch_checks *)poller)->plan);
}

struct cloudwatch_checks *cloudwatch_checks_create(const struct poller_options *options,
                                                   struct aws_session *aws,
                                                   const struct entropy *entropy) {
    static const struct poller_ops ops = {
        .poll = ask_for_due_alarms, .close = close_client, .finish = free_plan};
    struct cloudwatch_checks *checks = poller_create(sizeof *checks, &ops, options);
    checks->aws = aws;
    checks->entropy = entropy;
    checks->plan = (struct cloudwatch_plan){.on_result = feed_result, .context = checks};
    return checks;
}
