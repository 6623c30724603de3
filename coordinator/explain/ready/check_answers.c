/* Warns in the output of `noctuactl ready` of critical checks that pass, but would also pass while
 * the application is dead. The facts come from the leader's own probes (readings/check_doubt.h). */
#include "rows.h"
#include "readings/check_doubt.h"
#include "explain/words.h"

#include <assert.h>
#include <inttypes.h>

/* The two halves of the warning for each kind of doubt, which is a reason why a check might also
 * pass while the application is dead. `answer` describes the response that made the check pass.
 * `advice` says why that response proves too little, and what to do. */
static const struct {
    const char *answer, *advice;
} wordings[CHECK_DOUBT_COUNT] = {
    [DOUBT_CDN] = {"an answer of a cache or CDN",
                   "which may outlive the application: probe the region directly, or let the "
                   "application answer with `Cache-Control: no-store`"},
    [DOUBT_BALANCER] = {"the load balancer's own answer",
                        "which needs no application: probe a path that the application answers, "
                        "and set `match` or `json`"},
    [DOUBT_REDIRECT] = {"a redirect",
                        "which a load balancer sends without the application, too: probe a URL "
                        "that the application answers, and write `expect: 200`"},
    [DOUBT_ERROR_STATUS] = {"an error that `expect` accepts",
                            "which a proxy sends without the application, too: probe a URL that "
                            "the application answers, and write `expect: 200`"},
    [DOUBT_UNHEALTHY] = {"a body that says unhealthy",
                         "so an unhealthy application causes no move: test the field, as in "
                         "`json: {status: UP}`"},
    [DOUBT_MATCH] = {"a `match` that is in the answer twice, or only names a field",
                     "so a failing answer would contain it too: test the overall state, as in "
                     "`json: {status: UP}`"},
    [DOUBT_PAGE] = {"an HTML page",
                    "which a web server may send without the application: set `match` to a text "
                    "that only the healthy application returns"},
    [DOUBT_CONNECTION] = {"a TCP connection",
                          "which a load balancer accepts without the application, too: add a "
                          "critical http or https check"},
};

/* Stores in ret[c] the doubt about check `c` in this region, if that doubt deserves a warning. A
 * doubt is a reason why the check might also pass while the application is dead. The other elements
 * of `ret` keep or get a kind that has no entry in `wordings`, and so cause no warning.
 *
 * A doubt usually needs no warning if another check of the region would notice a dead application.
 * Checks of Prometheus, CloudWatch or the replica set don't count for that, because they may not
 * notice. */
static void find_doubts(const struct ready *ready, uint32_t region,
                        struct check_doubt ret[CHECK_MAX]) {
    const struct facts *facts = ready->facts;
    const struct spec_service *service = &facts->state->spec.services[ready->service];
    bool all_pass = true;
    bool has_sound_http = false;
    bool has_sound_tcp = false;
    for (uint32_t c = 0; c < service->check_count; c++) {
        const struct spec_check *check = &service->checks[c];
        if (spec_check_vouches(check)) {
            ret[c] = readings_check_doubt(facts->readings, facts->state, ready->service, region, c);
            /* A check with `standby: skip` isn't probed in a standby now, but will be after a move.
             * Assume that the check will be as reliable in the standby as it is in the active
             * region (rehearsal->lost). */
            if (check->standby == STANDBY_SKIP && region != ready->rehearsal->lost) {
                struct check_doubt active = readings_check_doubt(
                    facts->readings, facts->state, ready->service, ready->rehearsal->lost, c);
                ret[c].kind = active.kind == DOUBT_NONE ? DOUBT_NONE : DOUBT_NOT_PASSING;
            } else {
                all_pass = all_pass && ret[c].kind != DOUBT_NOT_PASSING;
            }
            has_sound_http |= ret[c].kind == DOUBT_NONE && check->type != CHECK_TCP;
            has_sound_tcp |= ret[c].kind == DOUBT_NONE && check->type == CHECK_TCP;
        }
    }
    for (uint32_t c = 0; c < service->check_count; c++) {
        /* If check `c` might miss a dead application, another check may still notice. A reliable
         * HTTP check makes up for any check. A reliable TCP check only makes up for another TCP
         * check, because next to an HTTP check, a TCP check often tests just a database or the same
         * proxy. */
        bool is_noticed = has_sound_http || (has_sound_tcp && ret[c].kind == DOUBT_CONNECTION);
        /* Drop the warning that check `c` might miss a dead application if a critical check of the
         * region isn't passing, or if another check would notice the death. In the second case,
         * keep a warning about a response body that says "unhealthy", because the other checks have
         * evidently missed that problem too. */
        if (!all_pass || (is_noticed && ret[c].kind != DOUBT_UNHEALTHY)) {
            ret[c].kind = DOUBT_NONE;
        }
    }
}

/* Adds one warning that the check might also pass while the application is dead. The warning names
 * the region `first`, and all later regions with the same reason ("doubt"). Clears their entries in
 * `doubts`, so that they aren't reported again. */
static void add_doubt(struct ready *ready, uint32_t check, uint32_t first,
                      struct check_doubt doubts[REGION_MAX][CHECK_MAX]) {
    const struct spec *spec = &ready->facts->state->spec;
    const struct check_doubt doubt = doubts[first][check];
    struct buffer line = {0};
    assert(wordings[doubt.kind].answer != NULL);
    buffer_append_format(&line, "check %s of", spec->services[ready->service].checks[check].name);
    for (uint32_t r = first; r < spec->region_count; r++) {
        struct check_doubt *other = &doubts[r][check];
        if (other->kind == doubt.kind && other->http_status == doubt.http_status) {
            buffer_append_format(&line, "%s %s", r == first ? "" : ",", spec->regions[r].name);
            other->kind = DOUBT_NONE;
        }
    }
    buffer_append_format(&line, " passes on %s", wordings[doubt.kind].answer);
    if (doubt.http_status != 0) {
        buffer_append_format(&line, " (status %" PRIu32 ")", doubt.http_status);
    }
    buffer_append_format(&line, ", %s", wordings[doubt.kind].advice);
    ready_add(ready, "check answer", document_take_line(&line), "the application's", READY_WARNING);
}

void ready_add_check_answers(struct ready *ready) {
    const struct spec *spec = &ready->facts->state->spec;
    struct check_doubt doubts[REGION_MAX][CHECK_MAX] = {0};
    for (uint32_t r = 0; r < spec->region_count; r++) {
        find_doubts(ready, r, doubts[r]);
    }
    for (uint32_t c = 0; c < spec->services[ready->service].check_count; c++) {
        for (uint32_t r = 0; r < spec->region_count; r++) {
            if (wordings[doubts[r][c].kind].answer != NULL) {
                add_doubt(ready, c, r, doubts);
            }
        }
    }
}
