/* Asks CloudWatch for the alarms that the spec uses as checks (see probe/cloudwatch_checks.h). A
 * node whose spec has no such check creates no client and runs no timer. */
#include "probe/cloudwatch_checks.h"

#include <stdlib.h>

#include "aws/cloudwatch.h"
#include "base/allocate.h"
#include "base/text.h"
#include "core/state.h"

#define POLL_EVERY_MS 100

/* The CloudWatch alarm of one check in one region. */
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
    /* The alarm was dropped during a request, and the request's callback frees it. */
    bool is_dropped;
};

struct cloudwatch_checks {
    struct poller poller;
    struct aws_session *aws;
    const struct entropy *entropy;
    struct probe_engine *engine;
    struct aws_client *cloudwatch; /* NULL until a spec has had such a check */
    struct asked_alarm *alarms;
};

static void on_cloudwatch_answer(void *context, enum cloudwatch_answer answer) {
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
    uint64_t limit_ms = result->start_ms + alarm->question.timeout_ms;
    alarm->is_asking = false;
    result->code = codes[answer];
    result->finish_ms = poller_now_ms(&alarm->checks->poller);
    /* Fetching credentials may fail only after the check's timeout. Limit the duration, or the
     * result would be shown as a stall of this node. */
    if (probe_result_kind(result->code) == PROBE_KIND_VOID && result->finish_ms > limit_ms) {
        result->finish_ms = limit_ms;
    }
    probe_engine_feed(alarm->checks->engine, alarm->service, alarm->region, alarm->check, result);
}

static void ask_for_due_alarms(struct poller *poller) {
    struct cloudwatch_checks *checks = (struct cloudwatch_checks *)poller;
    uint64_t now_ms = poller_now_ms(poller);
    uint64_t index = poller_state(poller)->applied_index;
    if (checks->alarms != NULL) {
        poller_continue_in(poller, POLL_EVERY_MS);
    }
    for (struct asked_alarm *alarm = checks->alarms; alarm != NULL; alarm = alarm->next) {
        if (!alarm->is_asking && now_ms >= alarm->next_ms) {
            alarm->is_asking = true;
            alarm->next_ms = now_ms + alarm->interval_ms - POLL_EVERY_MS / 2;
            alarm->result = (struct probe_result){.start_index = index, .start_ms = now_ms};
            cloudwatch_ask(checks->cloudwatch, &alarm->question, on_cloudwatch_answer, alarm);
        }
    }
}

static void drop_all_alarms(struct cloudwatch_checks *checks) {
    while (checks->alarms != NULL) {
        struct asked_alarm *alarm = checks->alarms;
        checks->alarms = alarm->next;
        alarm->is_dropped = true;
        if (!alarm->is_asking) {
            free(alarm);
        }
    }
}

static void add_alarm(struct cloudwatch_checks *checks, const struct spec *spec,
                      const struct probe_target *target) {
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
        .next_ms = poller_now_ms(&checks->poller) +
                   entropy_between(checks->entropy, 0, check->interval_ms),
    };
    (void)TEXT_COPY(alarm->check, check->name);
    checks->alarms = alarm;
}

void cloudwatch_checks_configure(struct cloudwatch_checks *checks, struct probe_engine *engine,
                                 const struct probe_target *targets, uint32_t count) {
    checks->engine = engine;
    drop_all_alarms(checks);
    for (uint32_t i = 0; i < count; i++) {
        if (targets[i].type == PROBE_TYPE_FED && targets[i].is_source) {
            add_alarm(checks, &poller_state(&checks->poller)->spec, &targets[i]);
        }
    }
    if (checks->alarms != NULL) {
        if (checks->cloudwatch == NULL) {
            checks->cloudwatch = aws_client_create(checks->aws);
        }
        poller_continue_in(&checks->poller, 0);
    }
}

static void close_client(struct poller *poller) {
    struct cloudwatch_checks *checks = (struct cloudwatch_checks *)poller;
    drop_all_alarms(checks);
    if (checks->cloudwatch != NULL) {
        aws_client_close(checks->cloudwatch, NULL, NULL);
    }
}

struct cloudwatch_checks *cloudwatch_checks_create(const struct poller_options *options,
                                                   struct aws_session *aws,
                                                   const struct entropy *entropy) {
    static const struct poller_ops ops = {.poll = ask_for_due_alarms, .close = close_client};
    struct cloudwatch_checks *checks = poller_create(sizeof *checks, &ops, options);
    checks->aws = aws;
    checks->entropy = entropy;
    return checks;
}
