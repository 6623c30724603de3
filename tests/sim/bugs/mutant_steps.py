"""The deliberate bugs in the executor and the drivers."""

from edits import assigns, condition, replace, returns
from mutant import Mutant

STEP_MUTANTS = {
    "lucky-heir": Mutant(
        "a node that has failed to reach a zone gets leadership for one test that passes",
        ["leadership doesn't circle"],
        assigns("note_proof", "tested->owed_passes", "1"),
        options=("--ready",),
    ),
    "attempt-uncommitted": Mutant(
        "a request is sent whose ATTEMPT isn't known to be committed",
        ["intent first (11)"],
        replace("on_attempt_proposed",
                "if (error != ERROR_OK || answer != CORE_OK) { task_on_proposed(context, error, answer, index);",
                "if (error == ERROR_OK && answer != CORE_OK) { task_on_proposed(context, error, answer, index);")
        + replace("on_attempt_proposed",
                  "task_step(task, service)->phase != STEP_ATTEMPTED) { task_end(task, 0); return; } if (late &&",
                  "index == UINT64_MAX) { task_end(task, 0); return; } if (late &&")
        + replace("on_attempt_proposed", "if (late || task_is_cancelled(task, service))",
                  "if (task_is_cancelled(task, service))")
        + replace("send_attempt", ".deadline_boottime_ms = task_send_until_ms(task->proposed_ms, &target),",
                  ".deadline_boottime_ms = task_send_until_ms(executor_now(task->executor), &target),")
        + condition("task_locate", "executor->leads", "executor->closing"),
    ),
    "lease-new-leader": Mutant(
        "a new leader doesn't wait for what the last one has granted",
        ["one holder of a lease (2)"],
        replace("leases_wait_ms",
                "uint64_t until_ms = leases->term_start_ms + leases_outlasting_ms(s->longest_lease_ms);",
                "uint64_t until_ms = leases->term_start_ms + 0 * leases_outlasting_ms(s->longest_lease_ms);"),
        options=("--staged", "handovers", "--with", "lease"),
    ),
    "refusal-counts": Mutant(
        "a refused reply is taken as the outcome",
        ["refused is not there (14)", "refused never lands (14)"],
        replace("executor:on_sent", "if (sent->reply != DRIVER_REPLY_ACCEPTED)",
                "if (sent->reply == DRIVER_REPLY_REFUSED) { "
                "task_propose_outcome(task, service, STEP_REFUSED, sent->message); return; } "
                "if (sent->reply != DRIVER_REPLY_ACCEPTED)")
        + replace("outcome_is_proved", "return is_burnt || unsent;", "return true;")
        + replace("of_writable", "{STEP_ATTEMPTED, ON_UNKNOWN, STEP_UNKNOWN, ANY, NULL,",
                  '{STEP_ATTEMPTED, ON_REFUSED, STEP_REFUSED, ANY, NULL, "mutant"}, {STEP_ATTEMPTED, ON_UNKNOWN, '
                  "STEP_UNKNOWN, ANY, NULL,"),
        options=("--wild",),
    ),
    "upsert": Mutant(
        "UPSERT instead of compare-and-swap",
        ["exactly once (12)", "chain of fences (13)"],
        replace("write_batch", 'write_items(&body, "DELETE", sets->fence_before);', "")
        + replace("write_batch", 'write_items(&body, "DELETE", sets->before);', "")
        + replace("write_batch", '"CREATE", sets->fence_after', '"UPSERT", sets->fence_after')
        + replace("write_batch", '"CREATE", sets->after', '"UPSERT", sets->after'),
        options=("--wild",),
    ),
    "fence-not-compared": Mutant(
        "a batch compares the records, and goes over whatever fence is there",
        ["exactly once (12)", "chain of fences (13)", "nothing of an older epoch (13, 16)",
         "refused never lands (14)"],
        replace("write_batch", '"DELETE", sets->fence_before',
                '"DELETE", sets->fence_after == NULL ? sets->fence_before : NULL')
        + replace("write_batch", '"CREATE", sets->fence_after', '"UPSERT", sets->fence_after'),
        options=("--wild",),
    ),
    "fence-unchecked": Mutant(
        "a move begins whatever fence is there",
        ["chain of fences (13)"],
        replace("check_fence", "bool ours = fence_parse(a->command->step.fence,",
                "if (step->kind != STEP_KIND_COUNT) { return CORE_OK; } "
                "bool ours = fence_parse(a->command->step.fence,")
        + replace("prepare_intent", "if (ours && (there.incarnation >",
                  "if (ours && step->kind == STEP_KIND_COUNT && (there.incarnation >")
        + replace("prepare_intent", "if (!ours || !text_equal(there.service, name))",
                  "if (step->kind == STEP_KIND_COUNT)"),
        options=("--wild",),
    ),
    "burn-with-records": Mutant(
        "a burn writes the records as well",
        ["records follow their fence (12)"],
        replace("send_fence", "task->sending = action;",
                "const struct step *step = task_step(task, service); "
                "if (action == ACTION_BURN && step->kind == STEP_DNS) { "
                "change.state_before = &state->blobs[step->state_before]; "
                "change.state_after = &state->blobs[step->state_after]; } task->sending = action;"),
        options=("--wild",),
    ),
    "fence-apart": Mutant(
        "a fence is written in a batch of its own, before its records",
        ["records follow their fence (12)"],
        replace("write_batch", 'write_items(&body, "DELETE", sets->before);', "")
        + replace("write_batch", 'write_items(&body, "CREATE", sets->after);', ""),
        options=("--wild",),
    ),
    "records-apart": Mutant(
        "records are written in a batch of their own, before their fence",
        ["records follow their fence (12)"],
        replace("write_batch", '"DELETE", sets->fence_before',
                '"DELETE", sets->before != NULL ? NULL : sets->fence_before')
        + replace("write_batch", '"CREATE", sets->fence_after',
                  '"CREATE", sets->before != NULL ? NULL : sets->fence_after'),
        options=("--wild",),
    ),
    "state-after-close": Mutant(
        "the inspector looks at a state that is gone",
        ["ended by a signal"],
        replace("on_target_read", "if (!poller_end_request(&inspector->poller))",
                "if (!poller_end_request(&inspector->poller) && inspector->poller.options.every_ms == 0)")
        # A node that stops no longer leads, so its answers don't count. That alone keeps it from the state.
        + replace("on_target_read", "is_of_target && is_to_be_read(&state->services[s])",
                  "is_to_be_read(&state->services[s]) && is_of_target"),
        options=("--staged", "stops"),
    ),
    "dead-cluster-awaited": Mutant(
        "a failover waits for a cluster that is silent or refuses",
        ["a failure is followed by a move (22)"],
        replace("supply_of", "return !prepares && (silent || refused) ?",
                "return !prepares && silent && refused && heard_ms == 0 ?"),
        options=("--with", "capacity"),
    ),
    "raise-lowers": Mutant(
        "a move sets the number of copies, also where there are more",
        ["moves lower no capacity (23)"],
        replace("is_to_change", "CAPACITY_RAISED && replicas < number", "CAPACITY_RAISED && replicas != number"),
        options=("--with", "capacity"),
    ),
    "early-raise-vetoed": Mutant(
        "a standby is raised early under a veto, a pause or maintenance",
        ["no early raise under an override (46)"],
        replace("early_raise_refusal", "CORE_VETOED : check_overrides(state, service, region, 0);",
                "CORE_VETOED : CORE_OK;"),
        options=("--with", "early-raise"),
    ),
    "early-raise-unsent": Mutant(
        "an early raise is committed, but the leader sends no request",
        ["a suspicion raises the standby (46)"],
        replace("send_if_due", "now_ms < request->due_ms", "now_ms > request->due_ms"),
        options=("--with", "early-raise"),
    ),
    "early-raise-of-dead": Mutant(
        "a standby is raised early although it is down",
        ["no early raise of a region that is down (46)"],
        replace("early_raise_refusal", "!destination_is_healthy(state, service, region) ||", ""),
        options=("--with", "early-raise,warm"),
    ),
    "late-lowering": Mutant(
        "a lowering that comes late isn't refused",
        ["nothing is lowered after a later raise (23)"],
        replace("add_mark", "if (driver_fence_is_valid(mark))",
                "if (want->aim == CAPACITY_LOWERED) { } else if (driver_fence_is_valid(mark))")
        + condition("add_number", "old_value", "false"),
        options=("--staged", "late-requests", "--with", "warm", "--without",
                 "operator,cluster-dead,cluster-slow,cluster-refuses,copies-late,copies-missing,copies-set-back,"
                 "request-lost,reply-lost"),
    ),
    "program-again": Mutant(
        "a node that has restarted starts the program that its earlier process was to start",
        ["a program starts where the log says (26)", "a program starts once (26)"],
        replace("follow_program", "&& step->boot == programs->boot && !step->has_begun;", ";"),
        options=("--with", "runbooks"),
    ),
    "repair-unread": Mutant(
        "a repair overwrites what a person has written since the inspector read the records",
        ["no repair against a person (33)"],
        returns("repair_still_applies", "true"),
        options=("--staged", "old-records"),
    ),
    "any-answer-serves": Mutant(
        "an answer of a name server ends the outage, although it names the region that has failed",
        ["no outage ends before users are served (45)"],
        replace("look_at_name_servers", "return see_unserved(answers.words, answers.asked_ms);",
                "return see_served(known, memory, OUTAGE_PROOF_NAME_SERVERS, answers.asked_ms);"),
        options=("--staged", "stuck-records"),
    ),
    "released-is-served": Mutant(
        "an outage ends when a person releases the step `dns`, before the leader has read the records",
        ["no outage ends before users are served (45)"],
        assigns("note_traffic", "outage->is_doubted", "false"),
        options=("--staged", "stuck-records"),
    ),
    "doubt-stays": Mutant(
        "an outage never ends once the leader has seen that users aren't served",
        ["an outage ends when users are served (45)"],
        replace("note_users", "if (sight.result == SIGHT_SERVED)",
                "if (sight.result == SIGHT_SERVED && outage->notes.unserved[0] == '\\0')"),
        options=("--staged", "stuck-records"),
    ),
}
