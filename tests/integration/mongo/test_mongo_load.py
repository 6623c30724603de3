"""Moves of a replica set whose members are far apart, while an application writes all the time."""

import time

import mongod
import noctua
import pytest
from load import Load
from test_mongo_move import EAST, FIVE, WEST, knows_all, region_of_primary, section, wins_election

THREE = noctua.REGIONS
VERSIONS = ["world-4.4", mongod.VERSIONS[-1]]


def adopt_far(group, replica_set, more):
    """In mode `advise`: the servers and the load share the processor with the checks."""
    group.wait_for_level()
    group.apply_spec(mode="advise", extra=section(replica_set, more))
    noctua.wait_until(lambda: knows_all(group, len(replica_set.members)), 60, "the set is known")
    group.adopt()
    group.wait_for_health()


def term_of(replica_set):
    return noctua.wait_until(replica_set.primary, 30, "a primary").command("replSetGetStatus")["term"]


@pytest.mark.real
@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.slow
def test_voters_refuse_a_stale_candidate(tmp_path, version):
    """The test world's set must be as hard to promote in as a real one. A candidate wins only in a pause of the
    writes, and a busy machine makes such pauses now and then."""
    with mongod.running(tmp_path / "set", version, THREE, priorities=[1, 1, 1], far=True) as replica_set:
        def candidate():
            primary = noctua.wait_until(replica_set.primary, 30, "a primary")
            return next(member for member in replica_set.members if member is not primary)

        with Load(replica_set.uri) as load:
            def loses():
                load.wait_for_more()
                return not wins_election(candidate())

            noctua.wait_until(lambda: loses() and loses() and loses(), 60, "three elections in a row are lost")
        noctua.wait_until(lambda: wins_election(candidate()), 30, "the candidate wins when nobody writes")


@pytest.mark.parametrize("version, steer", [
    ("world-4.4", "config"), ("world-3.6", "primary"),
    pytest.param(mongod.VERSIONS[-1], "config", marks=pytest.mark.real)])
@pytest.mark.slow
def test_a_switchover_loses_no_write(bare_group, tmp_path, version, steer):
    """There and back, with one election each. The second member of each region has the higher priority: if the
    first one were promoted, the second one would take over later, and roll `w: 1` writes back."""
    priorities = [1] * 5 if steer == "primary" else [3, 3, 1, 2, 1]
    with mongod.running(tmp_path / "set", version, FIVE, election_ms=10000, priorities=priorities,
                        far=True) as replica_set:
        adopt_far(bare_group, replica_set, f"      steer: {steer}\n")
        with Load(replica_set.uri) as load:
            for to in (WEST, EAST):
                load.wait_for_more()
                noctua.wait_until(lambda: bare_group.ctl("plan", "nocturnal", "--to", to, check=False).returncode == 0,
                                  30, "the gates are open")
                term = term_of(replica_set)
                bare_group.ctl("switchover", "nocturnal", "--to", to, "--yes", "--wait", "45", timeout=60)
                assert bare_group.wait_for_end()["result"] == "done"
                assert region_of_primary(replica_set) == to and term_of(replica_set) == term + 1
                assert steer == "primary" or to == EAST or replica_set.primary() is replica_set.members[3]
            load.wait_for_more()
            assert load.lost(concern=None) == []
            assert load.rates()[-1] >= 200  # a busy machine may not keep that rate all the time
            print(f"{load.rate()} writes a second; longest gap {load.longest_gap()[0]:.1f} s")


@pytest.mark.slow
def test_the_set_elects_by_itself_when_the_candidate_dies(bare_group, tmp_path):
    """The old primary has stepped down, and the other members are frozen. Nobody thaws them: the leader is gone."""
    with mongod.running(tmp_path / "set", "world-4.4", THREE, priorities=[1, 1, 1], far=True) as replica_set:
        adopt_far(bare_group, replica_set, "      steer: primary\n")
        old, candidate, _ = replica_set.members
        for other in (0, 2):  # the candidate's election lasts long enough to interrupt it
            replica_set.delay(1, other, 1000)
        bare_group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
        noctua.wait_until(lambda: old.command("replSetGetStatus")["myState"] == 2, 30, "the primary steps down")
        candidate.kill()
        for node in bare_group.nodes.values():
            node.stop()
        noctua.wait_until(lambda: replica_set.primary([candidate]), 8, "the set has a primary")
        for node in bare_group.nodes.values():
            node.resume()


@pytest.mark.slow
def test_a_lagging_member_does_not_stop_the_writes(bare_group, tmp_path):
    """The primary steps down only for a member that can catch up before the set would elect by itself."""
    with mongod.running(tmp_path / "set", "world-4.4", THREE, priorities=[1, 1, 1], far=True) as replica_set:
        adopt_far(bare_group, replica_set, "      steer: primary\n      max_lag: 1m\n")
        with Load(replica_set.uri) as load:
            term = term_of(replica_set)
            replica_set.members[1].lag(True)
            noctua.wait_until(lambda: any(m["lag_ms"] > 4000 for m in bare_group.detail()["mongo"]["members"]), 30,
                              "the member lags")
            bare_group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
            noctua.wait_until(lambda: "behind the primary" in bare_group.ctl("status", "nocturnal").stdout, 30,
                              "status says why the move waits")
            since = time.monotonic()
            load.wait_for_more()
            assert term_of(replica_set) == term and load.acknowledged(since=since)
            replica_set.members[1].lag(False)
            assert bare_group.wait_for_end(60)["result"] == "done"
            assert load.lost(concern=None) == []


@pytest.mark.slow
def test_only_a_failover_deposes_a_primary_that_refuses_to_step_down(bare_group, tmp_path):
    """An election against a working primary rolls its last `w: 1` writes back."""
    with mongod.running(tmp_path / "set", "world-4.4", THREE, priorities=[1, 1, 1], far=True) as replica_set:
        adopt_far(bare_group, replica_set, "      steer: primary\n")
        replica_set.members[0].do(denied="replSetStepDown")
        bare_group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
        noctua.wait_until(lambda: "give Noctua's user the role" in bare_group.ctl("status", "nocturnal").stdout, 30,
                          "status says why the move waits")
        assert region_of_primary(replica_set) == EAST
        bare_group.ctl("cancel", "nocturnal", "--reason", "test")
        bare_group.wait_for_end(60)
        bare_group.ctl("failover", "nocturnal", "--to", WEST, "--yes", "--wait", "45", timeout=60)
        assert region_of_primary(replica_set) == WEST


@pytest.mark.slow
def test_no_takeover_by_priority_follows_a_failed_step_down(bare_group, tmp_path):
    """`prefer` has raised the candidate's priority, so after one election timeout MongoDB would elect it against the
    working primary. Nobody writes here, because the candidate then wins every such election. The denied command stands
    for any failed step-down; a role that really lacks the privilege can't freeze a member either."""
    with mongod.running(tmp_path / "set", "world-4.4", THREE, election_ms=5000, priorities=[2, 1, 1],
                        far=True) as replica_set:
        adopt_far(bare_group, replica_set, "")
        term = term_of(replica_set)
        replica_set.members[0].do(denied="replSetStepDown")
        bare_group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
        noctua.wait_until(lambda: "give Noctua's user the role" in bare_group.ctl("status", "nocturnal").stdout, 30,
                          "status says why the move waits")
        time.sleep(7)  # past the takeover, and before the next step-down thaws the candidate
        assert region_of_primary(replica_set) == EAST and term_of(replica_set) == term
        replica_set.members[0].do(denied="")
        assert bare_group.wait_for_end(60)["result"] == "done"
        assert region_of_primary(replica_set) == WEST
