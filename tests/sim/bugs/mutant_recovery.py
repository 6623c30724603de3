"""The deliberate bugs in `noctuad recover`, `noctuad restore`, and the adoption that follows."""

from edits import assigns, drop_call, replace
from mutant import Mutant

LOSS = ("--loss",)
RIVALS = ("--rivals",)

RECOVERY_MUTANTS = {
    "recovery-same-epochs": Mutant(
        "a recovery doesn't raise the epochs",
        ["epochs only rise (3)", "epochs are not used again (3)"],
        assigns("apply_recover", "service->epoch", None),
        options=LOSS,
    ),
    "recovery-same-group": Mutant(
        "a recovery doesn't raise the incarnation",
        ["a node of the lost group ends"],
        assigns("apply_recover", "state->incarnation", None),
        options=LOSS,
    ),
    "recovery-not-halted": Mutant(
        "automation goes on after a recovery",
        ["a recovery halts automation"],
        assigns("apply_recover", "state->halted", None)
        + assigns("record_recovery", "recovery->is_halting", None),
        options=LOSS,
    ),
    "recovery-drops-vetoes": Mutant(
        "a recovery forgets the overrides that the copy knows",
        ["none ends early (8)"],
        replace("apply_recover", "keep_only_node(a);",
                "keep_only_node(a); memset(state->overrides, 0, sizeof state->overrides); state->override_count = 0;"),
        options=LOSS,
    ),
    "recovery-stays-adopted": Mutant(
        "a recovery trusts the copy's active regions, and its endpoints name them at once",
        ["endpoints say what is committed (20)"],
        replace("let_go", "if (s->adopted) { remember_service(state, s); }", "")
        + replace("forget_present", "s->adopted = false; s->released = false; s->active = NONE_INDEX;", ""),
        options=LOSS + ("--with", "lease"),
    ),
    "recovery-skips-log": Mutant(
        "`recover` reads the survivor's snapshot, but not the entries behind it",
        ["a recovery keeps what the copy knows"],
        replace("describe_loaded", "held.state = held.state != NULL ? held.state : replica_copy_state(",
                "held.state = replica->state->incarnation == 0 && held.state != NULL ? held.state : "
                "replica_copy_state("),
        options=LOSS,
    ),
    "old-lease-not-awaited": Mutant(
        "the adoption after a recovery doesn't wait for the lost group's lease",
        ["one holder of a lease (2)"],
        replace("lease_must_run_out", "state->recovery.index != 0 || s->successor", "s->successor"),
        options=LOSS + ("--with", "lease"),
    ),
    "adoption-ignores-dns": Mutant(
        "`adopt --all` takes the region that the copy remembers, wherever DNS points",
        ["an adoption follows the users"],
        replace("choose_region", "regions = fitting != 0 ? fitting : regions;", "(void)fitting;"),
        options=LOSS,
    ),
    "adoption-guesses": Mutant(
        "`adopt --all` takes the region that the copy remembers if it can't read DNS",
        ["an adoption follows the users"],
        replace("find_doubt", "!is_shown || (awaits && is_open)", "!is_shown && is_open && false"),
        options=LOSS,
    ),
    "epochs-from-the-copy": Mutant(
        "a second restore of one backup gives the same epochs",
        ["epochs only rise (3)", "epochs are not used again (3)"],
        replace("apply_recover", "epoch_after_recovery(service->epoch, c, a->command->wall_ms)",
                "service->epoch + RECOVER_EPOCHS"),
        options=RIVALS,
    ),
    "successor-unnoticed": Mutant(
        "the leader reads a newer group's fence, and goes on",
        ["one holder of a lease (2)"],
        drop_call("policy_next", "propose_superseded"),
        options=RIVALS,
    ),
    "taken-back-at-once": Mutant(
        "taking a service back doesn't wait for the other group's lease",
        ["one holder of a lease (2)"],
        replace("lease_must_run_out", "|| s->successor != 0;", ";"),
        options=RIVALS,
    ),
    "strangers-not-asked": Mutant(
        "nodes of different groups exchange no claims",
        ["one group is left"],
        drop_call("replica_on_watch", "replica_ask_strangers"),
        options=RIVALS,
    ),
}
