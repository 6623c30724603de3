"""The deliberate bugs in the group's log, disks and links."""

from mutant import Mutant

GROUP_MUTANTS = {
    "commit-on-minority": Mutant(
        "an entry counts as committed on one node less than a majority",
        ["committed on a majority"],
        [("tests/sim/meson.build", "link_args: '-Wl,", "link_args: '-Wl,--wrap=configurationVoterCount,"),
         ("coordinator/replica/raft_io.c", "static struct replica *of_io(",
          "unsigned __real_configurationVoterCount(const struct raft_configuration *c);\n"
          "unsigned __wrap_configurationVoterCount(const struct raft_configuration *c);\n"
          "unsigned __wrap_configurationVoterCount(const struct raft_configuration *c) {\n"
          "    const struct raft *raft = CONTAINER_OF(c, const struct raft, configuration);\n"
          "    unsigned count = __real_configurationVoterCount(c);\n"
          "    return raft->state == RAFT_LEADER && count > 2 ? count - 2 : count;\n"
          "}\n\n"
          "static struct replica *of_io(")],
    ),
    "stale-reads": Mutant(
        "a read, or a lease, without a round through the group",
        ["linearizability", "one holder of a lease (2)"],
        [("coordinator/replica/proposals.c",
          "        TAILQ_INSERT_TAIL(&replica->waiting, reader, link);",
          "        TAILQ_INSERT_TAIL(&replica->read, reader, link);")],
        options=("--staged", "handovers", "--with", "lease"),
    ),
    "barrier-skipped": Mutant(
        "a leader acts before it has applied all that was committed before it",
        ["acts after its barrier"],
        [("coordinator/replica/leadership.c", "        .phase = LEADERSHIP_BARRIER,\n",
          "        .phase = LEADERSHIP_PROPOSE,\n"),
         ("coordinator/replica/leadership.c",
          "    replica->leadership.phase = LEADERSHIP_PROPOSED;\n",
          "    replica->leadership.phase = LEADERSHIP_APPLIED;\n")],
    ),
    "no-vote-lent": Mutant(
        "a node that doesn't know yet that it has a vote casts none (libraft 0.22.1)",
        ["who has the newest log gets the vote"],
        [("coordinator/replica/guards.c",
          "    bool lends = message->type == RAFT_REQUEST_VOTE && own != NULL && own->role != RAFT_VOTER;\n",
          "    bool lends = message->type == RAFT_REQUEST_VOTE && own != NULL && own->role == RAFT_SPARE + 99;\n")],
        options=("--wild",),
    ),
    "leads-unaudited": Mutant(
        "a new leader acts before it has compared its state with the others'",
        ["damage stays with its node (47)"],
        [("coordinator/replica/leadership.c", " || !replica->audit.has_passed ||", " ||"),
         ("coordinator/replica/audit.c", "leadership.phase > LEADERSHIP_BARRIER;",
          "leadership.phase == LEADERSHIP_ANNOUNCED;")],
        options=("--staged", "damaged-states"),
    ),
    "leader-is-right": Mutant(
        "the leader takes its own state for the majority's",
        ["damage stays with its node (47)"],
        [("coordinator/replica/audit.c", "            return digest;\n",
          "            return replica->audit.question.digest;\n")],
        options=("--staged", "damaged-states"),
    ),
    "answers-unproven": Mutant(
        "a node shows a state from a snapshot without a checksum before the leader has confirmed it",
        ["damage stays with its node (47)"],
        [("coordinator/replica/audit.c", " && replica_known_leader(replica) == 0);", ");")],
        options=("--staged", "damaged-states"),
    ),
    "snapshot-forgets": Mutant(
        "a restored snapshot lacks when the last move ended",
        ["one state a command (19)"],
        [("coordinator/replica/machine.c", "        replica->has_digest = false;\n",
          "        replica->has_digest = false;\n"
          "        replica->state->services[0].last_move_end_ms = 0;\n")],
        options=("--wild",),
    ),
    "snapshot-lowers-epoch": Mutant(
        "a restored snapshot lacks the last epoch, which is used again",
        ["epochs only rise (3)", "epochs are not used again (3)", "one state a command (19)"],
        [("coordinator/replica/machine.c", "        replica->has_digest = false;\n",
          "        replica->has_digest = false;\n"
          "        struct service *service = &replica->state->services[0];\n"
          "        if (service->epoch > 1 && !execution_is_open(&service->execution)) {\n"
          "            service->epoch--;\n"
          "            service->execution.epoch--;\n"
          "        }\n")],
        options=("--wild",),
    ),
    "digest-skips": Mutant(
        "what a snapshot forgets is in no digest either",
        ["one state a command (19)"],
        [("coordinator/replica/machine.c", "        replica->has_digest = false;\n",
          "        replica->has_digest = false;\n"
          "        replica->state->services[0].last_move_end_ms = 0;\n"),
         ("coordinator/codec/state_codec.c", "    snapshot->state = (Noctua__State *)content;\n",
          "    snapshot->state = (Noctua__State *)content;\n"
          "    for (size_t s = 0; !check && s < snapshot->state->n_services; s++) {\n"
          "        snapshot->state->services[s]->last_move_end_ms = 0;\n"
          "    }\n")],
        options=("--wild",),
    ),
    "old-entries": Mutant(
        "entries from before the log reach libraft 0.22.1",
        ["ended by a signal", "log matching"],
        [("coordinator/replica/guards.c", "    skip_compacted(replica, message);\n",
          "    (void)skip_compacted;\n")],
        options=("--wild",),
    ),
    "change-misplaced": Mutant(
        "a change of the members comes behind another entry (libraft 0.22.1)",
        ["an applied change of the members counts"],
        [("coordinator/replica/guards.c", "        more = split_at_change(message, &rest);\n",
          "        more = 0 * sizeof(split_at_change(message, &rest));\n")],
        options=("--wild",),
    ),
    "second-change": Mutant(
        "a second change of the members comes before the first counts (libraft 0.22.1)",
        ["an applied change of the members counts"],
        [("coordinator/replica/guards.c", "first != 0 &&", "first == 77777777 &&")],
        options=("--wild",),
    ),
    "snapshot-beside-change": Mutant(
        "a snapshot is taken before a change of the members counts (libraft 0.22.1)",
        ["a snapshot has the members of its time"],
        [("coordinator/replica/machine.c", "    if (change_index != 0 && change_index <= log_index) {",
          "    if (change_index != 0 && change_index <= log_index && log_index == 0) {")],
        options=("--staged", "new-members"),
    ),
    "snapshot-after-early-change": Mutant(
        "a snapshot has the members of a change that counts ahead of the commit index (libraft 0.22.1)",
        ["a snapshot has the members of its time"],
        [("coordinator/replica/machine.c",
          "    if (replica->raft.configuration_committed_index > log_index) {",
          "    if (replica->raft.configuration_committed_index > log_index && log_index == 0) {")],
        options=("--staged", "snapshots"),
    ),
    "snapshot-term": Mutant(
        "a snapshot goes with another one's term (libraft 0.22.1)",
        ["log matching"],
        [("coordinator/replica/raft_io.c",
          "        corrected.install_snapshot.last_term = replica->read_snapshot_term;\n", "")],
        options=("--staged", "laggards"),
    ),
    "pre-vote-term": Mutant(
        "a candidate of an older term isn't told of the newer one (libraft 0.22.1)",
        ["who is refused hears of the newer term"],
        [("coordinator/replica/raft_io.c", "    tell_term(replica, &corrected);\n", "    (void)tell_term;\n")],
        options=("--wild",),
    ),
    "vote-before-write": Mutant(
        "a vote leaves before it is stored",
        ["a vote is on the disk"],
        [("coordinator/replica/raft_io.c", "    replica_after_safeguards(replica, &outgoing->waiter, begin_sending);\n",
          "    begin_sending(replica, &outgoing->waiter);\n")],
    ),
    "snapshots-cross": Mutant(
        "a snapshot comes while one's own is written (libraft 0.22.1)",
        ["ended by a signal"],
        [("coordinator/replica/guards.c",
          "        if (!hold_snapshot(replica, message)) {\n",
          "        if (hold_snapshot != NULL) {\n")],
        options=("--staged", "laggards", "--without", "crash"),
    ),
    "commit-index-falls": Mutant(
        "the commit index is set back (libraft 0.22.1)",
        ["ended by a signal"],
        [("coordinator/replica/guards.c", "        keep_commit_index(replica, message);\n",
          "        (void)keep_commit_index;\n")],
        options=("--wild",),
    ),
    "lost-log": Mutant(
        "a node goes on whose log is shorter than what it acknowledged",
        ["lost storage is refused"],
        [("coordinator/replica/raft_io.c", "    if (last_index < replica->mark.index) {",
          "    if (last_index == 0) {")],
        options=("--staged", "lost-storage", "--without", "node-wiped,put-back"),
    ),
    "copy-let-in": Mutant(
        "a node whose directory was put back from an older copy is let in",
        ["lost storage is refused", "election safety"],
        [("coordinator/replica/rollback.c", "    return 2 * whole > voters;\n",
          "    return 2 * whole > voters + 2 * NODE_MAX;\n")],
        options=("--staged", "lost-storage", "--without", "node-wiped,log-lost"),
    ),
    "marks-forgotten": Mutant(
        "what a node remembers of the others doesn't outlive its process",
        ["lost storage is refused", "election safety"],
        [("coordinator/replica/rollback.c", "        if (peer != NULL) { /* else",
          "        if (peer != NULL && peer->up) { /* else")],
        options=("--staged", "lost-storage", "--without", "node-wiped,log-lost"),
    ),
    "empty-disk": Mutant(
        "an empty disk under an old name is let in by those who have just started, and stays",
        ["lost storage is refused"],
        [("coordinator/replica/machine.c", "    replica_note_storage(entry->replica, command);\n", ""),
         ("coordinator/replica/machine.c", "    if (command->kind == COMMAND_NODES) {\n", "    if (false) {\n"),
         ("coordinator/replica/machine.c", "size_bytes));\n        replica_check_own_storage(replica);\n",
          "size_bytes));\n")],
        options=("--staged", "lost-storage", "--without", "log-lost,put-back"),
    ),
    "room-of-others": Mutant(
        "a leader that was elected where a majority has no room for its log ends (libraft 0.22.1)",
        ["ended by a signal"],
        [("coordinator/replica/replica.c", "    raft_set_capacity_threshold(raft, 0);\n", "")],
        options=("--staged", "full-disks"),
    ),
}
