"""`noctuactl approve --from REGION`: one command for the failovers that wait because of one outage."""

import json

import noctua
import pytest
from test_evacuate import HOME, OTHER, names, services, spec

COMMAND = f"noctuactl approve --from {HOME}"


def waiting(group):
    return [row["name"] for region in group.ask("status")["approvals"] for row in region["services"]]


def wait_until_moved(group, moved):
    noctua.wait_until(lambda: [s["name"] for s in services(group) if s["active"] == OTHER] == moved, 60,
                      f"{moved} have moved")


@pytest.mark.slow
def test_gates_and_rights_stay(bare_group, world):
    """s00 is paused, s01 is rejected, and wanda may only act on s04."""
    group = bare_group
    text = spec(world, 5, dns=False).replace("confirm: 10s", "confirm: 1s")
    text = text.replace("    home:", "    mode: advise\n    home:")
    group.apply_spec(text.replace("  s04:\n", "  s04:\n    owner: web\n"))
    for name in names(5):
        group.adopt(name)
        group.wait_for_health(name=name)
    group.pki("issue", "user", "wanda", "--role", "operator", "--owner", "web", "--out", str(group.user("wanda")))
    group.ctl("pause", "s00", "--reason", "a migration")
    world.region(f"{HOME}/http", "status:503")
    noctua.wait_until(lambda: waiting(group) == names(5)[1:], 60, "four services wait")
    group.ctl("reject", "s01", "--reason", "not this one")

    def approve(*words, code, **options):
        """An election can withdraw the proposals for a moment."""
        def done():
            ran = group.ctl("approve", "--from", HOME, *words, check=False, **options)
            return ran if ran.returncode == code else None

        return noctua.wait_until(done, 30, f"approve exits with {code}")

    noctua.wait_until(lambda: f"To approve: {COMMAND}\n" in group.ctl("status").stdout, 30, "status offers it")
    declined = approve(code=7, input="no\n")
    assert f"Type '{HOME}' to approve 3 failovers" in declined.stdout and ": s00, s01. See" in declined.stdout
    assert group.events("approved") == []

    some = approve(code=9, input=f"{HOME}\n", user="wanda")
    assert "to approve 1 failover:" in some.stdout and "not approved: s02, s03." in some.stderr
    assert "you may not approve them: s02, s03. For example, s02 belongs to nobody" in some.stdout
    wait_until_moved(group, ["s04"])

    noctua.wait_until(lambda: waiting(group) == ["s02", "s03"], 30, "two services wait")
    rest = json.loads(approve("--yes", "-o", "json", code=0).stdout)
    assert [(s["name"], s["result"]) for s in rest["services"]] == [("s02", "approved"), ("s03", "approved")]
    wait_until_moved(group, ["s02", "s03", "s04"])
    assert "No service waits" in approve(code=0).stdout
