"""What tests/sim/mutants knows of a deliberate bug."""

from typing import NamedTuple

CORE = "coordinator/core/"
# A mutant's known night has no fault, but serves clearly fewer requests than without the bug.
SERVES_LESS = "served"


class Mutant(NamedTuple):
    what: str
    about: list  # the invariants that it breaks, as the judges name them
    edits: list  # each is a file, the old text and the new text
    world: tuple = None  # seed and seconds of one that is known to show it
    small_limits: bool = False  # tables that are soon full (core/limits.h)
    options: tuple = ()  # worlds in which it shows more often
