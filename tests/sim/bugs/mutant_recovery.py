"""The deliberate bugs in `noctuad recover`, `noctuad restore`, and the adoption that follows."""

from mutant import CORE, Mutant

RECOVER = CORE + "apply/recover.c"
LOSS = ("--loss",)
RIVALS = ("--rivals",)

RECOVERY_MUTANTS = {
    "recovery-same-epochs": Mutant(
        "a recovery doesn't raise the epochs",
        ["epochs only rise (3)", "epochs are not used again (3)"],
        [(RECOVER, "        service->epoch = epoch_after_recovery(service->epoch, c, a->command->wall_ms);\n", "")],
        options=LOSS,
    ),
    "recovery-same-group": Mutant(
        "a recovery doesn't raise the incarnation",
        ["a node of the lost group ends"],
        [(RECOVER, "    state->incarnation = c->incarnation;\n", "")],
        options=LOSS,
    ),
    "recovery-not-halted": Mutant(
        "automation goes on after a recovery",
        ["a recovery halts automation"],
        [(RECOVER, "    state->halted = true; /* the copy may lack a veto */\n", ""),
         (RECOVER, "    recovery->is_halting = true;\n", "")],
        options=LOSS,
    ),
    "recovery-drops-vetoes": Mutant(
        "a recovery forgets the overrides that the copy knows",
        ["none ends early (8)"],
        [(RECOVER, "    keep_only_node(a);\n",
          "    keep_only_node(a);\n    memset(state->overrides, 0, sizeof state->overrides);\n"
          "    state->override_count = 0;\n")],
        options=LOSS,
    ),
    "recovery-stays-adopted": Mutant(
        "a recovery trusts the copy's active regions, and its endpoints name them at once",
        ["endpoints say what is committed (20)"],
        [(RECOVER, "    if (s->adopted) {\n        remember_service(state, s);\n    }\n", ""),
         (RECOVER, "    s->adopted = false;\n    s->released = false;\n    s->active = NONE_INDEX;\n", "")],
        options=LOSS + ("--with", "lease"),
    ),
    "recovery-skips-log": Mutant(
        "`recover` reads the survivor's snapshot, but not the entries behind it",
        ["a recovery keeps what the copy knows"],
        [("coordinator/replica/recovery.c", "    held.state = held.state != NULL ? held.state : replica_copy_state(",
          "    held.state = replica->state->incarnation == 0 && held.state != NULL "
          "? held.state : replica_copy_state(")],
        options=LOSS,
    ),
    "old-lease-not-awaited": Mutant(
        "the adoption after a recovery doesn't wait for the lost group's lease",
        ["one holder of a lease (2)"],
        [(CORE + "lease.c", "state->recovery.index != 0 || s->successor", "s->successor")],
        options=LOSS + ("--with", "lease"),
    ),
    "adoption-ignores-dns": Mutant(
        "`adopt --all` takes the region that the copy remembers, wherever DNS points",
        ["an adoption follows the users"],
        [("coordinator/explain/judge/adoption.c", "        regions = fitting != 0 ? fitting : regions;\n",
          "        (void)fitting;\n")],
        options=LOSS,
    ),
    "adoption-guesses": Mutant(
        "`adopt --all` takes the region that the copy remembers if it can't read DNS",
        ["an adoption follows the users"],
        [("coordinator/explain/judge/adoption.c", "!is_shown || (awaits && is_open)",
          "!is_shown && is_open && false")],
        options=LOSS,
    ),
    "epochs-from-the-copy": Mutant(
        "a second restore of one backup gives the same epochs",
        ["epochs only rise (3)", "epochs are not used again (3)"],
        [(RECOVER, "epoch_after_recovery(service->epoch, c, a->command->wall_ms)", "service->epoch + RECOVER_EPOCHS")],
        options=RIVALS,
    ),
    "successor-unnoticed": Mutant(
        "the leader reads a newer group's fence, and goes on",
        ["one holder of a lease (2)"],
        [(CORE + "verdict/policy.c", "        propose_superseded(&r, s);\n", "        (void)propose_superseded;\n")],
        options=RIVALS,
    ),
    "taken-back-at-once": Mutant(
        "taking a service back doesn't wait for the other group's lease",
        ["one holder of a lease (2)"],
        [(CORE + "lease.c", " || s->successor != 0;", ";")],
        options=RIVALS,
    ),
    "strangers-not-asked": Mutant(
        "nodes of different groups exchange no claims",
        ["one group is left"],
        [("coordinator/replica/watch.c", "    replica_ask_strangers(replica);\n", "")],
        options=RIVALS,
    ),
}
