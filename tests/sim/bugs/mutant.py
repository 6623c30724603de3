"""What tests/sim/mutants knows of a deliberate bug."""

from pathlib import Path
from typing import NamedTuple

CORE = "coordinator/core/"
# A mutant's known night has no fault, but serves clearly fewer requests than without the bug.
SERVES_LESS = "served"
WORLDS = Path(__file__).with_name("worlds")


class Mutant(NamedTuple):
    what: str
    about: list  # the invariants that it breaks, as the judges name them
    edits: list  # each is a file, the old text and the new text
    small_limits: bool = False  # tables that are soon full (core/limits.h)
    options: tuple = ()  # worlds in which it shows more often


def known_worlds():
    """By a mutant's name: the seed and the seconds of a world that shows it."""
    rows = (line.split() for line in WORLDS.read_text().splitlines()[1:])
    return {name: (int(seed), int(seconds)) for name, seed, seconds in rows}


def remember_world(name, world):
    heading = WORLDS.read_text().partition("\n")[0]
    rows = sorted((known_worlds() | {name: world}).items())
    WORLDS.write_text(heading + "\n" + "".join(f"{name} {seed} {seconds}\n" for name, (seed, seconds) in rows))
