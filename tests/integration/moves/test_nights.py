"""Bad nights, in which a move could leave users worse off than they are. Each is judged by what the users get
(tests/support/users.py). `cooldown` and `max_moves` have their defaults, so no later move mends a wrong one."""

import contextlib
import json
import re
import shlex
import time

import latch
import mongod
import noctua
import pytest
from conftest import WINDOW, WINDOW_S, running_group, running_world
from moving_set import Writer, knows_all, region_of_primary, steps
from name_servers import Key, Knot
from test_stages import APP, Store, stays
from users import ADDRESSES, Application, Users

pytestmark = pytest.mark.slow

EAST, WEST, EU = noctua.REGIONS
COPIES = 4
FAILING, SERVED = 40, 60  # percent of the requests in a region with errors
NEVER_DOWN = {"fall": 20}  # by a share of failures
ERRORS = {"errors": "15% in 12s", "fall": 10}
LEASE = {"lease": "1s"}


class Night:
    """A service whose parts a test adds, before `begin` applies its spec."""

    def __init__(self, group, application, store, receiver):
        self.group, self.world, self.store, self.receiver = group, group.world, store, receiver
        self.application, self.failing = application, application.percent
        self.users = Users(group, application)
        self.regions = [EAST, WEST]
        self.service = {"mode": "auto", "home": EAST, "checks": {}, "dns": {"zone": noctua.ZONE}}

    def check_of(self, urls, **more):
        return {"url": {region: urls[region] for region in self.regions},
                "interval": "200ms", "timeout": "1s", "fall": 3, "rise": 2, **more}

    def add_store(self):
        self.users.store = self.store
        self.service["before_switch"] = "prepare"
        self.service["runbooks"] = {"prepare": {"steps": [{"run": "store.sh copy"}, {"run": "store.sh promote"}]}}

    def add_copies(self, standby=1, **more):
        self.world.kubernetes(EAST, object=APP, create={"replicas": COPIES})
        self.world.kubernetes(WEST, object=APP, create={"replicas": standby})
        self.users.workload, self.users.needed_copies = APP, COPIES
        workload = {"cluster": "eks/nocturnal", "namespace": "nocturnal", "deployment": "app"}
        self.service["capacity"] = {"app": {"kubernetes": workload, "replicas": COPIES, "standby": standby, **more}}

    def hold_copies(self):
        self.world.kubernetes(WEST, object=APP, controller_ms=-1)

    def release_copies(self):
        self.world.kubernetes(WEST, object=APP, controller_ms=10)

    def apply(self, policy=(), check=()):
        self.service["targets"] = self.regions[1:]
        self.service["policy"] = {"confirm": "1s", **dict(policy)}
        self.service["checks"]["api"] = self.check_of(self.application.urls, **dict(check))
        values = {region: ADDRESSES[region] for region in self.regions}
        self.service["dns"]["records"] = {noctua.DOMAIN: {"type": "A", "values": values}}
        regions = {region: {} if region in self.regions else {"role": "witness"} for region in noctua.REGIONS}
        self.group.apply_spec(json.dumps({"version": 1, "regions": regions, "services": {"nocturnal": self.service}}))

    def begin(self, policy=(), check=()):
        """Returns when all users are served in the east."""
        self.apply(policy, check)
        if "mongo" in self.service:
            noctua.wait_until(lambda: knows_all(self.group, len(noctua.REGIONS)), 40, "the set is known")
        self.group.adopt()
        is_cold = self.service["checks"]["api"].get("standby") == "skip"
        self.group.wait_for_health(regions=[EAST] if is_cold else self.regions)
        self.users.leased_regions = self.regions if "lease" in self.service["policy"] else ()
        self.users.begin()
        self.users.wait_to_get(100, EAST, steady_s=0)

    def wait_for_copies_step(self):
        noctua.wait_until(lambda: steps(self.group.execution()).get("capacity", "waiting") != "waiting", 40,
                          "the move waits for its copies")

    def wait_for_page(self, alarm):
        def is_paged():
            return any((page["alarm"], page["action"]) == (alarm, "trigger") for page in self.receiver.bodies("/hook"))

        noctua.wait_until(is_paged, 30, f"the page `{alarm}`")

    def follow_advice(self, word, *options, seconds=20):
        """Runs the command of this concern, once it is more than a question."""
        def advice():
            commands = [c["command"] for c in self.group.ask("status", check=False)["concerns"] if c["word"] == word]
            return next((shlex.split(c) for c in commands if c and not c.startswith("noctuactl explain")), None)

        self.group.ctl(*noctua.wait_until(advice, seconds, f"advice about {word}")[1:], "--yes", *options)

    def assert_users_stay_with_errors(self):
        self.users.wait_to_get(SERVED, EAST)
        assert self.users.regions() == [EAST]


@pytest.fixture
def night(tmp_path, receiver):
    store = Store(tmp_path / "store")
    config = f"{store.config}\nalarm: {{url: {receiver.url}/hook}}"
    with Application() as application, \
            running_world(tmp_path / "world", "--region", EU, "--kubernetes", "--checkers-speed", "100") as world, \
            running_group(tmp_path / "group", world, inspect="1s", more=config) as group:
        group.wait_for_level()
        night = Night(group, application, store, receiver)
        try:
            yield night
        finally:
            night.users.end()
            store.release()


# --- the east has errors, so its users have something to lose


def test_errors_send_nobody_to_a_read_only_store(night):
    night.add_store()
    night.begin(check=ERRORS)
    night.store.fail("copy", "failover")
    night.failing[EAST] = FAILING
    night.store.wait_for("copy")
    night.group.wait_for_end()
    night.assert_users_stay_with_errors()
    assert night.store.writable() == [EAST]


def test_errors_send_nobody_to_a_fraction_of_the_copies(night):
    night.add_copies(ready_within="10s")
    night.begin(check=ERRORS)
    night.world.kubernetes(WEST, object=APP, quota=1)
    night.failing[EAST] = FAILING
    night.group.wait_for_end(epoch=2)
    night.assert_users_stay_with_errors()


def assert_errors_leave_the_lease_alone(night):
    """For a service whose records can't be changed."""
    night.failing[EAST] = FAILING
    noctua.wait_until(lambda: night.group.events("suspect"), 30, "a confirm window opens")
    night.wait_for_page("errors")
    night.assert_users_stay_with_errors()


def test_errors_take_no_lease_while_route_53_is_down(night):
    night.begin(LEASE, ERRORS)
    outage = night.world.fault(kind="dead")
    assert_errors_leave_the_lease_alone(night)
    night.world.release(outage)
    night.users.wait_to_get(100, WEST, steady_s=0)


def rows_of(document):
    return [(row["region"], row["row"]) for row in document["rule_rows"]]


def test_the_row_that_rules_the_standby_out_is_named(night):
    sentence = "A region that still answers keeps its lease and its database while DNS can't send its users"
    group = night.group
    night.begin(LEASE, ERRORS)
    night.world.fault(kind="dead")
    night.failing[EAST] = FAILING
    noctua.wait_until(lambda: group.events("blocked"), 60, "the history has the blocked move")
    blocked = next(event for event in group.ask("history", "nocturnal")["events"] if event["kind"] == "blocked")
    assert rows_of(blocked) == [(None, "no_dns")]
    assert rows_of(group.ask("status")["services"][0]) == [(WEST, "no_dns")]
    for command in (["status"], ["status", "nocturnal"], ["explain", "nocturnal"]):
        shown = " ".join(group.ctl(*command, check=False).stdout.split())
        assert f"no_dns holds for {WEST}: {sentence}" in shown, command


def test_the_row_that_holds_and_then_ends_a_move_is_named(night):
    group = night.group
    night.add_copies(ready_within="10s")
    night.begin(check=ERRORS)
    night.world.kubernetes(WEST, object=APP, quota=1)
    night.failing[EAST] = FAILING
    noctua.wait_until(lambda: rows_of(group.service()) == [(WEST, "awaits_all_copies")], 40, "the wait is named")
    group.wait_for_end(epoch=2)
    move = next(move for move in group.ask("history", "nocturnal")["moves"] if move["epoch"] == 2)
    assert rows_of(move) == [(WEST, "few_copies")]
    assert f"few_copies held for {WEST}: " in group.ctl("history", "nocturnal", "--epoch", 2).stdout


def test_errors_take_no_lease_while_the_primary_of_an_own_zone_is_down(own_network, night, tmp_path):
    key, primary_address, secondary_address = Key(), "127.0.0.2", "127.0.0.3"
    for node in night.group.nodes.values():
        key.write(node.directory / "secrets" / "noctua.key")
    night.service["dns"].update(zone=noctua.DOMAIN, server=primary_address, server_region=EU, key="file:noctua.key")
    night.users.name_server = f"{secondary_address}:53"
    with Knot(tmp_path / "primary", noctua.DOMAIN, address=primary_address, port=53, key=key,
              notify=[(secondary_address, 53)], records=[f"@ A {ADDRESSES[EAST]}"]) as primary, \
            Knot(tmp_path / "secondary", noctua.DOMAIN, address=secondary_address, port=53, key=key,
                 primary=(primary_address, 53)):
        night.begin(LEASE, ERRORS)
        primary.kill()
        assert_errors_leave_the_lease_alone(night)


def test_a_member_that_falls_behind_during_the_wait_for_copies_stops_no_writer(night, tmp_path):
    with mongod.running(tmp_path / "set", "world-4.4", noctua.REGIONS, priorities=[2, 1, 0]) as replica_set, \
            contextlib.ExitStack() as stack:
        night.add_copies()
        night.service["mongo"] = {"uri": replica_set.uri, "write_check": "nocturnal.noctua", "max_lag": "2s",
                                  "interval": "500ms", "timeout": "400ms", "fall": 20}
        night.begin(LEASE, ERRORS)
        writer = Writer(replica_set)
        stack.callback(writer.end)
        night.hold_copies()
        night.failing[EAST] = FAILING
        night.wait_for_copies_step()
        replica_set.members[1].lag(True)
        night.group.wait_for_end(epoch=2)
        night.release_copies()
        night.assert_users_stay_with_errors()
        writer.wait_for_more()
        assert region_of_primary(replica_set) == EAST


def test_the_advice_about_errors_stops_no_writer_before_the_copies_are_ready(night):
    """Without the key `errors`, a person must move the service. The alarm takes 120 failed probes."""
    night.add_copies()
    night.begin(LEASE, NEVER_DOWN)
    night.hold_copies()
    night.failing[EAST] = 70
    night.follow_advice("ERRORS", seconds=90)
    night.wait_for_copies_step()
    night.users.wait_to_get(30, EAST)
    night.release_copies()
    night.users.wait_to_get(100, WEST, steady_s=0)


# --- the east dies


def test_a_region_that_had_errors_is_left_although_the_copies_need_the_promoted_store(night):
    night.add_store()
    night.add_copies()
    night.begin(LEASE, ERRORS)
    night.hold_copies()
    night.failing[EAST] = FAILING
    night.wait_for_copies_step()
    night.failing[EAST] = 100
    noctua.wait_until(lambda: WEST in night.store.writable(), 90, "the store is promoted long before ready_within")
    night.release_copies()
    night.users.wait_to_get(100, WEST, steady_s=0)


def test_users_go_where_the_latch_leads_although_another_standby_is_better(night, tmp_path):
    night.regions.append(EU)
    latch.make_bucket(night.world)
    night.service["dns"]["latch"] = {WEST: latch.BUCKET}
    night.begin(check=ERRORS)
    latch.arm(night.world, latch.make_named_checks(night.world), secondary=EAST)
    latch.prepare(night.group, tmp_path)
    night.failing[WEST] = FAILING
    noctua.wait_until(lambda: night.group.votes(WEST).get("standing") == "sick", 30, "the west has errors")
    night.world.fault(kind="dead")
    night.failing[EAST] = 100
    night.users.wait_to_get(SERVED, WEST)


def test_users_come_home_from_a_cold_standby_that_never_answered(night):
    night.add_copies(standby=0, ready_within="10s")
    night.failing[WEST] = 100
    night.begin(check={"standby": "skip"})
    night.failing[EAST] = 100
    night.users.wait_to_get(0, WEST, steady_s=0)
    night.failing[EAST] = 0
    night.users.wait_to_get(100, EAST)


def test_a_recovered_region_serves_its_users_while_route_53_stays_down(night):
    night.begin(LEASE)
    night.world.fault(kind="dead")
    night.failing[EAST] = 100
    night.group.wait_for_active(WEST)
    night.failing[EAST] = 0
    night.users.wait_to_get(100, EAST)


@pytest.mark.parametrize("has_store", [False, True], ids=["lease", "lease and store"])
def test_a_check_that_needs_the_lease_does_not_keep_a_recovered_region_down(night, has_store):
    """With a store to promote, the failover takes the lease at once."""
    night.add_copies()
    if has_store:
        night.add_store()
    night.service["checks"]["writes"] = night.check_of(night.application.write_urls, standby="skip")
    night.begin(LEASE)
    night.hold_copies()
    night.failing[EAST] = 100
    night.wait_for_copies_step()
    if has_store:
        night.store.wait_for("promote")
    night.failing[WEST] = 100
    noctua.wait_until(lambda: night.group.votes(WEST).get("verdict") == "down", 20, "the west is voted down")
    night.failing[EAST] = 0
    night.users.wait_to_get(100, EAST)


def test_a_store_that_comes_back_writable_pages(night):
    """The runbook succeeds although it can't reach the old store, as a failover's runbook must."""
    night.add_store()
    night.begin()
    night.store.unreachable.touch()
    night.failing[EAST] = 100
    night.users.wait_to_get(100, WEST, steady_s=0)
    night.group.wait_for_end(epoch=2)
    night.store.unreachable.unlink()
    night.failing[EAST] = 0
    night.wait_for_page("store_writable")
    assert night.store.writable() == [EAST, WEST]
    night.follow_advice("STORE WRITABLE")
    noctua.wait_until(lambda: night.store.writable() == [WEST], 20, "only the west's store is writable")
    noctua.wait_until(lambda: "STORE WRITABLE" not in night.group.ctl("status", check=False).stdout, 20, "it is over")


def test_a_person_can_end_a_runbook_that_hangs_beside_a_region_that_answers(night):
    night.add_store()
    night.begin(LEASE, ERRORS)
    night.store.hold("copy")
    night.failing[EAST] = FAILING
    night.store.wait_for("copy")
    explained = night.group.ctl("explain", "nocturnal", check=False).stdout
    advice = re.search(r"if the runbook hangs.*gives the move up: noctuactl (.*)", explained)
    night.group.ctl(*shlex.split(advice[1]))
    night.assert_users_stay_with_errors()


def test_a_pause_gives_the_lease_back_to_a_region_whose_check_is_wrong(night):
    night.add_store()
    night.service["checks"]["wrong"] = night.check_of({**night.application.urls, EAST: night.application.urls[EU]})
    night.begin({"lease": "5s", "confirm": "5s"})
    night.failing[EU] = 100
    noctua.wait_until(lambda: steps(night.group.execution()).get("lease") == "intended", 40, "the lease runs out")
    paused = night.group.ctl("pause", "nocturnal", "--reason", "false alarm")
    assert "No region gets the lease until" in paused.stdout
    night.group.wait_for_end(epoch=2, seconds=10)
    night.users.wait_to_get(100, EAST, steady_s=6)


def test_a_runbook_after_the_move_may_restart_the_application(night):
    night.service["runbooks"] = {"restart": {"after": ["failover"], "steps": [{"run": "store.sh copy"}]}}
    night.begin({"confirm": WINDOW}, {**ERRORS, "fall": 15})
    night.store.hold("copy")
    night.failing[EAST] = FAILING
    night.store.wait_for("copy")
    night.failing[WEST] = 100
    noctua.wait_until(lambda: night.group.votes(WEST).get("verdict") == "down", 20, "the west is voted down")
    stays(lambda: night.group.execution()["to"] == WEST, WINDOW_S + 3)
    night.failing[WEST] = 0
    night.store.release()
    night.users.wait_to_get(100, WEST)


# --- a person moves the service


def test_a_drill_leaves_the_lease_with_the_users_while_route_53_is_down(night):
    """Nobody sees the warnings about a runbook's switchover."""
    night.service["runbooks"] = {"drill": {"steps": [{"switchover": WEST}]}}
    night.begin(LEASE)
    night.world.fault(kind="dead")
    plan = ("plan", "nocturnal", "--to", WEST)
    noctua.wait_until(lambda: "can't be changed" in night.group.ctl(*plan, check=False).stdout, 30, "the leader knows")
    night.group.ctl("run", "nocturnal", "drill", "--reason", "drill", "--yes", check=False)
    noctua.wait_until(lambda: night.group.execution()["epoch"] > 1, 20, "the switchover has begun")
    night.group.wait_for_end(seconds=20)
    night.users.wait_to_get(100, EAST)
    assert night.users.regions() == [EAST]


def test_a_person_can_fail_over_when_the_old_region_dies_and_its_copy_hangs(night):
    """Noctua can't tell this from a runbook that has stopped the old application."""
    night.add_store()
    night.begin()
    night.store.hold("copy")
    night.group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    night.store.wait_for("copy")
    night.failing[EAST] = 100
    command = f"noctuactl failover nocturnal --to {WEST}"
    noctua.wait_until(lambda: command in night.group.ctl("explain", "nocturnal", check=False).stdout, 20,
                      "it is advised")
    night.group.ctl(*command.split()[1:], "--reason", "dead", "--yes")
    night.store.release()
    night.users.wait_to_get(100, WEST)


def test_users_leave_a_region_that_dies_while_it_is_evacuated(night):
    """Only a switchover's runbook copies from the old region, so only that run fails."""
    night.add_store()
    night.begin()
    night.store.hold("copy")
    night.group.ctl("evacuate", EAST, "--reason", "the provider has warned", "--yes", "--wait", "1", check=False)
    night.store.wait_for("copy")
    night.store.fail("copy", "switchover")
    night.failing[EAST] = 100
    night.store.release()
    night.users.wait_to_get(100, WEST)


def test_a_runbook_may_restart_the_application_for_longer_than_confirm(night):
    night.add_store()
    night.begin({"confirm": WINDOW})
    night.store.hold("promote")
    night.group.ctl("switchover", "nocturnal", "--to", WEST, "--yes")
    night.store.wait_for("promote")
    night.failing[WEST] = 100
    noctua.wait_until(lambda: night.group.votes(WEST).get("verdict") == "down", 20, "the west is voted down")
    stays(lambda: night.store.writable() == [WEST], WINDOW_S + 2)
    night.failing[WEST] = 0
    night.store.release()
    night.users.wait_to_get(100, WEST)
    assert night.store.steps() == [f"copy {WEST}", f"promote {WEST}"]


# --- mode advise: a person types what the pages say


def newest_command(night):
    page = [page for page in night.receiver.bodies("/hook") if page["action"] == "trigger"][-1]
    return shlex.split(page["summary"].rpartition("noctuactl ")[2])


def test_the_newest_page_moves_the_users_although_the_set_has_elected_by_itself(night, tmp_path):
    """The alarm `primary_elsewhere` must not order a switchover out of a dead region."""
    for node in night.group.nodes.values():
        node.terminate()
        node.config.write_text(node.config.read_text().replace("alarm: {", "alarm: {primary_elsewhere_after: 3s, "))
    night.group.revive()
    with mongod.running(tmp_path / "set", "world-4.4", noctua.REGIONS, priorities=[2, 1, 0]) as replica_set:
        night.service["mode"] = "advise"
        night.service["mongo"] = {"uri": replica_set.uri, "interval": "500ms", "timeout": "400ms"}
        night.begin()
        night.failing[EAST] = 100
        night.wait_for_page("suspect")
        replica_set.members[0].kill()
        noctua.wait_until(lambda: night.group.detail()["mongo"]["primary_region"] == WEST, 40, "the west has elected")
        noctua.wait_until(lambda: night.group.ask("status", check=False)["approvals"], 30, "Noctua asks")
        time.sleep(4)  # the other page would be due
        noctua.wait_until(lambda: newest_command(night)[0] in ("approve", "failover"), 10, "the newest page helps")
        assert "primary_elsewhere" not in {page["alarm"] for page in night.receiver.bodies("/hook")}
        command = newest_command(night)
        night.group.ctl(*command, *(["--yes"] if command[0] == "failover" else []))
        night.users.wait_to_get(100, WEST)


def test_a_redirection_can_be_rejected_and_approved_with_the_others(night):
    night.regions.append(EU)
    night.service["mode"] = "advise"
    night.add_copies()
    night.world.kubernetes(EU, object=APP, create={"replicas": COPIES})
    night.begin()
    night.hold_copies()
    night.failing[EAST] = 100
    night.wait_for_page("approval_wanted")
    night.group.ctl("approve", "nocturnal", "--to", WEST)
    night.wait_for_copies_step()
    night.failing[WEST] = 100
    noctua.wait_until(lambda: night.group.service()["course"]["waits_for"] == "approval", 30, "Noctua asks again")
    outdated = night.group.ctl("approve", "nocturnal", "--to", EAST).stdout
    assert "does NOT move yet" in outdated and f"noctuactl approve nocturnal --to {EU}" in outdated
    listed = night.group.ctl("approve", "--from", EAST, input="no\n", check=False)
    assert listed.returncode == 7 and EU in listed.stdout, listed
    assert f"keeps waiting for {WEST}" in night.group.ctl("reject", "nocturnal", "--reason", "it is back soon").stdout
    assert night.group.ask("status", check=False)["approvals"] == []
    night.follow_advice("BLOCKED")
    night.users.wait_to_get(100, EU)
