"""The deliberate bugs in the group's log, disks and links."""

from edits import assigns, condition, drop_call, in_file, replace
from mutant import Mutant

GROUP_MUTANTS = {
    "commit-on-minority": Mutant(
        "an entry counts as committed on one node less than a majority",
        ["committed on a majority"],
        in_file("tests/sim/meson.build", "link_args: '-Wl,", "link_args: '-Wl,--wrap=configurationVoterCount,")
        + replace("of_io", "static struct replica *of_io(",
                  "unsigned __real_configurationVoterCount(const struct raft_configuration *c); "
                  "unsigned __wrap_configurationVoterCount(const struct raft_configuration *c); "
                  "unsigned __wrap_configurationVoterCount(const struct raft_configuration *c) { "
                  "const struct raft *raft = CONTAINER_OF(c, const struct raft, configuration); "
                  "unsigned count = __real_configurationVoterCount(c); "
                  "return raft->state == RAFT_LEADER && count > 2 ? count - 2 : count; } "
                  "static struct replica *of_io("),
    ),
    "stale-reads": Mutant(
        "a read, or a lease, without a round through the group",
        ["linearizability", "one holder of a lease (2)"],
        replace("replica_barrier", "TAILQ_INSERT_TAIL(&replica->waiting, reader, link);",
                "TAILQ_INSERT_TAIL(&replica->read, reader, link);"),
        options=("--staged", "handovers", "--with", "lease"),
    ),
    "barrier-skipped": Mutant(
        "a leader acts before it has applied all that was committed before it",
        ["acts after its barrier"],
        replace("begin_leadership", ".phase = LEADERSHIP_BARRIER,", ".phase = LEADERSHIP_PROPOSE,")
        + assigns("propose_leader", "replica->leadership.phase", "LEADERSHIP_APPLIED"),
    ),
    "no-vote-lent": Mutant(
        "a node that doesn't know yet that it has a vote casts none (libraft 0.22.1)",
        ["who has the newest log gets the vote"],
        assigns("receive", "lends",
                "message->type == RAFT_REQUEST_VOTE && own != NULL && own->role == RAFT_SPARE + 99"),
        options=("--wild",),
    ),
    "leads-unaudited": Mutant(
        "a new leader acts before it has compared its state with the others'",
        ["damage stays with its node (47)"],
        replace("replica_lead", "|| !replica->audit.has_passed ||", "||")
        + replace("is_auditing", "leadership.phase > LEADERSHIP_BARRIER;",
                  "leadership.phase == LEADERSHIP_ANNOUNCED;"),
        options=("--staged", "damaged-states"),
    ),
    "leader-is-right": Mutant(
        "the leader takes its own state for the majority's",
        ["damage stays with its node (47)"],
        replace("find_majority", "return digest;", "return replica->audit.question.digest;"),
        options=("--staged", "damaged-states"),
    ),
    "answers-unproven": Mutant(
        "a node shows a state from a snapshot without a checksum before the leader has confirmed it",
        ["damage stays with its node (47)"],
        replace("replica_trusts_state", "&& replica_known_leader(replica) == 0);", ");"),
        options=("--staged", "damaged-states"),
    ),
    "snapshot-forgets": Mutant(
        "a restored snapshot lacks when the last move ended",
        ["one state a command (19)"],
        replace("replica_restore_state", "replica->has_digest = false;",
                "replica->has_digest = false; replica->state->services[0].last_move_end_ms = 0;"),
        options=("--wild",),
    ),
    "snapshot-lowers-epoch": Mutant(
        "a restored snapshot lacks the last epoch, which is used again",
        ["epochs only rise (3)", "epochs are not used again (3)", "one state a command (19)"],
        replace("replica_restore_state", "replica->has_digest = false;",
                "replica->has_digest = false; struct service *service = &replica->state->services[0]; "
                "if (service->epoch > 1 && !execution_is_open(&service->execution)) { service->epoch--; "
                "service->execution.epoch--; }"),
        options=("--wild",),
    ),
    "digest-skips": Mutant(
        "what a snapshot forgets is in no digest either",
        ["one state a command (19)"],
        replace("replica_restore_state", "replica->has_digest = false;",
                "replica->has_digest = false; replica->state->services[0].last_move_end_ms = 0;")
        + replace("make_snapshot", "snapshot->state = (Noctua__State *)content;",
                  "snapshot->state = (Noctua__State *)content; for (size_t s = 0; "
                  "!check && s < snapshot->state->n_services; s++) { "
                  "snapshot->state->services[s]->last_move_end_ms = 0; }"),
        options=("--wild",),
    ),
    "old-entries": Mutant(
        "entries from before the log reach libraft 0.22.1",
        ["ended by a signal", "log matching"],
        drop_call("replica_deliver", "skip_compacted"),
        options=("--wild",),
    ),
    "change-misplaced": Mutant(
        "a change of the members comes behind another entry (libraft 0.22.1)",
        ["an applied change of the members counts"],
        assigns("replica_deliver", "more", "0 * sizeof(split_at_change(message, &rest))"),
        options=("--wild",),
    ),
    "second-change": Mutant(
        "a second change of the members comes before the first counts (libraft 0.22.1)",
        ["an applied change of the members counts"],
        replace("count_first_change", "first != 0 &&", "first == 77777777 &&"),
        options=("--wild",),
    ),
    "snapshot-beside-change": Mutant(
        "a snapshot is taken before a change of the members counts (libraft 0.22.1)",
        ["a snapshot has the members of its time"],
        replace("machine_snapshot", "if (change_index != 0 && change_index <= log_index)",
                "if (change_index != 0 && change_index <= log_index && log_index == 0)"),
        options=("--staged", "new-members"),
    ),
    "snapshot-after-early-change": Mutant(
        "a snapshot has the members of a change that counts ahead of the commit index (libraft 0.22.1)",
        ["a snapshot has the members of its time"],
        replace("machine_snapshot", "if (replica->raft.configuration_committed_index > log_index)",
                "if (replica->raft.configuration_committed_index > log_index && log_index == 0)"),
        options=("--staged", "snapshots"),
    ),
    "snapshot-term": Mutant(
        "a snapshot goes with another one's term (libraft 0.22.1)",
        ["log matching"],
        assigns("io_send", "corrected.install_snapshot.last_term", None),
        options=("--staged", "laggards"),
    ),
    "pre-vote-term": Mutant(
        "a candidate of an older term isn't told of the newer one (libraft 0.22.1)",
        ["who is refused hears of the newer term"],
        drop_call("io_send", "tell_term"),
        options=("--wild",),
    ),
    "vote-before-write": Mutant(
        "a vote leaves before it is stored",
        ["a vote is on the disk"],
        replace("io_send", "replica_after_safeguards(replica, &outgoing->waiter, begin_sending);",
                "begin_sending(replica, &outgoing->waiter);"),
    ),
    "snapshots-cross": Mutant(
        "a snapshot comes while one's own is written (libraft 0.22.1)",
        ["ended by a signal"],
        condition("replica_deliver", "hold_snapshot", "hold_snapshot != NULL"),
        options=("--staged", "laggards", "--without", "crash"),
    ),
    "commit-index-falls": Mutant(
        "the commit index is set back (libraft 0.22.1)",
        ["ended by a signal"],
        drop_call("replica_deliver", "keep_commit_index"),
        options=("--wild",),
    ),
    "lost-log": Mutant(
        "a node goes on whose log is shorter than what it acknowledged",
        ["lost storage is refused"],
        condition("check_loaded", "last_index", "last_index == 0"),
        options=("--staged", "lost-storage", "--without", "node-wiped,put-back"),
    ),
    "copy-let-in": Mutant(
        "a node whose directory was put back from an older copy is let in",
        ["lost storage is refused", "election safety"],
        replace("can_do_without", "return 2 * whole > voters;", "return 2 * whole > voters + 2 * NODE_MAX;"),
        options=("--staged", "lost-storage", "--without", "node-wiped,log-lost"),
    ),
    "marks-forgotten": Mutant(
        "what a node remembers of the others doesn't outlive its process",
        ["lost storage is refused", "election safety"],
        replace("replica_open_peer_marks", "if (peer != NULL)", "if (peer != NULL && peer->up)"),
        options=("--staged", "lost-storage", "--without", "node-wiped,log-lost"),
    ),
    "empty-disk": Mutant(
        "an empty disk under an old name is let in by those who have just started, and stays",
        ["lost storage is refused"],
        drop_call("note_command", "replica_note_storage")
        + condition("apply_command", "COMMAND_NODES", "false")
        + drop_call("replica_restore_state", "replica_check_own_storage"),
        options=("--staged", "lost-storage", "--without", "log-lost,put-back"),
    ),
    "room-of-others": Mutant(
        "a leader that was elected where a majority has no room for its log ends (libraft 0.22.1)",
        ["ended by a signal"],
        drop_call("configure_raft", "raft_set_capacity_threshold"),
        options=("--staged", "full-disks"),
    ),
}
