"""The program `patroni` with clusters of several members, any of which Patroni may elect later."""

import signal
import subprocess

import postgres
import pytest
from noctua import wait_until
from postgres import EAST, WEST
from test_patroni import pair  # noqa: F401
from test_patroni_program import succeeds

# flake8: noqa: F811

pytestmark = [pytest.mark.real, pytest.mark.slow]

ORDERS = set(range(1, 101))


def wait_for_hindrance(pair, region, words):
    """Returns once a reading blocks switchovers for this cause. A failover must stay possible."""
    def is_reported():
        reading = pair.read(region)
        return words in reading.get("switchover_obstacle", "") and "obstacle" not in reading

    wait_until(is_reported, 60, f"a reading of {region} says '{words}'")


def fail_over_from_a_cut_off_cluster(pair):
    """Both of east's members get rows that west lacks. Returns the second member."""
    second = pair.add_member(pair.east)
    for link in (*pair.east.links, *second.links):
        link.kill()
    assert pair.east.ask("insert into rows select generate_series(1001, 21000)") == []
    wait_until(lambda: len(second.rows()) == 20000, 60, "the second member has the rows")
    succeeds(pair.run("promote", active=WEST, kind="failover"))
    assert pair.west.ask("insert into rows select generate_series(1, 100)") == []
    for link in (*pair.east.links, *second.links):
        link.start()
    succeeds(pair.run("stop", active=WEST))
    return second


def test_the_way_back_rewinds_every_member(pair):
    second = fail_over_from_a_cut_off_cluster(pair)
    said = succeeds(pair.run("follow", active=WEST))
    assert pair.east.rows() == second.rows() == ORDERS
    assert "copying" not in said, "a rewind is enough"
    assert pair.east.config()["standby_cluster"].keys() == {"host", "port", "primary_slot_name"}
    succeeds(pair.run("promote", active=EAST, kind="switchover"))
    primary, replica = sorted([pair.east, second], key=lambda member: not member.takes_writes())
    wait_until(lambda: replica.ask("select 1 from rows where id = -1"), 60, "the replica follows the new primary")
    primary.patroni.kill()
    wait_until(replica.takes_writes, postgres.START_S, "Patroni's own failover")
    assert replica.rows() == ORDERS


def test_a_diverged_member_blocks_a_switchover_until_it_is_copied_anew(pair):
    fail_over_from_a_cut_off_cluster(pair)
    members = [pair.east, *pair.east.others]
    wait_until(lambda: pair.read(EAST)["role"] == "standby", 60, "the stopped cluster has a leader")
    leader, stuck = sorted(members, key=lambda member: not member.leads())
    stuck.edit_file(lambda content: content["postgresql"].update(use_pg_rewind=False))
    leader.patch({"standby_cluster": {"host": "127.0.0.1", "port": pair.west.far_sql}})  # a way back by hand
    wait_until(lambda: leader.ask("select count(*) from rows") == [100], postgres.START_S, "the leader is rewound")

    wait_for_hindrance(pair, EAST, f"{stuck.member} has diverged")
    refused = pair.run("promote", active=EAST, kind="switchover")
    assert refused.returncode == 1 and f"{stuck.member} has diverged" in refused.stderr, refused
    assert pair.west.takes_writes() and "pause" not in pair.west.config()

    assert f"copying {stuck.member} anew" in succeeds(pair.run("follow", active=WEST))
    assert stuck.rows() == ORDERS
    wait_until(lambda: "switchover_obstacle" not in pair.read(EAST), 60, "the obstacle ends")


def test_a_member_that_cant_be_judged_blocks_only_a_switchover(pair):
    second = pair.add_member(pair.west)
    settings = pair.directory / "patroni.conf"
    complete = settings.read_text()
    settings.write_text(complete.replace(f"{second.member} =", "# "))
    wait_for_hindrance(pair, WEST, f"patroni.conf lacks {second.member}")
    settings.write_text(complete)

    second.links[0].signal(signal.SIGSTOP)
    assert not {"obstacle", "switchover_obstacle"} & pair.read(WEST).keys(), "a slow answer is no evidence"
    second.links[0].kill()
    wait_for_hindrance(pair, WEST, f"{second.member} doesn't answer")
    for refused in pair.run("promote", active=WEST, kind="switchover"), pair.run("follow", active=EAST):
        assert refused.returncode == 1 and f"{second.member} doesn't answer" in refused.stderr, refused
    assert pair.east.takes_writes()
    wait_until(lambda: pair.east.ask("select active from pg_replication_slots") == [True], 60, "the leader follows")

    second.edit_file(lambda content: content["tags"].update(nofailover=True))
    wait_until(lambda: "switchover_obstacle" not in pair.read(WEST, "warnings switchover_obstacle"), 60,
               "a member that can't be elected doesn't count")
    succeeds(pair.run("promote", active=WEST, kind="switchover"))


def test_a_replica_that_doesnt_stream_blocks_a_switchover_away(pair):
    second = pair.add_member(pair.east)
    pair.east.edit_file(lambda content: content["postgresql"]["pg_hba"].pop())
    wait_until(lambda: pair.east.ask("select count(*) from pg_hba_file_rules") == [1], 60, "replication is refused")
    assert pair.east.ask("select pg_terminate_backend(pid) from pg_stat_replication "
                         f"where application_name = '{second.member}'") == [True]
    wait_for_hindrance(pair, EAST, f"{second.member} doesn't stream")
    assert f"{second.member} doesn't stream" in pair.run("promote", active=WEST, kind="switchover").stderr
    assert pair.east.takes_writes()


def start_follow_that_waits_for_a_member(pair):
    pair.add_member(pair.west).links[0].kill()
    follow = subprocess.Popen([pair.programs / "patroni", "follow"], env={"NOCTUA_TO": EAST, "PATH": "/usr/bin"},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    wait_until(lambda: "archive_cleanup_command" in pair.west.config()["standby_cluster"], 60, "`follow` waits")
    return follow


@pytest.mark.parametrize("is_ended", [True, False], ids=["ended", "left-running"])
def test_a_follow_that_meets_a_failover_doesnt_undo_it(pair, is_ended):
    with start_follow_that_waits_for_a_member(pair) as follow:
        if is_ended:  # as Noctua does with an open run, after the move
            follow.send_signal(signal.SIGSTOP)
        succeeds(pair.run("promote", active=WEST, kind="failover"))
        if is_ended:
            follow.terminate()
            follow.send_signal(signal.SIGCONT)
        said = follow.communicate(timeout=postgres.START_S)[0]
    assert follow.returncode == 1, said
    assert "standby_cluster" not in pair.west.config() and "standby_cluster" in pair.east.config(), said
    assert pair.west.takes_writes() and not pair.east.takes_writes()


def test_a_follow_that_fails_for_a_member_restores_the_delay(pair):
    pair.west.patch({"standby_cluster": {"recovery_min_apply_delay": "1h"}})
    with start_follow_that_waits_for_a_member(pair) as follow:
        assert "doesn't answer" in follow.communicate(timeout=postgres.START_S)[0]
    wait_until(lambda: pair.west.config()["standby_cluster"]["recovery_min_apply_delay"] == "1h", 30, "the delay")


def test_a_misspelt_member_is_named_and_not_copied_anew(pair):
    second = pair.add_member(pair.west)
    settings = pair.directory / "patroni.conf"
    settings.write_text(settings.read_text().replace(f"{second.member} =", "typo ="))
    wait_for_hindrance(pair, WEST, f"patroni.conf lacks {second.member}")
    done = pair.run("follow", active=EAST)
    assert f"patroni.conf lacks {second.member}" in done.stderr and "copying" not in done.stdout, done
