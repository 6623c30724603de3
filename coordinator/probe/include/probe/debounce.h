/* From results to one check's verdict, and from checks to one node's opinion of a (service,
 * region). Pure: no clock, no I/O, no memory.
 *
 * A check is unknown until `rise` good or `fall` bad results in a row made it up or down, and stays
 * so until the opposite run is complete. Void results (the node's own trouble) count as neither and
 * break no run; but PROBE_VOID_MAX of them in a row make the check unknown, since then nobody is
 * looking any more.
 *
 * A source (core/spec.h) is unknown after `fall` void results already, and is then left out of the
 * opinion. A source only ever counts against a region: its data may be minutes old.
 *
 * Evidence: a down opinion cites the log index that was applied when the first
 * of the last `fall` probes started, and when the last one did. It is of one check, and of bad
 * results in a row: after a good one there is none until `fall` bad ones have followed. The last
 * failure stands until the result of the next probe is overdue.
 *
 * What a check asks of a region may depend on whether the service is active there. Once it isn't
 * any more, failures that only say what the active one lacked are excused: the state is again what
 * it was before them. */
#ifndef PROBE_DEBOUNCE_H
#define PROBE_DEBOUNCE_H

#include <stdbool.h>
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
    uint32_t ok_run, fail_run, void_run;   /* in a row; voids break neither of the others */
    uint64_t start_indexes[PROBE_RUN_MAX]; /* of the last failures: ring by fail_count */
    uint64_t last_fail_start_ms;
    uint64_t failing_since_ms;                 /* start of the run's first failure; 0: no run */
    uint64_t changed_at_ms;                    /* finish of the result that made the state */
    uint64_t ok_count, fail_count, void_count; /* ever */
    struct probe_result last;                  /* with its code as counted; see has_result */
    bool has_result;
    enum probe_result_code last_fail_code; /* OK: none yet */
    uint32_t last_fail_http_status;        /* 0: none was received */
    /* The failures since the check was last well (neither down nor in a run of them): the state
     * before the first, and the code that they share. OK: none, or they differ. */
    enum probe_state state_before;
    enum probe_result_code shared_code;
    struct probe_share share;
};

/* The rule's limits are the caller's to check (probe_engine does). */
void probe_debounce_init(struct probe_debounce *debounce, const struct probe_rule *rule);

/* Counts one result; a result that took longer than timeout + slack is counted, and kept in `last`,
 * as stalled whatever it says. True when the state changed. */
bool probe_debounce_feed(struct probe_debounce *debounce, const struct probe_result *result);

/* Takes the failures back, a down state included, where all since the check was last well have this
 * code. True when the state changed. */
bool probe_debounce_excuse(struct probe_debounce *debounce, enum probe_result_code code);

/* False, with the results untouched: not down, or not by the last `fall` results that count. */
bool probe_debounce_evidence(const struct probe_debounce *debounce, uint64_t *ret_first_index,
                             uint64_t *ret_last_index);

struct probe_opinion_check {
    const char *name;
    bool critical;
    bool is_common; /* what fails it is the same for all regions, so no move can help */
    const struct probe_debounce *debounce;
};

struct probe_opinion {
    enum opinion_value value;
    bool has_evidence;                            /* only with DOWN or TOO_MANY errors */
    uint64_t first_start_index, last_start_index; /* 0 without evidence */
    uint64_t evidence_start_ms;        /* CLOCK_BOOTTIME: the start of the last cited failure */
    uint64_t evidence_until_ms;        /* CLOCK_BOOTTIME: so long that failure stands */
    char worst_check[NAME_SIZE];       /* "" with UP */
    enum probe_result_code worst_code; /* how it failed last; else its last result */
    uint32_t worst_http_status;        /* with PROBE_STATUS */
    uint64_t failing_since_ms;         /* CLOCK_BOOTTIME; 0: it has no run of failures */
    uint64_t changed_at_ms;            /* CLOCK_BOOTTIME of the last change of value */
    /* Of the critical checks: */
    enum opinion_errors errors;
    char errors_check[NAME_SIZE]; /* with the worst errors, else the highest share; "": none */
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
 * name the first such check. Leaves changed_at_ms 0: the keeper of the opinion knows. */
void probe_opinion_form(const struct probe_opinion_check *checks, size_t count,
                        struct probe_opinion *ret_opinion);

#endif
