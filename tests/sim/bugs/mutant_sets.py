"""The deliberate bugs that concern replica sets."""

from edits import assigns, condition, replace
from mutant import Mutant

SET_MUTANTS = {
    "evidence-of-another-set": Mutant(
        "of a replica set a decision says something else than it rests on",
        ["a decision is made again from its evidence (21)"],
        replace("propose_move", "policy_merge_set_view(r->state, r->input, s, &c->mongo);",
                "policy_merge_set_view(r->state, r->input, s, &c->mongo); "
                "c->mongo.facts.members[0].optime.seconds = 0;"),
    ),
    "switch-unverified": Mutant(
        "the switch doesn't wait for a write that a majority of the replica set has",
        ["switched after a majority write (15)"],
        replace("on_set_read", "task->step, seen->holds, &why);",
                "task->step, seen->holds || task_step(task, service)->kind == STEP_WRITE, &why);")
        + replace("on_write_verified", "if (error != NULL || !seen->holds)", "if (error != NULL)"),
        options=("--set",),
    ),
    "none-promotes": Mutant(
        "a service with `steer: none` promotes a member while the set has no primary",
        ["steers no more than the spec says (32)"],
        replace("mongo_op_act", "} else if (spec_promotes(&op->target.set))", "} else if (op->target.set.used)"),
        options=("--set", "--with", "steer-none"),
    ),
    "step-up-alone": Mutant(
        "a member is stepped up while the old primary takes writes",
        ["a failure is followed by a move (22)", "liveness (16, 22)"],
        replace("promote_member", "bool hands_over = has_primary &&",
                "bool hands_over = view->facts.member_count == 0 && has_primary &&")
        + assigns("fill_change", "ret->may_depose", "true"),
        options=("--staged", "slow-standby", "--with", "set,steer-primary,steady-writes"),
    ),
    "long-step-down": Mutant(
        "a handover keeps members out of elections for a minute",
        ["a step-down costs one election at most (35)"],
        replace("step_down", '"replSetStepDown", BCON_INT32((int32_t)mongo_hold_s(&view.facts)));',
                '"replSetStepDown", BCON_INT32(60));')
        + replace("freeze_the_others", "member->host, mongo_hold_s(&view->facts));", "member->host, 60);"),
        options=("--set", "--with", "steer-primary", "--without", "majority-lost"),
    ),
    "one-member-config": Mutant(
        "a config that one member has is taken for the replica set's",
        ["one voter changes at a time", "done is done (14)"],
        assigns("scan_config", "has_majority", "most.have > 0")
        + replace("scan_config", "if (found != NULL && most.safe < mongo_vote_majority(voters))",
                  "if (found != NULL && most.safe > voters)"),
        options=("--set",),
    ),
    "older-term-config": Mutant(
        "a config that a majority has is safe whatever newer terms they know of",
        ["done is done (14)"],
        replace("count_voters", "holders.safe += is_of_its_term(member);", "(void)is_of_its_term; holders.safe++;"),
        options=("--staged", "rivals", "--with", "set,steer-config"),
    ),
    "earlier-write": Mutant(
        "a write that an earlier primary took proves the present one",
        ["switched after a majority write (15)"],
        replace("mongo_op_look", "if (!op->target.writes_alone && !scan_commits_in_its_term(primary))",
                "if (op->target.set.write_check[0] == '\\0' && !scan_commits_in_its_term(primary))"),
        options=("--staged", "write-inherited"),
    ),
    "forced-config": Mutant(
        "a config is forced upon the replica set, which refuses no late one then",
        ["nothing is forced but by a person's word"],
        replace("send_config", 'BSON_APPEND_DOCUMENT(&command, "replSetReconfig", &config);',
                'BSON_APPEND_DOCUMENT(&command, "replSetReconfig", &config); '
                'BSON_APPEND_BOOL(&command, "force", true);'),
        options=("--set",),
    ),
    "force-twice": Mutant(
        "a forced config that doesn't show is sent again",
        ["forced at most once"],
        replace("of_writable", "{STEP_ATTEMPTED, ON_ATTEMPT, STEP_ATTEMPTED, NOT(CLASS_ONCE), NULL,",
                "{STEP_ATTEMPTED, ON_ATTEMPT, STEP_ATTEMPTED, ANY, NULL,")
        + replace("action_after_force", "return reading->late ? ACTION_UNKNOWN : ACTION_WAIT;",
                  "return ACTION_ATTEMPT;"),
        options=("--set", "--with", "steer-config"),
    ),
    "force-undeclared": Mutant(
        "a silent member that nobody has declared dead doesn't count",
        ["nothing is forced but by a person's word"],
        replace("declaration_holds", "return silent == view->dead;", "return (view->dead & ~silent) == 0;"),
        options=("--set",),
    ),
    "force-while-dead-answers": Mutant(
        "a config is forced although a member answers that was declared dead",
        ["nobody is left out who answers"],
        replace("mongo_op_find_obstacle_to_force", "if (member_answers(op, host) == left_out)",
                "if (!left_out && !member_answers(op, host))"),
        options=("--staged", "dead-answers"),
    ),
    "force-below": Mutant(
        "a second forced config isn't above what the first may have become",
        ["a forced config is not undone (13)"],
        replace("next_version", "return next > least ? next : least;", "(void)least; return next;")
        + replace("left_out_check", "if (c->forced_version <= (earlier == 0 ? 0 : earlier + MONGO_FORCE_JUMP))",
                  "(void)earlier; if (c->forced_version == 0)"),
        options=("--staged", "forced-dies"),
    ),
    "terms-mixed": Mutant(
        "who comes back has writes of a term that the set has had without it",
        ["no vote before it has caught up", "nothing is lost that was acknowledged (37)"],
        replace("check_returning_member", "} else if (has_data && member->oplog_term >= term)",
                "} else if (has_data && member->oplog_term > primary->answer.status.term)"),
        options=("--staged", "term-shared"),
    ),
    "readmit-burn-refused": Mutant(
        "what stands against a readmission stands against its burn as well",
        ["liveness (16, 22)"],
        replace("after_scan_to_send", "} else if (op->has_states && !marked_is_empty(",
                "} else if (!marked_is_empty("),
        options=("--staged", "readmitted-dies", "--with", "steer-config"),
    ),
    "readmit-early": Mutant(
        "a member gets its vote back before it has caught up",
        ["no vote before it has caught up"],
        condition("vote_refusal", "MONGO_SECONDARY", "view->facts.member_count == 0")
        + condition("vote_refusal", "mongo_lag_ms", "max_lag_ms == UINT64_MAX"),
        options=("--set", "--with", "steer-config"),
    ),
    "lag-unchecked": Mutant(
        "the member to promote may lag as it likes",
        ["no promotion beyond the lag limit"],
        replace("read_lag",
                "bool pass = verdict->lag_ms <= mongo->max_lag_ms && verdict->age_ms <= mongo->max_lag_age_ms;",
                "bool pass = verdict->lag_ms <= UINT64_MAX;"),
        options=("--set", "--with", "steer-config"),
    ),
    "primary-anywhere": Mutant(
        "a primary in any region is the promotion that was wanted",
        ["switched after a majority write (15)"],
        replace("primary_is_there", "return is_there;", "return true;"),
        options=("--set", "--with", "steer-config"),
    ),
}
