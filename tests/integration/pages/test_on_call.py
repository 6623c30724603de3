"""What the person on call types, and is told in time. tests/unit/explain/test_announcements.c has each page."""

import shutil
import subprocess

import noctua
import pytest
from conftest import serve
from test_screen import on_terminal

EAST, WEST, _ = noctua.REGIONS


def test_the_pager_can_be_tested(paged_group, receiver):
    group = paged_group
    assert group.ctl("alarm", "test", "--for", "2h", check=False).returncode == 2
    rows = group.ask("alarm", "test", "--for", "5s", nodes=["n2"])["receivers"]
    assert sorted((row["node"], row["result"]) for row in rows) == [(name, "reached") for name in group.nodes]
    for name in group.nodes:
        noctua.wait_until(lambda name=name: receiver.actions("/hook", f"test/test/{name}")[-1] == "resolve", 20,
                          f"{name} resolves its alarm")
    receiver.statuses.append(403)
    refused = group.ctl("alarm", "test", "n1", check=False)
    assert refused.returncode == 3 and "denies access (status 403)" in refused.stdout


@pytest.mark.slow
def test_a_veto_is_pasted_and_ended_on_a_terminal(bare_group, world):
    group = serve(bare_group)
    assert "set `alarm.pagerduty`" in group.warnings("pages")[0]
    assert "no receiver" in group.ctl("alarm", "test", check=False).stdout
    assert "character 0x1b" in group.ctl("veto", "nocturnal", "--reason", "\x1b[1mINC-1", check=False).stderr
    assert group.ask("veto", "nocturnal\r", "--reason", "\ufeffINC-1\r\nfreeze\r")["reason"] == "INC-1\nfreeze"
    world.region(f"{EAST}/http", "status:404")
    noctua.wait_until(lambda: "at once" in str(group.ask("status")["held_moves"]), 20, "only the veto holds the move")
    status, said = on_terminal(group, "unveto", "nocturnal", types="no")  # a question would get this answer
    assert status == 0 and "Type" not in said, said
    assert f"to {WEST}" in said and "unless it is over by then: noctuactl pause nocturnal" in " ".join(said.split())
    group.wait_for_active(WEST)


@pytest.mark.slow
def test_the_end_of_a_hold_says_which_move_follows_and_how_to_stop_it(bare_group, world):
    group = serve(bare_group, confirm="1m")
    group.ctl("veto", "nocturnal", "--reason", "INC-1")
    group.ctl("pause", "nocturnal", "--for", "1h", "--reason", "INC-1")
    world.region(EAST, "refuse")
    noctua.wait_until(lambda: group.events("suspect"), 20, "the region is suspected")
    assert "nocturnal is still held until " in group.ctl("unveto", "nocturnal", "--yes").stdout
    follows = f"nocturnal moves to {WEST} as soon as the outage is confirmed. To stop it: noctuactl veto nocturnal"
    assert follows in group.ctl("resume", "nocturnal", "--yes").stdout
    group.ctl("maintenance", EAST, "--reason", "INC-1")
    assert follows in group.ctl("unmaintenance", EAST, "--yes").stdout


@pytest.mark.slow
def test_resume_offers_no_pause_against_a_move_that_skips_it(group, world):
    group.ctl("pause", "nocturnal", "--reason", "INC-1")
    fault = world.fault(kind="hang", operation="change", count=0)
    group.ctl("switchover", "nocturnal", "--to", WEST, "--skip", "paused", "--reason", "INC-1", "--yes")
    assert "noctuactl pause" not in group.ctl("resume", "nocturnal").stdout
    world.remove_fault(fault)
    group.wait_for_end()


@pytest.mark.slow
def test_an_outage_whose_beginning_no_node_saw_never_meets_its_rto(bare_group, world):
    group = serve(bare_group, extra="    objectives: {api: {rto: 1h}}\n")
    for node in group.nodes.values():
        node.kill()
    world.region(f"{EAST}/http", "refuse")
    group.revive()
    group.wait_for_active(WEST)
    noctua.wait_until(lambda: group.ask("report")["outages"][0]["ended_at"], 60, "the outage ends")
    assert group.ask("report")["services"][0]["objectives"][0]["result"] == "unknown"
    assert "may have begun earlier" in group.ctl("report").stdout


@pytest.mark.slow
def test_files_that_would_lock_somebody_out_or_let_somebody_in(bare_group, tmp_path):
    group = bare_group
    n1, n2, _ = group.nodes.values()
    group.wait_for_level()

    def wait_for_status(words, is_there=True):
        noctua.wait_until(lambda: (words in str(group.ask("status")["concerns"])) == is_there, 20, words)

    def refusal_to_stop(node):
        done = group.ctl("nodes", "prepare-stop", node.name, check=False)
        assert done.returncode == 3
        return done.stderr

    group.pki("issue", "user", "bob", "--role", "admin", "--days", "3", "--out", str(group.user("bob")))
    assert "expires within 3 days" in group.ctl("status", user="bob").stderr
    assert "expires" not in group.ctl("status").stderr
    pki = group.directory / "pki"
    subprocess.run(["openssl", "x509", "-in", pki / "ca.pem", "-signkey", pki / "ca.key", "-days", "2",
                    "-out", group.user("bob") / "ca.pem"], check=True)
    assert "your CA's certificate" in group.ctl("status", user="bob").stderr

    config = n2.config.read_text()
    n2.config.write_text(config + "alram: {}\n")
    newest, own = group.directory / "pki/crl.pem", n1.directory / "tls/crl.pem"
    older = shutil.copy(newest, tmp_path)
    group.pki("revoke", str(group.user("bob") / "user.pem"))
    shutil.copy(newest, own)
    noctua.wait_until(lambda: b" 1\n" in (n1.directory / "data/authorities").read_bytes(), 20, "n1 has the new list")
    shutil.copy(older, own)
    wait_for_status("older than the list in use")
    wait_for_status("n2 would not start again")
    assert "crl.pem is older" in refusal_to_stop(n1)
    assert "configuration file" in refusal_to_stop(n2)

    n2.config.write_text(config)
    n1.terminate()
    n1.start()
    wait_for_status("Revoked certificates may work again on n1")
    shutil.copy(newest, own)
    wait_for_status("Revoked", is_there=False)
    wait_for_status("would not start", is_there=False)
