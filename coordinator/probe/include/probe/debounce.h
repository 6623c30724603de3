/* Turns the results of a check into its state, and the states of the checks into this node's
 * opinion of a service in a region. These functions use no clock, no I/O and no allocation.
 *
 * A check is unknown until `rise` good or `fall` bad results in a row make it up or down. It keeps
 * that state until the opposite run is complete. A void result tells about this node's own trouble:
 * it is neither good nor bad, and breaks no run. But PROBE_VOID_MAX void results in a row make the
 * check unknown, because the target is then no longer observed.
 *
 * A source (a check that asks Prometheus or CloudWatch) is unknown after only `fall` void results,
 * and is then left out of the opinion. A source can only count against a region, because its data
 * may be minutes old.
 *
 * A down opinion carries evidence: the log indexes that were applied when the first and the last of
 * the latest `fall` probes started. These probes belong to one check, and all have failed. So after
 * a good result there is no evidence until `fall` bad results have followed. The last failure
 * counts until the result of the next probe is overdue.
 *
 * A check may demand more of the region where the service is active, such as a primary. When the
 * service leaves that region, failures of that extra demand are "excused": the check returns to the
 * state that it had before them. */
#ifndef PROBE_DEBOUNCE_H
#define PROBE_DEBOUNCE_H

#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/state.h"
#include "probe/result.h"
#include "probe/share.h"

#define PROBE_RUN_MAX CHECK_RUN_MAX /* fall, rise */
#define PROBE_VOID_MAX 10
#define PROBE_SLACK_MS 1000 /* a result later than timeout + this is stalled */

enum probe_state { PROBE_UNKNOWN, PROBE_UP, PROBE_DOWN };

struct probe_rule {
    uint32_t rise, fall; /* 1 .. PROBE_RUN_MAX */
    uint32_t timeout_ms;
    uint32_t slack_ms;
    uint32_t interval_ms;
    uint32_t errors_percent, errors_window_ms; /* of the share */
    bool is_source;
};

struct probe_debounce {
    struct probe_rule rule;
    enum probe_state state;
    /* Results in a row; a void result resets neither of the other two. */
    uint32_t ok_run, fail_run, void_run;
    uint32_t untested_run; /* successes in a row that were untested (probe/result.h) */
    uint64_t start_indexes[PROBE_RUN_MAX]; /* of the last failures: ring by fail_count */
    uint64_t last_fail_start_ms;
    /* When the current run of failures began; 0: no run. */
    uint64_t failing_since_ms;
    uint64_t ok_count, fail_count; /* ever */
    /* Valid if has_result; a late result has the code STALLED. */
    struct probe_result last;
    bool has_result;
    enum probe_result_code last_fail_code; /* OK: none yet */
    uint32_t last_fail_http_status;        /* 0: none was received */
    /* For probe_debounce_excuse, about the failures since the check was last neither down nor
     * failing: the state before the first of them, and their common code. The code is PROBE_OK if
     * there are no such failures, or if their codes differ. */
    enum probe_state state_before;
    enum probe_result_code shared_code;
    struct probe_share share;
};

/* The caller must have checked that `rise` and `fall` are within their limits. */
void probe_debounce_init(struct probe_debounce *debounce, const struct probe_rule *rule);

/* Counts one result; a result that took longer than timeout + slack is counted, and kept in `last`,
 * as stalled whatever it says. */
void probe_debounce_feed(struct probe_debounce *debounce, const struct probe_result *result);

/* Forgets the current failures, and a down state that they caused, if all of them have this code.
 * Returns whether the state changed. */
bool probe_debounce_excuse(struct probe_debounce *debounce, enum probe_result_code code);

/* Gives the evidence of a check that is down. Returns false, and leaves the indexes untouched, if
 * the check isn't down or has had a good result among its last `fall`. */
bool probe_debounce_evidence(const struct probe_debounce *debounce, uint64_t *ret_first_index,
                             uint64_t *ret_last_index);

struct probe_opinion_check {
    const char *name;
    bool critical;
    bool is_common; /* the check tests something that all regions share, so no move can help */
    const struct probe_debounce *debounce;
};

struct probe_opinion {
    enum opinion_value value;
    bool has_evidence;                            /* only with DOWN or TOO_MANY errors */
    uint64_t first_start_index, last_start_index; /* 0 without evidence */
    uint64_t evidence_start_ms;        /* CLOCK_BOOTTIME: the start of the last cited failure */
    uint64_t evidence_until_ms;        /* CLOCK_BOOTTIME: until when that failure counts */
    char worst_check[NAME_SIZE];       /* "" with UP */
    enum probe_result_code worst_code; /* its last failure if it is down, else its last result */
    uint32_t worst_http_status;        /* with PROBE_STATUS */
    uint64_t failing_since_ms;         /* CLOCK_BOOTTIME; 0: it has no run of failures */
    bool has_never_passed;             /* since this node began to probe it */
    bool fails_alone; /* it is the only critical check that is down, and another one is up */
    /* Of the critical checks: */
    enum opinion_errors errors;
    /* The check with the worst `errors`, then the highest share; "": none. */
    char errors_check[NAME_SIZE];
    uint32_t errors_percent, errors_day_percent;
};

/* Sources that aren't down are left out. Then the first rule that holds:
 *   no critical check                            UNKNOWN (nothing vouches for the service)
 *   a critical check is down                     DOWN
 *   a critical check is unknown                  UNKNOWN
 *   a critical check has many errors (share.h)   DEGRADED
 *   another check is down                        DEGRADED
 *   otherwise                                    UP
 * A common check has no errors. While it is down, it counts as a critical check that is up and as
 * another check that is down: it never votes against a region.
 * DOWN cites the down critical check whose evidence began last (highest first index, then highest
 * last index, then first in order): the freshest; one without evidence is cited only when none has
 * any. A check at the limit of its `errors` cites its last `fall` failures. DEGRADED and UNKNOWN
 * name the first such check. */
void probe_opinion_form(const struct probe_opinion_check *checks, size_t count,
                        struct probe_opinion *ret_opinion);

#endif
