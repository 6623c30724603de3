/* The callbacks through which the operators' server reaches the node's other modules (struct
 * operator_calls). The `context` of each is the node. */
#include "main/node.h"

static void propose(void *context, const struct command *command, propose_cb on_done,
                    void *done_context) {
    struct noctuad *node = context;
    replica_propose(node->replica, command, on_done, done_context);
}

static void operator_shown_facts(void *context, struct facts *ret) {
    struct noctuad *node = context;
    restart_shown_facts(node->publisher.restart, ret);
}

static void operator_barrier(void *context, operator_barrier_cb callback, void *callback_context) {
    struct noctuad *node = context;
    replica_barrier(node->replica, callback, callback_context);
}

static bool operator_transfer(void *context, uint64_t node_id, operator_barrier_cb callback,
                              void *callback_context) {
    struct noctuad *node = context;
    return handover_begin(&node->handover, node_id, callback, callback_context);
}

static bool operator_change(void *context, const char *name, bool add, operator_barrier_cb callback,
                            void *callback_context) {
    struct noctuad *node = context;
    uint64_t id = replica_node_id(node->config.cluster, name);
    return add ? replica_add(node->replica, id, callback, callback_context)
               : replica_remove(node->replica, id, callback, callback_context);
}

static bool operator_was_removed(void *context, const char *name) {
    const struct noctuad *node = context;
    return state_has_removed(node->state, replica_node_id(node->config.cluster, name));
}

static enum error_code operator_pass(void *context, uint64_t node_id, bool answer,
                                     const void *bytes, size_t size_bytes) {
    struct noctuad *node = context;
    return replica_pass(node->replica, node_id, answer ? REPLICA_ANSWER : REPLICA_REQUEST, bytes,
                        size_bytes);
}

static bool operator_try_messages(void *context, const char *service, operator_tried_cb callback,
                                  void *callback_context) {
    struct noctuad *node = context;
    return messages_send_test(&node->messages, service, callback, callback_context);
}

static uint32_t operator_test_alarm(void *context, const char *actor, uint64_t for_ms,
                                    struct receiver_answer answers[ALARM_ANSWER_MAX]) {
    struct noctuad *node = context;
    return alarms_test(&node->alarms, actor, for_ms, answers);
}

static void operator_read_output(void *context, const struct run *run, uint32_t step,
                                 uint32_t retries, operator_output_cb callback,
                                 void *callback_context) {
    const struct noctuad *node = context;
    char id[EID_SIZE];
    run_program_eid(run, step, retries, node->state->incarnation, id);
    local_programs_read_output(&node->programs, id, callback, callback_context);
}

static const struct whereabouts *operator_find_whereabouts(void *context, uint32_t service,
                                                           bool wants_fresh) {
    struct noctuad *node = context;
    return finder_find(node->finder, service, wants_fresh);
}

static void on_web_document(void *context, const char *service, uint64_t asked_ms,
                            const char *text) {
    struct noctuad *node = context;
    if (publisher_store_leader_document(&node->publisher, service, asked_ms,
                                        clock_boottime_ms(node->clock), text)) {
        node_publish_soon(node);
    }
}

static enum error_code try_checks(void *context, const struct spec *spec, check_trial_cb callback,
                                  void *callback_context) {
    struct noctuad *node = context;
    return check_trials_begin(&node->check_trials, spec, callback, callback_context);
}

static void survey_names(void *context, uint32_t service, name_survey_cb callback,
                         void *callback_context) {
    struct noctuad *node = context;
    name_watch_survey(node->name_watch, service, callback, callback_context);
}

static void read_latch(void *context, uint32_t service, struct latch_wish wish,
                       latch_surveyed_cb callback, void *callback_context) {
    struct noctuad *node = context;
    latch_watch_survey(node->latch_watch, service, wish, callback, callback_context);
}

static const struct selftest_report *selftest(void *context, const struct selftest_plan *plan,
                                              bool begins) {
    struct noctuad *node = context;
    return begins ? selftest_begin(node->selftest, plan) : selftest_find(node->selftest, plan->id);
}

struct operator_calls node_operator_calls(struct noctuad *node) {
    return (struct operator_calls){.context = node,
                                   .facts = node_facts,
                                   .shown_facts = operator_shown_facts,
                                   .hear_page = on_web_document,
                                   .propose = propose,
                                   .barrier = operator_barrier,
                                   .transfer = operator_transfer,
                                   .change = operator_change,
                                   .was_removed = operator_was_removed,
                                   .pass = operator_pass,
                                   .try_messages = operator_try_messages,
                                   .test_alarm = operator_test_alarm,
                                   .look_at_latch = read_latch,
                                   .survey_names = survey_names,
                                   .try_checks = try_checks,
                                   .find_whereabouts = operator_find_whereabouts,
                                   .selftest = selftest,
                                   .read_output = operator_read_output};
}
