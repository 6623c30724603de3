"""Real nodes move a service whose database noctua-rds promotes, in a simulation of RDS."""

import concurrent.futures
import contextlib
import shlex
import subprocess
import types

import manual
import noctua
import postgres
import pytest
import yaml
from conftest import running_group, serve
from rds_world import Rds

pytestmark = pytest.mark.slow

EAST, WEST = noctua.REGIONS[:2]
PAGE = [yaml.safe_load(example) for example in manual.examples(manual.read("topics/rds.md"), "yaml")]
GLOBAL = {key: PAGE[0]["services"]["shop"][key] for key in ("databases", "before_switch", "runbooks")}
REPLICA = PAGE[1]


def lines_for(example):
    """The page's lines, with the simulation's names, a lease, and quicker readings."""
    text = yaml.safe_dump(example, width=200).replace("interval: 15s", "interval: 2s")
    text = text.replace("=reports-west", f"=reports-{WEST}").replace("=reports ", f"=reports-{EAST} ")
    return "      lease: 2s\n" + "".join(f"    {line}\n" for line in text.splitlines())


@contextlib.contextmanager
def shop(tmp_path, world, receiver, rds, example=GLOBAL):
    def install(group):
        script = group.directory / "bin" / "rds"
        script.parent.mkdir(mode=0o755)
        variables = {**rds.environment, "PATH": str(noctua.RDS.parent)}
        exports = "".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items())
        script.write_text((noctua.ROOT / "deploy/rds/rds").read_text().replace("exec ", exports + "exec "))
        script.chmod(0o755)
        for node in group.nodes.values():
            node.write_config(more=f"programs: {script.parent}\nalarm: {{url: {receiver.url}/hook}}")

    with rds, running_group(tmp_path / "group", world, install) as group:
        group.wait_for_level()
        serve(group, extra=lines_for(example))
        wait_until_ready(group)
        yield group


def wait_until_ready(group):
    noctua.wait_until(lambda: group.ctl("ready", "nocturnal", check=False).returncode == 0, 60, "a move would work")


def switch_over(group, to):
    noctua.wait_until(lambda: group.ctl("switchover", "nocturnal", "--to", to, "--yes", check=False).returncode == 0,
                      60, f"the switchover to {to} begins")


def wait_until_served(group, rds, region, database="orders"):
    def is_served():
        has_lease = any(node.says_ok(f"/services/nocturnal/regions/{region}/lease") for node in group.nodes.values())
        return group.world.dig() == [noctua.ADDRESSES[region]] and has_lease and not group.execution()["open"]

    noctua.wait_until(is_served, 120, f"users are served in {region}")
    assert rds.writable(database) == [region]


def started(rds):
    return [(change.action, change.region) for change in rds.changes() if change.outcome in ("ok", "lost")]


def test_a_drill_there_and_back(tmp_path, world, receiver):
    rds = Rds()
    with shop(tmp_path, world, receiver, rds) as group:
        assert not group.warnings("database set-up")
        rds.fault("DescribeGlobalClusters", "AccessDenied", 1000)
        noctua.wait_until(lambda: "allow rds:DescribeGlobalClusters" in " ".join(
            group.ctl("ready", "nocturnal", check=False).stdout.split()), 60, "`ready` names the permission")
        with rds.lock:
            rds.faults.clear()
        for region in (WEST, EAST):
            switch_over(group, region)
            wait_until_served(group, rds, region)
        assert started(rds) == [("SwitchoverGlobalCluster", EAST), ("SwitchoverGlobalCluster", WEST)]
        assert not rds.allowed_loss()


def test_a_drill_of_ordinary_length_wakes_nobody(tmp_path, world, receiver):
    rds = Rds(switchover_s=70)
    with shop(tmp_path, world, receiver, rds) as group:
        switch_over(group, WEST)
        wait_until_served(group, rds, WEST)
        assert not [page for page in receiver.bodies("/hook") if page["urgency"] == "now"]


def test_a_failover_while_homes_aws_hangs_and_the_way_back(tmp_path, world, receiver):
    rds = Rds(state_stays=True)
    with shop(tmp_path, world, receiver, rds) as group:
        rds.kill(EAST)
        world.region(EAST, "hang")
        group.nodes["n1"].kill()
        wait_until_served(group, rds, WEST)
        assert started(rds) == [("FailoverGlobalCluster", WEST)]
        assert group.ask("history")["moves"][0]["lost_ms"] >= rds.metric_delay_s * 1000
        rds.revive(EAST)
        world.region(EAST, "up")
        group.revive()
        switch_over(group, EAST)
        wait_until_served(group, rds, EAST)


def test_a_refused_switchover_is_undone(tmp_path, world, receiver):
    rds = Rds()
    with shop(tmp_path, world, receiver, rds) as group:
        rds.fault("Switchover.*", "InvalidDBClusterStateFault", 100)
        switch_over(group, WEST)
        noctua.wait_until(lambda: any("InvalidDBClusterStateFault" in page["summary"]
                                      for page in receiver.bodies("/hook")), 90, "a page gives AWS's reason")
        wait_until_served(group, rds, EAST)
        assert not started(rds) and not rds.allowed_loss()
        rds.faults.clear()
        switch_over(group, WEST)
        assert "MOVE UNDONE" not in group.ctl("status", "nocturnal", check=False).stdout


def test_ready_fails_for_a_typo_in_the_promotion(tmp_path, world, receiver):
    with shop(tmp_path, world, receiver, Rds()) as group:
        serve(group, extra=lines_for(GLOBAL).replace("promote --global-cluster orders", "promote --global-cluster x"))
        said = group.ctl("ready", "nocturnal", check=False)
        assert said.returncode == 3 and "no `rds status` has the same options" in " ".join(said.stdout.split())


def test_a_reply_is_lost_while_the_leader_dies(tmp_path, world, receiver):
    rds = Rds(switchover_s=8)
    with shop(tmp_path, world, receiver, rds) as group:
        rds.fault("Switchover.*", "lost")
        switch_over(group, WEST)
        leader = group.leader()
        noctua.wait_until(rds.changes, 30, "AWS has the request")
        leader.kill()
        group.wait_for_leader(besides=[leader.name])
        leader.start()
        wait_until_served(group, rds, WEST)
        assert len(rds.changes()) == 1


def test_a_cancel_does_not_stop_aws_and_a_page_says_so(tmp_path, world, receiver):
    rds = Rds(switchover_s=8)
    with shop(tmp_path, world, receiver, rds) as group:
        switch_over(group, WEST)
        noctua.wait_until(rds.changes, 30, "AWS has the request")
        group.ctl("cancel", "nocturnal", "--reason", "a test")
        noctua.wait_until(lambda: any(page["alarm"] == "move_stopped" and "before_switch is unknown" in page["summary"]
                                      for page in receiver.bodies("/hook")), 60, "a page says that nobody knows")
        noctua.wait_until(lambda: rds.writable("orders") == [WEST], 60, "AWS has ended")
        switch_over(group, WEST)
        wait_until_served(group, rds, WEST)
        assert len(rds.changes()) == 1


def lose_home(group, rds):
    rds.kill(EAST)
    group.world.region(EAST, "refuse")
    group.nodes["n1"].kill()


def test_an_upgrade_of_aurora_postgresql_blocks_only_a_switchover(tmp_path, world, receiver):
    rds = Rds()
    rds.versions[WEST] = "16.8"
    with shop(tmp_path, world, receiver, rds) as group:
        refused = group.ctl("switchover", "nocturnal", "--yes", check=False)
        assert refused.returncode == 3 and "it runs 16.8" in " ".join((refused.stdout + refused.stderr).split())
        lose_home(group, rds)
        wait_until_served(group, rds, WEST)
        assert started(rds) == [("FailoverGlobalCluster", WEST)]


def test_a_secondary_that_is_down_without_its_writer_is_promoted(tmp_path, world, receiver):
    rds = Rds(engine="docdb", version="5.0.0", metric="GlobalClusterReplicationLag")
    with shop(tmp_path, world, receiver, rds) as group:
        rds.instance_statuses[WEST] = ["rebooting"] * 2
        world.region(WEST, "refuse")
        lose_home(group, rds)
        noctua.wait_until(lambda: rds.writable("orders") == [WEST], 90, "the secondary is promoted")
        assert world.dig() == [noctua.ADDRESSES[EAST]]
        rds.instance_statuses.clear()
        world.region(WEST, "up")
        wait_until_served(group, rds, WEST)


def test_a_replica_moves_only_by_a_failover(tmp_path, world, receiver):
    rds = Rds()
    with shop(tmp_path, world, receiver, rds, REPLICA) as group:
        refused = group.ctl("switchover", "nocturnal", "--yes", check=False)
        assert refused.returncode == 3 and "only a failover can promote reports" in " ".join(
            (refused.stdout + refused.stderr).split()), refused
        rds.kill(EAST)
        world.region(EAST, "refuse")
        wait_until_served(group, rds, WEST, "reports")
        assert started(rds) == [("PromoteReadReplica", WEST)]


class RealRds(Rds):
    """The operations act on two PostgreSQL servers. In a failover, nothing stops the old primary, so a
    switchover that used that call would lose rows."""

    def __init__(self, directory):
        super().__init__(switchover_s=1)
        self.directory, self.servers = directory, {}
        # A server ends with the thread that started it, and an operation's thread is short-lived.
        self.starter = concurrent.futures.ThreadPoolExecutor(1)
        self.ports = dict(zip(self.regions, noctua.free_ports(2)))

    def run(self, name, *arguments):
        subprocess.run([*postgres.as_machine(), f"{postgres.BINARIES}/{name}", *arguments], check=True,
                       capture_output=True, timeout=120)

    def ask(self, region, statement):
        return postgres.query(self.ports[region], statement)

    def start_server(self, region, *settings):
        options = [word for setting in ("dynamic_shared_memory_type=sysv", "wal_keep_size=1GB", *settings)
                   for word in ("-c", setting)]
        self.servers[region] = noctua.Process(region, [
            *postgres.as_machine(), f"{postgres.BINARIES}/postgres", "-D", self.directory / region, "-p",
            self.ports[region], "-k", "", *options], self.directory / f"{region}.log")
        self.starter.submit(self.servers[region].start).result()
        noctua.wait_until(lambda: self.ask(region, "select 1"), 60, f"{region} answers")

    def __enter__(self):
        self.run("initdb", "-N", "-U", "postgres", self.directory / EAST)
        self.start_server(EAST)
        self.ask(EAST, "create table rows (id bigint)")
        self.run("pg_basebackup", "-N", "-c", "fast", "-d", self.address(EAST), "-D", self.directory / WEST)
        self.follow(WEST, EAST)
        return super().__enter__()

    def __exit__(self, *_):
        super().__exit__()
        for server in self.servers.values():
            server.kill()
        self.starter.shutdown()

    def address(self, region):
        return f"host=127.0.0.1 port={self.ports[region]} user=postgres"

    def stop_writes(self, region):
        """A fast shutdown sends all WAL to the standby."""
        self.ask(region, "copy (select 1) to program 'kill -INT 1'")
        noctua.wait_until(lambda: not self.servers[region].running(), 60, f"{region} has stopped")

    def start_writes(self, region):
        assert self.ask(region, "select pg_promote()") == [True]

    def follow(self, region, writer):
        (self.directory / region / "standby.signal").touch()
        self.start_server(region, f"primary_conninfo={self.address(writer)}")
        noctua.wait_until(lambda: self.ask(writer, "select state from pg_stat_replication") == ["streaming"], 60,
                          f"{region} follows")


@pytest.mark.real
def test_six_switchovers_of_real_postgresql_lose_no_row(own_network, tmp_path, world, receiver):
    if why := postgres.why_unavailable():
        pytest.skip(why)
    rds = RealRds(tmp_path)
    with shop(tmp_path, world, receiver, rds) as group:
        with postgres.Writers(list(rds.ports.values())) as writers:
            for region in (WEST, EAST) * 3:
                switch_over(group, region)
                wait_until_served(group, rds, region)
                writers.wait_for_more()
        assert not writers.lost_in(types.SimpleNamespace(rows=lambda: set(rds.ask(EAST, "select id from rows"))))
        assert len(rds.changes()) == 6 and not rds.allowed_loss()
