"""A health check that is wrong: `spec apply` warns of it, and a working `public_url` keeps the users where they are."""

import concurrent.futures
import json
import socket

import noctua
import pytest
from conftest import running_group, running_world, serve
from sick_service import SickService

EAST, WEST, _ = noctua.REGIONS
WARNING = f"check api of nocturnal fails in its active region {EAST}"


@pytest.fixture(scope="module")
def group(tmp_path_factory):
    with running_world(tmp_path_factory.mktemp("wrong")) as world:
        with running_group(tmp_path_factory.mktemp("wrong") / "group", world) as group:
            group.wait_for_level()
            yield serve(group)


def apply(group, text, *options, **how):
    path = group.directory / "spec.yaml"
    path.write_text(text)
    done = group.ctl("spec", "apply", path, *options, **how)
    return " ".join((done.stdout + done.stderr).split())


def test_spec_apply_warns_of_a_new_check_that_fails(group):
    good = group.spec_text(mode="observe")
    wrong = good.replace("expect: 200", "expect: 204")
    assert "fails" not in apply(group, good)
    assert f"{WARNING} (status 200)" in apply(group, wrong, "--dry-run")
    assert WARNING in apply(group, wrong, "--dry-run", "-o", "json").partition('"findings"')[2].partition("]")[0]
    assert f"warning: {WARNING} (status 200)" in apply(group, wrong)
    assert "fails" not in apply(group, wrong + "# the check is unchanged\n")
    assert "fails" not in apply(group, good)


def test_the_warning_has_a_line_of_its_own(group, tmp_path):
    """The line before it may end with a command, which people copy."""
    (tmp_path / "spec.yaml").write_text(group.spec_text(mode="observe").replace("expect: 200", "expect: 205"))
    assert f"\nwarning: {WARNING}" in group.ctl("spec", "apply", tmp_path / "spec.yaml").stdout


def test_only_the_active_region_is_tried(group):
    closed = f"http://127.0.0.1:{noctua.free_ports(1)[0]}/"
    assert "fails" not in apply(group, group.spec_text(urls={WEST: closed}), "--dry-run")
    assert f"{WARNING} (refused)" in apply(group, group.spec_text(urls={EAST: closed}), "--dry-run")


@pytest.mark.slow
def test_two_specs_with_a_check_that_hangs_both_get_the_warning(group, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as hanging, concurrent.futures.ThreadPoolExecutor() as pool:
        text = group.spec_text(mode="observe", urls={EAST: f"http://127.0.0.1:{hanging.getsockname()[1]}/"})
        (tmp_path / "spec.yaml").write_text(text.replace("timeout: 150ms", "timeout: 10s"))
        runs = [pool.submit(group.ctl, "spec", "apply", tmp_path / "spec.yaml", "--dry-run") for _ in range(2)]
        for run in runs:
            assert f"{WARNING} (no answer within 3s)" in run.result().stdout
        assert f"{WARNING} (no answer within 3s)" in group.ctl("spec", "apply", tmp_path / "spec.yaml").stdout


def test_a_person_who_may_not_apply_a_spec_cannot_make_a_node_send_requests(group, receiver):
    text = group.spec_text(urls={EAST: f"{receiver.url}/check"})
    group.pki("issue", "user", "carol", "--role", "operator", "--out", str(group.user("carol")))
    assert "was not applied" in apply(group, text, "--dry-run", user="carol")
    assert not receiver.got
    apply(group, text, "--dry-run")
    assert receiver.got


@pytest.mark.slow
def test_a_region_whose_url_works_keeps_its_lease_until_dns_can_be_changed(tmp_path, world, receiver):
    """DNS can't be changed, so a cut-over would only stop the writers."""
    def blocked_page():
        return next((page["summary"] for page in reversed(receiver.bodies("/hook")) if page["alarm"] == "blocked"), "")

    addresses = {EAST: "127.0.0.1", WEST: "127.0.0.2"}
    world.edit({"set": {"Name": f"{noctua.DOMAIN}.", "TTL": 1, "Type": "A", "Values": [addresses[EAST]]}})
    config = f"alarm: {{url: {receiver.url}/hook}}"
    with SickService() as site, \
            running_group(tmp_path / "group", world, inspect="1s", asks_dns=True, more=config) as group:
        group.wait_for_level()
        check = {"url": {region: world.service_url(region) for region in addresses},
                 "interval": "200ms", "timeout": "1s"}
        service = {"mode": "auto", "home": EAST, "checks": {"api": check}, "policy": {"confirm": "5s", "lease": "2s"},
                   "public_url": site.urls[EAST].replace("127.0.0.1", noctua.DOMAIN),
                   "dns": {"zone": noctua.ZONE, "records": {noctua.DOMAIN: {"type": "A", "values": addresses}}}}
        regions = {region: {} if region in addresses else {"role": "witness"} for region in noctua.REGIONS}
        group.apply_spec(json.dumps({"version": 1, "regions": regions, "services": {"nocturnal": service}}))
        group.adopt()
        group.wait_for_health()
        dead_api = world.fault(kind="dead")
        world.region(EAST, "refuse")
        noctua.wait_until(lambda: "only for a region that is fully ready" in blocked_page(), 60, "the page says why")
        assert f"move it now: noctuactl failover nocturnal --to {WEST}" in blocked_page()
        noctua.wait_until(lambda: group.nodes["n3"].get(f"/services/nocturnal/regions/{EAST}/lease")[0] == 200, 20,
                          "the east has its lease")
        assert group.service()["epoch"] == 1
        site.percent[EAST] = 100
        noctua.wait_until(lambda: "Users seem to get no service" in blocked_page(), 40, "the URL fails too")
        assert "while DNS can't be changed" in blocked_page() and group.service()["epoch"] == 1
        world.remove_fault(dead_api)
        group.wait_for_active(WEST, 60)
