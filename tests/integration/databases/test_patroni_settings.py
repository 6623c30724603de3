"""The program `patroni` with settings and clients that hinder a move. It handles them, or refuses beforehand."""

import contextlib
import signal
import threading
import time

import postgres
import pytest
from noctua import wait_until
from postgres import EAST, WEST
from test_patroni import pair  # noqa: F401
from test_patroni_members import wait_for_hindrance
from test_patroni_program import succeeds

# flake8: noqa: F811

pytestmark = [pytest.mark.real, pytest.mark.slow]


def commits(member):
    """A commit that waits for a standby ignores statement_timeout, so it gets a thread."""
    results = []
    thread = threading.Thread(target=lambda: results.append(member.takes_writes()), daemon=True)
    thread.start()
    thread.join(20)
    return results == [True]


def set_and_restart(cluster, **parameters):
    cluster.patch({"postgresql": {"parameters": parameters}})
    wait_until(lambda: cluster.get("/patroni").get("pending_restart"), 60, "Patroni has the parameters")
    cluster.send("POST", "/restart", {})
    wait_until(cluster.is_followed, 60, "the standby streams again")


@contextlib.contextmanager
def change_feed(cluster, name):
    """A logical consumer that confirms only the changes that it has stored, as common drivers do."""
    from psycopg2.extras import LogicalReplicationConnection

    def consume():
        with contextlib.suppress(postgres.psycopg2.Error):
            while not is_over.is_set():
                if message := cursor.read_message():
                    cursor.send_feedback(write_lsn=message.data_start, flush_lsn=message.data_start - 1)
                else:
                    time.sleep(0.1)

    cluster.patch({"slots": {"changes": {"type": "logical", "database": "postgres", "plugin": "test_decoding"}}})
    wait_until(lambda: cluster.ask("select 1 from pg_replication_slots where confirmed_flush_lsn is not null"), 60,
               "the slot")
    connection = postgres.psycopg2.connect(host="127.0.0.1", port=cluster.sql, user="postgres", application_name=name,
                                           connection_factory=LogicalReplicationConnection)
    cursor, is_over = connection.cursor(), threading.Event()
    cursor.start_replication("changes", decode=True, status_interval=1)
    thread = threading.Thread(target=consume, daemon=True)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
        connection.close()


def assert_is_refused(pair, words):
    started = pair.east.ask("select pg_postmaster_start_time()")
    refused = pair.run("promote", active=WEST, kind="switchover")
    assert refused.returncode == 1 and words in refused.stderr, refused
    assert pair.east.takes_writes() and pair.east.ask("select pg_postmaster_start_time()") == started


def test_a_drill_doesnt_start_into_a_dead_end(pair):
    pair.east.patch({"pause": True})
    wait_for_hindrance(pair, EAST, "is paused")
    assert_is_refused(pair, "is paused")
    pair.east.patch({"pause": None})

    (pair.directory / "login").write_text("noctua:wrong")
    wait_for_hindrance(pair, EAST, "401")
    (pair.directory / "login").write_text("noctua:password")

    set_and_restart(pair.east, wal_level="logical")
    with change_feed(pair.east, "connector"):
        wait_for_hindrance(pair, EAST, "'connector' may read a logical slot")
        assert_is_refused(pair, "'connector' may read a logical slot")
        pair.use_sql_login()
        wait_for_hindrance(pair, EAST, "the logical slot changes")
        assert_is_refused(pair, "the logical slot changes")
    wait_until(lambda: "switchover_obstacle" not in pair.read(EAST), 60, "a slot without a consumer is no obstacle")
    succeeds(pair.run("promote", active=WEST, kind="switchover"))


def test_users_can_write_although_the_shutdown_hangs(pair):
    """Without sql_login, this consumer's name passes for that of a physical client."""
    set_and_restart(pair.east, wal_level="logical")
    with postgres.Writers([pair.east.sql, pair.west.sql], count=1, statement=postgres.AS_GO) as writers:
        with change_feed(pair.east, "walreceiver"):
            began = time.time()
            said = succeeds(pair.run("promote", active=WEST, kind="switchover"))
            assert "hangs, probably for the consumer of a logical slot ('walreceiver')" in said
            writers.wait_for_more()
            assert writers.longest_pause(began) < 60
            assert "is shutting down" in pair.read(EAST)["obstacle"]
            succeeds(pair.run("promote", active=WEST, kind="switchover"))  # a node may repeat the step
        wait_until(lambda: "shutting down" not in pair.read(EAST).get("obstacle", ""), 60, "the shutdown ends")
        assert not pair.east.takes_writes()
        succeeds(pair.run("follow", active=WEST))
    assert not writers.lost_in(pair.west)
    wait_until(lambda: not writers.lost_in(pair.east), 60, "the old primary follows")


def test_a_hanging_archiver_is_named_and_survived(pair):
    pair.use_sql_login()
    set_and_restart(pair.east, archive_mode="on", archive_command="sleep 600")
    with postgres.Writers([pair.east.sql, pair.west.sql], count=1, statement=postgres.AS_GO) as writers:
        began = time.time()
        assert "hangs, probably for archive_command" in succeeds(pair.run("promote", active=WEST, kind="switchover"))
        writers.wait_for_more()
        assert writers.longest_pause(began) < 60
    assert not writers.lost_in(pair.west)


@pytest.mark.parametrize("setting", [
    {"synchronous_mode": True, "synchronous_mode_strict": True},
    {"postgresql": {"parameters": {"synchronous_standby_names": f'FIRST 1 ("{EAST}-db")'}}},
], ids=["strict", "names"])
def test_commits_dont_wait_for_the_dead_region(pair, setting):
    def settings():
        config = pair.west.config()
        return config.get("synchronous_mode"), config["postgresql"]["parameters"], "noctua_overrides" in config

    def is_synchronous():
        return pair.west.ask("select sync_state from pg_stat_replication") == ["sync"]

    pair.west.patch(setting)
    wait_until(lambda: pair.west.config().get("synchronous_mode") or len(settings()[1]) > 1, 60, "the setting")
    users = settings()
    assert not {"obstacle", "switchover_obstacle"} & pair.read(WEST).keys()
    for link in pair.east.links:
        link.kill()
    succeeds(pair.run("promote", active=WEST, kind="failover"))
    assert commits(pair.west)
    wait_until(lambda: "a move has turned" in str(pair.read(WEST, "warnings")), 60, "the warning")

    for link in pair.east.links:
        link.start()
    succeeds(pair.run("follow", active=WEST))
    assert commits(pair.west)
    if "postgresql" in setting or postgres.patroni_version() < (5,):  # from 5 on, strict mode accepts only members
        wait_until(lambda: settings() == users and is_synchronous(), 60, "the user's setting is in force")
    succeeds(pair.run("promote", active=EAST, kind="switchover"))
    wait_until(lambda: settings() == users, 60, "the standby cluster has the user's setting")


def test_strict_mode_stays_on_if_a_member_can_confirm(pair):
    pair.add_member(pair.west)
    pair.west.patch({"synchronous_mode": True, "synchronous_mode_strict": True})
    pair.east.kill()
    succeeds(pair.run("promote", active=WEST, kind="failover"))
    assert commits(pair.west) and pair.west.config()["synchronous_mode"] is True


@pytest.mark.parametrize("kind", ["switchover", "failover"])
@pytest.mark.parametrize("brake", ["delay", "pause"])
def test_a_replay_that_is_held_back_loses_nothing(pair, brake, kind):
    if brake == "delay":
        pair.west.patch({"standby_cluster": {"recovery_min_apply_delay": "1h"}})
        wait_until(lambda: pair.west.ask("show recovery_min_apply_delay") == ["1h"], 60, "the delay")
    else:
        pair.west.ask("select pg_wal_replay_pause()")
    assert pair.east.ask("insert into rows values (7)") == []
    position = pair.read(EAST)["position"]
    wait_until(lambda: pair.read(WEST)["position"] >= position, 60, "the lag counts only what a failover would lose")
    assert pair.west.rows() == set() and not {"obstacle", "switchover_obstacle"} & pair.read(WEST).keys()
    if kind == "failover":
        for link in pair.east.links:
            link.kill()
    succeeds(pair.run("promote", active=WEST, kind=kind))
    assert pair.west.takes_writes() and pair.west.rows() == {7}
    if (brake, kind) == ("delay", "switchover"):
        succeeds(pair.run("promote", active=EAST, kind="switchover"))
        succeeds(pair.run("follow", active=EAST))
        wait_until(lambda: pair.west.ask("show recovery_min_apply_delay") == ["1h"], 60, "the delay is back")


def test_a_refused_switchover_restores_the_delay(pair):
    pair.west.patch({"standby_cluster": {"recovery_min_apply_delay": "1h"}})
    pair.east.stall()
    assert pair.east.takes_writes()
    assert_is_refused(pair, f"{EAST} stays the primary")
    wait_until(lambda: pair.west.config()["standby_cluster"]["recovery_min_apply_delay"] == "1h", 60, "the delay")


def test_the_way_back_needs_neither_use_pg_rewind_nor_use_slots(pair):
    pair.east.patch({"postgresql": {"use_pg_rewind": False}})
    pair.west.patch({"postgresql": {"use_slots": False}})
    for link in pair.east.links:
        link.kill()
    assert pair.east.ask("insert into rows values (7)") == []
    succeeds(pair.run("promote", active=WEST, kind="failover"))
    assert pair.west.ask("insert into rows values (8)") == []
    for link in pair.east.links:
        link.start()
    succeeds(pair.run("follow", active=WEST))
    assert pair.east.rows() == {8}
    wait_until(lambda: pair.east.config()["postgresql"]["use_pg_rewind"] is False, 60, "the user's setting")
    succeeds(pair.run("promote", active=EAST, kind="switchover"))
    assert pair.east.ask("insert into rows values (9)") == []
    wait_until(lambda: pair.west.rows() == {8, 9}, 60, "the standby follows")
    assert pair.east.ask("select slot_name from pg_replication_slots") == [], "an unread slot would fill the disk"


def test_a_standby_that_doesnt_stream_or_cant_be_promoted(pair):
    pair.west.patch({"standby_cluster": {"host": None, "port": None, "restore_command": "false"}})
    wait_for_hindrance(pair, WEST, "fed only by restore_command")
    succeeds(pair.run("follow", active=EAST))
    wait_until(lambda: "switchover_obstacle" not in pair.read(WEST), 60, "the obstacle ends")

    watchdog = {"mode": "required", "device": str(pair.directory / "no-watchdog")}
    pair.west.edit_file(lambda content: content.update(watchdog=watchdog))
    wait_until(lambda: "watchdog" in pair.read(WEST).get("obstacle", ""), 60, "the obstacle")
    assert_is_refused(pair, "watchdog")
    assert "watchdog" in pair.run("promote", active=WEST, kind="failover").stderr and pair.east.takes_writes()


def test_a_slow_store_is_an_obstacle_only_once_patroni_has_lost_it(pair):
    wait_until(lambda: "obstacle" not in pair.read(WEST), 60, "the standby has a leader")
    pair.east.kill()
    pair.west.store.signal(signal.SIGSTOP)
    assert "obstacle" not in pair.read(WEST)
    pair.west.store.kill()
    wait_until(lambda: pair.west.get("/patroni").get("cluster_unlocked"), postgres.START_S, "Patroni notices")
    for _ in range(10):  # requests that wait for the store would use up the threads of Patroni's API
        assert "obstacle" in pair.read(WEST)


def test_a_members_own_file_cant_undo_the_hold(pair):
    pair.east.edit_file(lambda content: content["postgresql"]["parameters"].update(superuser_reserved_connections=3))
    succeeds(pair.run("promote", active=WEST, kind="switchover"))
    assert pair.west.takes_writes() and not pair.east.takes_writes()


def test_a_standby_cluster_may_have_its_own_name(pair):
    """Before version 5, Patroni ignores the key, and the members' names must still count."""
    for name, old, new in ("drill", pair.east, pair.west), ("home", pair.west, pair.east):
        new.patch({"standby_cluster": {"application_name": name}})
        listed = [name if postgres.patroni_version() >= (5,) else new.member]
        wait_until(lambda: old.ask("select application_name from pg_stat_replication") == listed, 60, "the name")
        wait_until(lambda: pair.read(old.region)["followers"] == [new.region], 60, "the follower is recognised")
        succeeds(pair.run("promote", active=new.region, kind="switchover"))
    wait_until(lambda: pair.west.config().get("standby_cluster", {}).get("application_name") == "drill", 60, "its name")


def test_parameters_for_the_primarys_role_cant_undo_the_hold(pair):
    """Before version 5, Patroni ignores the section."""
    own = {"superuser_reserved_connections": 3, "shared_preload_libraries": "", "wal_sender_timeout": "70s",
           "default_transaction_read_only": "off", "max_slot_wal_keep_size": "1GB"}
    pair.east.patch({"postgresql": {"parameters_primary": own}})
    wait_until(lambda: pair.read(EAST, "warnings")["warnings"] == [], 60, "the bound of the slots is seen")
    succeeds(pair.run("promote", active=WEST, kind="switchover"))
    assert pair.west.takes_writes() and not pair.east.takes_writes()
    wait_until(lambda: pair.east.config()["postgresql"]["parameters_primary"] == own, 60, "the user's parameters")
