"""Which variant of the demo the environment asks for. `run` describes the variables."""

from typing import NamedTuple

# The value that turns each variable on. Other values are ignored: a shell may use these names for something else.
SWITCHES = {"DNS": "real", "MODE": "observe", "CONTROL_PLANE": "dead", "REAL": "1", "KEEP": "1", "DB": "postgres"}
SICK_PERCENTS = range(25, 91)
IGNORED_WHEN_SICK = ("MODE", "CONTROL_PLANE", "REAL")
CONFLICTS = [
    ("DNS", "CONTROL_PLANE", "that control plane is Route 53's, and the real name servers don't use Route 53"),
    ("DNS", "SICK", "the service that fails some of its requests is simulated"),
    ("MODE", "CONTROL_PLANE", "the latch acts only in a move"),
    *(("DB", other, "the demo of PostgreSQL has no variants") for other in ("SICK", "DNS", "MODE",
                                                                          "CONTROL_PLANE", "REAL")),
]


class Variant(NamedTuple):
    mode: str
    real_dns: bool
    real_servers: bool
    control_plane_dies: bool
    sick_percent: int  # 0: the region dies
    postgres: bool
    keep: bool
    notes: list  # a sentence for each variable that is ignored


def choose(environment):
    """Raises ValueError with a message for the user."""
    given = {name: environment[name] for name in (*SWITCHES, "SICK") if environment.get(name)}
    notes = []
    if "SICK" in given:
        if not given["SICK"].isdecimal() or int(given["SICK"]) not in SICK_PERCENTS:
            raise ValueError(f"SICK can't be {given['SICK']!r}. It is a percentage from {SICK_PERCENTS[0]} to "
                             f"{SICK_PERCENTS[-1]}, as in SICK=40.")
        notes += [f"{name}={given.pop(name)} is ignored, because SICK is set."
                  for name in IGNORED_WHEN_SICK if name in given]
    if given.get("MODE", "auto") not in ("auto", "observe"):
        raise ValueError(f"MODE can't be {given['MODE']!r}. Write MODE=observe, or leave MODE unset.")
    chosen = {name: value for name, value in given.items() if name == "SICK" or value == SWITCHES[name]}
    notes += [f"{name}={value} is ignored. The demo knows only {name}={SWITCHES[name]}."
              for name, value in given.items() if name not in chosen and value not in ("0", "auto")]
    for one, other, why in CONFLICTS:
        if one in chosen and other in chosen:
            raise ValueError(f"{one}={chosen[one]} and {other}={chosen[other]} don't go together: {why}. "
                             "Leave one of them out.")
    return Variant(mode=chosen.get("MODE", "auto"), real_dns="DNS" in chosen, real_servers="REAL" in chosen,
                   control_plane_dies="CONTROL_PLANE" in chosen, sick_percent=int(chosen.get("SICK", 0)),
                   postgres="DB" in chosen, keep="KEEP" in chosen, notes=notes)
