"""`adopt` and `ready` judge the whole of a name, and not only the record sets of the spec."""

import noctua
import pytest
from conftest import running_group, running_world
from test_records import HOME, OTHER, SHOP, adopt, describe

BALANCERS = {HOME: f"a.{HOME}.elb.amazonaws.com", OTHER: f"b.{OTHER}.elb.amazonaws.com"}
ZONES = {HOME: "Z35SXDOTRQ7X7K", OTHER: "Z1H1FL5HABSF5"}
ROWS = ("record sets", "record values", "dns failover")


@pytest.fixture
def world(tmp_path):
    """Only the home's load balancer has an IPv6 address."""
    with running_world(tmp_path / "world", f"--alias={BALANCERS[HOME]}=127.0.1.1",
                       f"--alias={BALANCERS[HOME]}=::ffff:127.0.1.1") as world:
        yield world


def alias(region, kind="A", evaluates=False, **more):
    return {"Name": f"{SHOP}.", "Type": kind, **more, "AliasTarget": {
        "HostedZoneId": ZONES[region], "DNSName": f"{BALANCERS[region]}.", "EvaluateTargetHealth": evaluates}}


def warnings(group):
    rows = group.ask("ready", "nocturnal", check=False)["rows"]
    return [row["value"] for row in rows if row["what"] in ROWS and row["result"] != "pass"]


def wait_for_warnings(group, *parts):
    """Exactly one warning for each part."""
    def found():
        told = warnings(group)
        return len(told) == len(parts) and all(any(part in text for text in told) for part in parts)

    noctua.wait_until(found, 20, f"warnings of {parts}")


def preview(group):
    return "\n".join(group.ask("adopt", "nocturnal", "--dry-run")["warnings"])


@pytest.mark.slow
@pytest.mark.sanitizers
def test_what_a_move_would_leave_behind(tmp_path, world, receiver):
    world.edit({"changes": [{"set": alias(HOME)}, {"set": alias(HOME, "AAAA")}]})
    with running_group(tmp_path / "group", world, inspect="300ms", asks_dns=True,
                       more=f"alarm: {{url: {receiver.url}/hook}}") as group:
        group.wait_for_level()
        describe(group, {SHOP: {"alias": BALANCERS}})
        adopted = adopt(group)
        assert adopted.returncode == 0 and f"{SHOP} AAAA isn't in the spec" in adopted.stdout, adopted
        group.wait_for_health()
        wait_for_warnings(group, "write `types: [A, AAAA]`")
        noctua.wait_until(lambda: group.ask("ready", "nocturnal", check=False)["ready"], 20, "it only warns")
        assert "AAAA" not in group.ctl("status").stdout

        describe(group, {SHOP: {"alias": BALANCERS, "types": ["A", "AAAA"]}})
        wait_for_warnings(group, f"{BALANCERS[OTHER]} has no IPv6 address")
        world.edit({"delete": {"Name": f"{SHOP}.", "Type": "AAAA"}})
        describe(group, {SHOP: {"alias": {**BALANCERS, OTHER: {"name": "gone.invalid", "zone_id": "ZGONE"}}}})
        wait_for_warnings(group, "gone.invalid doesn't resolve")
        describe(group, {SHOP: {"alias": BALANCERS}})
        assert preview(group) == ""
        world.edit({"set": {"Name": f"{SHOP}.", "Type": "NS", "TTL": 60, "Values": ["ns.example.org."]}})
        wait_for_warnings(group, "hands this name to other name servers")


@pytest.mark.slow
def test_adopting_a_failover_pair(tmp_path, world):
    """The zone is read for the preview: the inspector's next round is a minute away."""
    world.edit({"changes": [{"set": alias(region, evaluates=True, SetIdentifier=role.lower(), Failover=role)}
                            for region, role in ((HOME, "PRIMARY"), (OTHER, "SECONDARY"))]})
    with running_group(tmp_path / "group", world) as group:
        group.wait_for_level()
        for more, words in (({}, "write `routing: failover`"), ({"routing": "failover"}, "both sets in `sets`")):
            describe(group, {SHOP: {"alias": BALANCERS, **more}})
            refused = adopt(group)
            assert refused.returncode != 0 and words in refused.stdout + refused.stderr, refused

        record = {"alias": BALANCERS, "routing": "failover", "sets": {HOME: "primary", OTHER: "secondary"}}
        text = group.spec_text(mode="advise")
        text = (text[:text.index(f"        {noctua.DOMAIN}:")] + f"        {SHOP}: {noctua.json.dumps(record)}\n"
                + text[text.index("    policy:"):])
        silence = world.fault(kind="error", operation="list", code="AccessDenied", status=403, count=0)
        group.apply_spec(text)
        assert "couldn't be checked now" in preview(group)
        world.remove_fault(silence)
        early = "has EvaluateTargetHealth, so Route 53 moves users by itself, before a person has decided"
        noctua.wait_until(lambda: early in preview(group), 20, "the preview warns")
        adopted = group.ctl("adopt", "nocturnal", "--yes", "--wait", "20", "-o", "json")
        assert early in adopted.stderr, "JSON output has no plan, and the warning isn't lost with it"
        wait_for_warnings(group, early)
