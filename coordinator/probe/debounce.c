/* Counts the results of a check, and forms a node's opinion from the checks of a region.
 * probe/debounce.h has the rules. */
#include "probe/debounce.h"

#include <assert.h>
#include <stdio.h>

#include "base/number.h"
#include "core/pace.h"

void probe_debounce_init(struct probe_debounce *debounce, const struct probe_rule *rule) {
    assert(rule->rise >= 1 && rule->rise <= PROBE_RUN_MAX);
    assert(rule->fall >= 1 && rule->fall <= PROBE_RUN_MAX);
    *debounce = (struct probe_debounce){.rule = *rule};
    probe_share_init(&debounce->share, rule->errors_percent, rule->errors_window_ms,
                     rule->interval_ms);
}

static void count_ok(struct probe_debounce *debounce) {
    if (debounce->ok_count == 0) {
        probe_share_forget(&debounce->share); /* a cold standby has started, and has no errors */
    }
    probe_share_feed(&debounce->share, false, debounce->last.finish_ms);
    debounce->ok_count++;
    debounce->ok_run++;
    debounce->untested_run = debounce->last.code == PROBE_OK ? 0 : debounce->untested_run + 1;
    debounce->fail_run = 0;
    debounce->void_run = 0;
    debounce->failing_since_ms = 0;
}

static void count_fail(struct probe_debounce *debounce, const struct probe_result *result) {
    if (debounce->fail_run == 0) {
        debounce->failing_since_ms = result->start_ms;
    }
    if (debounce->fail_run == 0 && debounce->state != PROBE_DOWN) {
        debounce->state_before = debounce->state;
        debounce->shared_code = result->code;
    } else if (debounce->shared_code != result->code) {
        debounce->shared_code = PROBE_OK;
    }
    probe_share_feed(&debounce->share, true, result->finish_ms);
    debounce->start_indexes[debounce->fail_count % PROBE_RUN_MAX] = result->start_index;
    debounce->last_fail_start_ms = result->start_ms;
    debounce->last_fail_code = result->code;
    debounce->last_fail_http_status = result->http_status;
    debounce->fail_count++;
    debounce->fail_run++;
    debounce->ok_run = debounce->untested_run = 0;
    debounce->void_run = 0;
}

static uint32_t void_max(const struct probe_rule *rule) {
    return rule->is_source ? rule->fall : PROBE_VOID_MAX;
}

static void count_void(struct probe_debounce *debounce) {
    debounce->void_run++;
    debounce->untested_run = 0;
    if (debounce->void_run == void_max(&debounce->rule)) {
        probe_share_forget(&debounce->share);
        debounce->ok_run = 0;
        debounce->fail_run = 0;
        debounce->failing_since_ms = 0;
    }
}

static enum probe_state next_state(const struct probe_debounce *debounce) {
    if (debounce->void_run >= void_max(&debounce->rule)) {
        return PROBE_UNKNOWN;
    }
    if (debounce->ok_run >= debounce->rule.rise) {
        return PROBE_UP;
    }
    return debounce->fail_run >= debounce->rule.fall ? PROBE_DOWN : debounce->state;
}

void probe_debounce_feed(struct probe_debounce *debounce, const struct probe_result *result) {
    assert(result->finish_ms >= result->start_ms);
    debounce->last = *result;
    debounce->has_result = true;
    if (result->finish_ms - result->start_ms >
        (uint64_t)debounce->rule.timeout_ms + debounce->rule.slack_ms) {
        debounce->last.code = PROBE_STALLED;
    }
    switch (probe_result_kind(debounce->last.code)) {
    case PROBE_KIND_OK:
        count_ok(debounce);
        break;
    case PROBE_KIND_FAIL:
        count_fail(debounce, result);
        break;
    case PROBE_KIND_VOID:
        count_void(debounce);
        break;
    }
    debounce->state = next_state(debounce);
}

bool probe_debounce_excuse(struct probe_debounce *debounce, enum probe_result_code code) {
    assert(probe_result_kind(code) == PROBE_KIND_FAIL);
    bool is_down = debounce->state == PROBE_DOWN;
    if (debounce->shared_code != code || (!is_down && debounce->fail_run == 0)) {
        return false;
    }
    debounce->fail_run = 0;
    debounce->failing_since_ms = 0;
    debounce->shared_code = PROBE_OK;
    probe_share_forget(&debounce->share);
    if (!is_down) {
        return false;
    }
    debounce->state = debounce->state_before;
    return true;
}

/* Gives the log indexes at which the first and the last of the latest `fall` failures started. */
static void cite_failures(const struct probe_debounce *debounce, uint64_t *ret_first_index,
                          uint64_t *ret_last_index) {
    uint64_t count = debounce->fail_count;
    *ret_first_index = debounce->start_indexes[(count - debounce->rule.fall) % PROBE_RUN_MAX];
    *ret_last_index = debounce->start_indexes[(count - 1) % PROBE_RUN_MAX];
}

/* If a quota has held up the last probe, it will hold up the next one too. That probe isn't overdue
 * meanwhile. Otherwise the failures that different nodes see might never count at the same time. */
static uint64_t evidence_until_ms(const struct probe_debounce *debounce) {
    const struct probe_rule *rule = &debounce->rule;
    uint32_t held_ms = debounce->last.held_ms;
    held_ms = held_ms < CRITICAL_INTERVAL_MAX_MS ? held_ms : CRITICAL_INTERVAL_MAX_MS;
    return debounce->last_fail_start_ms + held_ms +
           pace_results_ms(rule->interval_ms, rule->timeout_ms, 1) + rule->slack_ms;
}

bool probe_debounce_evidence(const struct probe_debounce *debounce, uint64_t *ret_first_index,
                             uint64_t *ret_last_index) {
    uint32_t fall = debounce->rule.fall;
    if (debounce->state != PROBE_DOWN || debounce->fail_run < fall) {
        return false;
    }
    cite_failures(debounce, ret_first_index, ret_last_index);
    return true;
}

struct evidence {
    const struct probe_opinion_check *check;
    bool proven;
    uint64_t first_index, last_index;
};

static bool is_fresher(const struct evidence *a, const struct evidence *b) {
    if (a->proven != b->proven) {
        return a->proven;
    }
    return a->first_index != b->first_index ? a->first_index > b->first_index
                                            : a->last_index > b->last_index;
}

static bool votes_against(const struct probe_opinion_check *check) {
    return check->critical && !check->is_common;
}

/* Chooses the critical check that is down and has the freshest evidence. The result's `check` is
 * NULL if no check votes against the region. */
static struct evidence find_evidence(const struct probe_opinion_check *checks, size_t count) {
    struct evidence best = {0};
    for (size_t i = 0; i < count; i++) {
        if (!votes_against(&checks[i]) || checks[i].debounce->state != PROBE_DOWN) {
            continue;
        }
        struct evidence it = {.check = &checks[i]};
        it.proven = probe_debounce_evidence(checks[i].debounce, &it.first_index, &it.last_index);
        if (best.check == NULL || is_fresher(&it, &best)) {
            best = it;
        }
    }
    return best;
}

static const struct probe_opinion_check *find_state(const struct probe_opinion_check *checks,
                                                    size_t count, bool critical,
                                                    enum probe_state state) {
    for (size_t i = 0; i < count; i++) {
        if (checks[i].debounce->rule.is_source && state != PROBE_DOWN) {
            continue;
        }
        if (checks[i].critical == critical && checks[i].debounce->state == state) {
            return &checks[i];
        }
    }
    return NULL;
}

/* Returns a check whose last `fall` results were untested (probe/result.h), or NULL. */
static const struct probe_opinion_check *find_untested(const struct probe_opinion_check *checks,
                                                       size_t count, bool critical) {
    for (size_t i = 0; i < count; i++) {
        if (checks[i].critical == critical &&
            checks[i].debounce->untested_run >= checks[i].debounce->rule.fall) {
            return &checks[i];
        }
    }
    return NULL;
}

static bool fails_alone(const struct probe_opinion_check *checks, size_t count,
                        const struct probe_opinion_check *failing) {
    bool is_alone = find_state(checks, count, true, PROBE_UP) != NULL;
    for (size_t i = 0; i < count; i++) {
        is_alone = is_alone && (&checks[i] == failing || !checks[i].critical ||
                                checks[i].debounce->state != PROBE_DOWN);
    }
    return is_alone;
}

static void name_worst(struct probe_opinion *opinion, const struct probe_opinion_check *check) {
    (void)snprintf(opinion->worst_check, sizeof opinion->worst_check, "%s", check->name);
    opinion->worst_code = check->debounce->state == PROBE_DOWN ? check->debounce->last_fail_code
                                                               : check->debounce->last.code;
    opinion->worst_http_status = check->debounce->last_fail_http_status;
    opinion->failing_since_ms = check->debounce->failing_since_ms;
    opinion->has_never_passed = check->debounce->ok_count == 0;
}

static bool has_worse_share(const struct probe_share *a, const struct probe_share *b) {
    if (a->errors != b->errors) {
        return a->errors > b->errors;
    }
    return probe_share_percent(a) > probe_share_percent(b);
}

/* Adds the critical checks' errors to an opinion that has its value. */
static void add_errors(const struct probe_opinion_check *checks, size_t count,
                       struct probe_opinion *opinion) {
    const struct probe_opinion_check *worst = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct probe_share *share = &checks[i].debounce->share;
        uint32_t day_percent = probe_share_day_percent(share);
        /* The failures of a source (Prometheus or CloudWatch) are not failed requests. */
        if (day_percent == 0 || !votes_against(&checks[i]) || checks[i].debounce->rule.is_source) {
            continue;
        }
        if (worst == NULL || has_worse_share(share, &worst->debounce->share)) {
            worst = &checks[i];
        }
        opinion->errors_day_percent = larger(opinion->errors_day_percent, day_percent);
    }
    if (worst == NULL) {
        return;
    }
    const struct probe_debounce *debounce = worst->debounce;
    (void)snprintf(opinion->errors_check, sizeof opinion->errors_check, "%s", worst->name);
    opinion->errors_percent = probe_share_percent(&debounce->share);
    opinion->errors = debounce->share.errors;
    if (opinion->errors == ERRORS_FEW || opinion->value == OPINION_UNKNOWN ||
        opinion->value == OPINION_DOWN) {
        return;
    }
    opinion->value = OPINION_DEGRADED;
    name_worst(opinion, worst);
    opinion->worst_code = debounce->last_fail_code;
    if (opinion->errors == ERRORS_TOO_MANY && debounce->share.is_at_limit &&
        debounce->fail_count >= debounce->rule.fall) {
        opinion->has_evidence = true;
        opinion->evidence_start_ms = debounce->last_fail_start_ms;
        opinion->evidence_until_ms = evidence_until_ms(debounce);
        cite_failures(debounce, &opinion->first_start_index, &opinion->last_start_index);
    }
}

void probe_opinion_form(const struct probe_opinion_check *checks, size_t count,
                        struct probe_opinion *ret_opinion) {
    struct probe_opinion opinion = {.value = OPINION_UP};
    struct evidence evidence = find_evidence(checks, count);
    const struct probe_opinion_check *unknown = find_state(checks, count, true, PROBE_UNKNOWN);
    const struct probe_opinion_check *other = find_untested(checks, count, true);
    other = other != NULL ? other : find_state(checks, count, false, PROBE_DOWN);
    other = other != NULL ? other : find_untested(checks, count, false);
    /* `common` is used only if no check votes against the region. A critical check that is down
     * must then be a common check (is_common). */
    const struct probe_opinion_check *common = find_state(checks, count, true, PROBE_DOWN);
    if (evidence.check != NULL) {
        opinion.value = OPINION_DOWN;
        opinion.has_evidence = evidence.proven;
        opinion.first_start_index = evidence.first_index;
        opinion.last_start_index = evidence.last_index;
        opinion.evidence_start_ms = evidence.check->debounce->last_fail_start_ms;
        opinion.evidence_until_ms = evidence_until_ms(evidence.check->debounce);
        name_worst(&opinion, evidence.check);
        opinion.fails_alone = fails_alone(checks, count, evidence.check);
    } else if (unknown != NULL) {
        opinion.value = OPINION_UNKNOWN;
        name_worst(&opinion, unknown);
    } else if (common != NULL) {
        opinion.value = OPINION_DEGRADED;
        name_worst(&opinion, common);
    } else if (find_state(checks, count, true, PROBE_UP) == NULL) {
        opinion.value = OPINION_UNKNOWN;
    } else if (other != NULL) {
        opinion.value = OPINION_DEGRADED;
        name_worst(&opinion, other);
    }
    add_errors(checks, count, &opinion);
    *ret_opinion = opinion;
}
