"""What tests/sim/mutants knows of a deliberate bug."""

from pathlib import Path
from typing import NamedTuple

# A mutant's night has no fault, but serves clearly fewer requests than without the bug.
SERVES_LESS = "served"
WORLDS = Path(__file__).with_name("worlds")


class Mutant(NamedTuple):
    what: str
    about: list  # the invariants that it breaks, as the judges name them
    edits: list  # see edits.py
    small_limits: bool = False  # tables that are soon full (core/limits.h)
    options: tuple = ()  # worlds in which it shows more often


class World(NamedTuple):
    seed: int
    seconds: int
    salt: int = 0  # gives the same world another course

    def __str__(self):
        return f"seed {self.seed}" + (f", salt {self.salt}" if self.salt else "")


def known_worlds():
    """By a mutant's name: a world that shows it."""
    rows = (line.split() for line in WORLDS.read_text().splitlines()[1:])
    return {name: World(*map(int, numbers)) for name, *numbers in rows}


def remember_world(name, world):
    lines = [WORLDS.read_text().partition("\n")[0]]
    for known, (seed, seconds, salt) in sorted((known_worlds() | {name: world}).items()):
        lines.append(f"{known} {seed} {seconds}" + (f" {salt}" if salt else ""))
    WORLDS.write_text("\n".join(lines) + "\n")
