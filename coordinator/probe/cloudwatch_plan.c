/* Gathers CloudWatch alarms into calls, and paces the calls (see cloudwatch_plan.h). */
#include "cloudwatch_plan.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"

/* This node's share of the quota of one account in one region. */
struct alarm_quota {
    struct alarm_quota *next;
    /* The account is "" for the node's own identity. Once an answer has shown which account that
     * is, `same` points to its quota, so that the node and the account's roles share one gap. */
    char account[AWS_ACCOUNT_SIZE], region[NAME_SIZE];
    struct alarm_quota *same;
    uint64_t open_ms;  /* no request may begin before this time */
    bool served_party; /* the last call was for the alarms of a party */
    /* A region that has no log alarms yet may refuse a request that names their type. So until it
     * has accepted one, each refusal switches between asking with and without that type. */
    bool knows_log_alarms, omits_log_alarms;
};

struct planned_alarm {
    struct planned_alarm *next;
    struct alarm_check check;
    struct alarm_quota *quota;
    /* Normally 0. After a call has failed as a whole, each half of it is a party with a new number.
     * Only alarms of one party share a call. */
    uint64_t party;
    uint64_t due_ms, asked_ms;
    uint32_t held_ms; /* how long the quota held up the last question */
    bool is_asked_late;
    struct alarm_call *call; /* NULL unless the alarm waits for an answer */
    uint32_t slot;           /* the index of its name in that call */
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

/* All alarms with the same interval are due at the same times, whenever they were added or last
 * asked for. So they keep sharing their calls. */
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

/* Takes the check's alarm out of the list `old`, or makes a new one. */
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

/* Returns whether `a` is asked for before `b`. The alarm that has been due for longest comes first.
 * But a party doesn't follow a party, so that failing alarms get at most every other turn. */
static bool goes_before(const struct planned_alarm *a, const struct planned_alarm *b) {
    bool a_yields = a->party != 0 && a->quota->same->served_party;
    bool b_yields = b->party != 0 && b->quota->same->served_party;
    return a_yields != b_yields ? b_yields : a->due_ms < b->due_ms;
}

/* Adds the alarm to the call, unless the call is full. Checks of one alarm share its name. */
static void join_call(struct alarm_call *call, struct planned_alarm *alarm, uint64_t now_ms) {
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

/* Makes a call for `first`, and for the other due alarms that can share it. They join in the order
 * of the list, from `first` on and around, so that none is always left out of a full call. */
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

/* Returns whether the time has come. Otherwise lowers *next_ms to it. */
static bool has_come(uint64_t time_ms, uint64_t now_ms, uint64_t *next_ms) {
    if (time_ms > now_ms && time_ms < *next_ms) {
        *next_ms = time_ms;
    }
    return time_ms <= now_ms;
}

/* A call that has a further page goes before any new call. */
static struct alarm_call *find_call(struct cloudwatch_plan *plan, uint64_t now_ms,
                                    uint64_t *next_ms) {
    for (struct alarm_call *call = plan->calls; call != NULL; call = call->next) {
        if (!call->is_under_way && has_come(call->quota->same->open_ms, now_ms, next_ms)) {
            return call;
        }
    }
    struct planned_alarm *first = NULL;
    for (struct planned_alarm *alarm = plan->alarms; alarm != NULL; alarm = alarm->next) {
        if (alarm->call == NULL && has_come(alarm->due_ms, now_ms, next_ms) &&
            has_come(alarm->quota->same->open_ms, now_ms, next_ms) &&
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
    /* A request carries only names, and CloudWatch looks them up in the caller's account. */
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
    /* Fetching credentials may fail only after the check's timeout. Limit the duration, or the
     * result would be shown as a stall of this node. */
    if (is_void && now_ms > limit_ms) {
        result.finish_ms = limit_ms;
    }
    alarm->doubts = result.code == PROBE_OTHER_ACCOUNT ? (struct source_doubts){0} : found->doubts;
    alarm->doubts.kinds |= (uint32_t)(alarm->is_asked_late && !is_void) << SOURCE_ASKED_LATE;
    alarm->call = NULL;
    call->plan->on_result(call->plan->context, &alarm->check, &result);
}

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

struct source_doubts cloudwatch_plan_doubts(const struct cloudwatch_plan *plan, uint32_t service,
                                            uint32_t region, uint32_t check) {
    for (const struct planned_alarm *alarm = plan->alarms; alarm != NULL; alarm = alarm->next) {
        if (alarm->check.service == service && alarm->check.region == region &&
            alarm->check.check == check) {
            return alarm->doubts;
        }
    }
    return (struct source_doubts){0};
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
