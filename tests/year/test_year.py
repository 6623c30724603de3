"""The events of an ordinary year. Each test starts from a fresh shop, and each event is a row of the table."""

import contextlib
import dataclasses
import subprocess
import time

import name_servers
import noctua
import pytest
import released
import whole_shop
import yaml
from processes import wait_until
from score import Score
from whole_shop import EAST, WEST

# The goals that an event is known to miss, in some runs or in all.
KNOWN_MISSES = {}
NGINX_RETRY_S = 12  # by default, nginx leaves a server alone for 10 s after a refused connection
MEND_S = 90  # how long a team needs to notice a fault and to mend it


@pytest.fixture
def open_shop(tmp_path, record_property):
    """Returns a context manager that yields a shop and its score, and judges the score's rows at its end."""
    @contextlib.contextmanager
    def open_shop(**options):
        with contextlib.ExitStack() as stack:
            assert not whole_shop.missing_programs(), "run deploy/bootstrap/install test year"
            try:
                stack.enter_context(name_servers.own_network())
            except name_servers.NoNamespace as reason:
                pytest.skip(str(reason))
            shop = stack.enter_context(whole_shop.running(tmp_path, **options))
            score = Score(shop)
            yield shop, score
        for row in score.rows:
            record_property("row", dataclasses.asdict(row))
        misses = {row.event: row.misses() for row in score.rows if row.misses()}
        assert {event: goals for event, goals in misses.items() if goals - KNOWN_MISSES.get(event, set())} == {}
        if misses:
            pytest.xfail(f"known misses: {misses}")

    return open_shop


@contextlib.contextmanager
def outage(row, home=None):
    """The block brings a fault and mends it. Without Noctua, customers would wait until home answers again."""
    begun = time.time()
    yield
    if home:
        wait_until(home.is_healthy, 120, "home has recovered")
    row.own_cost_s = row.lasted_s = time.time() - begun


def succeeds(shop, command):
    """A person whose command fails waits a little, and types it again. The failure counts as a miss."""
    for attempt in range(3):
        time.sleep(20 * (attempt > 0))
        if shop.type(command).returncode == 0:
            return True
    return False


def wait_for_autovacuum(region):
    busy = "select 1 from pg_stat_progress_vacuum where relid = 'pgbench_accounts'::regclass"
    primary = region.primary()
    wait_until(lambda: primary.ask(busy), 200, f"autovacuum works in {region.name}")


def switch_over(shop, to):
    return succeeds(shop, f"switchover shop --to {to} --reason drill --wait")


@pytest.mark.in_ci
def test_a_drill(open_shop):
    """The drill leaves home just when autovacuum has begun."""
    with open_shop() as (shop, score):
        wait_for_autovacuum(shop.east)
        for name, region in (("drill, there", shop.west), ("drill, back", shop.east)):
            with score.event(name, is_planned=True, ends_in=region):
                if succeeds(shop, f"ready shop --to {region.name}"):
                    switch_over(shop, region.name)


def make_a_replica_of_home(shop):
    """Follows "The way back" in docs/topics/databases.md."""
    def find_run(has_state):
        return wait_until(lambda: next(filter(has_state, shop.group.ask("runs")["runs"]), None), 200, "the runbook")

    def is_at_rest(run, step):
        return run["number"] == number and (run["ended_at"] or run["waits"] and run["step"] == step)

    shop.type("run shop region-is-back")
    number = find_run(lambda run: run["runbook"] == "region-is-back" and run["waits"])["number"]
    shop.type(f"runs approve {number}")
    if find_run(lambda run: is_at_rest(run, 3))["waits"]:
        shop.typed += shop.east.rebuild(shop.type(f"runs {number} --output").stdout)
        shop.type(f"runs retry {number}")
    is_done = find_run(lambda run: run["number"] == number and run["ended_at"])["phase"] == "done"
    time.sleep(30)
    return is_done


def test_the_death_of_home(open_shop):
    with open_shop() as (shop, score):
        with score.event("home dies", is_planned=False) as row:
            shop.group.nodes["n1"].kill()
            shop.east.lose_power()
            shop.world.region(EAST, "hang")
            with outage(row):
                time.sleep(2 * MEND_S)
        assert score.rows[0].wakes > 0, "pages reach the pager"
        with score.event("home returns after the power loss", is_planned=False):
            shop.east.start()
            shop.world.region(EAST, "up")
            shop.group.nodes["n1"].start()
            time.sleep(MEND_S)
        with score.event("the way back", is_planned=True, ends_in=shop.east):
            if make_a_replica_of_home(shop) and succeeds(shop, f"ready shop --to {EAST}") and switch_over(shop, EAST):
                succeeds(shop, "capacity shop --standby")


def test_routine_work(open_shop):
    with open_shop(noctuad=released.noctuad()) as (shop, score):
        with score.event("upgrade from the last release", is_planned=True):
            for node in shop.group.nodes.values():
                succeeds(shop, f"nodes prepare-stop {node.name}")
                node.terminate()
                node.program = noctua.NOCTUAD
                node.start()
            shop.group.wait_for_level()
        with score.event("try of the standby", is_planned=True, ends_in=shop.east):
            succeeds(shop, "capacity shop --try --wait")
        assert [entry["after"] for entry in shop.world.ledger()
                if entry["kind"] == "scale" and entry["region"] == WEST][-2:] == [4, 2], "raised, and lowered again"
        with score.event("rolling deployment", is_planned=True):
            for region in (shop.west, shop.east):
                region.deploy(pause_s=NGINX_RETRY_S)
        with score.event("reboot of each node", is_planned=True):
            for node in shop.group.nodes.values():
                node.terminate()
                time.sleep(40)
                node.start()
                wait_until(node.is_ready, 60, f"{node.name} is back")


def test_a_bad_deployment_at_home(open_shop):
    with open_shop() as (shop, score), score.event("bad deployment at home", is_planned=False) as row:
        with outage(row, shop.east):
            shop.east.deploy(is_broken=True)
            time.sleep(MEND_S)
            shop.east.deploy()


def test_a_bad_deployment_in_both_regions(open_shop):
    with open_shop() as (shop, score), score.event("bad deployment in both regions", is_planned=False) as row:
        shop.west.deploy(is_broken=True)
        with outage(row, shop.east):
            shop.east.deploy(is_broken=True)
            time.sleep(MEND_S)
            shop.east.deploy()
        shop.west.deploy()


def test_an_expired_certificate(open_shop):
    with open_shop() as (shop, score), score.event("expired certificate on the health URL", is_planned=False):
        shop.east.renew_certificate(*noctua.at_offset("-91d"))
        time.sleep(MEND_S)
        shop.east.renew_certificate()


def test_a_shared_dependency(open_shop):
    with open_shop() as (shop, score), score.event("shared dependency fails", is_planned=False) as row, outage(row):
        (shop.directory / "payments").touch()
        time.sleep(MEND_S)
        (shop.directory / "payments").unlink()


def advice_for_default_confirm(shop):
    """Returns the warnings that the program `patroni` gives to `ready`."""
    environment = {"PATH": "/usr/bin", "NOCTUA_KEYS": "role warnings", "NOCTUA_CONFIRM_MS": "30000"}
    return subprocess.run([shop.directory / "programs" / "patroni", "status", EAST], env=environment, text=True,
                          capture_output=True, check=True, timeout=60).stdout


def wait_for_renewal_of_lock(leader):
    def count_renewals():
        return leader.machine.text().count("the leader with the lock")

    before = count_renewals()
    wait_until(lambda: count_renewals() > before, 30, "Patroni renews its lock")


def test_a_failover_of_patroni_inside_home(open_shop):
    """The leader dies at the worst moment, with a fresh lock. PgBouncer retries every 15 s. Its second retry then comes
    just before the promotion, so users wait for its third."""
    confirm = yaml.safe_load(whole_shop.spec_of_the_guide())["services"]["shop"]["policy"]["confirm"]
    with open_shop() as (shop, score):
        wait_until(lambda: f"with PgBouncer to {confirm}" in advice_for_default_confirm(shop), 60,
                   "the program advises the guide's `confirm`")
        with score.event("Patroni fails over inside home", is_planned=False) as row:
            leader = shop.east.primary()
            wait_for_renewal_of_lock(leader)
            with outage(row, shop.east):
                leader.machine.kill()
                wait_until(lambda: not shop.east.is_healthy(), 20, "home has lost its database")
            time.sleep(30)
            leader.start()
        assert row.lasted_s > 40, "the worst case was played"
        paged = {page["payload"]["class"] for page in shop.pager.bodies("/v2/enqueue") if "payload" in page}
        assert row.moves == 0 and "suspect" in paged and "moving" not in paged, "no move has begun"
