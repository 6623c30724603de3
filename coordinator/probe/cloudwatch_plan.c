/* Batches CloudWatch alarms into API calls, and limits the rate of those calls (see
 * cloudwatch_plan.h). */
#include "cloudwatch_plan.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"

/* Tracks this node's share of CloudWatch's request quota for one account in one region. */
struct alarm_quota {
    struct alarm_quota *next;
    /* The AWS account and region whose request quota this structure tracks. `account` is "" for
     * requests made with the node's own credentials, whose account is unknown at first.
     *
     * `same` points to the structure that holds the rate limit, which is normally this structure
     * itself. Once a response reveals the node's own account, `same` of the structure with ""
     * points to that account's structure. Requests with the node's credentials and with the
     * account's roles then share one limit. */
    char account[AWS_ACCOUNT_SIZE], region[NAME_SIZE];
    struct alarm_quota *same;
    uint64_t open_ms;  /* no request may begin before this time */
    bool served_party; /* the last API call retried alarms whose earlier call had failed */
    /* Log alarms are a type of CloudWatch alarm, and an AWS region that doesn't support them yet
     * may reject a request that names the type. `knows_log_alarms` is true once the region has
     * accepted such a request. `omits_log_alarms` is true if the next request will leave the type
     * out. Until `knows_log_alarms` is true, each rejection toggles `omits_log_alarms`. */
    bool knows_log_alarms, omits_log_alarms;
};

struct planned_alarm {
    struct planned_alarm *next;
    struct alarm_check check;
    struct alarm_quota *quota;
    /* The number of the alarm's retry group ("party"), or 0 if it is in none. One CloudWatch alarm
     * can make a whole API call fail. To isolate that alarm, the alarms of a failed call are split
     * into two halves, and each half gets a new number. Only alarms with the same number share a
     * call. */
    uint64_t party;
    uint64_t due_ms, asked_ms;
    uint32_t held_ms; /* how long the rate limit delayed the last request for this alarm */
    bool is_asked_late;
    struct alarm_call *call; /* NULL unless the alarm waits for an answer */
    uint32_t slot;           /* the index of the alarm's name in `call` */
    struct source_doubts doubts;
};

static struct alarm_quota *find_quota(struct cloudwatch_plan *plan, const char *account,
                                      const char *region) {
    struct alarm_quota *quota = plan->quotas;
    while (quota != NULL &&
           !(text_equal(quota->account, account) && text_equal(quota->region, region))) {
        quota = quota->next;
    }
    if (quota == NULL) {
        quota = allocate_zeroed(sizeof *quota);
        *quota = (struct alarm_quota){.next = plan->quotas, .same = quota};
        (void)TEXT_COPY(quota->account, account);
        (void)TEXT_COPY(quota->region, region);
        plan->quotas = quota;
    }
    return quota;
}

/* Returns the next time at which the check's CloudWatch alarm should be read. The times lie on a
 * fixed grid, so all alarms with the same interval are due together, no matter when they were added
 * or last read. That lets them keep sharing API calls. */
static uint64_t next_due_ms(const struct cloudwatch_plan *plan, const struct alarm_check *check,
                            uint64_t now_ms) {
    return now_ms + check->interval_ms - (now_ms + plan->phase_ms) % check->interval_ms;
}

/* --- the list of alarms --- */

static bool can_share_call(const struct alarm_check *a, const struct alarm_check *b) {
    return a->timeout_ms == b->timeout_ms && text_equal(a->alarm.region, b->alarm.region) &&
           text_equal(a->role, b->role) && text_equal(a->external_id, b->external_id);
}

static bool is_same_check(const struct alarm_check *a, const struct alarm_check *b) {
    return a->service == b->service && a->region == b->region && a->interval_ms == b->interval_ms &&
           text_equal(a->check_name, b->check_name) && text_equal(a->alarm.name, b->alarm.name) &&
           text_equal(a->alarm.account, b->alarm.account) && can_share_call(a, b);
}

/* Removes the check's entry from the list `old` and returns it. If the list has no such entry,
 * allocates a new one. */
static struct planned_alarm *take_alarm(struct cloudwatch_plan *plan, struct planned_alarm **old,
                                        const struct alarm_check *check, uint64_t now_ms) {
    while (*old != NULL && !is_same_check(&(*old)->check, check)) {
        old = &(*old)->next;
    }
    struct planned_alarm *alarm = *old;
    if (alarm != NULL) {
        *old = alarm->next;
    } else {
        char account[AWS_ACCOUNT_SIZE];
        aws_account_of_arn(check->role, account);
        alarm = allocate_zeroed(sizeof *alarm);
        alarm->quota = find_quota(plan, account, check->alarm.region);
        alarm->due_ms = next_due_ms(plan, check, now_ms);
    }
    alarm->check = *check;
    alarm->next = NULL;
    return alarm;
}

void cloudwatch_plan_set(struct cloudwatch_plan *plan, const struct alarm_check *checks,
                         uint32_t count, uint64_t now_ms) {
    struct planned_alarm *old = plan->alarms;
    struct planned_alarm **end = &plan->alarms;
    *end = NULL;
    for (uint32_t i = 0; i < count; i++) {
        *end = take_alarm(plan, &old, &checks[i], now_ms);
        end = &(*end)->next;
    }
    while (old != NULL) {
        struct planned_alarm *next = old->next;
        free(old);
        old = next;
    }
}

/* --- asking --- */

/* Returns true if CloudWatch alarm `a` should be requested before alarm `b`. Normally the alarm
 * that has been due longest goes first. But if the previous API call retried alarms whose earlier
 * call had failed (`party` != 0), alarms that aren't being retried go first. So failing alarms
 * can't take more than every second call while others wait. */
static bool goes_before(const struct planned_alarm *a, const struct planned_alarm *b) {
    bool a_yields = a->party != 0 && a->quota->same->served_party;
    bool b_yields = b->party != 0 && b->quota->same->served_party;
    return a_yields != b_yields ? b_yields : a->due_ms < b->due_ms;
}

/* Adds the CloudWatch alarm to those that the API call asks for, unless the call already has the
 * maximum number of names. If several checks use the same alarm, the request lists its name only
 * once. */
static void join_call(struct alarm_call *call, struct planned_alarm *alarm, uint64_t now_ms) {
    assert(alarm->call == NULL);
    struct cloudwatch_question *question = &call->question;
    uint32_t slot = 0;
    while (slot < question->name_count &&
           !text_equal(question->names[slot], alarm->check.alarm.name)) {
        slot++;
    }
    if (slot == CLOUDWATCH_NAME_MAX) {
        return;
    }
    (void)TEXT_COPY(question->names[slot], alarm->check.alarm.name);
    question->name_count += slot == question->name_count;
    uint64_t open_ms = alarm->quota->same->open_ms;
    uint32_t interval_ms = alarm->check.interval_ms;
    alarm->held_ms = open_ms > alarm->due_ms ? (uint32_t)(open_ms - alarm->due_ms) : 0;
    alarm->is_asked_late = alarm->held_ms > interval_ms / 2 && alarm->asked_ms != 0 &&
                           open_ms > alarm->asked_ms + interval_ms + interval_ms / 2;
    alarm->asked_ms = now_ms;
    alarm->due_ms = next_due_ms(call->plan, &alarm->check, now_ms);
    alarm->call = call;
    alarm->slot = slot;
}

/* Creates an API call that asks for the CloudWatch alarm `first`, and adds the other due alarms
 * that can share the call. The search starts at `first` and wraps around the end of the list, so
 * that a full call doesn't leave out the same alarms every time. */
static struct alarm_call *make_call(struct cloudwatch_plan *plan, struct planned_alarm *first,
                                    uint64_t now_ms) {
    struct alarm_call *call = allocate_zeroed(sizeof *call);
    struct cloudwatch_question *question = &call->question;
    call->plan = plan;
    call->next = plan->calls;
    call->quota = first->quota;
    plan->calls = call;
    (void)TEXT_COPY(question->region, first->check.alarm.region);
    (void)TEXT_COPY(question->role, first->check.role);
    (void)TEXT_COPY(question->external_id, first->check.external_id);
    question->timeout_ms = first->check.timeout_ms;
    question->omits_log_alarms = first->quota->omits_log_alarms;
    first->quota->same->served_party = first->party != 0;
    struct planned_alarm *alarm = first;
    do {
        if (alarm->call == NULL && alarm->due_ms <= now_ms && alarm->party == first->party &&
            can_share_call(&alarm->check, &first->check)) {
            join_call(call, alarm, now_ms);
        }
        alarm = alarm->next != NULL ? alarm->next : plan->alarms;
    } while (alarm != first);
    return call;
}

/* Returns true if `time_ms` has been reached. Otherwise lowers *next_ms, the time of the next
 * wake-up, to `time_ms` if that is earlier. */
static bool check_due_time(uint64_t time_ms, uint64_t now_ms, uint64_t *next_ms) {
    if (time_ms > now_ms && time_ms < *next_ms) {
        *next_ms = time_ms;
    }
    return time_ms <= now_ms;
}

/* Returns the CloudWatch API call to send now, or NULL if there is none. A call that still has to
 * fetch another page of its response takes priority over new calls. Lowers *next_ms to the earliest
 * time at which a call may become ready. */
static struct alarm_call *find_call(struct cloudwatch_plan *plan, uint64_t now_ms,
                                    uint64_t *next_ms) {
    for (struct alarm_call *call = plan->calls; call != NULL; call = call->next) {
        if (!call->is_under_way && check_due_time(call->quota->same->open_ms, now_ms, next_ms)) {
            return call;
        }
    }
    struct planned_alarm *first = NULL;
    for (struct planned_alarm *alarm = plan->alarms; alarm != NULL; alarm = alarm->next) {
        if (alarm->call == NULL && check_due_time(alarm->due_ms, now_ms, next_ms) &&
            check_due_time(alarm->quota->same->open_ms, now_ms, next_ms) &&
            (first == NULL || goes_before(alarm, first))) {
            first = alarm;
        }
    }
    return first == NULL ? NULL : make_call(plan, first, now_ms);
}

struct alarm_call *cloudwatch_plan_next(struct cloudwatch_plan *plan, uint32_t node_count,
                                        uint64_t index, uint64_t now_ms, uint64_t *ret_next_ms) {
    uint64_t next_ms = UINT64_MAX;
    struct alarm_call *call = find_call(plan, now_ms, &next_ms);
    if (call == NULL) {
        *ret_next_ms = next_ms;
        return NULL;
    }
    uint64_t sharers = node_count == 0 ? 1 : node_count;
    call->quota->same->open_ms = now_ms + sharers * 1000 / CLOUDWATCH_REQUESTS_PER_S;
    call->is_under_way = true;
    call->start_index = index;
    call->start_ms = now_ms;
    return call;
}

/* --- answers --- */

static enum probe_result_code judge_alarm(const struct alarm_check *check,
                                          const struct cloudwatch_alarm *found) {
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
        [CLOUDWATCH_INVALID] = PROBE_BAD_ANSWER,
    };
    /* If the check names its alarm by ARN, make sure that the alarm found is in the ARN's account.
     * A request contains only alarm names, which CloudWatch looks up in the caller's account, so it
     * may return another alarm with the same name. */
    bool has_state = found->answer == CLOUDWATCH_OK || found->answer == CLOUDWATCH_ALARM ||
                     found->answer == CLOUDWATCH_NO_DATA;
    bool is_other =
        check->alarm.account[0] != '\0' && !text_equal(check->alarm.account, found->account);
    return has_state && is_other ? PROBE_OTHER_ACCOUNT : codes[found->answer];
}

static void settle_alarm(struct planned_alarm *alarm, const struct cloudwatch_alarm *found,
                         uint64_t now_ms) {
    const struct alarm_call *call = alarm->call;
    uint64_t limit_ms = call->start_ms + call->question.timeout_ms;
    struct probe_result result = {.code = judge_alarm(&alarm->check, found),
                                  .start_index = call->start_index,
                                  .start_ms = call->start_ms,
                                  .finish_ms = now_ms,
                                  .held_ms = alarm->held_ms,
                                  .lacks_right = found->answer == CLOUDWATCH_DENIED};
    bool is_void = probe_result_kind(result.code) == PROBE_KIND_VOID;
    /* A failure to fetch credentials may arrive after the check's timeout. Cap the result's
     * duration at the timeout, or it would look as if this node had stalled. */
    if (is_void && now_ms > limit_ms) {
        result.finish_ms = limit_ms;
    }
    alarm->doubts = result.code == PROBE_OTHER_ACCOUNT ? (struct source_doubts){0} : found->doubts;
    alarm->doubts.kinds |= (uint32_t)(alarm->is_asked_late && !is_void) << SOURCE_ASKED_LATE;
    alarm->call = NULL;
    call->plan->on_result(call->plan->context, &alarm->check, &result);
}

/* Learns two things from a page of CloudWatch's response: whether the region accepts requests for
 * log alarms, and to which account the node's own credentials belong. */
static void learn_about_quota(const struct alarm_call *call, const struct cloudwatch_page *page) {
    struct alarm_quota *quota = call->quota;
    bool has_omitted = call->question.omits_log_alarms;
    quota->knows_log_alarms |= page->answer == CLOUDWATCH_OK && !has_omitted;
    if (page->answer == CLOUDWATCH_OK || page->answer == CLOUDWATCH_INVALID) {
        quota->omits_log_alarms =
            !quota->knows_log_alarms && has_omitted == (page->answer == CLOUDWATCH_OK);
    }
    for (uint32_t i = 0; i < call->question.name_count && quota->account[0] == '\0'; i++) {
        if (page->alarms[i].account[0] != '\0') {
            quota->same = find_quota(call->plan, page->alarms[i].account, quota->region);
            uint64_t *open_ms = &quota->same->open_ms;
            *open_ms = quota->open_ms > *open_ms ? quota->open_ms : *open_ms;
            return;
        }
    }
}

static void free_call(struct alarm_call *call) {
    struct alarm_call **link = &call->plan->calls;
    while (*link != call) {
        link = &(*link)->next;
    }
    *link = call->next;
    free(call);
}

void cloudwatch_plan_hear(struct alarm_call *call, const struct cloudwatch_page *page,
                          uint64_t now_ms) {
    static const struct cloudwatch_alarm beyond_last_page = {.answer = CLOUDWATCH_BAD_ANSWER};
    struct cloudwatch_plan *plan = call->plan;
    bool may_be_spoiled = page->answer == CLOUDWATCH_DENIED || page->answer == CLOUDWATCH_INVALID ||
                          page->answer == CLOUDWATCH_BAD_ANSWER;
    assert(call->is_under_way);
    bool goes_on = false;
    learn_about_quota(call, page);
    call->page_count++;
    plan->last_party += 2;
    for (struct planned_alarm *alarm = plan->alarms; alarm != NULL; alarm = alarm->next) {
        if (alarm->call != call) {
            continue;
        }
        const struct cloudwatch_alarm *found = &page->alarms[alarm->slot];
        if (may_be_spoiled) {
            alarm->party = plan->last_party + (alarm->slot < call->question.name_count / 2);
        } else if (page->answer == CLOUDWATCH_OK) {
            alarm->party = 0;
        }
        if (found->answer != CLOUDWATCH_NO_ALARM || page->token[0] == '\0') {
            settle_alarm(alarm, found, now_ms);
        } else if (call->page_count == CLOUDWATCH_PAGE_MAX) {
            settle_alarm(alarm, &beyond_last_page, now_ms);
        } else {
            goes_on = true;
        }
    }
    if (goes_on) {
        (void)TEXT_COPY(call->question.token, page->token);
        call->is_under_way = false;
    } else {
        free_call(call);
    }
}

void cloudwatch_plan_each(const struct cloudwatch_plan *plan,
                          void (*visit)(void *context, const struct alarm_check *check,
                                        struct source_doubts doubts),
                          void *context) {
    for (const struct planned_alarm *alarm = plan->alarms; alarm != NULL; alarm = alarm->next) {
        visit(context, &alarm->check, alarm->doubts);
    }
}

void cloudwatch_plan_finish(struct cloudwatch_plan *plan) {
    cloudwatch_plan_set(plan, NULL, 0, 0);
    while (plan->calls != NULL) {
        struct alarm_call *call = plan->calls;
        plan->calls = call->next;
        free(call);
    }
    while (plan->quotas != NULL) {
        struct alarm_quota *quota = plan->quotas;
        plan->quotas = quota->next;
        free(quota);
    }
}
