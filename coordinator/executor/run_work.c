/* The leader's work on the current step of a run: it sends the step's requests, watches their
 * results, and proposes how the step ended. runs.c decides when this work may be done (see
 * run_work.h). */
#include "run_work.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/order.h"
#include "core/pending.h"
#include "core/run_nodes.h"
#include "driver/capacity.h"
#include "driver/target_of.h"
#include "run_programs.h"
#include "test_point.h"
#include "readings/policy.h"
#include "readings/tries.h"

#define HTTP_TIMEOUT_MS 5000
#define ACT_WITHIN_MS 10000

/* A step `scale` repeats its request after this time, in case somebody has set the number of
 * replicas back down. */
#define ACT_AGAIN_MS 30000

/* The pause between requests while a step `restart` works on an ECS service or Auto Scaling group.
 * It is long because such a restart takes minutes, and the whole AWS account shares one rate
 * limit. */
#define AWS_RESTART_EVERY_MS 5000
/* The longest that a step `notify` waits for its receivers. */
#define TOLD_WITHIN_MS 10000
/* A runbook's step that moves a service normally ends when the move ends. But the latch may already
 * have moved the users, while the move still waits for Route 53 to change the DNS records. The
 * runbook's step may then end without the move, once the step has run for this long. Usually the
 * records have changed by then anyway. */
#define LATCHED_AFTER_MS 180000
/* If a runbook's step can't begin its move or its program, the step keeps trying for this long
 * before it fails. The obstacle may be brief, such as a closed gate or a node that is
 * restarting. */
#define REFUSED_FOR_MS 30000

const struct state *runs_state(const struct runs *runs) {
    return runs->options.proposer.state(runs->options.proposer.context);
}

/* --- proposals --- */

static void on_proposed(void *context, enum error_code error, enum core_error answer,
                        uint64_t index) {
    struct work *work = context;
    (void)index;
    bool is_applied = error == ERROR_OK && answer == CORE_OK;
    if (is_applied) {
        TEST_POINT("after-run-step");
    } else if (error == ERROR_OK) {
        /* The entry was committed, but state_apply refused it. Only note the reason: the next round
         * decides what to propose. */
        work->trouble = marked_format("%-s", core_error_text(answer));
    }
    work->busy = false;
    work->runs->on_request_ended(work->runs, is_applied);
}

/* Proposes RUN_STEP with these fields, after adding the numbers of the run and the step. */
static void propose_step(struct work *work, const struct command_run_step *fields) {
    struct runs *runs = work->runs;
    struct command command = {.kind = COMMAND_RUN_STEP,
                              .term = runs->term,
                              .wall_ms = clock_wall_ms(runs->options.clock)};
    command.run_step = *fields;
    command.run_step.number = work->number;
    command.run_step.step = work->step;
    command.run_step.detail = state_fit_detail(runs_state(runs), fields->detail);
    work->busy = true;
    runs->options.proposer.propose(runs->options.proposer.context, &command, on_proposed, work);
}

void work_propose_phase(struct work *work, enum run_step_phase phase, struct marked_text detail) {
    struct command_run_step fields = {.phase = phase};
    fields.detail = detail;
    propose_step(work, &fields);
}

static void end_busy(struct work *work) {
    work->busy = false;
    work->runs->on_request_ended(work->runs, false);
}

/* --- http --- */

/* Returns the runbook step for which `work` made its request. Returns NULL if the run has left that
 * step. Also returns NULL if the node is shutting down, because the state may already be freed
 * then. */
static const struct spec_run_step *step_of(const struct work *work) {
    const struct run *run =
        work->runs->closing ? NULL : state_find_run(runs_state(work->runs), work->number);
    return run != NULL && run_is_open(run) && run->step == work->step ? &run->steps[run->step].what
                                                                      : NULL;
}

static void on_response(void *context, const struct http_response *response) {
    struct work *work = context;
    const struct spec_run_step *step = step_of(work);
    size_t length = step == NULL ? 0 : strlen(step->match);
    work->holds = false;
    if (step == NULL) {
        work->trouble = MARKED_EMPTY;
    } else if (response->error.code != ERROR_OK) {
        work->trouble = error_marked(&response->error);
    } else if (!spec_expects_status(step->expect, step->expect_count, response->status)) {
        work->trouble = marked_format("it answers with status %ld", response->status);
    } else if (length > 0 &&
               memmem(response->body, response->body_size_bytes, step->match, length) == NULL) {
        work->trouble = marked_format("the answer lacks '%.200s'", step->match);
    } else {
        work->holds = true;
        work->trouble = MARKED_EMPTY;
    }
    end_busy(work);
}

static void request_url(struct work *work, const struct spec_run_step *step) {
    const struct http_request request = {
        .method = "GET",
        .url = step->text,
        .timeout_ms = HTTP_TIMEOUT_MS,
        .connect_timeout_ms = HTTP_TIMEOUT_MS,
    };
    work->busy = true;
    http_client_send(work->runs->http, &request, on_response, work);
}

/* --- capacity --- */

static void on_capacity_changed(void *context, const struct driver_sent *sent) {
    struct work *work = context;
    const struct spec_run_step *step = step_of(work);
    work->is_hopeless = sent->for_good && step != NULL && step->kind == RUN_RESTART;
    if (sent->reply != DRIVER_REPLY_ACCEPTED) {
        work->trouble = sent->message;
        work->acted_ms = 0;
    }
    end_busy(work);
}

static void on_capacity_read(void *context, const struct error *error,
                             const struct capacity_seen *seen) {
    struct work *work = context;
    const struct spec_run_step *step = step_of(work);
    work->holds = error == NULL && seen->holds && step != NULL &&
                  (step->kind != RUN_SCALE || seen->copies.ready >= step->copies);
    if (error != NULL) {
        work->trouble = error_marked(error);
    } else if (step != NULL && step->kind == RUN_RESTART) {
        work->trouble = seen->words;
        work->is_hopeless = seen->is_undone;
    } else {
        struct marked_text obstacle = marked_cut(seen->copies.obstacle, 180);
        work->trouble = marked_format(
            "%" PRIu32 " of %" PRIu32 " ready%-s" MARKED, seen->copies.ready, seen->copies.asked,
            marked_is_empty(&obstacle) ? "" : ": ", MARKED_ARGS(obstacle));
    }
    end_busy(work);
}

uint64_t runs_since_ms(const struct runs *runs, uint64_t wall_ms) {
    uint64_t now_ms = clock_wall_ms(runs->options.clock);
    return now_ms > wall_ms ? now_ms - wall_ms : 0;
}

/* Carries out a step `scale` or `restart`: sends the request, and in later rounds reads the target
 * until the change is complete. */
static void work_on_capacity(struct work *work, const struct run *run,
                             const struct run_step *step) {
    struct runs *runs = work->runs;
    const struct state *state = runs_state(runs);
    uint32_t service = state_find_service(state, run->service);
    uint32_t region = spec_find_region(&state->spec, step->region);
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t capacity = spec_find_capacity(spec, step->what.text);
    enum capacity_aim aim = step->what.kind == RUN_SCALE ? CAPACITY_RAISED : CAPACITY_RESTARTED;
    uint64_t now_ms = clock_boottime_ms(runs->options.clock);
    struct driver_target target;
    char eid[EID_SIZE];
    if (capacity == NONE_INDEX || region == NONE_INDEX) {
        work_propose_phase(work, RUN_STEP_FAILED, marked_format("the spec has it no more"));
        return;
    }
    if (now_ms < work->next_ms) {
        return;
    }
    if (aim == CAPACITY_RESTARTED && spec->capacity[capacity].kind != KIND_KUBERNETES) {
        work->next_ms = now_ms + AWS_RESTART_EVERY_MS;
    }
    struct driver *driver = runs->options.drivers[spec->capacity[capacity].kind];
    target_of_capacity(state, service, capacity, region, step->what.copies, &target);
    target.capacity.outage = step->what.outage;
    target.capacity.asked_ms_ago = runs_since_ms(runs, step->started_wall_ms);
    run_step_eid(run, state->incarnation, eid);
    work->busy = true;
    /* Only a step `scale` repeats its request periodically. A step `restart` doesn't, because it
     * must restart its object only once. If another runbook had restarted the same object
     * meanwhile, a repeated request could cause a further restart. */
    bool again = aim == CAPACITY_RAISED && now_ms - work->acted_ms >= ACT_AGAIN_MS;
    if (work->acted_ms == 0 || again) {
        work->acted_ms = now_ms;
        capacity_act(driver, &target.capacity, aim, eid, now_ms + ACT_WITHIN_MS,
                     on_capacity_changed, work);
    } else {
        capacity_look(driver, &target.capacity, aim, eid, on_capacity_read, work);
    }
}

/* --- programs --- */

static void describe_missing_node(struct work *work, const struct run *run) {
    const char *on = run->steps[run->step].what.on;
    if (on[0] == '\0') {
        work->trouble = marked_format("no node outside %-s is up", run->from);
    } else {
        work->trouble =
            marked_format("`on` names %-s, but no such node is up%-s%-s", on,
                          run->of_failover ? " outside " : "", run->of_failover ? run->from : "");
    }
}

/* Chooses the node that will run the step's program, and proposes the log entry that starts the
 * step. The entry names the node and its boot number, so that only one noctuad process may start
 * the program. */
static void begin_program(struct work *work, const struct run *run) {
    const struct runs_options *options = &work->runs->options;
    const struct state *state = runs_state(work->runs);
    const struct report *reports[NODE_MAX] = {NULL};
    uint64_t now_ms = clock_boottime_ms(options->clock);
    uint32_t allowed = 0;
    uint32_t unheard = 0;
    work->wanted_ms = work->wanted_ms == 0 ? now_ms : work->wanted_ms;
    for (uint32_t n = 0; n < state->node_count; n++) {
        reports[n] = options->report(options->context, state->nodes[n].id);
        bool may = run_may_use_node(state, run, run->step, n);
        allowed += may;
        /* A node that has never reported has no boot number, and never expires. */
        unheard +=
            may && reports[n] == NULL && !state->nodes[n].expired && state->nodes[n].boot != 0;
    }
    if (run_step_chooses_node(run, run->step) && unheard > 0 &&
        now_ms - work->wanted_ms < REPORT_EXPIRE_MS) {
        /* Some nodes that may run the program haven't reported to this leader yet. Wait for their
         * reports before choosing a node. Otherwise a new leader would always choose the node that
         * reports first. */
        return;
    }
    uint32_t node = run_choose_node(state, run, reports);
    if (node == NONE_INDEX) {
        describe_missing_node(work, run);
        /* No node can run the program now. Normally the step waits up to REFUSED_FOR_MS for a
         * suitable node to come back. But in a failover, users are waiting. So there the step fails
         * at once if the group has no node at all that is allowed to run the program. */
        if ((run->of_failover && allowed == 0) || now_ms - work->wanted_ms >= REFUSED_FOR_MS) {
            work_propose_phase(work, RUN_STEP_FAILED, work->trouble);
        }
        return;
    }
    struct command_run_step start = {.phase = RUN_STEP_STARTED, .node_id = state->nodes[node].id};
    start.boot = reports[node] == NULL ? options->boot : reports[node]->boot;
    propose_step(work, &start);
}

static void check_program_progress(struct work *work, const struct run *run, uint64_t passed_ms) {
    const struct runs_options *options = &work->runs->options;
    const struct program_sight sight = {
        .report = options->report(options->context, run->steps[run->step].node_id),
        .wall_ms = clock_wall_ms(options->clock),
        .passed_ms = passed_ms,
    };
    struct command_run_step fields = {.number = 0};
    bool is_news = run_program_judge(runs_state(work->runs), run, &sight, &fields);
    work->trouble = fields.detail;
    if (fields.phase == RUN_STEP_STARTED) {
        /* Keep the output of a program that is still running out of the Raft log. */
        fields.detail = MARKED_EMPTY;
    }
    if (is_news) {
        propose_step(work, &fields);
    }
}

/* Returns whether the step's condition (such as the expected HTTP answer, or enough ready replicas)
 * has been true without a break for step->for_ms. */
static bool condition_has_held(struct work *work, const struct spec_run_step *step) {
    uint64_t now_ms = clock_boottime_ms(work->runs->options.clock);
    if (!work->holds) {
        work->holds_since_ms = 0;
        return false;
    }
    work->holds_since_ms = work->holds_since_ms == 0 ? now_ms : work->holds_since_ms;
    return now_ms - work->holds_since_ms >= step->for_ms;
}

/* --- moves and messages --- */

/* Builds the move or try that the run's current step asks for. Returns false if it can't begin now,
 * and then says why in work->trouble. */
static bool plan_move(struct work *work, const struct run *run, struct command_move *ret) {
    const struct runs_options *options = &work->runs->options;
    const struct state *state = runs_state(work->runs);
    uint32_t service = state_find_service(state, run->service);
    struct policy_input input;
    options->policy_input(options->context, &input);
    readings_find_dns_obstacles(options->readings, state, service, &input.readings[service]);
    char obstacle[REASON_SIZE];
    if (!order_of_run(state, &input, run, ret, obstacle)) {
        work->trouble = marked_format("%-s", obstacle);
        return false;
    }
    struct try_obstacle found;
    if (readings_forbid_operation(options->readings, state, service, ret->kind,
                                  spec_find_region(&state->spec, ret->to), &found)) {
        work->trouble = marked_from(found.why, found.own_length);
        return false;
    }
    work->trouble = MARKED_EMPTY;
    return true;
}

/* Begins a runbook step that moves the service or tries a standby, by proposing one log entry that
 * both starts the step and opens the move. When the move ends, state_apply ends the step. */
static void begin_move(struct work *work, const struct run *run, const struct service *service) {
    const struct runs_options *options = &work->runs->options;
    const struct state *state = runs_state(work->runs);
    uint64_t now_ms = clock_boottime_ms(options->clock);
    struct command_run_step start = {.phase = RUN_STEP_STARTED};
    work->wanted_ms = work->wanted_ms == 0 ? now_ms : work->wanted_ms;
    bool is_there =
        !run_tries(run) && !service->half_moved &&
        text_equal(state->spec.regions[service->active].name, run->steps[run->step].what.text);
    if (is_there) {
        work_propose_phase(work, RUN_STEP_DONE, marked_format("it was active there already"));
    } else if (now_ms - work->wanted_ms >= REFUSED_FOR_MS) {
        work_propose_phase(work, RUN_STEP_FAILED, work->trouble);
    } else if (plan_move(work, run, &start.move)) {
        propose_step(work, &start);
    }
}

/* The message of a step `notify`, while it is being sent. It records which step sent it, because
 * that step may be over before every receiver has answered. */
struct pending_message {
    struct work *work;
    uint64_t number, term;
    uint32_t step, retries;
};

static void on_message_sent(void *context, struct marked_text words) {
    struct pending_message *pending_message = context;
    struct work *work = pending_message->work;
    if (work->number == pending_message->number && work->term == pending_message->term &&
        work->step == pending_message->step && work->retries == pending_message->retries) {
        work->trouble = words;
        work->holds = true;
    }
    assert(work->runs->pending_messages > 0);
    work->runs->pending_messages--;
    work->runs->on_request_ended(work->runs, false);
    free(pending_message);
}

/* Carries out a step `notify`. The step is done after TOLD_WITHIN_MS at the latest, so that a
 * receiver that is down doesn't block the run. */
static void send_step_message(struct work *work, const struct run *run) {
    struct runs *runs = work->runs;
    uint64_t now_ms = clock_boottime_ms(runs->options.clock);
    if (work->holds) {
        work_propose_phase(work, RUN_STEP_DONE, work->trouble);
    } else if (work->acted_ms != 0 && now_ms - work->acted_ms >= TOLD_WITHIN_MS) {
        work_propose_phase(work, RUN_STEP_DONE,
                           marked_format("not every receiver has answered yet"));
    } else if (work->acted_ms == 0) {
        struct pending_message *pending_message = allocate_zeroed(sizeof *pending_message);
        work->acted_ms = now_ms;
        *pending_message =
            (struct pending_message){work, work->number, work->term, work->step, work->retries};
        runs->pending_messages++;
        if (!runs->options.tell(runs->options.context, run, on_message_sent, pending_message)) {
            on_message_sent(pending_message, marked_format("the spec has nobody to tell"));
        }
    }
}

/* Handles a runbook step whose move is under way. Normally the step ends when the move ends. This
 * function ends the step earlier if the latch has already moved the users. It isn't enough that the
 * latch was written: while the name servers still answer with another region, the step keeps
 * waiting. */
static void await_move(struct work *work, const struct run *run, uint64_t passed_ms) {
    const struct runs_options *options = &work->runs->options;
    const struct state *state = runs_state(work->runs);
    work->trouble = marked_format("the move is under way");
    if (passed_ms < LATCHED_AFTER_MS || !run_move_is_latched(state, run)) {
        return;
    }
    uint32_t service = state_find_service(state, run->service);
    enum answers_result answers = readings_dns(options->readings, state, service).answers.result;
    if (answers == ANSWERS_ELSEWHERE) {
        work->trouble = marked_format("the latch is written, but DNS leads to another region");
    } else if (answers != ANSWERS_NOT_YET) {
        work_propose_phase(work, RUN_STEP_DONE,
                           marked_format("the latch has moved the users; the records follow"));
    }
}

uint64_t runs_time_passed_ms(const struct runs *runs, uint64_t wall_ms, uint64_t seen_ms) {
    uint64_t watched_ms = (clock_boottime_ms(runs->options.clock) - seen_ms) / 101 * 100;
    uint64_t passed_ms = runs_since_ms(runs, wall_ms);
    return watched_ms > passed_ms ? watched_ms : passed_ms;
}

void work_begin_step(struct work *work, const struct run *run, const struct service *service) {
    enum run_step_kind kind = run->steps[run->step].what.kind;
    if (run_step_opens(kind)) {
        begin_move(work, run, service);
    } else if (kind == RUN_PROGRAM) {
        begin_program(work, run);
    } else {
        work_propose_phase(work, RUN_STEP_STARTED, MARKED_EMPTY);
    }
}

void work_continue_step(struct work *work, const struct run *run, const struct run_step *step) {
    uint64_t passed_ms = runs_time_passed_ms(work->runs, step->started_wall_ms, work->seen_ms);
    if (step->what.kind == RUN_PROGRAM) {
        check_program_progress(work, run, passed_ms);
    } else if (step->what.kind == RUN_WAIT) {
        if (passed_ms >= step->what.for_ms) {
            work_propose_phase(work, RUN_STEP_DONE, MARKED_EMPTY);
        }
    } else if (step->what.kind == RUN_NOTIFY) {
        send_step_message(work, run);
    } else if (step->what.kind == RUN_TRY) {
        work->trouble = marked_format("the try is under way");
    } else if (run_step_moves(step->what.kind)) {
        await_move(work, run, passed_ms);
    } else if (condition_has_held(work, &step->what)) {
        work_propose_phase(work, RUN_STEP_DONE, work->trouble);
    } else if (work->is_hopeless || passed_ms >= step->what.timeout_ms) {
        work_propose_phase(work, RUN_STEP_FAILED,
                           marked_is_empty(&work->trouble) ? marked_format("not done in time")
                                                           : work->trouble);
    } else if (step->what.kind == RUN_HTTP) {
        request_url(work, &step->what);
    } else {
        work_on_capacity(work, run, step);
    }
}
