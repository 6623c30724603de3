"""Route 53 and STS of noctua-world, as Debian's aws CLI and botocore see them."""

import json
import re
import subprocess
import time
import urllib.error
import urllib.request

import botocore.exceptions
import botocore.session
import pytest
from botocore.config import Config
import world_clients
from world_clients import AWS, EAST, FENCE, KEY, ROLE, WAIT_S, ZONE, alias, fence, refusal, swap, wait_for

# The shared fixtures.
world = world_clients.world
make_world = world_clients.make_world


# --- the aws CLI, unchanged ---------------------------------------------------------------------


def test_cli_lists_and_gets(world):
    zones = world.aws("route53", "list-hosted-zones")["HostedZones"]
    assert [zone["Name"] for zone in zones] == ["nocturnal.com."]
    assert zones[0]["Id"] == f"/hostedzone/{ZONE}"
    assert zones[0]["ResourceRecordSetCount"] == 4
    zone = world.aws("route53", "get-hosted-zone", "--id", f"/hostedzone/{ZONE}")
    assert len(zone["DelegationSet"]["NameServers"]) == 4
    by_name = world.aws("route53", "list-hosted-zones-by-name", "--dns-name", "nocturnal.com")
    assert by_name["HostedZones"][0]["Name"] == "nocturnal.com."
    sets = world.aws("route53", "list-resource-record-sets", "--hosted-zone-id", ZONE)
    kinds = [(s["Name"], s["Type"]) for s in sets["ResourceRecordSets"]]
    assert kinds == [
        ("nocturnal.com.", "A"),
        ("nocturnal.com.", "NS"),
        ("nocturnal.com.", "SOA"),
        (FENCE, "TXT"),
    ]
    assert sets["ResourceRecordSets"][0] == alias(EAST)
    assert sets["ResourceRecordSets"][3] == fence("void")


@pytest.mark.slow
def test_cli_compare_and_swap(world, tmp_path):
    batch = tmp_path / "batch.json"
    batch.write_text(json.dumps(swap("void", "e1")))
    change_arguments = [
        "route53",
        "change-resource-record-sets",
        "--hosted-zone-id",
        ZONE,
        "--change-batch",
        f"file://{batch}",
    ]
    info = world.aws(*change_arguments)["ChangeInfo"]
    assert info["Status"] == "PENDING"
    assert info["Comment"] == "e1"
    assert info["Id"].startswith("/change/C")

    # The same again is stale now, and must change nothing.
    again = world.aws(*change_arguments, check=False)
    assert again.returncode != 0
    assert "InvalidChangeBatch" in again.stderr
    assert (
        f"Tried to delete resource record set [name='{FENCE}', type='TXT'] but the values "
        "provided do not match the current values" in again.stderr
    )
    assert world.fence_value() == "e1"

    def is_insync():
        got = world.aws("route53", "get-change", "--id", info["Id"])["ChangeInfo"]
        return got["Status"] == "INSYNC" and got["Comment"] == "e1"

    wait_for(is_insync, "INSYNC")
    world.aws("route53", "wait", "resource-record-sets-changed", "--id", info["Id"])
    assert world.dig("nocturnal.com", "A") == ["127.0.2.1"]


def test_cli_is_refused_with_a_wrong_secret(world):
    done = subprocess.run(
        [AWS, "--endpoint-url", f"http://{world.addresses['route53']}", "route53",
         "list-hosted-zones"],
        capture_output=True,
        text=True,
        timeout=60,
        env={
            "PATH": "/usr/bin:/bin",
            "AWS_ACCESS_KEY_ID": KEY,
            "AWS_SECRET_ACCESS_KEY": "wrong",
            "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_MAX_ATTEMPTS": "1",
        },
    )
    assert done.returncode != 0
    assert "SignatureDoesNotMatch" in done.stderr


# --- Route 53 by botocore -----------------------------------------------------------------------


CHECK = {"Type": "HTTPS", "FullyQualifiedDomainName": "latch.s3.us-west-2.amazonaws.com"}


def routing_sets(client):
    """One pair of each routing policy. A record's health check must be there."""
    made = client.create_health_check(CallerReference="routing", HealthCheckConfig=CHECK)
    data = {"TTL": 60, "ResourceRecords": [{"Value": "192.0.2.1"}]}
    sets = [
        {"Name": "w.nocturnal.com.", "Type": "A", "SetIdentifier": "a", "Weight": 0, **data},
        {"Name": "w.nocturnal.com.", "Type": "A", "SetIdentifier": "b", "Weight": 9, **data},
        {"Name": "f.nocturnal.com.", "Type": "A", "SetIdentifier": "one & <two>",
         "Failover": "PRIMARY", "HealthCheckId": made["HealthCheck"]["Id"], **data},
        {"Name": "f.nocturnal.com.", "Type": "A", "SetIdentifier": "s", "Failover": "SECONDARY",
         **data},
        {"Name": "l.nocturnal.com.", "Type": "A", "SetIdentifier": "l", "Region": "us-east-1",
         **data},
        {"Name": "g.nocturnal.com.", "Type": "A", "SetIdentifier": "g",
         "GeoLocation": {"CountryCode": "US", "SubdivisionCode": "NY"}, **data},
        {"Name": "m.nocturnal.com.", "Type": "A", "SetIdentifier": "m", "MultiValueAnswer": True,
         **data},
        {"Name": "\\052.x.nocturnal.com.", "Type": "TXT", "TTL": 5,
         "ResourceRecords": [{"Value": '"a \\"quoted\\" <b> & c" "second"'}]},
    ]
    return sets


def key_of(record_set):
    return record_set["Name"], record_set["Type"], record_set.get("SetIdentifier", "")


def test_what_is_written_is_what_is_listed(world):
    client = world.client()
    sets = routing_sets(client)
    create = [{"Action": "CREATE", "ResourceRecordSet": one} for one in sets]
    client.change_resource_record_sets(HostedZoneId=ZONE, ChangeBatch={"Changes": create})
    listed = client.list_resource_record_sets(HostedZoneId=ZONE)["ResourceRecordSets"]
    for one in sets:
        assert one in listed
    # As listed they can be deleted.
    own = [one for one in listed if key_of(one) in {key_of(s) for s in sets}]
    assert len(own) == len(sets)
    delete = [{"Action": "DELETE", "ResourceRecordSet": one} for one in own]
    client.change_resource_record_sets(HostedZoneId=ZONE, ChangeBatch={"Changes": delete})
    assert len(client.list_resource_record_sets(HostedZoneId=ZONE)["ResourceRecordSets"]) == 4


def test_each_attribute_must_match_to_delete(world):
    client = world.client()
    sets = routing_sets(client)
    create = [{"Action": "CREATE", "ResourceRecordSet": one} for one in sets]
    client.change_resource_record_sets(HostedZoneId=ZONE, ChangeBatch={"Changes": create})
    wrong = [
        {**sets[0], "Weight": 1},
        {**sets[1], "TTL": 61},
        {**sets[2], "HealthCheckId": "other"},
        {**sets[3], "Failover": "PRIMARY"},
        {**sets[4], "Region": "us-west-2"},
        {**sets[5], "GeoLocation": {"CountryCode": "US"}},
        {**sets[6], "ResourceRecords": [{"Value": "192.0.2.2"}]},
    ]
    for one in wrong:
        batch = {"Changes": [{"Action": "DELETE", "ResourceRecordSet": one}]}
        code, _, status = refusal(
            client.change_resource_record_sets, HostedZoneId=ZONE, ChangeBatch=batch
        )
        assert (code, status) == ("InvalidChangeBatch", 400), one
    missing = {**sets[0], "SetIdentifier": "nobody"}
    _, message, _ = refusal(
        client.change_resource_record_sets,
        HostedZoneId=ZONE,
        ChangeBatch={"Changes": [{"Action": "DELETE", "ResourceRecordSet": missing}]},
    )
    assert "but it was not found" in str(message)
    assert len(client.list_resource_record_sets(HostedZoneId=ZONE)["ResourceRecordSets"]) == 12


def test_paging(world):
    client = world.client()
    create = [{"Action": "CREATE", "ResourceRecordSet": one} for one in routing_sets(client)]
    client.change_resource_record_sets(HostedZoneId=ZONE, ChangeBatch={"Changes": create})
    whole = client.list_resource_record_sets(HostedZoneId=ZONE)
    assert whole["MaxItems"] == "300" and not whole["IsTruncated"]
    for page in (1, 2, 5):
        pages = client.get_paginator("list_resource_record_sets").paginate(
            HostedZoneId=ZONE, PaginationConfig={"PageSize": page}
        )
        listed = [one for reply in pages for one in reply["ResourceRecordSets"]]
        assert listed == whole["ResourceRecordSets"]
    found = client.list_resource_record_sets(
        HostedZoneId=ZONE, StartRecordName="W.nocturnal.com", StartRecordType="A",
        StartRecordIdentifier="b", MaxItems="1",
    )
    assert found["ResourceRecordSets"][0]["Weight"] == 9
    assert refusal(
        client.list_resource_record_sets, HostedZoneId=ZONE, StartRecordType="A"
    )[0] == "InvalidInput"


def test_what_is_not_there(world):
    client = world.client()
    assert refusal(client.get_change, Id="C000")[::2] == ("NoSuchChange", 404)
    for call in (client.list_resource_record_sets,):
        assert refusal(call, HostedZoneId="ZNONE")[::2] == ("NoSuchHostedZone", 404)
    assert refusal(client.get_hosted_zone, Id="ZNONE")[::2] == ("NoSuchHostedZone", 404)
    assert refusal(
        client.change_resource_record_sets, HostedZoneId="ZNONE", ChangeBatch=swap("void", "e1")
    )[::2] == ("NoSuchHostedZone", 404)


def test_elements_come_in_any_order(world):
    """botocore writes the elements in the order of the dict."""
    turned = {"Type": "A", "ResourceRecords": [{"Value": "192.0.2.1"}], "Name": "x.nocturnal.com.", "TTL": 60}
    client = world.client()
    client.change_resource_record_sets(
        HostedZoneId=ZONE, ChangeBatch={"Changes": [{"ResourceRecordSet": turned, "Action": "CREATE"}]})
    assert turned in client.list_resource_record_sets(HostedZoneId=ZONE)["ResourceRecordSets"]


def test_both_forms_of_a_refused_batch(make_world):
    world = make_world()
    code, message, status = refusal(world.change, swap("other", "e1"))
    assert (code, status) == ("InvalidChangeBatch", 400)
    name = f"[name='{FENCE}', type='TXT']"
    assert message == (
        f"[Tried to delete resource record set {name} but the values provided do not match the "
        f"current values, Tried to create resource record set {name} but it already exists]"
    )
    # botocore can't read the older form.
    old = make_world("--old-batch-errors")
    client = old.client()
    bodies = []
    client.meta.events.register(
        "response-received.route53",
        lambda response_dict, **_: bodies.append(response_dict["body"].decode()),
    )
    assert refusal(
        client.change_resource_record_sets, HostedZoneId=ZONE, ChangeBatch=swap("other", "e1")
    )[2] == 400
    assert re.search(
        r"<InvalidChangeBatch xmlns=[^>]*><Messages><Message>Tried to delete .*</Message>"
        r"<Message>Tried to create .*</Message></Messages><RequestId>", bodies[0]
    )


def test_pending_then_insync(make_world):
    world = make_world("--insync-ms=600", "--dns-insync-only")
    client = world.client()
    before = time.monotonic()
    info = world.change(swap("void", "e1"))
    # A listing shows at once what DNS doesn't know yet.
    assert fence("e1") in client.list_resource_record_sets(HostedZoneId=ZONE)[
        "ResourceRecordSets"
    ]
    early = client.get_change(Id=info["Id"])["ChangeInfo"]["Status"], world.dig("nocturnal.com")
    assert early == ("PENDING", ["127.0.1.1"]) or time.monotonic() - before >= 0.6
    wait_for(
        lambda: client.get_change(Id=info["Id"])["ChangeInfo"]["Status"] == "INSYNC", "INSYNC"
    )
    assert time.monotonic() - before >= 0.6
    assert world.dig("nocturnal.com") == ["127.0.2.1"]


def test_throttling(make_world):
    world = make_world("--throttle=1")
    client = world.client()
    codes = set()
    for _ in range(5):
        try:
            client.list_hosted_zones()
        except botocore.exceptions.ClientError as error:
            codes.add((error.response["Error"]["Code"], error.response["Error"]["Message"]))
    assert codes == {("Throttling", "Rate exceeded")}


# --- signatures and STS -------------------------------------------------------------------------


def test_signatures(world):
    listing = {"HostedZoneId": ZONE}
    assert refusal(
        world.client(secret="wrong").list_resource_record_sets, **listing
    )[::2] == ("SignatureDoesNotMatch", 403)
    assert refusal(
        world.client(key="AKIDNOBODY").list_resource_record_sets, **listing
    )[::2] == ("InvalidClientTokenId", 403)
    assert refusal(
        world.client(token="abc").list_resource_record_sets, **listing
    )[::2] == ("InvalidClientTokenId", 403)
    request = urllib.request.Request(
        f"http://{world.addresses['route53']}/2013-04-01/hostedzone/{ZONE}/rrset"
    )
    with pytest.raises(urllib.error.HTTPError) as caught:
        urllib.request.urlopen(request, timeout=WAIT_S)
    body = caught.value.read().decode()
    assert caught.value.code == 403
    assert re.search(r"<Error><Type>Sender</Type><Code>MissingAuthenticationToken</Code>", body)
    assert caught.value.headers["Date"] and caught.value.headers["x-amzn-RequestId"]
    assert caught.value.headers["x-amzn-RequestId"] in body


def test_hard_names_are_signed_right(world):
    client = world.client()
    # What a signer may encode wrongly: escapes, spaces, tildes, slashes, pluses.
    for name in ("\\052.a b.nocturnal.com", "a~b.nocturnal.com", "a+b/c=d&e.nocturnal.com"):
        client.list_resource_record_sets(HostedZoneId=ZONE, StartRecordName=name)
    client.list_resource_record_sets(
        HostedZoneId=ZONE, StartRecordName="w.nocturnal.com", StartRecordType="A",
        StartRecordIdentifier="one & <two> + ünïcode/=%",
    )


def test_clock_skew_is_seen(world):
    client = world.client()
    for offset_ms, words in ((600_000, "Signature expired: "),
                             (-600_000, "Signature not yet current: ")):
        assert world.control("POST", "/clock", {"offset_ms": offset_ms})[0] == 200
        code, message, status = refusal(client.list_hosted_zones)
        assert (code, status) == ("SignatureDoesNotMatch", 403)
        assert message.startswith(words)
    world.control("POST", "/clock", {"offset_ms": 200_000})
    reply = client.list_hosted_zones()
    date = reply["ResponseMetadata"]["HTTPHeaders"]["date"]
    shown = time.mktime(time.strptime(date, "%a, %d %b %Y %H:%M:%S GMT")) - time.timezone
    assert 190 < shown - time.time() < 210


def test_assume_role(make_world):
    world = make_world(f"--role={ROLE}:tenant-7")
    sts = world.client("sts")
    assert sts.get_caller_identity()["Account"] == "111122223333"
    asked = {"RoleArn": ROLE, "RoleSessionName": "noctua-n1"}
    assert refusal(sts.assume_role, **asked)[::2] == ("AccessDenied", 403)
    assert refusal(sts.assume_role, **asked, ExternalId="tenant-8")[0] == "AccessDenied"
    assert refusal(sts.assume_role, RoleArn=ROLE + "x", RoleSessionName="noctua-n1",
                   ExternalId="tenant-7")[0] == "AccessDenied"
    given = sts.assume_role(**asked, ExternalId="tenant-7")
    credentials = given["Credentials"]
    assert given["AssumedRoleUser"]["Arn"].endswith("assumed-role/noctua-dns/noctua-n1")
    assert 3500 < credentials["Expiration"].timestamp() - time.time() < 3700
    temporary = {
        "key": credentials["AccessKeyId"],
        "secret": credentials["SecretAccessKey"],
        "token": credentials["SessionToken"],
    }
    world.change(swap("void", "e1"), **temporary)
    who = world.client("sts", **temporary).get_caller_identity()["Arn"]
    assert who == given["AssumedRoleUser"]["Arn"]
    temporary["token"] = None
    assert refusal(world.client(**temporary).list_hosted_zones)[0] == "InvalidClientTokenId"


def test_temporary_credentials_expire(make_world):
    world = make_world("--session-seconds=60")
    given = world.client("sts").assume_role(RoleArn=ROLE, RoleSessionName="n1")["Credentials"]
    client = world.client(
        key=given["AccessKeyId"], secret=given["SecretAccessKey"], token=given["SessionToken"]
    )
    client.list_hosted_zones()
    world.control("POST", "/clock", {"offset_ms": 61_000})
    assert refusal(client.list_hosted_zones)[::2] == ("ExpiredToken", 403)


def test_web_identity(make_world):
    world = make_world("--web-identity-token=abc.def.ghi")
    unsigned = botocore.session.get_session().create_client(
        "sts", region_name="us-east-1", endpoint_url=f"http://{world.addresses['sts']}",
        config=Config(signature_version=botocore.UNSIGNED, retries={"total_max_attempts": 1}),
    )
    asked = {"RoleArn": ROLE, "RoleSessionName": "n1"}
    assert refusal(
        unsigned.assume_role_with_web_identity, **asked, WebIdentityToken="wrong"
    )[::2] == ("InvalidIdentityToken", 400)
    given = unsigned.assume_role_with_web_identity(**asked, WebIdentityToken="abc.def.ghi")
    world.client(
        key=given["Credentials"]["AccessKeyId"],
        secret=given["Credentials"]["SecretAccessKey"],
        token=given["Credentials"]["SessionToken"],
    ).list_hosted_zones()
