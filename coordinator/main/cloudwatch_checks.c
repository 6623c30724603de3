/* The checks that are CloudWatch alarms: asked for here, and fed to the probes. A node whose spec
 * has none makes nothing of this. */
#include "cloudwatch_checks.h"

#include <stdlib.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/cloudwatch.h"

#define LOOK_EVERY_MS 100

/* One check in one region. */
struct asked_alarm {
    struct cloudwatch_checks *checks;
    struct asked_alarm *next;
    uint32_t service, region;
    char check[NAME_SIZE];
    struct cloudwatch_question question;
    uint32_t interval_ms;
    uint64_t next_ms;           /* CLOCK_BOOTTIME */
    struct probe_result result; /* of the question that is under way */
    bool is_asking;
    bool is_dropped; /* while it was asking: its answer frees it */
};

struct cloudwatch_checks {
    struct noctuad *node;
    struct aws_client *cloudwatch;
    struct asked_alarm *alarms;
    uv_timer_t timer;
    void (*on_closed)(void *context);
    void *closed_context;
};

static void on_answer(void *context, enum cloudwatch_answer answer) {
    static const enum probe_result_code codes[CLOUDWATCH_ANSWER_COUNT] = {
        [CLOUDWATCH_OK] = PROBE_OK,
        [CLOUDWATCH_ALARM] = PROBE_ALARM,
        [CLOUDWATCH_NO_DATA] = PROBE_NO_DATA,
        [CLOUDWATCH_NO_ALARM] = PROBE_NO_ALARM,
        [CLOUDWATCH_NO_ANSWER] = PROBE_NO_ANSWER,
        [CLOUDWATCH_BAD_ANSWER] = PROBE_BAD_ANSWER,
        [CLOUDWATCH_NO_CREDENTIALS] = PROBE_CREDENTIALS,
        [CLOUDWATCH_KEYS_REFUSED] = PROBE_AUTH,
        [CLOUDWATCH_DENIED] = PROBE_AUTH,
    };
    struct asked_alarm *alarm = context;
    struct probe_result *result = &alarm->result;
    if (alarm->is_dropped) {
        free(alarm);
        return;
    }
    struct noctuad *node = alarm->checks->node;
    uint64_t limit_ms = result->start_ms + alarm->question.timeout_ms;
    alarm->is_asking = false;
    result->code = codes[answer];
    result->finish_ms = clock_boottime_ms(node->clock);
    /* Credentials may take long to fail. The result would then be shown as a stall of this node. */
    if (probe_result_kind(result->code) == PROBE_KIND_VOID && result->finish_ms > limit_ms) {
        result->finish_ms = limit_ms;
    }
    probe_engine_feed(node->probes, alarm->service, alarm->region, alarm->check, result);
}

static void on_timer(uv_timer_t *timer) {
    struct cloudwatch_checks *checks = timer->data;
    uint64_t now_ms = clock_boottime_ms(checks->node->clock);
    uint64_t index = replica_state(checks->node->replica)->applied_index;
    for (struct asked_alarm *alarm = checks->alarms; alarm != NULL; alarm = alarm->next) {
        if (!alarm->is_asking && now_ms >= alarm->next_ms) {
            alarm->is_asking = true;
            alarm->next_ms = now_ms + alarm->interval_ms - LOOK_EVERY_MS / 2;
            alarm->result = (struct probe_result){.start_index = index, .start_ms = now_ms};
            cloudwatch_ask(checks->cloudwatch, &alarm->question, on_answer, alarm);
        }
    }
}

static void start(struct noctuad *node) {
    struct cloudwatch_checks *checks = allocate_zeroed(sizeof *checks);
    checks->node = node;
    checks->cloudwatch = aws_client_create(node->aws);
    (void)uv_timer_init(node->loop, &checks->timer);
    checks->timer.data = checks;
    (void)uv_timer_start(&checks->timer, on_timer, LOOK_EVERY_MS, LOOK_EVERY_MS);
    node->cloudwatch_checks = checks;
}

static void drop_all(struct cloudwatch_checks *checks) {
    while (checks != NULL && checks->alarms != NULL) {
        struct asked_alarm *alarm = checks->alarms;
        checks->alarms = alarm->next;
        alarm->is_dropped = true;
        if (!alarm->is_asking) {
            free(alarm);
        }
    }
}

static void add(struct cloudwatch_checks *checks, const struct spec *spec,
                const struct probe_target *target) {
    const struct noctuad *node = checks->node;
    const struct spec_service *service = &spec->services[target->service];
    const struct spec_check *check = &service->checks[spec_find_check(service, target->check)];
    struct cloudwatch_question question = {.timeout_ms = check->timeout_ms};
    if (!source_parse_alarm(check->url[target->region], spec->regions[target->region].name,
                            &question.alarm)) {
        return;
    }
    (void)TEXT_COPY(question.role, check->source.role);
    (void)TEXT_COPY(question.external_id, check->source.external_id);
    struct asked_alarm *alarm = allocate_zeroed(sizeof *alarm);
    *alarm = (struct asked_alarm){
        .checks = checks,
        .next = checks->alarms,
        .service = target->service,
        .region = target->region,
        .question = question,
        .interval_ms = check->interval_ms,
        .next_ms =
            clock_boottime_ms(node->clock) + entropy_between(node->entropy, 0, check->interval_ms),
    };
    (void)TEXT_COPY(alarm->check, check->name);
    checks->alarms = alarm;
}

void node_configure_cloudwatch(struct noctuad *node, const struct probe_target *targets,
                               uint32_t count) {
    drop_all(node->cloudwatch_checks);
    for (uint32_t i = 0; i < count; i++) {
        if (targets[i].type != PROBE_TYPE_FED || !targets[i].is_source) {
            continue;
        }
        if (node->cloudwatch_checks == NULL) {
            start(node);
        }
        add(node->cloudwatch_checks, &replica_state(node->replica)->spec, &targets[i]);
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    struct cloudwatch_checks *checks = handle->data;
    aws_client_close(checks->cloudwatch, checks->on_closed, checks->closed_context);
    free(checks);
}

void node_close_cloudwatch(struct noctuad *node, void (*on_closed)(void *context), void *context) {
    struct cloudwatch_checks *checks = node->cloudwatch_checks;
    if (checks == NULL) {
        on_closed(context);
        return;
    }
    node->cloudwatch_checks = NULL;
    drop_all(checks);
    checks->on_closed = on_closed;
    checks->closed_context = context;
    uv_close((uv_handle_t *)&checks->timer, on_timer_closed);
}
