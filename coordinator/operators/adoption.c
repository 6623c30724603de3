/* Chooses the region in which to adopt a service (take control of it without moving it). The leader
 * finds out where the service runs by reading its DNS zones, replica set and latch. This serves
 * `noctuactl adopt --all`, and the adoption of a single service after a lost group of nodes has
 * been recovered. */
#include "base/text.h"
#include "explain/adoption.h"
#include "explain/concern.h"
#include "explain/preview.h"
#include "explain/words.h"
#include "server_private.h"

#define STILL_READING "the leader is still reading the services' targets"

/* Returns true if this node can find out from the targets (DNS zones, replica set and latch) where
 * a service runs, which only the leader can. Otherwise answers the request with an error, and
 * returns false. */
static bool check_that_node_reads_targets(struct operator_request *request) {
    if (request->is_stale) {
        request_fail_not_leader(request);
    }
    return !request->is_stale;
}

/* Returns NULL while the service's targets or databases are still being read. */
static const struct whereabouts *find(const struct operator_request *request,
                                      const struct facts *facts, uint32_t service,
                                      bool wants_fresh) {
    const struct operator_calls *calls = &request->server->calls;
    const struct whereabouts *found = calls->find_whereabouts(calls->context, service, wants_fresh);
    return adoption_awaits_readings(facts, service) ? NULL : found;
}

/* --- one service --- */

static bool refuse(struct operator_request *request, const char *service,
                   const struct adoption_verdict *verdict) {
    struct answer answer = {.exit_code = EXIT_CODE_REFUSED, .error_code = "UNCLEAR"};
    answer_say(&answer, "%s%s%s%s: %s%s%s", service, verdict->found[0] == '\0' ? "" : " (",
               verdict->found, verdict->found[0] == '\0' ? "" : ")", verdict->why,
               verdict->command[0] == '\0' ? "" : ": ", verdict->command);
    request_answer(request, &answer);
    return false;
}

bool adoption_take_region(struct operator_request *request, const struct facts *facts,
                          uint32_t service, uint32_t skip, uint32_t *to, bool *ret_overrules) {
    const Noctua__MoveRequest *move = request->message->move;
    const struct service *s = &facts->state->services[service];
    struct adoption_verdict verdict;
    if (!check_that_node_reads_targets(request)) {
        return false;
    }
    /* Only a dry run needs fresh readings of the service's targets (DNS zones, replica set and
     * latch). The real `noctuactl adopt` uses the readings that its dry run showed to the person.
     * That is safe, because the adoption's steps read the targets again. */
    const struct whereabouts *found = find(request, facts, service, move->dry_run);
    if (found == NULL) {
        request_put_off(request, STILL_READING);
        return false;
    }
    adoption_judge(facts, service, found, move->takes_back, &verdict);
    /* If the targets don't show clearly where the service runs, a person can decide by naming the
     * region. If a target has a fence that another group of nodes wrote, the person must also skip
     * the gate `target_ready`. */
    bool is_named = move->to[0] != '\0';
    bool overrules =
        is_named &&
        (verdict.kind == ADOPTION_UNCLEAR ||
         (verdict.kind == ADOPTION_OF_STRANGER && (skip & GATE_BIT(GATE_TARGET_READY)) != 0));
    if (verdict.kind != ADOPTION_CLEAR && !overrules) {
        return refuse(request, s->name, &verdict);
    }
    if (is_named && !overrules && (verdict.fitting >> *to & 1) == 0) {
        (void)TEXT_APPEND(verdict.why,
                          "it doesn't run in %s, and an adoption moves nothing. Before you move it",
                          region_name(facts->state, *to));
        (void)TEXT_COPY(verdict.command,
                        ADVICE_ROW(move->takes_back ? advice_take_back : advice_adopt, s->name));
        return refuse(request, s->name, &verdict);
    }
    *to = is_named ? *to : verdict.region;
    *ret_overrules = overrules;
    return true;
}

/* --- all services --- */

static void set_state(json_t *row, const char *state, const char *why, const char *command) {
    document_set(row, "state", document_text(state));
    document_set(row, "why", document_text(why));
    document_set(row, "command", document_text(command));
}

/* Fills in the service's row in the output of `noctuactl adopt --all`: either the planned adoption,
 * or the reason why the service is skipped, with a command that a person can use instead. */
static void describe_plan(const struct facts *facts, uint32_t service,
                          const struct whereabouts *found, bool takes_back, json_t *row) {
    const struct service *s = &facts->state->services[service];
    struct adoption_verdict verdict;
    struct move_preview preview;
    char skips[CONCERN_TEXT_SIZE], why[CONCERN_TEXT_SIZE] = "";
    adoption_judge(facts, service, found, takes_back, &verdict);
    document_set(row, "found", document_text(verdict.found));
    if (verdict.kind != ADOPTION_CLEAR) {
        set_state(row, "skipped", verdict.why, verdict.command);
        return;
    }
    const char *to = region_name(facts->state, verdict.region);
    enum core_error error =
        preview_move(facts, service, EXECUTION_ADOPT, verdict.region, 0, &preview);
    if (error != CORE_OK) {
        set_state(row, "skipped", core_error_text(error), ADVICE(explain, s->name));
    } else if (preview.failing != 0) {
        (void)document_gate_list(preview.failing, skips, sizeof skips);
        (void)TEXT_APPEND(why, "a gate fails (%.200s). To adopt it anyway", skips);
        set_state(row, "skipped", why,
                  ADVICE_ROW(takes_back ? advice_take_back : advice_adopt_to, s->name, to, skips));
    } else {
        set_state(row, "planned", "", "");
        document_set(row, "to", document_text(to));
        document_set(row, "epoch", document_number(preview.epoch));
        document_set(row, "plan", document_text(preview.hash));
    }
}

static bool is_to_be_planned(const struct service *s) {
    return !s->adopted && (!s->before.was_released || service_is_given_up(s)) &&
           !execution_is_open(&s->execution);
}

static json_t *describe_service(const struct operator_request *request, const struct facts *facts,
                                uint32_t service) {
    const struct service *s = &facts->state->services[service];
    json_t *row = json_pack("{sn, sn, sn, sn}", "to", "epoch", "plan", "found");
    document_set(row, "name", document_text(s->name));
    document_set(row, "was", document_text(s->before.active));
    if (is_to_be_planned(s)) {
        bool takes_back = text_equal(request->message->query->what, "taking-back");
        describe_plan(facts, service, find(request, facts, service, false), takes_back, row);
    } else if (execution_is_open(&s->execution)) {
        set_state(row, "waits", "", "");
        document_set(row, "to", document_region(facts->state, s->execution.to));
        document_set(row, "epoch", document_number(s->execution.epoch));
    } else {
        set_state(row, "released", "its endpoints answer 503 until you adopt it",
                  ADVICE(adopt, s->name));
    }
    return row;
}

void operator_adoption_answer(struct operator_request *request, const struct facts *facts) {
    const struct state *state = facts->state;
    bool is_complete = true;
    if (!check_that_node_reads_targets(request)) {
        return;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (is_to_be_planned(&state->services[s]) && find(request, facts, s, true) == NULL) {
            is_complete = false;
        }
    }
    if (!is_complete) {
        request_put_off(request, STILL_READING);
        return;
    }
    struct answer answer = {.document = json_object(), .index = state->applied_index};
    json_t *rows = json_array();
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (!state->services[s].adopted) {
            document_append(rows, describe_service(request, facts, s));
        }
    }
    document_set(answer.document, "cluster", document_text(state->cluster));
    document_set(answer.document, "services", rows);
    document_set(answer.document, "may_not",
                 request_why_not_allowed(request, facts, COMMAND_ADOPT, ""));
    request_answer(request, &answer);
}
